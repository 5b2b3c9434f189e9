/* verify.c - `backup show` and `backup verify`, and the checks that other verbs share with them. */
#include "cli/backup/verify.h"

#include "cli/backup/archive_report.h"
#include "cli/backup/backup_json.h"
#include "cli/backup/eviction_notice.h"
#include "cli/backup/input.h"
#include "cli/backup/nodes.h"
#include "cli/backup/record.h"
#include "cli/backup/restore_source.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/embedded.h"

#include <stdlib.h>
#include <string.h>

/* The report's first line is what happened; the others are facts. */
int fl__backup_complain(const struct fl_error_report *report)
{
    const char *text = report->text[0] == '\0' ? fl_error_text(report->error) : report->text;
    size_t first = strcspn(text, "\n");
    fl__say_error(FL__CODE_FILE, "%.*s", (int)first, text);
    while (text[first] != '\0') {
        const char *line = text + first + 1;
        size_t size = strcspn(line, "\n"), label = 2 + strcspn(line + 2, " ");
        char word[8];
        snprintf(word, sizeof word, "%.*s", (int)(label - 2), line + 2);
        label += strspn(line + label, " ");
        fl__say_fact(word, "%.*s", (int)(size - label), line + label);
        first = (size_t)(line - text) + size;
    }
    return FL__EXIT_REFUSED;
}

/* ------------------------------------------------------------------------------------------------ opening */

struct fl__backup_input *fl__backup_open_input(const char *path, const struct fl__backup_spool *spool)
{
    struct fl__backup_input *input;
    struct fl_error_report report;
    if (fl__backup_input_open(&input, path, spool, &report) != FL_OK)
        (void)fl__backup_complain(&report);
    return input;
}

/* A backup may be larger than the memory, and /tmp is often in memory. */
static struct fl__backup_spool temporary_spool(const struct fl__settings *settings)
{
    const char *directory = getenv("TMPDIR");
    return (struct fl__backup_spool){directory != NULL && directory[0] != '\0' ? directory : "/var/tmp",
                                     fl__settings_flag(settings, "embedded")};
}

/* ----------------------------------------------------------------------------------------------- checking */

void fl__backup_show_progress(void *context, uint64_t done, uint64_t size)
{
    struct fl__backup_progress *progress = context;
    struct fl__job job = {.done = done, .size = size, .time_us = fl__now() - progress->began_at};
    snprintf(job.kind, sizeof job.kind, "%s", progress->kind);
    fl__progress_tell(&progress->line, &job);
}

bool fl__backup_check(struct fl__backup_input *input, struct fl__backup_facts *out)
{
    struct fl_error_report report;
    struct fl__backup_progress progress = {.kind = "check", .began_at = fl__now()};
    const struct fl_server_examination how = {
        .is_whole = true, .progress = fl__backup_show_progress, .context = &progress};
    const int result = fl__backup_input_examine(input, &how, out, &report);
    fl__progress_end(&progress.line);
    if (result != FL_OK)
        (void)fl__backup_complain(&report);
    return result == FL_OK;
}

bool fl__backup_check_file(const char *path, const struct fl__backup_spool *spool,
                           struct fl__backup_facts *out)
{
    struct fl__backup_input *input = fl__backup_open_input(path, spool);
    const bool is_good = input != NULL && fl__backup_check(input, out);
    fl__backup_input_close(input);
    return is_good;
}

bool fl__backup_check_keys(const char *path, const struct fl__backup_facts *facts)
{
    if (!facts->is_embedded)
        return true;
    fl__say_error(FL__CODE_FILE, "the backup %s belongs to %s, not to the Fairlead server", path,
                  FL__APPLICATION_TEXT(facts->head.application));
    fl__say_fact("do", "to make a data directory for that program: fairlead backup restore --help");
    return false;
}

/* -------------------------------------------------------------------------------------------------- verbs */

static void print_backup(const struct fl__backup_facts *facts)
{
    const struct fl_backup *backup = &facts->head;
    const struct fl_server_contents *contents = &facts->contents;
    printf("cluster  %s\n", FL__ID_TEXT(backup->cluster_id));
    printf("state    as of %s, after entry %s\n", FL__DATE_TEXT(backup->wall_us),
           FL__COUNT_TEXT(backup->index));
    if (facts->is_embedded)
        printf("holds    %s\n", FL__CONTENTS_TEXT(facts));
    else
        printf("keys     %s\n", FL__COUNT_TEXT(contents->keys));
    for (unsigned k = 0; k < 16 && contents->in_databases[0] != contents->keys; k++)
        if (contents->in_databases[k] > 0)
            printf("         %s in database %u\n", FL__COUNT_TEXT(contents->in_databases[k]), k);
    printf("size     %s%s%s\n", FL__SIZE_TEXT(facts->stored_size),
           facts->is_compressed ? ", compressed from " : "",
           facts->is_compressed ? FL__SIZE_TEXT(backup->file_size) : "");
    if (!facts->is_embedded)
        fl__eviction_notice_print("policy   ", contents, NULL);
    for (uint32_t k = 0; k < backup->member_count; k++)
        printf("%-8s %s  %s\n", k == 0 ? "members" : "", backup->members[k].name, backup->members[k].address);
}

static int run_backup_show(const struct fl__command_line *call)
{
    struct fl__backup_facts facts;
    if (fl__restore_source_is_directory(call->arguments[0]))
        return fl__archive_report(call, false);
    const int usage = fl__restore_source_check_file(call->arguments[0], &call->settings);
    if (usage != FL__EXIT_OK)
        return usage;
    const struct fl__backup_spool spool = temporary_spool(&call->settings);
    if (!fl__backup_check_file(call->arguments[0], &spool, &facts))
        return FL__EXIT_REFUSED;
    if (fl__json_is_wanted(&call->settings))
        fl__backup_json_print(fl__backup_json(call->arguments[0], &facts));
    else
        print_backup(&facts);
    return FL__EXIT_OK;
}

static bool record(const struct fl__settings *settings, const struct fl_backup *backup)
{
    struct fl__asker asker = {.timeout = 0};
    struct fl__nodes nodes = {.count = 0};
    struct fl__survey *survey = calloc(1, sizeof *survey);
    const bool may_ask = survey != NULL && fl__asker_init(&asker, settings);
    asker.deadline = fl__asker_until(&asker);
    if (may_ask && fl__survey_reach(survey, &asker, settings) == FL__EXIT_OK)
        fl__nodes_init(&nodes, survey, &asker);
    else
        fprintf(stderr, "warning: the backup is good, but the cluster has not recorded it\n");
    const bool is_recorded = nodes.count > 0 && fl__backup_record(&nodes, backup);
    fl__nodes_release(&nodes);
    if (may_ask)
        fl__asker_release(&asker);
    free(survey);
    return is_recorded;
}

static int run_backup_verify(const struct fl__command_line *call)
{
    const char *path = call->arguments[0];
    struct fl__backup_facts facts;
    if (fl__restore_source_is_directory(path) && fl__settings_flag(&call->settings, "record"))
        return fl__say_usage("--record is about one backup", "name a backup's file, or leave out --record");
    if (fl__restore_source_is_directory(path))
        return fl__archive_report(call, true);
    const int usage = fl__restore_source_check_file(path, &call->settings);
    if (usage != FL__EXIT_OK)
        return usage;
    const struct fl__backup_spool spool = temporary_spool(&call->settings);
    const bool is_good = fl__backup_check_file(path, &spool, &facts);
    const bool records = is_good && fl__settings_flag(&call->settings, "record");
    const bool is_recorded = records && record(&call->settings, &facts.head);
    if (fl__json_is_wanted(&call->settings)) {
        cJSON *json = fl__backup_json(path, is_good ? &facts : NULL);
        cJSON_AddBoolToObject(json, "good", is_good);
        if (records)
            cJSON_AddBoolToObject(json, "recorded", is_recorded);
        fl__backup_json_print(json);
    } else if (is_good) {
        printf("%s is valid: all %s are as they were saved, with %s\n",
               strcmp(path, "-") == 0 ? "the backup on stdin" : path, FL__SIZE_TEXT(facts.stored_size),
               FL__CONTENTS_TEXT(&facts));
    }
    return is_good ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

static const struct fl__option show_options[] = {ROW_ARCHIVE_CLUSTER, ROW_EMBEDDED, ROW_JSON, ROWS_LAST};

const struct fl__verb fl__verb_backup_show = {
    .name = "backup show",
    .arguments = "FILE|DIR",
    .summary = "show a backup, or the periods that an archive can restore",
    .options = show_options,
    .run = run_backup_show,
    .notes =
        "DIR is an archive of `backup save --follow`, or the data directory of a stopped node. Of an archive's "
        "files only the two ends are read: `fairlead backup verify DIR` reads all.\n\n"
        "Exit: 0 all is well, 1 nothing can be restored, 5 DIR has a gap, an unreadable file, or a cluster without a backup.",
};

static const struct fl__option verify_options[] = {
    {.name = "record", .kind = FL__FLAG, .help = "tell the cluster that this backup is good"},
    ROW_ARCHIVE_CLUSTER,
    ROW_EMBEDDED,
    ROW_JSON,
    ROWS_SERVER("5s"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_backup_verify = {
    .name = "backup verify",
    .arguments = "FILE|DIR",
    .summary = "read a whole backup or archive, and verify its checksums",
    .options = verify_options,
    .run = run_backup_verify,
    .notes =
        "With - as FILE, the backup is read from stdin. It then needs room for a temporary copy in $TMPDIR, or "
        "in /var/tmp. Nodes are contacted only with --record, and a failure there is only a warning.\n\n"
        "DIR is an archive, or the data directory of a stopped node. All its files are read, and the periods that "
        "it can restore are listed.\n\n"
        "Exit: 0 all is valid, 1 a file is damaged, or is not a backup, 5 the files of DIR are intact, but have a gap, or a cluster has no backup.",
};

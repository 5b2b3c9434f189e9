/* restore_source.c - restores from a directory: see restore_source.h. */
#include "cli/backup/restore_source.h"

#include <fairlead/server.h>

#include "base/describe.h"
#include "cli/backup/input.h"
#include "cli/backup/opened_history.h"
#include "cli/backup/restore_refusal.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/moment.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/local/cluster.h"
#include "cli/query/entries.h"
#include "cli/show/archived.h"
#include "host/archive/restore_history.h"
#include "keyspace/entry/payload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* One of the two entries at the cut. */
struct shown_entry {
    bool is_known; /* The history has it. */
    uint64_t wall_us;
    char text[120];
};

struct fl__restore_source {
    struct fl__opened_history opened;
    struct fl__restore_target target;
    struct fl__restore_plan plan;
    bool is_embedded;
    struct shown_entry kept, dropped;
};

/* ------------------------------------------------------------------------------------------------ options */

bool fl__restore_source_is_directory(const char *path)
{
    struct stat about;
    return strcmp(path, "-") != 0 && stat(path, &about) == 0 && S_ISDIR(about.st_mode);
}

int fl__restore_source_check_file(const char *path, const struct fl__settings *settings)
{
    struct stat about;
    const bool has_before =
        fl__settings_find(settings, "before") != NULL && fl__settings_given(settings, "before");
    if (!has_before && !fl__settings_given(settings, "cluster"))
        return FL__EXIT_OK;
    if (strcmp(path, "-") != 0 && stat(path, &about) != 0) {
        (void)fl__say_errno(FL__CODE_FILE, "%s cannot be read", path);
        return FL__EXIT_REFUSED;
    }
    fl__say_error(FL__CODE_USAGE, "--%s needs a directory: a backup has one state, and no log entries",
                  has_before ? "before" : "cluster");
    fl__say_fact("do", "name the archive of `backup save --follow`, or the data directory of a stopped node");
    return FL__EXIT_USAGE;
}

/* The same digits mean another moment in each zone. So the restore does not guess one. */
static void say_lacks_zone(const char *text, uint64_t as_utc_us)
{
    char utc[FL__MOMENT_SIZE];
    fl__moment_text(as_utc_us, utc);
    const int size =
        (int)strlen(as_utc_us % 1000000 == 0 ? "2027-01-04T13:05:00" : "2027-01-04T13:05:00.250");
    fl__say_error(FL__CODE_USAGE, "the date %s has no time zone", text);
    fl__say_fact("do", "for UTC, in which Fairlead prints all dates: --before %.*sZ", size, utc);
    fl__say_fact("or", "add the offset of your zone, as in --before %.*s+01:00", size, utc);
}

static bool read_target(const struct fl__settings *settings, struct fl__restore_target *out)
{
    const char *text = fl__settings_text(settings, "before");
    *out = (struct fl__restore_target){.kind = FL__RESTORE_ALL};
    if (text == NULL)
        return true;
    out->kind = FL__RESTORE_BEFORE_ENTRY;
    if (fl__value_count(text, &out->value))
        return true;
    out->kind = FL__RESTORE_BEFORE_DATE;
    const enum fl__moment_reading reading = fl__moment_parse(text, &out->value);
    if (reading == FL__MOMENT_LACKS_ZONE) {
        say_lacks_zone(text, out->value);
    } else if (reading == FL__MOMENT_INVALID) {
        fl__say_error(FL__CODE_USAGE, "--before %s is neither an entry's index nor a date", text);
        fl__say_fact("want",
                     "an index from `fairlead log`, such as 84122, or a date such as 2027-01-04T13:05:00Z");
    }
    return reading == FL__MOMENT_VALID;
}

/* The real path of a directory, or of its nearest ancestor that exists; to be freed. */
static char *resolve_existing_part(const char *path)
{
    char *rest = strdup(path), *resolved = NULL;
    while (rest != NULL && (resolved = realpath(rest, NULL)) == NULL) {
        char *slash = strrchr(rest, '/');
        if (slash == NULL || slash == rest) {
            resolved = realpath(slash == NULL ? "." : "/", NULL);
            break;
        }
        *slash = '\0';
    }
    free(rest);
    return resolved;
}

/* Whether `inner`, which need not exist, is the directory `outer`, or lies within it. */
static bool is_within(const char *inner, const char *outer)
{
    char *inner_path = resolve_existing_part(inner), *outer_path = realpath(outer, NULL);
    const size_t size = outer_path != NULL ? strlen(outer_path) : 0;
    const bool is_prefix =
        inner_path != NULL && outer_path != NULL && strncmp(inner_path, outer_path, size) == 0;
    const bool is_inside = is_prefix && (inner_path[size] == '\0' || inner_path[size] == '/');
    free(inner_path);
    free(outer_path);
    return is_inside;
}

/* A restore must never change its source. `up --fresh` would even delete a source within its directory. */
static int check_apart(const char *path, const char *destination, const struct fl__settings *settings)
{
    const bool is_source_inside = is_within(path, destination),
               is_destination_inside = is_within(destination, path);
    if (!is_source_inside && !is_destination_inside)
        return FL__EXIT_OK;
    /* Another --dir would not help a path such as ".", which is no source at all. Opening that path says
     * so. */
    if (!fl__directory_has(path, "identity") && !fl__archived_is_archive(path)) {
        struct fl__restore_source *source = fl__restore_source_open(path, settings);
        if (source == NULL)
            return FL__EXIT_REFUSED;
        fl__restore_source_close(source);
    }
    const bool is_same =
        is_source_inside && is_destination_inside && fl__restore_source_is_directory(destination);
    if (is_same)
        fl__say_error(FL__CODE_USAGE, "the restore would change its source: --dir names %s itself", path);
    else
        fl__say_error(FL__CODE_USAGE, "the restore would change its source: %s is in %s",
                      is_destination_inside ? destination : path, is_destination_inside ? path : destination);
    fl__say_fact("do", "name another directory with --dir");
    return FL__EXIT_USAGE;
}

int fl__restore_source_check_usage(const char *path, const struct fl__settings *settings)
{
    const char *destination = fl__settings_text(settings, "dir");
    struct fl__restore_target target;
    if (!fl__restore_source_is_directory(path))
        return fl__restore_source_check_file(path, settings);
    if (fl__directory_has(path, "identity") && fl__settings_given(settings, "cluster"))
        return fl__opened_history_refuse_cluster();
    return read_target(settings, &target) ? check_apart(path, destination, settings) : FL__EXIT_USAGE;
}

/* ----------------------------------------------------------------------------------------------- planning */

/* Files of old versions do not name their application. Their contents tell then. */
static bool is_of_server(const struct fl__restore_source *source)
{
    const struct fl__history *history = source->opened.history;
    char path[FL__HISTORY_PATH_SIZE], application[FL_NAME_MAX];
    struct fl__backup_facts facts;
    struct fl_error_report report;
    if (history->cluster.application[0] != '\0')
        return strcmp(history->cluster.application, FL_SERVER_APPLICATION) == 0;
    if (source->opened.is_node)
        return fl_server_owner_of(source->opened.io, history->directory, application) != FL_OWNER_OTHER;
    fl__history_path(history, source->plan.base->name, path);
    const struct fl_server_examination how = {.is_whole = false};
    return fl__backup_examine_file(path, &how, &facts, &report) == FL_OK && !facts.is_embedded;
}

struct describing {
    bool is_server;
    struct shown_entry *out;
};

static void on_line(void *context, const struct fl_log_line *line)
{
    const struct describing *describing = context;
    struct shown_entry *out = describing->out;
    char command[sizeof out->text - sizeof " (skipped)"] = "";
    struct fl__told_entry told = {.text = command};
    if (line->kind == FL_ENTRY_COMMAND && describing->is_server)
        fl__payload_describe((struct fl__bytes){line->data, line->size}, command, sizeof command);
    else if (line->kind == FL_ENTRY_COMMAND)
        fl__bytes_describe(line->data, line->size, command, sizeof command);
    else
        snprintf(command, sizeof command, "%s", line->about != NULL ? line->about : "");
    snprintf(told.kind, sizeof told.kind, "%s",
             line->kind == FL_ENTRY_COMMAND ? "command"
             : line->kind == FL_ENTRY_NOOP  ? "noop"
                                            : "configuration");
    *out = (struct shown_entry){.is_known = true, .wall_us = line->wall_us};
    snprintf(out->text, sizeof out->text, "%s%s", fl__entries_text(&told),
             line->is_skipped ? " (skipped)" : "");
}

/* An entry that cannot be read is only not shown: the plan does not need it. */
static void describe_entry(struct fl__restore_source *source, fl_index index, struct shown_entry *out)
{
    struct describing describing = {.is_server = !source->is_embedded, .out = out};
    if (fl__history_lines(source->opened.history, index, index, on_line, &describing) != FL_OK)
        out->is_known = false;
}

static bool make_plan(struct fl__restore_source *source)
{
    struct fl__opened_history *opened = &source->opened;
    if (opened->history->cluster_count == 0) {
        fl__opened_history_say_empty(opened);
        return false;
    }
    if (opened->history->cluster_count > 1) {
        fl__restore_say_several_clusters(opened->history, source->target);
        return false;
    }
    fl__opened_history_step(opened, "check", 0);
    const int result = fl__restore_plan(opened->history, source->target, &source->plan);
    fl__progress_end(&opened->progress.line);
    if (result != FL_OK)
        fl__opened_history_say_failed(opened, result);
    else if (source->plan.refusal != FL__RESTORE_POSSIBLE)
        fl__restore_say_refusal(opened, source->target, &source->plan);
    return result == FL_OK && source->plan.refusal == FL__RESTORE_POSSIBLE;
}

struct fl__restore_source *fl__restore_source_open(const char *path, const struct fl__settings *settings)
{
    struct fl__restore_target target;
    if (!read_target(settings, &target))
        return NULL;
    struct fl__restore_source *source = calloc(1, sizeof *source);
    if (source == NULL) {
        fl__say_error(FL__CODE_SYSTEM, "%s", fl_error_text(FL_ENOMEM));
        return NULL;
    }
    source->target = target;
    if (!fl__opened_history_open(&source->opened, path, fl__settings_text(settings, "cluster"))) {
        free(source);
        return NULL;
    }
    if (!make_plan(source)) {
        fl__restore_source_close(source);
        return NULL;
    }
    source->is_embedded = !is_of_server(source);
    describe_entry(source, source->plan.last, &source->kept);
    describe_entry(source, source->plan.asked + 1, &source->dropped);
    fl__progress_end(&source->opened.progress.line);
    return source;
}

void fl__restore_source_close(struct fl__restore_source *source)
{
    if (source != NULL)
        fl__opened_history_close(&source->opened);
    free(source);
}

bool fl__restore_source_is_embedded(const struct fl__restore_source *source)
{
    return source->is_embedded;
}

void fl__restore_source_members(const struct fl__restore_source *source, struct fl_backup *out)
{
    fl__history_members(source->opened.history, out);
}

/* ---------------------------------------------------------------------------------------------- restoring */

static void say_full(const struct fl__restore_source *source, const char *directory)
{
    fl__say_error(FL__CODE_FILE, "the disk of %s is full, so the restore has created no node", directory);
    fl__say_fact("do", "free disk space, and repeat the command. The snapshot and the log need at least %s",
                 FL__SIZE_TEXT(fl__restore_plan_size(source->opened.history, &source->plan)));
}

bool fl__restore_source_run(struct fl__restore_source *source, const struct fl_beginning *beginning,
                            char cluster_id[33])
{
    struct fl__opened_history *opened = &source->opened;
    struct fl_error_report report = {.error = FL_OK};
    struct fl_io *io = NULL;
    uint8_t id[16];
    fl__opened_history_defer_signals(opened);
    fl__opened_history_step(opened, "restore", fl__restore_plan_size(opened->history, &source->plan));
    int result = report.error = fl_io_uv_create(&io);
    if (result == FL_OK) {
        result = fl__restore_history(io, opened->history, &source->plan, beginning, id, &report);
        fl_io_uv_destroy(io);
    }
    fl__progress_end(&opened->progress.line);
    if (result == FL_OK) {
        fl__cluster_id_text(id, cluster_id);
        return true;
    }
    if (fl__opened_history_is_interrupted(opened))
        fl__say_error(FL__CODE_FILE, "the restore was interrupted, and has created no node");
    else if (result == FL_ENOSPC)
        say_full(source, beginning->directory);
    else if (result != FL_ECANCELED) /* `opened` of the beginning has said why it refuses. */
        (void)fl__backup_complain(&report);
    return false;
}

/* ------------------------------------------------------------------------------------------------ telling */

static uint64_t date_of_last(const struct fl__restore_source *source)
{
    return source->kept.is_known ? source->kept.wall_us : source->plan.base->wall_us;
}

static void print_entry(const char *label, int width, fl_index index, const struct shown_entry *entry)
{
    printf("  %-14s %*" PRIu64 "  %s  %s\n", label, width, index, FL__MOMENT_TEXT(entry->wall_us),
           entry->text);
}

static void print_cut(const struct fl__restore_source *source)
{
    const struct fl__restore_plan *plan = &source->plan;
    const int width = snprintf(NULL, 0, "%" PRIu64, plan->asked + 1);
    const struct shown_entry in_base = {.wall_us = date_of_last(source),
                                        .text = "(the end of the saved state)"};
    print_entry("last kept", width, plan->last, source->kept.is_known ? &source->kept : &in_base);
    if (source->dropped.is_known)
        print_entry("first dropped", width, plan->asked + 1, &source->dropped);
    else if (plan->asked < source->opened.history->claimed)
        printf("  %-14s %*" PRIu64 "  (missing or damaged)\n", "first dropped", width, plan->asked + 1);
    else
        printf("  %-14s none: the %s has no later entry\n", "first dropped",
               source->opened.is_node ? "node" : "archive");
}

void fl__restore_source_print(const struct fl__restore_source *source)
{
    const struct fl__history *history = source->opened.history;
    const struct fl__restore_plan *plan = &source->plan;
    const uint64_t count = plan->last - plan->base->index;
    printf("Restored from %s: %s%s%s log entr%s.\n", history->directory,
           plan->base->name != NULL ? plan->base->name : "", plan->base->name != NULL ? " and " : "",
           FL__COUNT_TEXT(count), count == 1 ? "y" : "ies");
    print_cut(source);
    if (plan->asked > plan->last)
        printf("  A switch of releases has voided the entries %" PRIu64 " to %" PRIu64
               ", so they are left out.\n",
               plan->last + 1, plan->asked);
}

/* A --before after the last entry is possible, but the reader has probably meant to drop a mistake. */
static void warn_of_no_cut(const struct fl__restore_source *source)
{
    const struct fl__history *history = source->opened.history;
    const char *cluster = history->options.cluster;
    const bool has_dropped = source->dropped.is_known || source->plan.asked < history->claimed;
    if (source->target.kind == FL__RESTORE_ALL || has_dropped)
        return;
    fprintf(
        stderr,
        "warning: --before has dropped nothing: the restore keeps all entries of %s, and any mistake among them\n",
        history->directory);
    fl__say_fact("do", "to undo a command, find its index: fairlead log %s%s%s --grep TEXT",
                 FL__SHELL_WORD(history->directory), cluster != NULL ? " --cluster " : "",
                 cluster != NULL ? cluster : "");
    fl__say_fact("", "then restore again, with that index as --before");
}

void fl__restore_source_warn(const struct fl__restore_source *source)
{
    const struct fl__history *history = source->opened.history;
    fflush(stdout);
    warn_of_no_cut(source);
    if (source->plan.last > history->commit) {
        fprintf(stderr, "warning: this node did not know the entries from %" PRIu64 " on to be committed\n",
                history->commit + 1);
        fl__say_fact(
            "now",
            "they are restored. Each of them is either committed, or was never acknowledged to a client");
        fl__say_fact("do",
                     "normally nothing: a node learns of a commit a moment after it has stored the entry");
        fl__say_fact("or", "to leave them out, which may lose acknowledged writes: --before %" PRIu64,
                     history->commit + 1);
    }
    if (history->problem_count > 0) {
        fprintf(stderr, "warning: the restore is complete, but %s has damage elsewhere\n",
                history->directory);
        fl__opened_history_say_problems(&source->opened, "now");
    }
}

static void add_entry(cJSON *json, const char *key, fl_index index, const struct shown_entry *entry)
{
    cJSON *object = cJSON_AddObjectToObject(json, key);
    fl__json_add_integer(object, "index", index);
    fl__json_add_number(object, "wall_us", entry->wall_us != 0, entry->wall_us);
    fl__json_add_text(object, "text", entry->text);
}

cJSON *fl__restore_source_json(const struct fl__restore_source *source)
{
    const struct fl__history *history = source->opened.history;
    const struct fl__restore_plan *plan = &source->plan;
    struct shown_entry kept = source->kept;
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "directory", history->directory);
    cJSON_AddStringToObject(json, "cluster_id", FL__ID_TEXT(history->cluster.id));
    fl__json_add_text(json, "base", plan->base->name != NULL ? plan->base->name : "");
    fl__json_add_integer(json, "base_index", plan->base->index);
    kept.wall_us = date_of_last(source);
    add_entry(json, "last_kept", plan->last, &kept);
    if (plan->asked < history->claimed)
        add_entry(json, "first_dropped", plan->asked + 1, &source->dropped);
    else
        cJSON_AddNullToObject(json, "first_dropped");
    fl__json_add_number(json, "uncommitted_from", plan->last > history->commit, history->commit + 1);
    cJSON *problems = cJSON_AddArrayToObject(json, "problems");
    for (uint32_t k = 0; problems != NULL && k < history->problem_count; k++)
        cJSON_AddItemToArray(problems, cJSON_CreateString(history->problems[k]));
    return json;
}

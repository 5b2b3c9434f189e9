/* save.c - `backup save`: the cluster's state in a file, in a directory of backups, or on stdout.
 *
 * A backup is a snapshot's file. It is written under a temporary name, checked whole, and then renamed, so a
 * name holds the old file or a good new one. backup_file.c decides whether a named file may be replaced, and
 * rotation.c which files of a directory may be removed.
 *
 * Without a leader, no new snapshot can be taken. Then the newest one that a node has is better than none. */
#include "cli/backup/backup_file.h"
#include "cli/backup/backup_json.h"
#include "cli/backup/fetch.h"
#include "cli/backup/follow.h"
#include "cli/backup/from_memory.h"
#include "cli/backup/nodes.h"
#include "cli/backup/part_file.h"
#include "cli/backup/record.h"
#include "cli/backup/rotation.h"
#include "cli/backup/snapshot.h"
#include "cli/backup/verify.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/embedded.h"
#include "cli/query/succession.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct saving {
    struct fl__survey *survey;
    struct fl__nodes nodes;
    const struct fl__settings *settings;
    const char *target;    /* FILE, unless that is stdout; or NULL. */
    const char *directory; /* --into; or NULL. */
    uint64_t keep;         /* 0: no file is removed. */
    bool has_leader, is_recorded;
    bool is_disputed; /* The nodes differ, and nothing shows that the fetched state is the right one. */
    bool has_rival;   /* This cluster has a successor, or is one beside a predecessor that still serves. */
    struct fl__fetch fetch;
    struct fl__part_file part;
    ZSTD_CCtx *zstd;
    struct fl__backup_facts facts;
    struct fl__backup_place place;
    struct fl__rotation rotation; /* Empty: no file is to be removed. */
    struct fl__rotation former;   /* The files that --remove-cluster has looked at. */
    struct fl__backup_progress progress;
    fl_time_us asked_at;
};

static bool is_for_stdout(const struct saving *saving)
{
    return saving->target == NULL && saving->directory == NULL;
}

/* ------------------------------------------------------------------------------------------------ writing */

static bool check_target(const char *target)
{
    struct stat about;
    if (stat(target, &about) != 0 || S_ISREG(about.st_mode))
        return true;
    fl__say_error(FL__CODE_FILE, "the backup cannot be written to %s: that is %s", target,
                  S_ISDIR(about.st_mode) ? "a directory" : "not a regular file");
    fl__say_fact("do", "name a new file, or one that is to be replaced%s",
                 S_ISDIR(about.st_mode) ? "; or put --into before the directory" : "");
    return false;
}

static bool open_output(struct saving *saving)
{
    char *name = NULL;
    if (saving->target != NULL && !check_target(saving->target))
        return false;
    if (saving->directory != NULL &&
        (name = fl__rotation_prepare(saving->directory, saving->survey->cluster_id)) == NULL)
        return false;
    const bool is_open = fl__part_file_open(&saving->part, name != NULL ? name : saving->target);
    free(name);
    return is_open;
}

static bool put(struct saving *saving, const char *bytes, size_t size, bool is_last)
{
    return fl__settings_flag(saving->settings, "compress")
               ? fl__compress(&saving->zstd, &saving->part, bytes, size, is_last)
               : fl__part_file_write(&saving->part, bytes, size);
}

static bool take_state(void *context, const char *bytes, size_t size, uint64_t total)
{
    struct saving *saving = context;
    if (!is_for_stdout(saving) && total > 0)
        fl__backup_show_progress(&saving->progress, saving->fetch.done + size, total);
    return put(saving, bytes, size, false);
}

static bool have_diverged(const struct fl__survey *survey)
{
    for (unsigned k = 0; k < survey->count; k++)
        if (survey->views[k].vitals.differs != 0)
            return true;
    return false;
}

static bool copy(struct saving *saving)
{
    static const char zeros[4096];
    struct fl__fetch *fetch = &saving->fetch;
    *fetch = (struct fl__fetch){.nodes = &saving->nodes, .reader = {take_state, saving}};
    saving->progress = (struct fl__backup_progress){.kind = "backup", .began_at = fl__now()};
    const bool is_fetched = fl__fetch_state(fetch);
    /* A snapshot that only one node has must not displace others while the nodes are known to differ. */
    saving->is_disputed =
        fetch->is_disputed || (saving->directory != NULL && fetch->is_alone && have_diverged(saving->survey));
    fl__progress_end(&saving->progress.line);
    return is_fetched && put(saving, zeros, (size_t)(fl_backup_head_at(fetch->size) - fetch->size), false) &&
           put(saving, fetch->head.bytes, fetch->head.size, false) &&
           put(saving, fetch->head.bytes, fetch->head.size, true);
}

/* ------------------------------------------------------------------------------------------------- naming */

/* The new backup gets the owner and the mode of the one that it replaces. Only root can give a file away. A
 * user must not get the data by putting a file there, so the directory must be closed to others. */
static void keep_rights(const struct saving *saving)
{
    struct stat old, around;
    char *copy = strdup(saving->place.path);
    const bool is_there = copy != NULL && lstat(saving->place.path, &old) == 0 && S_ISREG(old.st_mode) &&
                          stat(dirname(copy), &around) == 0;
    free(copy);
    if (!is_there || old.st_size == 0 ||
        (old.st_uid != geteuid() && (around.st_mode & (S_IWGRP | S_IWOTH)) != 0))
        return;
    if (fchown(saving->part.file, old.st_uid, old.st_gid) == 0)
        (void)fchmod(saving->part.file, old.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO));
}

static bool name_file(struct saving *saving)
{
    fl__backup_file_choose(saving->target, &saving->facts, saving->is_disputed, &saving->place);
    if (saving->place.path != NULL)
        keep_rights(saving);
    return fl__part_file_rename(&saving->part, saving->place.path, true);
}

/* Older backups may be the only right ones without a leader, or while a node or a cluster has other data. */
static bool may_remove(const struct saving *saving)
{
    return saving->has_leader && saving->fetch.unlike == 0 && !saving->is_disputed &&
           !saving->place.is_unchanged && !saving->has_rival;
}

static bool name_in_directory(struct saving *saving)
{
    struct fl__backup_place *place = &saving->place;
    place->path =
        fl__rotation_choose(saving->directory, &saving->facts, saving->is_disputed, &place->is_unchanged);
    if (place->is_unchanged)
        return true;
    const bool is_listed = place->path == NULL || saving->keep == 0 || !may_remove(saving) ||
                           fl__rotation_list(&saving->rotation, place->path);
    return fl__part_file_rename(&saving->part, place->path, false) && is_listed;
}

/* Gives the file its name once it is known to be good. */
static bool finish(struct saving *saving)
{
    return fl__part_file_sync(&saving->part) &&
           fl__backup_check_file(saving->part.path, NULL, &saving->facts) &&
           (saving->directory != NULL ? name_in_directory(saving) : name_file(saving));
}

/* ------------------------------------------------------------------------------------------------ telling */

static void say_saved(const struct saving *saving)
{
    const struct fl__backup_facts *facts = &saving->facts;
    printf("%s: %s, as of %s, in %s; saved and checked in %s\n", saving->place.path, FL__CONTENTS_TEXT(facts),
           FL__DATE_TEXT(facts->head.wall_us), FL__SIZE_TEXT(facts->stored_size),
           FL__TIME_TEXT(fl__now() - saving->asked_at));
}

static void say_doubts(const struct saving *saving)
{
    fl__succession_print(saving->survey, stderr);
    fl__fetch_say_unlike(&saving->fetch);
    if (saving->is_disputed && saving->fetch.is_alone)
        fprintf(stderr, "  at an earlier snapshot the nodes had different data: see fairlead doctor\n");
    if (!saving->has_leader)
        fprintf(
            stderr,
            "  no working node that answers has a leader, so this is an existing snapshot, and no new one\n  the cluster is %s\n",
            saving->survey->verdict);
    if (saving->place.is_unchanged)
        fprintf(stderr, "  %s held this snapshot already: the backup is not a new one\n", saving->place.path);
    if (saving->place.objection != NULL)
        fl__backup_file_say_kept(saving->target, &saving->facts, &saving->place);
    if (saving->keep > 0 && !may_remove(saving))
        fprintf(stderr, "  so no older backup was removed\n");
}

/* In a container without a shell, this may be the only listing of the directory. */
static void say_files(const struct fl__rotation *rotation)
{
    for (size_t k = 0; k < rotation->count; k++) {
        const struct fl__rotation_file *file = &rotation->files[k];
        if (file->kind == FL__ROTATION_OWN || file->kind == FL__ROTATION_FOREIGN)
            printf("  %-7s %s%s\n", file->is_removed ? "removed" : "kept", file->name,
                   file->kind == FL__ROTATION_FOREIGN ? " (another cluster)" : "");
    }
    if (rotation->removed_entry_files > 0)
        printf("  removed %zu file%s of entries from before the oldest backup\n",
               rotation->removed_entry_files, rotation->removed_entry_files == 1 ? "" : "s");
}

static void add_removed(cJSON *names, const struct fl__rotation *rotation)
{
    for (size_t k = rotation->count; names != NULL && k-- > 0;)
        if (rotation->files[k].is_removed)
            cJSON_AddItemToArray(names, cJSON_CreateString(rotation->files[k].name));
}

static void print_saved(const struct saving *saving)
{
    cJSON *json = fl__backup_json(saving->place.path, &saving->facts);
    cJSON_AddBoolToObject(json, "new",
                          fl__settings_flag(saving->settings, "from-memory") ||
                              (saving->has_leader && !saving->place.is_unchanged));
    cJSON_AddBoolToObject(json, "disputed", saving->is_disputed);
    cJSON_AddBoolToObject(json, "two_clusters", saving->has_rival);
    cJSON_AddBoolToObject(json, "recorded", saving->is_recorded);
    if (saving->place.objection != NULL)
        cJSON_AddStringToObject(json, "kept", saving->target);
    cJSON *removed = saving->directory != NULL ? cJSON_AddArrayToObject(json, "removed") : NULL;
    add_removed(removed, &saving->former);
    add_removed(removed, &saving->rotation);
    fl__backup_json_print(json);
}

/* ------------------------------------------------------------------------------------------------- `save` */

/* A backup on stdout is not recorded: nothing here knows whether it arrives. */
static int save(struct saving *saving)
{
    const bool is_json = fl__json_is_wanted(saving->settings);
    if (!copy(saving) || (!is_for_stdout(saving) && !finish(saving)))
        return FL__EXIT_REFUSED;
    if (!is_json && !is_for_stdout(saving))
        say_saved(saving);
    say_doubts(saving);
    const bool is_good = saving->has_leader && !saving->place.is_unchanged &&
                         saving->place.objection == NULL && !saving->is_disputed && !saving->has_rival;
    saving->nodes.led_at = fl__now(); /* The download may have taken long. */
    if (is_good && !is_for_stdout(saving) && !fl__settings_flag(saving->settings, "no-record") &&
        !saving->facts.is_embedded)
        saving->is_recorded = fl__backup_record(&saving->nodes, &saving->facts.head);
    const bool is_tidy =
        saving->rotation.count == 0 || fl__rotation_run(&saving->rotation, &saving->facts, saving->keep);
    if (is_json)
        print_saved(saving);
    else
        say_files(&saving->rotation);
    return is_good && is_tidy ? FL__EXIT_OK : FL__EXIT_DEGRADED;
}

/* A stopped node serves no snapshot. Its copy has a new cluster id, and no old member dials it. */
static int refuse_stopped(const struct fl__survey *survey)
{
    char text[FL__SUCCESSION_TEXT_SIZE];
    fl__say_error(FL__CODE_SUCCESSOR,
                  "no backup was saved: this cluster has a successor, and does not serve");
    fl__say_fact("now", "%s", fl__succession_text(fl__succession_find(survey), text));
    fl__say_fact("do", "to back up the new cluster, give one of its nodes with --node");
    fl__say_fact(
        "or",
        "to back up the old one, stop its node with the most complete log, and copy the directory to COPY. Then, with free ports:");
    fl__say_fact("", "fairlead recover --dir COPY --yes");
    if (fl__embedded_find(survey) != NULL)
        fl__say_fact(
            "", "start the program on COPY, with another peer address and the admin address 127.0.0.1:7690");
    else
        fl__say_fact("", "fairlead serve --dir COPY --listen 127.0.0.1:7690 --peer 127.0.0.1:7691 --web off");
    fl__say_fact("", "fairlead backup save old.backup --node 127.0.0.1:7690");
    return FL__EXIT_REFUSED;
}

/* This comes before the backup, which may need the room. A failure does not prevent the backup. */
static bool remove_former(struct saving *saving, const char *former_id)
{
    const bool is_done = fl__rotation_remove_cluster(&saving->former, former_id, saving->survey->cluster_id);
    for (size_t k = 0; k < saving->former.count; k++)
        if (saving->former.files[k].is_removed)
            fprintf(stderr, "  removed %s (--remove-cluster)\n", saving->former.files[k].name);
    if (saving->former.removed_entry_files > 0)
        fprintf(stderr, "  removed %zu file%s of entries (--remove-cluster)\n",
                saving->former.removed_entry_files, saving->former.removed_entry_files == 1 ? "" : "s");
    return is_done;
}

/* The lock is taken before the snapshot, so the backups of two runs arrive in the order of the log. */
static int run_steps(struct saving *saving)
{
    const struct fl__view *informant = fl__succession_find(saving->survey);
    const bool is_led = fl__nodes_choose(&saving->nodes) < saving->nodes.count;
    if (informant != NULL && !is_led && !fl__succession_both_serve(saving->survey, informant))
        return refuse_stopped(saving->survey);
    const char *former_id = fl__settings_text(saving->settings, "remove-cluster");
    saving->has_rival = informant != NULL;
    /* This comes before the backup, so that a job whose backups always fail raises the alert too. */
    if (fl__settings_given(saving->settings, "max-age"))
        fl__backup_record_max_age(&saving->nodes, fl__settings_number(saving->settings, "max-age") / SECOND);
    if (!open_output(saving))
        return FL__EXIT_REFUSED;
    int code = fl__snapshot_take(&saving->nodes, false);
    saving->has_leader = code == FL__EXIT_OK;
    if (code != FL__EXIT_OK && code != FL__EXIT_NO_QUORUM)
        return code;
    const bool is_tidy = former_id == NULL || !may_remove(saving) || remove_former(saving, former_id);
    code = save(saving);
    return code == FL__EXIT_OK && !is_tidy ? FL__EXIT_DEGRADED : code;
}

/* One node's state is not recorded as the cluster's last good backup, and replaces no file. */
static int save_from_memory(struct saving *saving)
{
    if (!open_output(saving) ||
        !fl__fetch_from_memory(&saving->nodes, (struct fl__state_reader){take_state, saving}) ||
        !put(saving, "", 0, true))
        return FL__EXIT_REFUSED;
    if (is_for_stdout(saving))
        return FL__EXIT_OK;
    saving->place.path = strdup(saving->target);
    if (!fl__part_file_sync(&saving->part) ||
        !fl__backup_check_file(saving->part.path, NULL, &saving->facts) ||
        !fl__part_file_rename(&saving->part, saving->place.path, false))
        return FL__EXIT_REFUSED;
    if (fl__json_is_wanted(saving->settings))
        print_saved(saving);
    else
        say_saved(saving);
    return FL__EXIT_OK;
}

static bool names_stdout(const struct fl__command_line *call)
{
    return call->argument_count > 0 && strcmp(call->arguments[0], "-") == 0;
}

/* Returns whether the backup of an embedded node can go ahead. Otherwise the error was printed. */
static bool check_embedded(const struct fl__view *view, const struct fl__survey *survey,
                           const struct fl__settings *settings)
{
    if (!fl__snapshot_check_state(survey, "backup save"))
        return false;
    if (!fl__embedded_has_backups(survey)) {
        fl__say_error(FL__CODE_EMBEDDED, "`backup save` does not apply: %s keeps its state on disk",
                      FL__APPLICATION_TEXT(view->application));
        fl__say_fact(
            "do",
            "copy its database with that database's own tools. fl_on_disk_bootstrap() begins a new cluster from such a copy: docs/library/database.md");
        return false;
    }
    if (!fl__settings_given(settings, "max-age"))
        return true;
    fl__say_error(FL__CODE_EMBEDDED,
                  "--max-age does not apply: an embedded cluster keeps no record of its backups");
    fl__say_fact("do", "leave it out, and let your monitoring check the exit code of this command");
    return false;
}

static int act(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    const struct fl__settings *settings = &call->settings;
    const struct fl__view *embedded = fl__embedded_find(survey);
    if (embedded != NULL && !check_embedded(embedded, survey, settings))
        return FL__EXIT_REFUSED;
    const char *former_id = fl__settings_text(settings, "remove-cluster");
    if (former_id != NULL && strncmp(former_id, survey->cluster_id, 8) == 0)
        return fl__say_usage("--remove-cluster names the cluster that is being backed up",
                             "name a former cluster, or leave the option out");
    if (fl__settings_flag(settings, "follow"))
        return fl__backup_follow(survey, asker, call);
    struct saving saving = {
        .survey = survey,
        .settings = settings,
        .target = call->argument_count > 0 && !names_stdout(call) ? call->arguments[0] : NULL,
        .directory = fl__settings_text(settings, "into"),
        .keep = fl__settings_given(settings, "keep") ? fl__settings_number(settings, "keep") : 0,
        .part = {.noun = "backup", .progress = &saving.progress.line},
        .asked_at = fl__now()};
    saving.rotation.directory = saving.former.directory = saving.directory;
    fl__nodes_init(&saving.nodes, survey, asker);
    const int code =
        fl__settings_flag(settings, "from-memory") ? save_from_memory(&saving) : run_steps(&saving);
    if (saving.part.is_full && saving.directory != NULL)
        fl__rotation_say_others(saving.directory, survey->cluster_id);
    ZSTD_freeCCtx(saving.zstd);
    fl__part_file_close(&saving.part);
    fl__draft_release(&saving.fetch.head);
    fl__nodes_release(&saving.nodes);
    free(saving.rotation.files);
    free(saving.former.files);
    free(saving.place.path);
    return code;
}

/* A bare 26 is more probably meant as hours than as seconds. Less than a second would be stored as 0. */
static bool is_max_age_clear(const struct fl__settings *settings)
{
    if (!fl__settings_given(settings, "max-age") || fl__settings_number(settings, "max-age") == 0)
        return true;
    return strpbrk(fl__settings_text(settings, "max-age"), "smhdSMHD") != NULL &&
           fl__settings_number(settings, "max-age") >= SECOND;
}

static int run_backup_save(const struct fl__command_line *call)
{
    const bool has_directory = fl__settings_given(&call->settings, "into");
    const char *former_id = fl__settings_text(&call->settings, "remove-cluster");
    const bool follows = fl__settings_flag(&call->settings, "follow");
    if (follows && (!has_directory || call->argument_count > 0))
        return fl__say_usage("--follow keeps an archive, which is a directory",
                             "name no file, but a directory: --into DIR --keep 7 --follow");
    if (follows && fl__json_is_wanted(&call->settings))
        return fl__say_usage("--follow does not end by itself, so it has no result for -o json",
                             "leave out -o json; `fairlead backup show DIR -o json` describes the archive");
    if (!follows && fl__settings_given(&call->settings, "backup-after"))
        return fl__say_usage("--backup-after says when --follow saves the next backup", "add --follow");
    if (has_directory == (call->argument_count > 0))
        return fl__say_usage(has_directory ? "`backup save` takes FILE or --into, not both"
                                           : "`backup save` needs FILE, or --into DIR",
                             "name a file, or - for stdout; or a directory: --into DIR --keep 7");
    if (!has_directory && fl__settings_given(&call->settings, "keep"))
        return fl__say_usage("--keep counts the backups in a directory", "replace FILE by --into DIR");
    if (former_id != NULL && (!has_directory || strspn(former_id, "0123456789abcdef") < 8))
        return fl__say_usage("--remove-cluster needs --into, and the first 8 digits of a cluster id",
                             "take them from a backup's name: fairlead-DATE-CLUSTER-ENTRY.backup");
    if (fl__settings_flag(&call->settings, "from-memory") &&
        (has_directory || fl__settings_given(&call->settings, "max-age") ||
         (!names_stdout(call) && access(call->arguments[0], F_OK) == 0)))
        return fl__say_usage("--from-memory replaces no file, and takes neither --into nor --max-age",
                             "name a new file, or - for stdout");
    if (!is_max_age_clear(&call->settings))
        return fl__say_usage("--max-age needs a unit, and at least one second",
                             "write it as in 90m, 26h or 8d; 0 turns the alert off");
    if (names_stdout(call) && fl__json_is_wanted(&call->settings))
        return fl__say_usage("the backup and -o json cannot both go to stdout",
                             "name a file, or leave out -o json");
    if (names_stdout(call) && isatty(STDOUT_FILENO))
        return fl__say_usage("a backup is binary, and is not written to a terminal",
                             "name a file, or pipe it somewhere: fairlead backup save - | ...");
    return fl__survey_act(call, FL__SURVEY_IN_TIME, act);
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option backup_save_options[] = {
    {.name = "into", .kind = FL__PATH, .value = "DIR", .help = "save in this directory, named by date"},
    {.name = "keep",
     .kind = FL__COUNT,
     .min = 1,
     .shown = "all",
     .help = "with --into: how many backups stay"},
    {.name = "follow",
     .kind = FL__FLAG,
     .help = "with --into: keep running, and archive each committed entry"},
    {.name = "backup-after",
     .kind = FL__SIZE,
     .min = 64 * KIB,
     .shown = "4 times the data, at least 1GiB",
     .help = "with --follow: save a new backup after so much log"},
    {.name = "remove-cluster",
     .kind = FL__NAME,
     .value = "ID",
     .help = "with --into: remove the backups of this former cluster"},
    {.name = "compress", .kind = FL__FLAG, .help = "compress the backup with zstd"},
    {.name = "max-age",
     .kind = FL__SECONDS,
     .value = "TIME",
     .max = SECOND * 86400 * 3650,
     .help = "alert if the last backup gets older, as in 26h; 0: never"},
    {.name = "from-memory", .kind = FL__FLAG, .help = "save one node's memory; needs no quorum or disk"},
    {.name = "no-record", .kind = FL__FLAG, .help = "do not count this as the last good backup"},
    ROW_JSON,
    ROWS_CLUSTER("5s"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_backup_save = {
    .name = "backup save",
    .arguments = "[FILE]",
    .arguments_max = 1,
    .summary = "save the cluster's data in a file",
    .options = backup_save_options,
    .run = run_backup_save,
    .notes =
        "Takes a snapshot on the nodes, copies it to FILE over the Redis port or the admin port, and checks it. Writes and "
        "reads continue meanwhile. With - as FILE, the backup is written to stdout; check it with `fairlead "
        "backup verify --record` where it arrives. --timeout limits the wait for a silent node and for an "
        "election, but not work that makes progress.\n\n"
        "An older backup of the same cluster in FILE is replaced once the new one is complete. A newer "
        "backup, one of another cluster, or any other file is kept, and the new backup is saved beside "
        "it.\n\n"
        "With --into and --keep, older backups of this cluster are removed from DIR once N later ones are "
        "verified. Damaged backups, those of other clusters, and all other files stay. --remove-cluster "
        "removes those of a former cluster; its latest one stays until this cluster has a backup with keys.\n\n"
        "With --follow the command keeps running, and copies each committed log entry into DIR within about a "
        "second. `fairlead backup restore DIR --before` then brings back any moment since the oldest backup. The "
        "command saves a new backup each day, after --backup-after bytes of entries, and after a gap. Entries are "
        "removed with the last backup before them. SIGINT or SIGTERM ends it with the exit code 0.\n\n"
        "--from-memory is for nodes whose files were deleted, or that are out of service. Of the nodes in "
        "--node, it saves the one that has applied the most entries.\n\n"
        "An embedded node needs a state in memory, with snapshots. Its backups are checked by their checksums, and are not recorded in the cluster.\n\n"
        "Exit: 0 there is a new backup, 1 it failed, 4 no node answers, 5 saved, but beside FILE; or old "
        "backups could not be removed; or there is no leader, so it is an older snapshot; or nodes have "
        "different data, and it is not known which is right; or two clusters of the same nodes serve.",
};

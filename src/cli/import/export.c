/* export.c - `export`: writes all keys of the cluster, or of a backup, as an RDB file or as commands.
 *
 * The state of one snapshot is converted while it is read (keyspace/dump/rdb_export.h), so the result is
 * consistent. It is written to FILE.part, and renamed once it is complete and on the disk.
 *
 * Invariant: the name FILE never has a partial export, and an existing file is replaced only with
 * --replace. */
#include "cli/backup/fetch.h"
#include "cli/backup/input.h"
#include "cli/backup/part_file.h"
#include "cli/backup/verify.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/import/import_count.h"
#include "cli/query/progress.h"
#include "cli/query/survey.h"
#include "keyspace/dump/rdb_export.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct export
{
    const char *path; /* NULL: stdout. */
    struct fl__part_file part;
    bool as_commands, replaces, is_quiet;
    struct fl__rdb_export *converter;
    struct fl__progress progress;
    uint64_t done, total; /* Bytes of the state. */
    uint64_t written;
    fl_time_us asked_at, began_at;
};

/* ----------------------------------------------------------------------------------------------- the file */

static bool is_same_file(const char *path, const char *other)
{
    struct stat one, two;
    return other != NULL && stat(path, &one) == 0 && stat(other, &two) == 0 && one.st_dev == two.st_dev &&
           one.st_ino == two.st_ino;
}

static bool check_target(const struct export *export, const char *backup)
{
    struct stat about;
    char part[PATH_MAX + sizeof ".part"];
    snprintf(part, sizeof part, "%s.part", export->path);
    const bool exists = lstat(export->path, &about) == 0;
    const bool is_backup = is_same_file(export->path, backup) || is_same_file(part, backup);
    const char *obstacle = is_backup                 ? "that would destroy the backup"
                           : !exists                 ? NULL
                           : S_ISDIR(about.st_mode)  ? "that is a directory"
                           : !S_ISREG(about.st_mode) ? "that is not a regular file"
                           : export->replaces        ? NULL
                                                     : "that file exists";
    if (obstacle == NULL)
        return true;
    fl__say_error(FL__CODE_FILE, "the export cannot be written to %s: %s", export->path, obstacle);
    fl__say_fact("do", !is_backup && S_ISREG(about.st_mode) ? "name a new file, or add --replace"
                                                            : "name a new file, or - for stdout");
    return false;
}

static bool write_bytes(void *context, struct fl__bytes bytes)
{
    struct export *export = context;
    export->written += bytes.size;
    return fl__part_file_write(&export->part, bytes.data, bytes.size);
}

static bool give_name(struct export *export)
{
    return fl__part_file_sync(&export->part) &&
           fl__part_file_rename(&export->part, export->path, export->replaces);
}

/* --------------------------------------------------------------------------------------------- converting */

static void say_obstacle(const struct fl__export_report *report)
{
    char key[FL__NAME_SHOWN_SIZE];
    fl__show_key((struct fl__word){report->key.data, report->key.size}, report->database, key);
    fl__say_error(FL__CODE_NOT_EXPORTED, "the key %s cannot be written to an RDB file that all servers read",
                  key);
    fl__say_fact(
        "now",
        report->obstacle == FL__EXPORT_FIELD_DEADLINES
            ? "it is a hash whose fields expire, which Redis and Valkey store in different ways"
            : "it is a stream with a string of a length that Redis 7 and Redis 8 store in different ways");
    fl__say_fact("do", "add --resp, and load the result with: redis-cli --pipe < FILE");
}

/* Prints the error of the converter, if there is one. */
static bool is_converted(struct export *export, int error)
{
    if (error == FL_OK || error == FL_ECANCELED)
        return error == FL_OK;
    fl__progress_end(&export->progress);
    if (error == FL_EINVAL) {
        say_obstacle(fl__rdb_export_report(export->converter));
    } else if (error == FL_EVERSION) {
        fl__say_error(FL__CODE_NOT_EXPORTED, "the data comes from a newer version of Fairlead");
        fl__say_fact("do", "export it with that version");
    } else if (error == FL_ENOMEM) {
        fl__say_error(FL__CODE_NOT_EXPORTED, "there is not enough memory to convert the largest value");
        fl__say_fact("do", "run the command where three times the size of that value is free");
    } else {
        fl__say_error(FL__CODE_NOT_EXPORTED, "the snapshot that was read is damaged");
        fl__say_fact("do", "try again; if it stays so, run fairlead doctor");
    }
    return false;
}

static bool take_state(void *context, const char *bytes, size_t size, uint64_t total)
{
    struct export *export = context;
    if (export->done == 0)
        export->began_at = fl__now();
    export->done += size;
    if (!is_converted(export, fl__rdb_export_feed(export->converter, (struct fl__bytes){bytes, size})))
        return false;
    const struct fl__job job = {
        .kind = "export", .done = export->done, .size = total, .time_us = fl__now() - export->began_at};
    if (!export->is_quiet && export->done < total)
        fl__progress_tell(&export->progress, &job);
    else
        fl__progress_end(&export->progress);
    return true;
}

static void say_exported(const struct export *export)
{
    const struct fl__export_report *report = fl__rdb_export_report(export->converter);
    struct fl__tally_sheet sheet = {.is_followed = false};
    FILE *out = export->path != NULL ? stdout : stderr;
    char kinds[320];
    for (enum fl__rdb_kind kind = FL__RDB_KIND_STRING; fl__rdb_is_held(kind); kind++)
        sheet.copied[kind] = report->keys[kind];
    const uint64_t keys = fl__sheet_copied(&sheet);
    fl__sheet_kinds(&sheet, kinds, sizeof kinds);
    fprintf(out, "%s key%s exported to %s in %s%s%s\n", FL__COUNT_TEXT(keys), keys == 1 ? "" : "s",
            export->path != NULL ? export->path : "stdout", FL__TIME_TEXT(fl__now() - export->asked_at),
            keys > 0 ? ": " : "", kinds);
    if (report->library_count > 0)
        fprintf(out, "  and %s librar%s of functions\n", FL__COUNT_TEXT(report->library_count),
                report->library_count == 1 ? "y" : "ies");
    fprintf(out, "  %s, as of %s\n", FL__SIZE_TEXT(export->written),
            FL__DATE_TEXT(report->date_ms > 0 ? (uint64_t)report->date_ms * 1000 : 0));
    if (report->user_count > 0)
        fprintf(out, "  users are not exported: ACL LIST shows their rules\n");
    if (report->feed_count > 0)
        fprintf(out, "  %s change feed%s not exported: a copy would not follow its keys\n",
                FL__COUNT_TEXT(report->feed_count), report->feed_count == 1 ? " is" : "s are");
}

static bool begin(struct export *export, const struct fl__command_line *call)
{
    *export = (struct export){.path = strcmp(call->arguments[0], "-") == 0 ? NULL : call->arguments[0],
                              .as_commands = fl__settings_flag(&call->settings, "resp"),
                              .replaces = fl__settings_flag(&call->settings, "replace"),
                              .is_quiet = fl__settings_flag(&call->settings, "quiet"),
                              .asked_at = fl__now()};
    export->part = (struct fl__part_file){.noun = "export", .progress = &export->progress};
    if ((export->path != NULL && !check_target(export, fl__settings_text(&call->settings, "from-backup"))) ||
        !fl__part_file_open(&export->part, export->path))
        return false;
    export->converter = fl__rdb_export_create(export->as_commands ? FL__EXPORT_COMMANDS : FL__EXPORT_RDB,
                                              write_bytes, export);
    return is_converted(export, export->converter != NULL ? FL_OK : FL_ENOMEM);
}

/* `code` says how reading the state has ended. Returns the exit code. */
static int end(struct export *export, int code)
{
    const bool is_read = code == FL__EXIT_OK || code == FL__EXIT_DEGRADED;
    fl__progress_end(&export->progress);
    if (is_read && (!is_converted(export, fl__rdb_export_finish(export->converter)) ||
                    (export->path != NULL && !give_name(export))))
        code = FL__EXIT_REFUSED;
    else if (is_read && !export->is_quiet)
        say_exported(export);
    fl__part_file_close(&export->part);
    fl__rdb_export_destroy(export->converter);
    return code;
}

/* ------------------------------------------------------------------------------------------------ sources */

static int take_backup_piece(void *context, const void *data, size_t size)
{
    struct export *export = context;
    return take_state(export, data, size, export->total) ? FL_OK : FL_ECANCELED;
}

/* What goes to stdout cannot be taken back, so the whole backup is checked before. */
static bool check_backup(struct fl__backup_input *input, const char *path, bool is_for_stdout,
                         struct fl__backup_facts *facts)
{
    struct fl_error_report report;
    if (is_for_stdout)
        return fl__backup_check(input, facts) && fl__backup_check_keys(path, facts);
    /* The export itself reports a damaged backup. */
    return fl__backup_input_examine(input, &(struct fl_server_examination){0}, facts, &report) != FL_OK ||
           fl__backup_check_keys(path, facts);
}

static int read_backup(struct export *export, const char *path)
{
    struct fl_error_report report = {.error = FL_OK};
    struct fl__backup_facts facts;
    struct fl__backup_input *input = fl__backup_open_input(path, NULL);
    if (input == NULL || !check_backup(input, path, export->path == NULL, &facts)) {
        fl__backup_input_close(input);
        return FL__EXIT_REFUSED;
    }
    struct fl_io *io = fl__backup_input_io(input);
    const char *name = fl__backup_input_name(input);
    int error = fl_backup_read(io, name, &facts.head, NULL, NULL, &report);
    if (error == FL_OK) {
        export->total = facts.head.size;
        error = fl_backup_read(io, name, &facts.head, take_backup_piece, export, &report);
    }
    fl__backup_input_close(input);
    fl__progress_end(&export->progress);
    if (error != FL_OK && error != FL_ECANCELED)
        return fl__backup_complain(&report);
    return error == FL_OK ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

static int export_cluster(struct fl__survey *survey, const struct fl__asker *asker,
                          const struct fl__command_line *call)
{
    struct export export;
    const struct fl__state_reader reader = {take_state, &export};
    const int code = begin(&export, call) ? fl__backup_stream(survey, asker, reader) : FL__EXIT_REFUSED;
    if (code == FL__EXIT_NO_QUORUM)
        fl__say_fact("or",
                     "save the newest snapshot with backup save, and export that with --from-backup FILE");
    return end(&export, code);
}

static int run_export(const struct fl__command_line *call)
{
    const char *backup = fl__settings_text(&call->settings, "from-backup");
    struct export export;
    if (strcmp(call->arguments[0], "-") == 0 && isatty(STDOUT_FILENO)) {
        fl__say_error(FL__CODE_USAGE, "an export is not text for a terminal");
        fl__say_fact("do", "name a file, or pipe it: %s export - --resp | redis-cli --pipe", call->program);
        return FL__EXIT_USAGE;
    }
    if (backup == NULL)
        return fl__survey_act(call, FL__SURVEY_IN_TIME, export_cluster);
    return end(&export, begin(&export, call) ? read_backup(&export, backup) : FL__EXIT_REFUSED);
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option export_options[] = {
    {.name = "resp", .kind = FL__FLAG, .help = "write commands for redis-cli --pipe instead"},
    {.name = "replace", .kind = FL__FLAG, .help = "write over FILE if it exists"},
    {.name = "from-backup", .kind = FL__PATH, .help = "convert this backup; no node is asked"},
    ROWS_SERVER("5s"),
    ROW_QUIET,
    ROWS_LAST,
};

const struct fl__verb fl__verb_export = {
    .name = "export",
    .arguments = "FILE",
    .summary = "write all keys to an RDB file for Redis",
    .options = export_options,
    .run = run_export,
    .notes =
        "Has the nodes take a snapshot, and writes its keys and functions to FILE. Redis 7.0 and later, and Valkey, load\n"
        "that file as their dump.rdb. Writes and reads go on meanwhile. Times to live become dates. Users and change\n"
        "feeds are not exported. With - as FILE, the export is written to stdout.\n\n"
        "Hashes whose fields expire need --resp, because Redis and Valkey store them in different ways. Load that result\n"
        "into a running server with `redis-cli --pipe < FILE`. It replaces the keys of the same names there.\n"
        "Fields that expire need Redis 7.4 or Valkey 9, or later.\n\n"
        "FILE appears only when it is complete.\n\n"
        "Exit: 0 exported, 1 it failed, 3 the cluster has no leader, 4 no node answers, 5 exported, but the nodes have\n"
        "different data, and it is unknown which is right.",
};

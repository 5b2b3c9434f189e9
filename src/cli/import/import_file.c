/* import_file.c - checks an RDB file, and packs its keys into parcels.
 *
 * The file is mapped into memory, so a value of any size needs no buffer. Redis replaces its file by a
 * rename, which does not disturb the mapping. A file that is changed in place is reported.
 *
 * Invariant: each key of the file is in one parcel, or counted in the tally. */
#include "cli/import/import_file.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/file_wrapper.h"
#include "cli/common/message.h"
#include "cli/common/value.h"
#include "cli/import/import.h"
#include "keyspace/dump/rdb_file.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/snapshot_format.h"
#include "resp/limits.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define AHEAD_SIZE (1u << 20) /* Bytes of parcels that are ready while others are on their way. */
#define TELL_SIZE (4u << 20)  /* Bytes that are checked between two reports of progress. */

struct fl__import_file {
    int descriptor;
    struct stat about; /* When it was opened. */
    void *mapping;
    struct fl__rdb_file rdb;
    size_t told_at; /* The offset at the last report of progress. */
    fl_time_us began_at;
    bool has_base; /* The cluster has selected rdb.database, or has refused to: */
    uint64_t base;
    char refusal[FL__PROBLEM_SIZE]; /* for this reason. */
    struct fl__dump_text name;
};

bool fl__import_is_file(const char *argument)
{
    struct fl__source_url url;
    const char *suffix = strrchr(argument, '.');
    const bool is_path = strchr(argument, '/') != NULL || (suffix != NULL && strcmp(suffix, ".rdb") == 0) ||
                         strcmp(argument, "-") == 0;
    if (strstr(argument, "://") != NULL || (!is_path && fl__source_url_parse(argument, &url) == NULL))
        return false;
    /* A mistyped URL may hold a password, and the name of a missing file is printed. */
    return access(argument, F_OK) == 0 || (is_path && strchr(argument, '@') == NULL);
}

/* ------------------------------------------------------------------------------------------------ opening */

/* The kernel sends SIGBUS when a mapped page cannot be read. */
static void on_unreadable(int signal_number)
{
    static const char text[] = "\nerror: the file was shortened meanwhile, or its disk has failed [FL1064]\n"
                               "  do     check the file, and run the command again, with --replace\n";
    (void)signal_number;
    (void)!write(STDERR_FILENO, text, sizeof text - 1);
    _exit(FL__EXIT_REFUSED);
}

static bool map_file(struct fl__import_file *file, const char *path)
{
    const bool is_input = strcmp(path, "-") == 0;
    file->descriptor = is_input ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file->descriptor < 0 || fstat(file->descriptor, &file->about) != 0)
        return fl__say_errno(FL__CODE_FILE, "%s cannot be read", path);
    if (S_ISDIR(file->about.st_mode)) {
        fl__say_error(FL__CODE_FILE, "%s is a directory, not an RDB file", path);
        fl__say_fact(
            "do", "name the file, usually dump.rdb; for append-only files, save one: redis-cli --rdb FILE");
        return false;
    }
    if (!S_ISREG(file->about.st_mode)) {
        fl__say_error(FL__CODE_FILE, "%s is not a regular file", is_input ? "stdin" : path);
        fl__say_fact("now",
                     "the data must be read twice, because all of it is checked before a key is written");
        fl__say_fact("do", "save it in a file, and import that");
        return false;
    }
    if (file->about.st_size == 0)
        return true;
    void *mapping = mmap(NULL, (size_t)file->about.st_size, PROT_READ, MAP_PRIVATE, file->descriptor, 0);
    if (mapping == MAP_FAILED)
        return fl__say_errno(FL__CODE_FILE, "%s cannot be read", path);
    file->mapping = mapping;
    (void)madvise(mapping, (size_t)file->about.st_size, MADV_SEQUENTIAL);
    (void)signal(SIGBUS, on_unreadable);
    return true;
}

/* Says what a file is that does not begin as an RDB file does. */
static void say_other_kind(const char *path, struct fl__bytes all)
{
    const struct fl__file_wrapper *wrapper = fl__file_wrapper_find(all.data, all.size);
    if (wrapper != NULL) {
        fl__say_fact("now", "it is %s", wrapper->what);
        fl__say_fact("do", "unpack it with %s, and import the result", wrapper->command);
    } else if (fl__rdb_begins_with(all, FL__SNAPSHOT_MAGIC)) {
        fl__say_fact("now", "it is a backup of Fairlead");
        fl__say_fact("do", "to begin a new cluster with it, see fairlead backup restore --help");
        fl__say_fact("or", "convert it, and import the result: fairlead export dump.rdb --from-backup %s",
                     FL__SHELL_WORD(path));
    } else if (fl__rdb_begins_with(all, "*") || fl__rdb_begins_with(all, "#TS:")) {
        fl__say_fact("now",
                     "it holds commands: it is an append-only file (AOF), or was written by export --resp");
        fl__say_fact("do", "start Redis on it, and import from there: fairlead import HOST:PORT");
        fl__say_fact("or", "if export wrote it: redis-cli -p PORT --pipe < %s", FL__SHELL_WORD(path));
    } else if (fl__rdb_begins_with(all, "file ")) {
        fl__say_fact("now", "it is the manifest of append-only files (AOF)");
        fl__say_fact("do", "start Redis on them, and import from there: fairlead import HOST:PORT");
    } else {
        fl__say_fact("now", all.size == 0 ? "it is empty" : "it begins neither with REDIS nor with VALKEY");
        fl__say_fact("do", "name the file that SAVE or `redis-cli --rdb FILE` has written");
    }
}

static void say_fault(const struct fl__rdb_file *rdb, const char *path, enum fl__rdb_fault fault)
{
    static const char *const faults[] = {[FL__RDB_NOT_RDB] = "is not an RDB file",
                                         [FL__RDB_NEWER] = "has a newer format than this program reads",
                                         [FL__RDB_CUT] = "is incomplete",
                                         [FL__RDB_DAMAGED] = "is damaged",
                                         [FL__RDB_FOREIGN] = "holds data that this program cannot read",
                                         [FL__RDB_APPENDED] = "is an append-only file (AOF)",
                                         [FL__RDB_NO_MEMORY] =
                                             "cannot be checked in the memory that is free"};
    char size[32], offset[32];
    fl__grouped(rdb->all.size, size);
    fl__grouped(rdb->record_at, offset);
    fl__say_error(FL__CODE_RDB_FILE, "%s %s; nothing was imported", path, faults[fault]);
    if (fault == FL__RDB_NOT_RDB)
        say_other_kind(path, rdb->all);
    if (fault == FL__RDB_NEWER)
        fl__say_fact("now", "its RDB version is %u; those of Redis up to 8.8 and Valkey up to 9.1 are known",
                     rdb->version);
    if (fault == FL__RDB_CUT)
        fl__say_fact("now", "it stops after %s bytes, without the end of an RDB file", size);
    if (fault == FL__RDB_DAMAGED && rdb->has_checksum)
        fl__say_fact("now", "its checksum is wrong, or other bytes follow it");
    else if (fault == FL__RDB_DAMAGED)
        fl__say_fact("now", "it is malformed at or after byte %s of %s", offset, size);
    if (fault == FL__RDB_FOREIGN)
        fl__say_fact("now",
                     "its checksum is right, but the record at byte %s, of type %u, is unknown or malformed",
                     offset, (uint8_t)rdb->all.data[rdb->record_at]);
    if (fault == FL__RDB_APPENDED)
        fl__say_fact("now", "commands follow its RDB part, and their writes would be lost");
    if (fault == FL__RDB_CUT || fault == FL__RDB_DAMAGED)
        fl__say_fact("do", "copy the file again, or save a new one: redis-cli --rdb FILE");
    else if (fault != FL__RDB_NOT_RDB)
        fl__say_fact("do", "start the server on this file, and import from there: fairlead import HOST:PORT");
}

static void on_checked_key(void *context)
{
    struct fl__import *import = context;
    struct fl__import_file *file = import->file;
    import->total++;
    if (import->is_quiet || file->rdb.record_at - file->told_at < TELL_SIZE)
        return;
    file->told_at = file->rdb.record_at;
    fl__progress_tell(&import->progress, &(struct fl__job){.kind = "check",
                                                           .done = file->told_at,
                                                           .size = file->rdb.all.size,
                                                           .time_us = fl__now() - file->began_at});
}

bool fl__import_file_open(struct fl__import *import)
{
    const char *path = import->named.address;
    struct fl__import_file *file = import->file = calloc(1, sizeof *file);
    if (file == NULL)
        return fl__say_errno(FL__CODE_FILE, "%s cannot be read", path);
    if (!map_file(file, path))
        return false;
    const struct fl__bytes all = {file->mapping, (size_t)file->about.st_size};
    enum fl__rdb_fault fault = fl__rdb_file_open(&file->rdb, all);
    file->began_at = fl__now();
    if (fault == FL__RDB_NO_FAULT)
        fault = fl__rdb_file_check(&file->rdb, on_checked_key, import);
    fl__progress_end(&import->progress);
    if (fault != FL__RDB_NO_FAULT)
        say_fault(&file->rdb, path, fault);
    else if (!file->rdb.has_checksum)
        fprintf(stderr, "warning: %s has no checksum, so damage within its keys and values cannot be found\n",
                path);
    return fault == FL__RDB_NO_FAULT;
}

void fl__import_file_close(struct fl__import_file *file)
{
    if (file == NULL)
        return;
    if (file->mapping != NULL)
        munmap(file->mapping, (size_t)file->about.st_size);
    if (file->descriptor >= 0)
        close(file->descriptor);
    fl__dump_text_release(&file->name);
    free(file);
}

/* ------------------------------------------------------------------------------------------------ copying */

/* False, here and below: the import has failed or was stopped. */
static bool fail(struct fl__import *import, const char *problem)
{
    (void)fl__source_fail(&import->named, "%s", problem);
    fl__import_fail(import, &import->named);
    return false;
}

static bool enter_base(struct fl__import *import, uint64_t base)
{
    struct fl__import_file *file = import->file;
    if (file->has_base && file->base == base)
        return true;
    fl__pile_close(&import->pile);
    if (!fl__import_carry(import))
        return false;
    file->has_base = true;
    file->base = base;
    snprintf(file->refusal, sizeof file->refusal, "%s",
             base >= FL__DATABASE_COUNT                           ? FL__NO_SUCH_BASE
             : fl__destination_begin(&import->to, (unsigned)base) ? ""
                                                                  : import->to.problem);
    return import->to.exit == FL__EXIT_OK;
}

static bool pack(struct fl__import *import, const struct fl__restore *restore,
                 const struct fl__rdb_value *value)
{
    const size_t size_before = import->pile.size;
    char *payload;
    if (!fl__pile_pack(&import->pile, import->to.route.database, restore, &payload))
        return fail(import, FL__NO_MEMORY);
    fl__rdb_write_payload(value, payload);
    return import->pile.size == size_before || fl__import_drain(import, AHEAD_SIZE);
}

static bool copy_key(struct fl__import *import, const struct fl__rdb_record *record, struct fl__word key)
{
    const struct fl__import_file *file = import->file;
    const unsigned base = (unsigned)file->rdb.database;
    const enum fl__rdb_kind kind = fl__rdb_kind_of(&record->value);
    const struct fl__restore restore = {.key = key,
                                        .payload_size = record->value.body.size + FL__RDB_PAYLOAD_EXTRA,
                                        .kind = kind,
                                        .time_ms = record->date_ms,
                                        .is_date = record->has_date,
                                        .replaces = import->named.replaces};
    if (record->extent.is_empty) {
        import->total--;
        return true;
    }
    if (record->has_date && record->date_ms <= (int64_t)(fl__wall_us() / 1000)) {
        import->sheet.expired++;
        return true;
    }
    if (!enter_base(import, base))
        return false;
    if (file->refusal[0] != '\0')
        fl__sheet_leave(&import->sheet, base, key, restore.kind, file->refusal);
    else if (!fl__rdb_record_fits(record))
        fl__sheet_leave(&import->sheet, base, key, restore.kind,
                        fl__rdb_is_held(kind) ? FL__TOO_LARGE : NULL);
    else if (key.size > FL__KEY_SIZE_MAX)
        fl__sheet_leave(&import->sheet, base, key, restore.kind, "their names are longer than 64 KiB");
    else if (kind != FL__RDB_KIND_STRING && record->extent.size > FL__WHOLE_MAX)
        return fl__import_large_record(import, key, record);
    else
        return pack(import, &restore, &record->value);
    return true;
}

static bool has_changed(const struct fl__import_file *file)
{
    struct stat about;
    return fstat(file->descriptor, &about) == 0 &&
           (about.st_size != file->about.st_size || about.st_mtim.tv_sec != file->about.st_mtim.tv_sec ||
            about.st_mtim.tv_nsec != file->about.st_mtim.tv_nsec);
}

void fl__import_file_copy(struct fl__import *import)
{
    struct fl__import_file *file = import->file;
    struct fl__rdb_record record;
    enum fl__rdb_record_kind kind = FL__RDB_RECORD_KEY;
    bool goes_on = fl__rdb_file_open(&file->rdb, file->rdb.all) == FL__RDB_NO_FAULT;
    while (goes_on && (kind = fl__rdb_file_next(&file->rdb, &record)) <= FL__RDB_RECORD_LIBRARY) {
        goes_on = fl__dump_text_set(&file->name, &record.name) || fail(import, FL__NO_MEMORY);
        const struct fl__word name = {file->name.bytes.data, file->name.bytes.size};
        if (goes_on && kind == FL__RDB_RECORD_KEY)
            goes_on = copy_key(import, &record, name);
        else if (goes_on)
            goes_on = enter_base(import, 0) && fl__import_library(import, name);
    }
    fl__pile_close(&import->pile);
    (void)fl__import_carry(import);
    import->named.has_changed = kind == FL__RDB_RECORD_BAD || has_changed(file);
    if (import->named.has_changed)
        (void)fail(import, "another program has written to the file meanwhile");
}

bool fl__import_file_say_if_partial(const struct fl__import *import)
{
    if (!import->file->rdb.is_aof_base)
        return false;
    fl__say_error(FL__CODE_COPY_UNSURE, "%s is only the first part of an append-only file (AOF)",
                  import->named.address);
    fl__say_fact("now", "later writes are in the files *.incr.aof beside it, and were not imported");
    fl__say_fact(
        "do", "if these are not empty, start Redis on them, empty the cluster, and import from that server");
    return true;
}

/* archive_files.h - makes up a cluster's log, and writes parts of it as an archive on the in-memory engine.
 *
 * It needs no node and no cmocka, so a fuzzer can use it too. */
#ifndef FAIRLEAD_TEST_ARCHIVE_FILES_H
#define FAIRLEAD_TEST_ARCHIVE_FILES_H

#include "host/archive/file_writer.h"
#include "host/archive/plan.h"
#include "host/node/roster.h"
#include "io/memory.h"
#include "log/fingerprints.h"
#include "log/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ARCHIVE_DIRECTORY "archive"
#define MADE_LOG_MAX 48

/* -------------------------------------------------------------------------------------------------- a log */

struct made_log {
    struct fl__archive_cluster cluster;
    fl_index last;
    fl_term term;             /* Of the next entry. */
    struct fl__roster roster; /* Of the next configuration. */
    struct fl__entry *entries[MADE_LOG_MAX + 1];
    uint64_t dates[MADE_LOG_MAX + 1];
};

static inline struct fl__entry made_log_model(const struct made_log *log, enum fl_entry_kind kind)
{
    fl_assert(log->last < MADE_LOG_MAX);
    return (struct fl__entry){.index = log->last + 1, .term = log->term, .kind = kind};
}

static inline void made_log_write(struct made_log *log, uint64_t wall_us, const void *data, size_t size)
{
    const struct fl__entry model = made_log_model(log, FL_ENTRY_COMMAND);
    log->entries[++log->last] = fl__entry_create(NULL, &model, data, size);
    log->dates[log->last] = wall_us;
}

/* Appends commands up to the entry `last`. The date of each is 100 times its index. */
static inline void made_log_fill(struct made_log *log, fl_index last, const char *text)
{
    while (log->last < last)
        made_log_write(log, 100 * (log->last + 1), text, strlen(text));
}

static inline void made_log_configure(struct made_log *log, uint64_t wall_us)
{
    const struct fl__entry model = made_log_model(log, FL_ENTRY_CONFIGURATION);
    log->roster.index = model.index;
    log->entries[++log->last] = fl__roster_to_entry(&log->roster, &model);
    log->dates[log->last] = wall_us;
}

static inline void made_log_skip(struct made_log *log, uint64_t wall_us, fl_index skipped)
{
    log->roster.skips[log->roster.skip_count++] = (struct fl__skip){skipped, log->last + 1};
    made_log_configure(log, wall_us);
}

static inline void made_log_switch(struct made_log *log, uint64_t wall_us, fl_index base, fl_index void_until)
{
    const fl_index opened = log->last + 1;
    log->roster.release = (struct fl__release_record){
        .index = opened, .opened = opened, .base = base, .void_until = void_until};
    fl__release_record_set(&log->roster.release, opened, FL__ALL_WRITES);
    made_log_configure(log, wall_us);
}

/* The log has one configuration, with the date 100. Each byte of the cluster id is `id`. */
static inline struct made_log *made_log_create(uint8_t id, uint64_t lineage)
{
    struct made_log *log = fl__memory_take(sizeof *log);
    memset(log->cluster.id, id, sizeof log->cluster.id);
    log->cluster.lineage = log->roster.lineage = lineage;
    log->term = 1;
    log->roster.level = FL__LEVEL_FIRST;
    fl__roster_raise(&log->roster, FL__LEVEL_MAX, 1);
    log->roster.count = 1;
    log->roster.kinds[0] = FL_VOTER;
    log->roster.members[0] = (struct fl_node_member){.id = 1, .name = "n1", .address = "n1:1"};
    made_log_configure(log, 100);
    return log;
}

static inline void made_log_destroy(struct made_log *log)
{
    for (fl_index index = 1; index <= log->last; index++)
        fl__entry_release(log->entries[index]);
    free(log);
}

static inline struct fl__archive_link made_log_link(const struct made_log *log, fl_index index)
{
    const struct fl__entry *entry = log->entries[index];
    if (index == 0)
        return (struct fl__archive_link){.index = 0};
    return (struct fl__archive_link){index, entry->term, fl__fingerprint_of(entry->checksum)};
}

/* The newest configuration up to this entry. */
static inline struct fl__entry *made_log_configuration(const struct made_log *log, fl_index index)
{
    while (log->entries[index]->kind != FL_ENTRY_CONFIGURATION)
        index--;
    return log->entries[index];
}

static inline void made_log_put_record(const struct made_log *log, fl_index index, struct fl__buffer *out)
{
    uint8_t head[FL__ARCHIVE_RECORD_HEAD_SIZE];
    fl__archive_put_record_head(log->entries[index], log->dates[index], head);
    fl__buffer_put(out, head, sizeof head);
    fl__buffer_put(out, log->entries[index]->body, log->entries[index]->size);
}

/* --------------------------------------------------------------------------------------------- an archive */

struct archive {
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *io;
};

struct archive_file {
    char path[128];
    uint64_t size;
    uint64_t ends[MADE_LOG_MAX + 1]; /* The offset after the record of each entry in the file. */
};

static inline struct archive archive_create(void)
{
    struct archive archive = {.world = fl__world_create(1), .disk = fl__disk_create()};
    struct fl_io_op op = {0};
    archive.io = fl__memory_create(archive.world, archive.disk);
    archive.io->vtable->make_directory(archive.io, &op, ARCHIVE_DIRECTORY);
    fl_assert(archive.io->vtable->wait(archive.io, &op) >= 0);
    return archive;
}

static inline void archive_destroy(struct archive *archive)
{
    fl_assert(fl__memory_open_files(archive->io) == 0);
    fl__memory_destroy(archive->io);
    fl__disk_destroy(archive->disk);
    fl__world_destroy(archive->world);
}

/* The entries from `first` to `last`. Only the first may be a configuration. */
struct archive_range {
    fl_index first, last;
    fl_index marked; /* A mark follows this entry too; 0: none. */
    uint64_t complete_us;
    bool is_unfinished; /* The file lacks its final mark. */
};

static inline struct archive_file archive_add_entries(struct archive *archive, const struct made_log *log,
                                                      struct archive_range range)
{
    const struct fl__archive_link previous = made_log_link(log, range.first - 1);
    struct fl__archive_writer writer;
    struct archive_file file = {.size = 0};
    fl_assert(fl__archive_writer_open(&writer, archive->io, ARCHIVE_DIRECTORY, &log->cluster, &previous) ==
              FL_OK);
    for (fl_index index = range.first; index <= range.last; index++) {
        struct fl__buffer bytes = {0};
        struct fl__archive_record record;
        made_log_put_record(log, index, &bytes);
        fl_assert(fl__archive_get_record(bytes.data, &record));
        fl__archive_writer_count(&writer, &record);
        fl_assert(fl__archive_writer_append(&writer, bytes.data, bytes.size) == FL_OK);
        fl__buffer_release(&bytes);
        file.ends[index] = writer.size;
        if (index == range.marked)
            fl_assert(fl__archive_writer_mark(&writer, false) == FL_OK);
    }
    writer.mark.complete_us = range.complete_us;
    if (!range.is_unfinished)
        fl_assert(fl__archive_writer_mark(&writer, true) == FL_OK);
    file.size = writer.size;
    (void)snprintf(file.path, sizeof file.path, ARCHIVE_DIRECTORY "/%s", writer.name);
    fl__archive_writer_close(&writer);
    return file;
}

/* The backup's state is at the beginning of the file, so damage there is found only by reading the state. */
static inline struct archive_file archive_add_backup(struct archive *archive, const struct made_log *log,
                                                     fl_index index)
{
    static const char state[] = "state";
    const uint64_t checksum = fl__snapshot_checksum(state, sizeof state);
    const uint8_t id = log->cluster.id[0];
    struct fl_run runs[MADE_LOG_MAX];
    struct fl__snapshot_head head = {.index = index,
                                     .term = log->entries[index]->term,
                                     .wall_ahead_us = (int64_t)log->dates[index],
                                     .level = FL__LEVEL_MAX,
                                     .runs = runs,
                                     .configuration = made_log_configuration(log, index),
                                     .size = sizeof state,
                                     .checksums = &checksum};
    memcpy(head.cluster_id, log->cluster.id, sizeof head.cluster_id);
    for (fl_index k = 1; k <= index; k++)
        if (k == 1 || log->entries[k]->term != log->entries[k - 1]->term)
            runs[head.run_count++] = (struct fl_run){.term = log->entries[k]->term, .first = k};
    struct fl__buffer bytes = {0};
    struct fl__snapshot_id unused;
    fl_assert(fl__snapshot_encode_padded(&head, &bytes, &unused) == FL_OK);
    struct archive_file file = {.size = fl__snapshot_head_at(sizeof state)};
    (void)snprintf(file.path, sizeof file.path,
                   ARCHIVE_DIRECTORY "/fairlead-20270104T130500Z-%02x%02x%02x%02x-%" PRIu64 ".backup", id, id,
                   id, id, index);
    fl__disk_overwrite(archive->disk, file.path, 0, state, sizeof state);
    for (int copy = 0; copy < 2; copy++, file.size += bytes.size)
        fl__disk_overwrite(archive->disk, file.path, file.size, bytes.data, bytes.size);
    fl__buffer_release(&bytes);
    return file;
}

/* Damages the body of this entry. */
static inline void archive_damage(struct archive *archive, const struct archive_file *file, fl_index index)
{
    fl__disk_flip(archive->disk, file->path, file->ends[index] - 1, 1);
}

static inline struct fl__history *archive_open(struct archive *archive, const char *cluster)
{
    const struct fl__history_options options = {.cluster = cluster};
    struct fl_error_report report = {.error = FL_OK};
    struct fl__history *history;
    fl_assert(fl__history_open(&history, archive->io, ARCHIVE_DIRECTORY, &options, &report) == FL_OK);
    return history;
}

/* Plans as a new run of the program does, which knows nothing of the damage that earlier runs have found. The
 * plan's `base` is not valid afterwards. */
static inline int archive_plan(struct archive *archive, enum fl__restore_target_kind kind, uint64_t value,
                               struct fl__restore_plan *out)
{
    struct fl__history *history = archive_open(archive, NULL);
    const int result = fl__restore_plan(history, (struct fl__restore_target){kind, value}, out);
    fl__history_close(history);
    return result;
}

/* Whether the targets that the message of this refusal names can be restored. */
static inline bool archive_has_nearest(struct archive *archive, const struct fl__restore_plan *refused)
{
    const fl_index nearest[] = {refused->earlier.last, refused->later.first};
    for (size_t k = 0; k < 2; k++) {
        struct fl__restore_plan plan;
        if (nearest[k] == 0)
            continue;
        const int result = archive_plan(archive, FL__RESTORE_BEFORE_ENTRY, nearest[k] + 1, &plan);
        if (result != FL_OK || plan.refusal != FL__RESTORE_POSSIBLE)
            return false;
    }
    return true;
}

#endif

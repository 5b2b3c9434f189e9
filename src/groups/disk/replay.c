/* replay.c - see replay.h.
 *
 * The journal ends at the first position without an intact batch. One batch is written at a time, so that is
 * a torn write, unless a later batch is intact or the head says that more was synced. Then it is damage.
 * If the next batch is intact, its receipt names the groups that the damage concerns. */
#include "groups/disk/replay.h"

#include "groups/disk/directory.h"
#include "groups/disk/extents.h"
#include "groups/disk/unwritten.h"
#include "host/common/directory.h"
#include "host/common/report.h"
#include "log/log.h"

#include <stdlib.h>
#include <string.h>

/* ------------------------------------------------------------------------------------------------ reading */

/* Pages that cannot be read count as zeros. A file that is too short has lost batches. */
static int read_ring(struct fl__replay *replay, struct fl_io *io, const char *root, size_t size)
{
    struct fl_io_op op = {0};
    char path[FL__PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/journal", root);
    io->vtable->open(io, &op, path, FL_IO_READ);
    const int64_t file_size = io->vtable->wait(io, &op);
    if (file_size < 0)
        return file_size == FL_ENOENT ? FL_EDAMAGED : (int)file_size;
    struct fl_io_file *file = op.file;
    io->vtable->read(io, &op, file, replay->ring, size, 0);
    const int64_t result = io->vtable->wait(io, &op);
    for (size_t at = 0; result == FL_EIO && at < size; at += FL__JOURNAL_PAGE) {
        io->vtable->read(io, &op, file, replay->ring + at, FL__JOURNAL_PAGE, at);
        if (io->vtable->wait(io, &op) < 0)
            memset(replay->ring + at, 0, FL__JOURNAL_PAGE);
    }
    io->vtable->close_file(io, &op, file);
    (void)io->vtable->wait(io, &op);
    return result < 0 && result != FL_EIO ? (int)result : (uint64_t)file_size < size ? FL_EDAMAGED : FL_OK;
}

struct batch {
    uint64_t position, end;
    struct fl__cursor records;
    bool has_receipt;
    struct fl__journal_receipt receipt;
};

/* False: no intact batch begins at this position, or a whole number of rounds from it. */
static bool get_batch(const uint8_t *ring, const struct fl__journal_head *head, uint64_t position,
                      struct batch *out)
{
    const uint64_t offset = position % head->ring_size;
    const size_t size = fl__journal_get_batch(ring, head, offset, &out->position);
    if (size == 0)
        return false;
    out->end = out->position + fl__journal_pages(size);
    out->records = fl__cursor_of(ring + offset + FL__JOURNAL_BATCH_HEADER, size - FL__JOURNAL_BATCH_HEADER);
    out->has_receipt = fl__journal_get_receipt(&out->records, &out->receipt);
    return true;
}

static bool add_records(struct fl__buffer *records, struct fl__cursor in, uint64_t position)
{
    struct fl__replay_record found = {.position = position};
    while (in.left > 0) {
        if (!fl__journal_get_record(&in, &found.record))
            return false;
        fl__buffer_put(records, &found, sizeof found);
    }
    return true;
}

/* Visits each page of the ring once, from the tail on. FL_ESTALE: the head is older than a batch. */
static int collect_records(struct fl__replay *replay, const struct fl__journal_head *head)
{
    struct batch batch;
    replay->end = head->tail;
    for (uint64_t at = head->tail; at - head->tail < head->ring_size; at += FL__JOURNAL_PAGE) {
        if (!get_batch(replay->ring, head, at, &batch) || batch.position < replay->end)
            continue;
        if (batch.has_receipt && batch.receipt.count > head->count)
            return FL_ESTALE;
        if (batch.position > replay->end) {
            if (!batch.has_receipt || batch.receipt.previous != replay->end)
                return FL_EDAMAGED;
            fl__buffer_put(&replay->losers, batch.receipt.ids, batch.receipt.ids_size);
        }
        if (!add_records(&replay->records, batch.records, batch.position))
            return FL_EDAMAGED;
        replay->last = batch.position;
        replay->end = batch.end;
    }
    if (replay->end < head->synced)
        return FL_EDAMAGED;
    return replay->records.failed || replay->losers.failed ? FL_ENOMEM : FL_OK;
}

int fl__replay_read(struct fl__replay *replay, struct fl_io *io, const char *root,
                    const struct fl__journal_head *head, struct fl_error_report *report)
{
    if (head->ring_size == 0)
        return FL_OK;
    const size_t size = (size_t)head->ring_size + fl__journal_batch_max(head->ring_size);
    replay->ring = calloc(1, size);
    int result = replay->ring ? read_ring(replay, io, root, size) : FL_ENOMEM;
    if (result == FL_OK)
        result = collect_records(replay, head);
    if (result == FL_ESTALE || result == FL_EDAMAGED)
        return fl__report(report, FL_EDAMAGED, "%s/%s" FL__JOURNAL_REMEDY, root,
                          result == FL_ESTALE
                              ? "journal-head is older than the journal"
                              : "journal is damaged or missing, or does not match journal-head",
                          root);
    if (result != FL_OK)
        return fl__report(report, result, "%s/journal cannot be read: %s", root, fl_error_text(result));
    return FL_OK;
}

void fl__replay_release(struct fl__replay *replay)
{
    free(replay->ring);
    fl__buffer_release(&replay->records);
    fl__buffer_release(&replay->losers);
}

/* ------------------------------------------------------------------------------------------------ writing */

static int compare_files(const struct fl__replay_record *a, const struct fl__replay_record *b)
{
    if (a->record.group != b->record.group)
        return a->record.group < b->record.group ? -1 : 1;
    return strcmp(a->record.name, b->record.name);
}

static int compare(const void *one, const void *other)
{
    const struct fl__replay_record *a = one, *b = other;
    const int order = compare_files(a, b);
    if (order != 0 || a->position != b->position)
        return order != 0 ? order : a->position < b->position ? -1 : 1;
    return (a->record.extent.data > b->record.extent.data) - (a->record.extent.data < b->record.extent.data);
}

static int64_t write_extents(struct fl_io *io, const char *path, int flags, struct fl__extents *extents)
{
    struct fl_io_op op = {0};
    io->vtable->open(io, &op, path, FL_IO_WRITE | flags);
    int64_t result = io->vtable->wait(io, &op);
    if (result < 0)
        return result;
    struct fl_io_file *file = op.file;
    while (result >= 0 && extents->written < extents->count) {
        extents->written += fl__extents_write(extents, io, &op, file);
        result = io->vtable->wait(io, &op);
    }
    if (result >= 0) {
        io->vtable->sync(io, &op, file);
        result = io->vtable->wait(io, &op);
    }
    io->vtable->close_file(io, &op, file);
    (void)io->vtable->wait(io, &op);
    return result;
}

/* A record of a vote file holds that whole file, so it can replace a missing one. */
static int write_file(struct fl_io *io, const char *root, const struct fl__journal_record *record,
                      struct fl__extents *extents, struct fl_error_report *report)
{
    char directory[FL__PATH_MAX], path[FL__PATH_MAX + FL__JOURNAL_NAME_MAX];
    const bool is_vote = strncmp(record->name, "vote-", 5) == 0;
    fl__group_path(root, record->group, directory, sizeof directory);
    (void)snprintf(path, sizeof path, "%s/%s", directory, record->name);
    int64_t result = write_extents(io, path, is_vote ? FL_IO_CREATE : 0, extents);
    if (result >= 0 && is_vote)
        result = fl__directory_sync_parent(io, path);
    if (result >= 0)
        return FL_OK;
    return fl__report(
        report, result == FL_ENOENT ? FL_EDAMAGED : (int)result,
        "%s lacks acknowledged writes, and cannot be written: %s\n"
        "  do     %s, and open the group again: the writes are kept. Otherwise " FL__GROUP_REMEDY,
        path, fl_error_text((int)result),
        result == FL_ENOENT ? "put the file back" : "make the file writable");
}

/* Tries all files, and returns the last error. FL_EDAMAGED: a file is missing. */
static int write_records(struct fl_io *io, const char *root, struct fl__buffer *records,
                         struct fl_error_report *report)
{
    struct fl__replay_record *all = (void *)records->data;
    const size_t count = records->size / sizeof *all;
    struct fl__extents extents = {0};
    bool has_memory = !records->failed;
    int result = FL_OK;
    if (count > 0)
        qsort(all, count, sizeof *all, compare);
    for (size_t k = 0; k < count && has_memory && (has_memory = fl__extents_reserve(&extents)); k++) {
        const struct fl__file_extent *extent = &all[k].record.extent;
        if (extent->size + extent->zeros == 0)
            fl__extents_release(&extents);
        else
            fl__extents_add(&extents, extent);
        if (k + 1 < count && compare_files(&all[k], &all[k + 1]) == 0)
            continue;
        if (extents.count > 0 && write_file(io, root, &all[k].record, &extents, report) != FL_OK)
            result = report->error;
        fl__extents_release(&extents);
    }
    fl__extents_release(&extents);
    return has_memory ? result : fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
}

int fl__replay_unwritten(struct fl_io *io, const char *root, uint64_t group, uint64_t journal,
                         struct fl_error_report *report)
{
    char path[FL__PATH_MAX];
    struct fl__buffer bytes = {0}, records = {0};
    struct fl__cursor in;
    fl__unwritten_path(root, group, journal, path);
    int result = fl__unwritten_read(io, path, &bytes, &in);
    if (result == FL_OK && !add_records(&records, in, 0))
        result = FL_EDAMAGED;
    if (result == FL_OK)
        result = write_records(io, root, &records, report);
    else if (result == FL_EDAMAGED)
        (void)fl__report(report, result,
                         "this group may have lost acknowledged writes or votes, because %s damaged\n"
                         "  do     " FL__GROUP_REMEDY
                         ". Only for a group without other members, remove %s to accept the loss",
                         bytes.size == 0 ? "the journal was" : "the file that kept them is", path);
    else if (result != FL_ENOENT)
        (void)fl__report(report, result, "%s cannot be read: %s", path, fl_error_text(result));
    fl__buffer_release(&bytes);
    fl__buffer_release(&records);
    return result == FL_ENOENT ? FL_OK : result;
}

int fl__journal_replay(struct fl_io *io, const char *root, const struct fl__journal_head *head,
                       struct fl_error_report *report)
{
    struct fl__replay replay = {0};
    int result = fl__replay_read(&replay, io, root, head, report);
    if (result == FL_OK && (result = write_records(io, root, &replay.records, report)) == FL_EDAMAGED)
        result = FL_OK;
    if (result == FL_OK && replay.losers.size > 0)
        result = fl__report(report, FL_EDAMAGED, "%s/journal is damaged", root);
    fl__replay_release(&replay);
    return result;
}

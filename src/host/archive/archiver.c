/* archiver.c - adds committed entries to an archive: see archiver.h. */
#include "host/archive/archiver.h"

#include "base/cluster_id.h"
#include "host/archive/file_writer.h"
#include "host/archive/history.h"
#include "host/archive/plan.h"
#include "host/common/report.h"
#include "host/node/roster.h"
#include "log/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOCK_NAME "fairlead-follow.lock"
#define SYNC_US ((fl_time_us)1000000)
#define FILE_US ((fl_time_us)60000000)
#define FILE_SIZE ((uint64_t)256 << 20) /* A file is finished earlier if it has so many bytes. */
/* A new backup is due when the entries since the last one are so many times as large as its state. That
 * bounds a restore's replay. With a small state the minimum counts, or --keep would cover only minutes. */
#define GROWTH_FACTOR 4
#define GROWTH_MIN ((uint64_t)1 << 30)
#define DATE_ERROR_US ((uint64_t)60000000) /* Leaves room for the corrections of the cluster's date. */
#define DAY_US ((uint64_t)86400 * 1000000)

struct fl__archiver {
    struct fl__archiver_options options;
    struct fl_io_file *lock;
    struct fl__archive_cluster cluster;

    /* The entries. */
    struct fl__archive_link last; /* The last one that was taken; index 0: the archiver has no position. */
    uint64_t last_us;          /* The date of that entry, or of one shortly after it; 0: it is not known. */
    fl_index chain_start;      /* The archive has each entry after this one, up to `last`. */
    bool has_entries;          /* The archive has a file of entries of this cluster. */
    struct fl__buffer partial; /* The first bytes of the next record. */
    uint64_t heard_us, synced_us; /* The archive is complete until these dates, and durably so. */
    /* The highest date up to `last`, also if the cluster has set its date back since. 0: the archiver knows
     * no date that is as late as that entry. */
    uint64_t highest_us;
    uint64_t gap_us;
    bool is_gap_open; /* The archiver has given up its position, and the gap's date is not known yet. */

    /* The current file. */
    struct fl__archive_writer writer;
    fl_time_us opened_at, synced_at;

    /* The newest backup. */
    fl_index base; /* 0: there is none. */
    uint64_t base_us;
    uint64_t grown;      /* Bytes of the entries since. */
    uint64_t state_size; /* Bytes that the next backup will have, roughly. */

    struct fl__roster roster; /* The newest configuration that the archiver has seen; index 0: none. */
};

static fl_time_us now_of(const struct fl__archiver *archiver)
{
    return archiver->options.io->vtable->now(archiver->options.io);
}

static void raise_to(uint64_t *value, uint64_t other)
{
    if (other > *value)
        *value = other;
}

/* ------------------------------------------------------------------------------------------------ opening */

/* Finds the last durable entry, and the beginning of the unbroken entries before it. The last mark itself may
 * be only in the page cache, so its date counts as synced only when this process has written it again
 * (C2). */
static void resume_entries(struct fl__archiver *archiver, const struct fl__history *history)
{
    for (size_t k = 0; k < history->span_count; k++) {
        const struct fl__history_span *span = &history->spans[k];
        if (k == 0 || span->previous.index > archiver->last.index) {
            archiver->chain_start = span->previous.index;
            archiver->highest_us = 0;
        }
        raise_to(&archiver->highest_us, span->end.highest_us);
        raise_to(&archiver->highest_us, span->end.complete_us);
        if (span->durable.index >= archiver->last.index) {
            archiver->last = span->durable;
            archiver->heard_us = span->end.complete_us;
            archiver->last_us = span->end.last_us;
        }
        if (span->end.last.index > archiver->base)
            archiver->grown += span->size;
    }
    archiver->has_entries = history->span_count > 0;
}

static void resume(struct fl__archiver *archiver, const struct fl__history *history)
{
    const struct fl__history_base *base = history->base_count > 0 ? &history->bases[0] : NULL;
    if (history->cluster_count > 0)
        archiver->cluster = history->cluster;
    fl__roster_copy(&archiver->roster, history->newest);
    if (base) {
        archiver->base = base->index;
        archiver->base_us = base->wall_us;
    }
    resume_entries(archiver, history);
    if (base && !archiver->has_entries) { /* The nodes may still have all entries after that backup. */
        archiver->last = (struct fl__archive_link){.index = base->index, .term = base->term};
        archiver->chain_start = base->index;
        archiver->highest_us = base->wall_us;
    }
}

static int read_archive(struct fl__archiver *archiver, struct fl_error_report *report)
{
    const struct fl__archiver_options *own = &archiver->options;
    struct fl__history *history;
    const char *id = FL__ID_TEXT(own->cluster_id);
    const struct fl__history_options options = {.cluster = id, .bases = FL__HISTORY_NEWEST_BASE};
    int result = fl__history_open(&history, own->source_io, own->directory, &options, report);
    if (result != FL_OK)
        return result;
    if (history->cluster_count > 1)
        result = fl__report(report, FL_ECLUSTER,
                            "%s has files of two clusters that were bootstrapped with the id %s\n"
                            "  do     name another directory",
                            own->directory, id);
    else
        resume(archiver, history);
    fl__history_close(history);
    return result;
}

static int lock_directory(struct fl__archiver *archiver, struct fl_error_report *report)
{
    struct fl_io *io = archiver->options.io;
    const char *directory = archiver->options.directory;
    char path[FL__HISTORY_PATH_SIZE];
    struct fl_io_op op = {0};
    uint8_t byte;
    (void)snprintf(path, sizeof path, "%s/identity", directory);
    if (fl__whole_read(io, path, &byte, 1) >= 0)
        return fl__report(report, FL_EINVAL,
                          "%s is the data directory of a node\n  do     name another directory", directory);
    (void)snprintf(path, sizeof path, "%s/" LOCK_NAME, directory);
    io->vtable->lock(io, &op, path);
    const int64_t result = io->vtable->wait(io, &op);
    archiver->lock = result >= 0 ? op.file : NULL;
    if (result == FL_ELOCKED)
        return fl__report(report, FL_ELOCKED,
                          "another process already follows a cluster into %s\n"
                          "  do     stop that process, or name another directory",
                          directory);
    return result >= 0 ? FL_OK
                       : fl__report(report, (int)result, "%s cannot be created: %s", path,
                                    fl_error_text((int)result));
}

int fl__archiver_open(struct fl__archiver **out, const struct fl__archiver_options *options,
                      struct fl_error_report *report)
{
    struct fl__archiver *archiver = *out = calloc(1, sizeof *archiver);
    if (!archiver)
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    archiver->options = *options;
    if (options->file_us == 0)
        archiver->options.file_us = FILE_US;
    memcpy(archiver->cluster.id, options->cluster_id, sizeof archiver->cluster.id);
    int result = lock_directory(archiver, report);
    if (result == FL_OK)
        result = read_archive(archiver, report);
    if (result != FL_OK) {
        (void)fl__archiver_close(archiver);
        *out = NULL;
    }
    return result;
}

/* -------------------------------------------------------------------------------------------------- files */

/* After a failed write or sync nothing may be added to the file, not even its final mark. */
static int close_on_error(struct fl__archiver *archiver, int result)
{
    if (result != FL_OK)
        fl__archive_writer_close(&archiver->writer);
    return result;
}

static int write_mark(struct fl__archiver *archiver, bool is_final)
{
    struct fl__archive_writer *writer = &archiver->writer;
    /* A mark becomes durable only with the next sync. Until then, only the entries and the mark before
     * count. */
    const uint64_t durable_us = is_final ? archiver->heard_us : writer->mark.complete_us;
    writer->mark.complete_us = archiver->heard_us;
    const int result = fl__archive_writer_mark(writer, is_final);
    archiver->synced_at = now_of(archiver);
    if (result == FL_OK) {
        raise_to(&archiver->synced_us, durable_us);
        raise_to(&archiver->synced_us, writer->mark.last_us);
    }
    return close_on_error(archiver, result);
}

static int finish_file(struct fl__archiver *archiver)
{
    const int result = archiver->writer.file ? write_mark(archiver, true) : FL_OK;
    fl__archive_writer_close(&archiver->writer);
    return result;
}

static int need_file(struct fl__archiver *archiver)
{
    if (archiver->writer.file)
        return FL_OK;
    archiver->opened_at = archiver->synced_at = now_of(archiver);
    archiver->has_entries = true;
    return close_on_error(archiver, fl__archive_writer_open(&archiver->writer, archiver->options.io,
                                                            archiver->options.directory, &archiver->cluster,
                                                            &archiver->last));
}

int fl__archiver_sync(struct fl__archiver *archiver)
{
    const struct fl__archive_writer *writer = &archiver->writer;
    if (!writer->file)
        return FL_OK;
    const fl_time_us now = now_of(archiver);
    /* An idle cluster keeps its file, or the archive would get an empty file each minute. */
    const bool is_old =
        fl__archive_writer_has_entries(writer) && now - archiver->opened_at >= archiver->options.file_us;
    if (is_old || writer->size >= FILE_SIZE)
        return finish_file(archiver);
    return now - archiver->synced_at >= SYNC_US ? write_mark(archiver, false) : FL_OK;
}

int fl__archiver_close(struct fl__archiver *archiver)
{
    struct fl_io_op op = {0};
    if (!archiver)
        return FL_OK;
    struct fl_io *io = archiver->options.io;
    const int result = finish_file(archiver);
    if (archiver->lock) {
        io->vtable->close_file(io, &op, archiver->lock);
        (void)io->vtable->wait(io, &op);
    }
    fl__buffer_release(&archiver->partial);
    free(archiver);
    return result;
}

/* ------------------------------------------------------------------------------------------------ records */

static int note_configuration(struct fl__archiver *archiver, const struct fl__archive_record *record)
{
    struct fl__roster *roster = malloc(sizeof *roster);
    if (!roster)
        return FL_ENOMEM;
    /* A newer version may have written a configuration that this one cannot read. The entry is archived all
     * the same. It may forbid the newest backup, so the archiver asks for another one. */
    const bool is_readable =
        fl__roster_decode(record->body + FL__ENVELOPE_SIZE, record->body_size - FL__ENVELOPE_SIZE,
                          record->link.index, roster) == FL_OK;
    if (!is_readable)
        archiver->chain_start = record->link.index;
    else if (roster->index > archiver->roster.index)
        fl__roster_copy(&archiver->roster, roster);
    free(roster);
    return FL_OK;
}

static void count_record(struct fl__archiver *archiver, const struct fl__archive_record *record)
{
    fl__archive_writer_count(&archiver->writer, record);
    archiver->last = record->link;
    archiver->grown += FL__ARCHIVE_RECORD_HEAD_SIZE + record->body_size;
    /* The cluster has set its date back. The later dates that it had told are not reached yet. */
    if (record->wall_us < archiver->last_us)
        archiver->heard_us = archiver->synced_us = archiver->writer.mark.complete_us = 0;
    archiver->last_us = record->wall_us;
    raise_to(&archiver->heard_us, record->wall_us);
    raise_to(&archiver->highest_us, record->wall_us);
}

static int append(struct fl__archiver *archiver, const uint8_t *records, size_t size)
{
    return close_on_error(archiver, fl__archive_writer_append(&archiver->writer, records, size));
}

/* Writes the whole records at the beginning of the bytes, and sets *taken to their size. FL_EMESSAGE: the
 * next record is damaged, or does not continue the archive (C1). */
static int write_records(struct fl__archiver *archiver, const uint8_t *bytes, size_t size, size_t *taken)
{
    size_t written = 0, at = 0;
    int result = FL_OK;
    while (result == FL_OK && size - at >= FL__ARCHIVE_RECORD_HEAD_SIZE) {
        struct fl__archive_record record;
        const size_t record_size = fl__archive_record_size(bytes + at);
        if (record_size > size - at)
            break;
        const bool is_good = record_size != 0 && fl__archive_get_record(bytes + at, &record) &&
                             record.link.index == archiver->last.index + 1 &&
                             record.link.term >= archiver->last.term;
        if (!is_good) {
            result = FL_EMESSAGE;
            break;
        }
        if (record.kind == FL_ENTRY_CONFIGURATION) { /* It must be the first entry of its file. */
            result = append(archiver, bytes + written, at - written);
            written = at;
            if (result == FL_OK && fl__archive_writer_has_entries(&archiver->writer))
                result = finish_file(archiver);
            if (result == FL_OK)
                result = need_file(archiver);
            if (result == FL_OK)
                result = note_configuration(archiver, &record);
            if (result != FL_OK)
                return result;
        }
        count_record(archiver, &record);
        at += record_size;
    }
    *taken = at;
    const int appended = append(archiver, bytes + written, at - written);
    return appended != FL_OK ? appended : result;
}

/* Joins the batch's records with the part that the last batch has left, and keeps the new rest. */
static int take_records(struct fl__archiver *archiver, const struct fl__archive_batch *batch)
{
    struct fl__buffer joined = archiver->partial;
    const uint8_t *bytes = batch->records;
    size_t size = batch->records_size, taken = 0;
    archiver->partial = (struct fl__buffer){0};
    if (joined.size > 0) {
        fl__buffer_put(&joined, bytes, size);
        bytes = joined.data;
        size = joined.size;
    }
    int result = joined.failed ? FL_ENOMEM : write_records(archiver, bytes, size, &taken);
    if (result == FL_OK && taken == 0 && joined.size > 0) { /* A large record is still not whole. */
        archiver->partial = joined;
        return FL_OK;
    }
    if (result == FL_OK && taken < size)
        fl__buffer_put(&archiver->partial, bytes + taken, size - taken);
    fl__buffer_release(&joined);
    return archiver->partial.failed ? FL_ENOMEM : result;
}

/* ------------------------------------------------------------------------------------------------ batches */

void fl__archiver_reset_request(struct fl__archiver *archiver)
{
    fl__buffer_release(&archiver->partial);
    archiver->partial = (struct fl__buffer){0};
}

struct fl__archive_request fl__archiver_request(const struct fl__archiver *archiver)
{
    const enum fl__archiver_need need = fl__archiver_needs_backup(archiver);
    const bool has_base = need != FL__ARCHIVER_NEEDS_BASE && need != FL__ARCHIVER_BASE_IS_VOID;
    return (struct fl__archive_request){
        .first = archiver->last.index != 0 ? archiver->last.index + 1 : 0,
        .offset = archiver->partial.size,
        .state = {.complete_us = has_base ? archiver->synced_us : 0, .gap_us = archiver->gap_us}}; /* C2 */
}

/* Returns FL__ARCHIVER_BEHIND if the batch continues the archive. */
static enum fl__archiver_verdict judge_batch(const struct fl__archiver *archiver,
                                             const struct fl__archive_batch *batch)
{
    const fl_index last = archiver->last.index;
    if (memcmp(batch->cluster.id, archiver->cluster.id, sizeof batch->cluster.id) != 0)
        return FL__ARCHIVER_OTHER_CLUSTER;
    if (!fl__archive_is_same_cluster(&batch->cluster, &archiver->cluster))
        return FL__ARCHIVER_OTHER_HISTORY;
    if (last != 0 && batch->previous.index != last)
        return FL__ARCHIVER_BAD_BATCH;
    if (last != 0 && last + 1 < batch->oldest)
        return FL__ARCHIVER_COMPACTED;
    /* A node whose confirmation is newer than the archive has committed each entry of the archive, unless the
     * whole cluster has lost entries. */
    const bool is_confirmed_later =
        archiver->highest_us != 0 && batch->confirmed_us > archiver->highest_us + DATE_ERROR_US;
    if (last > batch->commit && is_confirmed_later)
        return FL__ARCHIVER_OTHER_HISTORY;
    if (batch->previous.term == 0 || batch->previous.index == 0)
        return FL__ARCHIVER_NODE_BEHIND;
    if (last != 0 && !fl__archive_is_same_link(&batch->previous, &archiver->last))
        return FL__ARCHIVER_OTHER_HISTORY;
    return FL__ARCHIVER_BEHIND;
}

static void begin_chain(struct fl__archiver *archiver, const struct fl__archive_batch *batch)
{
    archiver->last = batch->previous;
    archiver->chain_start = batch->previous.index;
    /* The earlier dates were about the entries before the gap. */
    archiver->heard_us = archiver->synced_us = archiver->highest_us = 0;
    if (archiver->is_gap_open)
        archiver->gap_us = archiver->options.io->vtable->wall_clock_us(archiver->options.io);
    archiver->is_gap_open = false;
}

int fl__archiver_take(struct fl__archiver *archiver, const void *bytes, size_t size,
                      enum fl__archiver_verdict *verdict)
{
    struct fl__archive_batch batch;
    *verdict =
        fl__archive_get_batch(bytes, size, &batch) ? judge_batch(archiver, &batch) : FL__ARCHIVER_BAD_BATCH;
    if (*verdict != FL__ARCHIVER_BEHIND) {
        fl__archiver_reset_request(archiver);
        return FL_OK;
    }
    if (batch.cluster.lineage != 0 || archiver->cluster.lineage == 0)
        archiver->cluster = batch.cluster;
    archiver->state_size = batch.state_size;
    if (archiver->last.index == 0)
        begin_chain(archiver, &batch);
    int result = need_file(archiver);
    if (result == FL_OK)
        result = take_records(archiver, &batch);
    if (result == FL_EMESSAGE) {
        *verdict = FL__ARCHIVER_BAD_BATCH;
        return FL_OK;
    }
    /* A confirmation from before the last entry adds nothing, and may have a date that was corrected
     * since. */
    if (archiver->last.index == batch.confirmed)
        raise_to(&archiver->heard_us, batch.confirmed_us);
    raise_to(&archiver->highest_us, archiver->heard_us);
    if (archiver->last.index >= batch.commit)
        *verdict = FL__ARCHIVER_CAUGHT_UP;
    else if (batch.records_size == 0)
        *verdict = FL__ARCHIVER_NODE_BEHIND;
    return result;
}

int fl__archiver_accept_gap(struct fl__archiver *archiver)
{
    const int result = finish_file(archiver);
    fl__archiver_reset_request(archiver);
    archiver->last = (struct fl__archive_link){.index = 0};
    archiver->is_gap_open = archiver->has_entries; /* Before its first entry, an archive misses nothing. */
    return result;
}

/* ------------------------------------------------------------------------------------------------ backups */

enum fl__archiver_need fl__archiver_needs_backup(const struct fl__archiver *archiver)
{
    const uint64_t by_state = GROWTH_FACTOR * archiver->state_size,
                   chosen = archiver->options.backup_after_size;
    const uint64_t growth = chosen != 0 ? chosen : by_state > GROWTH_MIN ? by_state : GROWTH_MIN;
    if (archiver->last.index == 0)
        return FL__ARCHIVER_NEEDS_NOTHING; /* A backup that began now might be older than the first entry. */
    if (archiver->base == 0 || archiver->base < archiver->chain_start)
        return FL__ARCHIVER_NEEDS_BASE;
    if (fl__restore_is_void(&archiver->roster, archiver->base))
        return FL__ARCHIVER_BASE_IS_VOID;
    if (archiver->grown >= growth)
        return FL__ARCHIVER_REPLAY_IS_LONG;
    if (archiver->options.io->vtable->wall_clock_us(archiver->options.io) >= archiver->base_us + DAY_US)
        return FL__ARCHIVER_BASE_IS_OLD;
    return FL__ARCHIVER_NEEDS_NOTHING;
}

void fl__archiver_note_backup(struct fl__archiver *archiver, fl_index index)
{
    if (index <= archiver->base)
        return;
    archiver->base = index;
    archiver->base_us = archiver->options.io->vtable->wall_clock_us(archiver->options.io);
    archiver->grown = 0;
}

fl_index fl__archiver_last(const struct fl__archiver *archiver)
{
    return archiver->last.index;
}

uint64_t fl__archiver_heard_us(const struct fl__archiver *archiver)
{
    return archiver->heard_us;
}

/* history.c - finds and reads the entries of a history, and checks its files: see history.h. */
#include "host/archive/history.h"

#include "host/node/roster.h"
#include "host/offline/log_line.h"
#include "host/offline/stored_log.h"
#include "log/fingerprints.h"
#include "log/log.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNTED_SIZE ((uint64_t)1 << 20) /* Bytes between two calls of options.on_read. */

void fl__history_close(struct fl__history *history)
{
    if (!history)
        return;
    fl__archive_reader_close(&history->reader);
    fl_stored_log_close(history->log);
    for (size_t k = 0; k < history->base_count; k++)
        free(history->bases[k].name);
    for (size_t k = 0; k < history->span_count; k++)
        free(history->spans[k].name);
    free(history->bases);
    free(history->spans);
    free(history->switches);
    free(history->newest);
    free(history->directory);
    free(history);
}

void fl__history_path(const struct fl__history *history, const char *name, char out[FL__HISTORY_PATH_SIZE])
{
    (void)snprintf(out, FL__HISTORY_PATH_SIZE, "%s/%s", history->directory, name);
}

void fl__history_members(const struct fl__history *history, struct fl_backup *out)
{
    *out = (struct fl_backup){.member_count = history->newest->count};
    memcpy(out->members, history->newest->members, out->member_count * sizeof *out->members);
    memcpy(out->application, history->cluster.application, sizeof out->application);
    memcpy(out->cluster_id, history->cluster.id, sizeof out->cluster_id);
}

int fl__history_count_read(const struct fl__history *history, uint64_t size)
{
    const struct fl__history_options *options = &history->options;
    return !options->on_read || options->on_read(options->context, size) ? FL_OK : FL_ECANCELED;
}

/* ----------------------------------------------------------------------------------------------- problems */

/* A full list keeps its first sentences, and always has the newest one in its last place. */
void fl__history_add_problem(struct fl__history *history, const char *format, ...)
{
    va_list arguments;
    if (history->problem_count < FL__HISTORY_PROBLEMS_MAX)
        history->problem_count++;
    va_start(arguments, format);
    (void)vsnprintf(history->problems[history->problem_count - 1], FL__HISTORY_PROBLEM_SIZE, format,
                    arguments);
    va_end(arguments);
}

void fl__history_cut_span(struct fl__history *history, struct fl__history_span *span,
                          const struct fl__archive_reader *reader, int error)
{
    const fl_index missing = reader->seen.last.index + 1;
    span->end = reader->seen;
    span->durable = reader->marked;
    fl__history_add_problem(history, "%s cannot be read from entry %" PRIu64 " on, at byte %" PRIu64 ": %s",
                            span->name, missing, reader->offset, fl_error_text(error));
}

/* -------------------------------------------------------------------------------------------------- spans */

struct fl__history_span *fl__history_find(const struct fl__history *history, fl_index index)
{
    struct fl__history_span *best = NULL;
    for (size_t k = 0; k < history->span_count && history->spans[k].previous.index < index; k++) {
        struct fl__history_span *span = &history->spans[k];
        if (span->end.last.index >= index && (!best || span->end.last.index > best->end.last.index))
            best = span;
    }
    return best;
}

fl_index fl__history_reach(const struct fl__history *history, fl_index index)
{
    for (size_t k = 0; k < history->span_count && history->spans[k].previous.index <= index; k++)
        if (history->spans[k].end.last.index > index)
            index = history->spans[k].end.last.index;
    return index;
}

/* ------------------------------------------------------------------------------------------------ reading */

struct reading {
    struct fl__history *history;
    struct fl__archive_link position; /* The last entry that was visited, or the one before the range. */
    fl__history_visit *visit;         /* NULL: the entries are only checked. */
    void *context;
    uint64_t uncounted; /* Bytes that were read since the last call of options.on_read. */
};

static int count_bytes(struct reading *reading, uint64_t size)
{
    reading->uncounted += size;
    if (reading->uncounted < COUNTED_SIZE)
        return FL_OK;
    size = reading->uncounted;
    reading->uncounted = 0;
    return fl__history_count_read(reading->history, size);
}

static int visit_entry(void *context, struct fl__entry *entry, uint64_t wall_us)
{
    struct reading *reading = context;
    reading->position = (struct fl__archive_link){
        .index = entry->index, .term = entry->term, .fingerprint = fl__fingerprint_of(entry->checksum)};
    return reading->visit(reading->context, entry, wall_us);
}

static int visit_record(struct reading *reading, const struct fl__archive_record *record)
{
    int result;
    if (!reading->visit) {
        reading->position = record->link;
        return FL_OK;
    }
    struct fl__entry *entry = fl__entry_decode(NULL, record->link.index, record->link.term, record->kind,
                                               record->body, record->body_size, &result);
    if (entry)
        result = visit_entry(reading, entry, record->wall_us);
    fl__entry_release(entry);
    return result;
}

/* Opens the span's file, unless the reader is in that file, and has not passed the entry `index`. */
static int prepare_reader(struct fl__history *history, const struct fl__history_span *span, fl_index index)
{
    struct fl__archive_reader *reader = &history->reader;
    char path[FL__HISTORY_PATH_SIZE];
    if (reader->file && history->reader_span == span && reader->seen.last.index <= index)
        return FL_OK;
    fl__archive_reader_close(reader);
    fl__history_path(history, span->name, path);
    history->reader_span = span;
    int result = fl__archive_reader_open(reader, history->io, path);
    const bool was_replaced =
        result == FL_OK && (!fl__archive_is_same_cluster(&reader->header.cluster, &history->cluster) ||
                            !fl__archive_is_same_link(&reader->header.previous, &span->previous));
    if (was_replaced)
        result = FL_EDAMAGED;
    if (result != FL_OK) { /* The span keeps none of its entries. */
        reader->seen = (struct fl__archive_mark){.last = span->previous};
        reader->marked = span->previous;
        reader->offset = 0;
    }
    return result;
}

/* Returns the error of fl__history_read() for this failure of the reader. */
static int end_span_early(struct fl__history *history, struct fl__history_span *span, int error)
{
    const bool is_about_file = error != FL_ENOMEM && error != FL_ECANCELED;
    if (is_about_file)
        fl__history_cut_span(history, span, &history->reader, error);
    fl__archive_reader_close(&history->reader);
    return is_about_file ? FL_ESTALE : error;
}

/* Once the reader has reached the reading's position, both must have the same entry there. */
static int check_link(struct reading *reading, const struct fl__history_span *span)
{
    const struct fl__archive_link *found = &reading->history->reader.seen.last;
    const bool can_compare = found->index == reading->position.index && reading->position.term != 0;
    if (!can_compare || fl__archive_is_same_link(found, &reading->position))
        return FL_OK;
    fl__history_add_problem(reading->history, "%s has another entry %" PRIu64 " than the file before it",
                            span->name, found->index);
    return FL_ECLUSTER;
}

/* Reads a file up to the entry `last`, and visits the entries after the reading's position. */
static int read_file(struct reading *reading, struct fl__history_span *span, fl_index last)
{
    struct fl__history *history = reading->history;
    struct fl__archive_reader *reader = &history->reader;
    int result = prepare_reader(history, span, reading->position.index);
    if (result != FL_OK)
        return end_span_early(history, span, result);
    result = check_link(reading, span);
    while (result == FL_OK && reader->seen.last.index < last) {
        struct fl__archive_record record;
        const int count = fl__archive_reader_next(reader, &record);
        if (count <= 0) /* The file had more entries when the history was opened. */
            return end_span_early(history, span, count < 0 ? count : FL_EDAMAGED);
        const bool is_wanted = record.link.index > reading->position.index;
        result = is_wanted ? visit_record(reading, &record) : check_link(reading, span);
        if (result == FL_OK)
            result = count_bytes(reading, FL__ARCHIVE_RECORD_HEAD_SIZE + record.body_size);
    }
    return result;
}

static int visit_log_entry(void *context, fl_index index, struct fl__entry *entry)
{
    struct reading *reading = context;
    struct fl__history *history = reading->history;
    if (entry) {
        const int result = visit_entry(reading, entry, fl__stored_log_date(history->log, entry));
        return result == FL_OK ? count_bytes(reading, FL__ARCHIVE_RECORD_HEAD_SIZE + entry->size) : result;
    }
    /* The entry was intact when the history was opened. The dates of the span's rest are not known now. */
    struct fl__history_span *span = fl__history_find(history, index);
    span->end = (struct fl__archive_mark){.last = {.index = index - 1}, .highest_us = span->end.highest_us};
    fl__history_add_problem(history, "entry %" PRIu64 " of the log is damaged", index);
    return FL_ESTALE;
}

int fl__history_read(struct fl__history *history, struct fl__archive_link previous, fl_index last,
                     fl__history_visit *visit, void *context)
{
    struct reading reading = {.history = history, .position = previous, .visit = visit, .context = context};
    int result = FL_OK;
    while (result == FL_OK && reading.position.index < last) {
        const fl_index next = reading.position.index + 1;
        struct fl__history_span *span = fl__history_find(history, next);
        if (!span)
            return FL_ESTALE;
        const fl_index end = span->end.last.index < last ? span->end.last.index : last;
        /* The recovery of a node's log has already checked that its entries and snapshots fit together. */
        result = history->log ? fl__stored_log_entries(history->log, next, end, visit_log_entry, &reading)
                              : read_file(&reading, span, end);
    }
    return result;
}

struct showing {
    const struct fl__history *history;
    void (*line)(void *context, const struct fl_log_line *line);
    void *context;
};

static int show_entry(void *context, struct fl__entry *entry, uint64_t wall_us)
{
    const struct showing *showing = context;
    const struct fl_log_line line =
        fl__log_line_of(entry, showing->history->newest, showing->history->commit, wall_us);
    showing->line(showing->context, &line);
    return FL_OK;
}

int fl__history_lines(struct fl__history *history, fl_index first, fl_index last,
                      void (*line)(void *context, const struct fl_log_line *line), void *context)
{
    struct showing showing = {.history = history, .line = line, .context = context};
    if (first == 0)
        return FL_ESTALE;
    return fl__history_read(history, (struct fl__archive_link){.index = first - 1}, last, show_entry,
                            &showing);
}

/* ----------------------------------------------------------------------------------------------- checking */

static int count_piece(void *context, const void *data, size_t size)
{
    (void)data;
    return fl__history_count_read(context, size);
}

int fl__history_check_base(struct fl__history *history, struct fl__history_base *base)
{
    char path[FL__HISTORY_PATH_SIZE];
    struct fl_error_report report = {.error = FL_OK};
    if (!base->name)
        return FL_OK; /* The empty state has no file. */
    struct fl_backup *head = malloc(sizeof *head);
    fl__history_path(history, base->name, path);
    int result = head ? fl_backup_read(history->io, path, head, count_piece, history, &report) : FL_ENOMEM;
    const bool was_replaced = result == FL_OK && (head->index != base->index || head->term != base->term);
    free(head);
    if (result == FL_ENOMEM || result == FL_ECANCELED || (result == FL_OK && !was_replaced))
        return result;
    base->is_damaged = true;
    fl__history_add_problem(history, "%s cannot be read: %s", base->name,
                            fl_error_text(was_replaced ? FL_EDAMAGED : result));
    return FL_ESTALE;
}

/* Reads a file to its end. `previous` is the furthest entry of the files before it. */
static int check_file(struct fl__history *history, struct fl__history_span *span,
                      struct fl__archive_link previous)
{
    struct reading reading = {.history = history, .position = previous};
    struct fl__archive_record unused;
    fl__archive_reader_close(&history->reader);
    const int result = read_file(&reading, span, span->end.last.index);
    if (result != FL_OK || !span->end.is_final)
        return result;
    const int count = fl__archive_reader_next(&history->reader, &unused); /* This checks the last marks. */
    if (count == 0 && history->reader.seen.is_final)
        return FL_OK;
    return end_span_early(history, span, count < 0 ? count : FL_EDAMAGED);
}

/* The file that has the entry after this one must agree on this one. */
static int check_continuation(struct fl__history *history, struct fl__archive_link link)
{
    struct reading reading = {.history = history, .position = link};
    struct fl__history_span *span = fl__history_find(history, link.index + 1);
    return span ? read_file(&reading, span, link.index) : FL_OK;
}

int fl__history_check_all(struct fl__history *history)
{
    struct fl__archive_link furthest = {0};
    /* Opening a node's directory has read all its entries. */
    for (size_t k = 0; !history->log && k < history->span_count; k++) {
        struct fl__history_span *span = &history->spans[k];
        int result = check_file(history, span, furthest);
        /* A file that ends before `furthest` has not been compared with the earlier files yet. */
        const bool is_covered = span->end.last.index < furthest.index;
        if (is_covered && (result == FL_OK || result == FL_ESTALE))
            result = check_continuation(history, span->end.last);
        if (result != FL_OK && result != FL_ESTALE)
            return result;
        if (!is_covered)
            furthest = span->end.last;
    }
    for (size_t k = 0; k < history->base_count; k++) {
        struct fl__history_base *base = &history->bases[k];
        int result = fl__history_check_base(history, base);
        if (result == FL_OK && !history->log)
            result = check_continuation(history, (struct fl__archive_link){base->index, base->term, 0});
        if (result != FL_OK && result != FL_ESTALE)
            return result;
    }
    return FL_OK;
}

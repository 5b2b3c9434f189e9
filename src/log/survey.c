/* survey.c - the first pass of recovery: lists the segments, and checks the beginning of each.
 *
 * The comment at the head of recovery.c explains the rules. */
#include "scan.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int fl__scan_refuse(struct fl__scan *scan, int error, const char *text)
{
    char path[FL__PATH_MAX];
    fl__segment_path(scan->options->directory, scan->number, path, sizeof path);
    scan->report->error = error;
    snprintf(scan->report->text, sizeof scan->report->text, "%.500s: %s", path, text);
    return error;
}

/* -------------------------------------------------------------------------------------------------- files */

static void on_name(void *context, const char *name)
{
    struct fl__scan *scan = context;
    uint64_t number;
    scan->has_next |= strcmp(name, FL__SEGMENT_NEXT) == 0;
    if (!fl__segment_parse_name(name, &number))
        return;
    if (scan->number_count == scan->number_capacity) {
        uint32_t capacity = scan->number_capacity * 2 + 16;
        uint64_t *grown = realloc(scan->numbers, capacity * sizeof *grown);
        if (!grown) {
            scan->is_out_of_memory = true;
            return;
        }
        scan->numbers = grown;
        scan->number_capacity = capacity;
    }
    scan->numbers[scan->number_count++] = number;
}

static int compare_numbers(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

int fl__survey_files(struct fl__scan *scan)
{
    struct fl_io_op op = {0};
    scan->io->vtable->list(scan->io, &op, scan->options->directory, on_name, scan);
    int64_t result = scan->io->vtable->wait(scan->io, &op);
    if (result < 0 || scan->is_out_of_memory)
        return fl__scan_refuse(scan, result < 0 ? (int)result : FL_ENOMEM,
                               "the data directory cannot be listed");
    if (scan->number_count > 1)
        qsort(scan->numbers, scan->number_count, sizeof *scan->numbers, compare_numbers);
    const uint64_t oldest = scan->out->base.oldest;
    while (scan->old_count < scan->number_count && scan->numbers[scan->old_count] < oldest)
        scan->old_count++;
    scan->used = scan->numbers + scan->old_count;
    scan->number_count -= scan->old_count;
    scan->used_count = scan->newest.number < oldest ? 0 : (uint32_t)(scan->newest.number + 1 - oldest);
    for (uint32_t k = 0; k < scan->used_count; k++) {
        scan->number = oldest + k;
        if (k >= scan->number_count || scan->used[k] != scan->number)
            return fl__scan_refuse(
                scan, FL_EDAMAGED,
                scan->number == scan->newest.number
                    ? "the newest part of the log is missing"
                    : "this part of the log is missing; any intact copy of this file will do");
    }
    return FL_OK;
}

/* A segment gets its full size before its first use, and the vote files record that size. */
static int check_size(struct fl__scan *scan, uint64_t size)
{
    char text[128];
    if (scan->number != scan->newest.number || size >= scan->newest.size)
        return FL_OK;
    snprintf(text, sizeof text, "the end of it is missing: it has %" PRIu64 " of %" PRIu64 " bytes", size,
             scan->newest.size);
    const int result = fl__scan_refuse(scan, FL_EDAMAGED, text);
    if (!scan->options->is_read_only)
        return result;
    snprintf(scan->found->damage, sizeof scan->found->damage, "%.*s", (int)strcspn(scan->report->text, "\n"),
             scan->report->text);
    return FL_OK;
}

int fl__scan_load(struct fl__scan *scan, uint64_t k, size_t most, struct fl_io_file **file, uint64_t *size)
{
    scan->number = scan->used[k];
    int64_t whole = fl__loader_open(&scan->in, scan->number, file);
    *size = whole < 0 ? 0 : (uint64_t)whole;
    if (whole < 0)
        return fl__scan_refuse(scan, (int)whole, "this part of the log cannot be opened");
    if (fl__loader_read(&scan->in, *file, *size < most ? (size_t)*size : most) != FL_OK)
        return fl__scan_refuse(scan, FL_ENOMEM, "out of memory while reading it");
    return check_size(scan, *size);
}

int fl__scan_header(struct fl__scan *scan)
{
    uint8_t expected[FL__SEGMENT_HEADER];
    uint32_t wrong = 0;
    scan->identity = fl__segment_header(scan->options, scan->number, expected);
    scan->is_header_there = false;
    if (scan->in.size < FL__SEGMENT_HEADER)
        return FL_OK;
    for (uint32_t k = 0; k < FL__SEGMENT_HEADER; k++)
        wrong += scan->in.data[k] != expected[k];
    scan->is_header_there = wrong <= 1;
    switch (fl__segment_check_header(scan->in.data, expected)) {
    case FL_ECLUSTER:
        return fl__scan_refuse(scan, FL_ECLUSTER, "it belongs to another node or cluster; remove it");
    case FL_EVERSION:
        return fl__scan_refuse(scan, FL_EVERSION, "it was written by another version of this program");
    default:
        return FL_OK;
    }
}

/* -------------------------------------------------------------------------------------------------- marks */

bool fl__scan_find(const struct fl__scan *scan, uint64_t at, size_t reach, struct fl__record *record)
{
    const uint8_t *data = scan->in.data + at;
    size_t left = at < scan->in.size ? scan->in.size - at : 0;
    uint64_t place = scan->identity + at;
    return fl__record_get(data, left, place, record) ||
           fl__record_find_tail(data, left < reach ? left : reach, place, record);
}

void fl__scan_marks(struct fl__scan *scan)
{
    struct fl__record record;
    size_t at = FL__SEGMENT_HEADER, begin;
    while (fl__record_next_copy(scan->in.data, scan->in.size, scan->identity, &at, &record, &begin)) {
        const struct fl__position here = {scan->number, begin};
        if (record.kind == FL__RECORD_MARK && fl__is_below(scan->durable, here))
            scan->durable = here;
        at = begin + fl__record_size(record.size);
    }
}

/* Checks a segment after the newest one that the vote files record. A sync mark in it proves that the vote
 * files are older copies. If its beginning is still as prepared, it was never written, and the rest need not
 * be read. */
static int look_for_more(struct fl__scan *scan, struct fl_io_file *file, uint64_t size)
{
    const struct fl__position last = scan->durable;
    const size_t behind = FL__SEGMENT_BEGINNING - FL__SEGMENT_HEADER;
    if (scan->is_header_there && scan->in.size >= FL__SEGMENT_BEGINNING &&
        fl__loader_is_readable(&scan->in, 0, FL__SEGMENT_BEGINNING) &&
        fl__zeros_first(scan->in.data + FL__SEGMENT_HEADER, behind) == behind)
        return FL_OK;
    if (fl__loader_read(&scan->in, file, (size_t)size) != FL_OK)
        return fl__scan_refuse(scan, FL_ENOMEM, "out of memory while reading it");
    fl__scan_marks(scan);
    return fl__is_below(last, scan->durable)
               ? fl__scan_refuse(
                     scan, FL_EDAMAGED,
                     "it is part of the log, but vote-1 and vote-2 do not record it: they are older copies, "
                     "and this node's later terms and votes are lost")
               : FL_OK;
}

/* Checks a segment by its first page. *end: where the previous segment ends, according to this one's first
 * sync mark. */
static int survey_segment(struct fl__scan *scan, struct fl_io_file *file, uint64_t size,
                          struct fl__scan_end *end)
{
    struct fl__record record;
    int result = fl__scan_header(scan);
    if (result != FL_OK)
        return result;
    if (scan->number > scan->newest.number)
        return look_for_more(scan, file, size);
    scan->log_size += size;
    if (fl__scan_find(scan, FL__SEGMENT_HEADER, fl__record_size(FL__MARK_SIZE), &record) &&
        record.kind == FL__RECORD_MARK)
        *end = (struct fl__scan_end){.is_told = true, .checksum = record.previous};
    else if (scan->number == scan->newest.number && !scan->is_header_there)
        return fl__scan_refuse(scan, FL_EDAMAGED, "its header is damaged, or it is not a segment of the log");
    return FL_OK;
}

int fl__survey(struct fl__scan *scan, struct fl__scan_end *ends)
{
    for (uint32_t k = 0; k < scan->number_count; k++) {
        struct fl_io_file *file;
        struct fl__scan_end end = {0};
        uint64_t size;
        int result = fl__scan_load(scan, k, FL__PAGE_SIZE, &file, &size);
        if (result == FL_OK)
            result = survey_segment(scan, file, size, &end);
        if (k > 0)
            ends[k - 1] = end;
        if (file)
            fl__loader_close(&scan->in, file);
        if (result != FL_OK)
            return result;
    }
    if (scan->used_count > 1)
        ends[scan->used_count - 2] =
            (struct fl__scan_end){.is_told = true, .checksum = scan->newest.previous};
    for (uint32_t k = scan->used_count; k > 2; k--)
        if (!ends[k - 3].is_told) /* The segment in between is empty. */
            ends[k - 3] = ends[k - 2];
    return FL_OK;
}

/* compacted_prefix.c - when a compacted log opens, restores the terms of the entries before its first
 * segment.
 *
 * Compaction removes payloads, and never terms. A snapshot's head has the terms of all entries that it
 * covers, and the configuration. Both recorded snapshots cover all entries before the first segment, so
 * either will do; the newest one with a readable head is used. If neither is readable, a node still opens the
 * log, and later supplies the terms from the head of another member's snapshot. */
#include "records.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads the heads of the recorded snapshots. Drops from `base` each snapshot whose head is unreadable or does
 * not match the log. */
static int read_snapshots(struct fl_io *io, const char *directory, struct fl__log_base *base,
                          struct fl__snapshot_head *newest)
{
    const struct fl__log_base noted = *base;
    uint32_t count = 0;
    memset(base->snapshots, 0, sizeof base->snapshots);
    for (uint32_t k = 0; k < 2 && noted.snapshots[k].index > 0; k++) {
        struct fl__snapshot_head head;
        int result = fl__snapshot_read(io, directory, &noted.snapshots[k], &head);
        if (result == FL_ENOMEM || result == FL_EVERSION)
            return result;
        if (result != FL_OK)
            continue;
        bool is_good = head.index >= base->last && fl__snapshot_term(&head, base->last) == base->last_term;
        if (is_good)
            base->snapshots[count++] = noted.snapshots[k];
        if (is_good && count == 1)
            *newest = head;
        else
            fl__snapshot_release(&head);
    }
    return count > 0 || base->last == 0 ? FL_OK : FL_EDAMAGED;
}

static int refuse(struct fl_error_report *report, int error, const char *directory, fl_index index)
{
    char path[FL__PATH_MAX];
    fl__snapshot_path(directory, index, false, path, sizeof path);
    report->error = error;
    snprintf(
        report->text, sizeof report->text, "%.500s: %s", path,
        error == FL_EVERSION ? "it was written by another version of this program"
        : error == FL_ENOMEM
            ? "out of memory while reading it"
            : "neither this snapshot nor the one before it can be read, and the log begins after them; any "
              "member's copy of this file will do");
    return error;
}

/* The snapshots stay recorded, because their files may be restored. */
static int begin_without_terms(const struct fl__log_base *noted, struct fl__recovery *out,
                               struct fl__wal_recovered *found)
{
    const struct fl_run placeholder = {.term = noted->last_term, .first = 1};
    out->base = *noted;
    out->chain = noted->checksum;
    found->lacks_terms = found->wall.has_gaps = true;
    found->compacted = noted->last;
    found->commit = noted->snapshots[0].index;
    return fl__layout_replace(&out->layout, &placeholder, 1, noted->last);
}

int fl__base_begin(struct fl_io *io, const struct fl__wal_options *options, struct fl__recovery *out,
                   struct fl__wal_recovered *found, struct fl__snapshot_head *snapshot,
                   struct fl_error_report *report)
{
    struct fl__log_base *base = &out->base;
    const fl_index newest = base->snapshots[0].index;
    const struct fl__log_base noted = *base;
    int result = read_snapshots(io, options->directory, base, snapshot);
    if (result == FL_EDAMAGED && options->may_lack_snapshot) {
        result = begin_without_terms(&noted, out, found);
        return result == FL_OK ? FL_OK : refuse(report, result, options->directory, newest);
    }
    if (result == FL_OK && base->last > 0)
        result = fl__layout_replace(&out->layout, snapshot->runs, snapshot->run_count, snapshot->index);
    if (result != FL_OK)
        return refuse(report, result, options->directory, newest);
    fl__layout_truncate(&out->layout, base->last + 1);
    out->chain = base->checksum;
    memcpy(found->snapshots, base->snapshots, sizeof base->snapshots);
    found->compacted = base->last;
    found->commit = newest;
    if (snapshot->index > 0)
        found->configuration = fl__entry_hold(snapshot->configuration);
    return FL_OK;
}

int fl__base_check_end(const struct fl__wal_options *options, const struct fl__recovery *recovery,
                       struct fl_error_report *report)
{
    const struct fl__snapshot_id *newest = &recovery->base.snapshots[0];
    return fl__layout_term(&recovery->layout, newest->index) == newest->term
               ? FL_OK
               : refuse(report, FL_EDAMAGED, options->directory, newest->index);
}

int fl__wal_learn_terms(struct fl__wal *wal, const struct fl__snapshot_head *head,
                        struct fl__wal_recovered *found)
{
    const struct fl__log_base *base = &wal->keeper.base;
    struct fl__layout *layout = &wal->layout;
    if (head->index < base->last || fl__snapshot_term(head, base->last) != base->last_term)
        return FL_EDAMAGED;
    struct fl_run *runs = malloc(((size_t)head->run_count + layout->run_count) * sizeof *runs);
    uint32_t count = 0;
    if (!runs)
        return FL_ENOMEM;
    for (uint32_t k = 0; k < head->run_count && head->runs[k].first <= base->last; k++)
        runs[count++] = head->runs[k];
    for (uint32_t k = 0; k < layout->run_count; k++)
        if (layout->runs[k].first > base->last)
            runs[count++] = layout->runs[k];
    if (fl__layout_replace(layout, runs, count, layout->last) != FL_OK) {
        free(runs);
        return FL_ENOMEM;
    }
    free(found->runs);
    found->runs = runs;
    found->run_count = count;
    found->lacks_terms = false;
    return FL_OK;
}

/* stored_compare.c - finds where the logs of two stopped nodes diverge.
 *
 * Nothing is assumed about the logs, not even Log Matching: they may be of different clusters or histories.
 * So all terms are compared, and then the checksums of all entries before the first different term. */
#include "cli/show/stored.h"

#include <stdio.h>
#include <string.h>

#define PIECE 4096 /* Entries compared at a time. */

/* The checksums of consecutive entries. */
struct piece {
    size_t count;
    uint64_t checksums[PIECE];
};

static fl_index later(fl_index a, fl_index b)
{
    return a > b ? a : b;
}

fl_term fl__stored_term(const struct fl_stored_log *log, fl_index index)
{
    uint32_t low = 0, high = log->run_count;
    while (low < high) {
        const uint32_t middle = low + ((high - low) / 2);
        if (log->runs[middle].first <= index)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 && index <= log->last ? log->runs[low - 1].term : 0;
}

bool fl__stored_is_same_cluster(const struct fl_stored_log *a, const struct fl_stored_log *b)
{
    return memcmp(a->cluster_id, b->cluster_id, sizeof a->cluster_id) == 0;
}

/* The entry before the first run of `log` that begins with another term than `other` has; at most `last`. */
static fl_index fork_at_runs(const struct fl_stored_log *log, const struct fl_stored_log *other,
                             fl_index last)
{
    for (uint32_t k = 0; k < log->run_count && log->runs[k].first <= last; k++) {
        const fl_term term = fl__stored_term(other, log->runs[k].first);
        if (term != 0 && term != log->runs[k].term)
            return log->runs[k].first - 1;
    }
    return last;
}

static void keep_checksum(void *context, const struct fl_log_line *line)
{
    struct piece *piece = context;
    piece->checksums[piece->count++] = line->checksum;
}

bool fl__stored_fork(struct fl_stored_log *a, struct fl_stored_log *b, fl_index *agrees, bool *is_mismatch)
{
    struct piece ours, theirs;
    *agrees = fork_at_runs(b, a, fork_at_runs(a, b, a->last < b->last ? a->last : b->last));
    *is_mismatch = false;
    for (fl_index first = later(a->compacted, b->compacted) + 1; first <= *agrees; first += PIECE) {
        const fl_index last = *agrees - first < PIECE ? *agrees : first + PIECE - 1;
        ours.count = theirs.count = 0;
        if (fl_stored_log_read(a, first, last, keep_checksum, &ours) != FL_OK ||
            fl_stored_log_read(b, first, last, keep_checksum, &theirs) != FL_OK)
            return false;
        for (size_t k = 0; k < ours.count && k < theirs.count; k++) {
            if (ours.checksums[k] == theirs.checksums[k] || ours.checksums[k] == 0 ||
                theirs.checksums[k] == 0)
                continue;
            *agrees = first + k - 1;
            *is_mismatch = true;
            return true;
        }
    }
    return true;
}

bool fl__stored_snapshots_differ(const struct fl_stored_log *a, const struct fl_stored_log *b)
{
    return fl__stored_is_same_cluster(a, b) && a->snapshot == b->snapshot &&
           memcmp(a->snapshot_id, b->snapshot_id, sizeof a->snapshot_id) != 0;
}

void fl__stored_print_compacted(const struct fl__stored *first, const struct fl__stored *other)
{
    const fl_index compacted = later(first->log->compacted, other->log->compacted);
    if (fl__stored_snapshots_differ(first->log, other->log))
        printf("%s: its snapshot of entry %llu differs from that of %s\n", other->label,
               (unsigned long long)other->log->snapshot, first->label);
    if (compacted > 0 && other->log->last > 0)
        printf("%s: up to entry %llu only terms were compared, because of log compaction\n", other->label,
               (unsigned long long)compacted);
}

/* internal_entries.h - entries that a leader's host appends by itself: markers of snapshots, and dates.
 *
 * They have the kind FL_ENTRY_NOOP, and the state machine does not get their data. */
#ifndef FL_HOST_NODE_INTERNAL_ENTRIES_H
#define FL_HOST_NODE_INTERNAL_ENTRIES_H

#include <fairlead/raft.h>

struct fl__entry;
struct fl_node;

/* The first byte of the entry's data. */
enum fl__internal_entry_kind {
    FL__INTERNAL_ENTRY_MARKER = 1, /* Each member takes a snapshot at this entry. */
    FL__INTERNAL_ENTRY_WALL = 2,   /* The date minus the log's clock, in 8 bytes. */
    /* Two further markers: see snapshot/early_markers.h. */
    FL__INTERNAL_ENTRY_COMPARISON = 3,
    FL__INTERNAL_ENTRY_EARLY_MARKER = 4,
};

/* FL_ENOTLEADER, FL_ENOMEM, or an error of fl_raft_propose(). */
FL_MUST_USE int fl__internal_entry_append(struct fl_node *node, const uint8_t *data, size_t size);
/* Appends a new date offset. If the core refuses the entry, fl__clock_sync_look() asks for it again. */
void fl__internal_entry_date(struct fl_node *node, int64_t ahead_us);
/* The kind of an internal entry; 0 for any other entry. */
uint32_t fl__internal_entry_kind_of(const struct fl__entry *entry);
/* Whether the members save their states at an entry of this kind. */
static inline bool fl__internal_entry_is_marker(uint32_t kind)
{
    return kind == FL__INTERNAL_ENTRY_MARKER || kind == FL__INTERNAL_ENTRY_COMPARISON ||
           kind == FL__INTERNAL_ENTRY_EARLY_MARKER;
}

#endif

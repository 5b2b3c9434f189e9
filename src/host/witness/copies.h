/* copies.h - decides when a witness copies a snapshot, and which one: W3 and W4 of witness.h.
 *
 * A witness cannot save a state. So it fetches another member's snapshot wherever a data member would save
 * one. Its need has three degrees:
 *
 *   due      The log has grown by four snapshots and one log file, or to a quarter of its limit. On a disk
 *            with little space, one log file is enough. The witness takes a snapshot that all connected data
 *            members have reached, and so could compare.
 *   overdue  The log has grown by twice as much. The witness no longer waits for a slow member's comparison.
 *   urgent   The log or the disk is nearly full, the witness has led and refused a command for lack of room,
 *            or a file is damaged, void or outvoted. If no member has a newer snapshot, the witness asks the
 *            leader for one.
 *
 * On a full disk, snapshot/reclaim_space.c first gives up the older snapshot, so that the next copy fits.
 *
 * A snapshot that the leader offers is taken in any case: without it, the witness could not
 * store the log at all. So the witness may get a state that a majority outvotes later. It then sends that
 * file to no member, and replaces it. */
#ifndef FL_HOST_WITNESS_COPIES_H
#define FL_HOST_WITNESS_COPIES_H

#include "host/snapshot/fetch.h"

struct fl__copies {
    struct fl__snapshot_fetch fetch;
    fl_index newest;             /* The witness's newest snapshot at the last look. */
    fl_index outvoted;           /* The last of its snapshots that may hold an outvoted state; 0: none. */
    fl_time_us outvoted_at;      /* When a member last gave reason to think so. */
    uint64_t written_at_request; /* fl__wal_written() when the witness last asked for a snapshot. */
    bool has_warned;             /* About a dispute, since the newest snapshot. */
};

/* Once a turn, on a witness whose core runs. Returns when to come again. */
fl_time_us fl__copies_look(struct fl__copies *copies, struct fl_node *node);

#endif

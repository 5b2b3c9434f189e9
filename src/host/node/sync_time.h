/* sync_time.h - how long the members' disks take for a sync, and the deadlines that follow from that.
 *
 * Each node measures its own disk, and reports the result in its STATE frame. A sync that is still running
 * counts with the time that it has taken so far, so deadlines stretch during the first slow sync already. A
 * disk that makes no progress for much longer than its last sync took is *hung*, and stretches nothing.
 *
 * The next sync replaces the measurement, and age does not: a disk that rests gives no news. */
#ifndef FL_HOST_NODE_SYNC_TIME_H
#define FL_HOST_NODE_SYNC_TIME_H

#include <fairlead/raft.h>

struct fl_node;

/* Valid when zeroed. */
struct fl__sync_time {
    uint64_t written;    /* The engine's count of written data, at the last measurement. */
    fl_time_us ended_at; /* The end of the log's latest disk operation, likewise. */
    fl_time_us moved_at; /* When one of the two last changed. */
    /* The slowest sync of this node, its peers and its leader's. 0 if all are fast, or if this node has
     * neither a leader nor a quorum of working disks. */
    fl_time_us slowest_us;
};

/* Call it once a heartbeat. Returns whether this node's disk has made progress since the last call. */
bool fl__sync_time_measure(struct fl_node *node);
/* Lengthens a default deadline by the time that slow disks add to an election and a commit. The result
 * changes with the measurements, so compare it with the time that has passed, and do not store it. */
fl_time_us fl__sync_time_stretch(const struct fl_node *node, fl_time_us duration_us);
/* When a request times out that would do so at `expires` with fast disks. A request_timeout_us other than the
 * default is not stretched. */
fl_time_us fl__sync_time_request_deadline(const struct fl_node *node, fl_time_us expires);

#endif

/* resync.h - makes all nodes agree after they have repaired misordered values
 * (src/keyspace/store/reorder.h).
 *
 * What the older version did with such a value depended on when a node had last been restarted. So the nodes
 * may differ before the repair, also in other keys that scripts have derived from those values, and no repair
 * that each node makes by itself can end that. After the repair they therefore take a snapshot. A node whose
 * snapshot differs from the leader's takes the leader's state. Once all are the same, this is over: a later
 * difference is only reported, as in any cluster. */
#ifndef FL_SERVER_REPLICA_RESYNC_H
#define FL_SERVER_REPLICA_RESYNC_H

#include <stdbool.h>

struct fl_server;

/* All zero at first. */
struct fl__server_resync {
    bool has_asked_before, has_asked_after; /* For a snapshot: before the repair, and after it. */
    bool is_done;                           /* All nodes agree. */
};

void fl__resync_round(struct fl__server_resync *resync, struct fl_server *server);

#endif

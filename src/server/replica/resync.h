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

#include <fairlead/raft.h>

struct fl_server;

/* All zero at first. */
struct fl__server_resync {
    fl_time_us ask_at;   /* When this node may ask for a snapshot again. */
    fl_time_us pause_us; /* After its last request; 0: it has made none. */
    bool is_done;        /* All nodes agree. */
};

void fl__resync_round(struct fl__server_resync *resync, struct fl_server *server);

#endif

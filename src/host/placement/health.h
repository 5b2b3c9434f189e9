/* health.h - observes whether this node's state is current, and reports the node's health to the members.
 *
 * The state is current if three things happen in time: the node gets what its leader has committed, the
 * leader confirms its reads, and it applies what it has got.
 *
 * A load that slows all members alike leaves some of them ready. Only a follower can be late in the first two
 * ways. A node that applies late is merely unfit to lead, and says so to the others. It stops being ready
 * only when another voter has stayed fit for a while longer. The same holds for a full disk. */
#ifndef FL_HOST_PLACEMENT_HEALTH_H
#define FL_HOST_PLACEMENT_HEALTH_H

#include <fairlead/raft.h>

struct fl_node;

/* Decides when a follower makes a read of its own. It is valid when zeroed. */
struct fl__health_probe {
    fl_index commit; /* At the node's last read. */
    fl_ticket read;
    fl_time_us at; /* The next read is due; 0: the node has got no entries since the last. */
};

void fl__health_look(struct fl__health_probe *probe, struct fl_node *node); /* Once a heartbeat. */
uint32_t fl__health_reach(const struct fl_node *node); /* The members that it reaches, itself included. */
/* Whether the node cannot serve as the leader. One that is only short of space is unfit, but serves. */
bool fl__health_is_blocked(const struct fl_node *node);

#endif

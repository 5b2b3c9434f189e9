/* stall.h - tells a slow transfer or disk write from a stalled one.
 *
 * One large value can take longer than any time-out to send or to write. While its bytes move, the core is
 * told so, and members send each other MOVING, so that neither the leader nor the command times out. The
 * driver owns the state, which is valid when zeroed. */
#ifndef FL_HOST_REPLICATION_STALL_H
#define FL_HOST_REPLICATION_STALL_H

#include <fairlead/raft.h>

struct fl__slot;
struct fl_node;

struct fl__stall {
    fl_time_us looked_at;
    fl_index applied;  /* By `looked_at`. */
    bool applies;      /* The node had applied more by then, or had nothing to apply. */
    bool others_moved; /* As a leader: a follower has sent MOVING since. */
};

/* Once a turn; it checks once a heartbeat. */
void fl__stall_look(struct fl__stall *stall, struct fl_node *node);
/* This peer has sent MOVING. */
void fl__stall_hear(struct fl__stall *stall, struct fl_node *node, const struct fl__slot *slot);
/* Tells the core from which members bytes of entries have arrived. */
void fl__stall_hear_payloads(struct fl_node *node);

#endif

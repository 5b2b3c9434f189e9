/* sleep.h - an idle group stops its heartbeats, and relies on the connections between the processes.
 *
 * The leader of an idle group sends SLEEP to each connected member. From then on, both ends of such a channel
 * count each answer of the other process (groups/net/connection.h) as a sign of life of the other member.
 * Every 8 seconds the leader still sends one heartbeat, which carries the clocks and runs the maintenance.
 * A read does not end the sleep, but the leader sends heartbeats again while a confirmation is late.
 *
 *   SL1  Safety does not depend on sleep. To the core, sleep is only a late fl_raft_tick() and calls of
 *        fl_raft_hear(). Neither grants a vote, commits an entry, or confirms a read or a lease.
 *   SL2  A member sleeps only while the conditions of its sleep hold, and each flush checks them. When one of
 *        them fails, the member sends WAKE on all its sleeping channels, or closes them.
 *   SL3  A member counts another as heard only up to the last answer of that process. It gets a flush before
 *        that answer is an election time-out old. So no election starts later than without sleep.
 *   SL4  Sleep postpones only heartbeats, election timers and the date's check. Other deadlines stay.
 *   SL5  A process also speaks for a member that is awake, because heartbeats may wait behind other groups:
 *        for a leader while its STATE says that it leads, and for a follower that has reached the leader's
 *        term and reports no hung disk. SL1 and SL3 apply to that too. */
#ifndef FL_HOST_SLEEP_H
#define FL_HOST_SLEEP_H

#include <fairlead/raft.h>

struct fl__frame;
struct fl__slot;
struct fl_node;

/* Valid while node->is_asleep. */
struct fl__sleep {
    bool leads;
    fl_term term;
    fl_time_us until; /* A leader's next heartbeat; UINT64_MAX on a follower. */
};

/* Begins, continues or ends the sleep, just before the transport flushes. `is_idle`: the node has had no
 * event lately, has applied its whole log, and has no open command. */
void fl__sleep_look(struct fl__sleep *sleep, struct fl_node *node, bool is_idle);
/* Takes SLEEP or WAKE. FL_EMESSAGE: the node is no group, or the channel's protocol has no such frame. */
FL_MUST_USE int fl__sleep_take(struct fl__sleep *sleep, struct fl_node *node, const struct fl__slot *slot,
                               const struct fl__frame *frame);

#endif

/* membership.h - tells a process that it is to join a group, or that a group has removed it.
 *
 * A leader sends INVITE before it dials a process for fl_node_change(). No other dial invites, so a stale
 * member cannot bring a deleted group back.
 *
 * A removed member is normally refused by the members that it knows. If all of those have left too, its
 * process searches: it sends CLAIM to each process of its address book in turn, and asks for its addresses.
 * A process answers REMOVED only if it runs the group and has the proof of host/members/removal.h.
 *
 * These are frames of net/connection.h. A text is its size (2 bytes) and its bytes.
 *
 *   kind         argument        payload
 *   11 INVITE    the group's id  cluster id (16), flags (1: learner 1, state on disk 2), and four texts: the
 *                                invited name, the replaced name, the application, the leader's address
 *   12 CLAIM     the group's id  cluster id (16), incarnation, term, index and lineage (8 each)
 *   13 REMOVED   the same        the same
 *   14 LIST
 *   15 ADDRESS                   a text; one frame for each address answers LIST */
#ifndef FL_GROUPS_MEMBERSHIP_H
#define FL_GROUPS_MEMBERSHIP_H

#include <fairlead/groups.h>

void fl__membership_init(struct fl_groups *groups); /* After its network. */
void fl__membership_tick(struct fl_groups *groups, fl_time_us now);

#endif

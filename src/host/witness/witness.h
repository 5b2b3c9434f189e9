/* witness.h - a member that votes and stores the log, but has no state.
 *
 * Two data nodes and a *witness* survive the loss of any one of the three. The witness saves the memory and
 * the processor time of a third state, and needs none of the application's code. It does not save a disk: it
 * keeps the log, and a copy of another member's snapshot. So it can always bring a data node up to date.
 *
 * A witness is a node with an empty state machine. It passes each committed entry, and reads a snapshot only
 * to check it. So its applied index, its configuration and its health move as on any member, and few other
 * modules need to know the role.
 *
 * Rules:
 *
 *   W1  A witness votes, acknowledges and commits like any voter. The core does not know the role.
 *   W2  The row WITNESS of base/faults.inc forbids what a standby is forbidden. So a witness takes no
 *       requests, and leaves elections to the others (placement/handover.h). The status does not show the row
 *       as a fault.
 *   W3  A witness compacts its log only up to a complete, checked copy of a snapshot. It fetches one when its
 *       log has grown by four snapshots, or to a quarter of its limit. copies.h has the further reasons.
 *   W4  A witness fetches no snapshot about which the connected data members disagree, and none that a skip
 *       or a switch of releases has voided.
 *   W5  A witness counts for no majority about states: see fl__roster_agree_on_state(). Its copy of a wrong
 *       state would otherwise outvote the right one.
 *   W6  As the leader, a witness appends forwarded commands and snapshot markers, and hands over as soon as a
 *       data member can lead.
 *   W7  The role is a flag in the configuration. A member never changes its role. A change
 *       of members must leave two data voters, unless it is forced.
 *   W8  No client is sent to a witness, even while the witness leads. */
#ifndef FL_HOST_WITNESS_WITNESS_H
#define FL_HOST_WITNESS_WITNESS_H

#include <fairlead/raft.h>

struct fl_error_report;
struct fl_node;

/* Gives a witness callbacks that drop all entries and snapshots, and a small cache. Call it before any file
 * is read. */
void fl__witness_adapt_node(struct fl_node *node);
/* For any node, once its log is open. Error, with a report: FL_EINVAL, if the log gives it the other role. */
FL_MUST_USE int fl__witness_check_role(const struct fl_node *node, struct fl_error_report *report);
fl_time_us fl__witness_look(struct fl_node *node); /* Once a turn, on any node. Returns when to come again. */

extern const struct fl__module fl__witness_module;

#endif

/* dispute.h - what a member does whose state differs from another's, if no majority says which is right.
 *
 * That is the case with two data members, while too many voters are down, or with three different states. The
 * member's state is then *disputed*, and is set aside like an outvoted one (quarantine.h):
 *
 *   1. The member first waits for connected voters whose reports could still give its state a majority.
 *   2. It serves nothing, and sends its state to no member, also after a restart.
 *   3. It discards its state, loads its oldest snapshot from before the difference, and replays the log. That
 *      undoes a fault of the memory. It never loads or sends the snapshots in between. A member without such
 *      a snapshot, or with a state on disk, keeps the state that it has.
 *   4. It asks for a comparison, and for another one when a further member appears.
 *
 * The dispute ends when a majority, or each member that has differed, has this member's state. If a majority
 * has another state, the member is outvoted. Otherwise it waits for an operator, who *chooses* the state of
 * one member with FL_SKIP_ACCEPT. That member serves again. The other members of that dispute count as
 * outvoted by it, even if they return much later.
 *
 *   DS1  A disputed member saves no snapshot until it has applied all entries of its discarded state again.
 *   DS2  A choice decides only the disputes that began before it. */
#ifndef FL_HOST_INTEGRITY_DISPUTE_H
#define FL_HOST_INTEGRITY_DISPUTE_H

#include <fairlead/raft.h>

struct fl_node;

/* Once a turn. Returns whether a dispute has begun. Lowers *at to the end of the wait in step 1. */
bool fl__dispute_maybe_begin(struct fl_node *node, fl_time_us *at);
void fl__dispute_resume(struct fl_node *node);        /* The start has found the record of a dispute. */
void fl__dispute_maybe_rebuild(struct fl_node *node); /* Step 3. */
/* Whether a comparison could tell more than the earlier ones have. */
bool fl__dispute_needs_comparison(const struct fl_node *node);
/* The entry from which all members that had differed have this member's state; 0: they have not. */
fl_index fl__dispute_find_agreement(const struct fl_node *node);
/* Whether an operator has chosen a connected member's state in place of this one, which is set aside. That
 * member then becomes the source of the resync. */
bool fl__dispute_follow_choice(struct fl_node *node);
void fl__dispute_report(struct fl_node *node); /* Once a turn: updates what the other members are told. */

#endif

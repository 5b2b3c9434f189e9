/* result_mismatch.h - decides what a member does whose results differ from those that callers were told.
 *
 * The log has a digest of the results that each caller got, and a replica compares its own results with that
 * digest (replica/result_check.h). A member that finds a difference cannot know who is wrong: itself, or the
 * member that answered the caller. It may also be that both states are equal, and only a result had a clock
 * in it. So the member reports the difference, and asks for a comparison of states, which writes no file
 * (early_markers.h).
 *
 * A member is *strict* unless its application has results_may_vary. A strict member is *in doubt* until
 * the decision: it serves nothing, and keeps no snapshot. The first of these cases that applies decides:
 *
 *   1. A member has another state. A majority or a dispute decides about the states (quarantine.h).
 *   2. A member that has computed the caller's results has this member's state. The member goes on. Equal
 *      states alone show nothing, because all members may have changed alike since the call.
 *   3. All voters have reported, or a majority has and ten seconds have passed. The member stops, also if the
 *      majority computes what it does. Only an operator can accept results that contradict a caller's.
 *   4. Otherwise the member stays in doubt, and asks for further comparisons, after growing pauses. So it
 *      goes on by itself when a missing voter returns and confirms or replaces its state.
 *
 * Any other member serves meanwhile, and so does one whose difference an operator has accepted. It ends its
 * report when a majority has its state or its results. If no member has another state, the difference is
 * *harmless*: this process leaves further ones to the usual comparisons. Otherwise, if the results of a
 * majority differ, the member reports that the caller was *overruled*.
 *
 * The member counts the differences that follow the first one, and reports the last of them too.
 *
 *   RM1  A member is in doubt only about the difference that it reports, and only if no operator accepted it.
 *   RM2  A member that takes differences for harmless is not in doubt. */
#ifndef FL_HOST_INTEGRITY_RESULT_MISMATCH_H
#define FL_HOST_INTEGRITY_RESULT_MISMATCH_H

#include "host/common/machine_report.h"

struct fl_node;

/* The replica has found a difference. Begins the decision, unless one is under way. */
void fl__mismatch_report(struct fl_node *node, const struct fl__difference *difference);
/* The replica has found a difference with `must_stop`, which needs no decision. */
void fl__mismatch_stop(struct fl_node *node, const struct fl__difference *difference);
void fl__mismatch_accept(struct fl_node *node); /* An operator has chosen this state, with its results. */
void fl__mismatch_forget(struct fl_node *node); /* The state is being replaced. */
void fl__mismatch_look(struct fl_node *node);   /* Once a turn, after the quarantine has had its own. */

extern const struct fl__module fl__mismatch_module;

#endif

/* result_mismatch.h - decides what a member does whose results differ from those that callers were told.
 *
 * The log has a digest of the results that each caller got, and a replica compares its own results with that
 * digest (replica/result_check.h). A member that finds a difference cannot know who is wrong: itself, or the
 * member that answered the caller. It may also be that both states are equal, and only a result had a clock
 * in it. So the member reports the difference, and asks for a comparison of states, which writes no file
 * (early_markers.h).
 *
 * A member is *strict* if its application has stops_if_results_differ. A strict member is *in doubt* until
 * the decision: it serves nothing, and keeps no snapshot. The first of these cases that applies decides:
 *
 *   1. A majority has another state. The quarantine replaces this member's state (quarantine.h).
 *   2. A majority has this member's state. The member goes on. If that state is known to be the one that
 *      answered the caller, and no member has another, the difference is *harmless*: this process leaves
 *      further differences to the usual comparisons.
 *   3. The results of a majority differ from the digest too. The member goes on.
 *   4. The results of a majority match the digest, and the member is strict. The member stops.
 *   5. No majority has decided. The member goes on, and keeps its report. While a voter's report is missing,
 *      it asks for further comparisons, after growing pauses.
 *
 * Cases 3 to 5 wait until all voters have reported, or ten seconds have passed. If the results of a majority
 * differ, and the difference is not harmless, the member reports that the caller was *overruled*.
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
void fl__mismatch_forget(struct fl_node *node); /* The state is being replaced. */
void fl__mismatch_look(struct fl_node *node);   /* Once a turn, after the quarantine has had its own. */

extern const struct fl__module fl__mismatch_module;

#endif

/* acceptance.h - takes an operator's `skip --accept`, and reports what the new build has changed.
 *
 * A member waits for an operator at a cut (release.h), and when it has stopped because its results differ
 * (integrity/result_mismatch.h). So may a member whose state is set aside (integrity/quarantine.h).
 * The operator answers with FL_SKIP_ACCEPT. Without an admin port, or while the
 * member is down, `fairlead skip` creates an empty file in the data directory instead, such as
 * "fairlead-accept-57". While the member waits at that entry, it keeps trying to delete the file. So a file
 * counts only once, and only for its entry. */
#ifndef FL_HOST_RELEASE_ACCEPTANCE_H
#define FL_HOST_RELEASE_ACCEPTANCE_H

struct fl_node;

void fl__acceptance_look(struct fl_node *node); /* In each full turn, before the member's report is sent. */

#endif

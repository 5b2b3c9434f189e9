/* reports.h - exchanges the members' reports on their builds (net/release_frame.h).
 *
 * A report goes to each new connection, and to all connections after a change. It carries the sender's
 * committed release record, so a member learns of its admission or of a switch before its log has caught up.
 * A report counts only while its sender follows the same record as this member. So the leader never decides
 * by what a member said before the previous decision.
 *
 * The leader relies on these invariants of a member's report:
 *
 *   P1  Only a running member has FL__REPORT_RUNS, or lends its stamp.
 *   P2  Only a standby says that it has the state. Only a standby or a member on trial says that it cannot
 *       load the state. No member says both.
 *   P3  `covered` is set only by a standby that has loaded its snapshot. */
#ifndef FL_HOST_RELEASE_REPORTS_H
#define FL_HOST_RELEASE_REPORTS_H

#include "host/release/tasks.h"

/* Stores this member's report, and sends it to each peer that does not have it yet. */
void fl__reports_tell(struct fl_node *node, const struct fl__release_report *own);
/* Stores the report in a RELEASE frame, and sets `record` to the sender's record. Error: FL_EMESSAGE. */
FL_MUST_USE int fl__reports_hear(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame,
                                 struct fl__release_record *record);
/* The slot of the member at this place of the roster; NULL: that member is this node, or is not connected. */
struct fl__slot *fl__reports_slot(const struct fl_node *node, uint32_t place);
/* The report of the member at this place, which may be this node. NULL: the member has sent no report on its
 * present connection, or its report follows another record than this node does. A witness has no report. */
const struct fl__release_report *fl__reports_of(const struct fl_node *node, uint32_t place);
/* The same for the peer of this slot. */
const struct fl__release_report *fl__reports_of_slot(const struct fl_node *node, const struct fl__slot *slot);
/* Whether a majority of the data voters has this build, with all flags of `with` and none of `without`. */
bool fl__reports_have_majority(const struct fl_node *node, uint64_t build, uint64_t with, uint64_t without);
/* The report of another member that stands by with another build than this member's; NULL: there is none. */
const struct fl__release_report *fl__reports_find_other_standby(const struct fl_node *node);
void fl__reports_check(const struct fl_node *node); /* Asserts P1 to P3. */

#endif

/* deadline_check.h - compares a member's deadline at each timer's entry with the leader's, from level 18 on.
 *
 * Each member asks its own next_timer() whether a timer's entry calls timer(). A member with another deadline
 * would thus leave out a timer, or add one. So the log has the leader's deadline for each timer's entry, and
 * members treat that deadline like the digest of a result: see result_check.h.
 *
 * The timer's entry has the deadline that the leader found after an earlier entry. Usually no write lies
 * between these two entries, and members compare their deadlines before they call timer():
 *
 *     10 write    11 timer (found after 10, deadline 500)
 *
 * But a write may *overtake* the timer's entry, and move the deadline. The leader then learns the deadline
 * only when it applies that entry, and appends a *record* of the deadline. Members compare at the record:
 *
 *     10 write    11 write    12 timer (found after 10, deadline 500)    13 record (of 12, deadline 700)
 *
 *   L1  The log alone decides whether an entry is overtaken, and whether a record is awaited. Snapshots hold
 *       both facts, and the deadline that awaits its record. Any later leader appends a missing record.
 *   L2  While a record is awaited, timer's entries do nothing. So no timer runs before the previous one is
 *       compared, and a member keeps only one deadline.
 *   L3  A member stops at a difference if its own deadline is invalid. Otherwise members that leave the timer
 *       out could outvote a member that runs the timer.
 *   L4  A guarded member stops at a difference if another build has written the entry, or if the member has
 *       matched that entry before. In a trial, the build fails instead. A member is *guarded* if it has
 *       stops_if_results_differ and `release` or `build`, and lacks trial_only_reports.
 *   L5  At any other difference the member follows its own deadline, and logs a warning. The difference then
 *       counts as one of results, so that the members compare their states.
 *   L6  For a member that is not guarded, the warning is all if both deadlines lead to the same call of
 *       timer(), or both to none. Its state is right then. */
#ifndef FL_REPLICA_DEADLINE_CHECK_H
#define FL_REPLICA_DEADLINE_CHECK_H

#include <fairlead/node.h>

struct fl__dispatcher;
struct fl__pack_head;

/* These run on the applier, without the lock. A difference that stops the member sets the failure of the
 * sessions. `head` is that of the entry, which is not skipped. */

/* At a timer's entry, before timer(). `own_us` is this member's deadline. No record may be awaited. */
void fl__deadline_check_timer(struct fl__dispatcher *dispatcher, const struct fl_entry *entry,
                              const struct fl__pack_head *head, uint64_t own_us);
void fl__deadline_check_record(struct fl__dispatcher *dispatcher, const struct fl_entry *entry,
                               const struct fl__pack_head *head);

#endif

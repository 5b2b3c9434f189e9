/* trial.h - judges a build at its start: does its replay reach the state that was saved before?
 *
 * The *reference* is the checkpoint, or a newer snapshot. A new build replays up to there from the oldest
 * snapshot of this release, and an unchanged one from the newest. It passes if its results match, and its
 * checksum is the stored one. Otherwise it loads the reference, because its checksum may merely have another
 * form. A build that passes keeps a replayed state, so a faulty save() loses nothing.
 *
 * A member whose own history gives no verdict borrows the checksum of a running member's reference. */
#ifndef FL_HOST_RELEASE_TRIAL_H
#define FL_HOST_RELEASE_TRIAL_H

#include "host/release/tasks.h"

void fl__trial_begin(struct fl_node *node, const struct fl__stamp *reference);
void fl__trial_look(struct fl_node *node);  /* Once a turn, until the trial is over. */
bool fl__trial_retry(struct fl_node *node); /* After a trial without a verdict. True: another has begun. */
void fl__trial_fill_report(const struct fl_node *node, struct fl__release_report *out);
/* A replay has failed at this entry, or has computed other results there. That counts until the admission. */
void fl__trial_fail(struct fl_node *node, fl_index index, bool has_other_results, const char *why);

#endif

/* standby.h - keeps the newest saved state on a member that runs no writes.
 *
 * A standby fetches the snapshots of other members, which compacts its log. It loads each, which shows that
 * its build can take over. It then passes the entries that are no writes, which shows how far that state is
 * complete. */
#ifndef FL_HOST_RELEASE_STANDBY_H
#define FL_HOST_RELEASE_STANDBY_H

#include "host/release/tasks.h"

/* Whether this node has no snapshot of the present release, and cannot begin with the empty state. */
bool fl__standby_lacks_base(const struct fl_node *node);
void fl__standby_look(struct fl_node *node);
/* Adds what any member has saved, and how far a standby has come. */
void fl__standby_fill_report(const struct fl_node *node, struct fl__release_report *out);

#endif

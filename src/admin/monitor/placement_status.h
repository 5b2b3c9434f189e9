/* placement_status.h - zones and the preferred leader in FAIRLEAD STATUS, INFO and the metrics.
 *
 * What is not set is left out, so a cluster without zones and without a preference shows nothing of them. */
#ifndef FL_ADMIN_MONITOR_PLACEMENT_STATUS_H
#define FL_ADMIN_MONITOR_PLACEMENT_STATUS_H

#include <fairlead/placement.h>

#define FL__PREFERRED_NAMES_SIZE ((size_t)FL_MEMBERS_MAX * FL_NAME_MAX)

/* The preferred names with commas between them; empty if there are none. */
void fl__placement_status_names(const struct fl_preference *preference, char out[FL__PREFERRED_NAMES_SIZE]);
/* Whether this node is one of the preferred members. */
bool fl__placement_status_is_preferred(const struct fl_placement *placement,
                                       const struct fl_node_status *node);

#endif

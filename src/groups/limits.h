/* limits.h - keeps all groups within their budget (host/node/budget.h), also the idle ones.
 *
 * It derives the limit of the logs from the disk's free space, has large logs compacted, and trims caches. It
 * visits the groups only while a budget is tight. */
#ifndef FL_GROUPS_LIMITS_H
#define FL_GROUPS_LIMITS_H

#include <fairlead/groups.h>

void fl__limits_init(struct fl_groups *groups, const struct fl_groups_options *options);
void fl__limits_look(struct fl_groups *groups); /* In each flush, after the groups are visited. */
void fl__limits_tick(struct fl_groups *groups); /* At the start, and then a few times a second. */

#endif

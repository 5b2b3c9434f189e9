/* group.h - opens, closes and deletes one group. */
#ifndef FL_GROUPS_GROUP_H
#define FL_GROUPS_GROUP_H

#include <fairlead/groups.h>

struct fl__group_io;

/* NULL: the group is not open, and is not being opened, closed or deleted. */
struct fl__group_io *fl__groups_find(const struct fl_groups *groups, uint64_t id);
/* Closes the group's node, unless it has none or that is closing. */
void fl__group_close(struct fl__group_io *group);
/* At each tick: updates the ages of a few groups whose files have changed. */
void fl__groups_update_ages(struct fl_groups *groups);
void fl__group_set_functions(struct fl_io_vtable *vtable); /* Those that engine.h leaves out. */

#endif

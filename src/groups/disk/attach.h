/* attach.h - the disk's part in the life of a group. The first four functions run in its tasks. */
#ifndef FL_GROUPS_DISK_ATTACH_H
#define FL_GROUPS_DISK_ATTACH_H

#include "groups/disk/files.h"

/* Before the node opens: creates or checks the directory, restores unwritten records, and marks it. */
FL_MUST_USE int fl__disk_attach(struct fl__files *files, struct fl__group_io *group,
                                struct fl_error_report *report);
/* After the node has closed its files, or has failed to open: writes back its records and removes the mark.
 * After an error the mark stays, which is safe. A group whose creation has failed is removed. */
void fl__disk_detach(struct fl__files *files, struct fl__group_io *group);
/* While the node runs: gives the directory the journal's age, so earlier copies of either are refused. */
void fl__disk_update_age(struct fl__files *files, struct fl__group_io *group);
FL_MUST_USE int fl__disk_delete(struct fl__files *files, struct fl__group_io *group);

/* Replaces the report of a failed opening if the cause is a failed group that keeps the journal full. */
void fl__disk_explain(const struct fl__files *files, const struct fl__group_io *group,
                      struct fl_error_report *report);
/* Frees a store that its group uses no more, unless it holds something to remember. */
void fl__disk_leave(struct fl__files *files, struct fl__group_store *store);

#endif

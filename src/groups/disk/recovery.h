/* recovery.h - the start of a process: compares the journal with the groups' directories, and adopts its
 * records as the pending writes of their files.
 *
 * A start writes to no group's log or vote. So it needs no space, its syncs do not depend on the number of
 * groups, and no group's file can fail it. */
#ifndef FL_GROUPS_DISK_RECOVERY_H
#define FL_GROUPS_DISK_RECOVERY_H

#include "groups/disk/files.h"

/* Opens files->journal, or creates one. `root` is borrowed. Waits for the disk. After an error,
 * fl__checkpoint_close() is needed too. */
FL_MUST_USE int fl__files_recover(struct fl__files *files, struct fl__loop *loop, const char *root,
                                  uint64_t ring_size, struct fl_error_report *report);

#endif

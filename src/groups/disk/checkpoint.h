/* checkpoint.h - frees the journal.
 *
 * The tail passes a record when that is durable in its own file, or in its group's file of unwritten records
 * (unwritten.h). A group whose file fails or hangs takes the second way, so it cannot fill the journal. */
#ifndef FL_GROUPS_DISK_CHECKPOINT_H
#define FL_GROUPS_DISK_CHECKPOINT_H

#include "groups/disk/files.h"

/* In each flush, before the groups are visited. It includes fl__files_look(). */
void fl__checkpoint_look(struct fl__files *files);
/* A few times a second: retries, notes in the head how far the journal is synced, and ends old records. */
void fl__checkpoint_tick(struct fl__files *files, fl_time_us now);
/* Closes the files and the journal once no group is open. The records of groups that were not opened stay in
 * the journal. Call it in each flush until it returns true. */
FL_MUST_USE bool fl__checkpoint_close(struct fl__files *files);

/* These wait, within a task of a group that has no open files. */

/* FL_OK: the group's directory needs the journal no more, and the journal's age is above the group's. */
FL_MUST_USE int fl__checkpoint_settle(struct fl__files *files, struct fl__group_io *group);
/* For a store that has failed. FL_OK: the journal has none of its records, and it can be used again. */
FL_MUST_USE int fl__checkpoint_revive(struct fl__files *files, struct fl__group_io *group);
/* Discards the group's records, and waits until nothing is being written for it. That needs no space. */
void fl__checkpoint_discard(struct fl__files *files, struct fl__group_io *group);

#endif

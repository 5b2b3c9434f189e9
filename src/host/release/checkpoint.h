/* checkpoint.h - keeps a recent copy of a replica's state in a local file, which frees no log.
 *
 * A member saves it within a second of a write, in at most 1 % of its time. It saves at once when it stops,
 * or may run no further writes. A failure is only logged. At a switch the file becomes a snapshot. */
#ifndef FL_HOST_RELEASE_CHECKPOINT_H
#define FL_HOST_RELEASE_CHECKPOINT_H

#include "host/release/tasks.h"

/* Waits for the disk. Returns the stamp of the checkpoint, or else that of the newest snapshot. */
struct fl__stamp fl__checkpoint_open(struct fl_node *node);
void fl__checkpoint_advance(struct fl_node *node);
/* Whether the state has writes that no file has, and may be saved. */
bool fl__checkpoint_is_owed(const struct fl_node *node);
/* The last entry to apply before the next checkpoint; UINT64_MAX: there is no limit. */
fl_index fl__checkpoint_limit(const struct fl_node *node);

#endif

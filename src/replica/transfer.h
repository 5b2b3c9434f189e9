/* transfer.h - streams snapshots between the node, which must not block, and callbacks that may. */
#ifndef FL_REPLICA_TRANSFER_H
#define FL_REPLICA_TRANSFER_H

#include "replica/dispatcher.h"

/* For the node of this dispatcher. */
struct fl_snapshots fl__transfer_functions(const struct fl__dispatcher *dispatcher);
/* The engine: the node has closed, perhaps within a load. */
void fl__transfer_cancel_load(struct fl__dispatcher *dispatcher);
/* The engine. While the disk hangs, a save without a view fails instead of waiting for it. */
void fl__transfer_note_disk(struct fl__dispatcher *dispatcher, bool is_hung);
/* The saver, with the lock held: saves the open view. False: there is none to save. */
bool fl__transfer_save_view(struct fl__dispatcher *dispatcher);

#endif

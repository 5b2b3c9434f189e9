/* batch.h - hands committed entries to a state machine in batches: see fairlead/on_disk.h. */
#ifndef FL_HOST_REPLICATION_BATCH_H
#define FL_HOST_REPLICATION_BATCH_H

struct fl_node;

void fl__batch_apply_some(struct fl_node *node); /* Once a round, in place of fl__apply_some(). */
void fl__batch_detach(struct fl_node *node);     /* The node closes. Open batches stay valid without it. */

#endif

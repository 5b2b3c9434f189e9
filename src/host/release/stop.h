/* stop.h - saves a last checkpoint before a replica stops, so that a changed build can take over all writes.
 *
 * The stop waits for a save however long that takes. It gives up if no save is under way for five seconds, or
 * if the disk hangs. It logs an error whenever it leaves writes that no checkpoint has. */
#ifndef FL_HOST_RELEASE_STOP_H
#define FL_HOST_RELEASE_STOP_H

#include <stdbool.h>

struct fl_node;

/* Stops applying, and saves a checkpoint. Call it between the node's turns, until it returns true. */
bool fl__release_stop(struct fl_node *node);

#endif

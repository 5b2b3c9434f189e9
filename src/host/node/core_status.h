/* core_status.h - copies the core's status into the node after each event.
 *
 * All modules read node->status instead of asking the core. So each call that may change the core must be
 * followed by this update. It also does what cannot wait for the flush: it follows a new configuration, and
 * makes the entry that opens a new leader's term. */
#ifndef FL_HOST_NODE_CORE_STATUS_H
#define FL_HOST_NODE_CORE_STATUS_H

struct fl_node;

void fl__core_status_update(struct fl_node *node);
/* The same for the path of heartbeats: it only copies the status, unless some task is due. */
void fl__core_status_update_if_due(struct fl_node *node);

#endif

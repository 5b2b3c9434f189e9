/* resync.h - replaces this member's state by the leader's: fl_node_resync().
 *
 * This repairs a member whose state has diverged. It asks for a snapshot, pauses at the marker, and loads the
 * leader's file. Its old state stays until that file is whole and durable. */
#ifndef FL_HOST_INTEGRITY_RESYNC_H
#define FL_HOST_INTEGRITY_RESYNC_H

#include <fairlead/node.h>

#include "log/log.h"

struct fl__slot;

bool fl__resync_is_running(const struct fl_node *node);
/* As fl_node_resync(), for a node in which no resync runs. It does not rest after a failed resync. */
FL_MUST_USE int fl__resync_start(struct fl_node *node);
/* Whether a resync may take this member's state: it is of the majority that has outvoted this node. If no
 * such member is known, it must be the leader. */
bool fl__resync_is_source(const struct fl_node *node, const struct fl__slot *slot);
/* A marker was applied just now. True: this node saves nothing there, and waits for the leader's snapshot. */
bool fl__resync_pauses_at_marker(struct fl_node *node);
void fl__resync_give_up(struct fl_node *node);    /* The leader has sent no view of its on-disk state. */
fl_time_us fl__resync_look(struct fl_node *node); /* Once a turn; returns when to come again. */

extern const struct fl__module fl__resync_module;

#endif

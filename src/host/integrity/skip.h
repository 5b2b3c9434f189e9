/* skip.h - gets a node past a fatal entry, in the way that an operator chooses: fl_node_skip().
 *
 *   FL_SKIP_RETRY       This node applies the entry once more.
 *   FL_SKIP_COPY        This node loads the snapshot of a member that has applied the entry: state_copy.h.
 *   FL_SKIP_ACCEPT      This node accepts that its build computes other results than callers got.
 *   FL_SKIP_EVERYWHERE  The leader appends a configuration by which all members leave out the command.
 *   FL_SKIP_FORCED      Likewise, with fewer conditions. skip_check.h has the conditions of both.
 *
 * replication/fatal.h stops a node before a fatal entry, and follows the skips in the log. */
#ifndef FL_HOST_INTEGRITY_SKIP_H
#define FL_HOST_INTEGRITY_SKIP_H

struct fl_node;

void fl__skip_look(struct fl_node *node); /* Once a turn: the leader requests a snapshot after each skip. */

#endif

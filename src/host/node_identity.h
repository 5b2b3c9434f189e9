/* node_identity.h - loads the identity of a node that opens, or creates it in an unused directory.
 *
 * Both functions wait for the disk, and fill in the report if they fail. */
#ifndef FL_HOST_NODE_IDENTITY_H
#define FL_HOST_NODE_IDENTITY_H

#include <fairlead/node.h>

/* Sets node->identity and node->owner, and opens node->vote. */
FL_MUST_USE int fl__node_identity_open(struct fl_node *node, const struct fl_node_options *options,
                                       struct fl_error_report *report);
/* Records the application's name in a directory that has none. On a full disk, a later start does that. */
FL_MUST_USE int fl__node_identity_adopt(struct fl_node *node, struct fl_error_report *report);

#endif

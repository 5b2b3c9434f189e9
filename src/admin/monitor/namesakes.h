/* namesakes.h - chooses one of two members that have the same name.
 *
 * While a node with a new disk takes a member's place, the configuration has both. Metrics, the page and the
 * lists for Redis clients have room for one. FAIRLEAD STATUS, FAIRLEAD MEMBER LIST and INFO show both. */
#ifndef FL_ADMIN_MONITOR_NAMESAKES_H
#define FL_ADMIN_MONITOR_NAMESAKES_H

#include <fairlead/node.h>

/* Whether another member stands for the name of `peer`, which points into *status. That is this node itself;
 * else the original while it is connected; else its successor. */
bool fl__namesakes_is_hidden(const struct fl_node_status *status, const struct fl_node_peer *peer);

#endif

/* listed_node.h - the process of a node that starts from a list of members. It runs the library's startup
 * (admin/member/startup.h), as `serve --members` and fl_member_open() do.
 *
 * A node that must stay out of the clients' cluster is opened bare: with no server, so that no client and no
 * workload sees it. Such nodes are a member's namesake, and the members of a second cluster. */
#ifndef FL_SIM_NODES_LISTED_NODE_H
#define FL_SIM_NODES_LISTED_NODE_H

#include "admin/member/startup.h"

struct fl__life_node;

struct fl__listed_node {
    struct fl__startup_settings settings;
    struct fl__startup startup;
    uint32_t edition;
    fl_time_us started_at;
    struct fl_node *bare;
};

/* Begins a process. True: its directory is unused, and a discovery runs. */
bool fl__listed_node_start(struct fl__life_node *node, const struct fl_node_options *options);
/* Gives a running process the cluster's present password. An operator would restart the node with it. */
void fl__listed_node_use_password(struct fl__life_node *node);
/* Replaces the members, the cluster id and the join in *options. */
void fl__listed_node_fill_options(const struct fl__life_node *node, struct fl_node_options *options);
/* True: the node must stay out of the clients' cluster, and was opened bare. */
bool fl__listed_node_open_bare(struct fl__life_node *node, const struct fl_node_options *options);
void fl__listed_node_opened(struct fl__life_node *node, const struct fl_node_options *options);
bool fl__listed_node_is_discovering(const struct fl__life_node *node);
/* The node's core and transport, whether it runs a server or is bare; NULL: it is not open. */
struct fl_node *fl__listed_node_get(const struct fl__life_node *node);
/* Ends a process that runs no server, and then calls fl__node_closed(). */
void fl__listed_node_close(struct fl__life_node *node);
/* Opens a node whose state machine ignores all entries and snapshots. False: the report says why not. */
bool fl__bare_node_open(struct fl_node **out, struct fl_io *io, const struct fl_node_options *options,
                        struct fl_error_report *report);

#endif

/* listed_node.h - the process of a node that starts from a list of members. It takes the five steps of
 * fairlead/discovery.h, as `serve --members` does.
 *
 * A node that must stay out of the clients' cluster is opened bare: with no server, so that no client and no
 * workload sees it. Such nodes are a member's namesake, and the members of a second cluster. */
#ifndef FL_SIM_NODES_LISTED_NODE_H
#define FL_SIM_NODES_LISTED_NODE_H

#include <fairlead/discovery.h>

struct fl__life_node;

struct fl__listed_node {
    struct fl_node_member list[FL_MEMBERS_MAX];
    uint32_t listed_count, edition;
    fl_time_us started_at;
    struct fl_discovery *discovery; /* NULL: there is none, or it is closing. */
    struct fl_discovery_plan plan;  /* WAIT also if the directory was used. */
    bool has_discovered;            /* The discovery has closed, and the node can open. */
    struct fl_node *bare;

    /* The mark of step 5, which outlives crashes: the incarnation whose log has not named it yet. */
    fl_id unnamed;
    bool may_need_adding;
    bool wants_adding;   /* It asks, until a leader has said yes. */
    bool is_asking;      /* A leader has a request of this node, */
    bool is_request_old; /* which an earlier process has made. */
    fl_time_us ask_at;
    enum fl_change_refusal refusal; /* Of the latest request. */
};

/* Begins a process. True: its directory is unused, and a discovery runs. */
bool fl__listed_node_start(struct fl__life_node *node, const struct fl_node_options *options);
/* Replaces the members, the cluster id and the join in *options. */
void fl__listed_node_fill_options(const struct fl__life_node *node, struct fl_node_options *options);
/* True: the node must stay out of the clients' cluster, and was opened bare. */
bool fl__listed_node_open_bare(struct fl__life_node *node, const struct fl_node_options *options);
void fl__listed_node_opened(struct fl__life_node *node);
/* Polls the discovery, or asks the leader to add the node. */
void fl__listed_node_work(struct fl__life_node *node);
/* Whether the node must begin again with an empty directory, by step 5. */
bool fl__listed_node_must_start_again(const struct fl__life_node *node);
/* Ends a process that runs no server, and then calls fl__node_closed(). */
void fl__listed_node_close(struct fl__life_node *node);
/* Opens a node whose state machine ignores all entries and snapshots. False: the report says why not. */
bool fl__bare_node_open(struct fl_node **out, struct fl_io *io, const struct fl_node_options *options,
                        struct fl_error_report *report);

#endif

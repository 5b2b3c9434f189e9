/* watch_nodes.h - the addresses at which `fairlead watch` looks for a node: those that it was given, and
 * those of the members that nodes have named since. */
#ifndef FL_CLI_WATCH_WATCH_NODES_H
#define FL_CLI_WATCH_WATCH_NODES_H

#include <fairlead/node.h>

#include "client/client.h"

struct fl__settings;

enum { FL__WATCH_NODES_MAX = 4 * FL_MEMBERS_MAX };

struct fl__watch_node {
    char address[FL_ADDRESS_MAX];
    char name[FL_NAME_MAX];     /* Empty: not known. */
    struct fl__problem problem; /* Why the last attempt failed. */
    bool has_failed;            /* It has failed in this round of attempts. */
    bool is_given;              /* Such an address is never forgotten: it may be a load balancer's. */
    fl_time_us named_at;        /* When a node last named it as a member. */
};

struct fl__watch_nodes {
    struct fl__watch_node list[FL__WATCH_NODES_MAX];
    unsigned count, current;
};

/* Takes the addresses of --node, of the local cluster in --dir, or the default address. A local cluster also
 * completes the login in `asker`. Returns an fl__exit; other than 0: the error was printed. */
int fl__watch_nodes_init(struct fl__watch_nodes *nodes, struct fl__asker *asker,
                         const struct fl__settings *settings);
/* Notes a member, and returns its index; `count` if the address is not valid. If the list is full, the member
 * replaces the one that was named longest ago. */
unsigned fl__watch_nodes_add(struct fl__watch_nodes *nodes, const char *address, fl_time_us now);
/* Forgets the members that have not been named for ten minutes, but not the current node. */
void fl__watch_nodes_prune(struct fl__watch_nodes *nodes, fl_time_us now);
/* Notes the members in a reply to CLUSTER SHARDS. */
void fl__watch_nodes_read_shards(struct fl__watch_nodes *nodes, const struct fl__answer *answer,
                                 fl_time_us now);
/* The name of a node, or else its address. */
const char *fl__watch_node_label(const struct fl__watch_node *node);

#endif

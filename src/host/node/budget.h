/* budget.h - limits that the nodes of one struct fl_groups share. A node that runs alone has its own. */
#ifndef FL_HOST_NODE_BUDGET_H
#define FL_HOST_NODE_BUDGET_H

#include <fairlead/raft.h>

struct fl_node;

struct fl__budget {
    struct fl__scratch *scratch;
    uint32_t node_count;
    uint64_t pending_size, pending_size_max; /* Bytes of unanswered commands. */
    uint64_t cache_size, cache_size_max;
    uint32_t transfers, transfers_max; /* Snapshots that are being received. */
    fl_time_us scrubbed_until;         /* While one node scrubs, no other node begins before this time. */
    uint64_t first_segment_size;       /* As in struct fl__wal_options. */
};

/* A node's part in its budget. */
struct fl__budget_share {
    struct fl__budget *budget; /* `own`, or a shared one. */
    struct fl__budget own;
    uint64_t cache_size; /* As counted in the budget. */
    bool has_transfer;
};

void fl__budget_join(struct fl_node *node, struct fl__budget *shared); /* NULL: the node runs alone. */
void fl__budget_leave(struct fl_node *node);
/* Counts the node's cache, and limits it: it may use what the other nodes leave, or an equal part. */
void fl__budget_limit_cache(struct fl_node *node);
/* False: too many nodes receive a snapshot already. */
FL_MUST_USE bool fl__budget_begin_transfer(struct fl_node *node);
void fl__budget_end_transfer(struct fl_node *node); /* Does nothing if the node has none. */

#endif

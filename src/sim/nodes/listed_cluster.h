/* listed_cluster.h - runs in which each node starts from one list of members, as with `serve --members`.
 *
 * listed_node.c is a node's process, and runs the library's startup.
 * listed_faults.c is the operator, who moves nodes, loses volumes and changes the members.
 * listed_rules.c has the invariants. This header has the state that they share. */
#ifndef FL_SIM_NODES_LISTED_CLUSTER_H
#define FL_SIM_NODES_LISTED_CLUSTER_H

#include "sim/nodes/life.h"
#include "sim/nodes/listed_node.h"
#include "sim/nodes/listed_rules.h"

struct fl__listed_cluster {
    struct fl__chance chance;
    uint32_t listed_count; /* The list names the first nodes. A process reads it once, when it starts. */
    uint32_t edition;      /* Rises when a listed address changes. */
    bool has_certificates; /* They fix the id of each cluster that the nodes create. */
    fl_time_us quiet_us;   /* See struct fl_discovery_options. */
    uint32_t members;      /* The nodes that should be voters, as bits. */
    fl_time_us work_at;
    /* Of a valid password, which joining nodes show; empty: the cluster needs none. */
    char password_hash[FL__JOIN_HASH_SIZE + 1];

    /* What the operator knows, and the rules rely on. */
    bool was_whole;                       /* All first members have been voters at once. */
    bool lacks_quorum;                    /* The volumes of a majority are lost. */
    const struct fl__life_node *restored; /* It runs with a restored backup; NULL: no node does. */
    bool hides_data; /* No listed node has data, and no member with data can reach them. */
    fl_id living;    /* A member that runs and is connected, while its namesake runs; 0: none. */
    fl_id removed;   /* The member that was removed last; 0: none. */
    fl_index removed_by;
    uint32_t voters_min; /* Each configuration from entry voters_from on has at least so many voters. */
    fl_index voters_from;
    uint32_t learners; /* The voters that ask to join as learners after the loss of a volume, as bits. */

    struct fl__life_node namesake; /* It has the name and the number of one of the nodes. */
    bool lists_namesake;           /* Its list has its own address, and not that of the member. */
    struct fl__listed_node processes[FL__LIFE_NODES_MAX + 1]; /* The namesake's is the last. */
    struct fl__listed_rules_record record;
};

/* Whether the run of servers with this seed starts its nodes from a list. */
bool fl__listed_cluster_is_drawn(uint64_t seed);
/* Sets life->member_list if the run is one of these. Such a run has no disaster, upgrade or fatal entry. */
void fl__listed_cluster_draw(struct fl_sim_life *life);

extern const struct fl__life_module fl__listed_cluster_life_module;

#endif

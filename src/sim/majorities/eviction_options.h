/* eviction_options.h - nodes that start with different options about eviction.
 *
 * Each process gets maxmemory-policy and maxmemory-databases: mostly the pair that the operator prefers at
 * that time, and sometimes another pair or none. In some runs, all nodes always have the same pair. An admin
 * sets a further policy with CONFIG SET.
 *
 *   L43  The cluster takes a pair of options only if a majority of its voters has run with that pair. Its
 *        policy and databases change only by CONFIG SET, or when it takes a pair with another value for them.
 *   L44  After the faults, the cluster has taken the pair with which a majority of its voters runs. */
#ifndef FL_SIM_WORKLOADS_EVICTION_OPTIONS_H
#define FL_SIM_WORKLOADS_EVICTION_OPTIONS_H

#include <fairlead/server.h>

#include "keyspace/store/cluster_settings.h"
#include "sim/majorities/votes.h"

struct fl__eviction_options {
    struct fl_sim_life *life; /* NULL: no node of this run has such options. */
    struct fl__chance chance;
    uint32_t preferred;                   /* The number of a pair. */
    uint32_t stray_chance;                /* In a thousand starts, so many have another pair or none. */
    uint32_t running[FL__LIFE_NODES_MAX]; /* The pair of each node's latest process, or FL__NO_VOTE. */
    bool has_sent_config_set;

    struct fl__heard_votes heard[FL__LIFE_NODES_MAX];
    uint32_t had_majority;          /* The pairs of which a data node has heard that, as bits. */
    fl_index index;                 /* The newest entry that the checker has seen; 0: none yet. */
    struct fl__cluster_values seen; /* After that entry. */
    fl_time_us unsettled_since;     /* For L44; 0: nothing is missing. */
};

/* Draws whether the run has such options, before the first node starts. No workload may set a policy then. */
void fl__eviction_options_draw(struct fl__eviction_options *options, struct fl_sim_life *life);
/* The operator may turn to another pair. Returns a command that the admin is to send now, or NULL. */
const char *fl__eviction_options_take_step(struct fl__eviction_options *options);
/* A node is about to start: gives it its pair. */
void fl__eviction_options_fill(struct fl__eviction_options *options, const struct fl__life_node *node,
                               struct fl_server_options *server);
void fl__eviction_options_look(struct fl__eviction_options *options); /* After each turn. */
/* In peace: whether the cluster has taken the majority's pair. Checks L44. */
bool fl__eviction_options_are_settled(struct fl__eviction_options *options);

#endif

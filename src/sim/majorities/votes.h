/* votes.h - the simulator's own count of the voters that run with one value of a file or an option.
 *
 * password_model.c and eviction_options.c number their values from 0. Both judge a change of the cluster by
 * what the proposing node can have heard, because a message about a new value may be long on its way. They
 * judge a change that is missing by what the nodes really run with. */
#ifndef FL_SIM_WORKLOADS_VOTES_H
#define FL_SIM_WORKLOADS_VOTES_H

#include "sim/nodes/life.h"

struct fl__local_values;

#define FL__NO_VOTE UINT32_MAX /* The file or the option is missing. */

/* What one data node has heard from its connected members, its own value included. Valid when zeroed. */
struct fl__heard_votes {
    bool has_leader, is_ready; /* Without a leader, the node proposes nothing, and the next two are 0. */
    uint32_t majority;         /* A bit for the value of a majority of the voters. */
    uint32_t on_data_nodes;    /* A bit for the value of each data node. */
    uint64_t fingerprint;      /* Of all that the count depends on. */
    fl_time_us counted_at;
};

/* Returns the number of a value, which is below 32, or FL__NO_VOTE. */
typedef uint32_t fl__vote_number(const void *context, const struct fl__local_values *values);

/* Brings *heard up to date, after each turn. */
void fl__votes_hear(const struct fl__life_node *node, fl__vote_number *number_of, const void *context,
                    struct fl__heard_votes *heard);
/* In peace: returns a healed data voter that is ready, and so must propose what a majority has; NULL: there
 * is none. `running` has each node's value. *majority gets the value with which a majority of the voters runs
 * on healed nodes, or FL__NO_VOTE. */
const struct fl__life_node *fl__votes_find_proposer(const struct fl_sim_life *life, const uint32_t *running,
                                                    uint32_t *majority);

/* The running server that has applied the most entries, if these go beyond *index, and the last one is of the
 * present cluster and has FL__AGREEMENT_LEVEL. *index gets that entry's. Otherwise returns NULL. */
const struct fl__life_node *fl__votes_find_newer_state(const struct fl_sim_life *life, fl_index *index);

#endif

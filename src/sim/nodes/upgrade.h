/* upgrade.h - an upgrade during a run: the cluster begins at an older level, and gets the new version. */
#ifndef FL_SIM_NODES_UPGRADE_H
#define FL_SIM_NODES_UPGRADE_H

#include <fairlead/raft.h>

#include "sim/common/chance.h"

struct fl__life_node;
struct fl_entry;

struct fl__upgrade {
    struct fl__chance chance;
    uint32_t from;       /* The level at which the cluster is founded; 0: this run has no upgrade. */
    uint32_t old_nodes;  /* Nodes that run the version which knows no higher level, as bits. */
    fl_time_us every;    /* The mean time between two steps of the operator. */
    fl_time_us act_at;   /* The next step. */
    fl_time_us after_us; /* The level begins by itself after so long; 0: the operator asks for it. */
    /* Since then the highest level is known to be committed. FL__NEVER: it is not; 0 without an upgrade. */
    fl_time_us done_at;
};

/* Draws whether this run has an upgrade. */
void fl__upgrade_draw(struct fl_sim_life *life);
/* A node was opened: gives it its version. */
void fl__upgrade_set_version(struct fl__life_node *node);
/* A new cluster begins, perhaps at the old level, with the new version on all nodes. */
void fl__upgrade_resume(struct fl_sim_life *life);
/* The faults have ended: the operator does the remaining steps soon. */
void fl__upgrade_hurry(struct fl_sim_life *life);
/* Judges an error reply to a command that was sent at `asked_at`. */
void fl__upgrade_judge_error(struct fl_sim_life *life, const char *error, fl_time_us asked_at);
/* Judges the entry of a command that this process has proposed. */
void fl__upgrade_judge_command(const struct fl__life_node *node, const struct fl_entry *entry);
void fl__upgrade_check_peers(const struct fl__life_node *node); /* A9, for a running node. */

extern const struct fl__life_module fl__upgrade_life_module;

#endif

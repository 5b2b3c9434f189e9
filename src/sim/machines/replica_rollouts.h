/* replica_rollouts.h - an operator who deploys new programs on simulated replicas.
 *
 * The operator restarts the members one by one or all at once, and may roll back halfway. The founders of a
 * cluster may have different programs, and a machine with an empty disk may still have an old one. A calm run
 * has no other faults.
 *
 *   operator  In a calm run, each restarted member passes the probe. No cut needs the operator there, unless
 *             all old members were killed.
 *   release   After the faults, the last rollout ends, and all members with a sound disk serve. The operator
 *             helps only if a member reports a cut, with the build that it names or by accepting the cut, or
 *             if a member has stopped because its version is too low. */
#ifndef FL_SIM_MACHINES_REPLICA_ROLLOUTS_H
#define FL_SIM_MACHINES_REPLICA_ROLLOUTS_H

#include <fairlead/node.h>

struct fl__replica_history;
struct fl__replica_state;
struct fl__sim_build;

struct fl__rollout {
    const struct fl__sim_build *target, *previous;
    uint64_t inherited; /* The position of the backup. Rollouts begin once a caller has seen a later one. */
    uint32_t restarts_left; /* Until the rollback. */
    uint32_t rescue_count;  /* Since the end of the faults. */
    bool is_rolling, is_clean;
    bool has_strays;        /* Some member has a program that the operator has not rolled out. */
    bool awaits_refusal;    /* The operator notices different builds only when level 19 is refused. */
    bool may_need_operator; /* By the rule `operator`. */
    fl_time_us stepped_at, pause_us;
    fl_time_us uncut_at; /* No member reported a cut then, or the operator acted. */
};

/* A cluster begins, with this program on all members. */
void fl__rollouts_begin(struct fl__replica_history *history, const struct fl__sim_build *build);
/* Perhaps gives the founders of the first cluster different programs. */
void fl__rollouts_draw_founders(struct fl__replica_history *history);
/* A process starts. If its disk is empty, it may get an old program. */
void fl__rollouts_maybe_stray(const struct fl__replica_state *state);
/* The operator's next step. Sets life->deploy_at. */
void fl__rollouts_act(struct fl__replica_history *history);

#endif

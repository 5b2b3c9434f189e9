/* replica_releases.h - follows the releases of simulated replicas whose program changes.
 *
 * replica_builds.h has the programs, and replica_rollouts.h the operator who deploys them. replica_prices.h
 * has the rule `rewrite`, and replica_reruns.h the rule `rerun`. These are the others:
 *
 *   build     From level 19 on, only one build runs in a release, however harmless an edit is. The first
 *             release has the build of a majority. Level 19 begins only after all data members had one build.
 *   void      A switch voids no write that a caller has seen.
 *   innocent  A program that ends soon after each start makes no member stop at an entry.
 *
 * A changed setting would give another price to each write that the member's checkpoint has at its start. So
 * the rule `rewrite` forbids that process to run such a write. */
#ifndef FL_SIM_MACHINES_REPLICA_RELEASES_H
#define FL_SIM_MACHINES_REPLICA_RELEASES_H

#include "sim/machines/replica_builds.h"
#include "sim/machines/replica_rollouts.h"
#include "sim/nodes/life.h"

struct fl__dispatcher;
struct fl_command;

/* What outlives the processes of one node. */
struct fl__deployment {
    const struct fl__sim_build *build; /* Of the next process. */
    struct fl__dispatcher *dispatcher; /* Of the running one. */
    struct fl_crash_record record;
    fl_time_us stop_by;      /* 0: no stop is under way. */
    uint32_t codes;          /* The builds that it has ever run, as bits. */
    uint32_t upgraded_codes; /* Those that it has run with the new version of Fairlead. */
    uint32_t needed_version; /* The process has stopped at an entry that needs this version; 0: it has not. */
    fl_index setting_until;  /* The process has another setting for the writes up to this entry. */
    fl_index accepted;       /* The operator has last left a file for the cut at this entry; 0: never. */
    bool has_stood_by;
    uint32_t ends_left; /* So many processes end soon after their start, */
    fl_index ends_at;   /* when they have reached this entry. */
    uint64_t
        end_mark; /* The crash mark at such an end. Closing a node clears it, which a real end does not. */
};

#define FL__SIM_RELEASES_MAX 64

struct fl__sim_release {
    fl_index opened, base;
    const struct fl__sim_build *build; /* The first program that has run it; NULL: none has. */
};

struct fl__replica_releases {
    struct fl__chance chance;
    struct fl__sim_builds builds;
    struct fl__rollout rollout;
    struct fl__deployment hosts[FL__LIFE_NODES_MAX];
    /* The releases in the present log, the oldest first. */
    struct fl__sim_release served[FL__SIM_RELEASES_MAX];
    uint32_t served_count;
    fl_index narrowed_at; /* The first record at level 19 that names exactly one build; 0: there is none. */
    fl_index void_until;  /* The history has been rid of the void writes up to here. */
    const struct fl__sim_build *outdated; /* Its version is too low for the writes of a cut; or NULL. */
    bool has_accepted;                    /* An operator has used `skip --accept` in this run. */
    bool is_restored, damages_checkpoints;
};

void fl__releases_draw(struct fl__replica_history *history);
/* A process starts: gives it its build. */
void fl__releases_start(struct fl__replica_state *state);
void fl__releases_fill_options(const struct fl__replica_state *state, struct fl__dispatcher *dispatcher,
                               struct fl_node_options *options);
void fl__releases_open(const struct fl__replica_state *state, const struct fl_node *node);
/* A command or a timer takes the state to its next position, also in a run without releases. */
void fl__releases_run_write(struct fl__replica_state *state, const struct fl_command *command);
void fl__releases_note_applied(const struct fl__replica_state *state, fl_index index);
/* Before any rule looks at the process, also in a run without releases. */
void fl__releases_check(struct fl__replica_state *state);
void fl__releases_stop(const struct fl__replica_state *state);
/* A cluster is restored, with one build on all members. After a restore to an entry, that is the build which
 * has served there. */
void fl__releases_restore(struct fl__replica_history *history);
/* fl_node_skip() for every simulated operator: the rule `rewrite` must know of each accepted cut. */
bool fl__releases_skip(struct fl__replica_history *history, struct fl_node *node, fl_index index,
                       enum fl_skip how);
/* Whether the cluster is at level 19, and its record names exactly one build. */
bool fl__releases_have_one_build(const struct fl__replica_history *history);

#endif

/* replica_releases.h - an operator who deploys new builds of a simulated replica's program.
 *
 * A build has an edited comment, a refactored checksum, another logic, or a load() that fails. The operator
 * restarts the members one by one or all at once, and may roll back halfway. A calm run has no other faults.
 * replica_prices.h has the rule `rewrite`. These are the others:
 *
 *   verdict   No build counts as changed while it is compatible with all that may have served. Such a build
 *             stands by only after a fault, or if a member's history has no write to try it on.
 *   void      A switch voids no write that a caller has seen.
 *   innocent  A program that ends soon after each start makes no member stop at an entry.
 *   operator  In a calm run, each restarted member passes the probe. No cut needs the operator there, unless
 *             all old members were killed, or changed logic has run writes unnoticed.
 *   release   After the faults, the last rollout ends, and all members with a sound disk serve. The operator
 *             helps only if a member reports a cut: with the build that it names, or by accepting the cut. */
#ifndef FL_SIM_MACHINES_REPLICA_RELEASES_H
#define FL_SIM_MACHINES_REPLICA_RELEASES_H

#include "sim/machines/replica_prices.h"
#include "sim/nodes/life.h"

struct fl__dispatcher;
struct fl__replica_history;

struct fl__sim_build {
    char source[4], name[4];
    char label[16]; /* The hash by which members name it. */
    uint32_t logic;
    uint32_t layout; /* Of its checksum. */
    bool cannot_load;
    bool was_blind;     /* It has started on a member without evidence. */
    bool has_passed;    /* Its trial, on some member. */
    bool is_compatible; /* By the rule `verdict`. */
};

/* What outlives the processes of one node. */
struct fl__deployment {
    struct fl__sim_build *build;       /* Of the next process. */
    struct fl__dispatcher *dispatcher; /* Of the running one. */
    struct fl_crash_record record;
    fl_time_us stop_by; /* 0: no stop is under way. */
    uint64_t damaged;   /* A hash of the checkpoint after the last damage. */
    bool has_evidence;  /* The history on its disk shows that the running build has another logic. */
    bool has_writes;    /* That history has a write on which a trial can try the build. */
    bool was_judged;    /* The configuration on its disk lists that build. */
    bool has_stood_by;
    fl_index opened;         /* The entry that has begun the release on its disk. */
    fl_index evidence_since; /* The entry that had begun the release when has_evidence was set. */
    uint32_t ends_left;      /* So many processes end soon after their start, */
    fl_index ends_at;        /* when they have reached this entry. */
    uint64_t
        end_mark; /* The crash mark at such an end. Closing a node clears it, which a real end does not. */
};

#define FL__SIM_RELEASES_MAX 64

struct fl__sim_release {
    fl_index opened, base;
    struct fl__sim_build *build; /* Its first one. */
};

struct fl__replica_releases {
    struct fl__chance chance;
    struct fl__sim_build builds[FL__LOGICS_MAX - 1], *target, *previous;
    struct fl__deployment hosts[FL__LIFE_NODES_MAX];
    uint32_t build_count;
    uint64_t inherited; /* The position of the backup. Rollouts begin once a caller has seen a later one. */
    const struct fl__sim_build *serving; /* The first build of the latest release. */
    fl_index opened;                     /* The entry that has begun that release. */
    /* The releases in the present log, the oldest first. */
    struct fl__sim_release served[FL__SIM_RELEASES_MAX];
    uint32_t served_count;
    uint32_t restarts_left; /* Until the rollback. */
    uint32_t rescue_count;  /* Since the end of the faults. */
    fl_index void_until;    /* The history has been rid of the void writes up to here. */
    bool lacked_proof;      /* A compatible build has stood by, because no trial was possible. */
    bool has_accepted;      /* An operator has used FL_SKIP_ACCEPT in this run. */
    bool has_fingerprints;  /* The program is like a binding: see fl_output_set_fingerprint(). */
    bool is_named, damages_checkpoints, may_need_operator;
    bool is_rolling, is_clean; /* The present rollout. */
    fl_time_us stepped_at, pause_us;
    fl_time_us uncut_at; /* No member reported a cut then, or the operator acted. */
};

void fl__releases_draw(struct fl__replica_history *history);
/* A process starts: gives it its build. */
void fl__releases_start(struct fl__replica_state *state);
void fl__releases_fill_options(const struct fl__replica_state *state, struct fl__dispatcher *dispatcher,
                               struct fl_node_options *options);
void fl__releases_open(const struct fl__replica_state *state);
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
/* The operator's next step. Sets life->deploy_at. */
void fl__releases_act(struct fl__replica_history *history);

#endif

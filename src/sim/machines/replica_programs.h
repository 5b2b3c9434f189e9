/* replica_programs.h - the imperfect programs of simulated replicas, and what must become of them.
 *
 * Each process runs a build of the application with one of three versions. A command needs a version, and
 * apply() refuses it while `lowest_version` is lower. After a rollback, a build may meet a command that it
 * does not know. It then fails, or ignores the command. Some runs also have one of the flaws below.
 *
 * A flaw never touches the user's state. It sets a mark beside it, which snapshots, checksums and results
 * carry. So the rules of replica_history.h hold in all runs, and the simulator knows which state is wrong.
 *
 *   alarm    No member reports other results or another state, unless some state or result is wrong. No
 *            member stops for that reason if its own state never was wrong, and that of a majority neither;
 *            but members that have not seen a digest count as if they had matched it.
 *   replay   If a strict member goes wrong at a command whose result it has checked in an earlier process,
 *            that state gives no result, and no member loads it.
 *   version  `lowest_version` never exceeds the highest version that a member has run.
 *   record   The log gets a digest of each result that a caller has got in peace.
 *   silent   If states differ in the end, a member reports it. A majority makes them equal, if it can. */
#ifndef FL_SIM_MACHINES_REPLICA_PROGRAMS_H
#define FL_SIM_MACHINES_REPLICA_PROGRAMS_H

#include <fairlead/replica.h>

#include "host/node/fatal_state.h"
#include "sim/nodes/life.h"

#define FL__PROGRAM_VERSION_MAX 2

enum fl__flaw {
    FL__FLAW_NONE,
    FL__FLAW_NOISE,   /* Results differ between processes, as with a clock in them. States do not. */
    FL__FLAW_REPLAY,  /* Some builds go wrong, but only where the rule `replay` applies. */
    FL__FLAW_RELEASE, /* Some builds go wrong at commands that were applied before. */
    FL__FLAW_MEMBER,  /* One member goes wrong at any command. */
};

enum fl__taint { FL__TAINT_NONE, FL__TAINT_WRONG, FL__TAINT_FORBIDDEN /* By the rule `replay`. */ };

/* What outlives the processes of one node. */
struct fl__replica_host {
    fl_id id;
    struct fl__agreement agreement; /* As in the crash file of that member. */
    fl_index reached;               /* The last entry that it has applied. */
    uint32_t version_max;
    bool needs_fix; /* Its next process has the newest version, and no flaw. */
};

/* Of a run. Versions count from that of the user's application. */
struct fl__replica_programs {
    struct fl_sim_life *life;
    struct fl__chance chance;
    enum fl__flaw flaw;
    uint32_t flaw_chance; /* At each command, in a thousand. */
    bool is_strict, is_compared, summarizes;
    bool hides_flaw; /* Results do not show it. */
    bool has_versions, has_new_commands, ignores_new_commands, keeps_old_member;
    bool may_spoil, is_spoiled; /* A state is wrong where no rule forbids it. */
    /* Since then, a member has missed entries, and their digests, by a snapshot. */
    bool lacks_informant;
    uint32_t version_allowed; /* By the rule `version`. */
    struct fl__replica_host hosts[FL__LIFE_NODES_MAX];
};

/* Of a process. */
struct fl__replica_program {
    uint32_t version;
    uint8_t noise;
    bool is_faulty, summarizes;
    bool is_passing; /* The operator soon upgrades it, or rolls it back if it has the newest version. */
    bool was_wrong, is_too_old;
    uint64_t checked; /* The commands up to this position fall under the rule `replay`. */
    /* These two belong to the state. */
    uint8_t taint;  /* enum fl__taint */
    uint8_t newest; /* The highest version that one of its commands needs. */
};

/* After the run's other faults are drawn. Sets the wrapper's options. */
void fl__replica_programs_draw(struct fl__replica_programs *programs, struct fl_sim_life *life,
                               struct fl_application *wrapper);
/* The build for a process that starts. `is_first`: no command was applied yet. */
struct fl__replica_program fl__replica_programs_start(struct fl__replica_programs *programs,
                                                      const struct fl__life_node *member, bool is_first);
/* The node is about to apply entries with its present members. */
void fl__replica_programs_see_members(struct fl__replica_programs *programs, const struct fl_node *node);

/* The command at `position` needs `version`. False: the program cannot apply it. */
bool fl__replica_program_apply(struct fl__replica_programs *programs, struct fl__replica_program *program,
                               struct fl__life_node *member, uint64_t position, uint32_t version,
                               bool is_replay);
/* The state has its taint from a flaw or from a snapshot. */
void fl__replica_program_note_taint(struct fl__replica_programs *programs,
                                    struct fl__replica_program *program, struct fl__life_node *member);
/* The text of the first false alarm of this process's node; NULL: there is none. */
const char *fl__replica_program_find_alarm(const struct fl__replica_programs *programs,
                                           const struct fl__replica_program *program,
                                           const struct fl__life_node *member);

#endif

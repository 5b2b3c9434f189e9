/* replica_history.h - wraps the application of simulated replicas, and checks their calls against the order
 * in which commands were applied.
 *
 * Each command and query carries the number of its call, which the wrapper strips. The wrapper counts the
 * commands and runs of timer() that a state holds, and saves that position before the application's bytes.
 * The first member that reaches a position records its call and its result. These are the rules, by the names
 * that failures have:
 *
 *   once      No command is applied twice, and one that has succeeded is applied.
 *   order     No command is applied after a later one of its process, even if it has ended as unknown.
 *   definite  A command with a definite error is never applied.
 *   done      Each call ends once, and with its own result, unless some member has lost those of its pack.
 *   stale     A read sees each position that a call had returned before the read began.
 *   result    All members, and all replays, apply the same call at a position, and get the same result.
 *   state     They have the same checksum, or canonical bytes, there. Queries and views keep them.
 *   snapshot  load() takes all that save() wrote, and gives the same state.
 *   residue   In some runs load() keeps a part of the old state. No call, timer or file uses that state.
 *   ruined    After a failed pack or load(), the state is not used until load() has replaced it.
 *   nested    No callback, and no `done`, runs within another. Only a view is saved meanwhile. */
#ifndef FL_SIM_MACHINES_REPLICA_HISTORY_H
#define FL_SIM_MACHINES_REPLICA_HISTORY_H

#include "replica/stream.h"
#include "sim/common/rules.h"
#include "sim/machines/replica_coordination.h"
#include "sim/machines/replica_deadlines.h"
#include "sim/machines/replica_programs.h"
#include "sim/machines/replica_releases.h"

struct fl__replica_position {
    const struct fl__replica_call *call; /* NULL: timer() has run. */
    fl_index index;
    uint64_t time_us;
    uint64_t deadline_us;   /* The state's, after it. */
    fl_time_us returned_at; /* When a call first returned this position or a later one. */
    fl_index record;        /* The entry with a digest of its result; 0: none has one. */
    uint64_t state_hash;    /* 0: no state was compared here yet. */
    bool is_result_lost;    /* On some member. */
    bool is_accepted;       /* The operator has let another logic replay it. */
};

struct fl__replica_history {
    struct fl_sim_life *life;
    const struct fl_sim_replica *user;
    struct fl__chance chance;
    struct fl__replica_programs programs;
    struct fl__replica_releases releases;
    struct fl__replica_prices prices;
    struct fl__replica_coordination coordination;
    struct fl__replica_deadlines deadlines;
    struct fl_application wrapper; /* Its `state` is a struct fl__replica_state. */
    uint32_t failure_chance;       /* Of save() and take_view(), in a thousand. */
    uint32_t pack_failure_chance;  /* After each command. */
    uint32_t load_failure_chance;
    uint32_t residue_chance;                                  /* That load() keeps a part of the old state. */
    uint32_t result_loss_chance;                              /* That memory runs out for a result. */
    void (*take_time)(const struct fl__replica_state *state); /* Within each callback; may be NULL. */
    struct fl__replica_call **calls;
    size_t call_count, call_capacity;
    struct fl__replica_position *positions; /* From 0, which is the empty state. */
    size_t position_count, position_capacity;
    uint64_t returned; /* The highest position that a call has returned. */
};

/* Of a process, or a view of that. */
struct fl__replica_state {
    struct fl__replica_history *history;
    struct fl__life_node *member;
    void *owner;
    void *inner; /* The application's. */
    struct fl__replica_program program;
    struct fl__replica_observer observer;
    struct fl__process_deadlines deadlines;
    struct fl__sim_build *build; /* NULL: the run has no releases. */
    uint32_t prices;             /* See replica_prices.h. */
    uint64_t position;
    size_t first_call;                      /* Its number names this process. SIZE_MAX: none was made. */
    const struct fl__replica_state *origin; /* Of a view. */
    uint32_t callback_count;                /* Those that run now. */
    bool is_blind;    /* Its unnamed build awaits admission, and no trial could judge it here. */
    bool may_fail;    /* The replica has opened. */
    bool has_residue; /* load() has kept something, which the checksum and the saved bytes show. */
    bool is_ruined;   /* It holds a part of a pack or a snapshot that has failed. */
};

struct fl__replica_call {
    void *owner;
    size_t first_call;   /* Of its process. */
    size_t last_applied; /* In a process's first call: the latest of its calls that was applied. */
    fl_time_us deadline;
    uint32_t version;                      /* That its command needs. */
    uint64_t returned;                     /* The history's, when the call began. */
    uint64_t position;                     /* After its command, or where its query ran. */
    uint64_t awaited;                      /* Its query answers "not yet" before this position. */
    uint64_t result_hash;                  /* Of what the application wrote there. */
    struct fl__query_clocks earlier_query; /* The last one on any member before the call began. */
    bool is_read, is_of_peace, is_accepted, is_applied, is_applied_by_caller, is_done, is_refused;
    bool is_local, is_waiting, fails_in_query;
};

/* False: the application lacks a callback, and the run has failed. */
bool fl__replica_history_accepts(struct fl_sim_life *life, const struct fl_sim_replica *user);
void fl__replica_history_init(struct fl__replica_history *history, struct fl_sim_life *life,
                              const struct fl_sim_replica *user);
void fl__replica_history_release(struct fl__replica_history *history);
/* Forgets the commands after this entry. */
void fl__replica_history_truncate(struct fl__replica_history *history, fl_index index);
/* The entry `record` has a digest of the results of the entry `index`. */
void fl__replica_history_note_record(struct fl__replica_history *history, fl_index index, fl_index record);
/* The last position with a digest in an entry up to `record`, from `position` down; 0: there is none. */
uint64_t fl__replica_history_find_recorded(const struct fl__replica_history *history, uint64_t position,
                                           fl_index record);
void fl__replica_state_init(struct fl__replica_state *state, struct fl__replica_history *history, uint32_t n);
void fl__replica_state_release(struct fl__replica_state *state);
/* Compares it with the other states that were seen at its position. */
void fl__replica_state_compare(const struct fl__replica_state *state);
/* The run fails; `what` follows the member's name. */
/* At the end of a run. `told` is the position of the last result that its process gave a caller in peace. */
void fl__replica_state_check_final(const struct fl__replica_state *state, uint64_t told);
void fl__replica_state_fail(const struct fl__replica_state *state, enum fl__rule rule, const char *what);

/* Draws a command or a query, and writes it to *out, with padding that the wrapper strips. */
struct fl__replica_call *fl__replica_call_begin(struct fl__replica_state *state, bool is_read,
                                                size_t padding_size, struct fl_output *out);
void fl__replica_call_end(struct fl__replica_state *state, struct fl__replica_call *call, int outcome,
                          struct fl_io_buffer result);

#endif

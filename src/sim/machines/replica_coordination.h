/* replica_coordination.h - draws and checks the timers, waiting reads, local reads and status of simulated
 * replicas. These are the rules, by the names that failures have:
 *
 *   timer    timer() runs only when the deadline has passed, and moves that deadline. In peace each deadline
 *            fires, and few entries are written in vain. Each run is a
 *            position of the history, so the rule `result` checks that all members use the same entry.
 *            After a skip, the leader appends none for the same deadline.
 *            replica_deadlines.h has a further rule for timers.
 *   missed   When the applier sleeps, each waiting read has run on the state, unless that is hidden.
 *   visible  A local or waiting read sees no state that is quarantined, in doubt, or older than one that its
 *            process has shown or started with.
 *   age      The state of such a read has all that a call had returned more than `age_us` ago.
 *   clock    The time of a query is not behind its state. Within the term of that state, it is not ahead of
 *            a later query of its process, or of a command that is called later. Its date differs from its
 *            time by as much as that of a command in the next entry.
 *   status   `change` rises with each change. A term has one leader, whom all members name in peace. */
#ifndef FL_SIM_MACHINES_REPLICA_COORDINATION_H
#define FL_SIM_MACHINES_REPLICA_COORDINATION_H

#include "host/node/roster.h"
#include "replica/dispatcher.h"
#include "sim/nodes/life.h"

#define FL__KNOWN_TERMS 64

struct fl__replica_call;
struct fl__replica_history;
struct fl__replica_state;

/* The clocks that a query has seen, and the last entry of its state. Term 0: unknown. */
struct fl__query_clocks {
    fl_index index;
    fl_term term;
    uint64_t time_us, wall_us;
};

/* Of a run. */
struct fl__replica_coordination {
    struct fl__chance chance;
    uint32_t local_chance, wait_chance; /* Of a read, in a thousand. */
    bool has_timers;
    /* After that position, later deadlines are hidden, so that a periodic timer lets the run end. */
    uint64_t timers_end_us, timers_end_position;
    uint32_t vain_timer_count;  /* Timer's entries in peace since the last position. */
    struct fl__skip timer_skip; /* The last skip of a timer's entry that names a build. */
    uint64_t skipped_until_us;  /* A deadline up to this time may stay, because its timer was skipped. */
    fl_time_us lags_since, looked_at;
    struct fl__query_clocks last_query;
    struct {
        fl_term term;
        const struct fl__life_node *member;
    } leaders[FL__KNOWN_TERMS]; /* By the term, modulo their number. */
};

/* What the simulator has seen of one process. */
struct fl__replica_observer {
    const struct fl__dispatcher *dispatcher;
    struct fl_replica_status status;
    fl_time_us served_until; /* On the process's clock. */
    fl_time_us work_at;      /* When the applier began its present work, on the world's clock, */
    bool was_distrusted;     /* and whether the state was quarantined or in doubt then. */
    bool is_applier_idle;    /* It has found no work, and was not woken since. */
    bool must_catch_up;      /* It has started with an empty log, and has not been ready since. */
    uint64_t least_position; /* By the rule `visible`. */
    uint32_t waiting_count;  /* These reads may never end, so they are not in the member's call_count. */
    uint64_t waiting_seen;   /* The sum of the positions at which they last ran. */
    struct fl__query_clocks last_query;
};

void fl__coordination_draw(struct fl__replica_history *history);
/* Makes a new read local or waiting, or neither, and returns its kind. */
enum fl__call_kind fl__coordination_draw_read(struct fl__replica_history *history,
                                              struct fl__replica_call *call);

/* The process has opened its node. */
void fl__coordination_open(struct fl__replica_state *state, const struct fl_node *node);
/* Before each piece of the applier's work. */
void fl__coordination_begin_work(struct fl__replica_state *state);
/* Checks the state that a query sees, and notes that in the call. */
void fl__coordination_check_query(struct fl__replica_state *state, struct fl__replica_call *call,
                                  const struct fl_command *query, bool must_wait);
/* The call's command is applied for the first time. */
void fl__coordination_check_command(const struct fl__replica_state *state,
                                    const struct fl__replica_call *call, const struct fl_command *command);
/* `done` runs for the call. True: it may fail before its deadline, because the member does not serve. */
bool fl__coordination_end_call(struct fl__replica_state *state, const struct fl__replica_call *call,
                               int outcome);
/* After each turn of an actor. */
void fl__coordination_check_process(struct fl__replica_state *state);
/* The log has this timer's entry. */
void fl__coordination_check_timer_entry(struct fl__replica_history *history);
/* Few entries are timers, so in some runs no other entry may be drawn as fatal. */
bool fl__coordination_may_be_fatal(const struct fl__replica_history *history, const struct fl_entry *entry);
/* This entry of the batch has no data, so it may be a skipped timer. */
void fl__coordination_note_skip(struct fl__replica_history *history, const struct fl_batch *batch,
                                uint32_t place);
/* The members agree, and no call is open. Whether this member's timers and status have come to rest too. */
bool fl__coordination_is_settled(struct fl__replica_state *state);

#endif

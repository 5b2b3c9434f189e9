/* replica_deadlines.h - gives some simulated replicas another next_timer(), and checks that they notice.
 *
 * A changed program returns an earlier time for a deadline that had passed at the state's last command. Such
 * a deadline is due at each later entry, so all programs run the same timers, and replica_history.h still
 * holds. With releases, each logic has its own deadlines. Otherwise some processes have other deadlines.
 *
 *   deadline  A process goes on after a timer only if it had the deadline that the log has for that timer, or
 *             has reported the difference. With releases, a strict process also needs an operator's consent.
 *             In peace, each overtaken timer gets its record. */
#ifndef FL_SIM_MACHINES_REPLICA_DEADLINES_H
#define FL_SIM_MACHINES_REPLICA_DEADLINES_H

#include <fairlead/node.h>

#include "sim/common/chance.h"

struct fl__pack_head;
struct fl__replica_history;
struct fl__replica_state;

/* A timer's entry. The deadline is that of its record, or else the entry's own. */
struct fl__logged_deadline {
    fl_index index;
    bool is_recorded;
    uint64_t deadline_us;
};

/* Of a run. */
struct fl__replica_deadlines {
    struct fl__chance chance;
    bool have_changes;
    struct fl__logged_deadline *logged; /* In the order of the log. */
    size_t count, capacity;
};

/* Of a process. */
struct fl__process_deadlines {
    uint64_t earlier_us; /* What its program subtracts from a deadline that has passed. */
    fl_index fired_at;   /* The last entry at which timer() has run; 0: there is nothing to check. */
    uint64_t fired_us;   /* The deadline there. */
};

void fl__deadlines_draw(struct fl__replica_history *history); /* After the run's fatal entries are drawn. */
void fl__deadlines_open(struct fl__replica_state *state);     /* The process has opened its node. */
/* What the program of this process returns, if the user's next_timer() returns `deadline_us`. */
uint64_t fl__deadlines_change(const struct fl__replica_state *state, uint64_t deadline_us);
/* The log has this entry, whose head has a deadline. */
void fl__deadlines_note_entry(struct fl__replica_history *history, const struct fl_entry *entry,
                              const struct fl__pack_head *head);
/* timer() begins at the entry `index`. This checks the process's previous timer. */
void fl__deadlines_note_timer(struct fl__replica_state *state, fl_index index, uint64_t deadline_us);
/* Checks the last timer of a process that awaits no record. */
void fl__deadlines_check(const struct fl__replica_state *state);

#endif

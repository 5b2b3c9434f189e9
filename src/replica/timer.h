/* timer.h - runs the application's timer() at the same entry on all members.
 *
 * The state names its next deadline. When the log's clock has passed it, the leader appends a timer's entry.
 *
 *   T1  The deadline follows from the state alone, so a failover, a snapshot or a restore loses none.
 *   T2  A timer's entry calls timer() only if the deadline has passed at that entry. So an early or repeated
 *       entry changes nothing, and the leader needs no session for it.
 *   T3  A deadline that timer() leaves in the past gets one entry in each pause.
 *   T4  An entry with an unknown outcome is not repeated until the state has reached it. Otherwise a slow
 *       callback on the leader would cause one entry in each request time-out.
 *   T5  After a timer's entry was skipped, the leader appends no other while the deadline stays the same and
 *       a member is known to run the build that wrote it. This rule changes the meaning of no entry.
 *   T6  An invalid deadline counts as none, because a write may have made it invalid after the leader looked.
 *   T7  From level 18 on, the log has the leader's deadline for each timer's entry, and members compare their
 *       own deadline with it: see deadline_check.h.
 *   T8  Older entries lack that deadline, so a member can notice only one difference. It stops at a timer's
 *       entry if its deadline was already invalid where the leader found a valid one. Below level 17 the
 *       entry does not say where the leader looked, so an invalid deadline always stops the member.
 *   T9  A witness knows no deadline. While it leads, each ready member proposes these entries in its place.
 *       By T2, only the first entry for a deadline calls timer(). It may be late by about a heartbeat
 *       interval. */
#ifndef FL_REPLICA_TIMER_H
#define FL_REPLICA_TIMER_H

#include <fairlead/node.h>

#include "replica/sessions.h"

struct fl__dispatcher;

#define FL__NO_TIMER UINT64_MAX /* As a deadline: no timer is set. */

/* What the applier has found in the state, and the engine needs to propose a timer's entry. */
struct fl__timer_due {
    uint64_t time_us;     /* When the next timer's entry is due, on the log's clock; or FL__NO_TIMER. */
    uint64_t deadline_us; /* From next_timer(). During a pause (T3) it is earlier than `time_us`. */
    struct fl__fired_timer unrecorded;
    struct fl__skipped_timer skipped;
    fl_index index; /* The last entry of the state that has this deadline. */
    bool is_held;   /* The option holds_timer has asked the leader to wait. */
};

struct fl__replica_timer {
    uint64_t build; /* For T5 and T7: the option `build`, or else the executable. It is not 0. */
    bool (*holds_timer)(void *state); /* The option; may be NULL. */

    /* The engine's. */
    struct fl_request request;
    uint8_t entry[FL__PACK_HEAD_SIZE];
    /* The node takes proposals. A leader whose results are in doubt is ready too, because the other members
     * still serve, and T2 protects them from a wrong deadline. */
    bool is_ready;
    bool is_sent;
    fl_time_us retry_at;
    fl_index awaited; /* T4: an entry with an unknown outcome may be as late as this one; 0: there is none. */

    /* The applier's. */
    uint64_t paused_until_us; /* See T3. On the log's clock. */
    bool has_named_overdue, has_named_difference;
    /* For T8: the batch's next timer entry, and the entry that it names. */
    fl_index next_entry, next_found_at;

    /* Under the lock. */
    struct fl__timer_due due;
};

/* The applier, without the lock. The first applies an entry if it is a timer's, and may set the failure of
 * the sessions. The second returns the next value of `due`. */
void fl__timer_apply(struct fl__dispatcher *dispatcher, const struct fl_batch *batch, uint32_t place,
                     struct fl_io_buffer bytes);
struct fl__timer_due fl__timer_find_due(struct fl__dispatcher *dispatcher);

/* The engine, without the lock. Returns the time until the next call is needed. */
fl_time_us fl__timer_turn(struct fl__dispatcher *dispatcher, const struct fl__timer_due *due);
void fl__timer_answer(struct fl__dispatcher *dispatcher, int outcome);

/* These assert the invariants: the first on the engine, with the lock, and the second on the worker. */
void fl__timer_check(const struct fl__dispatcher *dispatcher);
void fl__timer_check_state(const struct fl__dispatcher *dispatcher);

#endif

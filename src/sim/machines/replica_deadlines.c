/* replica_deadlines.c - changed deadlines of simulated replicas: see replica_deadlines.h. */
#include "sim/machines/replica_deadlines.h"

#include "base/array.h"
#include "host/common/limits.h"
#include "sim/common/marks.h"
#include "sim/machines/replica_history.h"

/* Most runs with skips keep their deadlines, because only those runs can check a suspension. */
void fl__deadlines_draw(struct fl__replica_history *history)
{
    struct fl__replica_deadlines *deadlines = &history->deadlines;
    deadlines->chance = fl__chance_begin(history->life->plan.seed, FL__STREAM_DEADLINES);
    deadlines->have_changes = fl__chance_is(&deadlines->chance, history->life->fatal_entries ? 200 : 500);
}

void fl__deadlines_open(struct fl__replica_state *state)
{
    struct fl__replica_history *history = state->history;
    if (history->deadlines.have_changes)
        state->deadlines.earlier_us =
            state->build ? state->build->logic : fl__chance_below(&history->deadlines.chance, 2);
}

uint64_t fl__deadlines_change(const struct fl__replica_state *state, uint64_t deadline_us)
{
    const struct fl__replica_history *history = state->history;
    if (state->position >= history->position_count)
        return deadline_us; /* The history itself asks, before it adds this position. */
    const bool has_passed = deadline_us <= history->positions[state->position].time_us;
    const uint64_t earlier_us = state->deadlines.earlier_us;
    return has_passed && deadline_us >= earlier_us ? deadline_us - earlier_us : deadline_us;
}

/* NULL: the entry has no deadline, or a restore has ended the simulator's view of the log. */
static struct fl__logged_deadline *find_logged(const struct fl__replica_deadlines *deadlines, fl_index index)
{
    for (size_t k = deadlines->count; k > 0 && deadlines->logged[k - 1].index >= index; k--)
        if (deadlines->logged[k - 1].index == index)
            return &deadlines->logged[k - 1];
    return NULL;
}

void fl__deadlines_note_entry(struct fl__replica_history *history, const struct fl_entry *entry,
                              const struct fl__pack_head *head)
{
    struct fl__replica_deadlines *deadlines = &history->deadlines;
    if (head->kind == FL__PACK_TIMER) {
        if (!FL__ARRAY_RESERVE(deadlines->logged, deadlines->capacity, deadlines->count + 1, 64))
            fl_panic(__FILE__, __LINE__, "out of memory");
        deadlines->logged[deadlines->count++] =
            (struct fl__logged_deadline){.index = entry->index, .deadline_us = head->deadline_us};
        return;
    }
    fl__mark(history->life->result, FL__MARK_TIMER_OVERTAKEN);
    struct fl__logged_deadline *timer = find_logged(deadlines, head->floor);
    if (timer && !timer->is_recorded) { /* Members ignore a second record. */
        timer->is_recorded = true;
        timer->deadline_us = head->deadline_us;
    }
}

void fl__deadlines_note_timer(struct fl__replica_state *state, fl_index index, uint64_t deadline_us)
{
    fl__deadlines_check(state);
    /* After a skip or a switch, the leader may have found its deadline in a state that no longer counts. */
    const bool is_void = index <= state->observer.dispatcher->sessions.check.last_void;
    state->deadlines.fired_at = is_void ? 0 : index;
    state->deadlines.fired_us = deadline_us;
}

void fl__deadlines_check(const struct fl__replica_state *state)
{
    const struct fl__replica_history *history = state->history;
    const struct fl__dispatcher *dispatcher = state->observer.dispatcher;
    const struct fl__process_deadlines *own = &state->deadlines;
    const struct fl__logged_deadline *logged = find_logged(&history->deadlines, own->fired_at);
    if (!logged || logged->deadline_us == own->fired_us)
        return;
    fl__mark(history->life->result, FL__MARK_DEADLINE_DIFFERED);
    fl__count_rule(history->life->result, FL__RULE_DEADLINE);
    const bool is_guarded = dispatcher->build.id != 0 && history->programs.is_strict;
    const bool is_accepted =
        history->releases.has_accepted && own->fired_at <= dispatcher->sessions.check.agreement.accepted;
    if (!dispatcher->timer.has_named_difference)
        fl__replica_state_fail(
            state, FL__RULE_DEADLINE,
            "next_timer() gives another deadline than the log has, and nothing reports that");
    else if (is_guarded && !fl__exempt_if(history->life->result, FL__EXEMPT_ACCEPTED, is_accepted))
        fl__replica_state_fail(state, FL__RULE_DEADLINE,
                               "a build with another deadline than the log has goes on");
}

/* replica_coordination.c - checks timers, waiting reads, local reads and the status: see
 * replica_coordination.h. */
#include "sim/machines/replica_coordination.h"

#include "host/node/host.h"
#include "host/node/reads.h"
#include "host/replication/batch.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/machines/replica_history.h"

#include <string.h>

#define CUT_OFF_TIMEOUTS 4 /* As fairlead/replica.h promises. */
#define FAILING_QUERY_EVERY 16
#define VAIN_TIMERS_MAX 8
#define LAST_TIMERS_US FL__SECOND /* After the last command. */
#define LAG_MAX_US (5 * FL__SECOND)

void fl__coordination_draw(struct fl__replica_history *history)
{
    struct fl__replica_coordination *coordination = &history->coordination;
    struct fl__chance *chance = &coordination->chance;
    *chance = fl__chance_begin(history->life->plan.seed, FL__STREAM_COORDINATION);
    coordination->has_timers = fl__chance_is(chance, 500) && history->user->application->timer;
    coordination->local_chance = fl__chance_is(chance, 500) ? 500 : 0;
    coordination->wait_chance = fl__chance_is(chance, 500) ? 300 : 0;
    coordination->timers_end_us = UINT64_MAX;
}

/* -------------------------------------------------------------------------------------------------- reads */

enum fl__call_kind fl__coordination_draw_read(struct fl__replica_history *history,
                                              struct fl__replica_call *call)
{
    struct fl__replica_coordination *coordination = &history->coordination;
    if (fl__chance_is(&coordination->chance, coordination->wait_chance))
        call->awaited = history->position_count - 1 + fl__chance_octave(&coordination->chance, 1, 16);
    call->is_local = fl__chance_is(&coordination->chance, coordination->local_chance);
    call->fails_in_query = history->result_loss_chance > 0 && history->life->fault_at != FL__NEVER &&
                           history->call_count % FAILING_QUERY_EVERY == 0;
    if (call->is_local)
        call->returned = 0;
    return call->is_local ? FL__LOCAL_CALL : FL__READ_CALL;
}

/* A member with an empty log must first catch up. */
void fl__coordination_open(struct fl__replica_state *state, const struct fl_node *node)
{
    const struct fl__replica_history *history = state->history;
    const fl_index commit = node->raft ? node->status.commit : node->found.commit;
    uint64_t position = commit == 0 ? history->returned : history->position_count - 1;
    while (commit > 0 && history->positions[position].index > commit)
        position--;
    state->observer.least_position = position;
    state->observer.must_catch_up = commit == 0;
    fl__deadlines_open(state);
}

static bool is_distrusted(const struct fl__replica_state *state)
{
    const struct fl_node *node = state->observer.dispatcher->node;
    return node && (node->machine_report.is_in_doubt || fl__node_is_set_aside(node));
}

void fl__coordination_begin_work(struct fl__replica_state *state)
{
    state->observer.is_applier_idle = false;
    state->observer.work_at = fl__life_now(state->history->life);
    state->observer.was_distrusted = is_distrusted(state);
}

/* A doubt may begin while a callback runs. A clock may be slow by a tenth, or stand still. */
static void check_unconfirmed(const struct fl__replica_state *state, uint64_t age_us)
{
    const struct fl__replica_history *history = state->history;
    const struct fl__replica_observer *observer = &state->observer;
    fl__count_rule(history->life->result, FL__RULE_VISIBLE);
    if (state->position < observer->least_position)
        fl__replica_state_fail(state, FL__RULE_VISIBLE,
                               "a read sees an older state than its process has had");
    if (observer->was_distrusted && is_distrusted(state))
        fl__replica_state_fail(state, FL__RULE_VISIBLE,
                               "a read sees a state that is quarantined or in doubt");
    if (state->position >= history->returned || age_us == UINT64_MAX)
        return;
    fl__mark(history->life->result, FL__MARK_READ_OUTDATED);
    fl__count_rule(history->life->result, FL__RULE_AGE);
    fl__exempt_if(history->life->result, FL__EXEMPT_SUSPENDED_CLOCK,
                  history->life->leader_faults.suspended_us > 0);
    const fl_time_us error_us = age_us / 9 + 2 + history->life->leader_faults.suspended_us;
    if (history->positions[state->position + 1].returned_at + age_us + error_us < observer->work_at)
        fl__replica_state_fail(state, FL__RULE_AGE, "a read misses a command that is older than its age_us");
}

/* 0: the member does not know. */
static fl_term term_at(const struct fl__replica_state *state, fl_index index)
{
    const struct fl_node *node = state->observer.dispatcher->node;
    return node && node->raft && index <= node->status.commit ? fl_raft_term_at(node->raft, index) : 0;
}

/* The node may have passed a later term's first entry, which the state's index does not show. */
static void check_query_clocks(struct fl__replica_state *state, const struct fl_command *query)
{
    struct fl__query_clocks *last = &state->observer.last_query;
    const struct fl_node *node = state->observer.dispatcher->node;
    const bool is_same_term = node && node->status.term == last->term;
    fl__count_rule(state->history->life->result, FL__RULE_CLOCK);
    if ((query->time_us < last->time_us &&
         !fl__exempt_if(state->history->life->result, FL__EXEMPT_OTHER_TERM, !is_same_term)) ||
        query->time_us < state->history->positions[state->position].time_us)
        fl__replica_state_fail(state, FL__RULE_CLOCK,
                               "a query's clock is behind an earlier query, or a command");
    *last =
        (struct fl__query_clocks){query->index, term_at(state, query->index), query->time_us, query->wall_us};
    state->history->coordination.last_query = *last;
}

void fl__coordination_check_command(const struct fl__replica_state *state,
                                    const struct fl__replica_call *call, const struct fl_command *command)
{
    const struct fl__query_clocks *query = &call->earlier_query;
    if (query->term == 0 || fl__exempt_if(state->history->life->result, FL__EXEMPT_OTHER_TERM,
                                          query->term != term_at(state, command->index)))
        return;
    if (command->time_us < query->time_us)
        fl__replica_state_fail(state, FL__RULE_CLOCK,
                               "a query's time is ahead of a command that was called later");
    if (command->index == query->index + 1 &&
        command->wall_us - command->time_us != query->wall_us - query->time_us)
        fl__replica_state_fail(state, FL__RULE_CLOCK, "a query's date does not fit that of the next command");
}

void fl__coordination_check_query(struct fl__replica_state *state, struct fl__replica_call *call,
                                  const struct fl_command *query, bool must_wait)
{
    struct fl__replica_observer *observer = &state->observer;
    /* A confirmed query runs again at once if another one in its pack has failed. */
    const bool is_repeated = query->age_us == 0 && call->position == state->position;
    if (call->is_local || (call->is_waiting && !is_repeated))
        check_unconfirmed(state, query->age_us);
    check_query_clocks(state, query);
    if (state->position > observer->least_position)
        observer->least_position = state->position;
    if (call->is_waiting) {
        observer->waiting_seen += state->position - call->position;
    } else if (must_wait) {
        call->is_waiting = true;
        state->member->call_count--;
        observer->waiting_count++;
        observer->waiting_seen += state->position;
    }
    call->position = state->position;
}

bool fl__coordination_end_call(struct fl__replica_state *state, const struct fl__replica_call *call,
                               int outcome)
{
    struct fl__replica_observer *observer = &state->observer;
    const struct fl_sim_life *life = state->history->life;
    if (outcome == FL_OK && call->position > observer->least_position)
        observer->least_position = call->position;
    if (!call->is_waiting) {
        state->member->call_count--;
        return false;
    }
    observer->waiting_count--;
    observer->waiting_seen -= call->position;
    if (outcome == FL_OK)
        fl__mark(life->result, FL__MARK_WAIT_ANSWERED);
    const struct fl_node *node = observer->dispatcher->node;
    const bool is_cut_off = node && !observer->status.is_ready &&
                            fl__dispatcher_now(observer->dispatcher) - observer->served_until >=
                                CUT_OFF_TIMEOUTS * node->options.election_timeout_us;
    if (is_cut_off && outcome == FL_EUNAVAILABLE)
        fl__mark(life->result, FL__MARK_WAIT_CUT_OFF);
    return is_cut_off;
}

/* No read has seen a later position than the state's, so the sum tells whether all have seen that one. */
static bool have_waiting_reads_run(const struct fl__replica_state *state)
{
    return state->observer.waiting_seen == state->observer.waiting_count * state->position;
}

/* ------------------------------------------------------------------------------------------------- status */

static void check_status(struct fl__replica_state *state)
{
    const struct fl_replica_status *now = &state->observer.dispatcher->status;
    struct fl_replica_status *seen = &state->observer.status;
    struct fl__replica_coordination *coordination = &state->history->coordination;
    const bool is_same = now->term == seen->term && now->is_leader == seen->is_leader &&
                         now->is_ready == seen->is_ready && now->is_removed == seen->is_removed &&
                         strcmp(now->leader, seen->leader) == 0;
    if (!is_same)
        fl__count_rule(state->history->life->result, FL__RULE_STATUS);
    if (now->change < seen->change + !is_same)
        fl__replica_state_fail(state, FL__RULE_STATUS, "the status has changed, and `change` has not risen");
    if (seen->is_ready)
        state->observer.served_until = fl__dispatcher_now(state->observer.dispatcher);
    *seen = *now;
    if (!now->is_leader)
        return;
    const size_t place = now->term % FL__KNOWN_TERMS;
    if (coordination->leaders[place].term == now->term &&
        coordination->leaders[place].member != state->member)
        fl__replica_state_fail(state, FL__RULE_STATUS, "two members report that they lead the same term");
    coordination->leaders[place].term = now->term;
    coordination->leaders[place].member = state->member;
}

void fl__coordination_check_process(struct fl__replica_state *state)
{
    struct fl__replica_observer *observer = &state->observer;
    check_status(state);
    if (observer->dispatcher->node && fl__reads_is_ready(observer->dispatcher->node))
        observer->must_catch_up = false;
    if (observer->must_catch_up && observer->dispatcher->queries.is_visible)
        fl__replica_state_fail(state, FL__RULE_VISIBLE,
                               "a new member shows its state before it has caught up");
    if (observer->is_applier_idle && observer->dispatcher->queries.is_visible &&
        !observer->dispatcher->sessions.failure[0] && !have_waiting_reads_run(state))
        fl__replica_state_fail(state, FL__RULE_MISSED,
                               "a waiting read has not run since the state has changed");
}

static bool names_leader(const struct fl__replica_state *state)
{
    const struct fl_sim_life *life = state->history->life;
    const struct fl_replica_status *status = &state->observer.status;
    const int leader = fl__life_leader(life);
    return leader >= 0 && status->is_ready && status->term == life->nodes[leader].node->status.term &&
           strcmp(status->leader, life->nodes[leader].name) == 0 &&
           status->is_leader == (state->member == &life->nodes[leader]);
}

/* --------------------------------------------------------------------------------------- timers and peace */

void fl__coordination_check_timer_entry(struct fl__replica_history *history)
{
    if (history->life->is_peace && ++history->coordination.vain_timer_count > VAIN_TIMERS_MAX)
        fl__life_fail(history->life, FL__RULE_TIMER,
                      "timer: the leader writes timer's entries while none is due");
}

bool fl__coordination_may_be_fatal(const struct fl__replica_history *history, const struct fl_entry *entry)
{
    struct fl__pack_head head;
    return !history->coordination.has_timers || fl__mix64(history->life->plan.seed) % 4 == 0 ||
           (fl__pack_get_head(entry->data, entry->size, &head) && head.kind == FL__PACK_TIMER);
}

void fl__coordination_note_skip(struct fl__replica_history *history, const struct fl_batch *batch,
                                uint32_t place)
{
    const struct fl_entry *entry = &batch->entries[place];
    const struct fl_io_buffer bytes = fl__batch_command(batch, place);
    struct fl__pack_head head;
    if (!fl__pack_get_head(bytes.data, bytes.size, &head) || head.kind != FL__PACK_TIMER)
        return;
    history->coordination.timer_skip.index = 0;
    history->coordination.skipped_until_us = entry->time_us;
    if (head.build != 0)
        history->coordination.timer_skip = *fl__roster_skip_of(&fl__batch_node(batch)->roster, entry->index);
}

static void check_suspension(const struct fl__replica_state *state)
{
    const struct fl__replica_history *history = state->history;
    const struct fl__skip *skip = &history->coordination.timer_skip;
    const struct fl__replica_position *end = history->positions + history->position_count, *at = end;
    while (skip->index != 0 && !history->programs.has_versions && at[-1].index > skip->index)
        at--;
    while (at < end && at->call && at->deadline_us == at[-1].deadline_us)
        at++;
    if (at < end && !at->call && at->index > skip->decided &&
        at[-1].deadline_us <= history->coordination.skipped_until_us)
        fl__replica_state_fail(state, FL__RULE_TIMER,
                               "a skipped timer is appended again for the same deadline");
}

/* Only the deadlines of future positions are hidden, because a leader may have found the present one. */
bool fl__coordination_is_settled(struct fl__replica_state *state)
{
    struct fl__replica_history *history = state->history;
    struct fl__replica_coordination *coordination = &history->coordination;
    const fl_time_us time = fl__life_now(history->life);
    if (coordination->timers_end_us == UINT64_MAX) {
        coordination->timers_end_position = history->position_count - 1;
        coordination->timers_end_us =
            history->positions[coordination->timers_end_position].time_us + LAST_TIMERS_US;
    }
    if (!history->deadlines.have_changes) /* Another deadline rightly ends a suspension. */
        check_suspension(state);
    const uint64_t deadline_us = coordination->has_timers ? history->wrapper.next_timer(state) : UINT64_MAX;
    const bool may_be_suspended =
        coordination->skipped_until_us != 0 && deadline_us <= coordination->skipped_until_us;
    const bool has_deadline =
        deadline_us <= coordination->timers_end_us &&
        !fl__exempt_if(history->life->result, FL__EXEMPT_SUSPENDED_TIMERS, may_be_suspended);
    const bool awaits_record = state->observer.dispatcher->sessions.unrecorded_timer.index != 0;
    if (!has_deadline && !awaits_record && names_leader(state) && have_waiting_reads_run(state)) {
        fl__deadlines_check(state);
        return true;
    }
    if (time - coordination->looked_at > LAG_MAX_US / 10) /* The members were busy meanwhile. */
        coordination->lags_since = time;
    coordination->looked_at = time;
    if (time - coordination->lags_since <= LAG_MAX_US)
        return false;
    if (awaits_record)
        fl__replica_state_fail(state, FL__RULE_DEADLINE,
                               "in peace, an overtaken timer gets no record of its deadline");
    else if (has_deadline)
        fl__replica_state_fail(state, FL__RULE_TIMER,
                               "a deadline has passed in peace, and timer() does not run");
    else if (!names_leader(state))
        fl__replica_state_fail(state, FL__RULE_STATUS, "in peace, the status does not name the leader");
    else
        fl__replica_state_fail(state, FL__RULE_MISSED, "in peace, a waiting read does not see the state");
    return false;
}

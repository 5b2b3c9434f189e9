/* timer.c - the deadlines of the state: see timer.h. */
#include "replica/timer.h"

#include "host/node/host.h"
#include "replica/deadline_check.h"
#include "replica/supervisor.h"

#include <inttypes.h>
#include <stdio.h>

#define PAUSE_US 100000u        /* After a refusal, or a timer() that has left its deadline in the past. */
#define WAIT_US_MAX 3600000000u /* A far deadline must not overflow the driver's clock. */

/* -------------------------------------------------------------------------------------------- the applier */

/* Calls next_timer(), and keeps track of the entry since which the deadline is invalid (T8). */
static uint64_t ask_deadline(struct fl__dispatcher *dispatcher)
{
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NEXT_TIMER);
    const uint64_t deadline_us = dispatcher->application.next_timer(dispatcher->application.state);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    if (deadline_us != FL__DEADLINE_INVALID)
        dispatcher->sessions.invalid_since = 0;
    else if (dispatcher->sessions.invalid_since == 0)
        dispatcher->sessions.invalid_since = dispatcher->sessions.applied;
    return deadline_us;
}

/* T3: after timer() has run. */
static void pause_if_overdue(struct fl__dispatcher *dispatcher, const struct fl_entry *entry)
{
    struct fl__replica_timer *timer = &dispatcher->timer;
    const uint64_t deadline_us = ask_deadline(dispatcher);
    const bool is_overdue = deadline_us <= entry->time_us;
    timer->paused_until_us = is_overdue ? entry->time_us + PAUSE_US : 0;
    fl__supervisor_note(dispatcher, FL__CALLBACK_TIMER,
                        is_overdue ? "next_timer() stays in the past, so timer() runs ten times a second"
                                   : NULL);
    if (!is_overdue || timer->has_named_overdue)
        return;
    timer->has_named_overdue = true;
    fl__say(&dispatcher->log, FL_LOG_WARN,
            "next_timer() returns %" PRIu64 " after timer() has run for the time %" PRIu64
            ", so timer() runs ten times a second. It should handle all that is due, and next_timer() should "
            "return a later time_us, or UINT64_MAX for none",
            deadline_us, entry->time_us);
}

/* T8, for a timer's entry from below level 18. The leader has found a valid deadline after the entry
 * `found_at`. */
static void check_old_entry(struct fl__sessions *sessions, const struct fl_entry *entry, fl_index found_at,
                            uint64_t deadline_us)
{
    if (deadline_us != FL__DEADLINE_INVALID)
        return;
    const bool names_finding = entry->level >= FL__LEVEL_RELEASES; /* Otherwise `found_at` means nothing. */
    /* A skip or a switch of release may have changed the state since the leader looked. */
    const bool saw_same_state = found_at > sessions->check.last_void;
    /* If the timer's entry directly follows `found_at`, the present deadline is the one at that entry. */
    const bool was_invalid = sessions->invalid_since <= found_at || found_at + 1 == entry->index;
    if (!names_finding || (saw_same_state && was_invalid))
        (void)snprintf(sessions->failure, sizeof sessions->failure,
                       "the entry runs a timer that the leader found due, but the deadline is invalid here");
}

static void run_timer(struct fl__dispatcher *dispatcher, const struct fl_entry *entry,
                      const struct fl__pack_head *head)
{
    const struct fl_application *application = &dispatcher->application;
    struct fl__sessions *sessions = &dispatcher->sessions;
    if (!application->timer) {
        (void)snprintf(sessions->failure, sizeof sessions->failure,
                       "the entry runs a timer, and this version of the program has no timer()");
        return;
    }
    if (sessions->unrecorded_timer.index != 0)
        return; /* L2 in deadline_check.h. The leader appends the record, and then another timer's entry. */
    const uint64_t deadline_us = ask_deadline(dispatcher);
    if (deadline_us == FL__DEADLINE_UNKNOWN)
        (void)snprintf(sessions->failure, sizeof sessions->failure,
                       "the entry runs a timer, and this member could not compute its deadline");
    else if (sessions->has_inputs)
        fl__deadline_check_timer(dispatcher, entry, head, deadline_us);
    else
        check_old_entry(sessions, entry, head->floor, deadline_us);
    if (fl__sessions_have_failed(sessions))
        return;
    if (deadline_us > entry->time_us)
        return; /* T2: the entry is early or repeated, or a write has moved the deadline. */
    const struct fl_command now = {.data = "",
                                   .time_us = entry->time_us,
                                   .wall_us = entry->wall_us,
                                   .seed = entry->seed,
                                   .index = entry->index,
                                   .lowest_version = sessions->lowest_version,
                                   .restored_us = entry->restored_us,
                                   .level = entry->level};
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_TIMER);
    const bool has_run = application->timer(application->state, &now);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    if (has_run)
        pause_if_overdue(dispatcher, entry);
    else
        (void)snprintf(sessions->failure, sizeof sessions->failure, "timer() returned false");
}

/* Whether the leader has found the deadline of the batch's next timer after the entry at this place. */
static bool is_named_by_timer(struct fl__replica_timer *timer, const struct fl_batch *batch, uint32_t place)
{
    const fl_index index = batch->entries[place].index;
    struct fl__pack_head head;
    if (place > 0 && index < timer->next_entry)
        return index == timer->next_found_at; /* The last search in this batch is still valid. */
    timer->next_found_at = 0;
    while (++place < batch->count && timer->next_found_at == 0) {
        const struct fl_entry *entry = &batch->entries[place];
        timer->next_entry = entry->index;
        if (entry->data && fl__pack_get_head(entry->data, entry->size, &head) && head.kind == FL__PACK_TIMER)
            timer->next_found_at = head.floor;
    }
    return index == timer->next_found_at;
}

/* For T8, which needs to know where the deadline has become invalid. */
static void follow_invalid_deadline(struct fl__dispatcher *dispatcher, const struct fl_batch *batch,
                                    uint32_t place)
{
    if (is_named_by_timer(&dispatcher->timer, batch, place) || dispatcher->sessions.invalid_since != 0)
        (void)ask_deadline(dispatcher); /* Updates `invalid_since`. */
}

/* Whether the suspension of T5 ends at this entry. */
static bool is_skipped_timer_over(struct fl__dispatcher *dispatcher, const struct fl_entry *entry)
{
    const uint64_t skipped_us = dispatcher->sessions.skipped_timer.deadline_us;
    if (skipped_us > entry->time_us)
        return true; /* The deadline had not passed, so the skipped entry would not have called timer(). */
    return ask_deadline(dispatcher) != skipped_us;
}

void fl__timer_apply(struct fl__dispatcher *dispatcher, const struct fl_batch *batch, uint32_t place,
                     struct fl_io_buffer bytes)
{
    const struct fl_entry *entry = &batch->entries[place];
    struct fl__sessions *sessions = &dispatcher->sessions;
    struct fl__skipped_timer *skipped = &sessions->skipped_timer;
    struct fl__pack_head head;
    const bool has_head = fl__pack_get_head(bytes.data, bytes.size, &head);
    const bool is_timer = has_head && head.kind == FL__PACK_TIMER;
    const bool is_record = has_head && head.kind == FL__PACK_DEADLINE;
    const bool is_skipped = !entry->data;
    if (is_timer && !is_skipped)
        run_timer(dispatcher, entry, &head);
    else if (is_record && !is_skipped)
        fl__deadline_check_record(dispatcher, entry, &head);
    if (!dispatcher->application.timer || fl__sessions_have_failed(sessions))
        return;
    if (!sessions->has_inputs)
        follow_invalid_deadline(dispatcher, batch, place);
    if (is_timer && is_skipped) /* T5 */
        *skipped = (struct fl__skipped_timer){
            .is_set = true, .deadline_us = ask_deadline(dispatcher), .build = head.build};
    if (skipped->is_set && is_skipped_timer_over(dispatcher, entry))
        *skipped = (struct fl__skipped_timer){0};
}

static bool is_held(struct fl__dispatcher *dispatcher, uint64_t deadline_us)
{
    if (!dispatcher->timer.holds_timer || deadline_us == FL__NO_TIMER)
        return false;
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NEXT_TIMER);
    const bool holds = dispatcher->timer.holds_timer(dispatcher->application.state);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    return holds;
}

struct fl__timer_due fl__timer_find_due(struct fl__dispatcher *dispatcher)
{
    const struct fl__sessions *sessions = &dispatcher->sessions;
    if (!dispatcher->application.timer || fl__sessions_have_failed(sessions))
        return (struct fl__timer_due){.time_us = FL__NO_TIMER};
    const uint64_t deadline_us = ask_deadline(dispatcher);
    /* An unknown deadline may have passed. At the timer's entry, each member asks for its deadline again. */
    const uint64_t time_us = deadline_us == FL__DEADLINE_UNKNOWN ? 0 : deadline_us;
    const uint64_t paused_until_us = dispatcher->timer.paused_until_us;
    if (paused_until_us != 0 && time_us > paused_until_us) { /* A command has moved the deadline. */
        dispatcher->timer.paused_until_us = 0;
        fl__supervisor_note(dispatcher, FL__CALLBACK_TIMER, NULL);
    }
    return (struct fl__timer_due){.time_us = time_us > paused_until_us ? time_us : paused_until_us,
                                  .deadline_us = deadline_us,
                                  .unrecorded = sessions->unrecorded_timer,
                                  .skipped = sessions->skipped_timer,
                                  .index = sessions->applied,
                                  .is_held = is_held(dispatcher, deadline_us)};
}

/* --------------------------------------------------------------------------------------------- the engine */

void fl__timer_answer(struct fl__dispatcher *dispatcher, int outcome)
{
    dispatcher->timer.is_sent = false;
    dispatcher->timer.retry_at = outcome == FL_OK ? 0 : fl__dispatcher_now(dispatcher) + PAUSE_US;
    /* T4. If the entry has reached the log at all, it is not beyond the present end of the log. */
    dispatcher->timer.awaited =
        outcome == FL_EUNKNOWN && dispatcher->node ? dispatcher->node->status.last : 0;
}

/* For T5: whether this member or a connected one is known to run the build. Only a member with the option
 * `build` reports the same value that it writes into a timer's entry. */
static bool is_running(const struct fl__dispatcher *dispatcher, uint64_t build)
{
    const struct fl__transport *transport = &dispatcher->node->transport;
    if (build == 0)
        return true; /* An entry from below level 17 names no build, so any build may have written it. */
    if (build == dispatcher->timer.build)
        return true;
    for (uint32_t k = 0; k < transport->slot_count; k++) {
        const struct fl__slot *slot = &transport->slots[k];
        if (slot->used && slot->is_up && slot->replica->build == build)
            return true;
    }
    return false;
}

static void report_suspension(struct fl__dispatcher *dispatcher, bool is_skipped, bool is_invalid)
{
    struct fl__machine_report *report = &dispatcher->node->machine_report;
    if (!dispatcher->timer.is_ready)
        return; /* The member may be replaying a suspension that has long ended. */
    if (is_skipped == report->is_timer_skipped && is_invalid == report->is_deadline_invalid)
        return;
    report->is_timer_skipped = is_skipped;
    report->is_deadline_invalid = is_invalid;
    if (is_skipped || is_invalid)
        fl__say(&dispatcher->log, FL_LOG_ERROR,
                "suspends timers until the deadline or the build changes, because %s",
                is_skipped ? "an operator has skipped a timer" : "the deadline is invalid");
    else
        fl__say(&dispatcher->log, FL_LOG_INFO, "resumes timers");
}

static struct fl__pack_head make_timer_entry(const struct fl__dispatcher *dispatcher,
                                             const struct fl__timer_due *due)
{
    return (struct fl__pack_head){.kind = FL__PACK_TIMER,
                                  .has_deadline = true,
                                  .deadline_us = due->deadline_us,
                                  .build = dispatcher->timer.build,
                                  .floor = due->index};
}

static struct fl__pack_head make_record(const struct fl__dispatcher *dispatcher, struct fl__fired_timer fired)
{
    return (struct fl__pack_head){.kind = FL__PACK_DEADLINE,
                                  .has_deadline = true,
                                  .deadline_us = fired.deadline_us,
                                  .build = dispatcher->timer.build,
                                  .floor = fired.index};
}

/* Whether the log has entries that may change the deadline, and that the state has not reached yet. */
static bool is_state_behind(const struct fl__dispatcher *dispatcher)
{
    const struct fl_node *node = dispatcher->node;
    const fl_index applied = node->applier.applied;
    const fl_index awaited = dispatcher->timer.awaited;
    if (applied < awaited && awaited <= node->status.last)
        return true; /* T4. If the log has become shorter since, the wait could be endless. */
    /* The state must reach the newest skip, which may suspend timers (T5). */
    return applied < fl__roster_skip_decided(&node->roster, UINT64_MAX);
}

/* Returns the time until the next turn. While the node has the request, its answer causes that turn. */
static fl_time_us maybe_propose(struct fl__dispatcher *dispatcher, struct fl__pack_head head)
{
    struct fl__replica_timer *timer = &dispatcher->timer;
    struct fl_node *node = dispatcher->node;
    if (is_state_behind(dispatcher))
        return PAUSE_US;
    if (fl__dispatcher_now(dispatcher) < timer->retry_at)
        return PAUSE_US;
    fl__pack_put_head(timer->entry, &head);
    timer->is_sent = fl_node_propose(node, &timer->request, timer->entry, sizeof timer->entry) == FL_OK;
    return timer->is_sent ? UINT64_MAX : PAUSE_US;
}

/* T9. */
static bool is_responsible(const struct fl_node *node)
{
    if (node->status.role == FL_LEADER)
        return true;
    const struct fl_node_member *leader =
        node->status.has_leader ? fl__roster_find(&node->roster, node->status.leader) : NULL;
    return leader && leader->is_witness;
}

/* The time until the log's clock may have passed the deadline; 0: it has. */
static fl_time_us find_wait_us(struct fl_node *node, uint64_t due_us)
{
    fl__node_now(node);
    const bool leads = node->status.role == FL_LEADER;
    /* T9. A follower's estimate of that clock may be ahead, which would cause a run of early entries. So a
     * follower uses the time that the leader has last sent, and polls for the next heartbeat. */
    const uint64_t time_us = leads ? fl__node_time(node) : node->clock.sample_us;
    if (time_us >= due_us)
        return 0;
    return leads ? due_us - time_us : node->options.heartbeat_us / 2;
}

fl_time_us fl__timer_turn(struct fl__dispatcher *dispatcher, const struct fl__timer_due *due)
{
    const struct fl__replica_timer *timer = &dispatcher->timer;
    struct fl_node *node = dispatcher->node;
    const uint64_t due_us = due->time_us;
    const bool is_skipped = due->skipped.is_set && is_running(dispatcher, due->skipped.build);
    const bool may_propose = timer->is_ready && !timer->is_sent && is_responsible(node);
    report_suspension(dispatcher, is_skipped, due_us == FL__DEADLINE_INVALID);
    if (may_propose && due->unrecorded.index != 0) /* Also while timers are suspended, or none is due. */
        return maybe_propose(dispatcher, make_record(dispatcher, due->unrecorded));
    if (is_skipped)
        return PAUSE_US; /* T5. The engine polls, because another member's new build causes no notice. */
    if (due_us == FL__NO_TIMER || !may_propose)
        return UINT64_MAX;
    if (due->is_held)
        return UINT64_MAX; /* The binding's command changes the state, which causes the next turn. */
    const fl_time_us wait_us = find_wait_us(node, due_us);
    if (wait_us > 0)
        return wait_us < WAIT_US_MAX ? wait_us : WAIT_US_MAX;
    return maybe_propose(dispatcher, make_timer_entry(dispatcher, due));
}

/* --------------------------------------------------------------------------------------------- invariants */

void fl__timer_check(const struct fl__dispatcher *dispatcher)
{
    const struct fl__replica_timer *timer = &dispatcher->timer;
    if (dispatcher->node->options.build) /* The simulator also runs programs that name no build. */
        fl_assert(timer->build !=
                  0); /* T5: an entry with the build 0 would suspend timers under any build. */
    if (timer->due.deadline_us != FL__DEADLINE_UNKNOWN)
        fl_assert(timer->due.time_us >= timer->due.deadline_us); /* T3: a pause only delays the entry. */
    if (!dispatcher->application.timer)
        fl_assert(timer->due.time_us == FL__NO_TIMER); /* T1: this member would stop at its own entry. */
}

void fl__timer_check_state(const struct fl__dispatcher *dispatcher)
{
    const struct fl__sessions *sessions = &dispatcher->sessions;
    if (sessions->unrecorded_timer.index != 0)
        fl_assert(sessions->has_inputs); /* T7: only from level 18 on does a snapshot keep that timer. */
    if (!sessions->skipped_timer.is_set)
        fl_assert(sessions->skipped_timer.build == 0); /* T5: a snapshot with a build would suspend timers. */
    fl_assert(sessions->invalid_since <= sessions->applied); /* T8 */
}

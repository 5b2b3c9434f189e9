/* deadline_check.c - compares a member's deadlines with those in the log: see deadline_check.h. */
#include "replica/deadline_check.h"

#include "replica/dispatcher.h"

#include <inttypes.h>
#include <stdio.h>

#define DEADLINE_TEXT_SIZE 21 /* Twenty digits, and the zero byte. */

static void describe_deadline(uint64_t deadline_us, char out[DEADLINE_TEXT_SIZE])
{
    if (deadline_us == FL__NO_TIMER)
        (void)snprintf(out, DEADLINE_TEXT_SIZE, "none");
    else if (deadline_us == FL__DEADLINE_INVALID)
        (void)snprintf(out, DEADLINE_TEXT_SIZE, "invalid");
    else
        (void)snprintf(out, DEADLINE_TEXT_SIZE, "%" PRIu64, deadline_us);
}

static bool is_guarded(const struct fl__dispatcher *dispatcher)
{
    const bool has_trials = dispatcher->build.id != 0 && !dispatcher->build.only_reports;
    return has_trials && dispatcher->application.stops_if_results_differ;
}

static enum fl__stop_rule choose_stop_rule(const struct fl__dispatcher *dispatcher, uint64_t own_us,
                                           uint64_t writer)
{
    if (own_us == FL__DEADLINE_INVALID)
        return FL__STOPS_ALWAYS; /* L3 */
    if (!is_guarded(dispatcher))
        return FL__STOPS_NEVER; /* L5 */
    if (writer != dispatcher->timer.build)
        return FL__STOPS_ALWAYS; /* The program has changed, so no majority can tell which build is right. */
    return FL__STOPS_IF_AGREED;  /* The state of the entry's writer may be the wrong one. */
}

/* The node's own report speaks only of results, and the end of a trial may discard that report. */
static void explain_once(struct fl__dispatcher *dispatcher, const struct fl__pack_outcome *own)
{
    if (dispatcher->timer.has_named_difference)
        return;
    dispatcher->timer.has_named_difference = true;
    fl__say(&dispatcher->log, FL_LOG_WARN,
            "has another deadline than the leader had at entry %" PRIu64
            ": %s. Members may run different timers. next_timer() must depend on the state alone, and a "
            "change to it needs a new name in the option `release`",
            own->index, own->summary);
}

/* Compares this member's deadline with the one that the entry `noticed` has in its head. */
static void compare(struct fl__dispatcher *dispatcher, struct fl__fired_timer own, fl_index noticed,
                    const struct fl__pack_head *head)
{
    struct fl__sessions *sessions = &dispatcher->sessions;
    struct fl__result_check *check = &sessions->check;
    if (own.is_void && noticed <= check->last_void)
        return; /* The leader found its deadline before it knew of the skip or the switch. */
    if (own.deadline_us == head->deadline_us) {
        fl__result_check_note_match(check, noticed);
        return;
    }
    struct fl__pack_outcome outcome = {.index = own.index};
    char here[DEADLINE_TEXT_SIZE], logged[DEADLINE_TEXT_SIZE];
    describe_deadline(own.deadline_us, here);
    describe_deadline(head->deadline_us, logged);
    (void)snprintf(outcome.summary, sizeof outcome.summary,
                   "the timer's deadline is %s here, and %s in the log", here, logged);
    const enum fl__stop_rule rule = choose_stop_rule(dispatcher, own.deadline_us, head->build);
    const bool has_other_effect = (own.deadline_us <= own.time_us) != (head->deadline_us <= own.time_us);
    if (rule != FL__STOPS_NEVER || has_other_effect) /* L6 */
        fl__result_check_note_difference(check, &outcome, noticed, check->agreement.agreed, rule);
    if (check->difference.must_stop)
        (void)snprintf(sessions->failure, sizeof sessions->failure, "%s", outcome.summary);
    else
        explain_once(dispatcher, &outcome);
}

void fl__deadline_check_timer(struct fl__dispatcher *dispatcher, const struct fl_entry *entry,
                              const struct fl__pack_head *head, uint64_t own_us)
{
    struct fl__sessions *sessions = &dispatcher->sessions;
    const struct fl__fired_timer own = {.index = entry->index,
                                        .time_us = entry->time_us,
                                        .deadline_us = own_us,
                                        .is_void = entry->index <= sessions->check.last_void};
    fl_assert(sessions->unrecorded_timer.index == 0); /* L2 */
    /* An entry lacks the deadline if the leader could not compute it, or proposed it below level 18. */
    const bool has_deadline = head->has_deadline && head->deadline_us != FL__DEADLINE_UNKNOWN;
    const bool is_overtaken = sessions->previous_write > head->floor;
    if (has_deadline && !is_overtaken)
        compare(dispatcher, own, entry->index, head);
    else
        sessions->unrecorded_timer = own;
}

void fl__deadline_check_record(struct fl__dispatcher *dispatcher, const struct fl_entry *entry,
                               const struct fl__pack_head *head)
{
    const struct fl__fired_timer own = dispatcher->sessions.unrecorded_timer;
    if (own.index == 0 || own.index != head->floor)
        return; /* An earlier record has ended the wait, or a skip has removed that timer. */
    dispatcher->sessions.unrecorded_timer = (struct fl__fired_timer){0};
    compare(dispatcher, own, entry->index, head);
}

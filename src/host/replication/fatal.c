/* fatal.c - stops before an entry that has killed the process twice, and follows the skips in the log.
 *
 * A skip is a pair in the configuration (roster.c): entry `index` is applied without its command, as decided
 * by the configuration at `decided`. A state or snapshot that may contain the command is void. These rules
 * make all members agree:
 *
 *   F1  An entry that the newest configuration names is not applied until that configuration is committed or
 *       truncated.
 *   F2  No snapshot is taken from `index` up to just before `decided`, once the skip is committed here.
 *   F3  So a state in that range is void, unless this process has skipped the entry itself. A void state is
 *       discarded before anything else is applied, and a void snapshot is never loaded again.
 *   F4  By F3, no state at `decided` or later holds the entry.
 *   F5  A node whose state holds a part of an entry has stopped at an entry, until it discards that state. */
#include "host/replication/fatal.h"

#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "host/node/peer_state.h"
#include "host/node/reads.h"
#include "host/replication/crashes.h"

#include <inttypes.h>
#include <stdio.h>

/* ------------------------------------------------------------------------------------------------ halting */

void fl__fatal_halt(struct fl_node *node, const struct fl__entry *entry, bool is_skipped, const char *why)
{
    struct fl__fatal *fatal = &node->fatal;
    struct fl_node_event event = {.kind = FL_NODE_FATAL_ENTRY, .index = entry->index};
    fatal->halt = (struct fl__halt){.index = entry->index,
                                    .was_applied = fl__crashes_may_have_applied(fatal->crashes, entry->index),
                                    .is_tick = is_skipped || entry->kind != FL_ENTRY_COMMAND};
    why = why && why[0] ? why : "the state machine has failed";
    (void)snprintf(node->applier.stuck, sizeof node->applier.stuck, "%s", why);
    if (!fatal->halt.is_tick)
        event.data = fl__entry_data(entry, &event.size);
    fl__tell(node, FL_LOG_ERROR, &event,
             "has stopped at entry %" PRIu64
             ": %s. It votes and keeps the log, but refuses commands and reads",
             entry->index, why);
    fl__node_wake(node);
}

void fl__fatal_stop(struct fl_node *node, fl_index index, const char *why, const char *remedy)
{
    fl__machine_state_add(&node->machine_state, FL__REASON_FAILED_ENTRY);
    node->fatal.halt =
        (struct fl__halt){.index = index,
                          .was_applied = fl__crashes_may_have_applied(node->fatal.crashes, index),
                          .is_tick = true};
    (void)snprintf(node->applier.stuck, sizeof node->applier.stuck, "%s", why);
    fl__tell(node, FL_LOG_ERROR, &(struct fl_node_event){.kind = FL_NODE_FATAL_ENTRY, .index = index},
             "has stopped at entry %" PRIu64
             ": %s. It votes and keeps the log, but refuses commands and reads. No write is lost: %s",
             index, why, remedy);
    fl__node_wake(node);
}

void fl_node_abandon(struct fl_node *node, const char *why)
{
    fl_require_arguments(node);
    struct fl__fatal *fatal = &node->fatal;
    const struct fl__applier *applier = &node->applier;
    fl__thread_check(node->io, __func__);
    fl_require(applier->applying != FL__APPLYING_NOTHING && applier->applying != FL__APPLYING_BATCH,
               "call it within apply(), or while an entry is held; it is not for batches");
    if (fl__machine_state_is_ruined(&node->machine_state))
        return;
    fl__machine_state_add(&node->machine_state, FL__REASON_FAILED_ENTRY);
    fl__crashes_add(fatal->crashes, applier->entry->index + (applier->is_skipped ? FL__MARK_SKIPPED : 0));
    fl__fatal_halt(node, applier->entry, applier->is_skipped, why);
}

static void end_halt(struct fl_node *node)
{
    if (node->fatal.halt.index != 0)
        node->applier.stuck[0] = '\0';
    node->fatal.halt = (struct fl__halt){0};
    fl__machine_state_withdraw(&node->machine_state, FL__REASON_COPY_REQUESTED);
    node->fatal.halt_deaths = 0;
    node->fatal.retry_at = 0;
    node->machine_report.has_stopped = false;
    fl__node_wake(node);
}

void fl__node_discard_state(struct fl_node *node)
{
    fl__machine_state_add(&node->machine_state, FL__REASON_DISCARDED);
    fl__reads_leader_changed(node); /* It is not ready until it has caught up again. */
    end_halt(node);
}

void fl__fatal_go_on(struct fl_node *node)
{
    node->fatal.outlived_at = 0;
    if (fl__machine_state_is_ruined(&node->machine_state))
        fl__node_discard_state(node);
    else
        end_halt(node);
}

void fl__fatal_loaded(struct fl_node *node)
{
    node->fatal.checked = 0;
    end_halt(node);
}

/* ------------------------------------------------------------------------- trying again: C2 in crashes.c */

static bool is_past_the_halt(const struct fl_node *node, const struct fl__slot *peer)
{
    const struct fl__peer_state *state = &peer->state;
    if (state->halt.index != 0)
        return false; /* That peer may try its own entry again, and crash at the same time. */
    return state->applied >= node->fatal.halt.index && fl__peer_state_stores(state);
}

static bool can_stand_in(const struct fl_node *node, const struct fl__slot *peer)
{
    return peer->member.is_witness ? fl__peer_state_stores(&peer->state) : is_past_the_halt(node, peer);
}

/* Whether a majority of the data voters has applied the entry, and the cluster would outlive another crash of
 * this node. A witness helps only with the latter. */
static bool has_majority_passed(const struct fl_node *node)
{
    /* A node that is no member has the place after the last. */
    uint64_t has_passed[FL_MEMBERS_MAX + 1] = {0};
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && is_past_the_halt(node, slot))
            has_passed[fl__roster_place(&node->roster, slot->member.id)] = 1;
    }
    return fl__roster_agree_on_state(&node->roster, has_passed) > 0 &&
           fl__peer_state_has_majority(node, false, can_stand_in);
}

/* Why the node may try the entry of its halt again. NULL: it may not, at present. */
static const char *find_reason_to_retry(const struct fl_node *node)
{
    if (node->fatal.halt.index <= node->fatal.crashes->passed)
        return "this build has applied it before";
    if (node->release.mode != FL__RELEASE_RUNS)
        return NULL; /* The peers may have another build. In a trial, the crashes are the verdict. */
    if (has_majority_passed(node))
        return "a majority has applied it";
    return NULL;
}

static void maybe_plan_retry(struct fl_node *node)
{
    struct fl__fatal *fatal = &node->fatal;
    if (fatal->halt_deaths == 0 || fatal->retry_at != 0)
        return;
    const char *reason = find_reason_to_retry(node);
    if (!reason)
        return;
    const fl_time_us pause_us = fl__crashes_pause(fatal->halt_deaths);
    fatal->retry_at = node->now + pause_us;
    fl__say(&node->log, FL_LOG_WARN, "will try entry %" PRIu64 " again in %" PRIu64 " s, because %s",
            fatal->halt.index, pause_us / 1000000, reason);
}

static void maybe_retry(struct fl_node *node)
{
    struct fl__fatal *fatal = &node->fatal;
    if (fatal->retry_at == 0 || node->now < fatal->retry_at)
        return;
    if (fl__machine_state_has(&node->machine_state, FL__REASON_COPY_REQUESTED))
        return; /* An operator has asked for another member's state instead. */
    if (!find_reason_to_retry(node))
        return; /* The majority has lost a member during the pause. */
    fatal->retried = fatal->halt.index;
    fl__fatal_go_on(node);
}

/* Whether a peer has stopped at an entry that this node has applied since it last sent its state. */
static bool has_news_for_stopped_peer(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const fl_index stopped_at = slot->used && slot->is_up ? slot->state.halt.index : 0;
        if (node->transport.state.applied < stopped_at && stopped_at <= node->applier.applied)
            return true;
    }
    return false;
}

/* ---------------------------------------------------------------------------------------------- admission */

enum fl__entry_admission fl__fatal_admit(struct fl_node *node, const struct fl__entry *entry)
{
    const struct fl__skip *skip = fl__roster_skip_of(&node->roster, entry->index);
    if (skip && skip->decided > node->applier.commit) /* F1 */
        return FL__ADMIT_NOT;
    const uint64_t deaths =
        fl__crashes_count(node->fatal.crashes, entry->index + (skip ? FL__MARK_SKIPPED : 0));
    if (deaths < FL__DEATHS_MAX || entry->index == node->fatal.retried) {
        if (deaths > 0 && fl__crashes_maybe_delay(node))
            return FL__ADMIT_NOT;
        return skip ? FL__ADMIT_SKIP : FL__ADMIT_APPLY;
    }
    fl__fatal_halt(node, entry, skip != NULL,
                   "the process has twice crashed or run out of memory in this entry");
    node->fatal.halt_deaths = deaths;
    maybe_plan_retry(node);
    return FL__ADMIT_NOT;
}

bool fl__fatal_has_better_leader(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && slot->state.takes_part && slot->state.halt.index == 0 &&
            !slot->state.awaits_repair && !slot->replica->standby.is_set && !slot->member.is_witness &&
            fl__roster_stays(&node->roster, slot->member.id))
            return true;
    }
    return false;
}

/* -------------------------------------------------------------------------------------------------- skips */

static bool covers(const struct fl__skip *skip, fl_index index)
{
    return skip->index <= index && index < skip->decided;
}

bool fl__node_is_void_at(const struct fl_node *node, fl_index index)
{
    for (uint32_t k = 0; k < node->roster.skip_count; k++) {
        const struct fl__skip *skip = &node->roster.skips[k];
        if (skip->decided <= node->applier.commit && covers(skip, index))
            return true;
    }
    return fl__release_record_voids(&node->release.record, index);
}

/* Once for each skip, also across restarts. */
static void report(struct fl_node *node, const struct fl__skip *skip)
{
    /* The last entry of a ruined state was not applied completely, so no client has got its result. */
    const fl_index last_complete =
        node->applier.applied - (fl__machine_state_is_ruined(&node->machine_state) ? 1 : 0);
    const bool has_it = covers(skip, last_complete);
    struct fl__crashes *crashes = node->fatal.crashes;
    const struct fl_node_event event = {
        .kind = FL_NODE_SKIPPED, .index = skip->index, .other = skip->decided};
    if (skip->decided <= crashes->skips_seen)
        return;
    crashes->skips_seen = skip->decided;
    if (crashes->reached >= skip->index || has_it)
        fl__tell(node, FL_LOG_ERROR, &event,
                 "skips entry %" PRIu64 ", which it had applied: this write may have been acknowledged to a "
                 "client, and the commands up to entry %" PRIu64 " may now have other results",
                 skip->index, skip->decided);
    else if (node->applier.applied < skip->decided)
        fl__tell(node, FL_LOG_WARN, &event, "skips entry %" PRIu64 ", as all members do", skip->index);
}

static void follow(struct fl_node *node, const struct fl__skip *skip)
{
    struct fl__fatal *fatal = &node->fatal;
    if (node->options.is_witness)
        return; /* It has passed the entry without running it. witness/copies.c replaces a void snapshot. */
    report(node, skip);
    if (covers(skip, node->applier.applied)) { /* F3 */
        fl__say(&node->log, FL_LOG_WARN, "discards its state, which holds the skipped entry %" PRIu64,
                skip->index);
        fl__node_discard_state(node);
    } else if (fatal->halt.index == skip->index) {
        fl__fatal_go_on(node);
    }
}

/* Whether a peer knows a committed skip that is not committed here. A member that catches up would otherwise
 * reach the skipped entry before the configuration that skips it. */
static bool lacks_skip(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && slot->state.skip_decided > node->applier.commit)
            return true;
    }
    return false;
}

static void check_state(struct fl_node *node)
{
    struct fl__fatal *fatal = &node->fatal;
    const struct fl__roster *roster = &node->roster;
    uint32_t k = roster->skip_count;
    while (k > 0 && roster->skips[k - 1].decided > fatal->checked)
        k--;
    for (; k < roster->skip_count && !fl__machine_state_is_discarded(&node->machine_state); k++) {
        const struct fl__skip *skip = &roster->skips[k];
        if (skip->decided > node->applier.commit) {
            fatal->is_in_doubt |= covers(skip, node->applier.applied);
            continue;
        }
        follow(node, skip);
        fatal->checked = skip->decided;
    }
}

void fl__fatal_look(struct fl_node *node)
{
    struct fl__fatal *fatal = &node->fatal;
    maybe_plan_retry(node);
    maybe_retry(node);
    fatal->is_in_doubt = lacks_skip(node);
    /* A held entry does not count as applied yet, so the state is checked only after it. */
    if (node->applier.applying == FL__APPLYING_NOTHING)
        check_state(node);
    if (!node->options.is_witness && has_news_for_stopped_peer(node))
        fl__peer_state_update_progress(node);
}

static void check(const struct fl_node *node)
{
    fl__machine_state_check(&node->machine_state);
    if (node->machine_state.phase == FL__PHASE_RUINED)
        fl_assert(node->fatal.halt.index != 0); /* F5 */
    const bool may_serve = fl__node_is_sure(node) && node->applier.applying == FL__APPLYING_NOTHING;
    for (uint32_t k = 0; may_serve && k < node->roster.skip_count; k++) {
        const struct fl__skip *skip = &node->roster.skips[k];
        if (skip->decided <= node->applier.commit && covers(skip, node->applier.applied))
            fl_assert(node->fatal.checked >= skip->decided); /* F3 */
    }
}

const struct fl__module fl__fatal_module = {.check = check};

/* quarantine.c - begins and ends the quarantine of an outvoted state: see quarantine.h.
 *
 * Invariants:
 *   Q1  Only a node in quarantine has an entry from which its state is good again. For a state in
 *       memory, that entry is not before the one at which the state was outvoted.
 *   Q2  A node in quarantine never says that it may lead, or that it may send its state. */
#include "host/integrity/quarantine.h"

#include "host/common/backoff.h"
#include "host/common/module.h"
#include "host/integrity/compare_states.h"
#include "host/integrity/quarantine_record.h"
#include "host/integrity/resync.h"
#include "host/node/faults.h"
#include "host/node/host.h"
#include "host/node/reads.h"
#include "host/node/snapshot_files.h"
#include "host/replication/apply.h"
#include "host/replication/forward.h"
#include "host/snapshot/free_space.h"
#include "host/snapshot/marker_request.h"
#include "host/snapshot/save.h"

#include <inttypes.h>
#include <stdio.h>

#define RESYNC_PAUSE_US 1000000u
/* The quarantine ends when no other voter has had a good state for so long. Voters with damaged snapshots can
 * repair each other in that time. */
#define NO_BETTER_STATE_US 30000000u

/* ---------------------------------------------------------------------------------------------- beginning */

static const char *describe_consequence(const struct fl_node *node, bool has_gaps)
{
    if (has_gaps)
        return "it answers no client until it has copied the state of a member that had the field";
    if (node->options.replace_outvoted_state)
        return "it answers no client until it has fetched the majority's state";
    return "it sends that state to no member, but still answers from it; fl_node_resync() replaces it";
}

/* `has_gaps`: the state is not wrong by a fault. An older build has saved it without the values of a field
 * that a newer build has added. That is usual in an upgrade, so it is only a warning. */
static void begin(struct fl_node *node, fl_index index, bool has_gaps)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    const int level = has_gaps ? FL_LOG_WARN : FL_LOG_ERROR;
    const char *finding = has_gaps ? "may lack the values of a new field" : "differs from that of a majority";
    quarantine->outvoted = index;
    quarantine->better_seen_at = fl__node_now(node);
    fl__tell(node, level, &(struct fl_node_event){.kind = FL_NODE_OUTVOTED, .index = index},
             "quarantines its state, which %s after entry %" PRIu64 ": %s", finding, index,
             describe_consequence(node, has_gaps));
}

void fl__quarantine_open(struct fl_node *node)
{
    node->quarantine_record->index = fl__quarantine_record_in(&node->listing, node->identity.incarnation);
    if (node->quarantine_record->index != 0)
        begin(node, node->quarantine_record->index, false);
}

/* Answers this node's own open requests, because their results would come from the wrong state. Commands that
 * other members have forwarded go on. */
static void end_requests(struct fl_node *node)
{
    fl__apply_end(node);
    fl__forward_expire(node, UINT64_MAX);
    fl__reads_end(node, FL_EUNAVAILABLE);
}

/* Whether the state machine has really had the state of this entry's snapshot. A verdict on a file that was
 * received and not loaded, or that could not be loaded, says nothing about the state in memory. */
static bool has_held_state_of(const struct fl_node *node, fl_index index)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    return snapshots->is_on_disk || (index != snapshots->quarantine.received && index > snapshots->unusable);
}

static void follow_verdict(struct fl_node *node, struct fl__quarantine *quarantine)
{
    const struct fl__state_verdict verdict = fl__compare_take_verdict(node, quarantine->since);
    if (verdict.index == 0 || verdict.index < quarantine->outvoted)
        return; /* There is no new verdict, or only one about the time before the quarantine. */
    if (quarantine->outvoted != 0) {
        /* The newest verdict counts: it either confirms the quarantine, or prepares its end. */
        quarantine->cleared = verdict.is_outvoted ? 0 : verdict.index;
    } else if (verdict.is_outvoted) {
        begin(node, verdict.index, verdict.has_gaps);
        if (fl__node_is_set_aside(node))
            end_requests(node);
    }
    /* A fetched state agrees at its own entry anyway. Only agreement at a later entry shows that the fault
     * has not returned. */
    if (!verdict.is_outvoted && verdict.index > quarantine->since)
        quarantine->pause_us = 0;
}

/* ---------------------------------------------------------------------------------------------- replacing */

/* A replica may be outvoted in a comparison that has written no file. It then saves its state once, as the
 * evidence. Returns whether the resync must wait for that. */
static bool saves_evidence(struct fl_node *node, struct fl__quarantine *quarantine)
{
    const bool is_replica = node->machine_report.watch != NULL; /* Only struct fl_replica sets it. */
    if (!is_replica)
        return false; /* Other nodes compare only at snapshots, so the outvoted file exists. */
    if (fl__save_is_busy(node) || node->snapshots.is_noting)
        return true;
    const bool has_evidence = quarantine->saved >= quarantine->outvoted ||
                              fl__snapshot_files_newest(node).index >= quarantine->outvoted;
    if (has_evidence)
        return false;
    if (node->applier.applying == FL__APPLYING_NOTHING && fl__node_is_sure(node)) {
        quarantine->saved = node->applier.applied;
        fl__save_begin(node);
    }
    return true;
}

/* The pause between resyncs grows until a comparison succeeds, because each new state may go wrong again. */
static void maybe_resync(struct fl_node *node, struct fl__quarantine *quarantine)
{
    if (fl__resync_is_running(node) || node->now < quarantine->resync_at)
        return;
    /* Only a node that has caught up with a leader knows that its log is the cluster's, and that the next
     * marker is a new one. */
    if (!fl__reads_is_ready(node))
        return;
    if (saves_evidence(node, quarantine))
        return;
    /* fl_node_resync() would rest after a failure, to serve clients meanwhile. This node serves none. */
    if (fl__resync_start(node) != FL_OK)
        return;
    quarantine->pause_us = fl__backoff(quarantine->pause_us, RESYNC_PAUSE_US);
    quarantine->resync_at = node->now + quarantine->pause_us;
}

/* With checksums, the other members report a difference until the next comparison, so the node asks for one.
 * It asks only after its first resync. If each new state goes wrong again, each comparison would cause a
 * resync, and each resync a comparison. */
static void ask_for_comparison(struct fl_node *node)
{
    const bool is_first_resync = node->snapshots.quarantine.pause_us <= RESYNC_PAUSE_US;
    if (!fl__compare_uses_checksums(node) || !is_first_resync)
        return;
    fl__marker_request_withdraw(node); /* The leader has granted the resync's own request already. */
    fl__marker_request_make(node);
}

void fl__quarantine_loaded(struct fl_node *node, fl_index index)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    quarantine->since = index;
    if (index != quarantine->received)
        return; /* The node's own snapshot may hold the wrong state again. */
    quarantine->received = 0;
    if (quarantine->outvoted == 0)
        return;
    if (index <= quarantine->outvoted)
        return; /* The file is no later than the state that was found wrong, so it proves no recovery. */
    quarantine->cleared = index;
    ask_for_comparison(node);
}

void fl__quarantine_installed(struct fl_node *node, fl_index index)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    fl__compare_forget_checksums(node);
    quarantine->since = index;
    if (quarantine->outvoted == 0)
        return;
    quarantine->cleared = index;
    ask_for_comparison(node);
}

/* ------------------------------------------------------------------------------------------------- ending */

/* Verdicts on entries before `since` begin no new quarantine. */
static void end(struct fl_node *node, fl_index since, int level, const char *why)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    if (fl__node_is_set_aside(node))
        fl__reads_leader_changed(node); /* It is not ready until it has caught up again. */
    quarantine->outvoted = quarantine->cleared = 0;
    quarantine->since = since;
    fl__say(&node->log, level, "ends the quarantine of its state: %s", why);
}

/* A start falls back on the older snapshot if the newer one is damaged. So the quarantine ends only when the
 * older snapshot is good too, or deleted. */
static void maybe_end(struct fl_node *node, const struct fl__quarantine *quarantine)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    const fl_index oldest = kept[1].index != 0 ? kept[1].index : kept[0].index;
    if (!fl__node_is_sure(node))
        return;
    if (node->snapshots.is_on_disk || oldest >= quarantine->cleared)
        end(node, quarantine->cleared, FL_LOG_INFO, "it has the majority's state again");
    else if (kept[0].index >= quarantine->cleared)
        (void)!fl__wal_keep_newest(node->wal); /* If the log is busy, the next turn asks again. */
}

/* Whether the state is good again, and a restart would get that good state too. */
static bool is_cleared(const struct fl_node *node, const struct fl__quarantine *quarantine)
{
    if (quarantine->cleared == 0 || !has_held_state_of(node, quarantine->cleared))
        return false;
    if (node->snapshots.is_on_disk)
        return true;
    /* A comparison without a file cannot end a quarantine, because a start would load an older snapshot. */
    const bool is_saving = fl__save_is_busy(node) || node->snapshots.is_noting;
    return is_saving || fl__snapshot_files_newest(node).index >= quarantine->cleared;
}

/* Only a voter that is connected, and says that it has no good state, certainly has no better one. */
static bool may_better_state_exist(struct fl_node *node)
{
    if (!node->raft)
        return true; /* The node does not know the voters yet. */
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const fl_id id = node->roster.members[k].id;
        if (id == node->identity.incarnation || !fl__roster_is_voter(&node->roster, id))
            continue;
        if (node->roster.members[k].is_witness)
            continue; /* It has no state. */
        const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
        const bool has_no_good_state = slot && slot->is_up && slot->state.health.lacks_state;
        if (!has_no_good_state)
            return true;
    }
    return false;
}

/* -------------------------------------------------------------------------------------------------- turns */

/* Marks the snapshot with the wrong state, so that it is renamed instead of deleted, for the operator. */
static void choose_evidence(struct fl_node *node, struct fl__quarantine *quarantine)
{
    if (!fl__node_is_set_aside(node) || node->snapshots.is_on_disk)
        return;
    if (fl__free_space_is_short(node))
        quarantine->evidence = 0; /* The log needs the space more. */
    else if (quarantine->saved > quarantine->outvoted)
        quarantine->evidence = quarantine->saved;
    else
        quarantine->evidence = quarantine->outvoted;
}

/* The verdicts up to the applied entry still say that the state is wrong, so only later ones count. */
static void keep_last_state(struct fl_node *node)
{
    end(node, node->applier.applied + 1, FL_LOG_WARN, "it may be wrong, but no other voter has a better one");
}

static void advance(struct fl_node *node, struct fl__quarantine *quarantine)
{
    choose_evidence(node, quarantine);
    if (may_better_state_exist(node))
        quarantine->better_seen_at = node->now;
    if (is_cleared(node, quarantine))
        maybe_end(node, quarantine);
    else if (node->now - quarantine->better_seen_at >= NO_BETTER_STATE_US)
        keep_last_state(node);
    else if (fl__node_is_set_aside(node))
        maybe_resync(node, quarantine);
}

/* Tells the other members whether this node has no good state: see may_better_state_exist(). */
static void report_state(struct fl_node *node)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    const bool is_missing = snapshots->is_on_disk ? snapshots->on_disk.is_reported
                                                  : fl__machine_state_lacks_snapshot(&node->machine_state);
    node->transport.state.health.lacks_state = is_missing || snapshots->quarantine.outvoted != 0;
}

fl_time_us fl__quarantine_look(struct fl_node *node)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    follow_verdict(node, quarantine);
    if (node->is_closing) /* The machine may close the node in an answer. */
        return UINT64_MAX;
    if (quarantine->outvoted != 0)
        advance(node, quarantine);
    fl__quarantine_record_look(node);
    report_state(node);
    return quarantine->outvoted != 0 ? node->now + node->options.election_timeout_us : UINT64_MAX;
}

static void check(const struct fl_node *node)
{
    const struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    if (quarantine->outvoted == 0) {
        fl_assert(quarantine->cleared == 0); /* Q1 */
        return;
    }
    if (!node->snapshots.is_on_disk)
        fl_assert(quarantine->cleared == 0 || quarantine->cleared >= quarantine->outvoted); /* Q1 */
    fl_assert(!fl__node_may(node, FL__LEAD) && !fl__node_may(node, FL__SEND_STATE));        /* Q2 */
}

const struct fl__module fl__quarantine_module = {.check = check};

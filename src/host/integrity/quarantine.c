/* quarantine.c - begins and ends the quarantine of an outvoted state: see quarantine.h.
 *
 * Invariants:
 *   Q1  Only a node whose state is set aside has an entry from which its state is good again. For a
 *       state in memory, that entry is not before the one at which the state was outvoted.
 *   Q2  A node whose state is set aside never says that it may serve or lead, or may send that state. */
#include "host/integrity/quarantine.h"

#include "host/common/backoff.h"
#include "host/common/module.h"
#include "host/integrity/compare_states.h"
#include "host/integrity/dispute.h"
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
#define MARKER_PAUSE_US 1000000u

/* ---------------------------------------------------------------------------------------------- beginning */

/* BY_GAPS: the state is not wrong by a fault. An older build has saved it without the values of a field that
 * a newer build has added. That is usual in an upgrade, so it is only a warning. */
enum cause { BY_MAJORITY, BY_GAPS, BY_CHOICE };

static const struct {
    const char *finding, *remedy;
} causes[] = {
    [BY_MAJORITY] = {"differs from that of a majority", "fetched the majority's state"},
    [BY_GAPS] = {"may lack the values of a new field", "copied the state of a member that had the field"},
    [BY_CHOICE] = {"an operator has not chosen", "fetched the chosen state"},
};

static fl_index highest(fl_index one, fl_index other)
{
    return one > other ? one : other;
}

static void begin(struct fl_node *node, fl_index index, enum cause cause)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    const int level = cause == BY_MAJORITY ? FL_LOG_ERROR : FL_LOG_WARN;
    quarantine->outvoted = index;
    fl__tell(node, level, &(struct fl_node_event){.kind = FL_NODE_OUTVOTED, .index = index},
             "quarantines its state, which %s after entry %" PRIu64 ": it answers no client until it has %s",
             causes[cause].finding, index, causes[cause].remedy);
}

void fl__quarantine_open(struct fl_node *node)
{
    fl__quarantine_record_open(node);
    if (node->snapshots.quarantine.outvoted != 0)
        begin(node, node->snapshots.quarantine.outvoted, BY_MAJORITY);
    else if (node->snapshots.dispute.index != 0)
        fl__dispute_resume(node);
}

fl_index fl__quarantine_entry(const struct fl_node *node)
{
    const fl_index outvoted = node->snapshots.quarantine.outvoted;
    return outvoted != 0 ? outvoted : node->snapshots.dispute.index;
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
    struct fl__dispute *dispute = &node->snapshots.dispute;
    if (dispute->is_rebuild_due)
        return; /* The state is about to be discarded, whatever the verdict is. */
    const fl_index since = highest(quarantine->since, dispute->index + 1);
    const struct fl__state_verdict verdict = fl__compare_take_verdict(node, since);
    if (verdict.index == 0 || verdict.index < quarantine->outvoted)
        return; /* There is no new verdict, or only one about the time before the quarantine. */
    /* The newest verdict counts: it either confirms the quarantine, or prepares its end. */
    if (verdict.is_outvoted)
        quarantine->cleared = dispute->chosen = 0;
    else if (fl__node_is_set_aside(node))
        quarantine->cleared = verdict.index;
    if (verdict.is_outvoted && quarantine->outvoted == 0) {
        begin(node, verdict.index, verdict.has_gaps ? BY_GAPS : BY_MAJORITY);
        end_requests(node);
    }
    /* A fetched state agrees at its own entry anyway. Only agreement at a later entry shows that the fault
     * has not returned. */
    if (!verdict.is_outvoted && verdict.index > quarantine->since)
        quarantine->pause_us = 0;
}

/* Follows what decides about a state that is set aside, apart from a majority. */
static void follow_dispute(struct fl_node *node, struct fl__quarantine *quarantine)
{
    const struct fl__dispute *dispute = &node->snapshots.dispute;
    if (dispute->is_rebuild_due || quarantine->cleared != 0)
        return;
    const bool is_other_chosen = fl__dispute_follow_choice(node);
    if (quarantine->outvoted != 0)
        return;
    if (is_other_chosen) /* The newest snapshot stays as the evidence. */
        begin(node, highest(dispute->index, fl__snapshot_files_newest(node).index), BY_CHOICE);
    else
        quarantine->cleared = fl__dispute_find_agreement(node);
}

void fl__quarantine_choose(struct fl_node *node)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    struct fl__dispute *dispute = &node->snapshots.dispute;
    fl__resync_cancel(node);
    if (fl__node_awaits_repair(node))
        dispute->base = dispute->index; /* The rebuild has failed, so only the disputed files are left. */
    dispute->is_rebuild_due = false;
    dispute->chosen = highest(node->status.last, fl__quarantine_entry(node));
    quarantine->cleared = highest(quarantine->outvoted, dispute->index + 1);
    quarantine->since =
        node->applier.applied + 1; /* The earlier comparisons are what the operator overrules. */
    quarantine->marker_at = quarantine->marker_pause_us = 0;
    fl__say(&node->log, FL_LOG_WARN,
            "keeps its state, which an operator has chosen. The members that have set theirs aside copy it");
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

static void end(struct fl_node *node)
{
    struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    struct fl__dispute *dispute = &node->snapshots.dispute;
    const char *why = "it has the majority's state again";
    if (dispute->chosen != 0)
        why = "an operator has chosen it";
    else if (dispute->index != 0)
        why = "the members have one state again";
    fl__say(&node->log, FL_LOG_INFO, "ends the quarantine of its state: %s", why);
    fl__reads_leader_changed(node); /* It is not ready until it has caught up again. */
    fl__compare_forget_before(node, quarantine->cleared);
    quarantine->since = highest(quarantine->since, quarantine->cleared);
    quarantine->outvoted = quarantine->cleared = 0;
    quarantine->marker_at = quarantine->marker_pause_us = 0;
    *dispute = (struct fl__dispute){.chosen = dispute->chosen};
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
        end(node);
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

/* -------------------------------------------------------------------------------------------------- turns */

/* Marks the snapshot with the wrong state, so that it is renamed instead of deleted, for the operator. */
static void choose_evidence(struct fl_node *node, struct fl__quarantine *quarantine)
{
    if (quarantine->outvoted == 0 || node->snapshots.dispute.chosen != 0 || node->snapshots.is_on_disk)
        return;
    if (fl__free_space_is_short(node))
        quarantine->evidence = 0; /* The log needs the space more. */
    else if (quarantine->saved > quarantine->outvoted)
        quarantine->evidence = quarantine->saved;
    else
        quarantine->evidence = quarantine->outvoted;
}

/* A state that stays needs a marker: for its comparison, or for the snapshot that ends its quarantine. */
static void maybe_ask_for_marker(struct fl_node *node, struct fl__quarantine *quarantine)
{
    if (quarantine->cleared == 0 && !fl__dispute_needs_comparison(node))
        return;
    if (node->snapshots.dispute.is_rebuild_due || !fl__node_is_sure(node) || !fl__reads_is_ready(node))
        return; /* The node would miss the marker, or may still find one in its log. */
    if (node->now < quarantine->marker_at || node->snapshots.is_requested || node->snapshots.is_saving)
        return;
    quarantine->marker_pause_us = fl__backoff(quarantine->marker_pause_us, MARKER_PAUSE_US);
    quarantine->marker_at = node->now + quarantine->marker_pause_us;
    fl__marker_request_make(node);
}

static void advance(struct fl_node *node, struct fl__quarantine *quarantine)
{
    follow_dispute(node, quarantine);
    choose_evidence(node, quarantine);
    if (is_cleared(node, quarantine))
        maybe_end(node, quarantine);
    else if (quarantine->outvoted != 0 && node->snapshots.dispute.chosen == 0)
        maybe_resync(node, quarantine);
    else
        maybe_ask_for_marker(node, quarantine);
}

/* Tells the other members whether this node has no good state. A disputed state may still be the good one. */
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
    if (fl__node_is_set_aside(node))
        advance(node, quarantine);
    fl_time_us at = UINT64_MAX;
    if (fl__dispute_maybe_begin(node, &at)) {
        fl__resync_cancel(node); /* The leader's state may be the wrong one. */
        end_requests(node);
    }
    if (node->is_closing)
        return UINT64_MAX;
    fl__dispute_maybe_rebuild(node);
    fl__dispute_report(node);
    fl__quarantine_record_look(node);
    report_state(node);
    quarantine->was_set_aside |= fl__node_is_set_aside(node);
    return fl__node_is_set_aside(node) ? node->now + node->options.election_timeout_us : at;
}

static void check(const struct fl_node *node)
{
    const struct fl__quarantine *quarantine = &node->snapshots.quarantine;
    if (!fl__node_is_set_aside(node)) {
        fl_assert(quarantine->cleared == 0); /* Q1 */
        return;
    }
    if (!node->snapshots.is_on_disk)
        fl_assert(quarantine->cleared == 0 || quarantine->cleared >= quarantine->outvoted);   /* Q1 */
    fl_assert(!fl__node_may(node, FL__SHOW_STATE) && !fl__node_may(node, FL__TAKE_REQUESTS)); /* Q2 */
    fl_assert(!fl__node_may(node, FL__LEAD) && !fl__node_may(node, FL__SEND_STATE));          /* Q2 */
}

const struct fl__module fl__quarantine_module = {.check = check};

/* resync.c - replaces this member's state by the leader's: fl_node_resync().
 *
 * A resync has three steps. Each adds a reason of common/machine_state.h:
 *
 *   1. RESYNC_REQUESTED  The member asks the leader for a snapshot marker, and goes on serving.
 *   2. RESYNC            It has applied the marker. It pauses there instead of saving its own state, and
 *                        fetches the leader's file. So its state only moves forward, and it never has two
 *                        different files for one entry.
 *   3. DISCARDED         The file is complete and durable, and snapshot/load.c loads it.
 *
 * The member's log, votes and acknowledgements go on as usual. Before step 3 it has lost nothing. So it
 * simply goes on applying if the leader changes or does not deliver, and a crash leaves it with either its
 * old state or the leader's.
 *
 * If the load of step 3 fails, load.c goes on as after any failed load. It may fall back on the member's own
 * older snapshot. The resync is then over, and the next comparison of states shows whether another is needed.
 *
 * An outvoted member (quarantine.h) takes the state of the majority in place of the leader's.
 *
 * A state on disk needs no marker. Its resync begins at step 2, and on_disk/ fetches and installs the copy.
 *
 * Invariants:
 *   RS1  A resync is in one step at a time.
 *   RS2  In step 2, the member applies nothing after the marker. */
#include "host/integrity/resync.h"

#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/replication/fatal.h"
#include "host/snapshot/fetch.h"
#include "host/snapshot/receive.h"

#define TIMEOUT_US 300000000u /* For the leader to save its state; a transfer that runs has no limit. */
#define REST_US 60000000u     /* The node serves clients for so long after a failed attempt. */
#define NO_REST 0
#define RESYNC_REASONS (FL__REASON_RESYNC_REQUESTED | FL__REASON_RESYNC)

struct fl__resync {
    fl_term term;          /* Of the leader whose state is wanted. */
    fl_index marker;       /* In step 2: the entry at which applying has paused. */
    fl_time_us give_up_at; /* The resync ends then, unless a transfer runs. */
    fl_time_us rest_until; /* fl_node_resync() refuses a new resync before this time. */
    struct fl__snapshot_fetch fetch;
};

bool fl__resync_is_running(const struct fl_node *node)
{
    return fl__machine_state_has(&node->machine_state, RESYNC_REASONS);
}

int fl__resync_start(struct fl_node *node)
{
    if (node->status.role == FL_LEADER || node->options.is_witness)
        return FL_EINVAL;
    const int result = fl_node_ask_snapshot(node);
    if (result != FL_OK)
        return result;
    *node->resync = (struct fl__resync){.term = node->status.term, .give_up_at = node->now + TIMEOUT_US};
    fl__machine_state_add(&node->machine_state,
                          node->snapshots.is_on_disk ? FL__REASON_RESYNC : FL__REASON_RESYNC_REQUESTED);
    return FL_OK;
}

int fl_node_resync(struct fl_node *node)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    const bool is_resting = fl__node_now(node) < node->resync->rest_until;
    if (is_resting || fl__resync_is_running(node))
        return FL_EBUSY;
    return fl__resync_start(node);
}

static const char *name_source(const struct fl_node *node)
{
    return node->snapshots.quarantine.outvoted != 0 ? "majority" : "leader";
}

/* After a restart, the node no longer knows who has outvoted it. Those members may also have been removed. */
static bool knows_majority(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *member = &node->transport.slots[k];
        if (member->used && member->is_listed && member->replica->comparison.outvotes)
            return true;
    }
    return false;
}

bool fl__resync_is_source(const struct fl_node *node, const struct fl__slot *slot)
{
    if (node->snapshots.quarantine.outvoted != 0 && knows_majority(node))
        return slot->replica->comparison.outvotes;
    return node->status.has_leader && slot->member.id == node->status.leader;
}

bool fl__resync_pauses_at_marker(struct fl_node *node)
{
    if (!fl__machine_state_has(&node->machine_state, FL__REASON_RESYNC_REQUESTED))
        return false;
    if (node->applier.applied <= fl__snapshot_files_newest(node).index)
        return false; /* The node replays an old marker, and would take its own file for the leader's. */
    fl__machine_state_add(&node->machine_state, FL__REASON_RESYNC);
    fl__machine_state_withdraw(&node->machine_state, FL__REASON_RESYNC_REQUESTED);
    node->resync->marker = node->applier.applied;
    fl__say(&node->log, FL_LOG_WARN,
            "replaces its state with the %s's after entry %llu, and answers no client until then",
            name_source(node), (unsigned long long)node->resync->marker);
    return true;
}

/* ---------------------------------------------------------------------------------------------- giving up */

static void end(struct fl_node *node, fl_time_us rest_us)
{
    fl__machine_state_withdraw(&node->machine_state, RESYNC_REASONS);
    node->resync->rest_until = node->now + rest_us;
    fl__node_wake(node);
}

static bool has_leader_changed(const struct fl_node *node)
{
    return node->status.term != node->resync->term;
}

/* Ends a resync in step 2. */
static void keep_own_state(struct fl_node *node, fl_time_us rest_us)
{
    fl__say(&node->log, FL_LOG_WARN, "keeps its own state: %s",
            has_leader_changed(node) ? "the leader has changed" : "no snapshot has arrived");
    end(node, rest_us);
}

void fl__resync_give_up(struct fl_node *node)
{
    fl__say(&node->log, FL_LOG_WARN, "keeps its own state: the %s has sent no copy of its state",
            name_source(node));
    end(node, REST_US);
}

/* -------------------------------------------------------------------------------------------------- turns */

/* Step 1. */
static void await_marker(struct fl_node *node)
{
    if (has_leader_changed(node) || !node->snapshots.is_requested)
        end(node, NO_REST); /* No marker will come for this request, but a new request may succeed. */
    else if (node->now >= node->resync->give_up_at)
        end(node, REST_US);
}

static bool helps(const struct fl_node *node, const struct fl__slot *member,
                  const struct fl__snapshot_id *snapshot)
{
    if (snapshot->index < node->resync->marker)
        return false; /* The state must only move forward. */
    if (snapshot->index > node->status.commit)
        return false; /* The node cannot tell yet whether its own log leads to that state. */
    return fl__resync_is_source(node, member);
}

/* Step 2. */
static void await_file(struct fl_node *node)
{
    const struct fl__resync *resync = node->resync;
    if (node->snapshots.is_noting)
        return; /* The log is recording a snapshot, which may be the awaited one. */
    if (fl__snapshot_files_newest(node).index >= resync->marker) {
        fl__machine_state_add(&node->machine_state, FL__REASON_DISCARDED);
        fl__node_wake(node);
        return;
    }
    /* A transfer may go on under a new leader. But if this node leads now, its pause stops all clients. */
    if (fl__snapshot_receive_is_busy(node) && node->status.role != FL_LEADER)
        return;
    /* No member keeps a snapshot at a void marker, such as one before a switch of releases. */
    if (has_leader_changed(node) || fl__node_is_void_at(node, resync->marker))
        keep_own_state(node, NO_REST);
    else if (node->now >= resync->give_up_at)
        keep_own_state(node, REST_US);
    else /* The source may still be saving, so the node requests no further marker. */
        (void)fl__snapshot_fetch_look(node, &node->resync->fetch, helps);
}

static bool awaits_file(const struct fl_node *node)
{
    if (!fl__machine_state_has(&node->machine_state, FL__REASON_RESYNC))
        return false;
    if (node->snapshots.is_on_disk)
        return false;
    return !fl__machine_state_is_discarded(&node->machine_state);
}

fl_time_us fl__resync_look(struct fl_node *node)
{
    if (!fl__resync_is_running(node))
        return UINT64_MAX;
    if (fl__machine_state_has(&node->machine_state, FL__REASON_RESYNC_REQUESTED))
        await_marker(node);
    else if (awaits_file(node))
        await_file(node);
    return awaits_file(node) ? node->now + node->options.election_timeout_us : UINT64_MAX;
}

static void check(const struct fl_node *node)
{
    fl_assert((node->machine_state.reasons & RESYNC_REASONS) != RESYNC_REASONS); /* RS1 */
    if (awaits_file(node))
        fl_assert(node->applier.applied == node->resync->marker); /* RS2 */
}

const struct fl__module fl__resync_module = {
    .state_offset = offsetof(struct fl_node, resync),
    .state_size = sizeof(struct fl__resync),
    .check = check,
};

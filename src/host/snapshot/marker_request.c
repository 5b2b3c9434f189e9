/* marker_request.c - lets any member ask the leader for a snapshot.
 *
 * Only a leader can put a marker into the log. So the request is a flag in the state that a member tells the
 * others (peer_state.c), and a later leader finds it too.
 *
 * The next marker that is applied here ends the request, whichever member asked for it: the state that is
 * saved there has all that this node had applied when it asked. On a leader, only a marker that it appends
 * after the request counts, so that the snapshot also has what a follower has committed first. */
#include "host/snapshot/marker_request.h"

#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/node/faults.h"
#include "host/node/level.h"
#include "host/node/peer_state.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"

#define TIMEOUT_US 10000000u /* After this time a request is unlikely to be granted. */
#define REPEAT_US 15000000u  /* Longer, so that the leader sees each repetition as a new request. */

struct fl__marker_request {
    fl_index after;   /* A marker after this entry satisfies the request. */
    fl_time_us until; /* The request ends at this time, even without a marker. */
};

static bool is_open(const struct fl_node *node)
{
    const struct fl__marker_request *request = node->marker_request;
    if (!node->snapshots.is_requested)
        return false;
    if (node->snapshots.marker > request->after)
        return false; /* This node has applied a later marker, or has appended one as the leader. */
    /* A member that has caught up by a snapshot never applies its marker. */
    const bool has_passed_marker =
        node->applier.applied > request->after && fl__snapshot_files_newest(node).index > request->after;
    return !has_passed_marker && node->now < fl__sync_time_stretch(node, request->until);
}

static void begin(struct fl_node *node, fl_index after)
{
    *node->marker_request = (struct fl__marker_request){.after = after, .until = node->now + TIMEOUT_US};
    node->snapshots.is_requested = true;
    fl__node_wake(node);
}

void fl__marker_request_withdraw(struct fl_node *node)
{
    node->snapshots.is_requested = false;
}

/* A marker up to this entry is no answer to a request that begins now. A node that replays its log from the
 * older snapshot has not reached the marker of its newest snapshot yet, but that marker is old all the
 * same. */
static fl_index find_last_old_entry(const struct fl_node *node)
{
    const fl_index applied = node->applier.applied, marker = node->snapshots.marker;
    const fl_index passed = marker > applied ? marker : applied;
    const fl_index newest_snapshot = fl__snapshot_files_newest(node).index;
    return newest_snapshot > passed ? newest_snapshot : passed;
}

void fl__marker_request_make(struct fl_node *node)
{
    if (node->snapshots.is_marked) /* The marker that was applied just now ends an earlier request. */
        fl__marker_request_withdraw(node);
    /* A leader grants a request once. If an earlier request has ended in this turn, the leader must see the
     * flag go off and on again, or it would take the new request for the one that it has granted. */
    if (!node->snapshots.is_requested)
        fl__peer_state_send_changes(node);
    begin(node, find_last_old_entry(node));
}

void fl__marker_request_repeat(struct fl_node *node, fl_time_us *next_at)
{
    if (!node->raft || !node->status.has_leader || node->now < *next_at)
        return;
    *next_at = node->now + fl__sync_time_stretch(node, REPEAT_US);
    fl__marker_request_make(node);
}

int fl_node_ask_snapshot(struct fl_node *node)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (!fl__node_may(node, FL__USE_LOG))
        return FL_EDAMAGED;
    if (!node->raft || !node->status.has_leader)
        return FL_ENOLEADER;
    if (!fl__level_has_snapshots(node))
        return FL_EVERSION;
    fl__node_now(node);
    fl__marker_request_make(node);
    return FL_OK;
}

void fl__marker_request_look(struct fl_node *node)
{
    /* The next marker has to wait for a running save, so the time-out counts from the end of that save. */
    if (node->snapshots.is_requested && node->snapshots.is_saving)
        node->marker_request->until = node->now + TIMEOUT_US;
    node->snapshots.is_requested = is_open(node);
}

static bool waits_for_marker(const struct fl__slot *slot)
{
    if (slot->replica->choice.wants_marker)
        return true; /* The leader itself wants a new snapshot for this member: see repair_choice.c. */
    /* A member withdraws its request once it has applied the marker, which is later than the leader does. */
    return slot->state.wants_snapshot && !slot->replica->request_is_granted;
}

bool fl__marker_request_is_pending(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && waits_for_marker(slot))
            return true;
    }
    return node->snapshots.is_requested;
}

void fl__marker_request_grant(struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        slot->replica->request_is_granted = slot->state.wants_snapshot;
        slot->replica->choice.wants_marker = false;
    }
}

const struct fl__module fl__marker_request_module = {
    .state_offset = offsetof(struct fl_node, marker_request),
    .state_size = sizeof(struct fl__marker_request),
};

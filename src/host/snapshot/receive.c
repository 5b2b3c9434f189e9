/* receive.c - decides which snapshot this node fetches from other members, and when.
 *
 * receive_requests.c then gets the bytes, and receive_file.c stores them. receive_state.h has the steps of a
 * transfer, and its invariants.
 *
 * Only an offer begins or resumes a transfer, so this node's term is not below the one in which the snapshot
 * was committed. The leader makes the offer. Without a leader, a voter makes it when this node, as a
 * candidate, asks for entries that are compacted (core/fetch.c). Below, "the leader" stands for either of the
 * two.
 *
 * A new offer does not replace a running transfer, because any member with the same snapshot can take over as
 * the source.
 *
 * The exception is a repair. It begins without an offer, for a snapshot that this node knows to be committed.
 *
 * The partial file may be of an older snapshot than the offered one. For example, the node had most of the
 * snapshot of entry 1000 when it restarted, and the leader now offers that of entry 2000. The node then
 * finishes the older snapshot, provided that the leader has the log after entry 1000. The members' NOTED
 * frames supply that snapshot's id. Each id is tried once until another chunk is stored, so a snapshot that
 * no member can send is soon given up. */
#include "host/snapshot/receive.h"

#include "host/common/module.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/replication/needed_member.h"
#include "host/snapshot/receive_file.h"
#include "host/snapshot/receive_requests.h"
#include "host/snapshot/receive_state.h"

#include <stdlib.h>
#include <string.h>

#define STILL_US 60000000u /* Without progress for so long, the others need not retain their logs. */
#define HEAD_SIZE_MIN 4096 /* It is assumed until the head's first bytes tell the real size. */

/* ---------------------------------------------------------------------------------------------- beginning */

/* Whether this node still needs the snapshot of this entry. */
static bool is_needed(const struct fl_node *node, fl_index index)
{
    if (node->snapshot_receiver->reason == FL__RECEIVE_REPAIR)
        return fl__snapshot_files_awaits_file(node);
    const bool covers_hole = node->snapshots.lacks != 0 && node->snapshots.lacks <= index;
    return index > node->status.commit || covers_hole;
}

static void say_beginning(struct fl_node *node, const struct fl__slot *slot,
                          const struct fl__snapshot_id *snapshot)
{
    if (node->snapshots.is_on_disk)
        fl__say(&node->log, FL_LOG_INFO, "gets the terms and members up to entry %llu from %s",
                (unsigned long long)snapshot->index, slot->member.name);
    else
        fl__say(&node->log, FL_LOG_INFO, "gets the snapshot of entry %llu from %s: %llu bytes",
                (unsigned long long)snapshot->index, slot->member.name, (unsigned long long)snapshot->size);
}

static void begin(struct fl_node *node, struct fl__slot *slot, const struct fl__offer *offer,
                  enum fl__receive_reason reason)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    struct fl__on_disk_state *on_disk = &node->snapshots.on_disk;
    /* For a state on disk, the file is only a head. That head must not replace the log before the state is
     * durable up to the same entry. So on_disk/ first gets or syncs the state, and the offer is repeated. */
    if (node->raft && node->snapshots.is_on_disk && offer->snapshot.index > on_disk->durable) {
        on_disk->offered = offer->snapshot.index;
        fl__node_wake(node);
        return;
    }
    receiver->head_bytes = malloc((size_t)offer->head_size);
    if (!receiver->head_bytes)
        return;
    receiver->step = FL__RECEIVE_HEAD;
    receiver->reason = reason;
    receiver->offer = *offer;
    receiver->from = slot;
    receiver->began_at = receiver->progress_at = node->now;
    /* The partial file of an older snapshot will not be continued any more. */
    if (offer->snapshot.index > receiver->partial.index)
        receiver->partial.index = 0;
    fl__snapshot_files_drop_parts(node, offer->snapshot.index);
    if (node->raft) /* A node without a core gets only the head. */
        say_beginning(node, slot, &offer->snapshot);
    fl__receive_requests_restart(node);
}

static void begin_without_offer(struct fl_node *node, struct fl__slot *slot,
                                const struct fl__snapshot_id *snapshot, enum fl__receive_reason reason)
{
    begin(node, slot, &(struct fl__offer){.snapshot = *snapshot, .head_size = HEAD_SIZE_MIN}, reason);
}

void fl__snapshot_receive_for_repair(struct fl_node *node, struct fl__slot *slot,
                                     const struct fl__snapshot_id *snapshot)
{
    if (!fl__snapshot_receive_is_paused(node))
        begin_without_offer(node, slot, snapshot, FL__RECEIVE_REPAIR);
}

void fl__snapshot_receive_cancel_repair(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    if (receiver->reason != FL__RECEIVE_REPAIR || receiver->is_given_up ||
        !fl__receive_is_requesting(receiver))
        return;
    receiver->partial.index = 0; /* No offer must resume this transfer. */
    fl__receive_file_stop(node);
}

/* -------------------------------------------------------------------------------- resuming a partial file */

/* The snapshot of that entry that a connected member has reported; NULL: there is none. */
static const struct fl__snapshot_id *find_noted(const struct fl__slot *slot, fl_index index)
{
    if (!fl__receive_requests_can_ask(slot))
        return NULL;
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++)
        if (slot->replica->comparison.noted.list[k].index == index)
            return &slot->replica->comparison.noted.list[k];
    return NULL;
}

/* Continues the partial file in place of the leader's offer. False: that is of no use, or has been tried. */
static bool resume(struct fl_node *node, struct fl__slot *leader, const struct fl__offer *offer)
{
    struct fl__partial_snapshot *partial = &node->snapshot_receiver->partial;
    struct fl__slot *slots = node->transport.slots, *source = NULL;
    const struct fl__snapshot_id *chosen = NULL;
    /* A transfer of the offered snapshot continues that snapshot's own partial file anyway. */
    const bool is_older = partial->index < offer->snapshot.index;
    const bool leader_has_later_log = partial->index >= offer->compacted;
    if (!is_older || !leader_has_later_log || !is_needed(node, partial->index))
        return false;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) { /* The leader comes first. */
        const uint32_t at = ((uint32_t)(leader - slots) + k) % node->transport.slot_count;
        const struct fl__snapshot_id *noted = find_noted(&slots[at], partial->index);
        if (!noted || partial->is_tried[at])
            continue;
        if (!chosen) {
            chosen = noted;
            source = &slots[at];
        }
        /* This attempt covers all members that have the chosen id. Another id gets an attempt of its own
         * only if equal states may give different bytes. Otherwise it is the id of a diverged state. */
        partial->is_tried[at] = !node->snapshots.functions.varies || fl__snapshot_is_same(noted, chosen);
    }
    if (chosen)
        begin_without_offer(node, source, chosen, FL__RECEIVE_RESUMED);
    return chosen != NULL;
}

static void on_name(void *context, const char *name)
{
    struct fl__partial_snapshot *partial = context;
    fl_index index;
    bool is_part;
    if (fl__snapshot_parse_name(name, &index, &is_part) && is_part && index > partial->index)
        partial->index = index;
}

static void take_offer(struct fl_node *node, struct fl__slot *slot, struct fl__offer offer);

/* A listing that fails costs only the partial file, so its result is ignored. */
static void on_listed(struct fl_io_op *op)
{
    struct fl_node *node = op->owner;
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    receiver->progress_at = fl__node_now(node);
    receiver->step = FL__RECEIVE_IDLE;
    fl__node_wake(node);
    if (!node->is_closing)
        take_offer(node, receiver->from, receiver->offer);
}

/* Looks for the partial file of an earlier process, and then takes the offer again. */
static void list_directory(struct fl_node *node, struct fl__slot *slot, const struct fl__offer *offer)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    receiver->is_listed = true;
    receiver->offer = *offer;
    receiver->from = slot;
    receiver->began_at = node->now;
    receiver->step = FL__RECEIVE_LISTING;
    receiver->op = (struct fl_io_op){.done = on_listed, .owner = node};
    node->io->vtable->list(node->io, &receiver->op, node->directory, on_name, &receiver->partial);
}

/* ------------------------------------------------------------------------------------------------- frames */

static bool wants_offer(const struct fl_node *node, fl_index index)
{
    if (!node->raft || !node->snapshots.is_given)
        return false; /* This node could not install or load a snapshot. */
    if (fl__snapshot_receive_is_busy(node) || fl__snapshot_receive_is_paused(node))
        return false;
    if (node->release.holds_offers)
        return false; /* The trial of a new build needs the log that the snapshot would replace. */
    /* The leader goes on offering until the last snapshot is recorded here, and acknowledged. */
    const bool is_installing = node->status.synced < node->status.compacted;
    return !is_installing && is_needed(node, index);
}

/* The leader repeats an offer that is ignored here. */
static void take_offer(struct fl_node *node, struct fl__slot *slot, struct fl__offer offer)
{
    if (!wants_offer(node, offer.snapshot.index))
        return;
    if (node->snapshots.is_on_disk) { /* A head is too small to be worth resuming or limiting. */
        begin(node, slot, &offer, FL__RECEIVE_OFFERED);
        return;
    }
    if (!node->snapshot_receiver->is_listed) {
        list_directory(node, slot, &offer);
        return;
    }
    if (!fl__budget_begin_transfer(node, fl__node_is_needed(node)))
        return; /* Too many other groups of this process are receiving snapshots. */
    if (!resume(node, slot, &offer))
        begin(node, slot, &offer, FL__RECEIVE_OFFERED);
}

int fl__snapshot_receive_offered(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__offer offer;
    if (fl__snapshot_frame_get_offer(frame, &offer) != FL_OK)
        return FL_EMESSAGE;
    take_offer(node, slot, offer);
    return FL_OK;
}

int fl__snapshot_receive_take(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__snapshot_frame chunk;
    if (fl__snapshot_frame_get(frame, &chunk) != FL_OK)
        return FL_EMESSAGE;
    fl__receive_requests_take(node, slot, &chunk);
    return FL_OK;
}

/* -------------------------------------------------------------------------------------------------- turns */

fl_time_us fl__snapshot_receive_look(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    if (receiver->is_given_up || !fl__receive_is_requesting(receiver))
        return UINT64_MAX; /* No transfer runs, or the end of a disk operation wakes the node. */
    if (!is_needed(node, receiver->offer.snapshot.index) || fl__receive_requests_are_in_vain(node)) {
        receiver->partial.index = 0; /* The next offer must not resume this transfer. */
        fl__receive_file_stop(node);
        return UINT64_MAX;
    }
    if (receiver->step == FL__RECEIVE_CHUNKS && receiver->stored_count == receiver->chunk_count) {
        fl__receive_file_finish(node);
        return UINT64_MAX;
    }
    return fl__receive_requests_look(node);
}

bool fl__snapshot_receive_is_busy(const struct fl_node *node)
{
    return node->snapshot_receiver->step != FL__RECEIVE_IDLE;
}

bool fl__snapshot_receive_is_paused(const struct fl_node *node)
{
    const struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    if (node->now >= receiver->paused_until)
        return false;
    return node->now < receiver->needed_paused_until || !fl__node_is_needed(node);
}

fl_index fl__snapshot_receive_index(const struct fl_node *node)
{
    const struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    if (receiver->step == FL__RECEIVE_IDLE || receiver->step == FL__RECEIVE_LISTING)
        return 0;
    const bool stands_still = node->now - receiver->progress_at >= fl__sync_time_stretch(node, STILL_US);
    return stands_still ? 0 : receiver->offer.snapshot.index;
}

void fl__snapshot_receive_fill_job(const struct fl_node *node, struct fl_node_job *out)
{
    const struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const uint64_t size = receiver->offer.snapshot.size;
    const uint64_t done = receiver->stored_count * FL__CHUNK_SIZE;
    *out = (struct fl_node_job){.kind = FL_JOB_GET,
                                .index = receiver->offer.snapshot.index,
                                .done = done < size ? done : size,
                                .size = size,
                                .time_us = node->now - receiver->began_at};
    if (receiver->from)
        memcpy(out->peer, receiver->from->member.name, sizeof out->peer);
}

/* In the other steps, the disk operation in flight stops the transfer when it ends. */
static void on_close(struct fl_node *node)
{
    if (fl__receive_is_requesting(node->snapshot_receiver))
        fl__receive_file_stop(node);
}

static void check(const struct fl_node *node)
{
    const struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    uint32_t used_count = 0, writing_count = 0, complete_count = 0;
    uint64_t marked_count = 0;
    for (uint32_t k = 0; k < receiver->part_count; k++) {
        const struct fl__receive_part *part = &receiver->parts[k];
        const bool is_complete = part->is_used && receiver->has[part->number];
        fl_assert(is_complete || !part->is_writing); /* R2 */
        if (part->is_used)
            used_count++;
        if (part->is_writing)
            writing_count++;
        if (is_complete)
            complete_count++;
    }
    fl_assert(used_count == receiver->used_count && writing_count == receiver->writing_count); /* R1 */
    if (receiver->is_given_up)
        return;
    for (uint64_t number = 0; number < receiver->chunk_count; number++)
        if (receiver->has[number])
            marked_count++;
    fl_assert(marked_count == receiver->stored_count + complete_count); /* R3 */
    if (receiver->step >= FL__RECEIVE_ENDING)
        fl_assert(receiver->stored_count == receiver->chunk_count); /* R4 */
}

const struct fl__module fl__snapshot_receive_module = {
    .state_offset = offsetof(struct fl_node, snapshot_receiver),
    .state_size = sizeof(struct fl__snapshot_receiver),
    .on_close = on_close,
    .is_busy = fl__snapshot_receive_is_busy,
    .check = check,
};

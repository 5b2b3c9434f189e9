/* view_receive.c - replaces this node's on-disk state by a view of another member's.
 *
 *     [ idle ] --a need--> [ streaming ] --all written, nothing is being applied--> [ installing ]
 *
 * A transfer changes only the state, and nothing in the log. Afterwards the state is ahead of the log, as it
 * may be at any start (replication/resume.c), and the leader's head then replaces the log. So a power failure
 * between the two needs no recovery of its own, and a member that starts with a copy gets only the head.
 *
 * The receiver stays with its source across broken connections and elections. If the source refuses, is gone
 * or stalls, the transfer begins again with the next member. Each stall doubles the time that a source gets,
 * so a view that is slow to open succeeds in the end. Each failure after the first byte doubles the pause
 * before the next attempt. The first pause is an election time-out, unless the machine has reported an
 * error. While commits depend on this node, no pause is longer than the first one after such an error. */
#include "host/on_disk/view_receive.h"

#include "host/common/backoff.h"
#include "host/common/deadline.h"
#include "host/common/options.h"
#include "host/integrity/quarantine.h"
#include "host/integrity/resync.h"
#include "host/net/channel.h"
#include "host/net/view_frames.h"
#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/on_disk/failed_sync.h"
#include "host/on_disk/tasks.h"
#include "host/on_disk/view_send.h"
#include "host/on_disk/window.h"
#include "host/replication/apply.h"
#include "host/replication/forward.h"
#include "host/replication/needed_member.h"
#include "host/replication/resume.h"
#include "host/snapshot/save.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define STALLS_MAX 8

struct transfer {
    struct fl__view_ask ask; /* As last sent; `transfer` 0: none runs. */
    struct fl__slot *source;
    fl_id source_id;
    uint64_t view; /* 0: no byte has come yet. */
    struct fl__state_position position;
    struct fl__window window;     /* What the machine has not taken yet. */
    struct fl__copy_window ahead; /* How much of `window` the source may fill. */
    bool is_received, has_copy, is_installing;
    fl_time_us began_at, asked_at, up_at, progress_at, poll_at;
};

struct fl__view_receiver {
    struct transfer transfer;
    bool is_tried[FL__SLOTS_MAX];
    bool found_none;
    uint32_t stalls;
    fl_time_us next_at; /* The next attempt, after one that found no source or no room in the budget. */
    fl_time_us failed_at, paused_until; /* When the last transfer was given up, and the end of its pause. */
    fl_time_us pause_us;                /* After the last failure. */
    fl_time_us install_us;              /* How long the last successful installation took. */
};

int fl__view_receive_create(struct fl_node *node)
{
    node->on_disk_tasks->receiver = calloc(1, sizeof(struct fl__view_receiver));
    return node->on_disk_tasks->receiver ? FL_OK : FL_ENOMEM;
}

static bool can_ask(const struct fl__slot *slot)
{
    return slot->used && slot->is_up && slot->channel && slot->channel->is_confirmed;
}

static bool is_connected(const struct transfer *transfer)
{
    return transfer->source->member.id == transfer->source_id && can_ask(transfer->source);
}

static void ask(struct fl_node *node, struct transfer *transfer, uint64_t limit)
{
    struct fl__buffer *control =
        is_connected(transfer) ? fl__channel_control(transfer->source->channel) : NULL;
    if (!control)
        return;
    transfer->ask.offset = transfer->window.begin;
    transfer->ask.limit = limit;
    transfer->asked_at = node->now;
    fl__view_frame_put_ask(control, &transfer->ask);
}

void fl__view_receive_end(struct fl_node *node)
{
    struct transfer *transfer = &node->on_disk_tasks->receiver->transfer;
    if (transfer->ask.transfer == 0)
        return;
    ask(node, transfer, 0);
    if (transfer->has_copy)
        node->snapshots.on_disk.functions.discard(node->machine.state);
    free(transfer->window.bytes);
    *transfer = (struct transfer){0};
    node->snapshots.on_disk.receiving = 0;
    node->snapshots.on_disk.is_stalled = false;
    fl__node_wake(node);
}

static void give_up(struct fl_node *node, const char *why, fl_time_us pause_us)
{
    struct fl__view_receiver *receiver = node->on_disk_tasks->receiver;
    const struct transfer *transfer = &receiver->transfer;
    const char *peer = transfer->source->member.name;
    if (transfer->view != 0 || pause_us > 0)
        pause_us = receiver->pause_us =
            fl__backoff(receiver->pause_us, pause_us > 0 ? pause_us : node->options.election_timeout_us);
    fl__tell(node, FL_LOG_WARN,
             &(struct fl_node_event){
                 .kind = FL_NODE_SNAPSHOT_FAILED, .peer = peer, .index = transfer->position.index},
             "did not get the state of %s: %s; tries again in %" PRIu64 " ms", peer, why, pause_us / 1000);
    if (transfer->view != 0)
        node->snapshots.failed_transfer = transfer->position.index;
    receiver->failed_at = node->now;
    receiver->paused_until = node->now + pause_us;
    fl__view_receive_end(node);
}

/* ---------------------------------------------------------------------------------------------- beginning */

static bool is_candidate(const struct fl_node *node, const struct fl__slot *slot, bool is_resync)
{
    return can_ask(slot) && !node->on_disk_tasks->receiver->is_tried[slot - node->transport.slots] &&
           (!is_resync || fl__resync_is_source(node, slot));
}

static struct fl__slot *choose_source(struct fl_node *node, bool is_resync)
{
    struct fl__slot *slots = node->transport.slots;
    struct fl__slot *leader =
        node->status.has_leader ? fl__transport_slot(&node->transport, node->status.leader) : NULL;
    if (leader && is_candidate(node, leader, is_resync))
        return leader;
    for (uint32_t k = 0; k < node->transport.slot_count; k++)
        if (is_candidate(node, &slots[k], is_resync))
            return &slots[k];
    return NULL;
}

static void begin(struct fl_node *node, const struct fl__view_need *need)
{
    struct fl__view_receiver *receiver = node->on_disk_tasks->receiver;
    const size_t capacity = fl__window_capacity(fl__options_part_size(&node->options));
    if (!fl__budget_begin_transfer(node, fl__node_is_needed(node))) {
        receiver->next_at = node->now + node->options.heartbeat_us;
        return;
    }
    struct fl__slot *source = choose_source(node, need->is_resync);
    uint8_t *bytes = source ? malloc(capacity) : NULL;
    if (!bytes) {
        receiver->found_none = !source;
        receiver->next_at = node->now + node->options.election_timeout_us;
        memset(receiver->is_tried, 0, sizeof receiver->is_tried);
        return;
    }
    receiver->is_tried[source - node->transport.slots] = true;
    receiver->transfer = (struct transfer){.ask = {.transfer = fl__node_seed(node) | 1, .least = need->least},
                                           .source = source,
                                           .source_id = source->member.id,
                                           .window = {.bytes = bytes, .capacity = capacity},
                                           .began_at = node->now,
                                           .up_at = node->now,
                                           .progress_at = node->now};
    receiver->transfer.ahead = fl__copy_window_begin(capacity, node->now, node->options.election_timeout_us);
    node->snapshots.on_disk.receiving = need->least;
}

/* ---------------------------------------------------------------------------------------------- streaming */

static int accept_view(struct fl_node *node, struct transfer *transfer, const struct fl__view_part *part)
{
    if (fl__position_decode(&part->position, &transfer->position) != FL_OK || part->view == 0 ||
        transfer->position.index < transfer->ask.least)
        return FL_EMESSAGE;
    if (fl__position_why_foreign(node, &transfer->position))
        return FL_ECLUSTER;
    transfer->view = part->view;
    node->snapshots.on_disk.receiving = transfer->position.index;
    node->on_disk_tasks->receiver->found_none = false;
    fl__say(&node->log, FL_LOG_INFO, "gets the state after entry %" PRIu64 " from %s",
            transfer->position.index, transfer->source->member.name);
    return FL_OK;
}

/* After a new connection the sender repeats bytes that are here already. */
static int store_part(struct fl_node *node, struct transfer *transfer, const struct fl__view_part *part)
{
    struct fl__window *window = &transfer->window;
    const uint64_t end = part->offset + part->size;
    if (part->offset > window->end || end > window->begin + window->capacity)
        return FL_EMESSAGE;
    while (window->end < end) {
        size_t size;
        uint8_t *out = fl__window_piece(window, window->end, end, &size);
        memcpy(out, part->data + (window->end - part->offset), size);
        window->end += size;
        fl__copy_window_count(&transfer->ahead, size, node->now);
        node->snapshots.received_size += size;
        transfer->progress_at = node->now;
    }
    transfer->is_received = part->step == FL__VIEW_END && end == window->end;
    return FL_OK;
}

int fl__view_receive_take(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct transfer *transfer = &node->on_disk_tasks->receiver->transfer;
    struct fl__view_part part;
    if (fl__view_frame_get_part(frame, &part) != FL_OK)
        return FL_EMESSAGE;
    if (part.step == FL__VIEW_REFUSED) /* Those of a former leader would delay the election for ever. */
        slot->channel->got_payload = false;
    if (slot != transfer->source || part.transfer != transfer->ask.transfer || transfer->is_received)
        return FL_OK;
    if (part.step == FL__VIEW_REFUSED && transfer->view == 0) {
        fl__view_receive_end(node); /* That member is behind, or has no usable state. */
        return FL_OK;
    }
    if (part.step == FL__VIEW_REFUSED || (transfer->view != 0 && part.view != transfer->view)) {
        give_up(node, "that member has closed its view", 0);
        return FL_OK;
    }
    const int result = transfer->view == 0 ? accept_view(node, transfer, &part) : FL_OK;
    if (result == FL_ECLUSTER) {
        give_up(node, "it is the state of another cluster", FL__ON_DISK_RETRY_US);
        return FL_OK;
    }
    return result == FL_OK ? store_part(node, transfer, &part) : result;
}

/* FL_OK: the machine has taken all that is here. */
static int write_copy(struct fl_node *node, struct transfer *transfer)
{
    struct fl__window *window = &transfer->window;
    const fl_time_us began = node->io->vtable->now(node->io);
    while (window->begin < window->end || (transfer->is_received && window->end == 0)) {
        size_t size;
        const uint8_t *data = fl__window_piece(window, window->begin, window->end, &size);
        size = size < FL__CHUNK_SIZE ? size : FL__CHUNK_SIZE;
        transfer->has_copy = true;
        const int64_t taken =
            node->snapshots.on_disk.functions.receive(node->machine.state, window->begin, data, size);
        if (taken < 0 || size == 0)
            return (int)taken;
        fl_assert((uint64_t)taken <= size);
        window->begin += (uint64_t)taken;
        if (taken > 0)
            transfer->progress_at = node->now;
        if (taken == 0 || node->io->vtable->now(node->io) - began >= FL__ON_DISK_TURN_US)
            return FL_EBUSY;
    }
    return FL_OK;
}

/* How long the receiver waits for a source that is not connected. */
static fl_time_us find_patience_us(struct fl_node *node, const struct transfer *transfer)
{
    if (transfer->view == 0)
        return node->options.election_timeout_us; /* Nothing is lost by asking another member. */
    const struct fl__slot *leader =
        node->status.has_leader ? fl__transport_slot(&node->transport, node->status.leader) : NULL;
    const bool has_other_source = leader && leader != transfer->source && can_ask(leader);
    if (!has_other_source)
        return FL__ON_DISK_QUIET_US;
    /* If only this node's link to the source is broken, the leader still commits with that source. */
    const bool leader_reaches_more = leader->state.health.reach > node->transport.state.health.reach;
    const bool stops_commits = !leader_reaches_more && fl__node_is_needed(node);
    return stops_commits ? node->options.election_timeout_us : FL__ON_DISK_QUIET_US;
}

/* False: the transfer was given up. */
static bool keep_source(struct fl_node *node, struct transfer *transfer)
{
    struct fl__view_receiver *receiver = node->on_disk_tasks->receiver;
    if (is_connected(transfer) || transfer->is_received)
        transfer->up_at = node->now;
    if (node->now - transfer->up_at >= find_patience_us(node, transfer)) {
        give_up(node, "that member is not connected", 0);
        return false;
    }
    if (node->now - transfer->progress_at >=
        fl__sync_time_stretch(node, FL__ON_DISK_STALL_US << receiver->stalls)) {
        receiver->stalls += receiver->stalls < STALLS_MAX;
        give_up(node,
                transfer->is_received
                    ? "the state machine is still busy with a batch, a sync, a checksum or the copy"
                    : "the transfer makes no progress",
                0);
        return false;
    }
    return true;
}

/* Also without news: the sender must keep its view, and a leader must see that this member is at work. */
static void acknowledge(struct fl_node *node, struct transfer *transfer)
{
    if (transfer->ask.limit == 0 || transfer->window.begin > transfer->ask.offset ||
        node->now - transfer->asked_at >= node->options.heartbeat_us)
        ask(node, transfer, transfer->window.begin + transfer->ahead.size);
}

/* --------------------------------------------------------------------------------------------- installing */

static void finish(struct fl_node *node, struct transfer *transfer)
{
    const struct fl__state_position position = transfer->position;
    fl__apply_restart(node, position.index, position.time_us);
    fl__resume_begin(node, &position);
    node->snapshots.on_disk.durable = position.index;
    fl__failed_sync_set(node, FL__SYNC_SOUND);
    fl__machine_state_loaded(&node->machine_state);
    fl__quarantine_installed(node, position.index);
    fl__tell(node, FL_LOG_INFO, &(struct fl_node_event){.kind = FL_NODE_LOADED, .index = position.index},
             "installed the state after entry %" PRIu64 " from %s: %" PRIu64 " bytes in %" PRIu64 " ms",
             position.index, transfer->source->member.name, transfer->window.end,
             (node->now - transfer->began_at) / 1000);
    node->on_disk_tasks->receiver->install_us = node->now - transfer->progress_at;
    transfer->has_copy = false;
    fl__view_receive_end(node);
    fl__forward_skipped(node, position.term); /* Last: the machine may close the node in an answer. */
}

/* The copy is whole. Nothing more is applied from here on: see fl__view_receive_is_installing(). */
static int install(struct fl_node *node, struct transfer *transfer)
{
    if (node->applier.applying != FL__APPLYING_NOTHING || node->on_disk_tasks->is_syncing ||
        node->snapshots.on_disk.summing != 0)
        return FL_EBUSY;
    fl__view_send_end(node);
    transfer->is_installing = true;
    fl__machine_state_add(&node->machine_state, FL__REASON_INSTALLING); /* on_disk.c withdraws it. */
    const int result = node->snapshots.on_disk.functions.install(node->machine.state);
    if (result == FL_OK)
        finish(node, transfer);
    return result;
}

/* -------------------------------------------------------------------------------------------------- turns */

/* The log has supplied the entries meanwhile. */
static bool is_useless(const struct fl_node *node, const struct transfer *transfer,
                       const struct fl__view_need *need)
{
    const fl_index index = transfer->position.index;
    const bool is_behind = !need->is_unusable && index <= node->applier.applied + node->applier.handed;
    return need->least == 0 || (transfer->view != 0 && is_behind);
}

/* The other members must not retain their logs for a machine that hangs, and install() cannot be given up. A
 * slow install() may therefore be in vain once, and then gets more time. */
static void watch_machine(struct fl_node *node, const struct transfer *transfer)
{
    const fl_time_us still_us = node->now - transfer->progress_at;
    const fl_time_us patience_us = FL__ON_DISK_STALL_US + 2 * node->on_disk_tasks->receiver->install_us;
    const bool is_stalled = transfer->is_received && still_us >= fl__sync_time_stretch(node, patience_us);
    if (is_stalled && !node->snapshots.on_disk.is_stalled)
        fl__tell(
            node, FL_LOG_WARN,
            &(struct fl_node_event){.kind = FL_NODE_SNAPSHOT_FAILED, .index = transfer->position.index},
            "has waited %" PRIu64
            " s for the state machine to install a copy; the other members no longer retain their logs for it",
            still_us / 1000000);
    node->snapshots.on_disk.is_stalled = is_stalled;
}

static fl_time_us advance(struct fl_node *node, struct transfer *transfer)
{
    int result = node->now < transfer->poll_at ? FL_EBUSY
                 : transfer->is_installing     ? FL_OK
                                               : write_copy(node, transfer);
    if (result == FL_OK && transfer->is_received)
        result = install(node, transfer);
    if (result != FL_OK && result != FL_EBUSY) {
        if (result == FL_ENOSPC)
            fl__snapshot_files_need_space(node, FL__SHORTAGE_TRANSFER);
        give_up(node, fl_error_text(result), FL__ON_DISK_RETRY_US);
    }
    if (transfer->ask.transfer == 0 || (!transfer->is_installing && !keep_source(node, transfer)))
        return UINT64_MAX;
    watch_machine(node, transfer);
    acknowledge(node, transfer);
    if (result == FL_EBUSY && node->now >= transfer->poll_at)
        transfer->poll_at = node->now + FL__ON_DISK_POLL_US;
    return result == FL_EBUSY ? transfer->poll_at : node->now + node->options.heartbeat_us / 2;
}

/* The end of the pause after a failure. A doubled pause would prolong an outage if commits depend on this
 * node. */
static fl_time_us find_pause_end(const struct fl_node *node)
{
    const struct fl__view_receiver *receiver = node->on_disk_tasks->receiver;
    const fl_time_us short_end = receiver->failed_at + FL__ON_DISK_RETRY_US;
    return receiver->paused_until > short_end && fl__node_is_needed(node) ? short_end
                                                                          : receiver->paused_until;
}

static fl_time_us find_next_attempt(const struct fl_node *node)
{
    const fl_time_us pause_end = find_pause_end(node), next_at = node->on_disk_tasks->receiver->next_at;
    return pause_end > next_at ? pause_end : next_at;
}

fl_time_us fl__view_receive_look(struct fl_node *node, const struct fl__view_need *need)
{
    struct fl__view_receiver *receiver = node->on_disk_tasks->receiver;
    struct transfer *transfer = &receiver->transfer;
    if (transfer->ask.transfer != 0 && !transfer->is_installing && is_useless(node, transfer, need))
        fl__view_receive_end(node);
    if (transfer->ask.transfer == 0 && need->least == 0) {
        *receiver = (struct fl__view_receiver){.install_us = receiver->install_us};
        return UINT64_MAX;
    }
    /* A head that is being saved may raise the need. */
    if (transfer->ask.transfer == 0 && node->now >= find_next_attempt(node) && !fl__save_is_busy(node) &&
        !node->snapshots.is_noting)
        begin(node, need);
    if (transfer->ask.transfer != 0)
        return advance(node, transfer);
    const fl_time_us next_at = find_next_attempt(node);
    return next_at > node->now ? next_at : UINT64_MAX;
}

bool fl__view_receive_is_paused(const struct fl_node *node)
{
    const struct fl__view_receiver *receiver = node->on_disk_tasks->receiver;
    return receiver->pause_us > 0 && node->now < find_next_attempt(node);
}

bool fl__view_receive_is_installing(const struct fl_node *node)
{
    const struct transfer *transfer = &node->on_disk_tasks->receiver->transfer;
    return transfer->is_received && transfer->window.begin == transfer->window.end;
}

bool fl__view_receive_found_none(const struct fl_node *node)
{
    return node->on_disk_tasks->receiver->found_none;
}

bool fl__view_receive_fill_job(const struct fl_node *node, struct fl_node_job *out)
{
    const struct transfer *transfer = &node->on_disk_tasks->receiver->transfer;
    if (transfer->view == 0)
        return false;
    *out = (struct fl_node_job){.kind = FL_JOB_GET,
                                .index = transfer->position.index,
                                .done = transfer->window.begin,
                                .time_us = node->now - transfer->began_at};
    memcpy(out->peer, transfer->source->member.name, sizeof out->peer);
    return true;
}

/* send.c - serves snapshot files to members that lack compacted entries.
 *
 *     IDLE --an offer or a request--> OPENING --> OPEN <--one request at a time--> READING
 *      ^                                           |
 *      +----------------- CLOSING <----------------+ quiet, unreadable, or another snapshot is wanted
 *
 * The core decides which member is offered a snapshot: a follower of this leader, or a candidate that asks
 * this node for compacted entries (core/fetch.c). That member then requests ranges of the file from any
 * member that has it. So the only state here is the unanswered requests, and one open file for each member.
 * The file stays open while requests arrive, even if it is deleted meanwhile. A transfer that has begun can
 * therefore finish, also over a new connection. The bytes are not checked here: the receiver does.
 *
 * Offers and requests are repeated by their senders, so this module may drop either.
 *
 * If the newest snapshot cannot be transferred, the members take a new one. That needs a commit, so a member
 * that commits depend on is offered the older snapshot instead: see choose_snapshot().
 *
 * Answers wait while the connection's queue is busy, and to keep within options.catch_up_rate. That limit
 * does not apply to a member that commits depend on.
 *
 * Invariants:
 *
 *   S1. A sender has a file exactly in the steps OPEN and READING.
 *   S2. An idle sender has no request and no buffer.
 *   S3. A read serves the oldest request, which is for the open snapshot and is not shorter than the read. */
#include "host/snapshot/send.h"

#include "host/common/deadline.h"
#include "host/common/module.h"
#include "host/common/options.h"
#include "host/common/thread_check.h"
#include "host/net/channel.h"
#include "host/net/snapshot_frames.h"
#include "host/node/faults.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/replication/fatal.h"
#include "host/replication/log_matching.h"
#include "host/replication/needed_member.h"
#include "log/log.h"

#include <stdlib.h>
#include <string.h>

#define QUIET_US 10000000u       /* Without a request for so long, the file is closed. */
#define GIVING_US (QUIET_US / 5) /* Without a request for so long, a transfer no longer counts as running. */
#define CHUNK_OVERHEAD (FL__FRAME_HEADER_SIZE + 24) /* The overhead of a CHUNK frame. */

enum step { IDLE, OPENING, OPEN, READING, CLOSING };

/* For one member, in the order of the transport's slots. */
struct sender {
    enum step step;
    struct fl_node *node;
    struct fl__slot *slot;
    struct fl__snapshot_id id; /* Of the open file. */
    struct fl_io_file *file;
    uint64_t file_size;
    struct fl_io_op op;
    uint8_t *bytes;                                            /* The buffer for one read. */
    struct fl__snapshot_frame_ask asks[FL__SNAPSHOT_ASKS_MAX]; /* Oldest first. */
    uint32_t ask_count;
    uint32_t read_size; /* While READING: so many bytes of the oldest request are being read. */
    uint64_t sent;      /* Bytes of the open file. */
    bool is_offering;   /* The file is opened to be offered. */
    /* The file was not offered, and only its head was sent. The member may find it useless. */
    bool is_tentative;
    bool is_announced; /* The member says that it receives the open file. */
    fl_time_us began_at, asked_at;
    fl_index failed; /* The last snapshot that was unreadable, or that the member has rejected; 0: none. */
};

struct fl__snapshot_senders {
    fl_time_us next_at;  /* The rate limit allows no read before this time. */
    uint32_t count;      /* Of the initialized senders. */
    struct sender *list; /* Room for FL__SLOTS_MAX; NULL until the first offer or request. */
};

static void on_step(struct fl_io_op *op);

static struct fl_io_op *begin_step(struct sender *sender, enum step step)
{
    sender->step = step;
    sender->op = (struct fl_io_op){.done = on_step, .owner = sender};
    return &sender->op;
}

/* Most nodes never send a snapshot, so the senders are allocated on first use. NULL: no memory. */
static struct sender *sender_of(struct fl_node *node, const struct fl__slot *slot)
{
    struct fl__snapshot_senders *senders = node->snapshot_senders;
    if (!senders->list) {
        senders->list = malloc((size_t)FL__SLOTS_MAX * sizeof *senders->list);
        senders->count = 0;
    }
    if (!senders->list)
        return NULL;
    for (; senders->count < node->transport.slot_count; senders->count++)
        senders->list[senders->count] =
            (struct sender){.node = node, .slot = &node->transport.slots[senders->count]};
    return &senders->list[slot - node->transport.slots];
}

static void close_file(struct sender *sender)
{
    if (sender->step != OPEN)
        return;
    sender->node->io->vtable->close_file(sender->node->io, begin_step(sender, CLOSING), sender->file);
    sender->file = NULL;
}

static void open_file(struct sender *sender, const struct fl__snapshot_id *id)
{
    char path[FL__PATH_MAX];
    sender->id = *id;
    sender->sent = 0;
    sender->is_tentative = true;
    sender->is_announced = false;
    sender->began_at = sender->asked_at = sender->node->now;
    fl__snapshot_path(sender->node->directory, id->index, false, path, sizeof path);
    sender->node->io->vtable->open(sender->node->io, begin_step(sender, OPENING), path, FL_IO_READ);
}

/* Whether this node's state must not spread, for example because a majority has outvoted it. The files of a
 * state on disk are only heads, which hold nothing of that state, so those are always sent. */
static bool is_withheld(const struct fl_node *node)
{
    return !fl__node_may_send_state(node) && !node->snapshots.is_on_disk;
}

/* ----------------------------------------------------------------------------------------------- offering */

/* The file cannot be opened or read. If it is the one to offer, the members take another snapshot. */
static void note_unreadable(struct sender *sender)
{
    if (sender->node->is_closing)
        return; /* The node offers nothing any more, and its log may be closed already. */
    sender->failed = sender->id.index;
    if (sender->id.index == fl__snapshot_files_offered(sender->node).index)
        sender->node->snapshots.wants_new_snapshot = true;
}

/* No frame says that a member has found damaged bytes. But such a member ends its transfer, and asks for a
 * new snapshot. Another cause of the same signs is harmless here, because either snapshot serves the
 * member. */
static bool has_rejected_file(const struct sender *sender)
{
    const struct fl__slot *slot = sender->slot;
    return sender->sent > 0 && slot->state.receiving == 0 && slot->state.wants_snapshot;
}

/* Whether a member could load this older snapshot, and then continue with the entries of this log. */
static bool can_continue_from(const struct fl_node *node, fl_index index)
{
    const bool is_of_this_cluster = index != 0 && index >= node->owner.first;
    return is_of_this_cluster && index >= fl__wal_compacted(node->wal) && !fl__node_is_void_at(node, index);
}

/* The snapshot to offer. Suppose that one of three voters is down, the second needs a snapshot, and the
 * leader's newest one is damaged. No marker for a new snapshot can be committed before the second voter has
 * caught up, so that voter gets the older snapshot, and the log after it. If the older one fails too, the
 * newest is offered again, because the first failure may have been a passing one. */
static struct fl__snapshot_id choose_snapshot(const struct sender *sender)
{
    const struct fl_node *node = sender->node;
    const struct fl__snapshot_id usual = fl__snapshot_files_offered(node);
    if (sender->failed != usual.index || !fl__member_is_needed(node, sender->slot->member.id))
        return usual;
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    return can_continue_from(node, kept[1].index) ? kept[1] : usual;
}

static void offer(struct sender *sender)
{
    fl__log_matching_send(sender->node, sender->slot, true);
    struct fl__buffer *control = sender->slot->channel ? fl__channel_control(sender->slot->channel) : NULL;
    const uint64_t head_at = fl__snapshot_head_at(sender->id.size);
    /* Two copies of the head fill the rest of the file. A truncated file may have no room for them. */
    const uint64_t head_size = sender->file_size > head_at ? (sender->file_size - head_at) / 2 : 0;
    sender->is_offering = sender->is_tentative = false;
    if (head_size == 0)
        note_unreadable(sender);
    else if (control)
        fl__snapshot_frame_put_offer(control, &(struct fl__offer){.snapshot = sender->id,
                                                                  .head_size = head_size,
                                                                  .compacted = sender->node->snapshots.told});
}

/* Whether the member already has all entries of the open snapshot, but needs a later one. */
static bool is_outdated(const struct sender *sender)
{
    const struct fl_node *node = sender->node;
    struct fl_peer_status peer;
    if (!node->raft || !fl__node_peer(node, sender->slot->member.id, &peer))
        return false;
    const bool has_open_snapshot = peer.match >= sender->id.index;
    const bool lacks_compacted_entries = peer.match < node->snapshots.told;
    const bool lacks_chosen_snapshot = peer.match < sender->slot->replica->choice.offered;
    return has_open_snapshot && (lacks_compacted_entries || lacks_chosen_snapshot);
}

/* Whether the member waits for bytes, or has got some lately and may ask for more. */
static bool is_asked(const struct sender *sender)
{
    const struct fl_node *node = sender->node;
    if (sender->ask_count > 0)
        return true;
    return sender->sent > 0 && node->now - sender->asked_at < fl__sync_time_stretch(node, QUIET_US);
}

/* An offer is due, but the open file is not the snapshot to offer. Once that file is closed, the next offer
 * opens the right one. */
static void offer_or_close_other_file(struct sender *sender)
{
    if (sender->is_tentative) {
        /* The member has asked for this file by itself, and is still finding out whether the file continues
         * its partial one. An offer would make the member fetch this snapshot in any case. */
        const bool has_given_up = sender->ask_count == 0 && sender->slot->state.receiving != sender->id.index;
        if (has_given_up)
            close_file(sender);
    } else if (is_asked(sender) && !is_outdated(sender)) {
        offer(sender); /* A member that changed to each new snapshot might never finish one. */
    } else {
        close_file(sender);
    }
}

static bool can_offer(const struct fl_node *node, const struct fl__slot *slot, fl_index index)
{
    /* After a recovery, a snapshot from before `first` belongs to the predecessor cluster. */
    const bool is_of_this_cluster = index != 0 && index >= node->owner.first;
    return is_of_this_cluster && slot->is_up && !is_withheld(node);
}

/* A member with a running transfer is offered the same snapshot again. Any other member is offered the one
 * that choose_snapshot() names. No offer is made while a disk operation is in flight. */
static void prepare_offer(struct fl_node *node, struct fl__slot *slot)
{
    struct sender *sender = sender_of(node, slot);
    slot->replica->wants_offer = false;
    if (!sender)
        return;
    if (has_rejected_file(sender))
        sender->failed = sender->id.index;
    const struct fl__snapshot_id chosen = choose_snapshot(sender);
    if (!can_offer(node, slot, chosen.index))
        return;
    if (sender->step == IDLE) { /* The offer needs the file's size, so it follows when the file is open. */
        sender->is_offering = true;
        open_file(sender, &chosen);
    } else if (sender->step == OPEN && sender->id.index == chosen.index) {
        offer(sender);
    } else if (sender->step == OPEN) {
        offer_or_close_other_file(sender);
    }
}

/* ---------------------------------------------------------------------------------------------- answering */

/* A CHUNK without bytes makes the member turn to another source. */
static void refuse(struct fl__slot *slot, const struct fl__snapshot_frame_ask *ask)
{
    struct fl__buffer *control = slot->channel ? fl__channel_control(slot->channel) : NULL;
    const struct fl__snapshot_frame none = {.index = ask->index, .id = ask->id, .offset = ask->offset};
    if (control)
        (void)fl__snapshot_frame_put(control, &none);
}

/* The noted snapshot that is asked for; index 0: there is none. */
static struct fl__snapshot_id find(const struct fl_node *node, const struct fl__snapshot_frame_ask *ask)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    for (int k = 0; k < 2; k++)
        if (kept[k].index == ask->index && kept[k].id[0] == ask->id && !is_withheld(node))
            return kept[k];
    return (struct fl__snapshot_id){0};
}

/* The member repeats its requests after a silence, and the first ones may still be waiting then. */
static bool is_queued(const struct sender *sender, const struct fl__snapshot_frame_ask *ask)
{
    for (uint32_t k = 0; k < sender->ask_count; k++) {
        const struct fl__snapshot_frame_ask *queued = &sender->asks[k];
        if (queued->index == ask->index && queued->offset == ask->offset && queued->size == ask->size)
            return true;
    }
    return false;
}

int fl__snapshot_send_asked(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct sender *sender = sender_of(node, slot);
    struct fl__snapshot_frame_ask ask;
    if (fl__snapshot_frame_get_ask(frame, &ask) != FL_OK)
        return FL_EMESSAGE;
    if (!node->raft || !sender)
        return FL_OK;
    /* The member acknowledges no entry during its transfer, so its requests show the core its progress. */
    if (node->status.role == FL_LEADER && !slot->replica->repeats_transfer)
        fl_raft_moving(node->raft, node->now, slot->member.id);
    /* The open file is served even if newer snapshots have replaced it. */
    const bool is_open = sender->step != IDLE && sender->id.index == ask.index && sender->id.id[0] == ask.id;
    const struct fl__snapshot_id id = is_open ? sender->id : find(node, &ask);
    if (id.index == 0) {
        refuse(slot, &ask);
        return FL_OK;
    }
    if (!is_open && sender->step == OPEN)
        close_file(sender); /* Then become_idle() opens the requested file. */
    else if (!is_open && sender->step == IDLE)
        open_file(sender, &id);
    sender->asked_at = node->now;
    if (sender->ask_count < FL__SNAPSHOT_ASKS_MAX && !is_queued(sender, &ask))
        sender->asks[sender->ask_count++] = ask;
    return FL_OK;
}

static void drop_ask(struct sender *sender)
{
    sender->ask_count--;
    memmove(sender->asks, sender->asks + 1, sender->ask_count * sizeof *sender->asks);
}

static bool is_limited(const struct fl_node *node, const struct fl__slot *slot)
{
    return node->options.catch_up_rate != 0 && !fl__member_is_needed(node, slot->member.id);
}

/* A receiver that gets nothing for an election time-out asks another source for the same bytes. So a limited
 * transfer sends a little in each heartbeat, and not a whole chunk after a long pause. */
static uint32_t choose_read_size(const struct sender *sender)
{
    const struct fl_node *node = sender->node;
    uint32_t asked_size = sender->asks[0].size;
    /* A witness goes on storing entries while it copies a snapshot, and commits may depend on it. Appends
     * keep their place behind the queued bytes, so the witness gets one part at a time. */
    const uint32_t part_size = (uint32_t)fl__options_part_size(&node->options) - CHUNK_OVERHEAD;
    if (sender->slot->member.is_witness && asked_size > part_size)
        asked_size = part_size;
    if (!is_limited(node, sender->slot))
        return asked_size;
    const uint64_t heartbeats_per_second = 1000000 / node->options.heartbeat_us + 1;
    const uint64_t piece_size = node->options.catch_up_rate / heartbeats_per_second + 1;
    return piece_size < asked_size ? (uint32_t)piece_size : asked_size;
}

static void start_read(struct sender *sender)
{
    const struct fl__snapshot_frame_ask *ask = &sender->asks[0];
    if (!sender->bytes)
        sender->bytes = malloc(FL__CHUNK_SIZE);
    if (ask->index != sender->id.index || !sender->bytes) {
        drop_ask(sender); /* The member repeats the request after a silence. */
        return;
    }
    sender->read_size = choose_read_size(sender);
    sender->node->io->vtable->read(sender->node->io, begin_step(sender, READING), sender->file, sender->bytes,
                                   sender->read_size, ask->offset);
}

fl_time_us fl__snapshot_send_allowed_at(const struct fl_node *node, const struct fl__slot *slot)
{
    return is_limited(node, slot) ? node->snapshot_senders->next_at : 0;
}

void fl__snapshot_send_count(struct fl_node *node, const struct fl__slot *slot, uint64_t size)
{
    struct fl__snapshot_senders *senders = node->snapshot_senders;
    node->snapshots.sent_size += size;
    if (!is_limited(node, slot))
        return; /* These bytes delay no other transfer either. */
    senders->next_at = senders->next_at > node->now ? senders->next_at : node->now;
    senders->next_at += size * 1000000 / node->options.catch_up_rate;
}

/* Removes the bytes that were read from the oldest request. */
static void shorten_ask(struct sender *sender, uint32_t size)
{
    struct fl__snapshot_frame_ask *ask = &sender->asks[0];
    fl_assert(sender->ask_count > 0 && size <= ask->size);
    if (size == ask->size) {
        drop_ask(sender);
        return;
    }
    ask->offset += size;
    ask->size -= size;
    sender->asked_at = sender->node->now; /* The member asks for more only when it has the whole range. */
}

/* A member that gives a transfer up, as after damaged bytes, cannot take its requests back. At a low rate
 * they would keep that snapshot open and on offer. If the member does need them, it repeats them. */
static void drop_abandoned_asks(struct sender *sender)
{
    const bool was_announced = sender->is_announced;
    sender->is_announced = sender->slot->state.receiving == sender->id.index;
    const bool is_given_up = was_announced && !sender->is_announced;
    if (!is_given_up || !is_limited(sender->node, sender->slot))
        return;
    while (sender->ask_count > 0 && sender->asks[0].index == sender->id.index)
        drop_ask(sender);
}

/* False: the connection takes no more. */
static bool send_frame(struct fl__channel *channel, const struct fl__snapshot_frame *chunk)
{
    struct fl__buffer *out = fl__channel_bulk_begin(channel);
    if (!out)
        return false;
    const size_t begin = out->size;
    return fl__snapshot_frame_put(out, chunk) == FL_OK && fl__channel_bulk_end(channel, begin) == FL_OK;
}

/* Sends the range in frames of at most one part, so that heartbeats can pass between them. */
static void send_bytes(struct sender *sender, size_t size)
{
    struct fl_node *node = sender->node;
    const struct fl__snapshot_frame_ask ask = sender->asks[0];
    const size_t most = fl__options_part_size(&node->options) - CHUNK_OVERHEAD;
    size_t sent = 0;
    shorten_ask(sender, (uint32_t)size);
    while (sent < size && sender->slot->is_up && sender->slot->channel) {
        const struct fl__snapshot_frame chunk = {.index = ask.index,
                                                 .id = ask.id,
                                                 .offset = ask.offset + sent,
                                                 .data = sender->bytes + sent,
                                                 .size = size - sent < most ? size - sent : most};
        if (!send_frame(sender->slot->channel, &chunk))
            return; /* The member repeats the request after a silence. */
        sent += chunk.size;
    }
    sender->sent += sent;
    const bool is_of_state = ask.offset < sender->id.size; /* The head follows the state in the file. */
    if (is_of_state)
        sender->is_tentative = false;
    fl__snapshot_send_count(node, sender->slot, sent);
    /* The file stays open long after its transfer. With many groups in a process, the buffers would add
     * up. */
    if (node->share.budget && sender->ask_count == 0) {
        free(sender->bytes);
        sender->bytes = NULL;
    }
}

/* No file is open. If another snapshot was requested meanwhile, opens its file at once. Otherwise an offer
 * could open a newer one first, and the member would never finish the transfer that it has begun. */
static void become_idle(struct sender *sender, bool may_go_on)
{
    struct fl__snapshot_id id = {0};
    sender->step = IDLE;
    if (sender->ask_count > 0 && may_go_on)
        id = find(sender->node, &sender->asks[0]);
    if (id.index > 0) {
        open_file(sender, &id);
        return;
    }
    if (sender->ask_count > 0 && sender->slot->is_up)
        refuse(sender->slot, &sender->asks[0]);
    sender->ask_count = 0;
    free(sender->bytes);
    sender->bytes = NULL;
}

/* The member turns to another source, or waits for the next offer. */
static void fail_read(struct sender *sender)
{
    note_unreadable(sender);
    refuse(sender->slot, &sender->asks[0]);
    sender->ask_count = 0;
    close_file(sender);
}

static void on_opened(struct sender *sender, const struct fl_io_op *op)
{
    if (op->result < 0) {
        if (op->result != FL_EMFILE) /* A lack of descriptors is no fault of the file. */
            note_unreadable(sender);
        become_idle(sender, false);
        return;
    }
    sender->step = OPEN;
    sender->file = op->file;
    sender->file_size = (uint64_t)op->result;
    if (sender->node->is_closing)
        close_file(sender);
    else if (sender->is_offering)
        offer(sender);
}

static void on_read(struct sender *sender, int64_t result)
{
    sender->step = OPEN;
    if (sender->node->is_closing)
        close_file(sender);
    else if (result == sender->read_size)
        send_bytes(sender, (size_t)result);
    else
        fail_read(sender); /* The disk has reported an error, or the file is too short. */
}

static void on_step(struct fl_io_op *op)
{
    struct sender *sender = op->owner;
    struct fl_node *node = sender->node;
    fl__node_now(node);
    fl__node_wake(node);
    if (sender->step == OPENING)
        on_opened(sender, op);
    else if (sender->step == READING)
        on_read(sender, op->result);
    else
        become_idle(sender, sender->slot->is_up && !node->is_closing);
}

/* -------------------------------------------------------------------------------------------------- turns */

static bool may_send(const struct sender *sender)
{
    const struct fl__channel *channel = sender->slot->channel;
    if (!sender->slot->is_up || !channel)
        return false;
    return !fl__channel_is_busy(channel) && fl__channel_has_room(channel);
}

int fl_node_catch_up_rate(struct fl_node *node, uint64_t rate)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    node->options.catch_up_rate = rate;
    node->snapshot_senders->next_at = 0;
    fl__node_wake(node);
    return FL_OK;
}

/* Closes the open file, or begins to answer the oldest request. Returns when to come again. */
static fl_time_us serve_open_file(struct sender *sender)
{
    struct fl_node *node = sender->node;
    /* The member repeats its requests on its next connection. The file stays open for that. */
    if (!sender->slot->is_up)
        sender->ask_count = 0;
    drop_abandoned_asks(sender);
    const fl_time_us quiet_at = sender->asked_at + fl__sync_time_stretch(node, QUIET_US);
    if (node->now >= quiet_at || is_withheld(node)) {
        close_file(sender);
        return UINT64_MAX;
    }
    if (sender->ask_count == 0)
        return quiet_at;
    const fl_time_us allowed_at = fl__snapshot_send_allowed_at(node, sender->slot);
    if (node->now < allowed_at)
        return allowed_at;
    if (may_send(sender))
        start_read(sender);
    return quiet_at;
}

fl_time_us fl__snapshot_send_look(struct fl_node *node)
{
    struct fl__snapshot_senders *senders = node->snapshot_senders;
    fl_time_us at = UINT64_MAX;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        if (node->transport.slots[k].replica->wants_offer)
            prepare_offer(node, &node->transport.slots[k]);
        if (k < senders->count && senders->list[k].step == OPEN)
            fl__earlier(&at, serve_open_file(&senders->list[k]));
    }
    return at;
}

static void on_close(struct fl_node *node)
{
    for (uint32_t k = 0; k < node->snapshot_senders->count; k++)
        close_file(&node->snapshot_senders->list[k]);
}

bool fl__snapshot_send_is_busy(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->snapshot_senders->count; k++)
        if (node->snapshot_senders->list[k].step != IDLE)
            return true;
    return false;
}

static bool is_giving(const struct sender *sender)
{
    return sender->step != IDLE && sender->sent > 0 && sender->node->now - sender->asked_at < GIVING_US;
}

bool fl__snapshot_send_is_asked(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->snapshot_senders->count; k++)
        if (is_giving(&node->snapshot_senders->list[k]))
            return true;
    return false;
}

bool fl__snapshot_send_fill_job(const struct fl_node *node, uint32_t k, struct fl_node_job *out)
{
    for (uint32_t at = 0; at < node->snapshot_senders->count; at++) {
        const struct sender *sender = &node->snapshot_senders->list[at];
        if (!is_giving(sender) || k-- > 0)
            continue;
        *out = (struct fl_node_job){.kind = FL_JOB_GIVE,
                                    .index = sender->id.index,
                                    .done = sender->sent < sender->id.size ? sender->sent : sender->id.size,
                                    .size = sender->id.size,
                                    .time_us = node->now - sender->began_at};
        memcpy(out->peer, sender->slot->member.name, sizeof out->peer);
        return true;
    }
    return false;
}

static void check(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->snapshot_senders->count; k++) {
        const struct sender *sender = &node->snapshot_senders->list[k];
        fl_assert((sender->file != NULL) == (sender->step == OPEN || sender->step == READING)); /* S1 */
        if (sender->step == IDLE)
            fl_assert(sender->ask_count == 0 && !sender->bytes); /* S2 */
        if (sender->step == READING) {
            fl_assert(sender->ask_count > 0 && sender->asks[0].index == sender->id.index); /* S3 */
            fl_assert(sender->read_size <= sender->asks[0].size);                          /* S3 */
        }
    }
}

static void release(struct fl_node *node)
{
    free(node->snapshot_senders->list);
}

const struct fl__module fl__snapshot_send_module = {
    .state_offset = offsetof(struct fl_node, snapshot_senders),
    .state_size = sizeof(struct fl__snapshot_senders),
    .on_close = on_close,
    .is_busy = fl__snapshot_send_is_busy,
    .release = release,
    .check = check,
};

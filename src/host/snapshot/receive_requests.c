/* receive_requests.c - gets the head and the chunks of a snapshot from any member that has them.
 *
 * The snapshot's id is known before the transfer begins. The head is checked against that id, and each chunk
 * against its checksum in the head. All members take snapshots after the same entries, so another member can
 * take over as the source at any time.
 *
 * A source that is silent for an election time-out is replaced, but may get another turn. A source that lacks
 * the snapshot, or sends damaged bytes, is not asked again during this transfer. */
#include "host/snapshot/receive_requests.h"

#include "host/net/channel.h"
#include "host/snapshot/missing_terms.h"
#include "host/snapshot/receive_file.h"
#include "host/snapshot/receive_state.h"

#include <stdlib.h>
#include <string.h>

#define SILENT_MAX 4 /* Election time-outs without an answer. */
/* The pause after damaged bytes. It is longer than a source keeps offering a snapshot that was asked for. */
#define DAMAGED_PAUSE_US 12000000u
#define HEAD_SIZE_AT 16                    /* The offset at which a head states its own size. */
#define HEAD_SIZE_MAX ((uint64_t)64 << 20) /* Of a head whose size no offer has told. */

/* ------------------------------------------------------------------------------------------------- asking */

bool fl__receive_requests_can_ask(const struct fl__slot *slot)
{
    return slot->used && slot->is_up && slot->channel && slot->channel->is_confirmed;
}

/* A request that cannot be sent looks like a silent source, and is repeated for that reason. */
static void ask(struct fl_node *node, uint64_t offset, size_t size)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const struct fl__snapshot_id *snapshot = &receiver->offer.snapshot;
    if (!fl__receive_requests_can_ask(receiver->from))
        return;
    struct fl__buffer *control = fl__channel_control(receiver->from->channel);
    if (control)
        fl__snapshot_frame_put_ask(control, &(struct fl__snapshot_frame_ask){.index = snapshot->index,
                                                                             .id = snapshot->id[0],
                                                                             .offset = offset,
                                                                             .size = (uint32_t)size});
}

/* A long head takes several requests, one after the other. */
static void ask_for_head(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const uint64_t left = receiver->offer.head_size - receiver->head_received;
    ask(node, fl__snapshot_head_at(receiver->offer.snapshot.size) + receiver->head_received,
        left < FL__CHUNK_SIZE ? (size_t)left : FL__CHUNK_SIZE);
}

static void ask_for_chunks(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    if (!fl__receive_requests_can_ask(receiver->from))
        return;
    const uint64_t most = receiver->window.size / FL__CHUNK_SIZE;
    for (uint32_t k = 0; k < receiver->part_count && receiver->used_count < most; k++) {
        struct fl__receive_part *part = &receiver->parts[k];
        while (receiver->next < receiver->chunk_count && receiver->has[receiver->next])
            receiver->next++;
        if (part->is_used || receiver->next == receiver->chunk_count)
            continue;
        uint8_t *bytes = part->bytes ? part->bytes : malloc(FL__CHUNK_SIZE);
        if (!bytes)
            return;
        *part = (struct fl__receive_part){.bytes = bytes,
                                          .number = receiver->next,
                                          .size = fl__receive_chunk_size(receiver, receiver->next),
                                          .is_used = true,
                                          .node = node};
        receiver->next++;
        receiver->used_count++;
        ask(node, part->number * FL__CHUNK_SIZE, part->size);
    }
}

/* Whether the part's chunk was requested, and has not arrived whole. */
static bool is_awaited(const struct fl__snapshot_receiver *receiver, const struct fl__receive_part *part)
{
    return part->is_used && !receiver->has[part->number];
}

void fl__receive_requests_restart(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    receiver->moved_at = node->now;
    /* The window begins anew, because this source's link may be narrower than the last one. */
    receiver->window =
        fl__copy_window_begin(FL__COPY_WINDOW_MAX, node->now, node->options.election_timeout_us);
    receiver->next = 0;
    for (uint32_t k = 0; k < receiver->part_count; k++) {
        struct fl__receive_part *part = &receiver->parts[k];
        if (is_awaited(receiver, part)) {
            part->is_used = false;
            receiver->used_count--;
        }
    }
    if (receiver->step == FL__RECEIVE_HEAD)
        ask_for_head(node);
    else
        ask_for_chunks(node);
}

/* -------------------------------------------------------------------------------------- choosing a source */

static struct fl__slot *find_leader(struct fl_node *node)
{
    return node->status.has_leader ? fl__transport_slot(&node->transport, node->status.leader) : NULL;
}

static bool has_none(const struct fl_node *node, const struct fl__slot *slot)
{
    return node->snapshot_receiver->has_none[slot - node->transport.slots];
}

static bool may_be_source(const struct fl_node *node, const struct fl__slot *slot)
{
    return fl__receive_requests_can_ask(slot) && !has_none(node, slot);
}

/* Prefers the leader as the source, because the leader then sees this node's progress. Otherwise takes the
 * next member that may have the snapshot, and the current source last. False: there is none. */
static bool switch_source(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    struct fl__slot *slots = node->transport.slots;
    struct fl__slot *leader = find_leader(node);
    if (leader && leader != receiver->from && may_be_source(node, leader)) {
        receiver->from = leader;
        return true;
    }
    const uint32_t at = (uint32_t)(receiver->from - slots);
    for (uint32_t k = 1; k <= node->transport.slot_count; k++) {
        struct fl__slot *slot = &slots[(at + k) % node->transport.slot_count];
        if (may_be_source(node, slot)) {
            receiver->from = slot;
            return true;
        }
    }
    return false;
}

/* This member lacks the snapshot, or has sent damaged bytes. */
static void exclude_source(struct fl_node *node, const struct fl__slot *slot)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    receiver->has_none[slot - node->transport.slots] = true;
    if (receiver->step == FL__RECEIVE_HEAD)
        receiver->head_received = 0; /* Any of the bytes so far may be the damaged ones. */
    if (slot != receiver->from)
        return; /* The answer came late, and another source has taken over already. */
    if (switch_source(node)) {
        fl__receive_requests_restart(node);
        return;
    }
    /* A source does not check what it sends, so the leader would offer the damaged snapshot for ever. This
     * node asks for a new snapshot, and pauses until the leader has closed the damaged one. */
    if (receiver->has_seen_damage && receiver->reason == FL__RECEIVE_OFFERED) {
        node->snapshots.wants_new_snapshot = true;
        receiver->paused_until = receiver->needed_paused_until = node->now + DAMAGED_PAUSE_US;
    }
    fl__receive_file_stop(node); /* The next offer will name another snapshot. */
}

static void reject_damaged_bytes(struct fl_node *node, const struct fl__slot *slot)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    fl__say(&node->log, FL_LOG_WARN,
            "the snapshot of entry %llu on %s is damaged or unusable; looks for another copy",
            (unsigned long long)receiver->offer.snapshot.index, slot->member.name);
    receiver->has_seen_damage = true;
    exclude_source(node, slot);
}

bool fl__receive_requests_are_in_vain(struct fl_node *node)
{
    const struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    if (receiver->silent_count < SILENT_MAX)
        return false;
    /* Without an offer, the head's size comes from the head itself. A damaged head may name a size beyond
     * the end of the file. */
    if (receiver->reason != FL__RECEIVE_OFFERED && receiver->step == FL__RECEIVE_HEAD)
        return true;
    /* A source whose disk hangs stays connected, but never answers. Giving up helps only if the leader lacks
     * this snapshot, because the leader then has another one to offer. */
    const struct fl__slot *leader = find_leader(node);
    return leader && has_none(node, leader);
}

/* ----------------------------------------------------------------------------------------------- the head */

/* A transfer without an offer has assumed a size for the head. If the head states another size, requests the
 * head again and returns true. After an impossible size, or without memory, the caller's check fails. */
static bool resize_head(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const uint64_t told = fl__load64(receiver->head_bytes + HEAD_SIZE_AT);
    if (told == 0 || told > HEAD_SIZE_MAX)
        return false;
    const uint64_t size = fl__snapshot_head_at(told); /* Heads are padded as the state is. */
    if (size == receiver->offer.head_size)
        return false;
    uint8_t *bytes = realloc(receiver->head_bytes, (size_t)size);
    if (!bytes)
        return false;
    receiver->head_bytes = bytes;
    receiver->offer.head_size = size;
    receiver->head_received = 0;
    ask_for_head(node);
    return true;
}

/* Decodes the head. Returns whether it is that of the wanted snapshot, and this node can use it. */
static bool decode_head(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const struct fl__snapshot_id *wanted = &receiver->offer.snapshot;
    struct fl__snapshot_head *head = &receiver->head;
    struct fl__snapshot_id id;
    if (fl__snapshot_decode(receiver->head_bytes, (size_t)receiver->offer.head_size, head, &id) != FL_OK)
        return false;
    const bool has_wanted_id = id.id[0] == wanted->id[0] && id.id[1] == wanted->id[1];
    if (!has_wanted_id || head->index != wanted->index || head->size != wanted->size)
        return false;
    if (head->lacks_state && !node->snapshots.is_on_disk)
        return false; /* The source keeps its state on disk, so its file has no state to load. */
    return memcmp(head->cluster_id, node->identity.cluster_id, sizeof head->cluster_id) == 0;
}

static void prepare_for_chunks(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    receiver->chunk_count = (receiver->head.size + FL__CHUNK_SIZE - 1) / FL__CHUNK_SIZE;
    /* An empty state has no chunk, and calloc() may return NULL for no bytes. */
    receiver->has = calloc((size_t)receiver->chunk_count + 1, sizeof *receiver->has);
    receiver->parts = calloc(FL__SNAPSHOT_ASKS_MAX, sizeof *receiver->parts);
    receiver->part_count = receiver->parts ? FL__SNAPSHOT_ASKS_MAX : 0;
    if (receiver->has && receiver->parts)
        fl__receive_file_open(node);
    else
        fl__receive_file_fail(node, FL_ENOMEM);
}

static void use_head(struct fl_node *node, const struct fl__slot *slot)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    if (receiver->reason != FL__RECEIVE_OFFERED && resize_head(node))
        return;
    if (!decode_head(node)) {
        fl__snapshot_release(&receiver->head);
        reject_damaged_bytes(node, slot);
    } else if (!node->raft) {
        /* The core cannot start without the terms of the compacted entries, and the head has those. */
        fl__missing_terms_learn(node, &receiver->head);
        fl__receive_file_stop(node);
    } else {
        prepare_for_chunks(node);
    }
}

static void take_head_bytes(struct fl_node *node, const struct fl__slot *slot,
                            const struct fl__snapshot_frame *chunk)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const uint64_t at = fl__snapshot_head_at(receiver->offer.snapshot.size) + receiver->head_received;
    if (chunk->offset != at || chunk->size > receiver->offer.head_size - receiver->head_received)
        return; /* The frame answers an earlier request. */
    memcpy(receiver->head_bytes + receiver->head_received, chunk->data, chunk->size);
    const uint64_t answered_before = receiver->head_received / FL__CHUNK_SIZE;
    receiver->head_received += chunk->size;
    const bool is_request_answered = receiver->head_received / FL__CHUNK_SIZE != answered_before;
    if (receiver->head_received == receiver->offer.head_size)
        use_head(node, slot);
    else if (is_request_answered)
        ask_for_head(node);
}

/* --------------------------------------------------------------------------------------------- the chunks */

static struct fl__receive_part *find_awaited(struct fl__snapshot_receiver *receiver, uint64_t number)
{
    for (uint32_t k = 0; k < receiver->part_count; k++) {
        struct fl__receive_part *part = &receiver->parts[k];
        if (part->number == number && is_awaited(receiver, part))
            return part;
    }
    return NULL;
}

/* A chunk arrives in several frames, in order. */
static void take_chunk_bytes(struct fl_node *node, const struct fl__slot *slot,
                             const struct fl__snapshot_frame *chunk)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    struct fl__receive_part *part = find_awaited(receiver, chunk->offset / FL__CHUNK_SIZE);
    if (!part || chunk->offset % FL__CHUNK_SIZE != part->received ||
        chunk->size > part->size - part->received)
        return; /* The frame answers an earlier request. */
    memcpy(part->bytes + part->received, chunk->data, chunk->size);
    part->received += chunk->size;
    if (part->received < part->size)
        return;
    if (fl__snapshot_checksum(part->bytes, part->size) != receiver->head.checksums[part->number]) {
        part->received = 0;
        reject_damaged_bytes(node, slot);
        return;
    }
    receiver->has[part->number] = true;
    fl__receive_file_write_chunks(node);
}

void fl__receive_requests_take(struct fl_node *node, struct fl__slot *slot,
                               const struct fl__snapshot_frame *chunk)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const struct fl__snapshot_id *snapshot = &receiver->offer.snapshot;
    if (!fl__receive_is_requesting(receiver) || receiver->is_given_up)
        return;
    if (chunk->index != snapshot->index || chunk->id != snapshot->id[0])
        return; /* The frame belongs to an earlier transfer. */
    receiver->moved_at = receiver->progress_at = node->now;
    receiver->silent_count = 0;
    node->snapshots.received_size += chunk->size;
    if (slot == receiver->from)
        fl__copy_window_count(&receiver->window, chunk->size, node->now);
    const bool is_refusal = chunk->size == 0;
    if (is_refusal)
        exclude_source(node, slot);
    else if (receiver->step == FL__RECEIVE_HEAD)
        take_head_bytes(node, slot, chunk);
    else
        take_chunk_bytes(node, slot, chunk);
}

/* -------------------------------------------------------------------------------------------------- turns */

fl_time_us fl__receive_requests_look(struct fl_node *node)
{
    struct fl__snapshot_receiver *receiver = node->snapshot_receiver;
    const struct fl__channel *channel = receiver->from->channel;
    /* On a shared link, one frame may take seconds. So a part of a frame also ends a silence. */
    if (channel && channel->chunk_at > receiver->moved_at)
        receiver->moved_at = channel->chunk_at;
    const bool is_late = node->now - receiver->moved_at >= node->options.election_timeout_us;
    /* While chunks are being written, this node's own disk may be what holds the requests back. */
    if (is_late && receiver->writing_count == 0)
        receiver->silent_count++;
    if (is_late || !fl__receive_requests_can_ask(receiver->from)) {
        if (switch_source(node)) {
            fl__receive_requests_restart(node);
        } else if (is_late) { /* The next offer may name a newer snapshot, which the others have. */
            fl__receive_file_stop(node);
            return UINT64_MAX;
        }
    }
    if (receiver->step == FL__RECEIVE_CHUNKS)
        ask_for_chunks(node);
    return receiver->moved_at + node->options.election_timeout_us;
}

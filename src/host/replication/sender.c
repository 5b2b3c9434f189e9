/* sender.c - messages on their way out, with the entries that belong to them.
 *
 * The core says which entries a message is to carry; their bodies are in the cache, or are read from disk.
 * While they are being read the core sends that peer no further entries, so one read per peer is all there
 * can be; heartbeats go on. What was read is checked against the terms that the core named, for the log may
 * have changed meanwhile, and the core has the last word: what it calls stale is not sent.
 *
 * In a group, an append may first have to wait for memory (node/quota.h), as it would for the disk. An append
 * from the cache never waits if the follower has acknowledged all earlier entries. */
#include "host/replication/sender.h"

#include "host/net/channel.h"
#include "host/node/clock_sync.h"
#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/node/quota.h"
#include "host/replication/forward.h"
#include "host/replication/log_matching.h"
#include "host/replication/repair_choice.h"
#include "log/log.h"

#include <stdlib.h>
#include <string.h>

/* An append with a claim, until the follower has acknowledged it. */
struct append {
    struct fl__quota_claim claim; /* First. */
    uint64_t channel;             /* The number of its connection. */
    uint64_t size_max;
    bool is_sent;
    struct fl_message message;
    struct fl_run runs[];
};

static struct append *append_of(struct fl__quota_claim *claim)
{
    return fl__container(claim, struct append, claim);
}

/* NULL: the message has no claim. */
static struct append *find_append(struct fl_node *node, const struct fl__slot *slot,
                                  const struct fl_message *message)
{
    for (struct fl__quota_claim *claim = NULL; (claim = fl__claim_next(node, slot, claim));)
        if (append_of(claim)->message.number == message->number &&
            append_of(claim)->message.term == message->term)
            return append_of(claim);
    return NULL;
}

/* Walks along a message's runs. */
struct terms {
    const struct fl_run *runs;
    uint32_t count, at;
};

static fl_term term_at(struct terms *terms, fl_index index)
{
    while (terms->at + 1 < terms->count && terms->runs[terms->at + 1].first <= index)
        terms->at++;
    return terms->runs[terms->at].term;
}

static void report_nothing(struct fl_node *node, const struct fl_message *message)
{
    int result = fl_raft_sent(node->raft, message->to, message->term, message->number, message->prev, 0);
    fl_assert(result == FL_OK || result == FL_ESTALE);
}

/* Sends `message` with the first `count` of its entries, if the core still wants that. */
static void send_entries(struct fl_node *node, struct fl__slot *slot, struct fl_message *message,
                         struct fl__entry *const *entries, uint32_t count, uint64_t size)
{
    if (!slot->channel || !fl__channel_has_room(slot->channel) || !fl__log_matching_allows_entries(slot)) {
        report_nothing(node, message);
        return;
    }
    message->last = message->prev + count;
    while (message->run_count > 0 && message->runs[message->run_count - 1].first > message->last)
        message->run_count--;
    int result = fl_raft_sent(node->raft, message->to, message->term, message->number, message->last, size);
    if (result != FL_OK)
        return;
    fl__slot_send_message(slot, message, entries, count);
    struct append *append = find_append(node, slot, message);
    if (append) {
        append->is_sent = true;
        append->message.last = message->last;
        fl__claim_resize(&append->claim, size);
    }
}

/* ------------------------------------------------------------------------------------------ from the disk */

static void release_load(struct fl__load *load)
{
    for (uint32_t k = 0; k < load->read.entry_count; k++)
        fl__entry_release(load->read.entries[k]);
    free(load->read.entries);
    free(load->runs);
    load->runs = NULL;
    load->is_busy = false;
}

/* How many of the entries read are still those that the core named. */
static uint32_t count_right(const struct fl__load *load, uint64_t *size)
{
    struct terms terms = {.runs = load->message.runs, .count = load->message.run_count};
    uint32_t count = 0;
    *size = 0;
    while (count < load->read.entry_count) {
        const struct fl__entry *entry = load->read.entries[count];
        if (entry->term != term_at(&terms, load->message.prev + 1 + count))
            break;
        *size += entry->size;
        count++;
    }
    return count;
}

static void on_loaded(struct fl__wal_read *read)
{
    struct fl__load *load = read->owner;
    struct fl_node *node = load->node;
    if (!node->is_failed && !node->is_closing) {
        uint64_t size;
        fl__node_now(node);
        uint32_t count = read->result == FL_OK ? count_right(load, &size) : 0;
        if (fl__node_has_lost(node, read))
            fl__node_fail(node,
                          "entries %llu to %llu of its log could not be read: %s; check the disk under %s",
                          (unsigned long long)read->first, (unsigned long long)read->last,
                          fl_error_text(read->result), node->directory);
        else if (count > 0)
            send_entries(node, load->slot, &load->message, read->entries, count, size);
        else
            report_nothing(node, &load->message);
        if (!node->is_failed)
            fl__core_status_update(node);
    }
    release_load(load);
}

static bool start_load(struct fl_node *node, struct fl__slot *slot, const struct fl_message *message,
                       uint64_t size_max)
{
    struct fl__load *load = &slot->replica->load;
    fl_index last = message->last < node->status.synced ? message->last : node->status.synced;
    if (load->is_busy || message->prev + 1 > last)
        return false;
    load->runs = malloc(message->run_count * sizeof *load->runs);
    if (!load->runs)
        return false;
    memcpy(load->runs, message->runs, message->run_count * sizeof *load->runs);
    load->is_busy = true;
    load->since = node->now;
    load->node = node;
    load->slot = slot;
    load->message = *message;
    load->message.runs = load->runs;
    load->read = (struct fl__wal_read){
        .first = message->prev + 1, .last = last, .size_max = size_max, .done = on_loaded, .owner = load};
    fl__wal_read(node->wal, &load->read);
    return true;
}

#define STUCK_TIMEOUTS 4 /* Election time-outs. */

bool fl__sender_is_stuck(const struct fl_node *node)
{
    /* A read may have to wait for a sync of the same file. */
    const fl_time_us stuck_us =
        fl__sync_time_stretch(node, STUCK_TIMEOUTS * node->options.election_timeout_us);
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__load *load = &node->transport.slots[k].replica->load;
        if (load->is_busy && node->now - load->since >= stuck_us)
            return true;
    }
    return false;
}

/* ----------------------------------------------------------------------------------------- from the cache */

static uint32_t gather(struct fl_node *node, const struct fl_message *message, uint64_t size_max,
                       uint64_t *size)
{
    struct terms terms = {.runs = message->runs, .count = message->run_count};
    uint32_t count = 0;
    *size = 0;
    for (fl_index index = message->prev + 1; index <= message->last && count < FL__FRAME_ENTRIES_MAX;
         index++) {
        struct fl__entry *entry = fl__cache_get(node->cache, index, term_at(&terms, index));
        if (!entry || (count > 0 && *size + entry->size > size_max))
            break;
        node->scratch->received[count++] = entry;
        *size += entry->size;
    }
    return count;
}

/* `count` entries of `size` bytes are gathered. */
static void send_or_load(struct fl_node *node, struct fl__slot *slot, struct fl_message *message,
                         uint64_t size_max, uint32_t count, uint64_t size)
{
    if (count > 0)
        send_entries(node, slot, message, node->scratch->received, count, size);
    else if (!slot->channel || !start_load(node, slot, message, size_max))
        report_nothing(node, message);
}

/* ------------------------------------------------------------------------------------ the quota of groups */

static bool has_all_before(const struct fl_node *node, const struct fl_message *message)
{
    struct fl_peer_status peer;
    return fl__node_peer(node, message->to, &peer) && peer.match >= message->prev;
}

/* Whether the append is acknowledged, lost or given up. With a new connection the core begins again. */
static bool is_over(const struct append *append)
{
    const struct fl_node *node = append->claim.node;
    const struct fl__slot *slot = append->claim.slot;
    struct fl_peer_status peer;
    if (node->status.role != FL_LEADER || node->status.term != append->message.term || !slot->channel ||
        slot->channel->number != append->channel || !fl__node_peer(node, append->message.to, &peer))
        return true;
    if (append->is_sent)
        return peer.match >= append->message.last || peer.next <= append->message.last;
    return append->claim.state != FL__CLAIM_WAITING && !slot->replica->load.is_busy;
}

static void on_granted(struct fl__quota_claim *claim)
{
    struct append *append = append_of(claim);
    uint64_t size;
    if (claim->node->status.role != FL_LEADER)
        return;
    const uint32_t count = gather(claim->node, &append->message, append->size_max, &size);
    send_or_load(claim->node, claim->slot, &append->message, append->size_max, count, size);
}

/* A follower that only waits for its turn is not stalled: the leader stays, and its commands do not time
 * out. */
static void on_tick(struct fl__quota_claim *claim)
{
    struct fl_node *node = claim->node;
    if (is_over(append_of(claim))) {
        fl__claim_end(claim);
    } else if (claim->state == FL__CLAIM_WAITING && fl__claim_next(node, claim->slot, NULL) == claim &&
               !claim->slot->state.health.is_hung) {
        fl_raft_moving(node->raft, fl__node_now(node), claim->slot->member.id);
        if (node->applier.applied >= node->applier.commit)
            fl__forward_moved(node);
    }
}

/* Ends the follower's claims that are over, and returns the one that waits, or NULL. */
static struct fl__quota_claim *settle_claims(struct fl_node *node, const struct fl__slot *slot)
{
    struct fl__quota_claim *waiting = NULL;
    for (struct fl__quota_claim *claim = fl__claim_next(node, slot, NULL), *next; claim; claim = next) {
        next = fl__claim_next(node, slot, claim);
        if (is_over(append_of(claim)))
            fl__claim_end(claim);
        else if (claim->state == FL__CLAIM_WAITING)
            waiting = claim;
    }
    return waiting;
}

/* Whether the message may go on now. `cached_size` is 0 if its entries have to be read. */
static bool claim_memory(struct fl_node *node, struct fl__slot *slot, const struct fl_message *message,
                         uint64_t size_max, uint64_t cached_size)
{
    if (!node->share.budget || !slot->channel || message->type != FL_MSG_APPEND)
        return true;
    fl__claim_end(settle_claims(node, slot)); /* The core has given up an append that still waits. */
    if (cached_size > 0 && has_all_before(node, message))
        return true;
    struct append *append = malloc(sizeof *append + message->run_count * sizeof *append->runs);
    if (append) {
        *append = (struct append){.claim = {.node = node,
                                            .slot = slot,
                                            .size = cached_size > 0 ? cached_size : size_max,
                                            .on_granted = on_granted,
                                            .on_tick = on_tick},
                                  .channel = slot->channel->number,
                                  .size_max = size_max,
                                  .message = *message};
        append->message.runs = memcpy(append->runs, message->runs, message->run_count * sizeof *append->runs);
    }
    if (append && fl__claim_begin(&append->claim))
        return append->claim.state != FL__CLAIM_WAITING;
    report_nothing(node, message);
    return false;
}

static void on_acknowledged(struct fl_node *node, const struct fl__slot *slot)
{
    struct fl__quota_claim *waiting = settle_claims(node, slot);
    if (!waiting || !has_all_before(node, &append_of(waiting)->message) ||
        !fl__node_cached(node, append_of(waiting)->message.prev + 1))
        return;
    on_granted(waiting);
    fl__claim_end(waiting);
}

/* ----------------------------------------------------------------------------------------------- messages */

static void send_with_entries(struct fl_node *node, struct fl__slot *slot, const struct fl_send *send)
{
    /* What the core lends is its own again with the next call, and that is made before the message is
     * written. */
    struct fl_message message = *send->message;
    fl_assert(message.run_count <= FL__FRAME_RUNS_MAX);
    memcpy(node->scratch->space.runs, message.runs, message.run_count * sizeof *message.runs);
    message.runs = node->scratch->space.runs;
    uint64_t size_max = send->size_max;
    uint64_t size;
    uint32_t count = gather(node, &message, size_max, &size);
    if (!slot)
        report_nothing(node, &message);
    else if (claim_memory(node, slot, &message, size_max, size))
        send_or_load(node, slot, &message, size_max, count, size);
}

/* A heartbeat is answered at once, so it measures the way there and back. */
static void start_probe(struct fl_node *node, struct fl__slot *slot, const struct fl_message *message)
{
    if (slot->term_promised < message->term)
        return; /* The answer would wait until the member has saved this term. */
    if (slot->replica->probe_number != 0 && slot->replica->probe_term == message->term) {
        /* On a slow link the answer may take many seconds. The round trip is at least the wait so far. */
        const fl_time_us waited_us = node->now - slot->replica->probe_at;
        if (waited_us >= node->options.election_timeout_us && waited_us > slot->replica->round_trip_us)
            slot->replica->round_trip_us = waited_us;
        return;
    }
    slot->replica->probe_term = message->term;
    slot->replica->probe_number = message->number;
    slot->replica->probe_at = node->now;
}

/* While much waits for a peer, heartbeats go ahead of it. Such a one says of the log only what the peer has
 * acknowledged, which fits whatever of the rest has arrived, and has no number, so nobody takes its answer
 * for the loss of what is still on its way. All else that a heartbeat tells, the commit index, the round and
 * the clock, is as true early as late. */
static void send_ahead(struct fl_node *node, struct fl__slot *slot, const struct fl_message *message)
{
    struct fl_message ahead = *message;
    struct fl_peer_status peer;
    ahead.prev = ahead.last = fl__node_peer(node, message->to, &peer) ? peer.match : 0;
    ahead.prev_term = fl_raft_term_at(node->raft, ahead.prev);
    ahead.number = 0;
    fl__peer_send_ahead(slot, &ahead);
}

/* In its turn behind entries a heartbeat also shows whether they were lost, and where a log parts. */
static void send_heartbeat(struct fl_node *node, struct fl__slot *slot, const struct fl_message *message)
{
    const bool is_slow = fl__channel_is_slow(slot->channel, node->now, node->options.heartbeat_us);
    if (is_slow || fl__channel_is_busy(slot->channel)) {
        send_ahead(node, slot, message);
        if (is_slow && slot->replica->heartbeat_at > slot->channel->send_began)
            return; /* One heartbeat waits behind the entries already. */
        if (node->now - slot->replica->heartbeat_at < node->options.heartbeat_us)
            return; /* Of those that confirm reads there may be thousands a second. */
    }
    slot->replica->heartbeat_at = node->now;
    start_probe(node, slot, message);
    fl__slot_send_message(slot, message, NULL, 0);
}

#define HEARTBEAT_GAP_MAX 512 /* Bytes of other control frames. */

/* Whether the message only repeats one that waits for the end of a slow send. Other frames may pile up too,
 * and are no sign of life, so some heartbeats and answers stay between them. */
static bool drop_repetition(const struct fl_node *node, struct fl__channel *channel,
                            const struct fl_message *message)
{
    const bool is_slow = fl__channel_is_slow(channel, node->now, node->options.heartbeat_us);
    if (message->type != FL_MSG_APPEND && message->type != FL_MSG_APPEND_REPLY)
        return is_slow && (message->type == FL_MSG_SNAPSHOT || message->type == FL_MSG_LEASE ||
                           message->type == FL_MSG_LEASE_REPLY);
    const size_t control_size = channel->control[channel->filling_control].size;
    if (is_slow && message->round == channel->read_round && message->last == channel->last &&
        !message->rejected && control_size - channel->control_size < HEARTBEAT_GAP_MAX)
        return true;
    channel->read_round = message->round;
    channel->last = message->last;
    channel->control_size = control_size;
    return false;
}

#define SEARCH_MAX ((size_t)64 << 10) /* Bytes of control frames. A longer queue is not searched. */

/* Whether the frame says all that an earlier one of its type has said. A meta begins with the type. */
static bool is_cumulative(const struct fl__frame *frame)
{
    return frame->kind == FL__FRAME_MESSAGE &&
           (frame->meta[0] == FL_MSG_APPEND || frame->meta[0] == FL_MSG_READ ||
            frame->meta[0] == FL_MSG_READ_REPLY);
}

/* During a slow send, the newest heartbeat, read request or read reply takes the place of the one that waits.
 * Otherwise each send would be longer than the one before, as soon as these messages and the entries exceed
 * the group's share of the link. A message overtakes only frames of these three types. */
static void replace_outdated(const struct fl_node *node, struct fl__channel *channel, size_t begin)
{
    struct fl__buffer *control = &channel->control[channel->filling_control];
    const size_t size = control->size - begin;
    struct fl__frame newest, frame;
    uint8_t *outdated = NULL;
    if (!fl__channel_is_slow(channel, node->now, node->options.heartbeat_us) || size == 0 ||
        begin > SEARCH_MAX)
        return;
    if (fl__frame_open(control->data + begin, size, &newest) != FL_OK || !is_cumulative(&newest))
        return;
    for (size_t at = 0, length; at < begin; at += length) {
        if (fl__frame_size(control->data + at, begin - at, begin - at, &length) != FL_OK ||
            fl__frame_open(control->data + at, length, &frame) != FL_OK)
            return;
        if (!is_cumulative(&frame))
            outdated = NULL;
        else if (length == size && frame.meta[0] == newest.meta[0])
            outdated = control->data + at;
    }
    if (outdated) {
        memcpy(outdated, control->data + begin, size);
        control->size = begin;
    }
}

static void send_without_entries(struct fl_node *node, struct fl__slot *slot,
                                 const struct fl_message *message)
{
    if (!slot || !slot->channel || slot->replica->match.mismatch != 0 ||
        drop_repetition(node, slot->channel, message))
        return;
    const size_t begin = slot->channel->control[slot->channel->filling_control].size;
    /* What the leader's clock says: a read's moment; and with heartbeats, so that others keep it. */
    if (message->type == FL_MSG_READ_REPLY || message->type == FL_MSG_APPEND) {
        struct fl_message stamped = *message;
        stamped.stamp = fl__node_time(node);
        if (message->type == FL_MSG_APPEND)
            send_heartbeat(node, slot, &stamped);
        else
            fl__slot_send_message(slot, &stamped, NULL, 0);
    } else {
        fl__clock_sync_tell(node, slot, message);
        fl__slot_send_message(slot, message, NULL, 0);
    }
    replace_outdated(node, slot->channel, begin);
    if (message->type == FL_MSG_SNAPSHOT) /* Behind the message, which tells the term. */
        slot->replica->wants_offer = slot->replica->repair_has_snapshot = true;
}

static void withhold_entries(struct fl_node *node, struct fl__slot *slot, const struct fl_message *append)
{
    const struct fl_message offer = {.type = FL_MSG_SNAPSHOT,
                                     .from = append->from,
                                     .to = append->to,
                                     .term = append->term,
                                     .boot = append->boot,
                                     .last = slot->replica->choice.offered};
    report_nothing(node, append);
    if (offer.last != 0)
        send_without_entries(node, slot, &offer);
    fl__node_wake(node); /* The marker and the offer are tasks of snapshot/. */
}

void fl__sender_send(struct fl_node *node, const struct fl_send *send)
{
    const struct fl_message *message = send->message;
    struct fl__slot *slot = fl__transport_slot(&node->transport, message->to);
    if (slot && (message->type == FL_MSG_FETCH || message->type == FL_MSG_FETCH_REPLY))
        fl__log_matching_send(node, slot, false);
    bool may_carry = message->type == FL_MSG_APPEND || message->type == FL_MSG_FETCH_REPLY;
    if (!may_carry || message->last <= message->prev)
        send_without_entries(node, slot, message);
    else if (slot && slot->replica->choice.settled_in != message->term && message->type == FL_MSG_APPEND &&
             fl__repair_choice_withholds(node, slot, message))
        withhold_entries(node, slot, message);
    else
        send_with_entries(node, slot, send);
}

void fl__sender_on_reply(struct fl_node *node, struct fl__slot *slot, const struct fl_message *message)
{
    on_acknowledged(node, slot);
    bool answers = message->type == FL_MSG_APPEND_REPLY && slot->replica->probe_number != 0 &&
                   message->number >= slot->replica->probe_number;
    if (!answers)
        return;
    slot->replica->round_trip_us =
        node->now > slot->replica->probe_at ? node->now - slot->replica->probe_at : 1;
    slot->replica->probe_number = 0;
}

/* log_repair.c - fetches the log entries whose payloads this node's disk has lost.
 *
 * A hole is an entry that cannot be read. The log lists its holes (fl__wal_hole()), and rewrites the entries
 * that it is given. Meanwhile the node votes and follows; the core knows the first hole, and acknowledges
 * nothing from there on. A hole is repaired in the first of these ways that works:
 *
 *   1. The entry is still in the cache, or a later read from disk succeeds.
 *   2. Another member has it. The node sends WANT to one member after another, and gets HAVE. Index, term and
 *      checksum identify the entry, so any member's copy will do, committed or not.
 *   3. The state machine has applied it. The node takes a snapshot, which makes the entry unnecessary.
 *   4. The other members have compacted it. The leader offers a snapshot.
 *
 * The third way also works if the entry's checksum is lost with it.
 *
 *   LR1  A member has at most WINDOW open requests here. While the log is read for one, that one stays open.
 *   LR2  The node accepts a snapshot in place of an entry only while the core knows of a hole.
 *   LR3  The member that is being asked has a slot, unless there is no other member.
 *
 * WANT, of protocol 3.
 *     0  8  index
 *     8  8  term
 *    16  8  checksum of the body
 *    24  8  the sender's term: only the leader of that term offers a snapshot
 *
 * HAVE answers. Without a body: the sender does not have it.
 *     0  8  index
 *     8  8  term
 *    16  1  kind
 *    17  -  body */
#include "host/integrity/log_repair.h"

#include "host/common/module.h"
#include "host/net/channel.h"
#include "host/node/configuration.h"
#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/snapshot/save.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW 4                /* Entries that are asked for at a time. */
#define SAVE_EVERY_US 10000000u /* The least time between two snapshots that are taken because of a hole. */
#define PATIENCE_TIMEOUTS 4 /* After so many election time-outs, a snapshot may take the place of an entry. */

/* An entry that a member's disk has lost. */
struct fl__lost_entry {
    fl_index index;
    fl_term term;
    uint64_t checksum;   /* Of its body. */
    fl_term sender_term; /* The member's current term. */
};
/* One member's open requests to this node. The array is in the order of the transport's slots. */
struct responder {
    struct fl_node *node;
    struct fl__slot *slot;
    struct fl__lost_entry wants[WINDOW]; /* Oldest first. */
    uint32_t count;
    bool is_reading;
    struct fl__wal_read read;
};

struct fl__log_repair {
    fl_time_us since;    /* Since when the log has had a hole. */
    uint64_t installs;   /* Snapshots that had been installed when the core was told. */
    uint32_t from;       /* The slot of the member that is being asked. */
    fl_index asked;      /* The holes up to this entry were requested from it. */
    fl_time_us next_at;  /* When to ask the next member. */
    uint64_t parts;      /* What that member's connection had received in parts. */
    uint32_t refusals;   /* Consecutive answers without the entry. */
    fl_time_us saves_at; /* The earliest time for the next snapshot. */
    uint64_t returned;   /* Entries repaired since the log was last without holes. */
    uint64_t total;      /* Entries repaired since the start. */
    bool is_reading;     /* The first hole is being read again. */
    struct fl__wal_read read;
    struct responder *responders; /* FL__SLOTS_MAX of them; NULL until a member asks. */
};

void fl__log_repair_on_holes(void *context)
{
    struct fl_node *node = context;
    if (!node->is_closing)
        fl__node_wake(node);
}

/* ------------------------------------------------------------------------------------------------- frames */

static void put_want(struct fl__buffer *out, const struct fl__lost_entry *want)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_WANT);
    fl__buffer_number(out, want->index, 8);
    fl__buffer_number(out, want->term, 8);
    fl__buffer_number(out, want->checksum, 8);
    fl__buffer_number(out, want->sender_term, 8);
    (void)fl__frame_end(out, begin, 0);
}

static int get_want(const struct fl__frame *frame, struct fl__lost_entry *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->index = fl__cursor_number(&cursor, 8);
    out->term = fl__cursor_number(&cursor, 8);
    out->checksum = fl__cursor_number(&cursor, 8);
    out->sender_term = fl__cursor_number(&cursor, 8);
    const bool names_entry = out->index != 0 && out->term != 0;
    return !cursor.failed && names_entry ? FL_OK : FL_EMESSAGE;
}

int fl__log_repair_put_have(struct fl__buffer *out, const struct fl__have *have)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_HAVE);
    fl__buffer_number(out, have->index, 8);
    fl__buffer_number(out, have->term, 8);
    fl__buffer_number(out, have->kind, 1);
    fl__buffer_put(out, have->body, have->size);
    return fl__frame_end(out, begin, 0);
}

static int get_have(const struct fl__frame *frame, struct fl__have *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->index = fl__cursor_number(&cursor, 8);
    out->term = fl__cursor_number(&cursor, 8);
    out->kind = (enum fl_entry_kind)fl__cursor_number(&cursor, 1);
    out->size = cursor.left;
    out->body = fl__cursor_bytes(&cursor, cursor.left);
    return cursor.failed || out->kind > FL_ENTRY_CONFIGURATION ? FL_EMESSAGE : FL_OK;
}

/* Whether the member is connected, and its version knows WANT and HAVE. */
static bool is_reachable(const struct fl__slot *slot)
{
    const bool is_connected = slot->used && slot->is_up && slot->channel;
    return is_connected && slot->channel->is_confirmed;
}

/* ----------------------------------------------------------------------------------------- answering WANT */

/* Answers the member's oldest request. `entry` is NULL if this node does not have it. */
static void answer(struct responder *responder, const struct fl__entry *entry)
{
    const struct fl__lost_entry want = responder->wants[0];
    struct fl__have have = {.index = want.index, .term = want.term};
    responder->count--;
    memmove(responder->wants, responder->wants + 1, responder->count * sizeof *responder->wants);
    if (!is_reachable(responder->slot))
        return;
    if (entry && entry->checksum == want.checksum) {
        have.kind = entry->kind;
        have.body = entry->body;
        have.size = entry->size;
    }
    struct fl__buffer *out = fl__channel_bulk_begin(responder->slot->channel);
    size_t begin = out ? out->size : 0;
    if (out && fl__log_repair_put_have(out, &have) == FL_OK) /* Otherwise the member asks again. */
        (void)fl__channel_bulk_end(responder->slot->channel, begin);
}

static void on_read(struct fl__wal_read *read)
{
    struct responder *responder = read->owner;
    responder->is_reading = false;
    if (!responder->node->is_closing && responder->count > 0)
        answer(responder, read->entry_count > 0 ? read->entries[0] : NULL);
    for (uint32_t k = 0; k < read->entry_count; k++)
        fl__entry_release(read->entries[k]);
    free(read->entries);
    fl__node_wake(responder->node);
}

/* A leader offers a snapshot in place of an entry that it has compacted. A leader of another term than the
 * member's makes no offer, because it may have been deposed. */
static void maybe_offer(struct fl_node *node, struct fl__slot *slot, const struct fl__lost_entry *want)
{
    const bool leads_member = node->status.role == FL_LEADER && want->sender_term == node->status.term;
    if (leads_member && want->index <= fl__wal_compacted(node->wal))
        slot->replica->wants_offer = true;
}

/* Answers the member's requests in their order, until one needs a read from the disk. */
static void answer_requests(struct responder *responder)
{
    struct fl_node *node = responder->node;
    while (responder->count > 0 && !responder->is_reading) {
        const struct fl__lost_entry *want = &responder->wants[0];
        const struct fl__entry *entry = fl__cache_get(node->cache, want->index, want->term);
        const bool is_on_disk = want->index > fl__wal_compacted(node->wal) &&
                                want->index <= node->status.synced &&
                                fl__wal_term_at(node->wal, want->index) == want->term;
        if (entry || !is_on_disk) {
            maybe_offer(node, responder->slot, want);
            answer(responder, entry);
            continue;
        }
        responder->is_reading = true;
        responder->read = (struct fl__wal_read){
            .first = want->index, .last = want->index, .size_max = 1, .done = on_read, .owner = responder};
        fl__wal_read(node->wal, &responder->read);
    }
}

int fl__log_repair_wanted(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__log_repair *repair = node->log_repair;
    if (!repair->responders)
        repair->responders = calloc((size_t)FL__SLOTS_MAX, sizeof *repair->responders);
    if (!repair->responders)
        return FL_OK; /* The request counts as lost. */
    struct responder *responder = &repair->responders[slot - node->transport.slots];
    struct fl__lost_entry want;
    if (get_want(frame, &want) != FL_OK)
        return FL_EMESSAGE;
    if (!node->raft || responder->count == WINDOW)
        return FL_OK; /* The member asks again after its time-out. */
    responder->node = node;
    responder->slot = slot;
    responder->wants[responder->count++] = want;
    return FL_OK;
}

/* ----------------------------------------------------------------------------------------- receiving HAVE */

/* Takes the time, date offset or configuration from a repaired entry, as the start would have done. Ignores
 * an entry that the core has truncated meanwhile; the log's writer may not know of that yet. */
static void learn(struct fl_node *node, struct fl__entry *entry)
{
    struct fl__roster *roster = &node->scratch->decoded[0];
    struct fl_member list[FL_MEMBERS_MAX];
    size_t size;
    const uint8_t *data = fl__entry_data(entry, &size);
    if (fl_raft_term_at(node->raft, entry->index) != entry->term)
        return;
    fl__clock_restore(&node->clock, entry->time_us);
    if (entry->kind == FL_ENTRY_NOOP && fl__wall_put(&node->wall, entry->index, data, size) != FL_OK)
        fl__node_fail(node, "memory ran out for the log's wall-clock records; give it more, then start the "
                            "node again");
    if (entry->kind != FL_ENTRY_CONFIGURATION || fl__roster_from_entry(entry, roster) != FL_OK)
        return;
    const struct fl_members members = fl__roster_members(roster, list);
    fl_raft_found(node->raft, node->now, &members);
    fl__configuration_learn(node, roster);
    fl__snapshot_files_keep(node, entry);
    fl__core_status_update(node);
}

/* Writes the entry into its hole. False: the log does not take it. */
static bool put_back(struct fl_node *node, struct fl__entry *entry)
{
    if (fl__wal_fill(node->wal, entry) != FL_OK)
        return false;
    node->log_repair->returned++;
    node->log_repair->total++;
    node->log_repair->refusals = 0;
    learn(node, entry);
    return true;
}

int fl__log_repair_take(struct fl_node *node, const struct fl__frame *frame)
{
    struct fl__log_repair *repair = node->log_repair;
    struct fl__have have;
    int error;
    if (get_have(frame, &have) != FL_OK)
        return FL_EMESSAGE;
    if (!node->raft || node->snapshots.first_hole == 0)
        return FL_OK;     /* The answer has come after the repair. */
    if (have.size == 0) { /* That member lacks the entry, so the next member is asked soon. */
        repair->refusals++;
        repair->next_at = node->now + node->options.heartbeat_us;
        return FL_OK;
    }
    struct fl__entry *entry =
        fl__entry_decode(NULL, have.index, have.term, have.kind, have.body, have.size, &error);
    if (!entry)
        return error == FL_ENOMEM ? FL_OK : error; /* A lack of memory is not the member's fault. */
    if (put_back(node, entry)) /* A member that helps is asked for the further holes too. */
        repair->next_at = node->now + node->options.election_timeout_us;
    fl__entry_release(entry);
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------------- asking */

/* Chooses the next member to ask. False: no connected member understands WANT. */
static bool choose_next_member(struct fl_node *node)
{
    struct fl__log_repair *repair = node->log_repair;
    for (uint32_t k = 1; k <= node->transport.slot_count; k++) {
        uint32_t at = (repair->from + k) % node->transport.slot_count;
        if (!is_reachable(&node->transport.slots[at]))
            continue;
        repair->from = at;
        return true;
    }
    return false;
}

static void ask(struct fl_node *node, const struct fl__log_hole *hole)
{
    const struct fl__slot *slot = &node->transport.slots[node->log_repair->from];
    const bool can_ask = node->transport.slot_count > 0 && is_reachable(slot);
    struct fl__buffer *control = can_ask ? fl__channel_control(slot->channel) : NULL;
    node->log_repair->asked = hole->index;
    if (control)
        put_want(control, &(struct fl__lost_entry){.index = hole->index,
                                                   .term = hole->term,
                                                   .checksum = hole->checksum,
                                                   .sender_term = node->status.term});
}

static void on_read_again(struct fl__wal_read *read)
{
    struct fl_node *node = read->owner;
    node->log_repair->is_reading = false;
    for (uint32_t k = 0; k < read->entry_count; k++) {
        if (!node->is_closing)
            learn(node, read->entries[k]);
        fl__entry_release(read->entries[k]);
    }
    free(read->entries);
    fl__node_wake(node);
}

/* The read error may have been transient. */
static void read_again(struct fl_node *node, const struct fl__log_hole *hole)
{
    struct fl__log_repair *repair = node->log_repair;
    if (repair->is_reading || hole->is_filled)
        return;
    repair->is_reading = true;
    repair->read = (struct fl__wal_read){
        .first = hole->index, .last = hole->index, .size_max = 1, .done = on_read_again, .owner = node};
    fl__wal_read(node->wal, &repair->read);
}

/* Whether the hole could be filled from the cache. */
static bool fill_from_memory(struct fl_node *node, const struct fl__log_hole *hole)
{
    struct fl__entry *entry = fl__cache_get(node->cache, hole->index, hole->term);
    return entry && put_back(node, entry);
}

/* Extends the time-out while a large entry is arriving in parts. */
static void look_for_parts(struct fl_node *node)
{
    struct fl__log_repair *repair = node->log_repair;
    const struct fl__channel *channel =
        node->transport.slot_count > 0 ? node->transport.slots[repair->from].channel : NULL;
    if (!channel || channel->parts.received == repair->parts)
        return;
    repair->parts = channel->parts.received;
    repair->next_at = node->now + node->options.election_timeout_us;
}

/* Keeps requests for the first WINDOW holes open at one member. After a time-out or a refusal, the requests
 * begin again at the next member. */
static void ask_for_some(struct fl_node *node)
{
    struct fl__log_repair *repair = node->log_repair;
    const struct fl__log_hole *hole;
    look_for_parts(node);
    if (node->now >= repair->next_at) {
        repair->asked = 0;
        repair->next_at = node->now + node->options.election_timeout_us;
        read_again(node, fl__wal_hole(node->wal, 0));
        if (!choose_next_member(node))
            return;
    }
    for (uint32_t k = 0, open = 0; open < WINDOW && (hole = fl__wal_hole(node->wal, k)); k++) {
        if (hole->is_filled)
            continue; /* The entry is here, and is being written. */
        if (!hole->is_known)
            continue; /* Without its checksum, no copy of the entry could be verified. */
        if (fill_from_memory(node, hole))
            continue;
        open++;
        if (hole->index > repair->asked)
            ask(node, hole);
    }
}

/* ---------------------------------------------------------------------------------------------- snapshots */

static uint32_t count_others(const struct fl_node *node)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < node->transport.slot_count; k++)
        if (is_reachable(&node->transport.slots[k]))
            count++;
    return count;
}

/* Whether to stop expecting the entry from another member. */
static bool is_hopeless(const struct fl_node *node, const struct fl__log_hole *hole)
{
    const struct fl__log_repair *repair = node->log_repair;
    if (!hole->is_known)
        return true; /* The entry cannot be requested. */
    if (repair->refusals >= count_others(node))
        return true; /* There was a refusal for each connected member, or no member is connected. */
    const fl_time_us patience_us = PATIENCE_TIMEOUTS * node->options.election_timeout_us;
    return node->now - repair->since >= fl__sync_time_stretch(node, patience_us);
}

/* Ways 3 and 4: a snapshot takes the place of an entry that no member has sent. */
static void maybe_replace_by_snapshot(struct fl_node *node, const struct fl__log_hole *hole)
{
    struct fl__log_repair *repair = node->log_repair;
    node->snapshots.lacks = 0;
    if (!is_hopeless(node, hole))
        return;
    const bool can_save_state = fl__node_is_sure(node) && node->applier.applying == FL__APPLYING_NOTHING;
    if (!can_save_state || node->applier.applied < hole->last) {
        /* No snapshot of this node's would cover the hole now, so it accepts one that the leader offers. */
        node->snapshots.lacks = hole->last;
        return;
    }
    if (node->now >= repair->saves_at && fl__level_has_snapshots(node)) {
        repair->saves_at = node->now + SAVE_EVERY_US;
        fl__save_begin(node);
    }
}

/* -------------------------------------------------------------------------------------------------- turns */

/* The first hole after the entry `after` that is also in the core's log. The log's writer may not know yet
 * that the core has truncated or replaced an entry. */
static const struct fl__log_hole *find_first(const struct fl_node *node, fl_index after)
{
    const struct fl__log_hole *hole;
    if (after < node->status.compacted)
        after = node->status.compacted;
    for (uint32_t k = 0; (hole = fl__wal_hole(node->wal, k)); k++)
        if (hole->index > after && fl_raft_term_at(node->raft, hole->index) == hole->term)
            return hole;
    return NULL;
}

/* Reports the beginning and the end of a repair. `hole` is the first one now, or NULL; `first_hole` is still
 * that of the last turn. */
static void tell_events(struct fl_node *node, const struct fl__log_hole *hole)
{
    struct fl__log_repair *repair = node->log_repair;
    const bool was_whole = node->snapshots.first_hole == 0;
    const bool is_reported = node->damaged != 0; /* For example, the start has found the damage. */
    if (hole && was_whole && !is_reported)
        fl__tell(node, FL_LOG_WARN, &(struct fl_node_event){.kind = FL_NODE_DAMAGED, .index = hole->index},
                 "finds damage in its log: entry %llu of term %llu cannot be read; fetches it from another "
                 "member",
                 (unsigned long long)hole->index, (unsigned long long)hole->term);
    if (!hole && !was_whole) {
        fl__tell(node, FL_LOG_INFO,
                 &(struct fl_node_event){.kind = FL_NODE_MENDED,
                                         .index = node->snapshots.first_hole,
                                         .entries = repair->returned},
                 "has repaired its log; entries fetched: %llu", (unsigned long long)repair->returned);
        repair->returned = 0;
    }
}

/* Sets node->damaged to the first hole that the state machine still needs. That is usually a hole after the
 * applied entries. But a state machine that resumes at an entry also needs the configurations and date
 * offsets before that entry. */
static void find_lacking(struct fl_node *node)
{
    const struct fl__log_hole *hole = fl__snapshot_files_untold(node, node->applier.resumed);
    if (!hole)
        hole = find_first(node, node->applier.applied);
    if (hole) {
        node->damaged = hole->index;
        (void)snprintf(node->damage, sizeof node->damage,
                       "entry %llu of term %llu cannot be read; it is requested from the other members",
                       (unsigned long long)hole->index, (unsigned long long)hole->term);
    } else if (node->snapshots.first_hole != 0) {
        node->damaged = 0;
    }
}

/* Reports the first hole to the core; 0: there is none. The core forgets the hole when it installs a
 * snapshot, so the report is repeated after each installation. */
static void tell_core(struct fl_node *node, fl_index first)
{
    struct fl__log_repair *repair = node->log_repair;
    if (first == node->snapshots.first_hole && repair->installs == node->snapshots.installs)
        return;
    if (node->snapshots.first_hole == 0) /* A repair begins. */
        repair->since = repair->next_at = node->now;
    repair->installs = node->snapshots.installs;
    node->snapshots.first_hole = first;
    fl_raft_damaged(node->raft, node->now, first);
    fl__core_status_update(node);
}

fl_time_us fl__log_repair_look(struct fl_node *node)
{
    struct fl__log_repair *repair = node->log_repair;
    for (uint32_t k = 0; repair->responders && k < node->transport.slot_count; k++)
        if (repair->responders[k].count > 0)
            answer_requests(&repair->responders[k]);
    const bool is_whole = !fl__wal_hole(node->wal, 0) && node->snapshots.first_hole == 0;
    if (!node->raft)
        return UINT64_MAX;
    if (is_whole && repair->installs == node->snapshots.installs)
        return UINT64_MAX; /* The usual case: there is no hole, and nothing to tell the core. */
    const struct fl__log_hole *hole = find_first(node, 0);
    tell_events(node, hole);
    find_lacking(node);
    tell_core(node, hole ? hole->index : 0);
    if (!hole) {
        node->snapshots.lacks = 0;
        return UINT64_MAX;
    }
    maybe_replace_by_snapshot(node, hole);
    ask_for_some(node);
    return repair->next_at;
}

bool fl__log_repair_is_stuck(const struct fl_node *node)
{
    const struct fl__log_repair *repair = node->log_repair;
    if (fl__machine_state_lacks_snapshot(&node->machine_state))
        return true; /* It has no state until a snapshot is repaired. */
    return node->snapshots.first_hole != 0 && node->now - repair->since >= node->options.election_timeout_us;
}

uint64_t fl__log_repair_count(const struct fl_node *node)
{
    return node->log_repair->total;
}

static void release(struct fl_node *node)
{
    free(node->log_repair->responders);
}

static void check(const struct fl_node *node)
{
    const struct fl__log_repair *repair = node->log_repair;
    const uint32_t slot_count = node->transport.slot_count;
    for (uint32_t k = 0; repair->responders && k < slot_count; k++) {
        const struct responder *responder = &repair->responders[k];
        fl_assert(responder->count <= WINDOW);                     /* LR1 */
        fl_assert(!responder->is_reading || responder->count > 0); /* LR1 */
    }
    fl_assert(node->snapshots.lacks == 0 || node->snapshots.first_hole != 0); /* LR2 */
    fl_assert(repair->from < slot_count || slot_count == 0);                  /* LR3 */
}

const struct fl__module fl__log_repair_module = {
    .state_offset = offsetof(struct fl_node, log_repair),
    .state_size = sizeof(struct fl__log_repair),
    .release = release,
    .check = check,
};

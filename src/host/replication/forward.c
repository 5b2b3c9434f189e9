/* forward.c - commands on their way to the leader's log, and what became of them.
 *
 * A command is handed to the leader of one term: proposed here if this node leads, otherwise forwarded to the
 * leader with that term's number and (origin, boot, sequence). Only the leader of that very term appends it,
 * in sequence, dropping what it has seen; so a connection that broke is no question: everything not answered
 * is forwarded again.
 *
 * What became of it, the log itself says. The origin applies the log like everybody; it either meets its
 * command, or meets an entry of a higher term than the one it was handed under. From then on no entry of that
 * older term can follow, so the command never was in the log and never will be: it is handed on to the new
 * leader. Until then nothing new is handed under a later term, so commands enter the log in the order in
 * which they were proposed, across any number of leaders, each once.
 *
 *     proposed -> [ queued ] --hand--> [ handed under T ] --met in the log---------------> applied
 *                     ^                       |            --refused by T's leader-------> answered, definite
 *                     |                       |            --time runs out---------------> answered, unknown
 *                     +--a higher term met----+
 *     queued --time runs out--> answered, definite
 *
 * Invariants: the queue is in order of sequence; handed ones come first, all handed under handed_term;
 * `unhanded` is the first queued one. */
#include "host/replication/forward.h"

#include "host/common/gathering.h"
#include "host/common/module.h"
#include "host/common/request_queue.h"
#include "host/common/thread_check.h"
#include "host/net/channel.h"
#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/node/leaving.h"
#include "host/node/level.h"
#include "host/replication/admission.h"
#include "host/replication/forward_dedup.h"
#include "host/replication/tickets.h"

#include <stdlib.h>
#include <string.h>

#define INCOMING_FIRST 256
#define NONE UINT64_MAX
#define MANY 16    /* Entries under way. */
#define BEGAN_AT 2 /* The place in a request's `reserved` for the result of fl__gathering_note_call(). */
#define ROUND_MAX_US 1000     /* No command waits longer for the round before its own. */
#define BATCH_SIZE (4u << 20) /* Bytes after which a batch takes no further entry. */

struct batch {
    struct fl__entry **entries; /* FL__BATCH_MAX, in the scratch space. */
    uint32_t count;
    uint64_t size;
};

struct fl__commands {
    struct fl__queue queue;
    struct fl_request *unhanded;
    uint64_t size; /* Bytes of all. */
    struct fl__budget *budget;
    uint64_t next_sequence;
    fl_term handed_term;
    uint64_t handed_size;  /* Bytes. */
    uint64_t sent_channel; /* The connection over which they were forwarded; 0: they were proposed here. */
    fl_time_us moved_at;   /* When bytes moved last that they wait for; 0: never. */
    uint64_t wanted;       /* The smallest that found no room since machine.room was called; or NONE. */

    /* Forwarded to us, not proposed yet: a ring, in the order of arrival. */
    struct fl__entry **incoming;
    uint32_t incoming_first, incoming_count, incoming_capacity;
    uint64_t incoming_size;
    fl_term incoming_term;           /* They are for the leader of this term alone. */
    struct fl__forward_dedup *dedup; /* NULL until the first one arrives. */

    struct fl__gathering gathering;
    bool is_holding_back; /* The queued commands wait for further callers. */
    fl_time_us handed_at; /* When commands were last allowed to go. */

    struct batch batch;
    bool has_more;  /* The last batch left something for another turn of the loop. */
    bool own_waits; /* The oldest own command waits for room in the log. */
    struct fl__admission admission;
    /* The status reports the last time-out until then, or until the next election. */
    fl_time_us expired_until;
    fl_term expired_term;
};

/* ----------------------------------------------------------------------------------------- making, ending */

static struct fl__entry *pop_incoming(struct fl__commands *commands)
{
    struct fl__entry *entry = commands->incoming[commands->incoming_first];
    commands->incoming_first = (commands->incoming_first + 1) % commands->incoming_capacity;
    commands->incoming_count--;
    commands->incoming_size -= entry->size;
    return entry;
}

static void drop_incoming(struct fl__commands *commands)
{
    while (commands->incoming_count > 0)
        fl__entry_release(pop_incoming(commands));
}

static bool fits(const struct fl_node *node, uint64_t size)
{
    const struct fl__commands *commands = node->commands;
    return commands->queue.count == 0 ||
           (commands->queue.count < FL__REQUESTS_MAX &&
            commands->size + size <= node->options.pending_size_max &&
            (!commands->budget || fl__budget_admits_command(commands->budget, commands->size, size)));
}

static bool has_room(struct fl_node *node, size_t size)
{
    struct fl__commands *commands = node->commands;
    if (fits(node, size))
        return true;
    commands->wanted = size < commands->wanted ? size : commands->wanted;
    return false;
}

bool fl_node_has_room(struct fl_node *node, size_t size)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    return has_room(node, size);
}

void fl__forward_tell_room(struct fl_node *node)
{
    struct fl__commands *commands = node->commands;
    if (commands->wanted == NONE || !fits(node, commands->wanted))
        return;
    commands->wanted = NONE; /* Before the call, which may find none again. */
    if (node->machine.room)
        node->machine.room(node->machine.state, node);
}

bool fl__forward_holds(const struct fl_node *node, const struct fl_request *request)
{
    return fl__queue_holds(&node->commands->queue, request);
}

int fl__forward_add(struct fl_node *node, struct fl_request *request)
{
    struct fl__commands *commands = node->commands;
    if (!has_room(node, request->size))
        return FL_EFULL;
    request->state = FL__REQUEST_QUEUED;
    request->sequence = ++commands->next_sequence;
    request->reserved[BEGAN_AT] = fl__gathering_note_call(&commands->gathering, node->now);
    fl__queue_add(&commands->queue, request);
    commands->size += request->size;
    if (commands->budget)
        commands->budget->pending_size += request->size;
    if (!commands->unhanded)
        commands->unhanded = request;
    return FL_OK;
}

static void take_out(struct fl__commands *commands, struct fl_request *request)
{
    if (commands->unhanded == request)
        commands->unhanded = request->next;
    if (request->state == FL__REQUEST_HANDED)
        commands->handed_size -= request->size;
    commands->size -= request->size;
    if (commands->budget)
        commands->budget->pending_size -= request->size;
    fl__queue_remove(&commands->queue, request);
    request->state = FL__REQUEST_NONE;
}

static void end_command(struct fl_node *node, struct fl_request *request, int outcome)
{
    take_out(node->commands, request);
    fl__node_answer(node, request, outcome);
}

static bool has_handed(const struct fl__commands *commands)
{
    return commands->queue.head != commands->unhanded;
}

void fl__forward_moved(struct fl_node *node)
{
    node->commands->moved_at = node->now;
}

bool fl__forward_is_awaited(const struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl__commands *commands = node->commands;
    bool is_awaited = slot->replica->hurry > node->status.commit;
    for (uint32_t k = 0; !is_awaited && k < commands->incoming_count; k++)
        is_awaited =
            commands->incoming[(commands->incoming_first + k) % commands->incoming_capacity]->origin ==
            slot->member.id;
    return is_awaited;
}

/* A time-out rests while bytes move that the oldest command waits for, and while those before it are
 * answered. */
fl_time_us fl__forward_deadline(const struct fl_node *node)
{
    const struct fl__commands *commands = node->commands;
    const struct fl_request *head = commands->queue.head;
    if (!head)
        return UINT64_MAX;
    fl_time_us rested = commands->moved_at ? commands->moved_at + node->options.request_timeout_us : 0;
    if (node->applier.patient_until > rested)
        rested = node->applier.patient_until;
    return fl__sync_time_request_deadline(node, head->expires > rested ? head->expires : rested);
}

uint64_t fl__forward_pending(const struct fl_node *node)
{
    return node->commands->queue.count;
}

uint32_t fl__forward_incoming(const struct fl_node *node)
{
    return node->commands->incoming_count;
}

void fl__forward_expire(struct fl_node *node, fl_time_us now)
{
    struct fl_request *head;
    while ((head = node->commands->queue.head) && fl__forward_deadline(node) <= now) {
        node->commands->expired_until = now + node->options.request_timeout_us;
        node->commands->expired_term = node->status.term;
        end_command(node, head, head->state == FL__REQUEST_HANDED ? FL_EUNKNOWN : FL_EUNAVAILABLE);
    }
}

bool fl__forward_has_timed_out(const struct fl_node *node)
{
    return node->now < node->commands->expired_until && node->commands->expired_term == node->status.term;
}

static void end_all(struct fl_node *node, int queued_outcome)
{
    struct fl_request *head;
    while ((head = node->commands->queue.head))
        end_command(node, head, head->state == FL__REQUEST_HANDED ? FL_EUNKNOWN : queued_outcome);
    drop_incoming(node->commands);
    node->commands->is_holding_back = false;
}

/* ----------------------------------------------------------------------------------------------- verdicts */

void fl__forward_verdict(struct fl_node *node, fl_term term)
{
    struct fl__commands *commands = node->commands;
    if (!has_handed(commands) || term <= commands->handed_term)
        return;
    for (struct fl_request *request = commands->queue.head; request != commands->unhanded;
         request = request->next)
        request->state = FL__REQUEST_QUEUED;
    commands->unhanded = commands->queue.head;
    commands->handed_size = 0;
}

void fl__forward_skipped(struct fl_node *node, fl_term term)
{
    struct fl__commands *commands = node->commands;
    while (has_handed(commands) && commands->handed_term <= term)
        end_command(node, commands->queue.head, FL_EUNKNOWN);
}

struct fl_request *fl__forward_match(struct fl_node *node, const struct fl__entry *entry)
{
    struct fl__commands *commands = node->commands;
    if (entry->boot != node->boot || entry->origin != node->identity.incarnation)
        return NULL;
    struct fl_request *head;
    while ((head = commands->queue.head) && head->state == FL__REQUEST_HANDED) {
        if (head->sequence == entry->sequence) {
            take_out(commands, head);
            fl__forward_moved(node);
            fl__gathering_note_results(&commands->gathering, 1, head->reserved[BEGAN_AT], node->now);
            return head;
        }
        if (head->sequence > entry->sequence)
            return NULL; /* Its time had run out. */
        /* The leader appends in sequence: it refused this one, and only the message that said so was lost. */
        end_command(node, head, FL_EUNAVAILABLE);
    }
    return NULL;
}

int fl__forward_on_refused(struct fl_node *node, const struct fl__frame *frame)
{
    struct fl__commands *commands = node->commands;
    struct fl__forward_refused refused;
    if (fl__frame_get_forward_refused(frame, &refused) != FL_OK)
        return FL_EMESSAGE;
    if (refused.boot != node->boot || refused.term != commands->handed_term)
        return FL_OK;
    bool known = refused.error == FL_ELOGFULL || refused.error == FL_ENOSPC || refused.error == FL_ETOOBIG;
    int outcome = known ? refused.error : FL_EUNAVAILABLE;
    struct fl_request *request = commands->queue.head, *next;
    for (; request && request->state == FL__REQUEST_HANDED && request->sequence <= refused.last;
         request = next) {
        next = request->next;
        if (request->sequence >= refused.first)
            end_command(node, request, outcome);
    }
    return FL_OK;
}

/* ------------------------------------------------------------------------------------- from other members */

static void refuse(struct fl_node *node, fl_id origin, uint64_t boot, uint64_t sequence, int error)
{
    const struct fl__slot *slot = fl__transport_slot(&node->transport, origin);
    struct fl__buffer *control = slot && slot->channel ? fl__channel_control(slot->channel) : NULL;
    const struct fl__forward_refused refused = {.term = node->commands->incoming_term,
                                                .boot = boot,
                                                .first = sequence,
                                                .last = sequence,
                                                .error = error};
    fl__forward_dedup_note_refusal(node->commands->dedup, &refused, origin);
    if (control)
        fl__frame_put_forward_refused(control, &refused);
    node->refused_count++;
}

static bool push_incoming(struct fl__commands *commands, struct fl__entry *entry)
{
    if (commands->incoming_count == commands->incoming_capacity) {
        uint32_t capacity = commands->incoming_capacity ? 2 * commands->incoming_capacity : INCOMING_FIRST;
        struct fl__entry **ring = malloc(capacity * sizeof(struct fl__entry *));
        if (!ring)
            return false;
        for (uint32_t k = 0; k < commands->incoming_count; k++)
            ring[k] = commands->incoming[(commands->incoming_first + k) % commands->incoming_capacity];
        free(commands->incoming);
        commands->incoming = ring;
        commands->incoming_first = 0;
        commands->incoming_capacity = capacity;
    }
    uint32_t at = (commands->incoming_first + commands->incoming_count++) % commands->incoming_capacity;
    commands->incoming[at] = entry;
    commands->incoming_size += entry->size;
    return true;
}

/* FL_EFULL, FL_ETOOBIG, FL_ENOMEM: refused, and nobody will ever append it in this term. */
static int accept_command(struct fl_node *node, struct fl__slot *slot, uint64_t sequence, const uint8_t *data,
                          uint32_t size)
{
    struct fl__commands *commands = node->commands;
    if (size > FL_COMMAND_MAX)
        return FL_ETOOBIG;
    if (commands->incoming_size > 0 && commands->incoming_size + size > node->options.pending_size_max)
        return FL_EFULL;
    const struct fl__entry model = {
        .kind = FL_ENTRY_COMMAND,
        .time_us = fl__node_time(node),
        .seed = fl__node_seed(node),
        .origin = slot->member.id,
        .boot = slot->boot,
        .sequence = sequence,
    };
    struct fl__entry *entry = fl__entry_create(fl__cache_slab(node->cache), &model, data, size);
    if (!entry || !push_incoming(commands, entry)) {
        fl__entry_release(entry);
        return FL_ENOMEM;
    }
    return FL_OK;
}

int fl__forward_take(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__commands *commands = node->commands;
    struct fl__forward forward;
    if (fl__frame_get_forward(frame, &forward) != FL_OK || forward.boot != slot->boot)
        return FL_EMESSAGE;
    /* Another term's leader must not take them; whoever sent them learns from the log that nobody did. */
    if (!node->raft || node->status.role != FL_LEADER || forward.term != node->status.term)
        return FL_OK;
    if (!commands->dedup)
        commands->dedup = calloc(1, sizeof *commands->dedup);
    if (!commands->dedup)
        return FL_ENOMEM; /* The connection ends, and the member sends its commands again. */
    if (commands->incoming_term != forward.term) {
        drop_incoming(commands);
        commands->incoming_term = forward.term;
    }
    for (uint32_t k = 0; k < forward.count; k++) {
        uint64_t sequence;
        const uint8_t *data;
        uint32_t size;
        if (fl__frame_get_command(&forward, &sequence, &data, &size) != FL_OK)
            return FL_EMESSAGE;
        const int result = fl__forward_dedup_take(commands->dedup, node, slot, sequence)
                               ? accept_command(node, slot, sequence, data, size)
                               : fl__forward_dedup_find_refusal(commands->dedup, slot, sequence);
        if (result != FL_OK)
            refuse(node, slot->member.id, slot->boot, sequence, result);
    }
    return FL_OK;
}

/* ------------------------------------------------------------------------------------- proposing, leading */

/* What is copied at once keeps heartbeats waiting. */
static bool is_complete(const struct batch *batch)
{
    return batch->count == FL__BATCH_MAX || batch->size >= BATCH_SIZE;
}

static void add_to_batch(struct batch *batch, struct fl__entry *entry)
{
    batch->entries[batch->count++] = entry;
    batch->size += entry->size;
}

/* The next release of a replica's program may not know the commands of the last one. */
static bool is_barred(struct fl_node *node, fl_id origin)
{
    if (node->roster.release.count == 0 || !node->options.build)
        return false;
    const struct fl__slot *slot = fl__transport_slot(&node->transport, origin);
    return !fl__release_record_takes(&node->roster.release,
                                     slot ? slot->replica->build : node->options.build->id);
}

/* Whether one more entry of this size may join the batch: see fl__admission_check(). */
static int admit(struct fl_node *node, fl_id origin, uint64_t size)
{
    struct fl__commands *commands = node->commands;
    if (is_barred(node, origin))
        return FL_EUNAVAILABLE;
    return fl__admission_check(&commands->admission, node, commands->batch.count, commands->batch.size, size);
}

/* Takes what was forwarded into the batch, the oldest first. */
static void gather_incoming(struct fl_node *node)
{
    struct fl__commands *commands = node->commands;
    struct batch *batch = &commands->batch;
    while (commands->incoming_count > 0 && !is_complete(batch)) {
        struct fl__entry *entry = commands->incoming[commands->incoming_first];
        int room = admit(node, entry->origin, entry->size);
        if (room == FL_EFULL)
            break;
        (void)pop_incoming(commands);
        if (room == FL_OK) {
            add_to_batch(batch, entry);
            continue;
        }
        refuse(node, entry->origin, entry->boot, entry->sequence, room);
        fl__entry_release(entry);
    }
}

/* Makes entries of own commands, in their order; returns how many. */
static uint32_t gather_own(struct fl_node *node)
{
    struct fl__commands *commands = node->commands;
    struct batch *batch = &commands->batch;
    uint32_t count = 0;
    struct fl__entry model = {.kind = FL_ENTRY_COMMAND,
                              .time_us = fl__node_time(node),
                              .origin = node->identity.incarnation,
                              .boot = node->boot};
    struct fl_request *request = commands->unhanded, *next;
    for (; request && !is_complete(batch); request = next) {
        next = request->next;
        int room = admit(node, model.origin, FL__ENVELOPE_SIZE + request->size);
        commands->own_waits = room == FL_EFULL && count == 0;
        if (room == FL_EFULL)
            break;
        if (room != FL_OK) {
            end_command(node, request, room);
            continue;
        }
        model.seed = fl__node_seed(node);
        model.sequence = request->sequence;
        struct fl__entry *entry =
            fl__entry_create(fl__cache_slab(node->cache), &model, request->data, request->size);
        if (!entry)
            break; /* Tried again with the next event, until its time runs out. */
        add_to_batch(batch, entry);
        count++;
    }
    return count;
}

static void mark_handed(struct fl_node *node, uint32_t count, fl_index first, fl_term term)
{
    struct fl__commands *commands = node->commands;
    for (uint32_t k = 0; k < count; k++) {
        struct fl_request *request = commands->unhanded;
        request->state = FL__REQUEST_HANDED;
        request->index = first + k;
        request->term = term;
        commands->handed_size += request->size;
        commands->unhanded = request->next;
    }
    if (count > 0) {
        commands->handed_term = term;
        commands->sent_channel = 0;
    }
}

/* Somebody there waits for this entry, and perhaps for some before it. */
static void hurry(struct fl_node *node, struct fl__slot *slot, fl_index index)
{
    fl_raft_hurry(node->raft, slot->member.id, index);
    slot->replica->hurry = index;
}

/* Where somebody waits for what others propose, he is to hear of it. Where much is under way, the next
 * entries tell him soon enough. */
void fl__forward_hurry_to_listeners(struct fl_node *node, fl_index last)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used || !slot->is_up || !slot->state.listens || last - node->status.commit > MANY)
            continue;
        hurry(node, slot, last);
    }
}

/* The batch has its places in the log: [first, first + count). */
static void keep_batch(struct fl_node *node, fl_index first, fl_term term)
{
    const struct batch *batch = &node->commands->batch;
    for (uint32_t k = 0; k < batch->count; k++) {
        struct fl__entry *entry = batch->entries[k];
        entry->index = first + k; /* Nobody else has seen the entry yet. */
        entry->term = term;
        if (fl__cache_put(node->cache, entry) != FL_OK) {
            fl__node_fail(node,
                          "memory ran out for the log's entries; give it more, then start the node again");
            return;
        }
        if (entry->origin == node->identity.incarnation)
            continue;
        struct fl__slot *slot = fl__transport_slot(&node->transport, entry->origin);
        if (slot)
            hurry(node, slot, entry->index);
    }
    if (batch->count > 0)
        fl__forward_hurry_to_listeners(node, first + batch->count - 1);
}

/* The core has no room after all (leaderships that nothing was decided of). What was forwarded is refused for
 * good; own commands stay queued. */
static void give_up_batch(struct fl_node *node)
{
    const struct batch *batch = &node->commands->batch;
    for (uint32_t k = 0; k < batch->count; k++) {
        struct fl__entry *entry = batch->entries[k];
        if (entry->origin != node->identity.incarnation)
            refuse(node, entry->origin, entry->boot, entry->sequence, FL_EFULL);
        fl__entry_release(entry);
    }
}

/* Proposes one batch. False: nothing more can be proposed now. */
static bool propose_batch(struct fl_node *node)
{
    struct fl__commands *commands = node->commands;
    struct batch *batch = &commands->batch;
    fl_index first;
    fl_term term;
    batch->entries = node->scratch->proposed;
    batch->count = 0;
    batch->size = 0;
    if (commands->incoming_count == 0 && !commands->unhanded)
        return false;
    fl__admission_begin_batch(&commands->admission, node);
    bool is_told = !has_handed(commands) || commands->handed_term == node->status.term;
    bool may_hand = is_told && fl__node_is_sure(node) && !fl__node_is_stuck(node);
    /* A large command gets room only when the log's queue is empty, so no other command may overtake it. */
    const bool is_own_first = commands->own_waits && may_hand && commands->unhanded;
    commands->own_waits = false;
    if (!is_own_first) {
        gather_incoming(node);
        may_hand &= batch->count > 0 || commands->incoming_count == 0;
    }
    uint32_t own = may_hand ? gather_own(node) : 0;
    const bool is_incoming_next = is_own_first && !commands->own_waits;
    if (batch->count == 0)
        return is_incoming_next;
    if (fl_raft_propose(node->raft, node->now, batch->count, &first, &term) != FL_OK) {
        give_up_batch(node);
        return false;
    }
    fl__admission_end_batch(&commands->admission, batch->count, batch->size);
    mark_handed(node, own, first + batch->count - own, term);
    keep_batch(node, first, term);
    for (uint32_t k = 0; k < batch->count; k++)
        fl__entry_release(batch->entries[k]);
    fl__core_status_update(node);
    commands->has_more = batch->count < FL__BATCH_MAX && batch->size >= BATCH_SIZE;
    return batch->count == FL__BATCH_MAX || (is_incoming_next && !commands->has_more);
}

bool fl__forward_has_more(const struct fl_node *node)
{
    return node->commands->has_more;
}

static bool can_propose(const struct fl_node *node)
{
    const struct fl_status *status = &node->status;
    return !node->is_failed && status->role == FL_LEADER && !status->is_transferring &&
           fl__node_is_founded(node) &&
           status->last - status->commit + FL__BATCH_MAX <= FL__UNCOMMITTED_MAX &&
           fl__tickets_unsynced(node) < FL__UNSYNCED_MAX;
}

/* -------------------------------------------------------------------------------- forwarding, not leading */

/* Writes one frame of commands from `request` on, and returns the first that is not in it; `request` if there
 * is no room. */
static struct fl_request *write_frame(struct fl_node *node, struct fl__channel *channel,
                                      struct fl_request *request, const struct fl_request *end, fl_term term)
{
    struct fl__buffer *out = fl__channel_bulk_begin(channel);
    if (!out)
        return request;
    struct fl_request *next = request;
    size_t begin = fl__frame_begin_forward(out, term, node->boot);
    uint32_t count = 0;
    while (next != end && (count == 0 || out->size - begin + next->size < FL__FORWARD_FRAME_MAX)) {
        fl__frame_put_command(out, next->sequence, next->data, next->size);
        count++;
        next = next->next;
    }
    if (fl__frame_end_forward(out, begin, count) != FL_OK || fl__channel_bulk_end(channel, begin) != FL_OK)
        return request;
    return next;
}

/* On a new connection everything not answered goes again; the leader drops what it has. */
static bool repeat_handed(struct fl_node *node, struct fl__channel *channel)
{
    struct fl__commands *commands = node->commands;
    struct fl_request *request = commands->queue.head;
    while (request != commands->unhanded) {
        struct fl_request *next =
            write_frame(node, channel, request, commands->unhanded, commands->handed_term);
        if (next == request)
            return false;
        request = next;
    }
    commands->sent_channel = channel->number;
    return true;
}

/* As many as the window lets go; at least one if none is under way. */
static struct fl_request *end_of_window(const struct fl__commands *commands)
{
    uint64_t size = commands->handed_size;
    struct fl_request *request = commands->unhanded;
    while (request && (size == 0 || size + request->size <= FL__FORWARD_WINDOW)) {
        size += request->size + 1; /* Empty commands are bounded too. */
        request = request->next;
    }
    return request;
}

static void forward_to_leader(struct fl_node *node)
{
    struct fl__commands *commands = node->commands;
    const struct fl_status *status = &node->status;
    struct fl__slot *slot = fl__transport_slot(&node->transport, status->leader);
    if (!commands->queue.head || !slot || !slot->is_up || !slot->channel || !slot->channel->is_confirmed)
        return;
    if (has_handed(commands) && commands->handed_term != status->term)
        return; /* The log has not said yet what became of them. */
    if (!fl__node_is_sure(node) || fl__node_is_stuck(node))
        return; /* Who could not learn what became of them had better not ask. */
    if (has_handed(commands) && commands->sent_channel != slot->channel->number &&
        !repeat_handed(node, slot->channel))
        return;
    struct fl_request *end = end_of_window(commands);
    while (commands->unhanded != end) {
        struct fl_request *first = commands->unhanded;
        struct fl_request *next = write_frame(node, slot->channel, first, end, status->term);
        if (next == first)
            return;
        commands->handed_term = status->term;
        commands->sent_channel = slot->channel->number;
        for (; commands->unhanded != next; commands->unhanded = commands->unhanded->next) {
            commands->unhanded->state = FL__REQUEST_HANDED;
            commands->handed_size += commands->unhanded->size;
        }
    }
}

/* Commands for whose entries there is no space on this node's own disk: it could hand them on, and would not
 * learn what became of them, for a log that waits for space is soon sent nothing more. Nor is that of a node
 * that goes. */
static void refuse_what_has_no_place(struct fl_node *node)
{
    struct fl_request *request = node->commands->unhanded, *next;
    bool is_over = fl__leaving_is_over(node);
    if (!node->transport.state.is_full && !is_over)
        return;
    for (; request; request = next) {
        next = request->next;
        if (is_over)
            end_command(node, request, FL_EUNAVAILABLE);
        else if (fl__wal_room(node->wal, 1, FL__ENVELOPE_SIZE + request->size) == FL_ENOSPC)
            end_command(node, request, fl__wal_is_over_budget(node->wal) ? FL_ELOGFULL : FL_ENOSPC);
    }
}

/* Until when the queued commands wait for further callers. That time may have passed. */
static fl_time_us find_end_of_gathering(const struct fl_node *node)
{
    const struct fl__commands *commands = node->commands;
    if (!fl__gathering_may_pay(&commands->gathering) || commands->queue.count > FL__GATHERED_MAX)
        return 0;
    /* The callers of the present round are about to get their results. Without this wait, two groups of
     * callers would take turns for ever, each with a sync of its own. */
    const fl_time_us round_end = has_handed(commands) ? commands->handed_at + ROUND_MAX_US : 0;
    const fl_time_us return_end = node->now + fl__gathering_wait_us(&commands->gathering, node->now);
    return round_end > return_end ? round_end : return_end;
}

/* Decides whether the queued commands wait for further callers. */
static bool hold_back(struct fl_node *node)
{
    struct fl__commands *commands = node->commands;
    commands->is_holding_back = false;
    if (commands->gathering.ended_count > 0)
        fl__gathering_end_sample(&commands->gathering, has_handed(commands) || commands->queue.count > 1);
    if (!commands->unhanded)
        return false;
    const bool has_round_anyway = commands->incoming_count > 0;    /* For the commands of another member. */
    const bool may_be_replica = node->machine.apply_batch != NULL; /* It has gathered its callers already. */
    commands->is_holding_back =
        !has_round_anyway && !may_be_replica && find_end_of_gathering(node) > node->now;
    if (!commands->is_holding_back)
        commands->handed_at = node->now;
    return commands->is_holding_back;
}

fl_time_us fl__forward_pump_deadline(const struct fl_node *node)
{
    return node->commands->is_holding_back ? find_end_of_gathering(node) : UINT64_MAX;
}

void fl__forward_pump(struct fl_node *node)
{
    struct fl__commands *commands = node->commands;
    if (commands->incoming_count > 0 &&
        (node->status.role != FL_LEADER || commands->incoming_term != node->status.term))
        drop_incoming(commands); /* Their origins learn it from the log. */
    commands->has_more = false;
    if (hold_back(node) || fl__level_is_below_floor(node)) /* F1 in node/level.c. */
        return;
    commands->admission.wanted_room = 0;
    if (node->status.role == FL_LEADER) {
        while (can_propose(node) && propose_batch(node))
            continue;
    } else if (node->status.has_leader) {
        refuse_what_has_no_place(node);
        forward_to_leader(node);
    }
    fl__admission_end_turn(&commands->admission, node);
}

static int init(struct fl_node *node)
{
    node->commands->wanted = NONE;
    node->commands->budget = node->share.budget;
    return FL_OK;
}

static void on_failure(struct fl_node *node)
{
    end_all(node, FL_EUNAVAILABLE);
}

static void on_close(struct fl_node *node)
{
    end_all(node, FL_ESTOPPED);
}

static void release(struct fl_node *node)
{
    drop_incoming(node->commands);
    free(node->commands->incoming);
    free(node->commands->dedup);
}

const struct fl__module fl__forward_module = {
    .state_offset = offsetof(struct fl_node, commands),
    .state_size = sizeof(struct fl__commands),
    .init = init,
    .on_failure = on_failure,
    .on_close = on_close,
    .release = release,
};

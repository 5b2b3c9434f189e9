/* poll.c - asks all other members a question, and collects their answers: see poll.h.
 *
 * Invariants:
 *   P1  An answer counts only on the connection that has carried the question, and only once.
 *   P2  No open poll waits for a member that is silent or not connected, beyond the next flush.
 *   P3  A node answers only members of its configuration. Other nodes get an empty answer. */
#include "host/members/poll.h"

#include "host/common/deadline.h"
#include "host/common/module.h"
#include "host/net/channel.h"
#include "host/net/poll_frames.h"
#include "host/node/host.h"

#include <stdlib.h>

/* Further questions wait at the owner while so many polls, or so many bytes of questions, are open. */
#define OPEN_MAX 256
#define OPEN_SIZE_MAX ((size_t)256 << 10)
#define SHORT_SIZE ((size_t)16 << 10) /* A longer question or answer must not delay heartbeats. */

_Static_assert(FL__SLOTS_MAX <= 32, "a set of slots fits into 32 bits");

struct open_poll {
    void *handle; /* The owner's. */
    uint64_t number;
    fl_time_us asked_at;
    size_t question_size;
    uint32_t awaited; /* The slots that have not answered yet. */
    bool is_complete; /* No member has been left out so far. */
};

/* A long question or answer whose pieces are arriving. */
struct assembly {
    uint64_t number;
    struct fl__buffer bytes;
};

/* What is known about one connection. All is forgotten when the slot gets another one. */
struct link {
    uint64_t channel; /* Its number; 0: the slot has no usable connection. */
    bool is_silent;
    uint64_t probe; /* The number of the latest probe to the silent member. */
    fl_time_us probe_at;
    fl_time_us piece_at; /* When a piece of a long answer last arrived. */
    struct assembly question, answer;
};

struct fl__polls {
    const struct fl__poll_hooks *hooks;
    void *context;
    bool has_question;     /* The owner may have one. */
    uint32_t silent_count; /* Of `links`. */
    uint32_t open_count;
    size_t open_size;
    uint64_t last_number;
    struct link links[FL__SLOTS_MAX]; /* By slot. */
    struct open_poll open[OPEN_MAX];  /* Oldest first. */
};

int fl__poll_attach(struct fl_node *node, const struct fl__poll_hooks *hooks, void *context)
{
    fl_assert(!node->polls);
    node->polls = calloc(1, sizeof *node->polls);
    if (!node->polls)
        return FL_ENOMEM;
    node->polls->hooks = hooks;
    node->polls->context = context;
    return FL_OK;
}

static void forget_link(struct fl__polls *polls, struct link *link)
{
    polls->silent_count -= link->is_silent;
    fl__buffer_release(&link->question.bytes);
    fl__buffer_release(&link->answer.bytes);
    *link = (struct link){0};
}

/* A member whose round trip is this long cannot lead or follow reliably either. So the limit need not adapt
 * to the link, and a distant member is never taken for a silent one. */
static fl_time_us patience_us(const struct fl_node *node)
{
    return node->options.election_timeout_us / 2;
}

/* -------------------------------------------------------------------------------------------- connections */

/* NULL: the member is not connected, or the two nodes ignore each other because their logs differ. */
static struct fl__channel *channel_of(const struct fl__slot *slot)
{
    return slot->used && slot->is_up && slot->replica->match.mismatch == 0 ? slot->channel : NULL;
}

static bool is_member(const struct fl_node *node, const struct fl__slot *slot)
{
    return fl__roster_find(&node->roster, slot->member.id) != NULL;
}

/* A witness has no clients, so it has nothing to add to an answer. */
static bool is_asked(const struct fl_node *node, const struct fl__slot *slot)
{
    return is_member(node, slot) && !slot->member.is_witness;
}

static uint32_t count_asked_members(const struct fl_node *node)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl_node_member *member = &node->roster.members[k];
        count += member->id != node->identity.incarnation && !member->is_witness;
    }
    return count;
}

enum fl__poll_reach fl__poll_reach(const struct fl_node *node)
{
    if (node->is_closing)
        return FL__POLL_UNREACHABLE;
    return count_asked_members(node) == 0 ? FL__POLL_ALONE : FL__POLL_POSSIBLE;
}

/* No open poll waits for this slot any more. */
static void leave_out(struct fl__polls *polls, uint32_t slot)
{
    for (uint32_t k = 0; k < polls->open_count; k++) {
        struct open_poll *poll = &polls->open[k];
        if (poll->awaited & 1u << slot)
            poll->is_complete = false;
        poll->awaited &= ~(1u << slot);
    }
}

/* Returns the slot's link, after noticing whether its connection has ended or was replaced (P1). */
static struct link *update_link(struct fl_node *node, uint32_t slot)
{
    const struct fl__channel *channel = channel_of(&node->transport.slots[slot]);
    const uint64_t number = channel ? channel->number : 0;
    struct link *link = &node->polls->links[slot];
    if (link->channel != number) {
        leave_out(node->polls, slot);
        forget_link(node->polls, link);
        link->channel = number;
    }
    return link;
}

/* ------------------------------------------------------------------------------------------------- frames */

/* The pieces are no larger than a part, because the receiver would take a PART as a sign of replication. */
static bool send_in_pieces(struct fl__channel *channel, struct fl__poll_frame piece)
{
    const size_t piece_size = channel->part_size - FL__POLL_FRAME_OVERHEAD;
    while (piece.offset < piece.total_size) {
        struct fl__buffer *out = fl__channel_bulk_begin(channel);
        if (!out)
            return false;
        const size_t begin = out->size, left = piece.total_size - piece.offset;
        piece.size = left < piece_size ? left : piece_size;
        if (fl__poll_frame_put(out, &piece) != FL_OK || fl__channel_bulk_end(channel, begin) != FL_OK)
            return false;
        piece.offset += piece.size;
        piece.data += piece.size;
    }
    return true;
}

/* False: the connection's queue is full, or memory has run out. */
static bool send_whole(struct fl__channel *channel, enum fl__frame_kind kind, uint64_t number,
                       struct fl_io_buffer bytes)
{
    fl_assert(bytes.size <= FL__POLL_SIZE_MAX);
    const struct fl__poll_frame whole = {
        .kind = kind, .number = number, .total_size = bytes.size, .data = bytes.data, .size = bytes.size};
    if (bytes.size > SHORT_SIZE)
        return send_in_pieces(channel, whole);
    struct fl__buffer *control = fl__channel_control(channel);
    return control && fl__poll_frame_put(control, &whole) == FL_OK;
}

/* Adds a piece, and returns whether it was the last one. Long questions and answers follow each other in the
 * bulk queue, so one assembly for each is enough. A sender whose queue has filled up omits the last
 * pieces. */
static bool assemble(struct assembly *assembly, const struct fl__poll_frame *piece)
{
    if (piece->offset == 0) {
        fl__buffer_release(&assembly->bytes);
        assembly->number = piece->number;
    }
    if (piece->number != assembly->number || piece->offset != assembly->bytes.size)
        return false;
    fl__buffer_put(&assembly->bytes, piece->data, piece->size);
    return !assembly->bytes.failed && assembly->bytes.size == piece->total_size;
}

/* ---------------------------------------------------------------------------------------------- answering */

static void answer_question(struct fl_node *node, struct fl__slot *slot, uint64_t number,
                            struct fl_io_buffer question)
{
    const struct fl__polls *polls = node->polls;
    const bool is_probe = question.size == 0;
    size_t size = 0;
    void *answer = NULL;
    if (!is_probe && is_member(node, slot)) /* P3 */
        answer = polls->hooks->answer(polls->context, question, &size);
    const bool is_sent = answer && send_whole(slot->channel, FL__FRAME_POLL_ANSWER, number,
                                              (struct fl_io_buffer){answer, size});
    free(answer);
    if (!is_sent) /* An empty answer at least ends the wait. */
        (void)send_whole(slot->channel, FL__FRAME_POLL_ANSWER, number, (struct fl_io_buffer){0});
}

/* ------------------------------------------------------------------------------------------------ answers */

static void end_answered_polls(struct fl__polls *polls)
{
    uint32_t kept = 0;
    for (uint32_t k = 0; k < polls->open_count; k++) {
        const struct open_poll poll = polls->open[k];
        if (poll.awaited != 0) {
            polls->open[kept++] = poll;
            continue;
        }
        polls->open_size -= poll.question_size;
        polls->has_question = true; /* The owner may have held a question back until this poll has ended. */
        polls->hooks->on_end(polls->context, poll.handle, poll.is_complete);
    }
    polls->open_count = kept;
}

static void hear_silent_member(struct fl_node *node, uint32_t slot, uint64_t number)
{
    struct link *link = &node->polls->links[slot];
    /* An earlier probe is older than the limit. A member that is always that late would delay every poll. */
    if (number != link->probe)
        return;
    link->is_silent = false;
    node->polls->silent_count--;
    fl__say(&node->log, FL_LOG_INFO, "%s answers again: subscriber counts include it",
            node->transport.slots[slot].member.name);
}

static void hear_answer(struct fl_node *node, uint32_t slot, uint64_t number, struct fl_io_buffer answer)
{
    struct fl__polls *polls = node->polls;
    if (polls->links[slot].is_silent) {
        hear_silent_member(node, slot, number);
        return;
    }
    for (uint32_t k = 0; k < polls->open_count; k++) {
        struct open_poll *poll = &polls->open[k];
        if (poll->number != number || !(poll->awaited & 1u << slot))
            continue;
        poll->awaited &= ~(1u << slot);
        if (answer.size > 0)
            polls->hooks->on_answer(polls->context, poll->handle, answer);
        else
            poll->is_complete = false;
        if (poll->awaited == 0) /* At once, so that an entry that this turn applies finds the result. */
            end_answered_polls(polls);
        return;
    }
}

int fl__poll_take(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__poll_frame piece;
    if (fl__poll_frame_get(frame, &piece) != FL_OK)
        return FL_EMESSAGE;
    if (!node->polls || !channel_of(slot))
        return FL_OK;
    const uint32_t slot_number = (uint32_t)(slot - node->transport.slots);
    const bool is_question = frame->kind == FL__FRAME_POLL, is_whole = piece.size == piece.total_size;
    struct link *link = update_link(node, slot_number);
    struct assembly *assembly = is_question ? &link->question : &link->answer;
    if (!is_whole && !is_question)
        link->piece_at = node->now;
    if (!is_whole && !assemble(assembly, &piece))
        return FL_OK;
    const struct fl_io_buffer whole = {is_whole ? piece.data : assembly->bytes.data, piece.total_size};
    if (is_question)
        answer_question(node, slot, piece.number, whole);
    else
        hear_answer(node, slot_number, piece.number, whole);
    if (!is_whole)
        fl__buffer_release(&assembly->bytes);
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------------ silence */

/* When the member becomes silent, or gets its next probe. UINT64_MAX: nothing is expected of it. */
static fl_time_us link_deadline(const struct fl_node *node, uint32_t slot)
{
    const struct fl__polls *polls = node->polls;
    const struct link *link = &polls->links[slot];
    if (link->is_silent)
        return link->probe_at + patience_us(node);
    for (uint32_t k = 0; k < polls->open_count; k++) {
        const struct open_poll *poll = &polls->open[k];
        if (poll->awaited & 1u << slot) /* A long answer may take longer, while its pieces arrive. */
            return (poll->asked_at > link->piece_at ? poll->asked_at : link->piece_at) + patience_us(node);
    }
    return UINT64_MAX;
}

static void watch_member(struct fl_node *node, uint32_t slot)
{
    struct fl__polls *polls = node->polls;
    struct link *link = update_link(node, slot);
    if (node->now < link_deadline(node, slot))
        return;
    if (!link->is_silent) {
        link->is_silent = true;
        polls->silent_count++;
        leave_out(polls, slot);
        fl__say(&node->log, FL_LOG_WARN,
                "%s has not answered for %llu ms: subscriber counts leave it out until it answers again",
                node->transport.slots[slot].member.name, (unsigned long long)(patience_us(node) / 1000));
    }
    link->probe = ++polls->last_number;
    link->probe_at = node->now;
    /* If the queue has no room for this probe, the next one follows at the next deadline. */
    (void)send_whole(node->transport.slots[slot].channel, FL__FRAME_POLL, link->probe,
                     (struct fl_io_buffer){0});
}

/* ------------------------------------------------------------------------------------------------- asking */

void fl__poll_soon(struct fl_node *node)
{
    fl_assert(!node->is_closing);
    node->polls->has_question = true;
    fl__node_wake(node);
}

static void begin_poll(struct fl_node *node, void *handle, struct fl_io_buffer question)
{
    struct fl__polls *polls = node->polls;
    struct open_poll poll = {.handle = handle,
                             .number = ++polls->last_number,
                             .asked_at = node->now,
                             .question_size = question.size};
    fl_assert(question.size > 0);
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const bool may_answer = polls->links[k].channel != 0 && !polls->links[k].is_silent;
        if (may_answer && is_asked(node, slot) &&
            send_whole(slot->channel, FL__FRAME_POLL, poll.number, question))
            poll.awaited |= 1u << k;
    }
    poll.is_complete = (uint32_t)__builtin_popcount(poll.awaited) == count_asked_members(node);
    if (poll.awaited == 0) {
        polls->hooks->on_end(polls->context, handle, poll.is_complete);
        return;
    }
    polls->open[polls->open_count++] = poll;
    polls->open_size += question.size;
}

static void begin_polls(struct fl_node *node)
{
    struct fl__polls *polls = node->polls;
    while (polls->has_question && polls->open_count < OPEN_MAX && polls->open_size < OPEN_SIZE_MAX) {
        struct fl_io_buffer question;
        void *handle = polls->hooks->next_question(polls->context, &question);
        if (handle)
            begin_poll(node, handle, question);
        else
            polls->has_question = false;
    }
}

static bool is_idle(const struct fl__polls *polls)
{
    return !polls || (!polls->has_question && polls->open_count == 0 && polls->silent_count == 0);
}

void fl__poll_look(struct fl_node *node)
{
    if (is_idle(node->polls))
        return;
    for (uint32_t k = 0; k < node->transport.slot_count; k++)
        watch_member(node, k);
    end_answered_polls(node->polls);
    begin_polls(node);
}

fl_time_us fl__poll_deadline(const struct fl_node *node)
{
    fl_time_us at = UINT64_MAX;
    for (uint32_t k = 0; !is_idle(node->polls) && k < node->transport.slot_count; k++)
        fl__earlier(&at, link_deadline(node, k));
    return at;
}

static void end_polls(struct fl_node *node)
{
    struct fl__polls *polls = node->polls;
    for (uint32_t k = 0; k < FL__SLOTS_MAX; k++) {
        leave_out(polls, k);
        forget_link(polls, &polls->links[k]);
    }
    end_answered_polls(polls);
    struct fl_io_buffer question;
    for (void *handle; (handle = polls->hooks->next_question(polls->context, &question)) != NULL;)
        polls->hooks->on_end(polls->context, handle, false);
    polls->has_question = false;
}

static void release(struct fl_node *node)
{
    for (uint32_t k = 0; k < FL__SLOTS_MAX; k++)
        forget_link(node->polls, &node->polls->links[k]);
}

const struct fl__module fl__poll_module = {
    .state_offset = offsetof(struct fl_node, polls),
    .on_close = end_polls,
    .release = release,
};

/* admin_forward.c - carries an administrative request to another member: see admin_forward.h.
 *
 * Invariants:
 *   A1  A node executes a request only if its configuration lists the sender.
 *   A2  A change is executed only in the term in which it was sent.
 *   A3  A request is executed at most once. It is sent again only after FL_ENOTLEADER, which means that
 *       nothing was done, and only in a later term.
 *   A4  A reply counts only on the connection that has carried the request. If that connection ends first,
 *       the outcome is unknown. */
#include "host/members/admin_forward.h"

#include "host/common/module.h"
#include "host/net/admin_frames.h"
#include "host/net/channel.h"
#include "host/node/host.h"

#include <stdlib.h>
#include <string.h>

#define REQUESTS_MAX 64
#define REPLY_SIZE_MAX ((size_t)16 << 20)
#define SHORT_REPLY_SIZE ((size_t)16 << 10) /* A longer reply must not delay heartbeats. */

enum state { UNSENT, SENT, ANSWERED };

struct open_request {
    struct open_request *next;
    struct fl__admin_request request;
    enum state state;
    struct fl__return_address sent_to; /* With channel 0 if this node executes it. */
    fl_term sent_in;
    fl_time_us expires;
    int result;
    struct fl__buffer reply;
    uint8_t data[];
};

struct fl__admin_forward {
    fl__admin_executor *execute;
    struct open_request *first;
    uint32_t count;
    uint64_t last_number;
};

/* NULL: the member is not connected, or the two ignore each other. */
static struct fl__channel *channel_to(struct fl_node *node, fl_id member)
{
    const struct fl__slot *slot = fl__transport_slot(&node->transport, member);
    return slot && slot->is_up && slot->replica->match.mismatch == 0 ? slot->channel : NULL;
}

/* ----------------------------------------------------------------------------------------------- replying */

static void settle(struct fl_node *node, struct open_request *open, int result)
{
    open->state = ANSWERED;
    open->result = result;
    fl__node_wake(node);
}

static void take_reply(struct fl_node *node, const struct fl__return_address *from,
                       const struct fl__admin_reply_frame *reply)
{
    struct open_request *open = node->admin_forward->first;
    while (open && (open->state != SENT || open->sent_to.number != from->number ||
                    open->sent_to.member != from->member || open->sent_to.channel != from->channel))
        open = open->next;
    if (!open)
        return;
    if (reply->size > 0)
        fl__buffer_put(&open->reply, reply->data, reply->size);
    if (open->reply.failed || open->reply.size > REPLY_SIZE_MAX) {
        settle(node, open, FL_EUNKNOWN);
    } else if (reply->result == FL_ENOTLEADER && open->request.to == 0) {
        fl__buffer_release(&open->reply);
        open->state = UNSENT;
    } else if (!reply->has_more) {
        settle(node, open, reply->result);
    }
}

/* The pieces are no larger than a part: the receiver would take a PART as a sign of replication. */
static void send_in_pieces(struct fl__channel *channel, struct fl__admin_reply_frame reply)
{
    const size_t piece_size = channel->part_size - FL__ADMIN_REPLY_OVERHEAD;
    for (size_t left = reply.size; left > 0; left -= reply.size, reply.data += reply.size) {
        struct fl__buffer *out = fl__channel_bulk_begin(channel);
        const size_t begin = out ? out->size : 0;
        reply.has_more = left > piece_size;
        reply.size = reply.has_more ? piece_size : left;
        if (!out || fl__admin_reply_frame_put(out, &reply) != FL_OK ||
            fl__channel_bulk_end(channel, begin) != FL_OK)
            return;
    }
}

void fl__admin_forward_reply(struct fl_node *node, const struct fl__return_address *to, int result,
                             const void *data, size_t size)
{
    const struct fl__admin_reply_frame reply = {
        .number = to->number, .result = result, .data = data, .size = size};
    if (to->channel == 0) {
        take_reply(node, to, &reply);
        return;
    }
    struct fl__channel *channel = channel_to(node, to->member);
    if (!channel || channel->number != to->channel)
        return;
    struct fl__buffer *control = fl__channel_control(channel);
    if (size > SHORT_REPLY_SIZE)
        send_in_pieces(channel, reply);
    else if (control && fl__admin_reply_frame_put(control, &reply) != FL_OK)
        return; /* The request times out at its sender. */
    fl__node_wake(node);
}

/* ---------------------------------------------------------------------------------------------- receiving */

int fl__admin_forward_take(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__return_address from = {.member = slot->member.id, .channel = slot->channel->number};
    struct fl__admin_reply_frame reply;
    struct fl__admin_frame request;
    if (frame->kind == FL__FRAME_ADMIN_REPLY) {
        if (fl__admin_reply_frame_get(frame, &reply) != FL_OK)
            return FL_EMESSAGE;
        from.number = reply.number;
        take_reply(node, &from, &reply);
        return FL_OK;
    }
    if (fl__admin_frame_get(frame, &request) != FL_OK)
        return FL_EMESSAGE;
    from.number = request.number;
    if (!fl__roster_find(&node->roster, from.member) || node->status.commit > request.known)
        fl__admin_forward_reply(node, &from, FL_EPERM, NULL, 0);
    else if (request.term != 0 && request.term != node->status.term)
        fl__admin_forward_reply(node, &from, FL_ENOTLEADER, NULL, 0);
    else
        node->admin_forward->execute(node, &from, request.data, request.size);
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------------ sending */

int fl__admin_forward_send(struct fl_node *node, const struct fl__admin_request *request)
{
    struct fl__admin_forward *forward = node->admin_forward;
    if (node->is_closing || node->is_failed)
        return node->is_closing ? FL_ESTOPPED : FL_EDAMAGED;
    if (request->size > FL__ADMIN_REQUEST_SIZE_MAX)
        return FL_ETOOBIG;
    if (forward->count == REQUESTS_MAX)
        return FL_EFULL;
    struct open_request *open = calloc(1, sizeof *open + request->size), **end = &forward->first;
    if (!open)
        return FL_ENOMEM;
    open->request = *request;
    open->request.data = memcpy(open->data, request->data, request->size);
    /* The member that executes the request may take a whole time-out, and its answer says more. */
    open->expires = fl__node_now(node) + node->options.request_timeout_us + 2 * node->options.heartbeat_us;
    while (*end)
        end = &(*end)->next;
    *end = open;
    forward->count++;
    fl__node_wake(node);
    return FL_OK;
}

static int transmit(struct fl_node *node, struct open_request *open, fl_id to)
{
    const struct fl__admin_request *request = &open->request;
    const bool is_local = to == node->identity.incarnation;
    struct fl__channel *channel = is_local ? NULL : channel_to(node, to);
    const struct fl__admin_frame frame = {.number = ++node->admin_forward->last_number,
                                          .term = request->is_change ? node->status.term : 0,
                                          .known = request->known,
                                          .data = request->data,
                                          .size = request->size};
    struct fl__buffer *control = channel ? fl__channel_control(channel) : NULL;
    if (!is_local && (!control || fl__admin_frame_put(control, &frame) != FL_OK))
        return FL_EUNAVAILABLE;
    open->state = SENT;
    open->sent_in = node->status.term;
    open->sent_to = (struct fl__return_address){to, is_local ? 0 : channel->number, frame.number};
    return FL_OK;
}

static bool has_lost_connection(struct fl_node *node, const struct open_request *open)
{
    const struct fl__channel *channel = channel_to(node, open->sent_to.member);
    return open->sent_to.channel != 0 && (!channel || channel->number != open->sent_to.channel);
}

/* Returns whether this node is to execute the request now. */
static bool advance(struct fl_node *node, struct open_request *open)
{
    const bool is_late = node->now >= fl__sync_time_request_deadline(node, open->expires);
    const bool is_for_leader = open->request.to == 0;
    if (open->state == SENT && (is_late || has_lost_connection(node, open)))
        settle(node, open, FL_EUNKNOWN);
    if (open->state == UNSENT && is_late)
        settle(node, open, FL_EUNAVAILABLE);
    if (open->state != UNSENT ||
        (is_for_leader && (!node->status.has_leader || node->status.term == open->sent_in)))
        return false;
    const int result = transmit(node, open, is_for_leader ? node->status.leader : open->request.to);
    if (result != FL_OK && !is_for_leader)
        settle(node, open, result);
    return result == FL_OK && open->sent_to.channel == 0;
}

static void finish(struct fl_node *node, struct open_request **link)
{
    struct open_request *open = *link;
    *link = open->next;
    node->admin_forward->count--;
    open->request.done(open->request.context, open->result, open->reply.data, open->reply.size);
    fl__buffer_release(&open->reply);
    free(open);
}

/* A callback may add requests, or close the node, which frees them all. */
void fl__admin_forward_look(struct fl_node *node)
{
    for (struct open_request **link = &node->admin_forward->first; !node->is_closing && *link;) {
        struct open_request *open = *link;
        if (advance(node, open))
            node->admin_forward->execute(node, &open->sent_to, open->data, open->request.size);
        if (open->state == ANSWERED)
            finish(node, link);
        else
            link = &open->next;
    }
}

fl_time_us fl__admin_forward_deadline(const struct fl_node *node)
{
    return node->admin_forward->count > 0 ? node->now + node->options.heartbeat_us : UINT64_MAX;
}

static void end_requests(struct fl_node *node, int outcome)
{
    for (struct open_request *open; (open = node->admin_forward->first) != NULL;) {
        if (open->state != ANSWERED)
            open->result = open->state == SENT ? FL_EUNKNOWN : outcome;
        finish(node, &node->admin_forward->first);
    }
}

void fl__admin_forward_set_executor(struct fl_node *node, fl__admin_executor *execute)
{
    node->admin_forward->execute = execute;
}

static void on_failure(struct fl_node *node)
{
    end_requests(node, FL_EUNAVAILABLE);
}

static void on_close(struct fl_node *node)
{
    end_requests(node, FL_ESTOPPED);
}

const struct fl__module fl__admin_forward_module = {
    .state_offset = offsetof(struct fl_node, admin_forward),
    .state_size = sizeof(struct fl__admin_forward),
    .on_failure = on_failure,
    .on_close = on_close,
};

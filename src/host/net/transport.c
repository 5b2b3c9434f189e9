/* transport.c - one connection to each peer: dialling, accepting, keeping, losing.
 *
 * Each member has a slot. Both sides dial, so that whoever comes back is back at once; greeting.c decides
 * which connection of a pair stays. What was in flight on a lost connection is lost: everything above is made
 * for that.
 *
 * Dialling again waits a little and at random, quickly at first, up to a second; a connection that did not
 * last is one more failure, and nothing is said of the ones after it until one lasts. A connection on which
 * nothing came for four election time-outs is given up, though the system may still believe in it; an idle
 * one carries a ping in each, unless its process vouches for it (peer.h). All is driven by
 * fl__transport_tick() and by what arrives; there is no timer here. */
#include "host/net/transport.h"

#include "host/common/deadline.h"
#include "host/net/certificate.h"
#include "host/net/channel.h"
#include "host/net/greeting.h"

#include <stdlib.h>
#include <string.h>

#define CONNECT_MAX_US (30 * FL_IO_CONNECT_US) /* For all of a name's addresses. */
#define GREETING_MAX_US ((fl_time_us)2000000)
#define GREETINGS_MAX 64 /* Accepted connections that have not said who they are; as many may be closing. */
#define SILENCE_TIMEOUTS 4
#define LASTING_US ((fl_time_us)1000000)
#define STARTING_US ((fl_time_us)3000000) /* A member that starts may take so long. */

static void on_connected(struct fl_io_op *op);

static fl_time_us now_of(struct fl__transport *transport)
{
    return transport->io->vtable->now(transport->io);
}

/* -------------------------------------------------------------------------------------------------- slots */

static void drop_slot(struct fl__slot *slot)
{
    slot->used = slot->is_up = false;
    if (slot->channel)
        fl__channel_close(slot->channel);
    if (slot->dialling)
        fl__channel_close(slot->dialling);
    slot->channel = slot->dialling = NULL;
    fl__slot_stop_dialling(slot);
}

/* A member is its incarnation, or before that is known, whoever has its name. */
static bool is_same_member(const struct fl_node_member *a, const struct fl_node_member *b)
{
    return a->id_known && b->id_known ? a->id == b->id : strcmp(a->name, b->name) == 0;
}

static const struct fl_node_member *find_same(const struct fl_node_member *members, uint32_t count,
                                              const struct fl_node_member *member)
{
    for (uint32_t k = 0; k < count; k++)
        if (is_same_member(&members[k], member))
            return &members[k];
    return NULL;
}

static bool has_slot(const struct fl__transport *transport, const struct fl_node_member *member)
{
    for (uint32_t k = 0; k < transport->slot_count; k++)
        if (transport->slots[k].used && is_same_member(&transport->slots[k].member, member))
            return true;
    return false;
}

/* What the list says of the one in this slot. */
static void follow_member(struct fl__slot *slot, const struct fl_node_member *member)
{
    const struct fl_node_member before = slot->member;
    slot->member = *member;
    slot->is_listed = member->id_known;
    slot->is_stranger = false;
    if (!member->id_known) {
        slot->member.id = before.id;
        slot->member.id_known = before.id_known;
        slot->member.is_witness = before.is_witness;
    }
    if (before.client[0] != '\0') /* It has said so itself. */
        memcpy(slot->member.client, before.client, sizeof slot->member.client);
    if (strcmp(before.address, member->address) == 0)
        return;
    slot->hint.is_elsewhere &= strcmp(slot->told_address, member->address) != 0;
    if (strcmp(slot->hint.address, member->address) == 0)
        slot->hint = (struct fl__hint){0};
    if (!slot->channel)
        fl__peer_dial_soon(slot);
}

/* It is in the list no more, or not yet: the log may come with older lists before the one that has it. */
static void leave_member(struct fl__slot *slot)
{
    slot->is_listed = false;
    slot->is_stranger = true;
    if (!slot->channel || !fl__edition_is_newer(&slot->edition, &slot->transport->edition))
        drop_slot(slot);
}

void fl__transport_set_members(struct fl__transport *transport, const struct fl_node_member *members,
                               uint32_t count, struct fl__edition edition)
{
    transport->edition = edition;
    for (uint32_t k = 0; k < transport->slot_count; k++) {
        struct fl__slot *slot = &transport->slots[k];
        const struct fl_node_member *same = slot->used ? find_same(members, count, &slot->member) : NULL;
        if (same)
            follow_member(slot, same);
        else if (slot->used)
            leave_member(slot);
    }
    struct fl_node_member self = {.id = transport->id, .id_known = true};
    memcpy(self.name, transport->name, sizeof self.name);
    for (uint32_t k = 0; k < count; k++)
        if (!is_same_member(&members[k], &self) && !has_slot(transport, &members[k]))
            (void)fl__transport_add(transport, &members[k]);
}

void fl__transport_drop_strangers(struct fl__transport *transport)
{
    for (uint32_t k = 0; k < transport->slot_count; k++)
        if (transport->slots[k].used && transport->slots[k].is_stranger)
            leave_member(&transport->slots[k]);
}

/* ----------------------------------------------------------------------------------------------- channels */

static void unlink_channel(struct fl__transport *transport, struct fl__channel *channel)
{
    struct fl__channel **at = &transport->channels;
    while (*at && *at != channel)
        at = &(*at)->next;
    if (*at)
        *at = channel->next;
}

static void maybe_closed(struct fl__transport *transport)
{
    if (!transport->is_closing || transport->channels || transport->connecting_count > 0 ||
        transport->discard_is_busy)
        return;
    void (*closed)(void *context) = transport->closed;
    transport->closed = NULL;
    if (closed)
        closed(transport->context);
}

static void on_freed(void *context, struct fl__channel *channel)
{
    struct fl__transport *transport = context;
    if (!channel->is_greeted && !channel->is_dialled)
        transport->greeting_count--;
    unlink_channel(transport, channel);
    maybe_closed(transport);
}

static void dial_failed(struct fl__slot *slot, int error)
{
    struct fl__transport *transport = slot->transport;
    fl__slot_dial_later(slot);
    if (!slot->hint.is_dialled)
        slot->refuses = slot->is_refused = FL_REFUSAL_NONE;
    /* Who starts is not there at first, then accepts connections before it can greet. */
    bool is_starting = now_of(transport) - slot->alone_at < STARTING_US ||
                       (error == FL_ECLOSED && slot->logged_error != FL_OK);
    if (slot->channel || is_starting)
        return;
    if (slot->hint.is_dialled) {
        fl__address_hints_missed(slot, fl_error_text(error));
        return;
    }
    if (slot->logged_error == error)
        return;
    slot->logged_error = error;
    bool is_plain = error == FL_EUNREACHABLE;
    fl__transport_news(transport, FL_NODE_UNREACHABLE, slot->member.name, FL_LOG_INFO,
                       "cannot reach %s at %s%s%s; trying again", slot->member.name, slot->member.address,
                       is_plain ? "" : ": ", is_plain ? "" : fl_error_text(error));
}

static void on_broken(void *context, struct fl__channel *channel, int error)
{
    struct fl__transport *transport = context;
    struct fl__slot *slot = channel->slot;
    if (error == FL_EMESSAGE || error == FL_ETOOBIG)
        transport->bad_frames++;
    if (channel->probe)
        fl__probe_failed(channel->probe, error);
    if (!slot)
        return;
    if (slot->dialling == channel) {
        slot->dialling = NULL;
        if (!channel->is_finishing)
            dial_failed(slot, error);
    }
    if (slot->channel != channel)
        return;
    slot->channel = NULL;
    slot->alone_at = now_of(transport);
    if (slot->is_up)
        slot->refuses = slot->is_refused = FL_REFUSAL_NONE; /* Those were about another process. */
    if (slot->is_up && !slot->is_brief)
        fl__transport_news(transport, FL_NODE_DISCONNECTED, slot->member.name, FL_LOG_INFO,
                           "lost the connection to %s: %s", slot->member.name, fl_error_text(error));
    slot->is_brief = slot->is_up && now_of(transport) - slot->up_at < LASTING_US;
    if (slot->is_brief)
        fl__slot_dial_later(slot);
    else
        fl__peer_dial_soon(slot);
    fl__slot_down(slot);
    if (slot->is_stranger)
        drop_slot(slot);
}

static void tell_connected(const struct fl__slot *slot)
{
    fl__transport_news(slot->transport, FL_NODE_CONNECTED, slot->member.name, FL_LOG_INFO, "connected to %s",
                       slot->member.name);
}

/* The first STATE on a connection also says that we were accepted. */
static int on_state(struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__transport *transport = slot->transport;
    struct fl__channel *channel = slot->channel;
    if (fl__frame_get_state(frame, &slot->state) != FL_OK)
        return FL_EMESSAGE;
    if (!channel->is_confirmed) {
        channel->is_confirmed = true;
        if (!slot->is_up)
            slot->up_at = now_of(transport);
        if (!slot->is_up && !slot->is_brief)
            tell_connected(slot);
        slot->is_up = true;
        slot->logged_error = FL_OK;
        slot->logged_refusal = FL__REFUSED_NOT;
        slot->refuses = slot->is_refused = FL_REFUSAL_NONE;
        transport->events->on_up(transport->context, slot);
    }
    transport->events->on_state(transport->context, slot);
    return FL_OK;
}

static int on_frame(void *context, struct fl__channel *channel, const struct fl__frame *frame)
{
    struct fl__transport *transport = context;
    struct fl__slot *slot = channel->slot;
    if (!channel->is_greeted)
        return fl__greeting_take(transport, channel, frame);
    if (!slot || slot->channel != channel)
        return FL_OK; /* Another connection has taken its place. */
    switch (frame->kind) {
    case FL__FRAME_HELLO:
        return FL_EMESSAGE;
    case FL__FRAME_REFUSE:
        return fl__greeting_take(transport, channel, frame);
    case FL__FRAME_PING:
        return FL_OK;
    case FL__FRAME_STATE:
        return on_state(slot, frame);
    default:
        return channel->is_confirmed ? transport->events->on_frame(transport->context, slot, frame)
                                     : FL_EMESSAGE;
    }
}

static const struct fl__channel_events channel_events = {on_frame, on_broken, on_freed};

static void on_discarded(struct fl_io_op *op)
{
    struct fl__transport *transport = op->owner;
    transport->discard_is_busy = false;
    maybe_closed(transport);
}

/* Without memory for a channel the stream can still be closed, one at a time. */
static void discard(struct fl__transport *transport, struct fl_io_stream *stream)
{
    if (transport->discard_is_busy)
        return;
    transport->discard_is_busy = true;
    transport->discard = (struct fl_io_op){.done = on_discarded, .owner = transport};
    transport->io->vtable->close(transport->io, &transport->discard, stream);
}

static struct fl__channel *add_channel(struct fl__transport *transport, struct fl_io_stream *stream,
                                       bool is_dialled)
{
    fl_time_us now = now_of(transport);
    struct fl__channel *channel = fl__channel_create(transport->io, stream, &channel_events, transport, now);
    if (!channel) {
        discard(transport, stream);
        return NULL;
    }
    channel->is_dialled = is_dialled;
    channel->deadline = now + GREETING_MAX_US;
    channel->next = transport->channels;
    transport->channels = channel;
    if (!is_dialled)
        transport->greeting_count++;
    return channel;
}

/* ------------------------------------------------------------------------------------ dialling, accepting */

static void dial(struct fl__slot *slot, fl_time_us now)
{
    struct fl__transport *transport = slot->transport;
    slot->is_connecting = true;
    slot->connect_deadline = now + CONNECT_MAX_US;
    slot->connect = (struct fl_io_op){.done = on_connected, .owner = slot};
    transport->connecting_count++;
    transport->io->vtable->connect(transport->io, &slot->connect, fl__address_hints_next(slot));
}

static void on_connected(struct fl_io_op *op)
{
    struct fl__slot *slot = op->owner;
    struct fl__transport *transport = slot->transport;
    slot->is_connecting = false;
    transport->connecting_count--;
    bool wanted = slot->used && !slot->channel && !transport->is_closing;
    if (op->result < 0) {
        if (wanted)
            dial_failed(slot, op->result == FL_ECANCELED ? FL_ETIMEOUT : (int)op->result);
        maybe_closed(transport);
        return;
    }
    struct fl__channel *channel = add_channel(transport, op->stream, true);
    if (!channel || !wanted) {
        if (channel)
            fl__channel_close(channel);
        else if (wanted)
            fl__slot_dial_later(slot);
        return;
    }
    channel->slot = slot;
    slot->dialling = channel;
    fl__channel_start(channel);
    channel->is_awaited = transport->io->vtable->identify != NULL;
    if (channel->is_awaited)
        fl__channel_knock(channel);
    else
        fl__greeting_send(transport, channel, slot->member.name);
}

bool fl__transport_is_failed_dial(const struct fl_io_op *op)
{
    return op->done == on_connected && op->result < 0;
}

static void on_probe_connected(struct fl_io_op *op)
{
    struct fl__probe *probe = op->owner;
    struct fl__transport *transport = probe->transport;
    bool is_wanted = probe->is_used && !probe->is_answered && !transport->is_closing;
    probe->is_connecting = false;
    transport->connecting_count--;
    struct fl__channel *channel = op->result < 0 ? NULL : add_channel(transport, op->stream, true);
    if (channel && !is_wanted)
        fl__channel_close(channel);
    if (!channel || !is_wanted) {
        fl__probe_failed(probe, op->result < 0 && op->result != FL_ECANCELED ? (int)op->result : FL_ETIMEOUT);
        maybe_closed(transport);
        return;
    }
    channel->probe = probe;
    probe->channel = channel;
    probe->has_connected = true;
    fl__channel_start(channel);
    fl__greeting_send(transport, channel, probe->name);
}

/* Closes a connection that has had its answer; else the one that has been silent longest, if possible one
 * without a member's certificate: members speak at once. False: there is none but the newest. */
static bool make_place(struct fl__transport *transport)
{
    struct fl__channel *oldest = NULL, *stranger = NULL, *answered = NULL;
    for (struct fl__channel *channel = transport->channels->next; channel; channel = channel->next) {
        if (channel->is_greeted || channel->is_dialled || channel->is_closing)
            continue;
        oldest = channel;
        answered = channel->is_finishing && channel->is_shut_down ? channel : answered;
        stranger = fl__certificate_is_of_member(transport, channel) ? stranger : channel;
    }
    if (oldest)
        fl__channel_close(answered ? answered : stranger ? stranger : oldest);
    return oldest != NULL;
}

static void on_accept(void *context, struct fl_io_stream *stream)
{
    struct fl__transport *transport = context;
    struct fl__channel *channel = stream ? add_channel(transport, stream, false) : NULL;
    if (!channel)
        return;
    const bool is_full = transport->greeting_count > GREETINGS_MAX;
    if (transport->is_closing || !transport->is_started || transport->greeting_count > 2 * GREETINGS_MAX ||
        (is_full && !make_place(transport)))
        fl__channel_close(channel);
    else
        fl__channel_start(channel);
}

/* --------------------------------------------------------------------------------------------------- time */

static void tick_slot(struct fl__slot *slot, fl_time_us now, fl_time_us *deadline)
{
    if (slot->is_brief && slot->is_up) {
        slot->is_brief = now < slot->up_at + LASTING_US;
        if (slot->is_brief)
            fl__earlier(deadline, slot->up_at + LASTING_US);
        else
            tell_connected(slot);
    }
    if (slot->is_connecting) {
        if (now >= slot->connect_deadline) {
            slot->connect_deadline = UINT64_MAX;
            fl__slot_stop_dialling(slot);
        }
        fl__earlier(deadline, slot->connect_deadline);
    } else if (slot->used && !slot->channel && !slot->dialling && !slot->is_stranger) {
        if (now >= slot->dial_at)
            dial(slot, now);
        fl__earlier(deadline, slot->is_connecting ? slot->connect_deadline : slot->dial_at);
    }
}

static void tick_probe(struct fl__probe *probe, fl_time_us now, fl_time_us *deadline)
{
    struct fl__transport *transport = probe->transport;
    if (!probe->is_used || probe->is_answered)
        return;
    if (now >= probe->until) {
        fl__probe_failed(probe, FL_ETIMEOUT);
        return;
    }
    fl__earlier(deadline, probe->until);
    if (!probe->is_due)
        return;
    probe->is_due = false;
    probe->is_connecting = true;
    probe->connect = (struct fl_io_op){.done = on_probe_connected, .owner = probe};
    transport->connecting_count++;
    transport->io->vtable->connect(transport->io, &probe->connect, probe->address);
}

static void give_up_greeting(struct fl__channel *channel)
{
    struct fl__slot *slot = channel->slot;
    if (channel->probe)
        fl__probe_failed(channel->probe, FL_ETIMEOUT);
    if (slot && slot->dialling == channel) {
        slot->dialling = NULL;
        dial_failed(slot, FL_ETIMEOUT);
    }
    fl__channel_close(channel);
}

static void tick_channel(struct fl__transport *transport, struct fl__channel *channel, fl_time_us now,
                         fl_time_us *deadline)
{
    if (channel->is_closing)
        return;
    if (!channel->is_greeted || channel->is_finishing) {
        if (now >= channel->deadline)
            give_up_greeting(channel);
        else
            fl__earlier(deadline, channel->deadline);
        return;
    }
    const bool is_shared = transport->hear_process && channel->slot && channel->slot->channel == channel;
    if (is_shared && fl__peer_is_vouched(channel->slot))
        return;
    const fl_time_us heard_at = is_shared ? fl__peer_heard_at(channel->slot) : channel->heard_at;
    fl_time_us silence_at = heard_at + SILENCE_TIMEOUTS * transport->ping_us;
    if (now >= silence_at) {
        on_broken(transport, channel, FL_ETIMEOUT);
        fl__channel_close(channel);
        return;
    }
    if (now >= channel->sent_at + transport->ping_us) {
        struct fl__buffer *control = fl__channel_control(channel);
        if (control)
            fl__frame_put_empty(control, FL__FRAME_PING);
        channel->sent_at = now; /* One ping each time, though it may wait behind other bytes. */
    }
    fl__earlier(deadline, silence_at);
    fl__earlier(deadline, channel->sent_at + transport->ping_us);
}

bool fl__transport_is_refused(const struct fl__transport *transport)
{
    return transport->is_removed || (transport->refusal != NULL && !fl__peers_have_company(transport));
}

fl_time_us fl__transport_tick(struct fl__transport *transport, fl_time_us now)
{
    fl_time_us deadline = UINT64_MAX;
    if (transport->is_closing)
        return deadline;
    for (uint32_t k = 0; k < transport->slot_count; k++)
        tick_slot(&transport->slots[k], now, &deadline);
    for (uint32_t k = 0; transport->probes && k < FL__PROBES_MAX; k++)
        tick_probe(&transport->probes[k], now, &deadline);
    for (struct fl__channel *channel = transport->channels, *next; channel; channel = next) {
        next = channel->next;
        tick_channel(transport, channel, now, &deadline);
    }
    return deadline;
}

void fl__transport_flush(struct fl__transport *transport, fl_time_us now)
{
    for (struct fl__channel *channel = transport->channels; channel; channel = channel->next) {
        if (channel->is_awaited && !channel->is_sending && !channel->is_closing) {
            channel->is_awaited = false;
            fl__greeting_send(transport, channel, channel->slot->member.name);
        }
        fl__channel_flush(channel, now);
    }
}

/* ------------------------------------------------------------------------------------ opening and closing */

int fl__transport_listen(struct fl__transport *transport, const char *address, struct fl_error_report *report)
{
    const struct fl_listen_options options = {.what = "the peer port",
                                              .address = address,
                                              .privileged = true,
                                              .on_accept = on_accept,
                                              .context = transport,
                                              .log = transport->log.log,
                                              .log_context = transport->log.context};
    return fl_listen(transport->io, &transport->listener, &options, report);
}

static void stop_listening(struct fl__transport *transport)
{
    if (transport->listener)
        transport->io->vtable->close_listener(transport->io, transport->listener);
    transport->listener = NULL;
}

void fl__transport_close(struct fl__transport *transport, void (*closed)(void *context))
{
    transport->is_closing = true;
    transport->closed = closed;
    stop_listening(transport);
    for (uint32_t k = 0; k < transport->slot_count; k++)
        if (transport->slots[k].used || transport->slots[k].is_connecting)
            drop_slot(&transport->slots[k]);
    for (uint32_t k = 0; transport->probes && k < FL__PROBES_MAX; k++)
        if (transport->probes[k].is_used)
            fl__probe_end(&transport->probes[k]);
    for (struct fl__channel *channel = transport->channels; channel; channel = channel->next)
        fl__channel_close(channel);
    maybe_closed(transport);
}

void fl__transport_send_state(struct fl__transport *transport)
{
    memcpy(&transport->sent_state, &transport->state, sizeof transport->sent_state);
    transport->must_resend_state = false;
    for (uint32_t k = 0; k < transport->slot_count; k++) {
        struct fl__channel *channel = transport->slots[k].channel;
        struct fl__buffer *control = channel ? fl__channel_control(channel) : NULL;
        const size_t size = control ? control->size : 0;
        if (control)
            fl__frame_put_state(control, &transport->sent_state);
        transport->must_resend_state |= channel && (!control || control->size == size);
    }
}

/* peer.c - the functions on slots that greeting.c and transport.c share: lookup, backoff, and sending. */
#include "host/net/peer.h"

#include "host/common/report.h"
#include "host/net/channel.h"
#include "host/net/transport.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define DIAL_FIRST_US ((fl_time_us)20000)
#define DIAL_DOUBLINGS 6
#define STRANGERS_MAX 8 /* At a time, so that members always find a free slot. */

static fl_time_us random_below(struct fl__transport *transport, fl_time_us below)
{
    uint64_t random;
    transport->io->vtable->random(transport->io, &random, sizeof random);
    return below ? random % below : 0;
}

void fl__transport_news(struct fl__transport *transport, enum fl_node_event_kind kind, const char *name,
                        int level, const char *format, ...)
{
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    transport->events->on_news(transport->context, kind, name, level, text);
}

/* ------------------------------------------------------------------------------------------------ finding */

struct fl__slot *fl__transport_slot(struct fl__transport *transport, fl_id id)
{
    for (uint32_t k = 0; k < transport->slot_count; k++) {
        struct fl__slot *slot = &transport->slots[k];
        if (slot->used && slot->member.id_known && slot->member.id == id)
            return slot;
    }
    return NULL;
}

struct fl__slot *fl__transport_named(struct fl__transport *transport, const char *name)
{
    for (uint32_t k = 0; k < transport->slot_count; k++) {
        struct fl__slot *slot = &transport->slots[k];
        if (slot->used && strcmp(slot->member.name, name) == 0)
            return slot;
    }
    return NULL;
}

struct fl__slot *fl__transport_greeted(struct fl__transport *transport, const struct fl__hello *hello)
{
    struct fl__slot *known = fl__transport_slot(transport, hello->incarnation);
    for (uint32_t k = 0; !known && k < transport->slot_count; k++) {
        struct fl__slot *slot = &transport->slots[k];
        if (slot->used && !slot->is_listed && !slot->is_stranger &&
            strcmp(slot->member.name, hello->name) == 0)
            known = slot;
    }
    return known;
}

/* ------------------------------------------------------------------------------------------------- adding */

struct fl__slot *fl__transport_add(struct fl__transport *transport, const struct fl_node_member *member)
{
    for (uint32_t k = 0; k < FL__SLOTS_MAX; k++) {
        struct fl__slot *slot = &transport->slots[k];
        if (k < transport->slot_count && (slot->used || slot->is_connecting))
            continue;
        struct fl__replica *replica = transport->events->claim_replica(transport->context, k);
        if (!replica)
            continue;
        memset(slot, 0, sizeof *slot);
        slot->used = true;
        slot->replica = replica;
        transport->slot_count = k < transport->slot_count ? transport->slot_count : k + 1;
        slot->transport = transport;
        slot->member = *member;
        slot->is_listed = member->id_known;
        slot->dial_at = slot->alone_at = transport->io->vtable->now(transport->io);
        return slot;
    }
    return NULL;
}

struct fl__slot *fl__transport_add_stranger(struct fl__transport *transport, const struct fl__hello *hello)
{
    uint32_t count = 0, used = 0;
    for (uint32_t k = 0; k < transport->slot_count; k++) {
        used += transport->slots[k].used;
        count += transport->slots[k].used && transport->slots[k].is_stranger;
    }
    /* To a node that joins, all members are strangers, and the leader may be the last one to connect. */
    if (count >= STRANGERS_MAX && used >= FL_MEMBERS_MAX)
        return NULL;
    struct fl_node_member member = {.id = hello->incarnation, .id_known = true};
    memcpy(member.name, hello->name, sizeof member.name);
    memcpy(member.address, hello->address, sizeof member.address);
    struct fl__slot *slot = fl__transport_add(transport, &member);
    if (slot) {
        slot->is_stranger = true;
        slot->is_listed = false;
    }
    return slot;
}

bool fl__edition_is_newer(const struct fl__edition *a, const struct fl__edition *b)
{
    if (b->lineage != 0 && a->lineage != b->lineage)
        return false;
    return a->term != b->term ? a->term > b->term : a->index > b->index;
}

/* -------------------------------------------------------------------------------------------- connections */

void fl__slot_dial_later(struct fl__slot *slot)
{
    struct fl__transport *transport = slot->transport;
    uint32_t doublings = slot->failures < DIAL_DOUBLINGS ? slot->failures : DIAL_DOUBLINGS;
    fl_time_us delay = DIAL_FIRST_US << doublings;
    slot->failures++;
    slot->dial_at =
        transport->io->vtable->now(transport->io) + delay / 2 + random_below(transport, delay / 2);
}

void fl__peer_dial_soon(struct fl__slot *slot)
{
    struct fl__transport *transport = slot->transport;
    slot->failures = 0;
    slot->dial_at = transport->io->vtable->now(transport->io) + random_below(transport, DIAL_FIRST_US);
}

void fl__slot_stop_dialling(struct fl__slot *slot)
{
    if (slot->is_connecting)
        slot->transport->io->vtable->cancel(slot->transport->io, &slot->connect);
}

static bool hear_process(const struct fl__slot *slot, fl_time_us *at)
{
    const struct fl__channel *channel = slot->channel;
    return slot->transport->hear_process && channel && channel->is_confirmed && !channel->is_closing &&
           slot->transport->hear_process(channel->stream, at);
}

bool fl__peer_is_vouched(const struct fl__slot *slot)
{
    fl_time_us at;
    return hear_process(slot, &at);
}

fl_time_us fl__peer_heard_at(const struct fl__slot *slot)
{
    fl_time_us at = 0;
    (void)hear_process(slot, &at);
    return at > slot->channel->heard_at ? at : slot->channel->heard_at;
}

bool fl__peers_have_company(const struct fl__transport *transport)
{
    for (uint32_t k = 0; k < transport->slot_count; k++)
        if (transport->slots[k].used && transport->slots[k].is_up)
            return true;
    return false;
}

void fl__slot_down(struct fl__slot *slot)
{
    bool was_up = slot->is_up;
    slot->is_up = slot->state.takes_part = false;
    if (was_up)
        slot->transport->events->on_down(slot->transport->context, slot);
}

/* ----------------------------------------------------------------------------------------------- messages */

void fl__peer_send_ahead(struct fl__slot *slot, const struct fl_message *message)
{
    struct fl__buffer *control = slot->channel ? fl__channel_control(slot->channel) : NULL;
    if (control && fl__frame_put_message(control, message, NULL, 0) != FL_OK)
        fl__say(&slot->transport->log, FL_LOG_DEBUG, "out of memory; a message to %s is dropped",
                slot->member.name);
}

void fl__slot_send_message(struct fl__slot *slot, const struct fl_message *message,
                           struct fl__entry *const *entries, uint32_t entry_count)
{
    struct fl__channel *channel = slot->channel;
    if (!channel)
        return;
    if (message->type == FL_MSG_APPEND || message->type == FL_MSG_FETCH_REPLY) {
        /* Raft tolerates the loss of a message. */
        (void)fl__channel_send_message(channel, message, entries, entry_count);
        return;
    }
    fl__peer_send_ahead(slot, message);
}

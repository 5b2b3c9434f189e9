/* node.c - what all files of the host need of a node: its clock and its chance, what is known of its state,
 * and ways to have it flush soon, to tell something, to answer a request, and to end for good.
 *
 * Nothing here does work of the node's. A file notes in the node what it found; the flush (driver.c) does
 * what follows from that. */
#include "base/random.h"
#include "host/net/channel.h"
#include "host/node/host.h"
#include "log/log.h"

#include <stdarg.h>
#include <stdio.h>

/* ---------------------------------------------------------------------------------------- time and chance */

/* Whether the member's process speaks for it although their channel is awake (SL5 of host/sleep.h). */
static bool is_spoken_for(const struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl__peer_state *state = &slot->state;
    const bool has_role = node->status.role == FL_LEADER ? slot->term_promised == node->status.term &&
                                                               state->takes_part && !state->health.is_hung
                                                         : state->leads;
    return has_role && slot->replica->match.mismatch == 0 && fl__peer_is_vouched(slot);
}

/* When the member was last heard, if its process speaks for it; else 0. A sleeping channel that has just
 * ended was alive until now, or the sleep would have ended earlier. */
static fl_time_us process_heard_at(const struct fl_node *node, const struct fl__slot *slot, fl_time_us now)
{
    const uint64_t number = slot->replica->sleeping_channel;
    if (number == 0)
        return is_spoken_for(node, slot) ? fl__peer_heard_at(slot) : 0;
    return slot->channel && slot->channel->number == number ? fl__peer_heard_at(slot) : now;
}

/* Tells the core of the signs of life since the last event (SL3 of host/sleep.h). The core's clock never goes
 * back, so the earliest sign comes first. */
static __attribute__((noinline)) void hear_processes(struct fl_node *node, fl_time_us now)
{
    if (node->is_closing)
        return;
    for (fl_time_us at = node->now, next; at <= now; at = next) {
        next = UINT64_MAX;
        for (uint32_t k = 0; k < node->transport.slot_count; k++) {
            const fl_time_us heard_at = process_heard_at(node, &node->transport.slots[k], now);
            if (heard_at == at)
                fl_raft_hear(node->raft, at, node->transport.slots[k].member.id);
            else if (heard_at > at && heard_at < next)
                next = heard_at;
        }
    }
}

fl_time_us fl__node_now(struct fl_node *node)
{
    const fl_time_us now = node->io->vtable->now(node->io);
    if (node->is_asleep || (node->is_group && node->status.has_leader))
        hear_processes(node, now);
    return node->now = now;
}

#define TURN_US 20000u

bool fl__node_is_late(const struct fl_node *node, fl_time_us started)
{
    return node->io->vtable->now(node->io) - started > TURN_US;
}

bool fl__node_has_two_clocks(const struct fl_node *node)
{
    return fl__roster_level_at(&node->roster, node->status.last + 1) > FL__LEVEL_FIRST;
}

uint64_t fl__node_time(struct fl_node *node)
{
    if (fl__node_has_two_clocks(node))
        return fl__clock_count(&node->clock, node->now);
    return fl__clock_now(&node->clock, node->now, node->io->vtable->wall_clock_us(node->io));
}

/* The state has a random beginning. Nothing secret depends on it. */
uint64_t fl__node_seed(struct fl_node *node)
{
    return fl__random(&node->random);
}

/* ---------------------------------------------------------------------------------------------- its state */

bool fl__node_has_members(const struct fl_node *node)
{
    return node->roster.index > 0 || fl__node_awaits_repair(node);
}

/* The founding configuration is the first entry: committed, the cluster is founded. */
bool fl__node_is_founded(const struct fl_node *node)
{
    return node->raft && node->status.commit >= 1 && node->roster.index > 0;
}

static bool has_whole_state(const struct fl_node *node)
{
    return node->machine_state.phase == FL__PHASE_USABLE && !node->fatal.is_in_doubt;
}

bool fl__node_is_sure(const struct fl_node *node)
{
    return node->applier.resumed == 0 && has_whole_state(node);
}

bool fl__node_has_state_to_send(const struct fl_node *node)
{
    const fl_index resumed = node->applier.resumed;
    return has_whole_state(node) &&
           (resumed == 0 || (node->status.role == FL_LEADER &&
                             fl_raft_term_at(node->raft, resumed) == node->applier.resume.position.term));
}

bool fl__node_has_lost(const struct fl_node *node, const struct fl__wal_read *read)
{
    bool is_mended = fl__wal_hole(node->wal, 0) || read->first <= fl__wal_compacted(node->wal);
    return read->result == FL_EIO || (read->result == FL_EDAMAGED && !is_mended);
}

struct fl__entry *fl__node_cached(struct fl_node *node, fl_index index)
{
    return fl__cache_get(node->cache, index, fl_raft_term_at(node->raft, index));
}

bool fl__node_peer(const struct fl_node *node, fl_id id, struct fl_peer_status *out)
{
    for (uint32_t k = 0; fl_raft_peer(node->raft, k, out); k++)
        if (out->id == id)
            return true;
    return false;
}

/* ------------------------------------------------------------------------------------------------- waking */

static void on_wake(struct fl_io_op *op)
{
    struct fl_node *node = op->owner;
    node->wake_is_set = false; /* The flush that follows every batch does the rest. */
}

void fl__node_wake(struct fl_node *node)
{
    fl__node_wake_for(node, FL__DUE_ALL);
}

void fl__node_wake_for(struct fl_node *node, unsigned due)
{
    node->due |= due;
    node->is_dirty = true;
    if (node->is_flushing || node->wake_is_set)
        return;
    node->wake_is_set = true;
    node->wake = (struct fl_io_op){.done = on_wake, .owner = node};
    node->io->vtable->timer(node->io, &node->wake, 0);
}

/* ------------------------------------------------------------------------------------------------ telling */

void fl__tell(struct fl_node *node, int level, const struct fl_node_event *event, const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    fl__say(&node->log, level, "%s", text);
    struct fl_node_event told = *event;
    told.time_us = node->io->vtable->now(node->io);
    told.wall_us = node->io->vtable->wall_clock_us(node->io);
    told.term = event->term ? event->term : node->status.term;
    told.text = text;
    node->observer->hooks->on_event(node->observer, &told);
    if (node->machine.event)
        node->machine.event(node->machine.state, &told);
}

void fl__node_answer(struct fl_node *node, struct fl_request *request, int outcome)
{
    if (outcome == FL_EUNKNOWN)
        node->unknown_count++;
    else if (outcome != FL_OK)
        node->refused_count++;
    if (node->machine.answer)
        node->machine.answer(node->machine.state, request, outcome);
}

void fl__node_fail(struct fl_node *node, const char *format, ...)
{
    if (node->is_failed)
        return;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(node->damage, sizeof node->damage, format, arguments);
    va_end(arguments);
    node->is_failed = true;
    fl__tell(node, FL_LOG_ERROR, &(struct fl_node_event){.kind = FL_NODE_FAILED}, "is out of service: %s",
             node->damage);
    fl__node_wake(node);
}

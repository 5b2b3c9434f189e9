/* sleep.c - decides when a member of a group sleeps: see sleep.h. node.c passes the signs of life to the
 * core. */
#include "host/sleep.h"

#include "host/members/change.h"
#include "host/net/channel.h"
#include "host/node/clock_sync.h"
#include "host/node/host.h"
#include "host/node/peer_state.h"
#include "host/placement/placement.h"

#define PERIOD_US 8000000 /* Less than the age at which clock_sync.c ignores a reading. */
#define PHASES 32         /* The groups of one phase share a wake-up and a packet. */

/* Whether the sleep includes the channel to this member. Followers send each other nothing anyway. */
static bool is_included(const struct fl_node *node, const struct fl__slot *slot)
{
    return slot->used && slot->is_up &&
           (node->status.role == FL_LEADER || slot->member.id == node->status.leader);
}

static bool has_whole_log(const struct fl_node *node, const struct fl__slot *slot)
{
    struct fl_peer_status peer;
    return fl__node_peer(node, slot->member.id, &peer) && peer.is_up && peer.match == node->status.last;
}

/* A leader stays awake while it has anything to wait for. A member that is down is no such thing. */
static bool may_leader_sleep(struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (is_included(node, slot) && !(fl__peer_is_vouched(slot) && has_whole_log(node, slot)))
            return false;
    }
    return node->options.lease_us == 0 && fl__peer_state_reaches_quorum(node) &&
           !node->status.is_transferring && !fl__change_is_under_way(&node->roster) &&
           !fl__placement_is_waiting(node) && !fl__clock_sync_is_off(node);
}

/* Whether exactly the included channels sleep, and their processes answer. */
static bool do_channels_sleep(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const uint64_t number = slot->replica->sleeping_channel;
        if (is_included(node, slot) ? !fl__peer_is_vouched(slot) || slot->channel->number != number
                                    : number != 0)
            return false;
    }
    return true;
}

static bool may_go_on(const struct fl__sleep *sleep, struct fl_node *node, bool is_idle)
{
    const struct fl_status *status = &node->status;
    if (status->term != sleep->term || !status->has_leader || !do_channels_sleep(node))
        return false;
    return sleep->leads ? is_idle && may_leader_sleep(node) : status->commit == status->last;
}

/* The frame must not be lost: a channel that cannot take it breaks. */
static void tell(struct fl__channel *channel, enum fl__frame_kind kind)
{
    struct fl__buffer *control = fl__channel_control(channel);
    const size_t size = control ? control->size : 0;
    if (control)
        fl__frame_put_empty(control, kind);
    channel->is_aborted |= !control || control->size == size;
}

static void fall_asleep(struct fl__sleep *sleep, struct fl_node *node)
{
    *sleep = (struct fl__sleep){.leads = true, .term = node->status.term};
    node->is_asleep = true;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (!is_included(node, slot))
            continue;
        slot->replica->sleeping_channel = slot->channel->number;
        tell(slot->channel, FL__FRAME_SLEEP);
    }
}

static void wake_up(struct fl_node *node)
{
    node->is_asleep = false;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->channel && slot->channel->number == slot->replica->sleeping_channel)
            tell(slot->channel, FL__FRAME_WAKE);
        slot->replica->sleeping_channel = 0;
    }
}

void fl__sleep_look(struct fl__sleep *sleep, struct fl_node *node, bool is_idle)
{
    if (node->is_asleep && !may_go_on(sleep, node, is_idle))
        wake_up(node);
    else if (!node->is_asleep && is_idle && node->status.role == FL_LEADER && may_leader_sleep(node))
        fall_asleep(sleep, node);
    if (!node->is_asleep || node->now < sleep->until)
        return;
    const fl_time_us phase_us = node->boot % PHASES * (PERIOD_US / PHASES);
    sleep->until = node->now + PERIOD_US - (node->now + phase_us) % PERIOD_US;
}

/* A follower accepts each SLEEP. If the sender is not its leader, the next flush answers with WAKE. A leader
 * answers WAKE with WAKE, because its own SLEEP may have crossed that frame. */
int fl__sleep_take(struct fl__sleep *sleep, struct fl_node *node, const struct fl__slot *slot,
                   const struct fl__frame *frame)
{
    if (!node->is_group)
        return FL_EMESSAGE;
    if (!node->raft)
        return FL_OK;
    const bool sleeps_as_leader = node->is_asleep && sleep->leads;
    if (sleeps_as_leader || node->status.role == FL_LEADER)
        node->due = FL__DUE_ALL;
    if (frame->kind == FL__FRAME_WAKE) {
        if (!sleeps_as_leader)
            slot->replica->sleeping_channel = 0;
        return FL_OK;
    }
    slot->replica->sleeping_channel = slot->channel->number;
    if (!sleeps_as_leader)
        *sleep = (struct fl__sleep){
            .leads = node->status.role == FL_LEADER, .term = node->status.term, .until = UINT64_MAX};
    node->is_asleep = true;
    return FL_OK;
}

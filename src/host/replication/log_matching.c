/* log_matching.c - see log_matching.h. */
#include "host/replication/log_matching.h"

#include "host/net/channel.h"
#include "host/node/core_status.h"
#include "host/node/faults.h"
#include "host/replication/log_summary.h"

#include <inttypes.h>
#include <stdio.h>

#define CAUSE "a member was started from an older copy of its data"

/* 0 stands for none. */
static fl_index lower(fl_index a, fl_index b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

static bool is_leader(const struct fl_node *node, const struct fl__slot *slot)
{
    return node->status.has_leader && node->status.leader == slot->member.id;
}

/* Draws the verdict from the findings of both members. */
static void judge(struct fl_node *node, struct fl__slot *slot)
{
    struct fl__log_match *match = &slot->replica->match;
    const bool was_mismatch = match->mismatch != 0;
    if (match->boot != slot->boot)
        match->found = match->reported = 0;
    if (match->boot != slot->boot || match->contradicted_in != node->status.term)
        match->contradicted = 0;
    match->boot = slot->boot;
    match->mismatch = lower(lower(match->found, match->contradicted), match->reported);
    if (was_mismatch == (match->mismatch != 0))
        return;
    match->sent_channel = 0;
    if (was_mismatch) {
        match->is_led = false;
        fl_raft_peer_up(node->raft, node->now, slot->member.id);
    } else {
        const struct fl_node_event event = {
            .kind = FL_NODE_CONTRADICTION, .peer = slot->member.name, .index = match->mismatch};
        fl__tell(node, FL_LOG_ERROR, &event,
                 "finds that its log and that of %s differ at entry %" PRIu64
                 ", and ignores that member: " CAUSE
                 ". Each may have acknowledged writes that the other lacks. Save the data of the one that "
                 "finds no leader, then replace it",
                 event.peer, event.index);
        fl_raft_peer_down(node->raft, node->now, slot->member.id);
    }
    fl__core_status_update(node);
}

int fl__log_matching_take(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame,
                          bool takes_offers)
{
    struct fl__log_match *match = &slot->replica->match;
    struct fl__summary summary;
    if (fl__summary_frame_get(frame, &summary) != FL_OK)
        return FL_EMESSAGE;
    if (!node->raft)
        return FL_OK; /* It comes again when this node takes part. */
    if (match->boot != slot->boot)
        judge(node, slot);
    summary.is_offer &= takes_offers;
    match->received_channel = slot->channel->number;
    match->found = fl__log_summary_compare(node, &summary);
    match->reported = summary.mismatch;
    judge(node, slot);
    if (match->mismatch != 0) {
        match->is_led |= summary.has_leader;
        if (!summary.has_leader) /* That log stands still, and compaction must not erase the evidence. */
            fl__log_summary_pin(node, match->found);
    } else if (is_leader(node, slot) || summary.is_offer) {
        fl__log_summary_learn(node, &summary);
    } else if (node->status.role == FL_LEADER && fl__log_summary_knows_more(node, &summary)) {
        match->sent_channel = 0;
    }
    return FL_OK;
}

void fl__log_matching_on_contradiction(struct fl_node *node, const struct fl_note *note)
{
    struct fl__slot *slot = fl__transport_slot(&node->transport, note->peer);
    if (!slot)
        return;
    fl__core_status_update(node);
    struct fl__log_match *match = &slot->replica->match;
    match->contradicted = note->index;
    match->contradicted_in = node->status.term;
    match->is_led |= node->status.role != FL_LEADER;
    judge(node, slot);
}

bool fl__log_matching_allows_entries(const struct fl__slot *slot)
{
    const struct fl__log_match *match = &slot->replica->match;
    return match->mismatch == 0 && (!slot->channel || match->received_channel == slot->channel->number);
}

static bool is_due(const struct fl_node *node, const struct fl__slot *slot, fl_term commit_term)
{
    const struct fl__log_match *match = &slot->replica->match;
    const struct fl_status *status = &node->status;
    if (match->sent_channel != slot->channel->number)
        return true;
    if ((match->mismatch != 0 || node->is_excluded) &&
        node->now - match->sent_at >= node->options.election_timeout_us)
        return true;
    if (is_leader(node, slot) && !match->was_sent_to_leader) /* It may know more fingerprints. */
        return true;
    return match->sent_term != status->term || match->sent_commit_term != commit_term;
}

void fl__log_matching_send(struct fl_node *node, struct fl__slot *slot, bool is_offer)
{
    struct fl__log_match *match = &slot->replica->match;
    struct fl__buffer *control = slot->channel ? fl__channel_control(slot->channel) : NULL;
    struct fl__summary summary;
    if (!control)
        return;
    fl__log_summary_make(node, &summary);
    summary.is_offer = is_offer;
    summary.mismatch = lower(match->found, match->contradicted);
    if (fl__summary_frame_put(control, &summary) != FL_OK)
        return;
    match->sent_channel = slot->channel->number;
    match->sent_at = node->now;
    match->sent_term = node->status.term;
    match->sent_commit_term = summary.commit_term;
    match->was_sent_to_leader = is_leader(node, slot);
}

void fl__log_matching_look(struct fl_node *node)
{
    const fl_term commit_term = fl_raft_term_at(node->raft, node->status.commit);
    bool is_excluded = false;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        struct fl__log_match *match = &slot->replica->match;
        if (!slot->used)
            continue;
        if (match->mismatch != 0 || match->boot != slot->boot) {
            judge(node, slot);
            match->is_led &= !node->status.has_leader;
            is_excluded |= match->is_led;
        }
        if (slot->channel && is_due(node, slot, commit_term))
            fl__log_matching_send(node, slot, false);
    }
    node->is_excluded = is_excluded;
}

void fl__log_matching_fill_status(const struct fl_node *node, struct fl_node_status *out)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const struct fl__log_match *match = &slot->replica->match;
        if (!slot->used || match->mismatch == 0)
            continue;
        const uint32_t place = fl__roster_place(&node->roster, slot->member.id);
        out->log_mismatch = lower(out->log_mismatch, match->mismatch);
        if (place < node->roster.count) {
            out->peers[place].log_differs = true;
            out->peers[place].up = false;
        }
        if (!match->is_led ||
            fl__faults_first(out->faults, FL__SHOW_STATE) != fl__fault_row(FL__NODE_FAULT_LOG_DIFFERS))
            continue;
        (void)snprintf(out->damage, sizeof out->damage,
                       "its log differs from the cluster's at entry %" PRIu64 ": " CAUSE
                       ". This node may have "
                       "the only copy of acknowledged writes; save its data, then replace it",
                       match->mismatch);
    }
}

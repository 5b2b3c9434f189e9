/* transfer.c - hands the leadership to another member: fl_node_transfer(). The core does the rest. */
#include "host/common/thread_check.h"
#include "host/net/channel.h"
#include "host/node/core_status.h"
#include "host/node/host.h"

#include <string.h>

static bool can_lead(const struct fl__slot *slot)
{
    return slot && slot->is_up && slot->channel && slot->channel->protocol >= FL__PROTOCOL_PARTS &&
           slot->state.takes_part && !slot->state.is_full && !slot->state.is_drained;
}

/* It votes, and goes on doing so. */
static bool stays(const struct fl_node *node, fl_id id)
{
    uint32_t k = fl__roster_place(&node->roster, id);
    return k < node->roster.count && node->roster.kinds[k] != FL_LEARNER &&
           node->roster.kinds[k] != FL_LEAVING;
}

/* The leadership would return to this member anyway: see placement/return_policy.h. */
static bool is_favourite(const struct fl_node *node, const struct fl__slot *slot)
{
    return slot->replica->favourite_in == node->status.term && slot->state.obstacle == FL_OBSTACLE_NONE;
}

/* The connected voter whose log is closest to this one's; false: there is none. */
static bool find_best(struct fl_node *node, bool only_favourites, fl_id *out)
{
    struct fl_peer_status peer;
    fl_index best = 0;
    bool is_found = false;
    for (uint32_t k = 0; fl_raft_peer(node->raft, k, &peer); k++) {
        bool is_closer = !is_found || peer.match > best;
        const struct fl__slot *slot = fl__transport_slot(&node->transport, peer.id);
        if (!is_closer || !stays(node, peer.id) || !can_lead(slot) ||
            (only_favourites && !is_favourite(node, slot)))
            continue;
        is_found = true;
        best = peer.match;
        *out = peer.id;
    }
    return is_found;
}

static int begin(struct fl_node *node, fl_id to)
{
    int result = fl_raft_transfer(node->raft, fl__node_now(node), to);
    fl__core_status_update(node);
    fl__node_wake(node);
    return result;
}

int fl_node_transfer(struct fl_node *node, const char *name)
{
    fl_id to;
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (node->is_failed || !node->raft || node->status.role != FL_LEADER)
        return FL_ENOTLEADER;
    if (!name && node->status.is_transferring)
        return FL_OK; /* To the one that was best placed when that began. */
    if (name) {
        const struct fl_node_member *member = fl__roster_named(&node->roster, name);
        if (!member)
            return FL_EINVAL;
        to = member->id;
        const uint32_t other = fl__roster_namesake(&node->roster, fl__roster_place(&node->roster, to));
        if (other < node->roster.count && !stays(node, to)) /* A successor that does not vote yet. */
            to = node->roster.members[other].id;
        if (to != node->identity.incarnation && !can_lead(fl__transport_slot(&node->transport, to)))
            return FL_EREFUSED;
        return begin(node, to);
    }
    if (find_best(node, true, &to) && begin(node, to) == FL_OK)
        return FL_OK;
    return find_best(node, false, &to) ? begin(node, to) : FL_EREFUSED;
}

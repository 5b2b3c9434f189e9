/* split_vote.c - see split_vote.h. */
#include "host/members/split_vote.h"

#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/replication/tickets.h"

static bool has_lowest_id(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && slot->member.id < node->identity.incarnation)
            return false;
    }
    return true;
}

void fl__split_vote_look(struct fl__split_vote *split, struct fl_node *node)
{
    if (node->status.has_leader)
        split->retry_at = 0;
    if (node->status.role != FL_CANDIDATE || !node->share.budget)
        return;
    if (fl__tickets_durable_term(node) < node->status.term)
        return; /* Its requests for votes have not left yet, and a retry would cancel them. */
    if (split->retry_at == 0)
        split->retry_at = node->now + 2 * node->options.heartbeat_us;
    if (node->now < split->retry_at)
        return;
    split->retry_at = UINT64_MAX;
    if (has_lowest_id(node) && fl_raft_campaign(node->raft, node->now) == FL_OK)
        fl__core_status_update(node);
}

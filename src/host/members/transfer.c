/* transfer.c - hands the leadership to another member: fl_node_transfer(). The core does the rest.
 * fl_node_eligibility() tells why a transfer or an election was refused. */
#include "host/common/thread_check.h"
#include "host/members/ranking.h"
#include "host/node/core_status.h"
#include "host/node/faults.h"
#include "host/node/leaving.h"
#include "host/node/peer_state.h"

#include <string.h>

/* False: no member has this name. */
static bool find_named(const struct fl_node *node, const char *name, fl_id *out)
{
    const struct fl_node_member *member = fl__roster_named(&node->roster, name);
    if (!member)
        return false;
    *out = member->id;
    const uint32_t other = fl__roster_namesake(&node->roster, fl__roster_place(&node->roster, member->id));
    if (other < node->roster.count &&
        !fl__roster_stays(&node->roster, member->id)) /* A successor that does not vote yet. */
        *out = node->roster.members[other].id;
    return true;
}

/* An unfit successor would refuse writes until it has handed the leadership back. The first report on a
 * connection was made without that connection, so it often says that the member reaches no majority. */
static enum fl_eligibility judge_fitness(struct fl_node *node, fl_id id)
{
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    if (!slot || !slot->state.health.is_unfit || node->transport.state.health.is_unfit)
        return FL_ELIGIBLE;
    if (slot->state.health.is_hung)
        return FL_INELIGIBLE_DISK_SLOW;
    return node->now < slot->up_at + node->options.election_timeout_us ? FL_ELIGIBLE : FL_INELIGIBLE_UNFIT;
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
    fl_require_arguments(node);
    fl_id to;
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (node->is_failed || !node->raft || node->status.role != FL_LEADER)
        return FL_ENOTLEADER;
    if (!name && node->status.is_transferring)
        return FL_OK; /* A transfer to the best member is already running. */
    if (name) {
        if (!find_named(node, name, &to))
            return FL_EINVAL;
        if (to != node->identity.incarnation &&
            (fl__ranking_eligibility_of_slot(fl__transport_slot(&node->transport, to)) != FL_ELIGIBLE ||
             judge_fitness(node, to) != FL_ELIGIBLE))
            return FL_EREFUSED;
        return begin(node, to);
    }
    const struct fl__slot *best = fl__ranking_best(node);
    return best ? begin(node, best->member.id) : FL_EREFUSED;
}

/* -------------------------------------------------------------------------------------------- the reasons */

/* Lasting reasons take precedence over transient ones. */
static enum fl_eligibility eligibility_of_self(const struct fl_node *node)
{
    if (!node->raft || node->roster.count == 0)
        return FL_INELIGIBLE_STARTING;
    if (fl__roster_place(&node->roster, node->identity.incarnation) >= node->roster.count)
        return FL_INELIGIBLE_NO_MEMBER;
    if (!fl__roster_stays(&node->roster, node->identity.incarnation))
        return fl__leaving_is_told(node) ? FL_INELIGIBLE_LEAVING : FL_INELIGIBLE_LEARNER;
    if (fl__node_obstacle(node) == FL_OBSTACLE_DAMAGED)
        return FL_INELIGIBLE_DAMAGED;
    if (!fl__peer_state_can_lead(node))
        return FL_INELIGIBLE_DISK_FULL;
    if (node->status.lost != 0)
        return FL_INELIGIBLE_LOST;
    /* Each remaining reason of the core ends when the disk has done its pending work. */
    return node->now < node->status.promised_until ? FL_INELIGIBLE_PROMISED : FL_INELIGIBLE_DISK_SLOW;
}

enum fl_eligibility fl_node_eligibility(struct fl_node *node, const char *name)
{
    fl_require_arguments(node);
    fl_id id;
    fl__thread_check(node->io, __func__);
    if (!name)
        return eligibility_of_self(node);
    if (!find_named(node, name, &id))
        return FL_INELIGIBLE_NO_MEMBER;
    const enum fl_eligibility eligibility = fl__ranking_eligibility(node, id);
    return eligibility != FL_ELIGIBLE ? eligibility : judge_fitness(node, id);
}

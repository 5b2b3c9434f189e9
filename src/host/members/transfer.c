/* transfer.c - hands the leadership to another member: fl_node_transfer(). The core does the rest.
 * fl_node_eligibility() tells why a transfer or an election was refused. */
#include "host/common/thread_check.h"
#include "host/members/next_leader.h"
#include "host/node/core_status.h"
#include "host/node/faults.h"
#include "host/node/leaving.h"
#include "host/node/peer_state.h"

#include <string.h>

/* False: no member has this name. While a member is being replaced under its own name, two members have that
 * name. The name then means the member that votes. */
static bool find_named(const struct fl_node *node, const char *name, fl_id *out)
{
    const struct fl__roster *roster = &node->roster;
    const struct fl_node_member *member = fl__roster_named(roster, name);
    if (!member)
        return false;
    const uint32_t namesake = fl__roster_namesake(roster, fl__roster_place(roster, member->id));
    const bool has_namesake = namesake < roster->count;
    if (has_namesake && !fl__roster_stays(roster, member->id))
        member = &roster->members[namesake];
    *out = member->id;
    return true;
}

static int begin(struct fl_node *node, fl_id to)
{
    int result = fl_raft_transfer(node->raft, fl__node_now(node), to);
    fl__core_status_update(node);
    fl__node_wake(node);
    return result;
}

static int transfer_to_named(struct fl_node *node, const char *name)
{
    fl_id to;
    if (!find_named(node, name, &to))
        return FL_EINVAL;
    /* A less fit member would refuse writes until it has handed the leadership back. The core refuses
     * learners and lagging members itself, each with its own error. */
    const uint32_t grave = FL__OBJECTIONS_UNAVAILABLE | FL__OBJECTION_LESS_FIT | FL__OBJECTION_WITNESS;
    if (fl__next_leader_objections(node, to) & grave)
        return FL_EREFUSED;
    return begin(node, to);
}

static int transfer_to_best(struct fl_node *node)
{
    if (node->status.is_transferring)
        return FL_OK; /* The caller accepts any successor, so the running transfer will do. */
    const struct fl__slot *best = fl__next_leader_best(node);
    return best ? begin(node, best->member.id) : FL_EREFUSED;
}

int fl_node_transfer(struct fl_node *node, const char *name)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (node->is_failed || !node->raft || node->status.role != FL_LEADER)
        return FL_ENOTLEADER;
    return name ? transfer_to_named(node, name) : transfer_to_best(node);
}

/* -------------------------------------------------------------------------------------------- the reasons */

/* The first row whose objections all hold gives the reason. Other objections do not prevent a transfer. */
static const struct {
    uint32_t objections;
    enum fl_eligibility reason;
} reasons[] = {
    {FL__OBJECTION_WITNESS, FL_INELIGIBLE_WITNESS},
    {FL__OBJECTION_LEAVING, FL_INELIGIBLE_LEAVING},
    {FL__OBJECTION_NO_VOTE, FL_INELIGIBLE_LEARNER},
    {FL__OBJECTION_DOWN, FL_INELIGIBLE_DOWN},
    {FL__OBJECTION_STARTING, FL_INELIGIBLE_STARTING},
    {FL__OBJECTION_DRAINED, FL_INELIGIBLE_DRAINED},
    {FL__OBJECTION_DISK_FULL, FL_INELIGIBLE_DISK_FULL},
    {FL__OBJECTION_STOPPED, FL_INELIGIBLE_DAMAGED},
    {FL__OBJECTION_SILENT, FL_INELIGIBLE_SILENT},
    {FL__OBJECTION_NOT_STREAMING, FL_INELIGIBLE_BEHIND},
    {FL__OBJECTION_FAR_BEHIND, FL_INELIGIBLE_BEHIND},
    {FL__OBJECTION_LESS_FIT | FL__OBJECTION_DISK_HUNG, FL_INELIGIBLE_DISK_SLOW},
    {FL__OBJECTION_LESS_FIT, FL_INELIGIBLE_UNFIT},
};

static enum fl_eligibility eligibility_of_member(struct fl_node *node, fl_id id)
{
    const uint32_t objections = fl__next_leader_objections(node, id);
    for (size_t k = 0; k < sizeof reasons / sizeof *reasons; k++)
        if ((objections & reasons[k].objections) == reasons[k].objections)
            return reasons[k].reason;
    return FL_ELIGIBLE;
}

/* Why this node may not campaign. Lasting reasons take precedence over transient ones. */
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
    return eligibility_of_member(node, id);
}

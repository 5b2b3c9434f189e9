/* disputes.c - chooses among disputed states, and checks that none of them answers: see disputes.h. */
#include "sim/machines/disputes.h"

#include "host/integrity/quarantine.h"
#include "host/node/host.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/nodes/power.h"

#include <stdio.h>

#define PATIENCE_US (4 * FL__SECOND)

void fl__disputes_check_answer(const struct fl__life_node *node)
{
    char text[FL_NAME_MAX + 80];
    if (!node->node || !node->node->snapshots.quarantine.was_set_aside)
        return;
    fl__count_rule(node->life->result, FL__RULE_DISPUTED);
    if (!fl__node_is_set_aside(node->node))
        return;
    snprintf(text, sizeof text, "disputed: %s answers a client from a state that it has set aside",
             node->name);
    fl__life_fail(node->life, FL__RULE_DISPUTED, text);
}

static bool is_running(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON && node->node && !fl__memory_is_crashed(node->io) &&
           !fl__node_is_paused(node);
}

/* Whether the node's state is set aside, and nothing has decided in its favour. */
static bool is_waiting(const struct fl_node *node)
{
    return fl__node_is_set_aside(node) && node->snapshots.quarantine.cleared == 0;
}

/* The node whose state the operator would choose; NULL: the nodes need no choice, or one has been made. */
static struct fl__life_node *find_choice(struct fl_sim_life *life)
{
    struct fl__life_node *best = NULL;
    bool is_any_disputed = false, is_any_serving = false;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        struct fl__life_node *node = &life->nodes[n];
        if (!is_running(node))
            continue;
        const struct fl__snapshot_state *snapshots = &node->node->snapshots;
        if (snapshots->dispute.chosen != 0 && fl__node_is_set_aside(node->node))
            return NULL;
        is_any_serving |= fl__node_status_of(node).ready;
        if (!is_waiting(node->node))
            continue;
        is_any_disputed |= snapshots->quarantine.outvoted == 0;
        if (!best || (best->has_wrong_state && !node->has_wrong_state))
            best = node;
    }
    if (best && best->has_wrong_state && !life->is_peace)
        return NULL; /* A node with a right state may be down. */
    return is_any_disputed || (life->is_peace && !is_any_serving) ? best : NULL;
}

static void mark_progress(const struct fl__life_node *node)
{
    const struct fl__dispute *dispute = &node->node->snapshots.dispute;
    if (dispute->index != 0)
        fl__mark(node->life->result, FL__MARK_DISPUTED);
    if (dispute->base < dispute->index && !fl__node_is_disputed_at(node->node, node->node->applier.applied))
        fl__mark(node->life->result, FL__MARK_DISPUTE_REBUILT);
}

void fl__disputes_look(struct fl_sim_life *life)
{
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        if (is_running(&life->nodes[n]))
            mark_progress(&life->nodes[n]);
    struct fl__life_node *choice = find_choice(life);
    if (!choice || life->choice_at == 0)
        life->choice_at = choice ? fl__life_now(life) + PATIENCE_US : 0;
    if (!choice || fl__life_now(life) < life->choice_at)
        return;
    const fl_index entry = fl__quarantine_entry(choice->node);
    if (entry == choice->node->fatal.halt.index ||
        fl_node_skip(choice->node, entry, FL_SKIP_ACCEPT, NULL) != FL_OK)
        return;
    life->choice_at = 0;
    life->has_chosen_state = true;
    fl__mark(life->result, FL__MARK_STATE_CHOSEN);
    fl__life_tell(choice, "user", false, "is told to keep its state");
}

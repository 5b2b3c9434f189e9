/* replica_reruns.c - counts the writes that a state has run again: see replica_reruns.h. */
#include "sim/machines/replica_reruns.h"

#include "host/node/host.h"
#include "sim/common/marks.h"
#include "sim/machines/replica_history.h"

#include <inttypes.h>
#include <stdio.h>

void fl__reruns_note(struct fl__replica_state *state, fl_index index)
{
    struct fl__reruns *reruns = &state->reruns;
    if (!state->member->node || index >= state->member->node->release.record.opened)
        return;
    if (reruns->first == 0)
        reruns->first = state->position;
    reruns->last = state->position;
}

/* A result shows all prices so far, so the last command of a pack tells whether any result has changed. */
static struct fl__rerun_count count_reruns(const struct fl__replica_state *state, fl_index applied)
{
    const struct fl__replica_history *history = state->history;
    struct fl__rerun_count count = {0};
    uint32_t prices = state->prices;
    fl_index later = 0;
    for (uint64_t k = state->reruns.last; k > 0 && k >= state->reruns.first; k--) {
        const struct fl__replica_position *at = &history->positions[k];
        if (!at->call || at->index == later)
            continue;
        later = at->index;
        prices = fl__prices_rewind(&history->prices, prices, k);
        const bool is_recorded = at->record != 0 && at->record <= applied;
        count.entries++;
        count.recorded += is_recorded;
        count.changed += is_recorded && prices != at->prices && !state->program.summarizes;
    }
    return count;
}

/* The history has no position for a pack whose commands were all canceled. */
static bool is_equal(uint64_t reported, uint64_t counted, uint64_t empty_count)
{
    return reported >= counted && reported <= counted + empty_count;
}

void fl__reruns_check(struct fl__replica_state *state)
{
    const struct fl__replica_history *history = state->history;
    const struct fl_node *node = state->member->node;
    const fl_index opened = node->release.record.opened, applied = node->applier.applied;
    const bool has_run_all = applied >= opened && applied > node->release.loaded &&
                             node->applier.batch_count == 0 && fl__node_is_sure(node);
    /* The history lacks the digests of a restored log, and does not know which digests were lost. */
    const bool knows_digests = !history->releases.is_restored && history->result_loss_chance == 0;
    if (!has_run_all || !knows_digests || state->reruns.compared_in == opened)
        return;
    state->reruns.compared_in = opened;
    const struct fl__rerun_count own = count_reruns(state, applied), *reported = &node->machine_report.rerun;
    const uint64_t empty_count = own.entries > 0 || history->releases.has_accepted ? history->empty_count : 0;
    fl__count_rule(history->life->result, FL__RULE_RERUN);
    if (own.changed > 0)
        fl__mark(history->life->result, FL__MARK_CUT_CHANGED);
    if (is_equal(reported->entries, own.entries, empty_count) &&
        is_equal(reported->recorded, own.recorded, empty_count) && reported->changed == own.changed)
        return;
    char text[200];
    (void)snprintf(text, sizeof text,
                   "it reports %" PRIu64 " entries, %" PRIu64 " recorded and %" PRIu64
                   " changed, and the history has %" PRIu64 ", %" PRIu64 " and %" PRIu64,
                   reported->entries, reported->recorded, reported->changed, own.entries, own.recorded,
                   own.changed);
    fl__replica_state_fail(state, FL__RULE_RERUN, text);
}

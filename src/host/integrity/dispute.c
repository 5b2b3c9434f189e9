/* dispute.c - begins a dispute, rebuilds the state, and follows an operator's choice: see dispute.h. */
#include "host/integrity/dispute.h"

#include "host/common/deadline.h"
#include "host/integrity/compare_states.h"
#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/replication/fatal.h"
#include "host/snapshot/marker_request.h"
#include "host/snapshot/save.h"

#include <inttypes.h>

#define PATIENCE_US 10000000u         /* For the report of a voter that is not saving its state. */
#define SAVING_PATIENCE_US 300000000u /* For the report of one that is. */
#define ASK_AGAIN_US 2000000u
#define NO_BASE UINT64_MAX

static bool is_data_member(const struct fl__slot *slot)
{
    return slot->used && slot->is_listed && !slot->member.is_witness;
}

static fl_index highest(fl_index one, fl_index other)
{
    return one > other ? one : other;
}

/* ---------------------------------------------------------------------------------------------- beginning */

/* Whether the member's state has lost already, so that a difference with it says nothing against this one. */
static bool has_lost(const struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl__peer_dispute *theirs = &slot->state.dispute;
    if (!slot->is_up)
        return false;
    const bool is_decided = theirs->is_open && theirs->index <= node->snapshots.dispute.chosen; /* DS2 */
    return is_decided || slot->state.health.lacks_state;
}

/* How the difference with this member stands. One that is settled stays so, whatever the member does next. */
static enum fl__standing judge(const struct fl_node *node, struct fl__slot *slot)
{
    struct fl__comparison *comparison = &slot->replica->comparison;
    if (!is_data_member(slot) || !comparison->differs || comparison->settled == comparison->compared)
        return FL__STANDING_SETTLED;
    const enum fl__standing standing =
        has_lost(node, slot) ? FL__STANDING_SETTLED : fl__compare_find_standing(node, comparison->compared);
    if (standing == FL__STANDING_SETTLED)
        comparison->settled = comparison->compared;
    return standing;
}

static void tell(struct fl_node *node)
{
    const fl_index index = node->snapshots.dispute.index;
    fl__tell(node, FL_LOG_ERROR, &(struct fl_node_event){.kind = FL_NODE_DISPUTED, .index = index},
             "sets its state aside, which differs from that of another member while no majority decides. It "
             "answers no client until the members agree, or until an operator chooses one state: `fairlead "
             "doctor` says how");
}

/* The entries that are being applied, and the files that exist, all belong to the disputed state. */
static fl_index find_reach(const struct fl_node *node)
{
    const fl_index applied = highest(node->applier.applied, node->applier.commit);
    return highest(applied, fl__snapshot_files_newest(node).index);
}

static void begin(struct fl_node *node)
{
    struct fl__dispute *dispute = &node->snapshots.dispute;
    const fl_index reach = find_reach(node);
    *dispute = (struct fl__dispute){.index = reach, .base = reach, .first_difference = reach};
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        struct fl__comparison *comparison = &slot->replica->comparison;
        comparison->is_opponent = judge(node, slot) != FL__STANDING_SETTLED;
        if (comparison->is_opponent && comparison->differs_since < dispute->first_difference)
            dispute->first_difference = comparison->differs_since;
    }
    dispute->is_rebuild_due = !node->snapshots.is_on_disk;
    fl__save_drop(node); /* That snapshot could displace the last good one. */
    tell(node);
}

void fl__dispute_resume(struct fl_node *node)
{
    tell(node);
}

/* Step 1: when the wait for the missing reports ends. */
static fl_time_us find_deadline(struct fl_node *node, enum fl__standing standing)
{
    struct fl__dispute *dispute = &node->snapshots.dispute;
    if (dispute->waits_since == 0)
        dispute->waits_since = dispute->saving_seen_at = node->now;
    if (standing == FL__STANDING_AWAITS_SAVE)
        dispute->saving_seen_at = node->now;
    fl_time_us deadline = dispute->waits_since + SAVING_PATIENCE_US;
    fl__earlier(&deadline, dispute->saving_seen_at + fl__sync_time_stretch(node, PATIENCE_US));
    return deadline;
}

/* A voter that misses a snapshot asks for another by itself. But it just leaves out a comparison that writes
 * no snapshot, so this node asks for one more. That costs it no file from which it could rebuild. */
static void maybe_ask_again(struct fl_node *node, fl_time_us *at)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    const fl_time_us ask_at = snapshots->dispute.waits_since + ASK_AGAIN_US;
    const bool is_replica = node->machine_report.watch != NULL;
    if (node->now < ask_at)
        fl__earlier(at, ask_at);
    else if (snapshots->early.marked_at >= ask_at)
        return; /* That comparison has come. */
    else if (is_replica)
        snapshots->dispute.is_asking = true;
    else if (snapshots->is_on_disk && !snapshots->is_requested)
        fl__marker_request_make(node);
}

bool fl__dispute_maybe_begin(struct fl_node *node, fl_time_us *at)
{
    enum fl__standing worst = FL__STANDING_SETTLED;
    for (uint32_t k = 0; k < node->transport.slot_count && node->roster.count > 0; k++) {
        const enum fl__standing standing = judge(node, &node->transport.slots[k]);
        worst = standing > worst ? standing : worst;
    }
    /* A standby serves nothing anyway, and could not replay the log. */
    const bool could_serve = !fl__node_is_set_aside(node) && node->release.mode == FL__RELEASE_RUNS;
    node->snapshots.dispute.is_asking = false;
    if (worst == FL__STANDING_SETTLED || !could_serve) {
        node->snapshots.dispute.waits_since = 0;
        return false;
    }
    const fl_time_us deadline = worst == FL__STANDING_UNDECIDED ? node->now : find_deadline(node, worst);
    if (node->now < deadline) {
        maybe_ask_again(node, at);
        fl__earlier(at, deadline);
        return false;
    }
    begin(node);
    return true;
}

/* --------------------------------------------------------------------------------------------- rebuilding */

/* The oldest snapshot from before the difference that the log continues; 0 is the empty state. The members
 * may never have compared a later one. If even this one is wrong, the next comparison shows that. */
static fl_index find_base(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    for (int k = 1; k >= 0; k--) {
        const fl_index index = kept[k].index;
        const bool has_log = index >= fl__snapshot_files_last_gone(node);
        const bool is_usable = index == 0 || index > node->snapshots.unusable;
        const bool is_earlier = index < node->snapshots.dispute.first_difference;
        if (has_log && is_usable && is_earlier && !fl__node_is_void_at(node, index))
            return index;
    }
    return NO_BASE;
}

void fl__dispute_maybe_rebuild(struct fl_node *node)
{
    struct fl__dispute *dispute = &node->snapshots.dispute;
    if (!dispute->is_rebuild_due || fl__save_is_busy(node) || node->snapshots.is_noting)
        return; /* A file that is nearly complete may still displace the oldest one. */
    const fl_index base = find_base(node);
    dispute->is_rebuild_due = false;
    dispute->index = dispute->base = find_reach(node);
    if (base == NO_BASE) {
        fl__say(&node->log, FL_LOG_WARN,
                "cannot rebuild its state: it has no snapshot from before entry %" PRIu64 " any more",
                dispute->first_difference);
        return;
    }
    dispute->base = base;
    fl__say(&node->log, FL_LOG_WARN, "rebuilds its state from the log after entry %" PRIu64, base);
    fl__node_discard_state(node);
}

/* ------------------------------------------------------------------------------------------------- ending */

bool fl__dispute_needs_comparison(const struct fl_node *node)
{
    fl_index common = 0;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (!is_data_member(slot) || !slot->is_up)
            continue;
        const fl_index compared = slot->replica->comparison.compared;
        if (compared <= node->snapshots.dispute.index)
            return true; /* The member has not been compared with the rebuilt state. */
        if (common != 0 && compared != common)
            return true; /* A majority can only form at one entry. */
        common = compared;
    }
    return false;
}

fl_index fl__dispute_find_agreement(const struct fl_node *node)
{
    fl_index agreed = 0;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const struct fl__comparison *comparison = &slot->replica->comparison;
        if (!comparison->is_opponent)
            continue;
        if (!slot->used || comparison->differs || comparison->compared <= node->snapshots.dispute.index)
            return 0;
        agreed = highest(agreed, comparison->compared);
    }
    return agreed;
}

/* --------------------------------------------------------------------------------------------- the choice */

bool fl__dispute_follow_choice(struct fl_node *node)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    const fl_index began =
        snapshots->dispute.index != 0 ? snapshots->dispute.index : snapshots->quarantine.outvoted;
    bool has_found = false;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        if (is_data_member(slot) && slot->is_up && slot->state.dispute.chosen >= began) /* DS2 */
            has_found = slot->replica->comparison.outvotes = true;
    }
    return has_found;
}

/* Whether each member has had this state since the choice, so that none can still wait for it. */
static bool is_choice_carried_out(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const struct fl__comparison *comparison = &slot->replica->comparison;
        const bool has_agreed = !comparison->differs && comparison->compared > node->snapshots.dispute.chosen;
        if (is_data_member(slot) && (!has_agreed || slot->state.dispute.is_open))
            return false;
    }
    return node->roster.count > 0;
}

void fl__dispute_report(struct fl_node *node)
{
    struct fl__dispute *dispute = &node->snapshots.dispute;
    struct fl__peer_dispute *told = &node->transport.state.dispute;
    const bool is_set_aside = fl__node_is_set_aside(node);
    if (dispute->chosen != 0 && !is_set_aside && is_choice_carried_out(node))
        dispute->chosen = 0;
    told->is_open = dispute->index != 0;
    if (told->is_open)
        told->index = dispute->index;
    told->chosen = is_set_aside ? 0 : dispute->chosen;
}

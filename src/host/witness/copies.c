/* copies.c - fetches the snapshots of a witness: see copies.h. */
#include "host/witness/copies.h"

#include "host/common/options.h"
#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/replication/fatal.h"
#include "host/snapshot/free_space.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/schedule.h"

#include <inttypes.h>

/* Copying each snapshot would double the witness's traffic. With this factor the copies add a quarter. */
#define GROWTH_FACTOR 4
/* If the majority with the better state is gone for so long, the copy may be the last state that is left. A
 * quarantine ends after the same time. */
#define WITHHELD_US 30000000u

enum need { NOT_DUE, DUE, OVERDUE, URGENT };

/* ----------------------------------------------------------------------------------- the members' reports */

static bool is_data_member(const struct fl__slot *slot)
{
    return slot->used && slot->is_up && slot->is_listed && !slot->member.is_witness;
}

static bool has_good_state(const struct fl__slot *slot)
{
    return is_data_member(slot) && slot->state.takes_part && !slot->state.health.lacks_state;
}

static bool has_announced(const struct fl__slot *slot, const struct fl__snapshot_id *snapshot)
{
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++)
        if (fl__snapshot_is_same(&slot->replica->comparison.noted.list[k], snapshot))
            return true;
    return false;
}

static bool has_reached(const struct fl__slot *slot, fl_index index)
{
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++)
        if (slot->replica->comparison.noted.list[k].index >= index)
            return true;
    return false;
}

/* W4. A member whose state differs, and which no majority has outvoted; NULL: there is none. */
static const struct fl__slot *find_dispute(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (has_good_state(slot) && slot->state.health.state_differs)
            return slot;
    }
    return NULL;
}

/* ---------------------------------------------------------------------------------------- outvoted copies */

/* Whether an outvoted member has this very snapshot, and no member with a good state does. */
static bool may_be_outvoted(const struct fl_node *node, const struct fl__snapshot_id *snapshot)
{
    bool has_outvoted_holder = false;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const struct fl__peer_health *health = &slot->state.health;
        if (!is_data_member(slot) || !has_announced(slot, snapshot))
            continue;
        if (!health->lacks_state)
            return false;
        has_outvoted_holder |= health->state_differs;
    }
    return has_outvoted_holder;
}

static void watch_verdicts(struct fl__copies *copies, struct fl_node *node,
                           const struct fl__snapshot_id *newest)
{
    if (newest->index != 0 && may_be_outvoted(node, newest)) {
        if (copies->outvoted != newest->index)
            fl__say(&node->log, FL_LOG_WARN,
                    "replaces its snapshot of entry %" PRIu64
                    ", which is from a member whose state is outvoted",
                    newest->index);
        copies->outvoted = newest->index;
        copies->outvoted_at = node->now;
    }
    const bool is_outvoted = newest->index != 0 && copies->outvoted == newest->index;
    node->snapshots.withholds_copy = is_outvoted && node->now - copies->outvoted_at < WITHHELD_US;
}

/* ----------------------------------------------------------------------------------------------- the need */

static bool is_urgent(const struct fl__copies *copies, const struct fl_node *node, fl_index newest)
{
    if (node->snapshots.owes_copy)
        return true;
    if (newest != 0 && (newest == copies->outvoted || fl__node_is_void_at(node, newest)))
        return true;
    if (fl__schedule_refuses_until_snapshot(node))
        return true; /* A large command does not fit, although the log may have room for small ones. */
    const uint64_t kept_size = fl__wal_size_after(node->wal, fl__wal_compacted(node->wal));
    return kept_size >= node->options.log_size_max / 4 * 3 || fl__wal_room(node->wal, 1, 0) == FL_ELOGFULL;
}

/* Whether the disk could soon lack the space for the next snapshot, and the log's next files. */
static bool has_little_space(struct fl_node *node, uint64_t snapshot_size)
{
    return fl__free_space_poll(node) / 2 < snapshot_size + fl__options_segment_size(&node->options);
}

static enum need find_need(const struct fl__copies *copies, struct fl_node *node,
                           const struct fl__snapshot_id *newest)
{
    if (is_urgent(copies, node, newest->index))
        return URGENT;
    const uint64_t grown = fl__wal_size_after(node->wal, newest->index);
    const uint64_t file_size = fl__options_segment_size(&node->options);
    const uint64_t by_state = GROWTH_FACTOR * newest->size, by_limit = node->options.log_size_max / 4;
    const uint64_t worthwhile = by_state > file_size ? by_state : file_size;
    const uint64_t due = worthwhile < by_limit ? worthwhile : by_limit;
    if (grown >= 2 * due)
        return OVERDUE;
    if (grown >= file_size && has_little_space(node, newest->size))
        return OVERDUE;
    return grown >= due ? DUE : NOT_DUE;
}

/* ----------------------------------------------------------------------------------------------- fetching */

static bool helps(const struct fl_node *node, const struct fl__slot *member,
                  const struct fl__snapshot_id *snapshot)
{
    if (snapshot->index <= fl__snapshot_files_newest(node).index)
        return false; /* The log records no snapshot below its newest one. */
    if (snapshot->index > node->status.commit || snapshot->index > node->status.synced)
        return false; /* The log on this node's disk does not lead to that state yet. */
    /* Another witness may be the only connected member with a new snapshot. It has followed these rules. */
    const bool is_good_source = has_good_state(member) || (member->is_listed && member->member.is_witness);
    return is_good_source && !fl__node_is_void_at(node, snapshot->index);
}

/* W4. Members find a difference only when both have saved the snapshot. */
static bool helps_and_is_compared(const struct fl_node *node, const struct fl__slot *member,
                                  const struct fl__snapshot_id *snapshot)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (has_good_state(slot) && !has_reached(slot, snapshot->index))
            return false;
    }
    return helps(node, member, snapshot);
}

static void wait_for_agreement(struct fl__copies *copies, struct fl_node *node,
                               const struct fl__slot *dispute)
{
    if (fl__snapshot_receive_index(node) == copies->fetch.newest && copies->fetch.attempts > 0)
        fl__snapshot_receive_cancel_repair(node); /* The report has come after the transfer had begun. */
    if (!copies->has_warned)
        fl__say(&node->log, FL_LOG_WARN,
                "copies no snapshot, because the state of %s differs from that of another member. Its log "
                "grows until the data members agree again",
                dispute->member.name);
    copies->has_warned = true;
}

/* A recovery, or a member that finds the newest file damaged, would fall back on the older snapshot. */
static void drop_outvoted_reserve(const struct fl__copies *copies, struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    const bool is_older_outvoted = kept[1].index != 0 && kept[1].index == copies->outvoted;
    if (is_older_outvoted && kept[0].index <= node->applier.applied && fl__node_is_sure(node))
        (void)!fl__wal_keep_newest(node->wal); /* If the log is busy, the next turn asks again. */
}

/* The usual pause between two requests ends early if the log really grows that fast, as on a witness whose
 * limit is lower than the leader's. */
static void request_snapshot(struct fl__copies *copies, struct fl_node *node)
{
    const uint64_t written = fl__wal_written(node->wal);
    if (written - copies->written_at_request >= node->options.log_size_max / 4)
        copies->fetch.request_at = 0;
    const fl_time_us planned_at = copies->fetch.request_at;
    fl__snapshot_fetch_request_new(node, &copies->fetch);
    if (copies->fetch.request_at != planned_at)
        copies->written_at_request = written;
}

static void note_new_snapshot(struct fl__copies *copies, struct fl_node *node, fl_index newest)
{
    copies->fetch = (struct fl__snapshot_fetch){.request_at = copies->fetch.request_at};
    copies->newest = newest;
    copies->has_warned = false;
    node->snapshots.owes_copy = false;
}

fl_time_us fl__copies_look(struct fl__copies *copies, struct fl_node *node)
{
    const struct fl__snapshot_id newest = fl__snapshot_files_newest(node);
    if (newest.index != copies->newest)
        note_new_snapshot(copies, node, newest.index);
    watch_verdicts(copies, node, &newest);
    drop_outvoted_reserve(copies, node);
    const enum need need = find_need(copies, node, &newest);
    const struct fl__slot *dispute = find_dispute(node);
    enum fl__fetch_outlook outlook = FL__FETCH_TRIED_ALL;
    if (need != NOT_DUE && dispute)
        wait_for_agreement(copies, node, dispute);
    else if (need != NOT_DUE)
        outlook = fl__snapshot_fetch_look(node, &copies->fetch, need == DUE ? helps_and_is_compared : helps);
    /* A new snapshot is also a new comparison, which may end a dispute. */
    if (outlook == FL__FETCH_TRIED_ALL && need == URGENT)
        request_snapshot(copies, node);
    return need == NOT_DUE ? UINT64_MAX : node->now + node->options.heartbeat_us;
}

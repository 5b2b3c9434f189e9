/* repair_choice.c - compares the log that a member lacks with the state: see repair_choice.h. */
#include "host/replication/repair_choice.h"

#include "host/common/options.h"
#include "host/node/faults.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/replication/fatal.h"
#include "host/replication/needed_member.h"

#define MARGIN_PART 4 /* Of a log file, so 16 MiB by default. A smaller saving is not worth a snapshot. */
#define OFFER_TIMEOUTS 2

/* Whether the state is clearly smaller than the entries in (prev, last]. */
static bool is_cheaper(const struct fl_node *node, fl_index prev, fl_index last)
{
    const uint64_t margin = fl__options_segment_size(&node->options) / MARGIN_PART;
    return prev < last && fl__wal_size_after(node->wal, prev) > fl__wal_size_after(node->wal, last) +
                                                                    2 * fl__snapshot_files_state_size(node) +
                                                                    margin;
}

static bool has_state_to_send(const struct fl_node *node)
{
    const bool knows_size = !node->snapshots.is_on_disk || node->snapshots.on_disk.size != 0;
    if (!node->snapshots.is_given || !knows_size || !fl__level_has_snapshots(node))
        return false;
    return fl__node_may_send_state(node) && !fl__node_is_void_at(node, fl__snapshot_files_newest(node).index);
}

static bool must_get_entries(const struct fl_node *node, const struct fl__slot *slot)
{
    if (slot->state.health.cannot_catch_up || slot->replica->repeats_transfer)
        return true; /* Its transfers have failed. */
    if (slot->state.listens)
        return true; /* Its subscribers would miss the messages that a snapshot replaces. */
    /* Entries begin to flow at once. A new snapshot needs a marker, which only a majority can commit. */
    return fl__member_is_needed(node, slot->member.id);
}

/* An old snapshot leaves much log to send, and does not tell the state's present size. So the leader takes a
 * new one. The entries wait for that only briefly, because the save may be slow, or fail. */
static bool await_snapshot(struct fl_node *node, struct fl__slot *slot, fl_index prev)
{
    struct fl__repair_choice *choice = &slot->replica->choice;
    const fl_index index = fl__snapshot_files_offered(node).index;
    const fl_index newest = fl__snapshot_files_newest(node).index;
    const bool is_old = index < choice->commit && slot->state.receiving == 0;
    if (is_old && choice->asked_after <= newest) {
        choice->asked_after = newest + 1;
        choice->wants_marker = true;
    }
    if (is_old && node->now < choice->since + node->options.election_timeout_us)
        return true;
    if (!is_cheaper(node, prev, index))
        return false;
    choice->offered = index;
    choice->since = node->now;
    return true;
}

bool fl__repair_choice_withholds(struct fl_node *node, struct fl__slot *slot, const struct fl_message *append)
{
    struct fl__repair_choice *choice = &slot->replica->choice;
    if (choice->term != append->term)
        *choice = (struct fl__repair_choice){
            .term = append->term, .commit = node->status.commit, .since = node->now};
    if (slot->state.receiving != 0)
        choice->since = node->now;
    const fl_time_us patience_us = OFFER_TIMEOUTS * node->options.election_timeout_us;
    const bool is_over =
        choice->offered != 0 && (append->prev >= choice->offered || node->now >= choice->since + patience_us);
    const bool prefers_state = is_cheaper(node, append->prev, choice->commit) && has_state_to_send(node);
    if (is_over || !prefers_state || must_get_entries(node, slot)) {
        *choice = (struct fl__repair_choice){.settled_in = append->term};
        return false;
    }
    return choice->offered != 0 || await_snapshot(node, slot, append->prev);
}

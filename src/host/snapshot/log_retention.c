/* log_retention.c - keeps the log that other members lack.
 *
 * The log is kept beyond its usual compaction for three reasons. The reason that keeps most entries decides.
 *
 * 1. A member catches up from a snapshot. It needs all entries after that snapshot, whatever their size.
 * Otherwise it has to begin again, and under steady writes it may never finish. So each node that knows of a
 * transfer keeps a *hold* on those entries. The receiver announces the transfer to all members. After the
 * transfer, the leader's hold follows the member's match index until the member has caught up.
 *
 * A receiver withdraws its announcement when the transfer fails or stalls, and the hold ends soon after.
 * Each node also protects itself, whatever the receiver says: it gives up if the same transfer begins again
 * and again, if the log is half full, or if the disk or the budget of all logs runs short. The log is then
 * compacted at once.
 *
 * 2. A member is absent or behind. Each member reports how far it has stored the log, at least with each
 * snapshot. All others keep the entries after that, but no more bytes than the state has: beyond that, a
 * snapshot is cheaper. Followers do so too, because any of them may lead when the member returns. A member
 * that has not reported to this process is taken to lack everything.
 *
 * 3. An archiver fetches the committed entries from this node (archive/feed.h). The node keeps those that the
 * archiver lacks, until a minute after its last request. So a slow or restarted archiver leaves no gap.
 *
 * Invariants:
 *
 *   L1. The log is told to keep at least the entries that the honoured holds need.
 *   L2. While the log keeps more than the holds need, `can_free_log` is set. So no command is refused because
 *       of entries that are kept only for the second or the third reason. */
#include "host/snapshot/log_retention.h"

#include "host/common/deadline.h"
#include "host/common/module.h"
#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/snapshot/free_space.h"
#include "host/snapshot/send.h"
#include "log/log.h"

#define NOTHING_KEPT 0 /* In place of the index after which the entries are kept. */
/* A hold ends when its member has made no progress for so long. */
#define SILENCE_US 10000000u
#define ARCHIVER_SILENCE_US 60000000u
#define SPARE_SNAPSHOTS 2 /* The disk must keep room for so many snapshots, */
#define SPARE_SEGMENTS 4  /* and for so many files of the log. */
#define BLIND_SEGMENTS 16 /* If the free space is unknown, the log grows by so many files and a snapshot. */
/* The log is held for so many attempts to transfer one snapshot. */
#define REPEATS_MAX 3
#define SEARCH_PART 4 /* A search is repeated when the log has grown by this fraction of a file. */

/* The last search for the oldest entry that is worth keeping, with its inputs. */
struct search {
    fl_index low, high;
    uint64_t state_size;
    uint64_t expires_at_written; /* A value of fl__wal_written(). */
    fl_index found;
};

struct fl__retention {
    fl_index retained; /* The entries after this one are kept for the holds, or NOTHING_KEPT. */
    fl_index told;     /* The same for all reasons, as the log was told. */
    bool must_cut;     /* `told` has changed, and the log has not been compacted since. */
    struct search search;
    fl_index archived;           /* An archiver has the entries up to this one; or NOTHING_KEPT. */
    fl_time_us archiver_gone_at; /* `archived` counts until then. */
};

/* Of two indexes after which entries are kept, the one that keeps more. */
static fl_index keep_more(fl_index one, fl_index other)
{
    if (one == NOTHING_KEPT)
        return other;
    if (other == NOTHING_KEPT)
        return one;
    return one < other ? one : other;
}

/* ------------------------------------------------------------------------------------ holds for transfers */

static void begin_round(const struct fl_node *node, struct fl__log_hold *hold)
{
    hold->target = node->status.last;
    hold->round_at = node->now;
}

/* After the transfer, the leader moves the hold along with the member's match index. A round of replication
 * ends when the member has all entries that the log had at the round's beginning. The member has caught up
 * when a round takes less than an election time-out, like a learner (thesis §4.2.1). */
static void follow_match(struct fl_node *node, const struct fl__slot *slot, struct fl__log_hold *hold)
{
    struct fl_peer_status peer;
    if (node->status.role != FL_LEADER || !fl__node_peer(node, slot->member.id, &peer))
        return;
    if (peer.match < hold->index)
        return; /* The member has not acknowledged the snapshot yet. */
    if (peer.match > hold->index)
        hold->progress_at = node->now;
    hold->index = peer.match;
    hold->repeats = 0;
    if (peer.match < hold->target)
        return;
    const bool was_round_quick = node->now - hold->round_at < node->options.election_timeout_us;
    const bool survives_next_compaction = peer.match >= fl__snapshot_files_newest(node).index;
    if (was_round_quick && survives_next_compaction)
        *hold = (struct fl__log_hold){0};
    else
        begin_round(node, hold);
}

static bool lacks_snapshot(const struct fl_node *node, const struct fl__slot *slot)
{
    struct fl_peer_status peer;
    return fl__node_peer(node, slot->member.id, &peer) && peer.match < node->status.compacted;
}

/* The snapshot that the member is receiving. 0: none, or its transfer keeps failing. Each new announcement
 * counts as an attempt. So a broken connection does not count as a failure, but a restart does. */
static fl_index find_transfer(struct fl_node *node, const struct fl__slot *slot, struct fl__log_hold *hold)
{
    fl_index index = 0;
    if (slot->is_up && slot->state.takes_part) {
        index = slot->state.receiving;
        if (index != 0 && !hold->is_announced)
            hold->repeats++;
        hold->is_announced = index != 0;
    }
    if (index > hold->highest) { /* The transfer of a newer snapshot begins with no failures. */
        hold->highest = index;
        hold->repeats = 0;
        hold->written = fl__wal_written(node->wal);
    }
    const bool has_failed_twice = hold->repeats >= 2;
    hold->has_failed = has_failed_twice || slot->state.health.cannot_catch_up;
    if (slot->used)
        slot->replica->repeats_transfer = has_failed_twice && lacks_snapshot(node, slot);
    return hold->repeats <= REPEATS_MAX ? index : 0;
}

/* When the hold ends unless the member makes progress. Slow disks stretch that wait, except after failures:
 * a stretched wait would then last until the member's next attempt, and so would never end. */
static fl_time_us find_deadline(const struct fl_node *node, const struct fl__log_hold *hold)
{
    return hold->progress_at + (hold->has_failed ? SILENCE_US : fl__sync_time_stretch(node, SILENCE_US));
}

static void update_hold(struct fl_node *node, const struct fl__slot *slot, struct fl__log_hold *hold)
{
    const fl_index transferred = find_transfer(node, slot, hold);
    if (transferred != 0) {
        hold->index = transferred;
        begin_round(node, hold);
        hold->progress_at = node->now;
    } else if (hold->index != 0 && node->now >= find_deadline(node, hold)) {
        hold->index = 0; /* The member has gone, or has given up. */
    } else if (hold->index != 0) {
        follow_match(node, slot, hold);
    }
}

static bool is_log_short_of_room(const struct fl_node *node, uint64_t growth)
{
    return fl__wal_used(node->wal) + growth > node->options.log_size_max / 2 ||
           fl__wal_lacks_space(node->wal) || fl__wal_is_near_budget(node->wal);
}

/* Whether the disk can afford a log that has grown by so many bytes. As much again must stay free, so the
 * retention takes at most half of the spare space. */
static bool has_disk_room(const struct fl_node *node, uint64_t disk_free, uint64_t grown)
{
    const uint64_t snapshot_size = fl__snapshot_files_newest(node).size;
    const uint64_t segment_size = fl__wal_next_size(node->wal);
    if (disk_free == FL__FREE_SPACE_UNKNOWN)
        return grown <= fl__snapshot_files_state_size(node) + BLIND_SEGMENTS * segment_size;
    return disk_free >= grown + SPARE_SNAPSHOTS * snapshot_size + SPARE_SEGMENTS * segment_size;
}

/* Whether the log and the disk have room for this hold. Notes a shortage of disk space. */
static bool check_room(struct fl_node *node, const struct fl__log_hold *hold)
{
    const uint64_t used = fl__wal_used(node->wal), written = fl__wal_written(node->wal) - hold->written;
    const uint64_t grown = written < used ? written : used, disk_free = fl__free_space_poll(node);
    if (is_log_short_of_room(node, 0))
        return false;
    const bool has_room = has_disk_room(node, disk_free, grown);
    if (!has_room && disk_free != FL__FREE_SPACE_UNKNOWN)
        fl__free_space_note_shortage(node);
    return has_room;
}

/* Updates all holds, and returns the lowest that is honoured. Lowers *at to the time when one may end. */
static fl_index update_holds(struct fl_node *node, fl_time_us *at)
{
    fl_index lowest = NOTHING_KEPT;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__log_hold *hold = &node->replicas[k].hold;
        update_hold(node, &node->transport.slots[k], hold);
        /* A hold is of no use if the first entries that the member needs are gone already. */
        const bool is_useful = hold->index != 0 && hold->index >= fl__wal_compacted(node->wal);
        if (!is_useful || !check_room(node, hold))
            continue;
        lowest = keep_more(lowest, hold->index);
        fl__earlier(at, find_deadline(node, hold));
    }
    return lowest;
}

/* ---------------------------------------------------------------------- members that are absent or behind */

/* Whether a disconnected member will get a snapshot anyway. That is so if the entries that it has missed are
 * compacted, or are larger than the state. */
static bool has_missed_too_much(const struct fl_node *node, const struct fl__slot *slot)
{
    const fl_index seen = slot->replica->last_at_loss;
    if (slot->is_up || seen == 0)
        return false;
    const fl_index last = seen > slot->state.stored ? seen : slot->state.stored;
    return last < fl__wal_compacted(node->wal) ||
           fl__wal_size_after(node->wal, last) > fl__snapshot_files_state_size(node);
}

/* The lowest entry that a member has reported, but at most `limit`. */
static fl_index find_lowest_stored(const struct fl_node *node, fl_index limit)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const bool is_member = slot->used && slot->is_listed;
        if (is_member && slot->state.stored < limit && !has_missed_too_much(node, slot))
            limit = slot->state.stored;
    }
    return limit;
}

/* The first index in [low, high] after which the log has at most `size` bytes; else `high`. */
static fl_index bisect_log(const struct fl_node *node, fl_index low, fl_index high, uint64_t size)
{
    while (low < high) {
        const fl_index middle = low + (high - low) / 2;
        if (fl__wal_size_after(node->wal, middle) > size)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The first index in [low, high] after which the log is no larger than the state; else `high`. Each turn asks
 * this. The log is compacted by whole files, so an answer stays good while the log grows a little. */
static fl_index limit_to_state(struct fl_node *node, fl_index low, fl_index high)
{
    struct search *last = &node->retention->search;
    const uint64_t state_size = fl__snapshot_files_state_size(node), written = fl__wal_written(node->wal);
    const bool has_same_inputs = last->low == low && last->high == high && last->state_size == state_size;
    if (has_same_inputs && written < last->expires_at_written)
        return last->found;
    *last = (struct search){.low = low,
                            .high = high,
                            .state_size = state_size,
                            .expires_at_written = written + fl__wal_next_size(node->wal) / SEARCH_PART,
                            .found = bisect_log(node, low, high, state_size)};
    return last->found;
}

static bool is_budget_tight(const struct fl_node *node)
{
    return node->share.budget && fl__log_budget_is_tight(&node->share.budget->logs);
}

/* The last entry that the next compaction may remove: that of the newest snapshot, or of the one that is
 * being recorded. */
static fl_index find_compaction_reach(const struct fl_node *node)
{
    return node->snapshots.is_noting ? node->status.last : fl__snapshot_files_newest(node).index;
}

/* A retained log begins no file at a marker, so each snapshot may later hold on to one more file. */
static bool has_spare_log(const struct fl_node *node)
{
    return !is_log_short_of_room(node, 2 * fl__wal_next_size(node->wal)) && !is_budget_tight(node);
}

/* Whether the node can keep the entries after `index` without refusing a command for them. */
static bool can_afford(struct fl_node *node, fl_index index)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    if (node->snapshots.full_at > index)
        return false; /* A command has found the log full of these entries. */
    if (index >= kept[1].index)
        return true; /* The log after the older snapshot is kept anyway, so this takes no space yet. */
    const uint64_t disk_free = fl__free_space_poll(node);
    if (disk_free == FL__FREE_SPACE_UNKNOWN && fl__free_space_is_measuring(node))
        return true; /* The measurement comes soon, and entries that were released are gone for good. */
    return has_disk_room(node, disk_free, fl__wal_size_after(node->wal, index));
}

/* The entries after the result are kept for members that are absent or behind. This only saves a transfer,
 * so it gives way to any shortage. A damaged entry needs no rule here: once a snapshot covers that entry, the
 * log counts it and all earlier ones as compacted. */
static fl_index find_missing_log(struct fl_node *node)
{
    const fl_index reach = find_compaction_reach(node), stored = find_lowest_stored(node, reach);
    if (stored == reach)
        return NOTHING_KEPT; /* No member lacks an entry that the next compaction could remove. */
    if (!has_spare_log(node))
        return NOTHING_KEPT;
    const fl_index gone = fl__wal_compacted(node->wal);
    const fl_index low = stored > gone ? stored : gone;
    /* A member that lacks everything gives the index 0, which would mean NOTHING_KEPT. */
    const fl_index index = limit_to_state(node, low > 0 ? low : 1, reach);
    if (index >= reach)
        return NOTHING_KEPT; /* The log after the newest snapshot is as large as the state already. */
    return can_afford(node, index) ? index : NOTHING_KEPT;
}

/* ---------------------------------------------------------------------------------------------- archivers */

void fl__retention_keep_for_archiver(struct fl_node *node, fl_index archived)
{
    node->retention->archived = archived;
    node->retention->archiver_gone_at = node->now + ARCHIVER_SILENCE_US;
}

/* The entries after the result are kept for an archiver. An archive must never stop the cluster, so this
 * gives way to any shortage too. Lowers *at to the time when the archiver counts as gone. */
static fl_index find_unarchived_log(struct fl_node *node, fl_time_us *at)
{
    struct fl__retention *retention = node->retention;
    const fl_index archived = retention->archived;
    if (archived == NOTHING_KEPT)
        return NOTHING_KEPT;
    const bool has_gap = archived < fl__wal_compacted(node->wal);
    if (has_gap || node->now >= retention->archiver_gone_at) {
        retention->archived = NOTHING_KEPT;
        return NOTHING_KEPT;
    }
    if (archived >= find_compaction_reach(node) || !has_spare_log(node) || !can_afford(node, archived))
        return NOTHING_KEPT;
    fl__earlier(at, retention->archiver_gone_at);
    return archived;
}

/* -------------------------------------------------------------------------------------------------- turns */

/* Tells the log which entries to keep. What is no longer kept is compacted at once, because the next snapshot
 * may be far away. */
static void tell_log(struct fl_node *node, struct fl__retention *retention, fl_index index)
{
    struct fl__snapshot_id kept[2];
    if (retention->told != NOTHING_KEPT && index != retention->told)
        retention->must_cut = true;
    retention->told = index;
    fl__wal_retain(node->wal, index);
    if (!retention->must_cut || node->snapshots.is_noting)
        return;
    retention->must_cut = false;
    fl__wal_snapshots(node->wal, kept);
    const fl_index older = kept[1].index;
    const bool keeps_more_than_usual = index != NOTHING_KEPT && index < older;
    if (fl__wal_would_release(node->wal, keeps_more_than_usual ? index : older))
        fl__snapshot_files_cut_log(node);
}

/* A command that finds the log full waits until the kept entries are gone, and is not refused for them. */
static void note_freeable(struct fl_node *node, bool is_kept)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    if (is_kept) {
        snapshots->can_free_log = true;
    } else if (snapshots->can_free_log && !snapshots->is_noting && !fl__wal_is_freeing(node->wal)) {
        snapshots->can_free_log = false;
        fl__node_wake(node);
    }
}

bool fl__retention_allows(const struct fl_node *node, fl_index index)
{
    const fl_index retained = node->retention->retained;
    return retained == NOTHING_KEPT || index <= retained;
}

fl_time_us fl__retention_look(struct fl_node *node)
{
    struct fl__retention *retention = node->retention;
    fl_time_us at = UINT64_MAX;
    retention->retained = node->raft ? update_holds(node, &at) : NOTHING_KEPT;
    const fl_index optional =
        node->raft ? keep_more(find_missing_log(node), find_unarchived_log(node, &at)) : NOTHING_KEPT;
    tell_log(node, retention, keep_more(retention->retained, optional));
    note_freeable(node, optional != NOTHING_KEPT);
    return at;
}

static void check(const struct fl_node *node)
{
    const struct fl__retention *retention = node->retention;
    if (retention->retained != NOTHING_KEPT)
        fl_assert(retention->told != NOTHING_KEPT && retention->told <= retention->retained); /* L1 */
    if (retention->told != retention->retained)
        fl_assert(node->snapshots.can_free_log); /* L2 */
}

const struct fl__module fl__retention_module = {
    .state_offset = offsetof(struct fl_node, retention),
    .state_size = sizeof(struct fl__retention),
    .check = check,
};

/* schedule.c - decides when snapshots are taken.
 *
 * A leader appends a marker when the log has grown by the size of the last snapshot, but by at least 64 MiB
 * and at most a quarter of log_size_max. Growth is measured in the log's files, where small entries take
 * several times their own size. A full log always gets a marker, or it would stay full.
 *
 * Within ten seconds of the last marker the minimum is 256 MiB, if every member is known to have ample disk
 * space. Otherwise a small state would be saved continuously under full load.
 *
 * Each member that applies the marker saves its state there, so all have the same snapshots. A member that is
 * too busy for that asks for another marker later: see missed_marker.h. While a member gets a snapshot from
 * here, and all disks have ample space, the next marker waits until the log is half full: so every member
 * keeps the file. Markers that are asked for do not wait; see log_retention.c.
 *
 * A replica has further markers: see early_markers.h. */
#include "host/snapshot/schedule.h"

#include "host/common/backoff.h"
#include "host/common/thread_check.h"
#include "host/node/faults.h"
#include "host/node/internal_entries.h"
#include "host/node/level.h"
#include "host/node/peer_state.h"
#include "host/node/snapshot_files.h"
#include "host/snapshot/early_markers.h"
#include "host/snapshot/marker_request.h"
#include "host/snapshot/missed_marker.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/save.h"
#include "host/snapshot/send.h"

#define GROWTH_MIN ((uint64_t)64 << 20)
/* A marker is *hasty* if it follows the last one within HASTY_US. It then needs more growth. */
#define HASTY_GROWTH_MIN ((uint64_t)256 << 20)
#define HASTY_US ((fl_time_us)10000000)
#define FIRST_RETRY_US ((fl_time_us)2000000) /* Between the markers for a recovered node's first snapshot. */
/* So much free space is *ample*. The log and its spare files take several times the log's growth. */
#define AMPLE_SPACE_MIN ((uint64_t)4 << 30)

/* ------------------------------------------------------------------------------------------------ markers */

void fl__schedule_note_marker(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    const struct fl__applier *applier = &node->applier;
    snapshots->marker = applier->applied > snapshots->marker ? applier->applied : snapshots->marker;
    snapshots->grown_before = fl__wal_written(node->wal);
    snapshots->grown_at_start = 0;
    snapshots->hasty_until = node->now + HASTY_US;
    snapshots->missed = 0;
}

/* The log's growth in bytes since the last marker. Before this process has applied one, the whole log
 * counts. */
static uint64_t grown(const struct fl_node *node)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    return snapshots->grown_at_start + fl__wal_written(node->wal) - snapshots->grown_before;
}

static int append_marker(struct fl_node *node)
{
    static const uint8_t marker[] = {FL__INTERNAL_ENTRY_MARKER};
    int result = fl__internal_entry_append(node, marker, sizeof marker);
    if (result == FL_OK) {
        node->snapshots.marker = node->status.last;
        fl__marker_request_grant(node);
    }
    return result;
}

/* A leader that has stopped at an entry, has no state, or stands by, applies no marker. It appends only those
 * that are asked for, since another member's snapshot may be its way out. */
static bool applies_markers(const struct fl_node *node)
{
    return node->fatal.halt.index == 0 && !fl__machine_state_lacks_snapshot(&node->machine_state) &&
           node->release.mode != FL__RELEASE_STANDS_BY;
}

static void maybe_append_early_marker(struct fl_node *node)
{
    const bool is_wanted = fl__early_is_comparison_wanted(node);
    uint8_t kind = FL__EARLY_NO_MARKER;
    if (is_wanted)
        kind = FL__INTERNAL_ENTRY_COMPARISON;
    else if (applies_markers(node))
        kind = (uint8_t)fl__early_find_due_marker(node);
    if (kind != FL__EARLY_NO_MARKER && fl__internal_entry_append(node, &kind, sizeof kind) == FL_OK)
        fl__early_note_appended(node, is_wanted);
}

/* Whether the last marker is not applied yet, or its snapshot is not finished. */
static bool is_saving(const struct fl_node *node)
{
    if (node->applier.applied < node->snapshots.marker && applies_markers(node))
        return true;
    if (node->snapshots.is_noting)
        return true;
    /* A checkpoint belongs to no marker, and must not hold up the snapshots of all members. */
    return fl__save_is_busy(node) && !fl__save_is_checkpoint(node);
}

/* --------------------------------------------------------------------------------------------- a full log */

/* Whether the log is full, and has entries after the last marker. */
static bool is_full(const struct fl_node *node)
{
    return fl__wal_room(node->wal, 1, 0) == FL_ELOGFULL && node->status.last > node->snapshots.marker &&
           grown(node) > 0;
}

/* A log can be full before any command has reached it: after a restore, or after a start with a lower limit.
 * That counts as a refusal, so that the log is freed before a client needs the room. */
static void note_full_start(struct fl_node *node)
{
    if (node->snapshots.full_at == 0 && fl__wal_used(node->wal) > node->options.log_size_max)
        node->snapshots.full_at = node->status.last;
}

/* A log that refuses commands does not grow, and its last marker may have freed nothing, as when the save
 * failed. So markers follow until both snapshots cover the log as it was at the refusal. */
static bool needs_room(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    if (node->snapshots.full_at == 0)
        return false; /* The log was never full. */
    fl__wal_snapshots(node->wal, kept);
    return kept[1].index < node->snapshots.full_at;
}

/* Whether the command that was refused last would be refused again. */
static bool refuses_writes(const struct fl_node *node)
{
    return fl__wal_room(node->wal, 1, node->snapshots.refused_size) == FL_ELOGFULL;
}

bool fl__schedule_refuses_until_snapshot(const struct fl_node *node)
{
    return needs_room(node) && refuses_writes(node);
}

/* The log is kept from the older snapshot on, so it takes two snapshots to free it. The second one needs no
 * pause, as long as it can help. */
static bool may_free_log_now(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    const bool has_last_save_succeeded = kept[0].index >= node->snapshots.marker;
    const bool holds_more_than_marker = node->status.last > kept[1].index + 1;
    return has_last_save_succeeded && holds_more_than_marker && refuses_writes(node);
}

/* When the next marker follows, if the last one has not made room. Usually that is after HASTY_US. */
static fl_time_us find_retry_at(const struct fl_node *node)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    const bool has_applied_marker = snapshots->hasty_until != 0;
    const bool has_save_failed = fl__snapshot_files_newest(node).index < snapshots->marker;
    if (!has_applied_marker || !has_save_failed || !refuses_writes(node))
        return snapshots->hasty_until;
    /* A failed save is costly to repeat, but all writes are refused until a save succeeds. So this pause
     * begins at one election time-out, and doubles. */
    const fl_time_us marked_at = snapshots->hasty_until - HASTY_US;
    const fl_time_us pause_us =
        snapshots->retry_pause_us != 0 ? snapshots->retry_pause_us : node->options.election_timeout_us;
    return pause_us < HASTY_US ? marked_at + pause_us : snapshots->hasty_until;
}

/* Whether the markers so far have not made room, and another one is due. Updates the pause between them. */
static bool take_retry(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    if (!needs_room(node)) {
        snapshots->retry_pause_us = 0;
        return false;
    }
    if (node->now < find_retry_at(node))
        return may_free_log_now(node);
    snapshots->retry_pause_us = fl__backoff(snapshots->retry_pause_us, node->options.election_timeout_us);
    return true;
}

/* ------------------------------------------------------------------------------------------ a growing log */

static bool have_all_ample_space(struct fl_node *node)
{
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const fl_id id = node->roster.members[k].id;
        if (id == node->identity.incarnation)
            continue;
        const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
        if (!slot || !slot->is_up)
            return false; /* A member that is not connected may be short of space. */
        if (slot->state.space != FL__SPACE_AMPLE)
            return false;
    }
    return node->snapshots.has_ample_space;
}

/* A snapshot is worth its cost once the log has grown by the snapshot's size, and by `least` bytes. A quarter
 * of the log's limit is always enough, because the log since the older snapshot must fit too. */
static bool has_grown_enough(const struct fl_node *node, uint64_t least)
{
    const uint64_t most = node->options.log_size_max / 4, size = fl__snapshot_files_newest(node).size;
    const uint64_t growth = size < least ? least : size;
    return grown(node) >= (growth < most ? growth : most);
}

static bool is_marker_due(struct fl_node *node)
{
    if (node->snapshots.is_on_disk)
        return false; /* Each member compacts its log by itself: see on_disk/compact.c. */
    if (!has_grown_enough(node, GROWTH_MIN))
        return false;
    if (!have_all_ample_space(node))
        return true; /* The two delays below would let the log outgrow a small disk. */
    const bool would_be_hasty = node->now < node->snapshots.hasty_until;
    if (would_be_hasty && !has_grown_enough(node, HASTY_GROWTH_MIN))
        return false;
    /* New snapshots would replace the one that a member is receiving, and it could then not change its
     * source. */
    return !fl__snapshot_send_is_asked(node) || fl__wal_used(node->wal) >= node->options.log_size_max / 2;
}

/* ---------------------------------------------------------------------------------- the leader's decision */

/* Other members can join a recovered node only with a snapshot of the new cluster. A marker may yield none:
 * the save fails, or one from the old cluster's log is still running. Then another follows, after a pause. */
static bool needs_first_snapshot(const struct fl_node *node)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    const fl_index first = node->owner.first;
    const bool is_recovered = first != 0;
    if (!is_recovered || fl__snapshot_files_newest(node).index >= first)
        return false;
    const bool has_tried = snapshots->marker > first;
    /* The last marker was applied HASTY_US before `hasty_until`. */
    const bool has_paused = node->now + HASTY_US >= snapshots->hasty_until + FIRST_RETRY_US;
    return !has_tried || has_paused;
}

static bool needs_marker(struct fl_node *node, bool is_retry_due)
{
    if (fl__marker_request_is_pending(node))
        return true;
    if (!applies_markers(node))
        return false;
    if (is_full(node) || is_retry_due)
        return true; /* Only a snapshot can make room for further writes. */
    return needs_first_snapshot(node) || is_marker_due(node);
}

static void maybe_mark(struct fl_node *node)
{
    if (node->status.role != FL_LEADER || !node->snapshots.is_given)
        return;
    if (!fl__level_has_snapshots(node) || is_saving(node))
        return;
    note_full_start(node);
    const bool is_retry_due = take_retry(node);
    if (needs_marker(node, is_retry_due))
        (void)append_marker(node); /* After a failure, the next turn tries again. */
    else
        maybe_append_early_marker(node);
}

int fl_node_snapshot(struct fl_node *node)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (!fl__node_may(node, FL__USE_LOG))
        return FL_EDAMAGED;
    if (!node->raft || node->status.role != FL_LEADER)
        return FL_ENOTLEADER;
    if (!fl__level_has_snapshots(node))
        return FL_EVERSION;
    if (is_saving(node) || node->status.is_transferring)
        return FL_EBUSY;
    fl__node_now(node);
    int result = append_marker(node);
    fl__node_wake(node);
    return result;
}

/* -------------------------------------------------------------------------------------------------- turns */

int fl_node_snapshots(struct fl_node *node, const struct fl_snapshots *snapshots)
{
    fl_require_arguments(node, snapshots);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (node->options.is_witness)
        return FL_OK; /* A witness has its own functions, which keep no state. */
    const bool can_save = snapshots->take && snapshots->read && snapshots->release;
    if (!can_save || !snapshots->load)
        return FL_EINVAL;
    /* A machine has one kind of snapshots, and names it before it gets its first entry. */
    const bool has_got_entries = node->applier.applied + node->applier.handed != node->applier.resumed;
    if (node->snapshots.is_on_disk || has_got_entries)
        return FL_EINVAL;
    node->snapshots.functions = *snapshots;
    node->snapshots.is_given = true;
    return FL_OK;
}

/* The entry of the state that this node is receiving; 0: none. The other members keep their logs after that
 * entry, so a transfer that has stalled is not announced. */
static fl_index find_receiving(const struct fl_node *node)
{
    const struct fl__on_disk_state *on_disk = &node->snapshots.on_disk;
    if (on_disk->receiving != 0 && !on_disk->is_stalled)
        return on_disk->receiving;
    return fl__snapshot_receive_index(node);
}

void fl__schedule_update_peer_state(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    const uint64_t *disk_free = node->options.disk_free;
    snapshots->has_ample_space = disk_free && __atomic_load_n(disk_free, __ATOMIC_RELAXED) >= AMPLE_SPACE_MIN;
    snapshots->receiving = find_receiving(node);
    if (snapshots->receiving == 0)
        fl__budget_end_transfer(node);
    /* The other members keep their logs for this one until they hear that it has stored those entries. */
    const fl_index newest = fl__snapshot_files_newest(node).index;
    const bool has_stored_more = node->transport.state.stored < newest && node->status.commit >= newest &&
                                 node->status.synced >= newest;
    if (has_stored_more)
        fl__peer_state_update_progress(node);
}

fl_time_us fl__schedule_look(struct fl_node *node)
{
    fl__marker_request_look(node);
    fl__missed_marker_look(node);
    if (node->raft)
        maybe_mark(node);
    const fl_time_us retry_at = needs_room(node) ? find_retry_at(node) : 0;
    return retry_at > node->now ? retry_at : UINT64_MAX;
}

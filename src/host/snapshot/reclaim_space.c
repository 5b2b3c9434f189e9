/* reclaim_space.c - compacts the log of a node whose disk is full.
 *
 * The usual compaction needs space first: a marker in the log, and a third snapshot. On a full disk the older
 * snapshot, and the log between the two, serve as the reserve:
 *
 *   1. The node gives them up. That only overwrites the vote files.
 *   2. It takes a snapshot without a marker, and so has a reserve again. Meanwhile the log creates no files,
 *      or it would use up the space that step 1 has freed.
 *
 * Until the next snapshot, only another member can repair damage to the remaining one. So a node that has the
 * only copy of the state in its snapshots keeps both.
 *
 * Invariant:
 *
 *   D1. The log's growth is paused only for the save of step 2, which is owed or has begun. */
#include "host/snapshot/reclaim_space.h"

#include "host/common/backoff.h"
#include "host/common/module.h"
#include "host/common/options.h"
#include "host/node/host.h"
#include "host/node/internal_entries.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/replication/fatal.h"
#include "host/snapshot/free_space.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/save.h"

#include <inttypes.h>

#define RETRY_US ((fl_time_us)5000000)       /* The first pause between two saves without a marker. */
#define PAUSED_MAX_US ((fl_time_us)60000000) /* The state machine may never deliver the snapshot. */

struct fl__disk_reclaim {
    fl_index newest;         /* A newer snapshot than this resets the other fields. */
    bool owes_save;          /* The older snapshot was given up, and no save has begun since. */
    fl_time_us paused_until; /* The log creates no files before this time. */
    fl_time_us save_at;      /* No save begins before this time. */
    fl_time_us pause_us;     /* After the last save; 0: none has begun. */
    fl_index inherited;      /* `newest`, if an earlier process may have promoted it; otherwise 0. */
    bool has_looked;         /* The first turn is over. */
    uint64_t log_size;       /* Of its files, when the free space was last compared with it. */
};

/* ------------------------------------------------------------------------------ step 1: using the reserve */

/* Whether the snapshot may be a promoted checkpoint that load() has refused in an earlier process. A refusal
 * is not stored, and a trial replays from the older snapshot, so the state gets past this file without a
 * load. */
static bool may_be_refused(const struct fl_node *node, fl_index newest)
{
    if (node->snapshots.is_on_disk || node->options.is_witness)
        return false; /* These nodes have no checkpoints. */
    return newest == node->reclaim->inherited && node->release.loaded < newest;
}

void fl__reclaim_note_marker(struct fl_node *node)
{
    const bool writes_file = node->snapshots.marked_kind != FL__INTERNAL_ENTRY_COMPARISON;
    if (writes_file && node->applier.applied == node->reclaim->inherited)
        node->reclaim->inherited = 0; /* The file is the usual snapshot of this marker. */
}

/* Whether the node can do with this snapshot alone, and the log after it. */
static bool is_enough(const struct fl_node *node, const struct fl__snapshot_id *newest)
{
    if (newest->index <= node->snapshots.unusable)
        return false; /* There is no snapshot, or a load has found it damaged. */
    if (newest->index == node->release.refused)
        return false; /* load() has refused this file while it was the checkpoint. */
    if (may_be_refused(node, newest->index))
        return false;
    if (newest->index > node->applier.applied)
        return false; /* The state machine has not got that far, and may still need the earlier log. */
    if (fl__node_is_void_at(node, newest->index))
        return false; /* No start would load this snapshot. */
    /* A file that has a state is from before fl_node_on_disk(). The state on disk may not be durable as far
     * as that file. */
    if (node->snapshots.is_on_disk)
        return newest->size == 0;
    return node->roster.count > 1; /* Another member can repair the remaining snapshot. */
}

/* Whether space is lacking, and step 1 would free some. */
static bool should_use_reserve(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    const bool snapshot_lacks_space = node->snapshots.shortage != FL__SHORTAGE_NONE;
    if (!snapshot_lacks_space && !fl__wal_lacks_space(node->wal))
        return false;
    fl__wal_snapshots(node->wal, kept);
    if (!is_enough(node, &kept[0]))
        return false;
    if (snapshot_lacks_space && kept[1].index > 0)
        return true; /* The next snapshot can take the older one's space. */
    return fl__wal_would_release(node->wal, kept[0].index);
}

static void use_reserve(struct fl_node *node, struct fl__disk_reclaim *reclaim)
{
    if (!fl__wal_keep_newest(node->wal))
        return; /* The log is recording another snapshot. The next turn tries again. */
    fl__free_space_note_shortage(node);
    fl__wal_give_way(node->wal); /* The next snapshot may be larger than the one that goes. */
    fl__say(&node->log, FL_LOG_WARN,
            "is short of disk space: keeps only the snapshot of entry %" PRIu64 ", and the log after it",
            reclaim->newest);
    /* After a failed transfer, the freed space is meant for the received snapshot. */
    *reclaim = (struct fl__disk_reclaim){.owes_save = node->snapshots.shortage != FL__SHORTAGE_TRANSFER,
                                         .newest = reclaim->newest,
                                         .has_looked = true};
    if (reclaim->owes_save)
        reclaim->paused_until = node->now + fl__sync_time_stretch(node, PAUSED_MAX_US);
    node->snapshots.shortage = FL__SHORTAGE_NONE;
}

/* ------------------------------------------------------------------------------- step 2: making a reserve */

static bool can_save(const struct fl_node *node)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    if (snapshots->is_on_disk && snapshots->on_disk.wants_head)
        return false; /* on_disk/ has been asked already. */
    if (!snapshots->is_on_disk && node->applier.applying != FL__APPLYING_NOTHING)
        return false; /* A view can be taken only between two entries. */
    const bool has_newer_state = node->applier.applied > fl__snapshot_files_newest(node).index;
    if (!has_newer_state || !fl__level_has_snapshots(node))
        return false;
    if (snapshots->is_noting || snapshots->is_sweeping)
        return false; /* The files that were given up may still take their space. */
    return !fl__save_is_busy(node) && !fl__snapshot_receive_is_busy(node);
}

/* A node that is new, or has restarted after step 1, has no reserve. It makes one while that still fits. */
static bool needs_reserve(struct fl_node *node, struct fl__disk_reclaim *reclaim)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    const bool has_snapshot = kept[0].index != 0, has_reserve = kept[1].index != 0;
    if (has_reserve || node->snapshots.is_on_disk)
        return false;
    if (fl__wal_size(node->wal) == reclaim->log_size)
        return false; /* The disk is measured again only when the size of the log's files changes. */
    const uint64_t segment_size = fl__wal_next_size(node->wal), used = fl__wal_used(node->wal);
    if (!has_snapshot && used < fl__options_first_segment_size(&node->options))
        return false; /* A snapshot could not free any file of so short a log. */
    const uint64_t disk_free = fl__free_space_poll(node);
    if (!fl__free_space_is_measuring(node))
        reclaim->log_size = fl__wal_size(node->wal);
    /* The state may have grown since its snapshot. Without a snapshot, the log's size stands in for it. */
    const uint64_t snapshot_room = has_snapshot ? 2 * kept[0].size : used;
    return disk_free < snapshot_room + segment_size;
}

static void maybe_save(struct fl_node *node, struct fl__disk_reclaim *reclaim)
{
    const bool has_tried = reclaim->pause_us != 0;
    if (!has_tried && needs_reserve(node, reclaim))
        reclaim->owes_save = true;
    /* A log that lacks space may have no room for a marker, so it cannot wait for a regular snapshot. */
    const bool is_useful = reclaim->owes_save || (fl__wal_lacks_space(node->wal) &&
                                                  fl__wal_would_release(node->wal, node->applier.applied));
    if (!is_useful || node->now < reclaim->save_at || !can_save(node))
        return;
    reclaim->owes_save = false;
    reclaim->pause_us = fl__backoff(reclaim->pause_us, RETRY_US);
    reclaim->save_at = node->now + reclaim->pause_us;
    fl__save_begin(node);
}

/* -------------------------------------------------------------------------------------------------- turns */

static void take_step(struct fl_node *node, struct fl__disk_reclaim *reclaim)
{
    if (should_use_reserve(node)) {
        use_reserve(node, reclaim);
    } else if (node->snapshots.shortage != FL__SHORTAGE_NONE) { /* Nothing more can be freed. */
        node->snapshots.shortage = FL__SHORTAGE_NONE;
        reclaim->paused_until = 0;
    } else {
        maybe_save(node, reclaim);
    }
}

static bool may_reclaim(const struct fl_node *node, bool is_save_withheld)
{
    if (!node->raft || node->is_closing)
        return false;
    /* A node without a usable state, or one that has stopped at an entry, may need its older snapshot. */
    if (!fl__node_is_sure(node) || node->fatal.halt.index != 0)
        return false;
    /* A build that may not save still uses the reserve: for a fetched snapshot, or for its admission. */
    if (node->release.mode == FL__RELEASE_STANDS_BY || node->release.mode == FL__RELEASE_UNADMITTED)
        return true;
    if (node->options.is_witness)
        return true; /* Its next snapshot is a fetched one too. */
    /* A member in doubt keeps no snapshot, and its log must grow until a comparison has decided. */
    return !is_save_withheld;
}

fl_time_us fl__reclaim_look(struct fl_node *node)
{
    struct fl__disk_reclaim *reclaim = node->reclaim;
    const fl_index newest = fl__snapshot_files_newest(node).index;
    const bool is_save_withheld = fl__save_is_withheld(node);
    const bool is_allowed = may_reclaim(node, is_save_withheld);
    if (newest != reclaim->newest)
        *reclaim = (struct fl__disk_reclaim){.newest = newest, .inherited = reclaim->has_looked ? 0 : newest};
    reclaim->has_looked = true;
    /* The log waits only for a save that can come. Without a newer entry there can be no newer snapshot. */
    const bool can_save_follow = is_allowed && !is_save_withheld && node->applier.applied > newest;
    fl__wal_pause_growth(node->wal, can_save_follow && node->now < reclaim->paused_until);
    if (is_allowed && !fl__wal_is_freeing(node->wal))
        take_step(node, reclaim);
    return reclaim->save_at > node->now ? reclaim->save_at : UINT64_MAX;
}

static void check(const struct fl_node *node)
{
    const struct fl__disk_reclaim *reclaim = node->reclaim;
    if (reclaim->paused_until != 0)
        fl_assert(reclaim->owes_save || reclaim->pause_us != 0); /* D1 */
}

const struct fl__module fl__reclaim_module = {
    .state_offset = offsetof(struct fl_node, reclaim),
    .state_size = sizeof(struct fl__disk_reclaim),
    .check = check,
};

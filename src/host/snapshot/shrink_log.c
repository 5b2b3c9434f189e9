/* shrink_log.c - compacts a group's log early, one marker at a time: see shrink_log.h. */
#include "host/snapshot/shrink_log.h"

#include "host/common/backoff.h"
#include "host/common/module.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/snapshot/log_retention.h"
#include "host/snapshot/marker_request.h"
#include "host/snapshot/save.h"

#define FIRST_PAUSE_US 1000
#define FAILED_PAUSE_US 10000000 /* A marker that yields no snapshot only adds a file to the log. */
#define RUNNING_MAX_US 10000000

struct fl__shrink {
    fl_index snapshot, compacted; /* When the last step began. */
    fl_time_us began_at;
    fl_time_us pause_us; /* Doubles with each step that frees nothing. */
};

/* Whether a snapshot is on its way: requested, marked in the log, being saved, or being recorded. */
static bool is_saving(const struct fl_node *node)
{
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    const bool has_pending_marker = node->applier.applied < snapshots->marker || snapshots->is_marked;
    if (snapshots->is_requested || has_pending_marker)
        return true;
    return fl__save_is_busy(node) || snapshots->is_noting;
}

static bool can_compact(const struct fl_node *node)
{
    if (!node->status.has_leader)
        return false; /* Only a leader can append a marker. */
    if (!node->snapshots.is_given || !fl__level_has_snapshots(node))
        return false;
    if (is_saving(node) || node->rescue)
        return false; /* The machine gives one view at a time. */
    /* The next snapshot compacts the log up to the one that is the newest now. */
    return fl__retention_allows(node, fl__snapshot_files_newest(node).index);
}

static bool is_worthwhile(const struct fl_node *node)
{
    if (fl__wal_is_over_budget(node->wal))
        return true; /* The log's next file was refused already. */
    if (!fl__wal_is_large(node->wal))
        return false; /* Other groups have more to give. */
    /* A snapshot that is larger than the log is worth its cost only to avoid a refusal. */
    return fl__wal_size(node->wal) > fl__snapshot_files_newest(node).size ||
           fl__wal_is_near_budget(node->wal);
}

/* The pause between the last step and the next one. It depends on what the last step has achieved. */
static fl_time_us find_pause(const struct fl__shrink *shrink, fl_index snapshot, fl_index compacted)
{
    const bool is_first_step = shrink->pause_us == 0;
    const bool has_freed_log = compacted != shrink->compacted;
    if (is_first_step || has_freed_log)
        return 0;
    const bool has_saved = snapshot != shrink->snapshot;
    if (!has_saved && shrink->pause_us < FAILED_PAUSE_US)
        return FAILED_PAUSE_US;
    return shrink->pause_us;
}

bool fl__shrink_begin(struct fl_node *node)
{
    struct fl__shrink *shrink = node->shrink;
    if (!is_worthwhile(node) || !can_compact(node))
        return false;
    const fl_index compacted = fl__wal_compacted(node->wal);
    const fl_index snapshot = fl__snapshot_files_newest(node).index;
    const fl_time_us pause_us = find_pause(shrink, snapshot, compacted);
    if (fl__node_now(node) < shrink->began_at + pause_us)
        return false;
    *shrink = (struct fl__shrink){.snapshot = snapshot,
                                  .compacted = compacted,
                                  .began_at = node->now,
                                  .pause_us = fl__backoff(pause_us, FIRST_PAUSE_US)};
    fl__wal_give_way(node->wal);
    /* A marker would make each member compute the checksum of a state on disk. So such a node saves a head by
     * itself, unless it has no entry after its last head. */
    if (node->snapshots.is_on_disk && node->applier.applied > snapshot)
        node->snapshots.on_disk.wants_head = true;
    else
        fl__marker_request_make(node);
    fl__node_wake(node);
    return true;
}

bool fl__shrink_is_running(const struct fl_node *node, fl_time_us now)
{
    return now < node->shrink->began_at + RUNNING_MAX_US && is_saving(node);
}

const struct fl__module fl__shrink_module = {
    .state_offset = offsetof(struct fl_node, shrink),
    .state_size = sizeof(struct fl__shrink),
};

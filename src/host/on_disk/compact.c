/* compact.c - compacts the log up to the position at which an on-disk state is durable.
 *
 * The node asks the machine to sync, and saves a head for the position that it reports. As with other
 * snapshots it keeps two, and the log since the older one. snapshot/log_retention.c may keep more.
 *
 * During a transfer each member saves at most one head beyond the transferred state. So when the transfer
 * ends, the leader still has a head that this state covers, and the log after it. And if transfers keep
 * failing, each new one lets the compaction advance. */
#include "host/on_disk/compact.h"

#include "host/common/backoff.h"
#include "host/common/options.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/on_disk/failed_sync.h"
#include "host/on_disk/tasks.h"
#include "host/snapshot/log_retention.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/save.h"

#define TAIL_PART 8 /* Of log_size_max. */

static uint64_t tail_size(const struct fl_node *node)
{
    const uint64_t wanted = node->snapshots.on_disk.functions.tail_size;
    const uint64_t tail = wanted != 0 ? wanted : fl__options_segment_size(&node->options) / 2;
    return tail < node->options.log_size_max / TAIL_PART ? tail : node->options.log_size_max / TAIL_PART;
}

static void measure_state(struct fl_node *node)
{
    struct fl__on_disk_state *on_disk = &node->snapshots.on_disk;
    if (on_disk->functions.size)
        on_disk->size = on_disk->functions.size(node->machine.state);
}

/* The log needs two tails, which begin and end within files, and the next file. */
void fl__compact_begin(struct fl_node *node)
{
    measure_state(node);
    node->on_disk_tasks->found_size = fl__wal_used(node->wal);
    fl__wal_limit_spares(node->wal, 2 * tail_size(node) + 3 * fl__options_segment_size(&node->options));
}

static bool has_grown_enough(const struct fl_node *node)
{
    const struct fl__on_disk_tasks *tasks = node->on_disk_tasks;
    return tasks->found_size + fl__wal_written(node->wal) - tasks->compacted_at >= tail_size(node);
}

static bool may_save_head(const struct fl_node *node)
{
    return node->raft && fl__node_is_sure(node) && fl__level_has_snapshots(node) &&
           node->snapshots.on_disk.receiving == 0 &&
           fl__retention_allows(node, fl__snapshot_files_newest(node).index) && !fl__save_is_busy(node) &&
           !fl__snapshot_receive_is_busy(node) && !node->snapshots.is_noting;
}

/* One from before the program called fl_node_on_disk(). The state may not be durable as far as it goes. */
static bool has_snapshot_file(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    return kept[0].size > 0 || kept[1].size > 0;
}

static bool is_head_due(const struct fl_node *node)
{
    return (node->snapshots.on_disk.wants_head || has_grown_enough(node) || has_snapshot_file(node)) &&
           may_save_head(node) && node->applier.applied > fl__snapshot_files_newest(node).index;
}

/* A head from another member may replace the log only if the durable state covers it. */
static bool is_head_offered(const struct fl_node *node)
{
    const struct fl__on_disk_state *on_disk = &node->snapshots.on_disk;
    return on_disk->offered > on_disk->durable && on_disk->offered <= node->applier.applied &&
           on_disk->receiving == 0;
}

/* Of older configurations nothing is known. Then a later sync gives a later position. */
static void save_head(struct fl_node *node, const struct fl__state_position *position)
{
    struct fl__on_disk_tasks *tasks = node->on_disk_tasks;
    const struct fl__roster *roster = node->roster.index <= position->index ? &node->roster : &node->previous;
    if (position->index <= fl__snapshot_files_newest(node).index || roster->index == 0 ||
        roster->index > position->index)
        return;
    const struct fl__entry model = {.index = roster->index,
                                    .term = fl_raft_term_at(node->raft, roster->index),
                                    .kind = FL_ENTRY_CONFIGURATION};
    struct fl__entry *configuration = fl__roster_to_entry(roster, &model);
    if (!configuration)
        return;
    fl__save_head(node, position->index, position->time_us, configuration);
    fl__entry_release(configuration);
    node->snapshots.on_disk.wants_head = false;
    tasks->compacted_at = fl__wal_written(node->wal);
    tasks->found_size = 0;
    tasks->saving = position->index;
}

/* A full log does not grow, so growth would never ask for the head again. The first pause is short, because
 * snapshot/reclaim_space.c may have made room. */
static void retry_failed_head(struct fl_node *node)
{
    struct fl__on_disk_tasks *tasks = node->on_disk_tasks;
    if (tasks->saving == 0 || fl__save_is_busy(node) || node->snapshots.is_noting)
        return;
    if (fl__snapshot_files_newest(node).index < tasks->saving) {
        node->snapshots.on_disk.wants_head = true;
        tasks->pause_us = fl__backoff(tasks->pause_us, node->options.heartbeat_us / 2);
        tasks->sync_at =
            node->now + (tasks->pause_us < FL__ON_DISK_RETRY_US ? tasks->pause_us : FL__ON_DISK_RETRY_US);
    } else {
        tasks->pause_us = 0;
    }
    tasks->saving = 0;
}

static int take_position(struct fl_node *node, const struct fl_position *reported)
{
    const struct fl__applier *applier = &node->applier;
    struct fl__state_position position;
    const int result = fl__position_decode(reported, &position);
    if (result != FL_OK || position.index == 0 || position.index > applier->applied + applier->handed)
        return FL_EDAMAGED;
    node->snapshots.on_disk.durable = position.index;
    measure_state(node);
    if (is_head_due(node) && position.term == fl_raft_term_at(node->raft, position.index))
        save_head(node, &position);
    return FL_OK;
}

static void watch_sync(struct fl_node *node, const char *function)
{
    struct fl__on_disk_tasks *tasks = node->on_disk_tasks;
    const bool is_late = tasks->is_syncing && node->now - tasks->sync_began_at >=
                                                  fl__sync_time_stretch(node, FL__ON_DISK_STALL_US);
    if (is_late)
        fl__tell(
            node, FL_LOG_WARN, &(struct fl_node_event){.kind = FL_NODE_SNAPSHOT_FAILED},
            "cannot compact its log: the state machine's %s() is still busy; check its thread and its disk",
            function);
    if (is_late || !tasks->is_syncing)
        tasks->sync_began_at = node->now;
}

static void report_kept_log(struct fl_node *node, int result)
{
    struct fl_node_event event = {.kind = FL_NODE_SNAPSHOT_FAILED};
    if (node->snapshots.on_disk.functions.rewrite)
        fl__tell(node, FL_LOG_ERROR, &event,
                 "keeps its log: the state machine's rewrite() failed: %s; check its disk",
                 fl_error_text(result));
    else
        fl__tell(
            node, FL_LOG_ERROR, &event,
            "keeps its log, because a sync of its state has failed. Check the disk. Then call fl_node_resync(); "
            "or stop the node, replace the state's files by synced copies, and delete " FL__FAILED_SYNC_FILE);
}

/* The first attempt follows the failure at once, while the page cache still has the unwritten data. */
static fl_time_us rewrite_state(struct fl_node *node)
{
    struct fl__on_disk_tasks *tasks = node->on_disk_tasks;
    const struct fl_on_disk *functions = &node->snapshots.on_disk.functions;
    struct fl_position position = {0};
    if (!tasks->is_syncing && fl__machine_state_is_missing(&node->machine_state))
        return UINT64_MAX;
    if (node->now < tasks->sync_at)
        return tasks->sync_at;
    watch_sync(node, "rewrite");
    int result = functions->rewrite ? functions->rewrite(node->machine.state, &position) : FL_EIO;
    tasks->is_syncing = result == FL_EBUSY;
    if (result == FL_OK)
        result = take_position(node, &position);
    if (result == FL_OK) {
        fl__failed_sync_set(node, FL__SYNC_SOUND);
    } else if (result != FL_EBUSY) {
        report_kept_log(node, result);
        tasks->rewrite_pause_us = fl__backoff(tasks->rewrite_pause_us, FL__ON_DISK_RETRY_US);
    }
    tasks->sync_at =
        node->now + (result == FL_OK || result == FL_EBUSY ? FL__ON_DISK_POLL_US : tasks->rewrite_pause_us);
    return tasks->sync_at;
}

fl_time_us fl__compact_look(struct fl_node *node)
{
    struct fl__on_disk_tasks *tasks = node->on_disk_tasks;
    struct fl_position position = {0};
    retry_failed_head(node);
    if (fl__failed_sync_health(node) != FL__SYNC_SOUND)
        return fl__failed_sync_health(node) == FL__SYNC_FAILED ? rewrite_state(node) : UINT64_MAX;
    if (!tasks->is_syncing && !is_head_due(node) && !is_head_offered(node))
        return UINT64_MAX;
    if (node->now < tasks->sync_at)
        return tasks->sync_at;
    watch_sync(node, "sync");
    int result = node->snapshots.on_disk.functions.sync(node->machine.state, &position);
    tasks->is_syncing = result == FL_EBUSY;
    const bool is_synced = result == FL_OK;
    if (is_synced)
        result = take_position(node, &position);
    if (result != FL_OK && result != FL_EBUSY)
        fl__tell(node, FL_LOG_WARN, &(struct fl_node_event){.kind = FL_NODE_SNAPSHOT_FAILED},
                 "cannot compact its log: the state machine's sync() %s%s",
                 is_synced ? "returned an empty or invalid position; store the position of each batch"
                           : "failed: ",
                 is_synced ? "" : fl_error_text(result));
    const bool has_failed = !is_synced && result != FL_EBUSY && result != FL_ENOSPC && result != FL_ENOMEM;
    if (has_failed)
        fl__failed_sync_set(node, FL__SYNC_FAILED);
    tasks->sync_at = node->now + (result == FL_EBUSY || has_failed ? FL__ON_DISK_POLL_US
                                  : result == FL_OK                ? node->options.heartbeat_us
                                                                   : FL__ON_DISK_RETRY_US);
    return tasks->sync_at;
}

/* deleted_files.c - watches the data directory of a node: see deleted_files.h. */
#include "host/snapshot/deleted_files.h"

#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/snapshot/save.h"
#include "host/snapshot/tasks.h"

#define IDLE_GROUP_US 20000 /* All idle groups together list at most one directory in this time. */

void fl__deleted_files_stop(struct fl_node *node, const char *name, const char *directory)
{
    if (!node->is_failed)
        node->disk_error = FL_ENOENT;
    fl__node_fail(
        node,
        "%s in %.100s was deleted, moved or replaced; memory may hold the last copy of the data, so save that before the process ends",
        name, directory);
}

static bool get_needed(void *context, uint32_t k, struct fl__needed_file *out)
{
    const struct fl_node *node = context;
    if (node->is_closing || node->is_failed)
        return false;
    const uint32_t count = fl__wal_needed_count(node->wal);
    const fl_index snapshot = fl__snapshot_files_newest(node).index;
    *out =
        k > 0 && k <= count ? fl__wal_needed(node->wal, k - 1) : (struct fl__needed_file){.name = "identity"};
    if (k <= count)
        return true;
    fl__snapshot_name(snapshot, false, out->name, sizeof out->name);
    return k == count + 1 && snapshot > 0 && fl__node_is_sure(node);
}

/* A marker gives all members the same snapshot. Without a leader, the node saves one by itself. */
static void replace_snapshot(struct fl_node *node, const char *name, fl_index index)
{
    if (fl__save_is_busy(node))
        return;
    fl__tell(node, FL_LOG_ERROR, &(struct fl_node_event){.kind = FL_NODE_DAMAGED, .index = index},
             "finds that %s in %s was deleted, and asks for a new snapshot", name, node->directory);
    node->snapshots.repair.wants_new = true;
    node->snapshots.deleted = node->snapshots.functions.varies ? 0 : index;
    if (node->raft && !node->status.has_leader && node->applier.applying == FL__APPLYING_NOTHING)
        fl__save_begin(node);
}

static void on_lost(void *context, const char *name)
{
    struct fl_node *node = context;
    fl_index index;
    bool is_part;
    if (fl__snapshot_parse_name(name, &index, &is_part))
        replace_snapshot(node, name, index);
    else
        fl__deleted_files_stop(node, name, node->directory);
}

fl_time_us fl__deleted_files_look(struct fl_node *node)
{
    struct fl__file_check *check = &node->snapshot_tasks->file_check;
    if (!check->io) /* Groups that were opened together check at different times. */
        *check = (struct fl__file_check){.io = node->io,
                                         .directory = node->directory,
                                         .get_needed = get_needed,
                                         .on_lost = on_lost,
                                         .context = node,
                                         .due_at = node->now + FL__FILE_CHECK_US / 2 +
                                                   node->boot % FL__FILE_CHECK_US};
    const bool is_idle_group = node->is_group && node->status.last == node->snapshot_tasks->checked_last &&
                               check->suspect.name[0] == '\0';
    const fl_time_us delay_us =
        is_idle_group ? (fl_time_us)node->share.budget->node_count * IDLE_GROUP_US : 0;
    if (node->now < check->due_at || node->now - check->due_at < delay_us)
        return check->due_at == UINT64_MAX ? UINT64_MAX : check->due_at + delay_us;
    node->snapshot_tasks->checked_last = node->status.last;
    return fl__file_check_look(check, node->now);
}

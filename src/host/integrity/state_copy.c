/* state_copy.c - fetches and loads another member's snapshot after a fatal entry: see state_copy.h.
 *
 * Invariant:
 *   CP1  A copy is requested only while the node has stopped at an entry, and it covers that entry. */
#include "host/integrity/state_copy.h"

#include "host/common/module.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/replication/fatal.h"
#include "host/snapshot/fetch.h"

#include <inttypes.h>

struct fl__state_copy {
    fl_index least_index; /* See fl__state_copy_least_index(). Valid while a copy is requested. */
    struct fl__snapshot_fetch fetch;
};

static bool is_requested(const struct fl_node *node)
{
    return fl__machine_state_has(&node->machine_state, FL__REASON_COPY_REQUESTED);
}

fl_index fl__state_copy_least_index(const struct fl_node *node)
{
    return is_requested(node) ? node->state_copy->least_index : 0;
}

static bool helps(const struct fl_node *node, const struct fl__slot *member,
                  const struct fl__snapshot_id *snapshot)
{
    (void)member;
    if (snapshot->index < node->state_copy->least_index)
        return false; /* The node would reach the fatal entry again. */
    if (snapshot->index > node->status.commit)
        return false; /* The node cannot tell yet whether its own log leads to that state. */
    return !fl__node_is_void_at(node, snapshot->index);
}

fl_time_us fl__state_copy_look(struct fl_node *node)
{
    if (!is_requested(node))
        return UINT64_MAX;
    if (node->snapshots.is_on_disk)
        return UINT64_MAX; /* A state on disk has no snapshot file, so on_disk/ gets the copy. */
    if (fl__snapshot_files_newest(node).index >= node->state_copy->least_index) {
        fl__node_discard_state(node);
        return UINT64_MAX;
    }
    if (fl__snapshot_fetch_look(node, &node->state_copy->fetch, helps) == FL__FETCH_TRIED_ALL)
        fl__snapshot_fetch_request_new(node, &node->state_copy->fetch);
    return node->now + node->options.heartbeat_us;
}

int fl__state_copy_start(struct fl_node *node, struct fl_error_report *report)
{
    const fl_index fatal_entry = node->fatal.halt.index;
    const fl_index own_snapshot = fl__snapshot_files_newest(node).index;
    if (!node->snapshots.is_given || !fl__level_has_snapshots(node))
        return fl__report(report, FL_EVERSION, "the cluster takes no snapshots at level 1");
    if (is_requested(node))
        return FL_OK;
    /* The node may have a snapshot that covers the entry, but the operator wants another member's state. */
    node->state_copy->least_index = own_snapshot >= fatal_entry ? own_snapshot + 1 : fatal_entry;
    fl__machine_state_add(&node->machine_state, FL__REASON_COPY_REQUESTED);
    node->state_copy->fetch = (struct fl__snapshot_fetch){0};
    fl__say(&node->log, FL_LOG_WARN, "copies the state of a member that has applied entry %" PRIu64,
            fatal_entry);
    return FL_OK;
}

static void check(const struct fl_node *node)
{
    if (!is_requested(node))
        return;
    fl_assert(node->fatal.halt.index != 0);                             /* CP1 */
    fl_assert(node->state_copy->least_index >= node->fatal.halt.index); /* CP1 */
}

const struct fl__module fl__state_copy_module = {
    .state_offset = offsetof(struct fl_node, state_copy),
    .state_size = sizeof(struct fl__state_copy),
    .check = check,
};

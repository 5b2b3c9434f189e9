/* unreadable_snapshot.c - replaces a snapshot that cannot be read.
 *
 * A node whose log is compacted has no state without a snapshot. If it can read none, snapshot/load.c puts it
 * into the phase FETCHING, and tries again once in an election time-out. Meanwhile these steps follow each
 * other, until an attempt succeeds:
 *
 *   1. If no snapshot has a readable head, the node gets the head of another member's snapshot
 *      (snapshot/missing_terms.c). From then on it votes and follows, because elections depend only on its
 *      log. It leaves the leadership to other members.
 *   2. It gets the damaged chunks from members that have the same snapshot (scrub.c).
 *   3. It gets a whole file: the same snapshot, or a newer one whose last entry it knows to be committed.
 *   4. It asks the leader to have a new snapshot taken, for step 3.
 *
 * Only step 4 needs a leader. The node keeps its log throughout, since that log may hold the only other copy
 * of acknowledged writes. Members tell each other which snapshots they have (compare_states.c).
 *
 * A node that has its state, but finds that a snapshot cannot be transferred, takes step 4 alone. */
#include "host/integrity/unreadable_snapshot.h"

#include "host/common/module.h"
#include "host/integrity/scrub.h"
#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/replication/fatal.h"
#include "host/snapshot/fetch.h"
#include "host/snapshot/load.h"
#include "log/log.h"

#include <stdio.h>

#define PATIENCE_TIMEOUTS 5 /* Election time-outs before step 4. */

struct fl__unreadable_snapshot {
    bool is_reported; /* The node lacks a snapshot, and has said so. */
    /* For the status, which can also be read when the log is closed. */
    fl_index newest;
    bool is_newest_void;
    struct fl__snapshot_fetch fetch;
    fl_time_us step_4_at; /* The earliest time for step 4; 0: the node has not had a leader in step 3 yet. */
};

/* Whether the newest snapshot is intact, but must not be loaded: F3 in replication/fatal.c. */
static bool is_newest_void(const struct fl_node *node)
{
    return fl__node_is_void_at(node, fl__snapshot_files_newest(node).index);
}

void fl__unreadable_snapshot_describe(const struct fl_node *node, char *out, size_t size)
{
    char name[64];
    if (node->unreadable->is_newest_void) {
        (void)snprintf(out, size,
                       "its snapshots hold a skipped entry; it gets a snapshot from another member");
        return;
    }
    fl__snapshot_name(node->unreadable->newest, false, name, sizeof name);
    (void)snprintf(
        out, size,
        "its file %s is damaged or missing; it gets a snapshot from another member. If the cluster has "
        "no other member, put back a copy of that file, or restore a backup",
        name);
}

void fl__unreadable_snapshot_report(struct fl_node *node)
{
    struct fl__unreadable_snapshot *unreadable = node->unreadable;
    if (!fl__machine_state_lacks_snapshot(&node->machine_state)) {
        unreadable->is_reported = false;
        return;
    }
    unreadable->newest = fl__snapshot_files_newest(node).index;
    unreadable->is_newest_void = is_newest_void(node);
    if (unreadable->is_reported)
        return;
    unreadable->is_reported = true;
    unreadable->step_4_at = 0;
    unreadable->fetch = (struct fl__snapshot_fetch){0};
    if (node->is_failed || is_newest_void(node))
        return; /* A failed node has given its own reason, and a void snapshot is no damage of the disk. */
    char text[sizeof node->damage];
    const struct fl_node_event event = {.kind = FL_NODE_DAMAGED, .index = unreadable->newest};
    fl__unreadable_snapshot_describe(node, text, sizeof text);
    fl__tell(node, FL_LOG_ERROR, &event, "has no usable snapshot: %s", text);
}

static bool helps(const struct fl_node *node, const struct fl__slot *member,
                  const struct fl__snapshot_id *snapshot)
{
    (void)member;
    if (snapshot->index < fl__wal_compacted(node->wal))
        return false; /* This node's log no longer has the entries after that snapshot. */
    if (fl__node_is_void_at(node, snapshot->index))
        return false;
    if (!node->raft)
        return true; /* Step 1 needs only the terms of the compacted entries, which that head has. */
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    if (fl__snapshot_is_same(snapshot, &kept[0]) || fl__snapshot_is_same(snapshot, &kept[1]))
        return true; /* The file replaces this node's damaged copy. */
    /* The log records no snapshot below its newest one. Beyond the commit index, the node cannot tell yet
     * whether its own log leads to that state. */
    return snapshot->index > kept[0].index && snapshot->index <= node->status.commit;
}

/* Whether the node is at step 1, 3 or 4. */
static bool needs_fetch(const struct fl_node *node)
{
    if (fl__load_is_busy(node))
        return false; /* This attempt may succeed. */
    if (node->snapshots.installed.index > 0)
        return false; /* The leader's snapshot is replacing the log. */
    if (!node->raft)
        return node->found.lacks_terms;
    /* Step 2 cannot help a void snapshot. The file of a state on disk is only a head, and has no chunks. */
    if (is_newest_void(node) || node->snapshots.is_on_disk)
        return true;
    return fl__scrub_cannot_repair(node);
}

/* A new snapshot costs every member a save, so the node first waits for what comes by itself. A node that has
 * just returned may be about to get the leader's offer, or to learn that a member's snapshot is committed. */
static bool is_out_of_patience(struct fl_node *node)
{
    struct fl__unreadable_snapshot *unreadable = node->unreadable;
    if (!node->raft || !node->status.has_leader)
        return false;
    if (unreadable->step_4_at == 0)
        unreadable->step_4_at = node->now + PATIENCE_TIMEOUTS * node->options.election_timeout_us;
    return node->now >= unreadable->step_4_at;
}

fl_time_us fl__unreadable_snapshot_look(struct fl_node *node)
{
    struct fl__unreadable_snapshot *unreadable = node->unreadable;
    fl__unreadable_snapshot_report(node);
    if (node->snapshots.wants_new_snapshot) {
        node->snapshots.wants_new_snapshot = false;           /* The next failed transfer asks again. */
        node->snapshots.owes_copy = node->options.is_witness; /* A witness saves nothing at the marker. */
        fl__snapshot_fetch_request_new(node, &unreadable->fetch);
    }
    if (!fl__machine_state_lacks_snapshot(&node->machine_state) || !needs_fetch(node))
        return UINT64_MAX;
    const bool may_request = is_out_of_patience(node);
    if (fl__snapshot_fetch_look(node, &unreadable->fetch, helps) == FL__FETCH_TRIED_ALL && may_request)
        fl__snapshot_fetch_request_new(node, &unreadable->fetch);
    return node->now + node->options.heartbeat_us;
}

const struct fl__module fl__unreadable_snapshot_module = {
    .state_offset = offsetof(struct fl_node, unreadable),
    .state_size = sizeof(struct fl__unreadable_snapshot),
};

/* calls.c - the calls into a core whose time raft.h leaves to the host: when it takes the work, and when it
 * reports on its disk and its links. A scenario names each by the verb in fl_world_calls. */
#include "scenario_internal.h"

static void defer(struct fl_world *world, uint32_t n, uint64_t unused)
{
    (void)unused;
    world->nodes[n].defers_work = true;
}

static void drain(struct fl_world *world, uint32_t n, uint64_t unused)
{
    (void)unused;
    world->nodes[n].defers_work = false;
}

static void hear(struct fl_world *world, uint32_t n, uint64_t peer)
{
    fl_raft_hear(world->nodes[n].raft, fl_world_clock(world, n), world->nodes[peer].id);
}

static void report_moving(struct fl_world *world, uint32_t n, uint64_t peer)
{
    fl_raft_moving(world->nodes[n].raft, fl_world_clock(world, n), world->nodes[peer].id);
}

static void yield(struct fl_world *world, uint32_t n, uint64_t yields)
{
    fl_raft_yield(world->nodes[n].raft, fl_world_clock(world, n), yields != 0);
}

static void find_configuration(struct fl_world *world, uint32_t n, uint64_t unused)
{
    struct fl_world_node *node = &world->nodes[n];
    (void)unused;
    const struct fl_members members = fl__members_newest(world, n, &node->log, node->kept.damaged);
    if (fl__members_is_hidden(node, members.index))
        fl_raft_found(node->raft, fl_world_clock(world, n), &members);
    node->unread = 0;
    fl__judge_members(world, n);
}

/* The disk and the memory differ in their damage while a truncation waits for the disk. */
static void damage(struct fl_world *world, uint32_t n, fl_index first)
{
    struct fl_world_node *node = &world->nodes[n];
    const bool is_stored = first > node->kept.snapshot && first <= fl_world_status(world, n).synced &&
                           node->kept.damaged == node->disk.kept.damaged;
    if (first != 0 && !is_stored)
        return;
    find_configuration(world, n, 0);
    node->kept.damaged = node->disk.kept.damaged = first;
    fl_raft_damaged(node->raft, fl_world_clock(world, n), first);
}

static void compact_early(struct fl_world *world, uint32_t n, fl_index index)
{
    if (world->nodes[n].kept.damaged == 0)
        (void)fl__snapshot_compact(world, n, index, world->nodes[n].applied);
}

const struct fl_world_call fl_world_calls[FL_CALLS] = {
    [FL_CALL_DEFER] = {"defer", FL_ARGUMENT_NONE, defer},
    [FL_CALL_TAKE] = {"take", FL_ARGUMENT_NUMBER, fl__world_take},
    [FL_CALL_DRAIN] = {"drain", FL_ARGUMENT_NONE, drain},
    [FL_CALL_SYNC_VOTE] = {"sync-vote", FL_ARGUMENT_NUMBER, fl__disk_sync_votes},
    [FL_CALL_SYNC_AGAIN] = {"sync-again", FL_ARGUMENT_NUMBER, fl__disk_confirm_again},
    [FL_CALL_HEAR] = {"hear", FL_ARGUMENT_NODE, hear},
    [FL_CALL_MOVING] = {"moving", FL_ARGUMENT_NODE, report_moving},
    [FL_CALL_YIELD] = {"yield", FL_ARGUMENT_NUMBER, yield},
    [FL_CALL_DAMAGE] = {"damage", FL_ARGUMENT_NUMBER, damage},
    [FL_CALL_FIND] = {"find", FL_ARGUMENT_NONE, find_configuration},
    [FL_CALL_COMPACT_EARLY] = {"compact-early", FL_ARGUMENT_NUMBER, compact_early},
};

void fl_world_call(struct fl_world *world, uint32_t node, enum fl_call_kind kind, uint64_t argument)
{
    if (!fl__world_is_usable(world, node) || !fl__world_begin(world))
        return;
    fl_world_calls[kind].make(world, node, argument);
    fl__world_look(world, node);
    fl__world_drain(world, node);
}

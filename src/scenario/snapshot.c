/* snapshot.c - payloads that are gone, and snapshots in their place.
 *
 * A host takes a snapshot of what it has applied, and then gives up payloads that it covers. What an offer
 * leads to in the end, the sender's newest snapshot, travels with it, and waits here until it is whole and
 * durable: on a fast disk at once, on a slow one until somebody says so, and a crash loses it. The disk notes
 * a snapshot once its log holds the snapshot's last entry, or is replaced by it. */
#include "scenario_internal.h"

/* The snapshot up to `index` has what could not be read up to there. */
static void mend(struct fl_world_kept *kept, fl_index index, fl_index last)
{
    if (kept->damaged == 0 || kept->damaged > index)
        return;
    kept->damaged = index < last ? index + 1 : 0;
    kept->compacted = fl__higher(kept->compacted, index);
}

void fl__snapshot_note(struct fl_world_node *node)
{
    struct fl_world_kept *noted = &node->disk.kept;
    const struct fl_world_log *log = &node->disk.log;
    fl_index index = node->kept.snapshot;
    if (index == 0 || fl__chain_at(log, index) != fl__chain_at(&node->log, index))
        return;
    noted->snapshot = index;
    noted->compacted = fl__higher(noted->compacted, node->kept.compacted);
    mend(noted, index, log->last);
}

bool fl__snapshot_compact(struct fl_world *world, uint32_t n, fl_index index, fl_index here)
{
    struct fl_world_node *node = &world->nodes[n];
    fl_index snapshot = fl__higher(node->disk.kept.snapshot, here);
    index = fl__lower(index, snapshot);
    if (index <= node->kept.compacted)
        return false;
    node->kept.snapshot = fl__higher(node->kept.snapshot, snapshot);
    node->kept.compacted = index;
    fl__snapshot_note(node);
    fl__judge_kept(world, n);
    fl_raft_compacted(node->raft, index);
    fl__world_emit(world,
                   (struct fl_event){
                       .type = FL_EVENT_COMPACTED, .node = n, .index = index, .other = node->kept.snapshot});
    fl__world_look(world, n);
    fl__world_drain(world, n);
    return true;
}

bool fl_world_compact(struct fl_world *world, uint32_t n, fl_index index)
{
    if (!fl__world_is_usable(world, n) || !fl__world_begin(world))
        return false;
    const fl_index here = fl__lower(world->nodes[n].applied, fl_world_status(world, n).durable);
    return fl__snapshot_compact(world, n, index, here);
}

/* The log is the snapshot's alone. Returns the first entry that conflicted with it; 0: none did. */
static fl_index replace_log(struct fl_world *world, struct fl_world_node *node, uint32_t n)
{
    const struct fl_world_log before = node->log;
    fl_index fork = fl__chain_fork(&before, &node->offered), index = node->offered.last;
    if (fork < before.last) {
        fl__judge_cutting(world, n, fork + 1);
        fl__world_emit(world,
                       (struct fl_event){
                           .type = FL_EVENT_TRUNCATED, .node = n, .index = fork + 1, .other = before.last});
    }
    node->log = node->offered;
    node->offered = before;
    node->installed = index;
    node->kept = (struct fl_world_kept){.compacted = index, .snapshot = index};
    fl__judge_appended(world, n, fork + 1);
    fl__judge_members(world, n);
    return fork < before.last ? fork + 1 : 0;
}

static int install(struct fl_world *world, uint32_t n, bool *replaced)
{
    struct fl_world_node *node = &world->nodes[n];
    const struct fl_world_log *log = &node->offered;
    struct fl_snapshot snapshot = {.index = log->last,
                                   .term = fl__chain_term(log, log->last),
                                   .members = fl__members_newest(world, n, log, log->last)};
    struct fl_run *runs = fl__chain_runs(world, log, log->last, &snapshot.run_count);
    if (!runs)
        return FL_ENOMEM;
    snapshot.runs = runs;
    int result = fl_raft_install(node->raft, fl_world_clock(world, n), &snapshot, replaced);
    fl__world_release(world, runs);
    return result;
}

bool fl_world_install(struct fl_world *world, uint32_t n)
{
    struct fl_world_node *node = &world->nodes[n];
    if (!fl__world_is_usable(world, n) || node->offered.last == 0 || !fl__world_begin(world))
        return false;
    const struct fl_status before = fl_world_status(world, n);
    fl_index index = node->offered.last, cut = 0;
    bool replaced;
    int result = install(world, n, &replaced);
    if (result == FL_OK && replaced) {
        cut = replace_log(world, node, n);
    } else if (result == FL_OK) {
        node->kept.snapshot = fl__higher(node->kept.snapshot, index);
        mend(&node->kept, index, node->log.last);
        fl__snapshot_note(node);
    }
    node->offered.last = 0;
    if (world->error != FL_OK)
        return false;
    fl__judge_installed(world, n, index, result, &before);
    if (result == FL_OK)
        fl__world_emit(
            world, (struct fl_event){.type = FL_EVENT_INSTALLED, .node = n, .index = index, .other = cut});
    fl__world_look(world, n);
    fl__world_drain(world, n);
    return true;
}

void fl__snapshot_offer(struct fl_world *world, uint32_t n, const struct fl_packet *packet)
{
    struct fl_world_node *node = &world->nodes[n];
    fl_index commit = fl_world_status(world, n).commit;
    if (packet->message.last <= commit || node->offered.last > commit)
        return; /* Nothing new; or another one is on its way, and ends first. */
    const struct fl_world_log log = {.entries = packet->entries, .last = packet->message.last};
    fl__chain_copy(world, &node->offered, &log);
    if (!node->disk.by_hand)
        (void)fl_world_install(world, n);
}

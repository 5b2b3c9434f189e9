/* on_witness.c - follows the release record, and fetches each base: see on_witness.h. */
#include "host/release/on_witness.h"

#include "host/node/snapshot_files.h"
#include "host/release/mode.h"
#include "host/release/reports.h"
#include "host/release/standby.h"
#include "host/release/switch.h"

void fl__on_witness_follow(struct fl_node *node, fl_index commit)
{
    struct fl__release_state *release = &node->release;
    const struct fl__release_record *record = &fl__committed_roster(node, commit)->release;
    if (record->index > release->record.index) {
        release->record = *record;
        release->tasks->adopted_at = node->now;
        release->tasks->next_at = 0;
    }
    /* A load would find only void files, and would report them as damage. So it waits for the base. */
    const enum fl__next_load next_load = fl__standby_lacks_base(node) ? FL__LOAD_POSTPONED : FL__LOAD_NEWEST;
    if (release->next_load == FL__LOAD_POSTPONED && next_load != FL__LOAD_POSTPONED)
        fl__node_wake(node);
    release->next_load = next_load;
}

/* Whether this snapshot is the base of the next release, as far as the reports tell. */
static bool is_next_base(const struct fl_node *node, const struct fl__snapshot_id *snapshot)
{
    const struct fl__release_census census = fl__switch_take_census(node);
    return fl__switch_has_chosen_base(&census) && snapshot->index == census.base;
}

static bool helps(const struct fl_node *node, const struct fl__slot *member,
                  const struct fl__snapshot_id *snapshot)
{
    if (snapshot->index <= fl__snapshot_files_newest(node).index)
        return false; /* The log records no snapshot below its newest one. */
    if (snapshot->index > node->status.commit || snapshot->index > node->status.synced)
        return false; /* The log on this node's disk does not lead to that state yet. */
    const struct fl__release_report *report = fl__reports_of_slot(node, member);
    if (!report || !fl__snapshot_is_same(&report->snapshot, snapshot))
        return false; /* Only the snapshot in a member's report is known to belong to the present release. */
    return fl__standby_lacks_base(node) || is_next_base(node, snapshot);
}

void fl__on_witness_look(struct fl_node *node)
{
    struct fl__release_tasks *tasks = node->release.tasks;
    fl__on_witness_follow(node, node->status.commit);
    const bool wants_base =
        fl__release_record_is_closed(&node->release.record) || fl__standby_lacks_base(node);
    if (wants_base)
        (void)fl__snapshot_fetch_look(node, &tasks->fetch, helps);
    else if (node->now < tasks->next_at)
        return; /* No report has come, and the record is the same. */
    fl__switch_look(node);
    tasks->next_at = node->now + node->options.heartbeat_us;
}

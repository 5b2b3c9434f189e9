/* skip.c - the ways past a fatal entry, which an operator chooses among: fl_node_skip().
 *
 * Trying again and copying another member's state concern one node, and change nothing that the cluster has
 * agreed on. Skipping does, so the leader puts it into the log; replication/fatal.c follows it from there. */
#include "host/snapshot/skip.h"

#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/node/sync_time.h"
#include "host/replication/crashes.h"
#include "host/replication/fatal.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/request.h"

#include <inttypes.h>

/* ------------------------------------------------------------------------------------------------ copying */

/* The newest snapshot of that member, if it would bring this node past the entry; else NULL. */
static const struct fl__snapshot_id *find_snapshot(const struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl__snapshot_id *found = NULL;
    for (uint32_t k = 0; slot->used && slot->is_up && k < FL__NOTED_MAX; k++) {
        const struct fl__snapshot_id *one = &slot->replica->comparison.noted.list[k];
        if (one->index >= node->fatal.copies_from && one->index <= node->status.commit &&
            !fl__fatal_is_void(node, one->index) && (!found || one->index > found->index))
            found = one;
    }
    return found;
}

/* Each attempt begins with another member: one may have a damaged file. */
static void attempt(struct fl_node *node)
{
    struct fl__fatal *fatal = &node->fatal;
    const uint32_t count = node->transport.slot_count;
    for (uint32_t k = 0; k < count; k++) {
        struct fl__slot *slot = &node->transport.slots[(fatal->attempts + k) % count];
        const struct fl__snapshot_id *snapshot = find_snapshot(node, slot);
        if (!snapshot)
            continue;
        fatal->attempts++;
        fatal->next_at = node->now + node->options.election_timeout_us;
        fl__snapshot_receive_for_repair(node, slot, snapshot);
        if (fatal->attempts <= count)
            return;
        break;
    }
    fl__snapshot_request_repeat(node, &fatal->request_at);
}

/* Members with a void state need a snapshot after the skip, and so do new members and backups. */
static void maybe_ask_for_snapshot(struct fl_node *node)
{
    const fl_index decided = fl__roster_skip_decided(&node->roster, node->applier.applied);
    if (decided <= node->fatal.requested_for || node->status.role != FL_LEADER ||
        node->applier.applied < node->status.commit)
        return;
    node->fatal.requested_for = decided;
    if (fl__snapshot_files_newest(node).index < decided && node->snapshots.marker < decided)
        fl__snapshot_request_make(node);
}

fl_time_us fl__skip_look(struct fl_node *node)
{
    struct fl__fatal *fatal = &node->fatal;
    maybe_ask_for_snapshot(node);
    if (fatal->copies_from == 0 || node->snapshots.is_on_disk || fl__snapshot_receive_is_busy(node) ||
        node->snapshots.is_noting)
        return UINT64_MAX;
    if (fl__snapshot_files_newest(node).index >= fatal->copies_from) {
        fl__fatal_reload(node);
        return UINT64_MAX;
    }
    if (node->now >= fatal->next_at)
        attempt(node);
    return node->now + node->options.heartbeat_us;
}

static int copy(struct fl_node *node, struct fl_error_report *report)
{
    struct fl__fatal *fatal = &node->fatal;
    const fl_index newest = fl__snapshot_files_newest(node).index;
    if (!node->snapshots.is_given || fl__node_level(node) < FL__LEVEL_SNAPSHOTS)
        return fl__report(report, FL_EVERSION, "the cluster takes no snapshots before level %u",
                          FL__LEVEL_SNAPSHOTS);
    if (fatal->copies_from == 0) {
        fatal->copies_from = newest >= fatal->halt.index ? newest + 1 : fatal->halt.index;
        fatal->attempts = 0;
        fatal->next_at = fatal->request_at = 0;
        fl__say(&node->log, FL_LOG_WARN, "copies the state of a member that has applied entry %" PRIu64,
                fatal->halt.index);
    }
    return FL_OK;
}

static int accept_results(struct fl_node *node, struct fl_error_report *report)
{
    if (!node->machine_report.has_stopped)
        return fl__report(report, FL_EINVAL, "%s has not stopped because its results differ",
                          node->identity.name);
    fl__agreement_merge(&node->fatal.crashes->agreement,
                        &(struct fl__agreement){.accepted = node->status.last});
    fl__say(&node->log, FL_LOG_WARN, "accepts other results than callers got, up to entry %" PRIu64,
            node->status.last);
    fl__fatal_reload(node);
    fl__fatal_look(node);
    return FL_OK;
}

/* ----------------------------------------------------------------------------------------------- skipping */

/* What the members report about the entry. Each name is one member in that condition, or NULL. */
struct census {
    bool has_stopped_there; /* Some member has stopped at exactly this entry. */
    bool is_tick;           /* The entry is no command, or skipped already, so a skip would not help. */
    const char *applied, *away, *repairing, *old, *running;
};

/* A member that awaits a repair counts like one that is away: its repair may need a snapshot from after this
 * entry. */
static void count(struct census *census, fl_index index, const char *name, const struct fl__peer_state *state)
{
    const struct fl__halt *halt = &state->halt;
    if (halt->index == 0 && state->awaits_repair)
        census->repairing = name;
    else if (halt->index == 0 || halt->index > index)
        census->running = name;
    if (halt->index != index)
        return;
    census->has_stopped_there = true;
    census->is_tick |= halt->is_tick;
    if (halt->was_applied)
        census->applied = name;
}

/* A standby of an open release will not run the entry. So it matters only whether it has run it before. */
static struct fl__peer_standby find_standby(struct fl_node *node, fl_id id, fl_index index)
{
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    const struct fl__peer_standby none = {0};
    if (node->release.record.closed != 0)
        return none;
    if (id != node->identity.incarnation)
        return slot && slot->is_up && slot->state.halt.index == 0 ? slot->replica->standby : none;
    return (struct fl__peer_standby){
        .is_set = node->release.mode == FL__RELEASE_STANDS_BY && node->transport.state.halt.index == 0,
        .reached = fl__crashes_may_have_applied(node->fatal.crashes, index) ? index : 0};
}

static struct census take_census(struct fl_node *node, fl_index index, bool is_forced)
{
    struct census census = {0};
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl_node_member *member = &node->roster.members[k];
        const struct fl__slot *slot = fl__transport_slot(&node->transport, member->id);
        const uint32_t level = fl__level_of(node, member->id);
        const bool is_self = member->id == node->identity.incarnation, is_up = slot && slot->is_up;
        if (level != 0 && level < FL__LEVEL_SKIPS && (is_self || is_up || !is_forced))
            census.old = member->name;
        const struct fl__peer_standby standby = find_standby(node, member->id, index);
        if (standby.is_set)
            census.applied = standby.reached >= index ? member->name : census.applied;
        else if (is_self)
            count(&census, index, member->name, &node->transport.state);
        else if (!is_up)
            census.away = member->name;
        else if (slot->state.takes_part)
            count(&census, index, member->name, &slot->state);
        else /* It has only just started. */
            census.running = member->name;
    }
    return census;
}

static int check_skip(struct fl_node *node, fl_index index, bool is_forced, struct fl_error_report *report)
{
    const struct census census = take_census(node, index, is_forced);
    if (!census.has_stopped_there)
        return fl__report(report, FL_EINVAL, "no member has stopped at entry %" PRIu64, index);
    if (census.old)
        return fl__report(report, FL_EVERSION,
                          "%s runs an older version, which cannot skip an entry; start it with this version",
                          census.old);
    if (census.running)
        return fl__report(report, FL_EREFUSED,
                          "%s has not stopped at entry %" PRIu64 ": it has applied it, or may still do so",
                          census.running, index);
    if (census.is_tick)
        return fl__report(report, FL_EINVAL, "entry %" PRIu64 " holds no command that could be left out",
                          index);
    if (census.applied && !is_forced)
        return fl__report(report, FL_EREFUSED,
                          "%s may have applied entry %" PRIu64 " before, so its client may have got a reply",
                          census.applied, index);
    if ((census.away || census.repairing) && !is_forced)
        return fl__report(report, FL_EREFUSED, "%s is %s, and may have applied entry %" PRIu64,
                          census.away ? census.away : census.repairing,
                          census.away ? "not connected" : "out of service", index);
    if (node->roster.skip_count == FL__SKIPS_MAX)
        return fl__report(report, FL_EFULL, "the cluster has skipped %u entries, and can skip no more",
                          FL__SKIPS_MAX);
    return FL_OK;
}

static int skip(struct fl_node *node, fl_index index, bool is_forced, struct fl_error_report *report)
{
    const bool is_listed = fl__roster_skip_of(&node->roster, index) != NULL;
    if (node->status.role != FL_LEADER)
        return fl__report(report, FL_ENOTLEADER, "%s does not lead", node->identity.name);
    if (is_listed && !(node->fatal.halt.index == index && node->fatal.halt.is_tick))
        return FL_OK;
    fl__fatal_look(node); /* Updates this node's own state for the census. */
    const int result = check_skip(node, index, is_forced, report);
    if (result != FL_OK)
        return result;
    struct fl__roster *next = &node->scratch->appended;
    *next = node->roster;
    next->skips[next->skip_count++] = (struct fl__skip){.index = index, .decided = node->status.last + 1};
    if (fl__level_append(node, next, FL__LEVEL_SKIPS) != FL_OK)
        return fl__report(report, FL_EBUSY, "%s %s", node->identity.name,
                          !node->status.leader_ready     ? "has only just become leader"
                          : node->status.is_transferring ? "is transferring its leadership"
                                                         : "waits until its last entries are committed");
    return FL_OK;
}

int fl_node_skip(struct fl_node *node, fl_index index, enum fl_skip how, struct fl_error_report *report)
{
    fl_require_arguments(node);
    report = report ? report : &(struct fl_error_report){0};
    fl__thread_check(node->io, __func__);
    *report = (struct fl_error_report){.error = FL_OK};
    if (node->is_closing)
        return fl__report(report, FL_ESTOPPED, "%s", fl_error_text(FL_ESTOPPED));
    if (node->is_failed)
        return fl__report(report, FL_EDAMAGED, "%s", node->damage);
    if (index == 0 || how < FL_SKIP_RETRY || how > FL_SKIP_ACCEPT)
        return fl__report(report, FL_EINVAL, "%s", fl_error_text(FL_EINVAL));
    fl__node_now(node);
    fl__node_wake(node);
    if (how == FL_SKIP_EVERYWHERE || how == FL_SKIP_FORCED)
        return skip(node, index, how == FL_SKIP_FORCED, report);
    if (how == FL_SKIP_ACCEPT && index == node->machine_report.cut_at) {
        node->machine_report.is_cut_accepted = true;
        fl__say(&node->log, FL_LOG_WARN,
                "accepts that the next release runs the writes from entry %" PRIu64 " again", index);
        return FL_OK;
    }
    if (node->fatal.halt.index != index)
        return fl__report(report, FL_EINVAL, "%s has not stopped at entry %" PRIu64, node->identity.name,
                          index);
    if (how == FL_SKIP_COPY)
        return copy(node, report);
    if (how == FL_SKIP_ACCEPT)
        return accept_results(node, report);
    fl__say(&node->log, FL_LOG_WARN, "tries entry %" PRIu64 " again", index);
    fl__crashes_allow_one(node->fatal.crashes, index);
    fl__fatal_go_on(node);
    fl__fatal_look(node); /* The leader must not go on counting it as stopped. */
    return FL_OK;
}

/* skip_check.c - collects what the members report about an entry, and judges it: see skip_check.h. */
#include "host/integrity/skip_check.h"

#include "host/node/host.h"
#include "host/node/level.h"
#include "host/replication/crashes.h"

#include <inttypes.h>

struct reports {
    bool is_stopped_at_entry; /* At least one member has stopped at exactly this entry. */
    bool has_no_command;      /* That member found no command there, or the entry is skipped already. */
    /* Each is the name of one member in that condition, or NULL. */
    const char *running;           /* It has applied the entry, or may still do so. */
    const char *applied;           /* It may have applied the entry in an earlier process. */
    const char *repairing;         /* It awaits a repair, which may need a snapshot from after the entry. */
    const char *disconnected;      /* Nothing is known about it. */
    const char *without_snapshots; /* It cannot leave level 1, which has no skips. */
};

/* Adds the report of a member that takes part. */
static void add_report(struct reports *reports, fl_index index, const char *name,
                       const struct fl__peer_state *state)
{
    const struct fl__halt *halt = &state->halt;
    const bool has_stopped = halt->index != 0;
    if (!has_stopped && state->awaits_repair) {
        reports->repairing = name;
        return;
    }
    if (!has_stopped || halt->index > index) {
        reports->running = name;
        return;
    }
    if (halt->index < index)
        return; /* The member has stopped before the entry, so it is no obstacle. */
    reports->is_stopped_at_entry = true;
    if (halt->is_tick)
        reports->has_no_command = true;
    if (halt->was_applied)
        reports->applied = name;
}

/* A standby has another build than the open release, and will not apply the entry. So it matters only whether
 * it has applied the entry before. `is_set` is false for any other member, and for a standby that has
 * stopped: that one is judged by its halt. */
static struct fl__peer_standby find_standby(struct fl_node *node, fl_id id, fl_index index)
{
    const struct fl__peer_standby none = {0};
    if (node->release.record.closed != 0)
        return none; /* No release is open, so the build of a standby may be the next to apply entries. */
    if (id == node->identity.incarnation) {
        const bool has_stopped = node->transport.state.halt.index != 0;
        return (struct fl__peer_standby){
            .is_set = node->release.mode == FL__RELEASE_STANDS_BY && !has_stopped,
            .reached = fl__crashes_may_have_applied(node->fatal.crashes, index) ? index : 0};
    }
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    if (!slot || !slot->is_up || slot->state.halt.index != 0)
        return none;
    return slot->replica->standby;
}

static struct reports collect_reports(struct fl_node *node, fl_index index, bool is_forced)
{
    struct reports reports = {0};
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl_node_member *member = &node->roster.members[k];
        if (member->is_witness)
            continue;
        const struct fl__slot *slot = fl__transport_slot(&node->transport, member->id);
        const bool is_self = member->id == node->identity.incarnation;
        const bool is_connected = is_self || (slot && slot->is_up);

        /* Force overrides a member that is not connected, whichever program that member ran last. */
        const bool lacks_snapshots = fl__level_of(node, member->id) == FL__LEVEL_FIRST;
        if (lacks_snapshots && (is_connected || !is_forced))
            reports.without_snapshots = member->name;

        const struct fl__peer_standby standby = find_standby(node, member->id, index);
        if (standby.is_set) {
            if (standby.reached >= index)
                reports.applied = member->name;
        } else if (is_self) {
            add_report(&reports, index, member->name, &node->transport.state);
        } else if (!is_connected) {
            reports.disconnected = member->name;
        } else if (slot->state.takes_part) {
            add_report(&reports, index, member->name, &slot->state);
        } else { /* The member has only just started, and may go on to apply the entry. */
            reports.running = member->name;
        }
    }
    return reports;
}

/* The refusals that an operator can override. Each names a member that may have applied the entry. */
static int check_doubts(const struct reports *reports, fl_index index, struct fl_error_report *report)
{
    if (reports->applied)
        return fl__report(report, FL_EREFUSED,
                          "%s may have applied entry %" PRIu64 " before, so its client may have got a reply",
                          reports->applied, index);
    if (reports->disconnected)
        return fl__report(report, FL_EREFUSED, "%s is not connected, and may have applied entry %" PRIu64,
                          reports->disconnected, index);
    if (reports->repairing)
        return fl__report(report, FL_EREFUSED, "%s is out of service, and may have applied entry %" PRIu64,
                          reports->repairing, index);
    return FL_OK;
}

int fl__skip_check(struct fl_node *node, fl_index index, bool is_forced, struct fl_error_report *report)
{
    const struct reports reports = collect_reports(node, index, is_forced);
    if (!reports.is_stopped_at_entry)
        return fl__report(report, FL_EINVAL, "no member has stopped at entry %" PRIu64, index);
    if (reports.without_snapshots)
        return fl__report(
            report, FL_EVERSION,
            "the state machine of %s has no snapshots, which a skip needs; give it the functions of struct fl_snapshots",
            reports.without_snapshots);
    if (reports.running)
        return fl__report(report, FL_EREFUSED,
                          "%s has not stopped at entry %" PRIu64 ": it has applied it, or may still do so",
                          reports.running, index);
    if (reports.has_no_command)
        return fl__report(report, FL_EINVAL, "entry %" PRIu64 " holds no command that could be left out",
                          index);
    const int result = is_forced ? FL_OK : check_doubts(&reports, index, report);
    if (result != FL_OK)
        return result;
    if (node->roster.skip_count == FL__SKIPS_MAX)
        return fl__report(report, FL_EFULL, "the cluster has skipped %u entries, and can skip no more",
                          FL__SKIPS_MAX);
    return FL_OK;
}

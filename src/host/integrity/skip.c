/* skip.c - checks an operator's request to get past a fatal entry, and carries it out: see skip.h. */
#include "host/integrity/skip.h"

#include "host/common/thread_check.h"
#include "host/integrity/skip_check.h"
#include "host/integrity/state_copy.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/peer_state.h"
#include "host/node/snapshot_files.h"
#include "host/replication/crashes.h"
#include "host/replication/fatal.h"
#include "host/snapshot/marker_request.h"

#include <inttypes.h>

/* FL_SKIP_RETRY. */
static int retry(struct fl_node *node, fl_index index)
{
    fl__say(&node->log, FL_LOG_WARN, "tries entry %" PRIu64 " again", index);
    fl__crashes_allow_one(node->fatal.crashes, index);
    fl__fatal_go_on(node);
    fl__fatal_look(node);
    return FL_OK;
}

/* FL_SKIP_ACCEPT on a member that has stopped because its results differ. The acceptance covers the whole
 * log, because the changed program may differ at each later entry too. The member rebuilds its state, as it
 * has stopped only after it had applied the entry. */
static int accept_results(struct fl_node *node, struct fl_error_report *report)
{
    if (!node->machine_report.has_stopped)
        return fl__report(report, FL_EINVAL, "%s has not stopped because its results differ",
                          node->identity.name);
    fl__agreement_merge(&node->fatal.crashes->agreement,
                        &(struct fl__agreement){.accepted = node->status.last});
    fl__say(&node->log, FL_LOG_WARN, "accepts other results than callers got, up to entry %" PRIu64,
            node->status.last);
    fl__node_discard_state(node);
    fl__fatal_look(node);
    return FL_OK;
}

/* FL_SKIP_ACCEPT while a switch of releases waits for an operator, because no checkpoint has the writes from
 * this entry on. The switch takes the flag in its next turn: see release/release.h. */
static int accept_rerun(struct fl_node *node, fl_index index)
{
    node->machine_report.is_cut_accepted = true;
    fl__say(&node->log, FL_LOG_WARN,
            "accepts that the next release runs the writes from entry %" PRIu64 " again", index);
    return FL_OK;
}

/* Why the leader cannot append a configuration now. */
static const char *describe_delay(const struct fl_node *node)
{
    if (!node->status.leader_ready)
        return "has only just become leader";
    if (node->status.is_transferring)
        return "is transferring its leadership";
    return "waits until its last entries are committed";
}

/* FL_SKIP_EVERYWHERE and FL_SKIP_FORCED. The skip takes effect when its configuration is committed. */
static int skip_everywhere(struct fl_node *node, fl_index index, bool is_forced,
                           struct fl_error_report *report)
{
    const bool is_listed = fl__roster_skip_of(&node->roster, index) != NULL;
    if (node->status.role != FL_LEADER)
        return fl__report(report, FL_ENOTLEADER, "%s does not lead", node->identity.name);
    /* A repeated request succeeds, unless the entry has stopped this node as a tick, without its command. */
    const bool is_still_fatal = node->fatal.halt.index == index && node->fatal.halt.is_tick;
    if (is_listed && !is_still_fatal)
        return FL_OK;
    fl__fatal_look(node);
    fl__peer_state_send_changes(node); /* The check reads this node's own state, which must be current. */
    const int result = fl__skip_check(node, index, is_forced, report);
    if (result != FL_OK)
        return result;
    struct fl__roster *next = &node->scratch->appended;
    *next = node->roster;
    next->skips[next->skip_count++] = (struct fl__skip){.index = index, .decided = node->status.last + 1};
    if (fl__level_append(node, next) != FL_OK)
        return fl__report(report, FL_EBUSY, "%s %s", node->identity.name, describe_delay(node));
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
        return skip_everywhere(node, index, how == FL_SKIP_FORCED, report);
    if (how == FL_SKIP_ACCEPT && index == node->machine_report.cut_at)
        return accept_rerun(node, index);
    /* The other ways concern only this node, which must have stopped at that entry. */
    if (node->fatal.halt.index != index)
        return fl__report(report, FL_EINVAL, "%s has not stopped at entry %" PRIu64, node->identity.name,
                          index);
    if (how == FL_SKIP_COPY)
        return fl__state_copy_start(node, report);
    return how == FL_SKIP_ACCEPT ? accept_results(node, report) : retry(node, index);
}

/* Earlier snapshots may hold the skipped command's effect. Members whose state holds it too need a
 * snapshot from after the skip, and so do new members and backups. */
void fl__skip_look(struct fl_node *node)
{
    const fl_index newest_skip = fl__roster_skip_decided(&node->roster, node->applier.applied);
    if (newest_skip <= node->fatal.requested_for || node->status.role != FL_LEADER)
        return;
    if (node->applier.applied < node->status.commit)
        return; /* The entries that remain to be applied may have a marker already. */
    node->fatal.requested_for = newest_skip;
    const bool has_snapshot = fl__snapshot_files_newest(node).index >= newest_skip;
    const bool has_marker = node->snapshots.marker >= newest_skip;
    if (!has_snapshot && !has_marker)
        fl__marker_request_make(node);
}

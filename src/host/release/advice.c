/* advice.c - the texts about a member's build: see advice.h. */
#include "host/release/advice.h"

#include "host/release/reports.h"
#include "host/release/switch.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static enum fl__awaited find_awaited(const struct fl_node *node, struct fl__release_census *census)
{
    const struct fl__release_state *release = &node->release;
    if (release->mode != FL__RELEASE_STANDS_BY)
        return release->mode == FL__RELEASE_UNADMITTED ? FL__AWAITS_ADMISSION : FL__AWAITS_NOTHING;
    if (release->tasks->own.flags & FL__REPORT_CANNOT_LOAD)
        return FL__AWAITS_LOAD;
    if (release->record.closed == 0)
        return release->write_limit == UINT64_MAX ||
                       fl__reports_have_majority(node, release->tasks->build.id, 0, FL__REPORT_CANNOT_LOAD)
                   ? FL__AWAITS_STATE
                   : FL__AWAITS_MAJORITY;
    *census = fl__switch_take_census(node);
    const bool is_stuck = census->covered != 0 && census->is_settled && !census->is_complete;
    return is_stuck && !census->is_accepted && node->status.has_leader ? FL__AWAITS_OPERATOR
                                                                       : FL__AWAITS_STATE;
}

static void describe_cut(struct fl_node *node, const struct fl__release_census *census)
{
    struct fl__machine_report *out = &node->machine_report;
    char remedy[240] = "This member has missed a switch, so recover another one, or restore a backup";
    out->cut_at = census->covered + 1;
    if (node->release.record.next != FL__RELEASE_LOST)
        (void)snprintf(remedy, sizeof remedy,
                       "Start %s%sone member once with the previous build (%s), without any edit",
                       census->away ? census->away : "",
                       census->away ? "; if that is not enough, start " : "", node->release.record.label);
    (void)snprintf(
        out->awaits, sizeof out->awaits,
        "No checkpoint has the writes from entry %" PRIu64 " on, which callers may have seen. %s. Or let the "
        "new build run them again, which can change acknowledged data%s: fairlead skip %" PRIu64 " --accept",
        out->cut_at, remedy, node->client[0] ? "" : ", and needs the option `admin`", out->cut_at);
}

static void describe_rollout(struct fl_node *node)
{
    const struct fl__release_tasks *tasks = node->release.tasks;
    char other[200] = "";
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl__release_report *report = fl__reports_of(node, k);
        if (report && report->mode == FL__RELEASE_STANDS_BY && report->build != tasks->build.id)
            (void)snprintf(other, sizeof other, "; %s stands by with another one (%s)",
                           node->roster.members[k].name, report->label);
    }
    if (tasks->was_running)
        (void)snprintf(node->machine_report.awaits, sizeof node->machine_report.awaits,
                       "Restart it with the build that the cluster runs (%s)", node->release.record.label);
    else
        (void)snprintf(
            node->machine_report.awaits, sizeof node->machine_report.awaits,
            "It takes over the data, unchanged, once a majority of the voters has its build%s. Or restart it with the build that the cluster runs (%s)",
            other, node->release.record.label);
}

static const char *find_cause(const struct fl_node *node)
{
    const struct fl__release_state *release = &node->release;
    const struct fl__release_tasks *tasks = release->tasks;
    if (tasks->trial.verdict == FL__BUILD_CHANGED || tasks->trial.is_refused ||
        release->mode != FL__RELEASE_STANDS_BY)
        return tasks->trial.detail;
    if (release->record.closed != 0 || release->write_limit == UINT64_MAX)
        return "the cluster switches to a new release";
    if (fl__release_record_find(&release->record, tasks->build.id))
        return release->record.opened != 0 ? "the cluster has switched to another build"
                                           : "its build has failed the trial on a member";
    return fl__release_record_has_other_name(&release->record, tasks->build.id)
               ? "its release has another name"
               : "its build has passed no trial on the writes since the last switch";
}

void fl__advice_look(struct fl_node *node)
{
    static const char verdicts[][12] = {"none", "unchanged", "passed", "changed", "differs"};
    static const char *const remedies[] = {
        [FL__AWAITS_NOTHING] = "",
        [FL__AWAITS_ADMISSION] = "It serves once a leader has admitted its build",
        [FL__AWAITS_MAJORITY] = "",
        [FL__AWAITS_LOAD] =
            "Its build cannot load the state, and its log says why. Correct the program, or restart it with the previous build",
        [FL__AWAITS_STATE] = "The data stays as it is, and the members hand it over by themselves",
        [FL__AWAITS_OPERATOR] = ""};
    struct fl__release_tasks *tasks = node->release.tasks;
    struct fl__machine_report *out = &node->machine_report;
    struct fl__release_census census = {0};
    const enum fl__awaited awaited = find_awaited(node, &census);
    const bool is_on_trial = node->release.mode == FL__RELEASE_ON_TRIAL;
    (void)snprintf(out->verdict, sizeof out->verdict, "%s",
                   is_on_trial            ? "on_trial"
                   : tasks->build.id != 0 ? verdicts[tasks->trial.verdict]
                                          : "");
    (void)snprintf(out->verdict_detail, sizeof out->verdict_detail, "%s",
                   is_on_trial ? "" : find_cause(node));
    (void)snprintf(out->awaits, sizeof out->awaits, "%s", remedies[awaited]);
    out->checkpoint = node->release.checkpoint.id.index;
    out->cut_at = 0;
    if (awaited == FL__AWAITS_OPERATOR)
        describe_cut(node, &census);
    else if (awaited == FL__AWAITS_MAJORITY)
        describe_rollout(node);
    const int level = awaited == FL__AWAITS_LOAD || awaited == FL__AWAITS_OPERATOR ? FL_LOG_ERROR
                      : awaited == FL__AWAITS_STATE && tasks->has_stood_by         ? FL_LOG_INFO
                                                                                   : FL_LOG_WARN;
    const bool is_repeated =
        out->cut_at != 0 && out->cut_at == tasks->logged_cut; /* As members come and go. */
    tasks->logged_cut = out->cut_at != 0 ? out->cut_at : tasks->logged_cut;
    if (awaited != tasks->logged && !is_repeated && node->release.mode == FL__RELEASE_STANDS_BY) {
        fl__say(&node->log, level, "stands by with the build %s: %s. %s", tasks->build.label,
                out->verdict_detail, out->awaits);
        tasks->has_stood_by = true;
    } else if (node->release.mode == FL__RELEASE_RUNS) {
        if (tasks->has_stood_by)
            fl__say(&node->log, FL_LOG_WARN, "has taken over the data, and serves with the build %s",
                    tasks->build.label);
        tasks->has_stood_by = false;
        tasks->was_running = true;
    }
    tasks->logged = awaited;
}

/* A member without a report may have this build. If that makes a majority, the old members must stay. */
bool fl__advice_awaits_rollout(const struct fl_node *node)
{
    const struct fl__release_tasks *tasks = node->release.tasks;
    uint64_t may_have[FL_MEMBERS_MAX] = {0};
    if (!tasks || tasks->logged != FL__AWAITS_MAJORITY || !(tasks->own.flags & FL__REPORT_HAS_STATE))
        return false;
    for (uint32_t k = 0; k < node->roster.count; k++)
        may_have[k] = !fl__reports_of(node, k) || fl__reports_of(node, k)->build == tasks->build.id;
    return node->status.has_leader && fl__roster_agree(&node->roster, may_have) == 0;
}

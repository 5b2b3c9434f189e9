/* release.c - decides what this member may run, and drives the other modules here: see release.h. */
#include "host/release/release.h"

#include "host/node/level.h"
#include "host/node/reads.h"
#include "host/node/snapshot_files.h"
#include "host/release/advice.h"
#include "host/release/checkpoint.h"
#include "host/release/reports.h"
#include "host/release/standby.h"
#include "host/release/switch.h"
#include "host/release/trial.h"
#include "host/replication/fatal.h"

#include <stdlib.h>
#include <string.h>

/* --------------------------------------------------------------------------------------------- the record */

/* A leader appends a configuration only once the one before is committed. */
static const struct fl__roster *find_committed(const struct fl_node *node, fl_index commit)
{
    return node->roster.index <= commit || node->previous.index == 0 ? &node->roster : &node->previous;
}

static void adopt(struct fl_node *node, const struct fl__release_record *record)
{
    struct fl__release_state *release = &node->release;
    struct fl__release_tasks *tasks = release->tasks;
    if (record->index <= release->record.index)
        return;
    if (record->opened != release->record.opened) {
        tasks->trial = (struct fl__trial){0};
        tasks->has_run = release->holds_offers = false;
        tasks->checkpoints.saved = release->since = 0;
        if (release->written != 0 || node->applier.batch_count > 0 || node->fatal.halt.index != 0)
            fl__fatal_reload(node);
    }
    if (record->closed != release->record.closed)
        tasks->accepted = 0;
    release->record = *record;
    tasks->adopted_at = node->now;
    tasks->next_at = 0;
    fl__node_wake(node);
}

/* --------------------------------------------------------------------------------------------- the limits */

static bool has_level(const struct fl_node *node)
{
    return node->release.record.count > 0 ||
           find_committed(node, node->status.commit)->level >= FL__LEVEL_RELEASES;
}

/* Whether its own verdict keeps this member from running. A lone member can raise the level for that. */
static bool is_barred(const struct fl_node *node)
{
    const struct fl__release_tasks *tasks = node->release.tasks;
    const bool may_raise = node->roster.count == 1 && node->options.upgrade == FL_UPGRADE_AUTO &&
                           fl__level_known(node) >= FL__LEVEL_RELEASES;
    const bool only_reports = tasks->build.only_reports &&
                              fl__build_name(tasks->trial.reference.build) == fl__build_name(tasks->build.id);
    return tasks->trial.verdict == FL__BUILD_CHANGED && !tasks->has_run && !only_reports &&
           (has_level(node) || may_raise);
}

/* A changed build runs below the level. But the cluster may have begun the level while this member lagged. */
static bool may_have_missed_level(const struct fl_node *node)
{
    const struct fl__release_tasks *tasks = node->release.tasks;
    const bool is_current = node->status.role == FL_LEADER
                                ? node->status.leader_ready
                                : node->status.has_leader &&
                                      node->status.commit >= node->health.leader_commit &&
                                      fl_raft_term_at(node->raft, node->status.commit) == node->status.term;
    return tasks->trial.verdict == FL__BUILD_CHANGED && !tasks->build.only_reports && !is_current;
}

/* Sets `limit` to the last write that this member may run, and tasks->asks.
 *
 * An unadmitted build replays the log that it has started with. That serves local reads, and checks the
 * results of the writes after the checkpoint. */
static enum fl__release_mode find_mode(struct fl_node *node, fl_index *limit)
{
    struct fl__release_tasks *tasks = node->release.tasks;
    const struct fl__release_record *record = &node->release.record;
    const struct fl__listed_build *listed = fl__release_record_find(record, tasks->build.id);
    const fl_index end = record->closed != 0 ? record->closed : UINT64_MAX;
    const bool has_passed = tasks->trial.verdict == FL__BUILD_PASSED || tasks->build.only_reports;
    const bool is_trusted = record->closed == 0 && record->opened == 0 && !tasks->trial.is_refused;
    tasks->asks = false;
    *limit = 0;
    if (tasks->trial.step != FL__TRIAL_OVER) {
        *limit = tasks->trial.step == FL__TRIAL_REPLAYS ? tasks->trial.reference.id.index : 0;
        return FL__RELEASE_ON_TRIAL;
    }
    if (is_barred(node) || record->next == FL__RELEASE_LOST)
        return FL__RELEASE_STANDS_BY;
    if (listed) {
        *limit = listed->until == end || tasks->has_run ? listed->until : 0;
    } else if (tasks->has_run || (node->raft && !has_level(node) && fl__reads_is_ready(node))) {
        *limit = end;
        tasks->asks = tasks->build.id != 0 || record->count > 0;
    } else if (!fl__release_record_has_other_name(record, tasks->build.id) && (has_passed || is_trusted) &&
               !fl__standby_lacks_base(node)) {
        *limit = has_level(node) ? tasks->first_commit : may_have_missed_level(node) ? 0 : UINT64_MAX;
        tasks->asks = node->applier.applied >= tasks->first_commit || node->fatal.halt.index != 0;
        return FL__RELEASE_UNADMITTED;
    }
    return *limit == UINT64_MAX && !fl__standby_lacks_base(node) ? FL__RELEASE_RUNS : FL__RELEASE_STANDS_BY;
}

static void choose_file(struct fl_node *node)
{
    struct fl__release_state *release = &node->release;
    const struct fl__trial *trial = &release->tasks->trial;
    const bool takes_checkpoint =
        release->mode == FL__RELEASE_STANDS_BY ||
        (trial->verdict == FL__BUILD_DIFFERS && !release->tasks->build.only_reports);
    const fl_index checkpoint = release->checkpoint.id.index;
    release->has_choice = trial->step == FL__TRIAL_REPLAYS ||
                          (checkpoint != 0 && (trial->step == FL__TRIAL_LOADS || takes_checkpoint));
    release->choice = trial->step == FL__TRIAL_REPLAYS ? trial->from : release->checkpoint.id;
    release->holds_load =
        release->tasks->checkpoints.step > FL__CHECKPOINT_REMOVING || fl__standby_lacks_base(node);
}

/* A trial that only reports has left the checkpoint's state, but the member goes on with its own replay. */
static void note_change(struct fl_node *node, enum fl__release_mode before)
{
    struct fl__release_state *release = &node->release;
    struct fl__release_tasks *tasks = release->tasks;
    const bool is_changed = tasks->trial.verdict == FL__BUILD_CHANGED;
    if (before == FL__RELEASE_ON_TRIAL && release->mode != FL__RELEASE_STANDS_BY &&
        (is_changed || (tasks->trial.verdict == FL__BUILD_DIFFERS && tasks->build.only_reports))) {
        release->since = fl__snapshot_files_newest(node).index;
        fl__fatal_reload(node);
    }
    if (release->mode == FL__RELEASE_RUNS && is_changed)
        fl__say(
            &node->log, FL_LOG_ERROR,
            "runs the build %s, which changes the effect of earlier writes: %s. Trials only report %s. To "
            "keep the data as callers saw it, restart with the previous build",
            tasks->build.label, tasks->trial.detail,
            tasks->build.only_reports ? "by the program's options"
                                      : "until `fairlead upgrade` has begun level 17");
    if (release->mode == FL__RELEASE_ON_TRIAL)
        node->machine.notice(node->machine.state, node); /* Local reads must end. */
    if (before == FL__RELEASE_STANDS_BY)
        fl__reads_leader_changed(node); /* It is not ready until it has caught up. */
    tasks->has_run |= release->mode == FL__RELEASE_RUNS;
    fl__node_wake(node);
}

static void set_limits(struct fl_node *node)
{
    struct fl__release_state *release = &node->release;
    const enum fl__release_mode before = release->mode;
    const bool held_load = release->holds_load;
    release->mode = find_mode(node, &release->write_limit);
    release->entry_limit = release->is_stopping                    ? release->tasks->stop_at
                           : release->mode == FL__RELEASE_ON_TRIAL ? release->write_limit
                                                                   : fl__checkpoint_limit(node);
    release->is_limited = release->write_limit != UINT64_MAX || release->entry_limit != UINT64_MAX;
    if (release->mode != before)
        note_change(node, before);
    choose_file(node);
    if (held_load && !release->holds_load)
        fl__node_wake(node);
    if (!node->snapshots.must_load && !node->fatal.must_reload &&
        (fl__release_record_voids(&release->record, release->loaded) ||
         (release->mode == FL__RELEASE_STANDS_BY && release->written > release->write_limit)))
        fl__fatal_reload(node);
}

/* A running member does the work of this folder once in a heartbeat interval, and not for each write. */
static bool is_steady(const struct fl_node *node)
{
    const struct fl__release_state *release = &node->release;
    return node->now < release->tasks->next_at &&
           node->fatal.crashes->alone_until <= node->fatal.crashes->reached &&
           release->loaded == release->tasks->steady_since;
}

void fl__release_follow(struct fl_node *node)
{
    if (!node->release.tasks)
        return;
    adopt(node, &find_committed(node, node->status.commit)->release);
    if (!is_steady(node))
        set_limits(node);
}

/* -------------------------------------------------------------------------------------------------- turns */

static void tell(struct fl_node *node)
{
    struct fl__release_tasks *tasks = node->release.tasks;
    if (node->machine_report.is_cut_accepted)
        tasks->accepted = node->machine_report.cut_at;
    node->machine_report.is_cut_accepted = false;
    struct fl__release_report report = {
        .build = tasks->build.id,
        .previous = tasks->trial.reference.build,
        .mode = node->release.mode,
        .flags =
            (is_barred(node) ? FL__REPORT_CHANGED : 0u) | (tasks->asks ? FL__REPORT_ASKS : 0u) |
            (tasks->trial.verdict == FL__BUILD_PASSED ? FL__REPORT_PASSED : 0u) |
            (node->release.mode == FL__RELEASE_RUNS && node->fatal.halt.index == 0 ? FL__REPORT_RUNS : 0u),
        .accepted = tasks->accepted,
        .record = node->release.record.index};
    memcpy(report.label, tasks->build.label, sizeof report.label);
    fl__standby_fill_report(node, &report);
    fl__trial_fill_report(node, &report);
    if (report.build != 0 || report.record != 0)
        fl__reports_tell(node, &report);
}

void fl__release_look(struct fl_node *node)
{
    struct fl__release_state *release = &node->release;
    struct fl__release_tasks *tasks = release->tasks;
    if (!tasks || is_steady(node))
        return;
    tasks->next_at = 0;
    if (tasks->trial.step != FL__TRIAL_OVER)
        fl__trial_look(node);
    fl__release_follow(node);
    if (fl__trial_retry(node))
        set_limits(node);
    fl__checkpoint_advance(node);
    release->is_fetching &= release->mode == FL__RELEASE_STANDS_BY;
    if (release->mode == FL__RELEASE_STANDS_BY) {
        fl__standby_look(node);
        fl__checkpoint_advance(node); /* It may promote the file now. */
    }
    set_limits(node);
    tell(node);
    fl__switch_look(node);
    fl__advice_look(node);
    tasks->steady_since = release->loaded;
    if (release->mode == FL__RELEASE_RUNS && !release->is_limited && !release->holds_load &&
        !tasks->checkpoints.waits)
        tasks->next_at = node->now + node->options.heartbeat_us;
}

fl_time_us fl__release_deadline(const struct fl_node *node)
{
    return node->release.tasks ? node->now + node->options.heartbeat_us : UINT64_MAX;
}

int fl__release_hear(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__release_record record;
    if (!node->release.tasks)
        return FL_OK;
    if (fl__reports_hear(node, slot, frame, &record) != FL_OK)
        return FL_EMESSAGE;
    node->release.tasks->next_at = 0;
    if (node->raft && slot->is_listed) {
        adopt(node, &record);
        set_limits(node);
    }
    return FL_OK;
}

/* ----------------------------------------------------------------------------------- beginning and ending */

int fl__release_open(struct fl_node *node)
{
    struct fl__release_state *release = &node->release;
    if (!node->options.build)
        return FL_OK;
    struct fl__release_tasks *tasks = release->tasks = calloc(1, sizeof *tasks);
    if (!tasks)
        return FL_ENOMEM;
    tasks->build = *node->options.build;
    node->options.build = &tasks->build;
    memcpy(node->machine_report.build, tasks->build.label, sizeof tasks->build.label);
    const bool has_stamps = tasks->build.id != 0 || node->roster.release.count > 0;
    const struct fl__stamp reference = has_stamps ? fl__checkpoint_open(node) : (struct fl__stamp){0};
    if (reference.id.index > node->found.commit && reference.id.index <= node->found.last)
        node->found.commit = reference.id.index; /* So the trial needs no leader. */
    if (has_stamps && node->fatal.crashes->reached == 0 && node->found.commit > 0)
        node->fatal.crashes->is_stale = true;
    const fl_index agreed = node->fatal.crashes->agreement.agreed; /* The log's own commit index may lag. */
    tasks->first_commit =
        agreed > node->found.commit && agreed <= node->found.last ? agreed : node->found.commit;
    release->record = find_committed(node, node->found.commit)->release;
    tasks->has_run = reference.build == tasks->build.id && reference.id.index >= release->record.opened;
    release->latest = reference;
    fl__trial_begin(node, &reference);
    release->mode = find_mode(node, &release->write_limit);
    tasks->has_run |= release->mode == FL__RELEASE_RUNS;
    choose_file(node);
    return FL_OK;
}

bool fl__release_is_busy(const struct fl_node *node)
{
    const struct fl__release_tasks *tasks = node->release.tasks;
    return tasks && tasks->checkpoints.step != FL__CHECKPOINT_IDLE &&
           tasks->checkpoints.step != FL__CHECKPOINT_NOTING;
}

bool fl__release_stop(struct fl_node *node)
{
    struct fl__release_state *release = &node->release;
    struct fl__release_tasks *tasks = release->tasks;
    if (!tasks || tasks->build.id == 0 || !node->raft || node->is_failed ||
        node->transport.state.health.is_hung || release->mode == FL__RELEASE_ON_TRIAL)
        return true;
    if (!release->is_stopping) {
        release->is_stopping = true;
        tasks->stop_at = node->applier.applied + node->applier.handed;
        tasks->next_at = tasks->checkpoints.pause_us = 0;
        if (node->fatal.is_ruined && !node->machine_report.has_stopped &&
            node->fatal.crashes->reached > release->checkpoint.id.index) {
            /* A replay gives the state before the failed entry. */
            tasks->stop_at = node->fatal.crashes->reached;
            tasks->replays_to_stop = true;
            fl__fatal_reload(node);
        }
        fl__node_wake(node);
    }
    if (tasks->replays_to_stop && !fl__node_is_stuck(node) &&
        (!fl__node_is_sure(node) || node->applier.applied < tasks->stop_at))
        return false;
    return node->applier.batch_count == 0 &&
           (!fl__checkpoint_is_owed(node) || tasks->checkpoints.pause_us != 0);
}

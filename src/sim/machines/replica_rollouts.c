/* replica_rollouts.c - the operator of simulated replicas: see replica_rollouts.h. */
#include "sim/machines/replica_rollouts.h"

#include "base/acceptance.h"
#include "host/node/host.h"
#include "host/release/stop.h"
#include "replica/dispatcher.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/machines/replica_history.h"
#include "sim/nodes/power.h"

#include <stdio.h>

#define POLL_US (10 * FL__MILLISECOND)
#define STOP_US (5 * FL__SECOND)
#define PATIENCE_US (2 * FL__SECOND)
#define STUCK_US (180 * FL__SECOND)
#define GIVE_UP_US (60 * FL__SECOND)
#define RESCUES_MAX 4
#define NO_ROLLBACK UINT32_MAX

/* ----------------------------------------------------------------------------------------------- rollouts */

/* All members are to get this program, and to keep it. */
static void settle_on(struct fl__rollout *rollout, const struct fl__sim_build *build)
{
    rollout->target = rollout->previous = build;
    rollout->restarts_left = NO_ROLLBACK;
}

void fl__rollouts_begin(struct fl__replica_history *history, const struct fl__sim_build *build)
{
    struct fl__replica_releases *releases = &history->releases;
    settle_on(&releases->rollout, build);
    releases->rollout.inherited = history->returned;
    releases->rollout.awaits_refusal = false;
    for (uint32_t n = 0; n < FL__LIFE_NODES_MAX; n++) {
        releases->hosts[n].build = build;
        releases->hosts[n].accepted = 0;
    }
}

/* The founders have up to three programs, so there may be no majority. */
void fl__rollouts_draw_founders(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl__rollout *rollout = &releases->rollout;
    struct fl__chance *chance = &releases->chance;
    const struct fl_sim_life *life = history->life;
    const bool is_guarded = life->upgrade.from == 0;
    if (life->plan.data_count < 2 || !fl__chance_is(chance, is_guarded ? 300 : 600))
        return;
    const uint32_t count = life->plan.data_count > 2 && fl__chance_is(chance, 500) ? 3 : 2;
    const uint32_t offset = (uint32_t)fl__chance_below(chance, count);
    while (releases->builds.count < count)
        (void)fl__builds_add_rival(&releases->builds, chance, rollout->target, is_guarded);
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        releases->hosts[n].build = &releases->builds.list[(n + offset) % count];
    rollout->has_strays = rollout->is_rolling = rollout->is_clean = true;
    rollout->may_need_operator = !life->plan.is_calm;
    rollout->awaits_refusal = !is_guarded && !releases->builds.has_option;
    rollout->stepped_at = fl__chance_below(chance, 3 * FL__SECOND);
}

void fl__rollouts_maybe_stray(const struct fl__replica_state *state)
{
    struct fl__replica_releases *releases = &state->history->releases;
    struct fl__life_node *member = state->member;
    const bool is_empty = member->joins && fl__disk_used(member->disk) == 0;
    if (!is_empty || member->life->fault_at == FL__NEVER || !fl__chance_is(&releases->chance, 600))
        return;
    const struct fl__sim_build *build =
        &releases->builds.list[fl__chance_below(&releases->chance, releases->builds.count)];
    /* Below level 19, the cluster takes any default build for its own. */
    const bool is_noticed = releases->narrowed_at != 0 || releases->builds.has_option;
    if (build == releases->hosts[member->number].build || build->edit == FL__EDIT_CANNOT_LOAD || !is_noticed)
        return;
    releases->hosts[member->number].build = build;
    releases->rollout.has_strays = true;
    releases->rollout.may_need_operator |= !releases->rollout.is_clean;
    releases->rollout.stepped_at = fl__life_now(member->life);
    fl__mark(member->life->result, FL__MARK_BUILD_ON_EMPTY_DISK);
    char text[64];
    (void)snprintf(text, sizeof text, "has an empty disk, and the old BUILD %c", build->source);
    fl__life_tell(member, "user", false, text);
}

static void deploy(struct fl__replica_history *history, uint32_t n, const struct fl__sim_build *build,
                   bool is_clean)
{
    static const char *const edits[] = {
        [FL__EDIT_COMMENT] = "a comment",           [FL__EDIT_REFACTORING] = "another checksum",
        [FL__EDIT_SETTING] = "another setting",     [FL__EDIT_VERSION] = "a higher version",
        [FL__EDIT_CANNOT_LOAD] = "a broken load()", [FL__EDIT_LOGIC] = "another logic"};
    struct fl__replica_releases *releases = &history->releases;
    struct fl__rollout *rollout = &releases->rollout;
    char text[200];
    rollout->stepped_at = fl__life_now(history->life);
    rollout->pause_us = fl__chance_octave(&releases->chance, POLL_US, FL__SECOND);
    releases->hosts[n].build = build;
    releases->hosts[n].stop_by = rollout->stepped_at + (is_clean ? STOP_US : 0);
    (void)snprintf(text, sizeof text, "gets BUILD %c (%s) after a %s: %s, version %u, price %u",
                   build->source, build->made.label, is_clean ? "clean stop" : "kill", edits[build->edit],
                   build->version, build->prices[build->version]);
    fl__life_tell(&history->life->nodes[n], "user", false, text);
}

static void begin_rollout(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl__rollout *rollout = &releases->rollout;
    struct fl__chance *chance = &releases->chance;
    const struct fl_sim_life *life = history->life;
    const uint32_t count = life->plan.data_count;
    rollout->previous = rollout->target;
    rollout->target =
        fl__builds_edit(&releases->builds, chance, rollout->previous, releases->narrowed_at != 0);
    rollout->is_rolling = count > 1 && fl__chance_is(chance, 600);
    rollout->is_clean = fl__chance_is(chance, 600);
    rollout->restarts_left = NO_ROLLBACK;
    if (rollout->target->edit == FL__EDIT_VERSION && fl__chance_is(chance, 600))
        rollout->restarts_left = count; /* The rollback comes after lowest_version has risen. */
    else if (rollout->target->edit == FL__EDIT_CANNOT_LOAD || fl__chance_is(chance, 300))
        rollout->restarts_left = (uint32_t)fl__chance_from(chance, 1, count);
    rollout->may_need_operator =
        !life->plan.is_calm || !(rollout->is_clean || (rollout->is_rolling && count > 2));
}

/* False: all members have the program that they keep. */
static bool continue_rollout(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl__rollout *rollout = &releases->rollout;
    const uint32_t count = history->life->plan.data_count;
    const uint32_t first = (uint32_t)fl__chance_below(&releases->chance, count);
    bool has_deployed = false;
    if (rollout->restarts_left == 0)
        settle_on(rollout, rollout->previous);
    for (uint32_t k = first; k < first + count && rollout->restarts_left > 0; k++) {
        if (releases->hosts[k % count].build == rollout->target || (has_deployed && rollout->is_rolling))
            continue;
        deploy(history, k % count, rollout->target, rollout->is_clean);
        rollout->restarts_left--;
        has_deployed = true;
    }
    return has_deployed;
}

/* --------------------------------------------------------------------------------- members that need help */

/* As `fairlead skip --accept --dir` does it, with a member that runs or has just been killed. */
static void accept_by_file(struct fl__replica_history *history, struct fl__life_node *member, fl_index index)
{
    struct fl__replica_releases *releases = &history->releases;
    char path[FL__PATH_MAX];
    (void)snprintf(path, sizeof path, "data/" FL__ACCEPTANCE_PREFIX "%" PRIu64, index);
    fl__life_tell(member, "user", false, "gets the file that ACCEPTS a cut");
    releases->hosts[member->number].accepted = index;
    releases->has_accepted = true;
    fl__disk_overwrite(member->disk, path, 0, "", 0);
    if (fl__chance_is(&releases->chance, 500))
        fl__node_die(member, true);
}

/* False: the member has refused. */
static bool accept_cut(struct fl__replica_history *history, struct fl__life_node *member)
{
    const fl_index index = member->node->machine_report.cut_at;
    const bool has_tried_file = history->releases.hosts[member->number].accepted == index;
    if (has_tried_file || fl__chance_is(&history->releases.chance, 400))
        return fl__releases_skip(history, member->node, index, FL_SKIP_ACCEPT);
    accept_by_file(history, member, index);
    return true;
}

/* Follows the member's advice about a cut. A broken build cannot help. */
static void rescue(struct fl__replica_history *history, struct fl__life_node *member)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl__rollout *rollout = &releases->rollout;
    struct fl_sim_life *life = history->life;
    const struct fl__machine_report *advice = &member->node->machine_report;
    /* A clean stop cannot save the writes of an earlier cut before it has run them all again. */
    for (size_t k = history->position_count - 1; history->positions[k].index >= advice->cut_at; k--)
        rollout->may_need_operator |= history->positions[k].is_accepted;
    if (!fl__exempt_if(life->result, FL__EXEMPT_KILLED_RELEASE, rollout->may_need_operator))
        fl__life_fail(life, FL__RULE_OPERATOR,
                      "operator: a cut needs the operator, although no fault has caused it");
    const struct fl__sim_build *old = fl__builds_find_named(&releases->builds, advice->awaits);
    /* The build of an earlier cut may have too low a version for the writes of that cut. */
    const bool is_hopeless = old && (old->edit == FL__EDIT_CANNOT_LOAD || old == releases->outdated);
    if ((fl__chance_is(&releases->chance, 300) || is_hopeless) && accept_cut(history, member))
        return;
    if (life->fault_at == FL__NEVER && ++rollout->rescue_count > RESCUES_MAX)
        fl__life_fail(life, FL__RULE_RELEASE,
                      "release: the operator follows the advice for a cut, and that does not help");
    fl__mark(life->result, FL__MARK_CUT_RESCUED);
    rollout->is_clean = true;
    if (old)
        deploy(history, member->number, old, true);
}

/* The member has stopped at an entry that needs a higher version, and asks for the newer program. */
static void raise_version(struct fl__replica_history *history, const struct fl__life_node *member)
{
    struct fl__replica_releases *releases = &history->releases;
    const struct fl__deployment *host = &releases->hosts[member->number];
    const struct fl__sim_build *newer = fl__builds_find(&releases->builds, host->build->made.id);
    if (newer->version < host->needed_version) { /* The entry is of an accepted cut, and of another build. */
        releases->outdated = newer;
        for (newer = releases->builds.list; newer->version < host->needed_version;)
            newer++;
        newer = fl__builds_find(&releases->builds, newer->made.id);
    }
    fl__mark(history->life->result, FL__MARK_ROLLBACK_STOPPED);
    settle_on(&releases->rollout, newer);
    releases->rollout.has_strays = true;
    deploy(history, member->number, newer, releases->rollout.is_clean);
}

/* NULL: no program has this id, or the program cannot load a state. */
static const struct fl__sim_build *find_working_build(const struct fl__sim_builds *builds, uint64_t id)
{
    const struct fl__sim_build *build = id != 0 ? fl__builds_find(builds, id) : NULL;
    return build && build->edit != FL__EDIT_CANNOT_LOAD ? build : NULL;
}

/* The program with which a member can serve without a new majority: that of an open release, or the one for
 * which the release was closed. NULL: the record names none. */
static const struct fl__sim_build *find_agreed_build(const struct fl__sim_builds *builds,
                                                     const struct fl__release_record *record)
{
    const bool is_closed = fl__release_record_is_closed(record);
    return find_working_build(builds, is_closed ? record->next : record->builds[0].build);
}

/* A switch needs both of two data voters: R6 in host/release/release.h. If the disk of one is damaged, the
 * operator therefore gives the rollout up, and the other member must serve with the witness alone. */
static void maybe_give_up_rollout(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    const struct fl_sim_life *life = history->life;
    const bool lacks_data_voter = life->plan.data_count == 2 && life->is_hurt && life->plan.victim < 2;
    if (!lacks_data_voter || fl__life_now(life) < releases->rollout.stepped_at + GIVE_UP_US)
        return;
    const struct fl__life_node *survivor = &life->nodes[1 - life->plan.victim];
    if (survivor->power != FL__POWER_ON || survivor->node->release.mode != FL__RELEASE_STANDS_BY)
        return;
    const struct fl__sim_build *build = find_agreed_build(&releases->builds, &survivor->node->release.record);
    if (build && build != releases->rollout.target)
        settle_on(&releases->rollout, build);
}

/* -------------------------------------------------------------------------------------------------- steps */

/* What the operator sees of the members with a sound disk. */
struct survey {
    struct fl__life_node *cut;      /* A member that reports a cut; or NULL. */
    struct fl__life_node *outdated; /* A member whose version is too low; or NULL. */
    bool all_pass, all_serve;
    bool is_level_refused; /* The leader refuses level 19, because the builds differ. */
    bool lacks_majority;   /* The leader finds no majority for a first build. */
};

/* Goes on with a stop. False: the member has no process that stays. */
static bool runs(struct fl__life_node *member, const struct fl__deployment *host)
{
    if (member->power != FL__POWER_ON || host->stop_by == 0)
        return member->power == FL__POWER_ON;
    if (fl__life_now(member->life) >= host->stop_by ||
        (!fl__node_is_paused(member) && fl__release_stop(member->node)))
        fl__node_die(member, true);
    return false;
}

static struct survey look_at_members(struct fl__replica_history *history)
{
    struct fl_sim_life *life = history->life;
    struct survey seen = {.all_pass = true, .all_serve = true};
    for (struct fl__life_node *member = life->nodes; member < life->nodes + life->plan.data_count; member++) {
        const struct fl__deployment *host = &history->releases.hosts[member->number];
        const struct fl_replica_status *status = runs(member, host) ? &host->dispatcher->status : NULL;
        seen.all_serve &=
            status || member->power != FL__POWER_ON; /* A stop must end, also on a hurt member. */
        if (fl__life_is_hurt(member))
            continue;
        seen.all_serve &= status && status->is_ready && member->node->release.mode == FL__RELEASE_RUNS;
        seen.all_pass &= status && (status->is_ready || status->is_standing_by);
        if (!status)
            continue;
        const struct fl_node *node = member->node;
        seen.cut = node->machine_report.cut_at != 0 ? member : seen.cut;
        seen.outdated = host->needed_version != 0 ? member : seen.outdated;
        if (node->status.role != FL_LEADER || !node->status.leader_ready || !node->release.do_builds_differ)
            continue;
        seen.lacks_majority = node->release.mode == FL__RELEASE_UNDECIDED && node->roster.release.count == 0;
        seen.is_level_refused = life->upgrade.old_nodes == 0 && node->roster.level < FL__LEVEL_ONE_BUILD;
    }
    return seen;
}

/* Whether the operator leaves the founders' builds as they are, so that the upgrade meets them. */
static bool awaits_refusal(struct fl__replica_history *history, const struct survey *seen)
{
    struct fl__rollout *rollout = &history->releases.rollout;
    const struct fl_sim_life *life = history->life;
    const fl_time_us now = fl__life_now(life);
    rollout->awaits_refusal &= life->upgrade.act_at != FL__NEVER;
    if (rollout->awaits_refusal && !seen->is_level_refused)
        rollout->stepped_at = now;
    if (rollout->awaits_refusal && now >= rollout->stepped_at + 2 * life->upgrade.every + POLL_US) {
        fl__mark(life->result, FL__MARK_LEVEL_AWAITED_BUILD);
        rollout->awaits_refusal = false;
    }
    return rollout->awaits_refusal;
}

static bool may_step(const struct fl__replica_history *history, const struct survey *seen)
{
    const struct fl__rollout *rollout = &history->releases.rollout;
    const struct fl__sim_builds *builds = &history->releases.builds;
    const struct fl_sim_life *life = history->life;
    const fl_time_us now = fl__life_now(life);
    if (seen->all_pass)
        return now >= rollout->stepped_at + (life->fault_at != FL__NEVER ? rollout->pause_us : 0);
    const bool must_pass = life->plan.is_calm && !rollout->has_strays &&
                           builds->list[builds->count - 1].edit != FL__EDIT_CANNOT_LOAD;
    return !must_pass &&
           now >= rollout->stepped_at + (1 + 4 * (fl_time_us)rollout->rescue_count) * PATIENCE_US;
}

static void step(struct fl__replica_history *history, const struct survey *seen)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl_sim_life *life = history->life;
    const bool has_faults = life->fault_at != FL__NEVER;
    if (seen->lacks_majority)
        fl__mark(life->result, FL__MARK_BUILD_UNDECIDED);
    if (continue_rollout(history))
        return;
    releases->rollout.has_strays &= !seen->all_serve;
    if (has_faults && history->returned > releases->rollout.inherited &&
        !fl__builds_are_full(&releases->builds))
        begin_rollout(history);
    else if (!has_faults && seen->all_serve && fl__releases_have_one_build(history))
        life->deploy_at = FL__NEVER;
}

void fl__rollouts_act(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl__rollout *rollout = &releases->rollout;
    struct fl_sim_life *life = history->life;
    const fl_time_us now = fl__life_now(life);
    life->deploy_at = now + POLL_US;
    maybe_give_up_rollout(history);
    const struct survey seen = look_at_members(history);
    if (awaits_refusal(history, &seen) || (seen.cut && now < rollout->uncut_at + PATIENCE_US))
        return;
    rollout->uncut_at = now;
    if (releases->builds.count > 1)
        fl__count_rule(life->result, FL__RULE_RELEASE);
    if (releases->builds.count > 1 && !rollout->may_need_operator)
        fl__count_rule(life->result, FL__RULE_OPERATOR);
    const bool is_late = now > rollout->stepped_at + STUCK_US;
    if (seen.outdated)
        raise_version(history, seen.outdated);
    else if (seen.cut)
        rescue(history, seen.cut);
    else if (is_late && !seen.all_serve)
        fl__life_fail(life, FL__RULE_RELEASE,
                      "release: long after the last restart, a member does not serve");
    else if (is_late && life->upgrade.done_at != FL__NEVER && !fl__releases_have_one_build(history))
        fl__life_fail(life, FL__RULE_BUILD,
                      "build: long after level 19 has begun, any default build may run");
    else if (may_step(history, &seen))
        step(history, &seen);
}

/* replica_releases.c - see replica_releases.h. */
#include "sim/machines/replica_releases.h"

#include "core/core.h"
#include "host/node/host.h"
#include "host/release/stop.h"
#include "host/replication/crashes.h"
#include "sim/common/history.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/machines/replica_history.h"
#include "sim/nodes/power.h"

#include <inttypes.h>
#include <string.h>

#define POLL_US (10 * FL__MILLISECOND)
#define STOP_US (5 * FL__SECOND)
#define PATIENCE_US (2 * FL__SECOND)
#define STUCK_US (180 * FL__SECOND)
#define GIVE_UP_US (60 * FL__SECOND)
#define RESCUES_MAX 4
#define CHECKPOINT "data/" FL__CHECKPOINT_NAME

enum edit { COMMENT, REFACTORING, CANNOT_LOAD, LOGIC };

void fl__releases_draw(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl_sim_life *life = history->life;
    struct fl__chance *chance = &releases->chance;
    *chance = fl__chance_begin(life->plan.seed, FL__STREAM_RELEASES);
    releases->is_named = fl__chance_is(chance, 400);
    releases->damages_checkpoints =
        fl__chance_is(chance, 300) && !life->plan.is_calm && !(life->options->without >> FL_SIM_DAMAGE & 1);
    releases->target = releases->previous = &releases->builds[releases->build_count++];
    *releases->target =
        (struct fl__sim_build){.source = "A", .name = "v1", .logic = 1, .is_compatible = true};
    fl__prices_init(&history->prices, fl__chance_is(chance, 850) ? 1000 : 100);
    fl__releases_restore(history);
    life->deploy_at = fl__chance_from(chance, FL__SECOND / 2, 3 * FL__SECOND);
    releases->has_fingerprints = fl__mix64(life->plan.seed) % 3 == 0;
    life->heals_all = true;
}

/* After an accepted cut, the new logic has run the writes after the base. A restore that ends before the
 * switch gives them back to the old logic. */
static void undo_switch(struct fl__replica_history *history, const struct fl__sim_release *release)
{
    for (size_t k = history->position_count - 1; history->positions[k].index > release->base; k--)
        history->positions[k].is_accepted = true;
}

void fl__releases_restore(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    const struct fl__disaster *disaster = &history->life->disaster;
    if (disaster->point_marks != 0) {
        while (releases->served[releases->served_count - 1].opened > disaster->inherited.first)
            undo_switch(history, &releases->served[--releases->served_count]);
        releases->target = releases->previous = releases->served[releases->served_count - 1].build;
    } else { /* A backup keeps no release, so any build may begin the first one. */
        if (releases->target->cannot_load)
            releases->target = releases->previous;
        releases->served[0] = (struct fl__sim_release){.opened = 0, .build = releases->target};
        releases->served_count = 1;
    }
    for (uint32_t n = 0; n < FL__LIFE_NODES_MAX; n++)
        releases->hosts[n].build = releases->target;
    releases->restarts_left = UINT32_MAX;
    releases->serving = releases->target;
    releases->opened = releases->served[releases->served_count - 1].opened;
    releases->void_until = releases->opened;
    releases->inherited = history->returned;
    history->prices.told = fl__prices_rewind(&history->prices, history->prices.told, history->returned);
}

/* ---------------------------------------------------------------------------------------------- processes */

static struct fl__deployment *host_of(const struct fl__replica_state *state)
{
    return &state->history->releases.hosts[state->member->number];
}

static bool is_hurt(const struct fl__life_node *member)
{
    return member->life->is_hurt && member->number == member->life->plan.victim;
}

static uint64_t hash_checkpoint(struct fl__disk *disk, size_t *size)
{
    const uint8_t *bytes = fl__disk_bytes(disk, CHECKPOINT, size);
    return bytes && *size > 0 ? fl__history_hash(bytes, *size) : 0;
}

static void draw_restart_loop(const struct fl__replica_state *state)
{
    const struct fl_sim_life *life = state->history->life;
    struct fl__chance *chance = &state->history->releases.chance;
    struct fl__deployment *host = host_of(state);
    const struct fl__crashes *crashes = (const struct fl__crashes *)&host->record;
    const fl_index reached = crashes->reached;
    const bool has_loops = life->plan.seed % 11 >= 3; /* Eight runs in eleven. */
    if (!has_loops || life->plan.is_calm || life->plan.weights[FL_SIM_CRASH] == 0 || reached == 0 ||
        host->ends_left > 0 || !fl__chance_is(chance, 500))
        return;
    host->ends_left = (uint32_t)fl__chance_from(chance, 3, 8);
    host->ends_at = fl__chance_from(chance, 1, reached + 10);
}

/* No entry of these runs ends a process. */
static void run_restart_loop(struct fl__replica_state *state)
{
    struct fl__life_node *member = state->member;
    struct fl__deployment *host = host_of(state);
    const struct fl_node *node = member->node;
    const struct fl__fatal *fatal = &node->fatal;
    if (fl__crashes_count(fatal->crashes, fatal->halt.index) >= FL__DEATHS_MAX)
        fl__replica_state_fail(state, FL__RULE_INNOCENT,
                               "a member stops at an entry that has ended no process");
    if (member->life->fault_at == FL__NEVER || node->now > fatal->opened_at + FL__SECOND)
        host->ends_left = 0;
    const bool is_due =
        fatal->crashes->mark != 0 && node->applier.applied + node->applier.handed >= host->ends_at;
    if (host->ends_left == 0 || fl__memory_is_crashed(member->io) || !(is_due || fatal->has_logged_delay))
        return;
    host->ends_left--;
    fl__count_rule(member->life->result, FL__RULE_INNOCENT);
    host->end_mark = fatal->crashes->mark;
    fl__life_tell(member, "crashed", false, "its program EXITS");
    member->is_killed = true;
    fl__memory_crash(member->io);
}

void fl__releases_start(struct fl__replica_state *state)
{
    struct fl__replica_releases *releases = &state->history->releases;
    struct fl__deployment *host = host_of(state);
    struct fl__disk *disk = state->member->disk;
    size_t size;
    host->stop_by = 0;
    host->has_stood_by = false;
    host->end_mark = 0;
    draw_restart_loop(state);
    state->build = host->build;
    state->program.was_wrong = !releases->is_named && !host->build->is_compatible; /* In its replay. */
    const uint64_t how = fl__chance_below(&releases->chance, 12);
    if (!releases->damages_checkpoints || state->history->life->fault_at == FL__NEVER || how > 2 ||
        hash_checkpoint(disk, &size) == 0)
        return;
    if (how == 0)
        fl__disk_flip(disk, CHECKPOINT, fl__chance_below(&releases->chance, size), 1);
    else if (how == 1)
        fl__disk_cut(disk, CHECKPOINT, fl__chance_below(&releases->chance, size));
    else
        fl__disk_lose(disk, CHECKPOINT);
    host->damaged = hash_checkpoint(disk, &size);
    fl__life_tell(state->member, "damaged", false,
                  how == 2 ? "its checkpoint is GONE" : "its checkpoint is DAMAGED");
}

void fl__releases_fill_options(const struct fl__replica_state *state, struct fl__dispatcher *dispatcher,
                               struct fl_node_options *options)
{
    struct fl__sim_build *build = state->build;
    const struct fl_replica_options named = {
        .release = state->history->releases.is_named ? build->name : NULL, .build = build->source};
    host_of(state)->dispatcher = dispatcher;
    options->crash_record = &host_of(state)->record;
    options->program_id = (uint8_t)build->source[0];
    fl__dispatcher_set_build(dispatcher, &named, options);
    (void)snprintf(build->label, sizeof build->label, "%08" PRIx32, (uint32_t)dispatcher->build.id);
}

/* Whether a trial on this member would replay a write that has stored a price of another logic than this one.
 * It can replay from the older snapshot, if the log reaches back to it, but not across a switch. */
static bool has_other_price(const struct fl__replica_state *state, uint32_t logic)
{
    const struct fl_node *node = state->member->node;
    struct fl__snapshot_id kept[2];
    char path[FL__PATH_MAX];
    fl__wal_snapshots(node->wal, kept);
    fl__snapshot_path("data", kept[0].index, false, path, sizeof path);
    const fl_index other =
        fl__max(fl__prices_find_other(state, path, logic), fl__prices_find_other(state, CHECKPOINT, logic));
    const fl_index oldest =
        fl__max(fl__wal_compacted(node->wal), fl__max(node->release.since, node->release.record.base));
    return kept[0].index >= oldest &&
           other > fl__max(kept[kept[1].index >= oldest].index, node->release.record.opened);
}

static void find_evidence(const struct fl__replica_state *state)
{
    const struct fl_node *node = state->member->node;
    struct fl__deployment *host = host_of(state);
    size_t size;
    host->was_judged = fl__release_record_find(&node->release.record, host->dispatcher->build.id) != NULL;
    host->opened = node->release.record.opened;
    host->evidence_since = host->opened;
    host->has_evidence = host->has_writes = false;
    if (is_hurt(state->member) ||
        (host->damaged != 0 && host->damaged == hash_checkpoint(state->member->disk, &size)))
        return;
    host->has_evidence = has_other_price(state, state->build->logic);
    host->has_writes = has_other_price(state, 0);
}

/* After a switch, a trial has only the writes since then. The simulator looks at those writes itself,
 * because a trial that overlooks a change in them would also say `passed`. */
static void renew_evidence(const struct fl__replica_state *state)
{
    struct fl__deployment *host = host_of(state);
    host->evidence_since = state->member->node->release.record.opened;
    host->has_evidence = host->has_evidence && has_other_price(state, state->build->logic);
    host->was_judged = false;
}

static void note_blindness(const struct fl__replica_state *state)
{
    const struct fl__deployment *host = host_of(state);
    state->build->was_blind |= !host->has_evidence && !state->history->releases.is_named && !host->was_judged;
}

/* A process may get its build admitted, and end before any check. */
void fl__releases_open(const struct fl__replica_state *state)
{
    find_evidence(state);
    note_blindness(state);
}

/* From here on, members may report different states, and outvote each other. */
static void note_unnoticed(struct fl__replica_history *history, uint32_t logic)
{
    fl__mark(history->life->result, FL__MARK_BUILD_UNNOTICED);
    fl__exempt(history->life->result, FL__EXEMPT_BLIND_TRIAL);
    history->prices.unnoticed_until[logic] = UINT64_MAX;
    history->programs.is_spoiled = true;
    for (uint32_t n = 0; n < FL__LIFE_NODES_MAX; n++)
        history->life->nodes[n].had_wrong_state = true;
}

/* A member may have applied a write and died before any caller could see that. The write then never
 * happens. */
static void forget_void_writes(const struct fl__replica_state *state)
{
    struct fl__replica_history *history = state->history;
    const struct fl__release_record *record = &state->member->node->release.record;
    if (record->void_until <= history->releases.void_until)
        return;
    history->releases.void_until = record->void_until;
    fl__count_rule(history->life->result, FL__RULE_VOID);
    while (fl__release_record_voids_write(record, history->positions[history->position_count - 1].index)) {
        if (history->position_count - 1 <= history->returned) {
            fl__replica_state_fail(state, FL__RULE_VOID, "a switch voids a write that a caller has seen");
            return;
        }
        struct fl__replica_call *call =
            (struct fl__replica_call *)(uintptr_t)history->positions[--history->position_count].call;
        if (call)
            call->is_applied = call->is_applied_by_caller = false;
    }
}

/* The rule `verdict`, for a build whose logic is that of all builds that may have served. */
static void check_compatible(const struct fl__replica_state *state, const char *verdict)
{
    struct fl__replica_history *history = state->history;
    const struct fl__deployment *host = host_of(state);
    const bool has_faults =
        !history->life->plan.is_calm || history->failure_chance != 0 || history->load_failure_chance != 0;
    const bool can_be_tried = host->has_writes && host->dispatcher->build.has_checksum && !has_faults;
    if (state->build != &history->releases.builds[0])
        fl__count_rule(history->life->result, FL__RULE_VERDICT);
    if (strcmp(verdict, "changed") == 0)
        fl__replica_state_fail(state, FL__RULE_VERDICT, "a compatible build counts as changed");
    /* The switch that may follow makes the other builds stand by too. */
    history->releases.lacked_proof |= host->has_stood_by && !can_be_tried;
    if (host->has_stood_by &&
        !fl__exempt_if(history->life->result, FL__EXEMPT_NO_PROOF, history->releases.lacked_proof))
        fl__replica_state_fail(state, FL__RULE_VERDICT,
                               "a compatible build stands by, although it could be tried");
}

void fl__releases_check(struct fl__replica_state *state)
{
    if (!state->build || !state->member->node)
        return;
    struct fl__replica_history *history = state->history;
    struct fl__replica_releases *releases = &history->releases;
    struct fl__deployment *host = host_of(state);
    struct fl__sim_build *build = state->build;
    const struct fl__release_state *release = &state->member->node->release;
    const char *verdict = state->member->node->machine_report.verdict;
    const bool is_changed = strcmp(verdict, "changed") == 0;
    const bool is_current = release->record.opened == releases->opened;
    forget_void_writes(state);
    run_restart_loop(state);
    if (host->dispatcher->outbox.session != 0 && host->dispatcher->batch_count == 0)
        state->member->node->fatal.crashes->is_stale = false; /* As in replica/threads.c. */
    if (host->evidence_since != release->record.opened && strcmp(verdict, "passed") == 0)
        renew_evidence(state);
    host->has_stood_by |= release->mode == FL__RELEASE_STANDS_BY;
    if (!history->programs.is_spoiled &&
        ((is_changed && host->opened == releases->opened && build->name[1] == releases->serving->name[1]) ||
         strcmp(verdict, "differs") == 0))
        fl__replica_state_fail(state, FL__RULE_VERDICT, "a build fails a trial on writes of its own logic");
    if (!history->programs.is_spoiled && build->is_compatible)
        check_compatible(state, verdict);
    build->has_passed |= strcmp(verdict, "passed") == 0;
    if (strcmp(verdict, "passed") == 0)
        fl__mark(history->life->result, FL__MARK_BUILD_PASSED);
    if (host->has_stood_by)
        fl__mark(history->life->result,
                 release->mode == FL__RELEASE_RUNS ? FL__MARK_BUILD_SWITCHED : FL__MARK_BUILD_STOOD_BY);
    /* A name protects only once the member's own files have a name to compare it with. */
    const bool knows_name = releases->is_named && release->record.count > 0;
    state->is_blind = release->mode == FL__RELEASE_UNADMITTED && !host->has_evidence && !knows_name;
    state->program.was_wrong |= state->is_blind && !build->is_compatible;
    /* Local reads may have seen that replay, so it keeps a cut from being automatic. */
    releases->may_need_operator |= state->is_blind && build->logic != releases->serving->logic &&
                                   release->written > release->checkpoint.id.index;
    note_blindness(state);
    if (release->mode == FL__RELEASE_RUNS && release->record.opened > releases->opened) {
        releases->opened = release->record.opened;
        releases->serving = build;
        fl_assert(releases->served_count < FL__SIM_RELEASES_MAX);
        releases->served[releases->served_count++] =
            (struct fl__sim_release){releases->opened, release->record.base, build};
        for (uint32_t k = 0; k < FL__LOGICS_MAX; k++)
            history->prices.unnoticed_until[k] =
                fl__min(history->prices.unnoticed_until[k], releases->opened);
    }
    if (build->was_blind && build->has_passed && build->logic != releases->serving->logic && is_current &&
        (release->mode == FL__RELEASE_RUNS ||
         (release->mode == FL__RELEASE_STANDS_BY && release->write_limit != 0)))
        note_unnoticed(history, build->logic);
}

void fl__releases_note_applied(const struct fl__replica_state *state, fl_index index)
{
    struct fl__crashes *crashes = (struct fl__crashes *)&host_of(state)->record;
    crashes->reached = index > crashes->reached ? index : crashes->reached;
}

/* A power failure loses the last changes of the crash record. No callback has caused the death. */
void fl__releases_stop(const struct fl__replica_state *state)
{
    struct fl__crashes *crashes = (struct fl__crashes *)&host_of(state)->record;
    crashes->mark = host_of(state)->end_mark;
    if (state->member->is_killed)
        return;
    crashes->is_stale = true;
    crashes->reached = fl__chance_from(&state->history->releases.chance, 0, crashes->reached);
}

/* ------------------------------------------------------------------------------------------- the operator */

static void deploy(struct fl__replica_history *history, uint32_t n, struct fl__sim_build *build,
                   bool is_clean)
{
    struct fl__replica_releases *releases = &history->releases;
    char text[120];
    releases->stepped_at = fl__life_now(history->life);
    releases->pause_us = fl__chance_octave(&releases->chance, POLL_US, FL__SECOND);
    releases->hosts[n].build = build;
    releases->hosts[n].stop_by = releases->stepped_at + (is_clean ? STOP_US : 0);
    (void)snprintf(text, sizeof text, "gets BUILD %s after a %s: price %u, checksum layout %u%s",
                   build->source, is_clean ? "clean stop" : "kill", build->logic, build->layout,
                   build->cannot_load ? ", no working load()" : "");
    fl__life_tell(&history->life->nodes[n], "user", false, text);
}

static void begin_rollout(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl__chance *chance = &releases->chance;
    const struct fl_sim_life *life = history->life;
    const uint64_t edit = fl__chance_below(chance, (uint64_t)2 * LOGIC);
    struct fl__sim_build *build = &releases->builds[releases->build_count];
    *build = *releases->target;
    build->source[0] = (char)('A' + releases->build_count++);
    build->label[0] = '\0';
    build->was_blind = build->has_passed = false;
    build->layout += edit == REFACTORING;
    build->cannot_load = edit == CANNOT_LOAD;
    build->logic = edit >= LOGIC ? releases->build_count : build->logic;
    build->is_compatible &= edit < CANNOT_LOAD;
    if (edit >= CANNOT_LOAD)
        build->name[1] = (char)('0' + releases->build_count);
    releases->previous = releases->target;
    releases->target = build;
    releases->is_rolling = life->plan.data_count > 1 && fl__chance_is(chance, 600);
    releases->is_clean = fl__chance_is(chance, 600);
    releases->restarts_left = build->cannot_load || fl__chance_is(chance, 300)
                                  ? (uint32_t)fl__chance_from(chance, 1, life->plan.data_count)
                                  : UINT32_MAX;
    releases->may_need_operator =
        !life->plan.is_calm || !(releases->is_clean || (releases->is_rolling && life->plan.data_count > 2));
    const bool is_canary =
        releases->restarts_left <= life->plan.data_count / 2 && life->membership.every == 0;
    for (uint32_t k = 0; k < releases->build_count && edit >= CANNOT_LOAD && !is_canary; k++)
        releases->builds[k].is_compatible = false;
}

/* False: all members have the build that they keep. */
static bool continue_rollout(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    const uint32_t count = history->life->plan.data_count;
    const uint32_t first = (uint32_t)fl__chance_below(&releases->chance, count);
    bool has_deployed = false;
    if (releases->restarts_left == 0) {
        releases->target = releases->previous;
        releases->restarts_left = UINT32_MAX;
    }
    for (uint32_t k = first; k < first + count && releases->restarts_left > 0; k++) {
        if (releases->hosts[k % count].build == releases->target || (has_deployed && releases->is_rolling))
            continue;
        deploy(history, k % count, releases->target, releases->is_clean);
        releases->restarts_left--;
        has_deployed = true;
    }
    return has_deployed;
}

bool fl__releases_skip(struct fl__replica_history *history, struct fl_node *node, fl_index index,
                       enum fl_skip how)
{
    const bool accepts_cut = how == FL_SKIP_ACCEPT && index == node->machine_report.cut_at;
    if (fl_node_skip(node, index, how, NULL) != FL_OK)
        return false;
    history->releases.has_accepted |= how == FL_SKIP_ACCEPT;
    for (size_t k = history->position_count - 1; accepts_cut && history->positions[k].index >= index; k--)
        history->positions[k].is_accepted = true;
    return true;
}

/* Follows the member's advice. A broken build cannot help, and neither may any after two logics have run. */
static void rescue(struct fl__replica_history *history, const struct fl__life_node *member)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl_sim_life *life = history->life;
    const struct fl__machine_report *advice = &member->node->machine_report;
    /* A clean stop cannot save the writes of an earlier cut before it has run them all again. */
    for (size_t k = history->position_count - 1; history->positions[k].index >= advice->cut_at; k--)
        releases->may_need_operator |= history->positions[k].is_accepted;
    if (!fl__exempt_if(life->result, FL__EXEMPT_KILLED_RELEASE, releases->may_need_operator) &&
        !history->programs.is_spoiled)
        fl__life_fail(life, FL__RULE_OPERATOR,
                      "operator: a cut needs the operator, although no fault has caused it");
    struct fl__sim_build *old = NULL;
    for (uint32_t k = 0; k < releases->build_count; k++)
        if (releases->builds[k].label[0] && strstr(advice->awaits, releases->builds[k].label))
            old = &releases->builds[k];
    const bool is_hopeless =
        (old && old->cannot_load) || (history->programs.is_spoiled && releases->rescue_count > 0);
    if ((fl__chance_is(&releases->chance, 100) || is_hopeless) &&
        fl__releases_skip(history, member->node, advice->cut_at, FL_SKIP_ACCEPT))
        return;
    if (life->fault_at == FL__NEVER && ++releases->rescue_count > RESCUES_MAX)
        fl__life_fail(life, FL__RULE_RELEASE,
                      "release: the operator follows the advice for a cut, and that does not help");
    fl__mark(life->result, FL__MARK_CUT_RESCUED);
    releases->is_clean = true;
    if (old)
        deploy(history, member->number, old, true);
}

/* NULL: no build has this id, or the build cannot load a state. */
static struct fl__sim_build *find_working_build(struct fl__replica_releases *releases, uint64_t id)
{
    char label[FL__BUILD_LABEL_SIZE];
    (void)snprintf(label, sizeof label, "%08" PRIx32, (uint32_t)id);
    for (uint32_t k = 0; k < releases->build_count; k++)
        if (strcmp(releases->builds[k].label, label) == 0 && !releases->builds[k].cannot_load)
            return &releases->builds[k];
    return NULL;
}

/* The build with which a member can serve without a new majority: an admitted one, or the one for which the
 * release was closed. NULL: the record names none. */
static struct fl__sim_build *find_agreed_build(struct fl__replica_releases *releases,
                                               const struct fl__release_record *record)
{
    struct fl__sim_build *found = find_working_build(releases, record->next);
    for (uint32_t k = 0; k < record->count; k++) {
        struct fl__sim_build *build = find_working_build(releases, record->builds[k].build);
        if (build && record->builds[k].until == FL__ALL_WRITES)
            found = build;
    }
    return found;
}

/* A switch needs both of two data voters: R6 in host/release/release.h. If the disk of one is damaged, the
 * operator therefore gives the rollout up, and the other member must serve with the witness alone. */
static void maybe_give_up_rollout(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    const struct fl_sim_life *life = history->life;
    const bool lacks_data_voter = life->plan.data_count == 2 && life->is_hurt && life->plan.victim < 2;
    if (!lacks_data_voter || fl__life_now(life) < releases->stepped_at + GIVE_UP_US)
        return;
    const struct fl__life_node *survivor = &life->nodes[1 - life->plan.victim];
    if (survivor->power != FL__POWER_ON || survivor->node->release.mode != FL__RELEASE_STANDS_BY)
        return;
    struct fl__sim_build *build = find_agreed_build(releases, &survivor->node->release.record);
    if (!build || build == releases->target)
        return;
    releases->target = releases->previous = build;
    releases->restarts_left = UINT32_MAX;
}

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

void fl__releases_act(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl_sim_life *life = history->life;
    const fl_time_us now = fl__life_now(life);
    const bool has_faults = life->fault_at != FL__NEVER;
    const struct fl__life_node *cut = NULL;
    bool all_pass = true, all_serve = true;
    life->deploy_at = now + POLL_US;
    maybe_give_up_rollout(history);
    for (struct fl__life_node *member = life->nodes; member < life->nodes + life->plan.data_count; member++) {
        const struct fl__deployment *host = &releases->hosts[member->number];
        const struct fl_replica_status *status = runs(member, host) ? &host->dispatcher->status : NULL;
        all_serve &= status || member->power != FL__POWER_ON; /* A stop must end, also on a hurt member. */
        if (is_hurt(member))
            continue;
        all_serve &= status && status->is_ready && member->node->release.mode == FL__RELEASE_RUNS;
        all_pass &= status && (status->is_ready || status->is_standing_by);
        cut = status && member->node->machine_report.cut_at != 0 ? member : cut;
    }
    if (cut && now < releases->uncut_at + PATIENCE_US)
        return;
    releases->uncut_at = now;
    const bool must_pass = life->plan.is_calm && !history->programs.is_spoiled &&
                           !releases->builds[releases->build_count - 1].cannot_load;
    const fl_time_us patience_us = (1 + 4 * (fl_time_us)releases->rescue_count) * PATIENCE_US;
    const bool may_step = all_pass ? now >= releases->stepped_at + (has_faults ? releases->pause_us : 0)
                                   : !must_pass && now >= releases->stepped_at + patience_us;
    if (releases->build_count > 1)
        fl__count_rule(life->result, FL__RULE_RELEASE);
    if (releases->build_count > 1 && !releases->may_need_operator && !history->programs.is_spoiled)
        fl__count_rule(life->result, FL__RULE_OPERATOR);
    if (cut)
        rescue(history, cut);
    else if (now > releases->stepped_at + STUCK_US && !all_serve)
        fl__life_fail(life, FL__RULE_RELEASE,
                      "release: long after the last restart, a member does not serve");
    else if (!may_step || continue_rollout(history))
        return;
    else if (has_faults && history->returned > releases->inherited &&
             releases->build_count < FL__LOGICS_MAX - 1)
        begin_rollout(history);
    else if (!has_faults && all_serve)
        life->deploy_at = FL__NEVER;
}

/* replica_releases.c - follows the releases of simulated replicas: see replica_releases.h. */
#include "sim/machines/replica_releases.h"

#include "base/acceptance.h"
#include "host/node/host.h"
#include "host/replication/crashes.h"
#include "replica/dispatcher.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/machines/replica_history.h"

#include <stdio.h>
#include <string.h>

#define CHECKPOINT "data/" FL__CHECKPOINT_NAME

static void begin_cluster(struct fl__replica_history *history, const struct fl__sim_build *build)
{
    struct fl__replica_releases *releases = &history->releases;
    fl__rollouts_begin(history, build);
    releases->void_until = releases->served[releases->served_count - 1].opened;
    releases->narrowed_at = 0;
    history->prices.told = fl__prices_rewind(&history->prices, history->prices.told, history->returned);
}

void fl__releases_draw(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    struct fl_sim_life *life = history->life;
    struct fl__chance *chance = &releases->chance;
    *chance = fl__chance_begin(life->plan.seed, FL__STREAM_RELEASES);
    releases->damages_checkpoints =
        fl__chance_is(chance, 300) && !life->plan.is_calm && !(life->options->without >> FL_SIM_DAMAGE & 1);
    fl__prices_init(&history->prices, fl__chance_is(chance, 850) ? 1000 : 100);
    releases->served_count = 1;
    begin_cluster(history, fl__builds_begin(&releases->builds, chance));
    fl__rollouts_draw_founders(history);
    life->deploy_at = fl__chance_from(chance, FL__SECOND / 2, 3 * FL__SECOND);
    life->heals_all = true;
}

/* Another logic may run the writes from this entry on. */
static void accept_writes(struct fl__replica_history *history, fl_index first)
{
    for (size_t k = history->position_count - 1; k > 0 && history->positions[k].index >= first; k--)
        history->positions[k].is_accepted = true;
}

void fl__releases_restore(struct fl__replica_history *history)
{
    struct fl__replica_releases *releases = &history->releases;
    const struct fl__disaster *disaster = &history->life->disaster;
    const struct fl__sim_build *build = releases->rollout.target;
    if (build->edit == FL__EDIT_CANNOT_LOAD)
        build = releases->rollout.previous;
    if (disaster->point_marks != 0) {
        /* After an accepted cut, the new logic has run the writes after the base. A restore that ends before
         * the switch gives them back to the old logic. */
        while (releases->served[releases->served_count - 1].opened > disaster->inherited.first)
            accept_writes(history, releases->served[--releases->served_count].base + 1);
        const struct fl__sim_build *served = releases->served[releases->served_count - 1].build;
        build = served ? fl__builds_find(&releases->builds, served->made.id) : build;
    } else { /* A backup keeps no release, so any build may begin the first one. */
        releases->served[0] = (struct fl__sim_release){0};
        releases->served_count = 1;
    }
    releases->is_restored = true;
    begin_cluster(history, build);
}

bool fl__releases_skip(struct fl__replica_history *history, struct fl_node *node, fl_index index,
                       enum fl_skip how)
{
    const bool accepts_cut = how == FL_SKIP_ACCEPT && index == node->machine_report.cut_at;
    if (fl_node_skip(node, index, how, NULL) != FL_OK)
        return false;
    history->releases.has_accepted |= how == FL_SKIP_ACCEPT;
    if (accepts_cut)
        accept_writes(history, index);
    return true;
}

/* ---------------------------------------------------------------------------------------------- processes */

static struct fl__deployment *host_of(const struct fl__replica_state *state)
{
    return &state->history->releases.hosts[state->member->number];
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

static void maybe_damage_checkpoint(const struct fl__replica_state *state)
{
    struct fl__replica_releases *releases = &state->history->releases;
    struct fl__disk *disk = state->member->disk;
    size_t size;
    const uint64_t how = fl__chance_below(&releases->chance, 12);
    if (!releases->damages_checkpoints || state->history->life->fault_at == FL__NEVER || how > 2 ||
        !fl__disk_bytes(disk, CHECKPOINT, &size) || size == 0)
        return;
    if (how == 0)
        fl__disk_flip(disk, CHECKPOINT, fl__chance_below(&releases->chance, size), 1);
    else if (how == 1)
        fl__disk_cut(disk, CHECKPOINT, fl__chance_below(&releases->chance, size));
    else
        fl__disk_lose(disk, CHECKPOINT);
    fl__life_tell(state->member, "damaged", false,
                  how == 2 ? "its checkpoint is GONE" : "its checkpoint is DAMAGED");
}

static uint32_t bit_of(const struct fl__sim_build *build)
{
    return 1u << (build->code - 'A');
}

static bool has_old_fairlead(const struct fl__life_node *member)
{
    return member->life->upgrade.old_nodes >> member->number & 1;
}

void fl__releases_start(struct fl__replica_state *state)
{
    struct fl__deployment *host = host_of(state);
    struct fl__replica_host *versions = &state->history->programs.hosts[state->member->number];
    host->stop_by = 0;
    host->has_stood_by = false;
    host->end_mark = 0;
    host->needed_version = 0;
    draw_restart_loop(state);
    fl__rollouts_maybe_stray(state);
    state->build = host->build;
    state->program.version = host->build->version;
    if (versions->version_max < host->build->version)
        versions->version_max = host->build->version;
    host->codes |= bit_of(host->build);
    if (!has_old_fairlead(state->member))
        host->upgraded_codes |= bit_of(host->build);
    maybe_damage_checkpoint(state);
}

void fl__releases_fill_options(const struct fl__replica_state *state, struct fl__dispatcher *dispatcher,
                               struct fl_node_options *options)
{
    const struct fl__sim_build *build = state->build;
    host_of(state)->dispatcher = dispatcher;
    options->crash_record = &host_of(state)->record;
    options->program_id = (uint8_t)build->source;
    fl__dispatcher_set_build(dispatcher, has_old_fairlead(state->member) ? &build->old : &build->made,
                             options);
}

/* A member replays older writes if it cannot read its checkpoint, so only calm runs change a setting. */
void fl__releases_open(const struct fl__replica_state *state, const struct fl_node *node)
{
    const struct fl_sim_life *life = state->history->life;
    const bool has_setting = state->build->edit == FL__EDIT_SETTING && life->plan.is_calm;
    host_of(state)->setting_until = has_setting ? node->release.checkpoint.id.index : 0;
    if (host_of(state)->setting_until > node->release.record.opened)
        fl__mark(life->result, FL__MARK_SETTING_CHANGED);
}

void fl__releases_run_write(struct fl__replica_state *state, const struct fl_command *command)
{
    const struct fl_node *node = state->member->node;
    if (!state->build)
        return;
    const uint32_t lowest = command->lowest_version - state->history->wrapper.version;
    if (node && command->index > node->release.record.opened &&
        command->index <= host_of(state)->setting_until)
        fl__replica_state_fail(state, FL__RULE_REWRITE,
                               "a process with a changed setting runs a write that its checkpoint has");
    if (lowest > 0 && state->build->prices[lowest] != state->build->prices[0])
        fl__mark(state->history->life->result, FL__MARK_VERSION_RAISED);
    fl__prices_apply(state,
                     state->build->prices[lowest < state->build->version ? lowest : state->build->version]);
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

/* -------------------------------------------------------------------------------------------------- rules */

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

/* Witnesses may side with the data members that are connected: R6 in host/release/release.h. */
static void check_first_build(const struct fl__replica_state *state)
{
    const struct fl__replica_releases *releases = &state->history->releases;
    const struct fl_sim_life *life = state->history->life;
    const bool has_founders = life->membership.every == 0 && !releases->is_restored;
    uint32_t count = life->plan.count - life->plan.data_count;
    bool do_builds_differ = false;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        count += (releases->hosts[n].codes & bit_of(state->build)) != 0;
        do_builds_differ |= releases->hosts[n].build->code != state->build->code;
    }
    if (do_builds_differ)
        fl__mark(life->result, life->plan.count > life->plan.data_count ? FL__MARK_BUILD_CHOSEN_WITH_WITNESS
                                                                        : FL__MARK_BUILD_CHOSEN);
    if (has_founders && 2 * count <= life->plan.count)
        fl__replica_state_fail(state, FL__RULE_BUILD,
                               "the first release has a build that no majority has had");
}

static void check_gate(const struct fl__replica_state *state)
{
    const struct fl_sim_life *life = state->history->life;
    const struct fl__roster *roster = &state->member->node->roster;
    uint32_t common = UINT32_MAX;
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        for (uint32_t k = 0; k < roster->count; k++)
            if (strcmp(roster->members[k].name, life->nodes[n].name) == 0)
                common &= state->history->releases.hosts[n].upgraded_codes;
    if (common == 0)
        fl__replica_state_fail(state, FL__RULE_BUILD, "level 19 begins, and the members never had one build");
}

static bool has_file(const struct fl__life_node *member, fl_index cut)
{
    char path[FL__PATH_MAX];
    size_t size;
    (void)snprintf(path, sizeof path, "data/" FL__ACCEPTANCE_PREFIX "%" PRIu64, cut);
    return fl__disk_bytes(member->disk, path, &size) != NULL;
}

/* The member runs the release of a later record than any member before it. */
static void note_switch(const struct fl__replica_state *state)
{
    struct fl__replica_history *history = state->history;
    struct fl__replica_releases *releases = &history->releases;
    const struct fl__release_record *record = &state->member->node->release.record;
    const struct fl__sim_build *before = releases->served[releases->served_count - 1].build;
    fl_assert(releases->served_count < FL__SIM_RELEASES_MAX);
    releases->served[releases->served_count++] =
        (struct fl__sim_release){record->opened, record->base, state->build};
    if (before && history->coordination.has_timers &&
        fl__builds_find(&releases->builds, before->made.id)->version > state->build->version)
        fl__mark(history->life->result, FL__MARK_VERSION_LOWERED);
    if (before && before->prices[0] == state->build->prices[0])
        fl__mark(history->life->result, FL__MARK_BUILD_HARMLESS);
    /* A file accepts its cut when a member takes it, which may be long after the operator has left it. */
    for (uint32_t n = 0; n < history->life->plan.data_count; n++) {
        const fl_index cut = releases->hosts[n].accepted;
        if (cut <= record->base || cut <= record->void_until)
            continue;
        accept_writes(history, cut);
        if (!has_file(&history->life->nodes[n], cut))
            fl__mark(history->life->result, FL__MARK_CUT_BY_FILE);
    }
}

/* For a member that runs. */
static void check_release(const struct fl__replica_state *state)
{
    struct fl__replica_releases *releases = &state->history->releases;
    struct fl_sim_life *life = state->history->life;
    const struct fl_node *node = state->member->node;
    const struct fl__release_record *record = &node->release.record;
    if (record->opened > releases->served[releases->served_count - 1].opened)
        note_switch(state);
    struct fl__sim_release *latest = &releases->served[releases->served_count - 1];
    if (record->opened != latest->opened)
        return; /* The member has yet to learn of a switch. */
    if (!latest->build && life->upgrade.from == 0)
        check_first_build(state);
    const bool names_code = record->count == 1 && record->builds[0].build == state->build->made.id;
    const bool is_narrowed =
        releases->narrowed_at == 0 && names_code && node->roster.level >= FL__LEVEL_ONE_BUILD;
    if (!latest->build || is_narrowed)
        latest->build = state->build;
    if (is_narrowed)
        releases->narrowed_at = record->index;
    if (is_narrowed && life->upgrade.from != 0 && record->opened == 0 && !releases->builds.has_option)
        fl__mark(life->result,
                 releases->builds.is_named ? FL__MARK_NAMED_RELEASE_NARROWED : FL__MARK_RELEASE_NARROWED);
    if (releases->narrowed_at == 0 || record->index < releases->narrowed_at)
        return;
    if (releases->builds.count > 1)
        fl__count_rule(life->result, FL__RULE_BUILD);
    if (state->build->code != latest->build->code)
        fl__replica_state_fail(state, FL__RULE_BUILD, "a second build runs in one release");
}

void fl__releases_check(struct fl__replica_state *state)
{
    if (!state->build || !state->member->node)
        return;
    const struct fl_sim_life *life = state->history->life;
    const struct fl_node *node = state->member->node;
    struct fl__deployment *host = host_of(state);
    const bool runs = node->release.mode == FL__RELEASE_RUNS;
    forget_void_writes(state);
    run_restart_loop(state);
    if (host->dispatcher->outbox.session != 0 && host->dispatcher->batch_count == 0)
        node->fatal.crashes->is_stale = false; /* As in replica/threads.c. */
    /* A bootstrap or a restore may make a configuration that has level 19 from the start. */
    const bool is_appended = node->roster.index > 1 && node->roster.index > life->disaster.inherited.first;
    if (life->upgrade.from != 0 && is_appended &&
        node->roster.began[FL__LEVEL_ONE_BUILD] == node->roster.index)
        check_gate(state);
    host->has_stood_by |= node->release.mode == FL__RELEASE_STANDS_BY;
    if (host->has_stood_by)
        fl__mark(life->result, runs ? FL__MARK_BUILD_SWITCHED : FL__MARK_BUILD_STOOD_BY);
    if (!runs)
        return;
    check_release(state);
    fl__reruns_check(state);
}

bool fl__releases_have_one_build(const struct fl__replica_history *history)
{
    return history->releases.narrowed_at != 0;
}

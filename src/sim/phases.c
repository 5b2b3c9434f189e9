/* phases.c - lists the modules of a run of whole nodes, and leads the run through its phases: see
 * phases.h. */
#include "sim/phases.h"

#include "core/core.h"
#include "sim/common/sim.h"
#include "sim/nodes/availability.h"
#include "sim/nodes/census.h"
#include "sim/nodes/deletions.h"
#include "sim/nodes/fatal_entries.h"
#include "sim/nodes/group_process.h"
#include "sim/nodes/harm.h"
#include "sim/nodes/life.h"
#include "sim/nodes/listed_cluster.h"
#include "sim/nodes/listed_faults.h"
#include "sim/nodes/neighbors.h"
#include "sim/nodes/power.h"
#include "sim/nodes/promises.h"
#include "sim/nodes/rot.h"
#include "sim/nodes/sleeping_leader.h"
#include "sim/restore/archive.h"
#include "sim/restore/restore_point.h"
#include "sim/service/witnesses.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define TROUBLE_US (20 * FL__SECOND)
#define PEACE_US (60 * FL__SECOND)
#define SLOW_CLIENTS_US (20 * FL__MILLISECOND)
#define DECISION_POLL_US (300 * FL__MILLISECOND)
#define DRIFT_MAX 100000

/* -------------------------------------------------------------------------------------------- the modules */

static fl_time_us transfer_time(const struct fl_sim_life *life)
{
    return life->transfer_at;
}

static void transfer(struct fl_sim_life *life)
{
    life->transfer_at = fl__life_now(life) + 1 + fl__chance_below(&life->moves, 2 * life->transfer_every);
    fl__life_transfer(life);
}

static fl_time_us save_time(const struct fl_sim_life *life)
{
    return life->save_at;
}

/* Somebody has the leader's cluster take a snapshot. */
static void save(struct fl_sim_life *life)
{
    life->save_at = fl__life_now(life) + 1 + fl__chance_below(&life->saving, 2 * life->save_every);
    for (uint32_t n = 0; n < life->plan.count; n++) {
        struct fl__life_node *node = &life->nodes[n];
        if (node->power == FL__POWER_ON && node->node && fl_node_snapshot(node->node) == FL_OK)
            fl__life_tell(node, "snapshot", true, "starts a snapshot on all members");
    }
}

static fl_time_us deploy_time(const struct fl_sim_life *life)
{
    return life->deploy_at;
}

static void deploy(struct fl_sim_life *life)
{
    life->deploy(life->machine.context);
}

static fl_time_us work_time(const struct fl_sim_life *life)
{
    return life->work_at;
}

static void work(struct fl_sim_life *life)
{
    life->tenant->work(life);
}

static const struct fl__life_module transfers = {.next_time = transfer_time, .act = transfer};
static const struct fl__life_module saves = {.next_time = save_time, .act = save};
static const struct fl__life_module deployments = {.next_time = deploy_time, .act = deploy};
static const struct fl__life_module tenant_work = {.next_time = work_time, .act = work};

/* The order decides what happens first at one moment. With another order, the seeds give other runs. */
const struct fl__life_module *const fl__life_modules[] = {
    &fl__power_life_module,
    &fl__rot_life_module,
    &fl__census_life_module,
    &fl__leases_life_module,
    &fl__leader_faults_life_module,
    &fl__prompt_reads_life_module,
    &fl__harm_life_module,
    &transfers,
    &saves,
    &fl__membership_faults_life_module,
    &fl__listed_cluster_life_module,
    &fl__preferred_leader_life_module,
    &fl__disaster_life_module,
    &fl__archive_life_module,
    &fl__restore_point_life_module,
    &fl__upgrade_life_module,
    &fl__fatal_entries_life_module,
    &fl__lasting_faults_life_module,
    &fl__group_misuse_life_module,
    &fl__neighbors_life_module,
    &fl__promises_life_module,
    &fl__witnesses_life_module,
    &deployments,
    &tenant_work,
    NULL,
};

/* --------------------------------------------------------------------------------------------- the faults */

/* How many events the faults may take. The rest is left for the later phases, which are longer in runs with
 * lasting faults or releases. */
static uint64_t first_cluster_events(const struct fl_sim_life *life)
{
    const uint64_t events_max = life->options->events_max;
    if (life->options->lasting_faults)
        return events_max / 10;
    return life->plan.has_releases ? events_max / 4 : events_max / 2;
}

/* The faults go on a little beyond the decision, so that the archiver gets it too. */
static void await_decision(struct fl_sim_life *life)
{
    const uint64_t events_max = fl__world_events(life->world) + 2 * life->options->events_max;
    const fl_time_us end = fl__life_now(life) + TROUBLE_US;
    for (bool awaits = fl__archive_awaits_decision(life); awaits;) {
        awaits = fl__archive_awaits_decision(life) && fl__life_now(life) < end &&
                 fl__world_events(life->world) < events_max && !life->result->failed;
        fl__life_run(life, fl__life_now(life) + DECISION_POLL_US, events_max);
    }
}

/* A backup is made at some moment before each disaster, and a new cluster gets half as many
 * events as the first one. */
static void make_trouble(struct fl_sim_life *life)
{
    struct fl__disaster *disaster = &life->disaster;
    uint64_t begin = 0, events = first_cluster_events(life);
    for (fl_time_us time = TROUBLE_US;; time = TROUBLE_US / 2) {
        const fl_time_us now = fl__life_now(life);
        if (disaster->left > 0) {
            const uint64_t percent = fl__chance_from(&disaster->chance, 30, 100);
            fl__life_run(life, now + time / 100 * percent, begin + events / 100 * percent);
            if (!disaster->backup || fl__chance_is(&disaster->chance, 700))
                fl__disaster_back_up(life);
        }
        fl__life_run(life, now + time, begin + events);
        if (disaster->left == 0 || life->result->failed)
            return;
        await_decision(life);
        fl__disaster_strike(life);
        begin = fl__world_events(life->world);
        events = life->options->events_max / (life->plan.has_releases ? 8 : 4);
    }
}

/* -------------------------------------------------------------------------------------------------- peace */

/* The waits below end only with success or a failure. So they call fl__rule_fail() themselves, because
 * proof/trace/tap.c silences fl__life_fail(). */

/* A majority, or all; without the node whose disk is hurt. */
static uint32_t draw_healthy(struct fl_sim_life *life)
{
    uint32_t count = life->plan.count;
    bool is_all = fl__chance_is(&life->faults, 400) || !life->is_founded || life->heals_all;
    uint32_t hurt = life->is_hurt ? 1u << life->plan.victim : 0;
    return is_all ? ((1u << count) - 1) & ~hurt : fl__chance_majority(&life->faults, count, hurt);
}

static void make_peace(struct fl_sim_life *life)
{
    fl__life_calm_down(life);
    life->is_peace = true;
    life->healthy = draw_healthy(life);
    fl__life_heal(life, life->healthy);
    fl__node_look_after_all(life);
    fl__availability_check_recovery(life);
    life->tenant->rest(life);
    fl__node_look_after_all(life);
}

/* The nodes that have left, or lost their disks, come back. */
static void reunite(struct fl_sim_life *life)
{
    fl_time_us since = fl__life_now(life);
    if (life->membership.every == 0 || life->result->failed)
        return;
    fl__life_end_faults(life);
    while (!life->result->failed && !fl__membership_faults_is_done(life, since))
        fl__life_run(life, fl__life_now(life) + 20 * FL__MILLISECOND, UINT64_MAX);
}

/* The upgrade comes to its end, for which all nodes must run. */
static void finish_upgrade(struct fl_sim_life *life)
{
    const fl_time_us end = fl__life_now(life) + 3 * PEACE_US;
    if (life->upgrade.done_at != FL__NEVER || life->result->failed)
        return;
    fl__life_end_faults(life);
    fl__count_rule(life->result, FL__RULE_V14);
    while (life->upgrade.done_at == FL__NEVER && !life->result->failed) {
        if (fl__life_now(life) >= end)
            fl__rule_fail(life->result, FL__RULE_V14,
                          "V14: all nodes run the new version, and its level does not begin");
        fl__life_run(life, fl__life_now(life) + 20 * FL__MILLISECOND, UINT64_MAX);
    }
}

static void finish_rollout(struct fl_sim_life *life)
{
    if (life->deploy_at != FL__NEVER)
        fl__life_end_faults(life);
    while (life->deploy_at != FL__NEVER && !life->result->failed)
        fl__life_run(life, life->deploy_at + 1, UINT64_MAX);
}

/* How long the healed cluster may take to settle. */
static fl_time_us settling_us_max(const struct fl_sim_life *life)
{
    const bool has_slow_disks = life->plan.world.disk_rate > 0;
    /* Callbacks that have failed are tried after growing pauses, and transfers that have failed often pause
     * for a minute. */
    const bool has_growing_pauses = life->plan.has_replicas || life->options->lasting_faults;
    fl__exempt_if(life->result, FL__EXEMPT_GROWING_PAUSES, has_growing_pauses);
    /* A journal writes a whole page for each entry, if the log's writes are limited to one. */
    if (life->plan.has_groups && has_slow_disks)
        return 9 * PEACE_US;
    /* A reunion may take long, and clients write meanwhile: more is on its way then. With slow disks, one
     * leader after the other may step down because its own disk does not respond. */
    if (life->membership.every > 0 || has_slow_disks || has_growing_pauses)
        return 3 * PEACE_US;
    return PEACE_US;
}

/* Time passes until all is as it must be; false: it has not come to that. */
static bool settle(struct fl_sim_life *life)
{
    const fl_time_us end = fl__life_now(life) + settling_us_max(life);
    fl__count_rule(life->result, FL__RULE_V1);
    fl__exempt_if(life->result, FL__EXEMPT_ALL_SLOW, life->plan.world.disk_rate > 0);
    while (!life->tenant->settle(life) || !fl__neighbors_have_served(life->neighbors) ||
           !fl__witnesses_have_caught_up(life)) {
        if (fl__life_now(life) >= end || life->result->failed)
            return false;
        fl__life_run(life, fl__life_now(life) + 20 * FL__MILLISECOND, UINT64_MAX);
    }
    return true;
}

/* What clients left behind when they went has a while to come to its end. */
static void come_to_rest(struct fl_sim_life *life)
{
    fl_time_us end = fl__life_now(life) + PEACE_US;
    char text[200];
    fl__count_rule(life->result, FL__RULE_S9);
    while (!fl__census_close(life, text, sizeof text)) {
        if (fl__life_now(life) >= end)
            fl__rule_fail(life->result, FL__RULE_S9, text);
        if (life->result->failed)
            return;
        fl__life_run(life, fl__life_now(life) + 100 * FL__MILLISECOND, UINT64_MAX);
    }
}

static void await_preferred_leader(struct fl_sim_life *life)
{
    if (life->options->lasting_faults || life->plan.has_releases)
        return;
    while (!life->result->failed && !fl__preferred_leader_has_returned(life))
        fl__life_run(life, fl__life_now(life) + life->plan.election_timeout_us, UINT64_MAX);
}

static void come_to_verdict(struct fl_sim_life *life)
{
    make_peace(life);
    bool is_settled = settle(life);
    if (is_settled) {
        await_preferred_leader(life);
        come_to_rest(life);
        /* A leader that peace has left out may have acknowledged more than it could tell the others. */
        fl__life_run(life, fl__life_now(life) + 2 * life->plan.election_timeout_us, UINT64_MAX);
        is_settled = settle(life);
    }
    for (uint32_t n = 0; n < life->plan.count; n++)
        fl__exempt_if(life->result, FL__EXEMPT_NO_LINK_TO_LEADER,
                      (life->healthy >> n & 1) && !fl__life_counts(&life->nodes[n]));
    if (is_settled)
        life->tenant->judge(life);
    else
        fl__rule_fail(life->result, FL__RULE_V1,
                      "V1: a majority is healed, and does not answer everything in a minute");
    life->tenant->strike_after_verdict(life);
    fl__deletions_finish(life);
}

/* -------------------------------------------------------------------------------------------------- a run */

static void on_send(void *context, const struct fl__disk *disk, const struct fl_io_buffer *buffers,
                    uint32_t count)
{
    struct fl_sim_life *life = context;
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (life->nodes[n].disk == disk)
            fl__life_hear(&life->nodes[n], buffers, count);
}

/* The modules see only the end of a step. While a node opens, one step may hold several snapshots of another
 * node, and the check of repairs must see each of them. */
static void after_turns(void *context)
{
    struct fl_sim_life *life = context;
    life->tenant->check_turn(life);
    fl__witnesses_check_snapshots(life);
}

/* A process runs one node, or several groups. */
static void choose_hosting(struct fl_sim_life *life)
{
    const bool has_groups = life->plan.has_groups;
    life->directory = has_groups ? FL__GROUP_PROCESS_NODE : "data";
    if (has_groups && life->options->lasting_faults)
        life->misuse = fl__group_misuse_draw(&life->plan, life->options->without);
    if (has_groups)
        fl__neighbors_create(life);
    life->plan.world.on_send = has_groups ? NULL : on_send; /* See group_process.c. */
    life->plan.world.on_send_context = life;
}

/* Runs with lasting faults leave out the long procedures, which end only when all nodes are healed. The order
 * differs from that of the rows, because a module's draw looks at what the earlier ones have drawn. */
static void draw_features(struct fl_sim_life *life)
{
    const bool has_procedures = !life->options->lasting_faults;
    fl__witnesses_begin(life);
    if (has_procedures && life->tenant->runs_servers)
        fl__listed_cluster_draw(life);
    fl__preferred_leader_draw(life);
    const bool has_unlisted_servers = life->tenant->runs_servers && !life->member_list;
    const bool has_troubled_replicas = life->plan.has_replicas && !life->plan.is_calm;
    if (has_procedures && (has_unlisted_servers || has_troubled_replicas)) {
        fl__disaster_draw(life);
        fl__archive_draw(life);
        life->disaster.restore_to_entry = life->archive ? fl__restore_point_restore : NULL;
    }
    const bool has_bare_snapshots =
        !life->tenant->runs_servers && !life->plan.has_replicas && fl__life_compacts(life);
    if (has_procedures && !life->witnesses &&
        (has_unlisted_servers || has_troubled_replicas || has_bare_snapshots))
        fl__upgrade_draw(life);
    if (has_procedures && has_unlisted_servers)
        fl__fatal_entries_draw(life);
    fl__membership_faults_begin(life);
    fl__leases_draw(life);
    fl__leader_faults_draw(life);
    if (life->options->lasting_faults && !fl__life_compacts(life))
        life->plan.log_size_max = (uint64_t)1 << 30; /* A full log would stay full. */
}

static void open_all(struct fl_sim_life *life)
{
    struct fl__chance clocks = fl__chance_begin(life->plan.seed, FL__STREAM_CLOCKS);
    int32_t drift_part = fl__chance_is(&clocks, 500) ? 1 : 1000; /* As bad as none is, or as most are. */
    for (uint32_t n = 0; n < life->plan.count; n++) {
        struct fl__life_node *node = &life->nodes[n];
        node->life = life;
        node->number = n;
        node->disk = fl__disk_create();
        if (life->plan.weights[FL_SIM_CLOCK] > 0)
            node->drift = (int32_t)fl__chance_below(&life->faults, 2 * DRIFT_MAX + 1) - DRIFT_MAX;
        node->drift /= drift_part;
        snprintf(node->name, sizeof node->name, "n%" PRIu32, n + 1);
        snprintf(node->peer, sizeof node->peer, "127.0.0.1:%" PRIu32, 7601 + 10 * n);
        snprintf(node->client, sizeof node->client, "127.0.0.1:%" PRIu32, 7600 + 10 * n);
    }
    fl__leases_set_clocks(life);
    life->tenant->begin(life);
    fl__node_look_after_all(life);
}

static void close_all(struct fl_sim_life *life)
{
    for (uint32_t n = 0; n < life->plan.count; n++) {
        struct fl__life_node *node = &life->nodes[n];
        if (fl__node_runs(node))
            fl__node_die(node, true);
        for (uint32_t k = 0; node->power == FL__POWER_DYING && !fl__node_is_closed(node) && k < 10000; k++)
            fl__world_advance(life->world, FL__MILLISECOND);
        fl_assert(node->power == FL__POWER_OFF || fl__node_is_closed(node));
        fl__node_unplug(node);
        fl__disk_destroy(node->disk);
    }
    life->tenant->end(life);
    fl__disk_destroy(life->image);
    fl__world_destroy(life->world);
    for (size_t k = 0; fl__life_modules[k]; k++)
        if (fl__life_modules[k]->release)
            fl__life_modules[k]->release(life);
}

void fl__phases_run(const struct fl_sim_options *options, const struct fl__life_plan *plan,
                    const struct fl__tenant *tenant, const struct fl_sim_machine *machine,
                    struct fl_sim_result *result)
{
    struct fl_sim_life *life = calloc(1, sizeof *life);
    if (!life)
        fl_panic(__FILE__, __LINE__, "out of memory");
    *result = (struct fl_sim_result){.has_whole_nodes = true};
    life->tenant = tenant;
    if (machine)
        life->machine = *machine;
    life->plan = *plan;
    if (life->plan.client_count > options->clients_max)
        life->plan.client_count = options->clients_max;
    life->options = options;
    life->result = result;
    life->world = fl__world_create(fl__mix64(plan->seed) + 1);
    life->faults = fl__chance_begin(plan->seed, FL__STREAM_FAULTS);
    life->workload = fl__chance_begin(plan->seed, FL__STREAM_WORKLOAD);
    life->disk = fl__chance_begin(plan->seed, FL__STREAM_DISK);
    life->ends = fl__chance_begin(plan->seed, FL__STREAM_ENDS);
    life->scratches = fl__chance_begin(plan->seed, FL__STREAM_SCRATCHES);
    life->promises = fl__promises_create();
    life->census = fl__census_create();
    choose_hosting(life);
    life->plan.world.after_turns = after_turns;
    life->plan.world.after_turns_context = life;
    life->work_at = life->deploy_at = FL__NEVER;
    life->moves = fl__chance_begin(plan->seed, FL__STREAM_OPERATOR);
    life->transfer_every = fl__chance_transfers(&life->moves);
    life->transfer_at = life->transfer_every ? life->transfer_every : FL__NEVER;
    life->saving = fl__chance_begin(plan->seed, FL__STREAM_SAVING);
    if (fl__chance_is(&life->saving, 800))
        life->save_every = fl__chance_octave(&life->saving, 10, 4000) * FL__MILLISECOND;
    life->save_at = life->save_every ? life->save_every : FL__NEVER;
    memcpy(life->cluster_id, "sixteen bytes id", sizeof life->cluster_id);
    life->upgrade.act_at = FL__NEVER;
    draw_features(life);
    fl__world_set(life->world, &life->plan.world);
    open_all(life);
    life->fault_at = fl__life_after(life, life->plan.fault_every) + FL__SECOND / 2;
    if (life->member_list)
        fl__listed_faults_run(life);
    else
        make_trouble(life);
    fl__fatal_entries_cure(life);
    fl__upgrade_hurry(life);
    /* Busy clients would cost millions of events while nodes join or are upgraded. */
    if ((life->disaster.is_drawn || life->upgrade.from > 0) && life->plan.think_us < SLOW_CLIENTS_US)
        life->plan.think_us = SLOW_CLIENTS_US;
    reunite(life);
    finish_upgrade(life);
    finish_rollout(life);
    fl__sleeping_leader_strike(life);
    if (tenant->strike_idle)
        tenant->strike_idle(life);
    if (options->lasting_faults) {
        fl__availability_check(life);
        reunite(life);
    }
    come_to_verdict(life);
    life->is_over = true;
    result->events = fl__world_events(life->world);
    result->strikes = life->strikes;
    result->time_us = fl__life_now(life);
    result->trace_hash = fl__world_hash(life->world);
    close_all(life);
    free(life);
}

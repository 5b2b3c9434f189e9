/* recovery.c - applies the rules of common/outage.h to whole nodes: see recovery.h. */
#include "sim/nodes/recovery.h"

#include "core/core.h"
#include "host/node/host.h"
#include "host/node/peer_state.h"
#include "host/placement/fitness.h"
#include "sim/common/outage.h"
#include "sim/common/sim.h"
#include "sim/nodes/harm.h"
#include "sim/nodes/life.h"
#include "sim/nodes/power.h"

#define WRITE_SIZE 16
#define CONNECT_US                                                                                           \
    (4 * FL__SECOND) /* An attempt that began before the link was healed, a pause, a greeting. */
#define THINK_PART 4 /* Clients pause for this part of the election time-out, also before they reconnect. */
#define STALL_TIMEOUTS_MAX 40
#define WATCH_TIMEOUTS 25

struct recovery {
    struct fl_sim_life *life;
    struct fl__chance dice;
    uint32_t healed;
    fl_time_us links_work_at, connected_by;
    fl_index backlog;                       /* The longest log at the beginning. */
    uint64_t committed[FL__LIFE_NODES_MAX]; /* Requests, by the previous step. */
};

static bool is_healed(const struct recovery *recovery, const struct fl__life_node *node)
{
    return (recovery->healed >> node->number & 1) && node->power == FL__POWER_ON;
}

static bool are_connected(const struct recovery *recovery)
{
    struct fl__life_node *nodes = recovery->life->nodes, *end = nodes + recovery->life->plan.count;
    for (const struct fl__life_node *node = nodes; node < end; node++)
        for (const struct fl__life_node *peer = nodes; peer < node && is_healed(recovery, node); peer++) {
            const struct fl__slot *slot = fl__transport_named(&node->node->transport, peer->name);
            if (is_healed(recovery, peer) && !(slot && slot->is_up))
                return false;
        }
    return true;
}

/* The promise needs state machines that keep up, and room in the log and on the disk. */
static bool can_serve(const struct fl_node *node)
{
    const bool is_machine_busy = node->snapshots.must_load || node->applier.batch_count > 0;
    return !is_machine_busy && !fl__fitness_is_damaged(node) && !node->machine_report.is_in_doubt &&
           !fl__fitness_is_log_full(node) && !fl__peer_state_is_full(node);
}

static void look_at(struct recovery *recovery, struct fl__life_node *node, struct fl__outage_step *step)
{
    const struct fl_node_status status = fl__node_status_of(node);
    const struct fl__tenant *tenant = node->life->tenant;
    step->has_written |=
        status.committed > recovery->committed[node->number] && status.applied > recovery->backlog;
    recovery->committed[node->number] = status.committed;
    step->is_excused |= !can_serve(node->node) || status.applied < fl__min(status.commit, recovery->backlog);
    step->caught_up += fl__min(status.last, recovery->backlog);
    for (const struct fl_node_job *job = status.jobs; job < status.jobs + FL_JOBS_MAX; job++)
        step->caught_up += job->kind == FL_JOB_GET ? job->done : 0;
    if (tenant->probe_state(node) != FL__PROBE_WAITS)
        tenant->probe(node, WRITE_SIZE, true);
}

static struct fl__outage_step run(void *context, fl_time_us duration_us)
{
    struct recovery *recovery = context;
    struct fl_sim_life *life = recovery->life;
    const fl_time_us now = fl__life_now(life);
    struct fl__outage_step step = {.is_excused = now < recovery->links_work_at ||
                                                 (now < recovery->connected_by && !are_connected(recovery))};
    for (struct fl__life_node *node = life->nodes; node < life->nodes + life->plan.count; node++) {
        step.is_transferring |= node->power == FL__POWER_ON && node->node->status.is_transferring;
        if (is_healed(recovery, node))
            look_at(recovery, node, &step);
    }
    fl__life_run(life, now + duration_us, UINT64_MAX);
    return step;
}

/* Without a name, the leader chooses as it does for a drain. */
static void transfer(void *context)
{
    struct recovery *recovery = context;
    struct fl_sim_life *life = recovery->life;
    const int leader = fl__life_leader(life);
    const uint64_t to = fl__chance_below(&recovery->dice, life->plan.count + 1);
    if (leader >= 0 && fl_node_transfer(life->nodes[leader].node,
                                        to < life->plan.count ? life->nodes[to].name : NULL) == FL_OK)
        fl__life_tell(&life->nodes[leader], "transfer", false, "is asked to transfer its leadership");
}

static void check(struct fl_sim_life *life, uint32_t healed, uint32_t watch_timeouts)
{
    const struct fl__life_plan *plan = &life->plan;
    const fl_time_us now = fl__life_now(life), timeout_us = plan->election_timeout_us,
                     think_us = plan->think_us;
    struct recovery recovery = {.life = life,
                                .dice = fl__chance_begin(plan->seed, FL__STREAM_RECOVERY),
                                .healed = healed,
                                .links_work_at =
                                    now + (plan->world.late_chance > 0 ? plan->world.late_us_max : 0),
                                .connected_by = timeout_us < FL__SECOND ? now + CONNECT_US : 0};
    for (struct fl__life_node *node = life->nodes; node < life->nodes + plan->count; node++)
        if (node->power == FL__POWER_ON)
            recovery.backlog = fl__max(recovery.backlog, node->node->status.last);
    life->plan.think_us = timeout_us / THINK_PART;
    fl__outage_check(&(struct fl__outage_cluster){.context = &recovery,
                                                  .timeout_us = timeout_us,
                                                  .watch_us = watch_timeouts * timeout_us,
                                                  .run = run,
                                                  .transfer = transfer},
                     life->result);
    life->plan.think_us = think_us;
}

/* Where all disks or all links are slow for the whole run, no majority is fast. */
void fl__life_check_recovery(struct fl_sim_life *life)
{
    const struct fl__world_settings *world = &life->plan.world;
    if (life->is_founded && world->disk_rate == 0 && world->link_rate == 0 && !life->options->lasting_faults)
        check(life, life->healthy, 1);
}

/* ------------------------------------------------------------------------------------------------ a stall */

static void heal(struct fl_sim_life *life, struct fl__chance *dice, uint32_t healed, bool has_stalled)
{
    struct fl__world_settings settings = life->world->settings;
    const bool renews = fl__chance_is(dice, 500);
    settings.slow_places &= ~(healed << 1);
    fl__world_set(life->world, &settings);
    fl__harm_heal_links(life, healed);
    for (struct fl__life_node *node = life->nodes; node < life->nodes + life->plan.count; node++) {
        const bool is_in = healed >> node->number & 1;
        if (is_in) {
            life->lasting.node_sync_us[node->number] = 0;
            fl__life_tell(node, "healed", false, "is healed");
        }
        if (!fl__node_runs(node) || !(is_in || (has_stalled && fl__chance_is(dice, 500))))
            continue;
        fl__memory_hang(node->io, FL__NEVER / 2); /* The end of a hang also ends the running syncs. */
        fl__memory_hang(node->io, 0);
        fl__lasting_faults_opened(node);
        if (renews)
            (void)fl__memory_reset_one(node->io, fl__chance_below(dice, 1000));
    }
}

void fl__life_check_recovery_from_stall(struct fl_sim_life *life)
{
    struct fl__chance dice = fl__chance_begin(~life->plan.seed, FL__STREAM_RECOVERY);
    const uint32_t count = life->plan.count;
    struct recovery client = {
        .life = life, .healed = fl__chance_majority(&dice, count, ~life->lasting.able & ((1u << count) - 1))};
    const bool stalls = fl__chance_is(&dice, 600);
    const fl_time_us paused_until = fl__life_now(life) + 2 * life->plan.think_us;
    life->plan.think_us = life->plan.election_timeout_us / THINK_PART;
    fl__life_run(life, paused_until, UINT64_MAX);
    const int leader = fl__life_leader(life);
    const uint32_t leaving = (uint32_t)fl__chance_below(&dice, count);
    for (struct fl__life_node *node = life->nodes; node < life->nodes + count && stalls; node++) {
        if (fl__node_runs(node))
            fl__memory_hang(node->io, FL__NEVER / 2);
        fl__life_tell(node, "disk", false, "its disk stalls");
    }
    if (life->membership.every > 0 && !(client.healed >> leaving & 1))
        fl__membership_faults_remove(&life->nodes[leaving], true);
    if (leader >= 0 && !stalls && fl__chance_is(&dice, 500))
        fl__node_die(&life->nodes[leader], true);
    for (uint64_t left = fl__chance_from(&dice, 1, STALL_TIMEOUTS_MAX); left > 0; left--)
        (void)run(&client, life->plan.election_timeout_us);
    heal(life, &dice, client.healed, stalls);
    check(life, client.healed, WATCH_TIMEOUTS);
}

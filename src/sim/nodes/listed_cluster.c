/* listed_cluster.c - draws the runs whose nodes start from a list of members, and steps these nodes. */
#include "sim/nodes/listed_cluster.h"

#include "host/node/host.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/power.h"

#include <stdlib.h>

/* In a thousand runs. Only the larger clusters can grow from three members, or lose two. */
#define SMALL_CLUSTER_CHANCE 80
#define LARGE_CLUSTER_CHANCE 240
#define WORK_EVERY_US (10 * FL__MILLISECOND)

/* Nodes do not join over slow links and disks: see membership_faults.c. */
static bool draw(uint64_t seed, struct fl__chance *chance)
{
    struct fl__life_plan plan;
    fl__plan_draw_life(&plan, seed, 0);
    *chance = fl__chance_begin(seed, FL__STREAM_MEMBER_LIST);
    return fl__chance_is(chance, plan.count > 3 ? LARGE_CLUSTER_CHANCE : SMALL_CLUSTER_CHANCE) &&
           plan.world.link_rate == 0 && plan.world.disk_rate == 0;
}

bool fl__listed_cluster_is_drawn(uint64_t seed)
{
    struct fl__chance chance;
    return draw(seed, &chance);
}

void fl__listed_cluster_draw(struct fl_sim_life *life)
{
    const uint32_t count = life->plan.count;
    struct fl__chance chance;
    if (!draw(life->plan.seed, &chance) || life->options->without >> FL_SIM_DISCOVERY & 1)
        return;
    struct fl__listed_cluster *list = life->member_list = fl__memory_take(sizeof *list);
    const bool grows = fl__chance_is(&chance, count > 3 ? 750 : 200);
    list->listed_count = !grows ? count : count > 3 ? 3 : 1;
    list->members = (1u << list->listed_count) - 1;
    list->has_certificates = fl__chance_is(&chance, 400);
    list->quiet_us = fl__chance_octave(&chance, 10, 500) * FL__MILLISECOND;
    for (uint32_t n = 0; n < count; n++) {
        life->nodes[n].listed = &list->processes[n];
        life->nodes[n].start_at = fl__chance_octave(&chance, 1, 1500) * FL__MILLISECOND;
        life->nodes[n].is_halted = n >= list->listed_count;
    }
    list->namesake.listed = &list->processes[FL__LIFE_NODES_MAX];
    list->chance = chance;
}

static void discover(struct fl__life_node *node)
{
    struct fl__startup *startup = &node->listed->startup;
    fl__startup_step(startup);
    if (fl__memory_is_crashed(node->io))
        return;
    fl__listed_rules_check_plan(node, &startup->plan);
    if (startup->plan.step != FL_DISCOVERY_WAIT)
        fl__life_tell(node, "members", false,
                      startup->plan.step == FL_DISCOVERY_JOIN ? "decides to JOIN" : "decides to BOOTSTRAP");
}

static void join(struct fl__life_node *node)
{
    struct fl__startup *startup = &node->listed->startup;
    const bool was_asking = startup->peer_join.probe || startup->peer_join.pending_since != 0;
    fl__startup_step(startup);
    if (!was_asking && startup->peer_join.probe)
        fl__life_tell(node, "note", true,
                      startup->node->identity.is_joiner ? "asks to be added"
                                                        : "asks to be added as a late founder");
    if (startup->progress.is_added)
        fl__mark(node->life->result, FL__MARK_LIST_JOINED_ON_PEER_PORT);
    if (startup->phase != FL__STARTUP_STARTS_OVER)
        return;
    fl__life_tell(node, "note", true, "was never added, and must start again");
    fl__node_die(node, true);
}

/* Takes the next step of the node's startup. */
static void step_startup(struct fl__life_node *node)
{
    if (!fl__node_runs(node) || fl__node_is_paused(node) || fl__memory_is_crashed(node->io))
        return;
    const enum fl__startup_phase phase = node->listed->startup.phase;
    if (phase != FL__STARTUP_DISCOVERING && phase != FL__STARTUP_JOINING)
        return;
    fl__listed_node_use_password(node);
    if (phase == FL__STARTUP_DISCOVERING)
        discover(node);
    else
        join(node);
}

static fl_time_us next_time(const struct fl_sim_life *life)
{
    return life->member_list ? life->member_list->work_at : FL__NEVER;
}

/* Checks the invariants, and lets each process act. */
static void act(struct fl_sim_life *life)
{
    struct fl__listed_cluster *list = life->member_list;
    list->work_at = fl__life_now(life) + WORK_EVERY_US;
    fl__listed_rules_check(life);
    for (uint32_t n = 0; n < life->plan.count; n++)
        step_startup(&life->nodes[n]);
    if (list->namesake.disk) {
        fl__node_look_after(&list->namesake);
        step_startup(&list->namesake);
    }
}

static void release(struct fl_sim_life *life)
{
    free(life->member_list);
}

const struct fl__life_module fl__listed_cluster_life_module = {
    .next_time = next_time,
    .act = act,
    .release = release,
};

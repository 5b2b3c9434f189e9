/* upgrade.c - a cluster that begins with an older version, and gets the new one.
 *
 * An older version is this one with a lower limit on the level that it knows. While the faults go on, an
 * operator restarts one node of the previous release after the other with the new version. Then the operator
 * asks for the new level, or it begins by itself. Clients send their commands from the start.
 *
 * A bare state machine may also begin below the floor (host/node/level.c). The operator then restarts all
 * nodes at once, whatever their logs hold. Servers and replicas no longer write the entries of those levels.
 *
 *   V14  When all nodes run the new version and are connected, the new level begins in time (phases.c).
 *        No command enters the log below the floor.
 *   V15  No command is refused because of a level that was in force when the command was sent. This is also
 *        checked in runs without an upgrade.
 *   A9   Some processes name their application, and others do not. No node refuses a peer or a directory as
 *        another application's. */
#include "sim/nodes/upgrade.h"

#include <fairlead/server.h>

#include "core/core.h"
#include "host/common/application.h"
#include "host/common/limits.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/roster.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/nodes/power.h"

#include <string.h>

#define UPGRADE_CHANCE 200
#define HURRIED_US (100 * FL__MILLISECOND)

void fl__upgrade_draw(struct fl_sim_life *life)
{
    struct fl__upgrade *upgrade = &life->upgrade;
    struct fl__chance *chance = &upgrade->chance;
    *chance = fl__chance_begin(life->plan.seed, FL__STREAM_UPGRADES);
    if (!fl__chance_is(chance, life->archive ? 2 * UPGRADE_CHANCE : UPGRADE_CHANCE) ||
        life->options->without >> FL_SIM_UPGRADE & 1)
        return;
    /* From this level on, a configuration holds all that a bare state machine can put there. */
    const uint32_t old = (uint32_t)fl__chance_from(chance, FL__LEVEL_PLACEMENT, FL__LEVEL_FLOOR - 1);
    const bool is_bare = !life->tenant->runs_servers && !life->plan.has_replicas;
    upgrade->from = fl__chance_is(chance, 250) || !is_bare ? FL__LEVEL_FLOOR : old;
    upgrade->old_nodes = (1u << life->plan.count) - 1;
    upgrade->every = fl__chance_octave(chance, 20, 600) * FL__MILLISECOND;
    upgrade->act_at = FL__SECOND / 2 + upgrade->every;
    /* The disaster often strikes at the old level. A restore to an entry can also go back to that level. */
    if (life->disaster.is_drawn && fl__chance_is(chance, life->archive ? 200 : 600))
        upgrade->act_at = FL__NEVER;
    upgrade->after_us = fl__chance_is(chance, 300) ? upgrade->every : 0;
    upgrade->done_at = FL__NEVER;
}

void fl__upgrade_set_version(struct fl__life_node *node)
{
    const struct fl__upgrade *upgrade = &node->life->upgrade;
    if (upgrade->old_nodes >> node->number & 1)
        fl__level_limit(node->node, upgrade->from);
}

/* The level of the entries that follow all that a running node knows as committed. */
static uint32_t committed_level(const struct fl__life_node *node)
{
    return fl__level_at(node->node, node->node->status.commit + 1);
}

static void replace_one_version(struct fl_sim_life *life)
{
    struct fl__upgrade *upgrade = &life->upgrade;
    uint32_t n = (uint32_t)fl__chance_below(&upgrade->chance, life->plan.count);
    while (!(upgrade->old_nodes >> n & 1))
        n = (n + 1) % life->plan.count;
    upgrade->old_nodes &= ~(1u << n);
    fl__life_tell(&life->nodes[n], "restarted", false, "gets the NEW VERSION");
    if (life->nodes[n].power == FL__POWER_ON)
        fl__node_die(&life->nodes[n], true);
}

/* The operator also asks too early, while some nodes run the old version. */
static void act(struct fl_sim_life *life)
{
    struct fl__upgrade *upgrade = &life->upgrade;
    struct fl_error_report report;
    upgrade->act_at = fl__life_now(life) + 1 + fl__chance_below(&upgrade->chance, 2 * upgrade->every);
    for (uint32_t n = 0; n < life->plan.count; n++) {
        const struct fl__life_node *node = &life->nodes[n];
        if (node->power != FL__POWER_ON)
            continue;
        if (upgrade->old_nodes == 0 && committed_level(node) == FL__LEVEL_MAX) {
            upgrade->done_at = fl__life_now(life);
            upgrade->act_at = FL__NEVER;
            fl__mark(life->result, FL__MARK_UPGRADED);
            return;
        }
        if (upgrade->after_us == 0 && fl_node_upgrade(node->node, true, &report) == FL_OK)
            fl__life_tell(node, "members", true, "is asked to finish the upgrade");
    }
    if (upgrade->old_nodes != 0)
        replace_one_version(life);
    while (upgrade->old_nodes != 0 && upgrade->from < FL__LEVEL_FLOOR)
        replace_one_version(life); /* The two versions have no protocol in common. */
}

void fl__upgrade_resume(struct fl_sim_life *life)
{
    struct fl__upgrade *upgrade = &life->upgrade;
    if (upgrade->from == 0)
        return;
    upgrade->old_nodes = 0;
    upgrade->done_at = FL__NEVER;
    upgrade->act_at = fl__life_now(life) + 4 * upgrade->every;
}

void fl__upgrade_hurry(struct fl_sim_life *life)
{
    struct fl__upgrade *upgrade = &life->upgrade;
    if (upgrade->done_at != FL__NEVER)
        return;
    upgrade->every = upgrade->every < HURRIED_US ? upgrade->every : HURRIED_US;
    upgrade->act_at = fl__life_now(life);
}

/* A level begins only with all members. So before it, a disk may be lost only if its member is replaced. */
static bool allows_loss(const struct fl__life_node *node)
{
    const struct fl_sim_life *life = node->life;
    return life->upgrade.done_at != FL__NEVER ||
           (life->membership.every > 0 && committed_level(node) > FL__LEVEL_FIRST);
}

void fl__upgrade_judge_command(const struct fl__life_node *node, const struct fl_entry *entry)
{
    if (node->life->upgrade.from == 0 || entry->level >= fl__level_floor(node->node))
        return;
    char text[160];
    (void)snprintf(text, sizeof text, "V14: a command of %s has entered the log at level %u, below the floor",
                   node->name, (unsigned)entry->level);
    fl__life_fail(node->life, FL__RULE_V14, text);
}

void fl__upgrade_judge_error(struct fl_sim_life *life, const char *error, fl_time_us asked_at)
{
    char text[320];
    if (asked_at < life->upgrade.done_at)
        return;
    fl__count_rule(life->result, FL__RULE_V15);
    if (!strstr(error, "[FL3042]"))
        return;
    snprintf(text, sizeof text, "V15: the highest level is in force, and a client gets: %.200s", error);
    fl__life_fail(life, FL__RULE_V15, text);
}

static const char *name_of_run(const struct fl_sim_life *life)
{
    static const char letters[FL_NAME_MAX] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ01234567-_.";
    return life->tenant->runs_servers ? FL_SERVER_APPLICATION
                                      : letters + fl__mix64(life->plan.seed) % (FL_NAME_MAX - 1);
}

/* The application's name for a process that starts now, in static storage; or NULL. */
static const char *draw_application(const struct fl__life_node *node)
{
    const uint64_t run = fl__mix64(~node->life->plan.seed), named_quarters = run % 5;
    const uint64_t process = fl__mix64(run + fl__life_now(node->life) * FL__LIFE_NODES_MAX + node->number);
    return process % 4 < named_quarters ? name_of_run(node->life) : NULL;
}

static void fail(const struct fl__life_node *node, const char *what)
{
    char text[200];
    (void)snprintf(text, sizeof text, "A9: %s takes %s for another application's", node->name, what);
    fl__life_fail(node->life, FL__RULE_A9, text);
}

void fl__upgrade_check_peers(const struct fl__life_node *node)
{
    const struct fl__transport *transport = &node->node->transport;
    fl__count_rule(node->life->result, FL__RULE_A9);
    for (uint32_t k = 0; k < transport->slot_count; k++)
        if (transport->slots[k].is_refused == FL_REFUSAL_APPLICATION)
            fail(node, "a member");
}

/* A9, for a node that has not started. Damage may be the reason, but must not make its data look foreign. */
static void check_directory(const struct fl__life_node *node)
{
    const struct fl_sim_life *life = node->life;
    struct fl_error_report report;
    if (node->report.error == FL_ECLUSTER &&
        (fl__application_check(node->io, life->directory, name_of_run(life), &report) == FL_ECLUSTER ||
         (life->tenant->runs_servers && life->tenant->is_directory_foreign(node))))
        fail(node, "its own directory");
}

static void fill_options(const struct fl__life_node *node, struct fl_node_options *options)
{
    options->application = draw_application(node);
    if (node->life->upgrade.after_us > 0)
        options->upgrade_after_us = node->life->upgrade.after_us;
}

static fl_time_us next_time(const struct fl_sim_life *life)
{
    return life->upgrade.act_at;
}

const struct fl__life_module fl__upgrade_life_module = {
    .next_time = next_time,
    .act = act,
    .fill_options = fill_options,
    .on_open_failed = check_directory,
    .allows_loss = allows_loss,
};

/* preferred_leader.c - draws zones and preferences, and checks the transfers: see preferred_leader.h.
 *
 * The times are those that docs/server/zones.md promises, and not the constants of the host. */
#include "sim/nodes/preferred_leader.h"

#include "host/common/limits.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/nodes/power.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define STAYS_TIMEOUTS 15

static fl_time_us wait_us(const struct fl_sim_life *life, uint32_t attempts)
{
    return 10 * life->plan.election_timeout_us << (attempts < 6 ? attempts : 6);
}

/* A node's clock may be fast by a tenth. */
static fl_time_us at_least(fl_time_us time)
{
    return time / 100 * 90;
}

static void draw_zone(struct fl__preferred_leader *preferred, uint32_t n)
{
    preferred->nodes[n].zone[0] = "aabbc"[fl__chance_below(&preferred->chance, 6)];
}

void fl__preferred_leader_draw(struct fl_sim_life *life)
{
    struct fl__preferred_leader *preferred = &life->preferred;
    preferred->chance = fl__chance_begin(life->plan.seed, FL__STREAM_ZONES);
    preferred->act_at = FL__NEVER;
    if (life->plan.count < 2 || life->member_list || !fl__chance_is(&preferred->chance, 200))
        return;
    preferred->every = fl__chance_octave(&preferred->chance, 2, 32) * FL__SECOND;
    preferred->act_at = FL__SECOND / 4;
    life->heals_all = fl__chance_is(&preferred->chance, 500);
    for (uint32_t n = 0; n < life->plan.count; n++)
        draw_zone(preferred, n);
}

static void give_zone(struct fl__life_node *node)
{
    struct fl__preferred_leader *preferred = &node->life->preferred;
    struct fl__returns *returns = &preferred->nodes[node->number];
    if (preferred->every == 0)
        return;
    if (fl__chance_is(&preferred->chance, 100))
        draw_zone(preferred, node->number);
    if (fl_node_zone(node->node, returns->zone) != FL_OK)
        fl__life_fail(node->life, FL__RULE_Z2, "Z2: a node refuses its zone");
    const fl_id id = fl__node_status_of(node).id;
    returns->count = id == returns->id ? returns->count : 0;
    returns->id = id;
}

static void on_done(void *context, int result)
{
    (void)context;
    (void)result; /* The checks read from the leader which preference is in force. */
}

static bool prefer(struct fl_sim_life *life, const struct fl_preference *preference)
{
    bool is_taken = false;
    for (uint32_t n = 0; n < life->plan.count; n++) {
        struct fl__life_node *node = &life->nodes[n];
        if (node->power != FL__POWER_ON || !node->node ||
            fl_node_prefer(node->node, preference, on_done, NULL) != FL_OK)
            continue;
        is_taken = true;
        fl__life_tell(node, "prefer", false, "is asked to change the preferred leader");
    }
    for (uint32_t n = 0; is_taken && n < life->plan.count; n++)
        life->preferred.nodes[n].count = 0;
    return is_taken;
}

static void act(struct fl_sim_life *life)
{
    struct fl__preferred_leader *preferred = &life->preferred;
    struct fl_preference preference = {.name_count = 0};
    const uint64_t kind = fl__chance_below(&preferred->chance, 8);
    const uint32_t first = (uint32_t)fl__chance_below(&preferred->chance, life->plan.data_count);
    if (kind < 3)
        preference.zone[0] = preferred->nodes[first].zone[0];
    for (uint32_t k = 0; kind >= 3 && kind < 7 && k < 1u + (kind == 6); k++)
        snprintf(preference.names[preference.name_count++], FL_NAME_MAX, "%s",
                 life->nodes[(first + k) % life->plan.data_count].name);
    const fl_time_us mean = prefer(life, &preference) ? preferred->every : FL__SECOND / 4;
    preferred->act_at = fl__life_now(life) + 1 + fl__chance_below(&preferred->chance, 2 * mean);
}

/* Checks Z1 when a leader begins to return the leadership to the preferred member of this name. */
static void check_return(struct fl_sim_life *life, const char *name)
{
    char text[200];
    uint32_t n = 0;
    while (n < life->plan.count && strcmp(life->nodes[n].name, name) != 0)
        n++;
    fl_assert(n < life->plan.count);
    struct fl__returns *returns = &life->preferred.nodes[n];
    const fl_time_us passed = fl__life_now(life) - returns->at;
    if (passed >= at_least(300 * life->plan.election_timeout_us))
        returns->count = 0;
    snprintf(text, sizeof text,
             "Z1: the leadership returns to %s after %" PRIu64 " ms, and %u returns did not last", name,
             passed / FL__MILLISECOND, (unsigned)returns->count);
    if (returns->count > 0)
        fl__count_rule(life->result, FL__RULE_Z1);
    if (passed < at_least(wait_us(life, returns->count)))
        fl__life_fail(life, FL__RULE_Z1, text);
    fl__mark(life->result, returns->count > 0 ? FL__MARK_RETURNED_AGAIN : FL__MARK_RETURNED);
    returns->count++;
    returns->at = fl__life_now(life);
}

/* What the leader knows of the preferred voters. */
struct outlook {
    bool has_voter, leads;
    bool is_full;      /* A small log may stay full in peace, or fill again and again. */
    uint32_t attempts; /* The most that one of them has. */
    fl_term term;
};

static struct outlook take_outlook(const struct fl__life_node *leader)
{
    const struct fl_node_status status = fl__node_status_of(leader);
    struct outlook outlook = {.term = status.term, .is_full = status.log_room != FL_OK};
    struct fl_placement placement;
    fl_node_placement(leader->node, &placement);
    for (uint32_t k = 0; k < status.peer_count; k++) {
        const struct fl_member_placement *member = &placement.members[k];
        if (!member->is_preferred || !status.peers[k].voter)
            continue;
        outlook.has_voter = true;
        outlook.leads |= status.peers[k].self;
        outlook.is_full |= member->obstacle == FL_OBSTACLE_DISK;
        outlook.attempts = member->attempts > outlook.attempts ? member->attempts : outlook.attempts;
    }
    return outlook;
}

/* NULL: no node leads. */
static struct fl__life_node *find_leader(struct fl_sim_life *life)
{
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (life->nodes[n].power == FL__POWER_ON && fl__node_status_of(&life->nodes[n]).role == FL_LEADER)
            return &life->nodes[n];
    return NULL;
}

/* The operator sees to it that there is a preferred voter, and moves the leadership away from it once. */
static void operate(struct fl__life_node *leader, const struct outlook *outlook)
{
    struct fl_sim_life *life = leader->life;
    struct fl_preference preference = {.name_count = 1};
    snprintf(preference.names[0], FL_NAME_MAX, "%s",
             life->nodes[(leader->number + 1) % life->plan.data_count].name);
    if (!outlook->has_voter)
        (void)prefer(life, &preference);
    if (outlook->leads && !life->preferred.has_moved) {
        life->preferred.has_moved = true;
        life->preferred.deadline = 0;
        if (fl_node_transfer(leader->node, NULL) == FL_OK)
            fl__life_tell(leader, "transfer", false, "is asked to transfer its leadership");
    }
}

bool fl__preferred_leader_has_returned(struct fl_sim_life *life)
{
    struct fl__preferred_leader *preferred = &life->preferred;
    const fl_time_us now = fl__life_now(life);
    /* On very slow disks no member may count as healthy, and leaders step down by themselves. */
    if (preferred->every == 0 || life->healthy != (1u << life->plan.count) - 1 ||
        fl__exempt_if(life->result, FL__EXEMPT_ALL_SLOW, life->plan.world.disk_rate > 0))
        return true;
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (fl__exempt_if(life->result, FL__EXEMPT_WRONG_STATE, life->nodes[n].had_wrong_state))
            return true; /* A leader does not return to a member whose state differs. */
    struct fl__life_node *leader = find_leader(life);
    const struct outlook outlook = leader ? take_outlook(leader) : (struct outlook){.term = 0};
    if (leader && fl__node_status_of(leader).level_known == FL__LEVEL_FIRST)
        return true; /* Its state machine has no snapshots. */
    if (leader)
        operate(leader, &outlook);
    if (preferred->deadline == 0)
        preferred->deadline = now + 2 * wait_us(life, outlook.attempts + 2) + 30 * FL__SECOND;
    if (!outlook.leads || outlook.term != preferred->led_term)
        preferred->led_since = now;
    preferred->led_term = outlook.term;
    if (fl__exempt_if(life->result, FL__EXEMPT_FULL_LOG,
                      outlook.is_full)) /* The voter must be healthy for a whole wait after that. */
        preferred->excused_until = now + wait_us(life, outlook.attempts);
    fl__count_rule(life->result, FL__RULE_Z2);
    if (now >= preferred->deadline && now > preferred->excused_until)
        fl__life_fail(life, FL__RULE_Z2,
                      "Z2: all nodes are healed, and the leadership does not stay with a preferred voter");
    return now >= preferred->deadline ||
           now - preferred->led_since >= STAYS_TIMEOUTS * life->plan.election_timeout_us;
}

static void on_event(struct fl__life_node *node, const struct fl_node_event *event)
{
    const bool is_return = event->kind == FL_NODE_TRANSFER && event->other > 0;
    if (is_return)
        check_return(node->life, event->peer);
}

static fl_time_us next_time(const struct fl_sim_life *life)
{
    return life->preferred.act_at;
}

const struct fl__life_module fl__preferred_leader_life_module = {
    .next_time = next_time,
    .act = act,
    .on_opened = give_zone,
    .on_event = on_event,
};

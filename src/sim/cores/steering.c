/* steering.c - see steering.h. */
#include "sim/cores/steering.h"

#include "core/core.h"
#include "sim/cores/cores.h"

/* 0 for a node that is down or in a common state, such as a follower or a plain pre-candidate. */
static uint32_t state_of(const struct fl_world_node *node)
{
    const struct fl_raft *raft = node->raft;
    if (!node->is_alive)
        return 0;
    const bool flags[] = {
        raft->role == FL_PRECANDIDATE && raft->counts_votes,
        raft->role == FL_CANDIDATE && raft->term % 2 == 0, /* Each campaign is a new state. */
        raft->role == FL_LEADER,
        raft->role == FL_LEADER && raft->commit < raft->opening,
        raft->role == FL_LEADER && raft->members.index > raft->commit,
        raft->counts_votes,
        raft->fetching && raft->counts_votes,
        raft->is_transferring,
        raft->slow_disk,
        raft->damaged != 0 || raft->lost != 0,
        node->offered.last != 0,
    };
    uint32_t state = 0;
    for (size_t k = 0; k < sizeof flags / sizeof *flags; k++)
        state |= (uint32_t)flags[k] << k;
    return state;
}

static fl_time_us held_until(const struct fl__hold *hold, const struct fl_message *message)
{
    return (hold->types >> message->type & 1) || message->term > hold->term ? hold->until : 0;
}

fl_time_us fl__steering_held_until(const struct fl__steering *steering, const struct fl_packet *packet)
{
    return fl__max(held_until(&steering->links[packet->from][packet->to], &packet->message),
                   held_until(&steering->shelters[packet->to], &packet->message));
}

uint32_t fl__steering_aim(const struct fl__steering *steering, uint32_t drawn)
{
    return steering->is_aimed ? steering->target : drawn;
}

/* Each link is released at a time of its own, so that the node's states meet its messages in any order. */
static void hold_links(struct fl__cores *cores, uint32_t n)
{
    struct fl__chance *dice = &cores->steering.dice;
    const uint32_t share = (uint32_t)fl__chance_from(dice, 500, 1000);
    const bool is_inbound = fl__chance_is(dice, 850), is_outbound = !is_inbound || fl__chance_is(dice, 600);
    struct fl__hold hold = {.term = UINT64_MAX, .types = UINT32_MAX};
    if (fl__chance_is(dice, 150))
        hold.types = (uint32_t)fl__chance_below(dice, UINT32_MAX);
    for (uint32_t peer = 0; peer < cores->world->count; peer++) {
        const bool is_held = fl__chance_is(dice, share);
        hold.until = cores->world->now + fl__chance_below(dice, cores->plan.hold_max);
        if (is_held && is_inbound)
            cores->steering.links[peer][n] = hold;
        if (is_held && is_outbound)
            cores->steering.links[n][peer] = hold;
    }
}

/* A node that counts votes is about twice as likely as another. */
static void start_campaign(struct fl__cores *cores)
{
    const struct fl_world *world = cores->world;
    uint32_t n = (uint32_t)fl__chance_below(&cores->steering.dice, world->count);
    if (!world->nodes[n].is_alive || !world->nodes[n].raft->counts_votes)
        n = (uint32_t)fl__chance_below(&cores->steering.dice, world->count);
    if (cores->pause_until[n] <= world->now)
        (void)fl__stage_act(&cores->stage, &(struct fl__act){.kind = FL__ACT_CAMPAIGN, .node = n});
}

/* What the plan leaves out stays out. */
static void bring_forward(struct fl__cores *cores, uint32_t n)
{
    fl_time_us *const timers[] = {&cores->fault_at,    &cores->write_at,   &cores->read_at,
                                  &cores->transfer_at, &cores->compact_at, &cores->change_at};
    fl_time_us *timer = timers[fl__chance_below(&cores->steering.dice, sizeof timers / sizeof *timers)];
    if (*timer == FL__NEVER)
        return;
    *timer = cores->world->now;
    cores->steering.is_aimed = true;
    cores->steering.target = n;
}

void fl__steering_look(struct fl__cores *cores)
{
    struct fl__steering *steering = &cores->steering;
    const struct fl__core_plan *plan = &cores->plan;
    const fl_time_us now = cores->world->now;
    for (uint32_t n = 0; n < cores->world->count; n++) {
        const struct fl_raft *raft = cores->world->nodes[n].raft;
        const uint32_t before = steering->states[n];
        steering->states[n] = state_of(&cores->world->nodes[n]);
        if (steering->states[n] == before || steering->states[n] == 0)
            continue;
        if (fl__chance_is(&steering->dice, plan->hold_chance))
            hold_links(cores, n);
        if (raft->counts_votes && steering->shelters[n].until <= now &&
            fl__chance_is(&steering->dice, plan->shelter_chance))
            steering->shelters[n] = (struct fl__hold){now + plan->hold_max, raft->term, 1u << FL_MSG_APPEND};
        /* A leader that has committed is spared, because a membership change takes it two commits. */
        if (!fl_world_status(cores->world, n).leader_ready &&
            fl__chance_is(&steering->dice, plan->campaign_chance))
            start_campaign(cores);
        if (fl__chance_is(&steering->dice, plan->aim_chance))
            bring_forward(cores, n);
    }
}

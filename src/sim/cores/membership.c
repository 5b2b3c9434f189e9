/* membership.c - random membership changes in a world of cores: see membership.h.
 *
 * Most changes are sensible, some are not: a core must refuse those that are not safe. */
#include "sim/cores/membership.h"

#include "scenario/scenario.h"
#include "sim/common/chance.h"
#include "sim/cores/acts.h"
#include "sim/cores/cores.h"

static bool act(struct fl__cores *cores, struct fl__act act)
{
    return fl__stage_act(&cores->stage, &act);
}

static bool change(struct fl__cores *cores, uint32_t leader, uint64_t becomes)
{
    return act(cores, (struct fl__act){.kind = FL__ACT_CHANGE,
                                       .node = leader,
                                       .a = (uint32_t)becomes,
                                       .b = (uint32_t)(becomes >> 32)});
}

static bool is_joint(const struct fl_members *members)
{
    for (uint32_t k = 0; k < members->count; k++)
        if (members->list[k].kind == FL_JOINING || members->list[k].kind == FL_LEAVING)
            return true;
    return false;
}

bool fl__membership_is_done(const struct fl__cores *cores, uint32_t leader)
{
    const struct fl_members members = fl_world_members(cores->world, leader);
    return !is_joint(&members);
}

/* ----------------------------------------------------------------------------------------------- choosing */

/* What becomes of a member that is to be touched; 0: nothing. */
static uint32_t choose_kind(struct fl__chance *chance, enum fl_member_kind now)
{
    switch (now) {
    case FL_VOTER:
        return fl__chance_is(chance, 500) ? FL_LEAVING : 0;
    case FL_LEARNER:
        return fl__chance_is(chance, 800) ? FL_JOINING : FL_WORLD_GONE;
    default: /* Hosts have a new node catch up before it votes; but here some do not. */
        return fl__chance_is(chance, 700) ? FL_LEARNER : FL_JOINING;
    }
}

static uint64_t choose_change(struct fl__cores *cores, const struct fl_members *members)
{
    uint64_t becomes = 0;
    bool is_sensible = !fl__chance_is(&cores->members, 100);
    for (uint64_t touched = fl__chance_from(&cores->members, 1, 4); touched > 0; touched--) {
        uint32_t n = (uint32_t)fl__chance_below(&cores->members, cores->world->count);
        uint32_t kind = is_sensible ? choose_kind(&cores->members, fl_world_kind(members, n))
                                    : (uint32_t)fl__chance_below(&cores->members, FL_WORLD_GONE + 1);
        becomes = (becomes & ~fl_world_becomes(n, 15)) | fl_world_becomes(n, kind);
    }
    return becomes;
}

/* After a split vote, the leader's own voters leave, so that the losers are a majority. Otherwise a small
 * group grows, so that votes can split. 0: neither applies. */
static uint64_t choose_steered(const struct fl_world *world, const struct fl_members *members,
                               uint32_t leader)
{
    const struct fl_world_disk *own = &world->nodes[leader].disk;
    uint64_t shrinks = 0, grows = 0;
    uint32_t voters = 0, losers = 0;
    for (uint32_t n = 0; n < world->count; n++) {
        const struct fl_world_disk *disk = &world->nodes[n].disk;
        voters += fl_world_kind(members, n) == FL_VOTER;
        if (fl_world_kind(members, n) != FL_VOTER)
            grows |= fl_world_becomes(n, FL_JOINING);
        else if (disk->term == own->term && disk->has_vote && disk->vote != own->vote)
            losers++;
        else if (n != leader)
            shrinks |= fl_world_becomes(n, FL_LEAVING);
    }
    return losers > 1 ? shrinks : voters < 5 ? grows : 0;
}

/* The last step of a change. Who leaves stays as a learner for a while, or is gone at once. */
static uint64_t choose_end(struct fl__cores *cores, const struct fl_members *members)
{
    uint64_t becomes = 0;
    for (uint32_t k = 0; k < members->count; k++) {
        uint32_t n = (uint32_t)members->list[k].id;
        if (members->list[k].kind == FL_JOINING)
            becomes |= fl_world_becomes(n, FL_VOTER);
        else if (members->list[k].kind == FL_LEAVING)
            becomes |= fl_world_becomes(n, fl__chance_is(&cores->members, 500) ? FL_LEARNER : FL_WORLD_GONE);
    }
    return becomes;
}

/* Whoever asks looks first whether both majorities are there; but what is up now may fail at once. */
static bool is_wise(const struct fl__cores *cores, const struct fl_members *members, uint64_t becomes)
{
    uint32_t up[2] = {0}, all[2] = {0}; /* Of the old voters, and of the new ones. */
    for (uint32_t n = 0; n < cores->world->count; n++) {
        uint32_t kind = becomes >> 4 * n & 15;
        kind = kind ? kind : (uint32_t)fl_world_kind(members, n);
        bool is_old = kind == FL_VOTER || kind == FL_LEAVING, is_new = kind == FL_VOTER || kind == FL_JOINING;
        all[0] += is_old;
        all[1] += is_new;
        up[0] += is_old && cores->world->nodes[n].is_alive;
        up[1] += is_new && cores->world->nodes[n].is_alive;
    }
    return up[0] > all[0] / 2 && up[1] > all[1] / 2;
}

/* ------------------------------------------------------------------------------------------------- acting */

/* In peace to one that can be heard: each attempt may cost a term, and a log has room for so many. */
static void hand_over(struct fl__cores *cores, uint32_t leader, const struct fl_members *members)
{
    const struct fl_member *to = &members->list[fl__chance_below(&cores->members, members->count)];
    bool is_able = !cores->is_healed || (cores->healthy >> to->id & 1);
    if (is_able && (to->kind == FL_VOTER || to->kind == FL_JOINING))
        (void)act(cores,
                  (struct fl__act){.kind = FL__ACT_TRANSFER, .node = leader, .peer = (uint32_t)to->id});
}

void fl__membership_act(struct fl__cores *cores)
{
    int leader = fl_world_leader(cores->world);
    if (leader < 0 || cores->pause_until[leader] > cores->world->now)
        return;
    const struct fl_members members = fl_world_members(cores->world, (uint32_t)leader);
    const bool is_steered = cores->plan.is_steered && !cores->is_healed;
    if (is_steered && fl__chance_is(&cores->members, 50)) { /* Any step at any time: most are refused. */
        const bool ends = fl__chance_is(&cores->members, 500);
        (void)change(cores, (uint32_t)leader,
                     ends ? choose_end(cores, &members) : choose_change(cores, &members));
    } else if (is_joint(&members) && fl_world_kind(&members, (uint32_t)leader) == FL_LEAVING) {
        hand_over(cores, (uint32_t)leader, &members);
    } else if (is_joint(&members)) {
        (void)change(cores, (uint32_t)leader, choose_end(cores, &members));
    } else if (!cores->is_healed) {
        uint64_t becomes = is_steered ? choose_steered(cores->world, &members, (uint32_t)leader) : 0;
        if (becomes == 0)
            becomes = choose_change(cores, &members);
        if (is_wise(cores, &members, becomes) || fl__chance_is(&cores->members, 50))
            (void)change(cores, (uint32_t)leader, becomes);
    }
}

/* -------------------------------------------------------------------------------------------------- peace */

uint32_t fl__membership_draw_healthy(struct fl__cores *cores)
{
    uint32_t nodes = 0;
    while (!fl_world_may_elect(cores->world, nodes))
        nodes |= 1u << fl__chance_below(&cores->members, cores->world->count);
    return nodes;
}

/* ranking.c - the order of the voters as leaders: see ranking.h. */
#include "host/members/ranking.h"

#include "host/node/host.h"
#include "host/node/peer_state.h"

#define RESTART_LOOP_US ((fl_time_us)120000000)  /* Older restarts are forgotten. */
#define RESTART_MARGIN_US ((fl_time_us)10000000) /* The next restart of a loop may be so late. */

/* From worst to best. */
enum fitness { UNFIT, UNFIT_BUT_PASSES_ON, FIT };

static enum fitness fitness_of(const struct fl__peer_health *health)
{
    if (!health->is_unfit)
        return FIT;
    return health->can_pass_on ? UNFIT_BUT_PASSES_ON : UNFIT;
}

int fl__ranking_compare(const struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl__peer_health *own = &node->transport.state.health, *other = &slot->state.health;
    if (fitness_of(other) != fitness_of(own))
        return (int)fitness_of(other) - (int)fitness_of(own);
    return (int)other->reach - (int)own->reach;
}

bool fl__ranking_has_fewer_links(const struct fl_node *node, const struct fl__slot *slot)
{
    return slot->state.health.reach < node->transport.state.health.reach;
}

bool fl__ranking_restarts_in_loop(const struct fl_node *node, const struct fl__slot *slot)
{
    const fl_time_us last = slot->restarted_at[0], before = slot->restarted_at[1];
    const bool has_restarted_twice = before != 0 && node->now <= before + RESTART_LOOP_US;
    if (!has_restarted_twice)
        return false;
    const fl_time_us next_expected_at = last + (last - before);
    return node->now <= next_expected_at + RESTART_MARGIN_US;
}

static bool is_fast(const struct fl_node *node, const struct fl__peer_state *state)
{
    return state->takes_part && !FL__IS_SLOW_WRITE(state->health.sync_us, node->options.election_timeout_us);
}

static bool is_peer_fast(const struct fl_node *node, const struct fl__slot *peer)
{
    return is_fast(node, &peer->state);
}

bool fl__ranking_is_too_slow(const struct fl_node *node, const struct fl__slot *slot)
{
    return !is_peer_fast(node, slot) &&
           fl__peer_state_has_majority(node, is_fast(node, &node->transport.state), is_peer_fast);
}

/* The leadership would return to this member anyway: see placement/return_policy.h. */
static bool is_favourite(const struct fl_node *node, const struct fl__slot *slot)
{
    return slot->replica->favourite_in == node->status.term && slot->state.obstacle == FL_OBSTACLE_NONE;
}

struct fl__rank fl__ranking_rank(const struct fl_node *node, const struct fl__slot *slot, fl_index match)
{
    const struct fl__peer_health *health = &slot->state.health;
    const bool serves_more_clients =
        node->health.is_client_port_blocked && slot->replica->is_reachable_successor;
    return (struct fl__rank){{
        serves_more_clients,                       /* Rule 2. */
        !health->is_unfit,                         /* Rule 2. */
        !fl__ranking_is_too_slow(node, slot),      /* Rule 3. */
        !fl__ranking_restarts_in_loop(node, slot), /* Rule 4. */
        fitness_of(health),                        /* Rule 5. */
        health->reach,                             /* Rule 5. */
        is_peer_fast(node, slot),                  /* Rule 6. */
        is_favourite(node, slot),                  /* Rule 7. */
        match,                                     /* Rule 8. */
    }};
}

bool fl__ranking_is_above(const struct fl__rank *one, const struct fl__rank *other)
{
    for (int k = 0; k < FL__RANK_KEYS; k++)
        if (one->keys[k] != other->keys[k])
            return one->keys[k] > other->keys[k];
    return false;
}

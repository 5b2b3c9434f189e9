/* votes.c - counts the voters that run with one value: see votes.h. */
#include "sim/majorities/votes.h"

#include "host/node/host.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/state.h"
#include "server/state/local_values.h"
#include "server/state/server.h"
#include "sim/common/sim.h"
#include "sim/nodes/power.h"

#include <string.h>

#define RECOUNT_US (50 * FL__MILLISECOND) /* The fingerprint does not cover whether a node is ready. */

/* The value that each member runs with, in the order of status.peers. */
struct votes {
    struct fl_node_status status; /* Of the node that counts. */
    uint32_t values[FL_MEMBERS_MAX];
};

static bool runs_data_server(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON && node->server != NULL && node->node != NULL;
}

/* Counts the voters that are not of the kind `left_out`. */
static bool is_majority(const struct votes *votes, uint32_t value, enum fl_member_kind left_out)
{
    uint32_t voter_count = 0, count = 0;
    for (uint32_t k = 0; k < votes->status.peer_count; k++) {
        const struct fl_node_peer *peer = &votes->status.peers[k];
        if (peer->voter && peer->kind != left_out) {
            voter_count++;
            count += votes->values[k] == value;
        }
    }
    return 2 * count > voter_count;
}

/* While the voters change, a value needs a majority of the old voters and of the new ones. */
static uint32_t find_majority(const struct votes *votes)
{
    for (uint32_t k = 0; k < votes->status.peer_count; k++) {
        const uint32_t value = votes->values[k];
        if (value != FL__NO_VOTE && is_majority(votes, value, FL_JOINING) &&
            is_majority(votes, value, FL_LEAVING))
            return value;
    }
    return FL__NO_VOTE;
}

/* ---------------------------------------------------------------------------------- what a node has heard */

/* The first bytes have the options, and enough of the password's hash to tell the secrets apart. */
static uint64_t add_values(uint64_t hash, const struct fl__peer_values *values)
{
    uint64_t words[2];
    memcpy(words, values->data, sizeof words);
    return (hash * 31 + words[0]) * 31 + words[1];
}

/* A count after each turn would make a run ten times slower. */
static uint64_t fingerprint_of(const struct fl_node *node)
{
    const struct fl__transport *transport = &node->transport;
    uint64_t hash =
        add_values(2 * node->roster.index + node->status.has_leader, &transport->state.local_values);
    for (const struct fl__slot *slot = transport->slots; slot < transport->slots + transport->slot_count;
         slot++) {
        const bool is_heard = slot->used && slot->is_up && slot->state.takes_part;
        hash = add_values(hash * 31 + is_heard, &slot->state.local_values);
    }
    return hash;
}

static void count_heard(const struct fl__life_node *node, fl__vote_number *number_of, const void *context,
                        struct fl__heard_votes *out)
{
    struct fl__local_values values;
    struct votes votes;
    fl_node_status(node->node, &votes.status);
    out->has_leader = votes.status.has_leader;
    out->is_ready = votes.status.ready;
    if (!out->has_leader)
        return;
    for (uint32_t k = 0; k < votes.status.peer_count; k++) {
        const struct fl_node_peer *peer = &votes.status.peers[k];
        const bool is_heard =
            (peer->self || peer->up) && fl__local_values_of(node->server, peer->member.id, &values);
        votes.values[k] = is_heard ? number_of(context, &values) : FL__NO_VOTE;
        if (votes.values[k] != FL__NO_VOTE && !peer->member.is_witness)
            out->on_data_nodes |= 1u << votes.values[k];
    }
    const uint32_t majority = find_majority(&votes);
    out->majority = majority != FL__NO_VOTE ? 1u << majority : 0;
}

void fl__votes_hear(const struct fl__life_node *node, fl__vote_number *number_of, const void *context,
                    struct fl__heard_votes *heard)
{
    if (!runs_data_server(node)) {
        *heard = (struct fl__heard_votes){0};
        return;
    }
    const uint64_t fingerprint = fingerprint_of(node->node);
    const fl_time_us now = fl__life_now(node->life);
    if (fingerprint == heard->fingerprint && now - heard->counted_at < RECOUNT_US)
        return;
    *heard = (struct fl__heard_votes){.fingerprint = fingerprint, .counted_at = now};
    count_heard(node, number_of, context, heard);
}

/* ----------------------------------------------------------------------------- what the nodes really have */

static bool is_healed(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON && node->life->healthy >> node->number & 1;
}

static bool must_propose(const struct fl_node_status *status)
{
    for (uint32_t k = 0; k < status->peer_count; k++) {
        if (status->peers[k].self)
            return status->peers[k].voter && status->ready && !status->is_leaving;
    }
    return false;
}

static void fill_healed_values(const struct fl_sim_life *life, const uint32_t *running, struct votes *out)
{
    for (uint32_t k = 0; k < out->status.peer_count; k++)
        out->values[k] = FL__NO_VOTE;
    for (const struct fl__life_node *node = life->nodes; node < life->nodes + life->plan.count; node++) {
        if (!is_healed(node))
            continue;
        const fl_id id = fl__node_status_of(node).id;
        for (uint32_t k = 0; k < out->status.peer_count; k++) {
            if (out->status.peers[k].member.id == id)
                out->values[k] = running[node->number];
        }
    }
}

const struct fl__life_node *fl__votes_find_proposer(const struct fl_sim_life *life, const uint32_t *running,
                                                    uint32_t *majority)
{
    struct votes votes;
    *majority = FL__NO_VOTE;
    for (const struct fl__life_node *node = life->nodes; node < life->nodes + life->plan.data_count; node++) {
        if (!runs_data_server(node) || !is_healed(node))
            continue;
        fl_node_status(node->node, &votes.status);
        if (must_propose(&votes.status)) {
            fill_healed_values(life, running, &votes);
            *majority = find_majority(&votes);
            return node;
        }
    }
    return NULL;
}

/* ------------------------------------------------------------------------------------ the cluster's state */

/* The last entry whose whole effect the node's users and settings show; 0: they show no entry's. They may
 * show the effect of a paused entry too, which is committed as well. */
static fl_index find_shown_index(const struct fl__life_node *node)
{
    const struct fl__store *store = runs_data_server(node) ? node->server->task.store : NULL;
    const struct fl__disaster *disaster = &node->life->disaster;
    if (store == NULL || store->load != NULL || store->broken || store->level < FL__AGREEMENT_LEVEL)
        return 0;
    /* After a recovery, the entry that names the survivor as the only member still counts as an old one. */
    const bool is_of_old_cluster =
        store->index <= (disaster->generation > 0 ? disaster->inherited.first : 0) ||
        store->revisions.restored_us < node->node->roster.restored_us;
    if (is_of_old_cluster)
        return 0;
    const struct fl__task *task = &node->server->task;
    return task->held == FL__HELD_BEGUN ? task->held_entry.index - 1 : store->index;
}

const struct fl__life_node *fl__votes_find_newer_state(const struct fl_sim_life *life, fl_index *index)
{
    const struct fl__life_node *newest = NULL;
    for (const struct fl__life_node *node = life->nodes; node < life->nodes + life->plan.data_count; node++) {
        const fl_index shown = find_shown_index(node);
        if (shown > *index) {
            newest = node;
            *index = shown;
        }
    }
    return newest;
}

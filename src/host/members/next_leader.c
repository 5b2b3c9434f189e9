/* next_leader.c - finds the objections to a member as the next leader: see next_leader.h. */
#include "host/members/next_leader.h"

#include "host/members/ranking.h"
#include "host/net/channel.h"
#include "host/node/host.h"
#include "host/node/peer_state.h"

static uint32_t judge_configuration(const struct fl__roster *roster, fl_id id)
{
    const uint32_t place = fl__roster_place(roster, id);
    if (place >= roster->count)
        return FL__OBJECTION_NO_VOTE;
    uint32_t objections = 0;
    if (roster->kinds[place] == FL_LEARNER)
        objections |= FL__OBJECTION_NO_VOTE;
    if (roster->kinds[place] == FL_LEAVING || roster->goes[place])
        objections |= FL__OBJECTION_LEAVING;
    if (roster->members[place].is_witness)
        objections |= FL__OBJECTION_WITNESS;
    if (roster->kinds[place] == FL_JOINING)
        objections |= FL__OBJECTION_JOINING;
    for (uint32_t k = 0; k < roster->count; k++)
        if (roster->replaces[k] == id)
            objections |= FL__OBJECTION_REPLACED;
    return objections;
}

static uint32_t judge_connection(const struct fl_node *node, const struct fl__slot *slot)
{
    return fl__ranking_restarts_in_loop(node, slot) ? FL__OBJECTION_RESTARTS : 0;
}

static uint32_t judge_report(const struct fl__peer_state *state)
{
    uint32_t objections = 0;
    if (!state->takes_part)
        objections |= FL__OBJECTION_STARTING;
    if (state->is_drained)
        objections |= FL__OBJECTION_DRAINED;
    if (state->is_full)
        objections |= FL__OBJECTION_DISK_FULL;
    if (state->health.is_hung)
        objections |= FL__OBJECTION_DISK_HUNG;
    if (!fl__peer_state_stores(state))
        objections |= FL__OBJECTION_CANNOT_STORE;
    if (state->health.cannot_succeed)
        objections |= FL__OBJECTION_CANNOT_SUCCEED;
    if (state->health.is_unfit)
        objections |= FL__OBJECTION_UNFIT;
    return objections;
}

static bool is_less_fit(const struct fl_node *node, const struct fl__slot *slot)
{
    if (!slot->state.health.is_unfit || node->transport.state.health.is_unfit)
        return false;
    if (slot->state.health.is_hung)
        return true;
    /* The member made its first report on a connection without that connection, so the report often says that
     * the member reaches no majority. The member gets an election time-out to correct the report. */
    return node->now >= slot->up_at + node->options.election_timeout_us;
}

static uint32_t judge_by_comparison(const struct fl_node *node, const struct fl__slot *slot)
{
    uint32_t objections = 0;
    if (is_less_fit(node, slot))
        objections |= FL__OBJECTION_LESS_FIT;
    if (fl__ranking_has_fewer_links(node, slot))
        objections |= FL__OBJECTION_FEWER_LINKS;
    if (fl__ranking_compare(node, slot) < 0)
        objections |= FL__OBJECTION_RANKS_LOWER;
    if (fl__ranking_is_too_slow(node, slot))
        objections |= FL__OBJECTION_TOO_SLOW;
    if (slot->replica->comparison.differs)
        objections |= FL__OBJECTION_STATE_DIFFERS;
    return objections;
}

static uint32_t judge_replication(const struct fl_node *node, fl_id id)
{
    struct fl_peer_status peer;
    if (!fl__node_peer(node, id, &peer))
        return FL__OBJECTION_SILENT; /* The core does not know the member, so it has heard nothing. */
    uint32_t objections = 0;
    if (!peer.heard)
        objections |= FL__OBJECTION_SILENT;
    if (peer.progress == FL_PROGRESS_STOPPED)
        objections |= FL__OBJECTION_STOPPED;
    if (peer.progress != FL_PROGRESS_STREAM)
        objections |= FL__OBJECTION_NOT_STREAMING;
    const bool needs_snapshot = peer.next <= node->status.compacted;
    const bool lacks_many_entries = node->status.last - peer.match > node->options.limits.window_entries;
    if (needs_snapshot || lacks_many_entries)
        objections |= FL__OBJECTION_FAR_BEHIND;
    return objections;
}

uint32_t fl__next_leader_objections(struct fl_node *node, fl_id id)
{
    const uint32_t of_configuration = judge_configuration(&node->roster, id);
    if (id == node->identity.incarnation || !node->raft)
        return of_configuration;
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    const bool is_connected = slot && slot->is_up && slot->channel;
    if (!is_connected)
        return of_configuration | FL__OBJECTION_DOWN; /* All else that this node knows is out of date. */
    return of_configuration | judge_connection(node, slot) | judge_report(&slot->state) |
           judge_by_comparison(node, slot) | judge_replication(node, id);
}

const struct fl__slot *fl__next_leader_best(struct fl_node *node)
{
    return fl__next_leader_best_without(node, FL__OBJECTIONS_INELIGIBLE);
}

const struct fl__slot *fl__next_leader_best_without(struct fl_node *node, uint32_t objections)
{
    const struct fl__slot *best = NULL;
    struct fl__rank best_rank = {0};
    struct fl_peer_status peer;
    for (uint32_t k = 0; fl_raft_peer(node->raft, k, &peer); k++) {
        if (fl__next_leader_objections(node, peer.id) & objections)
            continue;
        const struct fl__slot *slot = fl__transport_slot(&node->transport, peer.id);
        const struct fl__rank rank = fl__ranking_rank(node, slot, peer.match);
        if (!best || fl__ranking_is_above(&rank, &best_rank)) {
            best = slot;
            best_rank = rank;
        }
    }
    return best;
}

/* digest.c - a world of cores as one number: equal for two worlds with the same future.
 *
 * What counts is all that a core's next steps depend on, what lies on disks and in flight, and the judge's
 * books. What does not count: the time, except for leases (the explorer lets everything time out whenever it
 * likes), counters for people, and what a core keeps of a role that it has left and sets anew before it uses
 * it again.
 *
 * Nodes that are alike are exchangeable: the number does not change when nodes change their names. Each node
 * gets a signature without names in it; the nodes are ordered by these, and where two are equal all orders
 * are tried and the least number counts. A boot nonce is chance; it stands for the how-manieth life of its
 * node. */
#include "sim/cores/digest.h"

#include "core/core.h"
#include "scenario/scenario.h"
#include "sim/common/chance.h"

#include <string.h>

#define NODES_MAX FL__EXPLORE_NODES_MAX
#define NOBODY 255

/* How nodes are called here. */
struct names {
    const struct fl__walk *walk;
    uint8_t of[NODES_MAX]; /* A node's new number. NOBODY: all are called the same. */
};

/* Cheap: a digest is thousands of these. What is added up in any order is mixed once more. */
static inline uint64_t fold(uint64_t sum, uint64_t value)
{
    sum = (sum ^ value) * 0x9e3779b97f4a7c15u;
    return sum ^ (sum >> 29);
}

static uint64_t name_of(const struct names *names, fl_id id)
{
    return id < NODES_MAX ? names->of[id] : NOBODY;
}

/* Which life of the node it was; 0: none. Nonces far apart, and numbers that count from one. */
static uint64_t life_of(const struct names *names, fl_id id, uint64_t boot)
{
    const struct fl__walk *walk = names->walk;
    for (uint32_t k = 0; id < NODES_MAX && k < walk->lives[id]; k++)
        if (boot - walk->boots[id][k] < 1u << 16)
            return (uint64_t)(k + 1) << 32 | (boot - walk->boots[id][k]);
    return boot == 0 ? 0 : boot;
}

static uint64_t fold_runs(uint64_t sum, const struct fl_run *runs, uint32_t count)
{
    sum = fold(sum, count);
    for (uint32_t k = 0; k < count; k++)
        sum = fold(fold(sum, runs[k].term), runs[k].first);
    return sum;
}

/* -------------------------------------------------------------------------------------------------- cores */

static uint64_t fold_flights(uint64_t sum, const struct fl_raft *raft, const struct fl__peer *peer)
{
    sum = fold(sum, peer->flight_count);
    for (uint32_t k = 0; k < peer->flight_count; k++) {
        uint32_t slot = (peer->flight_first + k) % raft->config.window_messages;
        sum = fold(fold(sum, peer->flights[slot].prev), peer->flights[slot].last);
    }
    return sum;
}

/* A leader's record of one peer's read requests. */
static uint64_t fold_requests(uint64_t sum, const struct names *names, const struct fl_raft *raft,
                              const struct fl__peer *peer)
{
    const struct fl__peer_reads *reads = &peer->reads;
    sum = fold(fold(sum, life_of(names, peer->id, reads->boot)), reads->newest);
    sum = fold(fold(sum, reads->waiting), reads->confirmed);
    for (uint32_t k = raft->rounds_confirmed; k < raft->round_count; k++)
        sum = fold(sum, reads->in_round[raft->rounds[k].number % FL__ROUNDS_MAX]);
    return sum;
}

static uint64_t fold_follower(uint64_t sum, const struct fl_raft *raft, const struct fl__peer *peer)
{
    sum = fold(fold(fold(sum, peer->awaited), peer->announced), peer->lease_until);
    sum = fold(fold(sum, peer->match), peer->next);
    sum = fold(fold(sum, peer->number), peer->reset_number);
    sum = fold(fold(sum, peer->sent_number), peer->boot_number);
    sum = fold(fold(sum, peer->boot_match), peer->hurry);
    sum = fold(fold(sum, peer->round), peer->progress);
    sum = fold(fold(sum, peer->sending_number), peer->sending_prev);
    sum = fold(sum, (uint64_t)peer->probing | (uint64_t)peer->sending << 1 | (uint64_t)peer->stalled << 2 |
                        (uint64_t)peer->is_quick << 3 | (uint64_t)peer->is_near << 4 |
                        (uint64_t)peer->was_cut << 5);
    return fold_flights(sum, raft, peer);
}

static uint64_t digest_peer(const struct names *names, const struct fl_raft *raft,
                            const struct fl__peer *peer)
{
    uint64_t sum = fold(name_of(names, peer->id), life_of(names, peer->id, peer->boot));
    sum = fold(fold(sum, peer->todo), peer->is_up);
    if (raft->role == FL_PRECANDIDATE)
        sum = fold(sum, peer->prevote);
    if (raft->counts_votes) {
        sum = fold(fold(sum, peer->vote), peer->fork_known + 2u * peer->has_reconnected);
        sum = peer->fork_known ? fold(fold(sum, peer->fork), peer->fork_durable) : sum;
    }
    return raft->role == FL_LEADER ? fold_requests(fold_follower(sum, raft, peer), names, raft, peer) : sum;
}

static uint64_t fold_persisting(uint64_t sum, const struct fl_raft *raft)
{
    uint64_t vote_open =
        raft->vote_ticket > raft->ticket_completed ? raft->vote_ticket - raft->ticket_completed : 0;
    sum = fold(fold(sum, raft->ticket_issued - raft->ticket_completed), vote_open);
    sum = fold(fold(fold(sum, raft->unhanded), raft->truncate_from), raft->installed);
    sum = fold(fold(sum, raft->durable), raft->vote_dirty);
    for (uint32_t k = 0; k < raft->persisting_count; k++) {
        const struct fl__persisting *piece =
            &raft->persisting[(raft->persisting_first + k) % FL__PERSISTS_MAX];
        sum = fold(fold(sum, piece->ticket - raft->ticket_completed), piece->last);
    }
    return sum;
}

static uint64_t fold_received(uint64_t sum, const struct fl_raft *raft)
{
    sum = fold(fold(sum, raft->held), raft->acknowledged);
    sum = fold(fold(sum, raft->append_number), raft->append_round);
    sum = fold(fold(sum, raft->echoed_round), raft->echo);
    sum = fold(fold(sum, raft->reject_prev), raft->reject_term);
    return fold(fold(sum, raft->reject_number), raft->log_promised);
}

static uint64_t fold_rounds(uint64_t sum, const struct fl_raft *raft)
{
    sum = fold(fold(fold(sum, raft->read_open), raft->read_has_open), raft->read_asked);
    sum = fold(fold(sum, raft->round_count), raft->rounds_confirmed);
    for (uint32_t k = 0; k < raft->round_count; k++) {
        const struct fl__round *round = &raft->rounds[k];
        sum = fold(fold(fold(fold(sum, round->number), round->ticket), round->announced), round->index);
    }
    return sum;
}

/* Follower commit, and leases. */
static uint64_t fold_features(uint64_t sum, const struct fl_raft *raft)
{
    sum = fold(fold(fold(sum, raft->allowed), raft->leader_synced), raft->promised_until);
    sum = fold(sum, raft->leader_overlaps);
    if (raft->role != FL_LEADER) /* A promise waits to be sent only while the term is not durable. */
        return fold(sum, fl__persist_is_term_durable(raft) ? 0 : raft->lease_asked_at);
    sum = fold(fold(sum, raft->announced), raft->announce_from);
    return fold(fold(sum, raft->lease_from), raft->invited_last);
}

static uint64_t digest_core(const struct names *names, const struct fl_raft *raft)
{
    uint64_t sum = fold(raft->term, raft->has_vote ? name_of(names, raft->vote) + 1 : 0);
    sum = fold(fold_runs(sum, raft->log.runs, raft->log.count), raft->log.last);
    sum = fold(fold(fold(sum, raft->log.base), raft->commit), raft->compacted);
    sum = fold(fold(sum, raft->role), raft->has_leader ? name_of(names, raft->leader) + 1 : 0);
    sum = fold(fold(sum, raft->opening), raft->opening_term);
    sum = fold(fold(sum, raft->members.index), raft->previous.index);
    sum = fold_received(fold_persisting(sum, raft), raft);
    sum = fold(fold(sum, raft->commit_taken), raft->work);
    if (raft->role == FL_LEADER)
        sum = fold(fold(fold(sum, raft->match_max), raft->round), raft->round_of_all);
    sum = fold_features(fold_rounds(sum, raft), raft);
    for (uint32_t k = 0; k < raft->proposals_count; k++)
        sum =
            fold(fold(fold(sum, raft->proposals[k].term), raft->proposals[k].first), raft->proposals[k].last);
    sum = fold(fold(sum, raft->fetching), raft->counts_votes);
    if (raft->fetching)
        sum = fold(fold(sum, raft->fetch_limit), raft->fetch_cap);
    uint64_t peers = 0;
    for (uint32_t k = 0; k < raft->peer_count; k++)
        peers += fl__mix64(digest_peer(names, raft, &raft->peers[k]));
    if (raft->peers[-1].todo) /* Somebody who is no member waits for an answer. */
        peers += fl__mix64(digest_peer(names, raft, &raft->peers[-1]) ^ 1);
    sum =
        fold(fold(sum, raft->is_invited), raft->is_transferring ? name_of(names, raft->transfer_to) + 1 : 0);
    return fold(sum, peers);
}

/* ------------------------------------------------------------------------------------------------- worlds */

static uint64_t chain_of(const struct fl_world_log *log)
{
    return log->last > 0 ? fold(log->last, log->entries[log->last - 1].chain) : 0;
}

static uint64_t fold_kept(uint64_t sum, const struct fl_world_kept *kept)
{
    return fold(fold(fold(sum, kept->damaged), kept->compacted), kept->snapshot);
}

static uint64_t fold_disk(uint64_t sum, const struct names *names, const struct fl_world_disk *disk)
{
    sum = fold(fold(sum, disk->term), disk->has_vote ? name_of(names, disk->vote) + 1 : 0);
    sum = fold(fold(fold_kept(sum, &disk->kept), chain_of(&disk->log)), disk->write_count);
    for (uint32_t k = 0; k < disk->write_count; k++) {
        const struct fl_persist *write = &disk->writes[k].persist;
        uint64_t vote = write->is_vote ? (write->has_vote ? name_of(names, write->vote) + 2 : 1) : 0;
        sum = fold(fold(sum, vote), write->is_vote ? write->term : 0);
        if (write->is_vote)
            continue;
        sum = fold(fold(fold(sum, write->truncate_from), write->first), write->last);
        fl_index more = write->first > 0 ? write->last - write->first + 1 : 0;
        sum = fold(sum, write->installed);
        if (write->installed + more > 0)
            sum = fold(sum, disk->writes[k].entries[write->installed + more - 1].chain);
    }
    return sum;
}

/* Entries have the numbers of configurations; this is what these say. */
static uint64_t digest_rosters(const struct names *names)
{
    const struct fl_world *world = names->walk->stage.world;
    uint64_t sum = 0;
    for (uint32_t k = 0; k < world->roster_count; k++) {
        uint64_t members = 0;
        for (uint32_t m = 0; m < world->rosters[k].count; m++)
            members +=
                fl__mix64(fold(name_of(names, world->rosters[k].list[m].id), world->rosters[k].list[m].kind));
        sum = fold(sum, members);
    }
    return sum;
}

static uint64_t digest_node(const struct names *names, const struct fl_world_node *node)
{
    uint64_t sum = fold(fold(node->is_alive, names->walk->lives[node->id]), node->told_term);
    sum = node->kind == FL_WORLD_OUTSIDE ? fold(sum, 1) : sum;
    sum = fold(fold_disk(sum, names, &node->disk), node->promised_until);
    for (uint32_t k = 0; k < node->open_count; k++)
        sum = fold(fold(sum, node->open[k].first), node->open[k].value);
    if (!node->is_alive)
        return sum;
    sum = fold(fold_kept(sum, &node->kept), chain_of(&node->offered));
    return fold(fold(fold(sum, chain_of(&node->log)), node->applied), digest_core(names, node->raft));
}

/* Whether the asker still takes an answer to this request: more its number does not tell. */
static bool is_open(const struct names *names, fl_id asker, uint64_t number)
{
    const struct fl_world_node *node = &names->walk->stage.world->nodes[asker];
    return node->is_alive && node->raft->fetch_number - number < node->raft->fetch_open;
}

static uint64_t digest_packet(const struct names *names, const struct fl_packet *packet)
{
    const struct fl_message *message = &packet->message;
    const struct fl_outline *outline = &message->outline;
    uint64_t number = message->number;
    if (message->type == FL_MSG_FETCH)
        number = is_open(names, message->from, number);
    else if (message->type == FL_MSG_FETCH_REPLY)
        number = is_open(names, message->to, number);
    uint64_t sum = fold(message->type, name_of(names, message->from) << 8 | name_of(names, message->to));
    sum = fold(fold(sum, message->granted), message->rejected);
    sum = fold(fold(sum, message->term), life_of(names, message->from, message->boot));
    sum = fold(fold(sum, message->prev), message->prev_term);
    sum = fold(fold(sum, message->last), message->commit);
    sum = fold(fold(sum, message->held), number);
    uint64_t round = message->round;
    if (message->type == FL_MSG_READ || message->type == FL_MSG_READ_REPLY)
        round = life_of(names, message->type == FL_MSG_READ ? message->from : message->to, round);
    sum = fold_runs(fold(sum, round), message->runs, message->run_count);
    if ((message->run_count > 0 || message->type == FL_MSG_SNAPSHOT) && message->last > message->prev)
        sum = fold(sum, packet->entries[message->last - message->prev - 1].chain);
    if (!outline->present)
        return sum;
    sum = fold_runs(fold(sum, outline->low_is_floor), outline->runs, outline->run_count);
    sum = fold(fold(sum, outline->low), outline->low_term);
    return fold(fold(fold(sum, outline->top), outline->last), outline->durable);
}

static uint64_t digest_books(const struct names *names, const struct fl_judge *judge)
{
    uint64_t sum = judge->committed;
    for (fl_index k = 0; k < judge->committed; k++)
        sum = fold(fold(sum, judge->commits[k].chain), judge->commits[k].by);
    for (uint32_t k = 0; k < judge->leader_count; k++) {
        const struct fl_ghost_leader *leader = &judge->leaders[k];
        sum = fold(fold(sum, leader->term), name_of(names, leader->node));
        sum = fold(fold(sum, life_of(names, leader->node, leader->boot)), leader->announced);
        sum = fold(sum, leader->last > 0 ? leader->chains[leader->last - 1] : 0);
    }
    uint64_t votes = 0, others = 0;
    for (size_t k = 0; k < judge->votes.capacity; k++) {
        const struct fl_map_slot *slot = &judge->votes.slots[k];
        if (slot->used)
            votes += fl__mix64(fold(fold(slot->a, name_of(names, slot->b)), name_of(names, slot->value)));
    }
    for (size_t k = 0; k < judge->chains.capacity; k++) {
        const struct fl_map_slot *slot = &judge->chains.slots[k];
        others += slot->used ? fl__mix64(fold(fold(slot->a, slot->b), slot->value)) : 0;
    }
    for (size_t k = 0; k < judge->refused.capacity; k++) {
        const struct fl_map_slot *slot = &judge->refused.slots[k];
        others += slot->used ? fl__mix64(fold(fold(slot->a, slot->b), 1)) : 0;
    }
    return fold(fold(sum, votes), others);
}

/* The reads that wait for their answers, and what these must cover. */
static uint64_t digest_reads(const struct names *names)
{
    const struct fl_world *world = names->walk->stage.world;
    uint64_t sum = world->read_count;
    for (uint32_t k = world->read_first; k < world->read_count; k++) {
        const struct fl_world_read *read = &world->reads[k];
        if (read->outcome == FL_PENDING)
            sum += fl__mix64(fold(fold(name_of(names, read->node) + 1, read->ticket), read->floor));
    }
    return sum;
}

static uint64_t digest_world(const struct names *names)
{
    const struct fl__walk *walk = names->walk;
    const struct fl_world *world = walk->stage.world;
    uint64_t nodes = 0, packets = 0;
    for (uint32_t n = 0; n < world->count; n++)
        nodes += fl__mix64(fold(digest_node(names, &world->nodes[n]), names->of[n]));
    for (uint32_t k = 0; k < world->flying.count; k++)
        packets += fl__mix64(digest_packet(names, world->flying.list[k]));
    uint64_t spent = (uint64_t)walk->crashes << 32 | walk->doubles << 16 | walk->ticks;
    uint64_t sum = fold(fold(nodes, packets), digest_books(names, &world->judge));
    sum = fold(fold(sum, walk->snapshots), digest_reads(names));
    sum = fold(fold(fold(sum, walk->forwards), walk->transfers), walk->waits);
    sum = world->settings.raft.lease_us > 0 ? fold(sum, world->now) : sum;
    sum = world->roster_count > 0 ? fold(sum, digest_rosters(names)) : sum;
    return fl__mix64(fold(fold(sum, spent), world->proposal_count));
}

/* ----------------------------------------------------------------------------------------------- symmetry */

/* What can be told of a node without calling any by its name. */
static void sign(const struct fl__walk *walk, uint64_t signatures[NODES_MAX])
{
    struct names nameless = {.walk = walk};
    const struct fl_world *world = walk->stage.world;
    memset(nameless.of, NOBODY, sizeof nameless.of);
    for (uint32_t n = 0; n < world->count; n++)
        signatures[n] = digest_node(&nameless, &world->nodes[n]);
    for (uint32_t k = 0; k < world->flying.count; k++) {
        const struct fl_packet *packet = world->flying.list[k];
        uint64_t print = digest_packet(&nameless, packet);
        signatures[packet->from] += fl__mix64(print ^ 1);
        signatures[packet->to] += fl__mix64(print ^ 2);
    }
}

/* Names the nodes that come in `order` from place `at` on, in each way that keeps equal signatures together,
 * and returns the least number. */
static uint64_t least(struct names *names, const uint64_t signatures[NODES_MAX], uint8_t order[NODES_MAX],
                      uint32_t at)
{
    uint32_t count = names->walk->stage.world->count;
    if (at == count)
        return digest_world(names);
    uint64_t best = UINT64_MAX;
    for (uint32_t k = at; k < count && signatures[order[k]] == signatures[order[at]]; k++) {
        uint8_t node = order[k];
        order[k] = order[at];
        order[at] = node;
        names->of[node] = (uint8_t)at;
        uint64_t number = least(names, signatures, order, at + 1);
        best = number < best ? number : best;
        order[at] = order[k];
        order[k] = node;
    }
    return best;
}

uint64_t fl__walk_digest(const struct fl__walk *walk)
{
    uint64_t signatures[NODES_MAX];
    uint8_t order[NODES_MAX];
    uint32_t count = walk->stage.world->count;
    struct names names = {.walk = walk};
    sign(walk, signatures);
    for (uint32_t n = 0; n < count; n++) {
        uint32_t at = n;
        for (; at > 0 && signatures[order[at - 1]] > signatures[n]; at--)
            order[at] = order[at - 1];
        order[at] = (uint8_t)n;
    }
    return least(&names, signatures, order, 0) | 1; /* Never 0. */
}

uint64_t fl__packet_digest(const struct fl__walk *walk, const struct fl_packet *packet)
{
    struct names names = {.walk = walk};
    for (uint32_t n = 0; n < NODES_MAX; n++)
        names.of[n] = (uint8_t)n;
    return digest_packet(&names, packet);
}

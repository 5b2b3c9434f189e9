/* change.c - carries out membership changes, step by step, on any leader.
 *
 * The configuration records the pending change of each member (roster.c). So a leader needs no state of its
 * own, and the next leader continues where the last one stopped:
 *
 *     learner that wants a vote --keeps up--> joining --committed--> voter
 *     voter that is removed or replaced --> leaving --committed--> learner that goes --> dropped
 *
 * A learner keeps up if a round of catching up takes less than an election time-out (thesis §4.2.1). On a
 * slow link that may never happen. After ROUNDS_MAX rounds it is promoted anyway, if there is a quorum
 * without it.
 *
 * Voters change by joint consensus: while a member is joining or leaving, elections and commits need a
 * majority of the old voters and one of the new voters. The core enforces that, and also that at most one
 * configuration is uncommitted.
 *
 * A leaving voter stays a learner for a moment, so that it learns of its removal, and its clients get their
 * last answers. One that is not heard is dropped at once. A leader that is to leave transfers its leadership
 * first.
 *
 * A member may return while a learner of the same name is about to take its place: the node was started once
 * without its volume. If that learner stays away, the leader drops it. No majority depends on a learner, so
 * this is always safe. If both run, the replacement goes on, and the member votes until it is complete. */
#include "host/members/change.h"

#include "host/common/module.h"
#include "host/node/configuration.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/replication/forward.h"

#include <string.h>

#define GOING_TIMEOUTS 4 /* The longest wait for a removed member, in election time-outs. */
#define GOING_HEARTBEATS 2
#define ROUNDS_MAX 5
#define ABANDONED_TIMEOUTS 5 /* Enough for a running learner to connect to a new leader. */

/* A successor is a learner that is to replace a member. This one is not heard, while that member is. */
struct absence {
    fl_term term; /* The term in which this leader noticed that; 0: it is not absent. */
    fl_time_us since;
    fl_index commit; /* The commit index at `since`. */
};

struct fl__member_change {
    fl_index committed; /* The entry of the last roster that this leader has found committed. */
    fl_time_us committed_at;
    struct absence absences[FL_MEMBERS_MAX]; /* By the successors' places in that roster. */
};

/* ------------------------------------------------------------------------------------------------ queries */

bool fl__change_hears(struct fl_node *node, fl_id id)
{
    struct fl_peer_status peer;
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    return id == node->identity.incarnation ||
           (slot && slot->is_up && slot->state.takes_part && fl__node_peer(node, id, &peer) && peer.heard);
}

bool fl__change_is_possible(const struct fl_node *node)
{
    const struct fl_status *status = &node->status;
    return node->raft && !node->is_failed && !node->is_closing && status->role == FL_LEADER &&
           status->leader_ready && !status->is_transferring && fl__configuration_is_committed(node);
}

bool fl__change_is_under_way(const struct fl__roster *roster)
{
    for (uint32_t k = 0; k < roster->count; k++)
        if (roster->goes[k])
            return true;
    return fl__roster_is_joint(roster);
}

/* ---------------------------------------------------------------------------------------------- the steps */

void fl__change_hand_over(struct fl_node *node)
{
    if (fl_node_transfer(node, NULL) != FL_OK)
        fl__say(&node->log, FL_LOG_DEBUG,
                "is being removed, and has found no member yet that can take over the leadership");
}

static void append(struct fl_node *node, struct fl__roster *next)
{
    int result = fl__level_append(node, next);
    if (result != FL_OK)
        fl__say(&node->log, FL_LOG_DEBUG, "retries the membership change soon: %s", fl_error_text(result));
}

/* The joint configuration is committed. Appends the new configuration, or first transfers the leadership if
 * this leader is leaving. */
static void end_joint(struct fl_node *node)
{
    struct fl__roster *next = fl__level_copy_roster(node);
    uint32_t own = fl__roster_place(next, node->identity.incarnation);
    if (own < next->count && next->kinds[own] == FL_LEAVING) {
        fl__change_hand_over(node);
        return;
    }
    for (uint32_t k = next->count; k-- > 0;) {
        if (next->kinds[k] == FL_JOINING)
            next->kinds[k] = FL_VOTER;
        if (next->kinds[k] != FL_LEAVING)
            continue;
        next->kinds[k] = FL_LEARNER;
        next->goes[k] = true;
        if (!fl__change_hears(node, next->members[k].id))
            fl__roster_drop(next, k);
    }
    append(node, next);
}

/* Whether the member's forwarded commands are committed, and it has had a heartbeat interval to learn
 * that. */
static bool is_answered(struct fl_node *node, fl_id id)
{
    struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    if (slot && fl__forward_is_awaited(node, slot))
        slot->replica->awaited_at = node->now;
    return !slot || node->now - slot->replica->awaited_at >= node->options.heartbeat_us;
}

static bool may_go(struct fl_node *node, fl_id id)
{
    struct fl_peer_status peer;
    fl_time_us since = node->now - node->change->committed_at;
    bool knows = is_answered(node, id) && fl__node_peer(node, id, &peer) && peer.match >= node->roster.index;
    return !fl__change_hears(node, id) || (knows && since >= GOING_HEARTBEATS * node->options.heartbeat_us) ||
           since >= GOING_TIMEOUTS * node->options.election_timeout_us;
}

static void drop_removed(struct fl_node *node)
{
    struct fl__roster *next = fl__level_copy_roster(node);
    for (uint32_t k = next->count; k-- > 0;)
        if (next->goes[k] && may_go(node, next->members[k].id))
            fl__roster_drop(next, k);
    if (next->count < node->roster.count)
        append(node, next);
}

/* Advances the learner's rounds of catching up. In each round it must reach the entry that was the last one
 * when the round began. NULL: the learner is not heard. */
static const struct fl__catch_up_round *follow(struct fl_node *node, fl_id id)
{
    struct fl_peer_status peer;
    struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    if (!slot || !fl__change_hears(node, id) || !fl__node_peer(node, id, &peer))
        return NULL;
    struct fl__catch_up_round *round = &slot->replica->round;
    if (round->term != node->status.term)
        *round = (struct fl__catch_up_round){.term = node->status.term};
    else if (peer.match < round->to)
        return round;
    else
        round->count++;
    round->keeps_up = round->count > 0 && node->now - round->since <
                                              fl__sync_time_stretch(node, node->options.election_timeout_us);
    round->to = node->status.last;
    round->since = node->now;
    return round;
}

/* Begins the removal of a member whose successor has caught up. */
static void begin_removal(struct fl__roster *next, fl_id id)
{
    uint32_t k = fl__roster_place(next, id);
    if (k == next->count)
        return;
    next->goes[k] = next->kinds[k] != FL_VOTER;
    /* It may have become FL_JOINING in this turn. */
    next->kinds[k] = next->goes[k] ? FL_LEARNER : FL_LEAVING;
}

/* Whether this learner must catch up, to become a voter or to replace a member. */
static bool waits(const struct fl__roster *roster, uint32_t k)
{
    return roster->kinds[k] == FL_LEARNER && !roster->goes[k] &&
           (roster->wants_vote[k] || roster->replaces[k] != 0);
}

static bool is_any_waiting(const struct fl__roster *roster)
{
    for (uint32_t k = 0; k < roster->count; k++)
        if (waits(roster, k))
            return true;
    return false;
}

static void promote_learners(struct fl_node *node)
{
    struct fl__roster *next = fl__level_copy_roster(node);
    uint64_t is_heard[FL_MEMBERS_MAX];
    bool is_any = false;
    for (uint32_t k = 0; k < next->count; k++) {
        is_heard[k] = fl__change_hears(node, next->members[k].id);
        const struct fl__catch_up_round *round = waits(next, k) ? follow(node, next->members[k].id) : NULL;
        if (!round || (!round->keeps_up && round->count < ROUNDS_MAX))
            continue;
        /* A slow learner gets its vote, but the quorum must not depend on it. */
        is_heard[k] = round->keeps_up;
        is_any = true;
        if (next->wants_vote[k])
            next->kinds[k] = FL_JOINING;
        next->wants_vote[k] = false;
        if (next->replaces[k] != 0)
            begin_removal(next, next->replaces[k]);
    }
    /* Without a quorum of both the old and the new voters, the joint configuration would block all
     * commits. */
    if (is_any && fl__roster_agree(next, is_heard) > 0)
        append(node, next);
}

/* Whether a member that is heard has the log up to `index`, and can go on. */
static bool is_working(struct fl_node *node, fl_id id, fl_index index)
{
    struct fl_peer_status peer;
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    return id == node->identity.incarnation ||
           (slot && !slot->state.is_full && !slot->state.awaits_repair && slot->state.halt.index == 0 &&
            fl__node_peer(node, id, &peer) && peer.match >= index);
}

/* A replacement under another name is the operator's wish, and is never given up. */
static bool is_abandoned(struct fl_node *node, uint32_t k)
{
    const struct fl__roster *roster = &node->roster;
    struct absence *absence = &node->change->absences[k];
    const fl_id original = roster->replaces[k];
    if (original == 0 || roster->kinds[k] != FL_LEARNER ||
        fl__roster_namesake(roster, k) != fl__roster_place(roster, original) ||
        fl__change_hears(node, roster->members[k].id) || !fl__change_hears(node, original)) {
        absence->term = 0;
        return false;
    }
    if (absence->term != node->status.term)
        *absence =
            (struct absence){.term = node->status.term, .since = node->now, .commit = node->status.commit};
    return node->now - absence->since >= ABANDONED_TIMEOUTS * node->options.election_timeout_us &&
           is_working(node, original, absence->commit);
}

/* True: a configuration without an abandoned successor was appended. */
static bool maybe_drop_successor(struct fl_node *node)
{
    for (uint32_t k = 0; k < node->roster.count; k++) {
        if (!is_abandoned(node, k))
            continue;
        const struct fl_node_member successor = node->roster.members[k];
        struct fl__roster *next = fl__level_copy_roster(node);
        fl__roster_drop(next, k);
        if (fl__level_append(node, next) != FL_OK)
            return false;
        fl__say(&node->log, FL_LOG_INFO,
                "ends the replacement of %s: the member works with its old data, and the new node at %s does "
                "not answer",
                successor.name, successor.address);
        return true;
    }
    return false;
}

void fl__change_advance(struct fl_node *node)
{
    if (!fl__change_is_possible(node))
        return;
    if (node->change->committed != node->roster.index) {
        node->change->committed = node->roster.index;
        node->change->committed_at = node->now;
        memset(node->change->absences, 0, sizeof node->change->absences);
    }
    if (fl__roster_is_joint(&node->roster))
        end_joint(node);
    else if (fl__change_is_under_way(&node->roster))
        drop_removed(node);
    else if (is_any_waiting(&node->roster) && !maybe_drop_successor(node))
        promote_learners(node);
}

const struct fl__module fl__change_module = {
    .state_offset = offsetof(struct fl_node, change),
    .state_size = sizeof(struct fl__member_change),
};

/* peer_state.c - sends this node's state to the other members, and finds out whether a quorum has disk space.
 *
 *   PS1  When a node has nothing left to do, the state that it sent last is its present state. */
#include "host/node/peer_state.h"

#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "log/log.h"

#include <string.h>

/* A node reports a full disk early, so that the entries in flight still fit. A leader gives up its leadership
 * at a lower threshold. That is still before it must refuse commands, but the other members have had time to
 * report that their disks are full too. */
#define ROOM_PART 4 /* The thresholds, as fractions of a log file. */
#define LEAVE_PART 8
#define ROOM_BITS 3 /* The reported room is rounded down to so many significant bits, so it seldom changes. */

/* A disk that has only refused a larger file is not full: smaller entries still fit. */
static bool has_no_space(const struct fl_node *node, uint64_t size)
{
    return node->wal && fl__wal_is_short(node->wal) && fl__wal_room(node->wal, 1, size) == FL_ENOSPC;
}

/* The room that this node's leader waits for; 0: none. */
static uint32_t find_wanted_room(const struct fl_node *node)
{
    for (uint32_t k = 0; node->wal && node->status.has_leader && k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && slot->member.id == node->status.leader &&
            slot->state.wanted_room <= FL_COMMAND_MAX + FL__ENVELOPE_SIZE + FL__ENTRY_OVERHEAD)
            return slot->state.wanted_room;
    }
    return 0;
}

static bool is_room_final(const struct fl_node *node)
{
    return node->wal && (fl__wal_is_short(node->wal) ? has_no_space(node, find_wanted_room(node))
                                                     : fl__wal_cannot_grow(node->wal));
}

bool fl__peer_state_is_full(const struct fl_node *node)
{
    return has_no_space(node, node->options.segment_size / ROOM_PART);
}

bool fl__peer_state_lacks(const struct fl_node *node, enum fl_resource resource)
{
    return node->wal && fl__wal_lacks(node->wal) == resource && fl__peer_state_is_full(node);
}

/* 0 stands for no limit. A quiet group and a log at log_size_max prepare no file before entries need it. */
static uint32_t measure_room(const struct fl_node *node)
{
    if (!node->wal || node->is_group || node->is_failed)
        return 0;
    const uint64_t size = fl__wal_free_size(node->wal) | 1, wanted = find_wanted_room(node);
    const uint64_t most = size > wanted ? size : wanted;
    const bool is_near_limit =
        fl__wal_size(node->wal) + node->options.segment_size + 2 * most > node->options.log_size_max;
    if (size > UINT32_MAX || (is_near_limit && fl__wal_room(node->wal, 1, most) == FL_ELOGFULL))
        return 0;
    const int shift = 64 - __builtin_clzll(size >> ROOM_BITS | 1);
    const uint64_t rounded = size >> shift << shift | 1;
    return (uint32_t)(rounded < wanted && wanted <= size ? wanted : rounded);
}

bool fl__peer_state_room_is_awaited(const struct fl_node *node)
{
    const struct fl__peer_state *told = &node->transport.state;
    return told->room != 0 && told->room < find_wanted_room(node) && !told->is_room_final;
}

bool fl__peer_state_can_lead(const struct fl_node *node)
{
    return !has_no_space(node, node->options.segment_size / LEAVE_PART);
}

/* This tells a leader why the node lacks entries that it had acknowledged. The flag is sticky, because
 * node->found is released once the core runs. */
static bool has_damage(const struct fl_node *node)
{
    return node->transport.state.has_damage || node->found.lost > 0 || node->found.damaged > 0 ||
           (node->wal && fl__wal_hole(node->wal, 0));
}

/* Copies the fields that other modules keep elsewhere in the node. */
static void collect(const struct fl_node *node, struct fl__peer_state *state)
{
    state->takes_part = node->raft != NULL;
    state->founded = fl__node_has_members(node);
    state->wants_snapshot = node->snapshots.is_requested;
    state->wants_comparison = node->snapshots.mismatch.is_asking;
    state->is_saving = node->snapshots.is_saving;
    state->leads = node->is_group && node->status.role == FL_LEADER;
    state->has_damage = has_damage(node);
    state->space = node->snapshots.has_ample_space ? FL__SPACE_AMPLE : FL__SPACE_LITTLE;
    state->receiving = node->snapshots.receiving;
    state->halt.index = node->fatal.halt.index;
    state->halt.was_applied = node->fatal.halt.was_applied;
    state->halt.is_tick = node->fatal.halt.is_tick;
    state->awaits_repair = fl__node_awaits_repair(node);
    state->skip_decided = fl__roster_skip_decided(&node->roster, node->applier.commit);
}

/* Comparing bytes cannot overlook a new field. The padding is always zero: the node is allocated zeroed,
 * modules assign single fields of the state, and the transport copies the state with memcpy(). */
static bool is_sent(const struct fl_node *node, const struct fl__peer_state *state)
{
    const void *present = state, *sent = &node->transport.sent_state;
    return memcmp(present, sent, sizeof *state) == 0;
}

void fl__peer_state_update_progress(struct fl_node *node)
{
    const struct fl_status *status = &node->status;
    node->transport.state.stored = status->commit < status->synced ? status->commit : status->synced;
    /* A witness passes the entries without running them, which says nothing about any state. */
    node->transport.state.applied = node->options.is_witness ? 0 : node->applier.applied;
}

void fl__peer_state_send_changes(struct fl_node *node)
{
    struct fl__transport *transport = &node->transport;
    collect(node, &transport->state);
    if (is_sent(node, &transport->state) && !transport->must_resend_state)
        return;
    fl__peer_state_update_progress(node);
    fl__transport_send_state(transport);
}

void fl__peer_state_look(struct fl_node *node)
{
    struct fl__peer_state *state = &node->transport.state;
    const uint32_t room = measure_room(node);
    const bool has_less_room = room != 0 && (state->room == 0 || room < state->room);
    state->room = room;
    state->is_room_final = is_room_final(node);
    state->is_full = fl__peer_state_is_full(node);
    state->lacks = node->wal ? fl__wal_lacks(node->wal) : FL_RESOURCE_SPACE;
    /* This turn may acknowledge the entries that have taken the room. The leader counts the room from the
     * last acknowledged entry, so with the old number it would accept commands that do not fit. */
    if (has_less_room)
        fl__peer_state_send_changes(node);
    if (fl__peer_state_room_is_awaited(node))
        fl__wal_make_room(node->wal, 1, find_wanted_room(node));
}

void fl__peer_state_want_room(struct fl_node *node, uint32_t size)
{
    if (!node->is_group) /* The members of a group report no room. */
        node->transport.state.wanted_room = size;
}

int fl_node_drain(struct fl_node *node, bool drains)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    node->transport.state.is_drained = drains;
    if (!drains)
        node->steps_aside = false;
    fl__node_wake(node);
    return FL_OK;
}

void fl_node_listen(struct fl_node *node, bool listens)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing || node->transport.state.listens == listens)
        return;
    node->transport.state.listens = listens;
    fl__node_wake(node);
}

enum space { NO_SPACE = 0, HAS_SPACE = 1, TAKES_PART = 2 /* Implies space. */ };

/* Fills in the other members' `enum space`, in the order of the roster. Returns how many disks are full. */
static uint32_t find_space(const struct fl_node *node, uint64_t space[FL_MEMBERS_MAX])
{
    uint32_t full = 0;
    memset(space, 0, FL_MEMBERS_MAX * sizeof *space);
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        uint32_t place =
            slot->used && slot->is_up ? fl__roster_place(&node->roster, slot->member.id) : FL_MEMBERS_MAX;
        if (place >= node->roster.count)
            continue;
        full += slot->state.is_full;
        if (!slot->state.is_full)
            space[place] = slot->state.takes_part ? TAKES_PART : HAS_SPACE;
    }
    return full;
}

bool fl__peer_state_others_are_full(const struct fl_node *node)
{
    uint64_t space[FL_MEMBERS_MAX];
    if (find_space(node, space) == 0)
        return false;
    uint32_t own = fl__roster_place(&node->roster, node->identity.incarnation);
    if (own < node->roster.count)
        space[own] = TAKES_PART;
    return fl__roster_agree(&node->roster, space) < HAS_SPACE;
}

bool fl__peer_state_stores(const struct fl__peer_state *state)
{
    return state->takes_part && !state->is_full && !state->health.is_hung && !state->health.cannot_catch_up;
}

/* Large entries too. */
static bool stores_all(const struct fl__peer_state *state)
{
    return fl__peer_state_stores(state) && !state->is_room_final;
}

/* A node that is no member has the place after the last one of the roster, where it counts for nothing. */
static inline bool is_majority(const struct fl_node *node, uint32_t absent_place, bool counts_itself,
                               bool (*counts)(const struct fl_node *node, const struct fl__slot *peer))
{
    uint64_t are_counted[FL_MEMBERS_MAX + 1] = {0};
    are_counted[fl__roster_place(&node->roster, node->identity.incarnation)] = counts_itself;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && counts(node, slot))
            are_counted[fl__roster_place(&node->roster, slot->member.id)] = 1;
    }
    are_counted[absent_place] = 0;
    return fl__roster_agree(&node->roster, are_counted) > 0;
}

bool fl__peer_state_has_majority(const struct fl_node *node, bool counts_itself,
                                 bool (*counts)(const struct fl_node *node, const struct fl__slot *peer))
{
    return is_majority(node, node->roster.count, counts_itself, counts);
}

bool fl__peer_state_has_majority_without(const struct fl_node *node, fl_id absent, bool counts_itself,
                                         bool (*counts)(const struct fl_node *node,
                                                        const struct fl__slot *peer))
{
    return is_majority(node, fl__roster_place(&node->roster, absent), counts_itself, counts);
}

static bool peer_stores_all(const struct fl_node *node, const struct fl__slot *peer)
{
    (void)node;
    return stores_all(&peer->state);
}

bool fl__peer_state_reaches_quorum(const struct fl_node *node)
{
    return fl__peer_state_has_majority(node, stores_all(&node->transport.state), peer_stores_all);
}

/* If a majority is missing for other reasons than room, there is no limit: the core must see the stall to
 * step down. */
uint64_t fl__peer_state_quorum_room(const struct fl_node *node, fl_index needed)
{
    uint64_t room[FL_MEMBERS_MAX + 1] = {0};
    room[fl__roster_place(&node->roster, node->identity.incarnation)] = UINT64_MAX;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        struct fl_peer_status peer;
        if (!slot->used || !slot->is_up || !fl__node_peer(node, slot->member.id, &peer) ||
            peer.match < needed)
            continue;
        const uint64_t told = slot->state.room != 0 ? slot->state.room : UINT64_MAX;
        room[fl__roster_place(&node->roster, slot->member.id)] = slot->state.is_full                   ? 1
                                                                 : fl__peer_state_stores(&slot->state) ? told
                                                                                                       : 0;
    }
    const uint64_t agreed = fl__roster_agree(&node->roster, room);
    return agreed > 0 ? agreed : UINT64_MAX;
}

bool fl__peer_state_cannot_fit(const struct fl_node *node, uint64_t size)
{
    uint64_t may_fit[FL_MEMBERS_MAX + 1] = {0};
    bool is_refused = false;
    may_fit[fl__roster_place(&node->roster, node->identity.incarnation)] = 1;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used || !slot->is_up)
            continue;
        const struct fl__peer_state *told = &slot->state;
        const bool refuses = told->is_full || (told->is_room_final && told->room != 0 && told->room < size);
        may_fit[fl__roster_place(&node->roster, slot->member.id)] = !refuses;
        is_refused |= refuses;
    }
    return is_refused && fl__roster_agree(&node->roster, may_fit) == 0;
}

bool fl__peer_state_others_have_space(const struct fl_node *node)
{
    uint64_t space[FL_MEMBERS_MAX];
    (void)find_space(node, space);
    return fl__roster_agree(&node->roster, space) == TAKES_PART;
}

static void check(const struct fl_node *node)
{
    if (node->is_dirty)
        return; /* Another turn follows at once, for example because a callback has drained the node. */
    struct fl__peer_state present;
    memcpy(&present, &node->transport.state, sizeof present);
    collect(node, &present);
    fl_assert(is_sent(node, &present)); /* PS1 */
}

const struct fl__module fl__peer_state_module = {.check = check};

/* peer_state.c - tells the other members this node's state, and judges their free disk space by theirs.
 *
 * Only the transport's copy of the state keeps whether the node is drained or has listeners, its zone, and
 * its obstacle. */
#include "host/node/peer_state.h"

#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "log/log.h"

#include <string.h>

/* The leader hears of it before there is no room at all: what is on its way still finds some. A leader whose
 * own disk is full leaves its place to others before it has to refuse anything, and after they had time to
 * say that theirs are full too. */
#define ROOM_PART 4 /* Of a file. */
#define LEAVE_PART 8

static bool has_no_space(const struct fl_node *node, uint32_t part)
{
    return node->wal && fl__wal_room(node->wal, 1, node->options.segment_size / part) == FL_ENOSPC;
}

bool fl__peer_state_is_full(const struct fl_node *node)
{
    return has_no_space(node, ROOM_PART);
}

bool fl__peer_state_can_lead(const struct fl_node *node)
{
    return !has_no_space(node, LEAVE_PART);
}

/* Whoever remembers that this node had more knows then why. What the start found is gone once the core runs:
 * what was said before stays true. */
static bool has_damage(const struct fl_node *node)
{
    return node->transport.state.has_damage || node->found.lost > 0 || node->found.damaged > 0 ||
           (node->wal && fl__wal_hole(node->wal, 0));
}

static void tell(struct fl_node *node, bool is_drained, bool listens)
{
    struct fl__peer_state state = {
        .takes_part = node->raft != NULL,
        .founded = fl__node_has_members(node),
        .is_full = fl__peer_state_is_full(node),
        .is_drained = is_drained,
        .wants_snapshot = node->snapshots.is_requested,
        .is_saving = node->snapshots.is_saving,
        .listens = listens,
        .has_damage = has_damage(node),
        .space = node->snapshots.has_ample_space ? FL__SPACE_AMPLE : FL__SPACE_LITTLE,
        .receiving = node->snapshots.receiving,
        .halt = node->fatal.halt,
        .awaits_repair = node->damaged != 0,
        .skip_decided = fl__roster_skip_decided(&node->roster, node->applier.commit)};
    state.obstacle = node->transport.state.obstacle;
    memcpy(state.zone, node->transport.state.zone, sizeof state.zone);
    fl__transport_tell_state(&node->transport, &state);
}

void fl__peer_state_tell(struct fl_node *node)
{
    tell(node, node->transport.state.is_drained, node->transport.state.listens);
}

int fl_node_drain(struct fl_node *node, bool drains)
{
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    tell(node, drains, node->transport.state.listens);
    fl__node_wake(node);
    return FL_OK;
}

void fl_node_listen(struct fl_node *node, bool listens)
{
    fl__thread_check(node->io, __func__);
    if (node->is_closing || node->transport.state.listens == listens)
        return;
    tell(node, node->transport.state.is_drained, listens);
    fl__node_wake(node);
}

enum space { NO_SPACE = 0, HAS_SPACE = 1, TAKES_PART = 2 /* And has space. */ };

/* What is known of the members' disks, this node's aside; returns how many are full. */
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

bool fl__peer_state_others_have_space(const struct fl_node *node)
{
    uint64_t space[FL_MEMBERS_MAX];
    (void)find_space(node, space);
    return fl__roster_agree(&node->roster, space) == TAKES_PART;
}

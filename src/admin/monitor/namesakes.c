/* namesakes.c - chooses one of two members that have the same name: see namesakes.h. */
#include "admin/monitor/namesakes.h"

#include <string.h>

bool fl__namesakes_is_hidden(const struct fl_node_status *status, const struct fl_node_peer *peer)
{
    /* A successor's own log may still name only the original. */
    if (peer->self || strcmp(peer->member.name, status->name) == 0)
        return !peer->self;
    for (uint32_t k = 0; k < status->peer_count; k++) {
        const struct fl_node_peer *other = &status->peers[k];
        if (other == peer || strcmp(other->member.name, peer->member.name) != 0)
            continue;
        return peer->replaces == other->member.id ? other->up : !peer->up;
    }
    return false;
}

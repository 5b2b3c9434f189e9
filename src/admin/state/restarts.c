/* restarts.c - counts the restarts of the other members: see restarts.h. */
#include "admin/state/restarts.h"

void fl__restarts_update(struct fl__restarts *restarts, const struct fl_node_status *status, fl_time_us now)
{
    for (uint32_t k = 0; k < status->peer_count; k++) {
        const struct fl_node_peer *peer = &status->peers[k];
        struct fl__member_restarts *member = &restarts->members[k];
        if (member->id != peer->member.id)
            *member = (struct fl__member_restarts){.id = peer->member.id};
        if (peer->pass != 0 && peer->pass != member->pass) {
            member->count += member->pass != 0;
            member->pass = peer->pass;
            member->started_at = now;
        }
        if (now - member->started_at >= (peer->up ? FL__RESTART_STABLE_US : FL__RESTART_GONE_US))
            member->count = 0;
    }
}

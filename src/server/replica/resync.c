/* resync.c - makes all nodes agree after a repair: see resync.h. */
#include "server/replica/resync.h"

#include "keyspace/entry/levels.h"
#include "keyspace/store/reorder.h"
#include "keyspace/store/type.h"
#include "server/replica/save.h"
#include "server/state/server.h"

#include <inttypes.h>

#define FIRST_PAUSE_US ((fl_time_us)2000000)

static bool agrees(const struct fl_node_peer *peer, fl_index repaired_at)
{
    return peer->self || (peer->compared >= repaired_at && peer->diverged == 0);
}

/* A node skips a snapshot while it saves an earlier one, and then has nothing to compare. So this node asks
 * again, after a pause that doubles each time. */
static void maybe_ask(struct fl__server_resync *resync, struct fl_server *server,
                      const struct fl_node_status *status)
{
    const fl_time_us now = server->io->vtable->now(server->io);
    if (fl__saves_are_busy(status))
        resync->ask_at = now + resync->pause_us;
    if (now < resync->ask_at || fl_node_ask_snapshot(server->node) != FL_OK)
        return;
    resync->pause_us = resync->pause_us == 0 ? FIRST_PAUSE_US : 2 * resync->pause_us;
    resync->ask_at = now + resync->pause_us;
}

void fl__resync_round(struct fl__server_resync *resync, struct fl_server *server)
{
    const fl_index repaired_at = fl__store_repaired_at(server->store);
    struct fl_node_status status;
    bool all_agree = true, lacks_comparison = false;
    if ((repaired_at == 0 && fl__store_misordered(server->store) == 0) || resync->is_done ||
        server->node == NULL || server->stopping)
        return;
    fl_node_status(server->node, &status);
    if (repaired_at == 0 || status.snapshot < repaired_at) {
        /* In an idle cluster, the marker of this snapshot is also the entry that makes the repair. */
        if (status.level >= FL__REORDER_LEVEL)
            maybe_ask(resync, server, &status);
        return;
    }
    for (uint32_t k = 0; k < status.peer_count; k++) {
        const struct fl_node_peer *peer = &status.peers[k];
        all_agree = all_agree && agrees(peer, repaired_at);
        if (peer->up && !agrees(peer, repaired_at) && peer->compared < status.snapshot)
            lacks_comparison = true;
        if (status.has_leader && peer->member.id == status.leader && peer->diverged >= status.snapshot)
            (void)!fl_node_resync(server->node); /* If that fails, the next round asks again. */
    }
    if (lacks_comparison)
        maybe_ask(resync, server, &status);
    if (!all_agree)
        return;
    resync->is_done = true;
    fl__server_log(server, FL_LOG_INFO,
                   "has repaired the damaged hashes and sets at entry %" PRIu64
                   "; all nodes have the same data",
                   repaired_at);
}

/* resync.c - makes all nodes agree after a repair: see resync.h. */
#include "server/replica/resync.h"

#include "keyspace/store/reorder.h"
#include "keyspace/store/type.h"
#include "server/replica/save.h"
#include "server/state/server.h"

#include <inttypes.h>

static bool agrees(const struct fl_node_peer *peer, fl_index repaired_at)
{
    if (peer->member.is_witness)
        return true; /* It has no data to repair. */
    return peer->self || (peer->compared >= repaired_at && peer->diverged == 0);
}

void fl__resync_round(struct fl__server_resync *resync, struct fl_server *server)
{
    const fl_index repaired_at = fl__store_repaired_at(server->store);
    struct fl_node_status status;
    bool all_agree = true;
    if ((repaired_at == 0 && fl__store_misordered(server->store) == 0) || resync->is_done ||
        server->node == NULL || server->stopping)
        return;
    fl_node_status(server->node, &status);
    if (repaired_at == 0 || status.snapshot < repaired_at) {
        /* In an idle cluster, the marker of this snapshot is also the entry that makes the repair. */
        bool *has_asked = repaired_at == 0 ? &resync->has_asked_before : &resync->has_asked_after;
        if (status.ready && !*has_asked && !fl__saves_are_busy(&status))
            *has_asked = fl_node_ask_snapshot(server->node) == FL_OK;
        return;
    }
    for (uint32_t k = 0; k < status.peer_count; k++) {
        const struct fl_node_peer *peer = &status.peers[k];
        all_agree = all_agree && agrees(peer, repaired_at);
        if (status.has_leader && peer->member.id == status.leader && peer->diverged >= status.snapshot)
            (void)!fl_node_resync(server->node); /* If that fails, the next round asks again. */
    }
    if (!all_agree)
        return;
    resync->is_done = true;
    fl__server_log(server, FL_LOG_INFO,
                   "has repaired the damaged hashes and sets at entry %" PRIu64
                   "; all nodes have the same data",
                   repaired_at);
}

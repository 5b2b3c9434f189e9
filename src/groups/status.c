/* status.c - reports the journal, the budgets and the connections of a process. */
#include "groups/engine/groups.h"
#include "host/common/thread_check.h"
#include "host/node/quota.h"

#include <string.h>

static void describe_connection(const struct fl__connection *connection, struct fl_groups_connection *out)
{
    struct fl_io *io = connection->endpoint->io;
    *out = (struct fl_groups_connection){
        .round_trip_us = connection->round_trip_us,
        .silent_us = io->vtable->now(io) - connection->heard_at,
        .sent_size = connection->sent,
        .unacknowledged_size = connection->sent - connection->acked,
    };
    memcpy(out->name, connection->peer_name, sizeof out->name);
}

void fl_groups_status(struct fl_groups *groups, struct fl_groups_status *out,
                      struct fl_groups_connection *connections, uint32_t capacity)
{
    fl_require_arguments(groups, out);
    if (capacity > 0)
        fl_require_arguments(connections);
    fl__thread_check(groups->loop.io, __func__);
    const struct fl__journal *journal = &groups->files.journal;
    const struct fl__budget *budget = &groups->budget;
    *out = (struct fl_groups_status){
        .group_count = groups->count,
        .journal_size = journal->head.ring_size,
        .journal_used = journal->end - journal->head.tail,
        .unwritten_count = journal->unwritten_count,
        .journal_error = journal->failure,
        .log_size = budget->logs.size,
        .log_size_max = budget->logs.size_max,
        .disk_free = groups->limits.disk_free,
        .cache_size = budget->cache_size,
        .cache_size_max = budget->cache_size_max,
        .pending_size = budget->pending_size,
        .pending_size_max = budget->pending_size_max,
        .catch_up_size = fl__quotas_size(budget),
        .transfers = budget->transfers,
        .transfers_max = budget->transfers_max,
    };
    struct fl__link *list = &groups->network.streams.endpoint.connections;
    for (struct fl__link *link = list->next; link != list; link = link->next) {
        const struct fl__connection *connection = fl__container(link, struct fl__connection, in_endpoint);
        /* A member that replaces a lost one dials the old address, which may be its own. */
        if (!connection->is_up || connection->is_closing ||
            connection->peer_nonce == connection->endpoint->nonce)
            continue;
        if (out->connection_count < capacity)
            describe_connection(connection, &connections[out->connection_count]);
        out->connection_count++;
    }
}

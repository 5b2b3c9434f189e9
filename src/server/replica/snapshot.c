/* snapshot.c - the keyspace as the node's snapshots: struct fl_snapshots. */
#include "server/replica/snapshot.h"

#include "keyspace/store/database.h"
#include "keyspace/store/reorder.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/store.h"
#include "server/blocking/piggyback.h"
#include "server/connection/client.h"
#include "server/connection/output.h"
#include "server/replica/pipelined_reads.h"
#include "server/replica/save.h"
#include "server/replica/task_pause.h"
#include "server/state/hash_seed.h"
#include "server/state/server.h"

#include <inttypes.h>

#define URGENT_PART 8 /* Of the keyspace: then what is kept for a picture costs too much memory. */

static bool begin_snapshot(struct fl_server *server)
{
    if (fl__snapshot_write_begin(server->store) != FL_OK)
        return false;
    fl__saves_taken(server);
    return true;
}

/* A paused read changes nothing, so the picture is the same if it begins when that read has ended. */
static void *take(void *state)
{
    struct fl_server *server = state;
    struct fl__task *task = &server->task;
    fl_assert(task->held == FL__HELD_NOTHING);
    task->lacks_snapshot = false;
    task->must_begin_snapshot = task->is_paused;
    return task->is_paused || begin_snapshot(server) ? server : NULL;
}

static int64_t read_some(void *state, void *picture, void *out, size_t size)
{
    const struct fl_server *server = state;
    const struct fl__task *task = &server->task;
    (void)picture;
    /* A paused read changes nothing, so a picture goes on beside it. Long reads would starve it. */
    if (task->is_paused && (task->held == FL__HELD_BEGUN || task->must_begin_snapshot))
        return FL_EBUSY;
    return task->lacks_snapshot ? FL_ENOMEM : fl__snapshot_write_next(task->store, out, size);
}

static void release(void *state, void *picture)
{
    struct fl_server *server = state;
    (void)picture;
    server->task.must_begin_snapshot = false;
    server->task.must_end_snapshot = server->task.is_paused;
    if (!server->task.is_paused)
        fl__snapshot_write_end(server->store);
}

static bool is_urgent(void *state, void *picture)
{
    const struct fl__store *store = ((const struct fl_server *)state)->store;
    (void)picture;
    return store != NULL && fl__snapshot_write_kept(store) > fl__store_memory(store) / URGENT_PART;
}

void fl__snapshot_catch_up(struct fl_server *server)
{
    struct fl__task *task = &server->task;
    if (task->must_end_snapshot)
        fl__snapshot_write_end(server->store);
    if (task->must_begin_snapshot)
        task->lacks_snapshot = !begin_snapshot(server);
    task->must_end_snapshot = task->must_begin_snapshot = false;
}

/* Messages are entries, and some of them will never be applied here: a client that listens must not take
 * what it hears next for all there was. It connects again, and looks. */
static void send_listeners_away(struct fl_server *server)
{
    server->hooks->end_caches(server);
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next) {
        struct fl__client *client = fl__container(link, struct fl__client, all);
        if (client->subscriber != NULL || client->is_monitor)
            fl__client_finish(client);
    }
}

/* A new member of a restored cluster learns the id of the first cluster only with its first snapshot. */
static int begin_load(struct fl_server *server)
{
    struct fl_node_status status;
    send_listeners_away(server);
    fl__pipelined_reads_leave(server);
    fl__piggyback_forget(server);
    const int result = fl__store_load(server->store, NULL, 0);
    fl_node_status(server->node, &status);
    if (result != FL_OK)
        return result;
    fl__store_set_seed(server->store, fl__hash_seed(&status));
    server->availability.broken = false;
    return FL_OK;
}

static int load(void *state, const void *data, size_t size)
{
    struct fl_server *server = state;
    while (server->task.is_paused) /* A read. The node cannot wait for it, so it ends without more pauses. */
        (void)fl__task_resume(server);
    fl__snapshot_catch_up(server);
    if (data == NULL)
        return begin_load(server);
    return fl__store_load(server->store, data, size);
}

const struct fl_snapshots fl__snapshot_functions = {
    .take = take, .read = read_some, .release = release, .load = load, .is_urgent = is_urgent};

/* snapshot.c - the keyspace as the node's snapshots: struct fl_snapshots. */
#include "hash_seed.h"
#include "server.h"

#include <inttypes.h>

#define URGENT_PART 8 /* Of the keyspace: then what is kept for a picture costs too much memory. */

static void *take(void *state)
{
    struct fl_server *server = state;
    if (fl__walk_begin(server->store) != FL_OK)
        return NULL;
    fl__saves_taken(server);
    return server->store;
}

static int64_t read_some(void *state, void *picture, void *out, size_t size)
{
    (void)state;
    return fl__walk_read(picture, out, size);
}

static void release(void *state, void *picture)
{
    (void)state;
    fl__walk_end(picture);
}

static bool is_urgent(void *state, void *picture)
{
    (void)state;
    return fl__walk_kept(picture) > fl__store_memory(picture) / URGENT_PART;
}

/* Messages are entries, and some of them will never be applied here: a client that listens must not take
 * what it hears next for all there was. It connects again, and looks. */
static void send_listeners_away(struct fl_server *server)
{
    for (struct fl__link *link = server->clients.next; link != &server->clients; link = link->next) {
        struct fl__client *client = fl__container(link, struct fl__client, all);
        if (client->subscriber != NULL)
            fl__client_finish(client);
    }
}

/* A new member of a restored cluster learns the id of the first cluster only with its first snapshot. */
static int begin_load(struct fl_server *server)
{
    struct fl_node_status status;
    send_listeners_away(server);
    fl__ahead_leave(server);
    fl__along_forget(server);
    const int result = fl__store_load(server->store, NULL, 0);
    fl_node_status(server->node, &status);
    if (result == FL_OK)
        fl__store_set_seed(server->store, fl__hash_seed(&status));
    return result;
}

static void warn_of_misordered(struct fl_server *server)
{
    struct fl_node_status status;
    fl_node_status(server->node, &status);
    const uint64_t count = fl__store_misordered(server->store);
    if (count > 0 && status.restored_us == 0)
        fl__server_log(server, FL_LOG_WARN,
                       "a restore or recovery with an older version has damaged %" PRIu64
                       " of the large hashes and sets: writes to them can give wrong answers until level 7 "
                       "repairs them; when all nodes run this version, run: fairlead upgrade finish",
                       count);
}

static int load(void *state, const void *data, size_t size)
{
    struct fl_server *server = state;
    if (data == NULL)
        return begin_load(server);
    const int result = fl__store_load(server->store, data, size);
    if (result == FL_OK && size == 0)
        warn_of_misordered(server);
    return result;
}

const struct fl_snapshots fl__snapshot_functions = {
    .take = take, .read = read_some, .release = release, .load = load, .is_urgent = is_urgent};

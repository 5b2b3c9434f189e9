/* save.c - SAVE, BGSAVE and LASTSAVE: snapshots, as clients ask for them.
 *
 * The members take them by themselves, all at the same entry. Whoever asks has all members take one more,
 * through whichever node. It is the one that is wanted if its last entry is above what was applied here when
 * it was asked for: then it has every write that was acknowledged to the client before.
 *
 *   SAVE               answers once this node has it on disk
 *   BGSAVE             answers at once; until it is there, INFO has rdb_bgsave_in_progress:1 */
#include "server/replica/save.h"

#include "admin/commands/commands.h"
#include "admin/monitor/jobs.h"
#include "keyspace/store/store.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/state/figures.h"
#include "server/state/server.h"

void fl__saves_taken(struct fl_server *server)
{
    struct fl__store_counts counts;
    fl__figures_counts(server, &counts);
    server->saves->began_at = server->io->vtable->now(server->io);
    server->saves->changes_then = counts.changes;
}

void fl__saves_event(struct fl_server *server, const struct fl_node_event *event)
{
    struct fl__saves *saves = server->saves;
    struct fl__store_counts counts;
    if (event->kind == FL_NODE_LOADED) {
        fl__figures_counts(server, &counts);
        saves->changes = counts.changes;
    }
    if (event->kind != FL_NODE_SNAPSHOT && event->kind != FL_NODE_SNAPSHOT_FAILED)
        return;
    saves->has_failed = event->kind == FL_NODE_SNAPSHOT_FAILED;
    saves->ended = event->index;
    if (!saves->has_failed) {
        saves->saved = event->index;
        saves->count++;
        saves->wall_us = event->wall_us;
        saves->took_us = event->time_us - saves->began_at;
        saves->changes = saves->changes_then;
    }
    if (saves->is_awaited)
        fl__server_kick(server);
}

bool fl__saves_are_busy(const struct fl_node_status *node)
{
    return node->snapshot_is_due || fl__job_find(node, FL_JOB_SAVE) != NULL;
}

/* ----------------------------------------------------------------------------------------- those who wait */

/* True: it was answered. */
static bool settle(struct fl__pending *p, bool is_busy)
{
    struct fl_server *server = p->server;
    const struct fl__saves *saves = server->saves;
    if (saves->saved > p->index) {
        fl__reply_ok(fl__pending_reply(p));
    } else if (server->stopping || server->node == NULL) {
        fl__pending_fail(p, FL_ESTOPPED);
        return true;
    } else if (!is_busy || saves->ended > p->index) {
        fl__reply_error_format(fl__pending_reply(p),
                               "ERR %s has taken no snapshot; fairlead events shows why",
                               server->settings.name);
    } else {
        return false;
    }
    fl__pending_end(p);
    return true;
}

void fl__saves_round(struct fl_server *server)
{
    struct fl_node_status status = {.peer_count = 0};
    struct fl__link *next;
    if (!server->saves->is_awaited)
        return;
    server->saves->is_awaited = false;
    if (server->node != NULL)
        fl_node_status(server->node, &status);
    bool is_busy = fl__saves_are_busy(&status);
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = next) {
        struct fl__pending *p = fl__container(link, struct fl__client, all)->first;
        next = link->next;
        if (p != NULL && p->kind == FL__PENDING_SAVE && !p->answered && !settle(p, is_busy))
            server->saves->is_awaited = true;
    }
}

/* ----------------------------------------------------------------------------------------------- commands */

/* Has a snapshot taken. False: an error was replied. */
static bool ask(struct fl__client *client, struct fl__reply *reply, fl_index *behind)
{
    const struct fl__error_source source = fl__server_error_source(client->server);
    return fl__admin_ask_snapshot(&source, reply, behind);
}

static bool is_saving(const struct fl_server *server)
{
    struct fl_node_status status;
    if (server->node == NULL)
        return false;
    fl_node_status(server->node, &status);
    return fl__saves_are_busy(&status);
}

#define IN_PROGRESS "ERR Background save already in progress"

void fl__local_bgsave(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                      uint32_t arg_count)
{
    fl_index behind;
    bool is_later = arg_count == 2 && fl__bytes_is(args[1], "schedule");
    bool is_busy = is_saving(client->server);
    if (arg_count > 1 && !is_later)
        fl__reply_error(reply, "ERR syntax error");
    else if (is_busy && !is_later)
        fl__reply_error(reply, IN_PROGRESS);
    else if (ask(client, reply, &behind))
        fl__reply_status(reply, is_busy ? "Background saving scheduled" : "Background saving started");
}

void fl__local_save(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                    uint32_t arg_count)
{
    fl_index behind;
    (void)args;
    (void)arg_count;
    if (is_saving(client->server)) {
        fl__reply_error(reply, IN_PROGRESS);
        return;
    }
    if (!ask(client, reply, &behind))
        return;
    struct fl__pending *p = fl__pending_begin(client, FL__PENDING_SAVE, NULL);
    if (p == NULL) {
        fl__error(reply, FL__CODE_BUSY, "too many commands are pending; the snapshot is taken anyway");
        return;
    }
    client->deferred = true;
    p->index = behind;
    client->server->saves->is_awaited = true;
}

void fl__local_lastsave(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                        uint32_t arg_count)
{
    (void)args;
    (void)arg_count;
    fl__reply_integer(reply, (int64_t)(client->server->saves->wall_us / 1000000));
}

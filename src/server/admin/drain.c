/* drain.c - FAIRLEAD DRAIN: a node that takes no clients, because its machine is about to be worked on.
 *
 * It stays a member, and goes on to keep the log. If it leads, another member takes over. What it tells of
 * the cluster leads elsewhere (places.c), and the other members tell it as one that is not reached.
 *
 *     clients from before   have what they asked for, and are sent away when they pause; who does not pause
 *                           within a second is refused then, which is definite
 *     new clients           are refused whatever is about keys or messages, and may ask about the cluster
 *     operators             are answered, and stay: their last command was FAIRLEAD
 *
 * Who was refused is sent away right behind that answer: then it has hardly sent the next command, of which
 * it would not know what became.
 *
 * FAIRLEAD DRAIN UNDO ends it, and so does a restart.
 *
 * A node that is taken out of the cluster does the same by itself, in less time: soon it can do no command
 * any more. */
#include "server/admin/drain.h"

#include "admin/commands/commands.h"
#include "server/admin/node_commands.h"
#include "server/connection/client.h"
#include "server/connection/output.h"
#include "server/connection/pending.h"
#include "server/discovery/places.h"
#include "server/discovery/validity.h"
#include "server/monitor/publisher.h"
#include "server/state/server.h"

#include <stdlib.h>
#include <string.h>

#define PAUSE_US 100000u  /* Who sends nothing for so long is between two commands. */
#define SERVE_US 1000000u /* So long who was there may go on, */
#define LEAVE_US 100000u  /* or so long, if the node leaves the cluster; */
#define END_US 2000000u   /* and then nobody stays. */

/* Other modules read the rest of the state in struct fl__availability. */
struct fl__drain {
    bool has_unwanted; /* Some clients were just refused. */
    bool is_leaving;   /* The node is on its way out of the cluster, */
    bool has_left;     /* and it is drained for that. */
};

struct fl__drain *fl__drain_create(void)
{
    return calloc(1, sizeof(struct fl__drain));
}

bool fl__drain_is_operator(const struct fl__client *client)
{
    return client->last_command != NULL && (client->last_command->marks & FL__FOR_OPERATORS);
}

static bool is_new(const struct fl__client *client)
{
    return client->created > client->server->availability.drained_at;
}

static fl_time_us serves_until(const struct fl_server *server)
{
    return server->availability.drained_at + (server->drain->has_left ? LEAVE_US : SERVE_US);
}

bool fl__drain_allows(const struct fl__client *client, const struct fl__command *command)
{
    const struct fl_server *server = client->server;
    if (!server->availability.is_drained || command->class == FL__CLASS_LOCAL ||
        (command->flags & FL__NO_AUTH))
        return true;
    return !is_new(client) && server->now < serves_until(server);
}

void fl__drain_complain(struct fl__client *client)
{
    struct fl__places places;
    client->is_unwanted = client->server->drain->has_unwanted = true;
    fl__server_kick(client->server);
    fl__places_take(client->server, &places);
    const struct fl__place *leader = fl__places_leader(&places);
    fl__error(&client->out, FL__CODE_DRAINED, "%s accepts no clients now: use %s:%u; not done, safe to retry",
              client->server->settings.name, leader->host, (unsigned)leader->port);
}

/* Clients that are still to be sent away. New ones do not count: they cannot use keys, and probes and surveys
 * make new connections all the time. */
static uint32_t count_left(const struct fl_server *server)
{
    uint32_t count = 0;
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next) {
        const struct fl__client *client = fl__container(link, struct fl__client, all);
        count += !client->is_closed && !fl__drain_is_operator(client) && !is_new(client);
    }
    return count;
}

static bool may_stay(const struct fl__client *client)
{
    const struct fl_server *server = client->server;
    fl_time_us since = is_new(client) ? client->created : server->availability.drained_at;
    fl_time_us pause = is_new(client) ? SERVE_US : PAUSE_US;
    bool is_pausing = client->depth == 0 && client->multi == NULL && server->now >= client->active + pause;
    return fl__drain_is_operator(client) || (!is_pausing && server->now < since + END_US);
}

/* Tells the others, too, who then send no clients here. */
static void set_drained(struct fl_server *server, bool is_drained)
{
    if (fl_node_drain(server->node, is_drained || fl__validity_is_over(&server->availability.validity)) !=
        FL_OK)
        return;
    server->availability.is_drained = server->drain->has_left = is_drained;
    server->availability.drained_at = server->now;
    server->availability.clients_left = 0;
    server->publisher->is_due = true;
}

void fl__drain_notice(struct fl_server *server, const struct fl_node_status *node)
{
    server->drain->is_leaving = node->is_leaving;
    if (server->drain->is_leaving != server->drain->has_left)
        fl__server_kick(server); /* The node is asked for nothing while it tells something. */
}

void fl__drain_kick(struct fl_server *server)
{
    bool is_open = server->node != NULL && !server->stopping;
    if (is_open && server->drain->is_leaving != server->drain->has_left)
        set_drained(server, server->drain->is_leaving);
    if (!server->drain->has_unwanted)
        return;
    server->drain->has_unwanted = false;
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next) {
        struct fl__client *client = fl__container(link, struct fl__client, all);
        if (!client->is_unwanted || client->is_closed)
            continue;
        if (client->depth == 0 && client->query_size == 0 && !client->is_piped)
            fl__client_finish(client);
        client->is_unwanted = false; /* One that sends more is refused once more. */
    }
}

/* A WAIT may last for ever, and changes nothing. */
static void send_away(struct fl__client *client)
{
    bool only_waits = client->first != NULL && client->first->kind == FL__PENDING_WAIT;
    if (only_waits && !client->is_sending && client->out.size == 0)
        fl__client_cut(client, NULL);
    else
        fl__client_finish(client);
}

void fl__drain_round(struct fl_server *server)
{
    if (server->stopping || server->node == NULL)
        return;
    fl__validity_round(server);
    if (!server->availability.is_drained)
        return;
    (void)!fl_node_transfer(server->node, NULL); /* An election may have made it the leader again. */
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next) {
        struct fl__client *client = fl__container(link, struct fl__client, all);
        if (!client->is_closed && !may_stay(client))
            send_away(client);
    }
    server->availability.clients_left = count_left(server);
}

/* -------------------------------------------------------------------------------------------- the command */

/* Why clients have nowhere to go; NULL: they have. */
static const char *why_last(const struct fl_server *server)
{
    struct fl__places places;
    struct fl_node_status status;
    fl__places_take(server, &places);
    for (uint32_t k = 0; k < places.count; k++)
        if (k != places.self && places.list[k].up)
            return NULL;
    fl_node_status(server->node, &status);
    for (uint32_t k = 0; k < status.peer_count; k++)
        if (!status.peers[k].self && status.peers[k].up)
            return "no other member accepts clients: they";
    return status.peer_count > 1 ? "no other member is connected to this node: its clients"
                                 : "this node is the only member: its clients";
}

bool fl_server_is_drained(const struct fl_server *server)
{
    return server->availability.is_drained && !server->drain->has_left;
}

void fl_server_drain(struct fl_server *server)
{
    (void)!fl_node_drain(server->node, true);
    server->availability.is_drained = true;
    server->availability.drained_at = server->now;
    server->availability.clients_left = count_left(server);
    server->publisher->is_due = true;
    fl__server_log(server, FL_LOG_INFO,
                   "is drained: it accepts no clients until the drain is undone or it is restarted");
}

static void begin(struct fl_server *server, struct fl__admin_call *call)
{
    struct fl__reply *reply = &call->reply;
    const char *why = why_last(server);
    if (why != NULL) {
        fl__error(reply, FL__CODE_NO_SUBSTITUTE, "%s would have nowhere to go", why);
        return;
    }
    if (!fl__admin_begin_drain(call))
        return;
    fl_server_drain(server);
    fl__reply_ok(reply);
}

static void end(struct fl_server *server, struct fl__reply *reply)
{
    int result = fl_node_drain(server->node, fl__validity_is_over(&server->availability.validity));
    if (result != FL_OK) {
        fl__error_outcome(reply, server, result, false);
        return;
    }
    if (server->availability.is_drained)
        fl__server_log(server, FL_LOG_INFO, "accepts clients again");
    server->availability.is_drained = false;
    server->availability.clients_left = 0;
    server->publisher->is_due = true;
    fl__reply_ok(reply);
}

void fl__server_drain(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_server *server = call->admin->context;
    struct fl__reply *reply = &call->reply;
    bool ends = arg_count == 3 && fl__bytes_is(args[2], "undo");
    if (arg_count > 2 && !ends)
        fl__reply_error(reply, "ERR FAIRLEAD DRAIN takes no argument, or UNDO");
    else if (ends && server->drain->is_leaving)
        fl__error(reply, FL__CODE_NOT_VOTER,
                  "%s accepts no clients because of its removal from the cluster, which is no drain",
                  server->settings.name);
    else if (ends)
        end(server, reply);
    else if (server->availability.is_drained)
        fl__reply_ok(reply);
    else
        begin(server, call);
}

/* ------------------------------------------------------------------------------------ an unavailable node */

/* An unused connection from before the fault probably waits in a pool. A later one may be an operator's. */
static bool is_unserved(const struct fl__client *client, bool reads_stale)
{
    const bool is_blocked = client->first != NULL && client->first->waiter != NULL;
    if (client->use == FL__USE_CLUSTER || is_blocked || client->subscriber != NULL || client->tracker != NULL)
        return true;
    if (client->use == FL__USE_ADMIN || reads_stale)
        return false;
    return client->use == FL__USE_READS || client->created < client->server->availability.unready_since;
}

/* In the first second, clients that listen for +switch-master leave by themselves. Each new connection also
 * gets a second, so a client that knows only this node does not reconnect in a tight loop. */
void fl__drain_unserved(struct fl_server *server, const struct fl_node_status *node)
{
    const fl_time_us since = server->availability.unavailable_since;
    if (since == 0 || server->now < since + SERVE_US)
        return;
    const bool reads_stale = fl__server_reads_stale(server, node);
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next) {
        struct fl__client *client = fl__container(link, struct fl__client, all);
        if (client->is_closed || server->now < client->created + SERVE_US ||
            !is_unserved(client, reads_stale))
            continue;
        if (client->unserved_since < since)
            client->unserved_since = server->now;
        /* A call that has not started yet gets its reply too. But a busy client may always have one. */
        if (client->query_size == 0 ||
            server->now > client->unserved_since + fl__server_request_timeout(server) + SERVE_US)
            send_away(client);
    }
}

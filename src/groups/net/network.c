/* network.c - see network.h.
 *
 * A route is an address that nodes dial. One dial serves all of them, and its HELLO tells which process is
 * there. Their streams then go on the connection to that process, whichever side has dialed it. A route is
 * forgotten after a few seconds, because an address may come to lead to another process.
 *
 * A failed dial is reported only to the nodes that have waited longest, because each report costs two visits
 * to a group. The others wait for the next dial. Even among thousands, each gets the error every 10 to
 * 20 seconds, so that it can log the cause and try another address. */
#include "groups/net/network.h"

#include "host/common/deadline.h"

#include <stdlib.h>
#include <string.h>

#define SILENCE_MIN_US 4000000
#define SILENCE_TIMEOUTS 4 /* A connection is kept as long as a node would keep its own. */
#define ROUND_MAX_US 250000
#define ROUNDS_PER_TIMEOUT 8
#define PULSES_PER_TIMEOUT_MIN 4
#define RETRY_US 50000 /* After a dial has failed, the next one waits for so long. */
/* For each RETRY_US, one connect fails, and one more for so many slots of the table of streams. */
#define SLOTS_PER_REPORT 512
#define ROUTE_US 5000000
#define HANDSHAKES_MAX 256 /* Accepted connections that are not up. Beyond, the oldest one is closed. */

struct route {
    struct fl__network *network;
    struct fl__link in_network, waiting;
    char address[FL_ADDRESS_MAX];
    struct fl_io_op dial;
    struct fl__connection *dialed; /* In its handshake; NULL. */
    uint64_t nonce;                /* Of the process; 0: not known. */
    char name[FL_NAME_MAX];
    fl_time_us dialed_at, ended_at, retry_at;
    int error;
    uint64_t reports_left; /* Of that error. */
    bool is_in_book;
};

static fl_time_us now_of(const struct fl__network *network)
{
    return network->streams.endpoint.io->vtable->now(network->streams.endpoint.io);
}

static struct fl__connection *connection_at(struct fl__link *link)
{
    return fl__container(link, struct fl__connection, in_endpoint);
}

static struct route *route_at(struct fl__link *link)
{
    return fl__container(link, struct route, in_network);
}

/* Without memory for a connection, one stream at a time can still be closed. */
static struct fl__connection *add_connection(struct fl__network *network, struct fl_io_stream *stream,
                                             bool is_dialed)
{
    struct fl__endpoint *endpoint = &network->streams.endpoint;
    struct fl__connection *connection = fl__connection_create(endpoint, stream, is_dialed);
    if (!connection && !network->discard.engine)
        endpoint->io->vtable->close(endpoint->io, &network->discard, stream);
    return connection;
}

/* ------------------------------------------------------------------------------------------------ dialing */

static void end_dial(struct route *route, int error)
{
    if (route->dialed) {
        route->nonce = route->dialed->peer_nonce;
        memcpy(route->name, route->dialed->peer_name, sizeof route->name);
    }
    route->dialed = NULL;
    route->error = error == FL_EEXIST ? FL_ECLOSED : error;
    const fl_time_us now = now_of(route->network);
    route->retry_at = error == FL_OK ? 0 : now + RETRY_US;
    route->reports_left =
        (now - route->ended_at) / RETRY_US * (1 + route->network->streams.slot_count / SLOTS_PER_REPORT) + 1;
    route->ended_at = now;
}

static void on_dialed(struct fl_io_op *op)
{
    struct route *route = op->owner;
    route->dialed = op->result < 0 ? NULL : add_connection(route->network, op->stream, true);
    if (!route->dialed)
        end_dial(route, op->result < 0 ? (int)op->result : FL_ENOMEM);
}

static void maybe_dial(struct route *route)
{
    struct fl_io *io = route->network->streams.endpoint.io;
    if (route->dial.engine || route->dialed)
        return;
    route->dialed_at = now_of(route->network);
    route->dial = (struct fl_io_op){.done = on_dialed, .owner = route};
    io->vtable->connect(io, &route->dial, route->address);
}

static void report_error(struct route *route)
{
    struct fl__link failed;
    fl__link_init(&failed);
    for (; route->reports_left > 0 && !fl__link_is_alone(&route->waiting); route->reports_left--)
        fl__link_append(&failed, fl__link_take_first(&route->waiting));
    fl__streams_fail_all(&failed, route->error);
}

static void advance_route(struct route *route)
{
    struct fl__endpoint *endpoint = &route->network->streams.endpoint;
    if (route->dialed && route->dialed->is_up)
        end_dial(route, FL_OK);
    if (fl__link_is_alone(&route->waiting))
        return;
    struct fl__connection *connection = fl__connection_find(endpoint, route->nonce, route->name);
    if (connection)
        fl__streams_open_all(&route->waiting, connection);
    else if (now_of(route->network) < route->retry_at)
        report_error(route);
    else
        maybe_dial(route);
}

/* NULL: no memory. */
static struct route *find_or_add_route(struct fl__network *network, const char *address)
{
    struct fl__link *link = network->routes.next;
    while (link != &network->routes && strcmp(route_at(link)->address, address) != 0)
        link = link->next;
    struct route *route = link != &network->routes ? route_at(link) : calloc(1, sizeof *route);
    if (route && !route->network) {
        route->network = network;
        (void)snprintf(route->address, sizeof route->address, "%s", address);
        fl__link_init(&route->in_network);
        fl__link_init(&route->waiting);
        fl__link_append(&network->routes, &route->in_network);
    }
    return route;
}

struct fl__connection *fl__network_reach(struct fl__network *network, const char *address)
{
    struct route *route = find_or_add_route(network, address);
    struct fl__connection *connection =
        route ? fl__connection_find(&network->streams.endpoint, route->nonce, route->name) : NULL;
    if (route && !connection)
        maybe_dial(route);
    return connection;
}

void fl__network_connect(struct fl__network *network, struct fl__group_io *group, struct fl_io_op *op,
                         const char *address)
{
    struct route *route = find_or_add_route(network, address);
    if (!route) {
        fl__group_complete(group, op, FL_ENOMEM);
        return;
    }
    if (!route->is_in_book)
        fl__address_book_add(&network->book, address, true);
    route->is_in_book = true;
    fl__streams_connect(&network->streams, group, op, &route->waiting);
    fl__loop_wake(group->loop);
}

static void forget_routes(struct fl__network *network, fl_time_us dialed_before)
{
    for (struct fl__link *link = network->routes.next, *next; link != &network->routes; link = next) {
        struct route *route = route_at(link);
        next = link->next;
        if (route->dial.engine || route->dialed || !fl__link_is_alone(&route->waiting) ||
            route->dialed_at >= dialed_before)
            continue;
        fl__link_remove(link);
        free(route);
    }
}

/* -------------------------------------------------------------------------------------------- connections */

static void on_closed(struct fl__connection *connection)
{
    struct fl__network *network = fl__container(connection->endpoint, struct fl__network, streams.endpoint);
    fl__streams_fail_all(&connection->streams, connection->error);
    for (struct fl__link *link = network->routes.next; link != &network->routes; link = link->next)
        if (route_at(link)->dialed == connection)
            end_dial(route_at(link), connection->error);
}

static void on_accept(void *context, struct fl_io_stream *stream)
{
    struct fl__network *network = context;
    struct fl__link *all = &network->streams.endpoint.connections;
    uint32_t count = 0;
    if (!stream || !add_connection(network, stream, false))
        return;
    for (struct fl__link *link = all->previous; link != all; link = link->previous) {
        struct fl__connection *connection = connection_at(link);
        if (!connection->is_up && !connection->is_dialed && !connection->is_closing &&
            ++count > HANDSHAKES_MAX)
            fl__connection_close(connection, FL_EFULL);
    }
}

void fl__network_flush(struct fl__network *network)
{
    struct fl__link *all = &network->streams.endpoint.connections;
    for (struct fl__link *link = network->routes.next; link != &network->routes; link = link->next)
        advance_route(route_at(link));
    for (struct fl__link *link = all->next, *next; link != all; link = next) {
        next = link->next;
        fl__streams_pump(connection_at(link));
        fl__connection_flush(connection_at(link));
    }
}

void fl__network_tick(struct fl__network *network, fl_time_us now)
{
    struct fl__link *all = &network->streams.endpoint.connections;
    for (struct fl__link *link = all->next; link != all; link = link->next)
        fl__connection_tick(connection_at(link), now);
    if (now > ROUTE_US)
        forget_routes(network, now - ROUTE_US);
}

static void on_pulse(struct fl_io_op *op);

static void plan_pulse(struct fl__network *network)
{
    const struct fl__endpoint *endpoint = &network->streams.endpoint;
    network->pulse = (struct fl_io_op){.done = on_pulse, .owner = network};
    endpoint->io->vtable->timer(endpoint->io, &network->pulse, now_of(network) + endpoint->pulse_us);
}

static void on_pulse(struct fl_io_op *op)
{
    struct fl__network *network = op->owner;
    struct fl__link *all = &network->streams.endpoint.connections;
    const fl_time_us now = now_of(network);
    if (!network->listener)
        return;
    for (struct fl__link *link = all->next; link != all; link = link->next)
        if (fl__connection_pulse(connection_at(link), now))
            fl__streams_wake_nodes(connection_at(link));
    plan_pulse(network);
}

/* ------------------------------------------------------------------------------------ opening and closing */

void fl__network_init(struct fl__network *network, struct fl_io *io, const struct fl_groups_options *options)
{
    struct fl__endpoint *endpoint = &network->streams.endpoint;
    *endpoint = (struct fl__endpoint){.io = io,
                                      .silence_us = SILENCE_MIN_US,
                                      .round_us = ROUND_MAX_US,
                                      .pulse_us = UINT64_MAX,
                                      .answer_us = UINT64_MAX,
                                      .log = {options->log, options->context},
                                      .on_closed = on_closed};
    memcpy(endpoint->set_id, options->set_id, sizeof endpoint->set_id);
    (void)snprintf(endpoint->name, sizeof endpoint->name, "%s", options->name);
    while (endpoint->nonce == 0)
        io->vtable->random(io, &endpoint->nonce, sizeof endpoint->nonce);
    fl__link_init(&endpoint->connections);
    fl__link_init(&network->routes);
}

void fl__network_adapt(struct fl__network *network, const struct fl_node_options *options)
{
    struct fl__endpoint *endpoint = &network->streams.endpoint;
    const fl_time_us election_timeout_us = options->election_timeout_us;
    if (endpoint->silence_us < SILENCE_TIMEOUTS * election_timeout_us)
        endpoint->silence_us = SILENCE_TIMEOUTS * election_timeout_us;
    if (endpoint->round_us > election_timeout_us / ROUNDS_PER_TIMEOUT)
        endpoint->round_us = election_timeout_us / ROUNDS_PER_TIMEOUT;
    fl_time_us pulse_us = election_timeout_us / PULSES_PER_TIMEOUT_MIN + 1;
    fl__earlier(&pulse_us, options->heartbeat_us);
    fl__earlier(&endpoint->answer_us, election_timeout_us - pulse_us); /* The next pulse notices it. */
    if (pulse_us >= endpoint->pulse_us)
        return;
    endpoint->pulse_us = pulse_us;
    if (network->pulse.engine)
        endpoint->io->vtable->cancel(endpoint->io, &network->pulse);
    else
        plan_pulse(network);
}

int fl__network_listen(struct fl__network *network, const char *address, struct fl_error_report *report)
{
    const struct fl__endpoint *endpoint = &network->streams.endpoint;
    const struct fl_listen_options options = {.what = "the peer port",
                                              .address = address,
                                              .privileged = true,
                                              .on_accept = on_accept,
                                              .context = network,
                                              .log = endpoint->log.log,
                                              .log_context = endpoint->log.context};
    const int result = fl_listen(endpoint->io, &network->listener, &options, report);
    if (result == FL_OK)
        endpoint->io->vtable->local_address(endpoint->io, network->listener, network->address,
                                            sizeof network->address);
    return result;
}

bool fl__network_close(struct fl__network *network)
{
    struct fl_io *io = network->streams.endpoint.io;
    struct fl__link *all = &network->streams.endpoint.connections;
    if (network->listener)
        io->vtable->close_listener(io, network->listener);
    network->listener = NULL;
    if (network->pulse.engine)
        io->vtable->cancel(io, &network->pulse);
    for (struct fl__link *link = all->next; link != all; link = link->next)
        fl__connection_close(connection_at(link), FL_ESTOPPED);
    for (struct fl__link *link = network->routes.next; link != &network->routes; link = link->next)
        if (route_at(link)->dial.engine)
            io->vtable->cancel(io, &route_at(link)->dial);
    forget_routes(network, UINT64_MAX);
    return fl__link_is_alone(all) && fl__link_is_alone(&network->routes) && !network->discard.engine &&
           !network->pulse.engine;
}

/* port.c - the admin port: see port.h.
 *
 * Invariants:
 *   P1  Beyond loopback the port exists only on an engine that demands certificates.
 *   P2  On an engine with TLS, a connection gets only an error unless it has shown the
 *       certificate of a member or a client of this cluster.
 *   P3  A request must be an array. So a browser cannot be made to send one: its request line ends the
 *       connection.
 *   P4  Memory is bounded: a connection has one request of INPUT_SIZE bytes and one reply at a time. */
#include "admin/port/port.h"

#include "admin/commands/forward.h"
#include "admin/commands/table.h"
#include "base/link.h"
#include "resp/resp.h"

#include <stdlib.h>
#include <string.h>

#define CONNECTIONS_MAX 64
#define INPUT_SIZE 4096
#define WHO_SIZE (FL_ADDRESS_MAX + FL_NAME_MAX + 16)

struct fl__admin_port {
    struct fl__admin_port_options options;
    struct fl_io_listener *listener;
    struct fl__link connections; /* Those that are not closing; the one that was used last is last. */
    uint32_t open_count, count;  /* Without and with those that are closing. */
    struct fl_io_op discard;     /* Closes a stream for which there is no memory. */
};

struct connection {
    struct fl__link link;
    struct fl__admin_port *port;
    struct fl_io_stream *stream;
    struct fl_io_stream_events events;
    struct fl_io_op send, shutdown, close;
    uint32_t ending_count; /* Of the last two operations, those in flight. */
    struct fl__parser parser;
    struct fl__admin_call *call; /* The command that is running. */
    struct fl__reply reply;      /* What is being sent. */
    bool is_sending, is_admitted, is_closing;
    bool has_ended; /* No more input will come. */
    /* The last reply is written. Input is dropped, because unread input would reset the connection. */
    bool is_over;
    char who[WHO_SIZE];
    size_t input_size;
    char input[INPUT_SIZE];
};

static struct fl_io *io_of(const struct connection *connection)
{
    return connection->port->options.io;
}

/* ------------------------------------------------------------------------------------------------ closing */

/* The shutdown or the close has completed. */
static void on_closed(struct fl_io_op *op)
{
    struct connection *connection = op->owner;
    if (--connection->ending_count > 0 || !connection->is_closing)
        return;
    connection->port->count--;
    fl__parser_release(&connection->parser);
    fl__reply_release(&connection->reply);
    free(connection);
}

static void close_connection(struct connection *connection)
{
    struct fl_io *io = io_of(connection);
    if (connection->is_closing)
        return;
    connection->is_closing = true;
    if (connection->call)
        connection->call->owner = NULL;
    connection->port->open_count--;
    fl__link_remove(&connection->link);
    connection->ending_count++;
    connection->close = (struct fl_io_op){.done = on_closed, .owner = connection};
    io->vtable->close(io, &connection->close, connection->stream);
}

void fl__admin_port_close(struct fl__admin_port *port)
{
    if (!port || !port->listener)
        return;
    port->options.io->vtable->close_listener(port->options.io, port->listener);
    port->listener = NULL;
    while (!fl__link_is_alone(&port->connections))
        close_connection(fl__container(port->connections.next, struct connection, link));
}

bool fl__admin_port_is_busy(const struct fl__admin_port *port)
{
    return port && (port->count > 0 || port->discard.engine);
}

void fl__admin_port_destroy(struct fl__admin_port *port)
{
    free(port);
}

/* ----------------------------------------------------------------------------------------------- commands */

void fl__admin_port_run(struct fl__admin_call *call, const char *who, const struct fl__bytes *args,
                        uint32_t arg_count)
{
    struct fl__bytes inner[FL__ADMIN_ARGS_MAX];
    if (fl__admin_unwrap("forward", args, arg_count, inner)) {
        fl__admin_audit(call->admin, who, inner, arg_count - 2);
        fl__admin_forward(call, args[2], UINT64_MAX, inner, arg_count - 2);
    } else if (fl__bytes_is(args[1], "group") && !call->admin->is_group) {
        fl__error(&call->reply, FL__CODE_NO_GROUP, "%s runs a single node, and no groups", call->admin->name);
    } else {
        fl__admin_audit(call->admin, who, args, arg_count);
        fl__admin_execute(call, args, arg_count);
    }
}

/* P2. NULL: the connection is admitted. Otherwise the error reply. */
static const char *admit(struct connection *connection)
{
    const struct fl__admin_port_options *options = &connection->port->options;
    struct fl_io *io = options->io;
    struct fl_io_identity shown = {.name = ""};
    char address[FL_ADDRESS_MAX];
    int result = FL_OK;
    if (io->vtable->identify)
        result = io->vtable->identify(io, connection->stream, &shown) && shown.name[0] != '\0'
                     ? options->check_cluster(options->context, shown.cluster_id)
                     : FL_ECLUSTER;
    if (result != FL_OK)
        return result == FL_EBUSY
                   ? "LOADING The node is starting, and does not know its cluster yet; safe to retry [FL3016]"
                   : "NOAUTH The admin port takes only the certificate of a member or a client of this cluster.";
    io->vtable->peer_address(io, connection->stream, address, sizeof address);
    snprintf(connection->who, WHO_SIZE, "%s%s%s", shown.name, shown.name[0] != '\0' ? " at " : "", address);
    connection->is_admitted = true;
    return NULL;
}

static void run_command(struct connection *connection, struct fl__admin_call *call)
{
    const struct fl__admin_port_options *options = &connection->port->options;
    const struct fl__bytes *args = connection->parser.args;
    const uint32_t arg_count = connection->parser.arg_count;
    if (fl__bytes_is(args[0], "fairlead") && arg_count >= 2) {
        options->run(options->context, call, connection->who, args, arg_count);
    } else if (fl__bytes_is(args[0], "ping")) {
        fl__reply_status(&call->reply, "PONG");
    } else if (fl__bytes_is(args[0], "quit")) {
        fl__reply_ok(&call->reply);
        connection->is_over = true;
    } else if (fl__bytes_is(args[0], "auth")) {
        fl__reply_error(&call->reply,
                        "ERR AUTH <password> called without any password configured for the default "
                        "user. Are you sure your configuration is correct?");
    } else {
        fl__error(
            &call->reply, FL__CODE_NOT_EMBEDDED,
            "this command does not apply to an embedded node: its admin port takes only FAIRLEAD subcommands");
    }
}

static void advance(struct connection *connection);

static void on_sent(struct fl_io_op *op)
{
    struct connection *connection = op->owner;
    connection->is_sending = false;
    fl__reply_release(&connection->reply);
    if (op->result < 0)
        close_connection(connection);
    if (connection->is_over && !connection->is_closing) {
        connection->ending_count++;
        connection->shutdown = (struct fl_io_op){.done = on_closed, .owner = connection};
        io_of(connection)->vtable->shutdown(io_of(connection), &connection->shutdown, connection->stream);
    }
    advance(connection);
}

static void send_reply(struct fl__admin_call *call)
{
    struct connection *connection = call->owner;
    if (!connection)
        return;
    struct fl_io *io = io_of(connection);
    connection->call = NULL;
    if (call->reply.failed) {
        close_connection(connection);
        return;
    }
    connection->reply = call->reply;
    call->reply = (struct fl__reply){.data = NULL};
    connection->is_sending = true;
    connection->send = (struct fl_io_op){.done = on_sent, .owner = connection};
    const struct fl_io_buffer buffer = {connection->reply.data, connection->reply.size};
    io->vtable->send(io, &connection->send, connection->stream, &buffer, 1);
}

/* Answers a request, or with `error` ends the connection. */
static void answer(struct connection *connection, const char *error)
{
    struct fl__admin_call *call = fl__admin_call_create(NULL, 2, send_reply, connection);
    connection->call = call;
    if (!call) {
        close_connection(connection);
        return;
    }
    connection->is_over = error != NULL;
    if (error)
        fl__reply_error(&call->reply, error);
    else
        run_command(connection, call);
    fl__admin_call_release(call);
}

static void consume(struct connection *connection, size_t size)
{
    if (size == 0 || connection->is_closing)
        return;
    memmove(connection->input, connection->input + size, connection->input_size -= size);
    io_of(connection)->vtable->add_credit(io_of(connection), connection->stream, size);
}

/* Takes the next request, if it is complete. False: it is not. */
static bool take_request(struct connection *connection)
{
    size_t used = 0;
    if (connection->input[0] != '*') { /* P3. */
        close_connection(connection);
        return false;
    }
    const enum fl__parsed parsed =
        fl__parser_next(&connection->parser, connection->input, connection->input_size, &used);
    if (parsed == FL__PARSED_MORE && connection->input_size < INPUT_SIZE)
        return false;
    const char *refusal = connection->is_admitted ? NULL : admit(connection);
    if (refusal)
        answer(connection, refusal);
    else if (parsed == FL__PARSED_MORE)
        answer(connection, "ERR Protocol error: a request on the admin port has at most 4096 bytes");
    else if (parsed != FL__PARSED_EMPTY)
        answer(connection, parsed == FL__PARSED_ERROR ? connection->parser.error : NULL);
    consume(connection, used);
    return true;
}

static void advance(struct connection *connection)
{
    while (!connection->is_closing && !connection->call && !connection->is_sending) {
        if (connection->is_over)
            consume(connection, connection->input_size);
        if (connection->input_size > 0 && take_request(connection))
            continue;
        if (connection->has_ended)
            close_connection(connection);
        return;
    }
}

/* -------------------------------------------------------------------------------------------- connections */

static void on_data(void *context, const void *data, size_t size)
{
    struct connection *connection = context;
    fl_assert(size <= INPUT_SIZE - connection->input_size); /* That is the credit. */
    connection->has_ended = size == 0;
    if (size > 0)
        memcpy(connection->input + connection->input_size, data, size);
    connection->input_size += size;
    fl__link_remove(&connection->link);
    fl__link_append(&connection->port->connections, &connection->link);
    advance(connection);
}

static void on_error(void *context, int error)
{
    (void)error;
    close_connection(context);
}

/* A full port drops the connection that was silent for the longest time. Admitted ones go last, so that
 * strangers cannot displace an operator. */
static void make_room(struct fl__admin_port *port)
{
    struct fl__link *link = port->connections.next;
    while (link != &port->connections && fl__container(link, struct connection, link)->is_admitted)
        link = link->next;
    close_connection(fl__container(link != &port->connections ? link : link->next, struct connection, link));
}

static void on_accept(void *context, struct fl_io_stream *stream)
{
    struct fl__admin_port *port = context;
    struct fl_io *io = port->options.io;
    if (!stream)
        return;
    struct connection *connection = malloc(sizeof *connection);
    if (!connection) {
        if (!port->discard.engine)
            io->vtable->close(io, &port->discard, stream);
        return;
    }
    if (port->open_count == CONNECTIONS_MAX)
        make_room(port);
    *connection =
        (struct connection){.port = port, .stream = stream, .events = {on_data, on_error, connection}};
    fl__parser_init(&connection->parser);
    fl__link_init(&connection->link);
    fl__link_append(&port->connections, &connection->link);
    port->open_count++;
    port->count++;
    io->vtable->start(io, stream, &connection->events, INPUT_SIZE);
}

int fl__admin_port_open(struct fl__admin_port **out, const struct fl__admin_port_options *options,
                        char listen[FL_ADDRESS_MAX], struct fl_error_report *report)
{
    struct fl_io *io = options->io;
    const bool has_tls = io->vtable->requires_certificates && io->vtable->requires_certificates(io);
    if (fl_address_split(options->address, NULL, NULL) == 0)
        return fl__report(report, FL_EINVAL, "the admin port's address must be host:port");
    if (!has_tls && !fl_address_is_loopback(options->address))
        return fl__report(
            report, FL_EINVAL,
            "the admin port %s is open to others, and no certificate is demanded\n"
            "  why    any host that reaches this port could copy the data, and remove members\n"
            "  do     use TLS, or a loopback address. In C, fl_replica_use_tls() turns TLS on, or an engine of "
            "fl_tls_create() as a node's option network",
            options->address);
    struct fl__admin_port *port = calloc(1, sizeof *port);
    if (!port)
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    port->options = *options;
    fl__link_init(&port->connections);
    const struct fl_listen_options listening = {.what = "the admin port",
                                                .address = options->address,
                                                .on_accept = on_accept,
                                                .context = port,
                                                .log = options->log.log,
                                                .log_context = options->log.context};
    const int result = fl_listen(io, &port->listener, &listening, report);
    if (result != FL_OK) {
        free(port);
        return result;
    }
    io->vtable->local_address(io, port->listener, listen, FL_ADDRESS_MAX);
    *out = port;
    return FL_OK;
}

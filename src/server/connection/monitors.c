/* monitors.c - MONITOR: see monitors.h.
 *
 * A line is a simple string: +1700000000.123456 [0 127.0.0.1:50412] "set" "k" "v". Between the brackets stand
 * the database and the source of the call. Each byte that is not printable ASCII is escaped, so no argument
 * can end the line or imitate another one. */
#include "server/connection/monitors.h"

#include "keyspace/entry/payload.h"
#include "keyspace/store/database.h"
#include "keyspace/store/effects.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/multi.h"
#include "server/connection/pushes.h"
#include "server/monitor/slowlog.h"
#include "server/state/server.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN_SIZE_MAX (1u << 20) /* Of the arguments of one call. A large value must not end a monitor. */
#define LINE_KEPT_SIZE (16u << 10)
#define SCRIPT_SOURCE "lua"
#define CLUSTER_SOURCE "cluster:0" /* Client libraries expect an address with a port. */

struct call {
    const struct fl__command *command;
    const struct fl__bytes *args;
    uint32_t arg_count;
};

struct fl__monitors {
    struct fl__client **clients;
    uint32_t count;
    const struct fl__command *row; /* That of MONITOR. */
    struct fl__reply line;

    /* The call that is being started, until its line is written; starting_client NULL: there is none. */
    const struct fl__client *starting_client;
    struct call starting;

    uint64_t address_of; /* The id of the client whose address is kept: asking for it is a system call. */
    char address[FL_ADDRESS_MAX];
};

/* ------------------------------------------------------------------------------------------------ clients */

static bool add_monitor(struct fl__client *client)
{
    struct fl_server *server = client->server;
    if (server->monitors == NULL && (server->monitors = calloc(1, sizeof *server->monitors)) == NULL)
        return false;
    struct fl__monitors *monitors = server->monitors;
    struct fl__client **clients =
        realloc((void *)monitors->clients, (monitors->count + 1) * sizeof(struct fl__client *));
    if (clients == NULL)
        return false;
    monitors->row = fl__command_named(&fl__commands, fl__bytes_of("monitor"));
    monitors->clients = clients;
    clients[monitors->count++] = client;
    client->is_monitor = true;
    server->observer_count++;
    return true;
}

void fl__local_monitor(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                       uint32_t arg_count)
{
    (void)args, (void)arg_count;
    if (client->in_exec)
        fl__reply_error(reply, "ERR MONITOR isn't allowed for DENY BLOCKING client");
    else if (client->is_monitor)
        return; /* Redis does not answer a second MONITOR either. */
    else if (add_monitor(client))
        fl__reply_ok(reply);
    else
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
}

void fl__monitors_leave(struct fl__client *client)
{
    struct fl__monitors *monitors = client->server->monitors;
    uint32_t k = 0;
    if (!client->is_monitor)
        return;
    while (monitors->clients[k] != client)
        k++;
    monitors->clients[k] = monitors->clients[--monitors->count];
    client->is_monitor = false;
    client->server->observer_count--;
}

void fl__monitors_destroy(struct fl__monitors *monitors)
{
    if (monitors == NULL)
        return;
    fl__reply_release(&monitors->line);
    free((void *)monitors->clients);
    free(monitors);
}

bool fl__monitors_may_stay(const struct fl__client *client, const struct fl__user *user)
{
    const struct fl__bytes name = fl__bytes_of("monitor");
    uint32_t arg;
    return !client->is_monitor ||
           fl__user_check(user, &fl__commands, client->server->monitors->row, &name, 1, &arg) == FL__ALLOWED;
}

static bool has_monitors(const struct fl_server *server)
{
    return server->monitors != NULL && server->monitors->count > 0;
}

/* -------------------------------------------------------------------------------------------------- lines */

static void put_escape(struct fl__reply *line, unsigned char byte)
{
    static const char special[] = "\\\"\n\r\t\a\b", letters[] = "\\\"nrtab", digits[] = "0123456789abcdef";
    const char *found = memchr(special, byte, sizeof special - 1);
    char escape[] = {'\\', 'x', digits[byte >> 4], digits[byte & 15]};
    if (found != NULL)
        escape[1] = letters[found - special];
    fl__reply_raw(line, (struct fl__bytes){escape, found != NULL ? 2 : 4});
}

static void put_escaped(struct fl__reply *line, struct fl__bytes text)
{
    size_t plain = 0; /* Where the bytes begin that need no escape, and are not written yet. */
    for (size_t k = 0; k < text.size; k++) {
        const unsigned char byte = (unsigned char)text.data[k];
        if (byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\')
            continue;
        fl__reply_raw(line, (struct fl__bytes){text.data + plain, k - plain});
        put_escape(line, byte);
        plain = k + 1;
    }
    if (plain < text.size)
        fl__reply_raw(line, (struct fl__bytes){text.data + plain, text.size - plain});
}

static bool is_secret(const struct call *call, uint32_t k)
{
    const bool is_option_name =
        (call->command->marks & FL__AUTH_BY_OPTION) && k == 2 && fl__bytes_is(call->args[k], "auth");
    return fl__slowlog_is_secret(call->command, call->args, k) && !is_option_name;
}

static void put_arguments(struct fl__reply *line, const struct call *call)
{
    const size_t end = line->size + SHOWN_SIZE_MAX;
    for (uint32_t k = 0; k < call->arg_count; k++) {
        if (line->size >= end) {
            fl__reply_print(line, " \"... (%u more arguments)\"", (unsigned)(call->arg_count - k));
            return;
        }
        const struct fl__bytes arg = is_secret(call, k) ? fl__bytes_of("(redacted)") : call->args[k];
        const size_t shown = arg.size < SHOWN_SIZE_MAX ? arg.size : SHOWN_SIZE_MAX;
        fl__reply_raw(line, fl__bytes_of(" \""));
        put_escaped(line, (struct fl__bytes){arg.data, shown});
        if (shown < arg.size)
            fl__reply_print(line, "... (%zu more bytes)", arg.size - shown);
        fl__reply_raw(line, fl__bytes_of("\""));
    }
}

/* AUTH can give a monitor another user. */
static bool may_see(struct fl__client *monitor)
{
    const struct fl__user *user = monitor->authenticated ? fl__login_of(monitor) : NULL;
    return user != NULL && fl__monitors_may_stay(monitor, user);
}

/* A ONCE that is still wrapped was refused, and may wrap anything, even an AUTH. */
static bool is_shown(const struct fl__command *command)
{
    return command != NULL && !(command->flags & FL__ADMIN) && !(command->marks & FL__WRAPS_CALL);
}

static void show(struct fl_server *server, uint32_t database, const char *source, const struct call *call)
{
    struct fl__monitors *monitors = server->monitors;
    struct fl__reply *line = &monitors->line;
    if (!is_shown(call->command))
        return;
    const uint64_t time_us = server->io->vtable->wall_clock_us(server->io);
    line->size = 0;
    line->size_max = FL__MESSAGES_SIZE_MAX;
    line->failed = false;
    fl__reply_print(line, "+%" PRIu64 ".%06u [%u %s]", time_us / 1000000, (unsigned)(time_us % 1000000),
                    (unsigned)database, source);
    put_arguments(line, call);
    fl__reply_raw(line, fl__bytes_of("\r\n"));
    for (uint32_t k = 0; k < monitors->count; k++)
        if (may_see(monitors->clients[k]))
            fl__pushes_add(monitors->clients[k],
                           (struct fl__bytes){line->failed ? NULL : line->data, line->size});
    if (line->capacity > LINE_KEPT_SIZE)
        fl__reply_release(line);
}

/* -------------------------------------------------------------------------------------------------- calls */

static const char *address_of(const struct fl__client *client)
{
    struct fl__monitors *monitors = client->server->monitors;
    struct fl_io *network = client->server->network;
    if (monitors->address_of != client->id)
        network->vtable->peer_address(network, client->stream, monitors->address, sizeof monitors->address);
    monitors->address_of = client->id;
    return monitors->address;
}

void fl__monitors_call_begins(struct fl__client *client, const struct fl__command *command,
                              const struct fl__bytes *args, uint32_t arg_count)
{
    const bool is_queued = client->multi != NULL && command->class != FL__CLASS_TRANSACTION;
    if (!has_monitors(client->server) || is_queued)
        return;
    client->server->monitors->starting_client = client;
    client->server->monitors->starting = (struct call){command, args, arg_count};
}

void fl__monitors_call_ends(struct fl_server *server, bool has_started)
{
    const struct fl__client *client = server->monitors != NULL ? server->monitors->starting_client : NULL;
    if (client == NULL)
        return;
    server->monitors->starting_client = NULL;
    if (has_started && !client->is_closed)
        show(server, client->login.sender.database, address_of(client), &server->monitors->starting);
}

void fl__monitors_show_script_call(struct fl_server *server, const struct fl__script_report *report)
{
    if (!has_monitors(server) || !report->has_run)
        return;
    fl__monitors_call_ends(server, true);
    show(server, report->database, SCRIPT_SOURCE,
         &(struct call){report->command, report->args, report->arg_count});
}

/* Shows the calls that the reader has open. `hole` is the first local command; NULL: they are not known. */
static void show_calls(struct fl_server *server, struct fl__payload_reader *reader, uint32_t database,
                       const char *source, const struct fl__hole *hole)
{
    struct fl__bytes key;
    uint64_t note;
    while (reader->conditions_left > 0)
        fl__payload_next_condition(reader, &key, &note);
    while (reader->left > 0 && fl__payload_next(reader) == FL_OK) {
        struct call call = {NULL, reader->args, reader->arg_count};
        if (call.arg_count > 0) {
            call.command = fl__command_find(&fl__commands, call.args, call.arg_count, NULL);
        } else if (hole != NULL) {
            call = (struct call){hole->command, hole->args, hole->arg_count};
            hole = hole->next;
        }
        if (call.command != NULL && call.command->selects_database)
            (void)fl__database_read(call.args[1], &database);
        show(server, database, source, &call);
    }
}

void fl__monitors_show_queue(const struct fl__client *client)
{
    const struct fl__transaction *transaction = &client->multi->transaction;
    struct fl__payload_reader reader = {0};
    if (!has_monitors(client->server) || transaction->count == 0)
        return;
    fl__payload_open(&reader, (struct fl__bytes){transaction->data, transaction->size});
    show_calls(client->server, &reader, client->login.sender.database, address_of(client),
               client->multi->holes);
    fl__payload_release(&reader);
}

static void show_word(struct fl_server *server, uint32_t database, const char *word)
{
    const struct fl__bytes name = fl__bytes_of(word);
    show(server, database, CLUSTER_SOURCE, &(struct call){fl__command_named(&fl__commands, name), &name, 1});
}

void fl__monitors_show_entry(struct fl_server *server, struct fl__bytes data)
{
    struct fl__payload_reader reader = {0};
    if (!has_monitors(server) || data.size == 0 || fl__payload_check(data) != FL_OK)
        return;
    fl__payload_open(&reader, data);
    const uint32_t database = reader.sender.database;
    const bool is_transaction = reader.kind == FL__PAYLOAD_TRANSACTION || reader.kind == FL__PAYLOAD_GUARDED;
    if (is_transaction)
        show_word(server, database, "multi");
    if (is_transaction || reader.kind == FL__PAYLOAD_COMMAND)
        show_calls(server, &reader, database, CLUSTER_SOURCE, NULL);
    if (is_transaction)
        show_word(server, database, "exec");
    fl__payload_release(&reader);
}

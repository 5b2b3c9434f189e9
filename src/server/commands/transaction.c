/* transaction.c - MULTI, EXEC, DISCARD.
 *
 * Between MULTI and EXEC commands are checked and put into an entry as they come; EXEC proposes that entry,
 * and it is applied as a whole. Commands about the connection or the node have no place in a log: they stay
 * here, as holes of the entry, and are run when its answer is computed. A transaction that only reads needs
 * no entry: it is served as one read. */
#include "server/commands/transaction.h"

#include "keyspace/commands/commands.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/served_format.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/database.h"
#include "server/blocking/piggyback.h"
#include "server/connection/monitors.h"
#include "server/connection/multi.h"
#include "server/connection/output.h"
#include "server/connection/pending.h"
#include "server/monitor/stats.h"
#include "server/pubsub/counts.h"
#include "server/replica/copy_room.h"
#include "server/replica/dispatch.h"
#include "server/replica/read.h"
#include "server/replica/script.h"
#include "server/state/server.h"

#include <stdlib.h>
#include <string.h>

/* ----------------------------------------------------------------------------------------------- queueing */

/* A hole is a command that is not about keys. */
static void complain_too_big(const struct fl__multi *multi, bool is_hole, struct fl__reply *reply)
{
    if (is_hole && multi->transaction.holes == FL__HOLES_MAX)
        fl__error(reply, FL__CODE_TRANSACTION_TOO_BIG,
                  "a transaction takes %u commands that are not about keys; EXEC will discard it",
                  (unsigned)FL__HOLES_MAX);
    else if (multi->transaction.count == FL__ARGS_MAX)
        fl__error(reply, FL__CODE_TRANSACTION_TOO_BIG,
                  "a transaction takes %u commands; EXEC will discard it", (unsigned)FL__ARGS_MAX);
    else
        fl__error(reply, FL__CODE_TRANSACTION_TOO_BIG,
                  "the transaction is larger than %u MiB; EXEC will discard it",
                  FL__TRANSACTION_SIZE_MAX >> 20);
}

void fl__transaction_queue(struct fl__client *client, const struct fl__command *command,
                           const struct fl__bytes *args, uint32_t arg_count, struct fl__reply *reply)
{
    struct fl__multi *multi = client->multi;
    size_t before = reply->size;
    if (command->flags & FL__NO_MULTI) {
        fl__reply_error(reply, "ERR Command not allowed inside a transaction");
        fl__client_count_rejected(client, command, fl__reply_since(reply, before));
        multi->aborted = true;
        return;
    }
    if (fl__command_adds_data(command) && fl__server_is_over_memory(client->server)) {
        fl__error(reply, FL__CODE_MEMORY_MAX, "command not allowed when used memory > 'maxmemory'.");
        fl__client_count_rejected(client, command, fl__reply_since(reply, before));
        multi->aborted = true;
        return;
    }
    int result;
    const bool is_about_keys = command->class == FL__CLASS_READ || command->class == FL__CLASS_WRITE;
    const bool is_hole = !is_about_keys && !command->selects_database;
    multi->selects |= command->selects_database;
    multi->publishes |= command->publishes;
    multi->runs_lua |= (command->marks & FL__RUNS_LUA) != 0;
    multi->may_change |= command->class == FL__CLASS_WRITE && !fl__script_changes_no_key(NULL, command, args);
    multi->sets_users |= fl__login_is_changed_by(command);
    multi->is_audited |= command->class == FL__CLASS_WRITE && (command->marks & FL__AUDITED);
    if (multi->aborted)
        result = FL_OK; /* Nobody will need it. */
    else if (!is_hole)
        result = fl__transaction_add(&multi->transaction, command, args, arg_count);
    else
        result = fl__hole_add(multi, command, args, arg_count);
    if (result == FL_OK) {
        fl__reply_status(reply, "QUEUED");
        return;
    }
    multi->aborted = true;
    if (result == FL_ETOOBIG && command->is_long && multi->long_hole_count == FL__LONG_HOLES_MAX)
        fl__error(reply, FL__CODE_TRANSACTION_TOO_BIG,
                  "a transaction takes %u commands that list things, such as '%s'; EXEC will discard it",
                  (unsigned)FL__LONG_HOLES_MAX, command->name);
    else if (result == FL_ETOOBIG)
        complain_too_big(multi, is_hole, reply);
    else
        fl__error_outcome(reply, client->server, result, true);
    fl__client_count_rejected(client, command, fl__reply_since(reply, before));
}

/* ----------------------------------------------------------------------------------------------- commands */

void fl__local_multi(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                     uint32_t arg_count)
{
    (void)args;
    (void)arg_count;
    if (client->multi != NULL) {
        fl__reply_error(reply, "ERR MULTI calls can not be nested");
        return;
    }
    client->multi = calloc(1, sizeof *client->multi);
    if (client->multi == NULL) {
        /* Commands behind it would be executed one by one: none of them is taken. */
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated; the connection is closed");
        fl__client_finish(client);
        return;
    }
    fl__transaction_init(&client->multi->transaction);
    fl__reply_ok(reply);
}

void fl__local_discard(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                       uint32_t arg_count)
{
    (void)args;
    (void)arg_count;
    if (client->multi == NULL) {
        fl__reply_error(reply, "ERR DISCARD without MULTI");
        return;
    }
    fl__transaction_drop(client);
    fl__reply_ok(reply);
}

static bool is_refused_by_memory(const struct fl__client *client)
{
    return fl__dispatch_is_too_much(client, client->multi->transaction.may_grow);
}

static void refuse_for_memory(struct fl__client *client, struct fl__reply *reply)
{
    size_t before = reply->size;
    fl__reply_error_format(
        reply,
        "EXECABORT Transaction discarded because of: OOM command not allowed when used memory "
        "> 'maxmemory'.%s",
        fl__dispatch_tokens_advice(client->multi->transaction.may_grow));
    fl__client_count_rejected(client, fl__command_named(&fl__commands, fl__bytes_of("exec")),
                              fl__reply_since(reply, before));
}

static bool is_refused(const struct fl__client *client)
{
    return client->multi->aborted || client->watched.failed;
}

/* Neither the keyspace nor what was watched has a say in it. */
static bool is_about_nothing(const struct fl__client *client)
{
    const struct fl__transaction *transaction = &client->multi->transaction;
    return transaction->count == transaction->holes && client->watched.count == 0 &&
           !client->multi->subscribes;
}

enum fl__flight_kind fl__transaction_flight(const struct fl__client *client)
{
    const struct fl__multi *multi = client->multi;
    if (multi == NULL || is_refused(client) || is_refused_by_memory(client) ||
        (is_about_nothing(client) && multi->holes == NULL))
        return FL__FLIGHT_NONE;
    if (multi->holes != NULL || multi->transaction.stretches || multi->sets_users || multi->selects)
        return FL__FLIGHT_ALONE;
    return FL__FLIGHT_KEYS;
}

/* Nothing but local commands: there is nobody to ask. */
static void answer_here(struct fl__client *client, struct fl__reply *reply)
{
    struct fl__hole *holes = client->multi->holes;
    client->multi->holes = NULL;
    fl__reply_array(reply, client->multi->transaction.count);
    for (const struct fl__hole *hole = holes; hole != NULL; hole = hole->next)
        fl__hole_run(client, hole, reply);
    fl__holes_release(holes);
}

/* Puts before the commands what EXEC depends on. False: an error was replied. */
static bool guard(struct fl__client *client, uint64_t room, struct fl__reply *reply)
{
    const struct fl__watched *watched = &client->watched;
    struct fl__transaction *transaction = &client->multi->transaction;
    int result = FL_OK;
    if (watched->count > 0)
        result = fl__transaction_guard(transaction, (struct fl__bytes){watched->conditions, watched->size},
                                       watched->count);
    struct fl__sender sender = fl__script_sender(client, NULL);
    sender.room = room;
    if (result == FL_OK)
        result = fl__transaction_head(transaction, &client->once, &sender);
    if (result == FL_ETOOBIG)
        fl__error(reply, FL__CODE_TRANSACTION_TOO_BIG,
                  "the transaction and the keys watched for it are larger than %u MiB; not done",
                  FL__TRANSACTION_SIZE_MAX >> 20);
    else if (result != FL_OK)
        fl__error_outcome(reply, client->server, result, true);
    return result == FL_OK;
}

/* Those who wait for what the transaction brings. If that is too much for one entry, they have their turn
 * behind it. */
static void take_along(struct fl__client *client, struct fl__transaction *transaction)
{
    struct fl__piggyback along;
    fl__piggyback_begin(&along, false);
    fl__piggyback_of_all(client->server, &along, (struct fl__bytes){transaction->data, transaction->size});
    if (along.count == 0)
        return;
    if (fl__transaction_make_room(transaction, fl__piggyback_size(&along)) == FL_OK)
        fl__piggyback_write(client->server, &along, transaction->data);
    else
        fl__piggyback_leave(client->server, &along);
}

static void send_off(struct fl__client *client, struct fl__reply *reply)
{
    const struct fl__command *exec = fl__command_named(&fl__commands, fl__bytes_of("exec"));
    struct fl__multi *multi = client->multi;
    bool has_write = fl__transaction_has_write(client);
    const struct fl__copy_room room = fl__copy_room_for_transaction(client);
    if (!guard(client, room.granted, reply))
        return;
    struct fl__pending *p =
        fl__pending_begin(client, has_write ? FL__PENDING_WRITE : FL__PENDING_READ_TRANSACTION, exec);
    if (p == NULL) {
        fl__error(reply, FL__CODE_BUSY, "too many commands are pending; not done, safe to retry");
        return;
    }
    fl__copy_room_take(p, room);
    if (has_write)
        take_along(client, &multi->transaction);
    client->deferred = true;
    p->holes = multi->holes;
    p->subscribes = multi->subscribes;
    if (p->holes != NULL)
        client->flight = p->subscribes ? FL__FLIGHT_SUBSCRIBES : FL__FLIGHT_ALONE;
    if (multi->sets_users || multi->selects)
        client->flight = FL__FLIGHT_ALONE;
    fl__pending_adopt(p, multi->transaction.data, multi->transaction.size);
    multi->holes = NULL;
    multi->transaction.data = NULL;
    multi->transaction.size = multi->transaction.capacity = 0;
    if (multi->publishes)
        fl__counts_ask_for_transaction(p);
    if (has_write)
        fl__dispatch_propose(p, p->data, p->size);
    else
        fl__read_ask(p);
}

void fl__local_exec(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                    uint32_t arg_count)
{
    (void)args;
    (void)arg_count;
    if (client->multi == NULL) {
        fl__reply_error(reply, "ERR EXEC without MULTI");
        return;
    }
    if (client->server->observer_count > 0 && !is_refused(client) && !is_refused_by_memory(client))
        fl__monitors_show_queue(client);
    if (is_refused_by_memory(client))
        refuse_for_memory(client, reply);
    else if (is_refused(client))
        fl__reply_error(reply, "EXECABORT Transaction discarded because of previous errors.");
    else if (is_about_nothing(client))
        answer_here(client, reply);
    else
        send_off(client, reply);
    fl__transaction_drop(client);
}

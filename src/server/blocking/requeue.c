/* requeue.c - puts back elements that were popped for a blocked client that has disconnected.
 *
 * A client may vanish while an entry that serves it is on its way. Elements that were taken for it go back to
 * where they were, at the same end, as a command that is done once (src/keyspace/apply/once.c): so it can be
 * sent until it is known to be done. Nobody's rights are asked for that. What a BLMOVE took is in the other
 * list. The key may be no more, because the last element was taken: then it comes back as it was, with the
 * time at which it expires. If this process ends before, the elements are lost, as when a Redis dies.
 *
 * A returned element must not undo a deletion of its key. This node drops the element when it applies such a
 * deletion, but its entry may be on its way by then. So the entry names the index up to which
 * this node has checked, and does nothing if the key may have been deleted after that (deletions.h). Once
 * this node applies its own entry, it knows whether that was so; if not, it proposes the entry again.
 *
 * Entries are proposed in batches with the same index, one batch at a time. So if one of them does nothing,
 * neither do the later ones of its key, and the elements keep their order. */
#include "server/blocking/requeue.h"

#include "keyspace/acl/acl_check.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/served_format.h"
#include "keyspace/store/call.h"
#include "keyspace/store/database.h"
#include "keyspace/store/deletions.h"
#include "keyspace/store/store.h"
#include "server/blocking/waiters.h"
#include "server/connection/pending.h"
#include "server/monitor/stats.h"
#include "server/state/server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LASTS_MS ((uint64_t)3600000)
#define BEFORE_ELEMENTS 3 /* Of ZADD key NX; of LPUSH key one less. */

/* An entry that is not known to have been applied yet; without its head. */
struct fl__requeue {
    struct fl__requeue *next;
    const struct fl__pending *proposal; /* NULL: it is not on its way. */
    fl_index taken_at;                  /* The entry that took the elements. */
    fl_index skipped_after;             /* A snapshot replaced the entries after this one; 0: none did. */
    size_t size;
    char data[];
};

/* The next bulk string of a reply in RESP2; false: there is none. */
static bool next_text(struct fl__bytes *rest, struct fl__bytes *out)
{
    while (rest->size > 0) {
        const char *line = rest->data, *end = memchr(line, '\n', rest->size);
        if (end == NULL || *line == '-')
            return false;
        const size_t head = (size_t)(end - line) + 1;
        int64_t size = 0;
        const bool is_text = *line == '$' && fl__number_parse((struct fl__bytes){line + 1, head - 3}, &size);
        const size_t whole = is_text ? head + (size_t)size + 2 : head;
        *rest = (struct fl__bytes){line + whole, rest->size - whole};
        *out = (struct fl__bytes){line + head, (size_t)size};
        if (is_text)
            return true;
    }
    return false;
}

static uint32_t count_texts(struct fl__bytes reply)
{
    struct fl__bytes text;
    uint32_t count = 0;
    while (next_text(&reply, &text))
        count++;
    return count;
}

/* A pop that counts its keys names its side behind them. Here it has one key. */
static bool is_from_end(const struct fl__call *call)
{
    return call->command->pops_last || (call->command->count_at != 0 && fl__bytes_is(call->args[4], "right"));
}

/* The command that undoes what the reply tells; returns how many arguments it has. The last element that was
 * taken is the first that goes back. */
static uint32_t undo(const struct fl__call *call, struct fl__bytes reply, uint32_t count,
                     struct fl__bytes *args)
{
    const bool is_list = call->command->categories & FL__OF_LIST;
    uint32_t at = 0;
    args[at++] = fl__bytes_of(!is_list ? "ZADD" : is_from_end(call) ? "RPUSH" : "LPUSH");
    (void)next_text(&reply, &args[at++]);
    if (!is_list)
        args[at++] = fl__bytes_of("NX"); /* It may have been added anew meanwhile. */
    for (uint32_t k = 1; k < count; k++) {
        struct fl__bytes *place = is_list ? &args[at + count - 1 - k] : &args[at + ((k - 1) ^ 1)];
        (void)next_text(&reply, place);
    }
    return at + count - 1;
}

static void add(struct fl_server *server, struct fl__requeue *entry)
{
    struct fl__requeue **link = &server->waiters->requeued;
    while (*link != NULL)
        link = &(*link)->next;
    *link = entry;
    fl__server_kick(server);
}

static void tell_loss(struct fl_server *server)
{
    fl__server_log(server, FL_LOG_ERROR,
                   "memory is short: elements that were taken for a client that has gone are lost");
}

static struct fl__requeue *make(struct fl_server *server, size_t size)
{
    struct fl__requeue *entry = malloc(sizeof *entry + size);
    if (entry != NULL)
        *entry = (struct fl__requeue){.taken_at = server->waiters->applied, .size = size};
    else
        tell_loss(server);
    return entry;
}

/* What is given back: one command, and how it is done once. */
struct undo_command {
    struct fl__once once;
    struct fl__sender sender;
    const struct fl__bytes *args;
    uint32_t arg_count;
};

static void add_undo(struct fl_server *server, const struct undo_command *command)
{
    const size_t sender_at = fl__payload_once_size(&command->once);
    const size_t head_size = sender_at + fl__payload_sender_size(&command->sender);
    struct fl__requeue *entry =
        make(server, head_size + fl__payload_command_size(command->args, command->arg_count));
    if (entry == NULL)
        return;
    fl__payload_once_write(entry->data, &command->once);
    fl__payload_sender_write(entry->data + sender_at, &command->sender);
    fl__payload_command_write(entry->data + head_size, command->args, command->arg_count);
    add(server, entry);
}

static int add_call(struct fl__transaction *transaction, const struct fl__bytes *args, uint32_t arg_count)
{
    return fl__transaction_add(transaction, fl__command_find(&fl__commands, args, arg_count, NULL), args,
                               arg_count);
}

/* The condition that there is no such key. */
static int guard(struct fl__transaction *transaction, const struct undo_command *command)
{
    const struct fl__bytes key = command->args[1];
    const size_t size = fl__payload_condition_size(key);
    char *condition = malloc(size);
    if (condition == NULL)
        return FL_ENOMEM;
    fl__payload_condition_write(condition, key, (uint64_t)command->sender.database << FL__CONDITION_BASE_AT);
    const int error = fl__transaction_guard(transaction, (struct fl__bytes){condition, size}, 1);
    free(condition);
    return error;
}

/* To a key that was to expire, and is no more: it expires when it would have. This goes into the log before
 * the plain command. Both have the same token, so one of them is done: a transaction that is refused leaves
 * none. */
static void add_undo_with_expiry(struct fl_server *server, const struct undo_command *command,
                                 int64_t expires_ms)
{
    char date[24];
    const size_t date_size = (size_t)snprintf(date, sizeof date, "%" PRId64, expires_ms);
    const struct fl__bytes expire[] = {fl__bytes_of("PEXPIREAT"), command->args[1], {date, date_size}};
    struct fl__transaction transaction;
    fl__transaction_init(&transaction);
    if (add_call(&transaction, command->args, command->arg_count) == FL_OK &&
        add_call(&transaction, expire, 3) == FL_OK && guard(&transaction, command) == FL_OK &&
        fl__transaction_head(&transaction, &command->once, &command->sender) == FL_OK) {
        struct fl__requeue *entry = make(server, transaction.size);
        if (entry != NULL) {
            memcpy(entry->data, transaction.data, transaction.size);
            add(server, entry);
        }
    }
    fl__transaction_release(&transaction);
}

void fl__requeue_take(struct fl_server *server, uint64_t number, uint32_t database,
                      const struct fl__call *call, int64_t expires_ms)
{
    const struct fl__bytes reply = fl__reply_since(call->reply, 0);
    const uint32_t count = count_texts(reply);
    char token[64];
    const size_t token_size = (size_t)snprintf(token, sizeof token, "given back %016" PRIx64 " %" PRIu64,
                                               server->waiters->boot, number);
    if (count < 2 || !(call->command->marks & FL__MAY_REQUEUE))
        return;
    struct fl__bytes *args = malloc((count + BEFORE_ELEMENTS) * sizeof *args);
    if (args == NULL) {
        tell_loss(server);
        return;
    }
    const struct undo_command command = {.once = {.token = {token, token_size}, .lasts_ms = LASTS_MS},
                                         .sender = {.database = database},
                                         .args = args,
                                         .arg_count = undo(call, reply, count, args)};
    if (expires_ms > 0)
        add_undo_with_expiry(server, &command, expires_ms);
    add_undo(server, &command);
    free(args);
}

/* ---------------------------------------------------------------------------------------------- proposing */

static struct fl__bytes find_key(const struct fl__requeue *entry, uint32_t *database)
{
    return fl__served_back_key((struct fl__bytes){entry->data, entry->size}, database);
}

static void drop(struct fl__requeue **link)
{
    struct fl__requeue *entry = *link;
    *link = entry->next;
    free(entry);
}

bool fl__requeue_is_due(const struct fl_server *server)
{
    return server->waiters->requeued != NULL && server->waiters->requeued_in_flight == 0;
}

/* The index up to which this node has seen no deletion of the key. */
static fl_index find_checked(const struct fl_server *server, const struct fl__requeue *entry)
{
    return entry->skipped_after > 0 ? entry->skipped_after : server->waiters->applied;
}

bool fl__requeue_next(struct fl_server *server, struct fl__pending *p)
{
    struct fl__requeue *entry = server->waiters->requeued;
    while (entry != NULL && entry->proposal != NULL)
        entry = entry->next;
    if (entry == NULL)
        return false;
    const fl_index checked = find_checked(server, entry);
    const size_t head_size = fl__served_back_size(checked);
    if (!fl__pending_reserve(p, head_size + entry->size))
        return false;
    fl__served_write_back(p->data, server->waiters->boot, checked);
    memcpy(p->data + head_size, entry->data, entry->size);
    entry->proposal = p;
    server->waiters->requeued_in_flight++;
    return true;
}

void fl__requeue_ended(struct fl__pending *p, bool is_applied)
{
    struct fl_server *server = p->server;
    struct fl__requeue **link = &server->waiters->requeued;
    struct fl__bytes data = {p->data, p->size};
    struct fl__served served;
    uint32_t database;
    if (!fl__served_take(&data, &served) || !served.is_back)
        return;
    server->waiters->requeued_in_flight--;
    fl__server_kick(server);
    while (*link != NULL && (*link)->proposal != p)
        link = &(*link)->next;
    if (*link == NULL)
        return; /* Its key was deleted. */
    (*link)->proposal = NULL;
    if (!is_applied)
        return;
    const struct fl__bytes key = find_key(*link, &database);
    if (served.checked == 0 || !fl__store_may_have_deleted(server->store, database, key, served.checked)) {
        drop(link);
    } else if ((*link)->skipped_after > 0) {
        fl__server_log(server, FL_LOG_WARN,
                       "drops elements that were taken for a disconnected client: this node has skipped "
                       "entries, and one of them may have deleted their key");
        drop(link);
    }
}

void fl__requeue_skip(struct fl_server *server)
{
    for (struct fl__requeue *entry = server->waiters->requeued; entry != NULL; entry = entry->next)
        if (entry->skipped_after == 0)
            entry->skipped_after = server->waiters->applied;
}

void fl__requeue_forget(void *context, uint32_t database, struct fl__bytes key)
{
    struct fl_server *server = context;
    struct fl__requeue **link = &server->waiters->requeued;
    fl__waiters_deleted(server, database, key);
    while (*link != NULL) {
        uint32_t its_database;
        const struct fl__bytes its_key = find_key(*link, &its_database);
        /* After an older snapshot was loaded, entries from before the pop are applied once more. */
        if (its_database == database && (key.data == NULL || fl__bytes_equal(its_key, key)) &&
            fl__store_index(server->store) > (*link)->taken_at)
            drop(link);
        else
            link = &(*link)->next;
    }
}

void fl__requeue_release(struct fl_server *server)
{
    while (server->waiters->requeued != NULL)
        drop(&server->waiters->requeued);
}

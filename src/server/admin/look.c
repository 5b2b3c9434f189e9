/* look.c - the subcommands of FAIRLEAD that look at the keyspace and the server.
 *
 *   HASH      [index, hash]: equal on all nodes that have applied up to the same index
 *   PROBE     +OK once an entry that changes nothing is committed and applied here
 *   HISTORY   the metrics of the last hour: see history.c */
#include "keyspace/entry/payload.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/monitor/history.h"
#include "server/monitor/status.h"
#include "server/replica/dispatch.h"
#include "server/state/server.h"

#include <stdio.h>

static void reply_hash(const struct fl__store *store, struct fl__reply *reply)
{
    char text[17];
    const uint64_t hash = fl__store_hash(store);
    if (hash == 0) {
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
        return;
    }
    snprintf(text, sizeof text, "%016llx", (unsigned long long)hash);
    fl__reply_array(reply, 2);
    fl__reply_integer(reply, (int64_t)fl__store_index(store));
    fl__reply_text(reply, text);
}

static void run_hash(void *pending)
{
    struct fl__pending *p = pending;
    reply_hash(p->server->store, fl__pending_reply(p));
    fl__pending_end(p);
}

/* It reads all keys, so it is a task. */
void fl__local_fairlead_hash(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                             uint32_t arg_count)
{
    struct fl_server *server = client->server;
    (void)args;
    (void)arg_count;
    if (client->in_exec) {
        reply_hash(server->store, reply);
        return;
    }
    struct fl__pending *p = fl__pending_begin(client, FL__PENDING_LOG, client->last_command);
    if (p == NULL) {
        fl__error(reply, FL__CODE_BUSY, "too many commands are pending; try again later");
        return;
    }
    client->deferred = true;
    server->task.client = client;
    (void)fl__task_run(&server->task, run_hash, p);
}

void fl__local_fairlead_probe(struct fl__client *client, struct fl__reply *reply,
                              const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__bytes data = fl__payload_tick();
    (void)args;
    (void)arg_count;
    if (client->in_exec) {
        fl__error(reply, FL__CODE_NOT_IN_TRANSACTION, "FAIRLEAD PROBE cannot be part of a transaction");
        return;
    }
    struct fl__pending *p = fl__pending_begin(client, FL__PENDING_PROBE, NULL);
    if (p == NULL) {
        fl__error(reply, FL__CODE_BUSY, "too many commands are pending; not done, safe to retry");
        return;
    }
    client->deferred = true;
    fl__dispatch_propose(p, data.data, data.size);
}

void fl__local_fairlead_history(struct fl__client *client, struct fl__reply *reply,
                                const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__overview overview;
    struct fl__reply json;
    int64_t after_s = 0;
    if (arg_count != 2 && (arg_count != 4 || !fl__bytes_is(args[2], "since"))) {
        fl__reply_error(reply, "ERR syntax error");
        return;
    }
    if (arg_count == 4 && (!fl__number_parse(args[3], &after_s) || after_s < 0)) {
        fl__reply_error(reply, "ERR value is not an integer or out of range");
        return;
    }
    fl__overview_take(client->server, &overview);
    fl__reply_init(&json, 2, FL__HISTORY_JSON_SIZE_MAX);
    fl__history_write(client->server->history, &overview, (uint64_t)after_s, &json);
    if (json.failed)
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
    else
        fl__reply_bulk(reply, (struct fl__bytes){json.data, json.size});
    fl__reply_release(&json);
}

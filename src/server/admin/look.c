/* look.c - FAIRLEAD: what the command line asks a node, over the Redis port.
 *
 *   STATUS            one JSON object: see status.c
 *   LOG [first [last]]  entries of this node's log as they are, committed or not: an array, for each entry
 *                     [index, term, kind, committed, durable, text]; for all that are in a snapshot only,
 *                     one of the kind "snapshot", with the index and term of the last of them
 *   HASH              [index, hash]: equal on all nodes that have applied up to the same index
 *   EVENTS            what the node lived through: see events.c
 *   CHECKSUMS, ITEMS  what is in a snapshot on its disk: see snapshot_commands.c
 *   VIEW              the node as a picture of the cluster shows it: see view.c
 *   PROBE             +OK once an entry that changes nothing is committed and applied here
 *   UPGRADE CHECK     what this leader waits for before the cluster uses what older versions do not know
 *   UPGRADE FINISH    the same, and it waits no longer than it must
 *
 *   SNAPSHOT, DRAIN, MEMBER   see save.c, drain.c and member.c
 *   CAMPAIGN, TRANSFER        see leadership.c
 *
 * All but PROBE and those below it tell about this node alone and need neither leader nor quorum. */
#include "keyspace/entry/payload.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "server/admin/node_call.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/monitor/events.h"
#include "server/monitor/history.h"
#include "server/monitor/status.h"
#include "server/replica/dispatch.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINES_MAX 1000   /* That one LOG shows. */
#define LINES_DEFAULT 20 /* The last ones, if none are named. */
#define TEXT_SIZE 256

static void refuse_in_transaction(struct fl__reply *reply, const char *name)
{
    fl__error(reply, FL__CODE_NOT_IN_TRANSACTION, "FAIRLEAD %s cannot be part of a transaction", name);
}

void fl__local_fairlead_status(struct fl__client *client, struct fl__reply *reply,
                               const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__overview overview;
    (void)args;
    (void)arg_count;
    fl__overview_take(client->server, &overview);
    if (client->server->history == NULL)
        client->server->history = fl__history_create(); /* Without memory the rates are 0. */
    fl__history_look(client->server, &overview);
    char *json = fl__overview_json(&overview);
    if (json != NULL)
        fl__reply_text(reply, json);
    else
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
    free(json);
}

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
        refuse_in_transaction(reply, "PROBE");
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

void fl__local_fairlead_upgrade(struct fl__client *client, struct fl__reply *reply,
                                const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_server *server = client->server;
    struct fl_error_report report;
    bool finishes = fl__bytes_is(args[2], "finish");
    (void)arg_count;
    if (!finishes && !fl__bytes_is(args[2], "check")) {
        fl__reply_error(reply, "ERR FAIRLEAD UPGRADE takes CHECK or FINISH");
        return;
    }
    if (client->in_exec) {
        refuse_in_transaction(reply, "UPGRADE");
        return;
    }
    int result = server->stopping ? FL_ESTOPPED : fl_node_upgrade(server->node, finishes, &report);
    if (result == FL_OK)
        fl__reply_text(reply, report.text);
    else if (result == FL_ENOTLEADER)
        fl__error_not_leader(reply, server);
    else if (result == FL_EREFUSED)
        fl__reply_error_format(reply, "ERR %s", report.text);
    else
        fl__error_outcome(reply, server, result, false);
}

/* ---------------------------------------------------------------------------------------------------- LOG */

static const char *kind_text(enum fl_entry_kind kind)
{
    switch (kind) {
    case FL_ENTRY_COMMAND:
        return "command";
    case FL_ENTRY_NOOP:
        return "noop";
    case FL_ENTRY_CONFIGURATION:
        return "configuration";
    }
    return "unknown";
}

/* Each line is kept until all are there: how many there will be is not known before. */
static void on_line(void *context, const struct fl_log_line *line)
{
    struct fl__pending *p = context;
    char text[TEXT_SIZE] = "";
    if (line->kind == FL_ENTRY_COMMAND)
        fl__payload_describe((struct fl__bytes){line->data, line->size}, text, sizeof text);
    else if (line->about != NULL)
        snprintf(text, sizeof text, "%s", line->about);
    fl__reply_array(&p->reply, 6);
    fl__reply_integer(&p->reply, (int64_t)line->index);
    fl__reply_integer(&p->reply, (int64_t)line->term);
    fl__reply_text(&p->reply, line->is_skipped ? "skipped" : kind_text(line->kind));
    fl__reply_integer(&p->reply, line->committed);
    fl__reply_integer(&p->reply, line->durable);
    fl__reply_text(&p->reply, text);
    p->count++;
}

static void on_lines_done(void *context, int result)
{
    struct fl__pending *p = context;
    struct fl__reply lines = p->reply;
    p->with_node = false;
    p->reply = (struct fl__reply){.data = NULL};
    if (result < 0) {
        fl__error(fl__pending_reply(p), FL__CODE_IO, "the log cannot be read: %s", fl_error_text(result));
    } else if (lines.failed) {
        fl__error(fl__pending_reply(p), FL__CODE_NO_MEMORY, "memory could not be allocated");
    } else {
        struct fl__reply *reply = fl__pending_reply(p);
        fl__reply_array(reply, p->count);
        fl__reply_raw(reply, (struct fl__bytes){lines.data, lines.size});
    }
    free(lines.data);
    fl__pending_end(p);
}

/* What is asked for of entries that are in a snapshot only: one line. */
static void put_compacted(struct fl__pending *p, fl_index first, fl_index last)
{
    char text[96];
    snprintf(text, sizeof text, "(entries %llu to %llu are in a snapshot)", (unsigned long long)first,
             (unsigned long long)last);
    fl__reply_array(&p->reply, 6);
    fl__reply_integer(&p->reply, (int64_t)last);
    fl__reply_integer(&p->reply, (int64_t)fl_node_term_at(p->server->node, last));
    fl__reply_text(&p->reply, "snapshot");
    fl__reply_integer(&p->reply, 1);
    fl__reply_integer(&p->reply, 1);
    fl__reply_text(&p->reply, text);
    p->count++;
}

/* The range asked for, as far as it exists; false: an error was replied. An empty one has first above
 * last. */
static bool parse_range(struct fl_server *server, const struct fl__bytes *args, uint32_t arg_count,
                        struct fl__reply *reply, fl_index *first, fl_index *last)
{
    struct fl_node_status status;
    int64_t from, to;
    fl_node_status(server->node, &status);
    from = status.last > LINES_DEFAULT ? (int64_t)status.last - LINES_DEFAULT + 1 : 1;
    to = (int64_t)status.last;
    if (arg_count > 4) {
        fl__reply_error(reply, "ERR wrong number of arguments for 'fairlead|log' command");
        return false;
    }
    if ((arg_count > 2 && !fl__number_parse(args[2], &from)) ||
        (arg_count > 3 && !fl__number_parse(args[3], &to))) {
        fl__reply_error(reply, "ERR value is not an integer or out of range");
        return false;
    }
    from = from < 1 ? 1 : from;
    to = to > (int64_t)status.last ? (int64_t)status.last : to;
    int64_t shown = from <= (int64_t)status.compacted ? (int64_t)status.compacted + 1 : from;
    if (to - shown >= LINES_MAX)
        to = shown + LINES_MAX - 1;
    *first = (fl_index)from;
    *last = to < 0 ? 0 : (fl_index)to;
    return true;
}

void fl__local_fairlead_log(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                            uint32_t arg_count)
{
    struct fl_server *server = client->server;
    struct fl_node_status status;
    fl_index first, last;
    if (client->in_exec) {
        refuse_in_transaction(reply, "LOG");
        return;
    }
    if (server->stopping) {
        fl__error_outcome(reply, server, FL_ESTOPPED, false);
        return;
    }
    if (!parse_range(server, args, arg_count, reply, &first, &last))
        return;
    if (first > last) {
        fl__reply_array(reply, 0);
        return;
    }
    struct fl__pending *p = fl__node_call_begin(client, reply);
    if (p == NULL)
        return;
    fl__reply_init(&p->reply, p->protocol, client->out.size_max);
    fl_node_status(server->node, &status);
    if (first <= status.compacted) {
        fl_index end = last < status.compacted ? last : status.compacted;
        put_compacted(p, first, end);
        first = end + 1;
    }
    int result = first > last ? FL_OK : fl_node_log(server->node, first, last, on_line, on_lines_done, p);
    if (result < 0 || first > last)
        on_lines_done(p, result);
}

void fl__local_fairlead_events(struct fl__client *client, struct fl__reply *reply,
                               const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__events_range range;
    if (!fl__events_range_parse(args, arg_count, reply, &range))
        return;
    fl__reply_array(reply, 3);
    fl__events_reply(client->server, &range, reply);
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

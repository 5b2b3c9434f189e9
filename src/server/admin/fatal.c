/* fatal.c - an entry at which the node has stopped (fl_node_skip()): the line in the log, and the command
 *
 *     FAIRLEAD SKIP index [RETRY | COPY | FORCE]
 *
 * The command is administrative, so confirm.c checks its sender against the users at the end of this node's
 * log. It answers as soon as the node has begun; `fairlead skip` then watches the status. */
#include "server/admin/fatal.h"

#include "keyspace/entry/payload.h"
#include "server/connection/client.h"
#include "server/state/server.h"

#include <inttypes.h>

#define DESCRIPTION_SIZE 160

void fl__fatal_event(const struct fl_server *server, const struct fl_node_event *event)
{
    char text[DESCRIPTION_SIZE] = "no command";
    if (event->kind != FL_NODE_FATAL_ENTRY)
        return;
    if (event->data != NULL)
        fl__payload_describe((struct fl__bytes){event->data, event->size}, text, sizeof text);
    char advice[FL__SKIP_ADVICE_SIZE];
    fl__skip_advice(server, event->index, advice);
    fl__server_log(server, FL_LOG_ERROR, "entry %" PRIu64 " is: %s; %s", event->index, text, advice);
}

static bool parse_way(const struct fl__bytes *args, uint32_t arg_count, enum fl_skip *how)
{
    *how = FL_SKIP_EVERYWHERE;
    if (arg_count != 4)
        return arg_count == 3;
    if (fl__bytes_is(args[3], "retry"))
        *how = FL_SKIP_RETRY;
    else if (fl__bytes_is(args[3], "copy"))
        *how = FL_SKIP_COPY;
    else if (fl__bytes_is(args[3], "force"))
        *how = FL_SKIP_FORCED;
    return *how != FL_SKIP_EVERYWHERE;
}

void fl__local_fairlead_skip(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                             uint32_t arg_count)
{
    struct fl_server *server = client->server;
    struct fl_error_report report;
    enum fl_skip how;
    int64_t index;
    if (!fl__number_parse(args[2], &index) || index < 1 || !parse_way(args, arg_count, &how)) {
        fl__reply_error(reply, "ERR FAIRLEAD SKIP takes the index of an entry; then RETRY, COPY or FORCE");
        return;
    }
    if (client->in_exec) {
        fl__error(reply, FL__CODE_NOT_IN_TRANSACTION, "FAIRLEAD SKIP cannot be part of a transaction");
        return;
    }
    const int result =
        server->stopping ? FL_ESTOPPED : fl_node_skip(server->node, (fl_index)index, how, &report);
    if (result == FL_OK)
        fl__reply_ok(reply);
    else if (result == FL_ESTOPPED)
        fl__error_outcome(reply, server, result, true);
    else
        fl__reply_error_format(
            reply, "%s %s", result == FL_ENOTLEADER || result == FL_EBUSY ? "TRYAGAIN" : "ERR", report.text);
}

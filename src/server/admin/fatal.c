/* fatal.c - logs the command of an entry at which the node has stopped: see fatal.h. */
#include "server/admin/fatal.h"

#include "keyspace/entry/payload.h"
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

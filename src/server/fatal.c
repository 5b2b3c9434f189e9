/* fatal.c - an entry at which the node has stopped (fl_node_skip()): the line in the log, and the command
 *
 *     FAIRLEAD SKIP index [RETRY | COPY | FORCE]
 *
 * The command is administrative, so confirm.c checks its sender against the users at the end of this node's
 * log. It answers as soon as the node has begun; `fairlead skip` then watches the status. */
#include "fatal.h"
#include "server.h"

#include <inttypes.h>

#define DESCRIPTION_SIZE 160

void fl__fatal_event(const struct fl_server *server, const struct fl_node_event *event)
{
    char text[DESCRIPTION_SIZE] = "no command";
    if (event->kind != FL_NODE_FATAL_ENTRY)
        return;
    if (event->data != NULL)
        fl__payload_describe((struct fl__bytes){event->data, event->size}, text, sizeof text);
    fl__server_log(server, FL_LOG_ERROR,
                   "entry %" PRIu64 " is: %s; to get past it, run: fairlead skip %" PRIu64, event->index,
                   text, event->index);
}

/* availability.c - whether this node can serve clients now: see availability.h. */
#include "server/state/availability.h"

#include "server/state/server.h"

void fl__availability_update(struct fl_server *server, const struct fl_node_status *node)
{
    const fl_time_us set_us = server->options.node.request_timeout_us;
    server->availability.is_out = fl__server_is_out(server, node);
    server->availability.extension_us =
        node->request_timeout_us > set_us ? node->request_timeout_us - set_us : 0;
}

fl_time_us fl__server_request_timeout(const struct fl_server *server)
{
    return server->options.node.request_timeout_us + server->availability.extension_us;
}

bool fl__server_is_out(const struct fl_server *server, const struct fl_node_status *node)
{
    return server->availability.broken || node->damaged;
}

bool fl__server_is_away(const struct fl_server *server, const struct fl_node_status *node)
{
    return server->availability.is_drained || server->availability.validity.steps_aside ||
           fl__server_is_out(server, node);
}

bool fl__server_refuses(const struct fl_server *server)
{
    return server->stopping && server->now >= server->availability.serve_until;
}

int fl__server_obstacle(const struct fl_server *server)
{
    /* Its node may not know it, or wait in vain for the others; and what it holds may be of long ago. */
    if (server->availability.broken || server->availability.is_out)
        return FL_EDAMAGED;
    return fl__server_refuses(server) || server->node == NULL ? FL_ESTOPPED : FL_OK;
}

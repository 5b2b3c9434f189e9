/* vitals.c - the part of FAIRLEAD VIEW that an operator needs first: this node's version, uptime, load and
 * limits, and the address of its web page.
 *
 * The web address is told only if others can use it. A port on loopback is for this machine alone; it is told
 * if clients are served on loopback, too, since the whole cluster is on one machine then. A port on all
 * interfaces is told with the host at which clients find the node. */
#include "server/admin/vitals.h"

#include "resp/json.h"
#include "server/discovery/places.h"
#include "server/monitor/history.h"
#include "server/monitor/status.h"
#include "server/state/server.h"

#include <inttypes.h>

static const char *own_address(const struct fl__overview *overview)
{
    const struct fl_node_status *node = &overview->common.node;
    for (uint32_t k = 0; k < node->peer_count; k++)
        if (node->peers[k].self)
            return node->peers[k].member.address;
    return overview->common.peer;
}

void fl__vitals_web(const struct fl__overview *overview, const char *client, char out[FL_ADDRESS_MAX])
{
    struct fl__place node, page;
    char address[FL_ADDRESS_MAX];
    out[0] = '\0';
    if (fl_address_is_loopback(overview->web) && !fl_address_is_loopback(client))
        return;
    if (!fl__places_locate(client, own_address(overview), &node))
        return;
    fl_address_join(address, node.host, node.port);
    if (fl__places_locate(overview->web, address, &page))
        fl_address_join(out, page.host, page.port);
}

static void write_rate(struct fl__reply *out, const char *name, const struct fl__rate *rate)
{
    fl__reply_print(out, ",\"%s\":%" PRIu64 ",\"%s_p50_us\":%" PRIu64 ",\"%s_p99_us\":%" PRIu64, name,
                    rate->per_second, name, rate->p50_us, name, rate->p99_us);
}

void fl__vitals_write(const struct fl_server *server, const struct fl__overview *overview,
                      struct fl__reply *out)
{
    char web[FL_ADDRESS_MAX];
    struct fl__rate writes, reads;
    fl__vitals_web(overview, server->settings.client, web);
    fl__reply_print(out, ",\"version\":");
    fl__json_text(out, overview->common.version);
    fl__reply_print(out, ",\"web\":");
    fl__json_text(out, web);
    fl__reply_print(out, ",\"https\":%s", overview->web_has_https ? "true" : "false");
    fl__reply_print(out, ",\"uptime_us\":%" PRIu64 ",\"vitals\":{\"memory_max\":%" PRIu64,
                    overview->common.uptime_us, overview->memory_max);
    if (overview->evictable > 0)
        fl__reply_print(out, ",\"evicts\":true");
    fl__reply_print(out, ",\"disk_max\":%" PRIu64, overview->common.log_max);
    if (server->history != NULL) {
        fl__history_last(server->history, &writes, &reads);
        write_rate(out, "writes", &writes);
        write_rate(out, "reads", &reads);
    }
    fl__reply_print(out, "}");
}

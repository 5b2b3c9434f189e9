/* status_json.c - adds the server's rows of base/status_fields.inc to the JSON of a node's status. */
#include "admin/monitor/status_json.h"

#include "keyspace/store/cluster_settings.h"
#include "resp/reply.h"
#include "server/monitor/status.h"

#define ONLY_SERVER

static void add_to_member(struct fl__reply *out, const void *context, const struct fl_node_peer *peer)
{
    const struct fl__overview *overview = context;
    const struct fl__failed_handshake *handshake =
        peer->up || peer->self ? NULL : fl__tls_faults_handshake(&overview->tls_faults, peer->member.address);
    const struct fl__values_status *values = &overview->values[peer - overview->common.node.peers];
#define WHEN if
#define MEMBER FL__STATUS_WRITE
#include "base/status_fields.inc"
}

static void add_to_node(struct fl__reply *out, const void *context)
{
    const struct fl__overview *overview = context;
    char databases[FL__CLUSTER_VALUE_SIZE];
    fl__cluster_settings_print(FL__MAXMEMORY_DATABASES, overview->spared, databases);
#define WHEN if
#define NODE FL__STATUS_WRITE
#include "base/status_fields.inc"
    if (overview->common.node.is_witness)
        return; /* The server's vitals are about clients, keys, users and backups. A witness has none. */
#define WHEN if
#define VITAL FL__STATUS_WRITE
#include "base/status_fields.inc"
}

static char *write_text(const struct fl__overview *overview, bool only_members)
{
    const struct fl__status_extension extension = {add_to_node, add_to_member, overview};
    struct fl__reply out;
    fl__reply_init(&out, 2, FL__STATUS_SIZE_MAX);
    (only_members ? fl__status_write_members : fl__status_write)(&out, &overview->common, &extension);
    fl__reply_raw(&out, (struct fl__bytes){"", 1});
    if (!out.failed)
        return out.data;
    fl__reply_release(&out);
    return NULL;
}

char *fl__overview_members(const struct fl__overview *overview)
{
    return write_text(overview, true);
}

char *fl__overview_json(const struct fl__overview *overview)
{
    return write_text(overview, false);
}

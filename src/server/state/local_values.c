/* local_values.c - tells this node's values to the members, and counts theirs: see local_values.h.
 *
 * The host carries them as bytes in its STATE frame:
 *
 *   u8 flags: 1 a password, 2 maxmemory-policy, 4 maxmemory-databases; u8 the policy; u32 the spared
 *   databases; the password's hash, in 64 hexadecimal digits
 *
 * The bytes of a missing value are zero. */
#include "server/state/local_values.h"

#include "admin/state/admin.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/cluster_settings.h"
#include "server/state/server.h"

#include <string.h>

enum { HAS_PASSWORD = 1, HAS_POLICY = 2, HAS_DATABASES = 4 };
enum { POLICY_AT = 1, SPARED_AT = 2, PASSWORD_AT = 6, ENCODED_SIZE = PASSWORD_AT + FL__SHA256_TEXT_SIZE };

void fl__local_values_publish(struct fl_server *server)
{
    const struct fl__local_values *own = &server->settings.local;
    char data[ENCODED_SIZE], *at = data;
    if (server->node == NULL)
        return;
    fl__put_number(&at,
                   (own->has_password ? HAS_PASSWORD : 0u) | (own->has_policy ? HAS_POLICY : 0u) |
                       (own->has_databases ? HAS_DATABASES : 0u),
                   1);
    fl__put_number(&at, own->policy, 1);
    fl__put_number(&at, own->spared, 4);
    memcpy(at, own->password, sizeof own->password);
    fl__admin_set_local_values(fl__admin_of(server->node), (struct fl__bytes){data, sizeof data});
}

/* False: the bytes are too few, or have a value that this version does not know. */
static bool decode(struct fl__bytes data, struct fl__local_values *out)
{
    *out = (struct fl__local_values){0};
    if (data.size < ENCODED_SIZE)
        return false;
    out->has_password = data.data[0] & HAS_PASSWORD;
    out->has_policy = data.data[0] & HAS_POLICY;
    out->has_databases = data.data[0] & HAS_DATABASES;
    out->policy = out->has_policy ? (uint32_t)fl__load_number(data.data + POLICY_AT, 1) : 0;
    out->spared = out->has_databases ? (uint32_t)fl__load_number(data.data + SPARED_AT, 4) : 0;
    if (out->has_password)
        memcpy(out->password, data.data + PASSWORD_AT, sizeof out->password);
    const struct fl__bytes hash = {out->password, sizeof out->password};
    return (!out->has_password || fl__sha256_is_text(hash)) &&
           fl__cluster_settings_has_value(FL__MAXMEMORY_POLICY, out->policy) &&
           fl__cluster_settings_has_value(FL__MAXMEMORY_DATABASES, out->spared);
}

bool fl__local_values_of(const struct fl_server *server, fl_id member, struct fl__local_values *out)
{
    return server->node != NULL && decode(fl__admin_local_values(fl__admin_of(server->node), member), out);
}

static bool has_value(const struct fl__local_values *values, enum fl__local_value kind)
{
    return kind == FL__LOCAL_PASSWORD ? values->has_password : values->has_policy || values->has_databases;
}

static bool are_equal(const struct fl__local_values *a, const struct fl__local_values *b,
                      enum fl__local_value kind)
{
    if (kind == FL__LOCAL_PASSWORD)
        return a->has_password == b->has_password && fl__sha256_text_equal(a->password, b->password);
    const bool has_same_policy = a->has_policy == b->has_policy && a->policy == b->policy;
    const bool has_same_databases = a->has_databases == b->has_databases && a->spared == b->spared;
    return has_same_policy && has_same_databases;
}

bool fl__local_values_find_majority(const struct fl_server *server, const struct fl_node_status *status,
                                    enum fl__local_value kind, struct fl__local_values *out)
{
    struct fl__local_values values[FL_MEMBERS_MAX];
    fl_id members[FL_MEMBERS_MAX], alike[FL_MEMBERS_MAX];
    uint32_t count = 0;
    for (const struct fl_node_peer *peer = status->peers; peer < status->peers + status->peer_count; peer++) {
        /* A silent member may have other values by now. */
        const bool votes = !peer->is_silent && fl__local_values_of(server, peer->member.id, &values[count]) &&
                           has_value(&values[count], kind);
        if (votes)
            members[count++] = peer->member.id;
    }
    for (uint32_t candidate = 0; candidate < count; candidate++) {
        uint32_t alike_count = 0;
        for (uint32_t k = candidate; k < count; k++) {
            if (are_equal(&values[candidate], &values[k], kind))
                alike[alike_count++] = members[k];
        }
        if (fl__admin_is_majority(fl__admin_of(server->node), alike, alike_count)) {
            *out = values[candidate];
            return true;
        }
    }
    return false;
}

bool fl__local_values_may_propose(const struct fl_server *server, struct fl_node_status *status)
{
    if (server->node == NULL || server->stopping || server->options.node.is_witness ||
        fl__server_obstacle(server) != FL_OK)
        return false;
    fl_node_status(server->node, status);
    return status->level >= FL__AGREEMENT_LEVEL && status->has_leader && status->ready && !status->is_leaving;
}

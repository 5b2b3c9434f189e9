/* client_certificate.c - what the TLS certificate of a client says: which ACL user it names, and whose it is.
 *
 * The engine has verified the certificate. The answers are valid from the client's first bytes on, also in a
 * resumed session. */
#include "server/connection/client_certificate.h"

#include <fairlead/backup.h>

#include "server/connection/client.h"
#include "server/state/server.h"

#include <stdio.h>

static bool read_user(const struct fl__client *client, struct fl_io_user *out)
{
    struct fl_io *network = client->server->network;
    return network->vtable->identify_user != NULL &&
           network->vtable->identify_user(network, client->stream, out);
}

bool fl__certificate_is_for(const struct fl_server *server, const uint8_t cluster_id[16])
{
    return server->node != NULL && fl_node_accepts_cluster(server->node, cluster_id);
}

bool fl__certificate_names_user(const struct fl__client *client, struct fl_io_user *out)
{
    if (!read_user(client, out))
        return false;
    if (out->is_common_name)
        return client->server->options.has_common_name_users;
    if (!fl__certificate_is_for(client->server, out->cluster_id))
        out->name[0] = '\0';
    return true;
}

bool fl__certificate_is_foreign(const struct fl__client *client)
{
    struct fl_io_user user;
    return read_user(client, &user) && user.name[0] != '\0' && !user.is_common_name &&
           !fl__certificate_is_for(client->server, user.cluster_id);
}

bool fl__certificate_describe(const struct fl__client *client, char *out, size_t out_size)
{
    struct fl_io *network = client->server->network;
    struct fl_io_identity identity;
    struct fl_io_user user;
    if (read_user(client, &user))
        return snprintf(out, out_size, "%s%s", user.is_common_name ? "CN=" : "user/", user.name) > 0;
    if (network->vtable->identify == NULL || !network->vtable->identify(network, client->stream, &identity))
        return false;
    return snprintf(out, out_size, "%s/%s", identity.is_member ? "member" : "client", identity.name) > 0;
}

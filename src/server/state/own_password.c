/* own_password.c - hashes of this node's own password: see own_password.h. */
#include "server/state/own_password.h"

#include "keyspace/acl/acl.h"
#include "server/state/server.h"

#include <string.h>

bool fl__own_password_hash(const struct fl_server *server, char out[FL__SHA256_TEXT_SIZE])
{
    fl__sha256_text((struct fl__bytes){server->settings.password, server->settings.password_size}, out);
    return server->settings.password_size > 0;
}

static uint64_t leader_pass(const struct fl_server *server, const struct fl_node_status *status)
{
    for (uint32_t k = 0; status->has_leader && k < status->peer_count; k++) {
        if (status->peers[k].member.id == status->leader)
            return status->peers[k].self ? server->options.node.pass : status->peers[k].pass;
    }
    return 0;
}

void fl__own_password_tag(const struct fl_server *server, const struct fl_node_status *status,
                          char out[FL__PASSWORD_TAG_SIZE])
{
    char keyed[sizeof(uint64_t) + FL__SHA256_TEXT_SIZE], hash[FL__SHA256_TEXT_SIZE];
    const uint64_t pass = leader_pass(server, status);
    memset(out, 0, FL__PASSWORD_TAG_SIZE);
    if (pass == 0 || !server->users->plain->has_file_password)
        return;
    for (size_t k = 0; k < sizeof pass; k++)
        keyed[k] = (char)(pass >> 8 * k);
    (void)fl__own_password_hash(server, keyed + sizeof pass);
    fl__sha256_text((struct fl__bytes){keyed, sizeof keyed}, hash);
    memcpy(out, hash, FL__PASSWORD_TAG_SIZE - 1);
}

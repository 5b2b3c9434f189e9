/* password_status.c - the passwords of the default user in a node's status: see password_status.h. */
#include "server/monitor/password_status.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/file_passwords.h"
#include "keyspace/store/rights.h"
#include "server/monitor/status.h"
#include "server/state/server.h"

#include <string.h>

#define TAG_SIZE 16

static uint64_t leader_pass(const struct fl_server *server, const struct fl_node_status *status)
{
    for (uint32_t k = 0; status->has_leader && k < status->peer_count; k++) {
        if (status->peers[k].member.id == status->leader)
            return status->peers[k].self ? server->options.node.pass : status->peers[k].pass;
    }
    return 0;
}

static void write_tag(uint64_t pass, const char *hash, char out[TAG_SIZE])
{
    char keyed[sizeof pass + FL__SHA256_TEXT_SIZE], tag[FL__SHA256_TEXT_SIZE];
    for (size_t k = 0; k < sizeof pass; k++)
        keyed[k] = (char)(pass >> 8 * k);
    memcpy(keyed + sizeof pass, hash, FL__SHA256_TEXT_SIZE);
    fl__sha256_text((struct fl__bytes){keyed, sizeof keyed}, tag);
    memcpy(out, tag, TAG_SIZE);
}

void fl__password_status_fill(const struct fl_server *server, struct fl__overview *out)
{
    const struct fl__user *user = server->users->plain;
    const uint64_t pass = leader_pass(server, &out->common.node);
    struct fl__own_file own = fl__store_own_file(server->task.store);
    struct fl__text_list valid;
    struct fl__bytes hash;
    char mark;
    memset(&out->passwords, 0, sizeof out->passwords);
    out->has_file_password = own.hash != NULL ? fl__user_admits(user, own.hash) : fl__user_is_open(user);
    out->passwords.has_file = own.hash != NULL;
    out->passwords.is_file_refused = own.hash != NULL && !fl__user_admits(user, own.hash);
    if (pass == 0)
        return;
    write_tag(pass, server->settings.local.password, out->passwords.own_tag);
    if (fl__user_list_passwords(user, &own, &valid))
        out->passwords.count = valid.count;
    own.now_s = INT64_MAX;
    char *tag = out->passwords.tags, *end = tag + sizeof out->passwords.tags - 1;
    for (size_t at = 0; tag < end && fl__text_list_next(&valid, &at, &mark, &hash); tag += 1 + TAG_SIZE) {
        tag[0] = fl__user_accepts(user, &own, hash.data) &&
                         fl__user_standing(user, hash.data) != FL__PASSWORD_IS_LEAVING
                     ? '+'
                     : '-';
        write_tag(pass, hash.data, tag + 1);
    }
    fl__text_list_release(&valid);
}

/* own_setuser.c - an ACL SETUSER that the node itself proposes: see own_setuser.h. */
#include "server/admin/own_setuser.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/entry/payload.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/replica/dispatch.h"
#include "server/state/server.h"

#include <string.h>

static bool may_run(const struct fl__user *user, const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__command *command = fl__command_find(&fl__commands, args, arg_count, NULL);
    uint32_t arg;
    return fl__user_check(user, &fl__commands, command, args, arg_count, &arg) == FL__ALLOWED;
}

static const struct fl__user *find_sender(const struct fl__users *users, const struct fl__bytes *args,
                                          uint32_t arg_count)
{
    if (may_run(users->plain, args, arg_count))
        return users->plain;
    for (uint32_t k = 0; k < users->count; k++)
        if (may_run(users->list[k], args, arg_count))
            return users->list[k];
    return NULL;
}

const char *fl__own_setuser_propose(struct fl_server *server, const struct fl__audit_origin *origin,
                                    const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__user *user = find_sender(server->users, args, arg_count);
    if (user == NULL)
        return "no user of the cluster may run ACL SETUSER";
    const struct fl__sender sender = {.name = user->name, .born = user->born};
    const size_t head_size = fl__payload_sender_size(&sender);
    struct fl__pending *p = fl__pending_take(server);
    if (p == NULL)
        return FL__ACL_NO_MEMORY;
    memset(p, 0, offsetof(struct fl__pending, room));
    server->clients.pending_count++;
    p->request.owner = p;
    p->server = server;
    p->kind = FL__PENDING_WRITE;
    p->protocol = 2;
    if (fl__pending_reserve(p, head_size + fl__payload_command_size(args, arg_count)))
        p->audit = fl__audit_begin_own(server, origin, args, arg_count);
    if (p->audit == NULL) {
        fl__pending_recycle(p);
        return FL__ACL_NO_MEMORY;
    }
    fl__payload_sender_write(p->data, &sender);
    fl__payload_command_write(p->data + head_size, args, arg_count);
    fl__dispatch_propose(p, p->data, p->size);
    return NULL;
}

/* password_reset.c - sets a user's password for whoever owns this node's files: see decision 069.
 *
 * The change is an ordinary ACL SETUSER in the log. Each node checks the rights of an entry's sender, so the
 * entry is sent in the name of a user who may change users. There always is one: ACL SETUSER and DELUSER
 * refuse to remove the last. A read barrier comes first, so that this node knows the current users. */
#include "server/admin/password_reset.h"

#include "base/sha256.h"
#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/acl/acl_parse.h"
#include "keyspace/entry/payload.h"
#include "server/connection/audit.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/pending.h"
#include "server/replica/dispatch.h"
#include "server/replica/read.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 10

struct fl__password_reset {
    uint64_t barrier; /* The read barrier that the request waits for; 0: there is no request. */
    fl_time_us since;
    bool is_proposed;
};

struct fl__password_reset *fl__password_reset_create(void)
{
    return calloc(1, sizeof(struct fl__password_reset));
}

void fl_server_hash_password(const char *password, char out[FL_PASSWORD_HASH_SIZE])
{
    _Static_assert(FL_PASSWORD_HASH_SIZE == FL__SHA256_TEXT_SIZE, "it is the hash of ACL SETUSER");
    fl__sha256_text(fl__bytes_of(password), out);
}

static void answer(struct fl_server *server, enum fl_password_reset_result result, const char *why)
{
    struct fl_password_reset *reset = server->options.password_reset;
    reset->answer = (struct fl_password_reset_answer){.result = (uint8_t)result};
    (void)snprintf(reset->answer.why, sizeof reset->answer.why, "%s", why);
    *server->resetting = (struct fl__password_reset){0};
    __atomic_store_n(&reset->is_asked, false, __ATOMIC_RELEASE);
}

static struct fl__bytes name_of(const struct fl_password_reset_request *request)
{
    return (struct fl__bytes){request->user, strnlen(request->user, sizeof request->user)};
}

static bool may_run(const struct fl__user *user, const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__command *command = fl__command_find(&fl__commands, args, arg_count, NULL);
    uint32_t arg;
    return fl__user_check(user, &fl__commands, command, args, arg_count, &arg) == FL__ALLOWED;
}

static enum fl_password_reset_result result_for(const struct fl__user *user)
{
    if (user == NULL || !user->is_on)
        return FL_PASSWORD_RESET_IS_OFF;
    return user->is_free ? FL_PASSWORD_RESET_DONE : FL_PASSWORD_RESET_IS_LIMITED;
}

static void on_outcome(struct fl_server *server, enum fl__audit_outcome outcome, const char *why)
{
    const struct fl__bytes name = name_of(&server->options.password_reset->request);
    if (outcome == FL__AUDIT_DONE)
        answer(server, result_for(fl__users_find(server->users, name)), "");
    else
        answer(server, outcome == FL__AUDIT_REFUSED ? FL_PASSWORD_RESET_REFUSED : FL_PASSWORD_RESET_UNKNOWN,
               why);
}

/* An entry that no client waits for. False: no memory, and nothing was proposed. */
static bool propose(struct fl_server *server, const struct fl__user *user, const struct fl__bytes *args,
                    uint32_t arg_count)
{
    const struct fl__sender sender = {.name = user->name, .born = user->born};
    const size_t head_size = fl__payload_sender_size(&sender);
    struct fl__pending *p = fl__pending_take(server);
    if (p == NULL)
        return false;
    memset(p, 0, offsetof(struct fl__pending, room));
    server->clients.pending_count++;
    p->request.owner = p;
    p->server = server;
    p->kind = FL__PENDING_WRITE;
    p->protocol = 2;
    if (fl__pending_reserve(p, head_size + fl__payload_command_size(args, arg_count)))
        p->audit = fl__audit_begin_own(server, "fairlead reset-password", args, arg_count, on_outcome);
    if (p->audit == NULL) {
        fl__pending_recycle(p);
        return false;
    }
    fl__payload_sender_write(p->data, &sender);
    fl__payload_command_write(p->data + head_size, args, arg_count);
    server->resetting->is_proposed = true;
    fl__dispatch_propose(p, p->data, p->size);
    return true;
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

static bool is_valid(const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__text_list rules;
    if (args[2].size == 0 || !fl__acl_prepare(&fl__commands, args, arg_count, &rules, NULL))
        return false;
    fl__text_list_release(&rules);
    return true;
}

static void begin(struct fl_server *server, const struct fl_password_reset_request *request)
{
    static const char *const all_rights[] = {"on", "clearselectors", "~*", "&*", "+@all"};
    char rule[1 + FL_PASSWORD_HASH_SIZE] = "#";
    struct fl__bytes args[WORDS_MAX] = {fl__bytes_of("ACL"),
                                        fl__bytes_of("SETUSER"),
                                        name_of(request),
                                        fl__bytes_of("resetpass"),
                                        {rule, sizeof rule}};
    uint32_t count = 5;
    memcpy(rule + 1, request->hash, sizeof request->hash);
    for (size_t k = 0; request->gives_all_rights && k < sizeof all_rights / sizeof *all_rights; k++)
        args[count++] = fl__bytes_of(all_rights[k]);
    const struct fl__user *sender = find_sender(server->users, args, count);
    if (!fl__login_may_change(server))
        answer(
            server, FL_PASSWORD_RESET_REFUSED,
            "the cluster has no users before its upgrade is complete; each node's --password-file applies");
    else if (!is_valid(args, count))
        answer(server, FL_PASSWORD_RESET_REFUSED, "the user name or the password hash is invalid");
    else if (!request->gives_all_rights && fl__users_find(server->users, args[2]) == NULL)
        answer(server, FL_PASSWORD_RESET_NO_USER, "");
    else if (sender == NULL)
        answer(server, FL_PASSWORD_RESET_REFUSED, "no user of the cluster may run ACL SETUSER");
    else if (!propose(server, sender, args, count))
        answer(server, FL_PASSWORD_RESET_REFUSED, "memory could not be allocated");
}

static const char *why_unavailable(const struct fl_server *server)
{
    struct fl_node_status status;
    if (server->stopping)
        return "it is stopping";
    if (fl__server_obstacle(server) == FL_EDAMAGED)
        return "it is out of service; its log has the reason";
    if (server->node == NULL)
        return "it is still starting";
    fl_node_status(server->node, &status);
    return status.has_leader ? "it has not caught up with its leader in time" : "it knows no leader";
}

void fl__password_reset_round(struct fl_server *server)
{
    struct fl_password_reset *reset = server->options.password_reset;
    struct fl__password_reset *resetting = server->resetting;
    if (reset == NULL || resetting->is_proposed || !__atomic_load_n(&reset->is_asked, __ATOMIC_ACQUIRE))
        return;
    if (resetting->barrier == 0)
        resetting->since = server->now;
    if (server->stopping || fl__server_obstacle(server) != FL_OK ||
        server->now - resetting->since >= server->options.node.request_timeout_us)
        answer(server, FL_PASSWORD_RESET_UNAVAILABLE, why_unavailable(server));
    else if (resetting->barrier == 0 ||
             (server->reads->barrier.passed < resetting->barrier && !server->reads->barrier.is_open))
        resetting->barrier = fl__barrier_ask(server);
    else if (server->reads->barrier.passed >= resetting->barrier && !fl__users_are_changing(server))
        begin(server, &reset->request);
}

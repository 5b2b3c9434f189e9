/* password_reset.c - sets a user's password for whoever owns this node's files: see
 * docs/design/server.md#password-reset.
 *
 * The change is an ordinary ACL SETUSER in the log. A read barrier comes first, so that this node knows the
 * current users. */
#include "server/admin/password_reset.h"

#include "base/sha256.h"
#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_parse.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/entry/command.h"
#include "server/admin/own_setuser.h"
#include "server/connection/login.h"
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

static void propose(struct fl_server *server, const struct fl__bytes *args, uint32_t arg_count)
{
    static const struct fl__audit_origin origin = {
        .name = "fairlead reset-password", .is_warning = true, .listener = on_outcome};
    struct fl__bytes words[WORDS_MAX + 2] = {args[0], args[1], args[2]};
    struct fl__text_list rules;
    const char *why = FL__ACL_NO_MEMORY;
    uint32_t count = 3;
    char mark;
    server->resetting->is_proposed = true;
    if (fl__login_prepare_rules(server, args, arg_count, &rules, NULL)) {
        for (size_t at = 0; fl__text_list_next(&rules, &at, &mark, &words[count]);)
            count++;
        why = fl__own_setuser_propose(server, &origin, words, count);
        fl__text_list_release(&rules);
    }
    if (why != NULL)
        answer(server, FL_PASSWORD_RESET_REFUSED, why);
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
    if (!is_valid(args, count))
        answer(server, FL_PASSWORD_RESET_REFUSED, "the user name or the password hash is invalid");
    else if (!request->gives_all_rights && fl__users_find(server->users, args[2]) == NULL)
        answer(server, FL_PASSWORD_RESET_NO_USER, "");
    else
        propose(server, args, count);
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
    if (server->options.node.is_witness) {
        answer(server, FL_PASSWORD_RESET_REFUSED,
               "this node is a witness, which knows no users; name the directory of a data node");
        return;
    }
    if (resetting->barrier == 0)
        resetting->since = server->now;
    if (server->stopping || fl__server_obstacle(server) != FL_OK ||
        server->now - resetting->since >= fl__server_request_timeout(server))
        answer(server, FL_PASSWORD_RESET_UNAVAILABLE, why_unavailable(server));
    else if (resetting->barrier == 0 ||
             (server->reads->barrier.passed < resetting->barrier && !server->reads->barrier.is_open))
        resetting->barrier = fl__barrier_ask(server);
    else if (server->reads->barrier.passed >= resetting->barrier && !fl__users_are_changing(server))
        begin(server, &reset->request);
}

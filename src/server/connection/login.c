/* login.c - which ACL user a client is, and what that user may do: see login.h.
 *
 * A call that was allowed when it came may still be refused where it is decided, if its user has lost the
 * right in between. The users themselves are in src/keyspace/acl/acl.h. */
#include "server/connection/login.h"

#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_absent.h"
#include "keyspace/acl/acl_parse.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/entry/command_level.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/database.h"
#include "keyspace/store/rights.h"
#include "server/connection/client.h"
#include "server/connection/client_certificate.h"
#include "server/connection/file_login.h"
#include "server/state/server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

static const struct fl__users *present_users(const struct fl_server *server)
{
    const struct fl__users *users = server->logins->log_users;
    return users != NULL ? users : server->users;
}

static const struct fl__user *default_user(const struct fl_server *server)
{
    return present_users(server)->plain;
}

/* ------------------------------------------------------------------------------------------------ members */

void fl__login_pass_text(uint64_t pass, char out[FL__USER_PASS_SIZE])
{
    snprintf(out, FL__USER_PASS_SIZE, "%016" PRIx64, pass);
}

/* Rules up to a NULL. */
static struct fl__user *make_own(const char *name, const char *const *rules)
{
    struct fl__user *user = fl__user_create(fl__bytes_of(name), 1);
    bool is_made = user != NULL;
    for (; is_made && *rules != NULL; rules++)
        is_made = fl__user_set(user, fl__bytes_of(*rules)) == NULL;
    if (!is_made) {
        fl__user_destroy(user);
        return NULL;
    }
    fl__user_finish(user, &fl__commands);
    return user;
}

static struct fl__user *make_member(uint64_t pass)
{
    char password[1 + FL__USER_PASS_SIZE] = ">";
    const char *const rules[] = {"on", password, "+fairlead|view", "+fairlead|history", "+client|setname",
                                 NULL};
    fl__login_pass_text(pass, password + 1);
    return make_own(FL__USER_MEMBER, rules);
}

/* Who shows a member's certificate while the default user is off: may look after the cluster. It could do so
 * as a member, too. */
static struct fl__user *make_holder(void)
{
    static const char *const rules[] = {"on", "+fairlead", "+config|set", "+client|setname", NULL};
    return make_own("a member's certificate", rules);
}

struct fl__login_state *fl__login_state_create(uint64_t pass)
{
    struct fl__login_state *logins = calloc(1, sizeof *logins);
    if (logins == NULL)
        return NULL;
    logins->member = pass != 0 ? make_member(pass) : NULL;
    logins->holder = make_holder();
    if (logins->holder != NULL && (logins->member != NULL || pass == 0))
        return logins;
    fl__login_state_destroy(logins);
    return NULL;
}

void fl__login_state_destroy(struct fl__login_state *logins)
{
    if (logins == NULL)
        return;
    fl__user_destroy(logins->member);
    fl__user_destroy(logins->holder);
    free(logins);
}

bool fl__login_is_member(const struct fl_server *server, struct fl__bytes name)
{
    return server->logins->member != NULL && fl__bytes_equal(name, server->logins->member->name);
}

static const struct fl__user *user_named(const struct fl_server *server, struct fl__bytes name)
{
    return fl__login_is_member(server, name) ? server->logins->member
                                             : fl__users_find(present_users(server), name);
}

/* ----------------------------------------------------------------------------------------------- a client */

static const struct fl__user *find_user(const struct fl__users *users, const struct fl__login *login)
{
    const struct fl__user *user = fl__users_of(users, &login->sender);
    return user != NULL && !user->is_on && login->proof.is_certificate_user ? NULL : user;
}

const struct fl__user *fl__login_of(struct fl__client *client)
{
    struct fl__login *login = &client->login;
    if (login->own != NULL)
        return login->own;
    if (client->server->logins->log_users != NULL)
        return find_user(client->server->logins->log_users, login);
    const struct fl__users *users = client->server->users;
    if (login->changes != users->changes) {
        login->user = find_user(users, login);
        login->changes = users->changes;
    }
    return login->user;
}

struct fl__bytes fl__login_name(const struct fl__client *client)
{
    const struct fl__sender *sender = &client->login.sender;
    if (client->login.own != NULL)
        return client->login.own->name;
    return sender->born == 0 ? fl__bytes_of(FL__ACL_DEFAULT) : sender->name;
}

/* --------------------------------------------------------------------------------------------- logging in */

bool fl__login_has_password(const struct fl_server *server)
{
    const struct fl__own_file own = fl__file_login_own(server);
    return fl__user_asks_for_password(default_user(server), &own);
}

static bool needs_login(const struct fl_server *server)
{
    return fl__login_has_password(server) || !default_user(server)->is_on;
}

static struct fl__proof make_proof(struct fl__bytes password)
{
    struct fl__proof proof = {.has_password = true};
    fl__sha256_text(password, proof.hash);
    return proof;
}

/* `hash` is NULL if no password was shown. */
static bool takes_password(const struct fl_server *server, const struct fl__user *user, const char *hash)
{
    const struct fl__own_file own = fl__file_login_own(server);
    if (!fl__user_asks_for_password(user, &own))
        return true;
    if (hash == NULL)
        return false;
    /* The node may have missed a change of the password, and its operator needs its status. */
    const bool is_own = server->logins->admits_own_file && user == default_user(server) && own.hash != NULL &&
                        fl__sha256_text_equal(hash, own.hash) && fl__user_admits(user, hash);
    return is_own || fl__user_accepts(user, &own, hash);
}

static bool fits(const struct fl_server *server, const struct fl__user *user, const struct fl__proof *proof)
{
    return user != NULL && user->is_on && !proof->is_revoked &&
           takes_password(server, user, proof->has_password ? proof->hash : NULL);
}

bool fl__login_fits(const struct fl_server *server, struct fl__bytes name, struct fl__bytes password)
{
    const struct fl__proof proof = make_proof(password);
    return fits(server, user_named(server, name), &proof);
}

bool fl__login_admits_joiner(const struct fl_server *server, const char *hash)
{
    return takes_password(server, default_user(server), hash);
}

/* A certificate of this cluster stands for the password of the default user: its key is worth as much. If
 * that user is off, members can still look after the cluster. */
static bool accept_certificate(struct fl__client *client)
{
    const struct fl_server *server = client->server;
    const struct fl_io_vtable *network = server->network->vtable;
    struct fl_io_identity shown;
    if (network->identify == NULL || !network->identify(server->network, client->stream, &shown) ||
        shown.name[0] == '\0' || !fl__certificate_is_for(server, shown.cluster_id))
        return false;
    if (default_user(server)->is_on)
        return true;
    client->login.own = shown.is_member ? server->logins->holder : NULL;
    return shown.is_member;
}

static bool accept_certificate_user(struct fl__client *client, const char *name)
{
    struct fl__login *login = &client->login;
    const struct fl__user *user = fl__users_find(present_users(client->server), fl__bytes_of(name));
    if (name[0] == '\0' || user == NULL || !user->is_on || login->proof.is_revoked)
        return false;
    if (login->sender.name.data == NULL) {
        const char *copy = strdup(name);
        if (copy == NULL)
            return false;
        login->sender.name = fl__bytes_of(copy);
    }
    login->sender.born = user->born;
    login->proof.is_certificate_user = true;
    return true;
}

void fl__login_mark_sender(struct fl__client *client)
{
    struct fl__login *login = &client->login;
    if (login->proof.is_certificate_user)
        login->sender.born |= FL__SENDER_WHILE_ON;
}

void fl__login_check_proof(struct fl__client *client)
{
    const struct fl_server *server = client->server;
    struct fl__login *login = &client->login;
    struct fl_io_user named;
    login->own = NULL;
    login->changes = 0;
    if (login->proof.has_password) {
        const struct fl__user *user = user_named(server, login->sender.name);
        client->authenticated = fits(server, user, &login->proof);
        login->sender.born = user != NULL ? user->born : login->sender.born;
        login->own = user == server->logins->member ? user : NULL;
    } else if (fl__certificate_names_user(client, &named)) {
        client->authenticated = accept_certificate_user(client, named.name);
    } else {
        client->authenticated =
            fits(server, default_user(server), &login->proof) || accept_certificate(client);
    }
    client->parser.restricted &= !client->authenticated;
}

bool fl__login_still_fits(struct fl__client *client)
{
    if (client->login.admitted_changes == client->server->users->changes)
        return true;
    fl__login_check_proof(client);
    return client->authenticated;
}

void fl__login_log_out(struct fl__client *client)
{
    struct fl__login *login = &client->login;
    free((char *)(uintptr_t)login->sender.name.data);
    login->sender = (struct fl__sender){.database = login->sender.database};
    login->proof = (struct fl__proof){0};
    login->user = login->own = NULL;
    login->changes = 0;
    login->too_long_call = 0;
    login->is_confirmed = false;
}

int fl__login_log_in(struct fl__client *client, struct fl__bytes name, struct fl__bytes password)
{
    const struct fl__proof proof = make_proof(password);
    if (!fits(client->server, user_named(client->server, name), &proof))
        return FL_EREFUSED;
    char *copy = malloc(name.size + 1);
    if (copy == NULL)
        return FL_ENOMEM;
    if (name.size > 0)
        memcpy(copy, name.data, name.size);
    fl__login_log_out(client);
    client->login.sender.name = (struct fl__bytes){copy, name.size};
    client->login.proof = proof;
    fl__login_check_proof(client);
    return FL_OK;
}

static struct fl__own_file find_own_file(const void *server)
{
    return fl__file_login_own(server);
}

void fl__login_use_store(struct fl_server *server)
{
    fl__store_set_own_file(server->store, find_own_file, server);
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next)
        fl__container(link, struct fl__client, all)->login.changes = 0;
}

/* ------------------------------------------------------------------------------------------------- rights */

bool fl__users_are_changing(const struct fl_server *server)
{
    return server->task.held == FL__HELD_BEGUN && server->users->changes != server->logins->users_seen;
}

bool fl__login_default_may(const struct fl_server *server, const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__command *command = fl__command_find(&fl__commands, args, arg_count, NULL);
    uint32_t arg;
    return command != NULL &&
           fl__user_check(default_user(server), &fl__commands, command, args, arg_count, &arg) == FL__ALLOWED;
}

bool fl__login_all_may_look(const struct fl_server *server)
{
    const struct fl__bytes look[] = {fl__bytes_of("fairlead"), fl__bytes_of("view")};
    return !fl__users_are_changing(server) && !needs_login(server) && fl__login_default_may(server, look, 2);
}

bool fl__login_is_changed_by(const struct fl__command *command)
{
    return command->marks & FL__CHANGES_USERS;
}

bool fl__login_prepare_rules(struct fl_server *server, const struct fl__bytes *args, uint32_t arg_count,
                             struct fl__text_list *out, struct fl__reply *error)
{
    if (!fl__acl_prepare(&fl__commands, args, arg_count, out, error))
        return false;
    if (fl__file_login_mark_rules(server, args[2], out))
        return true;
    fl__reply_error(error, "ERR " FL__ACL_NO_MEMORY);
    fl__text_list_release(out);
    return false;
}

static uint64_t hash_call(const struct fl__client *client, const struct fl__bytes *args, uint32_t arg_count)
{
    uint64_t hash = present_users(client->server)->changes;
    for (uint32_t k = 0; k < arg_count; k++)
        hash = XXH3_64bits_withSeed(args[k].data, args[k].size, hash);
    return hash | 1;
}

/* A refused call is judged several times, and a check that reaches its limit takes half a second. */
enum fl__denied fl__login_judge(struct fl__client *client, const struct fl__command *command,
                                const struct fl__bytes *args, uint32_t arg_count, uint32_t *arg)
{
    const struct fl__user *user = fl__login_of(client);
    uint64_t *too_long_call = &client->login.too_long_call;
    *arg = 0;
    if (user == NULL)
        return FL__DENIED_COMMAND;
    if (*too_long_call != 0 && *too_long_call == hash_call(client, args, arg_count))
        return FL__DENIED_LIMIT;
    const enum fl__denied denied = fl__user_check(user, &fl__commands, command, args, arg_count, arg);
    *too_long_call = denied == FL__DENIED_LIMIT ? hash_call(client, args, arg_count) : 0;
    return denied;
}

bool fl__login_allows(struct fl__client *client, const struct fl__command *command,
                      const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__user *user = fl__login_of(client);
    uint32_t arg;
    return user != NULL &&
           (user->is_free || fl__login_judge(client, command, args, arg_count, &arg) == FL__ALLOWED);
}

bool fl__login_permits(struct fl__client *client, const struct fl__command *command,
                       const struct fl__bytes *args, uint32_t arg_count, bool is_queued,
                       struct fl__reply *reply)
{
    const struct fl__user *user = fl__login_of(client);
    uint32_t arg;
    if (user == NULL) {
        fl__reply_error(reply, FL__ERROR_USER_DELETED);
        return false;
    }
    enum fl__denied denied = fl__login_judge(client, command, args, arg_count, &arg);
    if (denied != FL__ALLOWED)
        fl__denied_reply(denied, command, is_queued, reply);
    return denied == FL__ALLOWED;
}

/* password_rotation.c - what a server does when its password file changes: see password_rotation.h. */
#include "server/admin/password_rotation.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/rights.h"
#include "server/admin/own_setuser.h"
#include "server/connection/file_login.h"
#include "server/connection/login.h"
#include "server/state/own_password.h"
#include "server/state/server.h"

#include <string.h>

#define WRITING_US 60000000u /* So long a file may take to get the rest of its password. */
#define RETRY_US 200000u     /* After a failed proposal; it doubles up to the next. */
#define RETRY_MAX_US 10000000u

static int64_t overlap_s(const struct fl_server *server)
{
    return (int64_t)((server->options.password_overlap_us + 999999) / 1000000);
}

/* ------------------------------------------------------------------------------------ telling the cluster */

static void on_outcome(struct fl_server *server, enum fl__audit_outcome outcome, const char *why)
{
    struct fl__password_rotation *rotation = &server->logins->rotation;
    (void)why;
    rotation->is_proposed = false;
    if (rotation->is_outdated)
        return;
    if (outcome == FL__AUDIT_DONE)
        fl__text_list_release(&server->logins->rotation.unshared);
    rotation->retry_at = server->now + rotation->retry_us;
    rotation->retry_us = rotation->retry_us < RETRY_MAX_US / 2 ? 2 * rotation->retry_us : RETRY_MAX_US;
}

static void propose(struct fl_server *server)
{
    char rules[FL__FILE_RECORDS_MAX][1 + FL__FILE_RECORD_SIZE], mark;
    struct fl__bytes text, args[3 + FL__FILE_RECORDS_MAX] = {fl__bytes_of("ACL"), fl__bytes_of("SETUSER"),
                                                             fl__bytes_of(FL__ACL_DEFAULT)};
    uint32_t count = 0;
    for (size_t at = 0; fl__text_list_next(&server->logins->rotation.unshared, &at, &mark, &text); count++) {
        rules[count][0] = '#';
        memcpy(rules[count] + 1, text.data, text.size);
        args[3 + count] = (struct fl__bytes){rules[count], 1 + text.size};
    }
    server->logins->rotation.is_proposed = true;
    server->logins->rotation.is_outdated = false;
    const char *why = fl__own_setuser_propose(server, "the password file", args, 3 + count, on_outcome);
    if (why != NULL)
        on_outcome(server, FL__AUDIT_REFUSED, why);
}

static bool has_valid_record(const struct fl__text_list *records, int64_t now_s)
{
    struct fl__file_record record;
    struct fl__bytes text;
    char mark;
    for (size_t at = 0; fl__text_list_next(records, &at, &mark, &text);)
        if (fl__file_record_parse(text, &record) && fl__file_record_is_valid(&record, now_s))
            return true;
    return false;
}

static bool is_ready(const struct fl_server *server)
{
    struct fl_node_status status;
    if (server->node == NULL || server->stopping || fl__server_obstacle(server) != FL_OK)
        return false;
    fl_node_status(server->node, &status);
    return status.has_leader && status.ready;
}

void fl__password_rotation_round(struct fl_server *server)
{
    struct fl__text_list *unshared = &server->logins->rotation.unshared;
    const int64_t now_s = fl__file_login_now_s(server);
    if (server->store != NULL)
        fl__store_set_file_clock(server->store, now_s);
    if (!server->logins->rotation.is_in_use && server->options.password_overlap_us > 0)
        server->logins->rotation.is_in_use = is_ready(server);
    if (unshared->count == 0 || server->logins->rotation.is_proposed || fl__users_are_changing(server))
        return;
    if (!server->users->plain->has_file_password) {
        fl__server_log(server, FL_LOG_WARN,
                       "the new password of the file has no effect: ACL SETUSER has removed the password "
                       "files from the user default. Change its passwords with ACL SETUSER");
        fl__text_list_release(unshared);
    } else if (!has_valid_record(unshared, now_s)) {
        fl__text_list_release(unshared);
    } else if (server->now >= server->logins->rotation.retry_at && is_ready(server) &&
               fl__server_has_level(server, FL__FILE_RULES_LEVEL)) {
        propose(server);
    }
}

/* ------------------------------------------------------------------------------------------------ changes */

/* The server has its new password already. */
static void record_change(struct fl_server *server, struct fl__file_record old)
{
    struct fl__file_record own = {.kind = FL__FILE_NEW,
                                  .until_s = fl__file_login_now_s(server) + overlap_s(server)};
    if (!fl__own_password_hash(server, own.hash))
        return;
    struct fl__file_record known;
    if (fl__file_records_find(&server->users->plain->file_records, own.hash, &known) &&
        known.kind == FL__FILE_REVOKED)
        fl__server_log(
            server, FL_LOG_WARN,
            "the file has a password that was revoked, and no node accepts it. Put another one there, or add it again with ACL SETUSER default");
    if (!fl__file_records_put(&server->logins->rotation.unshared, old) ||
        !fl__file_records_put(&server->logins->rotation.unshared, own))
        fl__server_log(server, FL_LOG_ERROR, "cannot keep the old password valid: out of memory");
    server->logins->rotation.is_outdated = true;
    server->logins->rotation.retry_at = 0;
    server->logins->rotation.retry_us = RETRY_US;
}

/* Whether the server has read the file while it was being written, and so has the first part of `password`.
 * Such a part is easy to guess. */
static bool has_fragment(const struct fl_server *server, const char *password)
{
    return server->logins->rotation.changed_at != 0 &&
           server->now - server->logins->rotation.changed_at < WRITING_US &&
           server->settings.password_size < strlen(password) &&
           memcmp(password, server->settings.password, server->settings.password_size) == 0;
}

int fl_server_change_password(struct fl_server *server, const char *password, bool was_unfinished)
{
    const size_t size = strlen(password);
    if (size == 0 || size > FL__PASSWORD_SIZE_MAX)
        return FL_EINVAL;
    /* A file that was only touched, or read again, must not undo CONFIG SET requirepass. */
    char hash[FL__SHA256_TEXT_SIZE];
    fl__sha256_text(fl__bytes_of(password), hash);
    if (fl__sha256_text_equal(hash, server->logins->rotation.file_hash))
        return FL_OK;
    memcpy(server->logins->rotation.file_hash, hash, sizeof hash);
    if (size == server->settings.password_size && memcmp(password, server->settings.password, size) == 0)
        return FL_OK;
    server->now = server->io->vtable->now(server->io);
    const bool is_fragment = was_unfinished && has_fragment(server, password);
    struct fl__file_record old = {.kind = is_fragment ? FL__FILE_REVOKED : FL__FILE_OLD,
                                  .until_s = fl__file_login_now_s(server) + overlap_s(server)};
    const bool had_password = fl__own_password_hash(server, old.hash);
    fl__login_set_password(server, fl__bytes_of(password));
    server->logins->rotation.changed_at = server->now;
    if (!had_password || !server->logins->rotation.is_in_use) {
        fl__server_log(server, FL_LOG_INFO, "the password file has changed");
        return FL_OK;
    }
    if (server->users->plain->has_file_password)
        fl__server_log(server, FL_LOG_INFO,
                       "the password file has changed; the old password works for %lld s",
                       (long long)(old.kind == FL__FILE_OLD ? overlap_s(server) : 0));
    record_change(server, old);
    fl__password_rotation_round(server);
    return FL_OK;
}

void fl_server_recall_password(struct fl_server *server, const char hash[FL_PASSWORD_HASH_SIZE],
                               int64_t used_s)
{
    char own[FL__SHA256_TEXT_SIZE];
    const int64_t now_s = fl__file_login_now_s(server);
    struct fl__file_record old = {.kind = FL__FILE_OLD,
                                  .until_s = (used_s < now_s ? used_s : now_s) + overlap_s(server)};
    memcpy(old.hash, hash, sizeof old.hash);
    if (!fl__own_password_hash(server, own) || !fl__sha256_is_text((struct fl__bytes){hash, sizeof old.hash}))
        return;
    if (fl__sha256_text_equal(own, hash)) {
        server->logins->rotation.is_in_use = true;
        return;
    }
    fl__server_log(server, FL_LOG_INFO, "the password file has changed since this node last ran");
    record_change(server, old);
}

bool fl_server_settled_password(const struct fl_server *server, char out[FL_PASSWORD_HASH_SIZE])
{
    return fl__own_password_hash(server, out) && server->logins->rotation.is_in_use &&
           server->logins->rotation.unshared.count == 0;
}

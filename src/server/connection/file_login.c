/* file_login.c - the part of the password file in logins and in ACL SETUSER: see file_login.h. */
#include "server/connection/file_login.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/file_passwords.h"
#include "keyspace/entry/levels.h"
#include "server/state/server.h"

#include <string.h>

struct fl__own_file fl__file_login_own(const struct fl_server *server)
{
    const struct fl__local_values *own = &server->settings.local;
    return (struct fl__own_file){.hash = own->has_password ? own->password : NULL,
                                 .now_s = (int64_t)(server->io->vtable->wall_clock_us(server->io) / 1000000)};
}

bool fl__file_login_find_agreement(const struct fl_server *server, const struct fl_node_status *status,
                                   struct fl__file_rule *out)
{
    struct fl__local_values most;
    if (!fl__local_values_find_majority(server, status, FL__LOCAL_PASSWORD, &most))
        return false;
    *out = (struct fl__file_rule){.standing = FL__PASSWORD_IS_AGREED,
                                  .number = server->users->plain->password_changes};
    memcpy(out->hash, most.password, sizeof out->hash);
    return fl__user_takes_file_rule(server->users->plain, out);
}

bool fl__file_login_is_awaited(const struct fl_server *server, const char *hash)
{
    struct fl_node_status status;
    struct fl__file_rule rule;
    if (server->node == NULL)
        return false;
    fl_node_status(server->node, &status);
    return status.level >= FL__AGREEMENT_LEVEL && fl__file_login_find_agreement(server, &status, &rule) &&
           fl__sha256_text_equal(rule.hash, hash);
}

bool fl__file_login_may_lag(const struct fl_server *server, struct fl__bytes name, struct fl__bytes password)
{
    char hash[FL__SHA256_TEXT_SIZE];
    fl__sha256_text(password, hash);
    /* Members that have never had a file are not about to get one: that takes a restart. */
    const bool has_files =
        server->settings.local.has_password || fl__user_agreed(server->users->plain) != NULL;
    return has_files && server->options.password_overlap_us > 0 &&
           fl__user_admits(server->users->plain, hash) && fl__bytes_equal(name, server->users->plain->name);
}

static bool add_record(struct fl__text_list *rules, enum fl__file_kind kind, const char *hash)
{
    struct fl__file_record record = {.kind = kind};
    char text[1 + FL__FILE_RECORD_SIZE] = "#";
    memcpy(record.hash, hash, sizeof record.hash);
    return fl__text_list_add(rules, 0,
                             (struct fl__bytes){text, 1 + fl__file_record_print(&record, text + 1).size});
}

/* The records that precede the client's rules. None of them makes a password valid. */
static bool add_records(struct fl_server *server, struct fl__text_list *out)
{
    const struct fl__user *user = server->users->plain;
    const struct fl__own_file own = fl__file_login_own(server);
    char none[FL__SHA256_TEXT_SIZE];
    fl__sha256_text(fl__bytes_of(""), none);
    /* A holder of 0 only sets `tracks_files`, without which a new password would replace the files. */
    if (!fl__server_has_level(server, FL__AGREEMENT_LEVEL) && !add_record(out, FL__FILE_HELD, none))
        return false;
    /* The rules must be able to revoke a password that logs in here, although the log has not got it yet. */
    const bool is_ahead_of_log = own.hash != NULL && fl__user_accepts(user, &own, own.hash) &&
                                 fl__user_standing(user, own.hash) == FL__PASSWORD_IS_UNKNOWN;
    return !is_ahead_of_log || add_record(out, FL__FILE_NEW, own.hash);
}

bool fl__file_login_mark_rules(struct fl_server *server, struct fl__bytes name, struct fl__text_list *rules)
{
    struct fl__text_list marked = {0};
    struct fl__bytes rule;
    char mark;
    if (!fl__bytes_equal(name, fl__bytes_of(FL__ACL_DEFAULT)))
        return true;
    bool has_memory = add_records(server, &marked);
    for (size_t at = 0; has_memory && fl__text_list_next(rules, &at, &mark, &rule);)
        has_memory = fl__text_list_add(&marked, mark, rule);
    if (!has_memory) {
        fl__text_list_release(&marked);
        return false;
    }
    fl__text_list_release(rules);
    *rules = marked;
    return true;
}

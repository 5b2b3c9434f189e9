/* file_login.c - the passwords of password files that this node accepts: see file_login.h. */
#include "server/connection/file_login.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/entry/levels.h"
#include "server/connection/login.h"
#include "server/state/own_password.h"
#include "server/state/server.h"

#include <string.h>

int64_t fl__file_login_now_s(const struct fl_server *server)
{
    return (int64_t)(server->io->vtable->wall_clock_us(server->io) / 1000000);
}

bool fl__file_login_fits(const struct fl_server *server, const struct fl__user *user,
                         const struct fl__proof *proof)
{
    struct fl__file_record record;
    if (proof->was_open && user->passwords.count == 0)
        return true;
    if (!proof->has_password)
        return false;
    const int64_t now_s = fl__file_login_now_s(server);
    if (fl__file_records_find(&user->file_records, proof->hash, &record)) {
        if (record.kind == FL__FILE_REVOKED)
            return false;
        if (server->settings.password_size > 0 && fl__file_record_is_valid(&record, now_s))
            return true;
    }
    return proof->fits_file ||
           (fl__file_records_find(&server->logins->rotation.unshared, proof->hash, &record) &&
            fl__file_record_is_valid(&record, now_s));
}

bool fl__file_login_may_lag(const struct fl_server *server, struct fl__bytes name)
{
    return server->options.password_overlap_us > 0 && server->users->plain->has_file_password &&
           fl__bytes_equal(name, server->users->plain->name);
}

/* The marks say only what this node's file has. Whether the files still apply is decided in the log. */
bool fl__file_login_mark_rules(struct fl_server *server, struct fl__bytes name, struct fl__text_list *rules)
{
    struct fl__text_list marked = {0};
    struct fl__bytes rule;
    char own[FL__SHA256_TEXT_SIZE], text[1 + sizeof own + sizeof FL__RULE_KEEPS_FILE], mark;
    _Static_assert(sizeof FL__RULE_KEEPS_FILE == sizeof FL__RULE_OF_FILE, "either fits");
    if (!fl__bytes_equal(name, fl__bytes_of(FL__ACL_DEFAULT)) || !fl__own_password_hash(server, own) ||
        !fl__server_has_level(server, FL__FILE_RULES_LEVEL))
        return true;
    for (size_t at = 0; fl__text_list_next(rules, &at, &mark, &rule);) {
        const bool adds = rule.size == 1 + sizeof own && rule.data[0] == '#';
        const bool removes_own =
            rule.size == 1 + sizeof own && rule.data[0] == '!' && fl__sha256_text_equal(rule.data + 1, own);
        if (adds || removes_own) {
            memcpy(text, rule.data, rule.size);
            memcpy(text + rule.size, adds ? FL__RULE_KEEPS_FILE : FL__RULE_OF_FILE, sizeof FL__RULE_OF_FILE);
            rule = fl__bytes_of(text);
        }
        if (!fl__text_list_add(&marked, mark, rule)) {
            fl__text_list_release(&marked);
            return false;
        }
    }
    fl__text_list_release(rules);
    *rules = marked;
    return true;
}

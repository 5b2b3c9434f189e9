/* file_passwords.c - agrees on the password of the nodes' files, and ends it: see file_passwords.h. */
#include "keyspace/acl/file_passwords.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"

#include <string.h>

#define AGREED_WORD ":agreed:"
#define LEAVING_WORD ":leaving:"

/* -------------------------------------------------------------------------------------------------- rules */

bool fl__file_rule_parse(struct fl__bytes text, struct fl__file_rule *out)
{
    const bool agrees = text.size > 0 && text.data[0] == '#';
    const char *word = agrees ? AGREED_WORD : LEAVING_WORD;
    const size_t head_size = 1 + sizeof out->hash + strlen(word);
    if (text.size <= head_size || (!agrees && text.data[0] != '!') ||
        memcmp(text.data + 1 + sizeof out->hash, word, strlen(word)) != 0)
        return false;
    out->standing = agrees ? FL__PASSWORD_IS_AGREED : FL__PASSWORD_IS_LEAVING;
    memcpy(out->hash, text.data + 1, sizeof out->hash);
    return fl__sha256_is_text((struct fl__bytes){out->hash, sizeof out->hash}) &&
           fl__number_parse((struct fl__bytes){text.data + head_size, text.size - head_size}, &out->number);
}

struct fl__bytes fl__file_rule_print(const struct fl__file_rule *rule, char out[FL__FILE_RULE_SIZE])
{
    const bool agrees = rule->standing == FL__PASSWORD_IS_AGREED;
    const struct fl__bytes word = fl__bytes_of(agrees ? AGREED_WORD : LEAVING_WORD);
    const size_t head_size = 1 + sizeof rule->hash + word.size;
    out[0] = agrees ? '#' : '!';
    memcpy(out + 1, rule->hash, sizeof rule->hash);
    memcpy(out + 1 + sizeof rule->hash, word.data, word.size);
    return (struct fl__bytes){out, head_size + fl__number_print(rule->number, out + head_size)};
}

/* ------------------------------------------------------------------------------------------------ looking */

/* The password's mark in the list; NULL: it is not listed. */
static char *find_mark(const struct fl__user *user, const char *hash)
{
    return fl__text_list_find(&user->passwords, (struct fl__bytes){hash, FL__SHA256_TEXT_SIZE});
}

/* The hash of the first password with that standing; NULL: there is none. */
static const char *find_hash(const struct fl__user *user, enum fl__password_standing standing)
{
    struct fl__bytes hash;
    char mark;
    for (size_t at = 0; fl__text_list_next(&user->passwords, &at, &mark, &hash);) {
        if (mark == (char)standing)
            return hash.data;
    }
    return NULL;
}

enum fl__password_standing fl__user_standing(const struct fl__user *user, const char *hash)
{
    struct fl__file_record record;
    const char *mark = find_mark(user, hash);
    if (mark != NULL)
        return (enum fl__password_standing)mark[0];
    if (!fl__file_records_find(&user->file_records, hash, &record))
        return FL__PASSWORD_IS_UNKNOWN;
    return record.kind == FL__FILE_REVOKED ? FL__PASSWORD_IS_REVOKED : FL__PASSWORD_IS_ENDED;
}

const char *fl__user_agreed(const struct fl__user *user)
{
    return find_hash(user, FL__PASSWORD_IS_AGREED);
}

bool fl__user_takes_file_rule(const struct fl__user *user, const struct fl__file_rule *rule)
{
    const enum fl__password_standing standing = fl__user_standing(user, rule->hash);
    if (rule->number != user->password_changes)
        return false;
    if (rule->standing == FL__PASSWORD_IS_AGREED)
        return standing != FL__PASSWORD_IS_AGREED && fl__user_admits(user, rule->hash);
    /* The last password stays, or nodes that have lost their files would lock all clients out. */
    return standing == FL__PASSWORD_IS_LEAVING && user->passwords.count > 1;
}

/* A cluster that has never had a password keeps its state as it is, so its snapshots need no users. */
bool fl__user_needs_conversion(const struct fl__user *user)
{
    const bool has_records = user->file_holders.count > 0 || user->file_records.count > 0;
    return user->password_changes == 0 && (has_records || !fl__user_is_open(user));
}

/* ----------------------------------------------------------------------------------------------- changing */

/* Does nothing to a password that is listed already. */
static bool list_as_leaving(struct fl__user *user, const char *hash)
{
    user->is_closed = true;
    return find_mark(user, hash) != NULL || fl__text_list_add(&user->passwords, FL__PASSWORD_IS_LEAVING,
                                                              (struct fl__bytes){hash, FL__SHA256_TEXT_SIZE});
}

/* The record takes the password out of the list, and lets ACL SETUSER revoke it later. */
static bool end_password(struct fl__user *user, const char *hash)
{
    struct fl__file_record ended = {.kind = FL__FILE_OLD};
    memcpy(ended.hash, hash, sizeof ended.hash);
    return fl__user_put_record(user, ended);
}

bool fl__user_apply_file_rule(struct fl__user *user, const struct fl__file_rule *rule)
{
    if (rule->standing == FL__PASSWORD_IS_LEAVING)
        return end_password(user, rule->hash);
    const char *former = fl__user_agreed(user);
    if (former != NULL)
        *find_mark(user, former) = FL__PASSWORD_IS_LEAVING;
    if (!list_as_leaving(user, rule->hash))
        return false;
    *find_mark(user, rule->hash) = FL__PASSWORD_IS_AGREED;
    return true;
}

/* Lists the passwords whose overlap runs in place of their records, and takes the dates from the other
 * records. So the user does not grow beyond its limit. */
static bool convert_dates(struct fl__user *user, int64_t date_s)
{
    struct fl__text_list dated = user->file_records;
    struct fl__file_record record;
    char text[FL__FILE_RECORD_SIZE];
    bool is_whole = true;
    user->file_records = (struct fl__text_list){0};
    for (size_t at = 0; is_whole && fl__file_records_next(&dated, &at, &record);) {
        const bool is_in_overlap = fl__file_record_is_in_overlap(&record, date_s);
        record.until_s = 0;
        is_whole = is_in_overlap ? list_as_leaving(user, record.hash)
                                 : fl__text_list_add(&user->file_records, (char)record.kind,
                                                     fl__file_record_print(&record, text));
    }
    fl__text_list_release(&dated);
    return is_whole;
}

bool fl__user_convert(struct fl__user *user, int64_t date_s)
{
    struct fl__file_record holder;
    if (user->password_changes > 0)
        return true;
    user->password_changes = 1;
    user->tracks_files = true;
    /* The replaced passwords come first, because the nodes end leaving passwords in the order of the list. */
    bool is_whole = convert_dates(user, date_s);
    for (size_t at = 0; is_whole && fl__file_records_next(&user->file_holders, &at, &holder);)
        is_whole = list_as_leaving(user, holder.hash);
    fl__text_list_release(&user->file_holders);
    return is_whole;
}

bool fl__user_end_file_passwords(struct fl__user *user)
{
    for (;;) {
        const char *leaving = find_hash(user, FL__PASSWORD_IS_LEAVING);
        const char *hash = leaving != NULL ? leaving : fl__user_agreed(user);
        if (hash == NULL)
            return true;
        if (!end_password(user, hash))
            return false;
    }
}

static bool are_equal(const struct fl__text_list *a, const struct fl__text_list *b)
{
    return fl__bytes_equal((struct fl__bytes){a->data, a->size}, (struct fl__bytes){b->data, b->size});
}

void fl__user_count_change(struct fl__user *user, const struct fl__user *before)
{
    const bool is_unchanged = user->needs_no_password == before->needs_no_password &&
                              are_equal(&user->passwords, &before->passwords) &&
                              are_equal(&user->file_records, &before->file_records);
    if (!is_unchanged && user->password_changes < INT64_MAX)
        user->password_changes++;
}

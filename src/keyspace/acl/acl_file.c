/* acl_file.c - stores a user's records about password files, and decides which passwords are valid: see
 * acl_file.h. Only the first section differs between the levels. */
#include "keyspace/acl/acl_file.h"

#include "keyspace/acl/acl.h"

#define NEWEST_KEPT 4 /* These records may belong to a change of the files that is still under way. */

/* --------------------------------------------------------------------------------------- storing a record */

/* From level 15: dates and revocations each have a limit, and the oldest of the same sort gives way. Once a
 * revocation is forgotten, any unknown password may be the revoked one, so files can bring in no new one. */
static void make_room(struct fl__user *user, bool is_revocation)
{
    struct fl__bytes text;
    size_t oldest = 0, count = 0;
    char mark;
    for (size_t at = 0, start = 0; fl__text_list_next(&user->file_records, &at, &mark, &text); start = at) {
        if ((mark == FL__FILE_REVOKED) == is_revocation && count++ == 0)
            oldest = start;
    }
    if (count < FL__FILE_KIND_MAX || !fl__text_list_next(&user->file_records, &oldest, &mark, &text))
        return;
    fl__text_list_remove(&user->file_records, &oldest);
    if (is_revocation)
        user->admits_unknown = false;
}

/* Levels 13 and 14: all kinds share one limit. The oldest date gives way, or else the oldest revocation. */
static void make_room_at_level_14(struct fl__text_list *records)
{
    struct fl__file_record record, chosen = {.kind = FL__FILE_REVOKED};
    size_t at = 0;
    if (records->count != FL__FILE_RECORDS_MAX)
        return;
    for (unsigned k = 0;
         k < FL__FILE_RECORDS_MAX - NEWEST_KEPT && fl__file_records_next(records, &at, &record); k++) {
        if (k == 0 || (chosen.kind == FL__FILE_REVOKED && record.kind != FL__FILE_REVOKED))
            chosen = record;
    }
    (void)fl__hashes_remove(records, chosen.hash);
}

bool fl__user_put_record(struct fl__user *user, struct fl__file_record record)
{
    struct fl__text_list *records = &user->file_records;
    struct fl__file_record known;
    char text[FL__FILE_RECORD_SIZE];
    /* A password that ACL SETUSER has added ends too, when it leaves the files or is revoked. */
    const bool was_added = record.kind != FL__FILE_NEW && fl__hashes_remove(&user->passwords, record.hash);
    user->is_closed |= was_added && user->tracks_files;
    if (fl__file_records_find(records, record.hash, &known)) {
        if (known.kind == FL__FILE_REVOKED)
            return true;
        record.until_s = known.until_s > record.until_s ? known.until_s : record.until_s;
        (void)fl__hashes_remove(records, record.hash);
    }
    if (user->tracks_files)
        make_room(user, record.kind == FL__FILE_REVOKED);
    else
        make_room_at_level_14(records);
    if (record.kind == FL__FILE_REVOKED) {
        record.until_s = 0;
        (void)fl__hashes_remove(&user->file_holders, record.hash);
    }
    return fl__text_list_add(records, (char)record.kind, fl__file_record_print(&record, text));
}

/* ---------------------------------------------------------------------------------------- valid passwords */

bool fl__user_admits(const struct fl__user *user, const char *hash)
{
    struct fl__file_record record;
    if (fl__file_records_find(&user->file_records, hash, &record))
        return record.kind != FL__FILE_REVOKED;
    if (user->admits_unknown)
        return true;
    /* An unknown password may be a revoked one. */
    return user->tracks_files &&
           (fl__hashes_contain(&user->passwords, hash) || fl__hashes_contain(&user->file_holders, hash));
}

bool fl__user_is_open(const struct fl__user *user)
{
    return user->admits_unknown && user->passwords.count == 0 && !user->is_closed;
}

bool fl__user_asks_for_password(const struct fl__user *user, const struct fl__own_file *own)
{
    const bool has_had_password = !fl__user_is_open(user) || user->file_holders.count > 0;
    return !user->needs_no_password && (has_had_password || own->hash != NULL);
}

/* The node's own file counts only until the log is the judge: below FL__AGREEMENT_LEVEL, and in a cluster
 * that has never had a password. */
static bool accepts_own_file(const struct fl__user *user, const struct fl__own_file *own)
{
    const bool is_judged_by_log = user->password_changes > 0 && !fl__user_is_open(user);
    return own->hash != NULL && !is_judged_by_log && fl__user_admits(user, own->hash);
}

bool fl__user_accepts(const struct fl__user *user, const struct fl__own_file *own, const char *hash)
{
    struct fl__file_record record;
    const bool is_own = accepts_own_file(user, own) && fl__sha256_text_equal(hash, own->hash);
    const bool is_in_overlap = fl__file_records_find(&user->file_records, hash, &record) &&
                               fl__file_record_is_in_overlap(&record, own->now_s);
    const bool is_held = fl__hashes_contain(&user->file_holders, hash);
    return fl__hashes_contain(&user->passwords, hash) || is_own || is_held || is_in_overlap;
}

/* -------------------------------------------------------------------------------- the list of ACL GETUSER */

static bool add_once(struct fl__text_list *hashes, const char *hash)
{
    const struct fl__bytes text = {hash, FL__SHA256_TEXT_SIZE};
    return fl__text_list_find(hashes, text) != NULL || fl__text_list_add(hashes, 0, text);
}

/* Adds the hashes with which the texts begin, as far as this node accepts them. */
static bool add_accepted(const struct fl__user *user, const struct fl__own_file *own,
                         const struct fl__text_list *texts, struct fl__text_list *out)
{
    struct fl__bytes text;
    char mark;
    bool is_whole = true;
    for (size_t at = 0; is_whole && fl__text_list_next(texts, &at, &mark, &text);) {
        if (texts == &user->passwords || fl__user_accepts(user, own, text.data))
            is_whole = add_once(out, text.data);
    }
    return is_whole;
}

bool fl__user_list_passwords(const struct fl__user *user, const struct fl__own_file *own,
                             struct fl__text_list *out)
{
    *out = (struct fl__text_list){0};
    if (user->needs_no_password)
        return true;
    /* As in Redis, requirepass comes first. */
    if (accepts_own_file(user, own) && !add_once(out, own->hash))
        return false;
    return add_accepted(user, own, &user->passwords, out) &&
           add_accepted(user, own, &user->file_holders, out) &&
           add_accepted(user, own, &user->file_records, out);
}

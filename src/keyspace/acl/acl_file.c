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

bool fl__user_has_added(const struct fl__user *user, const char *hash)
{
    return fl__hashes_contain(&user->passwords, hash);
}

bool fl__user_admits(const struct fl__user *user, const char *hash)
{
    struct fl__file_record record;
    if (fl__file_records_find(&user->file_records, hash, &record))
        return record.kind != FL__FILE_REVOKED;
    if (user->admits_unknown)
        return true;
    /* An unknown password may be a revoked one. */
    return user->tracks_files &&
           (fl__user_has_added(user, hash) || fl__hashes_contain(&user->file_holders, hash));
}

bool fl__user_is_open(const struct fl__user *user)
{
    return user->admits_unknown && user->passwords.count == 0 && !user->is_closed;
}

static bool is_in_overlap(const struct fl__file_record *record, int64_t now_s)
{
    return record->kind != FL__FILE_REVOKED && now_s < record->until_s;
}

static bool has_valid_password(const struct fl__user *user, const struct fl__own_file *own)
{
    return own->has_password && fl__user_admits(user, own->held.hash);
}

/* A node knows before the log does that its file has replaced a backup's password, or its own. */
static bool is_outdated(const struct fl__file_record *holder, const struct fl__own_file *own)
{
    if (!fl__holders_share_cluster(holder->holder, own->held.holder))
        return true;
    return holder->holder == own->held.holder &&
           (!own->has_overlap || fl__sha256_text_equal(holder->hash, own->previous.hash));
}

static bool is_held_by_member(const struct fl__user *user, const struct fl__own_file *own, const char *hash)
{
    const bool trusts_own = has_valid_password(user, own);
    struct fl__file_record holder;
    bool is_held = false;
    for (size_t at = 0; fl__file_records_next(&user->file_holders, &at, &holder);)
        is_held |= fl__sha256_text_equal(hash, holder.hash) && !(trusts_own && is_outdated(&holder, own));
    return is_held;
}

/* The node's own record counts until the log has one. */
static bool is_replaced_lately(const struct fl__user *user, const struct fl__own_file *own, const char *hash)
{
    struct fl__file_record record;
    return (fl__sha256_text_equal(hash, own->previous.hash) && is_in_overlap(&own->previous, own->now_s)) ||
           (fl__file_records_find(&user->file_records, hash, &record) && is_in_overlap(&record, own->now_s));
}

bool fl__user_files_accept(const struct fl__user *user, const struct fl__own_file *own, const char *hash)
{
    if (!fl__user_admits(user, hash))
        return false;
    const bool is_own = own->has_password && fl__sha256_text_equal(hash, own->held.hash);
    if (own->has_password && own->is_overridden)
        return is_own;
    return is_held_by_member(user, own, hash) || is_own || is_replaced_lately(user, own, hash);
}

/* -------------------------------------------------------------------------------- the list of ACL GETUSER */

static bool add_once(struct fl__text_list *hashes, const char *hash)
{
    const struct fl__bytes text = {hash, FL__SHA256_TEXT_SIZE};
    return fl__text_list_find(hashes, text) != NULL || fl__text_list_add(hashes, 0, text);
}

/* Adds the hashes of the records that this node accepts. */
static bool add_accepted(const struct fl__user *user, const struct fl__own_file *own,
                         const struct fl__text_list *records, struct fl__text_list *out)
{
    struct fl__file_record record;
    bool is_whole = true;
    for (size_t at = 0; is_whole && fl__file_records_next(records, &at, &record);) {
        const bool is_current = record.kind == FL__FILE_HELD || is_in_overlap(&record, own->now_s) ||
                                fl__sha256_text_equal(record.hash, own->held.hash);
        if (is_current && fl__user_files_accept(user, own, record.hash))
            is_whole = add_once(out, record.hash);
    }
    return is_whole;
}

bool fl__user_list_passwords(const struct fl__user *user, const struct fl__own_file *own,
                             struct fl__text_list *out)
{
    const bool uses_files = !user->needs_no_password && (user->admits_unknown || user->tracks_files) &&
                            (own->has_password || !fl__user_is_open(user));
    struct fl__bytes hash;
    char mark;
    bool is_whole = true;
    if (!uses_files)
        return fl__text_list_copy(out, &user->passwords);
    *out = (struct fl__text_list){0};
    /* As in Redis, requirepass comes first, unless it was removed and added again. */
    if (has_valid_password(user, own) && !fl__hashes_contain(&user->file_records, own->held.hash))
        is_whole = add_once(out, own->held.hash);
    for (size_t at = 0; is_whole && fl__text_list_next(&user->passwords, &at, &mark, &hash);)
        is_whole = add_once(out, hash.data);
    return is_whole && add_accepted(user, own, &user->file_holders, out) &&
           add_accepted(user, own, &user->file_records, out);
}

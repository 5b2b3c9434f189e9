/* acl_file.c - the records of replaced and new passwords of password files: see acl_file.h. */
#include "keyspace/acl/acl_file.h"

#include "keyspace/acl/acl.h"

#include <string.h>

static const char *const kinds[] = {
    [FL__FILE_NEW] = ":new:", [FL__FILE_OLD] = ":old:", [FL__FILE_REVOKED] = ":revoked:"};

bool fl__file_record_parse(struct fl__bytes text, struct fl__file_record *out)
{
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        const size_t head_size = sizeof out->hash + strlen(kinds[k]);
        if (text.size <= head_size || memcmp(text.data + sizeof out->hash, kinds[k], strlen(kinds[k])) != 0)
            continue;
        memcpy(out->hash, text.data, sizeof out->hash);
        out->kind = (enum fl__file_kind)k;
        return fl__sha256_is_text((struct fl__bytes){out->hash, sizeof out->hash}) &&
               fl__number_parse((struct fl__bytes){text.data + head_size, text.size - head_size},
                                &out->until_s);
    }
    return false;
}

static struct fl__bytes print_record(const struct fl__file_record *record, char out[FL__FILE_RECORD_SIZE])
{
    size_t size = sizeof record->hash;
    memcpy(out, record->hash, size);
    memcpy(out + size, kinds[record->kind], strlen(kinds[record->kind]));
    size += strlen(kinds[record->kind]);
    return (struct fl__bytes){out, size + fl__number_print(record->until_s, out + size)};
}

bool fl__file_records_find(const struct fl__text_list *records, const char hash[FL__SHA256_TEXT_SIZE],
                           struct fl__file_record *out)
{
    char mark;
    struct fl__bytes text, found = {0};
    for (size_t at = 0; fl__text_list_next(records, &at, &mark, &text);) {
        if (fl__sha256_text_equal(text.data, hash))
            found = text;
    }
    return fl__file_record_parse(found, out);
}

static void remove_record(struct fl__text_list *records, const char *hash)
{
    char mark;
    struct fl__bytes text;
    for (size_t at = 0; fl__text_list_next(records, &at, &mark, &text);) {
        if (fl__sha256_text_equal(text.data, hash)) {
            fl__text_list_remove(records, &at);
            return;
        }
    }
}

/* The newest records may belong to a change that is still under way. */
static void make_room(struct fl__text_list *records)
{
    struct fl__file_record record, chosen = {.kind = FL__FILE_REVOKED};
    struct fl__bytes text;
    char mark;
    size_t at = 0;
    for (unsigned k = 0; k < FL__FILE_RECORDS_MAX - 4 && fl__text_list_next(records, &at, &mark, &text);
         k++) {
        if (fl__file_record_parse(text, &record) && chosen.kind == FL__FILE_REVOKED &&
            (k == 0 || record.kind != FL__FILE_REVOKED))
            chosen = record;
    }
    remove_record(records, chosen.hash);
}

bool fl__file_records_put(struct fl__text_list *records, struct fl__file_record record)
{
    struct fl__file_record known;
    char text[FL__FILE_RECORD_SIZE];
    if (fl__file_records_find(records, record.hash, &known)) {
        if (known.kind == FL__FILE_REVOKED)
            return true;
        record.until_s = known.until_s > record.until_s ? known.until_s : record.until_s;
        remove_record(records, record.hash);
    }
    if (records->count == FL__FILE_RECORDS_MAX)
        make_room(records);
    if (record.kind == FL__FILE_REVOKED)
        record.until_s = 0;
    return fl__text_list_add(records, 0, print_record(&record, text));
}

bool fl__file_records_end_revocation(struct fl__text_list *records, const char hash[FL__SHA256_TEXT_SIZE])
{
    struct fl__file_record record;
    if (!fl__file_records_find(records, hash, &record) || record.kind != FL__FILE_REVOKED)
        return true;
    remove_record(records, hash);
    record.kind = FL__FILE_OLD;
    return fl__file_records_put(records, record);
}

bool fl__file_record_is_valid(const struct fl__file_record *record, int64_t now_s)
{
    return record->kind != FL__FILE_REVOKED && now_s < record->until_s;
}

static bool add_once(struct fl__text_list *hashes, const char *hash)
{
    const struct fl__bytes text = {hash, FL__SHA256_TEXT_SIZE};
    return fl__text_list_find(hashes, text) != NULL || fl__text_list_add(hashes, 0, text);
}

bool fl__user_list_passwords(const struct fl__user *user, struct fl__bytes own, int64_t now_s,
                             struct fl__text_list *out)
{
    struct fl__file_record record;
    struct fl__bytes text;
    char mark;
    bool is_whole = true;
    if (!user->has_file_password || own.size == 0)
        return fl__text_list_copy(out, &user->passwords);
    *out = (struct fl__text_list){0};
    if (!fl__file_records_find(&user->file_records, own.data, &record) || record.kind != FL__FILE_REVOKED)
        is_whole = add_once(out, own.data);
    for (size_t at = 0; is_whole && fl__text_list_next(&user->file_records, &at, &mark, &text);) {
        if (fl__file_record_parse(text, &record) && fl__file_record_is_valid(&record, now_s))
            is_whole = add_once(out, record.hash);
    }
    for (size_t at = 0; is_whole && fl__text_list_next(&user->passwords, &at, &mark, &text);)
        is_whole = add_once(out, text.data);
    return is_whole;
}

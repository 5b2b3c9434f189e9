/* file_record.c - parses, prints and finds the records about password files: see file_record.h. */
#include "keyspace/acl/file_record.h"

#include <string.h>

static const char *const kinds[] = {[FL__FILE_NEW] = ":new:",
                                    [FL__FILE_OLD] = ":old:",
                                    [FL__FILE_REVOKED] = ":revoked:",
                                    [FL__FILE_HELD] = ":held:"};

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

struct fl__bytes fl__file_record_print(const struct fl__file_record *record, char out[FL__FILE_RECORD_SIZE])
{
    size_t size = sizeof record->hash;
    memcpy(out, record->hash, size);
    memcpy(out + size, kinds[record->kind], strlen(kinds[record->kind]));
    size += strlen(kinds[record->kind]);
    return (struct fl__bytes){out, size + fl__number_print(record->until_s, out + size)};
}

bool fl__file_records_next(const struct fl__text_list *records, size_t *at, struct fl__file_record *out)
{
    char mark;
    struct fl__bytes text;
    return fl__text_list_next(records, at, &mark, &text) && fl__file_record_parse(text, out);
}

static struct fl__bytes find_hash(const struct fl__text_list *records, const char *hash)
{
    char mark;
    struct fl__bytes text, found = {0};
    for (size_t at = 0; fl__text_list_next(records, &at, &mark, &text);) {
        if (fl__sha256_text_equal(text.data, hash))
            found = text;
    }
    return found;
}

bool fl__file_records_find(const struct fl__text_list *records, const char *hash, struct fl__file_record *out)
{
    return fl__file_record_parse(find_hash(records, hash), out);
}

bool fl__hashes_contain(const struct fl__text_list *texts, const char *hash)
{
    return find_hash(texts, hash).size > 0;
}

bool fl__hashes_remove(struct fl__text_list *texts, const char *hash)
{
    const uint32_t count = texts->count;
    char mark;
    struct fl__bytes text;
    for (size_t at = 0; fl__text_list_next(texts, &at, &mark, &text);) {
        if (memcmp(text.data, hash, FL__SHA256_TEXT_SIZE) == 0)
            fl__text_list_remove(texts, &at);
    }
    return texts->count < count;
}

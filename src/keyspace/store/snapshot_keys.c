/* snapshot_keys.c - lists the keys in the bytes of a snapshot: see snapshot_keys.h.
 *
 * It checks no checksum and no order, because it may see only a part of the bytes. */
#include "keyspace/store/snapshot_keys.h"

#include "keyspace/keyspace.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/snapshot_format.h"
#include "keyspace/store/state.h"
#include "resp/limits.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

struct fl__snapshot_keys {
    const struct fl__store *store;
    bool is_at_end;
    struct fl__cluster_settings *settings; /* NULL: the sections after the keys are not read. */
    uint64_t at;                           /* The offset of the next byte in the snapshot. */
    uint64_t key_count;                    /* As the head says, */
    uint64_t in_bases[FL__DATABASE_COUNT]; /* and by database, but for number 0. */
    struct fl__listed_key key;             /* The key that is being read. */
    XXH64_state_t sum;                     /* Of its value. */
    char name[FL__KEY_SIZE_MAX];
    struct fl__snapshot_parser parser;
};

struct fl__snapshot_keys *fl__snapshot_keys_create(const struct fl__store *store, uint64_t offset)
{
    struct fl__snapshot_keys *keys = calloc(1, sizeof *keys);
    if (keys == NULL)
        return NULL;
    keys->store = store;
    keys->at = offset;
    fl__snapshot_parser_begin(&keys->parser, offset == 0);
    keys->parser.streams_elements = true;
    return keys;
}

void fl__snapshot_keys_destroy(struct fl__snapshot_keys *keys)
{
    if (keys != NULL)
        fl__snapshot_parser_release(&keys->parser);
    free(keys);
}

void fl__snapshot_keys_read_settings(struct fl__snapshot_keys *keys, struct fl__cluster_settings *out)
{
    *out = fl__cluster_settings_defaults();
    keys->settings = out;
}

static int read_section(struct fl__snapshot_keys *keys)
{
    const enum fl__snapshot_part next = keys->parser.next;
    keys->key = (struct fl__listed_key){.offset = keys->at - 1};
    if (next == FL__PART_BASE) /* Databases are announced only right after the head. */
        return keys->key_count > 0 ? FL_OK : FL_EVERSION;
    keys->is_at_end = next != FL__PART_KEY && next != FL__PART_DATE && next != FL__PART_REVISIONS;
    return next == FL__PART_UNKNOWN ? FL_EVERSION : FL_OK;
}

static int read_base(struct fl__snapshot_keys *keys, const char *at)
{
    const uint64_t database = fl__load_number(at, 4);
    if (database >= FL__DATABASE_COUNT)
        return FL_EVERSION;
    keys->in_bases[database] = fl__load_number(at + 4, 8);
    return FL_OK;
}

static void read_name(struct fl__snapshot_keys *keys, const struct fl__snapshot_key *head)
{
    if (head->name.size > 0)
        memcpy(keys->name, head->name.data, head->name.size);
    keys->key.key = (struct fl__bytes){keys->name, head->name.size};
    keys->key.database = head->database;
    keys->key.revision = head->revision;
    keys->key.deadline = head->deadline;
    keys->key.is_large = head->form == FL__FORM_LARGE;
    XXH64_reset(&keys->sum, 0);
}

static int read_part(struct fl__snapshot_keys *keys, enum fl__snapshot_part part, struct fl__bytes bytes)
{
    switch (part) {
    case FL__PART_HEAD:
        keys->key_count = fl__load_number(bytes.data + FL__SNAPSHOT_COUNT_AT, 8);
        return memcmp(bytes.data, FL__SNAPSHOT_MAGIC, strlen(FL__SNAPSHOT_MAGIC)) == 0 ? FL_OK : FL_EDAMAGED;
    case FL__PART_SECTION:
        return read_section(keys);
    case FL__PART_BASE:
        return read_base(keys, bytes.data);
    case FL__PART_SETTING:
        return fl__cluster_settings_load(keys->settings, bytes.data);
    case FL__PART_NAME:
        read_name(keys, &keys->parser.key);
        return FL_OK;
    case FL__PART_SIZES: /* They count as a part of the value. */
    case FL__PART_VALUE:
        XXH64_update(&keys->sum, bytes.data, bytes.size);
        keys->key.value_size += bytes.size;
        return FL_OK;
    default:
        return FL_OK;
    }
}

int fl__snapshot_keys_feed(struct fl__snapshot_keys *keys, struct fl__bytes piece,
                           void (*found)(void *context, const struct fl__listed_key *key), void *context)
{
    int error = FL_OK;
    while (error == FL_OK && (!keys->is_at_end || keys->settings != NULL)) {
        const size_t size_before = piece.size;
        enum fl__snapshot_part part;
        struct fl__bytes bytes;
        error = fl__snapshot_parser_next(&keys->parser, &piece, &part, &bytes);
        keys->at += size_before - piece.size;
        if (error != FL_OK || part == FL__PART_MORE)
            break;
        error = read_part(keys, part, bytes);
        const bool is_of_key = part == FL__PART_NAME || part == FL__PART_SIZES || part == FL__PART_VALUE;
        if (is_of_key && keys->parser.next == FL__PART_SECTION) {
            keys->key.end = keys->at;
            keys->key.value_sum = XXH64_digest(&keys->sum);
            keys->key.hash = fl__store_hash_key(keys->store, keys->key.key);
            found(context, &keys->key);
        }
    }
    return error;
}

uint64_t fl__snapshot_keys_key_count(const struct fl__snapshot_keys *keys)
{
    return keys->key_count;
}

uint64_t fl__snapshot_keys_count_base(const struct fl__snapshot_keys *keys, uint32_t database)
{
    uint64_t count = keys->key_count;
    for (uint32_t k = 1; database == 0 && k < FL__DATABASE_COUNT; k++)
        count -= keys->in_bases[k];
    return database == 0 ? count : keys->in_bases[database];
}

bool fl__snapshot_keys_is_at_end(const struct fl__snapshot_keys *keys)
{
    return keys->is_at_end;
}

/* key_table.c - the table of tracked keys: see key_table.h.
 *
 * A key with one reader is one allocation of 48 bytes and its name. More readers stand in a sorted array. */
#include "server/tracking/key_table.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define MALLOC_OVERHEAD 16
#define READERS_MIN 4

struct readers {
    uint32_t count, capacity;
    uint64_t ids[];
};

struct fl__tracked_key {
    struct fl__hashed node;
    struct fl__link link; /* In by_age, or in discarded. */
    union {
        uint64_t id;
        struct readers *readers;
    };
    uint32_t name_size;
    bool has_array;
    char name[];
};

struct fl__bytes fl__tracked_key_name(const struct fl__tracked_key *key)
{
    return (struct fl__bytes){key->name, key->name_size};
}

uint32_t fl__tracked_key_readers(const struct fl__tracked_key *key, const uint64_t **ids)
{
    *ids = key->has_array ? key->readers->ids : &key->id;
    return key->has_array ? key->readers->count : 1;
}

static size_t array_size(uint32_t capacity)
{
    return sizeof(struct readers) + capacity * sizeof(uint64_t);
}

static uint64_t memory_of(const struct fl__tracked_key *key)
{
    return MALLOC_OVERHEAD + sizeof *key + key->name_size +
           (key->has_array ? MALLOC_OVERHEAD + array_size(key->readers->capacity) : 0);
}

static uint64_t memory_of_buckets(const struct fl__key_table *table)
{
    return table->keys.bucket_count * sizeof(struct fl__hashed *);
}

static struct fl__tracked_key *key_at(struct fl__link *link)
{
    return fl__container(link, struct fl__tracked_key, link);
}

static void free_key(struct fl__key_table *table, struct fl__tracked_key *key)
{
    table->memory -= memory_of(key);
    fl__link_remove(&key->link);
    if (key->has_array)
        free(key->readers);
    free(key);
}

bool fl__key_table_init(struct fl__key_table *table, uint64_t hash_seed,
                        bool (*is_tracking)(void *context, uint64_t client_id), void *context)
{
    *table = (struct fl__key_table){.hash_seed = hash_seed, .is_tracking = is_tracking, .context = context};
    fl__link_init(&table->by_age);
    fl__link_init(&table->discarded);
    const bool has_memory = fl__hash_table_init(&table->keys);
    table->memory = memory_of_buckets(table);
    return has_memory;
}

void fl__key_table_release(struct fl__key_table *table)
{
    fl__key_table_clear(table);
    fl__key_table_tidy(table, UINT64_MAX);
    fl__hash_table_release(&table->keys);
}

/* ------------------------------------------------------------------------------------------------ finding */

static struct fl__tracked_key *find(const struct fl__key_table *table, uint64_t hash, struct fl__bytes name)
{
    for (struct fl__hashed *node = *fl__hash_table_bucket(&table->keys, hash); node != NULL;
         node = node->next) {
        struct fl__tracked_key *key = (struct fl__tracked_key *)node;
        if (node->hash == hash && fl__bytes_equal(fl__tracked_key_name(key), name))
            return key;
    }
    return NULL;
}

struct fl__tracked_key *fl__key_table_find(const struct fl__key_table *table, struct fl__bytes name)
{
    if (table->keys.count == 0)
        return NULL;
    return find(table, XXH3_64bits_withSeed(name.data, name.size, table->hash_seed), name);
}

struct fl__tracked_key *fl__key_table_oldest(const struct fl__key_table *table)
{
    return fl__link_is_alone(&table->by_age) ? NULL : key_at(table->by_age.next);
}

/* ------------------------------------------------------------------------------------------------- adding */

/* The place of the first id that is not below `id`. */
static uint32_t place_of(const uint64_t *ids, uint32_t count, uint64_t id)
{
    uint32_t low = 0;
    while (low < count) {
        const uint32_t middle = low + (count - low) / 2;
        if (ids[middle] < id)
            low = middle + 1;
        else
            count = middle;
    }
    return low;
}

/* Gives a full key a new array, without the clients that have gone. So a key that never changes does not grow
 * with each connection that has ever read it. False: no memory. */
static bool make_room(struct fl__key_table *table, struct fl__tracked_key *key)
{
    const uint64_t *ids;
    const uint32_t count = fl__tracked_key_readers(key, &ids);
    uint32_t live_count = 0;
    for (uint32_t k = 0; k < count; k++)
        live_count += table->is_tracking(table->context, ids[k]);
    const uint32_t capacity = 2 * live_count > READERS_MIN ? 2 * live_count : READERS_MIN;
    struct readers *readers = malloc(array_size(capacity));
    if (readers == NULL)
        return false;
    *readers = (struct readers){.capacity = capacity};
    for (uint32_t k = 0; k < count; k++)
        if (table->is_tracking(table->context, ids[k]))
            readers->ids[readers->count++] = ids[k];
    table->reader_count -= count - live_count;
    table->memory -= memory_of(key);
    if (key->has_array)
        free(key->readers);
    key->readers = readers;
    key->has_array = true;
    table->memory += memory_of(key);
    return true;
}

static bool add_reader(struct fl__key_table *table, struct fl__tracked_key *key, uint64_t id)
{
    const uint64_t *ids;
    const uint32_t count = fl__tracked_key_readers(key, &ids);
    uint32_t place = place_of(ids, count, id);
    if (place < count && ids[place] == id)
        return true;
    if (!key->has_array || count == key->readers->capacity) {
        if (!make_room(table, key))
            return false;
        place = place_of(key->readers->ids, key->readers->count, id);
    }
    struct readers *readers = key->readers;
    memmove(readers->ids + place + 1, readers->ids + place, (readers->count - place) * sizeof id);
    readers->ids[place] = id;
    readers->count++;
    table->reader_count++;
    return true;
}

bool fl__key_table_add(struct fl__key_table *table, struct fl__bytes name, uint64_t client_id)
{
    const uint64_t hash = XXH3_64bits_withSeed(name.data, name.size, table->hash_seed);
    struct fl__tracked_key *key = find(table, hash, name);
    if (key != NULL)
        return add_reader(table, key, client_id);
    key = malloc(sizeof *key + name.size);
    if (key == NULL)
        return false;
    *key = (struct fl__tracked_key){.id = client_id, .name_size = (uint32_t)name.size};
    if (name.size > 0)
        memcpy(key->name, name.data, name.size);
    fl__link_init(&key->link);
    fl__link_append(&table->by_age, &key->link);
    table->memory -= memory_of_buckets(table);
    fl__hash_table_insert(&table->keys, &key->node, hash);
    table->memory += memory_of_buckets(table) + memory_of(key);
    table->reader_count++;
    return true;
}

/* ----------------------------------------------------------------------------------------------- removing */

void fl__key_table_remove(struct fl__key_table *table, struct fl__tracked_key *key)
{
    const uint64_t *ids;
    table->reader_count -= fl__tracked_key_readers(key, &ids);
    fl__hash_table_remove(&table->keys, &key->node);
    free_key(table, key);
}

void fl__key_table_clear(struct fl__key_table *table)
{
    struct fl__link *keys = &table->by_age, *discarded = &table->discarded;
    struct fl__hash_table empty = {0};
    if (fl__link_is_alone(keys))
        return;
    keys->next->previous = discarded->previous;
    discarded->previous->next = keys->next;
    keys->previous->next = discarded;
    discarded->previous = keys->previous;
    fl__link_init(keys);

    table->memory -= memory_of_buckets(table);
    table->discarded_memory = table->memory;
    if (fl__hash_table_init(&empty)) {
        fl__hash_table_release(&table->keys);
        table->keys = empty;
    } else {
        memset((void *)table->keys.buckets, 0, memory_of_buckets(table));
        table->keys.count = 0;
    }
    table->memory += memory_of_buckets(table);
    table->reader_count = 0;
}

void fl__key_table_tidy(struct fl__key_table *table, uint64_t count)
{
    for (struct fl__link *link = table->discarded.next; count > 0 && link != &table->discarded; count--) {
        struct fl__tracked_key *key = key_at(link);
        link = link->next;
        table->discarded_memory -= memory_of(key);
        free_key(table, key);
    }
}

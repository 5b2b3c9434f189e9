/* keymap.c - the hash table: keys in the order of a replicated hash.
 *
 * A bucket is the top bits of the hash, and its items are a list in the order of (hash, key); so walking the
 * buckets walks all keys in one order, which depends on the keys alone and not on the number of buckets or on
 * what happened before. That makes SCAN's cursor a position in this order, valid on every node and whatever
 * the table does.
 *
 * The number of buckets follows the number of keys without ever stopping the world. A resized table is two
 * tables: the items move from the old one to the main one in their order, a few with each insertion and
 * removal, and the frontier says how far they are. Invariants:
 *   M1  Items with hashes below the frontier are in main, others in old. The frontier lies between buckets of
 *       both.
 *   M2  Segments of main below the frontier exist, as do those of old from it on; others do not. A table that
 *       is not being resized has a frontier at FL__HASH_END, and no old table.
 *   M3  A resize ends before the next one is due: keys between 1/16 and 2 of the buckets. Keys that are
 *       expected count, and one bucket of the smaller table has one segment of the larger one at most. */
#include "keyspace/store/keymap.h"

#include "keyspace/collections/pack.h"
#include "keyspace/collections/tree.h"
#include "keyspace/store/item.h"
#include "keyspace/store/type.h"
#include "keyspace/usage/use_clock.h"
#include "resp/limits.h"

#include <stdlib.h>
#include <string.h>

#define BITS_MIN 6
#define BITS_MAX 40
#define SEGMENT_BITS 12
#define STEP_BUCKETS 4                   /* Moved with each insertion and removal; at least 2 for M3. */
#define AHEAD_BUCKETS 16                 /* Their items are fetched from memory before they are moved. */
#define SPARE_MAX (1u << 20)             /* Largest room taken in advance for a value that grows. */
#define SHRINK_SLACK 64                  /* Waste that is not worth a move. */
#define EXPECTED_MAX ((uint64_t)1 << 32) /* Keys for which a table is made before they are there. */

_Static_assert(FL__HASH_BITS == 52 && FL__STAMP_BITS == 12 && FL__KEY_SIZE_MAX < 1 << 17 &&
                   FL__TYPE_END <= 1 << 3 && FL__FORM_END <= 1 << 3,
               "the bit-fields of struct fl__item hold these");

/* ------------------------------------------------------------------------------------------------ buckets */

static uint32_t segment_bits(const struct fl__buckets *buckets)
{
    return buckets->bits < SEGMENT_BITS ? buckets->bits : SEGMENT_BITS;
}

static size_t segment_size(const struct fl__buckets *buckets)
{
    return sizeof(struct fl__item *) << segment_bits(buckets);
}

static size_t segment_count(const struct fl__buckets *buckets)
{
    return (size_t)1 << (buckets->bits - segment_bits(buckets));
}

static inline uint64_t bucket_of(const struct fl__buckets *buckets, uint64_t hash)
{
    return hash >> (FL__HASH_BITS - buckets->bits);
}

/* The position where a bucket begins. */
static inline uint64_t bucket_start(const struct fl__buckets *buckets, uint64_t bucket)
{
    return bucket << (FL__HASH_BITS - buckets->bits);
}

static inline struct fl__item **bucket_at(const struct fl__buckets *buckets, uint64_t bucket)
{
    uint32_t bits = segment_bits(buckets);
    return &buckets->segments[bucket >> bits][bucket & (((uint64_t)1 << bits) - 1)];
}

/* The table in which a hash is to be found (M1). */
static inline const struct fl__buckets *table_of(const struct fl__map *map, uint64_t hash)
{
    return hash < map->frontier ? &map->main : &map->old;
}

static bool allocate_directory(struct fl__map *map, struct fl__buckets *buckets, uint32_t bits)
{
    buckets->bits = bits;
    buckets->segments = calloc(segment_count(buckets), sizeof *buckets->segments);
    if (buckets->segments == NULL)
        return false;
    map->memory += fl__block_size(segment_count(buckets) * sizeof *buckets->segments);
    return true;
}

static void free_directory(struct fl__map *map, struct fl__buckets *buckets)
{
    map->memory -= fl__block_size(segment_count(buckets) * sizeof *buckets->segments);
    free(buckets->segments);
    *buckets = (struct fl__buckets){0};
}

static bool allocate_segment(struct fl__map *map, const struct fl__buckets *buckets, uint64_t bucket)
{
    struct fl__item ***segment = &buckets->segments[bucket >> segment_bits(buckets)];
    if (*segment != NULL)
        return true;
    *segment = calloc(1, segment_size(buckets));
    if (*segment == NULL)
        return false;
    map->memory += fl__block_size(segment_size(buckets));
    return true;
}

/* Frees the segment that ends where `bucket` begins, if one does. */
static void free_segment_before(struct fl__map *map, const struct fl__buckets *buckets, uint64_t bucket)
{
    uint32_t bits = segment_bits(buckets);
    if ((bucket & (((uint64_t)1 << bits) - 1)) != 0)
        return;
    struct fl__item ***segment = &buckets->segments[(bucket >> bits) - 1];
    free(*segment);
    *segment = NULL;
    map->memory -= fl__block_size(segment_size(buckets));
}

int fl__map_init(struct fl__map *map, struct fl__trees *trees)
{
    *map = (struct fl__map){.frontier = FL__HASH_END, .trees = trees};
    if (!allocate_directory(map, &map->main, BITS_MIN))
        return FL_ENOMEM;
    if (!allocate_segment(map, &map->main, 0)) {
        free_directory(map, &map->main);
        return FL_ENOMEM;
    }
    return FL_OK;
}

/* The table, and of its segments the one that a resize had filled in part. */
static void free_rest(struct fl__map *map, struct fl__buckets *buckets)
{
    if (buckets->segments == NULL)
        return;
    for (uint64_t k = 0; k < segment_count(buckets); k++) {
        map->memory -= buckets->segments[k] != NULL ? fl__block_size(segment_size(buckets)) : 0;
        free(buckets->segments[k]);
    }
    free_directory(map, buckets);
}

bool fl__map_drain(struct fl__map *map, uint64_t *position, uint64_t bucket_count)
{
    for (; bucket_count > 0 && *position < FL__HASH_END; bucket_count--) {
        const struct fl__buckets *buckets = table_of(map, *position);
        uint64_t bucket = bucket_of(buckets, *position);
        struct fl__item *next;
        for (struct fl__item *item = *bucket_at(buckets, bucket); item != NULL; item = next) {
            next = item->next;
            map->count--;
            map->memory -= fl__block_size(sizeof *item + item->capacity);
            fl__map_free(map, item);
        }
        free_segment_before(map, buckets, bucket + 1);
        *position = bucket_start(buckets, bucket + 1);
    }
    if (*position < FL__HASH_END)
        return false;
    free_rest(map, &map->old);
    free_rest(map, &map->main);
    return true;
}

/* ----------------------------------------------------------------------------------------------- resizing */

/* Begins to move to a table of another size. Without memory for it, the table stays as it is: slower, and
 * right. */
static void start_resize(struct fl__map *map, uint32_t bits)
{
    struct fl__buckets buckets;
    if (!allocate_directory(map, &buckets, bits))
        return;
    map->old = map->main;
    map->main = buckets;
    map->frontier = 0;
}

static void maybe_resize(struct fl__map *map)
{
    if (map->frontier != FL__HASH_END)
        return;
    uint32_t bits = map->main.bits;
    uint64_t bucket_count = (uint64_t)1 << bits;
    uint64_t awaited = map->count > map->expected ? map->count : map->expected;
    if (map->count > bucket_count && bits < BITS_MAX) {
        start_resize(map, bits + 1);
    } else if (awaited < bucket_count / 8 && bits > BITS_MIN) {
        while (bits > BITS_MIN && (uint64_t)1 << bits > awaited * 4)
            bits--;
        start_resize(map, bits);
    }
}

/* Items lie anywhere in memory, and to wait for each takes longer than to move or to copy it. So a walk
 * through the buckets up to `end` has the first item of a later bucket fetched, and the second of a nearer
 * one. Unless it is inlined, gcc takes it for a function without effect. */
static inline __attribute__((always_inline)) void fetch_ahead(const struct fl__buckets *buckets,
                                                              uint64_t bucket, uint64_t end)
{
    if (bucket + AHEAD_BUCKETS >= bucket_of(buckets, end))
        return;
    __builtin_prefetch(*bucket_at(buckets, bucket + AHEAD_BUCKETS));
    const struct fl__item *nearer = *bucket_at(buckets, bucket + AHEAD_BUCKETS / 2);
    if (nearer == NULL)
        return;
    __builtin_prefetch(nearer->next);
    __builtin_prefetch(nearer->data + nearer->capacity / 2);
    __builtin_prefetch(nearer->data + nearer->capacity);
}

/* Moves the items of one bucket of the table with fewer buckets. They come in order, so each bucket of main
 * is filled from its head to its end, and is not met again. */
static bool move_bucket(struct fl__map *map)
{
    const struct fl__buckets *old = &map->old, *main = &map->main;
    uint64_t bucket = bucket_of(old, map->frontier);
    uint64_t bucket_end =
        old->bits > main->bits ? bucket + ((uint64_t)1 << (old->bits - main->bits)) : bucket + 1;
    if (!allocate_segment(map, main, bucket_of(main, map->frontier)))
        return false;

    struct fl__item **head = NULL, **tail = NULL;
    for (; bucket < bucket_end; bucket++) {
        fetch_ahead(old, bucket, FL__HASH_END);
        struct fl__item *next;
        for (struct fl__item *item = *bucket_at(old, bucket); item != NULL; item = next) {
            next = item->next;
            struct fl__item **target = bucket_at(main, bucket_of(main, item->hash));
            if (target != head)
                head = tail = target;
            *tail = item;
            tail = &item->next;
            item->next = NULL;
        }
        free_segment_before(map, old, bucket + 1);
    }
    map->frontier = bucket_start(old, bucket_end);
    return true;
}

/* Whether a table that was made for expected keys reaches as far as these have come. */
static bool is_ahead(const struct fl__map *map, uint64_t hash)
{
    return map->expected > 0 && map->main.bits > map->old.bits + 1 && hash < map->frontier;
}

/* A little of the work of a resize, after a change at `hash`. */
static void step_resize(struct fl__map *map, uint64_t hash)
{
    maybe_resize(map);
    for (int k = 0; k < STEP_BUCKETS && map->frontier != FL__HASH_END && !is_ahead(map, hash); k++) {
        if (!move_bucket(map))
            return;
        if (map->frontier == FL__HASH_END)
            free_directory(map, &map->old);
    }
}

void fl__map_expect(struct fl__map *map, uint64_t count)
{
    fl_assert(map->count == 0 && map->frontier == FL__HASH_END);
    map->expected = count < EXPECTED_MAX ? count : EXPECTED_MAX;
    uint32_t bits = BITS_MIN;
    while ((uint64_t)1 << bits < map->expected)
        bits++;
    struct fl__map first = {.frontier = FL__HASH_END, .expected = map->expected, .trees = map->trees};
    if (bits > map->main.bits + SEGMENT_BITS) {
        bool has_memory = allocate_directory(&first, &first.main, bits - SEGMENT_BITS);
        uint64_t bucket = 0;
        for (; has_memory && bucket >> first.main.bits == 0;
             bucket += (uint64_t)1 << segment_bits(&first.main))
            has_memory = allocate_segment(&first, &first.main, bucket);
        struct fl__map *unused = has_memory ? map : &first;
        free_rest(unused, &unused->main);
        if (!has_memory)
            return;
        *map = first;
    }
    if (bits > map->main.bits)
        start_resize(map, bits);
}

/* -------------------------------------------------------------------------------------------------- items */

bool fl__item_precedes(const struct fl__item *item, uint64_t hash, struct fl__bytes key)
{
    if (item->hash != hash)
        return item->hash < hash;
    size_t common = item->key_size < key.size ? item->key_size : key.size;
    int order = memcmp(item->data, key.data, common);
    return order != 0 ? order < 0 : item->key_size < key.size;
}

struct fl__item **fl__map_find(const struct fl__map *map, uint64_t hash, struct fl__bytes key, bool *found)
{
    const struct fl__buckets *buckets = table_of(map, hash);
    struct fl__item **link = bucket_at(buckets, bucket_of(buckets, hash));
    for (; *link != NULL; link = &(*link)->next) {
        struct fl__item *item = *link;
        if (item->hash == hash && fl__bytes_equal(fl__item_key(item), key)) {
            *found = true;
            return link;
        }
        if (!fl__item_precedes(item, hash, key))
            break;
    }
    *found = false;
    return link;
}

struct fl__item *const *fl__map_bucket(const struct fl__map *map, uint64_t hash)
{
    const struct fl__buckets *buckets = table_of(map, hash);
    return bucket_at(buckets, bucket_of(buckets, hash));
}

struct fl__item *fl__map_seek(const struct fl__map *map, uint64_t position)
{
    while (position < FL__HASH_END) {
        const struct fl__buckets *buckets = table_of(map, position);
        uint64_t bucket = bucket_of(buckets, position);
        fetch_ahead(buckets, bucket, buckets == &map->main ? map->frontier : FL__HASH_END); /* M2 */
        for (struct fl__item *item = *bucket_at(buckets, bucket); item != NULL; item = item->next) {
            if (item->hash >= position)
                return item;
        }
        position = bucket_start(buckets, bucket + 1);
    }
    return NULL;
}

struct fl__item *fl__map_after(const struct fl__map *map, const struct fl__item *item)
{
    return item->next != NULL ? item->next : fl__map_seek(map, (uint64_t)item->hash + 1);
}

uint32_t fl__map_list(const struct fl__map *map, uint64_t *position, const struct fl__item **out,
                      uint32_t count)
{
    uint32_t listed = 0;
    while (listed < count && *position < FL__HASH_END) {
        const struct fl__buckets *buckets = table_of(map, *position);
        const uint64_t from = *position, first = bucket_of(buckets, from);
        const uint64_t table_end = bucket_of(buckets, buckets == &map->main ? map->frontier : FL__HASH_END);
        const uint64_t segment_end = (first | (((uint64_t)1 << segment_bits(buckets)) - 1)) + 1;
        const uint64_t length = (table_end < segment_end ? table_end : segment_end) - first;
        struct fl__item *const *heads = bucket_at(buckets, first);
        for (uint64_t k = 0; k < length; k++) {
            if (k + AHEAD_BUCKETS < length)
                __builtin_prefetch(heads[k + AHEAD_BUCKETS]);
            for (const struct fl__item *item = heads[k]; item != NULL; item = item->next) {
                if (item->hash < from)
                    continue;
                if (listed == count) {
                    *position = item->hash;
                    return listed;
                }
                out[listed++] = item;
            }
        }
        *position = bucket_start(buckets, first + length);
    }
    return listed;
}

struct fl__item *fl__map_insert(struct fl__map *map, struct fl__item **link, uint64_t hash,
                                struct fl__bytes key, uint32_t value_size)
{
    size_t size = sizeof(struct fl__item) + key.size + value_size;
    struct fl__item *item = malloc(size);
    if (item == NULL)
        return NULL;
    *item = (struct fl__item){
        .next = *link,
        .hash = hash,
        .key_size = (uint32_t)key.size,
        .type = FL__TYPE_STRING,
        .frequency = FL__FREQUENCY_FIRST,
        .value_size = value_size,
        .capacity = (uint32_t)key.size + value_size,
    };
    if (key.size > 0)
        memcpy(item->data, key.data, key.size);
    *link = item;
    map->count++;
    map->memory += fl__block_size(size);
    step_resize(map, hash);
    return item;
}

void fl__map_give(struct fl__map *map, struct fl__item *item)
{
    bool found;
    struct fl__item **link = fl__map_find(map, item->hash, fl__item_key(item), &found);
    fl_assert(!found);
    item->next = *link;
    *link = item;
    map->count++;
    map->memory += fl__item_memory(item);
    fl__map_count_trees(map, item);
    step_resize(map, item->hash);
}

/* Bytes for a key and its value, and with `spare` for more of the same. */
static uint32_t choose_capacity(uint32_t needed, bool spare)
{
    return spare ? needed + (needed < SPARE_MAX ? needed : SPARE_MAX) : needed;
}

struct fl__item *fl__map_resize(struct fl__map *map, struct fl__item **link, uint32_t value_size, bool spare)
{
    struct fl__item *item = *link;
    uint32_t needed = item->key_size + value_size;
    bool fits = needed <= item->capacity;
    if (fits && (spare || item->capacity - needed <= needed / 2 + SHRINK_SLACK)) {
        item->value_size = value_size;
        return item;
    }
    uint32_t capacity = choose_capacity(needed, spare);
    struct fl__item *moved = realloc(item, sizeof *item + capacity);
    if (moved == NULL && !fits)
        return NULL;
    if (moved != NULL) {
        map->memory +=
            fl__block_size(sizeof *item + capacity) - fl__block_size(sizeof *item + moved->capacity);
        moved->capacity = capacity;
        item = *link = moved;
    }
    item->value_size = value_size;
    return item;
}

struct fl__item *fl__map_replace(struct fl__map *map, struct fl__item **link, uint32_t value_size, bool spare,
                                 bool keeps_value)
{
    const struct fl__item *old = *link;
    uint32_t capacity = choose_capacity(old->key_size + value_size, spare);
    struct fl__item *item = malloc(sizeof *item + capacity);
    if (item == NULL)
        return NULL;
    uint32_t kept_size = value_size < old->value_size ? value_size : old->value_size;
    *item = *old;
    item->value_size = value_size;
    item->capacity = capacity;
    memcpy(item->data, old->data, old->key_size + (keeps_value ? kept_size : 0));
    if (keeps_value)
        fl__item_share(item);
    *link = item;
    map->memory += fl__item_memory(item) - fl__item_memory(old);
    return item;
}

struct fl__item *fl__map_rename(struct fl__map *map, struct fl__item **link, uint64_t hash,
                                struct fl__bytes key)
{
    struct fl__item *item = *link;
    size_t needed = key.size + item->value_size;
    if (needed > item->capacity) {
        struct fl__item *moved = realloc(item, sizeof *item + needed);
        if (moved == NULL)
            return NULL;
        map->memory += fl__block_size(sizeof *item + needed) - fl__block_size(sizeof *item + moved->capacity);
        moved->capacity = (uint32_t)needed;
        item = moved;
    }
    *link = item->next;
    memmove(item->data + key.size, item->data + item->key_size, item->value_size);
    if (key.size > 0)
        memcpy(item->data, key.data, key.size);
    item->key_size = (uint32_t)key.size;
    item->hash = hash;
    bool found;
    link = fl__map_find(map, hash, key, &found);
    item->next = *link;
    *link = item;
    return fl__map_resize(map, link, item->value_size, false); /* Where the key became much shorter. */
}

struct fl__item *fl__map_take(struct fl__map *map, struct fl__item **link)
{
    struct fl__item *item = *link;
    *link = item->next;
    map->count--;
    map->memory -= fl__item_memory(item);
    fl__map_uncount_trees(map, item);
    step_resize(map, item->hash);
    return item;
}

void fl__map_free(const struct fl__map *map, struct fl__item *item)
{
    fl__item_release(map->trees, item);
    free(item);
}

void fl__map_remove(struct fl__map *map, struct fl__item **link)
{
    fl__map_free(map, fl__map_take(map, link));
}

/* ------------------------------------------------------------------------------------------------- memory */

void fl__map_count_trees(struct fl__map *map, const struct fl__item *item)
{
    if (item->form == FL__FORM_LARGE)
        map->tree_memory += fl__item_trees_memory(item);
}

void fl__map_uncount_trees(struct fl__map *map, const struct fl__item *item)
{
    if (item->form == FL__FORM_LARGE)
        map->tree_memory -= fl__item_trees_memory(item);
}

static uint64_t recount_table(const struct fl__buckets *buckets)
{
    if (buckets->segments == NULL)
        return 0;
    uint64_t size = fl__block_size(segment_count(buckets) * sizeof *buckets->segments);
    for (uint64_t k = 0; k < segment_count(buckets); k++)
        size += buckets->segments[k] != NULL ? fl__block_size(segment_size(buckets)) : 0;
    return size;
}

uint64_t fl__map_recount_buckets(const struct fl__map *map)
{
    return recount_table(&map->main) + recount_table(&map->old);
}

uint64_t fl__item_memory(const struct fl__item *item)
{
    return fl__block_size(sizeof *item + item->capacity);
}

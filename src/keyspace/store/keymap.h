/* keymap.h - the hash table of a database.
 *
 * Keys are ordered by a hash that all nodes share. So SCAN cursors work on any node, and equal states give
 * equal snapshots. The table is resized and freed in small steps. */
#ifndef FL_KEYSPACE_STORE_KEYMAP_H
#define FL_KEYSPACE_STORE_KEYMAP_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__item;
struct fl__trees;

/* 2 to the power of `bits` buckets, in segments, so that a table comes and goes in small pieces. An item's
 * bucket is the top bits of its hash. */
struct fl__buckets {
    struct fl__item ***segments; /* NULL where no bucket of a segment is in use yet, or any more. */
    uint32_t bits;
};

struct fl__map {
    struct fl__buckets main, old; /* While it is resized, items move from old to main in their order: */
    uint64_t frontier; /* hashes below this are in main, others in old. FL__HASH_END: all in main. */
    uint64_t count;
    uint64_t memory;         /* Bytes of items and buckets, as malloc takes them. */
    uint64_t tree_memory;    /* Bytes of the items' trees. Shared nodes count for each item. */
    uint64_t expected;       /* Keys on their way: the table does not shrink for want of them. */
    struct fl__trees *trees; /* Those of large values: what an item has goes with it. */
};

FL_MUST_USE int fl__map_init(struct fl__map *map, struct fl__trees *trees);
/* Frees the items of up to `bucket_count` buckets, from *position on; true once all are freed, and the map
 * with them. Nothing else may be done with the map from the first call on. */
bool fl__map_drain(struct fl__map *map, uint64_t *position, uint64_t bucket_count);
/* Where a key is, or would be: the link that names it or the first item behind it. Valid until the next
 * insertion or removal. */
struct fl__item **fl__map_find(const struct fl__map *map, uint64_t hash, struct fl__bytes key, bool *found);
/* The first item at or behind a position, and the next one behind an item; NULL: there is none. */
struct fl__item *fl__map_seek(const struct fl__map *map, uint64_t position);
struct fl__item *fl__map_after(const struct fl__map *map, const struct fl__item *item);
/* Lists up to `count` items from *position on, and moves that behind them; to FL__HASH_END if there are no
 * more. Returns how many there were. Much quicker than fl__map_after() for each. */
uint32_t fl__map_list(const struct fl__map *map, uint64_t *position, const struct fl__item **out,
                      uint32_t count);
/* Inserts an item where its key would be, with a value for the caller to fill in. NULL: no memory. */
struct fl__item *fl__map_insert(struct fl__map *map, struct fl__item **link, uint64_t hash,
                                struct fl__bytes key, uint32_t value_size);
/* Changes the value's size, keeping as much of it as fits; with `spare`, takes room for more of the same. The
 * item may move: its link is corrected, its deadline is not. NULL: no memory, nothing changed. */
struct fl__item *fl__map_resize(struct fl__map *map, struct fl__item **link, uint32_t value_size, bool spare);
/* Gives an item a key that is not there yet; its value is moved, not copied. The item may move too: its
 * deadline is not corrected. NULL: no memory, nothing changed. */
struct fl__item *fl__map_rename(struct fl__map *map, struct fl__item **link, uint64_t hash,
                                struct fl__bytes key);
void fl__map_remove(struct fl__map *map, struct fl__item **link);
void fl__map_free(const struct fl__map *map, struct fl__item *item); /* One that is in no map. */
/* Removes an item and hands it over, and puts such a one into a map where its key is not. */
struct fl__item *fl__map_take(struct fl__map *map, struct fl__item **link);
void fl__map_give(struct fl__map *map, struct fl__item *item);
/* Puts a new item in the place of another one, which is the caller's then. It has the same key, and a value
 * of that size: as much of the old one as fits, or, without `keeps_value`, bytes for the caller to write. The
 * trees of a large value are shared.
 * NULL: no memory, nothing changed. */
struct fl__item *fl__map_replace(struct fl__map *map, struct fl__item **link, uint32_t value_size, bool spare,
                                 bool keeps_value);
/* Keep `tree_memory` exact. The trees of an item in the map are uncounted before they change or are released,
 * and counted when their roots have been written to the item. Giving and taking an item does this itself. */
void fl__map_count_trees(struct fl__map *map, const struct fl__item *item);
void fl__map_uncount_trees(struct fl__map *map, const struct fl__item *item);
/* For checks: the bytes of the buckets, from a visit of each segment. */
uint64_t fl__map_recount_buckets(const struct fl__map *map);
/* Where fl__map_find() begins to look for this hash. */
struct fl__item *const *fl__map_bucket(const struct fl__map *map, uint64_t hash);
/* Makes a table for so many keys, which will come in their order, and before all others: in a small one, most
 * would lie in one bucket. `expected` is set, and for the caller to clear at their end. */
void fl__map_expect(struct fl__map *map, uint64_t count);

#endif

/* memory_check.c - recounts the memory of a store from its keys: see memory_check.h. */
#include "keyspace/apply/memory_check.h"

#include "keyspace/apply/apply.h"
#include "keyspace/collections/tree.h"
#include "keyspace/library/libraries.h"
#include "keyspace/store/database.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/script_cache.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"

#define LOADED_SLACK 4096
#define PIECE_SIZE 4096

struct recount {
    uint64_t tree_memory, other_memory;
    bool is_shared; /* Some tree has a node that another one has too. */
};

static void recount_map(struct recount *recount, const struct fl__map *map)
{
    recount->other_memory += fl__map_recount_buckets(map);
    for (const struct fl__item *item = fl__map_seek(map, 0); item != NULL; item = fl__map_after(map, item)) {
        struct fl__tree roots[FL__ROOTS_MAX];
        recount->other_memory += fl__item_memory(item);
        for (uint32_t k = fl__item_roots(item, roots); k > 0; k--)
            recount->tree_memory += fl__tree_recount(&roots[k - 1], &recount->is_shared);
    }
}

const char *fl__memory_check(const struct fl__store *store)
{
    struct recount recount = {.other_memory = fl__deadlines_memory(&store->tokens.deadlines) +
                                              fl__script_cache_memory(&store->scripts) +
                                              fl__libraries_memory(store->libraries)};
    recount_map(&recount, &store->tokens.map);
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++) {
        const struct fl__database *base = store->bases[k];
        if (base == &store->none)
            continue;
        const uint64_t before = recount.tree_memory;
        recount_map(&recount, &base->map);
        if (recount.tree_memory - before != base->map.tree_memory)
            return "counts other memory for the large values of a database than they take";
        recount.other_memory += fl__deadlines_memory(&base->deadlines);
        recount.tree_memory += fl__tree_recount(&base->hash_schedule, &recount.is_shared);
    }
    if (fl__store_memory(store) != recount.tree_memory + recount.other_memory)
        return "counts other memory than its keys take";
    if (store->walk != NULL || store->leftovers != NULL || store->trees.released != NULL)
        return NULL;
    if (recount.is_shared ? store->trees.memory >= recount.tree_memory
                          : store->trees.memory != recount.tree_memory)
        return "has allocated other trees than those of its keys";
    return NULL;
}

/* ------------------------------------------------------------------------------------------ after loading */

static uint64_t count_item_data(const struct fl__item *item)
{
    struct fl__tree roots[FL__ROOTS_MAX];
    struct fl__spot spot;
    uint64_t size = (uint64_t)item->key_size + item->value_size;
    for (uint32_t k = fl__item_roots(item, roots); k > 0; k--) {
        for (bool found = fl__tree_at(&roots[k - 1], 0, &spot); found; found = fl__tree_next(&spot))
            size += spot.element.key.size + spot.element.value.size;
    }
    return size;
}

static uint64_t count_data(struct fl__store *store)
{
    const uint32_t selected = store->database;
    uint64_t size = 0;
    for (uint32_t k = 0; k < store->base_end; k++) {
        (void)fl__store_select(store, k);
        for (const struct fl__item *item = fl__store_seek(store, 0); item != NULL;
             item = fl__store_after(store, item))
            size += fl__store_is_live(store, item) ? count_item_data(item) : 0;
    }
    (void)fl__store_select(store, selected);
    return size;
}

static int load_from(struct fl__store *loaded, struct fl__store *store)
{
    char piece[PIECE_SIZE];
    int error = fl__snapshot_write_begin(store);
    if (error != FL_OK)
        return error;
    error = fl__store_load(loaded, NULL, 0);
    for (int64_t size = 1; error == FL_OK && size > 0;) { /* A piece without bytes ends the load. */
        size = fl__snapshot_write_next(store, piece, sizeof piece);
        error = size < 0 ? (int)size : fl__store_load(loaded, piece, (size_t)size);
    }
    fl__snapshot_write_end(store);
    return error;
}

static const char *compare(struct fl__store *store, struct fl__store *loaded)
{
    if (count_data(loaded) != count_data(store))
        return "holds other data than a node that loads its snapshot";
    if (fl__store_memory(loaded) > 2 * fl__store_memory(store) + LOADED_SLACK)
        return "counts less than half the memory of a node that loads its snapshot";
    return fl__memory_check(loaded) != NULL ? "counts its memory wrongly after it has loaded its snapshot"
                                            : NULL;
}

const char *fl__memory_check_loaded(struct fl__store *store)
{
    struct fl__store *loaded = fl__store_create(store->table, store->hash_seed);
    const int error = loaded != NULL ? load_from(loaded, store) : FL_ENOMEM;
    const char *problem = NULL;
    if (error == FL_OK)
        problem = compare(store, loaded);
    else if (error != FL_ENOMEM && error != FL_EBUSY)
        problem = "cannot load its own snapshot";
    fl__store_destroy(loaded);
    return problem;
}

/* reorder.c - repairs large hashes and sets whose elements are out of order: see reorder.h.
 *
 * A snapshot may hold several values of one field, and does not say which is the newest. The order of the
 * elements is the only evidence. A binary search, also in unsorted data, ends between a smaller and a larger
 * element, and it reaches only a few places of a misordered tree. So the elements that were written after the
 * restore lie inside long ascending runs, while the restored ones form runs of two or three by chance. The
 * copy takes the value that lies inside the longest run. That is a good guess and no more, but it depends on
 * the snapshot's bytes alone. */
#include "keyspace/store/reorder.h"

#include "keyspace/store/database.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"

#include <string.h>

/* Whether `first` stands before `second` in a tree that is ordered by hash. */
static bool precedes(const struct fl__trees *trees, struct fl__bytes first, struct fl__bytes second)
{
    const uint64_t first_hash = fl__trees_hash(trees, first), second_hash = fl__trees_hash(trees, second);
    if (first_hash != second_hash)
        return first_hash < second_hash;
    const size_t common = first.size < second.size ? first.size : second.size;
    const int order = common > 0 ? memcmp(first.data, second.data, common) : 0;
    return order != 0 ? order < 0 : first.size < second.size;
}

void fl__order_check_next(struct fl__order_check *check, const struct fl__trees *trees,
                          const struct fl__tree *tree, const struct fl__element *element)
{
    const uint64_t hash = fl__trees_hash(trees, element->key);
    struct fl__spot last;
    if (hash <= check->last_hash && fl__tree_count(tree) > 0 &&
        fl__tree_at(tree, fl__tree_count(tree) - 1, &last) &&
        !precedes(trees, last.element.key, element->key))
        check->is_broken = true;
    check->last_hash = hash;
}

/* ---------------------------------------------------------------------------------------- the sorted copy */

/* The number of ascending elements from the one at `spot` on. */
static uint64_t measure_run(const struct fl__trees *trees, struct fl__spot spot)
{
    uint64_t length = 1;
    for (struct fl__bytes last = spot.element.key;
         fl__tree_next(&spot) && precedes(trees, last, spot.element.key); last = spot.element.key)
        length++;
    return length;
}

struct copying {
    struct fl__trees *trees;
    struct fl__tree copy;
    struct fl__tree weights; /* By name: the weight of the value that the copy has, unless that is 0. */
};

/* Takes the element, unless the copy has a value of that name with a higher weight. False: no memory. */
static bool offer(struct copying *copying, const struct fl__element *element, uint64_t weight)
{
    const struct fl__element weighed = {element->key, {(const char *)&weight, sizeof weight}};
    struct fl__spot spot;
    uint64_t best = 0;
    if (fl__tree_find(copying->trees, &copying->weights, &weighed, &spot))
        memcpy(&best, spot.element.value.data, sizeof best);
    if (weight < best)
        return true;
    return fl__tree_put(copying->trees, &copying->copy, element) >= 0 &&
           (weight == 0 || fl__tree_put(copying->trees, &copying->weights, &weighed) >= 0);
}

int fl__reorder_copy(struct fl__trees *trees, const struct fl__tree *misordered, struct fl__tree *out)
{
    struct copying copying = {trees, FL__TREE_EMPTY(FL__BY_HASH), FL__TREE_EMPTY(FL__BY_HASH)};
    const uint64_t count = fl__tree_count(misordered);
    uint64_t run_first = 0, run_end = 0;
    struct fl__spot spot;
    bool is_whole = true;
    for (bool found = fl__tree_at(misordered, 0, &spot); found && is_whole; found = fl__tree_next(&spot)) {
        if (spot.rank == run_end) {
            run_first = spot.rank;
            run_end = run_first + measure_run(trees, spot);
        }
        /* A search may also end before the first element of the tree, or after its last one. */
        const bool is_inside =
            (spot.rank > run_first || spot.rank == 0) && (spot.rank + 1 < run_end || run_end == count);
        is_whole = offer(&copying, &spot.element, is_inside ? run_end - run_first : 0);
    }
    fl__tree_release(trees, &copying.weights);
    if (!is_whole)
        fl__tree_release(trees, &copying.copy);
    *out = copying.copy;
    return is_whole ? FL_OK : FL_ENOMEM;
}

/* A snapshot that is being written reads the first root only, so the second one may change in place. */
static void store_copy(struct fl__map *map, struct fl__item *item, const struct fl__tree *copy)
{
    memcpy(item->data + item->key_size + sizeof *copy, copy, sizeof *copy);
    fl__map_count_trees(map, item);
}

bool fl__reorder_put(struct fl__map *map, struct fl__item *item, const struct fl__element *element)
{
    struct fl__tree roots[FL__ROOTS_MAX];
    (void)fl__item_roots(item, roots);
    fl__map_uncount_trees(map, item);
    const int result = fl__tree_put(map->trees, &roots[1], element);
    store_copy(map, item, &roots[1]);
    return result >= 0;
}

bool fl__reorder_remove(struct fl__map *map, struct fl__item *item, struct fl__bytes name)
{
    struct fl__tree roots[FL__ROOTS_MAX];
    (void)fl__item_roots(item, roots);
    fl__map_uncount_trees(map, item);
    const int result = fl__tree_remove(map->trees, &roots[1], &(struct fl__element){.key = name});
    store_copy(map, item, &roots[1]);
    return result >= 0;
}

/* --------------------------------------------------------------------------------------------- at level 7 */

static void replace_by_copy(struct fl__store *store, const struct fl__item *old)
{
    struct fl__tree roots[FL__ROOTS_MAX];
    bool found;
    (void)fl__item_roots(old, roots);
    if (fl__tree_count(&roots[1]) == 0) {
        (void)fl__store_remove_emptied(store, fl__item_key(old));
        return;
    }
    struct fl__tree copy = fl__tree_share(&roots[1]);
    struct fl__item **link = fl__map_find(&store->base->map, old->hash, fl__item_key(old), &found);
    struct fl__item *item = fl__store_resize(store, link, sizeof copy, false, false);
    if (item == NULL) {
        fl__tree_release(&store->trees, &copy);
        return;
    }
    memcpy(item->data + item->key_size, &copy, sizeof copy);
    fl__map_count_trees(&store->base->map, item);
}

void fl__reorder_finish(struct fl__store *store)
{
    for (uint32_t database = 0; database < store->base_end; database++) {
        const uint32_t before = fl__store_select(store, database);
        for (const struct fl__item *item = fl__store_seek(store, 0), *next; item != NULL; item = next) {
            next = fl__store_after(store, item);
            if (fl__reorder_has_copy(item) && fl__store_is_live(store, item) && !store->broken)
                replace_by_copy(store, item);
        }
        (void)fl__store_select(store, before);
    }
    store->misordered_count = 0;
    store->repaired_at = store->index;
}

fl_index fl__store_repaired_at(const struct fl__store *store)
{
    return store->repaired_at;
}

uint64_t fl__store_misordered(const struct fl__store *store)
{
    return store->misordered_count;
}

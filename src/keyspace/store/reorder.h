/* reorder.h - repairs large hashes and sets whose elements are out of order.
 *
 * Versions before level 7 changed the hash seed when a cluster was restored or recovered, and kept the
 * elements in the order of the old seed. Lookups in such a tree miss most elements, HSET and SADD add
 * duplicates, and snapshots pass all of that on.
 *
 * Entries below level 7 must still do what they did then: clients were told their results, and members of the
 * older version may be applying them too. So the loader keeps the misordered tree as the value's first root,
 * and builds a sorted copy without duplicates as its second root:
 *
 *   - Entries below level 7 use the first tree. Each of their changes is also made, by name, in the copy.
 *   - Reads outside of entries use the copy, so they find every element at once.
 *   - The first entry of level 7 replaces the first tree by the copy.
 *
 * The copy is not saved in snapshots: below level 7 their bytes are those that the older version writes. */
#ifndef FL_KEYSPACE_VALUES_REORDER_H
#define FL_KEYSPACE_VALUES_REORDER_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/collections/tree.h"
#include "keyspace/store/item.h"
#include "keyspace/store/type.h"

struct fl__map;

/* Whether the elements of a large hash or set have arrived in their order so far. Zero it for each value. */
struct fl__order_check {
    uint64_t last_hash;
    bool is_broken;
};

/* For the loader, before it appends the element to the tree. */
void fl__order_check_next(struct fl__order_check *check, const struct fl__trees *trees,
                          const struct fl__tree *tree, const struct fl__element *element);

/* Builds the sorted copy of a misordered tree. FL_ENOMEM: *out is empty. */
FL_MUST_USE int fl__reorder_copy(struct fl__trees *trees, const struct fl__tree *misordered,
                                 struct fl__tree *out);

/* Whether an item is a hash or a set that has a sorted copy as its second root. */
static inline bool fl__reorder_has_copy(const struct fl__item *item)
{
    return item->form == FL__FORM_LARGE &&
           item->value_size == (fl__types[item->type].tree_count + 1) * sizeof(struct fl__tree);
}

/* Change the sorted copy of an item that has one. False: no memory. */
FL_MUST_USE bool fl__reorder_put(struct fl__map *map, struct fl__item *item,
                                 const struct fl__element *element);
FL_MUST_USE bool fl__reorder_remove(struct fl__map *map, struct fl__item *item, struct fl__bytes name);

/* Replaces every misordered tree of the store by its sorted copy, as a change of the entry that runs. */
void fl__reorder_finish(struct fl__store *store);

uint64_t fl__store_misordered(const struct fl__store *store); /* How many values await their repair. */

/* The entry at which this store repaired misordered values; 0: it has not. Loading keeps it. */
fl_index fl__store_repaired_at(const struct fl__store *store);

#endif

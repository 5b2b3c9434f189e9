/* tree_node.h - the leaves and branches of a B-tree. Only tree_node.c, tree_find.c and tree.c use this
 * header; all other files use tree.h.
 *
 * Leaves are packs. A branch knows of each child how many elements it has, what they take, and the leading 64
 * bits of its first element's place in the order; only where these are equal is the element itself looked at.
 *
 * Invariants:
 *   T1  Nothing outside depends on where leaves end.
 *   T2  A node with more than one reference is never changed: a change copies the path to its leaf first.
 *   T3  All leaves are equally deep and none is empty. Branches have FL__FILL_MIN children at least, the root
 *       2.
 *   T4  What a branch says of its children is so.
 *   T5  A node in the list of those released has no reference, and holds one to each of its children. */
#ifndef FL_KEYSPACE_COLLECTIONS_TREE_NODE_H
#define FL_KEYSPACE_COLLECTIONS_TREE_NODE_H

#include <fairlead/raft.h>

#include "keyspace/collections/pack.h"
#include "keyspace/collections/tree.h"

#define FL__FAN 32
#define FL__FILL_MIN 8

/* A leaf is this and a pack. */
struct fl__node {
    uint32_t refs;
    uint16_t room; /* Of a leaf: for its pack. */
    uint8_t level; /* 0: a leaf. */
    bool has_apart;
};

struct fl__branch {
    struct fl__node node;
    uint32_t count;
    uint64_t elements, memory; /* Of all children together; memory includes the branch. */
    uint64_t leads[FL__FAN], totals[FL__FAN], sizes[FL__FAN];
    struct fl__node *children[FL__FAN];
};

static inline char *fl__leaf_pack(struct fl__node *leaf)
{
    return (char *)(leaf + 1);
}

static inline const char *fl__leaf_packed(const struct fl__node *leaf)
{
    return (const char *)(leaf + 1);
}

static inline struct fl__branch *fl__branch_of(struct fl__node *node)
{
    return (struct fl__branch *)(void *)node;
}

static inline const struct fl__branch *fl__branch_seen(const struct fl__node *node)
{
    return (const struct fl__branch *)(const void *)node;
}

uint64_t fl__tree_node_count(const struct fl__node *node);      /* Elements. */
uint64_t fl__tree_node_memory(const struct fl__node *node);     /* Bytes, with all below it. */
uint64_t fl__tree_node_own_memory(const struct fl__node *node); /* Bytes, without what is below it. */

/* All have one reference, the caller's. NULL: no memory. */
struct fl__node *fl__leaf_create(struct fl__trees *trees, size_t room);
struct fl__branch *fl__branch_create(struct fl__trees *trees, uint8_t level);
struct fl__apart *fl__apart_create(struct fl__trees *trees, enum fl__tree_order order,
                                   const struct fl__element *element);
/* Give a reference back. NULL does nothing. */
void fl__tree_node_drop(struct fl__trees *trees, struct fl__node *node);
void fl__apart_drop(struct fl__trees *trees, struct fl__apart *apart);
/* Frees a node that nobody refers to, and whose children or elements are another one's now. */
void fl__tree_node_free(struct fl__trees *trees, struct fl__node *node);
/* Makes the node that `link` refers to one that may be changed (T2). False: no memory. */
FL_MUST_USE bool fl__tree_node_own(struct fl__trees *trees, struct fl__node **link);

/* Elements are in the order of this number, and where it is equal, in that of their keys. */
uint64_t fl__order_lead(const struct fl__trees *trees, enum fl__tree_order order,
                        const struct fl__element *element);

/* fl__order_lead() of an element that was read from that place of a leaf. */
static inline uint64_t fl__leaf_lead(const struct fl__trees *trees, enum fl__tree_order order,
                                     const char *pack, uint32_t place, const struct fl__element *element)
{
    const struct fl__apart *apart =
        element->key.size > 128 && order == FL__BY_HASH ? fl__pack_apart(pack, place) : NULL;
    return apart != NULL ? apart->hash : fl__order_lead(trees, order, element);
}

/* After a change of a child: the branch notes it (T4). */
void fl__branch_note(const struct fl__trees *trees, enum fl__tree_order order, struct fl__branch *branch,
                     uint32_t at);
void fl__branch_add(const struct fl__trees *trees, enum fl__tree_order order, struct fl__branch *branch,
                    uint32_t at, struct fl__node *child);
/* Takes children out; they are the caller's then. */
void fl__branch_take(struct fl__branch *branch, uint32_t at, uint32_t count);
/* Moves `count` children, from `first` on, to the place `at` of another branch. */
void fl__branch_move(struct fl__branch *to, uint32_t at, struct fl__branch *from, uint32_t first,
                     uint32_t count);

#endif

/* tree.h - copy-on-write B-trees with ranks, which hold the elements of large values.
 *
 * A tree is a handle of a few bytes, and owns the nodes behind it. Behind a key the handle is unaligned, and
 * is copied in and out with memcpy(). Exactly one copy of a handle may be used and released. fl__tree_share()
 * makes an independent tree with the same elements in constant time, for a snapshot for example. Each later
 * change of either tree copies a few KiB at most.
 *
 * Every change may give the handle another root. So the owner writes the handle back after a change, also
 * after an error. After FL_ENOMEM the elements are undefined, and the tree may only be released.
 *
 * Elements have ranks from 0 on. Keys and values may have any size up to UINT32_MAX. An element that is
 * passed in is copied, and must not point into the tree that is changed. An element that is returned points
 * into the tree, is not aligned, and is valid until its handle is changed or released. Changes of a tree that
 * shares its nodes do not affect it. */
#ifndef FL_KEYSPACE_COLLECTIONS_TREE_H
#define FL_KEYSPACE_COLLECTIONS_TREE_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/collections/pack.h"

struct fl__node;

/* Keys, fields and members are ordered by (hash, name), with a hash that all nodes agree on. This is the
 * order of SCAN: a position in it is a hash, and FL__HASH_END is behind all. With 52 bits, a cursor is exact
 * in the doubles of some clients. */
#define FL__HASH_BITS 52
#define FL__HASH_END ((uint64_t)1 << FL__HASH_BITS)

enum fl__tree_order {
    FL__BY_PLACE, /* As they were inserted: lists. */
    FL__BY_HASH,  /* By (fl__trees_hash() of the key, key): hashes, sets, members of sorted sets. */
    FL__BY_SCORE, /* By (score, key), the value being the score (score.h): sorted sets. */
    FL__BY_BYTES, /* By key, as memcmp() compares: streams. */
};

/* What all trees of a store have in common. */
struct fl__trees {
    uint64_t hash_seed; /* Of the store. */
    /* Bytes that all of them take, as malloc takes them: what they share counts once, and what was released
     * counts until it is freed. */
    uint64_t memory;
    struct fl__node *released; /* To be freed. */
    uint64_t made;             /* About KiB allocated, since some of these were last freed. */
};

struct fl__tree {
    struct fl__node *root; /* NULL: it is empty. */
    enum fl__tree_order order;
};

#define FL__TREE_EMPTY(its_order) ((struct fl__tree){NULL, (its_order)})

/* The position of a key in the order BY_HASH: below FL__HASH_END, and the same on all nodes. */
uint64_t fl__trees_hash(const struct fl__trees *trees, struct fl__bytes key);
/* Frees up to `count` nodes, of a KiB each, of what was released, and one more for each KiB allocated since
 * the last call: so what is left does not grow. True once nothing is left. */
bool fl__trees_tidy(struct fl__trees *trees, uint64_t count);

uint64_t fl__tree_count(const struct fl__tree *tree);  /* Elements. */
uint64_t fl__tree_memory(const struct fl__tree *tree); /* Bytes, with all that it shares. */
/* For checks: fl__tree_memory() from a visit of each node. Sets *is_shared if another tree has part of it. */
uint64_t fl__tree_recount(const struct fl__tree *tree, bool *is_shared);
struct fl__tree fl__tree_share(const struct fl__tree *tree);
/* Leaves all elements to be freed by fl__trees_tidy(), and the tree empty. Takes no time. */
void fl__tree_release(struct fl__trees *trees, struct fl__tree *tree);

/* ------------------------------------------------------------------------------------------------ looking */

/* A place in a tree. */
struct fl__spot {
    uint64_t rank;
    struct fl__element element; /* Only if there is one with that rank. */
    /* The tree's own. */
    const struct fl__node *root, *leaf;
    uint32_t place;
};

/* Each returns whether there is an element. If there is none, the spot is at the end, and its rank the number
 * of elements; for `previous` from the first one, it stays where it is. */
bool fl__tree_at(const struct fl__tree *tree, uint64_t rank, struct fl__spot *out);
bool fl__tree_next(struct fl__spot *spot);
bool fl__tree_previous(struct fl__spot *spot);
/* The first element whose hash, score (as fl__score_rank() has it) or key's first 8 bytes (as a big-endian
 * number, filled up with 0) is at least `position`. Not BY_PLACE. */
bool fl__tree_seek(const struct fl__trees *trees, const struct fl__tree *tree, uint64_t position,
                   struct fl__spot *out);
/* Finds a key; BY_SCORE, a key with its score. False: it is not there, and *out is where it would be: at the
 * first element behind that place, or at the end. Not BY_PLACE. */
bool fl__tree_find(const struct fl__trees *trees, const struct fl__tree *tree,
                   const struct fl__element *element, struct fl__spot *out);

/* ----------------------------------------------------------------------------------------------- changing */

/* Puts an element where it belongs, or gives the one with this key another value. 1: it is new; 0: it was
 * there; or FL_ENOMEM. Not BY_PLACE. */
FL_MUST_USE int fl__tree_put(struct fl__trees *trees, struct fl__tree *tree,
                             const struct fl__element *element);
/* Inserts an element before the one with that rank, or at the end. BY_PLACE anywhere; in other orders only
 * where it belongs, which is not checked: a loader appends elements in their order. */
FL_MUST_USE int fl__tree_insert(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank,
                                const struct fl__element *element);
/* As fl__tree_insert() at the end. It is much quicker for many elements, because the last leaf gets all its
 * room at once; so a tree takes up to a KiB more. */
FL_MUST_USE int fl__tree_append(struct fl__trees *trees, struct fl__tree *tree,
                                const struct fl__element *element);
/* Gives the element with that rank, which must be there, another key and value, which belong there. */
FL_MUST_USE int fl__tree_replace(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank,
                                 const struct fl__element *element);
/* Removes an element, found as by fl__tree_find(). 1: it was there; 0: it was not; or FL_ENOMEM. */
FL_MUST_USE int fl__tree_remove(struct fl__trees *trees, struct fl__tree *tree,
                                const struct fl__element *element);
/* Removes `count` elements from that rank on, which must be there, in a time that hardly depends on their
 * number. */
FL_MUST_USE int fl__tree_cut(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank, uint64_t count);

#endif

/* tree.c - changes trees: tree_node.h has the rules.
 *
 * All changes go by rank: a change by key finds its rank first, without changing anything. Then the path
 * to the leaf is made one that may be changed, the leaf is changed, and each branch on the way back notes
 * it. */
#include "keyspace/collections/tree.h"

#include "keyspace/collections/tree_node.h"

#include <stdlib.h>
#include <string.h>

#define LEAF_SIZE 1024       /* Of a pack that is not split yet. */
#define LEAF_STEP 48         /* In these its room grows; malloc gives multiples of 16. */
#define LEAF_SLACK 128       /* Room that is not worth keeping. */
#define APPEND_HEIGHT 2      /* In a tree so high, one leaf's spare room is a small part of the memory. */
#define HEIGHT_MAX 20        /* 8 to the power of 20 leaves. */
#define ELEMENT_SIZE_MAX 512 /* Larger ones have a block of their own. */

struct step {
    struct fl__branch *branch;
    uint32_t at; /* The child that the way takes. */
};

/* A way from the root, to a leaf or a branch. */
struct path {
    struct step steps[HEIGHT_MAX + 1]; /* By level; leaves have none. */
    uint32_t height, level;            /* Of the root, and of the node at the end. */
    struct fl__node **link;            /* Refers to that node, */
    uint32_t place;                    /* in which this is the place, if it is a leaf. */
};

uint64_t fl__tree_count(const struct fl__tree *tree)
{
    return tree->root == NULL ? 0 : fl__tree_node_count(tree->root);
}

uint64_t fl__tree_memory(const struct fl__tree *tree)
{
    return tree->root == NULL ? 0 : fl__tree_node_memory(tree->root);
}

struct fl__tree fl__tree_share(const struct fl__tree *tree)
{
    if (tree->root != NULL)
        tree->root->refs++;
    return *tree;
}

void fl__tree_release(struct fl__trees *trees, struct fl__tree *tree)
{
    if (tree->root != NULL)
        fl__tree_node_drop(trees, tree->root);
    tree->root = NULL;
}

/* -------------------------------------------------------------------------------------------------- paths */

/* The way to the element of a rank, every node of which may be changed then. With `is_gap`, to the place
 * between this element and the one before it, in the leaf of the latter. It ends early at a branch whose
 * child begins there, and has at most `whole` elements. False: no memory. */
static bool open_path(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank, bool is_gap,
                      uint64_t whole, struct path *path)
{
    struct fl__node **link = &tree->root;
    path->height = tree->root->level;
    for (;;) {
        if (!fl__tree_node_own(trees, link))
            return false;
        path->level = (*link)->level;
        path->link = link;
        path->place = (uint32_t)rank;
        if (path->level == 0)
            return true;
        struct fl__branch *branch = fl__branch_of(*link);
        uint32_t at = 0;
        for (; rank >= branch->totals[at] + is_gap; at++)
            rank -= branch->totals[at];
        path->steps[path->level] = (struct step){branch, at};
        if (rank == 0 && branch->totals[at] <= whole)
            return true;
        link = &branch->children[at];
    }
}

/* Gives a leaf room for a pack of that size. False: no memory. */
static bool make_room(struct fl__trees *trees, struct fl__node **link, size_t size)
{
    struct fl__node *leaf = *link;
    if (size <= leaf->room && leaf->room - size < LEAF_SLACK)
        return true;
    const size_t room = (size + LEAF_STEP - 1) / LEAF_STEP * LEAF_STEP;
    const uint64_t before = fl__tree_node_own_memory(leaf);
    struct fl__node *moved = realloc(leaf, sizeof *leaf + room);
    if (moved == NULL)
        return size <= leaf->room;
    moved->room = (uint16_t)room;
    trees->memory += fl__tree_node_own_memory(moved) - before;
    *link = moved;
    return true;
}

/* --------------------------------------------------------------------------------------------- insertions */

/* Moves the elements from `keep` on into a new leaf. NULL: no memory. */
static struct fl__node *split_leaf(struct fl__trees *trees, struct fl__node **link, uint32_t keep)
{
    const uint32_t moved = fl__pack_count(fl__leaf_packed(*link)) - keep;
    const size_t size = fl__pack_size(fl__leaf_packed(*link));
    struct fl__node *right = fl__leaf_create(trees, moved == 0 ? LEAF_STEP : size);
    if (right == NULL)
        return NULL;
    fl__pack_append(fl__leaf_pack(right), fl__leaf_packed(*link), keep, moved);
    fl__pack_remove(fl__leaf_pack(*link), keep, moved);
    right->has_apart = (*link)->has_apart;
    (void)make_room(trees, &right, fl__pack_size(fl__leaf_packed(right))); /* They become smaller. */
    (void)make_room(trees, link, fl__pack_size(fl__leaf_packed(*link)));
    return right;
}

/* The place in the middle of a leaf's bytes. */
static uint32_t middle_of(const char *pack)
{
    const uint32_t count = fl__pack_count(pack);
    const size_t half = fl__pack_end(pack, count - 1) / 2;
    uint32_t place = 1;
    while (place < count - 1 && fl__pack_end(pack, place) < half)
        place++;
    return place < count ? place : count;
}

/* Where a full leaf is split for an element that comes to a place. What comes at either end of the tree is
 * followed by more of the same, mostly: there, leaves are left full. */
static uint32_t choose_split(const struct fl__tree *tree, uint64_t rank, const char *pack)
{
    if (rank == 0)
        return 0;
    return rank == fl__tree_count(tree) ? fl__pack_count(pack) : middle_of(pack);
}

/* By how much a pack becomes longer with an element, which may have a block of its own. */
static size_t growth_of(const char *pack, const struct fl__element *element, const struct fl__apart *apart)
{
    return apart == NULL ? fl__pack_growth(pack, element) : FL__PACK_APART_GROWTH;
}

static bool add_to_leaf(struct fl__trees *trees, struct fl__node **link, uint32_t place,
                        const struct fl__element *element, struct fl__apart *apart, size_t room_min)
{
    const size_t size =
        fl__pack_size(fl__leaf_packed(*link)) + growth_of(fl__leaf_packed(*link), element, apart);
    if (!make_room(trees, link, size > room_min ? size : room_min))
        return false;
    if (apart == NULL) {
        fl__pack_insert(fl__leaf_pack(*link), place, element);
    } else {
        apart->refs++;
        fl__pack_insert_apart(fl__leaf_pack(*link), place, apart);
        (*link)->has_apart = true;
    }
    return true;
}

/* Notes a change along the path, and puts a new node, if there is one, behind the one at its end. */
static int close_path(struct fl__trees *trees, struct fl__tree *tree, struct path *path,
                      struct fl__node *right)
{
    for (uint32_t level = path->level + 1; level <= path->height; level++) {
        struct fl__branch *branch = path->steps[level].branch, *home = branch, *half = NULL;
        uint32_t at = path->steps[level].at;
        fl__branch_note(trees, tree->order, branch, at);
        if (right == NULL)
            continue;
        if (branch->count == FL__FAN) {
            half = fl__branch_create(trees, (uint8_t)level);
            if (half == NULL) {
                fl__tree_node_drop(trees, right);
                return FL_ENOMEM;
            }
            const uint32_t keep = at == 0             ? FL__FILL_MIN
                                  : at == FL__FAN - 1 ? FL__FAN - FL__FILL_MIN
                                                      : FL__FAN / 2;
            fl__branch_move(half, 0, branch, keep, FL__FAN - keep);
            if (at >= keep) {
                home = half;
                at -= keep;
            }
        }
        fl__branch_add(trees, tree->order, home, at + 1, right);
        right = half == NULL ? NULL : &half->node;
    }
    if (right == NULL)
        return FL_OK;
    struct fl__branch *root = fl__branch_create(trees, (uint8_t)(path->height + 1));
    if (root == NULL) {
        fl__tree_node_drop(trees, right);
        return FL_ENOMEM;
    }
    fl__branch_add(trees, tree->order, root, 0, tree->root);
    fl__branch_add(trees, tree->order, root, 1, right);
    tree->root = &root->node;
    return FL_OK;
}

/* The leaf that gets the element has room for a pack of `room_min` bytes afterwards. */
static int insert(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank,
                  const struct fl__element *element, struct fl__apart *apart, size_t room_min)
{
    struct path path;
    if (tree->root == NULL)
        tree->root = fl__leaf_create(trees, LEAF_STEP);
    if (tree->root == NULL || !open_path(trees, tree, rank, true, 0, &path))
        return FL_ENOMEM;
    const char *pack = fl__leaf_packed(*path.link);
    const size_t growth = growth_of(pack, element, apart);
    struct fl__node *right = NULL, **link = path.link;
    if (fl__pack_count(pack) > 0 && fl__pack_size(pack) + growth > LEAF_SIZE) {
        const uint32_t keep = choose_split(tree, rank, pack);
        right = split_leaf(trees, path.link, keep);
        if (right == NULL)
            return FL_ENOMEM;
        if (path.place > keep || fl__pack_count(fl__leaf_packed(right)) == 0) {
            link = &right;
            path.place -= keep;
        }
    }
    if (!add_to_leaf(trees, link, path.place, element, apart, room_min)) {
        if (right != NULL)
            fl__tree_node_drop(trees, right);
        return FL_ENOMEM;
    }
    return close_path(trees, tree, &path, right);
}

static bool is_large(const struct fl__element *element)
{
    return element->key.size + element->value.size > ELEMENT_SIZE_MAX;
}

/* False: the last leaf has no room, or a node on the way to it is shared (T2). */
static bool append_in_place(struct fl__tree *tree, const struct fl__element *element)
{
    struct fl__node *node = tree->root;
    while (node->refs == 1 && node->level > 0)
        node = fl__branch_of(node)->children[fl__branch_of(node)->count - 1];
    if (node->refs > 1 ||
        !fl__pack_push(fl__leaf_pack(node), node->room < LEAF_SIZE ? node->room : LEAF_SIZE, element))
        return false;
    for (node = tree->root; node->level > 0;) {
        struct fl__branch *branch = fl__branch_of(node);
        branch->elements++;
        branch->totals[branch->count - 1]++;
        node = branch->children[branch->count - 1];
    }
    return true;
}

static int append_small(struct fl__trees *trees, struct fl__tree *tree, const struct fl__element *element)
{
    return append_in_place(tree, element)
               ? FL_OK
               : insert(trees, tree, fl__tree_count(tree), element, NULL, LEAF_SIZE);
}

int fl__tree_insert(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank,
                    const struct fl__element *element)
{
    const uint64_t count = fl__tree_count(tree);
    fl_assert(rank <= count);
    /* Not for lists: one that is used as a stack would resize its last leaf with each push and pop. */
    if (tree->order == FL__BY_BYTES && rank == count && count > 0 && tree->root->level >= APPEND_HEIGHT &&
        !is_large(element))
        return append_small(trees, tree, element);
    if (!is_large(element))
        return insert(trees, tree, rank, element, NULL, 0);
    struct fl__apart *apart = fl__apart_create(trees, tree->order, element);
    if (apart == NULL)
        return FL_ENOMEM;
    int error = insert(trees, tree, rank, NULL, apart, 0);
    fl__apart_drop(trees, apart);
    return error;
}

int fl__tree_append(struct fl__trees *trees, struct fl__tree *tree, const struct fl__element *element)
{
    if (tree->root == NULL || is_large(element))
        return fl__tree_insert(trees, tree, fl__tree_count(tree), element);
    return append_small(trees, tree, element);
}

/* ----------------------------------------------------------------------------------------------- removals */

static bool is_small(const struct fl__node *node)
{
    return node->level > 0 ? fl__branch_seen(node)->count < FL__FILL_MIN
                           : fl__pack_size(fl__leaf_packed(node)) < LEAF_SIZE / 4;
}

/* Moves what is in the right one of two leaves into the left one. False: no memory. */
static bool join_leaves(struct fl__trees *trees, struct fl__branch *parent, uint32_t at)
{
    struct fl__node **left = &parent->children[at], *right = parent->children[at + 1];
    const size_t size =
        fl__pack_size(fl__leaf_packed(*left)) + fl__pack_size(fl__leaf_packed(right)) - FL__PACK_HEAD_SIZE;
    if (!make_room(trees, left, size))
        return false;
    fl__pack_append(fl__leaf_pack(*left), fl__leaf_packed(right), 0, fl__pack_count(fl__leaf_packed(right)));
    (*left)->has_apart |= right->has_apart;
    fl__tree_node_free(trees, right);
    return true;
}

/* The same of branches. False: they are too full, and have half of all each now. */
static bool join_branches(struct fl__trees *trees, struct fl__branch *left, struct fl__branch *right)
{
    const uint32_t half = (left->count + right->count) / 2;
    if (left->count + right->count <= FL__FAN) {
        fl__branch_move(left, left->count, right, 0, right->count);
        fl__tree_node_free(trees, &right->node);
        return true;
    }
    if (left->count > half)
        fl__branch_move(right, 0, left, half, left->count - half);
    else
        fl__branch_move(left, left->count, right, 0, half - left->count);
    return false;
}

/* Joins a child that has become small with one beside it (T3). 1: it did; 0: there is no need, or no room; or
 * FL_ENOMEM. */
static int maybe_join(struct fl__trees *trees, struct fl__tree *tree, struct fl__branch *parent, uint32_t at)
{
    if (parent->count == 1 || !is_small(parent->children[at]))
        return 0;
    at -= at == parent->count - 1;
    struct fl__node **left = &parent->children[at], **right = left + 1;
    const bool are_leaves = (*left)->level == 0;
    if (are_leaves && fl__pack_size(fl__leaf_packed(*left)) + fl__pack_size(fl__leaf_packed(*right)) >
                          (size_t)LEAF_SIZE / 4 * 3)
        return 0;
    if (!fl__tree_node_own(trees, left) || !fl__tree_node_own(trees, right))
        return FL_ENOMEM;
    bool is_joined = are_leaves || join_branches(trees, fl__branch_of(*left), fl__branch_of(*right));
    if (are_leaves && !join_leaves(trees, parent, at))
        return FL_ENOMEM;
    if (is_joined)
        fl__branch_take(parent, at + 1, 1);
    else
        fl__branch_note(trees, tree->order, parent, at + 1);
    fl__branch_note(trees, tree->order, parent, at);
    return 1;
}

/* At the end of a path: elements of the leaf, or children of the branch that are wholly among the `count` to
 * be removed. Returns how many elements. */
static uint64_t remove_there(struct fl__trees *trees, struct path *path, uint64_t count)
{
    if (path->level > 0) {
        struct fl__branch *branch = path->steps[path->level].branch;
        const uint32_t first = path->steps[path->level].at;
        uint64_t removed = 0;
        uint32_t at = first;
        for (; at < branch->count && branch->totals[at] <= count - removed; at++) {
            removed += branch->totals[at];
            fl__tree_node_drop(trees, branch->children[at]);
        }
        fl__branch_take(branch, first, at - first);
        return removed;
    }
    struct fl__node *leaf = *path->link;
    const uint32_t rest = fl__pack_count(fl__leaf_packed(leaf)) - path->place;
    const uint32_t removed = count < rest ? (uint32_t)count : rest;
    for (uint32_t k = 0; leaf->has_apart && k < removed; k++)
        fl__apart_drop(trees, fl__pack_apart(fl__leaf_packed(leaf), path->place + k));
    fl__pack_remove(fl__leaf_pack(leaf), path->place, removed);
    (void)make_room(trees, path->link, fl__pack_size(fl__leaf_packed(leaf))); /* It becomes smaller. */
    return removed;
}

static void lower_root(struct fl__trees *trees, struct fl__tree *tree)
{
    while (tree->root->level > 0 && fl__branch_of(tree->root)->count == 1) {
        struct fl__node *root = tree->root;
        tree->root = fl__branch_of(root)->children[0];
        fl__tree_node_free(trees, root);
    }
}

/* Joins nodes on the way to a rank until none is small that could be joined. */
static int mend(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank)
{
    for (bool is_joined = true; is_joined;) {
        struct path path;
        is_joined = false;
        if (!open_path(trees, tree, rank, false, 0, &path))
            return FL_ENOMEM;
        for (uint32_t level = 1; level <= path.height; level++) {
            fl__branch_note(trees, tree->order, path.steps[level].branch, path.steps[level].at);
            int joined = maybe_join(trees, tree, path.steps[level].branch, path.steps[level].at);
            if (joined < 0)
                return joined;
            is_joined |= joined > 0;
        }
        lower_root(trees, tree);
    }
    return FL_OK;
}

int fl__tree_cut(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank, uint64_t count)
{
    bool has_small = false;
    fl_assert(rank <= fl__tree_count(tree) && count <= fl__tree_count(tree) - rank);
    while (count > 0) {
        struct path path = {.level = 0};
        if (count == fl__tree_count(tree)) {
            fl__tree_release(trees, tree);
            return FL_OK;
        }
        if (!open_path(trees, tree, rank, false, count, &path))
            return FL_ENOMEM;
        count -= remove_there(trees, &path, count);
        for (uint32_t level = path.level + 1; level <= path.height; level++) {
            const struct step *step = &path.steps[level];
            fl_assert(step->branch != NULL);
            fl__branch_note(trees, tree->order, step->branch, step->at);
            has_small |= is_small(step->branch->children[step->at]);
        }
        lower_root(trees, tree);
    }
    /* Only now: what is joined earlier could be what is to be removed. */
    int error = has_small && rank > 0 ? mend(trees, tree, rank - 1) : FL_OK;
    return error == FL_OK && has_small && rank < fl__tree_count(tree) ? mend(trees, tree, rank) : error;
}

/* ------------------------------------------------------------------------------------------------- by key */

int fl__tree_replace(struct fl__trees *trees, struct fl__tree *tree, uint64_t rank,
                     const struct fl__element *element)
{
    struct path path;
    fl_assert(rank < fl__tree_count(tree));
    if (!open_path(trees, tree, rank, false, 0, &path))
        return FL_ENOMEM;
    const char *pack = fl__leaf_packed(*path.link);
    const size_t before = fl__pack_size(pack);
    const size_t size = before + (size_t)fl__pack_change(pack, path.place, element);
    if (is_large(element) || size > LEAF_SIZE || fl__pack_apart(pack, path.place) != NULL) {
        int error = fl__tree_cut(trees, tree, rank, 1);
        return error != FL_OK ? error : fl__tree_insert(trees, tree, rank, element);
    }
    if (size > before && !make_room(trees, path.link, size))
        return FL_ENOMEM;
    fl__pack_replace(fl__leaf_pack(*path.link), path.place, element);
    (void)make_room(trees, path.link, size); /* It may have become smaller. */
    return close_path(trees, tree, &path, NULL);
}

int fl__tree_put(struct fl__trees *trees, struct fl__tree *tree, const struct fl__element *element)
{
    struct fl__spot spot;
    if (fl__tree_find(trees, tree, element, &spot)) {
        int error = fl__bytes_equal(spot.element.value, element->value)
                        ? FL_OK
                        : fl__tree_replace(trees, tree, spot.rank, element);
        return error;
    }
    int error = fl__tree_insert(trees, tree, spot.rank, element);
    return error != FL_OK ? error : 1;
}

int fl__tree_remove(struct fl__trees *trees, struct fl__tree *tree, const struct fl__element *element)
{
    struct fl__spot spot;
    if (!fl__tree_find(trees, tree, element, &spot))
        return 0;
    int error = fl__tree_cut(trees, tree, spot.rank, 1);
    return error != FL_OK ? error : 1;
}

/* tree_node.c - the nodes of B-trees: their memory, their reference counts, and the children of branches.
 * tree_node.h has the invariants. */
#include "keyspace/collections/tree_node.h"

#include "keyspace/collections/score.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t fl__tree_node_count(const struct fl__node *node)
{
    return node->level > 0 ? fl__branch_seen(node)->elements : fl__pack_count(fl__leaf_packed(node));
}

/* ------------------------------------------------------------------------------------------------- memory */

/* Without its hash: DUMP in entries below level 8 is limited by this figure. */
static uint64_t apart_memory(const struct fl__apart *apart)
{
    return fl__block_size(3 * sizeof(uint32_t) + apart->key_size + apart->value_size);
}

uint64_t fl__tree_node_own_memory(const struct fl__node *node)
{
    return fl__block_size(node->level > 0 ? sizeof(struct fl__branch) : sizeof *node + node->room);
}

uint64_t fl__tree_node_memory(const struct fl__node *node)
{
    if (node->level > 0)
        return fl__branch_seen(node)->memory;
    uint64_t memory = fl__tree_node_own_memory(node);
    for (uint32_t k = 0; node->has_apart && k < fl__pack_count(fl__leaf_packed(node)); k++) {
        const struct fl__apart *apart = fl__pack_apart(fl__leaf_packed(node), k);
        memory += apart != NULL ? apart_memory(apart) : 0;
    }
    return memory;
}

/* NOLINTNEXTLINE(misc-no-recursion): a tree is at most 20 levels high. */
static uint64_t recount_node(const struct fl__node *node, bool *is_shared)
{
    uint64_t memory = fl__tree_node_own_memory(node);
    *is_shared |= node->refs > 1;
    for (uint32_t k = 0; node->level > 0 && k < fl__branch_seen(node)->count; k++)
        memory += recount_node(fl__branch_seen(node)->children[k], is_shared);
    for (uint32_t k = 0; node->level == 0 && k < fl__pack_count(fl__leaf_packed(node)); k++) {
        const struct fl__apart *apart = fl__pack_apart(fl__leaf_packed(node), k);
        memory += apart != NULL ? apart_memory(apart) : 0;
        *is_shared |= apart != NULL && apart->refs > 1;
    }
    return memory;
}

uint64_t fl__tree_recount(const struct fl__tree *tree, bool *is_shared)
{
    return tree->root != NULL ? recount_node(tree->root, is_shared) : 0;
}

struct fl__node *fl__leaf_create(struct fl__trees *trees, size_t room)
{
    struct fl__node *leaf = malloc(sizeof *leaf + room);
    if (leaf == NULL)
        return NULL;
    *leaf = (struct fl__node){.refs = 1, .room = (uint16_t)room};
    memset(fl__leaf_pack(leaf), 0, FL__PACK_HEAD_SIZE);
    trees->memory += fl__tree_node_own_memory(leaf);
    trees->made++;
    return leaf;
}

struct fl__branch *fl__branch_create(struct fl__trees *trees, uint8_t level)
{
    struct fl__branch *branch = malloc(sizeof *branch);
    if (branch == NULL)
        return NULL;
    branch->node = (struct fl__node){.refs = 1, .level = level};
    branch->count = 0;
    branch->elements = 0;
    branch->memory = fl__tree_node_own_memory(&branch->node);
    trees->memory += branch->memory;
    trees->made++;
    return branch;
}

void fl__tree_node_free(struct fl__trees *trees, struct fl__node *node)
{
    trees->memory -= fl__tree_node_own_memory(node);
    free(node);
}

void fl__apart_drop(struct fl__trees *trees, struct fl__apart *apart)
{
    if (apart == NULL || --apart->refs > 0)
        return;
    trees->memory -= apart_memory(apart);
    free(apart);
}

/* A branch that nobody refers to waits to be freed. */
void fl__tree_node_drop(struct fl__trees *trees, struct fl__node *node)
{
    if (--node->refs > 0)
        return;
    if (node->level > 0) {
        if (trees->released == NULL)
            trees->made = 0;
        fl__branch_of(node)->leads[0] = (uint64_t)(uintptr_t)trees->released;
        trees->released = node;
        return;
    }
    for (uint32_t k = 0; node->has_apart && k < fl__pack_count(fl__leaf_packed(node)); k++)
        fl__apart_drop(trees, fl__pack_apart(fl__leaf_packed(node), k));
    fl__tree_node_free(trees, node);
}

/* One child after the other, so that no branch makes a turn long. */
bool fl__trees_tidy(struct fl__trees *trees, uint64_t count)
{
    count = count < UINT64_MAX - trees->made ? count + trees->made : count;
    for (; trees->released != NULL && count > 0; count--) {
        struct fl__branch *branch = fl__branch_of(trees->released);
        if (branch->count > 0) {
            branch->count--;
            fl__tree_node_drop(trees, branch->children[branch->count]);
        } else {
            trees->released = (struct fl__node *)(uintptr_t)branch->leads[0];
            fl__tree_node_free(trees, &branch->node);
        }
    }
    trees->made = 0;
    return trees->released == NULL;
}

bool fl__tree_node_own(struct fl__trees *trees, struct fl__node **link)
{
    struct fl__node *node = *link;
    if (node->refs == 1)
        return true;
    const size_t size = node->level > 0 ? sizeof(struct fl__branch) : sizeof *node + node->room;
    struct fl__node *copy = malloc(size);
    if (copy == NULL)
        return false;
    memcpy(copy, node, size);
    copy->refs = 1;
    trees->memory += fl__tree_node_own_memory(copy);
    trees->made++;
    for (uint32_t k = 0; node->level > 0 && k < fl__branch_of(node)->count; k++)
        fl__branch_of(node)->children[k]->refs++;
    for (uint32_t k = 0; node->has_apart && k < fl__pack_count(fl__leaf_packed(node)); k++) {
        struct fl__apart *apart = fl__pack_apart(fl__leaf_packed(node), k);
        if (apart != NULL)
            apart->refs++;
    }
    node->refs--;
    *link = copy;
    return true;
}

struct fl__apart *fl__apart_create(struct fl__trees *trees, enum fl__tree_order order,
                                   const struct fl__element *element)
{
    const struct fl__bytes key = element->key, value = element->value;
    struct fl__apart *apart = malloc(sizeof *apart + key.size + value.size);
    if (apart == NULL)
        return NULL;
    fl_assert(key.size <= UINT32_MAX && value.size <= UINT32_MAX);
    *apart = (struct fl__apart){order == FL__BY_HASH ? fl__trees_hash(trees, key) : 0, 1, (uint32_t)key.size,
                                (uint32_t)value.size};
    if (key.size > 0)
        memcpy(apart->data, key.data, key.size);
    if (value.size > 0)
        memcpy(apart->data + key.size, value.data, value.size);
    trees->memory += apart_memory(apart);
    trees->made += apart_memory(apart) >> 10;
    return apart;
}

/* -------------------------------------------------------------------------------------------------- order */

uint64_t fl__trees_hash(const struct fl__trees *trees, struct fl__bytes key)
{
    return XXH3_64bits_withSeed(key.data, key.size, trees->hash_seed) >> (64 - FL__HASH_BITS);
}

static uint64_t first_bytes(struct fl__bytes key)
{
    const uint8_t *at = (const uint8_t *)key.data;
    uint64_t lead = 0;
    if (key.size >= sizeof lead) /* Compilers make one load of this. */
        return (uint64_t)at[0] << 56 | (uint64_t)at[1] << 48 | (uint64_t)at[2] << 40 | (uint64_t)at[3] << 32 |
               (uint64_t)at[4] << 24 | (uint64_t)at[5] << 16 | (uint64_t)at[6] << 8 | at[7];
    for (size_t k = 0; k < sizeof lead; k++)
        lead = lead << 8 | (k < key.size ? at[k] : 0);
    return lead;
}

uint64_t fl__order_lead(const struct fl__trees *trees, enum fl__tree_order order,
                        const struct fl__element *element)
{
    switch (order) {
    case FL__BY_HASH:
        return fl__trees_hash(trees, element->key);
    case FL__BY_SCORE:
        return fl__score_rank(fl__score_unpack(element->value));
    case FL__BY_BYTES:
        return first_bytes(element->key);
    case FL__BY_PLACE:
        break;
    }
    return 0;
}

static uint64_t first_lead(const struct fl__trees *trees, enum fl__tree_order order,
                           const struct fl__node *node)
{
    if (order == FL__BY_PLACE)
        return 0;
    if (node->level > 0)
        return fl__branch_seen(node)->leads[0];
    const struct fl__element first = fl__pack_at(fl__leaf_packed(node), 0);
    return fl__leaf_lead(trees, order, fl__leaf_packed(node), 0, &first);
}

/* ----------------------------------------------------------------------------------------------- children */

void fl__branch_note(const struct fl__trees *trees, enum fl__tree_order order, struct fl__branch *branch,
                     uint32_t at)
{
    const struct fl__node *child = branch->children[at];
    const uint64_t total = fl__tree_node_count(child), size = fl__tree_node_memory(child);
    branch->elements += total - branch->totals[at];
    branch->memory += size - branch->sizes[at];
    branch->totals[at] = total;
    branch->sizes[at] = size;
    branch->leads[at] = first_lead(trees, order, child);
}

/* Copies `count` children; both may be of the same branch. */
static void copy_children(struct fl__branch *to, uint32_t at, const struct fl__branch *from, uint32_t first,
                          uint32_t count)
{
    memmove(to->leads + at, from->leads + first, count * sizeof *to->leads);
    memmove(to->totals + at, from->totals + first, count * sizeof *to->totals);
    memmove(to->sizes + at, from->sizes + first, count * sizeof *to->sizes);
    memmove(to->children + at, from->children + first, count * sizeof(struct fl__node *));
}

void fl__branch_take(struct fl__branch *branch, uint32_t at, uint32_t count)
{
    for (uint32_t k = at; k < at + count; k++) {
        branch->elements -= branch->totals[k];
        branch->memory -= branch->sizes[k];
    }
    copy_children(branch, at, branch, at + count, branch->count - at - count);
    branch->count -= count;
}

void fl__branch_move(struct fl__branch *to, uint32_t at, struct fl__branch *from, uint32_t first,
                     uint32_t count)
{
    copy_children(to, at + count, to, at, to->count - at);
    copy_children(to, at, from, first, count);
    to->count += count;
    for (uint32_t k = at; k < at + count; k++) {
        to->elements += to->totals[k];
        to->memory += to->sizes[k];
    }
    fl__branch_take(from, first, count);
}

void fl__branch_add(const struct fl__trees *trees, enum fl__tree_order order, struct fl__branch *branch,
                    uint32_t at, struct fl__node *child)
{
    copy_children(branch, at + 1, branch, at, branch->count - at);
    branch->count++;
    branch->totals[at] = branch->sizes[at] = 0;
    branch->children[at] = child;
    fl__branch_note(trees, order, branch, at);
}

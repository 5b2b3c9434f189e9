/* tree_test.c - large values beside a plain model: an array of elements. Pictures of both are held while
 * others change. */
#include "base/number.h"
#include "keyspace/collections/pack.h"
#include "keyspace/collections/score.h"
#include "keyspace/collections/tree.h"
#include "keyspace/collections/tree_node.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIVES_MAX 5 /* Trees at the same time: one, and pictures. */

struct plain {
    char *data;
    size_t key_size, value_size;
};

struct life {
    struct fl__tree tree;
    struct plain *plain;
    size_t count, capacity;
};

struct world {
    struct fl__trees trees;
    uint64_t random;
    enum fl__tree_order order;
    uint32_t names; /* So many different keys. */
    struct life lives[LIVES_MAX];
    uint32_t life_count;
    char key[4096], value[4096], score[FL__SCORE_SIZE];
};

static uint64_t draw(struct world *world, uint64_t below)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (world->random >> 33) % below;
}

/* -------------------------------------------------------------------------------------------------- model */

static struct fl__element read_plain(const struct plain *plain)
{
    return (struct fl__element){{plain->data, plain->key_size},
                                {plain->data + plain->key_size, plain->value_size}};
}

static struct plain make_plain(const struct fl__element *element)
{
    struct plain plain = {malloc(element->key.size + element->value.size + 1), element->key.size,
                          element->value.size};
    memcpy(plain.data, element->key.data, element->key.size);
    memcpy(plain.data + element->key.size, element->value.data, element->value.size);
    return plain;
}

static void insert_plain(struct life *life, size_t at, const struct fl__element *element)
{
    if (life->count == life->capacity) {
        life->capacity = life->capacity * 2 + 8;
        life->plain = realloc(life->plain, life->capacity * sizeof *life->plain);
    }
    memmove(life->plain + at + 1, life->plain + at, (life->count - at) * sizeof *life->plain);
    life->plain[at] = make_plain(element);
    life->count++;
}

static void cut_plain(struct life *life, size_t at, size_t count)
{
    for (size_t k = at; k < at + count; k++)
        free(life->plain[k].data);
    life->count -= count;
    if (count > 0)
        memmove(life->plain + at, life->plain + at + count, (life->count - at) * sizeof *life->plain);
}

static bool stands_before(const struct world *world, const struct fl__element *a, const struct fl__element *b)
{
    uint64_t lead_a = fl__order_lead(&world->trees, world->order, a);
    uint64_t lead_b = fl__order_lead(&world->trees, world->order, b);
    if (lead_a != lead_b)
        return lead_a < lead_b;
    size_t common = a->key.size < b->key.size ? a->key.size : b->key.size;
    int order = memcmp(a->key.data, b->key.data, common);
    return order != 0 ? order < 0 : a->key.size < b->key.size;
}

/* Where it is or would be. */
static size_t place_of(const struct world *world, const struct life *life, const struct fl__element *element)
{
    size_t low = 0, high = life->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        struct fl__element there = read_plain(&life->plain[middle]);
        if (stands_before(world, &there, element))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* ------------------------------------------------------------------------------------------------- checks */

static void expect_same(struct fl__element a, struct fl__element b)
{
    assert_true(fl__bytes_equal(a.key, b.key));
    assert_true(fl__bytes_equal(a.value, b.value));
}

/* T3 and T4, and that nobody refers to what is released. */
static void check_node(const struct world *world, const struct fl__node *node, bool is_root)
{
    assert_true(node->refs > 0);
    if (node->level == 0) {
        assert_true(fl__pack_count(fl__leaf_packed(node)) > 0);
        assert_true(fl__pack_size(fl__leaf_packed(node)) <= node->room);
        return;
    }
    const struct fl__branch *branch = fl__branch_seen(node);
    uint64_t elements = 0, memory = fl__tree_node_own_memory(node);
    assert_in_range(branch->count, is_root ? 2 : FL__FILL_MIN, FL__FAN);
    for (uint32_t k = 0; k < branch->count; k++) {
        const struct fl__node *child = branch->children[k];
        assert_int_equal(child->level, node->level - 1);
        check_node(world, child, false);
        assert_int_equal(branch->totals[k], fl__tree_node_count(child));
        assert_int_equal(branch->sizes[k], fl__tree_node_memory(child));
        elements += branch->totals[k];
        memory += branch->sizes[k];
    }
    assert_int_equal(branch->elements, elements);
    assert_int_equal(branch->memory, memory);
}

static void check_life(struct world *world, const struct life *life)
{
    struct fl__spot spot;
    assert_int_equal(fl__tree_count(&life->tree), life->count);
    if (life->tree.root != NULL)
        check_node(world, life->tree.root, true);
    bool is_there = fl__tree_at(&life->tree, 0, &spot);
    for (size_t k = 0; k < life->count; k++, is_there = fl__tree_next(&spot)) {
        assert_true(is_there);
        assert_int_equal(spot.rank, k);
        expect_same(spot.element, read_plain(&life->plain[k]));
    }
    assert_false(is_there);
    assert_int_equal(spot.rank, life->count);
    for (size_t k = life->count; k-- > 0;) {
        assert_true(fl__tree_previous(&spot));
        expect_same(spot.element, read_plain(&life->plain[k]));
    }
    assert_false(fl__tree_previous(&spot));
    for (size_t k = 0; k < life->count && world->order != FL__BY_PLACE; k += 1 + draw(world, 7)) {
        struct fl__element element = read_plain(&life->plain[k]);
        assert_true(fl__tree_find(&world->trees, &life->tree, &element, &spot));
        assert_int_equal(spot.rank, k);
        uint64_t lead = fl__order_lead(&world->trees, world->order, &element);
        assert_true(fl__tree_seek(&world->trees, &life->tree, lead, &spot));
        assert_true(spot.rank <= k && fl__order_lead(&world->trees, world->order, &spot.element) == lead);
    }
}

/* ------------------------------------------------------------------------------------------------ changes */

static struct fl__element draw_element(struct world *world)
{
    uint64_t name = draw(world, world->names);
    size_t key_size = (size_t)snprintf(world->key, sizeof world->key, "%llu", (unsigned long long)name);
    if (name % 50 == 0) { /* A long one; some are above what a leaf takes. */
        memset(world->key + key_size, 'k', 3000);
        key_size += 200 + name % 7 * 450;
    }
    size_t value_size = draw(world, 20) == 0 ? draw(world, 2000) : draw(world, 12);
    memset(world->value, (int)('a' + draw(world, 26)), value_size);
    struct fl__element element = {{world->key, key_size}, {world->value, value_size}};
    if (world->order == FL__BY_SCORE) /* As in a sorted set, a key has one score here. */
        element.value = fl__score_pack((double)(name * 7919 % 13) - 6.5 * (double)(name % 2), world->score);
    return element;
}

static void change(struct world *world, struct life *life)
{
    const uint64_t kind = draw(world, 100), count = life->count;
    struct fl__element element = draw_element(world);
    if (kind < 60 && world->order == FL__BY_PLACE) {
        uint64_t at = kind < 20 ? 0 : kind < 40 ? count : draw(world, count + 1);
        assert_int_equal(kind >= 20 && kind < 32 ? fl__tree_append(&world->trees, &life->tree, &element)
                                                 : fl__tree_insert(&world->trees, &life->tree, at, &element),
                         FL_OK);
        insert_plain(life, at, &element);
    } else if (kind < 60) {
        size_t at = place_of(world, life, &element);
        struct fl__spot spot;
        bool is_there = at < count && fl__bytes_equal(read_plain(&life->plain[at]).key, element.key);
        assert_int_equal(fl__tree_find(&world->trees, &life->tree, &element, &spot), is_there);
        assert_int_equal(spot.rank, at);
        assert_int_equal(fl__tree_put(&world->trees, &life->tree, &element), is_there ? 0 : 1);
        if (is_there)
            cut_plain(life, at, 1);
        insert_plain(life, at, &element);
    } else if (kind < 95 && world->order != FL__BY_PLACE) {
        size_t at = place_of(world, life, &element);
        bool is_there = at < count && fl__bytes_equal(read_plain(&life->plain[at]).key, element.key);
        assert_int_equal(fl__tree_remove(&world->trees, &life->tree, &element), is_there);
        cut_plain(life, at, is_there);
    } else if (kind < 75 && count > 0) {
        uint64_t at = draw(world, count);
        assert_int_equal(fl__tree_replace(&world->trees, &life->tree, at, &element), FL_OK);
        cut_plain(life, at, 1);
        insert_plain(life, at, &element);
    } else if (count > 0) {
        uint64_t at = draw(world, count), most = kind == 99 ? count - at : 1 + count / 50;
        uint64_t cut = draw(world, (most < count - at ? most : count - at) + 1);
        assert_int_equal(fl__tree_cut(&world->trees, &life->tree, at, cut), FL_OK);
        cut_plain(life, at, cut);
    }
}

static void copy_life(struct life *to, const struct life *from)
{
    *to = (struct life){.tree = fl__tree_share(&from->tree)};
    for (size_t k = 0; k < from->count; k++) {
        struct fl__element element = read_plain(&from->plain[k]);
        insert_plain(to, k, &element);
    }
}

static void end_life(struct world *world, struct life *life)
{
    fl__tree_release(&world->trees, &life->tree);
    cut_plain(life, 0, life->count);
    free(life->plain);
}

/* Another one is a picture, or ends. */
static void share_or_end(struct world *world)
{
    uint32_t at = (uint32_t)draw(world, world->life_count);
    if (world->life_count < LIVES_MAX && draw(world, 2) == 0) {
        copy_life(&world->lives[world->life_count++], &world->lives[at]);
    } else if (world->life_count > 1) {
        check_life(world, &world->lives[at]);
        end_life(world, &world->lives[at]);
        world->lives[at] = world->lives[--world->life_count];
    }
}

static void live(enum fl__tree_order order, uint64_t seed)
{
    struct world *world = calloc(1, sizeof *world);
    *world = (struct world){.trees = {.hash_seed = seed}, .random = seed, .order = order, .life_count = 1};
    world->names = (uint32_t)(10 + draw(world, 1 + draw(world, 20000)));
    world->lives[0].tree.order = order;
    for (uint32_t step = 0; step < 6000; step++) {
        change(world, &world->lives[draw(world, world->life_count)]);
        if (draw(world, 300) == 0)
            share_or_end(world);
        if (draw(world, 4) == 0)
            fl__trees_tidy(&world->trees, 1);
    }
    for (uint32_t k = 0; k < world->life_count; k++)
        check_life(world, &world->lives[k]);
    for (uint32_t k = 0; k < world->life_count; k++)
        end_life(world, &world->lives[k]);
    assert_true(fl__trees_tidy(&world->trees, UINT64_MAX));
    assert_int_equal(world->trees.memory, 0);
    free(world);
}

TEST(test_trees_hold_what_a_plain_list_holds_and_pictures_stay)
{
    uint64_t count = seeds_count(12, 150);
    for (uint64_t seed = 1; seed <= count; seed++) {
        for (int order = FL__BY_PLACE; order <= FL__BY_BYTES; order++)
            live((enum fl__tree_order)order, seed);
    }
}

/* As a stream: the keys rise, and the oldest elements are cut off. */
TEST(test_a_tree_that_grows_at_its_end_holds_all_and_wastes_no_room)
{
    struct world *world = calloc(1, sizeof *world);
    *world = (struct world){.random = 1, .order = FL__BY_BYTES, .life_count = 2};
    struct life *life = &world->lives[0], *picture = &world->lives[1];
    uint64_t bytes = 0;
    life->tree.order = FL__BY_BYTES;
    for (uint32_t k = 0; k < 4000; k++) {
        snprintf(world->key, sizeof world->key, "%08u", (unsigned)k);
        const struct fl__element element = {{world->key, 8}, {world->value, 200 + draw(world, 200)}};
        assert_int_equal(fl__tree_insert(&world->trees, &life->tree, life->count, &element), FL_OK);
        insert_plain(life, life->count, &element);
        bytes += element.key.size + element.value.size;
        if (k < 500)
            check_node(world, life->tree.root, true);
        if (k % 97 != 0)
            continue;
        check_life(world, life);
        check_life(world, picture);
        end_life(world, picture);
        copy_life(picture, life);
    }
    assert_in_range(fl__tree_memory(&life->tree), bytes, bytes + bytes / 5);
    assert_int_equal(fl__tree_cut(&world->trees, &life->tree, 0, 3000), FL_OK);
    cut_plain(life, 0, 3000);
    check_life(world, life);
    end_life(world, life);
    end_life(world, picture);
    assert_true(fl__trees_tidy(&world->trees, UINT64_MAX));
    assert_int_equal(world->trees.memory, 0);
    free(world);
}

/* Members of 12 bytes, in any order. */
static void fill_set(struct world *world, struct fl__tree *tree, uint32_t count)
{
    *tree = FL__TREE_EMPTY(FL__BY_HASH);
    for (uint32_t k = 0; k < count; k++) {
        snprintf(world->key, sizeof world->key, "member%06u", (unsigned)k);
        const struct fl__element element = {.key = {world->key, 12}};
        assert_int_equal(fl__tree_put(&world->trees, tree, &element), 1);
    }
}

/* A million members that go must delay nobody; nor may they pile up where others come and go. */
TEST(test_what_is_released_is_freed_in_small_steps_and_as_fast_as_more_comes)
{
    struct world *world = calloc(1, sizeof *world);
    struct fl__tree tree;
    fill_set(world, &tree, 100000);
    uint64_t before = world->trees.memory;
    fl__tree_release(&world->trees, &tree);
    for (uint32_t turn = 0; turn < 100; turn++) {
        assert_false(fl__trees_tidy(&world->trees, 5));
        assert_in_range(before - world->trees.memory, 0, 5 * (sizeof(struct fl__branch) + 16));
        before = world->trees.memory;
    }
    assert_true(fl__trees_tidy(&world->trees, UINT64_MAX));
    assert_int_equal(world->trees.memory, 0);
    uint64_t highest = 0;
    for (uint32_t life = 0; life < 20; life++) {
        fill_set(world, &tree, 10000);
        fl__tree_release(&world->trees, &tree);
        highest = world->trees.memory > highest ? world->trees.memory : highest;
        (void)fl__trees_tidy(&world->trees, 5);
    }
    assert_in_range(highest, 10000 * 12, 3 * 10000 * 24);
    (void)fl__trees_tidy(&world->trees, UINT64_MAX);
    free(world);
}

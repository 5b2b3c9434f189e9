/* pack_test.c - small elements in one block, and scores as bytes. */
#include "base/number.h"
#include "keyspace/collections/pack.h"
#include "keyspace/collections/score.h"
#include "support/seeds.h"
#include "support/test.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint64_t draw(uint64_t *random, uint64_t below)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return (*random >> 33) % below;
}

/* Elements are a letter, so many times as its number says, and their value. */
static struct fl__element make_element(uint64_t *random, size_t size_max, char *room)
{
    size_t key_size = draw(random, size_max), value_size = draw(random, size_max);
    memset(room, (int)('a' + draw(random, 26)), key_size + value_size);
    return (struct fl__element){{room, key_size}, {room + key_size, value_size}};
}

static void expect_elements(const char *pack, const struct fl__element *expected, uint32_t count)
{
    assert_int_equal(fl__pack_count(pack), count);
    for (uint32_t k = 0; k < count; k++) {
        struct fl__element element = fl__pack_at(pack, k);
        assert_true(fl__bytes_equal(element.key, expected[k].key));
        assert_true(fl__bytes_equal(element.value, expected[k].value));
        uint32_t place;
        assert_true(fl__pack_find(pack, element.key, &place) && place <= k);
        assert_true(fl__bytes_equal(fl__pack_at(pack, place).key, element.key));
    }
}

#define ELEMENTS_MAX 400

/* Through all sizes: ends become wide above 64 KiB. The block has exactly the room that is asked for. */
static void live(uint64_t seed, size_t size_max)
{
    uint64_t random = seed;
    struct fl__element expected[ELEMENTS_MAX + 1];
    uint32_t count = 0;
    char *pack = calloc(1, FL__PACK_HEAD_SIZE);
    for (uint32_t step = 0; step < 1500; step++) {
        char *room = malloc(2 * size_max);
        struct fl__element element = make_element(&random, size_max, room);
        uint32_t place = (uint32_t)draw(&random, count + 1);
        uint64_t kind = draw(&random, 10);
        size_t before = fl__pack_size(pack);
        if (kind < 6 && count < ELEMENTS_MAX) {
            pack = realloc(pack, before + fl__pack_growth(pack, &element));
            size_t longer = fl__pack_growth(pack, &element);
            fl__pack_insert(pack, place, &element);
            assert_int_equal(fl__pack_size(pack), before + longer);
            memmove(expected + place + 1, expected + place, (count++ - place) * sizeof *expected);
            expected[place] = element;
            continue;
        }
        if (place < count && kind < 8) {
            int64_t change = fl__pack_change(pack, place, &element);
            pack = realloc(pack, before + (size_t)(change > 0 ? change : 0));
            fl__pack_replace(pack, place, &element);
            assert_int_equal(fl__pack_size(pack), (int64_t)before + change);
            free((char *)(uintptr_t)expected[place].key.data);
            expected[place] = element;
            continue;
        }
        free(room);
        uint32_t removed = (uint32_t)draw(&random, count - place + 1) / 4;
        fl__pack_remove(pack, place, removed);
        for (uint32_t k = place; k < place + removed; k++)
            free((char *)(uintptr_t)expected[k].key.data);
        count -= removed;
        memmove(expected + place, expected + place + removed, (count - place) * sizeof *expected);
        expect_elements(pack, expected, count);
    }
    expect_elements(pack, expected, count);
    for (uint32_t k = 0; k < count; k++)
        free((char *)(uintptr_t)expected[k].key.data);
    free(pack);
}

TEST(test_a_pack_holds_what_was_put_into_it)
{
    uint64_t count = seeds_count(20, 1500);
    for (uint64_t seed = 1; seed <= count; seed++)
        live(seed, seed % 3 == 0 ? 1000 : seed % 3 == 1 ? 20 : 300);
}

TEST(test_scores_are_bytes_and_back_in_their_order)
{
    const double scores[] = {-HUGE_VAL,
                             -1e300,
                             -36028797018963969.0,
                             -36028797018963967.0,
                             -32769,
                             -32768,
                             -129,
                             -128.5,
                             -128,
                             -1,
                             -5e-324,
                             0,
                             5e-324,
                             0.1,
                             1,
                             127,
                             128,
                             255,
                             256,
                             32767,
                             32768,
                             8388607,
                             8388608,
                             1.7e12,
                             36028797018963967.0,
                             36028797018963968.0,
                             1e300,
                             HUGE_VAL};
    char room[FL__SCORE_SIZE];
    for (size_t k = 0; k < sizeof scores / sizeof *scores; k++) {
        struct fl__bytes packed = fl__score_pack(scores[k], room);
        assert_true(fl__score_unpack(packed) == scores[k]);
        assert_true(k == 0 || scores[k - 1] >= scores[k] ||
                    fl__score_rank(scores[k - 1]) < fl__score_rank(scores[k]));
    }
    assert_int_equal(fl__score_pack(-0.0, room).size, 0);
    assert_int_equal(fl__score_rank(-0.0), fl__score_rank(0));
    assert_int_equal(fl__score_pack(-128, room).size, 1);
    assert_int_equal(fl__score_pack(127, room).size, 1);
    assert_int_equal(fl__score_pack(128, room).size, 2);
    assert_int_equal(fl__score_pack(1.7e12, room).size, 6);
}

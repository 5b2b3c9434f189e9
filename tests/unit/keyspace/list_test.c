/* list_test.c - lists: what stands where, beside an array that is changed in the same way, and while pictures
 * of them are written. The replies to all that can be wrong are compared with Redis
 * (tests/process/compare.sh). */
#include "support/beside.h"
#include "support/calls.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT_MAX 3000

struct model {
    uint32_t values[COUNT_MAX + 8];
    uint32_t count;
    uint64_t random;
};

static uint32_t draw(struct model *model, uint32_t below)
{
    model->random = model->random * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)((model->random >> 33) % below);
}

static void insert(struct model *model, uint32_t at, uint32_t value)
{
    memmove(model->values + at + 1, model->values + at, (model->count - at) * sizeof *model->values);
    model->values[at] = value;
    model->count++;
}

static void cut(struct model *model, uint32_t at, uint32_t count)
{
    model->count -= count;
    memmove(model->values + at, model->values + at + count, (model->count - at) * sizeof *model->values);
}

/* An element of a value: some are long. */
static const char *text_of(uint32_t value)
{
    static char text[1200];
    int size = snprintf(text, sizeof text, "%u", value);
    if (value % 40 == 0) {
        memset(text + size, '.', value % 3 * 300 + 200);
        text[size + (int)(value % 3 * 300 + 200)] = '\0';
    }
    return text;
}

static void expect(struct calls *calls, const char *name, const char *key, const char *a, const char *b,
                   const char *expected)
{
    const struct fl__bytes args[] = {fl__bytes_of(name), fl__bytes_of(key), fl__bytes_of(a), fl__bytes_of(b)};
    const char *reply = calls_apply(calls, args, b[0] == '\0' ? 3 : 4);
    if (strcmp(reply, expected) != 0)
        fail_msg("%s %s %s %s: %s, not %s", name, key, a, b, reply, expected);
}

static void expect_bulk(struct calls *calls, const char *name, const char *a, uint32_t value)
{
    char expected[1300];
    const char *text = text_of(value);
    snprintf(expected, sizeof expected, "$%zu\r\n%s\r\n", strlen(text), text);
    const struct fl__bytes args[] = {fl__bytes_of(name), fl__bytes_of("l"), fl__bytes_of(a)};
    assert_string_equal(calls_apply(calls, args, a[0] == '\0' ? 2 : 3), expected);
}

static void push_or_insert(struct calls *calls, struct model *model)
{
    char expected[32], place[16];
    const uint32_t value = draw(model, 4000), at = draw(model, model->count + 1);
    const bool is_last = at % 2 == 0;
    snprintf(expected, sizeof expected, ":%u\r\n", model->count + 1);
    if (draw(model, 4) > 0 || at == model->count) {
        expect(calls, is_last ? "rpush" : "lpush", "l", text_of(value), "", expected);
        insert(model, is_last ? model->count : 0, value);
        return;
    }
    snprintf(place, sizeof place, "%u", at);
    expect(calls, "lset", "l", place, text_of(value), "+OK\r\n");
    model->values[at] = value;
}

static void remove_some(struct calls *calls, struct model *model)
{
    char first[16], last[16];
    const uint32_t kind = draw(model, 100);
    if (kind < 90) {
        const bool is_last = kind % 2 == 0;
        const uint32_t at = is_last ? model->count - 1 : 0, value = model->values[at];
        expect_bulk(calls, is_last ? "rpop" : "lpop", "", value);
        cut(model, at, 1);
        return;
    }
    const uint32_t from = draw(model, 1 + model->count / 10),
                   to = model->count - draw(model, 1 + model->count / 10);
    snprintf(first, sizeof first, "%u", from);
    snprintf(last, sizeof last, "-%u", model->count - to + 1);
    expect(calls, "ltrim", "l", first, last, "+OK\r\n");
    model->count = to;
    cut(model, 0, from < model->count ? from : model->count);
}

static void live(uint64_t seed)
{
    struct calls calls;
    struct beside beside = {0};
    struct model *model = calloc(1, sizeof *model);
    model->random = seed;
    calls_begin(&calls);
    const uint32_t steps = 200 + draw(model, 6000);
    for (uint32_t step = 0; step < steps; step++) {
        char place[16];
        /* It grows in the first half. */
        if (model->count == 0 || (model->count < COUNT_MAX && draw(model, 10) < (step < steps / 2 ? 7u : 3u)))
            push_or_insert(&calls, model);
        else
            remove_some(&calls, model);
        if (model->count > 0) {
            const uint32_t at = draw(model, model->count);
            snprintf(place, sizeof place, "%u", at);
            expect_bulk(&calls, "lindex", place, model->values[at]);
        }
        if (draw(model, 3) == 0)
            beside_step(&beside, calls.store, draw(model, 1 << 20));
    }
    for (uint32_t at = 0; at < model->count; at++) {
        char place[16];
        snprintf(place, sizeof place, "-%u", model->count - at);
        expect_bulk(&calls, "lindex", place, model->values[at]);
    }
    beside_end(&beside, calls.store);
    assert_true(beside.count > 0);
    calls_end(&calls);
    free(model);
}

TEST(test_a_list_is_what_an_array_is)
{
    uint64_t count = seeds_count(10, 600);
    for (uint64_t seed = 1; seed <= count; seed++)
        live(seed);
}

TEST(test_a_list_without_elements_is_gone)
{
    struct calls calls;
    calls_begin(&calls);
    calls_expect(&calls, "rpush l a b c", ":3\r\n");
    assert_string_equal(calls.events, "lrpush l");
    calls_expect(&calls, "lrem l 0 b", ":1\r\n");
    calls_expect(&calls, "ltrim l 5 6", "+OK\r\n");
    assert_string_equal(calls.events, "lltrim l, gdel l");
    calls_expect(&calls, "exists l", ":0\r\n");
    calls_expect(&calls, "lpushx l a", ":0\r\n");
    calls_end(&calls);
}

TEST(test_an_element_moves_within_a_list_and_to_another)
{
    struct calls calls;
    calls_begin(&calls);
    calls_say(&calls, "rpush a 1 2 3");
    calls_expect(&calls, "lmove a a left right", "$1\r\n1\r\n");
    calls_expect(&calls, "lrange a 0 -1", "*3\r\n$1\r\n2\r\n$1\r\n3\r\n$1\r\n1\r\n");
    calls_expect(&calls, "rpoplpush a b", "$1\r\n1\r\n");
    assert_string_equal(calls.events, "llpush b, lrpop a");
    calls_expect(&calls, "rpoplpush b b", "$1\r\n1\r\n"); /* Alone in it. */
    calls_expect(&calls, "lmove b a right left", "$1\r\n1\r\n");
    assert_string_equal(calls.events, "llpush a, lrpop b, gdel b");
    calls_expect(&calls, "lrange a 0 -1", "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n");
    calls_end(&calls);
}

/* sorted_set_test.c - sorted sets: ranks, scores and ranges beside a plain array, with few members and with
 * many, while pictures are written. The replies to all that can be wrong are compared with Redis
 * (tests/process/compare.sh). */
#include "keyspace/entry/command.h"
#include "keyspace/store/forecast.h"
#include "server/state/command_table.h"
#include "support/beside.h"
#include "support/calls.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MEMBERS_MAX 1000

struct member {
    uint32_t name;
    int32_t score; /* In quarters. */
};

struct model {
    struct member members[MEMBERS_MAX + 1]; /* In their order. */
    uint32_t count, names;
    uint64_t random;
};

static uint32_t draw(struct model *model, uint32_t below)
{
    model->random = model->random * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)((model->random >> 33) % below);
}

static int compare(const void *a, const void *b)
{
    const struct member *one = a, *other = b;
    if (one->score != other->score)
        return one->score < other->score ? -1 : 1;
    return one->name < other->name ? -1 : 1; /* Names have leading zeros. */
}

static uint32_t find(const struct model *model, uint32_t name)
{
    uint32_t at = 0;
    while (at < model->count && model->members[at].name != name)
        at++;
    return at;
}

/* Gives it a score; true if it is new. */
static bool put(struct model *model, uint32_t name, int32_t score)
{
    const uint32_t at = find(model, name);
    const bool is_new = at == model->count;
    model->members[at] = (struct member){name, score};
    model->count += is_new;
    qsort(model->members, model->count, sizeof *model->members, compare);
    return is_new;
}

static void cut(struct model *model, uint32_t at, uint32_t count)
{
    model->count -= count;
    memmove(model->members + at, model->members + at + count, (model->count - at) * sizeof *model->members);
}

/* Members with a score up to that. */
static uint32_t count_up_to(const struct model *model, int32_t score)
{
    uint32_t count = 0;
    while (count < model->count && model->members[count].score <= score)
        count++;
    return count;
}

__attribute__((format(printf, 3, 4))) static void expect_number(struct calls *calls, uint32_t number,
                                                                const char *form, ...)
{
    char line[256], expected[16];
    va_list values;
    va_start(values, form);
    vsnprintf(line, sizeof line, form, values);
    va_end(values);
    snprintf(expected, sizeof expected, ":%u\r\n", number);
    calls_expect(calls, line, expected);
}

static void change(struct calls *calls, struct model *model)
{
    const uint32_t name = draw(model, model->names), kind = draw(model, 100), at = find(model, name);
    const int32_t score = (int32_t)draw(model, 200) - 100;
    char line[128], expected[64], text[32];
    if (kind < 50) {
        const bool is_new = put(model, name, score);
        expect_number(calls, is_new, "zadd z %.2f m%05u", score / 4.0, name);
    } else if (kind < 70 && at < model->count) {
        const int32_t sum = model->members[at].score + score;
        put(model, name, sum);
        const int size = snprintf(text, sizeof text, "%.17g", sum / 4.0);
        snprintf(expected, sizeof expected, "$%d\r\n%s\r\n", size, text);
        snprintf(line, sizeof line, "zincrby z %.2f m%05u", score / 4.0, name);
        calls_expect(calls, line, expected);
    } else if (kind < 95) {
        expect_number(calls, at < model->count, "zrem z m%05u", name);
        cut(model, at, at < model->count);
    } else if (kind < 97) {
        const uint32_t to = count_up_to(model, score), from = count_up_to(model, score - 9);
        expect_number(calls, to - from, "zremrangebyscore z (%.2f %.2f", (score - 9) / 4.0, score / 4.0);
        cut(model, from, to - from);
    } else if (model->count > 0) {
        const uint32_t from = draw(model, model->count), rest = model->count - from,
                       most = rest < 40 ? rest : 40;
        const uint32_t count = 1 + draw(model, most);
        expect_number(calls, count, "zremrangebyrank z %u %u", from, from + count - 1);
        cut(model, from, count);
    }
}

static void look(struct calls *calls, struct model *model)
{
    const int32_t score = (int32_t)draw(model, 200) - 100;
    expect_number(calls, model->count, "zcard z");
    expect_number(calls, count_up_to(model, score), "zcount z -inf %.2f", score / 4.0);
    expect_number(calls, model->count - count_up_to(model, score), "zcount z (%.2f inf", score / 4.0);
    if (model->count == 0)
        return;
    const uint32_t rank = draw(model, model->count), name = model->members[rank].name;
    char line[64], expected[64];
    expect_number(calls, rank, "zrank z m%05u", name);
    expect_number(calls, model->count - 1 - rank, "zrevrank z m%05u", name);
    snprintf(line, sizeof line, "zrange z %u %u", rank, rank);
    snprintf(expected, sizeof expected, "*1\r\n$6\r\nm%05u\r\n", name);
    calls_expect(calls, line, expected);
}

static void live(uint64_t seed)
{
    struct calls calls;
    struct beside beside = {0};
    struct model *model = calloc(1, sizeof *model);
    model->random = seed;
    model->names = draw(model, 2) == 0 ? 60 : MEMBERS_MAX;
    calls_begin(&calls);
    for (uint32_t step = 0; step < 3000; step++) {
        change(&calls, model);
        look(&calls, model);
        if (draw(model, 3) == 0)
            beside_step(&beside, calls.store, draw(model, 1 << 20));
    }
    beside_end(&beside, calls.store);
    assert_true(beside.count > 0);
    calls_end(&calls);
    free(model);
}

TEST(test_members_stand_by_score_and_name)
{
    uint64_t count = seeds_count(8, 300);
    for (uint64_t seed = 1; seed <= count; seed++)
        live(seed);
}

TEST(test_options_say_which_scores_change)
{
    struct calls calls;
    calls_begin(&calls);
    calls_expect(&calls, "zadd z 1 a 2 b", ":2\r\n");
    assert_string_equal(calls.events, "zzadd z");
    calls_expect(&calls, "zadd z nx 5 a 3 c", ":1\r\n");
    calls_expect(&calls, "zadd z xx ch 5 a 4 d", ":1\r\n");
    calls_expect(&calls, "zadd z gt ch 4 a 4 b", ":1\r\n");
    calls_expect(&calls, "zadd z lt incr 1 a", "$-1\r\n");
    assert_string_equal(calls.events, "");
    calls_expect(&calls, "zadd z lt incr -1 a", "$1\r\n4\r\n");
    assert_string_equal(calls.events, "zzincr z");
    calls_expect(&calls, "zrange z 0 -1 withscores",
                 "*6\r\n$1\r\nc\r\n$1\r\n3\r\n$1\r\na\r\n$1\r\n4\r\n$1\r\nb\r\n$1\r\n4\r\n");
    calls_expect(&calls, "zincrby z inf a", "$3\r\ninf\r\n");
    calls_expect(&calls, "zincrby z -inf a", "-ERR resulting score is not a number (NaN)\r\n");
    calls_end(&calls);
}

TEST(test_what_several_sets_are_together_becomes_a_value)
{
    struct calls calls;
    calls_begin(&calls);
    calls_say(&calls, "zadd a 1 x 2 y");
    calls_say(&calls, "zadd b 10 y 20 z");
    calls_say(&calls, "sadd s y");
    calls_expect(&calls, "zunionstore a 3 a b s weights 2 1 100", ":3\r\n"); /* One of its own sources. */
    assert_string_equal(calls.events, "zzunionstore a");
    calls_expect(&calls, "zrange a 0 -1 withscores",
                 "*6\r\n$1\r\nx\r\n$1\r\n2\r\n$1\r\nz\r\n$2\r\n20\r\n$1\r\ny\r\n$3\r\n114\r\n");
    calls_expect(&calls, "zinterstore a 2 a none", ":0\r\n");
    assert_string_equal(calls.events, "gdel a");
    calls_expect(&calls, "exists a", ":0\r\n");
    calls_end(&calls);
}

/* Whether a command would make a value much longer than it brings, and what it is expected to go through. */
static bool stretches(const struct calls *calls, const char *name, const char *a, const char *b,
                      const char *c, uint64_t *weight)
{
    const struct fl__bytes args[] = {fl__bytes_of(name), fl__bytes_of("d"), fl__bytes_of(a), fl__bytes_of(b),
                                     fl__bytes_of(c)};
    const struct fl__command *command = fl__command_find(&fl__commands, args, 5, NULL);
    assert_non_null(command);
    *weight = fl__store_weight(calls->store, command, args, 5);
    return fl__store_stretches(calls->store, command, args, 5);
}

TEST(test_what_becomes_large_is_foreseen)
{
    struct calls calls;
    char line[64];
    uint64_t weight, other;
    calls_begin(&calls);
    calls_say(&calls, "zadd few 1 a");
    for (uint32_t k = 0; k < 500; k++) {
        snprintf(line, sizeof line, "zadd many %u member-%u", k, k);
        calls_say(&calls, line);
    }
    assert_true(stretches(&calls, "zunionstore", "2", "few", "many", &weight));
    assert_true(stretches(&calls, "zrangestore", "many", "0", "-1", &weight));
    assert_false(stretches(&calls, "zrangestore", "few", "0", "-1", &weight));
    calls_say(&calls, "copy many d");
    (void)stretches(&calls, "zrange", "0", "-1", "withscores", &weight);
    (void)stretches(&calls, "zmscore", "a", "b", "c", &other); /* Looks at few. */
    assert_true(weight > 50000 && other < 5000);
    calls_end(&calls);
}

/* The order decides how a sum is rounded, so it is part of what a log entry means. */
TEST(test_scores_are_added_from_the_smallest_source_to_the_largest)
{
    static struct model model = {.random = 1};
    for (uint32_t round = 0; round < 200; round++) {
        const uint32_t count = 1 + round % 10;
        uint32_t sizes[10];
        double scores[10], sum = 0;
        char line[200], command[200];
        struct calls calls;
        calls_begin(&calls);
        size_t used = (size_t)snprintf(command, sizeof command, "zinterstore sum %u", count);
        for (uint32_t k = 0; k < count; k++) {
            sizes[k] = 1 + draw(&model, 4);
            scores[k] = ((double)draw(&model, 2001) - 1000) / 7;
            for (uint32_t member = 0; member < sizes[k]; member++) {
                snprintf(line, sizeof line, "zadd s%u %.17g m%u", k, scores[k], member * (100 + k));
                calls_expect(&calls, line, ":1\r\n");
            }
            used += (size_t)snprintf(command + used, sizeof command - used, " s%u", k);
        }
        for (uint32_t size = 1; size <= 4; size++)
            for (uint32_t k = 0; k < count; k++)
                sum += sizes[k] == size ? scores[k] : 0;
        assert_int_equal(calls_say(&calls, command)[0], ':');
        snprintf(line, sizeof line, "zrangebyscore sum %.17g %.17g limit 0 1", sum, sum);
        calls_expect(&calls, line, "*1\r\n$2\r\nm0\r\n");
        calls_end(&calls);
    }
}

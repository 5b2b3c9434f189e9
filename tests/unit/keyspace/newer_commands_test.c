/* newer_commands_test.c - commands and options for strings and sorted sets that came after Redis 7.0. The
 * replies were observed on Redis 8.8 and Valkey 9.1; tests/process/redis_newer.mjs compares many more. */
#include "keyspace/entry/key_specs.h"
#include "keyspace/entry/levels.h"
#include "server/state/command_table.h"
#include "support/calls.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SYNTAX "-ERR syntax error\r\n"
#define DIGEST_OF_V "f7042be43fb80714"

static int begin(void **state)
{
    struct calls *calls = *state = test_malloc(sizeof *calls);
    calls_begin(calls);
    calls->level = FL__NEWER_COMMANDS_LEVEL;
    calls_expect(calls, "set s v", "+OK\r\n");
    calls_expect(calls, "zadd z 1.5 a 2 novalues", ":2\r\n");
    calls_expect(calls, "hset h a 1", ":1\r\n");
    return 0;
}

static int end(void **state)
{
    calls_end(*state);
    test_free(*state);
    return 0;
}

static void test_set_compares_the_value_or_its_digest(void **state)
{
    struct calls *calls = *state;
    calls_expect(calls, "digest s", "$16\r\n" DIGEST_OF_V "\r\n");
    calls_expect(calls, "set s w ifeq x get", "$1\r\nv\r\n");
    calls_expect(calls, "set s w ifne v", "$-1\r\n");
    calls_expect(calls, "set s w ifdne " DIGEST_OF_V, "$-1\r\n");
    calls_expect(calls, "set s w ifdeq 00", "-ERR must be exactly 16 hexadecimal characters\r\n");
    calls_expect(calls, "set s ex ifdeq F7042BE43FB80714", "+OK\r\n");
    calls_expect(calls, "set s v ifeq ex ex 10", "+OK\r\n");
    assert_string_equal(calls->events, "$set s, gexpire s");
    calls_expect(calls, "set none w ifeq ''", "$-1\r\n");
    calls_expect(calls, "set none w ifne ''", "+OK\r\n");
    calls_expect(calls, "set z w ifne v",
                 "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n");
    calls_expect(calls, "set s w ifeq v nx", SYNTAX);
    calls_expect(calls, "set s w xx ifeq v", SYNTAX);
    calls_expect(calls, "set s w ifeq v ifne w", SYNTAX);
    calls_expect(calls, "set s w ifeq", SYNTAX);
    calls_expect(calls, "getex s ifeq v", SYNTAX);
}

static void test_a_key_is_deleted_only_if_the_comparison_holds(void **state)
{
    struct calls *calls = *state;
    calls_expect(calls, "delifeq s w", ":0\r\n");
    calls_expect(calls, "delex s ifne v", ":0\r\n");
    calls_expect(calls, "delex none ifne v", ":0\r\n");
    calls_expect(calls, "delex z ifne v",
                 "-ERR Key should be of string type if conditions are specified\r\n");
    calls_expect(calls, "delex s ifeq", "-ERR wrong number of arguments for 'delex' command\r\n");
    calls_expect(calls, "delex s ifdeq " DIGEST_OF_V, ":1\r\n");
    assert_string_equal(calls->events, "gdel s");
    calls_expect(calls, "delex z", ":1\r\n");
    calls_expect(calls, "set s v", "+OK\r\n");
    calls_expect(calls, "delifeq s v", ":1\r\n");
}

static void test_msetex_sets_all_keys_or_none(void **state)
{
    struct calls *calls = *state;
    calls_expect(calls, "msetex 2 a 1 s 2 nx", ":0\r\n");
    calls_expect(calls, "msetex 2 s 2 a 1 xx", ":0\r\n");
    calls_expect(calls, "msetex 2 a 1 s", "-ERR wrong number of key-value pairs\r\n");
    calls_expect(calls, "msetex 1 a 1 get", SYNTAX);
    calls_expect(calls, "mget a s", "*2\r\n$-1\r\n$1\r\nv\r\n");
    calls_expect(calls, "msetex 2 a 1 s 2 px 500", ":1\r\n");
    calls_expect(calls, "msetex 1 s 3 keepttl xx", ":1\r\n");
    calls_expect(calls, "pttl s", ":500\r\n");
}

/* ACL rules are checked against these keys. */
static void test_the_keys_of_msetex_are_neither_its_values_nor_its_options(void **state)
{
    const struct fl__bytes args[] = {{"msetex", 6}, {"2", 1}, {"a", 1},  {"1", 1},
                                     {"b", 1},      {"2", 1}, {"ex", 2}, {"5", 1}};
    (void)state;
    for (uint32_t count = 4; count <= 8; count++) {
        struct fl__keys keys =
            fl__command_keys(fl__command_find(&fl__commands, args, count, NULL), args, count);
        uint32_t k, places = 0;
        while (fl__keys_next(&keys, &k))
            places |= 1u << k;
        assert_int_equal(places, count < 6 ? 0 : 1u << 2 | 1u << 4);
    }
}

static void test_ranks_come_with_scores_and_scans_without_values(void **state)
{
    struct calls *calls = *state;
    calls_expect(calls, "zrevrank z a withscore", "*2\r\n:1\r\n$3\r\n1.5\r\n");
    calls_expect(calls, "zrank z b withscore", "*-1\r\n");
    calls_expect(calls, "zrank z a withscores", SYNTAX);
    calls_expect(calls, "zscan z 0 noscores match a", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\na\r\n");
    calls_expect(calls, "zscan z 0 match novalues", "*2\r\n$1\r\n0\r\n*2\r\n$8\r\nnovalues\r\n$1\r\n2\r\n");
    calls_expect(calls, "hscan h 0 count 5 novalues", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\na\r\n");
    calls_expect(calls, "hscan h 0 noscores", SYNTAX);
}

static void test_older_entries_do_not_know_the_options(void **state)
{
    struct calls *calls = *state;
    calls->level = FL__NEWER_COMMANDS_LEVEL - 1;
    calls_expect(calls, "set s w ifeq v", SYNTAX);
    calls_expect(calls, "hscan h 0 novalues", SYNTAX);
    calls_expect(calls, "zscan z 0 noscores", SYNTAX);
    calls_expect(calls, "zrank z a withscore", "-ERR wrong number of arguments for 'zrank' command\r\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_set_compares_the_value_or_its_digest, begin, end),
        cmocka_unit_test_setup_teardown(test_a_key_is_deleted_only_if_the_comparison_holds, begin, end),
        cmocka_unit_test_setup_teardown(test_msetex_sets_all_keys_or_none, begin, end),
        cmocka_unit_test_setup_teardown(test_the_keys_of_msetex_are_neither_its_values_nor_its_options, begin,
                                        end),
        cmocka_unit_test_setup_teardown(test_ranks_come_with_scores_and_scans_without_values, begin, end),
        cmocka_unit_test_setup_teardown(test_older_entries_do_not_know_the_options, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

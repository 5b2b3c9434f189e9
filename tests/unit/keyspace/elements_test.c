/* elements_test.c - values that have elements: what is told of them, how they are held and what they take,
 * and what comes of them in snapshots, serialized values and old logs. That commands answer as Redis does is
 * shown by comparing them with one (tests/process/compare.sh). */
#include "base/crc64.h"
#include "keyspace/dump/dump.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/database.h"
#include "keyspace/store/store.h"
#include "support/calls.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ------------------------------------------------------------------------------------------------- events */

/* Commands one after the other, and what each tells: as Redis 7.0 does. */
static const char *const told[][2] = {
    {"hset h a 1 b 2", "hhset h"},
    {"hset h a 1", "hhset h"},
    {"hsetnx h a 2", ""},
    {"hmset h c 3", "hhset h"},
    {"hincrby h a 2", "hhincrby h"},
    {"hincrby h a x", ""},
    {"hincrbyfloat h a 0.5", "hhincrbyfloat h"},
    {"hget h a", ""},
    {"hdel h x", ""},
    {"hdel h a x", "hhdel h"},
    {"hdel h b c", "hhdel h, gdel h"},
    {"sadd s 1 2", "ssadd s"},
    {"sadd s 1 2", ""},
    {"srem s 3", ""},
    {"srem s 1", "ssrem s"},
    {"smove s t 2", "ssrem s, gdel s, ssadd t"},
    {"smove t t 2", ""},
    {"smove s t 2", ""},
    {"sadd t a b", "ssadd t"},
    {"spop t", "sspop t"},
    {"spop t 0", ""},
    {"spop t 5", "sspop t, gdel t"},
    {"sadd s 1 2 3", "ssadd s"},
    {"sadd t 2 3 4", "ssadd t"},
    {"sinterstore u s t", "ssinterstore u"},
    {"sunionstore u s t", "ssunionstore u"},
    {"sdiffstore s s t", "ssdiffstore s"},
    {"sinterstore u s t", "gdel u"},
    {"sinterstore u s t", ""},
    {"rpush l a b c", "lrpush l"},
    {"lpush l a", "llpush l"},
    {"lpushx no a", ""},
    {"lset l 0 b", "llset l"},
    {"linsert l before b x", "llinsert l"},
    {"linsert l before none x", ""},
    {"lrem l 1 x", "llrem l"},
    {"lrem l 1 none", ""},
    {"lpop l", "llpop l"},
    {"rpop l 0", ""},
    {"rpop l 9", "lrpop l, gdel l"},
    {"rpush l a b", "lrpush l"},
    {"lmpop 2 no l right", "lrpop l"},
    {"ltrim l 0 9", "lltrim l"},
    {"ltrim no 0 9", ""},
    {"ltrim l 5 9", "lltrim l, gdel l"},
    {"zadd z 1 a 2 b 3 c", "zzadd z"},
    {"zadd z 1 a", ""},
    {"zincrby z 1 a", "zzincr z"},
    {"zrem z c none", "zzrem z"},
    {"zpopmin z", "zzpopmin z"},
    {"zrangestore y z 0 -1", "zzrangestore y"},
    {"zremrangebyrank z 5 6", ""},
    {"zremrangebyscore z 0 9", "zzremrangebyscore z, gdel z"},
    {"zrangestore y z 0 -1", "gdel y"},
    {"zadd z 1 a", "zzadd z"},
    {"zmpop 2 no z max", "zzpopmax z, gdel z"},
};

TEST(test_what_changes_elements_is_told)
{
    struct calls calls;
    calls_begin(&calls);
    for (size_t k = 0; k < sizeof told / sizeof *told; k++) {
        const char *reply = calls_say(&calls, told[k][0]);
        if (strcmp(calls.events, told[k][1]) != 0)
            fail_msg("%s: told \"%s\", not \"%s\"; replied %s", told[k][0], calls.events, told[k][1], reply);
    }
    calls_end(&calls);
}

/* -------------------------------------------------------------------------------------------------- forms */

#define LONG_NAME "a-name-which-is-so-long-that-a-value-with-it-cannot-stay-in-one-piece"

static void add_many(struct calls *calls, const char *form, unsigned count)
{
    char line[128];
    for (unsigned k = 0; k < count; k++) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
        snprintf(line, sizeof line, form, k);
#pragma GCC diagnostic pop
        calls_say(calls, line);
    }
}

TEST(test_values_are_held_as_redis_tells_it)
{
    struct calls calls;
    calls_begin(&calls);
    add_many(&calls, "hset h %u v", 512);
    calls_expect(&calls, "object encoding h", "$8\r\nlistpack\r\n");
    calls_say(&calls, "hset h 0 w");
    calls_expect(&calls, "object encoding h", "$8\r\nlistpack\r\n");
    calls_say(&calls, "hset h another v");
    calls_expect(&calls, "object encoding h", "$9\r\nhashtable\r\n");
    calls_expect(&calls, "hlen h", ":513\r\n");
    calls_say(&calls, "hset g a " LONG_NAME);
    calls_expect(&calls, "object encoding g", "$9\r\nhashtable\r\n");
    add_many(&calls, "sadd s %u", 512);
    calls_expect(&calls, "object encoding s", "$6\r\nintset\r\n");
    calls_say(&calls, "sadd s 512");
    calls_expect(&calls, "object encoding s", "$9\r\nhashtable\r\n");
    calls_say(&calls, "sadd t 3 1 2");
    calls_expect(&calls, "smembers t", "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n");
    calls_say(&calls, "sadd t x 0");
    calls_expect(&calls, "smembers t", "*5\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n$1\r\nx\r\n$1\r\n0\r\n");
    calls_expect(&calls, "object encoding t", "$9\r\nhashtable\r\n");
    calls_end(&calls);
}

static uint64_t usage_of(struct calls *calls, const char *key)
{
    char line[64];
    snprintf(line, sizeof line, "memory usage %s", key);
    return strtoull(calls_say(calls, line) + 1, NULL, 10);
}

TEST(test_memory_is_counted_and_given_back)
{
    struct calls calls;
    calls_begin(&calls);
    calls_say(&calls, "set first key"); /* The database gets its table. */
    calls_say(&calls, "del first");
    const uint64_t before = fl__store_memory(calls.store);
    add_many(&calls, "sadd s member-%u", 5000);
    const uint64_t usage = usage_of(&calls, "s");
    assert_in_range(usage, 5000 * 14, 5000 * 32);
    assert_in_range(fl__store_memory(calls.store) - before, usage - 64, usage + 1024);
    calls_say(&calls, "copy s t");
    assert_in_range(fl__store_memory(calls.store) - before, 2 * usage - 128, 2 * usage + 1024);
    calls_say(&calls, "sadd t another");
    calls_expect(&calls, "scard s", ":5000\r\n");
    calls_expect(&calls, "scard t", ":5001\r\n");
    calls_say(&calls, "del s");
    calls_say(&calls, "set t string");
    for (int k = 0; k < 1000; k++)
        fl__store_tidy(calls.store);
    assert_in_range(fl__store_memory(calls.store) - before, 1, 256);
    calls_end(&calls);
}

/* ------------------------------------------------------------------------------------------------- levels */

static void say_at(struct calls *calls, uint32_t level, const char *line, const char *expected)
{
    const uint32_t before = calls->level;
    calls->level = level;
    calls_expect(calls, line, expected);
    calls->level = before;
}

/* Older versions apply the same entries: they know strings, and keep what ONCE was answered. */
TEST(test_an_old_entry_means_what_it_meant)
{
    struct calls calls;
    calls_begin(&calls);
    say_at(&calls, FL__TYPES_LEVEL - 1, "hset h a 1",
           "-ERR unknown command 'hset', with args beginning with: 'h' 'a' '1' \r\n");
    say_at(&calls, FL__TYPES_LEVEL - 1, "HSET h",
           "-ERR unknown command 'HSET', with args beginning with: 'h' \r\n");
    calls_expect(&calls, "exists h", ":0\r\n");
    calls_say(&calls, "sadd s 1");
    const struct fl__bytes dump[] = {fl__bytes_of("dump"), fl__bytes_of("s")};
    const char *serialized = strchr(calls_apply(&calls, dump, 2), '\n') + 1;
    char copy[64];
    const size_t size = calls.reply.size - (size_t)(serialized - calls.reply.data) - 2;
    assert_in_range(size, 12, sizeof copy);
    memcpy(copy, serialized, size);
    const struct fl__bytes restore[] = {
        fl__bytes_of("restore"), fl__bytes_of("t"), fl__bytes_of("0"), {copy, size}};
    calls.level = FL__TYPES_LEVEL - 1;
    assert_string_equal(calls_apply(&calls, restore, 4), "-ERR Bad data format\r\n");
    calls_expect(&calls, "exists t", ":0\r\n");
    calls.level = FL__TYPES_LEVEL;
    assert_string_equal(calls_apply(&calls, restore, 4), "+OK\r\n");
    calls_expect(&calls, "smembers t", "*1\r\n$1\r\n1\r\n");
    calls_end(&calls);
}

/* --------------------------------------------------------------------------------------------- serialized */

/* What DUMP gave in a Redis 7.0, for each form that it has. */
static const struct {
    const char *name, *digits, *command, *reply;
} of_redis[] = {
    {"small numbers", "0b0e0200000003000000feff01002c010a005b0aa862f794600a", "smembers k",
     "*3\r\n$2\r\n-2\r\n$1\r\n1\r\n$3\r\n300\r\n"},
    {"numbers of four bytes", "0b10040000000200000090eefeff010000000a0094a105e959efec05", "smembers k",
     "*2\r\n$6\r\n-70000\r\n$1\r\n1\r\n"},
    {"numbers of eight bytes", "0b1808000000020000000000000000ffffff01000000000000000a001f74ac2ef6f00359",
     "smembers k", "*2\r\n$14\r\n-1099511627776\r\n$1\r\n1\r\n"},
    {"a table of members", "020101780a00ffe880ba760c2f09", "smembers k", "*1\r\n$1\r\nx\r\n"},
    {"a listpack with all numbers",
     "1040535300000014008161020101816202dfff02816302cfff02816402d00002816502f1ff7f03816602"
     "f1008003816702f2ffff7f04816802f30000008005816902f4ffffffffffffff7f09816a028474657874"
     "05ff0a004462a0c509178fc0",
     "hgetall k",
     "*20\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$2\r\n-1\r\n$1\r\nc\r\n$4\r\n4095\r\n$1\r\n"
     "d\r\n$5\r\n-4096\r\n$1\r\ne\r\n$5\r\n32767\r\n$1\r\nf\r\n$6\r\n-32768\r\n$1\r\ng\r\n"
     "$7\r\n8388607\r\n$1\r\nh\r\n$11\r\n-2147483648\r\n$1\r\ni\r\n$19\r\n"
     "9223372036854775807\r\n$1\r\nj\r\n$4\r\ntext\r\n"},
    {"a listpack that is compressed",
     "10c31440540b540000000200816102e04779e03c00027a49ff0a00c4df7e1122f30c30", "hgetall k",
     "*2\r\n$1\r\na\r\n$71\r\n"
     "yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyz\r\n"},
    {"a listpack with a longer string",
     "104053530000000400816102e040694b325a57657168465743455079596e674662353179424d57586153"
     "4372555a6f4c38673575626262504961383479526e425562486f574338464a6f776f526f428162028163"
     "02ff0a000d5b1f375e34a23c",
     "hgetall k",
     "*4\r\n$1\r\na\r\n$64\r\n"
     "iK2ZWeqhFWCEPyYngFb51yBMWXaSCrUZoL8g5ubbbPIa84yRnBUbHoWC8FJowoRo\r\n$1\r\nb\r\n"
     "$1\r\nc\r\n"},
    {"a table of fields", "040201620474657874c3094041016161e03400016161c0010a00b2c6cc135abc2304", "hget k b",
     "$4\r\ntext\r\n"},
    {"a ziplist",
     "0d408f8f00000088000000120000016103f102016203fd02016303fe9c03016403c0b80b04016503f000"
     "ee8505016603d00094357706016703e000000000000000c00a0168034040694b325a5765716846574345"
     "5079596e674662353179424d575861534372555a6f4c38673575626262504961383479526e425562486f"
     "574338464a6f776f526f430169030474657874ff0900c4b769227d97c2b4",
     "hgetall k",
     "*18\r\n$1\r\na\r\n$1\r\n0\r\n$1\r\nb\r\n$2\r\n12\r\n$1\r\nc\r\n$4\r\n-100\r\n$1\r\n"
     "d\r\n$4\r\n3000\r\n$1\r\ne\r\n$8\r\n-8000000\r\n$1\r\nf\r\n$10\r\n2000000000\r\n"
     "$1\r\ng\r\n$20\r\n-4611686018427387904\r\n$1\r\nh\r\n$64\r\n"
     "iK2ZWeqhFWCEPyYngFb51yBMWXaSCrUZoL8g5ubbbPIa84yRnBUbHoWC8FJowoRo\r\n$1\r\ni\r\n"
     "$4\r\ntext\r\n"},
    {"a list", "0103016100c0fe06006143eb59a81f41a0", "lrange k 0 -1",
     "*3\r\n$1\r\na\r\n$0\r\n\r\n$2\r\n-2\r\n"},
    {"a list in one ziplist", "0a1a1a00000016000000050000016103f802fe9c03c02c01040162ff0600f4a57f27e471d724",
     "lrange k 0 -1", "*5\r\n$1\r\na\r\n$1\r\n7\r\n$4\r\n-100\r\n$3\r\n300\r\n$1\r\nb\r\n"},
    {"a list of ziplists",
     "0e0210100000000d000000020000016103fdff11110000000d0000000200000162030163ff0900b2caa2"
     "18daaee346",
     "lrange k 0 -1", "*4\r\n$1\r\na\r\n$2\r\n12\r\n$1\r\nb\r\n$1\r\nc\r\n"},
    {"scores as text", "0304016103322e350162fe0163ff0164022d330600c0d4a87300cca69a",
     "zrange k 0 -1 withscores",
     "*8\r\n$1\r\nc\r\n$4\r\n-inf\r\n$1\r\nd\r\n$2\r\n-3\r\n$1\r\na\r\n$3\r\n2.5\r\n$1\r\n"
     "b\r\n$3\r\ninf\r\n"},
    {"scores as doubles", "050201619a9999999999b93f01620000000000001cc0090014ccf500444c78d7",
     "zrange k 0 -1 withscores", "*4\r\n$1\r\nb\r\n$2\r\n-7\r\n$1\r\na\r\n$19\r\n0.10000000000000001\r\n"},
    {"a sorted set in a ziplist",
     "0c20200000001b000000060000017803fefe0301790303312e3505017a03c02c01ff09000d813b15f691"
     "3b29",
     "zrange k 0 -1 withscores",
     "*6\r\n$1\r\nx\r\n$2\r\n-2\r\n$1\r\ny\r\n$3\r\n1.5\r\n$1\r\nz\r\n$3\r\n300\r\n"},
    {"a list with an element alone", "120201036f6e65020a0a0000000100816102ff0a00da095f3e9edae141",
     "lrange k 0 -1", "*2\r\n$3\r\none\r\n$1\r\na\r\n"},
    {"a list of listpacks",
     "120202c32540571d570000000300816102f178ec03e04661206c6f6e6720656c656d656e7420e02e0e01"
     "48ff02c34083671e071e2700000100f01020060062e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
     "e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
     "e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
     "e0ff00e0ff00e0de00024e95ff0a00adafdfdb54ec1f89",
     "lrange k 0 2",
     "*3\r\n$1\r\na\r\n$5\r\n-5000\r\n$70\r\na long element a long element a long element "
     "a long element a long ele\r\n"},
    {"a sorted set in a listpack",
     "1127270000000800816302842d696e660581620283302e350481610201018164028531652b323006ff0a"
     "0076e156a5adeeb68d",
     "zrange k 0 -1 withscores",
     "*8\r\n$1\r\nc\r\n$4\r\n-inf\r\n$1\r\nb\r\n$3\r\n0.5\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nd"
     "\r\n$5\r\n1e+20\r\n"},
};

static size_t read_digits(const char *digits, char *out)
{
    size_t size = strlen(digits) / 2;
    for (size_t k = 0; k < size; k++) {
        const char pair[] = {digits[2 * k], digits[2 * k + 1], '\0'};
        out[k] = (char)strtoul(pair, NULL, 16);
    }
    return size;
}

TEST(test_what_redis_serialized_is_restored)
{
    struct calls calls;
    char bytes[2048];
    calls_begin(&calls);
    for (size_t k = 0; k < sizeof of_redis / sizeof *of_redis; k++) {
        const struct fl__bytes restore[] = {fl__bytes_of("restore"),
                                            fl__bytes_of("k"),
                                            fl__bytes_of("0"),
                                            {bytes, read_digits(of_redis[k].digits, bytes)},
                                            fl__bytes_of("replace")};
        if (strcmp(calls_apply(&calls, restore, 5), "+OK\r\n") != 0)
            fail_msg("%s: %s", of_redis[k].name, calls.reply.data);
        calls_expect(&calls, of_redis[k].command, of_redis[k].reply);
    }
    calls_end(&calls);
}

static uint64_t next(uint64_t *random)
{
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return *random >> 33;
}

/* Changed bytes under a right checksum: each is refused, or makes a value that can be used. */
TEST(test_damaged_elements_change_nothing)
{
    struct calls calls;
    char bytes[2048];
    uint64_t random = 3;
    calls_begin(&calls);
    const uint64_t cases = seeds_count(20000, 400000);
    for (uint64_t k = 0; k < cases; k++) {
        const size_t which = next(&random) % (sizeof of_redis / sizeof *of_redis);
        const size_t size = read_digits(of_redis[which].digits, bytes);
        for (uint64_t left = 1 + next(&random) % 3; left > 0; left--)
            bytes[1 + next(&random) % (size - 11)] = (char)next(&random);
        const struct fl__bytes summed = {bytes, size - 8};
        const uint64_t crc = fl__crc64(0, summed);
        for (int at = 0; at < 8; at++)
            bytes[size - 8 + (size_t)at] = (char)(crc >> 8 * at);
        const struct fl__bytes restore[] = {fl__bytes_of("restore"),
                                            fl__bytes_of("k"),
                                            fl__bytes_of("0"),
                                            {bytes, size},
                                            fl__bytes_of("replace")};
        calls_say(&calls, "set k before");
        if (calls_apply(&calls, restore, 5)[0] == '-')
            calls_expect(&calls, "get k", "$6\r\nbefore\r\n");
        else
            assert_int_not_equal(calls_say(&calls, "type k")[1], 'n');
    }
    calls_end(&calls);
}

/* --------------------------------------------------------------------------------------------------- ONCE */

/* Two answers to the same: each in the client's protocol, whatever the first one's was. */
TEST(test_what_is_done_once_is_told_in_either_protocol)
{
    static const char *const lines[][3] = {
        {"hgetall h", "*4\r\n$1\r\na\r\n$1\r\n&\r\n$1\r\n%\r\n$1\r\n2\r\n",
         "%2\r\n$1\r\na\r\n$1\r\n&\r\n$1\r\n%\r\n$1\r\n2\r\n"},
        {"hrandfield h 5 withvalues", "*4\r\n$1\r\na\r\n$1\r\n&\r\n$1\r\n%\r\n$1\r\n2\r\n",
         "*2\r\n*2\r\n$1\r\na\r\n$1\r\n&\r\n*2\r\n$1\r\n%\r\n$1\r\n2\r\n"},
        {"spop s 3", "*2\r\n$1\r\n1\r\n$1\r\n2\r\n", "~2\r\n$1\r\n1\r\n$1\r\n2\r\n"},
        {"hget h x", "$-1\r\n", "_\r\n"},
    };
    struct calls calls;
    calls_begin(&calls);
    calls_say(&calls, "hset h a & % 2");
    calls_say(&calls, "sadd s 1 2");
    for (size_t k = 0; k < sizeof lines / sizeof *lines; k++) {
        char token[16];
        snprintf(token, sizeof token, "token%zu", k);
        for (uint8_t round = 0; round < 4; round++) {
            calls.reply.protocol = round % 2 == 0 ? 2 : 3;
            const char *reply = calls_say_once(&calls, token, lines[k][0]);
            assert_string_equal(reply, lines[k][calls.reply.protocol - 1]);
        }
    }
    calls_end(&calls);
}

/* --------------------------------------------------------------------------------------------------- work */

TEST(test_a_command_cannot_keep_all_nodes_busy)
{
    static const char *const lines[] = {"spop s 140000", "sunionstore t s", "sdiffstore t s u"};
    struct calls calls;
    calls_begin(&calls);
    char(*names)[8] = calloc(150000, sizeof *names);
    struct fl__bytes *args = calloc(150002, sizeof *args);
    assert_true(names != NULL && args != NULL);
    args[0] = fl__bytes_of("sadd");
    args[1] = fl__bytes_of("s");
    for (uint32_t k = 0; k < 150000; k++) {
        snprintf(names[k], sizeof names[k], "%u", k);
        args[k + 2] = fl__bytes_of(names[k]);
    }
    assert_string_equal(calls_apply(&calls, args, 150002), ":150000\r\n");
    for (size_t k = 0; k < sizeof lines / sizeof *lines; k++) {
        assert_non_null(strstr(calls_say(&calls, lines[k]), "[FL3006]"));
        calls_expect(&calls, "exists t", ":0\r\n");
        calls_expect(&calls, "scard s", ":150000\r\n");
    }
    calls_say(&calls, "spop s 100000");
    calls_expect(&calls, "scard s", ":50000\r\n");
    free(names);
    free(args);
    calls_end(&calls);
}

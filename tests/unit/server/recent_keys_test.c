/* recent_keys_test.c - the keys that recent entries changed, as FAIRLEAD VIEW tells them: which ones these
 * are, and what is said of them. */
#include "base/number.h"
#include "keyspace/apply/recent_keys.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/served_format.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define SHOWN_MAX 65536

static void run(struct fl_io_stream *client, const char *command)
{
    client_send(client, command);
    client_send(client, "\r\n");
    const char *reply = client_take(client);
    if (reply[0] == '-')
        fail_msg("%s: %s", command, reply);
}

/* The value of "keys" in a view, which the caller frees. */
static char *keys_of(struct fl_io_stream *client)
{
    client_send(client, "FAIRLEAD VIEW\r\n");
    const char *text = client_take(client);
    const char *first = strstr(text, ",\"keys\":"), *end = strstr(text, ",\"election_us\"");
    assert_true(first != NULL && end > first);
    first += strlen(",\"keys\":");
    return strndup(first, (size_t)(end - first));
}

static void expect_keys(struct fl_io_stream *client, const char *expected)
{
    char *keys = keys_of(client);
    assert_string_equal(keys, expected);
    free(keys);
}

/* "0:a 3:b", in the order in which they are told; a key that is gone with a '-'. */
static void expect_names(struct fl_io_stream *client, const char *expected)
{
    char *keys = keys_of(client), names[1024] = "";
    size_t size = 0;
    for (const char *at = keys; (at = strstr(at, "{\"database\":")) != NULL; at++) {
        unsigned database;
        char key[65], type[16];
        unsigned long long index;
        assert_int_equal(sscanf(at,
                                "{\"database\":%u,\"key\":\"%64[^\"]\",\"index\":%llu,\"type\":\"%15[^\"]\"",
                                &database, key, &index, type),
                         4);
        size += (size_t)snprintf(names + size, sizeof names - size, "%s%s%u:%s", size > 0 ? " " : "",
                                 strcmp(type, "none") == 0 ? "-" : "", database, key);
    }
    assert_string_equal(names, expected);
    free(keys);
}

/* ------------------------------------------------------------------------------------------- what is told */

TEST(test_each_type_is_told_by_its_first_elements_and_their_number)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect_keys(client, "[]");
    run(client, "SET s \"a \\\"b\\\"\"");
    run(client, "HSET h name Ann age 31");
    run(client, "RPUSH l x y");
    run(client, "SADD m 7 8 9");
    run(client, "ZADD z 1.5 a -inf b 3 c");
    expect_keys(client, "[{\"database\":0,\"key\":\"z\",\"index\":5,\"type\":\"zset\",\"count\":3,"
                        "\"value\":[\"b\",\"-inf\",\"a\",\"1.5\",\"c\",\"3\"]},"
                        "{\"database\":0,\"key\":\"m\",\"index\":4,\"type\":\"set\",\"count\":3,"
                        "\"value\":[\"7\",\"8\",\"9\"]},"
                        "{\"database\":0,\"key\":\"l\",\"index\":3,\"type\":\"list\",\"count\":2,"
                        "\"value\":[\"x\",\"y\"]},"
                        "{\"database\":0,\"key\":\"h\",\"index\":2,\"type\":\"hash\",\"count\":2,"
                        "\"value\":[\"name\",\"Ann\",\"age\",\"31\"]},"
                        "{\"database\":0,\"key\":\"s\",\"index\":1,\"type\":\"string\",\"count\":5,"
                        "\"value\":[\"a \\\"b\\\"\"]}]");
    world_destroy(world);
}

TEST(test_a_stream_is_told_by_its_newest_entries_and_its_groups)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    run(client, "XGROUP CREATE empty g 0 MKSTREAM");
    run(client, "XADD x 1 old entry");
    run(client, "XADD x 2 text abcdefghijklmnopqrstuvwxyz0123456789 more fields");
    run(client, "XADD x 3 item \"\\\"\" count 2");
    expect_keys(client,
                "[{\"database\":0,\"key\":\"x\",\"index\":4,\"type\":\"stream\",\"groups\":0,\"count\":3,"
                "\"value\":[\"3-0\",\"item \\\" count 2\",\"2-0\","
                "\"text abcdefghijklmnopqrstuvwxyz0\xe2\x80\xa6\",\"1-0\",\"old entry\"]},"
                "{\"database\":0,\"key\":\"empty\",\"index\":1,\"type\":\"stream\",\"groups\":1,"
                "\"count\":0,\"value\":[]}]");
    world_destroy(world);
}

TEST(test_a_change_feed_has_its_prefix)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    run(client, "FEED CREATE f PREFIX \"a\\\"/\"");
    expect_keys(client, "[{\"database\":0,\"key\":\"f\",\"index\":1,\"type\":\"stream\",\"feed\":\"a\\\"/\","
                        "\"groups\":0,\"count\":0,\"value\":[]}]");
    world_destroy(world);
}

TEST(test_what_is_long_is_cut_between_characters_and_has_its_number)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    char line[4096], letters[40 * 3 + 1] = "", expected[256];
    for (int k = 0; k < 40; k++)
        memcpy(letters + 3 * k, "\xe4\xbd\xa0", 4);
    snprintf(line, sizeof line, "SET s %s", letters);
    snprintf(expected, sizeof expected, "\"count\":120,\"value\":[\"%.63s\xe2\x80\xa6\"]", letters);
    run(client, line);
    char *keys = keys_of(client);
    assert_non_null(strstr(keys, expected));
    free(keys);
    int size = snprintf(line, sizeof line, "RPUSH l %033d", 7);
    for (int k = 0; k < 1000; k++)
        size += snprintf(line + size, sizeof line - (size_t)size, " %d", k % 10);
    run(client, line);
    keys = keys_of(client);
    assert_non_null(strstr(keys, "\"count\":1001,\"value\":[\"00000000000000000000000000000000\xe2\x80\xa6\","
                                 "\"0\",\"1\",\"2\",\"3\"]}"));
    free(keys);
    world_destroy(world);
}

TEST(test_keys_that_look_the_same_have_numbers_of_their_own)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    char line[200];
    unsigned long long first, second;
    for (int k = 1; k < 3; k++) {
        snprintf(line, sizeof line, "SET %070d%d x", 0, k);
        run(client, line);
    }
    run(client, "SET \"\\x00\\xff\" x");
    char *keys = keys_of(client);
    const char *at = strstr(keys, "0\xe2\x80\xa6\",\"id\":");
    assert_non_null(at);
    assert_int_equal(sscanf(at + 11, "%llu", &first), 1);
    at = strstr(at + 1, "0\xe2\x80\xa6\",\"id\":");
    assert_non_null(at);
    assert_int_equal(sscanf(at + 11, "%llu", &second), 1);
    assert_true(first != second && first < 1ull << 53 && second < 1ull << 53);
    assert_non_null(strstr(keys, "\"key\":\"\\\\x00\\\\xff\",\"id\":"));
    free(keys);
    world_destroy(world);
}

/* --------------------------------------------------------------------------------------- which ones it is */

TEST(test_an_argument_that_is_no_key_is_none)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    run(client, "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n extra");
    run(client, "SCRIPT LOAD \"return redis.call('DEL', KEYS[1])\"");
    expect_names(client, "0:n");
    run(client, "SET m 1");
    run(client, "EVALSHA b0d697da25b13e49157b2c214a4033546aba2104 1 n m"); /* That script. */
    run(client, "ACL SETUSER bob on nopass ~n +get");
    expect_names(client, "-0:n 0:m");
    world_destroy(world);
}

TEST(test_the_source_of_a_value_is_not_changed)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    run(client, "SADD a 1 2");
    for (int k = 0; k < 64; k++)
        run(client, "PUBLISH news x");
    expect_names(client, "");
    run(client, "SUNIONSTORE all a none");
    run(client, "BITOP AND bits missing");
    expect_names(client, "-0:bits 0:all");
    world_destroy(world);
}

TEST(test_a_key_is_told_in_its_database)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    run(client, "SET a 0");
    run(client, "SELECT 3");
    run(client, "SET a 3");
    run(client, "SET b 3");
    expect_names(client, "3:b 3:a 0:a");
    run(client, "MOVE b 4");
    run(client, "COPY a a DB 5");
    expect_names(client, "3:a 5:a -3:b 4:b 0:a");
    run(client, "MULTI");
    run(client, "SELECT 6");
    run(client, "SET c 6");
    run(client, "EXEC");
    run(client, "SWAPDB 6 7");
    expect_names(client, "-6:c 7:c 3:a 5:a -3:b 4:b 0:a");
    world_destroy(world);
}

TEST(test_a_key_that_is_gone_is_told_but_not_one_that_never_was)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *waiting = client_connect(world);
    run(client, "SET a 1");
    run(client, "DEL a");
    client_send(waiting, "BLPOP q other 0\r\n");
    run(client, "RPUSH q x");
    assert_non_null(strstr(client_take(waiting), "x"));
    expect_names(client, "-0:q -0:a");
    run(client, "RPUSH r x y");
    run(client, "LMPOP 2 other r LEFT");
    expect_names(client, "0:r -0:q -0:a");
    world_destroy(world);
}

TEST(test_a_write_without_effect_changes_no_key)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    run(client, "SET a 1");
    for (int k = 0; k < 64; k++)
        run(client, "SET a 2 NX");
    expect_names(client, "");
    run(client, "SET a 2");
    expect_names(client, "0:a");
    world_destroy(world);
}

/* Puts SET key 2 into the log, where it is not applied yet. */
static void append_set(struct world *world, const char *key)
{
    struct fl_node *node = world->node;
    const struct fl__bytes args[] = {fl__bytes_of("SET"), fl__bytes_of(key), fl__bytes_of("2")};
    const size_t size = fl__payload_command_size(args, 3);
    struct world_entry *entry = node_append(node);
    *entry = (struct world_entry){.term = node->status.term, .data = malloc(size), .size = size};
    fl__payload_command_write(entry->data, args, 3);
    node->status.last = node->log_count;
}

TEST(test_a_key_that_is_about_to_change_is_told_as_it_is)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    run(client, "SET a 1");
    for (int k = 0; k < 64; k++)
        run(client, "PUBLISH news x");
    expect_keys(client, "[]");
    append_set(world, "a");
    append_set(world, "b");
    expect_keys(client, "[{\"database\":0,\"key\":\"b\",\"index\":65,\"type\":\"none\",\"count\":0,"
                        "\"value\":[]},"
                        "{\"database\":0,\"key\":\"a\",\"index\":1,\"type\":\"string\",\"count\":1,"
                        "\"value\":[\"1\"]}]");
    world_destroy(world);
}

TEST(test_only_the_newest_keys_are_told_each_once)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    char line[SHOWN_MAX] = "MSET";
    int size = 4;
    run(client, "SET old 1");
    for (int k = 0; k < 100; k++)
        size += snprintf(line + size, sizeof line - (size_t)size, " k%d v", k);
    run(client, line);
    run(client, "SET k7 w");
    run(client, "SET new 1");
    char *keys = keys_of(client);
    size_t count = 0;
    for (const char *at = keys; (at = strstr(at, "{\"database\"")) != NULL; at++)
        count++;
    assert_int_equal(count, FL__RECENT_KEYS_MAX);
    assert_memory_equal(keys, "[{\"database\":0,\"key\":\"new\"", 26);
    assert_null(strstr(strstr(keys, "\"k7\"") + 1, "\"k7\""));
    assert_null(strstr(keys, "old"));
    free(keys);
    world_destroy(world);
}

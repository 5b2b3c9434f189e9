/* command_keys_test.c - the keys of ONCE and those after an option; COMMAND and CONFIG GET bound their
 * work. */
#include "base/number.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/key_options.h"
#include "support/server_world.h"
#include "support/test.h"

#define KEY(name) "$1\r\n" name "\r\n"

TEST(test_the_keys_of_once_are_those_of_its_command)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "COMMAND GETKEYS ONCE t INCR a", "*1\r\n" KEY("a"));
    expect(client, "COMMAND GETKEYS once px Px 100 MSET a 1 b 2", "*2\r\n" KEY("a") KEY("b"));
    expect(client, "COMMAND GETKEYS ONCE t EVAL x 1 a b", "*1\r\n" KEY("a"));
    expect(client, "COMMAND GETKEYSANDFLAGS ONCE t SET a 1",
           "*1\r\n*2\r\n" KEY("a") "*2\r\n+OW\r\n+update\r\n");
    expect(client, "COMMAND GETKEYS ONCE t EXEC", "-ERR The command has no key arguments\r\n");
    expect(client, "COMMAND GETKEYS ONCE t ONCE u GET a", "-ERR The command has no key arguments\r\n");
    expect(client, "COMMAND GETKEYS ONCE t nothing a", "-ERR Invalid command specified\r\n");
    expect_part(client, "COMMAND GETKEYS ONCE t", "Invalid number of arguments");
    expect_part(client, "COMMAND GETKEYS ONCE t PX", "Invalid number of arguments");
    expect_part(client, "COMMAND GETKEYS ONCE t PX 100", "Invalid number of arguments");
    expect_part(client, "COMMAND GETKEYS ONCE t INCR", "Invalid number of arguments");
    expect_part(client, "COMMAND INFO once", "+movablekeys\r\n");
    expect_part(client, "COMMAND INFO once", "begin_search\r\n*4\r\n$4\r\ntype\r\n$7\r\nunknown\r\n");
    world_destroy(world);
}

TEST(test_the_keys_after_streams_are_found_whatever_the_group_is_named)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "COMMAND GETKEYS XREAD COUNT 1 BLOCK 0 STREAMS a b 0 0", "*2\r\n" KEY("a") KEY("b"));
    expect(client, "COMMAND GETKEYS XREAD STREAMS streams a 0 0", "*2\r\n$7\r\nstreams\r\n" KEY("a"));
    expect(client, "COMMAND GETKEYS XREADGROUP GROUP streams streams STREAMS a >", "*1\r\n" KEY("a"));
    expect(client, "COMMAND GETKEYS XREADGROUP NOACK COUNT 1 GROUP g streams STREAMS a >", "*1\r\n" KEY("a"));
    expect(client, "COMMAND GETKEYSANDFLAGS XREAD STREAMS a 0",
           "*1\r\n*2\r\n" KEY("a") "*2\r\n+RO\r\n+access\r\n");
    expect_part(client, "COMMAND GETKEYS XREAD COUNT 1 STREAMS", "Invalid arguments specified");
    expect_part(client, "COMMAND INFO xreadgroup", "STREAMS\r\n$9\r\nstartfrom\r\n:4\r\n");
    world_destroy(world);
}

/* The position of the destination in a call of words that are separated by blanks. */
static uint32_t find_destination(enum fl__key_option option, int8_t arity, const char *line)
{
    const struct fl__command command = {.arity = arity, .key_option = (uint8_t)option};
    struct fl__bytes args[16];
    uint32_t count = 0;
    for (size_t size; *line != '\0'; line += size + (line[size] == ' ')) {
        size = strcspn(line, " ");
        args[count++] = (struct fl__bytes){line, size};
    }
    const struct fl__option_keys keys = fl__command_option_keys(&command, args, count);
    assert_int_equal(keys.end, keys.first + (keys.first > 0));
    return keys.first;
}

TEST(test_the_destination_follows_the_last_store_that_is_an_option)
{
    assert_int_equal(find_destination(FL__KEY_AFTER_SORT_STORE, -2, "SORT store a"), 0);
    assert_int_equal(find_destination(FL__KEY_AFTER_SORT_STORE, -2, "SORT a STORE"), 0);
    assert_int_equal(find_destination(FL__KEY_AFTER_SORT_STORE, -2, "SORT a BY store GET store DESC"), 0);
    assert_int_equal(find_destination(FL__KEY_AFTER_SORT_STORE, -2, "SORT a STORE b LIMIT 0 1 STORE c"), 8);
    assert_int_equal(find_destination(FL__KEY_AFTER_SORT_STORE, -2, "SORT a STORE store ALPHA"), 3);
    assert_int_equal(find_destination(FL__KEY_AFTER_SORT_STORE, -2, "SORT a STORE get STORE b"), 5);
    assert_int_equal(find_destination(FL__KEY_AFTER_GEO_STORE, -5, "GEORADIUSBYMEMBER a store 1 m"), 0);
    assert_int_equal(find_destination(FL__KEY_AFTER_GEO_STORE, -6, "GEORADIUS a 1 1 1 m STORE b STOREDIST c"),
                     9);
    assert_int_equal(find_destination(FL__KEY_AFTER_GEO_STORE, -6, "GEORADIUS a 1 1 1 m STORE store ASC"), 7);
}

/* "START" + `count` times "PART" + "END" */
static const char *repeat(const char *start, const char *part, int count, const char *end)
{
    static char line[1 << 15];
    size_t size = (size_t)snprintf(line, sizeof line, "%s", start);
    for (int k = 0; k < count; k++)
        size += (size_t)snprintf(line + size, sizeof line - size, "%s", part);
    (void)snprintf(line + size, sizeof line - size, "%s", end);
    return line;
}

TEST(test_questions_about_names_have_limits)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect_part(client, repeat("COMMAND INFO", " x", 1024, ""), "*1024\r\n");
    expect_part(client, repeat("COMMAND INFO", " x", 1025, ""), "takes 1024 names at a time");
    expect_part(client, repeat("COMMAND DOCS", " x", 1025, ""), "takes 1024 names at a time");
    expect_part(client, repeat("COMMAND LIST FILTERBY PATTERN *[", "a", 2000, "]x"), "takes too long");
    expect_part(client, repeat("CONFIG GET *[", "a", 2000, "]x"), "takes too long");
    expect_part(client, repeat("CONFIG GET", " *no-such-name*", 200, " hz"), "*2\r\n$2\r\nhz\r\n");
    expect_part(client, repeat("LATENCY HISTOGRAM", " x", 1025, ""), "takes 1024 names at a time");
    expect_part(client, repeat("MULTI\r\n", "CONFIG GET x\r\n", 256, "PING\r\nEXEC"), "*257\r\n");
    expect_part(client, repeat("MULTI\r\n", "CONFIG GET x\r\n", 256, "COMMAND"),
                "takes 256 commands that list");
    expect_part(client, "EXEC", "EXECABORT");
    world_destroy(world);
}

/* rollback_test.c - a script or a transaction that exceeds a limit, as clients see it. */
#include "keyspace/entry/levels.h"
#include "keyspace/store/work.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define NIL "$-1\r\n"
#define TOO_MUCH "SRANDMEMBER set -9223372036854775807"
#define TOO_MUCH_LUA "redis.pcall('srandmember', 'set', '-9223372036854775807')"
#define SLOW_ONCE "ONCE t EVAL \"redis.call('incr', 'to') for i = 1, 1e6 do end return 7\" 0"
#define UNCHANGED "; nothing was changed [FL3006]\r\n"

static struct world *begin(struct fl_io_stream **client)
{
    struct world *world = world_create();
    world_wait(world, 200000);
    *client = client_connect(world);
    expect(*client, "MSET from 100 to 0", OK);
    expect(*client, "SADD set x", ":1\r\n");
    return world;
}

/* Queues commands, one on each line. */
static void queue(struct fl_io_stream *client, const char *lines)
{
    expect(client, "MULTI", OK);
    client_send(client, lines);
    assert_non_null(strstr(client_take(client), QUEUED));
}

static void expect_discarded(struct fl_io_stream *client)
{
    client_send(client, "EXEC\r\n");
    const char *reply = client_take(client);
    assert_ptr_equal(strstr(reply, "-EXECABORT Transaction discarded because of: "), reply);
    assert_string_equal(strstr(reply, UNCHANGED), UNCHANGED);
}

TEST(test_a_script_that_exceeds_a_limit_changes_nothing)
{
    static const char *const endings[] = {
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "pcall(string.rep, 'x', 2e9)",
        TOO_MUCH_LUA,
        "redis.pcall('publish', string.rep('k', 65537), 1)",
    };
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    char line[256];
    expect(client, "CONFIG SET script-time-limit 5", OK);
    for (size_t k = 0; k < sizeof endings / sizeof *endings; k++) {
        snprintf(line, sizeof line,
                 "EVAL \"redis.call('decrby', 'from', 10) %s redis.call('incrby', 'to', 10)\" 0", endings[k]);
        expect_part(client, line, UNCHANGED);
        expect(client, "MGET from to", "*2\r\n$3\r\n100\r\n$1\r\n0\r\n");
    }
    world_destroy(world);
}

TEST(test_errors_that_redis_has_keep_the_writes_before_them)
{
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    expect_part(client, "EVAL \"redis.call('decrby', 'from', 10) redis.call('incr', 'set')\" 0", "WRONGTYPE");
    expect_part(client, "EVAL \"redis.call('decrby', 'from', 10) error('no')\" 0", "no");
    queue(client, "DECRBY from 10\r\nINCR set\r\n");
    expect_part(client, "EXEC", "*2\r\n:70\r\n-WRONGTYPE");
    world_destroy(world);
}

TEST(test_an_older_entry_keeps_what_it_wrote)
{
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    world->node->old_level = FL__LIMITS_LEVEL - 1;
    expect_part(client, "EVAL \"redis.call('decrby', 'from', 10) return " TOO_MUCH_LUA "\" 0", "[FL3006]");
    queue(client, "DECRBY from 10\r\n" TOO_MUCH "\r\n");
    expect_part(client, "EXEC", "*2\r\n:80\r\n-ERR a command, or all commands of a transaction, may go");
    world_destroy(world);
}

/* As in LRANGE and DEL: the client would never get what the write removes. */
TEST(test_a_read_that_exceeds_a_limit_discards_the_writes_of_its_transaction)
{
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    queue(client, "DECR from\r\n" TOO_MUCH "\r\nDEL set\r\n");
    expect_discarded(client);
    expect(client, "CONFIG SET script-time-limit 1", OK);
    queue(client, "DEL set\r\nEVAL_RO \"while true do end\" 0\r\n");
    expect_discarded(client);
    expect(client, "EXISTS set", ":1\r\n");
    expect(client, "GET from", "$3\r\n100\r\n");
    world_destroy(world);
}

TEST(test_it_publishes_nothing_and_wakes_nobody)
{
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    struct fl_io_stream *subscriber = client_connect(world), *worker = client_connect(world);
    expect(client, "CONFIG SET notify-keyspace-events KEA", OK);
    expect_part(subscriber, "PSUBSCRIBE *", "psubscribe");
    client_send(worker, "BLPOP jobs 0\r\n");
    queue(client, "PUBLISH news a\r\nRPUSH jobs a\r\n" TOO_MUCH "\r\n");
    expect_discarded(client);
    expect_part(client,
                "EVAL \"redis.call('publish', 'news', 'b') redis.call('rpush', 'jobs', 'b') " TOO_MUCH_LUA
                "\" 0",
                UNCHANGED);
    expect_text(subscriber, "");
    expect_text(worker, "");

    expect(client, "CONFIG SET notify-keyspace-events \"\"", OK);
    queue(client, "PUBLISH news c\r\nRPUSH jobs c\r\nPUBLISH news d\r\nGET to\r\n");
    expect(client, "EXEC", "*4\r\n:1\r\n:1\r\n:1\r\n$1\r\n0\r\n");
    expect_text(subscriber, "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$4\r\nnews\r\n$1\r\nc\r\n"
                            "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$4\r\nnews\r\n$1\r\nd\r\n");
    expect_text(worker, "*2\r\n$4\r\njobs\r\n$1\r\nc\r\n");
    world_destroy(world);
}

TEST(test_it_leaves_the_connection_as_it_was)
{
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    queue(client, "SELECT 1\r\nSADD set x\r\n" TOO_MUCH "\r\n");
    expect_discarded(client);
    queue(client, "CLIENT SETNAME a\r\nSELECT 1\r\nSADD set x\r\nSUBSCRIBE news\r\n" TOO_MUCH "\r\n");
    expect_discarded(client);
    expect(client, "CLIENT GETNAME", NIL);
    expect(client, "GET to", "$1\r\n0\r\n");

    queue(client, "INCR to\r\nCLIENT SETNAME a\r\nSELECT 1\r\nINCR to\r\nCLIENT GETNAME\r\n");
    expect(client, "EXEC", "*5\r\n:1\r\n" OK OK ":1\r\n$1\r\na\r\n");
    queue(client, "INCR to\r\nSELECT 0\r\n");
    expect(client, "EXEC", "*2\r\n:2\r\n" OK);
    expect(client, "GET to", "$1\r\n1\r\n");
    world_destroy(world);
}

TEST(test_it_leaves_users_scripts_and_watches_as_they_were)
{
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    struct fl_io_stream *ann = client_connect(world);
    expect(client, "ACL SETUSER ann on >pw ~* +@all", OK);
    expect_part(client, "SCRIPT LOAD \"return 1\"", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db");
    expect(ann, "AUTH ann pw", OK);
    expect(ann, "WATCH from", OK);
    queue(client, "ACL DELUSER ann\r\nACL SETUSER bob on\r\nSCRIPT FLUSH\r\nDECR from\r\n" TOO_MUCH "\r\n");
    expect_discarded(client);
    expect(client, "ACL USERS", "*2\r\n$3\r\nann\r\n$7\r\ndefault\r\n");
    queue(ann, "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0\r\n");
    expect(ann, "EXEC", "*1\r\n:1\r\n");
    world_destroy(world);
}

TEST(test_it_leaves_no_token_so_that_it_can_be_sent_again)
{
    struct fl_io_stream *client;
    struct world *world = begin(&client);
    expect(client, "CONFIG SET script-time-limit 1", OK);
    expect_part(client, SLOW_ONCE, UNCHANGED);
    expect(client, "CONFIG SET script-time-limit 2000", OK);
    expect(client, SLOW_ONCE, ":7\r\n");
    expect(client, SLOW_ONCE, ":7\r\n");
    expect(client, "GET to", "$1\r\n1\r\n");
    world_destroy(world);
}

/* full_memory_test.c - what a server refuses before it proposes an entry, it refuses as a whole; and workers
 * can drain a queue above maxmemory. tests/unit/keyspace/whole_call_test.c has the errors within an entry. */
#include "keyspace/store/database.h"
#include "keyspace/store/once_tokens.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define JOB "$3\r\njob\r\n"
#define MOVE "EVAL \"redis.call('zrem','delayed','job') return redis.call('lpush','waiting','job')\" 0"
#define PUSH "EVAL \"return redis.call('lpush','waiting','new')\" 0"

static struct fl_io_stream *begin(struct world **world)
{
    *world = world_create();
    struct fl_io_stream *client = client_connect(*world);
    expect(client, "ZADD delayed 1 job", ":1\r\n");
    expect(client, "SETRANGE ballast 999999 x", ":1000000\r\n");
    return client;
}

static void fill(struct world *world)
{
    world->server->options.memory_max = fl__store_memory(world->server->store) - 100000;
}

static void expect_refusal(struct fl_io_stream *client, const char *commands, const char *error)
{
    client_send(client, commands);
    const char *replies = client_take(client);
    if (strstr(replies, error) == NULL)
        fail_msg("%s got %s", commands, replies);
    expect(client, "ZCARD delayed", ":1\r\n");
    expect(client, "EXISTS waiting", ":0\r\n");
}

TEST(test_a_full_log_refuses_the_whole_call)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    world->node->refuse_propose = FL_ELOGFULL;
    expect_refusal(client, MOVE "\r\n", "-OOM the log");
    expect_refusal(client, "MULTI\r\nZREM delayed job\r\nLPUSH waiting job\r\nEXEC\r\n",
                   QUEUED "-OOM the log");
    world_destroy(world);
}

TEST(test_once_refuses_the_whole_transaction)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    expect_refusal(client, "MULTI\r\nZREM delayed job\r\nDBSIZE\r\nLPUSH waiting job\r\nONCE t EXEC\r\n",
                   "-EXECABORT");
    expect_refusal(client, "MULTI\r\nZREM delayed job\r\nONCE t LPUSH waiting job\r\nEXEC\r\n", "-EXECABORT");
    expect(client, "ONCE t PERSIST delayed", ":0\r\n");
    expect_refusal(client, "MULTI\r\nZREM delayed job\r\nLPUSH waiting job\r\nONCE t EXEC\r\n", "-TOKENUSED");
    world_destroy(world);
}

TEST(test_maxmemory_refuses_the_whole_transaction)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    client_send(client, "MULTI\r\nZREM delayed job\r\nLPUSH waiting job\r\n");
    expect_text(client, OK QUEUED QUEUED);
    fill(world);
    expect_refusal(client, "EXEC\r\n", "-EXECABORT Transaction discarded because of: OOM");
    expect_refusal(client, "MULTI\r\nZREM delayed job\r\nLPUSH waiting job\r\nEXEC\r\n", "-EXECABORT");
    expect_refusal(client, "MULTI\r\nZREM delayed job\r\n" PUSH "\r\nEXEC\r\n",
                   "-EXECABORT Transaction discarded because of: OOM");
    client_send(client, "MULTI\r\n" MOVE "\r\nRPOP waiting\r\nEXEC\r\n");
    expect_text(client, OK QUEUED QUEUED "*2\r\n:1\r\n$3\r\njob\r\n");
    world_destroy(world);
}

TEST(test_workers_move_jobs_between_lists_above_maxmemory)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    expect(client, "LPUSH a job", ":1\r\n");
    fill(world);
    expect(client, "RPOPLPUSH a b", JOB);
    expect(client, "LMOVE b c LEFT LEFT", JOB);
    expect(client, "BLMOVE c d LEFT LEFT 0", JOB);
    expect(client, "BRPOPLPUSH d e 0", JOB);
    expect(client, "EVAL \"return redis.call('rpoplpush','e','f')\" 0", JOB);
    client_send(client, "MULTI\r\nRPOPLPUSH f g\r\nEXEC\r\n");
    expect_text(client, OK QUEUED "*1\r\n" JOB);
    world_destroy(world);
}

TEST(test_copies_of_many_clients_do_not_pass_maxmemory_together)
{
    struct world *world;
    struct fl_io_stream *clients[10] = {begin(&world)};
    uint32_t copies = 0;
    for (size_t k = 1; k < 10; k++)
        clients[k] = client_connect(world);
    world->server->options.memory_max = 3500000;
    world->node->holds_proposals = true;
    for (size_t k = 0; k < 10; k++) {
        char line[64];
        (void)snprintf(line, sizeof line,
                       k % 2 ? "COPY ballast c%zu\r\n" : "MULTI\r\nCOPY ballast c%zu\r\nEXEC\r\n", k);
        client_send(clients[k], line);
    }
    world->node->holds_proposals = false;
    world_run(world);
    for (size_t k = 0; k < 10; k++) {
        const char *reply = client_take(clients[k]);
        copies += strstr(reply, ":1\r\n") != NULL;
        assert_true(strstr(reply, ":1\r\n") != NULL || strstr(reply, "OOM") != NULL);
    }
    assert_int_equal(copies, 3);
    world_destroy(world);
}

TEST(test_workers_drain_a_full_queue_with_once)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    fill(world);
    expect_refusal(client, "ONCE a LPUSH waiting new\r\n", "-OOM");
    expect_refusal(client, "ONCE b " PUSH "\r\n", "-OOM");
    expect(client, "ONCE c " MOVE, ":1\r\n");
    expect(client, "ONCE d RPOP waiting", "$3\r\njob\r\n");
    expect(client, "DEL ballast", ":1\r\n");
    expect(client, "ONCE b " PUSH, ":1\r\n");
    world_destroy(world);
}

TEST(test_tokens_do_not_grow_without_end_above_maxmemory)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    uint32_t count = 0;
    fill(world);
    for (char line[64]; count < 10000; count++) {
        (void)snprintf(line, sizeof line, "ONCE %u RPOP waiting\r\n", (unsigned)count);
        client_send(client, line);
        if (*client_take(client) == '-')
            break;
    }
    assert_in_range(count, 500, 5000);
    expect_part(client, "ONCE new RPOP waiting",
                "-OOM command not allowed when used memory > 'maxmemory'. ONCE tokens");
    expect_refusal(client, "MULTI\r\nRPOP waiting\r\nONCE new EXEC\r\n", "a shorter PX");
    expect_refusal(client, "ONCE new LPUSH waiting job\r\n", "'maxmemory'. [FL3003]");
    assert_true(fl__once_tokens_memory(world->server->store) < world->server->options.memory_max / 6);
    world_destroy(world);
}

TEST(test_pipelined_copies_do_not_pass_maxmemory_together)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    expect(client, "EVAL \"for i=1,1000 do redis.call('rpush','list',string.rep('x',1000)) end\" 0",
           "$-1\r\n");
    world->server->options.memory_max = fl__store_memory(world->server->store) + 100000;
    world->node->holds_proposals = true;
    client_send(client, "COPY list a\r\nCOPY list b\r\nCOPY list c\r\n");
    world->node->holds_proposals = false;
    world_run(world);
    assert_non_null(strstr(client_take(client), ":1\r\n-OOM"));
    expect(client, "EXISTS a b c", ":1\r\n");
    world_destroy(world);
}

TEST(test_a_node_without_memory_advises_more_memory_and_a_retry)
{
    struct world *world;
    struct fl_io_stream *client = begin(&world);
    world->node->status.fatal = 7;
    world->server->availability.broken = true;
    expect_part(client, "SET a 1",
                "more memory (ulimit, cgroup); if it stays stopped, run: fairlead skip 7 --retry");
    world_destroy(world);
}

/* once_test.c - ONCE as clients use it: what is sent again is done once, and has the same reply. */
#include "keyspace/entry/levels.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/entry/served_format.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define USED                                                                                                 \
    "-TOKENUSED this token belongs to another command, so this command was not executed; use a new token "   \
    "for each command [FL3040]\r\n"
#define SECOND 1000000u

TEST(test_a_command_sent_again_is_done_once_and_has_the_same_reply)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *other = client_connect(world);
    expect(client, "ONCE t1 INCR a", ":1\r\n");
    expect(client, "ONCE t1 INCR a", ":1\r\n");
    expect(other, "ONCE t1 INCR a", ":1\r\n");
    expect(other, "ONCE t2 INCR a", ":2\r\n");
    expect(client, "GET a", "$1\r\n2\r\n");
    expect(client, "ONCE t3 SET a x", OK);
    expect(client, "ONCE t4 INCR a", "-ERR value is not an integer or out of range\r\n");
    expect(client, "SET a 5", OK);
    expect(client, "ONCE t4 INCR a", "-ERR value is not an integer or out of range\r\n");
    world_destroy(world);
}

/* The first one is in the log, and nobody has heard of it. */
TEST(test_after_an_unknown_outcome_the_repetition_tells_what_became_of_it)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->automatic = false;
    client_send(client, "ONCE t INCR a\r\n");
    struct fl_request *request = node_find(world->node, ASK_PROPOSE);
    node_apply_data(world->node, request->data, request->size, NULL);
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    world_run(world);
    expect_text(client,
                "-TIMEOUT outcome unknown: it was sent to the log, and not confirmed; send it again with "
                "its token, and it is executed exactly once [FL3004]\r\n");
    world->node->automatic = true;
    expect(client, "ONCE t INCR a", ":1\r\n");
    expect(client, "GET a", "$1\r\n1\r\n");
    world_destroy(world);
}

TEST(test_another_command_under_the_same_token_is_refused)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "ONCE t INCR a", ":1\r\n");
    expect(client, "ONCE t INCR b", USED);
    expect(client, "ONCE t EXISTS a", USED); /* So one asks whether it was done. */
    expect(client, "EXISTS b", ":0\r\n");
    /* And of one that was not done, that it never will be. */
    expect(client, "ONCE late EXISTS a", ":1\r\n");
    expect(client, "ONCE late INCR a", USED);
    expect(client, "GET a", "$1\r\n1\r\n");
    /* One command is not a transaction of it. */
    client_send(client, "MULTI\r\nINCR a\r\nONCE t EXEC\r\n");
    expect_text(client, OK QUEUED USED);
    world_destroy(world);
}

TEST(test_a_token_ends_by_the_logs_clock)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "ONCE t PX 1000 INCR a", ":1\r\n");
    expect(client, "ONCE long INCR a", ":2\r\n");
    world->node->clock_us += SECOND;
    expect(client, "ONCE t PX 1000 INCR a", ":1\r\n"); /* Which does not prolong it. */
    world->node->clock_us += SECOND;
    expect(client, "ONCE t px 1000 INCR a", ":3\r\n");
    world->node->clock_us += 597ull * SECOND;
    expect(client, "ONCE long INCR a", ":2\r\n");
    world->node->clock_us += 2 * SECOND;
    expect(client, "ONCE long INCR a", ":4\r\n");
    world_destroy(world);
}

TEST(test_a_transaction_is_done_once_though_it_changed_what_was_watched)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *other = client_connect(world);
    client_send(client, "WATCH a\r\nMULTI\r\nINCR a\r\nGET b\r\nONCE t EXEC\r\n");
    expect_text(client, OK OK QUEUED QUEUED "*2\r\n:1\r\n$-1\r\n");
    client_send(client, "WATCH a\r\nMULTI\r\nINCR a\r\nGET b\r\nONCE t EXEC\r\n");
    expect_text(client, OK OK QUEUED QUEUED "*2\r\n:1\r\n$-1\r\n");
    client_send(other, "MULTI\r\nINCR a\r\nGET b\r\nONCE t EXEC\r\n");
    expect_text(other, OK QUEUED QUEUED "*2\r\n:1\r\n$-1\r\n");
    client_send(other, "MULTI\r\nINCR a\r\nONCE t EXEC\r\n");
    expect_text(other, OK QUEUED USED);
    expect(client, "GET a", "$1\r\n1\r\n");
    /* Of reads alone, too. */
    client_send(client,
                "MULTI\r\nGET a\r\nONCE reads EXEC\r\nINCR a\r\nMULTI\r\nGET a\r\nONCE reads EXEC\r\n");
    expect_text(client, OK QUEUED "*1\r\n$1\r\n1\r\n:2\r\n" OK QUEUED "*1\r\n$1\r\n1\r\n");
    client_send(client, "MULTI\r\nONCE none EXEC\r\n");
    expect_text(client, OK "*0\r\n");
    world_destroy(world);
}

/* It did nothing, so its token stands for nothing. */
TEST(test_a_transaction_that_a_watch_refused_leaves_no_token)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *other = client_connect(world);
    expect(client, "WATCH a", OK);
    expect(other, "SET a 1", OK);
    client_send(client, "MULTI\r\nINCR a\r\nONCE t EXEC\r\n");
    expect_text(client, OK QUEUED "*-1\r\n");
    client_send(client, "WATCH a\r\nMULTI\r\nINCR a\r\nONCE t EXEC\r\n");
    expect_text(client, OK OK QUEUED "*1\r\n:2\r\n");
    world_destroy(world);
}

TEST(test_replies_are_told_in_the_protocol_of_whoever_asks)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *other = client_connect(world);
    client_send(other, "HELLO 3\r\n");
    client_take(other);
    expect(client, "SET b _$1*", OK);
    static const char *const commands =
        "MULTI\r\nGET a\r\nGETSET b x\r\nGETSET a x\r\nINCR b\r\nONCE t EXEC\r\n";
    client_send(client, commands);
    expect_text(client, OK QUEUED QUEUED QUEUED QUEUED
                "*4\r\n$-1\r\n$4\r\n_$1*\r\n$-1\r\n-ERR value is not an integer or out of range\r\n");
    client_send(other, commands);
    expect_text(other, OK QUEUED QUEUED QUEUED QUEUED
                "*4\r\n_\r\n$4\r\n_$1*\r\n_\r\n-ERR value is not an integer or out of range\r\n");
    expect(other, "ONCE t2 GETDEL none", "_\r\n");
    expect(client, "ONCE t2 GETDEL none", "$-1\r\n");
    /* Within a value nothing is told otherwise. */
    expect(client, "SET b \"x\\n_\\n$9\\n\"", OK);
    expect(client, "ONCE t3 GETDEL b", "$7\r\nx\n_\n$9\n\r\n");
    expect(client, "ONCE t3 GETDEL b", "$7\r\nx\n_\n$9\n\r\n");
    world_destroy(world);
}

/* RESP2 has two kinds of nothing, and RESP3 one. */
TEST(test_where_there_is_no_array_the_reply_says_so_both_times)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *other = client_connect(world);
    client_send(other, "HELLO 3\r\n");
    (void)client_take(other);
    for (int k = 0; k < 2; k++) {
        client_send(client,
                    "MULTI\r\nGET a\r\nLPOP q\r\nLPOP q 2\r\nSADD s x\r\nSMEMBERS s\r\nZMPOP 1 z MIN\r\n"
                    "HRANDFIELD h\r\nBLPOP q 0\r\nLPOS q a\r\nONCE t EXEC\r\n");
        expect_text(client, OK QUEUED QUEUED QUEUED QUEUED QUEUED QUEUED QUEUED QUEUED QUEUED
                    "*9\r\n$-1\r\n$-1\r\n*-1\r\n:1\r\n*1\r\n$1\r\nx\r\n*-1\r\n$-1\r\n*-1\r\n$-1\r\n");
        expect(client, "ONCE u LPOP q 2", "*-1\r\n");
        expect(client, "ONCE v LPOP q", "$-1\r\n");
        expect(client, "ONCE w LMPOP 1 q LEFT", "*-1\r\n");
        expect(other, "ONCE u LPOP q 2", "_\r\n");
    }
    world_destroy(world);
}

TEST(test_of_a_large_reply_only_that_it_was_done_is_kept)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    char part[64];
    expect(client, "SETRANGE a 65525 x", ":65526\r\n"); /* With what stands around it, 64 KiB. */
    for (int round = 0; round < 2; round++) {
        client_send(client, "ONCE t GETSET a x\r\n");
        const char *text = client_take(client);
        assert_memory_equal(text, "$65526\r\n", 8);
        assert_int_equal(client_take(client)[0], '\0');
    }
    expect(client, "SETRANGE a 65526 x", ":65527\r\n");
    client_send(client, "ONCE t2 GETDEL a\r\n");
    assert_memory_equal(client_take(client), "$65527\r\n", 8);
    snprintf(part, sizeof part, "-DONE ");
    expect_part(client, "ONCE t2 GETDEL a", part);
    expect(client, "EXISTS a", ":0\r\n");
    world_destroy(world);
}

TEST(test_what_may_not_be_in_it_is_refused_and_changes_nothing)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    static const char *const refused[] = {
        "ONCE t",           "ONCE t PX 10",        "ONCE t PX 0 INCR a", "ONCE t PX x INCR a",
        "ONCE t PING",      "ONCE t SCAN 0",       "ONCE t KEYS a",      "ONCE t MEMORY USAGE a",
        "ONCE t LCS a b",   "ONCE t ONCE t DEL a", "ONCE t MULTI",       "ONCE t NOSUCH a",
        "ONCE t INCR",      "ONCE t EXEC",         "ONCE t DBSIZE",      "ONCE t RANDOMKEY",
        "ONCE \"\" INCR a", "ONCE t WAIT 1 0",     "ONCE t SUBSCRIBE a",
    };
    for (size_t k = 0; k < sizeof refused / sizeof refused[0]; k++)
        expect_part(client, refused[k], "-ERR ");
    assert_int_equal(world->node->proposed, 0);
    /* Between MULTI and EXEC it ends the transaction, as any error does. */
    client_send(client, "MULTI\r\nONCE t INCR a\r\nSET b 1\r\nONCE t EXEC\r\n");
    expect_text(client, OK "-ERR ONCE belongs before EXEC, not before a command within MULTI\r\n" QUEUED
                           "-EXECABORT Transaction discarded because of previous errors.\r\n");
    static const char *const others[] = {"PING\r\n", "DBSIZE\r\n", "MEMORY USAGE a\r\n"};
    for (size_t k = 0; k < sizeof others / sizeof others[0]; k++) {
        client_queue_text(client, "MULTI\r\nSET b 1\r\n");
        client_queue_text(client, others[k]);
        client_send(client, "ONCE t EXEC\r\nEXEC\r\n");
        assert_non_null(
            strstr(client_take(client), QUEUED "-EXECABORT Transaction discarded because of: ONCE "));
    }
    expect(client, "EXEC", "-ERR EXEC without MULTI\r\n");
    assert_int_equal(world->node->proposed, 0);
    world_destroy(world);
}

/* A leader whose configuration was lost could take such an entry. Versions of that level cannot read it. */
TEST(test_an_old_entry_below_its_level_changes_nothing)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->old_level = FL__ONCE_LEVEL - 1;
    expect_part(client, "ONCE t INCR a", "-ERR the log entry is malformed; nothing was changed");
    world->node->old_level = FL__ONCE_LEVEL;
    expect(client, "ONCE t INCR a", ":1\r\n");
    world_destroy(world);
}

TEST(test_above_maxmemory_only_what_was_done_is_answered)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "ONCE t INCR a", ":1\r\n");
    expect(client, "CONFIG SET maxmemory 1", OK);
    expect(client, "ONCE t INCR a", ":1\r\n");
    expect_part(client, "ONCE t2 DEL a", "-OOM ");
    expect(client, "DEL a", ":1\r\n");
    world_destroy(world);
}

/* Other nodes have other listeners, and give the same reply. */
TEST(test_publish_within_it_answers_0)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *listener = client_connect(world);
    client_send(listener, "SUBSCRIBE news\r\n");
    client_take(listener);
    expect(client, "PUBLISH news one", ":1\r\n");
    expect(client, "ONCE t PUBLISH news two", ":0\r\n");
    expect(client, "ONCE t PUBLISH news two", ":0\r\n");
    expect_text(
        listener,
        "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$3\r\none\r\n*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$3\r\n"
        "two\r\n");
    world_destroy(world);
}

TEST(test_the_log_shows_what_is_done_once)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "ONCE t INCR a", ":1\r\n");
    expect_part(client, "FAIRLEAD LOG", "ONCE t; INCR a");
    world_destroy(world);
}

/* blocking_test.c - clients that wait for an element on one node, beside others that push through it and
 * through other nodes. What Redis answers is compared with Redis (tests/process/compare.sh). */
#include "base/number.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/served_format.h"
#include "server/replica/snapshot.h"
#include "support/places_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define NOTHING "*-1\r\n"
#define ONE(key, element) "*2\r\n$1\r\n" key "\r\n$1\r\n" element "\r\n"
#define SECOND 1000000u

/* A command that came through another node; value NULL: it has none. */
static void apply_foreign(struct world *world, const char *name, const char *key, const char *value)
{
    const uint32_t count = value != NULL ? 3 : 2;
    const struct fl__bytes args[] = {fl__bytes_of(name), fl__bytes_of(key),
                                     fl__bytes_of(value != NULL ? value : "")};
    const size_t size = fl__payload_command_size(args, count);
    char *data = malloc(size);
    fl__payload_command_write(data, args, count);
    node_apply_data(world->node, data, size, NULL);
    free(data);
    world_run(world);
}

static void expect_closed(const struct fl_io_stream *client)
{
    assert_true(client->closed);
    assert_int_equal(client->output_size, 0);
}

/* ------------------------------------------------------------------------------------------------ serving */

TEST(test_a_push_and_the_pop_that_it_serves_are_one_entry)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    expect_text(waiting, "");
    assert_int_equal(world->node->proposed, 0);
    expect(client, "RPUSH q a", ":1\r\n");
    expect_text(waiting, ONE("q", "a"));
    assert_int_equal(world->node->proposed, 1);
    expect(client, "EXISTS q", ":0\r\n");
    world_destroy(world);
}

TEST(test_a_push_takes_along_as_many_as_it_has_elements_for)
{
    struct world *world = world_create();
    struct fl_io_stream *clients[4], *client = client_connect(world);
    for (int k = 0; k < 4; k++) {
        clients[k] = client_connect(world);
        client_send(clients[k], "BLPOP q 0\r\n");
    }
    world->node->holds_proposals = true;
    client_send(client, "RPUSH q a b\r\n");
    struct fl__bytes data = {world->node->first->data, world->node->first->size};
    char text[128];
    fl__payload_describe(data, text, sizeof text);
    assert_string_equal(text, "RPUSH q a b; SERVES BLPOP q 0; BLPOP q 0");
    world->node->holds_proposals = false;
    world_run(world);
    expect_text(clients[0], ONE("q", "a"));
    expect_text(clients[1], ONE("q", "b"));
    expect_text(clients[2], "");
    expect_text(client, ":2\r\n");
    expect(client, "RPUSH q c", ":1\r\n");
    expect_text(clients[2], ONE("q", "c"));
    world_destroy(world);
}

TEST(test_what_another_node_pushed_is_taken_by_an_entry_of_ones_own)
{
    struct world *world = world_create();
    struct fl_io_stream *one = client_connect(world), *other = client_connect(world);
    client_send(one, "BLPOP q 0\r\n");
    client_send(other, "BRPOP q r 0\r\n");
    apply_foreign(world, "RPUSH", "q", "a");
    expect_text(one, ONE("q", "a"));
    expect_text(other, "");
    assert_int_equal(world->node->proposed, 1);
    apply_foreign(world, "RPUSH", "r", "b");
    expect_text(other, ONE("r", "b"));
    world_destroy(world);
}

/* The first element has sent an entry off, in which only one is served. */
TEST(test_what_comes_while_one_is_served_is_for_the_next)
{
    struct world *world = world_create();
    struct fl_io_stream *one = client_connect(world), *other = client_connect(world),
                        *client = client_connect(world);
    expect(client, "ACL SETUSER ann on nopass ~* +@all", OK);
    client_send(one, "BLPOP q 0\r\n");
    client_send(other, "BLPOP q 0\r\n");
    world->node->holds_proposals = true;
    apply_foreign(world, "RPUSH", "q", "a");
    apply_foreign(world, "RPUSH", "q", "b");
    world->node->holds_proposals = false;
    world_run(world);
    expect_text(one, ONE("q", "a"));
    expect_text(other, ONE("q", "b"));

    expect(one, "AUTH ann x", OK); /* Who has lost his right leaves it to the next one. */
    client_send(one, "BLPOP q 0\r\n");
    client_send(other, "BLPOP q 0\r\n");
    expect(client, "ACL SETUSER ann -blpop", OK);
    apply_foreign(world, "RPUSH", "q", "c");
    expect_text(one, "-NOPERM this user has no permissions to run the 'blpop' command\r\n");
    expect_text(other, ONE("q", "c"));
    world_destroy(world);
}

TEST(test_a_node_that_stood_still_takes_nothing_before_it_is_up_to_date)
{
    struct world *world = world_create();
    struct fl_io_stream *one = client_connect(world);
    for (int was_still = 0; was_still < 2; was_still++) {
        client_send(one, "BLPOP q 0\r\n");
        world_wait(world, 200000);
        const uint64_t asked = world->node->asked;
        world->now += was_still ? 2000000 : 0;
        apply_foreign(world, "RPUSH", "q", "a");
        expect_text(one, ONE("q", "a"));
        assert_int_equal(world->node->asked - asked, was_still); /* As a read does. */
    }
    world_destroy(world);
}

/* As in Redis: in the order in which the keys came into being, and not in that of the call. */
TEST(test_who_waits_for_several_keys_is_served_from_the_first_that_was_made)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    client_send(waiting, "BLPOP q r 0\r\n");
    client_send(client, "MULTI\r\nRPUSH r b\r\nRPUSH q a\r\nEXEC\r\n");
    expect_text(waiting, ONE("r", "b"));
    client_send(waiting, "BLPOP r q s 0\r\n"); /* What is there already has the call's order. */
    expect_text(waiting, ONE("q", "a"));
    world_destroy(world);
}

TEST(test_an_element_goes_on_to_who_waits_where_it_is_moved)
{
    struct world *world = world_create();
    struct fl_io_stream *one = client_connect(world), *two = client_connect(world),
                        *client = client_connect(world);
    client_send(one, "BLMOVE b c LEFT RIGHT 0\r\n");
    client_send(two, "BLMOVE a b LEFT RIGHT 0\r\n");
    expect(client, "RPUSH a x", ":1\r\n");
    expect_text(one, "$1\r\nx\r\n");
    expect_text(two, "$1\r\nx\r\n");
    assert_int_equal(world->node->proposed, 1);
    expect(client, "LRANGE c 0 -1", "*1\r\n$1\r\nx\r\n");
    world_destroy(world);
}

/* Another node was quicker. */
TEST(test_who_comes_too_late_keeps_his_place)
{
    struct world *world = world_create();
    struct fl_io_stream *one = client_connect(world), *other = client_connect(world);
    client_send(one, "BLPOP q 0\r\n");
    client_send(other, "BLPOP q 0\r\n");
    world->node->holds_proposals = true;
    apply_foreign(world, "RPUSH", "q", "a");
    apply_foreign(world, "LPOP", "q", "1");
    world->node->holds_proposals = false;
    world_run(world);
    expect_text(one, "");
    apply_foreign(world, "RPUSH", "q", "b");
    expect_text(one, ONE("q", "b"));
    expect_text(other, "");
    world_destroy(world);
}

TEST(test_a_wrong_type_is_told_at_first_and_waited_out_later)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    expect(client, "SET q x", OK);
    expect(waiting, "BLPOP r q 0", "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n");
    client_send(waiting, "BLPOP r 0\r\n");
    expect(client, "SET r x", OK);
    expect(client, "DEL r", ":1\r\n");
    expect_text(waiting, "");
    expect(client, "RPUSH r a", ":1\r\n");
    expect_text(waiting, ONE("r", "a"));
    world_destroy(world);
}

TEST(test_who_waits_has_the_rights_of_the_moment_when_it_is_served)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    expect(client, "ACL SETUSER ann on nopass ~* +@all", OK);
    expect(waiting, "AUTH ann x", OK);
    client_send(waiting, "BLPOP q 0\r\n");
    expect(client, "ACL SETUSER ann -blpop", OK);
    expect(client, "RPUSH q a", ":1\r\n");
    expect_text(waiting, "-NOPERM this user has no permissions to run the 'blpop' command\r\n");
    expect(client, "LLEN q", ":1\r\n");
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------------ endings */

TEST(test_a_time_out_comes_in_time)
{
    struct world *world = world_create();
    struct fl_io_stream *long_one = client_connect(world), *short_one = client_connect(world);
    client_send(long_one, "BLPOP q 2\r\n");
    client_send(short_one, "BZPOPMIN z 0.05\r\n");
    world_wait(world, 40000);
    expect_text(short_one, "");
    world_wait(world, 30000);
    expect_text(short_one, NOTHING);
    world_wait(world, 2 * SECOND - 100000);
    expect_text(long_one, "");
    world_wait(world, 60000);
    expect_text(long_one, NOTHING);
    expect(long_one, "PING", "+PONG\r\n");
    world_destroy(world);
}

TEST(test_a_time_out_waits_for_an_element_that_is_on_its_way)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    for (int k = 0; k < 2; k++) {
        client_send(waiting, "BLPOP q 0.1\r\n");
        world->node->holds_proposals = true;
        client_send(client, "RPUSH q a\r\n");
        world_wait(world, SECOND);
        expect_text(waiting, "");
        if (k == 1)
            node_answer(world->node, ASK_PROPOSE, FL_EUNAVAILABLE); /* There will be none. */
        world->node->holds_proposals = false;
        world_run(world);
        expect_text(waiting, k == 0 ? ONE("q", "a") : NOTHING);
    }
    world_destroy(world);
}

TEST(test_unblock_ends_the_waiting_in_either_way)
{
    struct world *world = world_create();
    struct fl_io_stream *caller = client_connect(world), *waiting = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    expect_part(caller, "CLIENT LIST ID 2", " flags=b ");
    expect_part(caller, "INFO clients", "blocked_clients:1\r\n");
    expect(caller, "CLIENT UNBLOCK 2", ":1\r\n");
    expect_text(waiting, NOTHING);
    client_send(waiting, "BLMOVE a b LEFT LEFT 0\r\n");
    expect(caller, "CLIENT UNBLOCK 2 ERROR", ":1\r\n");
    expect_text(waiting, "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n");
    expect(caller, "CLIENT UNBLOCK 2", ":0\r\n");
    expect_part(caller, "INFO clients", "blocked_clients:0\r\n");
    world_destroy(world);
}

TEST(test_a_node_that_is_drained_lets_go_of_them_once_another_one_leads)
{
    struct world *world = create_world();
    struct fl_io_stream *operator_ = client_connect(world), *waiting = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    expect(operator_, "FAIRLEAD DRAIN", OK);
    world_wait(world, 200000);
    assert_false(waiting->closed);
    let_lead(world, 2);
    world_wait(world, 200000);
    expect_closed(waiting);
    world_destroy(world);
}

TEST(test_a_node_that_stops_lets_go_of_them)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    fl_server_close(world->server, world_on_closed, world);
    world_wait(world, 1200000); /* No other member leads, so it serves them for a second. */
    expect_closed(waiting);
    world_wait(world, 3 * SECOND);
    assert_true(world->server_closed);
    world_free(world);
}

TEST(test_a_node_without_a_leader_lets_go_of_them_after_a_while)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    world->node->status.has_leader = false;
    world->node->status.leader = 0;
    world->node->machine.notice(world->node->machine.state, world->node);
    world_wait(world, 3 * SECOND);
    assert_false(waiting->closed);
    world_wait(world, 2 * SECOND);
    expect_closed(waiting);
    world_destroy(world);
}

/* --------------------------------------------------------------------------------------- unknown outcomes */

/* The oldest proposal, as an entry that comes after its time. */
struct late {
    char *data;
    size_t size;
};

static struct late forget_proposal(struct world *world)
{
    const struct fl_request *request = node_find(world->node, ASK_PROPOSE);
    struct late late = {malloc(request->size), request->size};
    memcpy(late.data, request->data, request->size);
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    world_run(world);
    return late;
}

TEST(test_an_entry_of_unknown_outcome_may_still_serve)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    world->node->holds_proposals = true;
    client_send(client, "RPUSH q a\r\n");
    struct late late = forget_proposal(world);
    node_apply_data(world->node, late.data, late.size, NULL);
    free(late.data);
    world_run(world);
    expect_text(waiting, ONE("q", "a"));
    world->node->holds_proposals = false;
    world_destroy(world);
}

/* Until it is certain that the first entry never comes, nothing else may serve the client. */
TEST(test_whose_entry_is_in_doubt_is_in_no_other)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    world->node->holds_proposals = true;
    client_send(client, "RPUSH q a\r\n");
    free(forget_proposal(world).data);
    (void)client_take(client);
    apply_foreign(world, "RPUSH", "q", "b");
    world_wait(world, 40000);
    assert_null(node_find(world->node, ASK_PROPOSE));
    world_wait(world, 100000); /* Now something is proposed behind it, which serves nobody. */
    const struct fl_request *behind = node_find(world->node, ASK_PROPOSE);
    char text[64];
    assert_non_null(behind);
    fl__payload_describe((struct fl__bytes){behind->data, behind->size}, text, sizeof text);
    assert_string_equal(text, "(tick)");
    assert_int_equal(world->node->waiting, 1);
    expect_text(waiting, "");
    world->node->holds_proposals = false;
    world_run(world);
    expect_text(waiting, ONE("q", "b"));
    world_destroy(world);
}

/* --------------------------------------------------------------------------------------------- given back */

static void check_given_back(const char *fill, const char *pop, const char *push, const char *look,
                             const char *expected)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    client_send(waiting, pop);
    world->node->holds_proposals = true;
    client_send(client, push);
    client_reset(waiting);
    world->node->holds_proposals = false;
    world_run(world);
    (void)client_take(client);
    client_send(client, fill);
    (void)client_take(client);
    client_send(client, look);
    expect_text(client, expected);
    world_destroy(world);
}

TEST(test_what_was_taken_for_a_client_that_has_gone_is_given_back)
{
    const char *look = "LRANGE q 0 -1\r\n", *all = "*4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n";
    check_given_back("RPUSH q d\r\n", "BLPOP q 0\r\n", "RPUSH q a b c\r\n", look, all);
    check_given_back("RPUSH q d\r\n", "BRPOP q 0\r\n", "RPUSH q a b c\r\n", look, all);
    check_given_back("RPUSH q d\r\n", "BLMPOP 0 1 q LEFT COUNT 2\r\n", "RPUSH q a b c\r\n", look, all);
    check_given_back("RPUSH q d\r\n", "BLMPOP 0 1 q RIGHT COUNT 2\r\n", "RPUSH q a b c\r\n", look, all);
    check_given_back("PING\r\n", "BZPOPMAX z 0\r\n", "ZADD z 1 a 2.5 b\r\n", "ZRANGE z 0 -1 WITHSCORES\r\n",
                     "*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$3\r\n2.5\r\n");
    check_given_back("PING\r\n", "BZMPOP 0 1 z MIN COUNT 2\r\n", "ZADD z 1 a 2.5 b\r\n",
                     "ZRANGE z 0 -1 WITHSCORES\r\n", "*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$3\r\n2.5\r\n");
    check_given_back("PING\r\n", "BLMOVE q r LEFT LEFT 0\r\n", "RPUSH q a\r\n", "LRANGE r 0 -1\r\n",
                     "*1\r\n$1\r\na\r\n");
}

TEST(test_it_is_given_back_once_however_often_that_is_tried)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    world->node->holds_proposals = true;
    client_send(client, "RPUSH q a\r\n");
    client_reset(waiting);
    node_apply(world->node);
    world_run(world);
    struct late late = forget_proposal(world);
    node_apply_data(world->node, late.data, late.size, NULL);
    free(late.data);
    world->node->holds_proposals = false;
    world_wait(world, SECOND);
    (void)client_take(client);
    expect(client, "LRANGE q 0 -1", "*1\r\n$1\r\na\r\n");
    world_destroy(world);
}

/* The client has gone when its element comes. */
static void lose_client(struct world *world, struct fl_io_stream *client, const char *push)
{
    struct fl_io_stream *waiting = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    world->node->holds_proposals = true;
    client_send(client, push);
    client_reset(waiting);
}

/* By both clocks of the log. */
static void pass(struct world *world, uint64_t time_us)
{
    world->node->clock_us += time_us;
    world->node->wall_us += time_us;
    apply_foreign(world, "SET", "other", "x");
}

TEST(test_a_key_that_comes_back_expires_when_it_would_have)
{
    for (int k = 0; k < 4; k++) {
        const bool is_made_anew = k & 1, is_tried_again = k & 2;
        struct world *world = world_create();
        struct fl_io_stream *client = client_connect(world);
        world->node->wall_us = world->node->clock_us + 3600 * (uint64_t)SECOND;
        lose_client(world, client, "MULTI\r\nRPUSH q a\r\nPEXPIRE q 5000\r\nEXEC\r\n");
        node_apply(world->node);
        if (is_made_anew) /* By others, and for ever. */
            apply_foreign(world, "RPUSH", "q", "b");
        world_run(world);
        while (is_tried_again && node_find(world->node, ASK_PROPOSE) != NULL)
            node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
        world->node->holds_proposals = false;
        world_wait(world, SECOND);
        (void)client_take(client);
        expect(client, "LLEN q", is_made_anew ? ":2\r\n" : ":1\r\n");
        if (is_made_anew)
            expect(client, "PTTL q", ":-1\r\n");
        pass(world, 4 * SECOND);
        expect(client, "EXISTS q", ":1\r\n");
        pass(world, 2 * SECOND);
        expect(client, "EXISTS q", is_made_anew ? ":1\r\n" : ":0\r\n");
        world_destroy(world);
    }
}

TEST(test_it_expires_also_if_there_was_no_room_for_it_at_first)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->wall_us = world->node->clock_us + 3600 * (uint64_t)SECOND;
    lose_client(world, client, "MULTI\r\nRPUSH q a\r\nPEXPIRE q 5000\r\nEXEC\r\n");
    world->node->refuse_propose = FL_EFULL;
    const uint64_t proposed = world->node->proposed;
    node_apply(world->node);
    world_run(world);
    assert_true(world->node->proposed > proposed);
    world->node->refuse_propose = FL_OK;
    world->node->holds_proposals = false;
    world_wait(world, SECOND);
    (void)client_take(client);
    expect(client, "LRANGE q 0 -1", "*1\r\n$1\r\na\r\n");
    pass(world, 6 * SECOND);
    expect(client, "EXISTS q", ":0\r\n");
    world_destroy(world);
}

/* It waits to be given back, because this node may not write. */
TEST(test_what_is_deleted_meanwhile_is_not_given_back)
{
    static const struct {
        const char *name, *key, *expected;
    } cases[] = {{"DEL", "q", ":0\r\n"},
                 {"UNLINK", "q", ":0\r\n"},
                 {"DEL", "r", ":1\r\n"},
                 {"FLUSHALL", "ASYNC", ":0\r\n"},
                 {"FLUSHDB", "SYNC", ":0\r\n"}};
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        struct world *world = world_create();
        struct fl_io_stream *client = client_connect(world);
        lose_client(world, client, "MULTI\r\nRPUSH q a\r\nPEXPIRE q 50000\r\nEXEC\r\n");
        client_send(client, "CLIENT PAUSE 300 WRITE\r\n");
        node_apply(world->node);
        world->node->holds_proposals = false;
        world_run(world);
        apply_foreign(world, cases[k].name, cases[k].key, NULL);
        world_wait(world, SECOND);
        (void)client_take(client);
        expect(client, "EXISTS q", cases[k].expected);
        world_destroy(world);
    }
}

/* Entries that another state has replaced may have served them. */
TEST(test_another_state_ends_the_connections_of_those_who_were_on_their_way)
{
    struct world *world = world_create();
    struct fl_io_stream *taken = client_connect(world), *other = client_connect(world),
                        *client = client_connect(world);
    client_send(taken, "BLPOP q 0\r\n");
    client_send(other, "BLPOP r 0\r\n");
    world->node->holds_proposals = true;
    client_send(client, "RPUSH q a\r\n");
    assert_int_equal(fl__snapshot_functions.load(world->server, NULL, 0), FL_OK);
    world_run(world);
    expect_closed(taken);
    assert_false(other->closed);
    world->node->holds_proposals = false;
    world_run(world);
    apply_foreign(world, "RPUSH", "r", "b");
    expect_text(other, ONE("r", "b"));
    world_destroy(world);
}

/* ---------------------------------------------------------------------------------------------- elsewhere */

TEST(test_in_a_transaction_nothing_waits_and_once_takes_it_only_there)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "MULTI\r\nBLPOP q 0\r\nBLMOVE q r LEFT LEFT 0\r\nRPUSH q a\r\nBRPOP q 0\r\n");
    (void)client_take(client);
    expect(client, "EXEC", "*4\r\n*-1\r\n$-1\r\n:1\r\n" ONE("q", "a"));
    client_send(client, "MULTI\r\nRPUSH q b\r\nBLPOP q 0\r\n");
    (void)client_take(client);
    expect(client, "ONCE t EXEC", "*2\r\n:1\r\n" ONE("q", "b"));
    expect(
        client, "ONCE u BLPOP q 0",
        "-ERR 'blpop' cannot be used with ONCE, because it is a blocking command: use a non-blocking one, such as LMOVE or "
        "LPOP\r\n");
    world_destroy(world);
}

TEST(test_a_paused_node_serves_nobody_until_the_end_of_the_pause)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    client_send(waiting, "BLPOP q 0\r\n");
    expect(client, "CLIENT PAUSE 500 WRITE", OK);
    apply_foreign(world, "RPUSH", "q", "a");
    world_wait(world, 300000);
    expect_text(waiting, "");
    world_wait(world, 400000);
    expect_text(waiting, ONE("q", "a"));
    world_destroy(world);
}

TEST(test_listeners_hear_of_the_push_and_then_of_the_pop)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world),
                        *listener = client_connect(world);
    expect(client, "CONFIG SET notify-keyspace-events Kl", OK);
    client_send(listener, "HELLO 3\r\nSUBSCRIBE __keyspace@0__:q\r\n");
    (void)client_take(listener);
    client_send(waiting, "BLPOP q 0\r\n");
    expect(client, "RPUSH q a", ":1\r\n");
    expect_text(listener, ">3\r\n$7\r\nmessage\r\n$16\r\n__keyspace@0__:q\r\n$5\r\nrpush\r\n"
                          ">3\r\n$7\r\nmessage\r\n$16\r\n__keyspace@0__:q\r\n$4\r\nlpop\r\n");
    world_destroy(world);
}

TEST(test_who_waits_in_a_database_is_served_from_there)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    expect(waiting, "SELECT 3", OK);
    client_send(waiting, "BLPOP q 0\r\n");
    expect(client, "RPUSH q a", ":1\r\n");
    expect_text(waiting, "");
    expect(client, "MOVE q 3", ":1\r\n");
    expect_text(waiting, ONE("q", "a"));
    client_send(waiting, "BLPOP q 0\r\n");
    expect(client, "RPUSH q b", ":1\r\n");
    expect(client, "SWAPDB 0 3", OK);
    expect_text(waiting, ONE("q", "b"));
    client_send(waiting, "BLPOP q 0\r\n");
    client_send(client, "MULTI\r\nSELECT 3\r\nRPUSH q c\r\nEXEC\r\n");
    world->node->holds_proposals = true;
    expect_text(waiting, ONE("q", "c"));
    client_send(waiting, "BLPOP q 0\r\n");
    (void)client_take(client);
    client_send(client, "RPUSH q d\r\n");
    client_reset(waiting);
    world->node->holds_proposals = false;
    world_run(world);
    (void)client_take(client);
    expect(client, "LRANGE q 0 -1", "*1\r\n$1\r\nd\r\n"); /* Given back to where it was. */
    world_destroy(world);
}

/* What takes memory; who only takes elements makes room. */
TEST(test_above_maxmemory_moves_and_pops_wait_for_their_elements)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    expect(client, "SET a x", OK);
    expect(client, "CONFIG SET maxmemory 1", OK);
    client_send(waiting, "BLMOVE q r LEFT LEFT 0\r\n");
    expect_text(waiting, "");
    apply_foreign(world, "RPUSH", "q", "m");
    expect_text(waiting, "$1\r\nm\r\n");
    client_send(waiting, "BLPOP q 0\r\n");
    expect_text(waiting, "");
    apply_foreign(world, "RPUSH", "q", "a");
    expect_text(waiting, ONE("q", "a"));
    world_destroy(world);
}

/* Then the element comes with an entry of its own. */
TEST(test_who_names_very_much_is_not_taken_along_by_others)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world), *client = client_connect(world);
    const size_t key_size = 60000, keys = 20;
    char *key = malloc(key_size + 1);
    memset(key, 'k', key_size);
    key[key_size] = '\0';
    char head[64];
    client_queue_text(waiting, "*23\r\n$5\r\nBLPOP\r\n$1\r\nq\r\n");
    for (size_t k = 0; k < keys; k++) {
        key[0] = (char)('a' + k);
        snprintf(head, sizeof head, "$%zu\r\n", key_size);
        client_queue_text(waiting, head);
        client_queue_text(waiting, key);
        client_queue_text(waiting, "\r\n");
    }
    client_send(waiting, "$1\r\n0\r\n");
    free(key);
    world->node->holds_proposals = true;
    client_send(client, "RPUSH q a\r\n");
    assert_true(node_find(world->node, ASK_PROPOSE)->size < 100);
    world->node->holds_proposals = false;
    world_run(world);
    expect_text(waiting, ONE("q", "a"));
    assert_int_equal(world->node->proposed, 2);
    world_destroy(world);
}

TEST(test_whoever_asks_for_several_keys_has_a_place_in_each_line)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *clients[100];
    char line[64];
    for (int k = 0; k < 100; k++) {
        clients[k] = client_connect(world);
        snprintf(line, sizeof line, "BLPOP q q%d all q%d 0\r\n", k, k + 1);
        client_send(clients[k], line);
    }
    for (int k = 99; k > 0; k -= 2) { /* The one before is first in that line. */
        snprintf(line, sizeof line, "RPUSH q%d x\r\n", k);
        client_send(client, line);
        assert_true(clients[k - 1]->output_size > 0);
    }
    client_send(client, "RPUSH all 1 2 3 4 5 6 7 8 9\r\n");
    for (int k = 1; k < 100; k += 2)
        assert_int_equal(clients[k]->output_size > 0, k < 18);
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------------ entries */

TEST(test_a_damaged_entry_serves_nobody)
{
    const struct fl__bytes pop[] = {fl__bytes_of("BLPOP"), fl__bytes_of("q"), fl__bytes_of("0")};
    const struct fl__bytes tick = fl__payload_tick();
    char command[32], data[128];
    struct fl__served_client waiters[2] = {{1, {command, fl__payload_command_size(pop, 3)}}};
    fl__payload_command_write(command, pop, 3);
    waiters[1] = (struct fl__served_client){2, waiters[0].data};
    const size_t head = fl__served_size(waiters, 2), size = head + tick.size;
    fl__served_write(data, 7, waiters, 2);
    memcpy(data + head, tick.data, tick.size);
    assert_int_equal(fl__payload_check((struct fl__bytes){data, size}), FL_OK);
    for (size_t cut = 0; cut < size; cut++) {
        char *copy = malloc(cut + 1);
        memcpy(copy, data, cut);
        assert_int_equal(fl__payload_check((struct fl__bytes){copy, cut}), FL_EMESSAGE);
        free(copy);
    }
    waiters[1].data = tick; /* Nobody waits for that. */
    fl__served_write(data, 7, waiters, 2);
    const size_t other = fl__served_size(waiters, 2);
    memcpy(data + other, tick.data, tick.size);
    assert_int_equal(fl__payload_check((struct fl__bytes){data, other + tick.size}), FL_EMESSAGE);
}

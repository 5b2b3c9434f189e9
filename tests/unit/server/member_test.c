/* member_test.c - FAIRLEAD MEMBER: what the leader is asked for, and what a client hears of it. The node is
 * the test's own: see support/server_world.h. */
#include "support/server_world.h"
#include "support/test.h"

#define NOBODY "\"now\":{\"voters\":0,\"up\":0,\"needed\":0},\"then\":{\"voters\":0,\"up\":0,\"needed\":0}}"

/* The node answers what it was asked last. */
static void answer(struct world *world, const struct fl_change_outcome *outcome)
{
    world->node->in_callback = true;
    world->node->change.done(world->node->change.context, outcome);
    world->node->in_callback = false;
    world_run(world);
}

TEST(test_a_change_is_answered_once_it_is_committed)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    const struct world_change *asked = &world->node->change;
    client_send(client, "FAIRLEAD MEMBER ADD n4 10.0.0.4:7601 ID 00000000000000aB LEARNER\r\n");
    expect_text(client, "");
    assert_int_equal(asked->change.what, FL_CHANGE_ADD);
    assert_string_equal(asked->name, "n4");
    assert_string_equal(asked->address, "10.0.0.4:7601");
    assert_int_equal(asked->change.id, 0xab);
    assert_true(asked->change.is_learner && !asked->change.is_forced);
    answer(world, &(struct fl_change_outcome){.result = FL_OK, .index = 17});
    expect_part(client, "PING", "{\"result\":\"done\",\"why\":\"\",\"member\":\"\",\"index\":17," NOBODY);
    world_destroy(world);
}

TEST(test_what_is_replaced_and_what_is_removed_is_told)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    const struct world_change *asked = &world->node->change;
    client_send(client, "fairlead member replace n2 n4 10.0.0.4:7601 force\r\n");
    assert_int_equal(asked->change.what, FL_CHANGE_REPLACE);
    assert_string_equal(asked->replaces, "n2");
    assert_string_equal(asked->name, "n4");
    assert_true(asked->change.is_forced);
    answer(world, &(struct fl_change_outcome){.result = FL_OK});
    client_send(client, "FAIRLEAD MEMBER REMOVE n4\r\n");
    assert_int_equal(asked->change.what, FL_CHANGE_REMOVE);
    assert_null(asked->change.address);
    assert_false(asked->change.is_forced);
    answer(world, &(struct fl_change_outcome){.result = FL_OK});
    world_destroy(world);
}

TEST(test_a_refusal_comes_with_its_facts)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    struct fl_change_outcome outcome = {.result = FL_EREFUSED,
                                        .why = FL_CHANGE_WEAKENS,
                                        .voters_now = 3,
                                        .up_now = 2,
                                        .needed_now = 2,
                                        .voters_then = 4,
                                        .up_then = 3,
                                        .needed_then = 3};
    client_send(client, "FAIRLEAD MEMBER ADD n4 10.0.0.4:7601\r\n");
    answer(world, &outcome);
    expect_part(
        client, "PING",
        "{\"result\":\"refused\",\"why\":\"weakens\",\"member\":\"\",\"index\":0,"
        "\"now\":{\"voters\":3,\"up\":2,\"needed\":2},\"then\":{\"voters\":4,\"up\":3,\"needed\":3}}");
    client_send(client, "FAIRLEAD MEMBER ADD n4 10.0.0.4:7601\r\n");
    answer(world, &(struct fl_change_outcome){.result = FL_EBUSY, .why = FL_CHANGE_BUSY, .member = "n5"});
    expect_part(client, "PING", "{\"result\":\"refused\",\"why\":\"busy\",\"member\":\"n5\"");
    client_send(client, "FAIRLEAD MEMBER REMOVE n4\r\n");
    answer(world, &(struct fl_change_outcome){.result = FL_EUNKNOWN});
    expect_part(client, "PING", "{\"result\":\"unknown\"");
    world_destroy(world);
}

TEST(test_who_does_not_lead_names_the_leader)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->refuse_change = FL_ENOTLEADER;
    world->node->status.role = FL_FOLLOWER;
    world->node->status.leader = 0xabc2;
    expect_part(client, "FAIRLEAD MEMBER REMOVE n3",
                "{\"result\":\"not-leader\",\"why\":\"\",\"member\":\"n2\"");
    world->node->refuse_change = FL_ESTOPPED;
    expect_part(client, "FAIRLEAD MEMBER REMOVE n3", "-CLUSTERDOWN n1 is stopping");
    world->node->refuse_change = FL_EINVAL;
    expect(client, "FAIRLEAD MEMBER REMOVE n3",
           "-ERR invalid member name: use letters, digits, '-', '_' and '.'\r\n");
    expect_part(client, "FAIRLEAD MEMBER ADD n4 no-port", "-ERR invalid member address");
    world_destroy(world);
}

TEST(test_a_client_may_leave_while_members_change)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "FAIRLEAD MEMBER REMOVE n3\r\n");
    client_reset(client);
    world_run(world);
    answer(world, &(struct fl_change_outcome){.result = FL_OK});
    client = client_connect(world);
    expect(client, "PING", "+PONG\r\n");
    world_destroy(world);
}

TEST(test_what_is_no_change_asks_the_node_for_nothing)
{
    static const char *const commands[] = {
        "FAIRLEAD MEMBER ADD n4",
        "FAIRLEAD MEMBER REMOVE",
        "FAIRLEAD MEMBER REMOVE n4 LEARNER",
        "FAIRLEAD MEMBER REMOVE \"n2\\x00x\"",
        "FAIRLEAD MEMBER REPLACE n1 n2",
        "FAIRLEAD MEMBER ADD n4 10.0.0.4:7601 ID",
        "FAIRLEAD MEMBER ADD n4 10.0.0.4:7601 ID xyz",
        "FAIRLEAD MEMBER ADD n4 10.0.0.4:7601 ID 0",
        "FAIRLEAD MEMBER ADD n4 10.0.0.4:7601 SOON",
        "FAIRLEAD MEMBER ADD a234567890123456789012345678901234567890123456789012345678901234 10.0.0.4:7601",
        "FAIRLEAD MEMBER LIST n1",
        "FAIRLEAD MEMBER KILL n1",
    };
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    for (size_t k = 0; k < sizeof commands / sizeof commands[0]; k++)
        expect_part(client, commands[k], "-ERR FAIRLEAD MEMBER takes LIST, ADD name address");
    assert_null(world->node->change.done);
    expect(client, "MULTI", "+OK\r\n");
    expect(client, "FAIRLEAD MEMBER REMOVE n3", "+QUEUED\r\n");
    expect_part(client, "EXEC", "FAIRLEAD MEMBER cannot be part of a transaction");
    world_destroy(world);
}

TEST(test_the_list_has_each_members_part)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    for (unsigned k = 0; k < 3; k++)
        world->node->status.peers[k].kind = FL_VOTER;
    world->node->status.peers[2].kind = FL_LEARNER;
    world->node->status.peers[2].wants_vote = true;
    expect_part(client, "FAIRLEAD MEMBER LIST", "[{\"name\":\"n1\",\"id\":\"000000000000abc1\"");
    expect_part(client, "FAIRLEAD MEMBER LIST", "\"kind\":\"voter\",\"wants_vote\":false");
    expect_part(client, "FAIRLEAD MEMBER LIST", "\"kind\":\"learner\",\"wants_vote\":true");
    world_destroy(world);
}

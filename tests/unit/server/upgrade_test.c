/* upgrade_test.c - FAIRLEAD UPGRADE: what a client hears of an upgrade. The node is the test's own: see
 * support/server_world.h. What a real one answers is in node_level_test.c. */
#include "keyspace/entry/levels.h"
#include "support/server_world.h"
#include "support/test.h"

static const char *ask(struct fl_io_stream *client, const char *command)
{
    client_send(client, command);
    return client_take(client);
}

TEST(test_a_leader_tells_how_far_an_upgrade_is_and_finishes_it)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    assert_string_equal(ask(client, "FAIRLEAD UPGRADE CHECK\r\n"), "$8\r\nit looks\r\n");
    assert_string_equal(ask(client, "fairlead upgrade finish\r\n"), "$9\r\nit begins\r\n");
    assert_string_equal(ask(client, "FAIRLEAD UPGRADE NOW\r\n"),
                        "-ERR FAIRLEAD UPGRADE takes CHECK or FINISH\r\n");
    world_destroy(world);
}

TEST(test_what_is_in_the_way_is_an_error)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->refuse_upgrade = FL_EREFUSED;
    assert_string_equal(ask(client, "FAIRLEAD UPGRADE CHECK\r\n"), "-ERR it looks\r\n");
    world->node->refuse_upgrade = FL_ENOTLEADER;
    assert_non_null(strstr(ask(client, "FAIRLEAD UPGRADE FINISH\r\n"), "[FL3021]"));
    world->node->refuse_upgrade = FL_ESTOPPED;
    assert_non_null(strstr(ask(client, "FAIRLEAD UPGRADE FINISH\r\n"), "[FL"));
    world_destroy(world);
}

#define NOT_YET                                                                                              \
    " is available when all nodes have this version, and the upgrade is complete: "                          \
    "fairlead upgrade finish; not done [FL3042]\r\n"

TEST(test_a_command_above_the_floor_begins_with_its_level)
{
    struct fl_server_options options;
    world_options(&options);
    struct world *world = world_create_with_floor(&options, FL__NEWER_COMMANDS_LEVEL - 1);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "PFADD h a", "-ERR 'pfadd'" NOT_YET);
    expect(client, "sort l", "-ERR 'sort'" NOT_YET);
    expect(client, "ONCE token PFADD h a", "-ERR 'pfadd'" NOT_YET);
    expect(client, "SET k v IFEQ x", "-ERR this option of 'set'" NOT_YET);
    expect(client, "ZRANK z m WITHSCORE", "-ERR this option of 'zrank'" NOT_YET);
    expect(client, "MULTI\r\nSET k v", "+OK\r\n+QUEUED\r\n");
    expect(client, "PFCOUNT h", "-ERR 'pfcount'" NOT_YET);
    expect(client, "EXEC", "-EXECABORT Transaction discarded because of previous errors.\r\n");
    assert_int_equal(world->node->proposed, 0);

    expect(client, "SET ifeq ifeq EX 100", "+OK\r\n");
    expect(client, "HSCAN h 0 MATCH novalues", "*2\r\n$1\r\n0\r\n*0\r\n");
    expect(client, "ZRANK z m", "$-1\r\n");

    world->node->status.level = FL__NEWER_COMMANDS_LEVEL;
    expect(client, "PFADD h a", ":1\r\n");
    expect(client, "SET ifeq v IFEQ ifeq", "+OK\r\n");
    world_destroy(world);
}

/* Otherwise a cluster of the first release would stay at level 1. */
TEST(test_a_server_tells_its_node_that_all_members_have_snapshots)
{
    struct world *world = world_create();
    assert_true(world->node->requires_snapshots);
    world_destroy(world);
}

/* The node keeps a command back until the log has reached the floor. */
TEST(test_a_command_up_to_the_floor_is_proposed_while_the_log_is_below_it)
{
    static const char *const calls[][2] = {
        {"HSET h a 1\r\n", ":1\r\n"},
        {"ONCE token PFADD h a\r\n", ":1\r\n"},
        {"BITOP DIFF d a b\r\n", ":0\r\n"},
        {"ACL SETUSER ann -debug\r\n", "+OK\r\n"},
        {"CONFIG SET maxmemory-policy allkeys-lru\r\n", "+OK\r\n"},
    };
    for (size_t k = 0; k < sizeof calls / sizeof *calls; k++) {
        struct world *world = world_create();
        world->node->status.level = FL__LEVEL_FIRST;
        world->node->holds_proposals = true;
        struct fl_io_stream *client = client_connect(world);
        assert_string_equal(ask(client, calls[k][0]), "");
        assert_int_equal(world->node->proposed, 1);
        world->node->status.level = FL__LEVEL_FLOOR;
        node_apply(world->node);
        world_run(world);
        assert_string_equal(client_take(client), calls[k][1]);
        world_destroy(world);
    }
}

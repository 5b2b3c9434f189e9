/* upgrade_test.c - FAIRLEAD UPGRADE: what a client hears of an upgrade. The node is the test's own: see
 * support/server_world.h. What a real one answers is in node_level_test.c. */
#include "keyspace/entry/levels.h"
#include "keyspace/store/database.h"
#include "keyspace/store/type.h"
#include "server/state/loading.h"
#include "server/state/server.h"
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
#define NOT_YET_OF_MANY                                                                                      \
    " are available when all nodes have this version, and the upgrade is complete: "                         \
    "fairlead upgrade finish; not done [FL3042]\r\n"

TEST(test_what_some_nodes_may_not_know_begins_with_its_level)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->status.level = FL__TYPES_LEVEL - 1;
    assert_string_equal(ask(client, "HSET h a 1\r\n"), "-ERR 'hset'" NOT_YET);
    assert_string_equal(ask(client, "scard s\r\n"), "-ERR 'scard'" NOT_YET);
    assert_string_equal(ask(client, "ONCE token SADD s 1\r\n"), "-ERR 'sadd'" NOT_YET);
    assert_string_equal(ask(client, "MULTI\r\n"), "+OK\r\n");
    assert_string_equal(ask(client, "HGET h a\r\n"), "-ERR 'hget'" NOT_YET);
    assert_string_equal(ask(client, "EXEC\r\n"),
                        "-EXECABORT Transaction discarded because of previous errors.\r\n");
    world->node->status.level = FL__TYPES_LEVEL;
    assert_string_equal(ask(client, "HSET h a 1\r\n"), ":1\r\n");
    assert_string_equal(ask(client, "HGET h a\r\n"), "$1\r\n1\r\n");
    world_destroy(world);
}

TEST(test_before_the_upgrade_is_complete_there_is_one_database)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->status.level = FL__DATABASES_LEVEL - 1;
    assert_string_equal(ask(client, "SELECT 0\r\n"), "+OK\r\n");
    assert_string_equal(ask(client, "SELECT 3\r\n"), "-ERR databases other than 0" NOT_YET_OF_MANY);
    assert_string_equal(ask(client, "MULTI\r\n"), "+OK\r\n");
    assert_string_equal(ask(client, "SELECT 3\r\n"), "-ERR databases other than 0" NOT_YET_OF_MANY);
    assert_string_equal(ask(client, "SET a 1\r\n"), "+QUEUED\r\n");
    assert_string_equal(ask(client, "EXEC\r\n"),
                        "-EXECABORT Transaction discarded because of previous errors.\r\n");
    assert_string_equal(ask(client, "MULTI\r\n"), "+OK\r\n");
    assert_string_equal(ask(client, "SELECT 0\r\n"), "+QUEUED\r\n");
    assert_string_equal(ask(client, "SET a 1\r\n"), "+QUEUED\r\n");
    world->node->status.level = FL__DATABASES_LEVEL;
    assert_string_equal(ask(client, "EXEC\r\n"), "*2\r\n+OK\r\n+OK\r\n");
    assert_string_equal(ask(client, "SELECT 3\r\n"), "+OK\r\n");
    assert_string_equal(ask(client, "GET a\r\n"), "$-1\r\n");
    world_destroy(world);
}

/* Else a client that selects its database at once could not come back to a node that was started anew. */
TEST(test_who_asks_a_node_that_has_just_started_waits_for_the_level)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->status.level = FL__DATABASES_LEVEL - 1;
    world->node->status.ready = world->server->loading->has_loaded = false;
    world->node->holds_reads = true;
    client_send(client, "SELECT 3\r\nECHO next\r\n");
    world_wait(world, 200000);
    expect_text(client, "");
    world->node->status.level = FL__DATABASES_LEVEL;
    world->node->status.ready = true;
    world->node->holds_reads = false;
    world_wait(world, 200000);
    expect_text(client, "+OK\r\n$4\r\nnext\r\n");
    world_destroy(world);
}

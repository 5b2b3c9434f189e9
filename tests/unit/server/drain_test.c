/* drain_test.c - FAIRLEAD DRAIN: a node that sends its clients to the others. It is n1 of three. */
#include "keyspace/entry/served_format.h"
#include "support/places_world.h"
#include "support/test.h"

#define REFUSED                                                                                              \
    "-CLUSTERDOWN n1 accepts no clients now: use 10.0.0.2:7600; not done, safe to retry [FL3017]\r\n"

static void drain(struct world *world, struct fl_io_stream *operator_)
{
    expect(operator_, "FAIRLEAD DRAIN", "+OK\r\n");
    assert_true(world->node->is_drained);
    let_lead(world, 2);
}

TEST(test_a_connection_ends_behind_an_answer)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_that_pauses(world), *operator_ = client_connect(world);
    expect(operator_, "FAIRLEAD DRAIN", "+OK\r\n");
    world_wait(world, 5000);
    expect(client, "SET a 1", "+OK\r\n");
    assert_false(client->was_shutdown); /* Nobody else leads yet: it would not know where to go. */
    let_lead(world, 2);
    world_wait(world, 5000);
    client_send(client, "SET a 2\r\nGET a\r\n");
    expect_text(client, "+OK\r\n$1\r\n2\r\n");
    assert_true(client->was_shutdown);
    assert_false(operator_->was_shutdown);
    world_destroy(world);
}

/* On a busy machine all takes its time, also the way from an answer to the next command. */
TEST(test_who_pauses_no_longer_than_it_waits_is_not_sent_away)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world), *operator_ = client_connect(world);
    for (int k = 0; k < 40; k++) {
        world->node->holds_proposals = true;
        client_send(client, "SET a 0\r\n");
        world_wait(world, 5000);
        world->node->holds_proposals = false;
        world_run(world);
        expect_text(client, "+OK\r\n");
        world_wait(world, 5000);
    }
    drain(world, operator_);
    expect(client, "SET a 1", "+OK\r\n");
    assert_false(client->was_shutdown);
    world_destroy(world);
}

TEST(test_a_node_that_leaves_the_cluster_drains_itself)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_that_pauses(world), *busy = client_connect(world);
    let_lead(world, 2);
    expect(busy, "MULTI", "+OK\r\n");
    world->node->status.is_leaving = true;
    notice(world);
    assert_true(world->node->is_drained);
    world_wait(world, 5000);
    expect(client, "GET a", "$1\r\n0\r\n");
    assert_true(client->was_shutdown);
    expect(busy, "SET a 1", "+QUEUED\r\n");
    world_wait(world, 100000);
    expect(busy, "SET a 1", REFUSED);
    assert_true(busy->was_shutdown);
    expect_part(client_connect(world), "FAIRLEAD DRAIN UNDO", "removal from the cluster");
    assert_true(world->node->is_drained);
    world->node->status.is_leaving = false; /* It was taken up again. */
    notice(world);
    assert_false(world->node->is_drained);
    client = client_connect(world);
    expect(client, "SET a 1", "+OK\r\n");
    assert_false(client->was_shutdown);
    world_destroy(world);
}

TEST(test_an_idle_client_is_sent_away)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world), *operator_ = client_connect(world);
    expect(client, "SET a 1", "+OK\r\n");
    drain(world, operator_);
    expect_part(operator_, "FAIRLEAD STATUS", "\"clients_left\":1,");
    world_wait(world, 700000);
    assert_true(client->was_shutdown);
    expect_text(client, "");
    world_wait(world, 5000000);
    assert_false(operator_->was_shutdown);
    expect_part(operator_, "FAIRLEAD STATUS", "\"drained\":true,");
    expect_part(operator_, "FAIRLEAD STATUS", "\"clients_left\":0,");
    world_destroy(world);
}

/* Otherwise `fairlead drain` would wait for its own connections, which are still logging in. */
TEST(test_a_connection_that_came_after_the_drain_is_not_waited_for)
{
    struct world *world = create_world();
    struct fl_io_stream *operator_ = client_connect(world);
    drain(world, operator_);
    world_wait(world, 1000);
    struct fl_io_stream *late = client_connect(world);
    world_wait(world, 400000);
    assert_false(late->was_shutdown);
    expect_part(operator_, "FAIRLEAD STATUS", "\"clients_left\":0,");
    world_destroy(world);
}

TEST(test_what_was_asked_before_is_answered_first)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world), *operator_ = client_connect(world);
    world->node->holds_proposals = true;
    client_send(client, "SET a 1\r\n");
    drain(world, operator_);
    world_wait(world, 2500000);
    assert_false(client->was_shutdown);
    world->node->holds_proposals = false;
    world_run(world);
    expect_text(client, "+OK\r\n");
    world_wait(world, 200000);
    assert_true(client->was_shutdown);
    world_destroy(world);
}

TEST(test_who_does_not_pause_is_refused_before_it_is_sent_away)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world), *operator_ = client_connect(world);
    expect(client, "SET a 1", "+OK\r\n");
    drain(world, operator_);
    for (int k = 0; k < 500; k++) {
        expect(client, "GET a", "$1\r\n1\r\n");
        world_wait(world, 2000);
    }
    client_send(client, "GET a\r\nSET a 2\r\nGET a\r\n");
    expect_text(client, REFUSED REFUSED REFUSED);
    assert_false(client->was_shutdown); /* More of the pipeline may come. */
    world_wait(world, 200000);
    assert_true(client->was_shutdown);
    world_destroy(world);
}

TEST(test_a_wait_without_end_does_not_keep_a_node_from_draining)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world), *operator_ = client_connect(world);
    world->node->holds_waits = true;
    client_send(client, "SET a 1\r\nWAIT 9 0\r\n");
    drain(world, operator_);
    world_wait(world, 2500000);
    assert_true(client->closed);
    expect_part(operator_, "FAIRLEAD STATUS", "\"clients_left\":0,");
    expect_text(client, "+OK\r\n");
    world->node->holds_waits = false;
    world_destroy(world);
}

TEST(test_who_waits_for_an_element_reads_earlier_answers_first)
{
    struct world *world = create_world();
    struct fl_io_stream *operator_ = client_connect(world), *waiting = client_connect(world);
    waiting->holds_sends = true;
    client_send(waiting, "INCR a\r\n");
    client_send(waiting, "INCR a\r\nBLPOP q 0\r\n");
    expect(operator_, "FAIRLEAD DRAIN", "+OK\r\n");
    let_lead(world, 2);
    world_wait(world, 200000);
    assert_false(waiting->closed);
    waiting->holds_sends = false;
    world_read_on(waiting);
    world_wait(world, 200000);
    assert_true(waiting->closed);
    expect_text(waiting, ":1\r\n:2\r\n");
    world_destroy(world);
}

TEST(test_a_new_client_learns_where_to_go)
{
    struct world *world = create_world();
    struct fl_io_stream *operator_ = client_connect(world);
    drain(world, operator_);
    world_wait(world, 10000);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CLUSTER SLOTS", "*1\r\n*4\r\n" SLOTS NODE_2 NODE_3);
    expect_part(client, "CLUSTER INFO", "cluster_state:fail\r\n");
    expect_part(client, "CLUSTER NODES", " myself,slave,fail ");
    expect(client, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", "*2\r\n$8\r\n10.0.0.2\r\n$4\r\n7600\r\n");
    expect_part(client, "INFO raft", "raft_drained:1\r\n");
    expect(client, "GET a", REFUSED);
    assert_true(client->was_shutdown);
    world_destroy(world);
}

TEST(test_one_that_leads_never_tells_itself)
{
    struct world *world = create_world();
    struct fl_io_stream *operator_ = client_connect(world);
    uint32_t before = world->transfers;
    expect(operator_, "FAIRLEAD DRAIN", "+OK\r\n");
    assert_int_equal(world->transfers, before + 1);
    expect(operator_, "CLUSTER SLOTS", "*1\r\n*4\r\n" SLOTS NODE_2 NODE_3);
    let_lead(world, 1); /* Elected again, perhaps because the others were restarted. */
    world_wait(world, 100000);
    assert_true(world->node->steps_aside);
    world_destroy(world);
}

TEST(test_another_member_that_is_drained_is_no_place_for_clients)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    world->node->status.peers[1].is_drained = true;
    expect(client, "CLUSTER SLOTS", "*1\r\n*4\r\n" SLOTS NODE_1 NODE_3);
    expect_part(client, "CLUSTER NODES", "10.0.0.2:7600@7611 slave,fail ");
    world->node->status.peers[2].is_drained = true;
    expect(client, "FAIRLEAD DRAIN",
           "-ERR no other member accepts clients: they would have nowhere to go [FL3026]\r\n");
    world->node->status.peers[1].up = world->node->status.peers[2].up = false;
    expect_part(client, "FAIRLEAD DRAIN", "-ERR no other member is connected to this node");
    assert_false(world->node->is_drained);
    world_destroy(world);
}

TEST(test_the_last_node_with_an_open_redis_port_is_not_drained)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    world->node->status.peers[1].is_drained = true;
    world->node->unreached_ports = 1 << 2;
    world->node->status.unfit_peers = 1 << 2;
    expect_part(client, "FAIRLEAD DRAIN", "-ERR no other member accepts clients at an open Redis port");
    world->node->status.unfit_peers = 0; /* Only this node fails to reach it. */
    expect(client, "FAIRLEAD DRAIN", "+OK\r\n");
    world_destroy(world);
}

TEST(test_a_leader_whom_nobody_can_follow_is_not_drained)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    world->node->refuse_transfer = FL_EREFUSED;
    world->node->eligibility[1] = FL_INELIGIBLE_DISK_FULL;
    world->node->eligibility[2] = FL_INELIGIBLE_LEARNER;
    expect(
        client, "FAIRLEAD DRAIN",
        "-ERR n1 leads, and no other member can take over now: n2 has a full disk, n3 is a learner [FL3026]\r\n");
    assert_false(world->node->is_drained);
    expect_part(client, "FAIRLEAD STATUS", "\"drained\":false,");
    world_destroy(world);
}

TEST(test_undo_ends_it)
{
    struct world *world = create_world();
    struct fl_io_stream *operator_ = client_connect(world);
    drain(world, operator_);
    expect(operator_, "FAIRLEAD DRAIN", "+OK\r\n"); /* Once more changes nothing. */
    expect(operator_, "FAIRLEAD DRAIN NOW", "-ERR FAIRLEAD DRAIN takes no argument, or UNDO\r\n");
    expect(operator_, "FAIRLEAD DRAIN UNDO", "+OK\r\n");
    assert_false(world->node->is_drained);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "SET a 1", "+OK\r\n");
    world_wait(world, 5000000);
    assert_false(client->was_shutdown);
    world_destroy(world);
}

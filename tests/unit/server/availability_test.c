/* availability_test.c - a node that is not ready for long sends its clients on. It is n1 of three. */
#include "base/faults.h"
#include "server/state/server.h"
#include "support/places_world.h"
#include "support/test.h"

#define ELECTION_US 2900000 /* Less than the grace period. */
#define OUTAGE_US 4500000   /* More than the grace period and the second after it. */
#define ASK_MASTER "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"

static void lose_leader(struct world *world)
{
    world->node->status.ready = false;
    let_nobody_lead(world);
}

static void recover(struct world *world, uint32_t leader)
{
    world->node->status.ready = true;
    let_lead(world, leader);
}

static struct fl_io_stream *client_after(struct world *world, const char *commands)
{
    struct fl_io_stream *client = client_connect(world);
    client_send(client, commands);
    client_take(client);
    return client;
}

static void expect_no_master(struct world *world)
{
    struct fl_io_stream *client = client_connect(world);
    expect_close(world, ASK_MASTER);
    expect_close(world, "SENTINEL MASTERS");
    expect_close(world, "SENTINEL MASTER mymaster");
    expect(client, "SENTINEL GET-MASTER-ADDR-BY-NAME other", "*-1\r\n");
    expect_part(client, "SENTINEL REPLICAS mymaster", "*");
    expect_part(client, "MULTI\r\n" ASK_MASTER "\r\nEXEC", "*1\r\n-CLUSTERDOWN ");
    expect_part(client, "CLUSTER SLOTS", "-CLUSTERDOWN ");
    expect_part(client, "CLUSTER NODES", "master,fail?");
    expect_part(client, "ROLE", "slave");
    expect_part(client, "INFO replication", "role:slave");
    expect_part(client, "HELLO", "replica");
}

TEST(test_an_unready_node_closes_all_kinds_of_clients_but_operators)
{
    static const struct {
        const char *commands;
        bool stays, stays_with_stale_reads;
    } kinds[] = {
        {"PING\r\n", false, true},
        {"GET a\r\n", false, true},
        {"SET a 1\r\nGET a\r\n", false, true},
        {"SET a 1\r\nPING\r\n", false, false},
        {"ONCE token GET a\r\n", false, false},
        {"SUBSCRIBE news\r\n", false, false},
        {"BLPOP jobs 0\r\n", false, false},
        {"XREAD BLOCK 0 STREAMS events $\r\n", false, false},
        {"SET a 1\r\nWAIT 5 0\r\n", false, false},
        {"HELLO 3\r\nCLIENT TRACKING ON\r\nGET a\r\n", false, false},
        {"GET a\r\nFAIRLEAD STATUS\r\nINFO\r\n", true, true},
        {"CONFIG GET reads\r\n", true, true},
    };
    for (size_t k = 0; k < 2 * (sizeof kinds / sizeof *kinds); k++) {
        const bool is_stale = k % 2;
        struct world *world = create_world();
        let_lead(world, 2);
        if (is_stale)
            expect_part(client_connect(world), "CONFIG SET reads stale", "+OK\r\n");
        struct fl_io_stream *client = client_after(world, kinds[k / 2].commands);
        world->node->status.ready = false;
        world_wait(world, ELECTION_US);
        assert_true(client_is_open(client));
        world_wait(world, OUTAGE_US - ELECTION_US);
        if (client_is_open(client) != (is_stale ? kinds[k / 2].stays_with_stale_reads : kinds[k / 2].stays))
            fail_msg("stale reads: %d, after %s", is_stale, kinds[k / 2].commands);
        expect_part(client_connect(world), ASK_MASTER, "10.0.0.2");
        expect_part(client_connect(world), "CLUSTER NODES", is_stale ? "myself,slave " : "myself,slave,fail");
        world_destroy(world);
    }
}

TEST(test_elections_close_no_connection_even_with_slow_disks)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_after(world, "SUBSCRIBE news\r\n");
    for (fl_time_us extension_us = 0; extension_us <= 12000000; extension_us += 6000000) {
        world->node->status.request_timeout_us = 4000000 + extension_us;
        lose_leader(world);
        world_wait(world, ELECTION_US + extension_us);
        expect_part(client_connect(world), "CLUSTER INFO", "cluster_state:ok");
        recover(world, 2);
        world_wait(world, 200000);
    }
    world->node->status.request_timeout_us = 4000000;
    world_wait(world, OUTAGE_US);
    assert_true(client_is_open(client));
    world_destroy(world);
}

/* A full disk syncs no more, so the time of its last sync may stretch the deadlines for ever. */
TEST(test_a_slow_sync_does_not_keep_clients_on_a_full_disk_beside_a_fit_node)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_after(world, "GET a\r\n");
    world->node->status.request_timeout_us = 64000000;
    world->node->status.ready = false;
    world->node->status.faults = FL__FAULT(DISK_FULL) | FL__FAULT(NO_LEADER);
    world_wait(world, OUTAGE_US);
    assert_true(client_is_open(client)); /* All disks may be full, and elect a leader slowly. */
    world->node->status.faults = FL__FAULT(DISK_FULL) | FL__FAULT(PASSED_OVER);
    world_wait(world, 1500000);
    assert_false(client_is_open(client));
    world->node->status.request_timeout_us = 4000000; /* Otherwise the server's stop would wait longer too. */
    world_wait(world, 200000);
    world_destroy(world);
}

TEST(test_a_backlog_closes_connections_only_if_another_node_is_faster)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_after(world, "GET a\r\n");
    world->node->status.ready = false;
    world->node->status.faults = FL__FAULT(CATCHING_UP) | FL__FAULT(APPLIES_LATE);
    world->node->status.commit = 100;
    world_wait(world, 30000000);
    assert_true(client_is_open(client));
    world->node->status.faults |= FL__FAULT(PASSED_OVER);
    world_wait(world, 1500000);
    assert_false(client_is_open(client));
    world_destroy(world);
}

TEST(test_a_pending_write_is_answered_before_the_close)
{
    struct world *world = create_world();
    world->node->holds_proposals = true;
    struct fl_io_stream *client = client_after(world, "SET a 1\r\n");
    lose_leader(world);
    world_wait(world, OUTAGE_US);
    assert_true(client_is_open(client));
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    world_run(world);
    assert_non_null(strstr(client_take(client), "-TIMEOUT "));
    assert_false(client_is_open(client));
    world_destroy(world);
}

TEST(test_a_new_connection_stays_until_a_command_for_keys_has_its_reply)
{
    struct world *world = create_world();
    world->node->holds_reads = world->node->holds_logins = true;
    lose_leader(world);
    world_wait(world, OUTAGE_US);
    struct fl_io_stream *client = client_after(world, "INFO\r\n");
    world_wait(world, OUTAGE_US);
    client_send(client, "GET a\r\n");
    world_wait(world, OUTAGE_US);
    assert_non_null(strstr(client_take(client), "not read, safe to retry"));
    assert_false(client_is_open(client));
    world_destroy(world);
}

TEST(test_a_client_that_always_has_more_input_is_closed_too)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_after(world, "GET a\r\nGET");
    lose_leader(world);
    for (int seconds = 0; seconds < 10 && client_is_open(client); seconds++) {
        client_send(client, " a\r\nGET");
        world_wait(world, 1000000);
    }
    assert_false(client_is_open(client));
    world_destroy(world);
}

TEST(test_a_new_writer_is_closed_after_a_second_although_its_stale_reads_work)
{
    struct world *world = create_world();
    expect_part(client_connect(world), "CONFIG SET reads stale", "+OK\r\n");
    world->node->refuse_propose = FL_ENOSPC;
    lose_leader(world);
    world_wait(world, OUTAGE_US);
    struct fl_io_stream *client = client_after(world, "SET a 1\r\nGET a\r\n");
    world_wait(world, 900000);
    assert_true(client_is_open(client));
    world_wait(world, 300000);
    assert_false(client_is_open(client));
    world_destroy(world);
}

TEST(test_a_node_without_a_leader_does_not_offer_itself_even_at_first)
{
    struct world *started = world_create(), *deposed = create_world();
    lose_leader(started);
    expect_no_master(started);
    lose_leader(deposed);
    world_wait(deposed, PATIENCE_US);
    expect_no_master(deposed);
    world_destroy(started);
    world_destroy(deposed);
}

/* In a minority of two, the former leader is still connected. */
TEST(test_a_former_leader_is_offered_only_for_the_time_of_an_election)
{
    struct world *world = create_world();
    let_lead(world, 2);
    lose_leader(world);
    world_wait(world, ELECTION_US);
    expect_part(client_connect(world), ASK_MASTER, "10.0.0.2");
    world_wait(world, OUTAGE_US);
    expect_no_master(world);
    expect_part(client_connect(world), "CLUSTER INFO", "cluster_state:fail");
    world_destroy(world);
}

TEST(test_an_unready_leader_is_no_master_until_it_is_ready_again)
{
    struct world *world = create_world();
    world->node->status.ready = false;
    world_wait(world, OUTAGE_US);
    expect_no_master(world);
    world->server->options.is_standalone = true;
    expect_part(client_connect(world), "ROLE", "slave");
    expect_part(client_connect(world), "HELLO", "replica");
    recover(world, 1);
    struct fl_io_stream *client = client_after(world, "SET a 1\r\n");
    expect_part(client, ASK_MASTER, "127.0.0.1");
    expect_part(client, "HELLO", "master");
    world_wait(world, OUTAGE_US);
    assert_true(client_is_open(client));
    world_destroy(world);
}

TEST(test_a_replica_with_a_fault_is_listed_only_if_there_is_no_other)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    world->node->status.unfit_peers = 1 << 1;
    expect(client, "CLUSTER SLOTS", "*1\r\n*4\r\n" SLOTS NODE_1 NODE_3);
    expect_part(client, "SENTINEL REPLICAS mymaster", "s_down,slave");
    world->node->status.unfit_peers |= 1 << 2;
    expect(client, "CLUSTER SLOTS", "*1\r\n*5\r\n" SLOTS NODE_1 NODE_2 NODE_3);
    world->node->status.peers[1].is_full = true;
    expect(client, "CLUSTER SLOTS", "*1\r\n*4\r\n" SLOTS NODE_1 NODE_3);
    let_lead(world, 2);
    expect(client, "CLUSTER SLOTS", "*1\r\n*4\r\n" SLOTS NODE_2 NODE_1);
    expect_part(client, "CLUSTER NODES", " master - ");
    world_destroy(world);
}

TEST(test_the_only_member_keeps_its_clients)
{
    struct world *world = create_world();
    let_lead(world, 1);
    world->node->status.peer_count = 1;
    struct fl_io_stream *client = client_after(world, "SUBSCRIBE news\r\n");
    world->node->status.ready = false;
    world_wait(world, OUTAGE_US);
    assert_true(client_is_open(client));
    expect_part(client_connect(world), ASK_MASTER, "*2\r\n");
    world_destroy(world);
}

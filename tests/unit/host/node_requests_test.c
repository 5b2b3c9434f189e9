/* node_requests_test.c - what members ask of each other beside commands: a snapshot, and no clients. */
#include <stdint.h>
#include <stdlib.h>

#include "host/node/host.h"
#include "support/nodes.h"
#include "support/test.h"

#include <string.h>

static void begin(struct nodes *nodes, uint64_t seed)
{
    nodes_init(nodes, 3, seed);
    nodes->saves = true;
    nodes_open_all(nodes);
    (void)nodes_await_leader(nodes);
    nodes_propose(nodes, 0);
    nodes_must_settle(nodes, 10 * NODES_SECOND);
}

static uint32_t a_follower(struct nodes *nodes)
{
    return (nodes_await_leader(nodes) + 1) % 3;
}

static void expect_taken(const struct nodes *nodes, uint64_t count)
{
    const struct fl_node_status first = nodes_status(nodes, 0);
    for (uint32_t n = 0; n < 3; n++) {
        const struct fl_node_status status = nodes_status(nodes, n);
        assert_int_equal(status.snapshots_taken, count);
        assert_int_equal(status.snapshot, first.snapshot);
        assert_false(status.snapshot_is_due);
    }
}

TEST(test_a_follower_has_all_take_one_snapshot)
{
    struct nodes nodes;
    begin(&nodes, 1);
    uint32_t n = a_follower(&nodes);
    fl_index before = nodes_status(&nodes, n).applied;
    for (uint64_t round = 1; round <= 3; round++) {
        assert_int_equal(fl_node_ask_snapshot(nodes.hosts[n].node), FL_OK);
        assert_true(nodes_status(&nodes, n).snapshot_is_due);
        nodes_run(&nodes, NODES_SECOND);
        expect_taken(&nodes, round);
        assert_true(nodes_status(&nodes, n).snapshot > before);
        before = nodes_status(&nodes, n).applied;
        nodes_run(&nodes, 20 * NODES_SECOND);
        expect_taken(&nodes, round);
    }
    nodes_end(&nodes);
}

TEST(test_a_leader_that_is_asked_while_it_saves_takes_another_one)
{
    struct nodes nodes;
    begin(&nodes, 2);
    uint32_t n = nodes_await_leader(&nodes);
    assert_int_equal(fl_node_snapshot(nodes.hosts[n].node), FL_OK);
    assert_int_equal(fl_node_snapshot(nodes.hosts[n].node), FL_EBUSY);
    while (nodes_status(&nodes, n).jobs[0].kind != FL_JOB_SAVE)
        nodes_run(&nodes, 100);
    assert_int_equal(fl_node_ask_snapshot(nodes.hosts[n].node), FL_OK);
    nodes_run(&nodes, NODES_SECOND);
    expect_taken(&nodes, 2);
    nodes_end(&nodes);
}

static void ask_again(void *machine, struct fl_request *request, int outcome)
{
    (void)machine;
    assert_int_equal(outcome, FL_OK);
    assert_int_equal(fl_node_ask_snapshot(request->owner), FL_OK);
}

/* The read is answered as soon as the marker is applied, before the first request is withdrawn. */
TEST(test_a_request_right_after_a_marker_gets_another_snapshot)
{
    struct nodes nodes;
    begin(&nodes, 5);
    const uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 3;
    struct fl_request read = {.owner = nodes.hosts[n].node};
    nodes.hosts[n].node->machine.answer = ask_again;
    nodes_link(&nodes, leader, n, false);
    assert_int_equal(fl_node_ask_snapshot(nodes.hosts[n].node), FL_OK);
    while (nodes_status(&nodes, leader).snapshots_taken == 0)
        nodes_run(&nodes, 100);
    assert_int_equal(fl_node_read(nodes.hosts[n].node, &read), FL_OK);
    nodes_run(&nodes, 5000);
    nodes_link(&nodes, leader, n, true);
    nodes_run(&nodes, 2 * NODES_SECOND);
    expect_taken(&nodes, 2);
    nodes_end(&nodes);
}

TEST(test_a_wish_reaches_the_next_leader)
{
    struct nodes nodes;
    begin(&nodes, 3);
    uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 3;
    nodes_link(&nodes, n, leader, false);
    assert_int_equal(fl_node_ask_snapshot(nodes.hosts[n].node), FL_OK);
    nodes_run(&nodes, 1000);
    assert_int_equal(nodes_status(&nodes, leader).snapshots_taken, 0);
    nodes_kill(&nodes, leader);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, n).snapshots_taken, 1);
    nodes_link(&nodes, n, leader, true);
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_end(&nodes);
}

TEST(test_nobody_hands_over_to_who_takes_no_clients)
{
    struct nodes nodes;
    begin(&nodes, 4);
    for (int round = 0; round < 6; round++) {
        uint32_t leader = nodes_await_leader(&nodes), away = (leader + 1) % 3;
        const struct fl_node_status peer = nodes_status(&nodes, away);
        assert_int_equal(fl_node_drain(nodes.hosts[away].node, true), FL_OK);
        nodes_run(&nodes, 10000);
        const struct fl_node_status seen = nodes_status(&nodes, leader);
        for (uint32_t k = 0; k < seen.peer_count; k++)
            assert_int_equal(seen.peers[k].is_drained, strcmp(seen.peers[k].member.name, peer.name) == 0);
        assert_int_equal(fl_node_transfer(nodes.hosts[leader].node, peer.name), FL_EREFUSED);
        assert_int_equal(fl_node_transfer(nodes.hosts[leader].node, NULL), FL_OK);
        nodes_run(&nodes, NODES_SECOND / 5);
        assert_int_equal(nodes_await_leader(&nodes), (leader + 2) % 3);
        assert_int_equal(fl_node_drain(nodes.hosts[away].node, false), FL_OK);
        nodes_run(&nodes, 10000);
        assert_false(nodes_status(&nodes, leader).peers[away].is_drained);
    }
    nodes_end(&nodes);
}

/* How long after a write elsewhere the node has applied it, when nothing follows. */
static fl_time_us time_to_hear(struct nodes *nodes, uint32_t n)
{
    const fl_time_us step = NODES_SECOND / 1000;
    uint32_t leader = nodes_await_leader(nodes);
    nodes_run(nodes, NODES_SECOND);
    nodes_propose(nodes, leader);
    fl_index before = nodes_status(nodes, n).applied;
    fl_time_us passed = 0;
    for (; nodes_status(nodes, n).applied == before; passed += step)
        nodes_run(nodes, step);
    return passed;
}

TEST(test_who_listens_hears_at_once_what_is_committed)
{
    struct nodes nodes;
    fl_time_us heartbeat = 0;
    begin(&nodes, 5);
    uint32_t n = a_follower(&nodes);
    for (int k = 0; k < 5; k++) {
        fl_time_us took = time_to_hear(&nodes, n);
        heartbeat = took > heartbeat ? took : heartbeat;
    }
    fl_node_listen(nodes.hosts[n].node, true);
    for (int k = 0; k < 5; k++)
        assert_true(time_to_hear(&nodes, n) < heartbeat / 3);
    assert_true(nodes_settle(&nodes, NODES_SECOND)); /* The listener may have committed before the leader. */
    nodes_end(&nodes);
}

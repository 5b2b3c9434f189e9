/* client_reach_test.c - the voters probe each other's client ports, and a blocked leader hands over.
 *
 * The nodes are real. A listener that hangs up stands for the Redis port of each. */
#include "host/node/faults.h"
#include "host/observe.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>

#define SECOND NODES_SECOND
#define DROP FL_ETIMEOUT
#define REJECT FL_EUNREACHABLE
#define EVERYONE UINT32_MAX
#define CLIENT_PORT 6379

struct port {
    struct fl_io *io;
    struct fl_io_listener *listener;
    char address[FL_ADDRESS_MAX];
    uint32_t probes;
    bool is_embedded; /* The node neither sends nor expects probes, like an embedded node. */
};

static struct nodes nodes;
static struct port ports[NODES_MAX];

static void free_op(struct fl_io_op *op)
{
    free(op);
}

static void on_accept(void *context, struct fl_io_stream *stream)
{
    struct port *port = context;
    struct fl_io_op *op = calloc(1, sizeof *op);
    assert_non_null(op);
    op->done = free_op;
    port->probes++;
    port->io->vtable->close(port->io, op, stream);
}

static struct fl_node *node_of(uint32_t n)
{
    return nodes.hosts[n].node;
}

static void open_node(uint32_t n)
{
    struct port *port = &ports[n];
    char listen[FL_ADDRESS_MAX];
    (void)snprintf(listen, sizeof listen, "%s", port->address);
    fl__address_complete(listen, "127.0.0.1:1"); /* The host of all peer ports. */
    nodes.options.client = port->address;
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    if (!port->is_embedded)
        fl__node_enable_client_probes(node_of(n));
    port->io = nodes.hosts[n].io;
    (void)!port->io->vtable->listen(port->io, &port->listener, listen, false, on_accept, port);
}

static void prepare(uint32_t count)
{
    nodes_init(&nodes, count, 1);
    nodes.options.election_timeout_us = SECOND;
    nodes.options.heartbeat_us = SECOND / 10;
    for (uint32_t n = 0; n < NODES_MAX; n++) {
        ports[n] = (struct port){0};
        (void)snprintf(ports[n].address, FL_ADDRESS_MAX, "10.0.0.%u:%d", n + 1, CLIENT_PORT);
    }
}

static int transfer(uint32_t to)
{
    return fl_node_transfer(node_of(nodes_await_leader(&nodes)), node_of(to)->identity.name);
}

/* Afterwards node 0 leads. */
static void start(void)
{
    for (uint32_t n = 0; n < nodes.count; n++)
        open_node(n);
    nodes_run(&nodes, 5 * SECOND);
    if (nodes_await_leader(&nodes) != 0)
        assert_int_equal(transfer(0), FL_OK);
    nodes_run(&nodes, 2 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 0);
}

static void start_cluster(uint32_t count)
{
    prepare(count);
    start();
}

/* Connects of the nodes in the set `from` to the client port of node n end with this error. */
static void filter(uint32_t from, uint32_t n, int error)
{
    uint16_t port = 0;
    assert_true(fl_address_split(ports[n].address, NULL, &port) > 0);
    for (uint32_t k = 0; k < nodes.count; k++)
        if (from >> k & 1)
            fl__world_filter(nodes.world, k + 1, n + 1, port, error);
}

static bool is_blocked(uint32_t n)
{
    return nodes_status(&nodes, n).faults & FL__FAULT(CLIENT_PORT_BLOCKED);
}

static void expect_leader_stays(uint32_t leader, fl_time_us time_us)
{
    const fl_term term = nodes_status(&nodes, leader).term;
    assert_int_equal(nodes_await_leader(&nodes), leader);
    nodes_run(&nodes, time_us);
    assert_int_equal(nodes_status(&nodes, leader).term, term);
    assert_false(is_blocked(leader));
}

/* Returns the next leader, which must have taken over from node 0 by the first transfer. */
static uint32_t expect_handover(void)
{
    const fl_term term = nodes_status(&nodes, 0).term;
    nodes_run(&nodes, 5 * SECOND);
    const uint32_t leader = nodes_await_leader(&nodes);
    assert_int_not_equal(leader, 0);
    assert_int_equal(nodes_status(&nodes, leader).term, term + 1);
    assert_true(is_blocked(0));
    return leader;
}

static void finish(void)
{
    for (uint32_t n = 0; n < nodes.count; n++)
        if (node_of(n) && ports[n].listener)
            ports[n].io->vtable->close_listener(ports[n].io, ports[n].listener);
    nodes_run(&nodes, SECOND / 100);
    nodes_end(&nodes);
}

static void on_preferred(void *context, int result)
{
    (void)context;
    assert_int_equal(result, FL_OK);
}

static void prefer_first_node(void)
{
    struct fl_preference preference = {.name_count = 1, .names = {"n0"}};
    assert_int_equal(fl_node_prefer(node_of(0), &preference, on_preferred, NULL), FL_OK);
    nodes_run(&nodes, SECOND);
}

/* ---------------------------------------------------------------------------------------------- handovers */

TEST(test_a_blocked_leader_hands_over_within_five_seconds_and_recovers)
{
    static const int errors[] = {DROP, REJECT, FL_EPERM};
    static const uint32_t counts[] = {2, 3, 5};
    for (size_t k = 0; k < 9; k++) {
        start_cluster(counts[k / 3]);
        filter(EVERYONE, 0, errors[k % 3]);
        const uint32_t leader = expect_handover();
        assert_true(nodes_status(&nodes, 0).ready);
        assert_int_equal(nodes_status(&nodes, leader).unfit_peers,
                         1u << fl__roster_place(&node_of(0)->roster, node_of(0)->identity.incarnation));
        assert_int_equal(transfer(0), FL_EREFUSED);
        expect_leader_stays(leader, 30 * SECOND);
        filter(EVERYONE, 0, FL_OK);
        expect_leader_stays(leader, 4 * SECOND);
        assert_false(is_blocked(0));
        assert_int_equal(transfer(0), FL_OK);
        finish();
    }
}

TEST(test_three_of_four_probers_are_needed)
{
    start_cluster(5);
    filter(1 << 1 | 1 << 2, 0, DROP);
    expect_leader_stays(0, 30 * SECOND);
    filter(1 << 3, 0, DROP);
    (void)expect_handover();
    finish();
}

TEST(test_the_successor_is_reachable_for_most_voters)
{
    for (uint32_t open = 1; open < 5; open++) {
        start_cluster(5);
        for (uint32_t n = 0; n < 5; n++)
            if (n != open) /* Half of the probers miss the other followers, which so have no fault. */
                filter(n == 0 ? EVERYONE : 1u | 1u << open, n, DROP);
        assert_int_equal(expect_handover(), open);
        finish();
    }
}

TEST(test_a_member_that_is_down_is_no_prober)
{
    start_cluster(3);
    nodes_kill(&nodes, 2);
    filter(EVERYONE, 0, DROP);
    assert_int_equal(expect_handover(), 1);
    finish();
}

TEST(test_a_blocked_member_that_wins_an_election_hands_over_again)
{
    start_cluster(3);
    filter(EVERYONE, 0, DROP);
    (void)expect_handover();
    for (uint32_t round = 0; round < 5; round++) {
        struct fl_node *leader = node_of(nodes_await_leader(&nodes));
        const uint64_t won = nodes_status(&nodes, 0).elections_won;
        assert_int_equal(
            fl_raft_transfer(leader->raft, fl__node_now(leader), node_of(0)->identity.incarnation), FL_OK);
        fl__node_wake(leader);
        nodes_run(&nodes, SECOND);
        assert_int_equal(nodes_status(&nodes, 0).elections_won, won + 1);
        assert_int_not_equal(nodes_await_leader(&nodes), 0);
    }
    finish();
}

/* ------------------------------------------------------------------------------------------- no handovers */

TEST(test_nothing_changes_if_no_client_port_can_be_reached)
{
    for (uint32_t count = 1; count <= 5; count++) {
        start_cluster(count);
        for (uint32_t n = 0; n < count; n++) /* The refusals are noticed before the time-outs. */
            filter(EVERYONE, n, n == 0 ? REJECT : DROP);
        expect_leader_stays(0, 30 * SECOND);
        finish();
    }
}

TEST(test_a_firewall_on_all_machines_at_once_causes_no_passing_fault)
{
    start_cluster(3);
    for (uint32_t round = 0; round < 30; round++) {
        /* Different pauses shift the probes of the nodes against each other. */
        filter(EVERYONE, round % 3, DROP);
        nodes_run(&nodes, round * SECOND / 30);
        filter(EVERYONE, round % 3, FL_OK);
        nodes_run(&nodes, 4 * SECOND);
        for (uint32_t n = 0; n < 3; n++)
            filter(EVERYONE, n, DROP);
        for (uint32_t k = 0; k < 100; k++) {
            nodes_run(&nodes, SECOND / 20);
            assert_false(is_blocked(0) || is_blocked(1) || is_blocked(2));
        }
        for (uint32_t n = 0; n < 3; n++)
            filter(EVERYONE, n, FL_OK);
        nodes_run(&nodes, 4 * SECOND);
    }
    finish();
}

TEST(test_an_address_that_only_one_other_member_reaches_is_no_better)
{
    start_cluster(3);
    filter(EVERYONE, 0, DROP);
    filter(1 << 0, 1, DROP);
    filter(1 << 0, 2, DROP);
    expect_leader_stays(0, 30 * SECOND);
    finish();
}

TEST(test_short_interruptions_move_nothing)
{
    start_cluster(3);
    for (uint32_t round = 0; round < 20; round++) {
        filter(EVERYONE, 0, round % 2 ? DROP : REJECT);
        nodes_run(&nodes, 2 * SECOND);
        filter(EVERYONE, 0, FL_OK);
        expect_leader_stays(0, 3 * SECOND + round * SECOND / 10);
    }
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_YIELDED), 0);
    finish();
}

TEST(test_a_failure_on_the_side_of_the_prober_proves_nothing)
{
    static const int errors[] = {FL_ENAME, FL_EMFILE, FL_ENOMEM};
    start_cluster(3);
    for (size_t k = 0; k < sizeof errors / sizeof *errors; k++) {
        filter(EVERYONE, 0, errors[k]);
        expect_leader_stays(0, 20 * SECOND);
        assert_int_equal(__builtin_popcount(fl__node_probe_facts(node_of(1)).reached), 1);
        assert_int_equal(fl__node_probe_facts(node_of(1)).unreached, 0);
    }
    finish();
}

TEST(test_a_broken_link_is_not_reported_as_a_blocked_port)
{
    start_cluster(3);
    nodes_link(&nodes, 2, 1, false);
    for (uint32_t k = 0; k < 100; k++) {
        nodes_run(&nodes, SECOND / 10);
        assert_int_equal(fl__node_probe_facts(node_of(1)).unreached, 0);
    }
    finish();
}

TEST(test_an_embedded_member_is_not_probed_and_counts_for_neither_side)
{
    prepare(3);
    ports[2].is_embedded = true;
    start();
    filter(EVERYONE, 0, DROP);
    expect_leader_stays(0, 30 * SECOND);
    assert_int_equal(ports[2].probes, 0);
    finish();

    prepare(5);
    ports[1].is_embedded = true;
    start();
    filter(EVERYONE, 0, DROP);
    assert_int_not_equal(expect_handover(), 1);
    finish();
}

TEST(test_embedded_nodes_send_no_probes)
{
    prepare(3);
    ports[0].is_embedded = ports[1].is_embedded = ports[2].is_embedded = true;
    start();
    assert_int_equal(ports[0].probes + ports[1].probes + ports[2].probes, 0);
    assert_null(node_of(0)->client_probe);
    finish();
}

TEST(test_the_results_for_another_configuration_do_not_count)
{
    start_cluster(3);
    for (uint32_t k = 0; k < 100; k++) {
        for (uint32_t n = 1; n < 3; n++) {
            struct fl__slot *slot =
                fl__transport_slot(&node_of(0)->transport, node_of(n)->identity.incarnation);
            slot->state.client_probes.roster_hash = 4711;
            slot->state.client_probes.unreached = UINT16_MAX;
        }
        nodes_run(&nodes, SECOND / 10);
        assert_false(node_of(0)->health.is_unreachable);
    }
    finish();
}

TEST(test_no_other_voter_stands_in_for_a_reachable_one_that_is_silent)
{
    start_cluster(5);
    filter(EVERYONE, 0, REJECT);
    for (uint32_t n = 2; n < 5; n++)
        filter(1 << 0 | 1 << 1, n, REJECT);
    nodes_run(&nodes, 2 * SECOND);
    nodes_link(&nodes, 1, 0, false);
    nodes_run(&nodes, 3 * SECOND);
    assert_true(is_blocked(0));
    assert_int_equal(nodes_await_leader(&nodes), 0);
    finish();
}

TEST(test_a_drained_voter_is_no_successor)
{
    start_cluster(3);
    assert_int_equal(fl_node_drain(node_of(1), true), FL_OK);
    assert_int_equal(fl_node_drain(node_of(2), true), FL_OK);
    filter(EVERYONE, 0, DROP);
    expect_leader_stays(0, 30 * SECOND);
    assert_int_equal(fl_node_drain(node_of(2), false), FL_OK);
    assert_int_equal(expect_handover(), 2);
    finish();
}

TEST(test_a_blocked_voter_takes_over_from_one_whose_disk_hangs)
{
    start_cluster(3);
    filter(EVERYONE, 0, DROP);
    filter(EVERYONE, 2, DROP);
    assert_int_equal(expect_handover(), 1);
    fl__memory_hang(nodes.hosts[1].io, fl__world_now(nodes.world) + 90 * SECOND);
    (void)nodes_propose(&nodes, 1);
    nodes_run(&nodes, 40 * SECOND);
    const uint32_t leader = nodes_await_leader(&nodes);
    assert_int_not_equal(leader, 1);
    expect_leader_stays(leader, 30 * SECOND);
    nodes_run(&nodes, 40 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 1);
    finish();
}

static void on_changed(void *context, const struct fl_change_outcome *outcome)
{
    (void)context;
    assert_int_equal(outcome->result, FL_OK);
}

static uint32_t add_learner(void)
{
    static const struct fl_node_member contact = {.name = "n0", .address = "127.0.0.1:7000"};
    static const struct fl_node_join join = {.contacts = &contact, .contact_count = 1, .is_learner = true};
    const uint32_t n = nodes_add(&nodes);
    nodes.hosts[n].join = &join;
    open_node(n);
    const struct fl_node_change change = {.what = FL_CHANGE_ADD,
                                          .name = node_of(n)->identity.name,
                                          .address = node_of(n)->advertise,
                                          .is_learner = true};
    assert_int_equal(fl_node_change(node_of(0), &change, on_changed, NULL), FL_OK);
    nodes_run(&nodes, 5 * SECOND);
    assert_int_equal(nodes_status(&nodes, n).peer_count, n + 1);
    return n;
}

TEST(test_a_learner_is_neither_a_prober_nor_a_successor)
{
    start_cluster(2);
    const uint32_t learner = add_learner();
    filter(EVERYONE, 0, DROP);
    filter(EVERYONE, 1, DROP);
    expect_leader_stays(0, 30 * SECOND);
    assert_int_equal(ports[learner].probes, 0);
    filter(EVERYONE, 1, FL_OK);
    filter(1u << learner, 0, FL_OK);
    assert_int_equal(expect_handover(), 1);
    finish();
}

/* ----------------------------------------------------------------------------------- the preferred leader */

TEST(test_the_leadership_returns_to_a_preferred_member_only_when_its_port_is_open)
{
    struct fl_placement placement;
    start_cluster(3);
    prefer_first_node();
    filter(EVERYONE, 0, DROP);
    const uint32_t leader = expect_handover(), prober = 3 - leader;
    expect_leader_stays(leader, 60 * SECOND);
    fl_node_placement(node_of(leader), &placement);
    const uint32_t place = fl__roster_place(&node_of(0)->roster, node_of(0)->identity.incarnation);
    assert_int_equal(placement.members[place].obstacle, FL_OBSTACLE_CLIENT_PORT);

    /* The fault outlasts the restart of a prober. */
    nodes_kill(&nodes, prober);
    expect_leader_stays(leader, 30 * SECOND);
    open_node(prober);
    expect_leader_stays(leader, 30 * SECOND);

    filter(EVERYONE, 0, FL_OK);
    nodes_run(&nodes, 20 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 0);
    finish();
}

/* With these time-outs, the wait of a preferred member is shorter than a probe. */
TEST(test_a_restart_does_not_bring_the_leadership_back_to_a_blocked_member)
{
    prepare(3);
    nodes.options.election_timeout_us = SECOND / 10;
    nodes.options.heartbeat_us = SECOND / 50;
    start();
    prefer_first_node();
    filter(EVERYONE, 0, DROP);
    const uint32_t leader = expect_handover();
    for (uint32_t k = 0; k < 2; k++) {
        const uint32_t restarted = k == 0 ? 0 : 3 - leader;
        nodes_kill(&nodes, restarted);
        open_node(restarted);
        expect_leader_stays(leader, 20 * SECOND);
    }
    finish();
}

/* ---------------------------------------------------------------------------------------------- addresses */

TEST(test_each_voter_probes_each_other_one_once_a_second)
{
    prepare(3);
    (void)snprintf(ports[1].address, FL_ADDRESS_MAX, "0.0.0.0:%d", CLIENT_PORT);
    (void)snprintf(ports[2].address, FL_ADDRESS_MAX, "db3.example:%d", CLIENT_PORT);
    start();
    ports[0].probes = ports[1].probes = ports[2].probes = 0;
    nodes_run(&nodes, 100 * SECOND);
    for (uint32_t n = 0; n < 3; n++)
        assert_in_range(ports[n].probes, 2 * 85, 2 * 100);
    finish();
}

TEST(test_an_address_that_a_node_shares_with_the_member_is_not_probed)
{
    prepare(3);
    for (uint32_t n = 0; n < 3; n++)
        (void)snprintf(ports[n].address, FL_ADDRESS_MAX, "balancer.example:%d", CLIENT_PORT);
    start();
    assert_int_equal(ports[0].probes, 0);
    finish();
}

TEST(test_a_loopback_address_on_another_machine_is_not_probed)
{
    static const struct fl_node_member founders[] = {{.name = "n0", .address = "10.0.0.1:7601"},
                                                     {.name = "n1", .address = "10.0.0.2:7601"},
                                                     {.name = "n2", .address = "10.0.0.3:7601"}};
    prepare(3);
    nodes.options.insecure = true;
    for (uint32_t n = 0; n < 3; n++) {
        nodes.hosts[n].listen = founders[n].address;
        nodes.hosts[n].founders = founders;
    }
    (void)snprintf(ports[0].address, FL_ADDRESS_MAX, "127.0.0.1:%d", CLIENT_PORT);
    start();
    assert_int_equal(ports[0].probes, 0);
    assert_true(ports[1].probes > 0);
    finish();
}

/* ---------------------------------------------------------------------------------------------- the frame */

TEST(test_a_state_has_the_results_of_probes_with_or_without_local_values)
{
    const struct fl__peer_state sent = {
        .obstacle = FL_OBSTACLE_CLIENT_PORT,
        .client_probes = {.is_enabled = true, .roster_hash = 77, .reached = 0x8001, .unreached = 6}};
    struct fl__buffer buffer = {0};
    struct fl__frame frame;
    struct fl__peer_state got;
    fl__frame_put_state(&buffer, &sent);
    assert_int_equal(fl__frame_open(buffer.data, buffer.size, &frame), FL_OK);
    assert_int_equal(fl__frame_get_state(&frame, &got), FL_OK);
    assert_int_equal(got.obstacle, FL_OBSTACLE_CLIENT_PORT);
    assert_true(got.client_probes.is_enabled && got.client_probes.roster_hash == 77);
    assert_true(got.client_probes.reached == 0x8001 && got.client_probes.unreached == 6);
    frame.meta_size--; /* Protocol 9 has no local values. */
    assert_int_equal(fl__frame_get_state(&frame, &got), FL_OK);
    assert_int_equal(got.client_probes.reached, 0x8001);
    while (frame.meta_size-- > 0)
        assert_int_equal(fl__frame_get_state(&frame, &got), FL_EMESSAGE);
    fl__buffer_release(&buffer);
}

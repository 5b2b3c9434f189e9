/* node_room_test.c - a node that has no room for commands says so, and says when it has some again. */
#include "host/node/host.h"

#include <stdint.h>

#include "support/nodes.h"
#include "support/test.h"

#define COMMAND_SIZE 4 /* Of the harness. */

/* Proposes whatever there is room for, as a server that reads its clients as fast as that. */
struct source {
    struct nodes *nodes;
    uint32_t node, left, calls;
};

static struct source source;

static void pour(void)
{
    while (source.left > 0 && fl_node_has_room(source.nodes->hosts[source.node].node, COMMAND_SIZE)) {
        struct nodes_ask *ask = nodes_propose(source.nodes, source.node);
        assert_int_equal(ask->answers, 0); /* It is not refused at once. */
        source.left--;
    }
}

static void on_room(void *state, struct fl_node *node)
{
    (void)state;
    assert_ptr_equal(node, source.nodes->hosts[source.node].node);
    source.calls++;
    pour();
}

static uint32_t begin(struct nodes *nodes)
{
    nodes_init(nodes, 3, 71);
    nodes_open_all(nodes);
    return nodes_await_leader(nodes);
}

/* This node alone: what it forwards, a leader has room for. */
static struct fl_node *choose_source(struct nodes *nodes, uint32_t n, uint32_t left,
                                     uint64_t pending_size_max)
{
    struct fl_node *node = nodes->hosts[n].node;
    source = (struct source){.nodes = nodes, .node = n, .left = left};
    node->options.pending_size_max = pending_size_max;
    node->machine.room = on_room;
    return node;
}

TEST(test_whoever_waits_for_room_has_nothing_refused)
{
    struct nodes nodes;
    uint32_t leader = begin(&nodes);
    for (uint32_t n = 0; n < 3; n++) {
        struct fl_node *node = choose_source(&nodes, (leader + n) % 3, 300, 10 * COMMAND_SIZE);
        pour();
        assert_int_equal(source.left, 290);
        assert_true(nodes_settle(&nodes, 60 * NODES_SECOND));
        assert_int_equal(source.left, 0);
        assert_in_range(source.calls, 29, 290);
        node->options.pending_size_max = nodes.options.pending_size_max;
    }
    assert_int_equal(nodes.told_count, 900);
    nodes_check(&nodes);
    nodes_release(&nodes);
}

/* Or a command that is larger than what may wait would wait for ever. */
TEST(test_one_command_always_finds_room)
{
    struct nodes nodes;
    uint32_t leader = begin(&nodes);
    struct fl_node *node = choose_source(&nodes, leader, 20, COMMAND_SIZE - 1);
    assert_true(fl_node_has_room(node, FL_COMMAND_MAX));
    pour();
    assert_int_equal(source.left, 19);
    assert_int_equal(nodes_propose(&nodes, leader)->outcome, FL_EFULL); /* Who does not ask is refused. */
    assert_true(nodes_settle(&nodes, 60 * NODES_SECOND));
    assert_int_equal(source.left, 0);
    assert_int_equal(nodes.told_count, 20);
    nodes_check(&nodes);
    nodes_release(&nodes);
}

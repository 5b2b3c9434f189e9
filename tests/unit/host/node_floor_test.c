/* node_floor_test.c - a cluster whose data is below the floor gets this version: F1 to F3 of level.c. An
 * older version is a node with a limit on the level that it knows. */
#include "host/common/limits.h"
#include "host/node/faults.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#include <string.h>

#define OLD_LEVEL 3
#define THIS_VERSION 0

static uint32_t levels[NODES_COMMANDS_MAX]; /* Of each command's entry, by the command's number. */

static bool note_level(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    uint32_t number = 0;
    (void)host, (void)why;
    if (entry->data)
        memcpy(&number, entry->data, sizeof number);
    levels[number] = entry->level;
    return false;
}

static void start(struct nodes *nodes, uint32_t n, uint32_t knows)
{
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    fl__level_limit(nodes->hosts[n].node, knows);
}

/* A running cluster of an older version, which has applied some commands. Returns its leader. */
static uint32_t begin(struct nodes *nodes, uint64_t seed, uint32_t level)
{
    nodes_init(nodes, 3, seed);
    nodes->saves = true;
    nodes->holds = note_level;
    nodes->options.upgrade = FL_UPGRADE_MANUAL;
    for (uint32_t n = 0; n < 3; n++)
        start(nodes, n, level);
    nodes_await_leader(nodes);
    for (uint32_t n = 0; n < 3; n++)
        nodes_propose(nodes, n);
    nodes_must_settle(nodes, 10 * NODES_SECOND);
    assert_int_equal(nodes_status(nodes, 0).level, level);
    return nodes_await_leader(nodes);
}

static void close_all(struct nodes *nodes)
{
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(nodes, n);
}

static void assert_applied_at_floor(const struct nodes_ask *ask)
{
    assert_int_equal(ask->outcome, FL_OK);
    assert_int_equal(levels[ask->number], FL__LEVEL_FLOOR);
}

TEST(test_a_majority_begins_the_floor_before_its_first_command)
{
    for (uint32_t level = FL__LEVEL_FIRST + 1; level < FL__LEVEL_FLOOR; level++) {
        struct nodes nodes;
        begin(&nodes, level, level);
        close_all(&nodes);
        start(&nodes, 0, THIS_VERSION);
        start(&nodes, 1, THIS_VERSION);
        const struct nodes_ask *first = NULL, *second = NULL;
        /* Commands wait in both nodes when the leader is elected. */
        while (!nodes_status(&nodes, 0).has_leader && !nodes_status(&nodes, 1).has_leader) {
            first = nodes_propose(&nodes, 0);
            second = nodes_propose(&nodes, 1);
            nodes_run(&nodes, NODES_SECOND / 100);
        }
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
        assert_applied_at_floor(first);
        assert_applied_at_floor(second);
        start(&nodes, 2, THIS_VERSION);
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
        assert_int_equal(nodes_status(&nodes, 2).level, FL__LEVEL_FLOOR); /* The next one needs a request. */
        nodes_end(&nodes);
    }
}

TEST(test_a_follower_forwards_nothing_to_a_leader_that_stays_below_the_floor)
{
    struct nodes nodes;
    const uint32_t leader = begin(&nodes, 1, OLD_LEVEL), follower = (leader + 1) % 3;
    nodes_close(&nodes, follower);
    start(&nodes, follower, THIS_VERSION);
    const struct nodes_ask *refused = nodes_propose(&nodes, follower), *taken = nodes_propose(&nodes, leader);
    nodes_run(&nodes, 20 * NODES_SECOND);
    assert_int_equal(refused->outcome, FL_EUNAVAILABLE);
    assert_int_equal(taken->outcome, FL_OK);
    const struct fl_node_status status = nodes_status(&nodes, follower);
    assert_int_equal(status.applied, nodes_status(&nodes, leader).applied);
    assert_false(status.ready);
    assert_int_equal(status.faults, FL__FAULT(BELOW_FLOOR));
    nodes_end(&nodes);
}

TEST(test_level_1_takes_commands_unless_all_members_must_have_snapshots)
{
    for (int requires_snapshots = 0; requires_snapshots <= 1; requires_snapshots++) {
        struct nodes nodes;
        begin(&nodes, 2, FL__LEVEL_FIRST);
        close_all(&nodes);
        for (uint32_t n = 0; n < 2; n++) {
            start(&nodes, n, THIS_VERSION);
            if (requires_snapshots)
                fl__level_require_snapshots(nodes.hosts[n].node);
        }
        const struct nodes_ask *ask = nodes_propose(&nodes, nodes_await_leader(&nodes));
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
        assert_int_equal(ask->outcome, FL_OK);
        assert_int_equal(nodes_status(&nodes, 0).level,
                         requires_snapshots ? FL__LEVEL_FLOOR : FL__LEVEL_FIRST);
        nodes_end(&nodes);
    }
}

/* The old leader is cut off with commands that it alone has, and then the power fails again and again. */
static void upgrade_with_crashes(uint64_t seed)
{
    struct nodes nodes;
    const uint32_t leader = begin(&nodes, seed, 2 + (uint32_t)(seed % (FL__LEVEL_FLOOR - 2)));
    for (uint32_t n = 0; n < 3; n++)
        nodes_link(&nodes, leader, n, false);
    nodes_propose(&nodes, leader);
    nodes_run(&nodes, nodes_random(&nodes, 3 * NODES_SECOND));
    nodes_propose(&nodes, (leader + 1) % 3);
    nodes_run(&nodes, nodes_random(&nodes, 10000));
    for (uint32_t n = 0; n < 3; n++) {
        nodes_crash(&nodes, n, FL__SURVIVES_SOME, nodes_random(&nodes, 1000));
        nodes_link(&nodes, leader, n, true);
    }
    for (uint32_t n = 0; n < 3; n++)
        start(&nodes, n, THIS_VERSION);
    for (uint32_t step = 0, crashes = 0; step < 20000 && crashes < 3; step++) {
        const uint32_t n = step % 3;
        const struct fl_node *node = nodes.hosts[n].node;
        const bool is_raising = node->status.role == FL_LEADER && node->roster.index > node->status.commit;
        if (is_raising) {
            nodes_crash(&nodes, n, FL__SURVIVES_SOME, nodes_random(&nodes, 1000));
            start(&nodes, n, THIS_VERSION);
            crashes++;
        }
        if (fl__level_at(nodes.hosts[n].node, nodes.hosts[n].node->status.commit + 1) == FL__LEVEL_FLOOR)
            break;
        nodes_run(&nodes, 500);
    }
    const struct nodes_ask *ask = nodes_propose(&nodes, nodes_await_leader(&nodes));
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    assert_applied_at_floor(ask);
    for (uint32_t n = 1; n < 3; n++) {
        const struct fl__roster *first = &nodes.hosts[0].node->roster, *other = &nodes.hosts[n].node->roster;
        assert_memory_equal(other->began, first->began, sizeof first->began);
        assert_int_equal(other->lineage, first->lineage);
    }
    nodes_end(&nodes);
}

TEST(test_the_floor_begins_at_one_entry_although_logs_differ_and_leaders_crash)
{
    for (uint64_t seed = 1; seed <= seeds_count(32, 1000); seed++)
        upgrade_with_crashes(seed);
}

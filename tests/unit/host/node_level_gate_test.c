/* node_level_gate_test.c - level 19 begins only when all data members of a replica report one build. */
#include "host/common/limits.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "support/nodes.h"
#include "support/test.h"

#include <string.h>

#define OLD_LEVEL (FL__LEVEL_ONE_BUILD - 1)

static void start(struct nodes *nodes, uint32_t n, uint64_t default_build, uint32_t knows)
{
    const struct fl__build build = {.id = default_build, .label = "default"};
    nodes->options.build = &build;
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    nodes->options.build = NULL;
    fl__level_limit(nodes->hosts[n].node, knows);
}

static void restart(struct nodes *nodes, uint32_t n, uint64_t default_build)
{
    nodes_close(nodes, n);
    start(nodes, n, default_build, FL__LEVEL_ONE_BUILD);
    nodes_run(nodes, 5 * NODES_SECOND);
}

/* Asks the leader for the next level, and returns the level that the cluster has afterwards. */
static uint32_t upgrade(struct nodes *nodes, struct fl_error_report *report)
{
    const uint32_t leader = nodes_await_leader(nodes);
    (void)!fl_node_upgrade(nodes->hosts[leader].node, true, report);
    nodes_run(nodes, 5 * NODES_SECOND);
    return nodes_status(nodes, leader).level;
}

TEST(test_a_member_that_is_away_may_have_another_build)
{
    struct nodes nodes;
    struct fl_error_report report;
    nodes_init(&nodes, 3, 1);
    for (uint32_t n = 0; n < 3; n++)
        start(&nodes, n, 1, OLD_LEVEL);
    nodes_await_leader(&nodes);
    for (uint32_t n = 0; n < 3; n++)
        restart(&nodes, n, 1);
    const uint32_t other = (nodes_await_leader(&nodes) + 1) % 3;

    restart(&nodes, other, 2);
    assert_int_equal(upgrade(&nodes, &report), OLD_LEVEL);
    assert_int_equal(report.error, FL_EREFUSED);
    assert_non_null(strstr(report.text, "the members have different builds"));

    nodes_close(&nodes, other);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(upgrade(&nodes, &report), OLD_LEVEL);
    assert_int_equal(report.error, FL_EREFUSED);
    assert_non_null(strstr(report.text, "is unknown"));

    start(&nodes, other, 1, FL__LEVEL_ONE_BUILD);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(upgrade(&nodes, &report), FL__LEVEL_ONE_BUILD);
    nodes_end(&nodes);
}

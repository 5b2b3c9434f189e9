/* node_lease_test.c - lease reads on whole nodes: levels, settings that differ or change, and clocks that
 * stand still. The harness fails a test at any read that misses an acknowledged command. */
#include "host/common/limits.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdint.h>
#include <string.h>

#define MS ((fl_time_us)1000)
#define LEASE (500 * MS)
#define RECORD "data/vote-lease-500000"

static void start(struct nodes *nodes, uint32_t n, fl_time_us lease_us)
{
    nodes->options.lease_us = lease_us;
    if (nodes_open(nodes, n) != FL_OK)
        fail_msg("node %u: %s", n, nodes->hosts[n].report.text);
}

static uint32_t settle(struct nodes *nodes)
{
    nodes_propose(nodes, nodes_await_leader(nodes));
    nodes_must_settle(nodes, 20 * NODES_SECOND);
    nodes_run(nodes, 300 * MS);
    return nodes_await_leader(nodes);
}

/* Three nodes that know this level, of which node 0 leads. Those in the bits of `with` have leases. */
static void begin(struct nodes *nodes, uint32_t with, uint32_t level)
{
    nodes_init(nodes, 3, 1);
    nodes->saves = true;
    for (uint32_t n = 0; n < 3; n++) {
        start(nodes, n, with >> n & 1 ? LEASE : 0);
        fl__level_limit(nodes->hosts[n].node, level);
    }
    assert_int_equal(settle(nodes), 0);
}

static void link_both(struct nodes *nodes, uint32_t a, uint32_t b, bool up)
{
    nodes_link(nodes, a, b, up);
    nodes_link(nodes, b, a, up);
}

static void isolate_leader(struct nodes *nodes)
{
    link_both(nodes, 0, 1, false);
    link_both(nodes, 0, 2, false);
}

/* Whether a read is answered without any time passing, and so without any message. */
static bool reads_at_once(struct nodes *nodes, uint32_t n)
{
    const struct nodes_ask *read = nodes_read(nodes, n);
    fl__world_run(nodes->world);
    const bool is_answered = read->answers > 0;
    nodes_must_settle(nodes, NODES_SECOND);
    assert_int_equal(read->outcome, FL_OK);
    return is_answered;
}

static void count_record(void *context, const char *path)
{
    *(uint32_t *)context += strstr(path, "vote-lease") != NULL;
}

static uint32_t count_records(const struct nodes *nodes, uint32_t n)
{
    uint32_t count = 0;
    fl__disk_each(nodes->hosts[n].disk, count_record, &count);
    return count;
}

TEST(test_a_leader_with_a_lease_reads_without_a_message)
{
    struct nodes nodes;
    begin(&nodes, 7, FL__LEVEL_MAX);
    const uint64_t before = nodes_status(&nodes, 0).lease_reads;
    for (uint32_t k = 0; k < 30; k++) {
        assert_true(reads_at_once(&nodes, 0));
        nodes_run(&nodes, 77 * MS);
    }
    const struct fl_node_status status = nodes_status(&nodes, 0);
    assert_int_equal(status.lease_reads - before, 30);
    assert_in_range(status.lease_left_us, 1, LEASE);
    assert_int_equal(nodes_status(&nodes, 1).lease_left_us, 0);
    assert_false(reads_at_once(&nodes, 1));

    const struct nodes_ask *read = nodes_read(&nodes, 0);
    fl__world_run(nodes.world);
    assert_int_equal(read->request.time_us, nodes_status(&nodes, 0).leader_time_us); /* Keys expire by it. */

    isolate_leader(&nodes);
    nodes_run(&nodes, LEASE);
    assert_int_equal(nodes_status(&nodes, 0).lease_left_us, 0);
    read = nodes_read(&nodes, 0);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(read->outcome, FL_EUNAVAILABLE);
    nodes_end(&nodes);
}

TEST(test_a_lease_needs_the_setting_on_the_leader_and_a_majority)
{
    struct nodes nodes;
    for (uint32_t with = 0; with < 7; with++) {
        begin(&nodes, with, FL__LEVEL_MAX);
        assert_int_equal(reads_at_once(&nodes, 0), with == 3 || with == 5);
        for (uint32_t n = 0; n < 3; n++)
            assert_int_equal(count_records(&nodes, n), with >> n & 1);
        nodes_end(&nodes);
    }
}

TEST(test_level_1_has_no_leases)
{
    struct nodes nodes;
    struct fl_error_report report;
    begin(&nodes, 7, FL__LEVEL_FIRST);
    assert_false(reads_at_once(&nodes, 0));
    for (uint32_t n = 0; n < 3; n++) {
        nodes_close(&nodes, n);
        start(&nodes, n, LEASE);
        settle(&nodes);
    }
    const uint32_t leader = settle(&nodes);
    assert_false(reads_at_once(&nodes, leader)); /* Each node may still go back to its old version. */
    assert_int_equal(fl_node_upgrade(nodes.hosts[leader].node, true, &report), FL_OK);
    assert_true(reads_at_once(&nodes, settle(&nodes)));
    for (uint32_t n = 0; n < 3; n++)
        nodes_crash(&nodes, n, FL__SURVIVES_NONE, 0);
    nodes_open_all(&nodes);
    assert_true(reads_at_once(&nodes, settle(&nodes)));
    nodes_end(&nodes);
}

/* The followers come back in a hurry to elect, while the old leader goes on reading. */
static void restart_followers_without_leases(struct nodes *nodes)
{
    isolate_leader(nodes);
    nodes->options.election_timeout_us = 50 * MS;
    nodes->options.heartbeat_us = 5 * MS;
    for (uint32_t round = 0; round < 2; round++) { /* The first restart must not delete the record. */
        for (uint32_t n = 1; n < 3; n++) {
            nodes_crash(nodes, n, FL__SURVIVES_NONE, 0);
            start(nodes, n, 0);
        }
        nodes_run(nodes, 20 * MS);
        for (uint32_t n = 1; n < 3; n++)
            assert_int_equal(count_records(nodes, n), 1);
    }
}

TEST(test_a_voter_keeps_its_promise_after_a_restart_without_leases)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 1);
    nodes.saves = true;
    nodes_slow_disks(&nodes, 100);
    for (uint32_t n = 0; n < 3; n++)
        start(&nodes, n, LEASE);
    assert_int_equal(settle(&nodes), 0);
    restart_followers_without_leases(&nodes);
    assert_true(nodes_status(&nodes, 0).lease_left_us > 200 * MS);
    const struct nodes_ask *write = NULL;
    for (uint32_t k = 0; k < 100; k++) {
        write = nodes_propose(&nodes, 1);
        nodes_read(&nodes, 0);
        nodes_run(&nodes, 10 * MS);
    }
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(write->outcome, FL_OK);
    assert_int_equal(count_records(&nodes, 1), 0);
    nodes_end(&nodes);
}

/* Each start has another lease, and the power fails at once. */
TEST(test_the_longest_promise_is_durable_until_it_has_ended)
{
    struct nodes nodes;
    begin(&nodes, 0, FL__LEVEL_MAX);
    const fl_time_us leases_us[] = {300 * MS, 900 * MS, 200 * MS, 400 * MS};
    for (uint32_t k = 0; k < 4; k++) {
        nodes_crash(&nodes, 2, FL__SURVIVES_NONE, 0);
        start(&nodes, 2, leases_us[k]);
    }
    const fl_time_us opened_at = fl__world_now(nodes.world);
    nodes_run(&nodes, 800 * MS);
    assert_int_equal(count_records(&nodes, 2), 4);
    assert_true(nodes.hosts[2].node->status.promised_until >= opened_at + 900 * MS);
    nodes_run(&nodes, 500 * MS);
    assert_int_equal(count_records(&nodes, 2), 1);
    nodes_crash(&nodes, 2, FL__SURVIVES_ALL, 0);
    start(&nodes, 2, 0);
    const fl_time_us reopened_at = fl__world_now(nodes.world);
    nodes_run(&nodes, 300 * MS);
    assert_in_range(nodes.hosts[2].node->status.promised_until - reopened_at, 400 * MS, 500 * MS);
    nodes_end(&nodes);
}

TEST(test_a_node_that_cannot_record_its_promises_gives_none)
{
    struct nodes nodes;
    struct fl__memory_failure failure = {.call = FL__CALL_OPEN, .path = RECORD, .count = 1, .error = FL_EIO};
    begin(&nodes, 1, FL__LEVEL_MAX);
    nodes_close(&nodes, 1);
    nodes.options.lease_us = LEASE;
    nodes.hosts[1].failure = failure;
    assert_int_equal(nodes_open(&nodes, 1), FL_EIO);
    assert_non_null(strstr(nodes.hosts[1].report.text, RECORD));
    failure.error = FL_ENOSPC;
    nodes.hosts[1].failure = failure;
    start(&nodes, 1, LEASE);
    assert_false(reads_at_once(&nodes, settle(&nodes)));
    assert_int_equal(nodes_status(&nodes, 1).lease_us, 0);
    nodes_end(&nodes);
}

TEST(test_a_lease_must_fit_the_timers)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 1);
    nodes.options.lease_us = nodes.options.election_timeout_us + 1;
    assert_int_equal(nodes_open(&nodes, 0), FL_EINVAL);
    nodes.options.lease_us = 2 * nodes.options.heartbeat_us - 1;
    assert_int_equal(nodes_open(&nodes, 0), FL_EINVAL);
    start(&nodes, 0, nodes.options.election_timeout_us);
    start(&nodes, 1, 2 * nodes.options.heartbeat_us);
    nodes_end(&nodes);
}

/* ------------------------------------------------------------------------------------------------ suspend */

static struct fl_io_vtable true_clock;
static fl_time_us missed_us;

static fl_time_us lagging_now(struct fl_io *io)
{
    return true_clock.now(io) - missed_us;
}

static void lagging_timer(struct fl_io *io, struct fl_io_op *op, fl_time_us at)
{
    true_clock.timer(io, op, at + missed_us);
}

/* Node 0 sleeps while the others elect a leader and write. Its monotonic clock misses that time. */
static void suspend_leader(struct nodes *nodes, uint32_t writer)
{
    struct fl__memory *engine = fl__memory_of(nodes->hosts[0].io);
    const fl_time_us sleep_us = 4 * NODES_SECOND;
    fl__memory_pause(&engine->io, fl__world_now(nodes->world) + sleep_us);
    nodes_run(nodes, sleep_us - NODES_SECOND);
    const struct nodes_ask *write = nodes_propose(nodes, writer);
    nodes_run(nodes, NODES_SECOND - 1);
    assert_true(write->answers == 1 && write->outcome == FL_OK);
    true_clock = engine->vtable;
    missed_us = sleep_us - 1;
    engine->vtable.now = lagging_now;
    engine->vtable.timer = lagging_timer;
}

TEST(test_a_leader_drops_its_lease_after_a_suspend)
{
    struct nodes nodes;
    begin(&nodes, 7, FL__LEVEL_MAX);
    isolate_leader(&nodes);
    suspend_leader(&nodes, 1);
    assert_true(nodes_status(&nodes, 0).lease_left_us > 0);
    const struct nodes_ask *read = nodes_read(&nodes, 0);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(read->outcome, FL_EUNAVAILABLE);
    nodes_end(&nodes);
}

/* With five voters, the leader needs its lease for a follower's read. That read may be the first thing that
 * it sees after a jump of its clocks. */
TEST(test_the_clocks_are_checked_before_the_read_of_a_follower)
{
    struct nodes nodes;
    nodes_init(&nodes, 5, 1);
    nodes.saves = true;
    for (uint32_t n = 0; n < 5; n++)
        start(&nodes, n, LEASE);
    assert_int_equal(settle(&nodes), 0);
    for (uint32_t k = 0; k < 10; k++) {
        const bool jumps = k % 2 == 1;
        const uint64_t before = nodes_status(&nodes, 0).lease_reads;
        nodes_read(&nodes, 1);
        fl__memory_jump_wall_clock(nodes.hosts[0].io, jumps ? 100000 : 0);
        nodes_run(&nodes, 230 * MS);
        assert_int_equal(nodes_status(&nodes, 0).lease_reads - before, !jumps);
    }
    nodes_end(&nodes);
}

TEST(test_a_step_of_the_wall_clock_costs_the_lease_until_the_next_heartbeat)
{
    struct nodes nodes;
    begin(&nodes, 7, FL__LEVEL_MAX);
    for (uint32_t k = 0; k < 2; k++) {
        const uint64_t before = nodes_status(&nodes, 0).lease_reads;
        fl__memory_jump_wall_clock(nodes.hosts[0].io, k & 1 ? -30000 : 30000);
        const struct nodes_ask *read = nodes_read(&nodes, 0);
        while (read->answers == 0)
            nodes_run(&nodes, 100);
        assert_int_equal(nodes_status(&nodes, 0).lease_reads, before);
        nodes_run(&nodes, 200 * MS);
        assert_true(reads_at_once(&nodes, 0));
    }
    fl__memory_jump_wall_clock(nodes.hosts[0].io, 20000); /* Within the tolerance. */
    assert_true(reads_at_once(&nodes, 0));
    nodes_end(&nodes);
}

TEST(test_a_promise_is_named_as_the_reason_against_an_election)
{
    struct nodes nodes;
    begin(&nodes, 7, FL__LEVEL_MAX);
    assert_int_equal(fl_node_campaign(nodes.hosts[1].node), FL_EREFUSED);
    assert_int_equal(fl_node_eligibility(nodes.hosts[1].node, NULL), FL_INELIGIBLE_PROMISED);
    nodes_end(&nodes);
}

TEST(test_a_transfer_does_not_wait_for_promises)
{
    struct nodes nodes;
    begin(&nodes, 7, FL__LEVEL_MAX);
    nodes_link(&nodes, 2, 0, false);
    assert_int_equal(fl_node_transfer(nodes.hosts[0].node, "n1"), FL_OK);
    nodes_link(&nodes, 1, 0, false); /* The old leader never hears of the new term. */
    nodes_run(&nodes, 50 * MS);
    const struct nodes_ask *write = nodes_propose(&nodes, 1);
    nodes_run(&nodes, 50 * MS);
    assert_true(write->answers == 1 && write->outcome == FL_OK);
    const struct nodes_ask *read = nodes_read(&nodes, 0);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(read->outcome, FL_EUNAVAILABLE);
    nodes_end(&nodes);
}

TEST(test_the_lease_returns_after_a_failed_transfer_without_any_write)
{
    struct nodes nodes;
    begin(&nodes, 7, FL__LEVEL_MAX);
    link_both(&nodes, 0, 1, false);
    assert_int_equal(fl_node_transfer(nodes.hosts[0].node, "n1"), FL_OK);
    nodes_run(&nodes, 500 * MS);
    assert_int_equal(nodes_status(&nodes, 0).lease_left_us, 0);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_TRANSFER_FAILED), 1);
    assert_true(nodes_status(&nodes, 0).lease_left_us > 0);
    link_both(&nodes, 0, 1, true); /* The request to campaign arrives now. */
    nodes_run(&nodes, NODES_SECOND);
    assert_true(reads_at_once(&nodes, settle(&nodes)));
    nodes_end(&nodes);
}

static uint32_t warning_count;

static void count_warning(void *context, int level, const char *line)
{
    (void)context;
    warning_count += level == FL_LOG_WARN && strstr(line, "lease") != NULL;
}

static uint32_t count_warnings(bool saves, uint32_t level)
{
    struct nodes nodes;
    warning_count = 0;
    nodes_init(&nodes, 3, 1);
    nodes.saves = saves;
    nodes.options.log = count_warning;
    for (uint32_t n = 0; n < 3; n++) {
        start(&nodes, n, LEASE);
        fl__level_limit(nodes.hosts[n].node, level);
    }
    settle(&nodes);
    nodes_end(&nodes);
    return warning_count;
}

TEST(test_each_node_without_snapshots_warns_once_and_a_healthy_one_never)
{
    assert_int_equal(count_warnings(true, 0), 0);
    assert_int_equal(count_warnings(true, FL__LEVEL_FIRST), 1);
    assert_int_equal(count_warnings(false, 0), 3);
}

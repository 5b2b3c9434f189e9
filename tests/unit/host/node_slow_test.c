/* node_slow_test.c - values that take many time-outs to send or to write: everybody goes on meanwhile, and
 * what stands still is still found out. */
#include "host/net/channel.h"
#include "host/net/frame.h"
#include "host/net/peer.h"
#include "host/node/host.h"
#include "host/peer_events.h"

#include <stdint.h>
#include <string.h>

#include "support/nodes.h"
#include "support/test.h"

#define LARGE 1000000u
#define RATE 100000u /* Bytes a second: ten seconds for a large value, ten election time-outs. */

/* Links, or disks, that carry so many bytes a second; 0: as fast as can be. */
static void set_rates(struct nodes *nodes, uint64_t link_rate, uint64_t disk_rate)
{
    fl__world_set(nodes->world, &(struct fl__world_settings){.file_time_us_min = 50,
                                                             .file_time_us_max = 2000,
                                                             .network_time_us_min = 50,
                                                             .network_time_us_max = 1000,
                                                             .pipe_size = 4096,
                                                             .link_rate = link_rate,
                                                             .disk_rate = disk_rate});
}

/* Three nodes that know each other, whoever leads; then all becomes slow. */
static uint32_t begin(struct nodes *nodes, uint64_t seed, uint64_t link_rate, uint64_t disk_rate)
{
    nodes_init(nodes, 3, seed);
    nodes->options.limits.part_size = 4096;
    if (disk_rate == 0)
        nodes->options.segment_size = 4 << 20; /* A large value waits for no file. */
    nodes_open_all(nodes);
    nodes_await_leader(nodes);
    assert_true(nodes_settle(nodes, 20 * NODES_SECOND));
    uint32_t leader = nodes_await_leader(nodes);
    set_rates(nodes, link_rate, disk_rate);
    return leader;
}

static struct nodes_ask *propose(struct nodes *nodes, uint32_t n, uint32_t size)
{
    nodes->command_size = size;
    return nodes_propose(nodes, n);
}

static void check_still_leads(struct nodes *nodes, uint32_t leader, fl_term term)
{
    for (uint32_t n = 0; n < 3; n++) {
        struct fl_node_status status = nodes_status(nodes, n);
        assert_int_equal(status.term, term);
        assert_int_equal(status.role == FL_LEADER, n == leader);
    }
}

TEST(test_a_value_that_takes_long_to_send_deposes_nobody)
{
    struct nodes nodes;
    for (uint32_t k = 0; k < 3; k++) {
        uint32_t leader = begin(&nodes, 810 + k, RATE, 0), from = (leader + k) % 3;
        fl_term term = nodes_status(&nodes, leader).term;
        struct nodes_ask *large = propose(&nodes, from, LARGE);
        nodes_run(&nodes, 5 * NODES_SECOND);
        assert_int_equal(large->answers, 0);
        struct nodes_ask *behind = propose(&nodes, from, 4);
        assert_true(nodes_settle(&nodes, 60 * NODES_SECOND));
        assert_int_equal(large->outcome, FL_OK);
        assert_int_equal(behind->outcome, FL_OK);
        check_still_leads(&nodes, leader, term);
        nodes_end(&nodes);
    }
}

/* The value is larger than a log file, and the small commands keep filling files while it waits. */
TEST(test_small_commands_of_another_node_do_not_starve_a_large_value)
{
    for (uint32_t k = 0; k < 2; k++) {
        struct nodes nodes;
        nodes_init(&nodes, 3, 815);
        nodes.options.segment_size = 32 << 10;
        nodes_open_all(&nodes);
        const uint32_t leader = nodes_await_leader(&nodes);
        assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
        fl__memory_slow_syncs(nodes.hosts[leader].io, NODES_SECOND / 10);
        const struct nodes_ask *large = NULL;
        for (uint32_t round = 0; round < 150; round++) {
            if (round == 10)
                large = propose(&nodes, (leader + k) % 3, LARGE);
            (void)propose(&nodes, (leader + 1 - k) % 3, 2000);
            nodes_run(&nodes, NODES_SECOND / 50);
        }
        assert_int_equal(large->answers, 1);
        assert_int_equal(large->outcome, FL_OK);
        assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
        nodes_end(&nodes);
    }
}

/* The leader's heartbeats go between the parts, and so do their answers, and what was committed before. */
TEST(test_reads_and_earlier_commands_do_not_wait_for_a_large_value)
{
    struct nodes nodes;
    uint32_t leader = begin(&nodes, 820, RATE, 0), other = (leader + 1) % 3;
    struct nodes_ask *before = propose(&nodes, other, 4);
    fl_index last = nodes_status(&nodes, leader).last;
    while (nodes_status(&nodes, leader).last == last) /* Then it is in the leader's log, and not committed. */
        nodes_run(&nodes, 20);
    struct nodes_ask *large = propose(&nodes, leader, LARGE);
    nodes_run(&nodes, NODES_SECOND / 2);
    assert_int_equal(before->outcome, FL_OK);
    assert_int_equal(before->answers, 1);
    for (uint32_t n = 0; n < 3; n++) {
        struct nodes_ask *read = nodes_read(&nodes, n);
        nodes_run(&nodes, NODES_SECOND / 2);
        assert_int_equal(read->answers, 1);
        assert_int_equal(read->outcome, FL_OK);
    }
    assert_int_equal(large->answers, 0);
    assert_true(nodes_settle(&nodes, 60 * NODES_SECOND));
    nodes_end(&nodes);
}

/* A follower commits by itself only what it has forwarded. It learns of other commits from heartbeats. */
TEST(test_followers_apply_what_was_committed_before_a_large_value)
{
    struct nodes nodes;
    const uint32_t leader = begin(&nodes, 825, RATE, 0);
    const fl_index index = nodes_status(&nodes, leader).last + 1;
    (void)propose(&nodes, leader, 4);
    while (nodes_status(&nodes, leader).last < index)
        nodes_run(&nodes, 20);
    const struct nodes_ask *large = propose(&nodes, leader, LARGE);
    nodes_run(&nodes, NODES_SECOND / 2);
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(nodes_status(&nodes, n).applied, index);
    assert_int_equal(large->answers, 0);
    assert_true(nodes_settle(&nodes, 60 * NODES_SECOND));
    nodes_end(&nodes);
}

TEST(test_a_value_that_takes_long_to_write_is_no_stalled_disk)
{
    struct nodes nodes;
    for (uint32_t k = 0; k < 3; k++) {
        uint32_t leader = begin(&nodes, 830 + k, 0, RATE);
        fl_term term = nodes_status(&nodes, leader).term;
        struct nodes_ask *large = propose(&nodes, (leader + k) % 3, LARGE);
        nodes_run(&nodes, 5 * NODES_SECOND);
        assert_int_equal(large->answers, 0);
        assert_true(nodes_settle(&nodes, 90 * NODES_SECOND));
        assert_int_equal(large->outcome, FL_OK);
        check_still_leads(&nodes, leader, term);
        nodes_end(&nodes);
    }
}

/* More than the cluster takes in many time-outs, all at once, through each node. */
TEST(test_what_waits_behind_others_that_move_does_not_expire)
{
    struct nodes nodes;
    for (uint32_t k = 0; k < 2; k++) {
        uint32_t leader = begin(&nodes, 840 + k, 10 * RATE, 10 * RATE);
        fl_term term = nodes_status(&nodes, leader).term;
        struct nodes_ask *asks[300];
        for (uint32_t at = 0; at < 300; at++)
            asks[at] = propose(&nodes, (leader + k) % 3, LARGE / 10);
        assert_true(nodes_settle(&nodes, 200 * NODES_SECOND));
        for (uint32_t at = 0; at < 300; at++)
            assert_int_equal(asks[at]->outcome, FL_OK);
        check_still_leads(&nodes, leader, term);
        nodes_end(&nodes);
    }
}

/* The time-out of one that stands still begins when it moved last. */
TEST(test_a_command_that_moves_no_more_expires)
{
    struct nodes nodes;
    for (uint32_t k = 0; k < 2; k++) {
        uint32_t leader = begin(&nodes, 850 + k, RATE, 0), from = (leader + k) % 3;
        struct nodes_ask *large = propose(&nodes, from, LARGE);
        nodes_run(&nodes, 5 * NODES_SECOND);
        for (uint32_t a = 0; a < 3; a++)
            for (uint32_t b = 0; b < 3; b++)
                if (a != b)
                    nodes_link(&nodes, a, b, false);
        nodes_run(&nodes, nodes.options.request_timeout_us / 2);
        assert_int_equal(large->answers, 0);
        nodes_run(&nodes, nodes.options.request_timeout_us / 2 + NODES_SECOND);
        assert_int_equal(large->outcome, FL_EUNKNOWN);
        for (uint32_t a = 0; a < 3; a++)
            for (uint32_t b = 0; b < 3; b++)
                nodes_link(&nodes, a, b, true);
        assert_true(nodes_settle(&nodes, 60 * NODES_SECOND));
        nodes_end(&nodes);
    }
}

/* A disk that answers nothing is told from one that is slow, in the midst of a value too. */
TEST(test_a_disk_that_stops_in_a_large_value_is_stalled)
{
    struct nodes nodes;
    uint32_t leader = begin(&nodes, 860, 0, RATE);
    fl_index last = nodes_status(&nodes, leader).last;
    struct nodes_ask *large = propose(&nodes, leader, LARGE);
    while (nodes_status(&nodes, leader).last == last) /* First a file is made that is large enough. */
        nodes_run(&nodes, NODES_SECOND / 10);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, leader).role, FL_LEADER);
    fl__memory_hang(nodes.hosts[leader].io, UINT64_MAX);
    nodes_run(&nodes, 2 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, leader).role, FL_LEADER); /* The others are not done yet, either. */
    nodes_run(&nodes, 30 * NODES_SECOND);
    assert_int_not_equal(nodes_status(&nodes, leader).role, FL_LEADER);
    fl__memory_hang(nodes.hosts[leader].io, 0);
    assert_true(nodes_settle(&nodes, 90 * NODES_SECOND));
    assert_int_equal(large->answers, 1);
    nodes_end(&nodes);
}

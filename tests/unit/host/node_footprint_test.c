/* node_footprint_test.c - a node's log files follow its data, and its cache drops what all members have. */
#include "host/node/host.h"
#include "log/records.h"
#include "support/nodes_on_disk.h"
#include "support/test.h"

#define KIB ((uint64_t)1 << 10)
#define MIB ((uint64_t)1 << 20)
#define FIRST_SIZE (64 * KIB) /* Of a log file, if the full size is at most 4 MiB. */

enum { COMMAND_SIZE = 4000 };

static uint32_t begin(struct nodes *nodes, uint32_t count, uint64_t segment_size)
{
    nodes_init(nodes, count, 7);
    nodes->options.segment_size = segment_size;
    nodes->options.cache_size = 4 * MIB;
    nodes->command_size = COMMAND_SIZE;
    nodes_open_all(nodes);
    return nodes_await_leader(nodes);
}

static void write_some(struct nodes *nodes, uint32_t count)
{
    const uint32_t leader = nodes_await_leader(nodes);
    for (uint32_t k = 0; k < count; k++) {
        const struct nodes_ask *ask = nodes_propose(nodes, leader);
        while (ask->answers == 0)
            nodes_run(nodes, 5000);
        assert_int_equal(ask->outcome, FL_OK);
    }
    nodes_run(nodes, NODES_SECOND);
}

static struct fl__wal *log_of(const struct nodes *nodes, uint32_t n)
{
    return nodes->hosts[n].node->wal;
}

static uint64_t cached(const struct nodes *nodes, uint32_t n)
{
    return fl__cache_size(nodes->hosts[n].node->cache);
}

static void restart(struct nodes *nodes, uint32_t n)
{
    nodes_close(nodes, n);
    assert_int_equal(nodes_open(nodes, n), FL_OK);
}

TEST(test_a_small_log_stays_small_with_restarts_and_snapshots)
{
    struct nodes nodes;
    struct fl_node_options usual;
    fl_node_options_init(&usual);
    begin(&nodes, 1, usual.segment_size);
    for (int round = 0; round < 8; round++) {
        write_some(&nodes, 2);
        assert_in_range(fl__disk_used(nodes.hosts[0].disk), 2 * MIB, round < 4 ? 3 * MIB : 5 * MIB);
        if (round >= 3)
            nodes_snapshot(&nodes);
        restart(&nodes, 0);
    }
    write_some(&nodes, 1);
    nodes_end(&nodes);
}

/* Each change of the file stalls the log for some syncs. The first two files exist already. */
TEST(test_files_grow_at_once_if_syncs_are_slow_or_writes_are_large)
{
    for (int is_slow = 0; is_slow < 2; is_slow++) {
        struct nodes nodes;
        begin(&nodes, 1, 4 * MIB);
        nodes_run(&nodes, 10 * NODES_SECOND);
        fl__memory_slow_syncs(nodes.hosts[0].io, is_slow ? NODES_SECOND : 0);
        nodes.command_size = is_slow ? COMMAND_SIZE : 200 * KIB;
        write_some(&nodes, is_slow ? 1 : 8);
        assert_true(fl__wal_written(log_of(&nodes, 0)) < 2 * MIB);
        assert_in_range(fl__wal_next_size(log_of(&nodes, 0)), 3 * MIB, 4 * MIB);
        fl__memory_slow_syncs(nodes.hosts[0].io, 0);
        nodes_end(&nodes);
    }
}

TEST(test_files_grow_with_the_log_up_to_their_full_size)
{
    struct nodes nodes;
    begin(&nodes, 1, MIB);
    for (int round = 0; round < 40; round++) {
        write_some(&nodes, 10);
        const struct fl__wal *wal = log_of(&nodes, 0);
        assert_true(fl__wal_size(wal) <= fl__wal_written(wal) * 27 / 10 + 2 * FIRST_SIZE);
    }
    assert_in_range(log_of(&nodes, 0)->layout.segment_count, 6, 8);
    assert_int_equal(fl__prepare_ready(&log_of(&nodes, 0)->preparer)->size, MIB);
    nodes_end(&nodes);
}

/* Otherwise a busy node with frequent snapshots would fill each of its files with zeros. */
TEST(test_files_below_the_full_size_are_reused)
{
    struct nodes nodes;
    begin(&nodes, 1, 4 * MIB);
    for (int round = 0; round < 12; round++) {
        write_some(&nodes, 10);
        if (round >= 8)
            assert_true(log_of(&nodes, 0)->preparer.is_used_again);
        nodes_snapshot(&nodes);
    }
    assert_in_range(fl__wal_size(log_of(&nodes, 0)), 2 * FIRST_SIZE, MIB);
    nodes_end(&nodes);
}

TEST(test_files_shrink_after_a_compaction)
{
    struct nodes nodes;
    begin(&nodes, 1, MIB);
    write_some(&nodes, 300);
    assert_true(fl__wal_size(log_of(&nodes, 0)) > 2 * MIB);
    for (int round = 0; round < 8; round++) {
        nodes_snapshot(&nodes);
        write_some(&nodes, 1);
    }
    assert_in_range(fl__wal_size(log_of(&nodes, 0)), 2 * FIRST_SIZE, MIB);
    nodes_end(&nodes);
}

/* Such a log fills each file to its end, so its files stay large however short its tail is. */
TEST(test_the_large_files_of_an_on_disk_state_with_a_short_tail_are_reused)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 1, 7);
    nodes->options.segment_size = 512 * KIB;
    nodes->command_size = COMMAND_SIZE;
    cluster.tail_size = 8 * KIB;
    nodes_open_all(nodes);
    cluster.hosts[0].sync_lags = true;
    write_some(nodes, 350);
    cluster.hosts[0].sync_lags = false;
    for (int round = 0; round < 130; round++)
        write_some(nodes, 4);
    assert_true(log_of(nodes, 0)->preparer.is_used_again);
    disk_end(&cluster);
}

/* A new file would be larger than the prepared one, because the log has grown since. */
TEST(test_the_prepared_file_survives_a_restart_on_a_full_disk)
{
    struct nodes nodes;
    begin(&nodes, 1, MIB);
    write_some(&nodes, 12);
    fl__disk_set_capacity(nodes.hosts[0].disk, fl__disk_used(nodes.hosts[0].disk));
    for (int round = 0; round < 2; round++) {
        restart(&nodes, 0);
        write_some(&nodes, 1);
        assert_false(fl__wal_lacks_space(log_of(&nodes, 0)));
    }
    nodes_end(&nodes);
}

TEST(test_a_follower_on_a_full_disk_splits_a_batch_that_exceeds_its_next_file)
{
    struct nodes nodes;
    const uint32_t follower = (begin(&nodes, 3, MIB) + 1) % 3;
    write_some(&nodes, 1);
    nodes_close(&nodes, follower);
    fl__disk_set_capacity(nodes.hosts[follower].disk, fl__disk_used(nodes.hosts[follower].disk));
    write_some(&nodes, 100);
    nodes.wants_entries = true;
    assert_int_equal(nodes_open(&nodes, follower), FL_OK);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_int_equal(log_of(&nodes, follower)->layout.segment_count, 2);
    fl__disk_set_capacity(nodes.hosts[follower].disk, 100 * MIB);
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    nodes_end(&nodes);
}

/* The leader wrote the entries one by one, and the follower receives them at once. */
TEST(test_a_follower_on_a_full_disk_stores_all_that_fits_into_the_same_files_of_the_leader)
{
    struct nodes nodes;
    const uint32_t leader = begin(&nodes, 3, MIB), follower = (leader + 1) % 3;
    write_some(&nodes, 1);
    nodes_close(&nodes, follower);
    fl__disk_set_capacity(nodes.hosts[follower].disk, fl__disk_used(nodes.hosts[follower].disk));
    write_some(&nodes, 26);
    assert_int_equal(log_of(&nodes, leader)->layout.segment_count, 2);
    assert_int_equal(nodes_open(&nodes, follower), FL_OK);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, follower).durable, nodes_status(&nodes, leader).last);
    nodes_end(&nodes);
}

TEST(test_a_disk_that_is_smaller_than_a_full_file_does_not_stop_the_cluster)
{
    struct nodes nodes;
    begin(&nodes, 3, 4 * MIB);
    for (uint32_t n = 0; n < 3; n++)
        fl__disk_set_capacity(nodes.hosts[n].disk, MIB);
    for (int k = 0; k < 600; k++) {
        (void)nodes_propose(&nodes, 0);
        nodes_run(&nodes, NODES_SECOND / 20);
    }
    nodes_must_settle(&nodes, 70 * NODES_SECOND);
    assert_true(nodes.told_count * (uint64_t)COMMAND_SIZE > MIB);
    nodes_end(&nodes);
}

TEST(test_the_cache_keeps_only_entries_that_a_member_may_lack)
{
    struct nodes nodes;
    const uint32_t leader = begin(&nodes, 3, MIB), absent = (leader + 1) % 3, other = (leader + 2) % 3;
    for (int round = 0; round < 2; round++) {
        write_some(&nodes, 20);
        for (uint32_t n = 0; n < 3; n++)
            assert_in_range(cached(&nodes, n), COMMAND_SIZE, 16 * KIB);
        nodes_close(&nodes, absent);
        write_some(&nodes, 20);
        assert_true(cached(&nodes, leader) > (uint64_t)20 * COMMAND_SIZE);
        assert_true(cached(&nodes, other) > (uint64_t)20 * COMMAND_SIZE);
        assert_int_equal(nodes_open(&nodes, absent), FL_OK);
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
    }
    nodes_end(&nodes);
}

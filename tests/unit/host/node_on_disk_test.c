/* node_on_disk_test.c - a state that is its own snapshot: compaction, and transfers between members. */
#include <stdio.h>
#include <string.h>

#include "host/net/view_frames.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/on_disk/on_disk.h"
#include "host/on_disk/view_send.h"
#include "log/log.h"
#include "support/nodes_on_disk.h"
#include "support/test.h"

#define LARGE (1u << 20) /* Bytes of a view. */
#define SLOW_RATE 200000 /* Bytes a second, so that such a view takes five seconds. */

/* Returns a follower that is closed, and that lacks entries which no log has any more. */
static uint32_t begin_with_straggler(struct disk_nodes *cluster, uint64_t seed, uint64_t rate)
{
    disk_init(cluster, 3, seed);
    cluster->nodes.padding = LARGE;
    cluster->nodes.options.catch_up_rate = rate;
    cluster->nodes.options.limits.part_size = 4096; /* A window of 256 KiB. */
    nodes_open_all(&cluster->nodes);
    disk_write(cluster, 10);
    const uint32_t straggler = (nodes_await_leader(&cluster->nodes) + 1) % 3;
    nodes_close(&cluster->nodes, straggler);
    disk_write_past(cluster);
    return straggler;
}

static uint32_t count_views(const struct disk_nodes *cluster)
{
    return cluster->hosts[0].views_opened + cluster->hosts[1].views_opened + cluster->hosts[2].views_opened;
}

static void expect_caught_up(struct disk_nodes *cluster, uint32_t n)
{
    nodes_run(&cluster->nodes, 20 * NODES_SECOND);
    disk_write(cluster, 1);
    assert_false(nodes_status(&cluster->nodes, n).damaged);
    assert_int_equal(cluster->nodes.hosts[n].count, cluster->nodes.told_count);
}

/* --------------------------------------------------------------------------------------------- compaction */

TEST(test_the_log_stays_short_without_any_copy)
{
    struct disk_nodes cluster;
    disk_init(&cluster, 3, 1);
    nodes_open_all(&cluster.nodes);
    for (int k = 0; k < 100; k++) { /* 2 MB, in files of 64 KiB. */
        disk_write(&cluster, 20);
        nodes_run(&cluster.nodes, NODES_SECOND / 10);
        for (uint32_t n = 0; n < 3; n++)
            assert_in_range(fl__disk_used(cluster.nodes.hosts[n].disk), 0, 6 * 65536);
    }
    assert_int_equal(nodes_status(&cluster.nodes, 0).snapshots_size, 0);
    for (uint32_t n = 0; n < 3; n++)
        nodes_crash(&cluster.nodes, n, FL__SURVIVES_NONE, 0);
    nodes_open_all(&cluster.nodes);
    expect_caught_up(&cluster, 0);
    assert_int_equal(count_views(&cluster), 0);
    disk_end(&cluster);
}

TEST(test_the_log_keeps_what_the_state_has_not_synced)
{
    static const int results[] = {FL_EBUSY, FL_ENOSPC, FL_ENOMEM, FL_EIO};
    for (size_t k = 0; k < sizeof results / sizeof *results; k++) {
        struct disk_nodes cluster;
        disk_init(&cluster, 1, 2);
        cluster.has_rewrite = results[k] == FL_EIO;
        nodes_open_all(&cluster.nodes);
        disk_write_past(&cluster);
        cluster.hosts[0].sync_result = results[k];
        for (int round = 0; round < 20; round++) {
            disk_write(&cluster, 20);
            nodes_run(&cluster.nodes, NODES_SECOND / 2);
        }
        assert_int_equal(nodes_told(&cluster.nodes, 0, FL_NODE_SNAPSHOT_FAILED) > 0, results[k] != FL_EBUSY);
        nodes_crash(&cluster.nodes, 0, FL__SURVIVES_NONE, 0);
        disk_put_back(&cluster, 0, &cluster.hosts[0].synced);
        cluster.hosts[0].sync_result = FL_OK;
        nodes_open_all(&cluster.nodes);
        expect_caught_up(&cluster, 0);
        disk_write_past(&cluster);
        disk_end(&cluster);
    }
}

TEST(test_a_sync_counts_while_a_batch_is_open)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 1, 2);
    cluster.hosts[0].sync_result = FL_EBUSY;
    nodes_open_all(nodes);
    disk_write(&cluster, 50);
    cluster.hosts[0].keeps_batches = true;
    (void)nodes_propose(nodes, 0);
    nodes_run(nodes, NODES_SECOND);
    cluster.hosts[0].sync_result = FL_OK;
    nodes_run(nodes, NODES_SECOND);
    assert_int_equal(nodes_status(nodes, 0).snapshot, nodes_status(nodes, 0).applied);
    disk_end_batch(&cluster, 0);
    disk_end(&cluster);
}

TEST(test_no_head_is_saved_while_a_member_knows_no_snapshots)
{
    struct disk_nodes cluster;
    disk_init(&cluster, 2, 2);
    assert_int_equal(nodes_open(&cluster.nodes, 0), FL_OK);
    fl__level_limit(cluster.nodes.hosts[0].node, FL__LEVEL_FIRST);
    nodes_open_all(&cluster.nodes);
    disk_write(&cluster, 100);
    nodes_run(&cluster.nodes, NODES_SECOND);
    assert_int_equal(nodes_status(&cluster.nodes, 1).snapshot, 0);
    disk_end(&cluster);
}

TEST(test_a_follower_within_the_tail_needs_no_transfer)
{
    struct disk_nodes cluster;
    disk_init(&cluster, 3, 3);
    cluster.tail_size = 500000;
    nodes_open_all(&cluster.nodes);
    disk_write_past(&cluster);
    for (int round = 0; round < 3; round++) {
        const uint32_t follower = (nodes_await_leader(&cluster.nodes) + 1) % 3;
        nodes_close(&cluster.nodes, follower);
        for (int k = 0; k < 20; k++) {
            disk_write(&cluster, 20);
            nodes_run(&cluster.nodes, NODES_SECOND / 10);
        }
        nodes_open_all(&cluster.nodes);
        expect_caught_up(&cluster, follower);
    }
    assert_int_equal(count_views(&cluster), 0);
    disk_end(&cluster);
}

/* ---------------------------------------------------------------------------------------------- transfers */

TEST(test_one_transfer_outlasts_writes_broken_connections_and_an_election)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    const uint32_t late = begin_with_straggler(&cluster, 4, SLOW_RATE), source = nodes_await_leader(nodes);
    nodes_open_all(nodes);
    for (int k = 0; k < 80; k++) {
        for (int command = 0; command < 20; command++)
            (void)nodes_propose(nodes, source);
        nodes_run(nodes, NODES_SECOND / 10);
        if (k == 10 || k == 30)
            nodes_reset(nodes, source, late);
        if (k == 20) {
            assert_int_equal(nodes_status(nodes, late).jobs[0].kind, FL_JOB_GET);
            assert_int_equal(nodes_status(nodes, source).jobs[0].kind, FL_JOB_GIVE);
            assert_int_equal(fl_node_transfer(nodes->hosts[source].node, NULL), FL_OK);
        }
    }
    assert_int_not_equal(nodes_await_leader(nodes), source);
    expect_caught_up(&cluster, late);
    assert_int_equal(count_views(&cluster), 1);
    assert_in_range(nodes_status(nodes, late).snapshot_received, LARGE, LARGE + 20000);
    disk_write_past(&cluster); /* Compactions go on afterwards. */
    disk_end(&cluster);
}

TEST(test_a_transfer_begins_again_with_another_member_if_its_source_dies)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 5, SLOW_RATE),
                   source = nodes_await_leader(&cluster.nodes);
    cluster.nodes.options.election_timeout_us = NODES_SECOND / 2;
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 3 * NODES_SECOND);
    nodes_kill(&cluster.nodes, source);
    for (int k = 0; k < 1000 && cluster.hosts[late].discards == 0; k++)
        nodes_run(&cluster.nodes, NODES_SECOND / 20);
    assert_int_equal(count_views(&cluster), 1);
    nodes_run(&cluster.nodes, 3 * NODES_SECOND / 4); /* The pause is one election time-out. */
    assert_int_equal(count_views(&cluster), 2);
    expect_caught_up(&cluster, late);
    assert_true(cluster.hosts[late].discards == 1 && cluster.hosts[late].installs == 1);
    disk_end(&cluster);
}

TEST(test_a_transfer_outlasts_a_partition_of_several_election_time_outs)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    const uint32_t late = begin_with_straggler(&cluster, 5, SLOW_RATE), source = nodes_await_leader(nodes);
    nodes_open_all(nodes);
    nodes_run(nodes, 2 * NODES_SECOND);
    assert_int_equal(nodes_status(nodes, source).jobs[1].kind, 0);
    nodes_reset(nodes, source, late);
    for (int is_up = 0; is_up < 2; is_up++) {
        nodes_link(nodes, source, late, is_up);
        nodes_link(nodes, late, source, is_up);
        nodes_run(nodes, 5 * NODES_SECOND);
    }
    expect_caught_up(&cluster, late);
    assert_int_equal(count_views(&cluster), 1);
    disk_end(&cluster);
}

TEST(test_a_transfer_with_a_rate_limit_flows_steadily)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 5, SLOW_RATE);
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 2 * NODES_SECOND);
    for (int k = 0; k < 30; k++) { /* A part is due every 20 ms. */
        const size_t before = cluster.hosts[late].copy_size;
        nodes_run(&cluster.nodes, 30000);
        assert_true(cluster.hosts[late].copy_size > before);
    }
    disk_end(&cluster);
}

TEST(test_a_busy_view_is_read_again_each_millisecond)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 5, 0);
    cluster.hosts[nodes_await_leader(&cluster.nodes)].busy_reads = 2000;
    nodes_open_all(&cluster.nodes);
    for (uint32_t installs = 0; installs < 2; installs++) {
        nodes_run(&cluster.nodes, 2 * NODES_SECOND);
        assert_int_equal(cluster.hosts[late].installs, installs);
    }
    disk_end(&cluster);
}

static void deliver(struct nodes *nodes, uint32_t from, uint32_t to, struct fl__buffer *bytes)
{
    struct fl_node *node = nodes->hosts[to].node;
    struct fl__slot *slot = fl__transport_slot(&node->transport, nodes->hosts[from].node->status.id);
    struct fl__frame frame;
    assert_int_equal(fl__frame_open(bytes->data, bytes->size, &frame), FL_OK);
    assert_int_equal(fl__on_disk_take(node, slot, &frame), FL_OK);
    fl__buffer_release(bytes);
}

TEST(test_a_view_is_closed_if_its_receiver_acknowledges_bytes_that_were_never_read)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 5, 0), source = nodes_await_leader(&cluster.nodes);
    for (uint64_t offset = 0; offset <= LARGE; offset += LARGE) {
        struct fl__buffer bytes = {0};
        fl__view_frame_put_ask(
            &bytes, &(struct fl__view_ask){.transfer = 7, .least = 1, .offset = offset, .limit = offset + 1});
        deliver(&cluster.nodes, 3 - late - source, source, &bytes);
        assert_int_equal(cluster.hosts[source].views_open, 0);
        nodes_run(&cluster.nodes, NODES_SECOND);
        assert_int_equal(cluster.hosts[source].views_open, offset == 0);
    }
    disk_end(&cluster);
}

TEST(test_a_member_that_starts_with_a_copy_gets_only_the_head)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 6, 0);
    disk_copy(&cluster, nodes_await_leader(&cluster.nodes), late);
    disk_write(&cluster, 25); /* Less than the tail. */
    nodes_open_all(&cluster.nodes);
    expect_caught_up(&cluster, late);
    assert_int_equal(count_views(&cluster), 0);
    assert_int_equal(nodes_status(&cluster.nodes, late).snapshots_installed, 1);
    disk_end(&cluster);
}

TEST(test_a_copy_that_ends_exactly_at_a_head_is_enough)
{
    for (int head = 0; head < 2; head++) {
        struct disk_nodes cluster;
        const uint32_t late = begin_with_straggler(&cluster, 6, 0),
                       leader = nodes_await_leader(&cluster.nodes);
        for (int k = 0; k < 2; k++) {
            nodes_snapshot(&cluster.nodes);
            if (k == head)
                disk_copy(&cluster, leader, late);
        }
        nodes_open_all(&cluster.nodes);
        expect_caught_up(&cluster, late);
        disk_end(&cluster);
    }
}

/* The receiver has acknowledged nothing, so its source opens a new view for the same transfer. */
TEST(test_the_bytes_of_two_views_are_not_mixed)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 5, 0), source = nodes_await_leader(&cluster.nodes);
    cluster.hosts[late].receive_result = FL_EBUSY;
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 2 * NODES_SECOND);
    (void)nodes_propose(&cluster.nodes, source);
    nodes_run(&cluster.nodes, NODES_SECOND);
    fl__view_send_end(cluster.nodes.hosts[source].node);
    nodes_run(&cluster.nodes, NODES_SECOND / 2);
    assert_int_equal(cluster.hosts[source].views_opened, 2);
    cluster.hosts[late].receive_result = FL_OK;
    expect_caught_up(&cluster, late);
    assert_int_equal(cluster.hosts[late].discards, 1);
    disk_end(&cluster);
}

TEST(test_a_power_failure_after_the_install_costs_no_second_transfer)
{
    for (uint64_t call = 1; call <= 25; call++) {
        struct disk_nodes cluster;
        const uint32_t late = begin_with_straggler(&cluster, 7, 0);
        nodes_open_all(&cluster.nodes);
        for (int k = 0; cluster.hosts[late].installs == 0; k++) {
            assert_true(k < 100000);
            nodes_run(&cluster.nodes, 100);
        }
        struct fl_io *io = cluster.nodes.hosts[late].io;
        fl__memory_crash_at(io, fl__memory_calls(io) + call);
        nodes_run(&cluster.nodes, NODES_SECOND);
        nodes_crash(&cluster.nodes, late, FL__SURVIVES_SOME, call);
        nodes_open_all(&cluster.nodes);
        expect_caught_up(&cluster, late);
        assert_int_equal(count_views(&cluster), 1);
        disk_end(&cluster);
    }
}

TEST(test_the_log_is_not_replaced_before_the_state_is_durable)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 8, 0);
    disk_copy(&cluster, nodes_await_leader(&cluster.nodes), late);
    cluster.hosts[late].sync_result = FL_EBUSY;
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_status(&cluster.nodes, late).snapshots_installed, 0);
    cluster.hosts[late].sync_result = FL_OK;
    expect_caught_up(&cluster, late);
    disk_end(&cluster);
}

TEST(test_a_sync_of_an_older_position_does_not_replace_the_log)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 8, 0);
    const struct disk_mark older = disk_mark_of(&cluster, late);
    disk_copy(&cluster, nodes_await_leader(&cluster.nodes), late);
    cluster.hosts[late].synced = older;
    cluster.hosts[late].sync_lags = true;
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_status(&cluster.nodes, late).snapshots_installed, 0);
    cluster.hosts[late].sync_lags = false;
    expect_caught_up(&cluster, late);
    disk_end(&cluster);
}

TEST(test_a_view_is_closed_when_its_receiver_stalls_or_is_gone)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 9, 0), source = nodes_await_leader(&cluster.nodes);
    cluster.hosts[late].receive_result = FL_EBUSY;
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 25 * NODES_SECOND);
    assert_int_equal(cluster.hosts[source].views_open, 1);
    nodes_run(&cluster.nodes, 10 * NODES_SECOND);
    assert_int_equal(cluster.hosts[source].views_open, 0);
    assert_int_equal(cluster.hosts[3 - late - source].views_open, 1);
    nodes_kill(&cluster.nodes, late);
    nodes_run(&cluster.nodes, 11 * NODES_SECOND);
    assert_int_equal(cluster.hosts[3 - late - source].views_open, 0);
    disk_end(&cluster);
}

TEST(test_a_copy_that_cannot_be_written_or_installed_is_tried_again)
{
    struct disk_nodes cluster;
    const uint32_t late = begin_with_straggler(&cluster, 10, 0);
    struct disk_host *disk = &cluster.hosts[late];
    disk->receive_result = FL_ENOSPC;
    disk->install_result = FL_EIO;
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 3 * NODES_SECOND);
    assert_int_equal(disk->discards, 1);
    disk->receive_result = FL_OK;
    nodes_run(&cluster.nodes, 4 * NODES_SECOND);
    assert_int_equal(disk->discards, 2);
    assert_int_equal(nodes_told(&cluster.nodes, late, FL_NODE_SNAPSHOT_FAILED), 2);
    disk->install_result = FL_OK;
    expect_caught_up(&cluster, late);
    disk_end(&cluster);
}

/* ------------------------------------------------------------------------------- lost and damaged things */

TEST(test_a_member_whose_state_is_lost_votes_and_gets_another)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 11);
    nodes_open_all(nodes);
    disk_write_past(&cluster);
    disk_write_past(&cluster);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(nodes, n);
    disk_put_back(&cluster, 0, NULL);
    assert_int_equal(nodes_open(nodes, 0), FL_OK);
    nodes_run(nodes, 3 * NODES_SECOND);
    assert_non_null(strstr(nodes_status(nodes, 0).damage, "no connected member has a usable state"));
    assert_int_equal(nodes_read(nodes, 0)->outcome, FL_EUNAVAILABLE);
    cluster.hosts[0].receive_result = FL_EBUSY;
    assert_int_equal(nodes_open(nodes, 1), FL_OK);
    nodes_run(nodes, 5 * NODES_SECOND);
    disk_write(&cluster, 5); /* With its vote and its log. */
    assert_non_null(strstr(nodes_status(nodes, 0).damage, "gets another member's state"));
    cluster.hosts[0].receive_result = FL_OK;
    expect_caught_up(&cluster, 0);
    disk_end(&cluster);
}

static void note_head(void *context, const char *path)
{
    char(*heads)[64] = context;
    if (strstr(path, "snapshot-"))
        snprintf(heads[heads[0][0] != '\0'], sizeof *heads, "%s", path);
}

TEST(test_a_member_whose_heads_are_lost_gets_another_members)
{
    struct disk_nodes cluster;
    char heads[2][64] = {{0}};
    disk_init(&cluster, 3, 12);
    nodes_open_all(&cluster.nodes);
    disk_write_past(&cluster);
    disk_write_past(&cluster);
    nodes_close(&cluster.nodes, 2);
    fl__disk_each(cluster.nodes.hosts[2].disk, note_head, heads);
    for (int k = 0; k < 2; k++)
        fl__disk_lose(cluster.nodes.hosts[2].disk, heads[k]);
    nodes_open_all(&cluster.nodes);
    assert_true(nodes_status(&cluster.nodes, 2).damaged);
    expect_caught_up(&cluster, 2);
    disk_write_past(&cluster);
    disk_end(&cluster);
}

TEST(test_checksums_show_a_diverged_member_and_a_resync_repairs_it)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 13);
    nodes_open_all(nodes);
    disk_write(&cluster, 10);
    const uint32_t leader = nodes_await_leader(nodes), wrong = (leader + 1) % 3;
    nodes_snapshot(nodes);
    assert_int_equal(nodes_told(nodes, leader, FL_NODE_DIVERGED), 0);
    cluster.hosts[wrong].skew = 1;
    nodes_snapshot(nodes);
    assert_int_equal(nodes_told(nodes, leader, FL_NODE_DIVERGED), 1);
    assert_int_equal(nodes_told(nodes, wrong, FL_NODE_DIVERGED), 2);
    assert_int_equal(fl_node_resync(nodes->hosts[wrong].node), FL_OK);
    expect_caught_up(&cluster, wrong);
    assert_int_equal(cluster.hosts[leader].views_opened, 1);
    nodes_snapshot(nodes);
    assert_int_equal(nodes_status(nodes, leader).peers[wrong].diverged, 0);
    disk_end(&cluster);
}

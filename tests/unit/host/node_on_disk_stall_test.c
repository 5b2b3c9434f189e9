/* node_on_disk_stall_test.c - a node with a state on disk recovers by itself once a fault has ended. */
#include <stdio.h>
#include <string.h>

#include "host/node/host.h"
#include "log/log.h"
#include "support/harm_nodes.h"
#include "support/nodes_on_disk.h"
#include "support/test.h"

static void write_without_waiting(struct nodes *nodes, uint32_t n, uint32_t rounds)
{
    for (uint32_t round = 0; round < rounds; round++) {
        for (int k = 0; k < 20; k++)
            (void)nodes_propose(nodes, n);
        nodes_run(nodes, NODES_SECOND / 10);
    }
}

static int try_write(struct nodes *nodes, uint32_t n)
{
    const struct nodes_ask *ask = nodes_propose(nodes, n);
    nodes_run(nodes, 20 * NODES_SECOND);
    assert_int_equal(ask->answers, 1);
    return ask->outcome;
}

static void fail_snapshot_files(struct nodes *nodes, uint32_t n, uint32_t count)
{
    fl__memory_fail(nodes->hosts[n].io,
                    &(struct fl__memory_failure){
                        .call = FL__CALL_OPEN, .path = "snapshot-", .count = count, .error = FL_ENOSPC});
}

/* --------------------------------------------------------------------------------------------- a full log */

enum fault { SYNC_STALLS, HEAD_FAILS, FILE_FAILS };

static void fill_the_log_during(enum fault fault)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 1, 7);
    nodes->saves = fault == FILE_FAILS;
    nodes->options.log_size_max = 1 << 20;
    nodes_open_all(nodes);
    disk_write_past(&cluster);
    cluster.hosts[0].sync_result = fault == SYNC_STALLS ? FL_EBUSY : FL_OK;
    fail_snapshot_files(nodes, 0, fault == SYNC_STALLS ? 0 : 100000);
    write_without_waiting(nodes, 0, 80);
    assert_int_equal(try_write(nodes, 0), FL_ELOGFULL);
    cluster.hosts[0].sync_result = FL_OK;
    fail_snapshot_files(nodes, 0, 0);
    nodes_run(nodes, 30 * NODES_SECOND);
    assert_int_equal(try_write(nodes, 0), FL_OK);
    disk_end(&cluster);
}

TEST(test_a_full_log_is_compacted_when_the_state_can_be_synced_again)
{
    fill_the_log_during(SYNC_STALLS);
}

TEST(test_a_full_log_is_compacted_when_a_head_can_be_written_again)
{
    fill_the_log_during(HEAD_FAILS);
}

TEST(test_a_full_log_is_compacted_when_a_snapshot_file_can_be_written_again)
{
    fill_the_log_during(FILE_FAILS);
}

TEST(test_a_full_log_gets_its_second_snapshot_without_a_pause)
{
    struct nodes nodes;
    nodes_init(&nodes, 1, 7);
    nodes.saves = true;
    nodes.options.log_size_max = 1 << 20;
    nodes.command_size = 2000;
    nodes_open_all(&nodes);
    nodes_await_leader(&nodes);
    fail_snapshot_files(&nodes, 0, 100000);
    write_without_waiting(&nodes, 0, 80);
    assert_int_equal(try_write(&nodes, 0), FL_ELOGFULL);
    fail_snapshot_files(&nodes, 0, 0);
    assert_int_equal(fl_node_snapshot(nodes.hosts[0].node), FL_OK);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(try_write(&nodes, 0), FL_OK);
    nodes_end(&nodes);
}

TEST(test_commands_that_never_fit_do_not_cause_a_snapshot_each)
{
    struct nodes nodes;
    nodes_init(&nodes, 1, 7);
    nodes.saves = true;
    nodes.options.log_size_max = 1 << 20;
    nodes_open_all(&nodes);
    nodes_await_leader(&nodes);
    for (uint32_t k = 0; k < 20; k++) {
        nodes.command_size = k % 2 ? 1 << 20 : 100;
        const struct nodes_ask *ask = nodes_propose(&nodes, 0);
        nodes_run(&nodes, NODES_SECOND / 4);
        assert_int_equal(ask->outcome, k % 2 ? FL_ELOGFULL : FL_OK);
    }
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_SNAPSHOT), 1);
    nodes_end(&nodes);
}

TEST(test_a_follower_whose_disk_has_filled_catches_up_when_space_is_freed)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 7);
    nodes_open_all(nodes);
    disk_write_past(&cluster);
    const uint32_t leader = nodes_await_leader(nodes), follower = (leader + 1) % 3;
    cluster.hosts[follower].sync_result = FL_EBUSY;
    fl__disk_set_capacity(nodes->hosts[follower].disk, 700000);
    write_without_waiting(nodes, leader, 200);
    assert_true(nodes_status(nodes, follower).applied < nodes_status(nodes, leader).applied);
    cluster.hosts[follower].sync_result = FL_OK;
    fl__disk_set_capacity(nodes->hosts[follower].disk, UINT64_MAX);
    nodes_run(nodes, 120 * NODES_SECOND);
    assert_int_equal(try_write(nodes, follower), FL_OK);
    disk_end(&cluster);
}

TEST(test_a_follower_tries_a_failed_head_again_without_further_entries)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 7);
    nodes_open_all(nodes);
    disk_write(&cluster, 5);
    const uint32_t leader = nodes_await_leader(nodes), follower = (leader + 1) % 3;
    fail_snapshot_files(nodes, follower, 1);
    assert_int_equal(fl_node_snapshot(nodes->hosts[leader].node), FL_OK);
    nodes_run(nodes, 10 * NODES_SECOND);
    assert_int_equal(nodes_told(nodes, follower, FL_NODE_SNAPSHOT_FAILED), 1);
    assert_int_equal(nodes_status(nodes, follower).snapshot, nodes_status(nodes, leader).snapshot);
    disk_end(&cluster);
}

/* ---------------------------------------------------------------------------------------------- transfers */

/* The leader drops its log up to the newer head, because an entry between the two heads is damaged. */
TEST(test_a_head_below_the_beginning_of_the_log_is_not_offered)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    struct fl__snapshot_id heads[2];
    disk_init(&cluster, 3, 1);
    nodes_open_all(nodes);
    disk_write(&cluster, 10);
    const uint32_t leader = nodes_await_leader(nodes), straggler = (leader + 1) % 3;
    nodes_close(nodes, straggler);
    for (int k = 0; k < 3; k++)
        disk_write_past(&cluster);
    nodes_run(nodes, 2 * NODES_SECOND);
    fl__wal_snapshots(nodes->hosts[leader].node->wal, heads);
    nodes_damage(nodes, leader, heads[1].index + 3);
    assert_int_equal(nodes_open(nodes, straggler), FL_OK);
    nodes_run(nodes, 60 * NODES_SECOND);
    assert_int_equal(try_write(nodes, straggler), FL_OK);
    disk_end(&cluster);
}

TEST(test_a_view_of_another_clusters_state_is_not_installed)
{
    struct disk_nodes other, cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&other, 1, 2);
    other.nodes.cluster_id[0]++;
    nodes_open_all(&other.nodes);
    disk_write(&other, 50);
    const struct fl_position foreign = other.hosts[0].position;
    disk_end(&other);
    disk_init(&cluster, 3, 2);
    nodes_open_all(nodes);
    disk_write(&cluster, 10);
    const uint32_t leader = nodes_await_leader(nodes), follower = (leader + 1) % 3;
    assert_int_equal(fl_node_resync(nodes->hosts[follower].node), FL_OK);
    cluster.hosts[leader].view_position = &foreign;
    nodes_run(nodes, 20 * NODES_SECOND);
    assert_true(cluster.hosts[leader].views_opened > 0);
    assert_int_equal(cluster.hosts[follower].installs, 0);
    assert_int_equal(try_write(nodes, follower), FL_OK);
    disk_end(&cluster);
}

static void on_changed(void *context, const struct fl_change_outcome *outcome)
{
    *(struct fl_change_outcome *)context = *outcome;
}

TEST(test_the_member_that_may_have_the_only_state_is_removed_only_by_force)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    struct fl_change_outcome outcome = {0};
    struct fl_node_change change = {.what = FL_CHANGE_REMOVE, .name = "n2"};
    disk_init(&cluster, 3, 4);
    nodes_open_all(nodes);
    disk_write_past(&cluster);
    disk_write_past(&cluster);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(nodes, n);
    for (uint32_t n = 0; n < 2; n++) {
        disk_put_back(&cluster, n, NULL);
        assert_int_equal(nodes_open(nodes, n), FL_OK);
    }
    nodes_run(nodes, 10 * NODES_SECOND);
    struct fl_node *leader = nodes->hosts[nodes_status(nodes, 0).role != FL_LEADER].node;
    assert_int_equal(fl_node_change(leader, &change, on_changed, &outcome), FL_OK);
    nodes_run(nodes, NODES_SECOND);
    assert_int_equal(outcome.result, FL_EREFUSED);
    assert_int_equal(outcome.why, FL_CHANGE_WEAKENS);
    assert_int_equal(nodes_open(nodes, 2), FL_OK);
    nodes_run(nodes, 20 * NODES_SECOND);
    assert_int_equal(try_write(nodes, 0), FL_OK);
    disk_end(&cluster);
}

TEST(test_after_a_change_over_the_state_is_synced_and_heads_replace_the_files)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 1, 5);
    nodes->saves = true;
    nodes_open_all(nodes);
    for (int k = 0; k < 2; k++) {
        disk_write(&cluster, 100);
        nodes_snapshot(nodes);
    }
    nodes_close(nodes, 0);
    nodes->saves = false;
    cluster.tail_size = 1 << 30;
    nodes_open_all(nodes);
    nodes_run(nodes, 5 * NODES_SECOND);
    assert_int_equal(cluster.hosts[0].synced.place.index, nodes_status(nodes, 0).applied);
    assert_int_equal(try_write(nodes, 0), FL_OK);
    assert_int_equal(nodes_status(nodes, 0).snapshots_size, 0);
    disk_end(&cluster);
}

TEST(test_a_resync_ends_if_a_batch_stays_open)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 6);
    nodes_open_all(nodes);
    disk_write(&cluster, 10);
    const uint32_t leader = nodes_await_leader(nodes), follower = (leader + 1) % 3;
    cluster.hosts[follower].keeps_batches = true;
    assert_int_equal(try_write(nodes, leader), FL_OK);
    assert_int_equal(fl_node_resync(nodes->hosts[follower].node), FL_OK);
    nodes_run(nodes, 40 * NODES_SECOND);
    assert_int_equal(cluster.hosts[follower].discards, 1);
    cluster.hosts[follower].keeps_batches = false;
    while (cluster.hosts[follower].batch_count > 0)
        disk_end_batch(&cluster, follower);
    assert_int_equal(try_write(nodes, follower), FL_OK);
    disk_end(&cluster);
}

TEST(test_a_resync_ends_when_its_member_becomes_the_leader)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    char name[8];
    disk_init(&cluster, 3, 8);
    nodes->padding = 1 << 20;
    nodes->options.catch_up_rate = 20000;
    nodes->options.limits.part_size = 4096;
    nodes_open_all(nodes);
    disk_write(&cluster, 10);
    const uint32_t leader = nodes_await_leader(nodes), follower = (leader + 1) % 3;
    snprintf(name, sizeof name, "n%u", follower);
    assert_int_equal(fl_node_resync(nodes->hosts[follower].node), FL_OK);
    nodes_run(nodes, NODES_SECOND);
    assert_int_equal(fl_node_transfer(nodes->hosts[leader].node, name), FL_OK);
    nodes_run(nodes, 5 * NODES_SECOND);
    assert_int_equal(try_write(nodes, follower), FL_OK);
    assert_int_equal(cluster.hosts[follower].installs, 0);
    disk_end(&cluster);
}

/* A head has the members at its position, and a node knows only its last two configurations. */
TEST(test_no_head_is_saved_for_a_position_before_the_last_two_configurations)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 4);
    nodes_open_all(nodes);
    disk_write(&cluster, 1);
    const uint32_t leader = nodes_await_leader(nodes);
    cluster.hosts[leader].synced = disk_mark_of(&cluster, leader);
    cluster.hosts[leader].sync_result = FL_EBUSY;
    for (uint32_t k = 1; k < 3; k++) {
        const char name[] = {'n', (char)('0' + (leader + k) % 3), '\0'};
        const struct fl_node_change change = {.what = FL_CHANGE_REMOVE, .name = name, .is_forced = true};
        struct fl_change_outcome outcome = {.result = FL_EBUSY};
        assert_int_equal(fl_node_change(nodes->hosts[leader].node, &change, on_changed, &outcome), FL_OK);
        nodes_run(nodes, 3 * NODES_SECOND);
        assert_int_equal(outcome.result, FL_OK);
        nodes_close(nodes, (leader + k) % 3);
    }
    cluster.hosts[leader].sync_lags = true;
    cluster.hosts[leader].sync_result = FL_OK;
    write_without_waiting(nodes, leader, 10);
    assert_int_equal(nodes_status(nodes, leader).snapshot, 0);
    assert_int_equal(nodes_told(nodes, leader, FL_NODE_SNAPSHOT_FAILED), 0);
    cluster.hosts[leader].sync_lags = false;
    disk_write_past(&cluster);
    disk_end(&cluster);
}

/* The leader can confirm its state only by a commit, for which the other member needs that state. */
TEST(test_a_leader_sends_a_state_that_is_ahead_of_its_commit_index)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 31);
    nodes_open_all(nodes);
    const uint32_t leader = nodes_await_leader(nodes), behind = (leader + 1) % 3;
    disk_write(&cluster, 1);
    nodes_close(nodes, behind);
    disk_write_past(&cluster);
    const struct nodes_ask *ask = nodes_propose(nodes, leader);
    for (int k = 0; ask->answers == 0 && k < 1000; k++)
        nodes_run(nodes, 100);
    nodes_kill(nodes, leader);
    nodes_close(nodes, (leader + 2) % 3);
    assert_int_equal(nodes_open(nodes, leader), FL_OK);
    nodes_run(nodes, NODES_SECOND);
    assert_true(nodes->hosts[leader].node->applier.resumed > nodes_status(nodes, leader).commit);
    assert_int_equal(nodes_open(nodes, behind), FL_OK);
    nodes_run(nodes, 10 * NODES_SECOND);
    assert_int_equal(try_write(nodes, behind), FL_OK);
    disk_end(&cluster);
}

TEST(test_a_refused_request_for_a_state_is_no_heartbeat)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 32);
    nodes_open_all(nodes);
    const uint32_t leader = nodes_await_leader(nodes), behind = (leader + 1) % 3;
    nodes_close(nodes, behind);
    disk_write_past(&cluster);
    cluster.hosts[leader].view_position = &(struct fl_position){0};
    nodes_close(nodes, (leader + 2) % 3);
    assert_int_equal(nodes_open(nodes, behind), FL_OK);
    uint32_t mistaken = 0, longest = 0;
    for (int k = 0; k < 1000; k++) {
        nodes_run(nodes, nodes->options.election_timeout_us / 10);
        const bool is_mistaken =
            nodes_status(nodes, behind).has_leader && nodes_status(nodes, leader).role != FL_LEADER;
        mistaken = is_mistaken ? mistaken + 1 : 0;
        longest = mistaken > longest ? mistaken : longest;
        if (k == 10)
            (void)nodes_propose(nodes, leader);
    }
    assert_in_range(longest, 1, 21); /* Two election time-outs. */
    disk_end(&cluster);
}

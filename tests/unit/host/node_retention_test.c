/* node_retention_test.c - a member that gets a snapshot slowly finishes that transfer and continues with the
 * log, however many snapshots are taken meanwhile; and the log is not retained without limit. */
#include "host/net/peer.h"
#include "host/node/host.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct transfer {
    struct nodes nodes;
    uint64_t disk_free;
    uint32_t leader, receiver, other;
    fl_index index; /* Of the snapshot under way. */
};

/* Enough entries for several files of the log, then a snapshot. Takes 0.4 seconds. */
static void write_and_save(struct transfer *transfer, int rounds)
{
    struct nodes *nodes = &transfer->nodes;
    for (int round = 0; round < rounds; round++) {
        for (int k = 0; k < 60; k++)
            (void)nodes_propose(nodes, transfer->leader);
        nodes_run(nodes, NODES_SECOND / 5);
        /* A receiver that has missed a marker may have asked for a snapshot just now. */
        assert_int_equal(fl_node_ask_snapshot(nodes->hosts[transfer->leader].node), FL_OK);
        nodes_run(nodes, NODES_SECOND / 5);
    }
}

static fl_index compacted(const struct transfer *transfer, uint32_t n)
{
    return nodes_status(&transfer->nodes, n).compacted;
}

/* The transfer needs about 20 seconds. Three newer snapshots have been taken when this returns. */
static void begin(struct transfer *transfer, uint64_t log_size_max)
{
    struct nodes *nodes = &transfer->nodes;
    nodes_init(nodes, 3, 7);
    transfer->disk_free = 1 << 30;
    nodes->saves = true;
    nodes->padding = 2 << 20;
    nodes->options.segment_size = 4 << 10;
    nodes->options.log_size_max = log_size_max;
    nodes->options.catch_up_rate = 100 << 10;
    nodes->options.disk_free = &transfer->disk_free;
    nodes_open_all(nodes);
    transfer->leader = nodes_await_leader(nodes);
    transfer->receiver = (transfer->leader + 1) % 3;
    transfer->other = (transfer->leader + 2) % 3;
    nodes_close(nodes, transfer->receiver);
    write_and_save(transfer, 3);
    assert_int_equal(nodes_open(nodes, transfer->receiver), FL_OK);
    for (int k = 0; k < 100 && nodes_status(nodes, transfer->receiver).jobs[0].kind != FL_JOB_GET; k++)
        nodes_run(nodes, NODES_SECOND / 50);
    transfer->index = nodes_status(nodes, transfer->receiver).jobs[0].index;
    write_and_save(transfer, 3);
    assert_in_range(compacted(transfer, transfer->leader), 1, transfer->index);
}

/* The receiver needs no second snapshot, and afterwards the logs are cut. */
static void finish_with_one_snapshot(struct transfer *transfer)
{
    struct nodes *nodes = &transfer->nodes;
    for (int k = 0; k < 100 && nodes->hosts[transfer->receiver].loads == 0; k++)
        write_and_save(transfer, 1);
    nodes_must_settle(nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_status(nodes, transfer->receiver).snapshots_installed, 1);
    nodes_run(nodes, 15 * NODES_SECOND);
    assert_true(compacted(transfer, transfer->leader) > transfer->index);
    assert_true(compacted(transfer, transfer->other) > transfer->index);
    nodes_end(nodes);
}

TEST(test_a_transfer_outlasts_newer_snapshots)
{
    struct transfer transfer;
    begin(&transfer, 1 << 30);
    finish_with_one_snapshot(&transfer);
}

TEST(test_a_transfer_outlasts_a_broken_connection_and_a_restart_of_the_receiver)
{
    struct transfer transfer;
    begin(&transfer, 1 << 30);
    nodes_reset(&transfer.nodes, transfer.leader, transfer.receiver);
    write_and_save(&transfer, 6);
    nodes_kill(&transfer.nodes, transfer.receiver);
    write_and_save(&transfer, 3);
    assert_int_equal(nodes_open(&transfer.nodes, transfer.receiver), FL_OK);
    nodes_run(&transfer.nodes, 2 * NODES_SECOND);
    assert_int_equal(nodes_status(&transfer.nodes, transfer.receiver).jobs[0].index, transfer.index);
    finish_with_one_snapshot(&transfer);
}

TEST(test_every_member_retains_its_log_because_it_may_become_the_leader)
{
    struct transfer transfer;
    begin(&transfer, 1 << 30);
    assert_in_range(compacted(&transfer, transfer.other), 1, transfer.index);
    const uint32_t former = transfer.leader;
    assert_int_equal(fl_node_transfer(transfer.nodes.hosts[former].node,
                                      transfer.nodes.hosts[transfer.other].node->identity.name),
                     FL_OK);
    nodes_run(&transfer.nodes, NODES_SECOND);
    transfer.leader = transfer.other;
    transfer.other = former;
    finish_with_one_snapshot(&transfer);
}

TEST(test_a_receiver_that_is_gone_or_hangs_retains_nothing_for_long)
{
    for (int hangs = 0; hangs < 2; hangs++) {
        struct transfer transfer;
        begin(&transfer, 1 << 30);
        if (hangs)
            fl__memory_hang(transfer.nodes.hosts[transfer.receiver].io, UINT64_MAX);
        else
            nodes_kill(&transfer.nodes, transfer.receiver);
        for (int k = 0; k < (hangs ? 90 : 15); k++)
            nodes_run(&transfer.nodes, NODES_SECOND);
        assert_true(compacted(&transfer, transfer.leader) > transfer.index);
        assert_true(compacted(&transfer, transfer.other) > transfer.index);
        if (hangs)
            fl__memory_hang(transfer.nodes.hosts[transfer.receiver].io, 0);
        nodes_end(&transfer.nodes);
    }
}

TEST(test_a_disk_that_runs_short_ends_the_retention)
{
    struct transfer transfer;
    begin(&transfer, 1 << 30);
    transfer.disk_free = 4 << 20; /* Less than two snapshots. */
    nodes_run(&transfer.nodes, NODES_SECOND);
    assert_true(compacted(&transfer, transfer.leader) > transfer.index);
    nodes_must_settle(&transfer.nodes, 60 * NODES_SECOND);
    nodes_end(&transfer.nodes);
}

TEST(test_a_log_that_is_half_full_ends_the_retention_before_writes_are_refused)
{
    struct transfer transfer;
    begin(&transfer, 256 << 10);
    write_and_save(&transfer, 25);
    assert_int_equal(transfer.nodes.hosts[transfer.receiver].loads, 0);
    assert_true(compacted(&transfer, transfer.leader) > transfer.index);
    assert_int_equal(transfer.nodes.told_count, transfer.nodes.commands);
    nodes_end(&transfer.nodes);
}

/* node_copy_test.c - the copy of a snapshot or an on-disk state fills a distant link, leaves room on a narrow
 * one, and continues after an interruption. All times are virtual. */
#include "base/copy_window.h"
#include "host/net/channel.h"
#include "host/node/host.h"
#include "support/nodes_on_disk.h"
#include "support/test.h"

#define MIB ((uint64_t)1 << 20)
#define ROUND_TRIP_US 70000

struct copy {
    struct disk_nodes cluster;
    struct nodes *nodes;
    uint32_t leader, receiver, other;
    bool is_on_disk;
};

static void write_and_save(struct copy *copy)
{
    for (int k = 0; k < 100; k++)
        (void)nodes_propose(copy->nodes, copy->leader);
    nodes_must_settle(copy->nodes, 5 * NODES_SECOND);
    nodes_snapshot(copy->nodes);
}

/* Afterwards the receiver is closed, and lacks compacted entries. */
static void begin(struct copy *copy, bool is_on_disk, uint64_t state_size)
{
    static const uint64_t disk_free = 1; /* No member has room to retain its log. */
    struct nodes *nodes = copy->nodes = &copy->cluster.nodes;
    copy->is_on_disk = is_on_disk;
    if (is_on_disk)
        disk_init(&copy->cluster, 3, 7);
    else
        nodes_init(nodes, 3, 7);
    nodes->saves = !is_on_disk;
    nodes->padding = (uint32_t)state_size;
    nodes->options.segment_size = 4 << 10;
    nodes->options.disk_free = &disk_free;
    nodes_open_all(nodes);
    copy->leader = nodes_await_leader(nodes);
    copy->receiver = (copy->leader + 1) % 3;
    copy->other = (copy->leader + 2) % 3;
    nodes_run(nodes, NODES_SECOND);
    nodes_close(nodes, copy->receiver);
    for (int k = 0; k < 2; k++) {
        if (is_on_disk)
            disk_write_past(&copy->cluster);
        else
            write_and_save(copy);
    }
}

static void end(struct copy *copy)
{
    nodes_must_settle(copy->nodes, 60 * NODES_SECOND);
    if (copy->is_on_disk)
        disk_end(&copy->cluster);
    else
        nodes_end(copy->nodes);
}

/* The link's buffer can hold the largest window. A rate of 0 is unlimited. */
static void open_at_a_distance(struct copy *copy, uint64_t link_rate)
{
    fl__world_set(copy->nodes->world, &(struct fl__world_settings){.file_time_us_min = 50,
                                                                   .file_time_us_max = 100,
                                                                   .network_time_us_min = ROUND_TRIP_US / 2,
                                                                   .network_time_us_max = ROUND_TRIP_US / 2,
                                                                   .pipe_size = 32 * MIB,
                                                                   .link_rate = link_rate});
    nodes_open_all(copy->nodes);
}

static uint64_t count_received(const struct copy *copy)
{
    return nodes_status(copy->nodes, copy->receiver).snapshot_received;
}

/* Returns how many round trips it took, rounded to the nearest. The steps are much shorter than a round trip,
 * so that the result does not depend on when the first step begins. */
static uint32_t await_received(struct copy *copy, uint64_t size)
{
    fl_time_us took_us = 0;
    for (; count_received(copy) < size; took_us += ROUND_TRIP_US / 10) {
        assert_true(took_us < 1000 * (fl_time_us)ROUND_TRIP_US);
        nodes_run(copy->nodes, ROUND_TRIP_US / 10);
    }
    return (uint32_t)((took_us + ROUND_TRIP_US / 2) / ROUND_TRIP_US);
}

TEST(test_a_window_follows_the_rate_within_its_limits)
{
    fl_time_us now = 0;
    struct fl__copy_window window = fl__copy_window_begin(16 * MIB, now, NODES_SECOND);
    for (int k = 0; k < 20; k++)
        fl__copy_window_count(&window, window.size, now += ROUND_TRIP_US);
    assert_int_equal(window.size, 16 * MIB);
    for (int k = 0; k < 200; k++) {
        const uint64_t before = window.size;
        fl__copy_window_count(&window, MIB / 4, now += NODES_SECOND);
        assert_in_range(window.size, before - MIB / 8, before);
    }
    assert_int_equal(window.size, MIB);
}

TEST(test_a_copy_fills_a_distant_link)
{
    for (int is_on_disk = 0; is_on_disk < 2; is_on_disk++) {
        struct copy copy;
        begin(&copy, is_on_disk, 28 * MIB);
        open_at_a_distance(&copy, 0);
        (void)await_received(&copy, MIB);
        assert_in_range(await_received(&copy, 28 * MIB), 3, 5);
        end(&copy);
    }
}

TEST(test_heartbeats_and_commands_pass_a_copy_on_a_narrow_link)
{
    for (int is_on_disk = 0; is_on_disk < 2; is_on_disk++) {
        struct copy copy;
        begin(&copy, is_on_disk, 10 * MIB);
        const fl_term term = nodes_status(copy.nodes, copy.leader).term;
        open_at_a_distance(&copy, 2 * MIB);
        for (uint64_t size = MIB; size <= 10 * MIB; size += MIB) {
            const struct nodes_ask *ask = nodes_propose(copy.nodes, copy.leader);
            (void)await_received(&copy, size);
            assert_true(ask->answers == 1 && ask->outcome == FL_OK);
            /* A heartbeat waits behind these bytes, for less than an election time-out. */
            assert_in_range(nodes_status(copy.nodes, copy.leader).snapshot_sent - count_received(&copy), 0,
                            2 * MIB);
        }
        for (uint32_t n = 0; n < 3; n++)
            assert_int_equal(nodes_status(copy.nodes, n).term, term);
        end(&copy);
    }
}

TEST(test_a_slow_disk_gets_each_chunk_once)
{
    struct copy copy;
    begin(&copy, false, 6 * MIB);
    fl__world_set(copy.nodes->world,
                  &(struct fl__world_settings){.network_time_us_max = 100, .disk_rate = MIB});
    nodes_open_all(copy.nodes);
    nodes_must_settle(copy.nodes, 60 * NODES_SECOND);
    assert_in_range(count_received(&copy), 6 * MIB, 6 * MIB + 20000);
    end(&copy);
}

/* ------------------------------------------------------------------------------------------ interruptions */

/* The receiver dies with three quarters of a snapshot, and the others take a newer one. Returns the index of
 * the older one. */
static fl_index interrupt_transfer(struct copy *copy)
{
    const fl_index index = nodes_status(copy->nodes, copy->leader).snapshot;
    assert_int_equal(fl_node_catch_up_rate(copy->nodes->hosts[copy->leader].node, MIB), FL_OK);
    nodes_open_all(copy->nodes);
    (void)await_received(copy, 3 * MIB / 2);
    nodes_run(copy->nodes, ROUND_TRIP_US);
    nodes_kill(copy->nodes, copy->receiver);
    write_and_save(copy);
    nodes_run(copy->nodes, 15 * NODES_SECOND); /* The source closes the file. */
    return index;
}

static fl_index interrupt(struct copy *copy)
{
    begin(copy, false, 2 * MIB);
    return interrupt_transfer(copy);
}

static void expect_rest(struct copy *copy, uint64_t size)
{
    nodes_open_all(copy->nodes);
    nodes_must_settle(copy->nodes, 10 * NODES_SECOND);
    assert_in_range(count_received(copy), size, size + 20000);
    assert_int_equal(nodes_status(copy->nodes, copy->receiver).snapshots_installed, 1);
    end(copy);
}

static void delete_snapshot(struct copy *copy, uint32_t n, fl_index index)
{
    struct fl_node *node = copy->nodes->hosts[n].node;
    struct fl_io_op op = {0};
    char path[FL__PATH_MAX];
    fl__snapshot_path(node->directory, index, false, path, sizeof path);
    node->io->vtable->unlink(node->io, &op, path);
    assert_int_equal(node->io->vtable->wait(node->io, &op), FL_OK);
}

TEST(test_an_older_snapshot_is_finished_after_restarts_of_all_members)
{
    struct copy copy;
    (void)interrupt(&copy);
    nodes_kill(copy.nodes, copy.leader);
    nodes_kill(copy.nodes, copy.other);
    expect_rest(&copy, MIB / 2);
}

TEST(test_an_older_snapshot_is_finished_after_a_partition)
{
    struct copy copy;
    begin(&copy, false, 2 * MIB);
    assert_int_equal(fl_node_catch_up_rate(copy.nodes->hosts[copy.leader].node, MIB), FL_OK);
    nodes_open_all(copy.nodes);
    (void)await_received(&copy, MIB);
    for (int is_up = 0; is_up < 2; is_up++) {
        for (uint32_t n = 0; n < 3; n++) {
            nodes_link(copy.nodes, n, copy.receiver, is_up);
            nodes_link(copy.nodes, copy.receiver, n, is_up);
        }
        if (!is_up)
            assert_int_equal(fl_node_snapshot(copy.nodes->hosts[copy.leader].node), FL_OK);
        nodes_run(copy.nodes, 20 * NODES_SECOND);
    }
    expect_rest(&copy, 2 * MIB);
}

TEST(test_an_older_snapshot_is_finished_from_a_follower_or_else_given_up)
{
    for (int has_source = 0; has_source < 2; has_source++) {
        struct copy copy;
        const fl_index index = interrupt(&copy);
        delete_snapshot(&copy, copy.leader, index);
        if (!has_source)
            delete_snapshot(&copy, copy.other, index);
        expect_rest(&copy, has_source ? MIB / 2 : 2 * MIB);
    }
}

TEST(test_a_damaged_chunk_of_a_partial_file_is_fetched_again)
{
    struct copy copy;
    char path[FL__PATH_MAX];
    const fl_index index = interrupt(&copy);
    fl__snapshot_path(copy.nodes->hosts[copy.leader].node->directory, index, true, path, sizeof path);
    fl__disk_flip(copy.nodes->hosts[copy.receiver].disk, path, FL__CHUNK_SIZE + 1000, 8);
    expect_rest(&copy, MIB / 2 + FL__CHUNK_SIZE);
}

/* The follower's state differs only in the first chunk, so the other chunks of the partial file would fit. */
TEST(test_an_older_snapshot_is_not_finished_from_a_member_whose_state_had_diverged)
{
    struct copy copy;
    begin(&copy, false, 2 * MIB);
    copy.nodes->hosts[copy.other].list[3] ^= 1;
    write_and_save(&copy);
    copy.nodes->hosts[copy.other].list[3] ^= 1;
    const fl_index index = interrupt_transfer(&copy);
    delete_snapshot(&copy, copy.leader, index);
    expect_rest(&copy, 2 * MIB);
}

TEST(test_an_older_snapshot_is_given_up_if_its_partial_file_has_no_chunk)
{
    struct copy copy;
    begin(&copy, false, 2 * MIB);
    struct fl_node *leader = copy.nodes->hosts[copy.leader].node;
    assert_int_equal(fl_node_catch_up_rate(leader, 1000), FL_OK);
    nodes_open_all(copy.nodes);
    (void)await_received(&copy, 4096);
    nodes_run(copy.nodes, ROUND_TRIP_US);
    assert_in_range(count_received(&copy), 4096, 8192); /* The head, and no whole chunk. */
    nodes_kill(copy.nodes, copy.receiver);
    assert_int_equal(fl_node_catch_up_rate(leader, MIB), FL_OK);
    write_and_save(&copy);
    nodes_run(copy.nodes, 15 * NODES_SECOND);
    nodes_open_all(copy.nodes);
    (void)await_received(&copy, MIB);
    assert_int_equal(nodes_status(copy.nodes, copy.receiver).jobs[0].index,
                     nodes_status(copy.nodes, copy.leader).snapshot);
    end(&copy);
}

TEST(test_an_older_snapshot_is_given_up_if_the_leader_lacks_the_log_after_it)
{
    struct copy copy;
    const fl_index index = interrupt(&copy);
    assert_true(fl__wal_keep_newest(copy.nodes->hosts[copy.leader].node->wal));
    nodes_run(copy.nodes, NODES_SECOND);
    assert_true(nodes_status(copy.nodes, copy.leader).compacted > index);
    expect_rest(&copy, 2 * MIB);
}

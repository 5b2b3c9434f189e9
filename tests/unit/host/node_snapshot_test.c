/* node_snapshot_test.c - nodes that save their state, cut their logs, and help each other with snapshots.
 * */
#include "host/net/frame.h"
#include "host/net/peer.h"
#include "host/net/snapshot_frames.h"
#include "host/node/host.h"
#include "host/node/internal_entries.h"
#include "host/snapshot/receive.h"
#include "log/log.h"
#include "support/harm_nodes.h"
#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void begin(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes->saves = true;
    nodes->options.segment_size = 4 << 10;
}

static void write_many(struct nodes *nodes, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++) {
        uint32_t n = (uint32_t)nodes_random(nodes, nodes->count);
        if (nodes->hosts[n].node)
            (void)nodes_propose(nodes, n);
        if (k % 8 == 0)
            nodes_run(nodes, 5000);
    }
    nodes_must_settle(nodes, 10 * NODES_SECOND);
}

/* Entries go to files of 4 KiB; two snapshots later the first ones are gone. */
static void cut(struct nodes *nodes)
{
    for (int k = 0; k < 3; k++) {
        write_many(nodes, 120);
        nodes_snapshot(nodes);
    }
    nodes_run(nodes, NODES_SECOND / 10);
}

/* The last entry of the snapshot that the node told it had loaded. */
static fl_index loaded(const struct nodes_host *host)
{
    fl_index index = 0;
    for (uint32_t k = 0; k < host->event_count; k++)
        if (host->events[k].event.kind == FL_NODE_LOADED)
            index = host->events[k].event.index;
    return index;
}

TEST(test_all_members_save_the_same_after_the_same_entry)
{
    struct nodes nodes;
    begin(&nodes, 3, 1);
    nodes_open_all(&nodes);
    write_many(&nodes, 50);
    nodes_snapshot(&nodes);
    struct fl_node_status one = nodes_status(&nodes, 0);
    assert_true(one.snapshot > 0 && one.snapshot_size > 0);
    for (uint32_t n = 1; n < 3; n++) {
        struct fl_node_status other = nodes_status(&nodes, n);
        assert_int_equal(other.snapshot, one.snapshot);
        assert_memory_equal(other.snapshot_id, one.snapshot_id, sizeof one.snapshot_id);
    }
    nodes_end(&nodes);
}

/* Small entries take several times their own bytes there; and a file may be as large as all of the log. */
TEST(test_a_small_log_is_cut_before_it_is_full)
{
    for (uint64_t part = 1; part <= 4; part *= 4) {
        struct nodes nodes;
        nodes_init(&nodes, 3, 15 + part);
        nodes.options.log_size_max = 256 << 10;
        nodes.options.segment_size = (256 << 10) / part;
        nodes_open_all(&nodes);
        const uint32_t leader = nodes_await_leader(&nodes);
        while (nodes.commands < 3000) {
            const struct nodes_ask *ask = nodes_propose(&nodes, leader);
            nodes_must_settle(&nodes, 20 * NODES_SECOND);
            assert_int_equal(ask->outcome, FL_OK);
        }
        assert_true(nodes_status(&nodes, leader).compacted > 0);
        assert_true(nodes_status(&nodes, leader).log_size <= nodes.options.log_size_max);
        nodes_end(&nodes);
    }
}

/* Whether the leader takes a snapshot within a second, if its log seems to have grown by so much. */
static bool saves_after(struct nodes *nodes, uint32_t leader, uint64_t growth)
{
    const fl_index before = nodes_status(nodes, leader).snapshot;
    write_many(nodes, 1);
    nodes->hosts[leader].node->snapshots.grown_at_start = growth;
    nodes_run(nodes, NODES_SECOND);
    return nodes_status(nodes, leader).snapshot > before;
}

static const uint64_t mebibyte = 1 << 20;

/* With a large limit of the log. Returns the leader. */
static uint32_t open_on_disk(struct nodes *nodes, const uint64_t *disk_free)
{
    begin(nodes, 3, 21);
    nodes->options.log_size_max = 16384 * mebibyte;
    nodes->options.disk_free = disk_free;
    nodes_open_all(nodes);
    return nodes_await_leader(nodes);
}

TEST(test_soon_after_a_snapshot_the_log_has_to_grow_more_for_the_next)
{
    const uint64_t disk_free = 4096 * mebibyte;
    struct nodes nodes;
    const uint32_t leader = open_on_disk(&nodes, &disk_free);
    assert_false(saves_after(&nodes, leader, 63 * mebibyte));
    assert_true(saves_after(&nodes, leader, 64 * mebibyte));
    assert_false(saves_after(&nodes, leader, 255 * mebibyte));
    assert_true(saves_after(&nodes, leader, 256 * mebibyte));
    assert_false(saves_after(&nodes, leader, 64 * mebibyte));
    nodes_run(&nodes, 10 * NODES_SECOND); /* Also without further writes. */
    assert_int_equal(nodes_status(&nodes, leader).snapshot, nodes_status(&nodes, leader).commit);
    nodes_end(&nodes);
}

TEST(test_the_log_stays_short_on_a_disk_that_may_be_small)
{
    const uint64_t little = 4095 * mebibyte, unknown = 0, *const disks[] = {&little, &unknown, NULL};
    for (size_t k = 0; k < sizeof disks / sizeof *disks; k++) {
        struct nodes nodes;
        const uint32_t leader = open_on_disk(&nodes, disks[k]);
        assert_true(saves_after(&nodes, leader, 64 * mebibyte));
        assert_true(saves_after(&nodes, leader, 64 * mebibyte));
        nodes_end(&nodes);
    }
}

TEST(test_a_start_begins_with_the_newest_snapshot)
{
    struct nodes nodes;
    begin(&nodes, 3, 2);
    nodes_open_all(&nodes);
    write_many(&nodes, 60);
    nodes_snapshot(&nodes);
    write_many(&nodes, 20);
    for (uint32_t n = 0; n < 3; n++)
        nodes_crash(&nodes, n, FL__SURVIVES_NONE, 0);
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(nodes.hosts[n].loads, 1);
    nodes_end(&nodes);
}

/* These zeros cost nothing. What comes behind them may be the elements of a large sorted set. */
TEST(test_however_quick_a_state_is_loaded_a_turn_has_little_of_it)
{
    struct nodes nodes;
    begin(&nodes, 1, 3);
    nodes.padding = 2 << 20;
    nodes_open_all(&nodes);
    write_many(&nodes, 20);
    nodes_snapshot(&nodes);
    nodes_crash(&nodes, 0, FL__SURVIVES_NONE, 0);
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    assert_int_equal(nodes.hosts[0].loads, 1);
    assert_in_range(nodes.hosts[0].piece_max, 16 << 10, 32 << 10);
    nodes_end(&nodes);
}

TEST(test_who_was_away_while_logs_were_cut_gets_a_snapshot)
{
    struct nodes nodes;
    begin(&nodes, 3, 3);
    nodes_open_all(&nodes);
    write_many(&nodes, 10);
    uint32_t away = (nodes_await_leader(&nodes) + 1) % 3;
    nodes_close(&nodes, away);
    cut(&nodes);
    assert_true(nodes_status(&nodes, nodes_await_leader(&nodes)).compacted > 20);
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    struct fl_node_status status = nodes_status(&nodes, away);
    assert_true(status.snapshots_installed >= 1 && status.snapshot > 0 && status.compacted > 0);
    assert_int_equal(nodes.hosts[away].loads, 1);
    write_many(&nodes, 20);
    nodes_end(&nodes);
}

/* The smallest parts are hardly larger than what a piece of a snapshot has beside its bytes. */
TEST(test_a_snapshot_travels_whatever_the_size_of_parts)
{
    for (uint64_t size = 64; size <= 192; size += 16) {
        struct nodes nodes;
        begin(&nodes, 3, 9);
        nodes.options.limits.part_size = size;
        nodes_open_all(&nodes);
        uint32_t away = (nodes_await_leader(&nodes) + 1) % 3;
        nodes_close(&nodes, away);
        cut(&nodes);
        assert_int_equal(nodes_open(&nodes, away), FL_OK);
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
        assert_int_equal(nodes.hosts[away].loads, 1);
        nodes_end(&nodes);
    }
}

/* What another one has of its state may come before a picture of the old one is there. */
TEST(test_a_picture_is_given_up_before_another_state_is_loaded)
{
    struct nodes nodes;
    begin(&nodes, 3, 10);
    nodes_open_all(&nodes);
    write_many(&nodes, 10);
    uint32_t leader = nodes_await_leader(&nodes), slow = (leader + 1) % 3;
    nodes.hosts[slow].is_slow_to_save = true;
    assert_int_equal(fl_node_snapshot(nodes.hosts[leader].node), FL_OK);
    nodes_run(&nodes, NODES_SECOND / 4); /* A follower may hear of the commit only with the next heartbeat. */
    assert_true(nodes.hosts[slow].has_picture);
    for (uint32_t n = 0; n < 3; n++) {
        nodes_link(&nodes, n, slow, n == slow);
        nodes_link(&nodes, slow, n, n == slow);
    }
    nodes_run(&nodes, 3 * NODES_SECOND);
    for (int k = 0; k < 3; k++) {
        for (int j = 0; j < 120; j++)
            (void)nodes_propose(&nodes, nodes_await_leader(&nodes));
        nodes_run(&nodes, NODES_SECOND); /* A long log after the snapshot would cause a second transfer. */
        assert_int_equal(fl_node_snapshot(nodes.hosts[nodes_await_leader(&nodes)].node), FL_OK);
        nodes_run(&nodes, NODES_SECOND);
    }
    assert_true(nodes_status(&nodes, nodes_await_leader(&nodes)).compacted > 20);
    assert_true(nodes.hosts[slow].has_picture);
    for (uint32_t n = 0; n < 3; n++) {
        nodes_link(&nodes, n, slow, true);
        nodes_link(&nodes, slow, n, true);
    }
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    assert_int_equal(nodes.hosts[slow].loads, 1);
    assert_int_equal(nodes.hosts[slow].node->previous.count, 0); /* No members of another log. */
    nodes.hosts[slow].is_slow_to_save = false;
    nodes_snapshot(&nodes);
    nodes_end(&nodes);
}

TEST(test_a_snapshot_is_got_across_restarts_of_both_sides)
{
    struct nodes nodes;
    begin(&nodes, 3, 4);
    nodes.command_size = 20000;
    nodes.options.segment_size = 64 << 10;
    nodes_open_all(&nodes);
    write_many(&nodes, 4);
    uint32_t away = (nodes_await_leader(&nodes) + 1) % 3;
    nodes_close(&nodes, away);
    cut(&nodes);
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    for (int k = 0; k < 4; k++) {
        nodes_run(&nodes, NODES_SECOND / 5);
        uint32_t n = k % 2 ? nodes_await_leader(&nodes) : away;
        nodes_crash(&nodes, n, FL__SURVIVES_NONE, 0);
        assert_int_equal(nodes_open(&nodes, n), FL_OK);
    }
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    assert_true(nodes.hosts[away].loads >= 1);
    nodes_end(&nodes);
}

/* The leader has a newer one by then, and offers that; the member asks on for the one that it has begun
 * with. */
TEST(test_a_newer_snapshot_does_not_replace_the_one_under_way)
{
    struct nodes nodes;
    begin(&nodes, 3, 7);
    nodes.options.catch_up_rate = 2000; /* The head alone takes two seconds. */
    nodes_open_all(&nodes);
    write_many(&nodes, 4);
    uint32_t leader = nodes_await_leader(&nodes), away = (leader + 1) % 3;
    nodes_close(&nodes, away);
    cut(&nodes);
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    for (int k = 0; k < 100 && nodes_status(&nodes, away).jobs[0].kind != FL_JOB_GET; k++)
        nodes_run(&nodes, NODES_SECOND / 50);
    fl_index begun = nodes_status(&nodes, away).jobs[0].index;
    assert_true(begun > 0);
    (void)nodes_propose(&nodes, leader);
    nodes_run(&nodes, NODES_SECOND / 10);
    assert_int_equal(fl_node_snapshot(nodes.hosts[leader].node), FL_OK);
    nodes_run(&nodes, NODES_SECOND / 10);
    assert_true(nodes_status(&nodes, leader).snapshot > begun);
    nodes_reset(&nodes, leader, away);
    for (int k = 0; k < 20 && nodes.hosts[away].loads == 0; k++)
        nodes_run(&nodes, NODES_SECOND / 2);
    assert_int_equal(nodes.hosts[away].loads, 1);
    assert_int_equal(loaded(&nodes.hosts[away]), begun);
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    nodes_end(&nodes);
}

TEST(test_a_snapshot_that_the_log_has_left_behind_is_followed_by_the_newest_at_once)
{
    struct nodes nodes;
    begin(&nodes, 3, 7);
    nodes.options.catch_up_rate = 1000;
    nodes.options.disk_free = &(const uint64_t){1}; /* No room to retain the log. */
    nodes_open_all(&nodes);
    const uint32_t leader = nodes_await_leader(&nodes), away = (leader + 1) % 3;
    struct fl_node *node = nodes.hosts[leader].node;
    nodes_close(&nodes, away);
    cut(&nodes);
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    for (int k = 0; k < 100 && nodes_status(&nodes, away).jobs[0].kind != FL_JOB_GET; k++)
        nodes_run(&nodes, NODES_SECOND / 50);
    const fl_index begun = nodes_status(&nodes, away).jobs[0].index;
    for (int round = 0; round < 3; round++) {
        for (int k = 0; k < 60; k++)
            (void)nodes_propose(&nodes, leader);
        nodes_run(&nodes, NODES_SECOND / 10);
        assert_int_equal(fl_node_snapshot(node), FL_OK);
        nodes_run(&nodes, NODES_SECOND / 5);
    }
    assert_true(begun > 0 && nodes_status(&nodes, leader).compacted > begun);
    assert_int_equal(nodes.hosts[away].loads, 0);
    assert_int_equal(fl_node_catch_up_rate(node, 0), FL_OK);
    nodes_run(&nodes, 2 * NODES_SECOND);
    assert_int_equal(nodes.hosts[away].loads, 2);
    assert_int_equal(loaded(&nodes.hosts[away]), nodes_status(&nodes, leader).snapshot);
    nodes_end(&nodes);
}

/* The one that offered it has a newer one by now, and who else might have it is away: the next offer
 * counts. */
TEST(test_a_snapshot_that_nobody_can_give_is_not_waited_for)
{
    struct nodes nodes;
    struct fl__buffer buffer = {0};
    struct fl__frame frame;
    begin(&nodes, 3, 12);
    nodes_open_all(&nodes);
    write_many(&nodes, 4);
    uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 3, silent = (leader + 2) % 3;
    struct fl_node *node = nodes.hosts[n].node;
    nodes_link(&nodes, silent, n, false);
    nodes_link(&nodes, n, silent, false);
    const struct fl__snapshot_id snapshot = {.index = 1000, .term = 1, .size = 9000, .id = {1, 2}};
    fl__snapshot_frame_put_offer(&buffer, &(struct fl__offer){.snapshot = snapshot, .head_size = 4096});
    assert_int_equal(fl__frame_open(buffer.data, buffer.size, &frame), FL_OK);
    struct fl__slot *slot = fl__transport_slot(&node->transport, nodes_status(&nodes, leader).id);
    assert_int_equal(fl__snapshot_receive_offered(node, slot, &frame), FL_OK);
    assert_true(fl__snapshot_receive_is_busy(node));
    nodes_run(&nodes, 20 * NODES_SECOND);
    assert_false(fl__snapshot_receive_is_busy(node));
    /* Nor does a node wait that reaches no member at all, and so no leader that could deny having it. */
    nodes_link(&nodes, n, leader, false);
    nodes_link(&nodes, leader, n, false);
    assert_int_equal(fl__snapshot_receive_offered(node, slot, &frame), FL_OK);
    assert_true(fl__snapshot_receive_is_busy(node));
    nodes_run(&nodes, 20 * NODES_SECOND);
    assert_false(fl__snapshot_receive_is_busy(node));
    fl__buffer_release(&buffer);
    nodes_end(&nodes);
}

/* It stays connected, and takes the questions. Without the member that waits for it nothing is committed. */
TEST(test_a_snapshot_that_only_a_hanging_disk_has_is_not_waited_for)
{
    struct nodes nodes;
    struct fl__buffer buffer = {0};
    struct fl__frame frame;
    struct fl__snapshot_id kept[2];
    struct fl_io_op removal = {0};
    char path[FL__PATH_MAX];
    begin(&nodes, 3, 13);
    nodes_open_all(&nodes);
    write_many(&nodes, 4);
    uint32_t leader = nodes_await_leader(&nodes), away = (leader + 1) % 3, hung = (leader + 2) % 3;
    nodes_close(&nodes, away);
    cut(&nodes);
    struct fl_node *first = nodes.hosts[leader].node;
    fl__wal_snapshots(first->wal, kept);
    fl__snapshot_path(first->directory, kept[1].index, false, path, sizeof path);
    first->io->vtable->unlink(first->io, &removal, path);
    assert_int_equal(first->io->vtable->wait(first->io, &removal), FL_OK);
    fl__memory_hang(nodes.hosts[hung].node->io, UINT64_MAX);
    nodes_link(&nodes, leader, away, false); /* Its own offer is to come second. */
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    while (nodes_status(&nodes, away).is_asking)
        nodes_run(&nodes, NODES_SECOND / 100);
    struct fl_node *node = nodes.hosts[away].node;
    struct fl__slot *slot = fl__transport_slot(&node->transport, nodes_status(&nodes, hung).id);
    assert_true(slot->is_up);
    fl__snapshot_frame_put_offer(&buffer, &(struct fl__offer){.snapshot = kept[1], .head_size = 4096});
    assert_int_equal(fl__frame_open(buffer.data, buffer.size, &frame), FL_OK);
    assert_int_equal(fl__snapshot_receive_offered(node, slot, &frame), FL_OK);
    nodes_link(&nodes, leader, away, true);
    nodes_run(&nodes, 2 * nodes.options.election_timeout_us);
    assert_int_equal(nodes_status(&nodes, away).jobs[0].index, kept[1].index);
    nodes_run(&nodes, 20 * NODES_SECOND);
    assert_int_equal(loaded(&nodes.hosts[away]), kept[0].index);
    fl__memory_hang(nodes.hosts[hung].node->io, 0);
    fl__buffer_release(&buffer);
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    nodes_end(&nodes);
}

/* The older one and the log behind it have all that the newest has. */
TEST(test_a_damaged_snapshot_is_passed_over)
{
    struct nodes nodes;
    char path[64];
    begin(&nodes, 3, 5);
    nodes_open_all(&nodes);
    cut(&nodes);
    struct fl_node_status status = nodes_status(&nodes, 0);
    assert_true(status.compacted > 0);
    nodes_close(&nodes, 0);
    snprintf(path, sizeof path, "data/snapshot-%016llx", (unsigned long long)status.snapshot);
    fl__disk_set_unreadable(nodes.hosts[0].disk, path, 100, 1);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    assert_false(nodes_status(&nodes, 0).damaged);
    nodes_end(&nodes);
}

/* The first part of it was good, and the log has all entries: the machine must forget that part. */
TEST(test_half_a_state_is_forgotten_before_the_log_is_applied)
{
    struct nodes nodes;
    char path[64];
    begin(&nodes, 3, 8);
    nodes.padding = 300 << 10;
    nodes_open_all(&nodes);
    write_many(&nodes, 20);
    nodes_snapshot(&nodes);
    struct fl_node_status status = nodes_status(&nodes, 0);
    assert_int_equal(status.compacted, 0);
    nodes_close(&nodes, 0);
    snprintf(path, sizeof path, "data/snapshot-%016llx", (unsigned long long)status.snapshot);
    fl__disk_set_unreadable(nodes.hosts[0].disk, path, 299 << 10, 1);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    assert_int_equal(nodes.hosts[0].loads, 0);
    nodes_end(&nodes);
}

TEST(test_a_program_that_loads_no_snapshot_cannot_open_a_cut_log)
{
    struct nodes nodes;
    begin(&nodes, 1, 6);
    nodes_open_all(&nodes);
    cut(&nodes);
    nodes_close(&nodes, 0);
    nodes.saves = false;
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    nodes_run(&nodes, NODES_SECOND);
    assert_true(nodes_status(&nodes, 0).damaged);
    assert_non_null(strstr(nodes_status(&nodes, 0).damage, "fl_node_snapshots()"));
    nodes_close(&nodes, 0);
    nodes.saves = true;
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_end(&nodes);
}

/* Such a node applies nothing of what was there before, and yet knows whose members its snapshots name. */
TEST(test_a_state_that_outlives_its_process_is_saved_too)
{
    struct nodes nodes;
    begin(&nodes, 3, 7);
    nodes.keeps_state = true;
    nodes_open_all(&nodes);
    write_many(&nodes, 20);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(&nodes, n);
    nodes_open_all(&nodes);
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(nodes.hosts[n].resumed, FL_OK);
    cut(&nodes);
    for (uint32_t n = 0; n < 3; n++)
        assert_true(nodes_status(&nodes, n).compacted > 20);
    nodes_end(&nodes);
}

static void set_apart(struct nodes *nodes, uint32_t one, bool apart)
{
    for (uint32_t n = 0; n < nodes->count; n++) {
        nodes_link(nodes, n, one, !apart || n == one);
        nodes_link(nodes, one, n, !apart || n == one);
    }
}

/* A large one is being loaded when a small one comes, behind which the log goes on. Then the first one is of
 * no use any more, and to half of it nothing may be applied. */
TEST(test_a_newer_snapshot_takes_the_place_of_one_being_loaded)
{
    struct nodes nodes;
    begin(&nodes, 3, 11);
    nodes.padding = 24 << 20;
    nodes_open_all(&nodes);
    write_many(&nodes, 10);
    uint32_t away = (nodes_await_leader(&nodes) + 1) % 3;
    nodes_close(&nodes, away);
    cut(&nodes);
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    for (int k = 0; k < 9000 && nodes_status(&nodes, away).snapshots_installed == 0; k++)
        nodes_run(&nodes, 1000);
    set_apart(&nodes, away, true);
    fl__memory_hang(nodes.hosts[away].io, UINT64_MAX);
    nodes.padding = 0;
    for (int k = 0; k < 4; k++) {
        uint32_t leader = nodes_await_leader(&nodes);
        for (int j = 0; j < 120; j++)
            (void)nodes_propose(&nodes, leader);
        nodes_run(&nodes, 3 * NODES_SECOND);
        (void)!fl_node_snapshot(nodes.hosts[leader].node);
        nodes_run(&nodes, 3 * NODES_SECOND);
    }
    nodes_slow_disks(&nodes, 200000);
    set_apart(&nodes, away, false);
    fl__memory_hang(nodes.hosts[away].io, 0);
    nodes_must_settle(&nodes, 100 * NODES_SECOND);
    nodes_slow_disks(&nodes, 2000);
    assert_int_equal(nodes_status(&nodes, away).snapshots_installed, 2);
    assert_int_equal(nodes.hosts[away].loads, 1);
    nodes_end(&nodes);
}

/* Snapshots, crashes, cut links and writes, in any order. */
static void live(uint64_t seed)
{
    struct nodes nodes;
    begin(&nodes, 3, seed);
    nodes.command_size = 4 + (uint32_t)nodes_random(&nodes, 300);
    nodes.keeps_state = seed % 4 == 0;
    nodes.padding = seed % 8 == 1 ? 600 << 10 : 0;
    nodes.options.limits.part_size = 64 << nodes_random(&nodes, 11);
    nodes_open_all(&nodes);
    for (int step = 0; step < 60; step++) {
        uint32_t n = (uint32_t)nodes_random(&nodes, 3), other = (uint32_t)nodes_random(&nodes, 3);
        uint64_t deed = nodes_random(&nodes, 10);
        for (uint32_t k = 0; k < 3; k++)
            if (nodes.hosts[k].node)
                (void)!fl_node_snapshot(nodes.hosts[k].node);
        if (deed < 2)
            nodes_crash(&nodes, n, nodes_random(&nodes, 2) ? FL__SURVIVES_SOME : FL__SURVIVES_NONE,
                        nodes_random(&nodes, UINT64_MAX));
        else if (deed < 4 && !nodes.hosts[n].node)
            assert_int_equal(nodes_open(&nodes, n), FL_OK);
        else if (deed == 4)
            nodes_link(&nodes, n, other, nodes_random(&nodes, 2));
        for (uint64_t k = nodes_random(&nodes, 30); k > 0; k--)
            (void)nodes_propose(&nodes, (uint32_t)nodes_random(&nodes, 3));
        nodes_run(&nodes, nodes_random(&nodes, NODES_SECOND));
    }
    for (uint32_t from = 0; from < 3; from++)
        for (uint32_t to = 0; to < 3; to++)
            nodes_link(&nodes, from, to, true);
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    for (int k = 0; k < 10; k++) { /* Who still saves an earlier state passes over a marker. */
        (void)!fl_node_snapshot(nodes.hosts[nodes_await_leader(&nodes)].node);
        nodes_run(&nodes, NODES_SECOND / 5);
    }
    for (uint32_t n = 0; n < 3; n++) { /* All have compared their states, and never found another one. */
        struct fl_node_status status = nodes_status(&nodes, n);
        assert_int_equal(nodes_told(&nodes, n, FL_NODE_DIVERGED), 0);
        for (uint32_t k = 0; k < 3; k++)
            assert_true(status.peers[k].self || status.peers[k].compared > 0);
    }
    nodes_end(&nodes);
}

TEST(test_random_lives_lose_nothing)
{
    uint64_t first = 1, count = seeds_count(60, 120);
    if (getenv("FL_TEST_SEED")) {
        first = strtoull(getenv("FL_TEST_SEED"), NULL, 10);
        count = 1;
    }
    for (uint64_t seed = first; seed < first + count; seed++)
        live(seed);
}

/* A new leader replaces what the log had there, and all of it is committed already. The state is saved at
 * once, while the log waits for the term to be on the disk. */
TEST(test_a_snapshot_is_of_the_entry_that_was_applied_and_not_of_one_that_was_cut)
{
    const uint8_t marker[] = {FL__INTERNAL_ENTRY_MARKER};
    for (uint64_t seed = 1; seed <= seeds_count(40, 80); seed++) {
        struct nodes nodes;
        begin(&nodes, 3, seed);
        nodes_open_all(&nodes);
        write_many(&nodes, 10);
        const uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 3;
        for (uint32_t k = 0; k < 3; k++)
            if (k != n)
                nodes_link(&nodes, k, n, false);
        const struct fl_node_status status = nodes_status(&nodes, n);
        struct fl__entry model = {.index = status.last + 1, .term = status.term + 100, .kind = FL_ENTRY_NOOP};
        struct fl__entry *entry = fl__entry_create(NULL, &model, NULL, 0);
        assert_int_equal(nodes_receive(&nodes, n, leader, status.last, &entry, 1, 0), FL_OK);
        nodes_run(&nodes, NODES_SECOND);
        model.term = nodes_status(&nodes, n).term + 100;
        entry = fl__entry_create(NULL, &model, marker, sizeof marker);
        assert_int_equal(nodes_receive(&nodes, n, leader, status.last, &entry, 1, model.index), FL_OK);
        nodes_run(&nodes, NODES_SECOND);
        struct fl__snapshot_id kept[2];
        fl__wal_snapshots(nodes.hosts[n].node->wal, kept);
        assert_int_equal(kept[0].index, model.index);
        assert_int_equal(kept[0].term, model.term);
        nodes_release(&nodes);
    }
}

/* Returns the leader. All disks have ample space, but for that of the member after the leader. */
static uint32_t open_beside_small_disk(struct nodes *nodes, const uint64_t *small)
{
    static const uint64_t ample = (uint64_t)4 << 30;
    const uint32_t leader = open_on_disk(nodes, &ample);
    nodes_close(nodes, (leader + 1) % 3);
    nodes->options.disk_free = small;
    assert_int_equal(nodes_open(nodes, (leader + 1) % 3), FL_OK);
    nodes_run(nodes, NODES_SECOND);
    assert_true(saves_after(nodes, leader, 64 * mebibyte));
    return leader;
}

static struct fl__peer_state *standing_at(struct nodes *nodes, uint32_t n, uint32_t of)
{
    return &fl__transport_slot(&nodes->hosts[n].node->transport, nodes_status(nodes, of).id)->state;
}

TEST(test_the_log_stays_short_unless_every_member_reports_ample_space)
{
    uint64_t disk_free = 4095 * mebibyte;
    struct nodes nodes;
    const uint32_t leader = open_beside_small_disk(&nodes, &disk_free), small = (leader + 1) % 3;
    assert_true(saves_after(&nodes, leader, 64 * mebibyte));
    disk_free = 4096 * mebibyte;
    nodes_run(&nodes, NODES_SECOND / 2);
    assert_false(saves_after(&nodes, leader, 64 * mebibyte));
    standing_at(&nodes, leader, small)->space = FL__SPACE_LITTLE;
    assert_true(saves_after(&nodes, leader, 64 * mebibyte));
    standing_at(&nodes, leader, small)->space = FL__SPACE_AMPLE;
    assert_false(saves_after(&nodes, leader, 64 * mebibyte));
    const uint64_t *own = nodes.hosts[leader].node->options.disk_free;
    nodes.hosts[leader].node->options.disk_free = NULL; /* The leader's own disk counts too. */
    assert_true(saves_after(&nodes, leader, 64 * mebibyte));
    nodes.hosts[leader].node->options.disk_free = own;
    assert_false(saves_after(&nodes, leader, 64 * mebibyte));
    nodes_close(&nodes, small);
    assert_true(saves_after(&nodes, leader, 64 * mebibyte));
    nodes_end(&nodes);
}

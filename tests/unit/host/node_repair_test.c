/* node_repair_test.c - what one node's disk has lost comes back from the others, without anybody's help:
 * payloads in the log, whether they are found at the start or later. */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "support/harm_nodes.h"
#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#define PAGE 4096

/* ------------------------------------------------------------------------------------------------ helpers */

static void begin(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes->command_size = 200;
    nodes->options.segment_size = 16384;
    nodes_open_all(nodes);
    (void)nodes_await_leader(nodes);
}

static void propose_to(struct nodes *nodes, uint32_t n, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++) {
        (void)nodes_propose(nodes, n);
        nodes_run(nodes, 1000);
    }
    nodes_must_settle(nodes, 10 * NODES_SECOND);
}

static uint32_t follower(struct nodes *nodes)
{
    return (nodes_await_leader(nodes) + 1) % nodes->count;
}

/* The log is whole again, on the disk too: the next process finds nothing. */
static void check_whole(struct nodes *nodes, uint32_t n)
{
    const uint32_t told = nodes_told(nodes, n, FL_NODE_DAMAGED);
    assert_false(nodes_status(nodes, n).damaged);
    assert_int_equal(nodes_status(nodes, n).durable, nodes_status(nodes, n).last);
    nodes_close(nodes, n);
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    nodes_must_settle(nodes, 10 * NODES_SECOND);
    assert_int_equal(nodes_told(nodes, n, FL_NODE_DAMAGED), told);
}

/* -------------------------------------------------------------------------------------------------- tests */

TEST(test_payloads_that_a_disk_has_lost_come_back_from_another_member)
{
    struct nodes nodes;
    for (uint64_t seed = 1; seed <= seeds_count(5, 50); seed++) {
        begin(&nodes, 3, seed);
        propose_to(&nodes, 0, 120);
        const uint32_t n = follower(&nodes);
        nodes_close(&nodes, n);
        nodes_damage(&nodes, n, 20);
        nodes_damage(&nodes, n, 21);
        nodes_damage(&nodes, n, 90);
        assert_int_equal(nodes_open(&nodes, n), FL_OK);
        assert_true(nodes_status(&nodes, n).damaged);
        assert_int_equal(nodes_told(&nodes, n, FL_NODE_DAMAGED), 1);
        propose_to(&nodes, 0, 5);
        nodes_run(&nodes, 5 * NODES_SECOND);
        assert_int_equal(nodes_told(&nodes, n, FL_NODE_MENDED), 1);
        check_whole(&nodes, n);
        nodes_end(&nodes);
    }
}

/* They come in parts. */
TEST(test_large_entries_that_a_disk_has_lost_come_back_too)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 11);
    nodes.command_size = 20000;
    nodes.options.limits.part_size = 4096;
    nodes.options.segment_size = 1 << 20;
    nodes_open_all(&nodes);
    (void)nodes_await_leader(&nodes);
    propose_to(&nodes, 0, 10);
    const uint32_t n = follower(&nodes);
    nodes_close(&nodes, n);
    nodes_damage(&nodes, n, 5);
    nodes_damage(&nodes, n, 6);
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_told(&nodes, n, FL_NODE_MENDED), 1);
    check_whole(&nodes, n);
    nodes_end(&nodes);
}

/* One of three has lost an entry and another one is away: nothing can be committed before the first one is
 * whole. */
TEST(test_a_cluster_goes_on_when_the_member_that_it_needs_is_whole_again)
{
    struct nodes nodes;
    begin(&nodes, 3, 7);
    propose_to(&nodes, 0, 40);
    const uint32_t leader = nodes_await_leader(&nodes), damaged = (leader + 1) % 3, away = (leader + 2) % 3;
    nodes_close(&nodes, damaged);
    nodes_damage(&nodes, damaged, 10);
    nodes_close(&nodes, away);
    nodes_close(&nodes, leader);
    assert_int_equal(nodes_open(&nodes, damaged), FL_OK);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, damaged).unreadable, 10);
    assert_int_equal(nodes_open(&nodes, leader), FL_OK);
    propose_to(&nodes, leader, 10);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, damaged).unreadable, 0);
    check_whole(&nodes, damaged);
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_end(&nodes);
}

/* The first entry says who the members are, later ones what date it is. */
TEST(test_members_and_dates_that_could_not_be_read_are_learnt_again)
{
    struct nodes nodes;
    begin(&nodes, 3, 8);
    propose_to(&nodes, 0, 20);
    const uint32_t n = follower(&nodes);
    nodes_close(&nodes, n);
    nodes_damage(&nodes, n, 1);
    nodes_damage(&nodes, n, 2);
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, n).peer_count, 3);
    check_whole(&nodes, n);
    nodes_end(&nodes);
}

/* What the others need of this one's log they get once it is whole again; a leader is no exception. */
TEST(test_damage_that_a_leader_finds_when_a_member_lacks_entries_is_mended)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 9);
    nodes.command_size = 200;
    nodes.options.segment_size = 16384;
    nodes.options.cache_size = 4096;
    nodes_open_all(&nodes);
    const uint32_t leader = nodes_await_leader(&nodes), away = (leader + 1) % 3;
    propose_to(&nodes, leader, 20);
    nodes_close(&nodes, away);
    propose_to(&nodes, leader, 200);
    nodes_damage(&nodes, leader, 50);
    nodes.wants_entries = true;
    assert_int_equal(nodes_open(&nodes, away), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_told(&nodes, leader, FL_NODE_DAMAGED), 1);
    assert_int_equal(nodes_told(&nodes, leader, FL_NODE_MENDED), 1);
    assert_int_equal(nodes_told(&nodes, leader, FL_NODE_FAILED), 0);
    check_whole(&nodes, leader);
    nodes_end(&nodes);
}

/* ----------------------------------------------------------------------------------- reading all there is */

static void begin_with_scrubs(struct nodes *nodes, uint64_t seed)
{
    nodes_init(nodes, 3, seed);
    nodes->saves = true;
    nodes->command_size = 200;
    nodes->padding = 600000; /* Three chunks. */
    nodes->options.segment_size = 16384;
    nodes->options.cache_size = 4096;
    nodes->options.scrub_rate = 1 << 20;
    nodes->options.scrub_every_us = 5 * NODES_SECOND;
    nodes_open_all(nodes);
    (void)nodes_await_leader(nodes);
}

/* How much the last complete reading found; UINT64_MAX: there was none. */
static uint64_t last_found(const struct nodes *nodes, uint32_t n)
{
    uint64_t found = UINT64_MAX;
    for (uint32_t k = 0; k < nodes->hosts[n].event_count; k++)
        if (nodes->hosts[n].events[k].event.kind == FL_NODE_SCRUBBED)
            found = nodes->hosts[n].events[k].event.entries;
    return found;
}

/* Until a reading has ended: the next one begins at the beginning. */
static void await_reading(struct nodes *nodes, uint32_t n)
{
    uint64_t last_us = nodes_status(nodes, n).scrubbed_us;
    while (nodes_status(nodes, n).scrubbed_us == last_us)
        nodes_run(nodes, NODES_SECOND / 10);
}

/* Another bit in the newest snapshot, so far from its beginning. */
static void damage_snapshot(const struct nodes *nodes, uint32_t n, uint64_t offset)
{
    char path[64];
    size_t size;
    (void)snprintf(path, sizeof path, "data/snapshot-%016llx",
                   (unsigned long long)nodes_status(nodes, n).snapshot);
    assert_non_null(fl__disk_bytes(nodes->hosts[n].disk, path, &size));
    fl__disk_flip(nodes->hosts[n].disk, path, offset, 8);
}

TEST(test_damage_that_nobody_has_run_into_is_found_and_mended)
{
    struct nodes nodes;
    begin_with_scrubs(&nodes, 20);
    propose_to(&nodes, 0, 100);
    nodes_snapshot(&nodes);
    propose_to(&nodes, 0, 100);
    nodes_run(&nodes, 10 * NODES_SECOND);
    const uint32_t n = follower(&nodes);
    assert_int_equal(last_found(&nodes, n), 0);
    await_reading(&nodes, n);
    nodes_damage(&nodes, n, nodes_status(&nodes, n).snapshot + 10);
    damage_snapshot(&nodes, n, 300000);
    damage_snapshot(&nodes, n, 599000);
    await_reading(&nodes, n);
    const struct fl_node_status status = nodes_status(&nodes, n);
    assert_int_equal(status.scrub_found, 3);
    assert_int_equal(status.mended, 3);
    assert_false(status.damaged);
    nodes_run(&nodes, 10 * NODES_SECOND);
    assert_int_equal(last_found(&nodes, n), 0);
    assert_true(nodes_status(&nodes, n).scrubbed_us > status.scrubbed_us);
    check_whole(&nodes, n);
    nodes_end(&nodes);
}

/* Where a page takes whole records with it, what the machine has made of them is saved instead. */
TEST(test_records_that_are_lost_as_a_whole_are_replaced_by_the_state)
{
    struct nodes nodes;
    begin_with_scrubs(&nodes, 21);
    propose_to(&nodes, 0, 300);
    const uint32_t n = nodes_await_leader(&nodes);
    const struct nodes_record place = nodes_record(&nodes, n, 100);
    fl__disk_set_unreadable(nodes.hosts[n].disk, place.path, place.offset / PAGE * PAGE, PAGE);
    nodes_run(&nodes, 20 * NODES_SECOND);
    assert_int_equal(nodes_told(&nodes, n, FL_NODE_FAILED), 0);
    assert_int_equal(nodes_told(&nodes, n, FL_NODE_MENDED), 1);
    assert_true(nodes_status(&nodes, n).snapshot >= 300);
    propose_to(&nodes, n, 5);
    assert_int_equal(nodes_status(&nodes, n).durable, nodes_status(&nodes, n).last);
    nodes_close(&nodes, n); /* The file is as it was: a start passes over what the snapshot has. */
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    assert_false(nodes_status(&nodes, n).damaged);
    propose_to(&nodes, n, 5);
    assert_false(nodes_status(&nodes, n).damaged);
    nodes_end(&nodes);
}

/* How often others found that a member had lost entries; each time it has to know that itself. */
static uint32_t known_losses(const struct nodes *nodes)
{
    uint32_t count = 0;
    for (uint32_t n = 0; n < nodes->count; n++) {
        for (uint32_t k = 0; k < nodes->hosts[n].event_count; k++) {
            const struct fl_node_event *event = &nodes->hosts[n].events[k].event;
            if (event->kind != FL_NODE_DATA_LOSS)
                continue;
            assert_true(event->is_known);
            count++;
        }
    }
    return count;
}

/* A page of an older file is gone with all records in it, in the middle of the log. The others have them. */
TEST(test_a_log_that_breaks_off_in_an_older_file_is_sent_again_from_there)
{
    struct nodes nodes;
    uint32_t losses = 0;
    for (uint64_t seed = 1; seed <= seeds_count(5, 50); seed++) {
        begin(&nodes, 3, seed);
        propose_to(&nodes, 0, 200);
        const uint32_t n = follower(&nodes);
        nodes.wants_entries = true;
        nodes_close(&nodes, n);
        const struct nodes_record place = nodes_record(&nodes, n, 100);
        fl__disk_set_unreadable(nodes.hosts[n].disk, place.path, place.offset / PAGE * PAGE, PAGE);
        propose_to(&nodes, (n + 1) % 3, 10);
        for (uint32_t life = 0; life < 3; life++) {
            assert_int_equal(nodes_open(&nodes, n), FL_OK);
            assert_int_equal(nodes_status(&nodes, n).damaged, life == 0);
            if (life == 0)
                assert_true(nodes_status(&nodes, n).last < 100);
            propose_to(&nodes, (n + 1) % 3, 100);
            assert_int_equal(nodes_status(&nodes, n).durable, nodes_status(&nodes, n).last);
            nodes_close(&nodes, n);
        }
        losses += known_losses(&nodes);
        nodes_end(&nodes);
    }
    assert_true(losses > 0);
}

TEST(test_reading_all_keeps_to_its_rate_and_can_be_turned_off)
{
    struct nodes nodes;
    begin_with_scrubs(&nodes, 22);
    propose_to(&nodes, 0, 100); /* At least 20,000 bytes: */
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(fl_node_scrub_rate(nodes.hosts[n].node, n == 0 ? 1000 : 0), FL_OK);
    nodes_run(&nodes, 15 * NODES_SECOND);
    assert_true(nodes_status(&nodes, 0).is_scrubbing);
    assert_int_equal(last_found(&nodes, 0), UINT64_MAX);
    nodes_run(&nodes, 60 * NODES_SECOND);
    assert_int_equal(last_found(&nodes, 0), 0);
    assert_int_equal(last_found(&nodes, 1), UINT64_MAX);
    nodes_end(&nodes);
}

/* The others' logs begin behind what this one has lost. */
TEST(test_what_nobody_has_any_more_comes_with_a_snapshot)
{
    struct nodes nodes;
    begin_with_scrubs(&nodes, 23);
    propose_to(&nodes, 0, 150);
    const uint32_t n = follower(&nodes);
    nodes_close(&nodes, n);
    nodes_damage(&nodes, n, 50);
    for (uint32_t k = 0; k < 3; k++) {
        propose_to(&nodes, (n + 1) % 3, 100);
        nodes_snapshot(&nodes);
    }
    assert_true(nodes_status(&nodes, (n + 1) % 3).compacted > 50);
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    nodes_run(&nodes, 5 * NODES_SECOND);
    check_whole(&nodes, n);
    nodes_end(&nodes);
}

/* The newest snapshot is damaged, and so is an entry that only this snapshot makes up for. */
TEST(test_damage_to_a_snapshot_and_to_what_it_covers_is_mended)
{
    struct nodes nodes;
    begin_with_scrubs(&nodes, 25);
    propose_to(&nodes, 0, 100);
    nodes_snapshot(&nodes);
    const uint32_t n = follower(&nodes);
    const fl_index older = nodes_status(&nodes, n).snapshot;
    propose_to(&nodes, 0, 100);
    nodes_snapshot(&nodes);
    propose_to(&nodes, 0, 20);
    nodes_damage(&nodes, n, older + 10);
    damage_snapshot(&nodes, n, 300000);
    nodes_close(&nodes, n);
    nodes.options.scrub_every_us = 0; /* A week. */
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    nodes_run(&nodes, 10 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, n).mended, 1);
    assert_int_equal(nodes_told(&nodes, n, FL_NODE_FAILED), 0);
    assert_int_equal(nodes_status(&nodes, n).durable, nodes_status(&nodes, n).last);
    nodes_end(&nodes);
}

/* The disk of one node loses something again and again, while it runs or rests. */
static void trouble(struct nodes *nodes, uint32_t victim)
{
    const bool rests = nodes_random(nodes, 2) == 0;
    propose_to(nodes, (victim + 1) % 3, 20 + (uint32_t)nodes_random(nodes, 40));
    if (nodes_random(nodes, 3) == 0)
        nodes_snapshot(nodes);
    const struct fl_node_status status = nodes_status(nodes, victim);
    if (rests)
        nodes_close(nodes, victim);
    for (uint64_t k = nodes_random(nodes, 4); k > 0; k--)
        nodes_damage(nodes, victim, status.last - nodes_random(nodes, 15));
    if (rests)
        assert_int_equal(nodes_open(nodes, victim), FL_OK);
    nodes_run(nodes, nodes_random(nodes, 4 * NODES_SECOND));
}

TEST(test_in_peace_no_hole_remains)
{
    struct nodes nodes;
    for (uint64_t seed = 100; seed < 100 + seeds_count(12, 200); seed++) {
        begin_with_scrubs(&nodes, seed);
        const uint32_t victim = (uint32_t)nodes_random(&nodes, 3);
        for (int k = 0; k < 6; k++)
            trouble(&nodes, victim);
        nodes_must_settle(&nodes, 20 * NODES_SECOND);
        nodes_run(&nodes, 30 * NODES_SECOND);
        const struct fl_node_status status = nodes_status(&nodes, victim);
        assert_int_equal(last_found(&nodes, victim), 0);
        assert_int_equal(nodes_told(&nodes, victim, FL_NODE_FAILED), 0);
        assert_true(!status.damaged && status.durable == status.last);
        nodes_end(&nodes);
    }
}

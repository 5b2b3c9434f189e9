/* node_fatal_test.c - entries that kill the process, and the ways past them: fl_node_skip().
 *
 * A machine "dies" by holding the entry; the test then kills the node, and keeps its crash record as it was.
 * FL_TEST_CASES sets the number of random runs, FL_TEST_LONG=1 makes it many, FL_TEST_SEED runs one,
 * FL_TEST_TRACE=1 shows what nodes say. */
#include "host/common/limits.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/roster.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#define STEP_US 20000
#define ALL UINT32_MAX

static struct nodes nodes;
static struct {
    bool is_fatal[NODES_COMMANDS_MAX + 1]; /* By the command's number. */
    uint32_t immune;                       /* Hosts, as bits. */
    bool is_dying[NODES_MAX];
    uint32_t deaths[NODES_MAX], knows[NODES_MAX];
    struct fl_crash_record records[NODES_MAX];
    struct fl_error_report report;
} world;

static bool dies(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    const uint32_t n = (uint32_t)(host - nodes.hosts);
    uint32_t number = 0;
    *why = NULL;
    if (entry->data)
        memcpy(&number, entry->data, sizeof number);
    else /* It may have been shown as a command before it was skipped. */
        host->coming[entry->index % 8].index = 0;
    world.is_dying[n] = world.is_fatal[number] && !(world.immune >> n & 1);
    return world.is_dying[n];
}

static void start(uint32_t n)
{
    nodes.options.crash_record = &world.records[n];
    world.is_dying[n] = false;
    if (nodes_open(&nodes, n) != FL_OK)
        fail_msg("node %u: %s", n, nodes.hosts[n].report.text);
    fl__level_limit(nodes.hosts[n].node, world.knows[n]);
}

static void kill_node(uint32_t n)
{
    const struct fl_crash_record record = world.records[n];
    nodes_kill(&nodes, n);
    world.records[n] = record;
    world.is_dying[n] = false;
}

static void restart(uint32_t n)
{
    nodes_close(&nodes, n);
    start(n);
}

/* Time passes, and a service manager starts the nodes that die. */
static void run(fl_time_us duration)
{
    for (fl_time_us passed = 0; passed < duration; passed += STEP_US) {
        nodes_run(&nodes, STEP_US);
        for (uint32_t n = 0; n < nodes.count; n++) {
            if (!nodes.hosts[n].node || !world.is_dying[n])
                continue;
            kill_node(n);
            world.deaths[n]++;
            start(n);
        }
    }
}

static void begin_at(uint32_t count, uint64_t seed, uint32_t level)
{
    memset(&world, 0, sizeof world);
    nodes_init(&nodes, count, seed);
    nodes.holds = dies;
    nodes.options.upgrade = FL_UPGRADE_MANUAL;
    nodes.options.segment_size = 4096;
    for (uint32_t n = 0; n < count; n++) {
        world.knows[n] = level;
        start(n);
    }
    nodes_propose(&nodes, nodes_await_leader(&nodes));
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
}

static void begin(uint32_t count, uint64_t seed)
{
    begin_at(count, seed, 0);
}

static uint32_t find_leader(void)
{
    for (uint32_t n = 0; n < nodes.count; n++)
        if (nodes_status(&nodes, n).role == FL_LEADER)
            return n;
    fail_msg("nobody leads");
    return 0;
}

static struct nodes_ask *propose_fatal(uint32_t n)
{
    world.is_fatal[nodes.commands + 1] = true;
    return nodes_propose(&nodes, n);
}

/* Returns the entry's index, once all that can die in it have stopped. */
static fl_index poison(uint32_t n)
{
    const fl_index index = nodes_status(&nodes, find_leader()).last + 1;
    propose_fatal(n);
    run(20 * NODES_SECOND);
    return index;
}

static int ask(uint32_t n, fl_index index, enum fl_skip how)
{
    return fl_node_skip(nodes.hosts[n].node, index, how, &world.report);
}

static void skip_entry(fl_index index, enum fl_skip how)
{
    if (ask(find_leader(), index, how) != FL_OK)
        fail_msg("%s", world.report.text);
    run(5 * NODES_SECOND);
}

static void write_some(uint32_t n, uint32_t count)
{
    nodes.command_size = 1000;
    for (uint32_t k = 0; k < count; k++)
        nodes_propose(&nodes, n);
    nodes.command_size = sizeof(uint32_t);
    run(NODES_SECOND);
}

static uint32_t count_fatal(uint32_t n)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < nodes.hosts[n].count; k++)
        count += world.is_fatal[nodes.hosts[n].list[k]];
    return count;
}

static bool has_said(uint32_t n, const char *text)
{
    for (uint32_t k = 0; k < nodes.hosts[n].event_count; k++)
        if (strstr(nodes.hosts[n].events[k].text, text))
            return true;
    return false;
}

/* All nodes serve, and have the same state. */
static void expect_agreement(void)
{
    const struct nodes_host *first = &nodes.hosts[0];
    nodes_must_settle(&nodes, 60 * NODES_SECOND);
    for (uint32_t n = 0; n < nodes.count; n++) {
        const struct nodes_host *host = &nodes.hosts[n];
        const struct fl_node_status status = nodes_status(&nodes, n);
        if (status.damaged || host->count != first->count || host->place.time_us != first->place.time_us ||
            memcmp(host->list, first->list, host->count * sizeof *host->list) != 0)
            fail_msg("seed %llu: node %u differs. %s", (unsigned long long)nodes.seed, n, status.damage);
    }
}

/* The same now, and after all have replayed; so many fatal commands are in that state. */
static void expect_state(uint32_t fatal_count)
{
    for (int round = 0; round < 2; round++) {
        expect_agreement();
        assert_int_equal(count_fatal(0), fatal_count);
        for (uint32_t n = 0; n < nodes.count; n++)
            restart(n);
        run(5 * NODES_SECOND);
    }
}

/* ----------------------------------------------------------------------------------------------- stopping */

TEST(test_nodes_die_twice_then_stay_and_skip_the_entry)
{
    for (uint32_t count = 1; count <= 3; count += 2) {
        begin(count, count);
        const fl_index index = poison(0);
        for (uint32_t n = 0; n < count; n++) {
            const struct fl_node_status status = nodes_status(&nodes, n);
            assert_int_equal(world.deaths[n], 2);
            assert_true(status.fatal == index && status.applied == index - 1 && status.has_leader);
            assert_true(status.damaged && !status.ready && !status.fatal_was_applied);
            assert_int_equal(nodes_propose(&nodes, n)->outcome, FL_EUNAVAILABLE);
        }
        restart(0);
        run(10 * NODES_SECOND);
        skip_entry(index, FL_SKIP_EVERYWHERE);
        assert_int_equal(nodes_status(&nodes, 0).skipped, 1);
        assert_true(nodes_status(&nodes, 0).snapshot > index);
        assert_false(has_said(0, "which it had applied"));
        write_some(0, 1);
        expect_state(0);
        assert_int_equal(world.deaths[0], 2);
        nodes_end(&nodes);
    }
}

TEST(test_an_orderly_stop_is_no_death)
{
    begin(1, 1);
    propose_fatal(0);
    for (int k = 0; k < 4; k++) {
        nodes_run(&nodes, 3 * NODES_SECOND);
        assert_true(world.is_dying[0]);
        restart(0);
    }
    nodes_release(&nodes);
}

TEST(test_applying_the_entry_ends_its_count)
{
    begin(1, 2);
    propose_fatal(0);
    for (int k = 0; k < 3; k++) {
        nodes_run(&nodes, 3 * NODES_SECOND);
        assert_true(world.is_dying[0]);
        kill_node(0);
        world.immune = ALL;
        start(0);
        expect_agreement();
        world.immune = 0;
        kill_node(0);
        start(0);
    }
    nodes_release(&nodes);
}

TEST(test_trying_again_costs_one_death_at_most)
{
    begin(1, 3);
    const fl_index index = poison(0);
    assert_int_equal(ask(0, index + 1, FL_SKIP_RETRY), FL_EINVAL);
    skip_entry(index, FL_SKIP_RETRY);
    assert_int_equal(world.deaths[0], 3);
    assert_int_equal(nodes_status(&nodes, 0).fatal, index);
    world.immune = ALL;
    skip_entry(index, FL_SKIP_RETRY);
    expect_state(1);
    nodes_end(&nodes);
}

TEST(test_another_program_tries_again_by_itself)
{
    begin(1, 4);
    (void)poison(0);
    world.immune = ALL;
    nodes.options.program_id++;
    restart(0);
    expect_state(1);
    nodes_end(&nodes);
}

TEST(test_a_node_tries_an_entry_again_only_if_its_build_has_applied_it)
{
    for (uint32_t is_new_build = 0; is_new_build < 2; is_new_build++) {
        begin(1, 27);
        world.immune = ALL;
        const fl_index index = poison(0);
        world.immune = 0;
        nodes.options.program_id += is_new_build;
        restart(0);
        run(60 * NODES_SECOND); /* The pauses are 10, 20 and 40 seconds. */
        assert_int_equal(world.deaths[0], is_new_build ? 2 : 4);
        world.immune = ALL;
        run(60 * NODES_SECOND);
        assert_int_equal(nodes_status(&nodes, 0).fatal, is_new_build ? index : 0);
        assert_int_equal(count_fatal(0), !is_new_build);
        nodes_release(&nodes);
    }
}

static struct fl_crash_record in_prefetch;
static uint32_t prefetches;

static void note_prefetch(void *host, const struct fl_io_buffer *commands, uint32_t count)
{
    (void)host, (void)commands, (void)count;
    in_prefetch = world.records[0];
    prefetches++;
}

TEST(test_a_death_in_prefetch_is_not_repeated)
{
    begin(1, 5);
    nodes.prefetch = note_prefetch;
    restart(0);
    run(3 * NODES_SECOND);
    assert_true(prefetches > 0);
    nodes_kill(&nodes, 0);
    world.records[0] = in_prefetch;
    prefetches = 0;
    start(0);
    expect_agreement();
    assert_int_equal(prefetches, 0);
    nodes_end(&nodes);
}

static bool runs_out_of_memory(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    if (dies(host, entry, why))
        fl_node_abandon(host->node, "memory ran out");
    world.is_dying[host - nodes.hosts] = false;
    return false; /* The list gets the command, as a state gets a part of one. */
}

TEST(test_an_abandoned_state_is_made_anew_without_a_restart)
{
    for (int has_snapshot = 0; has_snapshot < 2; has_snapshot++) {
        begin(3, 6);
        nodes.holds = runs_out_of_memory;
        if (has_snapshot)
            nodes_snapshot(&nodes);
        const fl_index index = nodes_status(&nodes, find_leader()).last + 1;
        propose_fatal(find_leader());
        write_some(find_leader(), 2); /* A third would wait for room, and be refused after the stop. */
        run(10 * NODES_SECOND);
        assert_int_equal(nodes_status(&nodes, 1).fatal, index);
        assert_int_equal(ask(1, index, FL_SKIP_RETRY), FL_OK);
        run(10 * NODES_SECOND);
        assert_int_equal(count_fatal(1), 1);
        skip_entry(index, FL_SKIP_EVERYWHERE);
        assert_false(has_said(0, "which it had applied"));
        expect_state(0);
        assert_int_equal(nodes.hosts[0].count, 3);
        nodes_release(&nodes);
    }
}

/* ---------------------------------------------------------------------------------- somebody has applied */

TEST(test_what_a_member_has_applied_is_copied_and_never_skipped)
{
    begin(3, 7);
    world.immune = 1u << 1;
    const fl_index index = poison(1);
    assert_int_equal(find_leader(), 1);
    assert_int_equal(ask(1, index, FL_SKIP_FORCED), FL_EREFUSED);
    write_some(1, 3);
    assert_int_equal(ask(0, index, FL_SKIP_COPY), FL_OK);
    assert_int_equal(ask(2, index, FL_SKIP_COPY), FL_OK);
    run(10 * NODES_SECOND);
    expect_state(1);
    assert_int_equal(world.deaths[0] + world.deaths[2], 4);
    assert_int_equal(nodes_status(&nodes, 0).skipped, 0);
    nodes_end(&nodes);
}

TEST(test_a_node_keeps_trying_an_entry_that_a_majority_has_applied)
{
    begin(3, 28);
    world.immune = ALL & ~1u;
    propose_fatal(1);
    run(60 * NODES_SECOND); /* The pauses are 10, 20 and 40 seconds. */
    assert_int_equal(world.deaths[0], 4);
    world.immune = ALL;
    run(20 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, 0).fatal, 0);
    expect_state(1);
    nodes_end(&nodes);
}

TEST(test_no_node_tries_again_if_the_cluster_needs_its_vote)
{
    for (uint32_t count = 2; count <= 5; count++) {
        begin(count, 29);
        world.immune = (1u << count / 2) - 1; /* One less than a majority. */
        (void)poison(0);
        run(60 * NODES_SECOND);
        for (uint32_t n = count / 2; n < count; n++)
            assert_int_equal(world.deaths[n], 2);
        nodes_release(&nodes);
    }
}

TEST(test_a_planned_retry_waits_while_a_member_of_the_majority_is_down)
{
    begin(3, 30);
    world.immune = ALL & ~1u;
    propose_fatal(1);
    run(8 * NODES_SECOND);
    assert_true(world.deaths[0] == 2 && nodes.hosts[0].node->fatal.retry_at != 0);
    nodes_close(&nodes, 2);
    run(60 * NODES_SECOND);
    assert_int_equal(world.deaths[0], 2);
    start(2);
    run(8 * NODES_SECOND);
    assert_int_equal(world.deaths[0], 3);
    nodes_release(&nodes);
}

static bool kills_the_first_and_holds_the_others(struct nodes_host *host, const struct fl_entry *entry,
                                                 const char **why)
{
    const bool is_held = dies(host, entry, why);
    world.is_dying[1] = world.is_dying[2] = false;
    return is_held;
}

/* These peers have stopped nowhere, but they have not survived the entry either. */
TEST(test_peers_that_are_still_within_the_entry_cause_no_retry)
{
    begin(3, 31);
    nodes.holds = kills_the_first_and_holds_the_others;
    propose_fatal(1);
    run(60 * NODES_SECOND);
    assert_int_equal(world.deaths[0], 2);
    nodes_release(&nodes);
}

TEST(test_an_entry_that_was_applied_before_a_restart_needs_force)
{
    begin(3, 8);
    world.immune = ALL;
    const fl_index index = poison(0);
    world.immune = 0;
    for (uint32_t n = 0; n < 3; n++)
        restart(n);
    run(20 * NODES_SECOND);
    assert_true(nodes_status(&nodes, 2).fatal_was_applied);
    assert_int_equal(ask(find_leader(), index, FL_SKIP_EVERYWHERE), FL_EREFUSED);
    skip_entry(index, FL_SKIP_FORCED);
    assert_true(has_said(2, "which it had applied"));
    expect_state(0);
    nodes_release(&nodes);
}

static void cut_off(uint32_t n, bool is_cut)
{
    for (uint32_t other = 0; other < nodes.count; other++) {
        nodes_link(&nodes, n, other, !is_cut);
        nodes_link(&nodes, other, n, !is_cut);
    }
}

/* The member has the entry in its memory alone, in one snapshot, or in both; it was down, or only cut off. */
TEST(test_a_member_that_was_away_discards_the_entry)
{
    for (uint32_t variant = 0; variant < 6; variant++) {
        const uint32_t snapshots = variant / 2, is_down = variant % 2;
        begin(3, 9 + variant);
        world.immune = 1u << 2;
        const fl_index index = poison(2);
        for (uint32_t k = 0; k < snapshots; k++) {
            write_some(2, 20);
            assert_int_equal(fl_node_snapshot(nodes.hosts[2].node), FL_OK);
            run(NODES_SECOND);
        }
        assert_int_equal(nodes_status(&nodes, 2).compacted >= index, snapshots == 2);
        if (is_down)
            nodes_close(&nodes, 2);
        cut_off(2, true);
        run(20 * NODES_SECOND);
        assert_int_equal(ask(find_leader(), index, FL_SKIP_EVERYWHERE), FL_EREFUSED);
        skip_entry(index, FL_SKIP_FORCED);
        assert_int_equal(nodes_told(&nodes, 0, FL_NODE_SNAPSHOT),
                         1); /* None at the markers before the skip. */
        cut_off(2, false);
        if (is_down)
            start(2);
        run(20 * NODES_SECOND);
        assert_true(has_said(2, "which it had applied") && !has_said(0, "which it had applied"));
        expect_state(0);
        assert_int_equal(nodes.hosts[2].count, 1 + 20 * snapshots);
        assert_int_equal(nodes_told(&nodes, 2, FL_NODE_SKIPPED), 1);
        nodes_release(&nodes);
    }
}

/* ----------------------------------------------------------------------------------------------- skipping */

TEST(test_a_wrong_index_and_a_second_operator_change_nothing)
{
    begin(3, 20);
    const fl_index index = poison(0);
    const uint32_t leader = find_leader();
    assert_int_equal(ask(leader, index - 1, FL_SKIP_FORCED), FL_EINVAL);
    assert_int_equal(ask(leader, index + 1, FL_SKIP_FORCED), FL_EINVAL);
    assert_int_equal(ask((leader + 1) % 3, index, FL_SKIP_FORCED), FL_ENOTLEADER);
    assert_int_equal(ask(leader, index, FL_SKIP_EVERYWHERE), FL_OK);
    skip_entry(index, FL_SKIP_EVERYWHERE);
    skip_entry(index, FL_SKIP_EVERYWHERE);
    assert_int_equal(nodes_status(&nodes, 0).skipped, 1);
    expect_state(0);
    nodes_end(&nodes);
}

TEST(test_a_second_fatal_entry_is_skipped_in_its_turn)
{
    begin(3, 21);
    const uint32_t leader = find_leader();
    const fl_index index = nodes_status(&nodes, leader).last + 1;
    propose_fatal(leader);
    nodes_propose(&nodes, leader);
    (void)poison(leader);
    skip_entry(index, FL_SKIP_EVERYWHERE);
    run(20 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, 0).fatal, index + 2);
    skip_entry(index + 2, FL_SKIP_EVERYWHERE);
    expect_state(0);
    assert_int_equal(nodes.hosts[0].count, 2);
    nodes_end(&nodes);
}

TEST(test_a_skip_that_is_not_committed_has_no_effect)
{
    begin(3, 22);
    const fl_index index = poison(0);
    const uint32_t leader = find_leader();
    cut_off(leader, true);
    assert_int_equal(ask(leader, index, FL_SKIP_EVERYWHERE), FL_OK);
    run(NODES_SECOND);
    world.immune = ALL;
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(ask(n, index, FL_SKIP_RETRY), FL_OK);
    run(10 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, leader).applied, index - 1);
    cut_off(leader, false);
    run(10 * NODES_SECOND);
    expect_state(1);
    assert_int_equal(nodes_status(&nodes, leader).skipped, 0);
    nodes_end(&nodes);
}

TEST(test_a_member_that_catches_up_does_not_die_first)
{
    begin(3, 23);
    nodes.options.segment_size = 1 << 20; /* With small files, the leader would send its state instead. */
    nodes.options.limits.message_entries = nodes.options.limits.window_messages = 1;
    nodes_close(&nodes, 2);
    const uint32_t leader = nodes_await_leader(&nodes);
    const fl_index index = nodes_status(&nodes, leader).last + 1;
    propose_fatal(leader);
    write_some(leader, 10);
    run(20 * NODES_SECOND);
    skip_entry(index, FL_SKIP_FORCED);
    start(2);
    run(10 * NODES_SECOND);
    assert_int_equal(world.deaths[2], 0);
    assert_true(has_said(2, "skips entry"));
    expect_state(0);
    nodes_end(&nodes);
}

TEST(test_a_skip_leaves_level_1_once_all_members_have_snapshots)
{
    begin_at(3, 24, FL__LEVEL_FIRST);
    world.knows[0] = world.knows[1] = 0;
    const fl_index index = poison(0);
    assert_int_equal(ask(find_leader(), index, FL_SKIP_FORCED), FL_EVERSION);
    assert_non_null(strstr(world.report.text, "the state machine of n2 has no snapshots"));
    world.knows[2] = 0;
    restart(2);
    run(10 * NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, 0).level, FL__LEVEL_FIRST);
    skip_entry(index, FL_SKIP_EVERYWHERE);
    assert_int_equal(nodes_status(&nodes, 0).level, FL__LEVEL_FLOOR);
    expect_state(0);
    nodes_end(&nodes);
}

TEST(test_a_fatal_entry_below_the_floor_can_be_skipped)
{
    begin_at(3, 25, FL__LEVEL_MEMBERS);
    const fl_index index = poison(0);
    for (uint32_t n = 0; n < 3; n++) {
        world.knows[n] = 0;
        restart(n);
    }
    run(20 * NODES_SECOND);
    skip_entry(index, FL_SKIP_FORCED);
    assert_int_equal(nodes_status(&nodes, 0).level, FL__LEVEL_FLOOR);
    expect_state(0);
    nodes_end(&nodes);
}

static fl_index fatal_tick;

static bool dies_in_ticks_too(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    return dies(host, entry, why) || (world.is_dying[0] = entry->index == fatal_tick);
}

TEST(test_a_node_that_dies_in_a_skipped_entry_stops_again)
{
    begin(1, 25);
    const fl_index index = poison(0);
    fatal_tick = index;
    nodes.holds = dies_in_ticks_too;
    skip_entry(index, FL_SKIP_EVERYWHERE);
    run(10 * NODES_SECOND);
    assert_int_equal(world.deaths[0], 4);
    assert_true(nodes_status(&nodes, 0).fatal_is_tick);
    assert_int_equal(ask(0, index, FL_SKIP_FORCED), FL_EINVAL);
    nodes_end(&nodes);
}

static bool agree(void *context, const struct fl_remains *remains)
{
    (void)context, (void)remains;
    return true;
}

TEST(test_a_recovered_node_keeps_the_skip)
{
    begin(3, 26);
    const fl_index index = poison(0);
    nodes.hosts[0].is_slow_to_save = true;
    skip_entry(index, FL_SKIP_EVERYWHERE);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(&nodes, n);
    struct fl_io *io = fl__memory_create(nodes.world, nodes.hosts[0].disk);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, nodes.cluster_id, &world.report), FL_OK);
    fl__memory_destroy(io);
    nodes.count = nodes.founders = 1;
    start(0);
    run(5 * NODES_SECOND);
    expect_state(0);
    assert_int_equal(world.deaths[0], 2);
    nodes.count = 3;
    nodes_end(&nodes);
}

/* ------------------------------------------------------------------------------------------- random lives */

/* Whatever it is, at whichever node: the nodes refuse what is not safe. */
static void operate(uint32_t n)
{
    const fl_index index = nodes_status(&nodes, (uint32_t)nodes_random(&nodes, nodes.count)).fatal;
    const enum fl_skip how = (enum fl_skip)(FL_SKIP_RETRY + nodes_random(&nodes, 4));
    for (uint32_t k = 0; k < nodes.count; k++)
        if (nodes.hosts[k].node && (k == n || how >= FL_SKIP_EVERYWHERE))
            (void)ask(k, index, how);
}

static void act(void)
{
    const uint32_t n = (uint32_t)nodes_random(&nodes, nodes.count);
    const uint64_t what = nodes_random(&nodes, 24);
    if (!nodes.hosts[n].node) {
        if (what < 8)
            start(n);
    } else if (what == 0) {
        propose_fatal(n);
    } else if (what == 1) {
        world.immune = (uint32_t)nodes_random(&nodes, 2) << n;
    } else if (what == 2) {
        kill_node(n);
        nodes_crash(&nodes, n, FL__SURVIVES_SOME, nodes_random(&nodes, UINT32_MAX));
    } else if (what < 6) {
        cut_off(n, what == 3);
    } else if (what < 10) {
        (void)!fl_node_ask_snapshot(nodes.hosts[n].node);
    } else if (what < 15) {
        write_some(n, 5);
    } else {
        operate(n);
    }
}

/* As `fairlead skip` does, for as long as some node has stopped. */
static void clean_up(void)
{
    for (int round = 0; round < 30; round++) {
        fl_index index = 0;
        run(8 * NODES_SECOND);
        for (uint32_t n = 0; n < nodes.count; n++)
            index = nodes_status(&nodes, n).fatal > index ? nodes_status(&nodes, n).fatal : index;
        bool is_well = true;
        for (uint32_t n = 0; n < nodes.count; n++) {
            is_well &= nodes_status(&nodes, n).ready && !nodes_status(&nodes, n).damaged;
            (void)ask(n, nodes_status(&nodes, n).fatal, FL_SKIP_COPY);
            (void)ask(n, index, FL_SKIP_FORCED);
        }
        if (is_well)
            return;
    }
}

/* An acknowledged command is in the state, unless it was fatal and a node has said that it is lost. */
static void expect_no_silent_loss(void)
{
    bool is_there[NODES_COMMANDS_MAX + 1] = {false};
    for (uint32_t k = 0; k < nodes.hosts[0].count; k++)
        is_there[nodes.hosts[0].list[k]] = true;
    for (const struct nodes_ask *one = nodes.asks; one; one = one->next)
        if (one->outcome == FL_OK && !is_there[one->number] &&
            !(world.is_fatal[one->number] && has_said(one->node, "which it had applied")))
            fail_msg("seed %llu: command %u is lost", (unsigned long long)nodes.seed, one->number);
}

TEST(test_random_lives_with_fatal_entries_end_in_one_state)
{
    const char *one = getenv("FL_TEST_SEED");
    const uint64_t first = one ? strtoull(one, NULL, 10) : 1, count = one ? 1 : seeds_count(12, 150);
    uint32_t skipped = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        begin(3, seed);
        propose_fatal(0);
        world.immune = (uint32_t)nodes_random(&nodes, 3);
        for (int k = 0; k < 100; k++) {
            act();
            run(nodes_random(&nodes, 4) == 0 ? 2 * NODES_SECOND : STEP_US);
        }
        for (uint32_t n = 0; n < nodes.count; n++) {
            cut_off(n, false);
            if (!nodes.hosts[n].node)
                start(n);
        }
        clean_up();
        expect_agreement();
        expect_no_silent_loss();
        skipped += nodes_status(&nodes, 0).skipped;
        nodes_release(&nodes);
    }
    assert_true(skipped > 0 || count < 4);
}

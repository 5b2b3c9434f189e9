/* node_restart_test.c - whole nodes once something is over: a process, a leadership, a founding that came to
 * nothing. Whatever was counted or remembered for it must not weigh on what comes after. So most tests end in
 * calm, where every node has to do a write at once.
 *
 * FL_TEST_CASES sets the number of random runs, FL_TEST_LONG=1 makes it many, FL_TEST_SEED runs one. */
#include <stdint.h>
#include <stdlib.h>

#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#define COUNT 3u
#define LARGE (900u << 10) /* Five such commands are more than may be on their way to a leader. */

static void begin(struct nodes *nodes, uint64_t seed)
{
    nodes_init(nodes, COUNT, seed);
    nodes->options.segment_size = 8 << 20;
    nodes->options.request_timeout_us = 20 * NODES_SECOND;
    nodes_open_all(nodes);
}

static void link_all(struct nodes *nodes, uint32_t n, bool up)
{
    for (uint32_t peer = 0; peer < COUNT; peer++) {
        if (peer == n)
            continue;
        nodes_link(nodes, n, peer, up);
        nodes_link(nodes, peer, n, up);
    }
}

static void check_calm(struct nodes *nodes)
{
    nodes_await_leader(nodes);
    if (!nodes_settle(nodes, 30 * NODES_SECOND))
        fail_msg("seed %llu: it never came to rest", (unsigned long long)nodes->seed);
    for (uint32_t n = 0; n < COUNT; n++) {
        const struct nodes_ask *ask = nodes_propose(nodes, n);
        nodes_run(nodes, NODES_SECOND);
        if (ask->answers != 1 || ask->outcome != FL_OK)
            fail_msg("seed %llu: node %u does not do a write: %s", (unsigned long long)nodes->seed, n,
                     ask->answers ? fl_error_name(ask->outcome) : "no answer");
    }
}

static void end(struct nodes *nodes)
{
    check_calm(nodes);
    nodes_check(nodes);
    nodes_release(nodes);
}

/* The leader tells a repeated command from a new one by its number, and a new process begins at 1. */
TEST(test_a_follower_that_restarted_is_heard_by_the_same_leader)
{
    struct nodes nodes;
    begin(&nodes, 1);
    uint32_t leader = nodes_await_leader(&nodes), follower = (leader + 1) % COUNT;
    for (uint32_t k = 0; k < 20; k++)
        (void)nodes_propose(&nodes, follower);
    check_calm(&nodes);
    fl_term term = nodes_status(&nodes, leader).term;
    nodes_kill(&nodes, follower);
    assert_int_equal(nodes_open(&nodes, follower), FL_OK);
    check_calm(&nodes);
    assert_int_equal(nodes_status(&nodes, leader).term, term);
    end(&nodes);
}

/* What a leader took with it when it was cut off goes to the next one, and the window is free again. */
static void lose_a_full_window(struct nodes *nodes)
{
    struct nodes_ask *asks[2 * 5];
    uint32_t leader = nodes_await_leader(nodes), count = 0;
    link_all(nodes, leader, false);
    nodes->command_size = LARGE;
    for (uint32_t n = 0; n < COUNT; n++)
        for (uint32_t k = 0; n != leader && k < 5; k++)
            asks[count++] = nodes_propose(nodes, n);
    nodes->command_size = sizeof(uint32_t);
    nodes_run(nodes, 4 * NODES_SECOND);
    link_all(nodes, leader, true);
    check_calm(nodes);
    for (uint32_t k = 0; k < count; k++)
        assert_int_equal(asks[k]->outcome, FL_OK);
}

TEST(test_a_window_that_a_lost_leader_filled_is_free_for_the_next)
{
    struct nodes nodes;
    begin(&nodes, 2);
    check_calm(&nodes);
    for (uint32_t k = 0; k < 3; k++)
        lose_a_full_window(&nodes);
    end(&nodes);
}

static bool has_vote_of(const struct nodes *nodes, uint32_t voter, fl_id candidate)
{
    struct fl_node_status status = nodes_status(nodes, voter);
    return status.role == FL_FOLLOWER && status.has_vote && status.vote == candidate;
}

/* Whoever gets the first vote will lead, and nobody hears of it: from now on what it sends is lost. */
static uint32_t await_a_lonely_founder(struct nodes *nodes)
{
    uint32_t n = 0, one = 1;
    for (uint32_t k = 0; !has_vote_of(nodes, one, nodes_status(nodes, n).id); k++) {
        assert_true(k < 1000000);
        n = k % COUNT;
        one = (n + 1 + k / COUNT % 2) % COUNT;
        nodes_run(nodes, 10);
    }
    nodes_link(nodes, n, (n + 1) % COUNT, false);
    nodes_link(nodes, n, (n + 2) % COUNT, false);
    return n;
}

/* Its founding entry is cut, another one takes the place, and both stand in the files that it then reads. */
TEST(test_who_founded_in_vain_starts_again)
{
    struct nodes nodes;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        begin(&nodes, seed);
        uint32_t founder = await_a_lonely_founder(&nodes);
        nodes_run(&nodes, 10 * NODES_SECOND);
        link_all(&nodes, founder, true);
        check_calm(&nodes);
        assert_int_equal(nodes_status(&nodes, founder).truncated_entries, 1);
        nodes_close(&nodes, founder);
        assert_int_equal(nodes_open(&nodes, founder), FL_OK);
        end(&nodes);
    }
}

static void befall(struct nodes *nodes)
{
    uint32_t n = (uint32_t)nodes_random(nodes, COUNT);
    for (uint32_t k = 0; k < 10; k++)
        (void)nodes_propose(nodes, (uint32_t)nodes_random(nodes, COUNT));
    nodes_run(nodes, nodes_random(nodes, 5000));
    switch (nodes_random(nodes, 4)) {
    case 0:
        nodes_kill(nodes, n);
        break;
    case 1:
        nodes_close(nodes, n);
        break;
    case 2:
        nodes_reset(nodes, n, (n + 1) % COUNT);
        return;
    default:
        link_all(nodes, n, false);
        nodes_run(nodes, nodes_random(nodes, 4 * NODES_SECOND));
        link_all(nodes, n, true);
        return;
    }
    nodes_run(nodes, nodes_random(nodes, 2 * NODES_SECOND));
    assert_int_equal(nodes_open(nodes, n), FL_OK);
}

TEST(test_whatever_befell_them_all_nodes_write_in_calm)
{
    struct nodes nodes;
    const char *only = getenv("FL_TEST_SEED");
    uint64_t count = seeds_count(10, 80), first = 1;
    if (only)
        first = count = strtoull(only, NULL, 10);
    for (uint64_t seed = first; seed <= count; seed++) {
        begin(&nodes, seed);
        for (uint32_t k = 0; k < 10; k++) {
            befall(&nodes);
            check_calm(&nodes);
        }
        end(&nodes);
    }
}

/* Otherwise a member that dies in each of its elections would always come before the others. */
TEST(test_a_node_that_died_as_a_candidate_lets_another_one_campaign_first)
{
    uint32_t reached = 0;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct nodes nodes;
        nodes_init(&nodes, COUNT, seed);
        nodes_open_all(&nodes);
        const uint32_t leader = nodes_await_leader(&nodes);
        uint32_t candidate = (leader + 1) % COUNT;
        nodes_must_settle(&nodes, 20 * NODES_SECOND);
        nodes_kill(&nodes, leader);
        for (; nodes_status(&nodes, candidate).role != FL_CANDIDATE; candidate = 3 - leader - candidate)
            nodes_run(&nodes, 50);
        const uint32_t voter = 3 - leader - candidate;
        nodes_link(&nodes, voter, candidate, false);
        nodes_run(&nodes, NODES_SECOND / 20);
        const bool has_voted = nodes_status(&nodes, voter).role == FL_FOLLOWER; /* Or the vote was split. */
        nodes_kill(&nodes, candidate);
        nodes_kill(&nodes, voter);
        nodes_link(&nodes, voter, candidate, true);
        assert_int_equal(nodes_open(&nodes, candidate), FL_OK);
        assert_int_equal(nodes_open(&nodes, voter), FL_OK);
        assert_true(nodes_await_leader(&nodes) == voter || !has_voted);
        reached += has_voted;
        nodes_end(&nodes);
    }
    assert_true(reached >= 6);
}

/* The leader cannot repeat its refusals, and the next leader delivers the commands that came behind them. */
TEST(test_a_refusal_that_is_lost_with_its_leader_gives_nobody_anothers_answer)
{
    struct nodes nodes;
    nodes_init(&nodes, COUNT, 32);
    nodes.options.pending_size_max = 64;
    nodes_open_all(&nodes);
    for (uint32_t round = 0; round < 60; round++) {
        const uint32_t leader = nodes_await_leader(&nodes), deaf = (leader + 1) % COUNT;
        nodes_must_settle(&nodes, 20 * NODES_SECOND);
        nodes_link(&nodes, leader, deaf, false);
        for (uint32_t k = 0; k < 2; k++) { /* The first commands of both followers may be too many. */
            for (uint32_t n = 0; n < (k == 0 ? 12 : 1) * COUNT; n++)
                (void)nodes_propose(&nodes, n % COUNT);
            nodes_run(&nodes, NODES_SECOND / 20);
        }
        nodes_reset(&nodes, leader, deaf);
        nodes_kill(&nodes, leader);
        nodes_link(&nodes, leader, deaf, true);
        nodes_await_leader(&nodes);
        assert_int_equal(nodes_open(&nodes, leader), FL_OK);
    }
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    uint32_t refused = 0;
    for (const struct nodes_ask *ask = nodes.asks; ask; ask = ask->next)
        refused += ask->outcome == FL_EUNAVAILABLE;
    assert_true(refused > 10);
    nodes_end(&nodes);
}

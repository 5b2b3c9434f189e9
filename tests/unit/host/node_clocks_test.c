/* node_clocks_test.c - the time and the date that entries have on whole nodes, whatever their machines' wall
 * clocks do. Each entry applied is compared with the world's true time, which no node knows. */
#include "host/node/host.h"
#include "host/node/level.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#define HOUR (3600 * (int64_t)NODES_SECOND)
#define ENTRIES_MAX 4000

/* What an entry was when a node first applied it: the same for all. */
struct seen {
    uint64_t time_us, wall_us;
    fl_time_us applied_at; /* In the world. */
};

/* The hook of the harness has no context: each test begins with this empty. */
struct book {
    struct seen entries[ENTRIES_MAX];
    fl_index last;
};

static struct book *open_book;

static bool write_down(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    struct seen *seen = &open_book->entries[entry->index];
    (void)why;
    assert_true(entry->index < ENTRIES_MAX);
    if (entry->index > open_book->last) {
        *seen = (struct seen){entry->time_us, entry->wall_us, fl__world_now(host->nodes->world)};
        open_book->last = entry->index;
    }
    assert_int_equal(entry->time_us, seen->time_us);
    assert_int_equal(entry->wall_us, seen->wall_us);
    return false;
}

static void begin(struct nodes *nodes, struct book *book, uint32_t count, uint64_t seed)
{
    *book = (struct book){.last = 0};
    open_book = book;
    nodes_init(nodes, count, seed);
    nodes->holds = write_down;
    nodes_open_all(nodes);
    nodes_await_leader(nodes);
}

static const struct seen *write_one(struct nodes *nodes)
{
    (void)nodes_propose(nodes, nodes_await_leader(nodes));
    nodes_must_settle(nodes, 10 * NODES_SECOND);
    return &open_book->entries[open_book->last];
}

static uint64_t wall_of(const struct nodes *nodes, uint32_t n)
{
    struct fl_io *io = nodes->hosts[n].io;
    return io->vtable->wall_clock_us(io);
}

static void jump(struct nodes *nodes, uint32_t n, int64_t by_us)
{
    fl__memory_jump_wall_clock(nodes->hosts[n].io, by_us);
}

static void assert_near(uint64_t a, uint64_t b, uint64_t most)
{
    uint64_t apart = a > b ? a - b : b - a;
    if (apart > most)
        fail_msg("%llu and %llu are %llu apart, and may be %llu", (unsigned long long)a,
                 (unsigned long long)b, (unsigned long long)apart, (unsigned long long)most);
}

/* Between two entries, beside what the world says. */
static void assert_counted(const struct seen *from, const struct seen *to)
{
    uint64_t passed = to->applied_at - from->applied_at;
    assert_near(to->time_us - from->time_us, passed, passed / 100 + NODES_SECOND / 20);
}

/* ------------------------------------------------------------------------------------------ one at a time */

TEST(test_a_leader_whose_wall_clock_jumps_counts_on_and_keeps_the_date)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    begin(&nodes, book, 3, 1);
    uint32_t leader = nodes_await_leader(&nodes);
    const struct seen first = *write_one(&nodes);
    jump(&nodes, leader, 5 * HOUR);
    nodes_run(&nodes, 10 * NODES_SECOND);
    const struct seen second = *write_one(&nodes);
    assert_counted(&first, &second);
    assert_near(second.wall_us, wall_of(&nodes, (leader + 1) % 3), NODES_SECOND / 5);
    nodes_end(&nodes);
    free(book);
}

TEST(test_the_date_follows_a_majority_within_two_seconds_there_and_back)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    for (uint32_t count = 1; count <= 3; count += 2) {
        begin(&nodes, book, count, 2);
        struct seen before = *write_one(&nodes);
        for (int step = 0; step < 2; step++) {
            for (uint32_t n = 0; n < (count + 1) / 2; n++)
                jump(&nodes, n, step == 0 ? 24 * HOUR : -24 * HOUR);
            nodes_run(&nodes, 2 * NODES_SECOND);
            const struct seen after = *write_one(&nodes);
            assert_near(after.wall_us, wall_of(&nodes, 0), NODES_SECOND / 5);
            assert_counted(&before, &after);
            before = after;
        }
        nodes_end(&nodes);
    }
    free(book);
}

/* It has no battery and no network yet when it is founded. */
TEST(test_a_node_that_begins_with_a_wrong_clock_is_right_after_a_restart)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    begin(&nodes, book, 1, 3);
    jump(&nodes, 0, 720 * HOUR);
    nodes_run(&nodes, 3 * NODES_SECOND);
    const struct seen wrong = *write_one(&nodes);
    nodes_close(&nodes, 0);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK); /* The engine's clock is right again. */
    const struct seen right = *write_one(&nodes);
    assert_true(wrong.wall_us > right.wall_us + 700 * (uint64_t)HOUR);
    assert_near(right.wall_us, wall_of(&nodes, 0), NODES_SECOND / 5);
    assert_near(right.time_us, wrong.time_us, NODES_SECOND);
    nodes_end(&nodes);
    free(book);
}

/* Nobody knows how long they were off but the wall clocks. */
TEST(test_time_passes_while_all_are_off)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    begin(&nodes, book, 3, 4);
    const struct seen before = *write_one(&nodes);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(&nodes, n);
    nodes_run(&nodes, 600 * NODES_SECOND);
    nodes_open_all(&nodes);
    const struct seen after = *write_one(&nodes);
    assert_counted(&before, &after);
    assert_near(after.wall_us, wall_of(&nodes, 1), NODES_SECOND / 5);
    nodes_end(&nodes);
    free(book);
}

/* Of three wall clocks one is hours ahead, and one says that only half of the time has passed. */
TEST(test_after_all_were_off_as_much_has_passed_as_each_clock_of_a_majority_says)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    for (uint64_t seed = 1; seed <= 8; seed++) {
        begin(&nodes, book, 3, seed);
        const struct seen before = *write_one(&nodes);
        for (uint32_t n = 0; n < 3; n++)
            nodes_close(&nodes, n);
        nodes_run(&nodes, 600 * NODES_SECOND);
        nodes_open_all(&nodes);
        jump(&nodes, seed % 3, 5 * HOUR);
        jump(&nodes, (seed + 1) % 3, -300 * (int64_t)NODES_SECOND);
        const struct seen after = *write_one(&nodes);
        uint64_t counted = after.time_us - before.time_us, passed = after.applied_at - before.applied_at;
        assert_near(counted, counted > 450 * NODES_SECOND ? passed : passed - 300 * NODES_SECOND,
                    NODES_SECOND);
        nodes_end(&nodes);
    }
    free(book);
}

/* After a transfer, the follower has only old heartbeats of the last leader. */
TEST(test_a_failover_after_the_pause_of_a_follower_loses_no_time)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    for (uint64_t seed = 1; seed <= 8; seed++) {
        begin(&nodes, book, 3, seed);
        const struct seen before = *write_one(&nodes);
        const uint32_t first = nodes_await_leader(&nodes), last = (first + seed % 2) % 3;
        nodes_run(&nodes, NODES_SECOND);
        fl__memory_pause(nodes.hosts[(first + 2) % 3].io, fl__world_now(nodes.world) + 25 * NODES_SECOND);
        if (last != first)
            assert_int_equal(fl_node_transfer(nodes.hosts[first].node, nodes.hosts[last].name), FL_OK);
        nodes_run(&nodes, 24 * NODES_SECOND);
        assert_int_equal(nodes_status(&nodes, last).role, FL_LEADER);
        nodes_crash(&nodes, last, FL__SURVIVES_ALL, 0);
        nodes_run(&nodes, 5 * NODES_SECOND);
        assert_counted(&before, write_one(&nodes));
        nodes_end(&nodes);
    }
    free(book);
}

static void restart_knowing(struct nodes *nodes, uint32_t n, uint32_t level)
{
    if (nodes->hosts[n].node)
        nodes_close(nodes, n);
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    fl__level_limit(nodes->hosts[n].node, level);
}

/* At level 1 the log's one clock leans towards the leader's, which is an hour ahead of all others. */
TEST(test_a_cluster_that_gets_two_clocks_while_its_leader_leads_counts_on)
{
    struct nodes nodes;
    struct book *book = calloc(1, sizeof *book);
    struct fl_error_report report;
    open_book = book;
    nodes_init(&nodes, 3, 6);
    nodes.holds = write_down;
    nodes.options.upgrade = FL_UPGRADE_MANUAL;
    for (uint32_t n = 0; n < 3; n++)
        restart_knowing(&nodes, n, 1);
    (void)write_one(&nodes);
    for (uint32_t n = 0; n < 3; n++) {
        restart_knowing(&nodes, n, 2);
        (void)write_one(&nodes);
    }
    uint32_t leader = nodes_await_leader(&nodes), other = (leader + 1) % 3;
    jump(&nodes, leader, HOUR);
    nodes_run(&nodes, 10 * NODES_SECOND);
    const struct seen before = *write_one(&nodes);
    assert_int_equal(before.wall_us, before.time_us);
    assert_true(before.time_us > wall_of(&nodes, other) + 5 * NODES_SECOND);
    assert_int_equal(fl_node_upgrade(nodes.hosts[leader].node, true, &report), FL_OK);
    nodes_run(&nodes, NODES_SECOND / 10);
    const struct seen first = *write_one(&nodes);
    assert_int_equal(nodes_status(&nodes, other).level, 2);
    uint64_t passed = first.applied_at - before.applied_at;
    assert_in_range(first.time_us - before.time_us, passed / 2, 2 * passed + 1);
    nodes_run(&nodes, 3 * NODES_SECOND);
    const struct seen last = *write_one(&nodes);
    assert_counted(&first, &last);
    assert_near(last.wall_us, wall_of(&nodes, other), NODES_SECOND / 5);
    assert_int_equal(nodes_await_leader(&nodes), leader);
    nodes_end(&nodes);
    free(book);
}

/* It knows the date of entries that it does not apply any more. */
TEST(test_a_state_that_outlives_its_process_gets_the_same_dates)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    begin(&nodes, book, 3, 5);
    nodes.keeps_state = true;
    uint32_t leader = nodes_await_leader(&nodes), other = (leader + 1) % 3;
    for (uint32_t n = 0; n < 3; n++)
        jump(&nodes, n, HOUR);
    nodes_run(&nodes, 3 * NODES_SECOND);
    (void)write_one(&nodes);
    nodes_close(&nodes, other);
    (void)write_one(&nodes);
    assert_int_equal(nodes_open(&nodes, other), FL_OK);
    (void)write_one(&nodes); /* write_down() compares. */
    assert_int_equal(nodes.hosts[other].count, 3);
    nodes_end(&nodes);
    free(book);
}

TEST(test_a_replay_from_the_first_entry_gets_the_same_dates_beside_a_snapshot)
{
    struct nodes nodes;
    struct book *book = open_book = calloc(1, sizeof *book);
    nodes_init(&nodes, 1, 5);
    nodes.saves = true;
    nodes.holds = write_down;
    nodes_open_all(&nodes);
    jump(&nodes, 0, HOUR);
    nodes_run(&nodes, 3 * NODES_SECOND);
    (void)write_one(&nodes);
    nodes_snapshot(&nodes);
    nodes_close(&nodes, 0);
    nodes.hosts[0].load_error = FL_ENOMEM;
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    (void)write_one(&nodes); /* write_down() compares. */
    assert_int_equal(nodes.hosts[0].failed_loads, 1);
    assert_int_equal(nodes.hosts[0].count, 2);
    nodes_end(&nodes);
    free(book);
}

/* The only date that compaction has left in the log sets the offset back to 0. */
TEST(test_a_restart_keeps_a_date_that_has_returned_to_the_logs_clock)
{
    struct nodes nodes;
    struct book *book = open_book = calloc(1, sizeof *book);
    nodes_init(&nodes, 1, 5);
    nodes.saves = true;
    nodes.holds = write_down;
    nodes_open_all(&nodes);
    (void)write_one(&nodes);
    jump(&nodes, 0, HOUR);
    nodes_run(&nodes, 3 * NODES_SECOND);
    const fl_index jumped = nodes_status(&nodes, 0).last;
    nodes.command_size = 16 << 10;
    while (nodes_status(&nodes, 0).compacted <= jumped) {
        for (int k = 0; k < 8; k++)
            (void)write_one(&nodes);
        nodes_snapshot(&nodes);
    }
    jump(&nodes, 0, -HOUR);
    nodes_run(&nodes, 3 * NODES_SECOND);
    const struct seen *returned = write_one(&nodes);
    assert_int_equal(returned->wall_us, returned->time_us);
    nodes_close(&nodes, 0);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    (void)write_one(&nodes); /* write_down() compares. */
    nodes_end(&nodes);
    free(book);
}

/* ------------------------------------------------------------------------------------------------- random */

static void start(struct nodes *nodes, uint32_t n)
{
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    fl__memory_drift(nodes->hosts[n].io, (int32_t)nodes_random(nodes, 2001) - 1000);
}

/* One process is gone for a while, a clock is set, or right again. */
static void disturb(struct nodes *nodes)
{
    uint32_t n = (uint32_t)nodes_random(nodes, nodes->count);
    switch (nodes_random(nodes, 4)) {
    case 0:
        nodes_crash(nodes, n, FL__SURVIVES_ALL, 0);
        nodes_run(nodes, nodes_random(nodes, 5 * NODES_SECOND));
        start(nodes, n);
        nodes_run(nodes, NODES_SECOND); /* Others may fail once it has heard somebody. */
        break;
    case 1:
        jump(nodes, n, (int64_t)nodes_random(nodes, 48 * HOUR) - 24 * HOUR);
        break;
    default:
        jump(nodes, n,
             (int64_t)(fl__world_now(nodes->world) + 1700000000 * NODES_SECOND - wall_of(nodes, n)));
    }
}

static void live(uint64_t seed)
{
    struct nodes nodes;
    struct book *book = malloc(sizeof *book);
    *book = (struct book){.last = 0};
    open_book = book;
    nodes_init(&nodes, seed % 4 == 0 ? 5 : 3, seed);
    nodes.holds = write_down;
    for (uint32_t n = 0; n < nodes.count; n++)
        start(&nodes, n);
    struct seen first = *write_one(&nodes);
    for (uint32_t step = 0; step < 40; step++) {
        disturb(&nodes);
        nodes_run(&nodes, nodes_random(&nodes, 5 * NODES_SECOND));
        const struct seen next = *write_one(&nodes);
        assert_counted(&first, &next);
        if (step % 8 == 7)
            first = next;
    }
    nodes_run(&nodes, 3 * NODES_SECOND);
    const struct seen *last = write_one(&nodes);
    uint32_t ahead = 0, behind = 0;
    for (uint32_t n = 0; n < nodes.count; n++) {
        int64_t off_us = (int64_t)(wall_of(&nodes, n) - last->wall_us);
        ahead += off_us > 2 * (int64_t)NODES_SECOND;
        behind += off_us < -2 * (int64_t)NODES_SECOND;
    }
    assert_true(ahead <= nodes.count / 2 && behind <= nodes.count / 2);
    nodes_end(&nodes);
    free(book);
}

TEST(test_durations_are_true_and_dates_are_a_majoritys_in_random_lives)
{
    const char *only = getenv("FL_TEST_SEED");
    uint64_t count = only ? 1 : seeds_count(40, 300);
    for (uint64_t k = 1; k <= count; k++)
        live(only ? strtoull(only, NULL, 10) : k);
}

TEST(test_an_idle_cluster_sleeps_between_heartbeats_of_several_seconds)
{
    for (fl_time_us heartbeat_us = 2 * NODES_SECOND; heartbeat_us < 100 * NODES_SECOND; heartbeat_us *= 5) {
        struct nodes nodes;
        nodes_init(&nodes, 3, 1);
        nodes.options.heartbeat_us = heartbeat_us;
        nodes.options.election_timeout_us = 4 * heartbeat_us;
        nodes_open_all(&nodes);
        /* Each event is a step of its own, so that a timer that is always due fails the test at once. */
        for (int steps = 0; fl__world_now(nodes.world) < 20 * heartbeat_us; steps++) {
            assert_true(steps < 200000);
            if (!fl__world_step(nodes.world))
                nodes.world->now = fl__world_next(nodes.world);
        }
        (void)nodes_await_leader(&nodes);
        nodes_end(&nodes);
    }
}

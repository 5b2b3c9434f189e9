/* clock_test.c - the log's two clocks as arithmetic: what a follower reckons, where a new leader begins, and
 * what date it is.
 *
 * Then whole lives of voters whose seconds differ, whose wall clocks jump or were never right, and who
 * restart and elect each other. Two rules judge them: what the log's clock counts is true to one percent; and
 * the wall clocks of a majority are never more than two seconds to one side of the date. */
#include "host/net/frame.h"
#include "host/node/clock.h"
#include "host/node/clock_quorum.h"
#include "log/log.h"

#include <stdint.h>
#include <stdlib.h>

#include "support/seeds.h"
#include "support/test.h"

#define SECOND ((uint64_t)1000000)
#define MINUTE (60 * SECOND)
#define NOON (1700000000 * SECOND)

static uint64_t draw(uint64_t *random, uint64_t below)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return (*random >> 33) % below;
}

/* --------------------------------------------------------------------------------------- what is reckoned */

TEST(test_who_has_heard_no_leader_cannot_reckon)
{
    struct fl__clock clock = {0};
    fl__clock_restore(&clock, NOON);
    fl__clock_observe(&clock, 5 * SECOND, NOON + 1);
    fl__clock_hear(&clock, 5 * SECOND, 0);
    assert_int_equal(fl__clock_reckon(&clock, 6 * SECOND), 0);
}

TEST(test_a_follower_goes_by_the_heartbeat_that_was_least_late)
{
    static const uint64_t late[] = {30000, 400, 1700000, 9000, 2500000};
    struct fl__clock clock = {0};
    for (uint64_t k = 0; k < 5; k++)
        fl__clock_hear(&clock, 100 + k * SECOND, NOON + k * SECOND - late[k]);
    assert_int_equal(fl__clock_reckon(&clock, 100 + 5 * SECOND), NOON + 5 * SECOND - 400);
    /* A leader that is gone for an hour does not make the clock stand still. */
    assert_int_equal(fl__clock_reckon(&clock, 100 + 60 * MINUTE), NOON + 60 * MINUTE - 400);
}

/* This follower's seconds are a thousandth too short: each heartbeat finds it a millisecond ahead. */
/* The next leader knew less, and entries count by its clock: who goes on from the earlier one's would end
 * what was taken for a second after half of it. */
TEST(test_what_earlier_leaders_told_does_not_count)
{
    struct fl__clock clock = {0};
    fl__clock_turn(&clock, 1);
    fl__clock_hear(&clock, 5 * SECOND, NOON);
    fl__clock_turn(&clock, 2);
    assert_int_equal(fl__clock_reckon(&clock, 6 * SECOND), NOON + SECOND); /* It has not spoken yet. */
    fl__clock_hear(&clock, 6 * SECOND, NOON + SECOND / 2);
    fl__clock_turn(&clock, 2);
    fl__clock_hear(&clock, 7 * SECOND, NOON + SECOND);
    assert_int_equal(fl__clock_reckon(&clock, 7 * SECOND), NOON + SECOND + SECOND / 2);
}

TEST(test_what_was_told_ten_seconds_before_does_not_count)
{
    struct fl__clock clock = {0};
    uint64_t now = 0, time_us = NOON;
    for (uint32_t k = 0; k < 10000; k++) {
        now += 100100;
        time_us += 100000;
        fl__clock_hear(&clock, now, time_us);
    }
    uint64_t ahead = fl__clock_reckon(&clock, now) - time_us;
    assert_true(ahead > 0 && ahead <= 11000);
}

TEST(test_heartbeats_that_waited_in_a_buffer_lower_the_estimate_only_by_drift)
{
    for (uint64_t pause = SECOND; pause < 2 * MINUTE; pause += SECOND)
        for (uint64_t buffered = SECOND; buffered <= pause; buffered *= 2) {
            struct fl__clock clock = {0};
            fl__clock_hear(&clock, 0, NOON);
            for (uint64_t sent = SECOND / 2; sent <= buffered; sent += SECOND / 2)
                fl__clock_hear(&clock, pause, NOON + sent);
            assert_in_range(fl__clock_reckon(&clock, pause), NOON + pause - pause / 100, NOON + pause);
        }
}

/* The leader's clock is slow by one percent. Then it stands still for a minute, in a group that sleeps. */
TEST(test_silences_do_not_keep_the_estimate_ahead_of_the_leader)
{
    struct fl__clock clock = {0};
    fl__clock_hear(&clock, 0, NOON);
    fl__clock_hear(&clock, 100 * MINUTE, NOON + 99 * MINUTE);
    assert_int_equal(fl__clock_reckon(&clock, 100 * MINUTE), NOON + 99 * MINUTE);
    for (uint64_t passed = 0; passed <= 16 * SECOND; passed += 8 * SECOND)
        fl__clock_hear(&clock, 101 * MINUTE + passed, NOON + 99 * MINUTE + passed);
    assert_int_equal(fl__clock_reckon(&clock, 102 * MINUTE), NOON + 100 * MINUTE);
}

TEST(test_a_leader_counts_what_passes_and_never_falls_behind_its_log)
{
    struct fl__clock clock = {0};
    fl__clock_lead(&clock, 50, NOON);
    assert_int_equal(fl__clock_count(&clock, 50 + 7), NOON + 7);
    assert_int_equal(fl__clock_look(&clock, 50 + SECOND), NOON + SECOND);
    fl__clock_observe(&clock, 60, NOON + MINUTE);
    assert_int_equal(fl__clock_count(&clock, 70), NOON + MINUTE);
    assert_int_equal(fl__clock_count(&clock, 50 + 2 * MINUTE), NOON + 2 * MINUTE);
    /* When somebody else leads, it knows what it counted. */
    assert_int_equal(fl__clock_reckon(&clock, 50 + 3 * MINUTE), NOON + 3 * MINUTE);
}

/* Where the level rises, the one clock becomes the stopwatch: no step, and no leaning any more. */
TEST(test_the_clock_of_level_1_goes_on_at_level_2)
{
    struct fl__clock clock = {0};
    uint64_t before = fl__clock_now(&clock, 10, NOON);
    before = fl__clock_now(&clock, 10 + SECOND, NOON + MINUTE);
    assert_true(before > NOON + SECOND); /* It leans. */
    assert_int_equal(fl__clock_count(&clock, 10 + SECOND), before);
    assert_int_equal(fl__clock_count(&clock, 10 + 5 * SECOND), before + 4 * SECOND);
}

/* ----------------------------------------------------------------------------------------- what is agreed */

static uint64_t agree_time(const uint64_t (*told)[2], uint32_t count, uint64_t last_us, int64_t ahead_us)
{
    struct fl__clocks clocks[FL_MEMBERS_MAX];
    for (uint32_t k = 0; k < count; k++)
        clocks[k] = (struct fl__clocks){.time_us = told[k][0], .wall_us = told[k][1]};
    return fl__clock_quorum_time(clocks, count, last_us, ahead_us);
}

TEST(test_a_new_leader_begins_at_the_lower_median_of_what_is_reckoned)
{
    static const uint64_t two[][2] = {{500, 9}, {400, 9}}, three[][2] = {{500, 9}, {400, 9}, {300, 9}},
                          some[][2] = {{0, 9000}, {400, 9000}, {0, 9000}};
    assert_int_equal(agree_time(two, 2, 7, 0), 400);
    assert_int_equal(agree_time(three, 3, 7, 0), 400);
    assert_int_equal(agree_time(some, 3, 7, 0), 400);
    assert_int_equal(agree_time(three, 3, 450, 0), 450);
}

TEST(test_outdated_estimates_do_not_count)
{
    const struct fl__clocks right = {.time_us = 500, .sample_term = 2, .sample_us = 480},
                            near = {.time_us = 490, .sample_term = 2, .sample_us = 90},
                            paused = {.time_us = 100, .sample_term = 2, .sample_us = 90},
                            earlier = {.time_us = 900, .sample_term = 1, .sample_us = 800},
                            older_version = {.time_us = 500};
    assert_int_equal(fl__clock_quorum_time((struct fl__clocks[]){paused, right}, 2, 7, 0), 500);
    assert_int_equal(fl__clock_quorum_time((struct fl__clocks[]){right, near}, 2, 7, 0), 490);
    assert_int_equal(fl__clock_quorum_time((struct fl__clocks[]){earlier, right, earlier}, 3, 7, 0), 500);
    assert_int_equal(fl__clock_quorum_time((struct fl__clocks[]){earlier, older_version}, 2, 7, 0), 500);
}

TEST(test_where_nobody_can_reckon_the_least_that_wall_clocks_say_passes)
{
    static const uint64_t walls[][2] = {{0, NOON + 3 * MINUTE}, {0, NOON + MINUTE}, {0, NOON + 50 * MINUTE}};
    assert_int_equal(agree_time(walls, 3, NOON, 0), NOON + MINUTE);
    assert_int_equal(agree_time(walls, 3, 777, NOON - 777), 777 + MINUTE);
    /* The log is a day ahead of them all, and of the date that it told. */
    assert_int_equal(agree_time(walls, 3, NOON + 1440 * MINUTE, 0), NOON + 1440 * MINUTE);
    /* It says so itself: then it knows better. */
    assert_int_equal(agree_time(walls, 3, NOON + 1440 * MINUTE, -1440 * (int64_t)MINUTE),
                     NOON + 1441 * MINUTE);
    assert_int_equal(agree_time(walls, 3, 0, 0), NOON + 3 * MINUTE);
}

/* By how much the date is ahead of a clock that shows NOON, with a majority of all that are there. */
static int64_t agree_wall(const int64_t *walls, uint32_t count, uint32_t voters, int64_t ahead_us)
{
    struct fl__clocks clocks[FL_MEMBERS_MAX] = {0};
    for (uint32_t k = 0; k < count; k++)
        clocks[k].wall_us = NOON + (uint64_t)walls[k];
    return fl__clock_quorum_wall(clocks, count, voters / 2 + 1, NOON, ahead_us);
}

TEST(test_a_minority_of_wall_clocks_moves_nothing)
{
    static const int64_t one[] = {30 * (int64_t)MINUTE, 4000, -3000}, split[] = {-5000000, -5000000, 0, 0};
    assert_int_equal(agree_wall(one, 3, 3, 0), 0);
    assert_int_equal(agree_wall(split, 4, 4, 0), 0);
    assert_int_equal(agree_wall(split, 4, 4, -5000000), -5000000);
    assert_int_equal(agree_wall(split, 2, 4, 0), 0); /* Two of four are heard, and are no majority. */
}

TEST(test_a_majority_moves_the_date_as_little_as_will_do)
{
    static const int64_t ahead[] = {8000000, 5000000, 0}, behind[] = {-8000000, -5000000, 0},
                         near[] = {90000, 95000, 80000};
    assert_int_equal(agree_wall(ahead, 3, 3, 0), 5000000);
    assert_int_equal(agree_wall(behind, 3, 3, 0), -5000000);
    assert_int_equal(agree_wall(ahead, 2, 3, 0), 5000000);
    assert_int_equal(agree_wall(near, 3, 3, 0), 0);
}

/* ------------------------------------------------------------------------------------- what the log tells */

TEST(test_a_date_reads_as_it_was_written_and_nothing_else_is_one)
{
    uint8_t data[FL__DATE_SIZE];
    int64_t ahead_us;
    fl__wall_encode(-30 * (int64_t)MINUTE, data);
    assert_true(fl__wall_decode(data, sizeof data, &ahead_us));
    assert_int_equal(ahead_us, -30 * (int64_t)MINUTE);
    assert_false(fl__wall_decode(data, sizeof data - 1, &ahead_us));
    assert_false(fl__wall_decode(NULL, 0, &ahead_us));
    data[0] = 1;
    assert_false(fl__wall_decode(data, sizeof data, &ahead_us));
}

/* Beside a list of what each entry says. */
TEST(test_each_entry_has_the_date_that_was_told_last_whatever_was_cut)
{
    enum { LENGTH = 200 };
    int64_t naive[LENGTH + 1] = {0};
    struct fl__wall wall = {0};
    fl_index last = 0;
    uint64_t random = 1;
    for (uint32_t step = 0; step < 20000; step++) {
        if (last == LENGTH || draw(&random, 10) == 0) {
            last = draw(&random, last + 1); /* What follows takes the place of others. */
        }
        uint8_t data[FL__DATE_SIZE];
        naive[last + 1] = naive[last];
        last++;
        if (draw(&random, 4) == 0) {
            naive[last] = (int64_t)draw(&random, 3);
            fl__wall_encode(naive[last], data);
            assert_int_equal(fl__wall_take(&wall, last, FL_ENTRY_NOOP, data, sizeof data), FL_OK);
        } else {
            assert_int_equal(fl__wall_take(&wall, last, FL_ENTRY_COMMAND, "?", 1), FL_OK);
        }
        fl_index some = draw(&random, last + 1);
        assert_int_equal(fl__wall_at(&wall, some), naive[some]);
        assert_int_equal(fl__wall_at(&wall, last + 7), naive[last]);
    }
    fl__wall_release(&wall);
}

/* -------------------------------------------------------------------------------------------- whole lives */

enum { VOTERS_MAX = 5 };
#define HEARTBEAT (100 * (SECOND / 1000))

struct voter {
    struct fl__clock clock;
    int64_t drift;       /* Millionths by which its seconds are too short. */
    int64_t wall_off_us; /* Of its wall clock. */
    bool is_cut_off;
};

struct life {
    uint64_t seed, random;
    struct voter voters[VOTERS_MAX];
    uint32_t count, leader;
    uint64_t true_us;
    int64_t ahead_us;                 /* What the log says. */
    uint64_t last_us;                 /* The log's last entry. */
    uint32_t looks;                   /* In a row in which the date was wrong. */
    uint64_t disturbed;               /* When a wall clock, a link or the leader changed last. */
    uint64_t began_us, began_true_us; /* Of what is measured. */
};

static fl_time_us monotonic(const struct life *life, const struct voter *voter)
{
    return life->true_us + (uint64_t)((int64_t)life->true_us * voter->drift / 1000000);
}

static struct fl__clocks ask(const struct life *life, const struct voter *voter)
{
    return (struct fl__clocks){.time_us = fl__clock_reckon(&voter->clock, monotonic(life, voter)),
                               .wall_us = NOON + life->true_us + (uint64_t)voter->wall_off_us};
}

/* A majority, with the leader first; all that are there if `all`. */
static uint32_t gather(struct life *life, bool all, struct fl__clocks *told)
{
    uint32_t count = 0, first = life->leader;
    for (uint32_t k = 0; k < life->count && (all || count < life->count / 2 + 1); k++) {
        const struct voter *voter = &life->voters[(first + k) % life->count];
        if (!voter->is_cut_off)
            told[count++] = ask(life, voter);
    }
    return count;
}

static uint64_t read_clock(struct life *life)
{
    struct voter *leader = &life->voters[life->leader];
    return life->last_us = fl__clock_count(&leader->clock, monotonic(life, leader));
}

static void elect(struct life *life)
{
    struct fl__clocks told[VOTERS_MAX];
    do
        life->leader = (uint32_t)draw(&life->random, life->count);
    while (life->voters[life->leader].is_cut_off);
    struct voter *leader = &life->voters[life->leader];
    fl_time_us now = monotonic(life, leader);
    uint32_t count = gather(life, false, told);
    fl__clock_observe(&leader->clock, now, life->last_us);
    fl__clock_lead(&leader->clock, now, fl__clock_quorum_time(told, count, life->last_us, life->ahead_us));
    life->ahead_us =
        fl__clock_quorum_wall(told, count, life->count / 2 + 1, read_clock(life), life->ahead_us);
    life->looks = 0;
    life->disturbed = life->true_us;
}

static void send_heartbeats(struct life *life)
{
    uint64_t time_us = read_clock(life);
    for (uint32_t k = 0; k < life->count; k++) {
        struct voter *voter = &life->voters[k];
        uint64_t late =
            draw(&life->random, 10) == 0 ? draw(&life->random, SECOND) : draw(&life->random, 2000);
        if (k != life->leader && !voter->is_cut_off && draw(&life->random, 10) > 0)
            fl__clock_hear(&voter->clock, monotonic(life, voter), time_us - late);
    }
}

static void look_at_date(struct life *life)
{
    struct fl__clocks told[VOTERS_MAX];
    uint32_t count = gather(life, true, told);
    int64_t ahead_us =
        fl__clock_quorum_wall(told, count, life->count / 2 + 1, read_clock(life), life->ahead_us);
    life->looks = ahead_us != life->ahead_us ? life->looks + 1 : 0;
    if (life->looks > SECOND / HEARTBEAT)
        life->ahead_us = ahead_us;
}

/* Something befalls one of them, and never so many that nobody could reckon. */
static void disturb(struct life *life)
{
    struct voter *voter = &life->voters[draw(&life->random, life->count)];
    uint32_t gone = 0;
    for (uint32_t k = 0; k < life->count; k++)
        gone += life->voters[k].is_cut_off || !life->voters[k].clock.is_told;
    switch (draw(&life->random, 4)) {
    case 0:
        voter->wall_off_us = (int64_t)draw(&life->random, 2 * 86400 * SECOND) - 86400 * (int64_t)SECOND;
        life->disturbed = life->true_us;
        break;
    case 1:
        voter->wall_off_us = (int64_t)draw(&life->random, 1000);
        life->disturbed = life->true_us;
        break;
    case 2:
        if (voter->is_cut_off || gone < (life->count - 1) / 2)
            voter->is_cut_off = !voter->is_cut_off;
        life->disturbed = life->true_us;
        break;
    default:
        if (gone < (life->count - 1) / 2)
            voter->clock = (struct fl__clock){.last_us = life->last_us};
    }
    if (life->voters[life->leader].is_cut_off || !life->voters[life->leader].clock.is_told ||
        draw(&life->random, 3) == 0)
        elect(life);
}

static void judge(struct life *life)
{
    uint32_t ahead = 0, behind = 0;
    uint64_t time_us = read_clock(life);
    int64_t true_us = (int64_t)(life->true_us - life->began_true_us),
            counted_us = (int64_t)(time_us - life->began_us);
    if (llabs(counted_us - true_us) > true_us / 100 + 20000)
        fail_msg("seed %llu: in %lld us the log's clock counts %lld", (unsigned long long)life->seed,
                 (long long)true_us, (long long)counted_us);
    for (uint32_t k = 0; k < life->count; k++) {
        int64_t off_us = (int64_t)(ask(life, &life->voters[k]).wall_us - time_us - (uint64_t)life->ahead_us);
        ahead += off_us > 2 * (int64_t)SECOND && !life->voters[k].is_cut_off;
        behind += off_us < -2 * (int64_t)SECOND && !life->voters[k].is_cut_off;
    }
    bool is_settled = life->true_us - life->disturbed > 2 * SECOND;
    if (is_settled && (ahead > life->count / 2 || behind > life->count / 2))
        fail_msg("seed %llu: a majority's wall clocks say another date", (unsigned long long)life->seed);
}

static void live(uint64_t seed)
{
    struct life life = {.seed = seed, .random = seed, .true_us = MINUTE};
    life.count = 1 + 2 * (uint32_t)draw(&life.random, 3);
    for (uint32_t k = 0; k < life.count; k++)
        life.voters[k].drift = (int64_t)draw(&life.random, 401) - 200;
    elect(&life);
    for (uint32_t beat = 0; beat < 3000; beat++) {
        life.true_us += HEARTBEAT;
        send_heartbeats(&life);
        look_at_date(&life);
        if (beat % 100 == 0) { /* A key is set that lives for so long. */
            life.began_us = read_clock(&life);
            life.began_true_us = life.true_us;
        }
        if (draw(&life.random, 20) == 0)
            disturb(&life);
        judge(&life);
    }
}

TEST(test_durations_are_true_and_dates_are_a_majoritys_whatever_wall_clocks_do)
{
    const char *only = getenv("FL_TEST_SEED");
    uint64_t count = only ? 1 : seeds_count(300, 20000);
    for (uint64_t k = 1; k <= count; k++)
        live(only ? strtoull(only, NULL, 10) : k);
}

/* A start reads the log from any entry on, and only then learns the offset at its snapshot. */
TEST(test_each_suffix_of_a_log_and_a_snapshot_give_the_dates_of_the_whole_log)
{
    enum { LAST = 12 };
    uint64_t random = 1;
    for (uint32_t round = 0; round < 2000; round++) {
        const fl_index compacted = draw(&random, LAST),
                       snapshot = compacted + draw(&random, LAST - compacted);
        struct fl__wall wall = {0};
        int64_t offsets[LAST + 1] = {0};
        for (fl_index index = 1; index <= LAST; index++) {
            const bool is_date = draw(&random, 3) == 0;
            offsets[index] = is_date ? (int64_t)draw(&random, 3) : offsets[index - 1];
            if (is_date && index > compacted)
                assert_int_equal(fl__wall_learn(&wall, index, offsets[index]), FL_OK);
        }
        assert_int_equal(fl__wall_begin(&wall, snapshot, offsets[snapshot]), FL_OK);
        for (fl_index index = snapshot; index <= LAST; index++)
            assert_int_equal(fl__wall_at(&wall, index), offsets[index]);
        fl__wall_release(&wall);
    }
}

TEST(test_dates_that_are_repaired_out_of_order_keep_their_places)
{
    struct fl__wall wall = {.has_gaps = true};
    assert_int_equal(fl__wall_learn(&wall, 1, 100), FL_OK);
    for (int k = 0; k < 3; k++)
        assert_int_equal(fl__wall_learn(&wall, 10, 100), FL_OK);
    assert_int_equal(fl__wall_learn(&wall, 5, 200), FL_OK);
    assert_int_equal(fl__wall_at(&wall, 9), 200);
    assert_int_equal(fl__wall_at(&wall, 10), 100);
    assert_int_equal(wall.count, 3);
    fl__wall_release(&wall);
}

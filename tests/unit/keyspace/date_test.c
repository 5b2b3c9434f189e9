/* date_test.c - keys expire by two clocks: times to live by the log's, which counts what passes, and dates by
 * the wall clock, which may go back. */
#include "keyspace/store/effects.h"
#include "keyspace/store/forecast.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "support/seeds.h"
#include "support/store_log.h"
#include "support/test.h"

#define START_S UINT64_C(1700000000) /* Where log_begin() has both clocks. */
#define HOUR_US (3600 * (int64_t)SECOND)

static void expect(struct log *log, const char *command, const char *reply)
{
    apply(log, command);
    check_reply(log, reply);
}

static void expect_read(struct log *log, const char *command, const char *reply)
{
    read_state(log, command);
    check_reply(log, reply);
}

/* The date moves by that much against the log's clock. */
static void set_ahead(struct log *log, int64_t ahead_us)
{
    log->wall_ahead_us = ahead_us;
    tick(log);
}

/* ----------------------------------------------------------------------------------- which clock is whose */

/* Each leaves the key k with ten seconds to live, or until the date that is in ten seconds. */
static const char *const durations[] = {"set k v ex 10",    "set k v px 10000", "setex k 10 v",
                                        "psetex k 10000 v", "expire k 10",      "pexpire k 10000",
                                        "getex k ex 10",    "getex k px 10000"};
static const char *const dates[] = {"set k v exat 1700000010", "set k v pxat 1700000010000",
                                    "expireat k 1700000010",   "pexpireat k 1700000010000",
                                    "getex k exat 1700000010", "getex k pxat 1700000010000"};

static void begin_with(struct log *log, const char *command)
{
    log_begin(log);
    apply(log, "set k v");
    apply(log, command);
    expect_read(log, "ttl k", ":10\r\n");
    expect_read(log, "expiretime k", ":1700000010\r\n");
}

TEST(test_a_time_to_live_does_not_change_with_the_date)
{
    struct log log;
    for (size_t k = 0; k < sizeof durations / sizeof *durations; k++) {
        begin_with(&log, durations[k]);
        set_ahead(&log, HOUR_US);
        expect_read(&log, "pttl k", ":10000\r\n");
        expect_read(&log, "expiretime k", ":1700003610\r\n");
        set_ahead(&log, -HOUR_US);
        expect_read(&log, "pttl k", ":10000\r\n");
        expect_read(&log, "pexpiretime k", ":1699996410000\r\n");
        log.time_us += 10 * SECOND;
        tick(&log);
        expect_read(&log, "exists k", ":1\r\n"); /* To the end of the millisecond. */
        log.time_us += 1000;
        tick(&log);
        expect_read(&log, "exists k", ":0\r\n");
        log_end(&log);
    }
}

TEST(test_a_key_with_a_date_ends_when_the_date_is_there)
{
    struct log log;
    for (size_t k = 0; k < sizeof dates / sizeof *dates; k++) {
        begin_with(&log, dates[k]);
        set_ahead(&log, -HOUR_US);
        expect_read(&log, "pttl k", ":3610000\r\n");
        expect_read(&log, "expiretime k", ":1700000010\r\n");
        log.time_us += 3600 * SECOND;
        set_ahead(&log, -HOUR_US);
        expect_read(&log, "ttl k", ":10\r\n");
        set_ahead(&log, -HOUR_US + 10 * (int64_t)SECOND);
        expect_read(&log, "exists k", ":1\r\n");
        set_ahead(&log, -HOUR_US + 10 * (int64_t)SECOND + 1000);
        expect_read(&log, "exists k", ":0\r\n");
        log_end(&log);
    }
}

TEST(test_restore_counts_by_the_clock_that_it_names)
{
    struct log log;
    log_begin(&log);
    apply(&log, "set from v");
    read_state(&log, "dump from");
    char serialized[64];
    size_t size = log.reply.size - 7; /* "$13\r\n", and a line end. */
    memcpy(serialized, log.reply.data + 5, size);
    const struct fl__bytes relative[] = {
        fl__bytes_of("restore"), fl__bytes_of("a"), fl__bytes_of("10000"), {serialized, size}};
    const struct fl__bytes absolute[] = {fl__bytes_of("restore"),
                                         fl__bytes_of("b"),
                                         fl__bytes_of("1700000010000"),
                                         {serialized, size},
                                         fl__bytes_of("absttl")};
    apply_args(&log, relative, 4);
    check_reply(&log, "+OK\r\n");
    apply_args(&log, absolute, 5);
    check_reply(&log, "+OK\r\n");
    set_ahead(&log, 5 * (int64_t)SECOND);
    expect_read(&log, "ttl a", ":10\r\n");
    expect_read(&log, "ttl b", ":5\r\n");
    log_end(&log);
}

TEST(test_a_deadline_keeps_its_clock_when_keys_and_values_change)
{
    static const char *const changes[] = {
        "set k 1 keepttl", "incr k",     "append k 2", "setrange k 0 x",
        "copy k other",    "rename k x", "rename x k", "copy other k replace"};
    struct log log;
    for (int is_date = 0; is_date < 2; is_date++) {
        begin_with(&log, is_date ? dates[0] : durations[0]);
        for (size_t k = 0; k < sizeof changes / sizeof *changes; k++)
            apply(&log, changes[k]);
        set_ahead(&log, 4 * (int64_t)SECOND);
        expect_read(&log, "ttl k", is_date ? ":6\r\n" : ":10\r\n");
        expect_read(&log, "ttl other", is_date ? ":6\r\n" : ":10\r\n");
        log_end(&log);
    }
}

TEST(test_time_tells_the_date)
{
    struct log log;
    log_begin(&log);
    set_ahead(&log, -HOUR_US + 250000);
    expect_read(&log, "time", "*2\r\n$10\r\n1699996400\r\n$6\r\n250000\r\n");
    log_end(&log);
}

/* ------------------------------------------------------------------------------------- between the clocks */

TEST(test_gt_and_lt_compare_a_date_with_a_time_to_live)
{
    struct log log;
    log_begin(&log);
    set_ahead(&log, HOUR_US); /* It is 1700003600. */
    apply(&log, "set k v ex 100");
    expect(&log, "expireat k 1700003700 gt", ":0\r\n");
    expect(&log, "expireat k 1700003700 lt", ":0\r\n");
    expect(&log, "expireat k 1700003701 gt", ":1\r\n");
    expect(&log, "expire k 101 gt", ":0\r\n");
    expect(&log, "expire k 101 lt", ":0\r\n");
    expect(&log, "expire k 100 lt", ":1\r\n");
    expect_read(&log, "pexpiretime k", ":1700003700000\r\n");
    /* What is out of range is as late as can be. */
    apply(&log, "pexpire k 9223370000000000000");
    expect_read(&log, "pexpiretime k", ":9223371700003600000\r\n");
    set_ahead(&log, (int64_t)1 << 62);
    expect_read(&log, "pexpiretime k", ":9223372036854775807\r\n");
    expect(&log, "pexpireat k 9223372036854775806 gt", ":0\r\n");
    log_end(&log);
}

static void note_expired(void *owner, uint32_t database, enum fl__key_event event, const char *name,
                         struct fl__bytes key)
{
    struct fl__reply *told = owner;
    (void)database, (void)name;
    if (event == FL__EVENT_EXPIRED)
        fl__reply_print(told, " %.*s", (int)key.size, key.data);
}

TEST(test_keys_expire_in_the_order_in_which_both_clocks_reach_them)
{
    struct log log;
    struct fl__reply told;
    log_begin(&log);
    fl__reply_init(&told, 2, 4096);
    const struct fl__store_listener listener = {.owner = &told, .event = note_expired};
    fl__store_listen(log.store, &listener);
    apply(&log, "set d2 v exat 1700003602");
    apply(&log, "set t1 v ex 1");
    apply(&log, "set t3 v ex 3");
    apply(&log, "set d4 v exat 1700003604");
    set_ahead(&log, HOUR_US);
    assert_int_equal(fl__store_deadline_us(log.store), (START_S + 1) * SECOND + 1000);
    log.time_us += 2 * SECOND + 1000;
    tick(&log);
    assert_int_equal(fl__store_deadline_us(log.store), (START_S + 3) * SECOND + 1000);
    log.time_us += 3 * SECOND;
    tick(&log);
    assert_int_equal(told.size, strlen(" t1 d2 t3 d4"));
    assert_memory_equal(told.data, " t1 d2 t3 d4", told.size);
    assert_int_equal(fl__store_deadline_us(log.store), UINT64_MAX);
    fl__reply_release(&told);
    log_end(&log);
}

/* More have expired than one entry frees, and then even more than are freed when the date goes back. */
static void go_back(int count, bool is_many)
{
    struct log log;
    char text[64];
    log_begin(&log);
    for (int k = 0; k < count; k++) {
        snprintf(text, sizeof text, "set dated%d v exat %d", k, 1700000010 - k % 3);
        apply(&log, text);
    }
    apply(&log, "set later v exat 1700000100");
    apply(&log, "set lasting v ex 10");
    log.wall_ahead_us = 20 * (int64_t)SECOND;
    apply(&log, "set other v");
    expect_read(&log, "exists dated7", ":0\r\n");
    assert_true(fl__store_held(log.store) > 3);
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
    for (int64_t ahead_us = 19 * (int64_t)SECOND; ahead_us >= 0; ahead_us -= 19 * (int64_t)SECOND) {
        log.wall_ahead_us = ahead_us;
        apply(&log, "set other v");
        for (int k = count - 20; k < count; k++) {
            snprintf(text, sizeof text, "exists dated%d", k);
            expect_read(&log, text, ":0\r\n");
        }
        expect_read(&log, "dbsize", ":3\r\n");
        assert_int_equal(fl__store_held(log.store) > 3, is_many);
    }
    char byte;
    assert_int_equal(fl__snapshot_write_next(log.store, &byte, 1), is_many ? FL_ECANCELED : 1);
    for (int k = 0; k < count; k += 1000)
        tick(&log);
    assert_int_equal(fl__store_held(log.store), 3);
    expect_read(&log, "ttl later", ":100\r\n");
    log_end(&log);
}

TEST(test_what_the_date_has_ended_stays_away_when_the_date_goes_back)
{
    go_back(3000, false);
    go_back(30000, true);
}

static bool needs_tick(struct log *log, const char *command, uint64_t seconds)
{
    char text[64];
    struct fl__bytes args[WORDS_MAX];
    snprintf(text, sizeof text, "%s", command);
    uint32_t count = split(text, args);
    const struct fl__command *found = fl__command_find(&fl__commands, args, count, NULL);
    assert_non_null(found);
    return fl__store_needs_tick(log->store, found, args, count, log->time_us + seconds * SECOND);
}

TEST(test_a_read_waits_for_the_clocks_if_a_date_lies_between)
{
    struct log log;
    log_begin(&log);
    set_ahead(&log, HOUR_US);
    apply(&log, "set dated v exat 1700003610");
    apply(&log, "set lasting v ex 20");
    assert_false(needs_tick(&log, "get dated", 9));
    assert_true(needs_tick(&log, "get dated", 11));
    assert_true(needs_tick(&log, "dbsize", 11));
    assert_false(needs_tick(&log, "get lasting", 11));
    assert_true(needs_tick(&log, "get lasting", 21));
    log_end(&log);
}

/* The first release has one clock, and its nodes can be compared with newer ones until the clocks differ. */
TEST(test_the_states_hash_tells_the_clocks_apart_once_they_differ)
{
    struct log one, other;
    log_begin(&one);
    log_begin(&other);
    apply(&one, "set k v ex 10");
    apply(&other, "set k v exat 1700000010");
    assert_int_equal(fl__store_hash(one.store), fl__store_hash(other.store));
    set_ahead(&one, SECOND);
    set_ahead(&other, SECOND);
    assert_int_not_equal(fl__store_hash(one.store), fl__store_hash(other.store));
    apply(&one, "del k");
    apply(&other, "del k");
    assert_int_equal(fl__store_hash(one.store), fl__store_hash(other.store));
    set_ahead(&one, 2 * SECOND);
    set_ahead(&other, SECOND);
    assert_int_not_equal(fl__store_hash(one.store), fl__store_hash(other.store));
    log_end(&one);
    log_end(&other);
}

/* ------------------------------------------------------------------------------------------------- random */

enum { KEYS = 8 };

/* What the naive twin knows of a key: true time and date are both counted from the start. */
struct twin {
    bool is_there, is_date;
    int64_t ends_ms; /* -1: never. */
};

static uint64_t draw(uint64_t *random, uint64_t below)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return (*random >> 33) % below;
}

static void check_twin(struct log *log, const struct twin *twin, unsigned k, int64_t time_ms, int64_t date_ms)
{
    char command[64], expected[64];
    int64_t left_ms = twin->ends_ms - (twin->is_date ? date_ms : time_ms);
    snprintf(command, sizeof command, "pttl %u", k);
    snprintf(expected, sizeof expected, ":%lld\r\n",
             !twin->is_there     ? -2LL
             : twin->ends_ms < 0 ? -1LL
                                 : (long long)left_ms);
    expect_read(log, command, expected);
}

static void live(uint64_t seed)
{
    struct log log;
    struct twin twins[KEYS] = {{0}};
    uint64_t random = seed;
    log_begin(&log);
    for (int step = 0; step < 400; step++) {
        char text[96];
        unsigned k = (unsigned)draw(&random, KEYS);
        log.time_us += draw(&random, 20) * 1000;
        if (draw(&random, 8) == 0)
            log.wall_ahead_us = ((int64_t)draw(&random, 400) - 200) * 1000;
        int64_t time_ms = (int64_t)(log.time_us / 1000), date_ms = time_ms + log.wall_ahead_us / 1000;
        for (unsigned n = 0; n < KEYS; n++)
            twins[n].is_there &=
                twins[n].ends_ms < 0 || twins[n].ends_ms >= (twins[n].is_date ? date_ms : time_ms);
        int64_t lasts_ms = 1 + (int64_t)draw(&random, 100);
        bool is_date = draw(&random, 2) == 0;
        struct twin set = {true, is_date, (is_date ? date_ms : time_ms) + lasts_ms};
        switch (draw(&random, 4)) {
        case 0:
            snprintf(text, sizeof text, "set %u v", k);
            twins[k] = (struct twin){true, false, -1};
            break;
        case 1:
            snprintf(text, sizeof text, "set %u v %s %lld", k, is_date ? "pxat" : "px",
                     (long long)(is_date ? set.ends_ms : lasts_ms));
            twins[k] = set;
            break;
        case 2:
            snprintf(text, sizeof text, "%s %u %lld", is_date ? "pexpireat" : "pexpire", k,
                     (long long)(is_date ? set.ends_ms : lasts_ms));
            twins[k] = twins[k].is_there ? set : twins[k];
            break;
        default:
            snprintf(text, sizeof text, "persist %u", k);
            twins[k].ends_ms = -1;
        }
        apply(&log, text);
        for (unsigned n = 0; n < KEYS; n++)
            check_twin(&log, &twins[n], n, time_ms, date_ms);
    }
    log_end(&log);
}

TEST(test_random_keys_live_as_long_as_a_naive_twin_says)
{
    uint64_t count = seeds_count(200, 10000);
    for (uint64_t seed = 1; seed <= count; seed++)
        live(seed);
}

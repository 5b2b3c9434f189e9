/* field_expiry_test.c - fields of hashes that expire: what commands see, which entry removes them, and that
 * a node which has loaded a snapshot agrees. tests/process/redis_newer.mjs compares replies with Redis. */
#include "base/random.h"
#include "keyspace/apply/memory_check.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/database.h"
#include "keyspace/store/forecast.h"
#include "keyspace/store/snapshot_format.h"
#include "keyspace/store/store.h"
#include "server/state/command_table.h"
#include "support/calls.h"
#include "support/seeds.h"
#include "support/snapshot_bytes.h"
#include "support/test.h"

#include <inttypes.h>
#include <stdarg.h>

#define MS UINT64_C(1000)
#define COUNT_OF(array) (sizeof(array) / sizeof *(array))

static uint32_t level = FL__FIELD_EXPIRY_LEVEL; /* For begin(). */

static void begin(struct calls *calls)
{
    calls_begin(calls);
    calls->level = level;
}

static void begin_packed(struct calls *calls)
{
    calls_begin(calls);
    calls->level = FL__EXPIRING_PACK_LEVEL;
}

/* Runs a test at a level at which small expiring hashes are packs, and at one at which they are trees. */
#define TEST_IN_BOTH_FORMS(name)                                                                             \
    static void name##_body(void);                                                                           \
    TEST(name)                                                                                               \
    {                                                                                                        \
        level = FL__EXPIRING_PACK_LEVEL;                                                                     \
        name##_body();                                                                                       \
        level = FL__FIELD_EXPIRY_LEVEL;                                                                      \
        name##_body();                                                                                       \
    }                                                                                                        \
    static void name##_body(void)

__attribute__((format(printf, 2, 3))) static const char *say(struct calls *calls, const char *format, ...)
{
    char line[400];
    va_list list;
    va_start(list, format);
    vsnprintf(line, sizeof line, format, list);
    va_end(list);
    return calls_say(calls, line);
}

static void apply_tick(struct calls *calls)
{
    (void)calls_apply_data(calls, fl__payload_tick());
}

/* Gives a hash `count` fields "field:NNNNNN" with values of 16 bytes, which all expire after that time. */
static void fill(struct calls *calls, const char *key, uint32_t count, uint32_t life_ms)
{
    for (uint32_t done = 0; done < count; done += 10000) {
        const uint32_t end = count - done < 10000 ? count : done + 10000;
        assert_string_equal(say(calls,
                                "eval for\ti=%u,%u\tdo\tredis.call('hsetex',KEYS[1],'px',%u,'fields',1,"
                                "string.format('field:%%06d',i),'0123456789abcdef')end 1 %s",
                                (unsigned)done, (unsigned)end - 1, (unsigned)life_ms, key),
                            "$-1\r\n");
    }
}

static uint64_t held_count(const struct calls *calls, const char *key)
{
    const struct fl__item *item = fl__store_find(calls->store, fl__bytes_of(key));
    return item != NULL ? fl__item_count(item) : 0;
}

/* Appends a piece of the snapshot that is being written. False: it has ended. */
static bool write_piece(struct fl__store *store, struct fl__reply *out)
{
    char piece[16384];
    const int64_t size = fl__snapshot_write_next(store, piece, sizeof piece);
    assert_true(size >= 0);
    fl__reply_raw(out, (struct fl__bytes){piece, (size_t)size});
    return size > 0;
}

static struct fl__reply begin_snapshot(struct fl__store *store)
{
    struct fl__reply out;
    fl__reply_init(&out, 2, SIZE_MAX);
    assert_int_equal(fl__snapshot_write_begin(store), FL_OK);
    return out;
}

/* Ends a snapshot, and loads it into the store of another node. */
static void install(struct fl__store *from, struct fl__reply *bytes, struct fl__store *to)
{
    while (write_piece(from, bytes))
        continue;
    fl__snapshot_write_end(from);
    assert_int_equal(fl__store_load(to, NULL, 0), FL_OK);
    assert_int_equal(fl__store_load(to, bytes->data, bytes->size), FL_OK);
    assert_int_equal(fl__store_load(to, "", 0), FL_OK);
    fl__reply_release(bytes);
}

static void copy_state(const struct calls *from, struct calls *to)
{
    struct fl__reply bytes = begin_snapshot(from->store);
    install(from->store, &bytes, to->store);
    to->index = from->index;
    to->time_us = from->time_us;
}

/* ----------------------------------------------------------------------------------------------- commands */

TEST_IN_BOTH_FORMS(test_deadlines_are_set_read_and_removed)
{
    struct calls calls;
    begin(&calls);
    calls_expect(&calls, "hset h a 1 b 2 c 3", ":3\r\n");
    calls_expect(&calls, "hpexpire h 1400 fields 2 a x", "*2\r\n:1\r\n:-2\r\n");
    assert_string_equal(calls.events, "hhexpire h");
    calls_expect(&calls, "httl h fields 3 a b x", "*3\r\n:2\r\n:-1\r\n:-2\r\n");
    calls_expect(&calls, "hpexpiretime h fields 1 a", "*1\r\n:1700000001400\r\n");
    calls_expect(&calls, "hexpire h 5 nx fields 2 a b", "*2\r\n:0\r\n:1\r\n");
    calls_expect(&calls, "hexpire h 3 fields 3 a b c gt", "*3\r\n:1\r\n:0\r\n:0\r\n");
    calls_expect(&calls, "hexpire h 3 xx lt fields 3 a b c", "*3\r\n:0\r\n:1\r\n:0\r\n");
    calls_expect(&calls, "hincrby h a 1", ":2\r\n");
    calls_expect(&calls, "hset h b 5", ":0\r\n");
    calls_expect(&calls, "hpttl h fields 2 a b", "*2\r\n:3000\r\n:-1\r\n");
    calls_expect(&calls, "hsetex h fxx keepttl fields 1 a 7", ":1\r\n");
    calls_expect(&calls, "hsetex h fnx ex 1 fields 2 n 1 a 8", ":0\r\n");
    calls_expect(&calls, "hsetex h nx fields 1 n 1", ":0\r\n");
    calls_expect(&calls, "hgetex h px 10 fields 2 c n", "*2\r\n$1\r\n3\r\n$-1\r\n");
    calls_expect(&calls, "hpersist h fields 3 a b c", "*3\r\n:1\r\n:-1\r\n:1\r\n");
    assert_string_equal(calls.events, "hhpersist h");
    assert_int_equal(fl__store_deadline_us(calls.store), UINT64_MAX);
    calls_expect(&calls, "hexpireat h 1700000000 fields 2 b b", "*2\r\n:2\r\n:-2\r\n");
    calls_expect(&calls, "hgetdel h fields 2 a c", "*2\r\n$1\r\n7\r\n$1\r\n3\r\n");
    assert_string_equal(calls.events, "hhdel h, gdel h");
    calls_expect(&calls, "hsetex h ex 0 fields 1 a 1", ":1\r\n");
    assert_string_equal(calls.events, "hhset h, hhdel h, gdel h");
    calls_expect(&calls, "hpexpireat h 70368744177664 fields 1 a",
                 "-ERR invalid expire time in 'hpexpireat' command\r\n");
    calls_end(&calls);
}

TEST_IN_BOTH_FORMS(test_a_field_lives_to_the_end_of_its_millisecond)
{
    struct calls calls;
    begin(&calls);
    calls_expect(&calls, "hsetex h px 5 fields 1 a 1", ":1\r\n");
    assert_int_equal(fl__store_deadline_us(calls.store), calls.time_us + 6 * MS);
    calls.time_us += 6 * MS - 1;
    calls_expect(&calls, "hget h a", "$1\r\n1\r\n");
    calls.time_us++;
    apply_tick(&calls);
    assert_string_equal(calls.events, "hhexpired h, gdel h");
    assert_int_equal(fl__store_held(calls.store), 0);
    calls_end(&calls);
}

/* Each entry removes 16 fields of the hash "early" first, so those of "h" stay. */
TEST_IN_BOTH_FORMS(test_overdue_fields_are_invisible_until_they_are_removed)
{
    struct calls calls;
    begin(&calls);
    fill(&calls, "early", 1000, 1);
    calls_expect(&calls, "hsetex h px 2 fields 4 a 1 b 2 c 3 d 4", ":1\r\n");
    calls_expect(&calls, "hset h live 5", ":1\r\n");
    calls.time_us += 10 * MS;
    calls_expect(&calls, "hlen h", ":5\r\n");
    calls_expect(&calls, "hmget h a live", "*2\r\n$-1\r\n$1\r\n5\r\n");
    calls_expect(&calls, "hgetall h", "*2\r\n$4\r\nlive\r\n$1\r\n5\r\n");
    calls_expect(&calls, "hscan h 0 novalues", "*2\r\n$1\r\n0\r\n*1\r\n$4\r\nlive\r\n");
    calls_expect(&calls, "hrandfield h 3", "*1\r\n$4\r\nlive\r\n");
    calls_expect(&calls, "hrandfield h -2", "*2\r\n$4\r\nlive\r\n$4\r\nlive\r\n");
    calls_expect(&calls, "hrandfield early", "$-1\r\n");
    calls_expect(&calls, "httl h fields 1 a", "*1\r\n:-2\r\n");
    calls_expect(&calls, "hpersist h fields 1 a", "*1\r\n:-2\r\n");
    calls_expect(&calls, "hdel h a", ":0\r\n");
    calls_expect(&calls, "hsetex early xx fields 1 a 1", ":0\r\n");
    calls_expect(&calls, "hincrby h a 10", ":10\r\n");
    assert_string_equal(calls.events, "hhexpired early, hhexpired h, hhincrby h");
    calls_expect(&calls, "hset h b 1", ":1\r\n");
    calls_expect(&calls, "hsetex h keepttl fnx fields 1 c 1", ":1\r\n");
    calls_expect(&calls, "hpttl h fields 4 a b c d", "*4\r\n:-1\r\n:-1\r\n:-1\r\n:-2\r\n");
    assert_int_equal(held_count(&calls, "early"), 1000 - 15 * 16);
    apply_tick(&calls);
    assert_int_equal(held_count(&calls, "h"), 4);
    calls_end(&calls);
}

static bool needs_tick(const struct calls *calls, const char *name, uint32_t arg_count, uint64_t after_us)
{
    const struct fl__bytes args[] = {fl__bytes_of(name), fl__bytes_of("h"), fl__bytes_of("fields"),
                                     fl__bytes_of("1"), fl__bytes_of("a")};
    return fl__store_needs_tick(calls->store, fl__command_find(&fl__commands, args, arg_count, NULL), args,
                                arg_count, calls->time_us + after_us);
}

TEST_IN_BOTH_FORMS(test_a_read_waits_for_a_tick_if_a_field_has_ended_meanwhile)
{
    struct calls calls;
    begin(&calls);
    calls_expect(&calls, "hsetex h px 500 fields 1 a 1", ":1\r\n");
    for (uint64_t past = 0; past < 2; past++) {
        assert_int_equal(needs_tick(&calls, "hgetall", 2, 501 * MS - 1 + past), past);
        assert_int_equal(needs_tick(&calls, "exists", 2, 501 * MS - 1 + past), past);
        assert_int_equal(needs_tick(&calls, "dbsize", 1, 501 * MS - 1 + past), past);
        assert_int_equal(needs_tick(&calls, "hpttl", 5, 100 * MS + past), past);
    }
    calls_end(&calls);
}

/* -------------------------------------------------------------------------------------------------- packs */

#define PLAIN_PACK "$8\r\nlistpack\r\n"
#define EXPIRING_PACK "$10\r\nlistpackex\r\n"
#define TREES "$9\r\nhashtable\r\n"

TEST(test_a_small_hash_stays_packed_from_level_14_on)
{
    struct calls calls;
    begin(&calls);
    calls.level = FL__EXPIRING_PACK_LEVEL - 1;
    calls_expect(&calls, "hsetex old px 5 fields 1 a 1", ":1\r\n");
    calls_expect(&calls, "hset h c 1 b 2 a 3", ":3\r\n");
    calls.level++;
    calls_expect(&calls, "hsetex old px 5 fields 1 b 1", ":1\r\n");
    calls_expect(&calls, "object encoding old", TREES);
    calls_expect(&calls, "hpexpire h 5 fields 1 b", "*1\r\n:1\r\n");
    calls_expect(&calls, "object encoding h", EXPIRING_PACK);
    calls_expect(&calls, "hkeys h", "*3\r\n$1\r\nc\r\n$1\r\nb\r\n$1\r\na\r\n");
    calls_expect(&calls, "eval redis.call('restore','new',0,redis.call('dump','old')) 0", "$-1\r\n");
    calls_expect(&calls, "object encoding new", EXPIRING_PACK);
    calls_expect(&calls, "hpersist h fields 1 b", "*1\r\n:1\r\n");
    calls_expect(&calls, "object encoding h", PLAIN_PACK);
    calls.time_us += 6 * MS;
    calls_expect(&calls, "dbsize", ":1\r\n");
    calls_end(&calls);
}

/* The pack is as large as one can be, so its ends become wide on the way. */
TEST(test_a_pack_keeps_its_deadlines_up_to_its_limits_and_beyond)
{
    static const char *const excesses[] = {"'another','v'", "string.format('%064d',1),('v'):rep(65)"};
    static const char check[] = "eval for\ti=2,512\tdo\tassert(redis.call('hpttl','h','fields',1,"
                                "string.format('%064d',i))[1]==i)end 0";
    for (size_t k = 0; k < 2 * COUNT_OF(excesses); k++) {
        struct calls calls;
        begin_packed(&calls);
        for (int size = k < 2 ? 1 : 64; size <= 64; size += 63) {
            (void)say(&calls,
                      "eval for\ti=1,512\tdo\tredis.call('hsetex','h','px',i,'fields',1,"
                      "string.format('%%064d',i),('v'):rep(%d))end 0",
                      size);
            calls_expect(&calls, check, "$-1\r\n");
        }
        calls_expect(&calls, "object encoding h", EXPIRING_PACK);
        (void)say(&calls, "eval redis.call('hsetex','h','keepttl','fields',1,%s) 0", excesses[k % 2]);
        calls_expect(&calls, "object encoding h", TREES);
        calls_expect(&calls, check, "$-1\r\n");
        assert_int_equal(fl__store_deadline_us(calls.store), calls.time_us + 2 * MS);
        assert_null(fl__memory_check(calls.store));
        calls_end(&calls);
    }
}

TEST(test_an_entry_removes_the_earliest_fields_of_a_pack)
{
    struct calls calls;
    begin_packed(&calls);
    (void)say(&calls,
              "eval for\ti=1,17\tdo\tredis.call('hsetex','h','px',i==9\tand\t3\tor\t2,'fields',1,i,i)end 0");
    calls.time_us += 10 * MS;
    calls_expect(&calls, "hlen h", ":1\r\n");
    assert_int_equal(fl__store_deadline_us(calls.store), calls.time_us - 6 * MS);
    calls_end(&calls);
}

TEST(test_a_key_with_two_expiring_fields_takes_at_most_160_bytes)
{
    struct calls calls;
    begin_packed(&calls);
    for (int k = 0; k < 5000; k++)
        (void)say(&calls, "hsetex key:%06d ex 100 fields 2 f1 abcd f2 efgh", k);
    assert_in_range(fl__store_memory(calls.store) / 5000, 100, 160);
    calls_end(&calls);
}

/* ------------------------------------------------------------------------------------------- transactions */

static const char *apply_transaction(struct calls *calls, struct fl__transaction *transaction)
{
    assert_int_equal(fl__transaction_head(transaction, &(struct fl__once){0}, &(struct fl__sender){0}),
                     FL_OK);
    const char *reply = calls_apply_data(calls, (struct fl__bytes){transaction->data, transaction->size});
    fl__transaction_release(transaction);
    return reply;
}

TEST_IN_BOTH_FORMS(test_watch_notices_a_field_that_is_overdue_but_not_removed)
{
    struct calls calls;
    struct fl__transaction transaction;
    begin(&calls);
    fill(&calls, "early", 100, 1);
    calls_expect(&calls, "hsetex h px 5 fields 1 lease 1", ":1\r\n");
    const uint64_t note = fl__store_note(calls.store, fl__bytes_of("h"));
    char room[32];
    const struct fl__bytes condition = {room, fl__payload_condition_size(fl__bytes_of("h"))};
    fl__payload_condition_write(room, fl__bytes_of("h"), note);
    for (int is_over = 0; is_over < 2; is_over++) {
        calls.time_us += 4 * MS;
        fl__transaction_init(&transaction);
        calls_queue(&transaction, "set k v");
        assert_int_equal(fl__transaction_guard(&transaction, condition, 1), FL_OK);
        assert_string_equal(apply_transaction(&calls, &transaction), is_over ? "*-1\r\n" : "*1\r\n+OK\r\n");
    }
    assert_int_equal(fl__store_note(calls.store, fl__bytes_of("h")), note);
    calls_end(&calls);
}

/* The removal gives the hash the entry's revision before the undo log begins. */
TEST_IN_BOTH_FORMS(test_a_rollback_keeps_the_removal_that_came_before_the_calls)
{
    struct calls calls;
    struct fl__transaction transaction;
    begin(&calls);
    fill(&calls, "h", 1, 1000);
    (void)say(&calls, "eval redis.call('hsetex','h','px',1,'fields',1,'a',1) 0");
    calls.time_us += 5 * MS;
    fl__transaction_init(&transaction);
    calls_queue(&transaction, "hsetex h px 7 fields 1 b 1");
    calls_queue(&transaction, "hrandfield h -9223372036854775807");
    assert_memory_equal(apply_transaction(&calls, &transaction), "-EXECABORT", 10);
    assert_string_equal(calls.events, "hhexpired h");
    calls_expect(&calls, "hkeys h", "*1\r\n$12\r\nfield:000000\r\n");
    assert_int_equal(fl__store_deadline_us(calls.store), calls.time_us + 996 * MS);
    calls_end(&calls);
}

/* ---------------------------------------------------------------------------------------------- snapshots */

TEST_IN_BOTH_FORMS(test_an_expired_key_takes_nothing_from_the_budget_of_fields)
{
    struct calls calls, loaded;
    begin(&calls);
    begin(&loaded);
    for (int k = 0; k < 60; k++) {
        (void)say(&calls, "hsetex gone%d px 2 fields 1 a 1", k);
        (void)say(&calls, "pexpire gone%d 1", k);
    }
    fill(&calls, "h", 100, 3);
    calls.time_us += 10 * MS;
    fl__store_bring_clocks(calls.store, calls.time_us, 0);
    copy_state(&calls, &loaded);
    assert_int_equal(fl__store_held(calls.store) - fl__store_held(loaded.store), 60);
    calls_expect(&calls, "hlen h", ":84\r\n");
    calls_expect(&loaded, "hlen h", ":84\r\n");
    assert_int_equal(fl__store_hash(calls.store), fl__store_hash(loaded.store));
    calls_end(&calls);
    calls_end(&loaded);
}

TEST(test_many_fields_end_in_one_millisecond_with_a_snapshot_in_the_middle)
{
    const uint32_t count = (uint32_t)seeds_count(20000, 200000);
    struct calls calls, loaded;
    begin(&calls);
    begin(&loaded);
    fill(&calls, "h", count, 10);
    while (calls.store->trees.released != NULL) /* The undo logs of the scripts have left old nodes. */
        fl__store_tidy(calls.store);
    print_message("%" PRIu64 " bytes for each field\n", fl__store_memory(calls.store) / count);
    assert_in_range(fl__store_memory(calls.store) / count, 60, 90);
    calls.time_us += 11 * MS;
    for (uint32_t left = count; left > count / 2; left -= 1024) {
        assert_int_equal(held_count(&calls, "h"), left);
        apply_tick(&calls);
    }
    const uint64_t hash = fl__store_hash(calls.store);
    struct fl__reply bytes = begin_snapshot(calls.store);
    loaded.index = calls.index;
    loaded.time_us = calls.time_us;
    while (held_count(&calls, "h") > 2048) {
        (void)write_piece(calls.store, &bytes);
        apply_tick(&calls);
    }
    install(calls.store, &bytes, loaded.store);
    assert_int_equal(fl__store_hash(loaded.store), hash);
    while (loaded.index < calls.index)
        apply_tick(&loaded);
    for (int k = 0; k < 2; k++) {
        assert_int_equal(fl__store_hash(loaded.store), fl__store_hash(calls.store));
        apply_tick(&calls);
        apply_tick(&loaded);
    }
    assert_int_equal(fl__store_held(calls.store) + fl__store_held(loaded.store), 0);
    calls_end(&calls);
    calls_end(&loaded);
}

/* The parser finds these before it comes to the checksum. */
TEST(test_a_snapshot_with_impossible_deadlines_is_refused)
{
    const size_t deadline_at = FL__SNAPSHOT_HEAD_SIZE + FL__SNAPSHOT_KEY_SIZE + 1 + FL__SNAPSHOT_SIZES;
    struct calls calls;
    begin(&calls);
    calls_expect(&calls, "hsetex h px 5 fields 1 a 1", ":1\r\n");
    const struct snapshot good = snapshot_take(calls.store);
    assert_int_equal(fl__load_number(good.data + deadline_at, 8), calls.time_us / MS + 5);
    for (int k = 0; k < 2; k++) {
        struct snapshot bad = good;
        memset(bad.data + deadline_at, k == 0 ? 0xff : 0x7f, 8);
        assert_int_equal(fl__store_load(calls.store, NULL, 0), FL_OK);
        assert_int_equal(fl__store_load(calls.store, bad.data, deadline_at + 10), FL_EDAMAGED);
    }
    calls_end(&calls);
}

TEST(test_a_snapshot_with_an_impossible_expiring_pack_is_refused)
{
    enum { PACK_AT = FL__SNAPSHOT_HEAD_SIZE + FL__SNAPSHOT_KEY_SIZE + 1, DEADLINE_AT = PACK_AT + 7 };
    static const struct {
        size_t at, size;
        int byte;
    } faults[] = {
        {DEADLINE_AT, 8, 0xff},                      /* No field has a deadline. */
        {DEADLINE_AT, 8, 0x7f},                      /* The deadline is too late. */
        {PACK_AT, 1, 0},                             /* There are fewer fields, or more. */
        {PACK_AT, 1, 2},        {PACK_AT + 2, 1, 4}, /* The field reaches into its deadline. */
        {PACK_AT - 5, 1, 0},                         /* The value is empty, or too short. */
        {PACK_AT - 5, 1, 1},
    };
    struct calls calls;
    begin_packed(&calls);
    calls_expect(&calls, "hsetex h px 5 fields 1 a 1", ":1\r\n");
    const struct snapshot good = snapshot_take(calls.store);
    assert_int_equal(fl__load_number(good.data + DEADLINE_AT, 8), calls.time_us / MS + 5);
    for (size_t k = 0; k < COUNT_OF(faults); k++) {
        struct snapshot bad = good;
        memset(bad.data + faults[k].at, faults[k].byte, faults[k].size);
        assert_int_equal(fl__store_load(calls.store, NULL, 0), FL_OK);
        assert_int_equal(fl__store_load(calls.store, bad.data, DEADLINE_AT + 8), FL_EDAMAGED);
    }
    assert_int_equal(snapshot_load(calls.store, &good), FL_OK);
    assert_int_equal(fl__store_deadline_us(calls.store), calls.time_us + 6 * MS);
    calls_end(&calls);
}

/* ------------------------------------------------------------------------------------------------ a model */

#define KEYS 3
#define FIELDS 60
#define LASTING UINT64_MAX

/* For each field its deadline; 0: it does not exist. */
struct model {
    uint64_t deadlines[KEYS][FIELDS];
};

static void expect_same(struct calls nodes[2], const char *line, const char *expected)
{
    const char *reply = calls_say(&nodes[0], line);
    calls_expect(&nodes[1], line, reply);
    if (expected != NULL && strcmp(reply, expected) != 0)
        fail_msg("%s: replied %s, not %s", line, reply, expected);
}

/* Changes nine fields of the model, and writes the command that does the same. Values have different sizes,
 * and a few are too long for a pack. */
static void draw_field_command(struct model *model, uint64_t *random, uint64_t now_ms, char line[300])
{
    static const char *const names[] = {"hsetex", "hpexpire", "hpersist", "hset", "hdel", "hsetex"};
    static const char *const options[] = {"px ", "", "fields 9", "", "", "keepttl fields 9"};
    const uint64_t kind = fl__random_below(random, 9) % 8 % 6, first = fl__random_below(random, FIELDS - 9);
    const unsigned key = (unsigned)fl__random_below(random, KEYS),
                   life = 1 + (unsigned)fl__random_below(random, 30);
    int size = snprintf(line, 100, "%s k%u %s", names[kind], key, options[kind]);
    if (kind < 2)
        size += snprintf(line + size, 40, "%u fields 9", life);
    for (uint64_t k = first; k < first + 9; k++) {
        uint64_t *deadline = &model->deadlines[key][k];
        const bool is_live = *deadline >= now_ms;
        const uint64_t outcomes[] = {now_ms + life,
                                     is_live ? now_ms + life : 0,
                                     is_live ? LASTING : 0,
                                     LASTING,
                                     0,
                                     is_live ? *deadline : LASTING};
        *deadline = outcomes[kind];
        const int value_size =
            k == first && fl__random_below(random, 40) == 0 ? 65 : 1 + (int)((life + k) % 12);
        size += snprintf(line + size, 20, " f%u", (unsigned)k);
        if (kind == 0 || kind == 3 || kind == 5)
            size += snprintf(line + size, 70, " %0*d", value_size, 0);
    }
}

/* Replaces one hash by another one, or by nothing, also by way of another database. */
static void change_keys(struct calls nodes[2], struct model *model, uint64_t *random)
{
    const unsigned from = (unsigned)fl__random_below(random, KEYS), to = (from + 1) % KEYS;
    const uint64_t kind = fl__random_below(random, 5);
    static const char *const scripts[] = {
        "redis.call('copy',KEYS[1],KEYS[2])",
        "redis.pcall('rename',KEYS[1],KEYS[2])",
        ("redis.call('move',KEYS[1],1)redis.call('swapdb',0,1)redis.call('copy',KEYS[1],KEYS[2],'db',1)"
         "redis.call('flushdb')redis.call('swapdb',0,1)"),
        "redis.call('set',KEYS[1],1)redis.call('del',KEYS[1])",
        ("local\td=redis.call('dump',KEYS[1])redis.call('del',KEYS[1])"
         "if\td\tthen\tredis.call('restore',KEYS[2],0,d)end"),
    };
    char line[300];
    snprintf(line, sizeof line, "eval redis.call('del',KEYS[2])%s 2 k%u k%u", scripts[kind], from, to);
    expect_same(nodes, line, "$-1\r\n");
    if (kind == 3)
        memset(model->deadlines[from], 0, sizeof model->deadlines[from]);
    memcpy(model->deadlines[to], model->deadlines[from], sizeof model->deadlines[to]);
    if (kind > 0)
        memset(model->deadlines[from], 0, sizeof model->deadlines[from]);
}

static void check_field(struct calls nodes[2], const struct model *model, uint64_t *random, uint64_t now_ms)
{
    const unsigned key = (unsigned)fl__random_below(random, KEYS),
                   field = (unsigned)fl__random_below(random, FIELDS);
    const uint64_t deadline = model->deadlines[key][field];
    char line[200], expected[64];
    int live_count = 0;
    for (uint32_t k = 0; k < FIELDS; k++)
        live_count += model->deadlines[key][k] >= now_ms;
    snprintf(
        line, sizeof line,
        "eval return{redis.call('hpttl',KEYS[1],'fields',1,'f%u')[1],#redis.call('hkeys',KEYS[1])} 1 k%u",
        field, key);
    snprintf(expected, sizeof expected, "*2\r\n:%" PRId64 "\r\n:%d\r\n",
             deadline < now_ms     ? -2
             : deadline == LASTING ? -1
                                   : (int64_t)(deadline - now_ms),
             live_count);
    expect_same(nodes, line, expected);
}

/* A transaction changes fields and a key, and then fails. */
static void roll_back(struct calls nodes[2], struct model scratch, uint64_t *random, uint64_t now_ms)
{
    static const char *const key_changes[] = {"rename k0 k1", "copy k1 k2 replace", "del k2", "move k0 1"};
    char lines[2][300];
    draw_field_command(&scratch, random, now_ms, lines[0]);
    draw_field_command(&scratch, random, now_ms, lines[1]);
    const char *key_change = key_changes[fl__random_below(random, COUNT_OF(key_changes))];
    for (int k = 0; k < 2; k++) {
        struct fl__transaction transaction;
        fl__transaction_init(&transaction);
        calls_queue(&transaction, lines[0]);
        calls_queue(&transaction, key_change);
        calls_queue(&transaction, lines[1]);
        calls_queue(&transaction, "sadd set m");
        calls_queue(&transaction, "srandmember set -9223372036854775807");
        assert_memory_equal(apply_transaction(&nodes[k], &transaction), "-EXECABORT", 10);
    }
}

/* The level rises to FL__EXPIRING_PACK_LEVEL before that step. Returns after how many steps "k0" was an
 * expiring pack. The first node always has a snapshot in progress. */
static uint64_t follow_model(uint64_t count, uint64_t upgrade_step)
{
    struct calls nodes[2], loaded;
    struct model model = {0};
    uint64_t random = fl__random_begin(1), backlog_count = 0, packed_count = 0;
    char line[300];
    begin(&nodes[0]);
    begin(&nodes[1]);
    begin(&loaded);
    uint64_t pictured_hash = fl__store_hash(nodes[0].store);
    struct fl__reply bytes = begin_snapshot(nodes[0].store);
    for (uint64_t step = 0; step < count; step++) {
        if (step == upgrade_step)
            nodes[0].level = nodes[1].level = FL__EXPIRING_PACK_LEVEL;
        const uint64_t choice = fl__random_below(&random, 100);
        nodes[1].time_us = nodes[0].time_us += choice % 10 == 0 ? fl__random_below(&random, 40 * MS) : 0;
        const uint64_t now_ms = nodes[0].time_us / MS;
        if (choice < 65) {
            draw_field_command(&model, &random, now_ms, line);
            expect_same(nodes, line, NULL);
        } else if (choice < 70) {
            change_keys(nodes, &model, &random);
        } else if (choice < 75) {
            roll_back(nodes, model, &random, now_ms);
        } else {
            check_field(nodes, &model, &random, now_ms);
        }
        backlog_count += fl__store_deadline_us(nodes[0].store) <= nodes[0].time_us;
        assert_int_equal(fl__store_hash(nodes[0].store), fl__store_hash(nodes[1].store));
        assert_int_equal(fl__store_deadline_us(nodes[0].store), fl__store_deadline_us(nodes[1].store));
        assert_null(fl__memory_check(nodes[0].store));
        const struct fl__item *item = fl__store_find(nodes[0].store, fl__bytes_of("k0"));
        packed_count += item != NULL && item->form == FL__FORM_EXPIRING_PACK;
        if (step % 3 != 0)
            continue;
        install(nodes[0].store, &bytes, loaded.store);
        assert_int_equal(fl__store_hash(loaded.store), pictured_hash);
        copy_state(&nodes[0], &nodes[1]);
        pictured_hash = fl__store_hash(nodes[0].store);
        bytes = begin_snapshot(nodes[0].store);
    }
    install(nodes[0].store, &bytes, loaded.store);
    assert_true(backlog_count > count / 100);
    calls_end(&nodes[0]);
    calls_end(&nodes[1]);
    calls_end(&loaded);
    return packed_count;
}

TEST(test_random_commands_follow_a_model_also_on_a_node_that_loads_snapshots)
{
    const uint64_t count = seeds_count(3000, 30000);
    assert_int_equal(follow_model(count, UINT64_MAX), 0);
    assert_in_range(follow_model(count, count / 10), count / 4, count * 3 / 4);
}

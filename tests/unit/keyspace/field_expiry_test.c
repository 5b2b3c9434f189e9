/* field_expiry_test.c - fields of hashes that expire: what commands see, which entry removes them, and that
 * a node which has loaded a snapshot agrees. tests/process/redis_newer.mjs compares replies with Redis. */
#include "base/random.h"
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

static void begin(struct calls *calls)
{
    calls_begin(calls);
    calls->level = FL__FIELD_EXPIRY_LEVEL;
}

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

TEST(test_deadlines_are_set_read_and_removed)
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

TEST(test_a_field_lives_to_the_end_of_its_millisecond)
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
TEST(test_overdue_fields_are_invisible_until_they_are_removed)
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

TEST(test_a_read_waits_for_a_tick_if_a_field_has_ended_meanwhile)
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

/* ------------------------------------------------------------------------------------------- transactions */

static const char *apply_transaction(struct calls *calls, struct fl__transaction *transaction)
{
    assert_int_equal(fl__transaction_head(transaction, &(struct fl__once){0}, &(struct fl__sender){0}),
                     FL_OK);
    const char *reply = calls_apply_data(calls, (struct fl__bytes){transaction->data, transaction->size});
    fl__transaction_release(transaction);
    return reply;
}

TEST(test_watch_notices_a_field_that_is_overdue_but_not_removed)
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
TEST(test_a_rollback_keeps_the_removal_that_came_before_the_calls)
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

TEST(test_an_expired_key_takes_nothing_from_the_budget_of_fields)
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
    const uint32_t count = (uint32_t)seeds_count(20000, 1000000);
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

/* Changes nine fields of the model, and writes the command that does the same. */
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
        size +=
            snprintf(line + size, 20, kind == 0 || kind == 3 || kind == 5 ? " f%u v" : " f%u", (unsigned)k);
    }
}

/* Replaces one hash by another one, or by nothing, also by way of another database. */
static void change_keys(struct calls nodes[2], struct model *model, uint64_t *random)
{
    const unsigned from = (unsigned)fl__random_below(random, KEYS), to = (from + 1) % KEYS;
    const uint64_t kind = fl__random_below(random, 4);
    static const char *const scripts[] = {
        "redis.call('copy',KEYS[1],KEYS[2])",
        "redis.pcall('rename',KEYS[1],KEYS[2])",
        ("redis.call('move',KEYS[1],1)redis.call('swapdb',0,1)redis.call('copy',KEYS[1],KEYS[2],'db',1)"
         "redis.call('flushdb')redis.call('swapdb',0,1)"),
        "redis.call('set',KEYS[1],1)redis.call('del',KEYS[1])",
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

TEST(test_random_commands_follow_a_model_also_on_a_node_that_loads_snapshots)
{
    struct calls nodes[2];
    struct model model = {0};
    uint64_t random = fl__random_begin(1), backlog_count = 0;
    char line[300];
    begin(&nodes[0]);
    begin(&nodes[1]);
    for (uint64_t step = 0, count = seeds_count(3000, 100000); step < count; step++) {
        const uint64_t choice = fl__random_below(&random, 100);
        nodes[1].time_us = nodes[0].time_us += choice % 10 == 0 ? fl__random_below(&random, 40 * MS) : 0;
        const uint64_t now_ms = nodes[0].time_us / MS;
        if (choice < 65) {
            draw_field_command(&model, &random, now_ms, line);
            expect_same(nodes, line, NULL);
        } else if (choice < 70) {
            change_keys(nodes, &model, &random);
        } else {
            check_field(nodes, &model, &random, now_ms);
        }
        backlog_count += fl__store_deadline_us(nodes[0].store) <= nodes[0].time_us;
        assert_int_equal(fl__store_hash(nodes[0].store), fl__store_hash(nodes[1].store));
        assert_int_equal(fl__store_deadline_us(nodes[0].store), fl__store_deadline_us(nodes[1].store));
        if (step % 3 == 0)
            copy_state(&nodes[0], &nodes[1]);
    }
    assert_true(backlog_count > seeds_count(3000, 100000) / 100);
    calls_end(&nodes[0]);
    calls_end(&nodes[1]);
}

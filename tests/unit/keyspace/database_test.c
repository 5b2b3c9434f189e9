/* database_test.c - sixteen databases: a key of one is none of another, whatever is moved, exchanged or
 * emptied, and also while the state is written as bytes. Random lives are compared with a plain table of
 * keys. */
#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/database.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "server/state/command_table.h"
#include "support/calls.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ------------------------------------------------------------------------------------------ by hand */

static void say_in(struct calls *calls, uint32_t database, const char *line, const char *reply)
{
    calls->database = database;
    calls_expect(calls, line, reply);
}

TEST(test_a_key_of_one_database_is_none_of_another)
{
    struct calls calls;
    calls_begin(&calls);
    say_in(&calls, 0, "set k zero", "+OK\r\n");
    say_in(&calls, 15, "set k fifteen", "+OK\r\n");
    say_in(&calls, 0, "get k", "$4\r\nzero\r\n");
    say_in(&calls, 15, "get k", "$7\r\nfifteen\r\n");
    say_in(&calls, 1, "get k", "$-1\r\n");
    say_in(&calls, 1, "dbsize", ":0\r\n");
    say_in(&calls, 15, "del k", ":1\r\n");
    say_in(&calls, 0, "dbsize", ":1\r\n");
    calls_end(&calls);
}

TEST(test_the_mean_time_to_live_is_that_of_keys_that_expire)
{
    enum { MANY = 10000 };
    struct calls calls;
    calls_begin(&calls);
    say_in(&calls, 0, "set k zero", "+OK\r\n");
    assert_int_equal(fl__store_mean_life_ms(calls.store, 0), 0);
    say_in(&calls, 0, "pexpire k 1000", ":1\r\n");
    say_in(&calls, 0, "set never x", "+OK\r\n");
    say_in(&calls, 0, "set l x px 4000", "+OK\r\n");
    assert_int_equal(fl__store_mean_life_ms(calls.store, 0), 2500);
    assert_int_equal(fl__store_mean_life_ms(calls.store, 1), 0);
    calls.time_us += 2000000;
    say_in(&calls, 3, "set m x px 9000000000000000000", "+OK\r\n"); /* No sum is too large. */
    say_in(&calls, 3, "set n x px 9000000000000000000", "+OK\r\n");
    say_in(&calls, 3, "set o x px 9000000000000000000", "+OK\r\n");
    assert_int_equal(fl__store_mean_life_ms(calls.store, 0), 2000);
    assert_in_range(fl__store_mean_life_ms(calls.store, 3), 8999999999999000000u, 9000000000000001000u);
    for (int k = 0; k < MANY; k++) {
        char line[64];
        snprintf(line, sizeof line, "set k%d x px %d", k, (k * 7919 % MANY + 1) * 1000);
        say_in(&calls, 5, line, "+OK\r\n");
    }
    assert_in_range(fl__store_mean_life_ms(calls.store, 5), 4500000, 5500000); /* 5,000,500 in truth. */
    calls_end(&calls);
}

TEST(test_what_moves_tells_both_databases)
{
    struct calls calls;
    calls_begin(&calls);
    say_in(&calls, 2, "rpush l a b", ":2\r\n");
    say_in(&calls, 2, "expire l 10", ":1\r\n");
    say_in(&calls, 2, "move l 3", ":1\r\n");
    assert_string_equal(calls.events, "gmove_from l@2, gmove_to l@3");
    say_in(&calls, 2, "exists l", ":0\r\n");
    say_in(&calls, 3, "ttl l", ":10\r\n");
    say_in(&calls, 3, "lrange l 0 -1", "*2\r\n$1\r\na\r\n$1\r\nb\r\n");
    say_in(&calls, 3, "copy l l db 0", ":1\r\n");
    assert_string_equal(calls.events, "gcopy_to l");
    say_in(&calls, 0, "move l 3", ":0\r\n");
    say_in(&calls, 0, "move l 0", "-ERR source and destination objects are the same\r\n");
    say_in(&calls, 0, "move l 16", "-ERR DB index is out of range\r\n");
    /* What has expired over there is in nobody's way. */
    calls.time_us += 11000000;
    say_in(&calls, 0, "set l new", "+OK\r\n");
    say_in(&calls, 0, "move l 3", ":1\r\n");
    say_in(&calls, 3, "get l", "$3\r\nnew\r\n");
    calls_end(&calls);
}

static uint64_t revision(struct calls *calls, uint32_t database, const char *key)
{
    (void)fl__store_select(calls->store, database);
    const uint64_t found = fl__store_revision(calls->store, fl__bytes_of(key));
    (void)fl__store_select(calls->store, 0);
    return found;
}

/* Else a transaction that watched one of them would not notice, and a fencing token would go back. */
TEST(test_exchanged_databases_have_newer_keys_than_before)
{
    struct calls calls;
    calls_begin(&calls);
    say_in(&calls, 1, "set k old", "+OK\r\n");
    say_in(&calls, 0, "set k new", "+OK\r\n");
    const uint64_t before = revision(&calls, 0, "k");
    say_in(&calls, 7, "swapdb 0 1", "+OK\r\n");
    say_in(&calls, 0, "get k", "$3\r\nold\r\n");
    assert_true(revision(&calls, 0, "k") > before);
    assert_true(revision(&calls, 1, "k") > before);
    say_in(&calls, 0, "swapdb 1 1", "+OK\r\n");
    assert_true(revision(&calls, 1, "k") < calls.index);
    calls_end(&calls);
}

TEST(test_select_holds_for_the_rest_of_a_script_or_a_transaction)
{
    struct calls calls;
    struct fl__transaction transaction;
    const struct fl__bytes script[] = {
        {"eval", 4},
        fl__bytes_of("redis.call('select', 4) redis.call('set', 'k', 1) return redis.call('dbsize')"),
        {"0", 1}};
    calls_begin(&calls);
    fl__transaction_init(&transaction);
    calls.database = 2;
    assert_string_equal(calls_apply(&calls, script, 3), ":1\r\n");
    say_in(&calls, 2, "exists k", ":0\r\n");
    say_in(&calls, 4, "exists k", ":1\r\n");
    calls_queue(&transaction, "eval return(redis.call('select',4)) 0");
    calls_queue(&transaction, "dbsize");
    calls_queue(&transaction, "select 5");
    calls_queue(&transaction, "set k 1");
    calls_queue(&transaction, "select 16");
    calls_queue(&transaction, "incr k");
    assert_string_equal(calls_apply_data(&calls, (struct fl__bytes){transaction.data, transaction.size}),
                        "*6\r\n+OK\r\n:0\r\n+OK\r\n+OK\r\n-ERR DB index is out of range\r\n:2\r\n");
    say_in(&calls, 5, "get k", "$1\r\n2\r\n");
    say_in(&calls, 0, "exists k", ":0\r\n");
    fl__transaction_release(&transaction);
    calls_end(&calls);
}

TEST(test_the_same_in_another_database_is_something_else)
{
    struct calls calls;
    calls_begin(&calls);
    assert_string_equal(calls_say_once(&calls, "token", "incr k"), ":1\r\n");
    calls.database = 1;
    assert_non_null(strstr(calls_say_once(&calls, "token", "incr k"), "-TOKENUSED"));
    say_in(&calls, 1, "exists k", ":0\r\n");
    calls_end(&calls);
}

/* Logs of before go on to mean what they meant. */
TEST(test_older_entries_know_one_database)
{
    struct calls calls;
    char data[64];
    const struct fl__bytes args[] = {{"set", 3}, {"k", 1}, {"v", 1}};
    const struct fl__sender sender = {.database = 1};
    const struct fl__bytes script[] = {
        {"eval", 4}, fl__bytes_of("return redis.pcall('select', 1).err"), {"0", 1}};
    calls_begin(&calls);
    calls.level = FL__DATABASES_LEVEL - 1;
    calls_expect(&calls, "set k v", "+OK\r\n");
    calls_expect(&calls, "move k 1", "-ERR DB index is out of range\r\n");
    calls_expect(&calls, "copy k k db 1", "-ERR DB index is out of range\r\n");
    calls_expect(&calls, "swapdb 0 1", "-ERR DB index is out of range\r\n");
    assert_non_null(strstr(calls_apply(&calls, script, 3), "This Redis command is not allowed from script"));
    calls_expect(&calls, "dbsize", ":1\r\n");
    fl__payload_sender_write(data, &sender);
    fl__payload_command_write(data + fl__payload_sender_size(&sender), args, 3);
    const struct fl__context context = {
        .time_us = calls.time_us, .level = calls.level, .index = ++calls.index};
    const size_t size = fl__payload_sender_size(&sender) + fl__payload_command_size(args, 3);
    assert_int_equal(fl__store_apply(calls.store, &context, (struct fl__bytes){data, size}, NULL),
                     FL_EMESSAGE);
    assert_int_equal(revision(&calls, 1, "k"), 0);
    calls_end(&calls);
}

TEST(test_an_empty_database_takes_no_memory)
{
    struct calls calls;
    calls_begin(&calls);
    calls_say(&calls, "set k v");
    const uint64_t before = fl__store_memory(calls.store);
    for (uint32_t k = 1; k < FL__DATABASE_COUNT; k++)
        say_in(&calls, k, "del k", ":0\r\n");
    assert_int_equal(fl__store_memory(calls.store), before);
    say_in(&calls, 9, "set k v", "+OK\r\n");
    assert_true(fl__store_memory(calls.store) > before);
    say_in(&calls, 9, "flushdb", "+OK\r\n");
    assert_int_equal(fl__store_memory(calls.store), before);
    calls_end(&calls);
}

/* Each of 15 small databases is emptied, exchanged and looked through beside a large one. */
TEST(test_what_is_small_is_quick_beside_a_large_database)
{
    struct calls calls;
    calls_begin(&calls);
    for (int k = 0; k < 20000; k++) {
        char line[32];
        snprintf(line, sizeof line, "set key-%d v", k);
        calls_say(&calls, line);
    }
    struct fl__store_counts counts;
    for (uint32_t k = 1; k < FL__DATABASE_COUNT; k++) {
        say_in(&calls, k, "set k v", "+OK\r\n");
        say_in(&calls, k, "scan 0 count 1", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n");
        say_in(&calls, k, "flushdb", "+OK\r\n");
        fl__store_counts(calls.store, &counts);
        assert_int_equal(counts.keys, 20000);
        assert_in_range(counts.discarded, 0, 1);
    }
    calls_end(&calls);
}

/* ------------------------------------------------------------------------------------- random lives */

enum { KEYS = 6, MANY = 200 };

struct slot {
    uint32_t value;   /* 0: no key. From MANY on: a set of so many members. */
    uint64_t ends_ms; /* 0: never. */
};

struct life {
    struct calls calls;
    struct slot slots[FL__DATABASE_COUNT][KEYS];
    uint64_t random;
    /* A picture that is written, and the state's hash as it began. */
    bool has_picture;
    uint64_t hash;
    char *picture;
    size_t size;
};

static uint32_t draw(struct life *life, uint32_t below)
{
    life->random = life->random * UINT64_C(6364136223846793005) + 1442695040888963407u;
    return (uint32_t)(life->random >> 33) % below;
}

static void expire_slots(struct life *life)
{
    for (uint32_t k = 0; k < FL__DATABASE_COUNT * KEYS; k++) {
        struct slot *slot = &life->slots[k / KEYS][k % KEYS];
        if (slot->ends_ms > 0 && slot->ends_ms < life->calls.time_us / 1000)
            *slot = (struct slot){0};
    }
}

static void fill_set(struct life *life, uint32_t key, struct slot *slot)
{
    char line[64];
    snprintf(line, sizeof line, "del k%u", (unsigned)key);
    calls_say(&life->calls, line);
    for (uint32_t k = 0; k < MANY; k++) {
        snprintf(line, sizeof line, "sadd k%u member-%u", (unsigned)key, (unsigned)k);
        calls_expect(&life->calls, line, ":1\r\n");
    }
    *slot = (struct slot){.value = MANY};
}

static void move(struct life *life, uint32_t database, uint32_t key, uint32_t other)
{
    struct slot *from = &life->slots[database][key], *to = &life->slots[other][key];
    const bool is_moved = from->value > 0 && to->value == 0;
    char line[64];
    snprintf(line, sizeof line, "move k%u %u", (unsigned)key, (unsigned)other);
    calls_expect(&life->calls, line,
                 database == other ? "-ERR source and destination objects are the same\r\n"
                 : is_moved        ? ":1\r\n"
                                   : ":0\r\n");
    if (database != other && is_moved) {
        *to = *from;
        *from = (struct slot){0};
    }
}

static void copy(struct life *life, uint32_t database, uint32_t key, uint32_t other)
{
    const uint32_t to = draw(life, KEYS);
    char line[64];
    snprintf(line, sizeof line, "copy k%u k%u db %u replace", (unsigned)key, (unsigned)to, (unsigned)other);
    calls_say(&life->calls, line);
    if (life->slots[database][key].value > 0)
        life->slots[other][to] = life->slots[database][key];
}

static void swap(struct life *life, uint32_t one, uint32_t other)
{
    char line[64];
    struct slot before[KEYS];
    snprintf(line, sizeof line, "swapdb %u %u", (unsigned)one, (unsigned)other);
    calls_expect(&life->calls, line, "+OK\r\n");
    memcpy(before, life->slots[one], sizeof before);
    memcpy(life->slots[one], life->slots[other], sizeof before);
    memcpy(life->slots[other], before, sizeof before);
}

static void change(struct life *life, uint32_t database, uint32_t key)
{
    struct slot *slot = &life->slots[database][key];
    char line[64];
    const uint32_t kind = draw(life, 8);
    if (kind < 3) {
        *slot = (struct slot){.value = 1 + draw(life, MANY - 1)};
        snprintf(line, sizeof line, "set k%u %u", (unsigned)key, (unsigned)slot->value);
        calls_expect(&life->calls, line, "+OK\r\n");
    } else if (kind < 5) {
        snprintf(line, sizeof line, "del k%u", (unsigned)key);
        calls_expect(&life->calls, line, slot->value > 0 ? ":1\r\n" : ":0\r\n");
        *slot = (struct slot){0};
    } else if (kind == 5 && slot->value >= MANY) {
        snprintf(line, sizeof line, "sadd k%u member-%u", (unsigned)key, (unsigned)slot->value++);
        calls_expect(&life->calls, line, ":1\r\n");
    } else if (kind == 5 && draw(life, 10) == 0) {
        fill_set(life, key, slot);
    } else if (kind > 5) {
        const uint32_t lasts_ms = 1 + draw(life, 50);
        snprintf(line, sizeof line, "pexpire k%u %u", (unsigned)key, (unsigned)lasts_ms);
        calls_expect(&life->calls, line, slot->value > 0 ? ":1\r\n" : ":0\r\n");
        slot->ends_ms = slot->value > 0 ? life->calls.time_us / 1000 + lasts_ms : 0;
    }
}

static void step(struct life *life)
{
    const uint32_t database = draw(life, 4) == 0 ? draw(life, FL__DATABASE_COUNT) : draw(life, 3);
    const uint32_t other = draw(life, 4), key = draw(life, KEYS), kind = draw(life, 40);
    life->calls.database = database;
    life->calls.time_us += draw(life, 3) * 1000;
    expire_slots(life);
    if (kind < 4) {
        move(life, database, key, other);
    } else if (kind < 7) {
        copy(life, database, key, other);
    } else if (kind < 10) {
        swap(life, database, other);
    } else if (kind == 10) {
        calls_expect(&life->calls, "flushdb", "+OK\r\n");
        memset(life->slots[database], 0, sizeof life->slots[database]);
    } else if (kind == 11 && draw(life, 4) == 0) {
        calls_expect(&life->calls, "flushall", "+OK\r\n");
        memset(life->slots, 0, sizeof life->slots);
    } else {
        change(life, database, key);
    }
}

/* Each database has the keys of the table with their values, and no others. */
static void check(const struct life *life, struct fl__store *store)
{
    fl__store_bring_clocks(store, life->calls.time_us, 0);
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++) {
        struct fl__database_counts counts;
        uint32_t expected = 0;
        (void)fl__store_select(store, k);
        for (uint32_t key = 0; key < KEYS; key++) {
            const struct slot *slot = &life->slots[k][key];
            char name[8];
            snprintf(name, sizeof name, "k%u", (unsigned)key);
            const struct fl__item *item = fl__store_find(store, fl__bytes_of(name));
            assert_int_equal(item != NULL, slot->value > 0);
            expected += item != NULL;
            int64_t number = 0;
            if (item != NULL && slot->value < MANY)
                assert_true(fl__number_parse(fl__item_value(item), &number) && number == slot->value);
            else if (item != NULL)
                assert_int_equal(item->type, FL__TYPE_SET);
            assert_int_equal(item != NULL && item->deadline > 0, slot->ends_ms > 0);
        }
        fl__store_count_base(store, k, &counts);
        assert_int_equal(counts.keys, expected);
    }
    (void)fl__store_select(store, 0);
}

/* What a picture gives is the state of its beginning, whatever was done since. */
static void write_picture(struct life *life)
{
    const size_t piece = 1 + draw(life, 300);
    if (!life->has_picture) {
        if (draw(life, 20) != 0)
            return;
        life->hash = fl__store_hash(life->calls.store);
        life->size = 0;
        life->has_picture = true;
        assert_int_equal(fl__snapshot_write_begin(life->calls.store), FL_OK);
    }
    life->picture = realloc(life->picture, life->size + piece);
    const int64_t got = fl__snapshot_write_next(life->calls.store, life->picture + life->size, piece);
    assert_in_range(got, 0, piece);
    life->size += (size_t)got;
    if (got > 0)
        return;
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    assert_int_equal(fl__store_load(loaded, NULL, 0), FL_OK);
    for (size_t at = 0; at < life->size; at += piece)
        assert_int_equal(
            fl__store_load(loaded, life->picture + at, life->size - at < piece ? life->size - at : piece),
            FL_OK);
    assert_int_equal(fl__store_load(loaded, "", 0), FL_OK);
    assert_int_equal(fl__store_hash(loaded), life->hash);
    fl__store_destroy(loaded);
    fl__snapshot_write_end(life->calls.store);
    life->has_picture = false;
}

TEST(test_random_lives_are_those_of_a_plain_table)
{
    const uint64_t count = seeds_count(300, 3000);
    for (uint64_t seed = 1; seed <= count; seed++) {
        struct life *life = calloc(1, sizeof *life);
        life->random = seed;
        calls_begin(&life->calls);
        for (uint32_t k = 0; k < 400; k++) {
            step(life);
            write_picture(life);
            if (k % 20 == 0)
                check(life, life->calls.store);
        }
        free(life->picture);
        calls_end(&life->calls);
        free(life);
    }
}

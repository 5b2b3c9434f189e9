/* restored_state_test.c - the keyspace after a restore: revisions, and the repair of large hashes and sets
 * that an older version loaded with another hash seed. */
#include "keyspace/apply/apply.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/reorder.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "server/state/command_table.h"
#include "support/beside.h"
#include "support/calls.h"
#include "support/test.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT 1500
#define NOW_US UINT64_C(1800000000000000)

static const char *say(struct calls *calls, const char *format, ...) __attribute__((format(printf, 2, 3)));

static const char *say(struct calls *calls, const char *format, ...)
{
    char line[200];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(line, sizeof line, format, list);
    va_end(list);
    return calls_say(calls, line);
}

static int64_t number_in(const char *reply)
{
    assert_int_equal(reply[0], ':');
    return strtoll(reply + 1, NULL, 10);
}

/* Starts `to` from a snapshot of `from`, with a hash seed. */
static void load_from(struct calls *to, const struct calls *from, uint64_t hash_seed)
{
    char piece[4096];
    calls_begin(to);
    to->index = from->index;
    to->level = from->level;
    to->time_us = from->time_us;
    to->restored_us = from->restored_us;
    fl__store_set_seed(to->store, hash_seed);
    assert_int_equal(fl__snapshot_write_begin(from->store), FL_OK);
    assert_int_equal(fl__store_load(to->store, NULL, 0), FL_OK);
    for (int64_t size = 1; size > 0;) {
        size = fl__snapshot_write_next(from->store, piece, sizeof piece);
        assert_int_equal(fl__store_load(to->store, piece, (size_t)size), FL_OK);
    }
    fl__snapshot_write_end(from->store);
}

/* ------------------------------------------------------------------------------------- misordered values */

/* A hash h and a set s of f0, f1 and so on, as an older version leaves them after a restore. */
static void begin_misordered(struct calls *calls, uint64_t hash_seed)
{
    struct calls old;
    calls_begin(&old);
    for (int k = 0; k < COUNT; k++) {
        (void)say(&old, "HSET h f%d old", k);
        (void)say(&old, "SADD s f%d", k);
    }
    calls_expect(&old, "EXPIRE h 1000", ":1\r\n");
    load_from(calls, &old, hash_seed);
    calls_end(&old);
    assert_int_equal(fl__store_misordered(calls->store), 2);
}

/* As a client reads: outside of entries. */
static int64_t read_number(struct calls *calls, const char *name, const char *key, const char *element)
{
    const struct fl__bytes args[] = {fl__bytes_of(name), fl__bytes_of(key),
                                     fl__bytes_of(element ? element : "")};
    const uint32_t count = element ? 3 : 2;
    calls->reply.size = 0;
    fl__store_read(calls->store, fl__command_find(&fl__commands, args, count, NULL), args, count, 0,
                   &calls->reply);
    return number_in(calls->reply.data);
}

TEST(test_values_that_are_in_order_get_no_copy)
{
    struct calls calls, loaded;
    calls_begin(&calls);
    for (int k = 0; k < COUNT; k++) {
        (void)say(&calls, "HSET h f%d v", k);
        (void)say(&calls, "ZADD z %d f%d", k, k);
        (void)say(&calls, "RPUSH l f%d", k);
    }
    load_from(&loaded, &calls, 1);
    assert_int_equal(fl__store_misordered(loaded.store), 0);
    calls_end(&loaded);
    calls_end(&calls);
}

TEST(test_reads_find_every_element_while_entries_keep_their_old_meaning)
{
    struct calls calls;
    int64_t found_by_entries = 0;
    begin_misordered(&calls, 2);
    for (int k = 0; k < COUNT; k++) {
        char name[16];
        (void)snprintf(name, sizeof name, "f%d", k);
        assert_int_equal(read_number(&calls, "HEXISTS", "h", name), 1);
        assert_int_equal(read_number(&calls, "SISMEMBER", "s", name), 1);
        found_by_entries += number_in(say(&calls, "HEXISTS h %s", name));
    }
    assert_in_range(found_by_entries, 0, COUNT / 10);
    calls_end(&calls);
}

TEST(test_level_7_keeps_every_write_and_removes_the_duplicates)
{
    struct calls calls;
    struct beside beside = {0};
    char popped[40];
    begin_misordered(&calls, 3);
    (void)snprintf(popped, sizeof popped, "%s", strchr(calls_say(&calls, "SPOP s"), 'f'));
    *strchr(popped, '\r') = '\0';
    calls_expect(&calls, "COPY h before", ":1\r\n");
    for (int k = 0; k < 900; k++) {
        (void)say(&calls, k % 3 == 0 ? "HDEL h f%d" : "HSET h f%d first", k);
        (void)say(&calls, "HSET h f%d new", k - k % 3 + 1);
        (void)say(&calls, "SADD s extra%d", k % 100);
        beside_step(&beside, calls.store, 300);
    }
    assert_true(number_in(calls_say(&calls, "HLEN h")) > COUNT);
    assert_true(beside.is_open); /* The repair must leave a snapshot that is being written as it is. */
    calls.level = FL__REORDER_LEVEL;
    assert_int_equal(number_in(calls_say(&calls, "HLEN h")), COUNT - 300);
    assert_int_equal(number_in(calls_say(&calls, "HLEN before")), COUNT);
    assert_int_equal(number_in(calls_say(&calls, "SCARD s")), COUNT - 1 + 100);
    assert_int_equal(number_in(say(&calls, "SISMEMBER s %s", popped)), 0);
    assert_int_equal(number_in(calls_say(&calls, "TTL h")), 1000);
    for (int k = 0; k < COUNT; k++) {
        static const char *const written[] = {"$-1\r\n", "$3\r\nnew\r\n", "$5\r\nfirst\r\n"};
        assert_string_equal(say(&calls, "HGET h f%d", k), k < 900 ? written[k % 3] : "$3\r\nold\r\n");
        assert_string_equal(say(&calls, "HGET before f%d", k), "$3\r\nold\r\n");
    }
    beside_end(&beside, calls.store);
    assert_int_equal(fl__store_misordered(calls.store), 0);
    calls_end(&calls);
}

TEST(test_a_value_whose_elements_were_all_deleted_in_vain_goes_at_level_7)
{
    struct calls calls;
    begin_misordered(&calls, 4);
    for (int k = 0; k < COUNT; k++)
        (void)say(&calls, "SREM s f%d", k);
    calls_expect(&calls, "EXISTS s", ":1\r\n");
    assert_int_equal(read_number(&calls, "SCARD", "s", NULL), 0);
    calls.level = FL__REORDER_LEVEL;
    calls_expect(&calls, "EXISTS s", ":0\r\n");
    calls_end(&calls);
}

/* The snapshot has both values of each field that was written, and only their places tell which is newer. */
TEST(test_duplicates_in_a_snapshot_give_way_to_the_newer_value_nearly_always)
{
    int stale = 0;
    for (uint64_t hash_seed = 2; hash_seed < 8; hash_seed++) {
        struct calls calls, loaded;
        begin_misordered(&calls, hash_seed);
        for (int k = 0; k < 500; k++)
            (void)say(&calls, "HSET h f%d new", k);
        load_from(&loaded, &calls, hash_seed);
        loaded.level = FL__REORDER_LEVEL;
        assert_int_equal(number_in(calls_say(&loaded, "HLEN h")), COUNT);
        for (int k = 0; k < 500; k++)
            stale += strcmp(say(&loaded, "HGET h f%d", k), "$3\r\nnew\r\n") != 0;
        calls_end(&loaded);
        calls_end(&calls);
    }
    assert_in_range(stale, 0, 6 * 500 / 100); /* Their places are no proof: see reorder.c. */
}

/* ---------------------------------------------------------------------------------------------- revisions */

static int64_t write_lock(struct calls *calls)
{
    calls_expect(calls, "SET lock x", "+OK\r\n");
    return number_in(calls_say(calls, "REVISION lock"));
}

TEST(test_revisions_go_on_at_the_date_of_the_restore)
{
    struct calls calls, loaded;
    calls_begin(&calls);
    calls_expect(&calls, "SET untouched x", "+OK\r\n");
    assert_int_equal(write_lock(&calls), 2);
    calls.restored_us = NOW_US;
    assert_int_equal(write_lock(&calls), NOW_US);
    assert_int_equal(write_lock(&calls), NOW_US + 2);
    calls_expect(&calls, "REVISION untouched", ":1\r\n");
    load_from(&loaded, &calls, 1);
    assert_int_equal(fl__store_hash(loaded.store), fl__store_hash(calls.store));
    assert_int_equal(write_lock(&loaded), write_lock(&calls));
    calls_expect(&calls, "SWAPDB 0 1", "+OK\r\n");
    calls.database = 1;
    assert_true(number_in(calls_say(&calls, "REVISION untouched")) > (int64_t)NOW_US);
    calls_end(&loaded);
    calls_end(&calls);
}

TEST(test_a_second_restore_of_one_backup_is_above_the_first)
{
    struct calls backup, first, second;
    calls_begin(&backup);
    (void)write_lock(&backup);
    load_from(&first, &backup, 1);
    load_from(&second, &backup, 1);
    first.restored_us = NOW_US;
    (void)write_lock(&first);
    first.index += 5000000; /* In the minute between the two. */
    second.restored_us = NOW_US + 60000000;
    assert_true(write_lock(&second) > write_lock(&first));
    calls_end(&second);
    calls_end(&first);
    calls_end(&backup);
}

TEST(test_revisions_rise_also_if_the_clocks_are_wrong)
{
    struct calls calls;
    calls_begin(&calls);
    calls.restored_us = 5; /* The machine that restores has no date. */
    const int64_t first = write_lock(&calls);
    assert_int_equal(first, calls.time_us);
    calls.restored_us = 6; /* And the cluster's has not moved. */
    assert_true(write_lock(&calls) > first + 4000000000);
    calls_end(&calls);
}

TEST(test_a_snapshot_after_a_restore_leaves_out_what_is_written_meanwhile)
{
    struct calls calls;
    struct beside beside = {0};
    calls_begin(&calls);
    for (int k = 0; k < 2000; k++) {
        calls.restored_us = k < 500 ? 0 : NOW_US + (uint64_t)(k / 500) * 1000000;
        (void)say(&calls, "SET k%d %d", k * 7 % 100, k);
        beside_step(&beside, calls.store, 50);
    }
    beside_end(&beside, calls.store);
    assert_true(beside.count > 10);
    calls_end(&calls);
}

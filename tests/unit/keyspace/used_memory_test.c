/* used_memory_test.c - what a store counts as its memory, and how COPY is bounded. */
#include "keyspace/apply/apply.h"
#include "keyspace/apply/memory_check.h"
#include "keyspace/entry/levels.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/database.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/store.h"
#include "support/calls.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MIB (UINT64_C(1) << 20)
#define NIL "$-1\r\n"
#define OK "+OK\r\n"

/* Scripts that give the key `a` a large value of each type. */
static const char *const fillers[] = {
    "eval for\ti=1,2000\tdo\tredis.call('rpush','a',string.rep('v',i))end 0",
    "eval for\ti=1,2000\tdo\tredis.call('sadd','a','member'..i)end 0",
    "eval for\ti=1,2000\tdo\tredis.call('zadd','a',i,'member'..i)end 0",
    "eval for\ti=1,2000\tdo\tredis.call('hset','a',i,i)end 0",
    "eval for\ti=1,2000\tdo\tredis.call('hsetex','a','ex',99,'fields',1,i,i)end 0",
    "eval for\ti=1,2000\tdo\tredis.call('xadd','a',i,'f',i)end 0",
};
#define FILLER_COUNT (sizeof fillers / sizeof *fillers)

static void begin(struct calls *calls)
{
    calls_begin(calls);
    calls->level = FL__LARGE_COPY_LEVEL;
}

static uint64_t checked_memory(const struct calls *calls)
{
    assert_null(fl__memory_check(calls->store));
    return fl__store_memory(calls->store);
}

TEST(test_flushdb_leaves_the_other_databases_counted)
{
    for (size_t k = 0; k < 2 * FILLER_COUNT; k++) {
        struct calls calls;
        begin(&calls);
        calls_expect(&calls, fillers[k / 2], NIL);
        const uint64_t memory = fl__store_memory(calls.store);
        calls.database = 1;
        calls_expect(&calls, "mset a 1 b 2 c 3", OK);
        if (k % 2 == 1)
            assert_int_equal(fl__snapshot_write_begin(calls.store), FL_OK);
        calls_expect(&calls, "flushdb", OK);
        assert_int_equal(checked_memory(&calls), memory);
        calls_expect(&calls, "swapdb 0 1", OK);
        calls_expect(&calls, "move a 2", ":1\r\n");
        assert_in_range(checked_memory(&calls), memory, memory + 1024);
        calls_expect(&calls, "flushall", OK);
        assert_in_range(checked_memory(&calls), 0, 2048); /* The script, and empty tables. */
        calls_end(&calls);
    }
}

static void count_pause(void *count)
{
    ++*(uint32_t *)count;
}

TEST(test_a_copy_shares_its_trees_and_counts_in_full)
{
    for (size_t k = 0; k < FILLER_COUNT; k++) {
        struct calls calls;
        uint32_t pause_count = 0;
        begin(&calls);
        calls_expect(&calls, fillers[k], NIL);
        const uint64_t size = fl__item_trees_memory(fl__store_find(calls.store, fl__bytes_of("a")));
        const uint64_t memory = checked_memory(&calls), allocated = calls.store->trees.memory;
        fl__work_set_pause(calls.store, count_pause, &pause_count, 10000);
        calls_expect(&calls, "copy a b", ":1\r\n");
        assert_true(pause_count > 0);
        assert_in_range(calls.store->trees.memory, 0, allocated + 64);
        assert_in_range(checked_memory(&calls), memory + size, memory + size + 256);
        assert_null(fl__memory_check_loaded(calls.store));
        calls_expect(&calls, "del a", ":1\r\n");
        assert_int_equal(checked_memory(&calls), memory);
        calls_end(&calls);
    }
}

/* -------------------------------------------------------------------------------------- the limit of COPY */

static void push(struct calls *calls, uint32_t count, size_t size)
{
    char *element = calloc(1, size);
    const struct fl__bytes args[] = {fl__bytes_of("rpush"), fl__bytes_of("a"), {element, size}};
    assert_non_null(element);
    for (uint32_t k = 0; k < count; k++)
        assert_int_equal(calls_apply(calls, args, 3)[0], ':');
    free(element);
}

static struct fl__transaction make_copies(uint32_t count, uint64_t room)
{
    struct fl__transaction transaction;
    fl__transaction_init(&transaction);
    for (uint32_t k = 0; k < count; k++) {
        char line[32];
        snprintf(line, sizeof line, "copy a b%u replace", (unsigned)k);
        calls_queue(&transaction, line);
    }
    assert_int_equal(
        fl__transaction_head(&transaction, &(struct fl__once){0}, &(struct fl__sender){.room = room}), FL_OK);
    return transaction;
}

static bool copies(struct calls *calls, uint32_t count, uint64_t room)
{
    struct fl__transaction transaction = make_copies(count, room);
    const uint64_t memory = checked_memory(calls);
    const bool is_done =
        calls_apply_data(calls, (struct fl__bytes){transaction.data, transaction.size})[0] == '*';
    fl__transaction_release(&transaction);
    if (!is_done) {
        assert_non_null(strstr(calls->reply.data, "'copy' exceeds the limit of 512 MiB of new data"));
        assert_in_range(checked_memory(calls), memory, memory + 16384); /* The table may have grown. */
    }
    return is_done;
}

TEST(test_a_copy_above_the_limit_needs_room)
{
    struct calls calls;
    begin(&calls);
    push(&calls, 66, 8 * MIB);
    assert_false(copies(&calls, 1, 0));
    assert_false(copies(&calls, 1, 528 * MIB));
    assert_true(copies(&calls, 1, 529 * MIB));
    assert_false(copies(&calls, 2, 1000 * MIB));
    calls_end(&calls);
}

TEST(test_many_copies_get_the_room_and_the_limit_only_once)
{
    struct calls calls;
    begin(&calls);
    push(&calls, 1, 10 * MIB);
    assert_false(copies(&calls, 52, 0));
    assert_false(copies(&calls, 62, 101 * MIB));
    assert_true(copies(&calls, 61, 101 * MIB));
    assert_non_null(strstr(calls_say(&calls, "eval for\ti=1,52\tdo\tredis.call('copy','a',i)end 0"),
                           "exceeds the limit"));
    calls_expect(&calls, "dbsize", ":62\r\n");
    calls_end(&calls);
}

TEST(test_the_level_before_knows_no_room_and_counts_the_work_of_building)
{
    struct calls calls;
    calls_begin(&calls);
    calls.level = FL__LARGE_COPY_LEVEL - 1;
    calls_expect(&calls, fillers[2], NIL);
    struct fl__transaction transaction = make_copies(1, MIB);
    const struct fl__context context = {
        .time_us = calls.time_us, .level = calls.level, .index = ++calls.index};
    assert_int_equal(
        fl__store_apply(calls.store, &context, (struct fl__bytes){transaction.data, transaction.size}, NULL),
        FL_EMESSAGE);
    fl__transaction_release(&transaction);
    calls_expect(&calls, "copy a b0", ":1\r\n");
    const uint64_t old_work = calls.store->work.written;
    calls.level++;
    calls_expect(&calls, "copy a b1", ":1\r\n");
    assert_true(calls.store->work.written < old_work / 4);
    calls_end(&calls);
}

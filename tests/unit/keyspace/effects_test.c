/* effects_test.c - what one entry tells the store's listener and observer is bounded. The queue of these
 * effects takes memory that the limits of an entry do not count, because nodes differ in who listens. */
#include "keyspace/store/effects.h"
#include "support/sent_entries.h"
#include "support/test.h"

#define MIB (UINT64_C(1) << 20)
#define READ_LONG_KEYS "local key = string.rep('k', 65000) for i = 1, 1500 do redis.call('get', key .. i) end"

static const struct sent now = {.level = FL__COMMAND_LEVEL_MAX};

struct heard {
    uint64_t miss_size, read_size; /* Bytes of the keys. */
    uint32_t change_count, clear_count, set_count, hexpired_count;
};

static void on_event(void *owner, uint32_t database, enum fl__key_event event, const char *name,
                     struct fl__bytes key)
{
    struct heard *heard = owner;
    (void)database;
    heard->miss_size += event == FL__EVENT_MISS ? key.size : 0;
    heard->set_count += strcmp(name, "set") == 0;
    heard->hexpired_count += strcmp(name, "hexpired") == 0;
}

static void on_changed(void *owner, const struct fl__key_change *change)
{
    (void)change;
    ((struct heard *)owner)->change_count++;
}

static void on_cleared(void *owner, uint32_t database)
{
    (void)database;
    ((struct heard *)owner)->clear_count++;
}

static bool wants_reads(void *owner)
{
    (void)owner;
    return true;
}

static void on_read(void *owner, struct fl__bytes key)
{
    ((struct heard *)owner)->read_size += key.size;
}

static void observe(struct log *log, struct heard *heard)
{
    fl__store_observe(log->store,
                      &(struct fl__store_observer){heard, on_changed, on_cleared, wants_reads, on_read});
}

TEST(test_a_script_queues_a_limited_size_of_key_misses)
{
    struct log log;
    struct heard heard = {0};
    log_begin(&log);
    fl__store_listen(log.store, &(struct fl__store_listener){.owner = &heard, .event = on_event});
    assert_string_equal(SEND(&log, now, "eval", READ_LONG_KEYS " return redis.call('set', 'a', 1)", "0"),
                        "+OK\r\n");
    assert_in_range(heard.miss_size, 63 * MIB, 65 * MIB);
    assert_int_equal(heard.set_count, 1);
    log_end(&log);
}

TEST(test_a_script_that_reads_too_much_to_track_empties_the_caches)
{
    struct log log;
    struct heard heard = {0};
    log_begin(&log);
    observe(&log, &heard);
    assert_string_equal(SEND(&log, now, "eval", READ_LONG_KEYS, "0"), "$-1\r\n");
    assert_in_range(heard.read_size, 63 * MIB, 65 * MIB);
    assert_int_equal(heard.clear_count, 1);
    log_end(&log);
}

TEST(test_a_command_reports_its_key_once_for_all_its_elements)
{
    struct log log;
    struct heard heard = {0};
    log_begin(&log);
    SEND(&log, now, "eval", "for i = 1, 1000 do redis.call('sadd', 's', 'm' .. i) end", "0");
    observe(&log, &heard);
    assert_string_equal(SEND(&log, now, "sadd", "s", "a", "b", "c", "d"), ":4\r\n");
    assert_int_equal(heard.change_count, 1);
    assert_string_equal(SEND(&log, now, "srem", "s", "a", "b"), ":2\r\n");
    assert_int_equal(heard.change_count, 2);

    /* Old entries queue nothing. A read between two changes needs the second report. */
    SEND(&log, (struct sent){.level = FL__LIMITS_LEVEL - 1}, "eval",
         "redis.call('sadd', 's', 'a') redis.call('scard', 's') redis.call('sadd', 's', 'b')", "0");
    assert_int_equal(heard.change_count, 4);
    log_end(&log);
}

TEST(test_a_command_sends_one_event_for_all_overdue_fields_that_it_replaces)
{
    struct log log;
    struct heard heard = {0};
    log_begin(&log);
    SEND(&log, now, "eval", "for i = 1, 100 do redis.call('hsetex', 'early', 'px', 1, 'fields', 1, i, i) end",
         "0");
    SEND(&log, now, "hsetex", "h", "px", "2", "fields", "3", "a", "1", "b", "2", "c", "3");
    log.time_us += SECOND;
    fl__store_listen(log.store, &(struct fl__store_listener){.owner = &heard, .event = on_event});
    assert_string_equal(SEND(&log, now, "hset", "h", "a", "4", "b", "5", "c", "6"), ":3\r\n");
    assert_int_equal(heard.hexpired_count, 2); /* One is for the fields of "early" that the entry removes. */
    log_end(&log);
}

/* eviction_test.c - the clock of use, the choice of victims, and the entries that evict keys. */
#include "base/random.h"
#include "keyspace/entry/upkeep_format.h"
#include "keyspace/eviction/key_use.h"
#include "keyspace/eviction/victims.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/database.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "keyspace/usage/use_clock.h"
#include "support/sent_entries.h"
#include "support/snapshot_bytes.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define KEY_COUNT 1000

static const struct sent now = {.level = FL__EVICTION_LEVEL};

struct cache {
    struct log log;
    struct fl__sampler sampler;
    uint64_t now_us; /* The node's clock. */
    char data[FL__EVICTION_SIZE_MAX];
    size_t size;
};

#define DO(cache, ...) SEND(&(cache)->log, now, __VA_ARGS__)

static void pass_time(struct cache *cache, uint64_t duration_us)
{
    cache->now_us += duration_us;
    fl__key_use_advance(cache->log.store, cache->now_us);
}

static void cache_begin(struct cache *cache, const char *policy)
{
    log_begin(&cache->log);
    fl__victims_init(&cache->sampler, 7);
    cache->now_us = 0;
    pass_time(cache, SECOND);
    assert_string_equal(DO(cache, "config", "set", "maxmemory-policy", policy), OK);
}

static int apply_at(struct log *log, uint32_t level, struct fl__bytes data)
{
    const struct fl__context context = {.time_us = log->time_us, .level = level, .index = ++log->index};
    return fl__store_apply(log->store, &context, data, NULL);
}

static void choose(struct cache *cache, uint64_t size)
{
    cache->size = fl__victims_choose(&cache->sampler, cache->log.store, size, 5, cache->data);
}

static void evict_chosen(struct cache *cache)
{
    assert_int_equal(apply_at(&cache->log, FL__EVICTION_LEVEL, (struct fl__bytes){cache->data, cache->size}),
                     FL_OK);
}

/* The text is valid for the next three calls too. */
static const char *text_of(const char *prefix, uint64_t number)
{
    static char texts[4][32];
    static unsigned turn;
    char *text = texts[turn++ % 4];
    snprintf(text, sizeof texts[0], "%s%llu", prefix, (unsigned long long)number);
    return text;
}

static bool has(const struct cache *cache, const char *key)
{
    return fl__store_find(cache->log.store, fl__bytes_of(key)) != NULL;
}

static uint32_t count_kept(const struct cache *cache, const char *prefix, uint32_t from, uint32_t end)
{
    uint32_t count = 0;
    for (uint32_t k = from; k < end; k++)
        count += has(cache, text_of(prefix, k));
    return count;
}

/* ---------------------------------------------------------------------------------------------- the clock */

/* Each of these keys is used once. The clock runs through its stamps many times, in steps of any length. */
TEST(test_the_age_of_a_stamp_is_never_too_high_and_at_most_a_tenth_too_low)
{
    enum { STEPS = 40000, EVERY = 20 };
    static uint32_t stamps[STEPS / EVERY];
    static uint64_t used_us[STEPS / EVERY];
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct fl__use_clock clock = {0};
        uint64_t random = fl__random_begin(seed), now_us = 0, merge_count = 0;
        for (uint32_t step = 0; step < STEPS; step++) {
            const uint32_t stamp = clock.stamp;
            now_us += 2 + fl__random_below(&random, UINT64_C(1) << fl__random_below(&random, 6 * seed + 2));
            fl__use_clock_advance(&clock, now_us, true);
            assert_int_not_equal(clock.stamp, stamp);
            stamps[step / EVERY] = stamp;
            used_us[step / EVERY] = now_us;
            if (!clock.is_merging || fl__random_below(&random, 100) > 0)
                continue;
            for (uint32_t k = 0; k <= step / EVERY; k++)
                stamps[k] = fl__use_clock_renew(&clock, stamps[k]);
            fl__use_clock_end_merge(&clock);
            merge_count++;
        }
        assert_true(merge_count >= 10);
        for (uint32_t k = 0; k < STEPS / EVERY; k++) {
            const uint64_t age_us = now_us + 1 - used_us[k];
            assert_in_range(fl__use_clock_age_us(&clock, stamps[k]), age_us - age_us / 10, age_us);
        }
        fl__use_clock_release(&clock);
    }
}

TEST(test_a_clock_without_free_stamps_stands_still)
{
    struct fl__use_clock clock = {0};
    uint64_t random = fl__random_begin(1), now_us = 0;
    for (uint32_t step = 0; step < 2 * FL__STAMP_COUNT; step++) {
        fl__use_clock_advance(&clock, now_us += SECOND, false);
        const uint64_t age_us = fl__random(&random) >> fl__random_below(&random, 64);
        assert_true(fl__use_clock_age_us(&clock, fl__use_clock_stamp_of(&clock, age_us)) <= age_us);
    }
    const uint32_t stamp = clock.stamp;
    fl__use_clock_advance(&clock, now_us + SECOND, false);
    assert_int_equal(clock.stamp, stamp);
    fl__use_clock_end_merge(&clock);
    fl__use_clock_advance(&clock, now_us + 2 * SECOND, false);
    assert_int_not_equal(clock.stamp, stamp);
    fl__use_clock_release(&clock);
}

static int64_t read_number(struct cache *cache, const char *command)
{
    read_state(&cache->log, command);
    assert_int_equal(cache->log.reply.data[0], ':');
    return strtoll(cache->log.reply.data + 1, NULL, 10);
}

TEST(test_idle_time_counts_from_the_last_use_for_hours)
{
    static const char *const no_uses[] = {"exists a", "type a", "ttl a", "revision a", "object encoding a"};
    struct cache cache;
    cache_begin(&cache, "noeviction");
    DO(&cache, "mset", "a", "1", "b", "1");
    DO(&cache, "sadd", "s", "1");
    for (uint32_t k = 0; k < 300; k++)
        DO(&cache, "set", text_of("k", k), "1");
    for (uint32_t k = 0; k < 10; k++)
        pass_time(&cache, SECOND);
    for (size_t k = 0; k < sizeof no_uses / sizeof no_uses[0]; k++)
        read_state(&cache.log, no_uses[k]);
    (void)fl__key_use_ignore(cache.log.store, true);
    read_state(&cache.log, "get a");
    read_state(&cache.log, "touch b");
    (void)fl__key_use_ignore(cache.log.store, false);
    DO(&cache, "sadd", "s", "1"); /* It changes nothing. */
    assert_in_range(read_number(&cache, "object idletime a"), 9, 10);
    assert_int_equal(read_number(&cache, "object idletime b"), 0);
    assert_int_equal(read_number(&cache, "object idletime s"), 0);
    for (uint32_t k = 10; k < 5 * 3600; k++)
        pass_time(&cache, SECOND);
    for (uint32_t k = 0; k < 300; k++)
        assert_in_range(read_number(&cache, text_of("object idletime k", k)), 5 * 3600 * 9 / 10, 5 * 3600);
    read_state(&cache.log, "get a");
    assert_int_equal(read_number(&cache, "object idletime a"), 0);
    log_end(&cache.log);
}

TEST(test_frequency_rises_ever_more_slowly_and_falls_each_minute)
{
    struct cache cache;
    cache_begin(&cache, "allkeys-lfu");
    DO(&cache, "hset", "h", "a", "1", "b", "2", "c", "3");
    assert_int_equal(read_number(&cache, "object freq h"), 5);
    DO(&cache, "hset", "h", "d", "1", "e", "2", "f", "3"); /* One use. */
    assert_int_equal(read_number(&cache, "object freq h"), 6);
    for (uint32_t k = 0; k < 10000; k++)
        read_state(&cache.log, "hlen h");
    const int64_t frequency = read_number(&cache, "object freq h");
    assert_in_range(frequency, 35, 65);
    for (uint32_t k = 0; k < 180; k++) { /* In constant use, at a frequency that hardly rises. */
        pass_time(&cache, SECOND);
        read_state(&cache.log, "hlen h");
    }
    assert_in_range(read_number(&cache, "object freq h"), frequency - 3, frequency - 1);
    pass_time(&cache, SECOND);
    pass_time(&cache, 6000 * SECOND);
    assert_int_equal(read_number(&cache, "object freq h"), 0);
    log_end(&cache.log);
}

TEST(test_restore_sets_the_idle_time_or_the_frequency)
{
    static const char *const cases[][4] = {{"allkeys-lru", "idletime", "100000", "object idletime b"},
                                           {"allkeys-lfu", "freq", "100", "object freq b"}};
    for (size_t k = 0; k < 4; k++) {
        struct cache cache;
        char dump[64];
        cache_begin(&cache, cases[k % 2][0]);
        DO(&cache, k < 2 ? "set" : "sadd", "a", "1");
        read_state(&cache.log, "dump a");
        const size_t size = strtoul(cache.log.reply.data + 1, NULL, 10);
        assert_in_range(size, 10, sizeof dump);
        memcpy(dump, cache.log.reply.data + cache.log.reply.size - size - 2, size);
        const struct fl__bytes args[] = {fl__bytes_of("restore"),
                                         fl__bytes_of("b"),
                                         fl__bytes_of("0"),
                                         {dump, size},
                                         fl__bytes_of(cases[k % 2][1]),
                                         fl__bytes_of(cases[k % 2][2])};
        apply_args(&cache.log, args, 6);
        assert_int_equal(read_number(&cache, cases[k % 2][3]), strtol(cases[k % 2][2], NULL, 10));
        log_end(&cache.log);
    }
}

TEST(test_the_use_of_a_key_reaches_no_entry_and_no_script)
{
    static const char *const cases[][3] = {{"allkeys-lru", "idletime", ":0\r\n"},
                                           {"allkeys-lfu", "freq", ":5\r\n"}};
    const struct sent once = {.level = FL__EVICTION_LEVEL, .token = "t"};
    const struct sent queued = {.level = FL__EVICTION_LEVEL, .in_transaction = true};
    for (size_t k = 0; k < 2; k++) {
        struct cache cache;
        char plain[32], script[64], read_script[96];
        snprintf(plain, sizeof plain, "object %s a", cases[k][1]);
        snprintf(script, sizeof script, "return(redis.call('object','%s','a'))", cases[k][1]);
        snprintf(read_script, sizeof read_script, "eval_ro %s 0", script);
        cache_begin(&cache, cases[k][0]);
        DO(&cache, "set", "a", "1");
        const uint64_t hash = fl__store_hash(cache.log.store);
        read_state(&cache.log, "get a");
        pass_time(&cache, SECOND);
        pass_time(&cache, 9 * SECOND);
        assert_int_equal(fl__store_hash(cache.log.store), hash);
        assert_int_equal(read_number(&cache, plain), k == 0 ? 9 : 6);
        assert_string_equal(DO(&cache, "eval", script, "0"), cases[k][2]);
        assert_string_equal(SEND(&cache.log, once, "object", cases[k][1], "a"), cases[k][2]);
        assert_string_equal(SEND(&cache.log, queued, "object", cases[k][1], "a") + 4, cases[k][2]);
        read_state(&cache.log, read_script);
        check_reply(&cache.log, cases[k][2]);
        log_end(&cache.log);
    }
}

/* ----------------------------------------------------------------------------------------------- choosing */

/* Half of the keys have a deadline. The lowest fifth of both kinds is read often, and before all others. */
static void fill(struct cache *cache)
{
    for (uint32_t k = 0; k < KEY_COUNT; k++) {
        DO(cache, "set", text_of("plain", k), "1");
        DO(cache, "set", text_of("timed", k), "1", k % 2 ? "ex" : "exat",
           text_of("", (k % 2 ? 0 : cache->log.time_us / SECOND) + 9000 - k));
    }
    for (uint32_t k = 0; k < KEY_COUNT; k++) {
        for (uint32_t turn = 0; turn < (k < KEY_COUNT / 5 ? 40 : 1); turn++) {
            read_state(&cache->log, text_of("get plain", k));
            read_state(&cache->log, text_of("get timed", k));
        }
        if (k % 50 == 49)
            pass_time(cache, SECOND);
    }
}

TEST(test_each_policy_evicts_its_kind_of_keys)
{
    /* Percent that stay: of the fifth that was read often and first, and expires last; of the last fifth. */
    static const struct {
        const char *name;
        uint32_t first_min, first_max, last_min, last_max;
    } policies[] = {
        {"allkeys-lru", 0, 15, 98, 100},    {"volatile-lru", 0, 15, 98, 100},
        {"allkeys-lfu", 92, 100, 90, 100},  {"volatile-lfu", 92, 100, 90, 100},
        {"allkeys-random", 50, 70, 50, 70}, {"volatile-random", 50, 70, 50, 70},
        {"volatile-ttl", 100, 100, 0, 2},
    };
    for (size_t k = 0; k < sizeof policies / sizeof policies[0]; k++) {
        const bool is_volatile = policies[k].name[0] == 'v';
        struct cache cache;
        cache_begin(&cache, policies[k].name);
        fill(&cache);
        while (cache.log.store->evicted_count < (is_volatile ? 1 : 2) * KEY_COUNT * 2 / 5) {
            choose(&cache, 1000);
            assert_true(cache.size > FL__EVICTION_HEAD_SIZE);
            evict_chosen(&cache);
        }
        assert_in_range(count_kept(&cache, "timed", 0, 200) / 2, policies[k].first_min,
                        policies[k].first_max);
        assert_in_range(count_kept(&cache, "timed", 800, 1000) / 2, policies[k].last_min,
                        policies[k].last_max);
        assert_int_equal(count_kept(&cache, "plain", 0, KEY_COUNT) == KEY_COUNT, is_volatile);
        log_end(&cache.log);
    }
}

/* The table is resized several times meanwhile, and has more than one segment. */
TEST(test_listing_finds_each_key_once_in_any_state_of_the_table)
{
    struct cache cache;
    cache_begin(&cache, "allkeys-lru");
    for (uint32_t k = 0; k < 10000; k++) {
        DO(&cache, "set", text_of("k", k), "1");
        if (k % 199 != 0)
            continue;
        const struct fl__map *map = &cache.log.store->base->map;
        const struct fl__item *items[37], *expected = fl__map_seek(map, 0);
        for (uint64_t position = 0; position < FL__HASH_END;) {
            const uint32_t count = fl__map_list(map, &position, items, 1 + k % 37);
            for (uint32_t at = 0; at < count; at++, expected = fl__map_after(map, expected))
                assert_ptr_equal(items[at], expected);
        }
        assert_null(expected);
    }
    log_end(&cache.log);
}

TEST(test_expired_keys_go_before_any_victim)
{
    struct cache cache;
    cache_begin(&cache, "allkeys-lru");
    for (uint32_t k = 0; k < 100; k++)
        DO(&cache, "set", text_of("k", k), "1", "px", "5");
    cache.log.time_us += SECOND;
    DO(&cache, "set", "a", "1");
    choose(&cache, 1 << 20);
    evict_chosen(&cache);
    assert_int_equal(fl__store_held(cache.log.store), 1);
    assert_int_equal(cache.log.store->evicted_count, 0);
    log_end(&cache.log);
}

/* While writes wait for eviction, its entries are nearly the only ones. */
TEST(test_overdue_fields_delay_eviction_only_by_one_entry)
{
    struct cache cache;
    cache_begin(&cache, "allkeys-lru");
    DO(&cache, "set", "a", "1");
    DO(&cache, "hsetex", "h", "px", "5", "fields", "1", "f", "1");
    choose(&cache, 0);
    cache.log.time_us += SECOND;
    evict_chosen(&cache);
    choose(&cache, 1 << 20);
    evict_chosen(&cache);
    assert_int_equal(cache.log.store->evicted_count, 1);
    assert_int_equal(fl__store_held(cache.log.store), 0);
    log_end(&cache.log);
}

/* ----------------------------------------------------------------------------------------------- applying */

struct heard {
    uint32_t events, deletions, changes;
};

static void on_event(void *owner, uint32_t database, enum fl__key_event event, const char *name,
                     struct fl__bytes key)
{
    ((struct heard *)owner)->events += database == 0 && event == FL__EVENT_EVICTED &&
                                       strcmp(name, "evicted") == 0 && fl__bytes_is(key, "old");
}

static void on_deleted(void *owner, uint32_t database, struct fl__bytes key)
{
    ((struct heard *)owner)->deletions += database == 0 && fl__bytes_is(key, "old");
}

static void on_changed(void *owner, const struct fl__key_change *change)
{
    ((struct heard *)owner)->changes += change->cause == FL__CHANGE_EVICTED && !change->is_by_sender;
}

TEST(test_an_entry_evicts_only_keys_that_are_as_the_node_saw_them)
{
    struct cache cache;
    struct heard heard = {0};
    cache_begin(&cache, "allkeys-random");
    DO(&cache, "mset", "old", "1", "written", "1", "renewed", "1", "again", "1");
    DO(&cache, "set", "expired", "1", "px", "5");
    choose(&cache, 1 << 20);
    DO(&cache, "append", "written", "2");
    DO(&cache, "expire", "renewed", "100");
    DO(&cache, "del", "again");
    DO(&cache, "set", "again", "1");
    cache.log.time_us += SECOND;
    fl__store_listen(cache.log.store,
                     &(struct fl__store_listener){.owner = &heard, .event = on_event, .deleted = on_deleted});
    fl__store_observe(cache.log.store, &(struct fl__store_observer){.owner = &heard, .changed = on_changed});
    evict_chosen(&cache);
    assert_true(!has(&cache, "old") && has(&cache, "written") && has(&cache, "renewed") &&
                has(&cache, "again"));
    assert_int_equal(cache.log.store->evicted_count, 1);
    assert_true(heard.events == 1 && heard.deletions == 1 && heard.changes == 1);
    assert_true(fl__store_may_have_deleted(cache.log.store, 0, fl__bytes_of("old"), cache.log.index - 1));
    log_end(&cache.log);
}

TEST(test_an_entry_obeys_the_settings_and_the_databases_at_its_place)
{
    static const char *const changes[][5] = {{"config", "set", "maxmemory-policy", "noeviction"},
                                             {"config", "set", "maxmemory-policy", "volatile-lru"},
                                             {"config", "set", "maxmemory-databases", "1,2"},
                                             {"swapdb", "0", "1"}};
    for (size_t k = 0; k < sizeof changes / sizeof changes[0]; k++) {
        struct cache cache;
        cache_begin(&cache, "allkeys-lru");
        DO(&cache, "set", "a", "1");
        DO(&cache, "copy", "a", "a", "db", "1");
        choose(&cache, 1 << 20);
        assert_int_equal(cache.size, FL__EVICTION_HEAD_SIZE + 2 * FL__VICTIM_SIZE);
        assert_string_equal(send_words(&cache.log, now, changes[k]), OK);
        evict_chosen(&cache);
        assert_true(has(&cache, "a"));
        assert_int_equal(cache.log.store->evicted_count, k == 2);
        log_end(&cache.log);
    }
}

static size_t write_settings(char *out, bool are_options, const char *name, const char *value)
{
    const struct fl__bytes args[] = {fl__bytes_of("CONFIG"), fl__bytes_of("SET"), fl__bytes_of(name),
                                     fl__bytes_of(value)};
    fl__upkeep_write_settings(out, are_options);
    fl__payload_command_write(out + FL__SETTINGS_HEAD_SIZE, args, 4);
    return FL__SETTINGS_HEAD_SIZE + fl__payload_command_size(args, 4);
}

TEST(test_lower_levels_know_neither_the_settings_nor_the_entries)
{
    static const char *const pairs[][2] = {
        {"maxmemory-policy", "allkeys-lru"}, {"maxmemory-databases", "1"}, {"notify-keyspace-events", "KEA"}};
    const struct sent old = {.level = FL__EVICTION_LEVEL - 1};
    struct cache cache;
    char data[128];
    cache_begin(&cache, "allkeys-lfu");
    DO(&cache, "set", "a", "1");
    choose(&cache, 1 << 20);
    assert_int_equal(apply_at(&cache.log, old.level, (struct fl__bytes){cache.data, cache.size}),
                     FL_EMESSAGE);
    assert_true(has(&cache, "a"));
    for (size_t k = 0; k < 3; k++) {
        assert_string_equal(SEND(&cache.log, old, "config", "set", pairs[k][0], pairs[k][1]),
                            "-ERR the cluster has no such setting or value; nothing was changed\r\n");
        const size_t size = write_settings(data, false, pairs[k][0], pairs[k][1]);
        assert_int_equal(apply_at(&cache.log, old.level, (struct fl__bytes){data, size}), FL_EMESSAGE);
    }
    assert_memory_equal(&cache.log.store->cluster, &(struct fl__cluster_values){.policy = FL__ALLKEYS_LFU},
                        sizeof(struct fl__cluster_values));
    log_end(&cache.log);
}

static void start_with_option(struct cache *cache, const char *policy)
{
    char data[128];
    const size_t size = write_settings(data, true, "maxmemory-policy", policy);
    assert_int_equal(apply_at(&cache->log, FL__EVICTION_LEVEL, (struct fl__bytes){data, size}), FL_OK);
}

TEST(test_an_option_takes_effect_when_it_changes_also_after_a_snapshot)
{
    struct cache cache;
    cache_begin(&cache, "volatile-ttl");
    start_with_option(&cache, "noeviction");
    assert_int_equal(cache.log.store->cluster.policy, FL__VOLATILE_TTL);
    start_with_option(&cache, "allkeys-lru");
    assert_int_equal(cache.log.store->cluster.policy, FL__ALLKEYS_LRU);
    DO(&cache, "config", "set", "maxmemory-policy", "allkeys-lfu", "maxmemory-databases", "15, 3 0",
       "notify-keyspace-events", "AKn");
    const struct fl__cluster_values before = cache.log.store->cluster;
    assert_int_equal(before.spared, 0x7ff6);
    snapshot_reload(&cache.log);
    start_with_option(&cache, "allkeys-lru");
    assert_memory_equal(&cache.log.store->cluster, &before, sizeof before);
    assert_int_equal(cache.log.store->use.mode, FL__USE_COUNTED);
    start_with_option(&cache, "noeviction");
    assert_int_equal(cache.log.store->cluster.policy, FL__NOEVICTION);
    log_end(&cache.log);
}

static void give_setting(struct cache *cache, uint32_t level, bool is_option, const char *const pair[2])
{
    char data[128];
    const size_t size = write_settings(data, is_option, pair[0], pair[1]);
    assert_int_equal(apply_at(&cache->log, level, (struct fl__bytes){data, size}), FL_OK);
}

TEST(test_after_a_restore_an_unchanged_option_takes_effect_if_it_evicts_less)
{
    static const struct {
        const char *option[2], *set[2];
        bool takes_effect;
    } cases[] = {
        {{"maxmemory-policy", "noeviction"}, {"maxmemory-policy", "allkeys-lru"}, true},
        {{"maxmemory-policy", "volatile-lru"}, {"maxmemory-policy", "allkeys-lru"}, true},
        {{"maxmemory-policy", "allkeys-lru"}, {"maxmemory-policy", "noeviction"}, false},
        {{"maxmemory-policy", "volatile-lru"}, {"maxmemory-policy", "noeviction"}, false},
        {{"maxmemory-databases", "1"}, {"maxmemory-databases", "all"}, true},
        {{"maxmemory-databases", "all"}, {"maxmemory-databases", "1"}, false},
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const enum fl__cluster_setting setting = fl__cluster_settings_find(fl__bytes_of(cases[k].set[0]));
        struct cache cache;
        log_begin(&cache.log);
        give_setting(&cache, FL__OPTIONS_LEVEL, true, cases[k].option);
        const uint32_t of_option = fl__cluster_settings_get(cache.log.store, setting);
        give_setting(&cache, FL__OPTIONS_LEVEL, false, cases[k].set);
        const struct fl__context restored = {.time_us = cache.log.time_us,
                                             .level = FL__OPTIONS_LEVEL,
                                             .restored_us = 1,
                                             .index = ++cache.log.index};
        assert_int_equal(fl__store_apply(cache.log.store, &restored, fl__payload_tick(), NULL), FL_OK);
        give_setting(&cache, FL__OPTIONS_LEVEL, true, cases[k].option);
        assert_int_equal(fl__cluster_settings_get(cache.log.store, setting) == of_option,
                         cases[k].takes_effect);
        log_end(&cache.log);
    }
}

TEST(test_the_first_option_takes_effect_also_with_the_default_value)
{
    enum { NEW = FL__OPTIONS_LEVEL, OLD = NEW - 1 };
    static const struct {
        const char *set[2], *option[2];
        uint32_t set_level, option_level;
        bool takes_effect;
    } cases[] = {
        {{"maxmemory-policy", "allkeys-lru"}, {"maxmemory-policy", "noeviction"}, OLD, OLD, false},
        {{"maxmemory-policy", "allkeys-lru"}, {"maxmemory-policy", "noeviction"}, OLD, NEW, true},
        {{"maxmemory-policy", "allkeys-lru"}, {"maxmemory-policy", "noeviction"}, NEW, NEW, true},
        {{"maxmemory-databases", "1"}, {"maxmemory-databases", "all"}, OLD, OLD, false},
        {{"maxmemory-databases", "1"}, {"maxmemory-databases", "all"}, OLD, NEW, false},
        {{"maxmemory-databases", "1"}, {"maxmemory-databases", "all"}, NEW, NEW, true},
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const enum fl__cluster_setting setting = fl__cluster_settings_find(fl__bytes_of(cases[k].set[0]));
        struct cache cache;
        log_begin(&cache.log);
        give_setting(&cache, cases[k].set_level, false, cases[k].set);
        const struct fl__cluster_values *values = &cache.log.store->cluster;
        assert_true(cases[k].set_level == NEW || (values->policy_option == 0 && values->spared_option == 0));
        snapshot_reload(&cache.log);
        give_setting(&cache, cases[k].option_level, true, cases[k].option);
        assert_int_equal(fl__cluster_settings_get(cache.log.store, setting) == 0, cases[k].takes_effect);
        /* The same option does not undo a later CONFIG SET. */
        give_setting(&cache, cases[k].option_level, false, cases[k].set);
        snapshot_reload(&cache.log);
        give_setting(&cache, cases[k].option_level, true, cases[k].option);
        assert_int_not_equal(fl__cluster_settings_get(cache.log.store, setting), 0);
        log_end(&cache.log);
    }
}

TEST(test_entries_are_described_and_damaged_ones_do_no_harm)
{
    struct cache cache;
    char valid[2][128], text[96];
    uint64_t random = fl__random_begin(3), refused_count = 0;
    cache_begin(&cache, "allkeys-lru");
    DO(&cache, "mset", "a", "1", "b", "2");
    choose(&cache, 1 << 20);
    memcpy(valid[0], cache.data, cache.size);
    const size_t sizes[] = {cache.size, write_settings(valid[1], true, "maxmemory-databases", "0,7")};
    fl__payload_describe((struct fl__bytes){valid[0], sizes[0]}, text, sizeof text);
    assert_string_equal(text, "(evict 2 keys)");
    fl__payload_describe((struct fl__bytes){valid[1], sizes[1]}, text, sizeof text);
    assert_string_equal(text, "(options of a node) CONFIG SET maxmemory-databases 0,7");
    for (uint32_t k = 0; k < 20000; k++) {
        const size_t size = k % 4 < 2 ? sizes[k % 2] : 1 + fl__random_below(&random, sizes[k % 2]);
        char *data = malloc(size); /* Of the exact size, for the address sanitizer. */
        memcpy(data, valid[k % 2], size);
        data[fl__random_below(&random, size)] = (char)fl__random(&random);
        fl__payload_describe((struct fl__bytes){data, size}, text, sizeof text);
        const int result = apply_at(&cache.log, FL__EVICTION_LEVEL, (struct fl__bytes){data, size});
        assert_int_equal(result == FL_EMESSAGE, strcmp(text, "(damaged)") == 0);
        refused_count += result == FL_EMESSAGE;
        free(data);
    }
    assert_in_range(refused_count, 5000, 19000);
    log_end(&cache.log);
}

/* ------------------------------------------------------------------------------------------- large values */

static void add_large_hash(struct cache *cache, uint32_t number)
{
    static char value[400];
    memset(value, 'x', sizeof value - 1);
    DO(cache, "eval", "for k=1,60 do redis.call('hset',KEYS[1],k,ARGV[1]) end", "1", text_of("h", number),
       value);
}

/* As a node does. */
static void keep_below(struct cache *cache, uint64_t limit)
{
    for (uint32_t turn = 0; fl__store_memory(cache->log.store) > limit; turn++) {
        assert_in_range(turn, 0, 1000);
        choose(cache, limit / 100);
        evict_chosen(cache);
    }
}

enum meanwhile { ADDED, CHANGED_FIRST, REWRITTEN, DELETED, OVERWRITTEN, FLUSHED, MEANWHILE_COUNT };

TEST(test_large_values_that_a_snapshot_holds_do_not_empty_the_cache)
{
    enum { COUNT = 60 };
    for (enum meanwhile what = ADDED; what < MEANWHILE_COUNT; what++) {
        struct cache cache;
        cache_begin(&cache, "allkeys-lru");
        for (uint32_t k = 0; k < COUNT; k++)
            add_large_hash(&cache, k);
        const uint64_t limit = fl__store_memory(cache.log.store);
        assert_int_equal(fl__snapshot_write_begin(cache.log.store), FL_OK);
        for (uint32_t k = 0; k < COUNT && what == CHANGED_FIRST; k++)
            DO(&cache, "hdel", text_of("h", k), "1");
        for (uint32_t k = 0; k < COUNT && what == REWRITTEN; k++) {
            add_large_hash(&cache, k);
            keep_below(&cache, limit);
            assert_in_range(fl__store_held(cache.log.store), COUNT * 95 / 100, COUNT);
        }
        if (what == FLUSHED)
            DO(&cache, "flushall");
        for (uint32_t k = 0; k < 2 * COUNT; k++) {
            if (what == OVERWRITTEN && k < COUNT)
                DO(&cache, "set", text_of("h", k), "1");
            if ((what == DELETED || what == OVERWRITTEN) && k < COUNT)
                DO(&cache, "del", text_of("h", k));
            add_large_hash(&cache, COUNT + k);
            keep_below(&cache, limit);
        }
        assert_in_range(fl__store_held(cache.log.store), COUNT * 95 / 100, COUNT);
        fl__snapshot_write_end(cache.log.store);
        keep_below(&cache, limit);
        assert_in_range(fl__store_held(cache.log.store), COUNT * 95 / 100, COUNT);
        while (cache.log.store->leftovers != NULL || cache.log.store->trees.released != NULL)
            fl__store_tidy(cache.log.store);
        assert_true(cache.log.store->trees.memory <= limit);
        log_end(&cache.log);
    }
}

TEST(test_a_key_takes_no_byte_more_for_its_use)
{
    assert_int_equal(sizeof(struct fl__item), sizeof(void *) + 32);
}

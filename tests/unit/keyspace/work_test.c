/* work_test.c - counted work and memory (work.h), checked for every call that `make bench-work` measures. */
#include "../../../bench/work_fixture.h"
#include "keyspace/apply/apply.h"
#include "keyspace/collections/score.h"
#include "keyspace/entry/command_level.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/database.h"
#include "keyspace/store/state_hash.h"
#include "support/calls.h"
#include "support/test.h"

#include <math.h>

#define LEGACY (FL__LIMITS_LEVEL - 1)
#define ALL UINT64_MAX

static const struct shape packed = {"packed", 6, 9, 3}, trees = {"trees", 40, 200, 5};

/* How a call is run, and what came of it. */
struct trial {
    uint32_t level;
    uint64_t units_left, memory_left; /* ALL: the whole limit. */
    uint8_t protocol;                 /* 0: nobody asks. */
    size_t reply_size_max;
    uint64_t units, memory, pause_count;
    const struct fl__trees *trees;
    uint64_t trees_peak; /* The most bytes that trees had at a pause. */
    bool is_refused, has_changed;
    char reply[400]; /* Its beginning. */
    uint64_t reply_sum;
};

static const struct trial plain = {.level = FL__NEWER_COMMANDS_LEVEL,
                                   .units_left = ALL,
                                   .memory_left = ALL,
                                   .protocol = 2,
                                   .reply_size_max = SIZE_MAX};

static void count_pause(void *owner)
{
    struct trial *trial = owner;
    trial->pause_count++;
    if (trial->trees->memory > trial->trees_peak)
        trial->trees_peak = trial->trees->memory;
}

static void note_reply(struct trial *trial, const struct fl__reply *reply)
{
    snprintf(trial->reply, sizeof trial->reply, "%.*s", (int)reply->size, reply->size > 0 ? reply->data : "");
    for (size_t k = 0; k < reply->size; k++)
        trial->reply_sum = trial->reply_sum * 31 + (uint8_t)reply->data[k];
}

/* Runs a command's body as all nodes do, in an entry that has used up all but what the trial leaves. */
static struct trial run(struct fixture *fixture, const char *text, struct trial trial)
{
    struct fl__store *store = fixture->store;
    struct words words = make_words(fixture, text, 0, fixture->shape.repetitions);
    const uint64_t units = trial.units_left == ALL ? 0 : FL__WORK_LIMIT - trial.units_left;
    const uint64_t memory = trial.memory_left == ALL ? 0 : FL__MEMORY_LIMIT - trial.memory_left;
    struct fl__reply reply;
    struct fl__call call = {store, words_command(&words), words.args, words.count, NULL, 5};
    fl__reply_init(&reply, trial.protocol, trial.reply_size_max);
    call.reply = trial.protocol != 0 ? &reply : NULL;
    store->index = ++fixture->index;
    store->level = trial.level;
    const bool is_write = call.command->class == FL__CLASS_WRITE;
    const uint64_t hash = is_write ? fl__store_hash(store) : 0;
    fl__work_begin(store);
    store->work.written = units;
    store->work.memory_written = memory;
    trial.trees = &store->trees;
    fl__work_set_pause(store, count_pause, &trial, FL__METER_BATCH / 2);
    store->is_applying = store->is_replicated_call = true;
    if (fl__work_charge_call(&call))
        call.command->store(&call);
    store->is_applying = store->is_replicated_call = false;
    fl__work_set_pause(store, NULL, NULL, 0);
    trial.units = store->work.written - units;
    trial.memory = store->work.memory_written - memory;
    trial.is_refused = fl__work_is_refused(store);
    trial.has_changed = is_write && fl__store_hash(store) != hash;
    note_reply(&trial, &reply);
    fl__reply_release(&reply);
    words_release(&words);
    if (is_write)
        fixture_restore(fixture);
    return trial;
}

/* Scripts and rights are counted around the bodies, and have tests of their own. */
static bool is_about_a_body(const char *text)
{
    return strncmp(text, "eval", 4) != 0 && strncmp(text, "script", 6) != 0 &&
           strncmp(text, FIXTURE_LIMITED, strlen(FIXTURE_LIMITED)) != 0;
}

static void for_all_cases(void (*check)(struct fixture *fixture, const char *text))
{
    const struct shape shapes[] = {packed, trees};
    for (size_t s = 0; s < sizeof shapes / sizeof *shapes; s++) {
        struct fixture fixture;
        fixture_begin(&fixture, shapes[s]);
        for (size_t k = 0; k < WORK_CASE_COUNT; k++) {
            if (is_about_a_body(work_cases[k]))
                check(&fixture, work_cases[k]);
        }
        fl__store_destroy(fixture.store);
    }
}

/* ------------------------------------------------------------------------------------------ every command */

TEST(test_the_benchmark_has_a_case_for_every_command)
{
    bool *has_case = calloc(fl__commands.count, sizeof *has_case);
    struct fixture fixture;
    fixture_begin(&fixture, packed);
    for (size_t k = 0; k < WORK_CASE_COUNT; k++) {
        struct words words = make_words(&fixture, work_cases[k], 0, 1);
        has_case[words_command(&words) - fl__commands.rows] = true;
        words_release(&words);
    }
    for (uint32_t k = 0; k < fl__commands.count; k++) {
        const struct fl__command *command = &fl__commands.rows[k];
        if ((command->class == FL__CLASS_READ || command->class == FL__CLASS_WRITE) && !has_case[k])
            fail_msg("'%s' has no case in bench/work_cases.inc", command->name);
    }
    fl__store_destroy(fixture.store);
    free(has_case);
}

static void check_same_count(struct fixture *fixture, const char *text)
{
    struct trial trials[] = {plain, plain, plain};
    trials[0].protocol = 3;
    trials[1].protocol = 0;
    trials[2].reply_size_max = 40; /* The reply fails early. */
    for (size_t k = 0; k < sizeof trials / sizeof *trials; k++) {
        trials[k] = run(fixture, text, trials[k]);
        if (trials[k].units != trials[0].units || trials[k].memory != trials[0].memory ||
            trials[k].is_refused)
            fail_msg("%s, %s: trial %zu counts otherwise", fixture->shape.name, text, k);
    }
}

TEST(test_a_count_does_not_depend_on_the_reply)
{
    for_all_cases(check_same_count);
}

static void check_refusal(const char *text, const struct trial *trial, const char *limit)
{
    const char *end = strstr(trial->reply, FL__TOO_BIG "\r\n");
    if (!trial->is_refused || trial->has_changed || strncmp(trial->reply, "-ERR '", 6) != 0 ||
        strstr(trial->reply, limit) == NULL || end == NULL || end[strlen(FL__TOO_BIG "\r\n")] != '\0')
        fail_msg("%s: %s, and replied %s", text, trial->has_changed ? "changed" : "unchanged", trial->reply);
}

static void check_limits(struct fixture *fixture, const char *text)
{
    const struct trial whole = run(fixture, text, plain);
    /* These learn the size of their reply only while they change the value. */
    const bool adds_later = strncmp(text, "spop", 4) == 0 || strncmp(text, "zincrby", 7) == 0;
    struct trial trial = plain;
    trial.units_left = adds_later ? whole.units / 4 : whole.units - 1;
    trial = run(fixture, text, trial);
    check_refusal(text, &trial, "limit of 10000 ms of counted work");
    if (whole.memory > 0) {
        trial = plain;
        trial.memory_left = whole.memory - 1;
        trial = run(fixture, text, trial);
        check_refusal(text, &trial, "limit of 512 MiB of new data");
    }
}

TEST(test_a_refused_command_changes_nothing_and_names_the_limit)
{
    for_all_cases(check_limits);
}

static void check_same_as_legacy(struct fixture *fixture, const char *text)
{
    struct trial legacy = plain, exact = plain;
    struct words words = make_words(fixture, text, 0, 1);
    const struct fl__command *command = words_command(&words);
    const bool is_newer = command->level > LEGACY ||
                          fl__command_is_extended(command, words.args, words.count) ||
                          strstr(text, "expiring") != NULL || strstr(text, "stream") != NULL;
    words_release(&words);
    legacy.level = is_newer ? plain.level : LEGACY;
    legacy = run(fixture, text, legacy);
    exact.units_left = run(fixture, text, plain).units;
    exact = run(fixture, text, exact);
    /* A revision counts the entries so far. */
    if (legacy.reply_sum != exact.reply_sum && strncmp(text, "revision", 8) != 0)
        fail_msg("%s: %s, but at the older level %s", text, exact.reply, legacy.reply);
}

TEST(test_a_command_that_just_fits_replies_as_in_a_legacy_entry)
{
    for_all_cases(check_same_as_legacy);
}

/* ------------------------------------------------------------------------------------------------- legacy */

/* The figures are those of the last version without FL__LIMITS_LEVEL. */
TEST(test_legacy_entries_keep_their_counts)
{
    static const struct {
        const char *text;
        uint64_t count;
    } cases[] = {
        {"setrange %j 100000 x", 100001},
        {"incrbyfloat %j 1e4000", 8130},
        {"lcs text text2", 1608000},
        {"bitcount string", 8000},
        {"bitpos zeros 1", 8000},
        {"bitop and %j { string }", 48006},
        {"rename string %j", 8001},
        {"copy string %j", 8001},
        {"copy hash %j", 16},
        {"keys *a*b?[c-e]", 11651},
        {"scan 0", 2650},
        {"hscan hash 0", 2650},
        {"dump string", 8001},
        {"dump list", 9664},
        {"hgetall hash", 0},
        {"hrandfield hash 2", 512},
        {"spop set %h", 81920},
        {"spop set %c", 10240},
        {"sinter set set2", 20480},
        {"sunionstore %j set set2", 327680},
        {"lpos list %n", 1280},
        {"lrem equal 0 x", 165120},
        {"linsert list before %n x", 1280},
        {"zremrangebyrank zset 1 -1", 159744},
        {"zremrangebyrank zset 0 -1", 0},
        {"zpopmin zset %h", 81920},
        {"zrangestore %j zset 0 -1", 163840},
        {"zunion 5 zset lex set set2 zset", 256000},
        {"zinterstore %j 2 zset set", 184320},

    };
    struct fixture fixture;
    fixture_begin(&fixture, trees);
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        struct trial trial = plain;
        trial.level = LEGACY;
        (void)fl__store_remove(fixture.store, fl__bytes_of("expiring")); /* That version had no such key. */
        (void)fl__store_remove(fixture.store, fl__bytes_of("sparse"));
        (void)fl__store_remove(fixture.store, fl__bytes_of("dense"));
        (void)fl__store_remove(fixture.store, fl__bytes_of("stream"));
        trial = run(&fixture, cases[k].text, trial);
        if (trial.units != cases[k].count || trial.memory != 0)
            fail_msg("%s counts %llu", cases[k].text, (unsigned long long)trial.units);
    }
    fl__store_destroy(fixture.store);
}

/* ------------------------------------------------------------------------------------------------- memory */

TEST(test_results_count_by_their_bytes)
{
    static const char *const stored[] = {
        "sunionstore %j set",    "sinterstore %j set set",   "sdiffstore %j set",  "zunionstore %j 1 set",
        "zinterstore %j 1 zset", "zrangestore %j zset 0 -1", "copy list %j",       "copy string %j",
        "restore %j 0 %dset",    "bitop not %j string",      "setrange %j 40000 x"};
    static const char *const temporary[] = {"sunion set", "sdiff set", "zunion 1 set", "zdiff 1 zset",
                                            "dump list"};
    struct fixture fixture;
    fixture_begin(&fixture, (struct shape){"large", 4, 10000, 1});
    for (size_t k = 0; k < sizeof stored / sizeof *stored; k++)
        assert_in_range(run(&fixture, stored[k], plain).memory, 40000, 81000);
    for (size_t k = 0; k < sizeof temporary / sizeof *temporary; k++) {
        struct trial trial = plain;
        assert_int_equal(run(&fixture, temporary[k], trial).memory, 0);
        trial.memory_left = 39999;
        trial = run(&fixture, temporary[k], trial);
        check_refusal(temporary[k], &trial, "512 MiB");
    }
    assert_in_range(run(&fixture, "incrbyfloat %j 1e4000", plain).memory, 4000, 4001);
    fl__store_destroy(fixture.store);
}

TEST(test_a_result_above_the_limit_is_refused_before_it_is_built)
{
    static const char *const texts[] = {"restore %j 0 %dlist",
                                        "restore %j 0 %dset",
                                        "restore %j 0 %dzset",
                                        "restore %j 0 %dhash",
                                        "restore %j 0 %dstream",
                                        "restore %j 0 %dexpiring",
                                        "sort list by nosort get # get # store %j"};
    struct fixture fixture;
    fixture_begin(&fixture, (struct shape){"trees", 2000, 100, 1});
    for (size_t k = 0; k < sizeof texts / sizeof *texts; k++) {
        for (uint32_t level = FL__MEASURE_FIRST_LEVEL - 1; level <= FL__MEASURE_FIRST_LEVEL; level++) {
            struct trial trial = plain;
            trial.level = level;
            trial.memory_left = run(&fixture, texts[k], plain).memory - 1;
            const uint64_t before = fixture.store->trees.memory;
            const struct trial refused = run(&fixture, texts[k], trial);
            check_refusal(texts[k], &refused, "512 MiB");
            if ((refused.trees_peak > before + 5000) != (level < FL__MEASURE_FIRST_LEVEL))
                fail_msg("%s, level %u: trees grew to %llu bytes", texts[k], level,
                         (unsigned long long)refused.trees_peak);
            trial.memory_left += texts[k][0] == 's' ? 200000 : 1; /* SORT also needs room to sort. */
            trial = run(&fixture, texts[k], trial);
            assert_true(trial.has_changed && trial.memory == refused.memory_left + 1);
        }
    }
    fl__store_destroy(fixture.store);
}

/* Otherwise maxmemory would see the copies only when a snapshot is loaded. */
TEST(test_a_copy_takes_its_memory_at_once)
{
    struct calls calls;
    calls_begin(&calls);
    calls.level = FL__LIMITS_LEVEL;
    calls_expect(&calls, "eval for\ti=1,200\tdo\tredis.call('zadd','z',i,string.rep('m',1000)..i)end 0",
                 "$-1\r\n");
    const uint64_t before = fl__store_memory(calls.store);
    calls_expect(&calls, "copy z y", ":1\r\n");
    assert_in_range(fl__store_memory(calls.store) - before, 400000, 450000);
    calls_expect(&calls, "zintercard 2 z y", ":200\r\n");
    calls_end(&calls);
}

TEST(test_a_temporary_result_is_freed_at_once)
{
    struct fixture fixture;
    fixture_begin(&fixture, (struct shape){"trees", 2000, 100, 1});
    const uint64_t before = fixture.store->trees.memory;
    for (int k = 0; k < 2; k++) {
        (void)run(&fixture, k == 0 ? "sunion set set2" : "zunion 2 zset set2", plain);
        assert_in_range(fixture.store->trees.memory, before, before + 50000);
    }
    fl__store_destroy(fixture.store);
}

TEST(test_what_a_script_writes_counts_as_memory)
{
    struct calls calls;
    calls_begin(&calls);
    calls.level = FL__LIMITS_LEVEL;
    calls_expect(&calls, "set k 0123456789", "+OK\r\n");
    assert_int_equal(calls.store->work.memory_written, 0);
    calls_expect(&calls, "eval return(redis.call('set','k',string.rep('x',50000))) 0", "+OK\r\n");
    assert_in_range(calls.store->work.memory_written, 50000, 51000);
    calls_end(&calls);
}

/* --------------------------------------------------------------------------------------------------- time */

TEST(test_bytes_count_as_well_as_elements)
{
    static const char *const texts[] = {"get string",
                                        "mget string",
                                        "getrange string 0 -1",
                                        "hgetall hash",
                                        "hvals hash",
                                        "hrandfield hash 4",
                                        "hscan hash 0",
                                        "smembers set",
                                        "spop set 4",
                                        "spop set 3",
                                        "sinter set set",
                                        "sintercard 2 set set",
                                        "lrange list 0 -1",
                                        "lpop list 4",
                                        "lpos list %n",
                                        "zrange zset 0 -1",
                                        "zpopmin zset 4",
                                        "zremrangebyrank zset 0 2",
                                        "zintercard 2 zset lex",
                                        "append string x",
                                        "rename string x"};
    struct fixture fixture;
    fixture_begin(&fixture, (struct shape){"large", 4, 100000, 1});
    for (size_t k = 0; k < sizeof texts / sizeof *texts; k++) {
        if (run(&fixture, texts[k], plain).units < 75000)
            fail_msg("%s does not count its bytes", texts[k]);
    }
    fl__store_destroy(fixture.store);
}

TEST(test_a_huge_count_is_refused_before_any_work)
{
    static const char *const texts[] = {"srandmember set -9223372036854775807",
                                        "zrandmember zset -4000000000000000000 withscores",
                                        "hrandfield hash -300000000"};
    struct fixture fixture;
    fixture_begin(&fixture, packed);
    for (size_t k = 0; k < sizeof texts / sizeof *texts; k++) {
        const struct trial trial = run(&fixture, texts[k], plain);
        check_refusal(texts[k], &trial, "10000 ms");
        assert_int_equal(trial.pause_count, 0);
    }
    fl__store_destroy(fixture.store);
}

TEST(test_a_higher_limit_for_scripts_raises_the_limit_for_commands)
{
    struct fixture fixture;
    struct trial trial = plain;
    fixture_begin(&fixture, packed);
    trial.units_left = 0;
    assert_string_equal(
        run(&fixture, "keys *", trial).reply,
        "-ERR 'keys' exceeds the limit of 10000 ms of counted work for one command, transaction or "
        "script; use SCAN, do less at a time, or raise script-time-limit above that [FL3006]\r\n");
    fixture.store->work.script_time_ms = 10001;
    assert_false(run(&fixture, "keys *", trial).is_refused);
    assert_non_null(strstr(run(&fixture, "srandmember set -1000000000", trial).reply, "limit of 10001 ms"));
    fl__store_destroy(fixture.store);
}

TEST(test_long_loops_pause_also_in_legacy_entries)
{
    static const char *const texts[] = {"mset { %j %v }",
                                        "mget { %k }",
                                        "del { %k }",
                                        "exists { %k }",
                                        "keys *",
                                        "scan 0 count 100000",
                                        "cluster countkeysinslot 1",
                                        "hset hash { %n %v }",
                                        "hdel hash { %m }",
                                        "hgetall hash",
                                        "sadd set { %n }",
                                        "srem set { %m }",
                                        "smismember set { %m }",
                                        "spop set %h",
                                        "srandmember set -%c",
                                        "sunionstore %j set set2",
                                        "rpush list { %n }",
                                        "lrem equal 0 x",
                                        "zadd zset { %s %n }",
                                        "zrem zset { %m }",
                                        "zrange zset 0 -1 withscores",
                                        "zremrangebyrank zset 1 -1",
                                        "zrangestore %j zset 0 -1",
                                        "zunion 2 zset set",
                                        "dump hash",
                                        "restore %j 0 %dset",
                                        "lcs text text2",
                                        "bitfield string { incrby u8 0 1 }"};
    struct fixture fixture;
    fixture_begin(&fixture, (struct shape){"trees", 3000, 70, 3000});
    for (size_t k = 0; k < 2 * (sizeof texts / sizeof *texts); k++) {
        struct trial trial = plain;
        trial.level = k % 2 == 0 ? LEGACY : FL__LIMITS_LEVEL;
        trial = run(&fixture, texts[k / 2], trial);
        if (trial.pause_count < 6)
            fail_msg("%s pauses %u times at level %u", texts[k / 2], (unsigned)trial.pause_count,
                     trial.level);
    }
    fl__store_destroy(fixture.store);
}

/* Each member would be looked for in each other set: a million looks. */
TEST(test_a_union_of_many_sorted_sets_is_not_quadratic)
{
    struct fixture fixture;
    fixture_begin(&fixture, (struct shape){"packed", 6, 9, 400});
    assert_in_range(run(&fixture, "zunion %r { zset }", plain).units, 1, 3000000);
    fl__store_destroy(fixture.store);
}

/* --------------------------------------------------------------------------------------- sizes of strings */

TEST(test_a_string_that_only_redis_could_hold_rolls_a_script_back)
{
    static const char *const refused[] = {"'setrange','s',67108864,'x'", "'setbit','s',536870912,1",
                                          "'bitfield','s','set','u8',536870911,1"};
    struct calls calls;
    char line[200];
    calls_begin(&calls);
    calls.level = FL__LIMITS_LEVEL;
    for (size_t k = 0; k < sizeof refused / sizeof *refused; k++) {
        snprintf(line, sizeof line, "eval redis.call('incr','n');redis.pcall(%s) 0", refused[k]);
        assert_non_null(strstr(calls_say(&calls, line), "the limit for a string is 64 MiB"));
    }
    (void)calls_say(&calls, "eval redis.call('incr','n');redis.pcall('setrange','s',536870912,'x') 0");
    calls_expect(&calls, "incr n", ":2\r\n");
    calls_end(&calls);
}

TEST(test_whole_scores_are_printed_as_by_the_c_library)
{
    const double scores[] = {0,    -0.0, 1, -1, 1.5, 9007199254740993.0, 1e17, -1e17, nextafter(1e17, 0),
                             1e16, 1e18};
    char text[FL__SCORE_TEXT_SIZE], expected[FL__SCORE_TEXT_SIZE];
    for (size_t k = 0; k < sizeof scores / sizeof *scores; k++) {
        assert_int_equal(fl__score_print(scores[k], text),
                         snprintf(expected, sizeof expected, "%.17g", scores[k]));
        assert_string_equal(text, expected);
    }
}

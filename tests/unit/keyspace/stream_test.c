/* stream_test.c - what a comparison with Redis 7.0 cannot show about streams: the log's clocks, snapshots
 * and damaged ones, limits, memory, and the options of Redis 8.2. */
#include "keyspace/stream/group.h"
#include "keyspace/stream/layout.h"
#include "keyspace/stream/stream_call.h"

#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/forecast.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "server/state/command_table.h"
#include "support/calls.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define COUNT_OF(array) (sizeof(array) / sizeof *(array))
#define LINE_SIZE 400
#define MS UINT64_C(1000)
#define OK "+OK\r\n"

static uint64_t draw(uint64_t *state, uint64_t below)
{
    ++*state;
    return XXH3_64bits(state, sizeof *state) % below;
}

static void begin(struct calls *calls)
{
    calls_begin(calls);
    calls->level = FL__STREAMS_LEVEL;
}

/* A reply without its types and sizes, in one line: "1-0 f v". Valid until the next call of this function. */
static const char *words_of(const char *reply)
{
    static char text[LINE_SIZE];
    size_t size = 0;
    text[0] = '\0';
    for (size_t length; *reply != '\0' && size < sizeof text; reply += length + 2) {
        length = strcspn(reply, "\r");
        const int skipped = *reply == ':';
        if (*reply != '*' && *reply != '$')
            size += (size_t)snprintf(text + size, sizeof text - size, "%s%.*s", size > 0 ? " " : "",
                                     (int)length - skipped, reply + skipped);
    }
    return text;
}

static void expect_words(struct calls *calls, const char *line, const char *words)
{
    assert_string_equal(words_of(calls_say(calls, line)), words);
}

/* Gives the stream x so many entries, with the IDs after `after`. `fields` is Lua, without blanks. */
static void fill(struct calls *calls, const char *after, unsigned count, const char *fields)
{
    char line[LINE_SIZE];
    snprintf(line, sizeof line, "eval for\ti=1,%u\tdo\tredis.call('xadd','x',%s+i,%s)end 0", count, after,
             fields);
    calls_expect(calls, line, "$-1\r\n");
}

static struct fl__stream view(const struct calls *calls)
{
    return fl__stream_view(fl__store_find(calls->store, fl__bytes_of("x")));
}

/* ------------------------------------------------------------------------------------------ IDs and times */

static uint64_t draw_number(uint64_t *state)
{
    const uint64_t edge =
        draw(state, 4) == 0 ? FL__RECORD_SHORT_NUMBER_END : UINT64_C(256) << 8 * draw(state, 8);
    return draw(state, 2) == 0 ? edge + draw(state, 5) - 2 : draw(state, UINT64_MAX) >> draw(state, 64);
}

static void check_order(void (*put)(char **, struct fl__stream_id),
                        struct fl__stream_id (*take)(struct fl__bytes *), const struct fl__stream_id ids[2])
{
    char keys[2][FL__RECORD_NUMBERS_SIZE] = {{0}};
    for (int k = 0; k < 2; k++) {
        char *end = keys[k];
        put(&end, ids[k]);
        struct fl__bytes whole = fl__record_bytes(keys[k], end), cut = fl__record_bytes(keys[k], end - 1);
        assert_int_equal(fl__stream_id_compare(take(&whole), ids[k]), 0);
        (void)take(&cut);
        assert_true(fl__record_is_done(whole) && !fl__record_is_done(cut));
    }
    const int order = memcmp(keys[0], keys[1], sizeof keys[0]);
    assert_int_equal((order > 0) - (order < 0), fl__stream_id_compare(ids[0], ids[1]));
}

TEST(test_ids_survive_their_text_and_their_keys_which_sort_like_them)
{
    uint64_t random = 0;
    for (int round = 0; round < 20000; round++) {
        struct fl__stream_id ids[2], parsed;
        char text[FL__STREAM_ID_TEXT_SIZE];
        for (int k = 0; k < 2; k++) {
            ids[k].ms = k == 1 && round % 2 == 0 ? ids[0].ms : draw_number(&random);
            ids[k].seq = draw_number(&random);
        }
        assert_true(
            fl__stream_id_parse((struct fl__bytes){text, fl__stream_id_print(ids[0], text)}, 0, &parsed));
        assert_int_equal(fl__stream_id_compare(parsed, ids[0]), 0);
        check_order(fl__record_put_id, fl__record_take_id, ids);
        check_order(fl__record_put_entry_key, fl__record_take_entry_key, ids);
    }
}

/* An entry whose date is so far ahead of the log's clock. */
static const char *say_with_date(struct calls *calls, int64_t ahead_ms, const char *line)
{
    struct fl__bytes args[12];
    char data[LINE_SIZE];
    uint32_t count = 0;
    for (; *line != '\0'; count++) {
        args[count] = (struct fl__bytes){line, strcspn(line, " ")};
        line += args[count].size + (line[args[count].size] == ' ');
    }
    const struct fl__context context = {.time_us = calls->time_us,
                                        .wall_ahead_us = ahead_ms * 1000,
                                        .level = calls->level,
                                        .index = ++calls->index};
    fl__payload_command_write(data, args, count);
    calls->reply.size = 0;
    const struct fl__bytes entry = {data, fl__payload_command_size(args, count)};
    assert_int_equal(fl__store_apply(calls->store, &context, entry, &calls->reply), FL_OK);
    fl__reply_raw(&calls->reply, (struct fl__bytes){"", 1});
    return words_of(calls->reply.data);
}

TEST(test_ids_follow_the_date_and_idle_times_the_logs_clock)
{
    struct calls calls;
    begin(&calls);
    assert_string_equal(say_with_date(&calls, 5000, "xadd x * f v"), "1700000005000-0");
    assert_string_equal(say_with_date(&calls, 5000, "xadd x * f v"), "1700000005000-1");
    assert_string_equal(say_with_date(&calls, -9000, "xadd x * f v"), "1700000005000-2");
    assert_string_equal(say_with_date(&calls, 0, "copy x y"), "1");
    assert_string_equal(say_with_date(&calls, 0, "xtrim y maxlen 0"), "3");
    assert_string_equal(say_with_date(&calls, 0, "xadd y * f v"), "1700000005000-3");
    assert_string_equal(say_with_date(&calls, 0, "xgroup create x g 0"), "+OK");
    (void)say_with_date(&calls, 0, "xreadgroup group g c count 1 streams x >");
    calls.time_us += 70 * MS;
    assert_string_equal(say_with_date(&calls, 3600000, "xpending x g - + 9"), "1700000005000-0 c 70 1");
    assert_string_equal(say_with_date(&calls, 3600000, "xautoclaim x g d 71 0 justid"), "0-0");
    assert_string_equal(say_with_date(&calls, -3600000, "xinfo consumers x g"), "name c pending 1 idle 70");
    assert_string_equal(
        say_with_date(&calls, 1000, "xclaim x g d 70 1700000005000 time 1700000001050 justid"),
        "1700000005000-0");
    assert_string_equal(say_with_date(&calls, 0, "xpending x g - + 9"), "1700000005000-0 d 20 1");
    calls_end(&calls);
}

TEST(test_a_read_of_idle_times_needs_a_recent_clock)
{
    const struct fl__bytes args[] = {fl__bytes_of("xpending"), fl__bytes_of("x"), fl__bytes_of("g")};
    const struct fl__command *command = fl__command_find(&fl__commands, args, 3, NULL);
    struct calls calls;
    begin(&calls);
    calls_expect(&calls, "xgroup create x g 0 mkstream", OK);
    assert_false(fl__store_needs_tick(calls.store, command, args, 3, calls.time_us + 5 * MS));
    assert_true(fl__store_needs_tick(calls.store, command, args, 3, calls.time_us + 20 * MS));
    calls_end(&calls);
}

TEST(test_a_group_read_changes_the_key_only_if_it_delivers)
{
    const struct fl__bytes key = fl__bytes_of("x");
    struct calls calls;
    begin(&calls);
    fill(&calls, "0", 1, "'f','v'");
    calls_expect(&calls, "xgroup create x g 0", OK);
    expect_words(&calls, "xreadgroup group g c streams x >", "x 1-0 f v");
    const uint64_t revision = fl__store_revision(calls.store, key);
    assert_int_equal(revision, calls.index);
    calls.time_us += MS;
    calls_expect(&calls, "xreadgroup group g c streams x >", "*-1\r\n");
    calls_expect(&calls, "xreadgroup group g new streams x >", "*-1\r\n");
    calls_expect(&calls, "xack x g 7", ":0\r\n");
    assert_int_equal(fl__store_revision(calls.store, key), revision);
    calls_expect(&calls, "xack x g 1", ":1\r\n");
    assert_int_equal(fl__store_revision(calls.store, key), calls.index);
    calls_end(&calls);
}

TEST(test_once_repeats_rows_and_null_arrays_in_either_protocol)
{
    static const char line[] = "xreadgroup group g c streams x 0";
    struct calls calls;
    begin(&calls);
    fill(&calls, "0", 1, "'f','v'");
    calls_expect(&calls, "xgroup create x g 0", OK);
    (void)calls_say(&calls, "xreadgroup group g c streams x >");
    calls_expect(&calls, "xdel x 1", ":1\r\n");
    assert_string_equal(calls_say_once(&calls, "t", line),
                        "*1\r\n*2\r\n$1\r\nx\r\n*1\r\n*2\r\n$3\r\n1-0\r\n*-1\r\n");
    calls_expect(&calls, "del x", ":1\r\n");
    calls.reply.protocol = 3;
    assert_string_equal(calls_say_once(&calls, "t", line), "%1\r\n$1\r\nx\r\n*1\r\n*2\r\n$3\r\n1-0\r\n_\r\n");
    calls_end(&calls);
}

/* ----------------------------------------------------------------------------------- options of Redis 8.2 */

/* Of the entries 1 to 8, g has read up to 6, with 2 and 3 pending. h has read up to 7, with 3 pending. */
static void begin_with_two_groups(struct calls *calls)
{
    begin(calls);
    fill(calls, "0", 8, "'',''");
    calls_expect(calls, "xgroup create x g 6", OK);
    calls_expect(calls, "xgroup create x h 7", OK);
    expect_words(calls, "xclaim x g c 0 2 3 force justid", "2-0 3-0");
    expect_words(calls, "xclaim x h c 0 3 force justid", "3-0");
}

TEST(test_acked_spares_what_a_group_needs_and_delref_removes_it_there)
{
    static const struct {
        const char *line, *reply, *ids, *pending;
    } cases[] = {
        {"xtrim x acked maxlen 0", "4", "2378", "23"},
        {"xtrim x acked maxlen 6", "2", "235678", "23"},
        {"xtrim x acked minid 5", "2", "235678", "23"},
        {"xtrim x acked maxlen ~ 0 limit 3", "3", "23678", "23"},
        {"xtrim x delref maxlen 6", "2", "345678", "3"},
        {"xtrim x keepref maxlen 5", "3", "45678", "23"},
        {"xadd x delref maxlen 1 9 f v", "9-0", "9", ""},
        {"xdelex x acked ids 4 1 2 7 1", "1 2 2 -1", "2345678", "23"},
        {"xdelex x delref ids 2 3 9", "1 -1", "1245678", "2"},
        {"xdelex x ids 1 3", "1", "1245678", "23"},
        {"xackdel x g acked ids 3 1 2 3", "-1 1 2", "1345678", ""},
        {"xackdel x h delref ids 2 2 3", "-1 1", "1245678", "2"},
    };
    for (size_t k = 0; k < COUNT_OF(cases); k++) {
        struct calls calls;
        struct fl__stream_entry entry;
        struct fl__pending_entry pending;
        struct fl__group group;
        char ids[10] = "", pending_ids[10] = "";
        begin_with_two_groups(&calls);
        expect_words(&calls, cases[k].line, cases[k].reply);
        const struct fl__stream stream = view(&calls);
        assert_true(fl__group_find(&stream, fl__bytes_of("g"), &group));
        for (struct fl__stream_id id = {1, 0}; id.ms <= 9; id.ms++) {
            ids[strlen(ids)] = fl__stream_find(&stream, id, &entry) ? (char)('0' + id.ms) : '\0';
            if (fl__pending_entry_find(&stream, &group, id, &pending))
                pending_ids[strlen(pending_ids)] = (char)('0' + id.ms);
        }
        assert_string_equal(ids, cases[k].ids);
        assert_string_equal(pending_ids, cases[k].pending);
        calls_end(&calls);
    }
}

/* --------------------------------------------------------------------------------- trims behind a backlog */

/* Runs `body`, which is Lua without blanks, for i from `first` to `last`. */
static void repeat(struct calls *calls, unsigned first, unsigned last, const char *body)
{
    char line[LINE_SIZE];
    snprintf(line, sizeof line, "eval for\ti=%u,%u\tdo\t%s\tend 0", first, last, body);
    calls_expect(calls, line, "$-1\r\n");
}

/* The entries 1 to `pending` are pending in the group z, and `acked` more follow. The groups 1 to `groups`
 * need none of them. */
static void begin_with_backlog(struct calls *calls, unsigned pending, unsigned acked, unsigned groups)
{
    char line[LINE_SIZE];
    calls_begin(calls);
    calls->level = FL__BOUNDED_TRIM_LEVEL;
    fill(calls, "0", pending + acked, "'f','v'");
    calls_expect(calls, "xgroup create x z 0", OK);
    snprintf(line, sizeof line, "xreadgroup group z c count %u streams x >", pending);
    (void)calls_say(calls, line);
    calls_expect(calls, "xgroup setid x z $", OK);
    repeat(calls, 1, groups, "redis.call('xgroup','create','x',i,'$')");
}

static uint64_t work_of(struct calls *calls, const char *line, const char *words)
{
    expect_words(calls, line, words);
    return calls->store->work.written;
}

TEST(test_acked_gets_past_a_backlog_in_few_steps)
{
    struct calls calls;
    begin_with_backlog(&calls, 20000, 500, 19);
    calls.level = FL__BOUNDED_TRIM_LEVEL - 1; /* The count of version 0.3.0. */
    assert_int_equal(work_of(&calls, "xtrim x acked maxlen ~ 10 limit 100", "100"), 789694301);
    calls.level = FL__BOUNDED_TRIM_LEVEL;
    assert_in_range(work_of(&calls, "xtrim x acked maxlen ~ 10 limit 100", "100"), 1, 200000);
    assert_in_range(work_of(&calls, "xadd x acked maxlen ~ 10 limit 100 30000 f v", "30000-0"), 1, 200000);
    assert_in_range(work_of(&calls, "xtrim x acked minid 20401", "100"), 1, 400000);
    assert_in_range(work_of(&calls, "xtrim x acked maxlen ~ 10", "100"), 1, 200000);
    assert_int_equal(view(&calls).length, 20001);
    calls_end(&calls);
}

/* Two groups hold the first entries in turns, so each run of pending entries has one entry. */
TEST(test_trims_with_a_limit_get_past_any_backlog_in_the_end)
{
    struct calls calls;
    struct fl__stream_entry entry;
    begin_with_backlog(&calls, 2000, 1000, 1);
    repeat(&calls, 1, 1000, "redis.call('xack','x','z',2*i)redis.call('xclaim','x',1,'c',0,2*i,'force')");
    assert_in_range(work_of(&calls, "xtrim x acked minid ~ 2000", "0"), 1, 500000);
    repeat(&calls, 1, 2000, "redis.call('xtrim','x','acked','maxlen','~',300,'limit',100)");
    const struct fl__stream stream = view(&calls);
    assert_in_range(stream.length, 2300, 2310);
    assert_true(fl__stream_at(&stream, 1999, &entry) && entry.id.ms == 2000);
    assert_int_equal(fl__stream_count_after(&stream, (struct fl__stream_id){2700, 0}), 300);
    calls_end(&calls);
}

/* Level 11 looks at each entry, and is the model. Pending entries that are deleted must hide no entry. */
TEST(test_an_exact_trim_removes_the_same_entries_at_each_level)
{
    uint64_t random = 0;
    char line[LINE_SIZE];
    for (int round = 0; round < 300; round++) {
        struct calls calls;
        begin_with_backlog(&calls, 60, 5, 1);
        for (uint64_t k = draw(&random, 12); k > 0; k--) {
            const uint64_t kind = draw(&random, 2 + round % 2);
            snprintf(line, sizeof line, "%s %u%s",
                     kind == 0   ? "xack x z"
                     : kind == 1 ? "xclaim x 1 c 0"
                                 : "xdel x",
                     1 + (unsigned)draw(&random, 65), kind == 1 ? " force" : "");
            (void)calls_say(&calls, line);
        }
        expect_words(&calls, "copy x y", "1");
        (void)calls_say(&calls, "xtrim x acked maxlen 0");
        calls.level--;
        snprintf(line, sizeof line, "%s", calls.reply.data);
        calls_expect(&calls, "xtrim y acked maxlen 0", line);
        calls_end(&calls);
    }
}

/* A script may take 8 ms here, so that small streams reach the limit. */
TEST(test_a_trim_with_a_limit_stops_where_it_would_be_refused)
{
    static const char *const scripts[] = {
        "eval for\ti=1,20\tdo\tredis.call('xadd','x','delref','maxlen','~',0,'*','f','v')end 0",
        "eval for\ti=1,20\tdo\tredis.call('xadd','x','acked','maxlen','~',0,'*','f','v')end 0"};
    for (unsigned k = 0; k < 4; k++) {
        struct calls calls;
        const bool has_many_groups = k >= 2;
        begin_with_backlog(&calls, 8000, 0, has_many_groups ? 6000 : 3);
        repeat(&calls, 1, 4000, "redis.call('xack','x','z',2*i)");
        calls.store->work.script_time_ms = 8;
        calls.level = FL__BOUNDED_TRIM_LEVEL - 1;
        assert_non_null(strstr(calls_say(&calls, scripts[k % 2]), "script-time-limit"));
        calls.level = FL__BOUNDED_TRIM_LEVEL;
        calls_expect(&calls, scripts[k % 2], "$-1\r\n");
        assert_int_equal(view(&calls).entries_added, 8020);
        assert_int_equal(view(&calls).length < 8000, !has_many_groups);
        calls_end(&calls);
    }
}

TEST(test_delref_with_a_limit_has_a_budget_of_its_own)
{
    struct calls calls;
    begin_with_backlog(&calls, 60000, 0, 0);
    (void)calls_say(&calls, "xtrim x delref maxlen ~ 0 limit 1000000");
    assert_in_range(calls.store->work.written, 20000000, 101000000);
    const uint64_t length = view(&calls).length;
    assert_in_range(length, 1, 50000);
    assert_int_equal(strtoull(words_of(calls_say(&calls, "xpending x z")), NULL, 10), length);
    calls_end(&calls);
}

/* ---------------------------------------------------------------------------------------------- snapshots */

static struct fl__reply take_snapshot(struct fl__store *store)
{
    struct fl__reply bytes;
    char piece[4096];
    int64_t size;
    fl__reply_init(&bytes, 2, SIZE_MAX);
    assert_int_equal(fl__snapshot_write_begin(store), FL_OK);
    while ((size = fl__snapshot_write_next(store, piece, sizeof piece)) > 0)
        fl__reply_raw(&bytes, (struct fl__bytes){piece, (size_t)size});
    assert_int_equal(size, 0);
    fl__snapshot_write_end(store);
    return bytes;
}

static int load(struct fl__store *store, const struct fl__reply *bytes)
{
    int error = fl__store_load(store, NULL, 0);
    error = error != FL_OK ? error : fl__store_load(store, bytes->data, bytes->size);
    return error != FL_OK ? error : fl__store_load(store, "", 0);
}

/* In a pattern, I is an ID near `top`, T is `top`, N a small number, G a group, and V a value. */
static const char *const patterns[] = {
    "xadd x T f V",
    "xadd x T f V",
    "xadd x T f V",
    "xadd x T a V b V",
    "xadd x maxlen ~ 150 T f V",
    "xadd x acked maxlen 170 T f V",
    "xadd x acked maxlen ~ 160 limit 2 T f V",
    "xadd x delref maxlen ~ 190 T f V",
    "xtrim x delref maxlen ~ 180 limit N",
    "xdel x I I",
    "xdelex x delref ids 1 I",
    "xgroup create x G I mkstream",
    "xreadgroup group G N count N streams x >",
    "xreadgroup group G N count N streams x x > I",
    "xreadgroup group G N count N claim N streams x x > >",
    "xack x G I I",
    "xackdel x G acked ids 2 I I",
    "xclaim x G N N I I force",
    "xautoclaim x G N N I count N",
    "xgroup delconsumer x G N",
    "xrevrange x I - count N",
    "xread count N streams x I",
    "xpending x G",
    "xpending x G I + N N",
    "xinfo stream x full count N",
    "xinfo consumers x G",
    "xgroup setid x G I",
    "xgroup destroy x G", /* The last one is rare. */
};

static void draw_line(uint64_t *random, uint64_t top, char line[LINE_SIZE])
{
    const char *pattern = patterns[draw(random, COUNT_OF(patterns) - (draw(random, 20) > 0))];
    size_t size = 0;
    for (; *pattern != '\0'; pattern++) {
        const uint64_t number = *pattern == 'T'   ? top
                                : *pattern == 'I' ? top - draw(random, 60)
                                                  : draw(random, 4);
        const int width = *pattern == 'V' ? (int)draw(random, 100) : 1;
        if (strchr("ITNGV", *pattern) != NULL)
            size +=
                (size_t)snprintf(line + size, LINE_SIZE - size, "%0*llu", width, (unsigned long long)number);
        else
            line[size++] = *pattern;
    }
    line[size] = '\0';
}

/* A loaded tree has other leaves. Neither a reply, an approximate trim nor the counted work may show that. */
TEST(test_a_store_that_keeps_loading_its_snapshot_agrees_with_one_that_does_not)
{
    struct calls steady, loading;
    char line[LINE_SIZE];
    uint64_t random = 0;
    begin(&steady);
    begin(&loading);
    for (uint64_t step = 0; step < seeds_count(4000, 8000); step++) {
        steady.level = loading.level = step < 2000 ? FL__BOUNDED_TRIM_LEVEL : FL__NEWER_STREAMS_LEVEL;
        draw_line(&random, 200 + step, line);
        loading.time_us = steady.time_us += draw(&random, 2) * MS;
        assert_string_equal(calls_say(&loading, line), calls_say(&steady, line));
        assert_int_equal(loading.store->work.written, steady.store->work.written);
        if (draw(&random, 5) > 0)
            continue;
        struct fl__reply bytes = take_snapshot(loading.store);
        assert_int_equal(load(loading.store, &bytes), FL_OK);
        assert_int_equal(fl__store_hash(loading.store), fl__store_hash(steady.store));
        fl__reply_release(&bytes);
    }
    assert_in_range(view(&steady).length, 100, UINT32_MAX);
    calls_end(&steady);
    calls_end(&loading);
}

/* Whether a reply has as many parts as its arrays announce. A damaged name may hold any bytes. */
static bool is_one_reply(const struct fl__reply *reply)
{
    const char *at = reply->data, *end = at + reply->size;
    long long left = 1;
    for (; left > 0 && at < end; left--) {
        const char kind = *at;
        const long long number = strtoll(at + 1, NULL, 10);
        at = (const char *)memchr(at, '\n', (size_t)(end - at)) + 1;
        left += kind == '*' && number > 0 ? number : 0;
        at += kind == '$' && number >= 0 ? number + 2 : 0;
    }
    return left == 0 && at == end;
}

/* The checksum at the end would find any damage, so it is made right again. */
static void damage(struct fl__reply *bytes, uint64_t *random)
{
    const size_t start = 40 + 24 + 1,
                 end = bytes->size - 9; /* The stream's records are all that is between. */
    for (uint64_t count = 1 + draw(random, 2); count > 0; count--) {
        char *at = bytes->data + start + draw(random, end - start);
        *at = (char)(draw(random, 4) == 0 ? draw(random, 256)
                                          : (uint64_t)(unsigned char)*at + draw(random, 5) - 2);
    }
    char *sum = bytes->data + end + 1;
    fl__put_number(&sum, XXH64(bytes->data, end, 0), 8);
}

TEST(test_a_damaged_stream_is_refused_or_works)
{
    static const char *const lines[] = {"xgroup create x 0 0 mkstream",
                                        "xgroup create x 1 0",
                                        "xadd x 61 f v",
                                        "xadd x 62-300 a b",
                                        "xadd x 300 f w",
                                        "xreadgroup group 0 0 count 1 streams x >",
                                        "xreadgroup group 0 1 streams x >",
                                        "xreadgroup group 1 0 count 2 streams x >",
                                        "xgroup createconsumer x 1 2",
                                        "xadd x idmp p m * f v"};
    const uint64_t rounds = seeds_count(6000, 12000);
    uint64_t random = 0, refused = 0;
    struct calls calls;
    char line[LINE_SIZE];
    begin(&calls);
    calls.level = FL__NEWER_STREAMS_LEVEL;
    for (size_t k = 0; k < COUNT_OF(lines); k++)
        assert_int_not_equal(calls_say(&calls, lines[k])[0], '-');
    struct fl__reply intact = take_snapshot(calls.store), bytes = take_snapshot(calls.store);
    for (uint64_t round = 0; round < rounds; round++) {
        memcpy(bytes.data, intact.data, intact.size);
        damage(&bytes, &random);
        const int error = load(calls.store, &bytes);
        assert_true(error == FL_OK || error == FL_EDAMAGED || error == FL_EVERSION);
        refused += error != FL_OK;
        for (int k = 0; k < 20 && error == FL_OK; k++) {
            draw_line(&random, k % 2 == 0 ? 90 : 301 + (uint64_t)k, line);
            (void)calls_say(&calls, k == 0    ? "xinfo stream x full"
                                    : k == 19 ? "xadd x idmp p n * f v"
                                              : line);
            assert_true(is_one_reply(&calls.reply));
        }
        if (error != FL_OK)
            continue;
        struct fl__reply again = take_snapshot(calls.store);
        assert_int_equal(load(calls.store, &again), FL_OK);
        fl__reply_release(&again);
    }
    assert_in_range(refused, rounds / 2, rounds - rounds / 20);
    fl__reply_release(&intact);
    fl__reply_release(&bytes);
    calls_end(&calls);
}

/* Whether the loader accepts a copy of a stream in which the record of one rank is replaced by that of
 * another rank, or is left out if `instead` is UINT64_MAX. */
static bool accepts_copy(struct fl__trees *trees, const struct fl__tree *whole, uint64_t rank,
                         uint64_t instead)
{
    struct fl__tree tree = FL__TREE_EMPTY(FL__BY_BYTES);
    struct fl__spot spot;
    bool is_valid = true;
    for (uint64_t k = 0; k < fl__tree_count(whole) && is_valid; k++) {
        if (!fl__tree_at(whole, k == rank ? instead : k, &spot))
            continue;
        assert_int_equal(fl__roots_append(trees, FL__TYPE_STREAM, &tree, &spot.element), FL_OK);
        is_valid = fl__stream_check_loaded(&tree, k + 1 == fl__tree_count(whole));
    }
    fl__tree_release(trees, &tree);
    return is_valid;
}

TEST(test_a_stream_with_a_missing_or_misplaced_record_is_refused)
{
    struct calls calls;
    begin_with_two_groups(&calls);
    struct fl__trees *trees = &calls.store->trees;
    const struct fl__tree whole = view(&calls).tree;
    const uint64_t entries = fl__record_rank_of_kind(&whole, FL__RECORD_ENTRY);
    for (uint64_t rank = fl__record_rank_of_kind(&whole, FL__RECORD_CONSUMER); rank <= entries; rank++)
        assert_int_equal(accepts_copy(trees, &whole, rank, UINT64_MAX), rank == entries);
    for (uint64_t rank = 0; rank < fl__tree_count(&whole); rank++) {
        for (uint64_t instead = 0; instead < fl__tree_count(&whole); instead++)
            assert_int_equal(accepts_copy(trees, &whole, rank, instead), rank == instead);
    }
    calls_end(&calls);
}

/* -------------------------------------------------------------------------------------- limits and memory */

/* The word at `at` is replaced by so many bytes. */
static const char *say_long(struct calls *calls, const char *const *words, uint32_t count, uint32_t at,
                            size_t size)
{
    struct fl__bytes args[8];
    char *text = calloc(size, 1);
    assert_non_null(text);
    for (uint32_t k = 0; k < count; k++)
        args[k] = k == at ? (struct fl__bytes){text, size} : fl__bytes_of(words[k]);
    const char *reply = calls_apply(calls, args, count);
    free(text);
    return reply;
}

TEST(test_a_name_above_the_limit_is_refused)
{
    static const struct {
        const char *words[7];
        uint32_t count, at;
    } cases[] = {
        {{"xgroup", "create", "x", "", "0"}, 5, 3},
        {{"xgroup", "createconsumer", "x", "g", ""}, 5, 4},
        {{"xreadgroup", "group", "h", "", "streams", "x", ">"}, 7, 3},
        {{"xclaim", "x", "g", "", "0", "2"}, 6, 3},
        {{"xautoclaim", "x", "g", "", "0", "0"}, 6, 3},
    };
    for (size_t k = 0; k < COUNT_OF(cases); k++) {
        struct calls calls;
        begin_with_two_groups(&calls);
        const char *reply =
            say_long(&calls, cases[k].words, cases[k].count, cases[k].at, FL__GROUP_NAME_SIZE_MAX + 1);
        assert_non_null(strstr(reply, "has 4097 bytes, and the limit is 4096"));
        assert_int_equal(fl__store_revision(calls.store, fl__bytes_of("x")), calls.index - 1);
        (void)say_long(&calls, cases[k].words, cases[k].count, cases[k].at, FL__GROUP_NAME_SIZE_MAX);
        assert_int_equal(fl__store_revision(calls.store, fl__bytes_of("x")), calls.index);
        struct fl__reply bytes = take_snapshot(calls.store);
        assert_int_equal(load(calls.store, &bytes), FL_OK);
        fl__reply_release(&bytes);
        calls_end(&calls);
    }
}

TEST(test_the_largest_entry_can_be_loaded_and_ends_a_delivery)
{
    static const char *const words[] = {"xadd", "x", "1", "f", ""};
    struct calls calls;
    begin(&calls);
    assert_non_null(
        strstr(say_long(&calls, words, 5, 4, FL__VALUE_SIZE_MAX - 11), "exceed the limit of 64 MiB"));
    calls_expect(&calls, "exists x", ":0\r\n");
    assert_string_equal(say_long(&calls, words, 5, 4, FL__VALUE_SIZE_MAX - 12), "$3\r\n1-0\r\n");
    struct fl__reply bytes = take_snapshot(calls.store);
    assert_int_equal(load(calls.store, &bytes), FL_OK);
    fl__reply_release(&bytes);
    fill(&calls, "1", 1, "'f','v'");
    calls_expect(&calls, "xgroup create x g 0", OK);
    (void)calls_say(&calls, "xreadgroup group g c streams x >");
    expect_words(&calls, "xpending x g", "1 1-0 1-0 c 1");
    expect_words(&calls, "xreadgroup group g c streams x >", "x 2-0 f v");
    assert_memory_equal(calls_say(&calls, "xautoclaim x g d 0 0"), "*3\r\n$3\r\n2-0\r\n*1\r\n", 17);
    calls_end(&calls);
}

TEST(test_entries_and_pending_entries_take_little_memory)
{
    enum { COUNT = 5000 };
    struct calls calls;
    begin(&calls);
    fill(&calls, "1700000000000", COUNT, "'sensor',i,'value',19.5");
    struct fl__stream stream = view(&calls);
    const uint64_t memory = fl__tree_memory(&stream.tree);
    assert_in_range(memory / COUNT, 1, 24);
    calls_expect(&calls, "xgroup create x g 0", OK);
    (void)calls_say(&calls, "xreadgroup group g c streams x >");
    stream = view(&calls);
    assert_in_range((fl__tree_memory(&stream.tree) - memory) / COUNT, 1, 50);
    calls_expect(&calls, "xgroup destroy x g", ":1\r\n");
    stream = view(&calls);
    assert_int_equal(fl__tree_count(&stream.tree), FL__RANK_GROUPS + COUNT);
    calls_end(&calls);
}

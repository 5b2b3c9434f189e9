/* once_tokens_test.c - what ONCE leaves in the state: the same on each node, whether somebody asked there or
 * not, and in each picture of it. */
#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/database.h"
#include "keyspace/store/once_tokens.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "support/seeds.h"
#include "support/store_log.h"
#include "support/test.h"

static uint64_t draw(uint64_t *random, uint64_t below)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return (*random >> 33) % below;
}

/* Applies the command under a token; nobody hears the reply unless `is_asked`. */
static void apply_once(struct log *log, const char *token, uint64_t lasts_ms, const char *command,
                       bool is_asked)
{
    char text[256];
    struct fl__bytes args[WORDS_MAX];
    const struct fl__once once = {fl__bytes_of(token), lasts_ms};
    const struct fl__context context = {
        .time_us = log->time_us, .level = FL__ONCE_LEVEL, .seed = 5, .index = ++log->index};
    snprintf(text, sizeof text, "%s", command);
    uint32_t count = split(text, args);
    size_t head = fl__payload_once_size(&once), size = head + fl__payload_command_size(args, count);
    char *data = malloc(size);
    fl__payload_once_write(data, &once);
    fl__payload_command_write(data + head, args, count);
    log->reply.size = 0;
    assert_int_equal(
        fl__store_apply(log->store, &context, (struct fl__bytes){data, size}, is_asked ? &log->reply : NULL),
        FL_OK);
    free(data);
}

struct picture {
    char *data;
    size_t size;
};

/* Reads on; false: that was all. */
static bool read_more(struct fl__store *store, struct picture *picture, size_t size)
{
    picture->data = realloc(picture->data, picture->size + size);
    int64_t got = fl__snapshot_write_next(store, picture->data + picture->size, size);
    assert_in_range(got, 0, size);
    picture->size += (size_t)got;
    return got > 0;
}

static struct picture take_picture(struct fl__store *store)
{
    struct picture picture = {0};
    assert_int_equal(fl__snapshot_write_begin(store), FL_OK);
    while (read_more(store, &picture, 50000))
        ;
    fl__snapshot_write_end(store);
    return picture;
}

static int load(struct fl__store *store, const struct picture *picture, size_t size, size_t piece_size)
{
    int error = fl__store_load(store, NULL, 0);
    for (size_t at = 0; at < size && error == FL_OK; at += piece_size)
        error = fl__store_load(store, picture->data + at, size - at < piece_size ? size - at : piece_size);
    return error != FL_OK ? error : fl__store_load(store, "", 0);
}

/* One of few tokens, so that they end and come again. */
static void write_at_random(struct log *log, uint64_t *random, bool is_asked)
{
    static const char *const forms[] = {
        "incr %u",  "append %u x",  "getset %u v",        "mget %u 1 2",
        "flushall", "pexpire %u 5", "getrange 9 0 70000", "setrange 9 %u5534 x"};
    char command[64], token[16];
    unsigned key = (unsigned)draw(random, 5);
    const char *form = forms[draw(random, draw(random, 4) == 0 ? 8 : 4)];
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    snprintf(command, sizeof command, form, key);
#pragma GCC diagnostic pop
    snprintf(token, sizeof token, "t%u", (unsigned)draw(random, 60));
    log->time_us += draw(random, 4000);
    apply_once(log, token, 1 + draw(random, 100), command, is_asked);
}

TEST(test_a_node_that_nobody_asked_has_the_same_state)
{
    struct log asked, other;
    uint64_t random = 7, same;
    log_begin(&asked);
    log_begin(&other);
    for (int k = 0; k < 20000; k++) {
        same = random;
        write_at_random(&asked, &random, true);
        write_at_random(&other, &same, false);
        if (k % 50 == 0)
            assert_int_equal(fl__store_hash(asked.store), fl__store_hash(other.store));
    }
    log_end(&asked);
    log_end(&other);
}

/* Tokens that end or come meanwhile change nothing about it, and who loads it knows what was done. */
TEST(test_a_picture_has_the_tokens_of_its_beginning)
{
    uint64_t cases = seeds_count(300, 2500);
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    for (uint64_t seed = 0; seed < cases; seed++) {
        struct log log;
        uint64_t random = seed;
        struct picture got = {0};
        log_begin(&log);
        for (uint64_t k = draw(&random, 200); k > 0; k--)
            write_at_random(&log, &random, true);
        const uint64_t hash = fl__store_hash(log.store);
        struct picture expected = take_picture(log.store);
        assert_int_equal(load(loaded, &expected, expected.size, 1 + draw(&random, 3000)), FL_OK);
        assert_int_equal(fl__store_hash(loaded), hash);
        size_t size = 1 + (size_t)draw(&random, 300);
        uint64_t writes = draw(&random, 10);
        assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
        do {
            for (uint64_t k = 0; k < writes && got.size < expected.size; k++)
                write_at_random(&log, &random, true);
        } while (read_more(log.store, &got, got.size < 20000 ? size : 50000));
        fl__snapshot_write_end(log.store);
        assert_int_equal(got.size, expected.size);
        assert_memory_equal(got.data, expected.data, got.size);
        free(got.data);
        free(expected.data);
        log_end(&log);
    }
    fl__store_destroy(loaded);
}

TEST(test_after_loading_what_was_done_is_not_done_again)
{
    struct log log, other;
    log_begin(&log);
    log_begin(&other);
    apply_once(&log, "t", 1000, "incr a", false);
    struct picture picture = take_picture(log.store);
    assert_int_equal(load(other.store, &picture, picture.size, 10), FL_OK);
    other.time_us = log.time_us;
    other.index = log.index;
    apply_once(&other, "t", 1000, "incr a", true);
    check_reply(&other, ":1\r\n");
    read_state(&other, "get a");
    check_reply(&other, "$1\r\n1\r\n");
    assert_int_equal(load(other.store, &(struct picture){0}, 0, 1), FL_EDAMAGED);
    assert_false(fl__store_knows_token(other.store, fl__bytes_of("t"))); /* Forgotten with all else. */
    free(picture.data);
    log_end(&log);
    log_end(&other);
}

TEST(test_of_damaged_or_cut_tokens_none_load)
{
    struct log log;
    log_begin(&log);
    apply_once(&log, "first", 1000, "incr a", false);
    apply_once(&log, "second", 1000, "getdel none", false);
    struct picture picture = take_picture(log.store);
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    for (size_t at = 0; at < picture.size; at++) {
        assert_int_equal(load(loaded, &picture, at, 7), FL_EDAMAGED);
        for (unsigned change = 1; change < 256; change++) {
            picture.data[at] = (char)(picture.data[at] ^ (char)change);
            int error = load(loaded, &picture, picture.size, 1 + at % 50);
            assert_true(error == FL_EDAMAGED || error == FL_EVERSION);
            picture.data[at] = (char)(picture.data[at] ^ (char)change);
        }
    }
    fl__store_destroy(loaded);
    free(picture.data);
    log_end(&log);
}

TEST(test_flushall_leaves_tokens_and_they_end_by_themselves)
{
    struct log log;
    log_begin(&log);
    uint64_t memory = fl__store_memory(log.store);
    for (unsigned k = 0; k < 5000; k++) {
        char token[16];
        snprintf(token, sizeof token, "%u", k);
        apply_once(&log, token, 1000, "incr a", false);
    }
    apply(&log, "flushall");
    assert_int_equal(fl__store_tokens(log.store), 5000);
    uint64_t full = fl__store_memory(log.store);
    assert_true(full > memory + 5000 * 64);
    assert_int_equal(fl__store_deadline_us(log.store), log.time_us + SECOND + 1000);
    apply_once(&log, "7", 1000, "incr a", true);
    check_reply(&log, ":8\r\n");
    log.time_us += SECOND + 1000;
    for (int k = 0; k < 10; k++)
        tick(&log);
    assert_int_equal(fl__store_tokens(log.store), 0);
    assert_int_equal(fl__store_deadline_us(log.store), UINT64_MAX);
    assert_true(fl__store_memory(log.store) < full - 5000 * 64);
    log_end(&log);
}

/* An entry frees only some of them. */
TEST(test_of_many_tokens_that_ended_at_once_none_is_known)
{
    struct log log;
    char token[16], reply[16];
    log_begin(&log);
    for (unsigned k = 1; k <= 200; k++) {
        snprintf(token, sizeof token, "%u", k);
        apply_once(&log, token, 1000, "incr a", false);
    }
    log.time_us += 2 * SECOND;
    for (unsigned k = 1; k <= 10; k++) {
        snprintf(token, sizeof token, "%u", k);
        snprintf(reply, sizeof reply, ":%u\r\n", 200 + k);
        apply_once(&log, token, 1000, "incr a", true);
        check_reply(&log, reply);
    }
    assert_in_range(fl__store_tokens(log.store), 20, 100);
    log_end(&log);
}

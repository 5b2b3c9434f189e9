/* snapshot_write_test.c - the keyspace as bytes: they are those of the moment at which the picture began,
 * whatever is written meanwhile, and give the same state again. What is damaged, cut or unknown gives an
 * error. */
#include "keyspace/apply/apply.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "support/guard.h"
#include "support/seeds.h"
#include "support/store_log.h"
#include "support/test.h"

enum { READ_SIZE = 64 << 10 };

/* Bytes of a whole picture, or of its part that is read. */
struct picture {
    char *data;
    size_t size, capacity;
};

static void picture_release(struct picture *picture)
{
    free(picture->data);
    *picture = (struct picture){0};
}

/* Reads the next bytes; false: there are none left. */
static bool read_more(struct fl__store *store, struct picture *picture, size_t size)
{
    if (picture->capacity - picture->size < size) {
        picture->capacity = picture->capacity * 2 + size;
        picture->data = realloc(picture->data, picture->capacity);
    }
    int64_t got = fl__snapshot_write_next(store, picture->data + picture->size, size);
    assert_in_range(got, 0, size);
    picture->size += (size_t)got;
    return got > 0;
}

/* The whole picture while nothing is written. */
static struct picture take_picture(struct fl__store *store)
{
    struct picture picture = {0};
    assert_int_equal(fl__snapshot_write_begin(store), FL_OK);
    while (read_more(store, &picture, READ_SIZE))
        ;
    fl__snapshot_write_end(store);
    return picture;
}

static void check_equal(const struct picture *a, const struct picture *b)
{
    assert_int_equal(a->size, b->size);
    assert_memory_equal(a->data, b->data, a->size);
}

/* Gives the bytes in pieces of up to that size; the first error, or what the end gives. */
static int load(struct fl__store *store, const char *data, size_t size, size_t piece_size)
{
    int error = fl__store_load(store, NULL, 0);
    for (size_t at = 0; at < size && error == FL_OK; at += piece_size)
        error = fl__store_load(store, data + at, size - at < piece_size ? size - at : piece_size);
    return error != FL_OK ? error : fl__store_load(store, "", 0);
}

static uint64_t draw(uint64_t *random, uint64_t below)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return (*random >> 33) % below;
}

/* ------------------------------------------------------------------------------------------------- writes */

/* What has such names is large. */
#define LONG_NAME "a-name-which-is-so-long-that-a-value-with-it-cannot-stay-in-one-piece-"

static void write_at_random(struct log *log, uint64_t *random, unsigned key_count)
{
    static const char *const forms[] = {"del %u",
                                        "append %u text",
                                        "pexpire %u %u",
                                        "rename %u %u",
                                        "setrange %u 30 x",
                                        "set %u v px %u",
                                        "copy %u %u replace",
                                        "persist %u",
                                        "set %u other",
                                        "incr %u",
                                        "set %u %u",
                                        "setbit %u 700 1",
                                        "getdel %u",
                                        "set %u v keepttl",
                                        "getex %u px %u",
                                        "bitop not %u %u",
                                        "mset %u a %u b",
                                        "pexpireat %u 1000",
                                        "bitop or %u %u %u",
                                        "set %u %u%u%u%u%u%u",
                                        "set %u v pxat 17000000%05u",
                                        "pexpireat %u 17000000%05u",
                                        "hset %u f%u v",
                                        "hset %u f%u v g%u w h%u x i%u y",
                                        "hset %u " LONG_NAME "%u v",
                                        "hdel %u f%u g%u h%u i%u",
                                        "hincrby %u f%u 3",
                                        "sadd %u %u",
                                        "sadd %u %u m%u n%u",
                                        "sadd %u " LONG_NAME "%u %u " LONG_NAME "%u",
                                        "srem %u %u m%u",
                                        "spop %u",
                                        "smove %u %u m%u",
                                        "sunionstore %u %u %u",
                                        "sdiffstore %u %u %u",
                                        "rename %u %u"};
    char text[512];
    unsigned a = (unsigned)draw(random, key_count), b = (unsigned)draw(random, key_count);
    const char *form = forms[draw(random, sizeof forms / sizeof *forms)];
    log->time_us += draw(random, 2000);
    if (draw(random, 100) == 0) /* The date goes to where dates may be past, or not. */
        log->wall_ahead_us = (int64_t)(1700000000 * SECOND + draw(random, 2 * SECOND) - log->time_us);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    if (draw(random, 1000) == 0)
        form = "flushall";
    snprintf(text, sizeof text, form, a, b, a, b, a, b, a);
#pragma GCC diagnostic pop
    apply(log, text);
}

/* One state, and its picture beside writes; `loaded` is a store for the copy. */
static void live(struct log *log, struct fl__store *loaded, uint64_t *random)
{
    unsigned key_count = 1 + (unsigned)draw(random, draw(random, 3) == 0 ? 2000 : 40);
    for (uint64_t k = draw(random, 2 * key_count); k > 0; k--)
        write_at_random(log, random, key_count);
    const uint64_t hash = fl__store_hash(log->store);
    struct picture expected = take_picture(log->store), got = {0};
    assert_int_equal(load(loaded, expected.data, expected.size, 1 + draw(random, 5000)), FL_OK);
    assert_int_equal(fl__store_hash(loaded), hash);
    struct picture again = take_picture(loaded); /* Of another table with the same state. */
    check_equal(&again, &expected);

    size_t size = 1 + (size_t)draw(random, 400);
    uint64_t writes = draw(random, 20);
    assert_int_equal(fl__snapshot_write_begin(log->store), FL_OK);
    do {
        for (uint64_t k = 0; k < writes; k++)
            write_at_random(log, random, key_count);
    } while (read_more(log->store, &got, size));
    check_equal(&got, &expected);
    fl__snapshot_write_end(log->store);
    picture_release(&expected);
    picture_release(&again);
    picture_release(&got);
}

TEST(test_a_picture_beside_random_writes_is_that_of_its_beginning)
{
    uint64_t cases = seeds_count(2000, 4000);
    for (uint64_t seed = 0; seed < cases; seed += 20) {
        struct log log;
        uint64_t random = seed;
        log_begin(&log);
        struct fl__store *loaded = fl__store_create(&fl__commands, 1);
        for (int k = 0; k < 20; k++)
            live(&log, loaded, &random);
        fl__store_destroy(loaded);
        log_end(&log);
    }
}

/* The same entries with and without a picture taken beside them. */
TEST(test_a_picture_changes_nothing_about_the_state)
{
    struct log plain, walked;
    struct picture picture = {0};
    uint64_t random = 5, same;
    log_begin(&plain);
    log_begin(&walked);
    for (int k = 0; k < 30000; k++) {
        same = random;
        write_at_random(&plain, &same, 300);
        write_at_random(&walked, &random, 300);
        assert_int_equal(plain.reply.size, walked.reply.size);
        assert_memory_equal(plain.reply.data, walked.reply.data, plain.reply.size);
        if (k % 500 == 0)
            assert_int_equal(fl__snapshot_write_begin(walked.store), FL_OK);
        if (k % 500 < 400)
            (void)read_more(walked.store, &picture, 100);
        if (k % 500 == 450)
            fl__snapshot_write_end(walked.store);
        if (k % 100 == 0)
            assert_int_equal(fl__store_hash(plain.store), fl__store_hash(walked.store));
    }
    picture_release(&picture);
    log_end(&plain);
    log_end(&walked);
}

/* ------------------------------------------------------------------------------------------------ loading */

static void check_same_reads(struct log *log, struct log *other, const char *command)
{
    read_state(log, command);
    read_state(other, command);
    assert_int_equal(log->reply.size, other->reply.size);
    assert_memory_equal(log->reply.data, other->reply.data, log->reply.size);
}

TEST(test_what_is_loaded_answers_and_goes_on_like_the_original)
{
    struct log log, loaded;
    char text[64];
    log_begin(&log);
    log_begin(&loaded);
    apply(&loaded, "set before v px 5");
    for (unsigned k = 0; k < 5000; k++) {
        snprintf(text, sizeof text, k % 3 == 0 ? "set key%u value px %u" : "set key%u %u", k, 5000 - k);
        apply(&log, text);
    }
    apply(&log, "set '' ''");
    log.time_us += 2 * SECOND; /* Some have expired, and are not freed yet. */
    apply(&log, "set last v");
    struct picture picture = take_picture(log.store);
    assert_int_equal(load(loaded.store, picture.data, picture.size, 1000), FL_OK);
    loaded.time_us = log.time_us;
    loaded.index = log.index;
    for (int round = 0; round < 3; round++) {
        assert_int_equal(fl__store_hash(log.store), fl__store_hash(loaded.store));
        assert_int_equal(fl__store_index(log.store), fl__store_index(loaded.store));
        check_same_reads(&log, &loaded, "keys *");
        if (round > 0) /* SCAN counts keys that have expired, and are not freed. */
            check_same_reads(&log, &loaded, "scan 0 count 100");
        check_same_reads(&log, &loaded, "pttl key3");
        check_same_reads(&log, &loaded, "pexpiretime key300");
        check_same_reads(&log, &loaded, "dbsize");
        assert_int_equal(fl__store_revision(log.store, fl__bytes_of("key1")),
                         fl__store_revision(loaded.store, fl__bytes_of("key1")));
        log.time_us = loaded.time_us += SECOND;
        apply(&log, "append key1 more");
        apply(&loaded, "append key1 more");
        for (int k = 0; k < 3; k++) {
            tick(&log);
            tick(&loaded);
        }
    }
    picture_release(&picture);
    log_end(&log);
    log_end(&loaded);
}

static void fill_small(struct log *log)
{
    log_begin(log);
    apply(log, "set a value");
    apply(log, "set b '' px 5000");
    apply(log, "set '' 12345678901234567890");
    apply(log, "expire a 100");
}

TEST(test_pieces_may_be_of_any_size)
{
    struct log log;
    fill_small(&log);
    uint64_t hash = fl__store_hash(log.store);
    struct picture picture = take_picture(log.store);
    struct guard guard;
    guard_create(&guard, 4096);
    const char *data = guard_copy(&guard, picture.data, picture.size);
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    for (size_t size = 1; size <= picture.size; size++) {
        assert_int_equal(load(loaded, data, picture.size, size), FL_OK);
        assert_int_equal(fl__store_hash(loaded), hash);
    }
    fl__store_destroy(loaded);
    guard_destroy(&guard);
    picture_release(&picture);
    log_end(&log);
}

TEST(test_of_damaged_or_cut_bytes_none_load)
{
    struct log log;
    fill_small(&log);
    struct picture picture = take_picture(log.store);
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    for (size_t at = 0; at < picture.size; at++) {
        assert_int_equal(load(loaded, picture.data, at, 7), FL_EDAMAGED);
        for (unsigned change = 1; change < 256; change++) {
            picture.data[at] = (char)(picture.data[at] ^ (char)change);
            int error = load(loaded, picture.data, picture.size, 1 + at % 50);
            assert_true(error == FL_EDAMAGED || error == FL_EVERSION);
            picture.data[at] = (char)(picture.data[at] ^ (char)change);
        }
    }
    char *longer = malloc(picture.size + 1);
    memcpy(longer, picture.data, picture.size);
    longer[picture.size] = 0;
    assert_int_equal(load(loaded, longer, picture.size + 1, 1000), FL_EDAMAGED);
    assert_int_equal(fl__store_load(loaded, "", 0), FL_EDAMAGED);            /* It stays so, */
    assert_int_equal(load(loaded, picture.data, picture.size, 1000), FL_OK); /* until all is forgotten. */
    assert_int_equal(fl__store_hash(loaded), fl__store_hash(log.store));
    free(longer);
    fl__store_destroy(loaded);
    picture_release(&picture);
    log_end(&log);
}

/* The version, and of the first key its section, type, form, clock and database. */
TEST(test_what_a_later_version_may_write_is_refused_as_such)
{
    static const struct {
        size_t at;
        char value;
    } changes[] = {{7, 2}, {40, 99}, {41, 2}, {42, 1}, {43, 3}, {44, 16}};
    struct log log;
    fill_small(&log);
    struct picture picture = take_picture(log.store);
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    for (size_t k = 0; k < sizeof changes / sizeof *changes; k++) {
        char before = picture.data[changes[k].at];
        picture.data[changes[k].at] = changes[k].value;
        assert_int_equal(load(loaded, picture.data, picture.size, 1000), FL_EVERSION);
        picture.data[changes[k].at] = before;
    }
    fl__store_destroy(loaded);
    picture_release(&picture);
    log_end(&log);
}

TEST(test_a_state_that_is_not_whole_answers_nothing)
{
    struct log log;
    fill_small(&log);
    struct picture picture = take_picture(log.store);
    assert_int_equal(fl__store_load(log.store, NULL, 0), FL_OK);
    assert_int_equal(fl__store_load(log.store, picture.data, picture.size - 1), FL_OK);
    read_state(&log, "get a");
    assert_memory_equal(log.reply.data, "-LOADING ", 9);
    assert_int_equal(fl__store_index(log.store), 0);
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_EBUSY);
    assert_int_equal(fl__store_load(log.store, picture.data + picture.size - 1, 1), FL_OK);
    assert_int_equal(fl__store_load(log.store, "", 0), FL_OK);
    read_state(&log, "get a");
    check_reply(&log, "$5\r\nvalue\r\n");
    picture_release(&picture);
    log_end(&log);
}

/* ------------------------------------------------------------------------------------------- large values */

enum { LARGE = 4 << 20 };

static void set_large(struct log *log, char fill)
{
    char *value = malloc(LARGE);
    memset(value, fill, LARGE);
    const struct fl__bytes args[] = {{"set", 3}, {"large", 5}, {value, LARGE}};
    apply_args(log, args, 3);
    free(value);
}

/* What is replaced or deleted is moved: it stays where it is in memory, also when half of it is written. */
TEST(test_large_values_are_written_in_pieces_and_moved_not_copied)
{
    static const char *const writes[] = {"del large",      "set large small", "flushall",
                                         "append large x", "expire large 9",  "rename large other"};
    for (size_t k = 0; k < 2 * sizeof writes / sizeof *writes; k++) {
        struct log log;
        log_begin(&log);
        set_large(&log, 'x');
        const struct fl__bytes before = fl__item_value(fl__store_find(log.store, fl__bytes_of("large")));
        struct picture expected = take_picture(log.store), got = {0};
        assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
        assert_int_equal(fl__snapshot_write_kept(log.store) / 10000, 0);
        for (size_t n = 0; n < k / (sizeof writes / sizeof *writes) * 20; n++)
            assert_true(read_more(log.store, &got, READ_SIZE));
        apply(&log, writes[k % (sizeof writes / sizeof *writes)]);
        assert_in_range(fl__snapshot_write_kept(log.store), LARGE, LARGE + 10000);
        const struct fl__item *after = fl__store_find(log.store, fl__bytes_of("large"));
        assert_true(after == NULL || fl__item_value(after).data != before.data);
        assert_int_equal(before.data[LARGE - 1], 'x'); /* Still there, and not copied. */
        set_large(&log, 'y');
        assert_in_range(fl__snapshot_write_kept(log.store), LARGE, LARGE + 10000);
        while (read_more(log.store, &got, READ_SIZE))
            ;
        assert_in_range(fl__snapshot_write_kept(log.store), 0, 10000);
        check_equal(&got, &expected);
        fl__snapshot_write_end(log.store);
        picture_release(&expected);
        picture_release(&got);
        log_end(&log);
    }
}

TEST(test_one_turn_is_short)
{
    struct log log;
    char text[32];
    struct picture picture = {0};
    log_begin(&log);
    set_large(&log, 'x');
    for (unsigned k = 0; k < 5000; k++) {
        snprintf(text, sizeof text, "set %u v", k);
        apply(&log, text);
    }
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_EBUSY);
    size_t before = 0;
    while (read_more(log.store, &picture, 2 * LARGE)) {
        assert_in_range(picture.size - before, 1, 256 << 10);
        before = picture.size;
    }
    picture_release(&picture);
    log_end(&log); /* Ends the walk. */
}

TEST(test_a_picture_ends_when_another_state_is_loaded)
{
    struct log log;
    char byte;
    fill_small(&log);
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
    assert_int_equal(fl__snapshot_write_next(log.store, &byte, 1), 1);
    assert_int_equal(fl__store_load(log.store, NULL, 0), FL_OK);
    assert_int_equal(fl__snapshot_write_next(log.store, &byte, 1), FL_ECANCELED);
    assert_int_equal(fl__snapshot_write_kept(log.store), 0);
    fl__snapshot_write_end(log.store);
    fl__snapshot_write_end(log.store); /* None is there, which is no mistake. */
    log_end(&log);
}

/* No snapshot was good, and the log has all entries since the first. */
TEST(test_entries_may_follow_when_all_is_forgotten)
{
    struct log log;
    fill_small(&log);
    struct picture picture = take_picture(log.store);
    assert_int_equal(fl__store_load(log.store, NULL, 0), FL_OK);
    assert_int_equal(fl__store_load(log.store, picture.data, picture.size - 1), FL_OK);
    assert_int_equal(fl__store_load(log.store, NULL, 0), FL_OK);
    apply(&log, "append a new");
    read_state(&log, "get a");
    check_reply(&log, "$3\r\nnew\r\n");
    picture_release(&picture);
    log_end(&log);
}

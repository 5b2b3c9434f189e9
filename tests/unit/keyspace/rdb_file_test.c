/* rdb_file_test.c - RDB files and their values: cut and damaged files, streams and expiring hashes in DUMP
 * and RESTORE, and the export of a snapshot. tests/process/import_fixtures.mjs has made the files. */
#include "base/crc64.h"
#include "keyspace/dump/rdb_export.h"
#include "keyspace/dump/rdb_file.h"
#include "keyspace/dump/rdb_write.h"
#include "keyspace/feed_state/feeds.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/store.h"
#include "support/guard.h"
#include "support/store_log.h"
#include "support/test.h"

#define FILE_SIZE_MAX (64u << 10)
#define ERROR_FORMAT "-ERR Bad data format\r\n"

static const char *const servers[] = {"redis-6.2", "redis-7.0", "redis-7.2",
                                      "redis-7.4", "redis-8.8", "valkey-9.1"};
#define SERVER_COUNT (sizeof servers / sizeof *servers)

static struct fl__bytes read_fixture(size_t server, char out[FILE_SIZE_MAX])
{
    char path[80];
    snprintf(path, sizeof path, "tests/fuzz/corpus/dump/%s.rdb", servers[server]);
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    const size_t size = fread(out, 1, FILE_SIZE_MAX, file);
    assert_in_range(size, 1000, FILE_SIZE_MAX - 100);
    fclose(file);
    return (struct fl__bytes){out, size};
}

static uint32_t next_random(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(*seed >> 33);
}

static void count_key(void *context)
{
    ++*(uint64_t *)context;
}

static enum fl__rdb_fault check_file(const struct guard *guard, const char *bytes, size_t size)
{
    struct fl__rdb_file file;
    uint64_t count = 0;
    const enum fl__rdb_fault fault =
        fl__rdb_file_open(&file, (struct fl__bytes){guard_copy(guard, bytes, size), size});
    return fault != FL__RDB_NO_FAULT ? fault : fl__rdb_file_check(&file, count_key, &count);
}

/* -------------------------------------------------------------------------------------------------- files */

TEST(test_a_cut_or_changed_file_is_refused)
{
    static char bytes[FILE_SIZE_MAX];
    struct guard guard;
    uint64_t seed = 1;
    guard_create(&guard, FILE_SIZE_MAX);
    for (size_t server = 0; server < SERVER_COUNT; server++) {
        const size_t size = read_fixture(server, bytes).size,
                     stride = getenv("FL_TEST_LONG") != NULL ? 50 : 1500;
        assert_int_equal(check_file(&guard, bytes, size), FL__RDB_NO_FAULT);
        for (size_t at = 0; at < size;
             at += at + stride < size ? 1 + next_random(&seed) % stride : 1 + (size - at) / 4) {
            const char before = bytes[at];
            bytes[at] ^= (char)(1 << next_random(&seed) % 8);
            assert_int_not_equal(check_file(&guard, bytes, size), FL__RDB_NO_FAULT);
            bytes[at] = before;
        }
        memset(bytes + size - 8, 0, 8);
        assert_int_equal(check_file(&guard, bytes, size), FL__RDB_NO_FAULT);
        for (size_t left = 1; left < size - 9; left += left < 20 ? 1 : 1 + next_random(&seed) % stride)
            assert_in_range(check_file(&guard, bytes, size - left), FL__RDB_CUT, FL__RDB_DAMAGED);
    }
    guard_destroy(&guard);
}

#define TEXT(text) (text), sizeof(text) - 1
#define NO_SUM "\xff\0\0\0\0\0\0\0\0"

TEST(test_each_fault_of_a_file_has_its_name)
{
    static const struct {
        const char *bytes;
        size_t size;
        enum fl__rdb_fault fault;
    } files[] = {
        {TEXT("REDIS0004\xfd\1\2\3\4\0\1k\1v\xff"), FL__RDB_NO_FAULT},
        {TEXT("REDIS0012\xf4\1\2\3\xf8\5\xf7\5\2\1\5\1x\0\x02\1k\0" NO_SUM), FL__RDB_NO_FAULT},
        {TEXT("REDIS0010" NO_SUM "0123456789abcdef0123456789abcdef01234567"), FL__RDB_NO_FAULT},
        {TEXT("REDIS0010" NO_SUM "*1\r\n"), FL__RDB_APPENDED},
        {TEXT("REDIS0010" NO_SUM "x"), FL__RDB_DAMAGED},
        {TEXT("REDIS0010\x10\1k\x09\x09\0\0\0\1\0\1\1\xff" NO_SUM),
         FL__RDB_DAMAGED}, /* A field without a value. */
        {TEXT("REDIS0010\x14\1k\x09\x09\0\0\0\1\0\1\1\xff" NO_SUM),
         FL__RDB_DAMAGED}, /* A type of version 11. */
        {TEXT("REDIS0011\x14\1k\x09\x09\0\0\0\1\0\1\1\xff" NO_SUM), FL__RDB_NO_FAULT},
        {TEXT("REDIS0015" NO_SUM), FL__RDB_NEWER},
        {TEXT("VALKEY081" NO_SUM), FL__RDB_NEWER},
        {TEXT("REDIS00x0" NO_SUM), FL__RDB_NOT_RDB},
        {TEXT("REDIS00"), FL__RDB_CUT},
    };
    char foreign[] = "REDIS0014\xf3\1\1" NO_SUM, *end = foreign + 13;
    struct guard guard;
    guard_create(&guard, 100);
    for (size_t k = 0; k < sizeof files / sizeof *files; k++)
        assert_int_equal(check_file(&guard, files[k].bytes, files[k].size), files[k].fault);
    fl__put_number(&end, fl__crc64(0, (struct fl__bytes){foreign, 13}), 8);
    assert_int_equal(check_file(&guard, foreign, sizeof foreign - 1), FL__RDB_FOREIGN);
    guard_destroy(&guard);
}

/* ------------------------------------------------------------------------------------------------- values */

static void apply_at(struct log *log, uint32_t level, const struct fl__bytes *args, uint32_t count)
{
    const struct fl__context context = {
        .time_us = log->time_us, .wall_ahead_us = log->wall_ahead_us, .level = level, .index = ++log->index};
    const size_t size = fl__payload_command_size(args, count);
    char *entry = malloc(size);
    fl__payload_command_write(entry, args, count);
    log->reply.size = 0;
    assert_int_equal(fl__store_apply(log->store, &context, (struct fl__bytes){entry, size}, &log->reply),
                     FL_OK);
    free(entry);
}

static void run_at(struct log *log, uint32_t level, const char *command)
{
    char text[200];
    struct fl__bytes args[WORDS_MAX];
    snprintf(text, sizeof text, "%s", command);
    apply_at(log, level, args, split(text, args));
    assert_int_not_equal(log->reply.data[0], '-');
}

static void run(struct log *log, const char *command)
{
    run_at(log, FL__FEEDS_LEVEL, command);
}

/* Restores the key "k", and returns whether that has succeeded. */
static bool restore(struct log *log, uint32_t level, const struct fl__rdb_value *value)
{
    const size_t size = value->body.size + FL__RDB_PAYLOAD_EXTRA;
    char *payload = malloc(size);
    fl__rdb_write_payload(value, payload);
    apply_at(log, level,
             (struct fl__bytes[]){{"restore", 7}, {"k", 1}, {"0", 1}, {payload, size}, {"replace", 7}}, 5);
    free(payload);
    if (log->reply.data[0] != '+')
        check_reply(log, ERROR_FORMAT);
    return log->reply.data[0] == '+';
}

/* DUMP of "k". The value points into `out`. */
static struct fl__rdb_value dump(struct log *log, char out[FILE_SIZE_MAX])
{
    struct fl__rdb_value value;
    read_state(log, "dump k");
    const char *start = (const char *)memchr(log->reply.data, '\n', log->reply.size) + 1;
    const size_t size = (size_t)(log->reply.data + log->reply.size - 2 - start);
    assert_in_range(size, 1, FILE_SIZE_MAX);
    assert_true(fl__rdb_value_of((struct fl__bytes){memcpy(out, start, size), size}, &value));
    return value;
}

static void check_round_trip(struct log *log, uint32_t level)
{
    static char first[FILE_SIZE_MAX], second[FILE_SIZE_MAX];
    const struct fl__rdb_value value = dump(log, first);
    assert_true(restore(log, level, &value));
    assert_true(fl__bytes_equal(dump(log, second).body, value.body));
}

/* A changed stream or hash is refused without any effect, or else is a valid one. */
static void try_changes(struct log *log, struct fl__rdb_value value, uint64_t *seed)
{
    static char body[FILE_SIZE_MAX];
    const struct fl__bytes original = value.body;
    value.body.data = body;
    for (unsigned round = 0; round < (getenv("FL_TEST_LONG") != NULL ? 300 : 12); round++) {
        const size_t span =
            round % 2 == 0 ? original.size : fl__smaller_size(original.size, 700); /* Groups are last. */
        const uint64_t revision = fl__store_revision(log->store, fl__bytes_of("k"));
        memcpy(body, original.data, original.size);
        body[original.size - 1 - next_random(seed) % span] ^= (char)(1 << next_random(seed) % 8);
        if (!restore(log, FL__MEASURE_FIRST_LEVEL, &value))
            assert_int_equal(fl__store_revision(log->store, fl__bytes_of("k")), revision);
        else
            check_round_trip(log, FL__MEASURE_FIRST_LEVEL);
    }
}

TEST(test_streams_and_expiring_hashes_are_restored_from_level_10_on)
{
    static char bytes[FILE_SIZE_MAX];
    struct fl__rdb_file file;
    struct fl__rdb_record record;
    struct log log;
    uint64_t seed = 2, types = 0;
    log_begin(&log);
    log.wall_ahead_us = 5 * (int64_t)SECOND;
    for (size_t server = 0; server < SERVER_COUNT; server++) {
        assert_int_equal(fl__rdb_file_open(&file, read_fixture(server, bytes)), FL__RDB_NO_FAULT);
        for (enum fl__rdb_record_kind kind;
             (kind = fl__rdb_file_next(&file, &record)) != FL__RDB_RECORD_END;) {
            const enum fl__rdb_kind of_value = fl__rdb_kind_of(&record.value);
            if (kind != FL__RDB_RECORD_KEY ||
                (of_value != FL__RDB_KIND_STREAM && of_value != FL__RDB_KIND_EXPIRING_HASH))
                continue;
            types |= UINT64_C(1) << record.value.type;
            assert_false(restore(&log, 9, &record.value));
            assert_true(restore(&log, 10, &record.value));
            check_round_trip(&log, FL__MEASURE_FIRST_LEVEL);
            try_changes(&log, record.value, &seed);
            if (of_value == FL__RDB_KIND_EXPIRING_HASH) {
                assert_true(restore(&log, FL__EXPIRING_PACK_LEVEL, &record.value));
                check_round_trip(&log, FL__EXPIRING_PACK_LEVEL);
            }
        }
    }
    assert_int_equal(types, 1 << 15 | 1 << 19 | 1 << 21 | 1 << 22 | 1 << 24 | 1 << 25 | 1 << 27);
    log_end(&log);
}

#define ID(ms) "\0\0\0\0\0\0\0" ms "\0\0\0\0\0\0\0\0"
#define DATE "\1\0\0\0\0\0\0\0"
#define NODE(ms) "\x10" ID(ms) "\x1d\x1d\0\0\0\x0a\0\1\1\0\1\1\1\x81\x66\2\0\1\2\1\0\1\0\1\x81\x76\2\4\1\xff"
#define ONE_ENTRY "\1" NODE("\1") "\1\1\0"
#define GROUP "\1g\1\0\1" ID("\1") DATE "\1"
#define OWNER(name, ms) "\1" name DATE "\1" ID(ms)

TEST(test_a_stream_that_contradicts_itself_is_refused)
{
    static const struct fl__bytes bodies[] = {
        {TEXT("\2" NODE("\1") NODE("\2") "\2\2\0\1" GROUP
                                         "\1" OWNER("c", "\1"))}, /* Only this one is valid. */
        {TEXT("\2" NODE("\2") NODE("\1") "\2\2\0\0")},
        {TEXT("\2" NODE("\1") NODE("\1") "\2\2\0\0")},
        {TEXT("\1" NODE("\0") "\1\1\0\0")},
        {TEXT("\1" NODE("\2") "\1\1\0\0")},
        {TEXT("\1" NODE("\1") "\2\1\0\0")},
        {TEXT(ONE_ENTRY "\0x")},
        {TEXT(ONE_ENTRY "\1" GROUP "\0")},
        {TEXT(ONE_ENTRY "\1" GROUP "\1" OWNER("c", "\2"))},
        {TEXT(ONE_ENTRY "\1" GROUP "\2" OWNER("c", "\1") OWNER("d", "\1"))},
        {TEXT(ONE_ENTRY "\1" GROUP "\2" OWNER("c", "\1") "\1c" DATE "\0")},
        {TEXT(ONE_ENTRY "\2\1g\0\0\0\0\1g\0\0\0\0")},
    };
    struct log log;
    log_begin(&log);
    for (size_t k = 0; k < sizeof bodies / sizeof *bodies; k++)
        assert_int_equal(restore(&log, 10, &(struct fl__rdb_value){15, 9, bodies[k]}), k == 0);
    log_end(&log);
}

static void use_up_work(void *owner)
{
    struct fl__store *store = owner;
    store->work.written = FL__WORK_LIMIT;
}

/* The entry's work is used up in the middle of the stream. */
TEST(test_a_stream_that_exceeds_the_limit_leaves_the_old_value)
{
    static char bytes[FILE_SIZE_MAX];
    struct log log;
    log_begin(&log);
    for (unsigned k = 0; k < 1000; k++)
        run(&log, "xadd k * f v");
    const struct fl__rdb_value value = dump(&log, bytes);
    const struct fl__bytes payload = {bytes, value.body.size + FL__RDB_PAYLOAD_EXTRA};
    run(&log, "set k old");
    fl__work_set_pause(log.store, use_up_work, log.store, 500000);
    apply_at(&log, 10, (struct fl__bytes[]){{"restore", 7}, {"k", 1}, {"0", 1}, payload, {"replace", 7}}, 5);
    fl__work_set_pause(log.store, NULL, NULL, 0);
    assert_memory_equal(log.reply.data + log.reply.size - 10, "[FL3006]\r\n", 10);
    read_state(&log, "get k");
    check_reply(&log, "$3\r\nold\r\n");
    log_end(&log);
}

TEST(test_rare_encodings_are_restored_from_level_10_on)
{
    const struct fl__rdb_value lowest = {11, 10, {TEXT("\x10\x08\0\0\0\1\0\0\0\0\0\0\0\0\0\0\x80")}};
    static char set[16400] = "\x80\0\0\x40\x08\x08\x40\0\0\1\0\xf0\xfa\x3f";
    const struct fl__rdb_value short_end = {20, 14, {set, 5 + 0x4008}};
    struct log log;
    memcpy(set + short_end.body.size - 3, "\x7f\xff\xff", 4);
    log_begin(&log);
    assert_false(restore(&log, 9, &lowest) || restore(&log, 9, &short_end));
    assert_true(restore(&log, 10, &lowest) && restore(&log, 10, &short_end));
    log_end(&log);
}

static void check_overdue_fields(uint32_t level)
{
    struct log log;
    struct fl__reply body;
    log_begin(&log);
    fl__reply_init(&body, 2, 1000);
    run(&log, "hset k a 1 b 2");
    run_at(&log, level, "hpexpire k 100 fields 1 a");
    struct fl__rdb_writer writer = {.out = &body, .time_ms = log.time_us / 1000 + 100};
    assert_true(fl__rdb_write_value(&writer, fl__store_find(log.store, fl__bytes_of("k"))) &&
                writer.type == 24);
    writer.time_ms++;
    body.size = 0;
    assert_true(fl__rdb_write_value(&writer, fl__store_find(log.store, fl__bytes_of("k"))) &&
                writer.type == 4);
    assert_true(fl__bytes_equal((struct fl__bytes){body.data, body.size}, fl__bytes_of("\1\1b\0012")));
    run_at(&log, level, "hpexpire k 100 fields 1 b");
    assert_false(fl__rdb_write_value(&writer, fl__store_find(log.store, fl__bytes_of("k"))));
    fl__reply_release(&body);
    log_end(&log);
}

TEST(test_overdue_fields_are_not_written)
{
    check_overdue_fields(FL__EXPIRING_PACK_LEVEL - 1);
    check_overdue_fields(FL__EXPIRING_PACK_LEVEL);
}

/* ------------------------------------------------------------------------------------------------- export */

static bool collect(void *context, struct fl__bytes bytes)
{
    fl__reply_raw(context, bytes);
    return true;
}

static int export_as(enum fl__export_format format, struct fl__bytes snapshot, size_t piece_size,
                     struct fl__reply *out)
{
    struct fl__rdb_export *export = fl__rdb_export_create(format, collect, out);
    int error = FL_OK;
    out->size = 0;
    for (size_t at = 0; at < snapshot.size && error == FL_OK; at += piece_size)
        error = fl__rdb_export_feed(
            export, (struct fl__bytes){snapshot.data + at, fl__smaller_size(piece_size, snapshot.size - at)});
    if (error == FL_OK)
        error = fl__rdb_export_finish(export);
    fl__rdb_export_destroy(export);
    return error;
}

static int export_in_pieces(struct fl__bytes snapshot, size_t piece_size, struct fl__reply *out)
{
    return export_as(FL__EXPORT_RDB, snapshot, piece_size, out);
}

TEST(test_export_gives_the_deadlines_of_a_pack_and_refuses_a_damaged_one)
{
    static char dumped[FILE_SIZE_MAX];
    char bytes[400];
    struct log log;
    struct fl__reply out;
    struct fl__rdb_file file;
    struct fl__rdb_record record;
    struct fl__bytes snapshot = {bytes, 0};
    log_begin(&log);
    fl__reply_init(&out, 2, FILE_SIZE_MAX);
    run(&log, "hset k a 1 b 2");
    run_at(&log, FL__EXPIRING_PACK_LEVEL, "hpexpire k 100 fields 1 b");
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
    for (int64_t size; (size = fl__snapshot_write_next(log.store, bytes + snapshot.size, 100)) > 0;)
        snapshot.size += (size_t)size;
    fl__snapshot_write_end(log.store);
    for (size_t bit = 0; bit < 8 * snapshot.size; bit++) {
        bytes[bit / 8] ^= (char)(1 << bit % 8);
        assert_int_not_equal(export_as(FL__EXPORT_RDB_FOR_IMPORT, snapshot, 5, &out), FL_OK);
        bytes[bit / 8] ^= (char)(1 << bit % 8);
    }
    assert_int_equal(export_in_pieces(snapshot, 5, &out), FL_EINVAL); /* FL__EXPORT_FIELD_DEADLINES */
    assert_int_equal(export_as(FL__EXPORT_RDB_FOR_IMPORT, snapshot, 5, &out), FL_OK);
    assert_int_equal(fl__rdb_file_open(&file, (struct fl__bytes){out.data, out.size}), FL__RDB_NO_FAULT);
    assert_int_equal(fl__rdb_file_next(&file, &record), FL__RDB_RECORD_KEY);
    assert_true(record.value.type == 24 && fl__bytes_equal(record.value.body, dump(&log, dumped).body));
    fl__reply_release(&out);
    log_end(&log);
}

TEST(test_export_gives_dates_and_refuses_a_damaged_snapshot)
{
    static const char *const commands[] = {"set k v px 1000",     "zadd z 1.5 m",
                                           "rpush l a b",         "xadd s 1-1 f v",
                                           "xgroup create s g 0", "xclaim s g c 0 1-1 force"};
    char bytes[2000];
    struct log log;
    struct fl__reply out;
    struct fl__rdb_file file;
    struct fl__rdb_record record;
    struct fl__bytes snapshot = {bytes, 0};
    log_begin(&log);
    log.wall_ahead_us = 7 * (int64_t)SECOND;
    fl__reply_init(&out, 2, FILE_SIZE_MAX);
    for (size_t k = 0; k < sizeof commands / sizeof *commands; k++)
        run(&log, commands[k]);
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
    for (int64_t size; (size = fl__snapshot_write_next(log.store, bytes + snapshot.size, 100)) > 0;)
        snapshot.size += (size_t)size;
    fl__snapshot_write_end(log.store);
    for (size_t k = 0; k < snapshot.size; k++) {
        uint64_t count = 0;
        assert_int_equal(export_in_pieces((struct fl__bytes){bytes, k}, 50, &out), FL_EDAMAGED);
        for (unsigned bit = 0; bit < 8; bit++) {
            bytes[k] ^= (char)(1 << bit);
            assert_int_not_equal(export_in_pieces(snapshot, 50, &out), FL_OK);
            bytes[k] ^= (char)(1 << bit);
        }
        assert_int_equal(export_in_pieces(snapshot, k + 1, &out), FL_OK);
        assert_int_equal(fl__rdb_file_open(&file, (struct fl__bytes){out.data, out.size}), FL__RDB_NO_FAULT);
        struct fl__rdb_file checked = file;
        assert_true(fl__rdb_file_check(&checked, count_key, &count) == FL__RDB_NO_FAULT &&
                    checked.has_checksum && count == 4);
    }
    while (fl__rdb_file_next(&file, &record) == FL__RDB_RECORD_KEY)
        assert_int_equal(record.date_ms, record.value.type == 0 ? log.time_us / 1000 + 8000 : 0);
    fl__reply_release(&out);
    log_end(&log);
}

/* The stream "like" has the IDs of a feed. Some of the 30 keys have expired and are not freed yet. */
TEST(test_export_leaves_out_feeds_and_the_expired_keys_that_they_keep)
{
    char bytes[8000], command[32];
    struct log log;
    struct fl__reply out;
    struct fl__rdb_file file;
    struct fl__rdb_record record;
    struct fl__bytes snapshot = {bytes, 0};
    log_begin(&log);
    fl__reply_init(&out, 2, FILE_SIZE_MAX);
    run(&log, "feed create changes prefix like");
    for (int k = 0; k < 30; k++) {
        snprintf(command, sizeof command, "set k%d v px 1000", k);
        run(&log, command);
    }
    log.time_us += 2 * SECOND;
    assert_true(fl__is_feed_number(8106479328428032));
    run(&log, "xadd like 1-8106479328428032 f v");
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
    for (int64_t size; (size = fl__snapshot_write_next(log.store, bytes + snapshot.size, 100)) > 0;)
        snapshot.size += (size_t)size;
    fl__snapshot_write_end(log.store);
    for (size_t k = 0; k < snapshot.size; k++) {
        bytes[k] ^= (char)(1 << k % 8);
        assert_int_not_equal(export_in_pieces(snapshot, 50, &out), FL_OK);
        bytes[k] ^= (char)(1 << k % 8);
    }
    assert_int_equal(export_in_pieces(snapshot, 7, &out), FL_OK);
    assert_int_equal(fl__rdb_file_open(&file, (struct fl__bytes){out.data, out.size}), FL__RDB_NO_FAULT);
    assert_int_equal(fl__rdb_file_next(&file, &record), FL__RDB_RECORD_KEY);
    assert_non_null(memmem(out.data, out.size, "like", 4));
    assert_int_not_equal(fl__rdb_file_next(&file, &record), FL__RDB_RECORD_KEY);
    fl__reply_release(&out);
    log_end(&log);
}

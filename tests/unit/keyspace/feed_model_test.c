/* feed_model_test.c - random entries on stores with change feeds.
 *
 * After each entry, a copy that is kept from the records alone must equal the keys under the prefix. A second
 * store makes no replies, runs transactions without the undo log, and is often loaded from a snapshot; it
 * must keep the same state. feed_test.c has the single rules. FL_FUZZ_TRACE=1 prints each entry. */
#include "base/random.h"
#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/upkeep_format.h"
#include "keyspace/store/database.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "keyspace/stream/feed_position.h"
#include "keyspace/stream/stream.h"
#include "server/state/command_table.h"
#include "support/calls.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LENGTH(array) (sizeof(array) / sizeof *(array))
#define ENTRY_COUNT 250
#define KEYS_MAX 128
#define MALFORMED "malformed"
#define EXCESS "setrange b0 100000000 x" /* Exceeds a limit, so its entry is rolled back. */

/* In a line, K stands for any key, F for the name of a feed, and N for a small number. */
/* clang-format off */
static const char *const lines[] = {
    "set K N", "set K N", "set K N px N", "set K N pxat 1", "set K N keepttl", "mset K N K N K N", "append K x",
    "incr K", "setbit K N 1", "getdel K", "getex K px N", "del K K", "unlink K", "pexpire K N", "persist K",
    "rename K K", "renamenx K K", "move K 0", "move K 1", "copy K K replace", "copy K K db 0 replace",
    "copy K K db 1 replace", "hset K N N N N", "hdel K N", "hsetex K px N fields 1 N N", "hpexpire K N fields 1 N",
    "rpush K N N", "lpop K", "lmove K K left right", "sadd K N N", "smove K K N", "sunionstore K K K",
    "zadd K N N", "zpopmin K", "zunionstore K 1 K", "sort K store K", "pfadd K N", "xadd K * f N",
    "xgroup create K g 0 mkstream", "xreadgroup group g c count 1 streams K >", "xgroup destroy K g",
    "xgroup create F g $", "xreadgroup group g c streams F >", "xgroup setid F g $", "xautoclaim F g d 0 0",
    "xtrim F maxlen N", "xtrim F acked maxlen 0", "swapdb 0 1", "dbsize",
    "eval for\ti=1,40\tdo\tredis.call('set','ax'..i,i,'px',ARGV[1])end 0 N",
    "eval redis.call('set',KEYS[1],1)redis.call('del',KEYS[2])redis.call('set',KEYS[1],2) 2 K K",
    "eval redis.call('del',KEYS[1])redis.call('setrange','b0',100000000,'x') 1 K",
};
static const char *const rare_lines[] = {
    "flushdb", "flushall async", "eval redis.call('flushdb')redis.call('set',KEYS[1],1) 1 K", "feed drop F",
    "feed drop F", "feed create F prefix a values", "feed create F prefix ab maxsize 300",
    "feed create F prefix '' values maxsize 2kb", "feed create F prefix a values maxsize 3kb",
    "feed create F prefix '' maxsize 1mb", "feed create F prefix b",
};
/* clang-format on */
static const char *const keys[] = {"a0", "a1", "ab0", "ab1", "b0", "b1", "ax1", "a0", "ab0", "af", "f"};
static const char *const feed_names[] = {"af", "f"};

struct copied_key {
    char name[8];
    bool exists;
    uint64_t revision, value_hash;
    enum fl__type type;
};

/* Follows one name in one database. */
struct reader {
    bool has_position;
    struct fl__stream_id position;
    struct copied_key copy[KEYS_MAX];
    uint32_t count;
};

struct run {
    uint64_t random;
    struct fl__store *store, *twin;
    struct fl__context context;
    struct reader readers[2][LENGTH(feed_names)];
    struct fl__reply slow, expected; /* A snapshot that is written beside the entries, and what it must be. */
    bool is_writing;
    bool may_move_horizon; /* The last entry may have overtaken a reader that was up to date. */
    uint64_t record_count, gap_count, expired_count, evicted_count, rollback_count, backlog_count;
};

static uint32_t below(struct run *run, size_t end)
{
    return (uint32_t)fl__random_below(&run->random, end);
}

/* ------------------------------------------------------------------------------------------------ readers */

static uint64_t hash_bytes(struct fl__bytes bytes)
{
    uint64_t hash = 1;
    for (size_t k = 0; k < bytes.size; k++)
        hash = hash * 131 + (unsigned char)bytes.data[k];
    return hash;
}

static struct copied_key *find_copied(struct reader *reader, struct fl__bytes key)
{
    for (uint32_t k = 0; k < reader->count; k++) {
        if (fl__bytes_equal(fl__bytes_of(reader->copy[k].name), key))
            return &reader->copy[k];
    }
    assert_true(reader->count < KEYS_MAX && key.size < sizeof reader->copy->name);
    struct copied_key *copied = &reader->copy[reader->count++];
    *copied = (struct copied_key){0};
    memcpy(copied->name, key.data, key.size);
    return copied;
}

/* Takes the keys under the prefix into the copy, or compares them with it. A key counts until it is freed. */
static void visit_keys(struct run *run, struct reader *reader, const struct fl__feed *feed, bool takes)
{
    uint32_t count = 0;
    for (const struct fl__item *item = fl__store_seek(run->store, 0); item != NULL;
         item = fl__store_after(run->store, item)) {
        const struct fl__bytes key = fl__item_key(item);
        if (key.size < feed->prefix.size || memcmp(key.data, feed->prefix.data, feed->prefix.size) != 0 ||
            fl__feed_of(run->store, key) != NULL)
            continue;
        struct copied_key *copied = find_copied(reader, key);
        const bool has_value = feed->has_values && item->type == FL__TYPE_STRING;
        const uint64_t value_hash = has_value ? hash_bytes(fl__item_value(item)) : 0;
        if (takes) {
            copied->exists = true;
            copied->revision = item->revision;
            copied->type = item->type;
            copied->value_hash = value_hash;
        }
        assert_true(copied->exists && copied->type == item->type);
        assert_int_equal(copied->revision, item->revision);
        assert_int_equal(copied->value_hash, value_hash);
        count++;
    }
    for (uint32_t k = 0; k < reader->count; k++)
        count -= reader->copy[k].exists;
    assert_int_equal(count, 0);
}

/* data NULL: the next field has another name, and stays. */
static struct fl__bytes take_field(struct fl__stream_fields *fields, const char *wanted)
{
    struct fl__stream_fields rest = *fields;
    struct fl__bytes name, value;
    if (!fl__stream_next_field(&rest, &name, &value) || !fl__bytes_is(name, wanted))
        return (struct fl__bytes){0};
    *fields = rest;
    return value;
}

static void apply_record(struct run *run, struct reader *reader, const struct fl__stream_entry *entry,
                         uint64_t left)
{
    struct fl__stream_fields fields = entry->fields;
    struct copied_key *copied = find_copied(reader, take_field(&fields, "key"));
    const struct fl__bytes op = take_field(&fields, "op"), type = take_field(&fields, "type");
    const struct fl__bytes value = take_field(&fields, "value");
    int64_t number;
    assert_true(fl__number_parse(take_field(&fields, "left"), &number) && fields.count == 0);
    assert_int_equal(number, left);
    assert_int_equal(entry->id.ms, fl__store_entry_revision(run->store));
    assert_true(copied->revision < entry->id.ms); /* One record for each key. */
    copied->revision = entry->id.ms;
    copied->exists = fl__bytes_is(op, "set");
    assert_int_equal(copied->exists, type.data != NULL);
    for (copied->type = FL__TYPE_STRING; copied->exists && !fl__bytes_is(type, fl__types[copied->type].name);)
        assert_in_range(++copied->type, 0, FL__TYPE_END - 1);
    copied->value_hash = value.data != NULL ? hash_bytes(value) : 0;
    run->record_count++;
    run->expired_count += fl__bytes_is(op, "expired");
    run->evicted_count += fl__bytes_is(op, "evicted");
}

static void check_size(const struct fl__stream *stream, const struct fl__feed *feed)
{
    struct fl__stream_entry entry;
    uint64_t size = 0;
    for (bool found = fl__stream_at(stream, 0, &entry); found; found = fl__stream_next(&entry)) {
        struct fl__stream_fields fields = entry.fields;
        size += FL__FEED_RECORD_SIZE + take_field(&fields, "key").size;
        (void)take_field(&fields, "op");
        (void)take_field(&fields, "type");
        size += take_field(&fields, "value").size;
    }
    assert_int_equal(feed->size, size);
    assert_in_range(size, 0, feed->size_max);
}

/* For the selected database. */
static void follow(struct run *run, struct reader *reader, struct fl__bytes name)
{
    const struct fl__feed *feed = fl__feed_of(run->store, name);
    struct fl__stream stream;
    struct fl__stream_entry entry;
    if (feed == NULL) {
        reader->has_position = false;
        return;
    }
    assert_true(fl__stream_open_key(run->store, name, &stream) && stream.exists);
    assert_false(fl__feed_is_gap_after(run->store, &stream, stream.last_id));
    if (reader->has_position && !fl__feed_is_gap_after(run->store, &stream, reader->position)) {
        for (uint64_t left = fl__stream_count_after(&stream, reader->position); left > 0; left--) {
            assert_true(fl__stream_at(&stream, stream.length - left, &entry));
            apply_record(run, reader, &entry, left - 1);
        }
        visit_keys(run, reader, feed, false);
    } else {
        assert_true(!reader->has_position || run->may_move_horizon ||
                    (feed->cause == FL__HORIZON_FLOODED && feed->size_max < 4096));
        run->gap_count += reader->has_position;
        reader->count = 0;
        visit_keys(run, reader, feed, true);
    }
    reader->has_position = true;
    reader->position = stream.last_id;
    if (below(run, 8) == 0)
        check_size(&stream, feed);
}

/* ---------------------------------------------------------------------------------------------- snapshots */

/* False: the snapshot has ended. */
static bool write_piece(struct fl__store *store, struct fl__reply *out, size_t size)
{
    char piece[4096];
    const int64_t written = fl__snapshot_write_next(store, piece, fl__smaller_size(size, sizeof piece));
    assert_true(written >= 0);
    fl__reply_raw(out, (struct fl__bytes){piece, (size_t)written});
    if (written == 0)
        fl__snapshot_write_end(store);
    return written > 0;
}

static void write_snapshot(struct fl__store *store, struct fl__reply *out)
{
    out->size = 0;
    assert_int_equal(fl__snapshot_write_begin(store), FL_OK);
    while (write_piece(store, out, SIZE_MAX))
        continue;
}

static void reload_twin(struct run *run)
{
    struct fl__reply bytes;
    fl__reply_init(&bytes, 2, SIZE_MAX);
    write_snapshot(run->twin, &bytes);
    run->backlog_count +=
        run->twin->feeds.count > 0 && fl__store_deadline_us(run->twin) <= fl__store_time_us(run->twin);
    assert_int_equal(fl__store_load(run->twin, NULL, 0), FL_OK);
    assert_int_equal(fl__store_load(run->twin, bytes.data, bytes.size), FL_OK);
    assert_int_equal(fl__store_load(run->twin, "", 0), FL_OK);
    fl__reply_release(&bytes);
}

static void go_on_writing(struct run *run)
{
    if (!run->is_writing) {
        write_snapshot(run->twin, &run->expected);
        run->slow.size = 0;
        assert_int_equal(fl__snapshot_write_begin(run->store), FL_OK);
    }
    run->is_writing = write_piece(run->store, &run->slow, 1 + below(run, 600));
    if (!run->is_writing) {
        assert_int_equal(run->slow.size, run->expected.size);
        assert_memory_equal(run->slow.data, run->expected.data, run->slow.size);
    }
}

/* ------------------------------------------------------------------------------------------------ entries */

static void on_hole(void *owner, uint32_t k, struct fl__reply *reply)
{
    (void)owner, (void)k;
    fl__reply_ok(reply);
}

static void apply(struct run *run, struct fl__bytes data)
{
    struct fl__context with_holes = run->context;
    const int result = fl__bytes_is(data, MALFORMED) ? FL_EMESSAGE : FL_OK;
    struct fl__reply reply;
    fl__reply_init(&reply, 2, SIZE_MAX);
    with_holes.hole = below(run, 2) == 0 ? on_hole : NULL; /* That transaction is tried first. */
    assert_int_equal(fl__store_apply(run->store, &with_holes, data, &reply), result);
    assert_int_equal(fl__store_apply(run->twin, &run->context, data, NULL), result);
    if (getenv("FL_FUZZ_TRACE") != NULL) {
        char text[2048];
        fl__payload_describe(data, text, sizeof text);
        fprintf(stderr, "%s\n  %.*s\n", text, (int)fl__smaller_size(reply.size, 300), reply.data);
    }
    run->rollback_count += reply.size > 0 && fl__work_is_refused(run->store);
    fl__reply_release(&reply);
}

static void queue_random(struct run *run, struct fl__transaction *transaction)
{
    const bool is_rare = below(run, 12) == 0;
    const char *pattern =
        is_rare ? rare_lines[below(run, LENGTH(rare_lines))] : lines[below(run, LENGTH(lines))];
    char line[256], *end = line;
    run->may_move_horizon = run->may_move_horizon || is_rare;
    for (const char *at = pattern; *at != '\0'; at++) {
        const bool is_word = at > pattern && at[-1] == ' ';
        if (is_word && *at == 'K')
            end += snprintf(end, 8, "%s", keys[below(run, LENGTH(keys))]);
        else if (is_word && *at == 'F')
            end += snprintf(end, 8, "%s", feed_names[below(run, LENGTH(feed_names))]);
        else if (is_word && *at == 'N')
            end += snprintf(end, 8, "%u", 1 + below(run, 6));
        else
            *end++ = *at;
    }
    *end = '\0';
    calls_queue(transaction, line);
}

/* Applies the only call of a transaction as an entry of its own. */
static void apply_alone(struct run *run, struct fl__bytes transaction, const struct fl__sender *sender)
{
    struct fl__payload_reader reader = {0};
    char data[512];
    fl__payload_open(&reader, transaction);
    assert_int_equal(fl__payload_next(&reader), FL_OK);
    const size_t head_size = fl__payload_sender_size(sender);
    fl__payload_sender_write(data, sender);
    fl__payload_command_write(data + head_size, reader.args, reader.arg_count);
    apply(run, (struct fl__bytes){data, head_size + fl__payload_command_size(reader.args, reader.arg_count)});
    fl__payload_release(&reader);
}

static void apply_calls(struct run *run, uint32_t count)
{
    const struct fl__sender sender = {.database = below(run, 4) == 0};
    struct fl__transaction transaction;
    fl__transaction_init(&transaction);
    for (uint32_t k = 0; k < count; k++)
        queue_random(run, &transaction);
    if (count > 1 && below(run, 4) == 0)
        calls_queue(&transaction, EXCESS);
    assert_int_equal(fl__transaction_head(&transaction, &(struct fl__once){0}, &sender), FL_OK);
    if (count == 1)
        apply_alone(run, (struct fl__bytes){transaction.data, transaction.size}, &sender);
    else
        apply(run, (struct fl__bytes){transaction.data, transaction.size});
    fl__transaction_release(&transaction);
}

static void apply_eviction(struct run *run)
{
    char data[FL__EVICTION_HEAD_SIZE + FL__VICTIM_SIZE];
    const struct fl__bytes key = fl__bytes_of(keys[below(run, LENGTH(keys))]);
    fl__upkeep_write_eviction(data, fl__store_entry_revision(run->store));
    fl__upkeep_write_victim(data + FL__EVICTION_HEAD_SIZE,
                            (struct fl__victim){0, fl__store_hash_key(run->store, key)});
    apply(run, (struct fl__bytes){data, sizeof data});
}

static void apply_random(struct run *run)
{
    const uint32_t choice = below(run, 100);
    run->context.index++;
    run->context.seed = fl__random(&run->random);
    run->context.time_us += 1000 * (uint64_t)(below(run, 3) == 0 ? below(run, 5) : 0);
    run->may_move_horizon = below(run, 150) == 0;
    run->context.restored_us += run->may_move_horizon;
    if (choice < 3)
        apply(run, (struct fl__bytes){0}); /* Also what a skipped entry becomes. */
    else if (choice < 5)
        apply(run, fl__bytes_of(MALFORMED));
    else if (choice < 9)
        apply_eviction(run);
    else
        apply_calls(run, choice < 70 ? 1 : 2 + below(run, 5));
}

static void run_seed(struct run *run, uint64_t seed)
{
    run->random = fl__random_begin(seed);
    run->store = fl__store_create(&fl__commands, seed);
    run->twin = fl__store_create(&fl__commands, seed);
    run->store->cluster.policy = run->twin->cluster.policy = FL__ALLKEYS_LRU;
    run->context = (struct fl__context){.time_us = 1700000000000000, .level = FL__FEEDS_LEVEL};
    run->is_writing = false;
    memset(run->readers, 0, sizeof run->readers);
    for (uint32_t k = 0; k < ENTRY_COUNT; k++) {
        apply_random(run);
        assert_int_equal(fl__store_hash(run->store), fl__store_hash(run->twin));
        for (uint32_t database = 2; database-- > 0;) {
            (void)fl__store_select(run->store, database);
            for (uint32_t name = 0; name < LENGTH(feed_names); name++)
                follow(run, &run->readers[database][name], fl__bytes_of(feed_names[name]));
        }
        if (below(run, 4) == 0)
            reload_twin(run);
        if (below(run, 2) == 0)
            go_on_writing(run);
    }
    fl__store_destroy(run->store);
    fl__store_destroy(run->twin);
}

TEST(test_a_copy_from_the_records_equals_the_keys_after_each_entry)
{
    static struct run run;
    const uint64_t seeds = seeds_count(80, 1200);
    fl__reply_init(&run.slow, 2, SIZE_MAX);
    fl__reply_init(&run.expected, 2, SIZE_MAX);
    for (uint64_t seed = 1; seed <= seeds; seed++)
        run_seed(&run, seed);
    assert_true(run.record_count > 200 * seeds && run.expired_count > 20 * seeds);
    assert_true(run.gap_count > seeds && run.rollback_count > seeds);
    assert_true(run.evicted_count > seeds / 4 && run.backlog_count > seeds / 4);
    fl__reply_release(&run.slow);
    fl__reply_release(&run.expected);
}

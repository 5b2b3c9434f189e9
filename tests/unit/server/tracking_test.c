/* tracking_test.c - client-side caching: order, limits, rights, and nodes that miss changes.
 * tests/process/redis_tracking.mjs compares the replies and the messages with those of Redis. */
#include "keyspace/entry/payload.h"
#include "server/replica/task_pause.h"
#include "server/state/server.h"
#include "server/tracking/key_table.h"
#include "server/tracking/prefix_table.h"
#include "support/seeds.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define NIL "_\r\n"
#define ONE "$1\r\n1\r\n"
#define INVALID(key) ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\n" key "\r\n"
#define ALL_INVALID ">2\r\n$10\r\ninvalidate\r\n_\r\n"
#define MESSAGE(keys) "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n" keys
#define SECOND 1000000

/* `cache` speaks RESP3, and tracks. */
struct scene {
    struct world *world;
    struct fl_io_stream *cache, *other;
};

static struct scene begin(const char *options)
{
    struct scene scene = {.world = world_create()};
    char line[128];
    world_wait(scene.world, 200000);
    scene.cache = client_connect(scene.world);
    scene.other = client_connect(scene.world);
    expect_part(scene.cache, "HELLO 3", "proto");
    (void)snprintf(line, sizeof line, "CLIENT TRACKING ON %s", options);
    expect_part(scene.cache, line, OK);
    return scene;
}

static void redirect(struct fl_io_stream *tracker, struct fl_io_stream *receiver)
{
    char line[80];
    client_send(receiver, "CLIENT ID\r\n");
    (void)snprintf(line, sizeof line, "CLIENT TRACKING ON REDIRECT %lld",
                   strtoll(client_take(receiver) + 1, NULL, 10));
    expect_part(tracker, line, OK);
    expect_part(receiver, "SUBSCRIBE __redis__:invalidate", ":1\r\n");
}

/* A write of another node's client. Nothing is flushed after it. */
static void apply_foreign_set(struct world *world, const char *key)
{
    const struct fl__bytes args[] = {fl__bytes_of("SET"), fl__bytes_of(key), fl__bytes_of("1")};
    char entry[64];
    fl__payload_command_write(entry, args, 3);
    node_apply_data(world->node, entry, fl__payload_command_size(args, 3), NULL);
}

/* -------------------------------------------------------------------------------------------------- order */

TEST(test_an_invalidation_follows_its_read_and_precedes_later_replies)
{
    const struct scene s = begin("");
    assert_true(s.world->node->listens);
    expect(s.cache, "GET a\r\nSET a 1\r\nGET a\r\nGET b", NIL OK INVALID("a") ONE NIL);
    s.world->node->holds_reads = true;
    expect(s.cache, "GET c", "");
    apply_foreign_set(s.world, "a");
    s.world->node->holds_reads = false;
    world_run(s.world);
    expect_text(s.cache, INVALID("a") NIL);
    expect(s.other, "SET a 2", OK);
    expect_text(s.cache, "");
    expect(s.cache, "CLIENT TRACKING OFF", OK);
    assert_false(s.world->node->listens);
    assert_int_equal(s.world->server->observer_count, 0);
    world_destroy(s.world);
}

TEST(test_an_invalidation_never_stands_inside_a_reply_that_pauses)
{
    const struct scene s = begin("");
    fl__task_set_interval(s.world->server, 1);
    expect(s.cache, "MULTI\r\nGET a\r\nSET a 1\r\nGET a\r\nGET b\r\nEXEC",
           OK QUEUED QUEUED QUEUED QUEUED "*4\r\n" NIL OK ONE NIL INVALID("a"));
    expect(s.cache, "MULTI\r\nSET a 1\r\nPING\r\nGET c\r\nEXEC",
           OK QUEUED QUEUED QUEUED "*3\r\n" OK "+PONG\r\n" NIL INVALID("a"));
    assert_true(s.world->server->task.pause_count > 0);
    expect(s.other, "MSET a 2 b 2 c 2", OK);
    expect_text(s.cache, INVALID("b") INVALID("c"));
    world_destroy(s.world);
}

TEST(test_a_message_does_not_overtake_an_invalidation)
{
    const struct scene s = begin("");
    expect(s.cache, "GET a", NIL);
    expect_part(s.cache, "SUBSCRIBE n", ":1\r\n");
    expect(s.other, "SET a 1\r\nPUBLISH n a", OK ":1\r\n");
    expect_text(s.cache, INVALID("a") ">3\r\n$7\r\nmessage\r\n$1\r\nn\r\n$1\r\na\r\n");
    world_destroy(s.world);
}

TEST(test_client_caching_applies_to_its_own_read_of_a_pipeline)
{
    const struct scene s = begin("OPTIN");
    s.world->node->holds_reads = true;
    expect(s.cache, "CLIENT CACHING YES\r\nGET a\r\nGET b\r\nCLIENT CACHING YES\r\nGET c", OK);
    assert_int_equal(s.world->node->waiting, 3); /* No read waits for the one before it. */
    s.world->node->holds_reads = false;
    world_run(s.world);
    expect_text(s.cache, NIL NIL OK NIL);
    expect(s.other, "MSET a 1 b 1 c 1", OK);
    expect_text(s.cache, INVALID("a") INVALID("c"));

    expect(s.cache, "CLIENT CACHING YES\r\nMULTI\r\nPTTL d\r\nGET d\r\nEXEC\r\nGET e",
           OK OK QUEUED QUEUED "*2\r\n:-2\r\n" NIL NIL);
    expect(s.other, "MSET d 1 e 1", OK);
    expect_text(s.cache, INVALID("d"));

    /* A refused command uses the flag up; else the client would cache a key that is not tracked. */
    expect(s.cache, "CLIENT TRACKING OFF\r\nCLIENT TRACKING ON OPTOUT\r\nCLIENT CACHING NO", OK OK OK);
    expect_part(s.cache, "GET", "wrong number");
    expect(s.cache, "GET a", ONE);
    expect(s.other, "DEL a", ":1\r\n");
    expect_text(s.cache, INVALID("a"));
    world_destroy(s.world);
}

/* ------------------------------------------------------------------------------------------------ changes */

TEST(test_scripts_track_the_keys_that_they_read)
{
    const struct scene s = begin("");
    expect(s.cache, "EVAL \"return redis.call('get', 'a')\" 1 b", NIL);
    expect(s.cache, "EVAL_RO \"return redis.call('get', 'c')\" 1 b", NIL);
    expect(s.other, "EVAL \"return redis.call('get', 'd')\" 0", "$-1\r\n");
    expect(s.other, "MSET a 1 b 1 c 1 d 1", OK);
    expect_text(s.cache, INVALID("a") INVALID("c"));
    world_destroy(s.world);
}

TEST(test_sort_and_streams_track_the_keys_that_their_replies_depend_on)
{
    const struct scene s = begin("");
    expect(s.other, "RPUSH l a", ":1\r\n");
    expect(s.cache, "SORT_RO l BY nosort GET *", "*1\r\n" NIL);
    expect(s.other, "SET a 1", OK);
    expect_text(s.cache, INVALID("a"));
    expect(s.cache, "XREAD BLOCK 0 STREAMS s $", "");
    expect(s.other, "XADD s 1-1 f v", "$3\r\n1-1\r\n");
    assert_non_null(strstr(client_take(s.cache), "1-1"));
    expect(s.other, "XADD s 1-2 f v", "$3\r\n1-2\r\n");
    expect_text(s.cache, INVALID("s"));
    world_destroy(s.world);
}

TEST(test_keys_and_fields_that_expire_are_invalidated_although_nobody_asks)
{
    const struct scene s = begin("NOLOOP");
    expect(s.other, "SET a 1 PX 5\r\nHSET h f 1 g 1\r\nHPEXPIRE h 20 FIELDS 1 f", OK ":2\r\n*1\r\n:1\r\n");
    expect(s.cache, "GET a\r\nHGET h f", ONE ONE);
    s.world->node->clock_us += 10000;
    world_wait(s.world, 200000);
    expect_text(s.cache, INVALID("a"));
    s.world->node->clock_us += 20000;
    world_wait(s.world, 200000);
    expect_text(s.cache, INVALID("h"));
    world_destroy(s.world);
}

TEST(test_an_entry_that_is_rolled_back_invalidates_nothing)
{
    const struct scene s = begin("");
    expect(s.cache, "GET a", NIL);
    expect(s.other, "CONFIG SET script-time-limit 1", OK);
    expect_part(s.other, "EVAL \"redis.call('set', 'a', 1) redis.call('flushall') while true do end\" 0",
                "nothing was changed");
    expect_text(s.cache, "");
    expect(s.other, "SET a 1", OK);
    expect_text(s.cache, INVALID("a"));
    expect(s.other, "SWAPDB 1 2", OK);
    expect_text(s.cache, ALL_INVALID);
    world_destroy(s.world);
}

TEST(test_noloop_hides_only_the_clients_own_changes)
{
    const struct scene s = begin("BCAST NOLOOP");
    expect(s.cache, "SET a 1 PX 5", OK);
    s.world->node->clock_us += 10000;
    expect(s.cache, "SET b 1", OK INVALID("a")); /* Its entry frees the expired key. */
    expect(s.other, "BLPOP l 0", "");
    expect(s.cache, "RPUSH l x", ":1\r\n" INVALID("l")); /* Its entry pops for the other client. */
    world_destroy(s.world);
}

TEST(test_bcast_names_only_keys_that_the_user_may_read)
{
    const struct scene s = begin("BCAST");
    expect(s.other, "ACL SETUSER u on >p +@all %R~a %R~b %W~c", OK);
    expect(s.cache, "AUTH u p", OK);
    expect(s.other, "SET c 1", OK);
    expect_text(s.cache, ALL_INVALID); /* It may have cached c as the default user. */
    expect(s.other, "MSET b 1 c 1 d 1", OK);
    expect_text(s.cache, INVALID("b"));
    expect(s.other, "ACL SETUSER u resetkeys ~a", OK);
    expect(s.other, "SET b 2", OK);
    expect_text(s.cache, ALL_INVALID);
    expect(s.other, "SET b 3", OK);
    expect_text(s.cache, "");
    world_destroy(s.world);
}

TEST(test_bcast_names_no_key_before_the_login_is_confirmed)
{
    struct world *world = world_create();
    world->node->holds_logins = world->node->holds_reads = true;
    struct fl_io_stream *cache = client_connect(world);
    client_send(cache, "HELLO 3\r\nCLIENT TRACKING ON BCAST\r\n");
    world_wait(world, SECOND);
    assert_non_null(strstr(client_take(cache), OK));
    apply_foreign_set(world, "a");
    world_run(world);
    expect_text(cache, ALL_INVALID);
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------------- limits */

TEST(test_the_oldest_keys_are_pushed_out_of_a_full_table)
{
    const struct scene s = begin("");
    expect(s.other, "CONFIG SET tracking-table-max-keys 2", OK);
    expect(s.cache, "MGET a b c", "*3\r\n" NIL NIL NIL INVALID("a"));
    expect(s.other, "CONFIG SET tracking-table-max-keys 1", OK);
    world_wait(s.world, 200000);
    expect_text(s.cache, INVALID("b"));
    expect_part(s.other, "INFO stats", "tracking_total_keys:1\r\ntracking_total_items:1\r\n");
    world_destroy(s.world);
}

TEST(test_tracked_keys_count_as_memory_of_clients_up_to_a_limit)
{
    enum { KEY_SIZE = 60000, KEY_COUNT = 5000 };
    const struct scene s = begin("");
    const uint64_t *memory = &s.world->server->clients.memory, before = *memory;
    char *line = calloc(1, KEY_SIZE + 64);
    size_t invalidated_size = 0;
    const size_t head = (size_t)snprintf(line, 64, "*2\r\n$3\r\nGET\r\n$%d\r\n", KEY_SIZE);
    memset(line + head, 'k', KEY_SIZE);
    memcpy(line + head + KEY_SIZE, "\r\n", 3);
    for (uint32_t k = 0; k < KEY_COUNT; k++) {
        memcpy(line + head, &k, sizeof k);
        client_queue(s.cache, line, head + KEY_SIZE + 2);
        world_run(s.world);
        invalidated_size += s.cache->output_size - strlen(NIL);
        s.cache->output_size = 0;
    }
    assert_in_range(*memory, 255u << 20, 257u << 20);
    assert_in_range(invalidated_size / KEY_SIZE, 520, 540);
    expect(s.other, "FLUSHALL", OK);
    world_wait(s.world, 200000);
    assert_true(*memory < before + (1u << 20));
    free(line);
    world_destroy(s.world);
}

TEST(test_a_client_that_reads_no_invalidations_is_disconnected)
{
    const struct scene s = begin("BCAST");
    expect(s.other, "CONFIG SET client-output-max 1mb", OK);
    struct fl_io_stream *slow = client_connect(s.world);
    expect_part(slow, "HELLO 3\r\nCLIENT TRACKING ON BCAST", OK);
    slow->holds_sends = true;
    for (int k = 0; k < 3; k++) {
        assert_false(slow->closed);
        expect_part(s.other,
                    "EVAL \"for i = 1, 400 do redis.call('set', string.rep('k', 1000) .. i, 1) end\" 0",
                    "$-1");
    }
    assert_true(slow->closed);
    assert_false(s.cache->closed);
    world_destroy(s.world);
}

TEST(test_a_client_has_at_most_1024_prefixes)
{
    const struct scene s = begin("BCAST PREFIX x");
    char option[32];
    client_queue_text(s.cache, "CLIENT TRACKING ON BCAST");
    for (int k = 1; k < 1024; k++) {
        (void)snprintf(option, sizeof option, " PREFIX %04d", k);
        client_queue_text(s.cache, option);
    }
    expect(s.cache, "", OK);
    expect_part(s.cache, "CLIENT TRACKING ON BCAST PREFIX y", "1024 prefixes");
    expect(s.cache, "CLIENT TRACKING ON BCAST", OK);
    expect_part(s.cache, "CLIENT TRACKINGINFO", "*1025\r\n$0\r\n\r\n$4\r\n0001\r\n");
    expect(s.cache, "RESET", "+RESET\r\n");
    expect_part(s.other, "INFO stats", "tracking_total_prefixes:0\r\n");
    world_destroy(s.world);
}

/* ----------------------------------------------------------------------------------------------- REDIRECT */

static void fill_descending(struct fl_io *io, void *out, size_t size)
{
    (void)io;
    for (size_t k = 0; k < size; k++)
        ((uint8_t *)out)[k] = (uint8_t)(255 - 17 * k);
}

TEST(test_client_ids_begin_at_a_random_number_that_a_double_holds)
{
    struct fl_io_vtable vtable = world_vtable;
    struct fl_server_options options;
    struct fl_error_report report;
    struct world *world = calloc(1, sizeof *world);
    vtable.random = fill_descending;
    world->io.vtable = &vtable;
    world->now = WORLD_START_US;
    world_options(&options);
    assert_int_equal(fl_server_open(&world->server, &world->io, &options, &report), FL_OK);
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "CLIENT ID\r\n");
    assert_in_range(strtoull(client_take(client) + 1, NULL, 10), UINT64_C(1) << 51, UINT64_C(1) << 52);
    expect(client, "CLIENT TRACKING ON REDIRECT 1",
           "-ERR The client ID you want redirect to does not exist\r\n");
    world_destroy(world);
}

TEST(test_a_resp2_tracker_is_disconnected_when_its_invalidations_get_lost)
{
    const struct scene s = begin("");
    struct fl_io_stream *tracker = client_connect(s.world), *receiver = client_connect(s.world);
    redirect(tracker, receiver);
    expect(tracker, "MGET a b", "*2\r\n$-1\r\n$-1\r\n");
    expect(s.other, "SET a 1", OK);
    expect_text(receiver, MESSAGE("*1\r\n$1\r\na\r\n"));
    client_reset(receiver);
    world_wait(s.world, 200000);
    assert_false(tracker->was_shutdown);
    expect(s.other, "SET b 1", OK);
    world_wait(s.world, 200000);
    assert_true(tracker->was_shutdown);
    expect_text(tracker, "");
    world_destroy(s.world);
}

/* ----------------------------------------------------------------------------------------- missed changes */

TEST(test_a_node_that_is_cut_off_ends_all_caches_within_three_seconds)
{
    const struct scene s = begin("");
    struct fl_io_stream *tracker = client_connect(s.world), *receiver = client_connect(s.world);
    redirect(tracker, receiver);
    const uint64_t asked = s.world->node->asked;
    world_wait(s.world, 10 * SECOND + SECOND / 2);
    assert_int_equal(s.world->node->asked - asked, 10);
    s.world->node->holds_reads = true;
    world_wait(s.world, 2 * SECOND);
    expect(s.cache, "PING", "+PONG\r\n");
    world_wait(s.world, SECOND);
    expect_text(s.cache, ALL_INVALID);
    expect_text(receiver, MESSAGE("$-1\r\n"));
    assert_true(s.cache->was_shutdown && tracker->was_shutdown && receiver->was_shutdown);
    assert_false(s.other->was_shutdown);
    world_destroy(s.world);
}

TEST(test_a_barrier_that_fails_confirms_nothing)
{
    const struct scene s = begin("");
    s.world->node->refuse_read = FL_EUNAVAILABLE;
    world_wait(s.world, 3 * SECOND + SECOND / 5);
    expect_text(s.cache, ALL_INVALID);
    world_destroy(s.world);
}

TEST(test_a_node_that_was_frozen_empties_the_cache_before_it_answers_ping)
{
    const struct scene s = begin("");
    s.world->now += 4 * SECOND;
    expect(s.cache, "PING", ALL_INVALID "+PONG\r\n");
    world_destroy(s.world);
}

TEST(test_long_work_empties_caches_and_keeps_their_connections)
{
    const struct scene s = begin("");
    fl__task_set_interval(s.world->server, 1);
    s.world->server->task.pause_us = 2 * SECOND;
    client_send(s.other, "MULTI\r\nSET x 1\r\nSET y 1\r\nSET z 1\r\nEXEC\r\n");
    for (int k = 0; k < 1000 && s.world->node->is_held; k++)
        world_wait(s.world, SECOND / 10);
    world_wait(s.world, 2 * SECOND);
    assert_non_null(strstr(client_take(s.cache), ALL_INVALID));
    assert_false(s.cache->was_shutdown);
    world_destroy(s.world);
}

TEST(test_a_snapshot_from_another_node_ends_all_caches)
{
    const struct scene s = begin("");
    struct fl_node *node = s.world->node;
    assert_int_equal(node->snapshots.load(node->machine.state, NULL, 0), FL_OK);
    world_run(s.world);
    expect_text(s.cache, ALL_INVALID);
    assert_true(s.cache->was_shutdown);
    world_destroy(s.world);
}

/* ------------------------------------------------------------------------------------------------- tables */

static uint64_t draw(uint64_t *state, uint64_t below)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (*state >> 33) % below;
}

static struct fl__bytes draw_word(uint64_t *state, char out[6])
{
    const size_t size = draw(state, 6);
    for (size_t k = 0; k < size; k++)
        out[k] = "a\0\xff"[draw(state, 3)];
    return (struct fl__bytes){out, size};
}

TEST(test_the_search_for_prefixes_finds_what_a_scan_finds)
{
    uint64_t owners[3]; /* Only their addresses are used. */
    for (uint64_t seed = 1; seed <= seeds_count(2000, 100000); seed++) {
        struct fl__prefix_table table = {0};
        uint64_t dice = seed;
        char room[6];
        for (uint64_t left = draw(&dice, 40); left > 0; left--)
            assert_true(fl__prefix_table_add(&table, (void *)&owners[left % 3], draw_word(&dice, room)));
        fl__prefix_table_remove(&table, (void *)&owners[0]);
        const struct fl__bytes key = draw_word(&dice, room);
        struct fl__prefix_search search = {key, table.count};
        for (uint32_t k = table.count; k-- > 0;) {
            const struct fl__bytes prefix = table.list[k].bytes;
            if (prefix.size <= key.size && memcmp(prefix.data, key.data, prefix.size) == 0)
                assert_ptr_equal(fl__prefix_table_next(&table, &search), &table.list[k]);
        }
        assert_null(fl__prefix_table_next(&table, &search));
        fl__prefix_table_remove(&table, (void *)&owners[1]);
        fl__prefix_table_remove(&table, (void *)&owners[2]);
        assert_null(table.list);
    }
}

static bool is_recent(void *newest, uint64_t id)
{
    return id + 10 > *(const uint64_t *)newest;
}

TEST(test_a_key_forgets_readers_that_have_gone)
{
    const struct fl__bytes name = fl__bytes_of("k");
    struct fl__key_table table;
    const uint64_t *ids;
    uint64_t newest;
    assert_true(fl__key_table_init(&table, 1, is_recent, &newest));
    const uint64_t empty_memory = table.memory;
    for (newest = 1; newest <= 1000; newest++) {
        assert_true(fl__key_table_add(&table, name, newest ^ 1) && fl__key_table_add(&table, name, newest));
        const uint32_t count = fl__tracked_key_readers(fl__key_table_find(&table, name), &ids);
        assert_true(count == table.reader_count && count <= 24);
        for (uint64_t k = 1; k <= 10 && k <= newest; k++) /* The newest ids stand at the end, each once. */
            assert_int_equal(ids[count - k], (newest | 1) + 1 - k);
    }
    fl__key_table_clear(&table);
    assert_null(fl__key_table_find(&table, name));
    fl__key_table_tidy(&table, 1);
    assert_int_equal(table.memory, empty_memory);
    fl__key_table_release(&table);
}

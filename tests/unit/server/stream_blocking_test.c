/* stream_blocking_test.c - XREAD BLOCK and XREADGROUP BLOCK on one node, with writes through this node and
 * through others. tests/process/redis_stream_waiting.mjs compares the replies with those of Redis. */
#include "base/number.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/served_format.h"
#include "keyspace/store/call.h"
#include "server/replica/snapshot.h"
#include "server/replica/task_pause.h"
#include "server/state/server.h"
#include "support/places_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define NOTHING "*-1\r\n"
#define ID(ms) "$3\r\n" ms "-0\r\n"
#define ENTRY(ms) "*2\r\n" ID(ms) "*2\r\n$1\r\nf\r\n$1\r\nv\r\n"
#define FROM(key, count) "*2\r\n$1\r\n" key "\r\n*" count "\r\n"
#define ONE(key, ms) "*1\r\n" FROM(key, "1") ENTRY(ms)
#define CONSUME "XREADGROUP GROUP g c BLOCK 0 STREAMS s >"
#define KEY_GONE "-UNBLOCKED the stream key no longer exists\r\n"
#define GROUP_GONE "-NOGROUP the consumer group this client was blocked on no longer exists\r\n"
#define SECOND 1000000u

struct scene {
    struct world *world;
    struct fl_node *node;
    struct fl_io_stream *client, *reader, *consumer;
};

/* The stream s is empty, and has the group g. */
static struct scene begin(void)
{
    struct scene s = {.world = create_world()};
    s.node = s.world->node;
    s.client = client_connect(s.world);
    s.reader = client_connect(s.world);
    s.consumer = client_connect(s.world);
    expect(s.client, "XGROUP CREATE s g 0 MKSTREAM", OK);
    s.node->proposed = 0;
    return s;
}

/* A consumer that begins to wait is announced by an entry. The count of proposals then begins anew. */
static void expect_announcements(const struct scene *s, uint64_t count)
{
    assert_int_equal(s->node->proposed, count);
    s->node->proposed = 0;
}

static uint32_t split(const char *line, struct fl__bytes args[16])
{
    uint32_t count = 0;
    for (size_t size; *line != '\0'; line += size + (line[size] == ' ')) {
        size = strcspn(line, " ");
        args[count++] = (struct fl__bytes){line, size};
    }
    return count;
}

/* Applies a command that came through another node. The event loop does not run. */
static void apply_only(const struct scene *s, const char *line)
{
    struct fl__bytes args[16];
    char data[256];
    const uint32_t count = split(line, args);
    fl__payload_command_write(data, args, count);
    node_apply_data(s->node, data, fl__payload_command_size(args, count), NULL);
}

static void apply_foreign(const struct scene *s, const char *line)
{
    apply_only(s, line);
    world_run(s->world);
}

static void confirm_reads(const struct scene *s)
{
    s->node->holds_reads = false;
    world_run(s->world);
}

static void apply_proposals(const struct scene *s)
{
    s->node->holds_proposals = false;
    world_run(s->world);
}

static void expect_proposal(const struct scene *s, const char *wanted)
{
    const struct fl_request *request = node_find(s->node, ASK_PROPOSE);
    char text[256];
    assert_non_null(request);
    fl__payload_describe((struct fl__bytes){request->data, request->size}, text, sizeof text);
    assert_string_equal(text, wanted);
}

/* -------------------------------------------------------------------------------------------------- XREAD */

TEST(test_all_readers_get_an_entry_and_write_nothing)
{
    const struct scene s = begin();
    struct fl_io_stream *later = client_connect(s.world);
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $\r\nSET a 1", "");
    expect(s.client, "XREAD BLOCK 0 STREAMS t s s $ $ 7", "");
    expect(later, "XREAD BLOCK 0 STREAMS s 1", "");
    assert_int_equal(s.node->proposed, 0);
    assert_true(s.node->listens);
    apply_foreign(&s, "XADD s 1 f v");
    expect_text(s.reader, ONE("s", "1") OK);
    expect_text(s.client, ONE("s", "1"));
    expect_text(later, "");
    expect(s.client, "XADD s 2 f v", ID("2"));
    expect_text(later, ONE("s", "2"));
    assert_int_equal(s.node->proposed, 2);
    world_destroy(s.world);
}

TEST(test_a_plus_gives_the_last_entry_or_waits_for_the_next)
{
    const struct scene s = begin();
    expect(s.reader, "XREAD BLOCK 0 STREAMS s +", "");
    apply_foreign(&s, "XADD s 1 f v");
    expect_text(s.reader, ONE("s", "1"));
    apply_foreign(&s, "XADD s 2 f v");
    expect(s.reader, "XREAD BLOCK 0 STREAMS s +", ONE("s", "2"));
    world_destroy(s.world);
}

TEST(test_the_last_id_is_resolved_when_the_read_is_confirmed)
{
    const struct scene s = begin();
    s.node->holds_reads = true;
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
    apply_foreign(&s, "XADD s 1 f v"); /* This node lags: the entry was acknowledged before the call. */
    confirm_reads(&s);
    expect_text(s.reader, "");
    apply_foreign(&s, "XADD s 2 f v");
    expect_text(s.reader, ONE("s", "2"));
    world_destroy(s.world);
}

TEST(test_a_reader_gets_an_entry_that_the_next_log_entry_removes)
{
    const struct scene s = begin();
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
    apply_only(&s, "XADD s 1 f v");
    apply_foreign(&s, "DEL s");
    expect_text(s.reader, ONE("s", "1"));
    world_destroy(s.world);
}

TEST(test_a_reader_outlasts_its_key_and_keeps_its_id)
{
    const struct scene s = begin();
    apply_foreign(&s, "XADD s 5 f v");
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
    apply_foreign(&s, "SET s text");
    expect(s.client, "XREAD BLOCK 0 STREAMS s $", "-" FL__ERROR_TYPE "\r\n");
    apply_foreign(&s, "DEL s");
    apply_foreign(&s, "XADD s 4 f v");
    expect_text(s.reader, "");
    apply_foreign(&s, "XADD t 6 f v");
    apply_foreign(&s, "RENAME t s");
    expect_text(s.reader, ONE("s", "6"));
    world_destroy(s.world);
}

TEST(test_an_expired_stream_gives_a_reader_neither_entries_nor_its_last_id)
{
    const struct scene s = begin();
    apply_foreign(&s, "XADD s 5 f v");
    apply_foreign(&s, "PEXPIRE s 10");
    s.node->clock_us += SECOND;
    expect(s.reader, "XREAD BLOCK 0 STREAMS s s 9 $", "");
    apply_foreign(&s, "XADD s 1 f v");
    expect_text(s.reader, ONE("s", "1"));
    world_destroy(s.world);
}

/* --------------------------------------------------------------------------------------------- XREADGROUP */

TEST(test_an_xadd_carries_the_first_consumer_of_each_group)
{
    const struct scene s = begin();
    struct fl_io_stream *second = client_connect(s.world), *other = client_connect(s.world);
    apply_foreign(&s, "XGROUP CREATE s h 0");
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
    expect(s.consumer, CONSUME, "");
    expect(second, "XREADGROUP GROUP g d BLOCK 0 STREAMS s >", "");
    expect(other, "XREADGROUP GROUP h e BLOCK 0 STREAMS s >", "");
    expect_announcements(&s, 3);
    world_wait(s.world, 2 * SECOND);
    assert_int_equal(s.node->proposed, 0);
    s.node->holds_proposals = true;
    expect(s.client, "XADD s 1 f v", "");
    expect_proposal(&s, "XADD s 1 f v; SERVES " CONSUME "; XREADGROUP GROUP h e BLOCK 0 STREAMS s >");
    apply_proposals(&s);
    expect_text(s.reader, ONE("s", "1"));
    expect_text(s.consumer, ONE("s", "1"));
    expect_text(other, ONE("s", "1"));
    world_wait(s.world, 2 * SECOND); /* The stream has an entry, but none for the group. */
    expect_text(second, "");
    assert_int_equal(s.node->proposed, 1);
    world_destroy(s.world);
}

TEST(test_entries_of_other_nodes_are_shared_by_count_in_the_order_of_arrival)
{
    const struct scene s = begin();
    expect(s.consumer, "XREADGROUP GROUP g c COUNT 2 BLOCK 0 STREAMS s >", "");
    expect(s.reader, "XREADGROUP GROUP g d COUNT 1 BLOCK 0 STREAMS s >", "");
    expect(s.client, CONSUME, "");
    expect_announcements(&s, 2);
    s.node->holds_proposals = true;
    apply_only(&s, "XADD s 1 f v");
    apply_only(&s, "XADD s 2 f v");
    apply_foreign(&s, "XADD s 3 f v");
    expect_proposal(&s, "SERVES XREADGROUP GROUP g c COUNT 2 BLOCK 0 STREAMS s >; "
                        "XREADGROUP GROUP g d COUNT 1 BLOCK 0 STREAMS s >");
    apply_proposals(&s);
    expect_text(s.consumer, "*1\r\n" FROM("s", "2") ENTRY("1") ENTRY("2"));
    expect_text(s.reader, ONE("s", "3"));
    expect_text(s.client, "");
    apply_foreign(&s, "XGROUP SETID s g 2");
    expect_text(s.client, ONE("s", "3"));
    assert_int_equal(s.node->proposed, 2);
    world_destroy(s.world);
}

TEST(test_a_consumer_that_comes_too_late_waits_on)
{
    const struct scene s = begin();
    expect(s.consumer, CONSUME, "");
    expect_announcements(&s, 1);
    s.node->holds_proposals = true;
    apply_foreign(&s, "XADD s 1 f v");
    apply_foreign(&s, "XREADGROUP GROUP g elsewhere STREAMS s >");
    apply_proposals(&s);
    world_wait(s.world, SECOND);
    expect_text(s.consumer, "");
    assert_int_equal(s.node->proposed, 1);
    expect(s.client, "MULTI\r\nXADD s 2 f v\r\nEXEC", OK "+QUEUED\r\n*1\r\n" ID("2"));
    expect_text(s.consumer, ONE("s", "2"));
    assert_int_equal(s.node->proposed, 2);
    world_destroy(s.world);
}

TEST(test_a_consumer_is_told_that_its_stream_or_group_is_gone)
{
    static const char *const cases[][2] = {{"DEL s", KEY_GONE},           {"SET s text", KEY_GONE},
                                           {"RENAME s u", KEY_GONE},      {"MOVE s 1", KEY_GONE},
                                           {"FLUSHALL", KEY_GONE},        {"SWAPDB 0 1", KEY_GONE},
                                           {"PEXPIRE s 10", KEY_GONE},    {"XGROUP DESTROY s g", GROUP_GONE},
                                           {"RENAME plain s", GROUP_GONE}};
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const struct scene s = begin();
        apply_foreign(&s, "XADD plain 1 f v");
        apply_foreign(&s, "XGROUP CREATE t g 0 MKSTREAM");
        expect(s.consumer, "XREADGROUP GROUP g c BLOCK 0 STREAMS t s > >", "");
        expect(s.reader, "XREAD BLOCK 0 STREAMS s 7", "");
        apply_foreign(&s, cases[k][0]);
        s.node->clock_us += SECOND;
        world_wait(s.world, SECOND / 2);
        expect_text(s.consumer, cases[k][1]);
        expect_text(s.reader, "");
        world_destroy(s.world);
    }
}

TEST(test_a_missing_group_is_reported_only_when_the_read_is_confirmed)
{
    const struct scene s = begin();
    s.node->holds_reads = true;
    expect(s.consumer, "XREADGROUP GROUP h c BLOCK 1 STREAMS s >", "");
    expect(s.client, "XREADGROUP GROUP i c BLOCK 1 STREAMS s >", "");
    world_wait(s.world, SECOND / 2);
    apply_foreign(&s, "XGROUP CREATE s h 0");
    confirm_reads(&s);
    expect_text(s.consumer, NOTHING);
    expect_text(s.client,
                "-NOGROUP No such key 's' or consumer group 'i' in XREADGROUP with GROUP option\r\n");
    world_destroy(s.world);
}

TEST(test_what_was_delivered_to_a_client_that_has_gone_stays_pending)
{
    const struct scene s = begin();
    expect(s.consumer, CONSUME, "");
    expect_announcements(&s, 1);
    s.node->holds_proposals = true;
    apply_foreign(&s, "XADD s 1 f v");
    client_reset(s.consumer);
    apply_proposals(&s);
    expect(s.client, "XREADGROUP GROUP g c BLOCK 0 STREAMS s 0", ONE("s", "1"));
    assert_int_equal(s.node->proposed, 2);
    world_destroy(s.world);
}

TEST(test_an_entry_below_the_level_of_streams_serves_no_consumer)
{
    const struct scene s = begin();
    const struct fl__bytes tick = fl__payload_tick();
    struct fl__bytes args[16];
    char command[128], data[256];
    const uint32_t count = split(CONSUME, args);
    fl__payload_command_write(command, args, count);
    const struct fl__served_client waiter = {1, {command, fl__payload_command_size(args, count)}};
    const size_t size = fl__served_size(&waiter, 1);
    fl__served_write(data, 7, &waiter, 1);
    memcpy(data + size, tick.data, tick.size);
    apply_foreign(&s, "XADD s 1 f v");
    for (uint32_t level = FL__STREAMS_LEVEL - 1; level <= FL__STREAMS_LEVEL; level++) {
        s.node->old_level = level;
        node_apply_data(s.node, data, size + tick.size, NULL);
        s.node->old_level = 0;
        expect_part(s.client, "XPENDING s g", level < FL__STREAMS_LEVEL ? "*4\r\n:0\r\n" : "*4\r\n:1\r\n");
    }
    world_destroy(s.world);
}

TEST(test_a_blocked_consumer_is_announced_once_a_second_at_most)
{
    const struct scene s = begin();
    for (int k = 0; k < 15; k++) {
        expect(s.consumer, "XREADGROUP GROUP g c BLOCK 90 STREAMS s >", "");
        world_wait(s.world, SECOND / 10);
        expect_text(s.consumer, NOTHING);
        assert_int_equal(s.node->proposed, k < 10 ? 1 : 2);
    }
    expect_part(s.client, "XINFO CONSUMERS s g", "$8\r\ninactive\r\n:-1\r\n");
    world_destroy(s.world);
}

TEST(test_a_blocked_claim_takes_an_entry_when_it_has_become_idle)
{
    const struct scene s = begin();
    expect(s.consumer, "XREADGROUP GROUP g d BLOCK 0 CLAIM 3000 STREAMS s >", "");
    apply_only(&s, "XADD s 1 f v");
    apply_foreign(&s, "XREADGROUP GROUP g c STREAMS s >");
    const uint64_t proposed = s.node->proposed;
    world_wait(s.world, 29 * SECOND / 10);
    expect_text(s.consumer, "");
    assert_int_equal(s.node->proposed, proposed);
    s.node->clock_us += 3 * SECOND;
    world_wait(s.world, 3 * SECOND / 10);
    assert_non_null(strstr(client_take(s.consumer), "*4\r\n" ID("1")));
    expect_part(s.client, "XPENDING s g", "$1\r\nd\r\n");
    world_destroy(s.world);
}

TEST(test_a_blocked_claim_is_not_delayed_by_an_entry_that_was_applied_late)
{
    const struct scene s = begin();
    expect(s.consumer, "XREADGROUP GROUP g d BLOCK 0 CLAIM 3000 STREAMS s >", "");
    world_wait(s.world, 2 * SECOND); /* The log's clock stands still: the next entries are this old. */
    apply_only(&s, "XADD s 1 f v");
    apply_foreign(&s, "XREADGROUP GROUP g c STREAMS s >");
    s.node->clock_us += 3 * SECOND;
    world_wait(s.world, 12 * SECOND / 10);
    assert_non_null(strstr(client_take(s.consumer), "*4\r\n" ID("1")));
    world_destroy(s.world);
}

/* As after a time without a leader, in which the log's clock has not advanced. */
TEST(test_a_blocked_claim_corrects_an_estimate_of_the_logs_clock_that_is_ahead)
{
    const struct scene s = begin();
    expect(s.consumer, "XREADGROUP GROUP g d BLOCK 0 CLAIM 3000 STREAMS s >", "");
    world_wait(s.world, 10 * SECOND);
    const uint64_t proposed = s.node->proposed;
    apply_only(&s, "XADD s 1 f v");
    apply_foreign(&s, "XREADGROUP GROUP g c STREAMS s >");
    world_wait(s.world, 2 * SECOND);
    expect_text(s.consumer, "");
    assert_in_range(s.node->proposed - proposed, 1, 4);
    world_destroy(s.world);
}

/* --------------------------------------------------------------------------------------------------- both */

TEST(test_time_outs_and_unblock_end_the_waiting)
{
    const struct scene s = begin();
    char line[64];
    expect(s.reader, "XREAD BLOCK 300 STREAMS s $", "");
    expect(s.consumer, "XREADGROUP GROUP g c BLOCK 300 STREAMS s >", "");
    expect_part(s.client, "INFO clients", "blocked_clients:2\r\n");
    world_wait(s.world, 290000);
    assert_int_equal(s.reader->output_size + s.consumer->output_size, 0);
    world_wait(s.world, 20000);
    expect_text(s.reader, NOTHING);
    expect_text(s.consumer, NOTHING);
    for (int k = 0; k < 4; k++) {
        client_send(s.reader, "CLIENT ID\r\n");
        snprintf(line, sizeof line, "CLIENT UNBLOCK %llu %s", strtoull(client_take(s.reader) + 1, NULL, 10),
                 k % 2 ? "ERROR" : "TIMEOUT");
        client_send(s.reader, k < 2 ? "XREAD BLOCK 0 STREAMS s $\r\n" : CONSUME "\r\n");
        expect_part(s.client, line, ":1\r\n");
        expect_text(s.reader, k % 2 ? "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n" : NOTHING);
    }
    expect_announcements(&s, 1);
    world_destroy(s.world);
}

TEST(test_a_short_time_out_on_a_node_that_lags_hides_no_entry)
{
    const struct scene s = begin();
    s.node->holds_reads = s.node->holds_proposals = true;
    expect(s.reader, "XREAD BLOCK 1 STREAMS s 0", "");
    expect(s.consumer, "XREADGROUP GROUP g c BLOCK 1 STREAMS s >", "");
    expect(s.client, "XREADGROUP GROUP g d BLOCK 1 STREAMS s >", "");
    world_wait(s.world, SECOND / 2);
    apply_foreign(&s, "XADD s 1 f v");
    confirm_reads(&s);
    expect_text(s.reader, ONE("s", "1"));
    apply_proposals(&s);
    world_wait(s.world, SECOND / 2);
    expect_text(s.consumer, ONE("s", "1"));
    expect_text(s.client, NOTHING);
    world_destroy(s.world);
}

/* The group may have been created through another node. An XADD has taken the consumer, and both fail. */
TEST(test_a_node_without_a_quorum_does_not_judge_a_consumer_by_its_old_state)
{
    const struct scene s = begin();
    s.node->holds_reads = s.node->holds_proposals = true;
    expect(s.consumer, "XREADGROUP GROUP new c BLOCK 0 STREAMS s >", "");
    expect(s.client, "XADD s 1 f v", "");
    node_answer(s.node, ASK_READ, FL_EUNAVAILABLE);
    node_answer(s.node, ASK_PROPOSE, FL_EUNAVAILABLE);
    world_run(s.world);
    assert_non_null(strstr(client_take(s.consumer), "CLUSTERDOWN"));
    world_destroy(s.world);
}

TEST(test_nothing_waits_in_a_transaction_and_once_takes_no_block)
{
    const struct scene s = begin();
    expect(s.client, "MULTI\r\nXREAD BLOCK 0 STREAMS s $\r\n" CONSUME "\r\nEXEC",
           OK "+QUEUED\r\n+QUEUED\r\n*2\r\n" NOTHING NOTHING);
    expect_part(s.client, "ONCE a " CONSUME, "blocking command: leave out BLOCK");
    expect_part(s.client, "ONCE a XREAD BLOCK 0 STREAMS s 0", "blocking command: leave out BLOCK");
    apply_foreign(&s, "XADD s 1 f v");
    for (int k = 0; k < 2; k++)
        expect(s.client, "ONCE a XREADGROUP GROUP g block STREAMS s >", ONE("s", "1"));
    world_destroy(s.world);
}

TEST(test_rights_count_when_the_call_is_confirmed_and_when_it_is_served)
{
    for (int is_confirmed = 0; is_confirmed < 2; is_confirmed++) {
        const struct scene s = begin();
        expect(s.client, "ACL SETUSER ann on nopass ~s +@all", OK);
        expect(s.reader, "AUTH ann x", OK);
        expect(s.consumer, "AUTH ann x", OK);
        expect_part(s.reader, "XREADGROUP GROUP streams s BLOCK 0 STREAMS t >", "NOPERM");
        s.node->holds_reads = !is_confirmed;
        expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
        expect(s.consumer, CONSUME, "");
        apply_foreign(&s, "ACL SETUSER ann resetkeys");
        confirm_reads(&s);
        if (is_confirmed)
            apply_foreign(&s, "XADD s 1 f v");
        assert_non_null(strstr(client_take(s.reader), "-NOPERM"));
        assert_non_null(strstr(client_take(s.consumer), "-NOPERM"));
        expect_part(s.client, "XPENDING s g", "*4\r\n:0\r\n");
        world_destroy(s.world);
    }
}

TEST(test_a_drained_node_disconnects_them)
{
    const struct scene s = begin();
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
    expect(s.consumer, CONSUME, "");
    expect(s.client, "FAIRLEAD DRAIN", OK);
    let_lead(s.world, 2);
    world_wait(s.world, 200000);
    assert_true(s.reader->closed && s.consumer->closed);
    assert_int_equal(s.reader->output_size + s.consumer->output_size, 0);
    world_destroy(s.world);
}

TEST(test_readers_are_served_after_a_long_entry_and_after_each_other)
{
    const struct scene s = begin();
    struct fl__task *task = &s.world->server->task;
    struct fl_io_stream *second = client_connect(s.world);
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
    expect(second, "XREAD BLOCK 0 STREAMS s $", "");
    expect(s.consumer, CONSUME, "");
    task->pause_us = 10000;
    fl__task_set_interval(s.world->server, 1);
    client_send(s.client, "MULTI\r\nXADD s 1 f v\r\nXGROUP DESTROY s g\r\nEXEC\r\n");
    assert_true(task->is_paused);
    expect_text(s.reader, "");
    world_wait(s.world, 2 * SECOND);
    expect_text(s.reader, ONE("s", "1"));
    expect_text(second, ONE("s", "1"));
    expect_text(s.consumer, GROUP_GONE);
    world_destroy(s.world);
}

/* ---------------------------------------------------------------------------------------------- snapshots */

struct snapshot {
    char bytes[1 << 16];
    size_t size;
};

static void take_snapshot(const struct scene *s, struct snapshot *out)
{
    void *view = fl__snapshot_functions.take(s->world->server);
    int64_t size;
    out->size = 0;
    while ((size = fl__snapshot_functions.read(s->world->server, view, out->bytes + out->size,
                                               sizeof out->bytes - out->size)) != 0) {
        assert_true(size > 0 || size == FL_EBUSY);
        out->size += size > 0 ? (size_t)size : 0;
    }
    fl__snapshot_functions.release(s->world->server, view);
}

/* Rounds pass while the store is empty, and afterwards. */
static void load_snapshot(const struct scene *s, const struct snapshot *snapshot)
{
    assert_int_equal(fl__snapshot_functions.load(s->world->server, NULL, 0), FL_OK);
    world_wait(s->world, SECOND / 2);
    assert_int_equal(fl__snapshot_functions.load(s->world->server, snapshot->bytes, snapshot->size), FL_OK);
    assert_int_equal(fl__snapshot_functions.load(s->world->server, snapshot->bytes, 0), FL_OK);
    world_wait(s->world, SECOND / 2);
}

TEST(test_a_snapshot_brings_the_entries_after_the_resolved_id)
{
    static struct snapshot snapshot;
    const struct scene leader = begin(), s = begin();
    apply_foreign(&leader, "XADD s 1 f v");
    apply_foreign(&leader, "XADD s 2 f v");
    apply_foreign(&leader, "XGROUP SETID s g 1");
    take_snapshot(&leader, &snapshot);
    apply_foreign(&s, "XADD s 1 f v");
    apply_foreign(&s, "XGROUP SETID s g 1");
    expect(s.reader, "XREAD BLOCK 0 STREAMS s $", "");
    expect(s.consumer, CONSUME, "");
    load_snapshot(&s, &snapshot);
    expect_text(s.reader, ONE("s", "2"));
    expect_text(s.consumer, ONE("s", "2"));
    world_destroy(leader.world);
    world_destroy(s.world);
}

/* A node that repairs itself loads an older snapshot, and applies the entries after it again. */
TEST(test_an_older_state_neither_serves_nor_refuses_them)
{
    static struct snapshot snapshot;
    const struct scene s = begin();
    apply_foreign(&s, "XADD s 1 f v");
    take_snapshot(&s, &snapshot);
    apply_foreign(&s, "XDEL s 1");
    apply_foreign(&s, "XGROUP CREATE s h 0");
    expect(s.reader, "XREAD BLOCK 0 STREAMS s 0", "");
    expect(s.consumer, "XREADGROUP GROUP h c BLOCK 0 STREAMS s >", "");
    load_snapshot(&s, &snapshot);
    for (fl_index index = 3; index <= 4; index++) {
        const struct world_entry *old = &s.node->log[index - 1];
        const struct fl_entry entry = {.index = index,
                                       .time_us = s.node->clock_us,
                                       .data = old->data,
                                       .size = old->size,
                                       .level = s.node->status.level};
        s.node->machine.apply(s.node->machine.state, &entry, NULL);
        world_wait(s.world, SECOND / 2);
    }
    assert_int_equal(s.reader->output_size + s.consumer->output_size, 0);
    apply_foreign(&s, "XADD s 2 f v");
    expect_text(s.reader, ONE("s", "2"));
    expect_text(s.consumer, ONE("s", "2"));
    world_destroy(s.world);
}

/* ------------------------------------------------------------------------------------------- change feeds */

/* The feed f records the keys that begin with k, and has the group g. */
static struct scene begin_with_feed(void)
{
    const struct scene s = begin();
    apply_foreign(&s, "FEED CREATE f PREFIX k MAXSIZE 100");
    apply_foreign(&s, "XGROUP CREATE f g $");
    return s;
}

/* Takes what the client has received, which must contain this text. */
static void expect_received(struct fl_io_stream *client, const char *part)
{
    if (client->output_size == 0 || memmem(client->output, client->output_size, part, strlen(part)) == NULL)
        fail_msg("received %.*s, without %s", (int)client->output_size, client->output, part);
    client->output_size = 0;
}

static void block_on_feed(const struct scene *s)
{
    expect(s->reader, "XREAD BLOCK 0 STREAMS f $", "");
    expect(s->consumer, "XREADGROUP GROUP g c BLOCK 0 STREAMS f >", "");
}

TEST(test_readers_of_a_feed_get_its_records_at_once)
{
    const struct scene s = begin_with_feed();
    block_on_feed(&s);
    expect_announcements(&s, 1);
    assert_true(s.node->listens);
    apply_foreign(&s, "SET other 1");
    apply_foreign(&s, "XTRIM f MAXLEN 0");
    assert_int_equal(s.reader->output_size + s.consumer->output_size + s.node->proposed, 0);
    apply_foreign(&s, "SET key 1");
    expect_received(s.reader, "$3\r\nkey\r\n$2\r\nop\r\n$3\r\nset\r\n");
    expect_received(s.consumer, "$3\r\nkey\r\n$2\r\nop\r\n$3\r\nset\r\n");
    block_on_feed(&s);
    apply_foreign(&s, "XTRIM f MAXLEN 0"); /* Both have read what it removes. */
    assert_int_equal(s.reader->output_size + s.consumer->output_size, 0);
    expect(s.client, "DEL key", ":1\r\n");
    expect_received(s.reader, "$3\r\ndel\r\n");
    expect_received(s.consumer, "$3\r\ndel\r\n");
    world_destroy(s.world);
}

TEST(test_readers_of_a_feed_are_told_of_each_gap)
{
    static const char *const cases[][3] = {
        {"FLUSHALL", "was flushed", "was flushed"},
        {"MSET k1 1 k2 2 k3 3", "more than the feed can hold", "more than the feed can hold"},
        {"FEED DROP f", "is not a feed", KEY_GONE},
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const struct scene s = begin_with_feed();
        struct fl_io_stream *by_revision = client_connect(s.world);
        block_on_feed(&s);
        expect(s.client, "XREAD BLOCK 0 STREAMS s f $ 0", "");
        expect(by_revision, "XREAD BLOCK 0 STREAMS f 3", "");
        apply_foreign(&s, cases[k][0]);
        expect_received(s.reader, cases[k][1]);
        expect_received(s.client, cases[k][1]);
        expect_received(by_revision, cases[k][1]);
        expect_received(s.consumer, cases[k][2]);
        world_destroy(s.world);
    }
}

TEST(test_a_trim_past_a_blocked_consumer_of_a_feed_is_reported)
{
    const struct scene s = begin_with_feed();
    block_on_feed(&s);
    s.node->holds_proposals = true;
    apply_only(&s, "SET key 1");
    apply_foreign(&s, "XTRIM f MAXLEN 0");
    apply_proposals(&s);
    expect_received(s.reader, "$3\r\nset\r\n");
    expect_received(s.consumer, "-COMPACTED the group's position");
    world_destroy(s.world);
}

TEST(test_a_snapshot_that_has_trimmed_a_feed_ends_its_readers)
{
    static struct snapshot snapshot;
    const struct scene leader = begin_with_feed(), s = begin_with_feed();
    apply_foreign(&leader, "SET key 1");
    apply_foreign(&leader, "XTRIM f MAXLEN 0");
    take_snapshot(&leader, &snapshot);
    block_on_feed(&s);
    load_snapshot(&s, &snapshot);
    expect_received(s.reader, "XTRIM has removed records");
    expect_received(s.consumer, "XTRIM has removed records");
    world_destroy(leader.world);
    world_destroy(s.world);
}

TEST(test_a_record_invalidates_its_feed_and_aborts_a_watch)
{
    const struct scene s = begin_with_feed();
    expect(s.client, "WATCH f", OK);
    client_send(s.reader, "HELLO 3\r\nCLIENT TRACKING ON NOLOOP\r\nXLEN f\r\n");
    world_run(s.world);
    expect_received(s.reader, OK ":0\r\n");
    client_send(s.reader,
                "SET key 1\r\n"); /* The client has not written the feed, so NOLOOP hides nothing. */
    world_run(s.world);
    expect_received(s.reader, "invalidate\r\n*1\r\n$1\r\nf\r\n");
    expect(s.client, "MULTI\r\nSET a 1\r\nEXEC", OK "+QUEUED\r\n" NOTHING);
    world_destroy(s.world);
}

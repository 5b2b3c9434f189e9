/* task_test.c - what clients and the node see while a read or an entry is paused.
 *
 * Here a task pauses at each report of progress, and so between the commands of a transaction. A pause lasts
 * until the test lets a second pass. */
#include "keyspace/acl/acl.h"
#include "keyspace/store/call.h"
#include "keyspace/store/type.h"
#include "server/connection/client.h"
#include "server/connection/output.h"
#include "server/replica/task_pause.h"
#include "server/state/command_table.h"
#include "server/state/server.h"
#include "server/state/task.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define ONE "$1\r\n1\r\n"
#define TWO "$1\r\n2\r\n"
#define SECOND 1000000u
#define LONG_READ "MULTI\r\nGET a\r\nGET b\r\nEXEC\r\n"
#define LONG_WRITE "MULTI\r\nSET a 2\r\nSET b 2\r\nEXEC\r\n"

struct scene {
    struct world *world;
    struct fl_node *node;
    struct fl__task *task;
    struct fl_io_stream *slow, *other, *third;
};

static struct scene begin(void)
{
    struct scene scene = {.world = world_create()};
    scene.node = scene.world->node;
    scene.task = &scene.world->server->task;
    scene.slow = client_connect(scene.world);
    scene.other = client_connect(scene.world);
    scene.third = client_connect(scene.world);
    expect(scene.slow, "MSET a 1 b 1", OK);
    world_wait(scene.world, FL__ROUND_US);
    return scene;
}

static void pause_from_now(const struct scene *scene)
{
    scene->task->pause_us = SECOND;
    fl__task_set_interval(scene->world->server, 1);
}

/* Sends a transaction whose EXEC pauses. Later tasks do not pause, and this one only once. */
static void start(const struct scene *scene, const char *text)
{
    const char *exec = strstr(text, "EXEC\r\n");
    client_queue(scene->slow, text, (size_t)(exec - text));
    world_run(scene->world);
    client_take(scene->slow);
    pause_from_now(scene);
    client_send(scene->slow, exec);
    assert_true(scene->task->is_paused);
    fl__task_set_interval(scene->world->server, FL__PAUSE_INTERVAL);
}

static void finish(const struct scene *scene)
{
    for (int k = 0; k < 1000 && scene->task->blocks_reads; k++)
        world_wait(scene->world, SECOND);
    assert_false(scene->task->blocks_reads || scene->node->is_held);
}

TEST(test_ping_is_answered_during_an_entry_and_keys_wait)
{
    const struct scene s = begin();
    start(&s, LONG_WRITE);
    assert_true(s.node->is_held);
    expect(s.other, "PING", "+PONG\r\n");
    expect(s.other, "MGET a b", "");
    node_answer(s.node, ASK_READ, FL_OK); /* The entry was not committed yet when the read came. */
    expect(s.third, "INCR b", "");
    expect(s.slow, "PING", "");
    finish(&s);
    expect_text(s.slow, "*2\r\n" OK OK "+PONG\r\n");
    expect_text(s.other, "*2\r\n" TWO TWO);
    expect_text(s.third, ":3\r\n");
    world_destroy(s.world);
}

/* The node has to look at the source, to set room aside for it. */
TEST(test_a_copy_is_proposed_only_after_a_pause)
{
    const struct scene s = begin();
    start(&s, LONG_WRITE);
    expect(s.other, "COPY a c", "");
    expect(s.third, "MULTI\r\nCOPY a d\r\nEXEC", OK QUEUED);
    assert_null(node_find(s.node, ASK_PROPOSE));
    finish(&s);
    expect_text(s.other, ":1\r\n");
    expect_text(s.third, "*1\r\n:1\r\n");
    world_destroy(s.world);
}

TEST(test_a_new_connection_gets_ping_and_hello_during_an_entry)
{
    const struct scene s = begin();
    start(&s, LONG_WRITE);
    s.node->holds_logins = true;
    struct fl_io_stream *late = client_connect(s.world);
    client_send(late, "HELLO 3\r\nPING\r\n");
    world_wait(s.world, SECOND / 2);
    assert_true(s.task->is_paused);
    assert_non_null(strstr(client_take(late), "+PONG"));
    world_destroy(s.world);
}

TEST(test_an_entry_waits_for_a_read_and_goes_before_the_next_one)
{
    const struct scene s = begin();
    start(&s, LONG_READ "GET b\r\n");
    assert_false(s.node->is_held);
    expect(s.other, "GET b", "");
    expect(s.third, "SET b 2", "");
    assert_true(s.node->is_held && s.node->is_reading);
    finish(&s);
    assert_false(s.node->is_reading);
    expect_text(s.slow, "*2\r\n" ONE ONE TWO);
    expect_text(s.other, TWO);
    expect_text(s.third, OK);
    world_destroy(s.world);
}

TEST(test_a_client_with_many_long_reads_lets_others_in_between)
{
    const struct scene s = begin();
    pause_from_now(&s);
    client_send(s.slow, LONG_READ LONG_READ LONG_READ);
    expect(s.other, "CONFIG SET maxmemory 0", "");
    for (int k = 0; k < 100 && s.other->output_size == 0; k++)
        world_wait(s.world, SECOND);
    expect_text(s.other, OK);
    assert_true(s.task->is_paused);
    finish(&s);
    world_destroy(s.world);
}

/* The second reply fills the client's output, so GET waits, and is answered ahead of the last entry. */
TEST(test_a_client_that_is_cut_off_before_the_first_pause_lasts_until_the_task_ends)
{
    const struct scene s = begin();
    expect(s.other, "CONFIG SET client-output-max 1mb", OK);
    struct fl_io_stream *client = client_connect(s.world);
    s.task->pause_us = SECOND;
    s.node->automatic = false;
    client_send(
        client,
        "EVAL \"redis.call('setrange', 'k', 2000000, 'x')\" 0\r\nEVAL \"return string.rep('y', 300000)\" 0\r\nGET k\r\n"
        "EVAL \"for i = 1, 3e6 do end return redis.call('incr', 'a')\" 0\r\n");
    s.node->automatic = true;
    world_run(s.world);
    assert_true(s.task->is_paused && client->closed);
    assert_ptr_equal(s.world->server->clients.all.previous, &s.task->client->all);
    finish(&s);
    assert_null(s.task->client);
    expect(s.other, "GET a", TWO);
    world_destroy(s.world);
}

TEST(test_figures_show_no_half_entry)
{
    const struct scene s = begin();
    start(&s, "MULTI\r\nSET c 1\r\nSET d 1\r\nEXEC\r\n");
    expect_part(s.other, "INFO keyspace", "keys=2,");
    finish(&s);
    expect_part(s.other, "INFO keyspace", "keys=4,");
    expect(s.other, "DEL c", ":1\r\n");
    start(&s, LONG_READ);
    expect_part(s.other, "INFO keyspace", "keys=3,");
    world_destroy(s.world);
}

TEST(test_users_that_a_paused_entry_has_changed_are_not_seen)
{
    const struct scene s = begin();
    pause_from_now(&s);
    client_send(s.slow, "MULTI\r\nACL SETUSER default -ping\r\nACL SETUSER default +ping\r\nEXEC\r\n");
    while (s.world->server->users->changes == s.world->server->logins->users_seen)
        world_wait(s.world, SECOND);
    assert_true(s.task->is_paused);
    expect(s.other, "CLIENT ID", "");
    finish(&s);
    expect_text(s.other, ":2\r\n");
    world_destroy(s.world);
}

TEST(test_a_client_that_goes_away_is_closed_when_its_task_ends)
{
    for (int k = 0; k < 4; k++) {
        const struct scene s = begin();
        start(&s, k % 2 ? "MULTI\r\nSET a 2\r\nSET b 2\r\nPING\r\nEXEC\r\n" : LONG_READ);
        if (k < 2)
            client_reset(s.slow);
        else if (k == 2)
            expect(s.other, "CLIENT KILL ID 1", ":1\r\n");
        else
            fl__client_cut(s.task->client, NULL);
        assert_false(s.slow->closed);
        finish(&s);
        assert_true(s.slow->closed);
        expect_text(s.slow, "");
        expect(s.other, "GET b", k % 2 ? TWO : ONE);
        world_destroy(s.world);
    }
}

TEST(test_no_part_of_a_reply_is_sent_with_earlier_replies)
{
    const struct scene s = begin();
    pause_from_now(&s);
    client_send(s.slow, LONG_READ);
    client_take(s.slow);
    client_end(s.slow);
    expect_text(s.slow, "");
    finish(&s);
    assert_non_null(strstr(client_take(s.slow), "*2\r\n" ONE ONE));
    assert_true(s.slow->closed);
    world_destroy(s.world);
}

TEST(test_a_write_gets_its_reply_after_the_time_out_of_the_node)
{
    for (int is_behind_read = 0; is_behind_read < 2; is_behind_read++) {
        const struct scene s = begin();
        start(&s, is_behind_read ? LONG_READ : LONG_WRITE);
        if (is_behind_read)
            expect(s.other, "SET a 2", "");
        s.node->machine.answer(s.node->machine.state, s.task->request, FL_EUNKNOWN);
        finish(&s);
        expect_text(is_behind_read ? s.other : s.slow, is_behind_read ? OK : "*2\r\n" OK OK);
        world_destroy(s.world);
    }
}

/* A transaction of so many commands, which pauses for a second after each. */
static void start_seconds(const struct scene *scene, int count)
{
    client_send(scene->slow, "MULTI\r\n");
    for (int k = 0; k < count; k++)
        client_send(scene->slow, "INCR n\r\n");
    client_take(scene->slow);
    pause_from_now(scene);
    client_send(scene->slow, "EXEC\r\n");
}

TEST(test_time_limits_rest_while_an_entry_advances)
{
    const struct scene s = begin();
    start_seconds(&s, 12);
    s.node->holds_logins = true;
    struct fl_io_stream *late = client_connect(s.world);
    client_send(late, "GET a\r\n");
    world_wait(s.world, 8 * SECOND);
    assert_true(s.task->is_paused && s.node->hold_count >= 8);
    expect_text(late, "");
    expect_part(s.other, "FAIRLEAD STATUS", "\"ready\":true");
    finish(&s);
    expect_text(late, ONE);
    world_destroy(s.world);
}

/* The read runs within the task of the write behind it. */
TEST(test_a_read_ahead_of_a_write_may_pause_and_outlast_its_request)
{
    for (int k = 0; k < 2; k++) {
        const struct scene s = begin();
        s.node->holds_reads = true;
        start(&s, LONG_READ "SET a 2\r\nSET b 2\r\n");
        assert_true(s.node->is_held);
        if (k == 0)
            node_answer(s.node, ASK_READ, FL_EUNAVAILABLE);
        else
            node_answer(s.node, ASK_PROPOSE, FL_EUNKNOWN);
        finish(&s);
        const char *wanted = "*2\r\n" ONE ONE OK;
        assert_memory_equal(client_take(s.slow), wanted, strlen(wanted));
        world_destroy(s.world);
    }
}

TEST(test_writes_that_have_to_look_at_keys_wait)
{
    static const char *const cases[][2] = {
        {"GET a\r\nSET a 3\r\n", ONE OK},
        {"SET c 1\r\nSETRANGE c 1 x\r\n", OK ":2\r\n"},
        {"BLPOP a 0\r\n", "-" FL__ERROR_TYPE "\r\n"},
        {"MULTI\r\nCONFIG SET maxmemory 0\r\nEXEC\r\n", OK QUEUED "*1\r\n" OK},
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const struct scene s = begin();
        start(&s, LONG_READ);
        client_send(s.other, cases[k][0]);
        finish(&s);
        expect_text(s.other, cases[k][1]);
        world_destroy(s.world);
    }
    const struct scene s = begin();
    expect(s.other, "CONFIG SET maxmemory 1", OK);
    start(&s, LONG_READ);
    expect(s.other, "ONCE token SET a 2", "");
    finish(&s);
    assert_non_null(strstr(client_take(s.other), "-OOM"));
    world_destroy(s.world);
}

TEST(test_blocked_clients_time_out_during_a_pause_and_are_served_after_it)
{
    const struct scene s = begin();
    struct fl_io_stream *wrong = client_connect(s.world);
    expect(s.other, "BLPOP list 0", "");
    expect(s.third, "BLPOP list 0.2", "");
    s.node->holds_reads = true;
    expect(wrong, "BLPOP a 0", "");
    start(&s, "MULTI\r\nRPUSH list 1\r\nSET b 2\r\nEXEC\r\n");
    node_answer(s.node, ASK_READ, FL_OK);
    world_wait(s.world, SECOND / 2);
    expect_text(s.third, "*-1\r\n");
    expect_text(s.other, "");
    expect_text(wrong, "");
    finish(&s);
    expect_text(s.other, "*2\r\n$4\r\nlist\r\n" ONE);
    expect_text(wrong, "-" FL__ERROR_TYPE "\r\n");
    world_destroy(s.world);
}

TEST(test_the_hash_of_all_keys_pauses)
{
    const struct scene s = begin();
    char wanted[64];
    client_send(s.slow, "FAIRLEAD HASH\r\n");
    snprintf(wanted, sizeof wanted, "%.40s+PONG\r\n", client_take(s.slow));
    pause_from_now(&s);
    expect(s.slow, "FAIRLEAD HASH\r\nPING", "");
    expect(s.other, "PING\r\nDEL b", "+PONG\r\n");
    finish(&s);
    expect_text(s.slow, wanted);
    expect_text(s.other, ":1\r\n");
    world_destroy(s.world);
}

/* server->store is NULL during a pause, so a command that uses it and does not wait ends this test. */
TEST(test_each_command_either_waits_or_does_without_the_store)
{
    for (uint32_t k = 0; k < 2 * fl__commands.count; k++) {
        const struct fl__command *command = &fl__commands.rows[k / 2];
        const struct scene s = begin();
        char line[256];
        size_t size = (size_t)snprintf(line, sizeof line, "%s", command->name);
        char *bar = strchr(line, '|');
        if (bar != NULL)
            *bar = ' ';
        for (int count = bar != NULL ? 2 : 1; count < abs(command->arity); count++)
            size += (size_t)snprintf(line + size, sizeof line - size, k % 2 ? " *" : " 1");
        snprintf(line + size, sizeof line - size,
                 k % 2 && bar == NULL && command->arity == -1 ? " all\r\n" : "\r\n");
        s.node->refuse_change = FL_EBUSY;
        start(&s, LONG_READ);
        if (command->local != fl__local_config_rewrite) /* It needs files. */
            client_send(s.other, line);
        world_wait(s.world, FL__ROUND_US);
        client_reset(s.other);
        world_destroy(s.world);
    }
}

/* ---------------------------------------------------------------------------------------------- snapshots */

static size_t read_picture(const struct scene *scene, void *picture, char *out, size_t capacity)
{
    size_t size = 0;
    for (int64_t more = 1; more > 0; size += (size_t)more) {
        more = scene->node->snapshots.read(scene->world->server, picture, out + size, capacity - size);
        assert_true(more >= 0);
    }
    scene->node->snapshots.release(scene->world->server, picture);
    return size;
}

TEST(test_a_picture_that_is_taken_during_a_read_lacks_the_next_entry)
{
    const struct scene s = begin();
    const struct fl_snapshots *snapshots = &s.node->snapshots;
    struct fl_server *server = s.world->server;
    char before[4096], during[4096];
    const size_t size = read_picture(&s, snapshots->take(server), before, sizeof before);
    void *given_up = snapshots->take(server);
    start(&s, LONG_READ);
    snapshots->release(server, given_up);
    void *picture = snapshots->take(server);
    assert_int_equal(snapshots->read(server, picture, during, sizeof during), FL_EBUSY);
    assert_false(snapshots->is_urgent(server, picture));
    expect(s.other, "SET a 2", "");
    finish(&s);
    expect_text(s.other, OK);
    assert_int_equal(read_picture(&s, picture, during, sizeof during), size);
    assert_memory_equal(before, during, size);
    world_destroy(s.world);
}

TEST(test_a_picture_is_written_beside_a_read_but_not_beside_an_entry)
{
    const struct scene s = begin();
    const struct fl_snapshots *snapshots = &s.node->snapshots;
    char bytes[8];
    void *picture = snapshots->take(s.world->server);
    start(&s, LONG_READ);
    assert_int_equal(snapshots->read(s.world->server, picture, bytes, sizeof bytes), sizeof bytes);
    finish(&s);
    client_take(s.slow);
    start(&s, LONG_WRITE);
    assert_int_equal(snapshots->read(s.world->server, picture, bytes, sizeof bytes), FL_EBUSY);
    finish(&s);
    world_destroy(s.world);
}

TEST(test_a_read_ends_before_a_snapshot_is_loaded)
{
    const struct scene s = begin();
    start(&s, LONG_READ);
    assert_int_equal(s.node->snapshots.load(s.world->server, NULL, 0), FL_OK);
    finish(&s);
    expect_text(s.slow, "*2\r\n" ONE ONE);
    world_destroy(s.world);
}

/* ----------------------------------------------------------------------------------------------- stopping */

TEST(test_a_stop_waits_for_a_long_entry_and_for_the_write_behind_it)
{
    for (int seconds = 6; seconds <= 30; seconds += 24) {
        const struct scene s = begin();
        start_seconds(&s, seconds);
        expect(s.other, "SET a 2", "");
        fl_server_close(s.world->server, world_on_closed, s.world);
        for (int k = 0; k < 20 && !s.world->server_closed; k++)
            world_wait(s.world, SECOND);
        assert_true(s.world->server_closed);
        assert_non_null(strstr(client_take(s.slow), seconds == 6 ? ":6\r\n" : ":30\r\n"));
        assert_non_null(strstr(client_take(s.other), seconds == 6 ? OK : "FL3004"));
        world_free(s.world);
    }
}

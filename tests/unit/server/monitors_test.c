/* monitors_test.c - MONITOR: other nodes' writes, secrets, rights and limits.
 * tests/process/redis_tracking.mjs compares the lines with those of Redis. */
#include "keyspace/entry/payload.h"
#include "keyspace/store/state.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define HERE "[0 127.0.0.1:50001] "

struct scene {
    struct world *world;
    struct fl_io_stream *monitor, *client;
};

static struct scene begin(void)
{
    struct scene scene = {.world = world_create()};
    world_wait(scene.world, 200000);
    scene.monitor = client_connect(scene.world);
    scene.client = client_connect(scene.world);
    expect(scene.monitor, "MONITOR", OK);
    return scene;
}

/* The monitor's new lines, each without its time and with \n at its end. */
static const char *take_lines(struct fl_io_stream *monitor)
{
    static char lines[4096];
    size_t size = 0;
    lines[0] = '\0';
    for (const char *line = client_take(monitor); *line != '\0'; line = strchr(line, '\n') + 1) {
        assert_true(line[0] == '+' && line[11] == '.' && line[18] == ' ');
        size += (size_t)snprintf(lines + size, sizeof lines - size, "%.*s\n", (int)strcspn(line + 19, "\r"),
                                 line + 19);
    }
    return lines;
}

static void expect_lines(const struct scene *scene, const char *commands, const char *lines)
{
    client_send(scene->client, commands);
    assert_string_equal(take_lines(scene->monitor), lines);
}

TEST(test_writes_of_other_nodes_are_shown_once_as_they_are_applied)
{
    const struct scene s = begin();
    struct fl_node *node = s.world->node;
    assert_true(node->listens);
    expect_lines(&s, "SET a 1\r\n", HERE "\"SET\" \"a\" \"1\"\n");
    client_send(s.client, "ACL SETUSER u >secret\r\nWATCH a\r\nMULTI\r\nSELECT 2\r\nPING\r\n"
                          "EVAL \"redis.call('del', 'b')\" 0\r\nEXEC\r\n");
    (void)client_take(s.monitor);
    for (size_t k = 0, count = node->log_count; k < count; k++)
        node_apply_data(node, node->log[k].data, node->log[k].size, NULL);
    node_apply_data(node, "\x01\x01\xff", 3, NULL);
    world_run(s.world);
    assert_string_equal(take_lines(s.monitor), "[0 cluster:0] \"SET\" \"a\" \"1\"\n"
                                               "[0 cluster:0] \"multi\"\n"
                                               "[2 cluster:0] \"SELECT\" \"2\"\n"
                                               "[2 cluster:0] \"EVAL\" \"redis.call('del', 'b')\" \"0\"\n"
                                               "[0 cluster:0] \"exec\"\n");
    world_destroy(s.world);
}

TEST(test_a_script_is_shown_before_its_calls_and_each_call_once)
{
    const struct scene s = begin();
    expect(s.client, "CONFIG SET reads stale", OK); /* The script then runs while its call starts. */
    expect_lines(&s, "EVAL_RO \"redis.call('get', 'a')\" 0\r\n",
                 HERE "\"EVAL_RO\" \"redis.call('get', 'a')\" \"0\"\n[0 lua] \"get\" \"a\"\n");
    expect_lines(&s, "MULTI\r\nPING\r\nEVAL \"redis.call('del', 'a')\" 0\r\nEXEC\r\n",
                 HERE "\"MULTI\"\n" HERE "\"PING\"\n" HERE "\"EVAL\" \"redis.call('del', 'a')\" \"0\"\n" HERE
                      "\"EXEC\"\n[0 lua] \"del\" \"a\"\n");
    expect_lines(&s, "SET a 1\r\nECHO waits\r\n", HERE "\"SET\" \"a\" \"1\"\n" HERE "\"ECHO\" \"waits\"\n");
    world_destroy(s.world);
}

TEST(test_a_monitor_costs_a_script_no_work)
{
    const struct scene s = begin();
    uint64_t work[2];
    for (int k = -1; k < 2; k++) { /* The first run compiles the script. */
        expect(s.client, "EVAL \"for i = 1, 50 do redis.call('exists', i) end\" 0", "$-1\r\n");
        work[k > 0] = s.world->server->store->work.written;
        if (k == 0)
            expect_part(s.monitor, "RESET", "[0 lua] \"exists\" \"50\"\r\n+RESET\r\n");
    }
    expect_text(s.monitor, "");
    assert_true(work[0] > 0 && work[0] == work[1]);
    world_destroy(s.world);
}

TEST(test_no_line_shows_a_password)
{
    const struct scene s = begin();
    client_send(
        s.client,
        "AUTH secret\r\nAUTH u secret\r\nHELLO 2 AUTH u secret\r\nHELLO 2 secret\r\n"
        "HELLO 2 SETNAME n AUTH u secret\r\nATH secret\r\nONCE t AUTH secret\r\n"
        "ACL SETUSER u >secret\r\nONCE t ACL SETUSER u >secret\r\nCONFIG SET masterauth secret\r\n"
        "MULTI\r\nAUTH u secret\r\nACL SETUSER u >secret\r\nCONFIG SET requirepass secret\r\nEXEC\r\n");
    const char *lines = take_lines(s.monitor);
    assert_non_null(strstr(lines, "\"HELLO\" \"2\" \"AUTH\" \"(redacted)\" \"(redacted)\"\n"));
    assert_non_null(strstr(lines, "\"EXEC\""));
    assert_null(strstr(lines, "secret"));
    world_destroy(s.world);
}

TEST(test_an_argument_cannot_end_its_line)
{
    const struct scene s = begin();
    expect_lines(&s, "ECHO \"\\\" \\r\\n+1\\x1b[2J\\x00\\xc3\\\\\"\r\n",
                 HERE "\"ECHO\" \"\\\" \\r\\n+1\\x1b[2J\\x00\\xc3\\\\\"\n");
    world_destroy(s.world);
}

TEST(test_a_monitor_needs_its_right_for_as_long_as_it_stays)
{
    const struct scene s = begin();
    struct fl_io_stream *limited = client_connect(s.world);
    expect(s.client, "ACL SETUSER u on >p ~* +@all -@admin", OK);
    expect(limited, "AUTH u p", OK);
    expect_part(limited, "MONITOR", "-NOPERM");
    expect_part(s.monitor, "AUTH u p", OK);
    expect_lines(&s, "PING\r\n", "");
    expect_part(s.client, "ACL SETUSER u +monitor", OK);
    expect(limited, "MONITOR", OK);
    expect(s.client, "ACL SETUSER u -monitor", OK);
    assert_true(limited->was_shutdown);
    world_destroy(s.world);
}

TEST(test_large_values_are_cut_and_a_monitor_that_does_not_read_is_disconnected)
{
    const struct scene s = begin();
    int count = 0;
    expect(s.client, "CONFIG SET timeout 1", OK);
    s.monitor->holds_sends = true;
    for (; !s.monitor->closed && count < 100; count++) {
        expect(
            s.client,
            "EVAL \"return redis.call('exists', 1, 2) + redis.call('ping', string.rep('v', 2^21)):len()\" 0",
            ":2097152\r\n");
        world_wait(s.world, 100000);
    }
    assert_in_range(count, 31, 33);
    world_destroy(s.world);
}

/* sort_test.c - SORT and GEORADIUS in a server: which calls are reads, and the keys that BY and GET read, for
 * ACL rules, expiry and client-side caching. The node is the test's own: see support/server_world.h. */
#include "support/server_world.h"

#define DENIED(option) "-ERR " option " option of SORT denied due to insufficient ACL permissions.\r\n"
#define ONE "*1\r\n$1\r\n1\r\n"

struct scene {
    struct world *world;
    struct fl_io_stream *client, *other;
};

static int begin(void **state)
{
    static struct scene scene;
    scene.world = world_create();
    scene.client = client_connect(scene.world);
    scene.other = client_connect(scene.world);
    expect(scene.other, "RPUSH l 1", ":1\r\n");
    *state = &scene;
    return 0;
}

static int end(void **state)
{
    world_destroy(((struct scene *)*state)->world);
    return 0;
}

static void test_a_call_without_store_writes_nothing_to_the_log(void **state)
{
    const struct scene *scene = *state;
    const struct fl_node *node = scene->world->node;
    expect(scene->client, "GEOADD g 0 0 1", ":1\r\n");
    const uint64_t proposed = node->proposed;
    expect(scene->client, "SORT l BY store GET #", ONE);
    expect(scene->client, "GEORADIUS g 0 0 1 km", ONE);
    expect(scene->client, "GEORADIUSBYMEMBER g 1 1 km", ONE);
    expect(scene->client, "SORT l STORE", "-ERR syntax error\r\n");
    assert_int_equal(node->proposed, proposed);
    expect_part(scene->client, "INFO commandstats", "cmdstat_sort:calls=2,");
    expect(scene->client, "SORT l STORE d", ":1\r\n");
    expect(scene->client, "GEORADIUS g 0 0 1 km STOREDIST d", ":1\r\n");
    expect(scene->client, "ONCE token SORT l", ONE);
    assert_int_equal(node->proposed, proposed + 3);
}

static void test_patterns_need_the_right_to_read_all_keys(void **state)
{
    const struct scene *scene = *state;
    struct fl_io_stream *ann = scene->client;
    expect(scene->other, "ACL SETUSER ann on nopass ~l ~d ~w:* %W~* +sort +eval +multi +exec (~* +sort_ro)",
           "+OK\r\n");
    expect(ann, "AUTH ann x", "+OK\r\n");
    expect(ann, "SORT l BY nosort", ONE);
    expect(ann, "SORT l BY w:*", DENIED("BY"));
    expect(ann, "SORT l GET w:* STORE d", DENIED("GET"));
    expect(ann, "MULTI\r\nSORT l GET w:*\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n" DENIED("GET"));
    expect(ann, "EVAL \"return redis.pcall('sort','l','get','w:*')\" 0", DENIED("GET"));
    expect(ann, "SORT_RO l BY w:*", ONE);
    expect(scene->other, "ACL SETUSER ann clearselectors resetkeys ~d %R~*", "+OK\r\n");
    expect(ann, "SORT l BY w:*", ONE);
    expect(ann, "SORT l GET w:* STORE d", ":1\r\n");
}

static void test_once_does_not_repeat_the_values_of_patterns_to_another_user(void **state)
{
    const struct scene *scene = *state;
    struct fl_io_stream *ann = scene->client, *bob = scene->other;
    expect(ann, "SET w:1 1\r\nACL SETUSER ann on nopass %R~* +@all\r\nACL SETUSER bob on nopass ~l +@all",
           "+OK\r\n+OK\r\n+OK\r\n");
    expect(ann, "AUTH ann x", "+OK\r\n");
    expect(bob, "AUTH bob x", "+OK\r\n");
    expect(ann, "ONCE a SORT l GET w:*", ONE);
    expect_part(bob, "ONCE a SORT l GET w:*", "-DONE ");
    expect(ann, "ONCE a SORT l GET w:*", ONE);
    expect(ann, "ONCE b SORT_RO l BY w:*", ONE);
    expect_part(bob, "ONCE b SORT_RO l BY w:*", "-DONE ");
    expect(ann, "MULTI\r\nSORT l GET w:*\r\nONCE c EXEC", "+OK\r\n+QUEUED\r\n*1\r\n" ONE);
    expect_part(bob, "MULTI\r\nSORT l GET w:*\r\nONCE c EXEC", "-DONE ");
    expect(ann, "ONCE d SORT l", ONE);
    expect(bob, "ONCE d SORT l", ONE);
}

static void test_a_pattern_does_not_find_a_key_that_has_expired_by_the_leaders_clock(void **state)
{
    const struct scene *scene = *state;
    for (int k = 0; k < 2; k++) {
        expect(scene->other, "SET w:1 x PX 50", "+OK\r\n");
        scene->world->node->clock_us += 60000;
        scene->world->node->holds_proposals = true;
        client_send(scene->client, k == 0 ? "SORT l GET w:*\r\n" : "SORT_RO l GET w:*\r\n");
        expect_text(scene->client, "");
        scene->world->node->holds_proposals = false;
        world_run(scene->world);
        expect_text(scene->client, "*1\r\n$-1\r\n");
    }
}

static void test_the_keys_of_patterns_are_tracked(void **state)
{
    const struct scene *scene = *state;
    expect_part(scene->client, "HELLO 3", "proto");
    expect(scene->client, "CLIENT TRACKING ON", "+OK\r\n");
    expect(scene->client, "SORT l BY w:*", ONE);
    expect(scene->other, "SET w:1 5", "+OK\r\n");
    expect_text(scene->client, ">2\r\n$10\r\ninvalidate\r\n*1\r\n$3\r\nw:1\r\n");
    expect(scene->other, "HSET h:1 f 1", ":1\r\n");
    expect(scene->client, "SORT_RO l GET h:*->f", ONE);
    expect(scene->other, "DEL h:1", ":1\r\n");
    expect_text(scene->client, ">2\r\n$10\r\ninvalidate\r\n*1\r\n$3\r\nh:1\r\n");
}

static void test_a_stored_result_wakes_blocked_clients(void **state)
{
    const struct scene *scene = *state;
    expect(scene->client, "BLPOP d 0", "");
    expect(scene->other, "SORT l STORE d", ":1\r\n");
    expect_text(scene->client, "*2\r\n$1\r\nd\r\n$1\r\n1\r\n");
    expect(scene->client, "BZPOPMIN d 0", "");
    expect(scene->other, "GEOADD d -180 -85.05112878 a", ":1\r\n");
    expect_text(scene->client, "*3\r\n$1\r\nd\r\n$1\r\na\r\n$1\r\n0\r\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_call_without_store_writes_nothing_to_the_log, begin, end),
        cmocka_unit_test_setup_teardown(test_patterns_need_the_right_to_read_all_keys, begin, end),
        cmocka_unit_test_setup_teardown(test_once_does_not_repeat_the_values_of_patterns_to_another_user,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            test_a_pattern_does_not_find_a_key_that_has_expired_by_the_leaders_clock, begin, end),
        cmocka_unit_test_setup_teardown(test_the_keys_of_patterns_are_tracked, begin, end),
        cmocka_unit_test_setup_teardown(test_a_stored_result_wakes_blocked_clients, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

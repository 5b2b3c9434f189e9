/* script_stats_test.c - what a node tells about the calls of scripts: ACL LOG, commandstats and errorstats.
 * The numbers are those that Redis 7.0 gives. */
#include "support/server_world.h"

#define OK "+OK\r\n"
#define COUNTS(name, calls, rejected, failed)                                                                \
    "cmdstat_" name ":calls=" #calls ",usec=0,usec_per_call=0.00,rejected_calls=" #rejected                  \
    ",failed_calls=" #failed "\r\n"

struct scene {
    struct world *world;
    struct fl_io_stream *admin, *ann;
};

static int begin(void **state)
{
    static struct scene scene;
    scene.world = world_create();
    world_wait(scene.world, 200000);
    scene.admin = client_connect(scene.world);
    scene.ann = client_connect(scene.world);
    expect(scene.admin, "ACL SETUSER ann on >pw ~a* +@all -del", OK);
    expect(scene.ann, "AUTH ann pw", OK);
    *state = &scene;
    return 0;
}

static int end(void **state)
{
    world_destroy(((struct scene *)*state)->world);
    return 0;
}

static void expect_logged(struct scene *scene, int count, const char *reason, const char *object)
{
    char entry[256];
    (void)snprintf(
        entry, sizeof entry,
        "count\r\n:%d\r\n$6\r\nreason\r\n$%zu\r\n%s\r\n$7\r\ncontext\r\n$3\r\nlua\r\n$6\r\nobject\r\n$%zu\r\n%s\r\n"
        "$8\r\nusername\r\n$3\r\nann\r\n",
        count, strlen(reason), reason, strlen(object), object);
    expect_part(scene->admin, "ACL LOG 1", entry);
}

static void test_denied_calls_of_scripts_are_in_the_acl_log(void **state)
{
    struct scene *scene = *state;
    expect(scene->ann, "EVAL \"return redis.acl_check_cmd('del', 'a')\" 0", "$-1\r\n");
    expect(scene->admin, "ACL LOG", "*0\r\n");
    expect_part(scene->ann, "GET b", "NOPERM"); /* Another context, so it is counted apart. */
    expect(scene->ann, "EVAL \"redis.pcall('get', 'b') redis.pcall('get', 'b')\" 0", "$-1\r\n");
    expect_logged(scene, 2, "key", "b");
    expect_part(scene->ann, "EVAL_RO \"redis.call('del', 'a')\" 0", "can't run this command");
    expect_logged(scene, 1, "command", "del");
    client_send(scene->ann, "CLIENT REPLY OFF\r\nEVAL \"redis.call('publish', 'c', 'x')\" 0\r\n");
    expect_logged(scene, 1, "channel", "c");
}

static void test_calls_of_scripts_are_counted(void **state)
{
    struct scene *scene = *state;
    expect(
        scene->ann,
        "EVAL \"redis.call('set', 'a', 1) redis.call('get', 'a') redis.pcall('get') redis.pcall('get', 'b') "
        "redis.pcall('lpush', 'a', 1) redis.pcall('nothing') redis.call('ping')\" 0",
        "$-1\r\n");
    expect_part(scene->admin, "INFO commandstats", COUNTS("set", 1, 0, 0));
    expect_part(scene->admin, "INFO commandstats", COUNTS("get", 1, 2, 0));
    expect_part(scene->admin, "INFO commandstats", COUNTS("lpush", 1, 0, 1));
    expect_part(scene->admin, "INFO commandstats", COUNTS("ping", 1, 0, 0));
    expect_part(scene->admin, "INFO errorstats", "errorstat_ERR:count=3\r\nerrorstat_WRONGTYPE:count=1\r\n");
}

static void test_an_error_that_a_script_passes_on_counts_once(void **state)
{
    struct scene *scene = *state;
    expect(scene->ann, "SET a 1", OK);
    expect_part(scene->ann, "EVAL \"redis.call('lpush', 'a', 1)\" 0", "WRONGTYPE");
    expect_part(scene->ann, "MULTI\r\nEVAL \"redis.call('lpush', 'a', 1)\" 0\r\nEXEC", "WRONGTYPE");
    expect_part(scene->admin, "INFO commandstats", COUNTS("eval", 2, 0, 2));
    expect_part(scene->admin, "INFO errorstats", "errorstat_WRONGTYPE:count=2\r\n");
    expect_part(scene->ann, "EVAL \"redis.pcall('lpush', 'a', 1) return {err = 'OWN error'}\" 0", "OWN");
    expect_part(scene->ann, "LPUSH a 1", "WRONGTYPE");
    expect_part(scene->admin, "INFO errorstats", "errorstat_WRONGTYPE:count=4\r\nerrorstat_OWN:count=1\r\n");
}

/* Such a transaction is tried before it runs. */
static void test_a_script_beside_a_local_command_counts_once(void **state)
{
    struct scene *scene = *state;
    expect_part(scene->ann,
                "MULTI\r\nPING\r\nEVAL \"redis.call('incr', 'a') redis.pcall('del', 'a')\" 0\r\nEXEC",
                "PONG");
    expect_part(scene->admin, "INFO commandstats", COUNTS("incr", 1, 0, 0));
    expect_logged(scene, 1, "command", "del");
}

static void test_the_script_of_another_node_is_not_counted_here(void **state)
{
    struct scene *scene = *state;
    struct fl_node *node = scene->world->node;
    expect(scene->ann, "EVAL \"redis.call('incr', 'a') redis.pcall('del', 'a')\" 0", "$-1\r\n");
    const struct world_entry entry = node->log[node->log_count - 1];
    node_apply_data(node, entry.data, entry.size, NULL);
    expect(scene->admin, "GET a", "$1\r\n2\r\n");
    expect_part(scene->admin, "INFO commandstats", COUNTS("incr", 1, 0, 0));
    expect_logged(scene, 1, "command", "del");
}

static void test_a_rule_may_name_a_command_that_only_redis_has(void **state)
{
    const struct scene *scene = *state;
    expect(scene->admin, "ACL SETUSER bob +@all -DEBUG", OK);
    expect_part(scene->admin, "ACL LIST", "+@all -debug\r\n");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(test_denied_calls_of_scripts_are_in_the_acl_log),
        TEST(test_calls_of_scripts_are_counted),
        TEST(test_an_error_that_a_script_passes_on_counts_once),
        TEST(test_a_script_beside_a_local_command_counts_once),
        TEST(test_the_script_of_another_node_is_not_counted_here),
        TEST(test_a_rule_may_name_a_command_that_only_redis_has),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* values_status_test.c - what a node's status says about the members' password files and eviction options. */
#include "base/json.h"
#include "keyspace/entry/levels.h"
#include "server/monitor/status.h"
#include "support/server_world.h"
#include "support/test.h"

static struct world *create(const char *password)
{
    struct fl_server_options options;
    world_options(&options);
    options.password = password;
    options.password_overlap_us = 60000000;
    struct world *world = world_create_with(&options);
    world->node->status.level = FL__AGREEMENT_LEVEL;
    return world;
}

/* Another member now runs with this password in its file, or without a file. */
static void set_file(struct world *world, unsigned peer, const char *password)
{
    struct world *other = create(password);
    world->node->values[peer] = other->node->values[0];
    world_destroy(other);
    world_wait(world, 200000);
}

static struct world *begin(void)
{
    struct world *world = create("old");
    set_file(world, 1, "old");
    set_file(world, 2, "old");
    return world;
}

static struct fl__overview overview;

/* The word and the group of each member's file, and then the numbers of spare added and leaving passwords. */
static void assert_status(struct world *world, const char *expected)
{
    char found[128];
    const cJSON *member;
    int size = 0;
    fl__overview_take(world->server, &overview);
    char *text = fl__overview_json(&overview);
    cJSON *json = fl__json_parse(text);
    cJSON_ArrayForEach(member, fl__json_item(json, "members"))
    {
        size += snprintf(found + size, sizeof found - (size_t)size, "%s/%u ",
                         fl__json_string(member, "password_file"),
                         (unsigned)fl__json_integer(member, "password_group"));
    }
    snprintf(found + size, sizeof found - (size_t)size, "%u %u",
             (unsigned)fl__json_integer(json, "spare_added_passwords"),
             (unsigned)fl__json_integer(json, "spare_leaving_passwords"));
    assert_string_equal(found, expected);
    cJSON_Delete(json);
    free(text);
}

TEST(test_each_file_is_compared_with_the_log)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "AUTH old", "+OK\r\n");
    assert_status(world, "agreed/1 agreed/1 agreed/1 0 0");
    set_file(world, 2, "new");
    assert_status(world, "agreed/1 agreed/1 invalid/3 0 0");
    expect(admin, "ACL SETUSER default >new", "+OK\r\n");
    assert_status(world, "agreed/1 agreed/1 added/3 0 0");
    set_file(world, 2, NULL);
    assert_status(world, "agreed/1 agreed/1 none/0 1 0");
    expect(admin, "ACL SETUSER default <new", "+OK\r\n");
    set_file(world, 2, "new");
    assert_status(world, "agreed/1 agreed/1 revoked/3 0 0");
    world->node->status.peers[2].up = false;
    assert_status(world, "agreed/1 agreed/1 /0 0 0");
    world_destroy(world);
}

TEST(test_a_leaving_password_is_spare_if_only_a_witness_has_it)
{
    struct world *world = begin();
    assert_int_equal(fl_server_change_password(world->server, "new", false), FL_OK);
    set_file(world, 1, "new");
    assert_status(world, "agreed/1 agreed/1 leaving/3 0 0");
    world->node->status.peers[2].member.is_witness = true;
    assert_status(world, "agreed/1 agreed/1 leaving/3 0 1");
    world_destroy(world);
}

/* The status needs no login, so a reader must not be able to test a guess with it. */
TEST(test_the_status_does_not_depend_on_the_text_of_a_password)
{
    char *texts[2];
    for (int k = 0; k < 2; k++) {
        const char *password = k == 0 ? "one" : "another";
        struct world *world = create(password);
        set_file(world, 1, password);
        set_file(world, 2, k == 0 ? "stray" : "wrong");
        fl__overview_take(world->server, &overview);
        texts[k] = fl__overview_json(&overview);
        world_destroy(world);
    }
    assert_string_equal(texts[0], texts[1]);
    free(texts[0]);
    free(texts[1]);
}

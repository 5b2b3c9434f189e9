/* password_file_test.c - passwords beside that of the password file, and changes of that file. */
#include "keyspace/acl/acl.h"
#include "keyspace/entry/levels.h"
#include "server/connection/file_login.h"
#include "server/state/own_password.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define SECOND_US 1000000u
#define OVERLAP_S 60

static struct world *begin_at(const char *password, uint32_t level, bool is_ready)
{
    struct fl_server_options options;
    world_options(&options);
    options.password = password;
    options.password_overlap_us = password != NULL ? OVERLAP_S * SECOND_US : 0;
    options.node.pass = 77;
    struct world *world = world_create_with(&options);
    world->node->status.level = level;
    world->node->status.ready = is_ready;
    world_wait(world, 200000);
    return world;
}

static struct world *begin(const char *password)
{
    return begin_at(password, FL__FILE_RULES_LEVEL, true);
}

static bool accepts(struct world *world, const char *password)
{
    char line[64];
    struct fl_io_stream *client = client_connect(world);
    snprintf(line, sizeof line, "AUTH default %s\r\n", password);
    client_send(client, line);
    if (client->output_size == 0)
        world_wait(world, 700000);
    const char *reply = client_take(client);
    if (strcmp(reply, OK) != 0)
        assert_non_null(strstr(reply, "-WRONGPASS"));
    return reply[0] == '+';
}

static struct fl_io_stream *log_in_as_old(struct world *world)
{
    struct fl_io_stream *client = client_connect(world);
    expect(client, "AUTH old", OK);
    return client;
}

static void change(struct world *world, const char *password)
{
    assert_int_equal(fl_server_change_password(world->server, password, false), FL_OK);
    world_run(world);
}

/* The oldest proposal of one node is applied on both. */
static void replicate(struct world *from, struct world *to)
{
    const struct fl_request *request = node_find(from->node, ASK_PROPOSE);
    assert_non_null(request);
    node_apply_data(to->node, request->data, request->size, NULL);
    node_apply(from->node);
    world_run(to);
    world_run(from);
}

static void recall(struct world *world, const char *password, int64_t ago_s)
{
    char hash[FL_PASSWORD_HASH_SIZE];
    fl_server_hash_password(password, hash);
    fl_server_recall_password(world->server, hash, fl__file_login_now_s(world->server) - ago_s);
    world_wait(world, 200000);
}

/* -------------------------------------------------------------------------------------------- ACL SETUSER */

TEST(test_an_added_password_leaves_that_of_the_file_until_it_is_removed)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect_part(admin, "ACL SETUSER default <old", "nobody could log in");
    expect(admin, "MULTI\r\nACL SETUSER default >new\r\nEXEC", OK "+QUEUED\r\n*1\r\n" OK);
    assert_true(accepts(world, "old") && accepts(world, "new"));
    expect(admin, "ACL SETUSER default <old", OK);
    assert_true(!accepts(world, "old") && accepts(world, "new"));
    expect(admin, "ACL SETUSER default >newer", OK);
    change(world, "other");
    assert_true(!accepts(world, "old") && !accepts(world, "other"));
    world_destroy(world);
}

TEST(test_a_password_that_an_old_level_has_replaced_stays_revoked)
{
    struct world *world = begin_at("old", FL__FILE_RULES_LEVEL - 1, true);
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default >new", OK);
    world->node->status.level = FL__FILE_RULES_LEVEL;
    expect(admin, "ACL SETUSER default >newer", OK);
    assert_true(!accepts(world, "old") && accepts(world, "new") && accepts(world, "newer"));
    world_destroy(world);
}

TEST(test_an_added_password_closes_a_node_without_a_file)
{
    struct world *world = begin("old"), *open = begin(NULL);
    struct fl_io_stream *admin = log_in_as_old(world);
    world->node->holds_proposals = true;
    client_send(admin, "ACL SETUSER default >new\r\n");
    replicate(world, open);
    assert_true(accepts(open, "new") && !accepts(open, "any"));
    expect_part(client_connect(open), "GET a", "-NOAUTH");
    world_destroy(open);
    world_destroy(world);
}

TEST(test_clients_cannot_send_the_rules_of_nodes)
{
    char line[160];
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    snprintf(line, sizeof line, "ACL SETUSER default #%064d:new:99999999999", 1);
    expect_part(admin, line, "exactly 64 characters");
    assert_int_equal(world->node->proposed, 0);
    world_destroy(world);
}

/* ---------------------------------------------------------------------------------------- a changed file */

TEST(test_all_nodes_accept_both_passwords_until_the_overlap_ends)
{
    struct world *first = begin("old"), *second = begin("old");
    struct fl_io_stream *early = client_connect(second), *admin = log_in_as_old(first);
    first->node->holds_proposals = true;
    client_send(early, "AUTH new\r\n"); /* It has read the file before the first node. */
    world_wait(second, 300000);
    change(first, "new");
    replicate(first, second);
    world_wait(second, 100000);
    expect_text(early, OK);
    world_wait(first, (OVERLAP_S - 2) * SECOND_US);
    assert_true(accepts(first, "old") && accepts(first, "new") && accepts(second, "old"));
    expect_part(admin, "ACL GETUSER default", "passwords\r\n*2\r\n");
    world_wait(first, 2 * SECOND_US);
    world_wait(second, OVERLAP_S * SECOND_US);
    assert_true(!accepts(first, "old") && accepts(first, "new"));
    assert_true(accepts(second, "old") && !accepts(second, "new"));
    expect_part(admin, "ACL GETUSER default", "passwords\r\n*1\r\n");
    world_destroy(second);
    world_destroy(first);
}

TEST(test_a_revoked_password_ends_at_once_until_it_is_added_again)
{
    struct world *first = begin("old"), *late = begin("old");
    struct fl_io_stream *admin = log_in_as_old(late);
    first->node->holds_proposals = late->node->holds_proposals = true;
    change(first, "new");
    replicate(first, late);
    client_send(admin, "ACL SETUSER default <old\r\n");
    replicate(late, first);
    expect_text(admin, OK);
    assert_true(!accepts(first, "old") && !accepts(late, "old") && accepts(late, "new"));
    change(late, "new");
    assert_false(accepts(late, "old"));
    replicate(late, first);
    assert_true(!accepts(first, "old") && !accepts(late, "old"));
    change(first, "old");
    replicate(first, late);
    assert_true(!accepts(first, "old") && !accepts(late, "old") && accepts(first, "new"));
    client_send(admin, "ACL SETUSER default >old\r\n");
    replicate(late, first);
    expect_text(admin, OK);
    assert_true(accepts(first, "old") && accepts(late, "old"));
    client_send(admin, "ACL SETUSER default <old\r\n");
    replicate(late, first);
    expect_text(admin, OK);
    assert_true(!accepts(first, "old") && !accepts(late, "old"));
    world_destroy(late);
    world_destroy(first);
}

TEST(test_a_revocation_outlasts_many_changes)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    change(world, "new");
    expect(admin, "ACL SETUSER default <old", OK);
    for (int letter = 'a'; letter <= 'z'; letter++)
        change(world, (const char[]){(char)letter, '!', '\0'});
    change(world, "old");
    assert_true(!accepts(world, "old") && accepts(world, "z!"));
    world_destroy(world);
}

TEST(test_an_added_password_ends_when_it_leaves_the_file)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default >new >extra", OK);
    change(world, "new");
    change(world, "other");
    assert_true(accepts(world, "new"));
    world_wait(world, OVERLAP_S * SECOND_US);
    assert_true(!accepts(world, "new") && accepts(world, "other") && accepts(world, "extra"));
    world_destroy(world);
}

TEST(test_a_change_is_kept_until_the_log_takes_it)
{
    char hash[FL_PASSWORD_HASH_SIZE];
    struct world *world = begin_at("old", FL__FILE_RULES_LEVEL - 1, true);
    change(world, "new");
    assert_true(accepts(world, "old") && accepts(world, "new") && !accepts(world, "other"));
    assert_int_equal(world->node->proposed, 0);
    world->node->status.level = FL__FILE_RULES_LEVEL;
    world->node->holds_proposals = true;
    world_wait(world, 200000);
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    assert_false(fl_server_settled_password(world->server, hash));
    world->node->holds_proposals = false;
    world_wait(world, SECOND_US);
    assert_true(fl_server_settled_password(world->server, hash));
    assert_int_equal(world->server->users->plain->file_records.count, 2);
    world_destroy(world);
}

TEST(test_the_overlap_of_a_restarted_node_counts_from_its_last_run)
{
    struct world *recent = begin("new"), *long_gone = begin("new");
    recall(recent, "old", OVERLAP_S - 5);
    recall(long_gone, "old", OVERLAP_S);
    assert_true(accepts(recent, "old") && !accepts(long_gone, "old"));
    world_wait(recent, 5 * SECOND_US);
    assert_false(accepts(recent, "old"));
    world_destroy(long_gone);
    world_destroy(recent);
}

TEST(test_the_wrong_password_of_a_node_that_never_served_is_not_spread)
{
    char hash[FL_PASSWORD_HASH_SIZE];
    struct world *world = begin_at("wrong", FL__FILE_RULES_LEVEL, false);
    assert_false(fl_server_settled_password(world->server, hash));
    change(world, "right");
    world->node->status.ready = true;
    world_wait(world, 200000);
    assert_true(!accepts(world, "wrong") && accepts(world, "right"));
    world_destroy(world);
}

TEST(test_an_empty_or_half_written_file_lets_nobody_in)
{
    struct world *world = begin("old");
    assert_int_equal(fl_server_change_password(world->server, "", false), FL_EINVAL);
    change(world, "n");
    assert_int_equal(fl_server_change_password(world->server, "new", true), FL_OK);
    change(world, "newer");
    assert_true(!accepts(world, "n") && accepts(world, "old") && accepts(world, "new"));
    world_destroy(world);
}

TEST(test_a_password_that_config_set_has_replaced_does_not_return)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "CONFIG SET requirepass new", OK);
    change(world, "new");
    assert_true(!accepts(world, "old") && accepts(world, "new"));
    world_destroy(world);
}

TEST(test_a_file_with_the_same_password_does_not_undo_config_set)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "CONFIG SET requirepass other", OK);
    change(world, "old");
    assert_true(!accepts(world, "old") && accepts(world, "other"));
    change(world, "new");
    expect(admin, "CONFIG SET requirepass last", OK);
    change(world, "new");
    assert_true(accepts(world, "last"));
    expect_part(admin, "CONFIG GET requirepass", "last");
    world_destroy(world);
}

TEST(test_the_tag_depends_on_the_password_and_on_the_pass_of_the_leader)
{
    char tag[FL__PASSWORD_TAG_SIZE], other[FL__PASSWORD_TAG_SIZE];
    struct world *world = begin("old");
    struct fl_node_status *status = &world->node->status;
    fl__own_password_tag(world->server, status, tag);
    status->leader = status->peers[1].member.id;
    fl__own_password_tag(world->server, status, other);
    assert_string_equal(other, "");
    status->peers[1].pass = 78;
    fl__own_password_tag(world->server, status, other);
    assert_string_not_equal(other, tag);
    status->peers[1].pass = 77;
    fl__own_password_tag(world->server, status, other);
    assert_string_equal(other, tag);
    change(world, "new");
    fl__own_password_tag(world->server, status, other);
    assert_string_not_equal(other, tag);
    world_destroy(world);
}

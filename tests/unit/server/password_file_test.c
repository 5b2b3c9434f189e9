/* password_file_test.c - passwords beside that of the password file, and changes of that file. */
#include "keyspace/acl/acl.h"
#include "keyspace/entry/levels.h"
#include "server/connection/file_login.h"
#include "server/monitor/password_status.h"
#include "server/monitor/status.h"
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
    fl_server_recall_password(world->server, hash, fl__file_login_own(world->server)->now_s - ago_s);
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
    assert_true(!accepts(first, "old") && !accepts(late, "old") && accepts(first, "new"));
    change(first, "new");
    replicate(first, late);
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

static struct fl__overview overview;

static const char *own_tag(struct world *world)
{
    overview.common.node = world->node->status;
    fl__password_status_fill(world->server, &overview);
    return overview.passwords.own_tag;
}

TEST(test_the_tag_depends_on_the_password_and_on_the_pass_of_the_leader)
{
    char tag[sizeof overview.passwords.own_tag];
    struct world *world = begin("old");
    struct fl_node_status *status = &world->node->status;
    memcpy(tag, own_tag(world), sizeof tag);
    status->leader = status->peers[1].member.id;
    assert_string_equal(own_tag(world), "");
    status->peers[1].pass = 78;
    assert_string_not_equal(own_tag(world), tag);
    status->peers[1].pass = 77;
    assert_string_equal(own_tag(world), tag);
    change(world, "new");
    assert_string_not_equal(own_tag(world), tag);
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------ from level 15 */

static struct world *begin_tracked(const char *password)
{
    return begin_at(password, FL__FILE_HOLDERS_LEVEL, true);
}

static void pass_overlap(struct world *world)
{
    world_wait(world, (OVERLAP_S + 1) * SECOND_US);
}

/* Applies the entry in which a member of this cluster, or of another one, records its password. */
static void hold(struct world *world, unsigned peer, const char *password, bool is_foreign)
{
    struct world *other = begin_at(password, FL__FILE_HOLDERS_LEVEL, false);
    other->node->status.id = other->node->status.peers[peer].member.id;
    other->node->status.cluster_id[0] ^= is_foreign;
    other->node->status.ready = other->node->holds_proposals = true;
    world_wait(other, 200000);
    replicate(other, world);
    world_destroy(other);
}

TEST(test_each_rotation_by_the_manual_ends_the_old_password)
{
    for (int has_overlap = 0; has_overlap < 2; has_overlap++) {
        struct world *world = begin_tracked("old");
        struct fl_io_stream *admin = log_in_as_old(world);
        world->server->options.password_overlap_us *= (fl_time_us)has_overlap;
        expect(admin, "ACL SETUSER default >second >extra", OK);
        change(world, "second");
        expect(admin, "ACL SETUSER default >third", OK);
        change(world, "third");
        assert_int_equal(accepts(world, "second"), has_overlap);
        pass_overlap(world);
        assert_true(!accepts(world, "old") && !accepts(world, "second"));
        assert_true(accepts(world, "third") && accepts(world, "extra"));
        assert_int_equal(world->node->proposed, 5);
        world_destroy(world);
    }
}

TEST(test_a_password_ends_although_no_node_saw_its_file_change)
{
    struct world *world = begin_tracked("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default >earlier", OK);
    hold(world, 0, "earlier", false);
    world_wait(world, SECOND_US);
    assert_true(accepts(world, "earlier"));
    pass_overlap(world);
    assert_false(accepts(world, "earlier"));
    world_destroy(world);
}

TEST(test_a_member_that_is_down_keeps_only_a_password_that_is_being_rolled_out)
{
    struct world *world = begin_tracked("old");
    struct fl_node_status *status = &world->node->status;
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default >next", OK);
    status->peers[1].up = status->peers[2].up = true;
    hold(world, 1, "stale", false);
    hold(world, 2, "next", false);
    pass_overlap(world);
    assert_true(accepts(world, "stale"));
    status->peers[1].up = false;
    pass_overlap(world);
    status->peers[1].up = true;
    status->peers[2].up = false;
    pass_overlap(world);
    assert_true(!accepts(world, "stale") && accepts(world, "next"));
    status->peer_count = 2;
    pass_overlap(world);
    assert_false(accepts(world, "next"));
    world_destroy(world);
}

TEST(test_the_files_of_a_restored_cluster_replace_those_of_the_backup_at_once)
{
    struct world *world = begin_tracked("old");
    world->node->status.role = FL_FOLLOWER;
    hold(world, 1, "saved", true);
    assert_false(accepts(world, "saved"));
    world->node->status.role = FL_LEADER;
    world_wait(world, SECOND_US);
    assert_false(accepts(world, "saved"));
    assert_int_equal(world->server->users->plain->file_holders.count, 1);
    world_destroy(world);
}

TEST(test_a_file_that_is_rolled_back_to_a_revoked_password_counts_as_unchanged)
{
    struct world *world = begin_tracked("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    change(world, "new");
    expect(admin, "ACL SETUSER default <old", OK);
    change(world, "old");
    pass_overlap(world);
    assert_true(!accepts(world, "old") && accepts(world, "new"));
    struct fl_io_stream *job = client_connect(world);
    expect_part(job, "AUTH old", "-WRONGPASS"); /* No file can make it valid, so the refusal does not wait. */
    assert_null(strstr(overview.passwords.tags, own_tag(world)));
    assert_true(overview.passwords.is_file_refused && overview.passwords.tags[0] == '+');
    expect_part(admin, "ACL SETUSER default <new", "would leave no user");
    expect(admin, "ACL SETUSER default >old", OK);
    world_wait(world, SECOND_US);
    assert_true(accepts(world, "old") && accepts(world, "new"));
    pass_overlap(world);
    assert_false(accepts(world, "new"));
    world_destroy(world);
}

TEST(test_a_reset_revokes_all_earlier_passwords_and_leaves_the_files_in_use)
{
    struct world *world = begin_tracked("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    change(world, "second");
    expect(admin, "ACL SETUSER default resetpass >second", OK);
    change(world, "third");
    change(world, "old");
    pass_overlap(world);
    assert_true(!accepts(world, "old") && !accepts(world, "second") && accepts(world, "third"));
    world_destroy(world);
}

TEST(test_an_upgrade_revives_no_password_that_was_revoked_without_a_record)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default resetpass >second", OK);
    world->node->status.level = FL__FILE_HOLDERS_LEVEL;
    expect(admin, "ACL SETUSER default resetpass >second >third", OK);
    assert_false(accepts(world, "old"));
    change(world, "second");
    change(world, "third");
    change(world, "old");
    pass_overlap(world);
    assert_true(!accepts(world, "old") && !accepts(world, "second") && accepts(world, "third"));
    world_destroy(world);
}

TEST(test_a_forgotten_revocation_still_holds)
{
    char line[64];
    struct world *world = begin_tracked("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    for (int k = 0; k <= FL__FILE_KIND_MAX; k++) {
        snprintf(line, sizeof line, "ACL SETUSER default resetpass >p%d\r\n", k);
        client_send(admin, line);
        expect_text(admin, OK);
    }
    assert_int_equal(world->server->users->plain->file_records.count, FL__FILE_KIND_MAX);
    assert_false(accepts(world, "old"));
    world_destroy(world);
}

TEST(test_a_node_without_a_file_stays_closed_when_the_added_password_ends)
{
    struct world *world = begin_tracked(NULL);
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER default >first", OK);
    expect_part(admin, "ACL SETUSER default <first", "would leave no user");
    hold(world, 1, "second", false);
    expect(admin, "ACL SETUSER default <first", OK);
    assert_true(accepts(world, "second") && !accepts(world, "any"));
    world_destroy(world);
}

TEST(test_a_password_ends_when_its_member_runs_without_a_file)
{
    for (unsigned peer = 0; peer <= 2; peer += 2) { /* This node, and a removed member. */
        struct world *world = begin_tracked(NULL);
        struct fl_io_stream *admin = client_connect(world);
        world->node->status.peer_count = 2;
        expect(admin, "ACL SETUSER default >first", OK);
        hold(world, peer, "old", false);
        expect(admin, "ACL SETUSER default <first", OK);
        pass_overlap(world);
        assert_true(accepts(world, "old")); /* It is the last password. */
        if (peer == 0)
            expect(admin, "ACL SETUSER default >new", OK);
        else
            hold(world, 1, "new", false);
        pass_overlap(world);
        assert_true(!accepts(world, "old") && accepts(world, "new"));
        world_destroy(world);
    }
}

TEST(test_a_password_that_config_set_has_removed_does_not_return)
{
    struct world *world = begin_tracked("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "CONFIG SET requirepass \"\"", OK);
    world_wait(world, SECOND_US);
    assert_true(accepts(world, "any"));
    expect(admin, "ACL SETUSER default >new", OK);
    assert_true(!accepts(world, "old") && accepts(world, "new"));
    world_destroy(world);
}

TEST(test_config_set_replaces_the_passwords_of_the_files_on_one_node_at_once)
{
    struct world *world = begin_tracked("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    hold(world, 1, "old", false);
    expect(admin, "CONFIG SET requirepass other", OK);
    assert_true(!accepts(world, "old") && accepts(world, "other"));
    expect(admin, "CONFIG SET requirepass old", OK);
    assert_true(accepts(world, "old") && !accepts(world, "other"));
    expect(admin, "CONFIG SET requirepass other", OK);
    expect(admin, "ACL SETUSER default >new <other", OK);
    assert_true(!accepts(world, "old") && !accepts(world, "other"));
    world_destroy(world);
}

TEST(test_config_set_of_a_revoked_password_locks_nobody_out)
{
    struct world *world = begin_tracked("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    change(world, "new");
    expect(admin, "ACL SETUSER default <old", OK);
    expect_part(admin, "CONFIG SET requirepass old", "revocation");
    assert_true(!accepts(world, "old") && accepts(world, "new"));
    expect(admin, "ACL SETUSER default >old", OK);
    expect(admin, "CONFIG SET requirepass old", OK);
    assert_true(accepts(world, "old") && !accepts(world, "new"));
    world_destroy(world);
}

TEST(test_a_revocation_that_overtakes_a_file_change_stays_in_force)
{
    struct world *world = begin("old"), *late = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    late->node->holds_proposals = true;
    change(late, "new");
    change(world, "new");
    expect(admin, "ACL SETUSER default >safe", OK);
    change(world, "safe");
    expect(admin, "ACL SETUSER default <new", OK);
    replicate(late, world);
    assert_true(!accepts(world, "new") && accepts(world, "safe"));
    world_destroy(late);
    world_destroy(world);
}

TEST(test_a_leader_with_a_revoked_file_ends_the_passwords_of_absent_members)
{
    enum { REMOVED, DOWN, REMOVED_AND_NO_OWN_RECORD };
    for (int kind = REMOVED; kind <= REMOVED_AND_NO_OWN_RECORD; kind++) {
        struct world *world = begin_tracked("old");
        struct fl_node_status *status = &world->node->status;
        struct fl_io_stream *admin = log_in_as_old(world);
        status->peers[1].up = status->peers[2].up = true;
        hold(world, 1, "new", false);
        hold(world, 2, "stale", false);
        if (kind != REMOVED_AND_NO_OWN_RECORD)
            change(world, "new");
        expect(admin, "ACL SETUSER default <old", OK);
        assert_int_equal(fl_server_change_password(world->server, "old", false), FL_OK);
        pass_overlap(world);
        assert_true(accepts(world, "stale"));
        status->peers[2].up = false;
        status->peer_count = kind == DOWN ? 3 : 2;
        pass_overlap(world);
        assert_true(!accepts(world, "old") && !accepts(world, "stale") && accepts(world, "new"));
        world_destroy(world);
    }
}

/* password_file_test.c - the passwords of the members' files: when they log in, and when they end. */
#include "host/net/frame.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define SECOND_US 1000000u
#define OVERLAP_S 60

static struct world *create(const char *password, uint32_t level)
{
    struct fl_server_options options;
    world_options(&options);
    options.password = password;
    options.password_overlap_us = OVERLAP_S * SECOND_US;
    struct world *world = world_create_with(&options);
    world->node->status.level = level;
    world->node->wall_us = world_io_wall(&world->io);
    return world;
}

/* Another member now runs with this password in its file, or without a file. */
static void set_file(struct world *world, unsigned peer, const char *password)
{
    struct world *other = create(password, FL__LEVEL_FLOOR);
    world->node->values[peer] = other->node->values[0];
    world_destroy(other);
}

static void change(struct world *world, const char *password)
{
    assert_int_equal(fl_server_change_password(world->server, password, false), FL_OK);
    world_run(world);
}

static void change_all(struct world *world, const char *password)
{
    set_file(world, 1, password);
    set_file(world, 2, password);
    change(world, password);
    world_wait(world, 200000);
}

/* All three members have the same file, or none. */
static struct world *begin(const char *password)
{
    struct world *world = create(password, FL__AGREEMENT_LEVEL);
    set_file(world, 1, password);
    set_file(world, 2, password);
    world_wait(world, 200000);
    return world;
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

static void pass_overlap(struct world *world)
{
    world_wait(world, (OVERLAP_S + 1) * SECOND_US);
}

/* Applies ACL SETUSER default with one rule: `sign`, the password's hash, and `rest`. */
static void apply_rule(struct world *world, char sign, const char *password, const char *rest)
{
    char hash[FL_PASSWORD_HASH_SIZE], rule[128], data[256];
    fl_server_hash_password(password, hash);
    snprintf(rule, sizeof rule, "%c%.64s%s", sign, hash, rest);
    const struct fl__bytes args[] = {fl__bytes_of("ACL"), fl__bytes_of("SETUSER"), fl__bytes_of("default"),
                                     fl__bytes_of(rule)};
    fl__payload_command_write(data, args, 4);
    node_apply_data(world->node, data, fl__payload_command_size(args, 4), NULL);
    world_run(world);
}

static void apply_empty_entry(struct world *world)
{
    node_apply_data(world->node, NULL, 0, NULL);
    world_run(world);
}

/* ---------------------------------------------------------------------------------------------- agreement */

TEST(test_one_file_adds_no_password_and_two_do)
{
    struct world *world = begin("old");
    change(world, "new");
    pass_overlap(world);
    assert_true(accepts(world, "old") && !accepts(world, "new"));
    struct fl_io_stream *early = client_connect(world);
    client_send(early, "AUTH new\r\n"); /* It has read the secret before the second node. */
    world_wait(world, 300000);
    set_file(world, 1, "new");
    world_wait(world, 300000);
    expect_text(early, OK);
    assert_true(accepts(world, "old"));
    assert_int_equal(world->node->proposed, 2);
    world_destroy(world);
}

TEST(test_only_voters_that_are_heard_have_a_say)
{
    enum { LEARNER, DOWN, SILENT, WITNESS };
    for (int kind = LEARNER; kind <= WITNESS; kind++) {
        struct world *world = begin("old");
        struct fl_node_peer *peer = &world->node->status.peers[2];
        peer->voter = kind != LEARNER;
        peer->up = kind != DOWN;
        peer->is_silent = kind == SILENT;
        peer->member.is_witness = kind == WITNESS;
        set_file(world, 2, "new");
        change(world, "new");
        world_wait(world, SECOND_US);
        assert_int_equal(accepts(world, "new"), kind == WITNESS);
        world_destroy(world);
    }
}

TEST(test_a_node_without_a_file_asks_for_the_password_of_the_others_for_ever)
{
    struct world *world = begin(NULL);
    set_file(world, 1, "old");
    world_wait(world, SECOND_US);
    assert_true(accepts(world, "any"));
    set_file(world, 2, "old");
    world_wait(world, SECOND_US);
    set_file(world, 1, NULL);
    set_file(world, 2, NULL);
    pass_overlap(world);
    assert_true(accepts(world, "old") && !accepts(world, "any"));
    expect_part(client_connect(world), "GET a", "-NOAUTH");
    world_destroy(world);
}

TEST(test_a_node_asks_for_its_own_file_while_the_cluster_has_never_had_a_password)
{
    struct world *world = create("old", FL__AGREEMENT_LEVEL);
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default -flushall", OK);
    assert_true(accepts(world, "old") && !accepts(world, "any"));
    expect(admin, "ACL SETUSER default resetpass >new", OK);
    set_file(world, 1, "old");
    world_wait(world, SECOND_US);
    assert_true(!accepts(world, "old") && accepts(world, "new"));
    world_destroy(world);
}

TEST(test_a_login_waits_for_the_entry_that_agrees_on_its_password)
{
    struct world *world = begin("old");
    struct fl_io_stream *client = client_connect(world);
    world->node->holds_proposals = true;
    change_all(world, "new");
    client_send(client, "AUTH new\r\n");
    world_wait(world, 2 * SECOND_US);
    expect_text(client, "");
    world->node->holds_proposals = false;
    world_wait(world, 200000);
    expect_text(client, OK);
    world_destroy(world);
}

static enum fl__join_state judge_joiner(const struct world *world, const char *password)
{
    struct fl__hello question = {0};
    fl_server_hash_password(password, question.login.hash);
    return world->node->join_gate->judge(world->node->join_context, &question);
}

TEST(test_a_joining_node_waits_for_the_entry_that_agrees_on_its_password)
{
    struct world *world = begin("old");
    world->node->holds_proposals = true;
    change_all(world, "new");
    assert_int_equal(judge_joiner(world, "stray"), FL__JOIN_WRONG_PASSWORD);
    assert_int_equal(judge_joiner(world, "new"), FL__JOIN_UNCHECKED);
    world->node->holds_proposals = false;
    world_wait(world, 200000);
    assert_int_equal(judge_joiner(world, "new"), FL__JOIN_ADMITTED);
    world_destroy(world);
}

TEST(test_a_failed_proposal_is_repeated)
{
    struct world *world = begin("old");
    world->node->holds_proposals = true;
    change_all(world, "new");
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    world->node->holds_proposals = false;
    world_wait(world, SECOND_US);
    assert_true(accepts(world, "new"));
    world_destroy(world);
}

TEST(test_an_agreement_is_void_after_another_change)
{
    struct world *world = begin("old");
    world->node->holds_proposals = true;
    change_all(world, "stray");
    change_all(world, "old");
    apply_rule(world, '#', "added", "");
    world->node->holds_proposals = false;
    world_wait(world, SECOND_US);
    assert_true(accepts(world, "old") && !accepts(world, "stray"));
    world_destroy(world);
}

TEST(test_clients_cannot_send_the_rules_of_nodes)
{
    static const char *const rules[] = {"#:new:99999999999", "#:agreed:2", "!:leaving:2"};
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    for (size_t k = 0; k < sizeof rules / sizeof *rules; k++) {
        char line[160];
        snprintf(line, sizeof line, "ACL SETUSER default %c%064d%s", rules[k][0], 1, rules[k] + 1);
        expect_part(admin, line, "exactly 64 characters");
    }
    assert_int_equal(world->node->proposed, 1);
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------------ the end */

TEST(test_the_overlap_begins_when_the_last_data_node_has_dropped_the_password)
{
    for (int is_witness = 0; is_witness < 2; is_witness++) {
        struct world *world = begin("old");
        world->node->status.peers[2].member.is_witness = is_witness;
        set_file(world, 1, "new");
        change(world, "new");
        pass_overlap(world);
        assert_int_equal(accepts(world, "old"), !is_witness);
        world->node->status.peers[2].up = false;
        world_wait(world, (OVERLAP_S - 1) * SECOND_US);
        assert_int_equal(accepts(world, "old"), !is_witness);
        world_wait(world, 2 * SECOND_US);
        assert_false(accepts(world, "old"));
        world->node->status.peers[2].up = true; /* It returns with its old file. */
        world_wait(world, SECOND_US);
        assert_true(!accepts(world, "old") && accepts(world, "new"));
        world_destroy(world);
    }
}

TEST(test_only_the_time_counts_in_which_a_voter_is_ready)
{
    struct world *world = begin("old");
    struct fl_node_status *status = &world->node->status;
    change_all(world, "new");
    world_wait(world, OVERLAP_S / 2 * SECOND_US);
    status->ready = false;
    pass_overlap(world);
    status->ready = true;
    world_wait(world, (OVERLAP_S / 2 - 2) * SECOND_US);
    assert_true(accepts(world, "old"));
    status->peers[0].voter = false;
    world_wait(world, 4 * SECOND_US);
    assert_true(accepts(world, "old"));
    status->peers[0].voter = true;
    world_wait(world, 200000);
    assert_false(accepts(world, "old"));
    world_destroy(world);
}

TEST(test_an_overlap_begins_anew_if_the_password_was_back_while_the_node_was_cut_off)
{
    struct world *world = begin("old");
    change_all(world, "new");
    world_wait(world, (OVERLAP_S - 2) * SECOND_US);
    world->node->status.ready = false;
    apply_rule(world, '#', "old", ":agreed:3");
    apply_rule(world, '#', "new", ":agreed:4");
    world->node->status.ready = true;
    world_wait(world, (OVERLAP_S - 2) * SECOND_US);
    assert_true(accepts(world, "old"));
    world_wait(world, 3 * SECOND_US);
    assert_false(accepts(world, "old"));
    world_destroy(world);
}

TEST(test_an_added_password_ends_only_after_the_files_have_had_it)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default >second >extra", OK);
    change_all(world, "second");
    change_all(world, "third");
    expect_part(admin, "ACL GETUSER default", "passwords\r\n*4\r\n");
    expect(admin, "ACL SETUSER default >old", OK);
    pass_overlap(world);
    assert_true(accepts(world, "old") && !accepts(world, "second"));
    assert_true(accepts(world, "third") && accepts(world, "extra"));
    world_destroy(world);
}

TEST(test_a_secret_that_is_rolled_back_after_the_overlap_works_again)
{
    struct world *world = begin("old");
    change_all(world, "new");
    pass_overlap(world);
    change_all(world, "old");
    assert_true(accepts(world, "old") && accepts(world, "new"));
    pass_overlap(world);
    assert_true(accepts(world, "old") && !accepts(world, "new"));
    world_destroy(world);
}

TEST(test_the_last_password_stays)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    change_all(world, "new");
    expect(admin, "ACL SETUSER default <new", OK);
    pass_overlap(world);
    assert_true(accepts(world, "old") && !accepts(world, "new"));
    expect_part(admin, "ACL SETUSER default <old", "would leave no user");
    world_destroy(world);
}

TEST(test_the_last_password_stays_although_another_user_could_log_in)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER other on ~* +@all >secret", OK);
    change_all(world, "new");
    expect(admin, "ACL SETUSER default <new", OK);
    pass_overlap(world);
    assert_true(accepts(world, "old"));
    world_destroy(world);
}

TEST(test_an_empty_or_half_written_file_lets_nobody_in)
{
    for (int was_unfinished = 0; was_unfinished < 2; was_unfinished++) {
        struct world *world = begin("old");
        assert_int_equal(fl_server_change_password(world->server, "", false), FL_EINVAL);
        change_all(world, "n");
        assert_int_equal(fl_server_change_password(world->server, "new", was_unfinished), FL_OK);
        world_wait(world, SECOND_US);
        assert_true(accepts(world, "n")); /* It may be the whole password of the other two. */
        set_file(world, 1, "new");
        world_wait(world, 300000);
        assert_int_equal(accepts(world, "n"), !was_unfinished);
        assert_true(accepts(world, "old") && accepts(world, "new"));
        world_destroy(world);
    }
}

/* -------------------------------------------------------------------------------------------- revocations */

TEST(test_no_majority_revives_a_revoked_password)
{
    for (int has_ended = 0; has_ended < 2; has_ended++) {
        struct world *world = begin("old");
        struct fl_io_stream *admin = log_in_as_old(world);
        change_all(world, "new");
        if (has_ended)
            pass_overlap(world);
        expect(admin, "ACL SETUSER default <old", OK);
        change_all(world, "old");
        pass_overlap(world);
        assert_true(accepts(world, "new"));
        expect_part(client_connect(world), "AUTH old", "-WRONGPASS"); /* This refusal does not wait. */
        expect(admin, "ACL SETUSER default >old", OK);
        pass_overlap(world);
        assert_true(accepts(world, "old") && !accepts(world, "new"));
        world_destroy(world);
    }
}

TEST(test_a_reset_revokes_all_earlier_passwords_and_leaves_the_files_in_use)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    change_all(world, "second");
    expect(admin, "CONFIG SET requirepass third", OK);
    assert_true(!accepts(world, "old") && !accepts(world, "second") && accepts(world, "third"));
    change_all(world, "old");
    change_all(world, "fourth");
    assert_true(!accepts(world, "old") && accepts(world, "fourth"));
    world_destroy(world);
}

TEST(test_a_forgotten_revocation_still_holds)
{
    char line[64];
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    for (int k = 0; k <= FL__FILE_KIND_MAX; k++) {
        snprintf(line, sizeof line, "ACL SETUSER default resetpass >p%d\r\n", k);
        client_send(admin, line);
        expect_text(admin, OK);
    }
    assert_int_equal(world->server->users->plain->file_records.count, FL__FILE_KIND_MAX);
    world_wait(world, SECOND_US);
    assert_false(accepts(world, "old"));
    world_destroy(world);
}

TEST(test_files_do_not_undo_nopass)
{
    struct world *world = begin("old");
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default nopass", OK);
    change_all(world, "new");
    assert_true(accepts(world, "any"));
    expect(admin, "ACL SETUSER default >added", OK);
    assert_true(!accepts(world, "old") && accepts(world, "new") && accepts(world, "added"));
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------ upgrade and restore */

/* A cluster at level 18 in the middle of a rotation, on a node with that file. */
static struct world *begin_before_agreement(const char *password)
{
    char overlap[32];
    struct world *world = create(password, FL__AGREEMENT_LEVEL - 1);
    snprintf(overlap, sizeof overlap, ":old:%llu", (unsigned long long)world->node->wall_us / 1000000 + 1000);
    apply_rule(world, '#', "old", ":held:1");
    apply_rule(world, '#', "old", ":held:2");
    apply_rule(world, '#', "replaced", overlap);
    apply_rule(world, '#', "ended", ":old:5");
    apply_rule(world, '#', "added", "");
    apply_rule(world, '#', "added", ":held:3");
    return world;
}

TEST(test_below_the_level_a_node_judges_by_the_holders_and_its_file_and_proposes_nothing)
{
    for (int has_file = 0; has_file < 2; has_file++) {
        struct world *world = begin_before_agreement(has_file ? "own" : NULL);
        set_file(world, 1, "own");
        set_file(world, 2, "own");
        pass_overlap(world);
        assert_true(accepts(world, "old") && accepts(world, "replaced") && accepts(world, "added"));
        assert_false(accepts(world, "ended"));
        assert_int_equal(accepts(world, "own"), has_file);
        assert_int_equal(world->node->proposed, 0);
        world_destroy(world);
    }
}

TEST(test_below_the_level_holders_alone_close_a_node_without_a_file)
{
    struct world *world = create(NULL, FL__AGREEMENT_LEVEL - 1);
    apply_rule(world, '#', "old", ":held:1");
    assert_true(accepts(world, "old") && !accepts(world, "any"));
    world_destroy(world);
}

TEST(test_below_the_level_acl_setuser_spreads_no_file_and_can_revoke_it)
{
    struct world *world = create("old", FL__AGREEMENT_LEVEL - 1);
    struct fl_io_stream *admin = log_in_as_old(world);
    expect(admin, "ACL SETUSER default >new", OK);
    assert_true(accepts(world, "old"));
    assert_int_equal(world->server->users->plain->file_holders.count, 0);
    expect(admin, "ACL SETUSER default <old", OK);
    assert_true(!accepts(world, "old") && accepts(world, "new"));
    world_destroy(world);
}

TEST(test_the_first_entry_of_the_level_lists_the_passwords_of_the_files_as_leaving)
{
    struct world *world = begin_before_agreement("own");
    set_file(world, 1, "old");
    world->node->status.level = FL__AGREEMENT_LEVEL;
    apply_empty_entry(world);
    assert_true(accepts(world, "old") && accepts(world, "replaced") && accepts(world, "added"));
    assert_true(!accepts(world, "ended") && !accepts(world, "own"));
    pass_overlap(world);
    assert_true(accepts(world, "old") && !accepts(world, "replaced"));
    set_file(world, 1, NULL);
    pass_overlap(world);
    assert_true(!accepts(world, "old") && accepts(world, "added"));
    world_destroy(world);
}

TEST(test_a_restore_ends_the_passwords_of_the_files_and_stays_closed)
{
    for (int is_converted = 0; is_converted < 2; is_converted++) {
        struct world *world = begin_before_agreement(NULL);
        apply_rule(world, '!', "added", "");
        world->node->status.level = FL__AGREEMENT_LEVEL;
        if (is_converted) {
            apply_empty_entry(world);
            apply_rule(world, '#', "old", ":agreed:2");
        }
        world->node->restored_us = world->node->wall_us;
        apply_empty_entry(world);
        assert_true(!accepts(world, "old") && !accepts(world, "replaced") && !accepts(world, "any"));
        set_file(world, 1, "old");
        set_file(world, 2, "old");
        assert_true(accepts(world, "old"));
        world_destroy(world);
    }
}

TEST(test_a_restore_keeps_added_passwords_and_an_open_cluster_open)
{
    struct world *world = begin(NULL);
    world->node->restored_us = world->node->wall_us;
    apply_empty_entry(world);
    assert_true(fl__users_are_untouched(world->server->users));
    apply_rule(world, '#', "added", "");
    world->node->restored_us++;
    apply_empty_entry(world);
    assert_true(accepts(world, "added") && !accepts(world, "any"));
    world_destroy(world);
}

/* audit_test.c - the lines that changes of users, members and settings leave in the node's log, and the reset
 * of a password without a login. The node is the test's own: see support/server_world.h. */
#include "base/number.h"
#include "base/sha256.h"
#include "keyspace/store/cluster_settings.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define WHO "user=\"default\" address=\"127.0.0.1:50001\""
#define LINE(outcome, command) "audit: outcome=" outcome " " WHO " command=\"" command "\"\n"
#define REFUSAL(command, why) "audit: outcome=refused " WHO " command=\"" command "\" why=\"" why "\"\n"

static char lines[1 << 16];
static struct fl_password_reset reset;

static void note_line(void *context, int level, const char *line)
{
    const size_t size = strlen(lines);
    (void)context, (void)level;
    if (strncmp(line, "audit: ", 7) == 0)
        (void)snprintf(lines + size, sizeof lines - size, "%s\n", line);
}

#define expect_lines(text)                                                                                   \
    do {                                                                                                     \
        assert_string_equal(lines, text);                                                                    \
        lines[0] = '\0';                                                                                     \
    } while (0)

static struct world *begin(void)
{
    struct fl_server_options options;
    world_options(&options);
    options.node.log = note_line;
    options.password_reset = &reset;
    struct world *world = world_create_with(&options);
    world_wait(world, 200000);
    lines[0] = '\0';
    return world;
}

static void say(struct fl_io_stream *client, const char *line)
{
    client_queue_text(client, line);
    client_send(client, "\r\n");
    (void)client_take(client);
}

/* -------------------------------------------------------------------------------------------------- lines */

TEST(test_each_change_leaves_one_line_and_nothing_else_does)
{
    static const char *const calls[][2] = {
        {"acl setuser ann on >pw (+get ~a) ~*", LINE("done", "ACL SETUSER ann on >(hidden) (+get ~a ) ~*")},
        {"ACL SETUSER ann <pw", LINE("done", "ACL SETUSER ann <(hidden)")},
        {"ACL SETUSER \"ann on\"",
         REFUSAL("ACL SETUSER ann (hidden)", "ERR Usernames can't contain spaces or null characters")},
        {"ACL DELUSER ann bob", LINE("done", "ACL DELUSER ann bob")},
        {"ACL DELUSER default", REFUSAL("ACL DELUSER default", "ERR The 'default' user cannot be removed")},
        {"CONFIG SET timeout 7 requirepass \"\"", LINE("done", "CONFIG SET timeout 7 requirepass (hidden)")},
        {"CONFIG SET script-time-limit 900", LINE("done", "CONFIG SET script-time-limit 900")},
        {"CONFIG REWRITE", REFUSAL("CONFIG REWRITE", "ERR The server is running without a config file")},
        {"FAIRLEAD TRANSFER n2", LINE("done", "FAIRLEAD TRANSFER n2")},
        {"FAIRLEAD CAMPAIGN", LINE("done", "FAIRLEAD CAMPAIGN")},
        {"FAIRLEAD UPGRADE finish", LINE("done", "FAIRLEAD UPGRADE finish")},
        {"FAIRLEAD SKIP 0", REFUSAL("FAIRLEAD SKIP 0", "ERR FAIRLEAD SKIP takes the index of an entry; then "
                                                       "RETRY, COPY, FORCE or ACCEPT")},
        {"FAIRLEAD DRAIN UNDO", LINE("done", "FAIRLEAD DRAIN UNDO")},
        {"SET a 1\r\nACL LIST\r\nCONFIG GET *\r\nFAIRLEAD MEMBER LIST\r\nFAIRLEAD UPGRADE CHECK", ""},
        {"MULTI\r\nACL SETUSER ann\r\nCONFIG SET timeout 1\r\nDISCARD\r\nMULTI\r\nSET a 1\r\nEXEC", ""},
    };
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    for (size_t k = 0; k < sizeof calls / sizeof *calls; k++) {
        say(client, calls[k][0]);
        expect_lines(calls[k][1]);
    }
    world_destroy(world);
}

TEST(test_each_change_in_a_transaction_has_its_own_outcome)
{
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    say(client, "MULTI\r\nINCR a\r\nACL DELUSER default\r\nCONFIG SET timeout 9\r\nACL SETUSER ann\r\nEXEC");
    expect_lines(LINE("done", "CONFIG SET timeout 9") REFUSAL(
        "ACL DELUSER default", "ERR The 'default' user cannot be removed") LINE("done", "ACL SETUSER ann"));
    say(client, "WATCH a\r\nINCR a\r\nMULTI\r\nACL DELUSER ann\r\nEXEC");
    expect_lines(REFUSAL("ACL DELUSER ann", "a watched key was changed"));
    world_destroy(world);
}

#define NO_FEED                                                                                              \
    "EXECABORT Transaction discarded because of: no such change feed in this database; see FEED LIST; "      \
    "nothing was changed"

TEST(test_feeds_that_are_created_and_dropped_are_logged)
{
    struct world *world = begin();
    world_wait(world, 200000);
    struct fl_io_stream *client = client_connect(world);
    say(client, "SET a 1\r\nFEED CREATE f PREFIX a\r\nFEED LIST\r\nONCE t FEED DROP f");
    expect_lines(LINE("done", "FEED CREATE f PREFIX a") LINE("done", "FEED DROP f"));
    say(client, "MULTI\r\nFEED DROP f\r\nSET a 2\r\nFEED CREATE g PREFIX b\r\nEXEC");
    expect_lines(REFUSAL("FEED DROP f", NO_FEED) REFUSAL("FEED CREATE g PREFIX b", NO_FEED));
    say(client, "MULTI\r\nFEED CREATE g PREFIX b\r\nSET a 2\r\nFEED DROP g\r\nEXEC");
    expect_lines(LINE("done", "FEED CREATE g PREFIX b") LINE("done", "FEED DROP g"));
    world_destroy(world);
}

TEST(test_a_client_cannot_avoid_the_line_by_leaving_or_by_wanting_no_reply)
{
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CLIENT REPLY OFF\r\nACL SETUSER ann\r\nCONFIG SET timeout 9", "");
    expect_lines(LINE("done", "ACL SETUSER ann") LINE("done", "CONFIG SET timeout 9"));
    world->node->holds_proposals = true;
    say(client, "MULTI\r\nPING\r\nACL SETUSER bob\r\nEXEC");
    client_reset(client);
    expect_lines("");
    node_apply(world->node);
    expect_lines(LINE("done", "ACL SETUSER bob"));
    say(client_connect(world), "ACL DELUSER bob");
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    assert_non_null(strstr(lines, "outcome=unknown " WHO " command=\"ACL DELUSER bob\" why=\"TIMEOUT"));
    world_destroy(world);
}

TEST(test_a_change_of_members_is_logged_with_the_answer_of_the_leader)
{
    static const struct {
        struct fl_change_outcome outcome;
        const char *line;
    } cases[] = {
        {{.result = FL_OK}, LINE("done", "FAIRLEAD MEMBER REMOVE n3")},
        {{.result = FL_EREFUSED, .why = FL_CHANGE_WEAKENS}, REFUSAL("FAIRLEAD MEMBER REMOVE n3", "weakens")},
        {{.result = FL_ENOTLEADER}, REFUSAL("FAIRLEAD MEMBER REMOVE n3", "not-leader")},
        {{.result = FL_EUNKNOWN}, LINE("unknown", "FAIRLEAD MEMBER REMOVE n3")},
    };
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        say(client, "FAIRLEAD MEMBER REMOVE n3");
        expect_lines("");
        world->node->change.done(world->node->change.context, &cases[k].outcome);
        world_run(world);
        expect_lines(cases[k].line);
    }
    world_destroy(world);
}

TEST(test_no_line_has_a_password_or_a_hash_even_if_the_command_is_mistyped)
{
    static const char *const calls[] = {
        "ACL SETUSER ann >secret",
        "ACL SETUSER ann <secret2",
        "ACL SETUSER ann secret",
        "ACL SETUSER ann >my secret",
        "ACL SETUSER ann (>secret",
        "ACL SETUSER ann (+get >secret)",
        "ACL SETUSER >secret",
        "ACL SETUSER \"ann >secret\"",
        "ACL SETUSER ann #secret",
        "MULTI\r\nACL SETUSER ann <secret2\r\nEXEC",
        "MULTI\r\nCONFIG SET RequirePass secret\r\nEXEC",
        "CONFIG SET masterauth secret",
        "CONFIG SET requirepas secret",
        "CONFIG SET requirepass my secret x",
        "CONFIG SET timeout requirepass secret",
        "CONFIG SET requirepass secret",
    };
    char hashes[2][FL__SHA256_TEXT_SIZE + 1] = {""};
    fl__sha256_text(fl__bytes_of("secret"), hashes[0]);
    fl__sha256_text(fl__bytes_of("secret2"), hashes[1]);
    hashes[0][8] = hashes[1][8] = '\0';
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    for (size_t k = 0; k < sizeof calls / sizeof *calls; k++) {
        lines[0] = '\0';
        say(client, calls[k]);
        if (lines[0] == '\0' || strstr(lines, "secret") || strstr(lines, hashes[0]) ||
            strstr(lines, hashes[1]))
            fail_msg("%s: \"%s\"", calls[k], lines);
    }
    world_destroy(world);
}

TEST(test_any_bytes_of_a_client_stay_within_the_quotes_of_one_line)
{
    uint64_t seed = 1;
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    say(client, "CLIENT SETNAME 'a\"b'");
    for (int round = 0; round < 300; round++) {
        char text[700], head[64];
        const size_t size = 1 + (size_t)round * 7 % sizeof text;
        for (size_t k = 0; k < size; k++) {
            seed = seed * 6364136223846793005u + 1442695040888963407u;
            text[k] = (char)(seed >> 56);
        }
        (void)snprintf(head, sizeof head, "*3\r\n$3\r\nACL\r\n$7\r\nDELUSER\r\n$%zu\r\n", size);
        lines[0] = '\0';
        client_queue_text(client, head);
        client_queue(client, text, size);
        say(client, "");
        size_t quotes = 0, at = 0;
        for (; lines[at] >= ' ' && lines[at] <= '~'; at++)
            quotes += lines[at] == '"';
        assert_int_equal(quotes, 8);
        assert_string_equal(lines + at - 1, "\"\n");
    }
    world_destroy(world);
}

/* ----------------------------------------------------------------------------------------- password reset */

static void ask_for_reset(const char *user, bool gives_all_rights)
{
    reset = (struct fl_password_reset){.is_asked = true, .request.gives_all_rights = gives_all_rights};
    (void)snprintf(reset.request.user, sizeof reset.request.user, "%s", user);
    fl_server_hash_password("new", reset.request.hash);
    lines[0] = '\0';
}

static int reset_password(struct world *world, const char *user, bool gives_all_rights)
{
    ask_for_reset(user, gives_all_rights);
    world_wait(world, 500000);
    assert_false(reset.is_asked);
    return reset.answer.result;
}

TEST(test_a_forwarded_command_needs_the_right_for_itself_and_is_logged_with_its_member)
{
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world), *ann = client_connect(world);
    say(client, "ACL SETUSER ann on nopass +fairlead|status");
    expect(ann, "AUTH ann any", OK);
    lines[0] = '\0';
    expect_part(ann, "FAIRLEAD FORWARD n2 MEMBER REMOVE n3", "-NOPERM");
    assert_int_equal(world->node->forwarded.to, 0);
    expect_part(ann, "FAIRLEAD FORWARD n2 STATUS", "not connected");
    assert_false(world->node->forwarded.is_change);
    expect_part(client, "FAIRLEAD FORWARD n3 TRANSFER n1", "[FL3027]");
    assert_true(world->node->forwarded.is_change && world->node->forwarded.to == 0xabc3);
    assert_int_equal(world->node->forwarded.known, UINT64_MAX);
    assert_non_null(strstr(lines, "outcome=refused " WHO " to=\"n3\" command=\"FAIRLEAD TRANSFER n1\""));
    say(client, "MULTI");
    expect_part(client, "FAIRLEAD FORWARD n2 STATUS", "-ERR unknown subcommand");
    world_destroy(world);
}

TEST(test_a_reset_replaces_the_passwords_once_and_is_logged)
{
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    say(client, "ACL SETUSER default >lost");
    assert_int_equal(reset_password(world, "default", false), FL_PASSWORD_RESET_DONE);
    expect_lines("audit: outcome=done by=\"fairlead reset-password\" "
                 "command=\"ACL SETUSER default resetpass >(hidden)\"\n");
    expect_part(client, "AUTH lost", "-WRONGPASS");
    expect(client, "AUTH new\r\nACL SETUSER default resetpass >later", OK OK);
    world_wait(world, 5000000);
    expect(client, "AUTH later", OK);
    world_destroy(world);
}

TEST(test_a_reset_gives_rights_only_if_it_is_asked_to)
{
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    say(client, "ACL SETUSER root on >lost +acl\r\nACL SETUSER default off -@all");
    assert_int_equal(reset_password(world, "ann", false), FL_PASSWORD_RESET_NO_USER);
    assert_int_equal(reset_password(world, "a b", true), FL_PASSWORD_RESET_REFUSED);
    assert_int_equal(reset_password(world, "root", false), FL_PASSWORD_RESET_IS_LIMITED);
    assert_int_equal(reset_password(world, "default", false), FL_PASSWORD_RESET_IS_OFF);
    assert_int_equal(reset_password(world, "ann", true), FL_PASSWORD_RESET_DONE);
    expect_part(client, "AUTH new", "-WRONGPASS");
    expect(client, "AUTH ann new\r\nSET a 1", OK OK);
    assert_int_equal(reset_password(world, "default", true), FL_PASSWORD_RESET_DONE);
    expect(client, "AUTH new\r\nSET a 1", OK OK);
    world_destroy(world);
}

TEST(test_a_reset_without_a_quorum_proposes_nothing_then_or_later)
{
    struct world *world = begin();
    const uint64_t proposed = world->node->proposed;
    world->node->holds_reads = true;
    ask_for_reset("default", false);
    world_wait(world, 6000000);
    assert_false(reset.is_asked);
    assert_int_equal(reset.answer.result, FL_PASSWORD_RESET_UNAVAILABLE);
    world->node->holds_reads = false;
    world_wait(world, 1000000);
    assert_int_equal(world->node->proposed, proposed);
    world->node->holds_proposals = true;
    ask_for_reset("default", false);
    world_wait(world, 1000000);
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    assert_int_equal(reset.answer.result, FL_PASSWORD_RESET_UNKNOWN);
    assert_int_equal(world->node->proposed, proposed + 1);
    world_destroy(world);
}

/* users_test.c - users as clients meet them: ACL, AUTH and HELLO; what becomes of calls on their way when
 * rights change; and users in pictures of the state. */
#include "keyspace/acl/acl.h"
#include "keyspace/entry/levels.h"
#include "server/state/loading.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define DENIED(command) "-NOPERM this user has no permissions to run the '" command "' command\r\n"
#define DENIED_KEY "-NOPERM this user has no permissions to access one of the keys used as arguments\r\n"
#define WRONG "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
#define ANONYMOUS "-NOAUTH Authentication required.\r\n"

static struct world *begin(void)
{
    struct world *world = world_create();
    world_wait(world, 200000); /* It has seen that its node is ready. */
    return world;
}

static struct fl_io_stream *log_in(struct world *world, const char *name)
{
    char line[128];
    struct fl_io_stream *client = client_connect(world);
    snprintf(line, sizeof line, "AUTH %s pw\r\n", name);
    client_send(client, line);
    expect_text(client, OK);
    return client;
}

TEST(test_a_user_may_do_what_it_was_given)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL WHOAMI", "$7\r\ndefault\r\n");
    expect(admin, "ACL SETUSER ann on >pw ~a* +@string -append +acl|whoami", OK);
    struct fl_io_stream *ann = log_in(world, "ann");
    expect(ann, "ACL WHOAMI", "$3\r\nann\r\n");
    expect(ann, "SET a1 x", OK);
    expect(ann, "GET a1", "$1\r\nx\r\n");
    expect(ann, "SET b1 x", DENIED_KEY);
    expect(ann, "APPEND a1 x", DENIED("append"));
    expect(ann, "ACL SETUSER ann +@all", DENIED("acl|setuser"));
    expect(ann, "AUTH ann wrong", WRONG);
    expect(ann, "AUTH bob pw", WRONG);
    expect(ann, "ONCE t SET b1 x", DENIED_KEY);
    expect(ann, "ONCE t SET a1 y", OK);
    client_send(ann, "RESET\r\nACL WHOAMI\r\n");
    expect_text(ann, "+RESET\r\n$7\r\ndefault\r\n");
    world_destroy(world);
}

TEST(test_a_transaction_with_a_call_that_is_denied_is_discarded)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw ~a* +@all -del -exec", OK);
    struct fl_io_stream *ann = log_in(world, "ann");
    client_send(ann, "MULTI\r\nSET a1 x\r\nDEL a1\r\nEXEC\r\n");
    expect_text(ann, OK QUEUED DENIED("del") "-EXECABORT Transaction discarded because of: NOPERM this user "
                                             "has no permissions to run the 'exec' command\r\n");
    expect(admin, "ACL SETUSER ann +exec", OK);
    client_send(ann, "MULTI\r\nSET a1 x\r\nDEL a1\r\nEXEC\r\n");
    expect_text(ann,
                OK QUEUED DENIED("del") "-EXECABORT Transaction discarded because of previous errors.\r\n");
    expect(ann, "GET a1", "$-1\r\n");
    world_destroy(world);
}

/* Each is allowed when it comes, and not any more where its entry stands, or its moment is. */
TEST(test_calls_on_their_way_have_the_rights_of_where_they_stand_in_the_log)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw ~* +@all", OK);
    struct fl_io_stream *writes = log_in(world, "ann"), *reads = log_in(world, "ann");
    struct fl_io_stream *both = log_in(world, "ann");
    world->node->automatic = false;
    client_send(admin, "ACL SETUSER ann -set -get\r\n");
    client_send(writes, "SET a x\r\n");
    client_send(both, "MULTI\r\nINCR n\r\nSET a x\r\nEXEC\r\n");
    client_send(reads, "GET a\r\n");
    world->node->automatic = true;
    world_run(world);
    expect_text(admin, OK);
    expect_text(writes, DENIED("set"));
    expect_text(
        both, OK QUEUED QUEUED
        "*2\r\n:1\r\n-NOPERM ACLs rules changed between the moment the transaction was accumulated and "
        "the EXEC call. This command is no longer allowed for the following reason: no permission to "
        "execute the command or subcommand\r\n");
    expect_text(reads, DENIED("get"));
    expect(admin, "EXISTS a", ":0\r\n");
    world_destroy(world);
}

TEST(test_who_was_deleted_and_made_anew_is_another_user)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw ~* +@all", OK);
    struct fl_io_stream *ann = log_in(world, "ann");
    world->node->automatic = false;
    client_send(admin, "MULTI\r\nACL DELUSER ann\r\nACL SETUSER ann on >pw ~* +@all\r\nEXEC\r\n");
    client_send(ann, "SET a x\r\n");
    world->node->automatic = true;
    world_run(world);
    expect_text(admin, OK QUEUED QUEUED "*2\r\n:1\r\n+OK\r\n");
    expect_text(ann, "-NOPERM this user was deleted\r\n");
    assert_true(ann->was_shutdown);
    ann = log_in(world, "ann");
    expect(ann, "SET a x", OK);
    world_destroy(world);
}

TEST(test_requirepass_is_a_password_of_the_default_user_and_needs_the_right_to_set_users)
{
    struct world *world = begin();
    world->node->status.level = FL__AGREEMENT_LEVEL;
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw +config", OK);
    expect_part(log_in(world, "ann"), "CONFIG SET requirepass hers", "-NOPERM");
    expect(admin, "CONFIG SET requirepass first", OK);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "PING", ANONYMOUS);
    expect(client, "AUTH first", OK);
    expect(admin, "ACL SETUSER default >second", OK);
    expect(client, "AUTH first", OK);
    expect(admin, "CONFIG SET requirepass pw", OK);
    client = client_connect(world);
    expect(client, "AUTH first", WRONG);
    expect(client, "AUTH second", WRONG);
    expect(client, "AUTH pw", OK);
    expect(admin, "ACL SETUSER default nopass", OK);
    client = client_connect(world);
    expect(client, "PING", "+PONG\r\n");
    expect(admin, "AUTH x",
           "-ERR AUTH <password> called without any password configured for the default user. Are you sure "
           "your configuration is correct?\r\n");
    world_destroy(world);
}

TEST(test_nobody_can_lock_out_everybody)
{
    static const char refusal[] = "-ERR this would leave no user who can log in and run ACL SETUSER; "
                                  "create such a user first; nothing was changed\r\n";
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER default off", refusal);
    expect(admin, "ACL SETUSER default resetpass", refusal);
    expect(admin, "ACL SETUSER default -@admin", refusal);
    expect(admin, "ACL SETUSER root on >pw +@all", OK);
    expect(admin, "ACL SETUSER default off", OK);
    expect(admin, "ACL DELUSER root", refusal);
    struct fl_io_stream *root = client_connect(world);
    expect(root, "PING", ANONYMOUS);
    expect(root, "AUTH root pw", OK);
    expect(root, "ACL SETUSER default on", OK);
    expect(admin, "ACL DELUSER root", ":1\r\n");
    world_destroy(world);
}

TEST(test_a_listener_who_may_not_hear_any_more_is_sent_away)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw &a* &b* +@all", OK);
    struct fl_io_stream *a = log_in(world, "ann"), *b = log_in(world, "ann");
    expect(a, "SUBSCRIBE a1", "*3\r\n$9\r\nsubscribe\r\n$2\r\na1\r\n:1\r\n");
    expect(b, "PSUBSCRIBE b*", "*3\r\n$10\r\npsubscribe\r\n$2\r\nb*\r\n:1\r\n");
    expect(admin, "ACL SETUSER ann resetchannels &b*", OK);
    world_run(world);
    assert_true(a->was_shutdown);
    assert_false(b->was_shutdown);
    world_destroy(world);
}

TEST(test_no_password_is_in_the_log)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    world->node->automatic = false;
    client_send(admin, "ACL SETUSER ann on >topsecret <topsecret\r\n");
    const struct fl_request *request = node_find(world->node, ASK_PROPOSE);
    assert_null(memmem(request->data, request->size, "topsecret", 9));
    assert_non_null(memmem(request->data, request->size, "ann", 3));
    world->node->automatic = true;
    world_run(world);
    expect_text(admin, OK);
    world_destroy(world);
}

/* The node has started, and may have the user in entries that it does not know to be committed yet. */
TEST(test_a_login_waits_until_the_node_knows_its_users)
{
    struct world *world = world_create();
    world->node->status.ready = world->server->loading->has_loaded = false;
    struct fl_io_stream *admin = client_connect(world), *ann = client_connect(world);
    world->node->holds_reads = true;
    client_send(ann, "AUTH ann pw\r\n");
    expect_text(ann, "");
    expect(admin, "ACL SETUSER ann on >pw +@all", OK);
    world->node->status.ready = true;
    world->node->holds_reads = false;
    world_wait(world, 300000);
    expect_text(ann, OK);
    world_destroy(world);

    world = world_create();
    world->node->status.ready = world->server->loading->has_loaded = false;
    struct fl_io_stream *eve = client_connect(world);
    world->node->holds_reads = true;
    world->node->status.role = FL_FOLLOWER;
    world->node->status.leader = world->node->status.peers[1].member.id;
    client_send(eve, "HELLO 3 AUTH eve pw\r\n");
    expect_text(eve, "");
    world_wait(world, 4200000);
    expect_text(eve, "-LOADING n1 has not read yet which users there are; safe to retry [FL3016]\r\n");
    world_destroy(world);
}

/* The other node has acknowledged a change that this one has not applied yet. */
TEST(test_nobody_is_refused_by_old_rights_or_passwords)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw ~* +@all -del", OK);
    struct fl_io_stream *ann = log_in(world, "ann"), *bob = client_connect(world);
    world->node->automatic = false;
    client_send(ann, "DEL a\r\n");
    client_send(bob, "AUTH bob pw\r\n");
    expect_text(ann, "");
    expect_text(bob, "");
    /* It comes with the moment that both wait for. */
    client_send(admin, "MULTI\r\nACL SETUSER ann +del\r\nACL SETUSER bob on >pw\r\nEXEC\r\n");
    world->node->automatic = true;
    world_run(world);
    expect_text(ann, ":0\r\n");
    expect_text(bob, OK);
    expect(bob, "DEL a", DENIED("del"));
    world_destroy(world);
}

TEST(test_refusals_are_logged_and_counted)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw +@all ~a", OK);
    struct fl_io_stream *ann = log_in(world, "ann");
    expect(ann, "GET b", DENIED_KEY);
    expect(ann, "GET b", DENIED_KEY);
    client_send(admin, "ACL LOG\r\n");
    world_run(world);
    const char *text = admin->output;
    assert_non_null(strstr(text, "*1\r\n*14\r\n$5\r\ncount\r\n:2\r\n$6\r\nreason\r\n$3\r\nkey\r\n"
                                 "$7\r\ncontext\r\n$8\r\ntoplevel\r\n$6\r\nobject\r\n$1\r\nb\r\n"
                                 "$8\r\nusername\r\n$3\r\nann\r\n"));
    assert_non_null(strstr(text, "user=ann"));
    world_destroy(world);
}

/* Whatever users there are, members show each other how they are, and no more. */
TEST(test_a_member_may_look_and_nothing_else)
{
    struct fl_server_options options;
    world_options(&options);
    options.node.pass = 0xabc;
    struct world *world = world_create_with(&options);
    world_wait(world, 200000);
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw +@all", OK);
    expect(admin, "ACL SETUSER default off", OK);
    struct fl_io_stream *member = client_connect(world);
    expect(member, "FAIRLEAD HISTORY", ANONYMOUS);
    expect(member, "AUTH \"a member\" 0000000000000abd", WRONG);
    expect(member, "AUTH \"a member\" \"\"", WRONG);
    expect(member, "AUTH \"a member\" 0000000000000abc", OK);
    client_send(member, "FAIRLEAD VIEW\r\n");
    assert_memory_equal(client_take(member), "*4\r\n", 4);
    expect(member, "CLIENT SETNAME web", OK);
    expect(member, "GET a", DENIED("get"));
    expect(member, "FAIRLEAD STATUS", DENIED("fairlead|status"));
    expect(member, "ACL WHOAMI", DENIED("acl|whoami"));
    expect(member, "AUTH ann pw", OK);
    expect(member, "ACL WHOAMI", "$3\r\nann\r\n");
    client_send(member, "ACL LOG\r\n"); /* Which pass a node has is no business of who reads this. */
    assert_null(strstr(client_take(member), "auth"));
    world_destroy(world);
}

static void send_large(struct fl_io_stream *client)
{
    const size_t size = 2u << 20;
    char *value = malloc(size);
    memset(value, 'x', size);
    client_queue_text(client, "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2097152\r\n");
    client_queue(client, value, size);
    client_send(client, "\r\n");
    free(value);
}

/* Large writes wait in a line until the node has room for them. */
TEST(test_who_is_refused_while_it_waits_for_room_holds_up_nobody)
{
    struct world *world = world_create();
    struct fl_io_stream *refused = client_connect(world), *other = client_connect(world),
                        *client = client_connect(world);
    expect(client, "ACL SETUSER ann on nopass ~* +@all", "+OK\r\n");
    expect(refused, "AUTH ann x", "+OK\r\n");
    world->node->room_max = 1u << 20;
    send_large(refused);
    send_large(other);
    expect(client, "ACL SETUSER ann -set", "+OK\r\n");
    expect_text(other, "");
    world->node->room_max = 0;
    world->node->machine.room(world->node->machine.state, world->node);
    world_run(world);
    expect_text(refused, "-NOPERM this user has no permissions to run the 'set' command\r\n");
    expect_text(other, "+OK\r\n");
    world_destroy(world);
}

TEST(test_a_check_that_takes_too_long_names_its_limit_and_follows_new_rules)
{
    static char name[40001], line[41000];
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world);
    memset(name, 'a', sizeof name - 1);
    (void)snprintf(line, sizeof line, "ACL SETUSER ann on >pw +@all ~*[%.2000s]b ~a*", name);
    expect_part(admin, line, OK);
    struct fl_io_stream *ann = log_in(world, "ann");
    (void)snprintf(line, sizeof line, "GET %s", name);
    expect_part(ann, line, "fewer or simpler patterns");
    expect(admin, "ACL LOG", "*0\r\n");
    expect(admin, "ACL SETUSER ann resetkeys ~a*", OK);
    expect_part(ann, line, "$-1\r\n");
    world_destroy(world);
}

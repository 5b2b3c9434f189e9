/* refusal_rights_test.c - each check of a user's rights refuses something here: every command by the table
 * tests/rights/commands.txt, and each way in which a call can reach the keyspace. */
#include "base/number.h"
#include "keyspace/acl/acl.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/store/database.h"
#include "server/state/command_table.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define CHANGED "-NOPERM ACLs rules changed"
#define TABLE FL_SOURCE_DIR "/tests/rights/commands.txt"

enum { WORDS_MAX = 16, LINE_SIZE = 256 };

/* A server, and the connection of its default user. */
struct scene {
    struct world *world;
    struct fl_io_stream *admin;
};

static const char *ask(struct fl_io_stream *client, const char *prefix, const char *call)
{
    client_queue_text(client, prefix);
    client_queue_text(client, call);
    client_send(client, "\r\n");
    return client_take(client);
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static struct scene begin(void)
{
    struct scene scene = {.world = world_create()};
    world_wait(scene.world, 200000);
    scene.admin = client_connect(scene.world);
    return scene;
}

static void set_user(const struct scene *scene, const char *name_and_rules)
{
    assert_string_equal(ask(scene->admin, "ACL SETUSER ", name_and_rules), OK);
}

static struct fl_io_stream *log_in(const struct scene *scene, const char *name)
{
    char line[LINE_SIZE];
    struct fl_io_stream *client = client_connect(scene->world);
    snprintf(line, sizeof line, "%s pw", name);
    assert_string_equal(ask(client, "AUTH ", line), OK);
    return client;
}

/* A new connection of the user ann, who gets exactly these rules. */
static struct fl_io_stream *ann_with(const struct scene *scene, const char *rules)
{
    assert_string_equal(ask(scene->admin, "ACL SETUSER ann reset on >pw ", rules), OK);
    return log_in(scene, "ann");
}

/* ---------------------------------------------------------------------------------------------- the table */

struct row {
    char text[LINE_SIZE];
    const char *words[WORDS_MAX];
    uint32_t count;
    bool is_dangerous;
    const struct fl__command *command;
};

/* These users differ only in their rights for the key or channel "k". All have every right for "ok". */
static const struct {
    const char *name, *rules;
    const char *passes; /* The marks of the table for which the user may name "k". */
} users[] = {
    {"owner", "owner on >pw +@all ~ok &ok ~k &k", "<read> <write> <both> <name> <channel> <pattern>"},
    {"reader", "reader on >pw +@all ~ok &ok %R~k", "<read> <name>"},
    {"writer", "writer on >pw +@all ~ok &ok %W~k", "<write> <name>"},
    {"stranger", "stranger on >pw +@all ~ok &ok", ""},
};

static bool read_row(FILE *table, struct row *row)
{
    struct fl__bytes args[WORDS_MAX];
    do {
        if (fgets(row->text, sizeof row->text, table) == NULL)
            return false;
    } while (row->text[0] == '#');
    row->is_dangerous = row->text[0] == '!';
    row->count = 0;
    char *rest = row->text + row->is_dangerous;
    for (const char *word; (word = strtok_r(rest, " \n", &rest)) != NULL; row->count++) {
        assert_true(row->count < WORDS_MAX);
        row->words[row->count] = word;
        args[row->count] = fl__bytes_of(word);
    }
    row->command = fl__command_find(&fl__commands, args, row->count, NULL);
    if (row->command == NULL)
        fail_msg("the table has a call of %s that is none", row->words[0]);
    return true;
}

static FILE *open_table(void)
{
    FILE *table = fopen(TABLE, "re");
    assert_non_null(table);
    return table;
}

/* The row's call with "k" as word `at`, and "ok" for its other keys and channels. */
static void write_call(const struct row *row, uint32_t at, char call[LINE_SIZE])
{
    size_t size = 0;
    for (uint32_t k = 0; k < row->count; k++) {
        const char *word = row->words[k][0] != '<' ? row->words[k] : k == at ? "k" : "ok";
        size += (size_t)snprintf(call + size, LINE_SIZE - size, "%s ", word);
    }
}

static void check_dry_run(const struct scene *scene, const char *user, const char *call, bool is_allowed)
{
    char prefix[LINE_SIZE];
    snprintf(prefix, sizeof prefix, "ACL DRYRUN %s ", user);
    const char *reply = ask(scene->admin, prefix, call);
    if (is_allowed ? strcmp(reply, OK) != 0 : strstr(reply, "has no permissions") == NULL)
        fail_msg("%s%s: %s", prefix, call, reply);
}

/* A call that is denied is also denied in ONCE, in a script and in a transaction. */
static void check_real_call(const struct scene *scene, const char *user, const char *call, bool is_allowed)
{
    struct fl_io_stream *client = log_in(scene, user);
    const char *reply = ask(client, "", call);
    if (begins_with(reply, "-NOPERM") == is_allowed)
        fail_msg("%s: %s: %s", user, call, reply);
    if (is_allowed)
        return;
    reply = ask(client, "ONCE token ", call);
    if (!begins_with(reply, "-NOPERM") && !(begins_with(reply, "-ERR") && strstr(reply, "ONCE") != NULL))
        fail_msg("%s: ONCE %s: %s", user, call, reply);
    reply = ask(client, "EVAL \"return redis.call(unpack(ARGV))\" 0 ", call);
    if (!begins_with(reply, "-ERR The user executing") &&
        !begins_with(reply, "-ERR This Redis command is not") &&
        !begins_with(reply, "-ERR this command may be answered differently"))
        fail_msg("%s: script with %s: %s", user, call, reply);
    reply = ask(client, "MULTI\r\n", call);
    if (!begins_with(reply, OK "-NOPERM"))
        fail_msg("%s: MULTI %s: %s", user, call, reply);
    assert_true(begins_with(ask(client, "", "EXEC"), "-EXECABORT"));
}

TEST(test_the_table_has_every_command)
{
    bool is_listed[FL__ACL_ROWS_MAX] = {false};
    struct row row;
    FILE *table = open_table();
    while (read_row(table, &row))
        is_listed[row.command - fl__commands.rows] = true;
    fclose(table);
    for (uint32_t k = 0; k < fl__commands.count; k++) {
        const struct fl__command *command = &fl__commands.rows[k];
        if (!is_listed[k] && (!command->is_container || fl__command_takes(command, 1)))
            fail_msg("add a call of %s to " TABLE, command->name);
    }
}

TEST(test_each_key_and_channel_needs_the_right_that_the_table_names)
{
    char call[LINE_SIZE];
    struct row row;
    FILE *table = open_table();
    struct scene scene = begin();
    while (read_row(table, &row)) {
        if (scene.world->stream_count > 200) { /* A world has room for 256 connections. */
            world_destroy(scene.world);
            scene = begin();
        }
        for (size_t u = 0; u < sizeof users / sizeof *users; u++) {
            set_user(&scene, users[u].rules);
            write_call(&row, 0, call);
            check_dry_run(&scene, users[u].name, call, true);
            for (uint32_t at = 1; at < row.count; at++) {
                if (row.words[at][0] != '<')
                    continue;
                const bool is_allowed = strstr(users[u].passes, row.words[at]) != NULL;
                write_call(&row, at, call);
                check_dry_run(&scene, users[u].name, call, is_allowed);
                check_real_call(&scene, users[u].name, call, is_allowed);
            }
        }
    }
    fclose(table);
    world_destroy(scene.world);
}

TEST(test_each_command_needs_a_login_and_a_rule_that_allows_it)
{
    char call[LINE_SIZE];
    struct row row;
    FILE *table = open_table();
    const struct scene scene = begin();
    set_user(&scene, "careful on >pw ~* &* +@all -@dangerous");
    struct fl_io_stream *nobody = ann_with(&scene, "~* &*");
    set_user(&scene, "default >secret");
    struct fl_io_stream *anonymous = client_connect(scene.world);
    while (read_row(table, &row)) {
        const char *name = row.words[0];
        write_call(&row, 0, call);
        check_dry_run(&scene, "careful", call, !row.is_dangerous);
        if (!strcmp(name, "auth") || !strcmp(name, "hello") || !strcmp(name, "quit") ||
            !strcmp(name, "reset")) {
            check_dry_run(&scene, "ann", call, true);
            continue;
        }
        if (strstr(ask(nobody, "", call), "NOPERM this user has no permissions to run") == NULL)
            fail_msg("%s needs no right", call);
        if (strstr(ask(anonymous, "", call), "NOAUTH") == NULL)
            fail_msg("%s needs no login", call);
    }
    fclose(table);
    world_destroy(scene.world);
}

/* -------------------------------------------------------------------------------------------------- rules */

TEST(test_a_rule_allows_no_more_than_it_says)
{
    static const struct {
        const char *rules, *allowed, *denied;
    } cases[] = {
        {"+@all &* ~a", "get a", "get b"},
        {"+@all &* %R~*", "get a", "set a 1"},
        {"+@all ~* &a", "publish a 1", "publish b 1"},
        {"~* &* +get", "get a", "del a"},
        {"+@all ~* &* -del", "get a", "del a"},
        {"+@all ~* &* -@write", "get a", "del a"},
        {"+@all ~a*", "get ab", "get Ab"},
        {"+@all &a*", "subscribe ab", "subscribe Ab"},
        {"+@all &a?", "psubscribe a?", "psubscribe a*"},
        {"+config|get", "config get a", "config set a 1"},
        {"+select|1", "select 1", "select 2"},
        {"+select|12", "select 12", "select 1"},
        {"+incr|a ~*", "incr a", "decr a"},
        {"+get +select|1 -@connection ~*", "get a", "select 1"},
        {"+get ~a (+set ~b)", "set b 1", "set a 1"},
        {"+get ~a (+set ~b)", "get a", "get b"},
        {"+mget ~a (+mget ~b)", "mget b", "mget a b"},
        {"+@all ~* resetkeys ~a", "get a", "get b"},
        {"+@all &* resetchannels &a", "publish a 1", "publish b 1"},
        {"+get ~a (+get ~b) clearselectors", "get a", "get b"},
    };
    const struct scene scene = begin();
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        struct fl_io_stream *ann = ann_with(&scene, cases[k].rules);
        check_dry_run(&scene, "ann", cases[k].allowed, true);
        if (!begins_with(ask(ann, "", cases[k].denied), "-NOPERM"))
            fail_msg("%s allows %s", cases[k].rules, cases[k].denied);
    }
    world_destroy(scene.world);
}

TEST(test_a_script_has_the_rights_of_its_caller)
{
    const struct scene scene = begin();
    struct fl_io_stream *ann = ann_with(&scene, "+@all -incr ~a &a");
    expect(ann, "EVAL \"return redis.call('set', 'a', 1)\" 0", OK);
    expect_part(ann, "EVAL \"return redis.call('incr', 'a')\" 0", "can't run this command");
    expect_part(ann, "EVAL \"return redis.call('get', 'b')\" 0", "can't access");
    expect(scene.admin, "SET b secret", OK); /* The last entry is that of a user with all rights. */
    expect_part(ann, "EVAL_RO \"return redis.call('get', 'b')\" 0", "can't access");
    expect_part(ann, "MULTI\r\nEVAL_RO \"return redis.call('get', 'b')\" 0\r\nEXEC", "can't access");
    expect_part(ann, "EVAL \"return redis.call('publish', 'b', 1)\" 0", "can't publish");
    expect(ann, "EVAL \"return redis.acl_check_cmd('get', 'a')\" 0", ":1\r\n");
    expect(ann, "EVAL \"return redis.acl_check_cmd('get', 'b')\" 0", "$-1\r\n");
    expect_part(ann, "EVAL_RO \"return redis.call('del', 'a')\" 0", "not allowed from read-only scripts");
    expect_part(ann, "EVAL \"return redis.call('acl', 'setuser', 'ann', '~*')\" 0",
                "not allowed from script");
    world_destroy(scene.world);
}

/* ------------------------------------------------------------------------- rights that end during a call */

/* The calls pass the first check when they arrive. The change comes before them in the log. */
static const char *overtake(const struct scene *scene, struct fl_io_stream *client, const char *change,
                            const char *calls)
{
    scene->world->node->automatic = false;
    assert_string_equal(ask(scene->admin, "", change), "");
    client_queue_text(client, calls);
    client_send(client, "\r\n");
    scene->world->node->automatic = true;
    world_run(scene->world);
    assert_int_not_equal(client_take(scene->admin)[0], '-');
    return client_take(client);
}

TEST(test_a_call_is_checked_again_where_it_takes_effect)
{
    static const struct {
        const char *change, *calls, *reply;
    } cases[] = {
        {"ACL SETUSER ann resetkeys", "SET a 2", "-NOPERM"},
        {"ACL SETUSER ann resetkeys", "GET a", "-NOPERM"},
        {"ACL SETUSER ann resetkeys", "ONCE token SET a 2", "-NOPERM"},
        {"ACL SETUSER ann resetchannels", "PUBLISH a 1", "-NOPERM"},
        {"ACL SETUSER ann resetchannels", "SUBSCRIBE a", "-NOPERM"},
        {"ACL SETUSER ann -get", "MULTI\r\nGET a\r\nEXEC", OK QUEUED "*1\r\n" CHANGED},
        {"ACL SETUSER ann -get", "MULTI\r\nINCR n\r\nGET a\r\nEXEC", OK QUEUED QUEUED "*2\r\n:1\r\n" CHANGED},
        {"ACL SETUSER ann -info", "MULTI\r\nINCR m\r\nINFO\r\nEXEC", OK QUEUED QUEUED "*2\r\n:1\r\n" CHANGED},
        {"ACL DELUSER ann", "SET a 2", "-NOPERM this user was deleted"},
    };
    const struct scene scene = begin();
    expect(scene.admin, "SET a 1", OK);
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const char *reply =
            overtake(&scene, ann_with(&scene, "+@all ~* &*"), cases[k].change, cases[k].calls);
        if (!begins_with(reply, cases[k].reply))
            fail_msg("%s, %s: %s", cases[k].change, cases[k].calls, reply);
    }
    expect(scene.admin, "GET a", "$1\r\n1\r\n");
    world_destroy(scene.world);
}

TEST(test_a_blocked_client_gets_no_element_after_it_has_lost_the_key)
{
    const struct scene scene = begin();
    struct fl_io_stream *ann = ann_with(&scene, "+@all ~*");
    expect(ann, "BLPOP list 0", "");
    set_user(&scene, "ann resetkeys");
    expect(scene.admin, "RPUSH list secret", ":1\r\n");
    assert_true(begins_with(client_take(ann), "-NOPERM"));
    expect(scene.admin, "LLEN list", ":1\r\n");
    world_destroy(scene.world);
}

TEST(test_a_deleted_user_gets_nothing_more)
{
    static const char anew[] = "MULTI\r\nACL DELUSER ann\r\nACL SETUSER ann on >pw +@all ~*\r\nEXEC";
    const struct scene scene = begin();
    expect(scene.admin, "SET a secret", OK);
    assert_null(strstr(overtake(&scene, ann_with(&scene, "+@all ~*"), "ACL DELUSER ann", "GET a"), "secret"));
    struct fl_io_stream *idle = ann_with(&scene, "+@all ~*");
    assert_false(idle->was_shutdown);
    expect_part(scene.admin, anew, "*2\r\n:1\r\n" OK); /* The same name is another user now. */
    assert_true(idle->was_shutdown);
    world_destroy(scene.world);
}

TEST(test_a_kept_reply_is_not_repeated_without_the_right_for_its_call)
{
    static const char *const calls[] = {"ONCE one GETSET a secret",
                                        "MULTI\r\nINCR n\r\nGETSET a secret\r\nONCE two EXEC"};
    const struct scene scene = begin();
    expect(scene.admin, "SET a secret", OK);
    for (size_t k = 0; k < 2; k++) {
        struct fl_io_stream *ann = ann_with(&scene, "+@all ~*");
        expect_part(ann, calls[k], "secret");
        expect_part(ann, calls[k], "secret");
        const char *reply = overtake(&scene, ann, "ACL SETUSER ann resetkeys ~n", calls[k]);
        assert_non_null(strstr(reply, "-NOPERM"));
        assert_null(strstr(reply, "secret"));
    }
    world_destroy(scene.world);
}

TEST(test_a_kept_reply_of_a_script_is_not_repeated_to_another_user)
{
    static const char *const calls[] = {
        "ONCE one EVAL \"redis.call('INCR', 'n') return redis.call('GET', 'a')\" 0",
        "MULTI\r\nINCR n\r\nEVAL \"return redis.call('GET', 'a')\" 0\r\nONCE two EXEC"};
    const struct scene scene = begin();
    scene.world->node->old_level = FL__ONCE_OWNER_LEVEL; /* The first level at which this holds. */
    world_wait(scene.world, 200000);
    expect(scene.admin, "SET a secret", OK);
    set_user(&scene, "bob on >pw +@all ~a ~n");
    struct fl_io_stream *bob = log_in(&scene, "bob"), *ann = ann_with(&scene, "+@all ~n");
    for (size_t k = 0; k < 2; k++) {
        expect_part(bob, calls[k], "secret");
        const char *reply = ask(ann, "", calls[k]);
        assert_null(strstr(reply, "secret"));
        assert_non_null(strstr(reply, "-DONE"));
        expect_part(bob, calls[k], "secret");
        expect_part(scene.admin, calls[k], "secret"); /* The default user has all rights. */
    }
    expect_part(bob, "ONCE one GET a", "-TOKENUSED");
    expect(bob, "ONCE three INCR n", ":3\r\n"); /* Without a script, the rights for the call are enough. */
    expect(ann, "ONCE three INCR n", ":3\r\n");
    world_destroy(scene.world);
}

TEST(test_a_transaction_does_not_run_after_its_watch_was_denied)
{
    const struct scene scene = begin();
    struct fl_io_stream *ann = ann_with(&scene, "+@all ~*");
    assert_true(begins_with(overtake(&scene, ann, "ACL SETUSER ann resetkeys ~b", "WATCH a"), "-NOPERM"));
    (void)ask(ann, "", "MULTI\r\nSET b 1\r\nEXEC");
    expect(scene.admin, "EXISTS b", ":0\r\n");
    world_destroy(scene.world);
}

TEST(test_a_subscriber_is_disconnected_when_it_loses_a_channel)
{
    static const char *const calls[] = {"SUBSCRIBE a? b?", "PSUBSCRIBE a? b?", "SSUBSCRIBE b?"};
    const struct scene scene = begin();
    for (size_t k = 0; k < 3; k++) {
        struct fl_io_stream *ann = ann_with(&scene, "+@all &a? &b?");
        expect_part(ann, calls[k], "subscribe");
        set_user(&scene, "ann resetchannels &a? (+@all &b?)");
        assert_false(ann->was_shutdown);
        set_user(&scene, "ann clearselectors &b[?]"); /* It matches the name "b?", but is another pattern. */
        assert_int_equal(ann->was_shutdown, k == 1);
        set_user(&scene, "ann resetchannels &a?");
        assert_true(ann->was_shutdown);
    }
    world_destroy(scene.world);
}

/* --------------------------------------------------------------------------------------- changes of users */

TEST(test_one_user_who_can_log_in_and_change_users_always_remains)
{
    static const char *const useless[] = {"off +@all", "resetpass +@all", "+@all -acl|setuser"};
    const struct scene scene = begin();
    for (size_t k = 0; k < 3; k++) {
        assert_string_equal(ask(scene.admin, "ACL SETUSER ann reset on >pw ", useless[k]), OK);
        expect_part(scene.admin, "ACL SETUSER default off", "no user who can log in");
    }
    struct fl_io_stream *ann = ann_with(&scene, "+@all");
    expect_part(ann, "ACL DELUSER default", "cannot be removed");
    expect(ann, "ACL SETUSER default off", OK);
    expect_part(ann, "ACL DELUSER ann", "no user who can log in");
    world_destroy(scene.world);
}

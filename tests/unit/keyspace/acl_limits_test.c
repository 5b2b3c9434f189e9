/* acl_limits_test.c - users at their limits: the work of rules and of checks is bounded and counted. And
 * rules about commands that only Redis has. */
#include "keyspace/acl/acl_absent.h"
#include "keyspace/acl/acl_parse.h"
#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/database.h"
#include "support/sent_entries.h"
#include "support/snapshot_bytes.h"

#define OK "+OK\r\n"

static const struct sent now = {.level = FL__LIMITS_LEVEL};
static const struct sent ann_now = {FL__LIMITS_LEVEL, "ann", NULL, false};
static char text[1 << 20];

static int begin(void **state)
{
    static struct log log;
    log_begin(&log);
    *state = &log;
    return 0;
}

static int end(void **state)
{
    log_end(*state);
    return 0;
}

static void expect_part(const char *reply, const char *part)
{
    if (strstr(reply, part) == NULL)
        fail_msg("replied %s, without %s", reply, part);
}

/* "(PREFIX0 PREFIX1 ...)", whose numbers repeat after `period`. */
static const char *selector_of(const char *prefix, int count, int period)
{
    size_t size = 0;
    for (int k = 0; k < count; k++)
        size += (size_t)snprintf(text + size, sizeof text - size, "%c%s%d", k == 0 ? '(' : ' ', prefix,
                                 k % period);
    (void)snprintf(text + size, sizeof text - size, ")");
    return text;
}

/* What the node that is asked says to a rule: "" if it takes it. */
static const char *judge(const char *rule)
{
    static char answer[512];
    const struct fl__bytes args[] = {fl__bytes_of("acl"), fl__bytes_of("setuser"), fl__bytes_of("ann"),
                                     fl__bytes_of(rule)};
    struct fl__text_list rules;
    struct fl__reply error;
    fl__reply_init(&error, 2, 1 << 16);
    const bool is_taken = fl__acl_prepare(&fl__commands, args, 4, &rules, &error);
    assert_int_equal(is_taken, error.size == 0);
    (void)snprintf(answer, sizeof answer, "%.*s", (int)error.size, error.size > 0 ? error.data : "");
    fl__text_list_release(&rules);
    fl__reply_release(&error);
    return answer;
}

/* ---------------------------------------------------------------------------------------- absent commands */

static void test_rules_may_name_commands_that_only_redis_has(void **state)
{
    static const char *const absent[] = {"-debug",  "+XADD",          "+debug|sleep",   "-xinfo|stream",
                                         "+module", "-function|load", "(~a +get -sort)"};
    static const char *const wrong[] = {"-nothing",          "-debug|sleep",    "+xinfo|nothing",
                                        "+function|nothing", "+xinfo|stream|a", "+debug|"};
    (void)state;
    for (size_t k = 0; k < sizeof absent / sizeof *absent; k++)
        assert_string_equal(judge(absent[k]), "");
    for (size_t k = 0; k < sizeof wrong / sizeof *wrong; k++)
        expect_part(judge(wrong[k]), "Error in ACL SETUSER modifier");
    assert_string_equal(judge("+get|debug"), "");
    assert_string_equal(judge("~-debug"), "");
    for (uint32_t row = 0; row < fl__commands.count; row++) {
        bool is_container;
        if (fl__acl_is_absent(fl__bytes_of(fl__commands.rows[row].name), &is_container))
            fail_msg("%s has a row: take it out of acl_absent.c", fl__commands.rows[row].name);
    }
}

static void test_such_a_rule_is_kept_and_holds_in_a_version_that_has_the_command(void **state)
{
    static uint16_t slots[1 << FL__COMMAND_HASH_BITS];
    struct log *log = *state;
    assert_string_equal(SEND(log, now, "acl", "setuser", "ann", "~*", "+@all", "-debug", "-function|load"),
                        OK);
    assert_string_equal(SEND(log, now, "acl", "setuser", "bob", "~*", "+debug|sleep"), OK);
    snapshot_reload(log);
    expect_part(SEND(log, now, "acl", "list"), "+@all -debug -function|load\r\n");
    expect_part(SEND(log, now, "acl", "getuser", "bob"), "-@all +debug|sleep\r\n");
    assert_string_equal(SEND(log, ann_now, "set", "a", "1"), OK);

    /* The later version has DEBUG in the place of GET. */
    struct fl__command_table table = fl__commands;
    struct fl__command *rows = malloc(table.count * sizeof *rows);
    const ptrdiff_t row = fl__command_named(&table, fl__bytes_of("get")) - table.rows;
    table.rows = memcpy(rows, table.rows, table.count * sizeof *rows);
    table.slots = memcpy(slots, table.slots, sizeof slots);
    rows[row].name = "debug";
    slots[fl__command_hash(fl__bytes_of("debug"), table.factor)] = (uint16_t)(row + 1);
    const struct snapshot snapshot = snapshot_take(log->store);
    fl__store_destroy(log->store);
    log->store = fl__store_create(&table, 1);
    assert_int_equal(snapshot_load(log->store, &snapshot), FL_OK);
    expect_part(SEND(log, now, "acl", "dryrun", "ann", "debug", "sleep"),
                "no permissions to run the 'debug'");
    expect_part(SEND(log, now, "acl", "dryrun", "bob", "debug", "reload"),
                "no permissions to run the 'debug'");
    assert_string_equal(SEND(log, now, "acl", "dryrun", "bob", "debug", "sleep"), OK);
    free(rows);
}

/* -------------------------------------------------------------------------------------------------- rules */

static void test_rules_within_a_selector_count_for_the_limit_of_a_call(void **state)
{
    (void)state;
    assert_string_equal(judge(selector_of("~", 12000, 10)), "");
    expect_part(judge(selector_of("~", 12001, 10)), "Too many rules for one call");
    assert_string_equal(judge(selector_of("+get|", 1000, 10)), "");
    expect_part(judge(selector_of("+get|", 1300, 10)), "Too many rules for one call");
    expect_part(judge(selector_of("~a-pattern-of-thirty-bytes-or-so", 5000, 10)),
                "Too many rules for one call");
}

static void test_a_limit_of_users_discards_the_transaction(void **state)
{
    struct log *log = *state;
    struct sent queued = {.level = FL__LIMITS_LEVEL, .in_transaction = true};
    const char *large = selector_of("~a-pattern-of-thirty-bytes-or-so", 2000, 2000);
    assert_string_equal(
        SEND(log, queued, "acl", "setuser", "ann", large),
        "-EXECABORT Transaction discarded because of: a user with its rules may take 64 KiB, and "
        "all users 1024 KiB; nothing was changed [FL3006]\r\n");
    expect_part(SEND(log, now, "acl", "setuser", "ann", large), "1024 KiB; nothing was changed [FL3006]\r\n");
    queued.level--;
    assert_string_equal(
        SEND(log, queued, "acl", "setuser", "ann", large),
        "*1\r\n-ERR a user with its rules may take 64 KiB, and all users 1024 KiB; nothing was "
        "changed [FL3006]\r\n");
    queued.level++;
    expect_part(SEND(log, queued, "acl", "setuser", "ann", selector_of("+get|", 257, 257)),
                "-EXECABORT Transaction discarded because of: A user, or a selector, may have 256 rules");
}

/* ------------------------------------------------------------------------------------------------- checks */

/* A pattern that takes about `size` steps for each byte of a name of a's. */
static const char *slow_pattern(const char *before, size_t size, const char *behind)
{
    static char pattern[4096];
    memset(text, 'a', size);
    (void)snprintf(pattern, sizeof pattern, "%s*[%.*s]b%s", before, (int)size, text, behind);
    return pattern;
}

static const char *name_of(size_t size)
{
    memset(text, 'a', size);
    text[size] = '\0';
    return text;
}

static void test_checks_count_as_work_also_in_scripts(void **state)
{
    struct log *log = *state;
    SEND(log, now, "acl", "setuser", "ann", "+@all", slow_pattern("~", 100, ""), "~a*");
    assert_string_equal(SEND(log, ann_now, "set", name_of(1000), "1"), OK);
    assert_true(log->store->work.written > 500000);
    SEND(log, ann_now, "eval", "return redis.acl_check_cmd('get', ARGV[1])", "0", name_of(1000));
    assert_true(log->store->work.written > 500000);

    /* One node runs this script, so the write that it tries is work of the read. */
    const struct fl__bytes name = fl__bytes_of("ann");
    const struct fl__sender ann = {.name = name, .born = fl__users_find(&log->store->users, name)->born};
    fl__store_set_asker(log->store, &ann);
    read_state(log, "eval_ro redis.pcall('del',string.rep('a',1000)) 0");
    fl__store_set_asker(log->store, NULL);
    assert_true(log->store->work.read > 500000);
    assert_true(log->store->work.written < 10000);
}

static enum fl__denied check_within(struct log *log, struct fl__acl_steps steps, const char *command)
{
    const struct fl__bytes name = fl__bytes_of(name_of(100)),
                           args[] = {fl__bytes_of(command), name, name, name};
    uint32_t arg;
    return fl__user_check_within(&steps, fl__users_find(&log->store->users, fl__bytes_of("ann")),
                                 &fl__commands, fl__command_named(&fl__commands, args[0]), args, 4, &arg);
}

static void test_all_selectors_and_channels_of_a_check_share_its_steps(void **state)
{
    struct log *log = *state;
    const struct fl__acl_steps few = {.left = 25000}, enough = {.left = 35000}, legacy = {1, true, NULL};
    SEND(log, now, "acl", "setuser", "ann", "+subscribe", slow_pattern("&", 100, ""), "&a*");
    for (int k = 0; k < 3; k++)
        SEND(log, now, "acl", "setuser", "ann", slow_pattern("(+set ~", 100, ")"));
    SEND(log, now, "acl", "setuser", "ann", "(+set ~a*)");
    for (int k = 0; k < 2; k++) {
        const char *command = k == 0 ? "set" : "subscribe";
        assert_int_equal(check_within(log, few, command), FL__DENIED_LIMIT);
        assert_int_equal(check_within(log, enough, command), FL__ALLOWED);
        assert_int_equal(check_within(log, legacy, command), FL__ALLOWED);
    }
}

static void test_checks_count_for_the_time_limit_of_a_script(void **state)
{
    struct log *log = *state;
    const char *script = "for k = 1, 100 do redis.acl_check_cmd('get', ARGV[1]) end return 1";
    SEND(log, now, "config", "set", "script-time-limit", "10");
    SEND(log, now, "acl", "setuser", "ann", "+@all", slow_pattern("~", 100, ""));
    assert_string_equal(SEND(log, ann_now, "eval", script, "0", "a"), ":1\r\n");
    expect_part(SEND(log, ann_now, "eval", script, "0", name_of(1000)), "nothing was changed");
}

static void test_a_new_script_costs_more_among_many(void **state)
{
    struct log *log = *state;
    SEND(log, now, "eval", "return 1", "0");
    const uint64_t among_few = log->store->work.written;
    for (int k = 0; k < 300; k++) {
        (void)snprintf(text, sizeof text, "return -%d", k);
        SEND(log, now, "script", "load", text);
    }
    SEND(log, now, "eval", "return 2", "0");
    assert_true(log->store->work.written >= among_few + 2000);
}

static void test_a_check_that_takes_too_long_rolls_the_script_back(void **state)
{
    struct log *log = *state;
    const char *script = "redis.call('incr', 'a') return redis.pcall('get', ARGV[1])";
    SEND(log, now, "acl", "setuser", "ann", "+@all", "~a", slow_pattern("~", 2000, ""));
    expect_part(SEND(log, ann_now, "eval", script, "0", name_of(40000)),
                "simpler patterns; nothing was changed");
    assert_string_equal(SEND(log, now, "get", "a"), "$-1\r\n");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(test_rules_may_name_commands_that_only_redis_has),
        TEST(test_such_a_rule_is_kept_and_holds_in_a_version_that_has_the_command),
        TEST(test_rules_within_a_selector_count_for_the_limit_of_a_call),
        TEST(test_a_limit_of_users_discards_the_transaction),
        TEST(test_checks_count_as_work_also_in_scripts),
        TEST(test_all_selectors_and_channels_of_a_check_share_its_steps),
        TEST(test_checks_count_for_the_time_limit_of_a_script),
        TEST(test_a_new_script_costs_more_among_many),
        TEST(test_a_check_that_takes_too_long_rolls_the_script_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

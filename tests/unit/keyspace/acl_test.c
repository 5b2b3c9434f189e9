/* acl_test.c - the rules of ACL SETUSER, and what a user may do by them. What is expected is what a Redis 7.0
 * says to the same. */
#include "keyspace/acl/acl_parse.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/acl/acl_text.h"
#include "support/store_log.h"
#include "support/test.h"

struct one {
    struct fl__user *user;
    struct fl__reply text; /* The latest refusal, or what was printed. */
};

static struct one begin(void)
{
    struct one one = {.user = fl__user_create(fl__bytes_of("u"), 7)};
    assert_non_null(one.user);
    fl__reply_init(&one.text, 2, 1 << 24);
    return one;
}

static void end(struct one *one)
{
    fl__user_destroy(one->user);
    fl__reply_release(&one->text);
}

static const char *text_of(struct fl__reply *reply)
{
    const char zero = '\0';
    fl__reply_raw(reply, (struct fl__bytes){&zero, 1});
    return reply->data;
}

/* As ACL SETUSER u RULES does it; NULL or the refusal. */
static const char *set(struct one *one, const char *rules)
{
    char words[1024];
    struct fl__bytes args[3 + WORDS_MAX] = {fl__bytes_of("acl"), fl__bytes_of("setuser"), fl__bytes_of("u")};
    struct fl__text_list prepared;
    struct fl__bytes rule;
    size_t at = 0;
    char mark;
    const char *error = NULL;
    snprintf(words, sizeof words, "%s", rules);
    uint32_t count = 3 + split(words, args + 3);
    one->text.size = 0;
    if (!fl__acl_prepare(&fl__commands, args, count, &prepared, &one->text))
        return text_of(&one->text);
    while (error == NULL && fl__text_list_next(&prepared, &at, &mark, &rule))
        error = fl__user_set(one->user, rule);
    fl__user_finish(one->user, &fl__commands);
    fl__text_list_release(&prepared);
    return error;
}

static const char *print(struct one *one)
{
    one->text.size = 0;
    fl__user_print(one->user, &one->text);
    return text_of(&one->text);
}

static void expect_rules(struct one *one, const char *rules, const char *printed)
{
    const char *error = set(one, rules);
    if (error != NULL)
        fail_msg("%s: %s", rules, error);
    assert_string_equal(print(one), printed);
}

/* Of a user who has none yet. */
static void expect_of_new(const char *rules, const char *printed)
{
    struct one one = begin();
    expect_rules(&one, rules, printed);
    end(&one);
}

#define HASH_OF_PW "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"
#define HASH_OF_A "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"
#define HASH_OF_B "3e23e8160039594a33894f6564e1b1348bbd7a0088d42c4acb73eeaed59c009d"

TEST(test_rules_are_told_as_redis_tells_them)
{
    expect_of_new("", "off resetchannels -@all");
    expect_of_new("on >pw ~k* +get +set", "on #" HASH_OF_PW " ~k* resetchannels -@all +get +set");
    expect_of_new("+@read -get", "off resetchannels -@all +@read -get");
    expect_of_new("%R~a* %W~b* %RW~c* &ch* (+get ~x) (+@write %R~y &z)",
                  "off %R~a* %W~b* ~c* resetchannels &ch* -@all (~x resetchannels -@all +get) "
                  "(%R~y resetchannels &z -@all +@write)");
    expect_of_new("ON NOPASS +GET ALLKEYS allchannels", "on nopass ~* &* -@all +get");
    expect_of_new("reset", "off sanitize-payload resetchannels -@all");
    expect_of_new("%rw~q %R~q %W~q %R~z %R~z", "off ~q %R~z resetchannels -@all");
    expect_of_new("( ~x +get )", "off resetchannels -@all (~x resetchannels -@all +get)");
    expect_of_new("(+get) clearselectors (+set)", "off resetchannels -@all (resetchannels -@all +set)");
    expect_of_new("~a ~b resetkeys ~c &a resetchannels", "off ~c resetchannels -@all");
}

TEST(test_of_rules_about_commands_only_those_are_kept_that_count)
{
    expect_of_new("allcommands -config +@all -get -set +set", "off resetchannels +@all -get");
    expect_of_new("+@all -client|id +client", "off resetchannels +@all");
    expect_of_new("+@all -client +client|id", "off resetchannels +@all -client +client|id");
    expect_of_new("+client|id +client", "off resetchannels -@all +client");
    expect_of_new("+config|get +config|set -config", "off resetchannels -@all");
    expect_of_new("+config -config|get", "off resetchannels -@all +config -config|get");
    expect_of_new("+get|a +get|b +GET|c +get|a", "off resetchannels -@all +get|b +get|c +get|a");
    expect_of_new("+get|a +get|b -get", "off resetchannels -@all");
    expect_of_new("+@all -@string +get", "off resetchannels +@all -@string +get");
    /* -get says something only while +@read stands before it. */
    expect_of_new("+@read -get -@read", "off resetchannels -@all");
}

TEST(test_passwords_are_kept_as_hashes)
{
    struct one one = begin();
    expect_rules(&one, ">a >b >a", "off #" HASH_OF_A " #" HASH_OF_B " resetchannels -@all");
    expect_rules(&one, "<a", "off #" HASH_OF_B " resetchannels -@all");
    assert_string_equal(set(&one, "<a"), FL__ACL_NO_PASSWORD);
    expect_rules(&one, "nopass", "off nopass resetchannels -@all");
    expect_rules(&one, "#" HASH_OF_A, "off #" HASH_OF_A " resetchannels -@all");
    expect_rules(&one, "!" HASH_OF_A, "off resetchannels -@all");
    end(&one);
}

#define REFUSED(rule, why) "-ERR Error in ACL SETUSER modifier '" rule "': " why "\r\n"
#define UNKNOWN "Unknown command or category name in ACL"
#define HASH_RULE                                                                                            \
    "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"

TEST(test_wrong_rules_are_refused_as_redis_refuses_them)
{
    static const char *const cases[][2] = {
        {"nosuch", REFUSED("nosuch", "Syntax error")},
        {"on +nosuch", REFUSED("+nosuch", UNKNOWN)},
        {"-nosuch", REFUSED("-nosuch", UNKNOWN)},
        {"+@nosuch", REFUSED("+@nosuch", UNKNOWN)},
        {"-get|x", REFUSED("-get|x", UNKNOWN)},
        {"+get|", REFUSED("+get|", "Syntax error")},
        {"+get|x|y", REFUSED("+get|x|y", UNKNOWN)},
        {"+config|nosuch", REFUSED("+config|nosuch", UNKNOWN)},
        {"+config|get|x", REFUSED("+config|get|x", "Allowing first-arg of a subcommand is not supported")},
        {"+", REFUSED("+", UNKNOWN)},
        {"+@", REFUSED("+@", UNKNOWN)},
        {"#abc", REFUSED("#abc", HASH_RULE)},
        {"!abc", REFUSED("!abc", HASH_RULE)},
        {"%~x", REFUSED("%~x", "Syntax error")},
        {"%RR~x", REFUSED("%RR~x", "Syntax error")},
        {"%X~x", REFUSED("%X~x", "Syntax error")},
        {"%", REFUSED("%", "Syntax error")},
        {"allkeys ~x", REFUSED("~x", "Adding a pattern after the * pattern (or the 'allkeys' flag) is not "
                                     "valid and does not have any effect. Try 'resetkeys' to start with an "
                                     "empty list of patterns")},
        {"&* &x", REFUSED("&x", "Adding a pattern after the * pattern (or the 'allchannels' flag) is not "
                                "valid and does not have any effect. Try 'resetchannels' to start with an "
                                "empty list of channels")},
        {"(", "-ERR Unmatched parenthesis in acl selector starting at '('.\r\n"},
        {"(+get ~x", "-ERR Unmatched parenthesis in acl selector starting at '(+get'.\r\n"},
        {")", REFUSED(")", "Syntax error")},
        {"(on)", REFUSED("(on)", "Syntax error")},
        {"(>x)", REFUSED("(>x)", "Syntax error")},
        {"(-nosuch)", REFUSED("(-nosuch)", UNKNOWN)},
    };
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct one one = begin();
        const char *error = set(&one, cases[k][0]);
        assert_non_null(error);
        assert_string_equal(error, cases[k][1]);
        end(&one);
    }
}

/* "ok", or "command", "key", "channel" with the argument that is why. */
static void expect_right(struct one *one, const char *command, const char *expected)
{
    static const char *const words[] = {"ok", "command", "key", "channel"};
    char text[256], found[64];
    struct fl__bytes args[WORDS_MAX];
    uint32_t arg;
    snprintf(text, sizeof text, "%s", command);
    uint32_t count = split(text, args);
    const struct fl__command *row = fl__command_find(&fl__commands, args, count, NULL);
    assert_non_null(row);
    enum fl__denied denied = fl__user_check(one->user, &fl__commands, row, args, count, &arg);
    if (denied <= FL__DENIED_COMMAND)
        snprintf(found, sizeof found, "%s", words[denied]);
    else
        snprintf(found, sizeof found, "%s %.*s", words[denied], (int)args[arg].size, args[arg].data);
    if (strcmp(found, expected) != 0)
        fail_msg("%s: %s, and not %s", command, found, expected);
}

TEST(test_a_user_may_do_what_its_rules_say_and_nothing_else)
{
    static const char *const cases[][2] = {
        {"get w1", "key w1"},
        {"get r1", "ok"},
        {"set w1 1", "ok"},
        {"set w1 1 get", "key w1"},
        {"set r1 1", "key r1"},
        {"del r1", "command"},
        {"config get x", "ok"},
        {"config set x y", "command"},
        {"bitfield r1 get u8 0", "ok"},
        {"bitfield r1 set u8 0 1", "key r1"},
        {"copy r1 w1", "ok"},
        {"copy w1 r1", "key w1"},
        {"strlen w1", "ok"},
        {"exists w1", "ok"},
        {"ttl w1", "key w1"},
        {"publish c1 x", "ok"},
        {"publish d1 x", "channel d1"},
        {"subscribe c1 d1", "channel d1"},
        {"subscribe c1 c2", "ok"},
        {"psubscribe p* c*", "ok"},
        {"psubscribe c1*", "channel c1*"},
        {"unsubscribe d*", "ok"},
        {"ssubscribe d", "channel d"},
        {"spublish d x", "channel d"},
        {"mset k1 1 r1 1", "key r1"},
        {"mset k1 1 w1 1", "ok"},
        {"rename w1 w2", "key w1"},
        {"rename k1 w2", "ok"},
        {"object encoding w1", "ok"},
        {"expire w1 1", "ok"},
        {"append w1 1", "ok"},
        {"incr w1", "key w1"},
        {"getset w1 1", "key w1"},
        {"setrange w1 1 x", "ok"},
        {"setex w1 1 x", "ok"},
        {"ping", "ok"},
    };
    struct one one = begin();
    assert_null(set(&one, "on nopass %R~r* %W~w* ~k* +@all -del -config|set &c* &p*"));
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++)
        expect_right(&one, cases[k][0], cases[k][1]);
    end(&one);
}

TEST(test_one_selector_must_allow_all_of_a_call)
{
    struct one one = begin();
    assert_null(set(&one, "+get ~a (+set ~b) (+mget|x ~*)"));
    expect_right(&one, "get a", "ok");
    expect_right(&one, "set b 1", "ok");
    expect_right(&one, "get b", "key b");
    expect_right(&one, "set a 1", "key a");
    expect_right(&one, "del a", "command");
    expect_right(&one, "auth x", "ok"); /* Whoever may do nothing may become somebody else. */
    expect_right(&one, "mget X y", "ok");
    expect_right(&one, "mget y x", "command");
    end(&one);
}

TEST(test_hashes_are_those_of_the_standard)
{
    static const struct {
        const char *text, *hash;
    } cases[] = {
        {"", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"},
        {"abc", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"},
        {"abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq",
         "248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1"},
    };
    char hash[FL__SHA256_TEXT_SIZE];
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        fl__sha256_text(fl__bytes_of(cases[k].text), hash);
        assert_memory_equal(hash, cases[k].hash, sizeof hash);
    }
    char *million = malloc(1000000);
    memset(million, 'a', 1000000);
    fl__sha256_text((struct fl__bytes){million, 1000000}, hash);
    assert_memory_equal(hash, "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0",
                        sizeof hash);
    free(million);
}

/* Rules at random: what is read back is the same user, by its text and by its rights. */
TEST(test_users_read_back_are_the_same)
{
    static const char *const rules[] = {"on",
                                        "off",
                                        "nopass",
                                        "resetpass",
                                        "reset",
                                        ">a",
                                        ">b",
                                        "~a*",
                                        "%R~a*",
                                        "%W~a*",
                                        "%R~*",
                                        "%W~*",
                                        "resetkeys",
                                        "allkeys",
                                        "&a",
                                        "resetchannels",
                                        "allchannels",
                                        "+@all",
                                        "-@all",
                                        "+@read",
                                        "-@read",
                                        "+@string",
                                        "-@string",
                                        "+get",
                                        "-get",
                                        "+set",
                                        "-set",
                                        "+get|a",
                                        "+config",
                                        "-config",
                                        "+config|get",
                                        "-config|get",
                                        "+@fast",
                                        "-@fast",
                                        "(~a +get)",
                                        "clearselectors",
                                        "(%R~b -@all +@all -get &x)"};
    uint64_t random = 1;
    for (int round = 0; round < 3000; round++) {
        struct one one = begin();
        struct fl__users users;
        assert_true(fl__users_init(&users, &fl__commands));
        for (int k = 0; k < 12; k++) {
            random = random * 6364136223846793005u + 1442695040888963407u;
            (void)fl__user_set(one.user,
                               fl__bytes_of(rules[(random >> 33) % (sizeof rules / sizeof *rules)]));
        }
        fl__user_finish(one.user, &fl__commands);
        fl__user_print_line(one.user, &one.text);
        assert_int_equal(fl__users_parse(&users, (struct fl__bytes){one.text.data, one.text.size}), FL_OK);
        const struct fl__user *again = fl__users_find(&users, fl__bytes_of("u"));
        const size_t size = one.text.size;
        fl__user_print_line(again, &one.text);
        assert_int_equal(one.text.size, 2 * size);
        assert_memory_equal(one.text.data, one.text.data + size, size);
        assert_memory_equal(again->selectors->allowed, one.user->selectors->allowed,
                            sizeof again->selectors->allowed);
        assert_in_range(size, 1, fl__user_size(again));
        fl__users_release(&users);
        end(&one);
    }
}

/* type_test.c - keys of a type: commands about strings leave other values alone, or replace them. */
#include "keyspace/store/store.h"
#include "support/calls.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

/* A value that no command about strings can read. */
static void make_hash(struct calls *calls, const char *key)
{
    char *value =
        fl__store_make(calls->store, fl__bytes_of(key), FL__TYPE_HASH, FL__FORM_PACKED, 0, FL__NO_DEADLINE);
    assert_non_null(value);
}

TEST(test_commands_about_strings_refuse_other_types)
{
    static const char *const lines[] = {
        "get h",           "set h v get",           "getset h v",      "getdel h",
        "getex h",         "getex h ex 10",         "append h v",      "strlen h",
        "setrange h 0 v",  "getrange h 0 1",        "incr h",          "decrby h 2",
        "incrbyfloat h x", "setbit h 0 1",          "getbit h 0",      "bitcount h",
        "bitpos h 1",      "bitop not t h",         "bitop and h s h", "bitfield h get u8 0",
        "bitcount h 1",    "bitfield h set u8 0 1",
    };
    struct calls calls;
    calls_begin(&calls);
    calls_say(&calls, "set s v");
    make_hash(&calls, "h");
    for (size_t k = 0; k < sizeof lines / sizeof *lines; k++) {
        const char *reply = calls_say(&calls, lines[k]);
        if (strcmp(reply, "-" FL__ERROR_TYPE "\r\n") != 0)
            fail_msg("%s: %s", lines[k], reply);
        assert_string_equal(calls.events, "");
        calls_expect(&calls, "type h", "+hash\r\n");
    }
    calls_expect(&calls, "lcs s h", "-ERR The specified keys must contain string values\r\n");
    calls_end(&calls);
}

TEST(test_what_sets_a_string_replaces_any_value)
{
    static const char *const lines[][2] = {
        {"set h v", "$1\r\nv\r\n"},
        {"mset h w", "$1\r\nw\r\n"},
        {"setex h 10 x", "$1\r\nx\r\n"},
        {"bitop or h s", "$1\r\ns\r\n"},
    };
    struct calls calls;
    calls_begin(&calls);
    calls_say(&calls, "set s s");
    for (size_t k = 0; k < sizeof lines / sizeof *lines; k++) {
        make_hash(&calls, "h");
        calls_expect(&calls, "mget h s", "*2\r\n$-1\r\n$1\r\ns\r\n");
        calls_say(&calls, lines[k][0]);
        calls_expect(&calls, "type h", "+string\r\n");
        calls_expect(&calls, "get h", lines[k][1]);
    }
    calls_end(&calls);
}

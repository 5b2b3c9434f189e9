/* describe_test.c - the description of bytes of an unknown format. */
#include "base/describe.h"
#include "support/test.h"

#include <string.h>

TEST(test_bytes_are_counted_and_escaped)
{
    char text[128], many[65];
    fl__bytes_describe(NULL, 0, text, sizeof text);
    assert_string_equal(text, "0 bytes");
    fl__bytes_describe("%", 1, text, sizeof text);
    assert_string_equal(text, "1 byte: \"%\"");
    fl__bytes_describe("a \0\x1b\"\\\x7f\xff", 8, text, sizeof text);
    assert_string_equal(text, "8 bytes: \"a \\x00\\x1b\\\"\\\\\\x7f\\xff\"");
    memset(many, 'x', sizeof many);
    fl__bytes_describe(many, sizeof many, text, sizeof text);
    assert_int_equal(strlen(text), strlen("65 bytes: \"...\"") + 64);
}

TEST(test_a_small_buffer_gets_whole_escapes)
{
    char text[40];
    for (size_t size = 0; size < sizeof text; size++) {
        memset(text, '#', sizeof text);
        fl__bytes_describe("\1\2\3\4\5\6", 6, text, size);
        assert_int_equal(text[size], '#');
        assert_true(size == 0 || memchr(text, '\0', size) != NULL);
    }
    fl__bytes_describe("\1\2\3\4\5\6", 6, text, 22);
    assert_string_equal(text, "6 bytes: \"\\x01...\"");
}

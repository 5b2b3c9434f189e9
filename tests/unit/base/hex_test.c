/* hex_test.c - hexadecimal digits and escapes, compared with printf(). */
#include "base/hex.h"
#include "support/test.h"

#include <stdbool.h>
#include <stdio.h>

TEST(test_each_byte_has_two_digits_and_no_terminator)
{
    for (unsigned byte = 0; byte < 256; byte++) {
        char text[] = "-----", expected[sizeof text];
        (void)snprintf(expected, sizeof expected, "%02xa0-", byte);
        fl__hex_write((const uint8_t[]){(uint8_t)byte, 0xa0}, 2, text);
        assert_string_equal(text, expected);
    }
}

TEST(test_only_unprintable_and_special_bytes_are_escaped)
{
    for (unsigned byte = 0; byte < 256; byte++) {
        const bool is_plain = byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
        char expected[FL__ESCAPE_SIZE];
        (void)snprintf(expected, sizeof expected, is_plain ? "%c" : "\\x%02x", byte);
        assert_string_equal(FL__ESCAPED((char)byte, "\"\\"), expected);
    }
}

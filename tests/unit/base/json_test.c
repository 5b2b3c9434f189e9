/* json_test.c - integers keep all their digits when they are written, read, or parsed and printed again. */
#include "base/random.h"
#include "fuzz/json_fuzz.c" /* NOLINT(bugprone-suspicious-include) */
#include "support/test.h"

#include <inttypes.h>
#include <stdio.h>

static void assert_printed(cJSON *json, const char *expected)
{
    char *text = cJSON_PrintUnformatted(json);
    assert_string_equal(text, expected);
    free(text);
    cJSON_Delete(json);
}

TEST(test_each_integer_is_written_and_read_with_all_its_digits)
{
    uint64_t random = fl__random_begin(1);
    for (int k = 0; k < 5000; k++) {
        char expected[32];
        const uint64_t value = k == 0 ? UINT64_MAX : (fl__random(&random) >> k % 64) / 10 * 10;
        cJSON *json = cJSON_CreateObject();
        fl__json_add_integer(json, "n", value);
        snprintf(expected, sizeof expected, "{\"n\":%" PRIu64 "}", value);
        assert_printed(json, expected);
        json = fl__json_parse(expected);
        assert_int_equal(fl__json_integer(json, "n"), value);
        assert_printed(json, expected);
    }
}

TEST(test_negative_numbers_and_fractions_have_no_exponent)
{
    cJSON *json = cJSON_CreateObject();
    fl__json_add_signed(json, "a", -1000000000000000);
    fl__json_add_thousandths(json, "b", 0);
    fl__json_add_thousandths(json, "c", 100000);
    fl__json_add_thousandths(json, "d", 1050);
    assert_printed(json, "{\"a\":-1000000000000000,\"b\":0,\"c\":100,\"d\":1.05}");
}

TEST(test_what_is_no_plain_integer_reads_as_zero)
{
    cJSON *json =
        fl__json_parse("{\"exponent\":1.79835711776135e+15,\"negative\":-1,\"fraction\":2.9,\"huge\":1e99,"
                       "\"long\":99999999999999999999,\"text\":\"7\"}");
    assert_int_equal(fl__json_integer(json, "exponent"), 0);
    assert_int_equal(fl__json_integer(json, "negative"), 0);
    assert_int_equal(fl__json_integer(json, "fraction"), 0);
    assert_int_equal(fl__json_integer(json, "huge"), 0);
    assert_int_equal(fl__json_integer(json, "long"), UINT64_MAX);
    assert_int_equal(fl__json_integer(json, "text"), 0);
    assert_int_equal(fl__json_integer(json, "absent"), 0);
    assert_string_equal(fl__json_string(json, "exponent"), "");
    cJSON_Delete(json);
    assert_null(fl__json_parse("{} {}"));
}

TEST(test_the_deepest_text_is_parsed)
{
    char text[2 * CJSON_NESTING_LIMIT + 2] = "";
    memset(text, '[', CJSON_NESTING_LIMIT);
    text[CJSON_NESTING_LIMIT] = '7';
    memset(text + CJSON_NESTING_LIMIT + 1, ']', CJSON_NESTING_LIMIT);
    assert_printed(fl__json_parse(text), text);
}

TEST(test_seeded_texts_give_each_number_its_own_digits)
{
    static const char *const values[] = {"1",         "-20",     "3.5e7",     "true",
                                         "[]",        "[[4],5]", "\"6\"",     "\"\\\\\"",
                                         "\"\\\"7\"", "null",    "{\"8\":9}", "9007199254740993"};
    uint64_t random = fl__random_begin(2);
    for (int round = 0; round < 20000; round++) {
        char text[256] = "[";
        size_t size = 1;
        for (int k = 0; k < 6; k++)
            size += (size_t)snprintf(text + size, sizeof text - size, "%s%c",
                                     values[fl__random_below(&random, sizeof values / sizeof *values)],
                                     k < 5 ? ',' : ']');
        if (round % 2 == 0)
            text[fl__random_below(&random, size)] = "\"\\-0e[],"[fl__random_below(&random, 8)];
        LLVMFuzzerTestOneInput((const uint8_t *)text, size);
    }
    assert_true(number_count > 20000);
}

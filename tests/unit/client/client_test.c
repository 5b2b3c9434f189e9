/* client_test.c - answers are read wherever the bytes are cut, within their limits; and commands are
 * written. */
#include "client/client.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ------------------------------------------------------------------------------------------------ answers */

/* Gives bytes in pieces of a size. */
static enum fl__read read_answer(struct fl__answer *answer, const char *bytes, size_t size, size_t piece)
{
    enum fl__read read = FL__READ_MORE;
    for (size_t at = 0; at < size && read == FL__READ_MORE; at += piece) {
        size_t length = size - at < piece ? size - at : piece;
        assert_true(fl__answer_add(answer, bytes + at, length));
        read = fl__answer_next(answer);
    }
    return read;
}

/* The kinds of the answers in the bytes, given in pieces of a size; '!' if one is none. */
static void read_kinds(const char *bytes, size_t size, size_t piece, char *kinds)
{
    struct fl__answer answer = {.size_max = 4096};
    enum fl__read read = FL__READ_MORE;
    for (size_t at = 0; at < size && read == FL__READ_MORE; at += piece) {
        size_t length = size - at < piece ? size - at : piece;
        bool is_taken = fl__answer_add(&answer, bytes + at, length);
        read = is_taken ? FL__READ_MORE : FL__READ_LONG;
        while (is_taken && (read = fl__answer_next(&answer)) == FL__READ_WHOLE)
            *kinds++ = answer.parts[0].kind;
    }
    if (read != FL__READ_MORE)
        *kinds++ = '!';
    *kinds = '\0';
    fl__answer_release(&answer);
}

TEST(test_answers_are_counted_wherever_they_are_cut)
{
    static const char bytes[] =
        "+OK\r\n:12\r\n$5\r\na\r\nbc\r\n$-1\r\n$0\r\n\r\n_\r\n-ERR no, not\r\n$3\r\n+OK\r\n";
    char kinds[32];
    for (size_t piece = 1; piece <= sizeof bytes; piece++) {
        read_kinds(bytes, sizeof bytes - 1, piece, kinds);
        assert_string_equal(kinds, "+:$_$_-$");
    }
}

TEST(test_what_is_longer_than_its_limit_is_refused)
{
    static const char *const cases[] = {"$4097\r\n", "*2\r\n$4097\r\n"};
    char kinds[32], longest[8192];
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        read_kinds(cases[k], strlen(cases[k]), 3, kinds);
        assert_string_equal(kinds, "!");
    }
    memset(longest, '+', sizeof longest);
    read_kinds(longest, sizeof longest, 100, kinds);
    assert_string_equal(kinds, "!");
}

TEST(test_what_is_no_answer_is_refused)
{
    static const char *const cases[] = {"x\r\n", "$x\r\n",           "$-2\r\n", "*-2\r\n",  "+OK\n",
                                        "\r\n",  "$99999999999\r\n", "$\r\n",   "*1\r\n\n", "HTTP\r\n"};
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct fl__answer answer = {.at = 0};
        assert_int_equal(read_answer(&answer, cases[k], strlen(cases[k]), 2), FL__READ_BAD);
        fl__answer_release(&answer);
    }
}

TEST(test_answers_nest_only_so_deep)
{
    for (unsigned depth = FL__ANSWER_DEPTH; depth <= FL__ANSWER_DEPTH + 1; depth++) {
        struct fl__answer answer = {.at = 0};
        char bytes[256] = "";
        for (unsigned i = 0; i < depth; i++)
            snprintf(bytes + strlen(bytes), sizeof bytes - strlen(bytes), "*1\r\n");
        snprintf(bytes + strlen(bytes), sizeof bytes - strlen(bytes), ":1\r\n");
        enum fl__read read = read_answer(&answer, bytes, strlen(bytes), 1000);
        assert_int_equal(read, depth <= FL__ANSWER_DEPTH ? FL__READ_WHOLE : FL__READ_BAD);
        fl__answer_release(&answer);
    }
}

TEST(test_parts_have_a_limit_when_they_are_announced)
{
    static const struct {
        const char *bytes;
        enum fl__read read;
    } cases[] = {{"*3\r\n", FL__READ_MORE},
                 {"*4\r\n", FL__READ_LONG},
                 {"%2\r\n", FL__READ_LONG},
                 {"~1000000000\r\n", FL__READ_LONG},
                 {"*2\r\n*1\r\n:1\r\n:2\r\n", FL__READ_WHOLE},
                 {"*2\r\n*1\r\n:1\r\n*1\r\n", FL__READ_LONG}};
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct fl__answer answer = {.part_max = 4};
        assert_int_equal(read_answer(&answer, cases[k].bytes, strlen(cases[k].bytes), 2), cases[k].read);
        fl__answer_release(&answer);
        assert_int_equal(answer.part_max, 4);
    }
}

TEST(test_the_bytes_behind_an_answer_stay)
{
    struct fl__answer answer = {.at = 0};
    assert_int_equal(read_answer(&answer, "+a\r\n+b\r\n+", 9, 9), FL__READ_WHOLE);
    fl__answer_drop(&answer);
    assert_int_equal(fl__answer_next(&answer), FL__READ_WHOLE);
    assert_true(fl__part_is(&answer, 0, "b"));
    fl__answer_drop(&answer);
    assert_int_equal(fl__answer_next(&answer), FL__READ_MORE);
    fl__answer_release(&answer);
}

/* Answers of every size, from one that gives them in pieces: the memory is used again, and nothing is
 * lost. */
TEST(test_a_long_row_of_answers_needs_little_memory)
{
    struct fl__answer answer = {.at = 0};
    static char bytes[3000];
    uint64_t number = 0;
    assert_true(fl__answer_add(&answer, NULL, 0));
    for (size_t size = 0; size < 2000; size++) {
        int head = snprintf(bytes, sizeof bytes, "$%zu\r\n", size);
        memset(bytes + head, 'a' + (int)(size % 26), size);
        memcpy(bytes + (size_t)head + size, "\r\n:", 3);
        size_t all = (size_t)head + size + 3;
        all += (size_t)snprintf(bytes + all, sizeof bytes - all, "%zu\r\n", size);
        assert_int_equal(read_answer(&answer, bytes, all, 1 + size % 700), FL__READ_WHOLE);
        assert_int_equal(answer.parts[0].size, size);
        assert_int_equal(strspn(fl__text_at(&answer, 0), (char[]){(char)('a' + size % 26), '\0'}), size);
        size_t taken = answer.size - answer.begin;
        assert_true(taken <= all);
        /* What read_answer() has not given yet. */
        size_t left = all - taken;
        assert_true(fl__answer_add(&answer, bytes + all - left, left));
        assert_int_equal(fl__answer_next(&answer), FL__READ_WHOLE);
        number += (uint64_t)fl__number_at(&answer, 0);
        assert_int_equal(fl__answer_next(&answer), FL__READ_MORE);
    }
    assert_int_equal(number, 1999 * 1000);
    assert_true(answer.room < 64 << 10);
    fl__answer_release(&answer);
}

TEST(test_the_text_of_an_error_is_kept)
{
    struct fl__answer answer = {.at = 0};
    assert_int_equal(read_answer(&answer, "-CLUSTERDO", 10, 10), FL__READ_MORE);
    assert_int_equal(read_answer(&answer, "WN no quorum\r\n", 14, 14), FL__READ_WHOLE);
    assert_int_equal(answer.parts[0].kind, '-');
    assert_string_equal(fl__text_at(&answer, 0), "CLUSTERDOWN no quorum");
    fl__answer_release(&answer);
}

TEST(test_names_are_found_in_maps_and_in_flat_arrays)
{
    static const char *const cases[] = {"%2\r\n+a\r\n*1\r\n+b\r\n+b\r\n:7\r\n",
                                        "*4\r\n+a\r\n*1\r\n+b\r\n+b\r\n:7\r\n"};
    for (size_t k = 0; k < 2; k++) {
        struct fl__answer answer = {.at = 0};
        assert_int_equal(read_answer(&answer, cases[k], strlen(cases[k]), 1000), FL__READ_WHOLE);
        assert_true(fl__part_is(&answer, fl__part_named(&answer, 0, "b"), "7"));
        assert_int_equal(fl__part_named(&answer, 0, "c"), answer.part_count);
        fl__answer_release(&answer);
    }
}

TEST(test_the_shape_of_an_answer_is_told)
{
    struct fl__answer answer = {.at = 0};
    static const char bytes[] = "*4\r\n+a\r\n*2\r\n:1\r\n*0\r\n:-5\r\n$1\r\nb\r\n";
    assert_int_equal(read_answer(&answer, bytes, sizeof bytes - 1, 5), FL__READ_WHOLE);
    assert_true(fl__part_holds(&answer, 0, "$*:$"));
    assert_true(fl__part_holds(&answer, 0, "$*"));
    assert_true(fl__part_holds(&answer, 2, ":*"));
    assert_false(fl__part_holds(&answer, 0, "$*:$:"));
    assert_false(fl__part_holds(&answer, 0, "$:"));
    assert_false(fl__part_holds(&answer, 1, ""));
    assert_false(fl__part_holds(&answer, 7, ""));
    assert_int_equal(fl__number_at(&answer, fl__part_after(&answer, 2)), -5);
    fl__answer_release(&answer);
}

/* ----------------------------------------------------------------------------------------------- commands */

TEST(test_a_command_is_written_as_an_array_of_strings)
{
    struct fl__draft draft = {.size = 0};
    static const struct fl__word words[] = {{"SET", 3}, {"", 0}, {"a\0\r\nbcdefg", 10}};
    static const char expected[] = "*3\r\n$3\r\nSET\r\n$0\r\n\r\n$10\r\na\0\r\nbcdefg\r\n";
    for (size_t k = 0; k < 100; k++)
        fl__draft_command(&draft, words, 3);
    assert_int_equal(draft.size, 100 * (sizeof expected - 1));
    for (size_t k = 0; k < 100; k++)
        assert_memory_equal(draft.bytes + k * (sizeof expected - 1), expected, sizeof expected - 1);
    assert_null(fl__draft_space(&draft, SIZE_MAX));
    fl__draft_release(&draft);
    assert_int_equal(draft.size, 0);
}

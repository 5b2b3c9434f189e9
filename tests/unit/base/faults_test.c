/* faults_test.c - the rows of the table of faults are consistent, and the manual has each of them. */
#include "base/faults.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

/* The host relies on these, so that it needs only one question in the usual case. */
TEST(test_a_stronger_ban_includes_the_weaker_ones)
{
    static const unsigned implies[][2] = {
        {FL__USE_LOG, FL__TAKE_REQUESTS}, {FL__TAKE_REQUESTS, FL__SERVE},   {FL__SHOW_STATE, FL__SERVE},
        {FL__CAMPAIGN, FL__LEAD},         {FL__SERVE_BESIDE_FIT, FL__LEAD}, {FL__SEND_STATE, FL__LEAD},
    };
    for (enum fl__fault_id id = 0; id < FL__NODE_FAULT_COUNT; id++) {
        const struct fl__fault_row *row = fl__fault_row(id);
        assert_int_not_equal(row->forbids, 0);
        assert_in_range(strlen(row->cause), 1, 63); /* The status field "unready". */
        assert_false(strpbrk(row->cause, "\"\\") ||
                     strpbrk(row->remedy, "\"\\")); /* They go into JSON as they are. */
        for (size_t k = 0; k < sizeof implies / sizeof *implies; k++)
            assert_true(!(row->forbids & implies[k][0]) || (row->forbids & implies[k][1]));
    }
}

TEST(test_words_give_back_their_set)
{
    char words[FL__FAULT_WORDS_SIZE];
    for (int a = 0; a < FL__NODE_FAULT_COUNT; a++)
        for (int b = 0; b < FL__NODE_FAULT_COUNT; b++) {
            const uint64_t faults = (uint64_t)1 << a | (uint64_t)1 << b;
            assert_int_equal(fl__faults_parse(fl__faults_print(faults, words)), faults);
        }
    assert_string_equal(fl__faults_print(0, words), "");
    assert_true(fl__faults_parse(fl__faults_print(UINT64_MAX, words)) & 1);
    assert_int_equal(fl__faults_parse(" disk disk_fuller  lagging unknown "), FL__FAULT(LAGGING));
}

TEST(test_the_manual_has_each_row)
{
    static char manual[1 << 15];
    FILE *file = fopen(FL_SOURCE_DIR "/docs/reference/faults.md", "re");
    assert_non_null(file);
    assert_in_range(fread(manual, 1, sizeof manual - 1, file), 1, sizeof manual - 2);
    assert_int_equal(fclose(file), 0);
    for (enum fl__fault_id id = 0; id < FL__NODE_FAULT_COUNT; id++) {
        const struct fl__fault_row *row = fl__fault_row(id);
        const char *serves = row->forbids & FL__SHOW_STATE         ? "nothing"
                             : row->forbids & FL__SERVE            ? "no"
                             : row->forbids & FL__SERVE_BESIDE_FIT ? "if needed"
                                                                   : "yes";
        const char *leads = row->forbids & FL__CAMPAIGN ? "no"
                            : row->forbids & FL__LEAD   ? "if needed"
                                                        : "yes";
        char line[512];
        (void)snprintf(line, sizeof line, "\n| `%s` | %s | %s | %s | %s | %s |\n", row->word, row->cause,
                       serves, leads, row->forbids & FL__SEND_STATE ? "no" : "yes", row->remedy);
        if (!strstr(manual, line))
            fail_msg("docs/reference/faults.md has no row%s", line);
    }
}

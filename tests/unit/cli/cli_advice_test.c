/* cli_advice_test.c - commands in advice: they can be pasted into the shell of whoever reads them. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "cli/help/explanations.h"
#include "support/test.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void check_advice(const char *text, const char *expected)
{
    char out[FL__ADVICE_SIZE];
    assert_string_equal(fl__advice(text, out, sizeof out), expected);
}

TEST(test_a_program_that_is_not_in_the_path_is_named_as_it_was_called)
{
    char *name = program_invocation_name, called[] = "build/fairlead";
    program_invocation_name = called;
    check_advice("fairlead up, or fairlead start n1", "build/fairlead up, or build/fairlead start n1");
    check_advice("`fairlead sim run FILE`; fairlead COMMAND --help",
                 "`build/fairlead sim run FILE`; build/fairlead COMMAND --help");
    check_advice("build/fairlead up", "build/fairlead up");
    program_invocation_name = name;
    check_advice("fairlead up", "fairlead up");
}

TEST(test_what_is_no_command_stays)
{
    char *name = program_invocation_name, called[] = "./fairlead";
    program_invocation_name = called;
    check_advice("another fairlead command; ./fairlead-data; share/doc/fairlead", "another fairlead command; "
                                                                                  "./fairlead-data; "
                                                                                  "share/doc/fairlead");
    check_advice("the user who runs fairlead may not read it", "the user who runs fairlead may not read it");
    check_advice("fairlead", "fairlead");
    program_invocation_name = name;
}

TEST(test_words_are_quoted_where_a_shell_would_split_them)
{
    static const char *const cases[][2] = {
        {"./fairlead-data", "./fairlead-data"},
        {"my data", "'my data'"},
        {"it's", "'it'\\''s'"},
        {"", "''"},
        {"$HOME;rm", "'$HOME;rm'"},
    };
    char out[64];
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++)
        assert_string_equal(fl__shell_word(cases[k][0], out, sizeof out), cases[k][1]);
    errno = EACCES;
    fl__program((char[FL__WORD_SIZE]){0});
    assert_int_equal(errno, EACCES);
}

/* What stood on the command line has to be said again; what the environment says holds still. */
TEST(test_the_next_command_is_about_the_same_cluster)
{
    struct fl__settings settings;
    char out[FL__ADVICE_SIZE] = "";
    fl__settings_init(&settings, fl__verb_find("doctor")->options);
    assert_true(fl__settings_put(&settings, fl__settings_find(&settings, "node"), "db1:7600",
                                 FL__FROM_ENVIRONMENT, 0));
    assert_true(fl__settings_put(&settings, fl__settings_find(&settings, "password-file"), "the secret",
                                 FL__FROM_COMMAND_LINE, 0));
    fl__advice_option(&settings, "node", out, sizeof out);
    fl__advice_option(&settings, "nosuch", out, sizeof out);
    fl__advice_option(&settings, "password-file", out, sizeof out);
    assert_string_equal(out, " --password-file 'the secret'");
    fl__settings_release(&settings);
}

/* Whoever pastes them without --dir may delete another cluster. */
TEST(test_explanations_that_speak_of_fresh_name_the_directory)
{
    for (const struct fl_explanation *page = fl__explanation_after(0); page != NULL;
         page = fl__explanation_after(page->code)) {
        for (const char *at = strstr(page->remedy, "fairlead up --fresh"); at != NULL;
             at = strstr(at + 1, "fairlead up --fresh"))
            assert_memory_equal(at, "fairlead up --fresh --dir PATH", 30);
        for (const char *at = strstr(page->remedy, "fairlead down"); at != NULL;
             at = strstr(at + 1, "fairlead down"))
            assert_memory_equal(at, "fairlead down --dir PATH", 24);
    }
    assert_non_null(strstr(fl__explanation(FL__CODE_RUNNING)->remedy, "--dir PATH"));
    assert_non_null(strstr(fl__explanation(FL__CODE_OTHER_SHAPE)->remedy, "--dir PATH"));
}

/* The causes of error replies. */
#include "client/problem.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

TEST(test_an_error_has_a_cause_and_a_code)
{
    static const struct {
        const char *error;
        enum fl__cause cause;
        unsigned code;
        bool may_pass;
    } cases[] = {
        {"CLUSTERDOWN no leader; not written, safe to retry [FL3001]", FL__CAUSE_UNAVAILABLE, 3001, true},
        {"CLUSTERDOWN n1 cannot confirm its users (its own data says WRONGPASS) [FL3018]",
         FL__CAUSE_WRONGPASS, 3018, false},
        {"CLUSTERDOWN Hash slot not served", FL__CAUSE_ERROR, 0, false},
        {"TIMEOUT outcome unknown [FL3004]", FL__CAUSE_OUTCOME_UNKNOWN, 3004, true},
        {"BUSYKEY Target key name already exists.", FL__CAUSE_EXISTS, 0, false},
        {"ERR Library 'shop' already exists", FL__CAUSE_EXISTS, 0, false},
        {"NOPERM No permissions to access a key", FL__CAUSE_NOPERM_KEY, 0, false},
        {"ERR unknown command 'NOAUTH [FL3001]', with args beginning with: ", FL__CAUSE_UNKNOWN_COMMAND, 0,
         false},
        {"ERR max number of clients reached", FL__CAUSE_MAXCLIENTS, 0, true},
        {"ERR n2 does not lead [FL3021]", FL__CAUSE_ERROR, 3021, false},
        {"ERR [FL300]", FL__CAUSE_ERROR, 0, false},
        {"", FL__CAUSE_ERROR, 0, false},
    };
    struct fl__problem problem;
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        fl__problem_of_error(&problem, cases[k].error);
        assert_int_equal(problem.cause, cases[k].cause);
        assert_int_equal(problem.code, cases[k].code);
        assert_int_equal(fl__problem_may_pass(&problem), cases[k].may_pass);
        assert_string_equal(fl__problem_reply(&problem), cases[k].error);
    }
}

/* An error may quote a user's text, which must change neither its cause nor its code. */
TEST(test_the_middle_of_an_error_decides_nothing)
{
    static const char *const pieces[] = {"[FL3001]",     "[FL",  "]",    "NOAUTH ",
                                         "CLUSTERDOWN ", "%s%n", "\xff", "(its own data says NOPERM)"};
    unsigned seed = 53;
    for (unsigned round = 0; round < 2000; round++) {
        char error[4096];
        struct fl__problem problem;
        char *end = stpcpy(error, "OOM ");
        for (int count = rand_r(&seed) % 100; count > 0; count--)
            end = stpcpy(end, pieces[(size_t)rand_r(&seed) % (sizeof pieces / sizeof pieces[0])]);
        (void)stpcpy(end, " [FL3003]");
        fl__problem_of_error(&problem, error);
        assert_int_equal(problem.cause, FL__CAUSE_OOM);
        assert_int_equal(problem.code, 3003);
    }
}

TEST(test_a_redirection_names_an_address)
{
    static const char *const cases[][2] = {
        {"MOVED 0 db1:7600", "db1:7600"},
        {"MOVED 0 ::1:7600", "[::1]:7600"},
        {"CLUSTERDOWN n1 accepts no clients now: use [::1]:7610; not done, safe to retry [FL3017]",
         "[::1]:7610"},
        {"CLUSTERDOWN n1 accepts no clients now; not done [FL3017]", NULL},
        {"CLUSTERDOWN no quorum: use db1:7600; not done [FL3001]", NULL},
        {"MOVED ", NULL}};
    struct fl__problem problem;
    char address[FL_ADDRESS_MAX];
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        fl__problem_of_error(&problem, cases[k][0]);
        assert_int_equal(fl__problem_redirect(&problem, address), cases[k][1] != NULL);
        if (cases[k][1] != NULL)
            assert_string_equal(address, cases[k][1]);
    }
}

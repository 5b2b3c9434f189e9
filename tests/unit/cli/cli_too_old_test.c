/* cli_too_old_test.c - the program shows only the version of a node before 0.11.0, and acts through none. */
#include "support/test.h"

#include "cli/common/cli.h"
#include "client/problem.h"
#include "support/command_line.h"
#include "support/played.h"

#include <stdlib.h>
#include <string.h>

#define OLD "\"version\":\"0.9.0\",\"leader\":\"n1\",\"level\":16,\"level_known\":16,"
#define PREVIOUS(level) "\"version\":\"0.11.0\",\"leader\":\"n1\",\"level_known\":18,\"level\":" #level ","
#define CURRENT(level) "\"version\":\"0.12.0\",\"leader\":\"n1\",\"level_known\":19,\"level\":" #level ","

/* n1 leads. */
static void start_three(struct played nodes[3], const char *first, const char *second, const char *third)
{
    nodes[0] = (struct played){.name = "n1", .leads = true, .commit = 2, .terms = "11", .more = first};
    nodes[1] = (struct played){.name = "n2", .commit = 2, .terms = "11", .more = second};
    nodes[2] = (struct played){.name = "n3", .commit = 2, .terms = "11", .more = third};
    played_start(nodes, 3);
}

static void assert_names_both_paths(const char *text)
{
    assert_says(text, "upgrade all nodes to 0.11.0 one at a time");
    assert_says(text, "stop all nodes, copy their directories");
}

TEST(test_versions_are_compared_by_their_numbers)
{
    struct fl__problem problem = {.cause = FL__CAUSE_NONE};
    assert_false(fl__problem_of_version(&problem, "0.11.0"));
    assert_false(fl__problem_of_version(&problem, "0.100.0"));
    assert_false(fl__problem_of_version(&problem, "1.0.0"));
    assert_int_equal(problem.cause, FL__CAUSE_NONE);
    assert_true(fl__problem_of_version(&problem, "0.2.0"));
    assert_true(fl__problem_of_version(&problem, "0.10.1"));
    assert_int_equal(problem.cause, FL__CAUSE_TOO_OLD);
}

TEST(test_an_old_cluster_gets_no_verdict_and_no_request)
{
    static const char *const verbs[] = {"status", "doctor", "top", "member remove"};
    struct played nodes[3];
    start_three(nodes, OLD, OLD, OLD);
    for (unsigned k = 0; k < 4; k++) {
        struct ear ear;
        int code;
        begin_listening(&ear);
        char *text = RUN(verbs[k], nodes[0].port, &code, "--timeout", "60s", k == 3 ? "n3" : NULL);
        stop_listening(&ear);
        assert_int_equal(code, FL__EXIT_UNREACHABLE);
        assert_string_equal(text, "");
        assert_says(ear.heard, "n1 is too old");
        assert_says(ear.heard, "n1 runs version 0.9.0");
        assert_names_both_paths(ear.heard);
        free(text);
    }
    played_stop(nodes, 3);
    assert_string_equal(nodes[0].asked, "");
}

TEST(test_an_old_leader_makes_the_health_unknown)
{
    struct played nodes[3];
    int code;
    start_three(nodes, OLD, PREVIOUS(16), PREVIOUS(16));
    char *text = RUN("status", nodes[1].port, &code, "--output", "json", "--timeout", "60s");
    played_stop(nodes, 3);
    assert_int_equal(code, FL__EXIT_UNREACHABLE);
    assert_says(text, "unknown: n1 runs a version before 0.11.0");
    assert_says(text, "\"0.9.0\"");
    free(text);
}

TEST(test_an_old_follower_is_neither_healthy_nor_down)
{
    struct played nodes[3];
    int codes[2];
    start_three(nodes, PREVIOUS(16), PREVIOUS(16), OLD);
    char *status = RUN("status", nodes[0].port, &codes[0], "--timeout", "60s");
    char *doctor = RUN("doctor", nodes[0].port, &codes[1], "--timeout", "60s");
    played_stop(nodes, 3);
    assert_int_equal(codes[0], FL__EXIT_DEGRADED);
    assert_says(status, "degraded: the health of n3 is unknown; 3 of 3 up, 1 too old");
    assert_says(status, "too old: 0.9.0");
    assert_int_equal(codes[1], FL__EXIT_DEGRADED);
    assert_says(doctor, "n3 runs version 0.9.0, which is too old [FL1073]");
    assert_says(doctor, "start the older node with version 0.11.0, which the leader n1 runs");
    assert_null(strstr(doctor, "does not answer"));
    assert_null(strstr(doctor, "out of reach"));
    free(status);
    free(doctor);
}

TEST(test_no_verb_acts_on_an_old_follower)
{
    static const char *const words[][3] = {{"leader", "move", "n3"}, {"drain", "n3"}, {"log", "n3"}};
    struct played nodes[3];
    start_three(nodes, PREVIOUS(16), PREVIOUS(16), OLD);
    for (unsigned k = 0; k < 3; k++) {
        struct ear ear;
        int code;
        begin_listening(&ear);
        free(RUN(words[k][0], nodes[0].port, &code, "--timeout", "60s", words[k][1], words[k][2]));
        stop_listening(&ear);
        assert_int_not_equal(code, FL__EXIT_OK);
        assert_says(ear.heard, "n3 is too old");
    }
    played_stop(nodes, 3);
}

TEST(test_the_previous_release_can_raise_its_level_for_followers_below_the_floor)
{
    struct played nodes[3];
    int code;
    start_three(nodes, PREVIOUS(17), "\"ready\":false,\"faults\":\"below_floor\"," CURRENT(17), PREVIOUS(18));
    nodes[0].later = PREVIOUS(18);
    nodes[1].later = CURRENT(18);
    nodes[0].later_at = nodes[1].later_at = 4;
    char *text = RUN("upgrade", nodes[1].port, &code, "finish", "--timeout", "60s");
    played_stop(nodes, 3);
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "done: the cluster uses level 18\n");
    free(text);
}

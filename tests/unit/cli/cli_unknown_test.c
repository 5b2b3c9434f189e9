/* cli_unknown_test.c - `status` never shows a value for something that it has not found out. */
#include "support/test.h"

#include "cli/show/status.h"
#include "support/doctor_exam.h"

/* Three nodes of this version, of which n1 leads. The command reaches each at its announced address. */
static struct fl__exam *make_cluster(void)
{
    struct fl__exam *exam = make_exam(3);
    for (struct fl__view *view = exam->survey.views; view < exam->survey.views + 3; view++) {
        memcpy(view->announced, view->address, sizeof view->address);
    }
    return exam;
}

static void assert_row(struct fl__survey *survey, unsigned node, const char *role, const char *state)
{
    char said[128];
    fl__survey_judge(survey);
    fl__status_state(survey, node, said, sizeof said);
    assert_string_equal(fl__status_role(survey, &survey->views[node]), role);
    assert_string_equal(said, state);
}

static bool notes_have(struct fl__survey *survey, const char *text)
{
    char said[4000] = "";
    FILE *out = fmemopen(said, sizeof said, "w");
    assert_non_null(out);
    fl__survey_judge(survey);
    fl__status_notes(survey, "", out);
    fclose(out);
    return strstr(said, text) != NULL;
}

static void relay_through_n3(struct fl__view *view)
{
    memcpy(view->relay.name, "n3", sizeof "n3");
    fl__problem_set(&view->problem, FL__CAUSE_SILENT, "no answer within 2 s");
}

TEST(test_a_node_is_not_called_down_if_its_address_answers)
{
    struct fl__exam *exam = make_cluster();
    struct fl__problem *problem = &exam->survey.views[2].problem;
    silence(exam, 2);
    assert_row(&exam->survey, 2, "down", "no answer");
    problem->cause = FL__CAUSE_SILENT;
    assert_row(&exam->survey, 2, "down", "no answer");
    problem->cause = FL__CAUSE_OTHER_CLUSTER;
    assert_row(&exam->survey, 2, "?", "another cluster answers");
    problem->cause = FL__CAUSE_WRONGPASS;
    assert_row(&exam->survey, 2, "?", "not connected");
    problem->cause = FL__CAUSE_TLS;
    assert_row(&exam->survey, 2, "?", "not connected");
    free(exam);
}

TEST(test_a_silent_node_is_not_called_down_if_the_command_may_be_cut_off)
{
    struct fl__exam *exam = make_cluster();
    for (unsigned k = 0; k < 3; k++)
        silence(exam, k);
    exam->survey.views[1].problem.cause = FL__CAUSE_SILENT;
    exam->survey.views[2].problem.cause = FL__CAUSE_NOAUTH;
    assert_row(&exam->survey, 0, "down", "no answer");
    assert_row(&exam->survey, 1, "?", "no answer");
    assert_row(&exam->survey, 2, "?", "not checked");
    free(exam);
}

TEST(test_the_lag_is_unknown_without_an_answer_of_the_leader)
{
    struct fl__exam *exam = make_cluster();
    assert_row(&exam->survey, 1, "follower", "caught up");
    exam->survey.views[0].answers = false;
    assert_row(&exam->survey, 1, "follower", "ready, lag unknown");
    free(exam);
}

TEST(test_a_member_that_a_new_leader_has_not_reached_does_not_lack_the_whole_log)
{
    struct fl__exam *exam = make_cluster();
    struct fl__view *view = &exam->survey.views[2];
    view->connected = false;
    view->match = 0;
    view->applied = 4990;
    assert_int_equal(fl__survey_behind(&exam->survey, view), 10);
    free(exam);
}

TEST(test_a_leader_whose_port_alone_is_out_of_reach_degrades_the_cluster)
{
    struct fl__exam *exam = make_cluster();
    relay_through_n3(&exam->survey.views[0]);
    fl__survey_judge(&exam->survey);
    assert_int_equal(exam->survey.health, FL__DEGRADED);
    assert_non_null(strstr(exam->survey.verdict, "the leader's Redis port cannot be reached from here"));

    make_embedded(exam, "memory");
    fl__survey_judge(&exam->survey);
    assert_int_equal(exam->survey.health, FL__HEALTHY);
    free(exam);
}

TEST(test_through_a_tunnel_the_port_of_the_leader_is_unknown)
{
    struct fl__exam *exam = make_cluster();
    assert_false(notes_have(&exam->survey, "whether clients reach"));
    relay_through_n3(&exam->survey.views[0]);
    relay_through_n3(&exam->survey.views[1]);
    (void)snprintf(exam->survey.views[2].address, FL_ADDRESS_MAX, "127.0.0.1:7600");
    assert_true(notes_have(&exam->survey, "whether clients reach the leader n1 is unknown"));
    assert_int_equal(exam->survey.health, FL__HEALTHY);
    free(exam);
}

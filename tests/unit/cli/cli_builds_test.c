/* cli_builds_test.c - what `status` and `doctor` say of the builds of a replica's program. */
#include "support/test.h"

#include "cli/query/build_state.h"
#include "cli/show/status.h"
#include "support/doctor_exam.h"

static struct fl__exam *make_replicas(unsigned count)
{
    struct fl__exam *exam = make_exam(count);
    make_embedded(exam, "memory");
    exam->program = "fairlead";
    return exam;
}

/* Some part of the verdict or of the notes of `status`. */
static bool status_has(struct fl__exam *exam, const char *text)
{
    char said[4000] = "";
    FILE *out = fmemopen(said, sizeof said, "w");
    assert_non_null(out);
    fl__survey_judge(&exam->survey);
    fl__status_verdict(&exam->survey, out, false);
    fl__status_notes(&exam->survey, "", out);
    fclose(out);
    return strstr(said, text) != NULL;
}

static void set_verdict(struct fl__view *view, const char *verdict, const char *detail)
{
    (void)snprintf(view->build, sizeof view->build, "two 3fa2c1d0");
    (void)snprintf(view->verdict, sizeof view->verdict, "%s", verdict);
    (void)snprintf(view->verdict_detail, sizeof view->verdict_detail, "%s", detail);
}

static void stand_by(struct fl__view *view)
{
    set_verdict(view, "changed", "the attribute seats differs");
    (void)snprintf(view->awaits, sizeof view->awaits, "Start a majority");
    fl__faults_print(FL__FAULT(STANDING_BY) | FL__FAULT(APPLIES_LATE), view->fault_words);
    view->damaged = view->is_suspended = true;
    view->ready = false;
    view->applied = 1;
}

TEST(test_a_standby_is_neither_damaged_nor_lagging_and_counts_for_the_quorum)
{
    struct fl__exam *exam = make_replicas(3);
    stand_by(&exam->survey.views[2]);
    silence(exam, 1);
    assert_true(status_has(exam, "degraded: 2 of 3 up, 1 standing by"));
    assert_true(status_has(
        exam, "n3 stands by (build two 3fa2c1d0): the attribute seats differs\n    Start a majority"));
    assert_false(status_has(exam, "n3 stands by:")); /* The finding of `doctor` would repeat that line. */
    assert_false(status_has(exam, "damaged"));
    ASSERT_FOUND(exam, 4001, 4058);
}

TEST(test_a_cut_is_one_finding_for_all_members)
{
    struct fl__exam *exam = make_replicas(3);
    for (unsigned k = 0; k < 3; k++) {
        stand_by(&exam->survey.views[k]);
        exam->survey.views[k].cut_at = 12;
    }
    assert_true(status_has(exam, "unavailable: 3 of 3 up, 3 standing by") && !status_has(exam, "no leader"));
    assert_true(status_has(
        exam,
        "differs\n  no member serves: the switch to a new release needs an operator\n    Start a majority"));
    ASSERT_FOUND(exam, 4058);
    assert_says("needs an operator");
}

TEST(test_a_member_that_serves_after_an_unconfirmed_replay_gets_a_warning)
{
    static const char *const cases[][2] = {
        {"changed", "only reports"}, {"none", "no trial has confirmed"}, {"differs", "the same build"}};
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        struct fl__exam *exam = make_replicas(3);
        set_verdict(&exam->survey.views[0], "none", "");
        set_verdict(&exam->survey.views[1], cases[k][0], "its reason");
        assert_true(status_has(exam, cases[k][1]));
        ASSERT_FOUND(exam, 4059);
        assert_says("its reason");
    }
}

static struct fl__exam *make_serving(void)
{
    struct fl__exam *exam = make_replicas(3);
    for (unsigned k = 0; k < 3; k++)
        set_verdict(&exam->survey.views[k], "unchanged", "");
    return exam;
}

TEST(test_a_standby_is_a_problem_only_if_no_member_serves)
{
    struct fl__exam *exam = make_serving();
    stand_by(&exam->survey.views[2]);
    ASSERT_FOUND(exam, 4058);
    assert_int_equal(findings.list[0].gravity, FL__WARNING);

    exam = make_serving();
    for (unsigned k = 0; k < 3; k++)
        stand_by(&exam->survey.views[k]);
    ASSERT_FOUND(exam, 4058, 4058, 4058);
    assert_int_equal(findings.list[0].gravity, FL__PROBLEM);
}

static void set_faults(struct fl__view *view, uint64_t faults)
{
    fl__faults_print(faults, view->fault_words);
    view->ready = fl__faults_first(faults, FL__SERVE) == NULL;
    view->damaged = fl__faults_first(faults, FL__SHOW_STATE) != NULL;
}

static const char *state_of(struct fl__exam *exam, unsigned node)
{
    fl__survey_judge(&exam->survey);
    return fl__build_state_word(fl__build_status_of(&exam->survey, &exam->survey.views[node]).state);
}

TEST(test_each_good_verdict_means_that_the_member_serves)
{
    struct fl__exam *exam = make_serving();
    set_verdict(&exam->survey.views[1], "passed", "");
    set_verdict(&exam->survey.views[2], "none", "");
    assert_true(status_has(exam, "  n1 serves (build two 3fa2c1d0)\n  n2 serves (build two 3fa2c1d0)\n"
                                 "  n3 serves (build two 3fa2c1d0)\n"));
    assert_false(status_has(exam, "verdict"));
    fl__rules_apply(exam, &findings);
    assert_int_equal(findings.count, 0);
    free(exam);
}

TEST(test_no_member_with_a_fault_that_forbids_serving_is_said_to_serve)
{
    for (enum fl__fault_id id = 0; id < FL__NODE_FAULT_COUNT; id++) {
        struct fl__exam *exam = make_serving();
        const char *expected = fl__fault_row(id)->forbids & FL__SERVE ? "" : "serves";
        if (id == FL__NODE_FAULT_ON_TRIAL)
            expected = "starting";
        else if (id == FL__NODE_FAULT_STANDING_BY)
            expected = "stands_by";
        set_faults(&exam->survey.views[2], (uint64_t)1 << id);
        assert_string_equal(state_of(exam, 2), expected);
        assert_int_equal(status_has(exam, "n3 serves"), strcmp(expected, "serves") == 0);
        free(exam);
    }
}

TEST(test_a_member_that_does_not_answer_or_has_no_build_has_no_state)
{
    struct fl__exam *exam = make_serving();
    exam->survey.views[1].build[0] = '\0';
    silence(exam, 2);
    assert_string_equal(state_of(exam, 0), "serves");
    assert_string_equal(state_of(exam, 1), "");
    assert_string_equal(state_of(exam, 2), "");
    assert_false(status_has(exam, "n2 serves") || status_has(exam, "n3 serves"));
    free(exam);
}

TEST(test_a_starting_member_shows_its_reason_and_the_next_step)
{
    struct fl__exam *exam = make_serving();
    struct fl__view *view = &exam->survey.views[2];
    char cell[64];
    set_faults(view, FL__FAULT(LOADING) | FL__FAULT(ON_TRIAL) | FL__FAULT(CATCHING_UP));
    set_verdict(view, "on_trial", "it replays its log");
    (void)snprintf(view->awaits, sizeof view->awaits, "Wait for the trial");
    assert_true(status_has(exam, "degraded: 3 of 3 up, 1 starting"));
    assert_true(status_has(
        exam, "n3 is starting (build two 3fa2c1d0): it replays its log\n    Wait for the trial\n"));
    assert_false(status_has(exam, "not ready"));
    fl__status_state(&exam->survey, 2, cell, sizeof cell);
    assert_string_equal(cell, "starting");
    ASSERT_FOUND(exam, 4003);
    assert_says("n3 is starting: it replays its log");
    assert_says("Wait for the trial");
}

TEST(test_a_starting_member_of_0_10_0_gets_the_texts_of_its_fault)
{
    struct fl__exam *exam = make_serving();
    set_faults(&exam->survey.views[2], FL__FAULT(ON_TRIAL));
    set_verdict(&exam->survey.views[2], "on_trial", "");
    assert_true(status_has(exam, fl__fault_row(FL__NODE_FAULT_ON_TRIAL)->cause));
    assert_true(status_has(exam, fl__fault_row(FL__NODE_FAULT_ON_TRIAL)->remedy));
    free(exam);
}

TEST(test_a_member_whose_trial_cannot_go_on_is_not_starting)
{
    const uint64_t obstacles[] = {FL__FAULT(FATAL_ENTRY), FL__FAULT(CALLBACK_STUCK), FL__FAULT(DISK_HUNG)};
    for (size_t k = 0; k < sizeof obstacles / sizeof *obstacles; k++) {
        struct fl__exam *exam = make_serving();
        set_faults(&exam->survey.views[2], FL__FAULT(ON_TRIAL) | obstacles[k]);
        assert_string_equal(state_of(exam, 2), "");
        assert_true(status_has(exam, "n3 does not serve now"));
        free(exam);
    }
}

TEST(test_the_advice_for_a_running_changed_build_names_the_option)
{
    struct fl__exam *exam = make_serving();
    set_verdict(&exam->survey.views[1], "changed", "its reason");
    ASSERT_FOUND(exam, FL__CODE_VERDICT);
    assert_says("trial_only_reports");
}

TEST(test_members_that_serve_with_different_builds_get_one_warning)
{
    struct fl__exam *exam = make_serving();
    (void)snprintf(exam->survey.views[1].build, sizeof exam->survey.views[1].build, "two 00000001");
    (void)snprintf(exam->survey.views[2].build, sizeof exam->survey.views[2].build, "two 00000002");
    assert_true(status_has(exam, "the members serve with different builds"));
    ASSERT_FOUND(exam, 4061);
    assert_says("n1 has two 3fa2c1d0, n2 has two 00000001, n3 has two 00000002");
}

TEST(test_the_other_build_of_a_standby_causes_no_second_finding)
{
    struct fl__exam *exam = make_serving();
    stand_by(&exam->survey.views[2]);
    (void)snprintf(exam->survey.views[2].build, sizeof exam->survey.views[2].build, "three 00000001");
    ASSERT_FOUND(exam, 4058);
}

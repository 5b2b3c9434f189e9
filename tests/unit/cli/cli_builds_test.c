/* cli_builds_test.c - what `status` and `doctor` say of the builds of a replica's program. */
#include "support/test.h"

#include "cli/query/build_state.h"
#include "cli/query/status_reply.h"
#include "cli/show/status.h"
#include "host/common/limits.h"
#include "support/doctor_exam.h"

#include <ctype.h>

static struct fl__exam *make_replicas(unsigned count)
{
    struct fl__exam *exam = make_exam(count);
    make_embedded(exam, "memory");
    exam->program = "fairlead";
    for (unsigned k = 0; k < count; k++)
        exam->survey.views[k].level = exam->survey.views[k].level_known = FL__LEVEL_ONE_BUILD;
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

static void set_build(struct fl__view *view, const char *build)
{
    (void)snprintf(view->build, sizeof view->build, "%s", build);
}

static void set_cause(struct fl__view *view, const char *cause)
{
    (void)snprintf(view->standby_cause, sizeof view->standby_cause, "%s", cause);
}

static void stand_by(struct fl__view *view)
{
    set_build(view, "two 3fa2c1d0");
    set_cause(view, "the cluster runs another build");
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
        exam, "n3 stands by (build two 3fa2c1d0): the cluster runs another build\n    Start a majority"));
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
        "build\n  no member serves: the switch to a new release needs an operator\n    Start a majority"));
    ASSERT_FOUND(exam, 4058);
    assert_says("needs an operator");
}

static struct fl__exam *make_serving(void)
{
    struct fl__exam *exam = make_replicas(3);
    for (unsigned k = 0; k < 3; k++)
        set_build(&exam->survey.views[k], "two 3fa2c1d0");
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

TEST(test_members_with_one_build_serve_without_a_finding)
{
    struct fl__exam *exam = make_serving();
    assert_true(status_has(exam, "  n1 serves (build two 3fa2c1d0)\n  n2 serves (build two 3fa2c1d0)\n"
                                 "  n3 serves (build two 3fa2c1d0)\n"));
    fl__rules_apply(exam, &findings);
    assert_int_equal(findings.count, 0);
    free(exam);
}

TEST(test_no_member_with_a_fault_that_forbids_serving_is_said_to_serve)
{
    for (enum fl__fault_id id = 0; id < FL__NODE_FAULT_COUNT; id++) {
        struct fl__exam *exam = make_serving();
        const char *expected = fl__fault_row(id)->forbids & FL__SERVE ? "" : "serves";
        if (id == FL__NODE_FAULT_BUILD_UNDECIDED)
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
    set_faults(view, FL__FAULT(LOADING) | FL__FAULT(BUILD_UNDECIDED) | FL__FAULT(CATCHING_UP));
    set_cause(view, "no build is chosen");
    (void)snprintf(view->awaits, sizeof view->awaits, "Start a majority");
    assert_true(status_has(exam, "degraded: 3 of 3 up, 1 starting"));
    assert_true(
        status_has(exam, "n3 is starting (build two 3fa2c1d0): no build is chosen\n    Start a majority\n"));
    assert_false(status_has(exam, "not ready"));
    fl__status_state(&exam->survey, 2, cell, sizeof cell);
    assert_string_equal(cell, "starting");
    ASSERT_FOUND(exam, 4003);
    assert_says("n3 is starting: no build is chosen");
    assert_says("Start a majority");
}

TEST(test_a_starting_member_without_a_cause_gets_the_texts_of_its_fault)
{
    struct fl__exam *exam = make_serving();
    set_faults(&exam->survey.views[2], FL__FAULT(BUILD_UNDECIDED));
    assert_true(status_has(exam, fl__fault_row(FL__NODE_FAULT_BUILD_UNDECIDED)->cause));
    assert_true(status_has(exam, fl__fault_row(FL__NODE_FAULT_BUILD_UNDECIDED)->remedy));
    free(exam);
}

TEST(test_a_member_with_a_worse_fault_is_not_starting)
{
    const uint64_t obstacles[] = {FL__FAULT(FATAL_ENTRY), FL__FAULT(CALLBACK_STUCK), FL__FAULT(DISK_HUNG)};
    for (size_t k = 0; k < sizeof obstacles / sizeof *obstacles; k++) {
        struct fl__exam *exam = make_serving();
        set_faults(&exam->survey.views[2], FL__FAULT(BUILD_UNDECIDED) | obstacles[k]);
        assert_string_equal(state_of(exam, 2), "");
        assert_true(status_has(exam, "n3 does not serve now"));
        free(exam);
    }
}

/* Gives n3 the fields about its build that this status of 0.11.0 has. */
static struct fl__exam *make_mixed(const char *fields)
{
    static struct fl__survey heard;
    char status[400];
    struct fl__exam *exam = make_serving();
    struct fl__view *view = &exam->survey.views[2];
    (void)snprintf(status, sizeof status,
                   "{\"name\":\"n3\",\"role\":\"follower\",\"version\":\"0.11.0\",\"level_known\":18,"
                   "\"members\":[],%s}",
                   fields);
    memset(&heard, 0, sizeof heard);
    assert_true(fl__survey_read(status, &heard, "127.0.0.1:7803"));
    set_cause(view, heard.views[0].standby_cause);
    memcpy(view->fault_words, heard.views[0].fault_words, sizeof view->fault_words);
    view->ready = heard.views[0].ready;
    return exam;
}

TEST(test_a_member_of_0_11_0_does_not_look_healthy_during_its_trial_or_after_a_failed_one)
{
    struct fl__exam *exam = make_mixed("\"ready\":false,\"faults\":\"on_trial\"");
    assert_true(status_has(exam, "degraded") && status_has(exam, "n3 does not serve now"));
    ASSERT_FOUND(exam, FL__CODE_BEHIND);

    exam = make_mixed("\"ready\":true,\"verdict_detail\":\"the attribute seats differs\"");
    assert_true(status_has(exam, "n3 serves a state that its replay of the log has not confirmed"));
    ASSERT_FOUND(exam, FL__CODE_DIFFERENT);
    assert_says("the attribute seats differs");
}

static struct fl__exam *make_upgrading(void)
{
    struct fl__exam *exam = make_serving();
    for (unsigned k = 0; k < 3; k++)
        exam->survey.views[k].level = FL__LEVEL_ONE_BUILD - 1;
    return exam;
}

TEST(test_different_builds_that_keep_the_level_down_get_one_warning)
{
    struct fl__exam *exam = make_upgrading();
    (void)snprintf(exam->survey.views[1].build, sizeof exam->survey.views[1].build, "two 00000001");
    assert_true(status_has(exam, "different builds, so the upgrade to level 19 waits"));
    ASSERT_FOUND(exam, FL__CODE_UPGRADE, FL__CODE_BUILDS_DIFFER);
    assert_int_equal(findings.list[1].gravity, FL__WARNING);
}

TEST(test_the_label_of_a_member_that_is_not_upgraded_yet_is_no_other_build)
{
    struct fl__exam *exam = make_upgrading();
    (void)snprintf(exam->survey.views[1].build, sizeof exam->survey.views[1].build, "two");
    exam->survey.views[1].level_known = FL__LEVEL_ONE_BUILD - 1;
    assert_false(status_has(exam, "different builds"));
    free(exam);
}

/* Each letter is a member's build. A member with a capital serves, and one with "-" does not answer. */
static struct fl__exam *make_builds(const char *letters, uint64_t fault)
{
    struct fl__exam *exam = make_replicas((unsigned)strlen(letters));
    for (unsigned k = 0; letters[k] != '\0'; k++) {
        struct fl__view *view = &exam->survey.views[k];
        set_build(view, (const char[]){letters[k], '\0'});
        set_faults(view, islower((unsigned char)letters[k]) ? fault : 0);
        if (letters[k] == '-')
            silence(exam, k);
    }
    return exam;
}

TEST(test_waiting_members_are_said_to_lack_a_majority_only_if_no_rollout_explains_it)
{
    static const struct {
        const char *letters;
        bool lacks_majority;
    } cases[] = {{"abc", true}, {"Abc", true},  {"AAbbc", true}, {"ab", true},    {"AAb", false},
                 {"Ab", false}, {"aab", false}, {"ab-", false},  {"AAAbc", false}};
    const uint64_t faults[] = {FL__FAULT(BUILD_UNDECIDED), FL__FAULT(STANDING_BY)};
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++)
        for (size_t f = 0; f < sizeof faults / sizeof *faults; f++) {
            struct fl__exam *exam = make_builds(cases[k].letters, faults[f]);
            if (status_has(exam, "none has a majority") != cases[k].lacks_majority)
                fail_msg("the builds %s", cases[k].letters);
            free(exam);
        }
}

TEST(test_a_new_cluster_without_a_build_is_unavailable)
{
    struct fl__exam *exam = make_builds("abc", FL__FAULT(BUILD_UNDECIDED));
    assert_true(status_has(exam, "unavailable: 3 of 3 up, 3 starting") && !status_has(exam, "no leader"));
    ASSERT_FOUND(exam, FL__CODE_BUILDS_DIFFER);
    assert_int_equal(findings.list[0].gravity, FL__PROBLEM);
    assert_says("n1 has a, n2 has b, n3 has c");
    assert_says("the option `build`");
}

TEST(test_the_other_build_of_a_standby_causes_no_second_finding)
{
    struct fl__exam *exam = make_serving();
    stand_by(&exam->survey.views[2]);
    (void)snprintf(exam->survey.views[2].build, sizeof exam->survey.views[2].build, "three 00000001");
    ASSERT_FOUND(exam, 4058);
    assert_says("only its compiler, packages or imported settings differ");
}

/* cli_machine_test.c - what `status` and `doctor` say of a state machine that fails, or has other results. */
#include "support/test.h"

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

static void fail_load(struct fl__view *view)
{
    view->damaged = view->is_suspended = true;
    list_faults(view, FL__FAULT(CANNOT_APPLY));
    view->ready = false;
    (void)snprintf(view->machine_problem, sizeof view->machine_problem, "load() has failed");
}

static void stop_at_difference(struct fl__view *view)
{
    view->damaged = view->fatal_is_difference = view->fatal_is_tick = view->fatal_was_applied = true;
    view->fatal = view->results_differ = 12;
    list_faults(view, FL__FAULT(FATAL_ENTRY));
    (void)snprintf(view->results_detail, sizeof view->results_detail, "add() raised NameError");
}

TEST(test_a_failing_callback_comes_before_a_slow_disk)
{
    struct fl__exam *exam = make_replicas(3);
    for (unsigned k = 0; k < 3; k++)
        fail_load(&exam->survey.views[k]);
    exam->survey.views[0].vitals.sync_p99_us = 163840;
    ASSERT_FOUND(exam, 4002, 4006, 4057, 4057, 4057);
    assert_says("follow FL4057");
    assert_non_null(strstr(findings.list[0].facts[3].text, "FL4057"));
    assert_non_null(strstr(findings.list[2].facts[3].text, "stack trace"));
}

TEST(test_a_member_whose_load_fails_counts_for_the_quorum_and_no_disk_is_blamed)
{
    struct fl__exam *exam = make_replicas(3);
    fail_load(&exam->survey.views[2]);
    assert_true(status_has(exam, "degraded: 3 of 3 up, 1 suspended") &&
                status_has(exam, "n3: load() has failed"));
    assert_false(status_has(exam, "damaged"));
    ASSERT_FOUND(exam, 4057);
    assert_says("load() has failed");
    exam = make_replicas(3);
    silence(exam, 1);
    fail_load(&exam->survey.views[2]);
    assert_true(status_has(exam, "degraded: 2 of 3 up, 1 suspended"));
    ASSERT_FOUND(exam, 4001, 4057);
}

TEST(test_a_cluster_in_which_no_member_can_load_is_not_to_be_recovered)
{
    struct fl__exam *exam = make_replicas(3);
    for (unsigned k = 0; k < 3; k++)
        fail_load(&exam->survey.views[k]);
    assert_true(status_has(exam, "unavailable: 3 of 3 up, 3 suspended"));
    ASSERT_FOUND(exam, 4002, 4057, 4057, 4057);
    assert_says("follow FL4057");
}

TEST(test_a_failed_snapshot_is_not_healthy)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].snapshot_failed = 40;
    assert_true(status_has(exam, "degraded: snapshots fail; 3 of 3 up, tolerates 1 failure"));
    ASSERT_FOUND(exam, 4057);
}

TEST(test_different_states_are_not_healthy_until_a_later_comparison_agrees)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].vitals.compared[2] = 40;
    exam->survey.views[1].vitals.differs = 1 << 2;
    assert_true(status_has(exam, "degraded: nodes have different data"));
    exam->survey.views[2].vitals.compared[1] = 50;
    assert_true(status_has(exam, "healthy"));
    free(exam);
}

TEST(test_other_results_are_not_healthy_and_may_be_harmless)
{
    struct fl__exam *exam = make_replicas(3);
    exam->survey.views[1].results_differ = 12;
    assert_true(status_has(exam, "degraded: results differ"));
    ASSERT_FOUND(exam, 4020);
    assert_says("harmless");
    assert_says("checksum");
    exam = make_replicas(3);
    exam->survey.views[1].is_in_doubt = exam->survey.views[1].is_suspended = true;
    list_faults(&exam->survey.views[1], FL__FAULT(IN_DOUBT));
    exam->survey.views[1].ready = false;
    assert_true(status_has(exam, "degraded: 3 of 3 up, 1 suspended"));
    ASSERT_FOUND(exam, 4020);
    assert_says("a comparison of their states");
}

TEST(test_an_overruled_result_is_only_a_warning)
{
    struct fl__exam *exam = make_replicas(3);
    exam->survey.views[1].overruled = 12;
    assert_true(status_has(exam, "healthy"));
    ASSERT_FOUND(exam, 4020);
    assert_int_equal(findings.list[0].gravity, FL__WARNING);
}

TEST(test_an_entry_with_other_results_is_copied_or_accepted_and_never_skipped)
{
    struct fl__exam *exam = make_replicas(3);
    stop_at_difference(&exam->survey.views[2]);
    ASSERT_FOUND(exam, 4028);
    assert_says("add() raised NameError");
    assert_says("copy the state of n1, n2: fairlead skip 12");
    exam = make_replicas(3);
    for (unsigned k = 0; k < 3; k++)
        stop_at_difference(&exam->survey.views[k]);
    assert_true(status_has(exam, "Nothing is lost") && !status_has(exam, " skip"));
    ASSERT_FOUND(exam, 4028);
    assert_says("start a corrected program");
    assert_says("fairlead skip 12 --accept");
    for (unsigned k = 0; k < findings.list[0].fact_count; k++) {
        const char *text = findings.list[0].facts[k].text;
        assert_true(strstr(text, " skip") == NULL || strstr(text, "--accept") != NULL);
    }
}

TEST(test_the_status_shows_the_version_of_each_member_once_one_is_set)
{
    struct fl__exam *exam = make_replicas(3);
    silence(exam, 1);
    exam->survey.views[0].has_application_version = exam->survey.views[2].has_application_version = true;
    assert_false(status_has(exam, "application version"));
    exam->survey.views[2].application_version = 2;
    assert_true(status_has(exam, "application version: 0 on n1, 2 on n3\n"));
    free(exam);
}

TEST(test_a_callback_that_does_not_return_is_named_before_it_counts_as_failed)
{
    struct fl__exam *exam = make_replicas(3);
    struct fl__view *view = &exam->survey.views[2];
    memcpy(view->callback, "apply()", sizeof "apply()");
    view->callback_us = FL__LONG_ENTRY_US - 1;
    assert_true(status_has(exam, "healthy"));
    view->callback_us++;
    view->ready = false;
    assert_true(status_has(exam, "degraded: n3 waits for a callback"));
    ASSERT_FOUND(exam, 4003, 4029);
    assert_says("follow FL4029: n3 has been waiting for the application's apply() for 5 s");
}

TEST(test_the_full_disk_of_a_quarantined_member_is_its_remedy)
{
    struct fl__exam *exam = make_replicas(3);
    struct fl__view *view = &exam->survey.views[2];
    view->outvoted = 40;
    view->damaged = view->snapshot_lacks_space = true;
    list_faults(view, FL__FAULT(QUARANTINED));
    assert_true(status_has(exam, "n3 has a full disk"));
    ASSERT_FOUND(exam, 4020, 4025);
    assert_says("follow FL4025: the disk of n3 had no space");
}

TEST(test_a_lag_is_explained_by_the_disk_that_causes_it)
{
    struct fl__exam *exam = make_replicas(3);
    struct fl__view *view = &exam->survey.views[2];
    view->vitals.sync_us = 700000;
    assert_false(status_has(exam, "disk"));
    view->match -= 20;
    assert_true(status_has(exam, "n3 has a slow disk"));
    exam->survey.placement.preference.zone[0] = 'a';
    view->placement.is_preferred = view->vitals.is_disk_hung = true;
    list_faults(view, FL__FAULT(DISK_HUNG));
    memcpy(view->placement.obstacle, "behind", sizeof "behind");
    assert_true(status_has(exam, "the zone a; n3 has a hung disk"));
    free(exam);
}

TEST(test_suspended_timers_get_one_finding)
{
    struct fl__exam *exam = make_replicas(3);
    exam->survey.views[2].is_deadline_invalid = true;
    ASSERT_FOUND(exam, 4057);
    assert_says("the deadline is invalid; the log of n3");
    exam = make_replicas(3);
    exam->survey.views[0].is_timer_skipped = exam->survey.views[1].is_timer_skipped = true;
    assert_true(status_has(exam, "n2: timers are suspended"));
    ASSERT_FOUND(exam, 4057);
    assert_says("a timer was skipped");
    assert_says("give `build` a new value");
}

TEST(test_the_last_difference_of_results_is_named_too)
{
    for (uint64_t first = 0; first <= 12; first += 12) {
        struct fl__exam *exam = make_replicas(3);
        exam->survey.views[1].results_count = 2;
        exam->survey.views[1].results_last = 40;
        exam->survey.views[1].results_differ = first;
        ASSERT_FOUND(exam, FL__CODE_DIFFERENT);
        assert_says("The last is entry 40");
        assert_says("a restart of n2 after that ends this");
    }
}

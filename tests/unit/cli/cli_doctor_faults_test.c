/* cli_doctor_faults_test.c - `status` and `doctor` print the faults, waits and time-outs of the nodes. */
#include "cli/show/status.h"
#include "support/doctor_exam.h"
#include "support/test.h"

static struct fl__view *report(struct fl__exam *exam, unsigned node, uint64_t faults)
{
    struct fl__view *view = &exam->survey.views[node];
    fl__faults_print(faults, view->fault_words);
    view->ready = fl__faults_first(faults, FL__SERVE) == NULL;
    view->damaged = fl__faults_first(faults, FL__SHOW_STATE) != NULL;
    fl__survey_judge(&exam->survey);
    return view;
}

static void assert_status(struct fl__exam *exam, const char *verdict, const char *state_of_n3)
{
    char text[64];
    fl__survey_judge(&exam->survey);
    fl__status_state(&exam->survey, 2, text, sizeof text);
    assert_string_equal(exam->survey.verdict, verdict);
    assert_string_equal(text, state_of_n3);
}

static void assert_omits(const char *text)
{
    const struct fl__finding *last = &findings.list[findings.count - 1];
    for (unsigned k = 0; k < last->fact_count; k++)
        assert_null(strcasestr(last->facts[k].text, text));
}

TEST(test_each_row_of_the_table_is_printed_with_its_remedy)
{
    /* Other rules print these, from facts that this test does not make up. */
    const uint64_t special = FL__FAULT(REFUSED) | FL__FAULT(LOG_FULL) | FL__FAULT(NO_QUORUM);
    for (enum fl__fault_id id = 0; id < FL__NODE_FAULT_COUNT; id++) {
        if (special >> id & 1)
            continue;
        struct fl__exam *exam = make_exam(3);
        report(exam, 2, (uint64_t)1 << id);
        assert_int_equal(exam->survey.health,
                         fl__fault_row(id)->forbids == FL__LEAD ? FL__HEALTHY : FL__DEGRADED);
        fl__rules_apply(exam, &findings);
        free(exam);
        assert_int_equal(findings.count, 1);
        assert_says(fl__fault_row(id)->word);
        assert_says(fl__fault_row(id)->remedy);
    }
}

TEST(test_a_member_that_has_stored_all_entries_and_applied_few_has_not_caught_up)
{
    struct fl__exam *exam = make_exam(3);
    report(exam, 2, FL__FAULT(APPLIES_LATE) | FL__FAULT(PASSED_OVER))->applied = 4900;
    assert_status(exam, "degraded: 3 of 3 up, 1 lagging, cannot tolerate a failure", "100 to apply");
    ASSERT_FOUND(exam, 4003);
    assert_says("n3 is not ready: it applies committed entries too late");
}

TEST(test_followers_below_the_floor_wait_for_the_upgrade)
{
    const char *remedy = fl__fault_row(FL__NODE_FAULT_BELOW_FLOOR)->remedy;
    char notes[2000] = "";
    struct fl__exam *exam = make_exam(3);
    assert_true(fl__view_is_catching_up(report(exam, 2, FL__FAULT(BELOW_FLOOR)))); /* So `up` waits for it. */
    assert_status(exam, "degraded: 3 of 3 up, 1 waiting for the upgrade, cannot tolerate a failure",
                  "waits for the upgrade");
    FILE *out = fmemopen(notes, sizeof notes, "w");
    assert_non_null(out);
    fl__status_notes(&exam->survey, "", out);
    fclose(out);
    assert_non_null(strstr(notes, "n3 is not ready: its cluster is below level 18"));
    assert_non_null(strstr(notes, remedy));

    report(exam, 0, FL__FAULT(BELOW_FLOOR));
    report(exam, 1, FL__FAULT(BELOW_FLOOR));
    assert_status(exam, "unavailable: 3 of 3 up, 3 waiting for the upgrade", "waits for the upgrade");
    assert_non_null(fl__survey_leader(&exam->survey)); /* So `upgrade finish` can ask it. */
    ASSERT_FOUND(exam, 4003, 4003, 4003);
    assert_says(remedy);
}

TEST(test_held_back_writes_are_reported_with_the_fastest_follower)
{
    struct fl__exam *exam = make_exam(3);
    (void)snprintf(exam->survey.views[0].held_back_by, sizeof exam->survey.views[0].held_back_by, "n3");
    exam->survey.views[2].applied = 4950;
    assert_status(
        exam,
        "degraded: writes are held back, because even n3 applies them slowly; 3 of 3 up, tolerates 1 failure",
        "50 to apply");
    ASSERT_FOUND(exam, 4003);
    assert_says("n1 holds writes back for n3");
}

TEST(test_members_that_are_equally_slow_still_work)
{
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++)
        report(exam, k, FL__FAULT(APPLIES_LATE) | FL__FAULT(NO_QUORUM))->applied = 4900;
    assert_status(exam, "degraded: entries are applied late; 3 of 3 up, tolerates 1 failure", "100 to apply");
    ASSERT_FOUND(exam, 4003, 4003, 4003);
    assert_says("n1 is slow: it applies committed entries too late");
    assert_omits("its disk lacks");
}

TEST(test_a_full_disk_is_one_finding_which_claims_nothing_about_reads)
{
    struct fl__exam *exam = make_exam(3);
    const uint64_t faults =
        FL__FAULT(DISK_FULL) | FL__FAULT(SHORT_OF_SPACE) | FL__FAULT(APPLIES_LATE) | FL__FAULT(PASSED_OVER);
    assert_false(fl__view_is_catching_up(report(exam, 2, faults))); /* So `up` does not wait for it. */
    assert_status(exam, "degraded: 3 of 3 up, 1 with a full disk, cannot tolerate a failure", "disk full");
    ASSERT_FOUND(exam, 4018);
    assert_omits("read");
}

TEST(test_a_fault_of_a_newer_release_is_printed_in_the_words_of_the_node)
{
    struct fl__exam *exam = make_exam(3);
    struct fl__view *view = report(exam, 2, 0);
    view->ready = false;
    memcpy(view->unready, "it is too hot", sizeof "it is too hot");
    ASSERT_FOUND(exam, 4003);
    assert_says("n3 is not ready: it is too hot");
}

TEST(test_requests_that_time_out_are_reported_without_a_fault)
{
    struct fl__exam *exam = make_exam(3);
    report(exam, 2, 0)->vitals.has_late_requests = true;
    ASSERT_FOUND(exam, 4003);
    assert_says("timed out");
}

TEST(test_a_link_that_keeps_breaking_explains_a_lag_while_it_is_up)
{
    for (unsigned breaks = 2; breaks <= 3; breaks++) {
        struct fl__exam *exam = make_exam(3);
        report(exam, 2, FL__FAULT(LAGGING))->vitals.faults[0].breaks = breaks;
        ASSERT_FOUND(exam, 4003, breaks == 3 ? 4017 : 0);
    }
    assert_says("follow FL4017: n1 and n3 keep losing their connection");
}

TEST(test_a_restored_node_that_probes_has_not_moved)
{
    for (unsigned is_older = 0; is_older <= 1; is_older++) {
        struct fl__exam *exam = make_exam(1);
        struct fl__view *view = &exam->survey.views[0];
        memcpy(view->role, "follower", sizeof "follower");
        memcpy(view->peer_listed, "127.0.0.1:7601", sizeof "127.0.0.1:7601");
        view->is_asking = !is_older;
        (void)snprintf(view->waiting, sizeof view->waiting, "%s", is_older ? "" : "asks n2");
        ASSERT_FOUND(exam, is_older ? 4002 : 4052, is_older ? 4014 : 0);
    }
}

static struct fl__exam *fail_snapshot(uint64_t faults)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].snapshot_failed = 40;
    exam->survey.views[2].snapshot_lacks_space = true;
    exam->survey.views[2].vitals.disk_free = 79 << 20;
    report(exam, 2, faults);
    return exam;
}

TEST(test_a_snapshot_that_found_no_space_is_explained_by_the_present_state_of_the_disk)
{
    struct fl__exam *exam = fail_snapshot(0);
    assert_non_null(strstr(exam->survey.verdict, "a disk had no space"));
    ASSERT_FOUND(exam, 4025, 4057);
    assert_says("79 MiB are free");
    assert_says("if there is space now, take a snapshot");

    exam = fail_snapshot(FL__FAULT(NO_INODES));
    ASSERT_FOUND(exam, 4018, 4057);

    exam = fail_snapshot(FL__FAULT(DISK_FULL));
    assert_status(exam, "degraded: 3 of 3 up, 1 with a full disk, cannot tolerate a failure", "disk full");
    ASSERT_FOUND(exam, 4018, 4057);
}

TEST(test_a_single_node_is_not_compared_with_other_voters)
{
    struct fl__exam *exam = make_exam(1);
    report(exam, 0, FL__FAULT(DISK_FULL));
    ASSERT_FOUND(exam, 4014, 4018);
    assert_omits("another voter");
}

TEST(test_a_stuck_callback_has_one_remedy)
{
    struct fl__exam *exam = make_exam(3);
    report(exam, 2, FL__FAULT(CALLBACK_STUCK));
    ASSERT_FOUND(exam, 4057);
    assert_omits("keep its data directory");
}

TEST(test_the_skip_of_an_entry_that_may_have_been_applied_is_printed_with_force)
{
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++) {
        exam->survey.views[k].fatal = 3;
        report(exam, k, FL__FAULT(FATAL_ENTRY))->fatal_was_applied = true;
    }
    ASSERT_FOUND(exam, 4028);
    assert_says("skip 3 --force");
}

/* cli_doctor_lasting_test.c - the rules of `doctor` tell the faults of disks, links and processes apart. */
#include "support/doctor_exam.h"
#include "support/test.h"

static bool mentions(const char *text)
{
    for (unsigned k = 0; k < findings.count; k++)
        for (unsigned i = 0; i < findings.list[k].fact_count; i++)
            if (strstr(findings.list[k].facts[i].text, text) != NULL)
                return true;
    return false;
}

static void hang(struct fl__view *view)
{
    view->ready = false;
    view->vitals.is_disk_hung = true;
    list_faults(view, FL__FAULT(DISK_HUNG));
    view->vitals.sync_wait_us = MINUTE;
}

static struct fl__exam *make_leaderless(void)
{
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++) {
        (void)snprintf(exam->survey.views[k].role, sizeof exam->survey.views[k].role, "follower");
        exam->survey.views[k].leader[0] = '\0';
    }
    return exam;
}

TEST(test_a_follower_that_is_silent_for_its_hung_disk_has_no_bad_link)
{
    struct fl__exam *exam = make_exam(3);
    hang(&exam->survey.views[1]);
    exam->survey.views[0].vitals.silent = 2;
    exam->survey.views[0].vitals.round_trip_us[1] = MINUTE;
    fl__survey_judge(&exam->survey);
    assert_string_equal(exam->survey.verdict,
                        "degraded: 3 of 3 up, 1 with a hung disk, cannot tolerate a failure");
    ASSERT_FOUND(exam, 4043);
    assert_says("the disk of n2 hangs");
}

TEST(test_a_follower_with_a_full_disk_degrades_the_cluster)
{
    struct fl__exam *exam = make_exam(3);
    (void)snprintf(exam->survey.views[1].full, sizeof exam->survey.views[1].full, "disk");
    list_faults(&exam->survey.views[1], FL__FAULT(DISK_FULL));
    fl__survey_judge(&exam->survey);
    assert_string_equal(exam->survey.verdict,
                        "degraded: 3 of 3 up, 1 with a full disk, cannot tolerate a failure");
    ASSERT_FOUND(exam, 4018);
}

TEST(test_a_hung_disk_hides_no_broken_link)
{
    struct fl__exam *exam = make_exam(3);
    hang(&exam->survey.views[1]);
    exam->survey.views[1].vitals.reaches = 3;
    ASSERT_FOUND(exam, 4017, 4043);
}

TEST(test_an_outage_refers_to_the_faults_that_are_reported)
{
    struct fl__exam *exam = make_leaderless();
    hang(&exam->survey.views[1]);
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001, 4002, 4043);
    assert_true(mentions("follow FL4043: the disk of n2 hangs"));
    assert_true(mentions("follow FL4001: n3 does not answer"));
    assert_false(mentions("network") || mentions("firewall") || mentions("unknown"));
}

TEST(test_a_symptom_without_a_reported_cause_is_called_unknown)
{
    ASSERT_FOUND(make_leaderless(), 4002);
    assert_says("unknown: no fault");
    assert_says("n2 reaches n1, n3; it is a follower in term 7");
    assert_false(mentions("network") || mentions("recover"));

    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].match = 1;
    exam->survey.views[2].vitals.sync_us = 2000;
    exam->survey.views[1].vitals.sync_us = 900000; /* That explains nothing about n3. */
    ASSERT_FOUND(exam, 4003, 4006);
    assert_says("unknown: no fault");
    assert_says("its last sync took 2");
}

TEST(test_a_cut_link_is_reported_with_the_error_of_the_dial)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].vitals.reaches = 3;
    ASSERT_FOUND(exam, 4017);
    assert_says("unknown: neither");

    exam = make_exam(3);
    exam->survey.views[1].vitals.reaches = 3;
    memcpy(exam->survey.views[1].vitals.faults[2].dial_error, "no such name", sizeof "no such name");
    ASSERT_FOUND(exam, 4017);
    assert_says("n2 cannot connect to n3: no such name");
    assert_false(mentions("unknown"));
}

/* No node leads, and n2 and n3 are out of service. */
static struct fl__exam *make_damaged_majority(const char *damage, bool has_disk_failed, bool is_data_damaged)
{
    struct fl__exam *exam = make_leaderless();
    for (struct fl__view *view = exam->survey.views + 1; view < exam->survey.views + 3; view++) {
        (void)snprintf(view->damage, sizeof view->damage, "%s", damage);
        view->damaged = true;
        view->vitals.has_disk_failed = has_disk_failed;
        list_faults(view, has_disk_failed   ? FL__FAULT(DISK_FAILED)
                          : is_data_damaged ? FL__FAULT(DATA_DAMAGED)
                                            : FL__FAULT(FAILED));
    }
    return exam;
}

TEST(test_a_fault_that_a_restart_mends_costs_no_data)
{
    ASSERT_FOUND(make_damaged_majority("memory ran out", false, false), 4002, 4008, 4008);
    assert_true(mentions("memory ran out") && mentions("restart the node"));
    assert_false(mentions("recover") || mentions("disk") || mentions("empty directory"));
    ASSERT_FOUND(make_damaged_majority("a sync failed", true, false), 4002, 4008, 4008);
    assert_false(mentions("recover") || mentions("empty directory"));
    ASSERT_FOUND(make_damaged_majority("entry 9 cannot be read", false, true), 4002, 4008, 4008);
    assert_says("first make sure that the data of n2, n3 is gone");
    assert_says("recover --dir");
}

TEST(test_a_node_that_knows_no_voters_needs_no_majority_of_them)
{
    struct fl__exam *exam = make_exam(1);
    struct fl__view *view = &exam->survey.views[0];
    (void)snprintf(view->role, sizeof view->role, "follower");
    view->voter = view->founded = view->ready = false;
    view->last = 0;
    ASSERT_FOUND(exam, 4002);
    assert_says("a member's address in --node");
    assert_false(mentions(" of 0"));
}

TEST(test_a_disk_that_has_just_become_slow_is_found_despite_good_percentiles)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].vitals.sync_us = 99999;
    ASSERT_FOUND(exam, 0);

    exam = make_exam(3);
    exam->survey.views[2].vitals.sync_us = 100000;
    exam->survey.views[2].match = 1;
    ASSERT_FOUND(exam, 4003, 4006);
    assert_says("follow FL4006: the disk of n3 is slow");
    assert_false(mentions("network"));
}

TEST(test_a_disk_that_never_had_room_for_a_snapshot_is_too_small)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].snapshot = 4000;
    exam->survey.views[0].snapshot_size = 1 << 30;
    exam->survey.views[2].vitals.disk_free = 1 << 20;
    ASSERT_FOUND(exam, 4025);
    assert_says("the disk of n3");

    exam = make_exam(3); /* No member has a snapshot. */
    exam->survey.views[2].snapshot_failed = 40;
    exam->survey.views[2].snapshot_lacks_space = true;
    ASSERT_FOUND(exam, 4025, 4057);
    assert_true(mentions("follow FL4025"));
}

TEST(test_a_saturated_link_is_named_without_advice_to_raise_the_time_out)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].vitals.round_trip_us[2] = 8000000;
    exam->survey.views[1].vitals.round_trip_us[0] = 8000000; /* From the time when n2 led. */
    ASSERT_FOUND(exam, 4016);
    assert_says("the link between n1 and n3");
    assert_false(mentions("--election-timeout"));
}

TEST(test_three_restarts_are_a_loop_and_explain_a_missing_connection)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].restarts = 2;
    ASSERT_FOUND(exam, 0);

    exam = make_exam(3);
    exam->survey.views[2].restarts = 3;
    exam->survey.views[2].vitals.reaches = 4;
    ASSERT_FOUND(exam, 4044);
    assert_says("n3 keeps restarting");
}

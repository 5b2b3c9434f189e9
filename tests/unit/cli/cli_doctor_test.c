/* cli_doctor_test.c - the doctor's rules: each over a survey that is made up, as the nodes of a cluster in
 * that state would answer it; and a healthy one over which none has anything to say. */
#include "support/doctor_exam.h"

static void test_of_a_healthy_cluster_there_is_nothing_to_say(void **state)
{
    (void)state;
    for (unsigned count = 3; count <= 9; count += 2)
        ASSERT_FOUND(make_exam(count), 0);
}

static void test_who_is_down_is_named_with_what_starts_it(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->is_local = true;
    exam->program = "fairlead";
    exam->directory = "./fairlead-data";
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001);
    assert_says("n3 does not answer");
    assert_says("10.0.0.3:7600: nothing listens there");
    assert_says("fairlead start n3");
    exam = make_exam(3);
    exam->is_local = true;
    exam->program = "fairlead";
    exam->directory = "./fairlead-data";
    silence(exam, 2);
    fl__problem_set(&exam->survey.views[2].problem, FL__CAUSE_SILENT, "no answer within 2 s");
    ASSERT_FOUND(exam, 4001);
    assert_says("read its log, ./fairlead-data/n3/log");
    assert_says("fairlead stop n3");
    exam = make_exam(3);
    exam->is_local = true;
    exam->guests = 1 << 2; /* It joined, and `up` cannot start it. */
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001);
    assert_says("start n3 with an empty directory");
    assert_says("--join 10.0.0.1:7601 --replace");
    assert_says("if it has --members, it needs nothing else");
    assert_says("--advertise 10.0.0.3");
}

static void test_a_member_without_its_data_is_told_as_that_and_nothing_else(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    struct fl__view *view = &exam->survey.views[2];
    exam->program = "fairlead";
    view->term = view->last = view->commit = view->applied = 0;
    view->connected = view->ready = view->founded = false;
    view->leader[0] = '\0';
    view->vitals.reaches = 4;
    exam->survey.views[0].vitals.reaches = exam->survey.views[1].vitals.reaches = 3;
    ASSERT_FOUND(exam, 4022);
    assert_says("fairlead member replace n3 n3 10.0.0.3:7601");
}

static void test_who_was_removed_is_not_called_damaged(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(4);
    for (unsigned i = 0; i < 4; i++)
        exam->survey.views[i].named_in = i == 3 ? 5 : 9;
    exam->survey.views[3].damaged = true;
    exam->survey.voters = 3;
    ASSERT_FOUND(exam, 4027);
    assert_says("n4 is running, but is no longer a member");
}

static void test_damage_that_the_weekly_reading_found_is_told_with_its_age(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].vitals.scrubbed_us = NOW - UINT64_C(7200000000);
    exam->survey.views[1].vitals.scrubbed_us = NOW - UINT64_C(7200000000);
    exam->survey.views[1].vitals.scrub_found = 3;
    ASSERT_FOUND(exam, 4021);
    assert_says("the disk of n2 has damaged data");
    assert_says("2.0 h ago it was scrubbed: 3 parts had changed");
}

static void test_damage_is_a_hint_once_it_is_repaired_and_a_warning_before(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    struct fl__vitals *vitals = &exam->survey.views[1].vitals;
    vitals->damaged_us = NOW - 2 * MINUTE;
    vitals->unreadable = 17;
    ASSERT_FOUND(exam, 4021);
    assert_int_equal(findings.list[0].gravity, FL__WARNING);
    assert_says("2.0 min ago it found damage in its log");
    assert_says("entry 17 cannot be read");
    exam = make_exam(3);
    exam->survey.views[1].vitals.damaged_us = NOW - 2 * MINUTE;
    ASSERT_FOUND(exam, 4021);
    assert_int_equal(findings.list[0].gravity, FL__HINT);
    assert_says("n2 has repaired damage on its disk");
    exam = make_exam(3);
    exam->survey.views[1].vitals.mended = 1;
    ASSERT_FOUND(exam, 4021);
    assert_says("damage in its snapshot");
    exam = make_exam(3); /* Since then it has read everything, and all was well. */
    exam->survey.views[1].vitals.damaged_us = NOW - 2 * MINUTE;
    exam->survey.views[1].vitals.scrubbed_us = NOW - MINUTE;
    exam->survey.views[1].vitals.mended = 1;
    ASSERT_FOUND(exam, 0);
}

static void test_who_came_back_with_an_older_disk_is_told_for_a_week(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].lost_ago_us = 3 * MINUTE;
    exam->survey.views[2].lost_had = 302;
    exam->survey.views[2].lost_has = 39;
    ASSERT_FOUND(exam, 4024);
    assert_int_equal(findings.list[0].gravity, FL__WARNING);
    assert_says("n3 came back with an older state of its disk");
    assert_says("3.0 min ago it had entries up to 39 only, and had acknowledged entries up to 302 before");
    exam = make_exam(3);
    exam->survey.views[2].lost_ago_us = 8 * 24 * 60 * MINUTE;
    ASSERT_FOUND(exam, 0);
}

static void test_room_for_fewer_than_three_snapshots_is_told(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].snapshot_size = (uint64_t)10 << 30;
    exam->survey.views[1].vitals.snapshots_size = (uint64_t)18 << 30;
    exam->survey.views[1].vitals.disk_free = (uint64_t)12 << 30;
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    exam->survey.views[1].snapshot_size = (uint64_t)10 << 30;
    exam->survey.views[1].vitals.snapshots_size = (uint64_t)18 << 30;
    exam->survey.views[1].vitals.disk_free = (uint64_t)11 << 30;
    ASSERT_FOUND(exam, 4025);
    assert_says("the disk of n2 has no space for another snapshot");
    assert_says("11 GiB are free, and a snapshot needs about 10 GiB");
    exam = make_exam(3); /* It does not tell. */
    exam->survey.views[1].snapshot_size = (uint64_t)10 << 30;
    ASSERT_FOUND(exam, 0);
}

static void test_a_million_terms_are_told_once(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++)
        exam->survey.views[k].vitals.terms = 999999;
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    exam->program = "fairlead";
    for (unsigned k = 0; k < 3; k++)
        exam->survey.views[k].vitals.terms = 1000000;
    ASSERT_FOUND(exam, 4026);
    assert_says("there were 1000000 terms with a leader");
}

static void test_without_a_quorum_it_says_who_reaches_whom(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(5);
    silence(exam, 0);
    silence(exam, 3);
    silence(exam, 4);
    for (unsigned k = 1; k <= 2; k++) {
        snprintf(exam->survey.views[k].role, 16, "precandidate");
        exam->survey.views[k].leader[0] = '\0';
    }
    ASSERT_FOUND(exam, 4001, 4001, 4001, 4002);
    findings.list[0] = findings.list[3];
    assert_says("n2 reaches n3");
    assert_says("3 of 5");
}

static void test_a_follower_far_behind_or_not_ready_is_told(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].match = 4001;
    ASSERT_FOUND(exam, 0); /* 999 */
    exam = make_exam(3);
    exam->survey.views[1].match = exam->survey.views[1].applied = 4000;
    ASSERT_FOUND(exam, 4003);
    assert_says("n2 is far behind");
    exam = make_exam(3);
    exam->survey.views[2].ready = false;
    ASSERT_FOUND(exam, 4003);
    assert_says("n3 is not ready");
}

/* Whoever is asked later has a later clock: that does not count. */
static void test_clocks_are_compared_by_when_they_were_heard(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].vitals.wall_us += MINUTE;
    exam->survey.views[1].vitals.heard_us += MINUTE;
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    exam->survey.views[0].vitals.wall_us -= 2000000;
    exam->survey.views[2].vitals.wall_us += 1000000;
    ASSERT_FOUND(exam, 4004);
    assert_says("3.0 s apart");
    assert_says("n3 is ahead of n1");
}

/* The clock was read at some moment between the question and the answer. */
static void test_what_the_asking_may_explain_is_no_difference_of_clocks(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].vitals.asked_us = NOW - 2500000;
    exam->survey.views[1].vitals.wall_us -= 2000000;
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    exam->survey.views[1].vitals.asked_us = NOW - 500000;
    exam->survey.views[1].vitals.wall_us -= 2000000;
    ASSERT_FOUND(exam, 4004);
    assert_says("the nodes' clocks are 1.5 s apart");
    assert_says("is ahead of n2");
}

static void test_a_date_that_is_not_the_leaders_is_told(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].vitals.log_us = NOW + 900000; /* As near as clocks are. */
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    exam->survey.views[0].vitals.log_us = NOW + 720 * 60 * MINUTE;
    ASSERT_FOUND(exam, 4004);
    assert_says("the cluster's wall clock is 30.0 days ahead of the clock of the leader n1");
    exam = make_exam(3);
    exam->survey.views[0].vitals.log_us = NOW - 5 * MINUTE;
    ASSERT_FOUND(exam, 4004);
    assert_says("the cluster's wall clock is 5.0 min behind the clock of the leader n1");
}

static void test_what_is_nearly_full_is_told(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    struct fl__vitals *vitals = &exam->survey.views[1].vitals;
    vitals->log_used = (uint64_t)13 << 30;
    ASSERT_FOUND(exam, 4005);
    assert_says("13 GiB of 16 GiB");
    assert_says("check again in a moment");
    assert_int_equal(findings.list[0].gravity, FL__WARNING);
    exam = make_exam(3);
    snprintf(exam->survey.views[0].full, sizeof exam->survey.views[0].full, "log");
    list_faults(&exam->survey.views[0], FL__FAULT(LOG_FULL));
    exam->survey.views[0].snapshots_failed = 2;
    ASSERT_FOUND(exam, 4005);
    assert_says("until the log is compacted");
    assert_says("then run this twice");
    assert_int_equal(findings.list[0].gravity, FL__PROBLEM);
    exam = make_exam(3);
    vitals = &exam->survey.views[1].vitals;
    vitals->memory = vitals->memory_max;
    ASSERT_FOUND(exam, 4011);
    exam = make_exam(3);
    vitals = &exam->survey.views[1].vitals;
    vitals->memory = 1 << 30;
    vitals->memory_max = 0; /* No limit. */
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    snprintf(exam->survey.views[2].full, sizeof exam->survey.views[2].full, "disk");
    list_faults(&exam->survey.views[2], FL__FAULT(DISK_FULL));
    ASSERT_FOUND(exam, 4018);
    assert_says("the disk of n3 is full");
}

static struct fl__exam *make_full_cache(uint64_t limit_of_n2)
{
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++) {
        struct fl__vitals *vitals = &exam->survey.views[k].vitals;
        vitals->memory = vitals->memory_max - 1000;
        vitals->evicts = true;
        vitals->evictable = 7;
    }
    exam->survey.views[1].vitals.memory_max = limit_of_n2;
    return exam;
}

static void test_a_full_cache_is_fine_unless_its_limits_differ(void **state)
{
    (void)state;
    ASSERT_FOUND(make_full_cache(1100 << 20), 0);
    ASSERT_FOUND(make_full_cache(100 << 20), 4034);
    assert_says("n2 evicts keys on all nodes");
    ASSERT_FOUND(make_full_cache(0), 4034);
    assert_says("config set maxmemory 1073741824");
    struct fl__exam *exam = make_full_cache(1 << 30);
    struct fl__vitals *vitals = &exam->survey.views[2].vitals;
    vitals->evictable = 0;
    snprintf(vitals->policy, sizeof vitals->policy, "volatile-lru");
    ASSERT_FOUND(exam, 4011);
    assert_says("under maxmemory-policy volatile-lru");
    assert_says("only keys with a time to live");
}

static void test_refused_clients_are_a_hint_and_too_many_a_warning(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].vitals.clients_refused = 4;
    ASSERT_FOUND(exam, 4012);
    assert_int_equal(findings.list[0].gravity, FL__HINT);
    exam = make_exam(3);
    exam->survey.views[2].vitals.clients = 8000;
    ASSERT_FOUND(exam, 4012);
    assert_int_equal(findings.list[0].gravity, FL__WARNING);
}

static void test_a_slow_disk_is_told_by_itself_and_beside_the_others(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].vitals.sync_p99_us = 163840;
    ASSERT_FOUND(exam, 4006);
    exam = make_exam(3);
    exam->survey.views[0].vitals.sync_p50_us = 5120;
    ASSERT_FOUND(exam, 4006);
    assert_says("compared with the others");
    exam = make_exam(3); /* All alike: that is how disks are there. */
    for (unsigned k = 0; k < 3; k++)
        exam->survey.views[k].vitals.sync_p50_us = 5120;
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3); /* Too few to say. */
    exam->survey.views[0].vitals.syncs = 19;
    exam->survey.views[0].vitals.sync_p99_us = 163840;
    ASSERT_FOUND(exam, 0);
}

static void test_many_elections_of_all_together_are_told(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].vitals.elections = 2;
    exam->survey.views[1].vitals.elections = 1;
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    exam->survey.views[0].vitals.elections = exam->survey.views[1].vitals.elections = 2;
    ASSERT_FOUND(exam, 4007);
    assert_says("4 elections");
}

static void test_a_damaged_node_says_where(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[1].damaged = true;
    list_faults(&exam->survey.views[1], FL__FAULT(DATA_DAMAGED));
    snprintf(exam->survey.views[1].damage, 256, "entry 17 in log-3 at byte 4096");
    ASSERT_FOUND(exam, 4008);
    assert_says("entry 17 in log-3 at byte 4096");
}

static void test_nodes_that_differ_are_told(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    snprintf(exam->survey.views[2].version, 24, "0.11.0");
    ASSERT_FOUND(exam, 4009);
    assert_says("n3: 0.11.0");
    exam = make_exam(3);
    exam->survey.views[1].term = 9;
    exam->survey.views[1].leader[0] = '\0';
    ASSERT_FOUND(exam, 4010);
    assert_says("n2: term 9, leader unknown");
    exam = make_exam(3);
    exam->survey.views[1].vitals.members = 1;
    ASSERT_FOUND(exam, 4010);
    assert_says("and other members");
}

static void test_shapes_are_hints(void **state)
{
    (void)state;
    ASSERT_FOUND(make_exam(4), 4013);
    assert_says("tolerates the failure of 1, as with 3 voters");
    assert_int_equal(findings.list[0].gravity, FL__HINT);
    ASSERT_FOUND(make_exam(1), 4014);
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++)
        snprintf(exam->survey.views[k].peer, FL_ADDRESS_MAX, "127.0.0.1:%u", 7601 + 10 * k);
    ASSERT_FOUND(exam, 4015);
    assert_int_equal(findings.list[0].gravity, FL__HINT);
}

static void test_an_election_time_out_below_ten_round_trips_is_short(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].vitals.round_trip_us[2] = 100000;
    ASSERT_FOUND(exam, 0);
    exam = make_exam(3);
    exam->survey.views[0].vitals.round_trip_us[2] = 100001;
    ASSERT_FOUND(exam, 4016);
    assert_says("--election-timeout 2000");
    exam = make_exam(3);
    exam->survey.views[0].vitals.election_timeout_us = 10000;
    exam->survey.views[0].vitals.sync_p99_us = 20480;
    ASSERT_FOUND(exam, 0); /* An election waits for slow syncs. */
}

static void test_a_link_that_is_cut_is_told_once(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].vitals.reaches &= ~(uint32_t)2;
    ASSERT_FOUND(exam, 4017);
    assert_says("n2 and n3 do not reach each other");
}

/* Nodes of before said less; what is not known is not judged. */
static void test_nodes_that_tell_no_vitals_are_not_judged_by_them(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++)
        exam->survey.views[k].vitals = (struct fl__vitals){.known = false};
    ASSERT_FOUND(exam, 0);
}

static void test_there_are_never_more_findings_than_room(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(16);
    for (unsigned k = 0; k < 16; k++) {
        struct fl__vitals *vitals = &exam->survey.views[k].vitals;
        vitals->reaches = 0;
        vitals->log_used = vitals->log_max;
    }
    fl__survey_judge(&exam->survey);
    fl__rules_apply(exam, &findings);
    assert_int_equal(findings.count, FL__FINDINGS_MAX);
    assert_true(findings.is_cut);
    free(exam);
}

static void test_an_upgrade_that_is_not_complete_is_a_hint(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[0].level = 1;
    exam->survey.views[0].level_known = 2;
    ASSERT_FOUND(exam, 4019);
    assert_says("the cluster uses level 1, and n1 knows level 2");
    assert_int_equal(findings.list[0].gravity, FL__HINT);
    exam = make_exam(3);
    exam->survey.views[0].level = exam->survey.views[0].level_known = 2;
    ASSERT_FOUND(exam, 0);
}

/* ------------------------------------------------------------------------------------------------- states */

/* Each letter is a member's state, as of entry 50; '-': it has not been compared with anybody's. */
static void make_states(struct fl__survey *survey, const char *states)
{
    *survey = (struct fl__survey){.count = (unsigned)strlen(states)};
    for (unsigned a = 0; a < survey->count; a++) {
        for (unsigned b = 0; b < survey->count; b++) {
            struct fl__vitals *vitals = &survey->views[a].vitals;
            if (a == b || states[a] == '-' || states[b] == '-')
                continue;
            vitals->compared[b] = 50;
            vitals->differs |= (uint32_t)(states[a] != states[b]) << b;
        }
    }
}

/* What is found, as "one-other" for each pair; '!' stands behind those in which the other one is wrong. */
static void assert_judged(const char *states, const char *expected)
{
    struct fl__survey *survey = malloc(sizeof *survey);
    struct fl__divergences found;
    char text[64] = "";
    make_states(survey, states);
    fl__divergences_judge(survey, &found);
    for (unsigned k = 0; k < found.count; k++) {
        const struct fl__divergence *one = &found.list[k];
        assert_int_equal(one->index, 50);
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s%u-%u%s", k > 0 ? " " : "", one->one + 1,
                 one->other + 1, one->is_judged ? "!" : "");
    }
    free(survey);
    assert_string_equal(text, expected);
}

static void test_who_differs_from_two_that_agree_is_probably_wrong(void **state)
{
    (void)state;
    assert_judged("aaa", "");
    assert_judged("---", "");
    assert_judged("aab", "1-3!");
    assert_judged("baa", "2-1!");
    assert_judged("ab", "1-2");
    assert_judged("ab-", "1-2");
    assert_judged("abc", "1-2 1-3");
    assert_judged("abab", "1-2 1-4");
    assert_judged("abbab", "2-1! 2-4!");
    assert_judged("baaca", "2-1! 2-4!");
}

static void test_the_later_of_two_statements_counts(void **state)
{
    struct fl__survey *survey = malloc(sizeof *survey);
    struct fl__divergences found;
    (void)state;
    make_states(survey, "ab");
    survey->views[1].vitals.compared[0] = 60;
    survey->views[1].vitals.differs = 0;
    fl__divergences_judge(survey, &found);
    assert_int_equal(found.count, 0);
    survey->views[0].vitals.compared[1] = 70;
    fl__divergences_judge(survey, &found);
    assert_int_equal(found.count, 1);
    assert_int_equal(found.list[0].index, 70);
    make_states(survey, "aaa"); /* Since then the third one has not been compared with anybody. */
    survey->views[0].vitals.compared[1] = 70;
    survey->views[0].vitals.differs = 2;
    fl__divergences_judge(survey, &found);
    assert_int_equal(found.count, 1);
    assert_false(found.list[0].is_judged);
    free(survey);
}

static void test_different_states_are_a_problem_that_names_keys(void **state)
{
    struct fl__divergences differences = {
        .list = {{.one = 0, .other = 2, .index = 50, .alike = 1, .is_judged = true, .key_count = 1}},
        .count = 1};
    (void)state;
    snprintf(differences.list[0].keys[0], sizeof differences.list[0].keys[0], "\"cart\": only n1 has it");
    struct fl__exam *exam = make_exam(3);
    exam->differences = &differences;
    ASSERT_FOUND(exam, 4020);
    assert_says("n1 and n3 have different data");
    assert_says("so n3 is probably wrong");
    assert_says("\"cart\": only n1 has it");
    differences.list[0].is_judged = false;
    exam = make_exam(3);
    exam->differences = &differences;
    ASSERT_FOUND(exam, 4020);
    assert_says("it is not known which is wrong");
    differences.list[0].is_in_log = true;
    exam = make_exam(3);
    exam->differences = &differences;
    ASSERT_FOUND(exam, 4020);
    assert_says("--join with the address of another member");
}

static void test_a_certificate_that_expires_soon_is_told(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    const uint64_t now_s = NOW / 1000000;
    exam->survey.views[0].vitals.certificate_expires_s = now_s + 31 * 86400;
    exam->survey.views[1].vitals.certificate_expires_s = now_s + 29 * 86400 + 1;
    exam->survey.views[2].vitals.certificate_expires_s = now_s;
    fl__rules_apply(exam, &findings);
    assert_int_equal(findings.count, 2);
    assert_int_equal(findings.list[0].code, FL__CODE_CERTIFICATE);
    assert_string_equal(findings.list[0].title, "the certificate of n2 expires in 29 days");
    assert_string_equal(findings.list[1].title, "the certificate of n3 has expired");
    free(exam);
}

/* Only n2 has applied the entry with the record. */
static struct fl__exam *make_backup_exam(uint64_t date_s, uint64_t max_age_s)
{
    struct fl__exam *exam = make_exam(3);
    for (unsigned k = 0; k < 3; k++)
        exam->survey.views[k].vitals.backup_max_age_s = max_age_s;
    exam->survey.views[1].applied++;
    exam->survey.views[1].vitals.backup_date_s = date_s;
    return exam;
}

static void test_a_late_backup_is_told_if_backups_are_expected(void **state)
{
    (void)state;
    const uint64_t now_s = NOW / 1000000;
    struct fl__exam *quiet[] = {make_backup_exam(now_s - 3600, 3600), make_backup_exam(1, 0)};
    for (unsigned k = 0; k < 2; k++) {
        fl__rules_apply(quiet[k], &findings);
        assert_int_equal(findings.count, 0);
        free(quiet[k]);
    }
    ASSERT_FOUND(make_backup_exam(now_s - 3601, 3600), FL__CODE_BACKUP_OLD);
    assert_string_equal(findings.list[0].title, "the last good backup is too old");
    ASSERT_FOUND(make_backup_exam(now_s + 3601, 3600), FL__CODE_BACKUP_OLD);
    ASSERT_FOUND(make_backup_exam(0, UINT32_MAX), FL__CODE_BACKUP_OLD);
    assert_string_equal(findings.list[0].title, "backups are expected, and none was recorded");
}

#define MINUTE_US ((uint64_t)60 * 1000000)

/* An archiver has asked n1 and n2. */
static struct fl__exam *make_archive_exam(uint64_t first_us, uint64_t second_us)
{
    struct fl__exam *exam = make_exam(3);
    exam->program = "fairlead";
    exam->survey.views[0].vitals.has_archiver = exam->survey.views[1].vitals.has_archiver = true;
    exam->survey.views[0].vitals.archive_complete_us = first_us;
    exam->survey.views[1].vitals.archive_complete_us = second_us;
    return exam;
}

static void test_the_best_date_of_the_archive_counts(void **state)
{
    (void)state;
    const uint64_t useless[] = {0, NOW - 9 * MINUTE_US, NOW + 9 * MINUTE_US};
    for (unsigned k = 0; k < 6; k++) {
        struct fl__exam *exam = k < 3 ? make_archive_exam(NOW - MINUTE_US, useless[k])
                                      : make_archive_exam(useless[k - 3], NOW - MINUTE_US);
        fl__rules_apply(exam, &findings);
        assert_int_equal(findings.count, 0);
        assert_ptr_equal(fl__rules_backup_archive_informant(&exam->survey), &exam->survey.views[k / 3]);
        free(exam);
    }
    ASSERT_FOUND(make_archive_exam(0, NOW - MINUTE_US - 1), FL__CODE_ARCHIVE_LATE);
    assert_string_equal(findings.list[0].title, "the archive is not up to date");
    ASSERT_FOUND(make_archive_exam(NOW + 9 * MINUTE_US, 0), FL__CODE_ARCHIVE_LATE);
    assert_non_null(strstr(findings.list[0].facts[0].text, "in the future"));
    ASSERT_FOUND(make_archive_exam(0, 0), FL__CODE_ARCHIVE_NO_BACKUP);
}

static void test_the_age_of_the_archive_is_unknown_if_a_silent_node_may_know_better(void **state)
{
    (void)state;
    const uint64_t dates[] = {0, NOW - 9 * MINUTE_US, NOW};
    for (unsigned k = 0; k < 3; k++) {
        struct fl__exam *exam = make_archive_exam(dates[k], 0);
        exam->survey.views[2].answers = false;
        findings.count = 0;
        fl__rules_backup_archive(exam, &findings);
        assert_int_equal(findings.count, dates[k] != NOW);
        if (dates[k] != NOW) {
            assert_string_equal(findings.list[0].title, "the age of the archive is unknown");
            assert_non_null(strstr(findings.list[0].facts[1].text, "newer date: n3"));
        }
        free(exam);
    }
}

static void test_a_gap_of_the_archive_is_told_for_a_day(void **state)
{
    (void)state;
    struct fl__exam *exam = make_archive_exam(NOW, NOW - 9 * MINUTE_US);
    exam->survey.views[0].vitals.archive_gap_us = NOW - 1440 * MINUTE_US;
    fl__rules_apply(exam, &findings);
    assert_int_equal(findings.count, 0);
    exam->survey.views[1].vitals.archive_gap_us = NOW - 1439 * MINUTE_US;
    ASSERT_FOUND(exam, FL__CODE_ARCHIVE_GAP);
}

/* The voters in `with` have leases. */
static struct fl__exam *make_lease_exam(uint32_t with)
{
    struct fl__exam *exam = make_exam(3);
    exam->program = "fairlead";
    for (unsigned k = 0; k < 3; k++) {
        exam->survey.views[k].vitals.lease_us = with >> k & 1 ? 500000 : 0;
    }
    return exam;
}

static void test_leases_need_all_voters(void **state)
{
    (void)state;
    ASSERT_FOUND(make_lease_exam(7), 0);
    ASSERT_FOUND(make_lease_exam(0), 0);
    ASSERT_FOUND(make_lease_exam(5), FL__CODE_LEASES);
    assert_says("n2 runs without leases");
    struct fl__exam *exam = make_lease_exam(3);
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001);
}

static bool is_failing(struct fl__exam *exam)
{
    fl__survey_judge(&exam->survey);
    return fl__leases_are_failing(&exam->survey);
}

static void test_a_leader_that_keeps_lacking_its_lease_is_reported_with_the_cause(void **state)
{
    (void)state;
    struct fl__exam *exam = make_lease_exam(7);
    struct fl__view *views = exam->survey.views;
    views[0].vitals.has_lease = true;
    views[0].vitals.round_trip_us[1] = views[0].vitals.round_trip_us[2] = 40000;
    views[1].vitals.lease_us = 50000;
    assert_false(is_failing(exam)); /* The leader and n3 are a majority. */
    views[2].vitals.lease_us = 50000;
    assert_true(is_failing(exam)); /* It has a lease for 5 ms after each heartbeat. */
    exam->lacks_lease = true;
    ASSERT_FOUND(exam, FL__CODE_LEASES);
    assert_says("n3 counts for 45 ms, but a heartbeat interval and a round trip take 140 ms");
    assert_says("--election-timeout 1000");

    exam = make_lease_exam(7);
    assert_true(is_failing(exam));
    ASSERT_FOUND(exam, 0); /* It may have been elected just now. */
    exam = make_lease_exam(7);
    exam->lacks_lease = true;
    ASSERT_FOUND(exam, FL__CODE_LEASES);
    assert_says("the settings fit");
}

static bool any_finding_says(const char *text)
{
    for (unsigned k = 0; k < findings.count; k++)
        for (unsigned fact = 0; fact < findings.list[k].fact_count; fact++)
            if (strstr(findings.list[k].facts[fact].text, text) != NULL)
                return true;
    return false;
}

/* No node leads, and none reaches another. */
static struct fl__exam *make_partition(void)
{
    struct fl__exam *exam = make_exam(3);
    exam->program = "fairlead";
    for (unsigned k = 0; k < 3; k++) {
        struct fl__view *view = &exam->survey.views[k];
        snprintf(view->role, sizeof view->role, "follower");
        memcpy(view->peer_listed, view->peer, sizeof view->peer);
        view->connected = false;
        view->vitals.reaches = 1u << k;
    }
    return exam;
}

static void test_recover_is_named_only_if_a_majority_may_have_lost_its_data(void **state)
{
    (void)state;
    struct fl__exam *exam = make_partition();
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001, 4002, 4017);
    assert_false(any_finding_says("recover") || any_finding_says("--replace"));
    exam = make_partition();
    silence(exam, 1);
    silence(exam, 2);
    snprintf(exam->survivor_directory, sizeof exam->survivor_directory, "/my data");
    ASSERT_FOUND(exam, 4001, 4001, 4002);
    assert_true(any_finding_says("fairlead recover --dir '/my data'"));
    assert_false(any_finding_says("--replace"));
    exam = make_partition();
    for (unsigned k = 1; k < 3; k++) {
        silence(exam, k);
        exam->survey.views[k].problem = (struct fl__problem){
            .cause = FL__CAUSE_TLS, .tls = FL__TLS_EXPIRED, .text = "its certificate has expired"};
    }
    ASSERT_FOUND(exam, 4002, 4023, 4023);
    assert_false(any_finding_says("recover"));
}

static void test_only_an_advertised_address_shows_that_a_node_has_moved(void **state)
{
    (void)state;
    struct fl__exam *exam = make_partition();
    for (unsigned k = 0; k < 3; k++)
        snprintf(exam->survey.views[k].peer, FL_ADDRESS_MAX, "0.0.0.0:7601");
    ASSERT_FOUND(exam, 4002, 4017, 4017, 4017);
    assert_false(any_finding_says("0.0.0.0:"));
    exam = make_partition();
    for (unsigned k = 0; k < 3; k++)
        snprintf(exam->survey.views[k].peer, FL_ADDRESS_MAX, "10.1.0.%u:7601", k + 1);
    ASSERT_FOUND(exam, 4002, 4031);

    /* A node advertises its address in --members, whatever --advertise says. So a move is hidden. */
    exam = make_partition();
    for (unsigned k = 0; k < 3; k++)
        snprintf(exam->survey.views[k].member_list, sizeof exam->survey.views[k].member_list, "given");
    ASSERT_FOUND(exam, 4002, 4017, 4017, 4017);
    assert_true(any_finding_says("the new peer addresses of all in --members"));
    assert_false(any_finding_says("--advertise"));
}

static void test_another_machine_is_not_told_to_join_at_loopback(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    snprintf(exam->survey.views[0].address, FL_ADDRESS_MAX, "127.0.0.1:7600");
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001);
    assert_says("--join 10.0.0.1:7601 --replace");
}

static void test_a_small_limit_is_not_always_nearly_reached(void **state)
{
    (void)state;
    for (unsigned clients = 39; clients <= 40; clients++) {
        struct fl__exam *exam = make_exam(3);
        exam->survey.views[1].vitals.clients_max = 50;
        exam->survey.views[1].vitals.clients = clients;
        ASSERT_FOUND(exam, clients == 40 ? 4012 : 0);
    }
}

static void test_a_node_that_leaves_is_no_forgotten_drain(void **state)
{
    (void)state;
    struct fl__exam *exam = make_exam(3);
    exam->program = "fairlead";
    exam->survey.views[1].drained = exam->survey.views[2].drained = true;
    snprintf(exam->survey.views[2].kind, sizeof exam->survey.views[2].kind, "leaving");
    ASSERT_FOUND(exam, 4030);
    assert_says("fairlead drain n2 --undo");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_upgrade_that_is_not_complete_is_a_hint),
        cmocka_unit_test(test_of_a_healthy_cluster_there_is_nothing_to_say),
        cmocka_unit_test(test_who_is_down_is_named_with_what_starts_it),
        cmocka_unit_test(test_a_member_without_its_data_is_told_as_that_and_nothing_else),
        cmocka_unit_test(test_who_was_removed_is_not_called_damaged),
        cmocka_unit_test(test_damage_that_the_weekly_reading_found_is_told_with_its_age),
        cmocka_unit_test(test_damage_is_a_hint_once_it_is_repaired_and_a_warning_before),
        cmocka_unit_test(test_who_came_back_with_an_older_disk_is_told_for_a_week),
        cmocka_unit_test(test_room_for_fewer_than_three_snapshots_is_told),
        cmocka_unit_test(test_a_million_terms_are_told_once),
        cmocka_unit_test(test_without_a_quorum_it_says_who_reaches_whom),
        cmocka_unit_test(test_a_follower_far_behind_or_not_ready_is_told),
        cmocka_unit_test(test_clocks_are_compared_by_when_they_were_heard),
        cmocka_unit_test(test_what_the_asking_may_explain_is_no_difference_of_clocks),
        cmocka_unit_test(test_a_date_that_is_not_the_leaders_is_told),
        cmocka_unit_test(test_what_is_nearly_full_is_told),
        cmocka_unit_test(test_a_full_cache_is_fine_unless_its_limits_differ),
        cmocka_unit_test(test_refused_clients_are_a_hint_and_too_many_a_warning),
        cmocka_unit_test(test_a_slow_disk_is_told_by_itself_and_beside_the_others),
        cmocka_unit_test(test_many_elections_of_all_together_are_told),
        cmocka_unit_test(test_a_damaged_node_says_where),
        cmocka_unit_test(test_nodes_that_differ_are_told),
        cmocka_unit_test(test_shapes_are_hints),
        cmocka_unit_test(test_recover_is_named_only_if_a_majority_may_have_lost_its_data),
        cmocka_unit_test(test_only_an_advertised_address_shows_that_a_node_has_moved),
        cmocka_unit_test(test_another_machine_is_not_told_to_join_at_loopback),
        cmocka_unit_test(test_a_small_limit_is_not_always_nearly_reached),
        cmocka_unit_test(test_a_node_that_leaves_is_no_forgotten_drain),
        cmocka_unit_test(test_an_election_time_out_below_ten_round_trips_is_short),
        cmocka_unit_test(test_a_link_that_is_cut_is_told_once),
        cmocka_unit_test(test_nodes_that_tell_no_vitals_are_not_judged_by_them),
        cmocka_unit_test(test_there_are_never_more_findings_than_room),
        cmocka_unit_test(test_who_differs_from_two_that_agree_is_probably_wrong),
        cmocka_unit_test(test_the_later_of_two_statements_counts),
        cmocka_unit_test(test_different_states_are_a_problem_that_names_keys),
        cmocka_unit_test(test_a_certificate_that_expires_soon_is_told),
        cmocka_unit_test(test_a_late_backup_is_told_if_backups_are_expected),
        cmocka_unit_test(test_the_best_date_of_the_archive_counts),
        cmocka_unit_test(test_the_age_of_the_archive_is_unknown_if_a_silent_node_may_know_better),
        cmocka_unit_test(test_a_gap_of_the_archive_is_told_for_a_day),
        cmocka_unit_test(test_leases_need_all_voters),
        cmocka_unit_test(test_a_leader_that_keeps_lacking_its_lease_is_reported_with_the_cause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

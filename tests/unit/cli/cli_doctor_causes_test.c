/* cli_doctor_causes_test.c - `doctor` names the cause that the nodes know, and not the network or a disk. */
#include "support/doctor_exam.h"
#include "support/test.h"

/* n3 has no connection to the others. */
static struct fl__exam *make_exam_without_links_to_n3(void)
{
    struct fl__exam *exam = make_exam(3);
    struct fl__view *views = exam->survey.views;
    views[0].vitals.reaches = views[1].vitals.reaches = 3;
    views[2].vitals.reaches = 4;
    views[2].connected = views[2].ready = false;
    views[2].leader[0] = '\0';
    return exam;
}

TEST(test_each_refusal_is_named_instead_of_the_network)
{
    static const char *const remedies[] = {[FL_REFUSAL_VERSION] = "docs/server/upgrades.md",
                                           [FL_REFUSAL_CLUSTER] = "keep its directory",
                                           [FL_REFUSAL_NO_MEMBER] = "stop n3",
                                           [FL_REFUSAL_DIRECTORY] = "--replace",
                                           [FL_REFUSAL_ROLLBACK] = "--replace",
                                           [FL_REFUSAL_DUPLICATE] = "the copy",
                                           [FL_REFUSAL_CERTIFICATE] = "/member/n3",
                                           [FL_REFUSAL_ADDRESS] = "--advertise of n3"};
    for (enum fl_refusal why = FL_REFUSAL_VERSION; why <= FL_REFUSAL_ADDRESS; why++) {
        struct fl__exam *exam = make_exam_without_links_to_n3();
        exam->survey.views[0].vitals.faults[2].is_refused = why;
        ASSERT_FOUND(exam, 4032);
        assert_says("between n3 and");
        assert_says(remedies[why]);
    }
}

TEST(test_a_node_that_is_known_as_restored_is_not_taken_for_an_accident)
{
    struct fl__exam *exam = make_exam_without_links_to_n3();
    struct fl__view *leader = &exam->survey.views[0];
    leader->vitals.faults[2].is_refused = FL_REFUSAL_CLUSTER;
    leader->succession = FL_SUCCESSION_RIVAL_WAITS;
    memcpy(leader->other_member, "n3", sizeof "n3");
    ASSERT_FOUND(exam, 4052, 4032);
    for (unsigned k = 0; k < findings.list[1].fact_count; k++)
        assert_null(strstr(findings.list[1].facts[k].text, "volumes"));
}

TEST(test_a_founder_that_has_a_term_but_no_entry_has_not_lost_its_data)
{
    for (unsigned term = 0; term <= 1; term++) {
        struct fl__exam *exam = make_exam_without_links_to_n3();
        struct fl__view *view = &exam->survey.views[2];
        exam->survey.leader = exam->survey.count;
        view->last = 0;
        view->term = term;
        assert_int_equal(fl__absence_is_empty(&exam->survey, view), term == 0);
        free(exam);
    }
}

TEST(test_a_node_whose_refuser_has_gone_is_not_called_damaged)
{
    struct fl__exam *exam = make_exam_without_links_to_n3();
    struct fl__view *view = &exam->survey.views[2];
    view->damaged = view->is_refused = true;
    list_faults(view, FL__FAULT(REFUSED));
    snprintf(view->damage, sizeof view->damage, "the other members refuse it: this version is too old");
    fl__survey_judge(&exam->survey);
    assert_string_equal(exam->survey.verdict, "degraded: 3 of 3 up, 1 refused, cannot tolerate a failure");
    ASSERT_FOUND(exam, 4032);
    assert_says("this version is too old");
}

TEST(test_a_node_that_has_just_frozen_is_not_said_to_run)
{
    struct fl__exam *exam = make_exam(3);
    struct fl__view *view = &exam->survey.views[2];
    view->answers = false;
    fl__problem_set(&view->problem, FL__CAUSE_SILENT, "no answer within 2 s");
    exam->survey.views[0].vitals.silent = 1 << 2;
    ASSERT_FOUND(exam, 4001);
    assert_says("restart the node if its process hangs");
}

TEST(test_a_node_that_only_the_command_cannot_reach_is_no_problem)
{
    struct fl__exam *exam = make_exam(3);
    exam->survey.views[2].answers = false;
    fl__problem_set(&exam->survey.views[2].problem, FL__CAUSE_SILENT, "no answer within 2 s");
    ASSERT_FOUND(exam, 4070);
    assert_int_equal(findings.list[0].gravity, FL__HINT);
}

TEST(test_a_relay_does_not_hide_the_fault_of_an_address)
{
    struct fl__exam *exam = make_exam(3);
    struct fl__view *view = &exam->survey.views[2];
    memcpy(view->relay.name, "n1", sizeof "n1");
    fl__problem_set(&view->problem, FL__CAUSE_SILENT, "no answer within 2 s");
    ASSERT_FOUND(exam, 4070);
    assert_says("it was checked through n1");
    exam = make_exam(3);
    view = &exam->survey.views[2];
    memcpy(view->relay.name, "n1", sizeof "n1");
    fl__problem_of_error(&view->problem, "ERR max number of clients reached");
    ASSERT_FOUND(exam, 4001);
    assert_says("it has reached maxclients");
}

/* Each letter is the zone of a voter; '-': it has none. */
static struct fl__exam *make_zones(const char *letters)
{
    struct fl__exam *exam = make_exam((unsigned)strlen(letters));
    for (unsigned k = 0; letters[k] != '\0'; k++)
        exam->survey.views[k].placement.zone[0] = (char)(letters[k] == '-' ? '\0' : letters[k]);
    return exam;
}

TEST(test_a_zone_whose_loss_costs_the_quorum)
{
    ASSERT_FOUND(make_zones("---"), 0);
    ASSERT_FOUND(make_zones("abc"), 0);
    ASSERT_FOUND(make_zones("aabbc"), 0);
    ASSERT_FOUND(make_zones("abcd-"), 0);
    ASSERT_FOUND(make_zones("bab"), 4035);
    assert_says("2 of 3 voters are in b: n1, n3");
    ASSERT_FOUND(make_zones("a-a"), 4035);
    ASSERT_FOUND(make_zones("aabc"), 4013, 4035);
    ASSERT_FOUND(make_zones("abab"), 4013, 4035, 4035);
    ASSERT_FOUND(make_zones("ab-"), 4036);
    assert_says("no zone is known for n3");
    struct fl__exam *exam = make_zones("abb");
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001, 4035);
    exam = make_zones("abca");
    exam->survey.views[3].voter = false;
    ASSERT_FOUND(exam, 0);
}

static struct fl__exam *make_preference(unsigned preferred, unsigned attempts)
{
    struct fl__exam *exam = make_zones("abc");
    exam->survey.placement.preference.zone[0] = (char)('a' + preferred);
    exam->survey.views[preferred].placement.is_preferred = preferred < 3;
    exam->survey.views[preferred].placement.attempts = attempts;
    return exam;
}

TEST(test_a_preference_that_cannot_be_met)
{
    ASSERT_FOUND(make_preference(0, 5), 0);
    ASSERT_FOUND(make_preference(1, 2), 0);
    ASSERT_FOUND(make_preference(1, 3), 4037);
    assert_says("3 transfers to it did not last");
    ASSERT_FOUND(make_preference(3, 0), 4037);
    assert_says("leader prefer --clear");
}

TEST(test_nodes_with_a_list_of_members)
{
    struct fl__exam *exam = make_exam(3);
    struct fl__view *view = &exam->survey.views[2];
    view->ready = view->founded = view->connected = view->has_match = false;
    view->last = view->commit = view->applied = view->term = 0;
    view->vitals.reaches = exam->survey.views[0].vitals.reaches = exam->survey.views[1].vitals.reaches = 3;
    snprintf(view->waiting, sizeof view->waiting, "waits for n1 at 10.0.0.1:7601");
    ASSERT_FOUND(exam, 4038);
    assert_says("it waits for n1");
    exam = make_exam(5);
    snprintf(exam->survey.views[1].unlisted, sizeof exam->survey.views[1].unlisted, "n4, n5");
    ASSERT_FOUND(exam, 4039);
    assert_says("--members on n2 lacks n4, n5");
}

TEST(test_a_listed_node_that_has_not_joined_degrades_the_cluster)
{
    struct fl__exam *exam = make_exam(1);
    snprintf(exam->survey.views[0].not_joined, sizeof exam->survey.views[0].not_joined, "n2, n3");
    fl__survey_judge(&exam->survey);
    assert_string_equal(exam->survey.verdict,
                        "degraded: n2, n3 have not joined; 1 of 1 up, cannot tolerate a failure");
    ASSERT_FOUND(exam, 4063);
    assert_says("on one disk");

    /* The lists differ, and one member knows more than another. */
    exam = make_exam(3);
    snprintf(exam->survey.views[0].maybe_removed, sizeof exam->survey.views[0].maybe_removed, "n4, n44");
    snprintf(exam->survey.views[1].not_joined, sizeof exam->survey.views[1].not_joined, "n44");
    snprintf(exam->survey.views[2].not_joined, sizeof exam->survey.views[2].not_joined, "n44");
    ASSERT_FOUND(exam, 4063, 4064);
    assert_string_equal(findings.list[0].title, "n44 is in --members, but has not joined the cluster");
    assert_string_equal(findings.list[1].title, "n4 is in --members, but not in the cluster");
}

TEST(test_a_listed_node_that_may_have_been_removed_is_only_a_hint)
{
    struct fl__exam *exam = make_exam(3);
    snprintf(exam->survey.views[0].maybe_removed, sizeof exam->survey.views[0].maybe_removed, "n4");
    fl__survey_judge(&exam->survey);
    assert_int_equal(exam->survey.health, FL__HEALTHY);
    ASSERT_FOUND(exam, 4064);
    assert_int_equal(findings.list[0].gravity, FL__HINT);
}

TEST(test_a_removed_node_that_runs_leaves_no_doubt_about_its_removal)
{
    struct fl__exam *exam = make_exam(4);
    for (unsigned i = 0; i < 4; i++)
        exam->survey.views[i].named_in = i == 3 ? 5 : 9;
    exam->survey.voters = 3;
    snprintf(exam->survey.views[0].maybe_removed, sizeof exam->survey.views[0].maybe_removed, "n4");
    ASSERT_FOUND(exam, 4027);
}

TEST(test_a_single_node_is_not_told_to_list_nodes_that_it_lists)
{
    struct fl__exam *exam = make_exam(1);
    snprintf(exam->survey.views[0].maybe_removed, sizeof exam->survey.views[0].maybe_removed, "n2, n3");
    ASSERT_FOUND(exam, 4064);
}

static bool first_finding_mentions(const char *text)
{
    for (unsigned k = 0; k < findings.list[0].fact_count; k++)
        if (strstr(findings.list[0].facts[k].text, text) != NULL)
            return true;
    return false;
}

static struct fl__exam *make_exam_with_stranger(void)
{
    struct fl__exam *exam = make_exam(3);
    snprintf(exam->survey.stranger.name, sizeof exam->survey.stranger.name, "n4");
    snprintf(exam->survey.stranger.address, sizeof exam->survey.stranger.address, "n4:1");
    return exam;
}

TEST(test_only_a_node_that_is_left_over_is_told_to_give_up_its_directory)
{
    struct fl__exam *exam = make_exam_with_stranger();
    exam->survey.stranger.is_predecessor = true;
    ASSERT_FOUND(exam, 4071);
    assert_says("restored or recovered from the cluster of n4");
    assert_says("move its directory away");

    exam = make_exam_with_stranger();
    ASSERT_FOUND(exam, 4071);
    assert_false(first_finding_mentions("directory"));

    exam = make_exam_with_stranger();
    exam->survey.stranger.is_predecessor = exam->survey.stranger.has_leader = true;
    ASSERT_FOUND(exam, 4071);
    assert_says("--node n4:1");
    assert_false(first_finding_mentions("directory"));
}

/* n3 is stopped. The others listen for peers on their own addresses. */
static struct fl__exam *make_exam_with_lists(const char *of_n1, const char *of_n2)
{
    struct fl__exam *exam = make_exam(3);
    struct fl__view *views = exam->survey.views;
    snprintf(views[0].member_list, sizeof views[0].member_list, "%s", of_n1);
    snprintf(views[1].member_list, sizeof views[1].member_list, "%s", of_n2);
    for (unsigned k = 0; k < 2; k++)
        memcpy(views[k].peer_listen, views[k].peer, sizeof views[k].peer);
    silence(exam, 2);
    return exam;
}

TEST(test_a_lost_node_gets_only_the_remedy_for_its_settings)
{
    ASSERT_FOUND(make_exam_with_lists("given", "given"), 4001);
    assert_says("start n3 with an empty directory and its usual settings");
    assert_false(first_finding_mentions("--"));

    ASSERT_FOUND(make_exam_with_lists("none", "none"), 4001);
    assert_says("--join 10.0.0.1:7601 --replace");
    assert_false(first_finding_mentions("--members") || first_finding_mentions("--advertise"));

    /* A node does not say whether it has a list. */
    ASSERT_FOUND(make_exam_with_lists("given", ""), 4001);
    assert_says("if it has --members, it needs nothing else");
}

TEST(test_a_restored_cluster_is_never_suspected_of_being_an_accident)
{
    for (unsigned ancestor_count = 0; ancestor_count <= 1; ancestor_count++) {
        struct fl__exam *exam = make_exam_without_links_to_n3();
        exam->survey.ancestry.count = ancestor_count;
        exam->survey.views[0].vitals.faults[2].is_refused = FL_REFUSAL_CLUSTER;
        ASSERT_FOUND(exam, 4032);
        assert_int_equal(first_finding_mentions("stop all nodes"), ancestor_count == 0);
        assert_says(ancestor_count == 0 ? "only if nobody has restored" : "by a restore or a recovery");
    }
}

TEST(test_a_node_that_waits_to_be_added_is_not_called_removed)
{
    struct fl__exam *exam = make_exam(4);
    for (unsigned i = 0; i < 4; i++)
        exam->survey.views[i].named_in = i == 3 ? 0 : 9;
    exam->survey.views[3].last = 0;
    ASSERT_FOUND(exam, 4027);
    assert_says("n4 is running, but is not a member yet");
}

TEST(test_a_new_node_that_receives_its_data_is_only_not_ready)
{
    for (unsigned is_cut = 0; is_cut <= 1; is_cut++) {
        struct fl__exam *exam = make_exam(3);
        struct fl__view *view = &exam->survey.views[2];
        view->last = view->commit = view->applied = view->match = 0;
        view->ready = view->founded = false;
        view->leader[0] = '\0';
        view->vitals.reaches = 0;
        if (is_cut) {
            exam->survey.views[1].vitals.reaches = 3;
            ASSERT_FOUND(exam, 4003, 4017);
        } else {
            ASSERT_FOUND(exam, 4003);
        }
    }
}

/* Until its log is read, a node reports zeros, and no members. */
static void begin_opening(struct fl__exam *exam, unsigned k)
{
    struct fl__view *view = &exam->survey.views[k];
    silence(exam, k);
    view->answers = view->is_opening = view->vitals.known = true;
    view->problem = (struct fl__problem){.cause = FL__CAUSE_NONE};
    view->ready = view->founded = false;
    view->term = view->last = view->commit = view->applied = 0;
    view->leader[0] = '\0';
}

static void assert_no_finding_says(const char *text)
{
    for (const struct fl__finding *finding = findings.list; finding < findings.list + findings.count;
         finding++)
        for (unsigned k = 0; k < finding->fact_count; k++)
            if (strstr(finding->facts[k].text, text) != NULL)
                fail_msg("FL%u says: %s", finding->code, finding->facts[k].text);
}

TEST(test_a_node_that_reads_its_log_has_not_lost_its_data)
{
    struct fl__exam *exam = make_exam(3);
    begin_opening(exam, 2);
    ASSERT_FOUND(exam, 4003);
    assert_says("n3 is still reading its log");
    assert_no_finding_says("replace");
}

TEST(test_no_recovery_is_advised_while_a_node_reads_its_log)
{
    struct fl__exam *exam = make_exam(3);
    snprintf(exam->survey.views[0].role, sizeof exam->survey.views[0].role, "follower");
    begin_opening(exam, 1);
    begin_opening(exam, 2);
    ASSERT_FOUND(exam, FL__CODE_UNAVAILABLE, 4003, 4003);
    assert_no_finding_says("recover");
    assert_no_finding_says("term 0");

    /* The majority may be lost, but the log of n2 may be the most complete one. */
    exam = make_exam(5);
    snprintf(exam->survey.views[0].role, sizeof exam->survey.views[0].role, "follower");
    begin_opening(exam, 1);
    for (unsigned k = 2; k < 5; k++)
        silence(exam, k);
    ASSERT_FOUND(exam, FL__CODE_SILENT, FL__CODE_SILENT, FL__CODE_SILENT, FL__CODE_UNAVAILABLE, 4003);
    assert_no_finding_says("recover");

    exam = make_exam(1);
    snprintf(exam->survey.views[0].role, sizeof exam->survey.views[0].role, "follower");
    begin_opening(exam, 0);
    exam->survey.views[0].voter = false;
    ASSERT_FOUND(exam, FL__CODE_UNAVAILABLE, 4003);
    assert_no_finding_says("bootstrap");
    assert_no_finding_says("--node");
}

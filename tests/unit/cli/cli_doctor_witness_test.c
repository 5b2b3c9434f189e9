/* cli_doctor_witness_test.c - the verdict, and what `doctor` says, in a cluster with witnesses. */
#include "admin/monitor/overview.h"
#include "base/tolerance.h"
#include "support/doctor_exam.h"
#include "support/test.h"

#define SET_TEXT(field, text) (void)snprintf(field, sizeof(field), "%s", text)

/* The data nodes come first, and n1 leads. It also forwards the questions to the witnesses. */
static struct fl__exam *make_cluster(unsigned data_count, unsigned witness_count)
{
    struct fl__exam *exam = make_exam(data_count + witness_count);
    exam->program = "fairlead";
    for (unsigned k = 0; k < exam->survey.count; k++) {
        struct fl__view *view = &exam->survey.views[k];
        if (k < data_count)
            continue;
        view->is_witness = true;
        view->address[0] = '\0';
        view->vitals.memory = view->vitals.memory_max = view->vitals.clients = view->vitals.clients_max = 0;
        SET_TEXT(view->relay.name, "n1");
    }
    return exam;
}

static void let_lead(struct fl__exam *exam, unsigned leader)
{
    for (unsigned k = 0; k < exam->survey.count; k++) {
        SET_TEXT(exam->survey.views[k].role, k == leader ? "leader" : "follower");
        (void)snprintf(exam->survey.views[k].leader, FL_NAME_MAX, "n%u", leader + 1);
    }
}

static void give_fault(struct fl__exam *exam, unsigned k, const char *word)
{
    exam->survey.views[k].ready = false;
    SET_TEXT(exam->survey.views[k].fault_words, word);
}

/* Whether a title or a fact of the finding with this code has the text. */
static bool says(uint32_t code, const char *text)
{
    bool has_text = false;
    for (const struct fl__finding *finding = findings.list; finding < findings.list + findings.count;
         finding++) {
        has_text |= finding->code == code && strstr(finding->title, text) != NULL;
        for (unsigned k = 0; finding->code == code && k < finding->fact_count; k++)
            has_text |= strstr(finding->facts[k].text, text) != NULL;
    }
    return has_text;
}

/* ---------------------------------------------------------------------------------------------- tolerance */

struct shape {
    unsigned data_count, witness_count;
};

static const struct shape shapes[] = {{2, 1}, {3, 2}, {4, 1}, {2, 2}, {2, 3}, {1, 1}, {3, 4}, {5, 0}};
#define SHAPE_COUNT (sizeof shapes / sizeof shapes[0])

/* `working` has a bit for each voter. */
static bool can_serve(struct shape shape, unsigned working)
{
    const bool has_majority =
        2 * (unsigned)__builtin_popcount(working) > shape.data_count + shape.witness_count;
    return has_majority && (working & ((1u << shape.data_count) - 1)) != 0;
}

/* Tries each set of further failures. */
static unsigned count_naively(struct shape shape, unsigned working)
{
    unsigned fewest_fatal = FL_MEMBERS_MAX;
    for (unsigned failed = 0; failed <= working; failed++) {
        const unsigned count = (unsigned)__builtin_popcount(failed);
        if ((failed & ~working) == 0 && !can_serve(shape, working & ~failed) && count < fewest_fatal)
            fewest_fatal = count;
    }
    return fewest_fatal > 0 ? fewest_fatal - 1 : 0;
}

static void check_survey(struct shape shape, unsigned working, bool are_others_down)
{
    struct fl__exam *exam = make_cluster(shape.data_count, shape.witness_count);
    const struct fl__survey *survey = &exam->survey;
    let_lead(exam, (unsigned)__builtin_ctz(working));
    for (unsigned k = 0; k < survey->count; k++) {
        if (working >> k & 1)
            continue;
        if (are_others_down)
            silence(exam, k);
        else
            give_fault(exam, k, "lagging");
    }
    fl__survey_judge(&exam->survey);
    const bool has_data = (working & ((1u << shape.data_count) - 1)) != 0;
    const bool serves = are_others_down ? can_serve(shape, working) : has_data; /* A lagging voter stores. */
    const bool is_whole = working == (1u << survey->count) - 1;
    assert_int_equal(survey->health, !serves ? FL__UNAVAILABLE : is_whole ? FL__HEALTHY : FL__DEGRADED);
    assert_int_equal(survey->tolerates, count_naively(shape, working));
    if (!has_data && survey->has_quorum)
        assert_non_null(strstr(survey->verdict, ", no data voter works"));
    free(exam);
}

TEST(test_a_survey_counts_the_failures_that_any_shape_tolerates)
{
    for (const struct shape *shape = shapes; shape < shapes + SHAPE_COUNT; shape++) {
        for (unsigned working = 1; working < 1u << (shape->data_count + shape->witness_count); working++) {
            check_survey(*shape, working, true);
            check_survey(*shape, working, false);
        }
    }
}

/* The status of the first working voter, which leads. */
static void make_status(struct shape shape, unsigned working, bool are_others_down,
                        struct fl_node_status *out)
{
    const unsigned self = (unsigned)__builtin_ctz(working);
    *out = (struct fl_node_status){.name = "self",
                                   .role = FL_LEADER,
                                   .founded = true,
                                   .ready = true,
                                   .has_leader = true,
                                   .leader = self + 1,
                                   .is_witness = self >= shape.data_count,
                                   .peer_count = shape.data_count + shape.witness_count};
    for (unsigned k = 0; k < out->peer_count; k++) {
        const bool works = working >> k & 1, is_witness = k >= shape.data_count;
        out->peers[k] =
            (struct fl_node_peer){.member = {.id = k + 1, .id_known = true, .is_witness = is_witness},
                                  .self = k == self,
                                  .voter = true,
                                  .up = works || !are_others_down,
                                  .is_full = !works && is_witness};
        out->unfit_peers |= (uint64_t)(is_witness || !works) << k;
    }
}

TEST(test_a_node_counts_the_failures_that_any_shape_tolerates)
{
    const struct fl__machine_report machine = {.differs = 0};
    struct fl_node_status status;
    char health[FL__HEALTH_SIZE];
    for (const struct shape *shape = shapes; shape < shapes + SHAPE_COUNT; shape++) {
        const unsigned all = (1u << (shape->data_count + shape->witness_count)) - 1;
        for (unsigned working = 1; working <= all; working++) {
            const unsigned expected = count_naively(*shape, working);
            make_status(*shape, working, false, &status);
            assert_int_equal(fl__overview_tolerance(&status), expected);
            fl__overview_health(&status, &machine, "", health, sizeof health);
            if (status.is_witness)
                assert_string_equal(health, "degraded: the witness self leads, until a data node can");

            make_status(*shape, working, true, &status);
            assert_int_equal(fl__overview_tolerance(&status), expected);
            fl__overview_health(&status, &machine, "", health, sizeof health);
            assert_non_null(strstr(health, !can_serve(*shape, working) ? "unavailable"
                                           : working == all            ? "healthy"
                                                                       : FL__TOLERANCE_TEXT(expected)));
        }
    }
}

/* If the other data node failed, no node would take clients. A third data node would. */
TEST(test_a_drained_data_node_is_no_reserve)
{
    for (unsigned witness_count = 0; witness_count < 2; witness_count++) {
        const struct shape shape = {3 - witness_count, witness_count};
        struct fl__exam *exam = make_cluster(shape.data_count, witness_count);
        exam->survey.views[1].drained = true;
        fl__survey_judge(&exam->survey);
        assert_int_equal(exam->survey.tolerates, 1 - witness_count);
        free(exam);

        struct fl_node_status status;
        make_status(shape, 7, true, &status);
        status.peers[1].is_drained = true;
        assert_int_equal(fl__overview_tolerance(&status), 1 - witness_count);
    }
}

TEST(test_a_working_witness_does_not_hide_that_all_data_nodes_have_stopped)
{
    struct fl__exam *exam = make_cluster(2, 1);
    give_fault(exam, 0, "fatal_entry");
    give_fault(exam, 1, "fatal_entry");
    fl__survey_judge(&exam->survey);
    assert_string_equal(exam->survey.verdict, "unavailable: 3 of 3 up, 2 stopped at an entry");
    free(exam);
}

/* ----------------------------------------------------------------------------------------------- findings */

TEST(test_healthy_witnesses_are_no_finding)
{
    ASSERT_FOUND(make_cluster(2, 1), 0);
    ASSERT_FOUND(make_cluster(3, 2), 0);
    ASSERT_FOUND(make_cluster(2, 4), 0); /* A fifth witness would change nothing. */
    ASSERT_FOUND(make_cluster(2, 2), FL__CODE_EVEN);
}

TEST(test_a_witness_hides_no_old_backup)
{
    struct fl__exam *exam = make_cluster(2, 1);
    exam->survey.views[0].vitals.backup_max_age_s = exam->survey.views[1].vitals.backup_max_age_s = 60;
    exam->survey.views[2].applied++;
    ASSERT_FOUND(exam, FL__CODE_BACKUP_OLD);
}

TEST(test_a_witness_gets_no_limit_of_memory)
{
    struct fl__exam *exam = make_cluster(2, 1);
    exam->survey.views[0].vitals.evicts = exam->survey.views[1].vitals.evicts = true;
    exam->survey.views[1].vitals.memory_max /= 2;
    ASSERT_FOUND(exam, FL__CODE_LIMITS_DIFFER);
    assert_false(says(FL__CODE_LIMITS_DIFFER, "n3"));
    assert_false(says(FL__CODE_LIMITS_DIFFER, "--node ''"));
}

TEST(test_a_lost_witness_comes_back_as_a_witness)
{
    struct fl__exam *exam = make_cluster(2, 1);
    silence(exam, 2);
    ASSERT_FOUND(exam, FL__CODE_SILENT);
    assert_says("which include --witness");
    assert_says("--join 10.0.0.1:7601 --replace");

    exam = make_cluster(2, 1);
    silence(exam, 2);
    make_embedded(exam, "memory");
    SET_TEXT(exam->survey.views[0].application, "bank");
    ASSERT_FOUND(exam, FL__CODE_SILENT);
    assert_says("--witness --application bank");
    assert_says("fairlead member replace n3 n3 10.0.0.3:7601 --witness");
}

TEST(test_a_witness_that_hangs_is_a_problem_although_it_is_connected)
{
    struct fl__exam *exam = make_cluster(2, 1);
    exam->survey.views[2].answers = false;
    exam->survey.views[0].vitals.silent = exam->survey.views[1].vitals.silent = 1u << 2;
    ASSERT_FOUND(exam, FL__CODE_SILENT);
    assert_says("restart the node if its process hangs");
}

TEST(test_a_witness_that_was_not_checked_is_named)
{
    struct fl__exam *exam = make_cluster(2, 1);
    exam->survey.views[2].answers = false;
    ASSERT_FOUND(exam, FL__CODE_NOT_CHECKED);
    assert_says("the witness n3 was not checked");
    assert_false(says(FL__CODE_NOT_CHECKED, "firewall"));
}

TEST(test_nobody_is_told_to_join_through_a_witness)
{
    struct fl__exam *exam = make_cluster(2, 1);
    let_lead(exam, 2);
    silence(exam, 0);
    ASSERT_FOUND(exam, FL__CODE_SILENT, FL__CODE_ONE_DATA_VOTER);
    assert_says("--join 10.0.0.2:7601 --replace");
}

TEST(test_a_witness_that_leads_is_a_finding_only_if_that_lasts)
{
    struct fl__exam *exam = make_cluster(2, 1);
    let_lead(exam, 2);
    exam->survey.views[2].vitals.led_us = MINUTE / 6;
    ASSERT_FOUND(exam, 0);

    exam = make_cluster(2, 1);
    let_lead(exam, 2);
    exam->survey.views[2].vitals.led_us = MINUTE;
    exam->survey.views[0].drained = true;
    ASSERT_FOUND(exam, FL__CODE_LEFT_DRAINED, FL__CODE_WITNESS_LEADS);
    assert_true(says(FL__CODE_WITNESS_LEADS, "fairlead drain n1 --undo"));
    assert_true(says(FL__CODE_WITNESS_LEADS, "fairlead leader move n2"));
}

TEST(test_the_last_data_voter_is_named)
{
    struct fl__exam *exam = make_cluster(2, 3);
    silence(exam, 1);
    ASSERT_FOUND(exam, FL__CODE_SILENT, FL__CODE_ONE_DATA_VOTER);
    assert_true(says(FL__CODE_ONE_DATA_VOTER, "n1 is the only data voter that works"));
    assert_true(says(FL__CODE_ONE_DATA_VOTER, "bring n2 back"));

    ASSERT_FOUND(make_cluster(1, 2), FL__CODE_ONE_DATA_VOTER);
    assert_says("add a second data node");
}

TEST(test_a_zone_with_all_data_voters_is_a_warning)
{
    static const char *const zones[] = {"a", "a", "b", "b", "c"};
    for (unsigned shift = 0; shift < 2; shift++) {
        struct fl__exam *exam = make_cluster(2, 3);
        for (unsigned k = 0; k < 5; k++)
            SET_TEXT(exam->survey.views[k].placement.zone, zones[(k + shift) % 5]);
        ASSERT_FOUND(exam, shift == 0 ? FL__CODE_ZONE_QUORUM : 0);
    }
}

static struct fl__exam *make_long_log(void)
{
    struct fl__exam *exam = make_cluster(2, 1);
    exam->survey.views[2].vitals.log_used = exam->survey.views[2].vitals.log_max / 10 * 9;
    return exam;
}

TEST(test_the_long_log_of_a_witness_has_a_remedy_for_each_cause)
{
    ASSERT_FOUND(make_long_log(), FL__CODE_WITNESS_SNAPSHOT);
    assert_says("which it then copies: fairlead snapshot");

    struct fl__exam *exam = make_long_log();
    exam->survey.views[1].snapshot = 4000;
    ASSERT_FOUND(exam, FL__CODE_WITNESS_SNAPSHOT);
    assert_says("n2 has a newer snapshot");

    exam = make_long_log();
    exam->survey.views[2].snapshot = exam->survey.views[2].last;
    ASSERT_FOUND(exam, FL__CODE_WITNESS_SNAPSHOT);
    assert_says("restart the witness with a larger limit");
    assert_false(says(FL__CODE_WITNESS_SNAPSHOT, "fairlead snapshot"));

    exam = make_cluster(2, 1);
    SET_TEXT(exam->survey.views[2].snapshot_failure, "could not write a snapshot: permission denied");
    ASSERT_FOUND(exam, FL__CODE_WITNESS_SNAPSHOT);
    assert_says("permission denied");

    exam = make_long_log();
    give_fault(exam, 2, "disk_full");
    ASSERT_FOUND(exam, FL__CODE_DISK_FULL, FL__CODE_WITNESS_SNAPSHOT);
    assert_true(says(FL__CODE_WITNESS_SNAPSHOT, "the disk of n3 is full"));
}

TEST(test_two_different_states_are_left_to_the_operator)
{
    const struct fl__divergences differences = {.count = 1, .list = {{.one = 0, .other = 1, .index = 4000}}};
    struct fl__exam *exam = make_long_log();
    exam->differences = &differences;
    ASSERT_FOUND(exam, FL__CODE_DIFFERENT, FL__CODE_WITNESS_SNAPSHOT);
    assert_says("the cluster repairs neither node");
    assert_says("write these keys again");
    assert_true(says(FL__CODE_WITNESS_SNAPSHOT, "about which data nodes disagree"));
}

TEST(test_nobody_is_told_to_save_the_state_of_a_witness)
{
    struct fl__exam *exam = make_cluster(2, 1);
    give_fault(exam, 2, "files_lost");
    ASSERT_FOUND(exam, FL__CODE_NODE_DAMAGED);
    assert_false(says(FL__CODE_NODE_DAMAGED, "backup"));
    assert_says("--witness");

    exam = make_cluster(2, 1);
    exam->survey.views[2].log_mismatch = 17;
    exam->survey.views[2].leader[0] = '\0';
    ASSERT_FOUND(exam, FL__CODE_LOG_MISMATCH);
    assert_false(says(FL__CODE_LOG_MISMATCH, "backup"));
    assert_says("--witness");
}

/* cli_embedded_test.c - the advice of `doctor` and the output of `status` and `top` for embedded nodes.
 * assert_found() checks in all tests of the rules that it names nothing of the server. */
#include "support/test.h"

#include "cli/common/shared_options.h"
#include "cli/query/wording.h"
#include "cli/top/top_poll.h"
#include "cli/top/top_render.h"
#include "support/doctor_exam.h"

static const struct fl__option options[] = {ROWS_CLUSTER("1s"), ROWS_LAST};

static struct fl__exam *make_embedded_exam(const char *state_kind)
{
    struct fl__exam *exam = make_exam(3);
    make_embedded(exam, state_kind);
    exam->program = "fairlead";
    return exam;
}

static void select_group(struct fl__settings *settings)
{
    fl__settings_init(settings, options);
    assert_true(
        fl__settings_put(settings, fl__settings_find(settings, "group"), "7", FL__FROM_COMMAND_LINE, 0));
}

TEST(test_no_wording_for_embedded_nodes_names_the_server)
{
    static const enum fl__advice_wording all[] = {
#define WORDING(name, ...) FL__WORDING_##name,
#include "cli/query/wordings.inc"
    };
    struct fl__exam *exam = make_embedded_exam("memory");
    struct fl__settings settings;
    select_group(&settings);
    for (size_t k = 0; k < 2 * sizeof all / sizeof all[0]; k++) {
        exam->survey.scope.settings = k % 2 == 0 ? NULL : &settings;
        assert_fits_embedded(fl__wording_text(&exam->survey, all[k / 2]));
    }
    fl__settings_release(&settings);
    free(exam);
}

TEST(test_a_lost_member_is_replaced_by_its_program_or_by_a_command)
{
    struct fl__exam *exam = make_embedded_exam("memory");
    silence(exam, 2);
    ASSERT_FOUND(exam, 4001);
    assert_says("start n3 with an empty directory");
    assert_says("fl_member_open()");
    assert_says("fairlead member replace n3 n3 10.0.0.3:7601");
}

TEST(test_one_damaged_group_does_not_cost_the_directory_of_all)
{
    struct fl__exam *exam = make_embedded_exam("memory");
    struct fl__settings settings;
    select_group(&settings);
    exam->survey.scope.settings = &settings;
    exam->survey.views[2].damaged = true;
    list_faults(&exam->survey.views[2], FL__FAULT(DATA_DAMAGED));
    ASSERT_FOUND(exam, 4008);
    fl__settings_release(&settings);
    assert_says("fl_group_delete()");
    for (unsigned k = 0; k < findings.list[0].fact_count; k++)
        assert_null(strstr(findings.list[0].facts[k].text, "empty directory"));
}

TEST(test_only_a_state_in_memory_is_rescued_by_a_backup)
{
    for (int is_on_disk = 0; is_on_disk < 2; is_on_disk++) {
        struct fl__exam *exam = make_embedded_exam(is_on_disk ? "disk" : "memory");
        exam->survey.views[2].damaged = exam->survey.views[2].vitals.has_lost_files = true;
        list_faults(&exam->survey.views[2], FL__FAULT(FILES_LOST));
        ASSERT_FOUND(exam, 4008);
        assert_says(is_on_disk ? "the application's own tools" : "--from-memory");
    }
}

TEST(test_a_full_log_without_snapshots_is_not_waited_out)
{
    struct fl__exam *exam = make_embedded_exam("none");
    exam->survey.views[1].vitals.log_used = exam->survey.views[1].vitals.log_max;
    ASSERT_FOUND(exam, 4005);
    assert_says("fl_node_options.log_size_max");
    assert_says("fl_node_snapshots()");
}

TEST(test_an_outvoted_member_that_still_serves_does_not_repair_itself)
{
    struct fl__exam *exam = make_embedded_exam("memory");
    exam->survey.views[2].outvoted = 4000;
    list_faults(&exam->survey.views[2], FL__FAULT(OUTVOTED));
    ASSERT_FOUND(exam, 4020);
    assert_says("fl_node_resync()");
}

TEST(test_top_names_the_application_and_has_no_columns_of_the_server)
{
    struct fl__exam *exam = make_embedded_exam("disk");
    struct fl__top_poll *poll = calloc(1, sizeof *poll);
    assert_non_null(poll);
    poll->survey = exam->survey;
    (void)snprintf(poll->survey.views[0].application, FL_NAME_MAX, "queue");
    poll->survey.views[2].outvoted = 4000;
    list_faults(&poll->survey.views[2], FL__FAULT(OUTVOTED));
    char *text = fl__top_render(poll, &(struct fl__look){.width = 160, .height = 24, .interval = 1000000});
    assert_non_null(strstr(text, "application: queue, with its state on disk"));
    assert_non_null(strstr(text, "APPLIED"));
    assert_non_null(strstr(text, "n3 is quarantined: to see more"));
    static const char *const absent[] = {"WRITES/S", "CLIENTS", "MEMORY", "writes"};
    for (size_t k = 0; k < sizeof absent / sizeof absent[0]; k++)
        assert_null(strstr(text, absent[k]));
    unsigned lines = 0;
    for (const char *at = text; *at != '\0'; at++)
        lines += *at == '\n';
    assert_int_equal(lines, 24);
    free(text);
    free(poll);
    free(exam);
}

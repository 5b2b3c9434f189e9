/* cli_entry_test.c - what `status` and `doctor` say of fatal and long entries, over made-up surveys. */
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "cli/doctor/fatal.h"
#include "cli/doctor/long_entry.h"
#include "cli/help/explanations.h"
#include "cli/query/survey.h"
#include "cli/show/status.h"

#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OPTIONS " --node 10.0.0.1:7600"

static struct fl__exam exam;
static struct fl__findings findings;
static char notes[4096];

static int make_cluster(void **state)
{
    (void)state;
    exam = (struct fl__exam){.program = "fairlead", .options = OPTIONS, .survey.count = 3};
    findings.count = 0;
    for (unsigned k = 0; k < 3; k++) {
        struct fl__view *view = &exam.survey.views[k];
        *view = (struct fl__view){.answers = true,
                                  .ready = true,
                                  .founded = true,
                                  .voter = true,
                                  .connected = true,
                                  .term = 2,
                                  .last = 12,
                                  .commit = 12,
                                  .applied = 11,
                                  .level = 8,
                                  .level_known = 8};
        snprintf(view->name, sizeof view->name, "n%u", k + 1);
        snprintf(view->role, sizeof view->role, "%s", k == 0 ? "leader" : "follower");
        snprintf(view->leader, sizeof view->leader, "n1");
    }
    return 0;
}

static const char *take_notes(void)
{
    notes[0] = '\0';
    FILE *out = fmemopen(notes, sizeof notes, "w");
    assert_non_null(out);
    fl__survey_judge(&exam.survey);
    fl__status_notes(&exam.survey, OPTIONS, out);
    fclose(out);
    return notes;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" is not in:\n%s", part, text);
}

static void stop_all(bool was_applied, uint64_t level)
{
    for (unsigned k = 0; k < 3; k++) {
        struct fl__view *view = &exam.survey.views[k];
        view->fatal = 12;
        fl__faults_print(FL__FAULT(FATAL_ENTRY), view->fault_words);
        view->damaged = true;
        view->fatal_was_applied = was_applied;
        view->applied_level = level;
    }
}

static void test_commands_in_notes_say_where_the_cluster_is(void **state)
{
    (void)state;
    stop_all(false, 8);
    exam.survey.views[1].level_known = 9;
    exam.survey.views[2].lost_ago_us = 1;
    assert_has(take_notes(), "fairlead skip 12" OPTIONS "\n");
    assert_has(notes, "fairlead skip 12 --retry" OPTIONS "\n");
    assert_has(notes, "fairlead upgrade check" OPTIONS "\n");
    assert_has(notes, "fairlead doctor" OPTIONS "\n");
}

static void test_an_entry_that_was_applied_before_is_to_be_tried_again(void **state)
{
    (void)state;
    stop_all(true, 8);
    assert_has(take_notes(), "n1, n2, n3 may have applied it before a restart");
    assert_has(notes, "fairlead skip 12 --retry" OPTIONS "\n");
    assert_null(strstr(notes, "fairlead skip 12" OPTIONS));
}

static void test_more_memory_is_advised_before_a_skip(void **state)
{
    (void)state;
    stop_all(false, 8);
    exam.survey.views[1].is_out_of_memory = true;
    assert_has(take_notes(),
               "with more memory (ulimit, cgroup)\n    if they stay stopped: fairlead skip 12 --retry");
    assert_null(strstr(notes, "fairlead skip 12" OPTIONS));
}

static bool advises_without_a_leader(uint32_t reaches, const char *advice)
{
    for (unsigned k = 0; k < 3; k++) {
        struct fl__view *view = &exam.survey.views[k];
        snprintf(view->role, sizeof view->role, "follower");
        view->leader[0] = '\0';
        view->vitals.known = true;
        view->vitals.reaches = reaches;
    }
    fl__survey_judge(&exam.survey);
    fl__rules_apply(&exam, &findings);
    assert_int_equal(findings.list[0].code, FL__CODE_UNAVAILABLE);
    for (unsigned k = 0; k < findings.list[0].fact_count; k++)
        if (strstr(findings.list[0].facts[k].text, advice) != NULL)
            return true;
    return false;
}

static void test_stopped_nodes_that_reach_each_other_need_no_network_repair(void **state)
{
    (void)state;
    stop_all(false, 8);
    assert_true(advises_without_a_leader(7, "follow FL4028"));
    assert_false(advises_without_a_leader(7, "follow FL4017"));
    assert_true(advises_without_a_leader(0, "follow FL4017"));
}

static void test_an_entry_from_before_an_upgrade_is_known_as_such(void **state)
{
    struct fl__fatal_entry entry;
    (void)state;
    for (uint64_t level = 0; level <= 9; level++) {
        stop_all(false, level);
        fl__fatal_entry_find(&exam.survey, 12, &entry);
        assert_int_equal(entry.is_current, level >= 8);
    }
}

static void test_short_work_is_not_reported(void **state)
{
    (void)state;
    exam.survey.views[1].applying = 12;
    exam.survey.views[1].applying_us = FL__LONG_ENTRY_US - 1;
    assert_string_equal(take_notes(), "");
    assert_int_equal(exam.survey.health, FL__HEALTHY);
    fl__long_entry_examine(&exam, &findings);
    assert_int_equal(findings.count, 0);
}

static void test_a_long_entry_is_reported(void **state)
{
    (void)state;
    exam.survey.views[1].applying = 12;
    exam.survey.views[1].applying_us = 40500000;
    assert_has(take_notes(), "n2 has been applying entry 12 for 40 s\n");
    assert_has(notes, "fairlead log --first 12 --last 12" OPTIONS "\n");
    assert_int_equal(exam.survey.health, FL__DEGRADED);
    fl__long_entry_examine(&exam, &findings);
    assert_int_equal(findings.count, 1);
    assert_string_equal(findings.list[0].title, "n2 has been applying entry 12 for 40 s");
    assert_non_null(fl__explanation(findings.list[0].code));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_commands_in_notes_say_where_the_cluster_is, make_cluster),
        cmocka_unit_test_setup(test_an_entry_that_was_applied_before_is_to_be_tried_again, make_cluster),
        cmocka_unit_test_setup(test_more_memory_is_advised_before_a_skip, make_cluster),
        cmocka_unit_test_setup(test_stopped_nodes_that_reach_each_other_need_no_network_repair, make_cluster),
        cmocka_unit_test_setup(test_an_entry_from_before_an_upgrade_is_known_as_such, make_cluster),
        cmocka_unit_test_setup(test_short_work_is_not_reported, make_cluster),
        cmocka_unit_test_setup(test_a_long_entry_is_reported, make_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

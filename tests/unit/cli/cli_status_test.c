/* cli_status_test.c - what the server writes as its status, the program reads. The program decides by the
 * fields, and never by the texts. */
#include "base/json.h"
#include "cli/query/progress.h"
#include "cli/query/status_reply.h"
#include "server/monitor/status.h"
#include "support/doctor_exam.h"

/* Programs and monitoring of 0.4.0 read these. */
#define RELEASED_FIELDS                                                                                      \
    "name id cluster_id version role term leader founded ready damaged damage waiting unlisted fatal "       \
    "fatal_was_applied fatal_is_tick out_of_memory skipped last durable commit applied applied_level "       \
    "applying applying_us log_size pending level level_known health pid listen peer advertise web https "    \
    "uptime_us clients commands writes writes_p99_us reads reads_p99_us keys memory boot wall_us syncs "     \
    "sync_p50_us sync_p99_us commit_p99_us log_used log_max full memory_max memory_room "                    \
    "maxmemory_policy maxmemory_databases evicts evicted evictable clients_max clients_refused "             \
    "election_timeout_us heartbeat_us lease_us has_lease drained clients_left users file_password "          \
    "compacted snapshot snapshot_size snapshot_due snapshots_failed scrubbed_us scrub_found mended "         \
    "damaged_us unreadable snapshots_size disk_free terms backup_date_s backup_max_age_s "                   \
    "certificate_expires_s certificate_expiring certificate_problem certificate_fault "                      \
    "certificate_refused jobs members"
#define RELEASED_MEMBER_FIELDS                                                                               \
    "name id address client voter kind wants_vote self up match next lag round_trip_us level_known drained " \
    "compared diverged"

static struct fl__overview overview;
static struct fl__survey survey;

/* n1 leads, and has no connection to n2. */
static int make_overview(void **state)
{
    (void)state;
    overview = (struct fl__overview){
        .common.node = {.name = "n1", .id = 1, .role = FL_LEADER, .level_known = 13, .peer_count = 2},
        .common.wall_us = 1798357117761350};
    overview.common.node.peers[0] = (struct fl_node_peer){.member = {.name = "n1", .id = 1}, .self = true};
    overview.common.node.peers[1] =
        (struct fl_node_peer){.member = {.name = "n2", .id = 2, .address = "b:7601"}};
    return 0;
}

static struct fl__view *read_text(const char *text)
{
    memset(&survey, 0, sizeof survey);
    assert_true(fl__survey_read(text, &survey, "a:7600"));
    return &survey.views[0];
}

static struct fl__view *read_overview(void)
{
    char *text = fl__overview_json(&overview);
    struct fl__view *view = read_text(text);
    free(text);
    return view;
}

static void assert_has_fields(const cJSON *json, const char *names)
{
    char *copy = strdup(names), *rest = copy;
    for (const char *name; (name = strsep(&rest, " ")) != NULL;)
        if (fl__json_item(json, name) == NULL)
            fail_msg("the field %s is missing", name);
    for (const cJSON *item = json->child; item != NULL; item = item->next)
        if (fl__json_item(json, item->string) != item)
            fail_msg("the field %s is there twice", item->string);
    free(copy);
}

static void test_the_status_has_each_released_field_once(void **state)
{
    (void)state;
    char *text = fl__overview_json(&overview);
    cJSON *json = fl__json_parse(text);
    assert_has_fields(json, RELEASED_FIELDS);
    assert_has_fields(cJSON_GetArrayItem(fl__json_item(json, "members"), 1), RELEASED_MEMBER_FIELDS);
    assert_non_null(strstr(text, "\"wall_us\":1798357117761350,"));
    assert_null(strstr(text, "\"handshake\""));
    cJSON_Delete(json);
    free(text);
}

static void test_the_program_reads_what_the_server_writes(void **state)
{
    (void)state;
    overview.memory_max = UINT64_MAX - 1;
    overview.common.node.peers[1].match = 9007199254740993;
    overview.common.is_drained = true;
    const struct fl__view *view = read_overview();
    assert_string_equal(view->id, "0000000000000001");
    assert_true(view->drained);
    assert_int_equal(view->vitals.memory_max, UINT64_MAX - 1);
    assert_true(survey.views[1].has_match);
    assert_int_equal(survey.views[1].match, 9007199254740993);
}

static void test_faults_are_known_by_their_fields_in_any_words(void **state)
{
    (void)state;
    overview.common.node.damaged = overview.common.node.is_refused = true;
    overview.common.node.unusable_snapshot = 40;
    overview.validity =
        (struct fl__validity){.earliest = {.expiring = "the certificate for clients x", .is_ca = true},
                              .problem = "x",
                              .is_early = true};
    overview.tls_faults.handshakes[0] =
        (struct fl__failed_handshake){.address = "b:7601", .reason = "x", .is_expiry = true};
    const struct fl__view *view = read_overview();
    assert_true(view->is_refused && view->is_expiring_ca && view->is_certificate_early);
    assert_false(view->is_expiring_for_clients);
    assert_true(view->vitals.faults[1].is_expiry);
    assert_int_equal(view->unusable_snapshot, 40);
}

static void test_doctor_advises_a_new_snapshot_while_the_newest_one_is_unusable(void **state)
{
    (void)state;
    for (fl_index newest = 40; newest <= 41; newest++) {
        struct fl__exam *exam = make_exam(3);
        struct fl__view *view = &exam->survey.views[1];
        view->vitals.damaged_us = NOW;
        view->unusable_snapshot = 40;
        view->snapshot = newest;
        ASSERT_FOUND(exam, FL__CODE_SCRUBBED);
        assert_says(newest == 40 ? "the newest snapshot of n2 is damaged" : "has repaired damage");
    }
}

static void assert_progress(const char *expected)
{
    char text[400] = "";
    FILE *out = fmemopen(text, sizeof text, "w");
    assert_non_null(out);
    read_overview();
    fl__survey_judge(&survey);
    fl__jobs_print(&survey, out);
    fclose(out);
    assert_string_equal(text, expected);
}

static void test_a_repair_shows_its_current_step_while_the_member_is_up(void **state)
{
    (void)state;
    struct fl_node_status *node = &overview.common.node;
    node->peers[1].up = true;
    assert_progress("");
    overview.common.repairs[1] = (struct fl__repair_progress){.done = 600, .total = 1500, .time_us = 2000000};
    assert_progress("  n2: entries ← n1  ████         40 %  600 of 1,500  300/s  3.0 s left\n");
    node->jobs[0] = (struct fl_node_job){.kind = FL_JOB_GIVE, .peer = "n2", .done = 2048, .time_us = 1000000};
    (void)snprintf(overview.common.state_kind, sizeof overview.common.state_kind, "disk");
    assert_progress("  n1: database → n2  2 KiB  2 KiB/s\n");
    node->peers[1].is_silent = true;
    assert_progress("");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_the_status_has_each_released_field_once, make_overview),
        cmocka_unit_test_setup(test_the_program_reads_what_the_server_writes, make_overview),
        cmocka_unit_test_setup(test_faults_are_known_by_their_fields_in_any_words, make_overview),
        cmocka_unit_test_setup(test_a_repair_shows_its_current_step_while_the_member_is_up, make_overview),
        cmocka_unit_test(test_doctor_advises_a_new_snapshot_while_the_newest_one_is_unusable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

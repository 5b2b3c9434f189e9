/* What the command line makes of nodes' answers: the verdict, and where logs part. Nodes are played by
 * threads that answer FAIRLEAD STATUS and FAIRLEAD LOG from a log of the paper's Figure 7. */
#include "cli/common/cli.h"
#include "cli/common/table.h"
#include "cli/query/identify.h"
#include "cli/query/status_reply.h"
#include "cli/query/survey.h"
#include "cli/show/picture.h"
#include "client/client.h"
#include "support/command_line.h"
#include "support/played.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

/* The logs of Figure 7: a leader of term 8, and what its followers a to f may hold. */
#define FIGURE_7                                                                                             \
    {.name = "leader", .leads = true, .commit = 9, .terms = "1114455666"},                                   \
        {.name = "a", .commit = 9, .terms = "111445566"}, {.name = "b", .commit = 4, .terms = "1114"},       \
        {.name = "c", .commit = 9, .terms = "11144556666"},                                                  \
        {.name = "d", .commit = 9, .terms = "111445566677"}, {.name = "e", .commit = 4, .terms = "1114444"}, \
    {                                                                                                        \
        .name = "f", .commit = 3, .terms = "11122233333"                                                     \
    }

/* ------------------------------------------------------------------------------------------------- status */

static void test_one_node_leads_to_all_others(void **state)
{
    (void)state;
    struct played nodes[] = {FIGURE_7};
    int code;
    played_start(nodes, 7);
    char *text = RUN("status", nodes[3].port, &code, "-o", "text");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "healthy: 7 of 7 up, tolerates 3 failures");
    assert_says(text, "5 behind"); /* b */
    free(text);
    played_stop(nodes, 7);
}

static void test_json_names_every_node_and_nulls_what_is_not_known(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "n1", .leads = true, .commit = 2, .terms = "111"},
                             {.name = "n2", .commit = 2, .terms = "11"},
                             {.name = "n3", .silent = true, .terms = ""}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("status", nodes[1].port, &code, "-o", "json");
    assert_int_equal(code, FL__EXIT_DEGRADED);
    assert_says(text, "\"health\":\t\"degraded\"");
    assert_says(text, "\"verdict\":\t\"degraded: 2 of 3 up, cannot tolerate a failure\"");
    assert_says(text, "\"leader\":\t\"n1\"");
    assert_says(text, "\"role\":\t\"down\"");
    assert_says(text, "\"pid\":\t17");
    assert_says(text, "\"pid\":\tnull");
    assert_says(text, "nothing listens there");
    free(text);
    played_stop(nodes, 3);
}

/* Answers one connection as the web port of a node that listens on all addresses. */
static void *play_web_port(void *context)
{
    static const char page[] = "HTTP/1.1 200 OK\r\n\r\n# HELP fairlead_node_info Always 1\n"
                               "fairlead_node_info{name=\"n7\",listen=\"0.0.0.0:7600\"} 1\n";
    const int *listener = context;
    char request[64];
    int connection = accept(*listener, NULL, NULL);
    assert_true(read(connection, request, sizeof request) > 0);
    assert_int_equal(write(connection, page, sizeof page - 1), sizeof page - 1);
    close(connection);
    return NULL;
}

static void test_a_web_port_tells_where_the_redis_port_is(void **state)
{
    (void)state;
    struct played node = {.name = "web", .silent = true, .terms = ""};
    char address[32], name[FL_NAME_MAX], redis[FL_ADDRESS_MAX];
    pthread_t thread;
    played_start(&node, 1);
    snprintf(address, sizeof address, "127.0.0.1:%u", node.port);
    assert_int_equal(fl__identify(address, name, redis), FL__PORT_OTHER); /* Nothing listens there. */
    assert_int_equal(listen(node.listener, 1), 0);
    assert_int_equal(pthread_create(&thread, NULL, play_web_port, &node.listener), 0);
    assert_int_equal(fl__identify(address, name, redis), FL__PORT_WEB);
    assert_string_equal(name, "n7");
    assert_string_equal(redis, "127.0.0.1:7600");
    pthread_join(thread, NULL);
    played_stop(&node, 1);
}

static void test_members_that_have_not_all_met_are_told_as_what_they_are(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "n1", .meets = "n1 n2", .terms = ""},
                             {.name = "n2", .meets = "n1 n2", .terms = ""},
                             {.name = "n3", .silent = true, .terms = ""}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("status", nodes[0].port, &code, "-o", "text");
    assert_int_equal(code, FL__EXIT_NO_QUORUM);
    assert_says(text, "  waits for n3\n");
    assert_says(text, "  connected\n");
    assert_says(text, "unavailable: the bootstrap needs all 3 members; missing: n3\n");
    assert_says(text, "n2: n1 is connected to it, but does not know its Redis address yet\n");
    assert_says(text, "n3: n1 does not reach its peer port, 10.0.0.3:7601\n");
    free(text);
    text = RUN("doctor", nodes[0].port, &code, "-o", "text");
    assert_int_equal(code, FL__EXIT_DEGRADED);
    assert_says(text, "problem: n3 does not answer [FL4001]\n"
                      "  now    n1 does not reach its peer port, 10.0.0.3:7601\n");
    assert_says(text, "test the connection to 10.0.0.3:7601\n");
    assert_says(text, "each with the same --bootstrap and --cluster-id\n");
    assert_null(strstr(text, "n2 does not answer"));
    free(text);
    played_stop(nodes, 3);
}

static void test_nodes_stand_in_the_order_of_their_names_whoever_answers_first(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "n10", .leads = true, .commit = 2, .terms = "11"},
                             {.name = "n2", .commit = 2, .terms = "11"},
                             {.name = "n1", .commit = 2, .terms = "11"}};
    static const char *const verbs[] = {"status", "member list"};
    int code;
    played_start(nodes, 3);
    for (unsigned k = 0; k < 2; k++) {
        char *text = RUN(verbs[k], nodes[0].port, &code, "--timeout", "60s");
        const char *first = strstr(text, "\nn1 "), *second = strstr(text, "\nn2 "),
                   *last = strstr(text, "\nn10 ");
        assert_true(first != NULL && first < second && second < last);
        free(text);
    }
    played_stop(nodes, 3);
}

#define DAY_US UINT64_C(86400000000)

static void test_the_doctor_says_when_disks_were_read_and_status_only_what_was_found(void **state)
{
    (void)state;
    struct played nodes[] = {
        {.name = "n1", .leads = true, .commit = 2, .terms = "11", .more = "\"wall_us\":864000000000,"},
        {.name = "n2", .commit = 2, .terms = "11"},
        {.name = "n3", .commit = 2, .terms = "11"}};
    char read[100], damaged[160];
    int code;
    snprintf(read, sizeof read, "\"wall_us\":%llu,\"scrubbed_us\":%llu,", (unsigned long long)(10 * DAY_US),
             (unsigned long long)(7 * DAY_US));
    snprintf(damaged, sizeof damaged, "%s\"scrub_found\":2,", read);
    for (unsigned round = 0; round < 2; round++) {
        nodes[1].more = nodes[2].more = read;
        if (round == 1)
            nodes[2].more = damaged;
        played_start(nodes, 3);
        char *text = RUN("doctor", nodes[0].port, &code, "-o", "text");
        assert_says(text, round == 0
                              ? "Disks: no damage found on n1 at its start, n2 3.0 days ago, n3 3.0 days ago."
                              : "Disks: no damage found on n1 at its start, n2 3.0 days ago.");
        assert_int_equal(strstr(text, "the disk of n3 has damaged data [FL4021]") != NULL, round == 1);
        free(text);
        text = RUN("status", nodes[0].port, &code, "-o", "text");
        assert_int_equal(strstr(text, "damaged data") != NULL, round == 1);
        free(text);
        played_stop(nodes, 3);
    }
}

/* Else it would still refuse what the new level brings. */
static void test_an_upgrade_is_finished_once_all_members_that_are_up_use_the_new_level(void **state)
{
    (void)state;
    struct played nodes[] = {
        {.name = "n1", .leads = true, .commit = 2, .terms = "11", .more = "\"level\":6,\"level_known\":6,"},
        {.name = "n2",
         .commit = 2,
         .terms = "11",
         .more = "\"level\":5,\"level_known\":6,",
         .later = "\"level\":6,\"level_known\":6,",
         .later_at = 5},
        {.name = "n3", .silent = true, .terms = ""}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("upgrade", nodes[0].port, &code, "finish", "--timeout", "60s");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "done: the cluster uses level 6\n");
    free(text);
    played_stop(nodes, 3);
    assert_true(nodes[1].asked_for >= 5);
}

static void test_status_says_that_a_member_gets_less_than_is_written(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "n1",
                              .leads = true,
                              .terms = "11",
                              .more = "\"commit\":10000,\"applied\":10000,",
                              .later = "\"commit\":20000,\"applied\":20000,",
                              .later_at = 2},
                             {.name = "n2",
                              .terms = "11",
                              .more = "\"applied\":5000,",
                              .later = "\"applied\":8000,",
                              .later_at = 2}};
    int code;
    played_start(nodes, 2);
    char *text = RUN("status", nodes[0].port, &code, "--timeout", "60s");
    assert_says(text, "\n  n2: 12,000 behind, falls behind: writes ");
    assert_says(text, "/s, link ");
    assert_null(strstr(text, "n1: "));
    free(text);
    text = RUN("status", nodes[0].port, &code, "--timeout", "60s"); /* Now it stays as it is. */
    assert_null(strstr(text, "falls behind"));
    free(text);
    played_stop(nodes, 2);
}

static void test_clocks_that_are_apart_are_told_beside_the_verdict(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "n1", .leads = true, .commit = 2, .terms = "11", .clock_s = -40},
                             {.name = "n2", .commit = 2, .terms = "11", .clock_s = 20}};
    int code;
    played_start(nodes, 2);
    char *text = RUN("status", nodes[1].port, &code, "-o", "text");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "clocks are ");
    assert_says(text, "n2 is ahead of n1\n");
    assert_says(text, "the cluster's wall clock is 40.0 s ahead of the clock of the leader n1\n");
    assert_says(text, "the same time server");
    free(text);
    text = RUN("status", nodes[1].port, &code, "-o", "json");
    assert_says(text, "\"log_ahead_us\":\t40000000");
    free(text);
    played_stop(nodes, 2);
}

/* Voters by what they answer: L leads, f follows, c catches up, d is damaged, . is silent; F leads
 * with a full log. */
static void judge(struct fl__survey *survey, const char *nodes)
{
    memset(survey, 0, sizeof *survey);
    for (; *nodes != '\0'; nodes++) {
        struct fl__view *view = &survey->views[survey->count++];
        view->voter = true;
        view->answers = view->founded = *nodes != '.';
        view->damaged = *nodes == 'd';
        view->ready = strchr("LFf", *nodes) != NULL;
        snprintf(view->name, sizeof view->name, "n%u", survey->count);
        snprintf(view->full, sizeof view->full, "%s", *nodes == 'F' ? "log" : "");
        snprintf(view->role, sizeof view->role, "%s", strchr("LF", *nodes) != NULL ? "leader" : "follower");
        view->connected = view->answers;
    }
    fl__survey_judge(survey);
}

static void test_the_verdict_counts_what_may_still_fail(void **state)
{
    (void)state;
    static const struct {
        const char *nodes, *verdict;
        int code;
    } cases[] = {
        {"L", "healthy: 1 of 1 up, cannot tolerate a failure", 0},
        {"Lff", "healthy: 3 of 3 up, tolerates 1 failure", 0},
        {"Lffff", "healthy: 5 of 5 up, tolerates 2 failures", 0},
        {"Lfff", "healthy: 4 of 4 up, tolerates 1 failure", 0},
        {"Lf.", "degraded: 2 of 3 up, cannot tolerate a failure", FL__EXIT_DEGRADED},
        {"Lff..", "degraded: 3 of 5 up, cannot tolerate a failure", FL__EXIT_DEGRADED},
        {"Lfc", "degraded: 3 of 3 up, 1 catching up, cannot tolerate a failure", FL__EXIT_DEGRADED},
        {"Lfd", "degraded: 3 of 3 up, 1 damaged, cannot tolerate a failure", FL__EXIT_DEGRADED},
        {"F",
         "degraded: n1's log is full, writes are refused until it is compacted; 1 of 1 up, cannot tolerate a failure",
         FL__EXIT_DEGRADED},
        {"fFf",
         "degraded: n2's log is full, writes are refused until it is compacted; 3 of 3 up, tolerates 1 failure",
         FL__EXIT_DEGRADED},
        {"Ld.", "unavailable: 2 of 3 up, 1 damaged, no quorum", FL__EXIT_NO_QUORUM},
        {"c..", "unavailable: 1 of 3 up, no quorum", FL__EXIT_NO_QUORUM},
        {"L..", "unavailable: 1 of 3 up, no quorum", FL__EXIT_NO_QUORUM},
        {"fff", "unavailable: 3 of 3 up, no leader", FL__EXIT_NO_QUORUM},
        {"...", "unknown: no node answers", FL__EXIT_UNREACHABLE},
    };
    struct fl__survey survey;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        judge(&survey, cases[i].nodes);
        assert_string_equal(survey.verdict, cases[i].verdict);
        assert_int_equal(fl__health_exit(survey.health), cases[i].code);
    }
}

static void test_an_old_leader_does_not_outshine_the_new_one(void **state)
{
    (void)state;
    struct fl__survey survey;
    judge(&survey, "LfL");
    survey.views[0].term = 3;
    survey.views[2].term = 4;
    fl__survey_judge(&survey);
    assert_int_equal(survey.leader, 2);
}

static void test_answers_of_another_cluster_and_nonsense_are_not_counted(void **state)
{
    (void)state;
    struct fl__survey survey;
    memset(&survey, 0, sizeof survey);
    assert_true(fl__survey_read("{\"name\":\"n1\",\"cluster_id\":\"" PLAYED_ID "\",\"role\":\"leader\"}",
                                &survey, "a:1"));
    assert_false(
        fl__survey_read("{\"name\":\"x1\",\"cluster_id\":\"00\",\"role\":\"leader\"}", &survey, "b:1"));
    assert_false(fl__survey_read("not JSON", &survey, "c:1"));
    assert_false(fl__survey_read("{}", &survey, "d:1"));
    assert_false(fl__survey_read("[1,2]", &survey, "e:1"));
    assert_int_equal(survey.count, 1);
    assert_string_equal(survey.views[0].address, "a:1");
}

/* It has not read yet whose it is. */
static void test_a_node_that_has_just_started_belongs_to_the_cluster(void **state)
{
    (void)state;
    static const char starting[] = "{\"name\":\"n1\",\"cluster_id\":\"00000000000000000000000000000000\"}",
                      other[] = "{\"name\":\"n2\",\"cluster_id\":\"" PLAYED_ID "\",\"role\":\"leader\"}",
                      again[] = "{\"name\":\"n3\",\"cluster_id\":\"00000000000000000000000000000000\"}",
                      stranger[] = "{\"name\":\"x1\",\"cluster_id\":\"00000000000000000000000000000001\"}";
    struct fl__survey *survey = calloc(1, sizeof *survey);
    assert_true(fl__survey_read(starting, survey, "a:1"));
    assert_true(fl__survey_read(other, survey, "b:1"));
    assert_true(fl__survey_read(again, survey, "c:1"));
    assert_false(fl__survey_read(stranger, survey, "d:1"));
    assert_string_equal(survey->cluster_id, PLAYED_ID);
    assert_int_equal(survey->count, 3);
    free(survey);
}

static void test_a_survey_knows_when_it_heard_each_node(void **state)
{
    (void)state;
    struct played nodes[] = {FIGURE_7};
    struct fl__survey survey;
    struct fl__asker asker = {.timeout = 2000000};
    struct fl__settings settings;
    char address[32];
    played_start(nodes, 7);
    fl__settings_init(&settings, fl__verb_find("status")->options);
    snprintf(address, sizeof address, "127.0.0.1:%u", nodes[0].port);
    assert_true(
        fl__settings_put(&settings, fl__settings_find(&settings, "node"), address, FL__FROM_COMMAND_LINE, 0));
    uint64_t before = fl__wall_us();
    assert_int_equal(fl__survey_take(&survey, &asker, &settings), FL__EXIT_OK);
    for (unsigned i = 0; i < survey.count; i++) {
        const struct fl__vitals *vitals = &survey.views[i].vitals;
        assert_in_range(vitals->heard_us, before, fl__wall_us());
        assert_in_range(vitals->asked_us, before, vitals->heard_us);
    }
    fl__settings_release(&settings);
    played_stop(nodes, 7);
}

/* ------------------------------------------------------------------------------------------------- events */

#define EVENT(sequence, wall_us, text)                                                                       \
    "{\"sequence\":" #sequence ",\"wall_us\":" #wall_us ",\"event\":\"leader\",\"text\":\"" text "\"}\n"

/* n2's clock went back between its events: their order is theirs all the same. */
static void start_told(struct played nodes[3])
{
    nodes[0] =
        (struct played){.name = "n1",
                        .leads = true,
                        .terms = "1",
                        .events = EVENT(7, 1700000000100000, "first") EVENT(8, 1700000000400000, "fourth")};
    nodes[1] =
        (struct played){.name = "n2",
                        .terms = "1",
                        .events = EVENT(1, 1700000000300000, "second") EVENT(2, 1700000000200000, "third")};
    nodes[2] = (struct played){.name = "n3", .silent = true, .terms = ""};
    played_start(nodes, 3);
}

static void test_events_of_all_nodes_are_one_story(void **state)
{
    (void)state;
    struct played nodes[3];
    int code;
    setenv("TZ", "UTC", 1);
    start_told(nodes);
    char *text = RUN("events", nodes[0].port, &code, "-o", "text");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "2023-11-14\n"
                      "22:13:20.100  n1  first\n"
                      "22:13:20.300  n2  second\n"
                      "22:13:20.200  n2  third\n"
                      "22:13:20.400  n1  fourth\n");
    assert_says(text, "n3  does not answer: nothing listens there\n");
    free(text);
    played_stop(nodes, 3);
}

static void test_events_of_one_node_the_last_of_them_as_it_told_them(void **state)
{
    (void)state;
    struct played nodes[3];
    int code;
    start_told(nodes);
    char *text = RUN("events", nodes[0].port, &code, "n2", "--count", "1", "-o", "json");
    assert_int_equal(code, FL__EXIT_OK);
    assert_string_equal(text, EVENT(2, 1700000000200000, "third"));
    free(text);
    played_stop(nodes, 3);
}

static void test_events_of_the_last_minute_are_not_those_of_years_ago(void **state)
{
    (void)state;
    struct played nodes[3];
    int code;
    start_told(nodes);
    char *text = RUN("events", nodes[0].port, &code, "--since", "1m");
    assert_int_equal(code, FL__EXIT_OK);
    assert_null(strstr(text, "n1"));
    assert_says(text, "n3  does not answer");
    free(text);
    played_stop(nodes, 3);
}

/* --------------------------------------------------------------------------------------------------- logs */

static void test_log_prints_a_stretch_in_pieces(void **state)
{
    (void)state;
    struct played nodes[] = {FIGURE_7};
    int code;
    played_start(nodes, 7);
    char *text = RUN("log", nodes[0].port, &code, "d", "--first", "8");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "    8     6  unknown                   committed  SET a b\n");
    assert_says(text, "   12     7  unknown                   durable    SET a b\n");
    assert_null(strstr(text, "    7     "));
    free(text);
    played_stop(nodes, 7);
}

static void test_diff_draws_figure_7(void **state)
{
    (void)state;
    struct played nodes[] = {FIGURE_7};
    int code;
    played_start(nodes, 7);
    char *text = RUN("log", nodes[5].port, &code, "--diff");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "  leader leader   1  1  1  4  4  5  5  6  6│ 6  ·  · \n");
    assert_says(text, "  b               1  1  1  4│ ·  ·  ·  ·  ·  ·  ·  · \n");
    assert_says(text, "  d               1  1  1  4  4  5  5  6  6│ 6  7! 7!\n");
    assert_says(text, "  f               1  1  1│ 2! 2! 2! 3! 3! 3! 3! 3! · \n");
    assert_says(text, "a: lacks 1 entry, from 10 on\n");
    assert_says(text, "c: 1 entry more than leader, from 11 on; leader will remove it\n");
    assert_says(text, "e: differs from 6 on: 2 entries instead of 5; leader will replace them\n");
    assert_says(text, "f: differs from 4 on: 8 entries instead of 7;");
    assert_null(strstr(text, "NEVER"));
    free(text);
    played_stop(nodes, 7);
}

static void test_diff_in_json_counts(void **state)
{
    (void)state;
    struct played nodes[] = {FIGURE_7};
    int code;
    played_start(nodes, 7);
    char *text = RUN("log", nodes[0].port, &code, "--diff", "-o", "json");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text,
                "\"name\":\t\"f\",\n\t\t\t\"last\":\t11,\n\t\t\t\"commit\":\t3,\n\t\t\t\"agrees\":\t3,\n"
                "\t\t\t\"lacks\":\t7,\n\t\t\t\"extra\":\t8");
    free(text);
    played_stop(nodes, 7);
}

static void test_without_a_leader_logs_are_compared_with_the_most_complete(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "n1", .commit = 3, .terms = "111222"},
                             {.name = "n2", .commit = 3, .terms = "1113"},
                             {.name = "n3", .commit = 3, .terms = "111"}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("log", nodes[0].port, &code, "--diff");
    assert_says(text, "compared with n2, the most complete log");
    assert_says(text, "n1: differs from 4 on: 3 entries instead of 1\n");
    free(text);
    played_stop(nodes, 3);
}

static void test_two_committed_entries_that_differ_raise_the_alarm(void **state)
{
    (void)state;
    const struct fl__strip first = {.name = "n1", .leads = true, .last = 9, .commit = 8};
    struct fl__strip other = {.name = "n2", .last = 9, .commit = 7, .agrees = 5};
    char sentence[512];
    fl__diff_sentence(&first, &other, sentence, sizeof sentence);
    assert_says(sentence, "THIS MUST NEVER HAPPEN: both report that entry 6 is committed");
    other.commit = 5;
    fl__diff_sentence(&first, &other, sentence, sizeof sentence);
    assert_null(strstr(sentence, "NEVER"));
}

static void test_the_picture_keeps_to_its_width(void **state)
{
    (void)state;
    fl_term terms[100];
    for (size_t i = 0; i < 100; i++)
        terms[i] = 1000 + i;
    struct fl__picture picture = {.count = 2, .first = 1000000, .last = 1000099};
    for (unsigned i = 0; i < 2; i++) {
        picture.strips[i] = (struct fl__strip){.last = 1000099,
                                               .commit = 1000004,
                                               .agrees = 1000001,
                                               .terms = terms,
                                               .count = 100,
                                               .leads = i == 0};
        snprintf(picture.strips[i].name, sizeof picture.strips[i].name, "n%u", i);
    }
    for (unsigned width = 40; width <= 200; width++) {
        char *text = NULL;
        size_t size = 0;
        FILE *out = open_memstream(&text, &size);
        fl__diff_draw(&picture, out, false, width);
        fclose(out);
        for (char *rest = text, *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n"))
            assert_true(fl__text_width(line) <= width);
        assert_says(text, "1000000");
        free(text);
    }
}

/* ---------------------------------------------------------------------------------------------- snapshots */

static void test_entries_in_a_snapshot_are_told_as_such(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "a", .leads = true, .commit = 6, .terms = "1122333", .compacted = 4},
                             {.name = "b", .commit = 6, .terms = "1122333", .compacted = 3},
                             {.name = "c", .commit = 2, .terms = "1111"}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("log", nodes[0].port, &code, "a", "--first", "2");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(
        text,
        "    4     2  committed  (2 to 4)\n    5     3  unknown                   committed  SET a b\n");
    free(text);
    text = RUN("log", nodes[0].port, &code, "--diff");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "  a leader   ░  ░  ░  ░  3  3│ 3 \n");
    assert_says(text, "  b          ░  ░  ░  2  3  3│ 3 \n");
    assert_says(text, "  c          1  1│ 1! 1! ·  ·  · \n");
    assert_says(text, "░ in a snapshot");
    assert_says(text, "b: the same log as a, 7 entries\n");
    assert_says(text, "c: differs from 3 on");
    free(text);
    played_stop(nodes, 3);
}

static void test_snapshot_and_drain_say_when_they_are_done(void **state)
{
    (void)state;
    struct played nodes[] = {
        {.name = "a",
         .leads = true,
         .keeps = true,
         .commit = 3,
         .terms = "111",
         .more = "\"snapshot\":9,\"snapshot_size\":2048,"},
        {.name = "b", .keeps = true, .commit = 3, .terms = "111", .more = "\"snapshot\":9,\"drained\":true,"},
        {.name = "c", .silent = true, .terms = ""}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("snapshot", nodes[0].port, &code, "--timeout", "1s");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "snapshot of entry 9: 2 KiB in ");
    assert_says(text, ", on a and b\n  c does not answer: ");
    free(text);
    text = RUN("drain", nodes[0].port, &code, "b", "--timeout", "1s");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "b is drained, and has no clients; a leads\n");
    free(text);
    text = RUN("drain", nodes[0].port, &code, "b", "--undo");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "b accepts clients\n");
    free(text);
    played_stop(nodes, 3);
}

/* A follower may have acknowledged entry 9, and the snapshot of entry 8 was asked for earlier. */
static void test_a_snapshot_counts_only_after_the_leaders_whole_log(void **state)
{
    (void)state;
    struct played node = {.name = "a",
                          .leads = true,
                          .keeps = true,
                          .commit = 4,
                          .terms = "111111111",
                          .more = "\"snapshot\":8,",
                          .later = "\"snapshot\":10,",
                          .later_at = 6};
    int code;
    played_start(&node, 1);
    char *text = RUN("snapshot", node.port, &code, "--timeout", "30s");
    assert_says(text, "snapshot of entry 10: ");
    free(text);
    played_stop(&node, 1);
}

static void test_the_address_of_a_load_balancer_is_not_taken_for_a_node(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "a", .leads = true, .keeps = true, .terms = ""},
                             {.name = "b", .terms = ""}};
    struct played balancer = {
        .name = "a", .leads = true, .terms = "", .later = "\"name\":\"b\",", .later_at = 2};
    int code;
    played_start(nodes, 2);
    played_start(&balancer, 1);
    balancer.all = nodes;
    balancer.count = 2;
    char *text = RUN("drain", balancer.port, &code, "a", "--undo");
    assert_says(text, "a accepts clients\n");
    /* The command has also asked a at its own address, but need not have waited for that answer. */
    for (unsigned ms = 0; ms < 10000 && nodes[0].asked_for == 0; ms++)
        usleep(1000);
    assert_true(nodes[0].asked_for > 0);
    free(text);
    played_stop(&balancer, 1);
    played_stop(nodes, 2);
}

/* -------------------------------------------------------------------------------------------------- forks */

struct logs {
    fl_term terms[2][64];
    fl_index last[2];
    unsigned asked;
};

static fl_term term_of(void *context, unsigned log, fl_index index)
{
    struct logs *logs = context;
    assert_true(index >= 1 && index <= logs->last[log]);
    logs->asked++;
    return logs->terms[log][index];
}

/* Two logs as elections make them: the same up to a point, then never the same term again. */
static fl_index make_logs(struct logs *logs, unsigned *seed)
{
    fl_index common = (fl_index)rand_r(seed) % 30;
    fl_term term = 1;
    memset(logs, 0, sizeof *logs);
    for (fl_index i = 1; i <= common; i++)
        logs->terms[0][i] = logs->terms[1][i] = term += (fl_term)(rand_r(seed) % 3 == 0);
    for (unsigned log = 0; log < 2; log++) {
        fl_term own = term + 1 + log;
        logs->last[log] = common + (fl_index)rand_r(seed) % 30;
        for (fl_index i = common + 1; i <= logs->last[log]; i++)
            logs->terms[log][i] = own += 2 * (fl_term)(rand_r(seed) % 3 == 0);
    }
    return common;
}

static void test_the_fork_is_found_as_by_comparing_all(void **state)
{
    (void)state;
    unsigned seed = 20260101;
    const char *wanted = getenv("FL_TEST_CASES");
    uint64_t cases = 50000;
    if (wanted != NULL)
        (void)fl__value_count(wanted, &cases);
    for (uint64_t i = 0; i < cases; i++) {
        struct logs logs;
        bool known;
        fl_index common = make_logs(&logs, &seed);
        assert_int_equal(fl__diff_fork(logs.last[0], logs.last[1], term_of, &logs, &known), common);
        assert_true(known);
        assert_true(logs.asked <= 2 * 8);
    }
}

static void test_a_node_that_a_successor_has_stopped_has_no_jobs(void **state)
{
    (void)state;
    struct fl__survey *survey = calloc(1, sizeof *survey);
    assert_true(fl__survey_read("{\"name\":\"n1\",\"succession\":\"stopped\",\"jobs\":[{\"kind\":\"load\"}]}",
                                survey, "a:1"));
    assert_int_equal(survey->views[0].job_count, 0);
    free(survey);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_node_leads_to_all_others),
        cmocka_unit_test(test_json_names_every_node_and_nulls_what_is_not_known),
        cmocka_unit_test(test_a_web_port_tells_where_the_redis_port_is),
        cmocka_unit_test(test_members_that_have_not_all_met_are_told_as_what_they_are),
        cmocka_unit_test(test_nodes_stand_in_the_order_of_their_names_whoever_answers_first),
        cmocka_unit_test(test_the_doctor_says_when_disks_were_read_and_status_only_what_was_found),
        cmocka_unit_test(test_an_upgrade_is_finished_once_all_members_that_are_up_use_the_new_level),
        cmocka_unit_test(test_status_says_that_a_member_gets_less_than_is_written),
        cmocka_unit_test(test_clocks_that_are_apart_are_told_beside_the_verdict),
        cmocka_unit_test(test_the_verdict_counts_what_may_still_fail),
        cmocka_unit_test(test_an_old_leader_does_not_outshine_the_new_one),
        cmocka_unit_test(test_answers_of_another_cluster_and_nonsense_are_not_counted),
        cmocka_unit_test(test_a_node_that_has_just_started_belongs_to_the_cluster),
        cmocka_unit_test(test_a_survey_knows_when_it_heard_each_node),
        cmocka_unit_test(test_events_of_all_nodes_are_one_story),
        cmocka_unit_test(test_entries_in_a_snapshot_are_told_as_such),
        cmocka_unit_test(test_snapshot_and_drain_say_when_they_are_done),
        cmocka_unit_test(test_a_snapshot_counts_only_after_the_leaders_whole_log),
        cmocka_unit_test(test_the_address_of_a_load_balancer_is_not_taken_for_a_node),
        cmocka_unit_test(test_events_of_one_node_the_last_of_them_as_it_told_them),
        cmocka_unit_test(test_events_of_the_last_minute_are_not_those_of_years_ago),
        cmocka_unit_test(test_log_prints_a_stretch_in_pieces),
        cmocka_unit_test(test_diff_draws_figure_7),
        cmocka_unit_test(test_diff_in_json_counts),
        cmocka_unit_test(test_without_a_leader_logs_are_compared_with_the_most_complete),
        cmocka_unit_test(test_two_committed_entries_that_differ_raise_the_alarm),
        cmocka_unit_test(test_the_picture_keeps_to_its_width),
        cmocka_unit_test(test_the_fork_is_found_as_by_comparing_all),
        cmocka_unit_test(test_a_node_that_a_successor_has_stopped_has_no_jobs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* cli_progress_test.c - how `status` shows the jobs of nodes, as text and as JSON. */
#include "cli/common/cli.h"
#include "support/command_line.h"
#include "support/played.h"

#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define JOB(kind, peer, done, size)                                                                          \
    "{\"kind\":\"" kind "\",\"peer\":\"" peer "\",\"done\":" #done ",\"size\":" #size ",\"time_us\":1000000}"

static void test_long_work_and_who_takes_no_clients_stand_in_status(void **state)
{
    (void)state;
    struct played nodes[] = {{.name = "a",
                              .leads = true,
                              .commit = 3,
                              .terms = "111",
                              .more = "\"jobs\":[" JOB("give", "c", 1, 9) "],"},
                             {.name = "b",
                              .commit = 3,
                              .terms = "111",
                              .more = "\"drained\":true,\"jobs\":[" JOB("save", "", 2048, 0) "],"},
                             {.name = "c",
                              .commit = 3,
                              .terms = "111",
                              .more = "\"jobs\":[" JOB("get", "a", 1048576, 4194304) "],"}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("status", nodes[0].port, &code, "-o", "text");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "  accepts no clients\n");
    assert_says(text, "  b: takes a snapshot  2 KiB  2 KiB/s\n");
    assert_says(text, "  c: snapshot ← a  ██▌          25 %  1 MiB of 4 MiB  1 MiB/s  3.0 s left\n");
    assert_null(strstr(text, "→"));
    free(text);
    text = RUN("status", nodes[0].port, &code, "-o", "json");
    assert_says(text, "\"kind\":\t\"get\"");
    assert_says(text, "\"repair\":\tnull");
    assert_says(text, "\"method\":\t\"snapshot\"");
    assert_says(text, "\"from\":\t\"a\"");
    assert_says(text, "\"total\":\t4194304");
    assert_says(text, "\"percent\":\t25");
    free(text);
    played_stop(nodes, 3);
}

#define ON_DISK(job) "\"state\":\"disk\",\"jobs\":[" job "],"

static void test_a_database_has_the_size_that_its_sender_expects(void **state)
{
    (void)state;
    struct played nodes[] = {
        {.name = "a",
         .leads = true,
         .commit = 1,
         .terms = "1",
         .more = ON_DISK(JOB("give", "b", 1, 4096) "," JOB("give", "c", 1, 1024))},
        {.name = "b", .commit = 1, .terms = "1", .more = ON_DISK(JOB("get", "a", 2048, 0))},
        {.name = "c", .commit = 1, .terms = "1", .more = ON_DISK(JOB("get", "a", 2048, 0))}};
    int code;
    played_start(nodes, 3);
    char *text = RUN("status", nodes[0].port, &code, "-o", "text");
    assert_says(text, "  b: database ← a  █████        50 %  2 KiB of 4 KiB");
    assert_says(text, "  c: database ← a  2 KiB  2 KiB/s\n");
    free(text);
    text = RUN("status", nodes[0].port, &code, "-o", "json");
    assert_says(text, "\"percent\":\t50");
    assert_says(text, "\"percent\":\tnull");
    free(text);
    played_stop(nodes, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_long_work_and_who_takes_no_clients_stand_in_status),
        cmocka_unit_test(test_a_database_has_the_size_that_its_sender_expects),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

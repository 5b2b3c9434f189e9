/* A node answers FAIRLEAD STATUS while it reads its log. Until then it reports no entries and no members. */
#include "cli/common/cli.h"
#include "cli/query/member_wait.h"
#include "cli/query/survey.h"
#include "client/client.h"
#include "support/command_line.h"
#include "support/played.h"
#include "support/test.h"
#include "support/transcript.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* After `recover`, the directory of a local cluster lists three nodes, but the log of n1 has one member. */
TEST(test_the_quorum_counts_only_the_members_in_the_log)
{
    struct played nodes[] = {{.name = "n1", .meets = "", .terms = "", .more = "\"members\":[],"},
                             {.name = "n2", .silent = true, .terms = ""},
                             {.name = "n3", .silent = true, .terms = ""}};
    const struct fl__asker asker = {.timeout = 60000000};
    struct fl__survey *survey = calloc(1, sizeof *survey);
    assert_non_null(survey);
    played_start(nodes, 3);
    survey->scope.seed_count = 3;
    for (unsigned k = 0; k < 3; k++) {
        snprintf(survey->scope.names[k], FL_NAME_MAX, "%s", nodes[k].name);
        snprintf(survey->scope.seeds[k], FL_ADDRESS_MAX, "127.0.0.1:%u", nodes[k].port);
    }
    assert_true(fl__survey_again(survey, &asker));
    assert_string_equal(survey->verdict, "unavailable: n1 is reading its log");
    assert_true(fl__member_has_quorum(survey));
    nodes[0].meets = NULL;
    nodes[0].terms = "1";
    nodes[0].more = "\"members\":[{\"name\":\"n1\",\"voter\":true}],";
    for (int leads = 0; leads < 2; leads++) {
        nodes[0].leads = leads;
        assert_true(fl__survey_again(survey, &asker));
        assert_true(fl__member_has_quorum(survey));
    }
    nodes[0].leads = false;
    nodes[0].more = NULL; /* Its log has all three members. */
    assert_true(fl__survey_again(survey, &asker));
    assert_false(fl__member_has_quorum(survey));
    played_stop(nodes, 3);
    free(survey);
}

#define CURRENT "\"level_known\":18,"

/* n1 leads, and n3 has `more` in its status, but no entries. */
static void start_three(struct played nodes[3], const char *more)
{
    nodes[0] = (struct played){.name = "n1", .leads = true, .commit = 2, .terms = "11", .more = CURRENT};
    nodes[1] = (struct played){.name = "n2", .commit = 2, .terms = "11", .more = CURRENT};
    nodes[2] = (struct played){.name = "n3", .meets = "", .terms = "", .more = more};
    played_start(nodes, 3);
}

TEST(test_a_log_that_is_still_read_is_neither_empty_nor_behind)
{
    struct played nodes[3];
    int codes[4];
    start_three(nodes, "\"members\":[],");
    char *texts[] = {RUN("log", nodes[0].port, &codes[0], "n3"),
                     RUN("log", nodes[0].port, &codes[1], "n3", "--output", "json"),
                     RUN("log", nodes[0].port, &codes[2], "--diff"),
                     RUN("log", nodes[0].port, &codes[3], "--diff", "--output", "json")};
    played_stop(nodes, 3);
    assert_int_equal(codes[0], FL__EXIT_UNREACHABLE);
    assert_int_equal(codes[1], FL__EXIT_UNREACHABLE);
    assert_null(strstr(texts[0], "empty"));
    assert_says(texts[2], "n3: is still reading its log\n");
    assert_null(strstr(texts[2], "lacks"));
    assert_null(strstr(texts[3], "n3"));
    for (unsigned k = 0; k < 4; k++)
        free(texts[k]);
}

/* A node that waits to be added knows no members either. But it is open, so it reports its highest level. */
TEST(test_the_log_of_a_node_that_waits_to_join_is_empty)
{
    struct played nodes[3];
    int code;
    start_three(nodes, CURRENT "\"members\":[],");
    char *text = RUN("log", nodes[0].port, &code, "n3");
    char *status = RUN("status", nodes[0].port, &code, "--timeout", "60s");
    played_stop(nodes, 3);
    assert_says(text, "The log of n3 is empty.");
    assert_null(strstr(status, "reading its log"));
    free(status);
    free(text);
}

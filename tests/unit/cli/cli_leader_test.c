/* cli_leader_test.c - `leader move` and `drain`, against nodes that threads play. */
#include "cli/common/cli.h"
#include "support/command_line.h"
#include "support/played.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

TEST(test_a_move_is_not_done_when_another_member_takes_over)
{
    struct played nodes[] = {
        {.name = "a",
         .leads = true,
         .terms = "",
         .later = "\"role\":\"follower\",\"term\":9,",
         .later_at = 2},
        {.name = "b", .terms = ""},
        {.name = "c", .terms = "", .later = "\"role\":\"leader\",\"term\":9,", .later_at = 2}};
    int code;
    played_start(nodes, 3);
    free(RUN("leader", nodes[0].port, &code, "move", "b", "--timeout", "2s"));
    assert_int_not_equal(code, FL__EXIT_OK);
    played_stop(nodes, 3);
    assert_true(nodes[2].asked_for >= 2); /* The command has seen c lead. */
}

TEST(test_doctor_names_a_drained_member_that_it_does_not_reach)
{
    struct played node = {.name = "a",
                          .leads = true,
                          .terms = "",
                          .more = "\"members\":[{\"name\":\"a\",\"voter\":true,\"up\":true},"
                                  "{\"name\":\"b\",\"voter\":true,\"up\":true,\"drained\":true}],"};
    int code;
    played_start(&node, 1);
    char *text = RUN("doctor", node.port, &code, "--timeout", "2s");
    assert_says(text, "b accepts no clients, as after a drain [FL4030]");
    free(text);
    played_stop(&node, 1);
}

TEST(test_drain_refuses_if_another_node_answers_at_the_address)
{
    struct played nodes[] = {
        {.name = "a", .leads = true, .terms = ""},
        {.name = "b", .keeps = true, .terms = "", .later = "\"id\":\"0a\",", .later_at = 2}};
    int code;
    played_start(nodes, 2);
    char *text = RUN("drain", nodes[0].port, &code, "b", "--undo");
    assert_int_equal(code, FL__EXIT_REFUSED);
    assert_null(strstr(text, "b accepts clients"));
    free(text);
    played_stop(nodes, 2);
}

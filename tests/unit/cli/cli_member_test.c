/* cli_member_test.c - `member`: what the leader is asked for, and what its refusals become. Nodes are played;
 * see support/played.h. */
#include "cli/common/cli.h"
#include "cli/query/member_wait.h"
#include "support/command_line.h"
#include "support/played.h"
#include "support/test.h"
#include "support/transcript.h"

#define NOW_AND_THEN                                                                                         \
    "\"now\":{\"voters\":3,\"up\":2,\"needed\":2},\"then\":{\"voters\":4,\"up\":3,\"needed\":3}"
#define REFUSED(why, member)                                                                                 \
    "{\"result\":\"refused\",\"why\":\"" why "\",\"member\":\"" member "\",\"index\":0," NOW_AND_THEN "}"
#define DONE "{\"result\":\"done\",\"why\":\"\",\"member\":\"\",\"index\":9," NOW_AND_THEN "}"

/* n1 leads; n3 is down. */
static void start_three(struct played nodes[3], const char *member)
{
    memset(nodes, 0, 3 * sizeof *nodes);
    nodes[0] = (struct played){.name = "n1", .leads = true, .commit = 2, .terms = "11", .member = member};
    nodes[1] =
        (struct played){.name = "n2", .commit = 2, .terms = "11", .member = "{\"result\":\"not-leader\"}"};
    nodes[2] = (struct played){.name = "n3", .silent = true, .terms = ""};
    played_start(nodes, 3);
}

TEST(test_the_list_says_who_votes)
{
    struct played nodes[3];
    int code;
    start_three(nodes, DONE);
    char *text = RUN("member list", nodes[1].port, &code, "--timeout", "1s");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "PEER PORT");
    assert_says(text, "n1    10.0.0.1:7601");
    assert_says(text, "votes  leads\n");
    assert_says(text, "degraded: 2 of 3 up, cannot tolerate a failure\n");
    free(text);
    played_stop(nodes, 3);
}

TEST(test_the_leader_is_asked_and_a_member_that_votes_is_not_waited_for)
{
    struct played nodes[3];
    int code;
    start_three(nodes, DONE);
    char *text = RUN("member replace", nodes[1].port, &code, "n3", "n2", "10.0.0.4:7601", "--force");
    assert_int_equal(code, FL__EXIT_OK);
    assert_string_equal(nodes[0].asked, "REPLACE n3 n2 10.0.0.4:7601 FORCE");
    assert_says(text, "n2 votes now, in place of n3.\n");
    free(text);
    text = RUN("member remove", nodes[1].port, &code, "n3");
    assert_int_equal(code, FL__EXIT_OK);
    assert_string_equal(nodes[0].asked, "REMOVE n3");
    assert_says(text, "n3 is no longer a member.");
    free(text);
    text = RUN("member add", nodes[1].port, &code, "n2", "10.0.0.4:7601", "--learner");
    assert_string_equal(nodes[0].asked, "ADD n2 10.0.0.4:7601 LEARNER");
    free(text);
    played_stop(nodes, 3);
}

/* The leader has accepted the new node, and has dropped it again before the command looks. */
TEST(test_a_replacement_that_the_leader_has_dropped_is_no_success)
{
    struct played nodes[3];
    int code;
    start_three(nodes, DONE);
    char *text = RUN("member replace", nodes[0].port, &code, "n2", "n2", "10.0.0.4:7601", "--force");
    played_stop(nodes, 3);
    assert_int_equal(code, FL__EXIT_DEGRADED);
    assert_null(strstr(text, "votes again"));
    free(text);
}

TEST(test_a_finished_replacement_can_be_repeated)
{
    struct played nodes[3];
    int code;
    start_three(nodes, DONE);
    char *text = RUN("member replace", nodes[0].port, &code, "n2", "n2", "10.0.0.2:7601");
    played_stop(nodes, 3);
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "n2 votes again");
    free(text);
}

TEST(test_skip_has_a_stopped_node_copy_the_state_of_the_others)
{
    struct played nodes[3] = {
        {.name = "n1", .leads = true, .commit = 2, .terms = "11"},
        {.name = "n2", .commit = 2, .terms = "11"},
        {.name = "n3", .commit = 2, .terms = "11", .more = "\"fatal\":2,"},
    };
    int code;
    played_start(nodes, 3);
    char *text = RUN("skip", nodes[0].port, &code, "2", "--yes");
    played_stop(nodes, 3);
    assert_says(text, "applied it, so it is not skipped");
    assert_int_equal(code, FL__EXIT_OK);
    assert_null(nodes[2].more);
    free(text);
}

/* A witness passes each entry without running it, so it has no state that the others could copy. */
TEST(test_skip_does_not_take_a_witness_for_a_node_that_has_applied_the_entry)
{
    struct played nodes[3] = {
        {.name = "n1", .leads = true, .commit = 2, .terms = "11", .more = "\"fatal\":2,"},
        {.name = "n2", .commit = 2, .terms = "11", .more = "\"fatal\":2,"},
        {.name = "n3", .commit = 2, .terms = "11", .more = "\"witness\":true,"},
    };
    int code;
    played_start(nodes, 3);
    char *text = RUN("skip", nodes[0].port, &code, "2", "--timeout=200ms");
    played_stop(nodes, 3);
    assert_null(strstr(text, "n3 applied it"));
    free(text);
}

/* Runs a verb that fails before it prints anything; what it said is in the ear. */
static int refuse(const char *member, struct ear *ear, const char *verb, unsigned count,
                  const char *const *words)
{
    struct played nodes[3];
    struct fl__command_line call;
    char node[64], *arguments[8] = {node};
    start_three(nodes, member);
    snprintf(node, sizeof node, "--node=127.0.0.1:%u", nodes[0].port);
    for (unsigned k = 0; k < count; k++)
        arguments[1 + k] = (char *)(uintptr_t)words[k];
    begin_listening(ear);
    assert_true(fl__call_read(&call, fl__verb_find(verb), (int)count + 1, arguments));
    call.program = "fairlead";
    int code = call.verb->run(&call);
    transcript_add(verb, NULL, code, stop_listening(ear));
    fl__settings_release(&call.settings);
    played_stop(nodes, 3);
    return code;
}

TEST(test_each_refusal_has_its_code_and_says_what_to_do)
{
    static const struct {
        const char *member, *parts[4];
    } cases[] = {
        {REFUSED("weakens", ""),
         {"error: n4 was not added: the cluster would tolerate fewer failures [FL2003]\n",
          "now    3 voters, 2 up, 2 needed: none may fail\n",
          "then   4 voters, 3 up, 3 needed: none may fail\n",
          "member replace n3 n4 10.0.0.4:7601 --node 127.0.0.1:"}},
        {REFUSED("busy", "n5"), {"[FL2001]", "n5 is not done yet", "member list", ""}},
        {REFUSED("no-quorum", ""), {"[FL2002]", "3 voters", "4 voters", "doctor"}},
        {REFUSED("no-voter", ""), {"[FL2004]", "", "", ""}},
        {REFUSED("is-up", "n3"), {"[FL2005]", "--force", "", ""}},
        {REFUSED("no-member", ""), {"[FL2006]", "n1, peer port 10.0.0.1:7601", "", ""}},
        {REFUSED("exists", "n3"), {"[FL2007]", "n3, peer port 10.0.0.3:7601", "", ""}},
        {REFUSED("too-many", ""), {"[FL2008]", "", "", ""}},
        {REFUSED("unreachable", ""),
         {"[FL2009]", "peer port", "--name n4 --join 10.0.0.1:", "--advertise 10.0.0.4"}},
        {REFUSED("other-name", "n7"), {"[FL2010]", "n7 answers at 10.0.0.4:7601", "", ""}},
        {REFUSED("other-cluster", ""), {"[FL2010]", "another cluster", "", ""}},
        {REFUSED("used", ""), {"[FL2011]", "empty directory", "", ""}},
        {REFUSED("version", "n2"), {"[FL2012]", "n2", "upgrade check", ""}},
        {REFUSED("witness-early", "n4"),
         {"must wait until a second data node", "[FL2014]", "add a data node first",
          "member add n4 10.0.0.4:7601"}},
        {REFUSED("witness-level", "n4"), {"needs level 18", "[FL2012]", "upgrade finish", ""}},
        {REFUSED("witness-no-snapshots", "n4"),
         {"state machine has none", "[FL2015]", "start a data node", ""}},
        {REFUSED("witness-on-disk", "n4"), {"state on disk", "[FL2015]", "start a data node", ""}},
        {REFUSED("witness-learner", "n4"), {"cannot be a learner", "[FL2015]", "member add n4", ""}},
        {REFUSED("new-reason", ""), {"[FL1031]", "the leader refused it", "", ""}},
    };
    static const char *const words[] = {"n4", "10.0.0.4:7601"};
    struct ear ear;
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        assert_int_equal(refuse(cases[k].member, &ear, "member add", 2, words), FL__EXIT_REFUSED);
        for (unsigned part = 0; part < 4; part++)
            assert_says(ear.heard, cases[k].parts[part]);
    }
}

TEST(test_a_refusal_counts_witnesses_as_voters_without_data)
{
    static const char *const words[] = {"n2"};
    struct ear ear;
    assert_int_equal(
        refuse("{\"result\":\"refused\",\"why\":\"no-quorum\","
               "\"now\":{\"voters\":5,\"up\":4,\"needed\":3,\"witnesses\":3,\"witnesses_up\":3},"
               "\"then\":{\"voters\":4,\"up\":3,\"needed\":3,\"witnesses\":3,\"witnesses_up\":3}}",
               &ear, "member remove", 1, words),
        FL__EXIT_REFUSED);
    assert_says(ear.heard, "afterwards no voter with data would be connected [FL2002]");
    assert_says(ear.heard, "5 voters, 4 up (1 with data), 3 needed: none may fail\n");
    assert_says(ear.heard, "4 voters, 3 up (0 with data), 3 needed: writes would stop\n");
    assert_says(ear.heard, "start n3, or if it is lost, replace it first");
}

TEST(test_only_the_second_data_voter_can_be_forced_out)
{
    static const char *const up[] = {"n2"}, *const down[] = {"n3"};
    struct ear ear;
    assert_int_equal(refuse(REFUSED("one-data-voter", ""), &ear, "member remove", 1, up), FL__EXIT_REFUSED);
    assert_says(ear.heard, "remove the witness first");
    assert_says(ear.heard, "member remove n2 --force");
    assert_int_equal(refuse(REFUSED("one-data-voter", ""), &ear, "member remove", 1, down), FL__EXIT_REFUSED);
    assert_says(ear.heard, "replace n3 with a data node");
    assert_null(strstr(ear.heard, "remove the witness first"));
    assert_int_equal(refuse(REFUSED("no-data-voter", ""), &ear, "member remove", 1, up), FL__EXIT_REFUSED);
    assert_says(ear.heard, "no voter with data would be left [FL2014]");
    assert_null(strstr(ear.heard, "--force"));
}

/* The leader asks the new node first, and would say only that nobody answers there. */
TEST(test_a_wrong_name_is_told_before_a_wrong_address)
{
    static const char *const old[] = {"n9", "n4", "10.0.0.4:7601"}, *const new[] = {"n2", "10.0.0.4:7601"};
    struct ear ear;
    assert_int_equal(refuse(REFUSED("unreachable", ""), &ear, "member replace", 3, old), FL__EXIT_REFUSED);
    assert_says(ear.heard, "error: n9 was not replaced: there is no such member [FL2006]");
    assert_int_equal(refuse(REFUSED("unreachable", ""), &ear, "member add", 2, new), FL__EXIT_REFUSED);
    assert_says(ear.heard, "error: n2 was not added: another member has this name [FL2007]");
    assert_int_equal(refuse(REFUSED("exists", "n1"), &ear, "member add", 2, new), FL__EXIT_REFUSED);
    assert_says(ear.heard, "error: n2 was not added: another member has this address [FL2007]");
}

TEST(test_what_is_not_known_may_be_asked_again)
{
    static const char *const words[] = {"n3", "--timeout=200ms"};
    struct ear ear;
    assert_int_equal(refuse("{\"result\":\"unknown\"}", &ear, "member remove", 2, words), FL__EXIT_UNKNOWN);
    assert_says(ear.heard, "it is not known whether n3 was removed [FL1050]");
    assert_says(ear.heard, "repeat the command");
}

TEST(test_an_error_reply_means_that_nothing_was_changed)
{
    static const char *const words[] = {"n3"};
    struct ear ear;
    assert_int_equal(refuse("-NOPERM this user may not", &ear, "member remove", 1, words), FL__EXIT_REFUSED);
    assert_says(ear.heard, "n3 was not removed: it replied: NOPERM");
    assert_says(ear.heard, "--user");
}

TEST(test_names_and_addresses_are_checked_before_anybody_is_asked)
{
    static const char *const address[] = {"n4", "7601"}, *const name[] = {"n 4", "10.0.0.4:7601"};
    struct ear ear;
    assert_int_equal(refuse(DONE, &ear, "member add", 2, address), FL__EXIT_USAGE);
    assert_says(ear.heard, "7601 is not a valid address");
    assert_int_equal(refuse(DONE, &ear, "member add", 2, name), FL__EXIT_USAGE);
    assert_says(ear.heard, "n 4 is not a valid node name");
}

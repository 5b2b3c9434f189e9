/* cli_doctor_client_port_test.c - what `doctor` says about a Redis port that cannot be reached. */
#include "support/doctor_exam.h"
#include "support/test.h"

/* Three nodes, of which n1 leads. The command reaches each at its announced address. */
static struct fl__exam *make_cluster(void)
{
    struct fl__exam *exam = make_exam(3);
    exam->program = "fairlead";
    for (unsigned k = 0; k < 3; k++) {
        struct fl__view *view = &exam->survey.views[k];
        memcpy(view->announced, view->address, sizeof view->address);
        memcpy(view->address_listed, view->address, sizeof view->address);
        view->vitals.open_ports = 7u & ~(1u << k);
    }
    return exam;
}

static void block_for_voters(struct fl__exam *exam, unsigned blocked)
{
    for (unsigned k = 0; k < 3; k++) {
        exam->survey.views[k].vitals.open_ports &= ~(1u << blocked);
        exam->survey.views[k].vitals.blocked_ports |= (uint32_t)(k != blocked) << blocked;
    }
}

static void block_for_command(struct fl__exam *exam, unsigned blocked)
{
    struct fl__view *view = &exam->survey.views[blocked];
    memcpy(view->relay.name, "n3", sizeof "n3");
    fl__problem_set(&view->problem, FL__CAUSE_SILENT, "no answer within 2 s");
}

TEST(test_a_leader_that_the_voters_cannot_reach_is_a_problem)
{
    struct fl__exam *exam = make_cluster();
    block_for_voters(exam, 0);
    ASSERT_FOUND(exam, 4062);
    assert_int_equal(findings.list[0].gravity, FL__PROBLEM);
    assert_says("n2, n3 cannot connect to 10.0.0.1:7600");
    assert_says("open that port");
}

TEST(test_a_follower_with_the_fault_is_a_warning)
{
    struct fl__exam *exam = make_cluster();
    block_for_voters(exam, 1);
    (void)snprintf(exam->survey.views[1].fault_words, sizeof exam->survey.views[1].fault_words,
                   "client_port_blocked");
    ASSERT_FOUND(exam, 4062);
    assert_int_equal(findings.list[0].gravity, FL__WARNING);
    assert_says("client_port_blocked, which forbids leading while another voter is fit");
}

TEST(test_voters_that_reach_no_redis_port_at_all_are_no_finding)
{
    struct fl__exam *exam = make_cluster();
    for (unsigned k = 0; k < 3; k++)
        block_for_voters(exam, k);
    ASSERT_FOUND(exam, 0);
}

TEST(test_a_leader_that_only_the_command_cannot_reach_is_a_problem)
{
    struct fl__exam *exam = make_cluster();
    block_for_command(exam, 0);
    ASSERT_FOUND(exam, 4062, 4070);
    assert_int_equal(findings.list[0].gravity, FL__PROBLEM);
    assert_says("from here, 10.0.0.1:7600: no answer within 2 s");
    assert_says("fairlead drain n");
}

/* The summary then says what was not checked, instead of "Nothing is wrong". */
TEST(test_a_tunnel_to_one_node_is_only_a_hint)
{
    struct fl__exam *exam = make_cluster();
    assert_false(fl__rules_client_port_misses_leader(&exam->survey));
    block_for_command(exam, 0);
    block_for_command(exam, 1);
    (void)snprintf(exam->survey.views[2].address, FL_ADDRESS_MAX, "127.0.0.1:7600");
    assert_true(fl__rules_client_port_misses_leader(&exam->survey));
    ASSERT_FOUND(exam, 4070);
}

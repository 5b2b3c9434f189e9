/* node_admin_forward_test.c - any member takes administration, and forwards it to the leader. */
#include "host/members/admin_forward.h"
#include "host/members/admin_requests.h"
#include "host/net/channel.h"
#include "host/node/host.h"
#include "support/nodes.h"
#include "support/test.h"

#include <string.h>

struct answer {
    uint32_t count;
    struct fl_change_outcome outcome;
};

static void on_changed(void *context, const struct fl_change_outcome *outcome)
{
    struct answer *answer = context;
    answer->count++;
    answer->outcome = *outcome;
}

static void on_done(void *context, int result)
{
    on_changed(context, &(struct fl_change_outcome){.result = result});
}

static void on_reply(void *context, int result, const void *data, size_t size)
{
    (void)data, (void)size;
    on_done(context, result);
}

static int await_answer(struct nodes *nodes, const struct answer *answer)
{
    assert_int_equal(answer->count, 0);
    for (int k = 0; k < 1000 && answer->count == 0; k++)
        nodes_run(nodes, 10000);
    nodes_run(nodes, 100000);
    assert_int_equal(answer->count, 1);
    return answer->outcome.result;
}

static uint32_t start(struct nodes *nodes, uint32_t count)
{
    nodes_init(nodes, count, 1);
    nodes->saves = true;
    nodes_open_all(nodes);
    nodes_await_leader(nodes);
    nodes_run(nodes, 2 * NODES_SECOND);
    return nodes_await_leader(nodes);
}

static int ask_removal(struct nodes *nodes, uint32_t at, const char *name, struct answer *answer)
{
    const struct fl_node_change change = {.what = FL_CHANGE_REMOVE, .name = name};
    return fl_node_ask_change(nodes->hosts[at].node, &change, on_changed, answer);
}

/* Sends a transfer to any voter, without waiting for a leader. */
static void send_transfer(struct nodes *nodes, uint32_t from, uint32_t to, fl_index known,
                          struct answer *answer)
{
    static const uint8_t data[] = {FL__ADMIN_TRANSFER, 0, 0};
    const struct fl__admin_request request = {.to = nodes_status(nodes, to).id,
                                              .is_change = true,
                                              .known = known,
                                              .data = data,
                                              .size = sizeof data,
                                              .done = on_reply,
                                              .context = answer};
    assert_int_equal(fl__admin_forward_send(nodes->hosts[from].node, &request), FL_OK);
}

TEST(test_a_follower_has_the_leader_removed_in_one_call)
{
    struct nodes nodes;
    struct answer answer = {0};
    const uint32_t leader = start(&nodes, 4), follower = (leader + 1) % 4;
    assert_int_equal(ask_removal(&nodes, follower, nodes_status(&nodes, leader).name, &answer), FL_OK);
    assert_int_equal(await_answer(&nodes, &answer), FL_OK);
    assert_true(answer.outcome.index > 0);
    assert_int_equal(nodes_status(&nodes, follower).peer_count, 3);
    nodes_end(&nodes);
}

TEST(test_a_refusal_comes_back_with_its_facts)
{
    struct nodes nodes;
    const uint32_t leader = start(&nodes, 3);
    const struct fl_node_status victim = nodes_status(&nodes, (leader + 2) % 3);
    for (uint32_t at = 0; at < 3; at++) {
        struct answer answer = {0};
        assert_int_equal(ask_removal(&nodes, at, victim.name, &answer), FL_OK);
        assert_int_equal(await_answer(&nodes, &answer), FL_EREFUSED);
        assert_int_equal(answer.outcome.why, FL_CHANGE_WEAKENS);
        assert_int_equal(answer.outcome.voters_now, 3);
        assert_int_equal(answer.outcome.voters_then, 2);
    }
    assert_int_equal(ask_removal(&nodes, 0, "no name", NULL), FL_EINVAL);
    nodes_end(&nodes);
}

TEST(test_a_follower_asks_for_a_transfer_and_an_upgrade)
{
    struct nodes nodes;
    struct answer moved = {0}, again = {0}, upgraded = {0}, unknown = {0};
    const uint32_t leader = start(&nodes, 3), next = (leader + 1) % 3;
    struct fl_node *node = nodes.hosts[(leader + 2) % 3].node;
    assert_int_equal(fl_node_ask_transfer(node, nodes_status(&nodes, next).name, on_done, &moved), FL_OK);
    assert_int_equal(await_answer(&nodes, &moved), FL_OK);
    assert_int_equal(nodes_await_leader(&nodes), next);
    assert_int_equal(fl_node_ask_transfer(node, nodes_status(&nodes, next).name, on_done, &again), FL_OK);
    assert_int_equal(await_answer(&nodes, &again), FL_OK);
    assert_int_equal(fl_node_ask_transfer(node, "nobody", on_done, &unknown), FL_OK);
    assert_int_equal(await_answer(&nodes, &unknown), FL_EINVAL);
    assert_int_equal(fl_node_ask_upgrade(node, on_done, &upgraded), FL_OK);
    assert_int_equal(await_answer(&nodes, &upgraded), FL_OK);
    nodes_end(&nodes);
}

TEST(test_a_request_waits_for_the_next_leader_and_is_refused_without_one)
{
    struct nodes nodes;
    struct answer first = {0}, second = {0};
    const uint32_t leader = start(&nodes, 3), follower = (leader + 1) % 3;
    nodes_close(&nodes, leader);
    assert_int_equal(fl_node_ask_upgrade(nodes.hosts[follower].node, on_done, &first), FL_OK);
    assert_int_equal(await_answer(&nodes, &first), FL_OK);
    nodes_close(&nodes, (leader + 2) % 3);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(fl_node_ask_upgrade(nodes.hosts[follower].node, on_done, &second), FL_OK);
    assert_int_equal(await_answer(&nodes, &second), FL_EUNAVAILABLE);
    nodes_end(&nodes);
}

TEST(test_a_lost_reply_and_a_close_leave_the_outcome_unknown)
{
    struct nodes nodes;
    struct answer lost = {0}, sent = {0}, unsent = {0};
    const uint32_t leader = start(&nodes, 3), follower = (leader + 1) % 3, other = (leader + 2) % 3;
    nodes_link(&nodes, leader, follower, false);
    assert_int_equal(fl_node_ask_upgrade(nodes.hosts[follower].node, on_done, &lost), FL_OK);
    assert_int_equal(await_answer(&nodes, &lost), FL_EUNKNOWN);
    nodes_link(&nodes, leader, other, false);
    assert_int_equal(fl_node_ask_upgrade(nodes.hosts[other].node, on_done, &sent), FL_OK);
    nodes_run(&nodes, 10000);
    assert_int_equal(fl_node_ask_upgrade(nodes.hosts[other].node, on_done, &unsent), FL_OK);
    nodes_close(&nodes, other);
    assert_int_equal(sent.outcome.result, FL_EUNKNOWN);
    assert_int_equal(unsent.outcome.result, FL_ESTOPPED);
    nodes_end(&nodes);
}

TEST(test_a_change_from_another_term_is_not_executed)
{
    struct nodes nodes;
    struct answer answer = {0};
    const uint32_t leader = start(&nodes, 3), follower = (leader + 1) % 3;
    struct fl_node *node = nodes.hosts[follower].node;
    const fl_term term = node->status.term;
    send_transfer(&nodes, follower, leader, UINT64_MAX, &answer);
    node->status.term = term + 1;
    fl__admin_forward_look(node);
    node->status.term = term;
    assert_int_equal(await_answer(&nodes, &answer), FL_ENOTLEADER);
    assert_int_equal(nodes_status(&nodes, leader).term, term);
    nodes_end(&nodes);
}

TEST(test_only_a_member_with_a_current_log_is_obeyed)
{
    struct nodes nodes;
    struct answer stale = {0}, stranger = {0};
    const uint32_t leader = start(&nodes, 3), follower = (leader + 1) % 3;
    const struct fl_node_status before = nodes_status(&nodes, leader);
    send_transfer(&nodes, follower, leader, before.commit - 1, &stale);
    assert_int_equal(await_answer(&nodes, &stale), FL_EPERM);
    /* The leader stays connected to a member that it has just removed. */
    struct fl_node *node = nodes.hosts[leader].node;
    struct fl_node_member *listed =
        &node->roster.members[fl__roster_place(&node->roster, nodes_status(&nodes, follower).id)];
    send_transfer(&nodes, follower, leader, UINT64_MAX, &stranger);
    listed->id ^= 1;
    nodes_run(&nodes, 20000);
    listed->id ^= 1;
    assert_int_equal(stranger.outcome.result, FL_EPERM);
    assert_int_equal(nodes_status(&nodes, leader).term, before.term);
    nodes_end(&nodes);
}

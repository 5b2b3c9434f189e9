/* node_namesakes_test.c - one name stands for two members while a node with a new disk replaces itself. */
#include "host/node/host.h"
#include "host/node/roster.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdint.h>
#include <string.h>

static const struct fl_node_member contact = {
    .name = "n0", .address = "127.0.0.1:7000", .client = "127.0.0.1:1"};
static const struct fl_node_join joins = {.contacts = &contact, .contact_count = 1};

/* Three voters. Host `original` is stopped, and host `successor` has its name and an empty disk. */
struct pair {
    struct nodes nodes;
    uint32_t leader, original, successor;
    char name[FL_NAME_MAX];
    fl_id original_id, successor_id;
    bool is_answered;
    struct fl_change_outcome outcome;
};

static void on_done(void *context, const struct fl_change_outcome *outcome)
{
    struct pair *pair = context;
    pair->is_answered = true;
    pair->outcome = *outcome;
}

static void ask(struct pair *pair, const struct fl_node_change *change)
{
    pair->is_answered = false;
    assert_int_equal(fl_node_change(pair->nodes.hosts[pair->leader].node, change, on_done, pair), FL_OK);
}

static int await_answer(struct pair *pair)
{
    while (!pair->is_answered)
        nodes_run(&pair->nodes, 1000);
    return pair->outcome.result;
}

static const struct fl__roster *roster_of(const struct pair *pair)
{
    return &pair->nodes.hosts[pair->leader].node->roster;
}

static void run_timeouts(struct pair *pair, uint32_t count)
{
    nodes_run(&pair->nodes, count * pair->nodes.hosts[pair->leader].node->options.election_timeout_us);
}

static void begin(struct pair *pair)
{
    struct nodes *nodes = &pair->nodes;
    nodes_init(nodes, 3, 1);
    nodes_open_all(nodes);
    pair->leader = nodes_await_leader(nodes);
    pair->original = (pair->leader + 1) % 3;
    nodes_propose(nodes, pair->original);
    nodes_must_settle(nodes, 20 * NODES_SECOND);
    const struct fl_node_status status = nodes_status(nodes, pair->original);
    memcpy(pair->name, status.name, sizeof pair->name);
    pair->original_id = status.id;
    nodes_close(nodes, pair->original);
    pair->successor = nodes_add(nodes);
    nodes->hosts[pair->successor].join = &joins;
    nodes->hosts[pair->successor].name = pair->name;
    assert_int_equal(nodes_open(nodes, pair->successor), FL_OK);
    pair->successor_id = nodes_status(nodes, pair->successor).id;
    run_timeouts(pair, 2);
}

/* `change` has the options of the request. */
static void ask_to_replace(struct pair *pair, struct fl_node_change change)
{
    const struct fl_node *successor = pair->nodes.hosts[pair->successor].node;
    change.what = FL_CHANGE_REPLACE;
    change.name = successor->identity.name;
    change.id = successor->identity.incarnation;
    change.address = successor->advertise;
    ask(pair, &change);
}

/* The successor dies as soon as the leader has added it. */
static void add_and_stop(struct pair *pair, struct fl_node_change change)
{
    ask_to_replace(pair, change);
    while (roster_of(pair)->count == 3 && !pair->is_answered)
        nodes_run(&pair->nodes, 100);
    nodes_kill(&pair->nodes, pair->successor);
    assert_int_equal(await_answer(pair), FL_OK);
    assert_int_equal(roster_of(pair)->count, 4);
}

static void start(struct pair *pair, uint32_t n)
{
    assert_int_equal(nodes_open(&pair->nodes, n), FL_OK);
}

static void assert_members(const struct pair *pair, uint32_t count, uint32_t voters, fl_id voter)
{
    assert_int_equal(roster_of(pair)->count, count);
    assert_int_equal(fl__roster_voters(roster_of(pair)), voters);
    assert_true(voter == 0 || fl__roster_is_voter(roster_of(pair), voter));
}

TEST(test_a_replacement_ends_when_the_original_returns)
{
    struct pair pair;
    begin(&pair);
    add_and_stop(&pair, (struct fl_node_change){0});
    run_timeouts(&pair, 20);
    assert_members(&pair, 4, 3, pair.original_id); /* While both are away, either may return. */
    start(&pair, pair.original);
    run_timeouts(&pair, 3);
    assert_members(&pair, 4, 3, pair.original_id); /* The successor may be restarting. */
    run_timeouts(&pair, 7);
    assert_members(&pair, 3, 3, pair.original_id);
    nodes_end(&pair.nodes);
}

TEST(test_a_replacement_goes_on_while_both_run)
{
    struct pair pair;
    begin(&pair);
    add_and_stop(&pair, (struct fl_node_change){0});
    start(&pair, pair.original);
    run_timeouts(&pair, 2);
    start(&pair, pair.successor);
    run_timeouts(&pair, 20);
    assert_members(&pair, 3, 3, pair.successor_id);
    nodes_close(&pair.nodes, pair.original);
    nodes_end(&pair.nodes);
}

TEST(test_a_replacement_under_another_name_is_not_given_up)
{
    struct pair pair;
    begin(&pair);
    nodes_close(&pair.nodes, pair.successor);
    nodes_wipe(&pair.nodes, pair.successor);
    pair.nodes.hosts[pair.successor].name = "new";
    start(&pair, pair.successor);
    add_and_stop(&pair, (struct fl_node_change){.replaces = pair.name});
    start(&pair, pair.original);
    run_timeouts(&pair, 20);
    assert_members(&pair, 4, 3, pair.original_id);
    nodes_end(&pair.nodes);
}

TEST(test_the_leadership_moves_to_the_one_that_votes_and_it_ends_the_replacement)
{
    struct pair pair;
    begin(&pair);
    add_and_stop(&pair, (struct fl_node_change){0});
    start(&pair, pair.original);
    run_timeouts(&pair, 3);
    assert_int_equal(fl_node_transfer(pair.nodes.hosts[pair.leader].node, pair.name), FL_OK);
    run_timeouts(&pair, 10);
    pair.leader = nodes_await_leader(&pair.nodes);
    assert_int_equal(pair.leader, pair.original);
    assert_members(&pair, 3, 3, pair.original_id);
    nodes_end(&pair.nodes);
}

TEST(test_a_removal_by_name_removes_both_and_one_by_id_only_one)
{
    for (int is_by_id = 0; is_by_id < 2; is_by_id++) {
        struct pair pair;
        begin(&pair);
        add_and_stop(&pair, (struct fl_node_change){0});
        ask(&pair, &(struct fl_node_change){
                       .what = FL_CHANGE_REMOVE, .name = pair.name, .id = is_by_id ? pair.successor_id : 0});
        assert_int_equal(await_answer(&pair), FL_OK);
        assert_members(&pair, is_by_id ? 3 : 2, is_by_id ? 3 : 2, is_by_id ? pair.original_id : 0);
        nodes_end(&pair.nodes);
    }
}

TEST(test_a_voter_that_asks_to_be_a_learner_keeps_its_vote_unless_that_is_forced)
{
    for (int is_forced = 0; is_forced < 2; is_forced++) {
        struct pair pair;
        begin(&pair);
        ask_to_replace(&pair, (struct fl_node_change){.is_learner = true, .is_forced = is_forced});
        assert_int_equal(await_answer(&pair), FL_OK);
        run_timeouts(&pair, 10);
        assert_members(&pair, 3, is_forced ? 2 : 3, is_forced ? 0 : pair.successor_id);
        nodes_end(&pair.nodes);
    }
}

static uint32_t count_told(const struct nodes_host *host, const char *part)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < host->event_count; k++)
        count += host->events[k].event.kind == FL_NODE_REFUSED && strstr(host->events[k].text, part) != NULL;
    return count;
}

/* The joiner's log names the members long before it names the joiner. */
TEST(test_a_joiner_is_told_that_a_member_has_not_received_its_addition)
{
    struct pair pair;
    struct nodes *nodes = &pair.nodes;
    nodes_init(nodes, 3, 2);
    nodes->options.limits.message_entries = nodes->options.limits.window_entries = 4;
    nodes_open_all(nodes);
    pair.leader = nodes_await_leader(nodes);
    for (uint32_t k = 0; k < 1500; k++)
        nodes_propose(nodes, pair.leader);
    nodes_must_settle(nodes, 60 * NODES_SECOND);
    const uint32_t late = (pair.leader + 1) % 3;
    nodes_link(nodes, pair.leader, late, false);
    pair.successor = nodes_add(nodes);
    nodes->hosts[pair.successor].join = &joins;
    nodes->wants_entries = true;
    start(&pair, pair.successor);
    ask_to_replace(&pair, (struct fl_node_change){.is_learner = true});
    assert_int_equal(await_answer(&pair), FL_OK);
    run_timeouts(&pair, 10);
    assert_true(count_told(&nodes->hosts[pair.successor], "has not received its addition") > 0);
    assert_true(count_told(&nodes->hosts[late], "it is joining") > 0);
    assert_int_equal(count_told(&nodes->hosts[pair.successor], "removed"), 0);
    assert_int_equal(count_told(&nodes->hosts[late], "removed"), 0);
    nodes_end(nodes);
}

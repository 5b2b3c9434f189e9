/* node_witness_members_test.c - bootstraps and changes of members with a witness: W7 of witness/witness.h. */
#include "host/common/limits.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "support/nodes.h"
#include "support/nodes_on_disk.h"
#include "support/test.h"

#include <string.h>

#define DATA false
#define WITNESS true

static const struct fl_node_member contact = {.name = "n0", .address = "127.0.0.1:7000"};
static const struct fl_node_join joins = {.contacts = &contact, .contact_count = 1};

static int open_as(struct nodes *nodes, uint32_t n, bool is_witness)
{
    nodes->options.is_witness = is_witness;
    return nodes_open(nodes, n);
}

static void write_some(struct nodes *nodes, uint32_t n)
{
    const uint32_t before = nodes->told_count;
    for (uint32_t k = 0; k < 10; k++)
        nodes_propose(nodes, n);
    for (uint32_t k = 0; k < 1000 && nodes->told_count < before + 10; k++)
        nodes_run(nodes, 10000);
    assert_int_equal(nodes->told_count, before + 10);
}

/* `roles` has a letter for each founder: d for a data node, and w for a witness. */
static void open_founders(struct nodes *nodes, const char *roles)
{
    nodes_init(nodes, (uint32_t)strlen(roles), 1);
    for (uint32_t n = 0; n < nodes->count; n++)
        assert_int_equal(open_as(nodes, n, roles[n] == 'w'), FL_OK);
}

static void begin(struct nodes *nodes, const char *roles)
{
    open_founders(nodes, roles);
    nodes_must_settle(nodes, 10 * NODES_SECOND);
    write_some(nodes, 0);
}

/* `name` is NULL for a new name. */
static uint32_t start_joiner(struct nodes *nodes, bool is_witness, const char *name)
{
    const uint32_t n = nodes_add(nodes);
    nodes->hosts[n].join = &joins;
    nodes->hosts[n].name = name;
    assert_int_equal(open_as(nodes, n, is_witness), FL_OK);
    return n;
}

static void stop(struct nodes *nodes, uint32_t n)
{
    nodes_close(nodes, n);
    nodes_run(nodes, 5 * NODES_SECOND);
}

static void on_done(void *context, const struct fl_change_outcome *outcome)
{
    *(struct fl_change_outcome *)context = *outcome;
}

/* Any member passes the request on, so n0 is asked. */
static struct fl_change_outcome ask(struct nodes *nodes, struct fl_node_change change)
{
    struct fl_change_outcome outcome = {.result = FL_ETIMEOUT};
    assert_int_equal(fl_node_ask_change(nodes->hosts[0].node, &change, on_done, &outcome), FL_OK);
    for (uint32_t k = 0; k < 10000 && outcome.result == FL_ETIMEOUT; k++)
        nodes_run(nodes, 1000);
    assert_int_equal(outcome.result, outcome.why == FL_CHANGE_NOT_REFUSED ? FL_OK : FL_EREFUSED);
    return outcome;
}

/* The same, and gives the change the time to end. */
static struct fl_change_outcome change(struct nodes *nodes, struct fl_node_change change)
{
    const struct fl_change_outcome outcome = ask(nodes, change);
    nodes_run(nodes, 5 * NODES_SECOND);
    return outcome;
}

static struct fl_node_change adding(const struct nodes *nodes, uint32_t n)
{
    const struct fl_node *node = nodes->hosts[n].node;
    return (struct fl_node_change){
        .what = FL_CHANGE_ADD, .name = node->identity.name, .address = node->advertise};
}

static struct fl_node_change replacing(const struct nodes *nodes, const char *old, uint32_t n)
{
    struct fl_node_change change = adding(nodes, n);
    change.what = FL_CHANGE_REPLACE;
    change.replaces = old;
    return change;
}

static struct fl_node_change removing(const char *name)
{
    return (struct fl_node_change){.what = FL_CHANGE_REMOVE, .name = name};
}

static struct fl_node_change forced(struct fl_node_change change)
{
    change.is_forced = true;
    return change;
}

/* The members that node n shows, a letter each: d or w for a voter, and l for a learner. */
static void assert_members(const struct nodes *nodes, uint32_t n, const char *expected)
{
    const struct fl_node_status status = nodes_status(nodes, n);
    char shown[FL_MEMBERS_MAX + 1] = "";
    for (uint32_t k = 0; k < status.peer_count; k++)
        shown[k] = !status.peers[k].voter ? 'l' : status.peers[k].member.is_witness ? 'w' : 'd';
    assert_string_equal(shown, expected);
}

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("\"%s\" lacks \"%s\"", text, part);
}

/* The node has told of a refusal with these words. */
static void assert_refusal(const struct nodes *nodes, uint32_t n, const char *part)
{
    const struct nodes_host *host = &nodes->hosts[n];
    for (uint32_t k = 0; k < host->event_count; k++)
        if (host->events[k].event.kind == FL_NODE_REFUSED && strstr(host->events[k].text, part))
            return;
    fail_msg("n%u has told of no refusal with \"%s\"", n, part);
}

/* ---------------------------------------------------------------------------------------------- bootstrap */

TEST(test_founders_with_one_data_node_wait_until_a_witness_starts_as_a_data_node)
{
    struct nodes nodes;
    open_founders(&nodes, "dww");
    nodes_run(&nodes, 10 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(nodes_told(&nodes, n, FL_NODE_FOUNDING), 0);
    nodes_close(&nodes, 1);
    assert_int_equal(open_as(&nodes, 1, DATA), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n++)
        assert_members(&nodes, n, "ddw");
    nodes_end(&nodes);
}

TEST(test_a_witness_does_not_open_with_too_few_founders_or_as_a_learner)
{
    struct nodes nodes;
    const struct fl_node_join learns = {.contacts = &contact, .contact_count = 1, .is_learner = true};
    nodes_init(&nodes, 2, 1);
    assert_int_equal(open_as(&nodes, 1, WITNESS), FL_EINVAL);
    assert_has(nodes.hosts[1].report.text, "needs two data nodes");
    nodes.hosts[1].join = &learns;
    assert_int_equal(open_as(&nodes, 1, WITNESS), FL_EINVAL);
    assert_has(nodes.hosts[1].report.text, "both a witness and a learner");
    nodes_end(&nodes);
}

TEST(test_a_member_does_not_open_in_the_other_role)
{
    struct nodes nodes;
    begin(&nodes, "ddw");
    nodes_close(&nodes, 1);
    nodes_close(&nodes, 2);
    assert_int_equal(open_as(&nodes, 1, WITNESS), FL_EINVAL);
    assert_has(nodes.hosts[1].report.text, "is a data node, but was started as a witness");
    assert_int_equal(open_as(&nodes, 2, DATA), FL_EINVAL);
    assert_has(nodes.hosts[2].report.text, "is a witness, but was started as a data node");
    assert_int_equal(open_as(&nodes, 2, WITNESS), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    write_some(&nodes, 0);
    nodes_end(&nodes);
}

/* n0 and n1 are open. With a witness as n2, no cluster arises, and both sides give this reason. */
static void check_refused_founders(struct nodes *nodes, enum fl_refusal refusal, const char *reason)
{
    nodes->opened = NULL;
    assert_int_equal(open_as(nodes, 2, WITNESS), FL_OK);
    nodes_run(nodes, 10 * NODES_SECOND);
    assert_int_equal(nodes_told(nodes, 0, FL_NODE_FOUNDING), 0);
    assert_int_equal(nodes_status(nodes, 0).peers[2].is_refused, refusal);
    assert_int_equal(nodes_status(nodes, 2).peers[0].is_refused, refusal);
    assert_refusal(nodes, 0, reason);
    assert_refusal(nodes, 2, reason);
}

TEST(test_a_witness_creates_no_cluster_with_state_machines_that_have_no_snapshots)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 1);
    nodes.saves = false;
    for (uint32_t n = 0; n < 2; n++)
        assert_int_equal(open_as(&nodes, n, DATA), FL_OK);
    check_refused_founders(&nodes, FL_REFUSAL_WITNESS, "which needs snapshots");
    nodes_end(&nodes);
}

TEST(test_a_witness_creates_no_cluster_with_states_on_disk)
{
    struct disk_nodes cluster;
    disk_init(&cluster, 3, 1);
    for (uint32_t n = 0; n < 2; n++)
        assert_int_equal(open_as(&cluster.nodes, n, DATA), FL_OK);
    check_refused_founders(&cluster.nodes, FL_REFUSAL_WITNESS, "keeps its state on disk");
    disk_end(&cluster);
}

/* ------------------------------------------------------------------------------------------------ changes */

TEST(test_a_data_node_becomes_a_witness_by_replacement_and_back)
{
    struct nodes nodes;
    begin(&nodes, "ddd");
    nodes_snapshot(&nodes);
    stop(&nodes, 2);
    const uint32_t witness = start_joiner(&nodes, WITNESS, "n2");
    assert_int_equal(change(&nodes, replacing(&nodes, "n2", witness)).result, FL_OK);
    assert_members(&nodes, 1, "ddw");
    assert_members(&nodes, witness, "ddw");
    write_some(&nodes, 1);

    const uint32_t data = start_joiner(&nodes, DATA, NULL);
    assert_int_equal(change(&nodes, replacing(&nodes, "n2", data)).why, FL_CHANGE_IS_UP);
    assert_int_equal(change(&nodes, forced(replacing(&nodes, "n2", data))).result, FL_OK);
    assert_members(&nodes, data, "ddd");
    write_some(&nodes, data);
    assert_int_equal(nodes.hosts[data].count, nodes.told_count);
    nodes_end(&nodes);
}

TEST(test_a_witness_waits_until_the_second_data_node_votes)
{
    struct nodes nodes;
    begin(&nodes, "d");
    const uint32_t witness = start_joiner(&nodes, WITNESS, NULL), data = start_joiner(&nodes, DATA, NULL);
    assert_int_equal(change(&nodes, forced(adding(&nodes, witness))).why, FL_CHANGE_WITNESS_EARLY);
    assert_int_equal(change(&nodes, forced(replacing(&nodes, "n0", witness))).why, FL_CHANGE_NO_DATA_VOTER);
    assert_int_equal(ask(&nodes, adding(&nodes, data)).result, FL_OK);
    stop(&nodes, data);
    assert_members(&nodes, 0, "dl");
    assert_int_equal(change(&nodes, adding(&nodes, witness)).why, FL_CHANGE_WITNESS_EARLY);
    assert_int_equal(open_as(&nodes, data, DATA), FL_OK);
    nodes_run(&nodes, 5 * NODES_SECOND);

    struct fl_node_change as_learner = adding(&nodes, witness);
    as_learner.is_learner = true;
    assert_int_equal(change(&nodes, as_learner).why, FL_CHANGE_WITNESS_LEARNER);
    assert_int_equal(change(&nodes, adding(&nodes, witness)).result, FL_OK);
    assert_members(&nodes, 0, "ddw");
    nodes_end(&nodes);
}

TEST(test_the_second_data_voter_goes_only_by_force_and_the_last_one_never)
{
    struct nodes nodes;
    begin(&nodes, "ddw");
    stop(&nodes, 1);
    const uint32_t second = start_joiner(&nodes, WITNESS, "n1");
    assert_int_equal(change(&nodes, removing("n1")).why, FL_CHANGE_ONE_DATA_VOTER);
    assert_int_equal(change(&nodes, replacing(&nodes, "n1", second)).why, FL_CHANGE_ONE_DATA_VOTER);
    assert_int_equal(change(&nodes, forced(replacing(&nodes, "n1", second))).result, FL_OK);
    assert_members(&nodes, 0, "dww");
    assert_int_equal(change(&nodes, forced(removing("n0"))).why, FL_CHANGE_NO_DATA_VOTER);

    /* A witness that has lost its disk makes nothing worse by rejoining. */
    stop(&nodes, 2);
    assert_int_equal(change(&nodes, replacing(&nodes, "n2", start_joiner(&nodes, WITNESS, "n2"))).result,
                     FL_OK);
    assert_members(&nodes, 0, "dww");
    write_some(&nodes, 0);
    nodes_end(&nodes);
}

TEST(test_a_learner_does_not_make_up_for_a_data_voter)
{
    struct nodes nodes;
    begin(&nodes, "ddw");
    const uint32_t learner = start_joiner(&nodes, DATA, NULL);
    assert_int_equal(ask(&nodes, adding(&nodes, learner)).result, FL_OK);
    stop(&nodes, learner);
    assert_members(&nodes, 0, "ddwl");
    assert_int_equal(change(&nodes, removing("n1")).why, FL_CHANGE_ONE_DATA_VOTER);
    nodes_end(&nodes);
}

/* The successor stops before it has caught up. So it must not count as the data voter that remains. */
TEST(test_a_pending_replacement_does_not_let_the_last_data_voter_go)
{
    static const char *const replaced[] = {"n0", "n2"};
    for (size_t k = 0; k < 2; k++) {
        struct nodes nodes;
        begin(&nodes, "ddw");
        stop(&nodes, 1);
        assert_int_equal(change(&nodes, forced(removing("n1"))).result, FL_OK);
        const uint32_t successor = start_joiner(&nodes, DATA, NULL);
        assert_int_equal(ask(&nodes, forced(replacing(&nodes, replaced[k], successor))).result, FL_OK);
        stop(&nodes, successor);
        assert_members(&nodes, 0, "dwl");
        assert_int_equal(change(&nodes, forced(removing("n0"))).why, FL_CHANGE_NO_DATA_VOTER);
        assert_int_equal(change(&nodes, forced(removing("n3"))).result, FL_OK);
        nodes_end(&nodes);
    }
}

/* Five voters have a majority without any two. But with two data voters, only one of those may fail. */
TEST(test_the_tolerance_is_limited_by_the_data_voters_that_are_up)
{
    struct nodes nodes;
    begin(&nodes, "dddww");
    const uint32_t witness = start_joiner(&nodes, WITNESS, NULL);
    assert_int_equal(change(&nodes, forced(adding(&nodes, witness))).result, FL_OK);
    assert_members(&nodes, 0, "dddwww");
    const struct fl_change_outcome outcome = change(&nodes, removing("n2"));
    assert_int_equal(outcome.why, FL_CHANGE_WEAKENS);
    assert_int_equal(outcome.up_then - outcome.needed_then, outcome.up_now - outcome.needed_now);
    assert_int_equal(outcome.witnesses_now, 3);
    assert_int_equal(outcome.witnesses_up_then, 3);
    nodes_end(&nodes);
}

TEST(test_the_last_data_voter_that_is_up_does_not_go)
{
    struct nodes nodes;
    begin(&nodes, "ddwww");
    stop(&nodes, 1);
    assert_int_equal(change(&nodes, forced(removing("n0"))).why, FL_CHANGE_NO_QUORUM);
    write_some(&nodes, 0);
    nodes_end(&nodes);
}

TEST(test_a_witness_is_added_only_after_the_cluster_has_left_level_1)
{
    struct nodes nodes;
    open_founders(&nodes, "dd");
    fl__level_limit(nodes.hosts[1].node, FL__LEVEL_FIRST);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    const uint32_t witness = start_joiner(&nodes, WITNESS, NULL);
    assert_int_equal(change(&nodes, forced(adding(&nodes, witness))).why, FL_CHANGE_WITNESS_LEVEL);
    nodes_close(&nodes, 1);
    assert_int_equal(open_as(&nodes, 1, DATA), FL_OK);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(change(&nodes, adding(&nodes, witness)).why, FL_CHANGE_WITNESS_LEVEL);
    assert_int_equal(fl_node_ask_upgrade(nodes.hosts[0].node, NULL, NULL), FL_OK);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(change(&nodes, adding(&nodes, witness)).result, FL_OK);
    assert_members(&nodes, witness, "ddw");
    nodes_end(&nodes);
}

TEST(test_a_witness_is_not_added_to_state_machines_without_snapshots)
{
    struct nodes nodes;
    nodes_init(&nodes, 2, 1);
    nodes.saves = false;
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    const uint32_t witness = start_joiner(&nodes, WITNESS, NULL);
    assert_int_equal(change(&nodes, adding(&nodes, witness)).why, FL_CHANGE_WITNESS_NO_SNAPSHOTS);
    nodes_end(&nodes);
}

TEST(test_a_witness_is_not_added_to_states_on_disk)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 2, 1);
    nodes_open_all(nodes);
    disk_write(&cluster, 1);
    nodes->opened = NULL;
    const uint32_t witness = start_joiner(nodes, WITNESS, NULL);
    assert_int_equal(change(nodes, adding(nodes, witness)).why, FL_CHANGE_WITNESS_ON_DISK);
    disk_end(&cluster);
}

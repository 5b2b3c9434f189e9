/* node_discovery_test.c - a node with an unused directory bootstraps, joins or waits: first the rules alone,
 * then discoveries beside real nodes. */
#include "host/members/discovery_rules.h"
#include "host/node/host.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define QUIET_US (8 * NODES_SECOND)
#define LATER_US (100 * NODES_SECOND)

static void fill_list(struct fl_node_member *members, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++) {
        snprintf(members[k].name, sizeof members[k].name, "n%u", k);
        snprintf(members[k].address, sizeof members[k].address, "127.0.0.1:%u", 7000 + k);
    }
}

/* ---------------------------------------------------------------------------------------------- the rules */

static struct fl__hello empty_node(const struct fl__sightings *sightings, uint32_t k)
{
    struct fl__hello hello = {.protocol_min = FL__PROTOCOL_MIN,
                              .protocol_max = FL__PROTOCOL_MAX,
                              .is_unused = true,
                              .boot = 10 + k,
                              .list_hash = fl__sightings_list_hash(sightings)};
    memcpy(hello.name, sightings->members[k].name, sizeof hello.name);
    memcpy(hello.address, sightings->members[k].address, sizeof hello.address);
    return hello;
}

static struct fl__hello founder(const struct fl__sightings *sightings, uint32_t k, uint8_t id)
{
    struct fl__hello hello = empty_node(sightings, k);
    hello.is_unused = false;
    hello.list_hash = fl__list_hash(sightings->members, sightings->member_count);
    hello.cluster_id[0] = id;
    return hello;
}

static struct fl__hello member(const struct fl__sightings *sightings, uint32_t k, uint8_t id)
{
    struct fl__hello hello = founder(sightings, k, id);
    hello.founded = true;
    hello.edition.lineage = 1;
    snprintf(hello.client, sizeof hello.client, "0.0.0.0:%u", 6000 + k);
    return hello;
}

static void hear(struct fl__sightings *sightings, uint32_t k, struct fl__hello hello)
{
    fl__sightings_answer(sightings, k, &(struct fl__sighting){.is_known = true, .hello = hello}, 0);
}

/* The node `self` of a list of three has heard at time 0 that all are empty. */
static void begin_rules(struct fl__sightings *sightings, uint32_t self)
{
    *sightings =
        (struct fl__sightings){.member_count = 3, .boot = 10 + self, .quiet_us = QUIET_US, .cluster_id = {7}};
    snprintf(sightings->name, sizeof sightings->name, "n%u", self);
    fill_list(sightings->members, 3);
    for (uint32_t k = 0; k < 3; k++)
        hear(sightings, k, empty_node(sightings, k));
}

static struct fl_discovery_plan decide(const struct fl__sightings *sightings, fl_time_us now)
{
    struct fl_discovery_plan plan;
    fl__sightings_decide(sightings, now, &plan);
    return plan;
}

static void assert_waits(const struct fl_discovery_plan plan, const char *reason)
{
    assert_int_equal(plan.step, FL_DISCOVERY_WAIT);
    if (!strstr(plan.why, reason))
        fail_msg("\"%s\" lacks \"%s\"", plan.why, reason);
}

TEST(test_the_lowest_name_chooses_the_id_after_an_unbroken_silence)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 1);
    assert_waits(decide(&sightings, LATER_US), "finds all listed nodes empty");
    begin_rules(&sightings, 0);
    assert_waits(decide(&sightings, QUIET_US - 1), "within 8 s");
    assert_int_equal(decide(&sightings, QUIET_US).step, FL_DISCOVERY_BOOTSTRAP);
    assert_int_equal(decide(&sightings, QUIET_US).cluster_id[0], 7);

    fl__sightings_answer(&sightings, 2, &(struct fl__sighting){.is_known = true, .result = FL_ENAME}, 1);
    assert_waits(decide(&sightings, LATER_US), "waits for n2 at 127.0.0.1:7002");
    fl__sightings_answer(&sightings, 2,
                         &(struct fl__sighting){.is_known = true, .hello = empty_node(&sightings, 2)},
                         LATER_US);
    assert_waits(decide(&sightings, LATER_US + QUIET_US - 1), "finds all listed nodes empty");
    assert_int_equal(decide(&sightings, LATER_US + QUIET_US).step, FL_DISCOVERY_BOOTSTRAP);
}

static struct fl__hello as_witness(struct fl__hello hello)
{
    hello.is_witness = true;
    return hello;
}

TEST(test_a_bootstrap_with_a_witness_needs_two_data_nodes)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    hear(&sightings, 2, as_witness(empty_node(&sightings, 2)));
    assert_int_equal(decide(&sightings, LATER_US).step, FL_DISCOVERY_BOOTSTRAP);
    sightings.is_witness = true;
    assert_waits(
        decide(&sightings, LATER_US),
        "needs two data nodes, and the member list has 1. These nodes run with options.is_witness: n0, n2.");
    sightings.is_witness = false;
    hear(&sightings, 1, as_witness(founder(&sightings, 1, 9)));
    assert_waits(decide(&sightings, LATER_US), "needs two data nodes");
}

TEST(test_a_witness_with_a_log_keeps_two_empty_data_nodes_from_a_bootstrap)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    struct fl__hello witness = as_witness(member(&sightings, 2, 9));
    witness.is_leaderless = true;
    hear(&sightings, 2, witness);
    assert_waits(decide(&sightings, LATER_US), "n2 has the cluster's data, but no quorum");
    hear(&sightings, 2, as_witness(empty_node(&sightings, 2)));
    assert_waits(decide(&sightings, LATER_US), "n2 has shown that one exists");
}

TEST(test_a_node_neither_joins_nor_bootstraps_with_a_version_that_it_cannot_connect_to)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    assert_int_equal(decide(&sightings, 10 * QUIET_US).step, FL_DISCOVERY_BOOTSTRAP);
    struct fl__hello hellos[] = {empty_node(&sightings, 1), member(&sightings, 1, 9)};
    for (size_t k = 0; k < sizeof hellos / sizeof *hellos; k++) {
        hellos[k].protocol_min = 1;
        hellos[k].protocol_max = FL__PROTOCOL_MIN - 1;
        hear(&sightings, 1, hellos[k]);
        assert_waits(decide(&sightings, 10 * QUIET_US), "cannot work with n1: " FL__PROTOCOLS_DIFFER);
    }
}

TEST(test_a_witness_joins_no_cluster_that_cannot_have_one)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 2);
    sightings.is_witness = true;
    struct fl__hello hello = member(&sightings, 0, 9);
    hello.level = FL__LEVEL_FIRST;
    hello.is_on_disk = true;
    hear(&sightings, 0, hello);
    assert_waits(decide(&sightings, 0), "n0 keeps its state on disk");
    hello.is_on_disk = false;
    hear(&sightings, 0, hello);
    assert_waits(decide(&sightings, 0), "the state machine of n0 has no snapshots");
    hello.level = FL__LEVEL_FLOOR;
    hear(&sightings, 0, hello);
    assert_int_equal(decide(&sightings, 0).step, FL_DISCOVERY_JOIN);
}

static struct fl__hello server(const struct fl__sightings *sightings, uint32_t k, uint16_t protocol)
{
    struct fl__hello hello = member(sightings, k, 9);
    hello.protocol_max = protocol;
    return hello;
}

static void hear_verdict(struct fl__sightings *sightings, uint32_t k, enum fl__join_state state)
{
    struct fl__sighting answer = sightings->answers[k];
    answer.has_shown_login = true;
    answer.hello.join.state = state;
    fl__sightings_answer(sightings, k, &answer, 0);
}

TEST(test_a_server_joins_only_after_a_member_has_admitted_it)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 2);
    sightings.login = (struct fl__join_login){.is_shown = true, .hash = "a"};
    struct fl__hello hello = server(&sightings, 0, FL__PROTOCOL_LOGINS);
    hear(&sightings, 0, hello);
    assert_waits(decide(&sightings, 0), "asks whether it admits this node");
    assert_true(fl__sightings_is_login_due(&sightings, 0, 0));
    assert_false(fl__sightings_is_login_due(&sightings, 1, 0)); /* It is no member. */

    hear_verdict(&sightings, 0, FL__JOIN_UNCHECKED);
    assert_waits(decide(&sightings, 0), "is not ready");
    assert_false(fl__sightings_is_turned_away(&sightings));
    hear_verdict(&sightings, 0, FL__JOIN_WRONG_PASSWORD);
    hear(&sightings, 0, hello); /* The verdict outlasts answers to questions without the login. */
    assert_waits(decide(&sightings, 0), "does not accept this node's password");
    assert_true(fl__sightings_is_turned_away(&sightings));
    assert_false(fl__sightings_is_login_due(&sightings, 0, NODES_SECOND));
    assert_true(fl__sightings_is_login_due(&sightings, 0, LATER_US));

    hear_verdict(&sightings, 0, FL__JOIN_ADMITTED);
    assert_int_equal(decide(&sightings, 0).step, FL_DISCOVERY_JOIN);
    hello.boot++; /* The next process at that address may belong to another cluster. */
    hear(&sightings, 0, hello);
    assert_waits(decide(&sightings, 0), "asks whether it admits this node");
}

TEST(test_a_server_joins_through_neither_an_older_version_nor_a_witness)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 2);
    sightings.login.is_shown = true;
    hear(&sightings, 1, as_witness(server(&sightings, 1, FL__PROTOCOL_LOGINS)));
    assert_waits(decide(&sightings, 0), "a witness, which cannot check a password");
    assert_false(fl__sightings_is_login_due(&sightings, 1, 0));
    sightings.shows_certificate = true;
    assert_true(fl__sightings_is_login_due(&sightings, 1, 0));
    sightings.shows_certificate = false;

    hear(&sightings, 1, server(&sightings, 1, FL__PROTOCOL_LOGINS - 1));
    assert_waits(decide(&sightings, 0), "runs a version before 0.12.0");
    assert_false(fl__sightings_is_login_due(&sightings, 1, 0));
    assert_true(fl__sightings_is_turned_away(&sightings));

    struct fl__hello upgraded = server(&sightings, 0, FL__PROTOCOL_LOGINS);
    upgraded.ancestry.count = 1;
    hear(&sightings, 0, upgraded);
    assert_false(fl__sightings_is_turned_away(&sightings));
    hear_verdict(&sightings, 0, FL__JOIN_ADMITTED);
    const struct fl_discovery_plan plan = decide(&sightings, 0);
    assert_true(plan.step == FL_DISCOVERY_JOIN && plan.member_count == 1 && plan.ancestry.count == 1);
    assert_string_equal(plan.members[0].name, "n0");
}

/* n0 has lost its volume during a bootstrap, and n2 is just adopting the id that n0 had before. */
TEST(test_a_short_silence_still_leaves_time_to_hear_of_an_adopted_id)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    sightings.quiet_us = 1000;
    assert_waits(decide(&sightings, NODES_SECOND - 1), "finds all listed nodes empty");
    assert_int_equal(decide(&sightings, NODES_SECOND).cluster_id[0], 7);
    hear(&sightings, 2, founder(&sightings, 2, 9));
    assert_int_equal(decide(&sightings, 1000).cluster_id[0], 9);
}

TEST(test_an_id_that_a_listed_node_has_is_adopted)
{
    struct fl__sightings sightings;
    for (uint32_t self = 0; self < 2; self++) {
        begin_rules(&sightings, self);
        hear(&sightings, 2, founder(&sightings, 2, 9));
        assert_waits(decide(&sightings, QUIET_US - 1), "finds all listed nodes empty");
        assert_int_equal(decide(&sightings, QUIET_US).step, FL_DISCOVERY_BOOTSTRAP);
        assert_int_equal(decide(&sightings, QUIET_US).cluster_id[0], 9);
        hear(&sightings, 1 - self, founder(&sightings, 1 - self, 8));
        assert_waits(decide(&sightings, LATER_US), "different cluster ids");
    }
}

/* Behind NAT a node may not reach itself, so it goes on. */
TEST(test_a_node_says_that_it_does_not_find_itself_and_goes_on)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    hear(&sightings, 0, empty_node(&sightings, 1));
    assert_waits(decide(&sightings, QUIET_US - 1), "does not find itself at 127.0.0.1:7000");
    fl__sightings_answer(&sightings, 0, &(struct fl__sighting){.is_known = true, .result = FL_ETIMEOUT}, 0);
    assert_waits(decide(&sightings, QUIET_US - 1), "does not find itself at 127.0.0.1:7000");
    memcpy(sightings.listen, sightings.members[0].address, sizeof sightings.listen);
    assert_null(strstr(decide(&sightings, QUIET_US - 1).why, "does not find itself"));
    assert_int_equal(decide(&sightings, QUIET_US).step, FL_DISCOVERY_BOOTSTRAP);
}

TEST(test_a_redis_port_in_the_list_is_named)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    fl__sightings_answer(&sightings, 2, &(struct fl__sighting){.is_known = true, .result = FL_EMESSAGE}, 0);
    assert_waits(decide(&sightings, LATER_US), "probably not its peer port");
    fl__sightings_answer(&sightings, 2, &(struct fl__sighting){.is_known = true, .result = FL_ETIMEOUT}, 0);
    assert_waits(decide(&sightings, LATER_US), "only when all listed nodes answer");
    sightings.client_port = 7002;
    assert_waits(decide(&sightings, LATER_US), "probably not its peer port");
}

TEST(test_lists_and_certificates_must_agree)
{
    struct fl__sightings sightings;
    for (int is_founder = 0; is_founder < 2; is_founder++) {
        begin_rules(&sightings, 0);
        struct fl__hello other = is_founder ? founder(&sightings, 1, 9) : empty_node(&sightings, 1);
        hear(&sightings, 1, other);
        sightings.has_certificate = true;
        hear(&sightings, 2, empty_node(&sightings, 2));
        assert_waits(decide(&sightings, LATER_US), is_founder ? "n1 has a certificate for another cluster"
                                                              : "n1 has no certificate for this cluster");

        begin_rules(&sightings, 0);
        other.list_hash = fl__list_hash(sightings.members, 2);
        hear(&sightings, 1, other);
        assert_waits(decide(&sightings, LATER_US), "n1 has other names");
    }
}

TEST(test_a_node_that_only_joins_prevents_a_bootstrap)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    assert_false(fl__sightings_only_join(&sightings, 0));
    sightings.never_bootstraps = true;
    assert_waits(decide(&sightings, LATER_US), "may not create a cluster");
    sightings.never_bootstraps = false;
    sightings.is_learner = true;
    assert_waits(decide(&sightings, LATER_US), "is a learner, which only joins");

    begin_rules(&sightings, 3);
    hear(&sightings, 0, founder(&sightings, 0, 9));
    assert_waits(decide(&sightings, LATER_US), "it is not in the member list itself");

    begin_rules(&sightings, 0);
    struct fl__hello other = empty_node(&sightings, 1);
    other.only_joins = true;
    hear(&sightings, 1, other);
    assert_waits(decide(&sightings, LATER_US), "because n1 only joins");
}

TEST(test_data_that_was_seen_is_never_forgotten)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    struct fl__hello other = member(&sightings, 1, 9);
    other.is_leaderless = true;
    hear(&sightings, 1, other);
    assert_waits(decide(&sightings, LATER_US), "n1 has the cluster's data, but no quorum");
    hear(&sightings, 1, empty_node(&sightings, 1));
    assert_waits(decide(&sightings, LATER_US), "n1 has shown that one exists");
    assert_true(fl__sightings_only_join(&sightings, LATER_US));
}

TEST(test_a_stranger_at_a_listed_address_is_neither_joined_nor_remembered)
{
    struct fl__sightings sightings;
    for (int has_the_name = 0; has_the_name < 2; has_the_name++) {
        begin_rules(&sightings, 0);
        struct fl__hello stranger = member(&sightings, 1, 9);
        snprintf(has_the_name ? stranger.address : stranger.name, FL_NAME_MAX, "%s",
                 has_the_name ? "elsewhere:7001" : "other");
        hear(&sightings, 1, stranger);
        assert_waits(decide(&sightings, LATER_US), "waits for n1 at 127.0.0.1:7001: the node there is");
        snprintf(stranger.name, sizeof stranger.name, "a\n\033[2Jb");
        hear(&sightings, 1, stranger);
        assert_waits(decide(&sightings, LATER_US), "the node there is a??[2Jb at");
        hear(&sightings, 1, empty_node(&sightings, 1));
        assert_int_equal(decide(&sightings, LATER_US).step, FL_DISCOVERY_BOOTSTRAP);
    }
}

TEST(test_a_call_that_does_not_fit_the_list_only_delays_a_bootstrap)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    struct fl__hello caller = member(&sightings, 1, 9);
    snprintf(caller.address, sizeof caller.address, "elsewhere:7001");
    snprintf(caller.target, sizeof caller.target, "other");
    fl__sightings_call(&sightings, &caller, LATER_US);
    assert_int_equal(decide(&sightings, LATER_US).step, FL_DISCOVERY_BOOTSTRAP);
    snprintf(caller.target, sizeof caller.target, "n0");
    fl__sightings_call(&sightings, &caller, LATER_US);
    assert_waits(decide(&sightings, LATER_US + QUIET_US - 1), "n1 at elsewhere:7001 has data");
    assert_int_equal(decide(&sightings, LATER_US + QUIET_US).step, FL_DISCOVERY_BOOTSTRAP);
}

TEST(test_only_one_cluster_with_a_leader_is_joined)
{
    struct fl__sightings sightings;
    begin_rules(&sightings, 0);
    sightings.has_certificate = true;
    struct fl__hello old = member(&sightings, 1, 8);
    hear(&sightings, 1, old);
    hear(&sightings, 2, member(&sightings, 2, 9));
    assert_waits(decide(&sightings, 0), "n1 and n2 belong to different clusters");
    old.cluster_id[0] = 9;
    old.edition.lineage = 2;
    hear(&sightings, 1, old);
    assert_waits(decide(&sightings, 0), "n1 and n2 belong to different clusters");
    old.is_leaderless = true;
    hear(&sightings, 1, old);
    const struct fl_discovery_plan plan = decide(&sightings, 0);
    assert_true(plan.step == FL_DISCOVERY_JOIN && plan.cluster_id[0] == 9 && plan.member_count == 1);
    assert_string_equal(plan.members[0].client, "127.0.0.1:6002");
    assert_true(plan.ancestry.count == 1 && plan.ancestry.cluster_ids[0][0] == 7);

    struct fl__hello namesake = member(&sightings, 0, 9);
    namesake.boot++;
    hear(&sightings, 0, namesake);
    assert_waits(decide(&sightings, 0), "another process named n0");
}

/* The others may be empty because they have lost their volumes. A namesake without data proves nothing. */
TEST(test_a_node_creates_no_cluster_after_a_namesake_with_data_has_gone)
{
    struct fl__sightings sightings;
    for (int has_data = 0; has_data < 2; has_data++) {
        begin_rules(&sightings, 0);
        struct fl__hello namesake = has_data ? member(&sightings, 0, 9) : empty_node(&sightings, 0);
        namesake.boot++;
        hear(&sightings, 0, namesake);
        assert_waits(decide(&sightings, LATER_US), "another process named n0");
        hear(&sightings, 0, empty_node(&sightings, 0));
        assert_int_equal(fl__sightings_only_join(&sightings, LATER_US), has_data);
        if (has_data)
            assert_waits(decide(&sightings, LATER_US), "n0 has shown that one exists");
        else
            assert_int_equal(decide(&sightings, LATER_US).step, FL_DISCOVERY_BOOTSTRAP);
    }
}

/* ---------------------------------------------------------------------------------------- with real nodes */

struct seeker {
    struct fl_io *io;
    struct fl_discovery *discovery;
    struct fl_discovery_plan plan;
};

/* The host must not run. The list has the first `count` hosts. */
static void seek(struct nodes *nodes, struct seeker *seeker, uint32_t n, uint32_t count)
{
    struct fl_node_member members[NODES_MAX] = {0};
    struct fl_node_options node = nodes->options;
    struct fl_error_report report;
    fill_list(members, NODES_MAX);
    node.name = members[n].name;
    node.listen = members[n].address;
    seeker->io = fl__memory_create(nodes->world, nodes->hosts[n].disk);
    fl__memory_place(seeker->io, n + 1);
    const struct fl_discovery_options options = {.members = members, .member_count = count};
    assert_int_equal(fl_discovery_start(&seeker->discovery, seeker->io, &node, &options, &report), FL_OK);
}

static struct fl_discovery_plan plan_of(struct seeker *seeker)
{
    fl_discovery_plan(seeker->discovery, &seeker->plan);
    return seeker->plan;
}

static void on_closed(void *context)
{
    ((struct seeker *)context)->discovery = NULL;
}

static void end_seeking(struct nodes *nodes, struct seeker *seeker)
{
    fl_discovery_close(seeker->discovery, on_closed, seeker);
    assert_non_null(seeker->discovery);
    nodes_run(nodes, NODES_SECOND / 10);
    assert_null(seeker->discovery);
    fl__memory_destroy(seeker->io);
}

static void begin_cluster(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes_open_all(nodes);
    (void)nodes_propose(nodes, nodes_await_leader(nodes));
    nodes_must_settle(nodes, 10 * NODES_SECOND);
}

static void lose(struct nodes *nodes, uint32_t n)
{
    nodes_kill(nodes, n);
    nodes_wipe(nodes, n);
}

TEST(test_empty_nodes_agree_on_a_new_id_each_time)
{
    struct nodes nodes;
    struct seeker seekers[7]; /* More than can be asked at once. */
    nodes_init(&nodes, 7, 1);
    for (int round = 0; round < 2; round++) {
        for (uint32_t n = 0; n < 7; n++)
            seek(&nodes, &seekers[n], n, 7);
        nodes_run(&nodes, 10 * NODES_SECOND);
        assert_memory_not_equal(plan_of(&seekers[0]).cluster_id, nodes.cluster_id, 16);
        memcpy(nodes.cluster_id, seekers[0].plan.cluster_id, 16);
        for (uint32_t n = 0; n < 7; n++) {
            assert_int_equal(plan_of(&seekers[n]).step, FL_DISCOVERY_BOOTSTRAP);
            assert_memory_equal(seekers[n].plan.cluster_id, nodes.cluster_id, 16);
            end_seeking(&nodes, &seekers[n]);
            assert_int_equal(nodes_open(&nodes, n), FL_OK);
            assert_true(fl_discovery_needs_adding(nodes.hosts[n].node));
            nodes_run(&nodes, NODES_SECOND);
        }
        assert_false(fl_discovery_needs_adding(nodes.hosts[nodes_await_leader(&nodes)].node));
        for (uint32_t n = 0; n < 7; n++)
            lose(&nodes, n);
    }
    nodes_release(&nodes);
}

/* Only n1 hears the members that the list lacks, and only for a while. */
TEST(test_members_beyond_the_list_prevent_a_second_cluster)
{
    struct nodes nodes;
    struct seeker seekers[2];
    begin_cluster(&nodes, 5, 2);
    for (uint32_t n = 0; n < 2; n++) {
        lose(&nodes, n);
        seek(&nodes, &seekers[n], n, 2);
    }
    for (uint32_t n = 2; n < 5; n++)
        nodes_link(&nodes, n, 0, false);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_waits(plan_of(&seekers[1]), "has data and looks for a listed node");
    for (uint32_t n = 2; n < 5; n++)
        nodes_kill(&nodes, n);
    nodes_run(&nodes, 30 * NODES_SECOND);
    assert_waits(plan_of(&seekers[0]), "because n1 only joins");
    assert_waits(plan_of(&seekers[1]), "has shown that one exists");
    for (uint32_t n = 0; n < 2; n++)
        end_seeking(&nodes, &seekers[n]);
    nodes_release(&nodes);
}

/* n1 has the cluster's id and no log, as after a loss during the bootstrap, and meets a member. */
TEST(test_a_founder_that_has_met_data_lets_nobody_adopt_its_id)
{
    struct nodes nodes;
    struct seeker seekers[3];
    begin_cluster(&nodes, 3, 3);
    lose(&nodes, 1);
    assert_int_equal(nodes_open(&nodes, 1), FL_OK);
    nodes_run(&nodes, 3 * NODES_SECOND);
    lose(&nodes, 0);
    lose(&nodes, 2);
    seek(&nodes, &seekers[0], 0, 3);
    seek(&nodes, &seekers[2], 2, 3);
    nodes_run(&nodes, 20 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n += 2)
        assert_waits(plan_of(&seekers[n]), "n1 has shown that one exists");
    for (uint32_t n = 0; n < 3; n += 2)
        end_seeking(&nodes, &seekers[n]);
    nodes_release(&nodes);
}

static void on_changed(void *context, const struct fl_change_outcome *outcome)
{
    *(struct fl_change_outcome *)context = *outcome;
}

/* Opens a new host under this name, and asks the leader once to add it as a learner. */
static struct fl_change_outcome join_as(struct nodes *nodes, const char *name,
                                        const struct fl_node_join *join)
{
    struct fl_change_outcome outcome = {.result = FL_EUNKNOWN};
    char address[FL_ADDRESS_MAX];
    const uint32_t n = nodes_add(nodes);
    nodes->hosts[n].name = name;
    nodes->hosts[n].join = join;
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    assert_true(fl_discovery_needs_adding(nodes->hosts[n].node));
    snprintf(address, sizeof address, "127.0.0.1:%u", 7000 + n);
    const struct fl_node_change change = {
        .what = FL_CHANGE_REPLACE, .name = name, .address = address, .is_learner = true};
    assert_int_equal(
        fl_node_change(nodes->hosts[nodes_await_leader(nodes)].node, &change, on_changed, &outcome), FL_OK);
    nodes_run(nodes, 5 * NODES_SECOND);
    return outcome;
}

/* The node's newest configuration is made to look uncommitted, as after a restart. */
static void check_who_asks_again(struct fl_node *node)
{
    static struct fl__roster before;
    const uint32_t own = fl__roster_place(&node->roster, node->identity.incarnation);
    assert_false(fl_discovery_needs_adding(node));
    before = node->roster;
    node->roster.index = node->status.commit + 1;
    assert_true(fl_discovery_needs_adding(node));
    node->roster.kinds[own] = FL_VOTER;
    assert_false(fl_discovery_needs_adding(node));
    node->roster.kinds[own] = FL_LEARNER;
    node->roster.goes[own] = true;
    assert_false(fl_discovery_needs_adding(node));
    assert_false(fl_node_joins(node, NULL)); /* So it greets as a former member, and hears of its removal. */
    fl__roster_drop(&node->roster, own);
    assert_true(fl_discovery_needs_adding(node));
    node->previous = before;
    assert_false(fl_discovery_needs_adding(node));
    node->roster = before;
}

TEST(test_a_new_node_joins_and_replaces_no_living_namesake)
{
    struct nodes nodes;
    struct seeker seeker;
    struct fl_node_options options = {.name = "n3"};
    begin_cluster(&nodes, 3, 4);
    seek(&nodes, &seeker, nodes_add(&nodes), 3);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(plan_of(&seeker).step, FL_DISCOVERY_JOIN);
    end_seeking(&nodes, &seeker);
    fl_discovery_use(&seeker.plan, &options);
    assert_memory_equal(options.cluster_id, nodes.cluster_id, 16);
    assert_true(options.member_count == 0 && options.join->contact_count == 3);

    assert_int_equal(join_as(&nodes, "n3", options.join).result, FL_OK);
    assert_int_equal(join_as(&nodes, "n3", options.join).why, FL_CHANGE_IS_UP);
    check_who_asks_again(nodes.hosts[4].node);
    nodes_kill(&nodes, 4);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(join_as(&nodes, "n3", options.join).result, FL_OK);
    nodes_release(&nodes);
}

static void note_line(void *context, int level, const char *line)
{
    unsigned *counts = context;
    (void)level;
    counts[0] += strstr(line, "no longer a member") != NULL;
    counts[1] += strstr(line, "fl_node_locate()") != NULL;
}

TEST(test_a_removed_node_gets_no_advice_about_addresses)
{
    struct nodes nodes;
    struct fl_change_outcome outcome;
    unsigned counts[2] = {0};
    const struct fl_node_change change = {.what = FL_CHANGE_REMOVE, .name = "n2", .is_forced = true};
    begin_cluster(&nodes, 3, 6);
    nodes_kill(&nodes, 2);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(
        fl_node_change(nodes.hosts[nodes_await_leader(&nodes)].node, &change, on_changed, &outcome), FL_OK);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes_open(&nodes, 2), FL_OK);
    struct fl_node *node = nodes.hosts[2].node;
    node->log = node->transport.log = (struct fl__logger){note_line, counts};
    nodes_run(&nodes, 20 * NODES_SECOND);
    assert_true(counts[0] > 0 && counts[1] == 0);
    nodes_release(&nodes);
}

/* The next attempt to connect takes 2 s and succeeds, as after a slow name lookup. */
static void delay_connection(struct nodes *nodes, uint32_t from, uint32_t to)
{
    nodes_link(nodes, from, to, false);
    nodes_run(nodes, NODES_SECOND / 10);
    nodes_link(nodes, from, to, true);
}

TEST(test_a_slow_name_lookup_prevents_neither_a_discovery_nor_a_join)
{
    struct nodes nodes;
    struct seeker seeker;
    struct fl_error_report report;
    struct fl_change_outcome outcome;
    const struct fl_node_member named = {.name = "n3", .address = "n3.test:7003"};
    const struct fl_node_member contact = {.name = "n0", .address = "127.0.0.1:7000"};
    const struct fl_node_join join = {.contacts = &contact, .contact_count = 1};
    nodes_init(&nodes, 3, 5);
    nodes.options.insecure = true;
    nodes.options.request_timeout_us = NODES_SECOND;
    nodes_open_all(&nodes);
    nodes_run(&nodes, 5 * NODES_SECOND);
    const uint32_t leader = nodes_await_leader(&nodes), n = nodes_add(&nodes);
    nodes.hosts[n].listen = named.address;
    nodes.hosts[n].join = &join;
    assert_int_equal(nodes_open(&nodes, n), FL_OK);

    const struct fl_node_change change = {.what = FL_CHANGE_ADD, .name = "n3", .address = named.address};
    assert_int_equal(fl_node_change(nodes.hosts[leader].node, &change, on_changed, &outcome), FL_OK);
    delay_connection(&nodes, leader, n);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_int_equal(outcome.why, FL_CHANGE_UNREACHABLE);
    assert_int_equal(fl_node_change(nodes.hosts[leader].node, &change, on_changed, &outcome), FL_OK);
    delay_connection(&nodes, leader, n);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(outcome.result, FL_OK);

    struct fl_node_options options = nodes.options;
    options.name = "n4";
    options.listen = "127.0.0.1:7004";
    seeker.io = fl__memory_create(nodes.world, nodes.hosts[nodes_add(&nodes)].disk);
    fl__memory_place(seeker.io, 5);
    const struct fl_discovery_options list = {.members = &named, .member_count = 1};
    assert_int_equal(fl_discovery_start(&seeker.discovery, seeker.io, &options, &list, &report), FL_OK);
    delay_connection(&nodes, 4, n);
    nodes_run(&nodes, 2 * NODES_SECOND);
    assert_int_equal(plan_of(&seeker).step, FL_DISCOVERY_JOIN);
    end_seeking(&nodes, &seeker);
    nodes_release(&nodes);
}

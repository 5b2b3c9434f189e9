/* node_strangers_test.c - who lets in whom while members change: by incarnations, and by whose list of
 * members is newer. */
#include "host/node/host.h"
#include "host/node/roster.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

static const struct fl_node_member contact = {.name = "n0", .address = "127.0.0.1:7000"};
static const struct fl_node_join joins = {.contacts = &contact, .contact_count = 1};

static void on_done(void *context, const struct fl_change_outcome *outcome)
{
    *(struct fl_change_outcome *)context = *outcome;
    ((struct fl_change_outcome *)context)->reserved[0] = 1; /* Answered. */
}

static struct fl_change_outcome change(struct nodes *nodes, const struct fl_node_change *what)
{
    struct fl_change_outcome outcome = {0};
    uint32_t leader = nodes_await_leader(nodes);
    assert_int_equal(fl_node_change(nodes->hosts[leader].node, what, on_done, &outcome), FL_OK);
    while (outcome.reserved[0] == 0)
        nodes_run(nodes, 1000);
    return outcome;
}

static void begin(struct nodes *nodes, uint64_t seed)
{
    nodes_init(nodes, 3, seed);
    nodes_open_all(nodes);
    (void)nodes_await_leader(nodes);
    assert_true(nodes_settle(nodes, 20 * NODES_SECOND));
}

static uint32_t start_joiner(struct nodes *nodes)
{
    uint32_t n = nodes_add(nodes);
    nodes->hosts[n].join = &joins;
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    return n;
}

static void link_all(struct nodes *nodes, uint32_t n, bool up)
{
    for (uint32_t other = 0; other < nodes->count; other++) {
        if (other == n)
            continue;
        nodes_link(nodes, n, other, up);
        nodes_link(nodes, other, n, up);
    }
}

static bool is_rested(const struct nodes *nodes, uint32_t n)
{
    const struct fl_node_status status = nodes_status(nodes, n);
    return !status.is_changing && status.commit >= status.members;
}

/* ABC becomes ABD while B is cut off, and A dies: B, which has never heard of D, helps D to lead. */
TEST(test_who_was_away_lets_in_a_member_that_it_does_not_know)
{
    struct nodes nodes;
    begin(&nodes, 1);
    uint32_t a = nodes_await_leader(&nodes), b = (a + 1) % 3, c = (a + 2) % 3, d = start_joiner(&nodes);
    char name[FL_NAME_MAX];
    snprintf(name, sizeof name, "n%u", c);
    link_all(&nodes, b, false);
    struct fl_change_outcome outcome =
        change(&nodes, &(struct fl_node_change){.what = FL_CHANGE_REPLACE,
                                                .name = "n3",
                                                .replaces = name,
                                                .is_forced = true,
                                                .id = nodes_status(&nodes, d).id,
                                                .address = nodes.hosts[d].node->advertise});
    assert_int_equal(outcome.result, FL_OK);
    for (uint32_t k = 0; k < 1000 && (nodes_status(&nodes, a).is_changing || k < 10); k++)
        nodes_run(&nodes, 10000);
    nodes_run(&nodes, NODES_SECOND / 10);
    assert_true(is_rested(&nodes, a));
    nodes_close(&nodes, c);
    nodes_kill(&nodes, a);
    assert_null(fl__roster_named(&nodes.hosts[b].node->roster, "n3"));
    link_all(&nodes, b, true);
    assert_int_equal(nodes_await_leader(&nodes), d);
    nodes_propose(&nodes, b);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    assert_non_null(fl__roster_named(&nodes.hosts[b].node->roster, "n3"));
    nodes_end(&nodes);
}

/* One that joins is not let in before it is taken up, and no other's id is taken for its own. */
TEST(test_each_refusal_says_why)
{
    struct nodes nodes;
    begin(&nodes, 2);
    uint32_t d = start_joiner(&nodes), leader = nodes_await_leader(&nodes);
    const char *there = nodes.hosts[d].node->advertise;
    const struct {
        struct fl_node_change change;
        enum fl_change_refusal why;
        const char *member;
    } cases[] = {
        {{.what = FL_CHANGE_ADD, .name = "n9", .address = "127.0.0.1:9999"}, FL_CHANGE_UNREACHABLE, "n9"},
        {{.what = FL_CHANGE_ADD, .name = "n9", .address = there}, FL_CHANGE_OTHER_NAME, "n3"},
        {{.what = FL_CHANGE_ADD, .name = "n1", .address = there}, FL_CHANGE_OTHER_NAME, "n3"},
        {{.what = FL_CHANGE_ADD, .name = "n3", .id = 7, .address = there}, FL_CHANGE_OTHER_NAME, "n3"},
        {{.what = FL_CHANGE_REPLACE, .name = "n3", .replaces = "n8", .address = there},
         FL_CHANGE_NO_MEMBER,
         "n8"},
        {{.what = FL_CHANGE_REPLACE, .name = "n3", .replaces = "n1", .address = there},
         FL_CHANGE_IS_UP,
         "n1"},
        {{.what = FL_CHANGE_ADDRESS, .name = "n8", .address = there}, FL_CHANGE_NO_MEMBER, "n8"},
        {{.what = FL_CHANGE_REMOVE, .name = "n1"}, FL_CHANGE_WEAKENS, ""},
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const struct fl_change_outcome outcome = change(&nodes, &cases[k].change);
        assert_int_equal(outcome.result, FL_EREFUSED);
        assert_int_equal(outcome.why, cases[k].why);
        assert_string_equal(outcome.member, cases[k].member);
        assert_int_equal(nodes_status(&nodes, leader).members, 1);
    }
    const struct fl_node_change bad = {.what = FL_CHANGE_ADD, .name = "n3", .address = "nowhere"};
    assert_int_equal(fl_node_change(nodes.hosts[leader].node, &bad, on_done, NULL), FL_EINVAL);
    assert_int_equal(fl_node_change(nodes.hosts[(leader + 1) % 3].node, &cases[0].change, on_done, NULL),
                     FL_ENOTLEADER);
    nodes_end(&nodes);
}

/* With one of three down, a fourth would be needed at once; in the place of the one it makes things better.
 * */
TEST(test_a_member_that_is_down_is_replaced_and_not_made_up_for)
{
    struct nodes nodes;
    begin(&nodes, 3);
    uint32_t d = start_joiner(&nodes), leader = nodes_await_leader(&nodes), down = (leader + 1) % 3;
    char name[FL_NAME_MAX];
    snprintf(name, sizeof name, "n%u", down);
    nodes_close(&nodes, down);
    nodes_run(&nodes, 2 * NODES_SECOND);
    struct fl_node_change what = {
        .what = FL_CHANGE_ADD, .name = "n3", .address = nodes.hosts[d].node->advertise};
    const struct fl_change_outcome refused = change(&nodes, &what);
    assert_int_equal(refused.why, FL_CHANGE_WEAKENS);
    assert_int_equal(refused.voters_now, 3);
    assert_int_equal(refused.up_now, 2);
    assert_int_equal(refused.voters_then, 4);
    assert_int_equal(refused.needed_then, 3);
    assert_int_equal(refused.up_then, 2);
    what.what = FL_CHANGE_REPLACE;
    what.replaces = name;
    assert_int_equal(change(&nodes, &what).result, FL_OK);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_true(is_rested(&nodes, leader));
    assert_null(fl__roster_named(&nodes.hosts[leader].node->roster, name));
    nodes_end(&nodes);
}

/* While a dead member's place is not taken yet, whoever is removed would be missed: nothing could be
 * committed. */
TEST(test_nobody_is_removed_whose_vote_is_needed_until_another_one_votes)
{
    struct nodes nodes;
    begin(&nodes, 5);
    uint32_t d = start_joiner(&nodes), leader = nodes_await_leader(&nodes);
    uint32_t down = (leader + 1) % 3, other = (leader + 2) % 3;
    char name[FL_NAME_MAX], removed[FL_NAME_MAX];
    snprintf(name, sizeof name, "n%u", down);
    snprintf(removed, sizeof removed, "n%u", other);
    nodes_close(&nodes, down);
    nodes_run(&nodes, 2 * NODES_SECOND);
    const struct fl_node_change replace = {
        .what = FL_CHANGE_REPLACE, .name = "n3", .replaces = name, .address = nodes.hosts[d].node->advertise};
    const struct fl_node_change removal = {.what = FL_CHANGE_REMOVE, .name = removed, .is_forced = true};
    assert_int_equal(change(&nodes, &replace).result, FL_OK);
    nodes_close(&nodes, d); /* It has not caught up. */
    const struct fl_change_outcome outcome = change(&nodes, &removal);
    assert_int_equal(outcome.result, FL_EREFUSED);
    assert_int_equal(outcome.why, FL_CHANGE_NO_QUORUM);
    nodes_propose(&nodes, leader);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    nodes_end(&nodes);
}

/* The member finds the others, and the leader finds it at its new place, and not at the old one. */
TEST(test_a_node_that_has_moved_is_found_where_it_is)
{
    struct nodes nodes;
    begin(&nodes, 4);
    uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 3;
    nodes_close(&nodes, n);
    nodes.hosts[n].listen = "127.0.0.1:7777";
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    nodes_run(&nodes, 10 * NODES_SECOND);
    for (uint32_t k = 0; k < 3; k++) {
        const struct fl__roster *roster = &nodes.hosts[k].node->roster;
        assert_string_equal(fl__roster_find(roster, nodes_status(&nodes, n).id)->address, "127.0.0.1:7777");
    }
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    nodes_end(&nodes);
}

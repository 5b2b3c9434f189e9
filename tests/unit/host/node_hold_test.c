/* node_hold_test.c - machines that need long for an entry, or cannot apply it now: fl_node_hold(); and
 * machines that do not listen.
 *
 * FL_TEST_CASES sets the number of random runs, FL_TEST_LONG=1 makes it many, FL_TEST_SEED runs one,
 * FL_TEST_TRACE=1 shows what nodes say. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

static void begin(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes_open_all(nodes);
    nodes_await_leader(nodes);
}

/* Who holds commands, and why. */
static struct {
    uint32_t hosts; /* As bits. */
    const char *why;
} wish;

static bool hold_as_wished(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    *why = wish.why;
    return entry->data && wish.hosts >> (host - host->nodes->hosts) & 1;
}

static void make_hold(struct nodes *nodes, uint32_t hosts, const char *why)
{
    nodes->holds = hold_as_wished;
    wish.hosts = hosts;
    wish.why = why;
}

/* ------------------------------------------------------------------------------------------ it takes long */

TEST(test_a_leader_whose_machine_takes_long_stays_one)
{
    struct nodes nodes;
    begin(&nodes, 3, 1);
    uint32_t leader = nodes_await_leader(&nodes), other = (leader + 1) % 3;
    fl_term term = nodes_status(&nodes, leader).term;
    make_hold(&nodes, 1u << leader, NULL);
    const struct nodes_ask *first = nodes_propose(&nodes, leader);
    nodes_run(&nodes, 3 * NODES_SECOND);
    const struct nodes_ask *second = nodes_propose(&nodes, other), *read = nodes_read(&nodes, leader);
    nodes_run(&nodes, NODES_SECOND / 2);
    assert_int_equal(first->answers, 0);
    assert_int_equal(second->answers, 1);
    assert_int_equal(second->outcome, FL_OK);
    assert_int_equal(read->answers, 0); /* It would miss both. */
    struct fl_node_status status = nodes_status(&nodes, leader);
    assert_true(status.role == FL_LEADER && status.term == term && status.ready && !status.damaged);
    assert_int_equal(status.applied, nodes.hosts[leader].place.index);
    assert_int_equal(nodes.hosts[leader].holds, 1); /* Nothing further is handed out. */
    wish.hosts = 0;
    nodes_finish(&nodes, leader);
    assert_int_equal(first->outcome, FL_OK);
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    assert_int_equal(read->outcome, FL_OK);
    nodes_end(&nodes);
}

TEST(test_requests_do_not_time_out_while_a_held_entry_advances)
{
    struct nodes nodes;
    begin(&nodes, 3, 1);
    const uint32_t leader = nodes_await_leader(&nodes);
    make_hold(&nodes, 1u << leader, NULL);
    const struct nodes_ask *first = nodes_propose(&nodes, leader), *second = nodes_propose(&nodes, leader);
    nodes_run(&nodes, NODES_SECOND);
    const struct nodes_ask *read = nodes_read(&nodes, leader);
    for (uint32_t k = 0; k < 10; k++) {
        fl_node_hold(nodes.hosts[leader].node, NULL);
        nodes_run(&nodes, NODES_SECOND);
    }
    assert_int_equal(first->answers + second->answers + read->answers, 0);
    nodes_run(&nodes, 4 * NODES_SECOND);
    assert_int_equal(first->outcome, FL_EUNKNOWN);
    assert_int_equal(second->outcome, FL_EUNKNOWN);
    assert_int_equal(read->outcome, FL_EUNAVAILABLE);
    nodes_end(&nodes);
}

TEST(test_an_entry_whose_request_ran_out_of_time_is_applied_all_the_same)
{
    struct nodes nodes;
    begin(&nodes, 3, 2);
    make_hold(&nodes, 1u << 1, NULL);
    const struct nodes_ask *ask = nodes_propose(&nodes, 1);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_int_equal(ask->answers, 0);
    nodes_run(&nodes, 2 * NODES_SECOND);
    assert_int_equal(ask->answers, 1);
    assert_int_equal(ask->outcome, FL_EUNKNOWN);
    wish.hosts = 0;
    nodes_finish(&nodes, 1);
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    assert_int_equal(nodes.hosts[1].count, 1);
    nodes_end(&nodes);
}

TEST(test_a_node_that_is_closed_meanwhile_does_not_say_that_nothing_was_done)
{
    struct nodes nodes;
    begin(&nodes, 3, 3);
    make_hold(&nodes, 1u << 1, NULL);
    const struct nodes_ask *ask = nodes_propose(&nodes, 1);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(nodes.hosts[1].holds, 1);
    nodes_close(&nodes, 1);
    assert_int_equal(ask->outcome, FL_EUNKNOWN);
    wish.hosts = 0;
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    assert_int_equal(nodes.hosts[1].count, 1);
    nodes_end(&nodes);
}

/* ---------------------------------------------------------------------------------------------- it cannot */

TEST(test_who_cannot_apply_serves_nobody_until_it_can)
{
    struct nodes nodes;
    begin(&nodes, 3, 4);
    uint32_t stuck = nodes_await_leader(&nodes);
    make_hold(&nodes, 1u << stuck, "the state's disk is full");
    const struct nodes_ask *first = nodes_propose(&nodes, stuck);
    nodes_run(&nodes, NODES_SECOND / 10);
    struct fl_node_status status = nodes_status(&nodes, stuck);
    assert_true(status.damaged && !status.ready && status.role != FL_LEADER);
    assert_string_equal(status.damage, "entry 2 cannot be applied: the state's disk is full");
    assert_int_equal(nodes_propose(&nodes, stuck)->outcome, FL_EUNAVAILABLE);
    assert_int_equal(nodes_read(&nodes, stuck)->outcome, FL_EUNAVAILABLE);
    uint32_t leader = nodes_await_leader(&nodes);
    assert_int_not_equal(leader, stuck);
    fl_term term = nodes_status(&nodes, leader).term;
    for (uint32_t k = 0; k < 20; k++) { /* It tries again, and still cannot. */
        assert_null(fl_node_go_on(nodes.hosts[stuck].node, false));
        (void)nodes_propose(&nodes, leader);
        nodes_run(&nodes, NODES_SECOND / 2);
        assert_true(nodes_status(&nodes, stuck).damaged);
    }
    assert_int_equal(first->outcome, FL_EUNKNOWN);
    assert_int_equal(nodes.hosts[stuck].holds, 21);
    assert_int_equal(nodes_status(&nodes, leader).term, term);
    wish.hosts = 0;
    assert_null(fl_node_go_on(nodes.hosts[stuck].node, false));
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    status = nodes_status(&nodes, stuck);
    assert_true(!status.damaged && status.ready && status.damage[0] == '\0');
    const struct nodes_ask *last = nodes_propose(&nodes, stuck);
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    assert_int_equal(last->outcome, FL_OK);
    assert_int_equal(nodes.hosts[stuck].count, 22);
    nodes_end(&nodes);
}

static uint32_t count_leaders(const struct nodes *nodes)
{
    uint32_t count = 0;
    for (uint32_t n = 0; n < nodes->count; n++)
        count += nodes_status(nodes, n).role == FL_LEADER;
    return count;
}

/* All apply the same, so all may be full at once. */
TEST(test_where_nobody_can_apply_somebody_leads_and_all_go_on_later)
{
    struct nodes nodes;
    for (uint32_t count = 1; count <= 3; count += 2) {
        begin(&nodes, count, 5);
        fl_term term = nodes_status(&nodes, 0).term;
        make_hold(&nodes, 7, "the state's disk is full");
        (void)nodes_propose(&nodes, 0);
        nodes_run(&nodes, 20 * NODES_SECOND);
        assert_int_equal(count_leaders(&nodes), 1);
        assert_in_range(nodes_status(&nodes, 0).term, term, count == 1 ? term : term + 5);
        term = nodes_status(&nodes, 0).term;
        for (uint32_t k = 0; k < 10; k++) {
            for (uint32_t n = 0; n < count; n++)
                assert_null(fl_node_go_on(nodes.hosts[n].node, false));
            nodes_run(&nodes, NODES_SECOND);
        }
        assert_int_equal(count_leaders(&nodes), 1);
        assert_int_equal(nodes_status(&nodes, 0).term, term); /* To try again unsettles nobody. */
        wish.hosts = 0;
        for (uint32_t n = 0; n < count; n++)
            assert_null(fl_node_go_on(nodes.hosts[n].node, false));
        nodes_must_settle(&nodes, 30 * NODES_SECOND);
        assert_int_equal(nodes.hosts[0].count, 1);
        nodes_end(&nodes);
    }
}

TEST(test_what_takes_long_may_turn_out_to_be_impossible)
{
    struct nodes nodes;
    begin(&nodes, 1, 6);
    make_hold(&nodes, 1, NULL);
    const struct nodes_ask *ask = nodes_propose(&nodes, 0);
    nodes_run(&nodes, NODES_SECOND / 2);
    assert_false(nodes_status(&nodes, 0).damaged);
    fl_node_hold(nodes.hosts[0].node, "no space");
    nodes_run(&nodes, NODES_SECOND / 2);
    assert_true(nodes_status(&nodes, 0).damaged);
    wish.hosts = 0;
    assert_null(fl_node_go_on(nodes.hosts[0].node, false));
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    assert_int_equal(ask->outcome, FL_OK);                 /* In time, by the second try. */
    assert_null(fl_node_go_on(nodes.hosts[0].node, true)); /* Holds nothing. */
    nodes_end(&nodes);
}

static struct nodes_ask *asked;

static bool ask_within_apply(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    if (!hold_as_wished(host, entry, why)) {
        asked = asked ? asked : nodes_propose(host->nodes, 0);
        return false;
    }
    return true;
}

TEST(test_a_machine_that_succeeds_at_last_may_ask_for_more_at_once)
{
    struct nodes nodes;
    begin(&nodes, 1, 8);
    make_hold(&nodes, 1, "no space");
    (void)nodes_propose(&nodes, 0);
    nodes_run(&nodes, NODES_SECOND);
    assert_true(nodes_status(&nodes, 0).damaged);
    wish.hosts = 0;
    asked = NULL;
    nodes.holds = ask_within_apply;
    assert_null(fl_node_go_on(nodes.hosts[0].node, false));
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    assert_int_equal(asked->outcome, FL_OK);
    nodes_end(&nodes);
}

TEST(test_what_waits_for_a_leader_is_not_handed_on_by_who_cannot_apply)
{
    struct nodes nodes;
    begin(&nodes, 3, 7);
    uint32_t leader = nodes_await_leader(&nodes), stuck = (leader + 1) % 3;
    make_hold(&nodes, 1u << stuck, NULL);
    (void)nodes_propose(&nodes, stuck);
    nodes_run(&nodes, NODES_SECOND / 2);
    nodes_close(&nodes, leader);
    const struct nodes_ask *ask = nodes_propose(&nodes, stuck);
    fl_node_hold(nodes.hosts[stuck].node, "no space");
    assert_int_not_equal(nodes_await_leader(&nodes), stuck);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_int_equal(ask->outcome, FL_EUNAVAILABLE);
    wish.hosts = 0;
    nodes_finish(&nodes, stuck);
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    nodes_end(&nodes);
}

/* --------------------------------------------------------------------------------------- who is not there */

/* A node of its own, whose machine is not the harness's. */
struct alone {
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *io;
    struct fl_node *node;
    struct fl_error_report report;
    uint32_t applied;
    int outcome; /* Of the last answer. */
    bool is_closed;
};

static int open_alone(struct alone *alone, const struct fl_machine *machine)
{
    struct fl_node_options options;
    struct fl_node_member self = {.name = "alone", .address = "127.0.0.1:7000"};
    if (!alone->world) {
        alone->world = fl__world_create(1);
        alone->disk = fl__disk_create();
        alone->io = fl__memory_create(alone->world, alone->disk);
    }
    fl_node_options_init(&options);
    options.directory = "data";
    options.name = self.name;
    options.listen = self.address;
    options.members = &self;
    options.member_count = 1;
    options.cluster_id = (const uint8_t *)"sixteen bytes id";
    return fl_node_open(&alone->node, alone->io, &options, machine, &alone->report);
}

static void on_closed(void *context)
{
    ((struct alone *)context)->is_closed = true;
}

static void release_alone(struct alone *alone)
{
    fl__world_advance(alone->world, NODES_SECOND);
    assert_true(alone->is_closed);
    fl__memory_destroy(alone->io);
    fl__disk_destroy(alone->disk);
    fl__world_destroy(alone->world);
}

static void count(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    (void)entry;
    (void)request;
    ((struct alone *)state)->applied++;
}

TEST(test_a_machine_needs_apply_and_nothing_else)
{
    struct alone alone = {0};
    struct fl_machine machine = {.state = &alone};
    struct fl_request reads[2] = {0}, write = {0};
    assert_int_equal(open_alone(&alone, &machine), FL_EINVAL);
    assert_non_null(strstr(alone.report.text, "apply()"));
    machine.apply = count;
    assert_int_equal(open_alone(&alone, &machine), FL_OK);
    assert_int_equal(fl_node_read(alone.node, &reads[0]), FL_OK);
    assert_int_equal(fl_node_propose(alone.node, &write, "x", 1), FL_OK);
    fl__world_advance(alone.world, NODES_SECOND);
    assert_int_equal(alone.applied, 2);
    assert_int_equal(fl_node_read(alone.node, &reads[1]), FL_OK);
    fl_node_close(alone.node, on_closed, &alone);
    release_alone(&alone);
}

static void close_and_hold(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct alone *alone = state;
    if (!entry->data)
        return;
    assert_non_null(request);
    fl_node_close(alone->node, on_closed, alone);
    fl_node_hold(alone->node, "no space");
    assert_null(fl_node_go_on(alone->node, true));
}

static void keep_outcome(void *state, struct fl_request *request, int outcome)
{
    (void)request;
    assert_int_equal(((struct alone *)state)->outcome, FL_OK);
    ((struct alone *)state)->outcome = outcome;
}

TEST(test_a_machine_may_close_its_node_and_keep_the_entry)
{
    struct alone alone = {0};
    const struct fl_machine machine = {.state = &alone, .apply = close_and_hold, .answer = keep_outcome};
    struct fl_request write = {0};
    assert_int_equal(open_alone(&alone, &machine), FL_OK);
    assert_int_equal(fl_node_propose(alone.node, &write, "x", 1), FL_OK);
    release_alone(&alone);
    assert_int_equal(alone.outcome, FL_EUNKNOWN);
}

/* ------------------------------------------------------------------------------------------------- random */

static bool hold_some(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    (void)entry;
    *why = nodes_random(host->nodes, 2) ? "no space" : NULL;
    return nodes_random(host->nodes, 20) == 0;
}

static void go_on(struct nodes *nodes, uint32_t n)
{
    struct nodes_host *host = &nodes->hosts[n];
    if (!host->node || host->held.index != host->place.index + 1)
        return;
    if (nodes_random(nodes, 2)) {
        nodes_finish(nodes, n);
        return;
    }
    host->held.index = 0; /* Until it comes again. */
    assert_null(fl_node_go_on(host->node, false));
}

static void end_one(struct nodes *nodes)
{
    uint32_t n = (uint32_t)nodes_random(nodes, nodes->count);
    if (nodes_random(nodes, 2))
        nodes_close(nodes, n);
    else
        nodes_crash(nodes, n, FL__SURVIVES_SOME, nodes_random(nodes, UINT64_MAX));
}

static void live(uint64_t seed)
{
    struct nodes nodes;
    begin(&nodes, 3, seed);
    nodes.keeps_state = seed % 2;
    nodes.holds = hold_some;
    for (uint32_t step = 0; step < 60; step++) {
        for (uint64_t k = nodes_random(&nodes, 10); k > 0; k--)
            (void)nodes_propose(&nodes, (uint32_t)nodes_random(&nodes, 3));
        (void)nodes_read(&nodes, (uint32_t)nodes_random(&nodes, 3));
        nodes_run(&nodes, nodes_random(&nodes, NODES_SECOND / 2));
        for (uint32_t n = 0; n < 3; n++)
            go_on(&nodes, n);
        if (nodes_random(&nodes, 10) == 0)
            end_one(&nodes);
        if (nodes_random(&nodes, 5) == 0)
            nodes_open_all(&nodes);
    }
    nodes.holds = NULL;
    nodes_open_all(&nodes);
    for (uint32_t n = 0; n < 3; n++)
        (void)fl_node_go_on(nodes.hosts[n].node, false);
    nodes_must_settle(&nodes, 30 * NODES_SECOND);
    nodes_end(&nodes);
}

TEST(test_random_lives_with_machines_that_hold_entries)
{
    const char *only = getenv("FL_TEST_SEED");
    uint64_t count = only ? 1 : seeds_count(60, 600);
    for (uint64_t k = 1; k <= count; k++)
        live(only ? strtoull(only, NULL, 10) : k);
}

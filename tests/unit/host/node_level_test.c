/* node_level_test.c - members are replaced by newer versions, one after the other, and back: what only the
 * newer ones know begins on all at one entry, and not before each knows it. Here an older version is a node
 * that is told to know less; it says so, and so do its configurations. */
#include "host/common/limits.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/roster.h"
#include "log/log.h"
#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AFTER (30 * NODES_SECOND)

/* Starts the node as a version that knows this level. */
static void start(struct nodes *nodes, uint32_t n, uint32_t knows)
{
    if (nodes_open(nodes, n) != FL_OK)
        fail_msg("node %u: %s", n, nodes->hosts[n].report.text);
    fl__level_limit(nodes->hosts[n].node, knows);
}

static void replace(struct nodes *nodes, uint32_t n, uint32_t knows)
{
    nodes_close(nodes, n);
    nodes_propose(nodes, (n + 1) % nodes->count);
    start(nodes, n, knows);
    nodes_propose(nodes, (n + 2) % nodes->count);
    assert_true(nodes_settle(nodes, 20 * NODES_SECOND));
}

/* A cluster that these versions founded. */
static uint32_t begin(struct nodes *nodes, uint64_t seed, const uint32_t knows[3])
{
    nodes_init(nodes, 3, seed);
    nodes->options.upgrade_after_us = AFTER;
    for (uint32_t n = 0; n < 3; n++)
        start(nodes, n, knows[n]);
    nodes_await_leader(nodes);
    assert_true(nodes_settle(nodes, 20 * NODES_SECOND));
    return nodes_await_leader(nodes);
}

static uint32_t level_of(const struct nodes *nodes)
{
    uint32_t level = nodes_status(nodes, 0).level;
    for (uint32_t n = 1; n < nodes->count; n++)
        assert_int_equal(nodes_status(nodes, n).level, level);
    return level;
}

static uint32_t events(const struct nodes *nodes, uint32_t n, enum fl_node_event_kind kind)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < nodes->hosts[n].event_count; k++)
        count += nodes->hosts[n].events[k].event.kind == kind;
    return count;
}

/* The first byte of the newest configuration's data. */
static uint8_t format_of(const struct nodes *nodes, uint32_t n)
{
    struct fl__buffer data = {0};
    assert_int_equal(fl__roster_encode(&nodes->hosts[n].node->roster, &data), FL_OK);
    uint8_t format = data.data[0];
    fl__buffer_release(&data);
    return format;
}

TEST(test_a_new_cluster_begins_at_the_highest_level_that_all_founders_know)
{
    struct nodes nodes;
    begin(&nodes, 1, (uint32_t[]){2, 2, 2});
    assert_int_equal(level_of(&nodes), 2);
    assert_int_equal(format_of(&nodes, 0), 2);
    assert_int_equal(fl__level_at(nodes.hosts[0].node, 1), 1);
    assert_int_equal(fl__level_at(nodes.hosts[0].node, 2), 2);
    nodes_end(&nodes);
    begin(&nodes, 2, (uint32_t[]){2, 1, 2});
    assert_int_equal(level_of(&nodes), 1);
    assert_int_equal(format_of(&nodes, 0), 1); /* Which the older one can read. */
    nodes_end(&nodes);
}

TEST(test_the_next_level_begins_once_all_members_have_known_it_for_a_while)
{
    struct nodes nodes;
    begin(&nodes, 3, (uint32_t[]){1, 1, 1});
    for (uint32_t n = 0; n < 3; n++) {
        nodes_run(&nodes, 2 * AFTER);
        assert_int_equal(level_of(&nodes), 1);
        replace(&nodes, n, 2);
    }
    nodes_run(&nodes, AFTER - 2 * NODES_SECOND);
    assert_int_equal(level_of(&nodes), 1);
    replace(&nodes, 1, 1); /* One can still go back, */
    nodes_run(&nodes, 2 * AFTER);
    assert_int_equal(level_of(&nodes), 1);
    replace(&nodes, 1, 2); /* and then the time begins anew. */
    nodes_run(&nodes, AFTER / 2);
    assert_int_equal(level_of(&nodes), 1);
    nodes_run(&nodes, AFTER);
    assert_int_equal(level_of(&nodes), 2);
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(events(&nodes, n, FL_NODE_LEVEL), 1);
    nodes_end(&nodes);
}

TEST(test_the_level_at_an_entry_is_the_same_on_all_nodes_and_after_a_restart)
{
    struct nodes nodes;
    struct fl_error_report report;
    begin(&nodes, 4, (uint32_t[]){1, 1, 1});
    for (uint32_t n = 0; n < 3; n++)
        replace(&nodes, n, 2);
    uint32_t leader = nodes_await_leader(&nodes);
    assert_int_equal(fl_node_upgrade(nodes.hosts[leader].node, true, &report), FL_OK);
    for (uint32_t k = 0; k < 100; k++) { /* Some are in the log before the change, and some behind it. */
        nodes_propose(&nodes, k % 3);
        nodes_run(&nodes, 5000);
    }
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    assert_int_equal(level_of(&nodes), 2);
    fl_index began = nodes.hosts[leader].node->roster.index, last = nodes_status(&nodes, leader).last;
    assert_true(began > 1 && began < last);
    for (uint32_t round = 0; round < 2; round++) {
        for (uint32_t n = 0; n < 3; n++)
            for (fl_index index = 1; index <= last; index++)
                assert_int_equal(fl__level_at(nodes.hosts[n].node, index), index > began ? 2 : 1);
        for (uint32_t n = 0; n < 3; n++)
            replace(&nodes, n, 2);
    }
    nodes_end(&nodes);
}

TEST(test_who_knows_less_is_refused_afterwards)
{
    struct nodes nodes;
    struct fl_error_report report;
    begin(&nodes, 5, (uint32_t[]){2, 2, 1});
    replace(&nodes, 2, 2);
    nodes_close(&nodes, 2);
    nodes_run(&nodes, 2 * AFTER);
    uint32_t leader = nodes_await_leader(&nodes);
    assert_int_equal(nodes_status(&nodes, leader).level, 1); /* It may come back as it was. */
    assert_int_equal(fl_node_upgrade(nodes.hosts[leader].node, false, &report), FL_OK);
    assert_non_null(strstr(report.text, "after n2 is connected again"));
    assert_int_equal(fl_node_upgrade(nodes.hosts[leader].node, true, &report), FL_OK);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, leader).level, 2);
    start(&nodes, 2, 1);
    nodes_run(&nodes, 5 * NODES_SECOND);
    struct fl_node_status status = nodes_status(&nodes, 2);
    assert_true(status.damaged);
    assert_non_null(strstr(status.damage, "this version is too old"));
    assert_int_equal(status.level, 1);
    assert_true(events(&nodes, leader, FL_NODE_REFUSED) > 0);
    replace(&nodes, 2, 2);
    assert_int_equal(level_of(&nodes), 2);
    nodes_end(&nodes);
}

TEST(test_where_people_decide_nothing_begins_by_itself)
{
    struct nodes nodes;
    struct fl_error_report report;
    uint32_t leader = begin(&nodes, 6, (uint32_t[]){2, 1, 2});
    for (uint32_t n = 0; n < 3; n++)
        nodes.hosts[n].node->options.upgrade = FL_UPGRADE_MANUAL;
    assert_int_equal(fl_node_upgrade(nodes.hosts[leader].node, true, &report), FL_EREFUSED);
    assert_non_null(strstr(report.text, "n1 runs an older version"));
    nodes.options.upgrade = FL_UPGRADE_MANUAL;
    replace(&nodes, 1, 2);
    nodes_run(&nodes, 3 * AFTER);
    assert_int_equal(level_of(&nodes), 1);
    leader = nodes_await_leader(&nodes);
    assert_int_equal(fl_node_upgrade(nodes.hosts[(leader + 1) % 3].node, true, &report), FL_ENOTLEADER);
    assert_int_equal(fl_node_upgrade(nodes.hosts[leader].node, true, &report), FL_OK);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(level_of(&nodes), 2);
    nodes_end(&nodes);
}

/* ---------------------------------------------------------------------------------------------- by chance */

/* A node ends somehow, and comes back as one of the two versions. The older one does not start with what the
 * newer one has begun, so then it is the newer one after all. */
static void exchange(struct nodes *nodes, uint32_t n)
{
    uint64_t choice = nodes_random(nodes, 4);
    if (choice == 0)
        nodes_crash(nodes, n, FL__SURVIVES_SOME, nodes_random(nodes, 1000));
    else if (choice == 1)
        nodes_kill(nodes, n);
    else
        nodes_close(nodes, n);
    nodes_run(nodes, nodes_random(nodes, 2 * NODES_SECOND));
    start(nodes, n, 1 + (uint32_t)nodes_random(nodes, 3) / 2 + (uint32_t)nodes_random(nodes, 2));
    struct fl_node *node = nodes->hosts[n].node;
    if (fl__level_known(node) > 2 || node->roster.level == 2)
        fl__level_limit(node, 2);
}

static void check_levels(const struct nodes *nodes, fl_index began[3])
{
    for (uint32_t n = 0; n < nodes->count; n++) {
        const struct fl_node *node = nodes->hosts[n].node;
        fl_index commit = nodes_status(nodes, n).commit, *known = &began[2];
        if (node->roster.level < 2 || node->roster.began[2] > commit)
            assert_true(*known == 0 || *known > commit); /* Once begun, it is so for ever. */
        else if (*known == 0)
            *known = node->roster.began[2];
        else
            assert_int_equal(node->roster.began[2], *known);
    }
}

static void live(uint64_t seed, uint32_t *begun)
{
    struct nodes nodes;
    struct fl_error_report report;
    fl_index began[3] = {0};
    nodes_init(&nodes, 3, seed);
    nodes.options.upgrade_after_us = 3 * NODES_SECOND;
    for (uint32_t n = 0; n < 3; n++)
        start(&nodes, n, 1);
    nodes_await_leader(&nodes);
    for (uint32_t step = 0; step < 25; step++) {
        uint32_t n = (uint32_t)nodes_random(&nodes, 3);
        if (nodes_random(&nodes, 3) == 0)
            exchange(&nodes, n);
        else if (fl_node_upgrade(nodes.hosts[n].node, nodes_random(&nodes, 2), &report) == FL_OK)
            nodes_run(&nodes, nodes_random(&nodes, NODES_SECOND / 5));
        nodes_propose(&nodes, (uint32_t)nodes_random(&nodes, 3));
        nodes_run(&nodes, nodes_random(&nodes, 2 * NODES_SECOND));
        check_levels(&nodes, began);
    }
    for (uint32_t n = 0; n < 3; n++) {
        nodes_close(&nodes, n);
        start(&nodes, n, 2);
    }
    nodes_run(&nodes, 10 * NODES_SECOND);
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    check_levels(&nodes, began);
    assert_int_equal(level_of(&nodes), 2);
    *begun += began[2] > 0;
    nodes_end(&nodes);
}

TEST(test_whatever_happens_a_level_begins_once_and_at_one_entry)
{
    uint32_t begun = 0, lives = (uint32_t)seeds_count(40, 600);
    for (uint64_t seed = 1; seed <= lives; seed++)
        live(seed, &begun);
    assert_int_equal(begun, lives);
}

/* --------------------------------------------------------------------------------------------- the format */

TEST(test_a_configuration_of_a_later_version_says_that_it_is_one)
{
    const uint8_t later[] = {9, 99, 1, 2, 3};
    struct nodes nodes;
    struct fl_error_report report;
    nodes_init(&nodes, 1, 7);
    nodes_open_all(&nodes);
    (void)nodes_await_leader(&nodes);
    struct fl_node *node = nodes.hosts[0].node;
    assert_int_equal(fl__level_check(node, &report), FL_OK);
    struct fl__roster before = node->roster;
    fl__level_limit(node, 1);
    node->roster.level = 2;
    assert_int_equal(fl__level_check(node, &report), FL_EVERSION);
    assert_non_null(strstr(report.text, "must support snapshots"));
    fl__level_limit(node, 2);
    assert_int_equal(fl__roster_decode(later, sizeof later, 5, &node->roster), FL_EVERSION);
    assert_int_equal(fl__level_check(node, &report), FL_EVERSION);
    assert_non_null(strstr(report.text, "it uses level 99, and this version knows 2"));
    node->roster = before;
    nodes_release(&nodes);
}

TEST(test_levels_that_contradict_each_other_are_refused)
{
    struct fl__roster roster = {.index = 9, .level = 2, .began = {[2] = 9}, .count = 1}, again;
    roster.members[0] = (struct fl_node_member){.id = 1, .name = "n1", .address = "127.0.0.1:1"};
    roster.kinds[0] = FL_VOTER;
    for (fl_index began = 0; began < 12; began++) {
        struct fl__buffer data = {0};
        roster.began[2] = began;
        assert_int_equal(fl__roster_encode(&roster, &data), FL_OK);
        int result = fl__roster_decode(data.data, data.size, 9, &again);
        assert_int_equal(result, began >= 1 && began <= 9 ? FL_OK : FL_EMESSAGE);
        if (result == FL_OK)
            assert_int_equal(again.began[2], began);
        data.data[1] = 1; /* Format 2, and the first level. */
        assert_int_equal(fl__roster_decode(data.data, data.size, 9, &again), FL_EMESSAGE);
        fl__buffer_release(&data);
    }
}

/* 0 stands for no member: who replaces nobody would replace it. */
TEST(test_no_member_has_the_id_0)
{
    static struct fl__roster roster = {.index = 9, .count = 2, .level = FL__LEVEL_FIRST}, again;
    for (uint32_t k = 0; k < 2; k++) {
        struct fl__buffer data = {0};
        roster.members[k] = (struct fl_node_member){.id = 1 - k, .name = "n1"};
        roster.members[k].name[1] = (char)('1' + k);
        roster.kinds[k] = FL_VOTER;
        roster.count = k + 1;
        assert_int_equal(fl__roster_encode(&roster, &data), FL_OK);
        assert_int_equal(fl__roster_decode(data.data, data.size, 9, &again), k == 0 ? FL_OK : FL_EMESSAGE);
        fl__buffer_release(&data);
    }
}

/* A member and its successor have one name, and nobody else has. */
TEST(test_what_is_to_become_of_members_stands_beside_their_names)
{
    static struct fl__roster roster, again;
    roster = (struct fl__roster){.index = 9, .count = 3};
    for (uint32_t k = 0; k < 3; k++) {
        roster.members[k] = (struct fl_node_member){.id = 10 + k, .name = "n1", .address = "127.0.0.1:1"};
        roster.kinds[k] = FL_VOTER;
    }
    roster.members[1].name[1] = '2';
    roster.kinds[1] = FL_LEAVING;
    roster.kinds[2] = FL_LEARNER;
    roster.wants_vote[2] = true;
    roster.replaces[2] = 10;
    fl__roster_raise(&roster, FL__LEVEL_MEMBERS, 9);
    for (uint32_t round = 0; round < 2; round++) {
        struct fl__buffer data = {0};
        assert_int_equal(fl__roster_encode(&roster, &data), FL_OK);
        assert_int_equal(data.data[0], 3);
        int result = fl__roster_decode(data.data, data.size, 9, &again);
        assert_int_equal(result, round == 0 ? FL_OK : FL_EMESSAGE);
        for (size_t size = 0; size < data.size; size++)
            assert_int_not_equal(fl__roster_decode(data.data, size, 9, &again), FL_OK);
        fl__buffer_release(&data);
        if (round > 0)
            continue;
        assert_int_equal(fl__roster_decode(NULL, 0, 9, &again), FL_EMESSAGE);
        roster.replaces[2] = 11; /* Another one's name is taken. */
    }
    roster.replaces[2] = 10;
    struct fl__buffer data = {0};
    assert_int_equal(fl__roster_encode(&roster, &data), FL_OK);
    assert_int_equal(fl__roster_decode(data.data, data.size, 9, &again), FL_OK);
    assert_true(again.wants_vote[2] && again.replaces[2] == 10 && again.kinds[1] == FL_LEAVING);
    assert_int_equal(again.lineage, roster.lineage);
    assert_int_equal(fl__roster_named(&again, "n1")->id, 12);
    fl__roster_drop(&again, 0);
    assert_int_equal(again.replaces[1], 0);
    fl__buffer_release(&data);
}

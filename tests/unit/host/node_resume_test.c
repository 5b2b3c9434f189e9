/* node_resume_test.c - machines whose states outlive the process: fl_node_resume().
 *
 * The hosts' lists stay when their nodes end. What is on the disk of a node's log may be less, and what the
 * list holds too: an older copy of it.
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
    nodes->keeps_state = true;
    nodes_open_all(nodes);
    nodes_await_leader(nodes);
}

static void write_some(struct nodes *nodes, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++)
        (void)nodes_propose(nodes, k % nodes->count);
    nodes_must_settle(nodes, 20 * NODES_SECOND);
}

static void close_all(struct nodes *nodes)
{
    for (uint32_t n = 0; n < nodes->count; n++)
        nodes_close(nodes, n);
}

/* As if the host's list had been copied then, and put back now. */
static void put_back(struct nodes_host *host, const struct nodes_place *place)
{
    host->place = *place;
    host->count = place->count;
}

/* The harness checks that what is applied goes on behind the state's last entry. */
TEST(test_apply_goes_on_where_the_state_ends)
{
    struct nodes nodes;
    begin(&nodes, 3, 1);
    write_some(&nodes, 30);
    close_all(&nodes);
    nodes_open_all(&nodes);
    for (uint32_t n = 0; n < 3; n++) {
        assert_int_equal(nodes.hosts[n].resumed, FL_OK);
        assert_int_equal(nodes_status(&nodes, n).applied, nodes.hosts[n].place.index);
        assert_int_equal(nodes_status(&nodes, n).time_us, nodes.hosts[n].place.time_us);
    }
    write_some(&nodes, 30);
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(nodes.hosts[n].count, 60);
    nodes_end(&nodes);
}

TEST(test_an_older_state_is_brought_up_to_date_from_the_log)
{
    struct nodes nodes;
    begin(&nodes, 3, 2);
    write_some(&nodes, 10);
    const struct nodes_place old = nodes.hosts[1].place;
    write_some(&nodes, 500);
    nodes_close(&nodes, 1);
    put_back(&nodes.hosts[1], &old);
    nodes_open_all(&nodes);
    const struct nodes_ask *read = nodes_read(&nodes, 1); /* Looks whether all is there. */
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    assert_int_equal(read->outcome, FL_OK);
    assert_int_equal(nodes.hosts[1].count, 510);
    nodes_end(&nodes);
}

/* What a follower applied need not be on its own disk. */
TEST(test_a_state_ahead_of_its_log_waits_for_the_log)
{
    struct nodes nodes;
    begin(&nodes, 3, 3);
    uint32_t leader = nodes_await_leader(&nodes), late = (leader + 1) % 3;
    write_some(&nodes, 10);
    nodes_close(&nodes, late);
    struct fl__disk *old = fl__disk_after_power_loss(nodes.hosts[late].disk, FL__SURVIVES_ALL, 0);
    nodes_open_all(&nodes);
    write_some(&nodes, 10);
    nodes_close(&nodes, late);
    fl__disk_destroy(nodes.hosts[late].disk);
    nodes.hosts[late].disk = old;
    for (uint32_t n = 0; n < 3; n++)
        nodes_link(&nodes, n, late, false);
    nodes_open_all(&nodes);
    assert_int_equal(nodes.hosts[late].resumed, FL_OK);
    const struct nodes_ask *read = nodes_read(&nodes, late);
    nodes_run(&nodes, NODES_SECOND);
    struct fl_node_status status = nodes_status(&nodes, late);
    assert_true(status.applied > status.last && !status.ready && !status.damaged);
    assert_int_equal(read->answers, 0);
    for (uint32_t n = 0; n < 3; n++)
        nodes_link(&nodes, n, late, true);
    write_some(&nodes, 10);
    assert_int_equal(read->outcome, FL_OK);
    assert_int_equal(nodes.hosts[late].count, 30);
    nodes_end(&nodes);
}

/* A leader wrote alone. Others replaced that, it applied theirs, and its disk had them not yet when power
 * failed. */
TEST(test_entries_that_were_never_committed_contradict_no_state)
{
    struct nodes nodes;
    begin(&nodes, 3, 8);
    uint32_t alone = nodes_await_leader(&nodes);
    nodes_close(&nodes, (alone + 1) % 3);
    nodes_close(&nodes, (alone + 2) % 3);
    for (uint32_t k = 0; k < 20; k++)
        (void)nodes_propose(&nodes, alone);
    nodes_run(&nodes, NODES_SECOND / 10);
    nodes_close(&nodes, alone);
    assert_int_equal(nodes_open(&nodes, (alone + 1) % 3), FL_OK);
    assert_int_equal(nodes_open(&nodes, (alone + 2) % 3), FL_OK);
    uint32_t leader = nodes_await_leader(&nodes);
    for (uint32_t k = 0; k < 5; k++)
        (void)nodes_propose(&nodes, leader);
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(nodes_open(&nodes, alone), FL_OK);
    nodes_slow_disks(&nodes, NODES_SECOND / 2);
    while (nodes.hosts[alone].count == 0)
        nodes_run(&nodes, 100);
    nodes_crash(&nodes, alone, FL__SURVIVES_NONE, 0);
    nodes_slow_disks(&nodes, 2000);
    nodes_open_all(&nodes);
    assert_int_equal(nodes.hosts[alone].resumed, FL_OK);
    write_some(&nodes, 5);
    assert_int_equal(nodes.hosts[alone].count, 10);
    nodes_end(&nodes);
}

TEST(test_a_state_with_another_term_is_refused_and_nothing_has_changed)
{
    struct nodes nodes;
    begin(&nodes, 3, 4);
    write_some(&nodes, 10);
    uint32_t n = (nodes_await_leader(&nodes) + 1) % 3;
    const struct nodes_place place = nodes.hosts[n].place;
    write_some(&nodes, 1); /* Only a later write records in the log that the entry is committed. */
    close_all(&nodes);
    put_back(&nodes.hosts[n], &place);
    nodes.hosts[n].place.term++;
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    assert_int_equal(nodes.hosts[n].resumed, FL_EDAMAGED);
    assert_int_equal(nodes.hosts[n].count, 0); /* Given up: all is applied again. */
    nodes_open_all(&nodes);
    write_some(&nodes, 9);
    assert_int_equal(nodes.hosts[n].count, 20);
    nodes_end(&nodes);
}

/* A follower learns it from what the cluster commits, a leader at once. Neither lets anybody see such a
 * state. */
TEST(test_a_state_that_the_cluster_contradicts_later_takes_its_node_out)
{
    struct nodes nodes;
    for (uint32_t count = 1; count <= 3; count += 2) {
        begin(&nodes, count, 5 + count);
        uint32_t wrong = count == 1 ? 0 : (nodes_await_leader(&nodes) + 1) % count;
        write_some(&nodes, 5);
        nodes_close(&nodes, wrong);
        nodes.hosts[wrong].place.index += 20;
        nodes.hosts[wrong].place.term += 5;
        nodes_open_all(&nodes);
        assert_int_equal(nodes.hosts[wrong].resumed, FL_OK);
        const struct nodes_ask *read = nodes_read(&nodes, wrong), *write = nodes_propose(&nodes, wrong);
        nodes_run(&nodes, 2 * NODES_SECOND);
        for (uint32_t k = 0; k < 30 && count > 1; k++)
            (void)nodes_propose(&nodes, (wrong + 1) % count);
        nodes_run(&nodes, 5 * NODES_SECOND);
        assert_int_equal(read->outcome, FL_EUNAVAILABLE);
        assert_int_equal(write->outcome, FL_EUNAVAILABLE); /* Definite: the log never had it. */
        assert_true(nodes_status(&nodes, wrong).damaged);
        assert_non_null(strstr(nodes_status(&nodes, wrong).damage, "its state holds entry"));
        nodes_end(&nodes);
    }
}

TEST(test_numbers_that_make_no_sense_and_calls_that_come_late_are_refused)
{
    struct nodes nodes;
    nodes_init(&nodes, 1, 6);
    nodes_open_all(&nodes);
    struct fl_node *node = nodes.hosts[0].node;
    assert_int_equal(fl_node_resume(node, 0, 0, 0), FL_OK);
    assert_int_equal(fl_node_resume(node, 1, 0, 1), FL_EINVAL);
    assert_int_equal(fl_node_resume(node, 1, 1, 0), FL_EINVAL);
    assert_int_equal(fl_node_resume(node, 0, 1, 1), FL_EINVAL);
    nodes_await_leader(&nodes);
    assert_int_equal(fl_node_resume(node, 1, 1, 1), FL_EINVAL);
    assert_int_equal(fl_node_resume(node, 0, 0, 0), FL_EINVAL);
    nodes_end(&nodes);
}

/* ------------------------------------------------------------------------------------------------- random */

/* A node ends in some way, and its state is as it was, or an older copy. */
static void end_one(struct nodes *nodes, struct nodes_place *copies)
{
    uint32_t n = (uint32_t)nodes_random(nodes, nodes->count);
    switch (nodes_random(nodes, 4)) {
    case 0:
        nodes_close(nodes, n);
        break;
    case 1:
        nodes_kill(nodes, n);
        break;
    default:
        nodes_crash(nodes, n, FL__SURVIVES_SOME, nodes_random(nodes, UINT64_MAX));
    }
    if (nodes_random(nodes, 3) == 0)
        put_back(&nodes->hosts[n], &copies[n]);
}

static void live(uint64_t seed)
{
    struct nodes nodes;
    struct nodes_place copies[NODES_MAX] = {0};
    begin(&nodes, 3, seed);
    for (uint32_t step = 0; step < 40; step++) {
        for (uint64_t k = nodes_random(&nodes, 30); k > 0; k--)
            (void)nodes_propose(&nodes, (uint32_t)nodes_random(&nodes, 3));
        (void)nodes_read(&nodes, (uint32_t)nodes_random(&nodes, 3));
        nodes_run(&nodes, nodes_random(&nodes, NODES_SECOND / 10));
        uint64_t what = nodes_random(&nodes, 4);
        if (what == 0)
            end_one(&nodes, copies);
        else if (what == 1)
            nodes_open_all(&nodes);
        else if (what == 2)
            for (uint32_t n = 0; n < 3; n++)
                copies[n] = nodes.hosts[n].place;
        for (uint32_t n = 0; n < 3; n++)
            assert_int_equal(nodes.hosts[n].resumed, FL_OK);
    }
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 20 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n++)
        assert_int_equal(nodes.hosts[n].count, nodes.hosts[0].count);
    nodes_end(&nodes);
}

TEST(test_random_lives_with_states_that_outlive_them)
{
    const char *only = getenv("FL_TEST_SEED");
    uint64_t count = only ? 1 : seeds_count(60, 1000);
    for (uint64_t k = 1; k <= count; k++)
        live(only ? strtoull(only, NULL, 10) : k);
}

/* node_snapshot_repeat_test.c - a node that misses a marker while it saves asks for another one. */
#include <string.h>

#include "host/node/host.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdint.h>

#define STEP_US 10000
#define SAVE_STEPS 100 /* A slow node needs so long for each snapshot. */

struct cluster {
    struct nodes nodes;
    uint32_t leader, first, second;
    uint32_t slow;     /* The slow nodes, as bits. */
    uint32_t steps[3]; /* For which each node has been saving. */
};

static void run(struct cluster *cluster, uint32_t steps)
{
    for (uint32_t k = 0; k < steps; k++) {
        for (uint32_t n = 0; n < 3; n++) {
            struct nodes_host *host = &cluster->nodes.hosts[n];
            cluster->steps[n] = host->has_picture ? cluster->steps[n] + 1 : 0;
            host->is_slow_to_save = (cluster->slow >> n & 1) && cluster->steps[n] < SAVE_STEPS;
        }
        if (k % 10 == 0)
            nodes_propose(&cluster->nodes, cluster->leader);
        nodes_run(&cluster->nodes, STEP_US);
    }
}

static void begin(struct cluster *cluster)
{
    *cluster = (struct cluster){.slow = 0};
    nodes_init(&cluster->nodes, 3, 1);
    cluster->nodes.saves = true;
    nodes_open_all(&cluster->nodes);
    cluster->leader = nodes_await_leader(&cluster->nodes);
    cluster->first = (cluster->leader + 1) % 3;
    cluster->second = (cluster->leader + 2) % 3;
    cluster->slow = 1u << cluster->first;
    run(cluster, 10);
}

static void mark_and_run(struct cluster *cluster, uint32_t steps)
{
    assert_int_equal(fl_node_snapshot(cluster->nodes.hosts[cluster->leader].node), FL_OK);
    run(cluster, steps);
}

/* The leader has saved so often, and all nodes have compared its newest snapshot with each other. */
static void end(struct cluster *cluster, uint32_t markers)
{
    struct nodes *nodes = &cluster->nodes;
    const struct fl_node_status leader = nodes_status(nodes, cluster->leader);
    assert_int_equal(nodes_told(nodes, cluster->leader, FL_NODE_SNAPSHOT), markers);
    for (uint32_t n = 0; n < 3; n++) {
        const struct fl_node_status status = nodes_status(nodes, n);
        assert_int_equal(status.snapshot, leader.snapshot);
        for (uint32_t k = 0; k < status.peer_count; k++)
            if (status.peers[k].up && !status.peers[k].self)
                assert_int_equal(status.peers[k].compared, leader.snapshot);
    }
    nodes_must_settle(nodes, 10 * NODES_SECOND);
    nodes_end(nodes);
}

TEST(test_a_slow_node_that_has_missed_no_marker_asks_for_none)
{
    struct cluster cluster;
    begin(&cluster);
    mark_and_run(&cluster, 10 * SAVE_STEPS);
    end(&cluster, 1);
}

TEST(test_a_request_outlasts_an_earlier_marker_and_its_long_save)
{
    struct cluster cluster;
    begin(&cluster);
    struct nodes_host *leader = &cluster.nodes.hosts[cluster.leader];
    cluster.slow = 0;
    leader->is_slow_to_save = true;
    assert_int_equal(fl_node_snapshot(leader->node), FL_OK);
    assert_int_equal(fl_node_ask_snapshot(leader->node), FL_OK);
    nodes_run(&cluster.nodes, 30 * NODES_SECOND);
    run(&cluster, 10 * SAVE_STEPS);
    end(&cluster, 2);
}

TEST(test_one_more_marker_makes_up_for_all_that_were_missed)
{
    struct cluster cluster;
    begin(&cluster);
    for (int k = 0; k < 3; k++)
        mark_and_run(&cluster, SAVE_STEPS / 4);
    run(&cluster, 10 * SAVE_STEPS);
    end(&cluster, 4);
}

/* A replica saves no state until the cluster has admitted its build, which may take minutes. */
TEST(test_a_node_that_may_not_save_asks_for_a_marker_only_once_it_may)
{
    struct cluster cluster;
    begin(&cluster);
    cluster.slow = 0;
    struct fl_node *unadmitted = cluster.nodes.hosts[cluster.leader].node;
    const struct fl_node *other = cluster.nodes.hosts[cluster.first].node;
    unadmitted->release.mode = FL__RELEASE_UNADMITTED;
    mark_and_run(&cluster, SAVE_STEPS);
    assert_int_equal(unadmitted->snapshots.taken, 0);
    assert_int_equal(other->snapshots.taken, 1);

    unadmitted->release.mode = FL__RELEASE_RUNS;
    run(&cluster, SAVE_STEPS);
    assert_int_equal(unadmitted->snapshots.taken, 1);
    assert_int_equal(other->snapshots.taken, 2);
    nodes_end(&cluster.nodes);
}

/* The second node begins half a snapshot later. So one of the two would be saving whenever the other asks. */
TEST(test_two_slow_nodes_do_not_ask_in_turns_even_without_a_connection)
{
    for (int is_cut = 0; is_cut < 2; is_cut++) {
        struct cluster cluster;
        begin(&cluster);
        nodes_link(&cluster.nodes, cluster.first, cluster.second, !is_cut);
        nodes_link(&cluster.nodes, cluster.second, cluster.first, !is_cut);
        run(&cluster, 5 * SAVE_STEPS);
        mark_and_run(&cluster, SAVE_STEPS / 2);
        cluster.slow |= 1u << cluster.second;
        mark_and_run(&cluster, 10 * SAVE_STEPS);
        end(&cluster, 3);
    }
}

static void count_snapshot(void *context, const char *path)
{
    *(uint32_t *)context += strstr(path, "/snapshot-") != NULL;
}

/* Saving a snapshot takes two syncs, and recording it in the log takes more. */
TEST(test_snapshot_files_do_not_pile_up_on_a_slow_disk)
{
    struct cluster cluster;
    begin(&cluster);
    struct nodes_host *slow = &cluster.nodes.hosts[cluster.first];
    slow->is_slow_to_save = false;
    fl__memory_slow_syncs(slow->io, NODES_SECOND);
    for (int k = 0; k < 100; k++) {
        uint32_t count = 0;
        assert_int_equal(fl_node_snapshot(cluster.nodes.hosts[cluster.leader].node), FL_OK);
        nodes_run(&cluster.nodes, NODES_SECOND / 2);
        fl__disk_each(slow->disk, count_snapshot, &count);
        assert_in_range(count, 0, 4);
    }
    fl__memory_slow_syncs(slow->io, 0);
    nodes_end(&cluster.nodes);
}

/* node_on_disk_origin_test.c - how a cluster with on-disk states begins: from an existing state, by a
 * recovery, or from a cluster with snapshots in files. */
#include <stdio.h>
#include <string.h>

#include "log/log.h"
#include "support/nodes_on_disk.h"
#include "support/test.h"

static const struct fl_node_member members[] = {{.name = "n0", .address = "127.0.0.1:7000"}};
static const struct fl_node_join joins = {.contacts = members, .contact_count = 1};

static void ignore(void *context, const struct fl_change_outcome *outcome)
{
    (void)context, (void)outcome;
}

/* It must get the state from node 0. */
static void add_member(struct disk_nodes *cluster)
{
    struct nodes *nodes = &cluster->nodes;
    const uint32_t n = nodes_add(nodes);
    char name[8], address[32];
    snprintf(name, sizeof name, "n%u", n);
    snprintf(address, sizeof address, "127.0.0.1:%u", 7000 + n);
    nodes->hosts[n].join = &joins;
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    const struct fl_node_change change = {.what = FL_CHANGE_ADD, .name = name, .address = address};
    assert_int_equal(fl_node_change(nodes->hosts[nodes_await_leader(nodes)].node, &change, ignore, NULL),
                     FL_OK);
    nodes_run(nodes, 10 * NODES_SECOND);
    disk_write(cluster, 1);
    assert_int_equal(cluster->hosts[n].installs, 1);
    assert_int_equal(nodes->hosts[n].count, nodes->told_count);
}

/* ------------------------------------------------------------------------------------- an existing state */

static int store(void *context, const struct fl_position *position)
{
    struct disk_nodes *cluster = context;
    cluster->hosts[0].position = *position;
    cluster->nodes.hosts[0].place.index = fl_position_index(position);
    return FL_OK;
}

/* On node 0's disk, and with its state. The power fails during that call on files, if there are so many. */
static int bootstrap(struct disk_nodes *cluster, uint64_t crash_at)
{
    struct nodes *nodes = &cluster->nodes;
    const struct fl_beginning beginning = {
        .directory = "data", .name = "n0", .members = members, .member_count = 1, .context = cluster};
    struct fl_io *io = fl__memory_create(nodes->world, nodes->hosts[0].disk);
    fl__memory_crash_at(io, crash_at);
    const int result = fl_on_disk_bootstrap(io, &beginning, nodes->cluster_id, &cluster->hosts[0].position,
                                            store, &nodes->hosts[0].report);
    fl__memory_destroy(io);
    nodes_crash(nodes, 0, FL__SURVIVES_SOME, crash_at);
    return result;
}

/* Leaves node 0 with an empty disk, and with the state of a cluster that is gone. */
static void begin_with_state(struct disk_nodes *cluster, uint64_t seed)
{
    disk_init(cluster, 1, seed);
    nodes_open_all(&cluster->nodes);
    disk_write(cluster, 10);
    nodes_close(&cluster->nodes, 0);
    nodes_wipe(&cluster->nodes, 0);
    cluster->nodes.cluster_id[0]++;
}

TEST(test_a_state_without_a_position_founds_a_cluster)
{
    struct disk_nodes cluster;
    begin_with_state(&cluster, 1);
    cluster.hosts[0].position = (struct fl_position){0};
    cluster.nodes.hosts[0].place.time_us = 0;
    assert_int_equal(bootstrap(&cluster, 0), FL_OK);
    const struct fl_position first = cluster.hosts[0].position;
    assert_int_equal(bootstrap(&cluster, 0), FL_EEXIST);
    assert_memory_equal(&cluster.hosts[0].position, &first, sizeof first);
    nodes_open_all(&cluster.nodes);
    add_member(&cluster);
    disk_end(&cluster);
}

/* The harness checks that indexes, terms and times go on. */
TEST(test_a_backup_founds_a_cluster_despite_a_power_failure_at_any_moment)
{
    int result = FL_EIO;
    for (uint64_t call = 1; result != FL_OK; call++) {
        struct disk_nodes cluster;
        begin_with_state(&cluster, 2);
        const struct disk_mark old = disk_mark_of(&cluster, 0);
        result = bootstrap(&cluster, call);
        const int again = result == FL_OK ? FL_OK : bootstrap(&cluster, 0);
        assert_true(again == FL_OK || again == FL_EEXIST);
        assert_int_equal(fl_position_index(&cluster.hosts[0].position), old.place.index);
        nodes_open_all(&cluster.nodes);
        assert_int_equal(cluster.nodes.hosts[0].resumed, FL_OK);
        disk_write(&cluster, 1);
        assert_true(result != FL_OK || nodes_status(&cluster.nodes, 0).restored_us > 0);
        struct fl_ancestry ancestry;
        fl_node_ancestry(cluster.nodes.hosts[0].node, &ancestry);
        for (uint32_t k = 0; k < ancestry.count; k++)
            assert_memory_not_equal(ancestry.cluster_ids[k], cluster.nodes.cluster_id, 16);
        disk_end(&cluster);
    }
}

TEST(test_the_state_of_a_twin_that_was_founded_with_a_state_is_not_used)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    struct disk_mark of_twin = {0};
    disk_init(&cluster, 1, 5);
    for (uint32_t k = 0; k < 2; k++) {
        of_twin = disk_mark_of(&cluster, 0);
        nodes_wipe(nodes, 0);
        disk_put_back(&cluster, 0, NULL);
        nodes->told_count = 0;
        assert_int_equal(bootstrap(&cluster, 0), FL_OK);
        nodes_open_all(nodes);
        disk_write(&cluster, 5 + 4 * k);
        nodes_close(nodes, 0);
    }
    disk_put_back(&cluster, 0, &of_twin);
    nodes_open_all(nodes);
    assert_int_equal(nodes->hosts[0].resumed, FL_ECLUSTER);
    nodes_release(nodes);
}

TEST(test_the_first_node_does_not_replay_its_log_into_an_empty_state)
{
    struct disk_nodes cluster;
    begin_with_state(&cluster, 3);
    assert_int_equal(bootstrap(&cluster, 0), FL_OK);
    const struct disk_mark mark = disk_mark_of(&cluster, 0);
    disk_put_back(&cluster, 0, NULL);
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, 5 * NODES_SECOND);
    assert_non_null(strstr(nodes_status(&cluster.nodes, 0).damage, "put back a copy of the state"));
    nodes_close(&cluster.nodes, 0);
    disk_put_back(&cluster, 0, &mark);
    nodes_open_all(&cluster.nodes);
    disk_write(&cluster, 1);
    disk_end(&cluster);
}

/* ------------------------------------------------------------------------------------ backup and recovery */

static bool agree(void *context, const struct fl_remains *remains)
{
    (void)context, (void)remains;
    return true;
}

TEST(test_a_recovered_node_keeps_its_state_but_not_one_from_after_the_fork)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    struct fl_error_report report;
    disk_init(&cluster, 1, 4);
    nodes_open_all(nodes);
    disk_write_past(&cluster);
    nodes_close(nodes, 0);
    struct fl__disk *image = fl__disk_after_power_loss(nodes->hosts[0].disk, FL__SURVIVES_ALL, 0);
    const struct disk_mark at_fork = disk_mark_of(&cluster, 0);
    nodes_open_all(nodes); /* The old cluster goes on, in the term that the recovery takes too. */
    nodes_await_leader(nodes);
    nodes_close(nodes, 0);
    fl__disk_destroy(nodes->hosts[0].disk);
    nodes->hosts[0].disk = image;
    struct fl_io *io = fl__memory_create(nodes->world, image);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, nodes->cluster_id, &report), FL_OK);
    fl__memory_destroy(io);
    nodes_open_all(nodes);
    assert_int_equal(nodes->hosts[0].resumed, FL_ECLUSTER);
    assert_non_null(strstr(cluster.hosts[0].report.text, "left behind"));
    nodes_close(nodes, 0);
    disk_put_back(&cluster, 0, &at_fork);
    nodes_open_all(nodes);
    assert_int_equal(nodes->hosts[0].resumed, FL_OK);
    add_member(&cluster);
    disk_end(&cluster);
}

TEST(test_a_head_is_no_backup)
{
    struct disk_nodes cluster;
    struct fl_error_report report;
    struct fl_backup backup;
    char path[FL__PATH_MAX];
    disk_init(&cluster, 1, 5);
    nodes_open_all(&cluster.nodes);
    disk_write_past(&cluster);
    const fl_index index = nodes_status(&cluster.nodes, 0).snapshot;
    assert_int_equal(fl_node_inspect(cluster.nodes.hosts[0].node, index, 0, 1, NULL, NULL, NULL), FL_EINVAL);
    fl__snapshot_path("data", index, false, path, sizeof path);
    assert_int_equal(fl_backup_read(cluster.nodes.hosts[0].io, path, &backup, NULL, NULL, &report),
                     FL_EINVAL);
    assert_non_null(strstr(report.text, "back up the state itself"));
    disk_end(&cluster);
}

/* ------------------------------------------------------------------------------------- the kinds of nodes */

TEST(test_a_cluster_changes_over_when_all_members_restart)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    disk_init(&cluster, 3, 6);
    nodes->saves = true;
    nodes_open_all(nodes);
    for (int k = 0; k < 2; k++) {
        disk_write(&cluster, 100);
        nodes_snapshot(nodes);
    }
    nodes->saves = false;
    nodes_close(nodes, 2);
    nodes_open_all(nodes);
    nodes_run(nodes, 3 * NODES_SECOND);
    assert_non_null(strstr(nodes_status(nodes, 2).damage, "only one of the two state machines"));
    assert_int_equal(nodes_status(nodes, 0).peers[2].is_refused, FL_REFUSAL_SNAPSHOTS);
    disk_write(&cluster, 5);
    nodes_close(nodes, 0);
    nodes_close(nodes, 1);
    nodes_open_all(nodes);
    add_member(&cluster);
    disk_write_past(&cluster);
    assert_int_equal(nodes_status(nodes, 0).snapshots_size, 0);
    disk_end(&cluster);
}

TEST(test_a_program_with_snapshots_in_files_does_not_load_a_head)
{
    struct disk_nodes cluster;
    disk_init(&cluster, 1, 7);
    nodes_open_all(&cluster.nodes);
    disk_write_past(&cluster);
    nodes_close(&cluster.nodes, 0);
    const struct disk_mark mark = disk_mark_of(&cluster, 0);
    disk_put_back(&cluster, 0, NULL);
    cluster.nodes.saves = true;
    nodes_open_all(&cluster.nodes);
    nodes_run(&cluster.nodes, NODES_SECOND);
    assert_non_null(strstr(nodes_status(&cluster.nodes, 0).damage, "kept its state on disk"));
    assert_int_equal(cluster.nodes.hosts[0].loads, 0);
    assert_int_equal(fl_node_on_disk(cluster.nodes.hosts[0].node, &(struct fl_on_disk){0}), FL_EINVAL);
    disk_put_back(&cluster, 0, &mark);
    disk_end(&cluster);
}

/* The list of files can arrive after the log has closed. */
TEST(test_a_node_can_close_while_it_looks_for_old_heads)
{
    for (uint32_t k = 0; k < 100; k++) {
        struct disk_nodes cluster;
        disk_init(&cluster, 1, k);
        assert_int_equal(bootstrap(&cluster, 0), FL_OK);
        nodes_open_all(&cluster.nodes);
        nodes_run(&cluster.nodes, k % 20 * 100);
        nodes_close(&cluster.nodes, 0);
        nodes_open_all(&cluster.nodes);
        disk_write(&cluster, 1);
        disk_end(&cluster);
    }
}

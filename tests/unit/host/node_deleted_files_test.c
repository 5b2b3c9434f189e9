/* node_deleted_files_test.c - a running node loses files, and its state is saved from memory. */
#include <fairlead/backup.h>

#include "host/node/host.h"
#include "log/file_check.h"
#include "support/nodes.h"
#include "support/spoil.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NOTICE_US (10 * NODES_SECOND)

static void write_some(struct nodes *nodes)
{
    for (int k = 0; k < 10; k++) {
        const struct nodes_ask *ask = nodes_propose(nodes, 0);
        nodes_must_settle(nodes, NOTICE_US);
        assert_int_equal(ask->outcome, FL_OK);
    }
}

/* The log has two terms, and several files. */
static void begin(struct nodes *nodes, uint32_t count, uint32_t padding)
{
    nodes_init(nodes, count, 1);
    nodes->saves = true;
    nodes->padding = padding;
    nodes->options.segment_size = 8192;
    nodes->command_size = 1000;
    nodes_open_all(nodes);
    write_some(nodes);
    nodes_close(nodes, 0);
    assert_int_equal(nodes_open(nodes, 0), FL_OK);
    write_some(nodes);
}

static void lose(struct nodes *nodes, const char *name, bool is_replaced)
{
    char path[64];
    snprintf(path, sizeof path, "data/%s", name);
    fl__disk_lose(nodes->hosts[0].disk, path);
    if (is_replaced)
        fl__disk_overwrite(nodes->hosts[0].disk, path, 0, "copy", 4);
}

static void assert_stops(struct nodes *nodes, const char *name)
{
    nodes_run(nodes, NOTICE_US);
    const struct fl_node_status status = nodes_status(nodes, 0);
    assert_int_equal(status.disk_error, FL_ENOENT);
    assert_non_null(strstr(status.damage, name));
    assert_int_equal(nodes_propose(nodes, 0)->outcome, FL_EDAMAGED);
}

TEST(test_each_file_of_log_and_vote_is_missed_and_the_other_members_go_on)
{
    for (uint32_t k = 0, count = 1; k < 2 * count; k++) {
        struct nodes nodes;
        begin(&nodes, 3, 0);
        nodes_run(&nodes, NODES_SECOND);
        count = fl__wal_needed_count(nodes.hosts[0].node->wal);
        assert_true(count >= 5);
        const struct fl__needed_file needed = fl__wal_needed(nodes.hosts[0].node->wal, k / 2);
        lose(&nodes, needed.name, k % 2 && (k / 2 < 2 || k / 2 == count - 1));
        assert_stops(&nodes, needed.name);
        const struct nodes_ask *ask = nodes_propose(&nodes, 1);
        nodes_run(&nodes, NOTICE_US);
        assert_int_equal(ask->outcome, FL_OK);
        nodes_end(&nodes);
    }
}

TEST(test_a_node_without_descriptors_misses_an_open_log_file)
{
    struct nodes nodes;
    begin(&nodes, 1, 0);
    fl__memory_set_shortage(nodes.hosts[0].io, FL_EMFILE);
    nodes_run(&nodes, NOTICE_US);
    assert_int_equal(nodes_status(&nodes, 0).disk_error, FL_OK);
    const struct fl__wal *wal = nodes.hosts[0].node->wal;
    const struct fl__needed_file needed = fl__wal_needed(wal, fl__wal_needed_count(wal) - 1);
    lose(&nodes, needed.name, false);
    assert_stops(&nodes, needed.name);
    nodes_end(&nodes);
}

/* The identity, and then the files of the vote and the log. */
static void path_of_needed(struct nodes *nodes, uint32_t k, char path[64])
{
    snprintf(path, 64, "data/%s",
             k == 0 ? "identity" : fl__wal_needed(nodes->hosts[0].node->wal, k - 1).name);
}

static void assert_reopens(struct nodes *nodes, uint64_t count)
{
    nodes_run(nodes, NOTICE_US);
    assert_int_equal(nodes_status(nodes, 0).disk_error, FL_ESTALE);
    nodes_close(nodes, 0);
    assert_int_equal(nodes_open(nodes, 0), FL_OK);
    write_some(nodes);
    assert_int_equal(nodes->hosts[0].count, count + 10);
}

TEST(test_each_truncated_or_overwritten_file_stops_the_node_until_it_is_intact_again)
{
    for (uint32_t k = 0, count = 1; k < count * SPOIL_COUNT; k++) {
        struct nodes nodes;
        char path[64];
        begin(&nodes, 1, 0);
        nodes_run(&nodes, 2 * NODES_SECOND);
        count = 1 + fl__wal_needed_count(nodes.hosts[0].node->wal);
        path_of_needed(&nodes, k / SPOIL_COUNT, path);
        const struct file_copy copy = spoil_copy(nodes.hosts[0].disk, path);
        const bool is_replaced = k % SPOIL_COUNT == SPOIL_REPLACE_WITH_ZEROS;
        const bool is_written =
            k >= SPOIL_COUNT && fl__wal_needed(nodes.hosts[0].node->wal, k / SPOIL_COUNT - 1).file;
        spoil(nodes.hosts[0].disk, path, k % SPOIL_COUNT);
        assert_stops(&nodes, strchr(path, '/') + 1);
        assert_stops(&nodes, is_replaced && is_written ? FL__WAS_DELETED : FL__WAS_OVERWRITTEN);
        spoil_put_back(nodes.hosts[0].disk, path, copy);
        if (is_replaced && is_written) /* A copy is not the same file. */
            assert_stops(&nodes, FL__WAS_DELETED);
        else
            assert_reopens(&nodes, 20);
        nodes_end(&nodes);
    }
}

/* The writes after the mistake make the end of the file look right again. */
TEST(test_an_older_copy_over_a_log_file_is_noticed_also_while_the_log_goes_on)
{
    for (int goes_on = 0; goes_on <= 1; goes_on++) {
        struct nodes nodes;
        nodes_init(&nodes, 1, 1);
        nodes.options.segment_size = 1 << 17;
        nodes.command_size = 1000;
        nodes_open_all(&nodes);
        write_some(&nodes);
        const char *path = "data/log-0000000000000001";
        const struct file_copy copy = spoil_copy(nodes.hosts[0].disk, path);
        write_some(&nodes);
        nodes_run(&nodes, NOTICE_US);
        spoil_put_back(nodes.hosts[0].disk, path, copy);
        if (goes_on)
            write_some(&nodes);
        assert_stops(&nodes, "log-0000000000000001");
        nodes_end(&nodes);
    }
}

TEST(test_an_older_copy_over_a_vote_file_is_noticed)
{
    struct nodes nodes;
    begin(&nodes, 1, 0);
    const struct file_copy copy = spoil_copy(nodes.hosts[0].disk, "data/vote-2");
    write_some(&nodes);
    nodes_run(&nodes, 2 * NODES_SECOND);
    spoil_put_back(nodes.hosts[0].disk, "data/vote-2", copy);
    assert_stops(&nodes, "vote-2");
    nodes_end(&nodes);
}

TEST(test_a_directory_that_returns_is_intact_only_while_it_stays_and_has_its_snapshot)
{
    struct nodes nodes;
    char path[64];
    begin(&nodes, 1, 0);
    struct fl__disk *disk = nodes.hosts[0].disk;
    nodes_snapshot(&nodes);
    fl__snapshot_path("data", nodes_status(&nodes, 0).snapshot, false, path, sizeof path);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(fl__disk_rename(disk, "data", "away"), FL_OK);
        assert_stops(&nodes, "identity");
        assert_int_equal(fl__disk_rename(disk, "away", "data"), FL_OK);
        nodes_run(&nodes, NOTICE_US);
        assert_int_equal(nodes_status(&nodes, 0).disk_error, FL_ESTALE);
    }
    const struct file_copy copy = spoil_copy(disk, path);
    spoil(disk, path, SPOIL_EMPTY);
    assert_stops(&nodes, "snapshot-");
    spoil_put_back(disk, path, copy);
    assert_reopens(&nodes, 20);
    nodes_end(&nodes);
}

TEST(test_a_header_that_was_damaged_before_the_start_does_not_stop_the_node)
{
    struct nodes nodes;
    begin(&nodes, 1, 0);
    nodes_close(&nodes, 0);
    fl__disk_overwrite(nodes.hosts[0].disk, "data/log-0000000000000001", 56, "damaged!", 8);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    nodes_run(&nodes, 2 * NOTICE_US);
    write_some(&nodes);
    nodes_end(&nodes);
}

TEST(test_a_truncated_or_overwritten_snapshot_is_replaced)
{
    for (enum spoil how = 0; how < SPOIL_COUNT; how++) {
        struct nodes nodes;
        char path[64];
        begin(&nodes, 1, 20000);
        nodes_snapshot(&nodes);
        fl__snapshot_path("data", nodes_status(&nodes, 0).snapshot, false, path, sizeof path);
        spoil(nodes.hosts[0].disk, path, how);
        nodes_run(&nodes, 2 * NOTICE_US);
        assert_int_equal(nodes_told(&nodes, 0, FL_NODE_DAMAGED), 1);
        write_some(&nodes);
        nodes_end(&nodes);
    }
}

TEST(test_a_directory_that_cannot_be_listed_proves_nothing)
{
    static const struct fl__memory_failure failures[] = {
        {.call = FL__CALL_LIST, .count = UINT64_MAX, .error = FL_EMFILE},
        {.call = FL__CALL_LIST, .count = UINT64_MAX, .error = FL_EIO},
        {.call = FL__CALL_LIST, .count = 1, .error = FL_ENOENT},
    };
    struct nodes nodes;
    begin(&nodes, 1, 0);
    for (size_t k = 0; k < sizeof failures / sizeof *failures; k++) {
        fl__memory_fail(nodes.hosts[0].io, &failures[k]);
        nodes_run(&nodes, 2 * NOTICE_US);
        write_some(&nodes);
    }
    lose(&nodes, "identity", false);
    assert_stops(&nodes, "identity");
    nodes_end(&nodes);
}

TEST(test_deleted_snapshots_are_replaced)
{
    struct nodes nodes;
    char names[2][FL__FILE_NAME_MAX];
    begin(&nodes, 1, 0);
    for (int k = 0; k < 2; k++) {
        write_some(&nodes);
        nodes_snapshot(&nodes);
        fl__snapshot_name(nodes_status(&nodes, 0).snapshot, false, names[k], sizeof names[k]);
    }
    lose(&nodes, names[0], false);
    lose(&nodes, names[1], false);
    nodes_run(&nodes, NOTICE_US);
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_DAMAGED), 1);
    nodes_crash(&nodes, 0, FL__SURVIVES_NONE, 0);
    nodes_open_all(&nodes);
    write_some(&nodes);
    assert_int_equal(nodes.hosts[0].count, 50);
    nodes_end(&nodes);
}

TEST(test_an_idle_node_without_a_leader_writes_its_deleted_snapshot_again)
{
    struct nodes nodes;
    char name[FL__FILE_NAME_MAX];
    begin(&nodes, 3, 0);
    write_some(&nodes);
    nodes_snapshot(&nodes);
    nodes_close(&nodes, 1);
    nodes_close(&nodes, 2);
    fl__snapshot_name(nodes_status(&nodes, 0).applied, false, name, sizeof name);
    lose(&nodes, name, false);
    nodes_run(&nodes, NOTICE_US);
    nodes_crash(&nodes, 0, FL__SURVIVES_NONE, 0);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_int_equal(nodes.hosts[0].loads, 1);
    nodes_end(&nodes);
}

static void rescue_and_restore(struct nodes *nodes)
{
    struct nodes_host *host = &nodes->hosts[0];
    const struct fl_node_member member = {.name = "n0", .address = "127.0.0.1:7000"};
    const struct fl_beginning beginning = {
        .directory = "data", .name = "n0", .members = &member, .member_count = 1};
    uint8_t bytes[5000];
    uint64_t cursor = 0, size = 0;
    for (int64_t got; (got = fl_node_rescue(host->node, &cursor, bytes, sizeof bytes)) != 0;
         size += (uint64_t)got) {
        assert_true(got > 0);
        fl__disk_overwrite(host->disk, "backup", size, bytes, (size_t)got);
    }
    nodes_close(nodes, 0);
    struct fl_io *io = fl__memory_create(nodes->world, host->disk);
    assert_int_equal(fl_backup_restore(io, "backup", &beginning, nodes->cluster_id, &host->report), FL_OK);
    fl__memory_destroy(io);
    nodes->founders = 0;
    nodes_open_all(nodes);
}

TEST(test_a_state_of_any_size_is_rescued_without_a_directory_and_during_a_save)
{
    for (uint32_t padding = FL_SNAPSHOT_PIECE - 128; padding < FL_SNAPSHOT_PIECE - 64; padding += 4) {
        struct nodes nodes;
        begin(&nodes, 1, padding);
        nodes.hosts[0].is_slow_to_save = true;
        assert_int_equal(fl_node_snapshot(nodes.hosts[0].node), FL_OK);
        nodes_run(&nodes, NODES_SECOND);
        assert_true(nodes.hosts[0].has_picture);
        assert_int_equal(fl__disk_rename(nodes.hosts[0].disk, "data", "gone"), FL_OK);
        assert_stops(&nodes, "identity");
        nodes.hosts[0].is_slow_to_save = false;
        rescue_and_restore(&nodes);
        write_some(&nodes);
        assert_int_equal(nodes.hosts[0].count, 30);
        nodes_end(&nodes);
    }
}

TEST(test_a_rescue_ends_when_another_begins_or_its_reader_has_gone)
{
    struct nodes nodes;
    uint64_t first = 0, second = 0;
    char byte;
    begin(&nodes, 1, 0);
    struct fl_node *node = nodes.hosts[0].node;
    assert_int_equal(fl_node_rescue(node, &first, &byte, 1), 1);
    assert_int_equal(fl_node_rescue(node, &second, &byte, 1), 1);
    assert_int_equal(fl_node_rescue(node, &first, &byte, 1), FL_ESTALE);
    assert_int_equal(fl_node_snapshot(node), FL_OK);
    write_some(&nodes);
    assert_int_equal(nodes_status(&nodes, 0).snapshot, 0);
    nodes_run(&nodes, 61 * NODES_SECOND);
    assert_int_equal(fl_node_rescue(node, &second, &byte, 1), FL_ESTALE);
    nodes_snapshot(&nodes);
    assert_int_equal(fl_node_rescue(node, &(uint64_t){0}, &byte, 1), 1);
    nodes_close(&nodes, 0);
    assert_false(nodes.hosts[0].has_picture);
    nodes_release(&nodes);
}

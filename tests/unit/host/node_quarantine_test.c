/* node_quarantine_test.c - outvoted states, in memory and on disk; and deferred checksums. */
#include "support/nodes_on_disk.h"
#include "support/test.h"

#include <string.h>

#define FLAW (1u << 20)

enum kind { IN_MEMORY, ON_DISK, KIND_COUNT };

/* Returns the leader. */
static uint32_t begin(struct disk_nodes *cluster, enum kind kind, uint32_t count, uint64_t seed,
                      bool replaces)
{
    if (kind == ON_DISK) {
        disk_init(cluster, count, seed);
    } else {
        memset(cluster, 0, sizeof *cluster);
        nodes_init(&cluster->nodes, count, seed);
    }
    cluster->defers_checksums = true;
    cluster->nodes.options.replace_outvoted_state = replaces;
    nodes_open_all(&cluster->nodes);
    disk_write(cluster, 10);
    return nodes_await_leader(&cluster->nodes);
}

/* Makes the state wrong, in another way on each member; or makes it right again. */
static void flip(struct disk_nodes *cluster, uint32_t n)
{
    if (cluster->nodes.saves)
        cluster->nodes.hosts[n].list[3] ^= FLAW << n;
    else
        cluster->hosts[n].skew ^= FLAW << n;
}

static bool is_wrong(const struct disk_nodes *cluster, uint32_t n)
{
    return cluster->hosts[n].skew != 0 || cluster->nodes.hosts[n].list[3] >= FLAW;
}

static bool is_outvoted(const struct nodes *nodes, uint32_t n)
{
    return nodes_status(nodes, n).outvoted != 0;
}

static void ask_to_compare(struct nodes *nodes)
{
    assert_int_equal(fl_node_ask_snapshot(nodes->hosts[nodes_await_leader(nodes)].node), FL_OK);
}

static void compare(struct nodes *nodes)
{
    ask_to_compare(nodes);
    nodes_run(nodes, 2 * NODES_SECOND);
}

/* Returns as the quarantine begins. */
static void outvote(struct disk_nodes *cluster, uint32_t n)
{
    flip(cluster, n);
    ask_to_compare(&cluster->nodes);
    for (uint32_t k = 0; !is_outvoted(&cluster->nodes, n); k++) {
        assert_true(k < 20000);
        nodes_run(&cluster->nodes, 50);
    }
}

static void restart(struct nodes *nodes, uint32_t n)
{
    nodes_crash(nodes, n, FL__SURVIVES_NONE, 0);
    assert_int_equal(nodes_open(nodes, n), FL_OK);
}

struct search {
    const char *part;
    uint32_t count;
};

static void on_file(void *context, const char *path)
{
    struct search *search = context;
    search->count += strstr(path, search->part) != NULL;
}

static uint32_t count_files(const struct nodes *nodes, uint32_t n, const char *part)
{
    struct search search = {.part = part};
    fl__disk_each(nodes->hosts[n].disk, on_file, &search);
    return search.count;
}

static void assert_all_good(struct disk_nodes *cluster)
{
    for (uint32_t n = 0; n < cluster->nodes.count; n++) {
        assert_false(is_wrong(cluster, n));
        assert_false(is_outvoted(&cluster->nodes, n));
        assert_true(nodes_status(&cluster->nodes, n).ready);
        assert_int_equal(count_files(&cluster->nodes, n, "vote-outvoted"), 0);
    }
}

/* Afterwards a member that was away needs a transfer. */
static void compact_logs(struct disk_nodes *cluster)
{
    cluster->nodes.command_size = 1000;
    for (uint32_t k = 0; k < 3; k++) {
        disk_write(cluster, 70);
        compare(&cluster->nodes);
    }
}

TEST(test_an_outvoted_leader_hands_over_and_still_answers_without_the_option)
{
    for (enum kind kind = 0; kind < KIND_COUNT; kind++) {
        struct disk_nodes cluster;
        struct nodes *nodes = &cluster.nodes;
        const uint32_t wrong = begin(&cluster, kind, 3, 1, false);
        outvote(&cluster, wrong);
        nodes_run(nodes, NODES_SECOND / 2);
        assert_int_not_equal(nodes_await_leader(nodes), wrong);
        const struct nodes_ask *write = nodes_propose(nodes, wrong);
        nodes_must_settle(nodes, NODES_SECOND);
        assert_int_equal(write->outcome, FL_OK);
        assert_false(nodes_status(nodes, wrong).damaged);
        flip(&cluster, wrong);
        compare(nodes);
        assert_all_good(&cluster);
        disk_end(&cluster);
    }
}

/* The outvoted member has the only complete log that runs, so it has to lead. */
TEST(test_an_outvoted_state_is_not_sent_even_after_a_restart)
{
    for (enum kind kind = 0; kind < KIND_COUNT; kind++) {
        struct disk_nodes cluster;
        struct nodes *nodes = &cluster.nodes;
        const uint32_t wrong = begin(&cluster, kind, 3, 2, false), good = (wrong + 1) % 3,
                       away = (wrong + 2) % 3;
        outvote(&cluster, wrong);
        nodes_close(nodes, away);
        nodes_run(nodes, 10 * NODES_SECOND);
        compact_logs(&cluster);
        nodes_close(nodes, good);
        restart(nodes, wrong);
        assert_int_equal(nodes_open(nodes, away), FL_OK);
        nodes_run(nodes, 60 * NODES_SECOND);
        assert_int_equal(nodes_status(nodes, wrong).snapshot_sent, 0);
        assert_int_equal(nodes_open(nodes, good), FL_OK);
        nodes_must_settle(nodes, 60 * NODES_SECOND);
        assert_true(nodes_status(nodes, good).snapshot_sent > 0);
        nodes_run(nodes, 20 * NODES_SECOND);
        assert_int_equal(fl_node_resync(nodes->hosts[wrong].node), FL_OK);
        nodes_run(nodes, 2 * NODES_SECOND);
        assert_all_good(&cluster);
        disk_end(&cluster);
    }
}

static bool note_outvoted(void *context, const struct fl_remains *remains)
{
    *(fl_index *)context = remains->outvoted;
    return false;
}

TEST(test_a_recovery_is_told_that_the_state_is_outvoted)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    const uint32_t wrong = begin(&cluster, 0, 3, 2, false);
    outvote(&cluster, wrong);
    for (uint32_t n = 0; n < 3; n++) {
        fl_index outvoted = 0;
        nodes_close(nodes, n);
        struct fl_io *io = fl__memory_create(nodes->world, nodes->hosts[n].disk);
        assert_int_equal(fl_node_recover(io, "data", note_outvoted, &outvoted, (uint8_t[16]){0}, NULL),
                         FL_ECANCELED);
        assert_int_equal(outvoted != 0, n == wrong);
        fl__memory_destroy(io);
    }
    nodes_open_all(nodes);
    nodes_run(nodes, 5 * NODES_SECOND);
    assert_int_equal(fl_node_resync(nodes->hosts[wrong].node), FL_OK);
    nodes_run(nodes, 5 * NODES_SECOND);
    disk_end(&cluster);
}

TEST(test_no_member_stops_without_an_agreeing_majority_of_all_voters)
{
    static const struct {
        uint32_t count, wrong, down;
    } cases[] = {{2, 1, 0}, {3, 2, 0}, {3, 1, 1}, {4, 1, 1}, {5, 1, 2}};
    for (size_t k = 0; k < KIND_COUNT * sizeof cases / sizeof *cases; k++) {
        struct disk_nodes cluster;
        struct nodes *nodes = &cluster.nodes;
        const uint32_t count = cases[k / KIND_COUNT].count, wrong = cases[k / KIND_COUNT].wrong;
        (void)begin(&cluster, (enum kind)(k % KIND_COUNT), count, 3, true);
        for (uint32_t n = count - cases[k / KIND_COUNT].down; n < count; n++)
            nodes_close(nodes, n);
        for (uint32_t n = 0; n < wrong; n++)
            flip(&cluster, n);
        compare(nodes);
        assert_true(nodes_told(nodes, 0, FL_NODE_DIVERGED) > 0);
        for (uint32_t n = 0; n < count; n++)
            assert_int_equal(nodes_told(nodes, n, FL_NODE_OUTVOTED), 0);
        for (uint32_t n = 0; n < wrong; n++)
            flip(&cluster, n);
        disk_end(&cluster);
    }
}

TEST(test_with_the_option_a_member_answers_nothing_until_it_has_the_majoritys_state)
{
    for (uint32_t run = 0; run < 3 * KIND_COUNT; run++) {
        struct disk_nodes cluster;
        struct nodes *nodes = &cluster.nodes;
        const uint32_t wrong = run / KIND_COUNT;
        (void)begin(&cluster, (enum kind)(run % KIND_COUNT), 3, 4, true);
        flip(&cluster, wrong);
        ask_to_compare(nodes);
        const struct nodes_ask *write;
        do {
            write = nodes_propose(nodes, wrong);
            nodes_run(nodes, 100);
        } while (!is_outvoted(nodes, wrong));
        assert_true(write->answers == 1 && write->outcome != FL_OK);
        assert_int_equal(nodes_read(nodes, wrong)->outcome, FL_EUNAVAILABLE);
        assert_true(nodes_status(nodes, wrong).damaged && !nodes_status(nodes, wrong).ready);
        nodes_run(nodes, 5 * NODES_SECOND);
        assert_all_good(&cluster);
        assert_int_equal(nodes_told(nodes, wrong, FL_NODE_OUTVOTED), 1);
        assert_int_equal(nodes_status(nodes, (wrong + 1) % 3).peers[wrong].diverged, 0);
        assert_int_equal(count_files(nodes, wrong, "snapshot-outvoted"), nodes->saves);
        assert_true(!nodes->saves || count_files(nodes, wrong, "snapshot-0") == 1);
        write = nodes_propose(nodes, wrong);
        nodes_must_settle(nodes, NODES_SECOND);
        assert_int_equal(write->outcome, FL_OK);
        restart(nodes, wrong);
        nodes_run(nodes, NODES_SECOND);
        assert_all_good(&cluster);
        disk_end(&cluster);
    }
}

TEST(test_a_resync_that_cannot_load_its_snapshot_ends_with_one_replay_of_the_whole_log)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    const uint32_t wrong = (begin(&cluster, IN_MEMORY, 3, 4, true) + 1) % 3;
    nodes->hosts[wrong].load_error = FL_ENOMEM;
    assert_int_equal(fl_node_resync(nodes->hosts[wrong].node), FL_OK);
    nodes_run(nodes, 5 * NODES_SECOND);
    assert_int_equal(nodes->hosts[wrong].failed_loads, 1);
    assert_all_good(&cluster);
    disk_end(&cluster);
}

/* The leader has no checksum, so it may be wrong too. */
TEST(test_the_new_state_comes_from_the_majority_and_not_from_any_leader)
{
    struct disk_nodes cluster;
    const uint32_t leader = begin(&cluster, ON_DISK, 5, 5, true);
    cluster.hosts[leader].checksum_result = FL_EIO;
    outvote(&cluster, (leader + 1) % 5);
    nodes_run(&cluster.nodes, 5 * NODES_SECOND);
    assert_all_good(&cluster);
    assert_int_equal(cluster.hosts[leader].views_opened, 0);
    assert_int_equal(nodes_told(&cluster.nodes, leader, FL_NODE_DIVERGED), 0);
    disk_end(&cluster);
}

TEST(test_power_may_fail_on_any_member_at_any_moment_of_a_quarantine)
{
    for (uint32_t run = 0; run < 120; run++) {
        struct disk_nodes cluster;
        struct nodes *nodes = &cluster.nodes;
        (void)begin(&cluster, (enum kind)(run % KIND_COUNT), 3, run + 1, true);
        outvote(&cluster, 0);
        const uint32_t failing = nodes_random(nodes, 3) == 0;
        const fl_time_us after_us = nodes_random(nodes, 60000);
        nodes_run(nodes, after_us);
        nodes_crash(nodes, failing, FL__SURVIVES_SOME, run);
        assert_int_equal(nodes_open(nodes, failing), FL_OK);
        for (uint32_t k = 0; k < 1000; k++) {
            nodes_run(nodes, 5000);
            if (after_us > 10000 && nodes_status(nodes, 0).ready) /* The record takes four operations. */
                assert_false(is_wrong(&cluster, 0));
        }
        compare(nodes);
        assert_all_good(&cluster);
        assert_int_equal(nodes_told(nodes, 1, FL_NODE_OUTVOTED) + nodes_told(nodes, 2, FL_NODE_OUTVOTED), 0);
        disk_end(&cluster);
    }
}

TEST(test_a_record_that_cannot_be_written_is_written_later)
{
    struct disk_nodes cluster;
    (void)begin(&cluster, ON_DISK, 3, 6, false);
    fl__memory_fail(cluster.nodes.hosts[0].io,
                    &(struct fl__memory_failure){
                        .call = FL__CALL_OPEN, .path = "vote-outvoted", .count = 1, .error = FL_ENOSPC});
    outvote(&cluster, 0);
    nodes_run(&cluster.nodes, NODES_SECOND / 2);
    assert_int_equal(count_files(&cluster.nodes, 0, "vote-outvoted"), 0);
    nodes_run(&cluster.nodes, 2 * NODES_SECOND);
    restart(&cluster.nodes, 0);
    assert_true(is_outvoted(&cluster.nodes, 0));
    disk_end(&cluster);
}

TEST(test_an_outvoted_state_is_sent_when_it_is_the_last_one)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    (void)begin(&cluster, ON_DISK, 3, 7, false);
    compact_logs(&cluster);
    outvote(&cluster, 0);
    for (uint32_t n = 1; n < 3; n++) {
        nodes_close(nodes, n);
        disk_put_back(&cluster, n, NULL);
    }
    for (uint32_t n = 1; n < 3; n++) {
        assert_true(is_outvoted(nodes, 0));
        assert_int_equal(nodes_open(nodes, n), FL_OK);
        nodes_run(nodes, 60 * NODES_SECOND);
    }
    assert_int_equal(cluster.hosts[1].installs + cluster.hosts[2].installs, 2);
    disk_write(&cluster, 1);
    disk_end(&cluster);
}

TEST(test_a_deferred_checksum_delays_no_write_and_costs_no_leadership)
{
    struct disk_nodes cluster;
    struct nodes *nodes = &cluster.nodes;
    const uint32_t leader = begin(&cluster, ON_DISK, 3, 8, true);
    const struct fl_node_status before = nodes_status(nodes, leader);
    cluster.hosts[leader].checksum_result = FL_EBUSY;
    for (uint32_t k = 0; k < 3; k++) {
        compare(nodes);
        disk_write(&cluster, 5);
    }
    cluster.hosts[leader].checksum_result = FL_OK;
    nodes_run(nodes, NODES_SECOND / 10);
    const struct fl_node_status after = nodes_status(nodes, (leader + 1) % 3);
    assert_int_equal(after.term, before.term);
    assert_int_equal(after.peers[leader].compared, before.last + 1);
    assert_int_equal(after.peers[leader].diverged, 0);
    disk_end(&cluster);
}

TEST(test_a_member_that_was_away_at_a_comparison_is_compared_later)
{
    struct disk_nodes cluster;
    (void)begin(&cluster, ON_DISK, 3, 9, false);
    nodes_close(&cluster.nodes, 0);
    flip(&cluster, 0);
    compare(&cluster.nodes);
    assert_int_equal(nodes_open(&cluster.nodes, 0), FL_OK);
    nodes_run(&cluster.nodes, 3 * NODES_SECOND);
    assert_true(is_outvoted(&cluster.nodes, 0));
    disk_end(&cluster);
}

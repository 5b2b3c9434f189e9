/* node_forgotten_test.c - a log does not only hold commands: it says who the members are, and what day it is.
 * Where a disk has lost that and no member has it in its log any more, the snapshot that takes its place
 * tells it. Until then nothing may build on what the node knew before. */
#include "host/node/host.h"

#include <stdint.h>
#include <string.h>

#include "support/harm_nodes.h"
#include "support/nodes.h"
#include "support/test.h"

#define HOUR (3600 * (int64_t)NODES_SECOND)
#define ENTRIES_MAX 4000

/* When each entry was, by the wall clock: the same for all who apply it. The hook has no context. */
static uint64_t *open_book;

static bool write_down(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    (void)host;
    (void)why;
    assert_true(entry->index < ENTRIES_MAX);
    if (open_book[entry->index] == 0)
        open_book[entry->index] = entry->wall_us;
    assert_int_equal(entry->wall_us, open_book[entry->index]);
    return false;
}

static void propose(struct nodes *nodes, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++) {
        (void)nodes_propose(nodes, nodes_await_leader(nodes));
        nodes_run(nodes, 1000);
    }
    nodes_must_settle(nodes, 10 * NODES_SECOND);
}

/* Three nodes; the log of one, whose number is returned, begins with the first entry, and the others' do not.
 * In what only that one has left, the date changes at *date. */
static uint32_t begin(struct nodes *nodes, uint64_t book[ENTRIES_MAX], bool keeps_state, fl_index *date)
{
    memset(book, 0, ENTRIES_MAX * sizeof *book);
    open_book = book;
    nodes_init(nodes, 3, 24);
    nodes->holds = write_down;
    nodes->saves = true;
    nodes->keeps_state = keeps_state;
    nodes->command_size = 200;
    nodes->options.segment_size = 16384;
    nodes->options.cache_size = 4096;
    nodes_open_all(nodes);
    const uint32_t leader = nodes_await_leader(nodes), n = (leader + 1) % 3;
    nodes->hosts[n].is_slow_to_save = true;
    propose(nodes, 20);
    for (uint32_t k = 0; k < 3; k++)
        fl__memory_jump_wall_clock(nodes->hosts[k].io, -HOUR);
    nodes_run(nodes, 5 * NODES_SECOND);
    const struct fl__wall *wall = &nodes->hosts[leader].node->wall;
    *date = wall->runs[wall->count - 1].first;
    for (uint32_t k = 0; k < 3; k++) {
        propose(nodes, 100);
        assert_int_equal(fl_node_snapshot(nodes->hosts[leader].node), FL_OK);
        nodes_run(nodes, 2 * NODES_SECOND);
    }
    assert_int_equal(nodes_status(nodes, n).compacted, 0);
    assert_true(nodes_status(nodes, leader).compacted > *date);
    nodes_close(nodes, n);
    nodes->hosts[n].is_slow_to_save = false;
    return n;
}

static void check_whole(struct nodes *nodes, uint32_t n)
{
    for (uint32_t life = 0; life < 2; life++) {
        assert_int_equal(nodes_open(nodes, n), FL_OK);
        nodes_must_settle(nodes, 20 * NODES_SECOND);
        nodes_run(nodes, 10 * NODES_SECOND);
        propose(nodes, 10); /* Whose dates are compared. */
        const struct fl_node_status status = nodes_status(nodes, n);
        assert_false(status.damaged);
        assert_int_equal(status.durable, status.last);
        assert_int_equal(status.peer_count, 3);
        assert_int_equal(status.members, 1);
        nodes_snapshot(nodes);
        nodes_run(nodes, NODES_SECOND);
        for (uint32_t k = 0; k < 3; k++)
            assert_int_equal(nodes_told(nodes, k, FL_NODE_DIVERGED), 0);
        nodes_close(nodes, n);
    }
}

static void check(bool keeps_state, bool loses_members, bool loses_date)
{
    static uint64_t book[ENTRIES_MAX];
    struct nodes nodes;
    fl_index date;
    const uint32_t n = begin(&nodes, book, keeps_state, &date);
    if (loses_members)
        nodes_damage(&nodes, n, 1);
    if (loses_date)
        nodes_damage(&nodes, n, date);
    check_whole(&nodes, n);
    nodes_end(&nodes);
}

TEST(test_members_that_no_log_names_any_more_are_the_snapshots)
{
    check(false, true, false);
}

TEST(test_a_date_that_no_log_tells_any_more_is_the_snapshots)
{
    check(false, false, true);
    check(false, true, true);
}

/* What the machine had applied is all there. It is not saved with members or a date of before. */
TEST(test_a_state_that_outlived_its_process_is_saved_with_what_was_true_then)
{
    check(true, true, false);
    check(true, false, true);
}

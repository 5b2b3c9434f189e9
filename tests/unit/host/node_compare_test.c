/* node_compare_test.c - members that compare their states, and what a node shows of its snapshots. */
#include "host/node/host.h"
#include "host/snapshot/early_markers.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void begin(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes_open_all(nodes);
    for (uint32_t k = 0; k < 20; k++)
        (void)nodes_propose(nodes, (uint32_t)nodes_await_leader(nodes));
    nodes_must_settle(nodes, 10 * NODES_SECOND);
}

/* All save their state, and hear of the others'. */
static fl_index save(struct nodes *nodes)
{
    nodes_snapshot(nodes);
    nodes_run(nodes, NODES_SECOND / 10);
    return nodes_status(nodes, 0).snapshot;
}

/* One command of that node's list becomes another one, or what it was. */
static void change(struct nodes *nodes, uint32_t n)
{
    nodes->hosts[n].list[3] ^= 1u << 20;
}

static struct fl_node_peer peer_of(const struct nodes *nodes, uint32_t n, uint32_t peer)
{
    const struct fl_node_status status = nodes_status(nodes, n);
    char name[8];
    snprintf(name, sizeof name, "n%u", peer);
    for (uint32_t k = 0; k < status.peer_count; k++)
        if (strcmp(status.peers[k].member.name, name) == 0)
            return status.peers[k];
    fail_msg("n%u does not know %s", n, name);
    return (struct fl_node_peer){0};
}

/* Whether each two of the nodes say of each other that they differ after that entry: one node is another
 * than the rest, or none is. */
static void assert_odd(const struct nodes *nodes, uint32_t odd, fl_index index)
{
    for (uint32_t n = 0; n < nodes->count; n++) {
        for (uint32_t k = 0; k < nodes->count; k++) {
            if (k == n)
                continue;
            struct fl_node_peer peer = peer_of(nodes, n, k);
            assert_int_equal(peer.compared, index);
            assert_int_equal(peer.diverged, n == odd || k == odd ? index : 0);
        }
    }
}

static uint64_t checksum_of_list(void *state, void *picture, uint64_t *version)
{
    (void)picture;
    *version = 1;
    return ((const struct nodes_host *)state)->list[3];
}

TEST(test_a_member_that_cannot_write_its_snapshot_still_compares_its_checksum)
{
    static const enum fl__memory_call calls[] = {FL__CALL_OPEN, FL__CALL_TRUNCATE, FL__CALL_WRITE};
    for (uint32_t k = 0; k < sizeof calls / sizeof *calls; k++) {
        const struct fl__memory_failure full = {
            .call = calls[k], .path = "snapshot-", .count = UINT32_MAX, .error = FL_ENOSPC};
        struct nodes nodes;
        begin(&nodes, 3, 1);
        for (uint32_t n = 0; n < 3; n++)
            nodes.hosts[n].node->snapshots.functions.checksum = checksum_of_list;
        change(&nodes, 2);
        fl__memory_fail(nodes.hosts[2].io, &full);
        assert_int_equal(fl_node_snapshot(nodes.hosts[nodes_await_leader(&nodes)].node), FL_OK);
        nodes_run(&nodes, NODES_SECOND);
        assert_int_equal(nodes_status(&nodes, 2).snapshot, 0);
        assert_int_not_equal(peer_of(&nodes, 0, 2).diverged, 0);
        assert_false(nodes.hosts[2].has_picture);
        fl__memory_fail(nodes.hosts[2].io, &(struct fl__memory_failure){0});
        change(&nodes, 2);
        nodes_end(&nodes);
    }
}

TEST(test_another_state_is_told_once_by_all_who_see_it)
{
    struct nodes nodes;
    begin(&nodes, 3, 1);
    assert_odd(&nodes, 3, save(&nodes));
    change(&nodes, 2);
    assert_odd(&nodes, 2, save(&nodes));
    assert_odd(&nodes, 2, save(&nodes));
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_DIVERGED), 1);
    assert_int_equal(nodes_told(&nodes, 1, FL_NODE_DIVERGED), 1);
    assert_int_equal(nodes_told(&nodes, 2, FL_NODE_DIVERGED), 2);
    const struct nodes_event *last = &nodes.hosts[0].events[nodes.hosts[0].event_count - 1];
    while (last->event.kind != FL_NODE_DIVERGED)
        last--;
    assert_string_equal(last->peer, "n2");
    assert_true(last->event.index > 20);
    assert_false(nodes_status(&nodes, 2).damaged); /* It goes on. */
    change(&nodes, 2);
    assert_odd(&nodes, 3, save(&nodes));
    change(&nodes, 2);
    assert_odd(&nodes, 2, save(&nodes));
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_DIVERGED), 2);
    change(&nodes, 2);
    nodes_end(&nodes);
}

/* Returns a follower whose state differs, and that has begun to take the leader's. */
static uint32_t begin_resync(struct nodes *nodes, uint64_t seed, uint32_t *leader)
{
    begin(nodes, 3, seed);
    *leader = nodes_await_leader(nodes);
    const uint32_t follower = (*leader + 1) % 3;
    change(nodes, follower);
    assert_odd(nodes, follower, save(nodes));
    assert_int_equal(fl_node_resync(nodes->hosts[*leader].node), FL_EINVAL);
    assert_int_equal(fl_node_resync(nodes->hosts[follower].node), FL_OK);
    assert_int_equal(fl_node_resync(nodes->hosts[follower].node), FL_EBUSY);
    return follower;
}

TEST(test_a_resync_gives_a_follower_the_leaders_state_for_good)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct nodes nodes;
        uint32_t leader;
        const uint32_t follower = begin_resync(&nodes, seed, &leader);
        for (uint32_t k = 0; k < 100; k++) {
            (void)nodes_propose(&nodes, k % 3);
            if (k >= 10) /* Until the marker, reads get the state that it has. */
                (void)nodes_read(&nodes, follower);
            nodes_run(&nodes, 3000);
        }
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
        assert_odd(&nodes, 3, nodes_status(&nodes, leader).snapshot);
        nodes_check(&nodes);
        nodes_crash(&nodes, follower, FL__SURVIVES_NONE, 0);
        assert_int_equal(nodes_open(&nodes, follower), FL_OK);
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
        nodes_end(&nodes);
    }
}

TEST(test_a_resync_does_not_wait_for_a_leader_that_is_gone_or_cannot_save)
{
    for (int is_gone = 0; is_gone < 2; is_gone++) {
        struct nodes nodes;
        uint32_t leader;
        const uint32_t follower = begin_resync(&nodes, 4, &leader);
        nodes.hosts[leader].is_slow_to_save = nodes.hosts[(leader + 2) % 3].is_slow_to_save = true;
        nodes_run(&nodes, NODES_SECOND);
        (void)nodes_propose(&nodes, leader);
        nodes_run(&nodes, NODES_SECOND);
        assert_true(nodes.hosts[follower].count < nodes.hosts[leader].count);
        if (is_gone)
            nodes_kill(&nodes, leader);
        nodes_must_settle(&nodes, (is_gone ? 10 : 310) * NODES_SECOND);
        if (!is_gone)
            assert_int_equal(fl_node_resync(nodes.hosts[follower].node), FL_EBUSY);
        change(&nodes, follower);
        nodes_end(&nodes);
    }
}

TEST(test_power_may_fail_at_any_moment_of_a_resync)
{
    for (fl_time_us after_us = 0; after_us < 60000; after_us += 2000) {
        struct nodes nodes;
        uint32_t leader;
        const uint32_t follower = begin_resync(&nodes, 5, &leader);
        nodes_run(&nodes, after_us);
        nodes_crash(&nodes, follower, FL__SURVIVES_SOME, after_us);
        assert_int_equal(nodes_open(&nodes, follower), FL_OK);
        nodes_run(&nodes, 2 * NODES_SECOND);
        assert_int_equal(fl_node_resync(nodes.hosts[follower].node), FL_OK);
        nodes_run(&nodes, 2 * NODES_SECOND);
        assert_odd(&nodes, 3, nodes_status(&nodes, leader).snapshot);
        nodes_end(&nodes);
    }
}

TEST(test_a_difference_is_still_known_after_a_restart)
{
    struct nodes nodes;
    begin(&nodes, 3, 2);
    change(&nodes, 1);
    fl_index index = save(&nodes);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(&nodes, n);
    nodes_open_all(&nodes);
    (void)nodes_await_leader(&nodes);
    nodes_run(&nodes, NODES_SECOND);
    assert_odd(&nodes, 1, index);
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_DIVERGED), 2);
    change(&nodes, 1);
    nodes_end(&nodes);
}

/* How often that node told that it differed from n0 after this entry. */
static uint32_t count_told(const struct nodes *nodes, uint32_t n, fl_index index)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < nodes->hosts[n].event_count; k++) {
        const struct nodes_event *told = &nodes->hosts[n].events[k];
        count += told->event.kind == FL_NODE_DIVERGED && told->event.index == index &&
                 strcmp(told->peer, "n0") == 0;
    }
    return count;
}

/* The others have newer snapshots on their disks than the one that was away, and know the older one. It then
 * gets its state from the member that was not outvoted. */
TEST(test_who_was_away_is_compared_by_what_both_have_had)
{
    struct nodes nodes;
    begin(&nodes, 3, 3);
    assert_int_equal(nodes_await_leader(&nodes), 0);
    change(&nodes, 0);
    fl_index index = save(&nodes);
    assert_int_equal(count_told(&nodes, 1, index), 1);
    nodes_close(&nodes, 1);
    (void)save(&nodes);
    fl_index last = save(&nodes);
    assert_int_equal(nodes_open(&nodes, 1), FL_OK);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_int_equal(count_told(&nodes, 1, index), 2);
    assert_int_equal(nodes_status(&nodes, 1).snapshots_installed, 1);
    assert_odd(&nodes, 0, last);
    change(&nodes, 0);
    nodes_end(&nodes);
}

TEST(test_states_that_are_saved_in_many_ways_are_not_compared)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 4);
    nodes.varies = true;
    nodes_open_all(&nodes);
    for (uint32_t k = 0; k < 20; k++)
        (void)nodes_propose(&nodes, 0);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    change(&nodes, 2);
    (void)save(&nodes);
    assert_int_equal(peer_of(&nodes, 0, 2).compared, 0);
    assert_int_equal(nodes_told(&nodes, 2, FL_NODE_DIVERGED), 0);
    change(&nodes, 2);
    nodes_end(&nodes);
}

/* --------------------------------------------------------------------------------------------- inspecting */

/* What was shown of a snapshot. */
struct shown {
    uint32_t calls, answers;
    int result;
    uint64_t size, id[2], checksum_count, first_checksum;
    uint8_t data[4096];
    size_t data_size;
    bool is_enough; /* After the first call. */
};

static bool on_show(void *context, const struct fl_snapshot_view *view)
{
    struct shown *shown = context;
    shown->calls++;
    assert_int_equal(shown->answers, 0);
    assert_true((view->data == NULL) == (shown->calls == 1));
    shown->size = view->size;
    shown->checksum_count = view->checksum_count;
    shown->first_checksum = view->checksums[0];
    memcpy(shown->id, view->id, sizeof shown->id);
    if (view->data) {
        assert_in_range(view->data_size, 1, sizeof shown->data);
        memcpy(shown->data, view->data, view->data_size);
        shown->data_size = view->data_size;
    }
    return !shown->is_enough;
}

static void on_done(void *context, int result)
{
    struct shown *shown = context;
    shown->answers++;
    shown->result = result;
}

static int inspect(struct nodes *nodes, uint32_t n, fl_index index, struct shown *shown)
{
    return fl_node_inspect(nodes->hosts[n].node, index, 0, UINT64_MAX, on_show, on_done, shown);
}

TEST(test_a_snapshot_is_shown_as_it_was_saved)
{
    struct nodes nodes;
    struct shown shown = {0}, head = {.is_enough = true};
    begin(&nodes, 1, 5);
    fl_index index = save(&nodes);
    const struct fl_node_status status = nodes_status(&nodes, 0);
    assert_int_equal(inspect(&nodes, 0, index + 1, &shown), FL_ENOENT);
    assert_int_equal(inspect(&nodes, 0, 0, &shown), FL_ENOENT);
    assert_int_equal(inspect(&nodes, 0, index, &shown), FL_OK);
    assert_int_equal(inspect(&nodes, 0, index, &head), FL_OK);
    nodes_run(&nodes, NODES_SECOND / 10);
    assert_int_equal(shown.answers, 1);
    assert_int_equal(shown.result, FL_OK);
    assert_int_equal(shown.size, status.snapshot_size);
    assert_int_equal(shown.data_size, status.snapshot_size);
    assert_memory_equal(shown.id, status.snapshot_id, sizeof shown.id);
    assert_int_equal(shown.checksum_count, 1);
    const uint32_t *list = nodes.hosts[0].list;
    size_t list_size = nodes.hosts[0].count * sizeof *list;
    assert_memory_equal(shown.data + shown.data_size - list_size, list, list_size);
    assert_true(head.calls == 1 && head.answers == 1 && head.result == FL_OK);
    assert_int_equal(head.first_checksum, shown.first_checksum);
    nodes_end(&nodes);
}

TEST(test_a_damaged_part_is_not_shown)
{
    struct nodes nodes;
    struct shown shown = {0};
    char path[64];
    begin(&nodes, 1, 6);
    fl_index index = save(&nodes);
    snprintf(path, sizeof path, "data/snapshot-%016llx", (unsigned long long)index);
    fl__disk_flip(nodes.hosts[0].disk, path, 20, 4);
    assert_int_equal(inspect(&nodes, 0, index, &shown), FL_OK);
    nodes_run(&nodes, NODES_SECOND / 10);
    assert_int_equal(shown.answers, 1);
    assert_int_equal(shown.calls, 1);
    assert_true(shown.result < 0);
    nodes_end(&nodes);
}

TEST(test_who_looks_while_a_node_closes_is_answered)
{
    struct nodes nodes;
    begin(&nodes, 1, 7);
    fl_index index = save(&nodes);
    for (fl_time_us wait = 0; wait < 3000; wait += 100) {
        struct shown shown[5] = {{0}};
        for (int k = 0; k < 4; k++)
            assert_int_equal(inspect(&nodes, 0, index, &shown[k]), FL_OK);
        assert_int_equal(inspect(&nodes, 0, index, &shown[4]), FL_EFULL);
        nodes_run(&nodes, wait);
        nodes_close(&nodes, 0);
        for (int k = 0; k < 4; k++)
            assert_int_equal(shown[k].answers, 1);
        assert_int_equal(nodes_open(&nodes, 0), FL_OK);
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
    }
    nodes_end(&nodes);
}

/* The process pauses within a save, which so takes 1,000 s. Returns when it has ended. */
static void save_slowly(struct nodes *nodes)
{
    const struct fl_node *node = nodes->hosts[0].node;
    (void)nodes_propose(nodes, 0);
    nodes_run(nodes, NODES_SECOND);
    assert_int_equal(fl_node_snapshot(nodes->hosts[0].node), FL_OK);
    while (!node->snapshots.is_saving)
        nodes_run(nodes, 1);
    fl__memory_pause(nodes->hosts[0].io, fl__world_now(nodes->world) + (fl_time_us)1000 * NODES_SECOND);
    nodes_run(nodes, (fl_time_us)1001 * NODES_SECOND);
}

TEST(test_one_slow_save_puts_off_comparisons_for_minutes_and_two_for_longer)
{
    for (int saves = 1; saves <= 2; saves++) {
        struct nodes nodes;
        begin(&nodes, 1, 1);
        for (int k = 0; k < saves; k++)
            save_slowly(&nodes);
        const fl_index last = nodes_status(&nodes, 0).last;
        fl__early_note_change(nodes.hosts[0].node, 0, true);
        nodes_run(&nodes, 290 * NODES_SECOND);
        assert_int_equal(nodes_status(&nodes, 0).last, last);
        nodes_run(&nodes, 20 * NODES_SECOND);
        assert_int_equal(nodes_status(&nodes, 0).last, last + (saves == 1));
        nodes_end(&nodes);
    }
}

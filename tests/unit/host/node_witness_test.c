/* node_witness_test.c - what a witness copies, what it counts for, and when it leads: W3 to W6 of
 * witness/witness.h. The witnesses are the last nodes. */
#include <fairlead/inspect.h>
#include <fairlead/placement.h>

#include "host/members/poll.h"
#include "host/node/faults.h"
#include "host/node/host.h"
#include "host/snapshot/free_space.h"
#include "log/log.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define SECOND NODES_SECOND
#define FILE_SIZE (32 << 10)
#define FLAW (1u << 20)

static struct nodes nodes;
static uint32_t data_count;

static void start(uint32_t n)
{
    nodes.options.is_witness = n >= data_count;
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
}

static struct fl_node *node_of(uint32_t n)
{
    return nodes.hosts[n].node;
}

static struct fl_node_status status_of(uint32_t n)
{
    return nodes_status(&nodes, n);
}

/* Each command takes a good kilobyte of the log, and four bytes of a snapshot. */
static void write_on(uint32_t n, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++) {
        const struct nodes_ask *ask = nodes_propose(&nodes, n);
        for (uint32_t step = 0; step < 3000 && ask->answers == 0; step++)
            nodes_run(&nodes, SECOND / 100);
        assert_int_equal(ask->answers, 1);
        assert_int_equal(ask->outcome, FL_OK);
    }
}

static void prepare(uint32_t data_members, uint32_t witnesses)
{
    data_count = data_members;
    nodes_init(&nodes, data_members + witnesses, 1);
    nodes.options.segment_size = FILE_SIZE;
    nodes.command_size = 1000;
}

/* Node 0 leads. */
static void start_all(void)
{
    for (uint32_t n = 0; n < nodes.count; n++)
        if (!node_of(n))
            start(n);
    nodes_must_settle(&nodes, 10 * SECOND);
    nodes_run(&nodes, 2 * SECOND);
    if (nodes_await_leader(&nodes) != 0)
        assert_int_equal(fl_node_transfer(node_of(nodes_await_leader(&nodes)), "n0"), FL_OK);
    nodes_run(&nodes, 2 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 0);
    write_on(0, 10);
}

static void begin(uint32_t data_members, uint32_t witnesses)
{
    prepare(data_members, witnesses);
    start_all();
}

/* Returns the entry of the snapshot. */
static fl_index take_snapshot(void)
{
    const uint32_t leader = nodes_await_leader(&nodes);
    assert_int_equal(fl_node_snapshot(node_of(leader)), FL_OK);
    const fl_index marker = status_of(leader).last;
    nodes_run(&nodes, 2 * SECOND);
    return marker;
}

static void set_link(uint32_t a, uint32_t b, bool is_up)
{
    nodes_link(&nodes, a, b, is_up);
    nodes_link(&nodes, b, a, is_up);
}

/* Makes the state wrong, or makes it right again. */
static void flip(uint32_t n)
{
    nodes.hosts[n].list[3] ^= FLAW;
}

/* ------------------------------------------------------------------------------------------------- copies */

TEST(test_a_witness_copies_a_snapshot_only_when_its_log_has_grown)
{
    begin(2, 1);
    take_snapshot();
    assert_int_equal(status_of(2).snapshot, 0);
    write_on(0, 30);
    const fl_index copied = take_snapshot();
    assert_int_equal(status_of(2).snapshot, copied);
    write_on(0, 10);
    take_snapshot();
    assert_int_equal(status_of(2).snapshot, copied);
    assert_int_equal(nodes.hosts[2].count + nodes.hosts[2].loads, 0);
    nodes_end(&nodes);
}

TEST(test_a_witness_with_a_lower_limit_asks_for_snapshots)
{
    prepare(2, 1);
    start(0);
    start(1);
    nodes.options.log_size_max = 8 * FILE_SIZE;
    start_all();
    nodes_close(&nodes, 1); /* Each write needs the witness now. */
    write_on(0, 1500);
    assert_true(status_of(2).compacted > 1000);
    nodes_end(&nodes);
}

TEST(test_a_witness_frees_a_small_disk_by_itself)
{
    begin(2, 1);
    fl__disk_set_capacity(nodes.hosts[2].disk, fl__disk_used(nodes.hosts[2].disk) + 6 * FILE_SIZE);
    for (uint32_t k = 0; k < 30; k++) {
        write_on(0, 30);
        nodes_run(&nodes, 10 * SECOND);
    }
    nodes_close(&nodes, 1);
    write_on(0, 10);
    assert_true(status_of(2).compacted > 600);
    nodes_end(&nodes);
}

TEST(test_a_witness_replaces_a_deleted_snapshot)
{
    char path[FL__PATH_MAX];
    begin(2, 1);
    write_on(0, 30);
    const fl_index deleted = take_snapshot();
    assert_int_equal(status_of(2).snapshot, deleted);
    fl__snapshot_path(node_of(2)->directory, deleted, false, path, sizeof path);
    fl__disk_lose(nodes.hosts[2].disk, path);
    nodes_run(&nodes, 60 * SECOND);
    assert_true(status_of(2).snapshot > deleted);
    nodes_end(&nodes);
}

/* Each write needs the witness, and its entry shares a slow link with the bytes of the snapshot. */
TEST(test_a_write_waits_for_no_whole_chunk_while_a_witness_copies_a_snapshot)
{
    const struct fl__world_settings slow_link = {.link_rate = 500000, .pipe_size = 4096};
    const fl_time_us chunk_us = FL__CHUNK_SIZE * SECOND / slow_link.link_rate;
    prepare(2, 1);
    nodes.padding = 8 * FL__CHUNK_SIZE;
    nodes.options.limits.part_size = FL__CHUNK_SIZE / 16;
    start_all();
    nodes_close(&nodes, 1);
    write_on(0, 3000); /* The witness copies a snapshot only when its log has outgrown that snapshot. */
    fl__world_set(nodes.world, &slow_link);
    const fl_index copied = take_snapshot();
    uint32_t write_count = 0;
    for (; status_of(2).snapshot < copied && write_count < 1000; write_count++) {
        const fl_time_us proposed_at = fl__world_now(nodes.world);
        write_on(0, 1);
        assert_in_range(fl__world_now(nodes.world) - proposed_at, 0, chunk_us / 3);
    }
    assert_int_equal(status_of(2).snapshot, copied);
    assert_true(write_count >= 10); /* The writes have overlapped the transfer. */
    nodes_end(&nodes);
}

TEST(test_a_witness_copies_no_snapshot_while_the_states_differ)
{
    begin(2, 1);
    flip(1);
    nodes.hosts[0].is_slow_to_save = true; /* The wrong snapshot is there first, and not compared yet. */
    write_on(0, 30);
    take_snapshot();
    assert_int_equal(status_of(2).snapshot, 0);
    nodes.hosts[0].is_slow_to_save = false;
    nodes_run(&nodes, 2 * SECOND);
    write_on(0, 100);
    take_snapshot();
    assert_int_equal(status_of(2).snapshot, 0);
    assert_int_equal(status_of(0).outvoted + status_of(1).outvoted, 0);
    flip(1);
    const fl_index agreed = take_snapshot();
    assert_int_equal(status_of(2).snapshot, agreed);
    nodes_end(&nodes);
}

/* n0 has a wrong state, and takes a snapshot while only the two witnesses are connected. */
static fl_index copy_wrong_snapshot(void)
{
    prepare(3, 2);
    nodes.wants_entries = true; /* The others are to compute their own states. */
    start_all();
    flip(0);
    nodes_close(&nodes, 1);
    nodes_close(&nodes, 2);
    write_on(0, 30);
    const fl_index wrong = take_snapshot();
    assert_int_equal(status_of(3).snapshot, wrong);
    assert_int_equal(status_of(4).snapshot, wrong);
    return wrong;
}

TEST(test_the_copies_of_two_witnesses_outvote_no_state)
{
    copy_wrong_snapshot();
    start(1);
    nodes_run(&nodes, 10 * SECOND);
    assert_int_equal(nodes_told(&nodes, 1, FL_NODE_DIVERGED), 1);
    assert_int_equal(nodes_told(&nodes, 1, FL_NODE_OUTVOTED), 0);
    flip(0);
    nodes_end(&nodes);
}

TEST(test_a_witness_withholds_and_replaces_an_outvoted_copy)
{
    const fl_index wrong = copy_wrong_snapshot();
    bool has_withheld = false;
    start(1);
    start(2);
    for (uint32_t k = 0; k < 20000; k++) {
        nodes_run(&nodes, SECOND / 1000);
        has_withheld |= node_of(3)->snapshots.withholds_copy;
    }
    assert_int_equal(nodes_told(&nodes, 0, FL_NODE_OUTVOTED), 1);
    assert_true(has_withheld);
    assert_false(node_of(3)->snapshots.withholds_copy);
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node_of(3)->wal, kept);
    assert_true(kept[0].index > wrong);
    assert_int_not_equal(kept[1].index, wrong);
    flip(0);
    nodes_end(&nodes);
}

/* -------------------------------------------------------------------------------------------------- skips */

static bool stops(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    uint32_t number = 0;
    (void)why;
    if (entry->data)
        memcpy(&number, entry->data, sizeof number);
    else /* It may have been shown as a command before it was skipped. */
        host->coming[entry->index % 8].index = 0;
    return number == 11;
}

TEST(test_a_skip_does_not_wait_for_a_witness_and_does_not_concern_it)
{
    struct fl_error_report report;
    begin(2, 1);
    nodes.holds = stops;
    nodes_propose(&nodes, 0);
    nodes_run(&nodes, SECOND);
    const fl_index fatal = nodes.hosts[0].held.index;
    assert_true(status_of(2).applied >= fatal);
    for (uint32_t n = 0; n < data_count; n++) {
        fl_node_abandon(node_of(n), "a test");
        nodes_finish(&nodes, n);
    }
    nodes_run(&nodes, 10 * SECOND);
    const uint32_t leader = status_of(0).role == FL_LEADER ? 0 : 1;
    assert_int_equal(fl_node_skip(node_of(leader), fatal, FL_SKIP_FORCED, &report), FL_OK);
    nodes_run(&nodes, 10 * SECOND);
    write_on(1, 1);
    assert_int_equal(nodes_told(&nodes, 1, FL_NODE_SKIPPED), 1);
    assert_int_equal(nodes_told(&nodes, 2, FL_NODE_SKIPPED), 0);
    nodes_release(&nodes);
}

/* --------------------------------------------------------------------------------------------- leadership */

TEST(test_no_transfer_chooses_a_witness)
{
    begin(2, 1);
    assert_int_equal(fl_node_transfer(node_of(0), "n2"), FL_EREFUSED);
    assert_int_equal(fl_node_eligibility(node_of(0), "n2"), FL_INELIGIBLE_WITNESS);
    nodes_close(&nodes, 1);
    nodes_run(&nodes, 2 * SECOND);
    assert_int_equal(fl_node_transfer(node_of(0), NULL), FL_EREFUSED);
    const fl_term term = status_of(0).term;
    nodes_run(&nodes, 60 * SECOND);
    assert_int_equal(status_of(0).term, term);
    nodes_end(&nodes);
}

static void on_preferred(void *context, int result)
{
    *(int *)context = result;
}

TEST(test_a_witness_in_the_preferred_zone_is_not_preferred)
{
    const struct fl_preference preference = {.zone = "a"};
    struct fl_placement placement;
    int result = FL_EBUSY;
    begin(2, 1);
    assert_int_equal(fl_node_zone(node_of(1), "a"), FL_OK);
    assert_int_equal(fl_node_zone(node_of(2), "a"), FL_OK);
    nodes_run(&nodes, 2 * SECOND);
    const struct fl_preference named = {.names = {"n2"}, .name_count = 1};
    assert_int_equal(fl_node_prefer(node_of(0), &named, on_preferred, &result), FL_ENOENT);
    assert_int_equal(fl_node_prefer(node_of(0), &preference, on_preferred, &result), FL_OK);
    nodes_run(&nodes, 30 * SECOND);
    assert_int_equal(result, FL_OK);
    assert_int_equal(nodes_await_leader(&nodes), 1);
    fl_node_placement(node_of(1), &placement);
    for (uint32_t k = 0; k < 3; k++)
        assert_int_equal(placement.members[k].is_preferred, status_of(1).peers[k].self);
    nodes_end(&nodes);
}

/* Only the witness has the newest entries, and only a snapshot can repair n1. n1 must win no election. */
static void lose_leader_while_other_is_away(void)
{
    begin(2, 1);
    nodes_close(&nodes, 1);
    for (uint32_t k = 0; k < 4; k++) {
        write_on(0, 40);
        take_snapshot();
    }
    write_on(0, 5);
    nodes_close(&nodes, 0);
    assert_true(status_of(2).compacted > 20);
}

TEST(test_a_witness_repairs_the_last_data_member_from_its_copy)
{
    lose_leader_while_other_is_away();
    start(1);
    nodes_run(&nodes, 15 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 1);
    assert_int_equal(status_of(1).snapshots_installed, 1);
    write_on(1, 1);
    assert_int_equal(nodes.hosts[1].count, nodes.told_count);
    nodes_end(&nodes);
}

/* The link between the two data members breaks. */
static void let_witness_lead(void)
{
    begin(2, 1);
    set_link(0, 1, false);
    nodes_run(&nodes, 30 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 2);
}

TEST(test_a_witness_leads_while_only_it_reaches_both_data_members)
{
    let_witness_lead();
    const fl_term term = status_of(2).term;
    nodes_run(&nodes, 100 * SECOND);
    write_on(0, 1);
    write_on(1, 1);
    assert_int_equal(fl_node_ask_snapshot(node_of(1)), FL_OK);
    nodes_run(&nodes, 2 * SECOND);
    assert_true(status_of(0).snapshot > 0);
    assert_int_equal(status_of(2).term, term);
    set_link(0, 1, true);
    nodes_run(&nodes, 4 * SECOND);
    assert_int_equal(status_of(2).term, term); /* The link may break again. */
    nodes_run(&nodes, 8 * SECOND);
    assert_int_not_equal(nodes_await_leader(&nodes), 2);
    nodes_end(&nodes);
}

static bool are_connected(uint32_t a, const char *name)
{
    return fl__transport_named(&node_of(a)->transport, name)->is_up;
}

/* H10 of placement/handover.h. The waiting time is five election timeouts. The link works for three at a
 * time, counted from the reconnection of the data members. */
TEST(test_an_invited_witness_leads_on_while_the_link_between_the_data_members_flaps)
{
    let_witness_lead();
    const fl_time_us timeout_us = nodes.options.election_timeout_us;
    const fl_term term = status_of(2).term;
    for (uint32_t flap = 0; flap < 3; flap++) {
        assert_false(are_connected(0, "n1"));
        set_link(0, 1, true);
        for (uint32_t step = 0; step < 3000 && !are_connected(0, "n1"); step++)
            nodes_run(&nodes, SECOND / 100);
        assert_true(are_connected(0, "n1"));
        nodes_run(&nodes, 3 * timeout_us);
        assert_int_equal(status_of(2).term, term);
        set_link(0, 1, false);
        nodes_reset(&nodes, 0, 1);
        nodes_reset(&nodes, 1, 0);
        nodes_run(&nodes, 10 * timeout_us);
    }
    set_link(0, 1, true);
    nodes_run(&nodes, 15 * timeout_us);
    assert_int_not_equal(nodes_await_leader(&nodes), 2);
    nodes_end(&nodes);
}

TEST(test_a_witness_that_leads_appends_markers_as_the_log_grows)
{
    prepare(2, 1);
    nodes.options.log_size_max = 16 * FILE_SIZE;
    start_all();
    set_link(0, 1, false);
    nodes_run(&nodes, 30 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 2);
    const fl_index first = status_of(2).last;
    write_on(0, 1000);
    assert_true(status_of(0).compacted > first + 500);
    assert_true(status_of(2).last < first + 1000 + 30);
    nodes_end(&nodes);
}

/* A large command does not fit, although the log still has room for small ones. The witness must not wait
 * for the snapshot of the slow data member then. */
TEST(test_a_witness_that_refuses_writes_copies_a_snapshot_without_a_slow_member)
{
    prepare(2, 1);
    nodes.options.log_size_max = 4 * FILE_SIZE;
    start_all();
    set_link(0, 1, false);
    nodes_run(&nodes, 30 * SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 2);
    nodes.hosts[1].is_slow_to_save = true;
    uint32_t refusals = 0;
    for (uint32_t k = 0; k < 100; k++) {
        nodes.command_size = k % 5 == 4 ? 16000 : 1000;
        const struct nodes_ask *ask = nodes_propose(&nodes, 0);
        nodes_run(&nodes, SECOND);
        if (ask->outcome == FL_ELOGFULL) {
            refusals++;
            ask = nodes_propose(&nodes, 0);
            nodes_run(&nodes, SECOND);
        }
        assert_int_equal(ask->answers, 1);
        assert_int_equal(ask->outcome, FL_OK);
    }
    assert_true(refusals > 0);
    nodes.hosts[1].is_slow_to_save = false;
    nodes_end(&nodes);
}

static bool has_fault(uint32_t n, uint64_t fault)
{
    return (fl__node_faults(node_of(n), FL__LEAD) & fault) != 0;
}

static void propose_until_fault(uint32_t n, uint64_t fault)
{
    for (uint32_t k = 0; k < 1000 && !has_fault(n, fault); k++) {
        (void)nodes_propose(&nodes, 0);
        nodes_run(&nodes, SECOND / 10);
    }
    assert_true(has_fault(n, fault));
}

/* The leader finishes no snapshot, and node 1 gets no entries from the leader. So the witness has no snapshot
 * to copy, and its log stays full. */
static void fill_log_of_witness(void)
{
    prepare(2, 1);
    start(0);
    start(1);
    nodes.options.log_size_max = 8 * FILE_SIZE;
    start_all();
    nodes_close(&nodes, 1);
    nodes.hosts[0].is_slow_to_save = true;
    propose_until_fault(2, FL__FAULT(LOG_FULL));
    set_link(0, 1, false);
    nodes.options.log_size_max = node_of(0)->options.log_size_max;
    start(1);
    nodes_run(&nodes, 30 * SECOND);
}

static void mend_leader_and_end(void)
{
    fl__disk_set_capacity(nodes.hosts[0].disk, UINT64_MAX);
    nodes.hosts[0].is_slow_to_save = false;
    nodes_end(&nodes);
}

/* H10. Under the witness, all writes would be refused until its log is compacted. A leader that is short of
 * space is unfit, but still takes writes. */
TEST(test_a_leader_that_takes_writes_does_not_hand_over_to_a_witness_with_a_full_log)
{
    fill_log_of_witness();
    const fl_term term = status_of(0).term;
    fl__free_space_note_shortage(node_of(0));
    nodes_run(&nodes, 30 * SECOND);
    assert_true(has_fault(0, FL__FAULT(SHORT_OF_SPACE)));
    assert_true(has_fault(2, FL__FAULT(LOG_FULL)));
    assert_int_equal(status_of(0).role, FL_LEADER);
    assert_int_equal(status_of(0).term, term);
    mend_leader_and_end();
}

TEST(test_a_leader_with_a_full_disk_hands_over_to_a_witness_with_a_full_log)
{
    fill_log_of_witness();
    fl__disk_set_capacity(nodes.hosts[0].disk, fl__disk_used(nodes.hosts[0].disk));
    propose_until_fault(0, FL__FAULT(DISK_FULL));
    nodes_run(&nodes, 10 * nodes.options.election_timeout_us);
    assert_int_not_equal(status_of(0).role, FL_LEADER);
    write_on(1, 300); /* That is more than the witness's log can take. */
    mend_leader_and_end();
}

TEST(test_a_witness_hands_over_to_a_drained_member_and_is_not_chosen_again)
{
    let_witness_lead();
    assert_int_equal(fl_node_drain(node_of(1), true), FL_OK);
    nodes_run(&nodes, SECOND);
    nodes_close(&nodes, 0);
    nodes_run(&nodes, 12 * SECOND);
    assert_int_equal(status_of(1).role, FL_LEADER);
    const fl_term term = status_of(1).term;
    nodes_run(&nodes, 100 * SECOND);
    assert_int_equal(status_of(1).term, term);
    nodes_end(&nodes);
}

/* -------------------------------------------------------------------------------------------------- polls */

struct poll {
    bool is_asked, is_over, is_complete;
};

static void *next_question(void *context, struct fl_io_buffer *question)
{
    struct poll *poll = context;
    if (poll->is_asked)
        return NULL;
    poll->is_asked = true;
    *question = (struct fl_io_buffer){"?", 1};
    return poll;
}

static void on_answer(void *context, void *handle, struct fl_io_buffer answer)
{
    (void)context, (void)handle, (void)answer;
}

static void on_end(void *context, void *handle, bool is_complete)
{
    (void)handle;
    *(struct poll *)context = (struct poll){.is_asked = true, .is_over = true, .is_complete = is_complete};
}

static void *answer(void *context, struct fl_io_buffer question, size_t *answer_size)
{
    (void)context, (void)question;
    *answer_size = 1;
    return calloc(1, 1);
}

TEST(test_a_poll_is_complete_without_the_witness)
{
    static const struct fl__poll_hooks hooks = {next_question, on_answer, on_end, answer};
    static struct poll polls[2];
    begin(2, 1);
    for (uint32_t n = 0; n < 2; n++)
        assert_int_equal(fl__poll_attach(node_of(n), &hooks, &polls[n]), FL_OK);
    fl__poll_soon(node_of(0));
    nodes_run(&nodes, SECOND / 20);
    assert_true(polls[0].is_over && polls[0].is_complete);
    nodes_end(&nodes);
}

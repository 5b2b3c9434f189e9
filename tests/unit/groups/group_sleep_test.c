/* group_sleep_test.c - idle groups sleep, and fail over as fast as waking ones (src/host/sleep.h). */
#include <fairlead/placement.h>

#include "core/core.h"
#include "groups/net/connection.h"
#include "host/net/channel.h"
#include "host/node/clock_sync.h"
#include "host/node/host.h"
#include "host/placement/return_policy.h"
#include "support/group_set.h"
#include "support/test.h"

enum { TIMEOUT_US = SET_SECOND, HEARTBEAT_US = TIMEOUT_US / 10, STEP_US = 10000, AT_ONCE_US = 5000 };

static struct set_member *member_in(struct group_set *set, uint32_t process)
{
    return &set->processes[process].members[0];
}

static void lead_in_first(struct set_member *member, struct fl_node_options *options,
                          struct fl_machine *machine)
{
    (void)machine;
    options->campaign_first = member->process == member->process->set->processes;
}

static uint32_t count_sleepers(struct group_set *set)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < set->founder_count; k++)
        count += member_in(set, k)->node && member_in(set, k)->node->is_asleep;
    return count;
}

/* Waits until so many members have slept for longer than any election timer runs. */
static void await_sleep(struct group_set *set, uint32_t count)
{
    for (int step = 0, slept_us = 0; slept_us <= 2 * TIMEOUT_US + HEARTBEAT_US; step++) {
        assert_true(step < 60 * SET_SECOND / STEP_US);
        fl__world_advance(set->world, STEP_US);
        slept_us = count_sleepers(set) == count ? slept_us + STEP_US : 0;
    }
}

static struct group_set *start(uint32_t count)
{
    struct group_set *set = set_create(count);
    set->adjust = lead_in_first;
    set->snapshot_size = 8;
    await_sleep(set_start_all(set, 1), count);
    assert_ptr_equal(set_leader(set, 0), member_in(set, 0));
    return set;
}

static void count_bytes(void *size, const struct fl__disk *disk, const struct fl_io_buffer *buffers,
                        uint32_t count)
{
    (void)disk;
    for (uint32_t k = 0; k < count; k++)
        *(uint64_t *)size += buffers[k].size;
}

TEST(test_idle_groups_send_little_and_keep_their_leaders)
{
    enum { GROUPS = 50, SECONDS = 40, WAKING_BYTES = 6000 /* Of a group in a second. */ };
    struct group_set *set = set_start_all(set_create(3), GROUPS);
    uint64_t size = 0, elections = 0;
    fl__world_advance(set->world, 3 * SET_SECOND);
    for (int k = 0; k < 3 * GROUPS; k++)
        elections += set->processes[k % 3].members[k / 3].node->status.elections_started;
    set->world->settings.on_send = count_bytes;
    set->world->settings.on_send_context = &size;
    for (int second = 0; second < SECONDS; second++) {
        fl__world_advance(set->world, SET_SECOND);
        for (uint32_t k = 0; k < 9; k++) {
            const struct fl_node_status status = set_status(member_in(set, k / 3));
            assert_true(status.ready && status.peers[k % 3].up && !status.peers[k % 3].is_silent);
        }
    }
    assert_in_range(size, 1, GROUPS * SECONDS * WAKING_BYTES / 10);
    for (int k = 0; k < 3 * GROUPS; k++) {
        const struct fl_node *node = set->processes[k % 3].members[k / 3].node;
        elections -= node->status.elections_started;
        assert_true(node->raft->stall_us <= FL__STALL_TIMEOUTS * TIMEOUT_US);
    }
    assert_int_equal(elections, 0);
    set_destroy(set);
}

static void cut(struct group_set *set, uint32_t process, bool sends, bool receives)
{
    for (uint32_t other = 0; other < set->founder_count; other++) {
        fl__world_link(set->world, process + 1, other + 1, sends || other == process);
        fl__world_link(set->world, other + 1, process + 1, receives || other == process);
    }
}

enum fault { KILLED, CLOSED, FAILED, FROZEN, MUTE, STEPPED_DOWN, DEAF, FAULTS };

static void strike_leader(struct group_set *set, enum fault fault)
{
    struct set_member *leader = member_in(set, 0);
    if (fault == KILLED) {
        set_crash(leader->process, FL__SURVIVES_ALL, 0);
    } else if (fault == CLOSED) {
        set_close(leader);
    } else if (fault == FAILED) {
        fl__node_fail(leader->node, "the test says so");
    } else if (fault == FROZEN) {
        fl__memory_pause(leader->process->io, fl__world_now(set->world) + 10 * TIMEOUT_US);
    } else if (fault == STEPPED_DOWN) {
        fl__become_follower(leader->node->raft, leader->node->status.term, false, 0);
        leader->node->raft->election_at = UINT64_MAX;
        fl__node_wake(leader->node);
    } else {
        cut(set, 0, fault != MUTE, fault != DEAF);
    }
}

/* The bounds are the same asleep and awake. A deaf leader sends heartbeats for one more time-out. */
TEST(test_a_follower_gives_up_a_failed_leader_in_time)
{
    for (int k = 0; k < 2 * FAULTS; k++) {
        const enum fault fault = (enum fault)(k / 2);
        struct group_set *set = start(3);
        if (k % 2) {
            assert_int_equal(set_add(member_in(set, 0)), FL_OK);
            assert_int_equal(count_sleepers(set), 0);
        }
        const fl_time_us began_at = fl__world_now(set->world);
        const fl_term term = set_status(member_in(set, 1)).term;
        const fl_time_us wait_us =
            fault <= FAILED ? 0 : member_in(set, 1)->node->raft->timeout_us + (fault == DEAF) * TIMEOUT_US;
        strike_leader(set, fault);
        while (member_in(set, 1)->node->status.has_leader && member_in(set, 1)->node->status.term == term) {
            assert_true(fl__world_now(set->world) <= began_at + wait_us + HEARTBEAT_US);
            fl__world_advance(set->world, STEP_US);
        }
        assert_int_equal(set_add(member_in(set, 1)), FL_OK);
        set_destroy(set);
    }
}

/* The follower that still answers must not make the silent ones look recent. */
TEST(test_a_sleeping_leader_without_a_majority_steps_down_and_answers_no_read)
{
    struct group_set *set = start(5);
    struct set_member *leader = member_in(set, 0);
    for (uint32_t k = 0; k < 2 * 3; k++)
        fl__world_link(set->world, 1 + k / 3, 3 + k % 3, false);
    fl__world_advance(set->world, TIMEOUT_US + 2 * HEARTBEAT_US);
    assert_int_not_equal(set_status(leader).role, FL_LEADER);
    set_destroy(set);

    set = start(3);
    leader = member_in(set, 0);
    cut(set, 0, false, false);
    leader->is_asking = true;
    assert_int_equal(fl_node_read(leader->node, &leader->request), FL_OK);
    set_await(set, &leader->is_asking);
    assert_int_equal(leader->outcome, FL_EUNAVAILABLE);
    set_destroy(set);
}

TEST(test_a_group_sleeps_without_a_member_but_not_without_a_majority)
{
    struct group_set *set = start(3);
    for (int round = 0; round < 2; round++) {
        set_close(member_in(set, 2));
        assert_int_equal(set_add(member_in(set, 1)), FL_OK);
        await_sleep(set, 2);
        assert_int_equal(set_open(member_in(set, 2)), FL_OK);
        await_sleep(set, 3);
        assert_int_equal(member_in(set, 2)->count, round + 1);
    }
    set_close(member_in(set, 1));
    set_close(member_in(set, 2));
    fl__world_advance(set->world, TIMEOUT_US + 2 * HEARTBEAT_US);
    assert_int_not_equal(set_status(member_in(set, 0)).role, FL_LEADER);
    set_destroy(set);
}

TEST(test_a_follower_that_was_cut_off_deposes_no_sleeping_leader)
{
    struct group_set *set = start(3);
    const fl_term term = set_status(member_in(set, 0)).term;
    fl__world_link(set->world, 1, 3, false);
    fl__world_advance(set->world, TIMEOUT_US / 2 + 2 * HEARTBEAT_US);
    assert_true(set_status(member_in(set, 0)).peers[2].is_silent);
    fl__world_advance(set->world, 3 * TIMEOUT_US);
    fl__world_link(set->world, 1, 3, true);
    await_sleep(set, 3);
    assert_int_equal(set_status(member_in(set, 2)).term, term);
    set_destroy(set);
}

static void on_changed(void *result, const struct fl_change_outcome *outcome)
{
    *(int *)result = outcome->result;
}

TEST(test_a_sleeping_group_takes_requests_at_once)
{
    struct group_set *set = start(3);
    const fl_term term = set_status(member_in(set, 0)).term;
    for (uint32_t k = 0; k < 2 * 3; k++) {
        struct set_member *member = member_in(set, k / 2);
        assert_int_equal(k % 2 ? fl_node_read(member->node, &member->request) : set_propose(member, "+", 1),
                         FL_OK);
        member->is_asking = true;
        fl__world_advance(set->world, AT_ONCE_US);
        assert_true(!member->is_asking && member->outcome == FL_OK && member->count == k / 2 + 1);
        await_sleep(set, 3);
    }
    assert_int_equal(fl_node_transfer(member_in(set, 0)->node, "p1"), FL_OK);
    fl__world_advance(set->world, 2 * AT_ONCE_US);
    assert_true(set_status(member_in(set, 1)).role == FL_LEADER &&
                set_status(member_in(set, 1)).term == term + 1);
    await_sleep(set, 3);
    int result = FL_EUNKNOWN;
    const struct fl_node_change removal = {.what = FL_CHANGE_REMOVE, .name = "p2", .is_forced = true};
    assert_int_equal(fl_node_change(member_in(set, 1)->node, &removal, on_changed, &result), FL_OK);
    fl__world_advance(set->world, TIMEOUT_US);
    assert_int_equal(result, FL_OK);
    assert_int_equal(set_status(member_in(set, 1)).peer_count, 2);
    set_destroy(set);
}

/* Counts the frames of all groups. Small sends hold whole frames of both layers. */
static void count_frames(void *count, const struct fl__disk *disk, const struct fl_io_buffer *buffers,
                         uint32_t buffer_count)
{
    struct fl__buffer all = {0};
    (void)disk;
    for (uint32_t k = 0; k < buffer_count; k++)
        fl__buffer_put(&all, buffers[k].data, buffers[k].size);
    for (size_t at = 0, end; at < all.size; at = end) {
        const bool is_data = all.data[at] == FL__MUX_DATA;
        end = at + FL__MUX_HEADER_SIZE + (fl__load32(all.data + at) >> 8);
        assert_true(end <= all.size);
        for (at += FL__MUX_HEADER_SIZE; is_data && at < end; at += fl__load32(all.data + at + 8))
            ++*(uint32_t *)count;
    }
    fl__buffer_release(&all);
}

static void read_within(struct set_member *member, fl_time_us time_us)
{
    member->is_asking = true;
    assert_int_equal(fl_node_read(member->node, &member->request), FL_OK);
    fl__world_advance(member->process->set->world, time_us);
    assert_true(!member->is_asking && member->outcome == FL_OK);
}

/* A leader sends two heartbeats, and gets two answers with their clocks. A follower asks only the leader. */
TEST(test_a_read_of_a_sleeping_group_takes_few_messages)
{
    struct group_set *set = start(3);
    uint32_t count;
    set->world->settings.on_send = count_frames;
    set->world->settings.on_send_context = &count;
    for (uint32_t k = 0; k < 2 * 2; k++) {
        count = 0;
        do /* The next periodic heartbeat is then far away. */
            fl__world_advance(set->world, STEP_US);
        while (count == 0);
        fl__world_advance(set->world, k / 2 ? 2 * TIMEOUT_US : 2 * HEARTBEAT_US);
        count = 0;
        read_within(member_in(set, k % 2), AT_ONCE_US);
        fl__world_advance(set->world, 4 * TIMEOUT_US);
        assert_int_equal(count, k % 2 ? 2 : 6);
        assert_int_equal(count_sleepers(set), 3);
    }
    set_destroy(set);
}

/* The second read asks only the follower that has confirmed the first one. */
TEST(test_a_read_of_a_sleeping_group_does_not_wait_for_a_silent_follower)
{
    for (uint32_t silent = 1; silent < 3; silent++) {
        struct group_set *set = start(3);
        read_within(member_in(set, 0), AT_ONCE_US);
        fl__memory_pause(set->processes[silent].io, fl__world_now(set->world) + TIMEOUT_US);
        read_within(member_in(set, 0), HEARTBEAT_US / 4);
        set_destroy(set);
    }
}

static void assert_stays_awake(struct group_set *set)
{
    const fl_term term = set_status(member_in(set, 0)).term;
    for (int step = 0; step < 6 * TIMEOUT_US / STEP_US; step++) {
        fl__world_advance(set->world, STEP_US);
        assert_int_equal(count_sleepers(set), 0);
    }
    assert_int_equal(set_status(member_in(set, 0)).term, term);
    set_destroy(set);
}

static void use_leases(struct set_member *member, struct fl_node_options *options, struct fl_machine *machine)
{
    (void)member, (void)machine;
    options->lease_us = TIMEOUT_US / 2;
}

TEST(test_leases_keep_a_group_awake)
{
    struct group_set *set = set_create(3);
    set->adjust = use_leases;
    assert_stays_awake(set_start_all(set, 1));
}

static void on_preferred(void *context, int result)
{
    (void)context;
    assert_int_equal(result, FL_OK);
}

/* An idle leader runs its maintenance once in a time-out, so it sees the end of the wait that much later. */
TEST(test_the_leadership_returns_to_a_preferred_member_in_time)
{
    static const struct fl_preference preference = {.name_count = 1, .names = {"p2"}};
    for (fl_time_us phase_us = 0; phase_us < 8 * SET_SECOND; phase_us += 7 * HEARTBEAT_US) {
        struct group_set *set = start(3);
        fl__world_advance(set->world, phase_us);
        assert_int_equal(fl_node_prefer(member_in(set, 0)->node, &preference, on_preferred, NULL), FL_OK);
        fl__world_advance(set->world, (FL__RETURN_WAIT_TIMEOUTS + 1) * TIMEOUT_US + 5 * HEARTBEAT_US);
        assert_int_equal(set_status(member_in(set, 2)).role, FL_LEADER);
        await_sleep(set, 3);
        set_destroy(set);
    }
}

TEST(test_a_sleeping_leader_hands_over_to_a_voter_with_more_links)
{
    struct group_set *set = start(3);
    fl__world_link(set->world, 1, 3, false);
    fl__world_link(set->world, 3, 1, false);
    fl__world_advance(set->world, 11 * TIMEOUT_US); /* Four for the silence, and five for the handover. */
    assert_int_equal(set_status(member_in(set, 1)).role, FL_LEADER);
    set_destroy(set);
}

TEST(test_the_date_of_a_sleeping_group_follows_the_wall_clocks)
{
    enum { JUMP_US = 1000 * SET_SECOND };
    struct group_set *set = set_create(3);
    set->snapshot_size = 8; /* Without snapshots, a group stays at a level that has no date. */
    set_start_all(set, SET_GROUPS / 2);
    fl__world_advance(set->world, 3 * SET_SECOND);
    for (uint32_t k = 0; k < 3; k++)
        fl__memory_jump_wall_clock(set->processes[k].io, JUMP_US);
    fl__world_advance(set->world, 11 * SET_SECOND);
    for (uint32_t id = 0; id < SET_GROUPS / 2; id++) {
        const struct fl_node *node = set_leader(set, id)->node;
        assert_true(fl__clock_sync_wall(node) + 2 * SET_SECOND > node->io->vtable->wall_clock_us(node->io));
    }
    set_destroy(set);
}

TEST(test_a_paused_follower_does_not_set_the_clock_of_a_sleeping_group_back)
{
    enum { PAUSE_US = 30 * SET_SECOND };
    for (fl_time_us phase_us = 0; phase_us < 8 * SET_SECOND; phase_us += SET_SECOND) {
        struct group_set *set = start(3);
        fl__world_advance(set->world, phase_us);
        const uint64_t offset_us = fl__clock_sync_time(member_in(set, 0)->node) - fl__world_now(set->world);
        fl__memory_pause(set->processes[1].io, fl__world_now(set->world) + PAUSE_US);
        fl__world_advance(set->world, PAUSE_US - HEARTBEAT_US);
        set_crash(&set->processes[0], FL__SURVIVES_ALL, 0);
        const uint64_t time_us = fl__clock_sync_time(set_leader(set, 0)->node);
        assert_in_range(offset_us + fl__world_now(set->world) - time_us, 0, SET_SECOND / 2);
        set_destroy(set);
    }
}

static void count_scrub(void *state, const struct fl_node_event *event)
{
    ((struct set_member *)state)->picture += event->kind == FL_NODE_SCRUBBED;
}

static void scrub_often(struct set_member *member, struct fl_node_options *options,
                        struct fl_machine *machine)
{
    (void)member;
    options->scrub_every_us = 3 * SET_SECOND;
    machine->event = count_scrub;
}

TEST(test_the_deadlines_of_sleeping_members_pass_in_time)
{
    struct group_set *set = set_create(3);
    set->adjust = scrub_often;
    fl__world_advance(set_start_all(set, 1)->world, 40 * SET_SECOND);
    for (uint32_t k = 0; k < 3; k++)
        assert_true(member_in(set, k)->picture >= 12);
    set_destroy(set);
}

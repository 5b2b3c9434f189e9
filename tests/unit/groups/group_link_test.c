/* group_link_test.c - many groups share a full link, and keep their leaders. */
#include "support/group_set.h"
#include "support/test.h"

#include <stdlib.h>

struct burst {
    uint32_t groups, commands, command_size;
    uint64_t link_rate;
    bool has_spread_leaders; /* Otherwise the first process leads all groups. */
    bool is_forwarded;
    bool has_leases;
};

struct cost {
    uint64_t elections, sent_size;
    fl_time_us time_us;
};

static const char command[1 << 19];

static void count_bytes(void *context, const struct fl__disk *disk, const struct fl_io_buffer *buffers,
                        uint32_t count)
{
    (void)disk;
    for (uint32_t k = 0; k < count; k++)
        ((struct cost *)context)->sent_size += buffers[k].size;
}

static uint64_t sum_terms(const struct group_set *set, uint32_t groups)
{
    uint64_t sum = 0;
    for (uint32_t id = 0; id < groups; id++)
        sum += set_status(&set->processes[1].members[id]).term;
    return sum;
}

static uint32_t leader_of(const struct burst *burst, uint32_t id)
{
    return burst->has_spread_leaders ? id % 3 : 0;
}

static void use_leases(struct set_member *member, struct fl_node_options *options, struct fl_machine *machine)
{
    (void)member, (void)machine;
    options->lease_us = SET_SECOND / 2;
}

static struct group_set *start(const struct burst *burst, uint64_t snapshot_size)
{
    struct group_set *set = set_create(3);
    set->adjust = burst->has_leases ? use_leases : NULL;
    set->snapshot_size = snapshot_size;
    set->world->settings.pipe_size = 1 << 20;
    set_start_all(set, burst->groups);
    for (uint32_t id = 0; id < burst->groups; id++) {
        struct set_member *leader = set_leader(set, id);
        if (leader->process != &set->processes[leader_of(burst, id)])
            assert_int_equal(fl_node_transfer(leader->node, set->addresses[leader_of(burst, id)].name),
                             FL_OK);
    }
    fl__world_advance(set->world, SET_SECOND / 5);
    return set;
}

/* Proposes the commands in the first `busy` groups. The caller frees the requests. */
static struct fl_request *propose(struct group_set *set, const struct burst *burst, uint32_t busy)
{
    struct fl_request *requests = fl__memory_take(burst->commands * sizeof *requests);
    set->world->settings.link_rate = burst->link_rate;
    for (uint32_t k = 0; k < burst->commands; k++) {
        struct set_process *process = &set->processes[(leader_of(burst, k % busy) + burst->is_forwarded) % 3];
        assert_int_equal(
            fl_node_propose(process->members[k % busy].node, &requests[k], command, burst->command_size),
            FL_OK);
    }
    return requests;
}

static uint64_t count_acknowledged(const struct group_set *set, uint32_t groups)
{
    uint64_t sum = 0;
    for (uint32_t k = 0; k < 3 * groups; k++)
        sum += set->processes[k % 3].members[k / 3].acknowledged;
    return sum;
}

static struct cost measure(const struct burst *burst, uint32_t busy)
{
    struct cost cost = {0};
    struct group_set *set = start(burst, 8);
    const uint64_t terms = sum_terms(set, burst->groups);
    set->world->settings.on_send = count_bytes;
    set->world->settings.on_send_context = &cost;
    struct fl_request *requests = propose(set, burst, busy);
    while (count_acknowledged(set, busy) < burst->commands && cost.time_us < 60 * SET_SECOND) {
        fl__world_advance(set->world, SET_SECOND / 10);
        cost.time_us += SET_SECOND / 10;
    }
    set->world->settings.on_send = NULL;
    fl__world_advance(set->world, 4 * SET_SECOND); /* Frames may have piled up. */
    cost.elections = sum_terms(set, burst->groups) - terms;
    print_message("%u of %u groups: %u elections, %u kB, %u ms\n", busy, burst->groups,
                  (unsigned)cost.elections, (unsigned)(cost.sent_size / 1000),
                  (unsigned)(cost.time_us / 1000));
    assert_int_equal(count_acknowledged(set, busy), burst->commands);
    set_destroy(set);
    free(requests);
    return cost;
}

static void assert_costs_as_in_one_group(const struct burst *burst)
{
    const struct cost one = measure(burst, 1), all = measure(burst, burst->groups);
    assert_int_equal(one.elections + all.elections, 0);
    assert_in_range(all.sent_size, 0, one.sent_size * 12 / 10);
}

TEST(test_a_burst_over_many_groups_costs_no_more_than_in_one)
{
    assert_costs_as_in_one_group(
        &(struct burst){.groups = 30, .commands = 30, .command_size = 30000, .link_rate = 300000});
}

/* Heartbeats and their answers take three quarters of this link. */
TEST(test_a_full_direction_does_not_starve_the_answers_in_the_other)
{
    const struct burst burst = {.groups = 100, .commands = 100, .command_size = 20000, .link_rate = 250000};
    assert_int_equal(measure(&burst, 1).elections, 0);
}

TEST(test_forwarded_commands_in_all_directions_unseat_no_leader)
{
    const struct burst burst = {.groups = 30,
                                .commands = 30,
                                .command_size = 30000,
                                .link_rate = 100000,
                                .has_spread_leaders = true,
                                .is_forwarded = true};
    assert_int_equal(measure(&burst, burst.groups).elections, 0);
}

TEST(test_requests_for_leases_do_not_pile_up_before_the_heartbeats)
{
    const struct burst burst = {
        .groups = 10, .commands = 10, .command_size = 50000, .link_rate = 50000, .has_leases = true};
    assert_int_equal(measure(&burst, burst.groups).elections, 0);
}

/* One reply for each read would take four times the group's share of the link. */
TEST(test_the_replies_to_a_followers_reads_do_not_pile_up_on_a_full_link)
{
    enum { READS = 1200, PER_SECOND = 100 };
    const struct burst burst = {.groups = 31, .commands = 30, .command_size = 100000, .link_rate = 100000};
    struct group_set *set = start(&burst, 0);
    struct fl_request *requests = propose(set, &burst, burst.commands);
    struct fl_request *reads = fl__memory_take(READS * sizeof *reads);
    struct set_member *member = &set->processes[1].members[burst.commands];
    for (uint32_t k = 0; k < READS; k++) {
        assert_int_equal(fl_node_read(member->node, &reads[k]), FL_OK);
        fl__world_advance(set->world, SET_SECOND / PER_SECOND);
        assert_int_equal(member->outcome, FL_OK); /* No read has timed out. */
    }
    assert_int_equal(count_acknowledged(set, burst.commands), 0); /* The link is still full. */
    member->outcome = FL_EUNAVAILABLE;
    fl__world_advance(set->world, SET_SECOND);
    assert_int_equal(member->outcome, FL_OK); /* The last reads are answered too. */
    set_destroy(set);
    free(reads);
    free(requests);
}

TEST(test_a_closed_leader_is_replaced_in_time_while_all_links_are_full)
{
    const struct burst burst = {.groups = 30,
                                .commands = 30,
                                .command_size = 100000,
                                .link_rate = 150000,
                                .has_spread_leaders = true};
    struct group_set *set = start(&burst, 0);
    const uint64_t terms = sum_terms(set, burst.groups) - sum_terms(set, 1);
    struct fl_request *requests = propose(set, &burst, burst.groups);
    fl__world_advance(set->world, SET_SECOND);
    const fl_time_us closed_at = fl__world_now(set->world);
    set_close(&set->processes[0].members[0]);
    set_leader(set, 0);
    assert_in_range(fl__world_now(set->world) - closed_at, 0, 2 * SET_SECOND);
    assert_int_equal(count_acknowledged(set, burst.groups), 0);
    assert_int_equal(sum_terms(set, burst.groups) - sum_terms(set, 1), terms);

    const fl_term term = set_status(&set->processes[1].members[3]).term;
    fl__memory_pause(set->processes[0].io, fl__world_now(set->world) + 3 * SET_SECOND);
    fl__world_advance(set->world, 3 * SET_SECOND - 1);
    assert_true(set_status(&set->processes[1].members[3]).term > term); /* A hung leader is replaced too. */
    set_destroy(set);
    free(requests);
}

TEST(test_snapshots_that_share_a_slow_link_are_sent_once)
{
    enum { GROUPS = 4, SIZE = 300000 };
    struct cost cost = {0};
    struct group_set *set = start(&(struct burst){.groups = GROUPS}, SIZE);
    struct set_member *leaders = set->processes[0].members, *late = set->processes[2].members;
    set_stop(&set->processes[2]);
    for (struct set_member *leader = leaders; leader < leaders + GROUPS; leader++) {
        const fl_index last = set_status(leader).applied;
        for (int k = 0; k < 20 && set_status(leader).compacted <= last; k++) {
            assert_int_equal(set_propose(leader, command, sizeof command), FL_OK);
            set_await(set, &leader->is_asking);
            assert_int_equal(fl_node_ask_snapshot(leader->node), FL_OK);
            fl__world_advance(set->world, SET_SECOND);
        }
        assert_true(set_status(leader).compacted > last);
    }
    const uint64_t terms = sum_terms(set, GROUPS);
    set->world->settings.link_rate = 120000;
    set->world->settings.on_send = count_bytes;
    set->world->settings.on_send_context = &cost;
    assert_int_equal(set_start(&set->processes[2]), FL_OK);
    for (int id = 0; id < GROUPS; id++)
        assert_int_equal(set_begin_open(&late[id]), FL_OK);
    fl__world_advance(set->world, 15 * SET_SECOND);
    for (int id = 0; id < GROUPS; id++)
        assert_int_equal(late[id].count, leaders[id].count);
    assert_int_equal(sum_terms(set, GROUPS), terms);
    assert_in_range(cost.sent_size, GROUPS * SIZE, GROUPS * SIZE * 3 / 2);
    set_destroy(set);
}

/* The leaders hear nothing for an election time-out, while their entries go on arriving. */
TEST(test_the_queued_entries_of_a_leader_that_has_stepped_down_delay_no_election)
{
    const struct burst burst = {.groups = 10, .commands = 10, .command_size = 300000, .link_rate = 80000};
    struct group_set *set = start(&burst, 0);
    struct fl_request *requests = propose(set, &burst, burst.groups);
    fl__world_advance(set->world, SET_SECOND);
    for (int is_up = 0; is_up < 2; is_up++) {
        fl__world_link(set->world, 2, 1, is_up);
        fl__world_link(set->world, 3, 1, is_up);
        fl__world_advance(set->world, is_up ? 4 * SET_SECOND : SET_SECOND * 11 / 10);
    }
    for (uint32_t id = 0; id < burst.groups; id++) {
        int leaders = 0;
        for (int n = 0; n < 3; n++)
            leaders += set_status(&set->processes[n].members[id]).role == FL_LEADER;
        assert_int_equal(leaders, 1);
    }
    set_destroy(set);
    free(requests);
}

static void set_round_trip(struct group_set *set, fl_time_us round_trip_us)
{
    set->world->settings.network_time_us_min = set->world->settings.network_time_us_max = round_trip_us / 2;
}

/* Each leader keeps one command in flight for a second. Returns how many commands were acknowledged. */
static uint64_t write_for_a_second(struct group_set *set, const struct burst *burst)
{
    const uint64_t before = count_acknowledged(set, burst->groups);
    for (uint32_t id = 0; id < 5 * burst->groups; id++) {
        struct set_member *leader = &set->processes[leader_of(burst, id)].members[id % burst->groups];
        if (!leader->is_asking)
            assert_int_equal(set_propose(leader, command, burst->command_size), FL_OK);
        fl__world_advance(set->world, SET_SECOND / 5 / burst->groups);
    }
    return count_acknowledged(set, burst->groups) - before;
}

TEST(test_busy_groups_regain_their_speed_after_the_round_trip_has_grown)
{
    const struct burst burst = {.groups = 30, .command_size = 3000, .has_spread_leaders = true};
    struct group_set *set = start(&burst, 0);
    const uint64_t before = write_for_a_second(set, &burst);
    set_round_trip(set, SET_SECOND / 10);
    for (int second = 0; second < 8; second++)
        write_for_a_second(set, &burst);
    assert_in_range(write_for_a_second(set, &burst), before * 9 / 10, 2 * before);
    set_destroy(set);
}

/* A longer estimate would widen the window, and thereby lengthen the queues and the next estimate. */
TEST(test_the_queues_of_a_full_link_do_not_count_as_its_round_trip)
{
    enum { TRIP_US = 40000 };
    const struct burst burst = {.groups = 30, .command_size = 10000, .has_spread_leaders = true};
    struct group_set *set = start(&burst, 0);
    const uint64_t terms = sum_terms(set, burst.groups);
    set_round_trip(set, TRIP_US);
    set->world->settings.link_rate = 150000;
    for (int second = 0; second < 15; second++)
        write_for_a_second(set, &burst);
    for (int n = 0; n < 3; n++) {
        struct fl_groups_connection connections[2];
        struct fl_groups_status status;
        fl_groups_status(set->processes[n].groups, &status, connections, 2);
        assert_int_equal(status.connection_count, 2);
        for (int k = 0; k < 2; k++)
            assert_in_range(connections[k].round_trip_us, TRIP_US, TRIP_US * 3 / 2);
    }
    assert_int_equal(sum_terms(set, burst.groups), terms);
    set_destroy(set);
}

/* sim_overload_test.c - the death of a process and a lack of CPU time cause no needless work. */
#include "groups/loop/loop.h"
#include "host/driver.h"
#include "host/node/host.h"
#include "sim/common/overload.h"
#include "support/group_set.h"
#include "support/test.h"

#define GROUPS 30
#define TIMEOUT_US ((fl_time_us)SET_SECOND)

static void count_unreachable(void *state, const struct fl_node_event *event)
{
    ((struct set_member *)state)->picture += event->kind == FL_NODE_UNREACHABLE;
}

static void spread_leaders(struct set_member *member, struct fl_node_options *options,
                           struct fl_machine *machine)
{
    const struct set_process *process = member->process;
    options->campaign_first = (member - process->members) % 3 == process - process->set->processes;
    machine->event = count_unreachable;
}

static struct group_set *start(uint32_t process_count, uint32_t group_count)
{
    struct group_set *set = set_create(process_count);
    set->adjust = spread_leaders;
    fl__world_advance(set_start_all(set, group_count)->world, 3 * TIMEOUT_US);
    return set;
}

static void use_leases(struct set_member *member, struct fl_node_options *options, struct fl_machine *machine)
{
    spread_leaders(member, options, machine);
    options->lease_us = TIMEOUT_US / 2;
}

TEST(test_the_answers_of_a_process_extend_no_lease_and_confirm_no_read)
{
    struct group_set *set = set_create(3);
    set->adjust = use_leases;
    set->snapshot_size = 8; /* Without snapshots, a group stays at an early level. */
    fl__world_advance(set_start_all(set, 1)->world, 3 * TIMEOUT_US);
    struct set_member *leader = set_leader(set, 0);
    const struct fl_node *node = leader->node;
    assert_true(node->status.lease_until > node->now);
    for (uint32_t k = 1; k < 3; k++)
        fl__overload_begin(set->processes[k].groups, 4 * TIMEOUT_US, 4 * TIMEOUT_US);
    fl__world_advance(set->world, TIMEOUT_US);
    leader->is_asking = true;
    assert_int_equal(fl_node_read(leader->node, &leader->request), FL_OK);
    fl__world_advance(set->world, 2 * TIMEOUT_US);
    assert_true(node->status.role == FL_LEADER && node->status.lease_until < node->now && leader->is_asking);
    set_await(set, &leader->is_asking);
    assert_int_equal(leader->outcome, FL_OK);
    set_destroy(set);
}

TEST(test_the_answers_of_a_process_confirm_no_read_of_a_sleeping_group)
{
    struct group_set *set = set_start_all(set_create(3), 1);
    fl__world_advance(set->world, 3 * TIMEOUT_US);
    struct set_member *leader = set_leader(set, 0);
    for (uint32_t k = 0; k < 3; k++)
        if (leader->process != &set->processes[k])
            fl__overload_begin(set->processes[k].groups, 2 * TIMEOUT_US, 2 * TIMEOUT_US);
    leader->is_asking = true;
    assert_int_equal(fl_node_read(leader->node, &leader->request), FL_OK);
    fl__world_advance(set->world, TIMEOUT_US);
    assert_true(leader->node->is_asleep && leader->is_asking);
    set_await(set, &leader->is_asking);
    assert_int_equal(leader->outcome, FL_OK);
    set_destroy(set);
}

TEST(test_each_lost_leader_takes_one_term_and_the_others_stay)
{
    for (fl_time_us wait_us = 7500; wait_us < 2 * TIMEOUT_US; wait_us *= 4) {
        struct group_set *set = start(3, GROUPS);
        struct set_member *members = set->processes[1].members;
        fl_term terms[GROUPS];
        for (uint32_t id = 0; id < GROUPS; id++)
            terms[id] = set_status(&members[id]).term + (set_leader(set, id)->process == set->processes);
        set->world->settings.network_time_us_min = set->world->settings.network_time_us_max = 15000;
        set_crash(&set->processes[0], FL__SURVIVES_ALL, 0);
        for (uint32_t k = 1; k < 3; k++)
            fl__overload_begin(set->processes[k].groups, wait_us + k * wait_us / 8, 20 * wait_us);
        for (uint32_t id = 0; id < GROUPS; id++)
            assert_int_equal(set_propose(&members[id], "+", 1), FL_OK);
        fl__world_advance(set->world, 20 * wait_us + TIMEOUT_US);
        for (uint32_t id = 0; id < GROUPS; id++) {
            assert_true(set_status(&members[id]).has_leader);
            assert_int_equal(set_status(&members[id]).term, terms[id]);
        }
        set_destroy(set);
    }
}

static void count_visit(void *context)
{
    const struct fl_node *node = context;
    ((struct set_member *)node->machine.state)->moved_size++;
    fl__driver_flush(context);
}

/* The slow disk makes the opening take many seconds. A failed dial is the only cause of `failures`. */
TEST(test_no_dial_is_repeated_while_its_group_is_being_opened)
{
    struct group_set *set = start(3, 1);
    struct set_member *member = set->processes[0].members;
    const struct fl__slot *slot = fl__transport_named(&set->processes[1].members->node->transport, "p0");
    set_close(member);
    fl__memory_slow_syncs(member->process->io, 10 * TIMEOUT_US);
    assert_int_equal(set_begin_open(member), FL_OK);
    fl__world_advance(set->world, 2 * TIMEOUT_US);
    const uint32_t failures = slot->failures;
    fl__world_advance(set->world, 6 * TIMEOUT_US);
    assert_true(!member->node && slot->failures == failures);
    fl__memory_slow_syncs(member->process->io, 0);
    set_await(set, &member->is_busy);
    fl__world_advance(set->world, TIMEOUT_US / 10);
    assert_true(slot->is_up);
    set_destroy(set);
}

TEST(test_groups_wait_for_the_dial_of_their_process)
{
    enum { SECONDS = 20 };
    struct group_set *set = start(3, SET_GROUPS);
    struct set_member *members = set->processes[1].members;
    void (*const flush)(void *context) = fl__group_of(members->node->io)->flush;
    uint64_t visits = 0;
    set_crash(&set->processes[0], FL__SURVIVES_ALL, 0);
    fl__world_advance(set->world, 10 * TIMEOUT_US);
    for (uint32_t id = 0; id < SET_GROUPS; id++) {
        assert_int_equal(members[id].picture, 1); /* Each group has reported the cause. */
        fl__group_of(members[id].node->io)->flush = count_visit;
    }
    fl__world_advance(set->world, SECONDS * TIMEOUT_US);
    for (uint32_t id = 0; id < SET_GROUPS; id++) {
        fl__group_of(members[id].node->io)->flush = flush;
        visits += members[id].moved_size;
    }
    assert_in_range(visits, 1, 3 * SECONDS * SET_GROUPS);
    set_destroy(set);
}

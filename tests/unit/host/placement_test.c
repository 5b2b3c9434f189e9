/* placement_test.c - zones and the preferred leader: the policy alone, the formats, and nodes in memory. */
#include <stdint.h>
#include <stdlib.h>

#include "host/net/frame.h"
#include "host/node/level.h"
#include "host/node/roster.h"
#include "host/offline/new_cluster.h"
#include "host/placement/return_policy.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define SECOND NODES_SECOND
#define STEP_US (SECOND / 10)

/* ------------------------------------------------------------------------------------------------- policy */

/* A leader whose candidates store everything at once, unless a test says otherwise. */
struct leader {
    struct fl__return_policy policy;
    struct fl__return_view view;
    bool is_stalled; /* The candidates store nothing. */
    struct fl__return_step last;
};

static struct leader make_leader(uint32_t candidate_count)
{
    struct leader leader = {.view = {.now = 1000 * SECOND, .election_timeout_us = SECOND, .term = 3}};
    for (; leader.view.candidate_count < candidate_count; leader.view.candidate_count++)
        leader.view.candidates[leader.view.candidate_count] =
            (struct fl__candidate){.id = leader.view.candidate_count + 1, .obstacle = FL_OBSTACLE_NONE};
    return leader;
}

/* Runs until the policy takes this action: after how many whole seconds; -1: not within `seconds`. */
static int run_until(struct leader *leader, enum fl__return_action action, int seconds)
{
    struct fl__return_view *view = &leader->view;
    for (int step = 0; step < seconds * 10; step++) {
        view->now += STEP_US;
        view->commit = view->last++;
        for (uint32_t k = 0; k < view->candidate_count && !leader->is_stalled; k++)
            view->candidates[k].match = view->commit;
        leader->last = fl__return_decide(&leader->policy, view);
        if (leader->last.action == FL__RETURN_COUNT) {
            view->candidates[leader->last.id - 1].attempts = leader->last.attempts;
            view->configuration = ++view->last;
        }
        if (leader->last.action == action)
            return (step + 1) / 10;
    }
    return -1;
}

TEST(test_the_wait_doubles_with_each_failed_transfer_up_to_a_limit)
{
    static const int waits[] = {10, 20, 40, 80, 160, 320, 640, 640};
    struct leader leader = make_leader(1);
    for (uint32_t k = 0; k < sizeof waits / sizeof *waits; k++) {
        assert_int_equal(run_until(&leader, FL__RETURN_TRANSFER, 1000), waits[k]);
        assert_int_equal(leader.view.candidates[0].attempts, k + 1);
    }
    leader.view.candidates[0].attempts = UINT8_MAX;
    assert_int_equal(run_until(&leader, FL__RETURN_TRANSFER, 1000), 640);
    assert_int_equal(leader.view.candidates[0].attempts, UINT8_MAX);
}

TEST(test_each_break_starts_the_wait_again)
{
    for (int kind = 0; kind < 5; kind++) {
        struct leader leader = make_leader(1);
        struct fl__candidate *candidate = &leader.view.candidates[0];
        assert_int_equal(run_until(&leader, FL__RETURN_COUNT, 8), -1);
        candidate->obstacle = kind == 0 ? FL_OBSTACLE_DRAINED : FL_OBSTACLE_NONE;
        leader.is_stalled = kind == 1;
        assert_int_equal(run_until(&leader, FL__RETURN_COUNT, 1), -1);
        candidate->obstacle = FL_OBSTACLE_NONE;
        leader.is_stalled = false;
        candidate->connection += kind == 2;
        leader.view.term += kind == 3;
        leader.view.now += kind == 4 ? 3 * SECOND : 0;
        assert_int_equal(run_until(&leader, FL__RETURN_COUNT, 100), 10);
    }
}

TEST(test_a_transfer_waits_until_the_candidate_has_stored_its_count)
{
    struct leader leader = make_leader(1);
    assert_int_equal(run_until(&leader, FL__RETURN_COUNT, 100), 10);
    struct leader uncommitted = leader;
    uncommitted.view.now += STEP_US;
    uncommitted.view.candidates[0].match = uncommitted.view.last;
    assert_int_equal(fl__return_decide(&uncommitted.policy, &uncommitted.view).action, FL__RETURN_NOTHING);
    leader.is_stalled = true;
    assert_int_equal(run_until(&leader, FL__RETURN_TRANSFER, 5), -1);
    leader.is_stalled = false;
    assert_int_equal(run_until(&leader, FL__RETURN_TRANSFER, 100), 20);
}

TEST(test_a_held_or_preferred_leader_transfers_nothing)
{
    struct leader leader = make_leader(2);
    leader.view.is_held = true;
    assert_int_equal(run_until(&leader, FL__RETURN_COUNT, 1000), -1);
    leader.view.is_held = false;
    leader.view.is_preferred = true;
    assert_int_equal(run_until(&leader, FL__RETURN_COUNT, 1000), -1);
    leader.view.is_preferred = false;
    leader.view.candidates[0].attempts = 1;
    assert_int_equal(run_until(&leader, FL__RETURN_TRANSFER, 100), 0);
    assert_int_equal(leader.last.id, 2);
}

TEST(test_only_a_long_leadership_resets_the_count)
{
    struct leader leader = make_leader(0);
    leader.view.is_preferred = true;
    leader.view.attempts = 2;
    assert_int_equal(run_until(&leader, FL__RETURN_RESET, 200), -1);
    leader.view.term++;
    assert_int_equal(run_until(&leader, FL__RETURN_RESET, 1000), 300);
    leader.view.attempts = 0;
    assert_int_equal(run_until(&leader, FL__RETURN_RESET, 1000), -1);
}

/* ------------------------------------------------------------------------------------------------ formats */

static uint64_t draw(uint64_t *random)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return *random >> 33;
}

static void draw_name(uint64_t *random, char first, char out[FL_NAME_MAX])
{
    const size_t size = 1 + draw(random) % (FL_NAME_MAX - 1);
    memset(out, 'z', size);
    out[0] = first;
}

static void draw_roster(uint64_t *random, struct fl__roster *roster)
{
    struct fl_preference *preference = &roster->placement.preference;
    memset(roster, 0, sizeof *roster);
    roster->index = 100;
    roster->count = 1 + (uint32_t)(draw(random) % FL_MEMBERS_MAX);
    for (uint32_t k = 0; k < roster->count; k++) {
        roster->members[k] =
            (struct fl_node_member){.id = k + 1, .id_known = true, .name = {(char)('a' + k)}};
        roster->kinds[k] = FL_VOTER;
        if (draw(random) % 3 == 0)
            draw_name(random, 'e', roster->placement.members[k].zone);
        roster->placement.members[k].attempts = draw(random) % 4 ? 0 : (uint8_t)(k * 17);
    }
    fl__roster_raise(roster, FL__LEVEL_PLACEMENT, 1);
    roster->skip_count = (uint32_t)(draw(random) % 2);
    roster->skips[0] = roster->skip_count ? (struct fl__skip){5, 6} : (struct fl__skip){0, 0};
    const uint64_t kind = draw(random) % 3;
    if (kind == 1)
        draw_name(random, 'e', preference->zone);
    for (; kind == 2 && preference->name_count < roster->count; preference->name_count++)
        draw_name(random, (char)('a' + preference->name_count), preference->names[preference->name_count]);
}

/* Bytes that decode at all encode to the same bytes, so each configuration has one form. */
static void check_canonical(const uint8_t *data, size_t size, struct fl__roster *scratch)
{
    struct fl__buffer again = {0};
    if (fl__roster_decode(data, size, 100, scratch) != FL_OK)
        return;
    assert_int_equal(fl__roster_encode(scratch, &again), FL_OK);
    assert_int_equal(again.size, size);
    assert_memory_equal(again.data, data, size);
    fl__buffer_release(&again);
}

TEST(test_configurations_keep_zones_and_preference)
{
    static struct fl__roster roster, decoded;
    for (uint64_t seed = 1; seed <= 500; seed++) {
        struct fl__buffer bytes = {0}, plain = {0};
        uint64_t random = seed;
        draw_roster(&random, &roster);
        assert_int_equal(fl__roster_encode(&roster, &bytes), FL_OK);
        assert_int_equal(fl__roster_decode(bytes.data, bytes.size, 100, &decoded), FL_OK);
        assert_memory_equal(&decoded.placement, &roster.placement, sizeof roster.placement);
        assert_int_equal(decoded.skip_count, roster.skip_count);
        memset(&decoded.placement, 0, sizeof decoded.placement);
        assert_int_equal(fl__roster_encode(&decoded, &plain), FL_OK);
        for (int k = 0; k < 20 && bytes.size > plain.size; k++) {
            const size_t at = plain.size + draw(&random) % (bytes.size - plain.size);
            const uint8_t kept = bytes.data[at];
            check_canonical(bytes.data, at, &decoded);
            bytes.data[at] = (uint8_t)draw(&random);
            check_canonical(bytes.data, bytes.size, &decoded);
            bytes.data[at] = kept;
        }
        fl__buffer_release(&bytes);
        fl__buffer_release(&plain);
        const struct fl__member_record second = roster.placement.members[1], none = {.attempts = 0};
        fl__roster_drop(&roster, 0);
        assert_memory_equal(&roster.placement.members[0], &second, sizeof second);
        assert_memory_equal(&roster.placement.members[roster.count], &none, sizeof none);
    }
}

static struct fl__peer_state send_state(const struct fl__peer_state *sent)
{
    struct fl__buffer bytes = {0};
    struct fl__frame frame;
    struct fl__peer_state received;
    fl__frame_put_state(&bytes, sent);
    assert_int_equal(fl__frame_open(bytes.data, bytes.size, &frame), FL_OK);
    assert_int_equal(fl__frame_get_state(&frame, &received), FL_OK);
    fl__buffer_release(&bytes);
    return received;
}

TEST(test_a_state_carries_only_zones_and_obstacles_that_are_known)
{
    struct fl__peer_state got =
        send_state(&(struct fl__peer_state){.zone = "a-1", .obstacle = FL_OBSTACLE_DISK});
    assert_string_equal(got.zone, "a-1");
    assert_int_equal(got.obstacle, FL_OBSTACLE_DISK);
    got = send_state(&(struct fl__peer_state){.zone = "a\"\n", .obstacle = FL_OBSTACLE_NO_QUORUM + 1});
    assert_string_equal(got.zone, "");
    assert_int_equal(got.obstacle, FL_OBSTACLE_UNKNOWN);
}

/* -------------------------------------------------------------------------------------------------- nodes */

/* n0 and n1 are in the zone "near", the others in "far". */
static void open_node(struct nodes *nodes, uint32_t n)
{
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    assert_int_equal(fl_node_zone(nodes->hosts[n].node, n < 2 ? "near" : "far"), FL_OK);
}

static void on_done(void *context, int result)
{
    *(int *)context = result;
}

static int prefer(struct nodes *nodes, uint32_t n, struct fl_preference preference)
{
    int answer = 1;
    const int result = fl_node_prefer(nodes->hosts[n].node, &preference, on_done, &answer);
    for (int k = 0; result == FL_OK && answer == 1 && k < 50; k++)
        nodes_run(nodes, STEP_US);
    return result == FL_OK ? answer : result;
}

static const struct fl_preference only_n0 = {.name_count = 1, .names = {"n0"}}, near = {.zone = "near"};

static void move_to(struct nodes *nodes, uint32_t n)
{
    const uint32_t leader = nodes_await_leader(nodes);
    if (leader != n)
        assert_int_equal(fl_node_transfer(nodes->hosts[leader].node, nodes_status(nodes, n).name), FL_OK);
    nodes_run(nodes, SECOND / 2);
    assert_int_equal(nodes_await_leader(nodes), n);
}

/* n2 leads. */
static void begin(struct nodes *nodes, uint32_t count)
{
    nodes_init(nodes, count, 11);
    for (uint32_t n = 0; n < count; n++)
        open_node(nodes, n);
    nodes_await_leader(nodes);
    nodes_run(nodes, SECOND);
    move_to(nodes, 2);
}

static struct fl_placement placement_of(const struct nodes *nodes, uint32_t n)
{
    struct fl_placement placement;
    fl_node_placement(nodes->hosts[n].node, &placement);
    return placement;
}

/* After how many whole seconds n0 leads; -1: not within `seconds`. A command comes each second. */
static int await_n0(struct nodes *nodes, int seconds)
{
    for (int k = 0; k < seconds; k++) {
        nodes_propose(nodes, 2);
        nodes_run(nodes, SECOND);
        if (nodes_status(nodes, 0).role == FL_LEADER)
            return k;
    }
    return -1;
}

TEST(test_a_crash_loop_gets_ever_longer_waits_across_leaders_and_restarts)
{
    struct nodes nodes;
    begin(&nodes, 3);
    assert_int_equal(prefer(&nodes, 2, only_n0), FL_OK);
    assert_int_equal(await_n0(&nodes, 100), 10);
    for (int wait = 20; wait <= 40; wait *= 2) {
        nodes_must_settle(&nodes, 10 * SECOND);
        for (uint32_t n = 0; n < 3; n++)
            nodes_kill(&nodes, n);
        open_node(&nodes, 1);
        open_node(&nodes, 2);
        nodes_await_leader(&nodes);
        assert_string_equal(placement_of(&nodes, 1).members[0].zone, "near");
        open_node(&nodes, 0);
        assert_in_range(await_n0(&nodes, 100), wait, wait + 2);
    }
    assert_int_equal(placement_of(&nodes, 1).members[0].attempts, 3);
    const fl_term term = nodes_status(&nodes, 0).term;
    nodes_run(&nodes, 301 * SECOND);
    assert_int_equal(nodes_status(&nodes, 0).term, term);
    assert_int_equal(placement_of(&nodes, 1).members[0].attempts, 0);
    nodes_end(&nodes);
}

static bool holds_on_n0(struct nodes_host *host, const struct fl_entry *entry, const char **why)
{
    (void)entry;
    *why = NULL;
    return host == &host->nodes->hosts[0];
}

static void expect_obstacle(struct nodes *nodes, enum fl_obstacle obstacle)
{
    assert_int_equal(await_n0(nodes, 25), -1);
    assert_int_equal(placement_of(nodes, 2).members[0].obstacle, obstacle);
    assert_int_equal(placement_of(nodes, 2).members[0].attempts, 0);
}

static void link_n0(struct nodes *nodes, bool up)
{
    for (uint32_t n = 1; n < 5; n += n == 1 ? 2 : 1) { /* All but the leader. */
        nodes_link(nodes, 0, n, up);
        nodes_link(nodes, n, 0, up);
    }
}

TEST(test_an_unfit_member_gets_no_leadership)
{
    struct nodes nodes;
    static uint64_t disk_free;
    begin(&nodes, 5);
    nodes_close(&nodes, 0);
    disk_free = 1;
    nodes.options.disk_free = &disk_free;
    open_node(&nodes, 0);
    assert_int_equal(prefer(&nodes, 2, only_n0), FL_OK);
    expect_obstacle(&nodes, FL_OBSTACLE_DISK);
    disk_free = 0;
    assert_int_equal(fl_node_drain(nodes.hosts[0].node, true), FL_OK);
    expect_obstacle(&nodes, FL_OBSTACLE_DRAINED);
    assert_int_equal(fl_node_drain(nodes.hosts[0].node, false), FL_OK);
    link_n0(&nodes, false);
    expect_obstacle(&nodes, FL_OBSTACLE_NO_QUORUM);
    link_n0(&nodes, true);
    nodes.holds = holds_on_n0;
    expect_obstacle(&nodes, FL_OBSTACLE_BEHIND);
    fl_node_hold(nodes.hosts[0].node, "its database is full");
    expect_obstacle(&nodes, FL_OBSTACLE_DAMAGED);
    nodes.holds = NULL;
    nodes_finish(&nodes, 0);
    assert_in_range(await_n0(&nodes, 100), 10, 11);
    nodes_end(&nodes);
}

TEST(test_a_drained_leader_decides_by_itself_and_chooses_a_preferred_member)
{
    struct nodes nodes;
    begin(&nodes, 3);
    assert_int_equal(fl_node_drain(nodes.hosts[2].node, true), FL_OK);
    assert_int_equal(prefer(&nodes, 2, (struct fl_preference){.name_count = 1, .names = {"n1"}}), FL_OK);
    nodes_run(&nodes, 30 * SECOND);
    assert_true(placement_of(&nodes, 2).is_held);
    assert_int_equal(fl_node_transfer(nodes.hosts[2].node, NULL), FL_OK);
    nodes_run(&nodes, SECOND);
    assert_int_equal(nodes_await_leader(&nodes), 1);
    assert_int_equal(prefer(&nodes, 1, near), FL_OK);
    assert_int_equal(await_n0(&nodes, 60), -1);
    nodes_end(&nodes);
}

static void on_changed(void *context, const struct fl_change_outcome *outcome)
{
    *(int *)context = outcome->result;
}

TEST(test_no_transfer_begins_while_a_new_member_catches_up)
{
    struct nodes nodes;
    int answer = 1;
    begin(&nodes, 3);
    const struct fl_node_status status = nodes_status(&nodes, 2);
    const struct fl_node_join join = {.contacts = &status.peers[2].member, .contact_count = 1};
    const uint32_t added = nodes_add(&nodes);
    nodes.hosts[added].join = &join;
    open_node(&nodes, added);
    const struct fl_node_status joiner = nodes_status(&nodes, added);
    const struct fl_node_change change = {
        .what = FL_CHANGE_ADD, .name = joiner.name, .address = joiner.peers[0].member.address};
    assert_int_equal(fl_node_change(nodes.hosts[2].node, &change, on_changed, &answer), FL_OK);
    while (nodes_status(&nodes, added).term < status.term)
        nodes_run(&nodes, 100);
    nodes_run(&nodes, 5000);
    fl__memory_hang(nodes.hosts[added].io, fl__world_now(nodes.world) + 30 * SECOND);
    assert_int_equal(prefer(&nodes, 2, only_n0), FL_OK);
    assert_int_equal(answer, FL_OK);
    assert_in_range(await_n0(&nodes, 100), 29, 32);
    assert_true(nodes_status(&nodes, 0).peers[added].voter);
    nodes_end(&nodes);
}

TEST(test_a_leader_with_a_full_log_hands_over_for_that_and_not_for_the_preference)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 14);
    nodes.options.segment_size = 4096;
    for (uint32_t n = 0; n < 3; n++) {
        nodes.options.log_size_max = n == 2 ? 16384 : 1 << 20;
        open_node(&nodes, n);
    }
    nodes_run(&nodes, 5 * SECOND);
    move_to(&nodes, 2);
    nodes.command_size = 200;
    nodes.hosts[2].is_slow_to_save = true; /* So its log is not compacted. */
    for (int k = 0; k < 1000 && nodes_status(&nodes, 2).log_room == FL_OK; k++) {
        nodes_propose(&nodes, 2);
        nodes_run(&nodes, STEP_US);
    }
    assert_int_equal(nodes_status(&nodes, 2).log_room, FL_ELOGFULL);
    assert_int_equal(prefer(&nodes, 2, only_n0), FL_OK);
    assert_true(placement_of(&nodes, 2).is_held);
    assert_int_not_equal(await_n0(&nodes, 30), -1);
    assert_int_equal(nodes_told(&nodes, 2, FL_NODE_YIELDED), 1);
    nodes_end(&nodes);
}

TEST(test_a_restored_cluster_has_no_zones_and_no_preference)
{
    static struct fl__roster roster = {.count = 1, .placement = {{.zone = "a"}, {{"a", 3}}}};
    struct nodes nodes;
    nodes_init(&nodes, 1, 13);
    nodes_open_all(&nodes);
    fl__new_cluster_inherit(nodes.hosts[0].io, &roster, nodes.cluster_id, 1);
    assert_true(fl__placement_record_is_empty(&roster.placement, FL_MEMBERS_MAX));
    nodes_end(&nodes);
}

TEST(test_a_preference_is_refused_or_answered)
{
    struct nodes nodes;
    int answer = 1;
    begin(&nodes, 3);
    assert_int_equal(fl_node_zone(nodes.hosts[0].node, "a b"), FL_EINVAL);
    assert_int_equal(prefer(&nodes, 0, near), FL_ENOTLEADER);
    assert_int_equal(prefer(&nodes, 2, (struct fl_preference){.zone = "mars"}), FL_ENOENT);
    assert_int_equal(prefer(&nodes, 2, (struct fl_preference){.name_count = 2, .names = {"n0", "x"}}),
                     FL_ENOENT);
    assert_int_equal(prefer(&nodes, 2, (struct fl_preference){.name_count = 2, .names = {"n0", "n0"}}),
                     FL_EINVAL);
    assert_int_equal(prefer(&nodes, 2, (struct fl_preference){.name_count = FL_MEMBERS_MAX + 1}), FL_EINVAL);
    nodes_kill(&nodes, 0);
    nodes_kill(&nodes, 1);
    assert_int_equal(prefer(&nodes, 2, near), FL_EUNKNOWN);
    open_node(&nodes, 1);
    nodes_run(&nodes, 5 * SECOND);
    move_to(&nodes, 2);
    assert_int_equal(fl_node_prefer(nodes.hosts[2].node, &near, on_done, &answer), FL_OK);
    assert_int_equal(prefer(&nodes, 2, near), FL_EBUSY);
    nodes_close(&nodes, 2);
    assert_int_equal(answer, FL_ESTOPPED);
    nodes_end(&nodes);
}

TEST(test_at_level_1_zones_are_shown_but_not_recorded)
{
    struct nodes nodes;
    nodes_init(&nodes, 3, 12);
    for (uint32_t n = 0; n < 3; n++) {
        open_node(&nodes, n);
        fl__level_limit(nodes.hosts[n].node, FL__LEVEL_FIRST);
    }
    const uint32_t leader = nodes_await_leader(&nodes);
    nodes_run(&nodes, 3 * SECOND);
    assert_int_equal(prefer(&nodes, leader, near), FL_EVERSION);
    assert_int_equal(nodes_status(&nodes, leader).members, 1);
    assert_string_equal(placement_of(&nodes, 0).members[2].zone, "far");
    nodes_end(&nodes);
}

/* sim_lasting_nodes_test.c - whole nodes serve in spite of faults that last, and each rule that checks this
 * can fail. */
#include "host/node/host.h"
#include "server/state/server.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"

#include <inttypes.h>
#include <string.h>

#include "support/lasting_seed.h"
#include "support/seeds.h"
#include "support/test.h"

#define RUNS_MAX 1000 /* Of a search for a situation. */

static struct fl_sim_options lasting_options(void)
{
    struct fl_sim_options options;
    fl_sim_options_init(&options);
    options.mode = FL_SIM_SERVERS;
    options.lasting_faults = true;
    return options;
}

/* sim_isolation_test looks for the misuses by groups. */
static const char *find_missing(const struct fl_sim_result *reached)
{
    for (uint32_t mark = 0; mark < FL__MISUSE_FIRST; mark++)
        if (fl_sim_mark_is_lasting(mark) && !fl_sim_has_mark(reached, mark))
            return fl_sim_mark_name(mark);
    return NULL;
}

TEST(test_clusters_serve_with_each_lasting_fault)
{
    struct fl_sim_options options = lasting_options();
    struct fl_sim_result reached = {0}, result;
    const uint64_t count = seeds_count(100, 300);
    for (; options.seed <= count || (find_missing(&reached) && options.seed <= seeds_to_search(RUNS_MAX));
         options.seed++) {
        fl_sim_run(&options, &result);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", options.seed, result.text);
        fl__marks_add(&reached, &result);
    }
    if (!seeds_are_brief() && find_missing(&reached))
        fail_msg("never: %s", find_missing(&reached));
    assert_true(fl_sim_has_mark(&reached, FL__MARK_SERVED_ALL)); /* Servers were among them. */
}

/* The successor needs the vote of a member with a slow disk, and the leader would win again before. */
TEST(test_a_leader_that_cannot_serve_waits_for_the_election_of_its_successor)
{
    expect_lasting_seed_passes(1798836380);
}

/* The best successor reaches fewer members, so the leadership would circle back to this leader. */
TEST(test_a_leader_that_is_short_of_space_does_not_hand_over_in_vain)
{
    expect_lasting_seed_passes(1798831105);
}

/* The successor's disk has recovered, but it has written nothing since, and still reports slow syncs. */
TEST(test_a_leader_with_a_full_disk_does_not_wait_longer_for_a_slow_successor)
{
    expect_lasting_seed_passes(1798832320);
}

TEST(test_a_replica_whose_disk_hangs_may_repeat_its_own_command)
{
    expect_lasting_seed_passes(1798851160);
}

/* The leader must drop its log every 20 s, or every 6 s, and a transfer takes longer. */
TEST(test_a_slow_member_need_not_catch_up_with_a_leader_that_is_short_of_space)
{
    expect_lasting_seed_passes(1798906355);
    expect_lasting_seed_passes(1798908740); /* Its syncs take a little less than a time-out. */
}

TEST(test_a_leader_stays_while_a_slow_voter_replaces_its_log_with_a_snapshot)
{
    expect_lasting_seed_passes(1798867730);
}

/* A member that restarts in a loop elects the leader, which then needs the slow voter. */
TEST(test_a_leader_stays_while_a_slow_voter_saves_its_term)
{
    expect_lasting_seed_passes(1798930585);
}

/* Runs the seed as `fairlead sim replay SEED --lasting` does. */
static struct fl_sim_result expect_any_seed_passes(uint64_t seed)
{
    struct fl_sim_options options = lasting_options();
    struct fl_sim_result result;
    options.mode = FL_SIM_ANY;
    options.seed = seed;
    fl_sim_run(&options, &result);
    if (result.failed)
        fail_msg("%s", result.text);
    return result;
}

static void expect_pass_by_exemption(uint64_t seed, uint32_t exemption)
{
    const struct fl_sim_result result = expect_any_seed_passes(seed);
    assert_true(fl_sim_has_exemption(&result, exemption));
}

/* Beside a witness, the only follower applies an entry every three seconds, and writes queue up. */
TEST(test_a_sentinel_client_may_time_out_while_writes_are_held_back)
{
    expect_pass_by_exemption(1556269760, FL__EXEMPT_HELD_BACK);
}

/* Each voter reaches three of four. Only the voter with the small disk reaches no slow one. */
TEST(test_the_operator_frees_space_for_the_only_voter_with_a_fast_majority)
{
    (void)expect_any_seed_passes(1556289475);
}

/* The link between the data nodes is down, so the witness leads. The slow node knows no faster one. */
TEST(test_a_sentinel_client_may_time_out_at_a_slow_node_that_reaches_only_a_witness)
{
    expect_pass_by_exemption(1556309655, FL__EXEMPT_KEPT_BY_SLOW_NODE);
}

/* The leader's disk is full, and it reaches only the witness. That log fills up before the handover. */
TEST(test_a_leader_with_a_full_disk_hands_over_to_a_witness_with_a_full_log)
{
    (void)expect_any_seed_passes(2615146575);
}

/* After a stall of all disks, the node with the full disk wins the election by the witness's vote. */
TEST(test_that_handover_also_ends_the_outage_after_a_stall)
{
    (void)expect_any_seed_passes(1411846905);
}

/* The witness leads. The only healed data node applies slowly, and has missed many entries. */
TEST(test_writes_through_the_other_data_node_count_while_a_healed_witness_leads)
{
    (void)expect_any_seed_passes(4276063250);
}

/* The leader does not reach the witness, so it holds no writes back for the healed, slow follower. */
TEST(test_writes_through_the_leader_count_while_they_outrun_the_only_healed_data_node)
{
    struct fl_sim_options options = lasting_options();
    struct fl_sim_result result;
    options.mode = FL_SIM_ANY;
    options.seed = 699971820;
    options.without = 1u << FL_SIM_DISCOVERY;
    fl_sim_run(&options, &result);
    if (result.failed)
        fail_msg("%s", result.text);
    assert_true(fl_sim_has_exemption(&result, FL__EXEMPT_OUTRUN_FOLLOWER));
}

TEST(test_writes_count_while_they_outrun_one_of_several_followers)
{
    expect_pass_by_exemption(1556274265, FL__EXEMPT_OUTRUN_FOLLOWER);
}

TEST(test_a_seed_gives_the_same_run_again)
{
    struct fl_sim_result first, second;
    for (struct fl_sim_options options = lasting_options(); options.seed <= 4; options.seed++) {
        fl_sim_run(&options, &first);
        fl_sim_run(&options, &second);
        assert_int_equal(first.trace_hash, second.trace_hash);
    }
}

TEST(test_without_leaves_out_lasting_faults_too)
{
    struct fl_sim_result result;
    for (struct fl_sim_options options = lasting_options(); options.seed <= 8; options.seed++) {
        options.without = UINT32_MAX;
        fl_sim_run(&options, &result);
        assert_false(result.failed);
        for (uint32_t mark = 0; fl_sim_mark_name(mark); mark++)
            assert_false(fl_sim_mark_is_lasting(mark) && fl_sim_has_mark(&result, mark));
    }
}

/* ------------------------------------------------------------------------------------ each rule can fail */

/* Does harm that the rules do not know of. It is called at each event of a node while the faults last. */
struct sabotage {
    void (*act)(struct fl__life_node *node, const char *text);
};

static void on_event(void *context, const struct fl_sim_event *event)
{
    const struct sabotage *sabotage = context;
    struct fl__life_node *node = (void *)((uintptr_t)event->node - offsetof(struct fl__life_node, name));
    if (node->life->lasting.is_active && node->life->plan.count == 3 && node->power == FL__POWER_ON)
        sabotage->act(node, event->text);
}

/* Of the seed's own faults, only those in `kept` occur. Not each run has what the sabotage needs. */
static void expect_failure(void (*act)(struct fl__life_node *node, const char *text), uint32_t kept,
                           const char *rule, const char *text)
{
    struct fl_sim_options options = lasting_options();
    struct sabotage sabotage = {act};
    struct fl_sim_result result;
    options.without = ~kept;
    options.tell = on_event;
    options.tell_context = &sabotage;
    for (; options.seed <= RUNS_MAX; options.seed++) {
        fl_sim_run(&options, &result);
        if (strcmp(result.rule, rule) == 0 && strstr(result.text, text))
            return;
    }
    fail_msg("no run breaks %s with \"%s\"", rule, text);
}

static void cut_off(struct fl__life_node *node, const char *text)
{
    (void)text;
    for (uint32_t place = 1; place <= 3; place++)
        fl__world_link(node->life->world, node->number + 1, place, false);
}

TEST(test_a_cluster_without_a_leader_breaks_a1)
{
    expect_failure(cut_off, 0, "A1", "no leader");
}

static void stop_applying_on_n3(struct fl__life_node *node, const char *text)
{
    (void)text;
    node->life->lasting.nodes[FL__MARK_LASTING_APPLY_FAILS - FL__LASTING_FIRST] = 1u << 2;
}

TEST(test_an_able_node_that_does_not_serve_breaks_a1)
{
    expect_failure(stop_applying_on_n3, 0, "A1", "n3 has served no client");
}

static void keep_transferring(struct fl__life_node *node, const char *text)
{
    (void)text;
    node->life->transfer_every = 2 * FL__SECOND;
    if (node->life->transfer_at == FL__NEVER)
        node->life->transfer_at = fl__life_now(node->life);
}

TEST(test_a_leadership_that_circles_breaks_a2)
{
    expect_failure(keep_transferring, 0, "A2", "still changes");
}

static void pause_leader_at_large_command(struct fl__life_node *node, const char *text)
{
    struct fl_sim_life *life = node->life;
    if (strcmp(text, "gets a large command") == 0)
        fl__memory_pause(life->nodes[fl__life_leader(life)].io, fl__life_now(life) + 5 * FL__SECOND);
}

TEST(test_one_needless_election_breaks_a2)
{
    expect_failure(pause_leader_at_large_command, 1u << FL_SIM_LATE, "A2", "without a transfer");
}

static void freeze_n3(struct fl__life_node *node, const char *text)
{
    (void)text;
    node->life->lasting.able &= ~(1u << 2);
    fl__memory_pause(node->life->nodes[2].io, fl__life_now(node->life) + 5 * FL__SECOND);
}

TEST(test_a_request_that_never_ends_on_a_sick_node_breaks_a3)
{
    expect_failure(freeze_n3, 0, "A3", "n3");
}

static void stop_compacting_on_n3(struct fl__life_node *node, const char *text)
{
    (void)text;
    node->life->lasting.nodes[FL__MARK_LASTING_SYNC_FAILS - FL__LASTING_FIRST] = 1u << 2;
}

TEST(test_a_log_that_keeps_growing_breaks_a4)
{
    expect_failure(stop_compacting_on_n3, 0, "A4", "n3");
}

static void lift_cache_limit(struct fl__life_node *node, const char *text)
{
    (void)text;
    fl__cache_limit(node->node->cache, 1u << 30);
    node->node->options.cache_size = UINT64_MAX; /* Also for the entries that all members have. */
}

TEST(test_memory_that_keeps_growing_breaks_a5)
{
    expect_failure(lift_cache_limit, 0, "A5", "memory");
}

/* Each server takes itself for unavailable after a moment without a leader. */
static void send_clients_on_at_once(struct fl__life_node *node, const char *text)
{
    if (node->server && strstr(text, "has lost its leader"))
        node->server->availability.unavailable_since = 1;
}

TEST(test_an_election_that_closes_connections_breaks_a13)
{
    expect_failure(send_clients_on_at_once, 1u << FL_SIM_CRASH, "A13", "closes a connection");
}

/* The last sync of the full n4 took six seconds, because all disks had stalled. */
TEST(test_a_full_node_sends_its_clients_away_after_a_stall)
{
    expect_lasting_seed_passes(1795415790);
}

/* Only n2 reaches all members. All syncs take 4.8 seconds, so its disk fills only every few minutes. */
TEST(test_the_operator_enlarges_a_small_disk_to_which_the_leadership_keeps_returning)
{
    expect_lasting_seed_passes(1795421580);
}

TEST(test_markers_do_not_keep_a_large_command_from_the_room_of_a_slow_member)
{
    expect_lasting_seed_passes(1795432400);
}

/* n5 wins each election with the vote of the restarting n2, because its rival n3 waits for the slow n4. */
TEST(test_the_operator_stops_a_restarting_member_on_which_each_new_leader_depends)
{
    expect_lasting_seed_passes(1795396965);
}

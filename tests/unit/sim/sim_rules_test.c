/* sim_rules_test.c - no rule of the simulator is idle, and its counts say what a run has judged. */
#include "sim/common/rules.h"
#include "sim/durable_machine.h"
#include "sim/nodes/listed_cluster.h"
#include "sim/seed.h"
#include "support/test.h"
#include "support/witness_seeds.h"

/* A campaign of this size must use each rule. The tests stop as soon as all rules have judged a run. */
#define SEEDS_MAX 10000
#define MIXED_SEEDS 200 /* These use all rules but the rare ones, which only whole nodes have. */

struct idle_rules {
    bool in_cores[FL__RULE_COUNT], in_nodes[FL__RULE_COUNT];
};

/* The name of a rule that is still idle; NULL: none is. */
static const char *find_idle(const struct idle_rules *idle)
{
    for (uint32_t rule = 0; rule < FL__RULE_COUNT; rule++)
        if (idle->in_cores[rule] || idle->in_nodes[rule])
            return fl_sim_rule_at(rule)->name;
    return NULL;
}

/* Whether this run of whole nodes is of the kind that has cases for a rare rule. */
static bool may_judge(const struct fl_sim_options *options, uint32_t rule)
{
    if (rule >= FL__RULE_W2 && rule <= FL__RULE_W6)
        return seed_may_have_witnesses(options->seed);
    if (rule >= FL__RULE_M1 && rule <= FL__RULE_M8)
        return options->seed % FL__DURABLE_MACHINE_EVERY != 0 && fl__listed_cluster_is_drawn(options->seed);
    if (rule == FL__RULE_INNOCENT)
        return fl__seed_has_replicas(options);
    return !options->lasting_faults || fl__seed_has_groups(options);
}

static bool may_judge_idle_rule(const struct fl_sim_options *options, const struct idle_rules *idle)
{
    for (uint32_t rule = 0; rule < FL__RULE_COUNT && fl__seed_is_whole(options); rule++)
        if (idle->in_nodes[rule] && may_judge(options, rule))
            return true;
    return false;
}

static void run_and_note(const struct fl_sim_options *options, struct idle_rules *idle)
{
    struct fl_sim_result result;
    fl_sim_run(options, &result);
    if (result.failed)
        fail_msg("seed %llu: %s", (unsigned long long)options->seed, result.text);
    bool *is_idle = result.has_whole_nodes ? idle->in_nodes : idle->in_cores;
    for (uint32_t rule = 0; rule < FL__RULE_COUNT; rule++) {
        const struct fl_sim_rule *row = fl_sim_rule_at(rule);
        if (!fl_sim_has_judged(&result, rule))
            continue;
        is_idle[rule] = false;
        if (!(result.has_whole_nodes ? row->judges_nodes : row->judges_cores))
            fail_msg("%s has judged a kind of run that its row does not name", row->name);
    }
}

static void expect_no_idle_rule(bool is_lasting)
{
    struct idle_rules idle = {0};
    struct fl_sim_options options;
    fl_sim_options_init(&options);
    options.lasting_faults = is_lasting;
    for (uint32_t rule = 0; rule < FL__RULE_COUNT; rule++) {
        const struct fl_sim_rule *row = fl_sim_rule_at(rule);
        idle.in_cores[rule] = row->judges_cores && row->is_lasting == is_lasting;
        idle.in_nodes[rule] = row->judges_nodes && row->is_lasting == is_lasting;
    }
    for (; options.seed <= SEEDS_MAX && find_idle(&idle); options.seed++)
        if (options.seed <= MIXED_SEEDS || may_judge_idle_rule(&options, &idle))
            run_and_note(&options, &idle);
    if (find_idle(&idle))
        fail_msg("the rule %s has judged no run; steer the runs into its situation", find_idle(&idle));
    print_message("all rules have judged a run by seed %llu\n", (unsigned long long)options.seed - 1);
}

TEST(test_no_rule_is_idle)
{
    expect_no_idle_rule(false);
}

TEST(test_no_rule_for_lasting_faults_is_idle)
{
    expect_no_idle_rule(true);
}

/* Without faults, nothing is deleted or damaged. */
TEST(test_a_rule_without_a_case_is_not_counted)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.mode = FL_SIM_SERVERS;
    options.without = UINT32_MAX;
    fl_sim_run(&options, &result);
    assert_false(result.failed);
    assert_true(fl_sim_has_judged(&result, FL__RULE_V1));
    assert_false(fl_sim_has_judged(&result, FL__RULE_S11));
    assert_false(fl_sim_has_judged(&result, FL__RULE_R10));
    assert_false(fl_sim_has_exemption(&result, FL__EXEMPT_DAMAGED_DISK));
}

TEST(test_a_run_of_cores_either_measures_its_recovery_or_names_the_exemption)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    uint32_t exempt_count = 0;
    fl_sim_options_init(&options);
    options.mode = FL_SIM_CORES;
    for (; options.seed <= 30; options.seed++) {
        fl_sim_run(&options, &result);
        const bool is_exempt = fl_sim_has_exemption(&result, FL__EXEMPT_NO_PRE_VOTE);
        assert_int_equal(fl_sim_has_judged(&result, FL__RULE_A6), !is_exempt);
        assert_int_equal(result.recovery_percent > 0, !is_exempt);
        exempt_count += is_exempt;
    }
    assert_in_range(exempt_count, 1, 29);
}

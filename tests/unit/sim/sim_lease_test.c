/* sim_lease_test.c - whole nodes whose leaders are cut off at the worst moments for lease reads and follower
 * commit (src/sim/nodes/leader_faults.c). No read is stale while the clocks keep to what leases assume, and
 * the simulator finds a stale read when they do not.
 *
 * FL_TEST_CASES sets the number of runs, and FL_TEST_LONG=1 makes it large. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"
#include "sim/nodes/life.h"
#include "sim/nodes/listed_cluster.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "support/seeds.h"
#include "support/test.h"

#define RUNS_MAX 300

/* Faults that take much time, and that leases do not depend on. */
#define SLOW_FAULTS                                                                                          \
    (1u << FL_SIM_RESTORE | 1u << FL_SIM_RECOVER | 1u << FL_SIM_UPGRADE | 1u << FL_SIM_LATE |                \
     1u << FL_SIM_SLOW_DISK)

/* Whether the run has three nodes or more, and faults that are aimed at the leader. */
static bool aims_at_leader(const struct fl_sim_options *options)
{
    struct fl_sim_life *life = calloc(1, sizeof *life);
    assert_non_null(life);
    life->options = options;
    life->world = fl__world_create(1);
    fl__plan_draw_life(&life->plan, options->seed, options->without);
    fl__leases_draw(life);
    fl__leader_faults_draw(life);
    const bool aims = life->leader_faults.is_drawn && life->plan.count >= 3;
    fl__world_destroy(life->world);
    free(life);
    return aims && !fl__listed_cluster_is_drawn(options->seed);
}

static struct fl_sim_options make_options(uint32_t drift_percent)
{
    struct fl_sim_options options;
    fl_sim_options_init(&options);
    options.seed = 0;
    options.mode = FL_SIM_SERVERS;
    options.without = SLOW_FAULTS;
    options.lease_drift_percent = drift_percent;
    return options;
}

static struct fl_sim_result run_next(struct fl_sim_options *options)
{
    struct fl_sim_result result;
    do
        options->seed++;
    while (!aims_at_leader(options));
    fl_sim_run(options, &result);
    return result;
}

static void assert_clean(const struct fl_sim_options *options, const struct fl_sim_result *result)
{
    if (result->failed)
        fail_msg("seed %" PRIu64 ": %s", options->seed, result->text);
}

static uint32_t first_missing(const struct fl_sim_result *reached)
{
    uint32_t mark = FL__MARK_FOLLOWER_COMMIT;
    while (mark <= FL__MARK_READ_DEPOSED && fl_sim_has_mark(reached, mark))
        mark++;
    return mark;
}

TEST(test_no_read_is_stale_within_the_assumed_drift)
{
    struct fl_sim_options options = make_options(0);
    struct fl_sim_result reached = {0};
    const uint64_t count = seeds_count(40, 150);
    for (uint64_t k = 0;
         k < count || (k < seeds_to_search(RUNS_MAX) && first_missing(&reached) <= FL__MARK_READ_DEPOSED);
         k++) {
        const struct fl_sim_result result = run_next(&options);
        assert_clean(&options, &result);
        fl__marks_add(&reached, &result);
    }
    if (!seeds_are_brief() && first_missing(&reached) <= FL__MARK_READ_DEPOSED)
        fail_msg("never: %s", fl_sim_mark_name(first_missing(&reached)));
}

TEST(test_a_stale_read_is_found_beyond_the_assumed_drift)
{
    struct fl_sim_options options = make_options(50);
    struct fl_sim_result result = {0};
    for (uint32_t k = 0; k < RUNS_MAX && strcmp(result.rule, "L80") != 0; k++)
        result = run_next(&options);
    assert_non_null(strstr(result.text, "L80: a stale read"));

    /* The same seed is clean at the limit of the assumption. */
    options.lease_drift_percent = 10;
    fl_sim_run(&options, &result);
    assert_clean(&options, &result);
    assert_true(fl_sim_has_mark(&result, FL__MARK_LEASE_READ));

    options.lease_drift_percent = 50;
    options.without |= 1u << FL_SIM_LEASE;
    fl_sim_run(&options, &result);
    assert_clean(&options, &result);
    assert_false(fl_sim_has_mark(&result, FL__MARK_LEASE_READ));
}

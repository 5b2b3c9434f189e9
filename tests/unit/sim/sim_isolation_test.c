/* sim_isolation_test.c - while groups misuse what all groups share, the other groups serve
 * (src/sim/nodes/group_misuse.c).
 *
 * FL_TEST_CASES sets the number of runs for each misuse, and FL_TEST_LONG=1 makes it large. */
#include "sim/nodes/life.h"
#include "sim/seed.h"

#include <inttypes.h>

#include "support/lasting_seed.h"
#include "support/seeds.h"
#include "support/test.h"

#define RUNS_MAX 20 /* Other faults may keep a misuse from having its effect. */

static bool draws(const struct fl_sim_options *options, enum fl__mark mark)
{
    struct fl__life_plan plan;
    fl__plan_draw_life(&plan, options->seed, 0);
    const struct fl__misuse_row *row = fl__group_misuse_draw(&plan, 0).row;
    return fl__seed_has_groups(options) && row && row->mark == mark;
}

static void run_misuse(enum fl__mark mark)
{
    struct fl_sim_result reached = {0}, result;
    struct fl_sim_options options;
    fl_sim_options_init(&options);
    options.mode = FL_SIM_SERVERS;
    options.lasting_faults = true;
    for (uint64_t k = 0; k < seeds_count(1, 8) || (k < RUNS_MAX && !fl_sim_has_mark(&reached, mark)); k++) {
        do
            options.seed++;
        while (!draws(&options, mark));
        fl_sim_run(&options, &result);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", options.seed, result.text);
        fl__marks_add(&reached, &result);
    }
    if (!fl_sim_has_mark(&reached, mark))
        fail_msg("never: %s", fl_sim_mark_name(mark));
}

TEST(test_the_other_groups_serve_beside_each_misuse)
{
    for (enum fl__mark mark = FL__MISUSE_FIRST; mark < FL__MARK_COUNT; mark++)
        run_misuse(mark);
}

/* The mutant failing-transfers-extend-time-outs shows whether this seed still has the case. */
TEST(test_a_command_times_out_on_a_slow_member_whose_transfers_fail)
{
    expect_lasting_seed_passes(3458099800);
}

TEST(test_entries_that_wait_for_room_in_a_full_log_may_stay_in_memory)
{
    expect_lasting_seed_passes(1798825830);
}

/* The seed fails if each of its 64 busy groups makes reads of its own to observe its readiness. */
TEST(test_a_follower_serves_beside_many_groups_on_a_slow_link)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.mode = FL_SIM_SERVERS;
    options.lasting_faults = true;
    options.seed = 3177;
    fl_sim_run(&options, &result);
    if (result.failed)
        fail_msg("%s", result.text);
    assert_true(fl_sim_has_mark(&result, FL__MARK_MISUSE_BURSTS));
}

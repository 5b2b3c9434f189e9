/* sim_releases_test.c - simulated replicas whose program gets new releases.
 *
 * FL_TEST_CASES sets the number of runs, and FL_TEST_LONG=1 makes it large. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"

#include <inttypes.h>

#include "support/seeds.h"
#include "support/test.h"

#define RUNS_MAX 1500 /* One run in a hundred reaches the rarest coverage point. */

static void run(enum fl_sim_mode mode, uint64_t seed, struct fl_sim_result *reached)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.mode = mode;
    options.seed = seed;
    fl_sim_run(&options, &result);
    if (result.failed)
        fail_msg("seed %" PRIu64 ": %s", seed, result.text);
    fl__marks_add(reached, &result);
}

static const char *find_missing(const struct fl_sim_result *reached)
{
    for (uint32_t mark = FL__MARK_BUILD_STOOD_BY; mark <= FL__MARK_CUT_RESCUED; mark++)
        if (!fl_sim_has_mark(reached, mark))
            return fl_sim_mark_name(mark);
    return NULL;
}

TEST(test_no_release_rewrites_what_a_caller_has_seen)
{
    struct fl_sim_result reached = {0};
    for (uint64_t k = 0;
         k < seeds_count(200, 600) || (k < seeds_to_search(RUNS_MAX) && find_missing(&reached)); k++)
        run(FL_SIM_RELEASES, k + 1, &reached);
    if (!seeds_are_brief() && find_missing(&reached))
        fail_msg("never: %s", find_missing(&reached));
}

TEST(test_an_ordinary_campaign_has_releases)
{
    struct fl_sim_result reached = {0};
    for (uint64_t seed = 60; seed < 2000 && !fl_sim_has_mark(&reached, FL__MARK_BUILD_SWITCHED); seed += 100)
        run(FL_SIM_ANY, seed, &reached);
    assert_true(fl_sim_has_mark(&reached, FL__MARK_BUILD_SWITCHED));
}

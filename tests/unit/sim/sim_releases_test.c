/* sim_releases_test.c - simulated replicas whose program gets new releases.
 *
 * FL_TEST_CASES sets the number of runs, and FL_TEST_LONG=1 makes it large. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"

#include <inttypes.h>

#include "support/seeds.h"
#include "support/test.h"

#define RUNS_MAX 600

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
    for (uint32_t mark = FL__MARK_BUILD_PASSED; mark <= FL__MARK_CUT_RESCUED; mark++)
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

TEST(test_the_seeds_that_have_found_bugs_pass)
{
    struct fl_sim_result reached = {0};
    run(FL_SIM_RELEASES, 1071536360, &reached); /* An unadmitted build with a full log saved its replay. */
    run(FL_SIM_RELEASES, 1071536240, &reached); /* A changed build had missed the beginning of the level. */
    run(FL_SIM_RELEASES, 1071538995, &reached); /* Two removals passed the leadership back and forth. */
    run(FL_SIM_RELEASES, 1527781980, &reached); /* The base had a damaged head, and could not be sent. */
    run(FL_SIM_RELEASES, 1527782948, &reached); /* An empty member got a build admitted that cannot load. */
    run(FL_SIM_RELEASES, 1527781146, &reached); /* A local read saw the replay of a later trial. */
    run(FL_SIM_RELEASES, 1153846324, &reached); /* A lack of descriptors ended a trial without a verdict. */
    run(FL_SIM_RELEASES, 1153846557, &reached); /* A void snapshot kept a checkpoint from being saved. */
    run(FL_SIM_RELEASES, 1938088235, &reached); /* Outvoted standbys did not count towards a switch. */
    run(FL_SIM_RELEASES, 1938095111, &reached); /* An outvoted snapshot was as new as the base. */
    run(FL_SIM_RELEASES, 1493403520, &reached); /* Standbys left the leadership to a leaving voter. */
    run(FL_SIM_RELEASES, 1493401638, &reached); /* The level had begun, and no build was listed yet. */
    run(FL_SIM_RELEASES, 2100006476, &reached); /* A void snapshot held up the rollback of a switch. */
    run(FL_SIM_RELEASES, 2200012523, &reached); /* The advice for a cut named the barred build. */
    run(FL_SIM_RELEASES, 2600007369, &reached); /* An outvoted member waited at a marker before the switch. */
    run(FL_SIM_RELEASES, 2600002130, &reached); /* A stop interrupted the replay of an accepted cut. */
    run(FL_SIM_RELEASES, 2600012239, &reached); /* A joiner discards its replay of writes below the level. */
    run(FL_SIM_RELEASES, 2800004585, &reached); /* A joiner without a history had its build admitted. */
    run(FL_SIM_RELEASES, 2800023727, &reached); /* A lost permission ended the promotion of a checkpoint. */
    run(FL_SIM_RELEASES, 2900001633, &reached); /* A member that had stopped at a cut accepted that cut. */
}

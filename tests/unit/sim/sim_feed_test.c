/* sim_feed_test.c - simulated servers that run only the workload of the change feed: each reader's copy has
 * exactly the keys of its revision, or the reader is told COMPACTED (src/sim/workloads/feed.c).
 *
 * FL_TEST_CASES sets the number of runs, and FL_TEST_LONG=1 makes it large. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"
#include "sim/durable_machine.h"
#include "sim/workloads/feed_plan.h"

#include <inttypes.h>
#include <stdint.h>

#include "support/seeds.h"
#include "support/test.h"

#define RUNS_FOR_ALL_MARKS 300

static uint64_t next_seed(uint64_t seed)
{
    do
        seed++;
    while (seed % FL__DURABLE_MACHINE_EVERY == 0 || !fl__sim_feed_plan_draw(seed).is_alone);
    return seed;
}

/* The first coverage point of the feed that was not reached; FL__MARK_COUNT: there is none. */
static uint32_t find_missing(const struct fl_sim_result *reached)
{
    for (uint32_t mark = FL__MARK_FEED_LISTED; mark <= FL__MARK_FEED_RESTORED; mark++)
        if (!fl_sim_has_mark(reached, mark))
            return mark;
    return FL__MARK_COUNT;
}

TEST(test_readers_keep_exact_copies_through_all_faults)
{
    const uint64_t count = seeds_count(80, 150);
    struct fl_sim_result reached = {0}, result;
    struct fl_sim_options options;
    fl_sim_options_init(&options);
    options.mode = FL_SIM_SERVERS;
    for (uint64_t run = 0; run < count || (run < seeds_to_search(RUNS_FOR_ALL_MARKS) &&
                                           find_missing(&reached) < FL__MARK_COUNT);
         run++) {
        options.seed = next_seed(options.seed);
        fl_sim_run(&options, &result);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", options.seed, result.text);
        fl__marks_add(&reached, &result);
    }
    if (!seeds_are_brief() && find_missing(&reached) < FL__MARK_COUNT)
        fail_msg("never: %s", fl_sim_mark_name(find_missing(&reached)));
}

/* sim_rollbacks_test.c - the simulated clusters whose members are put back to older copies. */
#include "sim/common/marks.h"
#include "sim/nodes/rollbacks.h"
#include "support/seeds.h"
#include "support/test.h"

#include <inttypes.h>

TEST(test_members_of_one_leader_never_serve_different_histories)
{
    struct fl_sim_options options;
    struct fl_sim_result result = {0};
    fl_sim_options_init(&options);
    for (options.seed = 1; options.seed <= seeds_count(90, 400); options.seed++) {
        fl__rollbacks_run(&options, &result);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", options.seed, result.text);
    }
    assert_true(fl_sim_has_mark(&result, FL__MARK_MISMATCH));
    assert_true(fl_sim_has_mark(&result, FL__MARK_MISMATCH_COMPACTED));
}

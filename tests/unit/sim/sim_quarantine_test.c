/* sim_quarantine_test.c - simulator runs in which the on-disk state of one member goes wrong. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"
#include "sim/on_disk_machine.h"
#include "support/seeds.h"
#include "support/test.h"

#include <inttypes.h>

#define RUNS_MAX 300

TEST(test_only_wrong_states_are_quarantined_and_they_are_replaced)
{
    const uint64_t count = seeds_count(12, 250);
    uint64_t replaced = 0;
    for (uint64_t run = 1; run <= count || (replaced == 0 && run <= RUNS_MAX); run++) {
        struct fl_sim_options options;
        struct fl_sim_result result;
        fl_sim_options_init(&options);
        options.seed = run * FL__ON_DISK_MACHINE_EVERY;
        options.mode = FL_SIM_SERVERS;
        fl_sim_run(&options, &result);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", options.seed, result.text);
        replaced += fl_sim_has_mark(&result, FL__MARK_OUTVOTED_REPLACED);
    }
    print_message("%" PRIu64 " runs replaced a quarantined state\n", replaced);
    assert_true(replaced > 0);
}

/* lasting_seed.h - runs a seed that once failed, as
 * `fairlead sim replay SEED --lasting --without burst,discovery` does. */
#ifndef FAIRLEAD_TEST_LASTING_SEED_H
#define FAIRLEAD_TEST_LASTING_SEED_H

#include <fairlead/sim.h>

#include "support/test.h"

static inline void expect_lasting_seed_passes(uint64_t seed)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.lasting_faults = true;
    options.without = 1u << FL_SIM_BURST | 1u << FL_SIM_DISCOVERY;
    options.seed = seed;
    fl_sim_run(&options, &result);
    if (result.failed)
        fail_msg("%s", result.text);
}

#endif

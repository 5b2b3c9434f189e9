/* sim.h - what the verbs of `fairlead sim` share: their common options, and how a simulated life is named on
 * a command line. */
#ifndef FL_CLI_SIM_SIM_H
#define FL_CLI_SIM_SIM_H

#include "cli/common/value.h"

#include <stdbool.h>

struct fl__command_line;
struct fl_sim_options;
struct fl_sim_result;

/* Reads the options that these verbs share; the seed is left as it is. */
void fl__sim_options(const struct fl__command_line *call, struct fl_sim_options *options);
/* What stands behind `sim replay` and `sim shrink` to name a life: its seed, what lives, what is left out. */
#define FL__SIM_WORDS_SIZE 512
void fl__sim_words(const struct fl_sim_options *options, char out[FL__SIM_WORDS_SIZE]);

/* Why this failure is no bug, in static storage; NULL: it is one, or the run did not fail. */
const char *fl__sim_why_expected(const struct fl_sim_options *options, const struct fl_sim_result *result);

/* Writes the text to the file. False: the error was printed. */
bool fl__write_file(const char *path, const char *text);

unsigned fl__processors(void); /* At most 256. */

/* Rows of options that several of these verbs have. */
#define ROW_WITHOUT                                                                                          \
    {                                                                                                        \
        .name = "without", .kind = FL__FAULTS, .value = "FAULT,...",                                         \
        .help = "leave out these faults; everything else stays the same"                                     \
    }

#define ROW_LEASE_DRIFT                                                                                      \
    {                                                                                                        \
        .name = "lease-drift", .kind = FL__COUNT, .value = "PERCENT", .min = 1, .max = 75,                   \
        .shown = "up to 10",                                                                                 \
        .help = "nodes use lease reads, and some clocks are this much slower; above 10, expect stale reads"  \
    }

#define ROW_LASTING                                                                                          \
    {                                                                                                        \
        .name = "lasting", .kind = FL__FLAG,                                                                 \
        .help = "leave some faults for good, and check that the cluster still serves"                        \
    }

#define ROW_WHAT                                                                                             \
    {                                                                                                        \
        .name = "what", .kind = FL__CHOICE, .value = "any|cores|servers|releases", .initial = "any",         \
        .help = "what to simulate; any: whole nodes in one seed of five"                                     \
    }

#define ROW_JOBS(HELP)                                                                                       \
    {                                                                                                        \
        .name = "jobs", .letter = 'j', .kind = FL__COUNT, .shown = "one per CPU", .min = 1, .max = 256,      \
        .help = (HELP)                                                                                       \
    }

#endif

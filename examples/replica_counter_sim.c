/* replica_counter_sim.c - runs the callbacks of replica_counter.c, unchanged, through simulated faults.
 *
 *     replica_counter_sim [RUNS] */
#include <fairlead/sim.h>

/* The compiler drops the counter's own main(), so this program needs only libfairlead-sim. */
__attribute__((unused)) static inline int counter_main(int argc, char **argv);
#define main counter_main
#include "replica_counter.c" // NOLINT(bugprone-suspicious-include)
#undef main

static void draw_command(void *context, uint64_t random, struct fl_output *out)
{
    (void)context;
    fl_output_write(out, random % 3 ? "+" : "-", 1);
}

int main(int argc, char **argv)
{
    const struct fl_application counter = {
        .apply = apply, .query = query, .save = save, .load = load, .is_canonical = true};
    const struct fl_sim_replica replica = {
        .application = &counter, .state_size = sizeof(long long), .draw_command = draw_command};
    const unsigned long long runs = argc > 1 ? strtoull(argv[1], NULL, 10) : 1000;
    struct fl_sim_machine machine;
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_replica_machine(&machine, &replica);
    fl_sim_options_init(&options);
    options.machine = &machine;
    for (options.seed = 1; options.seed <= runs; options.seed++) {
        fl_sim_run(&options, &result);
        if (result.failed)
            errx(1, "seed %llu fails: %s", (unsigned long long)options.seed, result.text);
    }
    printf("%llu runs, and no failure\n", runs);
    return 0;
}

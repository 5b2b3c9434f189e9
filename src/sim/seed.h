/* seed.h - runs one seed: draws its plan, runs a time of faults and a time of peace, and gives the
 * verdict. */
#ifndef FL_SIM_SEED_H
#define FL_SIM_SEED_H

#include <stdbool.h>

struct fl__acts;
struct fl__core_plan;
struct fl_sim_options;
struct fl_sim_result;

/* Whether whole nodes live, and not cores alone. */
bool fl__seed_is_whole(const struct fl_sim_options *options);
/* One life by this plan. What is done is written down in *acts, if that is not NULL. */
void fl__seed_live(const struct fl_sim_options *options, const struct fl__core_plan *plan,
                   struct fl__acts *acts, struct fl_sim_result *result);
/* Whether the processes have several groups, if the seed runs whole nodes. */
bool fl__seed_has_groups(const struct fl_sim_options *options);
/* Whether the nodes run replicas, if the seed runs whole nodes. */
bool fl__seed_has_replicas(const struct fl_sim_options *options);

#endif

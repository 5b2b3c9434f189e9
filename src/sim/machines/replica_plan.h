/* replica_plan.h - what a seed draws for a run of replicas: the pace of their threads and clients, and the
 * faults that only replicas have. */
#ifndef FL_SIM_MACHINES_REPLICA_PLAN_H
#define FL_SIM_MACHINES_REPLICA_PLAN_H

#include "replica/dispatcher.h"
#include "sim/machines/replica_history.h"

#define FL__CRAWL_US (35 * FL__SECOND) /* After the faults. It is more than a callback may take. */

struct fl__replica_plan {
    fl_time_us delay_max_us[FL__SAVER + 1];
    fl_time_us request_timeout_us; /* Of the nodes, until the faults end. A short one causes duplicates. */
    fl_time_us crawl_until;        /* Each callback of the victim takes seconds; 0: not in this run. */
    uint64_t queue_size_max, padding_max;
    uint32_t stall_chance, burst_chance, hurry_chance, loss_chance, slow_chance; /* In a thousand. */
    struct fl__chance promises; /* Draws which processes promise never to block. */
    bool has_promises, may_isolate, has_fibers, resumes_packs;
};

/* The plan is zero before. It also adapts the plan of the history's life, and draws the programs. */
void fl__replica_plan_draw(struct fl__replica_plan *plan, struct fl__replica_history *history);

#endif

/* eviction.h - the workload of eviction.c, which makes simulated servers evict keys. */
#ifndef FL_SIM_WORKLOADS_EVICTION_H
#define FL_SIM_WORKLOADS_EVICTION_H

/* The story of a run has this text. There is no bit left for it in fl_sim_result.marks. */
#define FL__TOLD_EVICTION "has evicted keys of the cache"

#endif

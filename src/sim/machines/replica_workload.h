/* replica_workload.h - the application that the simulator's own seeds replicate. */
#ifndef FL_SIM_MACHINES_REPLICA_WORKLOAD_H
#define FL_SIM_MACHINES_REPLICA_WORKLOAD_H

#include <fairlead/sim.h>

extern const struct fl_sim_replica fl__replica_workload;

#endif

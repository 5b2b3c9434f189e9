/* replica_machine.h - runs a replica (fairlead/replica.h) on each simulated node, with clients. */
#ifndef FL_SIM_MACHINES_REPLICA_MACHINE_H
#define FL_SIM_MACHINES_REPLICA_MACHINE_H

#include <fairlead/sim.h>

/* Whether fl_sim_replica_machine() has made it. */
bool fl__is_replica_machine(const struct fl_sim_machine *machine);

#endif

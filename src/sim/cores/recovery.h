/* recovery.h - applies the rules of common/outage.h to bare cores. */
#ifndef FL_SIM_CORES_RECOVERY_H
#define FL_SIM_CORES_RECOVERY_H

#include <fairlead/sim.h>

struct fl__cores;

/* Call it right after fl__cores_heal(). */
void fl__cores_check_recovery(struct fl__cores *cores, struct fl_sim_result *result);
/* Call it after the lasting faults, with the members whose logs are whole. All disks may stall for a
 * while, during which a member may be removed. Then a majority is healed, and checked. */
void fl__cores_check_recovery_from_stall(struct fl__cores *cores, uint32_t whole,
                                         struct fl_sim_result *result);

#endif

/* recovery.h - applies the rules of common/outage.h to whole nodes. A write counts if a healed node has
 * answered it, so it has been forwarded, committed and applied. */
#ifndef FL_SIM_NODES_RECOVERY_H
#define FL_SIM_NODES_RECOVERY_H

#include <fairlead/sim.h>

/* Call it right after the nodes of life->healthy were healed. */
void fl__life_check_recovery(struct fl_sim_life *life);
/* Call it while the lasting faults are in force. All disks may stall for a while, during which a member may be
 * removed and connections are renewed. Then a majority of the able nodes is healed, and checked. */
void fl__life_check_recovery_from_stall(struct fl_sim_life *life);

#endif

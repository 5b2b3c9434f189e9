/* overload.h - makes the groups of a process wait for the CPU.
 *
 * Simulated code takes no time, and a run has only a few groups. So the process gets more groups, which have
 * no node and are always due. Each visit to one of them costs CPU time, and the real groups wait in the same
 * queue. The process still serves its connections between two visits. */
#ifndef FL_SIM_COMMON_OVERLOAD_H
#define FL_SIM_COMMON_OVERLOAD_H

#include <fairlead/groups.h>

#define FL__OVERLOAD_VISIT_US ((fl_time_us)6000) /* More than a turn of the groups' loop. */

/* For `duration_us`, each group waits about `wait_us` for each visit. The engine must be one in memory. */
void fl__overload_begin(struct fl_groups *groups, fl_time_us wait_us, fl_time_us duration_us);

#endif

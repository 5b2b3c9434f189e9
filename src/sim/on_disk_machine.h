/* on_disk_machine.h - a state machine that uses all of fairlead/on_disk.h: positions, batches, and its
 * state as its own snapshot. */
#ifndef FL_SIM_ON_DISK_MACHINE_H
#define FL_SIM_ON_DISK_MACHINE_H

struct fl_sim_machine;

#define FL__ON_DISK_MACHINE_EVERY 8 /* Every second run of a durable machine has this one instead. */
void fl__on_disk_machine_init(struct fl_sim_machine *machine); /* Ends with fl__durable_machine_release(). */

#endif

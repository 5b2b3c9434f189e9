/* durable_machine.h - a state machine that saves its own state, as an embedder's may in a database. It tests
 * fl_node_resume(). */
#ifndef FL_SIM_DURABLE_MACHINE_H
#define FL_SIM_DURABLE_MACHINE_H

struct fl_sim_machine;

#define FL__DURABLE_MACHINE_EVERY 4 /* One of so many runs of servers has this machine instead. */
void fl__durable_machine_init(struct fl_sim_machine *machine);
void fl__durable_machine_release(struct fl_sim_machine *machine);

#endif

/* pauses.h - long work in simulated servers: pauses.c makes their reads and entries pause, and the workload
 * of overrun.c sends entries that exceed a limit. */
#ifndef FL_SIM_MACHINES_PAUSES_H
#define FL_SIM_MACHINES_PAUSES_H

#include <fairlead/io.h>

struct fl__life_node;

void fl__pauses_set(struct fl__life_node *node);        /* Its server has just been opened. */
void fl__pauses_mark(const struct fl__life_node *node); /* Its server is about to be closed. */

#endif

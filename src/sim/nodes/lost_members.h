/* lost_members.h - the members that seemed lost return after a recovery, with their old disks. */
#ifndef FL_SIM_NODES_LOST_MEMBERS_H
#define FL_SIM_NODES_LOST_MEMBERS_H

#include <fairlead/raft.h>

struct fl__life_node;

/* All nodes are off, and `survivor` has just been recovered; in the old cluster it had the incarnation
 * `old_id`. Runs them all for a while, and checks them. The run's own disks and clock stay as they are. */
void fl__lost_members_return(const struct fl__life_node *survivor, fl_id old_id);

#endif

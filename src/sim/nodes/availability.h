/* availability.h - checks that a cluster serves in spite of the faults of lasting_faults.h.
 *
 * Each running node gets one *probe* after the other: some writes and a read. An able node *must serve* if it
 * has links with the leader, or if one able node has links with all running nodes.
 *
 *   A1  Each node that must serve completes a probe within the bound. After a settling time, none fails.
 *   A2  Elections end. An able leader under which the cluster has settled loses its role only by a transfer.
 *   A3  Each request ends within the bound, on every running node.
 *   A4  Each node that must serve compacts an entry within the bound, and keeps no other files that grow.
 *   A5  On these nodes, the memory for entries and messages levels off.
 *
 * The cluster must get through a *calm period*: one term without a failed probe, in which the logs are
 * compacted several times. Then its leader is killed, and it must get through another.
 *
 * Once a majority is healed, the rules of common/outage.h apply. A write counts there if a healed node has
 * answered it, so it has been forwarded, committed and applied. */
#ifndef FL_SIM_NODES_AVAILABILITY_H
#define FL_SIM_NODES_AVAILABILITY_H

struct fl_sim_life;

/* Runs the cluster with lasting faults, and ends them. Call it after the usual faults. */
void fl__availability_check(struct fl_sim_life *life);
/* For the usual faults. Call it right after the nodes of life->healthy were healed. */
void fl__availability_check_recovery(struct fl_sim_life *life);

#endif

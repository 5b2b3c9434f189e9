/* client_reach.h - decides from the voters' probes (client_probe.h) whether clients can reach this node.
 *
 * The *probers* of a voter are the other voters, as far as this node is one of them or is connected to
 * them. A prober without a result counts for neither side.
 *
 *   C1  A voter is *reachable* while most of its probers connect to its client address.
 *   C2  This node becomes *unreachable* when most of its probers have failed to connect for a while. It
 *       stays so until at least as many connect as fail. So a prober that restarts does not end the fault.
 *   C3  An unreachable node has the fault `client_port_blocked` while another voter is reachable, is fit to
 *       lead, and takes clients. The node is then unfit, and handover.h moves the leadership to such a voter.
 *
 * By C3, nothing changes where members reach no client address at all. And every other fault weighs more: if
 * the disks of all reachable voters are full, an unreachable voter is fit again, and takes over. */
#ifndef FL_HOST_PLACEMENT_CLIENT_REACH_H
#define FL_HOST_PLACEMENT_CLIENT_REACH_H

struct fl_node;

/* Runs the probes, and updates node->health and the slots' `is_reachable_successor`. About twice a heartbeat.
 * It does nothing on a node that is no Redis server. */
void fl__client_reach_look(struct fl_node *node);

extern const struct fl__module fl__client_reach_module;

#endif

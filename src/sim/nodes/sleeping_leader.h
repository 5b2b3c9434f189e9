/* sleeping_leader.h - lets a group fall asleep, overloads its processes, and then strikes its leader.
 *
 * Groups also sleep by chance during the other faults. This scene ends half of the runs with groups, and its
 * group gets no request after the strike, so that only the members' own watch can notice the fault.
 *
 *   V19  A follower of the struck leader gives it up within four election time-outs, and the others have a
 *        working leader within ten.
 *   V20  While the processes answer each other, a group that a write has woken keeps its leader, although
 *        each member waits longer than an election time-out for each visit (common/overload.h). */
#ifndef FL_SIM_NODES_SLEEPING_LEADER_H
#define FL_SIM_NODES_SLEEPING_LEADER_H

struct fl_sim_life;

/* If it draws the scene, all faults have ended when it returns. */
void fl__sleeping_leader_strike(struct fl_sim_life *life);

#endif

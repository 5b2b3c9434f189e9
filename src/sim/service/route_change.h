/* route_change.h - lengthens the round trip of all links, while their connections stay open.
 *
 * Other faults delay single messages. This delay lasts until the verdict, so the processes must adapt to it.
 *
 *   V21  If a group committed a large command promptly before the change, it does so again within 25
 *        seconds, in a few of the longer round trips. */
#ifndef FL_SIM_SERVICE_ROUTE_CHANGE_H
#define FL_SIM_SERVICE_ROUTE_CHANGE_H

struct fl_sim_life;

/* If it draws the scene, all faults have ended when it returns. */
void fl__route_change_strike(struct fl_sim_life *life);

#endif

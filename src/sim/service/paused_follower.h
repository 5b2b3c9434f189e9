/* paused_follower.h - pauses a follower of an idle cluster for long, and ends the leader before it resumes.
 *
 * The follower then reads old heartbeats from its buffers, and no recent entry tells the time. In some runs
 * the leadership moves during the pause, so that all its heartbeats of the last term are old. In others, all
 * other processes restart with slow wall clocks, so that the log's clock falls behind the follower's queries.
 *
 *   L91  If only the leader has ended, its successor's clock has not gone back by half of the pause. */
#ifndef FL_SIM_SERVICE_PAUSED_FOLLOWER_H
#define FL_SIM_SERVICE_PAUSED_FOLLOWER_H

struct fl_sim_life;

/* If it draws the scene, all faults have ended when it returns. */
void fl__paused_follower_strike(struct fl_sim_life *life);

#endif

/* situation.h - leads simulated runs of servers into a rare situation.
 *
 * A test must not name a seed for that: the next change of the code leads the seed elsewhere, and the test
 * then checks nothing. So the test steers the runs, the simulator reports the situation with fl__life_tell(),
 * and seeds are tried until it does. */
#ifndef FAIRLEAD_TEST_SITUATION_H
#define FAIRLEAD_TEST_SITUATION_H

#include <stdbool.h>
#include <stdint.h>

struct fl__life_node;

struct situation {
    const char *report;               /* A part of the text of the event that reports it. */
    bool (*may_reach)(uint64_t seed); /* Spares the runs that cannot reach it. NULL: all seeds are run. */
    /* Is called at each event of a node, until it returns true in a run. NULL: the runs are not steered. */
    bool (*steer)(struct fl__life_node *node, const char *text);
};

/* Fails if a run fails, or if none of the first 200 runs reaches the situation. */
void situation_reach(const struct situation *situation);

#endif

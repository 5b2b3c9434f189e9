/* steering.h - aims a run of bare cores at the crossings of rare states.
 *
 * Faults at random times mostly meet a leader and its followers. In a steered run, they follow the moment in
 * which a node enters another state: it campaigns, times out, fetches, wins, hands over, and so on. Then each
 * of these may happen:
 *
 *   - Some of the node's links hold back their messages, or some types of them.
 *   - The messages that would end a candidacy are held back: appends, and all of later terms.
 *   - Some node campaigns at once, so that votes split, or a candidate times out early.
 *   - The next fault, write, read, transfer, snapshot or membership change comes at once, at that node.
 *
 * A new state of the core needs a flag in state_of(). tools/core-conditions shows what the runs miss. */
#ifndef FL_SIM_CORES_STEERING_H
#define FL_SIM_CORES_STEERING_H

#include "scenario/scenario.h"
#include "sim/common/chance.h"

struct fl__cores;

/* Holds back the messages of these types, and those of terms above `term`. */
struct fl__hold {
    fl_time_us until;
    fl_term term;
    uint32_t types; /* A bit for each enum fl_message_type. */
};

struct fl__steering {
    struct fl__chance dice;
    uint32_t states[FL_WORLD_NODES_MAX];
    struct fl__hold links[FL_WORLD_NODES_MAX][FL_WORLD_NODES_MAX]; /* [from][to] */
    struct fl__hold shelters[FL_WORLD_NODES_MAX];                  /* [to] */
    bool is_aimed; /* The next request or fault has a target. */
    uint32_t target;
};

/* Reacts to the states that nodes have entered since the last call. */
void fl__steering_look(struct fl__cores *cores);
/* The packet does not arrive before this time. */
fl_time_us fl__steering_held_until(const struct fl__steering *steering, const struct fl_packet *packet);
/* The node for a fault or a request: the target if there is one, else the drawn node. */
uint32_t fl__steering_aim(const struct fl__steering *steering, uint32_t drawn);

#endif

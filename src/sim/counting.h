/* counting.h - the clients of the simulator's own state machines. They write numbers and read how many there
 * are. A read must count every number that was acknowledged before it (L80), as must the end (L2). */
#ifndef FL_SIM_COUNTING_H
#define FL_SIM_COUNTING_H

#include <fairlead/sim.h>

struct fl__counting {
    struct fl_sim_life *life;
    uint64_t asked, acknowledged; /* Numbers that may have been written, and that have been for sure. */
};

/* Writes a number of 8 bytes, or reads. */
void fl__counting_work(struct fl__counting *counting, struct fl_node *node, uint64_t random);
void fl__counting_acknowledge(struct fl__counting *counting,
                              struct fl_request *request); /* It may be NULL. */
/* In both, `count` is how many numbers the node's state holds. */
void fl__counting_answer(struct fl__counting *counting, uint64_t count, struct fl_request *request,
                         int outcome);
void fl__counting_judge(const struct fl__counting *counting, uint32_t n, uint64_t count);

#endif

/* disputes.h - the operator who chooses a state where no majority decides (host/integrity/dispute.h).
 *
 * The operator leaves the nodes some seconds to agree by themselves, and then chooses a right state if a node
 * that has set its state aside has one. */
#ifndef FL_SIM_MACHINES_DISPUTES_H
#define FL_SIM_MACHINES_DISPUTES_H

struct fl__life_node;
struct fl_sim_life;

void fl__disputes_look(struct fl_sim_life *life); /* At each census. */
/* The node is answering a client with FL_OK. Checks the rule `disputed`. */
void fl__disputes_check_answer(const struct fl__life_node *node);

#endif

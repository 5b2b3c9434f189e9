/* advice.h - tells the operator why a member does not run, and what ends its wait. */
#ifndef FL_HOST_RELEASE_ADVICE_H
#define FL_HOST_RELEASE_ADVICE_H

#include "host/release/tasks.h"

/* Updates the node's machine report, and logs what is new in it. */
void fl__advice_look(struct fl_node *node);
/* Whether a rollout may go on to the next member: this one stands by, and waits only for a majority. */
bool fl__advice_awaits_rollout(const struct fl_node *node);

#endif

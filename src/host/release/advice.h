/* advice.h - tells the operator why a member does not run, and what ends its wait. */
#ifndef FL_HOST_RELEASE_ADVICE_H
#define FL_HOST_RELEASE_ADVICE_H

#include "host/release/tasks.h"

/* Updates the node's machine report, and logs what is new in it. */
void fl__advice_look(struct fl_node *node);
/* Whether the member waits for more than a usual start. */
bool fl__advice_is_due(const struct fl_node *node);
/* Writes the cause and the remedy for the member's own process, whose operator may have no admin port. */
void fl__advice_describe(const struct fl_node *node, char *out, size_t size);
/* Whether a rollout may go on to the next member: this one stands by, and waits only for a majority. */
bool fl__advice_awaits_rollout(const struct fl_node *node);

#endif

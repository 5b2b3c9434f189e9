/* resume.h - continues from a state that the machine already has, and checks that state against the log. */
#ifndef FL_HOST_REPLICATION_RESUME_H
#define FL_HOST_REPLICATION_RESUME_H

#include "host/node/position.h"

/* The machine's state is now at this position. The node does not use it before the log is known to agree. */
void fl__resume_begin(struct fl_node *node, const struct fl__state_position *position);
/* Once a round, while applier.resumed is set: compares what can be compared by now. */
void fl__resume_look(struct fl_node *node);

#endif

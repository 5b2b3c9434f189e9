/* joins.h - a member passes on the requests of nodes that want to join.
 *
 * A joining node is no member yet, so it has no connection to the leader. It asks any member in a probe
 * (net/probe.h), and repeats the probe until the answer has the outcome. A server also shows a login. It
 * first does so without a request, while its directory is unused (discovery_rules.c).
 * See docs/design/node.md#joining. */
#ifndef FL_HOST_MEMBERS_JOINS_H
#define FL_HOST_MEMBERS_JOINS_H

#include "host/net/frame.h"

struct fl_node;

/* With a gate, a member demands a login of each joining node. A server has one. */
struct fl__join_gate {
    /* Judges the login of a question: FL__JOIN_ADMITTED, or one of the states that follow that one. */
    enum fl__join_state (*judge)(void *context, const struct fl__hello *question);
    /* A login was refused, or a request has ended. */
    void (*note)(void *context, const struct fl__hello *question, const struct fl__join_answer *answer);
};

/* From now on the node acts on such requests. Without this call it ignores them. `gate` may be NULL, and must
 * outlive the node. A second call changes nothing. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__joins_accept(struct fl_node *node, const struct fl__join_gate *gate, void *context);
/* Completes the answer to a probe whose sender has passed the check of its certificate. */
void fl__joins_answer(struct fl_node *node, const struct fl__hello *question, struct fl__hello *answer);

extern const struct fl__module fl__joins_module;

#endif

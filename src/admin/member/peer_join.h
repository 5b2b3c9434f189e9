/* peer_join.h - a joining node asks on the peer ports of the members to be added.
 *
 * It asks one member at a time, which passes the request on to the leader (host/members/joins.h). */
#ifndef FL_ADMIN_MEMBER_PEER_JOIN_H
#define FL_ADMIN_MEMBER_PEER_JOIN_H

#include <fairlead/discovery.h>

#include "host/net/frame.h"

struct fl__probe;

/* How far a request to be added has got. */
struct fl__join_progress {
    bool is_added;
    enum fl_change_refusal refusal; /* Of the latest answer. */
    bool is_refused; /* By the leader or for its login, and for a reason that will not pass by itself. */
    char why[512];   /* Until it is added: what the node waits for. */
};

/* What a node asks for. */
struct fl__join_request {
    bool is_learner;
    bool only_adds; /* It does not replace a member of its name. */
    struct fl__join_login login;
};

/* Valid when zeroed. */
struct fl__peer_join {
    struct fl__probe *probe; /* NULL: no question is open. */
    uint32_t turn;           /* Selects the contact. */
    fl_time_us ask_at, pause_us;
    fl_time_us pending_since; /* 0: the contact has no open request of this node. */
};

/* Takes an answer, or asks again if that is due. `plan` has the contacts; NULL: there are none now. */
void fl__peer_join_step(struct fl__peer_join *join, struct fl_node *node,
                        const struct fl_discovery_plan *plan, const struct fl__join_request *request,
                        struct fl__join_progress *progress);
/* Before the node is closed. */
void fl__peer_join_end(struct fl__peer_join *join);

#endif

/* join_gate.h - decides which nodes may join through this server's peer port (host/members/joins.h).
 *
 * A member's certificate is enough. Without one, the node's password must be valid for the user default, and
 * that user must be allowed to change the members. Each outcome is a line in the audit log. */
#ifndef FL_SERVER_ADMIN_JOIN_GATE_H
#define FL_SERVER_ADMIN_JOIN_GATE_H

#include <fairlead/raft.h>

struct fl_server;

/* Once the node is open. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__join_gate_attach(struct fl_server *server);

#endif

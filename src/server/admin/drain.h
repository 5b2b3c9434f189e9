/* drain.h - FAIRLEAD DRAIN: a node sends its clients to other members, because its machine is about to be
 * worked on.
 *
 * A drained node stays a member and keeps the log, but does not lead. Its clients get a moment to finish, and
 * new ones are refused. A node that is being removed from the cluster drains itself. */
#ifndef FL_SERVER_ADMIN_DRAIN_H
#define FL_SERVER_ADMIN_DRAIN_H

#include <fairlead/raft.h>

struct fl__client;
struct fl__command;
struct fl__drain;
struct fl_node_status;
struct fl_server;

struct fl__drain *fl__drain_create(void); /* NULL: no memory. Freed with free(). */

/* Whether the client's last command was an administrative one, such as FAIRLEAD STATUS. */
bool fl__drain_is_operator(const struct fl__client *client);
/* Whether a call may run. If not, fl__drain_complain() refuses it. */
bool fl__drain_allows(const struct fl__client *client, const struct fl__command *command);
void fl__drain_complain(struct fl__client *client);
/* Sends away the clients whose time is over. Also runs fl__validity_round(). */
void fl__drain_round(struct fl_server *server);
void fl__drain_kick(struct fl_server *server); /* Sends away those who were just refused. */
/* If the node is unavailable, closes the connections that it cannot serve, after their pending replies. */
void fl__drain_unserved(struct fl_server *server, const struct fl_node_status *node);
/* The node's status has changed: it may be on its way out of the cluster. */
void fl__drain_notice(struct fl_server *server, const struct fl_node_status *node);

#endif

/* leadership.h - FAIRLEAD CAMPAIGN and FAIRLEAD TRANSFER, and the reasons why a member cannot lead. */
#ifndef FL_SERVER_ADMIN_LEADERSHIP_H
#define FL_SERVER_ADMIN_LEADERSHIP_H

struct fl__reply;
struct fl_server;

/* The reply after fl_node_transfer() has found no voter to take over. It names the reason for each one. */
void fl__leadership_refuse_all(struct fl_server *server, struct fl__reply *reply);

#endif

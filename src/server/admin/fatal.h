/* fatal.h - reports a *fatal entry*: one at which the node has stopped applying its log. */
#ifndef FL_SERVER_ADMIN_FATAL_H
#define FL_SERVER_ADMIN_FATAL_H

struct fl_node_event;
struct fl_server;

/* Logs the entry's command and the way out. The event itself names no command: anybody may read events. */
void fl__fatal_event(const struct fl_server *server, const struct fl_node_event *event);

#endif

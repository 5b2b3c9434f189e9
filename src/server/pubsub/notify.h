/* notify.h - keyspace notifications, and the listener by which the server hears what its store applies.
 *
 * Each node applies every entry, so each node publishes the events to its own subscribers. The setting
 * notify-keyspace-events chooses which ones: the node has one, and so has the cluster. */
#ifndef FL_SERVER_PUBSUB_NOTIFY_H
#define FL_SERVER_PUBSUB_NOTIFY_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__server_notify;
struct fl_server;

/* Classes of events as letters, as in notify-keyspace-events; a set of these is 32 bits. False: no such. */
#define FL__NOTIFY_SIZE 20
FL_MUST_USE bool fl__notify_parse(struct fl__bytes text, uint32_t *classes);
void fl__notify_print(uint32_t classes, char out[FL__NOTIFY_SIZE]); /* Terminated. */
struct fl__server_notify *fl__notify_create(void);                  /* NULL: no memory. Freed with free(). */

/* The classes that this node publishes: those of its own setting, and those of the cluster's. */
uint32_t fl__notify_classes(const struct fl_server *server);
/* Installs the store's listener. It hears keyspace events only if notify-keyspace-events is set. */
void fl__notify_listen(struct fl_server *server);

#endif

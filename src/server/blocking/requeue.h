/* requeue.h - puts back elements that were popped for a blocked client that has disconnected.
 *
 * The node proposes a command that undoes the pop, and repeats it until it is known to be applied. The
 * command has a token of ONCE, so it takes effect once. It never brings back a key that was deleted
 * meanwhile. */
#ifndef FL_SERVER_BLOCKING_REQUEUE_H
#define FL_SERVER_BLOCKING_REQUEUE_H

#include "base/number.h"

struct fl__call;
struct fl__pending;
struct fl_server;

/* Notes the elements in the reply to a waiter that has gone. Their key was to expire at this date; 0:
 * never. */
void fl__requeue_take(struct fl_server *server, uint64_t number, uint32_t database,
                      const struct fl__call *call, int64_t expires_ms);
bool fl__requeue_is_due(const struct fl_server *server); /* The next batch of entries may be proposed. */
/* Writes the next entry of the batch into p. False: there is none, or no memory. */
bool fl__requeue_next(struct fl_server *server, struct fl__pending *p);
/* An entry of the server's own was applied just now, or has failed. No effect unless it returns elements. */
void fl__requeue_ended(struct fl__pending *p, bool is_applied);
void fl__requeue_skip(struct fl_server *server); /* A snapshot is about to replace entries. */
/* The store's listener for deletions: drops the elements for the key, and tells its waiters. */
void fl__requeue_forget(void *server, uint32_t database, struct fl__bytes key);
/* Drops all elements that are still waiting. */
void fl__requeue_release(struct fl_server *server);

#endif

/* delivery.h - ends calls by running their `done`, on the applier. The lock is released meanwhile. */
#ifndef FL_REPLICA_DELIVERY_H
#define FL_REPLICA_DELIVERY_H

#include "replica/dispatcher.h"

/* Without the lock. The table of sessions has changed: ends the calls that it has applied. */
void fl__delivery_end_applied(struct fl__dispatcher *dispatcher);
/* Without the lock. Ends those of these reads that have their outcome in `results`, or all with an error.
 * The caller tells the supervisor which callback comes next. */
void fl__delivery_end_reads(struct fl__dispatcher *dispatcher, struct fl__open_call *calls, size_t count,
                            const struct fl__buffer *results, int error);

/* The others need the lock. */

/* Ends the calls of a taken pack, and releases it. fl__delivery_unlock() must follow. */
void fl__delivery_end_calls(struct fl__dispatcher *dispatcher, struct fl__pack *pack,
                            const struct fl__buffer *results, int error);
/* Releases the lock. Wakes the engine if the caller says so, or if a `done` may have submitted calls. */
void fl__delivery_unlock(struct fl__dispatcher *dispatcher, bool wakes_engine);
/* Ends some calls whose time has come. False: there are none. */
bool fl__delivery_expire(struct fl__dispatcher *dispatcher);

#endif

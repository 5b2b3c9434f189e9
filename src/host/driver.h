/* driver.h - runs the core: events go in, and the work that comes out is carried out.
 *
 * Frames, finished writes and timers only change the core's state when they arrive. Everything that follows
 * from them is done once a turn of the event loop, in the flush. So a burst of events costs one write to
 * disk, and one send to each peer. */
#ifndef FL_HOST_DRIVER_H
#define FL_HOST_DRIVER_H

#include <fairlead/raft.h>

struct fl__transport_events;
struct fl_io_op;
struct fl_node;

/* The callbacks for the node's transport. Their context is the node. */
const struct fl__transport_events *fl__driver_transport_events(void);

FL_MUST_USE int fl__driver_create(struct fl_node *node); /* FL_ENOMEM */
void fl__driver_destroy(struct fl_node *node);
void fl__driver_flush(void *node); /* Carries out what follows from all events since the last flush. */
/* The node must not be freed while it has a timer. A cancelled timer ends in a later turn. Both functions
 * also work if fl__driver_create() has failed. */
bool fl__driver_has_timer(const struct fl_node *node);
void fl__driver_cancel_timer(struct fl_node *node);
/* For a group's engine, before it calls op->done(): makes the tasks due that the completion concerns. */
void fl__driver_on_completion(struct fl_node *node, const struct fl_io_op *op);
/* Begins to load what a heartbeat touches. Among many groups none of it is in the processor's cache, and
 * the misses would otherwise follow one another. */
void fl__driver_prefetch(const struct fl_node *node);

#endif

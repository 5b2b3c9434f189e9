/* orders.h - draws the orders of calls that raft.h allows, and that a simple host never makes:
 *
 *   - A burst: several inputs of any kind come before the next fl_raft_take(), or a crash does.
 *   - The host takes only a part of the work before the next input.
 *   - A vote is durable before log writes that were handed out earlier.
 *   - The host reports a ticket late, twice, or after a later one.
 *   - A tick comes before its deadline, and a connection comes up although it was not reported down.
 *   - fl_raft_hear(), fl_raft_moving() and fl_raft_yield() come in any role.
 *   - The host finds or repairs damage while the node runs, also in several steps.
 *   - The host compacts committed entries that its own log has not stored yet.
 *
 * These calls precede a node's other inputs, so they are most frequent where the most happens. After the
 * healing, only bursts of simultaneous inputs remain. Those take no time, so the bounds of recovery hold. */
#ifndef FL_SIM_CORES_ORDERS_H
#define FL_SIM_CORES_ORDERS_H

#include <stdint.h>

struct fl__cores;

/* The node is about to get an input. This may add packets, but removes none. */
void fl__orders_before_input(struct fl__cores *cores, uint32_t node);
/* The node's `take_at` has come: it takes a part of its work, or all. */
void fl__orders_take(struct fl__cores *cores, uint32_t node);
/* Ends the node's burst and its yield, and repairs damage that it has found since its start. With that
 * damage, a leader could not send its entries, and a former leader could not answer its proposals. */
void fl__orders_heal(struct fl__cores *cores, uint32_t node);

#endif

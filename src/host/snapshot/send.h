/* send.h - sends snapshots to members that lack entries which were compacted.
 *
 * The leader's core says which member is offered one. The receiver then asks any member that has the file for
 * ranges of it. Answers keep within options.catch_up_rate, and an open file stays readable after it is
 * deleted. */
#ifndef FL_HOST_SNAPSHOT_SEND_H
#define FL_HOST_SNAPSHOT_SEND_H

#include <fairlead/raft.h>

struct fl__frame;
struct fl__slot;
struct fl_node;
struct fl_node_job;

/* Handles an ASK. */
FL_MUST_USE int fl__snapshot_send_asked(struct fl_node *node, struct fl__slot *slot,
                                        const struct fl__frame *frame);
fl_time_us fl__snapshot_send_look(struct fl_node *node);
bool fl__snapshot_send_is_busy(const struct fl_node *node); /* A disk operation is in flight. */
/* All transfers share options.catch_up_rate. Each counts the bytes that it sends to a member, and then waits
 * until the time that fl__snapshot_send_allowed_at() returns. A member that commits depend on never waits. */
void fl__snapshot_send_count(struct fl_node *node, const struct fl__slot *slot, uint64_t size);
fl_time_us fl__snapshot_send_allowed_at(const struct fl_node *node, const struct fl__slot *slot);
/* Whether any member is getting a snapshot from here. */
bool fl__snapshot_send_is_asked(const struct fl_node *node);
/* Describes the k-th transfer, from 0. False: there is none. */
FL_MUST_USE bool fl__snapshot_send_fill_job(const struct fl_node *node, uint32_t k, struct fl_node_job *out);

extern const struct fl__module fl__snapshot_send_module;

#endif

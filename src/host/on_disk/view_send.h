/* view_send.h - streams a view of this node's on-disk state to each member that asks for one. */
#ifndef FL_HOST_ON_DISK_VIEW_SEND_H
#define FL_HOST_ON_DISK_VIEW_SEND_H

#include <fairlead/raft.h>

struct fl__frame;
struct fl__slot;
struct fl_node;
struct fl_node_job;

FL_MUST_USE int fl__view_send_create(struct fl_node *node);
/* Handles a VIEW_ASK. */
FL_MUST_USE int fl__view_send_asked(struct fl_node *node, struct fl__slot *slot,
                                    const struct fl__frame *frame);
fl_time_us fl__view_send_look(struct fl_node *node); /* Once a turn; returns when to come again. */
void fl__view_send_end(struct fl_node *node);        /* Closes all views. */
/* Describes at most `room` transfers, and returns their number. */
uint32_t fl__view_send_fill_jobs(const struct fl_node *node, struct fl_node_job *out, uint32_t room);

#endif

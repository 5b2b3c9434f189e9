/* view_receive.h - replaces this node's on-disk state by a view of another member's. */
#ifndef FL_HOST_ON_DISK_VIEW_RECEIVE_H
#define FL_HOST_ON_DISK_VIEW_RECEIVE_H

#include <fairlead/raft.h>

struct fl__frame;
struct fl__slot;
struct fl_node;
struct fl_node_job;

/* Why the node needs another member's state. */
struct fl__view_need {
    fl_index least;   /* The state must hold this entry; 0: there is no need. */
    bool is_unusable; /* The present state must go, even for an older one. */
    bool is_resync;   /* Only some members will do: fl__resync_is_source(). */
};

FL_MUST_USE int fl__view_receive_create(struct fl_node *node);
/* Handles a VIEW. */
FL_MUST_USE int fl__view_receive_take(struct fl_node *node, struct fl__slot *slot,
                                      const struct fl__frame *frame);
/* Once a turn; returns when to come again. */
fl_time_us fl__view_receive_look(struct fl_node *node, const struct fl__view_need *need);
void fl__view_receive_end(struct fl_node *node);
bool fl__view_receive_is_installing(const struct fl_node *node);
bool fl__view_receive_is_paused(const struct fl_node *node); /* After a transfer that has failed. */
/* Since the need began, all connected members have been tried in vain. */
bool fl__view_receive_found_none(const struct fl_node *node);
/* False: no transfer runs. */
FL_MUST_USE bool fl__view_receive_fill_job(const struct fl_node *node, struct fl_node_job *out);

#endif

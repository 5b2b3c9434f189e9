/* save.h - writes the state machine's state into a snapshot file, in the background.
 *
 * At a marker the machine freezes a view of its state (take() in struct fl_snapshots), and goes on applying
 * entries. The view is written a little in each turn. If anything fails, the file is given up and the node
 * goes on; the next marker is another chance. */
#ifndef FL_HOST_SNAPSHOT_SAVE_H
#define FL_HOST_SNAPSHOT_SAVE_H

#include <fairlead/raft.h>

struct fl__entry;
struct fl_node;
struct fl_node_job;

/* Saves only a head, for an on-disk state that is durable up to `index`. The saver must be idle. */
void fl__save_head(struct fl_node *node, fl_index index, uint64_t time_us, struct fl__entry *configuration);
void fl__save_begin(struct fl_node *node);          /* A marker was applied just now. */
void fl__save_for_comparison(struct fl_node *node); /* The same, but only for the state's checksum. */
/* These two are for release/. False: the state cannot be saved now. */
bool fl__save_checkpoint(struct fl_node *node);
bool fl__save_for_trial(struct fl_node *node); /* Only for the checksum, which no other member gets. */
bool fl__save_is_checkpoint(const struct fl_node *node);
/* A checkpoint has only just begun, so a marker should wait for it, and not be missed. */
bool fl__save_delays_marker(const struct fl_node *node);
/* Whether no snapshot of the state may be kept, because the state may contradict what callers were told. That
 * is so for a member in doubt, and for a build that the cluster has not accepted. */
bool fl__save_is_withheld(const struct fl_node *node);
void fl__save_drop(struct fl_node *node);       /* Gives up the view, because a load or a rescue begins. */
fl_time_us fl__save_look(struct fl_node *node); /* Once a turn; returns when to come again. */
bool fl__save_is_busy(const struct fl_node *node);
/* The same, but false while the save waits for the log to be synced, which may never happen. */
bool fl__save_is_working(const struct fl_node *node);
void fl__save_fill_job(const struct fl_node *node, struct fl_node_job *out);

extern const struct fl__module fl__save_module;

#endif

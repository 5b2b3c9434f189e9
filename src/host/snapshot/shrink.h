/* shrink.h - compacts a group's log early, because the logs of all groups take too much space.
 *
 * Each step asks the leader for one snapshot marker, so it works on followers too. A marker also makes the
 * log continue in a new file. So a few steps shrink even an idle log to two small files. */
#ifndef FL_HOST_SNAPSHOT_SHRINK_H
#define FL_HOST_SNAPSHOT_SHRINK_H

#include <fairlead/raft.h>

struct fl_node;

/* Valid when zeroed. */
struct fl__shrink {
    fl_index snapshot, compacted; /* When the last step began. */
    fl_time_us began_at;
    fl_time_us pause_us; /* Doubles with each step that frees nothing. */
};

/* Begins a step, if the log is large and a snapshot can help. Returns whether it has. */
bool fl__shrink_begin(struct fl_node *node);
/* Whether a step is under way. One that has taken many seconds does not count, because it may never end. */
bool fl__shrink_is_running(const struct fl_node *node, fl_time_us now);

#endif

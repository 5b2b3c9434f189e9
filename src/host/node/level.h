/* level.h - the cluster's level: which formats and which meanings of commands are in force.
 *
 * During a rolling upgrade, members run different versions but must apply each entry alike. So the log's
 * configurations set the level, not the version. A leader raises it once all members know a higher one, and
 * it never falls. Below the floor the log takes no commands. level.c lists the levels. */
#ifndef FL_HOST_NODE_LEVEL_H
#define FL_HOST_NODE_LEVEL_H

#include <fairlead/raft.h>

struct fl__roster;
struct fl_error_report;
struct fl_node;

/* For tests and the simulator: the node acts as a version that knows only this level, and whose floor is no
 * higher. 0: no limit. */
void fl__level_limit(struct fl_node *node, uint32_t level);
/* Before the engine runs: every member's state machine has snapshots, so the floor holds at level 1 too. */
void fl__level_require_snapshots(struct fl_node *node);
uint32_t fl__level_floor(const struct fl_node *node);
uint32_t fl__level_known(const struct fl_node *node); /* The highest level that this node supports. */
uint32_t fl__level_of(struct fl_node *node,
                      fl_id id); /* The highest level that a member supports; 0: unknown. */
/* When the core's first turn ran; 0: it has not yet. */
fl_time_us fl__level_opened_at(const struct fl_node *node);
uint32_t fl__node_level(const struct fl_node *node); /* A command proposed now gets at least this level. */
uint32_t fl__level_at(const struct fl_node *node, fl_index index); /* In force at a committed entry. */
/* Whether the cluster has left level 1, which has no snapshots, membership changes, skips or placement. */
bool fl__level_has_snapshots(const struct fl_node *node);
/* Whether commands must wait, because fl__node_level() is below the floor. */
bool fl__level_is_below_floor(const struct fl_node *node);
/* The same, and not only because this node lacks entries that its leader has committed. */
bool fl__level_is_cluster_below_floor(const struct fl_node *node);
/* FL_EVERSION: the log has a level that this node does not know. */
FL_MUST_USE int fl__level_check(const struct fl_node *node, struct fl_error_report *report);

void fl__level_advance(struct fl_node *node); /* Once a turn: a leader raises the level when that is due. */
/* As a leader: appends this configuration, raised to the floor. At level 1, the caller must have checked that
 * the members have snapshots. Returns the result of fl_raft_change(). */
FL_MUST_USE int fl__level_append(struct fl_node *node, struct fl__roster *next);
/* A copy of the newest roster, to be changed and appended at once. The next copy overwrites it. */
struct fl__roster *fl__level_copy_roster(struct fl_node *node);

extern const struct fl__module fl__level_module;

#endif

/* snapshot_files.h - keeps the snapshot files on this node's disk, and compacts the log that they cover.
 *
 * The node keeps two snapshots, and the log since the older one. A new file is first made durable. It is then
 * noted: the log records its id next to the term and vote. Only then is the file that it replaces deleted. So
 * a crash may leave more files than are needed, but never fewer.
 *
 * A file holds the state, and then two copies of its head: terms, configuration, clocks and chunk
 * checksums. */
#ifndef FL_HOST_NODE_SNAPSHOT_FILES_H
#define FL_HOST_NODE_SNAPSHOT_FILES_H

#include <fairlead/raft.h>

#include "host/node/snapshot_state.h"
#include "log/log.h"

/* The newest snapshot that is noted; index 0: there is none. */
struct fl__snapshot_id fl__snapshot_files_newest(const struct fl_node *node);
/* The snapshot that a member is offered: the newest. For an on-disk state it is the older head, if the log
 * continues from it, because a receiver's state is more likely to cover that one. */
struct fl__snapshot_id fl__snapshot_files_offered(const struct fl_node *node);
/* Bytes that a transfer of the state takes, as of the last snapshot or sync; 0: unknown. */
uint64_t fl__snapshot_files_state_size(const struct fl_node *node);
/* The term of an entry, also while an installed snapshot has not yet replaced the log on disk. */
fl_term fl__snapshot_files_term_at(void *node, fl_index index);
/* Has the log note a snapshot. Its file must be complete and durable, and this log must hold its last
 * entry. */
void fl__snapshot_files_add(struct fl_node *node, const struct fl__snapshot_id *snapshot);
/* Compacts the log as far as the noted snapshots allow. Not while `is_noting` is set. */
void fl__snapshot_files_cut_log(struct fl_node *node);
/* Deletes what transfers have left of snapshots before this index. */
void fl__snapshot_files_drop_parts(struct fl_node *node, fl_index below);
/* A save or a transfer has found the disk full: the node frees what it can do without. */
void fl__snapshot_files_need_space(struct fl_node *node, enum fl__shortage shortage);
/* Installs another member's snapshot, whose file is complete and durable. Copies the head's runs. */
void fl__snapshot_files_install(struct fl_node *node, const struct fl__snapshot_id *snapshot,
                                const struct fl__snapshot_head *head);
/* Whether the state machine needs another member's snapshot although the log does not: for a repair, a
 * resync, or to get past a fatal entry. */
bool fl__snapshot_files_awaits_file(const struct fl_node *node);
/* Keeps the configurations that the log had at the start. */
void fl__snapshot_files_found(struct fl_node *node);
/* Keeps a configuration that a repair has brought back. */
void fl__snapshot_files_keep(struct fl_node *node, struct fl__entry *configuration);
/* The first damaged entry up to `last` that may be a configuration or a date offset; NULL: there is none. */
const struct fl__log_hole *fl__snapshot_files_untold(const struct fl_node *node, fl_index last);
/* The state machine has resumed at this entry, and the log agrees. Finds the configuration for its next
 * snapshot. If that entry is not in memory, no snapshot is taken before the next configuration or restart. */
void fl__snapshot_files_resumed(struct fl_node *node, fl_index index);
void fl__snapshot_files_look(struct fl_node *node); /* Once a turn: tells the core what is compacted. */
/* This entry was applied just now: notes a marker or a configuration. */
void fl__snapshot_files_applied(struct fl_node *node, struct fl__entry *entry);
/* The log's writer has taken over the installed snapshot. */
void fl__snapshot_files_taken(struct fl_node *node);

extern const struct fl__module fl__snapshot_files_module;

#endif

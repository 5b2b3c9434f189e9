/* apply.h - hands committed entries to the state machine.
 *
 * Entries are applied in log order, from the cache or from disk, and a bounded number in each turn. The
 * machine may hold an entry, and then nothing after it is applied. The state of this module is in
 * node/applier.h. */
#ifndef FL_HOST_REPLICATION_APPLY_H
#define FL_HOST_REPLICATION_APPLY_H

#include <fairlead/node.h>

#include "log/log.h"

void fl__apply_commit(struct fl_node *node, fl_index commit); /* The commit index has risen. */
void fl__apply_some(struct fl_node *node);                    /* Applies a bounded number of entries. */
void fl__apply_expire(struct fl_node *node, fl_time_us now);
fl_time_us fl__apply_deadline(const struct fl_node *node);
void fl__apply_end(struct fl_node *node); /* Answers the request of an entry that is held. */
/* The state machine now has the state after this entry, which may be an earlier one than before. */
void fl__apply_restart(struct fl_node *node, fl_index applied, uint64_t time_us);

/* The steps that batch.c shares. */

/* The last entry to apply now. The state does not run ahead of a log that may wait for disk space: its
 * snapshot could not be recorded, and so could free no space. */
fl_index fl__apply_limit(const struct fl_node *node);
/* A committed entry, borrowed. NULL: it is not in memory; with `loads`, it is then read from disk. */
struct fl__entry *fl__apply_find(struct fl_node *node, fl_index index, bool loads);
/* The entry as the machine sees it. `time_us` is the highest time up to it. */
struct fl_entry fl__apply_describe(const struct fl_node *node, const struct fl__entry *entry,
                                   uint64_t time_us, bool is_skipped);
/* Once for each entry, in log order. Returns the request that the machine must answer, or NULL. */
struct fl_request *fl__apply_match(struct fl_node *node, const struct fl__entry *entry, bool is_skipped);
void fl__apply_end_hold(struct fl_node *node); /* The machine has applied what it held. */
void fl__apply_tidy(struct fl_node *node);     /* After each round: reads ahead, and trims the cache. */

extern const struct fl__module fl__apply_module;

uint64_t fl__apply_restored_us(const struct fl_node *node, fl_index index); /* As in struct fl_entry. */

#endif

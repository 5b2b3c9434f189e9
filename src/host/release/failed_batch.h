/* failed_batch.h - decides what becomes of a node whose replica could not apply a batch.
 *
 * The replica only reports the failure. This module then takes three steps:
 *
 *   1. If the build is not admitted yet, the failure counts against the build (trial.h). The trial may decide
 *      to discard the state.
 *   2. Unless the state is discarded, the node stops at the entry: it still votes and keeps its log, but it
 *      applies nothing (replication/fatal.h).
 *   3. A node that has stopped rebuilds its state after a pause, and tries the entry again. The cause may
 *      have passed, such as a lack of memory. The pause grows while the same entry fails. */
#ifndef FL_HOST_RELEASE_FAILED_BATCH_H
#define FL_HOST_RELEASE_FAILED_BATCH_H

#include <fairlead/on_disk.h>

struct fl__difference;

struct fl__batch_failure {
    uint32_t applied_count; /* The entries of the batch that precede the failed one. */
    const char *why;
    bool lacks_state; /* The entry is not the cause: load() could not make the empty state before it. */
    /* If it has `must_stop`, the cause is that results differ from those that callers got. Never NULL. */
    const struct fl__difference *difference;
};

/* The plan for step 3. The replica stores it, so that the pauses keep growing when the replica reopens its
 * node. All zero: no batch has failed yet. */
struct fl__batch_retry {
    fl_index failed_at;    /* The entry at which the node has stopped last. */
    fl_time_us retry_at;   /* 0: no retry is planned. */
    fl_time_us retried_at; /* When the present attempt began; 0: none has begun since the failure. */
    fl_time_us pause_us;
};

/* Ends the batch, in place of fl_batch_end(). The node may have closed. */
void fl__failed_batch_end(struct fl_batch *batch, const struct fl__batch_failure *failure,
                          struct fl__batch_retry *retry);
/* Whether the time has come to try the failed entry again. It returns true once for each failure. The replica
 * must then hold back its results (fl__outbox_fence()), and call fl__failed_batch_retry(). */
bool fl__failed_batch_take_due_retry(const struct fl_node *node, struct fl__batch_retry *retry);
void fl__failed_batch_retry(struct fl_node *node, struct fl__batch_retry *retry);

#endif

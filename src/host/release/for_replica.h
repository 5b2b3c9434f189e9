/* for_replica.h - what a replica (src/replica) asks its node, and what it reports to the node.
 *
 * The replica runs the application's callbacks, and knows how they have ended. The node decides what follows
 * from that for the member. These functions keep the replica out of the modules that make those decisions.
 * A batch that has failed is reported to failed_batch.h. All functions run on the node's thread. */
#ifndef FL_HOST_RELEASE_FOR_REPLICA_H
#define FL_HOST_RELEASE_FOR_REPLICA_H

#include <fairlead/node.h>

#include "host/common/machine_report.h"
#include "host/common/release_state.h"
#include "host/node/fatal_state.h"

/* ------------------------------------------------------------------------------------------ serving calls */

bool fl__node_takes_calls(const struct fl_node *node); /* Whether writes and reads may be passed to it. */
/* Whether a read that the leader has confirmed may see the application's state. */
bool fl__node_may_answer_reads(const struct fl_node *node);
/* Whether the state is whole, matches the log, and is no experiment of a trial. Local reads need that. */
bool fl__node_has_real_state(const struct fl_node *node);
/* The same, and the node has no fault that forbids showing the state. */
bool fl__node_may_show_state(const struct fl_node *node);
bool fl__node_has_left(const struct fl_node *node); /* It was removed, and takes no calls any more. */

/* ----------------------------------------------------------------------------------------------- releases */

bool fl__node_is_on_trial(const struct fl_node *node);
bool fl__node_stands_by(const struct fl_node *node);
/* Whether it stands by, and waits only until a majority has its build. */
bool fl__node_awaits_rollout(const struct fl_node *node);

/* ------------------------------------------------------------------------------------ batches and results */

/* What the replica has found in one batch, whether or not the batch has failed. */
struct fl__batch_summary {
    struct fl__agreement agreement; /* The node's before the batch, and the replica's after it. */
    fl_index last_write;            /* The last entry with commands or a timer; 0: the batch has none. */
    bool has_new_process;           /* A process registers in the batch, or writes for the first time. */
    fl_time_us apply_us;            /* How long the callbacks took. */
};

/* How this member's results have compared with the digests in the log, in all its processes. */
struct fl__agreement fl__node_agreement(const struct fl_node *node);
/* The replica takes a batch. `is_strict` is the application's stops_if_results_differ. */
void fl__node_note_batch_begun(struct fl_node *node, bool is_strict);
/* Call it before the batch is ended. */
void fl__node_note_batch_done(struct fl_node *node, const struct fl__batch_summary *summary);
/* Reports a difference without `must_stop`. True: the member is in doubt now, and must serve nothing. */
bool fl__node_note_difference(struct fl_node *node, const struct fl__difference *difference);
void fl__node_note_reset(struct fl_node *node); /* The application returns to its empty state. */

/* -------------------------------------------------------------------------------------------------- saves */

/* What the node knows when it asks for a save. */
struct fl__save_order {
    uint32_t level;
    enum fl__save_kind kind;
    /* Only in a trial, which saves the replayed state, and may then save the loaded checkpoint. */
    bool is_of_checkpoint;
    uint64_t expected_checksum, expected_fingerprint; /* Of the state that this one is compared with. */
};

/* What the application has computed in one save. */
struct fl__save_result {
    struct fl__state_sample state;
    /* Only in a trial, from the application's trial(). */
    bool has_no_verdict;
    char text[FL__PROBLEM_TEXT_SIZE];
};

struct fl__save_order fl__node_save_order(const struct fl_node *node); /* Within fl_snapshots.take(). */
void fl__node_note_saved(struct fl_node *node, const struct fl__save_order *order,
                         const struct fl__save_result *result);
/* The version of a checksum, with the number of the parts of the state that the checksum leaves out. */
uint64_t fl__checksum_version_with_gaps(uint64_t version, uint64_t gap_count);

/* ------------------------------------------------------------------------------------------------ crashes */

/* The process is still running. Call it once in each heartbeat interval: see C1 in replication/crashes.c. */
void fl__node_note_alive(struct fl_node *node);
/* So many earlier processes in a row have died in a callback that saves or loads. Returns for how long the
 * replica must not call that callback. 0: the callback gets another attempt, which the node may delay. */
fl_time_us fl__node_note_callback_deaths(struct fl_node *node, uint32_t deaths, bool is_in_load);

#endif

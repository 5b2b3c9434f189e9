/* load.c - loads a snapshot into the state machine, once the node has discarded its state.
 *
 * The node discards its state at a start, so that it need not replay the log from the first entry, and for
 * the other causes that common/machine_state.h lists. Until it has a new state it votes and follows, but
 * applies nothing, answers no read and forwards no command.
 *
 * One *attempt* tries up to two candidates: usually the newest snapshot, and then the older one. Each chunk
 * is checked before the state machine gets it. If a candidate fails halfway, the state machine is reset and
 * gets the next one. An attempt ends in one of these ways:
 *
 *   - A candidate is loaded. The node applies the log after it.
 *   - No candidate is left, but the log still has its first entry. The node replays the whole log.
 *   - No usable snapshot reaches the beginning of the log, and another copy of a file might help. Usually the
 *     newest snapshot is damaged or missing, or holds a skipped entry. The phase becomes FETCHING, and
 *     integrity/unreadable_snapshot.c gets the file from another member. The next attempt follows after an
 *     election time-out, or as soon as a file has arrived. A cluster's only member has nobody to ask, and
 *     goes out of service.
 *   - Another copy would not help, because load() has refused a file, or the node lacks the memory or the
 *     permission to read it. The phase becomes LOAD_FAILED. The node keeps its files, and the next attempt
 *     follows after a pause that doubles each time.
 *
 * Invariants:
 *   LD1  The state machine gets bytes only while the node has discarded its state.
 *   LD2  A node has a text for fl__load_failure() exactly while it is in the phase LOAD_FAILED. */
#include "host/snapshot/load.h"

#include "host/common/backoff.h"
#include "host/common/module.h"
#include "host/node/host.h"
#include "host/node/snapshot_files.h"
#include "host/replication/apply.h"
#include "host/replication/crashes.h"
#include "host/replication/fatal.h"
#include "host/replication/forward.h"
#include "host/snapshot/missing_terms.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/rescue_backup.h"
#include "host/snapshot/save.h"
#include "log/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The state machine gets a chunk in pieces, one per turn, because some states are slow to load. The size of a
 * piece adapts to the time that the previous one took. Slow bytes may follow fast ones, so the maximum is
 * low: the largest piece of a sorted set with a million members takes 3 ms. */
#define TURN_US ((fl_time_us)1000)
#define PIECE_SIZE_MIN ((size_t)8 << 10)
#define PIECE_SIZE_MAX ((size_t)32 << 10)

enum step {
    IDLE,    /* No file is open. */
    OPENING, /* In this step and the following ones but READY, an operation of the engine is in flight. */
    HEAD,    /* Reads one of the two copies of the head. */
    READY,   /* The next turn hands a piece to the state machine. */
    READING, /* Reads the next chunk. */
    PAUSING, /* Lets the event loop run between two pieces. */
    CLOSING,
};

struct fl__loading {
    enum step step;
    bool has_started; /* The node has decided whether it loads a snapshot at its start. */

    /* The present attempt. */
    bool is_attempt_open;
    /* The index 0 stands for the empty state, which is the last candidate of each attempt. */
    struct fl__snapshot_id candidates[2]; /* Those not yet tried, in their order. */
    bool is_newest_damaged;
    bool is_partly_loaded; /* The state machine has got bytes since its last reset. */
    char cause[128];       /* Why a candidate has failed, if not from damage; empty: none has. */

    /* Between attempts. */
    fl_time_us retry_at;
    fl_time_us pause_us;    /* The last pause in the phase LOAD_FAILED. */
    uint64_t installs_seen; /* snapshots.installs when the last attempt found no snapshot. */
    char failure[160];      /* See fl__load_failure(). */
    fl_index damaged;       /* See fl__load_damaged(). */

    /* The candidate that is being loaded. */
    struct fl__snapshot_id id;
    struct fl_io_file *file;
    struct fl_io_op op;
    uint64_t file_size;
    uint8_t *head_bytes, *chunk, *ahead; /* The next chunk is read while the machine takes one. */
    size_t head_size, chunk_size;
    bool is_second_head, is_checkpoint;
    struct fl__snapshot_head head;
    bool has_begun; /* The state machine has been reset. */
    uint64_t at;    /* The offset in the state at which `chunk` ends. */
    size_t left;    /* Bytes of `chunk` that the state machine has not got yet. */
    size_t piece_size;
    fl_time_us handed_at; /* When the turn with the latest piece began. */
    int64_t read;         /* The result of reading `ahead`: a size, or an error. */
    int error;            /* Not FL_OK: this snapshot is of no use. */
    bool is_refused;      /* load() has returned that error. */
    bool is_busy;         /* The state machine has not taken the last piece, or the end. */
    fl_time_us began_at;
};

static void on_step(struct fl_io_op *op);

static struct fl_io_op *begin_step(struct fl_node *node, enum step step)
{
    struct fl__loading *loading = node->loading;
    loading->step = step;
    loading->op = (struct fl_io_op){.done = on_step, .owner = node};
    return &loading->op;
}

static void release(struct fl__loading *loading)
{
    fl__snapshot_release(&loading->head);
    loading->head = (struct fl__snapshot_head){0};
    free(loading->head_bytes);
    free(loading->chunk);
    free(loading->ahead);
    loading->head_bytes = loading->chunk = loading->ahead = NULL;
}

static void close_file(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    release(loading);
    if (!loading->file) {
        loading->step = IDLE;
        fl__node_wake(node);
        return;
    }
    node->io->vtable->close_file(node->io, begin_step(node, CLOSING), loading->file);
    loading->file = NULL;
}

/* ---------------------------------------------------------------------------------------------- which one */

/* The last entry that is compacted, replaced by an installed snapshot, or of an earlier release. */
static fl_index last_gone(const struct fl_node *node)
{
    fl_index compacted = fl__wal_compacted(node->wal), installed = node->snapshots.installed.index;
    const fl_index gone = compacted > installed ? compacted : installed;
    return gone > node->release.record.base ? gone : node->release.record.base;
}

/* A snapshot that holds a skipped entry is never loaded: F3 of replication/fatal.c. */
static void drop_void(struct fl_node *node)
{
    struct fl__snapshot_id *candidates = node->loading->candidates;
    if (fl__node_is_void_at(node, candidates[1].index))
        candidates[1].index = 0;
    if (!fl__node_is_void_at(node, candidates[0].index))
        return;
    candidates[0] = candidates[1];
    candidates[1].index = 0;
}

/* A trial begins with the older snapshot or the empty state, and a standby with its checkpoint. */
static bool takes_choice_of_release(const struct fl_node *node)
{
    const fl_index chosen = node->release.choice.index, newest = node->loading->candidates[0].index;
    if (node->release.next_load != FL__LOAD_CHOICE || chosen == newest)
        return false;
    if (chosen < newest && node->release.mode != FL__RELEASE_ON_TRIAL)
        return false; /* Only a trial wants to replay history. */
    if (chosen < last_gone(node))
        return false; /* The log no longer has the entries after that file. */
    return !fl__node_is_void_at(node, chosen);
}

static void choose_candidates(struct fl_node *node)
{
    struct fl__snapshot_id *candidates = node->loading->candidates;
    fl__wal_snapshots(node->wal, candidates);
    if (node->snapshots.installed.index > 0) {
        /* The leader's snapshot has replaced the log, so the node's own files lead nowhere. */
        candidates[0] = node->snapshots.installed;
        candidates[1].index = 0;
    }
    drop_void(node);
    if (takes_choice_of_release(node)) {
        candidates[1] = candidates[0];
        candidates[0] = node->release.choice;
    }
}

static void begin_attempt(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    loading->is_attempt_open = true;
    loading->is_newest_damaged = false;
    loading->cause[0] = '\0';
    choose_candidates(node);
}

/* Passes bytes to the state machine's load(). NULL resets the state machine, and a size of 0 ends the
 * state. */
static int hand_over(struct fl_node *node, const void *data, size_t size)
{
    /* LD1. This is asserted in production too, because clients could otherwise see half a state. */
    fl_assert(fl__machine_state_is_discarded(&node->machine_state));
    if (!data) {
        fl__save_drop(node);
        fl__rescue_end(node);
        node->snapshots.events->on_state_discarded(node);
    }
    struct fl__loading *loading = node->loading;
    const int result = node->snapshots.functions.load(node->machine.state, data, size);
    loading->is_partly_loaded = data != NULL;
    loading->is_busy = data && result == FL_EBUSY;
    if (loading->is_busy)
        return FL_OK;
    loading->is_refused = result != FL_OK;
    /* struct fl_replica returns FL_ECANCELED for each failure of the application's load(), so that code says
     * nothing about the cause. */
    if (result == FL_ECANCELED)
        (void)snprintf(loading->cause, sizeof loading->cause, "load() has failed");
    else if (loading->is_refused)
        (void)snprintf(loading->cause, sizeof loading->cause, "load() has failed: %s", fl_error_text(result));
    return result;
}

/* ---------------------------------------------------------------------------------- the end of an attempt */

/* The phase becomes LOAD_FAILED. The node counts as stuck, and so leaves the leadership to other members. */
static void pause_after_failure(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    (void)snprintf(loading->failure, sizeof loading->failure, "cannot restore its state: %s", loading->cause);
    fl__machine_state_add(&node->machine_state, FL__REASON_LOAD_FAILED);
    fl__machine_state_withdraw(&node->machine_state, FL__REASON_NO_SNAPSHOT);
    if (node->fatal.halt.index == 0) /* A node that has stopped at an entry keeps that explanation. */
        (void)snprintf(node->applier.stuck, sizeof node->applier.stuck, "%s", loading->failure);
    loading->is_attempt_open = false;
    loading->pause_us = fl__backoff(loading->pause_us, node->options.election_timeout_us);
    loading->retry_at = node->now + loading->pause_us;
    fl__say(&node->log, FL_LOG_ERROR,
            "%s. It votes and keeps the log, refuses commands and reads, and tries again in %llu ms",
            loading->failure, (unsigned long long)(loading->pause_us / 1000));
}

/* Ends an attempt with any other outcome than LOAD_FAILED. */
static void end_attempt(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    if (loading->failure[0] != '\0' && node->fatal.halt.index == 0)
        node->applier.stuck[0] = '\0';
    loading->failure[0] = '\0';
    loading->is_attempt_open = false;
    loading->pause_us = loading->retry_at = 0;
}

/* The phase becomes FETCHING. */
static void wait_for_repair(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    fl__machine_state_add(&node->machine_state, FL__REASON_NO_SNAPSHOT);
    loading->retry_at = node->now + node->options.election_timeout_us;
    loading->installs_seen = node->snapshots.installs;
}

static void fail_as_only_member(struct fl_node *node)
{
    if (fl__node_is_void_at(node, fl__snapshot_files_newest(node).index))
        fl__node_fail(
            node,
            "the snapshots in %s hold a skipped entry, and there is no other member; recover another node, or restore a backup",
            node->directory);
    else
        fl__node_fail(
            node,
            "no snapshot in %s can be read, the log does not reach back to the beginning, and there "
            "is no other member; put back a copy of the newest file snapshot-*, or restore a backup",
            node->directory);
}

/* No candidate that reaches the beginning of the log is left. */
static void end_without_state(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    const bool is_only_member = node->raft && node->roster.count == 1;
    const bool has_other_cause_than_damage = loading->cause[0] != '\0';
    /* Suppose that the newest snapshot is damaged, and load() has refused the older one. The repaired newest
     * one may still load, so the repair comes first. */
    const bool repair_may_help = loading->is_newest_damaged && !is_only_member;
    if (has_other_cause_than_damage && !repair_may_help) {
        if (loading->is_partly_loaded) /* The part that was loaded may hold memory that the log needs. */
            (void)hand_over(node, NULL, 0);
        pause_after_failure(node);
        return;
    }
    end_attempt(node);
    if (is_only_member)
        fail_as_only_member(node);
    else
        wait_for_repair(node);
    fl__machine_state_withdraw(&node->machine_state, FL__REASON_LOAD_FAILED);
}

/* No candidate is left, but the log begins with its first entry. */
static void begin_with_empty_state(struct fl_node *node)
{
    if (hand_over(node, NULL, 0) != FL_OK) { /* The state machine may hold a part of a rejected snapshot. */
        pause_after_failure(node);
        return;
    }
    end_attempt(node);
    fl__apply_restart(node, 0, 0);
    fl__machine_state_loaded(&node->machine_state);
}

/* --------------------------------------------------------------------------------------------- a
 * candidate */

static void try_next_candidate(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    char path[FL__PATH_MAX];
    if (!loading->is_attempt_open)
        begin_attempt(node);
    /* The empty state also fails this test, unless the log still has its first entry. */
    const bool log_goes_on_from_candidate = loading->candidates[0].index >= last_gone(node);
    if (!log_goes_on_from_candidate) {
        end_without_state(node);
        return;
    }
    loading->id = loading->candidates[0];
    loading->candidates[0] = loading->candidates[1];
    loading->candidates[1].index = 0;
    if (loading->id.index == 0) {
        begin_with_empty_state(node);
        return;
    }
    /* A candidate that is no snapshot of the log is the checkpoint that release/ has chosen. */
    loading->is_checkpoint = loading->id.index > fl__snapshot_files_newest(node).index &&
                             loading->id.index != node->snapshots.installed.index;
    if (loading->is_checkpoint)
        fl__checkpoint_path(node->directory, false, path);
    else
        fl__snapshot_path(node->directory, loading->id.index, false, path, sizeof path);
    loading->began_at = node->now;
    loading->at = loading->left = 0;
    loading->piece_size = PIECE_SIZE_MIN;
    loading->has_begun = loading->is_second_head = loading->is_refused = false;
    loading->error = FL_OK;
    node->io->vtable->open(node->io, begin_step(node, OPENING), path, FL_IO_READ);
}

static bool is_damage(const struct fl__loading *loading, int error)
{
    if (loading->is_refused)
        return false; /* load() gets only checked bytes, so its errors say nothing about the disk. */
    return error == FL_EDAMAGED || error == FL_EIO || error == FL_ENOENT;
}

/* Whether this error of the node's own reading would also occur with an intact copy of the file. */
static bool is_beyond_repair(int error)
{
    return error == FL_ENOMEM || error == FL_EVERSION || fl__is_access_error(error);
}

static const char *describe_error(const struct fl__loading *loading, int error)
{
    return loading->is_refused ? loading->cause : fl_error_text(error);
}

/* A checkpoint is only this node's own copy of its state, so nobody repairs it. */
static void reject_checkpoint(struct fl_node *node, int error)
{
    fl__say(&node->log, FL_LOG_WARN, "cannot use its checkpoint: %s", describe_error(node->loading, error));
    if (is_damage(node->loading, error))
        node->release.checkpoint.id.index = 0;
}

static void report_rejected_snapshot(struct fl_node *node, int error)
{
    const struct fl__loading *loading = node->loading;
    const fl_index index = loading->id.index;
    if (fl__machine_state_has(&node->machine_state, FL__REASON_NO_SNAPSHOT | FL__REASON_LOAD_FAILED))
        return; /* An earlier attempt has reported it. */
    if (is_damage(loading, error))
        fl__tell(node, FL_LOG_ERROR, &(struct fl_node_event){.kind = FL_NODE_DAMAGED, .index = index},
                 "cannot use its snapshot of entry %llu: %s", (unsigned long long)index,
                 fl_error_text(error));
    else
        fl__say(&node->log, FL_LOG_ERROR, "cannot use its snapshot of entry %llu: %s",
                (unsigned long long)index, describe_error(loading, error));
}

static void reject_snapshot(struct fl_node *node, int error)
{
    struct fl__loading *loading = node->loading;
    const fl_index index = loading->id.index;
    const bool is_damaged = is_damage(loading, error);
    if (is_damaged && index > loading->damaged)
        loading->damaged = index;
    if ((is_damaged || loading->is_refused) && index > node->snapshots.unusable)
        node->snapshots.unusable = index;
    report_rejected_snapshot(node, error);
    if (!loading->is_refused && is_beyond_repair(error))
        (void)snprintf(loading->cause, sizeof loading->cause, "%s", fl_error_text(error));
    if (index == fl__snapshot_files_newest(node).index) {
        node->snapshots.repair_chunk = loading->at / FL__CHUNK_SIZE; /* The earlier chunks are intact. */
        loading->is_newest_damaged = is_damaged;
    }
}

/* Gives up the candidate that is being loaded. The next one follows when its file is closed. */
static void reject(struct fl_node *node, int error)
{
    const struct fl__loading *loading = node->loading;
    if (loading->is_refused && loading->id.index > node->release.refused)
        node->release.refused = loading->id.index;
    if (loading->is_checkpoint)
        reject_checkpoint(node, error);
    else
        reject_snapshot(node, error);
    close_file(node);
}

/* -------------------------------------------------------------------------------------------------- bytes */

static void read_head(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    /* The file ends with two copies of the head. */
    const uint64_t at = fl__snapshot_head_at(loading->id.size);
    const uint64_t size = loading->file_size > at ? (loading->file_size - at) / 2 : 0;
    if (size == 0 || size > SIZE_MAX / 4) {
        reject(node, FL_EDAMAGED);
        return;
    }
    if (!loading->head_bytes)
        loading->head_bytes = malloc((size_t)size);
    if (!loading->chunk)
        loading->chunk = malloc(FL__CHUNK_SIZE);
    if (!loading->ahead)
        loading->ahead = malloc(FL__CHUNK_SIZE);
    if (!loading->head_bytes || !loading->chunk || !loading->ahead) {
        reject(node, FL_ENOMEM);
        return;
    }
    loading->head_size = (size_t)size;
    node->io->vtable->read(node->io, begin_step(node, HEAD), loading->file, loading->head_bytes, (size_t)size,
                           at + (loading->is_second_head ? size : 0));
}

/* `read` is the number of bytes that were read, or an error. */
static int decode_head(struct fl__loading *loading, int64_t read)
{
    struct fl__snapshot_id id;
    if (read < 0)
        return (int)read;
    const int result = fl__snapshot_decode(loading->head_bytes, (size_t)read, &loading->head, &id);
    if (result != FL_OK)
        return result;
    if (id.id[0] == loading->id.id[0] && id.id[1] == loading->id.id[1])
        return FL_OK;
    /* The head is intact, but the file is not the one that the log has recorded. */
    fl__snapshot_release(&loading->head);
    loading->head = (struct fl__snapshot_head){0};
    return FL_EDAMAGED;
}

static bool may_try_second_head(const struct fl__loading *loading, int error)
{
    /* A checkpoint may become the only copy of the state from which a new release begins. Other members then
     * fetch it, and a transfer reads the first head. A snapshot has copies on other members. */
    if (loading->is_checkpoint)
        return false;
    return !loading->is_second_head && error != FL_ENOMEM;
}

static void take_head(struct fl_node *node, int64_t read)
{
    struct fl__loading *loading = node->loading;
    const int decoded = decode_head(loading, read);
    if (decoded == FL_OK && loading->head.lacks_state) {
        fl__node_fail(node,
                      "the program that wrote %s kept its state on disk, so the snapshots there hold none; "
                      "start that program, or let this one call fl_node_on_disk()",
                      node->directory);
        close_file(node);
    } else if (decoded == FL_OK) {
        loading->step = READY;
    } else if (may_try_second_head(loading, decoded)) {
        loading->is_second_head = true;
        read_head(node);
    } else {
        reject(node, decoded);
    }
}

/* After a start without a readable head, the first loaded snapshot supplies what the heads had stored. */
static void learn_from_head(struct fl_node *node, const struct fl__snapshot_head *head)
{
    if (!fl__machine_state_has(&node->machine_state, FL__REASON_NO_HEAD))
        return;
    fl__missing_terms_learn(node, head);
    if (fl__wall_learn(&node->wall, head->index, head->wall_ahead_us) != FL_OK)
        fl__node_fail(node, "memory ran out for the log's wall-clock records; give it more, then start the "
                            "node again");
    fl__machine_state_withdraw(&node->machine_state, FL__REASON_NO_HEAD);
}

/* The state machine now has the state after the snapshot's last entry. */
static void finish(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    struct fl__applier *applier = &node->applier;
    const struct fl__snapshot_head *head = &loading->head;
    end_attempt(node);
    loading->is_partly_loaded = false;
    /* A refusal by load() is forgotten once the file has loaded. A file that was damaged stays suspect. */
    if (head->index == node->snapshots.unusable)
        node->snapshots.unusable = loading->damaged;
    const bool has_skipped = applier->applied > 0 && applier->applied < head->index;
    fl__apply_restart(node, head->index, head->time_us);
    fl__clock_observe(&node->clock, node->now, head->time_us);
    fl__entry_release(node->snapshots.configuration);
    node->snapshots.configuration = fl__entry_hold(head->configuration);
    if (node->snapshots.on_configuration)
        node->snapshots.on_configuration(node, true);
    fl__forward_skipped(node, head->term);
    fl__tell(node, FL_LOG_INFO, &(struct fl_node_event){.kind = FL_NODE_LOADED, .index = head->index},
             "restored the state after entry %llu from a snapshot%s: %llu bytes in %llu ms",
             (unsigned long long)head->index, has_skipped ? ", without the entries that it lacked" : "",
             (unsigned long long)head->size,
             (unsigned long long)((fl__node_now(node) - loading->began_at) / 1000));
    learn_from_head(node, head);
    fl__machine_state_loaded(&node->machine_state);
    if (head->index >= node->release.refused)
        node->release.refused = 0;
    if (head->index == node->snapshots.quarantine.received) {
        /* The state now comes from another member. A replay of this node's earlier files need not lead to
         * it. */
        node->release.since = head->index;
    }
    node->snapshots.events->on_loaded(node, head->index);
    close_file(node);
}

static size_t next_size(const struct fl__loading *loading, uint64_t at)
{
    uint64_t left = loading->head.size - at;
    return left < FL__CHUNK_SIZE ? (size_t)left : FL__CHUNK_SIZE;
}

static void choose_piece(struct fl__loading *loading, fl_time_us now)
{
    const fl_time_us took = now - loading->handed_at;
    if (took > 2 * TURN_US && loading->piece_size > PIECE_SIZE_MIN)
        loading->piece_size /= 2;
    else if (took < TURN_US && loading->piece_size < PIECE_SIZE_MAX)
        loading->piece_size *= 2;
    loading->handed_at = now;
}

/* Hands the next piece of the chunk to the state machine. */
static int hand_on(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    const uint8_t *from = loading->chunk + loading->chunk_size - loading->left;
    choose_piece(loading, node->io->vtable->now(node->io));
    const size_t size = loading->left < loading->piece_size ? loading->left : loading->piece_size;
    const int result = hand_over(node, from, size);
    loading->left -= loading->is_busy ? 0 : size;
    return result;
}

/* Reads the chunk at `at`, if there is one, while the state machine loads the previous one. */
static void read_ahead(struct fl_node *node, uint64_t at)
{
    struct fl__loading *loading = node->loading;
    size_t size = next_size(loading, at);
    if (size > 0)
        node->io->vtable->read(node->io, begin_step(node, READING), loading->file, loading->ahead, size, at);
}

/* Checks the chunk that was read ahead, and hands over its first piece. */
static int take_chunk(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    uint8_t *chunk = loading->ahead;
    int64_t read = loading->read;
    size_t size = next_size(loading, loading->at);
    if (read < 0)
        return (int)read;
    loading->ahead = loading->chunk;
    loading->chunk = chunk;
    read_ahead(node, loading->at + size);
    if ((size_t)read != size ||
        fl__snapshot_checksum(chunk, size) != loading->head.checksums[loading->at / FL__CHUNK_SIZE])
        return FL_EDAMAGED;
    loading->at += size;
    loading->chunk_size = loading->left = size;
    return hand_on(node);
}

static bool has_handed_over_all(const struct fl__loading *loading)
{
    return loading->has_begun && loading->at == loading->head.size && loading->left == 0;
}

/* Makes the next call of the state machine's load(): the reset, a piece, or the end. */
static int hand_over_next(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    if (!loading->has_begun) {
        loading->has_begun = true;
        read_ahead(node, 0);
        return hand_over(node, NULL, 0);
    }
    if (loading->left > 0)
        return hand_on(node);
    if (has_handed_over_all(loading))
        return hand_over(node, "", 0);
    return take_chunk(node);
}

/* Hands over the next piece, or finishes. */
static void go_on(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    const bool is_last = has_handed_over_all(loading);
    const int result = loading->error != FL_OK ? loading->error : hand_over_next(node);
    if (loading->step == READING) {
        loading->error = result; /* It is handled when the read ahead has ended. */
        return;
    }
    if (result != FL_OK)
        reject(node, result);
    else if (loading->is_busy)
        node->io->vtable->timer(node->io, begin_step(node, PAUSING), node->now + TURN_US);
    else if (is_last)
        finish(node);
    else
        node->io->vtable->timer(node->io, begin_step(node, PAUSING), 0);
}

static void on_step(struct fl_io_op *op)
{
    struct fl_node *node = op->owner;
    struct fl__loading *loading = node->loading;
    fl__node_now(node);
    fl__node_wake(node);
    if (loading->step == OPENING && op->result >= 0) {
        loading->file = op->file;
        loading->file_size = (uint64_t)op->result;
    }
    if (loading->step == CLOSING)
        loading->step = IDLE;
    else if (node->is_closing)
        close_file(node);
    else if (loading->step == PAUSING)
        loading->step = READY;
    else if (loading->step == HEAD)
        take_head(node, op->result);
    else if (loading->step == READING) {
        loading->read = op->result;
        loading->step = READY;
    } else if (op->result < 0)
        reject(node, (int)op->result);
    else
        read_head(node);
}

/* -------------------------------------------------------------------------------------------------- turns */

/* Whether the next attempt must not begin yet. release/ may be renaming the file to load, or may still lack
 * the snapshot from which its release begins. Or an earlier process has died while it loaded. */
static bool is_held_back(struct fl_node *node)
{
    if (node->release.next_load == FL__LOAD_POSTPONED)
        return true;
    return node->fatal.delays_load && fl__crashes_maybe_delay(node);
}

static bool must_load_at_start(struct fl_node *node)
{
    if (fl__machine_state_has(&node->machine_state, FL__REASON_NO_HEAD))
        return true; /* Even a resumed state is of no use, because the dates of the entries are unknown. */
    if (is_held_back(node))
        return true; /* The node must apply nothing before it knows what it will load. */
    if (node->applier.applied != 0 || !node->snapshots.is_given)
        return false; /* The state machine has resumed its own state, or takes no snapshots. */
    choose_candidates(node);
    return node->loading->candidates[0].index > 0;
}

static void maybe_discard_state(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    const bool is_start = !loading->has_started;
    loading->has_started = true;
    const bool lacks_next_entry = node->applier.applied < last_gone(node);
    if (lacks_next_entry || (is_start && must_load_at_start(node)))
        fl__machine_state_add(&node->machine_state, FL__REASON_DISCARDED);
}

static bool is_attempt_due(const struct fl_node *node)
{
    const struct fl__loading *loading = node->loading;
    if (!fl__machine_state_has(&node->machine_state, FL__REASON_NO_SNAPSHOT | FL__REASON_LOAD_FAILED))
        return true; /* It is the first attempt. */
    if (fl__snapshot_receive_is_busy(node) || node->snapshots.is_noting)
        return false; /* A file is on its way, and the attempt would only try the old ones again. */
    const bool has_got_file = fl__machine_state_has(&node->machine_state, FL__REASON_NO_SNAPSHOT) &&
                              node->snapshots.installs != loading->installs_seen;
    return has_got_file || node->now >= loading->retry_at;
}

static void advance(struct fl_node *node)
{
    struct fl__loading *loading = node->loading;
    if (loading->step == READY && last_gone(node) > loading->id.index) {
        loading->is_attempt_open = false; /* The log now begins after a newer snapshot. */
        loading->retry_at = 0;
        close_file(node);
        return;
    }
    if (loading->step == IDLE && is_held_back(node)) {
        loading->is_attempt_open = false; /* The candidates may be others afterwards. */
        return;
    }
    if (node->applier.applying != FL__APPLYING_NOTHING)
        return; /* The state machine is still at work on an entry of the old state. */
    if (loading->step == READY)
        go_on(node);
    else if (loading->step == IDLE && (loading->is_attempt_open || is_attempt_due(node)))
        try_next_candidate(node);
}

fl_time_us fl__load_look(struct fl_node *node)
{
    maybe_discard_state(node);
    if (!fl__machine_state_is_discarded(&node->machine_state))
        return UINT64_MAX;
    if (!node->snapshots.is_given) {
        fl__node_fail(node,
                      "its log begins with a snapshot, and this program loads none; start the program that "
                      "wrote it, or let this one call fl_node_snapshots()");
        return UINT64_MAX;
    }
    if (!node->is_failed)
        advance(node);
    return node->loading->retry_at > node->now ? node->loading->retry_at : UINT64_MAX;
}

static void check(const struct fl_node *node)
{
    const struct fl__loading *loading = node->loading;
    const bool is_discarded = fl__machine_state_is_discarded(&node->machine_state);
    if (loading->step != IDLE && loading->step != CLOSING)
        fl_assert(is_discarded); /* LD1 */
    fl_assert((node->machine_state.phase == FL__PHASE_LOAD_FAILED) ==
              (loading->failure[0] != '\0')); /* LD2 */
}

static void on_close(struct fl_node *node)
{
    if (node->loading->step == READY)
        close_file(node);
}

bool fl__load_is_busy(const struct fl_node *node)
{
    return node->loading->step != IDLE;
}

const char *fl__load_failure(const struct fl_node *node)
{
    return node->machine_state.phase == FL__PHASE_LOAD_FAILED ? node->loading->failure : NULL;
}

fl_index fl__load_damaged(const struct fl_node *node)
{
    return node->loading->damaged;
}

const struct fl__entry *fl__load_configuration(const struct fl_node *node)
{
    return node->loading->head.configuration;
}

void fl__load_fill_job(const struct fl_node *node, struct fl_node_job *out)
{
    const struct fl__loading *loading = node->loading;
    *out = (struct fl_node_job){.kind = FL_JOB_LOAD,
                                .index = loading->id.index,
                                .done = loading->at,
                                .size = loading->id.size,
                                .time_us = node->now - loading->began_at};
}

const struct fl__module fl__load_module = {
    .state_offset = offsetof(struct fl_node, loading),
    .state_size = sizeof(struct fl__loading),
    .on_close = on_close,
    .is_busy = fl__load_is_busy,
    .check = check,
};

/* rescue_backup.c - produces the bytes of a snapshot file for a caller, without a disk.
 *
 * A machine gives one view of its state at a time, so a rescue cancels a running save, and no save begins
 * during a rescue. The cursor changes with each piece: a reader that has lost a piece gets an error, not a
 * gap.
 *
 * Invariants:
 *
 *   B1. While the view is read, each full chunk has its checksum, and the end of the file is not encoded yet.
 *   B2. After the view, the last chunk has its checksum too, and the reader is within the encoded end. */
#include "host/snapshot/rescue_backup.h"

#include "host/common/application.h"
#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/snapshot/save.h"

#include <stdlib.h>
#include <string.h>

#define IDLE_US 60000000u /* A reader that is silent for so long counts as gone. */
#define NEW_CURSOR 0      /* The caller passes this cursor to begin a rescue. */

struct fl__rescue {
    uint64_t cursor;    /* The caller must pass this value for the next piece. */
    fl_time_us read_at; /* When the caller last asked for a piece. */
    void *view;         /* NULL: the whole state was read. */
    struct fl__snapshot_head head;
    struct fl__buffer runs, checksums;
    struct fl__buffer end; /* What follows the state in the file. */
    size_t end_read;
    uint8_t chunk[FL__CHUNK_SIZE]; /* The pieces of the current chunk, which are kept for its checksum. */
};

void fl__rescue_end(struct fl_node *node)
{
    struct fl__rescue *rescue = node->rescue;
    if (!rescue)
        return;
    if (rescue->view)
        node->snapshots.functions.release(node->machine.state, rescue->view);
    fl__entry_release(rescue->head.configuration);
    fl__buffer_release(&rescue->runs);
    fl__buffer_release(&rescue->checksums);
    fl__buffer_release(&rescue->end);
    free(rescue);
    node->rescue = NULL;
}

/* Whether a batch of entries waits for the rescue. A machine that cannot apply entries while its view is read
 * says so through is_urgent(). */
static bool blocks_batch(const struct fl_node *node, const struct fl__rescue *rescue)
{
    const struct fl_snapshots *functions = &node->snapshots.functions;
    if (!rescue->view || node->applier.batch_count == 0)
        return false;
    return functions->is_urgent && functions->is_urgent(node->machine.state, rescue->view);
}

fl_time_us fl__rescue_look(struct fl_node *node)
{
    const struct fl__rescue *rescue = node->rescue;
    if (!rescue)
        return UINT64_MAX;
    const fl_time_us patience_us = blocks_batch(node, rescue) ? node->options.request_timeout_us : IDLE_US;
    if (node->now < rescue->read_at + patience_us)
        return rescue->read_at + patience_us;
    fl__rescue_end(node);
    return UINT64_MAX;
}

/* Lists the first entry of each term, by bisection. The terms come from the core, because the log's writer
 * may have stopped before an applied entry. */
static void collect_runs(const struct fl_raft *raft, struct fl__rescue *rescue)
{
    for (fl_index first = 1; first <= rescue->head.index; rescue->head.run_count++) {
        const struct fl_run run = {.term = fl_raft_term_at(raft, first), .first = first};
        fl__buffer_put(&rescue->runs, &run, sizeof run);
        for (fl_index end = rescue->head.index + 1; first < end;) {
            const fl_index middle = first + (end - first) / 2;
            if (fl_raft_term_at(raft, middle) == run.term)
                first = middle + 1;
            else
                end = middle;
        }
    }
}

/* Whether the machine's state is that after the applied entry, and not half loaded or half changed. */
static bool is_state_whole(const struct fl_node *node)
{
    return !fl__machine_state_is_missing(&node->machine_state) &&
           !fl__machine_state_is_ruined(&node->machine_state);
}

static bool has_state_to_rescue(const struct fl_node *node)
{
    if (!node->raft || node->options.is_witness || !is_state_whole(node))
        return false;
    if (node->release.mode == FL__RELEASE_ON_TRIAL || node->release.mode == FL__RELEASE_STANDS_BY)
        return false; /* The cluster has not accepted the state that this build computes. */
    if (node->applier.resumed != 0)
        return false; /* The log has not yet confirmed the position at which the machine resumed. */
    /* The file's head must name the members, and the term of the last entry. */
    return node->snapshots.configuration && fl_raft_term_at(node->raft, node->applier.applied) != 0;
}

static int begin(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    if (!has_state_to_rescue(node))
        return FL_EUNAVAILABLE;
    /* A view can be taken only between two batches, and under load some batch is always open. So the next
     * batch waits a moment for the caller's next try. */
    applier->paused_until =
        applier->batch_count > 0 ? fl__node_now(node) + node->options.election_timeout_us / 4 : 0;
    if (applier->applying != FL__APPLYING_NOTHING && applier->applying != FL__APPLYING_AGAIN)
        return FL_EBUSY;
    fl__rescue_end(node);
    fl__save_drop(node);
    struct fl__rescue *rescue = calloc(1, sizeof *rescue);
    if (!rescue)
        return FL_ENOMEM;
    rescue->view = node->snapshots.functions.take(node->machine.state);
    if (!rescue->view) {
        free(rescue);
        return FL_EBUSY;
    }
    rescue->head = (struct fl__snapshot_head){.index = applier->applied,
                                              .term = fl_raft_term_at(node->raft, applier->applied),
                                              .time_us = applier->time_us,
                                              .wall_ahead_us = fl__wall_at(&node->wall, applier->applied),
                                              .level = fl__level_at(node, applier->applied),
                                              .configuration = fl__entry_hold(node->snapshots.configuration)};
    memcpy(rescue->head.cluster_id, node->identity.cluster_id, sizeof rescue->head.cluster_id);
    collect_runs(node->raft, rescue);
    rescue->cursor = fl__node_seed(node) >> 12; /* Exact as a number in any client's language. */
    node->rescue = rescue;
    return FL_OK;
}

/* Encodes what follows the state in a snapshot file: the padding, and two copies of the head. */
static int encode_end(struct fl__rescue *rescue, const char *application)
{
    struct fl__buffer head = {0};
    struct fl__snapshot_id id;
    struct fl_io_buffer parts[3];
    if (rescue->runs.failed || rescue->checksums.failed)
        return FL_ENOMEM;
    rescue->head.runs = (const void *)rescue->runs.data;
    rescue->head.checksums = (const void *)rescue->checksums.data;
    if (fl__snapshot_encode_padded(&rescue->head, &head, &id) != FL_OK) {
        fl__buffer_release(&head);
        return FL_ENOMEM;
    }
    fl__application_label(&head, application);
    const uint32_t count = fl__snapshot_end(rescue->head.size, head.data, head.size, parts);
    for (uint32_t k = 0; k < count; k++)
        fl__buffer_put(&rescue->end, parts[k].data, parts[k].size);
    fl__buffer_release(&head);
    return rescue->end.failed ? FL_ENOMEM : FL_OK;
}

/* Returns the number of bytes, or an error. 0: the view has ended, and the end of the file is ready. */
static int64_t read_state(struct fl_node *node, struct fl__rescue *rescue, void *out, size_t size)
{
    const size_t at = (size_t)(rescue->head.size % FL__CHUNK_SIZE), room = FL__CHUNK_SIZE - at;
    const int64_t got = node->snapshots.functions.read(node->machine.state, rescue->view, rescue->chunk + at,
                                                       size < room ? size : room);
    if (got < 0)
        return got;
    memcpy(out, rescue->chunk + at, (size_t)got);
    rescue->head.size += (uint64_t)got;
    const bool is_chunk_full = (size_t)got == room;
    const bool ends_in_short_chunk = got == 0 && at > 0;
    if (is_chunk_full || ends_in_short_chunk) {
        const uint64_t checksum = fl__snapshot_checksum(rescue->chunk, at + (size_t)got);
        fl__buffer_put(&rescue->checksums, &checksum, sizeof checksum);
    }
    if (got > 0)
        return got;
    node->snapshots.functions.release(node->machine.state, rescue->view);
    rescue->view = NULL;
    return encode_end(rescue, node->options.application);
}

static int64_t read_end(struct fl__rescue *rescue, void *out, size_t size)
{
    const size_t left = rescue->end.size - rescue->end_read, got = size < left ? size : left;
    memcpy(out, rescue->end.data + rescue->end_read, got);
    rescue->end_read += got;
    return (int64_t)got;
}

int64_t fl_node_rescue(struct fl_node *node, uint64_t *cursor, void *out, size_t size)
{
    fl_require_arguments(node, cursor, out);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (size == 0 || !node->snapshots.is_given || node->snapshots.is_on_disk)
        return FL_EINVAL;
    int64_t result = *cursor == NEW_CURSOR ? begin(node) : FL_OK;
    if (result != FL_OK)
        return result;
    struct fl__rescue *rescue = node->rescue;
    if (!rescue || (*cursor != NEW_CURSOR && *cursor != rescue->cursor))
        return FL_ESTALE; /* The caller's rescue has ended or was replaced, or the caller has lost a piece. */
    *cursor = ++rescue->cursor;
    rescue->read_at = fl__node_now(node);
    if (rescue->view)
        result = read_state(node, rescue, out, size);
    if (result == 0)
        result = read_end(rescue, out, size);
    if (result <= 0 && result != FL_EBUSY) /* The file is complete, or cannot be completed. */
        fl__rescue_end(node);
    return result;
}

static void check(const struct fl_node *node)
{
    const struct fl__rescue *rescue = node->rescue;
    const uint64_t checksum_count = rescue->checksums.size / sizeof(uint64_t);
    if (rescue->checksums.failed)
        return; /* Memory ran out, which encode_end() will report. */
    if (rescue->view) {
        fl_assert(checksum_count == rescue->head.size / FL__CHUNK_SIZE && rescue->end.size == 0); /* B1 */
    } else {
        fl_assert(checksum_count == (rescue->head.size + FL__CHUNK_SIZE - 1) / FL__CHUNK_SIZE); /* B2 */
        fl_assert(rescue->end.size > 0 && rescue->end_read <= rescue->end.size);                /* B2 */
    }
}

const struct fl__module fl__rescue_module = {
    .state_offset = offsetof(struct fl_node, rescue),
    .on_close = fl__rescue_end,
    .check = check,
};

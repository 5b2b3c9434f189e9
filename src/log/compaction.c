/* compaction.c - log compaction: records which snapshots are current, and releases the segments before them.
 *
 * A node keeps two snapshots, and the log since the older one. So it survives damage to either snapshot, and
 * the transfer of a snapshot can finish although a newer one was taken. The two snapshots and the log's first
 * segment are the *base*. vote.c records ("notes") the base in one write. The order is always:
 *
 *   1. The new snapshot is durable.
 *   2. The new base is durable.
 *   3. Each segment before the base is deleted or kept for reuse (spare.c), once no read has it open.
 *
 * A segment can be the first one if the older snapshot covers the last entry written before it, with the same
 * index and term. The snapshot then supplies the terms of all earlier entries. This test uses the written
 * log, and not the queued one. While another member catches up, the host may retain older segments.
 *
 * On a full disk the host may give up the older snapshot: see fl__wal_keep_newest(). */
#include "records.h"

/* ------------------------------------------------------------------------------------- releasing segments */

static void let_go(struct fl__keeper *keeper);

static void forget_first(struct fl__keeper *keeper)
{
    fl__layout_remove_first(keeper->layout);
    keeper->is_removing = false;
    let_go(keeper);
    keeper->changed(keeper->context, FL_OK);
}

static void on_removed(struct fl_io_op *op)
{
    forget_first(op->owner); /* If the removal failed, the next start repeats it. */
}

static void on_closed(struct fl_io_op *op)
{
    struct fl__keeper *keeper = op->owner;
    const struct fl__segment *first = &keeper->layout->segments[0];
    const struct fl__spare file = {first->number, first->size, first->unwritten};
    char path[FL__PATH_MAX];
    if (!keeper->gives_way && keeper->wants_spare(keeper->context) && fl__spare_add(keeper->spares, file)) {
        forget_first(keeper);
        return;
    }
    fl__segment_path(keeper->options->directory, file.number, path, sizeof path);
    keeper->removal.done = on_removed;
    keeper->io->vtable->unlink(keeper->io, &keeper->removal, path);
}

/* Releases the compacted segments, oldest first. Stops at one that a read still has open. */
static void let_go(struct fl__keeper *keeper)
{
    const struct fl__layout *layout = keeper->layout;
    if (keeper->is_removing || layout->leaving_count == 0 || layout->segments[0].reader_count > 0)
        return;
    keeper->is_removing = true;
    keeper->removal = (struct fl_io_op){.done = on_closed, .owner = keeper};
    keeper->io->vtable->close_file(keeper->io, &keeper->removal, layout->segments[0].file);
}

static void on_dropped(struct fl_io_op *op)
{
    struct fl__keeper *keeper = op->owner;
    keeper->is_dropping = false;
    fl__keep_give_way(keeper);
    keeper->changed(keeper->context, FL_OK);
}

void fl__keep_give_way(struct fl__keeper *keeper)
{
    char path[FL__PATH_MAX];
    keeper->gives_way = true;
    const uint64_t number = keeper->is_dropping ? 0 : fl__spare_drop(keeper->spares, keeper->base.oldest);
    if (number == 0)
        return;
    keeper->is_dropping = true;
    keeper->drop = (struct fl_io_op){.done = on_dropped, .owner = keeper};
    fl__segment_path(keeper->options->directory, number, path, sizeof path);
    keeper->io->vtable->unlink(keeper->io, &keeper->drop, path);
}

void fl__keep_read_ended(struct fl__keeper *keeper, uint64_t number)
{
    struct fl__segment *segments = keeper->layout->segments;
    segments[number - segments[0].number].reader_count--;
    let_go(keeper);
}

/* ------------------------------------------------------------------------------------- recording the base */

static void answer(struct fl__keeper *keeper, int result)
{
    void (*done)(void *context, int result) = keeper->done;
    keeper->done = NULL; /* The callback may submit the next snapshot. */
    done(keeper->done_context, result);
}

/* `next` is about to become the base. */
static void track_early(struct fl__keeper *keeper)
{
    const struct fl__snapshot_id *before = keeper->base.snapshots, *after = keeper->next.snapshots;
    if (after[1].index != before[1].index || keeper->next.last > keeper->displaced.index)
        keeper->displaced = (struct fl__snapshot_id){0};
    if (after[0].index != keeper->early)
        return;
    if (before[0].index != keeper->noted_early && before[0].index != after[1].index)
        keeper->displaced = before[0];
    keeper->noted_early = keeper->early;
}

static void on_noted(void *context, int error)
{
    struct fl__keeper *keeper = context;
    struct fl__layout *layout = keeper->layout;
    const bool is_wanted = keeper->is_noting_wanted;
    keeper->is_noting = keeper->is_noting_wanted = false;
    if (error == FL_OK) {
        uint32_t count = layout->leaving_count;
        track_early(keeper);
        keeper->base = keeper->next;
        while (count < layout->segment_count && layout->segments[count].number < keeper->base.oldest)
            count++;
        fl__layout_leave(layout, count);
        if (keeper->base.last > keeper->compacted)
            keeper->compacted = keeper->base.last;
        let_go(keeper);
    }
    if (is_wanted)
        answer(keeper, error);
    keeper->changed(keeper->context, error);
}

static void note(struct fl__keeper *keeper, const struct fl__log_end *end)
{
    keeper->is_noting = true;
    fl__vote_note_base(keeper->options->vote, &keeper->next, end, on_noted, keeper);
}

void fl__keep_install(struct fl__keeper *keeper, const struct fl__snapshot_id *snapshot,
                      const struct fl__log_end *end)
{
    keeper->next = (struct fl__log_base){.snapshots = {*snapshot},
                                         .oldest = end->number,
                                         .last = snapshot->index,
                                         .last_term = snapshot->term,
                                         .checksum = end->checksum};
    note(keeper, end);
}

/* The newest segment that can be the first, given a snapshot up to `covered`. NULL: there is none. */
static const struct fl__segment *find_first(const struct fl__layout *layout, fl_index covered)
{
    for (uint32_t k = layout->segment_count; k > layout->leaving_count; k--) {
        const struct fl__segment *segment = &layout->segments[k - 1];
        if (segment->last_before <= covered &&
            fl__layout_term(layout, segment->last_before) == segment->term_before)
            return segment;
    }
    return NULL;
}

static void begin_at(struct fl__log_base *base, const struct fl__segment *first)
{
    if (!first)
        return;
    base->oldest = first->number;
    base->last = first->last_before;
    base->last_term = first->term_before;
    base->checksum = first->checksum_before;
}

bool fl__wal_would_release(const struct fl__wal *wal, fl_index index)
{
    const struct fl__segment *first = find_first(&wal->layout, index);
    return first && first != &wal->layout.segments[wal->layout.leaving_count];
}

bool fl__wal_keep_newest(struct fl__wal *wal)
{
    struct fl__keeper *keeper = &wal->keeper;
    if (keeper->is_noting || wal->install.index > 0 || wal->is_installing || wal->is_failed)
        return false;
    keeper->next = keeper->base;
    keeper->next.snapshots[1] = (struct fl__snapshot_id){0};
    begin_at(&keeper->next, find_first(&wal->layout, keeper->base.snapshots[0].index));
    note(keeper, fl__note_beside(&wal->noter));
    return true;
}

bool fl__keep_is_asked(const struct fl__keeper *keeper)
{
    return keeper->done && !keeper->is_starting && !keeper->is_noting;
}

/* The snapshot that is noted beside the wanted one. */
static struct fl__snapshot_id choose_older(const struct fl__keeper *keeper)
{
    const struct fl__snapshot_id newest = keeper->base.snapshots[0], older = keeper->base.snapshots[1];
    if (keeper->wanted.index == newest.index)
        return older;
    if (older.index == 0 && keeper->base.last != 0)
        return newest; /* The log needs it as its beginning. */
    if (keeper->wanted.index == keeper->early)
        return older;
    if (newest.index != keeper->noted_early)
        return newest;
    return keeper->displaced.index != 0 ? keeper->displaced : older;
}

void fl__keep_advance(struct fl__keeper *keeper, fl_index last, struct fl__noter *noter)
{
    const struct fl__snapshot_id *newest = &keeper->base.snapshots[0], *wanted = &keeper->wanted;
    struct fl__log_base *next = &keeper->next;
    if (wanted->index < newest->index) {
        answer(keeper, FL_ESTALE);
        return;
    }
    const struct fl__snapshot_id older = choose_older(keeper);
    const bool retains = keeper->retained != 0 && keeper->retained < older.index;
    const struct fl__segment *first = find_first(keeper->layout, retains ? keeper->retained : older.index);
    if (fl__snapshot_is_same(wanted, newest) && (!first || first->number <= keeper->base.oldest)) {
        answer(keeper, FL_OK);
        return;
    }
    /* The snapshot's last entry may be committed before it is durable in this log. Then wait for it. */
    if (last < wanted->index || fl__layout_term(keeper->layout, wanted->index) != wanted->term)
        return;
    *next = keeper->base;
    next->snapshots[0] = *wanted;
    next->snapshots[1] = older;
    begin_at(next, first);
    keeper->is_noting_wanted = true;
    note(keeper, fl__note_beside(noter));
}

/* ----------------------------------------------------------------------------------------------- requests */

static void on_started(struct fl_io_op *op)
{
    struct fl__keeper *keeper = op->owner;
    keeper->is_starting = false;
    if (keeper->is_closing)
        answer(keeper, FL_ECANCELED);
    keeper->changed(keeper->context, FL_OK);
}

/* Continues from the event loop, so that no callback runs inside the caller's call. */
static void start(struct fl__keeper *keeper)
{
    keeper->is_starting = true;
    keeper->start = (struct fl_io_op){.done = on_started, .owner = keeper};
    keeper->io->vtable->timer(keeper->io, &keeper->start, 0);
}

void fl__keep_snapshot(struct fl__keeper *keeper, const struct fl__snapshot_id *snapshot,
                       void (*done)(void *context, int result), void *context)
{
    fl_assert(!keeper->done);
    keeper->wanted = *snapshot;
    keeper->done = done;
    keeper->done_context = context;
    start(keeper);
}

bool fl__keep_is_busy(const struct fl__keeper *keeper)
{
    return keeper->done || keeper->is_noting || keeper->is_dropping || keeper->layout->leaving_count > 0;
}

void fl__keep_close(struct fl__keeper *keeper)
{
    keeper->is_closing = true;
    if (keeper->done && !keeper->is_starting && !keeper->is_noting_wanted)
        start(keeper);
}

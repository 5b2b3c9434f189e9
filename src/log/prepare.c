/* prepare.c - the log's next file, made while the current one is written: opened, emptied, filled with zeros,
 * its header written, synced, given its name, and its directory synced. So a file that has its name is whole.
 *
 * Where there is a file that the log does not need any more (spare.c), that becomes the next one. One whose
 * records are bound without a secret is emptied first: an old value could hold what looks like one of them,
 * since it is known with what they are bound. Any other is there already, so nothing is written but its
 * beginning: the header, and zeros behind it. Those tell, should vote.c ever know too little, that the log
 * has not come to this file.
 *
 * Whatever is written here stands before the log's own syncs in the disk's queue, and clients wait for those.
 * So the zeros go piece by piece, each synced, and only while the log rests. The rest of the file is reserved
 * without zeros when the current one is half full, and on a disk that is very slow, or was full. The log's
 * own writes then bring the zeros: see batch.c. Zeros double the bytes that the disk writes, so the space is
 * also only reserved while the log's writes are large, and where a journal takes the small writes.
 *
 * Where the disk has no space for it, what was made of it is removed, and it is tried again every few
 * seconds: the current file lies on the disk whole, so what fits there can still be written. If even removing
 * fails, the next try empties the file first: what a sync without space has left of it is not known. The
 * usual size is only a preference: before the log runs out of room, the smallest useful file is tried.
 *
 * A step that lacks a descriptor or a permission has changed nothing, and is repeated every few seconds. Any
 * other failure is final. */
#include "records.h"
#include <stdio.h>

#define RETRY_US 5000000
#define SLOW_PIECE_US 250000 /* At this pace the pieces would take minutes, so the rest is made at once. */
#define LARGE_WRITE ((uint64_t)128 << 10)
#define AMPLE_SPACE ((int64_t)1 << 20) /* To create an empty file. */
#define PAUSE_PART 3                   /* A pause is so many times as long as the piece before it took. */

enum step {
    NOTHING,
    DROPPING, /* A spare one. */
    OPENING,
    EMPTYING,
    FILLING,  /* A piece, */
    SETTLING, /* which is synced, */
    PAUSING,  /* before the next one. */
    WRITING,
    SYNCING,
    NAMING,
    SYNCING_DIRECTORY,
    READY,
    SHRINKING,
    MEASURING, /* The free space, because the file could not be created. */
    CLOSING,
    REMOVING,
    WAITING,
    RETRYING /* The wait was cut short. */
};

static void wait_for_space(struct fl__preparer *preparer)
{
    struct fl_io *io = preparer->io;
    preparer->step = WAITING;
    io->vtable->timer(io, &preparer->op, io->vtable->now(io) + RETRY_US);
}

static void open_file(struct fl__preparer *preparer)
{
    char path[FL__PATH_MAX];
    preparer->step = OPENING;
    fl__segment_path(preparer->options->directory, preparer->name, path, sizeof path);
    preparer->io->vtable->open(preparer->io, &preparer->op, path,
                               FL_IO_READ | FL_IO_WRITE | (preparer->is_used_again ? 0 : FL_IO_CREATE));
}

static void begin(struct fl__preparer *preparer)
{
    if (preparer->is_paused && preparer->spares->count == 0 && !preparer->is_closing) {
        wait_for_space(preparer);
        return;
    }
    const struct fl__spare spare = fl__spare_take(preparer->spares);
    preparer->name = spare.number;
    preparer->is_used_again = preparer->name != 0;
    preparer->next.unwritten = spare.unwritten;
    if (preparer->is_used_again)
        preparer->next.size = spare.size;
    open_file(preparer);
}

static void end(struct fl__preparer *preparer, enum step step, int error)
{
    preparer->step = step;
    preparer->changed(preparer->context, error);
}

static void tell_space(struct fl__preparer *preparer, enum fl_resource lacks)
{
    bool is_full = preparer->lacks_space || preparer->is_blocked;
    if (preparer->is_full == is_full && preparer->lacks == lacks)
        return;
    preparer->lacks = lacks;
    preparer->is_full = is_full;
    if (preparer->options->on_space)
        preparer->options->on_space(preparer->options->context, is_full);
}

static void set_full(struct fl__preparer *preparer, bool lacks_space, enum fl_resource lacks)
{
    preparer->lacks_space = lacks_space;
    tell_space(preparer, lacks);
}

void fl__prepare_blocked(struct fl__preparer *preparer, bool is_blocked)
{
    preparer->is_blocked = is_blocked;
    tell_space(preparer, preparer->lacks);
}

static void close_file(struct fl__preparer *preparer)
{
    preparer->step = CLOSING;
    preparer->io->vtable->close_file(preparer->io, &preparer->op, preparer->next.file);
}

static void remove_file(struct fl__preparer *preparer)
{
    char path[FL__PATH_MAX];
    preparer->step = REMOVING;
    fl__segment_path(preparer->options->directory, preparer->name, path, sizeof path);
    preparer->io->vtable->unlink(preparer->io, &preparer->op, path);
}

/* Whether to try the smallest file at once. While the current file has much room, the first refusal is
 * reported instead, so that the node compacts its log before writes have to wait. */
static bool may_reduce(const struct fl__preparer *preparer)
{
    const bool must_stay_whole = preparer->name != 0 && preparer->size_before == 0;
    return preparer->step == FILLING && preparer->op.result == FL_ENOSPC && !must_stay_whole &&
           preparer->next.size > preparer->least_size &&
           (preparer->lacks_space || preparer->is_hurried ||
            preparer->log_file_size - preparer->log_end <= preparer->options->segment_size / 2);
}

/* The step that failed, or one of those that clean up behind it. */
static void give_up(struct fl__preparer *preparer)
{
    const struct fl_io_vtable *io = preparer->io->vtable;
    if (may_reduce(preparer)) {
        preparer->step = EMPTYING;
        preparer->is_reduced = preparer->is_hurried = true;
        preparer->next.size = preparer->least_size;
        preparer->filled = preparer->size_before;
        io->truncate(preparer->io, &preparer->op, preparer->next.file, preparer->filled);
        return;
    }
    if (preparer->step == OPENING && io->free_space) {
        preparer->step = MEASURING;
        io->free_space(preparer->io, &preparer->op, preparer->options->directory);
        return;
    }
    if (preparer->step == FILLING && preparer->size_before > 0) { /* It was ready, and will be again. */
        preparer->step = SHRINKING;
        preparer->next.size = preparer->filled = preparer->size_before;
        io->truncate(preparer->io, &preparer->op, preparer->next.file, preparer->next.size);
        return;
    }
    switch (preparer->step) {
    case CLOSING:
        if (preparer->failure)
            end(preparer, NOTHING, preparer->failure);
        else
            remove_file(preparer);
        break;
    case REMOVING:
        if (preparer->is_closing) {
            end(preparer, NOTHING, preparer->lacks_space ? FL_ENOSPC : FL_ECANCELED);
            break;
        }
        if (preparer->is_used_again) { /* It gave way to another one. */
            begin(preparer);
            break;
        }
        wait_for_space(preparer);
        break;
    case OPENING:
    case MEASURING: /* The kernel has one error for a lack of blocks and a lack of inodes. */
        set_full(preparer, true, preparer->op.result >= AMPLE_SPACE ? FL_RESOURCE_INODES : FL_RESOURCE_SPACE);
        remove_file(preparer);
        break;
    default:
        if (!preparer->is_used_again)
            set_full(preparer, true, FL_RESOURCE_SPACE);
        close_file(preparer);
        break;
    }
}

static bool is_needed_soon(const struct fl__preparer *preparer)
{
    return preparer->is_hurried || preparer->log_end > preparer->log_file_size / 2;
}

static void fill(struct fl__preparer *preparer)
{
    struct fl_io *io = preparer->io;
    const uint64_t left = preparer->next.size - preparer->filled, piece = fl__zeros_size(preparer->options);
    const bool skips_zeros =
        piece == 0 || preparer->usual_write_size >= LARGE_WRITE || is_needed_soon(preparer);
    preparer->filled += skips_zeros || left < piece ? left : piece;
    preparer->next.unwritten += skips_zeros ? left : 0;
    preparer->step = FILLING;
    preparer->began_at = io->vtable->now(io);
    const bool is_refused = !preparer->may_grow(preparer->context);
    preparer->was_refused |= is_refused;
    if (is_refused)
        give_up(preparer);
    else if (skips_zeros && io->vtable->reserve)
        io->vtable->reserve(io, &preparer->op, preparer->next.file, preparer->filled);
    else
        io->vtable->allocate(io, &preparer->op, preparer->next.file, preparer->filled);
}

static void pause(struct fl__preparer *preparer)
{
    struct fl_io *io = preparer->io;
    fl_time_us now = io->vtable->now(io);
    if (preparer->step != PAUSING)
        preparer->pause_us = (now - preparer->began_at) * PAUSE_PART;
    preparer->step = PAUSING;
    preparer->is_log_busy = false;
    io->vtable->timer(io, &preparer->op, now + preparer->pause_us);
}

static void remove_spare(struct fl__preparer *preparer)
{
    char path[FL__PATH_MAX];
    preparer->step = DROPPING;
    preparer->surplus--;
    fl__segment_path(preparer->options->directory, fl__spare_take(preparer->spares).number, path,
                     sizeof path);
    preparer->io->vtable->unlink(preparer->io, &preparer->op, path);
}

static void write_beginning(struct fl__preparer *preparer)
{
    static const uint8_t zeros[FL__SEGMENT_BEGINNING - FL__SEGMENT_HEADER];
    preparer->beginning[0] = (struct fl_io_buffer){preparer->header, sizeof preparer->header};
    preparer->beginning[1] = (struct fl_io_buffer){zeros, sizeof zeros};
    preparer->step = WRITING;
    preparer->io->vtable->write(preparer->io, &preparer->op, preparer->next.file, preparer->beginning, 2, 0,
                                false);
}

static void give_name(struct fl__preparer *preparer)
{
    char from[FL__PATH_MAX], to[FL__PATH_MAX];
    preparer->step = NAMING;
    fl__segment_path(preparer->options->directory, preparer->name, from, sizeof from);
    fl__segment_path(preparer->options->directory, preparer->next.number, to, sizeof to);
    preparer->io->vtable->rename(preparer->io, &preparer->op, from, to);
}

static void sync_directory(struct fl__preparer *preparer)
{
    preparer->step = SYNCING_DIRECTORY;
    preparer->io->vtable->sync_directory(preparer->io, &preparer->op, preparer->options->directory);
}

bool fl__is_access_error(int64_t error)
{
    return error == FL_EMFILE || error == FL_EACCES || error == FL_EPERM;
}

/* A directory's sync is repeated only if the directory could not be opened: any other error may come from
 * fsync(). A spare file that may not be opened is passed over. */
static bool is_repeatable(const struct fl__preparer *preparer)
{
    if (preparer->step == SYNCING_DIRECTORY || (preparer->step == OPENING && preparer->is_used_again))
        return preparer->op.result == FL_EMFILE;
    return (preparer->step == OPENING || preparer->step == NAMING) &&
           fl__is_access_error(preparer->op.result);
}

static void repeat_step(struct fl__preparer *preparer)
{
    const int step = preparer->refused_step;
    preparer->refused_step = NOTHING;
    if (step == OPENING)
        open_file(preparer);
    else if (step == NAMING)
        give_name(preparer);
    else
        sync_directory(preparer);
}

static void go_on(struct fl__preparer *preparer)
{
    struct fl_io *io = preparer->io;
    switch (preparer->step) {
    case OPENING:
        preparer->next.file = preparer->op.file;
        preparer->filled = 0;
        if (preparer->is_used_again && fl__vote_seed(preparer->options->vote, preparer->next.number) != 0) {
            preparer->filled = preparer->next.size;
            fill(preparer); /* Its space may be shared with a copy. */
            break;
        }
        preparer->step = EMPTYING;
        io->vtable->truncate(io, &preparer->op, preparer->next.file, 0);
        break;
    case EMPTYING:
        fill(preparer);
        break;
    case FILLING:
        if (preparer->filled < preparer->next.size) {
            preparer->step = SETTLING;
            io->vtable->sync(io, &preparer->op, preparer->next.file);
            break;
        }
        write_beginning(preparer);
        break;
    case SETTLING:
        preparer->is_hurried |= io->vtable->now(io) - preparer->began_at >= SLOW_PIECE_US;
        if (preparer->is_hurried)
            fill(preparer);
        else
            pause(preparer);
        break;
    case WRITING:
        preparer->step = SYNCING;
        io->vtable->sync(io, &preparer->op, preparer->next.file);
        break;
    case SHRINKING:
        preparer->refused_until = io->vtable->now(io) + RETRY_US;
        end(preparer, READY, FL_OK);
        break;
    case SYNCING:
        give_name(preparer);
        break;
    case NAMING:
        preparer->name = preparer->next.number;
        sync_directory(preparer);
        break;
    default:
        set_full(preparer, false, FL_RESOURCE_SPACE);
        end(preparer, READY, FL_OK);
        break;
    }
}

static void on_step(struct fl_io_op *op)
{
    struct fl__preparer *preparer = op->owner;
    preparer->step_began_at = preparer->io->vtable->now(preparer->io);
    if (preparer->step == SETTLING || preparer->step == SYNCING || preparer->step == SYNCING_DIRECTORY)
        preparer->synced_at = preparer->step_began_at;
    preparer->was_refused |= op->result == FL_ENOSPC;
    if (preparer->refused_step != NOTHING) {
        repeat_step(preparer);
    } else if (is_repeatable(preparer) && !preparer->is_closing) {
        preparer->refused_step = preparer->step;
        preparer->is_hurried = true;
        set_full(preparer, true, op->result == FL_EMFILE ? FL_RESOURCE_DESCRIPTORS : FL_RESOURCE_PERMISSION);
        wait_for_space(preparer);
    } else if (preparer->step == WAITING || preparer->step == RETRYING) {
        preparer->is_hurried = true; /* The disk counts as full until the file is ready. */
        if (preparer->falls_back)
            preparer->next.size = preparer->options->first_segment_size;
        if (preparer->is_closing && preparer->lacks_space)
            end(preparer, NOTHING, FL_ENOSPC);
        else
            begin(preparer);
    } else if (preparer->step == PAUSING) {
        if (preparer->is_closing)
            close_file(preparer);
        else if (preparer->is_log_busy && !is_needed_soon(preparer))
            pause(preparer);
        else
            fill(preparer);
    } else if (preparer->step == DROPPING) { /* One that could not be removed is at the next start. */
        if (preparer->surplus > 0)
            remove_spare(preparer);
        else
            fill(preparer);
    } else if (preparer->step == CLOSING || preparer->step == REMOVING || preparer->step == MEASURING ||
               op->result == FL_ENOSPC) {
        give_up(preparer);
    } else if (op->result < 0) {
        preparer->failure = preparer->step == OPENING && preparer->is_used_again ? FL_OK : (int)op->result;
        if (preparer->failure == FL_OK) /* Somebody has taken it away. */
            begin(preparer);
        else if (preparer->step == OPENING)
            end(preparer, NOTHING, preparer->failure);
        else
            close_file(preparer);
    } else {
        go_on(preparer);
    }
}

void fl__prepare_start(struct fl__preparer *preparer, uint64_t size, uint64_t least, bool falls_back,
                       uint32_t surplus)
{
    const uint64_t first_size = preparer->options->first_segment_size;
    bool is_ready = preparer->step == READY;
    preparer->step_began_at = preparer->io->vtable->now(preparer->io);
    preparer->falls_back = falls_back;
    preparer->size_before = is_ready && falls_back ? preparer->next.size : 0;
    preparer->op = (struct fl_io_op){.done = on_step, .owner = preparer};
    preparer->least_size = least > first_size ? least : first_size;
    preparer->is_hurried = preparer->is_reduced; /* Otherwise zeros would slowly fill the disk again. */
    preparer->is_reduced = false;
    preparer->is_enlarged = is_ready;
    if (is_ready) { /* It is there, but a large write needs more. */
        preparer->next.size = size;
        preparer->is_hurried = true;
        preparer->is_used_again = false;
        preparer->surplus = surplus;
        if (surplus > 0)
            remove_spare(preparer);
        else
            fill(preparer);
        return;
    }
    preparer->next =
        (struct fl__segment){.number = preparer->next_number, .size = size, .end = FL__SEGMENT_HEADER};
    preparer->next.identity = fl__segment_header(preparer->options, preparer->next.number, preparer->header);
    preparer->next.samples[FL__SAMPLE_HEADER] =
        (struct fl__file_sample){FL__SEGMENT_HEADER, fl__load64(preparer->header + FL__SEGMENT_HEADER - 8)};
    begin(preparer);
}

void fl__prepare_hurry(struct fl__preparer *preparer)
{
    preparer->is_hurried = true;
    if (preparer->step == PAUSING)
        preparer->io->vtable->cancel(preparer->io, &preparer->op);
}

bool fl__prepare_is_waiting(const struct fl__preparer *preparer)
{
    return preparer->step == WAITING;
}

void fl__prepare_retry(struct fl__preparer *preparer)
{
    if (preparer->step != WAITING)
        return;
    preparer->step = RETRYING;
    preparer->io->vtable->cancel(preparer->io, &preparer->op);
}

void fl__prepare_count_write(struct fl__preparer *preparer, uint64_t size, const struct fl__segment *current)
{
    preparer->is_log_busy = true;
    preparer->log_end = current->end;
    preparer->log_file_size = current->size;
    preparer->usual_write_size = (preparer->usual_write_size * 7 + size) / 8;
}

bool fl__prepare_uses_disk(const struct fl__preparer *preparer)
{
    const int step = preparer->step;
    return step != NOTHING && step != READY && step != PAUSING && step != WAITING;
}

bool fl__prepare_is_idle(const struct fl__preparer *preparer)
{
    return preparer->step == NOTHING;
}

const struct fl__segment *fl__prepare_ready(const struct fl__preparer *preparer)
{
    return preparer->step == READY ? &preparer->next : NULL;
}

void fl__prepare_taken(struct fl__preparer *preparer)
{
    preparer->step = NOTHING;
    preparer->next_number++;
}

void fl__prepare_close(struct fl__preparer *preparer)
{
    preparer->is_closing = true;
    if (preparer->step == WAITING || preparer->step == PAUSING)
        preparer->io->vtable->cancel(preparer->io, &preparer->op);
}

int fl__prepare_check(struct fl__preparer *preparer, const struct fl__segment *segment, bool *may_need_space,
                      struct fl_error_report *report)
{
    struct fl_io_op op = {0};
    preparer->io->vtable->allocate(preparer->io, &op, segment->file, segment->size);
    int result = (int)preparer->io->vtable->wait(preparer->io, &op);
    *may_need_space = result == FL_ENOSPC;
    if (result == FL_OK || result == FL_ENOSPC)
        return FL_OK;
    report->error = result;
    snprintf(report->text, sizeof report->text, "the log in %.500s cannot be written: %s",
             preparer->options->directory, fl_error_text(result));
    return result;
}

/* spare.c - segment files that are kept for reuse.
 *
 * Overwriting an existing file is cheaper than creating one: it needs no zero-filling, and its syncs write no
 * block allocations. So a compacted segment is kept as a *spare*, under its old name. By then, both vote
 * files record that the log begins at a later segment. That alone excludes the file from the log, whatever it
 * contains. Segments that were prepared and never used are spares too; their numbers are above that of the
 * newest segment in use.
 *
 * A compacted segment is kept only if its size suits the log: see fl__room_for_spare(). A start keeps any
 * unused one that this log could have made, so that the prepared segment survives a restart on a full disk.
 *
 * The log keeps at most one spare more than it has segments in use, because it grows by about that much until
 * the next snapshot. Spares never take the total above the log's limit. Once a snapshot has failed for lack
 * of disk space, no more spares are kept.
 *
 * Old contents must never pass for records of the log. So each record's checksum is bound to its segment with
 * a secret (segment.c). The earliest segments have no secret, so prepare.c empties a spare that becomes one.
 *
 * Prepared spares are reused first, in order. So renaming a spare never replaces another one. */
#include "records.h"
#include <stdlib.h>
#include <string.h>

bool fl__spare_add(struct fl__spares *spares, struct fl__spare spare)
{
    if (spares->count == spares->capacity) {
        uint32_t capacity = spares->capacity * 2 + 16;
        struct fl__spare *grown = realloc(spares->list, capacity * sizeof *grown);
        if (!grown)
            return false;
        spares->list = grown;
        spares->capacity = capacity;
    }
    spares->list[spares->count++] = spare;
    spares->size += spare.size;
    return true;
}

struct fl__spare fl__spare_take(struct fl__spares *spares)
{
    if (spares->count == 0)
        return (struct fl__spare){0};
    const struct fl__spare spare = spares->list[0];
    spares->count--;
    spares->size -= spare.size;
    memmove(spares->list, spares->list + 1, spares->count * sizeof *spares->list);
    return spare;
}

/* Never returns a prepared spare. A new segment is about to get its name, and an asynchronous unlink could
 * delete that segment instead. */
uint64_t fl__spare_drop(struct fl__spares *spares, uint64_t oldest)
{
    if (spares->count == 0 || spares->list[spares->count - 1].number >= oldest)
        return 0;
    const struct fl__spare spare = spares->list[--spares->count];
    spares->size -= spare.size;
    return spare.number;
}

void fl__spare_release(struct fl__spares *spares)
{
    free(spares->list);
    *spares = (struct fl__spares){0};
}

/* --------------------------------------------------------------------------------- when the log is opened */

/* The file's size; 0 if it cannot be opened. */
static uint64_t measure(struct fl_io *io, const char *path)
{
    struct fl_io_op op = {0};
    io->vtable->open(io, &op, path, FL_IO_READ | FL_IO_WRITE);
    const int64_t size = io->vtable->wait(io, &op);
    if (size < 0)
        return 0;
    io->vtable->close_file(io, &op, op.file);
    const int64_t closed = io->vtable->wait(io, &op);
    return closed < 0 ? 0 : (uint64_t)size;
}

int fl__spare_sort_out(struct fl_io *io, const struct fl__wal_options *options, struct fl__recovery *out,
                       uint64_t number)
{
    char path[FL__PATH_MAX];
    struct fl_io_op op = {0};
    const struct fl__layout *layout = &out->layout;
    fl__segment_path(options->directory, number, path, sizeof path);
    const bool is_wanted = number > 0 && out->spares.count < layout->segment_count + 1;
    const uint64_t size = is_wanted ? measure(io, path) : 0;
    if (size >= options->first_segment_size && size <= options->segment_size &&
        layout->size + out->spares.size + size <= options->log_size_max &&
        fl__spare_add(&out->spares, (struct fl__spare){.number = number, .size = size}))
        return FL_OK;
    io->vtable->unlink(io, &op, path);
    return (int)io->vtable->wait(io, &op);
}

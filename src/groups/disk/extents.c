/* extents.c - see extents.h. */
#include "groups/disk/extents.h"

#include <stdlib.h>
#include <string.h>

#define BUFFERS_MAX 512
#define WRITE_SIZE ((uint64_t)1 << 20) /* A write ends soon after this, so a slow file shows progress. */

static uint64_t end_of(const struct fl__file_extent *extent)
{
    return extent->offset + extent->size + extent->zeros;
}

bool fl__extents_reserve(struct fl__extents *extents)
{
    if (extents->count < extents->capacity)
        return true;
    const uint32_t capacity = 2 * extents->capacity + 2;
    struct fl__file_extent *list = realloc(extents->list, capacity * sizeof *list);
    if (!list)
        return false;
    extents->list = list;
    extents->capacity = capacity;
    return true;
}

/* A write to the log begins in the zeros that end the one before. A write of the vote replaces the last. */
void fl__extents_add(struct fl__extents *extents, const struct fl__file_extent *extent)
{
    fl_assert(extents->list && extents->count < extents->capacity);
    struct fl__file_extent *last = extents->count > 0 ? &extents->list[extents->count - 1] : NULL;
    if (!last || extent->offset < extents->lowest)
        extents->lowest = extent->offset;
    if (end_of(extent) > extents->highest)
        extents->highest = end_of(extent);
    if (last && last->offset <= extent->offset && extent->offset < end_of(last) &&
        end_of(extent) >= end_of(last)) {
        const uint32_t kept = (uint32_t)(extent->offset - last->offset);
        last->size = kept < last->size ? kept : last->size;
        last->zeros = kept - last->size;
        extents->count -= kept == 0;
    }
    extents->list[extents->count++] = *extent;
}

uint32_t fl__extents_write(const struct fl__extents *extents, struct fl_io *io, struct fl_io_op *op,
                           struct fl_io_file *file)
{
    static const uint8_t zeros[FL__JOURNAL_PAGE];
    const struct fl__file_extent *first = &extents->list[extents->written];
    struct fl_io_buffer buffers[BUFFERS_MAX];
    uint32_t taken = 0, count = 0;
    for (uint64_t end = first->offset; extents->written + taken < extents->count; taken++) {
        const struct fl__file_extent *extent = &first[taken];
        if (extent->offset != end || count + 2 > BUFFERS_MAX || end - first->offset >= WRITE_SIZE)
            break;
        if (extent->size > 0)
            buffers[count++] = (struct fl_io_buffer){extent->data, extent->size};
        if (extent->zeros > 0)
            buffers[count++] = (struct fl_io_buffer){zeros, extent->zeros};
        end = end_of(extent);
    }
    io->vtable->write(io, op, file, buffers, count, first->offset, false);
    return taken;
}

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

void fl__extents_overlay(const struct fl__extents *extents, uint8_t *data, uint64_t size, uint64_t offset)
{
    const uint64_t limit = offset + size;
    for (uint32_t k = 0; k < extents->count && limit > extents->lowest; k++) {
        const struct fl__file_extent *extent = &extents->list[k];
        const uint64_t begin = clamp(extent->offset, offset, limit);
        const uint64_t zeros = clamp(extent->offset + extent->size, offset, limit);
        const uint64_t end = clamp(end_of(extent), offset, limit);
        if (begin < zeros)
            memcpy(data + (begin - offset), extent->data + (begin - extent->offset), (size_t)(zeros - begin));
        if (zeros < end)
            memset(data + (zeros - offset), 0, (size_t)(end - zeros));
    }
}

void fl__extents_release(struct fl__extents *extents)
{
    free(extents->list);
    *extents = (struct fl__extents){0};
}

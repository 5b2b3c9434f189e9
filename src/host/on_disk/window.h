/* window.h - a ring buffer for the bytes of a stream that are on their way. */
#ifndef FL_HOST_ON_DISK_WINDOW_H
#define FL_HOST_ON_DISK_WINDOW_H

#include "base/copy_window.h"

#include <stddef.h>
#include <stdint.h>

#define FL__WINDOW_PARTS 256 /* A window has so many times limits.part_size: by default 16 MiB. */

/* Holds the bytes [begin, end) of the stream. */
struct fl__window {
    uint8_t *bytes;
    size_t capacity;
    uint64_t begin, end;
};

static inline size_t fl__window_capacity(uint64_t part_size)
{
    return part_size < FL__COPY_WINDOW_MAX / FL__WINDOW_PARTS ? (size_t)part_size * FL__WINDOW_PARTS
                                                              : FL__COPY_WINDOW_MAX;
}

/* The place of the byte at `from`. *size is how many of the bytes [from, to) lie there in one piece. */
static inline uint8_t *fl__window_piece(const struct fl__window *window, uint64_t from, uint64_t to,
                                        size_t *size)
{
    const size_t at = (size_t)(from % window->capacity);
    *size = to - from < window->capacity - at ? (size_t)(to - from) : window->capacity - at;
    return window->bytes + at;
}

#endif

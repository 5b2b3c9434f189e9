/* arena.h - a buffer of records that is filled during one entry, and emptied at its end. */
#ifndef FAIRLEAD_KEYSPACE_ARENA_H
#define FAIRLEAD_KEYSPACE_ARENA_H

#include <stdbool.h>
#include <stddef.h>

#define FL__ARENA_KEPT_SIZE (64u << 10) /* An arena up to this size keeps its memory for the next entry. */

/* Zeroed: empty. */
struct fl__arena {
    char *data;
    size_t size, capacity;
};

/* The room that a record of this size takes. Every record is aligned for pointers and 64-bit numbers. */
static inline size_t fl__arena_room(size_t size)
{
    return (size + 7) & ~(size_t)7;
}

bool fl__arena_grow(struct fl__arena *arena, size_t room);

/* Appends a record for the caller to fill in. Earlier records may move. NULL: no memory. */
static inline void *fl__arena_add(struct fl__arena *arena, size_t size)
{
    const size_t room = fl__arena_room(size);
    if (room > arena->capacity - arena->size && !fl__arena_grow(arena, room))
        return NULL;
    arena->size += room;
    return arena->data + arena->size - room;
}

void fl__arena_release(struct fl__arena *arena);

static inline void fl__arena_clear(struct fl__arena *arena)
{
    arena->size = 0;
    if (arena->capacity > FL__ARENA_KEPT_SIZE)
        fl__arena_release(arena);
}

#endif

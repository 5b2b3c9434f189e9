/* arena.c - the memory of an arena: see arena.h. */
#include "arena.h"

#include <stdlib.h>

#define CAPACITY_MIN 4096

bool fl__arena_grow(struct fl__arena *arena, size_t room)
{
    const size_t needed = arena->size + room;
    const size_t capacity = needed < CAPACITY_MIN ? CAPACITY_MIN : needed + needed / 2;
    char *data = realloc(arena->data, capacity);
    if (data == NULL)
        return false;
    arena->data = data;
    arena->capacity = capacity;
    return true;
}

void fl__arena_release(struct fl__arena *arena)
{
    free(arena->data);
    *arena = (struct fl__arena){0};
}

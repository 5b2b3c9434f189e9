/* slab.c - a slab allocator for cached entries.
 *
 * The cache releases entries in the order of their arrival. So they are allocated side by side in slabs, and
 * a slab is freed with its last entry. That is faster than one malloc() for each entry, and keeps short-lived
 * entries from fragmenting the heap between long-lived keys. One referenced entry pins its whole slab. So
 * large entries, and entries that are made singly, get their own allocation. */
#include "log.h"
#include <stdlib.h>

#define SLAB_SIZE ((size_t)64 << 10)
#define FIRST_SIZE ((size_t)2 << 10) /* Sizes double up to SLAB_SIZE, so that an idle group pins little. */
#define ALIGNMENT ((size_t)16)
#define LINE_SIZE ((size_t)64)
#define AHEAD_SIZE ((size_t)1024)
#ifdef __SANITIZE_ADDRESS__ /* ASan detects a use after free only if each entry has its own allocation. */
#define ENTRY_MAX ((size_t)0)
#else
#define ENTRY_MAX (SLAB_SIZE / 8)
#endif

struct fl__slab {
    uint32_t held; /* Entries in it, and one more while it is open. */
    uint32_t used, size;
};

static void let_go(struct fl__slab *slab)
{
    if (slab && --slab->held == 0)
        free(slab);
}

static struct fl__slab *open_slab(struct fl__slab *full, size_t needed)
{
    size_t size = full ? 2 * (size_t)full->size : FIRST_SIZE;
    while (size < ALIGNMENT + needed)
        size *= 2;
    size = size < SLAB_SIZE ? size : SLAB_SIZE;
    let_go(full);
    struct fl__slab *slab = malloc(size);
    if (slab)
        *slab = (struct fl__slab){.held = 1, .used = ALIGNMENT, .size = (uint32_t)size};
    return slab;
}

/* Prefetches the space of the next entries. A new slab's memory is cold in the CPU's cache, and an entry is
 * read as soon as it is written. */
static inline __attribute__((always_inline)) void fetch_ahead(const struct fl__slab *slab, size_t size)
{
    const size_t end = slab->used + AHEAD_SIZE < slab->size ? slab->used + AHEAD_SIZE : slab->size;
    for (size_t at = slab->used + AHEAD_SIZE - size; at < end; at += LINE_SIZE)
        __builtin_prefetch((const char *)slab + at, 1);
}

struct fl__entry *fl__slab_take(struct fl__slab **open, size_t size)
{
    struct fl__entry *entry;
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (!open || size > ENTRY_MAX) {
        entry = malloc(size);
        if (entry)
            entry->place = 0;
        return entry;
    }
    if (!*open || (*open)->used + size > (*open)->size)
        *open = open_slab(*open, size);
    struct fl__slab *slab = *open;
    if (!slab)
        return NULL;
    entry = (struct fl__entry *)(void *)((char *)slab + slab->used);
    entry->place = slab->used;
    slab->used += (uint32_t)size;
    slab->held++;
    fetch_ahead(slab, size);
    return entry;
}

void fl__slab_return(struct fl__entry *entry)
{
    if (entry->place == 0)
        free(entry);
    else
        let_go((struct fl__slab *)(void *)((char *)entry - entry->place));
}

void fl__slab_close(struct fl__slab **open)
{
    let_go(*open);
    *open = NULL;
}

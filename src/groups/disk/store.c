/* store.c - see store.h. */
#include "groups/disk/store.h"

#include <stdlib.h>
#include <string.h>

static size_t place_of(const struct fl__stores *stores, uint64_t id)
{
    size_t low = 0, high = stores->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (stores->list[middle]->id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct fl__group_store *fl__stores_get(struct fl__stores *stores, uint64_t id)
{
    const size_t place = place_of(stores, id);
    if (place < stores->count && stores->list[place]->id == id)
        return stores->list[place];
    if (stores->count == stores->capacity) {
        const size_t capacity = 2 * stores->capacity + 16;
        struct fl__group_store **list = realloc(stores->list, capacity * sizeof(struct fl__group_store *));
        if (!list)
            return NULL;
        stores->list = list;
        stores->capacity = capacity;
    }
    struct fl__group_store *store = calloc(1, sizeof *store);
    if (!store)
        return NULL;
    store->id = id;
    fl__link_init(&store->files);
    fl__link_init(&store->in_failed);
    fl__link_init(&store->in_changed);
    memmove(&stores->list[place + 1], &stores->list[place],
            (stores->count++ - place) * sizeof(struct fl__group_store *));
    return stores->list[place] = store;
}

void fl__stores_remove(struct fl__stores *stores, struct fl__group_store *store)
{
    const size_t place = place_of(stores, store->id);
    fl_assert(fl__link_is_alone(&store->files));
    memmove(&stores->list[place], &stores->list[place + 1],
            (--stores->count - place) * sizeof(struct fl__group_store *));
    fl__link_remove(&store->in_failed);
    fl__link_remove(&store->in_changed);
    free(store);
}

void fl__stores_release(struct fl__stores *stores)
{
    while (stores->count > 0)
        fl__stores_remove(stores, stores->list[stores->count - 1]);
    free(stores->list);
}

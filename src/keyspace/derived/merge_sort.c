/* merge_sort.c - a bottom-up merge sort: see merge_sort.h. */
#include "keyspace/derived/merge_sort.h"

#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/work.h"

#include <stdlib.h>
#include <string.h>

#define MOVE_COST 16 /* Comparing and moving an item in one pass: see store/cost.h. */
#define PROGRESS_BATCH 65536

struct sorting {
    struct fl__store *store;
    bool is_descending;
    uint64_t progress; /* Units that are not reported yet. */
};

/* Whether `a` must stand before `b`. */
static inline bool precedes(struct sorting *sorting, const struct fl__sort_item *a,
                            const struct fl__sort_item *b)
{
    if (a->rank != b->rank)
        return (a->rank < b->rank) != sorting->is_descending;
    const size_t common = fl__smaller_size(a->size, b->size);
    int order = common > 0 ? memcmp(a->data, b->data, common) : 0;
    sorting->progress += fl__cost_read(common);
    if (order == 0)
        order = (a->size > b->size) - (a->size < b->size);
    return sorting->is_descending ? order > 0 : order < 0;
}

/* Merges the sorted runs [left, middle) and [middle, end). */
static void merge(struct sorting *sorting, const struct fl__sort_item *left,
                  const struct fl__sort_item *middle, const struct fl__sort_item *end,
                  struct fl__sort_item *out)
{
    const struct fl__sort_item *right = middle;
    while (left < middle && right < end) {
        *out++ = precedes(sorting, right, left) ? *right++ : *left++;
        sorting->progress += MOVE_COST;
        if (sorting->progress >= PROGRESS_BATCH) {
            fl__work_progress(sorting->store, sorting->progress);
            sorting->progress = 0;
        }
    }
    while (left < middle)
        *out++ = *left++;
    while (right < end)
        *out++ = *right++;
}

/* Each comparison moves one item, and reads no more bytes than that item has. */
static uint64_t cost_of_sorting(const struct fl__sort_item *items, size_t count)
{
    uint64_t size = 0;
    for (size_t k = 0; k < count; k++)
        size += items[k].size;
    const uint64_t pass_count = 64 - (uint64_t)__builtin_clzll(count - 1);
    return pass_count * (count * MOVE_COST + fl__cost_read(size));
}

bool fl__merge_sort(struct fl__call *call, struct fl__sort_item *items, size_t count, bool is_descending)
{
    struct sorting sorting = {call->store, is_descending, 0};
    if (count < 2)
        return true;
    if (!fl__work_charge(call, cost_of_sorting(items, count)))
        return false;
    struct fl__sort_item *room = malloc(count * sizeof *room), *from = items, *to = room;
    if (room == NULL) {
        fl__call_fail(call);
        return false;
    }
    for (size_t width = 1; width < count; width *= 2) {
        for (size_t at = 0; at < count; at += 2 * width)
            merge(&sorting, from + at, from + fl__smaller_size(at + width, count),
                  from + fl__smaller_size(at + 2 * width, count), to + at);
        to = from;
        from = from == items ? room : items;
    }
    if (from != items)
        memcpy(items, from, count * sizeof *items);
    free(room);
    return true;
}

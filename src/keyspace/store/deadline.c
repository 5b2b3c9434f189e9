/* deadline.c - when keys expire: for each of the two clocks a heap, with four children to a node, whose root
 * is the earliest deadline.
 *
 * Equal deadlines stand in the order of their keys, so that the order in which keys expire depends on the
 * deadlines that there are, and not on the heap's history.
 *
 * An item knows its heap, and its place there (counted from 1; 0 is none), so its deadline can be found,
 * moved and dropped. Invariant: the item at place p says p, and no child is earlier than its parent. */
#include "keyspace/store/deadline.h"

#include "keyspace/store/item.h"

#include <stdlib.h>
#include <string.h>

#define CHILDREN 4
#define SEGMENT_BITS 12
#define SEGMENT_LENGTH (1u << SEGMENT_BITS)
#define PLACES_MAX (UINT32_MAX >> 1) /* What an item can tell. */
#define LEVELS_MAX 17                /* Of a heap with as many. */
#define MEAN_OF 256                  /* So many are looked at to tell the mean. */

struct fl__due {
    uint64_t time_ms;
    struct fl__item *item;
};

_Static_assert(sizeof(struct fl__due) == FL__DEADLINE_SIZE || sizeof(void *) != 8, "as it is told");

static inline struct fl__due *place(const struct fl__due_heap *heap, uint32_t at)
{
    return &heap->segments[at >> SEGMENT_BITS][at & (SEGMENT_LENGTH - 1)];
}

static inline void put(struct fl__due_heap *heap, uint32_t at, struct fl__due deadline)
{
    *place(heap, at) = deadline;
    deadline.item->deadline = at + 1;
}

/* Whether a deadline comes before another one. */
static bool precedes(const struct fl__due *a, const struct fl__due *b)
{
    if (a->time_ms != b->time_ms)
        return a->time_ms < b->time_ms;
    return fl__item_precedes(a->item, b->item->hash, fl__item_key(b->item));
}

static bool grow(struct fl__due_heap *heap)
{
    if (heap->count < heap->segment_count * SEGMENT_LENGTH)
        return true;
    if (heap->segment_count == heap->segment_capacity) {
        uint32_t capacity = heap->segment_capacity == 0 ? 16 : heap->segment_capacity * 2;
        struct fl__due **segments = realloc(heap->segments, capacity * sizeof(void *));
        if (segments == NULL)
            return false;
        heap->segments = segments;
        heap->segment_capacity = capacity;
    }
    struct fl__due *segment = malloc(SEGMENT_LENGTH * sizeof *segment);
    if (segment == NULL)
        return false;
    heap->segments[heap->segment_count++] = segment;
    return true;
}

/* One empty segment is kept, so that a heap that stays about as large does not allocate. */
static void shrink(struct fl__due_heap *heap)
{
    uint32_t needed = heap->count / SEGMENT_LENGTH + 2;
    while (heap->segment_count > needed)
        free(heap->segments[--heap->segment_count]);
}

static void release(struct fl__due_heap *heap)
{
    while (heap->segment_count > 0)
        free(heap->segments[--heap->segment_count]);
    free(heap->segments);
    *heap = (struct fl__due_heap){0};
}

/* Puts a deadline where it belongs, at or above a free place. */
static void sift_up(struct fl__due_heap *heap, uint32_t at, struct fl__due deadline)
{
    while (at > 0) {
        uint32_t parent = (at - 1) / CHILDREN;
        if (!precedes(&deadline, place(heap, parent)))
            break;
        put(heap, at, *place(heap, parent));
        at = parent;
    }
    put(heap, at, deadline);
}

/* Puts a deadline where it belongs, at or below a free place. */
static void sift_down(struct fl__due_heap *heap, uint32_t at, struct fl__due deadline)
{
    for (;;) {
        uint64_t first = (uint64_t)at * CHILDREN + 1;
        uint32_t best = at;
        const struct fl__due *earliest = &deadline;
        for (uint64_t child = first; child < first + CHILDREN && child < heap->count; child++) {
            if (precedes(place(heap, (uint32_t)child), earliest)) {
                best = (uint32_t)child;
                earliest = place(heap, best);
            }
        }
        if (best == at)
            break;
        put(heap, at, *place(heap, best));
        at = best;
    }
    put(heap, at, deadline);
}

/* Puts a deadline near a free place, wherever it belongs. */
static void sift(struct fl__due_heap *heap, uint32_t at, struct fl__due deadline)
{
    if (at > 0 && precedes(&deadline, place(heap, (at - 1) / CHILDREN)))
        sift_up(heap, at, deadline);
    else
        sift_down(heap, at, deadline);
}

/* --------------------------------------------------------------------------------------------- both heaps */

static struct fl__due_heap *heap_of(struct fl__deadlines *deadlines, const struct fl__item *item)
{
    return &deadlines->heaps[item->is_dated];
}

void fl__deadlines_release(struct fl__deadlines *deadlines)
{
    release(&deadlines->heaps[false]);
    release(&deadlines->heaps[true]);
}

int fl__deadlines_set(struct fl__deadlines *deadlines, struct fl__item *item, struct fl__deadline deadline)
{
    struct fl__due_heap *heap = &deadlines->heaps[deadline.is_date];
    const struct fl__due due = {deadline.time_ms, item};
    if (item->deadline != 0 && item->is_dated == deadline.is_date) {
        sift(heap, item->deadline - 1, due);
        return FL_OK;
    }
    if (heap->count == PLACES_MAX || !grow(heap))
        return FL_ENOMEM;
    fl__deadlines_clear(deadlines, item);
    item->is_dated = deadline.is_date;
    sift_up(heap, heap->count++, due);
    return FL_OK;
}

void fl__deadlines_clear(struct fl__deadlines *deadlines, struct fl__item *item)
{
    if (item->deadline == 0)
        return;
    struct fl__due_heap *heap = heap_of(deadlines, item);
    uint32_t at = item->deadline - 1;
    struct fl__due last = *place(heap, --heap->count);
    item->deadline = 0;
    item->is_dated = false;
    if (last.item != item)
        sift(heap, at, last);
    shrink(heap);
}

void fl__deadlines_moved(struct fl__deadlines *deadlines, struct fl__item *item)
{
    if (item->deadline != 0)
        place(heap_of(deadlines, item), item->deadline - 1)->item = item;
}

struct fl__deadline fl__deadlines_of(const struct fl__deadlines *deadlines, const struct fl__item *item)
{
    if (item->deadline == 0)
        return FL__NO_DEADLINE;
    const struct fl__due_heap *heap = &deadlines->heaps[item->is_dated];
    return (struct fl__deadline){place(heap, item->deadline - 1)->time_ms, item->is_dated};
}

struct fl__item *fl__deadlines_first(const struct fl__deadlines *deadlines, bool is_date)
{
    const struct fl__due_heap *heap = &deadlines->heaps[is_date];
    return heap->count == 0 ? NULL : place(heap, 0)->item;
}

const struct fl__item *fl__due_heap_at(const struct fl__due_heap *heap, uint32_t at)
{
    return place(heap, at)->item;
}

uint32_t fl__deadlines_count(const struct fl__deadlines *deadlines)
{
    return deadlines->heaps[false].count + deadlines->heaps[true].count;
}

uint64_t fl__deadlines_memory(const struct fl__deadlines *deadlines)
{
    uint64_t size = 0;
    for (int k = 0; k < 2; k++)
        size += (uint64_t)deadlines->heaps[k].segment_count * SEGMENT_LENGTH * sizeof(struct fl__due) +
                deadlines->heaps[k].segment_capacity * sizeof(void *);
    return size;
}

uint64_t fl__deadlines_mean_ms(const struct fl__deadlines *deadlines, struct fl__moment moment)
{
    const uint32_t step = fl__deadlines_count(deadlines) / MEAN_OF + 1;
    double sum_ms = 0;
    uint32_t count = 0;
    for (int k = 0; k < 2; k++) {
        const uint64_t now_ms = k ? moment.date_ms : moment.time_ms;
        for (uint64_t at = 0; at < deadlines->heaps[k].count; at += step) {
            const uint64_t time_ms = place(&deadlines->heaps[k], (uint32_t)at)->time_ms;
            if (time_ms < now_ms)
                continue;
            sum_ms += (double)(time_ms - now_ms);
            count++;
        }
    }
    return count == 0 ? 0 : (uint64_t)(sum_ms / count);
}

/* Counts the deadlines before a time, and moves them that far back. Goes down only where parents lie before
 * the time, so it meets few others. */
static uint32_t visit_before(const struct fl__due_heap *heap, uint64_t time_ms, uint64_t back_ms)
{
    uint32_t open[LEVELS_MAX * CHILDREN];
    uint32_t open_count = 0, found = 0;
    if (heap->count > 0)
        open[open_count++] = 0;
    while (open_count > 0) {
        uint32_t at = open[--open_count];
        struct fl__due *due = place(heap, at);
        if (due->time_ms >= time_ms)
            continue;
        found++;
        if (back_ms > 0)
            due->time_ms -= back_ms < due->time_ms ? back_ms : due->time_ms;
        uint64_t first = (uint64_t)at * CHILDREN + 1;
        for (uint64_t child = first; child < first + CHILDREN && child < heap->count; child++)
            open[open_count++] = (uint32_t)child;
    }
    return found;
}

uint32_t fl__deadlines_before(const struct fl__deadlines *deadlines, struct fl__moment moment)
{
    return visit_before(&deadlines->heaps[false], moment.time_ms, 0) +
           visit_before(&deadlines->heaps[true], moment.date_ms, 0);
}

/* The others are later than all of these, so the heap stays one. */
void fl__deadlines_set_back(struct fl__deadlines *deadlines, uint64_t from_ms, uint64_t to_ms)
{
    (void)visit_before(&deadlines->heaps[true], from_ms, from_ms - to_ms);
}

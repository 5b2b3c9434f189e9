/* prefix_table.c - the prefixes of BCAST mode: see prefix_table.h. */
#include "server/tracking/prefix_table.h"

#include <stdlib.h>
#include <string.h>

#define PREFIX_OVERHEAD (2 * sizeof(struct fl__prefix) + 16) /* Room in the array, and malloc's share. */

static size_t common_size(struct fl__bytes one, struct fl__bytes other)
{
    size_t size = 0;
    while (size < one.size && size < other.size && one.data[size] == other.data[size])
        size++;
    return size;
}

bool fl__prefixes_overlap(struct fl__bytes one, struct fl__bytes other)
{
    const size_t size = one.size < other.size ? one.size : other.size;
    return size == 0 || memcmp(one.data, other.data, size) == 0;
}

static bool is_after(struct fl__bytes one, struct fl__bytes other)
{
    const size_t size = one.size < other.size ? one.size : other.size;
    const int order = size > 0 ? memcmp(one.data, other.data, size) : 0;
    return order != 0 ? order > 0 : one.size > other.size;
}

/* How many of the first `end` prefixes are not after `bytes`. */
static uint32_t count_up_to(const struct fl__prefix_table *table, uint32_t end, struct fl__bytes bytes)
{
    uint32_t low = 0;
    if (end > 0 && !is_after(table->list[end - 1].bytes, bytes)) /* Many clients may share one prefix. */
        return end;
    while (low < end) {
        const uint32_t middle = low + (end - low) / 2;
        if (is_after(table->list[middle].bytes, bytes))
            end = middle;
        else
            low = middle + 1;
    }
    return low;
}

bool fl__prefix_table_add(struct fl__prefix_table *table, struct fl__tracker *tracker,
                          struct fl__bytes prefix)
{
    if (table->count == table->capacity) {
        const uint32_t capacity = table->capacity > 0 ? 2 * table->capacity : 4;
        struct fl__prefix *list = realloc(table->list, capacity * sizeof *list);
        if (list == NULL)
            return false;
        table->list = list;
        table->capacity = capacity;
    }
    char *copy = malloc(prefix.size + 1);
    if (copy == NULL)
        return false;
    if (prefix.size > 0)
        memcpy(copy, prefix.data, prefix.size);
    const uint32_t place = count_up_to(table, table->count, prefix);
    memmove(table->list + place + 1, table->list + place, (table->count - place) * sizeof *table->list);
    table->list[place] = (struct fl__prefix){tracker, {copy, prefix.size}};
    table->count++;
    table->memory += PREFIX_OVERHEAD + prefix.size;
    return true;
}

void fl__prefix_table_remove(struct fl__prefix_table *table, const struct fl__tracker *tracker)
{
    uint32_t kept = 0;
    for (uint32_t k = 0; k < table->count; k++) {
        const struct fl__prefix prefix = table->list[k];
        if (prefix.tracker != tracker) {
            table->list[kept++] = prefix;
            continue;
        }
        table->memory -= PREFIX_OVERHEAD + prefix.bytes.size;
        free((void *)(uintptr_t)prefix.bytes.data);
    }
    table->count = kept;
    if (kept == 0) {
        free(table->list);
        *table = (struct fl__prefix_table){0};
    }
}

uint32_t fl__prefix_table_distinct(const struct fl__prefix_table *table)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < table->count; k++)
        count += k == 0 || !fl__bytes_equal(table->list[k - 1].bytes, table->list[k].bytes);
    return count;
}

/* Each prefix of the key that is not found yet is also a prefix of the last candidate. */
const struct fl__prefix *fl__prefix_table_next(const struct fl__prefix_table *table,
                                               struct fl__prefix_search *search)
{
    while ((search->end = count_up_to(table, search->end, search->rest)) > 0) {
        const struct fl__prefix *candidate = &table->list[--search->end];
        search->rest.size = common_size(candidate->bytes, search->rest);
        if (search->rest.size == candidate->bytes.size)
            return candidate;
    }
    return NULL;
}

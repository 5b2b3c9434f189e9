/* idle_entries.c - see idle_entries.h. */
#include "keyspace/stream/idle_entries.h"

#include "keyspace/store/memo.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "keyspace/stream/feed_position.h"
#include "keyspace/stream/stream_call.h"
#include "keyspace/stream/stream_cost.h"

#include <stdlib.h>

#define STEP_COST 60 /* Of passing one pending entry. */

/* Passes over what an ordinary stream has trimmed. */
static struct fl__pending_walk begin_walk(const struct fl__stream *stream, const struct fl__group *group)
{
    const bool is_feed = fl__feed_of(stream->store, stream->key) != NULL;
    if (stream->length == 0 && !is_feed)
        return (struct fl__pending_walk){.left = 0};
    return fl__pending_walk_begin(stream, group, is_feed ? FL__STREAM_ID_MIN : fl__stream_first_id(stream));
}

uint64_t fl__idle_entries_cost(const struct fl__stream *stream, const struct fl__group *group)
{
    const uint64_t find = fl__stream_cost_find(stream);
    return 6 * find + begin_walk(stream, group).left * (STEP_COST + find);
}

static bool is_claimable(const struct fl__stream *stream, struct fl__stream_id id)
{
    struct fl__stream_entry entry;
    return fl__feed_has_lost(stream->store, stream->key, id) || fl__stream_find(stream, id, &entry);
}

static int compare(const void *one, const void *other)
{
    const struct fl__pending_entry *a = one, *b = other;
    if (a->delivered_ms != b->delivered_ms)
        return a->delivered_ms < b->delivered_ms ? -1 : 1;
    return fl__stream_id_compare(a->id, b->id);
}

static void keep_first(struct fl__idle_entries *entries, uint64_t count)
{
    qsort(entries->list, (size_t)entries->count, sizeof *entries->list, compare);
    entries->count = fl__at_most(entries->count, count);
}

/* The list has room for twice the entries that are wanted. When it is full, its later half is dropped. */
bool fl__idle_entries_find(const struct fl__stream *stream, const struct fl__group *group, int64_t idle_ms,
                           uint64_t count_max, struct fl__idle_entries *out)
{
    struct fl__pending_walk walk = begin_walk(stream, group);
    struct fl__pending_entry pending;
    bool was_full = false;
    count_max = fl__at_most(count_max, walk.left + 1);
    fl_assert(count_max > 0);
    *out = (struct fl__idle_entries){.list = malloc(2 * (size_t)count_max * sizeof *out->list)};
    while (out->list != NULL && fl__pending_walk_next(&walk, &pending)) {
        fl__work_progress(stream->store, STEP_COST);
        if (fl__group_time_idle_ms(stream->store, pending.delivered_ms) < idle_ms ||
            (was_full && compare(&pending, &out->list[count_max - 1]) > 0) ||
            !is_claimable(stream, pending.id))
            continue;
        out->list[out->count++] = pending;
        was_full |= out->count == 2 * count_max;
        if (out->count == 2 * count_max)
            keep_first(out, count_max);
    }
    if (out->list != NULL)
        keep_first(out, count_max);
    return out->list != NULL;
}

int64_t fl__idle_entries_first_ms(const struct fl__stream *stream, const struct fl__group *group)
{
    struct fl__pending_entry pending;
    int64_t first_ms = INT64_MAX;
    if (fl__memo_find(stream->store, stream->key, group->number, &first_ms)) /* Many consumers ask this. */
        return first_ms;
    for (struct fl__pending_walk walk = begin_walk(stream, group); fl__pending_walk_next(&walk, &pending);) {
        if (pending.delivered_ms < first_ms && is_claimable(stream, pending.id))
            first_ms = pending.delivered_ms;
    }
    fl__memo_keep(stream->store, stream->key, group->number, first_ms);
    return first_ms;
}

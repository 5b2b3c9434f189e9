/* geo_search.c - scans the ranges that cover an area, sorts the members found, and delivers them. */
#include "keyspace/derived/geo_search.h"

#include "keyspace/collections/score.h"
#include "keyspace/derived/geo_arguments.h"
#include "keyspace/derived/merge_sort.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/zset_index.h"
#include "resp/reply.h"

#include <stdlib.h>

#define COVER_COST 600 /* Choosing the cells: see store/cost.h. */
#define FIRST_CAPACITY 32
#define HIT_MEMORY (FL__SORT_ITEM_MEMORY + 16)

struct hit {
    double score, distance_m;
};

/* The members found so far. An item has the member's name, and the index of its hit. */
struct search {
    struct fl__call *call;
    const struct fl__geo_query *query;
    struct fl__meter meter;
    struct fl__sort_item *items;
    struct hit *hits;
    size_t count, capacity;
    uint64_t reserved; /* Bytes. */
};

/* ------------------------------------------------------------------------------------------------ finding */

/* False: the call was refused, or has failed. */
static bool grow(struct search *search)
{
    const size_t capacity = search->capacity > 0 ? 2 * search->capacity : FIRST_CAPACITY;
    const uint64_t memory = (capacity - search->capacity) * HIT_MEMORY;
    if (!fl__meter_reserve(&search->meter, memory))
        return false;
    search->reserved += memory;
    struct fl__sort_item *items = realloc(search->items, capacity * sizeof *items);
    search->items = items != NULL ? items : search->items;
    struct hit *hits = realloc(search->hits, capacity * sizeof *hits);
    search->hits = hits != NULL ? hits : search->hits;
    if (items == NULL || hits == NULL) {
        fl__call_fail(search->call);
        return false;
    }
    search->capacity = capacity;
    return true;
}

static bool add_hit(struct search *search, struct fl__bytes member, struct hit hit)
{
    if (search->count == search->capacity && !grow(search))
        return false;
    const uint64_t rank = fl__score_rank(hit.distance_m);
    search->items[search->count] =
        (struct fl__sort_item){search->query->order == FL__GEO_FARTHEST_FIRST ? ~rank : rank, member.data,
                               (uint32_t)member.size, (uint32_t)search->count};
    search->hits[search->count++] = hit;
    return true;
}

static bool has_enough(const struct search *search)
{
    return search->query->takes_any && search->count >= search->query->count;
}

/* False: the call was refused, or has failed. */
static bool scan_range(struct search *search, const struct fl__collection *set, struct fl__geo_range range)
{
    struct fl__collection_spot spot;
    if (!fl__meter_add(&search->meter, fl__cost_range(fl__collection_extent(set), FL__RANGE_BY_SCORE)))
        return false;
    /* The empty name stands before all members with the same score. */
    bool found =
        fl__collection_at(set, fl__zset_index_place(set, fl__bytes_of(""), (double)range.from), &spot);
    for (; found && !has_enough(search); found = fl__collection_next(&spot)) {
        struct hit hit = {fl__score_unpack(spot.element.value), 0};
        if (hit.score >= (double)range.to)
            break;
        if (!fl__meter_add(&search->meter, FL__COST_NEXT + FL__GEO_DISTANCE_COST))
            return false;
        if (fl__geo_area_has(&search->query->area, fl__geo_decode(hit.score), &hit.distance_m) &&
            !add_hit(search, spot.element.key, hit))
            return false;
    }
    return true;
}

/* Leaves the members of the result, in their order. False: the call was refused, or has failed. */
static bool find_members(struct search *search, const struct fl__collection *set)
{
    const struct fl__geo_query *query = search->query;
    struct fl__geo_range ranges[FL__GEO_RANGES_MAX];
    if (fl__collection_count(set) == 0)
        return true;
    const uint32_t range_count = fl__geo_area_cover(&query->area, ranges);
    bool is_good = fl__meter_add(&search->meter, COVER_COST);
    for (uint32_t k = 0; k < range_count && is_good && !has_enough(search); k++)
        is_good = scan_range(search, set, ranges[k]);
    if (!is_good || !fl__meter_flush(&search->meter) ||
        (query->order != FL__GEO_UNSORTED &&
         !fl__merge_sort(search->call, search->items, search->count, false)))
        return false;
    if (query->count > 0 && query->count < search->count)
        search->count = query->count;
    return true;
}

/* --------------------------------------------------------------------------------------------- delivering */

static struct fl__bytes member_at(const struct search *search, size_t k)
{
    return (struct fl__bytes){search->items[k].data, search->items[k].size};
}

static void reply_members(struct search *search)
{
    const struct fl__geo_query *query = search->query;
    struct fl__reply *reply = search->call->reply;
    const size_t extra_count = (size_t)query->with_distance + query->with_hash + query->with_point;
    const uint64_t extra_cost = (extra_count + query->with_point) * FL__GEO_PRINT_COST;
    fl__reply_array(reply, search->count);
    for (size_t k = 0;
         k < search->count && fl__meter_add(&search->meter, fl__cost_bulk(member_at(search, k)) + extra_cost);
         k++) {
        const struct hit *hit = &search->hits[search->items[k].index];
        if (extra_count > 0)
            fl__reply_array(reply, 1 + extra_count);
        fl__reply_bulk(reply, member_at(search, k));
        if (query->with_distance)
            fl__geo_reply_distance(reply, hit->distance_m / query->unit_m);
        if (query->with_hash)
            fl__reply_integer(reply, (int64_t)hit->score);
        if (query->with_point)
            fl__geo_reply_point(reply, fl__geo_decode(hit->score));
    }
    (void)fl__meter_flush(&search->meter);
}

static void store_members(struct search *search)
{
    const struct fl__geo_query *query = search->query;
    struct fl__call *call = search->call;
    struct fl__collection stored = fl__collection_create(call->store, FL__TYPE_SORTED_SET);
    int error = FL_OK;
    bool is_allowed = fl__meter_add(&search->meter, FL__COST_KEY);
    for (size_t k = 0; k < search->count && is_allowed && error == FL_OK; k++) {
        const struct hit *hit = &search->hits[search->items[k].index];
        const double score = query->stores_distance ? hit->distance_m / query->unit_m : hit->score;
        char room[FL__SCORE_SIZE];
        const struct fl__element element = {member_at(search, k), fl__score_pack(score, room)};
        const struct fl__extent extent = fl__collection_extent(&stored);
        is_allowed =
            fl__meter_add(&search->meter, fl__cost_find(extent) + fl__cost_build(extent, &element)) &&
            fl__meter_reserve(&search->meter, fl__element_memory(FL__TYPE_SORTED_SET, &element));
        if (is_allowed)
            error = fl__zset_index_add(&stored, element.key, score);
    }
    if (!fl__meter_flush(&search->meter)) {
        fl__collection_release(&stored);
        return;
    }
    /* fl__zset_index_store() takes args[1] for the key. */
    struct fl__call storing = *call;
    storing.args += query->destination - 1;
    storing.arg_count = 2;
    fl__zset_index_store(&storing, &stored, error, query->event);
}

void fl__geo_search(struct fl__call *call, const struct fl__collection *set,
                    const struct fl__geo_query *query)
{
    struct search search = {.call = call, .query = query, .meter = fl__meter_begin(call)};
    if (find_members(&search, set))
        (query->destination != 0 ? store_members : reply_members)(&search);
    fl__work_unreserve(call, search.reserved);
    free(search.items);
    free(search.hits);
}

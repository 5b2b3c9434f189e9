/* geo_commands.c - command bodies: GEOADD, GEODIST, GEOHASH and GEOPOS. The searches are in geo_query.c. */
#include "keyspace/derived/derived_commands.h"
#include "keyspace/derived/geo_arguments.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/zset_index.h"
#include "resp/reply.h"

#include <stdlib.h>

/* ------------------------------------------------------------------------------------------------- GEOADD */

struct adding {
    bool adds_only, changes_only, counts_changes; /* NX, XX and CH. */
    uint32_t first, count;                        /* The first longitude's argument; the members. */
    double *scores;
};

/* False: the call got an error reply. */
static bool read_options(const struct fl__call *call, struct adding *adding)
{
    uint32_t k = 2;
    for (; k < call->arg_count; k++) {
        if (fl__bytes_is(call->args[k], "nx"))
            adding->adds_only = true;
        else if (fl__bytes_is(call->args[k], "xx"))
            adding->changes_only = true;
        else if (fl__bytes_is(call->args[k], "ch"))
            adding->counts_changes = true;
        else
            break;
    }
    adding->first = k;
    adding->count = (call->arg_count - k) / 3;
    if (adding->count > 0 && (call->arg_count - k) % 3 == 0 && !(adding->adds_only && adding->changes_only))
        return true;
    fl__reply_error(call->reply, FL__ERROR_SYNTAX);
    return false;
}

/* False: the call got an error reply. */
static bool read_scores(const struct fl__call *call, const struct adding *adding)
{
    for (uint32_t k = 0; k < adding->count; k++) {
        struct fl__geo_point point;
        if (!fl__geo_read_point(call, adding->first + 3 * k, &point))
            return false;
        adding->scores[k] = fl__geo_encode(point);
    }
    return true;
}

static void add_members(const struct fl__call *call, const struct adding *adding, struct fl__collection *set)
{
    uint64_t cost = fl__cost_additions(call, fl__collection_extent(set), adding->count);
    int64_t added = 0, changed = 0;
    int error = FL_OK;
    for (uint32_t k = adding->first + 2; k < call->arg_count; k += 3)
        cost += 2 * fl__cost_copy(call->args[k].size); /* A member is in two trees. */
    if (!fl__work_charge(call, cost))
        return;
    for (uint32_t k = 0; k < adding->count && error == FL_OK; k++) {
        const uint32_t at = adding->first + 3 * k + 2;
        double old;
        fl__progress_of_arg(call, fl__cost_change(fl__collection_extent(set)), at);
        const bool is_there = fl__zset_index_find(set, call->args[at], &old);
        if (!is_there && !adding->changes_only) {
            error = fl__zset_index_add(set, call->args[at], adding->scores[k]);
            added++;
        } else if (is_there && !adding->adds_only && old != adding->scores[k]) {
            error = fl__zset_index_change(set, call->args[at], old, adding->scores[k]);
            changed++;
        }
    }
    if (added + changed > 0)
        fl__collection_notify(set, FL__EVENT_SORTED_SET, "zadd");
    fl__reply_integer(call->reply, added + (adding->counts_changes ? changed : 0));
}

/* GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...] */
void fl__geo_geoadd(struct fl__call *call)
{
    struct adding adding = {0};
    struct fl__collection set;
    if (!read_options(call, &adding))
        return;
    adding.scores = malloc(adding.count * sizeof *adding.scores);
    if (adding.scores == NULL)
        fl__call_fail(call);
    else if (read_scores(call, &adding) && fl__zset_index_open(call, 1, &set))
        add_members(call, &adding, &set);
    free(adding.scores);
}

/* ------------------------------------------------------------------------------------------------ reading */

/* GEODIST key member member [unit] */
void fl__geo_geodist(struct fl__call *call)
{
    struct fl__collection set;
    double metres = 1, from, to;
    if (call->arg_count > 5) {
        fl__reply_error(call->reply, FL__ERROR_SYNTAX);
        return;
    }
    if ((call->arg_count == 5 && !fl__geo_read_unit(call, 4, &metres)) ||
        !fl__zset_index_open(call, 1, &set) ||
        !fl__work_charge(call, 2 * fl__cost_find(fl__collection_extent(&set)) + FL__GEO_DISTANCE_COST +
                                   FL__GEO_PRINT_COST))
        return;
    if (!fl__zset_index_find(&set, call->args[2], &from) || !fl__zset_index_find(&set, call->args[3], &to)) {
        fl__reply_null(call->reply);
        return;
    }
    const struct fl__geo_point start = fl__geo_decode(from);
    fl__geo_reply_distance(call->reply,
                           fl__geo_distance(start, fl__geo_cosine(start), fl__geo_decode(to)) / metres);
}

/* The geohashes or the coordinates of the members from args[2] on. */
static void reply_members(const struct fl__call *call, bool as_hashes)
{
    struct fl__collection set;
    if (!fl__zset_index_open(call, 1, &set))
        return;
    struct fl__meter meter = fl__meter_begin(call);
    const uint64_t cost = fl__cost_find(fl__collection_extent(&set)) + 2 * (uint64_t)FL__GEO_PRINT_COST;
    fl__reply_array(call->reply, call->arg_count - 2);
    for (uint32_t k = 2;
         k < call->arg_count && fl__meter_add(&meter, cost + fl__cost_read(call->args[k].size)); k++) {
        char room[FL__GEO_TEXT_SIZE];
        double score;
        const bool is_there = fl__zset_index_find(&set, call->args[k], &score);
        if (is_there && as_hashes)
            fl__reply_bulk(call->reply, fl__geo_print_hash(fl__geo_decode(score), room));
        else if (is_there)
            fl__geo_reply_point(call->reply, fl__geo_decode(score));
        else if (as_hashes)
            fl__reply_null(call->reply);
        else
            fl__reply_marked_null_array(call->reply);
    }
    (void)fl__meter_flush(&meter);
}

void fl__geo_geohash(struct fl__call *call)
{
    reply_members(call, true);
}

void fl__geo_geopos(struct fl__call *call)
{
    reply_members(call, false);
}

/* geo_query.c - command bodies: GEOSEARCH, GEOSEARCHSTORE, GEORADIUS and GEORADIUSBYMEMBER. Each reads its
 * arguments into a query for geo_search.h. */
#include "keyspace/derived/derived_commands.h"
#include "keyspace/derived/geo_arguments.h"
#include "keyspace/derived/geo_search.h"
#include "keyspace/entry/read_form.h"
#include "keyspace/store/call.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/zset_index.h"
#include "resp/reply.h"

/* The arguments of one call, as far as they are read. */
struct reading {
    struct fl__call *call;
    struct fl__collection set;
    struct fl__geo_query query;
    bool is_geosearch; /* The centre and the shape are options. */
    bool has_member, has_point, has_circle, has_box;
};

/* All functions that return bool: false means that the call got an error reply. */
static bool complain(const struct reading *reading, const char *error)
{
    fl__reply_error(reading->call->reply, error);
    return false;
}

/* ----------------------------------------------------------------------------------------------- the area */

/* If the key does not exist, the result is empty whatever the member is. */
static bool read_member(struct reading *reading, uint32_t k)
{
    double score;
    reading->has_member = true;
    if (fl__collection_count(&reading->set) == 0)
        return true;
    if (!fl__work_charge(reading->call, fl__cost_find(fl__collection_extent(&reading->set))))
        return false;
    if (!fl__zset_index_find(&reading->set, reading->call->args[k], &score))
        return complain(reading, "ERR could not decode requested zset member");
    reading->query.area.centre = fl__geo_decode(score);
    return true;
}

static bool read_point(struct reading *reading, uint32_t k)
{
    reading->has_point = true;
    return fl__geo_read_point(reading->call, k, &reading->query.area.centre);
}

static bool read_circle(struct reading *reading, uint32_t k)
{
    struct fl__geo_query *query = &reading->query;
    double radius;
    reading->has_circle = true;
    if (!fl__geo_read_number(reading->call, k, "ERR need numeric radius", &radius))
        return false;
    if (radius < 0)
        return complain(reading, "ERR radius cannot be negative");
    if (!fl__geo_read_unit(reading->call, k + 1, &query->unit_m))
        return false;
    query->area.half_width = query->area.half_height = radius * query->unit_m;
    return true;
}

static bool read_box(struct reading *reading, uint32_t k)
{
    struct fl__geo_query *query = &reading->query;
    double width, height;
    reading->has_box = query->area.is_box = true;
    if (!fl__geo_read_number(reading->call, k, "ERR need numeric width", &width) ||
        !fl__geo_read_number(reading->call, k + 1, "ERR need numeric height", &height))
        return false;
    if (width < 0 || height < 0)
        return complain(reading, "ERR height or width cannot be negative");
    if (!fl__geo_read_unit(reading->call, k + 2, &query->unit_m))
        return false;
    query->area.half_width = width * query->unit_m / 2;
    query->area.half_height = height * query->unit_m / 2;
    return true;
}

/* ------------------------------------------------------------------------------------------------ options */

static bool read_count(struct reading *reading, uint32_t k)
{
    int64_t count;
    if (!fl__call_integer(reading->call, k, &count))
        return false;
    reading->query.count = (uint64_t)count;
    return count > 0 || complain(reading, "ERR COUNT must be > 0");
}

/* Whether the word is an option without a value. */
static bool take_flag(struct reading *reading, struct fl__bytes word)
{
    struct fl__geo_query *query = &reading->query;
    if (fl__bytes_is(word, "asc"))
        query->order = FL__GEO_NEAREST_FIRST;
    else if (fl__bytes_is(word, "desc"))
        query->order = FL__GEO_FARTHEST_FIRST;
    else if (fl__bytes_is(word, "any"))
        query->takes_any = true;
    else if (fl__bytes_is(word, "withdist"))
        query->with_distance = true;
    else if (fl__bytes_is(word, "withhash"))
        query->with_hash = true;
    else if (fl__bytes_is(word, "withcoord"))
        query->with_point = true;
    else if (reading->is_geosearch && query->destination != 0 && fl__bytes_is(word, "storedist"))
        query->stores_distance = true;
    else
        return false;
    return true;
}

/* Whether args[*k] is this option, with all its values. If so, *k moves to the last of them. */
static bool take_option(const struct fl__call *call, uint32_t *k, const char *name, uint32_t value_count)
{
    if (call->arg_count - *k <= value_count || !fl__bytes_is(call->args[*k], name))
        return false;
    *k += value_count;
    return true;
}

static bool read_option(struct reading *reading, uint32_t *k)
{
    const struct fl__call *call = reading->call;
    const uint32_t value = *k + 1;
    if (take_flag(reading, call->args[*k]))
        return true;
    if (take_option(call, k, "count", 1))
        return read_count(reading, value);
    if (reading->is_geosearch) {
        if (!reading->has_point && take_option(call, k, "frommember", 1))
            return read_member(reading, value);
        if (!reading->has_member && take_option(call, k, "fromlonlat", 2))
            return read_point(reading, value);
        if (!reading->has_box && take_option(call, k, "byradius", 2))
            return read_circle(reading, value);
        if (!reading->has_circle && take_option(call, k, "bybox", 3))
            return read_box(reading, value);
    } else if (call->command->class == FL__CLASS_WRITE &&
               (take_option(call, k, "store", 1) || take_option(call, k, "storedist", 1))) {
        reading->query.destination = value;
        reading->query.stores_distance = fl__bytes_is(call->args[value - 1], "storedist");
        return true;
    }
    return complain(reading, FL__ERROR_SYNTAX);
}

static bool check_options(const struct reading *reading)
{
    const struct fl__geo_query *query = &reading->query;
    const struct fl__bytes name = reading->call->args[0];
    struct fl__reply *reply = reading->call->reply;
    if (query->destination != 0 && (query->with_distance || query->with_hash || query->with_point))
        fl__reply_error_format(reply,
                               "ERR %s is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                               reading->is_geosearch ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
    else if (reading->is_geosearch && !reading->has_member && !reading->has_point)
        fl__reply_error_format(reply, "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for %.*s",
                               (int)name.size, name.data);
    else if (reading->is_geosearch && !reading->has_circle && !reading->has_box)
        fl__reply_error_format(reply, "ERR exactly one of BYRADIUS and BYBOX can be specified for %.*s",
                               (int)name.size, name.data);
    else if (query->takes_any && query->count == 0)
        fl__reply_error(reply, "ERR the ANY argument requires COUNT argument");
    else
        return true;
    return false;
}

/* ----------------------------------------------------------------------------------------------- commands */

static bool open_set(struct reading *reading, uint32_t k)
{
    struct fl__call *call = reading->call;
    if (!fl__zset_index_open(call, k, &reading->set))
        return false;
    if (fl__collection_count(&reading->set) == 0 && call->command->class == FL__CLASS_WRITE)
        fl__store_notify(call->store, FL__EVENT_MISS, "keymiss", call->args[k]);
    return true;
}

/* Reads the options from args[k] on, and searches. */
static void finish(struct reading *reading, uint32_t k)
{
    struct fl__geo_query *query = &reading->query;
    for (; k < reading->call->arg_count; k++)
        if (!read_option(reading, &k))
            return;
    if (!check_options(reading))
        return;
    if (query->count > 0 && !query->takes_any && query->order == FL__GEO_UNSORTED)
        query->order = FL__GEO_NEAREST_FIRST;
    query->area.cosine = fl__geo_cosine(query->area.centre);
    query->event = reading->is_geosearch ? "geosearchstore" : "georadiusstore";
    fl__geo_search(reading->call, &reading->set, query);
}

/* GEORADIUS[_RO] key longitude latitude radius unit [options] */
void fl__geo_georadius(struct fl__call *call)
{
    struct reading reading = {.call = call};
    if (open_set(&reading, 1) && read_point(&reading, 2) && read_circle(&reading, 4))
        finish(&reading, 6);
}

/* GEORADIUSBYMEMBER[_RO] key member radius unit [options]. Redis ignores the radius if there is no key. */
void fl__geo_georadiusbymember(struct fl__call *call)
{
    struct reading reading = {.call = call};
    if (open_set(&reading, 1) && read_member(&reading, 2) &&
        (fl__collection_count(&reading.set) == 0 || read_circle(&reading, 3)))
        finish(&reading, 5);
}

/* GEOSEARCH key options */
void fl__geo_geosearch(struct fl__call *call)
{
    struct reading reading = {.call = call, .is_geosearch = true};
    if (open_set(&reading, 1))
        finish(&reading, 2);
}

/* GEOSEARCHSTORE destination key options */
void fl__geo_geosearchstore(struct fl__call *call)
{
    struct reading reading = {.call = call, .is_geosearch = true, .query = {.destination = 1}};
    if (open_set(&reading, 2))
        finish(&reading, 3);
}

/* At most what the source takes. */
uint64_t fl__geo_stretch_georadius(const struct fl__call *call)
{
    const struct fl__item *item = fl__store_find(call->store, call->args[1]);
    if (item == NULL || fl__command_only_reads(call->command, call->args, call->arg_count))
        return 0;
    return item->value_size + fl__item_trees_memory(item);
}

/* restore_collections.c - RESTORE of a list, a set, a sorted set or a hash, from any encoding of
 * rdb_encodings.c.
 *
 * The value is built in a detached collection, so a payload with an error at its end changes nothing.
 * A small payload can unpack to more than the node has room for, so from FL__MEASURE_FIRST_LEVEL on, a first
 * pass checks that the value is within the limit of new data. */
#include "base/number.h"
#include "keyspace/collections/pack.h"
#include "keyspace/collections/score.h"
#include "keyspace/collections/tree.h"
#include "keyspace/dump/dump.h"
#include "keyspace/dump/rdb_encodings.h"
#include "keyspace/dump/rdb_value.h"
#include "keyspace/entry/levels.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/deadline.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/type.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/field_expiry.h"
#include "keyspace/values/ranked.h"
#include "keyspace/values/unordered.h"
#include "keyspace/values/zset_index.h"
#include "resp/limits.h"
#include "resp/reply.h"

#include <math.h>
#include <string.h>

/* The detached value that is being built. */
struct made {
    struct fl__collection collection;
    struct fl__meter meter;
    uint64_t memory; /* Reserved for it. */
};

static void release(struct made *made)
{
    fl__collection_release(&made->collection);
    fl__work_free_result(made->meter.call, made->memory);
}

/* The number of strings in an element. */
static uint32_t string_count(const struct fl__rdb *rdb)
{
    return fl__types[rdb->type].element_value != FL__ELEMENT_NO_VALUE ? 2 : 1;
}

/* As fl__rdb_next(), and counts the work. BAD also for a string that is too long, and after a refusal. */
static enum fl__rdb_next read_string(struct fl__meter *meter, struct fl__rdb *rdb, struct fl__dump *out)
{
    const enum fl__rdb_next next = fl__rdb_next(rdb, out);
    const uint64_t unpacked_size = rdb->unpacked_size;
    rdb->unpacked_size = 0;
    if (!fl__meter_add(meter, FL__COST_DUMP_ELEMENT + unpacked_size * FL__COST_UNPACK))
        return FL__RDB_BAD;
    return next == FL__RDB_STRING && out->size > FL__VALUE_SIZE_MAX ? FL__RDB_BAD : next;
}

/* Reads the strings of the next element. END: there is none. BAD also after a refusal. */
static enum fl__rdb_next read_element(struct fl__call *call, struct fl__meter *meter, struct fl__rdb *rdb,
                                      struct fl__dump_text texts[2])
{
    struct fl__dump string;
    for (uint32_t k = 0; k < string_count(rdb); k++) {
        const enum fl__rdb_next next = read_string(meter, rdb, &string);
        if (next != FL__RDB_STRING)
            return k == 0 ? next : FL__RDB_BAD;
        if (!fl__meter_add(meter, string.form == FL__DUMP_PLAIN
                                      ? 0
                                      : FL__COST_DUMP_ELEMENT + string.size * FL__COST_UNPACK))
            return FL__RDB_BAD;
        if (!fl__dump_text_set(&texts[k], &string)) {
            fl__call_fail(call);
            return FL__RDB_BAD;
        }
    }
    return FL__RDB_STRING;
}

/* False: refused. */
static bool charge_element(struct made *made, const struct fl__rdb *rdb, const struct fl__element *element)
{
    const struct fl__extent extent = fl__collection_extent(&made->collection);
    const uint64_t memory = fl__element_memory(rdb->type, element);
    uint64_t cost = fl__cost_build(extent, element);
    if (fl__types[rdb->type].element_value == FL__ELEMENT_SCORE && rdb->form != FL__RDB_SCORES)
        cost += fl__cost_parse_score(element->value);
    if (!fl__meter_add(&made->meter, cost) || !fl__meter_reserve(&made->meter, memory))
        return false;
    made->memory += memory;
    return true;
}

/* A member with its score, which is 8 bytes or a text. 0: it is none, or not the first. */
static int put_member(struct fl__collection *set, struct fl__bytes member, struct fl__bytes score_bytes,
                      bool is_text)
{
    double score, other;
    if (!is_text && score_bytes.size != sizeof score)
        return 0;
    if (!is_text)
        memcpy(&score, score_bytes.data, sizeof score);
    if (is_text ? !fl__score_parse(score_bytes, false, &score) : isnan(score))
        return 0;
    if (fl__zset_index_find(set, member, &other))
        return 0;
    int error = fl__zset_index_add(set, member, score);
    return error == FL_OK ? 1 : error;
}

/* A field of a hash with deadlines; the result is as for put(). One that is overdue is stored all the same,
 * and expires like any other. */
static int put_field(struct made *made, const struct fl__element *field, int64_t date_ms)
{
    struct fl__collection *hash = &made->collection;
    const uint64_t count = fl__collection_count(hash), memory = fl__field_deadline_memory(field->key);
    const int result = fl__unordered_put(hash, field);
    if (result < 0 || fl__collection_count(hash) == count)
        return result < 0 ? result : 0;
    if (date_ms == FL__RDB_NO_DATE)
        return 1;
    if (!fl__meter_add(&made->meter, fl__cost_field_deadlines(hash, 1) + fl__cost_copy(memory)) ||
        !fl__meter_reserve(&made->meter, memory))
        return 0;
    made->memory += memory;
    return fl__field_set_deadline(hash, field->key, fl__field_deadline_at(hash->store, date_ms)) ? 1
                                                                                                 : FL_ENOMEM;
}

/* 1: it is in there; 0: it may not be, or the call was refused; or FL_ENOMEM. */
static int put(struct made *made, const struct fl__rdb *rdb, const struct fl__dump_text texts[2])
{
    const struct fl__element element = {texts[0].bytes, texts[1].bytes};
    const enum fl__tree_order order = fl__types[rdb->type].orders[0];
    if (!charge_element(made, rdb, &element))
        return 0;
    if (rdb->deadlines != FL__RDB_NO_DEADLINES)
        return put_field(made, &element, rdb->date_ms);
    if (order == FL__BY_HASH)
        return fl__unordered_put(&made->collection, &element);
    if (order == FL__BY_SCORE)
        return put_member(&made->collection, element.key, element.value, rdb->form != FL__RDB_SCORES);
    int error = fl__ranked_insert(&made->collection, fl__collection_count(&made->collection), &element);
    return error == FL_OK ? 1 : error;
}

/* All elements; but for a list's, each must be new. */
static bool fill(struct fl__call *call, struct fl__rdb *rdb, struct made *made)
{
    struct fl__dump_text texts[2] = {{.room = NULL}, {.room = NULL}};
    enum fl__rdb_next next;
    int result = 1;
    while (result == 1 && (next = read_element(call, &made->meter, rdb, texts)) == FL__RDB_STRING)
        result = put(made, rdb, texts);
    if (result < 0 || rdb->no_memory)
        fl__call_fail(call);
    fl__dump_text_release(&texts[0]);
    fl__dump_text_release(&texts[1]);
    return fl__meter_flush(&made->meter) && result == 1 && next == FL__RDB_END &&
           fl__collection_count(&made->collection) > 0;
}

/* False: the body is malformed, and there is nothing to close. */
static bool open_value(struct fl__call *call, const struct fl__rdb_value *value, struct fl__rdb *rdb)
{
    if (fl__rdb_open(rdb, value, call->store->level))
        return true;
    if (rdb->no_memory)
        fl__call_fail(call);
    fl__work_add(call, rdb->unpacked_size * FL__COST_UNPACK);
    return false;
}

/* Reserves the memory that fill() will reserve, and gives it back. It decompresses no element, and only one
 * listpack or ziplist at a time. False: the body is malformed, or the call was refused. */
static bool measure(struct fl__call *call, const struct fl__rdb_value *value, struct fl__meter *meter)
{
    struct fl__rdb rdb;
    struct fl__dump strings[2] = {{.size = 0}, {.size = 0}};
    enum fl__rdb_next next;
    uint64_t reserved = 0;
    if (!open_value(call, value, &rdb))
        return false;
    while ((next = read_string(meter, &rdb, &strings[0])) == FL__RDB_STRING) {
        if (string_count(&rdb) == 2 && read_string(meter, &rdb, &strings[1]) != FL__RDB_STRING)
            break;
        const struct fl__element sizes = {{NULL, strings[0].size}, {NULL, strings[1].size}};
        const uint64_t memory = fl__element_memory(rdb.type, &sizes) +
                                (rdb.date_ms != FL__RDB_NO_DATE ? fl__field_deadline_memory(sizes.key) : 0);
        if (!fl__meter_reserve(meter, memory))
            break;
        reserved += memory;
    }
    if (rdb.no_memory)
        fl__call_fail(call);
    fl__rdb_close(&rdb);
    fl__work_unreserve(call, reserved);
    return fl__meter_flush(meter) && next == FL__RDB_END;
}

/* A value made of a body. False: it is none, and there is nothing to release. */
static bool make(struct fl__call *call, const struct fl__rdb_value *value, struct made *made)
{
    struct fl__rdb rdb;
    if ((fl__call_knows(call, FL__MEASURE_FIRST_LEVEL) && !measure(call, value, &made->meter)) ||
        !open_value(call, value, &rdb))
        return false;
    made->collection = fl__collection_create(call->store, rdb.type);
    const bool is_whole = fill(call, &rdb, made);
    fl__rdb_close(&rdb);
    if (!is_whole)
        release(made);
    return is_whole;
}

void fl__restore_elements(struct fl__call *call, const struct fl__rdb_value *value, bool replace,
                          struct fl__deadline deadline)
{
    struct made made = {.meter = fl__meter_begin(call)};
    const uint64_t body_size = 1 + value->body.size; /* With the type. */
    const bool is_known = call->store->level >= FL__TYPES_LEVEL;
    if (is_known && fl__work_is_legacy(call->store)) {
        const uint64_t size = fl__rdb_size(call->store, value, call->store->level, body_size + FL__WORK_MAX);
        if (size > body_size && !fl__work_charge_legacy(call, size - body_size))
            return;
    }
    /* Compressed parts are checked before it is known what they hold, and pieces may be empty. */
    if (!fl__work_charge(call, 2 * body_size * FL__COST_UNPACK))
        return;
    if (!is_known || !make(call, value, &made)) {
        if (!made.meter.is_refused)
            fl__reply_error(call->reply, FL__ERROR_FORMAT);
        return;
    }
    if (fl__restore_is_over(call, replace, deadline)) {
        release(&made);
    } else {
        fl__collection_store(&made.collection, call->args[1], deadline);
        fl__store_notify(call->store, FL__EVENT_GENERIC, "restore", call->args[1]);
    }
    fl__reply_ok(call->reply);
}

/* set.c - command bodies: sets. Replies and complaints are Redis 7.0's, word for word. Unions,
 * intersections and differences are in set_algebra.c. */
#include "base/number.h"
#include "base/random.h"
#include "keyspace/collections/pack.h"
#include "keyspace/commands/commands.h"
#include "keyspace/commands/scan.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/element_reply.h"
#include "keyspace/values/unordered.h"
#include "resp/reply.h"

/* The set args[k]; false: complained. */
static bool open_set(const struct fl__call *call, uint32_t k, struct fl__collection *set)
{
    return fl__collection_open(call, k, FL__TYPE_SET, set);
}

/* ----------------------------------------------------------------------------------------------- changing */

void fl__set_sadd(struct fl__call *call)
{
    struct fl__collection set;
    int64_t count = 0;
    if (!open_set(call, 1, &set) ||
        !fl__work_charge(call, fl__cost_additions(call, fl__collection_extent(&set), call->arg_count - 2)))
        return;
    for (uint32_t k = 2; k < call->arg_count; k++) {
        const struct fl__element member = {.key = call->args[k]};
        if (k > 2)
            fl__work_progress(call->store, fl__cost_build(fl__collection_extent(&set), &member));
        int result = fl__unordered_put(&set, &member);
        if (result < 0)
            return;
        count += result;
    }
    if (count > 0)
        fl__collection_notify(&set, FL__EVENT_SET, "sadd");
    fl__reply_integer(call->reply, count);
}

void fl__set_srem(struct fl__call *call)
{
    struct fl__collection set;
    int64_t count = 0;
    if (!open_set(call, 1, &set))
        return;
    const uint64_t cost = fl__cost_change(fl__collection_extent(&set));
    if (!fl__work_charge(call, (call->arg_count - 2) * cost))
        return;
    for (uint32_t k = 2; k < call->arg_count && fl__collection_count(&set) > 0; k++) {
        fl__progress_of_arg(call, cost, k);
        int result = fl__unordered_remove(&set, call->args[k]);
        if (result < 0)
            return;
        count += result;
    }
    if (count > 0)
        fl__collection_notify(&set, FL__EVENT_SET, "srem");
    fl__reply_integer(call->reply, count);
}

/* SMOVE source target member */
void fl__set_smove(struct fl__call *call)
{
    struct fl__collection from, to;
    struct fl__bytes value;
    const struct fl__element member = {.key = call->args[3]};
    if (fl__store_find(call->store, call->args[1]) == NULL) { /* Whatever the other one is. */
        (void)fl__store_use(call->store, call->args[2]);
        fl__reply_integer(call->reply, 0);
        return;
    }
    if (!open_set(call, 1, &from) || !open_set(call, 2, &to))
        return;
    const uint64_t removal =
        fl__cost_find(fl__collection_extent(&from)) + fl__cost_build(fl__collection_extent(&from), &member);
    if (!fl__work_charge(call,
                         FL__COST_KEY + removal + fl__cost_additions(call, fl__collection_extent(&to), 1)))
        return;
    if (!fl__unordered_find(&from, member.key, &value)) {
        fl__reply_integer(call->reply, 0);
        return;
    }
    if (!fl__bytes_equal(call->args[1], call->args[2])) {
        if (fl__unordered_remove(&from, member.key) < 0)
            return;
        fl__collection_notify(&from, FL__EVENT_SET, "srem");
        if (!open_set(call, 2, &to)) /* Another key has changed. */
            return;
        int result = fl__unordered_put(&to, &member);
        if (result > 0)
            fl__collection_notify(&to, FL__EVENT_SET, "sadd");
        if (result < 0)
            return;
    }
    fl__reply_integer(call->reply, 1);
}

/* ------------------------------------------------------------------------------------------------ reading */

void fl__set_sismember(struct fl__call *call)
{
    struct fl__collection set;
    struct fl__bytes value;
    if (open_set(call, 1, &set) && fl__work_charge(call, fl__cost_find(fl__collection_extent(&set))))
        fl__reply_integer(call->reply, fl__unordered_find(&set, call->args[2], &value));
}

void fl__set_smismember(struct fl__call *call)
{
    struct fl__collection set;
    struct fl__bytes value;
    if (!open_set(call, 1, &set))
        return;
    const uint64_t cost = fl__cost_find(fl__collection_extent(&set));
    if (!fl__work_charge(call, (call->arg_count - 2) * cost) || call->reply == NULL)
        return;
    fl__reply_array(call->reply, call->arg_count - 2);
    for (uint32_t k = 2; k < call->arg_count; k++) {
        fl__reply_integer(call->reply, fl__unordered_find(&set, call->args[k], &value));
        fl__progress_of_arg(call, cost, k);
    }
}

void fl__set_scard(struct fl__call *call)
{
    struct fl__collection set;
    if (open_set(call, 1, &set))
        fl__reply_integer(call->reply, (int64_t)fl__collection_count(&set));
}

void fl__set_smembers(struct fl__call *call)
{
    struct fl__collection set;
    struct fl__meter meter = fl__meter_begin(call);
    if (open_set(call, 1, &set))
        (void)fl__reply_members(&meter, &set);
}

static void put_member(struct fl__reply *reply, const struct fl__element *element)
{
    fl__reply_bulk(reply, element->key);
}

void fl__set_sscan(struct fl__call *call)
{
    struct fl__collection set;
    uint64_t cursor;
    if (!fl__scan_cursor(call, &cursor) || !open_set(call, 1, &set))
        return;
    const struct fl__element_scan scan = fl__scan_of(&set, 1, put_member);
    fl__scan_elements(call, cursor, fl__collection_count(&set) > 0 ? &scan : NULL);
}

/* ---------------------------------------------------------------------------------------------- by chance */

/* SRANDMEMBER key [count] */
void fl__set_srandmember(struct fl__call *call)
{
    struct fl__collection set;
    int64_t count = 1;
    if (call->arg_count > 3)
        fl__reply_error(call->reply, FL__ERROR_SYNTAX);
    else if ((call->arg_count < 3 || fl__call_count(call, 2, &count)) && open_set(call, 1, &set))
        fl__unordered_reply_random(call, &set, count, false);
}

static uint64_t cost_of_pop(const struct fl__collection *set)
{
    const struct fl__extent extent = fl__collection_extent(set);
    /* A member is removed by its rank, so a pack is not searched. */
    return fl__cost_rank(extent) + (extent.form == FL__FORM_LARGE
                                        ? fl__cost_change(extent)
                                        : 200 + 4 * extent.count + extent.pack_size / 16);
}

/* Takes some members out of a set that keeps others, and tells them. Which ones come next depends on those
 * that were removed, so their bytes cannot be charged in advance. */
static void pop_some(struct fl__call *call, struct fl__collection *set, uint64_t count)
{
    uint64_t state = fl__random_begin(call->seed);
    const uint64_t cost = cost_of_pop(set);
    struct fl__collection_spot spot;
    for (; count > 0; count--) {
        const uint64_t rank = fl__random_below(&state, fl__collection_count(set));
        fl_assert(fl__collection_at(set, rank, &spot));
        fl__work_add(call, fl__cost_bulk(spot.element.key));
        fl__work_progress(call->store, cost);
        fl__reply_bulk(call->reply, spot.element.key);
        if (!fl__unordered_remove_at(set, rank))
            return;
    }
    fl__collection_notify(set, FL__EVENT_SET, "spop");
}

/* SPOP key [count] */
void fl__set_spop(struct fl__call *call)
{
    struct fl__collection set;
    int64_t wanted = 1;
    const bool has_count = call->arg_count > 2;
    if (call->arg_count > 3) {
        fl__reply_error(call->reply, FL__ERROR_SYNTAX);
        return;
    }
    if (has_count && !fl__call_positive(call, 2, &wanted))
        return;
    if (!open_set(call, 1, &set))
        return;
    const uint64_t all = fl__collection_count(&set);
    const uint64_t count = (uint64_t)wanted < all ? (uint64_t)wanted : all;
    const bool is_all = has_count && count == all;
    if (!fl__work_charge_legacy(call, count * (is_all ? FL__LOOK_WORK : FL__ELEMENT_WORK)) ||
        !fl__work_charge(call, is_all ? FL__COST_KEY : count * cost_of_pop(&set)))
        return;
    if (all == 0 && !has_count) {
        fl__reply_null(call->reply);
    } else if (is_all) {
        struct fl__meter meter = fl__meter_begin(call);
        if (!fl__reply_members(&meter, &set) || count == 0)
            return;
        fl__store_notify(call->store, FL__EVENT_SET, "spop", call->args[1]);
        if (fl__store_remove(call->store, call->args[1]))
            fl__store_notify(call->store, FL__EVENT_GENERIC, "del", call->args[1]);
    } else {
        if (has_count)
            fl__reply_set(call->reply, count);
        if (count > 0)
            pop_some(call, &set, count);
    }
}

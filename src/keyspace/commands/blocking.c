/* blocking.c - command bodies: BLPOP and its like, which wait for an element; and what each waits for.
 *
 * A client blocks on its node, and not in the log (src/server/blocking/waiters.c). As a part of a
 * transaction or a script, and wherever an entry has such a call, it never waits: it takes something, or
 * answers that there is nothing. Replies and complaints are Redis 7.0's, word for word. */
#include "keyspace/commands/blocking.h"

#include "base/decimal.h"
#include "keyspace/blocking/blocking_streams.h"
#include "keyspace/collections/score.h"
#include "keyspace/commands/commands.h"
#include "keyspace/commands/multi_pop.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/database.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/ranked.h"
#include "resp/reply.h"

#include <math.h>
#include <string.h>

#define MILLISECOND_AT (FL__DECIMAL_PLACES - 3) /* The digit of a number of seconds. */
#define SOME 4 /* Elements that a command may bring of which it is not known. */

/* ----------------------------------------------------------------------------------------------- timeouts */

/* Rounded up. A time out of range is negative for Redis, too. */
static bool count_milliseconds(const struct fl__decimal *seconds, uint64_t *out)
{
    uint64_t value = 0;
    bool has_more = false;
    for (uint32_t k = seconds->size; k > MILLISECOND_AT; k--) {
        if (value > ((uint64_t)INT64_MAX - 9) / 10)
            return false;
        value = value * 10 + seconds->digits[k - 1];
    }
    for (uint32_t k = 0; k < MILLISECOND_AT && k < seconds->size; k++)
        has_more = has_more || seconds->digits[k] != 0;
    *out = value + (has_more && !seconds->is_negative);
    return !seconds->is_negative || value == 0;
}

static bool read_hexadecimal(struct fl__bytes text, double *out)
{
    return text.size > 0 &&
           (memchr(text.data, 'x', text.size) != NULL || memchr(text.data, 'X', text.size) != NULL) &&
           fl__score_parse(text, false, out);
}

/* Reads args[k], in seconds. False: complained. */
static bool read_timeout(const struct fl__call *call, uint32_t k, uint64_t *timeout_ms)
{
    struct fl__decimal seconds;
    double number = 0;
    bool is_fine = false;
    const enum fl__decimal_kind kind = fl__decimal_parse(call->args[k], &seconds);
    if (kind == FL__DECIMAL_NONE && !read_hexadecimal(call->args[k], &number)) {
        fl__reply_error(call->reply, "ERR timeout is not a float or out of range");
        return false;
    }
    if (kind == FL__DECIMAL_FINITE) {
        is_fine = count_milliseconds(&seconds, timeout_ms);
    } else if (kind == FL__DECIMAL_NONE) {
        number = ceil(number * 1000);
        is_fine = number >= 0 && number < (double)INT64_MAX;
        *timeout_ms = is_fine ? (uint64_t)number : 0;
    }
    if (!is_fine)
        fl__reply_error(call->reply, "ERR timeout is negative");
    return is_fine;
}

/* ---------------------------------------------------------------------------------------------- arguments */

/* BLMPOP and BZMPOP are LMPOP and ZMPOP behind a time-out. */
static struct fl__call without_timeout(const struct fl__call *call)
{
    struct fl__call inner = *call;
    inner.args++;
    inner.arg_count--;
    return inner;
}

static bool read_sides(const struct fl__call *call)
{
    for (uint32_t k = 3; k < 5; k++) {
        if (!fl__bytes_is(call->args[k], "left") && !fl__bytes_is(call->args[k], "right")) {
            fl__reply_error(call->reply, FL__ERROR_SYNTAX);
            return false;
        }
    }
    return true;
}

bool fl__call_waits(const struct fl__command *command, const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__call call = {.command = command, .args = args, .arg_count = arg_count};
    struct fl__aim aim;
    return !(command->categories & FL__OF_STREAM) || fl__stream_aim_read(&call, &aim);
}

bool fl__aim_read(const struct fl__call *call, struct fl__aim *out)
{
    const struct fl__command *command = call->command;
    if (command->categories & FL__OF_STREAM)
        return fl__stream_aim_read(call, out);
    *out = (struct fl__aim){
        .type = fl__type_blocked_on(command->categories), .first = 1, .end = call->arg_count - 1, .count = 1};
    if (command->store == fl__blocking_mpop) {
        const bool is_list = out->type == FL__TYPE_LIST;
        const struct fl__call inner = without_timeout(call);
        struct fl__multi_pop options;
        if (!fl__multi_pop_read(&inner, is_list ? "left" : "min", is_list ? "right" : "max", &options))
            return false;
        out->first = 3;
        out->end = options.side + 1;
        return read_timeout(call, 1, &out->timeout_ms);
    }
    if (command->store != fl__blocking_pop) {
        out->end = out->target = 2;
        if (command->store == fl__blocking_lmove && !read_sides(call))
            return false;
    }
    return read_timeout(call, call->arg_count - 1, &out->timeout_ms);
}

uint64_t fl__store_count_elements(struct fl__store *store, uint32_t database, struct fl__bytes key,
                                  enum fl__type type)
{
    const uint32_t before = fl__store_select(store, database);
    const struct fl__item *item = fl__store_find(store, key);
    (void)fl__store_select(store, before);
    return item != NULL && item->type == type ? fl__item_count(item) : 0;
}

enum fl__prospect fl__aim_look(struct fl__store *store, uint32_t database, const struct fl__aim *aim,
                               const struct fl__bytes *args)
{
    const uint32_t before = fl__store_select(store, database);
    const struct fl__item *item = NULL;
    for (uint32_t k = aim->first; k < aim->end && item == NULL; k++)
        item = fl__store_find(store, args[k]);
    (void)fl__store_select(store, before);
    if (item == NULL)
        return FL__PROSPECT_NONE;
    return item->type == aim->type ? FL__PROSPECT_ELEMENT : FL__PROSPECT_ERROR;
}

uint32_t fl__command_brings(const struct fl__command *command, uint32_t arg_count)
{
    if (command->args_per_element != 0)
        return (arg_count - 2) / command->args_per_element;
    const bool may_bring = (command->flags & FL__DENYOOM) || command->wakes_blocked;
    if (command->class != FL__CLASS_WRITE || !may_bring)
        return 0;
    return (command->categories & FL__OF_STREAM) ? 1 : SOME;
}

/* ------------------------------------------------------------------------------------------------- bodies */

static bool charge_timeout(const struct fl__call *call, uint32_t k)
{
    return fl__work_charge(call, fl__cost_parse_score(call->args[k]));
}

/* Tells and removes the element at one end. */
static void pop(struct fl__call *call, struct fl__collection *collection, bool is_last)
{
    const bool is_list = collection->type == FL__TYPE_LIST;
    const uint64_t rank = is_last ? fl__collection_count(collection) - 1 : 0;
    struct fl__collection_spot spot;
    fl_assert(fl__collection_at(collection, rank, &spot));
    if (!fl__work_charge(
            call, fl__cost_change(fl__collection_extent(collection)) + 2 * fl__cost_bulk(spot.element.key) +
                      (is_list ? 0 : fl__cost_print_score(fl__score_unpack(spot.element.value)))))
        return;
    fl__reply_array(call->reply, is_list ? 2 : 3);
    fl__reply_bulk(call->reply, collection->key);
    fl__reply_bulk(call->reply, spot.element.key);
    if (!is_list)
        fl__reply_score(call->reply, fl__score_unpack(spot.element.value));
    if (fl__ranked_cut(collection, rank, 1) != FL_OK)
        return;
    if (is_list)
        fl__collection_notify(collection, FL__EVENT_LIST, is_last ? "rpop" : "lpop");
    else
        fl__collection_notify(collection, FL__EVENT_SORTED_SET, is_last ? "zpopmax" : "zpopmin");
}

/* BLPOP, BRPOP, BZPOPMIN, BZPOPMAX key [key ...] timeout */
void fl__blocking_pop(struct fl__call *call)
{
    struct fl__aim aim;
    struct fl__collection collection;
    if (!charge_timeout(call, call->arg_count - 1) || !fl__aim_read(call, &aim))
        return;
    for (uint32_t k = aim.first; k < aim.end; k++) {
        if (!fl__collection_open(call, k, aim.type, &collection))
            return;
        fl__progress_of_arg(call, FL__COST_KEY, k);
        if (fl__collection_count(&collection) > 0) {
            pop(call, &collection, call->command->pops_last);
            return;
        }
    }
    fl__reply_null_array(call->reply);
}

/* BLMPOP, BZMPOP timeout numkeys key [key ...] WHERE [COUNT count] */
void fl__blocking_mpop(struct fl__call *call)
{
    struct fl__aim aim;
    struct fl__call inner = without_timeout(call);
    if (!charge_timeout(call, 1) || !fl__aim_read(call, &aim))
        return;
    if (aim.type == FL__TYPE_LIST)
        fl__list_lmpop(&inner);
    else
        fl__zset_zmpop(&inner);
}

/* The same command without its time-out. */
static void move(struct fl__call *call, fl__store_fn *inner_body)
{
    struct fl__aim aim;
    struct fl__call inner = *call;
    inner.arg_count--;
    if (charge_timeout(call, call->arg_count - 1) && fl__aim_read(call, &aim))
        inner_body(&inner);
}

/* BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout */
void fl__blocking_lmove(struct fl__call *call)
{
    move(call, fl__list_lmove);
}

/* BRPOPLPUSH source destination timeout */
void fl__blocking_rpoplpush(struct fl__call *call)
{
    move(call, fl__list_rpoplpush);
}

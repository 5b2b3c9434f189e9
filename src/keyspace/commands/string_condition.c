/* string_condition.c - compares strings for SET (string_condition.h), and has the bodies of DIGEST, DELEX and
 * DELIFEQ. Replies and errors are those of Redis 8.8, and for DELIFEQ those of Valkey 9.1. */
#include "keyspace/commands/string_condition.h"

#include "keyspace/commands/commands.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/item.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "resp/reply.h"

#include <inttypes.h>
#include <stdio.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define DIGEST_SIZE 16  /* Hexadecimal digits. */
#define DIGEST_COST 150 /* Of printing them. */

/* A digest is the 64-bit XXH3 of the string, without a seed. False: refused. */
static bool make_digest(const struct fl__call *call, struct fl__bytes value, char out[DIGEST_SIZE + 1])
{
    if (!fl__work_charge(call, DIGEST_COST + fl__cost_read(value.size)))
        return false;
    (void)snprintf(out, DIGEST_SIZE + 1, "%016" PRIx64, (uint64_t)XXH3_64bits(value.data, value.size));
    return true;
}

enum fl__string_test fl__string_test_named(struct fl__bytes option)
{
    if (fl__bytes_is(option, "ifeq"))
        return FL__IF_EQUAL;
    if (fl__bytes_is(option, "ifne"))
        return FL__IF_DIFFERENT;
    if (fl__bytes_is(option, "ifdeq"))
        return FL__IF_DIGEST_EQUAL;
    return fl__bytes_is(option, "ifdne") ? FL__IF_DIGEST_DIFFERENT : FL__COMPARE_NOTHING;
}

bool fl__string_test_run(const struct fl__call *call, enum fl__string_test comparison,
                         struct fl__bytes operand, const struct fl__item *item, bool *holds)
{
    const bool wants_equal = comparison == FL__IF_EQUAL || comparison == FL__IF_DIGEST_EQUAL;
    char digest[DIGEST_SIZE + 1];
    if (item == NULL || comparison == FL__IF_EQUAL || comparison == FL__IF_DIFFERENT) {
        /* The cost of the operand as an argument covers this comparison. */
        *holds = (item != NULL && fl__bytes_equal(fl__item_value(item), operand)) == wants_equal;
        return true;
    }
    if (operand.size != DIGEST_SIZE) {
        fl__reply_error(call->reply, "ERR must be exactly 16 hexadecimal characters");
        return false;
    }
    if (!make_digest(call, fl__item_value(item), digest))
        return false;
    *holds = fl__bytes_is(operand, digest) == wants_equal;
    return true;
}

void fl__string_digest(struct fl__call *call)
{
    const struct fl__item *item;
    char digest[DIGEST_SIZE + 1];
    if (!fl__call_find(call, 1, FL__TYPE_STRING, &item))
        return;
    if (item == NULL)
        fl__reply_null(call->reply);
    else if (make_digest(call, fl__item_value(item), digest))
        fl__reply_bulk(call->reply, (struct fl__bytes){digest, DIGEST_SIZE});
}

static void remove_if(struct fl__call *call, bool condition)
{
    const bool is_removed = condition && fl__store_remove(call->store, call->args[1]);
    if (is_removed)
        fl__store_notify(call->store, FL__EVENT_GENERIC, "del", call->args[1]);
    fl__reply_integer(call->reply, is_removed);
}

/* Without a condition, it deletes a key of any type. */
void fl__string_delex(struct fl__call *call)
{
    const struct fl__item *item = fl__store_use(call->store, call->args[1]);
    const enum fl__string_test comparison =
        call->arg_count == 4 ? fl__string_test_named(call->args[2]) : FL__COMPARE_NOTHING;
    bool holds;
    if (call->arg_count != 2 && call->arg_count != 4)
        fl__command_complain_arity(call->command, call->reply);
    else if (call->arg_count == 2 || item == NULL)
        remove_if(call, item != NULL);
    else if (item->type != FL__TYPE_STRING)
        fl__reply_error(call->reply, "ERR Key should be of string type if conditions are specified");
    else if (comparison == FL__COMPARE_NOTHING)
        fl__reply_error(call->reply, "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    else if (fl__string_test_run(call, comparison, call->args[3], item, &holds))
        remove_if(call, holds);
}

void fl__string_delifeq(struct fl__call *call)
{
    const struct fl__item *item;
    bool holds;
    if (fl__call_find(call, 1, FL__TYPE_STRING, &item) &&
        fl__string_test_run(call, FL__IF_EQUAL, call->args[2], item, &holds))
        remove_if(call, holds);
}

/* call.c - what the bodies of commands do with a call: see call.h. */
#include "keyspace/store/call.h"

#include "keyspace/entry/command.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"

bool fl__call_find(const struct fl__call *call, uint32_t k, enum fl__type type, const struct fl__item **item)
{
    bool is_read = call->command->class == FL__CLASS_READ;
    *item =
        is_read ? fl__store_look_up(call->store, call->args[k]) : fl__store_use(call->store, call->args[k]);
    if (*item == NULL || (*item)->type == type)
        return true;
    fl__reply_error(call->reply, FL__ERROR_TYPE);
    return false;
}

bool fl__call_count(const struct fl__call *call, uint32_t k, int64_t *out)
{
    if (!fl__call_integer(call, k, out))
        return false;
    if (*out != INT64_MIN)
        return true;
    fl__reply_error(call->reply, "ERR value is out of range, value must between -9223372036854775807 and "
                                 "9223372036854775807");
    return false;
}

bool fl__call_positive(const struct fl__call *call, uint32_t k, int64_t *out)
{
    if (fl__number_parse(call->args[k], out) && *out >= 0)
        return true;
    fl__reply_error(call->reply, "ERR value is out of range, must be positive");
    return false;
}

void fl__call_reject_float(const struct fl__call *call, struct fl__bytes text, const char *error)
{
    const size_t at = text.size > 0 && (text.data[0] == '-' || text.data[0] == '+');
    if (text.size > at + 2 && fl__bytes_is((struct fl__bytes){text.data + at, 2}, "0x"))
        fl__work_own_error(call->store, call->reply, "%s", error);
    else
        fl__reply_error(call->reply, error);
}

uint32_t fl__store_command_level(const struct fl__store *store)
{
    return store->is_applying ? store->level : UINT32_MAX;
}

void fl__call_fail(struct fl__call *call)
{
    /* What all nodes run, a script's read for instance, may not have another result on one of them. */
    if (fl__work_is_replicated(call) || call->store->is_once)
        call->store->broken = true;
    if (call->command->class != FL__CLASS_WRITE)
        fl__reply_error(call->reply, "ERR this node has too little memory for the answer");
}

/* work.c - counts the work of an entry or a read, and refuses what exceeds a limit: see work.h. */
#include "keyspace/store/work.h"

#include "keyspace/entry/command.h"
#include "keyspace/entry/levels.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/state.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define UNITS_PER_MS 1000000
#define CALL_MEMORY 64                         /* Bytes of a record in the undo log. */
#define ARG_MEMORY 32                          /* Bytes that a stored argument takes besides its own. */
#define REDIS_STRING_MAX (UINT64_C(512) << 20) /* Redis' default for proto-max-bulk-len. */
#define FREED_AT_ONCE 16                       /* Nodes of trees. */

void fl__work_begin(struct fl__store *store)
{
    struct fl__work_count *work = &store->work;
    work->read = work->written = 0;
    work->memory_read = work->memory_written = work->room_used = 0;
    work->steps_left = work->steps_left_reading = FL__SCRIPT_STEPS_MAX;
    work->script_read = work->script_written = 0;
    work->refusal[0] = '\0';
    work->is_refusal_final = false;
    work->since_pause = 0;
}

bool fl__work_is_legacy(const struct fl__store *store)
{
    return store->is_applying && store->level < FL__LIMITS_LEVEL;
}

bool fl__work_is_replicated(const struct fl__call *call)
{
    return call->command->class == FL__CLASS_WRITE || call->store->is_scripted ||
           call->store->is_replicated_call;
}

uint64_t fl__store_work(const struct fl__store *store)
{
    return store->work.read + store->work.script_read;
}

/* ------------------------------------------------------------------------------------------------- limits */

void fl__work_refuse(const struct fl__call *call, const char *format, ...)
{
    struct fl__store *store = call->store;
    char text[FL__REFUSAL_SIZE];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    fl__reply_error(call->reply, text);
    if (store->is_applying && fl__work_is_replicated(call) && !fl__work_is_legacy(store) &&
        !fl__work_is_refused(store))
        (void)snprintf(store->work.refusal, sizeof store->work.refusal, "%s", text);
}

bool fl__work_is_refused(const struct fl__store *store)
{
    return store->work.refusal[0] != '\0';
}

void fl__work_own_error(struct fl__store *store, struct fl__reply *reply, const char *format, ...)
{
    char text[FL__REFUSAL_SIZE];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    fl__reply_error(reply, text);
    store->work.is_own_error_final = false;
    if (store->is_replicated_call && store->level >= FL__WHOLE_CALL_LEVEL)
        memcpy(store->work.own_error, text, strlen(text) + 1);
}

void fl__work_refuse_string(const struct fl__call *call, uint64_t size, const char *redis_error)
{
    const char *code = strstr(redis_error, FL__TOO_BIG);
    if (size > REDIS_STRING_MAX || fl__work_is_legacy(call->store))
        fl__reply_error(call->reply, redis_error);
    else
        fl__work_refuse(
            call, "%.*s: the limit for a string is %u MiB; spread the data over several keys" FL__TOO_BIG,
            (int)(code != NULL ? (size_t)(code - redis_error) : strlen(redis_error)), redis_error,
            FL__VALUE_SIZE_MAX >> 20);
}

/* How to get the same result in smaller steps. */
static const char *remedy_for(const struct fl__command *command)
{
    if (command->remedy != NULL)
        return command->remedy;
    if (command->categories & FL__OF_HASH)
        return "use HSCAN, or fewer fields";
    if (command->categories & FL__OF_SET)
        return "use SSCAN, fewer sets or a smaller count";
    if (command->categories & FL__OF_SORTED_SET)
        return "use ZSCAN, fewer sets, or a smaller range or count";
    if (command->categories & FL__OF_LIST)
        return "use a smaller range or count";
    return "use fewer or smaller values";
}

static uint64_t limit_of(const struct fl__store *store)
{
    const uint64_t for_scripts = (uint64_t)store->work.script_time_ms * UNITS_PER_MS;
    return for_scripts > FL__WORK_LIMIT ? for_scripts : FL__WORK_LIMIT;
}

__attribute__((cold, noinline)) static void refuse_work(const struct fl__call *call)
{
    fl__work_refuse(call,
                    "ERR '%s' exceeds the limit of %llu ms of counted work for one command, transaction or "
                    "script; %s, do less at a time, or raise script-time-limit above that" FL__TOO_BIG,
                    call->command->name, (unsigned long long)(limit_of(call->store) / UNITS_PER_MS),
                    remedy_for(call->command));
}

/* ----------------------------------------------------------------------------------------------- counting */

static inline uint64_t *units_of(const struct fl__call *call)
{
    return fl__work_is_replicated(call) ? &call->store->work.written : &call->store->work.read;
}

static uint64_t *memory_of(const struct fl__call *call)
{
    return fl__work_is_replicated(call) ? &call->store->work.memory_written : &call->store->work.memory_read;
}

/* False: the units do not fit, and were not counted. */
static inline bool count(const struct fl__call *call, uint64_t units)
{
    struct fl__store *store = call->store;
    if (!fl__work_is_legacy(store)) {
        uint64_t *counted = units_of(call);
        const uint64_t sum = *counted + units;
        if (sum > FL__WORK_LIMIT && sum > limit_of(store))
            return false;
        *counted = sum;
    }
    fl__work_progress(store, units);
    return true;
}

bool fl__work_charge(const struct fl__call *call, uint64_t units)
{
    if (count(call, units))
        return true;
    refuse_work(call);
    return false;
}

/* The entry does not bring the arguments that a script makes. The keyspace may keep them; the undo log and
 * the queue of messages keep them until the entry ends. */
__attribute__((noinline)) static bool reserve_args(const struct fl__call *call, uint64_t size)
{
    const struct fl__command *command = call->command;
    if (command->class != FL__CLASS_WRITE)
        return true;
    size += CALL_MEMORY + (uint64_t)(call->arg_count - 1) * ARG_MEMORY;
    return fl__work_reserve(call, command->categories & FL__OF_SORTED_SET ? 2 * size : size);
}

static inline uint64_t size_of_args(const struct fl__call *call)
{
    uint64_t size = 0;
    for (const struct fl__bytes *arg = call->args + call->arg_count - 1; arg > call->args; arg--)
        size += arg->size;
    return size;
}

static inline uint64_t base_cost(const struct fl__call *call, uint64_t size)
{
    const bool has_many_keys = call->command->last_key < 0 || call->command->count_at != 0;
    return FL__COST_CALL + (uint64_t)call->arg_count * (has_many_keys ? 2 * FL__COST_KEY : FL__COST_ARG) +
           fl__cost_copy(size);
}

__attribute__((noinline)) static bool charge_any_call(const struct fl__call *call)
{
    const uint64_t size = size_of_args(call);
    fl__cost_fn *const extra_cost = call->command->extra_cost;
    return (!call->store->is_scripted || reserve_args(call, size)) &&
           fl__work_charge(call, base_cost(call, size) + (extra_cost != NULL ? extra_cost(call) : 0));
}

bool fl__work_charge_call(const struct fl__call *call)
{
    struct fl__store *store = call->store;
    /* The first write of an entry, such as a lone SET, takes a short way: no base cost reaches the limit. */
    if (store->work.written != 0 || store->level < FL__LIMITS_LEVEL || store->is_scripted ||
        call->command->class != FL__CLASS_WRITE || (call->command->categories & FL__COST_EXTRA_CATEGORIES))
        return charge_any_call(call);
    store->work.written = base_cost(call, size_of_args(call));
    return true;
}

bool fl__work_begin_read(const struct fl__call *call)
{
    fl__work_begin(call->store);
    if (call->arg_count != 2 || (call->command->categories & FL__COST_EXTRA_CATEGORIES))
        return charge_any_call(call);
    call->store->work.read = FL__COST_CALL + 2 * FL__COST_ARG + fl__cost_copy(call->args[1].size);
    return true;
}

void fl__work_add(const struct fl__call *call, uint64_t units)
{
    if (!fl__work_is_legacy(call->store))
        *units_of(call) += units;
    fl__work_progress(call->store, units);
}

uint64_t fl__work_spare(const struct fl__store *store)
{
    const uint64_t share =
        (store->is_scripted ? (uint64_t)store->work.script_time_ms * UNITS_PER_MS : limit_of(store)) / 4;
    return share > store->work.written ? share - store->work.written : 0;
}

bool fl__work_may_stop(const struct fl__call *call)
{
    return call->reply != NULL && call->reply->failed &&
           (fl__work_is_legacy(call->store) || !fl__work_is_replicated(call));
}

void fl__meter_abandon(struct fl__meter *meter)
{
    if (meter->call->reply != NULL)
        meter->call->reply->size = meter->reply_start;
    meter->is_refused = true;
    meter->pending = FL__METER_BATCH; /* The next fl__meter_add() comes to fl__meter_flush(). */
}

bool fl__meter_flush(struct fl__meter *meter)
{
    if (meter->is_refused)
        return false;
    if (count(meter->call, meter->pending)) {
        meter->pending = 0;
        return true;
    }
    fl__meter_abandon(meter);
    refuse_work(meter->call);
    return false;
}

/* ------------------------------------------------------------------------------------------------- memory */

bool fl__work_reserve(const struct fl__call *call, uint64_t size)
{
    uint64_t *memory = memory_of(call);
    if (fl__work_is_legacy(call->store))
        return true;
    if (size <= FL__MEMORY_LIMIT - *memory) {
        *memory += size;
        return true;
    }
    fl__work_refuse(call,
                    "ERR '%s' exceeds the limit of %u MiB of new data for one command, transaction or "
                    "script; %s, or do less at a time" FL__TOO_BIG,
                    call->command->name, (unsigned)(FL__MEMORY_LIMIT >> 20), remedy_for(call->command));
    return false;
}

bool fl__meter_reserve(struct fl__meter *meter, uint64_t size)
{
    if (meter->is_refused)
        return false;
    if (size > FL__MEMORY_LIMIT - *memory_of(meter->call) && !fl__work_is_legacy(meter->call->store))
        fl__meter_abandon(meter);
    return fl__work_reserve(meter->call, size);
}

void fl__work_unreserve(const struct fl__call *call, uint64_t size)
{
    if (!fl__work_is_legacy(call->store))
        *memory_of(call) -= size;
}

void fl__work_free_result(const struct fl__call *call, uint64_t size)
{
    struct fl__trees *trees = &call->store->trees;
    const uint64_t goal = trees->memory > size ? trees->memory - size : 0;
    /* What was released last is freed first. */
    for (uint64_t before = trees->memory; before > goal && trees->released != NULL; before = trees->memory) {
        trees->made = 0;
        (void)fl__trees_tidy(trees, FREED_AT_ONCE);
        fl__work_progress(call->store, FL__COST_KEY + fl__cost_read(before - trees->memory));
    }
    fl__work_unreserve(call, size);
}

bool fl__store_spend(struct fl__call *call, uint64_t size)
{
    return fl__work_charge_legacy(call, size) && fl__work_reserve(call, size) &&
           fl__work_charge(call, fl__cost_copy(size));
}

/* ----------------------------------------------------------------------------------------- legacy entries */

bool fl__work_charge_legacy(const struct fl__call *call, uint64_t size)
{
    if (!fl__work_is_legacy(call->store))
        return true;
    uint64_t *work = units_of(call);
    if (size <= FL__WORK_MAX - *work) {
        *work += size;
        return true;
    }
    fl__work_refuse(call,
                    "ERR a command, or all commands of a transaction, may go through %u MiB of values; "
                    "this one was not carried out" FL__TOO_BIG,
                    FL__WORK_MAX >> 20);
    return false;
}

/* ------------------------------------------------------------------------------------------------- pauses */

void fl__work_set_pause(struct fl__store *store, void (*pause)(void *owner), void *owner, uint64_t interval)
{
    store->work.pause = pause;
    store->work.pause_owner = owner;
    store->work.pause_interval = interval;
}

void fl__work_progress(struct fl__store *store, uint64_t units)
{
    struct fl__work_count *work = &store->work;
    work->since_pause += units;
    if (work->since_pause < work->pause_interval || work->pause == NULL)
        return;
    work->since_pause = 0;
    work->pause(work->pause_owner);
}

/* work.c - counts the work of an entry or a read, and refuses what exceeds a limit: see work.h. */
#include "state.h"

#include <stdarg.h>
#include <stdio.h>

void fl__work_begin(struct fl__store *store)
{
    struct fl__work *work = &store->work;
    work->read = work->written = 0;
    work->steps_left = work->steps_left_reading = FL__SCRIPT_STEPS_MAX;
    work->refusal[0] = '\0';
    work->since_pause = 0;
}

bool fl__work_is_legacy(const struct fl__store *store)
{
    return store->is_applying && store->level < FL__LIMITS_LEVEL;
}

bool fl__work_is_replicated(const struct fl__call *call)
{
    return call->command->class == FL__CLASS_WRITE || call->store->is_scripted || call->store->is_shared_read;
}

uint64_t fl__store_work(const struct fl__store *store)
{
    return store->work.read;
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
    if (fl__work_is_replicated(call) && !fl__work_is_legacy(store) && !fl__work_is_refused(store))
        (void)snprintf(store->work.refusal, sizeof store->work.refusal, "%s", text);
}

bool fl__work_is_refused(const struct fl__store *store)
{
    return store->work.refusal[0] != '\0';
}

bool fl__store_spend(struct fl__call *call, uint64_t size)
{
    struct fl__store *store = call->store;
    uint64_t *work = fl__work_is_replicated(call) ? &store->work.written : &store->work.read;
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
    struct fl__work *work = &store->work;
    work->since_pause += units;
    if (work->since_pause < work->pause_interval || work->pause == NULL)
        return;
    work->since_pause = 0;
    work->pause(work->pause_owner);
}

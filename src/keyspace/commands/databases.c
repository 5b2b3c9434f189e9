/* databases.c - command bodies: databases as a whole, and what goes from one to another. Replies and
 * complaints are Redis 7.0's, word for word.
 *
 * Entries that are older than databases know number 0 alone, and keep their meaning. */
#include "base/number.h"
#include "keyspace/commands/commands.h"
#include "keyspace/feed/feed_guard.h"
#include "keyspace/feed/recorder.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/database.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "resp/reply.h"

#define ERROR_SAME "ERR source and destination objects are the same"

void fl__database_select(struct fl__call *call)
{
    uint32_t database;
    const char *error = fl__database_read(call->args[1], &database);
    if (error != NULL) {
        fl__reply_error(call->reply, error);
        return;
    }
    (void)fl__store_select(call->store, database);
    fl__reply_ok(call->reply);
}

void fl__database_dbsize(struct fl__call *call)
{
    struct fl__database_counts counts;
    fl__store_count_base(call->store, call->store->database, &counts);
    fl__reply_integer(call->reply, (int64_t)counts.keys);
}

/* Whether a live key is in another database. */
static bool is_there(struct fl__store *store, uint32_t database, struct fl__bytes key)
{
    const uint32_t before = fl__store_select(store, database);
    const bool found = fl__store_use(store, key) != NULL;
    (void)fl__store_select(store, before);
    return found;
}

void fl__database_move(struct fl__call *call)
{
    struct fl__store *store = call->store;
    const struct fl__bytes key = call->args[1];
    uint32_t database;
    const char *error = fl__call_database(call, 2, &database);
    if (error == NULL && database == store->database)
        error = ERROR_SAME;
    if (error != NULL) {
        fl__reply_error(call->reply, error);
        return;
    }
    const bool is_moved = fl__store_use(store, key) != NULL && !is_there(store, database, key);
    if (is_moved) {
        fl__store_move(store, key, database);
        fl__store_notify(store, FL__EVENT_GENERIC, "move_from", key);
        const uint32_t before = fl__store_select(store, database);
        fl__store_notify(store, FL__EVENT_GENERIC, "move_to", key);
        (void)fl__store_select(store, before);
    }
    fl__reply_integer(call->reply, is_moved);
}

void fl__database_swapdb(struct fl__call *call)
{
    static const char *const errors[] = {"ERR invalid first DB index", "ERR invalid second DB index"};
    uint32_t databases[2];
    const char *outside = NULL;
    for (uint32_t k = 0; k < 2; k++) {
        int64_t number;
        if (!fl__number_parse(call->args[k + 1], &number) || number < INT32_MIN || number > INT32_MAX) {
            fl__reply_error(call->reply, errors[k]);
            return;
        }
        const char *error = fl__call_database(call, k + 1, &databases[k]);
        outside = outside != NULL ? outside : error;
    }
    if (outside != NULL) {
        fl__reply_error(call->reply, outside);
        return;
    }
    if (databases[0] != databases[1] &&
        !(fl__feed_guard_swap(call, databases[0]) && fl__feed_guard_swap(call, databases[1])))
        return;
    fl__store_swap(call->store, databases[0], databases[1]);
    fl__reply_ok(call->reply);
}

/* ASYNC and SYNC mean the same here: the keys are gone at once, their memory soon. False: complained. */
static bool check_mode(const struct fl__call *call)
{
    const bool is_valid = call->arg_count == 1 ||
                          (call->arg_count == 2 &&
                           (fl__bytes_is(call->args[1], "async") || fl__bytes_is(call->args[1], "sync")));
    if (!is_valid)
        fl__reply_error(call->reply, FL__ERROR_SYNTAX);
    return is_valid;
}

void fl__database_flushall(struct fl__call *call)
{
    if (check_mode(call) && fl__recorder_flush(call, true))
        fl__reply_ok(call->reply);
}

void fl__database_flushdb(struct fl__call *call)
{
    if (check_mode(call) && fl__recorder_flush(call, false))
        fl__reply_ok(call->reply);
}

/* -------------------------------------------------------------------------------------------------- costs */

/* Each flush frees a little of what earlier ones have left. This number decides which entries are refused:
 * see store/cost.h. */
#define FLUSH_COST 3000

uint64_t fl__database_cost_flushall(const struct fl__call *call)
{
    (void)call;
    return 2 * (uint64_t)FLUSH_COST;
}

uint64_t fl__database_cost_flushdb(const struct fl__call *call)
{
    (void)call;
    return FLUSH_COST;
}

/* MOVE and SWAPDB. */
uint64_t fl__database_cost_move(const struct fl__call *call)
{
    (void)call;
    return 3 * (uint64_t)FL__COST_KEY;
}

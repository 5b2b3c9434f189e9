/* feed_guard.c - refuses writes to the key of a change feed: see feed_guard.h. */
#include "keyspace/feed/feed_guard.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/entry/command.h"
#include "keyspace/feed_state/feeds.h"
#include "keyspace/store/call.h"
#include "keyspace/store/state.h"
#include "keyspace/store/work.h"
#include "keyspace/stream/stream_call.h"

bool fl__feed_guard_key(const struct fl__call *call, uint32_t database, struct fl__bytes key)
{
    if (fl__feeds_find(&call->store->feeds, database, key) == NULL)
        return true;
    key.size = fl__smaller_size(key.size, 100);
    fl__work_own_error(call->store, call->reply,
                       "ERR '%.*s' is a change feed, which '%s' may not change; remove records with "
                       "XTRIM, or the feed with FEED DROP",
                       FL__SHOWN(key), call->command->name);
    return false;
}

/* Few calls name a feed, and this is quicker than learning how a call uses its keys. */
static bool has_feed_as_argument(const struct fl__call *call)
{
    const struct fl__store *store = call->store;
    for (uint32_t k = 1; k < call->arg_count; k++) {
        if (fl__feeds_find(&store->feeds, store->database, call->args[k]) != NULL)
            return true;
    }
    return false;
}

bool fl__feed_guard_call(const struct fl__call *call)
{
    const struct fl__command *command = call->command;
    if (!has_feed_as_argument(call) || command->may_name_feed || (command->marks & FL__RUNS_LUA))
        return true;
    struct fl__uses uses = fl__command_uses(command, call->args, call->arg_count);
    for (uint32_t k; fl__uses_next(&uses, &k);) {
        if ((uses.needs & FL__MAY_WRITE) && !fl__feed_guard_key(call, call->store->database, call->args[k]))
            return false;
    }
    return true;
}

bool fl__feed_guard_swap(const struct fl__call *call, uint32_t database)
{
    if (fl__feeds_count_in(&call->store->feeds, database) == 0)
        return true;
    fl__work_own_error(call->store, call->reply,
                       "ERR database %u has a change feed, so it cannot be swapped; see FEED LIST in that "
                       "database, and remove its feeds with FEED DROP",
                       (unsigned)database);
    return false;
}

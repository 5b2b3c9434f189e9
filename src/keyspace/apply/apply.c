/* apply.c - creates and destroys a store, applies entries to it, and answers reads from it.
 *
 * An entry first brings the clocks, the index and the level forward, and frees a little of what has expired.
 * Then its calls run: serve_blocked.c, once.c and run.c each handle one layer of its data. The invariants of
 * the store are at the head of store/store.c. */
#include "keyspace/apply/apply.h"

#include "keyspace/acl/acl.h"
#include "keyspace/collections/tree.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/read_form.h"
#include "keyspace/entry/upkeep_format.h"
#include "keyspace/eviction/evict.h"
#include "keyspace/feed/recorder.h"
#include "keyspace/keyspace.h"
#include "keyspace/library/libraries.h"
#include "keyspace/script/sandbox.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/once_tokens.h"
#include "keyspace/store/record_buffer.h"
#include "keyspace/store/reorder.h"
#include "keyspace/store/revision.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/script_cache.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "keyspace/usage/use_clock.h"
#include "keyspace/values/field_expiry.h"
#include "resp/reply.h"

#include <stdlib.h>

static const struct fl__lfu_settings default_lfu = {.log_factor = 10, .decay_minutes = 1};

struct fl__store *fl__store_create(const struct fl__command_table *table, uint64_t hash_seed)
{
    struct fl__store *store = calloc(1, sizeof *store);
    if (store == NULL)
        return NULL;
    store->table = table;
    store->work.script_time_ms = FL__SCRIPT_TIME_DEFAULT_MS;
    store->use.lfu = &default_lfu;
    fl__store_set_seed(store, hash_seed);
    uint64_t position = 0;
    store->base = &store->none;
    store->none.in_snapshot = FL__DATABASE_COUNT;
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++)
        store->bases[k] = &store->none;
    if (fl__map_init(&store->none.map, &store->trees) == FL_OK) {
        if (fl__once_tokens_init(&store->tokens) == FL_OK) {
            if (fl__users_init(&store->users, table))
                return store;
            fl__once_tokens_release(&store->tokens);
        }
        fl__map_drain(&store->none.map, &position, UINT64_MAX);
    }
    free(store);
    return NULL;
}

void fl__store_destroy(struct fl__store *store)
{
    if (store == NULL)
        return;
    fl__snapshot_write_end(store);
    fl__snapshot_load_release(store->load);
    fl__database_forget(store);
    while (store->leftovers != NULL)
        fl__store_free_leftovers(store, UINT64_MAX);
    uint64_t position = 0;
    fl__map_drain(&store->none.map, &position, UINT64_MAX);
    fl__once_tokens_release(&store->tokens);
    fl__trees_tidy(&store->trees, UINT64_MAX);
    fl__payload_release(&store->reader);
    fl__users_release(&store->users);
    fl__script_cache_release(&store->scripts);
    fl__libraries_release(store->libraries);
    fl__sandbox_destroy(store->sandbox);
    fl__record_buffer_release(&store->undo.records);
    fl__record_buffer_release(&store->effects);
    fl__feeds_release(&store->feeds);
    fl__changes_release(&store->changes);
    fl__use_clock_release(&store->use.clock);
    free(store);
}

/* ----------------------------------------------------------------------------------------------- applying */

/* Each entry begins with this. One without calls removes more. */
static void remove_some_expired(struct fl__store *store, bool has_calls)
{
    fl__store_free_some(store, has_calls);
    if (store->may_have_expiring_hashes)
        fl__field_expiry_run(store, has_calls);
}

/* An entry that a node has proposed by itself. It frees what has expired, as a tick does. False: the data is
 * no such entry. */
static bool apply_upkeep(struct fl__store *store, struct fl__bytes data)
{
    struct fl__eviction_entry eviction;
    struct fl__bytes call;
    bool are_options;
    if (store->level < FL__EVICTION_LEVEL)
        return false;
    const bool evicts = fl__upkeep_read_eviction(data, &eviction);
    if (!evicts && !(fl__upkeep_read_settings(data, &are_options, &call) && fl__payload_check(call) == FL_OK))
        return false;
    remove_some_expired(store, false);
    store->is_applying = true;
    if (evicts) {
        fl__evict_apply(store, &eviction);
    } else {
        fl__payload_open(&store->reader, call);
        if (fl__payload_next(&store->reader) == FL_OK)
            (void)fl__cluster_settings_take(store, store->reader.args, store->reader.arg_count, are_options);
        else
            store->broken = true;
    }
    store->is_applying = false;
    return true;
}

static int end_entry(struct fl__store *store, int error)
{
    if (store->changes.size > 0)
        fl__recorder_end_entry(store);
    return store->broken ? FL_ENOMEM : error;
}

int fl__store_apply(struct fl__store *store, const struct fl__context *context, struct fl__bytes data,
                    struct fl__reply *reply)
{
    if (store->load != NULL)
        fl__snapshot_load_leave(store);
    if (store->broken)
        return FL_ENOMEM;
    fl__store_bring_clocks(store, context->time_us, context->wall_ahead_us);
    if (context->index > store->index)
        store->index = context->index;
    store->level = context->level;
    const bool is_restored = context->restored_us > store->revisions.restored_us;
    if (is_restored) {
        fl__revisions_restart(store, context->restored_us);
        fl__recorder_restart(store, context->seed);
        fl__cluster_settings_restart(store);
    }
    if (context->level >= FL__AGREEMENT_LEVEL && (is_restored || store->users.plain->password_changes == 0))
        fl__store_begin_passwords(store, is_restored);
    if (store->misordered_count > 0 && context->level >= FL__REORDER_LEVEL)
        fl__reorder_finish(store);

    int error = data.size == 0 ? FL_OK : fl__payload_check(data);
    if (error != FL_OK && apply_upkeep(store, data))
        return end_entry(store, FL_OK);
    bool has_calls = data.size > 0 && error == FL_OK;
    if (has_calls) {
        fl__payload_open(&store->reader, data);
        has_calls = store->reader.kind != FL__PAYLOAD_TICK || store->reader.served.boot != 0;
    }
    bool is_once = has_calls && fl__once_is_set(&store->reader.once);
    if ((is_once && context->level < FL__ONCE_LEVEL) ||
        (has_calls && store->reader.sender.born > 0 && context->level < FL__ACL_LEVEL) ||
        (has_calls && store->reader.sender.is_scarce && context->level < FL__SCRIPT_LEVEL) ||
        (has_calls && store->reader.sender.database > 0 && context->level < FL__DATABASES_LEVEL) ||
        (has_calls && store->reader.served.boot != 0 && context->level < FL__BLOCKING_LEVEL) ||
        (has_calls && store->reader.sender.room > 0 && context->level < FL__LARGE_COPY_LEVEL) ||
        (has_calls && store->reader.served.checked > 0 && context->level < FL__DELETIONS_LEVEL)) {
        error = FL_EMESSAGE; /* Older versions cannot read it, and have to go on to the same state. */
        has_calls = false;
    }
    remove_some_expired(store, has_calls);
    if (error != FL_OK)
        fl__reply_error(reply, "ERR the log entry is malformed; nothing was changed");
    store->is_applying = true;
    if (has_calls)
        error = fl__serve_blocked_run(store, context, data, reply);
    store->is_applying = false;
    store->broken = store->broken || error == FL_ENOMEM;
    return end_entry(store, error);
}

/* ------------------------------------------------------------------------------------------------ reading */

static bool refuse_if_incomplete(const struct fl__store *store, struct fl__reply *reply)
{
    if (store->broken)
        fl__reply_error(reply, "ERR this node ran out of memory and stops; its state is incomplete");
    else if (store->load != NULL)
        fl__reply_error(reply, "LOADING this node is loading its state: ask another one, or again later");
    return store->broken || store->load != NULL;
}

void fl__store_read(struct fl__store *store, const struct fl__command *command, const struct fl__bytes *args,
                    uint32_t arg_count, uint64_t seed, struct fl__reply *reply)
{
    if (command->class != FL__CLASS_READ) {
        fl_assert(fl__command_only_reads(command, args, arg_count));
        command = fl__command_named(store->table, fl__bytes_of(command->read_form));
    }
    struct fl__call call = {store, command, args, arg_count, reply, seed};
    if (store->is_observed)
        fl__effects_read_keys(&call);
    if (refuse_if_incomplete(store, reply))
        fl__work_begin(store);
    else if (fl__work_begin_read(&call))
        command->store(&call);
}

void fl__store_read_transaction(struct fl__store *store, const struct fl__context *context,
                                struct fl__bytes data, struct fl__reply *reply)
{
    if (refuse_if_incomplete(store, reply))
        return;
    fl_assert(fl__payload_check(data) == FL_OK);
    fl__payload_open(&store->reader, data);
    /* An error has marked the reply as failed, which is all there is to do. */
    (void)!fl__store_run(store, context, reply);
}

/* database.c - databases: which one is selected, what each holds, and what is left of those that are gone.
 *
 * A database has a table of its own, and deadlines of its own. So one can be emptied without a look at the
 * others, and two change places in no time. One without keys has neither: its number stands for `none`,
 * which is empty.
 *
 * Invariants:
 *   B1  Nothing is put into `none`. Whoever puts a first key into a database begins it before.
 *   B2  Only databases below base_end have keys. */
#include "keyspace/store/database.h"

#include "keyspace/collections/tree.h"
#include "keyspace/entry/levels.h"
#include "keyspace/keyspace.h"
#include "keyspace/library/libraries.h"
#include "keyspace/store/call.h"
#include "keyspace/store/deadline.h"
#include "keyspace/store/deletions.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/item.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/once_tokens.h"
#include "keyspace/store/script_cache.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/undo.h"

#include <stdlib.h>

#define ERROR_RANGE "ERR value is out of range, value must between -2147483648 and 2147483647"
#define ERROR_OUTSIDE "ERR DB index is out of range"
#define CLEAR_BUCKETS 128 /* See store.c. */

struct fl__database *fl__database_create(struct fl__store *store)
{
    struct fl__database *base = calloc(1, sizeof *base);
    if (base == NULL || fl__map_init(&base->map, &store->trees) != FL_OK) {
        free(base);
        return NULL;
    }
    base->in_snapshot = FL__DATABASE_COUNT;
    base->hash_schedule = FL__TREE_EMPTY(FL__BY_SCORE);
    return base;
}

void fl__database_put(struct fl__store *store, uint32_t database, struct fl__database *base)
{
    store->bases[database] = base;
    store->base = store->bases[store->database];
    if (base != &store->none && database >= store->base_end)
        store->base_end = database + 1;
}

bool fl__database_begin(struct fl__store *store)
{
    if (store->base != &store->none)
        return true;
    struct fl__database *base = fl__database_create(store);
    if (base != NULL)
        fl__database_put(store, store->database, base);
    return base != NULL;
}

const char *fl__database_read(struct fl__bytes text, uint32_t *database)
{
    int64_t number;
    if (!fl__number_parse(text, &number))
        return FL__ERROR_INTEGER;
    if (number < INT32_MIN || number > INT32_MAX)
        return ERROR_RANGE;
    if (number < 0 || number >= FL__DATABASE_COUNT)
        return ERROR_OUTSIDE;
    *database = (uint32_t)number;
    return NULL;
}

const char *fl__call_database(const struct fl__call *call, uint32_t k, uint32_t *database)
{
    const char *error = fl__database_read(call->args[k], database);
    const bool is_old = call->store->level < FL__DATABASES_LEVEL;
    return error == NULL && is_old && *database != 0 ? ERROR_OUTSIDE : error;
}

uint32_t fl__store_select(struct fl__store *store, uint32_t database)
{
    const uint32_t before = store->database;
    store->database = database;
    store->base = store->bases[database];
    return before;
}

void fl__store_set_asker(struct fl__store *store, const struct fl__sender *asker)
{
    store->asker = asker;
    (void)fl__store_select(store, asker != NULL ? asker->database : 0);
}

void fl__store_swap(struct fl__store *store, uint32_t one, uint32_t other)
{
    struct fl__database *const bases[] = {store->bases[one], store->bases[other]};
    if (one == other)
        return;
    if (store->undo.is_active)
        fl__undo_note_swap(store, one, other);
    for (uint32_t k = 0; k < 2; k++) {
        const uint32_t before = fl__store_select(store, k == 0 ? one : other);
        fl__store_tell_deleted(store, (struct fl__bytes){0});
        fl__effects_cleared(store);
        (void)fl__store_select(store, before);
        if (bases[k] != &store->none)
            bases[k]->swapped = fl__store_entry_revision(store);
    }
    fl__database_put(store, one, bases[1]);
    fl__database_put(store, other, bases[0]);
    store->change_count++;
    fl__effects_ready(store, one, (struct fl__bytes){0});
    fl__effects_ready(store, other, (struct fl__bytes){0});
}

/* -------------------------------------------------------------------------------------------- deadlines */

static struct fl__item *first_due(const struct fl__store *store, const struct fl__database *base)
{
    if (base->deadlines.heaps[false].count + base->deadlines.heaps[true].count == 0)
        return NULL;
    struct fl__item *one = fl__deadlines_first(&base->deadlines, false);
    struct fl__item *dated = fl__deadlines_first(&base->deadlines, true);
    if (one == NULL || dated == NULL)
        return one != NULL ? one : dated;
    int64_t one_ms = fl__store_translate(store, fl__deadlines_of(&base->deadlines, one), false);
    int64_t dated_ms = fl__store_translate(store, fl__deadlines_of(&base->deadlines, dated), false);
    if (one_ms != dated_ms)
        return one_ms < dated_ms ? one : dated;
    return fl__item_precedes(one, dated->hash, fl__item_key(dated)) ? one : dated;
}

struct fl__item *fl__database_first_due(const struct fl__store *store)
{
    return first_due(store, store->base);
}

/* In milliseconds of the log's clock; INT64_MAX: never. */
static int64_t due_at(const struct fl__store *store, const struct fl__database *base)
{
    const struct fl__item *item = first_due(store, base);
    return item == NULL ? INT64_MAX
                        : fl__store_translate(store, fl__deadlines_of(&base->deadlines, item), false);
}

/* The database where something expires first; of several, that with the lowest number. */
static uint32_t find_due(const struct fl__store *store)
{
    uint32_t found = 0;
    int64_t found_ms = store->base_end > 1 ? due_at(store, store->bases[0]) : 0;
    for (uint32_t k = 1; k < store->base_end; k++) {
        const int64_t time_ms = due_at(store, store->bases[k]);
        if (time_ms < found_ms) {
            found = k;
            found_ms = time_ms;
        }
    }
    return found;
}

struct fl__item *fl__store_first_due(struct fl__store *store)
{
    if (store->base_end > 1 || store->database > 0)
        (void)fl__store_select(store, find_due(store));
    return first_due(store, store->base);
}

int64_t fl__store_due_ms(const struct fl__store *store)
{
    int64_t due_ms = due_at(store, store->bases[find_due(store)]);
    for (uint32_t k = 0; store->may_have_expiring_hashes && k < store->base_end; k++) {
        const uint64_t field_ms = fl__schedule_first(&store->bases[k]->hash_schedule);
        if (field_ms != FL__NO_FIELD_DEADLINE && (int64_t)field_ms < due_ms)
            due_ms = (int64_t)field_ms;
    }
    return due_ms;
}

void fl__database_reschedule(struct fl__store *store, const struct fl__item *item, uint64_t from_ms,
                             uint64_t to_ms)
{
    if (from_ms == to_ms || store->broken)
        return;
    store->may_have_expiring_hashes = true;
    if (fl__schedule_move(&store->trees, &store->base->hash_schedule, fl__item_key(item), from_ms, to_ms) !=
        FL_OK)
        store->broken = true;
}

void fl__database_schedule(struct fl__store *store, const struct fl__item *item)
{
    if (fl__item_is_expiring_hash(item))
        fl__database_reschedule(store, item, FL__NO_FIELD_DEADLINE, fl__item_first_field_deadline(item));
}

void fl__database_unschedule(struct fl__store *store, const struct fl__item *item)
{
    if (fl__item_is_expiring_hash(item) && !store->broken)
        fl__database_reschedule(store, item, fl__item_first_field_deadline(item), FL__NO_FIELD_DEADLINE);
}

/* --------------------------------------------------------------------------------------------- clearing */

void fl__store_leave(struct fl__store *store, struct fl__database *leftover)
{
    fl__deadlines_release(&leftover->deadlines);
    fl__tree_release(&store->trees, &leftover->hash_schedule);
    store->leftover_count += leftover->map.count;
    leftover->next = store->leftovers;
    store->leftovers = leftover;
}

void fl__store_free_leftovers(struct fl__store *store, uint64_t bucket_count)
{
    struct fl__database *leftover = store->leftovers;
    (void)fl__trees_tidy(&store->trees, bucket_count);
    if (leftover == NULL)
        return;
    store->leftover_count -= leftover->map.count;
    bool is_empty = fl__map_drain(&leftover->map, &leftover->position, bucket_count);
    store->leftover_count += leftover->map.count;
    if (!is_empty)
        return;
    store->leftovers = leftover->next;
    free(leftover);
}

void fl__database_forget(struct fl__store *store)
{
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++) {
        if (store->bases[k] != &store->none)
            fl__store_leave(store, store->bases[k]);
        fl__database_put(store, k, &store->none);
    }
    store->base_end = 0;
}

void fl__database_discard(struct fl__store *store, struct fl__database *base)
{
    if (store->walk == NULL || !fl__snapshot_write_take_all(store, base))
        fl__store_leave(store, base);
}

void fl__store_clear(struct fl__store *store)
{
    struct fl__database *all = store->base;
    fl__store_tell_deleted(store, (struct fl__bytes){0});
    fl__effects_cleared(store);
    if (all->map.count == 0)
        return;
    fl__store_free_leftovers(store, CLEAR_BUCKETS);
    store->change_count += all->map.count;
    fl__database_put(store, store->database, &store->none);
    if (store->undo.is_active)
        fl__undo_take_database(store, all);
    else
        fl__database_discard(store, all);
}

void fl__store_clear_all(struct fl__store *store)
{
    const uint32_t before = store->database;
    /* Also the empty ones: each counts as deleted, and base_end differs between nodes. */
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++) {
        (void)fl__store_select(store, k);
        fl__store_clear(store);
    }
    (void)fl__store_select(store, before);
}

/* ---------------------------------------------------------------------------------------------- looking */

uint64_t fl__store_memory(const struct fl__store *store)
{
    uint64_t size = 0;
    for (uint32_t k = 0; k < store->base_end; k++) {
        const struct fl__database *base = store->bases[k];
        if (base != &store->none)
            size += base->map.memory + base->map.tree_memory + fl__deadlines_memory(&base->deadlines) +
                    fl__tree_memory(&base->hash_schedule);
    }
    return size + fl__once_tokens_memory(store) + fl__script_cache_memory(&store->scripts) +
           fl__libraries_memory(store->libraries);
}

void fl__store_count_base(const struct fl__store *store, uint32_t database, struct fl__database_counts *out)
{
    const struct fl__database *base = store->bases[database];
    const uint64_t expired = fl__deadlines_before(&base->deadlines, fl__store_moment(store));
    out->keys = base->map.count - expired;
    out->expires = fl__deadlines_count(&base->deadlines) - expired;
    out->expiring_hashes = fl__tree_count(&base->hash_schedule);
}

uint64_t fl__store_mean_life_ms(const struct fl__store *store, uint32_t database)
{
    return fl__deadlines_mean_ms(&store->bases[database]->deadlines, fl__store_moment(store));
}

void fl__store_counts(const struct fl__store *store, struct fl__store_counts *out)
{
    *out = (struct fl__store_counts){
        .expired = store->expired_count,
        .evicted = store->evicted_count,
        .hits = store->hit_count,
        .misses = store->miss_count,
        .discarded = store->leftover_count,
        .changes = store->change_count,
        .scripts = store->scripts.count,
        .libraries = fl__libraries_count(store->libraries),
        .functions = fl__libraries_function_count(store->libraries),
    };
    for (uint32_t k = 0; k < store->base_end; k++) {
        struct fl__database_counts counts;
        fl__store_count_base(store, k, &counts);
        out->keys += counts.keys;
        out->expires += counts.expires;
        out->expired += store->bases[k]->map.count - counts.keys;
    }
}

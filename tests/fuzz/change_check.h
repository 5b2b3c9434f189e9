/* change_check.h - checks the store's hook for changes against the keys before and after one entry.
 *
 * Each key that came, went or got another revision must be reported, or its database must be reported as
 * cleared. The last report of a key must fit its state. A reported key that has not changed must be one that
 * the entry created and removed again; so an entry that is rolled back reports nothing but expiries. */
#ifndef TESTS_FUZZ_CHANGE_CHECK_H
#define TESTS_FUZZ_CHANGE_CHECK_H

#include "keyspace/store/effects.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/state.h"
#include "keyspace/store/work.h"

#include <stdlib.h>

struct checked_key {
    uint32_t database;
    uint64_t hash;
    uint64_t before, after; /* Revisions; 0: the store does not hold the key. */
    bool had_deadline, is_reported, was_written;
    bool exists; /* According to the reports. */
};

struct change_check {
    struct fl__store *store;
    struct checked_key *keys;
    size_t count;
    bool is_cleared[FL__DATABASE_COUNT];
    bool has_sender_change;
};

static struct checked_key *checked_key(struct change_check *check, uint32_t database, uint64_t hash)
{
    for (size_t k = 0; k < check->count; k++)
        if (check->keys[k].database == database && check->keys[k].hash == hash)
            return &check->keys[k];
    check->keys = realloc(check->keys, (check->count + 1) * sizeof *check->keys);
    check->keys[check->count] = (struct checked_key){.database = database, .hash = hash};
    return &check->keys[check->count++];
}

/* Expired keys that are not freed yet count as held: their report comes when they are freed. */
static void note_held_keys(struct change_check *check, bool is_before)
{
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++) {
        const struct fl__database *base = check->store->bases[k];
        for (const struct fl__item *item = fl__map_seek(&base->map, 0); item != NULL;
             item = fl__map_after(&base->map, item)) {
            struct checked_key *key =
                checked_key(check, k, fl__store_hash_key(check->store, fl__item_key(item)));
            *(is_before ? &key->before : &key->after) = fl__database_revision(base, item);
            key->exists |= is_before;
            key->had_deadline |= is_before && item->deadline != 0;
        }
    }
}

static void on_key_changed(void *owner, const struct fl__key_change *change)
{
    struct change_check *check = owner;
    struct checked_key *key =
        checked_key(check, change->database, fl__store_hash_key(check->store, change->key));
    const bool is_cleared = check->is_cleared[change->database];
    fl_assert(change->cause == FL__CHANGE_WRITTEN || key->exists || is_cleared);
    if (change->cause == FL__CHANGE_EXPIRED)
        fl_assert((key->had_deadline || key->was_written || is_cleared) && !change->is_by_sender);
    key->is_reported = true;
    key->exists = change->cause == FL__CHANGE_WRITTEN;
    key->was_written |= key->exists;
    check->has_sender_change |= change->is_by_sender;
}

static void on_database_cleared(void *owner, uint32_t database)
{
    struct change_check *check = owner;
    check->is_cleared[database] = check->has_sender_change = true;
}

static bool wants_no_reads(void *owner)
{
    (void)owner;
    return false;
}

static void on_unwanted_read(void *owner, struct fl__bytes key)
{
    (void)owner, (void)key;
    abort();
}

static struct change_check *change_check_begin(struct fl__store *store)
{
    struct change_check *check = calloc(1, sizeof *check);
    check->store = store;
    note_held_keys(check, true);
    fl__work_begin(store); /* Forgets the refusal of an earlier entry. */
    fl__store_observe(store, &(struct fl__store_observer){check, on_key_changed, on_database_cleared,
                                                          wants_no_reads, on_unwanted_read});
    return check;
}

static void change_check_end(struct change_check *check)
{
    fl__store_observe(check->store, NULL);
    note_held_keys(check, false);
    fl_assert(!check->has_sender_change || !fl__work_is_refused(check->store));
    for (size_t k = 0; k < check->count; k++) {
        const struct checked_key *key = &check->keys[k];
        if (check->is_cleared[key->database])
            continue;
        fl_assert(key->exists == (key->after != 0));
        fl_assert(key->is_reported == (key->before != key->after || (key->was_written && key->after == 0)));
    }
    free(check->keys);
    free(check);
}

#endif

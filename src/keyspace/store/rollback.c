/* rollback.c - ends the undo log (undo.h): a rollback applies its records, and a commit frees them.
 *
 * A rollback changes the tables directly, so no listener hears of it. It need not ask the snapshot writer
 * either: that took its copy of each key before the change that is undone. */
#include "base/number.h"
#include "keyspace/acl/acl.h"
#include "keyspace/collections/pack.h"
#include "keyspace/collections/tree.h"
#include "keyspace/library/libraries.h"
#include "keyspace/store/database.h"
#include "keyspace/store/deadline.h"
#include "keyspace/store/item.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/record_buffer.h"
#include "keyspace/store/script_cache.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/store/undo.h"
#include "keyspace/store/undo_record.h"
#include "keyspace/store/work.h"

#include <stdlib.h>
#include <string.h>

#define RECORD_WORK 200 /* For fl__work_progress(). */

static struct fl__undo_record *record_at(const struct fl__undo *undo, size_t offset)
{
    return (struct fl__undo_record *)(void *)(undo->records.data + offset);
}

static struct fl__bytes key_of(const struct fl__undo_record *record)
{
    return (struct fl__bytes){record->bytes, record->key_size};
}

static struct fl__bytes data_of(const struct fl__undo_record *record)
{
    return (struct fl__bytes){record->bytes + record->key_size, record->data_size};
}

/* ------------------------------------------------------------------------------------------------- commit */

static void free_record(struct fl__store *store, const struct fl__undo_record *record)
{
    if (record->kind == FL__UNDO_ITEM && record->key.item != NULL) {
        fl__map_free(&store->none.map, record->key.item);
    } else if (record->kind == FL__UNDO_DATABASE) {
        fl__database_discard(store, record->base);
    } else if (record->kind == FL__UNDO_COPY && record->form == FL__FORM_LARGE) {
        struct fl__tree roots[FL__ROOTS_MAX];
        memcpy(roots, data_of(record).data, record->data_size);
        for (size_t k = 0; k < record->data_size / sizeof *roots; k++)
            fl__tree_release(&store->trees, &roots[k]);
    }
}

static void free_tables(struct fl__undo *undo)
{
    if (undo->tables->has_users)
        fl__users_release(&undo->tables->users);
    fl__script_cache_release(&undo->tables->scripts);
    fl__libraries_release(undo->tables->libraries);
    fl__feeds_release(&undo->tables->feeds);
    free(undo->tables);
    undo->tables = NULL;
}

void fl__undo_commit(struct fl__store *store)
{
    struct fl__undo *undo = &store->undo;
    undo->is_active = false;
    for (size_t at = 0; undo->owns_memory && at < undo->records.size;) {
        const struct fl__undo_record *record = record_at(undo, at);
        free_record(store, record);
        at += fl__record_buffer_room(sizeof *record + record->key_size + record->data_size);
        if (undo->records.size > FL__RECORD_BUFFER_KEPT_SIZE)
            fl__work_progress(store, RECORD_WORK);
    }
    fl__record_buffer_clear(&undo->records);
    if (undo->tables != NULL)
        free_tables(undo);
}

/* --------------------------------------------------------------------------------------------- whole keys */

static struct fl__item **find_link(struct fl__store *store, struct fl__bytes key, bool *found)
{
    return fl__map_find(&store->base->map, fl__store_hash_key(store, key), key, found);
}

static void remove_key(struct fl__store *store, struct fl__bytes key)
{
    bool found;
    struct fl__item **link = find_link(store, key, &found);
    if (!found)
        return;
    fl__deadlines_clear(&store->base->deadlines, *link);
    fl__database_unschedule(store, *link);
    fl__map_remove(&store->base->map, link);
}

static void restore_item(struct fl__store *store, const struct fl__undo_record *record)
{
    struct fl__item *item = record->key.item;
    remove_key(store, fl__item_key(item));
    item->deadline = 0;
    fl__map_give(&store->base->map, item);
    fl__store_set_deadline(store, item, record->key.deadline);
    fl__database_schedule(store, item);
}

static void restore_copy(struct fl__store *store, const struct fl__undo_record *record)
{
    const struct fl__bytes key = key_of(record);
    bool found;
    remove_key(store, key);
    struct fl__item *item = fl__map_insert(&store->base->map, find_link(store, key, &found),
                                           fl__store_hash_key(store, key), key, record->data_size);
    if (item == NULL) {
        store->broken = true;
        free_record(store, record);
        return;
    }
    item->revision = record->revision;
    item->type = record->type;
    item->form = record->form;
    memcpy(item->data + item->key_size, data_of(record).data, record->data_size);
    fl__map_count_trees(&store->base->map, item);
    fl__store_set_deadline(store, item, record->key.deadline);
    fl__database_schedule(store, item);
}

/* --------------------------------------------------------------------------------------- changes of a key */

/* Finds the key that a record has changed (U2), and gives it its revision back. */
static struct fl__item **find_changed(struct fl__store *store, const struct fl__undo_record *record)
{
    bool found;
    struct fl__item **link =
        find_link(store, record->kind == FL__UNDO_MOVE ? data_of(record) : key_of(record), &found);
    fl_assert(found);
    (*link)->revision = record->revision;
    return link;
}

static void move_back(struct fl__store *store, const struct fl__undo_record *record)
{
    const struct fl__bytes key = key_of(record);
    (void)fl__store_select(store, record->new_database);
    struct fl__item **link = find_changed(store, record), *item;
    const struct fl__deadline deadline = fl__store_deadline(store, *link);
    fl__deadlines_clear(&store->base->deadlines, *link);
    fl__database_unschedule(store, *link);
    if (record->new_database == record->database) {
        item = fl__map_rename(&store->base->map, link, fl__store_hash_key(store, key), key);
    } else {
        item = fl__map_take(&store->base->map, link);
        (void)fl__store_select(store, record->database);
        fl__map_give(&store->base->map, item);
    }
    if (item == NULL) {
        store->broken = true;
        return;
    }
    fl__store_set_deadline(store, item, deadline);
    fl__database_schedule(store, item);
}

static void restore_size(struct fl__store *store, const struct fl__undo_record *record)
{
    struct fl__item *item =
        fl__map_resize(&store->base->map, find_changed(store, record), (uint32_t)record->size, false);
    fl_assert(item != NULL); /* The string becomes shorter, or stays as it is. */
    fl__deadlines_moved(&store->base->deadlines, item);
}

static void restore_bytes(struct fl__store *store, const struct fl__undo_record *record)
{
    struct fl__item *item = *find_changed(store, record);
    memcpy(item->data + item->key_size + record->offset, data_of(record).data, record->data_size);
}

/* A sorted set has a second tree, which finds its members. */
static int cut_element(struct fl__trees *trees, struct fl__tree *roots, uint32_t root_count, uint64_t rank)
{
    struct fl__spot spot;
    if (root_count > 1 && fl__tree_at(&roots[0], rank, &spot) &&
        fl__tree_remove(trees, &roots[1], &spot.element) < 0)
        return FL_ENOMEM;
    return fl__tree_cut(trees, &roots[0], rank, 1);
}

static int insert_element(struct fl__trees *trees, struct fl__tree *roots, uint32_t root_count,
                          const struct fl__undo_record *record)
{
    const struct fl__bytes data = data_of(record);
    const size_t name_size = record->element.name_size;
    const struct fl__element element = {{data.data, name_size},
                                        {data.data + name_size, data.size - name_size}};
    if (root_count > 1 && fl__tree_put(trees, &roots[1], &element) < 0)
        return FL_ENOMEM;
    return fl__tree_insert(trees, &roots[0], record->element.rank, &element);
}

static void restore_element(struct fl__store *store, const struct fl__undo_record *record)
{
    struct fl__item *item = *find_changed(store, record);
    struct fl__tree roots[FL__ROOTS_MAX];
    const uint32_t count = fl__item_roots(item, roots);
    const uint32_t tree_count = fl__types[item->type].tree_count; /* Without those of fields' deadlines. */
    fl__map_uncount_trees(&store->base->map, item);
    const int error = record->kind == FL__UNDO_INSERTED
                          ? cut_element(&store->trees, roots, tree_count, record->element.rank)
                          : insert_element(&store->trees, roots, tree_count, record);
    memcpy(item->data + item->key_size, roots, count * sizeof *roots);
    fl__map_count_trees(&store->base->map, item);
    store->broken = error != FL_OK;
}

/* ---------------------------------------------------------------------------------------------- databases */

static void restore_database(struct fl__store *store, const struct fl__undo_record *record)
{
    fl_assert(store->base->map.count == 0); /* U2 */
    if (store->base != &store->none)
        fl__store_leave(store, store->base);
    fl__database_put(store, record->database, record->base);
}

static void swap_back(struct fl__store *store, const struct fl__undo_record *record)
{
    const uint32_t numbers[] = {record->database, record->swap.other};
    struct fl__database *const bases[] = {store->bases[numbers[1]], store->bases[numbers[0]]};
    for (uint32_t k = 0; k < 2; k++) {
        bases[k]->swapped = record->swap.swapped[k];
        fl__database_put(store, numbers[k], bases[k]);
    }
}

/* ----------------------------------------------------------------------------------------------- rollback */

static void undo_record(struct fl__store *store, const struct fl__undo_record *record)
{
    (void)fl__store_select(store, record->database);
    switch ((enum fl__undo_kind)record->kind) {
    case FL__UNDO_CREATED:
        remove_key(store, key_of(record));
        break;
    case FL__UNDO_COPY:
        restore_copy(store, record);
        break;
    case FL__UNDO_ITEM:
        restore_item(store, record);
        break;
    case FL__UNDO_DEADLINE:
        fl__store_set_deadline(store, *find_changed(store, record), record->key.deadline);
        break;
    case FL__UNDO_MOVE:
        move_back(store, record);
        break;
    case FL__UNDO_SIZE:
        restore_size(store, record);
        break;
    case FL__UNDO_BYTES:
        restore_bytes(store, record);
        break;
    case FL__UNDO_INSERTED:
    case FL__UNDO_REMOVED:
        restore_element(store, record);
        break;
    case FL__UNDO_DATABASE:
        restore_database(store, record);
        break;
    case FL__UNDO_SWAP:
        swap_back(store, record);
        break;
    case FL__UNDO_DELETION:
        store->deletions.at[record->deletion.slot] = record->deletion.index;
        break;
    }
}

/* Exchanges the tables, so that the commit frees the changed ones. */
static void restore_tables(struct fl__store *store, struct fl__undo_tables *tables)
{
    if (tables->has_users) {
        const struct fl__users changed = store->users;
        store->users = tables->users;
        store->users.changes = changed.changes + 1;
        tables->users = changed;
    }
    if (tables->has_scripts) {
        const struct fl__scripts changed = store->scripts;
        store->scripts = tables->scripts;
        tables->scripts = changed;
    }
    if (tables->has_libraries) {
        struct fl__libraries *changed = store->libraries;
        store->libraries = tables->libraries;
        tables->libraries = changed;
    }
    if (tables->has_feeds) {
        const struct fl__feeds changed = store->feeds;
        store->feeds = tables->feeds;
        tables->feeds = changed;
    }
}

void fl__undo_roll_back(struct fl__store *store)
{
    struct fl__undo *undo = &store->undo;
    const uint32_t selected = store->database;
    while (undo->records.size > 0 && !store->broken) {
        const struct fl__undo_record *record = record_at(undo, undo->newest);
        undo_record(store, record);
        undo->records.size = undo->newest;
        undo->newest = record->previous;
        fl__work_progress(store, RECORD_WORK + record->data_size / 8);
    }
    (void)fl__store_select(store, selected);
    if (undo->tables != NULL)
        restore_tables(store, undo->tables);
    fl__changes_cut(&store->changes, undo->changes_size);
    store->expired_count = undo->expired_count;
    store->hit_count = undo->hit_count;
    store->miss_count = undo->miss_count;
    store->change_count = undo->change_count;
    fl__undo_commit(store); /* Frees the tables, and the records that a broken store has left. */
}

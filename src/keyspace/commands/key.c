/* key.c - command bodies: keys of any type, what is to be known about one, and the time.
 * Replies and complaints are Redis 7.0's, word for word. */
#include "base/number.h"
#include "keyspace/commands/commands.h"
#include "keyspace/entry/levels.h"
#include "keyspace/eviction/key_use.h"
#include "keyspace/feed/feed_guard.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/database.h"
#include "keyspace/store/deadline.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/forecast.h"
#include "keyspace/store/item.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/store/work.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/field_expiry.h"
#include "resp/reply.h"

#define ERROR_SYNTAX "ERR syntax error"
#define ERROR_NUMBER "ERR value is not an integer or out of range"
#define ERROR_SAME "ERR source and destination objects are the same"
#define COPY_COST (2 * (uint64_t)FL__COST_KEY)
#define ELEMENT_HEAD_SIZE 3 /* The bytes that a pack needs for an element besides its own. */

/* --------------------------------------------------------------------------------------------------- keys */

/* A string or a packed value is freed at once; trees are freed later, in pieces. */
static uint64_t cost_of_removal(const struct fl__call *call, uint32_t k)
{
    const struct fl__item *item = fl__store_find(call->store, call->args[k]);
    return FL__COST_KEY / 2 + fl__cost_read(call->args[k].size) + (item != NULL ? item->value_size / 32 : 0);
}

void fl__key_del(struct fl__call *call)
{
    struct fl__meter meter = fl__meter_begin(call);
    int64_t removed_count = 0;
    for (uint32_t k = 1; k < call->arg_count; k++) {
        if (!fl__meter_add(&meter, cost_of_removal(call, k)))
            return;
    }
    if (!fl__meter_flush(&meter))
        return;
    for (uint32_t k = 1; k < call->arg_count; k++) {
        if (call->arg_count > 2)
            fl__work_progress(call->store, FL__COST_KEY + cost_of_removal(call, k));
        if (!fl__store_remove(call->store, call->args[k]))
            continue;
        removed_count++;
        fl__store_notify(call->store, FL__EVENT_GENERIC, "del", call->args[k]);
    }
    fl__reply_integer(call->reply, removed_count);
}

/* Freeing is never long: large values are freed in pieces. */
void fl__key_unlink(struct fl__call *call)
{
    fl__key_del(call);
}

static void count_keys(struct fl__call *call, bool is_use)
{
    int64_t count = 0;
    for (uint32_t k = 1; k < call->arg_count; k++) {
        count += (is_use ? fl__store_look_up : fl__store_peek)(call->store, call->args[k]) != NULL;
        fl__work_progress(call->store, FL__COST_KEY + fl__cost_read(call->args[k].size));
    }
    fl__reply_integer(call->reply, count);
}

void fl__key_exists(struct fl__call *call)
{
    count_keys(call, false);
}

/* TOUCH counts as use on the node that executes it, in spite of CLIENT NO-TOUCH. */
void fl__key_touch(struct fl__call *call)
{
    const bool was_ignored = fl__key_use_ignore(call->store, false);
    count_keys(call, true);
    (void)fl__key_use_ignore(call->store, was_ignored);
}

void fl__key_type(struct fl__call *call)
{
    const struct fl__item *item = fl__store_peek(call->store, call->args[1]);
    fl__reply_status(call->reply, item == NULL ? "none" : fl__types[item->type].name);
}

static void rename_key(struct fl__call *call, bool if_absent)
{
    struct fl__bytes from = call->args[1], to = call->args[2];
    const struct fl__item *item = fl__store_use(call->store, from);
    if (item == NULL) {
        fl__reply_error(call->reply, "ERR no such key");
        return;
    }
    bool is_same = fl__bytes_equal(from, to);
    bool is_refused = if_absent && (is_same || fl__store_use(call->store, to) != NULL);
    if (!is_same && !is_refused) {
        /* The value stands behind the key, and moves. */
        if (!fl__work_charge_legacy(call, item->value_size) ||
            !fl__work_charge(call, 2 * (uint64_t)FL__COST_KEY + fl__cost_copy(item->value_size)))
            return;
        fl__store_rename(call->store, from, to);
        fl__store_notify(call->store, FL__EVENT_GENERIC, "rename_from", from);
        fl__store_notify(call->store, FL__EVENT_GENERIC, "rename_to", to);
    }
    if (if_absent)
        fl__reply_integer(call->reply, !is_refused);
    else
        fl__reply_ok(call->reply);
}

void fl__key_rename(struct fl__call *call)
{
    rename_key(call, false);
}

void fl__key_renamenx(struct fl__call *call)
{
    rename_key(call, true);
}

/* What COPY says besides the keys. NULL, or the complaint. */
static const char *read_copy_options(const struct fl__call *call, bool *replace, uint32_t *database)
{
    *database = call->store->database;
    for (uint32_t k = 3; k < call->arg_count; k++) {
        if (fl__bytes_is(call->args[k], "replace")) {
            *replace = true;
            continue;
        }
        if (!fl__bytes_is(call->args[k], "db") || k + 1 == call->arg_count)
            return ERROR_SYNTAX;
        const char *error = fl__call_database(call, ++k, database);
        if (error != NULL)
            return error;
    }
    const bool is_same = *database == call->store->database && fl__bytes_equal(call->args[1], call->args[2]);
    return is_same ? ERROR_SAME : NULL;
}

uint64_t fl__key_stretch_copy(const struct fl__call *call)
{
    bool replace;
    uint32_t database;
    const struct fl__item *item = fl__store_find(call->store, call->args[1]);
    if (item == NULL || read_copy_options(call, &replace, &database) != NULL)
        return 0;
    const uint32_t before = fl__store_select(call->store, database);
    const uint64_t growth = fl__call_growth(call, 2, item->value_size + fl__item_trees_memory(item));
    (void)fl__store_select(call->store, before);
    return growth;
}

/* What copying a large value counts as. These figures follow from the elements alone, because the shape of a
 * tree differs between nodes. */
struct copy_size {
    uint64_t least;  /* Bytes that the value takes on any node at least. */
    uint64_t memory; /* Bytes for the limit of new data. */
};

static void add_memory(struct copy_size *size, const struct fl__item *item, const struct fl__element *element)
{
    size->least +=
        fl__types[item->type].tree_count * (element->key.size + element->value.size + ELEMENT_HEAD_SIZE);
    size->memory += fl__element_memory(item->type, element);
    if (fl__item_is_expiring_hash(item))
        size->memory += fl__field_deadline_memory(element->key);
}

/* Older levels count the work of building the trees anew. */
static uint64_t cost_of_building(const struct fl__item *item, struct fl__extent extent,
                                 const struct fl__element *element)
{
    const struct fl__element deadline = {.key = element->key};
    return fl__cost_build(extent, element) +
           (fl__item_is_expiring_hash(item) ? 2 * fl__cost_build(extent, &deadline) : 0);
}

/* The copy shares the trees, but a node that loads a snapshot builds both values. So the copy is charged in
 * full: to the room that its entry brings, or else to the limit of new data. False: refused. */
static bool charge_large_copy(struct fl__call *call, const struct fl__item *item)
{
    struct fl__store *store = call->store;
    const struct fl__extent extent = fl__extent_of(item->type, FL__FORM_LARGE, fl__item_count(item), NULL);
    const uint64_t room = store->reader.sender.room - store->work.room_used;
    struct fl__meter meter = fl__meter_begin(call);
    struct copy_size size = {0};
    uint64_t cost = COPY_COST;
    struct fl__item_spot spot;
    for (bool found = fl__item_first(item, &spot);
         found && (size.memory <= FL__MEMORY_LIMIT || size.least <= room) &&
         fl__meter_add(&meter, 2 * (uint64_t)FL__COST_NEXT);
         found = fl__item_next(&spot)) {
        add_memory(&size, item, &spot.element);
        if (store->level < FL__LARGE_COPY_LEVEL)
            cost += cost_of_building(item, extent, &spot.element);
    }
    if (!fl__meter_flush(&meter))
        return false;
    if (store->level >= FL__LARGE_COPY_LEVEL && size.least <= room) {
        store->work.room_used += size.least;
        return fl__work_charge(call, cost);
    }
    if (store->level >= FL__LARGE_COPY_LEVEL && size.memory > FL__MEMORY_LIMIT - store->work.memory_written) {
        fl__work_refuse(call,
                        "ERR 'copy' exceeds the limit of %u MiB of new data; a larger copy needs room below "
                        "maxmemory, a source that exists beforehand, and no script" FL__TOO_BIG,
                        (unsigned)(FL__MEMORY_LIMIT >> 20));
        return false;
    }
    return fl__work_reserve(call, size.memory) && fl__work_charge(call, cost);
}

/* False: refused. */
static bool charge_copy(struct fl__call *call, const struct fl__item *item)
{
    if (item->form == FL__FORM_LARGE && !fl__work_is_legacy(call->store))
        return charge_large_copy(call, item);
    return fl__store_spend(call, item->value_size) && fl__work_charge(call, COPY_COST);
}

void fl__key_copy(struct fl__call *call)
{
    struct fl__store *store = call->store;
    struct fl__bytes from = call->args[1], to = call->args[2];
    bool replace = false;
    uint32_t database;
    const char *error = read_copy_options(call, &replace, &database);
    if (error != NULL) {
        fl__reply_error(call->reply, error);
        return;
    }
    if (!fl__feed_guard_key(call, database, to))
        return;
    const struct fl__item *item = fl__store_use(store, from);
    if (item == NULL)
        fl__store_notify(store, FL__EVENT_MISS, "keymiss", from);
    const struct fl__deadline deadline = item == NULL ? FL__NO_DEADLINE : fl__store_deadline(store, item);
    const uint32_t before = fl__store_select(store, database);
    bool is_copied = item != NULL && (replace || fl__store_use(store, to) == NULL);
    const bool is_refused = is_copied && !charge_copy(call, item);
    if (is_copied && !is_refused) {
        fl__store_remove(store, to); /* Items stay where they are while others come and go. */
        fl__item_copy(store, to, item, deadline);
        fl__store_notify(store, FL__EVENT_GENERIC, "copy_to", to);
    }
    (void)fl__store_select(store, before);
    if (!is_refused)
        fl__reply_integer(call->reply, is_copied);
}

/* ------------------------------------------------------------------------------------- what a key is like */

/* The revision of the key's last change: who holds a lock that is a key may show it along with what he does,
 * and whoever has seen a higher one refuses (a fencing token). 0, lower than every change, if there is no
 * key: so the answer can always be compared. */
void fl__key_revision(struct fl__call *call)
{
    const struct fl__item *item = fl__store_peek(call->store, call->args[1]);
    fl__reply_integer(call->reply,
                      item == NULL ? 0 : (int64_t)fl__store_revision(call->store, call->args[1]));
}

/* The key of OBJECT and MEMORY USAGE. Looking is no use of it, and no miss. NULL: answered with nil. */
static const struct fl__item *find_or_null(const struct fl__call *call)
{
    const struct fl__item *item = fl__store_find(call->store, call->args[2]);
    if (item == NULL)
        fl__reply_null(call->reply);
    return item;
}

#define SHARED_NUMBERS 10000

void fl__key_object_encoding(struct fl__call *call)
{
    const struct fl__item *item = find_or_null(call);
    if (item != NULL)
        fl__reply_text(call->reply, fl__item_encoding(item));
}

void fl__key_object_refcount(struct fl__call *call)
{
    int64_t number;
    const struct fl__item *item = find_or_null(call);
    if (item == NULL)
        return;
    bool is_shared = !fl__item_has_elements(item) && fl__number_parse(fl__item_value(item), &number) &&
                     number >= 0 && number < SHARED_NUMBERS;
    fl__reply_integer(call->reply, is_shared ? INT32_MAX : 1);
}

#define POLICY_NOTE                                                                                          \
    "Please note that when switching between policies at runtime LRU and LFU data will take some time to "   \
    "adjust."

void fl__key_object_idletime(struct fl__call *call)
{
    const struct fl__item *item = find_or_null(call);
    if (item != NULL && fl__policy_is_lfu(fl__cluster_values(call->store)->policy))
        fl__reply_error(call->reply,
                        "ERR An LFU maxmemory policy is selected, idle time not tracked. " POLICY_NOTE);
    else if (item != NULL)
        fl__reply_integer(call->reply, (int64_t)fl__key_use_idle_s(call->store, item));
}

void fl__key_object_freq(struct fl__call *call)
{
    const struct fl__item *item = find_or_null(call);
    if (item != NULL && !fl__policy_is_lfu(fl__cluster_values(call->store)->policy))
        fl__reply_error(
            call->reply,
            "ERR An LFU maxmemory policy is not selected, access frequency not tracked. " POLICY_NOTE);
    else if (item != NULL)
        fl__reply_integer(call->reply, fl__key_use_frequency(call->store, item));
}

/* NULL, or the complaint. What a value takes is known: how many samples to take makes no difference. */
static const char *check_samples(const struct fl__call *call)
{
    for (uint32_t k = 3; k < call->arg_count; k += 2) {
        int64_t count;
        if (!fl__bytes_is(call->args[k], "samples") || k + 1 == call->arg_count)
            return ERROR_SYNTAX;
        if (!fl__number_parse(call->args[k + 1], &count))
            return ERROR_NUMBER;
        if (count < 0)
            return ERROR_SYNTAX;
    }
    return NULL;
}

void fl__key_memory_usage(struct fl__call *call)
{
    const char *error = check_samples(call);
    if (error != NULL) {
        fl__reply_error(call->reply, error);
        return;
    }
    const struct fl__item *item = find_or_null(call);
    if (item != NULL)
        fl__reply_integer(call->reply, (int64_t)(fl__item_memory(item) + fl__item_trees_memory(item) +
                                                 sizeof(struct fl__item *) +
                                                 (item->deadline != 0 ? FL__DEADLINE_SIZE : 0)));
}

/* ------------------------------------------------------------------------------------------------ the time
 * */

void fl__key_time(struct fl__call *call)
{
    uint64_t now_us = fl__store_date_us(call->store);
    uint64_t parts[] = {now_us / 1000000, now_us % 1000000};
    fl__reply_array(call->reply, 2);
    for (int k = 0; k < 2; k++) {
        char text[FL__NUMBER_SIZE];
        fl__reply_bulk(call->reply, (struct fl__bytes){text, fl__number_print((int64_t)parts[k], text)});
    }
}

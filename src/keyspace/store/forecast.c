/* forecast.c - what a call would take, before it runs: whether the clocks must come first, how much it goes
 * through, and how far it would stretch values. It looks at the state as it is, and changes nothing. */
#include "keyspace/store/forecast.h"

#include "keyspace/entry/command.h"
#include "keyspace/entry/key_specs.h"
#include "keyspace/entry/payload.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/call.h"
#include "keyspace/store/database.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"

#define STRETCH_MAX 4096        /* By which a value may become longer without attracting attention. */
#define CLOCK_LAG_US_MAX 100000 /* How old the log's clock may be where an answer tells the time. */
#define IDLE_LAG_US_MAX 10000   /* Likewise for idle times, which clients compare with short limits. */
#define CALL_WEIGHT 64          /* Of a call, and of each of its keys, besides the values. */
#define ELEMENT_WEIGHT 8        /* Of a byte of a value that is told by its elements. */
#define WEIGHED_MAX 4096        /* Keys of a call, calls of a transaction: more of them are not looked at. */

/* Whether an item is expired at a time of the log's clock, if both clocks go on together until then: what
 * moves the date is an entry, and applied before. */
static bool is_due(const struct fl__store *store, const struct fl__item *item, uint64_t time_us)
{
    return fl__store_translate(store, fl__store_deadline(store, item), false) < (int64_t)(time_us / 1000);
}

/* Whether a key that is live by the store's clocks has expired at `time_us` or has an overdue field then, or
 * its life is told by too old a clock. */
static bool changes_until(const struct fl__store *store, struct fl__bytes key, uint64_t time_us,
                          bool tells_time)
{
    const struct fl__item *item = fl__store_find(store, key);
    if (item == NULL || (item->deadline == 0 && !fl__item_is_expiring_hash(item)))
        return false;
    return (item->deadline != 0 && is_due(store, item, time_us)) ||
           fl__item_first_field_deadline(item) < time_us / 1000 ||
           (tells_time && time_us - store->clock_us > CLOCK_LAG_US_MAX);
}

bool fl__store_needs_tick(const struct fl__store *store, const struct fl__command *command,
                          const struct fl__bytes *args, uint32_t arg_count, uint64_t time_us)
{
    struct fl__keys keys = fl__command_keys(command, args, arg_count);
    uint32_t k;
    if (time_us <= store->clock_us)
        return false;
    if (command->asks == FL__ASKS_IDLE_TIME && time_us - store->clock_us > IDLE_LAG_US_MAX)
        return true;
    if (command->asks == FL__ASKS_ANYTHING)
        return fl__store_due_ms(store) < (int64_t)(time_us / 1000) ||
               time_us - store->clock_us > CLOCK_LAG_US_MAX;
    if (command->asks == FL__ASKS_ALL_KEYS || command->asks == FL__ASKS_OTHER_KEYS) {
        const struct fl__item *item = fl__database_first_due(store);
        return (item != NULL && is_due(store, item, time_us)) ||
               fl__schedule_first(&store->base->hash_schedule) < time_us / 1000;
    }
    bool tells_time = command->asks == FL__ASKS_TIME;
    if (!fl__command_has_keys(command))
        return tells_time && time_us - store->clock_us > CLOCK_LAG_US_MAX;
    while (fl__keys_next(&keys, &k)) {
        if (changes_until(store, args[k], time_us, tells_time))
            return true;
    }
    return false;
}

/* The next call of the entry that the store's reader has open, holes left out; its database is selected.
 * NULL: there is none, or no memory to read it, which running it will say. */
static const struct fl__command *next_call(struct fl__store *store)
{
    struct fl__payload_reader *reader = &store->reader;
    while (reader->left > 0 && fl__payload_next(reader) == FL_OK) {
        const struct fl__command *command =
            reader->arg_count > 0 ? fl__command_find(store->table, reader->args, reader->arg_count, NULL)
                                  : NULL;
        uint32_t database;
        if (command != NULL && command->selects_database) {
            if (fl__database_read(reader->args[1], &database) == NULL)
                (void)fl__store_select(store, database);
        } else if (command != NULL) {
            return command;
        }
    }
    return NULL;
}

/* Likewise of a condition. */
static bool next_key_changes(struct fl__store *store, uint64_t time_us)
{
    struct fl__bytes key;
    uint64_t note;
    fl__payload_next_condition(&store->reader, &key, &note);
    const uint64_t database = note >> FL__CONDITION_BASE_AT;
    const uint32_t before = fl__store_select(store, database < FL__DATABASE_COUNT ? (uint32_t)database : 0);
    const bool changes = time_us > store->clock_us && changes_until(store, key, time_us, false);
    (void)fl__store_select(store, before);
    return changes;
}

bool fl__store_transaction_needs_tick(struct fl__store *store, struct fl__bytes data, uint64_t time_us)
{
    struct fl__payload_reader *reader = &store->reader;
    fl_assert(fl__payload_check(data) == FL_OK);
    fl__payload_open(reader, data);
    const uint32_t before = fl__store_select(store, reader->sender.database);
    bool needs_tick = false;
    while (!needs_tick && reader->conditions_left > 0)
        needs_tick = next_key_changes(store, time_us);
    const struct fl__command *command;
    while (!needs_tick && (command = next_call(store)) != NULL)
        needs_tick = fl__store_needs_tick(store, command, reader->args, reader->arg_count, time_us);
    (void)fl__store_select(store, before);
    return needs_tick;
}

uint64_t fl__store_weight(const struct fl__store *store, const struct fl__command *command,
                          const struct fl__bytes *args, uint32_t arg_count)
{
    uint32_t k;
    if (command->asks == FL__ASKS_ALL_KEYS || command->asks == FL__ASKS_ANYTHING ||
        command->asks == FL__ASKS_OTHER_KEYS || command->is_long || arg_count > WEIGHED_MAX)
        return FL__WORK_MAX;
    uint64_t weight = CALL_WEIGHT;
    struct fl__keys keys = fl__command_keys(command, args, arg_count);
    while (fl__keys_next(&keys, &k)) {
        const struct fl__item *item = fl__store_find(store, args[k]);
        const uint64_t size = item != NULL ? item->value_size + fl__item_trees_memory(item) : 0;
        const bool has_elements = item != NULL && fl__item_has_elements(item);
        /* Of elements, what is fast looks at few. */
        if (!has_elements || !(command->flags & FL__FAST))
            weight += size * (has_elements ? ELEMENT_WEIGHT : 1);
        weight += CALL_WEIGHT;
    }
    return weight;
}

uint64_t fl__store_transaction_weight(struct fl__store *store, struct fl__bytes data)
{
    struct fl__payload_reader *reader = &store->reader;
    fl_assert(fl__payload_check(data) == FL_OK);
    fl__payload_open(reader, data);
    if (reader->left > WEIGHED_MAX || reader->conditions_left > WEIGHED_MAX)
        return FL__WORK_MAX;
    uint64_t weight = (uint64_t)reader->conditions_left * CALL_WEIGHT;
    while (reader->conditions_left > 0) {
        struct fl__bytes key;
        uint64_t revision;
        fl__payload_next_condition(reader, &key, &revision);
    }
    const uint32_t before = fl__store_select(store, reader->sender.database);
    const struct fl__command *command;
    while (weight < FL__WORK_MAX && (command = next_call(store)) != NULL)
        weight += fl__store_weight(store, command, reader->args, reader->arg_count);
    (void)fl__store_select(store, before);
    return weight;
}

uint64_t fl__call_growth(const struct fl__call *call, uint32_t k, uint64_t value_size)
{
    const struct fl__item *item = fl__store_find(call->store, call->args[k]);
    uint64_t size_before = item == NULL ? 0 : item->value_size;
    return value_size > size_before ? value_size - size_before : 0;
}

uint64_t fl__store_growth(struct fl__store *store, const struct fl__command *command,
                          const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__call call = {.store = store, .command = command, .args = args, .arg_count = arg_count};
    return command->stretch != NULL ? command->stretch(&call) : 0;
}

uint64_t fl__store_transaction_growth(struct fl__store *store, struct fl__bytes data)
{
    struct fl__payload_reader *reader = &store->reader;
    const uint32_t before = store->database;
    const struct fl__command *command;
    uint64_t growth = 0;
    fl__payload_open(reader, data);
    fl_assert(reader->conditions_left == 0);
    while ((command = next_call(store)) != NULL)
        growth += fl__store_growth(store, command, reader->args, reader->arg_count);
    (void)fl__store_select(store, before);
    return growth;
}

bool fl__store_stretches(struct fl__store *store, const struct fl__command *command,
                         const struct fl__bytes *args, uint32_t arg_count)
{
    return fl__store_growth(store, command, args, arg_count) > STRETCH_MAX;
}

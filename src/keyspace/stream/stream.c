/* stream.c - opens and builds streams, and reads and changes their entries: see stream.h. */
#include "keyspace/stream/stream.h"

#include "keyspace/store/call.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/stream/layout.h"
#include "keyspace/stream/records.h"
#include "resp/limits.h"

#include <stdlib.h>
#include <string.h>

#define SHORT_ENTRY_SIZE 1024 /* An entry up to this size is encoded on the stack. */
#define SIZE_SIZE 5           /* The most bytes of a string's size, or of an entry's count of fields. */

static uint64_t rank_of_first_entry(const struct fl__stream *stream)
{
    return fl__tree_count(&stream->tree) - stream->length;
}

static struct fl__bytes shared_names(const struct fl__stream *stream)
{
    struct fl__spot spot;
    return fl__tree_at(&stream->tree, FL__RANK_NAMES, &spot) ? spot.element.value : (struct fl__bytes){0};
}

static bool is_entry(const struct fl__element *record)
{
    return record->key.data[0] >= FL__RECORD_ENTRY;
}

/* ------------------------------------------------------------------------------------------------ handles */

static void read_counters(struct fl__stream *stream)
{
    const struct fl__tree *tree = &stream->tree;
    const uint64_t count = fl__tree_count(tree);
    struct fl__spot spot;
    (void)fl__tree_at(tree, FL__RANK_HEAD, &spot);
    struct fl__bytes head = spot.element.value;
    stream->last_id = fl__record_take_id(&head);
    stream->max_deleted_id = fl__record_take_id(&head);
    stream->entries_added = fl__record_take_number(&head);
    stream->next_number = fl__record_take_number(&head);
    if (!fl__tree_at(tree, count - 1, &spot) || !is_entry(&spot.element))
        return;
    const struct fl__stream_id last = fl__record_take_entry_key(&spot.element.key);
    if (fl__stream_id_compare(last, stream->last_id) > 0)
        stream->last_id = last;
    const bool has_groups = fl__tree_at(tree, FL__RANK_GROUPS, &spot) && !is_entry(&spot.element);
    stream->length = count - (has_groups ? fl__record_rank_of_kind(tree, FL__RECORD_ENTRY) : FL__RANK_GROUPS);
    stream->entries_added += stream->length;
}

struct fl__stream fl__stream_view(const struct fl__item *item)
{
    struct fl__stream stream = {.exists = true, .key = fl__item_key(item)};
    memcpy(&stream.tree, fl__item_value(item).data, sizeof stream.tree);
    read_counters(&stream);
    return stream;
}

static void open_item(struct fl__store *store, struct fl__bytes key, const struct fl__item *item,
                      struct fl__stream *out)
{
    bool found = true;
    *out = item != NULL ? fl__stream_view(item) : (struct fl__stream){.tree = FL__TREE_EMPTY(FL__BY_BYTES)};
    out->store = store;
    out->key = key;
    if (item != NULL)
        out->link = fl__map_find(&store->base->map, item->hash, key, &found);
    fl_assert(found);
}

bool fl__stream_open(const struct fl__call *call, uint32_t k, struct fl__stream *out)
{
    const struct fl__item *item;
    if (!fl__call_find(call, k, FL__TYPE_STREAM, &item))
        return false;
    open_item(call->store, call->args[k], item, out);
    return true;
}

bool fl__stream_open_key(struct fl__store *store, struct fl__bytes key, struct fl__stream *out)
{
    const struct fl__item *item = fl__store_find(store, key);
    if (item != NULL && item->type != FL__TYPE_STREAM)
        return false;
    open_item(store, key, item, out);
    return true;
}

void fl__stream_open_records(struct fl__store *store, struct fl__bytes key, struct fl__stream *out)
{
    bool found;
    struct fl__item **link = fl__map_find(&store->base->map, fl__store_hash_key(store, key), key, &found);
    fl_assert(found && (*link)->type == FL__TYPE_STREAM);
    *out = (struct fl__stream){.exists = true, .store = store, .link = link, .key = key};
    memcpy(&out->tree, fl__item_value(*link).data, sizeof out->tree);
}

struct fl__stream fl__stream_detached(struct fl__store *store)
{
    const char key = FL__RECORD_NAMES;
    struct fl__stream stream = {
        .exists = true, .next_number = 1, .tree = FL__TREE_EMPTY(FL__BY_BYTES), .store = store};
    fl__records_save_head(&stream);
    fl__records_insert(&stream, FL__RANK_NAMES, &(struct fl__element){.key = {&key, 1}});
    return stream;
}

void fl__stream_discard(struct fl__stream *stream)
{
    fl_assert(stream->link == NULL);
    fl__tree_release(&stream->store->trees, &stream->tree);
}

void fl__stream_store(struct fl__stream *stream, struct fl__bytes key, struct fl__deadline deadline)
{
    fl_assert(!stream->has_failed);
    if (fl__store_put_trees(stream->store, key, FL__TYPE_STREAM, &stream->tree, sizeof stream->tree,
                            deadline))
        stream->tree.root = NULL;
    fl__stream_discard(stream);
}

void fl__stream_create_key(struct fl__stream *stream)
{
    struct fl__store *store = stream->store;
    struct fl__stream empty = fl__stream_detached(store);
    fl_assert(!stream->exists);
    if (empty.has_failed)
        store->broken = true;
    else
        fl__stream_store(&empty, stream->key, FL__NO_DEADLINE);
    if (store->broken || !fl__stream_open_key(store, stream->key, stream))
        stream->exists = stream->has_failed = true;
}

/* ------------------------------------------------------------------------------------------------ reading */

/* As fl__record_find(), for an entry. */
static bool find_record(const struct fl__stream *stream, struct fl__stream_id id, struct fl__spot *out)
{
    char key[FL__RECORD_NUMBERS_SIZE], *end = key;
    fl__record_put_entry_key(&end, id);
    return fl__record_find(&stream->tree, fl__record_bytes(key, end), out);
}

uint64_t fl__stream_count_before(const struct fl__stream *stream, struct fl__stream_id id)
{
    struct fl__spot spot;
    (void)find_record(stream, id, &spot);
    return spot.rank - rank_of_first_entry(stream);
}

uint64_t fl__stream_count_after(const struct fl__stream *stream, struct fl__stream_id id)
{
    struct fl__spot spot;
    if (fl__stream_id_compare(id, stream->last_id) >= 0)
        return 0;
    const bool found = find_record(stream, id, &spot);
    return fl__tree_count(&stream->tree) - spot.rank - found;
}

struct fl__stream_id fl__stream_first_id(const struct fl__stream *stream)
{
    struct fl__spot spot;
    if (!fl__tree_at(&stream->tree, rank_of_first_entry(stream), &spot))
        return FL__STREAM_ID_MIN;
    return fl__record_take_entry_key(&spot.element.key);
}

/* Parses the record at the entry's spot. */
static void parse_entry(struct fl__stream_entry *entry)
{
    struct fl__element record = entry->spot.element;
    entry->id = fl__record_take_entry_key(&record.key);
    entry->size = record.value.size;
    entry->fields = (struct fl__stream_fields){.count = fl__record_take_number(&record.value)};
    entry->fields.rest = record.value;
    if (entry->fields.count > 0)
        return;
    entry->size += entry->names.size;
    entry->fields.shared_names = entry->names;
    entry->fields.count = fl__record_take_number(&entry->fields.shared_names);
}

static void begin_entry(const struct fl__stream *stream, struct fl__stream_entry *entry)
{
    entry->position = entry->spot.rank - rank_of_first_entry(stream);
    entry->names = shared_names(stream);
    parse_entry(entry);
}

bool fl__stream_at(const struct fl__stream *stream, uint64_t position, struct fl__stream_entry *out)
{
    if (position >= stream->length)
        return false;
    (void)fl__tree_at(&stream->tree, rank_of_first_entry(stream) + position, &out->spot);
    begin_entry(stream, out);
    return true;
}

bool fl__stream_find(const struct fl__stream *stream, struct fl__stream_id id, struct fl__stream_entry *out)
{
    if (!find_record(stream, id, &out->spot))
        return false;
    begin_entry(stream, out);
    return true;
}

bool fl__stream_next(struct fl__stream_entry *entry)
{
    if (!fl__tree_next(&entry->spot))
        return false;
    entry->position++;
    parse_entry(entry);
    return true;
}

bool fl__stream_previous(struct fl__stream_entry *entry)
{
    if (entry->position == 0 || !fl__tree_previous(&entry->spot))
        return false;
    entry->position--;
    parse_entry(entry);
    return true;
}

bool fl__stream_next_field(struct fl__stream_fields *fields, struct fl__bytes *name, struct fl__bytes *value)
{
    if (fields->count == 0)
        return false;
    fields->count--;
    *name = fl__record_take_string(fields->shared_names.data != NULL ? &fields->shared_names : &fields->rest);
    *value = fl__record_take_string(&fields->rest);
    return true;
}

/* ----------------------------------------------------------------------------------------------- changing */

/* The most bytes that the value of an entry's record can have. */
static uint64_t encoded_size_max(const struct fl__bytes *pairs, uint64_t pair_count)
{
    uint64_t size = SIZE_SIZE;
    for (uint64_t k = 0; k < 2 * pair_count; k++)
        size += pairs[k].size + (pairs[k].size < FL__RECORD_SHORT_NUMBER_END ? 1 : SIZE_SIZE);
    return size;
}

bool fl__stream_entry_fits(const struct fl__bytes *pairs, uint64_t pair_count)
{
    return encoded_size_max(pairs, pair_count) <= FL__VALUE_SIZE_MAX;
}

static bool has_shared_names(const struct fl__stream *stream, const struct fl__bytes *pairs,
                             uint64_t pair_count)
{
    struct fl__bytes names = shared_names(stream);
    bool are_equal = fl__record_take_number(&names) == pair_count;
    for (uint64_t k = 0; k < pair_count && are_equal; k++)
        are_equal = fl__bytes_equal(fl__record_take_string(&names), pairs[2 * k]);
    return are_equal;
}

/* Makes an entry's names the shared ones. False: they are too long. */
static bool share_names(struct fl__stream *stream, const struct fl__bytes *pairs, uint64_t pair_count)
{
    const char key = FL__RECORD_NAMES;
    char value[FL__RECORD_NAMES_SIZE_MAX], *end = value;
    fl__record_put_number(&end, pair_count);
    for (uint64_t k = 0; k < pair_count; k++) {
        if (pairs[2 * k].size + SIZE_SIZE > (size_t)(value + sizeof value - end))
            return false;
        fl__record_put_string(&end, pairs[2 * k]);
    }
    fl__records_replace(stream, FL__RANK_NAMES,
                        &(struct fl__element){{&key, 1}, fl__record_bytes(value, end)});
    return true;
}

static struct fl__bytes encode_fields(char *out, const struct fl__bytes *pairs, uint64_t pair_count,
                                      bool omits_names)
{
    char *end = out;
    fl__record_put_number(&end, omits_names ? 0 : pair_count);
    for (uint64_t k = 0; k < pair_count; k++) {
        if (!omits_names)
            fl__record_put_string(&end, pairs[2 * k]);
        fl__record_put_string(&end, pairs[2 * k + 1]);
    }
    return fl__record_bytes(out, end);
}

void fl__stream_append(struct fl__stream *stream, struct fl__stream_id id, const struct fl__bytes *pairs,
                       uint64_t pair_count)
{
    const uint64_t size_max = encoded_size_max(pairs, pair_count);
    fl_assert(pair_count > 0 && size_max <= FL__VALUE_SIZE_MAX);
    fl_assert(fl__stream_id_compare(id, stream->last_id) > 0);
    char key[FL__RECORD_NUMBERS_SIZE], *key_end = key, short_value[SHORT_ENTRY_SIZE];
    char *value = size_max <= sizeof short_value ? short_value : malloc((size_t)size_max);
    if (value == NULL) {
        fl__records_fail(stream);
        return;
    }
    /* The shared names can only change while no entry uses them. */
    const bool omits_names = has_shared_names(stream, pairs, pair_count) ||
                             (stream->length == 0 && share_names(stream, pairs, pair_count));
    fl__record_put_entry_key(&key_end, id);
    const struct fl__element record = {fl__record_bytes(key, key_end),
                                       encode_fields(value, pairs, pair_count, omits_names)};
    fl__records_insert(stream, fl__tree_count(&stream->tree), &record);
    if (value != short_value)
        free(value);
    if (stream->has_failed)
        return;
    stream->length++;
    stream->entries_added++;
    stream->last_id = id;
    if (stream->link != NULL)
        fl__store_tell_ready(stream->store, stream->key, FL__TYPE_STREAM);
}

void fl__stream_remove(struct fl__stream *stream, uint64_t position, uint64_t count)
{
    if (count == 0 || stream->has_failed)
        return;
    fl_assert(position <= stream->length && count <= stream->length - position);
    const uint64_t rank = rank_of_first_entry(stream) + position;
    stream->length -= count;
    fl__records_cut(stream, rank, count);
    fl__records_save_head(stream);
}

bool fl__stream_delete(struct fl__stream *stream, struct fl__stream_id id)
{
    struct fl__spot spot;
    if (!find_record(stream, id, &spot))
        return false;
    if (fl__stream_id_compare(id, stream->max_deleted_id) > 0)
        stream->max_deleted_id = id;
    fl__stream_remove(stream, spot.rank - rank_of_first_entry(stream), 1);
    return true;
}

bool fl__stream_set_counters(struct fl__stream *stream, struct fl__stream_id last_id, uint64_t entries_added,
                             struct fl__stream_id max_deleted_id)
{
    if (entries_added < stream->length || fl__stream_count_after(stream, last_id) > 0)
        return false;
    stream->last_id = last_id;
    stream->entries_added = entries_added;
    stream->max_deleted_id = max_deleted_id;
    fl__records_save_head(stream);
    return true;
}

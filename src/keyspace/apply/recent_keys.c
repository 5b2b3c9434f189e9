/* recent_keys.c - the keys that some entries of the log changed, and what they hold now, in a few words.
 *
 * An entry names keys where the command table says that its calls have them. Whether one was changed there,
 * or in which other database its value is now (MOVE, COPY, SWAPDB), the state knows: each key has the index
 * of its last change. Of one that is gone it knows nothing, so that is told of all keys that a call would
 * have taken, unless it takes from one of several: then the others may never have been there.
 *
 * Invariant: what is written depends on the entries noted and on the state alone, so two nodes that have
 * applied the same and are asked about the same entries write the same bytes. */
#include "keyspace/apply/recent_keys.h"

#include "base/hex.h"
#include "base/utf8.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/collections/score.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/key_specs.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/served_format.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/database.h"
#include "keyspace/store/item.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/stream/feed_position.h"
#include "keyspace/stream/group.h"
#include "keyspace/stream/stream.h"
#include "resp/reply.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define CALLS_MAX 256      /* Of one entry, that are looked at. */
#define TEXT_SHOWN 64      /* Bytes of a key, and of a string, */
#define ELEMENT_SHOWN 32   /* and of a name, a value or a member. */
#define ELEMENTS_SHOWN 64  /* Behind so many bytes of them no other one follows, */
#define ELEMENT_SIZE_MIN 8 /* each counting as this at least. */
#define ID_BITS 52         /* Exact in a browser's numbers. */

struct fl__recent_keys_key {
    fl_index index; /* Of the last entry that names it. */
    uint32_t database;
    bool was_there; /* If there is no such key, it is gone. */
    size_t size;
    char key[];
};

static struct fl__bytes bytes_of(const struct fl__recent_keys_key *key)
{
    return (struct fl__bytes){key->key, key->size};
}

/* ----------------------------------------------------------------------------------------- what is named */

/* Its place in the list; `count`: it is not there. */
static uint32_t find(const struct fl__recent_keys *recent, uint32_t database, struct fl__bytes key)
{
    uint32_t at = 0;
    while (at < recent->count &&
           !(recent->list[at]->database == database && fl__bytes_equal(bytes_of(recent->list[at]), key)))
        at++;
    return at;
}

static struct fl__recent_keys_key *make_key(uint32_t database, struct fl__bytes key)
{
    struct fl__recent_keys_key *made = malloc(sizeof *made + key.size);
    if (made == NULL)
        return NULL;
    *made = (struct fl__recent_keys_key){.database = database, .size = key.size};
    if (key.size > 0)
        memcpy(made->key, key.data, key.size);
    return made;
}

/* Puts it last; if there are too many, the first one goes. */
static void name(struct fl__recent_keys *recent, fl_index index, uint32_t database, struct fl__bytes key,
                 bool was_there)
{
    uint32_t at = find(recent, database, key);
    struct fl__recent_keys_key *named = at < recent->count ? recent->list[at] : make_key(database, key);
    if (named == NULL)
        return;
    if (at == FL__RECENT_KEYS_MAX) {
        free(recent->list[0]);
        at = 0;
    } else if (at == recent->count) {
        recent->count++;
    }
    named->index = index;
    named->was_there = named->was_there || was_there;
    for (; at + 1 < recent->count; at++)
        recent->list[at] = recent->list[at + 1];
    recent->list[at] = named;
}

/* BLPOP and LMPOP, of which the first key that has an element counts. */
static bool takes_from_one(const struct fl__command *command, const struct fl__bytes *args,
                           uint32_t arg_count)
{
    struct fl__keys keys = fl__command_keys(command, args, arg_count);
    uint32_t count = 0;
    for (uint32_t k; count < 2 && fl__keys_next(&keys, &k);)
        count++;
    return count == 2 && command->key_flags != NULL && strcmp(command->key_flags, "RW access delete") == 0;
}

static void name_keys(struct fl__recent_keys *recent, fl_index index, uint32_t database,
                      const struct fl__command *command, const struct fl__payload_reader *reader)
{
    const bool was_there = !takes_from_one(command, reader->args, reader->arg_count);
    struct fl__uses uses = fl__command_uses(command, reader->args, reader->arg_count);
    uint32_t k, count = 0;
    while (count < FL__RECENT_KEYS_MAX && fl__uses_next(&uses, &k)) {
        if (!(uses.needs & FL__MAY_WRITE))
            continue;
        name(recent, index, database, reader->args[k], was_there);
        count++;
    }
}

/* Whole data, without those who wait. */
static void name_all(struct fl__recent_keys *recent, const struct fl__store *store, fl_index index,
                     struct fl__payload_reader *reader)
{
    struct fl__bytes key;
    uint64_t revision;
    uint32_t database = reader->sender.database;
    while (reader->conditions_left > 0)
        fl__payload_next_condition(reader, &key, &revision);
    for (uint32_t k = 0; k < CALLS_MAX && reader->left > 0 && fl__payload_next(reader) == FL_OK; k++) {
        const struct fl__command *command =
            reader->arg_count > 0 ? fl__command_find(store->table, reader->args, reader->arg_count, NULL)
                                  : NULL;
        if (command != NULL && command->selects_database)
            (void)fl__database_read(reader->args[1], &database);
        else if (command != NULL && command->class == FL__CLASS_WRITE)
            name_keys(recent, index, database, command, reader);
    }
}

void fl__recent_keys_note(struct fl__recent_keys *recent, const struct fl__store *store, fl_index index,
                          struct fl__bytes data)
{
    struct fl__payload_reader reader = {0};
    struct fl__served_client waiter;
    if (recent->first == 0)
        recent->first = index;
    if (fl__payload_check(data) != FL_OK)
        return;
    fl__payload_open(&reader, data);
    struct fl__bytes waiters = reader.served.waiters;
    if (reader.kind != FL__PAYLOAD_TICK)
        name_all(recent, store, index, &reader);
    while (fl__served_next(&waiters, &waiter)) {
        fl__payload_open(&reader, waiter.data);
        name_all(recent, store, index, &reader);
    }
    fl__payload_release(&reader);
}

void fl__recent_keys_release(struct fl__recent_keys *recent)
{
    for (uint32_t k = 0; k < recent->count; k++)
        free(recent->list[k]);
    *recent = (struct fl__recent_keys){0};
}

/* -------------------------------------------------------------------------------------------- what it is */

/* A text of JSON, which ends with an ellipsis if `size_max` bytes are not all. Bytes that cannot be shown are
 * written as \xNN. */
static void write_text(struct fl__reply *out, struct fl__bytes text, size_t size_max)
{
    fl__reply_raw(out, fl__bytes_of("\""));
    while (text.size > 0) {
        const size_t size = fl__utf8_size(text), taken = size > 0 ? size : 1;
        if (taken > size_max)
            break;
        if (size == 0)
            fl__reply_print(out, "\\%s", FL__ESCAPED(text.data[0], ""));
        else if (text.data[0] == '"' || text.data[0] == '\\')
            fl__reply_raw(out, fl__bytes_of("\\"));
        if (size > 0)
            fl__reply_raw(out, (struct fl__bytes){text.data, size});
        text = (struct fl__bytes){text.data + taken, text.size - taken};
        size_max -= taken;
    }
    fl__reply_raw(out, fl__bytes_of(text.size > 0 ? "\xe2\x80\xa6\"" : "\""));
}

/* How much of the room for elements one takes. */
static size_t room_of(struct fl__bytes text)
{
    return text.size < ELEMENT_SIZE_MIN ? ELEMENT_SIZE_MIN
           : text.size > ELEMENT_SHOWN  ? ELEMENT_SHOWN
                                        : text.size;
}

/* The first ones, at least one; those of a hash with their values, and of a sorted set with their scores. */
static void write_elements(struct fl__reply *out, const struct fl__item *item)
{
    struct fl__item_spot spot;
    size_t room = 0;
    for (bool found = fl__item_first(item, &spot); found && room < ELEMENTS_SHOWN;
         found = fl__item_next(&spot)) {
        char score[FL__SCORE_TEXT_SIZE];
        struct fl__bytes second = spot.element.value;
        if (fl__types[item->type].element_value == FL__ELEMENT_SCORE)
            second = (struct fl__bytes){score, fl__score_print(fl__score_unpack(second), score)};
        fl__reply_raw(out, fl__bytes_of(room > 0 ? "," : ""));
        write_text(out, spot.element.key, ELEMENT_SHOWN);
        room += room_of(spot.element.key);
        if (fl__types[item->type].element_value == FL__ELEMENT_NO_VALUE)
            continue;
        fl__reply_raw(out, fl__bytes_of(","));
        write_text(out, second, ELEMENT_SHOWN);
        room += room_of(second);
    }
}

/* An entry's fields as one text, "name value name value". */
static void write_fields(struct fl__reply *out, struct fl__stream_fields fields, size_t *room)
{
    char text[ELEMENT_SHOWN + 1];
    struct fl__bytes pair[2];
    size_t size = 0;
    for (bool is_first = true; size < sizeof text && fl__stream_next_field(&fields, &pair[0], &pair[1]);) {
        for (int k = 0; k < 2 && size < sizeof text; k++, is_first = false) {
            if (!is_first)
                text[size++] = ' ';
            const size_t part = fl__smaller_size(pair[k].size, sizeof text - size);
            memcpy(text + size, pair[k].data, part);
            size += part;
        }
    }
    write_text(out, (struct fl__bytes){text, size}, ELEMENT_SHOWN);
    *room += room_of((struct fl__bytes){text, size});
}

/* The count and the newest entries of a stream, newest first: for each its ID and its fields. */
static void write_stream(struct fl__reply *out, const struct fl__item *item)
{
    const struct fl__stream stream = fl__stream_view(item);
    struct fl__stream_entry entry;
    size_t room = 0;
    fl__reply_print(out, ",\"groups\":%" PRIu64 ",\"count\":%" PRIu64 ",\"value\":[",
                    fl__group_count(&stream), stream.length);
    for (bool found = fl__stream_at(&stream, stream.length - 1, &entry); found && room < ELEMENTS_SHOWN;
         found = fl__stream_previous(&entry)) {
        char text[FL__STREAM_ID_TEXT_SIZE];
        const struct fl__bytes id = {text, fl__stream_id_print(entry.id, text)};
        fl__reply_print(out, "%s\"%.*s\",", room > 0 ? "," : "", (int)id.size, id.data);
        room += room_of(id);
        write_fields(out, entry.fields, &room);
    }
    fl__reply_raw(out, fl__bytes_of("]}"));
}

static void write_key(struct fl__reply *out, uint32_t database, struct fl__bytes key, fl_index index,
                      const struct fl__item *item, const struct fl__feed *feed)
{
    const bool is_string = item != NULL && !fl__item_has_elements(item);
    size_t plain = 0, size;
    while ((size = fl__utf8_size((struct fl__bytes){key.data + plain, key.size - plain})) > 0)
        plain += size;
    fl__reply_print(out, "{\"database\":%u,\"key\":", (unsigned)database);
    write_text(out, key, TEXT_SHOWN);
    if (plain < key.size || key.size > TEXT_SHOWN)
        fl__reply_print(out, ",\"id\":%" PRIu64, XXH3_64bits(key.data, key.size) >> (64 - ID_BITS));
    fl__reply_print(out, ",\"index\":%" PRIu64 ",\"type\":\"%s\"", index,
                    item != NULL ? fl__types[item->type].name : "none");
    if (feed != NULL) {
        fl__reply_raw(out, fl__bytes_of(",\"feed\":"));
        write_text(out, feed->prefix, TEXT_SHOWN);
    }
    if (item != NULL && fl__types[item->type].element_value == FL__ELEMENT_RECORD) {
        write_stream(out, item);
        return;
    }
    fl__reply_print(out, ",\"count\":%" PRIu64 ",\"value\":[",
                    item == NULL ? 0
                    : is_string  ? (uint64_t)item->value_size
                                 : fl__item_count(item));
    if (is_string)
        write_text(out, fl__item_value(item), TEXT_SHOWN);
    else if (item != NULL)
        write_elements(out, item);
    fl__reply_raw(out, fl__bytes_of("]}"));
}

/* Of the selected database. Where an entry that names the key is still to be applied, another node may have
 * done so: then this is what it was. */
static bool is_recent(const struct fl__recent_keys *recent, const struct fl__store *store,
                      const struct fl__recent_keys_key *key, fl_index *changed)
{
    const bool is_own = key->database == store->database, is_applied = key->index <= store->index;
    const uint64_t revision = fl__store_revision(store, bytes_of(key)), offset = store->revisions.offset;
    /* A revision from before a restore has another offset, and names no entry that is shown. */
    *changed = revision > offset ? revision - offset : 0;
    if (revision > 0)
        return *changed >= recent->first || (is_own && !is_applied);
    *changed = is_applied ? key->index : store->index;
    return is_own && key->was_there;
}

/* Another one in the list stands for that key: one of that database, or the last one of that name. */
static bool is_told(const struct fl__recent_keys *recent, uint32_t at, uint32_t database)
{
    const struct fl__recent_keys_key *key = recent->list[at];
    for (uint32_t k = 0; k < recent->count && database != key->database; k++) {
        const struct fl__recent_keys_key *other = recent->list[k];
        if ((k > at || other->database == database) && fl__bytes_equal(bytes_of(other), bytes_of(key)))
            return true;
    }
    return false;
}

void fl__recent_keys_write(const struct fl__recent_keys *recent, struct fl__store *store,
                           struct fl__reply *out)
{
    const uint32_t before = store->database;
    const char *comma = "";
    fl__reply_raw(out, fl__bytes_of("["));
    for (uint32_t k = fl__store_index(store) > 0 ? recent->count : 0; k > 0; k--) {
        const struct fl__recent_keys_key *key = recent->list[k - 1];
        for (uint32_t database = 0; database < FL__DATABASE_COUNT; database++) {
            fl_index changed;
            (void)fl__store_select(store, database);
            if (!is_recent(recent, store, key, &changed) || is_told(recent, k - 1, database))
                continue;
            fl__reply_raw(out, fl__bytes_of(comma));
            write_key(out, database, bytes_of(key), changed, fl__store_find(store, bytes_of(key)),
                      fl__feed_of(store, bytes_of(key)));
            comma = ",";
        }
    }
    (void)fl__store_select(store, before);
    fl__reply_raw(out, fl__bytes_of("]"));
}

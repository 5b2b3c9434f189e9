/* blocking_streams.c - what XREAD BLOCK and XREADGROUP BLOCK wait for: see blocking_streams.h. */
#include "keyspace/blocking/blocking_streams.h"

#include "keyspace/blocking/aim.h"
#include "keyspace/store/call.h"
#include "keyspace/store/database.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/stream/group.h"
#include "keyspace/stream/read_options.h"
#include "keyspace/stream/stream.h"

/* The argument with the ID for the key args[k]. */
static uint32_t id_at(const struct fl__aim *aim, uint32_t k)
{
    return k + (aim->end - aim->first);
}

bool fl__stream_aim_read(const struct fl__call *call, struct fl__aim *out)
{
    const struct fl__call silent = {
        .command = call->command, .args = call->args, .arg_count = call->arg_count};
    struct fl__xread_options options;
    struct fl__stream_id id;
    if (!fl__xread_options_parse(&silent, &options) || !options.has_block)
        return false;
    if (options.group_at != 0 && call->args[options.group_at + 1].size > FL__GROUP_NAME_SIZE_MAX)
        return false;
    *out = (struct fl__aim){.type = FL__TYPE_STREAM,
                            .first = options.first_key,
                            .end = options.first_key + options.key_count,
                            .group = options.group_at,
                            .count = options.count > 0 ? options.count : UINT64_MAX,
                            .timeout_ms = options.timeout_ms};
    for (uint32_t k = out->first; k < out->end; k++) {
        const enum fl__xread_from from = fl__xread_from_parse(call->args[id_at(out, k)], &id);
        if (from == FL__XREAD_INVALID || (from == FL__XREAD_UNDELIVERED) != (out->group != 0))
            return false;
    }
    return true;
}

/* ------------------------------------------------------------------------------------------------ looking */

static const struct fl__item *find_item(struct fl__store *store, uint32_t database, struct fl__bytes key)
{
    const uint32_t before = fl__store_select(store, database);
    const struct fl__item *item = fl__store_find(store, key);
    (void)fl__store_select(store, before);
    return item;
}

enum fl__stream_prospect fl__stream_group_look(struct fl__store *store, uint32_t database,
                                               struct fl__bytes key, struct fl__bytes group, uint64_t *count)
{
    const struct fl__item *item = find_item(store, database, key);
    struct fl__group found;
    *count = 0;
    if (item == NULL)
        return FL__STREAM_NO_KEY;
    if (item->type != FL__TYPE_STREAM)
        return FL__STREAM_WRONG_TYPE;
    const struct fl__stream stream = fl__stream_view(item);
    if (!fl__group_find(&stream, group, &found))
        return FL__STREAM_NO_GROUP;
    *count = fl__stream_count_after(&stream, found.last_id);
    return *count > 0 ? FL__STREAM_HAS_ENTRIES : FL__STREAM_NOTHING_NEW;
}

static enum fl__stream_prospect look_for_group(struct fl__store *store, uint32_t database,
                                               const struct fl__aim *aim, const struct fl__bytes *args,
                                               uint32_t *k)
{
    enum fl__stream_prospect result = FL__STREAM_NOTHING_NEW;
    uint64_t count;
    for (*k = aim->first; *k < aim->end; ++*k) {
        const enum fl__stream_prospect prospect =
            fl__stream_group_look(store, database, args[*k], args[aim->group], &count);
        if (prospect == FL__STREAM_HAS_ENTRIES)
            result = prospect;
        else if (prospect != FL__STREAM_NOTHING_NEW)
            return prospect;
    }
    return result;
}

enum fl__stream_prospect fl__stream_aim_look(struct fl__store *store, uint32_t database,
                                             const struct fl__aim *aim, const struct fl__bytes *args,
                                             uint32_t *k)
{
    enum fl__stream_prospect result = FL__STREAM_NOTHING_NEW;
    struct fl__stream_id id;
    if (aim->group != 0)
        return look_for_group(store, database, aim, args, k);
    for (*k = aim->first; *k < aim->end; ++*k) {
        const struct fl__item *item = find_item(store, database, args[*k]);
        if (item != NULL && item->type != FL__TYPE_STREAM) {
            result = FL__STREAM_WRONG_TYPE;
        } else if (item != NULL && fl__xread_from_parse(args[id_at(aim, *k)], &id) == FL__XREAD_AFTER_ID) {
            const struct fl__stream stream = fl__stream_view(item);
            if (fl__stream_count_after(&stream, id) > 0)
                return FL__STREAM_HAS_ENTRIES;
        }
    }
    return result;
}

/* ---------------------------------------------------------------------------------------------- resolving */

static bool means_last_id(struct fl__bytes text)
{
    struct fl__stream_id id;
    return fl__xread_from_parse(text, &id) == FL__XREAD_AFTER_LAST;
}

size_t fl__stream_aim_resolve_size(const struct fl__aim *aim, const struct fl__bytes *args)
{
    size_t size = 0;
    for (uint32_t k = aim->first; k < aim->end; k++)
        size += means_last_id(args[id_at(aim, k)]) ? FL__STREAM_ID_TEXT_SIZE : 0;
    return size;
}

void fl__stream_aim_resolve(struct fl__store *store, uint32_t database, const struct fl__aim *aim,
                            struct fl__bytes *args, char *texts)
{
    for (uint32_t k = aim->first; k < aim->end; k++) {
        if (!means_last_id(args[id_at(aim, k)]))
            continue;
        const struct fl__item *item = find_item(store, database, args[k]);
        const bool is_stream = item != NULL && item->type == FL__TYPE_STREAM;
        const size_t size =
            fl__stream_id_print(is_stream ? fl__stream_view(item).last_id : FL__STREAM_ID_MIN, texts);
        args[id_at(aim, k)] = (struct fl__bytes){texts, size};
        texts += size;
    }
}

/* dump_collections.c - DUMP of a value with elements: counts its work, and replies with what rdb_write.h
 * writes. */
#include "base/number.h"
#include "keyspace/dump/dump.h"
#include "keyspace/dump/rdb_value.h"
#include "keyspace/dump/rdb_write.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/store/work.h"
#include "keyspace/stream/stream.h"
#include "keyspace/stream/stream_cost.h"
#include "resp/reply.h"

#define ELEMENT_OVERHEAD 10 /* Bytes of its lengths or its score, about. */

/* Adds what a stream takes beyond its records: names that entries share are written out, and each record of a
 * group is looked up. False: refused. */
static bool measure_stream(struct fl__meter *meter, const struct fl__item *item, uint64_t *size,
                           uint64_t *cost)
{
    const struct fl__stream stream = fl__stream_view(item);
    struct fl__stream_entry entry;
    const uint64_t group_records = fl__tree_count(&stream.tree) - stream.length;
    *cost += 2 * group_records * fl__stream_cost_find(&stream);
    *size += group_records * ELEMENT_OVERHEAD;
    for (bool found = fl__stream_at(&stream, 0, &entry); found; found = fl__stream_next(&entry)) {
        if (!fl__meter_add(meter, 2 * (uint64_t)FL__COST_NEXT))
            return false;
        *size += entry.fields.shared_names.size + entry.fields.count * ELEMENT_OVERHEAD;
        *cost += (4 + 2 * entry.fields.count) * FL__COST_DUMP_ELEMENT;
    }
    return true;
}

/* Charges for writing the body, its checksum, and the reply. False: refused. */
static bool charge_dump(const struct fl__call *call, const struct fl__item *item, uint64_t *size)
{
    struct fl__meter meter = fl__meter_begin(call);
    struct fl__item_spot spot;
    uint64_t cost = FL__COST_KEY;
    if (!fl__work_charge_legacy(call, item->value_size + fl__item_trees_memory(item)))
        return false;
    bool found = fl__item_first(item, &spot);
    for (*size = 0; found && *size <= FL__MEMORY_LIMIT && fl__meter_add(&meter, FL__COST_NEXT);
         found = fl__item_next(&spot)) {
        *size += spot.element.key.size + spot.element.value.size + ELEMENT_OVERHEAD;
        cost += FL__COST_DUMP_ELEMENT;
    }
    if (fl__item_is_expiring_hash(item))
        cost *= 3; /* Two passes, over fields and deadlines. */
    if (item->type == FL__TYPE_STREAM && !meter.is_refused && !measure_stream(&meter, item, size, &cost))
        return false;
    return fl__meter_flush(&meter) &&
           fl__work_charge(call, cost + *size * FL__COST_CHECKSUM + 2 * fl__cost_copy(*size)) &&
           fl__work_reserve(call, *size);
}

static void reply_dump(struct fl__call *call, const struct fl__item *item)
{
    struct fl__reply body;
    char footer[FL__DUMP_FOOTER_SIZE];
    struct fl__rdb_writer writer = {.out = &body,
                                    .store = call->store,
                                    .time_ms = fl__store_time_ms(call->store, false),
                                    .wall_ahead_ms = call->store->wall_ahead_ms};
    fl__reply_init(&body, 2, call->reply->size_max);
    if (fl__rdb_write_value(&writer, item)) {
        const struct fl__bytes pieces[] = {
            {(const char *)&writer.type, 1}, {body.data, body.size}, {footer, sizeof footer}};
        fl__dump_write_footer(call->store, writer.version, footer, pieces, 2);
        fl__reply_pieces(call->reply, pieces, 3);
    } else {
        fl__reply_null(call->reply);
    }
    if (body.failed)
        call->reply->failed = true;
    fl__reply_release(&body);
}

void fl__dump_elements(struct fl__call *call, const struct fl__item *item)
{
    uint64_t size;
    if (!charge_dump(call, item, &size))
        return;
    if (call->reply != NULL)
        reply_dump(call, item);
    fl__work_unreserve(call, size);
}

/* xreadgroup.c - XREADGROUP: delivers new entries to a consumer, or its pending entries again.
 *
 * A first pass checks all streams and charges the most that the call can do, so that a second pass changes
 * them without a refusal. As in Redis 7.0, a call that finds no new entry changes nothing: it neither creates
 * the consumer nor notes that it was seen. So idle workers cause no writes. */
#include "keyspace/store/store.h"
#include "keyspace/stream/read_options.h"
#include "keyspace/stream/stream_call.h"
#include "keyspace/stream/stream_commands.h"
#include "keyspace/stream/stream_cost.h"
#include "resp/reply.h"

#define ERROR_DOLLAR                                                                                         \
    "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this "        \
    "consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return "   \
    "an empty result set."

struct delivery {
    const struct fl__call *call;
    struct fl__xread_options options;
    struct fl__bytes consumer_name;
    uint64_t count, size; /* Of the entries so far, of all streams. */
    /* The stream that is being read. */
    struct fl__stream stream;
    struct fl__group group;
    enum fl__xread_from from;
    struct fl__stream_id after;
};

/* Opens the stream of args[k]. False: the call got an error reply. */
static bool open_stream(struct delivery *delivery, uint32_t k)
{
    const struct fl__call *call = delivery->call;
    const struct fl__bytes name = call->args[delivery->options.group_at];
    if (!fl__stream_open(call, k, &delivery->stream))
        return false;
    if (!fl__group_find(&delivery->stream, name, &delivery->group)) {
        fl__reply_error_format(
            call->reply,
            "NOGROUP No such key '%.*s' or consumer group '%.*s' in XREADGROUP with GROUP option",
            FL__SHOWN(call->args[k]), FL__SHOWN(name));
        return false;
    }
    delivery->from = fl__xread_from_parse(call->args[k + delivery->options.key_count], &delivery->after);
    if (delivery->from == FL__XREAD_AFTER_ID || delivery->from == FL__XREAD_UNDELIVERED)
        return true;
    fl__reply_error(call->reply, delivery->from == FL__XREAD_INVALID ? FL__ERROR_STREAM_ID : ERROR_DOLLAR);
    return false;
}

/* ----------------------------------------------------------------------------------------- the first pass */

/* Charges for the open stream. *budget is what earlier streams have left of FL__DELIVERY_COUNT_MAX. */
static bool charge_stream(const struct delivery *delivery, uint64_t *budget)
{
    const struct fl__stream *stream = &delivery->stream;
    const bool is_new = delivery->from == FL__XREAD_UNDELIVERED;
    const uint64_t change = fl__stream_cost_change(stream);
    struct fl__consumer consumer;
    const bool has_consumer = fl__consumer_find(stream, &delivery->group, delivery->consumer_name, &consumer);
    uint64_t count = is_new         ? fl__stream_count_after(stream, delivery->group.last_id)
                     : has_consumer ? fl__pending_entry_count(stream, &delivery->group, consumer.number)
                                    : 0;
    uint64_t cost = 4 * (uint64_t)FL__COST_KEY + 3 * fl__stream_cost_find(stream) +
                    2 * fl__cost_copy(delivery->group.name.size + delivery->consumer_name.size);
    if (is_new && count == 0)
        return fl__stream_call_charge(delivery->call, stream, cost);
    count = fl__at_most(fl__at_most(count, delivery->options.count), *budget);
    *budget -= count;
    const bool adds_pending = is_new && !delivery->options.has_noack;
    cost += (has_consumer ? 3 : 6) * change + count * (adds_pending || !is_new ? 2 * change + 200 : 200);
    return fl__stream_call_charge(delivery->call, stream, cost) &&
           fl__work_reserve(delivery->call,
                            (has_consumer ? 0 : fl__stream_name_memory(delivery->consumer_name)) +
                                (adds_pending ? count * FL__PENDING_ENTRY_MEMORY : 0));
}

/* ---------------------------------------------------------------------------------------- the second pass */

static bool is_full(const struct delivery *delivery)
{
    return delivery->count >= FL__DELIVERY_COUNT_MAX || delivery->size >= FL__DELIVERY_SIZE_MAX;
}

static void deliver(struct delivery *delivery, const struct fl__stream_entry *entry)
{
    delivery->size += fl__stream_reply_size(entry);
    fl__work_add(delivery->call, fl__stream_cost_reply(entry));
    fl__stream_reply_entry(delivery->call->reply, entry);
}

static void advance_group(const struct fl__stream *stream, struct fl__group *group, struct fl__stream_id id)
{
    if (group->entries_read != FL__ENTRIES_READ_UNKNOWN && !fl__group_has_gap_from(stream, id))
        group->entries_read = (int64_t)((uint64_t)group->entries_read + 1);
    else
        group->entries_read = fl__group_estimate_read(stream, id);
    group->last_id = id;
}

/* Both return the number of entries in the reply. `pending` has the consumer and the time. */

static uint64_t deliver_new(struct delivery *delivery, uint64_t position, struct fl__pending_entry pending)
{
    struct fl__stream *stream = &delivery->stream;
    struct fl__stream_entry entry;
    uint64_t count = 0;
    for (; count < delivery->options.count && !is_full(delivery) &&
           fl__stream_at(stream, position + count, &entry);
         count++, delivery->count++) {
        deliver(delivery, &entry);
        advance_group(stream, &delivery->group, entry.id);
        pending.id = entry.id;
        if (!delivery->options.has_noack)
            (void)fl__pending_entry_save(stream, &delivery->group, &pending);
        fl__work_progress(stream->store, fl__stream_cost_pending(stream));
    }
    fl__group_save(stream, &delivery->group);
    return count;
}

/* The first entry is delivered even if the reply is full: an empty list would say that none is pending. */
static uint64_t deliver_pending(struct delivery *delivery, struct fl__pending_entry pending)
{
    struct fl__stream *stream = &delivery->stream;
    struct fl__reply *reply = delivery->call->reply;
    const int64_t now_ms = pending.delivered_ms;
    struct fl__stream_entry entry;
    uint64_t count = 0;
    pending.id = delivery->after;
    for (; count < delivery->options.count && (count == 0 || !is_full(delivery)) &&
           fl__pending_entry_next(stream, &delivery->group, pending.consumer, &pending);
         count++, delivery->count++) {
        fl__work_progress(stream->store, fl__stream_cost_pending(stream));
        if (!fl__stream_find(stream, pending.id, &entry)) {
            fl__reply_array(reply, 2);
            fl__stream_id_reply(reply, pending.id);
            fl__reply_marked_null_array(reply);
            continue;
        }
        deliver(delivery, &entry);
        pending.delivered_ms = now_ms;
        pending.delivery_count++;
        (void)fl__pending_entry_save(stream, &delivery->group, &pending);
    }
    return count;
}

/* Returns whether the open stream has a row in the reply. */
static bool read_stream(struct delivery *delivery)
{
    struct fl__stream *stream = &delivery->stream;
    struct fl__reply *reply = delivery->call->reply;
    const bool is_new = delivery->from == FL__XREAD_UNDELIVERED;
    const uint64_t undelivered = is_new ? fl__stream_count_after(stream, delivery->group.last_id) : 0;
    const uint64_t position = stream->length - undelivered;
    if (is_new && (undelivered == 0 || is_full(delivery)))
        return false;
    const struct fl__pending_entry pending = {
        .consumer = fl__stream_touch_consumer(stream, &delivery->group, delivery->consumer_name),
        .delivered_ms = (int64_t)fl__store_time_ms(stream->store, false),
        .delivery_count = 1};
    fl__reply_row(reply);
    fl__reply_bulk(reply, stream->key);
    const size_t start = reply != NULL ? reply->size : 0;
    const uint64_t count =
        is_new ? deliver_new(delivery, position, pending) : deliver_pending(delivery, pending);
    fl__reply_array_from(reply, start, (size_t)count);
    fl__stream_notify(stream, NULL, 1);
    return true;
}

void fl__stream_xreadgroup(struct fl__call *call)
{
    struct delivery delivery = {.call = call};
    struct fl__xread_options *options = &delivery.options;
    const size_t start = call->reply != NULL ? call->reply->size : 0;
    uint64_t budget = FL__DELIVERY_COUNT_MAX;
    size_t row_count = 0;
    if (!fl__xread_options_parse(call, options) || !fl__stream_call_check_name(call, options->group_at + 1))
        return;
    delivery.consumer_name = call->args[options->group_at + 1];
    options->count = options->count > 0 ? options->count : UINT64_MAX;
    for (uint32_t k = 0; k < options->key_count; k++) {
        if (!open_stream(&delivery, options->first_key + k) || !charge_stream(&delivery, &budget))
            return;
    }
    for (uint32_t k = 0; k < options->key_count && !delivery.stream.has_failed; k++) {
        if (options->key_count == 1 || open_stream(&delivery, options->first_key + k))
            row_count += read_stream(&delivery);
        fl__work_progress(call->store, fl__stream_cost_pending(&delivery.stream));
    }
    if (row_count > 0)
        fl__reply_rows_from(call->reply, start, row_count);
    else
        fl__reply_null_array(call->reply);
}

/* xpending.c - XPENDING: a summary of a group's pending entries, or a range of them. */
#include "keyspace/stream/stream_call.h"
#include "keyspace/stream/stream_commands.h"
#include "keyspace/stream/stream_cost.h"
#include "resp/reply.h"

#define SUMMARY_ARGS 3
#define RANGE_ARGS 3 /* The start, the end and the count. */
#define ARGS_MAX 9

/* The consumers that have pending entries, with their counts. False: the meter has refused. */
static bool reply_owners(struct fl__meter *meter, const struct fl__stream *stream,
                         const struct fl__group *group)
{
    struct fl__reply *reply = meter->call->reply;
    const size_t start = reply != NULL ? reply->size : 0;
    struct fl__consumer consumer;
    size_t owner_count = 0;
    for (uint64_t k = 0; fl__consumer_at(stream, group, k, &consumer); k++) {
        char text[FL__NUMBER_SIZE];
        if (!fl__meter_add(meter, 4 * fl__stream_cost_find(stream) + fl__cost_bulk(consumer.name)))
            return false;
        const uint64_t count = fl__pending_entry_count(stream, group, consumer.number);
        if (count == 0)
            continue;
        fl__reply_array(reply, 2);
        fl__reply_bulk(reply, consumer.name);
        fl__reply_bulk(reply, (struct fl__bytes){text, fl__number_print((int64_t)count, text)});
        owner_count++;
    }
    fl__reply_array_from(reply, start, owner_count);
    return true;
}

static void reply_summary(const struct fl__call *call)
{
    struct fl__meter meter = fl__meter_begin(call);
    struct fl__stream stream;
    struct fl__group group;
    struct fl__pending_entry first, last;
    if (!fl__stream_call_open_group(call, &stream, &group) ||
        !fl__stream_call_charge(call, &stream, 5 * fl__stream_cost_find(&stream)))
        return;
    fl__reply_array(call->reply, 4);
    fl__reply_integer(call->reply, (int64_t)fl__pending_entry_count(&stream, &group, FL__ANY_CONSUMER));
    if (!fl__pending_entry_seek(&stream, &group, FL__ANY_CONSUMER, FL__STREAM_ID_MIN, &first) ||
        !fl__pending_entry_last(&stream, &group, &last)) {
        fl__reply_null(call->reply);
        fl__reply_null(call->reply);
        fl__reply_marked_null_array(call->reply);
        return;
    }
    fl__stream_id_reply(call->reply, first.id);
    fl__stream_id_reply(call->reply, last.id);
    if (reply_owners(&meter, &stream, &group))
        (void)fl__meter_flush(&meter);
}

struct filter {
    int64_t idle_min_ms, count;
    struct fl__stream_id start, end;
    uint32_t consumer_at; /* 0: any consumer. */
};

/* False: the call got an error reply. */
static bool parse_filter(const struct fl__call *call, struct filter *out)
{
    uint32_t k = SUMMARY_ARGS;
    *out = (struct filter){0};
    const bool has_range = call->arg_count >= k + RANGE_ARGS && call->arg_count <= ARGS_MAX;
    if (has_range && fl__bytes_is(call->args[k], "idle")) {
        if (!fl__call_integer(call, k + 1, &out->idle_min_ms))
            return false;
        k += 2;
    }
    if (!has_range || call->arg_count < k + RANGE_ARGS) {
        fl__reply_error(call->reply, FL__ERROR_SYNTAX);
        return false;
    }
    out->consumer_at = call->arg_count > k + RANGE_ARGS ? k + RANGE_ARGS : 0;
    return fl__call_integer(call, k + 2, &out->count) &&
           fl__stream_call_range(call, k, k + 1, &out->start, &out->end);
}

static void reply_range(const struct fl__call *call, const struct fl__stream *stream,
                        const struct fl__group *group, const struct filter *filter)
{
    struct fl__meter meter = fl__meter_begin(call);
    struct fl__consumer owner = {.number = FL__ANY_CONSUMER};
    struct fl__pending_entry pending;
    int64_t count = 0;
    bool found = (filter->consumer_at == 0 ||
                  fl__consumer_find(stream, group, call->args[filter->consumer_at], &owner)) &&
                 fl__pending_entry_seek(stream, group, owner.number, filter->start, &pending);
    for (; found && count < filter->count && fl__stream_id_compare(pending.id, filter->end) <= 0 &&
           !fl__work_may_stop(call);
         found = fl__pending_entry_next(stream, group, owner.number, &pending)) {
        const int64_t idle_ms = fl__group_time_idle_ms(call->store, pending.delivered_ms);
        const struct fl__bytes name = fl__consumer_name(stream, group, pending.consumer);
        if (!fl__meter_add(&meter, 3 * fl__stream_cost_find(stream) + fl__cost_bulk(name)))
            return;
        if (idle_ms < filter->idle_min_ms)
            continue;
        fl__reply_array(call->reply, 4);
        fl__stream_id_reply(call->reply, pending.id);
        fl__reply_bulk(call->reply, name);
        fl__reply_integer(call->reply, idle_ms);
        fl__reply_integer(call->reply, (int64_t)pending.delivery_count);
        count++;
    }
    if (fl__meter_flush(&meter))
        fl__reply_array_from(call->reply, meter.reply_start, (size_t)count);
}

void fl__stream_xpending(struct fl__call *call)
{
    struct fl__stream stream;
    struct fl__group group;
    struct filter filter;
    if (call->arg_count == SUMMARY_ARGS)
        reply_summary(call);
    else if (parse_filter(call, &filter) && fl__stream_call_open_group(call, &stream, &group) &&
             fl__stream_call_charge(call, &stream, fl__stream_cost_find(&stream)))
        reply_range(call, &stream, &group, &filter);
}

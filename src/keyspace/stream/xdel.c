/* xdel.c - XDEL, XDELEX, XACK and XACKDEL: the commands that delete or acknowledge entries by their IDs. */
#include "keyspace/stream/stream_call.h"
#include "keyspace/stream/stream_commands.h"
#include "keyspace/stream/stream_cost.h"
#include "keyspace/stream/trim.h"
#include "resp/reply.h"

/* The replies of XDELEX and XACKDEL for one ID. */
enum outcome { NOT_FOUND = -1, DELETED = 1, STILL_REFERENCED = 2 };

/* Checks the IDs args[first, end), and charges `cost` for each. False: the call got an error reply. */
static bool prepare(const struct fl__call *call, const struct fl__stream *stream, uint32_t first,
                    uint32_t end, uint64_t cost)
{
    return fl__stream_call_charge(call, stream, (end - first) * (cost + 2 * (uint64_t)FL__COST_STREAM_ID)) &&
           fl__stream_call_check_ids(call, first, end);
}

void fl__stream_xdel(struct fl__call *call)
{
    struct fl__stream stream;
    uint64_t count = 0;
    if (!fl__stream_open(call, 1, &stream))
        return;
    const uint64_t cost = fl__stream_cost_cut(&stream, 1);
    if (stream.exists && !prepare(call, &stream, 2, call->arg_count, cost))
        return;
    for (uint32_t k = 2; k < call->arg_count && stream.exists; k++) {
        count += fl__stream_delete(&stream, fl__stream_call_checked_id(call, k));
        fl__work_progress(call->store, cost);
    }
    fl__stream_notify(&stream, "xdel", count);
    fl__reply_integer(call->reply, (int64_t)count);
}

void fl__stream_xack(struct fl__call *call)
{
    struct fl__stream stream;
    struct fl__group group;
    uint64_t count = 0;
    if (!fl__stream_open(call, 1, &stream))
        return;
    const uint64_t cost = fl__stream_cost_pending(&stream);
    const bool has_group = fl__group_find(&stream, call->args[2], &group);
    if (has_group && !prepare(call, &stream, 3, call->arg_count, cost))
        return;
    for (uint32_t k = 3; k < call->arg_count && has_group; k++) {
        count += fl__pending_entry_remove(&stream, &group, fl__stream_call_checked_id(call, k));
        fl__work_progress(call->store, cost);
    }
    fl__stream_notify(&stream, NULL, count);
    fl__reply_integer(call->reply, (int64_t)count);
}

/* ------------------------------------------------------------------------------------- XDELEX and XACKDEL */

struct deletion {
    enum fl__references references;
    uint32_t first, end; /* The arguments that are IDs. */
};

/* Parses the arguments from args[k] on. Returns NULL, or the text of the error reply. */
static const char *parse_deletion(const struct fl__call *call, uint32_t k, struct deletion *out)
{
    *out = (struct deletion){0};
    while (k < call->arg_count) {
        int64_t count;
        if (fl__references_parse(call->args[k], &out->references)) {
            k++;
            continue;
        }
        if (!fl__bytes_is(call->args[k], "ids") || k + 1 == call->arg_count)
            return FL__ERROR_SYNTAX;
        if (!fl__number_parse(call->args[k + 1], &count) || count < 1)
            return "ERR Number of IDs must be a positive integer";
        if (count > call->arg_count - k - 2)
            return "ERR The `numids` parameter must match the number of arguments";
        out->first = k + 2;
        out->end = k = out->first + (uint32_t)count;
    }
    return out->first == 0 ? "ERR IDS option is required" : NULL;
}

/* Whether a group has yet to receive or to acknowledge an entry. */
static bool is_referenced(const struct fl__stream *stream, struct fl__stream_id id)
{
    struct fl__pending_entry pending;
    struct fl__group group;
    for (uint64_t k = 0; fl__group_at(stream, k, &group); k++) {
        if (fl__stream_id_compare(group.last_id, id) < 0 ||
            fl__pending_entry_find(stream, &group, id, &pending))
            return true;
    }
    return false;
}

static enum outcome delete_entry(struct fl__stream *stream, struct fl__stream_id id,
                                 enum fl__references references)
{
    struct fl__group group;
    if (references == FL__REFERENCES_ACKED && is_referenced(stream, id))
        return STILL_REFERENCED;
    for (uint64_t k = 0; references == FL__REFERENCES_DELETE && fl__group_at(stream, k, &group); k++)
        (void)fl__pending_entry_remove(stream, &group, id);
    return fl__stream_delete(stream, id) ? DELETED : NOT_FOUND;
}

/* With a group, an entry is acknowledged first, and deleted only if it was pending there. */
static void delete_entries(const struct fl__call *call, struct fl__stream *stream,
                           const struct fl__group *group, const struct deletion *deletion)
{
    const bool visits_groups = deletion->references > FL__REFERENCES_KEEP;
    const uint64_t pending_count = (group != NULL) + (visits_groups ? fl__group_count(stream) : 0);
    const uint64_t cost = fl__stream_cost_cut(stream, 1) + pending_count * fl__stream_cost_pending(stream);
    uint64_t deleted = 0, acknowledged = 0;
    if (!prepare(call, stream, deletion->first, deletion->end, cost))
        return;
    fl__reply_array(call->reply, deletion->end - deletion->first);
    for (uint32_t k = deletion->first; k < deletion->end; k++) {
        const struct fl__stream_id id = fl__stream_call_checked_id(call, k);
        const bool was_pending = group != NULL && fl__pending_entry_remove(stream, group, id);
        const enum outcome outcome =
            group == NULL || was_pending ? delete_entry(stream, id, deletion->references) : NOT_FOUND;
        deleted += outcome == DELETED;
        acknowledged += was_pending;
        fl__reply_integer(call->reply, was_pending && outcome == NOT_FOUND ? DELETED : outcome);
        fl__work_progress(call->store, cost);
    }
    fl__stream_notify(stream, NULL, acknowledged);
    fl__stream_notify(stream, "xdel", deleted);
}

static void run_deletion(const struct fl__call *call, bool has_group)
{
    struct fl__stream stream;
    struct fl__group group;
    struct deletion deletion;
    if (!fl__stream_open(call, 1, &stream))
        return;
    const char *error = parse_deletion(call, has_group ? 3 : 2, &deletion);
    if (error != NULL) {
        fl__reply_error(call->reply, error);
    } else if (has_group ? fl__group_find(&stream, call->args[2], &group) : stream.exists) {
        delete_entries(call, &stream, has_group ? &group : NULL, &deletion);
    } else {
        fl__reply_array(call->reply, deletion.end - deletion.first);
        for (uint32_t k = deletion.first; k < deletion.end; k++)
            fl__reply_integer(call->reply, NOT_FOUND);
    }
}

void fl__stream_xdelex(struct fl__call *call)
{
    run_deletion(call, false);
}

void fl__stream_xackdel(struct fl__call *call)
{
    run_deletion(call, true);
}

/* inspect.c - the commands that show this node. They need neither a leader nor a quorum.
 *
 *   STATUS               one JSON object: see base/status_fields.inc
 *   EVENTS               see state/events.c
 *   LOG [first [last]]   entries of this node's log as they are, committed or not: an array that has
 *                        [index, term, kind, committed, durable, text] for each. One element of the kind
 *                        "snapshot" stands for all compacted entries, and has the index and term of the
 *                        last */
#include "admin/commands/commands.h"
#include "admin/monitor/overview.h"
#include "admin/monitor/status_json.h"
#include "base/describe.h"

#include <inttypes.h>

#define LINES_MAX 1000   /* That one LOG shows. */
#define LINES_DEFAULT 20 /* The last ones, if none are named. */
#define TEXT_SIZE 256

void fl__admin_status(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__node_overview overview;
    struct fl__reply json;
    (void)args, (void)arg_count;
    fl__overview_of_embedded(call->admin, &overview);
    fl__reply_init(&json, 2, FL__STATUS_SIZE_MAX);
    fl__status_write(&json, &overview, NULL);
    fl__admin_call_reply_text(call, &json);
}

void fl__admin_events(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__events_range range;
    if (!fl__events_range_parse(args, arg_count, &call->reply, &range))
        return;
    fl__reply_array(&call->reply, 3);
    fl__events_reply(call->admin->node, &range, &call->reply);
}

/* ---------------------------------------------------------------------------------------------------- LOG */

static const char *kind_text(enum fl_entry_kind kind)
{
    switch (kind) {
    case FL_ENTRY_COMMAND:
        return "command";
    case FL_ENTRY_NOOP:
        return "noop";
    case FL_ENTRY_CONFIGURATION:
        return "configuration";
    }
    return "unknown";
}

static void add_line(struct fl__admin_call *call, const struct fl_log_line *line, const char *kind,
                     const char *text)
{
    fl__reply_array(&call->reply, 6);
    fl__reply_integer(&call->reply, (int64_t)line->index);
    fl__reply_integer(&call->reply, (int64_t)line->term);
    fl__reply_text(&call->reply, kind);
    fl__reply_integer(&call->reply, line->committed);
    fl__reply_integer(&call->reply, line->durable);
    fl__reply_text(&call->reply, text);
    call->count++;
}

static void on_line(void *context, const struct fl_log_line *line)
{
    struct fl__admin_call *call = context;
    char text[TEXT_SIZE] = "";
    if (line->kind == FL_ENTRY_COMMAND && call->admin->hooks)
        call->admin->hooks->describe_entry((struct fl__bytes){line->data, line->size}, text, sizeof text);
    else if (line->kind == FL_ENTRY_COMMAND)
        fl__bytes_describe(line->data, line->size, text, sizeof text);
    else if (line->about != NULL)
        snprintf(text, sizeof text, "%s", line->about);
    add_line(call, line, line->is_skipped ? "skipped" : kind_text(line->kind), text);
}

static void on_lines_done(void *context, int result)
{
    struct fl__admin_call *call = context;
    if (result < 0) {
        call->reply.size = 0;
        fl__error(&call->reply, FL__CODE_IO, "the log cannot be read: %s", fl_error_text(result));
    } else {
        fl__reply_array_from(&call->reply, 0, call->count);
    }
    fl__admin_call_release(call);
}

static void add_compacted(struct fl__admin_call *call, fl_index first, fl_index last)
{
    char text[96];
    const struct fl_log_line line = {
        .index = last, .term = fl_node_term_at(call->admin->node, last), .committed = true, .durable = true};
    snprintf(text, sizeof text, "(entries %" PRIu64 " to %" PRIu64 " are in a snapshot)", first, last);
    add_line(call, &line, "snapshot", text);
}

/* The range asked for, as far as it exists; false: an error was replied. An empty one has first above
 * last. */
static bool parse_range(const struct fl_node_status *status, const struct fl__bytes *args, uint32_t arg_count,
                        struct fl__reply *reply, fl_index *first, fl_index *last)
{
    int64_t from, to;
    from = status->last > LINES_DEFAULT ? (int64_t)status->last - LINES_DEFAULT + 1 : 1;
    to = (int64_t)status->last;
    if (arg_count > 4) {
        fl__reply_error(reply, "ERR wrong number of arguments for 'fairlead|log' command");
        return false;
    }
    if ((arg_count > 2 && !fl__number_parse(args[2], &from)) ||
        (arg_count > 3 && !fl__number_parse(args[3], &to))) {
        fl__reply_error(reply, "ERR value is not an integer or out of range");
        return false;
    }
    from = from < 1 ? 1 : from;
    to = to > (int64_t)status->last ? (int64_t)status->last : to;
    int64_t shown = from <= (int64_t)status->compacted ? (int64_t)status->compacted + 1 : from;
    if (to - shown >= LINES_MAX)
        to = shown + LINES_MAX - 1;
    *first = (fl_index)from;
    *last = to < 0 ? 0 : (fl_index)to;
    return true;
}

void fl__admin_log(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_node_status status;
    fl_index first, last;
    fl_node_status(call->admin->node, &status);
    if (!parse_range(&status, args, arg_count, &call->reply, &first, &last))
        return;
    if (first <= last && first <= status.compacted) {
        const fl_index end = last < status.compacted ? last : status.compacted;
        add_compacted(call, first, end);
        first = end + 1;
    }
    fl__admin_call_hold(call);
    const int result =
        first > last ? FL_OK : fl_node_log(call->admin->node, first, last, on_line, on_lines_done, call);
    if (result < 0 || first > last)
        on_lines_done(call, result);
}

/* snapshots.c - the commands that take a snapshot, and read those on this node's disk.
 *
 *   SNAPSHOT                  asks for one on all members; replies an index that its last entry will exceed
 *   BACKUP index              [id, size of the state, head]: what the snapshot of that entry is, and the
 *                             bytes that stand twice behind its state (fairlead/backup.h)
 *   BACKUP index first        [piece, ...]: the state in pieces of 256 KiB, from number `first` on, at most 8
 *   BACKUP MEMORY cursor      [next cursor, bytes]: a backup file of the state in memory.
 *                             The first cursor is 0, and -1 follows the last bytes. The bytes may be empty
 *   BACKUP ENTRIES first [offset [complete gap]]
 *                             a batch of the committed entries from `first` on, for an archiver. The
 *                             arguments are those of struct fl__archive_request (host/archive/feed.h)
 *   CHECKSUMS index [first]   [a map of what the snapshot of that entry is, [checksum, ...]]: one for each
 *                             256 KiB of its state, from number `first` on, at most 4,096 */
#include "admin/commands/commands.h"

#include <fairlead/backup.h>

#include "admin/state/voters.h"
#include "host/archive/feed.h"
#include "host/observe.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CHECKSUMS_MAX 4096
#define BACKUP_PIECES 8
#define RESCUE_READS 8 /* For one reply; each takes up to half a millisecond. */

/* Whether the state machine is of this kind (struct fl__node_facts). Then an error was replied. */
static bool refuses_kind(struct fl__admin_call *call, const char *kind, const char *why)
{
    const bool is_of_kind = strcmp(fl__node_facts(call->admin->node).state_kind, kind) == 0;
    if (is_of_kind)
        fl__error(&call->reply, FL__CODE_NOT_EMBEDDED, "the state machine of %s %s", call->admin->name, why);
    return is_of_kind;
}

static bool has_no_snapshots(struct fl__admin_call *call)
{
    return refuses_kind(call, "none", "takes no snapshots: its program has not called fl_node_snapshots()");
}

static bool has_no_snapshot_files(struct fl__admin_call *call)
{
    return has_no_snapshots(call) ||
           refuses_kind(call, "disk", "keeps its state on disk, so only its program can copy that state");
}

/* ----------------------------------------------------------------------------------------------- SNAPSHOT */

bool fl__admin_ask_snapshot(const struct fl__error_source *source, struct fl__reply *reply, fl_index *behind)
{
    struct fl_node_status status;
    const int result = source->is_stopping ? FL_ESTOPPED : fl_node_ask_snapshot(source->node);
    if (result == FL_OK) {
        fl_node_status(source->node, &status);
        *behind = status.applied;
    } else if (result == FL_EVERSION) {
        fl__error(
            reply, FL__CODE_NOT_BEFORE_UPGRADE,
            "the cluster takes no snapshots before its upgrade is complete; see fairlead upgrade check");
    } else {
        fl__error_explain(reply, source, result, false);
    }
    return result == FL_OK;
}

/* A follower without a connection to its leader may be behind. If it catches up later, an old marker would
 * seem to answer the request. */
void fl__admin_snapshot(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__error_source source = fl__admin_error_source(call->admin);
    struct fl_node_status status;
    fl_index behind;
    (void)args, (void)arg_count;
    if (has_no_snapshots(call))
        return;
    fl_node_status(source.node, &status);
    const struct fl_node_peer *leader = fl__overview_leading_peer(&status);
    if (leader != NULL && !leader->self && !leader->up)
        fl__admin_call_fail(call, FL_ENOLEADER, false);
    else if (fl__admin_ask_snapshot(&source, &call->reply, &behind))
        fl__reply_integer(&call->reply, (int64_t)behind);
}

/* ------------------------------------------------------------------------------------------------ reading */

void fl__admin_reply_hex(struct fl__reply *reply, uint64_t value)
{
    char text[17];
    snprintf(text, sizeof text, "%016" PRIx64, value);
    fl__reply_text(reply, text);
}

bool fl__admin_parse_numbers(const struct fl__bytes *args, uint32_t arg_count, struct fl__reply *reply,
                             uint64_t *out)
{
    for (uint32_t k = 2; k < arg_count; k++) {
        int64_t value;
        if (!fl__number_parse(args[k], &value) || value < 0) {
            fl__reply_error(reply, "ERR value is not an integer or out of range");
            return false;
        }
        out[k - 2] = (uint64_t)value;
    }
    return true;
}

void fl__admin_end_inspection(void *context, int result)
{
    struct fl__admin_call *call = context;
    if (result != FL_OK)
        call->reply.size = 0;
    if (result == FL_ENOENT)
        fl__reply_error_format(&call->reply,
                               "ERR this node has no snapshot of entry %" PRIu64 ", or no longer has it",
                               call->index);
    else if (result == FL_EFULL)
        fl__error(&call->reply, FL__CODE_BUSY, "too many snapshots are being read; try again later");
    else if (result == FL_ESTOPPED)
        fl__admin_call_fail(call, result, false);
    else if (result != FL_OK)
        fl__error(&call->reply, FL__CODE_IO, "the snapshot of entry %" PRIu64 " cannot be read there: %s",
                  call->index, fl_error_text(result));
    fl__admin_call_release(call);
}

/* Reads the snapshot args[2], from the piece args[3] on. */
static void inspect(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count,
                    bool (*show)(void *context, const struct fl_snapshot_view *view))
{
    const uint64_t first_max = UINT64_MAX / FL_SNAPSHOT_PIECE;
    uint64_t numbers[2] = {0, 0};
    if (!fl__admin_parse_numbers(args, arg_count, &call->reply, numbers))
        return;
    call->index = numbers[0];
    call->first = numbers[1] < first_max ? numbers[1] : first_max;
    const int result = fl_node_inspect(call->admin->node, call->index, call->first, UINT64_MAX, show,
                                       fl__admin_end_inspection, fl__admin_call_hold(call));
    if (result != FL_OK)
        fl__admin_end_inspection(call, result);
}

static void add_id(struct fl__reply *reply, const struct fl_snapshot_view *view)
{
    char id[33];
    snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, view->id[1], view->id[0]);
    fl__reply_text(reply, id);
}

/* ------------------------------------------------------------------------------------------------- BACKUP */

static bool show_head(void *context, const struct fl_snapshot_view *view)
{
    struct fl__admin_call *call = context;
    fl__reply_array(&call->reply, 3);
    add_id(&call->reply, view);
    fl__reply_integer(&call->reply, (int64_t)view->size);
    fl__reply_bulk(&call->reply, (struct fl__bytes){view->head, view->head_size});
    return false;
}

static bool show_pieces(void *context, const struct fl_snapshot_view *view)
{
    struct fl__admin_call *call = context;
    if (view->data == NULL) {
        uint64_t left = call->first < view->checksum_count ? view->checksum_count - call->first : 0;
        call->count = left < BACKUP_PIECES ? left : BACKUP_PIECES;
        fl__reply_array(&call->reply, call->count);
        return call->count > 0;
    }
    fl__reply_bulk(&call->reply, (struct fl__bytes){view->data, view->data_size});
    return --call->count > 0;
}

static void reply_from_memory(const struct fl__admin *admin, struct fl__reply *reply, uint64_t cursor)
{
    char *bytes = malloc((size_t)RESCUE_READS * FL_SNAPSHOT_PIECE);
    size_t size = 0;
    int64_t result = fl__admin_error_source(admin).lacks_memory ? FL_EUNAVAILABLE : bytes ? 1 : FL_ENOMEM;
    for (int k = 0; k < RESCUE_READS && result > 0; k++) {
        result = fl_node_rescue(admin->node, &cursor, bytes + size, FL_SNAPSHOT_PIECE);
        size += result > 0 ? (size_t)result : 0;
    }
    if (result >= 0 || result == FL_EBUSY) {
        fl__reply_array(reply, 2);
        fl__reply_integer(reply, result == 0 ? -1 : (int64_t)cursor);
        fl__reply_bulk(reply, (struct fl__bytes){bytes, size});
    } else {
        fl__reply_error_format(reply, "ERR %s",
                               result == FL_ESTALE
                                   ? "this backup from memory was interrupted, or another one has begun"
                               : result == FL_EUNAVAILABLE ? "this node has no complete state in memory"
                                                           : fl_error_text((int)result));
    }
    free(bytes);
}

/* An outvoted state is better than no backup only if no other voter is there. */
static bool is_withheld(const struct fl_node *node)
{
    struct fl_node_status status;
    uint32_t others = 0;
    fl_node_status(node, &status);
    for (uint32_t k = 0; k < status.peer_count; k++)
        others += status.peers[k].voter && status.peers[k].up && !status.peers[k].self;
    return status.outvoted != 0 && others > 0;
}

static void on_batch(void *context, int result, const void *batch, size_t size)
{
    struct fl__admin_call *call = context;
    if (result == FL_OK)
        fl__reply_bulk(&call->reply, (struct fl__bytes){batch, size});
    else if (result == FL_EFULL)
        fl__error(&call->reply, FL__CODE_BUSY, "too many archivers read the log; try again later");
    else if (result == FL_EINVAL)
        fl__reply_error(&call->reply, "ERR the offset is not within that entry");
    else if (result == FL_ESTOPPED || result == FL_ENOMEM)
        fl__admin_call_fail(call, result, false);
    else
        fl__error(&call->reply, FL__CODE_DAMAGED, "the log of %s cannot be read, ask another node: %s",
                  call->admin->name, fl_error_text(result));
    fl__admin_call_release(call);
}

static void send_entries(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    uint64_t numbers[FL__ADMIN_ARGS_MAX] = {0};
    if (!fl__admin_parse_numbers(args + 1, arg_count - 1, &call->reply, numbers))
        return;
    const struct fl__archive_request request = {.first = numbers[0],
                                                .offset = numbers[1],
                                                .state = {.complete_us = numbers[2], .gap_us = numbers[3]}};
    fl__archive_feed(call->admin->node, &request, on_batch, fl__admin_call_hold(call));
}

void fl__admin_backup(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    uint64_t cursor = 0;
    if (has_no_snapshot_files(call))
        return;
    if (arg_count >= 4 && fl__bytes_is(args[2], "entries"))
        send_entries(call, args, arg_count);
    else if (arg_count > 4)
        fl__admin_refuse_arguments(call, args[1]);
    else if (is_withheld(call->admin->node))
        fl__error(&call->reply, FL__CODE_DAMAGED, "the data of %s is outvoted, back up another node",
                  call->admin->name);
    else if (arg_count != 4 || !fl__bytes_is(args[2], "memory"))
        inspect(call, args, arg_count, arg_count == 4 ? show_pieces : show_head);
    else if (fl__admin_parse_numbers(args + 1, 3, &call->reply, &cursor))
        reply_from_memory(call->admin, &call->reply, cursor);
}

/* ---------------------------------------------------------------------------------------------- CHECKSUMS */

static bool show_checksums(void *context, const struct fl_snapshot_view *view)
{
    struct fl__admin_call *call = context;
    struct fl__reply *reply = &call->reply;
    const struct {
        const char *name;
        uint64_t value;
    } numbers[] = {{"term", view->term},       {"size", view->size},
                   {"time_us", view->time_us}, {"wall_us", view->wall_us},
                   {"level", view->level},     {"members", view->members},
                   {"terms", view->terms},     {"checksums", view->checksum_count}};
    const size_t number_count = sizeof numbers / sizeof numbers[0];
    uint64_t left = call->first < view->checksum_count ? view->checksum_count - call->first : 0;
    uint64_t count = left < CHECKSUMS_MAX ? left : CHECKSUMS_MAX;
    fl__reply_array(reply, 2);
    fl__reply_map(reply, number_count + 1);
    fl__reply_text(reply, "id");
    add_id(reply, view);
    for (size_t k = 0; k < number_count; k++) {
        fl__reply_text(reply, numbers[k].name);
        fl__reply_integer(reply, (int64_t)numbers[k].value);
    }
    fl__reply_array(reply, count);
    for (uint64_t k = 0; k < count; k++)
        fl__admin_reply_hex(reply, view->checksums[call->first + k]);
    return false;
}

void fl__admin_checksums(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    if (!has_no_snapshot_files(call))
        inspect(call, args, arg_count, show_checksums);
}

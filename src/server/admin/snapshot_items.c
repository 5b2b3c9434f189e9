/* snapshot_items.c - FAIRLEAD ITEMS: the keys in a part of a snapshot on this node's disk.
 *
 *   ITEMS index from to       [next, [[offset, hash, key, revision, deadline, size, checksum], ...]]: the
 *                             keys that end behind `to`, looked for from the offset `from` on: 0, or where
 *                             a key begins. The first two digits of the hash are the key's database. `next`
 *                             is where to go on; 0: there are no more keys
 *
 * All members save the same state after the same entry, and their keys stand in the same order. So where two
 * of them differ, CHECKSUMS and this command lead to the keys. It reads a bounded amount from the disk, and
 * changes nothing. Values are not shown, only their sizes and checksums. A deadline is in milliseconds of the
 * log's clock; -1: there is none. */
#include "admin/commands/commands.h"
#include "keyspace/store/deadline.h"
#include "keyspace/store/snapshot_keys.h"
#include "server/admin/node_commands.h"
#include "server/state/server.h"

#include <stdlib.h>

#define ITEMS_MAX 1000
#define ITEMS_SIZE ((size_t)256 << 10) /* Of an answer: beyond it no key is added. */
#define PIECES_MAX 64                  /* That one call reads, unless a single value is larger. */

struct look {
    struct fl__admin_call *call;
    struct fl__snapshot_keys *peek;
    uint64_t from, to, next, count;
    uint32_t pieces;
    int error;
    bool is_full;
};

static void on_key(void *context, const struct fl__listed_key *key)
{
    struct look *look = context;
    struct fl__reply *reply = &look->call->reply;
    if (look->is_full)
        return;
    look->next = key->end;
    if (key->end <= look->to)
        return;
    fl__reply_array(reply, 7);
    fl__reply_integer(reply, (int64_t)key->offset);
    fl__admin_reply_hex(reply, key->hash | (uint64_t)key->database << 56);
    fl__reply_bulk(reply, key->key);
    fl__reply_integer(reply, (int64_t)key->revision);
    fl__reply_integer(reply, fl__deadline_is_set(key->deadline) ? (int64_t)key->deadline.time_ms : -1);
    fl__reply_integer(reply, (int64_t)key->value_size);
    fl__admin_reply_hex(reply, key->value_sum);
    look->is_full = ++look->count == ITEMS_MAX || reply->size > ITEMS_SIZE;
}

static bool show_items(void *context, const struct fl_snapshot_view *view)
{
    struct look *look = context;
    if (view->data == NULL)
        return true;
    size_t before = look->from > view->offset ? (size_t)(look->from - view->offset) : 0;
    if (before > view->data_size) {
        look->error = FL_EDAMAGED;
        return false;
    }
    const struct fl__bytes piece = {(const char *)view->data + before, view->data_size - before};
    look->error = fl__snapshot_keys_feed(look->peek, piece, on_key, look);
    look->pieces++;
    if (fl__snapshot_keys_is_at_end(look->peek) && !look->is_full)
        look->next = 0;
    bool is_enough = look->is_full || (look->pieces >= PIECES_MAX && look->next > look->from);
    return look->error == FL_OK && !is_enough && !fl__snapshot_keys_is_at_end(look->peek);
}

static void on_done(void *context, int result)
{
    struct look *look = context;
    struct fl__reply *reply = &look->call->reply, keys = *reply;
    fl__reply_init(reply, keys.protocol, keys.size_max);
    fl__reply_array(reply, 2);
    fl__reply_integer(reply, (int64_t)look->next);
    fl__reply_array(reply, look->count);
    fl__reply_raw(reply, (struct fl__bytes){keys.data, keys.size});
    reply->failed |= keys.failed;
    fl__reply_release(&keys);
    fl__snapshot_keys_destroy(look->peek);
    fl__admin_end_inspection(look->call, result == FL_OK ? look->error : result);
    free(look);
}

void fl__server_items(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl_server *server = call->admin->context;
    uint64_t numbers[3] = {0};
    if (!fl__admin_parse_numbers(args, arg_count, &call->reply, numbers))
        return;
    if (server->task.is_paused) { /* Only a forwarded call comes now. */
        fl__error(&call->reply, FL__CODE_BUSY, "a long command is running; try again later");
        return;
    }
    struct look *look = malloc(sizeof *look);
    struct fl__snapshot_keys *peek =
        look != NULL ? fl__snapshot_keys_create(server->store, numbers[1]) : NULL;
    if (peek == NULL) {
        free(look);
        fl__error(&call->reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
        return;
    }
    *look = (struct look){fl__admin_call_hold(call), peek, .from = numbers[1], .to = numbers[2]};
    call->index = numbers[0];
    const int result = fl_node_inspect(server->node, call->index, look->from / FL_SNAPSHOT_PIECE, UINT64_MAX,
                                       show_items, on_done, look);
    if (result != FL_OK)
        on_done(look, result);
}

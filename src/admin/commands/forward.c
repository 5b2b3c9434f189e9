/* forward.c - FAIRLEAD FORWARD: see forward.h.
 *
 * The request is the byte FL__ADMIN_COMMAND, the version of the Redis protocol for the reply (1 byte), and
 * then each word from the subcommand on: its size (2 bytes) and its bytes. A forwarded command is not
 * forwarded again. */
#include "admin/commands/forward.h"

#include "admin/commands/table.h"
#include "host/members/admin_forward.h"
#include "host/members/admin_requests.h"
#include "host/net/admin_frames.h"

#include <inttypes.h>
#include <string.h>

bool fl__admin_unwrap(const char *word, const struct fl__bytes *args, uint32_t arg_count,
                      struct fl__bytes inner[FL__ADMIN_ARGS_MAX])
{
    if (arg_count < 4 || arg_count - 2 > FL__ADMIN_ARGS_MAX || !fl__bytes_is(args[1], word) ||
        !fl__bytes_is(args[0], "fairlead"))
        return false;
    inner[0] = args[0];
    memcpy(inner + 1, args + 3, (arg_count - 3) * sizeof *args);
    return true;
}

/* ------------------------------------------------------------------------------------------------ sending */

/* Of two members with one name, a connected one is meant. 0: there is no such member. */
static fl_id find_member(const struct fl_node *node, struct fl__bytes text)
{
    struct fl_node_status status;
    fl_id found = 0;
    fl_node_status(node, &status);
    for (const struct fl_node_peer *peer = status.peers; peer < status.peers + status.peer_count; peer++) {
        char id[17];
        snprintf(id, sizeof id, "%016" PRIx64, peer->member.id);
        if (fl__bytes_is(text, id))
            return peer->member.id;
        if (fl__bytes_equal(text, fl__bytes_of(peer->member.name)) && (found == 0 || peer->up))
            found = peer->member.id;
    }
    return found;
}

static void refuse(struct fl__admin_call *call, const char *why)
{
    fl__error(&call->reply, FL__CODE_NOT_FORWARDED, "%s did not forward it: %s; not done", call->admin->name,
              why);
}

static void on_reply(void *context, int result, const void *data, size_t size)
{
    struct fl__admin_call *call = context;
    if (result == FL_OK && size > 0)
        fl__reply_raw(&call->reply, (struct fl__bytes){data, size});
    else if (result == FL_OK || result == FL_EUNKNOWN)
        fl__error(&call->reply, FL__CODE_UNKNOWN, "outcome unknown: %s has forwarded it, and got no reply",
                  call->admin->name);
    else
        refuse(call, result == FL_EUNAVAILABLE ? "that member is not connected"
                     : result == FL_ENOTLEADER ? "that member is in another term"
                     : result == FL_EPERM      ? "it is no current member to that one, or has an older log"
                                               : fl_error_text(result));
    fl__admin_call_release(call);
}

void fl__admin_forward(struct fl__admin_call *call, struct fl__bytes member, fl_index known,
                       const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_node *node = call->admin->node;
    const fl_id to = node ? find_member(node, member) : 0;
    struct fl__buffer data = {0};
    if (to == 0) {
        refuse(call, "it knows no such member");
        return;
    }
    fl__buffer_number(&data, FL__ADMIN_COMMAND, 1);
    fl__buffer_number(&data, call->reply.protocol, 1);
    for (uint32_t k = 1; k < arg_count; k++) { /* A word that is cut here makes the request too large. */
        const size_t size = fl__smaller_size(args[k].size, FL__ADMIN_REQUEST_SIZE_MAX);
        fl__buffer_number(&data, size, 2);
        fl__buffer_put(&data, size > 0 ? args[k].data : "", size);
    }
    const struct fl__admin_request request = {
        .to = to,
        .is_change = fl__admin_is_change(fl__admin_find(call->admin, args[1]), args, arg_count),
        .known = known,
        .data = data.data,
        .size = data.size,
        .done = on_reply,
        .context = fl__admin_call_hold(call)};
    const int result = data.failed ? FL_ENOMEM : fl__admin_forward_send(node, &request);
    if (result != FL_OK)
        on_reply(call, result, NULL, 0);
    fl__buffer_release(&data);
}

/* ---------------------------------------------------------------------------------------------- executing */

static void send_reply(struct fl__admin_call *call)
{
    fl__admin_forward_reply(call->admin->node, &call->from, FL_OK, call->reply.data, call->reply.size);
}

void fl__admin_execute_forwarded(struct fl__observer *observer, const struct fl__return_address *from,
                                 const void *data, size_t size)
{
    struct fl__admin *admin = (struct fl__admin *)observer;
    struct fl__cursor in = fl__cursor_of(data, size);
    struct fl__bytes args[FL__ADMIN_ARGS_MAX] = {fl__bytes_of("FAIRLEAD")};
    const uint8_t protocol = fl__cursor_number(&in, 1) == 3 ? 3 : 2;
    uint32_t arg_count = 1;
    for (; in.left > 0 && !in.failed && arg_count < FL__ADMIN_ARGS_MAX; arg_count++) {
        args[arg_count].size = (size_t)fl__cursor_number(&in, 2);
        args[arg_count].data = (const char *)fl__cursor_bytes(&in, args[arg_count].size);
    }
    const bool is_valid = !in.failed && in.left == 0 && arg_count > 1;
    struct fl__admin_call *call = is_valid ? fl__admin_call_create(admin, protocol, send_reply, NULL) : NULL;
    if (!call) {
        fl__admin_forward_reply(admin->node, from, is_valid ? FL_ENOMEM : FL_EINVAL, NULL, 0);
        return;
    }
    struct fl_node_status status;
    fl_node_status(admin->node, &status);
    for (uint32_t k = 0; k < status.peer_count; k++)
        if (status.peers[k].member.id == from->member)
            fl__admin_audit(admin, status.peers[k].member.name, args, arg_count);
    call->from = *from;
    fl__admin_execute(call, args, arg_count);
    fl__admin_call_release(call);
}

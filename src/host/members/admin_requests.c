/* admin_requests.c - the administrative requests that members forward: see admin_requests.h.
 *
 * A request begins with its kind (1 byte). Numbers and texts are as in frame.c; an absent text is empty.
 *
 *   CHANGE    what 1, flags 1 (1 learner, 2 forced), id 8; the texts name, address and replaces
 *             The reply: why 1, index 8, the six counts of struct fl_change_outcome 1 each, the text member,
 *             and its four counts of witnesses, 1 each
 *   TRANSFER  the text name
 *   UPGRADE   nothing
 *   COMMAND   see src/admin/commands/forward.c */
#include "host/members/admin_requests.h"

#include "host/common/module.h"
#include "host/common/options.h"
#include "host/common/thread_check.h"
#include "host/members/admin_forward.h"
#include "host/members/change_request.h"
#include "host/node/host.h"

#include <stdlib.h>
#include <string.h>

#define IS_LEARNER 1u
#define IS_FORCED 2u

/* ---------------------------------------------------------------------------------------------- executing */

struct remote_change {
    struct fl_node *node;
    struct fl__return_address from;
};

static void reply_to_change(void *context, const struct fl_change_outcome *outcome)
{
    struct remote_change *remote = context;
    const uint32_t counts[] = {outcome->voters_now,  outcome->up_now,  outcome->needed_now,
                               outcome->voters_then, outcome->up_then, outcome->needed_then};
    struct fl__buffer out = {0};
    fl__buffer_number(&out, outcome->why, 1);
    fl__buffer_number(&out, outcome->index, 8);
    for (size_t k = 0; k < sizeof counts / sizeof *counts; k++)
        fl__buffer_number(&out, counts[k], 1);
    fl__buffer_text(&out, outcome->member);
    fl__buffer_number(&out, outcome->witnesses_now, 1);
    fl__buffer_number(&out, outcome->witnesses_up_now, 1);
    fl__buffer_number(&out, outcome->witnesses_then, 1);
    fl__buffer_number(&out, outcome->witnesses_up_then, 1);
    fl__admin_forward_reply(remote->node, &remote->from, outcome->result, out.data,
                            out.failed ? 0 : out.size);
    fl__buffer_release(&out);
    free(remote);
}

/* FL_OK: the reply follows later. */
static int begin_change(struct fl_node *node, const struct fl__return_address *from, struct fl__cursor *in)
{
    char name[FL_NAME_MAX], address[FL_ADDRESS_MAX], replaces[FL_NAME_MAX];
    struct fl_node_change change = {
        .what = (enum fl_change)fl__cursor_number(in, 1), .name = name, .address = address};
    const uint64_t flags = fl__cursor_number(in, 1);
    change.is_learner = flags & IS_LEARNER;
    change.is_forced = flags & IS_FORCED;
    change.id = fl__cursor_number(in, 8);
    fl__cursor_text(in, name, sizeof name);
    fl__cursor_text(in, address, sizeof address);
    fl__cursor_text(in, replaces, sizeof replaces);
    if (in->failed)
        return FL_EINVAL;
    change.replaces = replaces[0] != '\0' ? replaces : NULL;
    struct remote_change *remote = malloc(sizeof *remote);
    if (!remote)
        return FL_ENOMEM;
    *remote = (struct remote_change){node, *from};
    const int result = fl_node_change(node, &change, reply_to_change, remote);
    if (result != FL_OK)
        free(remote);
    return result;
}

static int transfer(struct fl_node *node, struct fl__cursor *in)
{
    char name[FL_NAME_MAX];
    fl__cursor_text(in, name, sizeof name);
    if (in->failed)
        return FL_EINVAL;
    if (node->status.role == FL_LEADER && strcmp(name, node->identity.name) == 0)
        return FL_OK;
    return fl_node_transfer(node, name[0] != '\0' ? name : NULL);
}

static void execute(struct fl_node *node, const struct fl__return_address *from, const void *data,
                    size_t size)
{
    struct fl__cursor in = fl__cursor_of(data, size);
    const uint64_t kind = fl__cursor_number(&in, 1);
    if (kind == FL__ADMIN_COMMAND) {
        node->observer->hooks->on_command(node->observer, from, (const char *)data + 1, size - 1);
        return;
    }
    const int result = kind == FL__ADMIN_CHANGE     ? begin_change(node, from, &in)
                       : kind == FL__ADMIN_TRANSFER ? transfer(node, &in)
                       : kind == FL__ADMIN_UPGRADE  ? fl_node_upgrade(node, true, NULL)
                                                    : FL_EVERSION;
    if (kind != FL__ADMIN_CHANGE || result != FL_OK)
        fl__admin_forward_reply(node, from, result, NULL, 0);
}

/* ------------------------------------------------------------------------------------------------- asking */

/* At most one of the two functions is set. */
struct caller {
    void (*changed)(void *context, const struct fl_change_outcome *outcome);
    void (*done)(void *context, int result);
    void *context;
};

static void read_outcome(const void *data, size_t size, struct fl_change_outcome *out)
{
    struct fl__cursor in = fl__cursor_of(data, size);
    uint32_t *const counts[] = {&out->voters_now,  &out->up_now,  &out->needed_now,
                                &out->voters_then, &out->up_then, &out->needed_then};
    out->why = (enum fl_change_refusal)fl__cursor_number(&in, 1);
    out->index = fl__cursor_number(&in, 8);
    for (size_t k = 0; k < sizeof counts / sizeof *counts; k++)
        *counts[k] = (uint32_t)fl__cursor_number(&in, 1);
    fl__cursor_text(&in, out->member, sizeof out->member);
    out->witnesses_now = (uint32_t)fl__cursor_number(&in, 1);
    out->witnesses_up_now = (uint32_t)fl__cursor_number(&in, 1);
    out->witnesses_then = (uint32_t)fl__cursor_number(&in, 1);
    out->witnesses_up_then = (uint32_t)fl__cursor_number(&in, 1);
}

static void on_reply(void *context, int result, const void *data, size_t size)
{
    const struct caller caller = *(struct caller *)context;
    struct fl_change_outcome outcome = {.result = result};
    free(context);
    if (size > 0)
        read_outcome(data, size, &outcome);
    if (caller.changed)
        caller.changed(caller.context, &outcome);
    if (caller.done)
        caller.done(caller.context, result);
}

/* Releases the data. */
static int ask_leader(struct fl_node *node, struct fl__buffer *data, struct caller caller)
{
    struct caller *copy = data->failed ? NULL : malloc(sizeof *copy);
    const struct fl__admin_request request = {.is_change = true,
                                              .known = UINT64_MAX,
                                              .data = data->data,
                                              .size = data->size,
                                              .done = on_reply,
                                              .context = copy};
    if (copy)
        *copy = caller;
    const int result = copy ? fl__admin_forward_send(node, &request) : FL_ENOMEM;
    if (result != FL_OK)
        free(copy);
    fl__buffer_release(data);
    return result;
}

int fl_node_ask_change(struct fl_node *node, const struct fl_node_change *change,
                       void (*done)(void *context, const struct fl_change_outcome *outcome), void *context)
{
    fl_require_arguments(node, change);
    fl__thread_check(node->io, __func__);
    if (!fl__change_request_is_valid(change))
        return FL_EINVAL;
    struct fl__buffer data = {0};
    fl__buffer_number(&data, FL__ADMIN_CHANGE, 1);
    fl__buffer_number(&data, change->what, 1);
    fl__buffer_number(&data, (change->is_learner ? IS_LEARNER : 0) | (change->is_forced ? IS_FORCED : 0), 1);
    fl__buffer_number(&data, change->id, 8);
    fl__buffer_text(&data, change->name);
    fl__buffer_text(&data, change->what != FL_CHANGE_REMOVE ? change->address : "");
    fl__buffer_text(&data, change->replaces ? change->replaces : "");
    return ask_leader(node, &data, (struct caller){.changed = done, .context = context});
}

int fl_node_ask_transfer(struct fl_node *node, const char *name, void (*done)(void *context, int result),
                         void *context)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (name && !fl__options_is_name(name))
        return FL_EINVAL;
    struct fl__buffer data = {0};
    fl__buffer_number(&data, FL__ADMIN_TRANSFER, 1);
    fl__buffer_text(&data, name ? name : "");
    return ask_leader(node, &data, (struct caller){.done = done, .context = context});
}

int fl_node_ask_upgrade(struct fl_node *node, void (*done)(void *context, int result), void *context)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    struct fl__buffer data = {0};
    fl__buffer_number(&data, FL__ADMIN_UPGRADE, 1);
    return ask_leader(node, &data, (struct caller){.done = done, .context = context});
}

static int init(struct fl_node *node)
{
    fl__admin_forward_set_executor(node, execute);
    return FL_OK;
}

const struct fl__module fl__admin_requests_module = {
    .init = init,
};

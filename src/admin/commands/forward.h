/* forward.h - FAIRLEAD FORWARD member subcommand [argument ...]: another member executes the subcommand, and
 * its reply comes back unchanged. The member is given by its name, or by its id in 16 hexadecimal digits. */
#ifndef FL_ADMIN_COMMANDS_FORWARD_H
#define FL_ADMIN_COMMANDS_FORWARD_H

#include "admin/commands/call.h"

/* Whether a command begins with FAIRLEAD, this word and one argument, and a subcommand follows. If so,
 * `inner` is that command without the two, and has arg_count - 2 words. */
bool fl__admin_unwrap(const char *word, const struct fl__bytes *args, uint32_t arg_count,
                      struct fl__bytes inner[FL__ADMIN_ARGS_MAX]);

/* Sends the inner command to the member. The sender's rights were checked against this node's log up to
 * `known`, so a member that has committed more refuses it. UINT64_MAX: the check needs no more entries. */
void fl__admin_forward(struct fl__admin_call *call, struct fl__bytes member, fl_index known,
                       const struct fl__bytes *args, uint32_t arg_count);

/* Executes a command that a member has forwarded: on_command() of struct fl__observer_hooks. */
void fl__admin_execute_forwarded(struct fl__observer *observer, const struct fl__return_address *from,
                                 const void *data, size_t size);

#endif

/* table.h - finds and runs a subcommand of FAIRLEAD, on this node or on another member. */
#ifndef FL_ADMIN_COMMANDS_TABLE_H
#define FL_ADMIN_COMMANDS_TABLE_H

#include "admin/commands/call.h"

/* NULL: the node has no such subcommand. */
const struct fl__admin_command *fl__admin_find(const struct fl__admin *admin, struct fl__bytes name);
bool fl__admin_is_change(const struct fl__admin_command *command, const struct fl__bytes *args,
                         uint32_t arg_count);
/* Runs args[1], or replies why not. The caller still holds the call afterwards. */
void fl__admin_execute(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count);
/* Writes a line to the node's log if the command is a change. `who` has asked for it. */
void fl__admin_audit(const struct fl__admin *admin, const char *who, const struct fl__bytes *args,
                     uint32_t arg_count);

#endif

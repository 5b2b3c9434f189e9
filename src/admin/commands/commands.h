/* commands.h - the subcommands of FAIRLEAD that concern only a node. table.c has their rows. */
#ifndef FL_ADMIN_COMMANDS_COMMANDS_H
#define FL_ADMIN_COMMANDS_COMMANDS_H

#include "admin/commands/call.h"

fl__admin_run fl__admin_status, fl__admin_events, fl__admin_log;         /* inspect.c */
fl__admin_run fl__admin_member;                                          /* member.c */
fl__admin_run fl__admin_campaign, fl__admin_transfer, fl__admin_drain;   /* leadership.c */
fl__admin_run fl__admin_prefer;                                          /* prefer.c */
fl__admin_run fl__admin_upgrade, fl__admin_skip;                         /* maintenance.c */
fl__admin_run fl__admin_snapshot, fl__admin_backup, fl__admin_checksums; /* snapshots.c */

/* Hands the leadership over, and tells the members that this node takes no clients. False: an error was
 * replied, and nothing has changed. */
FL_MUST_USE bool fl__admin_begin_drain(struct fl__admin_call *call);
/* Asks for a snapshot, whose last entry will be above *behind. False: an error was replied. */
FL_MUST_USE bool fl__admin_ask_snapshot(const struct fl__error_source *source, struct fl__reply *reply,
                                        fl_index *behind);

/* For a command that reads a snapshot with fl_node_inspect(). The first reads args[2] and on; false: an error
 * was replied. The second ends the reading of call->index, and releases the call. */
FL_MUST_USE bool fl__admin_parse_numbers(const struct fl__bytes *args, uint32_t arg_count,
                                         struct fl__reply *reply, uint64_t *out);
void fl__admin_end_inspection(void *call, int result);
void fl__admin_reply_hex(struct fl__reply *reply, uint64_t value);
/* The word with which FAIRLEAD MEMBER names a refusal, such as "is-up". */
const char *fl__admin_refusal_word(enum fl_change_refusal why);

#endif

/* command_level.h - the command table as an entry of an older level sees it.
 *
 * ONCE and scripts can store an error in the state. So an entry must get the error that the versions of its
 * level gave, byte for byte. A row says in three ways what is new:
 *
 *   - A new command, container or subcommand has a `level`; a LOCAL one has a `script_level`. Below that
 *     level it is unknown. Its body needs no check.
 *   - A higher number of arguments: `.extension = {LEVEL, 4, NULL}`. Below that level, a call with 4
 *   arguments or
 *     more is an arity error. The body needs no check.
 *   - A new option: `.extension = {LEVEL, 5, has_option}`. Only the body knows which of a call's errors came
 *     first, so the body treats the option as any unknown word unless fl__call_knows() the level.
 *
 * While the cluster is below the level, the server refuses all three before they get into an entry. */
#ifndef FL_KEYSPACE_ENTRY_COMMAND_LEVEL_H
#define FL_KEYSPACE_ENTRY_COMMAND_LEVEL_H

#include "keyspace/entry/command.h"

/* The first level at which every version has the command. */
uint32_t fl__command_level(const struct fl__command *command);
/* Whether the command is unknown at this level, and came with FL__HIDDEN_COMMANDS_LEVEL or later. Entries and
 * scripts have their own rules for earlier commands. */
bool fl__command_is_hidden(const struct fl__command *command, uint32_t level);
/* As fl__command_takes() and fl__command_find(), in an entry of this level. */
bool fl__command_takes_at(const struct fl__command *command, uint32_t level, uint32_t arg_count);
const struct fl__command *fl__command_find_at(const struct fl__command_table *table, uint32_t level,
                                              const struct fl__bytes *args, uint32_t arg_count,
                                              struct fl__reply *error);

/* Whether a call uses the extension of its command. */
static inline bool fl__command_is_extended(const struct fl__command *command, const struct fl__bytes *args,
                                           uint32_t arg_count)
{
    const struct fl__extension *extension = &command->extension;
    return arg_count >= extension->from && extension->level != 0 &&
           (extension->has_option == NULL || extension->has_option(args, arg_count));
}

#endif

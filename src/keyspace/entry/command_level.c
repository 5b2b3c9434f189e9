/* command_level.c - the command table as an entry of an older level sees it: see command_level.h. */
#include "keyspace/entry/command_level.h"

#include "keyspace/entry/levels.h"

uint32_t fl__command_level(const struct fl__command *command)
{
    return command->script_level != 0 ? command->script_level : command->level;
}

bool fl__command_is_hidden(const struct fl__command *command, uint32_t level)
{
    const uint32_t since = fl__command_level(command);
    return since > level && since >= FL__HIDDEN_COMMANDS_LEVEL;
}

bool fl__command_takes_at(const struct fl__command *command, uint32_t level, uint32_t arg_count)
{
    const struct fl__extension *extension = &command->extension;
    if (extension->level > level && extension->has_option == NULL && arg_count >= extension->from)
        return false;
    return fl__command_takes(command, arg_count);
}

const struct fl__command *fl__command_find_at(const struct fl__command_table *table, uint32_t level,
                                              const struct fl__bytes *args, uint32_t arg_count,
                                              struct fl__reply *error)
{
    const struct fl__command *top = fl__command_look_up(table, args, 1);
    const struct fl__command *command = fl__command_look_up(table, args, arg_count);
    if (top != NULL && fl__command_is_hidden(top, level))
        fl__command_complain_unknown(args, arg_count, error);
    else if (command != NULL && fl__command_is_hidden(command, level))
        fl__command_complain_unknown_sub(top, args[1], error);
    else if (command != NULL && !fl__command_takes_at(command, level, arg_count))
        fl__command_complain_arity(command, error);
    else
        return fl__command_find(table, args, arg_count, error);
    return NULL;
}

/* read_form.h - calls of a WRITE command that only read: SORT and GEORADIUS without STORE.
 *
 * The server answers such a call as it answers reads, without a log entry. Its rights and its statistics stay
 * those of the WRITE command. In a transaction or a script, and with ONCE, it remains a write. */
#ifndef FL_KEYSPACE_ENTRY_READ_FORM_H
#define FL_KEYSPACE_ENTRY_READ_FORM_H

#include "keyspace/entry/command.h"
#include "keyspace/entry/key_options.h"

static inline bool fl__command_only_reads(const struct fl__command *command, const struct fl__bytes *args,
                                          uint32_t arg_count)
{
    return command->read_form != NULL && fl__command_option_keys(command, args, arg_count).first == 0;
}

#endif

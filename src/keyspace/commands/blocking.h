/* blocking.h - what a blocking command such as BLPOP waits for.
 *
 * A client blocks on its own node (src/server/blocking), and not in the log. The body of the command never
 * blocks: it takes an element, or replies that there is none. The functions here tell the server which keys a
 * blocked client waits for, and whether it can be served now. */
#ifndef FL_KEYSPACE_COMMANDS_BLOCKING_H
#define FL_KEYSPACE_COMMANDS_BLOCKING_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/blocking/aim.h"
#include "keyspace/entry/command.h"
#include "keyspace/store/type.h"

/* Whether a command is a blocking command: some of its calls may wait. */
static inline bool fl__command_waits(const struct fl__command *command)
{
    return (command->flags & FL__BLOCKING) != 0;
}

/* Whether this call of a blocking command may wait. Only XREAD and XREADGROUP have calls that may not. */
bool fl__call_waits(const struct fl__command *command, const struct fl__bytes *args, uint32_t arg_count);

/* Reads the arguments of a call that may wait. It needs no store. False: the call got an error reply. */
FL_MUST_USE bool fl__aim_read(const struct fl__call *call, struct fl__aim *out);

/* What a blocking pop would find now, at the first of its keys that exists. */
enum fl__prospect {
    FL__PROSPECT_NONE,
    FL__PROSPECT_ELEMENT,
    FL__PROSPECT_ERROR, /* Before any element stands a key of another type. */
};
enum fl__prospect fl__aim_look(struct fl__store *store, uint32_t database, const struct fl__aim *aim,
                               const struct fl__bytes *args);
/* How many elements a list or sorted set has; 0: it has another type, or there is none. */
uint64_t fl__store_count_elements(struct fl__store *store, uint32_t database, struct fl__bytes key,
                                  enum fl__type type);
/* About how many elements a WRITE command brings to each of its keys, at most; 0: it brings none. */
uint32_t fl__command_brings(const struct fl__command *command, uint32_t arg_count);

#endif

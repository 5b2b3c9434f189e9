/* call.h - one use of a command about keys, as its body sees it.
 *
 * The call has passed fl__command_find(), so its arity is right. A body checks its arguments before it
 * changes anything, and writes one reply. */
#ifndef FL_KEYSPACE_STORE_CALL_H
#define FL_KEYSPACE_STORE_CALL_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/store/type.h"
#include "resp/limits.h"
#include "resp/reply.h"

#include <stdint.h>

struct fl__command;

/* What command bodies see of the store. A key past its deadline by the log's clock does not exist for
 * them. */
struct fl__call {
    struct fl__store *store;
    const struct fl__command *command;
    const struct fl__bytes *args;
    uint32_t arg_count;
    struct fl__reply *reply; /* NULL: nobody asked here. */
    uint64_t seed;           /* The entry's, or the reader's; another one for each call of a transaction. */
};

/* The error replies that several commands share. */
#define FL__ERROR_SYNTAX "ERR syntax error"
#define FL__ERROR_INTEGER "ERR value is not an integer or out of range"
#define FL__ERROR_TOO_LONG "ERR string exceeds maximum allowed size (proto-max-bulk-len)" FL__TOO_BIG
#define FL__ERROR_TYPE "WRONGTYPE Operation against a key holding the wrong kind of value"

/* Reads args[k] as an integer. False: the call got an error reply. */
static inline bool fl__call_integer(const struct fl__call *call, uint32_t k, int64_t *out)
{
    if (fl__number_parse(call->args[k], out))
        return true;
    fl__reply_error(call->reply, FL__ERROR_INTEGER);
    return false;
}

/* Read args[k] as a number of elements: of any sign, or not below 0. False: the call got an error reply. */
FL_MUST_USE bool fl__call_count(const struct fl__call *call, uint32_t k, int64_t *out);
FL_MUST_USE bool fl__call_positive(const struct fl__call *call, uint32_t k, int64_t *out);

/* Finds the key args[k]; *item is NULL if there is no such key. False: the key has another type, and the call
 * got an error reply. The lookup of a READ command counts as a hit or a miss, and listeners hear of a
 * miss. */
FL_MUST_USE bool fl__call_find(const struct fl__call *call, uint32_t k, enum fl__type type,
                               const struct fl__item **item);

/* The level whose commands and options exist: the running entry's, or the highest outside an entry. */
uint32_t fl__store_command_level(const struct fl__store *store);

/* Whether the options and formats of this level exist for the call: see entry/command_level.h. */
static inline bool fl__call_knows(const struct fl__call *call, uint32_t level)
{
    return fl__store_command_level(call->store) >= level;
}

/* Memory ran out in the middle of a call. A read gets an error reply; a write breaks the store. */
void fl__call_fail(struct fl__call *call);
/* Answers a call for which `text` is no decimal number. Redis takes hexadecimal numbers too. */
void fl__call_reject_float(const struct fl__call *call, struct fl__bytes text, const char *error);

#endif

/* acl_check.h - whether an ACL user may make a call.
 *
 * One of its selectors must allow the command, all keys and all channels. Matching patterns has a limit of
 * steps, so the result depends on the user and the call alone, and never on time. */
#ifndef FL_KEYSPACE_ACL_ACL_CHECK_H
#define FL_KEYSPACE_ACL_ACL_CHECK_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/entry/key_specs.h"
#include "resp/limits.h"

struct fl__command;
struct fl__command_table;
struct fl__reply;
struct fl__step_counter;
struct fl__user;

/* FL__DENIED_LIMIT: the check itself would take too long. */
enum fl__denied { FL__ALLOWED, FL__DENIED_COMMAND, FL__DENIED_KEY, FL__DENIED_CHANNEL, FL__DENIED_LIMIT };
#define FL__ERROR_RIGHTS_LIMIT                                                                               \
    "ERR checking the user's rights for this command exceeds the limit of 67 million steps; use fewer or "   \
    "shorter keys, or give the user fewer or simpler patterns" FL__TOO_BIG

/* The steps of matching that a check may still take. */
struct fl__acl_steps {
    uint64_t left;
    bool is_legacy; /* Entries below level 8 have FL__GLOB_STEPS_MAX for each selector and each channel. */
    const struct fl__step_counter *counter; /* Counts them as work; may be NULL. */
};

/* Whether a user may make a call, which may have a wrong number of arguments. If not, *arg is the argument
 * that is why. */
enum fl__denied fl__user_check(const struct fl__user *user, const struct fl__command_table *table,
                               const struct fl__command *command, const struct fl__bytes *args,
                               uint32_t arg_count, uint32_t *arg);
/* As fl__user_check(), with steps that the caller provides. */
enum fl__denied fl__user_check_within(struct fl__acl_steps *steps, const struct fl__user *user,
                                      const struct fl__command_table *table,
                                      const struct fl__command *command, const struct fl__bytes *args,
                                      uint32_t arg_count, uint32_t *arg);

/* Goes through the keys of a call as struct fl__keys does, and says which rights the call needs for each.
 * Channels, which some rows list like keys, are left out. */
struct fl__uses {
    uint8_t needs; /* FL__MAY_READ, FL__MAY_WRITE: for the key that was found last. */
    struct fl__keys keys;
    const char *flags; /* Of the next one, */
    uint8_t next;      /* and its needs. */
};

struct fl__uses fl__command_uses(const struct fl__command *command, const struct fl__bytes *args,
                                 uint32_t arg_count);
bool fl__uses_next(struct fl__uses *uses, uint32_t *k);

/* Whether a user's key patterns let it read a key: FL__ALLOWED, FL__DENIED_KEY or FL__DENIED_LIMIT. */
enum fl__denied fl__user_check_read(const struct fl__user *user, struct fl__bytes key);
/* Whether a user may listen to a channel, or to a pattern of some. */
bool fl__user_may_hear(const struct fl__user *user, struct fl__bytes channel, bool is_pattern);
/* The error reply; in a transaction, it had been allowed when it was queued. */
void fl__denied_reply(enum fl__denied denied, const struct fl__command *command, bool is_queued,
                      struct fl__reply *reply);

#endif

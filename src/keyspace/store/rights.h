/* rights.h - the ACL users of a store, and the rights of an entry's sender.
 *
 * A write is checked where its entry stands in the log, by the rights that its user has there. So each node
 * comes to the same result, however a change of rights and the write have met. */
#ifndef FL_KEYSPACE_STORE_RIGHTS_H
#define FL_KEYSPACE_STORE_RIGHTS_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/acl/acl_file.h"

struct fl__call;
struct fl__store;
struct fl__users;

/* As far as the store has applied the log. Valid until their `changes` rises, and only for this thread. */
const struct fl__users *fl__store_users(const struct fl__store *store);
/* Replaces the store's users by a copy of these. False: no memory; nothing changed. */
FL_MUST_USE bool fl__store_copy_users(struct fl__store *store, const struct fl__users *from);
/* Says how to find this node's password file, so that ACL LIST shows the passwords that the node accepts. */
void fl__store_set_own_file(struct fl__store *store, struct fl__own_file (*find)(const void *node),
                            const void *node);
struct fl__own_file fl__store_own_file(const struct fl__store *store); /* Zeroed if the store was not told. */
/* Before an entry from FL__AGREEMENT_LEVEL on: converts the default user's passwords if they need that. In
 * the first entry after a restore or a recovery, ends those of the files. See acl/file_passwords.h. */
void fl__store_begin_passwords(struct fl__store *store, bool is_restored);

/* Whether the sender of the open entry may make a call. False: `reply` has the error. */
FL_MUST_USE bool fl__acl_allows(struct fl__store *store, const struct fl__command *command,
                                const struct fl__bytes *args, uint32_t arg_count, struct fl__reply *reply);
/* Whether that sender may make all calls of the entry. The store's reader is at their end afterwards. */
FL_MUST_USE bool fl__acl_allows_all(struct fl__store *store, struct fl__reply *reply);
/* As fl__user_check(), while an entry or a read runs: the steps count as work of `payer`. FL__DENIED_LIMIT:
 * `payer` was refused, and has its error reply. */
enum fl__denied fl__user_check_counted(const struct fl__call *payer, const struct fl__user *user,
                                       const struct fl__call *checked, uint32_t *arg);

#endif

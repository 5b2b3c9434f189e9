/* acl_rule.h - applies the rules of ACL SETUSER to a user.
 *
 * The rules that a user keeps do not depend on the command table, so all versions keep the same ones. */
#ifndef FL_KEYSPACE_ACL_ACL_RULE_H
#define FL_KEYSPACE_ACL_ACL_RULE_H

#include "base/number.h"

struct fl__command_table;
struct fl__user;

/* One rule of ACL SETUSER, whose commands and categories have their names in lower case. Whether there are
 * such is not looked at: versions differ in that. NULL, or what is wrong; nothing changed then, unless it is
 * FL__ACL_NO_MEMORY. */
const char *fl__user_set(struct fl__user *user, struct fl__bytes rule);
#define FL__ACL_NO_MEMORY "memory could not be allocated"
#define FL__ACL_TOO_MANY_RULES "A user, or a selector, may have 256 rules about commands"
#define FL__ACL_NO_HASH                                                                                      \
    "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"
#define FL__ACL_NO_PASSWORD "The password you are trying to remove from the user does not exist"
#define FL__ACL_COMMAND_RULES_MAX 256 /* Of one selector: each is compared with the others. */
/* Takes the next word from a rule: the rule itself, or each one within a selector. False: none is left. */
bool fl__acl_next_word(struct fl__bytes *rule, struct fl__bytes *word);
/* How much a list of rules is; the time that setting them takes depends on this. Zeroed: no rules. */
struct fl__acl_extent {
    uint64_t size, word_count;
    uint64_t pair_count; /* At most so many pairs of rules about commands are compared. */
};
void fl__acl_measure(struct fl__acl_extent *extent, struct fl__bytes rule); /* Adds a rule. */
/* After the last rule: computes the allowed commands, for fl__user_check(). */
void fl__user_finish(struct fl__user *user, const struct fl__command_table *table);

#endif

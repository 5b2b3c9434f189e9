/* file_passwords.h - how the passwords of the nodes' files enter and leave the default user's list.
 *
 * From FL__AGREEMENT_LEVEL on, the user's list of passwords alone decides who logs in. The password that a
 * majority of the voters has in its files is *agreed*. When another one is agreed, the former one is
 * *leaving*: it stays in the list until a node finds that its overlap is over. Nodes write two rules for
 * this, each as the only rule of an ACL SETUSER default:
 *
 *   #HASH:agreed:NUMBER    agrees on a password
 *   !HASH:leaving:NUMBER   ends a leaving password
 *
 * NUMBER is the user's `password_changes` as the node saw it. After any other change of the passwords the
 * rule is void, so a rule that arrives late undoes nothing. See docs/design/server.md#password-files. */
#ifndef FL_KEYSPACE_ACL_FILE_PASSWORDS_H
#define FL_KEYSPACE_ACL_FILE_PASSWORDS_H

#include "keyspace/acl/file_record.h"

struct fl__user;

/* What the log says about a password. The first three are the marks in the user's list of passwords. */
enum fl__password_standing {
    FL__PASSWORD_IS_ADDED, /* By ACL SETUSER. */
    FL__PASSWORD_IS_AGREED,
    FL__PASSWORD_IS_LEAVING,
    FL__PASSWORD_IS_ENDED, /* Not valid, but a majority of the files can bring it back. */
    FL__PASSWORD_IS_REVOKED,
    FL__PASSWORD_IS_UNKNOWN,
};

struct fl__file_rule {
    enum fl__password_standing standing; /* Agreed, or leaving. */
    char hash[FL__SHA256_TEXT_SIZE];
    int64_t number;
};

#define FL__FILE_RULE_SIZE (1 + FL__SHA256_TEXT_SIZE + sizeof ":leaving:" + FL__NUMBER_SIZE)

bool fl__file_rule_parse(struct fl__bytes text, struct fl__file_rule *out); /* False: it is none. */
struct fl__bytes fl__file_rule_print(const struct fl__file_rule *rule, char out[FL__FILE_RULE_SIZE]);

enum fl__password_standing fl__user_standing(const struct fl__user *user, const char *hash);
const char *fl__user_agreed(const struct fl__user *user); /* The hash of the agreed password; NULL: none. */
/* Whether the rule would change the passwords now. */
bool fl__user_takes_file_rule(const struct fl__user *user, const struct fl__file_rule *rule);
/* Whether the first entry of FL__AGREEMENT_LEVEL has something to convert. */
bool fl__user_needs_conversion(const struct fl__user *user);

/* The following functions change a copy of the default user. False: no memory. */

/* Applies a rule that the user takes. The caller counts the change. */
FL_MUST_USE bool fl__user_apply_file_rule(struct fl__user *user, const struct fl__file_rule *rule);
/* Lists as leaving the passwords that the records of the lower levels (acl_file.h) make valid at that date.
 * Does nothing to a user that was converted before. */
FL_MUST_USE bool fl__user_convert(struct fl__user *user, int64_t date_s);
/* After a restore or a recovery: ends the agreed and the leaving passwords, so that the present files count.
 * The user stays closed. */
FL_MUST_USE bool fl__user_end_file_passwords(struct fl__user *user);
/* Raises `password_changes` if the passwords differ from those of `before`. */
void fl__user_count_change(struct fl__user *user, const struct fl__user *before);

#endif

/* acl_text.h - ACL users as text, for ACL LIST, ACL GETUSER and snapshots.
 *
 * The text consists of the rules of ACL SETUSER, so reading it back gives an equal user. */
#ifndef FL_KEYSPACE_ACL_ACL_TEXT_H
#define FL_KEYSPACE_ACL_ACL_TEXT_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__reply;
struct fl__selector;
struct fl__user;
struct fl__users;

/* The rules of a user. With admits_unknown, they include some that only snapshots have. */
void fl__user_print(const struct fl__user *user, struct fl__reply *out);
void fl__selector_print_keys(const struct fl__selector *selector, struct fl__reply *out);
void fl__selector_print_channels(const struct fl__selector *selector, struct fl__reply *out);
void fl__selector_print_commands(const struct fl__selector *selector, struct fl__reply *out);
/* A user as a line of text: when it was born, its name and its rules. */
void fl__user_print_line(const struct fl__user *user, struct fl__reply *out);

/* Adds a user from such a line; they come in the order of their names. FL_EDAMAGED; FL_EVERSION: a rule is
 * unknown; FL_ENOMEM. */
FL_MUST_USE int fl__users_parse(struct fl__users *users, struct fl__bytes whole);

/* A hash of all these lines. 0: no memory. */
uint64_t fl__users_hash(const struct fl__users *users, uint64_t seed);

#endif

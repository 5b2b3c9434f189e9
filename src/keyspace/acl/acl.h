/* acl.h - ACL users, and the table that holds them by name.
 *
 * Users are a part of the replicated state. A user in the table never changes: a changed copy replaces it.
 * The default user always exists. acl_rule.h changes users, and acl_check.h checks calls against them. */
#ifndef FL_KEYSPACE_ACL_ACL_H
#define FL_KEYSPACE_ACL_ACL_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "base/text_list.h"

struct fl__command_table;
struct fl__sender;

#define FL__ACL_SIZE_MAX (1u << 20) /* All users with their rules, in bytes. */
#define FL__ACL_DEFAULT "default"
#define FL__ERROR_USER_DELETED "NOPERM this user was deleted"
#define FL__ACL_NAME_SIZE_MAX 1024u
#define FL__ACL_USER_SIZE_MAX (64u << 10) /* One user. */

enum { FL__MAY_READ = 1, FL__MAY_WRITE = 2 }; /* Marks of patterns for keys. */
#define FL__ACL_ROWS_MAX 1024                 /* Of the command table. */

/* What is allowed together. `rules` are what the bits of `allowed` are made of, behind all or none: marked
 * '+' or '-', "@category", "command", "container|subcommand", or "command|first argument". */
struct fl__selector {
    bool has_all_keys, has_all_channels, has_all_commands; /* The last: `rules` begin with all. */
    bool has_first_args; /* A command is allowed with some first arguments only. */
    struct fl__text_list keys, channels, rules;
    uint64_t allowed[FL__ACL_ROWS_MAX / 64]; /* By row of the table. */
};

/* Redis' flag for sanitizing payloads. It is kept and shown, but has no effect. */
enum fl__sanitizes { FL__SANITIZE_UNSAID, FL__SANITIZE_YES, FL__SANITIZE_NO };

struct fl__user {
    struct fl__bytes name;
    /* The entry that created it. A later user of that name is another user. 0: the default user. */
    fl_index born;
    bool is_on, needs_no_password;
    bool admits_unknown; /* The default user: a password file can bring in a password that is not known. */
    bool tracks_files;   /* The rule of acl_file.h applies, and not that of the levels below 15. */
    bool is_closed;      /* With tracks_files: a password was removed, so having none opens no node. */
    bool is_free;        /* Everything is allowed. */
    enum fl__sanitizes sanitizes;
    /* The default user: counts the changes of its passwords from FL__AGREEMENT_LEVEL on. 0: none yet. */
    int64_t password_changes;
    struct fl__text_list passwords;    /* fl__sha256_text() of each; file_passwords.h has the marks. */
    struct fl__text_list file_records; /* acl_file.h: replaced and revoked passwords. */
    struct fl__text_list file_holders; /* acl_file.h: levels 15 to 18 only. */
    struct fl__selector *selectors;
    uint32_t selector_count; /* At least one, the user's own. */
};

/* All users, by name. */
struct fl__users {
    const struct fl__command_table *table;
    struct fl__user **list;
    uint32_t count, capacity;
    const struct fl__user *plain; /* The default user. */
    uint64_t changes;             /* Rises whenever a pointer to a user may have become invalid. */
};

/* A new one may do nothing, the default user everything. NULL: no memory. */
struct fl__user *fl__user_create(struct fl__bytes name, fl_index born);
struct fl__user *fl__user_copy(const struct fl__user *user); /* NULL: no memory. */
void fl__user_destroy(struct fl__user *user);                /* NULL is allowed. */
size_t fl__user_size(const struct fl__user *user);           /* What counts for FL__ACL_SIZE_MAX. */

/* The default user alone. False: no memory. */
FL_MUST_USE bool fl__users_init(struct fl__users *users, const struct fl__command_table *table);
void fl__users_release(struct fl__users *users);
/* Makes `out` a table of its own with the same users. False: no memory, and nothing is to be released. */
FL_MUST_USE bool fl__users_copy(struct fl__users *out, const struct fl__users *from);
/* NULL: there is none of that name. */
const struct fl__user *fl__users_find(const struct fl__users *users, struct fl__bytes name);
/* Takes the user over, in the place of one of the same name. False: no memory; it is still the caller's. */
FL_MUST_USE bool fl__users_put(struct fl__users *users, struct fl__user *user);
/* The place in `list` of the user with that name, or where it would be. */
uint32_t fl__users_place(const struct fl__users *users, struct fl__bytes name, bool *found);
bool fl__users_remove(struct fl__users *users, struct fl__bytes name); /* False: there was none. */
size_t fl__users_size(const struct fl__users *users);
/* Whether there is only the default user, with its initial rules. */
bool fl__users_are_untouched(const struct fl__users *users);

/* The user who sent an entry or a read. NULL: it was deleted, or FL__SENDER_WHILE_ON denies it. */
const struct fl__user *fl__users_of(const struct fl__users *users, const struct fl__sender *sender);

#endif

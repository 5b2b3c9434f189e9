/* acl_file.h - which passwords log in as a user, and the default user's records about password files.
 *
 * From FL__AGREEMENT_LEVEL on, the user's list of passwords is the only judge (file_passwords.h). The records
 * (file_record.h) then only remember passwords that have ended or were revoked. Below that level, they also
 * make passwords valid:
 *
 *   file_holders   One record of the kind "held" for each member's file.
 *   file_records   The end of the overlap for each replaced password, and the revocations.
 *
 * Levels 13 and 14 had no holders, and their entries keep their meaning. So a user follows their rules until
 * its first record of the kind "held", or its conversion, sets `tracks_files`. */
#ifndef FL_KEYSPACE_ACL_ACL_FILE_H
#define FL_KEYSPACE_ACL_ACL_FILE_H

#include "keyspace/acl/file_record.h"

struct fl__user;

#define FL__FILE_RECORDS_MAX 16 /* Without tracks_files: of all kinds together. */
#define FL__FILE_KIND_MAX 128   /* With tracks_files: of revocations, and of dates. */

/* At levels 13 and 14, a node with a password file appends these to the hashes of ACL SETUSER. */
#define FL__RULE_KEEPS_FILE ":keep" /* After #HASH: the passwords of the files stay valid. */
#define FL__RULE_OF_FILE ":file"    /* After !HASH: this is the password of that node's file. */

/* What one node knows beside the log. It is no part of the replicated state. */
struct fl__own_file {
    const char *hash; /* Of the password in the node's file; NULL: it has none. */
    int64_t now_s;
};

/* Stores a date or a revocation. The later of two dates counts, and a revocation stays. False: no memory. */
FL_MUST_USE bool fl__user_put_record(struct fl__user *user, struct fl__file_record record);

/* Whether files can make this password valid. */
bool fl__user_admits(const struct fl__user *user, const char *hash);
/* Whether the list has never had a password. Holders do not count here. */
bool fl__user_is_open(const struct fl__user *user);
/* Whether a client of the node of `own` needs a password to log in as this user. */
bool fl__user_asks_for_password(const struct fl__user *user, const struct fl__own_file *own);
/* Whether this is one of the user's passwords on that node. The time does not depend on the hash. */
bool fl__user_accepts(const struct fl__user *user, const struct fl__own_file *own, const char *hash);
/* Lists the hashes of all passwords that this node accepts. The caller releases *out. False: no memory. */
FL_MUST_USE bool fl__user_list_passwords(const struct fl__user *user, const struct fl__own_file *own,
                                         struct fl__text_list *out);

#endif

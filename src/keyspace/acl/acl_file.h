/* acl_file.h - the passwords of the nodes' password files, as far as the replicated state knows them.
 *
 * Each node accepts the password of its own file for the default user. When its file changes, it records the
 * old and the new password in that user, and all nodes accept both until a date. See decision 093.
 *
 * A record is the text HASH:KIND:UNTIL, where KIND is "new", "old" or "revoked", and UNTIL is in seconds
 * since 1970. After a '#', it is a rule of ACL SETUSER. Only nodes write such rules. */
#ifndef FL_KEYSPACE_ACL_ACL_FILE_H
#define FL_KEYSPACE_ACL_ACL_FILE_H

#include "base/number.h"
#include "base/sha256.h"
#include "base/text_list.h"

struct fl__user;

#define FL__FILE_RECORDS_MAX 16 /* A further record displaces an old one, if possible no revocation. */
#define FL__FILE_RECORD_SIZE (FL__SHA256_TEXT_SIZE + sizeof ":revoked:" + FL__NUMBER_SIZE)

/* The node that receives ACL SETUSER appends these to the hash of a rule, if it has a password file. */
#define FL__RULE_KEEPS_FILE ":keep" /* After #HASH: the passwords of the files stay valid. */
#define FL__RULE_OF_FILE ":file"    /* After !HASH: this is the password of that node's file. */

enum fl__file_kind {
    FL__FILE_NEW,     /* A file has got this password. */
    FL__FILE_OLD,     /* It was replaced in a file. */
    FL__FILE_REVOKED, /* No node accepts it, even from its own file, until ACL SETUSER adds it again. */
};

struct fl__file_record {
    char hash[FL__SHA256_TEXT_SIZE];
    enum fl__file_kind kind;
    int64_t until_s;
};

bool fl__file_record_parse(struct fl__bytes text, struct fl__file_record *out); /* False: it is none. */
/* The record of a hash. False: there is none. The time does not depend on the hash. */
bool fl__file_records_find(const struct fl__text_list *records, const char hash[FL__SHA256_TEXT_SIZE],
                           struct fl__file_record *out);
/* Merges a record with the one of the same hash: the later date counts. A revocation stays, because a
 * stale file looks like a changed one. False: no memory. */
FL_MUST_USE bool fl__file_records_put(struct fl__text_list *records, struct fl__file_record record);
/* Turns the revocation of a hash, if there is one, into the record of an old password. False: no memory. */
FL_MUST_USE bool fl__file_records_end_revocation(struct fl__text_list *records,
                                                 const char hash[FL__SHA256_TEXT_SIZE]);
bool fl__file_record_is_valid(const struct fl__file_record *record, int64_t now_s);

/* Lists the hashes of all passwords that a node accepts for the user. `own` is the hash of the password in
 * the node's file, or empty. The caller releases *out. False: no memory. */
FL_MUST_USE bool fl__user_list_passwords(const struct fl__user *user, struct fl__bytes own, int64_t now_s,
                                         struct fl__text_list *out);

#endif

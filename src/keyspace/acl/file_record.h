/* file_record.h - the records about the passwords of the nodes' password files, and lists of such records.
 *
 * A record is the text HASH:KIND:NUMBER. After a '#', it is a rule of ACL SETUSER that stores the record.
 * After a '!', a record of the kind "held" is a rule that removes it. Only nodes write such rules.
 * acl_file.h says which passwords the records make valid. */
#ifndef FL_KEYSPACE_ACL_FILE_RECORD_H
#define FL_KEYSPACE_ACL_FILE_RECORD_H

#include "base/number.h"
#include "base/sha256.h"
#include "base/text_list.h"

#define FL__FILE_RECORD_SIZE (FL__SHA256_TEXT_SIZE + sizeof ":revoked:" + FL__NUMBER_SIZE)

enum fl__file_kind {
    FL__FILE_NEW,     /* "new": a file has got this password. */
    FL__FILE_OLD,     /* "old": it has left a file. */
    FL__FILE_REVOKED, /* "revoked": no node accepts it until ACL SETUSER adds it again. */
    FL__FILE_HELD,    /* "held": a member's file has it, at levels 15 to 18. */
};

struct fl__file_record {
    char hash[FL__SHA256_TEXT_SIZE];
    enum fl__file_kind kind;
    union {
        int64_t until_s; /* Seconds since 1970. */
        int64_t holder;  /* The high half stands for a cluster, the low half for a member. 0: no file. */
    };
};

bool fl__file_record_parse(struct fl__bytes text, struct fl__file_record *out); /* False: it is none. */
struct fl__bytes fl__file_record_print(const struct fl__file_record *record, char out[FL__FILE_RECORD_SIZE]);
/* Goes through the records; *at is 0 at first. False: that was all. */
bool fl__file_records_next(const struct fl__text_list *records, size_t *at, struct fl__file_record *out);
/* The record of a hash. False: there is none. The time does not depend on the hash. */
bool fl__file_records_find(const struct fl__text_list *records, const char *hash,
                           struct fl__file_record *out);
/* These two take any list whose texts begin with a hash. */
bool fl__hashes_contain(const struct fl__text_list *texts, const char *hash); /* In constant time. */
bool fl__hashes_remove(struct fl__text_list *texts, const char *hash); /* False: no text had the hash. */

static inline bool fl__file_record_is_in_overlap(const struct fl__file_record *record, int64_t date_s)
{
    return record->kind != FL__FILE_REVOKED && date_s < record->until_s;
}

#endif

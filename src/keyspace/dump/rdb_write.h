/* rdb_write.h - writes a value in the RDB format, for DUMP and for export.
 *
 * It writes the plainest encodings, and never compresses. Redis 7.0 and all later servers read them. The
 * exception is a hash whose fields have deadlines: it gets the type of Redis 7.4, which Valkey does not
 * read. */
#ifndef FL_KEYSPACE_DUMP_RDB_WRITE_H
#define FL_KEYSPACE_DUMP_RDB_WRITE_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__item;
struct fl__reply;
struct fl__store;

struct fl__rdb_writer {
    struct fl__reply *out;   /* Gets the body. If it fails, the writer stops early. */
    struct fl__store *store; /* Is told of the progress. May be NULL. */
    uint64_t time_ms;        /* The log's clock, */
    int64_t wall_ahead_ms;   /* and how far the date is ahead of it. */
    /* About the last value. */
    uint8_t type;
    uint32_t version;
    bool has_disputed_size; /* Of a string in a stream: see fl__listpack_is_disputed(). */
};

/* Appends the body of a value. False, and nothing is written: it is a hash whose fields are all overdue. */
FL_MUST_USE bool fl__rdb_write_value(struct fl__rdb_writer *writer, const struct fl__item *item);
/* The date of a time of the log's clock; one that is out of range is clamped. */
int64_t fl__rdb_date_of(const struct fl__rdb_writer *writer, int64_t time_ms);

void fl__rdb_put_length(struct fl__reply *out, uint64_t length);
void fl__rdb_put_string(struct fl__reply *out, struct fl__bytes bytes);
void fl__rdb_put_fixed(struct fl__reply *out, uint64_t number, int size); /* Little-endian. */

#endif

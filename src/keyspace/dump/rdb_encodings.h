/* rdb_encodings.h - reads the elements of a DUMP payload, whichever RDB encoding it has.
 *
 * Redis and Valkey write lists, sets, sorted sets and hashes as plain strings, intsets, ziplists, listpacks
 * or quicklists. This reader presents all of them as one sequence of strings, and checks every byte on the
 * way. rdb_encodings.c describes the formats. */
#ifndef FL_KEYSPACE_DUMP_RDB_ENCODINGS_H
#define FL_KEYSPACE_DUMP_RDB_ENCODINGS_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/store/type.h"

struct fl__dump;
struct fl__rdb_value;

enum fl__rdb_form {
    FL__RDB_STRINGS,
    FL__RDB_SCORES,      /* Strings, each followed by a score of 8 bytes. */
    FL__RDB_TEXT_SCORES, /* Strings, each followed by a score as text. */
    FL__RDB_NUMBERS,     /* An intset. */
    FL__RDB_ZIPLIST,
    FL__RDB_LISTPACK
};

/* Where the deadlines of a hash's fields stand. */
enum fl__rdb_deadlines {
    FL__RDB_NO_DEADLINES,
    FL__RDB_BEFORE_FIELD, /* A length, counted from the earliest deadline. */
    FL__RDB_AFTER_VALUE,  /* Eight bytes, or an entry of the listpack. */
};

#define FL__RDB_NO_DATE (-1)

/* Goes through the strings that the elements are made of: of a hash, each field and its value; of a sorted
 * set, each member and its score, which is a text, or 8 bytes if they are SCORES. */
struct fl__rdb {
    enum fl__type type;
    enum fl__rdb_form form;
    uint64_t left; /* Strings that are to come; not known of lists in one piece. */
    struct fl__bytes rest;
    int64_t latest;         /* Of numbers in order. */
    uint32_t number_size;   /* Bytes of each. */
    char *unpacked;         /* What `rest` points into, if it was compressed. */
    uint64_t unpacked_size; /* Bytes of all pieces that were decompressed; the caller may reset it. */
    /* A list may be in several pieces; those that are to come: */
    struct fl__bytes pieces;
    uint64_t pieces_left;
    bool has_kinds; /* Each says whether it is one element or many. */
    enum fl__rdb_deadlines deadlines;
    int64_t earliest_ms;
    int64_t date_ms;  /* After a value of a hash: when its field expires, or FL__RDB_NO_DATE. */
    bool is_at_value; /* The last string was a field. */
    bool is_first;    /* No number of an intset was read yet. */
    bool reads_rare;  /* The level is at least FL__RDB_FILES_LEVEL. */
    bool no_memory;   /* FL__RDB_BAD was returned because memory ran out. */
};

/* Reads by the rules of that level. False: it is no such value, or rdb->no_memory is set; there is nothing to
 * close. */
FL_MUST_USE bool fl__rdb_open(struct fl__rdb *rdb, const struct fl__rdb_value *value, uint32_t level);
void fl__rdb_close(struct fl__rdb *rdb);

/* A string, in the form that it has there; valid until the next one. */
enum fl__rdb_next { FL__RDB_STRING, FL__RDB_END, FL__RDB_BAD };
/* END comes only behind the value's last byte. */
enum fl__rdb_next fl__rdb_next(struct fl__rdb *rdb, struct fl__dump *out);

/* How many bytes all strings have together; 0: it is no such value. It stops as soon as they are more than
 * size_max. Progress is reported to the store, unless that is NULL. */
uint64_t fl__rdb_size(struct fl__store *store, const struct fl__rdb_value *value, uint32_t level,
                      uint64_t size_max);

/* Gives the entries of a listpack, without its head and its end. False: it is malformed. */
FL_MUST_USE bool fl__listpack_entries(struct fl__bytes listpack, struct fl__bytes *entries);
/* Takes the first entry: a number, or plain bytes. False: it is malformed. */
FL_MUST_USE bool fl__listpack_take(struct fl__bytes *entries, struct fl__dump *out);
/* Redis 7.4 and older end an entry of this size with one byte more than Redis 8 and Valkey 9 do. */
static inline bool fl__listpack_is_disputed(size_t size)
{
    return size == 16383 || size == 2097151 || size == 268435455;
}
/* The number of bytes that end an entry of this size, in Redis 7.0. */
size_t fl__listpack_end_size(size_t size);

#endif

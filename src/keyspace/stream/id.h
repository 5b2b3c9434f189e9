/* id.h - the ID of a stream entry: a time in milliseconds and a sequence number, written "ms-seq". */
#ifndef FL_KEYSPACE_STREAM_ID_H
#define FL_KEYSPACE_STREAM_ID_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__reply;

struct fl__stream_id {
    uint64_t ms, seq;
};

/* No entry has the ID 0-0, so it also stands for "none". */
#define FL__STREAM_ID_MIN ((struct fl__stream_id){0, 0})
#define FL__STREAM_ID_MAX ((struct fl__stream_id){UINT64_MAX, UINT64_MAX})
#define FL__STREAM_ID_TEXT_SIZE 41 /* Two numbers of 20 digits, and the hyphen. */
#define FL__ERROR_STREAM_ID "ERR Invalid stream ID specified as stream command argument"

/* Below 0 if `a` comes first, 0 if both are equal, and above 0 if `b` comes first. */
static inline int fl__stream_id_compare(struct fl__stream_id a, struct fl__stream_id b)
{
    if (a.ms != b.ms)
        return a.ms < b.ms ? -1 : 1;
    return (a.seq > b.seq) - (a.seq < b.seq);
}

static inline bool fl__stream_id_is_zero(struct fl__stream_id id)
{
    return (id.ms | id.seq) == 0;
}

/* Change an ID to the next higher or the next lower one. False: there is none, and *id is unchanged. */
bool fl__stream_id_increment(struct fl__stream_id *id);
bool fl__stream_id_decrement(struct fl__stream_id *id);

/* Parses "ms-seq", or "ms" alone, which gets `default_seq`. False: the text is not an ID. */
FL_MUST_USE bool fl__stream_id_parse(struct fl__bytes text, uint64_t default_seq, struct fl__stream_id *out);
/* Also accepts "-" for the lowest ID and "+" for the highest. */
FL_MUST_USE bool fl__stream_id_parse_bound(struct fl__bytes text, uint64_t default_seq,
                                           struct fl__stream_id *out);
/* Parses the first and the last ID of a range. A leading "(" excludes the ID itself. Returns NULL, or the
 * text of the error reply. */
const char *fl__stream_id_parse_start(struct fl__bytes text, struct fl__stream_id *out);
const char *fl__stream_id_parse_end(struct fl__bytes text, struct fl__stream_id *out);

/* Writes an ID without a terminator, and returns its size. */
size_t fl__stream_id_print(struct fl__stream_id id, char out[FL__STREAM_ID_TEXT_SIZE]);
void fl__stream_id_reply(struct fl__reply *reply, struct fl__stream_id id); /* As a bulk string. */

#endif

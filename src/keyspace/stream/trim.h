/* trim.h - removes the oldest entries of a stream, for XTRIM, XADD and the store itself.
 *
 * What is removed depends only on the stream's contents, never on the shape of its tree.
 *
 * ACKED and DELREF look at every group. From FL__BOUNDED_TRIM_LEVEL on, such a trim has a budget of work if
 * it has a limit. It is not refused for its work: it stops at the end of the budget, and leaves the other
 * entries to later trims. */
#ifndef FL_KEYSPACE_STREAM_TRIM_H
#define FL_KEYSPACE_STREAM_TRIM_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/stream/stream.h"

struct fl__call;
struct fl__meter;

/* What the removal of an entry does about the groups that still refer to it. */
enum fl__references {
    FL__REFERENCES_UNSET,
    FL__REFERENCES_KEEP,   /* KEEPREF, the default: the entry stays pending in the groups. */
    FL__REFERENCES_DELETE, /* DELREF: the groups forget it. */
    FL__REFERENCES_ACKED,  /* ACKED: the entry stays unless each group has received and acknowledged it. */
};

/* If *references is not set yet, and the word is KEEPREF, DELREF or ACKED, sets it and returns true. */
bool fl__references_parse(struct fl__bytes word, enum fl__references *references);

enum fl__trim_goal { FL__TRIM_NOTHING, FL__TRIM_TO_LENGTH, FL__TRIM_TO_ID };

struct fl__trim {
    enum fl__trim_goal goal;
    uint64_t length_max;
    struct fl__stream_id id_min;
    bool is_approximate; /* Only whole batches are removed, unless groups are looked at. */
    uint64_t limit;      /* The most entries to remove; 0: no limit. */
    enum fl__references references;
};

/* How many entries an approximate trim removes at a time: about as many as a node of Redis would hold. */
uint64_t fl__trim_batch(const struct fl__stream *stream);
/* Counts the work of fl__trim_apply() after `added` more entries are appended; a trim with a budget counts
 * most of its work itself. False: the meter refused. */
FL_MUST_USE bool fl__trim_count_work(struct fl__meter *meter, const struct fl__stream *stream,
                                     const struct fl__trim *trim, uint64_t added);
/* Returns the number of entries removed. */
uint64_t fl__trim_apply(const struct fl__call *call, struct fl__stream *stream, const struct fl__trim *trim);

#endif

/* feed_position.h - whether a reader of a change feed has missed records: F3 of feed_state/feeds.h.
 *
 * All functions take the name of any key of the selected database, and accept whatever an ordinary stream
 * accepts. The exception is a position of a feed that is gone: its reader would otherwise wait for ever. */
#ifndef FL_KEYSPACE_STREAM_FEED_POSITION_H
#define FL_KEYSPACE_STREAM_FEED_POSITION_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/feed_state/feeds.h"
#include "keyspace/stream/id.h"

struct fl__call;
struct fl__reply;
struct fl__store;
struct fl__stream;

#define FL__COMPACTED_CODE " [FL3050]"

static inline struct fl__stream_id fl__feed_stream_id(struct fl__feed_id id)
{
    return (struct fl__stream_id){id.revision, id.number};
}

/* NULL: the key is not a feed. */
struct fl__feed *fl__feed_of(const struct fl__store *store, struct fl__bytes key);

/* Whether records after a position are missing. `stream` may be that of a key that does not exist. */
bool fl__feed_is_gap_after(const struct fl__store *store, const struct fl__stream *stream,
                           struct fl__stream_id position);
/* The same for a consumer group's last delivered ID. */
bool fl__feed_is_gap_for_group(const struct fl__store *store, struct fl__bytes key,
                               struct fl__stream_id position);
/* The same for a range that includes its start. */
bool fl__feed_is_gap_from(const struct fl__store *store, struct fl__bytes key, struct fl__stream_id start);
/* Whether the key is a feed that has lost the record of a pending entry. */
bool fl__feed_has_lost(const struct fl__store *store, struct fl__bytes key, struct fl__stream_id pending);

/* False: the feed has lost it, and the call got the error COMPACTED. */
FL_MUST_USE bool fl__feed_check_pending(const struct fl__call *call, struct fl__bytes key,
                                        struct fl__stream_id pending);

enum fl__feed_reader { FL__FEED_READER, FL__FEED_GROUP, FL__FEED_PENDING };

/* Writes the error COMPACTED, for an ID that one of the functions above has rejected. */
void fl__feed_reply_compacted(struct fl__store *store, struct fl__bytes key, struct fl__stream_id id,
                              enum fl__feed_reader reader, struct fl__reply *reply);

/* Returns a valid position with the feed's epoch in it, so that it cannot be taken for a position of a later
 * feed. It has the same records after it as the valid position that is given. */
struct fl__stream_id fl__feed_pin_position(const struct fl__feed *feed, struct fl__stream_id position);

#endif

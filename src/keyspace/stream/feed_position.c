/* feed_position.c - checks the positions of a change feed's readers: see feed_position.h. */
#include "keyspace/stream/feed_position.h"

#include "keyspace/entry/levels.h"
#include "keyspace/store/call.h"
#include "keyspace/store/state.h"
#include "keyspace/store/work.h"
#include "keyspace/stream/stream.h"

#include <inttypes.h>

#define NAME_SHOWN_MAX 100
#define SHOWN(name) (int)fl__smaller_size((name).size, NAME_SHOWN_MAX), (name).size > 0 ? (name).data : ""

struct fl__feed *fl__feed_of(const struct fl__store *store, struct fl__bytes key)
{
    return store->feeds.count > 0 ? fl__feeds_find(&store->feeds, store->database, key) : NULL;
}

/* A plain revision has no epoch. Neither has the ID just before or after one, which a range may give. */
static bool has_other_epoch(const struct fl__feed *feed, struct fl__stream_id id)
{
    return id.seq > 1 && id.seq != UINT64_MAX && fl__epoch_of(id.seq) != fl__epoch_of(feed->horizon.number);
}

static bool is_gap(const struct fl__feed *feed, struct fl__stream_id position)
{
    if (position.ms == 0 && position.seq <= 1)
        return feed->cause != FL__HORIZON_CREATED;
    return has_other_epoch(feed, position) ||
           fl__stream_id_compare(position, fl__feed_stream_id(feed->horizon)) < 0;
}

bool fl__feed_is_gap_after(const struct fl__store *store, const struct fl__stream *stream,
                           struct fl__stream_id position)
{
    const struct fl__feed *feed = fl__feed_of(store, stream->key);
    if (feed != NULL)
        return is_gap(feed, position);
    /* A copy of a feed is an ordinary stream, and can be read up to its last ID. */
    return fl__is_feed_number(position.seq) && fl__stream_id_compare(position, stream->last_id) > 0 &&
           fl__store_command_level(store) >= FL__FEEDS_LEVEL;
}

bool fl__feed_is_gap_for_group(const struct fl__store *store, struct fl__bytes key,
                               struct fl__stream_id position)
{
    const struct fl__feed *feed = fl__feed_of(store, key);
    return feed != NULL && is_gap(feed, position);
}

bool fl__feed_is_gap_from(const struct fl__store *store, struct fl__bytes key, struct fl__stream_id start)
{
    const struct fl__feed *feed = fl__feed_of(store, key);
    return feed != NULL &&
           (is_gap(feed, start) || (feed->cause == FL__HORIZON_TRIMMED &&
                                    fl__stream_id_compare(start, fl__feed_stream_id(feed->horizon)) == 0));
}

bool fl__feed_has_lost(const struct fl__store *store, struct fl__bytes key, struct fl__stream_id pending)
{
    const struct fl__feed *feed = fl__feed_of(store, key);
    return feed != NULL && fl__stream_id_compare(pending, fl__feed_stream_id(feed->horizon)) <= 0;
}

struct fl__stream_id fl__feed_pin_position(const struct fl__feed *feed, struct fl__stream_id position)
{
    if (position.seq != 0)
        return position;
    if (position.ms == 0)
        return fl__feed_stream_id(feed->horizon);
    return (struct fl__stream_id){position.ms - 1, fl__epoch_of(feed->horizon.number) + FL__FEED_PAST_ALL};
}

/* ------------------------------------------------------------------------------------------------- errors */

static const char *describe_cause(const struct fl__feed *feed, struct fl__stream_id id)
{
    static const char *const causes[] = {
        [FL__HORIZON_CREATED] = "the feed was created later",
        [FL__HORIZON_TRIMMED] = "MAXSIZE or XTRIM has removed records",
        [FL__HORIZON_FLUSHED] = "the database was flushed",
        [FL__HORIZON_FLOODED] = "one write changed more than the feed can hold",
        [FL__HORIZON_RESTORED] = "the cluster was restored or recovered",
    };
    if (has_other_epoch(feed, id) && feed->cause != FL__HORIZON_RESTORED)
        return "the ID is from another feed, or from before a restore";
    return causes[feed->cause];
}

void fl__feed_reply_compacted(struct fl__store *store, struct fl__bytes key, struct fl__stream_id id,
                              enum fl__feed_reader reader, struct fl__reply *reply)
{
    static const struct {
        const char *subject, *remedy;
    } texts[] = {
        [FL__FEED_READER] = {"position", "read on from that ID"},
        [FL__FEED_GROUP] = {"the group's position", "give the group that ID with XGROUP SETID"},
        [FL__FEED_PENDING] = {"the pending entry", "give the group that ID with XGROUP SETID"},
    };
    const struct fl__feed *feed = fl__feed_of(store, key);
    if (feed == NULL) {
        fl__work_own_error(store, reply,
                           "COMPACTED %" PRIu64 "-%" PRIu64 " is a position in a change feed, but '%.*s' is "
                           "not a feed in this database; if it was dropped, run FEED CREATE and list the "
                           "keys again" FL__COMPACTED_CODE,
                           id.ms, id.seq, SHOWN(key));
        return;
    }
    fl__work_own_error(store, reply,
                       "COMPACTED %s %" PRIu64 "-%" PRIu64 " is no longer in the feed '%.*s': %s; its "
                       "horizon is %" PRIu64 "-%" PRIu64 "; note last-generated-id of XINFO STREAM, list "
                       "the keys again, and %s" FL__COMPACTED_CODE,
                       texts[reader].subject, id.ms, id.seq, SHOWN(key), describe_cause(feed, id),
                       feed->horizon.revision, feed->horizon.number, texts[reader].remedy);
}

bool fl__feed_check_pending(const struct fl__call *call, struct fl__bytes key, struct fl__stream_id pending)
{
    if (!fl__feed_has_lost(call->store, key, pending))
        return true;
    fl__feed_reply_compacted(call->store, key, pending, FL__FEED_PENDING, call->reply);
    return false;
}

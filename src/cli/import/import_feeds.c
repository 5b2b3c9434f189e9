/* import_feeds.c - recognises the change feeds of a Fairlead source: see import_feeds.h. */
#include "cli/import/import_feeds.h"

#include "keyspace/dump/rdb_stream.h"
#include "keyspace/feed_state/feeds.h"

bool fl__import_may_be_feed(struct fl__word dump)
{
    struct fl__rdb_value value;
    struct fl__rdb_stream stream;
    enum fl__rdb_stream_part part;
    if (!fl__rdb_value_of((struct fl__bytes){dump.text, dump.size}, &value) ||
        fl__rdb_kind_of(&value) != FL__RDB_KIND_STREAM)
        return false;
    fl__rdb_stream_open(&stream, &value);
    do
        part = fl__rdb_stream_next(&stream);
    while (part == FL__RDB_STREAM_ENTRY || part == FL__RDB_STREAM_MORE);
    const bool may_be_feed = part != FL__RDB_STREAM_HEAD || fl__is_feed_number(stream.id.seq);
    fl__rdb_stream_close(&stream);
    return may_be_feed;
}

/* only_feeds.c - finds out whether all keys of a backup are change feeds: see only_feeds.h. */
#include "cli/backup/only_feeds.h"

#include "keyspace/feed_state/feeds.h"
#include "keyspace/store/snapshot_format.h"

#include <stdio.h>

struct counting {
    struct fl__snapshot_parser parser;
    uint64_t feeds;
    bool has_other_key;
};

/* The sections of the feeds follow all keys. The first key that is no stream ends the reading. */
static int count_feeds(void *context, const void *data, size_t size)
{
    struct counting *counting = context;
    struct fl__bytes piece = {data, size}, bytes;
    for (;;) {
        enum fl__snapshot_part part;
        const int error = fl__snapshot_parser_next(&counting->parser, &piece, &part, &bytes);
        if (error != FL_OK || part == FL__PART_MORE)
            return error;
        counting->feeds += part == FL__PART_FEED;
        counting->has_other_key = part == FL__PART_KEY && counting->parser.key.type != FL__TYPE_STREAM;
        if (counting->has_other_key)
            return FL_ECANCELED;
    }
}

int fl__backup_has_keys(struct fl_io *io, const char *path, uint64_t keys, bool *out,
                        struct fl_error_report *report)
{
    struct counting counting = {.feeds = 0};
    struct fl_backup head;
    *out = keys > 0;
    if (keys == 0 || keys > FL__FEEDS_MAX)
        return FL_OK;
    fl__snapshot_parser_begin(&counting.parser, true);
    counting.parser.streams_elements = true;
    const int error = fl_backup_read(io, path, &head, count_feeds, &counting, report);
    fl__snapshot_parser_release(&counting.parser);
    *out = counting.feeds != keys;
    if (error == FL_OK || counting.has_other_key)
        return FL_OK;
    if (report->error == FL_OK) {
        report->error = error;
        snprintf(report->text, sizeof report->text, "the backup %.400s cannot be read: %s", path,
                 fl_error_text(error));
    }
    return error;
}

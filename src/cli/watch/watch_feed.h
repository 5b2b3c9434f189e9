/* watch_feed.h - the commands that `fairlead watch` sends about its feed, and the errors that they can end
 * in. */
#ifndef FL_CLI_WATCH_WATCH_FEED_H
#define FL_CLI_WATCH_WATCH_FEED_H

#include "cli/watch/watch_link.h"
#include "cli/watch/watch_record.h"

struct fl__watch_feed {
    struct fl__watch_link link;
    const char *name;
    unsigned quiet_reads; /* Reads in a row that have timed out. */
    /* From the last fl__watch_feed_describe(). */
    struct fl__stream_id last, horizon;
    char *prefix; /* Owned. NULL: no node has described the feed yet. */
    size_t prefix_size;
    bool has_values;
};

/* Takes one record. False: memory is short. */
typedef bool (*fl__watch_taker)(void *context, const struct fl__watch_record *record);

/* Connects to a node that serves the feed, selects the database, and describes the feed. DONE or ENDED. */
enum fl__watch_step fl__watch_feed_connect(struct fl__watch_feed *feed);
/* Asks for the feed's last ID, horizon and options. It is an error if there is no such feed. */
enum fl__watch_step fl__watch_feed_describe(struct fl__watch_feed *feed);
/* Reads one batch of the records after *position, gives each to `take`, and moves *position past it. If there
 * is none, it waits a short while. It takes no record after `end`, unless that is NULL. */
enum fl__watch_step fl__watch_feed_read(struct fl__watch_feed *feed, struct fl__stream_id *position,
                                        const struct fl__stream_id *end, fl__watch_taker take, void *context);
void fl__watch_feed_release(struct fl__watch_feed *feed);

#endif

/* watch_list.h - takes a listing: the keys under a feed's prefix, exactly as they are at one ID of the feed.
 *
 * It notes the feed's last ID, scans the prefix, and merges the records up to the ID that is the last one
 * after the scan (watch_copy.h). The listing has what records would have: no feeds, and values only if the
 * feed records them. A key whose time is up may be missing before its record `expired` has come. */
#ifndef FL_CLI_WATCH_WATCH_LIST_H
#define FL_CLI_WATCH_WATCH_LIST_H

#include "cli/watch/watch_feed.h"

struct fl__watch_copy;

/* Fills an empty copy, and finishes it. DONE: the copy is exact at *position. Otherwise the copy is of no
 * use. All reads go to one node: another node that serves stale reads may not have reached the first ID. */
enum fl__watch_step fl__watch_list(struct fl__watch_feed *feed, struct fl__watch_copy *copy,
                                   struct fl__stream_id *position);

#endif

/* import_feeds.h - recognises the change feeds of a Fairlead source, which `import` leaves out.
 *
 * DUMP of a feed gives an ordinary stream, which would never get another record. Its IDs show that it may be
 * a feed, but an application can give a stream the same IDs. Only XINFO STREAM tells the two apart. */
#ifndef FL_CLI_IMPORT_IMPORT_FEEDS_H
#define FL_CLI_IMPORT_IMPORT_FEEDS_H

#include "client/client.h"

/* Whether a payload of DUMP may be that of a feed. */
bool fl__import_may_be_feed(struct fl__word dump);

#endif

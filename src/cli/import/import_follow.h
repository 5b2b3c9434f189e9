/* import_follow.h - the subscription to the keyspace events of a source, for `import --follow`.
 *
 * Each key that an event names is remembered until it is read again. If the subscription breaks, events are
 * lost, and the import cannot go on. A function that returns false for a failure has set the source's
 * `problem`. */
#ifndef FL_CLI_IMPORT_IMPORT_FOLLOW_H
#define FL_CLI_IMPORT_IMPORT_FOLLOW_H

#include "cli/import/import_key_set.h"
#include "cli/import/import_source.h"

#include <stdbool.h>
#include <stdint.h>

struct fl__followed {
    struct fl__source *source;    /* Problems are reported there. */
    struct fl__source connection; /* It brings events. */
    struct fl__key_set changed[FL__SOURCE_BASES];
    bool is_ignored[FL__SOURCE_BASES]; /* Databases that the cluster does not have. */
    uint64_t behind;                   /* Keys in all of `changed`. */
    unsigned turn;                     /* The database that was last asked for. */
    bool is_ending;                    /* Nothing writes to the source any more; keys still expire. */
    bool has_events;                   /* At least one has come. */
    uint64_t pings;                    /* The number of the last PING that was sent, */
    uint64_t pongs;                    /* and of the last one that was answered. */
    char probe_key[96];                /* Empty: none was chosen yet. */
    unsigned probe_events;             /* A bit for each kind of event that has come since the last probe. */
};

/* Subscribes. It must be called before any key is read. */
bool fl__followed_open(struct fl__followed *followed, struct fl__source *source);
void fl__followed_close(struct fl__followed *followed);
bool fl__followed_hear(struct fl__followed *followed); /* Handles the events that have arrived. */
/* Gives the keys that have changed in one database to the source, which is to ask for them. False: there are
 * none, or there is a problem. */
bool fl__followed_take(struct fl__followed *followed, unsigned *base);
/* Counts all streams with consumer groups as changed, because XREADGROUP, XACK and XCLAIM cause no event. */
bool fl__followed_add_groups(struct fl__followed *followed);
/* Waits until all events have come that the source has sent so far. FL__BROKEN: ask again later. */
enum fl__source_outcome fl__followed_catch_up(struct fl__followed *followed);

#endif

/* tracker.h - the state of client-side caching on this node: the clients that track, and what they track.
 *
 * A *tracker* is a client with CLIENT TRACKING ON. Its *receiver* is the connection that gets its
 * invalidations: its own, or the one named by REDIRECT. Each node applies each change, so nothing of this is
 * replicated. This header is for the files of this folder; the rest of the server uses tracking.h.
 *
 * Invariants:
 *   C1  The store has an observer if and only if there is a tracker.
 *   C2  If a reply to a tracker depends on a key, and the client asked for it to be tracked, then the key is
 *       in the table under the client's id, or its invalidation follows that reply. Only NOLOOP breaks this.
 *   C3  A tracker stays until its connection is closed: a closing connection still gets replies. */
#ifndef FL_SERVER_TRACKING_TRACKER_H
#define FL_SERVER_TRACKING_TRACKER_H

#include "base/link.h"
#include "server/state/hash_table.h"
#include "server/tracking/key_table.h"
#include "server/tracking/prefix_table.h"

struct fl__client;
struct fl_server;

enum fl__tracking_mode { FL__TRACKS_READS, FL__TRACKS_OPTIN, FL__TRACKS_OPTOUT, FL__TRACKS_BCAST };

struct fl__tracker {
    struct fl__hashed node; /* Its hash is the client's id. */
    struct fl__link all;
    struct fl__client *client;
    struct fl__client *receiver; /* NULL: the connection of REDIRECT has ended. */
    uint64_t redirect_id;        /* 0: there is no REDIRECT. */
    enum fl__tracking_mode mode;
    bool is_noloop;
    bool has_caching_flag; /* CLIENT CACHING has reversed the default for the next command. */
    bool is_broken;        /* An invalidation has found no receiver. */
    uint32_t prefix_count;
    size_t prefixes_size;
    /* The rights under which its cache was last emptied: fl__users.changes, and the birth of its user. */
    uint64_t users_changes;
    fl_index user_born;
};

/* How current this node is known to be: freshness.c. */
struct fl__freshness {
    fl_time_us confirmed_as_of; /* All writes that were acknowledged before then are applied here. */
    fl_time_us asked_at;
    uint64_t barrier; /* The read barrier that was asked for then; 0: none is awaited. */
};

struct fl__tracking {
    struct fl__hash_table trackers;
    struct fl__link all;
    struct fl__key_table keys;
    struct fl__prefix_table prefixes;
    struct fl__freshness freshness;
    uint64_t memory; /* As counted in the memory of all clients. */
    bool has_broken; /* A tracker may have to be disconnected. */
};

/* Makes the client a tracker in default mode, without REDIRECT. False: no memory. */
FL_MUST_USE bool fl__tracker_create(struct fl__client *client);
void fl__tracker_update(struct fl__tracker *tracker); /* After a change of its mode, flag or prefixes. */
/* Sends the null invalidation to all trackers, and empties the table of keys. */
void fl__trackers_invalidate_all(struct fl_server *server);

#endif

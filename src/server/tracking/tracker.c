/* tracker.c - notes the keys that trackers read, and invalidates them when they change: see tracker.h.
 *
 * The store calls these functions in the middle of an entry. So they only queue messages (pushes.h), and
 * never close a connection; the round does that. */
#include "server/tracking/tracker.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/store/effects.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/output.h"
#include "server/connection/pending.h"
#include "server/connection/pushes.h"
#include "server/state/server.h"
#include "server/tracking/tracking.h"

#include <inttypes.h>
#include <stdlib.h>

#define KEYS_MEMORY_MAX (FL__CLIENTS_MEMORY_MAX / 4)
#define READ_STEPS 2      /* Keys that a read pushes out or frees: more than it adds. */
#define ROUND_STEPS 16384 /* The same for a round. */

static struct fl__tracker *find_tracker(const struct fl__tracking *tracking, uint64_t client_id)
{
    struct fl__hashed *node = *fl__hash_table_bucket(&tracking->trackers, client_id);
    while (node != NULL && node->hash != client_id)
        node = node->next;
    return (struct fl__tracker *)node;
}

static struct fl__tracker *tracker_at(struct fl__link *link)
{
    return fl__container(link, struct fl__tracker, all);
}

static void count_memory(struct fl_server *server)
{
    struct fl__tracking *tracking = server->tracking;
    const uint64_t memory =
        tracking->trackers.count == 0 ? 0 : tracking->keys.memory + tracking->prefixes.memory;
    server->clients.memory += memory - tracking->memory;
    tracking->memory = memory;
}

/* ------------------------------------------------------------------------------------------- invalidating */

static void report_broken(struct fl__tracker *tracker)
{
    char id[FL__NUMBER_SIZE], message[64 + FL__NUMBER_SIZE];
    tracker->is_broken = tracker->client->server->tracking->has_broken = true;
    if (tracker->client->protocol == 2)
        return;
    const int id_size = (int)fl__number_print((int64_t)tracker->redirect_id, id);
    (void)snprintf(message, sizeof message, ">2\r\n$21\r\ntracking-redir-broken\r\n:%.*s\r\n", id_size, id);
    fl__pushes_add(tracker->client, fl__bytes_of(message));
}

/* NULL: no connection takes the tracker's invalidations. RESP2 can carry them only to a subscriber. */
static struct fl__client *reach_receiver(struct fl__tracker *tracker)
{
    struct fl__client *receiver = tracker->receiver;
    if (receiver == NULL) {
        report_broken(tracker);
        return NULL;
    }
    return receiver->protocol > 2 || (tracker->redirect_id != 0 && receiver->subscriber != NULL) ? receiver
                                                                                                 : NULL;
}

static void invalidate_key(struct fl__tracker *tracker, struct fl__bytes key, const void *batch)
{
    struct fl__client *receiver = reach_receiver(tracker);
    if (receiver != NULL)
        fl__pushes_invalidate(receiver, key, batch);
}

static void invalidate_cache(struct fl__tracker *tracker)
{
    struct fl__client *receiver = reach_receiver(tracker);
    if (receiver != NULL)
        fl__pushes_invalidate_all(receiver);
}

/* Whether NOLOOP hides the change. */
static bool is_own_change(const struct fl__tracker *tracker, const struct fl__client *writer)
{
    return writer != NULL && tracker->is_noloop && tracker->client == writer;
}

/* Invalidates a key for its readers, and forgets it. `writer` has changed the key; NULL: no client has. */
static void invalidate_readers(struct fl__tracking *tracking, struct fl__tracked_key *key,
                               const struct fl__client *writer)
{
    const uint64_t *ids;
    const uint32_t count = fl__tracked_key_readers(key, &ids);
    for (uint32_t k = 0; k < count; k++) {
        struct fl__tracker *tracker = find_tracker(tracking, ids[k]);
        if (tracker != NULL && tracker->mode != FL__TRACKS_BCAST && !is_own_change(tracker, writer))
            invalidate_key(tracker, fl__tracked_key_name(key), NULL);
    }
    fl__key_table_remove(&tracking->keys, key);
}

/* True if the tracker's rights may have changed since the last call. */
static bool note_rights(struct fl__tracker *tracker)
{
    const struct fl__client *client = tracker->client;
    const bool has_changed = tracker->users_changes != client->server->users->changes ||
                             tracker->user_born != client->login.sender.born;
    tracker->users_changes = client->server->users->changes;
    tracker->user_born = client->login.sender.born;
    return has_changed;
}

/* A user learns no name of a key that it may not read. But it may have cached that key under earlier rights,
 * so its cache is emptied once after each change of them. */
static void broadcast(const struct fl__prefix *prefix, struct fl__bytes key)
{
    struct fl__tracker *tracker = prefix->tracker;
    struct fl__client *client = tracker->client;
    const struct fl__user *user = client->authenticated ? fl__login_of(client) : NULL;
    const enum fl__denied denied = user != NULL ? fl__user_check_read(user, key) : FL__DENIED_KEY;
    if (denied == FL__ALLOWED && client->login.is_confirmed)
        invalidate_key(tracker, key, prefix->bytes.data);
    else if (denied != FL__DENIED_KEY || note_rights(tracker))
        invalidate_cache(tracker);
}

void fl__trackers_invalidate_all(struct fl_server *server)
{
    struct fl__tracking *tracking = server->tracking;
    for (struct fl__link *link = tracking->all.next; link != &tracking->all; link = link->next)
        invalidate_cache(tracker_at(link));
    fl__key_table_clear(&tracking->keys);
    count_memory(server);
}

static bool is_over_limit(const struct fl_server *server)
{
    const struct fl__key_table *keys = &server->tracking->keys;
    const uint64_t count_max = (uint64_t)server->settings.tracked_keys_max;
    return keys->keys.count > 0 && ((count_max > 0 && keys->keys.count > count_max) ||
                                    keys->memory - keys->discarded_memory > KEYS_MEMORY_MAX);
}

/* Pushes out and frees at most `count` keys each; but memory is never left above its limit. */
static void trim_keys(struct fl_server *server, uint32_t count)
{
    struct fl__tracking *tracking = server->tracking;
    struct fl__key_table *keys = &tracking->keys;
    if (keys->discarded_memory > 0)
        fl__key_table_tidy(keys, count);
    while (keys->discarded_memory > 0 && keys->memory > KEYS_MEMORY_MAX)
        fl__key_table_tidy(keys, count);
    for (uint32_t k = 0; (k < count || keys->memory > KEYS_MEMORY_MAX) && is_over_limit(server); k++)
        invalidate_readers(tracking, fl__key_table_oldest(keys), NULL);
    count_memory(server);
}

/* ----------------------------------------------------------------------------------- the store's observer */

/* As in Redis, NOLOOP hides the changes of a client's scripts in default mode, and not in BCAST mode. */
static void on_changed(void *owner, const struct fl__key_change *change)
{
    struct fl_server *server = owner;
    struct fl__tracking *tracking = server->tracking;
    const struct fl__client *writer = change->is_by_sender ? server->task.client : NULL;
    struct fl__prefix_search search = {change->key, tracking->prefixes.count};
    for (const struct fl__prefix *prefix;
         (prefix = fl__prefix_table_next(&tracking->prefixes, &search)) != NULL;)
        if (!is_own_change(prefix->tracker, writer) || change->is_by_script)
            broadcast(prefix, change->key);
    struct fl__tracked_key *key = fl__key_table_find(&tracking->keys, change->key);
    if (key == NULL)
        return;
    invalidate_readers(tracking, key, writer);
    count_memory(server);
}

static void on_cleared(void *owner, uint32_t database)
{
    (void)database;
    fl__trackers_invalidate_all(owner);
}

/* The tracker for whom the running read or entry notes its keys; NULL: there is none. */
static struct fl__tracker *find_reader(const struct fl_server *server)
{
    const struct fl__task *task = &server->task;
    const struct fl__pending *p = task->read;
    if (p == NULL && task->is_running && task->client != NULL && task->client->first != NULL &&
        &task->client->first->request == task->request)
        p = task->client->first;
    return p != NULL && p->tracks_reads && p->client != NULL ? p->client->tracker : NULL;
}

static bool wants_reads(void *owner)
{
    return find_reader(owner) != NULL;
}

static void on_read(void *owner, struct fl__bytes key)
{
    struct fl_server *server = owner;
    struct fl__tracker *tracker = find_reader(server);
    if (tracker == NULL)
        return;
    if (!fl__key_table_add(&server->tracking->keys, key, tracker->client->id))
        invalidate_key(tracker, key, NULL); /* C2 */
    trim_keys(server, READ_STEPS);
}

void fl__tracking_observe(struct fl_server *server)
{
    const struct fl__store_observer observer = {server, on_changed, on_cleared, wants_reads, on_read};
    fl__store_observe(server->task.store, server->tracking->trackers.count > 0 ? &observer : NULL); /* C1 */
}

/* ----------------------------------------------------------------------------------------------- trackers */

bool fl__tracker_create(struct fl__client *client)
{
    struct fl_server *server = client->server;
    struct fl__tracking *tracking = server->tracking;
    struct fl__tracker *tracker = calloc(1, sizeof *tracker);
    if (tracker == NULL)
        return false;
    if (tracking->trackers.count == 0)
        tracking->freshness = (struct fl__freshness){.confirmed_as_of = server->now};
    tracker->client = tracker->receiver = client;
    (void)note_rights(tracker);
    fl__hash_table_insert(&tracking->trackers, &tracker->node, client->id);
    fl__link_init(&tracker->all);
    fl__link_append(&tracking->all, &tracker->all);
    client->tracker = tracker;
    server->observer_count++;
    fl__tracking_observe(server);
    return true;
}

void fl__tracker_update(struct fl__tracker *tracker)
{
    const bool by_default = tracker->mode != FL__TRACKS_OPTIN;
    const bool is_reversed = tracker->has_caching_flag && tracker->mode != FL__TRACKS_READS;
    tracker->client->tracks_reads = tracker->mode != FL__TRACKS_BCAST && by_default != is_reversed;
    count_memory(tracker->client->server);
}

void fl__tracking_stop(struct fl__client *client)
{
    struct fl_server *server = client->server;
    struct fl__tracking *tracking = server->tracking;
    struct fl__tracker *tracker = client->tracker;
    if (tracker == NULL)
        return;
    if (tracker->prefix_count > 0)
        fl__prefix_table_remove(&tracking->prefixes, tracker);
    fl__hash_table_remove(&tracking->trackers, &tracker->node);
    fl__link_remove(&tracker->all);
    free(tracker);
    client->tracker = NULL;
    client->tracks_reads = false;
    server->observer_count--;
    fl__tracking_observe(server);
    if (tracking->trackers.count == 0)
        fl__key_table_clear(&tracking->keys);
    count_memory(server);
}

void fl__tracking_leave(struct fl__client *client)
{
    struct fl__link *all = &client->server->tracking->all;
    if (client->is_closed) /* C3 */
        fl__tracking_stop(client);
    if (!client->is_redirect_target)
        return;
    client->is_redirect_target = false;
    for (struct fl__link *link = all->next; link != all; link = link->next)
        if (tracker_at(link)->receiver == client && tracker_at(link)->redirect_id != 0)
            tracker_at(link)->receiver = NULL;
}

void fl__tracking_end_caches(struct fl_server *server)
{
    struct fl__link *all = &server->tracking->all;
    fl__trackers_invalidate_all(server);
    for (struct fl__link *link = all->next; link != all; link = link->next) {
        if (tracker_at(link)->receiver != NULL)
            fl__client_finish(tracker_at(link)->receiver);
        fl__client_finish(tracker_at(link)->client);
    }
}

/* RESP2 cannot tell a client that its invalidations get lost, but the end of its connection does. */
static void disconnect_broken(struct fl_server *server)
{
    struct fl__link *all = &server->tracking->all;
    server->tracking->has_broken = false;
    for (struct fl__link *link = all->next; link != all; link = link->next) {
        struct fl__client *client = tracker_at(link)->client;
        if (!tracker_at(link)->is_broken || client->protocol > 2 || client->closing)
            continue;
        fl__server_log(server, FL_LOG_INFO,
                       "client %" PRIu64 " was disconnected: the connection for its invalidations has ended",
                       client->id);
        fl__client_finish(client);
    }
}

void fl__tracking_round(struct fl_server *server)
{
    trim_keys(server, ROUND_STEPS);
    if (server->tracking->has_broken)
        disconnect_broken(server);
}

/* ---------------------------------------------------------------------------------------------- the whole */

static bool is_tracking(void *tracking, uint64_t client_id)
{
    return find_tracker(tracking, client_id) != NULL;
}

struct fl__tracking *fl__tracking_create(uint64_t hash_seed)
{
    struct fl__tracking *tracking = calloc(1, sizeof *tracking);
    if (tracking == NULL)
        return NULL;
    fl__link_init(&tracking->all);
    if (fl__key_table_init(&tracking->keys, hash_seed, is_tracking, tracking) &&
        fl__hash_table_init(&tracking->trackers))
        return tracking;
    fl__tracking_destroy(tracking);
    return NULL;
}

void fl__tracking_destroy(struct fl__tracking *tracking)
{
    if (tracking == NULL)
        return;
    fl_assert(tracking->trackers.count == 0);
    fl__key_table_release(&tracking->keys);
    fl__hash_table_release(&tracking->trackers);
    free(tracking);
}

void fl__tracking_counts(const struct fl_server *server, struct fl__tracking_counts *out)
{
    const struct fl__tracking *tracking = server->tracking;
    *out = (struct fl__tracking_counts){.clients = tracking->trackers.count,
                                        .keys = tracking->keys.keys.count,
                                        .items = tracking->keys.reader_count,
                                        .prefixes = fl__prefix_table_distinct(&tracking->prefixes)};
}

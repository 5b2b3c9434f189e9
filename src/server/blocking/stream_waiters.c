/* stream_waiters.c - the waiters of XREAD BLOCK and XREADGROUP BLOCK: see stream_waiters.h. */
#include "server/blocking/stream_waiters.h"

#include "keyspace/blocking/blocking_streams.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/call.h"
#include "keyspace/store/store.h"
#include "keyspace/stream/group.h"
#include "keyspace/stream/stream_call.h"
#include "server/blocking/waiters.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/pending.h"
#include "server/state/server.h"

#define ERROR_NO_GROUP "NOGROUP No such key '%.*s' or consumer group '%.*s' in XREADGROUP with GROUP option"
#define ERROR_KEY_GONE "UNBLOCKED the stream key no longer exists"
#define ERROR_GROUP_GONE "NOGROUP the consumer group this client was blocked on no longer exists"
#define CLAIM_LOOK_MS 1000 /* XCLAIM can make an entry idle at any time. */

bool fl__stream_waiters_can_look(const struct fl_server *server)
{
    const fl_index index = fl__store_index(server->store); /* 0 while a snapshot is loaded. */
    return index > 0 && index >= server->waiters->replaced && !server->availability.broken;
}

static enum fl__stream_prospect look(const struct fl__waiter *waiter, uint32_t *k)
{
    const struct fl__pending *p = waiter->pending;
    return fl__stream_aim_look(p->server->store, waiter->database, &waiter->aim, p->args, k);
}

/* The node may have had outdated users when the call began. */
static bool is_allowed(const struct fl__pending *p)
{
    return fl__login_allows(p->client, p->command, p->args, p->arg_count);
}

/* The call has read its streams, and found nothing to reply. The first such read counts as their use. */
static void begin_waiting(struct fl__waiter *waiter)
{
    const struct fl__pending *p = waiter->pending;
    if (!waiter->may_time_out && p->client != NULL && !p->client->no_touch)
        fl__stream_aim_use(p->server->store, waiter->database, &waiter->aim, p->args);
    waiter->may_time_out = true;
}

/* -------------------------------------------------------------------------------------------------- XREAD */

bool fl__stream_reader_sleeps(struct fl__pending *p)
{
    struct fl_server *server = p->server;
    struct fl__waiter *waiter = p->waiter;
    uint32_t k;
    waiter->is_new = false;
    if (fl__stream_waiters_can_look(server)) {
        const enum fl__stream_prospect prospect = look(waiter, &k);
        const bool is_refused =
            !waiter->may_time_out && (prospect == FL__STREAM_WRONG_TYPE || !is_allowed(p));
        if (prospect == FL__STREAM_HAS_ENTRIES || is_refused) {
            if (waiter->may_time_out)
                p->started = server->now; /* The time that it has slept is no work. */
            return false;
        }
        if (!waiter->may_time_out) {
            char *texts = p->data + p->size - fl__stream_aim_resolve_size(&waiter->aim, p->args);
            fl__stream_aim_resolve(server->store, waiter->database, &waiter->aim, p->args, texts);
        }
        begin_waiting(waiter);
        p->request.time_us = 0; /* Only the first look needs the log's clock to reach the leader's. */
    }
    p->confirmed = false;
    return true;
}

static void look_at_reader(struct fl__waiter *waiter)
{
    struct fl_server *server = waiter->pending->server;
    uint32_t k;
    if (waiter->is_new || (waiter->may_time_out && look(waiter, &k) != FL__STREAM_HAS_ENTRIES))
        return;
    fl__link_append(&server->waiters->woken, &waiter->woken);
    fl__server_kick(server);
}

/* --------------------------------------------------------------------------------------------- XREADGROUP */

/* A call that has not waited yet gets the errors of a call without BLOCK. */
static void refuse(struct fl__waiter *waiter, enum fl__stream_prospect prospect, uint32_t k)
{
    struct fl__pending *p = waiter->pending;
    const struct fl__bytes group = p->args[waiter->aim.group];
    p->started = p->server->now;
    struct fl__reply *reply = fl__pending_reply(p);
    if (!fl__login_permits(p->client, p->command, p->args, p->arg_count, false, reply))
        ; /* The client may not learn what became of the key. */
    else if (prospect == FL__STREAM_COMPACTED)
        fl__stream_group_reply_compacted(p->server->store, waiter->database, p->args[k], group, reply);
    else if (waiter->may_time_out)
        fl__reply_error(reply, prospect == FL__STREAM_NO_GROUP ? ERROR_GROUP_GONE : ERROR_KEY_GONE);
    else if (prospect == FL__STREAM_WRONG_TYPE)
        fl__reply_error(reply, FL__ERROR_TYPE);
    else
        fl__reply_error_format(reply, ERROR_NO_GROUP, FL__SHOWN(p->args[k]), FL__SHOWN(group));
    fl__pending_end(p);
}

/* The estimate is this node's clock plus an offset. An entry that this node applies late gives an offset that
 * is too low, so the highest offset is kept. */
static int64_t estimate_log_clock_ms(struct fl_server *server)
{
    struct fl__waiters *waiters = server->waiters;
    const int64_t ahead_us = (int64_t)(fl__store_time_us(server->store) - waiters->applied_at);
    if (ahead_us > waiters->clock_ahead_us)
        waiters->clock_ahead_us = ahead_us;
    return ((int64_t)server->now + waiters->clock_ahead_us) / 1000;
}

/* This node's estimate of the log's clock may be far behind after a restart. So a call with CLAIM begins with
 * an entry whenever any entry is pending. */
static void plan_entry(struct fl__waiter *waiter)
{
    struct fl_server *server = waiter->pending->server;
    struct fl__waiters *waiters = server->waiters;
    const struct fl__consumer_times times =
        fl__stream_aim_times(server->store, waiter->database, &waiter->aim, waiter->pending->args);
    const int64_t now_ms = estimate_log_clock_ms(server);
    if (!waiter->may_time_out)
        waiter->is_announcing = times.seen_ms <= now_ms - FL__SEEN_LAG_MS || times.claimable_ms != INT64_MAX;
    else if (fl__link_is_alone(&waiter->due))
        waiter->is_announcing = false;
    if (waiter->is_announcing || times.claimable_ms <= now_ms) {
        /* The estimate is too high if the log's clock has paused. It must not cause entry after entry. */
        waiters->clock_ahead_us = INT64_MIN;
        fl__link_append(&waiters->due, &waiter->due);
        fl__server_kick(server);
    }
    if (waiter->aim.claim_ms < 0)
        return;
    uint64_t wait_ms = fl__at_most((uint64_t)waiter->aim.claim_ms, CLAIM_LOOK_MS);
    wait_ms = times.claimable_ms > now_ms ? fl__at_most(wait_ms, (uint64_t)(times.claimable_ms - now_ms)) : 0;
    waiter->claim_at = server->now + 1000 * wait_ms;
}

static bool look_at_consumer(struct fl__waiter *waiter)
{
    struct fl_server *server = waiter->pending->server;
    uint32_t k;
    const enum fl__stream_prospect prospect = look(waiter, &k);
    if (prospect == FL__STREAM_HAS_ENTRIES) {
        for (uint32_t place = 0; place < waiter->place_count; place++)
            fl__waiters_mark(server->waiters, waiter->places[place].queue);
        fl__server_kick(server);
        return true;
    }
    if (waiter->is_new) /* This node may not know the group yet. */
        return true;
    if (prospect != FL__STREAM_NOTHING_NEW || (!waiter->may_time_out && !is_allowed(waiter->pending))) {
        refuse(waiter, prospect, k);
        return false;
    }
    plan_entry(waiter);
    begin_waiting(waiter);
    return true;
}

bool fl__stream_waiter_look(struct fl__waiter *waiter)
{
    if (!fl__stream_waiters_can_look(waiter->pending->server))
        return true;
    if (waiter->aim.group != 0)
        return look_at_consumer(waiter);
    look_at_reader(waiter);
    return true;
}

/* ---------------------------------------------------------------------------------------- changed streams */

static bool is_gone(struct fl_server *server, const struct fl__wait_queue *queue,
                    const struct fl__wait_group *group)
{
    uint64_t count;
    const enum fl__stream_prospect prospect = fl__stream_group_look(
        server->store, queue->database, fl__wait_queue_key(queue), fl__wait_group_name(group), &count);
    return prospect != FL__STREAM_NOTHING_NEW && prospect != FL__STREAM_HAS_ENTRIES;
}

/* All readers are woken, but the consumers of a group only if they have lost it: log entries serve them. */
static void wake_queue(struct fl_server *server, struct fl__wait_queue *queue)
{
    for (struct fl__link *link = queue->groups.next; link != &queue->groups; link = link->next) {
        struct fl__wait_group *group = fl__container(link, struct fl__wait_group, of_queue);
        if (group->has_name && !is_gone(server, queue, group))
            continue;
        for (struct fl__link *place = group->places.next; place != &group->places; place = place->next) {
            struct fl__waiter *waiter = fl__container(place, struct fl__queue_place, of_queue)->waiter;
            if (!waiter->is_new)
                fl__link_append(&server->waiters->woken, &waiter->woken);
        }
    }
}

struct fl__waiter *fl__stream_waiters_next(struct fl_server *server)
{
    struct fl__waiters *waiters = server->waiters;
    while (!fl__link_is_alone(&waiters->changed) && !server->task.is_paused) {
        struct fl__wait_queue *queue = fl__container(waiters->changed.next, struct fl__wait_queue, changed);
        fl__link_remove(&queue->changed);
        if (fl__stream_waiters_can_look(server)) /* Otherwise all waiters are looked at later. */
            wake_queue(server, queue);
    }
    if (fl__link_is_alone(&waiters->woken))
        return NULL;
    struct fl__waiter *waiter = fl__container(waiters->woken.next, struct fl__waiter, woken);
    fl__link_remove(&waiter->woken);
    return waiter;
}

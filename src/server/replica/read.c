/* read.c - reads: the moment that each waits for, and the clock that it needs.
 *
 * A read asks the node for a moment at which the state holds everything that was acknowledged before; then it
 * is executed. Reads of one client are executed in their order. Keys expire by the log's clock alone, and
 * that may be behind the leader's, which came with the node's answer: where the difference decides, a tick is
 * proposed first, one for all reads that wait for one, and the read is looked at again once it is applied. It
 * needs no second moment: the state only moves forward.
 *
 * A read that may be long is a task, and pauses (task.h). Many short ones leave the node its turns.
 *
 * With `reads stale` there is neither: a read is executed at once, as long as the node serves. But who
 * subscribes waits for a moment even then, so that nobody hears what was published before
 * (docs/design/server.md#pubsub). */
#include "server/replica/read.h"

#include "keyspace/apply/apply.h"
#include "keyspace/eviction/key_use.h"
#include "keyspace/store/database.h"
#include "keyspace/store/forecast.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "resp/resp.h"
#include "server/blocking/piggyback.h"
#include "server/blocking/stream_waiters.h"
#include "server/blocking/waiters.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/multi.h"
#include "server/connection/pending.h"
#include "server/connection/watch.h"
#include "server/replica/dispatch.h"
#include "server/replica/task_pause.h"
#include "server/state/loading.h"
#include "server/state/server.h"

#define WORK_MAX (64u << 20) /* Of the reads of one turn, as fl__store_work() counts it. */

/* ------------------------------------------------------------------------------------------------- asking */

void fl__read_ask(struct fl__pending *p)
{
    struct fl_server *server = p->server;
    int result = fl__server_obstacle(server);
    if (result == FL_OK && server->options.reads == FL_READS_STALE && !p->subscribes &&
        fl__loading_may_read_stale(server)) {
        p->confirmed = true;
        fl__read_advance(p->client);
        return;
    }
    p->with_node = result == FL_OK;
    if (result == FL_OK)
        result = fl_node_read(server->node, &p->request);
    if (result < 0) {
        p->with_node = false;
        fl__pending_fail(p, result);
    }
}

/* False: it was not even begun. */
static bool read_keys(struct fl__client *client, enum fl__pending_kind kind,
                      const struct fl__command *command, const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__pending *p = fl__pending_begin_call(client, kind, command);
    if (p == NULL)
        return false;
    if (!fl__pending_reserve(p, fl__args_size(args, arg_count))) {
        fl__pending_fail(p, FL_ENOMEM);
        return true;
    }
    p->args = fl__args_pack(p->data, args, arg_count);
    p->arg_count = arg_count;
    fl__read_ask(p);
    return true;
}

void fl__read_begin(struct fl__client *client, const struct fl__command *command,
                    const struct fl__bytes *args, uint32_t arg_count)
{
    bool is_keys = command->class != FL__CLASS_SUBSCRIBE;
    (void)read_keys(client, is_keys ? FL__PENDING_READ : FL__PENDING_SUBSCRIBE, command, args, arg_count);
}

void fl__read_watch(struct fl__client *client, const struct fl__command *command,
                    const struct fl__bytes *args, uint32_t arg_count)
{
    if (!read_keys(client, FL__PENDING_WATCH, command, args, arg_count))
        fl__watch_failed(client);
}

/* ---------------------------------------------------------------------------------------------- executing */

static bool needs_tick(const struct fl__pending *p)
{
    struct fl__store *store = p->server->store;
    if (p->server->options.reads == FL_READS_STALE || p->kind == FL__PENDING_SUBSCRIBE)
        return false;
    if (p->kind != FL__PENDING_READ_TRANSACTION) {
        fl__store_set_asker(store, &p->client->login.sender);
        const bool needs_tick =
            fl__store_needs_tick(store, p->command, p->args, p->arg_count, p->request.time_us);
        fl__store_set_asker(store, NULL);
        return needs_tick;
    }
    return fl__store_transaction_needs_tick(store, (struct fl__bytes){p->data, p->size}, p->request.time_us);
}

/* By the rights that its user has at this moment. False: complained. */
static bool is_permitted(struct fl__pending *p, struct fl__reply *reply)
{
    if (p->client == NULL)
        return true;
    if (!p->client->login.is_confirmed && !fl__login_still_fits(p->client))
        fl__error(reply, FL__CODE_UNCONFIRMED,
                  "the users have changed before %s could confirm your login; not read, log in again",
                  p->server->settings.name);
    else if (p->kind == FL__PENDING_READ_TRANSACTION || /* The store looks at each call. */
             fl__login_permits(p->client, p->command, p->args, p->arg_count, false, reply))
        return true;
    if (p->kind == FL__PENDING_WATCH)
        fl__watch_failed(p->client);
    return false;
}

void fl__read_execute(void *pending)
{
    struct fl__pending *p = pending;
    struct fl_server *server = p->server;
    struct fl__store *store = p->server->store;
    struct fl__reply *reply = fl__pending_reply(p);
    uint64_t seed = p->server->reads->seed += UINT64_C(0x9e3779b97f4a7c15); /* Another one for each read. */
    if (!is_permitted(p, reply)) {
        fl__pending_end(p);
        return;
    }
    const bool is_no_use = p->client != NULL && p->client->no_touch;
    if (is_no_use)
        (void)fl__key_use_ignore(store, true);
    server->task.read = p;
    if (p->kind == FL__PENDING_READ) {
        fl__store_set_asker(store, p->client != NULL ? &p->client->login.sender : NULL);
        fl__store_read(store, p->command, p->args, p->arg_count, seed, reply);
        fl__store_set_asker(store, NULL);
    } else if (p->kind == FL__PENDING_WATCH) {
        fl__watch_execute(p, reply);
    } else if (p->kind == FL__PENDING_SUBSCRIBE) {
        p->command->local(p->client, reply, p->args, p->arg_count);
    } else {
        struct fl__context context = {.level = UINT32_MAX, /* What there is may be read. */
                                      .seed = seed,
                                      .hole = fl__transaction_hole,
                                      .answered = fl__pending_count_answer,
                                      .selected = fl__transaction_selected,
                                      .owner = p};
        fl__store_read_transaction(store, &context, (struct fl__bytes){p->data, p->size}, reply);
    }
    server->task.read = NULL;
    if (is_no_use)
        (void)fl__key_use_ignore(store, false);
    server->reads->work += fl__store_work(store);
    fl__pending_end(p);
}

/* Why no tick will come; FL_OK if one may. */
static int tick_obstacle(const struct fl_server *server)
{
    return server->tick->is_open ? FL_OK : fl__server_obstacle(server);
}

static void wait_for_tick(struct fl__client *client)
{
    struct fl_server *server = client->server;
    fl__link_append(&server->clients.ticking, &client->tick);
    server->tick->is_wanted = true;
    fl__server_kick(server);
}

/* Such a read cannot take long, and does without the switch of stacks. */
static bool is_quick(const struct fl__pending *p)
{
    return (p->command->flags & FL__FAST) && p->command->first_key > 0 && p->size <= sizeof p->room;
}

/* Whether the read is an XREAD BLOCK that has nothing to reply. If its time is over, it ends here. */
static bool sleeps(struct fl__pending *p)
{
    if (p->waiter == NULL || !fl__stream_reader_sleeps(p))
        return false;
    fl__waiter_look(p->server, p->waiter);
    return true;
}

void fl__read_advance(struct fl__client *client)
{
    if (client == NULL)
        return;
    for (;;) {
        struct fl__pending *p = client->first;
        if (p == NULL || !fl__pending_is_read(p) || !p->confirmed || fl__client_is_full(client))
            return;
        struct fl__task *task = &client->server->task;
        if (task->blocks_reads) {
            fl__task_wait(client);
            return;
        }
        if (client->server->reads->work > WORK_MAX) {
            fl__client_resume_soon(client);
            return;
        }
        if (needs_tick(p)) {
            const int obstacle = tick_obstacle(client->server);
            if (obstacle == FL_OK) {
                wait_for_tick(client);
                return;
            }
            fl__pending_fail(p, obstacle);
            continue;
        }
        task->client = client;
        if (is_quick(p))
            fl__read_execute(p);
        else if (sleeps(p) || !fl__task_run(task, fl__read_execute, p))
            return;
    }
}

void fl__read_wake(struct fl_server *server)
{
    for (struct fl__waiter *waiter; (waiter = fl__stream_waiters_next(server)) != NULL;) {
        struct fl__pending *p = waiter->pending;
        if (p->kind == FL__PENDING_READ) {
            p->confirmed = true;
            fl__read_advance(p->client);
        } else {
            fl__waiter_look(server, waiter);
        }
    }
}

/* It was confirmed, but the log's clock never got there. */
static void expire_read(struct fl__pending *p)
{
    struct fl__client *client = p->client;
    fl__pending_fail(p, FL_EUNAVAILABLE);
    fl__read_advance(client);
}

void fl__read_retry(struct fl__client *client)
{
    struct fl__pending *p = client->first;
    if (!fl__pending_is_read(p) || !p->confirmed)
        return; /* What waited was answered by a write behind it. */
    const struct fl_server *server = client->server;
    if (p == server->task.read)
        return;
    /* A tick waits for long work. */
    const fl_time_us since = p->started > server->task.paused_at ? p->started : server->task.paused_at;
    if (server->now - since >= fl__server_request_timeout(server))
        expire_read(p);
    else if (tick_obstacle(server) != FL_OK)
        fl__read_advance(client);
    else
        wait_for_tick(client);
}

/* ----------------------------------------------------------------------------------------------- barriers */

static void begin_barrier(struct fl_server *server)
{
    struct fl__barrier *barrier = &server->reads->barrier;
    barrier->begun++;
    if (server->availability.reads_wait_since == 0)
        server->availability.reads_wait_since = server->now;
    barrier->is_open =
        fl__server_obstacle(server) == FL_OK && fl_node_read(server->node, &barrier->request) == FL_OK;
    if (!barrier->is_open)
        barrier->done = barrier->begun;
}

uint64_t fl__barrier_ask(struct fl_server *server)
{
    struct fl__barrier *barrier = &server->reads->barrier;
    barrier->wanted = barrier->begun + 1; /* One that is under way may have had its moment. */
    if (!barrier->is_open)
        begin_barrier(server);
    return barrier->wanted;
}

void fl__barrier_answered(struct fl_server *server, int outcome)
{
    struct fl__barrier *barrier = &server->reads->barrier;
    barrier->is_open = false;
    barrier->done = barrier->begun;
    if (outcome == FL_OK && !server->availability.broken) {
        barrier->passed = barrier->begun;
        barrier->passed_at = server->now;
        server->availability.reads_wait_since = 0;
    }
    fl__server_kick(server);
}

void fl__barrier_go_on(struct fl_server *server)
{
    if (!server->reads->barrier.is_open && server->reads->barrier.wanted > server->reads->barrier.begun)
        begin_barrier(server);
}

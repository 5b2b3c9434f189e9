/* dispatch.c - writes and ticks: what is proposed to the node, and what its answers mean, to reads too.
 *
 * A write becomes a log entry; when the entry is applied here, its answer is computed straight into the
 * client's output.
 *
 * The log's clock moves with ticks; reads and WAITs that stand on the server's list look again after one, and
 * at each round. */
#include "server/replica/dispatch.h"

#include "admin/state/admin.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/apply/apply.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/served_format.h"
#include "keyspace/store/once_tokens.h"
#include "keyspace/store/store.h"
#include "server/blocking/piggyback.h"
#include "server/blocking/waiters.h"
#include "server/connection/audit.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/monitors.h"
#include "server/connection/multi.h"
#include "server/connection/output.h"
#include "server/connection/pending.h"
#include "server/monitor/publisher.h"
#include "server/monitor/stats.h"
#include "server/replica/copy_room.h"
#include "server/replica/overload.h"
#include "server/replica/pipelined_reads.h"
#include "server/replica/read.h"
#include "server/replica/script.h"
#include "server/replica/wait.h"
#include "server/state/server.h"

#define LARGE_PART 256 /* Of what the node lets wait: more than that is a large write. */
#define SPARE_PART 16  /* Of the same: room that large writes leave. */
#define TOKENS_PART 8  /* Of maxmemory: above the limit, ONCE takes no new token if its tokens need more. */

/* ------------------------------------------------------------------------------------------------- writes */

void fl__dispatch_propose(struct fl__pending *p, const void *data, size_t size)
{
    int result = fl__server_obstacle(p->server);
    if (result == FL_OK && !fl__copy_room_fits_request(p)) {
        fl__piggyback_failed(p, FL_ENOMEM);
        fl__error(
            fl__pending_reply(p), FL__CODE_MEMORY_MAX,
            "this node has no room for a request of %zu MiB and the data that it may create: send at most 8 MiB at a time, or give the node more memory (ulimit, cgroup); not done",
            size >> 20);
        fl__pending_end(p);
        return;
    }
    p->with_node = result == FL_OK;
    if (result == FL_OK)
        result = fl_node_propose(p->server->node, &p->request, data, size);
    if (result < 0) {
        p->with_node = false;
        fl__piggyback_failed(p, result);
        fl__pending_fail(p, result);
    } else {
        fl__overload_proposed(p);
    }
}

/* Large writes stand in line, or those who have just been answered would always be first; and they leave some
 * room, so that small ones need not wait with them. */
bool fl__dispatch_has_room(struct fl__client *client, size_t size)
{
    struct fl_server *server = client->server;
    struct fl__link *crowded = &server->clients.crowded;
    uint64_t all = server->options.node.pending_size_max;
    bool is_large = size > all / LARGE_PART;
    if (fl__server_obstacle(server) != FL_OK)
        return true; /* What is wrong is for the proposal to say. */
    if (fl__link_is_alone(&client->crowd) && fl__overload_holds(client))
        return false;
    bool is_first = fl__link_is_alone(crowded) || crowded->next == &client->crowd;
    if ((is_first || !is_large) &&
        fl_node_has_room(server->node, is_large ? size + all / SPARE_PART : size)) {
        fl__client_leave_line(client);
        return true;
    }
    fl__link_append(crowded, &client->crowd);
    return false;
}

void fl__dispatch_room(void *context, struct fl_node *node)
{
    struct fl_server *server = context;
    (void)node;
    for (struct fl__link *link = server->clients.crowded.next; link != &server->clients.crowded;
         link = link->next)
        fl__client_resume_soon(fl__container(link, struct fl__client, crowd));
}

const char *fl__dispatch_tokens_advice(bool may_grow)
{
    if (may_grow)
        return "";
    return " ONCE tokens and their replies take more than an eighth of it: wait until tokens expire, give new "
           "ones a shorter PX, or send the command without ONCE.";
}

static void refuse_growth(struct fl__client *client, const struct fl__command *command)
{
    struct fl__pending *p = fl__pending_begin_call(client, FL__PENDING_TEXT, command);
    if (p == NULL)
        return;
    struct fl__reply *reply = fl__pending_reply(p);
    size_t before = reply != NULL ? reply->size : 0;
    fl__error(reply, FL__CODE_MEMORY_MAX, "command not allowed when used memory > 'maxmemory'.%s",
              fl__dispatch_tokens_advice(fl__command_adds_data(command)));
    fl__client_count_rejected(client, command,
                              reply != NULL ? fl__reply_since(reply, before) : (struct fl__bytes){0});
    fl__pending_end(p);
}

bool fl__dispatch_is_too_much(const struct fl__client *client, bool may_grow)
{
    struct fl_server *server = client->server;
    if (!fl__server_is_over_memory(server))
        return false;
    if (!fl__once_is_set(&client->once))
        return may_grow;
    if (fl__store_knows_token(server->store, client->once.token))
        return false; /* What was done already only gets its reply again. */
    /* Workers may drain a queue with ONCE. */
    return may_grow || fl__once_tokens_memory(server->store) > server->options.memory_max / TOKENS_PART;
}

static bool refuses_growth(struct fl__client *client, const struct fl__command *command)
{
    const bool is_refused = fl__dispatch_is_too_much(client, fl__command_adds_data(command));
    if (is_refused)
        refuse_growth(client, command);
    return is_refused;
}

void fl__dispatch_write(struct fl__client *client, const struct fl__command *command,
                        const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__piggyback along;
    if (refuses_growth(client, command))
        return;
    struct fl__pending *p = fl__pending_begin_call(client, FL__PENDING_WRITE, command);
    if (p == NULL)
        return;
    if (fl__login_is_changed_by(command))
        client->flight = FL__FLIGHT_ALONE;
    struct fl__sender sender = fl__script_sender(client, command);
    const struct fl__copy_room room = fl__copy_room_for_call(client, command, args, arg_count);
    sender.room = room.granted;
    fl__copy_room_take(p, room);
    fl__piggyback_begin(&along, false);
    fl__piggyback_of(client->server, &along, sender.database, command, args, arg_count);
    size_t along_size = fl__piggyback_size(&along), once_size = fl__payload_once_size(&client->once);
    size_t head_size = along_size + once_size + fl__payload_sender_size(&sender);
    if (!fl__pending_reserve(p, head_size + fl__payload_command_size(args, arg_count))) {
        fl__piggyback_leave(client->server, &along);
        fl__pending_fail(p, FL_ENOMEM);
        return;
    }
    if (head_size > 0) {
        fl__piggyback_write(client->server, &along, p->data);
        fl__payload_once_write(p->data + along_size, &client->once);
        fl__payload_sender_write(p->data + along_size + once_size, &sender);
    }
    fl__payload_command_write(p->data + head_size, args, arg_count);
    fl__dispatch_propose(p, p->data, p->size);
}

/* ------------------------------------------------------------------------------------------------- upkeep */

bool fl__dispatch_may_keep_up(struct fl_server *server, const struct fl__upkeep *upkeep, size_t size)
{
    return !upkeep->is_open && !upkeep->has_failed && fl__server_obstacle(server) == FL_OK &&
           fl_node_has_room(server->node, size);
}

void fl__dispatch_keep_up(struct fl_server *server, struct fl__upkeep *upkeep, const void *data, size_t size)
{
    upkeep->is_open = fl_node_propose(server->node, &upkeep->request, data, size) == FL_OK;
    upkeep->has_failed = !upkeep->is_open;
    upkeep->was_applied = false;
}

static void end_upkeep(struct fl_server *server, struct fl_request *request, bool is_applied)
{
    struct fl__upkeep *upkeep = fl__container(request, struct fl__upkeep, request);
    upkeep->is_open = false;
    upkeep->was_applied = is_applied;
    upkeep->has_failed = !is_applied;
    if (is_applied)
        fl__server_kick(server);
}

/* -------------------------------------------------------------------------------------------------- ticks */

void fl__dispatch_tick(struct fl_server *server)
{
    server->tick->is_wanted = false;
    if (server->tick->is_open || fl__server_obstacle(server) != FL_OK)
        return;
    struct fl__bytes data = fl__payload_tick();
    /* A refusal is made good by the next round, which asks again while somebody waits. */
    server->tick->is_open =
        fl_node_propose(server->node, &server->tick->request, data.data, data.size) == FL_OK;
}

/* A tick frees a limited number of expired keys. While more are overdue, the leader's next tick follows at
 * once. A read may have paused, and then the next round sees to that. */
static void maybe_tick_again(struct fl_server *server)
{
    const struct fl__store *store = server->store;
    if (store == NULL || !(server->availability.is_leader || server->availability.is_drained) ||
        fl__store_deadline_us(store) > fl__store_time_us(store))
        return;
    server->tick->is_wanted = true;
    fl__server_kick(server);
}

/* The log's clock moved: looks again at the reads that waited for that. */
static void advance_all(struct fl_server *server)
{
    struct fl__link waiting;
    fl__link_take_all(&server->clients.ticking, &waiting);
    while (!fl__link_is_alone(&waiting)) {
        struct fl__client *client = fl__container(waiting.next, struct fl__client, tick);
        fl__link_remove(&client->tick);
        if (client->first != NULL && client->first->kind == FL__PENDING_WAIT)
            fl__link_append(&server->clients.ticking, &client->tick);
        else
            fl__read_advance(client);
    }
}

void fl__dispatch_round(struct fl_server *server)
{
    struct fl__link waiting;
    fl__link_take_all(&server->clients.ticking, &waiting);
    while (!fl__link_is_alone(&waiting)) {
        struct fl__client *client = fl__container(waiting.next, struct fl__client, tick);
        struct fl__pending *p = client->first;
        fl__link_remove(&client->tick);
        if (p == NULL)
            continue;
        if (p->kind == FL__PENDING_WAIT)
            fl__wait_resume(client);
        else
            fl__read_retry(client);
    }
}

/* ------------------------------------------------------------------------------------------------ answers */

static void break_server(struct fl_server *server, fl_index index)
{
    if (server->availability.broken)
        return;
    server->availability.broken = true;
    server->availability.is_leader = false;
    server->publisher->is_due = true;
    fl__server_log(
        server, FL_LOG_ERROR,
        "memory ran out while entry %llu was applied: this node accepts no more commands; restart it with "
        "more memory (it still votes and keeps the log)",
        (unsigned long long)index);
    fl_node_abandon(server->node, "memory ran out while it was applied");
}

static void dismiss_clients(struct fl_server *server)
{
    server->logins->users_seen = server->users->changes;
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next) {
        struct fl__client *client = fl__container(link, struct fl__client, all);
        if (!client->login.is_confirmed && client->subscriber == NULL && !client->is_monitor)
            continue; /* confirm.c checks it again. */
        const struct fl__user *user = fl__login_of(client);
        if (user == NULL && client->login.proof.is_certificate_user && client->depth > 0)
            fl__client_cut(client, NULL); /* A revoked certificate gets no reply, not even to a BLPOP. */
        else if (user == NULL || !server->hooks->may_stay_subscribed(client, user))
            fl__client_finish(client);
    }
}

static void review_users(struct fl_server *server)
{
    if (server->logins->users_seen != server->users->changes)
        dismiss_clients(server);
}

void fl__users_review(struct fl_server *server)
{
    if (!fl__users_are_changing(server))
        review_users(server);
}

/* Who is connected may be affected: that is looked at once nothing is being answered. */
static void notice_users(struct fl_server *server)
{
    if (server->users->changes != server->logins->users_seen)
        fl__server_kick(server);
}

static void on_answered(void *owner, const struct fl__command *command, struct fl__bytes reply)
{
    const struct fl__pending *p = owner;
    fl__pending_count_answer(owner, command, reply);
    if (p->audit != NULL)
        fl__audit_note(p->audit, command, reply);
}

/* `entry` is not used after a pause. */
static void apply_entry(struct fl_server *server, const struct fl_entry *entry, struct fl__pending *p,
                        struct fl__reply *reply)
{
    struct fl__context context = {
        .time_us = entry->time_us,
        .wall_ahead_us = (int64_t)(entry->wall_us - entry->time_us),
        .level = entry->level,
        .restored_us = entry->restored_us,
        .seed = entry->seed,
        .index = entry->index,
        .hole = p != NULL && p->holes != NULL && p->client != NULL ? fl__transaction_hole : NULL,
        .answered = on_answered,
        .selected = fl__transaction_selected,
        .owner = p,
    };
    const struct fl__bytes data = {entry->data, entry->size};
    size_t before = reply != NULL ? reply->size : 0;
    struct fl__served_listener served_listener;
    context.served_listener = fl__piggyback_listener(server, entry->index, &served_listener);
    int result = fl__store_apply(server->store, &context, data, reply);
    fl__piggyback_applied(server, data);
    notice_users(server);
    if (result != FL_ENOMEM)
        return;
    break_server(server, context.index);
    if (reply != NULL) {
        reply->size = before;
        reply->failed = false;
        fl__error(reply, FL__CODE_ANSWER_LOST,
                  "written, but its reply is lost: memory ran out; read from another node");
    }
}

void fl__dispatch_prefetch(void *context, const struct fl_io_buffer *commands, uint32_t count)
{
    const struct fl_server *server = context;
    struct fl__bytes entries[FL_PREFETCH_MAX];
    _Static_assert(FL_PREFETCH_MAX <= FL__PREFETCH_MAX, "the keyspace takes all at once");
    if (server->task.is_paused)
        return;
    for (uint32_t k = 0; k < count; k++)
        entries[k] = (struct fl__bytes){commands[k].data, commands[k].size};
    fl__store_prefetch(server->store, entries, count);
}

/* The task of an entry. */
static void run_entry(void *context)
{
    struct fl_server *server = context;
    struct fl__task *task = &server->task;
    const struct fl_entry *entry = task->entry;
    review_users(server); /* This entry may publish what the one before has forbidden to hear. */
    server->stats->applied_commands += entry->data != NULL;
    if (task->request == NULL || task->request->owner == NULL) {
        task->client = NULL;
        if (server->observer_count > 0)
            fl__monitors_show_entry(server, (struct fl__bytes){entry->data, entry->size});
        apply_entry(server, entry, NULL, NULL);
        if (task->request != NULL && task->request != &server->tick->request)
            end_upkeep(server, task->request, true);
        return;
    }
    struct fl__pending *p = task->request->owner;
    task->client = p->client;
    if (p->client != NULL && p->client->first != p) {
        task->held_entry = *entry; /* A read may pause, and the node's copy is gone then. */
        entry = &task->held_entry;
        fl__pipelined_reads_settle(p, entry);
    }
    struct fl__client *client = p->client;
    p->with_node = false;
    if (p->kind == FL__PENDING_PROBE) {
        apply_entry(server, entry, NULL, NULL);
        fl__reply_ok(fl__pending_reply(p));
    } else {
        const fl_index index = entry->index;
        fl__overload_applying(p);
        apply_entry(server, entry, p, fl__pending_reply(p));
        fl__overload_applied(p);
        if (client != NULL)
            client->last_write = index;
    }
    fl__piggyback_came(p);
    fl__pending_end(p);
}

/* Reads that waited for the entry's clock, or stood behind it, may have had their moment long ago. */
static void advance_reads(struct fl_server *server)
{
    if (server->task.request == &server->tick->request) {
        server->tick->is_open = false;
        advance_all(server);
        maybe_tick_again(server);
    } else if (server->task.client != NULL && server->task.client->first != NULL) {
        fl__read_advance(server->task.client);
    }
    if (!fl__link_is_alone(&server->waiters->changed)) /* Now, because the next entry may trim the stream. */
        fl__read_wake(server);
}

static void hold(struct fl_server *server, const struct fl_entry *entry, enum fl__held held)
{
    server->task.held_entry = *entry;
    server->task.entry = &server->task.held_entry;
    server->task.held = held;
    server->task.is_reported = false;
    server->task.worked_at = server->task.begun_at = server->now;
    fl__admin_set_reading(fl__admin_of(server->node), held == FL__HELD_WAITING);
    fl_node_hold(server->node, NULL);
}

void fl__dispatch_apply(void *context, const struct fl_entry *entry, struct fl_request *request)
{
    struct fl_server *server = context;
    struct fl__task *task = &server->task;
    task->entry = entry;
    task->request = request;
    task->level = entry->level;
    if (task->is_paused)
        hold(server, entry, FL__HELD_WAITING);
    else if (!fl__task_run(task, run_entry, server))
        hold(server, entry, FL__HELD_BEGUN);
    else
        advance_reads(server);
}

bool fl__dispatch_begin_held(struct fl_server *server)
{
    fl__admin_set_reading(fl__admin_of(server->node), false);
    server->task.held = FL__HELD_BEGUN;
    server->task.begun_at = server->now;
    return fl__task_run(&server->task, run_entry, server);
}

void fl__dispatch_end_held(struct fl_server *server)
{
    server->task.held = FL__HELD_NOTHING;
    (void)fl_node_go_on(server->node, true); /* The task has answered the request. */
    advance_reads(server);
}

void fl__dispatch_answer(void *context, struct fl_request *request, int outcome)
{
    struct fl_server *server = context;
    if (server->task.held != FL__HELD_NOTHING && request == server->task.request)
        return; /* The node's time-out has passed, but the entry's task will give the reply. */
    if (request == &server->tick->request) {
        /* Who waits for it stays on the list; the next round asks again, or gives up. */
        server->tick->is_open = false;
        return;
    }
    if (request == &server->reads->barrier.request) {
        fl__barrier_answered(server, outcome);
        return;
    }
    if (request->owner == NULL) {
        end_upkeep(server, request, false);
        return;
    }
    struct fl__pending *p = request->owner;
    if (p == server->task.read) { /* It is being answered ahead of an entry. */
        p->with_node = false;
        return;
    }
    /* That may cut its client off, and a call that is not with the node goes with it. */
    if ((p->kind == FL__PENDING_WRITE || p->kind == FL__PENDING_PROBE) && fl__outcome_is_unknown(outcome))
        fl__pipelined_reads_give_up(p);
    struct fl__client *client = p->client;
    p->with_node = false;
    if (p->kind == FL__PENDING_WAIT) {
        server->now = server->io->vtable->now(server->io);
        fl__wait_answered(p, outcome);
        return;
    }
    if (p->kind == FL__PENDING_BLOCKED) {
        fl__piggyback_answered(p, outcome);
        return;
    }
    fl__overload_failed(p);
    fl__piggyback_failed(p, outcome);
    if (client == NULL || outcome != FL_OK)
        fl__pending_fail(p, outcome);
    else
        p->confirmed = true;
    /* A failed read may have stood before others that are confirmed. */
    fl__read_advance(client);
}

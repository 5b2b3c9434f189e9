/* life.c - the server's life, from its opening to its end: a node whose state machine is the keyspace, and a
 * port for clients.
 *
 * Opening: listen first, so that a port in use is found before the data directory is touched. While the log
 * is read, which may take long, clients are told so, and the web port has something to show. Closing: the
 * node answers what is open, those answers are sent, and then the clients' connections end.
 *
 * Three things drive it besides clients and the node: the flush hook, which sends what a batch of events has
 * gathered; the kick, which does what the node's answers made possible; and the round, ten times a second,
 * for everything that has a time limit.
 *
 * A witness (host/witness/witness.h) is a server without a Redis port, whose store stays empty. It runs for
 * the sake of its status, and fl__server_obstacle() keeps it from asking its node for anything. */
#include <fairlead/placement.h>

#include "base/hex.h"
#include "keyspace/apply/apply.h"
#include "keyspace/apply/known_answers.h"
#include "keyspace/eviction/key_use.h"
#include "keyspace/script/sandbox_space.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "server/admin/drain.h"
#include "server/admin/fatal.h"
#include "server/admin/join_gate.h"
#include "server/admin/node_commands.h"
#include "server/admin/password_reset.h"
#include "server/admin/password_rotation.h"
#include "server/admin/unserved.h"
#include "server/blocking/requeue.h"
#include "server/blocking/waiters.h"
#include "server/commands/acl.h"
#include "server/commands/blocking.h"
#include "server/commands/control.h"
#include "server/commands/memory.h"
#include "server/config/setting.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/monitors.h"
#include "server/connection/output.h"
#include "server/discovery/places.h"
#include "server/discovery/sentinel.h"
#include "server/monitor/history.h"
#include "server/monitor/publisher.h"
#include "server/monitor/slowlog.h"
#include "server/monitor/stats.h"
#include "server/options.h"
#include "server/pubsub/counts.h"
#include "server/pubsub/notify.h"
#include "server/pubsub/pubsub.h"
#include "server/replica/dispatch.h"
#include "server/replica/eviction.h"
#include "server/replica/overload.h"
#include "server/replica/read.h"
#include "server/replica/resync.h"
#include "server/replica/save.h"
#include "server/replica/snapshot.h"
#include "server/replica/task_pause.h"
#include "server/session/backlog.h"
#include "server/session/confirm.h"
#include "server/session/input.h"
#include "server/session/log_users.h"
#include "server/session/shutdown.h"
#include "server/state/figures.h"
#include "server/state/hash_seed.h"
#include "server/state/loading.h"
#include "server/state/phrases.h"
#include "server/state/server.h"
#include "server/tracking/tracking.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define CHECK_ROUNDS 10 /* Clients' budgets of time are looked at once in so many rounds. */

struct fl__server_life {
    struct fl_io_listener *listener;
    struct fl_io_op round;
    bool round_is_set;
    uint32_t rounds;
    uint64_t id_seed; /* For the ids of clients. */
    bool listens;     /* The node was told that clients wait for what others write. */
    struct fl__sentinel sentinel;
    struct fl__server_resync resync;

    struct fl_io_op leaving; /* While it stops: looks again whether its node may close. */
    void (*closed)(void *context);
    void *closed_context;
    bool leaves_keys; /* See fl_server_leave_keys(). */
    bool has_notice;  /* A notice has said that the node is ready, and no kick has run since. */
};

static void on_kick(struct fl_io_op *op);
static void on_round(struct fl_io_op *op);

/* ------------------------------------------------------------------------------------------------- timers */

static void set_round(struct fl_server *server)
{
    server->life->round_is_set = true;
    server->life->round = (struct fl_io_op){.done = on_round, .owner = server};
    server->io->vtable->timer(server->io, &server->life->round, server->now + FL__ROUND_US);
}

static void resume_all(struct fl_server *server)
{
    /* Those who come onto the list meanwhile have their turn at the next kick. */
    struct fl__link turn;
    fl__link_take_all(&server->clients.resumable, &turn);
    while (!fl__link_is_alone(&turn))
        fl__client_resume(fl__container(turn.next, struct fl__client, resume));
    for (struct fl__client *client; (client = fl__overload_next(server)) != NULL;)
        fl__client_resume(client);
}

static bool maybe_free(struct fl_server *server);
static void start_clients(struct fl_server *server);

static bool is_eviction_paused(const struct fl_server *server)
{
    return server->pause->until != 0 || fl__shared_settings_delay_eviction(server);
}

static void on_kick(struct fl_io_op *op)
{
    struct fl_server *server = op->owner;
    server->kick_is_set = false;
    server->reads->work = 0;
    server->now = server->io->vtable->now(server->io);
    if (server->life->has_notice) { /* The files and options of a new cluster precede its clients' writes. */
        server->life->has_notice = false;
        fl__password_rotation_round(server);
        fl__shared_settings_look(server);
    }
    fl__confirm_kick(server);
    resume_all(server);
    if (server->tick->is_wanted)
        fl__dispatch_tick(server);
    fl__shared_settings_kick(server);
    fl__eviction_kick(server, is_eviction_paused(server));
    fl__barrier_go_on(server);
    fl__blocking_go(server);
    fl__saves_round(server);
    fl__drain_kick(server);
    fl__users_review(server);
    if (server->stopping)
        (void)maybe_free(server);
}

static void on_task_timer(struct fl_io_op *op)
{
    struct fl_server *server = op->owner;
    server->task.timer_is_set = false;
    server->reads->work = 0;
    server->now = server->io->vtable->now(server->io);
    fl__backlog_go_on(server);
    if (server->stopping)
        (void)maybe_free(server);
}

/* Keys whose time has come give their memory back although nobody asks for them: the leader sees to it. */
static void maybe_tick(struct fl_server *server)
{
    struct fl_node_status status;
    bool may_lead = server->availability.is_leader || server->availability.is_drained;
    if (!may_lead || server->node == NULL || fl__store_deadline_us(server->store) == UINT64_MAX)
        return;
    fl_node_status(server->node, &status);
    /* An acting master does not know the clock of the witness that leads. So it tries once a second. */
    const bool is_due = fl__places_is_led_by_witness(&status)
                            ? server->availability.is_leader && server->life->rounds % CHECK_ROUNDS == 0
                            : fl__store_deadline_us(server->store) <= status.leader_time_us;
    if (is_due)
        fl__dispatch_tick(server);
}

static void tend_store(struct fl_server *server)
{
    maybe_tick(server);
    fl__resync_round(&server->life->resync, server);
    fl__store_tidy(server->store);
    fl__figures_keep(server);
}

static void follow_node(struct fl_server *server)
{
    struct fl_node_status status = {.ready = false};
    const fl_time_us unavailable_since = server->availability.unavailable_since;
    if (server->node == NULL && server->stopping)
        return;
    if (server->node != NULL) {
        fl_node_status(server->node, &status);
        fl__restarts_update(&server->stats->restarts, &status, server->now);
    }
    fl__availability_update(server, &status);
    /* The acting master changes with the readiness of the data nodes, of which the node gives no notice. */
    if (server->availability.unavailable_since != unavailable_since || fl__places_is_led_by_witness(&status))
        fl__sentinel_notice(&server->life->sentinel, server, &status);
    fl__unserved_round(server, &status);
}

static void on_round(struct fl_io_op *op)
{
    struct fl_server *server = op->owner;
    server->life->round_is_set = false;
    server->reads->work = 0;
    server->now = server->io->vtable->now(server->io);
    if (server->stopping && maybe_free(server))
        return;
    fl__dispatch_round(server);
    fl__pause_round(server);
    fl__blocking_round(server);
    fl__loading_look(server);
    fl__confirm_round(server);
    fl__tracking_round(server);
    fl__tracking_check_freshness(server);
    fl__password_reset_round(server);
    fl__password_rotation_round(server);
    if (!server->task.is_paused)
        tend_store(server);
    fl__shared_settings_round(server);
    fl__eviction_round(server, is_eviction_paused(server));
    if (server->node != NULL)
        fl__sentinel_round(&server->life->sentinel, server);
    else if (server->now - server->stats->started > FL__LOADING_PATIENCE_US)
        start_clients(server);
    fl__stats_round(server);
    fl__footprint_round(server);
    follow_node(server);
    fl__overload_round(server);
    fl__drain_round(server);
    fl__saves_round(server);
    fl__users_review(server);
    if (++server->life->rounds % CHECK_ROUNDS == 0 || server->stopping)
        fl__client_check_all(server);
    fl__publisher_publish(server);
    set_round(server);
}

/* Blocked clients, subscribers, trackers and monitors also wait for writes through other nodes. */
static void tell_who_waits(struct fl_server *server)
{
    bool listens = server->waiters->count > 0 || fl__pubsub_clients(server) > 0 || server->observer_count > 0;
    if (server->node == NULL || listens == server->life->listens)
        return;
    server->life->listens = listens;
    fl_node_listen(server->node, listens);
}

static void on_flush(void *context)
{
    struct fl_server *server = context;
    tell_who_waits(server);
    while (!fl__link_is_alone(&server->clients.dirty))
        fl__client_flush(fl__container(server->clients.dirty.next, struct fl__client, dirty));
    if (server->publisher->is_due)
        fl__publisher_publish(server);
}

/* ----------------------------------------------------------------------------------------------- the node */

static void on_notice(void *context, struct fl_node *node)
{
    struct fl_server *server = context;
    struct fl_node_status status;
    fl_node_status(node, &status);
    server->publisher->is_due = true;
    /* A repaired node reports at once that it is ready, so it must not refuse calls until the next round. */
    if (!fl__server_is_out(server, &status))
        server->availability.is_out = false;
    fl__sentinel_notice(&server->life->sentinel, server, &status);
    fl__drain_notice(server, &status);
    if (status.ready && !server->stopping) {
        server->life->has_notice = true;
        fl__server_kick(server);
    }
}

static void on_event(void *context, const struct fl_node_event *event)
{
    struct fl_server *server = context;
    fl__saves_event(server, event);
    fl__fatal_event(server, event);
    if (event->kind == FL_NODE_OUTVOTED) /* Stale reads must not go on until the next round. */
        follow_node(server);
}

/* ------------------------------------------------------------------------------------------------ opening */

static void make_run_id(struct fl_server *server)
{
    uint8_t random[20];
    server->io->vtable->random(server->io, random, sizeof random);
    memcpy(&server->reads->seed, random, sizeof server->reads->seed); /* Nothing secret depends on it. */
    memcpy(&server->life->id_seed, random + sizeof server->reads->seed, sizeof server->life->id_seed);
    server->life->id_seed ^= server->reads->seed; /* An engine that repeats one byte gives ids from 1 on. */
    fl__hex_write(random, sizeof random, server->settings.run_id);
    server->settings.run_id[2 * sizeof random] = '\0';
}

static void use_store(struct fl_server *server, struct fl__store *store)
{
    server->store = server->task.store = store;
    fl__task_set_interval(server, FL__PAUSE_INTERVAL);
    server->users = fl__store_users(store);
    server->cluster = fl__cluster_values(store);
    fl__key_use_configure(store, &server->settings.lfu);
    fl__login_use_store(server);
    fl__tracking_observe(server);
}

static void on_client_gone(struct fl_server *server)
{
    /* The round notices the rest: here a client's last words are still being dealt with. */
    if (server->stopping && fl__link_is_alone(&server->clients.all) && server->node == NULL &&
        server->life->round_is_set)
        server->io->vtable->cancel(server->io, &server->life->round);
}

static void on_script_call(void *server, const struct fl__script_report *report)
{
    fl__acl_on_script_call(server, report);
    fl__monitors_show_script_call(server, report);
}

static void unsubscribe(struct fl__client *client)
{
    fl__pubsub_leave(client);
    fl__monitors_leave(client);
    fl__tracking_leave(client);
}

static bool may_stay_subscribed(const struct fl__client *client, const struct fl__user *user)
{
    return fl__pubsub_may_stay(client, user) && fl__monitors_may_stay(client, user);
}

static const struct fl__server_hooks hooks = {
    .on_kick = on_kick,
    .on_script_call = on_script_call,
    .unsubscribe = unsubscribe,
    .mute = fl__pubsub_mute,
    .on_settings = fl__setting_on_cluster_change,
    .unblock = fl__waiters_leave,
    .on_client_gone = on_client_gone,
    .end_caches = fl__tracking_end_caches,
    .may_stay_subscribed = may_stay_subscribed,
};

/* The modules whose state is all zero at first. False: no memory. */
static bool create_plain_modules(struct fl_server *server)
{
    return (server->life = calloc(1, sizeof *server->life)) != NULL &&
           (server->loading = calloc(1, sizeof *server->loading)) != NULL &&
           (server->publisher = calloc(1, sizeof *server->publisher)) != NULL &&
           (server->tick = calloc(1, sizeof *server->tick)) != NULL &&
           (server->reads = calloc(1, sizeof *server->reads)) != NULL &&
           (server->saves = calloc(1, sizeof *server->saves)) != NULL &&
           (server->config = calloc(1, sizeof *server->config)) != NULL &&
           (server->pause = calloc(1, sizeof *server->pause)) != NULL &&
           (server->confirmations = calloc(1, sizeof *server->confirmations)) != NULL;
}

/* False: no memory. */
static bool create_modules(struct fl_server *server, const char *password)
{
    const uint64_t seed = XXH3_64bits(server->settings.run_id, sizeof server->settings.run_id);
    return (server->task.fiber = fl__fiber_create(false)) != NULL &&
           (server->stats = fl__stats_create(server->now)) != NULL &&
           (server->input = fl__input_create(server->life->id_seed)) != NULL &&
           (server->memory = fl__footprint_create(server)) != NULL &&
           (server->figures = fl__figures_create()) != NULL &&
           (server->slowlog = fl__slowlog_create()) != NULL &&
           (server->logins = fl__login_state_create(server->options.node.pass)) != NULL &&
           (server->rotation = fl__password_rotation_create(password)) != NULL &&
           (server->waiters = fl__waiters_create(seed)) != NULL &&
           (server->tracking = fl__tracking_create(seed)) != NULL &&
           (server->overload = fl__overload_create()) != NULL &&
           (server->eviction = fl__eviction_create(seed)) != NULL &&
           (server->pubsub = fl__pubsub_create(seed)) != NULL &&
           (server->counts = fl__counts_create(seed)) != NULL &&
           (server->notify = fl__notify_create()) != NULL && (server->leader = fl__places_create()) != NULL &&
           (server->drain = fl__drain_create()) != NULL &&
           (server->resetting = fl__password_reset_create()) != NULL &&
           (server->denials = fl__denials_create()) != NULL;
}

/* False: it is not whole, and only good for free_server(). */
static bool init(struct fl_server *server, struct fl_io *io, const struct fl_server_options *options)
{
    server->io = io;
    server->network = options->network != NULL ? options->network : io;
    server->hooks = &hooks;
    server->task.on_timer = on_task_timer;
    server->now = server->availability.leaderless_since = io->vtable->now(io);
    fl__link_init(&server->clients.all);
    fl__link_init(&server->clients.dirty);
    fl__link_init(&server->clients.resumable);
    fl__link_init(&server->clients.ticking);
    fl__link_init(&server->clients.crowded);
    fl__link_init(&server->clients.unproven);
    fl__link_init(&server->clients.operators);
    fl__link_init(&server->clients.newcomers);
    fl__link_init(&server->task.waiting);
    if (!create_plain_modules(server))
        return false;
    fl__link_init(&server->confirmations->clients);
    server->loading->is_loading = true;
    server->saves->wall_us = io->vtable->wall_clock_us(io);
    fl__server_options_copy(server, options);
    make_run_id(server);
    if (!fl__setting_init(server) || !create_modules(server, options->password))
        return false;
    server->store = fl__store_create(&fl__commands, 0); /* An empty one, until the cluster's id is known. */
    if (server->store != NULL)
        use_store(server, server->store);
    return server->store != NULL;
}

void fl_server_leave_keys(struct fl_server *server)
{
    server->life->leaves_keys = true;
}

static void free_server(struct fl_server *server)
{
    if (server == NULL)
        return;
    if (server->store != NULL && !server->life->leaves_keys)
        fl__store_destroy(server->store);
    if (server->waiters != NULL)
        fl__requeue_release(server);
    if (server->confirmations != NULL)
        fl__log_users_release(server);
    fl__pending_free_all(server);
    fl__fiber_destroy(server->task.fiber);
    fl__stats_destroy(server->stats);
    fl__slowlog_destroy(server->slowlog);
    fl__history_destroy(server->history);
    fl__login_state_destroy(server->logins);
    fl__waiters_destroy(server->waiters);
    fl__pubsub_destroy(server->pubsub);
    fl__tracking_destroy(server->tracking);
    fl__monitors_destroy(server->monitors);
    fl__config_destroy(server->config);
    fl__denials_destroy(server->denials);
    fl__footprint_destroy(server->memory);
    free(server->settings.config_file);
    free(server->loading);
    free(server->figures);
    free(server->publisher);
    free(server->tick);
    free(server->overload);
    free(server->eviction);
    free(server->reads);
    free(server->saves);
    free(server->counts);
    free(server->notify);
    free(server->leader);
    free(server->drain);
    free(server->resetting);
    free(server->rotation);
    free(server->pause);
    free(server->confirmations);
    free(server->input);
    free(server->life);
    free(server);
}

/* A limit of the process must stop the node here, and not in the first entry with a script. */
static int reserve_sandbox(struct fl__store *store, struct fl_error_report *report)
{
    const char *refusal = fl__sandbox_reserve(store);
    return refusal == NULL ? FL_OK : fl__server_report(report, FL_ENOMEM, "%s", refusal);
}

/* The script gets a store of its own, whose sandbox is gone before the server reserves one. */
static int check_scripts(struct fl_server *server, struct fl_error_report *report)
{
    struct fl__store *store = fl__store_create(&fl__commands, 0);
    const int result = store != NULL ? reserve_sandbox(store, report) : FL_OK;
    const uint32_t hash = store != NULL && result == FL_OK ? fl__known_answers_hash(store) : 0;
    fl__store_destroy(store);
    if (hash == 0)
        return result != FL_OK ? result
                               : fl__server_report(report, FL_ENOMEM, "memory could not be allocated");
    server->options.script_hash = hash;
    if (hash != FL__KNOWN_ANSWERS_STANDARD)
        fl__server_log(
            server, FL_LOG_WARN,
            "computes some Lua scripts differently from the standard build (script hash %08x), so all members need a build of this kind: see docs/server/installing.md",
            (unsigned)hash);
    return FL_OK;
}

static int start_listening(struct fl_server *server, struct fl_error_report *report)
{
    struct fl_io *io = server->network;
    fl__server_keep_alive(server);
    const struct fl_listen_options options = {.what = "the Redis port",
                                              .address = server->settings.listen,
                                              .on_accept = fl__client_accept,
                                              .context = server,
                                              .log = server->options.node.log,
                                              .log_context = server->options.node.log_context};
    int result = fl_listen(io, &server->life->listener, &options, report);
    if (result < 0)
        return result;
    io->vtable->local_address(io, server->life->listener, server->settings.listen,
                              sizeof server->settings.listen);
    fl__server_options_set_address(server);
    return FL_OK;
}

static int prepare_for_clients(struct fl_server *server, struct fl_error_report *report)
{
    int result = server->options.script_hash == 0 ? check_scripts(server, report) : FL_OK;
    if (result == FL_OK)
        result = reserve_sandbox(server->store, report);
    return result == FL_OK ? start_listening(server, report) : result;
}

static int open_node(struct fl_server *server, struct fl_error_report *report)
{
    struct fl_machine machine = {
        .state = server,
        .apply = fl__dispatch_apply,
        .prefetch = fl__dispatch_prefetch,
        .answer = fl__dispatch_answer,
        .notice = on_notice,
        .room = fl__dispatch_room,
        .event = on_event,
        .reading = fl__loading_read,
    };
    struct fl_node_status status;
    server->options.node.replace_outvoted_state = true;
    const bool is_for_redis = strcmp(server->settings.application, FL_SERVER_APPLICATION) == 0;
    if ((is_for_redis &&
         fl_server_check_directory(server->io, server->options.node.directory, report) != FL_OK) ||
        fl_node_open(&server->node, server->io, &server->options.node, &machine, report) != FL_OK)
        return report->error;
    /* To the replicas of another application, their witness must look like one of them. */
    if (is_for_redis) {
        fl__node_commands_attach(server);
        fl__local_values_publish(server);
    }
    if (is_for_redis && (fl__counts_attach(server) != FL_OK || fl__join_gate_attach(server) != FL_OK))
        return fl__server_report(report, FL_ENOMEM, "memory could not be allocated");
    if (fl_node_zone(server->node, server->settings.zone) != FL_OK)
        return fl__server_report(report, FL_EINVAL, "a zone has only letters, digits, '-', '_' and '.'");
    /* The node applies nothing before the engine runs; and only now the cluster's id is known. */
    fl_node_status(server->node, &status);
    struct fl__store *store = fl__store_create(&fl__commands, fl__hash_seed(&status));
    if (store == NULL)
        return fl__server_report(report, FL_ENOMEM, "memory could not be allocated");
    store->sandbox = server->store->sandbox;
    server->store->sandbox = NULL;
    fl__store_destroy(server->store);
    use_store(server, store);
    fl__notify_listen(server);
    const int result = fl_node_snapshots(server->node, &fl__snapshot_functions);
    fl_assert(result == FL_OK); /* Nothing is applied yet. */
    server->level_seen = fl__admin_require_snapshots(fl__admin_of(server->node));
    server->availability.is_out = fl__server_is_out(server, &status);
    server->availability.is_leader = status.role == FL_LEADER && !server->availability.is_out;
    return FL_OK;
}

/* Whoever connected while the log was read has waited. */
static void start_clients(struct fl_server *server)
{
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next)
        fl__client_start(fl__container(link, struct fl__client, all));
}

int fl_server_listen(struct fl_server **out, struct fl_io *io, const struct fl_server_options *options,
                     struct fl_error_report *report)
{
    *out = NULL;
    *report = (struct fl_error_report){.error = FL_OK};
    int result = fl__server_options_check(options, report);
    if (result < 0)
        return result;
    struct fl_server *server = calloc(1, sizeof *server);
    if (server == NULL)
        return fl__server_report(report, FL_ENOMEM, "memory could not be allocated");
    result = init(server, io, options)
                 ? fl__server_options_apply_settings(server, options, report)
                 : fl__server_report(report, FL_ENOMEM, "memory could not be allocated");
    if (result == FL_OK && !options->node.is_witness)
        result = prepare_for_clients(server, report);
    if (result < 0) {
        free_server(server);
        return result;
    }
    io->vtable->add_flush(io, on_flush, server);
    set_round(server);
    *out = server;
    return FL_OK;
}

int fl_server_load(struct fl_server *server, struct fl_error_report *report)
{
    struct fl_io *io = server->io;
    *report = (struct fl_error_report){.error = FL_OK};
    int result = open_node(server, report);
    if (result < 0)
        return result;
    /* Behind the node's, so that what it answers at the end of a batch leaves with the same batch. */
    io->vtable->remove_flush(io, on_flush, server);
    io->vtable->add_flush(io, on_flush, server);
    server->now = server->loading->opened_at = io->vtable->now(io);
    fl__loading_look(server);
    start_clients(server);
    return FL_OK;
}

static void on_undone(void *context)
{
    bool *is_done = context;
    *is_done = true;
}

/* A server that fails to open is let go here and now, and its clients with it. */
static void undo(struct fl_server *server)
{
    struct fl_io *io = server->io;
    bool is_done = false;
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next)
        fl__client_cut(fl__container(link, struct fl__client, all), NULL);
    fl_server_close(server, on_undone, &is_done);
    while (!is_done) {
        struct fl_io_op pause = {.done = NULL};
        io->vtable->timer(io, &pause, io->vtable->now(io) + 1000);
        io->vtable->wait(io, &pause);
    }
}

int fl_server_open(struct fl_server **out, struct fl_io *io, const struct fl_server_options *options,
                   struct fl_error_report *report)
{
    int result = fl_server_listen(out, io, options, report);
    if (*out == NULL)
        return result;
    result = fl_server_load(*out, report);
    if (result == FL_OK)
        return FL_OK;
    undo(*out);
    *out = NULL;
    return result;
}

/* ------------------------------------------------------------------------------------------------ closing */

/* Frees the server once nothing can call it any more. */
static bool maybe_free(struct fl_server *server)
{
    if (server->node != NULL || !fl__link_is_alone(&server->clients.all) || server->kick_is_set ||
        server->life->round_is_set || server->waiters->alarm_is_set || fl__input_is_closing(server->input) ||
        server->config->rewrite != NULL || server->task.timer_is_set ||
        fl__footprint_has_timer(server->memory) || fl__drain_has_timer(server))
        return false;
    void (*closed)(void *context) = server->life->closed;
    void *context = server->life->closed_context;
    server->io->vtable->remove_flush(server->io, on_flush, server);
    free_server(server);
    if (closed != NULL)
        closed(context);
    return true;
}

void fl_server_close(struct fl_server *server, void (*closed)(void *context), void *context)
{
    fl_assert(!server->stopping);
    server->stopping = true;
    server->life->closed = closed;
    server->life->closed_context = context;
    if (server->life->listener != NULL) /* A witness has none. */
        server->network->vtable->close_listener(server->network, server->life->listener);
    fl__shutdown_begin(server, &server->life->leaving);
}

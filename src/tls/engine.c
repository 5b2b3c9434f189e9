/* engine.c - the TLS engine: connecting, listening, completions and deadlines.
 *
 * op->engine points to this engine while it has the operation in flight; other operations belong to the
 * engine below. All handshakes have the same time-out, so their deadlines expire in the order in which they
 * were set. One list and one timer are enough for them. */
#include "engine.h"
#include "user_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HANDSHAKE_MAX_US ((fl_time_us)5000000)
#define SAY_EVERY_US ((fl_time_us)60000000)
#define PAUSE_US ((fl_time_us)200)

struct fl_io_listener {
    struct tls *tls;
    struct fl_io_listener *below;
    void (*on_accept)(void *context, struct fl_io_stream *stream);
    void *context;
};

static struct tls *tls_of(struct fl_io *io)
{
    return (struct tls *)(void *)io;
}

/* --------------------------------------------------------------------------------------------- completing */

static struct fl_io_op *next_done(const struct fl_io_op *op)
{
    return (struct fl_io_op *)(uintptr_t)op->reserved[0];
}

void fl__tls_complete(struct tls *tls, struct fl_io_op *op, int64_t result)
{
    op->engine = tls;
    op->result = result;
    op->reserved[0] = 0;
    if (tls->done_last)
        tls->done_last->reserved[0] = (uintptr_t)op;
    else
        tls->done_first = op;
    tls->done_last = op;
    if (!tls->is_inside)
        fl__tls_set_turn(tls);
}

void fl__tls_enter(struct tls *tls)
{
    tls->is_inside = true;
}

void fl__tls_leave(struct tls *tls)
{
    while (tls->done_first) {
        struct fl_io_op *op = tls->done_first;
        tls->done_first = next_done(op);
        if (!tls->done_first)
            tls->done_last = NULL;
        op->reserved[0] = 0;
        op->engine = NULL;
        if (op->done)
            op->done(op);
    }
    tls->is_inside = false;
    if (tls->due.first || tls->hellos.first)
        fl__tls_set_turn(tls);
}

/* ---------------------------------------------------------------------------------------------- deadlines */

static void set_alarm(struct tls *tls);

static void on_alarm(struct fl_io_op *op)
{
    struct tls *tls = op->owner;
    fl_time_us now = tls->below->vtable->now(tls->below);
    tls->alarm_is_set = false;
    fl__tls_enter(tls);
    while (tls->limited_first && tls->limited_first->until <= now && op->result != FL_ECANCELED) {
        struct fl_io_stream *stream = tls->limited_first;
        fl__tls_unlimit(stream);
        fl__tls_stream_late(stream);
    }
    fl__tls_leave(tls);
    set_alarm(tls);
}

static void set_alarm(struct tls *tls)
{
    if (tls->alarm_is_set || !tls->limited_first)
        return;
    tls->alarm_is_set = true;
    tls->alarm = (struct fl_io_op){.done = on_alarm, .owner = tls};
    tls->below->vtable->timer(tls->below, &tls->alarm, tls->limited_first->until);
}

void fl__tls_limit(struct fl_io_stream *stream)
{
    struct tls *tls = stream->tls;
    fl__tls_unlimit(stream);
    stream->is_limited = true;
    stream->until = tls->below->vtable->now(tls->below) + HANDSHAKE_MAX_US;
    stream->limited_next = NULL;
    stream->limited_before = tls->limited_last;
    if (tls->limited_last)
        tls->limited_last->limited_next = stream;
    else
        tls->limited_first = stream;
    tls->limited_last = stream;
    set_alarm(tls);
}

void fl__tls_unlimit(struct fl_io_stream *stream)
{
    struct tls *tls = stream->tls;
    if (!stream->is_limited)
        return;
    stream->is_limited = false;
    if (stream->limited_before)
        stream->limited_before->limited_next = stream->limited_next;
    else
        tls->limited_first = stream->limited_next;
    if (stream->limited_next)
        stream->limited_next->limited_before = stream->limited_before;
    else
        tls->limited_last = stream->limited_before;
}

/* --------------------------------------------------------------------------------------- logging refusals */

static uint64_t hash_of(const char *host, const char *why)
{
    uint64_t hash = 14695981039346656037u;
    for (const char *at = host; *at; at++)
        hash = (hash ^ (uint8_t)*at) * 1099511628211u;
    for (const char *at = why; *at; at++)
        hash = (hash ^ (uint8_t)*at) * 1099511628211u;
    return hash;
}

/* Any host can connect, and a member retries again and again. So each pair of host and reason is logged once
 * a minute. */
static bool is_news(struct tls *tls, const char *host, const char *why)
{
    uint64_t hash = hash_of(host, why);
    fl_time_us now = tls->below->vtable->now(tls->below);
    for (uint32_t k = 0; k < FL__TLS_SAID_MAX; k++)
        if (tls->said[k].hash == hash && now - tls->said[k].at < SAY_EVERY_US)
            return false;
    tls->said[tls->said_next].hash = hash;
    tls->said[tls->said_next].at = now;
    tls->said_next = (tls->said_next + 1) % FL__TLS_SAID_MAX;
    return true;
}

void fl__tls_log_refusal(struct fl_io_stream *stream, const char *why)
{
    struct tls *tls = stream->tls;
    char address[FL_ADDRESS_MAX], host[FL_ADDRESS_MAX], line[FL_ADDRESS_MAX + FL__TLS_PROBLEM_SIZE];
    tls->below->vtable->peer_address(tls->below, stream->below, address, sizeof address);
    if (strcmp(address, "?") == 0) /* The system forgets the address of a connection that was reset. */
        (void)snprintf(address, sizeof address, "a peer that has hung up");
    if (fl_address_split(address, host, NULL) == 0)
        memcpy(host, address, sizeof host);
    if (!tls->options.on_refused || !is_news(tls, stream->is_dialled ? address : host, why))
        return;
    char port[16];
    (void)snprintf(port, sizeof port, "port %u", stream->listen_port);
    (void)snprintf(line, sizeof line,
                   stream->is_dialled ? "%s: no connection to %s: %s" : "%s refuses %s: %s",
                   stream->listen_port != 0 ? port : tls->options.port_name, address, why);
    tls->options.on_refused(tls->options.context, line);
}

/* --------------------------------------------------------------------------------------------- connecting */

static void discard_done(struct fl_io_op *op)
{
    free(op);
}

/* Closes the stream below when there is no memory to wrap it. */
static void discard(struct tls *tls, struct fl_io_stream *below)
{
    struct fl_io_op *op = calloc(1, sizeof *op);
    if (!op)
        return;
    op->done = discard_done;
    tls->below->vtable->close(tls->below, op, below);
}

static void on_connected(struct fl_io_op *op)
{
    struct fl__tls_dial *dial = op->owner, **at;
    struct tls *tls = dial->tls;
    struct fl_io_op *caller = dial->caller;
    int64_t result = op->result;
    fl__tls_enter(tls);
    for (at = &tls->dials; *at != dial; at = &(*at)->next)
        continue;
    *at = dial->next;
    caller->stream = result < 0 ? NULL : fl__tls_stream_create(tls, op->stream, true);
    if (result >= 0 && !caller->stream) {
        discard(tls, op->stream);
        result = FL_ENOMEM;
    }
    if (caller->stream)
        caller->stream->dialled_address = dial->address;
    else
        free(dial->address);
    free(dial);
    fl__tls_complete(tls, caller, result);
    fl__tls_leave(tls);
}

static void connect_to(struct fl_io *io, struct fl_io_op *op, const char *address)
{
    struct tls *tls = tls_of(io);
    struct fl__tls_dial *dial = calloc(1, sizeof *dial);
    char *copy = strdup(address);
    op->stream = NULL;
    if (!dial || !copy) {
        free(dial);
        free(copy);
        fl__tls_complete(tls, op, FL_ENOMEM);
        return;
    }
    *dial = (struct fl__tls_dial){.tls = tls, .caller = op, .next = tls->dials, .address = copy};
    dial->op = (struct fl_io_op){.done = on_connected, .owner = dial};
    tls->dials = dial;
    op->engine = tls;
    tls->below->vtable->connect(tls->below, &dial->op, address);
}

static void cancel(struct fl_io *io, struct fl_io_op *op)
{
    struct tls *tls = tls_of(io);
    if (op->engine != tls) {
        tls->below->vtable->cancel(tls->below, op);
        return;
    }
    for (struct fl__tls_dial *dial = tls->dials; dial; dial = dial->next)
        if (dial->caller == op)
            tls->below->vtable->cancel(tls->below, &dial->op);
}

/* ---------------------------------------------------------------------------------------------- listening */

static void on_accept(void *context, struct fl_io_stream *below)
{
    struct fl_io_listener *listener = context;
    struct fl_io_stream *stream = below ? fl__tls_stream_create(listener->tls, below, false) : NULL;
    char address[FL_ADDRESS_MAX];
    if (below && !stream)
        discard(listener->tls, below);
    if (stream && listener->tls->listener_count > 1) {
        listener->tls->below->vtable->local_address(listener->tls->below, listener->below, address,
                                                    sizeof address);
        (void)fl_address_split(address, NULL, &stream->listen_port);
    }
    listener->on_accept(listener->context, stream);
}

static int listen_at(struct fl_io *io, struct fl_io_listener **out, const char *address, bool privileged,
                     void (*accepted)(void *context, struct fl_io_stream *stream), void *context)
{
    struct tls *tls = tls_of(io);
    struct fl_io_listener *listener = calloc(1, sizeof *listener);
    *out = NULL;
    if (!listener)
        return FL_ENOMEM;
    *listener = (struct fl_io_listener){.tls = tls, .on_accept = accepted, .context = context};
    int result =
        tls->below->vtable->listen(tls->below, &listener->below, address, privileged, on_accept, listener);
    if (result != FL_OK) {
        free(listener);
        return result;
    }
    tls->listener_count++;
    *out = listener;
    return FL_OK;
}

static void close_listener(struct fl_io *io, struct fl_io_listener *listener)
{
    struct tls *tls = tls_of(io);
    tls->below->vtable->close_listener(tls->below, listener->below);
    tls->listener_count--;
    free(listener);
}

static void local_address(struct fl_io *io, struct fl_io_listener *listener, char *out, size_t size)
{
    struct tls *tls = tls_of(io);
    tls->below->vtable->local_address(tls->below, listener->below, out, size);
}

static void peer_address(struct fl_io *io, struct fl_io_stream *stream, char *out, size_t size)
{
    struct tls *tls = tls_of(io);
    tls->below->vtable->peer_address(tls->below, stream->below, out, size);
}

static bool is_delivered(struct fl_io *io, struct fl_io_stream *stream)
{
    struct fl_io *below = tls_of(io)->below;
    return !stream->is_sending && below->vtable->is_delivered &&
           below->vtable->is_delivered(below, stream->below);
}

static bool identify(struct fl_io *io, struct fl_io_stream *stream, struct fl_io_identity *out)
{
    (void)io;
    *out = stream->identity;
    return stream->is_identified;
}

static bool identify_user(struct fl_io *io, struct fl_io_stream *stream, struct fl_io_user *out)
{
    (void)io;
    if (!stream->is_identified || !fl__tls_gate_enter())
        return false;
    const bool has_name = fl__tls_user_name(SSL_get0_peer_certificate(stream->ssl), out);
    fl__tls_gate_leave();
    return has_name;
}

static bool requires_certificates(struct fl_io *io)
{
    return !tls_of(io)->options.is_for_clients && !tls_of(io)->options.is_optional;
}

static uint64_t certificate_expiry(struct fl_io *io)
{
    return fl_tls_keys_expiry(tls_of(io)->keys);
}

/* -------------------------------------------------------------------------- forwarded to the engine below */

static fl_time_us now(struct fl_io *io)
{
    return tls_of(io)->below->vtable->now(tls_of(io)->below);
}

static uint64_t wall_clock_us(struct fl_io *io)
{
    return tls_of(io)->below->vtable->wall_clock_us(tls_of(io)->below);
}

static void get_random(struct fl_io *io, void *out, size_t size)
{
    tls_of(io)->below->vtable->random(tls_of(io)->below, out, size);
}

static void start_timer(struct fl_io *io, struct fl_io_op *op, fl_time_us at)
{
    tls_of(io)->below->vtable->timer(tls_of(io)->below, op, at);
}

static void add_flush(struct fl_io *io, void (*flush)(void *context), void *context)
{
    tls_of(io)->below->vtable->add_flush(tls_of(io)->below, flush, context);
}

static void remove_flush(struct fl_io *io, void (*flush)(void *context), void *context)
{
    tls_of(io)->below->vtable->remove_flush(tls_of(io)->below, flush, context);
}

static int64_t wait_for(struct fl_io *io, struct fl_io_op *op)
{
    struct tls *tls = tls_of(io);
    const struct fl_io_vtable *below = tls->below->vtable;
    if (op->engine && op->engine != tls)
        return below->wait(tls->below, op);
    while (op->engine) {
        struct fl_io_op pause = {0};
        below->timer(tls->below, &pause, below->now(tls->below) + PAUSE_US);
        (void)below->wait(tls->below, &pause);
    }
    return op->result;
}

static void keep_alive(struct fl_io *io, uint32_t idle_s)
{
    if (tls_of(io)->below->vtable->keep_alive)
        tls_of(io)->below->vtable->keep_alive(tls_of(io)->below, idle_s);
}

static bool is_stopping(struct fl_io *io)
{
    const struct fl_io *below = tls_of(io)->below;
    return below->vtable->is_stopping && below->vtable->is_stopping(tls_of(io)->below);
}

static bool is_home(struct fl_io *io)
{
    const struct fl_io *below = tls_of(io)->below;
    return !below->vtable->is_home || below->vtable->is_home(tls_of(io)->below);
}

/* ------------------------------------------------------------------------------------------------- engine */

static const struct fl_io_vtable vtable = {
    .now = now,
    .wall_clock_us = wall_clock_us,
    .random = get_random,
    .timer = start_timer,
    .cancel = cancel,
    .listen = listen_at,
    .close_listener = close_listener,
    .connect = connect_to,
    .start = fl__tls_stream_start,
    .add_credit = fl__tls_stream_add_credit,
    .send = fl__tls_stream_send,
    .shutdown = fl__tls_stream_shutdown,
    .close = fl__tls_stream_close,
    .peer_address = peer_address,
    .local_address = local_address,
    .add_flush = add_flush,
    .remove_flush = remove_flush,
    .wait = wait_for,
    .keep_alive = keep_alive,
    .is_stopping = is_stopping,
    .is_home = is_home,
    .identify = identify,
    .identify_user = identify_user,
    .requires_certificates = requires_certificates,
    .certificate_expiry = certificate_expiry,
    .certificate_refusal = fl__tls_watch_refusal,
    .is_delivered = is_delivered,
};

struct tls *fl__tls_checked(struct fl_io *io)
{
    fl_require(io->vtable->identify == identify, "`io` is no engine of fl_tls_create()");
    return tls_of(io);
}

/* Any public CA could issue a certificate with a member's URI, so an engine never trusts the system's CAs. */
static bool are_usable(const struct fl_tls_keys *keys, const struct fl_tls_options *options)
{
    return !keys->trusts_system && (options->is_for_clients || (keys->chain && keys->has_authority));
}

int fl_tls_create(struct fl_io **out, struct fl_io *below, struct fl_tls_keys *keys,
                  const struct fl_tls_options *options)
{
    fl_require_arguments(out, below, keys);
    fl_require(!keys->is_taken, "an engine has taken these keys already: load them again");
    *out = NULL;
    options = options ? options : &(const struct fl_tls_options){0};
    if (!are_usable(keys, options))
        return FL_EINVAL;
    struct tls *tls = calloc(1, sizeof *tls);
    if (!tls)
        return FL_ENOMEM;
    tls->method = fl__tls_bytes_method();
    if (!tls->method) {
        free(tls);
        return FL_ENOMEM;
    }
    tls->io.vtable = &vtable;
    tls->below = below;
    tls->keys = keys;
    keys->is_taken = true;
    tls->options = *options;
    if (!options->port_name)
        tls->options.port_name = "the peer port";
    *out = &tls->io;
    return FL_OK;
}

int fl_tls_replace_keys(struct fl_io *io, struct fl_tls_keys *keys)
{
    fl_require_arguments(io, keys);
    fl_require(!keys->is_taken, "an engine has taken these keys already: load them again");
    if (!are_usable(keys, &fl__tls_checked(io)->options))
        return FL_EINVAL;
    tls_of(io)->keys->is_taken = false;
    fl_tls_keys_release(tls_of(io)->keys);
    tls_of(io)->keys = keys;
    keys->is_taken = true;
    return FL_OK;
}

void fl__tls_show(struct fl_io *io, struct fl_tls_keys *keys)
{
    fl_tls_keys_release(tls_of(io)->shown);
    tls_of(io)->shown = keys;
}

enum fl__tls_fault fl__tls_dial_fault(struct fl_io *io)
{
    return tls_of(io)->dial_fault;
}

void fl_tls_destroy(struct fl_io *io)
{
    if (!io)
        return;
    struct tls *tls = fl__tls_checked(io);
    const struct fl_io_vtable *below = tls->below->vtable;
    fl_require(tls->stream_count == 0 && tls->listener_count == 0 && !tls->dials,
               "a node or socket is still open: close it, and run the engine until that is done");
    fl__tls_watch_end(tls->watch);
    if (tls->alarm_is_set)
        below->cancel(tls->below, &tls->alarm);
    while (tls->alarm_is_set || tls->turn_is_set) {
        struct fl_io_op pause = {0};
        below->timer(tls->below, &pause, below->now(tls->below) + PAUSE_US);
        (void)below->wait(tls->below, &pause);
    }
    tls->keys->is_taken = false;
    fl_tls_keys_release(tls->keys);
    fl_tls_keys_release(tls->shown);
    BIO_meth_free(tls->method);
    free(tls);
}

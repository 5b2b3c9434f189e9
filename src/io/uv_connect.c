/* uv_connect.c - streams that come to be by connecting.
 *
 * A name may stand for several addresses. They are tried in turn, and each has FL_IO_CONNECT_US: one that
 * answers nothing (a machine that is gone, a family that leads nowhere) does not use up the time of those
 * behind it. All have the same limit, so whoever began first is late first: the requests that connect are a
 * list in that order, with one alarm. */
#include "engine.h"
#include "process.h"

#include <stdio.h>
#include <string.h>

static void try_next_address(struct connect_request *request, int error);
static void on_late(uv_timer_t *timer);

/* ------------------------------------------------------------------------------------- limits of each try */

static void set_limit_alarm(struct engine *engine)
{
    const struct connect_request *first = engine->connecting_first;
    uint64_t now = uv_now(&engine->loop);
    if (first)
        uv_timer_start(&engine->connect_alarm, on_late, first->until_ms > now ? first->until_ms - now : 0, 0);
    else
        uv_timer_stop(&engine->connect_alarm);
}

static void begin_limit(struct connect_request *request)
{
    struct engine *engine = request->base.engine;
    uv_update_time(&engine->loop);
    request->until_ms = uv_now(&engine->loop) + FL_IO_CONNECT_US / 1000;
    request->is_late = false;
    request->later = NULL;
    if (engine->connecting_last)
        engine->connecting_last->later = request;
    else
        engine->connecting_first = request;
    engine->connecting_last = request;
    if (engine->connecting_first == request)
        set_limit_alarm(engine);
}

static void end_limit(struct connect_request *request)
{
    struct engine *engine = request->base.engine;
    struct connect_request *before = NULL;
    for (struct connect_request *at = engine->connecting_first; at != request; at = at->later)
        before = at;
    if (before)
        before->later = request->later;
    else
        engine->connecting_first = request->later;
    if (engine->connecting_last == request)
        engine->connecting_last = before;
    if (!before)
        set_limit_alarm(engine);
}

/* Those that are late end, each in its own on_connected(). */
static void on_late(uv_timer_t *timer)
{
    struct engine *engine = timer->data;
    while (engine->connecting_first && engine->connecting_first->until_ms <= uv_now(&engine->loop)) {
        struct connect_request *request = engine->connecting_first;
        request->is_late = true;
        end_limit(request);
        fl__stream_abandon(request->stream);
    }
    set_limit_alarm(engine);
}

/* --------------------------------------------------------------------------------------------- connecting */

static void finish_connect(struct connect_request *request, int result)
{
    if (request->addresses)
        uv_freeaddrinfo(request->addresses);
    if (result != FL_OK && request->stream)
        fl__stream_abandon(request->stream);
    request->base.op->stream = result == FL_OK ? request->stream : NULL;
    fl__request_complete(request, result);
}

/* "No such address here" is said of our own end: this way leads nowhere. */
static int connect_error(int error)
{
    int result = fl__engine_error(error);
    return result == FL_ENOTHERE ? FL_EUNREACHABLE : result;
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct connect_request *request = connect->data;
    if (!request->is_late)
        end_limit(request);
    if (request->is_canceled) {
        finish_connect(request, FL_ECANCELED);
    } else if (status == 0) {
        uv_tcp_nodelay(fl__stream_tcp(request->stream), 1);
        fl__stream_keep_short(request->stream);
        finish_connect(request, FL_OK);
    } else {
        fl__stream_abandon(request->stream);
        request->stream = NULL;
        try_next_address(request, request->is_late ? FL_ETIMEOUT : connect_error(status));
    }
}

/* FL_OK: on_connected() says how it went. Otherwise it has failed at once, as where no route leads. */
static int connect_to(struct connect_request *request, const struct sockaddr *address)
{
    struct engine *engine = request->base.engine;
    fl__process_fill_streams();
    request->stream = fl__stream_create(engine);
    if (!request->stream)
        return FL_ENOMEM;
    uv_tcp_t *tcp = fl__stream_tcp(request->stream);
    request->connect.data = request;
    int result = uv_tcp_connect(&request->connect, tcp, address, on_connected);
    if ((result == UV_EMFILE || result == UV_ENFILE) && fl__reserve_release(engine))
        result = uv_tcp_connect(&request->connect, tcp, address, on_connected);
    if (result == 0) {
        int descriptor = -1;
        (void)uv_fileno((uv_handle_t *)tcp, &descriptor);
        fl__fork_withhold(engine, descriptor);
        begin_limit(request);
        return FL_OK;
    }
    fl__stream_abandon(request->stream);
    request->stream = NULL;
    return connect_error(result);
}

/* The last one's error is told. */
static void try_next_address(struct connect_request *request, int error)
{
    while (request->next_address) {
        const struct addrinfo *next = request->next_address;
        request->next_address = next->ai_next;
        error = connect_to(request, next->ai_addr);
        if (error == FL_OK)
            return;
    }
    finish_connect(request, error);
}

static int64_t perform_lookup(struct file_request *lookup)
{
    struct connect_request *request = lookup->data;
    return fl__address_resolve(request->host, request->port, &request->addresses);
}

static void on_resolved(struct file_request *lookup, int result)
{
    struct connect_request *request = lookup->data;
    request->next_address = request->addresses;
    if (request->is_canceled)
        finish_connect(request, FL_ECANCELED);
    else if (result != FL_OK)
        finish_connect(request, result);
    else
        try_next_address(request, FL_ENAME);
}

void fl__connect(struct fl_io *io, struct fl_io_op *op, const char *address)
{
    struct engine *engine = engine_of(io);
    char host[FL_ADDRESS_MAX];
    uint16_t port;
    size_t port_at = fl_address_split(address, host, &port);
    struct sockaddr_storage numeric = {0};
    op->stream = NULL;
    if (port_at == 0) {
        fl__op_complete(engine, op, FL_EADDR);
        return;
    }
    struct connect_request *request = fl__request_take(engine, op, REQUEST_CONNECT);
    if (!request)
        return;
    request->addresses = request->next_address = NULL;
    request->stream = NULL;
    request->is_canceled = false;
    if (fl__address_read(host, port, &numeric)) {
        int error = connect_to(request, (struct sockaddr *)&numeric);
        if (error != FL_OK)
            finish_connect(request, error);
        return;
    }
    memcpy(request->host, host, sizeof host);
    (void)snprintf(request->port, sizeof request->port, "%u", (unsigned)port);
    request->lookup = (struct file_request){
        .base.engine = engine, .perform = perform_lookup, .on_resolved = on_resolved, .data = request};
    fl__file_work(&request->lookup);
}

void fl__connect_cancel(struct connect_request *request)
{
    if (request->is_canceled)
        return;
    request->is_canceled = true;
    if (request->stream)
        fl__stream_abandon(request->stream); /* Ends the connecting. */
    else
        fl__file_cancel(&request->lookup); /* If that is too late, its result does not matter. */
}

/* uv_net.c - streams: what goes in and out of a connection.
 *
 * A send is tried at once; only what the socket does not take waits for the loop. Receiving uses one buffer
 * for all streams. Credit that is given back while its bytes are being looked at never stops the receiving:
 * to stop and to start again would cost two calls of the system for each request of a client. */
#include "engine.h"
#include "sanitizer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

/* Buffers of one attempt to send. */
enum { VECTOR_MAX = 128 };
/* Bytes that a peer's socket takes before the network has taken those before them. */
enum { UNSENT_MAX = 64 << 10 };

struct fl_io_stream *fl__stream_create(struct engine *engine)
{
    struct fl_io_stream *stream = calloc(1, sizeof *stream);
    if (!stream)
        return NULL;
    stream->engine = engine;
    fl_assert(uv_tcp_init(&engine->loop, &stream->tcp) == 0); /* Opens nothing yet. */
    stream->tcp.data = stream;
    return stream;
}

uv_tcp_t *fl__stream_tcp(struct fl_io_stream *stream)
{
    return &stream->tcp;
}

void fl__stream_keep_short(struct fl_io_stream *stream)
{
#ifdef TCP_NOTSENT_LOWAT
    int descriptor, size = UNSENT_MAX;
    if (uv_fileno((uv_handle_t *)&stream->tcp, &descriptor) == 0)
        (void)setsockopt(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &size, sizeof size);
#else
    (void)stream;
#endif
}

static void on_closed(uv_handle_t *handle)
{
    struct fl_io_stream *stream = handle->data;
    /* Sends that were in flight have been put in the queue before. */
    if (stream->close_op)
        fl__op_complete(stream->engine, stream->close_op, FL_OK);
    fl__reserve_return(stream->engine);
    free(stream);
}

void fl__stream_abandon(struct fl_io_stream *stream)
{
    if (!uv_is_closing((uv_handle_t *)&stream->tcp))
        fl__stream_release(stream);
}

void fl__stream_release(struct fl_io_stream *stream)
{
    int descriptor = -1;
    (void)uv_fileno((uv_handle_t *)&stream->tcp, &descriptor);
    fl__sanitizer_begin_close(&descriptor, 1);
    uv_close((uv_handle_t *)&stream->tcp, on_closed);
    fl__sanitizer_end_close();
}

void fl__stream_close(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream)
{
    fl_assert(!stream->is_closing);
    stream->is_closing = true;
    stream->close_op = op;
    op->engine = &engine_of(io)->busy;
    if (stream->engine->bypass)
        stream->engine->bypass->close(stream);
    else
        fl__stream_release(stream);
}

/* On a TCP socket of Linux, TIOCOUTQ counts the bytes that are unsent or unacknowledged. Elsewhere it
 * fails. */
bool fl__stream_is_delivered(struct fl_io *io, struct fl_io_stream *stream)
{
    (void)io;
    int descriptor, size;
    return uv_fileno((uv_handle_t *)&stream->tcp, &descriptor) == 0 &&
           ioctl(descriptor, TIOCOUTQ, &size) == 0 && size == 0;
}

void fl__stream_peer_address(struct fl_io *io, struct fl_io_stream *stream, char *out, size_t size)
{
    (void)io;
    struct sockaddr_storage address = {0};
    int length = sizeof address;
    (void)uv_tcp_getpeername(&stream->tcp, (struct sockaddr *)&address, &length);
    fl__address_print((struct sockaddr *)&address, out, size);
}

/* ---------------------------------------------------------------------------------------------- receiving */

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    (void)suggested;
    struct fl_io_stream *stream = handle->data;
    buffer->base = stream->engine->receive;
    buffer->len = stream->credit < FL__RECEIVE_SIZE ? (size_t)stream->credit : FL__RECEIVE_SIZE;
}

static void stop_receiving(struct fl_io_stream *stream)
{
    stream->is_receiving = false;
    uv_read_stop((uv_stream_t *)&stream->tcp);
}

void fl__stream_take(struct fl_io_stream *stream, const void *data, int64_t size)
{
    if (size <= 0) {
        stream->is_ended = true;
        if (size == 0)
            stream->events.on_data(stream->events.context, NULL, 0);
        else
            stream->events.on_error(stream->events.context, fl__engine_error((int)size));
        return;
    }
    fl_assert((uint64_t)size <= stream->credit);
    stream->credit -= (uint64_t)size;
    stream->engine->now = 0; /* It may say what time it was when it was sent, and that is past. */
    stream->events.on_data(stream->events.context, data, (size_t)size);
}

static void on_receive(uv_stream_t *tcp, ssize_t size, const uv_buf_t *buffer)
{
    struct fl_io_stream *stream = tcp->data;
    if (size == 0)
        return; /* Nothing was there after all. */
    if (size < 0)
        stop_receiving(stream);
    fl__stream_take(stream, buffer->base, size == UV_EOF ? 0 : size);
    if (stream->credit == 0 && stream->is_receiving && !stream->is_closing)
        stop_receiving(stream);
}

void fl__stream_receive(struct fl_io_stream *stream)
{
    if (!stream->is_started || stream->is_receiving || stream->is_ended || stream->is_closing ||
        stream->credit == 0)
        return;
    if (stream->engine->bypass)
        stream->engine->bypass->receive(stream);
    else
        stream->is_receiving = uv_read_start((uv_stream_t *)&stream->tcp, on_allocate, on_receive) == 0;
}

void fl__stream_keep_alive(struct fl_io *io, uint32_t idle_s)
{
    engine_of(io)->keep_alive_s = idle_s;
}

/* Where it cannot be set, a connection that vanished is noticed when something is sent. */
static void ask_if_idle(struct fl_io_stream *stream, uint32_t idle_s)
{
    (void)uv_tcp_keepalive(&stream->tcp, 1, idle_s);
#if defined TCP_KEEPINTVL && defined TCP_KEEPCNT
    int descriptor, count = 3, interval_s = idle_s < 3 ? 1 : (int)(idle_s / 3);
    if (uv_fileno((uv_handle_t *)&stream->tcp, &descriptor) != 0)
        return;
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
#endif
}

void fl__stream_start(struct fl_io *io, struct fl_io_stream *stream, const struct fl_io_stream_events *events,
                      uint64_t credit)
{
    uint32_t idle_s = engine_of(io)->keep_alive_s;
    stream->events = *events;
    stream->credit = credit;
    stream->is_started = true;
    if (idle_s > 0)
        ask_if_idle(stream, idle_s);
    fl__stream_receive(stream);
}

void fl__stream_add_credit(struct fl_io *io, struct fl_io_stream *stream, uint64_t bytes)
{
    (void)io;
    stream->credit += bytes;
    fl__stream_receive(stream);
}

/* ------------------------------------------------------------------------------------------------ sending */

static size_t size_of(const struct fl_io_buffer *buffers, uint32_t count)
{
    size_t size = 0;
    for (uint32_t k = 0; k < count; k++)
        size += buffers[k].size;
    return size;
}

static uv_buf_t as_libuv(const struct fl_io_buffer *buffer, size_t skipped)
{
    return (uv_buf_t){.base = (char *)(uintptr_t)buffer->data + skipped, .len = buffer->size - skipped};
}

/* Hands the socket what it takes now; how much that was, or libuv's error. */
static int64_t try_send(struct fl_io_stream *stream, const struct fl_io_buffer *buffers, uint32_t count)
{
    uv_buf_t vector[VECTOR_MAX];
    int64_t total = 0;
    for (uint32_t at = 0; at < count; at += VECTOR_MAX) {
        uint32_t part = count - at < VECTOR_MAX ? count - at : VECTOR_MAX;
        for (uint32_t k = 0; k < part; k++)
            vector[k] = as_libuv(&buffers[at + k], 0);
        int sent = uv_try_write((uv_stream_t *)&stream->tcp, vector, part);
        if (sent == UV_EAGAIN)
            return total;
        if (sent < 0)
            return sent;
        total += sent;
        if ((size_t)sent < size_of(buffers + at, part))
            return total;
    }
    return total;
}

static void on_written(uv_write_t *write, int status)
{
    struct send_request *request = write->data;
    free(request->rest);
    int result = status == 0 ? FL_OK : status == UV_ECANCELED ? FL_ECANCELED : FL_ECLOSED;
    fl__request_complete(request, result);
}

/* libuv's form of the buffers without their first `sent` bytes. From malloc; NULL: there is no memory. */
static uv_buf_t *remaining_buffers(const struct fl_io_buffer *buffers, uint32_t count, size_t sent,
                                   unsigned *left)
{
    uv_buf_t *out = malloc(count * sizeof *out);
    *left = 0;
    for (uint32_t k = 0; out && k < count; k++) {
        if (sent < buffers[k].size) {
            out[(*left)++] = as_libuv(&buffers[k], sent);
            sent = 0;
        } else {
            sent -= buffers[k].size;
        }
    }
    return out;
}

/* The socket is full: libuv sends the rest when it can. */
static void send_rest(struct fl_io_stream *stream, struct fl_io_op *op, const struct fl_io_buffer *buffers,
                      uint32_t count, size_t sent)
{
    unsigned left;
    struct send_request *request = fl__request_take(stream->engine, op, REQUEST_SEND);
    if (!request)
        return;
    request->write.data = request;
    request->rest = remaining_buffers(buffers, count, sent, &left);
    if (request->rest &&
        uv_write(&request->write, (uv_stream_t *)&stream->tcp, request->rest, left, on_written) == 0)
        return;
    int result = request->rest ? FL_ECLOSED : FL_ENOMEM;
    free(request->rest);
    fl__request_complete(request, result);
}

void fl__stream_send(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream,
                     const struct fl_io_buffer *buffers, uint32_t count)
{
    struct engine *engine = engine_of(io);
    if (stream->is_closing) {
        fl__op_complete(engine, op, FL_ECANCELED);
        return;
    }
    if (engine->bypass) {
        engine->bypass->send(stream, op, buffers, count);
        return;
    }
    int64_t sent = try_send(stream, buffers, count);
    if (sent < 0)
        fl__op_complete(engine, op, FL_ECLOSED);
    else if ((size_t)sent == size_of(buffers, count))
        fl__op_complete(engine, op, FL_OK);
    else
        send_rest(stream, op, buffers, count, (size_t)sent);
}

static void on_shut_down(uv_shutdown_t *shutdown, int status)
{
    struct fl_io_stream *stream = shutdown->data;
    int result = status == 0 ? FL_OK : status == UV_ECANCELED ? FL_ECANCELED : FL_ECLOSED;
    fl__op_complete(stream->engine, stream->shutdown_op, result);
}

/* libuv would do it in its next turn, when the other side may have read all and sent something new. */
static bool shut_now(struct fl_io_stream *stream)
{
    uv_os_fd_t descriptor;
    return uv_stream_get_write_queue_size((const uv_stream_t *)&stream->tcp) == 0 &&
           uv_fileno((const uv_handle_t *)&stream->tcp, &descriptor) == 0 &&
           shutdown(descriptor, SHUT_WR) == 0;
}

void fl__stream_shutdown(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream)
{
    struct engine *engine = engine_of(io);
    if (engine->bypass && !stream->is_closing && !stream->shutdown_op) {
        engine->bypass->shutdown(stream, op);
        return;
    }
    if (!stream->is_closing && !stream->shutdown_op && shut_now(stream)) {
        stream->shutdown_op = op;
        fl__op_complete(engine, op, FL_OK);
        return;
    }
    stream->shutdown.data = stream;
    if (stream->is_closing || stream->shutdown_op ||
        uv_shutdown(&stream->shutdown, (uv_stream_t *)&stream->tcp, on_shut_down) != 0) {
        fl__op_complete(engine, op, stream->is_closing ? FL_ECANCELED : FL_ECLOSED);
        return;
    }
    stream->shutdown_op = op;
    op->engine = &engine->busy;
}

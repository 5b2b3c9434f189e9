/* stream.c - one TLS stream: the handshake, data in both directions, and an authenticated close.
 *
 * Input: bytes from below are buffered until they form a whole record and the owner has credit. The stream
 * below has credit for one window, which is returned as the buffer drains. So a slow owner slows the peer.
 *
 * Output: the owner's sends wait in a list. Whenever no send is in flight below, about SEND_SIZE bytes of
 * them are encrypted and sent. A send completes when the engine below has sent all its bytes.
 *
 * A stream ends with TLS' close_notify. If the connection ends without it, an attacker may have truncated the
 * data, so the owner gets an error. */
#include "engine.h"

#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>

enum {
    RECORD_SIZE = 16 << 10, /* The largest TLS record. */
    SEND_SIZE = 256 << 10,  /* The approximate size of one send below. */
    HANDSHAKE_BYTE = 22,    /* The first byte of a TLS connection, and of no frame or command. */
};

static void advance(struct fl_io_stream *stream);
static void maybe_free(struct fl_io_stream *stream);

static const struct fl_io_vtable *below_of(const struct fl_io_stream *stream)
{
    return stream->tls->below->vtable;
}

/* ------------------------------------------------------------------------------------------------ sending */

static void complete_sends(struct fl_io_stream *stream, const struct fl__tls_send *until, int result)
{
    while (stream->first != until) {
        struct fl__tls_send *send = stream->first;
        stream->first = send->next;
        fl__tls_complete(stream->tls, send->op, result);
        free(send);
    }
    if (!stream->first)
        stream->last = NULL;
}

/* Fails all pending and future sends. */
static void mute(struct fl_io_stream *stream)
{
    stream->is_mute = true;
    stream->next = NULL;
    complete_sends(stream, NULL, FL_ECLOSED);
    if (stream->shutdown_op && !stream->is_shutting)
        fl__tls_complete(stream->tls, stream->shutdown_op, FL_ECLOSED);
    if (!stream->is_shutting)
        stream->shutdown_op = NULL;
}

/* Copies the next bytes of the pending sends, up to one record. */
static size_t gather(struct fl_io_stream *stream, uint8_t record[RECORD_SIZE])
{
    size_t size = 0;
    while (stream->next && size < RECORD_SIZE) {
        struct fl__tls_send *send = stream->next;
        if (send->at == send->count) {
            stream->next = send->next;
            continue;
        }
        const struct fl_io_buffer *buffer = &send->buffers[send->at];
        size_t rest = buffer->size - send->offset,
               taken = rest < RECORD_SIZE - size ? rest : RECORD_SIZE - size;
        if (taken > 0)
            memcpy(record + size, (const uint8_t *)buffer->data + send->offset, taken);
        size += taken;
        send->offset += taken;
        if (send->offset == buffer->size) {
            send->at++;
            send->offset = 0;
        }
    }
    return size;
}

static bool encrypt(struct fl_io_stream *stream, const uint8_t *data, size_t size)
{
    size_t written;
    if (!stream->ssl)
        return fl__tls_bytes_put(&stream->out[stream->filling], data, size);
    if (!fl__tls_gate_enter())
        return false;
    ERR_clear_error();
    const bool is_written = SSL_write_ex(stream->ssl, data, size, &written) == 1 && written == size;
    fl__tls_gate_leave();
    return is_written;
}

/* False: there is no memory, or the connection is broken. */
static bool fill(struct fl_io_stream *stream)
{
    uint8_t record[RECORD_SIZE];
    const struct fl__tls_bytes *out = &stream->out[stream->filling];
    while (stream->next && out->end < SEND_SIZE) {
        size_t size = gather(stream, record);
        if (size > 0 && !encrypt(stream, record, size))
            return false;
    }
    if (stream->is_shut && !stream->next && !stream->said_end) {
        stream->said_end = true;
        if (stream->ssl && fl__tls_gate_enter()) {
            (void)SSL_shutdown(stream->ssl);
            fl__tls_gate_leave();
        }
    }
    return true;
}

/* Continues after an operation of the stream below has completed. */
static void go_on_or_free(struct fl_io_stream *stream)
{
    if (stream->is_closing)
        maybe_free(stream);
    else
        advance(stream);
}

static void on_shut_down(struct fl_io_op *op)
{
    struct fl_io_stream *stream = op->owner;
    struct tls *tls = stream->tls;
    struct fl_io_op *caller = stream->shutdown_op;
    fl__tls_enter(tls);
    stream->is_shutting = false;
    stream->shutdown_op = NULL;
    fl__tls_complete(tls, caller, op->result);
    go_on_or_free(stream);
    fl__tls_leave(tls);
}

static void on_sent(struct fl_io_op *op);

/* Encrypts and sends pending output, unless a send is already in flight. */
static void pump(struct fl_io_stream *stream)
{
    if (stream->is_sending || stream->is_closing || stream->is_mute)
        return;
    if (stream->stage == FL__TLS_OPEN && !fill(stream)) {
        mute(stream);
        return;
    }
    struct fl__tls_bytes *out = &stream->out[stream->filling];
    if (out->end > 0) {
        const struct fl_io_buffer buffer = {.data = out->data, .size = out->end};
        stream->filling = (uint8_t)(1 - stream->filling);
        stream->is_sending = true;
        stream->send = (struct fl_io_op){.done = on_sent, .owner = stream};
        below_of(stream)->send(stream->tls->below, &stream->send, stream->below, &buffer, 1);
        return;
    }
    complete_sends(stream, stream->next, FL_OK); /* These sends were empty. */
    if (stream->said_end && stream->shutdown_op && !stream->is_shutting) {
        stream->is_shutting = true;
        stream->shutdown = (struct fl_io_op){.done = on_shut_down, .owner = stream};
        below_of(stream)->shutdown(stream->tls->below, &stream->shutdown, stream->below);
    }
}

static void on_sent(struct fl_io_op *op)
{
    struct fl_io_stream *stream = op->owner;
    struct tls *tls = stream->tls;
    fl__tls_enter(tls);
    stream->is_sending = false;
    fl__tls_bytes_empty(&stream->out[1 - stream->filling]);
    if (op->result < 0 && !stream->is_closing)
        mute(stream);
    else if (!stream->is_closing)
        complete_sends(stream, stream->next, FL_OK);
    go_on_or_free(stream);
    fl__tls_leave(tls);
}

void fl__tls_stream_send(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream,
                         const struct fl_io_buffer *buffers, uint32_t count)
{
    struct tls *tls = (struct tls *)(void *)io;
    if (stream->is_closing || stream->is_shut || stream->is_mute) {
        fl__tls_complete(tls, op, stream->is_closing ? FL_ECANCELED : FL_ECLOSED);
        return;
    }
    struct fl__tls_send *send = malloc(sizeof *send + count * sizeof *buffers);
    if (!send) {
        fl__tls_complete(tls, op, FL_ENOMEM);
        return;
    }
    *send = (struct fl__tls_send){.op = op, .count = count};
    if (count > 0)
        memcpy(send->buffers, buffers, count * sizeof *buffers);
    op->engine = tls;
    if (stream->last)
        stream->last->next = send;
    else
        stream->first = send;
    stream->last = send;
    if (!stream->next)
        stream->next = send;
    pump(stream);
}

void fl__tls_stream_shutdown(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream)
{
    struct tls *tls = (struct tls *)(void *)io;
    if (stream->is_closing || stream->is_shut || stream->is_mute) {
        fl__tls_complete(tls, op, stream->is_closing ? FL_ECANCELED : FL_ECLOSED);
        return;
    }
    op->engine = tls;
    stream->shutdown_op = op;
    stream->is_shut = true;
    pump(stream);
}

/* ---------------------------------------------------------------------------------------------- receiving */

/* Reports the end or an error to the owner: once, and only after the owner has started the stream. */
static void report_end(struct fl_io_stream *stream, int error)
{
    if (!stream->is_started || stream->is_ended || stream->is_closing)
        return;
    stream->is_ended = true;
    if (error == FL_OK)
        stream->events.on_data(stream->events.context, NULL, 0);
    else
        stream->events.on_error(stream->events.context, error);
}

/* Ends the stream in both directions. */
static void break_off(struct fl_io_stream *stream, int error)
{
    if (stream->stage != FL__TLS_BROKEN) {
        stream->stage = FL__TLS_BROKEN;
        stream->in_error = error;
        fl__tls_unlimit(stream);
        mute(stream);
    }
    report_end(stream, stream->in_error);
}

/* A plaintext client could not read a TLS alert, so it gets a Redis error instead. */
static void answer_in_clear(struct fl_io_stream *stream)
{
    static const char text[] = "-ERR this port is encrypted: connect with TLS\r\n";
    struct fl__tls_bytes *out = &stream->out[stream->filling];
    fl__tls_bytes_empty(out);
    (void)fl__tls_bytes_put(out, text, sizeof text - 1);
}

/* Handles a TLS error. OpenSSL has written an alert with the reason, and the stream waits for the peer to
 * close. Closing at once could reset the connection before the alert arrives. */
static void refuse(struct fl_io_stream *stream)
{
    if (!fl__tls_gate_enter()) {
        break_off(stream, FL_ECLOSED);
        return;
    }
    const struct fl__tls_failure failure = fl__tls_last_failure(stream->ssl);
    const char *why = failure.text;
    bool is_alert =
        ERR_GET_REASON(ERR_peek_error()) >= SSL_AD_REASON_OFFSET; /* The error is an alert from the peer. */
    ERR_clear_error();
    fl__tls_gate_leave();
    if (why)
        fl__tls_log_refusal(stream, why);
    const struct fl_tls_options *options = &stream->tls->options;
    if (why && stream->dialled_address && options->on_dial_rejected) {
        stream->tls->dial_fault = failure.fault;
        options->on_dial_rejected(options->context, stream->dialled_address, why);
    }
    if (is_alert) {
        break_off(stream, FL_ECERTIFICATE);
        return;
    }
    if (failure.fault == FL__TLS_NOT_SPOKEN && !stream->is_dialled &&
        (options->is_for_clients || stream->first_byte == '*')) /* A Redis request, as on an admin port. */
        answer_in_clear(stream);
    stream->stage = FL__TLS_REFUSED;
    fl__tls_bytes_empty(&stream->in);
    fl__tls_limit(stream);
}

/* Whether OpenSSL has consumed all input, up to the end of the last record. This check saves a call of
 * SSL_read_ex(), which costs as much as a short record. */
static bool has_read_all(const struct fl_io_stream *stream)
{
    return stream->in.begin == stream->in.end && !(stream->ssl && SSL_has_pending(stream->ssl));
}

/* Decrypts up to `size` bytes. 0: none yet; -1: the peer has sent close_notify; FL_EMESSAGE: a TLS error. */
static int64_t decrypt(struct fl_io_stream *stream, uint8_t *out, size_t size)
{
    size_t total = 0, taken;
    if (!stream->ssl)
        return (int64_t)fl__tls_bytes_take(&stream->in, out, size);
    if (stream->is_read && has_read_all(stream))
        return 0;
    if (!fl__tls_gate_enter())
        return FL_EMESSAGE;
    stream->is_read = false;
    ERR_clear_error();
    while (total < size && !stream->is_read &&
           SSL_read_ex(stream->ssl, out + total, size - total, &taken) == 1) {
        total += taken;
        stream->is_read = has_read_all(stream);
    }
    const int error = total > 0 ? SSL_ERROR_NONE : SSL_get_error(stream->ssl, 0);
    fl__tls_gate_leave();
    if (total > 0)
        return (int64_t)total;
    return error == SSL_ERROR_ZERO_RETURN ? -1 : error == SSL_ERROR_WANT_READ ? 0 : FL_EMESSAGE;
}

static void deliver(struct fl_io_stream *stream)
{
    int64_t size = 1;
    if (stream->is_telling)
        return;
    stream->is_telling = true;
    while (size > 0 && stream->is_started && !stream->is_ended && !stream->is_closing && stream->credit > 0) {
        size_t most = stream->credit < FL__TLS_PLAIN_SIZE ? (size_t)stream->credit : FL__TLS_PLAIN_SIZE;
        size = decrypt(stream, stream->tls->plain, most);
        if (size > 0) {
            stream->credit -= (uint64_t)size;
            stream->events.on_data(stream->events.context, stream->tls->plain, (size_t)size);
        } else if (size == -1 || (size == 0 && stream->in_is_ended && !stream->ssl)) {
            report_end(stream, FL_OK);
        } else if (size < 0) {
            refuse(stream);
        } else if (stream->in_is_ended || stream->in_error != FL_OK) {
            break_off(stream, stream->in_error != FL_OK ? stream->in_error : FL_ECLOSED);
        }
    }
    stream->is_telling = false;
}

/* Returns credit to the stream below, once the input buffer is at most half full. */
static void refill(struct fl_io_stream *stream)
{
    size_t kept = stream->in.end - stream->in.begin;
    if (stream->owed == 0 || stream->is_closing || kept > FL__TLS_WINDOW / 2)
        return;
    uint64_t owed = stream->owed;
    stream->owed = 0;
    below_of(stream)->add_credit(stream->tls->below, stream->below, owed);
}

/* --------------------------------------------------------------------------------------------- handshakes */

/* False: there is no memory, or the process exits. */
static bool begin_handshake(struct fl_io_stream *stream)
{
    if (!fl__tls_gate_enter())
        return false;
    SSL *ssl = SSL_new(stream->tls->keys->context);
    BIO *bio = ssl ? BIO_new(stream->tls->method) : NULL;
    if (!bio) {
        SSL_free(ssl);
        fl__tls_gate_leave();
        return false;
    }
    BIO_set_data(bio, stream);
    SSL_set_bio(ssl, bio, bio);
    SSL_set_read_ahead(ssl, 1);
    bool is_for_peers = !stream->tls->options.is_for_clients;
    if (is_for_peers) {
        /* Peer connections are few, and never idle for long. */
        SSL_clear_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
        SSL_set_min_proto_version(ssl, TLS1_3_VERSION);
        SSL_set_options(ssl, SSL_OP_NO_TICKET);
    } else if (!stream->is_dialled) {
        (void)SSL_set_num_tickets(ssl, 1); /* Resumption halves the cost for clients that reconnect often. */
        SSL_set_cert_cb(ssl, fl__tls_choose, stream->tls);
    }
    SSL_set_verify(ssl, SSL_VERIFY_PEER | (is_for_peers ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), NULL);
    if (!is_for_peers && !stream->is_dialled && !stream->tls->keys->has_authority)
        SSL_set_verify(ssl, SSL_VERIFY_NONE, NULL); /* No CA could vouch for a client, so none is asked. */
    if (stream->is_dialled)
        SSL_set_connect_state(ssl);
    else
        SSL_set_accept_state(ssl);
    fl__tls_gate_leave();
    stream->ssl = ssl;
    stream->stage = FL__TLS_HANDSHAKE;
    fl__tls_limit(stream);
    return true;
}

static void decide(struct fl_io_stream *stream)
{
    if (stream->in.begin == stream->in.end) {
        if (stream->in_is_ended || stream->in_error != FL_OK)
            stream->stage = FL__TLS_OPEN; /* deliver() then reports the end. */
    } else if (stream->in.data[stream->in.begin] != HANDSHAKE_BYTE) {
        stream->stage = FL__TLS_OPEN;
    } else if (!begin_handshake(stream)) {
        break_off(stream, FL_ENOMEM);
    }
}

bool fl__tls_is_in_handshake(const struct fl_io_stream *stream)
{
    return stream->stage == FL__TLS_HANDSHAKE;
}

/* OpenSSL is in TLS_ST_EARLY_DATA after a HelloRetryRequest, and also after its own Finished message. */
bool fl__tls_stream_awaits_hello(const struct fl_io_stream *stream)
{
    uint8_t finished;
    if (stream->stage != FL__TLS_HANDSHAKE || stream->is_dialled)
        return false;
    const OSSL_HANDSHAKE_STATE state = SSL_get_state(stream->ssl);
    return state == TLS_ST_BEFORE || state == TLS_ST_SR_CLNT_HELLO ||
           (state == TLS_ST_EARLY_DATA && SSL_get_finished(stream->ssl, &finished, sizeof finished) == 0);
}

/* Plaintext still goes to OpenSSL, so that it is reported and answered. */
bool fl__tls_stream_is_abandoned(const struct fl_io_stream *stream)
{
    const struct fl__tls_bytes *in = &stream->in;
    return (stream->in_is_ended || stream->in_error != FL_OK) && fl__tls_stream_awaits_hello(stream) &&
           (in->begin == in->end || in->data[in->begin] == HANDSHAKE_BYTE || !SSL_in_before(stream->ssl));
}

/* OpenSSL takes some plaintext frames for the beginning of a long record, and would wait for the rest. It
 * recognizes zeros as plaintext. */
static void maybe_blank_plaintext(struct fl_io_stream *stream)
{
    const struct fl__tls_bytes *in = &stream->in;
    if (!stream->tls->options.is_for_clients && SSL_in_before(stream->ssl) && in->begin < in->end &&
        in->data[in->begin] != HANDSHAKE_BYTE)
        memset(in->data + in->begin, 0, in->end - in->begin);
}

static void advance_handshake(struct fl_io_stream *stream)
{
    if (!fl__tls_gate_enter()) {
        break_off(stream, FL_ECLOSED);
        return;
    }
    const uint64_t written = BIO_number_written(SSL_get_rbio(stream->ssl));
    if (fl__tls_stream_is_abandoned(stream))
        fl__tls_bytes_empty(&stream->in);
    maybe_blank_plaintext(stream);
    ERR_clear_error();
    const int error = SSL_get_error(stream->ssl, SSL_do_handshake(stream->ssl));
    const X509 *certificate = error == SSL_ERROR_NONE ? SSL_get0_peer_certificate(stream->ssl) : NULL;
    if (certificate)
        (void)fl__tls_identify(certificate, &stream->identity);
    fl__tls_gate_leave();
    if (error == SSL_ERROR_NONE) {
        stream->stage = FL__TLS_OPEN;
        stream->is_identified = certificate != NULL;
        fl__tls_unlimit(stream);
    } else if (error != SSL_ERROR_WANT_READ) {
        refuse(stream);
    } else if (stream->in_is_ended || stream->in_error != FL_OK) {
        /* The peer closed during the handshake. No data was exchanged, so none can be truncated. */
        break_off(stream, stream->in_error == FL_ECLOSED ? FL_OK : stream->in_error);
    } else if (BIO_number_written(SSL_get_rbio(stream->ssl)) > written) {
        fl__tls_limit(stream); /* The peer has the whole time-out for its answer. */
    } else if (!stream->is_limited) {
        fl__tls_stream_late(stream);
    }
}

void fl__tls_stream_late(struct fl_io_stream *stream)
{
    if (stream->stage == FL__TLS_HANDSHAKE && stream->queue)
        return; /* Its input waits for this node. The next step shows whether the peer has sent enough. */
    if (stream->stage == FL__TLS_HANDSHAKE)
        fl__tls_log_refusal(stream, "its handshake took too long");
    break_off(stream, stream->stage == FL__TLS_HANDSHAKE ? FL_ETIMEOUT : FL_ECERTIFICATE);
}

/* ------------------------------------------------------------------------------------- driving the stream */

/* Runs the owner's callbacks, so it may be called only from a turn or a callback of the engine below. */
static void advance(struct fl_io_stream *stream)
{
    if (!stream->is_closing && stream->stage == FL__TLS_OPEN)
        deliver(stream);
    if (!stream->is_closing && stream->stage == FL__TLS_REFUSED) {
        fl__tls_bytes_empty(&stream->in);
        if (stream->in_is_ended || stream->in_error != FL_OK)
            break_off(stream, FL_ECERTIFICATE);
    }
    if (stream->stage == FL__TLS_BROKEN)
        report_end(stream, stream->in_error);
    pump(stream);
    refill(stream);
}

void fl__tls_stream_advance(struct fl_io_stream *stream)
{
    if (stream->stage == FL__TLS_HANDSHAKE)
        advance_handshake(stream);
    advance(stream);
}

static void go_on(struct fl_io_stream *stream)
{
    if (stream->stage == FL__TLS_UNDECIDED && !stream->is_closing)
        decide(stream);
    if (stream->stage == FL__TLS_HANDSHAKE)
        fl__tls_due(stream);
    else
        advance(stream);
}

static void on_data(void *context, const void *data, size_t size)
{
    struct fl_io_stream *stream = context;
    struct tls *tls = stream->tls;
    fl__tls_enter(tls);
    stream->in_is_ended = size == 0;
    stream->owed += size;
    if (stream->first_byte == 0 && size > 0)
        stream->first_byte = *(const uint8_t *)data;
    if (!fl__tls_bytes_put(&stream->in, data, size))
        break_off(stream, FL_ENOMEM);
    go_on(stream);
    fl__tls_leave(tls);
}

static void on_error(void *context, int error)
{
    struct fl_io_stream *stream = context;
    struct tls *tls = stream->tls;
    fl__tls_enter(tls);
    stream->in_error = error;
    go_on(stream);
    fl__tls_leave(tls);
}

struct fl_io_stream *fl__tls_stream_create(struct tls *tls, struct fl_io_stream *below, bool is_dialled)
{
    struct fl_io_stream *stream = calloc(1, sizeof *stream);
    if (!stream)
        return NULL;
    stream->tls = tls;
    stream->below = below;
    stream->is_dialled = is_dialled;
    if (tls->options.is_optional) {
        stream->stage = is_dialled ? FL__TLS_OPEN : FL__TLS_UNDECIDED;
    } else if (!begin_handshake(stream)) {
        free(stream);
        return NULL;
    }
    tls->stream_count++;
    const struct fl_io_stream_events events = {on_data, on_error, stream};
    below_of(stream)->start(tls->below, below, &events, FL__TLS_WINDOW);
    if (stream->stage == FL__TLS_HANDSHAKE && is_dialled)
        fl__tls_due(stream);
    return stream;
}

void fl__tls_stream_start(struct fl_io *io, struct fl_io_stream *stream,
                          const struct fl_io_stream_events *events, uint64_t credit)
{
    (void)io;
    stream->events = *events;
    stream->credit = credit;
    stream->is_started = true;
    if (stream->stage != FL__TLS_UNDECIDED && stream->stage != FL__TLS_HANDSHAKE)
        fl__tls_due(stream);
}

void fl__tls_stream_add_credit(struct fl_io *io, struct fl_io_stream *stream, uint64_t bytes)
{
    (void)io;
    bool had_none = stream->credit == 0;
    stream->credit += bytes;
    if (had_none && !stream->is_telling && !stream->is_ended)
        fl__tls_due(stream);
}

/* ------------------------------------------------------------------------------------------------ closing */

static void maybe_free(struct fl_io_stream *stream)
{
    if (!stream->is_closed || stream->is_sending || stream->is_shutting)
        return;
    struct tls *tls = stream->tls;
    complete_sends(stream, NULL, FL_ECANCELED);
    if (stream->shutdown_op)
        fl__tls_complete(tls, stream->shutdown_op, FL_ECANCELED);
    fl__tls_complete(tls, stream->close_op, FL_OK);
    if (fl__tls_gate_enter()) {
        SSL_free(stream->ssl);
        fl__tls_gate_leave();
    }
    fl__tls_bytes_release(&stream->in);
    fl__tls_bytes_release(&stream->out[0]);
    fl__tls_bytes_release(&stream->out[1]);
    free(stream->dialled_address);
    free(stream);
    tls->stream_count--;
}

static void on_closed(struct fl_io_op *op)
{
    struct fl_io_stream *stream = op->owner;
    struct tls *tls = stream->tls;
    fl__tls_enter(tls);
    stream->is_closed = true;
    maybe_free(stream);
    fl__tls_leave(tls);
}

/* Whether close sends close_notify, so that the peer sees a clean end. That requires that no data is pending
 * in either direction. OpenSSL 3.5 reports pending input even after the peer's close_notify. */
static bool ends_well(const struct fl_io_stream *stream)
{
    return stream->stage == FL__TLS_OPEN && stream->ssl &&
           (has_read_all(stream) || (SSL_get_shutdown(stream->ssl) & SSL_RECEIVED_SHUTDOWN)) &&
           !stream->is_sending && !stream->first && !stream->is_mute && !stream->said_end;
}

void fl__tls_stream_close(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream)
{
    struct tls *tls = (struct tls *)(void *)io;
    fl_assert(!stream->is_closing);
    op->engine = tls;
    stream->close_op = op;
    fl__tls_not_due(stream);
    fl__tls_unlimit(stream);
    if (ends_well(stream)) {
        stream->is_shut = true;
        pump(stream);
    }
    stream->is_closing = true;
    stream->close = (struct fl_io_op){.done = on_closed, .owner = stream};
    below_of(stream)->close(tls->below, &stream->close, stream->below);
}

/* connection.c - see connection.h. */
#include "groups/net/connection.h"

#include "host/common/options.h"
#include "host/net/frame_kinds.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define VERSION_MIN 2
#define VERSION_MAX 2
#define CHECKSUM_AT 12
#define HELLO_SIZE 28 /* Without the name. */
#define CREDIT ((uint64_t)4 << 20)
#define PING_SIZE 16
#define QUEUE_US 25000
#define FLOOR_MIN ((uint64_t)1 << 10)
#define FLOOR_MAX ((uint64_t)64 << 10)
#define WINDOW_MAX ((uint64_t)16 << 20)
#define QUEUED_MAX ((size_t)64 << 20) /* Beyond, the other side asks for answers and reads none. */
#define KEPT_MAX ((size_t)1 << 20)    /* A larger buffer is freed when the connection is quiet. */
#define PING_US 1000000
#define PERIOD_MIN_US 1000
#define DRAIN_FLAG ((uint64_t)1 << 63)
#define EXPIRY_US 4000000
#define EXPIRY_FULL_US 20000000 /* After a drain that has found only queues: each costs throughput. */
#define QUIET_US 60000000

static const uint8_t magic[8] = {'F', 'L', 'G', 'R', 'O', 'U', 'P', 'S'};

static fl_time_us now_of(const struct fl__connection *connection)
{
    return connection->endpoint->io->vtable->now(connection->endpoint->io);
}

void fl__connection_close(struct fl__connection *connection, int error)
{
    struct fl__endpoint *endpoint = connection->endpoint;
    if (connection->is_closing)
        return;
    if (connection->is_up && error != FL_ESTOPPED)
        fl__say(&endpoint->log, FL_LOG_INFO, "lost the connection to %s: %s", connection->peer_name,
                fl_error_text(error));
    connection->is_closing = true;
    connection->error = error;
    endpoint->io->vtable->close(endpoint->io, &connection->close, connection->stream);
    endpoint->on_closed(connection);
}

struct fl__connection *fl__connection_find(struct fl__endpoint *endpoint, uint64_t nonce, const char *name)
{
    for (struct fl__link *link = endpoint->connections.next; link != &endpoint->connections;
         link = link->next) {
        struct fl__connection *connection = fl__container(link, struct fl__connection, in_endpoint);
        if (connection->is_up && !connection->is_closing && connection->peer_nonce == nonce &&
            strcmp(connection->peer_name, name) == 0)
            return connection;
    }
    return NULL;
}

/* ------------------------------------------------------------------------------------------------ sending */

static uint32_t checksum_of(const uint8_t *frame, size_t checked_size)
{
    return (uint32_t)XXH3_64bits_withSeed(frame + FL__MUX_HEADER_SIZE, checked_size,
                                          XXH3_64bits(frame, CHECKSUM_AT));
}

static uint8_t *begin_frame(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                            size_t size)
{
    uint8_t *frame = fl__buffer_extend(&connection->out, FL__MUX_HEADER_SIZE + size);
    if (frame) {
        fl__store32(frame, (uint32_t)kind | (uint32_t)size << 8);
        fl__store64(frame + 4, argument);
    }
    return frame;
}

void fl__connection_put(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                        const uint8_t *payload, size_t size)
{
    uint8_t *frame = begin_frame(connection, kind, argument, size);
    if (!frame)
        return;
    if (size > 0)
        memcpy(frame + FL__MUX_HEADER_SIZE, payload, size);
    fl__store32(frame + CHECKSUM_AT, checksum_of(frame, size));
}

static void ping(struct fl__connection *connection)
{
    uint8_t payload[PING_SIZE];
    connection->pinged_at = now_of(connection);
    connection->pinged = connection->sent;
    fl__store64(payload, connection->pinged_at | (connection->drain_trips > 0 ? DRAIN_FLAG : 0));
    fl__store64(payload + 8, connection->sent - connection->acked);
    fl__connection_put(connection, FL__MUX_PING, connection->sent, payload, sizeof payload);
}

static void maybe_ping(struct fl__connection *connection)
{
    if (connection->sent - connection->pinged >= connection->window / 2)
        ping(connection);
}

uint8_t *fl__connection_put_data(struct fl__connection *connection, uint64_t handle, size_t size)
{
    maybe_ping(connection);
    uint8_t *frame = begin_frame(connection, FL__MUX_DATA, handle, size);
    if (!frame)
        return NULL;
    fl__store32(frame + CHECKSUM_AT, checksum_of(frame, 0));
    connection->sent += size;
    return frame + FL__MUX_HEADER_SIZE;
}

size_t fl__connection_room(const struct fl__connection *connection)
{
    if (connection->drain_trips > 0 || connection->peer_drains)
        return 0;
    if (connection->sent - connection->acked >= connection->window)
        return 0;
    return connection->window / 2 < FL__MUX_DATA_MAX ? (size_t)connection->window / 2 : FL__MUX_DATA_MAX;
}

static void on_sent(struct fl_io_op *op)
{
    struct fl__connection *connection = op->owner;
    connection->sending.size = 0;
    if (op->result < 0)
        fl__connection_close(connection, (int)op->result);
}

void fl__connection_flush(struct fl__connection *connection)
{
    struct fl_io *io = connection->endpoint->io;
    maybe_ping(connection);
    if (connection->out.failed || connection->out.size > QUEUED_MAX)
        fl__connection_close(connection, connection->out.failed ? FL_ENOMEM : FL_EFULL);
    if (connection->send.engine || connection->close.engine)
        return;
    if (connection->is_closing) {
        fl__link_remove(&connection->in_endpoint);
        fl__buffer_release(&connection->out);
        fl__buffer_release(&connection->sending);
        free(connection);
    } else if (connection->out.size > 0) {
        const struct fl__buffer full = connection->out;
        connection->out = connection->sending;
        connection->sending = full;
        io->vtable->send(io, &connection->send, connection->stream,
                         &(struct fl_io_buffer){full.data, full.size}, 1);
    }
}

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

/* Begins, continues or ends a drain, at the PONG for a PING of `sent_at`. No drain begins if its two round
 * trips could delay a heartbeat until an election starts. */
static void renew_round_trip(struct fl__connection *connection, fl_time_us sent_at, fl_time_us delay)
{
    const fl_time_us estimate = connection->round_trip_us;
    if (connection->drain_trips == 0) {
        if ((estimate == 0 || delay <= estimate + PERIOD_MIN_US) &&
            connection->expires_at < sent_at + EXPIRY_US)
            connection->expires_at = sent_at + EXPIRY_US;
        if (sent_at < connection->expires_at || delay > connection->endpoint->answer_us / 3)
            return;
        connection->drain_trips = 2;
    } else if (sent_at < connection->drain_pinged_at) {
        return;
    } else if (--connection->drain_trips == 0) {
        connection->expires_at = sent_at + (delay < estimate + QUEUE_US ? EXPIRY_FULL_US : EXPIRY_US);
        connection->round_trip_us = delay;
    }
    ping(connection);
    connection->drain_pinged_at = connection->pinged_at;
}

/* `queued` bytes were ahead of a PING, whose PONG took `delay`. Queues on the way make most samples of the
 * round trip too long, so its estimate rises only slowly. */
static void measure_link(struct fl__connection *connection, uint64_t queued, fl_time_us delay)
{
    const fl_time_us risen =
        connection->round_trip_us + (queued < FLOOR_MIN ? connection->round_trip_us / 64 + 1 : 0);
    connection->round_trip_us = connection->round_trip_us == 0 || delay < risen ? delay : risen;
    const fl_time_us waited = delay - connection->round_trip_us;
    if (waited > QUEUE_US)
        connection->window_floor = clamp(queued * QUEUE_US / waited, FLOOR_MIN, FLOOR_MAX);
    else if (waited < QUEUE_US / 2)
        connection->window_floor = clamp(2 * queued, connection->window_floor, FLOOR_MAX);
}

/* The window is twice what was acknowledged within a round trip. It shrinks by an eighth in each. */
static int take_pong(struct fl__connection *connection, uint64_t acked, const uint8_t *payload)
{
    const fl_time_us now = now_of(connection), sent_at = fl__load64(payload) & ~DRAIN_FLAG;
    const uint64_t queued = fl__load64(payload + 8);
    if (acked < connection->acked || acked > connection->sent || queued > acked || sent_at > now)
        return FL_EMESSAGE;
    const fl_time_us round_us = connection->endpoint->round_us; /* The span of a moving average. */
    connection->round_capacity = (connection->round_capacity + acked - connection->acked) * round_us /
                                 (round_us + now - connection->acked_at);
    connection->acked = acked;
    connection->acked_at = now;
    connection->is_answering = true;
    renew_round_trip(connection, sent_at, now - sent_at + 1);
    measure_link(connection, queued, now - sent_at + 1);
    const fl_time_us period = connection->round_trip_us + PERIOD_MIN_US,
                     passed = now - connection->period_began;
    uint64_t wanted = 2 * (acked - connection->acked_before);
    if (passed >= period) {
        wanted = wanted * period / passed;
        connection->period_began = now;
        connection->acked_before = acked;
        connection->window -= connection->window / 8;
    }
    connection->window = clamp(wanted > connection->window ? wanted : connection->window,
                               connection->window_floor, WINDOW_MAX);
    return FL_OK;
}

void fl__connection_tick(struct fl__connection *connection, fl_time_us now)
{
    if (now > connection->heard_at + connection->endpoint->silence_us)
        fl__connection_close(connection, FL_ETIMEOUT);
    if (!connection->is_up || connection->is_closing)
        return;
    if (connection->out.size == 0 && connection->out.capacity > KEPT_MAX && connection->window <= FLOOR_MAX)
        fl__buffer_release(&connection->out);
    if (now >= connection->pinged_at + PING_US)
        ping(connection);
}

bool fl__connection_pulse(struct fl__connection *connection, fl_time_us now)
{
    const struct fl__endpoint *endpoint = connection->endpoint;
    if (!fl__link_is_alone(&connection->streams) && now >= connection->pinged_at + endpoint->pulse_us / 2)
        ping(connection);
    const bool ends = connection->is_answering && now > connection->acked_at + endpoint->answer_us;
    connection->is_answering &= !ends;
    return ends;
}

/* ---------------------------------------------------------------------------------------------- handshake */

static int refuse(struct fl__connection *connection, int error, const char *why)
{
    struct fl__endpoint *endpoint = connection->endpoint;
    char address[FL_ADDRESS_MAX];
    if (now_of(connection) < endpoint->quiet_until)
        return error;
    endpoint->quiet_until = now_of(connection) + QUIET_US;
    endpoint->io->vtable->peer_address(endpoint->io, connection->stream, address, sizeof address);
    fl__say(&endpoint->log, FL_LOG_ERROR, "refused the process at %s: %s", address, why);
    return error;
}

static int refuse_protocol(struct fl__connection *connection)
{
    return refuse(
        connection, FL_EMESSAGE,
        "it does not speak the protocol of groups; all members must use fl_groups_open(), and all or "
        "none of them TLS");
}

static int check_certificate(struct fl__connection *connection)
{
    const struct fl__endpoint *endpoint = connection->endpoint;
    struct fl_io_identity shown;
    if (!endpoint->io->vtable->identify ||
        !endpoint->io->vtable->identify(endpoint->io, connection->stream, &shown))
        return FL_OK;
    if (!shown.is_member || memcmp(shown.cluster_id, endpoint->set_id, sizeof endpoint->set_id) != 0)
        return refuse(connection, FL_ECERTIFICATE,
                      "its certificate is not for this set of processes; give it a member's certificate with "
                      "the set id as its cluster id");
    if (strcmp(shown.name, connection->peer_name) != 0)
        return refuse(connection, FL_ECERTIFICATE, "its certificate has another name; give it its own");
    return FL_OK;
}

/* A node dials its own process to check an address. Then the end that has accepted decides. */
static bool decides(const struct fl__connection *connection)
{
    const uint64_t own = connection->endpoint->nonce;
    return own == connection->peer_nonce ? !connection->is_dialed : own < connection->peer_nonce;
}

static void become_up(struct fl__connection *connection)
{
    connection->is_up = true;
    connection->heard_at = now_of(connection);
    if (connection->peer_nonce != connection->endpoint->nonce)
        fl__say(&connection->endpoint->log, FL_LOG_INFO, "connected to %s", connection->peer_name);
    ping(connection);
}

static int take_hello(struct fl__connection *connection, uint64_t nonce, const uint8_t *payload, size_t size)
{
    struct fl__endpoint *endpoint = connection->endpoint;
    if (size <= HELLO_SIZE || memcmp(payload, magic, sizeof magic) != 0 || nonce == 0)
        return refuse_protocol(connection);
    const uint32_t versions = fl__load32(payload + 8);
    if ((versions & 0xffff) > VERSION_MAX || versions >> 16 < VERSION_MIN)
        return refuse(connection, FL_EVERSION, FL__PROTOCOLS_DIFFER);
    if (memcmp(payload + 12, endpoint->set_id, sizeof endpoint->set_id) != 0)
        return refuse(connection, FL_ECLUSTER,
                      "it has another set id; check the ids and the members' addresses");
    if (size - HELLO_SIZE < sizeof connection->peer_name)
        memcpy(connection->peer_name, payload + HELLO_SIZE, size - HELLO_SIZE);
    if (!fl__options_is_name(connection->peer_name))
        return refuse_protocol(connection);
    const int result = check_certificate(connection);
    if (result != FL_OK)
        return result;
    connection->peer_nonce = nonce;
    if (!decides(connection))
        return FL_OK;
    if (fl__connection_find(endpoint, nonce, connection->peer_name)) {
        fl__connection_put(connection, FL__MUX_SURPLUS, 0, NULL, 0);
        return FL_OK;
    }
    fl__connection_put(connection, FL__MUX_READY, 0, NULL, 0);
    become_up(connection);
    return FL_OK;
}

/* The other process has no older connection any more. */
static int take_ready(struct fl__connection *connection)
{
    struct fl__connection *old =
        fl__connection_find(connection->endpoint, connection->peer_nonce, connection->peer_name);
    if (old && connection->peer_nonce != connection->endpoint->nonce)
        fl__connection_close(old, FL_ECLOSED);
    become_up(connection);
    return FL_OK;
}

/* ---------------------------------------------------------------------------------------------- receiving */

static int take_frame(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                      const uint8_t *payload, size_t size)
{
    if (connection->peer_nonce == 0)
        return take_hello(connection, argument, payload, size);
    if (!connection->is_up)
        return kind == FL__MUX_SURPLUS                         ? FL_EEXIST
               : kind == FL__MUX_READY && !decides(connection) ? take_ready(connection)
                                                               : FL_EMESSAGE;
    if (kind != FL__MUX_PING && kind != FL__MUX_PONG)
        return connection->endpoint->on_frame(connection, kind, argument, payload, size);
    if (size != PING_SIZE)
        return FL_EMESSAGE;
    if (kind == FL__MUX_PONG)
        return take_pong(connection, argument, payload);
    connection->peer_drains = (fl__load64(payload) & DRAIN_FLAG) != 0;
    fl__connection_put(connection, FL__MUX_PONG, argument, payload, size);
    return FL_OK;
}

/* The header is complete, and maybe some of the payload. Data is not gathered: it goes on as it arrives. */
static int take_gathered(struct fl__connection *connection)
{
    const enum fl__mux_kind kind = connection->in[0];
    const size_t size = fl__load32(connection->in) >> 8;
    const uint64_t argument = fl__load64(connection->in + 4);
    const bool fits = FL__MUX_HEADER_SIZE + size <= FL__MUX_CONTROL_MAX;
    if (connection->peer_nonce == 0 && (kind != FL__MUX_HELLO || !fits))
        return refuse_protocol(connection);
    if (kind == FL__MUX_DATA) {
        connection->in_size = 0;
        connection->data_left = size;
        connection->data_handle = argument;
        const bool is_intact = fl__load32(connection->in + CHECKSUM_AT) == checksum_of(connection->in, 0);
        return is_intact && connection->is_up && size <= FL__MUX_DATA_MAX ? FL_OK : FL_EMESSAGE;
    }
    if (!fits || connection->in_size < FL__MUX_HEADER_SIZE + size)
        return fits ? FL_OK : FL_EMESSAGE;
    connection->in_size = 0;
    if (fl__load32(connection->in + CHECKSUM_AT) != checksum_of(connection->in, size))
        return FL_EMESSAGE;
    return take_frame(connection, kind, argument, connection->in + FL__MUX_HEADER_SIZE, size);
}

/* Takes the first *size bytes, or fewer. */
static int take_some(struct fl__connection *connection, const uint8_t *data, size_t *size)
{
    if (connection->data_left > 0) {
        *size = *size < connection->data_left ? *size : connection->data_left;
        connection->data_left -= *size;
        return connection->endpoint->on_frame(connection, FL__MUX_DATA, connection->data_handle, data, *size);
    }
    const size_t payload = connection->in_size < FL__MUX_HEADER_SIZE ? 0 : fl__load32(connection->in) >> 8;
    const size_t missing = FL__MUX_HEADER_SIZE + payload - connection->in_size;
    *size = *size < missing ? *size : missing;
    memcpy(connection->in + connection->in_size, data, *size);
    connection->in_size += *size;
    return *size < missing ? FL_OK : take_gathered(connection);
}

static void on_data(void *context, const void *data, size_t size)
{
    struct fl__connection *connection = context;
    struct fl_io *io = connection->endpoint->io;
    int result = size > 0 ? FL_OK : FL_ECLOSED;
    if (connection->is_up)
        connection->heard_at = now_of(connection);
    for (size_t at = 0, used; at < size && result == FL_OK && !connection->is_closing; at += used) {
        used = size - at;
        result = take_some(connection, (const uint8_t *)data + at, &used);
    }
    if (result != FL_OK)
        fl__connection_close(connection, result);
    if (!connection->is_closing)
        io->vtable->add_credit(io, connection->stream, size);
}

static void on_error(void *context, int error)
{
    fl__connection_close(context, error);
}

struct fl__connection *fl__connection_create(struct fl__endpoint *endpoint, struct fl_io_stream *stream,
                                             bool is_dialed)
{
    struct fl__connection *connection = malloc(sizeof *connection);
    if (!connection)
        return NULL;
    *connection = (struct fl__connection){.endpoint = endpoint,
                                          .stream = stream,
                                          .is_dialed = is_dialed,
                                          .events = {on_data, on_error, connection},
                                          .send = {.done = on_sent, .owner = connection},
                                          .heard_at = endpoint->io->vtable->now(endpoint->io),
                                          .window = FLOOR_MIN,
                                          .window_floor = FLOOR_MIN};
    fl__link_init(&connection->in_endpoint);
    fl__link_init(&connection->streams);
    fl__link_init(&connection->senders);
    fl__link_append(&endpoint->connections, &connection->in_endpoint);
    const size_t name_size = strlen(endpoint->name);
    uint8_t hello[HELLO_SIZE + FL_NAME_MAX];
    memcpy(hello, magic, sizeof magic);
    fl__store32(hello + 8, VERSION_MIN | VERSION_MAX << 16);
    memcpy(hello + 12, endpoint->set_id, sizeof endpoint->set_id);
    memcpy(hello + HELLO_SIZE, endpoint->name, name_size);
    fl__connection_put(connection, FL__MUX_HELLO, endpoint->nonce, hello, HELLO_SIZE + name_size);
    endpoint->io->vtable->start(endpoint->io, stream, &connection->events, CREDIT);
    return connection;
}

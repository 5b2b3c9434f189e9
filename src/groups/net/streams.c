/* streams.c - see streams.h. */
#include "groups/net/streams.h"

#include "host/node/host.h"

#include <stdlib.h>
#include <string.h>

#define TURN_MIN 256 /* Bytes. A heartbeat or a vote fits. */
#define SMALL_SIZE 1024

/* A handle is a slot's generation and number, so a late frame never reaches a newer stream. */
struct fl__stream_slot {
    struct stream *stream;
    uint32_t generation, next_free; /* From 1; 0: none. */
};

struct stream {
    struct fl__cancelable cancelable;
    struct fl__streams *streams;
    struct fl__group_io *group;
    struct fl__connection *connection; /* NULL: it waits for one, or has lost it. */
    fl_time_us heard_at;               /* The last PONG of the connection that it has lost. */
    struct fl__link in_list, in_senders, in_early;
    uint64_t handle, remote;
    struct fl_io_op *connect; /* NULL: it is accepted. */
    struct fl_io_stream_events events;
    uint64_t may_send, may_receive, ungranted; /* Credit. */
    bool is_ended, is_closed;                  /* END was sent; by the node. */
    bool is_over;                              /* Nothing more arrives, */
    int error;                                 /* and why: FL_OK after END. */
    struct fl_io_op notice;                    /* Tells the node that. */

    struct fl_io_op *send; /* NULL: none is in flight. */
    struct fl_io_buffer *buffers;
    uint32_t capacity, next;
    size_t size, left;
    uint32_t round, round_size; /* The last round in which it has sent, and how many bytes. */
};

static struct stream *stream_of(struct fl_io_stream *stream)
{
    return (struct stream *)(void *)stream;
}

static bool add_slots(struct fl__streams *streams)
{
    const uint32_t count = 2 * streams->slot_count + 16;
    struct fl__stream_slot *slots = realloc(streams->slots, count * sizeof *slots);
    if (!slots)
        return false;
    for (uint32_t k = streams->slot_count; k < count; k++)
        slots[k] = (struct fl__stream_slot){.next_free = k + 1 < count ? k + 2 : 0};
    streams->free_slot = streams->slot_count + 1;
    streams->slots = slots;
    streams->slot_count = count;
    return true;
}

static struct stream *create(struct fl__streams *streams, struct fl__group_io *group, struct fl__link *list)
{
    struct stream *stream = streams->free_slot != 0 || add_slots(streams) ? malloc(sizeof *stream) : NULL;
    if (!stream)
        return NULL;
    const uint32_t number = streams->free_slot - 1;
    struct fl__stream_slot *slot = &streams->slots[number];
    streams->free_slot = slot->next_free;
    slot->stream = stream;
    *stream = (struct stream){
        .streams = streams, .group = group, .handle = (uint64_t)++slot->generation << 32 | number};
    fl__link_init(&stream->in_list);
    fl__link_init(&stream->in_senders);
    fl__link_append(list, &stream->in_list);
    return stream;
}

static void destroy(struct stream *stream)
{
    struct fl__streams *streams = stream->streams;
    const uint32_t number = (uint32_t)stream->handle;
    streams->slots[number].stream = NULL;
    streams->slots[number].next_free = streams->free_slot;
    streams->free_slot = number + 1;
    fl__link_remove(&stream->in_list);
    free(stream->buffers);
    stream->is_closed = true;
    if (!stream->notice.engine)
        free(stream);
}

static struct stream *find(const struct fl__streams *streams, const struct fl__connection *connection,
                           uint64_t handle)
{
    struct stream *stream =
        (uint32_t)handle < streams->slot_count ? streams->slots[(uint32_t)handle].stream : NULL;
    return stream && stream->handle == handle && stream->connection == connection ? stream : NULL;
}

void fl__streams_release(struct fl__streams *streams)
{
    free(streams->slots);
}

static void put_number(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                       uint64_t number)
{
    uint8_t payload[sizeof number];
    fl__store64(payload, number);
    fl__connection_put(connection, kind, argument, payload, sizeof payload);
}

/* ------------------------------------------------------------------------------------------------ sending */

static void end_send(struct stream *stream, int64_t result)
{
    fl__link_remove(&stream->in_senders);
    if (stream->send)
        fl__group_complete(stream->group, stream->send, result);
    stream->send = NULL;
}

static size_t sent_in_round(const struct stream *stream)
{
    return stream->round == stream->connection->round ? stream->round_size : 0;
}

static void put_data(struct stream *stream, size_t room)
{
    size_t size = stream->left < room ? stream->left : room;
    size = size < stream->may_send ? size : (size_t)stream->may_send;
    uint8_t *out = fl__connection_put_data(stream->connection, stream->remote, size);
    if (!out)
        return;
    stream->round_size = (uint32_t)(sent_in_round(stream) + size);
    stream->round = stream->connection->round;
    stream->may_send -= size;
    stream->left -= size;
    while (size > 0) {
        struct fl_io_buffer *buffer = &stream->buffers[stream->next];
        const size_t part = buffer->size < size ? buffer->size : size;
        memcpy(out, buffer->data, part);
        *buffer = (struct fl_io_buffer){(const uint8_t *)buffer->data + part, buffer->size - part};
        stream->next += buffer->size == 0;
        out += part;
        size -= part;
    }
}

/* Sends at most `room` bytes, and queues the stream if it has more. */
static void take_turn(struct stream *stream, size_t room)
{
    if (stream->left > 0 && stream->may_send > 0 && room > 0)
        put_data(stream, room);
    if (stream->left == 0)
        end_send(stream, (int64_t)stream->size);
    else if (stream->may_send > 0)
        fl__link_append(&stream->connection->senders, &stream->in_senders);
}

/* A small send of a quiet stream skips the queue and may exceed the window. The limit for each round keeps
 * many such sends from filling the link, and from starving the queue. */
static void begin_sending(struct stream *stream)
{
    const struct fl__connection *connection = stream->connection;
    const size_t limit =
        connection->sent - connection->acked < 2 * connection->window ? SMALL_SIZE : TURN_MIN;
    if (sent_in_round(stream) + stream->left <= limit)
        take_turn(stream, limit);
    else
        take_turn(stream, fl__link_is_alone(&connection->senders) ? fl__connection_room(connection) : 0);
}

static void begin_round(struct fl__connection *connection)
{
    connection->round++;
    connection->turn = connection->turn_count = 0;
    for (const struct fl__link *link = connection->senders.next; link != &connection->senders;
         link = link->next)
        connection->turn_count++;
}

void fl__streams_pump(struct fl__connection *connection)
{
    /* Traffic in the other direction delays the PONGs, which shrinks the window. A round of the smallest
     * turns must still take only two round trips. */
    const uint64_t window_min = (uint64_t)connection->turn_count * TURN_MIN / 2;
    if (connection->window < window_min)
        connection->window = window_min;
    for (size_t room; (room = fl__connection_room(connection)) > 0 && !connection->out.failed;) {
        if (connection->turn == connection->turn_count || fl__link_is_alone(&connection->senders))
            begin_round(connection);
        if (connection->turn_count == 0)
            return;
        const uint64_t share = TURN_MIN + connection->round_capacity / connection->turn_count;
        connection->turn++;
        take_turn(fl__container(fl__link_take_first(&connection->senders), struct stream, in_senders),
                  share < room ? (size_t)share : room);
    }
}

static void send_buffers(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *handle,
                         const struct fl_io_buffer *buffers, uint32_t count)
{
    struct stream *stream = stream_of(handle);
    fl_assert(!stream->send && !stream->is_ended);
    stream->send = op;
    op->engine = fl__group_of(io);
    struct fl_io_buffer *grown =
        count > stream->capacity ? realloc(stream->buffers, count * sizeof *grown) : NULL;
    if (grown) {
        stream->buffers = grown;
        stream->capacity = count;
    }
    if (!stream->connection || count > stream->capacity) {
        end_send(stream, stream->connection ? FL_ENOMEM : FL_ECLOSED);
        return;
    }
    stream->size = stream->next = 0;
    for (uint32_t k = 0, kept = 0; k < count; k++) {
        stream->size += buffers[k].size;
        if (buffers[k].size > 0)
            stream->buffers[kept++] = buffers[k];
    }
    stream->left = stream->size;
    begin_sending(stream);
    fl__loop_wake(stream->group->loop);
}

static void put_end(struct stream *stream)
{
    if (stream->connection && !stream->is_ended)
        fl__connection_put(stream->connection, FL__MUX_END, stream->remote, NULL, 0);
    stream->is_ended = true;
}

static void shut_down(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *handle)
{
    struct stream *stream = stream_of(handle);
    fl_assert(!stream->send);
    put_end(stream);
    fl__group_complete(fl__group_of(io), op, stream->connection ? FL_OK : FL_ECLOSED);
}

static void close_stream(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *handle)
{
    struct stream *stream = stream_of(handle);
    end_send(stream, FL_ECANCELED);
    put_end(stream);
    destroy(stream);
    fl__group_complete(fl__group_of(io), op, FL_OK);
}

/* ---------------------------------------------------------------------------------------------- receiving */

static void on_notice(struct fl_io_op *op)
{
    struct stream *stream = op->owner;
    if (stream->is_closed)
        free(stream);
    else if (op->result < 0)
        stream->events.on_error(stream->events.context, (int)op->result);
    else
        stream->events.on_data(stream->events.context, "", 0);
}

static void notify(struct stream *stream)
{
    if (!stream->is_over || !stream->events.on_data)
        return;
    stream->notice = (struct fl_io_op){.done = on_notice, .owner = stream};
    fl__group_complete(stream->group, &stream->notice, stream->error);
}

static void end_receiving(struct stream *stream, int error)
{
    if (stream->connect) {
        fl__group_complete(stream->group, stream->connect, error != FL_OK ? error : FL_EUNREACHABLE);
        destroy(stream);
    } else if (!stream->is_over) {
        stream->is_over = true;
        stream->error = error;
        notify(stream);
    }
}

void fl__streams_fail_all(struct fl__link *list, int error)
{
    while (!fl__link_is_alone(list)) {
        struct stream *stream = fl__container(fl__link_take_first(list), struct stream, in_list);
        stream->heard_at = stream->connection ? stream->connection->acked_at : 0;
        stream->connection = NULL;
        end_send(stream, FL_ECLOSED);
        end_receiving(stream, error);
    }
}

/* The other side hears of credit when half of it is used. */
static void add_credit(struct fl_io *io, struct fl_io_stream *handle, uint64_t bytes)
{
    struct stream *stream = stream_of(handle);
    stream->ungranted += bytes;
    if (!stream->connection || stream->ungranted <= stream->may_receive)
        return;
    put_number(stream->connection, FL__MUX_CREDIT, stream->remote, stream->ungranted);
    stream->may_receive += stream->ungranted;
    stream->ungranted = 0;
    fl__loop_wake(fl__group_of(io)->loop);
}

static void start(struct fl_io *io, struct fl_io_stream *handle, const struct fl_io_stream_events *events,
                  uint64_t credit)
{
    stream_of(handle)->events = *events;
    add_credit(io, handle, credit);
    notify(stream_of(handle));
}

/* ------------------------------------------------------------------------------------------------ opening */

static void cancel_connect(struct fl__cancelable *cancelable)
{
    end_receiving(fl__container(cancelable, struct stream, cancelable), FL_ECANCELED);
}

void fl__streams_connect(struct fl__streams *streams, struct fl__group_io *group, struct fl_io_op *op,
                         struct fl__link *waiting)
{
    struct stream *stream = create(streams, group, waiting);
    if (!stream) {
        fl__group_complete(group, op, FL_ENOMEM);
        return;
    }
    stream->cancelable.cancel = cancel_connect;
    stream->connect = op;
    op->engine = &stream->cancelable;
}

void fl__streams_open_all(struct fl__link *waiting, struct fl__connection *connection)
{
    while (!fl__link_is_alone(waiting)) {
        struct stream *stream = fl__container(fl__link_take_first(waiting), struct stream, in_list);
        fl__link_append(&connection->streams, &stream->in_list);
        stream->connection = connection;
        stream->streams->before_open(connection, stream->group, stream->connect);
        put_number(connection, FL__MUX_OPEN, stream->handle, stream->group->id);
    }
}

static bool has_room(const struct fl__group_io *group)
{
    uint32_t count = 0;
    for (const struct fl__link *at = group->early_streams.next; at != &group->early_streams; at = at->next)
        count++;
    return count < FL_MEMBERS_MAX;
}

void fl__streams_refuse_early(struct fl__group_io *group)
{
    while (!fl__link_is_alone(&group->early_streams)) {
        struct stream *stream =
            fl__container(fl__link_take_first(&group->early_streams), struct stream, in_early);
        put_end(stream);
        destroy(stream);
    }
}

static void take_open(struct fl__streams *streams, struct fl__connection *connection, uint64_t remote,
                      uint64_t id)
{
    struct fl__group_io *group = streams->find_group(streams->context, id, connection->peer_name);
    struct stream *stream = group && has_room(group) ? create(streams, group, &connection->streams) : NULL;
    if (!stream) {
        fl__connection_put(connection, FL__MUX_END, remote, NULL, 0);
        return;
    }
    stream->connection = connection;
    stream->remote = remote;
    if (!group->node) {
        stream->is_over = true;
        fl__link_init(&stream->in_early);
        fl__link_append(&group->early_streams, &stream->in_early);
        return;
    }
    put_number(connection, FL__MUX_ACCEPT, remote, stream->handle);
    fl__group_touch(group);
    group->on_accept(group->accept_context, (struct fl_io_stream *)(void *)stream);
}

static int take_accept(struct fl__connection *connection, struct stream *stream, uint64_t remote)
{
    if (!stream) { /* The connect was canceled. */
        fl__connection_put(connection, FL__MUX_END, remote, NULL, 0);
        return FL_OK;
    }
    if (!stream->connect)
        return FL_EMESSAGE;
    stream->remote = remote;
    stream->connect->stream = (struct fl_io_stream *)(void *)stream;
    fl__group_complete(stream->group, stream->connect, FL_OK);
    stream->connect = NULL;
    return FL_OK;
}

static int take_data(struct stream *stream, const uint8_t *data, size_t size)
{
    if (stream->is_over || size > stream->may_receive)
        return FL_EMESSAGE;
    stream->may_receive -= size;
    fl__group_touch(stream->group);
    stream->events.on_data(stream->events.context, data, size);
    return FL_OK;
}

int fl__streams_on_frame(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                         const uint8_t *payload, size_t size)
{
    struct fl__streams *streams = fl__container(connection->endpoint, struct fl__streams, endpoint);
    struct stream *stream = find(streams, connection, argument); /* NULL: it was closed here. */
    if (kind == FL__MUX_DATA)
        return stream ? take_data(stream, payload, size) : FL_OK;
    if (kind < FL__MUX_OPEN || kind > FL__MUX_END || size != (kind == FL__MUX_END ? 0 : sizeof(uint64_t)))
        return FL_EMESSAGE;
    if (kind == FL__MUX_ACCEPT)
        return take_accept(connection, stream, fl__load64(payload));
    if (kind == FL__MUX_OPEN) {
        take_open(streams, connection, argument, fl__load64(payload));
    } else if (stream && kind == FL__MUX_END) {
        end_receiving(stream, FL_OK);
    } else if (stream) {
        stream->may_send += fl__load64(payload);
        if (stream->send)
            begin_sending(stream);
    }
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------ the other end */

bool fl__streams_hear_process(struct fl_io_stream *handle, fl_time_us *at)
{
    const struct stream *stream = stream_of(handle);
    *at = stream->connection ? stream->connection->acked_at : stream->heard_at;
    return stream->connection && stream->connection->is_answering;
}

void fl__streams_wake_nodes(const struct fl__connection *connection)
{
    for (struct fl__link *link = connection->streams.next; link != &connection->streams; link = link->next) {
        struct fl_node *node = fl__container(link, struct stream, in_list)->group->node;
        if (node && !node->is_closing)
            fl__node_wake(node);
    }
}

static void peer_address(struct fl_io *io, struct fl_io_stream *handle, char *out, size_t size)
{
    const struct fl__connection *connection = stream_of(handle)->connection;
    struct fl_io *below = stream_of(handle)->streams->endpoint.io;
    (void)io;
    if (connection)
        below->vtable->peer_address(below, connection->stream, out, size);
    else
        (void)snprintf(out, size, "%s", "");
}

/* The connection has checked that the certificate is of this set, so it counts for each of the set's groups.
 * The node checks the name against its members. */
static bool identify(struct fl_io *io, struct fl_io_stream *handle, struct fl_io_identity *out)
{
    const struct fl__connection *connection = stream_of(handle)->connection;
    const struct fl_node *node = fl__group_of(io)->node;
    struct fl_io *below = stream_of(handle)->streams->endpoint.io;
    *out = (struct fl_io_identity){0};
    if (!connection || !node)
        return true; /* As nobody's certificate. */
    if (!below->vtable->identify(below, connection->stream, out))
        return false;
    memcpy(out->cluster_id, node->identity.cluster_id, sizeof out->cluster_id);
    return true;
}

void fl__streams_set_functions(struct fl_io_vtable *vtable, const struct fl_io *below)
{
    vtable->start = start;
    vtable->add_credit = add_credit;
    vtable->send = send_buffers;
    vtable->shutdown = shut_down;
    vtable->close = close_stream;
    vtable->peer_address = peer_address;
    vtable->identify = below->vtable->identify ? identify : NULL;
}

/* channel.c - one connection to a peer, as frames.
 *
 * In: bytes become frames. A frame that lies whole in what the engine hands over is read where it lies; only
 * one that arrives in pieces is gathered in a buffer, whose size was checked before it grew.
 *
 * Out: two queues. Control is for small frames that must not wait behind large ones (votes, acknowledgements,
 * reads); bulk keeps its order (appends, the leader's heartbeats among them: a heartbeat that overtook
 * entries would make its answer look as if they were lost). One send is in flight at a time: all of control,
 * then bulk up to SEND_MAX. Whatever one turn of the loop gathers leaves together, when the transport
 * flushes.
 *
 * On a slow link a send is what control waits for. To a peer that knows parts (channel->part_size) bulk
 * leaves in sends of about that size, and a frame that is larger in several, each a PART.
 *
 * A queue is bytes written here and, between them, bodies of entries by reference, held until their send
 * completes. Small bodies are copied among the bytes: that costs less than a piece of their own. While one
 * half of a queue is being sent the other half fills, so nothing that the engine looks at ever moves.
 *
 * A channel that breaks, by the other side's doing or by a bad frame, says so once, with on_broken, and its
 * owner closes it. Its memory goes when the engine has let go of it. */
#include "host/net/channel.h"

#include <stdlib.h>
#include <string.h>

#define KIND_AT 20 /* In the header of a frame. */
#define CREDIT (4u << 20)
#define SEND_MAX ((uint64_t)1 << 20)
#define PIECE_MAX ((size_t)256 << 10) /* Bytes written here are cut into pieces of about this size. */
#define COPY_MAX 1024                 /* A body up to this size is copied. */
#define ABORTED_MIN 2048
#define CONTROL_MAX ((size_t)1 << 20)
#define BULK_MAX ((uint64_t)32 << 20) /* Beyond, nothing more is queued; above any window of the core. */
#define KEEP_MAX ((size_t)1 << 20)

static void on_data(void *context, const void *data, size_t size);
static void on_error(void *context, int error);
static void on_sent(struct fl_io_op *op);

struct fl__channel *fl__channel_create(struct fl_io *io, struct fl_io_stream *stream,
                                       const struct fl__channel_events *events, void *context, fl_time_us now)
{
    struct fl__channel *channel = calloc(1, sizeof *channel);
    if (!channel)
        return NULL;
    channel->io = io;
    channel->stream = stream;
    channel->events = events;
    channel->context = context;
    channel->frame_size_max = FL__GREETING_SIZE_MAX;
    channel->keep_max = KEEP_MAX;
    channel->heard_at = channel->sent_at = now;
    channel->send.done = on_sent;
    channel->send.owner = channel;
    channel->stream_events = (struct fl_io_stream_events){on_data, on_error, channel};
    return channel;
}

void fl__channel_start(struct fl__channel *channel)
{
    channel->io->vtable->start(channel->io, channel->stream, &channel->stream_events, CREDIT);
}

/* ------------------------------------------------------------------------------------------------ closing */

static void reset_bulk(struct fl__bulk *bulk, size_t keep_max)
{
    for (uint32_t k = 0; k < bulk->piece_count; k++)
        fl__entry_release(bulk->pieces[k].entry);
    bulk->piece_count = bulk->first = bulk->sent = bulk->apart = 0;
    bulk->waiting = 0;
    bulk->bytes.size = 0;
    if (bulk->bytes.capacity > keep_max)
        fl__buffer_release(&bulk->bytes);
}

static void free_channel(struct fl__channel *channel)
{
    for (int k = 0; k < 2; k++) {
        reset_bulk(&channel->bulk[k], 0);
        fl__buffer_release(&channel->bulk[k].bytes);
        free(channel->bulk[k].pieces);
        fl__buffer_release(&channel->control[k]);
    }
    fl__large_frames_release(&channel->parts);
    fl__buffer_release(&channel->in);
    free(channel->gathered);
    free(channel);
}

/* The engine may complete what is in flight in any order. */
static void maybe_free(struct fl__channel *channel)
{
    if (!channel->is_closed || channel->is_sending || channel->is_shutting_down)
        return;
    channel->events->on_freed(channel->context, channel);
    free_channel(channel);
}

static void on_closed(struct fl_io_op *op)
{
    struct fl__channel *channel = op->owner;
    channel->is_closed = true;
    maybe_free(channel);
}

void fl__channel_close(struct fl__channel *channel)
{
    if (channel->is_closing)
        return;
    channel->is_closing = true;
    channel->close = (struct fl_io_op){.done = on_closed, .owner = channel};
    channel->io->vtable->close(channel->io, &channel->close, channel->stream);
}

static void break_channel(struct fl__channel *channel, int error)
{
    if (channel->is_closing || channel->is_broken)
        return;
    channel->is_broken = true;
    channel->events->on_broken(channel->context, channel, error);
    fl__channel_close(channel);
}

/* Whether it worked or not: now the other side closes, or the deadline does. */
static void on_shut_down(struct fl_io_op *op)
{
    struct fl__channel *channel = op->owner;
    channel->is_shutting_down = false;
    maybe_free(channel);
}

/* ---------------------------------------------------------------------------------------------- receiving */

/* Hands one whole frame to the owner. */
static void take_frame(struct fl__channel *channel, const uint8_t *data, size_t size)
{
    struct fl__frame frame;
    int result = fl__frame_open(data, size, &frame);
    channel->got_payload |= fl__frame_has_payload(data);
    if (result == FL_OK)
        result = channel->events->on_frame(channel->context, channel, &frame);
    if (result != FL_OK)
        break_channel(channel, result);
}

static bool is_done(const struct fl__channel *channel)
{
    return channel->is_closing || channel->is_finishing;
}

/* Whether a part begins with this header; what it carries is taken as it comes, not gathered before. */
static bool begin_part(struct fl__channel *channel, const uint8_t *header, size_t frame_size)
{
    size_t size;
    int result = fl__frame_open_part(header, frame_size, &size);
    if (result != FL_OK) {
        break_channel(channel, FL_EMESSAGE);
        return false;
    }
    channel->parts.left = size;
    return size > 0;
}

static size_t take_part(struct fl__channel *channel, const uint8_t *data, size_t size)
{
    struct fl__large_frames *parts = &channel->parts;
    size_t used, frame_size;
    channel->got_payload = channel->got_fragment = true;
    int result = fl__large_frames_take(parts, data, size, channel->frame_size_max, &used, &frame_size);
    if (result == FL_OK && frame_size > 0 && !fl__frame_may_be_in_parts(parts->whole.data))
        result = FL_EMESSAGE;
    if (result != FL_OK) {
        break_channel(channel, result);
    } else if (frame_size > 0) {
        take_frame(channel, parts->whole.data, frame_size);
        fl__large_frames_reset(parts, channel->keep_max);
    }
    return used;
}

/* Takes whole frames from the front of data, or the header of a part; returns how many bytes that used. */
static size_t take_frames(struct fl__channel *channel, const uint8_t *data, size_t size)
{
    size_t used = 0;
    while (!is_done(channel)) {
        size_t frame_size;
        int result = fl__frame_size(data + used, size - used, channel->frame_size_max, &frame_size);
        if (result != FL_OK) {
            break_channel(channel, result);
            break;
        }
        if (frame_size > 0 && begin_part(channel, data + used, frame_size)) {
            used += FL__FRAME_HEADER_SIZE;
            channel->frame_wanted = 0;
            break;
        }
        channel->frame_wanted = frame_size;
        if (is_done(channel) || frame_size == 0 || size - used < frame_size)
            break;
        take_frame(channel, data + used, frame_size);
        used += frame_size;
        channel->frame_wanted = 0;
    }
    return used;
}

/* Adds to the gathered beginning of a frame no more than completes it, or its header; returns how many
 * bytes. */
static size_t gather(struct fl__channel *channel, const uint8_t *data, size_t size)
{
    size_t wanted = channel->frame_wanted ? channel->frame_wanted : FL__FRAME_HEADER_SIZE;
    size_t added = wanted - channel->in.size < size ? wanted - channel->in.size : size;
    fl__buffer_put(&channel->in, data, added);
    if (channel->in.failed) {
        break_channel(channel, FL_ENOMEM);
        return size;
    }
    size_t used = take_frames(channel, channel->in.data, channel->in.size);
    if (used > 0) {
        fl_assert(used == channel->in.size);
        channel->in.size = 0;
        if (channel->in.capacity > channel->keep_max)
            fl__buffer_release(&channel->in);
    }
    return added;
}

static void receive(struct fl__channel *channel, const uint8_t *data, size_t size)
{
    while (size > 0 && !is_done(channel)) {
        size_t used = 0;
        if (channel->parts.left > 0)
            used = take_part(channel, data, size);
        else if (channel->in.size == 0)
            used = take_frames(channel, data, size);
        if (used == 0 && !is_done(channel))
            used = gather(channel, data, size);
        data += used;
        size -= used;
    }
    if (channel->in.size < FL__FRAME_HEADER_SIZE || !fl__frame_has_payload(channel->in.data))
        return;
    channel->got_payload = channel->got_fragment = true;
    if (channel->in.data[KIND_AT] == FL__FRAME_CHUNK)
        channel->chunk_at = channel->heard_at;
}

static void on_data(void *context, const void *data, size_t size)
{
    struct fl__channel *channel = context;
    if (size == 0) {
        break_channel(channel, FL_ECLOSED);
        return;
    }
    if (!is_done(channel)) {
        channel->heard_at = channel->io->vtable->now(channel->io);
        receive(channel, data, size);
    }
    if (!channel->is_closing)
        channel->io->vtable->add_credit(channel->io, channel->stream, size);
}

static void on_error(void *context, int error)
{
    break_channel(context, error);
}

/* ------------------------------------------------------------------------------------------------ queuing */

struct fl__buffer *fl__channel_control(struct fl__channel *channel)
{
    struct fl__buffer *control = &channel->control[channel->filling_control];
    bool open = !channel->is_closing && !channel->is_finishing && control->size < CONTROL_MAX;
    return open ? control : NULL;
}

static struct fl__bulk *filling(struct fl__channel *channel)
{
    return &channel->bulk[channel->filling_bulk];
}

bool fl__channel_has_room(const struct fl__channel *channel)
{
    uint64_t waiting = channel->bulk[0].waiting + channel->bulk[1].waiting;
    return !channel->is_closing && !channel->is_finishing && waiting < BULK_MAX;
}

bool fl__channel_is_busy(const struct fl__channel *channel)
{
    return channel->part_size > 0 && channel->bulk[0].waiting + channel->bulk[1].waiting > channel->part_size;
}

bool fl__channel_is_slow(const struct fl__channel *channel, fl_time_us now, fl_time_us period_us)
{
    return channel->is_sending && now > channel->send_began + 2 * period_us;
}

void fl__channel_abort_bulk(struct fl__channel *channel)
{
    channel->is_aborted |=
        channel->is_sending && channel->bulk[0].waiting + channel->bulk[1].waiting >= ABORTED_MIN;
}

static struct fl__piece *add_piece(struct fl__bulk *bulk)
{
    if (bulk->piece_count == bulk->piece_capacity) {
        uint32_t capacity = bulk->piece_capacity ? bulk->piece_capacity * 2 : 4;
        struct fl__piece *pieces = realloc(bulk->pieces, capacity * sizeof *pieces);
        if (!pieces)
            return NULL;
        bulk->pieces = pieces;
        bulk->piece_capacity = capacity;
    }
    struct fl__piece *piece = &bulk->pieces[bulk->piece_count++];
    *piece = (struct fl__piece){0};
    return piece;
}

/* Everything written since `from` becomes part of the queue, in the last piece of bytes or in a new one. */
static bool add_bytes(struct fl__bulk *bulk, size_t from)
{
    size_t size = bulk->bytes.size - from;
    if (size == 0)
        return true;
    uint32_t closed = bulk->first > bulk->apart ? bulk->first : bulk->apart;
    struct fl__piece *last = bulk->piece_count > closed ? &bulk->pieces[bulk->piece_count - 1] : NULL;
    if (!last || last->entry || last->size >= PIECE_MAX || last->offset + last->size != from) {
        last = add_piece(bulk);
        if (!last)
            return false;
        last->offset = from;
    }
    last->size += size;
    last->ends_frame = false; /* Until its frame is whole. */
    bulk->waiting += size;
    return true;
}

static bool add_body(struct fl__bulk *bulk, struct fl__entry *entry)
{
    size_t from = bulk->bytes.size;
    if (entry->size <= COPY_MAX) {
        fl__buffer_put(&bulk->bytes, entry->body, entry->size);
        return !bulk->bytes.failed && add_bytes(bulk, from);
    }
    struct fl__piece *piece = add_piece(bulk);
    if (!piece)
        return false;
    piece->entry = fl__entry_hold(entry);
    piece->size = entry->size;
    bulk->waiting += entry->size;
    return true;
}

/* What must be known to take back a frame that found no memory half-way. */
struct mark {
    size_t bytes_size, last_size;
    uint32_t piece_count;
    uint64_t waiting;
};

static struct mark take_mark(const struct fl__bulk *bulk)
{
    uint32_t count = bulk->piece_count;
    return (struct mark){bulk->bytes.size, count ? bulk->pieces[count - 1].size : 0, count, bulk->waiting};
}

static void end_frame(struct fl__bulk *bulk)
{
    bulk->pieces[bulk->piece_count - 1].ends_frame = true;
}

/* A frame that travels in parts shares no piece with others. */
static bool is_for_parts(const struct fl__channel *channel, size_t frame_size)
{
    return channel->part_size > 0 && frame_size > channel->part_size;
}

static void set_apart(struct fl__bulk *bulk, uint32_t first, size_t frame_size)
{
    bulk->pieces[first].frame_size = frame_size;
    bulk->apart = bulk->piece_count;
}

static void roll_back(struct fl__bulk *bulk, const struct mark *mark)
{
    while (bulk->piece_count > mark->piece_count)
        fl__entry_release(bulk->pieces[--bulk->piece_count].entry);
    if (mark->piece_count > 0) {
        bulk->pieces[mark->piece_count - 1].size = mark->last_size;
        end_frame(bulk);
    }
    bulk->bytes.size = mark->bytes_size;
    bulk->bytes.failed = false;
    bulk->waiting = mark->waiting;
}

int fl__channel_send_message(struct fl__channel *channel, const struct fl_message *message,
                             struct fl__entry *const *entries, uint32_t entry_count)
{
    if (!fl__channel_has_room(channel))
        return FL_EFULL;
    struct fl__bulk *bulk = filling(channel);
    struct mark mark = take_mark(bulk);
    bool fits = fl__frame_put_message(&bulk->bytes, message, entries, entry_count) == FL_OK;
    size_t frame_size = fits ? fl__load32(bulk->bytes.data + mark.bytes_size + 8) : 0;
    if (is_for_parts(channel, frame_size))
        bulk->apart = bulk->piece_count;
    fits = fits && add_bytes(bulk, mark.bytes_size);
    for (uint32_t k = 0; fits && k < entry_count; k++)
        fits = add_body(bulk, entries[k]);
    if (!fits) {
        roll_back(bulk, &mark);
        return FL_ENOMEM;
    }
    end_frame(bulk);
    if (is_for_parts(channel, frame_size))
        set_apart(bulk, mark.piece_count, frame_size);
    return FL_OK;
}

struct fl__buffer *fl__channel_bulk_begin(struct fl__channel *channel)
{
    return fl__channel_has_room(channel) ? &filling(channel)->bytes : NULL;
}

int fl__channel_bulk_end(struct fl__channel *channel, size_t begin)
{
    struct fl__bulk *bulk = filling(channel);
    size_t frame_size = bulk->bytes.size - begin;
    uint32_t first = bulk->piece_count;
    if (frame_size == 0)
        return FL_ENOMEM; /* The frame found no memory and is gone. */
    if (is_for_parts(channel, frame_size))
        bulk->apart = first;
    if (!add_bytes(bulk, begin)) {
        bulk->bytes.size = begin;
        return FL_ENOMEM;
    }
    end_frame(bulk);
    if (is_for_parts(channel, frame_size))
        set_apart(bulk, first, frame_size);
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------------ sending */

static bool gather_piece(struct fl__channel *channel, uint32_t count, const void *data, size_t size)
{
    if (count >= channel->gathered_capacity) {
        uint32_t capacity = channel->gathered_capacity ? channel->gathered_capacity * 2 : 16;
        struct fl_io_buffer *gathered = realloc(channel->gathered, capacity * sizeof *gathered);
        if (!gathered)
            return false;
        channel->gathered = gathered;
        channel->gathered_capacity = capacity;
    }
    channel->gathered[count] = (struct fl_io_buffer){.data = data, .size = size};
    return true;
}

static const uint8_t *data_of(const struct fl__bulk *bulk, const struct fl__piece *piece)
{
    return piece->entry ? piece->entry->body : bulk->bytes.data + piece->offset;
}

/* Gathers the next part of the frame that is being sent in parts. False: no memory. */
static bool gather_part(struct fl__channel *channel, struct fl__bulk *bulk, uint32_t *count)
{
    size_t left = bulk->frame_left < channel->part_size ? bulk->frame_left : channel->part_size;
    bulk->frame_left -= left;
    fl__frame_make_part(channel->part_header, left);
    if (!gather_piece(channel, (*count)++, channel->part_header, FL__FRAME_HEADER_SIZE))
        return false;
    while (left > 0) {
        const struct fl__piece *piece = &bulk->pieces[bulk->sent];
        size_t rest = piece->size - bulk->taken, size = rest < left ? rest : left;
        if (!gather_piece(channel, (*count)++, data_of(bulk, piece) + bulk->taken, size))
            return false;
        left -= size;
        bulk->taken += size;
        if (bulk->taken == piece->size) {
            bulk->taken = 0;
            bulk->sent++;
        }
    }
    return true;
}

/* Gathers whole frames of the half being sent, at least one, up to about as much as a send should have; or
 * one part. False: no memory. */
static bool gather_bulk(struct fl__channel *channel, struct fl__bulk *bulk, uint32_t *count)
{
    uint64_t size = 0, size_max = channel->part_size ? channel->part_size : SEND_MAX;
    while (bulk->sent < bulk->piece_count) {
        const struct fl__piece *piece = &bulk->pieces[bulk->sent];
        if (bulk->frame_left == 0)
            bulk->frame_left = piece->frame_size;
        if (bulk->frame_left > 0)
            return size > 0 || gather_part(channel, bulk, count);
        if (!gather_piece(channel, (*count)++, data_of(bulk, piece), piece->size))
            return false;
        bulk->sent++;
        size += piece->size;
        if (size >= size_max && piece->ends_frame)
            break;
    }
    return true;
}

/* The half that is being sent, or if that is empty the other one, which then fills no more. */
static struct fl__bulk *choose_bulk(struct fl__channel *channel)
{
    struct fl__bulk *draining = &channel->bulk[1 - channel->filling_bulk];
    if (draining->first < draining->piece_count)
        return draining;
    if (filling(channel)->piece_count == 0)
        return NULL;
    channel->filling_bulk = (uint8_t)(1 - channel->filling_bulk);
    return &channel->bulk[1 - channel->filling_bulk];
}

static void maybe_shut_down(struct fl__channel *channel)
{
    if (!channel->is_finishing || channel->is_shut_down)
        return;
    channel->is_shut_down = channel->is_shutting_down = true;
    channel->shutdown = (struct fl_io_op){.done = on_shut_down, .owner = channel};
    channel->io->vtable->shutdown(channel->io, &channel->shutdown, channel->stream);
}

void fl__channel_flush(struct fl__channel *channel, fl_time_us now)
{
    if (channel->is_aborted)
        break_channel(channel, FL_ECANCELED);
    if (channel->is_closing || channel->is_sending)
        return;
    uint32_t count = 0;
    struct fl__buffer *control = &channel->control[channel->filling_control];
    if (control->size > 0) {
        if (!gather_piece(channel, count, control->data, control->size)) {
            break_channel(channel, FL_ENOMEM);
            return;
        }
        count++;
        channel->filling_control = (uint8_t)(1 - channel->filling_control);
    }
    struct fl__bulk *bulk = choose_bulk(channel);
    if (bulk && !gather_bulk(channel, bulk, &count)) {
        break_channel(channel, FL_ENOMEM);
        return;
    }
    if (count == 0) {
        maybe_shut_down(channel);
        return;
    }
    channel->is_sending = true;
    channel->sent_at = channel->send_began = now;
    channel->io->vtable->send(channel->io, &channel->send, channel->stream, channel->gathered, count);
}

void fl__channel_knock(struct fl__channel *channel)
{
    static const struct fl_io_buffer nothing = {.data = "", .size = 0};
    channel->is_sending = true;
    channel->io->vtable->send(channel->io, &channel->send, channel->stream, &nothing, 1);
}

static void on_sent(struct fl_io_op *op)
{
    struct fl__channel *channel = op->owner;
    channel->is_sending = false;
    channel->control[1 - channel->filling_control].size = 0;
    struct fl__bulk *bulk = &channel->bulk[1 - channel->filling_bulk];
    for (; bulk->first < bulk->sent; bulk->first++) {
        struct fl__piece *piece = &bulk->pieces[bulk->first];
        bulk->waiting -= piece->size;
        fl__entry_release(piece->entry);
        piece->entry = NULL;
    }
    if (bulk->first == bulk->piece_count)
        reset_bulk(bulk, channel->keep_max);
    if (op->result < 0)
        break_channel(channel, (int)op->result);
    maybe_free(channel);
}

bool fl__channel_is_routine_send(const struct fl_io_op *op)
{
    const struct fl__channel *channel = op->owner;
    return op->done == on_sent && op->result > 0 && channel->part_size > 0 && !fl__channel_is_busy(channel);
}

void fl__channel_finish(struct fl__channel *channel, fl_time_us deadline)
{
    channel->is_finishing = true;
    channel->deadline = deadline;
}

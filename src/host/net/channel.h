/* channel.h - one connection to a peer, as frames.
 *
 * A channel turns incoming bytes into checked frames, and has two queues for outgoing ones. Small control
 * frames go ahead of bulk, which is entries, commands and chunks of snapshots, so that a heartbeat never
 * waits for a large value. Both queues are bounded: a frame without room is lost. A channel frees itself
 * after it is closed. */
#ifndef FL_HOST_NET_CHANNEL_H
#define FL_HOST_NET_CHANNEL_H

#include <fairlead/io.h>

#include "host/net/frame.h"
#include "host/net/large_frames.h"
#include "log/log.h"

struct fl__probe;
struct fl__slot;

struct fl__channel;

struct fl__channel_events {
    /* A frame arrived; a negative result breaks the channel. */
    int (*on_frame)(void *context, struct fl__channel *channel, const struct fl__frame *frame);
    /* Called once if the channel breaks by itself; it closes itself after that. */
    void (*on_broken)(void *context, struct fl__channel *channel, int error);
    void (*on_freed)(void *context, struct fl__channel *channel); /* The last callback. */
};

/* Part of what is to be sent: bytes of the queue's own, or an entry's body. */
struct fl__piece {
    size_t offset, size;
    struct fl__entry *entry; /* NULL: bytes. */
    bool ends_frame;
    size_t frame_size; /* Of the frame that begins here, if it travels in parts; else 0. */
};

struct fl__bulk {
    struct fl__buffer bytes;
    struct fl__piece *pieces;
    uint32_t piece_count, piece_capacity;
    uint32_t first, sent; /* Pieces below `first` are written; those below `sent` are with the engine. */
    uint64_t waiting;     /* Bytes that are not written yet. */
    uint32_t apart;       /* No bytes are appended to the pieces below this one. */
    /* For a frame that is sent in parts: its bytes that the engine has not got yet, and the bytes of the
     * piece `sent` that the engine has got. */
    size_t frame_left, taken;
};

struct fl__channel {
    struct fl_io *io;
    struct fl_io_stream *stream;
    struct fl_io_stream_events stream_events;
    const struct fl__channel_events *events;
    void *context;
    struct fl_io_op send, shutdown, close;
    bool is_sending, is_shutting_down, is_shut_down, is_closing, is_closed, is_broken;
    bool is_aborted;   /* It breaks in the next flush. */
    bool is_finishing; /* Ignores input; shuts down once everything is sent. */

    struct fl__buffer in; /* An incomplete incoming frame. */
    size_t frame_wanted;  /* Its size, once known. */
    size_t frame_size_max;
    size_t keep_max; /* A buffer that grew larger than this is given back when it is empty. */

    /* Double buffers: one is filled while the other is being sent. */
    struct fl__buffer control[2];
    struct fl__bulk bulk[2];
    uint8_t filling_control, filling_bulk;
    struct fl_io_buffer *gathered;
    uint32_t gathered_capacity;

    uint16_t protocol; /* The highest version that both sides speak; 0: not greeted yet. */
    size_t part_size;  /* A larger frame travels in parts of so many bytes; 0: each in one piece. */
    uint8_t part_header[FL__FRAME_HEADER_SIZE]; /* Of the part being sent. */
    struct fl__large_frames parts;              /* Being received. */

    fl_time_us heard_at, sent_at, send_began;
    /* Of the last heartbeat or answer that sender.c has queued, and the control bytes before it. */
    uint64_t read_round, last, control_size;
    fl_time_us chunk_at; /* When bytes of an incomplete CHUNK frame last arrived. */
    /* Bytes of a payload (fl__frame_has_payload()) have arrived; and some of them completed no frame. The
     * channel only sets these. */
    bool got_payload, got_fragment;
    /* These fields belong to the transport. */
    struct fl__channel *next;
    struct fl__slot *slot;   /* NULL until the peer is identified. */
    struct fl__probe *probe; /* The probe that uses this channel, if any. */
    uint64_t number;         /* Rises with each connection that was greeted. */
    fl_time_us deadline;     /* Of the greeting, or of finishing. */
    bool is_dialled;         /* This node opened the connection. */
    bool is_awaited;         /* Our greeting waits for the end of the TLS handshake. */
    bool is_greeted;         /* We accept the peer. */
    bool is_confirmed;       /* The peer accepts us. */
};

/* NULL: no memory; the stream is still the caller's. */
struct fl__channel *fl__channel_create(struct fl_io *io, struct fl_io_stream *stream,
                                       const struct fl__channel_events *events, void *context,
                                       fl_time_us now);
void fl__channel_start(struct fl__channel *channel);
void fl__channel_close(struct fl__channel *channel);                       /* Closes at once. */
void fl__channel_finish(struct fl__channel *channel, fl_time_us deadline); /* Once all is sent. */
void fl__channel_flush(struct fl__channel *channel, fl_time_us now);
/* Sends zero bytes, before anything else. That send completes, and is_sending becomes false, when the TLS
 * handshake has identified the peer. */
void fl__channel_knock(struct fl__channel *channel);
/* The buffer for one whole control frame, which overtakes all bulk. NULL: it is full, and the frame is
 * lost. */
struct fl__buffer *fl__channel_control(struct fl__channel *channel);
bool fl__channel_has_room(const struct fl__channel *channel); /* For bulk. */
/* Whether so much bulk is queued that more of it would be delayed. Control frames still pass between
 * parts. */
bool fl__channel_is_busy(const struct fl__channel *channel);
/* Whether this completed operation is a channel's send, for whose room nothing can have waited. */
bool fl__channel_is_routine_send(const struct fl_io_op *op);
/* Whether the send in flight has lasted two periods. A frame that is sent in each period then waits already.
 * More of them would pile up, and could take all of a group's share of the link. */
bool fl__channel_is_slow(const struct fl__channel *channel, fl_time_us now, fl_time_us period_us);
/* Breaks the channel if more bulk than a few heartbeats is being sent. Nothing else can take that back. */
void fl__channel_abort_bulk(struct fl__channel *channel);
/* Queues a message with its entries' bodies. FL_EFULL, FL_ENOMEM: it is lost. */
int fl__channel_send_message(struct fl__channel *channel, const struct fl_message *message,
                             struct fl__entry *const *entries, uint32_t entry_count);
/* Queue one whole bulk frame: write it to the buffer from *_begin(), and pass the buffer's earlier size to
 * *_end(). NULL: the queue is full. */
struct fl__buffer *fl__channel_bulk_begin(struct fl__channel *channel);
int fl__channel_bulk_end(struct fl__channel *channel, size_t begin);

#endif

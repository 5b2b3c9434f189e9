/* connection.h - one connection between two processes, which carries the streams of all their groups.
 *
 * A frame is a kind (1 byte), the size of its payload (3), an argument (8), a checksum (4) and the payload,
 * little-endian. The checksum is the low half of XXH3-64 of the payload, seeded with XXH3-64 of the first 12
 * bytes. It leaves out the payload of DATA, because the nodes' frames have checksums of their own.
 *
 *   kind      argument                 payload
 *   1 HELLO   the process's nonce      "FLGROUPS", lowest and highest version (2 each), set id (16), name
 *   2 READY
 *   3 SURPLUS
 *   4 PING    bytes of DATA sent       the sender's time (8), and how many of them were unacknowledged (8)
 *   5 PONG    the same                 the same
 *   6 OPEN    the opener's handle      the group's id (8)
 *   7 ACCEPT  the receiver's handle    the sender's handle (8)
 *   8 CREDIT  the receiver's handle    so many more bytes may be sent (8)
 *   9 END     the receiver's handle
 *  10 DATA    the receiver's handle    at most 16 KiB of the stream
 *
 * Both ends begin with HELLO. Both processes may dial, so the one with the lower nonce decides. It sends
 * READY; or SURPLUS if it has another connection to that process, which then closes this one. streams.c has
 * the kinds from OPEN to DATA. groups/membership.h has the later ones.
 *
 * PONG acknowledges the data before its PING. Unacknowledged data is limited to a window: what the link
 * carries in two round trips, and at least what it carries in 25 ms, up to 64 KiB. So the queues in the
 * sockets and on the way stay short, and a heartbeat never waits long behind another group's snapshot.
 *
 * The estimate of the round trip expires if no PONG confirms it for some seconds. The cause may be a queue or
 * a longer route, so the process *drains* the connection: both ends treat their windows as full for two round
 * trips. The first empties the queues, and the second becomes the estimate. The highest bit of a PING's time
 * says that its sender drains. A process that does not know this bit only returns it.
 *
 * A connection with streams carries a PING for each heartbeat interval. The PONGs show that the other process
 * runs, and that the link works in both directions. Sleeping groups rely on that (host/sleep.h). */
#ifndef FL_GROUPS_NET_CONNECTION_H
#define FL_GROUPS_NET_CONNECTION_H

#include <fairlead/node.h>

#include "base/link.h"
#include "host/common/report.h"
#include "log/log.h"

#define FL__MUX_HEADER_SIZE 16
#define FL__MUX_DATA_MAX ((size_t)16 << 10)
#define FL__MUX_CONTROL_MAX 576 /* Of a whole frame of any other kind. */

enum fl__mux_kind {
    FL__MUX_HELLO = 1,
    FL__MUX_READY,
    FL__MUX_SURPLUS,
    FL__MUX_PING,
    FL__MUX_PONG,
    FL__MUX_OPEN,
    FL__MUX_ACCEPT,
    FL__MUX_CREDIT,
    FL__MUX_END,
    FL__MUX_DATA,
    FL__MUX_INVITE,
    FL__MUX_CLAIM,
    FL__MUX_REMOVED,
    FL__MUX_LIST,
    FL__MUX_ADDRESS,
};

struct fl__connection;

/* This process's end of all connections. */
struct fl__endpoint {
    struct fl_io *io;
    uint8_t set_id[16];
    char name[FL_NAME_MAX];
    uint64_t nonce;        /* Random; not 0. */
    fl_time_us silence_us; /* A connection on which nothing arrives for so long is closed. */
    fl_time_us round_us;   /* Each stream with data should get a turn within this time. */
    fl_time_us pulse_us;   /* The time between the PINGs of a connection with streams. */
    fl_time_us answer_us;  /* The other process counts as answering for so long after a PONG. */
    struct fl__logger log;
    fl_time_us quiet_until; /* Anybody can connect, so refusals are logged once a minute. */
    struct fl__link connections;
    /* A frame from OPEN on; DATA may come in several parts. An error closes the connection. */
    int (*on_frame)(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                    const uint8_t *payload, size_t size);
    void (*on_closed)(struct fl__connection *connection); /* It is freed later. */
};

struct fl__connection {
    struct fl__endpoint *endpoint;
    struct fl__link in_endpoint;
    struct fl_io_stream *stream;
    bool is_dialed, is_up, is_closing;
    int error;           /* Why it is closing. */
    uint64_t peer_nonce; /* 0: it has not said HELLO. */
    char peer_name[FL_NAME_MAX];
    uint64_t round_capacity; /* Bytes of DATA that the link has lately carried in `round_us`. */
    bool is_answering;       /* A PONG has come within `answer_us`, */
    fl_time_us acked_at;     /* and the last one at this time. */

    /* These belong to streams.c. */
    struct fl__link streams, senders;
    uint32_t round, turn, turn_count;

    /* Its own. */
    struct fl_io_stream_events events;
    struct fl_io_op send, close;
    struct fl__buffer out, sending;
    uint8_t in[FL__MUX_CONTROL_MAX]; /* The beginning of a frame. */
    size_t in_size, data_left;
    uint64_t data_handle;
    fl_time_us heard_at, pinged_at, round_trip_us, period_began;
    fl_time_us expires_at;      /* Of round_trip_us. */
    fl_time_us drain_pinged_at; /* A drain waits for the PONG to the PING of this time. */
    uint32_t drain_trips;       /* The round trips that are left of this end's drain. */
    bool peer_drains;
    uint64_t sent, pinged, acked, acked_before, window, window_floor; /* Bytes of DATA. */
};

/* Takes the stream, and says HELLO. NULL: no memory; the stream is still the caller's. */
struct fl__connection *fl__connection_create(struct fl__endpoint *endpoint, struct fl_io_stream *stream,
                                             bool is_dialed);
void fl__connection_close(struct fl__connection *connection, int error);
struct fl__connection *fl__connection_find(struct fl__endpoint *endpoint, uint64_t nonce,
                                           const char *name); /* One that is up; NULL. */

/* Queues a frame other than DATA. Without memory it is lost, and so is the connection. */
void fl__connection_put(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                        const uint8_t *payload, size_t size);
/* Queues DATA, and returns the place for its payload. NULL: no memory. */
uint8_t *fl__connection_put_data(struct fl__connection *connection, uint64_t handle, size_t size);
/* The size of the next DATA frame at most; 0: the window is full. */
size_t fl__connection_room(const struct fl__connection *connection);
/* Sends all that is queued in one write. Frees a connection that is closed. */
void fl__connection_flush(struct fl__connection *connection);
void fl__connection_tick(struct fl__connection *connection, fl_time_us now);
/* Once in `pulse_us`. True: the other process has just ceased to count as answering. */
FL_MUST_USE bool fl__connection_pulse(struct fl__connection *connection, fl_time_us now);

#endif

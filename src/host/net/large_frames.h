/* large_frames.h - reassembles a large frame that arrives in parts.
 *
 * A large frame is sent as a series of PART frames, so that heartbeats can pass between them. A connection
 * has at most one such frame under way. Memory grows with the bytes that have arrived, never with the size
 * that was announced. */
#ifndef FL_HOST_NET_LARGE_FRAMES_H
#define FL_HOST_NET_LARGE_FRAMES_H

#include <fairlead/raft.h>

#include "log/log.h"

struct fl__large_frames {
    struct fl__buffer whole; /* The bytes of the frame that have arrived. */
    size_t wanted;           /* Its size; 0: not known yet. */
    size_t left;             /* Bytes of the part under way that are still to come. */
    uint64_t received;       /* All bytes that this connection has received in parts. */
};

/* Consumes the bytes of the current part from the front of `data`; *used is their number. If they complete
 * the frame, *frame_size is its size, and it stays in parts->whole until fl__large_frames_reset(). Otherwise
 * *frame_size is 0. FL_EMESSAGE, FL_ETOOBIG, FL_ENOMEM. */
FL_MUST_USE int fl__large_frames_take(struct fl__large_frames *parts, const uint8_t *data, size_t size,
                                      size_t size_max, size_t *used, size_t *frame_size);
/* Gives the buffer back if it has grown beyond `keep_max`. */
void fl__large_frames_reset(struct fl__large_frames *parts, size_t keep_max);
void fl__large_frames_release(struct fl__large_frames *parts);

#endif

/* view_frames.h - encodes and decodes the frames that stream a view of an on-disk state to another member.
 *
 * Both need protocol 4; view_frames.c has the byte formats. A malformed frame gives FL_EMESSAGE. */
#ifndef FL_HOST_NET_VIEW_FRAMES_H
#define FL_HOST_NET_VIEW_FRAMES_H

#include <fairlead/on_disk.h>

#include "host/net/frame.h"

#define FL__VIEW_FRAME_OVERHEAD (FL__FRAME_HEADER_SIZE + 25 + sizeof(struct fl_position))

/* Begins a transfer, acknowledges its bytes, or ends it. */
struct fl__view_ask {
    uint64_t transfer; /* Random, chosen by the receiver for each attempt; not 0. */
    fl_index least;    /* The view must hold this entry. */
    uint64_t offset;   /* The receiver needs no byte before this one any more. */
    uint64_t limit;    /* It has room for the bytes before this one. 0: the transfer is over. */
};

enum fl__view_step { FL__VIEW_BYTES = 0, FL__VIEW_END = 1, FL__VIEW_REFUSED = 2 };

struct fl__view_part {
    uint64_t transfer;
    uint64_t view; /* Random, chosen by the sender: two views of one state may differ in their bytes. */
    uint64_t offset;
    enum fl__view_step step;
    struct fl_position position;
    const uint8_t *data;
    size_t size;
};

void fl__view_frame_put_ask(struct fl__buffer *out, const struct fl__view_ask *ask);
FL_MUST_USE int fl__view_frame_get_ask(const struct fl__frame *frame, struct fl__view_ask *out);
int fl__view_frame_put_part(struct fl__buffer *out, const struct fl__view_part *part); /* FL_ENOMEM */
FL_MUST_USE int fl__view_frame_get_part(const struct fl__frame *frame, struct fl__view_part *out);

#endif

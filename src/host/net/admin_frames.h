/* admin_frames.h - encodes and decodes ADMIN and ADMIN_REPLY, which carry administration between members.
 * admin_frames.c has the byte formats. */
#ifndef FL_HOST_NET_ADMIN_FRAMES_H
#define FL_HOST_NET_ADMIN_FRAMES_H

#include "host/net/frame.h"

#define FL__ADMIN_REQUEST_SIZE_MAX 4096 /* Of the data. */
#define FL__ADMIN_REPLY_OVERHEAD (FL__FRAME_HEADER_SIZE + 13)

struct fl__admin_frame {
    uint64_t number;
    fl_term term;   /* The receiver must be in this term; 0: in any. */
    fl_index known; /* The receiver must have committed nothing above this index. */
    const uint8_t *data;
    size_t size;
};

struct fl__admin_reply_frame {
    uint64_t number;
    int result;
    bool has_more;
    const uint8_t *data;
    size_t size;
};

FL_MUST_USE int fl__admin_frame_put(struct fl__buffer *out, const struct fl__admin_frame *request);
FL_MUST_USE int fl__admin_frame_get(const struct fl__frame *frame, struct fl__admin_frame *out);
FL_MUST_USE int fl__admin_reply_frame_put(struct fl__buffer *out, const struct fl__admin_reply_frame *reply);
FL_MUST_USE int fl__admin_reply_frame_get(const struct fl__frame *frame, struct fl__admin_reply_frame *out);

#endif

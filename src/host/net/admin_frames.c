/* admin_frames.c - the byte formats of ADMIN and ADMIN_REPLY, new in protocol 6.
 *
 * ADMIN carries one request. members/admin_requests.c specifies its data, and that of the reply.
 *     0  8  the request's number at its sender
 *     8  8  the term in which the receiver must be; 0: any
 *    16  8  the highest index that the receiver may have committed
 *    24  -  data, at least one byte
 *
 * ADMIN_REPLY carries the reply, or the next piece of a long one.
 *     0  8  the request's number
 *     8  4  the result, negated
 *    12  1  1: more pieces follow
 *    13  -  data */
#include "host/net/admin_frames.h"

#include "log/log.h"

#define REQUEST_FIXED_SIZE 24
#define REPLY_FIXED_SIZE (FL__ADMIN_REPLY_OVERHEAD - FL__FRAME_HEADER_SIZE)
#define ERROR_MAX 1000

int fl__admin_frame_put(struct fl__buffer *out, const struct fl__admin_frame *request)
{
    const size_t begin = fl__frame_begin(out, FL__FRAME_ADMIN);
    fl__buffer_number(out, request->number, 8);
    fl__buffer_number(out, request->term, 8);
    fl__buffer_number(out, request->known, 8);
    fl__buffer_put(out, request->data, request->size);
    return fl__frame_end(out, begin, 0);
}

int fl__admin_frame_get(const struct fl__frame *frame, struct fl__admin_frame *out)
{
    if (frame->meta_size <= REQUEST_FIXED_SIZE ||
        frame->meta_size > REQUEST_FIXED_SIZE + FL__ADMIN_REQUEST_SIZE_MAX)
        return FL_EMESSAGE;
    *out = (struct fl__admin_frame){.number = fl__load64(frame->meta),
                                    .term = fl__load64(frame->meta + 8),
                                    .known = fl__load64(frame->meta + 16),
                                    .data = frame->meta + REQUEST_FIXED_SIZE,
                                    .size = frame->meta_size - REQUEST_FIXED_SIZE};
    return FL_OK;
}

int fl__admin_reply_frame_put(struct fl__buffer *out, const struct fl__admin_reply_frame *reply)
{
    const size_t begin = fl__frame_begin(out, FL__FRAME_ADMIN_REPLY);
    fl__buffer_number(out, reply->number, 8);
    fl__buffer_number(out, (uint32_t)-reply->result, 4);
    fl__buffer_number(out, reply->has_more, 1);
    if (reply->size > 0)
        fl__buffer_put(out, reply->data, reply->size);
    return fl__frame_end(out, begin, 0);
}

int fl__admin_reply_frame_get(const struct fl__frame *frame, struct fl__admin_reply_frame *out)
{
    if (frame->meta_size < REPLY_FIXED_SIZE || fl__load32(frame->meta + 8) > ERROR_MAX || frame->meta[12] > 1)
        return FL_EMESSAGE;
    *out = (struct fl__admin_reply_frame){.number = fl__load64(frame->meta),
                                          .result = -(int)fl__load32(frame->meta + 8),
                                          .has_more = frame->meta[12] == 1,
                                          .data = frame->meta + REPLY_FIXED_SIZE,
                                          .size = frame->meta_size - REPLY_FIXED_SIZE};
    return FL_OK;
}

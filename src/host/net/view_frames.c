/* view_frames.c - the frames that stream a view of an on-disk state, of protocol 4.
 *
 * VIEW_ASK is struct fl__view_ask.
 *     0  8  transfer
 *     8  8  least index
 *    16  8  offset
 *    24  8  limit
 *
 * VIEW is struct fl__view_part.
 *     0  8  transfer
 *     8  8  view
 *    16  8  offset of its bytes; at the end, the size of the view
 *    24  1  enum fl__view_step
 *    25 64  the view's position; zeros in a refusal
 *    89  -  the bytes */
#include "host/net/view_frames.h"

#include <string.h>

#define OFFSET_MAX (UINT64_MAX / 2)

void fl__view_frame_put_ask(struct fl__buffer *out, const struct fl__view_ask *ask)
{
    const size_t begin = fl__frame_begin(out, FL__FRAME_VIEW_ASK);
    fl__buffer_number(out, ask->transfer, 8);
    fl__buffer_number(out, ask->least, 8);
    fl__buffer_number(out, ask->offset, 8);
    fl__buffer_number(out, ask->limit, 8);
    (void)fl__frame_end(out, begin, 0);
}

int fl__view_frame_get_ask(const struct fl__frame *frame, struct fl__view_ask *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->transfer = fl__cursor_number(&cursor, 8);
    out->least = fl__cursor_number(&cursor, 8);
    out->offset = fl__cursor_number(&cursor, 8);
    out->limit = fl__cursor_number(&cursor, 8);
    return cursor.failed || out->transfer == 0 || out->offset > OFFSET_MAX ? FL_EMESSAGE : FL_OK;
}

int fl__view_frame_put_part(struct fl__buffer *out, const struct fl__view_part *part)
{
    const size_t begin = fl__frame_begin(out, FL__FRAME_VIEW);
    fl__buffer_number(out, part->transfer, 8);
    fl__buffer_number(out, part->view, 8);
    fl__buffer_number(out, part->offset, 8);
    fl__buffer_number(out, part->step, 1);
    fl__buffer_put(out, part->position.bytes, sizeof part->position.bytes);
    fl__buffer_put(out, part->data, part->size);
    return fl__frame_end(out, begin, 0);
}

int fl__view_frame_get_part(const struct fl__frame *frame, struct fl__view_part *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->transfer = fl__cursor_number(&cursor, 8);
    out->view = fl__cursor_number(&cursor, 8);
    out->offset = fl__cursor_number(&cursor, 8);
    const uint64_t step = fl__cursor_number(&cursor, 1);
    const uint8_t *position = fl__cursor_bytes(&cursor, sizeof out->position.bytes);
    if (!position || step > FL__VIEW_REFUSED || out->offset > OFFSET_MAX)
        return FL_EMESSAGE;
    out->step = (enum fl__view_step)step;
    memcpy(out->position.bytes, position, sizeof out->position.bytes);
    out->size = cursor.left;
    out->data = fl__cursor_bytes(&cursor, cursor.left);
    return out->step == FL__VIEW_BYTES || out->size == 0 ? FL_OK : FL_EMESSAGE;
}

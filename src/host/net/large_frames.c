/* large_frames.c - reassembles a frame that arrives in parts, so that other frames can pass between them.
 *
 * The first bytes are the frame's own header, which gives its size. The size is checked before any further
 * byte is stored, and the buffer grows with the bytes that have arrived, never with the announced size. Parts
 * need no offsets: each continues the previous one, and the last must end exactly where the frame does. */
#include "host/net/large_frames.h"

#include "host/net/frame.h"

static int learn_size(struct fl__large_frames *parts, size_t size_max)
{
    if (parts->wanted > 0)
        return FL_OK;
    return fl__frame_size(parts->whole.data, parts->whole.size, size_max, &parts->wanted);
}

int fl__large_frames_take(struct fl__large_frames *parts, const uint8_t *data, size_t size, size_t size_max,
                          size_t *used, size_t *frame_size)
{
    /* Until the frame's size is known, only its header is taken. */
    size_t end = parts->wanted ? parts->wanted : FL__FRAME_HEADER_SIZE;
    size_t taken = size < parts->left ? size : parts->left;
    taken = taken < end - parts->whole.size ? taken : end - parts->whole.size;
    *used = taken;
    *frame_size = 0;
    fl__buffer_put(&parts->whole, data, taken);
    if (parts->whole.failed)
        return FL_ENOMEM;
    parts->left -= taken;
    parts->received += taken;
    int result = learn_size(parts, size_max);
    if (result != FL_OK || parts->whole.size != parts->wanted)
        return result;
    if (parts->left > 0)
        return FL_EMESSAGE; /* The part is longer than the rest of its frame. */
    *frame_size = parts->wanted;
    return FL_OK;
}

void fl__large_frames_reset(struct fl__large_frames *parts, size_t keep_max)
{
    parts->wanted = 0;
    parts->whole.size = 0;
    if (parts->whole.capacity > keep_max)
        fl__buffer_release(&parts->whole);
}

void fl__large_frames_release(struct fl__large_frames *parts)
{
    fl__buffer_release(&parts->whole);
}

/* large_frames_test.c - a large frame that arrives in parts: whole in the end however it is cut, and nothing
 * of it believed before it is checked. */
#include "host/net/frame.h"
#include "host/net/large_frames.h"
#include "log/log.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define SIZE_MAX_HERE 100000

/* A frame of so many bytes. */
static void put_frame(struct fl__buffer *out, size_t size)
{
    size_t begin = fl__frame_begin_forward(out, 7, 8);
    while (out->size - begin < size)
        fl__buffer_number(out, out->size, 1);
    assert_int_equal(fl__frame_end_forward(out, begin, 0), FL_OK);
}

/* One part with these bytes, which arrive in pieces of at most `piece`. */
static int take(struct fl__large_frames *parts, const uint8_t *data, size_t size, size_t piece,
                size_t *frame_size)
{
    uint8_t header[FL__FRAME_HEADER_SIZE];
    size_t whole;
    fl__frame_make_part(header, size);
    assert_int_equal(fl__frame_size(header, sizeof header, SIZE_MAX_HERE, &whole), FL_OK);
    assert_int_equal(fl__frame_open_part(header, whole, &parts->left), FL_OK);
    assert_int_equal(parts->left, size);
    *frame_size = 0;
    while (parts->left > 0) {
        size_t used, now = parts->left < piece ? parts->left : piece;
        int result = fl__large_frames_take(parts, data, now, SIZE_MAX_HERE, &used, frame_size);
        if (result != FL_OK)
            return result;
        assert_in_range(used, 1, now);
        data += used;
    }
    return FL_OK;
}

TEST(test_a_frame_is_whole_in_the_end_however_it_is_cut)
{
    struct fl__large_frames parts = {0};
    struct fl__buffer frame = {0};
    put_frame(&frame, 1000);
    for (size_t part = 1; part <= 1001; part += part / 9 + 1)
        for (size_t piece = 1; piece <= part; piece += piece / 3 + 1) {
            size_t frame_size = 0;
            for (size_t at = 0; at < frame.size; at += part) {
                assert_int_equal(frame_size, 0);
                size_t size = frame.size - at < part ? frame.size - at : part;
                assert_int_equal(take(&parts, frame.data + at, size, piece, &frame_size), FL_OK);
            }
            assert_int_equal(frame_size, frame.size);
            assert_memory_equal(parts.whole.data, frame.data, frame.size);
            fl__large_frames_reset(&parts, 1 << 20);
        }
    fl__large_frames_release(&parts);
    fl__buffer_release(&frame);
}

/* Only what has arrived has a place in memory, whatever is announced; and no more than is allowed is. */
TEST(test_memory_grows_with_what_arrives)
{
    struct fl__large_frames parts = {0};
    struct fl__buffer frame = {0};
    size_t frame_size;
    put_frame(&frame, SIZE_MAX_HERE);
    assert_int_equal(take(&parts, frame.data, 1000, 1000, &frame_size), FL_OK);
    assert_in_range(parts.whole.capacity, 1000, 2000);
    fl__large_frames_release(&parts);
    frame.size = 0;
    put_frame(&frame, SIZE_MAX_HERE + 1);
    parts = (struct fl__large_frames){0};
    assert_int_equal(take(&parts, frame.data, 1000, 1000, &frame_size), FL_ETOOBIG);
    assert_in_range(parts.whole.size, 1, FL__FRAME_HEADER_SIZE);
    fl__large_frames_release(&parts);
    fl__buffer_release(&frame);
}

TEST(test_what_contradicts_itself_is_refused)
{
    struct fl__large_frames parts = {0};
    struct fl__buffer frame = {0};
    size_t frame_size;
    put_frame(&frame, 100);
    fl__buffer_number(&frame, 0, 1);
    assert_int_equal(take(&parts, frame.data, 101, 101, &frame_size),
                     FL_EMESSAGE); /* It goes on behind the end. */
    fl__large_frames_reset(&parts, 1 << 20);
    frame.data[9] ^= 1; /* The size in its header. */
    assert_int_equal(take(&parts, frame.data, 100, 7, &frame_size), FL_EMESSAGE);
    fl__large_frames_release(&parts);
    fl__buffer_release(&frame);
}

TEST(test_each_flipped_bit_of_a_parts_header_is_seen)
{
    uint8_t header[FL__FRAME_HEADER_SIZE];
    fl__frame_make_part(header, 500);
    for (size_t bit = 0; bit < 8 * sizeof header; bit++) {
        size_t whole, size;
        header[bit / 8] ^= (uint8_t)(1u << bit % 8);
        int result = fl__frame_size(header, sizeof header, SIZE_MAX_HERE, &whole);
        if (result == FL_OK)
            result = fl__frame_open_part(header, whole, &size);
        assert_int_equal(result, FL_EMESSAGE);
        header[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}

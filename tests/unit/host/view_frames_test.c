/* view_frames_test.c - the frames that stream a view come back as they were written, or are refused. */
#include <string.h>

#include "host/net/view_frames.h"
#include "io/memory.h"
#include "support/test.h"

static uint64_t draw(uint64_t *random)
{
    return fl__memory_draw(random, 1, UINT64_MAX / 2);
}

TEST(test_random_asks_come_back_and_short_ones_are_refused)
{
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        uint64_t random = seed, written[4];
        struct fl__buffer out = {0};
        struct fl__frame frame;
        struct fl__view_ask read;
        for (int k = 0; k < 4; k++)
            written[k] = draw(&random);
        const struct fl__view_ask ask = {written[0], written[1], written[2], written[3]};
        fl__view_frame_put_ask(&out, &ask);
        assert_int_equal(fl__frame_open(out.data, out.size, &frame), FL_OK);
        assert_int_equal(fl__view_frame_get_ask(&frame, &read), FL_OK);
        assert_memory_equal(&read, &ask, sizeof ask);
        frame.meta_size = seed % sizeof ask;
        assert_int_equal(fl__view_frame_get_ask(&frame, &read), FL_EMESSAGE);
        fl__buffer_release(&out);
    }
}

TEST(test_random_parts_come_back_and_only_the_step_for_bytes_may_have_some)
{
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        uint64_t random = seed;
        uint8_t bytes[100];
        struct fl__buffer out = {0};
        struct fl__frame frame;
        struct fl__view_part part = {.step = seed % 4, .data = bytes, .size = seed % 3 * (seed % 50)}, read;
        part.transfer = draw(&random);
        part.view = draw(&random);
        part.offset = draw(&random);
        for (size_t k = 0; k < sizeof bytes; k++)
            bytes[k] = (uint8_t)draw(&random);
        memcpy(&part.position, bytes + 1, sizeof part.position);
        assert_int_equal(fl__view_frame_put_part(&out, &part), FL_OK);
        assert_int_equal(fl__frame_open(out.data, out.size, &frame), FL_OK);
        const bool is_legal =
            part.step == FL__VIEW_BYTES || (part.step <= FL__VIEW_REFUSED && part.size == 0);
        assert_int_equal(fl__view_frame_get_part(&frame, &read), is_legal ? FL_OK : FL_EMESSAGE);
        if (is_legal) {
            assert_true(read.transfer == part.transfer && read.view == part.view &&
                        read.offset == part.offset);
            assert_true(read.step == part.step && read.size == part.size);
            assert_memory_equal(&read.position, &part.position, sizeof part.position);
            assert_memory_equal(read.data, bytes, read.size);
        }
        frame.meta_size = seed % (FL__VIEW_FRAME_OVERHEAD - FL__FRAME_HEADER_SIZE);
        assert_int_equal(fl__view_frame_get_part(&frame, &read), FL_EMESSAGE);
        fl__buffer_release(&out);
    }
}

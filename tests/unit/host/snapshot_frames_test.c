/* snapshot_frames_test.c - the frames in which members speak of snapshots: each comes out as it went in, and
 * what nobody sends is refused. */
#include "host/net/frame.h"
#include "host/net/snapshot_frames.h"
#include "log/log.h"
#include "support/test.h"

#include <string.h>

static const struct fl__snapshot_id snapshot = {.index = 70, .term = 3, .size = 1000, .id = {5, UINT64_MAX}};

/* The one frame that is in the buffer. */
static struct fl__frame open_frame(const struct fl__buffer *buffer, enum fl__frame_kind kind)
{
    struct fl__frame frame;
    size_t size;
    assert_int_equal(fl__frame_size(buffer->data, buffer->size, FL__FRAME_SIZE_MAX, &size), FL_OK);
    assert_int_equal(size, buffer->size);
    assert_int_equal(fl__frame_open(buffer->data, size, &frame), FL_OK);
    assert_int_equal(frame.kind, kind);
    return frame;
}

TEST(test_what_was_noted_is_told_as_it_is)
{
    struct fl__buffer buffer = {0};
    struct fl__snapshot_id out;
    fl__snapshot_frame_put_noted(&buffer, &snapshot);
    struct fl__frame frame = open_frame(&buffer, FL__FRAME_NOTED);
    assert_int_equal(fl__snapshot_frame_get_noted(&frame, &out), FL_OK);
    assert_true(fl__snapshot_is_same(&out, &snapshot));
    for (frame.meta_size--; frame.meta_size > 0; frame.meta_size--)
        assert_int_equal(fl__snapshot_frame_get_noted(&frame, &out), FL_EMESSAGE);
    fl__buffer_release(&buffer);
}

TEST(test_an_offer_is_a_snapshot_and_its_heads_size)
{
    struct fl__buffer buffer = {0};
    struct fl__offer out;
    fl__snapshot_frame_put_offer(&buffer, &(struct fl__offer){.snapshot = snapshot, .head_size = 4096});
    struct fl__frame frame = open_frame(&buffer, FL__FRAME_OFFER);
    assert_int_equal(fl__snapshot_frame_get_offer(&frame, &out), FL_OK);
    assert_true(fl__snapshot_is_same(&out.snapshot, &snapshot));
    assert_int_equal(out.head_size, 4096);
    frame.meta_size--;
    assert_int_equal(fl__snapshot_frame_get_offer(&frame, &out), FL_EMESSAGE);
    fl__buffer_release(&buffer);
}

TEST(test_a_snapshot_of_no_entry_is_refused)
{
    const struct fl__snapshot_id wrong[] = {
        {.index = 0, .term = 1}, {.index = 1}, {1, 1, UINT64_MAX / 2, {0}}};
    for (size_t k = 0; k < sizeof wrong / sizeof wrong[0]; k++) {
        struct fl__buffer buffer = {0};
        struct fl__snapshot_id out;
        fl__snapshot_frame_put_noted(&buffer, &wrong[k]);
        struct fl__frame frame = open_frame(&buffer, FL__FRAME_NOTED);
        assert_int_equal(fl__snapshot_frame_get_noted(&frame, &out), FL_EMESSAGE);
        fl__buffer_release(&buffer);
    }
}

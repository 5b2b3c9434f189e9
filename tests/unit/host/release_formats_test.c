/* release_formats_test.c - release records, their frame, and stamps come back as written, or are refused. */
#include <string.h>

#include "host/net/release_frame.h"
#include "io/memory.h"
#include "support/test.h"

static struct fl__release_record draw_record(uint64_t *random)
{
    struct fl__release_record record = {.label = "v2 3fa2c1d0"};
    record.base = fl__memory_random(random) % 1000;
    record.opened = record.base + fl__memory_random(random) % 1000;
    record.closed = record.opened + fl__memory_random(random) % 1000;
    record.index = record.closed + 1;
    record.void_until = fl__memory_random(random) % (record.opened + 1);
    record.next = fl__memory_random(random);
    record.left = fl__memory_random(random);
    for (uint64_t k = 1 + fl__memory_random(random) % 60; k > 0; k--) {
        const uint64_t build = fl__memory_random(random) % 24, until = fl__memory_random(random);
        fl__release_record_set(&record, build, until);
        assert_int_equal(fl__release_record_find(&record, build)->until, until);
    }
    return record;
}

TEST(test_random_reports_come_back_and_short_ones_are_refused)
{
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        uint64_t random = seed;
        struct fl__release_record record = draw_record(&random), read_record;
        struct fl__release_report report = {.label = "label"}, read;
        struct fl__buffer out = {0};
        struct fl__frame frame;
        for (size_t k = 0; k < offsetof(struct fl__release_report, label); k++)
            ((uint8_t *)&report)[k] = (uint8_t)fl__memory_random(&random);
        report.mode = seed % 4;
        report.record = record.index;
        assert_int_equal(fl__release_frame_put(&out, &report, &record), FL_OK);
        assert_int_equal(fl__frame_open(out.data, out.size, &frame), FL_OK);
        assert_int_equal(fl__release_frame_get(&frame, &read, &read_record), FL_OK);
        assert_memory_equal(&read, &report, sizeof report);
        assert_memory_equal(&read_record, &record, offsetof(struct fl__release_record, count));
        assert_memory_equal(read_record.builds, record.builds, sizeof record.builds);
        frame.meta_size = fl__memory_random(&random) % frame.meta_size;
        assert_int_equal(fl__release_frame_get(&frame, &read, &read_record), FL_EMESSAGE);
        fl__buffer_release(&out);
    }
}

TEST(test_a_full_record_drops_its_oldest_build)
{
    struct fl__release_record record = {0};
    for (uint64_t build = 1; build <= FL__BUILDS_MAX + 1; build++)
        fl__release_record_set(&record, build, UINT64_MAX);
    assert_null(fl__release_record_find(&record, 1));
    assert_non_null(fl__release_record_find(&record, 2));
    assert_int_equal(record.count, FL__BUILDS_MAX);
}

TEST(test_a_stamp_overwrites_neither_the_head_nor_the_label)
{
    static const uint8_t zeros[4096];
    for (size_t size = 3800; size <= sizeof zeros; size += 8) {
        struct fl__buffer head = {0};
        fl__buffer_put(&head, zeros, sizeof zeros);
        fl__store64(head.data + 16, size);
        fl__stamp_put(&head, &(struct fl__stamp){.id.index = 7, .fingerprint = 9}, true);
        assert_int_equal(head.size % sizeof zeros, 0);
        assert_int_equal(fl__load64(head.data + head.size - 88), 7);
        assert_int_equal(fl__load64(head.data + head.size - 96), 9);
        assert_true(head.size - 104 >= size + 4 + FL_NAME_MAX);
        fl__buffer_release(&head);
    }
}

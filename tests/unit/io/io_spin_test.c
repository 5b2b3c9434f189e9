/* io_spin_test.c - when the loop polls for events, and when it sleeps at once. */
#include "io/engine.h"
#include "support/abort_on_failure.h"
#include "support/skips.h"
#include "support/test.h"

#include <sched.h>

enum { MS = 1000, SECOND = 1000000 };

static int yield_count;

/* The engine calls this one instead of the C library's, while it polls. */
int sched_yield(void)
{
    yield_count++;
    return 0;
}

/* Waits that end without a poll, one after the other; returns when the last one ended. */
static fl_time_us wait_often(struct fl__spin *spin, fl_time_us now, int count, uint64_t each_us)
{
    for (; count > 0; count--, now += each_us)
        fl__spin_count(spin, now, now, now + each_us);
    return now;
}

TEST(test_only_events_that_come_close_together_are_polled_for)
{
    struct fl__spin spin = {.is_on = true};
    fl_time_us now = wait_often(&spin, SECOND, 100, 200);
    assert_true(fl__spin_is_worthwhile(&spin, now));
    now = wait_often(&spin, now, 100, 400);
    assert_false(fl__spin_is_worthwhile(&spin, now));
    now = wait_often(&spin, now, 10, 100);
    assert_true(fl__spin_is_worthwhile(&spin, now));
}

TEST(test_heartbeats_are_not_polled_for_and_a_long_rest_is_soon_forgotten)
{
    struct fl__spin spin = {.is_on = true};
    fl_time_us now = SECOND;
    for (int beat = 0; beat < 100; beat++) {
        now = wait_often(&spin, now, 1, 100 * MS);
        for (int answer = 0; answer < 8; answer++) {
            assert_false(fl__spin_is_worthwhile(&spin, now));
            now = wait_often(&spin, now, 1, 20);
        }
    }
    now = wait_often(&spin, now, 100, UINT64_C(3600) * SECOND);
    now = wait_often(&spin, now, 40, 100);
    assert_true(fl__spin_is_worthwhile(&spin, now));
}

/* Each poll gives the processor away for a time slice. */
TEST(test_polls_lose_little_time_where_others_need_the_processor)
{
    struct fl__spin spin = {.is_on = true};
    const fl_time_us slice_us = 3000, end = 10000000;
    fl_time_us lost_us = 0;
    for (fl_time_us now = 0; now < end;) {
        const fl_time_us polled = fl__spin_is_worthwhile(&spin, now) ? now + slice_us : now;
        fl__spin_count(&spin, now, polled, polled + 50);
        lost_us += polled - now;
        now = polled + 50;
    }
    assert_in_range(lost_us, 2 * slice_us, end / 25);
}

TEST(test_a_process_that_was_stopped_within_a_poll_polls_again_after_a_second)
{
    struct fl__spin spin = {.is_on = true};
    const fl_time_us woken = UINT64_C(60) * SECOND;
    fl__spin_count(&spin, 0, woken, woken);
    assert_false(fl__spin_is_worthwhile(&spin, wait_often(&spin, woken, 100, 50)));
    assert_true(fl__spin_is_worthwhile(&spin, woken + SECOND));
}

/* How often the engine gave way while it waited for a timer, which is never early. */
static int count_yields(struct fl_io *io, uint64_t wait_us)
{
    struct fl_io_op op = {0};
    const fl_time_us at = io->vtable->now(io) + wait_us;
    yield_count = 0;
    io->vtable->timer(io, &op, at);
    assert_int_equal(io->vtable->wait(io, &op), FL_OK);
    assert_true(io->vtable->now(io) >= at);
    return yield_count;
}

/* The same, as after many short waits. On a busy machine a timer may be over before the engine waits. */
static int count_yields_when_busy(struct fl_io *io)
{
    struct fl__spin *spin = &engine_of(io)->uring->spin;
    int count = 0;
    for (int k = 0; k < 50 && count == 0; k++) {
        *spin = (struct fl__spin){.is_on = spin->is_on};
        count = count_yields(io, MS);
    }
    return count;
}

TEST(test_an_engine_polls_if_it_is_told_to_and_not_at_rest)
{
    struct fl_io *io;
    if (fl_io_uring_create(&io) != FL_OK)
        SKIP_BECAUSE("the kernel refuses io_uring");
    assert_int_equal(count_yields_when_busy(io), 0);
    fl_io_uring_busy_poll(io, true);
    assert_true(count_yields_when_busy(io) > 0);
    for (int k = 0; k < 5; k++)
        (void)count_yields(io, 20 * MS);
    assert_int_equal(count_yields(io, 20 * MS), 0);
    fl_io_uring_busy_poll(io, false);
    assert_int_equal(count_yields_when_busy(io), 0);
    fl_io_uv_destroy(io);
}

TEST(test_the_engine_on_libuv_never_polls)
{
    struct fl_io *io;
    assert_int_equal(fl_io_uv_create(&io), FL_OK);
    fl_io_uring_busy_poll(io, true);
    assert_int_equal(count_yields(io, MS), 0);
    fl_io_uv_destroy(io);
}

/* changed_deadline_test.c - replicas on real threads, whose next_timer() differs between builds. */
#include "support/faulty_replicas.h"
#include "support/tsan_close.h"

#include <string.h>

#define PORT 24370

static void set_timer(int n, uint64_t delay_us)
{
    assert_int_equal(fl_replica_write(faulty[n].replica, &delay_us, sizeof delay_us, PATIENCE_US, NULL),
                     FL_OK);
}

/* A changed next_timer(). It fires the same timers, so only the deadlines in the log show the change. */
static uint64_t return_later_deadline(void *state)
{
    const uint64_t deadline_us = ((const struct faulty_state *)state)->deadline_us;
    return deadline_us == 0 ? UINT64_MAX : deadline_us + 1;
}

static void begin(bool is_strict)
{
    faulty_begin(PORT, 1, 3);
    for (int n = 0; n < 3; n++) {
        faulty_use_timers(n);
        faulty[n].application.is_canonical = true;
        faulty[n].application.results_may_vary = !is_strict;
        faulty[n].options.build = "first";
        faulty_start(n);
    }
    for (int n = 0; n < 3; n++)
        faulty_write(n);
}

static struct fl_replica_status status_of(int n)
{
    struct fl_replica_status status;
    assert_int_equal(fl_replica_watch_status(faulty[n].replica, 0, 0, &status), FL_OK);
    return status;
}

static void fire_timer(int n)
{
    const uint64_t value = faulty_read(n);
    set_timer(n, 20000);
    AWAIT(faulty_read(n) == value + 1);
}

static void restart_with(int n, const char *build, uint64_t (*next_timer)(void *state))
{
    faulty_read(n);
    faulty_stop(n);
    faulty[n].application.next_timer = next_timer;
    faulty[n].options.build = build;
    faulty_start(n);
}

TEST(test_a_build_with_another_deadline_takes_over_by_a_switch)
{
    begin(true);
    fire_timer(0);
    restart_with(2, "changed", return_later_deadline);
    AWAIT(status_of(2).is_standing_by);
    restart_with(1, "changed", return_later_deadline);
    fire_timer(1);
    assert_int_equal(faulty_read(2), 5);
    faulty_end();
}

TEST(test_another_deadline_under_a_fixed_build_is_noticed_at_the_first_timer)
{
    begin(true);
    restart_with(2, "first", return_later_deadline);
    faulty_read(2);
    set_timer(0, 200000);
    /* The log has the leader's deadline, and any member may lead. */
    AWAIT(has_logged(0, "the timer's deadline is") || has_logged(2, "the timer's deadline is"));
    faulty_end();
}

/* With the later deadline, a member would leave the timer out if its entry has exactly the old deadline as
 * its time. The state would then differ too. */
static uint64_t return_earlier_deadline(void *state)
{
    const uint64_t deadline_us = ((const struct faulty_state *)state)->deadline_us;
    return deadline_us == 0 ? UINT64_MAX : deadline_us - 1;
}

TEST(test_if_results_may_vary_another_deadline_is_only_reported)
{
    begin(false);
    restart_with(2, "first", return_earlier_deadline);
    fire_timer(2);
    AWAIT(has_logged(0, "has another deadline") || has_logged(2, "has another deadline"));
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 4);
    faulty_end();
}

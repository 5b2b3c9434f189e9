/* changed_deadline_test.c - replicas on real threads, whose next_timer() differs between builds. */
#include "support/faulty_replicas.h"
#include "support/tsan_close.h"

#include <string.h>

#define PORT 24370
#define FATAL_SIZE 5 /* A command of this size fails on all members. */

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

static void (*usual_apply)(void *state, const struct fl_command *command, struct fl_output *result);

static void apply_or_fail(void *state, const struct fl_command *command, struct fl_output *result)
{
    if (command->size == FATAL_SIZE)
        fl_apply_fail(result, "the test fails this command");
    else
        usual_apply(state, command, result);
}

static void ignore(void *context, int outcome, const void *result, size_t size)
{
    (void)context, (void)outcome, (void)result, (void)size;
}

static void begin_with_trials(bool is_strict)
{
    faulty_begin(PORT, 1, 3);
    usual_apply = faulty[0].application.apply;
    for (int n = 0; n < 3; n++) {
        faulty[n].application.apply = apply_or_fail;
        faulty_use_timers(n);
        faulty[n].application.is_canonical = true;
        faulty[n].application.stops_if_results_differ = is_strict;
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

static void restart_with(int n, uint64_t (*next_timer)(void *state))
{
    faulty_read(n);
    faulty_stop(n);
    faulty[n].application.next_timer = next_timer;
    faulty[n].options.build = "changed";
    faulty_start(n);
}

TEST(test_a_build_with_another_deadline_fails_its_trial_and_takes_over_by_a_switch)
{
    begin_with_trials(true);
    fire_timer(0);
    restart_with(2, return_later_deadline);
    AWAIT(strcmp(look(2)->report.verdict, "changed") == 0);
    assert_non_null(strstr(look(2)->report.verdict_detail, "the timer's deadline is"));
    restart_with(1, return_later_deadline);
    fire_timer(1);
    assert_int_equal(faulty_read(2), 5);
    faulty_end();
}

TEST(test_a_trial_compares_the_timers_before_a_skipped_entry)
{
    begin_with_trials(true);
    fire_timer(0);
    assert_int_equal(fl_replica_submit(faulty[0].replica, "fatal", FATAL_SIZE, UINT64_MAX, ignore, NULL),
                     FL_OK);
    for (int n = 0; n < 3; n++)
        AWAIT(look(n)->status.fatal != 0);
    AWAIT(faulty_skip(tries % 3, FL_SKIP_EVERYWHERE) == FL_OK);
    faulty_write(0);
    restart_with(2, return_later_deadline);
    AWAIT(status_of(2).is_standing_by || status_of(2).is_ready);
    assert_non_null(strstr(look(2)->report.verdict_detail, "the timer's deadline is"));
    faulty_end();
}

static bool has_stopped_at_deadline(int n)
{
    return strstr(look(n)->status.damage, "the timer's deadline is") != NULL;
}

TEST(test_a_deadline_that_no_trial_has_seen_stops_one_of_the_builds_at_its_first_timer)
{
    begin_with_trials(true);
    restart_with(2, return_later_deadline);
    faulty_read(2);
    set_timer(0, 200000);
    /* The leader's build runs the timer, and any member may lead. */
    AWAIT(has_stopped_at_deadline(0) || has_stopped_at_deadline(2));
    const int running = has_stopped_at_deadline(0) ? 2 : 0;
    AWAIT(faulty[running].calls[FL__CALLBACK_TIMER] >= 1);
    faulty_end();
}

/* With the later deadline, a timer would not fire in the replay if its entry has exactly the old deadline as
 * its time. The state would then differ too. */
static uint64_t return_earlier_deadline(void *state)
{
    const uint64_t deadline_us = ((const struct faulty_state *)state)->deadline_us;
    return deadline_us == 0 ? UINT64_MAX : deadline_us - 1;
}

TEST(test_without_the_option_another_deadline_is_only_reported)
{
    begin_with_trials(false);
    fire_timer(0);
    restart_with(2, return_earlier_deadline);
    assert_int_equal(faulty_read(2), 4);
    assert_true(has_logged(2, "has another deadline than the leader had"));
    faulty_end();
}

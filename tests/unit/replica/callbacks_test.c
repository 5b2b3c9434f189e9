/* callbacks_test.c - each callback of a replica hangs, fails and crashes. Its trouble must stay its own.
 *
 * Where a test must wait for a time-out of the replica, one cluster for each callback runs at the same time.
 * The cluster with the number n has the trouble in the callback n + 1. */
#include "replica/supervisor.h"
#include "support/abort_on_failure.h"
#include "support/faulty_replicas.h"
#include "support/tsan_close.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#define PORT 24320
#define CLUSTERS (FL__CALLBACK_COUNT - 1)

static void ignore(void *context, int outcome, const void *result, size_t size)
{
    (void)context, (void)outcome, (void)result, (void)size;
}

static uint64_t first_values[CLUSTERS];

/* The logs are compacted, so that only load() can restore a state. */
static void begin(void)
{
    faulty_begin(PORT, CLUSTERS, 1);
    for (int n = 0; n < CLUSTERS; n++) {
        faulty_use_views(n);
        faulty_use_timers(n);
        faulty_start(n);
    }
    for (int n = 0; n < CLUSTERS; n++)
        while (look(n)->status.compacted == 0) {
            first_values[n] = faulty_write(n);
            faulty_snapshot(n);
        }
}

/* Has the callback called, and adds one to the state. The early comparison saves the state. */
static void provoke(int n, enum fl__callback callback, enum trouble trouble)
{
    faulty_stop(n);
    faulty[n].troubles[callback] = callback == FL__CALLBACK_RESET ? TROUBLE_NONE : (int)trouble;
    faulty_start(n);
    if (callback == FL__CALLBACK_RESET) { /* A failed entry has the state rebuilt. */
        faulty_read(n);
        faulty[n].troubles[FL__CALLBACK_APPLY] = TROUBLE_FAILS;
    }
    if (callback == FL__CALLBACK_NEXT_TIMER || callback == FL__CALLBACK_TIMER)
        assert_int_equal(fl_replica_submit(faulty[n].replica, &(uint64_t){0}, 8, UINT64_MAX, ignore, NULL),
                         FL_OK);
    else
        faulty_submit(n);
    assert_int_equal(fl_replica_submit_read(faulty[n].replica, "", 0, UINT64_MAX, ignore, NULL), FL_OK);
    if (callback == FL__CALLBACK_RESET) {
        AWAIT(look(n)->status.fatal != 0);
        faulty[n].troubles[callback] = (int)trouble;
        faulty[n].troubles[FL__CALLBACK_APPLY] = TROUBLE_NONE;
        assert_int_equal(faulty_skip(n, FL_SKIP_RETRY), FL_OK);
    }
}

static bool is_named(int n, enum fl__callback callback)
{
    const struct faulty_view *view = look(n);
    const char *name = fl__callback_name(callback);
    return strstr(view->report.problem, name) || strstr(view->status.damage, name);
}

static void assert_recovers(int n, enum fl__callback callback, uint64_t value)
{
    assert_int_equal(look(n)->status.disk_error, FL_OK);
    assert_false(has_logged(n, "is out of service") || has_logged(n, "its disk"));
    faulty[n].troubles[callback] = TROUBLE_NONE;
    AWAIT(faulty_read(n) == value);
    AWAIT(!look(n)->status.damaged && !look(n)->report.problem[0] && !look(n)->report.snapshot_failed);
}

TEST(test_a_callback_that_hangs_is_named_until_it_returns)
{
    begin();
    for (int n = 0; n < CLUSTERS; n++) {
        faulty[n].application.never_blocks &= n + 1 >= FL__CALLBACK_RESET; /* These may still block. */
        provoke(n, (enum fl__callback)(n + 1), TROUBLE_HANGS);
    }
    for (int n = 0; n < CLUSTERS; n++) {
        const enum fl__callback callback = (enum fl__callback)(n + 1);
        char line[80];
        (void)snprintf(line, sizeof line, "is stuck: %s has not returned", fl__callback_name(callback));
        AWAIT(has_logged(n, line) && is_named(n, callback));
        assert_int_equal(look(n)->status.fatal, 0);
        assert_false(callback == FL__CALLBACK_QUERY && look(n)->status.ready); /* It has no open batch. */
        assert_recovers(n, callback, first_values[n] + 1);
    }
    faulty_end();
}

TEST(test_a_callback_that_fails_is_named_and_tried_again)
{
    static const enum fl__callback failing[] = {FL__CALLBACK_APPLY, FL__CALLBACK_LOAD, FL__CALLBACK_TAKE_VIEW,
                                                FL__CALLBACK_SAVE};
    begin();
    for (uint64_t round = 1; round <= 2; round++) {
        for (size_t k = 0; k < sizeof failing / sizeof *failing; k++)
            provoke((int)failing[k] - 1, failing[k], TROUBLE_FAILS);
        for (size_t k = 0; k < sizeof failing / sizeof *failing; k++) {
            const int n = (int)failing[k] - 1;
            AWAIT(is_named(n, failing[k]));
            assert_true(failing[k] == FL__CALLBACK_APPLY || look(n)->status.fatal == 0);
        }
        AWAIT(round == 1 || has_logged(0, "tries entry")); /* The second failure lasts. */
        for (size_t k = 0; k < sizeof failing / sizeof *failing; k++)
            faulty[failing[k] - 1].troubles[failing[k]] = TROUBLE_NONE;
        for (size_t k = 0; k < sizeof failing / sizeof *failing; k++)
            assert_recovers((int)failing[k] - 1, failing[k], first_values[failing[k] - 1] + round);
    }
    faulty[0].troubles[FL__CALLBACK_QUERY] = TROUBLE_FAILS;
    assert_int_equal(fl_replica_read(faulty[0].replica, "", 0, PATIENCE_US, NULL), FL_ENORESULT);
    assert_recovers(0, FL__CALLBACK_QUERY, first_values[0] + 2);
    faulty_end();
}

TEST(test_a_member_that_replays_its_log_in_place_of_a_failed_load_is_healthy)
{
    faulty_begin(PORT, 1, 1);
    faulty_start(0);
    faulty_write(0);
    faulty_snapshot(0);
    provoke(0, FL__CALLBACK_LOAD, TROUBLE_FAILS);
    AWAIT(faulty_read(0) == 2);
    assert_true(has_logged(0, "load() returned false"));
    AWAIT(!look(0)->report.problem[0]);
    faulty_end();
}

TEST(test_a_load_of_the_empty_state_that_fails_stops_no_process)
{
    faulty_begin(PORT, 1, 1);
    faulty_start(0);
    provoke(0, FL__CALLBACK_RESET, TROUBLE_FAILS);
    AWAIT(has_logged(0, "load() returned false for the empty state"));
    AWAIT(has_logged(0, "No write is lost: it tries again by itself")); /* No entry is blamed. */
    assert_int_not_equal(faulty_skip(0, FL_SKIP_FORCED), FL_OK);
    assert_recovers(0, FL__CALLBACK_RESET, 1);
    faulty_end();
}

/* Each child leaves a committed command that waits behind the callback. */
static void crash_in(int n, enum fl__callback callback)
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        provoke(n, callback, TROUBLE_CRASHES);
        for (int k = 0; k < 20000; k++, usleep(5000))
            faulty_submit(n);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

TEST(test_a_callback_that_crashes_is_left_out_and_no_command_is_blamed)
{
    begin();
    for (int n = 0; n < CLUSTERS; n++)
        faulty_stop(n);
    for (int callback = FL__CALLBACK_LOAD; callback < FL__CALLBACK_COUNT; callback++)
        for (int k = 0; k < 3; k++)
            crash_in(callback - 1, (enum fl__callback)callback);
    for (int callback = FL__CALLBACK_LOAD; callback < FL__CALLBACK_COUNT; callback++) {
        faulty[callback - 1].calls[callback] = 0;
        faulty_start(callback - 1);
    }
    for (int callback = FL__CALLBACK_LOAD; callback < FL__CALLBACK_COUNT; callback++) {
        const int n = callback - 1;
        char line[80];
        (void)snprintf(line, sizeof line, "does not call %s for",
                       fl__callback_name((enum fl__callback)callback));
        AWAIT(has_logged(n, line) && has_logged(n, "twice crashed or run out of memory in"));
        assert_false(has_logged(n, "while applying entry") || has_logged(n, "has stopped at entry"));
    }
    for (int callback = FL__CALLBACK_LOAD; callback < FL__CALLBACK_COUNT; callback++) {
        AWAIT(faulty[callback - 1].calls[callback] > 0);
        assert_recovers(callback - 1, (enum fl__callback)callback, faulty_read(callback - 1));
    }
    faulty_end();
}

/* The first cluster applies for longer than a stuck member may, and the second one is stopped meanwhile. */
TEST(test_many_short_calls_are_no_hang_and_delay_no_stop_and_no_replay)
{
    faulty_begin(PORT, 2, 1);
    for (int n = 0; n < 2; n++) {
        faulty[n].application.never_blocks = false;
        faulty_start(n);
        faulty_write(n);
        faulty[n].apply_us = n == 0 ? 10000 : 1000000;
        for (int k = 0; k < 3300; k++)
            faulty_submit(n);
    }
    AWAIT(faulty[1].calls[FL__CALLBACK_APPLY] > 2);
    faulty_stop(1);
    assert_true(faulty[1].calls[FL__CALLBACK_APPLY] < 100);
    assert_int_equal(faulty[1].calls[FL__CALLBACK_DONE], 3300);

    AWAIT(faulty[0].calls[FL__CALLBACK_DONE] == 3300);
    assert_false(has_logged(0, "is stuck") || has_logged(0, "cannot apply"));
    AWAIT(look(0)->status.snapshot != 0);
    faulty_end();
}

static void remove_n2(void *context, struct fl_node *node)
{
    (void)context;
    (void)!fl_node_ask_change(
        node, &(struct fl_node_change){.what = FL_CHANGE_REMOVE, .name = "n2", .is_forced = true}, NULL,
        NULL);
}

TEST(test_the_calls_of_a_removed_member_fail_at_once)
{
    faulty_begin(PORT, 1, 3);
    for (int n = 0; n < 3; n++)
        faulty_start(n);
    for (int n = 0; n < 3; n++)
        faulty_write(n);
    AWAIT(fl_replica_with_node(faulty[0].replica, remove_n2, NULL) == FL_OK &&
          look(0)->status.peer_count == 2);
    for (int life = 0; life < 2; life++) {
        assert_int_equal(fl_replica_read(faulty[2].replica, "", 0, PATIENCE_US, NULL), FL_EREMOVED);
        assert_int_equal(fl_replica_write(faulty[2].replica, "", 0, UINT64_MAX, NULL), FL_EREMOVED);
        faulty_stop(2);
        faulty_start(2);
    }
    faulty_end();
}

static void note_nesting(void *context, int outcome, const void *result, size_t size)
{
    (void)outcome, (void)result, (void)size;
    *(_Atomic int *)context += faulty[0].state.value == UINT64_MAX ? 1000000 : 1;
}

static bool save_ballast(void *state, struct fl_output *out)
{
    static const char block[1 << 20];
    uint64_t *value = &((struct faulty_state *)state)->value;
    const uint64_t before = *value;
    *value = UINT64_MAX;
    for (int k = 0; before > 0 && k < 32; k++)
        fl_output_write(out, block, sizeof block);
    *value = before;
    return fl_output_write(out, (uint64_t[2]){before}, 16);
}

static void ask_snapshot(void *context, struct fl_node *node)
{
    (void)context;
    (void)!fl_node_ask_snapshot(node);
}

TEST(test_done_does_not_run_within_a_callback_that_waits_for_the_disk)
{
    static _Atomic int ended;
    int count = 0;
    faulty_begin(PORT, 1, 1);
    faulty[0].application.save = save_ballast;
    faulty_start(0);
    faulty_write(0);
    while (look(0)->status.snapshot == 0) {
        assert_int_equal(fl_replica_with_node(faulty[0].replica, ask_snapshot, NULL), FL_OK);
        assert_int_equal(fl_replica_submit_read(faulty[0].replica, "", 0, 1, note_nesting, &ended), FL_OK);
        count++;
        usleep(200);
    }
    faulty_end();
    assert_int_equal(ended, count);
}

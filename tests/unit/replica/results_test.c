/* results_test.c - a replica whose program computes other results than its callers were told. */
#include "log/log.h"
#include "support/abort_on_failure.h"
#include "support/faulty_replicas.h"
#include "support/tsan_close.h"

#include <string.h>

#define PORT 24140

static void begin(int size, bool is_strict, bool is_compared)
{
    faulty_begin(PORT, 1, size);
    for (int n = 0; n < size; n++) {
        faulty[n].application.stops_if_results_differ = is_strict;
        faulty[n].application.is_canonical = is_compared;
        faulty[n].application.version = 2;
        faulty_start(n);
    }
    for (int n = 0; n < size; n++)
        assert_int_equal(faulty_read(n), 0);
}

/* Returns the entry of the write, once the members up to `last` have checked its result. */
static fl_index write_and_await_check(int n, int last)
{
    const fl_index before = look(n)->agreed;
    faulty_write(n);
    AWAIT(look(n)->agreed > before);
    const fl_index agreed = look(n)->agreed;
    for (int k = 0; k <= last; k++)
        AWAIT(look(k)->status.applied >= agreed);
    return agreed;
}

static void restart(int n, uint64_t step)
{
    faulty_stop(n);
    faulty[n].step = step;
    faulty_start(n);
}

static void assert_serves_nothing(int n)
{
    assert_int_not_equal(fl_replica_read(faulty[n].replica, "", 0, 200000, NULL), FL_OK);
    assert_int_not_equal(fl_replica_write(faulty[n].replica, "", 0, 200000, NULL), FL_OK);
}

TEST(test_a_faulty_release_on_all_members_serves_nothing_and_a_corrected_one_has_all_writes)
{
    begin(3, true, true);
    for (uint64_t value = 1; value <= 2; value++) {
        write_and_await_check(0, 2);
        for (int n = 0; n < 3; n++)
            restart(n, 0);
        for (int n = 0; n < 3; n++) {
            AWAIT(look(n)->report.has_stopped);
            assert_true(has_logged(n, "its results differ from those that the caller got"));
            assert_serves_nothing(n);
            assert_int_not_equal(faulty_skip(n, FL_SKIP_FORCED), FL_OK);
            assert_int_equal(look(n)->status.snapshot, 0);
        }
        for (int n = 0; n < 3; n++)
            restart(n, 1);
        for (int n = 0; n < 3; n++)
            assert_int_equal(faulty_read(n), value);
    }
    faulty_end();
}

TEST(test_a_stop_records_the_last_results)
{
    begin(1, true, true);
    faulty_write(0);
    restart(0, 0);
    AWAIT(has_logged(0, "the caller got"));
    faulty_end();
}

TEST(test_an_operator_accepts_an_intended_change_and_no_later_one)
{
    begin(1, true, true);
    for (uint64_t step = 2, value = 2; step <= 3; step++, value += step) {
        write_and_await_check(0, 0);
        const fl_index snapshot = look(0)->status.snapshot;
        restart(0, step);
        AWAIT(look(0)->report.has_stopped);
        assert_int_equal(faulty_skip(0, FL_SKIP_ACCEPT), FL_OK);
        assert_int_equal(faulty_read(0), value);
        AWAIT(look(0)->status.snapshot > snapshot && look(0)->report.differs == 0);
        assert_int_equal(look(0)->report.overruled, 0);
        restart(0, 0);
        assert_int_equal(faulty_read(0), value);
        faulty[0].step = step;
    }
    faulty_end();
}

TEST(test_results_that_only_one_member_has_accepted_stay_reported)
{
    begin(3, true, true);
    write_and_await_check(0, 2);
    faulty[2].application.version = 3;
    restart(2, 5);
    AWAIT(look(2)->report.has_stopped);
    assert_int_equal(faulty_skip(2, FL_SKIP_ACCEPT), FL_OK);
    AWAIT(look(2)->status.snapshot != 0);
    assert_int_equal(faulty_read(2), 5);
    assert_int_not_equal(look(2)->report.differs, 0);
    faulty_end();
}

TEST(test_without_the_option_a_faulty_release_on_all_members_is_reported_and_saves_nothing)
{
    begin(3, false, true);
    write_and_await_check(0, 2);
    for (int n = 0; n < 3; n++)
        faulty_stop(n);
    for (int n = 0; n < 3; n++)
        restart(n, 0);
    for (int n = 0; n < 3; n++)
        AWAIT(look(n)->report.overruled != 0);
    for (int n = 0; n < 3; n++)
        faulty_stop(n);
    for (int n = 0; n < 3; n++)
        restart(n, 1);
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 1);
    faulty_end();
}

TEST(test_a_majority_reports_an_overruled_caller_whose_state_it_cannot_compare)
{
    begin(3, true, true);
    faulty[0].application.version = 3;
    restart(0, 5);
    assert_int_equal(faulty_write(0), 5);
    AWAIT(look(1)->report.overruled != 0 && look(2)->report.overruled != 0);
    faulty_end();
}

static bool (*plain_save)(void *state, struct fl_output *out);

/* The value 1 comes only from the program that lacks the field. */
static bool save_with_gaps(void *state, struct fl_output *out)
{
    fl_output_set_gaps(out, ((const struct faulty_state *)state)->value == 1);
    return plain_save(state, out);
}

TEST(test_a_majority_with_gaps_outvotes_neither_the_state_nor_the_results_of_a_complete_member)
{
    faulty_begin(PORT, 1, 3);
    plain_save = faulty[0].application.save;
    faulty[0].step = 5;
    for (int n = 0; n < 3; n++) {
        faulty[n].application.stops_if_results_differ = faulty[n].application.is_canonical = true;
        faulty[n].application.save = save_with_gaps;
        faulty_start(n);
    }
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 0);
    assert_int_equal(faulty_write(1), 1);
    for (int n = 1; n < 3; n++)
        AWAIT(has_logged(n, "ends the quarantine") || has_logged(0, "has stopped"));
    assert_false(has_logged(0, "has stopped") || has_logged(0, "quarantines"));
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 5);
    faulty_end();
}

TEST(test_a_slow_replay_gets_an_early_snapshot_that_leaves_the_older_one_and_its_log)
{
    begin(1, true, true);
    faulty_write(0);
    faulty_snapshot(0);
    char older[FL__PATH_MAX], newer[FL__PATH_MAX];
    fl__snapshot_path(faulty[0].directory, look(0)->status.snapshot, false, older, sizeof older);
    faulty_snapshot(0);
    faulty_write(0);
    const struct fl_node_status before = look(0)->status;
    fl__snapshot_path(faulty[0].directory, before.snapshot, false, newer, sizeof newer);
    faulty[0].apply_us = 10100000;
    restart(0, 1);
    AWAIT(look(0)->status.snapshot > before.snapshot);
    restart(0, 1);
    assert_int_equal(faulty_read(0), 2);
    AWAIT(access(newer, F_OK) != 0);
    assert_int_equal(access(older, F_OK), 0);
    assert_true(look(0)->status.compacted < before.snapshot);
    faulty_end();
}

static bool has_snapshot_file(fl_index index)
{
    char path[FL__PATH_MAX];
    fl__snapshot_path(faulty[0].directory, index, false, path, sizeof path);
    return access(path, F_OK) == 0;
}

/* The early snapshot fails first, so the member makes up for it by itself. */
TEST(test_the_regular_snapshot_after_an_early_one_keeps_the_regular_one_before_it)
{
    fl_index regular[2];
    begin(1, true, true);
    for (int k = 0; k < 2; k++) {
        faulty_write(0);
        faulty_snapshot(0);
        regular[k] = look(0)->status.snapshot;
    }
    faulty[0].apply_us = 10100000;
    faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_FAILS;
    faulty_write(0);
    faulty[0].apply_us = 0;
    AWAIT(look(0)->report.snapshot_failed != 0);
    faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
    AWAIT(look(0)->status.snapshot > regular[1]);
    const fl_index early = look(0)->status.snapshot;
    assert_true(has_snapshot_file(regular[0]));
    faulty_write(0);
    faulty_snapshot(0);
    AWAIT(!has_snapshot_file(regular[0]) && !has_snapshot_file(early));
    assert_true(has_snapshot_file(regular[1]));
    restart(0, 1);
    assert_int_equal(faulty_read(0), 4);
    faulty_end();
}

TEST(test_a_stopped_member_recovers_by_itself_or_from_a_copy)
{
    begin(3, true, true);
    write_and_await_check(0, 2);
    restart(2, 0);
    AWAIT(look(2)->report.has_stopped);
    faulty[2].step = 1;
    assert_int_equal(faulty_read(2), 1);
    restart(2, 0);
    AWAIT(look(2)->report.has_stopped);
    assert_int_equal(faulty_skip(2, FL_SKIP_COPY), FL_OK);
    assert_int_equal(faulty_read(2), 1);
    faulty_end();
}

TEST(test_a_lagging_member_with_a_faulty_release_gets_the_state_of_the_majority)
{
    begin(3, true, true);
    faulty_stop(2);
    write_and_await_check(0, 1);
    restart(2, 5);
    assert_int_equal(faulty_read(2), 1);
    assert_true(has_logged(2, "It answers no call until") && has_logged(2, "quarantines its state"));
    assert_int_equal(look(2)->report.differs, 0);
    faulty_end();
}

TEST(test_a_member_that_cannot_be_compared_stops_when_a_majority_has_the_recorded_results)
{
    for (int is_compared = 0; is_compared <= 1; is_compared++) {
        begin(3, true, is_compared);
        faulty_stop(2);
        write_and_await_check(0, 1);
        faulty[2].application.version = 1;
        restart(2, 5);
        while (!look(2)->report.has_stopped)
            assert_serves_nothing(2);
        assert_int_equal(look(2)->status.snapshot, 0);
        restart(2, 1);
        assert_int_equal(faulty_read(2), 1);
        faulty_end();
    }
}

TEST(test_without_a_majority_for_either_side_a_member_warns_and_goes_on)
{
    begin(2, true, false);
    faulty[1].step = 5;
    faulty_write(0);
    AWAIT(has_logged(1, "serves again, although no majority has decided"));
    assert_int_equal(faulty_read(1), 5);
    assert_int_not_equal(look(1)->report.differs, 0);
    faulty_snapshot(1);
    faulty_end();
}

TEST(test_a_voter_that_returns_decides_about_a_difference_without_another_write)
{
    begin(3, true, true);
    faulty_stop(2);
    faulty[1].step = 5;
    write_and_await_check(0, 0);
    AWAIT(has_logged(1, "although no majority has decided"));
    faulty_start(2);
    AWAIT(has_logged(1, "quarantines its state"));
    faulty[1].step = 1;
    AWAIT(look(1)->report.differs == 0);
    assert_int_equal(faulty_read(1), 1);
    faulty_end();
}

TEST(test_the_majority_wins_over_the_member_that_has_answered_and_reports_that)
{
    begin(3, true, true);
    faulty[0].step = 5;
    assert_int_equal(faulty_write(0), 5);
    AWAIT(look(1)->report.overruled != 0 && look(2)->report.overruled != 0);
    AWAIT(has_logged(0, "keeps its outvoted state as the backup"));
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 1);
    faulty_end();
}

TEST(test_results_that_differ_harmlessly_stop_no_member)
{
    for (int is_strict = 0; is_strict <= 1; is_strict++) {
        begin(3, is_strict, true);
        for (int n = 0; n < 3; n++)
            faulty[n].noise = (uint64_t)n;
        for (uint64_t value = 1; value <= 6; value++)
            assert_int_equal(faulty_write((int)value % 3), value + value % 3);
        for (int n = 0; n < 3; n++) {
            AWAIT(has_logged(n, "as harmless"));
            assert_int_equal(faulty_read(n), 6);
            assert_int_equal(look(n)->report.differs + look(n)->report.overruled, 0);
        }
        faulty_end();
    }
}

TEST(test_without_the_option_a_difference_is_only_reported)
{
    begin(1, false, false);
    write_and_await_check(0, 0);
    restart(0, 2);
    assert_int_equal(faulty_read(0), 2);
    assert_int_not_equal(look(0)->report.differs, 0);
    assert_true(has_logged(0, "give the application a checksum"));
    faulty_end();
}

TEST(test_a_state_that_differs_behind_equal_results_is_found_without_a_snapshot)
{
    begin(3, false, true);
    faulty[2].step = 2;
    faulty[2].noise = UINT64_MAX;
    faulty_write(0);
    AWAIT(has_logged(2, "keeps its outvoted state as the backup"));
    assert_int_equal(faulty_read(2), 1);
    assert_false(has_logged(2, "than the caller got"));
    faulty_end();
}

TEST(test_a_member_that_replaces_its_disk_keeps_the_lowest_version_from_rising)
{
    begin(3, false, true);
    faulty[2].application.version = 1;
    restart(2, 1);
    faulty_write(2);
    while (look(0)->status.compacted == 0 || look(1)->status.compacted == 0) { /* So that load() is needed. */
        faulty_write(0);
        faulty_snapshot(0);
        faulty_snapshot(1);
    }
    faulty_stop(2);
    const fl_id old = look(0)->status.peers[2].member.id;
    faulty[2].directory[strlen(faulty[2].directory) - 2] = 'm';
    faulty[2].troubles[FL__CALLBACK_LOAD] = TROUBLE_HANGS;
    faulty[2].application.version = 2;
    faulty_start(2);
    AWAIT(look(0)->status.peer_count == 3 && look(0)->status.peers[2].member.id != old);
    faulty_write(0);
    assert_int_equal(faulty[0].lowest_version, 1);
    faulty[2].troubles[FL__CALLBACK_LOAD] = TROUBLE_NONE;
    faulty_write(2);
    assert_int_equal(faulty[2].lowest_version, 2);
    faulty_end();
}

TEST(test_a_harmless_difference_does_not_hide_a_later_one)
{
    for (int is_compared = 0; is_compared < 2; is_compared++) {
        begin(3, false, is_compared);
        faulty[2].noise = 1;
        const fl_index first = write_and_await_check(0, 2);
        AWAIT(has_logged(2, is_compared ? "as harmless" : "Its state may be wrong"));
        write_and_await_check(0, 2);
        AWAIT(has_logged(2, "for 2 entries now"));
        assert_true(look(2)->report.differences.count == 2 && look(2)->report.differences.last > first);
        faulty_end();
    }
}

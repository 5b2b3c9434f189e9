/* releases_test.c - replicas whose program changes: checkpoints, trials, standing by, switches and cuts. */
#include "host/common/stamp.h"
#include "host/node/snapshot_files.h"
#include "support/abort_on_failure.h"
#include "support/faulty_replicas.h"
#include "support/tsan_close.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define PORT 24150

static void restart(int n, const char *build, uint64_t step)
{
    faulty_stop(n);
    faulty[n].options.build = build;
    faulty[n].step = step;
    faulty_start(n);
}

/* Afterwards each member has applied two writes with the build "a". */
static void begin(int size, bool is_strict)
{
    faulty_begin(PORT, 1, size);
    for (int n = 0; n < size; n++) {
        faulty[n].application.is_canonical = true;
        faulty[n].application.stops_if_results_differ = is_strict;
        restart(n, "a", 1);
    }
    faulty_write(0);
    faulty_write(0);
    for (int n = 0; n < size; n++)
        assert_int_equal(faulty_read(n), 2);
}

static struct fl_replica_status status_of(int n)
{
    struct fl_replica_status status;
    assert_int_equal(fl_replica_watch_status(faulty[n].replica, 0, 0, &status), FL_OK);
    return status;
}

static const char *checkpoint_of(int n, bool is_part)
{
    static char path[FL__PATH_MAX];
    fl__checkpoint_path(faulty[n].directory, is_part, path);
    return path;
}

static void assert_serves(int n, uint64_t value, const char *verdict)
{
    assert_int_equal(faulty_read(n), value);
    assert_string_equal(look(n)->report.verdict, verdict);
}

/* Leaves the files of a member that was killed just after a third write. */
static void write_without_checkpoint(void)
{
    restart(0, "a", 1);
    assert_int_equal(mkdir(checkpoint_of(0, true), 0700), 0);
    assert_int_equal(faulty_write(0), 3);
    faulty_stop(0);
    assert_true(has_logged(0, "cannot write its checkpoint"));
    assert_true(has_logged(0, "stops without a checkpoint of its last writes"));
    assert_int_equal(rmdir(checkpoint_of(0, true)), 0);
}

static void accept_cut(void *context, struct fl_node *node)
{
    assert_int_equal(fl_node_skip(node, *(fl_index *)context, FL_SKIP_ACCEPT, NULL), FL_OK);
}

TEST(test_a_lone_member_keeps_its_data_through_changes_and_a_rollback)
{
    for (int is_strict = 0; is_strict < 2; is_strict++) {
        begin(1, is_strict);
        restart(0, "b", 10);
        assert_int_equal(faulty_write(0), 12);
        restart(0, "b with a comment", 10);
        assert_serves(0, 12, "passed");
        restart(0, "c", 100);
        assert_int_equal(faulty_read(0), 12);
        restart(0, "d", 1000);
        assert_int_equal(faulty_write(0), 1012);
        restart(0, "a", 1);
        assert_int_equal(faulty_write(0), 1013);
        restart(0, "a", 1);
        assert_serves(0, 1013, "unchanged");
        faulty_end();
    }
}

TEST(test_a_new_build_is_tried_on_the_writes_before_the_newest_snapshot)
{
    begin(1, true);
    faulty_snapshot(0);
    restart(0, "a with a comment", 1);
    assert_serves(0, 2, "passed");
    faulty_end();
}

TEST(test_a_canary_stands_by_and_a_majority_takes_over)
{
    begin(3, true);
    faulty_snapshot(2); /* The trial must begin before this one. */
    restart(2, "b", 10);
    AWAIT(status_of(2).is_standing_by);
    assert_false(status_of(2).is_ready);
    assert_int_not_equal(fl_replica_read_local(faulty[2].replica, "", 0, 100000, NULL, NULL), FL_OK);
    assert_int_equal(faulty_write(0), 3);
    faulty_snapshot(0);
    const fl_index snapshot = look(0)->status.snapshot;
    AWAIT(look(2)->status.snapshot >= snapshot);
    restart(2, "a", 1);
    assert_int_equal(faulty_write(2), 4);
    restart(2, "b", 10);
    faulty_stop(1);
    assert_int_equal(faulty_write(0), 5);
    restart(1, "b", 10);
    assert_int_equal(faulty_write(2), 15);
    AWAIT(status_of(0).is_standing_by);
    restart(0, "b", 10);
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 15);
    faulty_end();
}

TEST(test_a_build_with_another_checksum_passes_and_reads_locally_without_a_leader)
{
    begin(3, true);
    for (int n = 0; n < 3; n++)
        faulty_stop(n);
    faulty_use_views(0);
    faulty[0].application.version = 2;
    restart(0, "refactored", 1);
    assert_int_equal(fl_replica_read_local(faulty[0].replica, "", 0, PATIENCE_US, NULL, NULL), FL_OK);
    restart(1, "a", 1);
    assert_serves(0, 2, "passed");
    assert_int_equal(faulty_write(1), 3);
    assert_int_equal(look(0)->status.snapshot, 0);
    faulty_end();
}

TEST(test_another_name_switches_without_a_checksum_or_a_history)
{
    begin(3, false);
    faulty_stop(2);
    faulty[2].directory[strlen(faulty[2].directory) - 2] = 'm'; /* An empty disk. */
    for (int n = 2; n >= 1; n--) {
        faulty[n].options.release = "v2";
        faulty[n].application.is_canonical = false;
        restart(n, NULL, 10);
        AWAIT(n == 1 || (status_of(n).is_standing_by && look(0)->status.peer_count == 3));
    }
    assert_int_equal(faulty_write(2), 12);
    assert_int_equal(faulty_write(1), 22);
    faulty_end();
}

TEST(test_writes_that_no_checkpoint_has_need_the_old_build_or_an_operator)
{
    for (int accepts = 0; accepts < 2; accepts++) {
        begin(1, true);
        write_without_checkpoint();
        restart(0, "b", 10);
        AWAIT(look(0)->report.cut_at != 0);
        fl_index cut_at = look(0)->report.cut_at;
        assert_false(status_of(0).is_standing_by || status_of(0).is_ready);
        if (accepts)
            assert_int_equal(fl_replica_with_node(faulty[0].replica, accept_cut, &cut_at), FL_OK);
        else
            restart(0, "a", 1);
        assert_int_equal(faulty_read(0), accepts ? 12 : 3);
        restart(0, "b", 10);
        assert_int_equal(faulty_write(0), accepts ? 22 : 13);
        faulty_end();
    }
}

TEST(test_an_unchanged_build_whose_replay_differs_keeps_its_checkpoint)
{
    begin(1, false);
    restart(0, "a", 10);
    assert_serves(0, 2, "differs");
    assert_int_equal(faulty_write(0), 12);
    restart(0, "b", 10);
    assert_int_equal(faulty_read(0), 12);
    faulty_end();
}

TEST(test_a_trial_that_only_reports_replays)
{
    begin(1, false);
    faulty[0].options.trial_only_reports = true;
    restart(0, "b", 10);
    assert_serves(0, 20, "changed");
    restart(0, "a", 1);
    assert_serves(0, 2, "unchanged");
    faulty_end();
}

static void harm_checkpoint(int harm)
{
    const char *path = checkpoint_of(0, false);
    const int file = open(path, O_WRONLY | O_CLOEXEC);
    assert_true((harm == 0 ? unlink(path) : harm == 1 ? ftruncate(file, 5000) : write(file, "x", 1)) >= 0);
    close(file);
}

TEST(test_without_an_intact_checkpoint_only_the_old_build_replays)
{
    for (int harm = 0; harm < 3; harm++) {
        begin(1, false);
        faulty_stop(0);
        harm_checkpoint(harm);
        restart(0, "b", 10);
        AWAIT(look(0)->report.cut_at != 0);
        assert_string_equal(look(0)->report.verdict, "none");
        restart(0, "a", 1);
        assert_int_equal(faulty_read(0), 2);
        restart(0, "b", 10);
        assert_int_equal(faulty_write(0), 12);
        faulty_end();
    }
}

TEST(test_a_new_build_without_a_checksum_takes_over_and_replays_nothing)
{
    begin(1, false);
    faulty[0].application.is_canonical = false;
    restart(0, "b", 10);
    assert_int_equal(faulty_write(0), 12);
    assert_true(has_logged(0, "its state has no checksum"));
    faulty_end();
}

TEST(test_members_with_different_builds_form_a_cluster)
{
    static const char *const builds[] = {"a", "b", "c"};
    faulty_begin(PORT, 1, 3);
    for (int n = 0; n < 3; n++)
        restart(n, builds[n], 1);
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 0);
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_write(n), n + 1);
    faulty_end();
}

TEST(test_a_checkpoint_survives_a_crash_in_its_promotion)
{
    char promoted[FL__PATH_MAX];
    begin(1, true);
    restart(0, "a", 1);
    assert_int_equal(faulty_read(0), 2);
    fl__snapshot_path(faulty[0].directory, look(0)->report.checkpoint, false, promoted, sizeof promoted);
    faulty_stop(0);
    assert_int_equal(rename(checkpoint_of(0, false), promoted), 0);
    restart(0, "b", 10);
    assert_int_equal(faulty_write(0), 12);
    faulty_end();
}

TEST(test_a_majority_that_cannot_load_the_state_causes_no_switch)
{
    begin(3, true);
    for (int n = 1; n < 3; n++) {
        faulty[n].troubles[FL__CALLBACK_LOAD] = TROUBLE_FAILS;
        restart(n, "b", 10);
        AWAIT(has_logged(n, "cannot load the state"));
        assert_false(status_of(n).is_standing_by);
    }
    assert_int_equal(faulty_write(0), 3);
    faulty[1].troubles[FL__CALLBACK_LOAD] = faulty[2].troubles[FL__CALLBACK_LOAD] = TROUBLE_NONE;
    assert_int_equal(faulty_write(1), 13);
    faulty_end();
}

TEST(test_other_results_after_the_checkpoint_bar_a_build_that_has_passed)
{
    begin(1, true);
    restart(0, "a", 1);
    assert_int_equal(faulty_read(0), 2);
    assert_int_equal(mkdir(checkpoint_of(0, true), 0700), 0);
    faulty[0].step = 5; /* Like a branch that no earlier write has taken, and that the next build changes. */
    assert_int_equal(faulty_write(0), 7);
    faulty_stop(0);
    assert_int_equal(rmdir(checkpoint_of(0, true)), 0);
    restart(0, "b", 1);
    AWAIT(look(0)->report.cut_at != 0);
    assert_true(has_logged(0, "which has passed its trial"));
    assert_string_equal(look(0)->report.verdict, "changed");
    faulty_end();
}

TEST(test_a_rollback_resumes_a_closed_release_whose_state_cannot_be_saved)
{
    begin(1, true);
    write_without_checkpoint();
    restart(0, "b", 10);
    AWAIT(look(0)->report.cut_at != 0);
    faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_FAILS;
    restart(0, "a", 1);
    assert_int_equal(faulty_write(0), 4);
    faulty_end();
}

TEST(test_a_canary_that_has_diverged_copies_the_state_after_its_rollback)
{
    begin(3, false);
    faulty[2].application.version = 2; /* So that no comparison repairs it. */
    restart(2, "b", 1);
    assert_serves(2, 2, "passed");
    faulty[2].step = 10;
    assert_int_equal(faulty_write(0), 3);
    assert_int_equal(faulty_read(2), 12);
    restart(2, "a", 1);
    for (int n = 2; n >= 0; n--)
        assert_int_equal(faulty_read(n), 3);
    assert_false(has_logged(0, "stands by"));
    faulty_end();
}

TEST(test_a_build_that_has_failed_its_trial_stays_barred_after_a_switch)
{
    begin(3, false);
    for (int n = 0; n < 3; n++) {
        faulty[n].options.release = "v2";
        restart(n, "a", 1);
    }
    assert_int_equal(faulty_write(0), 3);
    for (int n = 0; n < 3; n++) {
        assert_int_equal(faulty_read(n), 3);
        restart(n, n == 0 ? "b" : "c", n == 0 ? 10 : 100);
        AWAIT(n == 2 || has_logged(n, "stands by"));
    }
    assert_int_equal(faulty_write(1), 103);
    AWAIT(look(0)->status.snapshot >= look(1)->status.snapshot && status_of(0).is_standing_by);
    faulty_end();
}

TEST(test_a_switch_keeps_the_writes_before_a_failed_entry_and_voids_that_entry)
{
    begin(1, false);
    faulty[0].troubles[FL__CALLBACK_APPLY] = TROUBLE_FAILS;
    faulty_submit(0);
    AWAIT(look(0)->status.fatal != 0);
    faulty[0].troubles[FL__CALLBACK_APPLY] = TROUBLE_NONE;
    restart(0, "b", 10);
    assert_int_equal(faulty_read(0), 2);
    restart(0, "b", 10); /* The replay from the base leaves the entry out too. */
    assert_int_equal(faulty_write(0), 12);
    restart(0, "a", 1);
    assert_int_equal(faulty_write(0), 13);
    faulty_end();
}

TEST(test_a_member_with_an_empty_disk_is_tried_against_the_checkpoint_of_another)
{
    for (uint64_t step = 1; step <= 2; step++) {
        begin(3, true);
        AWAIT(look(0)->report.checkpoint != 0 && look(1)->report.checkpoint != 0);
        faulty_stop(2);
        faulty[2].directory[strlen(faulty[2].directory) - 2] = 'm';
        restart(2, "b", step);
        AWAIT(status_of(2).is_ready || status_of(2).is_standing_by);
        assert_string_equal(look(2)->report.verdict, step == 1 ? "passed" : "changed");
        faulty_end();
    }
}

/* ---------------------------------------------------------------------------------------------- handovers */

static bool awaits(int n, const char *text)
{
    return strstr(look(n)->report.awaits, text) != NULL;
}

TEST(test_a_release_that_cannot_save_goes_on_serving_until_it_can)
{
    begin(3, true);
    for (int n = 0; n < 3; n++)
        faulty[n].troubles[FL__CALLBACK_SAVE] = TROUBLE_FAILS;
    assert_int_equal(faulty_write(0), 3);
    for (int n = 2; n >= 1; n--) {
        assert_int_equal(faulty_read(n), 3);
        faulty_stop(n);
        faulty[n].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
        faulty[n].options.release = "v2";
        restart(n, "b", 10);
        AWAIT(awaits(n, "cannot save the state"));
        assert_false(status_of(n).is_standing_by);
    }
    assert_int_equal(faulty_write(0), 4);
    assert_false(has_logged(0, "stands by"));
    faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
    assert_int_equal(faulty_write(1), 14);
    faulty_end();
}

TEST(test_a_release_resumes_if_its_last_save_fails)
{
    begin(3, true);
    for (int n = 0; n < 3; n++)
        faulty[n].troubles[FL__CALLBACK_SAVE] = TROUBLE_FAILS;
    assert_int_equal(faulty_write(0), 3);
    for (int n = 0; n < 3; n++)
        faulty_stop(n);
    for (int n = 1; n < 3; n++) { /* No old member runs, so these two close the release. */
        faulty[n].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
        faulty[n].options.release = "v2";
        restart(n, "b", 10);
    }
    AWAIT(look(1)->report.cut_at != 0);
    restart(0, "a", 1);
    assert_int_equal(faulty_write(0), 4);
    faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
    assert_int_equal(faulty_write(2), 14);
    faulty_end();
}

TEST(test_the_probe_fails_while_standbys_have_different_builds)
{
    begin(3, true);
    restart(2, "b", 10);
    AWAIT(status_of(2).is_standing_by);
    restart(1, "c", 10);
    AWAIT(awaits(1, "stands by with another one") && !status_of(2).is_standing_by);
    assert_false(status_of(1).is_standing_by);
    assert_int_equal(faulty_write(0), 3);
    faulty_end();
}

/* ------------------------------------------------------------------------------------------- fingerprints */

static bool (*save_counter)(void *state, struct fl_output *out);

static uint64_t checksum_nothing(void *state)
{
    (void)state;
    return 1;
}

static bool save_with_fingerprint(void *state, struct fl_output *out)
{
    fl_output_set_fingerprint(out, 1 + ((const struct faulty_state *)state)->value);
    return save_counter(state, out);
}

/* Like a binding, the program has a checksum that leaves the counter out. */
static void begin_with_fingerprints(int size)
{
    faulty_begin(PORT, 1, size);
    save_counter = faulty[0].application.save;
    for (int n = 0; n < size; n++) {
        faulty[n].application.save = save_with_fingerprint;
        faulty[n].application.checksum = checksum_nothing;
        restart(n, "a", 1);
    }
    assert_int_equal(faulty_write(0), 1);
}

TEST(test_only_the_fingerprint_acquits_a_build_that_has_one)
{
    begin_with_fingerprints(1);
    restart(0, "a with a comment", 1);
    assert_serves(0, 1, "passed");
    restart(0, "b", 10);
    assert_int_equal(faulty_write(0), 11);
    restart(0, "b", 100);
    assert_serves(0, 11, "differs");
    faulty_end();
}

TEST(test_a_borrowed_reference_needs_its_fingerprint_too)
{
    for (uint64_t step = 1; step <= 2; step++) {
        begin_with_fingerprints(3);
        faulty_stop(2);
        faulty[2].directory[strlen(faulty[2].directory) - 2] = 'm'; /* An empty disk. */
        restart(2, "b", step);
        if (step == 1)
            assert_serves(2, 1, "passed");
        else
            AWAIT(has_logged(2, "does not exactly match") && status_of(2).is_standing_by);
        faulty_end();
    }
}

TEST(test_the_base_of_a_switch_is_not_the_state_of_a_barred_build)
{
    begin_with_fingerprints(3);
    assert_int_equal(faulty_read(2), 1);
    restart(2, "b", 1);
    assert_serves(2, 1, "passed");
    faulty[2].step =
        10; /* Like a branch that no earlier write has taken. No checksum shows the difference. */
    assert_int_equal(faulty_write(0), 2);
    assert_int_equal(faulty_read(2), 11);
    faulty_snapshot(2); /* Now the barred build's state is not older than any other. */
    assert_int_equal(faulty_read(1), 2);
    restart(1, "b", 10);
    AWAIT(has_logged(2, "has taken over the data"));
    assert_int_equal(faulty_read(2), 2);
    assert_int_equal(faulty_read(1), 2);
    faulty_end();
}

TEST(test_a_build_that_has_passed_names_the_later_writes_that_it_runs)
{
    begin(1, true);
    write_without_checkpoint();
    restart(0, "a with a comment", 1);
    assert_serves(0, 3, "passed");
    assert_true(has_logged(0, "runs the later writes untried"));
    restart(0, "a with another comment", 1);
    assert_serves(0, 3, "passed");
    assert_false(has_logged(0, "untried"));
    faulty_end();
}

TEST(test_a_refused_save_is_a_reference_for_the_build_that_repairs_it)
{
    for (uint64_t step = 1; step <= 2; step++) {
        begin_with_fingerprints(1);
        faulty_snapshot(0);
        faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_FAILS;
        assert_int_equal(faulty_write(0), 2);
        faulty_stop(0);
        faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
        restart(0, "b", step);
        if (step == 1)
            assert_serves(0, 2, "passed");
        else
            AWAIT(look(0)->report.cut_at != 0);
        assert_true(step == 1 || has_logged(0, "which the previous build could not save"));
        faulty_end();
    }
}

/* ----------------------------------------------------------------------------- members that lack the
 * state */

static void restart_with_release(int n, const char *release, const char *build, uint64_t step)
{
    faulty[n].options.release = release;
    restart(n, build, step);
}

/* Afterwards all three members have this snapshot as their newest one. */
static void take_common_snapshot(void)
{
    for (int n = 0; n < 3; n++)
        (void)faulty_read(n); /* A member that still stands by would ignore the marker. */
    faulty_snapshot(0);
    const fl_index snapshot = look(0)->status.snapshot;
    AWAIT(look(1)->status.snapshot >= snapshot && look(2)->status.snapshot >= snapshot);
}

TEST(test_a_release_resumes_if_a_majority_cannot_load_a_snapshot_for_its_trial)
{
    begin(3, true);
    for (int n = 0; n < 3; n++) /* This release has a base, so each of its trials begins with a load. */
        restart_with_release(n, "v2", "a", 1);
    assert_int_equal(faulty_write(0), 3);
    take_common_snapshot();
    for (int n = 0; n < 3; n++)
        faulty[n].troubles[FL__CALLBACK_SAVE] = TROUBLE_FAILS;
    assert_int_equal(faulty_write(0), 4);
    for (int n = 0; n < 3; n++) {
        faulty_stop(n);
        faulty[n].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
    }
    for (int n = 1; n < 3; n++)
        restart_with_release(n, "v3", "b", 10);
    AWAIT(look(1)->report.cut_at != 0); /* The release is closed, and no file has its last write. */

    for (int n = 1; n < 3; n++) {
        faulty_stop(n);
        faulty[n].troubles[FL__CALLBACK_LOAD] = TROUBLE_FAILS;
        restart_with_release(n, "v2", "c", 100);
        AWAIT(has_logged(n, "cannot restore its state"));
        AWAIT(awaits(n, "Correct the program"));
        assert_string_equal(look(n)->report.verdict, "on_trial");
    }
    restart(0, "a", 1);
    assert_int_equal(faulty_write(0), 5);
    faulty_end();
}

static void lack_space(void *context, struct fl_node *node)
{
    (void)context;
    fl__snapshot_files_need_space(node, FL__SHORTAGE_SAVE);
}

/* Leaves n0 running, with a checkpoint that its load() has refused as its newest snapshot. That file's later
 * chunks were never read, and may be damaged. `good` gets the path of the snapshot before it. */
static void promote_refused_checkpoint(bool do_all_refuse, char good[FL__PATH_MAX])
{
    begin(3, true);
    take_common_snapshot();
    const fl_index good_index = look(0)->status.snapshot;
    fl__snapshot_path(faulty[0].directory, good_index, false, good, FL__PATH_MAX);
    assert_int_equal(faulty_write(0), 3);
    for (int n = 0; n < 3; n++)
        assert_int_equal(faulty_read(n), 3);
    for (int n = 0; n < 3; n++)
        faulty_stop(n);
    for (int n = 1; n < 3; n++) {
        assert_int_equal(unlink(checkpoint_of(n, false)), 0);
        faulty[n].refused_value = do_all_refuse ? 3 : 0;
        restart_with_release(n, "v2", "b", 10);
    }
    AWAIT(look(1)->report.cut_at != 0); /* The release is closed, and only n0's checkpoint has the write. */

    faulty[0].refused_value = 3;
    restart(0, "a", 1);
    AWAIT(look(0)->status.snapshot > good_index);
    assert_true(has_logged(0, "cannot use its checkpoint"));
}

/* The disk is full until n0 has logged `last_words`, and for 100 more turns. */
static void assert_full_disk_keeps(const char *good, const char *last_words)
{
    AWAIT(fl_replica_with_node(faulty[0].replica, lack_space, NULL) == FL_OK && has_logged(0, last_words));
    for (int turn = 0; turn < 100; turn++) {
        assert_int_equal(fl_replica_with_node(faulty[0].replica, lack_space, NULL), FL_OK);
        usleep(5000);
    }
    assert_false(has_logged(0, "keeps only the snapshot"));
    assert_int_equal(access(good, F_OK), 0);
}

TEST(test_a_full_disk_does_not_give_up_the_last_good_snapshot_for_a_refused_checkpoint)
{
    char good[FL__PATH_MAX];
    promote_refused_checkpoint(false, good);
    assert_full_disk_keeps(good, "cannot use its snapshot");
    faulty_end();
}

/* A refusal is not stored. So a new process must not rely on the promoted file before it has loaded it. */
TEST(test_a_restart_on_a_full_disk_keeps_the_last_good_snapshot_beside_a_refused_one)
{
    char good[FL__PATH_MAX];
    promote_refused_checkpoint(true, good); /* No release opens, so the good snapshot stays useful. */
    restart(0, "a", 1);
    assert_full_disk_keeps(good, "cannot use its snapshot");
    restart(0, "a with a comment", 1); /* Its trial begins with the good snapshot, and loads no other. */
    assert_full_disk_keeps(good, "has passed its trial");
    faulty_end();
}

TEST(test_a_full_disk_gives_up_the_older_of_two_usual_snapshots_after_a_trial)
{
    begin(3, true);
    take_common_snapshot();
    assert_int_equal(faulty_write(0), 3);
    take_common_snapshot();
    restart(0, "a with a comment", 1);
    AWAIT(fl_replica_with_node(faulty[0].replica, lack_space, NULL) == FL_OK &&
          has_logged(0, "keeps only the snapshot"));
    faulty_end();
}

/* The member can neither save nor fetch a snapshot, because directories have the names of its new files. */
static void block_snapshot_files(int n)
{
    for (fl_index index = 1; index < 300; index++) {
        char path[FL__PATH_MAX];
        fl__snapshot_path(faulty[n].directory, index, true, path, sizeof path);
        assert_int_equal(mkdir(path, 0700), 0);
    }
}

TEST(test_a_release_does_not_open_on_one_copy_while_a_voter_is_away)
{
    begin(3, false);
    block_snapshot_files(1);
    faulty[1].step = 5;
    assert_int_equal(faulty_write(0), 3);
    AWAIT(has_logged(1, "quarantine"));
    faulty_stop(2);
    for (int n = 1; n >= 0; n--)
        restart_with_release(n, "v2", "b", 10);

    /* Only n0 can store the base. If the release opened, the loss of n0's disk would lose all data. */
    AWAIT(awaits(0, "Start n2") || status_of(0).is_ready);
    usleep(500000);
    assert_false(status_of(0).is_ready);
    restart_with_release(2, "v2", "b", 10);
    assert_int_equal(faulty_write(0), 13);
    faulty_end();
}

/* The member has the base and an admitted build, so it never stands by. M2 in mode.h is asserted. */
TEST(test_a_member_that_has_missed_a_switch_and_its_rollback_goes_on_running)
{
    begin(3, true);
    take_common_snapshot();
    faulty_stop(2);
    for (int is_rollback = 0; is_rollback < 2; is_rollback++) {
        for (int n = 0; n < 2; n++)
            restart_with_release(n, is_rollback ? NULL : "v2", "a", 1);
        for (int n = 0; n < 2; n++)
            assert_int_equal(faulty_read(n), 2);
    }
    restart(2, "a", 1);
    assert_int_equal(faulty_write(2), 3);
    assert_serves(2, 3, "none");
    assert_false(has_logged(2, "stands by"));
    faulty_end();
}

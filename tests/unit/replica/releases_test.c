/* releases_test.c - replicas whose program changes: checkpoints, standing by, switches and cuts. */
#include "base/acceptance.h"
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
        faulty[n].application.results_may_vary = !is_strict;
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
        assert_int_equal(faulty_read(0), 12);
        restart(0, "c", 100);
        assert_int_equal(faulty_read(0), 12);
        restart(0, "d", 1000);
        assert_int_equal(faulty_write(0), 1012);
        restart(0, "a", 1);
        assert_int_equal(faulty_write(0), 1013);
        restart(0, "a", 1);
        assert_int_equal(faulty_read(0), 1013);
        faulty_end();
    }
}

/* No earlier write could show that the new build differs, as with a discount for large orders. */
TEST(test_a_build_that_agrees_on_all_earlier_writes_stands_by_too)
{
    begin(3, true);
    restart(2, "b", 1);
    AWAIT(status_of(2).is_standing_by);
    faulty[2].step = 10;
    const int calls = faulty[2].calls[FL__CALLBACK_APPLY];
    assert_int_equal(faulty_write(0), 3);
    restart(1, "b", 10);
    assert_int_equal(faulty_read(2), 3);
    assert_int_equal(faulty[2].calls[FL__CALLBACK_APPLY], calls);
    faulty_end();
}

TEST(test_the_digits_of_a_build_claim_that_build)
{
    char label[64], digits[64];
    faulty_begin(PORT, 1, 1);
    restart(0, NULL, 1);
    assert_int_equal(faulty_write(0), 1);
    assert_int_equal(
        fl_replica_describe_build(&faulty[0].options, &faulty[0].application, digits, sizeof digits), FL_OK);
    assert_string_equal(look(0)->report.build, digits);
    assert_int_equal(strlen(digits), 8);

    faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_FAILS; /* So no switch could take the next write over. */
    assert_int_equal(faulty_write(0), 2);
    faulty_stop(0);
    faulty[0].troubles[FL__CALLBACK_SAVE] = TROUBLE_NONE;
    restart(0, digits, 1);
    assert_int_equal(faulty_write(0), 3);
    assert_false(has_logged(0, "stands by"));
    faulty_end();

    const struct fl_replica_options named = {.release = "v\n2", .build = "0123abcd"};
    assert_int_equal(fl_replica_describe_build(&named, NULL, label, sizeof label), FL_OK);
    assert_string_equal(label, "v?2 0123abcd");
    assert_int_equal(fl_replica_describe_build(&(struct fl_replica_options){0}, NULL, label, sizeof label),
                     FL_EINVAL);
}

TEST(test_a_canary_stands_by_and_a_majority_takes_over)
{
    begin(3, true);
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

TEST(test_a_fixed_build_with_another_version_reads_locally_without_a_leader)
{
    begin(3, true);
    for (int n = 0; n < 3; n++)
        faulty_stop(n);
    faulty_use_views(0);
    faulty[0].application.version = 2;
    restart(0, "a", 1);
    assert_int_equal(fl_replica_read_local(faulty[0].replica, "", 0, PATIENCE_US, NULL, NULL), FL_OK);
    restart(1, "a", 1);
    assert_int_equal(faulty_read(0), 2);
    assert_int_equal(faulty_write(1), 3);
    assert_false(has_logged(0, "stands by"));
    faulty_end();
}

TEST(test_a_member_stops_at_an_entry_of_a_higher_version)
{
    begin(1, true);
    faulty[0].application.version = 2;
    write_without_checkpoint();
    faulty[0].application.version = 1;
    const int calls = faulty[0].calls[FL__CALLBACK_APPLY];
    restart(0, "a", 10);
    AWAIT(strstr(look(0)->status.damage, "all members had version 2"));
    assert_int_equal(faulty[0].calls[FL__CALLBACK_APPLY], calls);
    faulty[0].application.version = 2;
    restart(0, "a", 1);
    assert_int_equal(faulty_read(0), 3);

    faulty[0].application.version = 1; /* A rollback is a switch. */
    restart(0, "b", 10);
    assert_int_equal(faulty_write(0), 13);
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

TEST(test_a_member_starts_from_its_checkpoint_so_a_changed_setting_rewrites_nothing)
{
    begin(1, false);
    restart(0, "a", 10);
    assert_int_equal(faulty_write(0), 12);
    restart(0, "b", 10);
    assert_int_equal(faulty_read(0), 12);
    faulty_end();
}

TEST(test_a_checkpoint_that_load_refuses_is_saved_anew_after_the_replay)
{
    begin(1, true);
    restart(0, "a", 1);
    assert_int_equal(faulty_read(0), 2);
    faulty_stop(0);
    struct stat refused, saved;
    const int file = open(checkpoint_of(0, false), O_RDONLY | O_CLOEXEC); /* No new file gets its inode. */
    assert_int_equal(fstat(file, &refused), 0);
    faulty[0].refused_value = 2;
    restart(0, "a", 1);
    assert_int_equal(faulty_read(0), 2);
    AWAIT(stat(checkpoint_of(0, false), &saved) == 0 && saved.st_ino != refused.st_ino);
    close(file);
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
    faulty_end();
}

TEST(test_the_first_release_gets_the_build_of_a_majority)
{
    static const char *const builds[] = {"a", "b", "c"};
    char text[1024];
    faulty_begin(PORT, 1, 3);
    for (int n = 0; n < 3; n++)
        restart(n, builds[n], n == 0 ? 10 : 1);
    for (int n = 0; n < 3; n++)
        AWAIT(has_logged(n, "the members of the new cluster have different builds"));
    assert_int_equal(fl_replica_write(faulty[0].replica, "+", 1, 100000, NULL), FL_EUNAVAILABLE);
    AWAIT(fl_replica_describe_standby(faulty[0].replica, text, sizeof text) == FL_OK &&
          strstr(text, "one option `build`"));
    restart(2, "b", 1);
    assert_int_equal(faulty_write(1), 1);
    AWAIT(status_of(0).is_standing_by);
    assert_int_equal(faulty[0].calls[FL__CALLBACK_APPLY], 0);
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

static const char *acceptance_of(fl_index entry)
{
    static char path[FL__PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" FL__ACCEPTANCE_PREFIX "%" PRIu64, faulty[0].directory, entry);
    return path;
}

TEST(test_a_file_accepts_only_its_own_cut_and_the_changed_results_are_counted)
{
    for (uint64_t step = 1; step <= 2; step++) {
        begin(1, true);
        restart(0, "a", 1);
        assert_int_equal(mkdir(checkpoint_of(0, true), 0700), 0);
        for (int k = 0; k < 3; k++)
            faulty_write(0);
        AWAIT(look(0)->agreed == look(0)->status.last); /* The log has the digest of the last write. */
        faulty_stop(0);
        assert_int_equal(rmdir(checkpoint_of(0, true)), 0);
        restart(0, "b", step);
        AWAIT(has_logged(0, " --accept --dir "));
        const fl_index cut_at = look(0)->report.cut_at;
        assert_int_equal(close(creat(acceptance_of(cut_at + 1), 0600)), 0);
        assert_int_equal(fl_replica_read(faulty[0].replica, "", 0, 500000, NULL) == FL_OK, false);
        assert_int_equal(close(creat(acceptance_of(cut_at), 0600)), 0);
        assert_int_equal(faulty_read(0), 2 + 3 * step);
        AWAIT(has_logged(0, step == 1 ? "0 of 3 recorded results have changed, and 0 further"
                                      : "3 of 3 recorded results have changed, and 0 further"));
        assert_int_equal(access(acceptance_of(cut_at), F_OK), -1);
        faulty_end();
    }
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

TEST(test_a_third_build_goes_on_standing_by_after_a_switch)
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

TEST(test_the_previous_build_stands_by_on_an_empty_disk)
{
    begin(3, true);
    for (int n = 0; n < 3; n++)
        restart(n, "b", 10);
    assert_int_equal(faulty_write(0), 12);
    faulty_stop(2);
    faulty[2].directory[strlen(faulty[2].directory) - 2] = 'm';
    restart(2, "a", 1);
    AWAIT(status_of(2).is_standing_by);
    assert_int_not_equal(fl_replica_read_local(faulty[2].replica, "", 0, 100000, NULL, NULL), FL_OK);
    restart(2, "b", 10);
    assert_int_equal(faulty_read(2), 12);
    faulty_end();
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

/* ---------------------------------------------------------------------------- members that lack the state */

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

TEST(test_a_release_resumes_if_a_majority_cannot_load_a_snapshot)
{
    begin(3, true);
    for (int n = 0; n < 3; n++) /* This release has a base, so each start begins with a load. */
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
    faulty_end();
}

TEST(test_a_full_disk_gives_up_the_older_of_two_usual_snapshots_after_a_restart)
{
    begin(3, true);
    take_common_snapshot();
    assert_int_equal(faulty_write(0), 3);
    take_common_snapshot();
    restart(0, "a", 1);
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

TEST(test_a_leader_with_the_old_build_hands_over_before_the_next_release_opens)
{
    begin(3, true);
    for (int n = 0; n < 2; n++)
        block_snapshot_files(n); /* The standbys cannot fetch the base, so the release stays closed. */
    restart(0, "b", 10);
    faulty_stop(1);
    assert_int_equal(faulty_write(2), 3);
    restart(1, "b", 10);
    AWAIT(has_logged(2, "switches to a new release"));
    AWAIT(has_logged(2, "transfers the leadership") || look(2)->status.role != FL_LEADER);
    faulty_end();
}

/* On a busy machine, no follower may be fit just then. So the test repeats the stop until one was. */
static bool hands_over_at_its_stop(int n)
{
    if (!status_of(n).is_leader)
        return false;
    faulty_stop(n);
    const bool has_handed_over = has_logged(n, "transfers the leadership");
    faulty_start(n);
    return has_handed_over;
}

TEST(test_a_leader_hands_over_when_it_stops)
{
    begin(3, true);
    AWAIT(hands_over_at_its_stop(0) || hands_over_at_its_stop(1) || hands_over_at_its_stop(2));
    faulty_end();
}

/* The member has the base and the release's build, so it never stands by. M1 in mode.h is asserted. */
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
    assert_int_equal(faulty_read(2), 3);
    assert_false(has_logged(2, "stands by"));
    faulty_end();
}

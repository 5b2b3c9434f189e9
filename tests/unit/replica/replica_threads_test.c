/* replica_threads_test.c - a replica with one member: its options, its threads, and its limits. */
#include "base/cluster_id.h"
#include "host/node/host.h"
#include "replica/reopen.h"
#include "replica/threads.h"
#include "replica/tls_hooks.h"
#include "support/abort_on_failure.h"
#include "support/faulty_replicas.h"
#include "support/tsan_close.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#define PORT 24192

static void begin(void)
{
    faulty_begin(PORT, 1, 1);
    faulty_start(0);
}

/* ------------------------------------------------------------------------------------------------ options */

TEST(test_the_option_listen_takes_the_place_of_the_listed_address)
{
    faulty_begin(PORT, 2, 1);
    faulty[0].options.listen = "127.0.0.1:24194";
    faulty[1].options.members = "n1=127.0.0.1:24192";
    for (int n = 0; n < 2; n++)
        faulty_start(n);
    faulty_end();
}

TEST(test_remedies_name_what_the_user_of_a_replica_has)
{
    begin();
    const char *(*phrase)(enum fl_phrase which) = faulty[0].replica->node_options.phrase;
    assert_string_equal(phrase(FL_PHRASE_JOIN), "start the member with an empty directory");
    assert_string_equal(phrase(FL_PHRASE_REPLACE), phrase(FL_PHRASE_JOIN));
    assert_non_null(strstr(phrase(FL_PHRASE_GIVE_ADDRESSES), "in the option members:"));
    assert_string_equal(phrase(FL_PHRASE_MEMBER_LIST), "the option members");
    assert_string_equal(phrase(FL_PHRASE_ADDRESS_HINTS), "the option members");
    assert_null(phrase(FL_PHRASE_WRONG_PORT));
    faulty_end();
}

static int tls_engine_count;

/* It encrypts nothing, but has a certificate of another cluster. */
static int create_tls(struct fl_io **out, struct fl_io *below, const struct fl_replica_options *options,
                      const struct fl__replica_tls_calls *calls, uint8_t cluster_id[16],
                      struct fl_error_report *report)
{
    (void)options, (void)calls, (void)report;
    *out = below;
    memset(cluster_id, 1, 16);
    tls_engine_count++;
    return FL_OK;
}

static void destroy_tls(struct fl_io *io)
{
    (void)io;
    tls_engine_count--;
}

TEST(test_a_certificate_of_another_cluster_is_reported_with_the_id_that_it_needs)
{
    static const struct fl__replica_tls hooks = {create_tls, destroy_tls};
    begin();
    faulty_write(0);
    const struct fl_node_status status = look(0)->status;
    faulty_stop(0);
    faulty[0].options.tls = &hooks;
    faulty_start(0);
    AWAIT(has_logged(0, "has a certificate for another cluster"));
    faulty_end();
    assert_non_null(strstr(strstr(faulty[0].log, "tls init"), FL__ID_TEXT(status.cluster_id)));
    assert_int_equal(tls_engine_count, 0);
}

/* ------------------------------------------------------------------------------------------------ threads */

TEST(test_the_thread_that_opens_a_replica_still_takes_signals)
{
    sigset_t blocked;
    sigemptyset(&blocked);
    pthread_sigmask(SIG_SETMASK, &blocked, NULL);
    begin();
    pthread_sigmask(SIG_SETMASK, NULL, &blocked);
    assert_false(sigismember(&blocked, SIGTERM));
    faulty_end();
}

TEST(test_a_wait_sleeps_until_its_time)
{
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
    const fl_time_us until = fl__replica_now() + 50000;
    int wakes = 0;
    fl__replica_condition_init(&condition);
    pthread_mutex_lock(&lock);
    for (; fl__replica_now() < until; wakes++)
        fl__replica_condition_wait(&condition, &lock, until);
    pthread_mutex_unlock(&lock);
    pthread_cond_destroy(&condition);
    assert_in_range(wakes, 0, 3);
}

TEST(test_a_fork_is_noticed_on_a_kernel_that_wipes_no_pages)
{
    static struct fl_replica replica;
    int status;
    fl__replica_threads_init(&replica);
    uint8_t *mark = replica.parent_mark;
    replica.parent_mark = NULL;
    assert_false(fl__replica_is_forked(&replica));
    const pid_t child = fork();
    if (child == 0)
        _exit(fl__replica_is_forked(&replica) ? 0 : 1);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    replica.parent_mark = mark;
    fl__replica_threads_release(&replica);
}

TEST(test_a_failed_reopening_is_followed_by_a_pause_of_a_second)
{
    static struct fl_replica replica = {.is_reopening = true};
    assert_int_equal(fl_io_uv_create(&replica.io), FL_OK);
    const fl_time_us began_at = fl__replica_now();
    assert_true(fl__reopen_await(&replica, FL_EIO));
    assert_true(fl__replica_now() - began_at > 900000);
    fl_io_uv_destroy(replica.io);
}

/* ----------------------------------------------------------------------------------------------- applying */

TEST(test_the_calls_of_a_member_that_has_stopped_at_an_entry_fail_as_damaged)
{
    begin();
    faulty_write(0);
    faulty[0].troubles[FL__CALLBACK_APPLY] = TROUBLE_FAILS;
    faulty_submit(0);
    AWAIT(look(0)->status.fatal != 0);
    assert_int_equal(fl_replica_write(faulty[0].replica, "+", 1, 500000, NULL), FL_EDAMAGED);
    faulty_end();
}

TEST(test_the_crash_record_is_written_only_during_the_replay)
{
    begin();
    faulty_write(0);
    for (int k = 0; k < 100 && faulty[0].replica->crashes.is_replaying; k++)
        faulty_read(0);
    assert_false(faulty[0].replica->crashes.is_replaying);
    faulty_end();
}

static void copy_replay_time(void *context, struct fl_node *node)
{
    *(fl_time_us *)context = node->snapshots.early.apply_us;
}

/* The node takes an early snapshot when that time is long. The last write ends the batches before it. */
TEST(test_the_time_of_later_commands_counts_towards_that_of_a_replay)
{
    fl_time_us replay_us;
    begin();
    faulty_write(0);
    faulty[0].apply_us = 100000;
    for (int k = 0; k < 3; k++)
        faulty_write(0);
    assert_int_equal(fl_replica_with_node(faulty[0].replica, copy_replay_time, &replay_us), FL_OK);
    assert_true(replay_us >= 200000);
    faulty_end();
}

static void apply_large(void *state, const struct fl_command *command, struct fl_output *result)
{
    static uint8_t zeros[FL__SESSION_RESULTS_MAX + 1];
    (void)state, (void)command;
    assert_true(fl_output_write(result, zeros, sizeof zeros));
}

/* A snapshot with larger results could not be loaded. */
static void query_results_size(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)state, (void)data, (void)size, (void)result;
    assert_in_range(faulty[0].replica->dispatcher.sessions.list[0].results_size, 0, FL__SESSION_RESULTS_MAX);
    faulty[0].calls[FL__CALLBACK_QUERY]++;
}

static void read_after_write(void *context, int outcome, const void *result, size_t size)
{
    (void)result;
    if (!context)
        return;
    assert_int_equal(outcome, FL_OK);
    assert_int_equal(size, FL__SESSION_RESULTS_MAX + 1);
    assert_int_equal(fl_replica_submit_read(context, "", 0, PATIENCE_US, read_after_write, NULL), FL_OK);
}

TEST(test_a_large_result_reaches_its_caller_and_is_then_dropped)
{
    faulty_begin(PORT, 1, 1);
    faulty[0].application.apply = apply_large;
    faulty[0].application.query = query_results_size;
    faulty_start(0);
    struct fl_replica *replica = faulty[0].replica;
    assert_int_equal(fl_replica_submit(replica, "+", 1, PATIENCE_US, read_after_write, replica), FL_OK);
    AWAIT(faulty[0].calls[FL__CALLBACK_QUERY] == 1);
    faulty_end();
}

/* Whether the process stops at the entry, and does not crash. */
static bool survives_replay(void)
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        faulty[0].troubles[FL__CALLBACK_APPLY] = TROUBLE_CRASHES;
        faulty_start(0);
        AWAIT(has_logged(0, "has stopped at entry"));
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    return status == 0;
}

TEST(test_a_command_that_crashes_each_replay_soon_stops_the_member_instead)
{
    int crash_count = 0;
    begin();
    faulty_write(0);
    faulty_stop(0);
    while (!survives_replay())
        assert_true(++crash_count <= 2 * FL__DEATHS_MAX);
    faulty_end();
}

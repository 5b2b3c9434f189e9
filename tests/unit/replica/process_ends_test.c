/* process_ends_test.c - a program that ends for its own reasons, while its replica replays or loads. */
#include <fairlead/replica.h>

#include "support/abort_on_failure.h"
#include "support/place.h"
#include "support/test.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PATIENCE_US 60000000

/* The exit codes of a child. */
enum outcome { RUNS = 20, IN_CALLBACK, DELAYED, BLAMED };
enum callback { NONE, APPLY, LOAD, SAVE };

static struct place place;
static struct fl_replica *replica;
static enum callback slow;
static bool is_fatal; /* The slow callback itself ends the process. */
static bool may_stop;
static atomic_int outcome;
static atomic_bool has_passed_trial;
static atomic_bool has_reported_crash;
static atomic_bool may_return;    /* The slow callback ends. */
static _Atomic pid_t predecessor; /* The next flock() lets this process finish, and waits for its exit. */
static atomic_bool loses_lock;    /* After the discovery, */
static atomic_bool is_lock_taken; /* flock() fails until the replica has logged the failure. */
static uint64_t counter;

int flock(int file, int operation)
{
    const pid_t child = atomic_exchange(&predecessor, 0);
    int status;
    if (child != 0) {
        assert_int_equal(kill(child, SIGCONT), 0);
        assert_true(waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 0);
    }
    errno = EWOULDBLOCK;
    return is_lock_taken && operation != LOCK_UN ? -1 : (int)syscall(SYS_flock, file, operation);
}

static void enter(enum callback callback)
{
    if (callback != slow || counter != 1)
        return;
    if (is_fatal)
        _exit(IN_CALLBACK);
    outcome = IN_CALLBACK;
    while (!may_return)
        (void)usleep(1000);
}

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    (void)state, (void)command, (void)result;
    counter++;
    enter(APPLY);
}

static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)data, (void)size;
    (void)fl_output_write(result, state, sizeof counter);
}

static bool save(void *state, struct fl_output *out)
{
    enter(SAVE);
    return fl_output_write(out, state, sizeof counter);
}

static bool load(void *state, struct fl_input *in)
{
    const bool is_read = fl_input_read(in, state, sizeof counter) == sizeof counter;
    enter(LOAD);
    return is_read;
}

static void tune(void *build, struct fl_node_options *node, struct fl_member_options *member)
{
    node->election_timeout_us = 300000;
    node->heartbeat_us = 30000;
    node->segment_size = 1 << 20;
    node->program_id += *(const uint8_t *)build;
    member->quiet_us = 50000;
}

static void log_line(void *context, int level, const char *line)
{
    (void)context, (void)level;
    if (!may_stop && (strstr(line, "has stopped at entry") || strstr(line, "does not call")))
        _exit(BLAMED);
    if (strstr(line, "before the work in which") && !is_fatal)
        outcome = DELAYED;
    if (strstr(line, "has passed its trial"))
        has_passed_trial = true;
    if (strstr(line, "process ended in"))
        has_reported_crash = true;
    if (strstr(line, "creates a cluster"))
        is_lock_taken = loses_lock;
    if (strstr(line, "is in use by another process"))
        is_lock_taken = loses_lock = false;
}

static void start(char build)
{
    static char name[2];
    const struct fl_replica_options options = {.directory = place.path,
                                               .name = "n0",
                                               .members = "n0=127.0.0.1:24315",
                                               .build = name,
                                               .log = log_line,
                                               .tune = tune,
                                               .context = name};
    const struct fl_application application = {.name = "test",
                                               .state = &counter,
                                               .apply = apply,
                                               .query = query,
                                               .save = save,
                                               .load = load,
                                               .is_canonical = true};
    name[0] = build;
    counter = 0;
    outcome = RUNS;
    has_passed_trial = has_reported_crash = false;
    assert_int_equal(fl_replica_open(&replica, &options, &application, NULL), FL_OK);
}

static void take_snapshot(void *is_taken, struct fl_node *node)
{
    struct fl_node_status status;
    fl_node_status(node, &status);
    *(bool *)is_taken = status.snapshot != 0;
    if (status.snapshot == 0)
        (void)!fl_node_snapshot(node);
}

static void begin(bool has_snapshot)
{
    place_make(&place);
    is_fatal = may_stop = false;
    start('A');
    assert_int_equal(fl_replica_write(replica, "+", 1, PATIENCE_US, NULL), FL_OK);
    for (bool is_taken = false; has_snapshot && !is_taken; usleep(50000))
        assert_int_equal(fl_replica_with_node(replica, take_snapshot, &is_taken), FL_OK);
    fl_replica_free(replica);
}

/* The child's main thread ends it at the worst moment: with this signal, or with an exit if that is 0. */
static int run_child(char build, enum callback callback, int signal_number)
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        (void)alarm(PATIENCE_US / 1000000);
        slow = callback;
        start(build);
        while (outcome == RUNS)
            (void)usleep(1000);
        if (outcome == IN_CALLBACK)
            (void)raise(signal_number);
        _exit(outcome);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    if (WIFEXITED(status))
        return WEXITSTATUS(status);
    assert_int_equal(WTERMSIG(status), signal_number);
    return IN_CALLBACK;
}

static void expect_service(char build)
{
    struct fl_result result;
    start(build);
    assert_int_equal(fl_replica_read(replica, "?", 1, PATIENCE_US, &result), FL_OK);
    assert_memory_equal(result.data, &(uint64_t){1}, sizeof counter);
    free(result.data);
    fl_replica_free(replica);
    place_remove(&place);
}

static void restart_in_a_loop(char build, enum callback callback)
{
    static const int signals[] = {0, SIGTERM, SIGKILL};
    begin(callback == LOAD);
    assert_int_equal(run_child(build, callback, SIGKILL), IN_CALLBACK);
    for (int k = 0; k < 8; k++)
        assert_in_range(run_child(build, callback, signals[k % 3]), IN_CALLBACK, DELAYED);
    expect_service(build);
}

static void crash_until_blamed(char build, enum callback callback)
{
    int result = IN_CALLBACK;
    is_fatal = true;
    for (int k = 0; k < 5 && result == IN_CALLBACK; k++)
        result = run_child(build, callback, 0);
    assert_int_equal(result, BLAMED);
}

TEST(test_one_kill_while_loading_or_saving_delays_no_start)
{
    for (enum callback callback = LOAD; callback <= SAVE; callback++) {
        begin(callback == LOAD);
        for (int k = 0; k < 2; k++)
            assert_int_equal(run_child(callback == LOAD ? 'A' : 'B', callback, SIGKILL), IN_CALLBACK);
        place_remove(&place);
    }
}

/* Stands still in load(). After SIGCONT it serves a read, and stops cleanly. */
static void run_predecessor(void)
{
    struct fl_result result;
    (void)alarm(PATIENCE_US / 1000000);
    slow = LOAD;
    start('A');
    while (outcome == RUNS)
        (void)usleep(1000);
    (void)raise(SIGSTOP);
    may_return = true;
    const int read = fl_replica_read(replica, "?", 1, PATIENCE_US, &result);
    fl_replica_free(replica);
    _exit(read != FL_OK);
}

TEST(test_a_predecessor_that_was_loading_when_its_successor_started_has_not_crashed)
{
    int status;
    begin(true);
    const pid_t child = fork();
    if (child == 0)
        run_predecessor();
    assert_true(waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status));
    predecessor = child;
    expect_service('A');
    assert_false(has_reported_crash);

    begin(true); /* A real crash at the same place is reported. */
    assert_int_equal(run_child('A', LOAD, SIGKILL), IN_CALLBACK);
    expect_service('A');
    assert_true(has_reported_crash);
}

TEST(test_a_replica_serves_although_its_directory_was_locked_at_the_end_of_its_discovery)
{
    loses_lock = true;
    begin(false);
    assert_false(loses_lock);
    expect_service('A');
}

/* The raw system call runs no fork handler, like a child that has not got the CPU yet. */
TEST(test_a_child_that_has_not_run_yet_keeps_no_port)
{
    begin(false);
    start('A');
    const pid_t child = (pid_t)syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0);
    if (child == 0) {
        (void)syscall(SYS_nanosleep, &(struct timespec){.tv_sec = 30}, NULL);
        (void)syscall(SYS_exit, 0);
    }
    assert_true(child > 0);
    fl_replica_free(replica);
    expect_service('A');
    (void)kill(child, SIGKILL);
    assert_int_equal(waitpid(child, NULL, 0), child);
}

TEST(test_a_restart_loop_blames_no_entry)
{
    restart_in_a_loop('A', APPLY);
}

TEST(test_a_restart_loop_does_not_suspend_loading)
{
    restart_in_a_loop('A', LOAD);
}

TEST(test_a_new_build_passes_its_trial_after_a_restart_loop)
{
    restart_in_a_loop('B', APPLY);
    assert_true(has_passed_trial);
    restart_in_a_loop('B', SAVE);
    assert_true(has_passed_trial);
}

TEST(test_a_trial_goes_on_after_crashes_in_an_entry_that_its_build_has_applied)
{
    begin(false);
    assert_int_equal(run_child('B', SAVE, 0), IN_CALLBACK);
    crash_until_blamed('B', APPLY);
    may_stop = true;
    expect_service('B');
    assert_true(has_passed_trial);
}

TEST(test_a_callback_that_ends_the_process_is_caught)
{
    for (enum callback callback = APPLY; callback <= LOAD; callback++) {
        begin(callback == LOAD);
        crash_until_blamed('A', callback);
        expect_service('B');
    }
}

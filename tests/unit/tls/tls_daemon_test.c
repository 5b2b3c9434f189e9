/* tls_daemon_test.c - exit() and fork() in a daemon that runs as in production: with host names, with TLS,
 * and without standard streams. Each story is a process, and its exit status is the verdict. The test's own
 * process uses neither libuv nor OpenSSL, so that each story is the first to initialize them.
 * `strace -f -e write` shows the message of an assertion that has failed in a story. */
#include <fairlead/replica.h>
#include <fairlead/tls.h>

#include "support/abort_on_failure.h"
#include "support/issuer.h"
#include "support/place.h"
#include "support/test.h"

#include <fcntl.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MEMBERS "a=localhost:24311,b=localhost:24312,c=localhost:24313"
#define MS UINT64_C(1000)

enum { PATIENCE_S = 60, FILE_COUNT = 40 };

static const char *const names[] = {"a", "b", "c"}, *const certificates[] = {"a.crt", "b.crt", "c.crt"};
static struct fl_replica *replicas[3];
static unsigned round_number;

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    (void)state, (void)command, (void)result;
}

static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)state, (void)data, (void)size, (void)result;
}

static bool save(void *state, struct fl_output *out)
{
    (void)state, (void)out;
    return true;
}

static bool load(void *state, struct fl_input *in)
{
    (void)state, (void)in;
    return true;
}

static void tune(void *context, struct fl_node_options *node, struct fl_member_options *member)
{
    (void)context;
    node->election_timeout_us = 300 * MS;
    node->heartbeat_us = 30 * MS;
    node->segment_size = 1 << 20;
    member->quiet_us = 50 * MS;
}

static void close_descriptors(int first, int last)
{
    for (int descriptor = first; descriptor <= last; descriptor++)
        close(descriptor);
}

/* In odd rounds the program uses OpenSSL before the library does, so OpenSSL cleans up at the exit. */
static void start_all(void)
{
    const struct fl_application application = {
        .name = "test", .apply = apply, .query = query, .save = save, .load = load};
    close_descriptors(0, 2);
    if (round_number % 2 == 1)
        assert_int_equal(OPENSSL_init_ssl(0, NULL), 1);
    for (int n = 0; n < 3; n++) {
        struct fl_replica_options options = {
            .directory = names[n], .name = names[n], .members = MEMBERS, .tune = tune};
        fl_replica_use_tls(&options, certificates[n], "key", "ca.crt");
        assert_int_equal(fl_replica_open(&replicas[n], &options, &application, NULL), FL_OK);
    }
}

static void write_to_all(void)
{
    for (int n = 0; n < 3; n++)
        assert_int_equal(fl_replica_write(replicas[n], "+", 1, UINT64_MAX, NULL), FL_OK);
}

static void free_all(void)
{
    for (int n = 0; n < 3; n++)
        fl_replica_free(replicas[n]);
}

static void run_child(void (*story)(void))
{
    int status;
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child == 0) {
        alarm(PATIENCE_S);
        story();
        exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void issue_files(void)
{
    static const char *const uris[] = {ISSUER_URI "/member/a", ISSUER_URI "/member/b",
                                       ISSUER_URI "/member/c"};
    struct issuer *issuer = &(struct issuer){.directory = "."};
    const struct issued *ca = ISSUE("ca"), *member = NULL;
    for (int n = 0; n < 3; n++) {
        member = ISSUE(names[n], .signer = ca, .names = uris[n], .same_key = member);
        assert_int_equal(rename(PEM(member), certificates[n]), 0);
    }
    assert_int_equal(rename(KEY(member), "key"), 0);
    assert_int_equal(rename(PEM(ca), "ca.crt"), 0);
}

static void serve(void)
{
    start_all();
    write_to_all();
    free_all();
}

/* The cluster must still serve after the last round. */
static void run_rounds(void (*story)(void), unsigned count)
{
    struct place place;
    const int home = open(".", O_PATH | O_CLOEXEC);
    place_make(&place);
    assert_int_equal(chdir(place.path), 0);
    run_child(issue_files);
    for (round_number = 0; round_number < count; round_number++)
        run_child(story);
    run_child(serve);
    assert_int_equal(fchdir(home), 0);
    close(home);
    place_remove(&place);
}

/* --------------------------------------------------------------------------------------------------- exit */

static void linger(void)
{
    usleep(20 * MS);
    if (round_number % 8 >= 6)
        free_all();
}

static void exit_soon(void)
{
    assert_int_equal(atexit(linger), 0); /* It runs after the handlers that are registered later. */
    start_all();
    if (round_number % 13 == 0)
        write_to_all();
    usleep(round_number * 7919 % 4000);
}

TEST(test_the_program_exits_at_any_moment)
{
    run_rounds(exit_soon, getenv("FL_TEST_LONG") ? 400 : 24);
}

static void write_at_the_exit(void)
{
    assert_int_equal(atexit(free_all), 0);
    assert_int_equal(atexit(write_to_all), 0);
    start_all();
}

TEST(test_an_exit_handler_writes_and_frees_the_replica)
{
    run_rounds(write_at_the_exit, 1);
}

/* --------------------------------------------------------------------------------------------------- fork */

static void *load_keys_for_ever(void *unused)
{
    for (;; usleep(MS)) {
        struct fl_tls_keys *keys = NULL;
        if (fl_tls_keys_load(&keys, &(struct fl_tls_files){"a.crt", "key", "ca.crt"}, NULL) != FL_OK)
            return unused;
        fl_tls_keys_release(keys);
    }
}

/* This takes global locks exclusively. */
static void use_openssl(void)
{
    assert_int_equal(EVP_set_default_properties(NULL, "provider=default"), 1);
    assert_non_null(EVP_MD_fetch(NULL, "SHA256", NULL));
}

static void fork_often(void)
{
    pthread_t thread;
    start_all();
    assert_int_equal(pthread_create(&thread, NULL, load_keys_for_ever, NULL), 0);
    for (int k = getenv("FL_TEST_LONG") ? 500 : 40; k > 0; k--, alarm(PATIENCE_S))
        run_child(use_openssl);
    write_to_all();
}

TEST(test_a_child_uses_openssl_and_exits_whenever_it_was_forked)
{
    run_rounds(fork_often, 2);
}

static void write_buffered_files(void)
{
    close_descriptors(3, 1023);
    for (int k = 0; k < FILE_COUNT; k++)
        assert_int_equal(fputc('x', fopen("report", "ae")), 'x');
}

static void detach(void)
{
    close_descriptors(0, 2);
    run_child(use_openssl);
}

static void fork_children_that_close(void)
{
    struct stat report;
    start_all();
    write_to_all();
    run_child(write_buffered_files);
    assert_int_equal(stat("report", &report), 0);
    assert_int_equal(report.st_size, FILE_COUNT);
    run_child(detach);
}

TEST(test_a_child_may_close_the_descriptors_that_it_has_inherited)
{
    run_rounds(fork_children_that_close, 1);
}

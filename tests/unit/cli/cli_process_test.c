/* cli_process_test.c - a killed local node no longer runs, but holds its ports until it has exited. */
#include "cli/local/cluster.h"
#include "cli/local/process.h"
#include "cli/up/ports.h"
#include "client/client.h"
#include "support/test.h"

#include <stdio.h>

#include <arpa/inet.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define PORT 8500
#define EXIT_US 200000u /* How long the exit takes. No verdict depends on it. */
#define PATIENCE_US 100000000u

/* Notes the child as the only node of the cluster, as `up` would; returns the state of its process. */
static char note_process(struct fl__cluster *cluster, pid_t child)
{
    static char directory[] = "/nowhere";
    char path[64], text[1024] = "";
    snprintf(path, sizeof path, "/proc/%d/stat", (int)child);
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(read(file, text, sizeof text - 1) > 0);
    close(file);
    const char *state = strrchr(text, ')') + 2, *field = state;
    for (unsigned k = 3; k < 22; k++)
        field = strchr(field, ' ') + 1;
    *cluster = (struct fl__cluster){.directory = directory, .port = PORT, .count = 1};
    cluster->nodes[0] =
        (struct fl__local){.name = "n1", .pid = child, .start_time = strtoull(field, NULL, 10)};
    return *state;
}

static void *exit_later(void *context)
{
    (void)context;
    fl__pause(EXIT_US);
    _exit(0);
}

/* A process whose main thread has ended, while another thread still holds its files. /proc shows a killed
 * node like this while the kernel frees its memory. */
static pid_t start_exiting(struct fl__cluster *cluster)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (const struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 1), 0);
    const pid_t child = fork();
    pthread_t thread;
    if (child == 0 && pthread_create(&thread, NULL, exit_later, NULL) != 0)
        _exit(1);
    if (child == 0)
        pthread_exit(NULL);
    close(listener);
    while (note_process(cluster, child) != 'Z')
        fl__pause(1000);
    return child;
}

TEST(test_a_start_waits_for_the_ports_of_a_node_that_exits)
{
    struct fl__cluster cluster;
    const struct fl__asker asker = {.timeout = 1000};
    const pid_t child = start_exiting(&cluster);
    assert_false(fl__process_runs(&cluster, 0));
    assert_true(fl__ports_free(&cluster, 0, &asker));
    assert_int_equal(waitpid(child, NULL, 0), child);
}

TEST(test_a_stop_waits_for_the_last_thread)
{
    struct fl__cluster cluster;
    const pid_t child = start_exiting(&cluster);
    assert_true(fl__process_wait(&cluster, 0, PATIENCE_US));
    assert_int_equal(waitpid(child, NULL, WNOHANG), child);
}

TEST(test_a_node_does_not_run_once_it_was_killed)
{
    struct fl__cluster cluster;
    const pid_t child = fork();
    if (child == 0) {
        execl("/bin/sh", "sh", "-c", "kill -STOP $$; exit", "/nowhere/n1", (char *)NULL);
        _exit(1);
    }
    assert_int_equal(waitpid(child, NULL, WUNTRACED), child);
    (void)note_process(&cluster, child);
    assert_true(fl__process_runs(&cluster, 0));
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_false(fl__process_runs(&cluster, 0));
    assert_int_equal(waitpid(child, NULL, 0), child);
}

/* `fairlead` as people run it: the real binary, real processes, real disks. Nothing here depends on how fast
 * the machine is, but for time-outs of minutes. */
#include "cli/common/cli.h"
#include "cli/local/cluster.h"
#include "support/transcript.h"

#include <stdio.h>

#include <arpa/inet.h>
#include <cjson/cJSON.h>
#include <fcntl.h>
#include <ftw.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define FAIRLEAD FL_BUILD_DIR "/fairlead"
#define PATIENCE "180s"
#define OUTPUT_MAX 65536

struct place {
    char directory[64];
    char port[16];
    char output[OUTPUT_MAX]; /* Of the last command, stdout and stderr. */
};

/* ------------------------------------------------------------------------------------------------ a place */

static bool is_free(unsigned port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    int one = 1, file = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    bool good = bind(file, (struct sockaddr *)&address, sizeof address) == 0;
    close(file);
    return good;
}

/* The first of 30 free ports. */
static unsigned find_ports(void)
{
    for (unsigned base = 31400; base < 32600; base += 30) {
        unsigned port = base;
        while (port < base + 30 && is_free(port))
            port++;
        if (port == base + 30)
            return base;
    }
    return 31400;
}

static int make_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    if (place == NULL)
        return -1;
    snprintf(place->directory, sizeof place->directory, "/tmp/fairlead-test-XXXXXX");
    snprintf(place->port, sizeof place->port, "%u", find_ports());
    *state = place;
    return mkdtemp(place->directory) == NULL ? -1 : 0;
}

/* Runs `fairlead` in the place, and returns its exit code. */
static int run(struct place *place, const char *const *words)
{
    int ends[2], status;
    size_t used = 0;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    pid_t pid = fork();
    if (pid == 0) {
        const char *list[16] = {"fairlead"};
        for (unsigned i = 0; words[i] != NULL && i < 14; i++)
            list[i + 1] = words[i];
        if (chdir(place->directory) == 0 && dup2(ends[1], STDOUT_FILENO) >= 0 &&
            dup2(ends[1], STDERR_FILENO) >= 0)
            execv(FAIRLEAD, (char *const *)(uintptr_t)list);
        _exit(127);
    }
    close(ends[1]);
    for (ssize_t size = 1; size > 0; used += (size_t)size) {
        size = read(ends[0], place->output + used, sizeof place->output - 1 - used);
        size = size < 0 ? 0 : size;
    }
    place->output[used] = '\0';
    close(ends[0]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 128;
    transcript_add("fairlead", words, code, place->output);
    return code;
}

#define RUN(place, ...) run(place, (const char *const[]){__VA_ARGS__, NULL})

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *at)
{
    (void)status;
    (void)type;
    (void)at;
    return remove(path);
}

static int leave_place(void **state)
{
    struct place *place = *state;
    RUN(place, "down", "--timeout", PATIENCE);
    nftw(place->directory, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    free(place);
    return 0;
}

#define assert_runs(place, code, ...)                                                                        \
    do {                                                                                                     \
        int got = RUN(place, __VA_ARGS__);                                                                   \
        if (got != (code))                                                                                   \
            fail_msg("exit %d instead of %d, and:\n%s", got, code, (place)->output);                         \
    } while (0)

#define assert_said(place, text)                                                                             \
    do {                                                                                                     \
        if (strstr((place)->output, text) == NULL)                                                           \
            fail_msg("\"%s\" is not in:\n%s", text, (place)->output);                                        \
    } while (0)

/* ------------------------------------------------------------------------------------------------ looking */

/* The process of a node, by `fairlead status -o json`; 0 if it is down. */
static pid_t process_of(struct place *place, const char *name)
{
    RUN(place, "status", "-o", "json", "--timeout", "60s");
    cJSON *json = cJSON_Parse(place->output);
    const cJSON *node;
    pid_t pid = 0;
    cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(json, "nodes"))
    {
        const cJSON *own = cJSON_GetObjectItemCaseSensitive(node, "name");
        const cJSON *number = cJSON_GetObjectItemCaseSensitive(node, "pid");
        if (cJSON_IsString(own) && strcmp(own->valuestring, name) == 0 && cJSON_IsNumber(number))
            pid = number->valueint;
    }
    cJSON_Delete(json);
    return pid;
}

/* Asks for the status until its exit code is this one. */
static void wait_for_status(struct place *place, int code)
{
    for (unsigned i = 0; i < 1800; i++) {
        if (RUN(place, "status", "--timeout", "60s") == code)
            return;
        usleep(100000);
    }
    fail_msg("the status never came to %d:\n%s", code, place->output);
}

/* A write is acknowledged by a majority; this waits until the leader knows that all nodes have it. */
static void wait_for_all_logs(struct place *place)
{
    for (unsigned i = 0; i < 1800; i++) {
        unsigned lagging = RUN(place, "status", "-o", "json", "--timeout", "60s") != 0;
        cJSON *json = cJSON_Parse(place->output);
        const cJSON *node;
        cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(json, "nodes"))
        {
            const cJSON *behind = cJSON_GetObjectItemCaseSensitive(node, "behind");
            lagging += cJSON_IsNumber(behind) && behind->valueint != 0;
        }
        cJSON_Delete(json);
        if (lagging == 0)
            return;
        usleep(100000);
    }
    fail_msg("a node stays behind:\n%s", place->output);
}

/* An ended process that nobody has waited for yet counts as ended. */
static bool is_running(pid_t pid)
{
    char path[64], state = 'Z';
    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return false;
    int found = fscanf(file, "%*d (%*[^)]) %c", &state);
    fclose(file);
    return found == 1 && state != 'Z';
}

/* -------------------------------------------------------------------------------------------------- tests */

static void test_up_returns_when_a_write_is_on_all_nodes_and_down_keeps_the_data(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "--port", place->port, "--timeout", PATIENCE);
    assert_said(place, "a test write is committed on all 3 nodes.");
    assert_runs(place, 0, "status", "--timeout", PATIENCE);
    assert_said(place, "healthy: 3 of 3 up, tolerates 1 failure");
    pid_t pid = process_of(place, "n2");
    assert_true(pid > 0 && kill(pid, 0) == 0);
    assert_runs(place, 0, "up");
    assert_said(place, "nothing was changed");
    assert_int_equal(process_of(place, "n2"), pid);
    assert_runs(place, 0, "log", "n3");
    assert_said(place, "committed");
    assert_runs(place, 0, "log", "--diff");
    assert_said(place, "the same log as");
    assert_runs(place, 0, "leader", "move", "n2", "--timeout", PATIENCE);
    assert_said(place, "n2  ");
    assert_runs(place, 0, "leader", "move", "--timeout", PATIENCE);
    assert_null(strstr(place->output, "n2  "));
    assert_runs(place, 2, "leader", "move", "n9");
    assert_said(place, "the cluster has no node n9");
    assert_runs(place, 0, "upgrade", "check");
    assert_said(place, "the highest that n");
    assert_runs(place, 0, "upgrade", "finish");
    assert_runs(place, 2, "upgrade", "now");
    assert_said(place, "upgrade check");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_said(place, "Stopped n1, n2, n3.");
    assert_false(is_running(pid));
    assert_runs(place, 4, "status", "--timeout", PATIENCE);
    assert_said(place, "fairlead up\n");
    assert_said(place, "or name a running node: --node HOST:PORT\n");
    assert_runs(place, 4, "status", "--dir", "./fairlead-data", "--timeout", PATIENCE);
    assert_said(place, "fairlead up --dir ./fairlead-data\n");
    assert_runs(place, 0, "down");
    assert_said(place, "No node");
    assert_runs(place, 0, "up", "--timeout", PATIENCE);
    assert_said(place, "a test write is committed on all 3 nodes.");
}

static void test_a_running_cluster_keeps_its_ports_and_its_data(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "1", "--port", place->port, "--timeout", PATIENCE, "--", "--election-timeout",
                "300");
    assert_said(place, "a test write is committed on its one node.");
    assert_runs(place, 1, "up", "--port", "31999");
    assert_said(place, "[FL1015]");
    assert_runs(place, 1, "up", "--fresh");
    assert_said(place, "[FL1014]");
    assert_runs(place, 1, "serve", "--name", "n1");
    assert_said(place, "[FL1011]");
    assert_runs(place, 2, "stop", "n7");
    assert_said(place, "[FL1016]");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_runs(place, 0, "up", "1", "--fresh", "--port", place->port, "--timeout", PATIENCE);
    assert_said(place, "is deleted");
}

static bool exists(const struct place *place, const char *file)
{
    char path[160];
    snprintf(path, sizeof path, "%s/fairlead-data/%s", place->directory, file);
    return access(path, F_OK) == 0;
}

static void remove_data(const struct place *place, const char *nodes)
{
    char command[200];
    snprintf(command, sizeof command, "cd %s/fairlead-data && rm -r %s", place->directory, nodes);
    assert_int_equal(system(command), 0);
}

static void test_a_running_cluster_grows_and_shrinks_and_a_lost_disk_is_made_good(void **state)
{
    struct place *place = *state;
    char first[32], third[32];
    snprintf(first, sizeof first, "127.0.0.1:%s", place->port);
    snprintf(third, sizeof third, "127.0.0.1:%lu", strtoul(place->port, NULL, 10) + 20);
    assert_runs(place, 0, "up", "1", "--port", place->port, "--timeout", PATIENCE, "--", "--election-timeout",
                "300");
    assert_runs(place, 0, "up", "3");
    assert_said(place, "n2 has joined.\nn3 has joined.\n");
    assert_said(place, "healthy: 3 of 3 up, tolerates 1 failure");
    assert_runs(place, 0, "cli", "--node", first, "config", "get", "maxmemory");
    char share[OUTPUT_MAX]; /* The first node has as much memory as those that came. */
    memcpy(share, place->output, sizeof share);
    assert_runs(place, 0, "cli", "--node", third, "config", "get", "maxmemory");
    assert_string_equal(place->output, share);
    assert_runs(place, 0, "stop", "n2");
    remove_data(place, "n2");
    assert_runs(place, 0, "start", "n2", "--timeout", PATIENCE);
    assert_said(place, "healthy: 3 of 3 up, tolerates 1 failure");
    assert_runs(place, 1, "member", "remove", "n3");
    assert_said(place, "[FL2003]");
    assert_runs(place, 0, "member", "remove", "n2", "--force");
    assert_runs(place, 0, "up", "3"); /* Three members, and not three processes. */
    assert_said(place, "n2 had been removed, and has joined again.");
    assert_said(place, "healthy: 3 of 3 up, tolerates 1 failure");
    assert_runs(place, 0, "up", "1");
    assert_said(place, "n3 is removed. Its directory is now ./fairlead-data/n3.removed\nn2 is removed.");
    assert_false(exists(place, "n2"));
    assert_true(exists(place, "n2.removed/identity"));
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_runs(place, 0, "up", "--timeout", PATIENCE);
    assert_said(place, "a test write is committed on its one node.");
}

/* n2 alone knows the last write; its log is the longest, and its last entry is of the latest term. */
static void test_when_most_data_is_lost_the_most_complete_node_goes_on_and_the_others_join_it(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "--port", place->port, "--timeout", PATIENCE, "--", "--election-timeout",
                "300");
    assert_runs(place, 0, "stop", "n1");
    assert_runs(place, 0, "cli", "set", "late", "here");
    assert_runs(place, 1, "recover", "--dir", "fairlead-data", "--yes");
    assert_said(place, "[FL1014]");
    assert_runs(place, 0, "start", "n3");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_runs(place, 1, "recover", "--dir", "fairlead-data/n1", "--dir", "fairlead-data/n2", "--yes");
    assert_said(place, "this cluster is not lost");
    remove_data(place, "n3 n1/log-* n1/identity");
    assert_runs(place, 1, "start", "n1");
    assert_said(place, "the data of n1 is gone, and too few other nodes are running to restore it [FL1057]");
    assert_runs(place, 3, "up", "--timeout", PATIENCE);
    assert_said(place, "the data of n1 and n3 is gone, and n2 alone is not a majority [FL1057]");
    assert_runs(place, 0, "recover", "--dir", "./fairlead-data", "--yes");
    assert_said(place, "n2 is the only node of the new cluster");
    assert_said(place, "the old directory of n1, as ./fairlead-data/n1.");
    assert_runs(place, 0, "up", "--timeout", PATIENCE);
    assert_said(place, "a test write is committed on all 3 nodes");
    assert_runs(place, 0, "stop", "n2");
    assert_runs(place, 0, "cli", "get", "late");
    assert_said(place, "here");
}

static void test_one_damaged_node_keeps_no_cluster_down_and_gets_its_data_from_the_others(void **state)
{
    struct place *place = *state;
    char command[200];
    assert_runs(place, 0, "up", "--port", place->port, "--timeout", PATIENCE, "--", "--election-timeout",
                "300");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    snprintf(command, sizeof command, "cd %s/fairlead-data && echo nonsense >n2/identity", place->directory);
    assert_int_equal(system(command), 0);
    assert_runs(place, 5, "up", "--timeout", PATIENCE);
    assert_said(place, "n2 exited during startup [FL1018]");
    assert_said(place, "mv ./fairlead-data/n2 ./fairlead-data/n2.damaged\n");
    assert_said(place, "a test write is committed on the others");
    snprintf(command, sizeof command, "cd %s && mv ./fairlead-data/n2 ./fairlead-data/n2.damaged",
             place->directory);
    assert_int_equal(system(command), 0);
    assert_runs(place, 0, "start", "n2", "--timeout", PATIENCE);
    assert_said(place, "healthy: 3 of 3 up");
}

/* In the place's data directory. */
static void have_done(const struct place *place, const char *command)
{
    char whole[400];
    snprintf(whole, sizeof whole, "cd %s/fairlead-data && %s", place->directory, command);
    assert_int_equal(system(whole), 0);
}

static void write_some(struct place *place, const char *key)
{
    char value[9001];
    memset(value, 'v', sizeof value - 1);
    value[sizeof value - 1] = '\0';
    for (char name[] = "a"; name[0] <= 'e'; name[0]++)
        assert_runs(place, 0, "cli", "mset", key, value, name, value);
    wait_for_all_logs(place);
}

static void test_the_doctor_tells_of_repaired_damage_and_of_an_old_copy_that_was_restored(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "--port", place->port, "--timeout", PATIENCE);
    write_some(place, "key");
    RUN(place, "doctor", "--timeout", "60s");
    assert_said(place, "Disks: no damage found when the nodes started.");
    assert_runs(place, 0, "stop", "n3", "--timeout", PATIENCE);
    have_done(place,
              "dd if=/dev/zero of=n3/log-0000000000000001 bs=4096 seek=4 count=1 conv=notrunc status=none");
    RUN(place, "start", "n3", "--timeout", PATIENCE); /* 5, where it looks before all is repaired. */
    wait_for_status(place, 0);
    RUN(place, "doctor", "--timeout", "60s");
    assert_said(place, "hint: n3 has repaired damage on its disk [FL4021]");
    assert_said(place, "ago it found damage in its log");
    assert_said(place, "Disks: no damage found on n1 at its start, n2 at its start.");
    assert_null(strstr(place->output, "[FL4024]")); /* The node knows what it has lost. */
    assert_runs(place, 0, "stop", "n3", "--timeout", PATIENCE);
    have_done(place, "cp -a n3 ../copy");
    RUN(place, "start", "n3", "--timeout", PATIENCE);
    wait_for_status(place, 0);
    /* Only the leader to which n3 acknowledges these writes can miss them later. */
    assert_runs(place, 0, "leader", "move", "n1", "--timeout", PATIENCE);
    write_some(place, "late");
    assert_runs(place, 0, "stop", "n3", "--timeout", PATIENCE);
    have_done(place, "rm -r n3 && mv ../copy n3");
    RUN(place, "start", "n3", "--timeout", PATIENCE);
    wait_for_status(place, 0);
    assert_said(place, "n3 came back with an older state of its disk: to see ");
    assert_runs(place, 5, "doctor", "--timeout", "60s");
    assert_said(place, "warning: n3 came back with an older state of its disk [FL4024]");
    assert_said(place, "never restore an old copy of a data directory");
}

static void test_a_cluster_can_begin_with_a_backup(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "1", "--port", place->port, "--timeout", PATIENCE);
    assert_runs(place, 0, "cli", "set", "saved", "early");
    assert_runs(place, 0, "backup", "save", "one.backup", "--timeout", PATIENCE);
    assert_runs(place, 0, "cli", "set", "saved", "late");
    assert_runs(place, 1, "up", "--restore", "one.backup");
    assert_said(place, "has data already [FL1015]");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_runs(place, 1, "up", "--fresh", "--restore", "fairlead-data/cluster.json");
    assert_true(exists(place, "n1/identity"));
    assert_runs(place, 0, "up", "3", "--fresh", "--restore", "one.backup", "--port", place->port, "--timeout",
                PATIENCE);
    assert_said(place, "a test write is committed on all 3 nodes");
    assert_runs(place, 0, "stop", "n1");
    assert_runs(place, 0, "cli", "get", "saved");
    assert_said(place, "early");
    assert_runs(place, 0, "start", "n1", "--timeout", PATIENCE);
    assert_null(strstr(place->output, "cut off"));
    assert_runs(place, 0, "up", "1");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_runs(place, 0, "up", "--timeout", PATIENCE); /* Alone, it has nobody to join. */
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    remove_data(place, "n1");
    assert_runs(place, 1, "up");
    assert_said(place, "the data of n1 is gone, and no node of ./fairlead-data has any left [FL1057]");
}

static void test_of_several_logs_the_most_complete_is_chosen(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "5", "--port", place->port, "--timeout", PATIENCE, "--", "--election-timeout",
                "300");
    assert_runs(place, 0, "stop", "n1");
    assert_runs(place, 0, "stop", "n5"); /* So that no majority is without n2. */
    assert_runs(place, 0, "cli", "set", "late", "here");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    remove_data(place, "n3 n4 n5");
    assert_runs(place, 2, "recover", "--dir", "fairlead-data/n1", "--dir", "fairlead-data/n2");
    assert_said(place, "No log is more complete than that of n2");
    assert_said(place, "fairlead-data/n2 holds node n2");
    assert_true(exists(place, "n1/identity"));
}

/* `serve` for n2 beside the local cluster, as on a machine of its own, until the test ends. */
static pid_t serve_n2(const struct place *place, const char *more, const char *value, const char *last)
{
    unsigned port = (unsigned)strtoul(place->port, NULL, 10) + 10;
    char listen[32], peer[32], directory[80];
    snprintf(listen, sizeof listen, "127.0.0.1:%u", port);
    snprintf(peer, sizeof peer, "127.0.0.1:%u", port + 1);
    snprintf(directory, sizeof directory, "%s/alone", place->directory);
    pid_t pid = fork();
    if (pid == 0) {
        execl(FAIRLEAD, "fairlead", "serve", "--name", "n2", "--dir", directory, "--listen", listen, "--peer",
              peer, "--web", "off", "--log-level", "error", more, value, last, (char *)NULL);
        _exit(127);
    }
    return pid;
}

static void end_process(pid_t pid)
{
    int status;
    kill(pid, SIGTERM);
    assert_int_equal(waitpid(pid, &status, 0), pid);
}

/* Whoever forgot --replace the first time has a directory that is not empty any more. */
static void test_a_node_that_joined_in_vain_takes_its_old_place_once_it_says_so(void **state)
{
    struct place *place = *state;
    char join[32];
    assert_runs(place, 0, "up", "--port", place->port, "--timeout", PATIENCE, "--", "--election-timeout",
                "300");
    assert_runs(place, 0, "stop", "n2");
    snprintf(join, sizeof join, "127.0.0.1:%s", place->port);
    pid_t pid = serve_n2(place, "--join", join, NULL);
    do {
        assert_runs(place, 5, "doctor", "--timeout", "60s");
        usleep(50000);
    } while (strstr(place->output, "another member has this name") == NULL);
    assert_said(place, "member replace n2 n2 127.0.0.1:");
    end_process(pid);
    pid = serve_n2(place, "--join", join, "--replace");
    wait_for_status(place, 0);
    end_process(pid);
}

static void test_stop_and_start_show_what_happens(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "--port", place->port, "--timeout", PATIENCE);
    assert_runs(place, 0, "stop", "n1", "--timeout", PATIENCE);
    assert_said(place, "n1 is stopped.");
    wait_for_status(place, 5);
    assert_said(place, "degraded: 2 of 3 up, cannot tolerate a failure");
    assert_runs(place, 0, "stop", "n1");
    assert_said(place, "n1 was not running.");
    pid_t pid = process_of(place, "n2");
    assert_true(pid > 0);
    assert_int_equal(kill(pid, SIGKILL), 0);
    wait_for_status(place, 3);
    assert_said(place, "no quorum");
    assert_runs(place, 0, "start", "n1", "--timeout", PATIENCE);
    assert_runs(place, 0, "start", "n1");
    assert_said(place, "n1 is running already.");
    assert_runs(place, 0, "up", "--timeout", PATIENCE);
    assert_said(place, "2 of 3 nodes are up already");
    wait_for_status(place, 0);
}

static void test_a_taken_port_is_named_and_nothing_is_left_behind(void **state)
{
    struct place *place = *state;
    struct sockaddr_in address = {.sin_family = AF_INET};
    unsigned port = (unsigned)strtoul(place->port, NULL, 10) + 11;
    char said[32], path[128];
    int one = 1, taken = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons((uint16_t)port);
    setsockopt(taken, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    assert_int_equal(bind(taken, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(taken, 1), 0);
    assert_runs(place, 1, "up", "--port", place->port);
    assert_said(place, "[FL1017]");
    snprintf(said, sizeof said, "port %u is in use", port);
    assert_said(place, said);
    snprintf(path, sizeof path, "%s/fairlead-data/" FL__STATE_FILE, place->directory);
    assert_true(access(path, F_OK) != 0);
    close(taken);
}

/* Where the state file cannot be written, nobody would find a node again that was started. */
static void test_a_node_that_could_not_be_found_again_is_not_started(void **state)
{
    struct place *place = *state;
    char path[128], address[32];
    snprintf(address, sizeof address, "127.0.0.1:%s", place->port);
    assert_runs(place, 0, "up", "1", "--port", place->port, "--timeout", PATIENCE);
    snprintf(path, sizeof path, "%s/fairlead-data/" FL__STATE_FILE ".new", place->directory);
    assert_int_equal(mkdir(path, 0777), 0); /* Where it is written before it takes its name. */
    assert_runs(place, 0, "stop", "n1", "--timeout", PATIENCE);
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_runs(place, 1, "start", "n1", "--timeout", PATIENCE);
    assert_said(place, "cannot store the state file");
    assert_said(place, "Is a directory");
    assert_said(place, "do     free space there");
    assert_runs(place, 4, "status", "--node", address, "--timeout", PATIENCE);
    assert_int_equal(rmdir(path), 0);
    assert_runs(place, 0, "start", "n1", "--timeout", PATIENCE);
}

static void write_line(const struct place *place, const char *name, const char *line)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", place->directory, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fprintf(file, "%s\n", line);
    fclose(file);
    assert_int_equal(chmod(path, 0600), 0);
}

static void test_a_password_that_is_missing_or_wrong_is_told_as_that(void **state)
{
    struct place *place = *state;
    char address[32];
    snprintf(address, sizeof address, "127.0.0.1:%s", place->port);
    write_line(place, "right", "secret");
    write_line(place, "wrong", "guess");
    assert_runs(place, 0, "up", "1", "--port", place->port, "--timeout", PATIENCE, "--", "--password-file",
                "right");
    assert_runs(place, 4, "status", "--node", address, "--timeout", PATIENCE);
    assert_said(place, "no node answers without its password [FL1030]");
    assert_runs(place, 4, "status", "--node", address, "--password-file", "wrong", "--timeout", PATIENCE);
    assert_said(place, "no node accepts this password [FL1030]");
    assert_said(place, "--password-file FILE");
    assert_runs(place, 0, "status", "--node", address, "--password-file", "right", "--timeout", PATIENCE);
}

static void test_who_made_a_cluster_starts_and_sees_it_whoever_its_users_are(void **state)
{
    struct place *place = *state;
    assert_runs(place, 0, "up", "1", "--port", place->port, "--timeout", PATIENCE);
    assert_runs(place, 0, "cli", "ACL", "SETUSER", "boss", "on", ">word", "~*", "&*", "+@all");
    assert_runs(place, 0, "cli", "ACL", "SETUSER", "default", "off");
    assert_runs(place, 0, "status", "--timeout", PATIENCE);
    assert_said(place, "healthy: 1 of 1 up");
    assert_runs(place, 0, "stop", "n1", "--timeout", PATIENCE);
    assert_runs(place, 0, "start", "n1", "--timeout", PATIENCE);
    assert_said(place, ", caught up");
    assert_runs(place, 0, "down", "--timeout", PATIENCE);
    assert_runs(place, 0, "up", "--timeout", PATIENCE);
    assert_said(place, "there was no test write");
    /* To see and change data one has to log in, and whoever names a user learns whether that works. */
    assert_runs(place, 4, "cli", "DBSIZE");
    assert_said(place, "without its password [FL1030]");
    write_line(place, "wrong", "words");
    assert_runs(place, 4, "status", "--user", "boss", "--password-file", "wrong", "--timeout", PATIENCE);
    assert_said(place, "no node accepts this password");
    write_line(place, "password", "word");
    assert_runs(place, 4, "status", "--password-file", "password", "--timeout", PATIENCE);
    assert_said(place, "name the user whose password it is: --user NAME");
    assert_runs(place, 0, "status", "--user", "boss", "--password-file", "password", "--timeout", PATIENCE);
}

static void test_a_port_that_is_no_redis_port_is_told_as_what_it_is(void **state)
{
    struct place *place = *state;
    unsigned port = (unsigned)strtoul(place->port, NULL, 10);
    char redis[32], peer[32], web[32], said[128];
    snprintf(redis, sizeof redis, "127.0.0.1:%u", port);
    snprintf(peer, sizeof peer, "127.0.0.1:%u", port + 1);
    snprintf(web, sizeof web, "127.0.0.1:%u", port + 2);
    write_line(place, "password", "secret");
    assert_runs(place, 0, "up", "1", "--port", place->port, "--timeout", PATIENCE);
    assert_runs(place, 4, "status", "--node", web, "--timeout", PATIENCE);
    snprintf(said, sizeof said, "now    %s is the web port of n1; its Redis port is %s\n", web, redis);
    assert_said(place, said);
    snprintf(said, sizeof said, "do     name the Redis port: --node %s\n", redis);
    assert_said(place, said);
    assert_runs(place, 4, "doctor", "--node", peer);
    assert_said(place, "It may be the peer port of a node, or a proxy whose node is down\n");
    assert_runs(place, 4, "status", "--node", redis, "--password-file", "password", "--timeout", PATIENCE);
    assert_said(place, "error: a password was given, but the nodes have none [FL1030]\n");
    assert_said(place, "do     leave out --password-file");
    assert_null(strstr(place->output, "fairlead up"));
}

static void test_who_names_a_directory_without_a_cluster_is_not_shown_another(void **state)
{
    struct place *place = *state;
    static const char *const verbs[] = {"status", "log", "events", "doctor", "bench", "cli"};
    for (size_t k = 0; k < sizeof verbs / sizeof verbs[0]; k++) {
        assert_runs(place, 1, verbs[k], "--dir", "elsewhere");
        assert_said(place, "there is no local cluster in elsewhere [FL1010]");
    }
}

static void test_a_directory_that_holds_something_else_is_left_alone(void **state)
{
    struct place *place = *state;
    char path[128];
    snprintf(path, sizeof path, "%s/fairlead-data", place->directory);
    assert_int_equal(mkdir(path, 0777), 0);
    snprintf(path, sizeof path, "%s/fairlead-data/" FL__STATE_FILE, place->directory);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs("{\"format\": 99}", file);
    fclose(file);
    assert_runs(place, 1, "up", "--port", place->port);
    assert_said(place, "another version");
    assert_runs(place, 1, "down");
    assert_said(place, "[FL1012]");
    file = fopen(path, "w");
    fputs("not JSON", file);
    fclose(file);
    assert_runs(place, 1, "up", "--fresh", "--port", place->port);
    assert_said(place, "[FL1012]");
    assert_int_equal(remove(path), 0);
    snprintf(path, sizeof path, "%s/fairlead-data/thesis.txt", place->directory);
    file = fopen(path, "w");
    fclose(file);
    assert_runs(place, 1, "up", "--fresh", "--port", place->port);
    assert_said(place, "[FL1011]");
    assert_int_equal(access(path, F_OK), 0);
}

static void test_a_node_that_cannot_start_says_why(void **state)
{
    struct place *place = *state;
    assert_runs(place, 1, "serve", "--dir", "unused", "--name", "n1", "--web", "off", "--log", "text");
    assert_said(place, "error: ");
    assert_said(place, "--members");
    assert_runs(place, 1, "serve", "--password-file", "/nonexistent");
    assert_said(place, "/nonexistent");
    assert_runs(place, 2, "serve", "--listen", "7600");
    assert_runs(place, 0, "serve", "--check", "--listen", "127.0.0.1:1");
    assert_said(place, "command line");
}

static void test_check_refuses_in_redis_words_what_serve_refuses(void **state)
{
    struct place *place = *state;
    char path[128];
    snprintf(path, sizeof path, "%s/redis.conf", place->directory);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs("redis.hz = 20\nredis.requirepass =\nredis.maxmemory-policy = lru\n", file);
    fclose(file);
    assert_runs(place, 1, "serve", "--check", "--config", "redis.conf");
    assert_said(place, "redis.maxmemory-policy cannot be \"lru\"");
    assert_said(place, "redis.conf, line 3");
}

static void test_a_line_requirepass_takes_the_place_of_the_password_file(void **state)
{
    struct place *place = *state;
    char path[128];
    snprintf(path, sizeof path, "%s/redis.conf", place->directory);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs("redis.requirepass = secret\n", file);
    fclose(file);
    assert_runs(place, 0, "serve", "--check", "--config=redis.conf", "--listen=0.0.0.0:1");
    assert_runs(place, 2, "serve", "--check", "--config=redis.conf", "--password-file=redis.conf");
    assert_said(place, "remove the line redis.requirepass");
}

/* Refused is refused before a directory is made and a cluster founded; and the trial says the same. */
static void test_what_nobody_meant_to_open_is_refused_before_anything_is_made(void **state)
{
    struct place *place = *state;
    static const char *const open[][4] = {
        {"--listen", "0.0.0.0:1"},
        {"--peer", "0.0.0.0:1"},
        {"--web=0.0.0.0:1", "--web-admin=loopback"},
        {"--listen=0.0.0.0:1", "--password-file=/nonexistent"},
    };
    char path[128];
    snprintf(path, sizeof path, "%s/new", place->directory);
    for (unsigned k = 0; k < sizeof open / sizeof open[0]; k++) {
        int expected = k < 3 ? 2 : 1;
        assert_runs(place, expected, "serve", "--check", "--dir=new", open[k][0], open[k][1]);
        assert_said(place, k < 3 ? "[FL1004]" : "/nonexistent");
        assert_runs(place, expected, "serve", "--dir=new", "--name=n1", "--bootstrap=n1=127.0.0.1:1",
                    "--cluster-id=617f64a359b8b6ce1b4ce04e17d15a67", open[k][0], open[k][1]);
        assert_said(place, k < 3 ? "[FL1004]" : "/nonexistent");
        assert_int_not_equal(access(path, F_OK), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_what_nobody_meant_to_open_is_refused_before_anything_is_made,
                                        make_place, leave_place),
        cmocka_unit_test_setup_teardown(test_check_refuses_in_redis_words_what_serve_refuses, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_a_line_requirepass_takes_the_place_of_the_password_file,
                                        make_place, leave_place),
        cmocka_unit_test_setup_teardown(test_up_returns_when_a_write_is_on_all_nodes_and_down_keeps_the_data,
                                        make_place, leave_place),
        cmocka_unit_test_setup_teardown(test_a_running_cluster_keeps_its_ports_and_its_data, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_a_running_cluster_grows_and_shrinks_and_a_lost_disk_is_made_good,
                                        make_place, leave_place),
        cmocka_unit_test_setup_teardown(
            test_when_most_data_is_lost_the_most_complete_node_goes_on_and_the_others_join_it, make_place,
            leave_place),
        cmocka_unit_test_setup_teardown(test_a_node_that_joined_in_vain_takes_its_old_place_once_it_says_so,
                                        make_place, leave_place),
        cmocka_unit_test_setup_teardown(
            test_one_damaged_node_keeps_no_cluster_down_and_gets_its_data_from_the_others, make_place,
            leave_place),
        cmocka_unit_test_setup_teardown(
            test_the_doctor_tells_of_repaired_damage_and_of_an_old_copy_that_was_restored, make_place,
            leave_place),
        cmocka_unit_test_setup_teardown(test_a_cluster_can_begin_with_a_backup, make_place, leave_place),
        cmocka_unit_test_setup_teardown(test_of_several_logs_the_most_complete_is_chosen, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_stop_and_start_show_what_happens, make_place, leave_place),
        cmocka_unit_test_setup_teardown(test_a_taken_port_is_named_and_nothing_is_left_behind, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_a_directory_that_holds_something_else_is_left_alone, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_a_node_that_could_not_be_found_again_is_not_started, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_a_password_that_is_missing_or_wrong_is_told_as_that, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_who_made_a_cluster_starts_and_sees_it_whoever_its_users_are,
                                        make_place, leave_place),
        cmocka_unit_test_setup_teardown(test_a_port_that_is_no_redis_port_is_told_as_what_it_is, make_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(test_who_names_a_directory_without_a_cluster_is_not_shown_another,
                                        make_place, leave_place),
        cmocka_unit_test_setup_teardown(test_a_node_that_cannot_start_says_why, make_place, leave_place),
    };
    setenv("FAIRLEAD_SEGMENT_SIZE", "4MiB", 0); /* Each new node fills two log files with zeros. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}

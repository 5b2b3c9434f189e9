/* different_states_test.c - a cluster of real processes, one of which has other keys than the rest, or cannot
 * write its snapshots: what `fairlead doctor` finds, and what is in a backup.
 *
 * These processes are the test's own: each is a whole server, but for a timer that has it do what no server
 * does. The node whose number the key "spoil" has changes its state without any entry; that of the key
 * "small" can write no large file any more; for that of the key "late" the log's time is not what its entries
 * say. The node then makes a file, for which the test waits. Snapshots are taken only when the test asks, so
 * the doctor's findings come to rest.
 *
 * A node ignores the majority's verdict, as those of 0.6.0 do, until the key "strict" names it. It then stays
 * in a quarantine until the key "fetch" does. */
#include <fairlead/server.h>

#include "base/number.h"
#include "client/client.h"
#include "host/node/host.h"
#include "keyspace/store/deadline.h"
#include "keyspace/store/item.h"
#include "keyspace/store/store.h"
#include "server/state/server.h"
#include "support/transcript.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

// cmocka wants the four headers above before its own.
#include <cmocka.h>

#define NODES 3
#define PORT 8400
#define KEYS 12000 /* Together larger than a file of the log. */
#define SEGMENT_SIZE (1 << 20)
#define PATIENCE_US 120000000u
#define FAIRLEAD FL_BUILD_DIR "/fairlead"

struct process {
    struct fl_io *io;
    struct fl_server *server;
    struct fl_io_op timer;
    pid_t test;
    unsigned number; /* From 1 on. */
    const char *directory;
};

static void spoil(struct fl__store *store)
{
    const char *value = "another value that is as long as the others: 0123456789 0123456789 0123456789";
    fl__store_put(store, fl__bytes_of("key:700"), fl__bytes_of(value), FL__NO_DEADLINE);
    /* The key is lost, not deleted: the store would remember a deletion, as part of its state. */
    fl__store_remove_emptied(store, fl__bytes_of("key:8000"));
}

static void name_receipt(const char *directory, const char *key, unsigned number, char path[128])
{
    snprintf(path, 128, "%s/%s-%u", directory, key, number);
}

/* True once, when the key names this node. Commands of the test reach the node only after this turn. */
static bool is_meant(const struct process *process, const char *key)
{
    const struct fl__item *item = fl__store_find(process->server->store, fl__bytes_of(key));
    char path[128];
    if (item == NULL || fl__item_value(item).data[0] != (char)('0' + process->number))
        return false;
    name_receipt(process->directory, key, process->number, path);
    const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return file >= 0 && close(file) == 0;
}

static void on_timer(struct fl_io_op *op)
{
    struct process *process = op->owner;
    struct fl__store *store = process->server->store;
    if (getppid() != process->test)
        _exit(0); /* It ended without a word. */
    struct fl__quarantine *quarantine = &fl_server_node(process->server)->snapshots.quarantine;
    if (is_meant(process, "strict"))
        *quarantine = (struct fl__quarantine){.resync_at = UINT64_MAX};
    if (is_meant(process, "fetch"))
        quarantine->resync_at = 0;
    if (is_meant(process, "spoil"))
        spoil(store);
    if (is_meant(process, "late"))
        fl_server_node(process->server)->applier.time_us += 60000000;
    if (is_meant(process, "small"))
        (void)setrlimit(RLIMIT_FSIZE, &(struct rlimit){SEGMENT_SIZE, SEGMENT_SIZE});
    fl_time_us now = process->io->vtable->now(process->io);
    process->timer = (struct fl_io_op){.done = on_timer, .owner = process};
    process->io->vtable->timer(process->io, &process->timer, now + 100000);
}

/* Does not return. */
static void serve(unsigned n, const char *directory, pid_t test)
{
    static const uint8_t id[16] = "difference";
    struct fl_node_member members[NODES] = {0};
    struct process process = {.test = test, .number = n + 1, .directory = directory};
    struct fl_server_options options;
    struct fl_error_report report;
    char listen[32], data[128];
    signal(SIGXFSZ, SIG_IGN);
    alarm(600); /* Whatever becomes of the test. */
    for (unsigned k = 0; k < NODES; k++) {
        snprintf(members[k].name, sizeof members[k].name, "n%u", k + 1);
        snprintf(members[k].address, sizeof members[k].address, "127.0.0.1:%u", PORT + 10 * k + 1);
    }
    snprintf(listen, sizeof listen, "127.0.0.1:%u", PORT + 10 * n);
    snprintf(data, sizeof data, "%s/n%u", directory, n + 1);
    fl_server_options_init(&options);
    options.listen = listen;
    options.node.directory = data;
    options.node.name = members[n].name;
    options.node.listen = members[n].address;
    options.node.members = members;
    options.node.member_count = NODES;
    options.node.cluster_id = id;
    options.node.segment_size = SEGMENT_SIZE;
    if (fl_io_uv_create(&process.io) != FL_OK ||
        fl_server_open(&process.server, process.io, &options, &report) != FL_OK)
        _exit(1);
    fl_server_node(process.server)->snapshots.quarantine.since = UINT64_MAX;
    process.timer.owner = &process;
    on_timer(&process.timer);
    fl_io_uv_run(process.io);
    _exit(0);
}

/* Sends a command to n1 until it is done; false: it is not in time. */
static bool command(const struct fl__word *words, size_t count)
{
    for (fl_time_us end = fl__now() + PATIENCE_US; fl__now() < end; fl__pause(100000)) {
        struct fl__talk talk = {.interrupts = -1};
        char address[32];
        snprintf(address, sizeof address, "127.0.0.1:%d", PORT);
        bool is_done = fl__talk_open(&talk, address, NULL, fl__now() + 5000000) &&
                       fl__talk_send(&talk, words, count, fl__now() + 5000000) == FL__READ_WHOLE &&
                       fl__talk_hear(&talk, fl__now() + 5000000) == FL__READ_WHOLE &&
                       talk.answer.parts[0].kind != '-';
        fl__talk_close(&talk);
        if (is_done)
            return true;
    }
    return false;
}

static void set(const char *key, const char *value)
{
    const struct fl__word words[] = {{"SET", 3}, {key, strlen(key)}, {value, strlen(value)}};
    assert_true(command(words, 3));
}

/* Returns once the node has done what the key says. */
static void order(const char *directory, const char *key, unsigned number)
{
    char path[128];
    set(key, (const char[]){(char)('0' + number), '\0'});
    name_receipt(directory, key, number, path);
    for (fl_time_us end = fl__now() + PATIENCE_US; access(path, F_OK) != 0; fl__pause(10000))
        assert_true(fl__now() < end);
}

static void fill(void)
{
    struct fl__word *words = calloc(2 * KEYS + 1, sizeof *words);
    char(*keys)[16] = calloc(KEYS, sizeof *keys);
    const char *value = "a value of some length, as there are many of them: 0123456789 0123456789 01234567";
    for (size_t k = 0; k < KEYS; k++) {
        snprintf(keys[k], sizeof keys[k], "key:%zu", k);
        words[2 * k + 1] = (struct fl__word){keys[k], strlen(keys[k])};
        words[2 * k + 2] = (struct fl__word){value, 77};
    }
    /* In two halves: one command would need a log file that is too large for the order "small". */
    for (struct fl__word *half = words; half < words + 2 * KEYS; half += KEYS) {
        half[0] = (struct fl__word){"MSET", 4};
        assert_true(command(half, KEYS + 1));
    }
    free(words);
    free(keys);
}

/* Runs the command line until it says this, or no longer says it. */
static void await_line(const char *line, const char *text, bool is_said, char *said, size_t size)
{
    for (fl_time_us end = fl__now() + PATIENCE_US; fl__now() < end; fl__pause(200000)) {
        FILE *program = popen(line, "r");
        assert_non_null(program);
        said[fread(said, 1, size - 1, program)] = '\0';
        (void)pclose(program);
        if ((strstr(said, text) != NULL) == is_said)
            return;
    }
    fail_msg("%s is %s: %s", text, is_said ? "not said" : "said", said);
}

/* The same for `fairlead VERB`. */
static void await(const char *verb, const char *text, bool is_said, char *said, size_t size)
{
    char line[200];
    snprintf(line, sizeof line, FAIRLEAD " %s --timeout 60s --node 127.0.0.1:%d 2>&1", verb, PORT);
    await_line(line, text, is_said, said, size);
}

static pid_t processes[NODES];

static int stop(void **state)
{
    char line[200];
    bool is_good = true;
    for (unsigned n = 0; n < NODES; n++) {
        if (processes[n] <= 0)
            continue;
        int status = 0;
        if (waitpid(processes[n], &status, WNOHANG) == processes[n]) {
            print_error("n%u had ended by itself: status %d\n", n + 1, status);
            is_good = false;
            continue;
        }
        kill(processes[n], SIGKILL);
        (void)waitpid(processes[n], NULL, 0);
    }
    snprintf(line, sizeof line, "rm -r %s", (const char *)*state);
    return system(line) == 0 && is_good ? 0 : -1;
}

static int start(void **state)
{
    static char directory[40];
    snprintf(directory, sizeof directory, "/tmp/fairlead-difference-XXXXXX");
    if (mkdtemp(directory) == NULL)
        return -1;
    *state = directory;
    pid_t test = getpid();
    for (unsigned n = 0; n < NODES; n++) {
        processes[n] = fork();
        if (processes[n] == 0)
            serve(n, directory, test);
    }
    return 0;
}

static void assert_says(const char *said, const char *text)
{
    if (strstr(said, text) == NULL)
        fail_msg("\"%s\" is not said: %s", text, said);
}

/* Returns once all three nodes have a snapshot of their present state. */
static void take_snapshot(void)
{
    static char said[8000];
    await("status", " 3 of 3 up, tolerates 1 failure", true, said, sizeof said);
    await("snapshot", "snapshot of entry", true, said, sizeof said);
}

/* The nodes compare pair by pair. Until each pair has, the doctor may not know which node is wrong, or may
 * name either of the two that are right. */
static void test_the_doctor_names_the_keys_that_differ_until_they_are_written_again(void **state)
{
    static char said[8000];
    fill();
    take_snapshot();
    await("doctor", "have different data", false, said, sizeof said);
    order(*state, "spoil", 3);
    take_snapshot();
    await("doctor", "1 other node has the state of n1: so n3 is probably wrong", true, said, sizeof said);
    assert_says(said, "n1 and n3 have different data [FL4020]");
    assert_says(said, "\"key:700\": different values of 77 bytes");
    assert_says(said, "\"key:8000\": only n1 has it");
    await("status", "n1 and n3 have different data", true, said, sizeof said);
    assert_says(said, "degraded: nodes have different data; 3 of 3 up");
    set("key:700", "right");
    set("key:8000", "right");
    take_snapshot();
    await("status", "healthy: 3 of 3 up", true, said, sizeof said);
    await("doctor", "have different data", false, said, sizeof said);
    order(*state, "late", 2);
    take_snapshot();
    await("doctor", "1 other node has the state of n1: so n2 is probably wrong", true, said, sizeof said);
    assert_says(said, "all keys are the same, but their logs differ");
    assert_says(said, "differ in the log's clock (by ");
    assert_says(said, "start n2 with an empty directory");
    assert_says(said, "--replace\n");
    assert_null(strstr(said, "--join 127.0.0.1:8411")); /* The address of n2 itself. */
}

/* Runs `fairlead backup` with this; its exit code. */
static int backup(const char *words, char *said, size_t size)
{
    char line[300];
    snprintf(line, sizeof line, FAIRLEAD " backup %s 2>&1", words);
    FILE *program = popen(line, "r");
    assert_non_null(program);
    said[fread(said, 1, size - 1, program)] = '\0';
    const int status = pclose(program);
    transcript_add(line, NULL, WEXITSTATUS(status), said);
    return WEXITSTATUS(status);
}

static void test_a_backup_has_what_most_nodes_have(void **state)
{
    static char said[4000], save[200], show[200], rotate[200];
    snprintf(save, sizeof save, "save %s/a.backup --timeout 60s --node 127.0.0.1:%d", (const char *)*state,
             PORT);
    snprintf(show, sizeof show, "show %s/a.backup", (const char *)*state);
    fill();
    await("status", "healthy: 3 of 3 up", true, said, sizeof said);
    snprintf(rotate, sizeof rotate, "save --into %s/all --keep 1 --timeout 60s --node 127.0.0.1:%d",
             (const char *)*state, PORT);
    assert_int_equal(backup(rotate, said, sizeof said), 0);
    order(*state, "spoil", 1);
    assert_int_equal(backup(rotate, said, sizeof said), 0);
    assert_says(said, "so no older backup was removed");
    assert_null(strstr(said, "removed fairlead-"));
    assert_int_equal(backup(save, said, sizeof said), 0);
    assert_says(said, "n2 and n1 have different data. The backup has that of n2, like most nodes");
    assert_int_equal(backup(show, said, sizeof said), 0);
    assert_says(said, "keys     12,001");
    order(*state, "small", 2);
    assert_int_equal(backup(save, said, sizeof said), 5);
    assert_says(said, "n2 has taken no snapshot, others have");
    assert_says(
        said, "n1 and n3 have different data. The backup has that of n1, and it is not known which is right");
    assert_says(said, "a.backup was not replaced: the nodes have different data");
    order(*state, "small", 3);
    assert_int_equal(backup(save, said, sizeof said), 0);
    assert_says(said, "the snapshot was found only on n1, so its data was compared with no other node's");
    await("doctor", "have different data", true, said, sizeof said);
    assert_int_equal(backup(rotate, said, sizeof said), 5);
    assert_says(said, ".disputed.backup: ");
    assert_null(strstr(said, "removed fairlead-"));
}

/* Sends a command to n3 until the reply has this text. `fairlead cli` would turn to another node. */
static void await_reply(const struct fl__word *words, size_t count, const char *text)
{
    char address[32];
    bool is_said = false;
    snprintf(address, sizeof address, "127.0.0.1:%d", PORT + 20);
    for (const fl_time_us end = fl__now() + PATIENCE_US; !is_said; fl__pause(10000)) {
        struct fl__talk talk = {.interrupts = -1};
        assert_true(fl__now() < end);
        is_said = fl__talk_open(&talk, address, NULL, end) &&
                  fl__talk_send(&talk, words, count, end) == FL__READ_WHOLE &&
                  fl__talk_hear(&talk, end) == FL__READ_WHOLE &&
                  strstr(fl__text_at(&talk.answer, 0), text) != NULL;
        fl__talk_close(&talk);
    }
}

static void test_an_outvoted_node_serves_nothing_until_it_has_the_data_of_the_majority(void **state)
{
    static char said[8000], words[200];
    const struct fl__word get[] = {{"GET", 3}, {"key:700", 7}};
    const struct fl__word fetch[] = {{"FAIRLEAD", 8}, {"BACKUP", 6}, {"1", 1}};
    fill();
    order(*state, "strict", 3);
    order(*state, "spoil", 3);
    take_snapshot();
    await("status", "degraded: 3 of 3 up, 1 quarantined, cannot tolerate a failure", true, said, sizeof said);
    assert_says(said, "n3 is quarantined: to see more");
    await("doctor", "\"key:700\": different values", true, said, sizeof said);
    assert_says(said, "n3 is quarantined [FL4020]");
    assert_says(said, "its state differs from that of a majority");
    assert_null(strstr(said, "damaged"));
    await_reply(get, 2, "until its outvoted data is replaced");
    await_reply(fetch, 3, "back up another node");
    snprintf(words, sizeof words, "save %s/a.backup --timeout 60s --node 127.0.0.1:%d", (const char *)*state,
             PORT + 20);
    assert_int_equal(backup(words, said, sizeof said), 0);
    assert_says(said, "12,002 keys");
    order(*state, "fetch", 3);
    await_reply(get, 2, "a value of some length");
    await("doctor", "n3 was quarantined 1 time", true, said, sizeof said);
    await("doctor", "have different data", false, said, sizeof said);
    snprintf(words, sizeof words, FAIRLEAD " backup show %s/n3/snapshot-outvoted 2>&1", (const char *)*state);
    await_line(words, "keys     12,001", true, said, sizeof said);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            test_the_doctor_names_the_keys_that_differ_until_they_are_written_again, start, stop),
        cmocka_unit_test_setup_teardown(test_a_backup_has_what_most_nodes_have, start, stop),
        cmocka_unit_test_setup_teardown(
            test_an_outvoted_node_serves_nothing_until_it_has_the_data_of_the_majority, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* replica_member.c - one process of replica.mjs: a replica, and threads that write, submit and read.
 *
 *   replica_member NAME MEMBERS LISTEN LIFE view|pause|idle [ADMIN CERTIFICATE KEY CA]
 *
 * It runs in the test's directory. LIFE differs for each process. The state is a journal of the ids of all
 * applied commands. `view` saves it on another thread, and `idle` makes no calls by itself. Each line of
 * stdin submits a command. One with "poison" ends the process that applies it, once the file "die" exists.
 * apply() blocks while the file block-NAME exists. SIGTERM stops the replica, and writes journal-NAME.
 *
 * All processes append the begin and the end of each call to the file "history". So its order is that of real
 * time, without any clock. */
#include <fairlead/replica.h>

#include "support/tsan_close.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define JOURNAL_MAX (1u << 22)
#define CLIENT_COUNT 9
#define OPEN_MAX 16 /* Submissions of one thread. */
#define MS UINT64_C(1000)

enum kind { WRITE, SUBMIT, READ, END, LOAD };
enum { IS_LATE = 1, IS_STOPPING = 2 };

/* Its size divides that of a page, so SIGKILL cannot tear its write. */
struct event {
    uint32_t client, sequence; /* Together the id. */
    uint32_t kind, flags;
    int32_t outcome;
    uint32_t length;                     /* Of the journal that the call has seen. */
    uint32_t last_client, last_sequence; /* Its last command. */
};

struct id {
    uint32_t client, sequence;
};

struct reply {
    uint32_t length;
    struct id last;
};

struct journal {
    struct id *ids;
    uint32_t length;
};

struct client {
    pthread_t thread;
    struct id id;
    unsigned seed;
    atomic_int open_count;
};

struct call {
    struct client *client;
    struct id id;
    uint64_t began_us, timeout_us;
};

static struct fl_replica *replica;
static atomic_bool is_stopping;
static int history;
static char block_path[100];

static void require(bool condition, const char *what)
{
    if (condition)
        return;
    (void)fprintf(stderr, "FAILED: %s\n", what);
    _exit(1);
}

static void record(struct event event)
{
    require(write(history, &event, sizeof event) == sizeof event, "write the history");
}

static uint64_t now_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* ---------------------------------------------------------------------------------------- the application */

static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    const struct journal *journal = state;
    struct reply reply = {.length = journal->length};
    (void)data, (void)size;
    if (journal->length > 0)
        reply.last = journal->ids[journal->length - 1];
    fl_output_write(result, &reply, sizeof reply);
}

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    struct journal *journal = state;
    while (memmem(command->data, command->size < 16 ? command->size : 16, "poison", 6)) {
        if (access("die", F_OK) == 0)
            _exit(3);
        usleep(10 * MS);
    }
    while (access(block_path, F_OK) == 0)
        usleep(10 * MS);
    require(journal->length < JOURNAL_MAX, "the journal has room");
    memcpy(&journal->ids[journal->length++], command->data, sizeof(struct id));
    query(state, NULL, 0, result);
}

static bool save(void *state, struct fl_output *out)
{
    const struct journal *journal = state;
    fl_output_write(out, &journal->length, sizeof journal->length);
    return fl_output_write(out, journal->ids, journal->length * sizeof(struct id));
}

static bool load(void *state, struct fl_input *in)
{
    struct journal *journal = state;
    if (fl_input_read(in, &journal->length, sizeof journal->length) != sizeof journal->length ||
        journal->length > JOURNAL_MAX)
        return false;
    const size_t size = journal->length * sizeof(struct id);
    if (size > 0)
        record((struct event){.kind = LOAD});
    return fl_input_read(in, journal->ids, size) == size;
}

/* Commands only append, so a view shares the ids. */
static void *take_view(void *state)
{
    struct journal *view = malloc(sizeof *view);
    return view ? memcpy(view, state, sizeof *view) : NULL;
}

static void release_view(void *state, void *view)
{
    (void)state;
    free(view);
}

/* -------------------------------------------------------------------------------------------- the clients */

static struct call *begin_call(struct client *client, enum kind kind, uint64_t timeout_us)
{
    struct call *call = malloc(sizeof *call);
    require(call, "allocate a call");
    client->id.sequence++;
    client->open_count++;
    *call = (struct call){.client = client, .id = client->id, .began_us = now_us(), .timeout_us = timeout_us};
    record((struct event){.client = call->id.client, .sequence = call->id.sequence, .kind = kind});
    return call;
}

static void end_call(void *context, int outcome, const void *result, size_t size)
{
    struct call *call = context;
    struct reply reply = {0};
    require(size == (outcome == FL_OK ? sizeof reply : 0), "only a success has a result");
    if (size > 0)
        memcpy(&reply, result, size);
    record((struct event){.client = call->id.client,
                          .sequence = call->id.sequence,
                          .kind = END,
                          .flags = (now_us() - call->began_us >= call->timeout_us ? IS_LATE : 0) |
                                   (is_stopping ? IS_STOPPING : 0),
                          .outcome = outcome,
                          .length = reply.length,
                          .last_client = reply.last.client,
                          .last_sequence = reply.last.sequence});
    call->client->open_count--;
    free(call);
}

/* `command` begins with room for the id. */
static void make_call(struct client *client, enum kind kind, uint64_t timeout_us, char *command, size_t size)
{
    struct call *call = begin_call(client, kind, timeout_us);
    struct fl_result result = {0};
    memcpy(command, &call->id, sizeof call->id);
    const int outcome = kind == WRITE ? fl_replica_write(replica, command, size, timeout_us, &result)
                        : kind == READ
                            ? fl_replica_read(replica, command, size, timeout_us, &result)
                            : fl_replica_submit(replica, command, size, timeout_us, end_call, call);
    if (kind != SUBMIT || outcome != FL_OK)
        end_call(call, outcome, result.data, result.size);
    free(result.data);
}

/* One thread of each kind has no deadline. The others give up often, and so leave gaps among the packs. */
static void *run_client(void *context)
{
    static const uint64_t timeouts_us[] = {1, 2 * MS, 20 * MS, 150 * MS, 150 * MS, 600 * MS};
    struct client *client = context;
    const uint32_t number = client->id.client % 100;
    const enum kind kind = number % 3;
    char command[40000] = {0};
    while (!is_stopping) {
        for (int k = kind == SUBMIT ? rand_r(&client->seed) % 8 : 0; k >= 0; k--) {
            const uint64_t timeout_us = number < 3 ? UINT64_MAX : timeouts_us[rand_r(&client->seed) % 6];
            const size_t size = rand_r(&client->seed) % 200 == 0 ? sizeof command : sizeof(struct id);
            if (client->open_count < OPEN_MAX)
                make_call(client, kind, timeout_us, command, size);
        }
        usleep((useconds_t)(rand_r(&client->seed) % 200) * MS);
    }
    return NULL;
}

static void *run_stdin(void *context)
{
    char command[64];
    while (fgets(command + sizeof(struct id), sizeof command - sizeof(struct id), stdin))
        make_call(context, SUBMIT, UINT64_MAX, command,
                  sizeof(struct id) + strlen(command + sizeof(struct id)));
    return NULL;
}

/* -------------------------------------------------------------------------------------------- the process */

static void ask_snapshot(void *context, struct fl_node *node)
{
    *(int *)context = fl_node_ask_snapshot(node);
}

/* L: it leads three voters, so the cluster survives the next fault. */
static void print_role(void *context, struct fl_node *node)
{
    struct fl_node_status status;
    fl_node_status(node, &status);
    (void)context;
    const bool is_whole = status.peer_count == 3 && !status.is_changing && status.commit >= status.members;
    (void)dprintf(STDOUT_FILENO, "%c", status.role == FL_LEADER && is_whole ? 'L' : '-');
}

/* A short request time-out makes the replica retry packs that are in the log already. */
static void tune(void *context, struct fl_node_options *node, struct fl_member_options *member)
{
    (void)context;
    node->election_timeout_us = 400 * MS;
    node->heartbeat_us = 50 * MS;
    node->request_timeout_us = 500 * MS;
    node->segment_size = 128 << 10;
    member->quiet_us = 100 * MS;
}

static void log_line(void *context, int level, const char *line)
{
    (void)context;
    if (level <= 2)
        (void)fprintf(stderr, "%s\n", line);
}

static void open_replica(char **words, int count, struct journal *journal)
{
    struct fl_error_report report;
    const bool has_view = strcmp(words[5], "view") == 0;
    const struct fl_application application = {.name = "journal",
                                               .state = journal,
                                               .apply = apply,
                                               .query = query,
                                               .save = save,
                                               .load = load,
                                               .take_view = has_view ? take_view : NULL,
                                               .release_view = has_view ? release_view : NULL,
                                               .is_canonical = true};
    struct fl_replica_options options = {.directory = words[1],
                                         .name = words[1],
                                         .members = words[2],
                                         .listen = words[3],
                                         .admin = words[6],
                                         .log = log_line,
                                         .tune = tune};
    if (count == 10)
        fl_replica_use_tls(&options, words[7], words[8], words[9]);
    require(fl_replica_open(&replica, &options, &application, &report) == FL_OK, report.text);
}

static void write_journal(const char *name, const struct journal *journal)
{
    char path[100];
    (void)snprintf(path, sizeof path, "journal-%s", name);
    FILE *file = fopen(path, "we");
    require(file && fwrite(journal->ids, sizeof(struct id), journal->length, file) == journal->length &&
                fclose(file) == 0,
            "write the journal");
}

int main(int count, char **words)
{
    static struct client clients[CLIENT_COUNT + 1];
    struct journal journal = {.ids = malloc(JOURNAL_MAX * sizeof(struct id))};
    sigset_t signals;
    require(count == 6 || count == 10, "the arguments are those at the top of replica_member.c");
    const uint32_t first = strcmp(words[5], "idle") == 0 ? CLIENT_COUNT : 0;
    history = open("history", O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    (void)snprintf(block_path, sizeof block_path, "block-%s", words[1]);
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    open_replica(words, count, &journal);
    for (uint32_t k = first; k <= CLIENT_COUNT; k++) {
        struct client *client = &clients[k];
        client->seed = client->id.client = 100 * (uint32_t)strtoul(words[4], NULL, 10) + k;
        require(!pthread_create(&client->thread, NULL, k < CLIENT_COUNT ? run_client : run_stdin, client),
                "start a thread");
    }
    for (int turn = 0, result; sigtimedwait(&signals, NULL, &(struct timespec){.tv_nsec = 100000000}) < 0;
         turn++)
        if (fl_replica_with_node(replica, print_role, NULL) == FL_OK && first == 0 && turn % 16 == 15)
            require(fl_replica_with_node(replica, ask_snapshot, &result) == FL_OK, "reach the node");
    is_stopping = true;
    fl_replica_stop(replica);
    write_journal(words[1], &journal);
    for (uint32_t k = first; k <= CLIENT_COUNT; k++) {
        pthread_join(clients[k].thread, NULL);
        require(clients[k].open_count == 0, "a stop ends all calls");
    }
    fl_replica_free(replica);
    free(journal.ids);
    return 0;
}

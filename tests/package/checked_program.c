/* checked_program.c - a user's program for checkers.sh: three replicas, and all kinds of calls from threads.
 *
 *   checked_program default | libuv | race
 *
 * The program has no lock, so only the library orders its threads. With `race`, it has one data race. */
#include <err.h>
#include <fairlead/replica.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CHECK(condition) ((condition) ? (void)0 : errx(1, "line %d: %s", __LINE__, #condition))

enum { MEMBERS = 3, ROUNDS = 20, WRITES = 2 * MEMBERS * ROUNDS, DESCRIPTORS = 200 };

static struct member {
    long count;
    struct fl_replica *replica;
    pthread_t caller;
    sem_t done;
    long submitted; /* The caller and on_done() take turns. */
} members[MEMBERS];

static bool uses_libuv;
static atomic_bool has_happened;

/* The flag is relaxed, so this wait orders no memory. */
static void await_event(void)
{
    while (!atomic_load_explicit(&has_happened, memory_order_relaxed))
        usleep(1000);
}

static void note_event(void)
{
    atomic_store_explicit(&has_happened, true, memory_order_relaxed);
}

static bool save(void *state, struct fl_output *out)
{
    return fl_output_write(out, state, sizeof(long));
}

static bool load(void *state, struct fl_input *in)
{
    return fl_input_read(in, state, sizeof(long)) == sizeof(long);
}

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    *(long *)state += *(const char *)command->data;
    save(state, result);
}

/* The read waits until the count has reached the query's byte. */
static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    if (size > 0 && *(long *)state < *(const char *)data)
        fl_output_not_yet(result);
    else
        save(state, result);
}

static void *take_view(void *state)
{
    void *view = malloc(sizeof(long));
    return view ? memcpy(view, state, sizeof(long)) : NULL;
}

static void release_view(void *state, void *view)
{
    (void)state;
    free(view);
}

static void tune(void *context, struct fl_node_options *node, struct fl_member_options *member)
{
    (void)context;
    node->election_timeout_us = 500000;
    node->heartbeat_us = 50000;
    member->quiet_us = 1000;
}

/* n2 has views, and n3 never blocks. */
static void open_member(int k, const char *list)
{
    const char name[] = {'n', (char)('1' + k), '\0'};
    const struct fl_application application = {.name = "checked",
                                               .state = &members[k].count,
                                               .apply = apply,
                                               .query = query,
                                               .save = save,
                                               .load = load,
                                               .take_view = k == 1 ? take_view : NULL,
                                               .release_view = k == 1 ? release_view : NULL,
                                               .is_canonical = true,
                                               .never_blocks = k == 2};
    const struct fl_replica_options options = {
        .directory = name, .name = name, .members = list, .tune = tune, .never_uses_io_uring = uses_libuv};
    struct fl_error_report report;
    members[k].count = 0;
    CHECK(sem_init(&members[k].done, 0, 0) == 0);
    if (fl_replica_open(&members[k].replica, &options, &application, &report) != FL_OK)
        errx(1, "%s", report.text);
}

static long take_count(int outcome, const struct fl_result *result)
{
    if (outcome != FL_OK)
        errx(1, "%s", fl_replica_error_text(outcome));
    const long count = *(long *)result->data;
    free(result->data);
    return count;
}

static void on_done(void *context, int outcome, const void *result, size_t size)
{
    struct member *member = context;
    CHECK(outcome == FL_OK && size == sizeof(long));
    memcpy(&member->submitted, result, size);
    sem_post(&member->done);
}

static void ask_for_snapshot(void *context, struct fl_node *node)
{
    struct fl_node_status *status = context;
    fl_node_status(node, status);
    if (status->snapshot == 0)
        (void)!fl_node_ask_snapshot(node);
}

static void *make_calls(void *context)
{
    struct member *member = context;
    struct fl_replica *replica = member->replica;
    struct fl_result result;
    for (int round = 0; round < ROUNDS; round++) {
        const long count = take_count(fl_replica_write(replica, "\1", 1, 0, &result), &result);
        CHECK(fl_replica_submit(replica, "\1", 1, 0, on_done, member) == FL_OK);
        CHECK(sem_wait(&member->done) == 0 && member->submitted > count);
        CHECK(fl_replica_submit_read(replica, NULL, 0, 0, on_done, member) == FL_OK);
        CHECK(sem_wait(&member->done) == 0 && member->submitted > count);
        CHECK(take_count(fl_replica_read_local(replica, NULL, 0, 0, &result, NULL), &result) > count);
    }
    CHECK(take_count(fl_replica_read(replica, &(char){WRITES}, 1, 0, &result), &result) == WRITES);
    CHECK(fl_replica_read(replica, &(char){WRITES + 1}, 1, 1000, &result) != FL_OK);
    for (struct fl_node_status status = {0}; status.snapshot == 0; usleep(20000))
        CHECK(fl_replica_with_node(replica, ask_for_snapshot, &status) == FL_OK);
    return NULL;
}

/* This thread gets the numbers of all descriptors that the replicas have closed. */
static void *reuse_descriptors(void *unused)
{
    int descriptors[DESCRIPTORS];
    await_event();
    for (int k = 0; k < DESCRIPTORS; k++)
        descriptors[k] = openat(AT_FDCWD, ".", O_RDONLY);
    for (int k = 0; k < DESCRIPTORS; k++)
        CHECK(close(descriptors[k]) == 0);
    return unused;
}

static void run_cluster(void)
{
    const char *list = "n1=localhost:22331,n2=localhost:22332,n3=localhost:22333";
    struct fl_result result;
    pthread_t bystander;
    CHECK(pthread_create(&bystander, NULL, reuse_descriptors, NULL) == 0);
    for (int k = 0; k < MEMBERS; k++) {
        open_member(k, list);
        CHECK(pthread_create(&members[k].caller, NULL, make_calls, &members[k]) == 0);
    }
    for (int k = 0; k < MEMBERS; k++)
        pthread_join(members[k].caller, NULL);
    fl_replica_free(members[1].replica);
    open_member(1, list); /* It loads its snapshot. */
    CHECK(take_count(fl_replica_read(members[1].replica, NULL, 0, 0, &result), &result) == WRITES);
    for (int k = 0; k < MEMBERS; k++) {
        fl_replica_stop(members[k].replica);
        CHECK(members[k].count == WRITES);
        fl_replica_free(members[k].replica);
    }
    note_event();
    pthread_join(bystander, NULL);
}

static void *write_once(void *replica)
{
    CHECK(fl_replica_write(replica, "\1", 1, 0, NULL) == FL_OK);
    note_event();
    return NULL;
}

static void read_state_directly(void)
{
    open_member(0, "n1=localhost:22331");
    CHECK(pthread_create(&members[0].caller, NULL, write_once, members[0].replica) == 0);
    await_event();
    CHECK(members[0].count == 1);
    pthread_join(members[0].caller, NULL);
    fl_replica_free(members[0].replica);
}

int main(int argc, char **argv)
{
    CHECK(argc == 2);
    uses_libuv = strcmp(argv[1], "libuv") == 0;
    if (strcmp(argv[1], "race") == 0)
        read_state_directly();
    else
        run_cluster();
    return 0;
}

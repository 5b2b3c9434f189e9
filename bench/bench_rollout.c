/* bench_rollout.c - the same as python_rollout.py, in C. Compile it with -DBONUS=2 for another build.
 *
 * The state is canonical, so the replica checks each load, as in a careful program. */
#include <err.h>
#include <fairlead/replica.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#ifndef BONUS
#define BONUS 1
#endif
#define BATCH 1000
#define REST_US 2000
#define TIMEOUT_US 300000000

struct user {
    char name[16], email[40];
    uint64_t balance;
};

struct users {
    struct {
        uint64_t count, paid;
    } head;
    uint64_t count_max;
    struct user **list;
};

static double seconds(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void report(const char *event)
{
    dprintf(STDOUT_FILENO, "%s %f\n", event, seconds(CLOCK_MONOTONIC));
}

static void log_line(void *context, int level, const char *line)
{
    (void)context;
    if (level <= 2)
        dprintf(STDERR_FILENO, "%f %s\n", seconds(CLOCK_REALTIME), line);
}

static struct user *add_user(struct users *users)
{
    struct user *user = calloc(1, sizeof *user);
    if (!user)
        errx(1, "memory has run out");
    users->list[users->head.count++] = user;
    return user;
}

/* Adds the next records. The result is one byte, which is 1 if there are enough. */
static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    struct users *users = state;
    (void)command;
    for (int k = 0; k < BATCH && users->head.count < users->count_max; k++) {
        struct user *user = add_user(users);
        user->balance = users->head.count;
        (void)snprintf(user->name, sizeof user->name, "user%u", (unsigned)user->balance);
        (void)snprintf(user->email, sizeof user->email, "user%u@example.com", (unsigned)user->balance);
    }
    users->head.paid += BONUS;
    const char is_full = users->head.count == users->count_max ? 1 : 0;
    (void)fl_output_write(result, &is_full, 1);
}

static void query(void *state, const void *question, size_t size, struct fl_output *result)
{
    (void)state, (void)question, (void)size, (void)result;
}

static bool save(void *state, struct fl_output *out)
{
    const struct users *users = state;
    bool is_written = fl_output_write(out, &users->head, sizeof users->head);
    for (uint64_t k = 0; is_written && k < users->head.count; k++)
        is_written = fl_output_write(out, users->list[k], sizeof(struct user));
    return is_written;
}

static bool load(void *state, struct fl_input *in)
{
    struct users *users = state;
    while (users->head.count > 0)
        free(users->list[--users->head.count]);
    bool is_read = fl_input_read(in, &users->head, sizeof users->head) == sizeof users->head;
    const uint64_t count = users->head.count;
    users->head.count = 0;
    is_read = is_read && count <= users->count_max;
    while (is_read && users->head.count < count)
        is_read = fl_input_read(in, add_user(users), sizeof(struct user)) == sizeof(struct user);
    return is_read;
}

static void *keep_writing(void *replica)
{
    for (struct fl_result result; fl_replica_write(replica, "+", 1, TIMEOUT_US, &result) == FL_OK;) {
        if (*(const char *)result.data) {
            report("answers");
            usleep(REST_US);
        }
        free(result.data);
    }
    return NULL;
}

int main(int count, char **words)
{
    if (count != 6)
        errx(2, "the arguments are DIRECTORY NAME MEMBERS ADMIN COUNT");
    struct users users = {.count_max = strtoull(words[5], NULL, 10)};
    users.list = calloc(users.count_max, sizeof(struct user *));
    const struct fl_application application = {.name = "users",
                                               .state = &users,
                                               .apply = apply,
                                               .query = query,
                                               .save = save,
                                               .load = load,
                                               .is_canonical = true};
    const struct fl_replica_options options = {
        .directory = words[1], .name = words[2], .members = words[3], .admin = words[4], .log = log_line};
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &stop, NULL);

    struct fl_replica *replica;
    struct fl_error_report error;
    pthread_t caller;
    report("opens");
    if (!users.list)
        errx(1, "memory has run out");
    if (fl_replica_open(&replica, &options, &application, &error) != FL_OK)
        errx(1, "%s", error.text);
    if (pthread_create(&caller, NULL, keep_writing, replica) != 0)
        errx(1, "cannot start a thread");
    for (struct fl_replica_status status = {0}; !status.is_ready && !status.is_standing_by;)
        if (fl_replica_watch_status(replica, status.change, TIMEOUT_US, &status) != FL_OK)
            errx(1, "the member does not pass its probe");
    report("passes");
    int signal_number;
    sigwait(&stop, &signal_number);
    fl_replica_stop(replica);
    report("closes");
    _Exit(0);
}

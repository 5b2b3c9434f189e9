/* reset_watch.c - the thread of `serve` that takes requests of `fairlead reset-password`: see
 * reset_password.h. The node's own thread never waits for a disk, so this one reads the file. */
#include "cli/serve/reset_watch.h"

#include "cli/admin/reset_password.h"
#include "cli/serve/serve_log.h"
#include "client/client.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LOOK_MS 500
#define ANSWER_MS 20

struct fl__reset_watch {
    const char *directory;
    struct fl_password_reset *reset;
    struct fl__serve_log *log;
    pthread_t thread;
    sem_t stop;
};

/* False: the thread is to end. */
static bool rest(struct fl__reset_watch *watch, long time_ms)
{
    struct timespec until;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += time_ms * 1000000;
    until.tv_sec += until.tv_nsec / 1000000000;
    until.tv_nsec %= 1000000000;
    if (sem_clockwait(&watch->stop, CLOCK_MONOTONIC, &until) != 0)
        return true;
    (void)sem_post(&watch->stop); /* For the next call. */
    return false;
}

/* Others may be able to create files in the directory, as in one with the sticky bit. */
static bool is_of_owner(int directory, const struct stat *file)
{
    struct stat identity;
    if ((file->st_mode & (S_IWGRP | S_IWOTH)) != 0 || file->st_nlink != 1)
        return false;
    return file->st_uid == geteuid() ||
           (fstatat(directory, "identity", &identity, 0) == 0 && file->st_uid == identity.st_uid);
}

/* NULL, or why the request is void. */
static const char *read_request(int directory, int file, const struct stat *facts, struct fl__reset_file *out)
{
    if (!is_of_owner(directory, facts))
        return "it is not a private file of the user who owns the node's files";
    if (pread(file, out, sizeof *out, 0) != (ssize_t)sizeof *out ||
        memcmp(out->magic, FL__RESET_MAGIC, sizeof out->magic) != 0)
        return "it has another format; use the same version of fairlead as the node";
    if (flock(file, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK)
        return "the command that created it has exited";
    return fl__wall_us() / 1000000 > out->deadline_s ? "it has expired" : NULL;
}

static void ask_server(struct fl__reset_watch *watch, const struct fl_password_reset_request *request,
                       struct fl_password_reset_answer *out)
{
    struct fl_password_reset *reset = watch->reset;
    reset->request = *request;
    __atomic_store_n(&reset->is_asked, true, __ATOMIC_RELEASE);
    while (__atomic_load_n(&reset->is_asked, __ATOMIC_ACQUIRE) && rest(watch, ANSWER_MS))
        continue;
    if (__atomic_load_n(&reset->is_asked,
                        __ATOMIC_ACQUIRE)) /* A closed server has answered all that it began. */
        *out = (struct fl_password_reset_answer){.result = FL_PASSWORD_RESET_UNAVAILABLE};
    else
        *out = reset->answer;
}

static void take(struct fl__reset_watch *watch, int directory, int file)
{
    struct fl_password_reset_answer answer = {.result = FL_PASSWORD_RESET_REFUSED};
    struct fl__reset_file request;
    struct stat facts;
    char line[256];
    if (fstat(file, &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_size < (off_t)sizeof request ||
        unlinkat(directory, FL__RESET_FILE, 0) != 0)
        return;
    const char *why = read_request(directory, file, &facts, &request);
    if (why == NULL) {
        ask_server(watch, &request.request, &answer);
    } else {
        (void)snprintf(answer.why, sizeof answer.why, "the node ignored the request: %s", why);
        (void)snprintf(line, sizeof line, "ignored and removed a request to reset a password: %s", why);
        fl__serve_log_line(watch->log, FL_LOG_WARN, line);
    }
    if (facts.st_nlink == 1) /* A hard link may lead to any other file. */
        (void)!pwrite(file, &answer, sizeof answer, facts.st_size);
}

static void look(struct fl__reset_watch *watch)
{
    const int directory = open(watch->directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0)
        return;
    const int file = openat(directory, FL__RESET_FILE, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file >= 0) {
        take(watch, directory, file);
        (void)close(file);
    }
    (void)close(directory);
}

static void *run(void *context)
{
    do
        look(context);
    while (rest(context, LOOK_MS));
    return NULL;
}

struct fl__reset_watch *fl__reset_watch_start(const char *directory, struct fl_password_reset *reset,
                                              struct fl__serve_log *log)
{
    struct fl__reset_watch *watch = calloc(1, sizeof *watch);
    if (watch != NULL) {
        *watch = (struct fl__reset_watch){.directory = directory, .reset = reset, .log = log};
        if (sem_init(&watch->stop, 0, 0) == 0 && pthread_create(&watch->thread, NULL, run, watch) == 0)
            return watch;
    }
    free(watch);
    fl__serve_log_line(log, FL_LOG_WARN,
                       "`fairlead reset-password` does not work on this node: a thread could not be started");
    return NULL;
}

void fl__reset_watch_stop(struct fl__reset_watch *watch)
{
    if (watch == NULL)
        return;
    (void)sem_post(&watch->stop);
    (void)pthread_join(watch->thread, NULL);
    (void)sem_destroy(&watch->stop);
    free(watch);
}

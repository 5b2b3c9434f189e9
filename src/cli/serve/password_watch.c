/* password_watch.c - the thread that watches the password file and takes requests: see password_watch.h. */
#include "cli/serve/password_watch.h"

#include "cli/admin/reset_password.h"
#include "cli/common/settings.h"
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

#define LOOK_MS 100
#define ANSWER_MS 20

struct fl__password_watch {
    struct fl__password_file *file;
    struct fl_password_reset *reset;
    pthread_t thread;
    sem_t stop;
};

/* False: the thread is to end. */
static bool rest(struct fl__password_watch *watch, long time_ms)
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

static void ask_server(struct fl__password_watch *watch, const struct fl_password_reset_request *request,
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

static void take(struct fl__password_watch *watch, int directory, int file)
{
    struct fl_password_reset_answer answer = {.result = FL_PASSWORD_RESET_REFUSED};
    struct fl__reset_file request;
    struct stat facts;
    if (fstat(file, &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_size < (off_t)sizeof request ||
        unlinkat(directory, FL__RESET_FILE, 0) != 0)
        return;
    const char *why = read_request(directory, file, &facts, &request);
    if (why == NULL) {
        ask_server(watch, &request.request, &answer);
    } else {
        (void)snprintf(answer.why, sizeof answer.why, "the node ignored the request: %s", why);
        fl__serve_log(watch->file->log, FL_LOG_WARN, "ignored and removed a request to reset a password: %s",
                      why);
    }
    if (facts.st_nlink == 1) /* A hard link may lead to any other file. */
        (void)!pwrite(file, &answer, sizeof answer, facts.st_size);
}

static void look_for_request(struct fl__password_watch *watch)
{
    const int directory =
        open(fl__settings_text(watch->file->settings, "dir"), O_PATH | O_DIRECTORY | O_CLOEXEC);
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
    struct fl__password_watch *watch = context;
    do {
        fl__password_file_look(watch->file);
        look_for_request(watch);
    } while (rest(watch, LOOK_MS));
    return NULL;
}

struct fl__password_watch *fl__password_watch_start(struct fl__password_file *file,
                                                    struct fl_password_reset *reset)
{
    struct fl__password_watch *watch = calloc(1, sizeof *watch);
    if (watch != NULL) {
        *watch = (struct fl__password_watch){.file = file, .reset = reset};
        if (sem_init(&watch->stop, 0, 0) == 0 && pthread_create(&watch->thread, NULL, run, watch) == 0)
            return watch;
    }
    free(watch);
    fl__serve_log(
        file->log, FL_LOG_WARN,
        "cannot start a thread, so it notices no change of the password file, and `fairlead reset-password` does not work here");
    return NULL;
}

void fl__password_watch_stop(struct fl__password_watch *watch)
{
    if (watch == NULL)
        return;
    (void)sem_post(&watch->stop);
    (void)pthread_join(watch->thread, NULL);
    free(watch->file->next);
    watch->file->next = NULL;
    (void)sem_destroy(&watch->stop);
    free(watch);
}

/* uv_fork.c - closes the descriptors of private engines in a forked child.
 *
 * O_CLOEXEC does not help a child that never calls exec(), such as a worker of a process pool. If it outlived
 * its parent, it would keep the member's ports and its lock, and the member could not start again.
 *
 * A descriptor is marked in the kernel, by the signal that O_ASYNC would send for it. None of them has
 * O_ASYNC, so that signal is never sent. The mark ends with the open file, so there is no table to keep in
 * step with close(), and fork() waits for no lock. */
#include "engine.h"
#include "process.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#define MARK SIGCONT /* No program asks for this signal to learn of input. */

/* The handlers of fork() have no argument. */
static struct {
    pthread_once_t once;
    atomic_uint begun, ended;
    atomic_int highest; /* No marked descriptor is higher. */
    bool is_child;
} forks = {.once = PTHREAD_ONCE_INIT};

static void on_fork(void)
{
    forks.begun++;
}

static void on_parent(void)
{
    forks.ended++;
}

static void on_child(void)
{
    for (int descriptor = forks.highest; descriptor >= 0; descriptor--)
        if (fcntl(descriptor, F_GETSIG) == MARK)
            (void)close(descriptor);
    forks.highest = 0;
    forks.ended = forks.begun;
    forks.is_child = true;
    fl__process_fill_streams(); /* libuv's handler runs next, and creates a pipe. */
}

/* libuv's destructor runs after this one, and closes its pipe before exit() flushes the streams. A child that
 * has closed its inherited descriptors may have files of its own under those two numbers. */
__attribute__((destructor)) static void flush_streams(void)
{
    if (!forks.is_child)
        return;
#ifdef __GLIBC__
    (void)fcloseall(); /* It only flushes, as exit() does. fflush() would wait for a thread in fgets(). */
#else
    (void)fflush(NULL);
#endif
}

static void add_handlers(void)
{
    (void)pthread_atfork(on_fork, on_parent, on_child);
}

void fl__fork_watch(void)
{
    fl__process_fill_streams();
    (void)pthread_once(&forks.once, add_handlers);
}

void fl__fork_withhold(const struct engine *engine, int descriptor)
{
    if (!engine->is_private || descriptor < 0)
        return;
    int highest = forks.highest;
    while (highest < descriptor && !atomic_compare_exchange_weak(&forks.highest, &highest, descriptor))
        continue;
    (void)fcntl(descriptor, F_SETSIG, MARK);
}

unsigned fl__fork_count(void)
{
    return forks.ended;
}

bool fl__fork_has_overlapped(unsigned *count)
{
    if (forks.begun == *count)
        return false;
    (void)usleep(1000);
    *count = forks.ended;
    return true;
}

bool fl__fork_claim(const struct engine *engine, int descriptor, unsigned *count)
{
    fl__fork_withhold(engine, descriptor);
    if (!engine->is_private || descriptor < 0 || !fl__fork_has_overlapped(count))
        return true;
    (void)close(descriptor);
    return false;
}

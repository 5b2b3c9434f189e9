/* uv_threads.c - whose the engine is, and what other threads have done on it.
 *
 * The engine belongs to the thread that runs it, and takes nothing from others but calls: they are put in a
 * list, and run before the next batch. Outside of fl_io_uv_run() and wait() it is nobody's, so
 * that a program may open its nodes on one thread and run them on another; but who turns it by hand is at
 * home between the turns as well. */
#include "engine.h"
#include "sanitizer.h"

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

/* --------------------------------------------------------------------------------------------- one thread */

/* Also on systems where it is a pointer. */
static uintptr_t this_thread(void)
{
    return (uintptr_t)pthread_self();
}

bool fl__thread_is_home(struct fl_io *io)
{
    uintptr_t home = __atomic_load_n(&engine_of(io)->home, __ATOMIC_RELAXED);
    return home == 0 || home == this_thread();
}

void fl__thread_check_fork(const struct engine *engine)
{
    if (engine->process != 0 && engine->process != getpid())
        fl_panic("the engine", 0,
                 "it is used in a child process, but its threads and its io_uring do not survive fork(): "
                 "fork first, and then create the engine and open the nodes");
}

sigset_t fl__thread_block_signals(void)
{
    static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS};
    sigset_t blocked, before;
    (void)sigfillset(&blocked);
    for (size_t k = 0; k < sizeof faults / sizeof *faults; k++) /* A crash must reach its handler. */
        (void)sigdelset(&blocked, faults[k]);
    (void)pthread_sigmask(SIG_BLOCK, &blocked, &before);
    return before;
}

struct engine *fl__engine_checked(const struct fl_io *io, const char *function)
{
    if (!io->vtable->open)
        fl_panic(function, 0, "`io` is a TLS engine: pass the engine below it");
    return (struct engine *)(uintptr_t)io;
}

bool fl__thread_enter(struct engine *engine)
{
    fl__thread_check_fork(engine);
    if (__atomic_exchange_n(&engine->is_running, true, __ATOMIC_ACQUIRE))
        fl_panic("the engine", 0,
                 fl__thread_is_home(&engine->io)
                     ? "the engine cannot wait within one of its own callbacks: use calls that do not block "
                       "there, and open nodes outside of fl_io_uv_run()"
                     : "the engine cannot run or wait on two threads at once: pass the call to its thread "
                       "with fl_io_uv_post()");
    if (engine->bypass && !engine->bypass->is_at_home(engine))
        fl_panic("the engine", 0,
                 "an io_uring engine must run and wait on the thread that created it: create it there, or "
                 "use fl_io_uv_create()");
    bool was_home = engine->home == this_thread();
    __atomic_store_n(&engine->home, this_thread(), __ATOMIC_RELAXED);
    return was_home;
}

/* The program may now wait for fl_io_uv_fd(). */
void fl__thread_leave(struct engine *engine, bool stays_home)
{
    if (!fl__posts_may_sleep(engine))
        uv_async_send(&engine->posts.wake);
    if (!stays_home)
        __atomic_store_n(&engine->home, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&engine->is_running, false, __ATOMIC_RELEASE);
}

/* -------------------------------------------------------------------------------------- calls from others */

struct post {
    void (*call)(void *context);
    void *context;
    struct post *next;
};

int fl__posts_start(struct engine *engine)
{
    return uv_async_init(&engine->loop, &engine->posts.wake, NULL) == 0 ? FL_OK : FL_EMFILE;
}

/* Returns all that is there now, the oldest first. */
static struct post *take_all(struct posts *posts)
{
    struct post *first = NULL;
    for (struct post *post = __atomic_exchange_n(&posts->last, NULL, __ATOMIC_SEQ_CST), *next; post;
         post = next) {
        fl__sanitizer_acquire(post);
        next = post->next;
        post->next = first;
        first = post;
    }
    return first;
}

/* A posted call may end the engine while its poster is still waking the loop. */
void fl__posts_stop(struct engine *engine)
{
    struct posts *posts = &engine->posts;
    while (__atomic_load_n(&posts->poster_count, __ATOMIC_ACQUIRE) > 0)
        (void)usleep(100);
    fl__sanitizer_acquire(&posts->poster_count);
    for (struct post *post = take_all(posts), *next; post; post = next) {
        next = post->next;
        free(post);
    }
    if (posts->bell > 0)
        close(posts->bell);
    uv_close((uv_handle_t *)&posts->wake, NULL);
}

void fl__posts_run(struct engine *engine)
{
    __atomic_store_n(&engine->posts.is_awake, true, __ATOMIC_RELAXED);
    if (!fl__posts_are_due(engine))
        return;
    for (struct post *post = take_all(&engine->posts), *next; post; post = next) {
        struct post posted = *post;
        next = post->next;
        free(post);
        posted.call(posted.context);
    }
}

/* The loop and a poster each write one field, and then read the other's. So at least one sees the other. */
bool fl__posts_may_sleep(struct engine *engine)
{
    __atomic_store_n(&engine->posts.is_awake, false, __ATOMIC_SEQ_CST);
    return !fl__posts_are_due(engine);
}

static void wake_loop(struct posts *posts)
{
    if (__atomic_load_n(&posts->uses_bell, __ATOMIC_SEQ_CST))
        (void)!write(posts->bell, &(uint64_t){1}, sizeof(uint64_t));
    else
        uv_async_send(&posts->wake);
}

/* The list has no lock, because the woken loop would often have to wait for it. */
int fl_io_uv_post(struct fl_io *io, void (*call)(void *context), void *context)
{
    fl_require_arguments(io, call);
    struct posts *posts = &fl__engine_checked(io, __func__)->posts;
    struct post *post = malloc(sizeof *post);
    if (!post)
        return FL_ENOMEM;
    *post = (struct post){.call = call, .context = context};
    fl__sanitizer_release(post);
    __atomic_add_fetch(&posts->poster_count, 1, __ATOMIC_RELAXED);
    while (!__atomic_compare_exchange_n(&posts->last, &post->next, post, false, __ATOMIC_SEQ_CST,
                                        __ATOMIC_RELAXED))
        continue;
    if (!__atomic_exchange_n(&posts->is_awake, true, __ATOMIC_SEQ_CST))
        wake_loop(posts);
    fl__sanitizer_release(&posts->poster_count);
    __atomic_sub_fetch(&posts->poster_count, 1, __ATOMIC_RELEASE);
    return FL_OK;
}

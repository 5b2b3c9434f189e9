/* gate.c - see gate.h. Threads in OpenSSL share a lock, which fork() and the cleanup take exclusively. */
#include "gate.h"

#include <dlfcn.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

enum { WAIT_S = 2 }; /* A thread inside the gate may be reading a certificate from a disk that hangs. */

static struct {
    pthread_once_t once;
    pthread_rwlock_t lock;  /* It prefers readers, so a fork() that waits does not delay a node. */
    atomic_uintptr_t owner; /* The thread that holds the lock exclusively; or 0. */
    atomic_bool is_closed;
} gate = {.once = PTHREAD_ONCE_INIT, .lock = PTHREAD_RWLOCK_INITIALIZER};

static void exclude_threads(void)
{
    struct timespec until;
    (void)clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += WAIT_S;
    if (pthread_rwlock_timedwrlock(&gate.lock, &until) == 0)
        gate.owner = (uintptr_t)pthread_self();
}

static void admit_threads(void)
{
    if (atomic_compare_exchange_strong(&gate.owner, &(uintptr_t){(uintptr_t)pthread_self()}, 0))
        (void)pthread_rwlock_unlock(&gate.lock);
}

/* The lock may count threads that the child lacks. */
static void on_child(void)
{
    admit_threads();
    gate.lock = (pthread_rwlock_t)PTHREAD_RWLOCK_INITIALIZER;
}

#if OPENSSL_VERSION_MAJOR < 4
static void on_cleanup(void)
{
    gate.is_closed = true;
    exclude_threads();
    admit_threads();
}
#endif

static void add_handlers(void)
{
    (void)pthread_atfork(exclude_threads, admit_threads, on_child);
#if OPENSSL_VERSION_MAJOR < 4
    Dl_info library;
    if (dladdr(&gate, &library)) /* OpenSSL would call on_cleanup() even after a dlclose(). */
        (void)dlopen(library.dli_fname, RTLD_LAZY | RTLD_NOLOAD | RTLD_NODELETE);
    (void)pthread_rwlock_rdlock(&gate.lock);
    /* The flag prevents the cleanup only if the program has not used OpenSSL yet. */
    if (OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL) == 1)
        (void)OPENSSL_atexit(on_cleanup);
    fl__tls_gate_leave();
#endif
}

bool fl__tls_gate_enter(void)
{
    (void)pthread_once(&gate.once, add_handlers);
    (void)pthread_rwlock_rdlock(&gate.lock);
    if (!gate.is_closed)
        return true;
    fl__tls_gate_leave();
    return false;
}

void fl__tls_gate_leave(void)
{
    (void)pthread_rwlock_unlock(&gate.lock);
}

void fl__tls_gate_release_thread(void)
{
    if (!fl__tls_gate_enter())
        return;
    OPENSSL_thread_stop();
    fl__tls_gate_leave();
}

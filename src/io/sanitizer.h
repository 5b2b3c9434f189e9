/* sanitizer.h - tells the ThreadSanitizer of a program what it cannot see in an uninstrumented library.
 *
 * The sanitizer intercepts the library's locks and its calls of the C library, but misses its atomic
 * operations and raw system calls. Its functions are weak symbols here, and NULL in any other program. */
#ifndef FL_IO_SANITIZER_H
#define FL_IO_SANITIZER_H

#include <stddef.h>

#define FL__WEAK(symbol) __asm__(#symbol) __attribute__((weak, visibility("default")))

void fl__tsan_release(void *address) FL__WEAK(__tsan_release);
void fl__tsan_acquire(void *address) FL__WEAK(__tsan_acquire);
void fl__tsan_close(long descriptor) FL__WEAK(__sanitizer_syscall_pre_impl_close);
void fl__tsan_begin_ignoring(const char *file, int line) FL__WEAK(AnnotateIgnoreReadsBegin);
void fl__tsan_end_ignoring(const char *file, int line) FL__WEAK(AnnotateIgnoreReadsEnd);

/* Precedes an atomic operation that hands memory over to another thread. */
static inline void fl__sanitizer_release(void *address)
{
    if (fl__tsan_release)
        fl__tsan_release(address);
}

/* Follows the atomic operation that takes the memory over. */
static inline void fl__sanitizer_acquire(void *address)
{
    (void)address;
#ifndef __SANITIZE_THREAD__ /* In an instrumented library, the call would hide a wrong memory order. */
    if (fl__tsan_acquire)
        fl__tsan_acquire(address);
#endif
}

/* These two functions enclose a call in which libuv closes descriptors with a raw system call. The sanitizer
 * would otherwise report a race when openat(), which it also misses, gives the number to another thread. */
static inline void fl__sanitizer_begin_close(const int *descriptors, size_t count)
{
    if (!fl__tsan_close || !fl__tsan_begin_ignoring)
        return;
    fl__tsan_begin_ignoring(__FILE__, __LINE__);
    for (size_t k = 0; k < count; k++)
        if (descriptors[k] >= 0)
            fl__tsan_close(descriptors[k]);
}

static inline void fl__sanitizer_end_close(void)
{
    if (fl__tsan_close && fl__tsan_end_ignoring)
        fl__tsan_end_ignoring(__FILE__, __LINE__);
}

#endif

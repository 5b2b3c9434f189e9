/* tsan_close.h - lets the thread sanitizer see that libuv closes a socket. Include it once in a program that
 * runs several event loops.
 *
 * libuv closes a socket with syscall(SYS_close), which the sanitizer does not intercept. The sanitizer also
 * misses openat() and io_uring_setup(). When one of these gives the socket's number to another thread, the
 * sanitizer takes the new descriptor for the old socket, and reports a race. This syscall() replaces that of
 * the C library, and calls close(), after which the sanitizer forgets the socket. */
#ifndef FL_TEST_TSAN_CLOSE_H
#define FL_TEST_TSAN_CLOSE_H

#if defined(__SANITIZE_THREAD__)
#define FL_TEST_HAS_TSAN
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define FL_TEST_HAS_TSAN
#endif
#endif

#ifdef FL_TEST_HAS_TSAN
#include <dlfcn.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>

static long (*libc_syscall)(long number, ...);

__attribute__((constructor)) static void find_libc_syscall(void)
{
    *(void **)&libc_syscall = dlsym(RTLD_NEXT, "syscall");
}

/* Like the C library, this function passes on six arguments, however many the caller gave. */
__attribute__((visibility("default"))) long syscall(long number, ...)
{
    long words[6];
    va_list arguments;
    va_start(arguments, number);
    for (int k = 0; k < 6; k++)
        words[k] = va_arg(arguments, long);
    va_end(arguments);
    if (number == SYS_close)
        return close((int)words[0]);
    return libc_syscall(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}
#endif

#endif

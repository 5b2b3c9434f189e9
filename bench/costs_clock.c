/* costs_clock.c - a clock that follows a program's work instead of the real time. costs.py preloads it.
 *
 * Under valgrind, timers would fire a hundred times more often for each command, and more often still on a
 * busy machine. This clock advances by a fixed step for each reading, and for each wait of the event loop.
 * Timers fire when it reaches them. It follows the real time only while a loop has had no event for long.
 *
 * The signal SIGRTMAX - 1 makes callgrind write its counts. valgrind keeps the highest signal for itself. */
#include <errno.h>
#include <linux/prctl.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

enum { READING_NS = 50, WAIT_NS = 100000, IDLE_MS = 200, MS_NS = 1000000, SECOND_NS = 1000000000 };

/* The kernel compares deadlines with its own monotonic clock, so this one must be ahead of that. It also
 * serves as the date: September 2020. */
static _Atomic int64_t now_ns = INT64_C(1600000000) * SECOND_NS;

static void dump_counts(int number)
{
    (void)number;
    CALLGRIND_DUMP_STATS;
}

__attribute__((constructor)) static void handle_signal(void)
{
    signal(SIGRTMAX - 1, dump_counts);
}

/* For a program that callgrind has started without instrumentation. */
void begin_counting(void)
{
    CALLGRIND_START_INSTRUMENTATION;
}

/* valgrind cannot run io_uring. A replica does without it if it believes that it has a seccomp filter. */
int prctl(int option, long second, long third, long fourth, long fifth)
{
    if (option == PR_GET_SECCOMP)
        return SECCOMP_MODE_FILTER;
    return (int)syscall(SYS_prctl, option, second, third, fourth, fifth);
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
    int64_t ns = now_ns += READING_NS;
    if (clock == CLOCK_MONOTONIC_COARSE)
        ns -= ns % (4 * MS_NS);
    *time = (struct timespec){ns / SECOND_NS, ns % SECOND_NS};
    return 0;
}

int epoll_wait(int poll, struct epoll_event *events, int count_max, int timeout_ms)
{
    const int64_t began_ns = now_ns += WAIT_NS;
    int count;
    if (timeout_ms > 0 && timeout_ms < IDLE_MS)
        timeout_ms = IDLE_MS;
    do /* The signals of costs.py interrupt the wait. */
        count = epoll_pwait(poll, events, count_max, timeout_ms, NULL);
    while (count < 0 && errno == EINTR);
    if (count == 0 && now_ns < began_ns + (int64_t)timeout_ms * MS_NS)
        now_ns = began_ns + (int64_t)timeout_ms * MS_NS;
    return count;
}

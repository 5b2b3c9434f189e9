/* copy_window.h - how many bytes the receiver of a snapshot, an on-disk state or a backup requests ahead.
 *
 * A small window leaves a distant link idle. A large one fills the buffers of a narrow link, where heartbeats
 * and commands then wait behind the copy. So the window follows the number of bytes that arrive in a period
 * of a few round trips. It doubles with each round trip until the link, a disk or a rate limit holds it back.
 * The wait for the first bytes counts as the round trip, because the copy has queued nothing by then. */
#ifndef FL_BASE_COPY_WINDOW_H
#define FL_BASE_COPY_WINDOW_H

#include <fairlead/raft.h>

#define FL__COPY_WINDOW_MAX ((uint64_t)16 << 20)
#define FL__COPY_WINDOW_GROWTH 16 /* The ratio of the largest size to the smallest. */
#define FL__COPY_WINDOW_ROUND_TRIPS 3
#define FL__COPY_WINDOW_SLACK_US 20000 /* Added to the period, for the scheduling of both processes. */

struct fl__copy_window {
    uint64_t size, size_max;
    uint64_t arrived, arrived_before; /* Bytes in this period, and in the last one. */
    fl_time_us period_at, period_us;
    bool is_timed; /* Bytes have arrived. Until then, period_us is only a limit. */
};

/* Call this with the first request to a source. A period lasts at most half of timeout_us. */
static inline struct fl__copy_window fl__copy_window_begin(uint64_t size_max, fl_time_us now,
                                                           fl_time_us timeout_us)
{
    return (struct fl__copy_window){.size = size_max / FL__COPY_WINDOW_GROWTH,
                                    .size_max = size_max,
                                    .period_at = now,
                                    .period_us = timeout_us / 2};
}

/* Counts bytes that have arrived. The window shrinks by at most half of them, so that the source keeps
 * getting requests. */
static inline void fl__copy_window_count(struct fl__copy_window *window, uint64_t size, fl_time_us now)
{
    const fl_time_us elapsed_us = now - window->period_at;
    if (!window->is_timed) {
        const fl_time_us period_us = FL__COPY_WINDOW_ROUND_TRIPS * elapsed_us + FL__COPY_WINDOW_SLACK_US;
        window->period_us = period_us < window->period_us ? period_us : window->period_us;
        window->period_at = now;
        window->is_timed = true;
    } else if (elapsed_us >= window->period_us) {
        window->arrived_before = window->arrived;
        window->arrived = 0;
        window->period_at = now;
    }
    window->arrived += size;
    const uint64_t size_min = window->size_max / FL__COPY_WINDOW_GROWTH;
    uint64_t wanted = window->arrived > window->arrived_before ? window->arrived : window->arrived_before;
    wanted = wanted > size_min / 2 ? wanted + size_min / 2 : size_min; /* The margin lets it grow at once. */
    wanted = wanted < window->size_max ? wanted : window->size_max;
    window->size = wanted + size / 2 < window->size ? window->size - size / 2 : wanted;
}

#endif

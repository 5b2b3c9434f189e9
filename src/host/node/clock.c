/* clock.c - the log's clock: microseconds that never decrease along the log.
 *
 * Every entry carries the time at which its leader took it. Machines apply it as the only time there is, so a
 * duration is as long as this clock says.
 *
 * From level 2 on (level.c) it is a stopwatch, and what date it is the wall clock says (clock_quorum.c,
 * clock_sync.c):
 *
 *   - A leader counts on by its own monotonic clock, and follows nothing else.
 *   - Its heartbeats tell the time. Each was true when it left, and is late when it comes; so a follower goes
 *     by the highest of what was told in ten seconds, each plus what has passed since. Older ones do not
 *     count: no two machines' seconds are quite the same. Those are the last ten seconds in which a leader
 *     was heard, however long ago that is. Nor does what earlier leaders told, once the present one has
 *     spoken: it may have begun late, and what is counted from its entries would end early.
 *   - After a long silence, a heartbeat may be as old as the silence: a paused process reads it from a
 *     buffer. So it lowers the estimate only by as much as two clocks can have drifted apart meanwhile.
 *   - The next leader begins where it and its voters reckon that the clock is: clock_quorum.c.
 *
 * At level 1 there is one clock for both. It continues by the monotonic clock too, and leans towards the wall
 * clock of whoever leads:
 *
 *   - Near the wall clock (a minute), a tenth of the time that passes may go into leaning. Further behind it,
 *     the clock runs up to twice as fast; further ahead of it, up to twice as slow. It never stands still for
 *     long and never goes back.
 *   - At most a minute is made up for at once, however long nobody asked.
 *   - A process that leads and has never heard another leader does not know how long nobody was there. It
 *     takes the wall clock's word, unless the log is ahead of that.
 *
 * Both are kept at every level, so the one goes on where the other was.
 *
 * A reading is a pure function of what was observed and of the clocks given. */
#include "host/node/clock.h"

#define SECOND_US ((uint64_t)1000000)
#define LEAP_MAX_US (60 * SECOND_US)
#define NEAR_US (60 * SECOND_US)
#define SILENCE_US (FL__CLOCK_SECONDS * SECOND_US / 2)
#define DRIFT_PARTS 100   /* Leases assume that clocks differ by at most one part in so many. */
#define NOTHING INT64_MIN /* Was told in that second. */

static uint64_t higher(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* --------------------------------------------------------------------------------- what leaders have told */

static int64_t *told_in(struct fl__clock *clock, uint64_t second)
{
    return &clock->told_us[second % FL__CLOCK_SECONDS];
}

void fl__clock_turn(struct fl__clock *clock, fl_term term)
{
    clock->told_in = higher(clock->told_in, term);
}

/* A leader's clock showed this, or more. */
static void note(struct fl__clock *clock, fl_time_us now, uint64_t time_us)
{
    const bool is_first = !clock->is_told || clock->sample_term != clock->told_in;
    const uint64_t silence_us = !is_first && now > clock->sample_at ? now - clock->sample_at : 0;
    const uint64_t least_us =
        silence_us > SILENCE_US ? clock->sample_us + silence_us - silence_us / DRIFT_PARTS : 0;
    if (is_first || time_us >= clock->sample_us) {
        clock->sample_term = clock->told_in;
        clock->sample_us = time_us;
        clock->sample_at = now;
    }
    uint64_t second = higher(now / SECOND_US, clock->told_second);
    uint64_t passed = is_first ? FL__CLOCK_SECONDS : second - clock->told_second;
    for (uint64_t k = 0; k < passed && k < FL__CLOCK_SECONDS; k++)
        *told_in(clock, second - k) = NOTHING;
    int64_t ahead_us = (int64_t)(higher(time_us, least_us) - now), *told = told_in(clock, second);
    *told = ahead_us > *told ? ahead_us : *told;
    clock->told_second = second;
    clock->is_told = true;
}

uint64_t fl__clock_reckon(const struct fl__clock *clock, fl_time_us now)
{
    int64_t ahead_us = NOTHING;
    if (!clock->is_told)
        return 0;
    for (uint32_t k = 0; k < FL__CLOCK_SECONDS; k++)
        ahead_us = clock->told_us[k] > ahead_us ? clock->told_us[k] : ahead_us;
    return now + (uint64_t)ahead_us;
}

/* ------------------------------------------------------------------------------------------ what is heard */

/* The one clock of level 1. */
static void advance(struct fl__clock *clock, fl_time_us now, uint64_t time_us)
{
    if (clock->is_running && now > clock->at) {
        clock->time_us += now - clock->at;
        clock->at = now;
    }
    clock->time_us = higher(clock->time_us, time_us);
}

void fl__clock_observe(struct fl__clock *clock, fl_time_us now, uint64_t time_us)
{
    clock->last_us = higher(clock->last_us, time_us);
    advance(clock, now, time_us);
}

void fl__clock_hear(struct fl__clock *clock, fl_time_us now, uint64_t time_us)
{
    if (time_us == 0)
        return;
    note(clock, now, time_us);
    advance(clock, now, time_us);
    clock->at = higher(now, clock->at);
    clock->is_running = true;
}

void fl__clock_restore(struct fl__clock *clock, uint64_t time_us)
{
    clock->last_us = higher(clock->last_us, time_us);
    if (!clock->is_running)
        clock->time_us = higher(clock->time_us, time_us);
}

void fl__clock_cut(struct fl__clock *clock)
{
    clock->last_us = 0;
}

/* --------------------------------------------------------------------------------------- leading: level 2 */

void fl__clock_lead(struct fl__clock *clock, fl_time_us now, uint64_t time_us)
{
    clock->led_us = time_us - now;
}

uint64_t fl__clock_look(const struct fl__clock *clock, fl_time_us now)
{
    return higher(clock->led_us + now, clock->last_us);
}

uint64_t fl__clock_count(struct fl__clock *clock, fl_time_us now)
{
    uint64_t time_us = fl__clock_look(clock, now);
    clock->last_us = time_us;
    clock->sample_at = now; /* A leader's own reading is never late, so it ends no silence. */
    fl__clock_hear(clock, now, time_us);
    return time_us;
}

/* --------------------------------------------------------------------------------------- leading: level 1 */

static uint64_t start(const struct fl__clock *clock, uint64_t wall_us)
{
    return higher(higher(wall_us, clock->time_us), 1);
}

/* How much of a difference may be made up for while `passed` goes by. */
static uint64_t lean(uint64_t difference, uint64_t passed, bool is_behind)
{
    uint64_t far = is_behind ? passed : passed / 2;
    uint64_t most = difference > NEAR_US ? far : passed / 10;
    if (most > LEAP_MAX_US)
        most = LEAP_MAX_US;
    return difference < most ? difference : most;
}

uint64_t fl__clock_peek(const struct fl__clock *clock, fl_time_us now, uint64_t wall_us)
{
    if (!clock->is_running)
        return start(clock, wall_us);
    if (now <= clock->at)
        return clock->time_us;
    uint64_t passed = now - clock->at;
    uint64_t time_us = clock->time_us + passed;
    if (wall_us >= time_us)
        return time_us + lean(wall_us - time_us, passed, true);
    return time_us - lean(time_us - wall_us, passed, false);
}

uint64_t fl__clock_now(struct fl__clock *clock, fl_time_us now, uint64_t wall_us)
{
    uint64_t time_us = fl__clock_peek(clock, now, wall_us);
    fl_assert(time_us >= clock->time_us);
    clock->time_us = time_us;
    clock->at = higher(now, clock->at);
    clock->is_running = true;
    clock->last_us = higher(clock->last_us, time_us);
    note(clock, now, time_us);
    fl__clock_lead(clock, now, time_us); /* For when the level rises. */
    return time_us;
}

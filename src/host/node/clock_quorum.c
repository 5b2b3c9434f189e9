/* clock_quorum.c - combines the voters' clock readings into the log's time after an election, and the date.
 *
 * No single clock is trusted, not even the leader's. Each voter reports its estimate of the log's clock
 * (clock.c) and its wall clock.
 *
 * The log's clock continues from the lower median of the estimates. An estimate lags rather than leads, and
 * only by a message delay. So the lower of two is nearly right, and a single one that is too high is ignored.
 * An estimate does not count if another voter shows it to be outdated: if it is of an earlier leader's clock,
 * or below a time that the last leader has sent.
 *
 * If no voter has an estimate, because all have restarted, the clock advances by the least elapsed time that
 * any wall clock shows. Keys then live too long rather than too short.
 *
 * The date is the log's clock plus an offset (struct fl__wall). It moves forward to the latest time that a
 * majority of the wall clocks has reached, or back to the earliest time that a majority has not passed, if
 * that is more than TOLERANCE_US away. So a minority of wrong clocks has no effect, and two groups of equal
 * size cannot make the date oscillate. */
#include "host/node/clock_quorum.h"

#include <fairlead/node.h>

#include "host/net/frame.h"

#define TOLERANCE_US 100000 /* Allows for the skew between wall clocks, and for message delay. */

/* Insertion sort, ascending; the lists are short. */
static void sort(uint64_t *list, uint32_t count)
{
    for (uint32_t k = 1; k < count; k++) {
        uint64_t one = list[k];
        uint32_t at = k;
        for (; at > 0 && list[at - 1] > one; at--)
            list[at] = list[at - 1];
        list[at] = one;
    }
}

/* The wall clock readings, ascending. */
static void sort_walls(const struct fl__clocks *told, uint32_t count, uint64_t walls[FL_MEMBERS_MAX])
{
    for (uint32_t k = 0; k < count; k++)
        walls[k] = told[k].wall_us;
    sort(walls, count);
}

/* Estimates the log's clock from the wall clocks alone. */
static uint64_t estimate_from_wall_clocks(const struct fl__clocks *told, uint32_t count, uint64_t last_us,
                                          int64_t ahead_us)
{
    uint64_t walls[FL_MEMBERS_MAX];
    sort_walls(told, count, walls);
    if (last_us == 0)
        return walls[(count - 1) / 2]; /* An empty log's clock starts at the median wall clock. */
    int64_t passed_us = (int64_t)(walls[0] - last_us) - ahead_us;
    return last_us + (passed_us > 0 ? (uint64_t)passed_us : 0);
}

/* The reading with the last leader's highest sample. All zero if some estimate does not name its term. */
static struct fl__clocks find_newest(const struct fl__clocks *told, uint32_t count)
{
    struct fl__clocks newest = {0};
    for (const struct fl__clocks *one = told; one < told + count; one++) {
        if (one->time_us != 0 && one->sample_term == 0)
            return (struct fl__clocks){0};
        if (one->sample_term > newest.sample_term ||
            (one->sample_term == newest.sample_term && one->sample_us > newest.sample_us))
            newest = *one;
    }
    return newest;
}

uint64_t fl__clock_quorum_time(const struct fl__clocks *told, uint32_t count, uint64_t last_us,
                               int64_t ahead_us)
{
    uint64_t reckoned[FL_MEMBERS_MAX];
    uint32_t known = 0;
    fl_assert(count > 0 && count <= FL_MEMBERS_MAX);
    const struct fl__clocks newest = find_newest(told, count);
    for (uint32_t k = 0; k < count; k++)
        if (told[k].time_us != 0 && told[k].sample_term >= newest.sample_term &&
            told[k].time_us >= newest.sample_us)
            reckoned[known++] = told[k].time_us;
    sort(reckoned, known);
    uint64_t time_us =
        known > 0 ? reckoned[(known - 1) / 2] : estimate_from_wall_clocks(told, count, last_us, ahead_us);
    time_us = time_us > last_us ? time_us : last_us;
    return time_us > 0 ? time_us : 1;
}

int64_t fl__clock_quorum_wall(const struct fl__clocks *told, uint32_t count, uint32_t majority,
                              uint64_t time_us, int64_t ahead_us)
{
    uint64_t walls[FL_MEMBERS_MAX];
    fl_assert(majority > 0);
    if (count < majority)
        return ahead_us;
    sort_walls(told, count, walls);
    int64_t reached_us = (int64_t)(walls[count - majority] - time_us);
    int64_t not_passed_us = (int64_t)(walls[majority - 1] - time_us);
    if (reached_us > ahead_us + TOLERANCE_US)
        return reached_us;
    return not_passed_us < ahead_us - TOLERANCE_US ? not_passed_us : ahead_us;
}

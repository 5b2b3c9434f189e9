/* use_clock.c - the steps of the clock of use, their merging, and the arithmetic of LFU: see use_clock.h.
 *
 * Invariants:
 *   U1  `order` holds each stamp once: first the past steps from the oldest on, then the current step and
 *       the free stamps, and last the stamps that a merge is taking away.
 *   U2  The ends of the past steps rise along `order`, and lie before now_us. */
#include "keyspace/usage/use_clock.h"

#include "base/random.h"

#include <stdlib.h>
#include <string.h>

#define STEP_US INT64_C(1000000)
#define MINUTE_US INT64_C(60000000)
#define MERGE_AT_FREE 1024 /* The owner has so many steps for its pass over the keys. */
#define EXACT_STEPS 256    /* The newest steps are not merged. */
#define AGE_PARTS 48       /* Two steps are alike if they differ by less than this part of their age. */

struct fl__use_steps {
    int64_t ended_us[FL__STAMP_COUNT]; /* By stamp. */
    uint32_t lasted_us[FL__STAMP_COUNT];
    uint16_t renewed[FL__STAMP_COUNT]; /* By stamp: its replacement, or itself. */
    uint16_t order[FL__STAMP_COUNT];
    uint32_t past_count, merged_count;
};

void fl__use_clock_release(struct fl__use_clock *clock)
{
    free(clock->steps);
    *clock = (struct fl__use_clock){0};
}

/* NULL: no memory. */
static struct fl__use_steps *get_steps(struct fl__use_clock *clock)
{
    if (clock->steps != NULL || (clock->steps = calloc(1, sizeof *clock->steps)) == NULL)
        return clock->steps;
    for (uint16_t k = 0; k < FL__STAMP_COUNT; k++)
        clock->steps->order[k] = clock->steps->renewed[k] = k;
    return clock->steps;
}

static uint32_t count_free(const struct fl__use_steps *steps)
{
    return FL__STAMP_COUNT - steps->past_count - 1 - steps->merged_count;
}

uint64_t fl__use_clock_age_us(const struct fl__use_clock *clock, uint32_t stamp)
{
    if (stamp == clock->stamp || clock->steps == NULL)
        return 0;
    const uint64_t age_us = (uint64_t)(clock->now_us - clock->steps->ended_us[stamp]);
    return age_us < FL__AGE_MAX_US ? age_us : FL__AGE_MAX_US;
}

/* ------------------------------------------------------------------------------------------------ merging */

static void begin_merge(struct fl__use_clock *clock)
{
    struct fl__use_steps *steps = clock->steps;
    uint16_t merged[FL__STAMP_COUNT];
    uint32_t merged_count = 0, kept_from = steps->past_count - EXACT_STEPS;
    for (uint32_t k = kept_from; k-- > 0;) {
        const uint16_t stamp = steps->order[k], newer = steps->order[kept_from];
        const uint64_t age_us = fl__use_clock_age_us(clock, newer);
        if (fl__use_clock_age_us(clock, stamp) - age_us <= age_us / AGE_PARTS) {
            steps->renewed[stamp] = newer;
            merged[merged_count++] = stamp;
        } else {
            steps->order[--kept_from] = stamp;
        }
    }
    memmove(steps->order, steps->order + merged_count, (FL__STAMP_COUNT - merged_count) * sizeof *merged);
    memcpy(steps->order + FL__STAMP_COUNT - merged_count, merged, merged_count * sizeof *merged);
    steps->past_count -= merged_count;
    steps->merged_count = merged_count;
    clock->is_merging = true;
}

static void maybe_merge(struct fl__use_clock *clock)
{
    if (!clock->is_merging && count_free(clock->steps) <= MERGE_AT_FREE)
        begin_merge(clock);
}

uint32_t fl__use_clock_renew(const struct fl__use_clock *clock, uint32_t stamp)
{
    return clock->steps->renewed[stamp];
}

void fl__use_clock_end_merge(struct fl__use_clock *clock)
{
    for (uint16_t k = 0; k < FL__STAMP_COUNT; k++)
        clock->steps->renewed[k] = k;
    clock->steps->merged_count = 0;
    clock->is_merging = false;
}

/* -------------------------------------------------------------------------------------------------- steps */

void fl__use_clock_advance(struct fl__use_clock *clock, uint64_t now_us, bool ends_step)
{
    if ((int64_t)now_us > clock->now_us)
        clock->now_us = (int64_t)now_us;
    if (!ends_step && clock->now_us - clock->began_us < STEP_US)
        return;
    struct fl__use_steps *steps = get_steps(clock);
    if (steps == NULL || count_free(steps) == 0)
        return;
    const int64_t lasted_us = clock->now_us - clock->began_us;
    steps->lasted_us[clock->stamp] = (uint32_t)(lasted_us < 2 * STEP_US ? lasted_us : 2 * STEP_US);
    steps->ended_us[clock->stamp] = clock->began_us = clock->now_us++; /* U2 */
    clock->stamp = steps->order[++steps->past_count];
    maybe_merge(clock);
}

uint32_t fl__use_clock_stamp_of(struct fl__use_clock *clock, uint64_t age_us)
{
    struct fl__use_steps *steps = get_steps(clock);
    age_us = age_us < FL__AGE_MAX_US ? age_us : FL__AGE_MAX_US;
    if (steps == NULL || age_us <= (uint64_t)(clock->now_us - clock->began_us))
        return clock->stamp;
    uint32_t place = 0, end = steps->past_count; /* Of the oldest step that is not older. */
    while (place < end) {
        const uint32_t middle = place + (end - place) / 2;
        if (fl__use_clock_age_us(clock, steps->order[middle]) > age_us)
            place = middle + 1;
        else
            end = middle;
    }
    const uint16_t newer = steps->order[place];
    if (age_us - fl__use_clock_age_us(clock, newer) <= age_us / AGE_PARTS || count_free(steps) == 0)
        return newer;
    const uint16_t stamp = steps->order[steps->past_count + 1];
    memmove(steps->order + place + 1, steps->order + place, (steps->past_count + 1 - place) * sizeof stamp);
    steps->order[place] = stamp;
    steps->ended_us[stamp] = clock->now_us - (int64_t)age_us;
    steps->lasted_us[stamp] = 0;
    steps->past_count++;
    maybe_merge(clock);
    return steps->renewed[stamp];
}

/* ---------------------------------------------------------------------------------------------------- LFU */

/* How long before the current step a past one began, in microseconds. */
static uint64_t began_before_us(const struct fl__use_clock *clock, uint32_t stamp)
{
    const uint64_t since_end_us = (uint64_t)(clock->began_us - clock->steps->ended_us[stamp]);
    return (since_end_us < FL__AGE_MAX_US ? since_end_us : FL__AGE_MAX_US) + clock->steps->lasted_us[stamp];
}

uint32_t fl__use_clock_decay(const struct fl__use_clock *clock, const struct fl__lfu_settings *lfu,
                             uint32_t stamp, uint32_t frequency)
{
    if (lfu->decay_minutes == 0 || stamp == clock->stamp || clock->steps == NULL)
        return frequency;
    /* Periods begin at fixed times, so that a key which is used in each period decays too. The stamp tells
     * only the step of the last use; take the beginning of that, or a key in constant use would miss each
     * period. */
    const uint64_t period_us = (uint64_t)MINUTE_US * lfu->decay_minutes;
    const uint64_t began_us = 2 * FL__AGE_MAX_US + (uint64_t)clock->began_us;
    const uint64_t periods = began_us / period_us - (began_us - began_before_us(clock, stamp)) / period_us;
    return periods < frequency ? frequency - (uint32_t)periods : 0;
}

uint32_t fl__use_clock_count(struct fl__use_clock *clock, const struct fl__lfu_settings *lfu,
                             uint32_t frequency)
{
    if (frequency == FL__FREQUENCY_MAX)
        return frequency;
    const uint64_t above = frequency > FL__FREQUENCY_FIRST ? frequency - FL__FREQUENCY_FIRST : 0;
    return frequency + (fl__random_below(&clock->random, above * lfu->log_factor + 1) == 0);
}

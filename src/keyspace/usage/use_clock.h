/* use_clock.h - the clock by which one node notes when its keys were used, and how often.
 *
 * Nothing here is part of the state: each node sees other reads. A key has a *stamp* of 12 bits for its last
 * use, and a *frequency* of 8 bits for LFU. The clock gives the same stamp to all keys that are used during
 * one *step*, and keeps a table of the times at which the steps ended.
 *
 * Stamps are reused. When few are left, the clock *merges* old steps into newer ones that ended at nearly the
 * same time. Its owner then passes the stamp of each key through fl__use_clock_renew(), and ends the merge.
 * So the age of a stamp is exact to a second at first, and later up to a tenth too low. It never wraps. A key
 * that the owner misses merely gets a wrong age. */
#ifndef FL_KEYSPACE_USAGE_USE_CLOCK_H
#define FL_KEYSPACE_USAGE_USE_CLOCK_H

#include <fairlead/raft.h>

#define FL__STAMP_BITS 12
#define FL__STAMP_COUNT (1u << FL__STAMP_BITS)
#define FL__AGE_MAX_US ((uint64_t)1 << 52) /* 142 years. */
#define FL__FREQUENCY_FIRST 5              /* Of a new key. */
#define FL__FREQUENCY_MAX 255

/* The node's settings of these names, with Redis' meaning. */
struct fl__lfu_settings {
    uint32_t log_factor, decay_minutes;
};

struct fl__use_steps;

/* All zero at first. */
struct fl__use_clock {
    uint32_t stamp;              /* Of the current step. */
    bool is_merging;             /* The owner is to renew the stamps of all keys. */
    int64_t now_us, began_us;    /* The latest time that the clock was told; when the current step began. */
    uint64_t random;             /* The state from which LFU draws. */
    struct fl__use_steps *steps; /* NULL: the first step has not ended yet. */
};

void fl__use_clock_release(struct fl__use_clock *clock);

/* Tells the time, by any monotonic clock. The step ends if it has lasted a second, or if `ends_step`. It goes
 * on if there is no free stamp or no memory. */
void fl__use_clock_advance(struct fl__use_clock *clock, uint64_t now_us, bool ends_step);
/* How long ago a step ended, at most FL__AGE_MAX_US. Only the current one has 0. */
uint64_t fl__use_clock_age_us(const struct fl__use_clock *clock, uint32_t stamp);
/* A stamp of about that age, or of a lower one if no stamp is free. */
uint32_t fl__use_clock_stamp_of(struct fl__use_clock *clock, uint64_t age_us);

/* During a merge: the stamp that replaces this one. */
uint32_t fl__use_clock_renew(const struct fl__use_clock *clock, uint32_t stamp);
void fl__use_clock_end_merge(struct fl__use_clock *clock);

/* What is left of a frequency that a key had at the step of its stamp. */
uint32_t fl__use_clock_decay(const struct fl__use_clock *clock, const struct fl__lfu_settings *lfu,
                             uint32_t stamp, uint32_t frequency);
/* The frequency after one more use. The higher it is, the less likely it rises. */
uint32_t fl__use_clock_count(struct fl__use_clock *clock, const struct fl__lfu_settings *lfu,
                             uint32_t frequency);

#endif

/* deadline.h - the deadlines of keys, ordered so that the earliest one is found at once.
 *
 * There is one heap for each of the two clocks. Equal deadlines are ordered by their keys, so keys expire in
 * the same order on all nodes. */
#ifndef FL_KEYSPACE_STORE_DEADLINE_H
#define FL_KEYSPACE_STORE_DEADLINE_H

#include <fairlead/raft.h>

struct fl__due;
struct fl__item;

/* When a key expires: at the end of a millisecond. A time to live ends by the log's clock, which counts what
 * passes, and a date by the wall clock. A deadline keeps its clock for as long as it is there. */
struct fl__deadline {
    uint64_t time_ms; /* Up to INT64_MAX, or one of the two below. */
    bool is_date;
};
#define FL__NO_DEADLINE ((struct fl__deadline){.time_ms = UINT64_MAX})
#define FL__KEEP_DEADLINE ((struct fl__deadline){.time_ms = UINT64_MAX - 1}) /* What the key has already. */
#define FL__DEADLINE_SIZE 16 /* Bytes that a key's deadline takes. */

/* It is neither FL__NO_DEADLINE nor FL__KEEP_DEADLINE. */
static inline bool fl__deadline_is_set(struct fl__deadline deadline)
{
    return deadline.time_ms <= INT64_MAX;
}

struct fl__due_heap {
    struct fl__due **segments; /* So that it grows in small pieces. */
    uint32_t segment_count, segment_capacity;
    uint32_t count;
};

struct fl__deadlines {
    struct fl__due_heap heaps[2]; /* [false]: by the log's clock. [true]: dates. */
};

/* What both clocks show. */
struct fl__moment {
    uint64_t time_ms, date_ms;
};

static inline bool fl__deadline_is_past(struct fl__deadline deadline, struct fl__moment moment)
{
    return deadline.time_ms < (deadline.is_date ? moment.date_ms : moment.time_ms);
}

void fl__deadlines_release(struct fl__deadlines *deadlines);
/* Gives an item a deadline, or another one. FL_ENOMEM: nothing changed. */
FL_MUST_USE int fl__deadlines_set(struct fl__deadlines *deadlines, struct fl__item *item,
                                  struct fl__deadline deadline);
/* Takes an item's deadline away, and says that an item has moved; it may have none. */
void fl__deadlines_clear(struct fl__deadlines *deadlines, struct fl__item *item);
void fl__deadlines_moved(struct fl__deadlines *deadlines, struct fl__item *item);
struct fl__deadline fl__deadlines_of(const struct fl__deadlines *deadlines, const struct fl__item *item);
/* The item with the earliest date, or with the earliest deadline by the log's clock; NULL: there is none. */
struct fl__item *fl__deadlines_first(const struct fl__deadlines *deadlines, bool is_date);
/* The item at a place below the heap's count. Lower places tend to have earlier deadlines. */
const struct fl__item *fl__due_heap_at(const struct fl__due_heap *heap, uint32_t at);
uint32_t fl__deadlines_count(const struct fl__deadlines *deadlines);
uint64_t fl__deadlines_memory(const struct fl__deadlines *deadlines);
/* How many are past; takes time in proportion to the answer. */
uint32_t fl__deadlines_before(const struct fl__deadlines *deadlines, struct fl__moment moment);
/* The mean time until then, of those that are not past; of many, an estimate that takes little time. */
uint64_t fl__deadlines_mean_ms(const struct fl__deadlines *deadlines, struct fl__moment moment);
/* The date goes back: those that were past still are. Takes time in proportion to their number. */
void fl__deadlines_set_back(struct fl__deadlines *deadlines, uint64_t from_ms, uint64_t to_ms);

#endif

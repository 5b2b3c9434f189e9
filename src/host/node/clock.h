/* clock.h - the log's clock, which gives each entry its time.
 *
 * Keys expire by the times of entries, so these times never decrease, whichever member leads. A follower
 * estimates the clock from its leader's heartbeats, and continues from that estimate if it is elected. This
 * module only computes: callers pass in the readings of the monotonic and wall clocks. */
#ifndef FL_HOST_NODE_CLOCK_H
#define FL_HOST_NODE_CLOCK_H

#include <fairlead/raft.h>

#define FL__CLOCK_SECONDS 10

struct fl__clock {
    /* The highest time of any entry in this log. On a leader, also the last reading of the clock. */
    uint64_t last_us;
    /* Samples of the leader's clock, as offsets from this node's monotonic clock: the highest offset in each
     * of the FL__CLOCK_SECONDS seconds up to told_second. */
    int64_t told_us[FL__CLOCK_SECONDS];
    uint64_t told_second;
    bool is_told;
    fl_term told_in;      /* The latest term in which a leader was heard. */
    fl_term sample_term;  /* The term of the samples. The first sample of a later term discards them. */
    uint64_t sample_us;   /* The highest sample, as the leader sent it. */
    fl_time_us sample_at; /* When that sample arrived. */
    uint64_t led_us;      /* On a leader: the log's clock minus the monotonic clock. */
    /* The single clock of level 1. */
    uint64_t time_us; /* The last reading, or time seen in the log. */
    fl_time_us at;    /* The monotonic time of that reading, if is_running. */
    bool is_running;
};

/* The current leader has sent an entry with this time. The entry may be old. */
void fl__clock_observe(struct fl__clock *clock, fl_time_us now, uint64_t time_us);
/* Announces a leader of this term. It starts from its voters' estimates, which may be lower than this node's.
 * So its first sample discards the samples of earlier leaders. */
void fl__clock_turn(struct fl__clock *clock, fl_term term);
/* Adds a sample: the current leader's clock shows time_us. 0 is ignored. */
void fl__clock_hear(struct fl__clock *clock, fl_time_us now, uint64_t time_us);
/* An entry or a snapshot with this time was read from disk. It may be old. */
void fl__clock_restore(struct fl__clock *clock, uint64_t time_us);
/* The end of the log was truncated. The caller observes the replacing entries next. */
void fl__clock_cut(struct fl__clock *clock);
/* This node's estimate of the log's clock; 0: it has no sample. */
uint64_t fl__clock_reckon(const struct fl__clock *clock, fl_time_us now);

/* From level 2 on: a new leader starts the clock at this time. */
void fl__clock_lead(struct fl__clock *clock, fl_time_us now, uint64_t time_us);
/* The time for an entry that a leader appends now. fl__clock_look() changes nothing. */
uint64_t fl__clock_count(struct fl__clock *clock, fl_time_us now);
uint64_t fl__clock_look(const struct fl__clock *clock, fl_time_us now);

/* The same at level 1. fl__clock_peek() changes nothing. */
uint64_t fl__clock_now(struct fl__clock *clock, fl_time_us now, uint64_t wall_us);
uint64_t fl__clock_peek(const struct fl__clock *clock, fl_time_us now, uint64_t wall_us);

#endif

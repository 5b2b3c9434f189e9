/* fatal_state.h - what a node knows about entries that kill its process.
 *
 * A fatal entry is one that crashes the process each time it is applied. replication/crashes.c counts the
 * crashes, replication/fatal.c stops before such an entry, and integrity/skip.c gets past it. A skipped entry
 * is applied as a tick: without its command, so that only clocks, level and revision advance.
 *
 * The state is defined here because applying an entry writes a mark into it, and because reads must wait
 * while the state machine's state is in doubt. */
#ifndef FL_HOST_NODE_FATAL_STATE_H
#define FL_HOST_NODE_FATAL_STATE_H

#include <fairlead/raft.h>

#include "host/net/frame.h"

#define FL__DEATHS_MAX 2   /* After so many crashes in one entry, the node stops before it. */
#define FL__SUSPECTS_MAX 4 /* Entries whose crashes are counted at a time. */

/* A mark says what the machine is working on: the index of an entry, or one of these. 0: nothing. */
#define FL__MARK_SKIPPED ((uint64_t)1 << 63) /* Added to the index of an entry that is applied as a tick. */
#define FL__MARK_BATCH ((uint64_t)1 << 62)   /* Added to the last index of several entries. */
#define FL__MARK_PREFETCH UINT64_MAX

/* How a replica's results have compared with the digests in the log, in all its processes.
 * replica/result_check.h has the rules. */
struct fl__agreement {
    fl_index agreed;   /* The last entry with a digest that this member has matched. */
    fl_index differed; /* The last entry whose results differed when they were first checked. */
    fl_index accepted; /* An operator has accepted the results of this build up to this entry. */
};

static inline void fl__agreement_merge(struct fl__agreement *into, const struct fl__agreement *other)
{
    into->agreed = other->agreed > into->agreed ? other->agreed : into->agreed;
    into->differed = other->differed > into->differed ? other->differed : into->differed;
    into->accepted = other->accepted > into->accepted ? other->accepted : into->accepted;
}

/* The content of struct fl_crash_record. It never leaves this computer, so it has the native byte order. */
struct fl__crashes {
    uint64_t format;
    fl_id incarnation;
    uint64_t program;
    volatile uint64_t mark;
    fl_index reached;    /* The highest entry that this node has ever applied. */
    fl_index skips_seen; /* The newest skip that was reported, by its `decided`. */
    uint64_t avoids_prefetch;
    uint64_t suspect_count;
    struct fl__suspect {
        uint64_t mark, deaths;
    } suspects[FL__SUSPECTS_MAX]; /* The oldest first. */
    fl_index alone_until;         /* A process has died in a batch that ended with this entry. */
    struct fl__agreement agreement;
    uint64_t is_stale; /* The owner has lost the last changes of this record, so `reached` may be too low. */
    fl_index passed;   /* The highest entry that this `program` has applied. */
    uint64_t age_s;    /* How long a replica's process has run, rounded up. 0: the node is no replica. */
};

struct fl__fatal {
    struct fl__crashes *crashes; /* The embedder's record, or `own`. */
    struct fl__crashes own;
    struct fl__halt halt;
    bool is_in_doubt; /* The state may contain an entry whose skip is not committed here yet. */
    fl_index checked; /* The state agrees with all skips that were decided up to here. */
    /* For C1 and C2 in crashes.c. */
    fl_time_us opened_at, outlived_at;
    bool delays_load, delays_trial; /* Earlier processes have ended while loading, or while saving. */
    bool has_logged_delay;
    uint64_t halt_deaths; /* The crashes that have caused the halt. 0: it has another cause. */
    fl_time_us retry_at;  /* The halt ends by itself then, if C2 still allows that. 0: no retry is planned. */
    fl_index retried;     /* This process applies that entry despite its count. */
    fl_index requested_for; /* The newest skip after which this node has requested a snapshot. */
};

#endif

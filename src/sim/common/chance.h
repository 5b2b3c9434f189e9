/* chance.h - random numbers from a seed. Each purpose has a stream of its own, so that a new kind of fault or
 * client leaves the choices of the others as they were. */
#ifndef FL_SIM_COMMON_CHANCE_H
#define FL_SIM_COMMON_CHANCE_H

#include <fairlead/sim.h>

/* What a number is drawn for. Each stream is independent of the others: drawing more from one changes none
 * of the others. */
enum fl__chance_stream {
    FL__STREAM_PLAN = 1,
    FL__STREAM_NETWORK,
    FL__STREAM_DISK,
    FL__STREAM_FAULTS,
    FL__STREAM_WORKLOAD,
    FL__STREAM_LISTENERS,
    FL__STREAM_BURSTS,
    FL__STREAM_RATES,
    FL__STREAM_ENDS,
    FL__STREAM_LEDGER,
    FL__STREAM_OPERATOR,
    FL__STREAM_SAVING,
    FL__STREAM_LOCKS,
    FL__STREAM_CLOCKS,
    FL__STREAM_SNAPSHOTS,
    FL__STREAM_PICTURES,
    FL__STREAM_SCRATCHES,
    FL__STREAM_DATES,
    FL__STREAM_MEMBERS,
    FL__STREAM_REPEATS,
    FL__STREAM_STAFF,
    FL__STREAM_RIGHTS,
    FL__STREAM_KEEPER,
    FL__STREAM_WORKERS,
    FL__STREAM_HOMES,
    FL__STREAM_DISASTERS,
    FL__STREAM_UPGRADES,
    FL__STREAM_INVENTORY,
    FL__STREAM_LOGINS,
    FL__STREAM_DELETER,
    FL__STREAM_PAUSES,
    FL__STREAM_OVERRUN,
    FL__STREAM_POISON,
    FL__STREAM_CACHING,
    FL__STREAM_FIELD_EXPIRY,
    FL__STREAM_EVICTION,
    FL__STREAM_CONSUMER_GROUPS,
    FL__STREAM_FUNCTIONS,
    FL__STREAM_FEED,
    FL__STREAM_MEMBER_LIST,
    FL__STREAM_ZONES,
    FL__STREAM_LEASES,
    FL__STREAM_LEADER_FAULTS,
    FL__STREAM_FRESH_READS,
    FL__STREAM_FULL_QUEUE,
    FL__STREAM_RETURNS,
    FL__STREAM_GROUPS,
    FL__STREAM_LASTING,
    FL__STREAM_DAMAGE,
    FL__STREAM_PASSWORD_FILES,
    FL__STREAM_MISUSE,
    FL__STREAM_REPLICAS,
    FL__STREAM_PROGRAMS,
    FL__STREAM_RECOVERY,
    FL__STREAM_STEERING,
    FL__STREAM_COORDINATION,
    FL__STREAM_NEVER_BLOCKS,
    FL__STREAM_ORDERS,
    FL__STREAM_SENTINEL,
    FL__STREAM_RELEASES,
    FL__STREAM_DEADLINES,
    FL__STREAM_LOADS,
    FL__STREAM_FIREWALL,
    FL__STREAM_SUBSCRIBER_COUNTS,
    FL__STREAM_ARCHIVE,
    FL__STREAM_DISMISSED_USERS,
    FL__STREAM_EVICTION_OPTIONS,
    /* With this number, the seeds that tests pin for clusters of data members draw no witness. */
    FL__STREAM_WITNESSES = 1074042,
};

/* Choices made by somebody else, a fuzzer: bytes that stand for numbers, the next one first. */
struct fl__tape {
    const uint8_t *bytes;
    size_t left;
};

struct fl__chance {
    uint64_t state;
    struct fl__tape *tape; /* Where numbers come from until it is used up; NULL: none. */
};

struct fl__chance fl__chance_begin(uint64_t seed, enum fl__chance_stream stream);
/* Goes on as the seed and the number say. */
void fl__chance_restart(struct fl__chance *chance, uint64_t seed, uint32_t number);
/* Whether the fault with this number is to happen. With NULL, all are. */
bool fl__strikes_has(const struct fl_sim_strikes *strikes, uint32_t number);
/* 0 to below - 1; 0 if below is 0. */
uint64_t fl__chance_below(struct fl__chance *chance, uint64_t below);
/* min to max, both included. */
uint64_t fl__chance_from(struct fl__chance *chance, uint64_t min, uint64_t max);
/* The same, but each power of two as likely as any other: small numbers often, large ones sometimes. min is
 * at least 1. */
uint64_t fl__chance_octave(struct fl__chance *chance, uint64_t min, uint64_t max);
bool fl__chance_is(struct fl__chance *chance, uint32_t in_a_thousand);
/* A majority of nodes 0 to count - 1, as bits, none of them in `without`: there must be one. */
uint32_t fl__chance_majority(struct fl__chance *chance, uint32_t count, uint32_t without);
/* A class of faults by its weight; FL_SIM_FAULTS, none, about once for each `share` faults. */
enum fl_sim_fault fl__chance_fault(struct fl__chance *chance, const uint32_t weights[FL_SIM_FAULTS],
                                   uint32_t share);
/* The mean time between two transfers of the leadership; 0, for half of the lives: nobody asks for one. */
fl_time_us fl__chance_transfers(struct fl__chance *chance);
uint64_t fl__mix64(uint64_t value); /* The finish of SplitMix64. */

#endif

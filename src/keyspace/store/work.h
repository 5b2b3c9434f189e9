/* work.h - the work of one entry or one read: how it is counted, where it is refused, and where it pauses.
 *
 * Every node applies every entry, so a limit cannot depend on a clock. Work is counted instead, in units.
 * From FL__LIMITS_LEVEL on, a unit stands for about one nanosecond of processor time. Older entries keep the
 * counts and the limits with which they were first applied. */
#ifndef FL_KEYSPACE_STORE_WORK_H
#define FL_KEYSPACE_STORE_WORK_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/store/call.h"
#include "resp/reply.h"

#include <stdio.h>

#define FL__SCRIPT_TIME_DEFAULT_MS 2000
#define FL__REFUSAL_SIZE 512
#define FL__UNCHANGED "; nothing was changed"
/* Units for one entry or one read; the limit for scripts counts instead if that is higher. */
#define FL__WORK_LIMIT UINT64_C(10000000000)
/* Bytes by which one entry or read may make the keyspace and its own results grow, beyond those it brings. */
#define FL__MEMORY_LIMIT (UINT64_C(512) << 20)

struct fl__work_count {
    /* Units so far. `written` is the same on all nodes; `read` is what only the node that replies does. */
    uint64_t read, written;
    uint64_t memory_read, memory_written;   /* Bytes so far, likewise. */
    uint64_t room_used;                     /* Bytes of the sender's room that COPY has taken. */
    int64_t steps_left, steps_left_reading; /* For scripts: of the entry, and of its or others' reads. */
    /* From FL__LIMITS_LEVEL on: units that scripts have taken so far, with the commands that they called. */
    uint64_t script_read, script_written;
    uint32_t script_time_ms; /* The cluster's limit for the scripts of one entry or read, in counted time. */
    char refusal[FL__REFUSAL_SIZE];   /* The error of the first limit that the entry exceeded; empty: none. */
    char own_error[FL__REFUSAL_SIZE]; /* Of the present call: see fl__work_own_error(). Empty: none. */
    /* The text is final: a rollback does not add FL__UNCHANGED to it. */
    bool is_refusal_final, is_own_error_final;
    /* See fl__work_set_pause(). */
    void (*pause)(void *owner);
    void *pause_owner;
    uint64_t pause_interval, since_pause;
};

/* Begins the count for an entry or a read. */
void fl__work_begin(struct fl__store *store);
/* Whether an entry below FL__LIMITS_LEVEL runs. Reads outside entries always follow the newest rules. */
bool fl__work_is_legacy(const struct fl__store *store);
/* Whether every node runs this call, and counts its work as the entry's. */
bool fl__work_is_replicated(const struct fl__call *call);

/* Answers a call that exceeds a limit which Redis does not have. The text names the limit, and is the same on
 * all nodes. If the call is replicated, and not legacy, its entry is rolled back: a script must stop as soon
 * as fl__work_is_refused() says so. */
void fl__work_refuse(const struct fl__call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool fl__work_is_refused(const struct fl__store *store);
/* Replies with an error that is no limit, and that Redis does not have at this point. A script may catch it.
 * From FL__WHOLE_CALL_LEVEL on, the entry is rolled back if the error ends a command of a transaction, or a
 * script that has written. Each such error has a row in tests/unit/keyspace/whole_call_test.c. */
void fl__work_own_error(struct fl__store *store, struct fl__reply *reply, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ----------------------------------------------------------------------------------------------- counting */

/* All of these count nothing in legacy entries, but report progress there too. False: the call was refused
 * and has its error reply; it must not have changed or replied anything before. cost.h has the costs. */

/* The base cost of a call and its arguments; for a script's call also the memory that they will take. The
 * caller of a command body asks this first. */
FL_MUST_USE bool fl__work_charge_call(const struct fl__call *call);
/* fl__work_begin() and this, for a read that is no part of an entry or a transaction. */
FL_MUST_USE bool fl__work_begin_read(const struct fl__call *call);
/* Work that is about to be done: at most 2^62 units. */
FL_MUST_USE bool fl__work_charge(const struct fl__call *call, uint64_t units);
/* Bytes that are about to be allocated, and that the call does not bring. */
FL_MUST_USE bool fl__work_reserve(const struct fl__call *call, uint64_t size);
void fl__work_unreserve(const struct fl__call *call, uint64_t size);
/* Work that is neither known in advance nor can be given up. Above the limit, the next charge fails. */
void fl__work_add(const struct fl__call *call, uint64_t units);
/* The units that a write may spend on work that it can also leave undone. Such work ends when the entry has
 * used a quarter of its limit, so that the rest is left for the work that must be done. */
uint64_t fl__work_spare(const struct fl__store *store);
/* Frees the trees of a temporary result that was just released, and gives back the bytes reserved for it. */
void fl__work_free_result(const struct fl__call *call, uint64_t size);

/* Charges the work and the memory for bytes of a value that the call makes and does not bring.
 * False: refused; nothing may be changed any more. */
FL_MUST_USE bool fl__store_spend(struct fl__call *call, uint64_t size);
/* The units that the reads of the last entry or read have taken. */
uint64_t fl__store_work(const struct fl__store *store);

/* Whether a loop that only builds the reply may end early, because the reply has failed. Only one node knows
 * that, so a count that all nodes share has to go on. */
bool fl__work_may_stop(const struct fl__call *call);

/* Counts for a loop that has changed nothing yet, in batches. A refusal replaces what the call has replied
 * since the meter began. After a refusal all functions return false. */
struct fl__meter {
    const struct fl__call *call;
    size_t reply_start;
    uint64_t pending; /* Units that are not charged yet. */
    bool is_refused;
};

#define FL__METER_BATCH 65536

static inline struct fl__meter fl__meter_begin(const struct fl__call *call)
{
    return (struct fl__meter){.call = call, .reply_start = call->reply != NULL ? call->reply->size : 0};
}

/* Charges what is pending. Each loop ends with this, before the call changes anything. */
bool fl__meter_flush(struct fl__meter *meter);
/* Takes back the reply so far, for a caller that writes an error itself. */
void fl__meter_abandon(struct fl__meter *meter);

FL_MUST_USE static inline bool fl__meter_add(struct fl__meter *meter, uint64_t units)
{
    meter->pending += units;
    return meter->pending < FL__METER_BATCH || fl__meter_flush(meter);
}

/* As fl__work_reserve(), for a loop that has a meter. */
FL_MUST_USE bool fl__meter_reserve(struct fl__meter *meter, uint64_t size);

/* Refuses a string above FL__VALUE_SIZE_MAX. A size that Redis refuses too, and any size in a legacy entry,
 * gets the ordinary error `redis_error`. */
void fl__work_refuse_string(const struct fl__call *call, uint64_t size, const char *redis_error);

/* ----------------------------------------------------------------------------------------- legacy entries */

/* Entries below FL__LIMITS_LEVEL count some of their work in bytes, up to FL__WORK_MAX. For all other calls
 * this does nothing. Neither the places that call it nor the amounts may ever change. */
FL_MUST_USE bool fl__work_charge_legacy(const struct fl__call *call, uint64_t size);
/* What all scripts of an entry below FL__LIMITS_LEVEL may take: about an instruction each, or 64 bytes of
 * memory. */
#define FL__SCRIPT_STEPS_MAX 20000000
#define FL__ELEMENT_WORK 4096 /* An element that is added or removed. */
#define FL__LOOK_WORK 256     /* An element that is looked for. */
#define FL__PASS_WORK 32      /* An element of a list that is passed. */
#define FL__CELL_WORK 8       /* A cell of the table of LCS. */
#define FL__DIGIT_WORK 2      /* A digit that is added. */

/* ------------------------------------------------------------------------------------------------- pauses */

/* Long loops report here the units that they have really done, at least once in a millisecond or so. This
 * changes no count and no result: it only lets the owner of the store pause the work. */
void fl__work_progress(struct fl__store *store, uint64_t units);
/* `pause` is called each time `interval` units of progress were reported. Until it returns, the store is in
 * the middle of a call: nobody may change it or read its keys. NULL: work never pauses. */
void fl__work_set_pause(struct fl__store *store, void (*pause)(void *owner), void *owner, uint64_t interval);

#endif

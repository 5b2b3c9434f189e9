/* work.h - the work of one entry or one read: how it is counted, where it is refused, and where it pauses.
 *
 * Every node applies every entry, so a limit cannot depend on a clock. Work is counted instead, in units.
 * From FL__LIMITS_LEVEL on, a unit stands for about one nanosecond of processor time. Older entries keep the
 * counts and the limits with which they were first applied. */
#ifndef FAIRLEAD_KEYSPACE_WORK_H
#define FAIRLEAD_KEYSPACE_WORK_H

#include "keyspace.h"

/* From this level on, all work and memory are counted, and an entry that exceeds a limit is rolled back. */
#define FL__LIMITS_LEVEL 8
#define FL__SCRIPT_TIME_DEFAULT_MS 2000
#define FL__REFUSAL_SIZE 320

struct fl__work {
    /* Units so far. `written` is the same on all nodes; `read` is what only the node that replies does. */
    uint64_t read, written;
    int64_t steps_left, steps_left_reading; /* For scripts: of the entry, and of its or others' reads. */
    uint32_t script_time_ms; /* The cluster's limit for the scripts of one entry or read, in counted time. */
    char refusal[FL__REFUSAL_SIZE]; /* The error of the first limit that the entry exceeded; empty: none. */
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

/* Long loops report here the units that they have really done, at least once in a millisecond or so. This
 * changes no count and no result: it only lets the owner of the store pause the work. */
void fl__work_progress(struct fl__store *store, uint64_t units);
/* `pause` is called each time `interval` units of progress were reported. Until it returns, the store is in
 * the middle of a call: nobody may change it or read its keys. NULL: work never pauses. */
void fl__work_set_pause(struct fl__store *store, void (*pause)(void *owner), void *owner, uint64_t interval);

#endif

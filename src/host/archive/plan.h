/* plan.h - decides which states a history can restore, and from which base (history.h).
 *
 * The state after an entry can be restored if the history has a base at that entry or before it, and all
 * entries in between. Three decisions of the cluster change what earlier entries mean:
 *
 *   - A skip drops the command of one entry. A base that may contain the command is not used. A restored log
 *     keeps the skip, even if it ends before the configuration that decided the skip.
 *   - A switch of releases ends the use of all earlier bases, except for the one that the switch names. So no
 *     build of a replica's program runs the writes of another release.
 *   - A switch may also void the last writes of the old release. A restore that would end among those entries
 *     ends before the first one, because the cluster never applied them.
 *
 * Invariant: a plan never keeps fewer entries than its target asks for, apart from those void entries. If the
 * history lacks something, the plan is refused, and names the nearest periods that can be restored. */
#ifndef FL_HOST_ARCHIVE_PLAN_H
#define FL_HOST_ARCHIVE_PLAN_H

#include "host/archive/history.h"

/* The state after each entry from `first` to `last` can be restored. */
struct fl__restore_period {
    fl_index first, last;
    uint64_t first_us; /* The date of the entry `first`; 0: it is not known. */
    uint64_t last_us;  /* The state after `last` was the cluster's state at this date; 0: it is not known. */
};

enum fl__restore_target_kind {
    FL__RESTORE_ALL,          /* All entries that the directory has. */
    FL__RESTORE_BEFORE_ENTRY, /* The entries before the one with the index `value`. */
    FL__RESTORE_BEFORE_DATE,  /* The entries before the first one whose date is `value` or later. */
};

struct fl__restore_target {
    enum fl__restore_target_kind kind;
    uint64_t value;
};

enum fl__restore_refusal {
    FL__RESTORE_POSSIBLE,
    FL__RESTORE_NO_BASE,   /* The history can restore no state at all. */
    FL__RESTORE_TOO_EARLY, /* The target is before the first period. */
    FL__RESTORE_TOO_LATE,  /* The target is after all that the history has ever had. */
    /* The entry after the period `earlier` is missing or damaged, or it opens a release that has no base
     * before the target. */
    FL__RESTORE_GAP,
};

struct fl__restore_plan {
    enum fl__restore_refusal refusal;
    /* If the restore is possible: */
    struct fl__history_base *base;
    fl_index last;  /* The last entry that is kept. */
    fl_index asked; /* The last entry that the target includes. The entries after `last` are void. */
    /* If it is refused: the nearest periods. `last` is 0 in a period that does not exist. */
    struct fl__restore_period earlier, later;
};

/* Replaces *period by the next one. Begin with a zeroed period. False: there is no further one. */
bool fl__restore_next_period(const struct fl__history *history, struct fl__restore_period *period);

/* Makes a plan, and reads its base and its entries. A damaged base is replaced by an older one, if the
 * entries allow that. Returns FL_OK also for a plan that is refused. The files for the states after
 * `earlier.last` and `later.first` have then been read, so both can be restored. Errors: FL_ECLUSTER as in
 * fl__history_read(), FL_ENOMEM, FL_ECANCELED. */
FL_MUST_USE int fl__restore_plan(struct fl__history *history, struct fl__restore_target target,
                                 struct fl__restore_plan *out);
/* Roughly how many bytes a restore of this plan reads. */
uint64_t fl__restore_plan_size(const struct fl__history *history, const struct fl__restore_plan *plan);

bool fl__restore_opens_release(const struct fl__history *history, fl_index index);
/* Whether a skip or a switch in this configuration forbids a base at this entry. */
bool fl__restore_is_void(const struct fl__roster *roster, fl_index index);

#endif

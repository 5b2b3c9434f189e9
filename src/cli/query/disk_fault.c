/* disk_fault.c - what a node reports about its own disk: see disk_fault.h. */
#include "cli/query/disk_fault.h"

#include "cli/query/survey.h"

#define SYNCS_MIN 20
#define VERY_SLOW_US 500000u /* One such sync counts, however few there were. */

bool fl__disk_has_syncs(const struct fl__view *view)
{
    return view->answers && view->vitals.syncs >= SYNCS_MIN;
}

uint64_t fl__disk_delay_us(const struct fl__view *view)
{
    const struct fl__vitals *vitals = &view->vitals;
    const uint64_t time_us = vitals->sync_wait_us > vitals->sync_us ? vitals->sync_wait_us : vitals->sync_us;
    return time_us >= (fl__disk_has_syncs(view) ? FL__SLOW_SYNC_US : VERY_SLOW_US) ? time_us : 0;
}

bool fl__disk_lacks_snapshot_space(const struct fl__view *view)
{
    if (fl__view_has(view, FL__FAULT(NO_INODES))) /* The kernel gives the same error for both. */
        return false;
    return view->snapshot_lacks_space && (view->snapshot_failed != 0 || view->outvoted != 0 || !view->ready);
}

const char *fl__disk_fault(const struct fl__view *view)
{
    const struct fl__fault_row *first = fl__faults_first(fl__view_faults(view), FL__SERVE_BESIDE_FIT);
    if (fl__view_has(view, FL__FAULT(DISK_HUNG)))
        return "hung";
    if (first == fl__fault_row(FL__NODE_FAULT_DISK_FULL) || fl__disk_lacks_snapshot_space(view))
        return "full";
    return fl__disk_delay_us(view) > 0 ? "slow" : NULL;
}

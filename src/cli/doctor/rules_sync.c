/* rules_sync.c - the rule of `doctor` about slow disks. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/disk_fault.h"

#define ODD_MEDIAN_US 2000u /* A median above this is compared with that of the fastest node. */
#define ODD_FACTOR 8

static bool is_slower_than_others(const struct fl__survey *survey, const struct fl__view *view)
{
    const uint64_t median_us = fl__disk_has_syncs(view) ? view->vitals.sync_p50_us : 0;
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++)
        if (median_us >= ODD_MEDIAN_US && fl__disk_has_syncs(other) &&
            median_us / ODD_FACTOR >= other->vitals.sync_p50_us)
            return true;
    return false;
}

void fl__rules_sync_slow(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    const struct fl__vitals *vitals = &view->vitals;
    const bool is_odd = is_slower_than_others(&exam->survey, view);
    const bool was_slow = fl__disk_has_syncs(view) &&
                          (is_odd || vitals->sync_p99_us >= FL__SLOW_SYNC_US || vitals->slow_disks > 0);
    const uint64_t delay_us = fl__disk_delay_us(view);
    if (!view->answers || fl__view_has(view, FL__FAULT(DISK_HUNG)) || (!was_slow && delay_us == 0))
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_SLOW_DISK, "the disk of %s is slow%s", fl__view_name(view),
                    is_odd ? ", compared with the others" : "");
    if (delay_us > 0)
        fl__finding_say(out, "now", "%s %s",
                        delay_us > vitals->sync_us ? "a sync has been running for" : "its last sync took",
                        FL__TIME_TEXT(delay_us));
    if (was_slow)
        fl__finding_say(
            out, "now",
            "since its start, its fsync latency is up to %s at the median, and up to %s at the 99th percentile",
            FL__TIME_TEXT(vitals->sync_p50_us), FL__TIME_TEXT(vitals->sync_p99_us));
    if (vitals->slow_disks > 0)
        fl__finding_say(out, "", "because of this it stepped down %u time%s in the last five minutes",
                        vitals->slow_disks, vitals->slow_disks == 1 ? "" : "s");
    fl__finding_say(out, "do",
                    "see what else uses this disk (iostat -x 1), and whether its volume is throttled");
}

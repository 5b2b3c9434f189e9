/* rules_disk.c - the rules of `doctor` about disks that are full, have damaged data, or have lost entries. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/disk_fault.h"

#include <string.h>

typedef unsigned long long ull;

/* A leader also knows of full disks whose nodes were not asked. */
void fl__rules_disk_full(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__view *leader = fl__survey_leading(&exam->survey);
    if (leader == NULL || leader->full_disks[0] == '\0' || fl__findings_include(out, FL__CODE_DISK_FULL, 0))
        return;
    fl__finding_add(out, FL__PROBLEM, FL__CODE_DISK_FULL, "%s", leader->full_disks);
    fl__finding_say(out, "do", "%s", fl__fault_row(FL__NODE_FAULT_DISK_FULL)->remedy);
}

/* ------------------------------------------------------------------------------------------------- damage */

bool fl__disk_had_damage(const struct fl__vitals *vitals)
{
    /* Parts of a snapshot that came back are told by their number alone. */
    return vitals->damaged_us > vitals->scrubbed_us || (vitals->scrubbed_us == 0 && vitals->mended > 0);
}

uint64_t fl__vitals_age_us(const struct fl__vitals *vitals, uint64_t wall_us)
{
    return vitals->wall_us > wall_us ? vitals->wall_us - wall_us : 0;
}

static void say_damage(struct fl__findings *out, const struct fl__vitals *vitals)
{
    if (vitals->scrub_found > 0)
        fl__finding_say(out, "now", "%s ago it was scrubbed: %llu part%s had changed",
                        FL__TIME_TEXT(fl__vitals_age_us(vitals, vitals->scrubbed_us)),
                        (ull)vitals->scrub_found, vitals->scrub_found == 1 ? "" : "s");
    if (vitals->damaged_us > vitals->scrubbed_us)
        fl__finding_say(out, "now", "%s ago it found damage in its log or in a snapshot",
                        FL__TIME_TEXT(fl__vitals_age_us(vitals, vitals->damaged_us)));
    else if (vitals->scrub_found == 0)
        fl__finding_say(out, "now", "it found damage in its snapshot when it started");
    if (vitals->unreadable > 0)
        fl__finding_say(out, "now", "entry %llu cannot be read, and is requested from the other members",
                        (ull)vitals->unreadable);
}

/* The node started from the snapshot before it, and has only that one now. */
static void add_bad_snapshot(const struct fl__exam *exam, const struct fl__view *view,
                             struct fl__findings *out)
{
    fl__finding_add(out, FL__WARNING, FL__CODE_SCRUBBED, "the newest snapshot of %s is damaged",
                    fl__view_name(view));
    fl__finding_say(out, "now",
                    "it could not load the snapshot of entry %llu, and got its state from older files",
                    (ull)view->snapshot);
    fl__finding_say(out, "do", "take a new snapshot: %s snapshot%s", exam->program, exam->options);
    fl__finding_say(out, "", "check the kernel's messages and the disk's counters: dmesg, smartctl -a");
}

/* What the weekly reading found, and what the node ran into. It is repaired from the other members' disks,
 * but the disk may go on so. Of a node that cannot work for it, another rule tells. */
void fl__rules_disk_damaged(const struct fl__exam *exam, const struct fl__view *view,
                            struct fl__findings *out)
{
    const struct fl__vitals *vitals = &view->vitals;
    bool is_open = vitals->unreadable > 0 && !view->damaged;
    bool was_open = fl__disk_had_damage(vitals) && !view->damaged;
    if (!view->answers || (vitals->scrub_found == 0 && !is_open && !was_open))
        return;
    if (view->unusable_snapshot != 0 && view->unusable_snapshot == view->snapshot && vitals->mended == 0 &&
        !is_open && vitals->scrub_found == 0) {
        add_bad_snapshot(exam, view, out);
        return;
    }
    bool is_whole = vitals->scrub_found == 0 && !is_open;
    fl__finding_add(out, is_whole ? FL__HINT : FL__WARNING, FL__CODE_SCRUBBED,
                    is_whole ? "%s has repaired damage on its disk" : "the disk of %s has damaged data",
                    fl__view_name(view));
    say_damage(out, vitals);
    if (is_open)
        fl__finding_say(out, "do", "start all members: one of them may have what is missing");
    fl__finding_say(out, "do", "check the kernel's messages and the disk's counters: dmesg, smartctl -a");
}

/* --------------------------------------------------------------------------------------------------- loss */

#define TOLD_US (UINT64_C(7) * 86400 * 1000000) /* For so long. */

/* A leader remembers what each member had acknowledged. */
void fl__rules_disk_lost(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    if (view->lost_ago_us == 0 || view->lost_ago_us >= TOLD_US)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_LOST, "%s came back with an older state of its disk",
                    fl__view_name(view));
    fl__finding_say(out, "now",
                    "%s ago it had entries up to %llu only, and had acknowledged entries up to %llu before",
                    FL__TIME_TEXT(view->lost_ago_us), (ull)view->lost_has, (ull)view->lost_had);
    fl__finding_say(out, "then", "if this happens while another node is down, writes can be lost");
    fl__finding_say(out, "do", "never restore an old copy of a data directory (docs/server/disks.md)");
    fl__absence_say_rejoin(out, exam, view, "", "if that was done, ");
    fl__finding_say(out, "", "otherwise suspect its disk: turn off its write cache, or replace it");
}

/* --------------------------------------------------------------------------------------------------- room */

#define KEPT_MAX 3 /* Two snapshots stay while the next one is written. */
#define TERMS_MANY 1000000

/* All members have the same state. A node with a small disk may never have saved it, so the newest snapshot
 * of any member counts. */
static uint64_t expected_snapshot_size(const struct fl__survey *survey, const struct fl__view *view)
{
    const struct fl__view *newest = view;
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++)
        newest = other->snapshot > newest->snapshot ? other : newest;
    return newest->snapshot_size;
}

static void add_past_shortage(const struct fl__exam *exam, const struct fl__view *view,
                              struct fl__findings *out)
{
    fl__finding_add(out, FL__WARNING, FL__CODE_LITTLE_ROOM,
                    "the disk of %s had no space for its last snapshot", fl__view_name(view));
    if (view->vitals.disk_free != 0)
        fl__finding_say(out, "now", "%s are free", FL__SIZE_TEXT(view->vitals.disk_free));
    fl__finding_say(out, "do", "if there is space now, take a snapshot: %s snapshot%s", exam->program,
                    exam->options);
    fl__finding_say(out, "", "otherwise free space on that disk first. Check df, df -i and the quotas");
}

/* A disk that is full has a finding of its own. */
void fl__rules_disk_room(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    const uint64_t size = expected_snapshot_size(&exam->survey, view);
    const struct fl__vitals *vitals = &view->vitals;
    const bool is_small =
        vitals->disk_free != 0 && (vitals->disk_free + vitals->snapshots_size) / KEPT_MAX < size;
    if (!view->answers || fl__view_has(view, FL__FAULT(DISK_FULL)))
        return;
    if (!is_small) {
        if (fl__disk_lacks_snapshot_space(view))
            add_past_shortage(exam, view, out);
        return;
    }
    fl__finding_add(out, FL__WARNING, FL__CODE_LITTLE_ROOM,
                    "the disk of %s has no space for another snapshot", fl__view_name(view));
    fl__finding_say(out, "now", "%s are free, and a snapshot needs about %s",
                    FL__SIZE_TEXT(vitals->disk_free), FL__SIZE_TEXT(size));
    fl__finding_say(out, "then", "without a new snapshot, the log grows up to its limit");
    fl__finding_say(
        out, "do",
        "free space on the disk of its data directory, or give it a larger one. There must be space for "
        "three snapshots beside the log");
}

/* All members have the same log: one finding is enough. */
void fl__rules_disk_terms(const struct fl__exam *exam, struct fl__findings *out)
{
    uint64_t terms = 0;
    for (unsigned i = 0; i < exam->survey.count; i++)
        if (exam->survey.views[i].answers && exam->survey.views[i].vitals.terms > terms)
            terms = exam->survey.views[i].vitals.terms;
    if (terms < TERMS_MANY)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_MANY_TERMS, "the log has very many terms");
    fl__finding_say(out, "now",
                    "there were %llu terms with a leader. Each takes space in memory and in every snapshot",
                    (ull)terms);
    fl__finding_say(out, "do", "find out why leaders change so often: %s events --since 1h%s", exam->program,
                    exam->options);
}

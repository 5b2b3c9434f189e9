/* rules_disk.c - the rules of `doctor` about disks that are full, have damaged data, or have lost entries. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"

#include <string.h>

typedef unsigned long long ull;

void fl__rules_disk_full(const struct fl__exam *exam, struct fl__findings *out)
{
    for (unsigned i = 0; i < exam->survey.count; i++) {
        const struct fl__view *view = &exam->survey.views[i];
        if (!view->answers || strcmp(view->full, "disk") != 0)
            continue;
        const bool leads = i == exam->survey.leader, is_told = leads && view->full_disks[0] != '\0';
        struct fl__finding *finding =
            fl__finding_add(out, FL__PROBLEM, FL__CODE_DISK_FULL, is_told ? "%s" : "the disk of %s is full",
                            is_told ? view->full_disks : fl__view_name(view));
        fl__finding_say(finding, "now", "there is no space for the next log file%s",
                        leads && !is_told ? " on this node, or on a majority of the nodes" : "");
        fl__finding_say(finding, "then", "writes through %s are refused. Reads work", fl__view_name(view));
        fl__finding_say(finding, "do",
                        "free space on the disk of the data directory. The node notices automatically");
        fl__finding_say(finding, "", "delete nothing in that directory");
    }
}

/* ------------------------------------------------------------------------------------------------- damage */

bool fl__disk_had_damage(const struct fl__vitals *vitals)
{
    /* Parts of a snapshot that came back are told by their number alone. */
    return vitals->damaged_us > vitals->scrubbed_us || (vitals->scrubbed_us == 0 && vitals->mended > 0);
}

static const char *since(const struct fl__vitals *vitals, uint64_t wall_us, char out[32])
{
    fl__value_time_text(vitals->wall_us > wall_us ? vitals->wall_us - wall_us : 0, out, 32);
    return out;
}

static void say_damage(struct fl__finding *finding, const struct fl__vitals *vitals)
{
    char ago[32];
    if (vitals->scrub_found > 0)
        fl__finding_say(finding, "now", "%s ago it was scrubbed: %llu part%s had changed",
                        since(vitals, vitals->scrubbed_us, ago), (ull)vitals->scrub_found,
                        vitals->scrub_found == 1 ? "" : "s");
    if (vitals->damaged_us > vitals->scrubbed_us)
        fl__finding_say(finding, fl__finding_label(finding),
                        "%s ago it found damage in its log or in a snapshot",
                        since(vitals, vitals->damaged_us, ago));
    else if (vitals->scrub_found == 0)
        fl__finding_say(finding, "now", "it found damage in its snapshot when it started");
    if (vitals->unreadable > 0)
        fl__finding_say(finding, fl__finding_label(finding),
                        "entry %llu cannot be read, and is requested from the other members",
                        (ull)vitals->unreadable);
}

/* The node started from the snapshot before it, and has only that one now. */
static void add_bad_snapshot(const struct fl__exam *exam, const struct fl__view *view,
                             struct fl__findings *out)
{
    struct fl__finding *finding = fl__finding_add(
        out, FL__WARNING, FL__CODE_SCRUBBED, "the newest snapshot of %s is damaged", fl__view_name(view));
    fl__finding_say(finding, "now",
                    "it could not load the snapshot of entry %llu, and got its state from older files",
                    (ull)view->snapshot);
    fl__finding_say(finding, "do", "take a new snapshot: %s snapshot%s", exam->program, exam->options);
    fl__finding_say(finding, "", "check the kernel's messages and the disk's counters: dmesg, smartctl -a");
}

/* What the weekly reading found, and what the node ran into. It is repaired from the other members' disks,
 * but the disk may go on so. Of a node that cannot work for it, another rule tells. */
void fl__rules_disk_damaged(const struct fl__exam *exam, struct fl__findings *out)
{
    for (unsigned i = 0; i < exam->survey.count; i++) {
        const struct fl__view *view = &exam->survey.views[i];
        const struct fl__vitals *vitals = &view->vitals;
        bool is_open = vitals->unreadable > 0 && !view->damaged;
        bool was_open = fl__disk_had_damage(vitals) && !view->damaged;
        if (!view->answers || (vitals->scrub_found == 0 && !is_open && !was_open))
            continue;
        if (view->unusable_snapshot != 0 && view->unusable_snapshot == view->snapshot &&
            vitals->mended == 0 && !is_open && vitals->scrub_found == 0) {
            add_bad_snapshot(exam, view, out);
            continue;
        }
        bool is_whole = vitals->scrub_found == 0 && !is_open;
        struct fl__finding *finding = fl__finding_add(
            out, is_whole ? FL__HINT : FL__WARNING, FL__CODE_SCRUBBED,
            is_whole ? "%s has repaired damage on its disk" : "the disk of %s has damaged data",
            fl__view_name(view));
        say_damage(finding, vitals);
        if (!is_whole)
            fl__finding_say(finding, "then",
                            "the node repairs this from the other members; but it may happen again");
        if (is_open)
            fl__finding_say(finding, "do", "start all members: one of them may have what is missing");
        fl__finding_say(finding, is_open ? "" : "do",
                        "check the kernel's messages and the disk's counters: dmesg, smartctl -a");
    }
}

/* --------------------------------------------------------------------------------------------------- loss */

#define TOLD_US (UINT64_C(7) * 86400 * 1000000) /* For so long. */

bool fl__disk_has_lost(const struct fl__view *view)
{
    return view->lost_ago_us != 0 && view->lost_ago_us < TOLD_US;
}

/* A leader remembers what each member had acknowledged. */
void fl__rules_disk_lost(const struct fl__exam *exam, struct fl__findings *out)
{
    for (unsigned i = 0; i < exam->survey.count; i++) {
        const struct fl__view *view = &exam->survey.views[i];
        char ago[32];
        if (!fl__disk_has_lost(view))
            continue;
        fl__value_time_text(view->lost_ago_us, ago, sizeof ago);
        struct fl__finding *finding =
            fl__finding_add(out, FL__WARNING, FL__CODE_LOST, "%s came back with an older state of its disk",
                            fl__view_name(view));
        fl__finding_say(
            finding, "now",
            "%s ago it had entries up to %llu only, and had acknowledged entries up to %llu before", ago,
            (ull)view->lost_has, (ull)view->lost_had);
        fl__finding_say(finding, "then",
                        "it gets them again from the leader. But if this happens while another node is down, "
                        "acknowledged writes can be lost");
        fl__finding_say(finding, "do", "never restore an old copy of a data directory (docs/disks.md)");
        fl__absence_say_rejoin(finding, exam, view, "", "if that was done, ");
        fl__finding_say(
            finding, "",
            "otherwise its disk loses writes after fsync: turn off its write cache, or replace it");
    }
}

/* --------------------------------------------------------------------------------------------------- room */

#define KEPT_MAX 3 /* Two snapshots stay while the next one is written. */
#define TERMS_MANY 1000000

/* A disk that is full has a finding of its own. */
void fl__rules_disk_room(const struct fl__exam *exam, struct fl__findings *out)
{
    for (unsigned i = 0; i < exam->survey.count; i++) {
        const struct fl__view *view = &exam->survey.views[i];
        const struct fl__vitals *vitals = &view->vitals;
        char size[32], room[32];
        if (!view->answers || vitals->disk_free == 0 || strcmp(view->full, "disk") == 0 ||
            (vitals->disk_free + vitals->snapshots_size) / KEPT_MAX >= view->snapshot_size)
            continue;
        fl__value_size_text(vitals->disk_free, room, sizeof room);
        fl__value_size_text(view->snapshot_size, size, sizeof size);
        struct fl__finding *finding =
            fl__finding_add(out, FL__WARNING, FL__CODE_LITTLE_ROOM,
                            "the disk of %s has no space for another snapshot", fl__view_name(view));
        fl__finding_say(finding, "now", "%s are free, and its newest snapshot has %s", room, size);
        fl__finding_say(
            finding, "then",
            "without a new snapshot the log is not compacted: it grows up to --log-max, and then writes are "
            "refused");
        fl__finding_say(
            finding, "do",
            "free space on the disk of its data directory, or give it a larger one. There must be space for "
            "three snapshots beside the log");
    }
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
    struct fl__finding *finding =
        fl__finding_add(out, FL__WARNING, FL__CODE_MANY_TERMS, "the log has very many terms");
    fl__finding_say(finding, "now",
                    "there were %llu terms with a leader. Each takes space in memory and in every snapshot",
                    (ull)terms);
    fl__finding_say(finding, "do", "find out why leaders change so often: %s events --since 1h%s",
                    exam->program, exam->options);
}

/* early_markers.c - saves the state of a replica sooner than the growth of its log would: see
 * early_markers.h. */
#include "host/snapshot/early_markers.h"

#include "host/common/backoff.h"
#include "host/node/host.h"
#include "host/node/internal_entries.h"
#include "host/node/level.h"
#include "host/node/reads.h"
#include "host/node/snapshot_files.h"
#include "host/snapshot/save.h"

#define FIRST_PAUSE_US ((fl_time_us)1000000)
#define REPLAY_US ((fl_time_us)10000000) /* A replay that takes so long is worth an early snapshot. */
#define COMPARISON_SHARE 100             /* Comparisons take at most a hundredth of the time. */
#define SNAPSHOT_SHARE 10 /* Early snapshots, and repeated saves, take at most a tenth of it. */
#define SAVED_PER_US 20   /* Bytes. This speed is assumed until a save has been measured. */
#define EXPIRY_US ((fl_time_us)300000000) /* Of the measurement of one slow save. */

/* The duration of the save before the last one. Without that measurement, a process must assume that all of
 * the log that it started with is in the state. */
static fl_time_us estimate_earlier_save(const struct fl_node *node)
{
    if (node->snapshots.early.earlier_save_us != 0)
        return node->snapshots.early.earlier_save_us;
    return (fl__snapshot_files_newest(node).size + node->snapshots.grown_at_start) / SAVED_PER_US;
}

fl_time_us fl__early_estimate_save(const struct fl_node *node)
{
    const struct fl__early *early = &node->snapshots.early;
    const fl_time_us earlier_us = estimate_earlier_save(node);
    if (early->save_us == 0)
        return earlier_us;
    /* A save that met a pause of the process would put off the next measurement for hours. So one slow save
     * alone counts only for some minutes. */
    const bool has_expired = early->save_us > earlier_us && node->now - early->saved_at >= EXPIRY_US;
    return has_expired ? earlier_us : early->save_us;
}

void fl__early_note_change(struct fl_node *node, fl_time_us apply_us, bool is_new)
{
    struct fl__early *early = &node->snapshots.early;
    early->apply_us += apply_us;
    if (early->changed_at == 0)
        early->changed_at = node->now;
    if (is_new) /* A new process may run other code, so its first writes are compared soon. */
        early->pause_us = 0;
}

void fl__early_note_marker(struct fl_node *node)
{
    struct fl__early *early = &node->snapshots.early;
    const uint32_t kind = node->snapshots.marked_kind;
    early->changed_at = 0;
    early->marked_at = node->now;
    early->pause_us = fl__backoff(early->pause_us, FIRST_PAUSE_US);
    if (kind != FL__INTERNAL_ENTRY_COMPARISON) /* A comparison writes no file, so it shortens no replay. */
        early->apply_us = 0;
    if (kind == FL__INTERNAL_ENTRY_MARKER)
        early->owes_regular = true;
}

/* If the last regular marker has yielded no file, this snapshot stands in for that one, and releases log. */
static void save_file(struct fl_node *node)
{
    if (!node->snapshots.early.owes_regular)
        fl__wal_expect_early(node->wal, node->applier.applied);
    fl__save_begin(node);
}

void fl__early_save(struct fl_node *node, bool may_write)
{
    const struct fl__machine_report *report = &node->machine_report;
    /* A suspect state must not displace a snapshot that may still be good. */
    const bool is_suspect =
        report->differs != 0 || report->overruled != 0 || node->snapshots.quarantine.outvoted != 0;
    if (node->snapshots.marked_kind == FL__INTERNAL_ENTRY_EARLY_MARKER && !is_suspect) {
        if (may_write)
            save_file(node);
    } else if (fl__reads_is_ready(node) && fl__node_is_sure(node)) { /* A replay passes old comparisons. */
        fl__save_for_comparison(node);
    }
}

static bool is_any_member_asking(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && slot->state.wants_comparison)
            return true;
    }
    return node->snapshots.mismatch.is_asking;
}

bool fl__early_is_comparison_wanted(const struct fl_node *node)
{
    return is_any_member_asking(node) && node->now >= node->snapshots.early.grants_at &&
           !fl__level_is_below_floor(node);
}

void fl__early_note_appended(struct fl_node *node, bool was_wanted)
{
    node->snapshots.early.appended = node->status.last;
    if (was_wanted)
        node->snapshots.early.grants_at = node->now + FIRST_PAUSE_US;
}

/* Whether the log takes these markers, and the members have finished with the last one. */
static bool can_take_marker(const struct fl_node *node)
{
    const bool is_last_applied = node->applier.applied >= node->snapshots.early.appended;
    return is_last_applied && !node->snapshots.is_saving && !fl__level_is_below_floor(node);
}

uint32_t fl__early_find_due_marker(const struct fl_node *node)
{
    const struct fl__early *early = &node->snapshots.early;
    const bool has_changed = early->changed_at != 0;
    const bool is_replay_slow = early->apply_us >= REPLAY_US;
    if (!has_changed && !is_replay_slow)
        return FL__EARLY_NO_MARKER;
    /* The wait after the first change lets one marker cover a burst of writes. */
    if (node->now < early->changed_at + FIRST_PAUSE_US || !can_take_marker(node))
        return FL__EARLY_NO_MARKER;
    const fl_time_us save_us = fl__early_estimate_save(node);
    if (is_replay_slow && early->apply_us / SNAPSHOT_SHARE >= save_us)
        return FL__INTERNAL_ENTRY_EARLY_MARKER;
    const fl_time_us paused_since = early->marked_at != 0 ? early->marked_at : fl__level_opened_at(node);
    const fl_time_us paused_us = node->now - paused_since;
    const bool has_paused_enough = paused_us >= early->pause_us && paused_us / COMPARISON_SHARE >= save_us;
    return has_changed && has_paused_enough ? FL__INTERNAL_ENTRY_COMPARISON : FL__EARLY_NO_MARKER;
}

/* A save without a marker needs a usable state, and a moment between two entries. */
static bool can_save_without_marker(const struct fl_node *node)
{
    return node->applier.applying == FL__APPLYING_NOTHING && fl__node_is_sure(node) &&
           !node->snapshots.is_noting;
}

void fl__early_maybe_save_again(struct fl_node *node)
{
    struct fl__early *early = &node->snapshots.early;
    const bool is_replica = node->machine_report.watch != NULL;
    if (!is_replica)
        return;
    const bool has_failed = node->machine_report.snapshot_failed != 0;
    if (!has_failed)
        early->retry_pause_us = 0;
    /* Each turn puts the retry off, until a save has failed and ended. The pause counts from then. */
    if (!has_failed || fl__save_is_busy(node)) {
        const fl_time_us least_us = SNAPSHOT_SHARE * early->save_us;
        early->retry_at =
            node->now + (least_us > FIRST_PAUSE_US ? least_us : FIRST_PAUSE_US) + early->retry_pause_us;
    }
    if (node->now < early->retry_at || !can_save_without_marker(node))
        return;
    early->retry_pause_us = fl__backoff(early->retry_pause_us, FIRST_PAUSE_US);
    early->retry_at = node->now + early->retry_pause_us;
    if (fl__snapshot_files_newest(node).index >= node->machine_report.snapshot_failed)
        early->owes_file = false; /* A received snapshot has taken the place of the one that failed. */
    if (early->owes_file)
        save_file(node);
    else
        fl__save_for_comparison(node); /* That is enough to show whether the machine can save again. */
}

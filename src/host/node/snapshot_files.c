/* snapshot_files.c - notes, installs and deletes the snapshots on this node's disk.
 *
 * Two are kept, and the log since the older one. If one of the two is damaged the other remains, and a member
 * that receives the older one can continue from the log.
 *
 * The order is fixed: a new file is complete and durable, then the log notes it, and only then is the file
 * that it replaces deleted. So there may be more files than are needed, but never fewer. Any older file that
 * is not noted is deleted, except one that an early snapshot has displaced. */
#include "host/node/snapshot_files.h"

#include "host/common/module.h"
#include "host/node/configuration.h"
#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/node/internal_entries.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ------------------------------------------------------------------------------------- what the log holds */

struct fl__snapshot_id fl__snapshot_files_newest(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    return kept[0];
}

struct fl__snapshot_id fl__snapshot_files_offered(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    const fl_index older = kept[1].index;
    return kept[node->snapshots.is_on_disk && older > 0 && older >= node->owner.first &&
                older >= fl__wal_compacted(node->wal)];
}

uint64_t fl__snapshot_files_state_size(const struct fl_node *node)
{
    return node->snapshots.is_on_disk ? node->snapshots.on_disk.size : fl__snapshot_files_newest(node).size;
}

static fl_index find_older(const struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    return kept[1].index;
}

fl_term fl__snapshot_files_term_at(void *context, fl_index index)
{
    const struct fl_node *node = context;
    const struct fl__snapshot_state *snapshots = &node->snapshots;
    if (index > snapshots->installed.index || !snapshots->runs)
        return fl__wal_term_at(node->wal, index);
    uint32_t low = 0, high = snapshots->run_count;
    while (low + 1 < high) {
        uint32_t middle = low + (high - low) / 2;
        if (snapshots->runs[middle].first <= index)
            low = middle;
        else
            high = middle;
    }
    return snapshots->runs[low].term;
}

static void drop_runs(struct fl__snapshot_state *snapshots)
{
    free(snapshots->runs);
    snapshots->runs = NULL;
    snapshots->run_count = 0;
}

void fl__snapshot_files_taken(struct fl_node *node)
{
    drop_runs(&node->snapshots);
}

/* ----------------------------------------------------------------------------------------------- removing */

/* Looks for one obsolete file. A file that is newer than the noted ones stays: it is being written, is about
 * to be noted, or becomes obsolete with a later snapshot. */
static void on_name(void *context, const char *name)
{
    struct fl_node *node = context;
    struct fl__snapshot_state *snapshots = &node->snapshots;
    struct fl__snapshot_id kept[2];
    fl_index index;
    bool is_part;
    if (node->is_closing || !fl__snapshot_parse_name(name, &index, &is_part))
        return;
    fl__wal_snapshots(node->wal, kept);
    /* A partial file up to the applied entry may be this node's own, or that of a repair. */
    const bool is_abandoned = is_part && (index > node->applier.applied ? index < snapshots->first_part
                                                                        : index < snapshots->own_part &&
                                                                              index != snapshots->first_part);
    const bool is_kept = index == kept[1].index || index == fl__wal_displaced(node->wal);
    if (!is_abandoned && (index >= kept[0].index || (!is_part && is_kept)))
        return;
    snapshots->victim = index;
    snapshots->victim_is_part = is_part;
}

static void sweep(struct fl_node *node);

static void on_removed(struct fl_io_op *op)
{
    struct fl_node *node = op->owner;
    node->snapshots.is_sweeping = false;
    if (op->result >= 0) /* After a failure, the next snapshot sweeps again. */
        sweep(node);
    fl__node_wake(node);
}

/* The majority may be wrong too, so the last outvoted state stays for the operator. */
static void keep_as_evidence(struct fl_node *node, const char *path)
{
    char kept[FL__PATH_MAX];
    (void)snprintf(kept, sizeof kept, "%s/snapshot-outvoted", node->directory);
    node->snapshots.quarantine.evidence = 0;
    fl__say(&node->log, FL_LOG_WARN, "keeps its outvoted state as the backup %s", kept);
    node->io->vtable->rename(node->io, &node->snapshots.sweep, path, kept);
}

static void on_listed(struct fl_io_op *op)
{
    struct fl_node *node = op->owner;
    struct fl__snapshot_state *snapshots = &node->snapshots;
    char path[FL__PATH_MAX];
    if (op->result < 0 || snapshots->victim == 0 || node->is_closing) {
        snapshots->is_sweeping = false;
        fl__node_wake(node);
        return;
    }
    fl__snapshot_path(node->directory, snapshots->victim, snapshots->victim_is_part, path, sizeof path);
    snapshots->sweep = (struct fl_io_op){.done = on_removed, .owner = node};
    if (snapshots->victim == snapshots->quarantine.evidence && !snapshots->victim_is_part)
        keep_as_evidence(node, path);
    else
        node->io->vtable->unlink(node->io, &snapshots->sweep, path);
}

static void sweep(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    if (snapshots->is_sweeping || node->is_closing)
        return;
    snapshots->is_sweeping = true;
    snapshots->wants_sweep = false;
    snapshots->swept_older = find_older(node);
    snapshots->victim = 0;
    snapshots->sweep = (struct fl_io_op){.done = on_listed, .owner = node};
    node->io->vtable->list(node->io, &snapshots->sweep, node->directory, on_name, node);
}

void fl__snapshot_files_drop_parts(struct fl_node *node, fl_index below)
{
    node->snapshots.first_part = below;
    node->snapshots.wants_sweep = true;
    sweep(node);
}

void fl__snapshot_files_need_space(struct fl_node *node, enum fl__shortage shortage)
{
    if (node->is_closing)
        return; /* The node needs no more space, and its log may be closed already. */
    node->snapshots.shortage = shortage;
    node->machine_report.lacks_space = true;
    node->snapshots.wants_sweep = true;
    fl__wal_give_way(node->wal);
}

/* ------------------------------------------------------------------------------------------ new snapshots */

static void note_next(struct fl_node *node);

static void on_noted(void *context, int result)
{
    struct fl_node *node = context;
    struct fl__snapshot_state *snapshots = &node->snapshots;
    snapshots->is_noting = false;
    node->machine_report.lacks_space &= result != FL_OK;
    if (result != FL_OK && !node->is_closing)
        fl__say(&node->log, FL_LOG_WARN, "a snapshot could not be recorded, and is not used: %s",
                fl_error_text(result));
    if (!node->is_closing) {
        sweep(node);
        note_next(node);
    }
    fl__node_wake(node);
}

static void note_next(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    const struct fl__snapshot_id next = snapshots->next;
    if (snapshots->is_noting || next.index == 0)
        return;
    snapshots->next.index = 0;
    if (next.index <= fl__snapshot_files_newest(node).index)
        return;
    snapshots->is_noting = true;
    fl__wal_snapshot(node->wal, &next, on_noted, node);
}

void fl__snapshot_files_add(struct fl_node *node, const struct fl__snapshot_id *snapshot)
{
    if (snapshot->index > node->snapshots.next.index)
        node->snapshots.next = *snapshot;
    note_next(node);
}

void fl__snapshot_files_cut_log(struct fl_node *node)
{
    const struct fl__snapshot_id newest = fl__snapshot_files_newest(node);
    if (newest.index > 0) {
        node->snapshots.is_noting = true;
        fl__wal_snapshot(node->wal, &newest, on_noted, node);
    }
}

/* The snapshot has replaced the whole log. Resets all that was derived from the old log. */
static void follow(struct fl_node *node, const struct fl__snapshot_id *snapshot,
                   const struct fl__snapshot_head *head, struct fl_run *runs)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    drop_runs(snapshots);
    snapshots->installed = *snapshot;
    snapshots->runs = runs;
    snapshots->run_count = head->run_count;
    fl__cache_truncate(node->cache, 1);
    fl__wall_cut(&node->wall, 1);
    if (fl__wall_begin(&node->wall, head->index, head->wall_ahead_us) != FL_OK)
        fl__node_fail(node, "memory ran out for the log's wall-clock records; give it more, then start the "
                            "node again");
    fl__clock_restore(&node->clock, head->time_us);
    fl__snapshot_files_keep(node, head->configuration);
    node->applier.resume.base_index = head->index;
    node->applier.resume.base_us = head->time_us;
    node->damaged = 0;
}

/* The log stays. The snapshot supplies the configuration and the date offset, which damage may have
 * hidden. */
static void learn(struct fl_node *node, const struct fl__snapshot_head *head, const struct fl__roster *roster)
{
    fl__configuration_learn(node, roster);
    fl__snapshot_files_keep(node, head->configuration);
    if (fl__wall_learn(&node->wall, head->index, head->wall_ahead_us) != FL_OK)
        fl__node_fail(node, "memory ran out for the log's wall-clock records; give it more, then start the "
                            "node again");
}

bool fl__snapshot_files_awaits_file(const struct fl_node *node)
{
    if (node->machine_state.phase == FL__PHASE_FETCHING)
        return true;
    /* In these cases the node keeps its state usable while it fetches the next one, or has no state. */
    return fl__machine_state_has(&node->machine_state, FL__REASON_COPY_REQUESTED) ||
           node->release.mode == FL__RELEASE_STANDS_BY || node->options.is_witness;
}

void fl__snapshot_files_install(struct fl_node *node, const struct fl__snapshot_id *snapshot,
                                const struct fl__snapshot_head *head)
{
    struct fl__roster *roster = &node->scratch->decoded[0];
    struct fl_member list[FL_MEMBERS_MAX];
    bool replaced;
    struct fl_run *runs = malloc(head->run_count * sizeof *runs);
    if (!runs || fl__roster_from_entry(head->configuration, roster) != FL_OK) {
        free(runs);
        return; /* It will be offered again. */
    }
    memcpy(runs, head->runs, head->run_count * sizeof *runs);
    const struct fl_snapshot told = {.index = head->index,
                                     .term = head->term,
                                     .runs = runs,
                                     .run_count = head->run_count,
                                     .members = fl__roster_members(roster, list)};
    int result = fl_raft_install(node->raft, fl__node_now(node), &told, &replaced);
    if (result == FL_ESTALE && fl__snapshot_files_awaits_file(node) &&
        fl_raft_term_at(node->raft, head->index) == head->term) {
        fl_raft_found(node->raft, node->now, &told.members); /* Only the state machine needs this snapshot. */
        result = FL_OK;
    }
    if (result == FL_OK && replaced) {
        follow(node, snapshot, head, runs);
        fl__configuration_use(node, roster);
        fl__roster_clear(&node->previous); /* It belonged to the old log; the core has none either. */
        runs = NULL;
    }
    free(runs);
    if (result == FL_OK && !replaced) {
        learn(node, head, roster);
        fl__snapshot_files_add(node, snapshot);
    }
    if (result != FL_OK && result != FL_ESTALE)
        fl__say(&node->log, FL_LOG_WARN, "does not use the snapshot of entry %llu that it received: %s",
                (unsigned long long)head->index, fl_error_text(result));
    node->snapshots.installs += result == FL_OK;
    fl__core_status_update(node);
    fl__node_wake(node);
}

/* ------------------------------------------------------------------------------------------------ entries */

void fl__snapshot_files_applied(struct fl_node *node, struct fl__entry *entry)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    if (entry->kind == FL_ENTRY_CONFIGURATION) {
        fl__entry_release(snapshots->configuration);
        snapshots->configuration = fl__entry_hold(entry);
        if (node->snapshots.on_configuration)
            node->snapshots.on_configuration(node, false);
    }
    snapshots->marked_kind = fl__internal_entry_kind_of(entry);
    snapshots->is_marked = fl__internal_entry_is_marker(snapshots->marked_kind);
}

void fl__snapshot_files_found(struct fl_node *node)
{
    const struct fl__wal_recovered *found = &node->found;
    node->snapshots.found[0] = found->configuration ? fl__entry_hold(found->configuration) : NULL;
    node->snapshots.found[1] = found->previous ? fl__entry_hold(found->previous) : NULL;
}

/* Whether the hole may be a configuration or a date offset. No other NOOP entry has the size of the
 * latter. */
static bool may_tell(const struct fl__log_hole *hole)
{
    return !hole->is_known || hole->kind == FL_ENTRY_CONFIGURATION ||
           (hole->kind == FL_ENTRY_NOOP && hole->size == FL__ENVELOPE_SIZE + FL__DATE_SIZE);
}

const struct fl__log_hole *fl__snapshot_files_untold(const struct fl_node *node, fl_index last)
{
    const struct fl__log_hole *hole;
    for (uint32_t k = 0; (hole = fl__wal_hole(node->wal, k)) && hole->index <= last; k++) {
        if (may_tell(hole) && !hole->is_filled && hole->index > node->status.compacted &&
            fl_raft_term_at(node->raft, hole->index) == hole->term)
            return hole;
    }
    return NULL;
}

void fl__snapshot_files_keep(struct fl_node *node, struct fl__entry *configuration)
{
    struct fl__entry **found = node->snapshots.found;
    uint32_t k = 0;
    while (k < 2 && found[k] && found[k]->index > configuration->index)
        k++;
    if (k == 2)
        return;
    const bool takes_place = found[k] && found[k]->index == configuration->index;
    fl__entry_release(found[takes_place ? k : 1]);
    if (k == 0 && !takes_place)
        found[1] = found[0];
    found[k] = fl__entry_hold(configuration);
}

/* A configuration found at the start may have been truncated and replaced since, so its term is checked. */
static struct fl__entry *find_configuration(struct fl_node *node, fl_index index)
{
    for (int k = 0; k < 2; k++) {
        struct fl__entry *found = node->snapshots.found[k];
        if (found && found->index == index && found->term == fl_raft_term_at(node->raft, index))
            return found;
    }
    return fl__node_cached(node, index);
}

void fl__snapshot_files_resumed(struct fl_node *node, fl_index index)
{
    const struct fl__roster *roster = node->roster.index <= index ? &node->roster : &node->previous;
    bool is_known = roster->index > 0 && roster->index <= index;
    struct fl__entry *entry = is_known ? find_configuration(node, roster->index) : NULL;
    fl__entry_release(node->snapshots.configuration);
    node->snapshots.configuration = entry ? fl__entry_hold(entry) : NULL;
    if (node->snapshots.on_configuration)
        node->snapshots.on_configuration(node, true);
}

void fl__snapshot_files_look(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    const fl_index first = node->owner.first, gone = fl__wal_compacted(node->wal);
    /* The entries of a predecessor cluster are never sent, so the core must consider them compacted. */
    const fl_index compacted = first > gone && first <= node->status.commit ? first : gone;
    if (!snapshots->runs && gone >= snapshots->installed.index)
        snapshots->installed.index = 0;
    if (!snapshots->is_started || snapshots->wants_sweep || snapshots->swept_older != find_older(node)) {
        snapshots->is_started = true;
        sweep(node);
    }
    if (node->raft && compacted > snapshots->told) {
        snapshots->told = compacted;
        fl_raft_compacted(node->raft, compacted);
    }
}

static void release(struct fl_node *node)
{
    drop_runs(&node->snapshots);
    fl__entry_release(node->snapshots.configuration);
    fl__entry_release(node->snapshots.found[0]);
    fl__entry_release(node->snapshots.found[1]);
}

static bool is_busy(const struct fl_node *node)
{
    return node->snapshots.is_sweeping || node->snapshots.is_noting;
}

const struct fl__module fl__snapshot_files_module = {
    .is_busy = is_busy,
    .release = release,
};

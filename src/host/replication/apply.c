/* apply.c - committed entries to the state machine, in log order, each once in a process's life.
 *
 * Most are in the cache; those of a log that was there at the start, or that the cache had to let go, are
 * read from disk in pieces. One turn of the loop applies a bounded amount, and ends where it takes long, so
 * that neither a long log being replayed nor long work for the machine keeps a heartbeat waiting.
 *
 * The log's time is made monotone here, on each node alike: an entry counts with the highest time up to
 * it.
 *
 * A machine may keep an entry: because it takes long, or because it cannot apply it now. Nothing further is
 * handed out then, and all else goes on.
 *
 *     [ nothing ] --apply()--> [ now ] --returns----------> applied
 *                       ^         +--fl_node_hold()--> [ held ] --go on, applied--> applied
 *                       |                                 +------go on, not applied--> [ again ]
 *                       +-----------------------------------------------------------------+
 */
#include "host/replication/apply.h"

#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/quota.h"
#include "host/node/snapshot_files.h"
#include "host/replication/crashes.h"
#include "host/replication/fatal.h"
#include "host/replication/forward.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOAD_ENTRIES 1024
#define LOAD_SIZE ((uint64_t)4 << 20)
#define CLAIM_SIZE ((uint64_t)1 << 20) /* Covers a read's buffer and its entries, unless one is large. */
#define COMING 8                       /* Entries ahead of the one being applied. */
#define TAIL_PART 256 /* This fraction of cache_size stays cached even if all members have it. */
#define GROUP_TAIL_PART 4096

void fl__apply_commit(struct fl_node *node, fl_index commit)
{
    struct fl__applier *applier = &node->applier;
    applier->commit = commit;
    /* A mark opens its batch: it may speak only of what earlier batches hold. */
    fl__wal_commit_hint(node->wal, commit < node->status.durable ? commit : node->status.durable);
    if (applier->mark == 0 && commit > applier->applied) {
        applier->mark = commit;
        applier->marked_at = node->now;
    }
}

fl_index fl__apply_limit(const struct fl_node *node)
{
    const fl_index commit = node->applier.commit, synced = node->status.synced;
    return synced < commit && fl__wal_may_block(node->wal) ? synced : commit;
}

static void drop(struct fl__loaded *loaded)
{
    for (uint32_t k = 0; k < loaded->count; k++)
        fl__entry_release(loaded->entries[k]);
    free(loaded->entries);
    *loaded = (struct fl__loaded){0};
}

static void release_entries(struct fl_node *node)
{
    drop(&node->applier.loaded[0]);
    drop(&node->applier.loaded[1]);
    fl__entry_release(node->applier.entry);
    free(node->applier.ended_batch);
}

void fl__apply_restart(struct fl_node *node, fl_index applied, uint64_t time_us)
{
    struct fl__applier *applier = &node->applier;
    drop(&applier->loaded[0]);
    drop(&applier->loaded[1]);
    applier->applied = applied;
    applier->time_us = time_us;
    applier->resumed = 0;
    applier->mark = 0;
    node->release.loaded = applied;
    node->release.written = node->release.blocked = 0;
    fl__fatal_loaded(node);
}

/* ------------------------------------------------------------------------------------------ from the disk */

static void on_loaded(struct fl__wal_read *read)
{
    struct fl_node *node = read->owner;
    struct fl__applier *applier = &node->applier;
    struct fl__loaded *loaded = &applier->loaded[applier->loaded[0].count > 0];
    applier->is_loading = false;
    drop(loaded);
    *loaded = (struct fl__loaded){read->entries, read->entry_count, read->first};
    if (fl__node_has_lost(node, read) && !node->is_closing)
        fl__node_fail(node, "entry %llu of its log could not be read: %s; check the disk under %s",
                      (unsigned long long)read->first, fl_error_text(read->result), node->directory);
    node->is_dirty = true; /* Otherwise it is tried again. */
}

/* What is behind a hole is read once that is mended. */
static fl_index last_readable(const struct fl_node *node, fl_index first, fl_index last)
{
    const struct fl__log_hole *hole;
    for (uint32_t k = 0; (hole = fl__wal_hole(node->wal, k)) && hole->index <= last; k++)
        if (hole->index >= first)
            return hole->index - 1;
    return last;
}

static void on_granted(struct fl__quota_claim *claim);

/* Whether the node may read now. A group needs a claim for that, which lasts until the entries are
 * applied. */
static bool claim_memory(struct fl_node *node)
{
    if (!node->share.budget)
        return true;
    struct fl__quota_claim *claim = fl__claim_next(node, NULL, NULL);
    if (claim && node->applier.loaded[0].count == 0)
        return claim->state != FL__CLAIM_WAITING;
    drop(&node->applier.loaded[0]);
    fl__claim_end(claim);
    claim = malloc(sizeof *claim);
    if (!claim)
        return false;
    *claim = (struct fl__quota_claim){.node = node, .size = CLAIM_SIZE, .on_granted = on_granted};
    return fl__claim_begin(claim) && claim->state != FL__CLAIM_WAITING;
}

static void maybe_end_claim(struct fl_node *node)
{
    struct fl__quota_claim *claim = fl__claim_next(node, NULL, NULL);
    if (claim && claim->state != FL__CLAIM_WAITING && !node->applier.is_loading &&
        node->applier.loaded[0].count == 0)
        fl__claim_end(claim);
}

/* The entries from `first` on are not in the cache, so they are on disk. */
static void start_load(struct fl_node *node, fl_index first)
{
    struct fl__applier *applier = &node->applier;
    if (applier->is_loading || first <= fl__wal_compacted(node->wal)) /* What is gone comes as a snapshot. */
        return;
    fl_index last = applier->commit < node->status.synced ? applier->commit : node->status.synced;
    if (last >= first + LOAD_ENTRIES)
        last = first + LOAD_ENTRIES - 1;
    last = last_readable(node, first, last);
    if (first > last || !claim_memory(node))
        return;
    applier->is_loading = true;
    applier->load = (struct fl__wal_read){
        .first = first, .last = last, .size_max = LOAD_SIZE, .done = on_loaded, .owner = node};
    fl__wal_read(node->wal, &applier->load);
}

static void on_granted(struct fl__quota_claim *claim)
{
    struct fl_node *node = claim->node;
    start_load(node, node->applier.applied + node->applier.handed + 1);
}

/* Borrowed. */
static struct fl__entry *find_entry(struct fl_node *node, fl_index index)
{
    struct fl__entry *entry = fl__node_cached(node, index);
    for (int k = 0; !entry && k < 2; k++) {
        const struct fl__loaded *loaded = &node->applier.loaded[k];
        if (index >= loaded->first && index - loaded->first < loaded->count)
            entry = loaded->entries[index - loaded->first];
    }
    return entry;
}

struct fl__entry *fl__apply_find(struct fl_node *node, fl_index index, bool loads)
{
    struct fl__entry *entry = find_entry(node, index);
    if (!entry && loads)
        start_load(node, index);
    return entry;
}

/* Forgets what is applied, and reads what will be needed next. */
static void read_ahead(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    struct fl__loaded *loaded = applier->loaded;
    while (loaded[0].count > 0 &&
           applier->applied + applier->handed >= loaded[0].first + loaded[0].count - 1) {
        drop(&loaded[0]);
        loaded[0] = loaded[1];
        loaded[1] = (struct fl__loaded){0};
    }
    fl_index next = loaded[0].first + loaded[0].count;
    if (node->share.budget) /* The reads of other groups keep the disk busy. */
        maybe_end_claim(node);
    else if (loaded[0].count > 0 && loaded[1].count == 0 && next <= applier->commit &&
             !fl__node_cached(node, next))
        start_load(node, next);
}

/* ----------------------------------------------------------------------------------------------- applying */

/* The machine's entry counts as applied, */
static void enter(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    applier->applied = applier->entry->index;
    applier->time_before = applier->time_us;
    if (applier->entry->time_us > applier->time_us)
        applier->time_us = applier->entry->time_us;
    node->committed_count += applier->request != NULL;
}

/* or does not after all. */
static void leave(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    applier->applied--;
    applier->time_us = applier->time_before;
    node->committed_count -= applier->request != NULL;
}

void fl__apply_end_hold(struct fl_node *node)
{
    if (!fl__node_is_stuck(node) || fl__machine_state_is_ruined(&node->machine_state))
        return;
    node->applier.stuck[0] = '\0';
    fl__say(&node->log, FL_LOG_INFO, "can apply entries again: has applied entry %llu",
            (unsigned long long)node->applier.applied);
}

/* It is applied; returns the request that the machine is to answer. */
static struct fl_request *finish(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    struct fl_request *request = applier->request;
    node->fatal.crashes->mark = 0;
    if (!fl__machine_state_is_ruined(&node->machine_state)) {
        fl__crashes_pass(node->fatal.crashes, applier->applied);
        fl__snapshot_files_applied(node, applier->entry);
    }
    fl__entry_release(applier->entry);
    applier->entry = NULL;
    applier->request = NULL;
    applier->applying = FL__APPLYING_NOTHING;
    fl__apply_end_hold(node);
    return request;
}

/* The machine is not shown an entry early that it will not get, or that it has died in. */
static bool is_harmless_command(const struct fl_node *node, const struct fl__entry *entry)
{
    return entry->kind == FL_ENTRY_COMMAND && node->fatal.crashes->suspect_count == 0 &&
           (node->roster.skip_count == 0 || !fl__roster_skip_of(&node->roster, entry->index));
}

/* Tells the machine what it will get soon. */
static void look_ahead(struct fl_node *node, struct fl_entry *view)
{
    fl_index index = view->index + COMING;
    const struct fl__entry *coming = index <= node->applier.commit ? find_entry(node, index) : NULL;
    if (coming && is_harmless_command(node, coming))
        view->coming = fl__entry_data(coming, &view->coming_size);
}

/* Shows the machine the next commands, as far as they are at hand. */
static void prefetch(struct fl_node *node)
{
    const struct fl__applier *applier = &node->applier;
    struct fl_io_buffer commands[FL_PREFETCH_MAX];
    uint32_t count = 0;
    for (fl_index k = 1; k <= FL_PREFETCH_MAX && applier->applied + k <= applier->commit; k++) {
        const struct fl__entry *entry = find_entry(node, applier->applied + k);
        if (!entry)
            break;
        commands[count].data = fl__entry_data(entry, &commands[count].size);
        count += is_harmless_command(node, entry);
    }
    if (count == 0)
        return;
    const uint64_t mark = node->fatal.crashes->mark; /* Of an entry that is handed out again. */
    node->fatal.crashes->mark = FL__MARK_PREFETCH;
    node->machine.prefetch(node->machine.state, commands, count);
    node->fatal.crashes->mark = mark;
}

/* By the configuration before the entry: a recovered log goes on after entries of the old cluster. */
static uint64_t find_restored(const struct fl_node *node, fl_index index)
{
    if (index > node->roster.index || node->roster.restored_us == 0)
        return node->roster.restored_us;
    if (node->snapshots.configuration)
        return fl__roster_restored_us(node->snapshots.configuration);
    return index > node->roster.parent.last && index > node->owner.first ? node->roster.restored_us : 0;
}

static inline struct fl_entry describe(const struct fl_node *node, const struct fl__entry *entry,
                                       uint64_t time_us, bool is_skipped)
{
    size_t size;
    const uint8_t *data = fl__entry_data(entry, &size);
    bool is_command = entry->kind == FL_ENTRY_COMMAND && !is_skipped;
    return (struct fl_entry){
        .index = entry->index,
        .term = entry->term,
        .time_us = time_us,
        .seed = entry->seed,
        .origin = entry->origin,
        .data = is_command ? data : NULL,
        .size = is_command ? size : 0,
        .level = fl__level_at(node, entry->index),
        .wall_us = time_us + (uint64_t)fl__wall_at(&node->wall, entry->index),
        .restored_us = find_restored(node, entry->index),
    };
}

uint64_t fl__apply_restored_us(const struct fl_node *node, fl_index index)
{
    return find_restored(node, index);
}

struct fl_entry fl__apply_describe(const struct fl_node *node, const struct fl__entry *entry,
                                   uint64_t time_us, bool is_skipped)
{
    return describe(node, entry, time_us, is_skipped);
}

/* Hands the entry to the machine, for the first time or again. */
static void hand_out(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    const struct fl__entry *entry = applier->entry;
    enter(node);
    struct fl_entry view = describe(node, entry, applier->time_us, applier->is_skipped);
    if (!node->machine.prefetch)
        look_ahead(node, &view);
    applier->applying = FL__APPLYING_NOW;
    node->fatal.crashes->mark = entry->index + (applier->is_skipped ? FL__MARK_SKIPPED : 0);
    node->machine.apply(node->machine.state, &view, applier->request);
    if (applier->applying == FL__APPLYING_NOW)
        (void)finish(node);
    else if (node->is_closing)
        fl__apply_end(node); /* Closed first, and held then. */
}

static inline struct fl_request *match(struct fl_node *node, const struct fl__entry *entry, bool is_skipped)
{
    fl__clock_restore(&node->clock, entry->time_us);
    fl__forward_verdict(node, entry->term);
    struct fl_request *request = entry->kind == FL_ENTRY_COMMAND ? fl__forward_match(node, entry) : NULL;
    if (request && is_skipped) {
        fl__node_answer(node, request, FL_EUNKNOWN);
        request = NULL;
    }
    if (request) {
        fl_time_us started = request->expires - node->options.request_timeout_us;
        fl__histogram_add(&node->applier.commit_time, node->now > started ? node->now - started : 0);
    }
    return request;
}

struct fl_request *fl__apply_match(struct fl_node *node, const struct fl__entry *entry, bool is_skipped)
{
    return match(node, entry, is_skipped);
}

/* What the machine does may let the cache forget the entry, so it is held. */
static void apply_entry(struct fl_node *node, struct fl__entry *entry)
{
    struct fl__applier *applier = &node->applier;
    struct fl_request *request = match(node, entry, applier->is_skipped);
    applier->entry = fl__entry_hold(entry);
    applier->request = request;
    applier->expires = node->now + node->options.request_timeout_us;
    hand_out(node);
}

/* ------------------------------------------------------------------------------------------------ holding */

void fl_node_hold(struct fl_node *node, const char *why)
{
    fl_require_arguments(node);
    struct fl__applier *applier = &node->applier;
    fl__thread_check(node->io, __func__);
    fl_require(applier->applying != FL__APPLYING_NOTHING,
               "no entry is being applied: call it within apply(), or before the entry or batch has ended");
    if (applier->applying == FL__APPLYING_NOW)
        leave(node);
    else if (!why && !fl__node_is_stuck(node))
        applier->expires = applier->patient_until = fl__node_now(node) + node->options.request_timeout_us;
    if (applier->applying != FL__APPLYING_BATCH)
        applier->applying = FL__APPLYING_HELD;
    if (fl__machine_state_is_ruined(&node->machine_state))
        return;
    if (why) /* Nothing is at work on the entry. */
        node->fatal.crashes->mark = 0;
    char stuck[sizeof applier->stuck];
    (void)snprintf(stuck, sizeof stuck, "%s", why ? why : "");
    if (strcmp(stuck, applier->stuck) == 0)
        return;
    memcpy(applier->stuck, stuck, sizeof stuck);
    if (fl__node_is_stuck(node))
        fl__say(&node->log, FL_LOG_ERROR,
                "cannot apply entry %llu: %s; until it can, it refuses commands and reads",
                (unsigned long long)applier->applied + 1, stuck);
    fl__node_wake(node);
}

struct fl_request *fl_node_go_on(struct fl_node *node, bool is_applied)
{
    fl_require_arguments(node);
    struct fl__applier *applier = &node->applier;
    fl__thread_check(node->io, __func__);
    if (applier->applying != FL__APPLYING_HELD || node->is_closing)
        return NULL;
    fl__node_wake(node);
    if (is_applied) {
        enter(node);
        struct fl_request *request = finish(node);
        fl__fatal_look(node); /* A skip may have been decided meanwhile. */
        return request;
    }
    applier->applying = FL__APPLYING_AGAIN;
    return NULL;
}

static bool is_kept(const struct fl__applier *applier)
{
    return applier->applying == FL__APPLYING_HELD || applier->applying == FL__APPLYING_AGAIN;
}

/* It is committed, and nobody knows when it will be applied here. */
void fl__apply_end(struct fl_node *node)
{
    struct fl_request *request = node->applier.request;
    if (!request || !is_kept(&node->applier))
        return;
    node->applier.request = NULL;
    fl__node_answer(node, request, FL_EUNKNOWN);
}

fl_time_us fl__apply_deadline(const struct fl_node *node)
{
    const struct fl__applier *applier = &node->applier;
    return applier->request && is_kept(applier) ? fl__sync_time_request_deadline(node, applier->expires)
                                                : UINT64_MAX;
}

void fl__apply_expire(struct fl_node *node, fl_time_us now)
{
    if (fl__apply_deadline(node) <= now)
        fl__apply_end(node);
}

/* -------------------------------------------------------------------------------------------------- turns */

static void note_time(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    if (applier->mark == 0 || applier->applied < applier->mark)
        return;
    fl_time_us now = fl__node_now(node);
    fl__histogram_add(&applier->apply_time, now > applier->marked_at ? now - applier->marked_at : 0);
    applier->mark = 0;
}

/* The last entry up to `index` that no other member is known to lack. Only a leader knows what the others
 * have. A follower may become the leader, so it assumes that a disconnected member lacks everything. */
static fl_index find_replicated(const struct fl_node *node, fl_index index)
{
    const bool is_leader = node->status.role == FL_LEADER;
    struct fl_peer_status peer;
    for (uint32_t k = 0; is_leader && fl_raft_peer(node->raft, k, &peer); k++)
        index = peer.match < index ? peer.match : index;
    for (uint32_t k = 0; !is_leader && k < node->transport.slot_count; k++)
        if (node->transport.slots[k].is_listed && !node->transport.slots[k].is_up)
            return 0;
    return index;
}

void fl__apply_tidy(struct fl_node *node)
{
    const fl_index applied = node->applier.applied;
    const fl_index done = applied < node->status.synced ? applied : node->status.synced;
    const uint64_t tail_size = node->options.cache_size / (node->is_group ? GROUP_TAIL_PART : TAIL_PART);
    read_ahead(node);
    note_time(node);
    if (fl__cache_size(node->cache) > tail_size) /* New entries then reuse memory that is still warm. */
        fl__cache_trim_to(node->cache, tail_size, find_replicated(node, done));
    fl__budget_limit_cache(node);
    fl__cache_trim(node->cache, node->status.synced);
    fl__cache_shrink(node->cache, node->now, done);
}

/* Whether the entry is to be handed to the machine now. */
static bool admit(struct fl_node *node, const struct fl__entry *entry)
{
    const bool is_plain = node->roster.skip_count == 0 && node->fatal.crashes->suspect_count == 0;
    const enum fl__entry_admission admission = is_plain ? FL__ADMIT_APPLY : fl__fatal_admit(node, entry);
    node->applier.is_skipped = admission == FL__ADMIT_SKIP;
    return admission != FL__ADMIT_NOT;
}

void fl__apply_some(struct fl_node *node)
{
    struct fl__applier *applier = &node->applier;
    const struct fl_node_limits *limits = &node->options.limits;
    uint32_t count = 0;
    uint64_t size = 0;
    const fl_index limit = fl__apply_limit(node);
    const bool has_entries = applier->applied < limit; /* An idle turn need not read the clock. */
    const fl_time_us started = has_entries ? node->io->vtable->now(node->io) : node->now;
    while (applier->applied < limit && fl__node_is_sure(node) && !node->is_closing) {
        if (applier->applying == FL__APPLYING_HELD || node->fatal.halt.index != 0)
            break;
        if (node->snapshots.is_marked) { /* The state is to be saved as it is now. */
            fl__node_wake(node);
            break;
        }
        if (count == limits->turn_entries || size >= limits->turn_size || fl__node_is_late(node, started)) {
            fl__node_wake(node);
            break;
        }
        if (count++ % FL_PREFETCH_MAX == 0 && node->machine.prefetch && !node->fatal.crashes->avoids_prefetch)
            prefetch(node);
        if (applier->applying == FL__APPLYING_AGAIN) {
            hand_out(node);
            fl__fatal_look(node); /* A skip may have been decided meanwhile. */
            continue;
        }
        struct fl__entry *entry = find_entry(node, applier->applied + 1);
        if (!entry) {
            start_load(node, applier->applied + 1);
            break;
        }
        if (!admit(node, entry))
            break;
        size += entry->size;
        apply_entry(node, entry);
    }
    fl__apply_tidy(node);
}

const struct fl__module fl__apply_module = {
    .on_failure = fl__apply_end,
    .on_close = fl__apply_end,
    .release = release_entries,
};

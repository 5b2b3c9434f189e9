/* look.c - what people see of a node when they look: its status and its log's entries.
 *
 * All of it is about this node alone and needs no quorum: it is asked for exactly when something is wrong. */
#include "host/look.h"
#include "host/common/module.h"
#include "host/members/rivals.h"
#include "host/net/channel.h"

#include "host/common/thread_check.h"
#include "host/integrity/compare_states.h"
#include "host/integrity/log_repair.h"
#include "host/integrity/scrub.h"
#include "host/integrity/unreadable_snapshot.h"
#include "host/members/change.h"
#include "host/node/clock_sync.h"
#include "host/node/events.h"
#include "host/node/faults.h"
#include "host/node/lease.h"
#include "host/node/leaving.h"
#include "host/node/level.h"
#include "host/node/peer_state.h"
#include "host/node/reads.h"
#include "host/node/snapshot_files.h"
#include "host/node/succession.h"
#include "host/offline/log_line.h"
#include "host/on_disk/on_disk.h"
#include "host/placement/back_pressure.h"
#include "host/replication/crashes.h"
#include "host/replication/forward.h"
#include "host/replication/log_matching.h"
#include "host/snapshot/load.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/save.h"
#include "host/snapshot/send.h"
#include "log/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JOBS_MAX 16
#define TURN_LINES 1000               /* Of one job, in one turn of the loop. */
#define LOAD_SIZE ((uint64_t)4 << 20) /* Bytes of one job, in one turn of the loop. */

/* One fl_node_log() that is under way. */
struct job {
    struct fl_node *node;
    fl_index next, last;
    void (*line)(void *context, const struct fl_log_line *line);
    void (*done)(void *context, int result);
    void *context;
    struct fl__wal_read read;
    bool is_used, is_loading, is_ended; /* is_ended: answered, and only the read is left. */
};

struct fl__log_jobs {
    struct job jobs[JOBS_MAX];
};

/* ------------------------------------------------------------------------------------------------- status */

/* By its incarnation, or for a founder by its name. */
static const struct fl__slot *find_slot(const struct fl_node *node, const struct fl_node_member *member)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        bool is_it = member->id_known && slot->member.id_known ? slot->member.id == member->id
                                                               : strcmp(slot->member.name, member->name) == 0;
        if (slot->used && is_it)
            return slot;
    }
    return NULL;
}

static bool is_self(const struct fl_node *node, const struct fl_node_member *member)
{
    return member->id_known ? member->id == node->identity.incarnation
                            : strcmp(member->name, node->identity.name) == 0;
}

static void fill_self(const struct fl_node *node, struct fl_node_peer *out)
{
    out->self = true;
    out->up = !node->is_failed;
    out->is_drained = node->transport.state.is_drained;
    out->is_full = fl__peer_state_is_full(node);
    out->lacks = (uint8_t)node->transport.state.lacks;
    out->level_known = fl__level_known(node);
    out->pass = node->options.pass;
    out->match = node->status.durable;
    out->next = node->status.last + 1;
    memcpy(out->member.client, node->client, sizeof node->client);
    out->member.is_witness = node->options.is_witness;
}

static void fill_refusals(const struct fl__slot *slot, struct fl_node_peer *out)
{
    if (!slot || slot->is_up)
        return;
    out->refuses = (uint16_t)slot->refuses;
    out->is_refused = (uint16_t)slot->is_refused;
}

/* A leader and its followers exchange heartbeats. Other members ping each other once in an election
 * time-out. In a group, an answer of the member's process counts too. */
static bool is_silent(const struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl_node_options *options = &node->options;
    const bool has_heartbeats =
        node->status.role == FL_LEADER || (node->status.has_leader && node->status.leader == slot->member.id);
    const fl_time_us period_us = has_heartbeats ? options->heartbeat_us : node->transport.ping_us;
    const fl_time_us now = node->is_asleep ? node->io->vtable->now(node->io) : node->now;
    return now > fl__peer_heard_at(slot) + period_us + options->election_timeout_us / 2;
}

static void fill_peer(const struct fl_node *node, uint32_t k, struct fl_node_peer *out)
{
    const struct fl_node_member *member = &node->roster.members[k];
    out->member = *member;
    out->kind = node->roster.kinds[k];
    out->voter = out->kind != FL_LEARNER;
    out->wants_vote = node->roster.wants_vote[k];
    out->replaces = node->roster.replaces[k];
    if (is_self(node, member)) {
        fill_self(node, out);
        return;
    }
    const struct fl__slot *slot = find_slot(node, member);
    fill_refusals(slot, out);
    /* A program deletes a group after this refusal. But without a lineage the members cannot change, and a
     * new group with the same ids answers in the same way. */
    if (out->refuses == FL_REFUSAL_NO_MEMBER && node->is_group && node->roster.lineage == 0)
        out->refuses = FL_REFUSAL_CLUSTER;
    if (node->transport.is_removed)
        out->refuses = FL_REFUSAL_NO_MEMBER;
    if (slot) {
        out->up = slot->is_up;
        out->is_silent = slot->is_up && is_silent(node, slot);
        out->is_drained = slot->is_up && slot->state.is_drained;
        out->is_full = slot->is_up && slot->state.is_full;
        out->lacks = (uint8_t)slot->state.lacks;
        out->conflicts_total = slot->replica->conflicts_total;
        out->round_trip_us = slot->replica->round_trip_us;
        out->level_known = slot->level;
        out->pass = slot->pass;
        out->compared = slot->replica->comparison.compared;
        out->diverged = slot->replica->comparison.differs ? slot->replica->comparison.compared : 0;
        if (slot->member.client[0] != '\0')
            memcpy(out->member.client, slot->member.client, sizeof slot->member.client);
        if (slot->member.id_known) {
            out->member.id = slot->member.id;
            out->member.id_known = true;
        }
    }
    struct fl_peer_status peer;
    if (node->raft && fl__node_peer(node, member->id, &peer)) {
        out->progress = peer.progress;
        out->match = peer.match;
        out->next = peer.next;
        out->rejections = peer.rejections;
        out->entries_sent = peer.entries_sent;
    }
}

/* Before the core is made, the members are those that are to found the cluster. */
static void fill_founders(const struct fl_node *node, struct fl_node_status *out)
{
    out->peer_count = node->identity.founder_count;
    for (uint32_t k = 0; k < out->peer_count; k++) {
        struct fl_node_peer *peer = &out->peers[k];
        peer->member = node->identity.founders[k];
        peer->voter = true;
        peer->kind = FL_VOTER;
        peer->self = strcmp(peer->member.name, node->identity.name) == 0;
        const struct fl__slot *slot = find_slot(node, &peer->member);
        peer->up = peer->self || (slot && slot->is_up);
        fill_refusals(slot, peer);
    }
}

/* Who joins knows of nobody but itself at first. */
static void fill_joiner(const struct fl_node *node, struct fl_node_status *out)
{
    struct fl_node_peer *self = &out->peers[0];
    out->peer_count = 1;
    self->member = (struct fl_node_member){.id = node->identity.incarnation, .id_known = true};
    memcpy(self->member.name, node->identity.name, sizeof self->member.name);
    memcpy(self->member.address, node->advertise, sizeof self->member.address);
    self->kind = FL_LEARNER;
    self->wants_vote = !node->identity.is_learner;
    fill_self(node, self);
}

/* A member that takes clients on all addresses is reached at the host of its peer port. */
static void complete_client(const struct fl_node *node, struct fl_node_member *member)
{
    const struct fl__slot *slot = is_self(node, member) ? NULL : find_slot(node, member);
    fl__address_complete(member->client, fl__address_hints_peer_address(slot, member));
}

static void fill_members(const struct fl_node *node, struct fl_node_status *out)
{
    const struct fl__roster *roster = &node->roster;
    if (roster->count == 0) {
        if (node->identity.is_joiner)
            fill_joiner(node, out);
        else
            fill_founders(node, out);
        return;
    }
    out->members = roster->index;
    out->is_changing = fl__change_is_under_way(roster);
    out->peer_count = roster->count;
    for (uint32_t k = 0; k < out->peer_count; k++) {
        const struct fl__slot *slot = find_slot(node, &roster->members[k]);
        fill_peer(node, k, &out->peers[k]);
        out->unfit_peers |= (uint64_t)(slot && slot->is_up && slot->state.health.can_pass_on) << k;
        complete_client(node, &out->peers[k].member);
        out->is_changing |= roster->wants_vote[k] || roster->replaces[k] != 0;
    }
}

static void fill_log(const struct fl_node *node, struct fl_node_status *out)
{
    const struct fl_status *status = &node->status;
    bool is_running = node->raft != NULL;
    /* Who failed hears of nobody any more: what it was then says nothing of now. */
    out->role = node->is_failed ? FL_FOLLOWER : status->role;
    out->term = is_running ? status->term : node->found_vote.term;
    out->has_vote = is_running ? status->has_vote : node->found_vote.has_vote;
    out->vote = is_running ? status->vote : node->found_vote.vote;
    out->has_leader = status->has_leader && !node->is_failed;
    out->leader = out->has_leader ? status->leader : 0;
    out->last = is_running ? status->last : node->found.last;
    out->durable = is_running ? status->durable : node->found.last;
    out->commit = is_running ? status->commit : node->found.commit;
    out->applied = node->applier.applied;
    out->log_size = node->wal ? fl__wal_size(node->wal) : 0;
    out->log_used = node->wal ? fl__wal_used(node->wal) : 0;
    out->log_room = node->wal ? fl__wal_room(node->wal, 1, FL__USUAL_ENTRY_SIZE) : FL_OK;
    if (out->log_room == FL_EFULL)
        out->log_room = FL_OK; /* As far as it knows. */
    if (out->log_room == FL_OK && out->role == FL_LEADER && fl__peer_state_others_are_full(node))
        out->log_room = FL_ENOSPC;
    out->elections_started = status->elections_started;
    out->elections_won = status->elections_won;
    out->truncated_entries = status->truncated_entries;
}

/* The particulars of the fault for which the node is `damaged`. */
static void describe_damage(const struct fl_node *node, const struct fl__fault_row *fault, char *out,
                            size_t size)
{
    const fl_index halt = node->fatal.halt.index;
    if (node->is_failed || node->damaged > 0)
        snprintf(out, size, "%s", node->damage);
    else if (fl__load_failure(node))
        snprintf(out, size, "it %s", fl__load_failure(node));
    else if (fl__machine_state_lacks_snapshot(&node->machine_state))
        fl__unreadable_snapshot_describe(node, out, size);
    else if (fl__node_is_stuck(node))
        snprintf(out, size, "entry %llu cannot be applied: %s",
                 (unsigned long long)(halt ? halt : node->applier.applied + 1), node->applier.stuck);
    else if (fault == fl__fault_row(FL__NODE_FAULT_STANDING_BY))
        snprintf(out, size, "it stands by: %s", node->machine_report.verdict_detail);
    else if (fault == fl__fault_row(FL__NODE_FAULT_REFUSED))
        snprintf(out, size, "%s: %s%s", fault->cause, node->transport.refusal, node->transport.remedy);
    else if (fault == fl__fault_row(FL__NODE_FAULT_QUARANTINED))
        snprintf(
            out, size,
            "its state differs from that of a majority after entry %llu; it serves again when it has fetched the majority's state",
            (unsigned long long)node->snapshots.quarantine.outvoted);
    else
        snprintf(out, size, "%s", fault->cause);
}

static void fill_faults(const struct fl_node *node, struct fl_node_status *out)
{
    out->is_witness = node->options.is_witness;
    out->faults = fl__node_faults(node, FL__ANY_ACTION) & ~FL__FAULT(WITNESS);
    const struct fl__fault_row *damage = fl__faults_first(out->faults, FL__SHOW_STATE);
    const struct fl__halt *halt = &node->fatal.halt;
    out->ready = !fl__faults_first(out->faults, FL__SERVE);
    out->damaged = damage != NULL;
    out->is_refused = damage == fl__fault_row(FL__NODE_FAULT_REFUSED);
    out->fatal = halt->index;
    out->disk_error = node->disk_error;
    out->fatal_was_applied = halt->was_applied;
    out->fatal_is_tick = halt->is_tick;
    out->skipped = node->roster.skip_count;
    out->outvoted = node->snapshots.quarantine.outvoted;
    if (damage)
        describe_damage(node, damage, out->damage, sizeof out->damage);
}

void fl__look_machine(const struct fl_node *node, struct fl__machine_report *out)
{
    struct fl__snapshot_id kept[2] = {{0}};
    *out = node->machine_report;
    out->snapshot_varies = node->snapshots.functions.varies || fl__compare_uses_checksums(node);
    if (out->snapshot_varies && node->wal)
        fl__wal_snapshots(node->wal, kept);
    const struct fl__snapshot_id *checksum = fl__compare_checksum_at(node, kept[0].index);
    if (checksum)
        (void)snprintf(out->snapshot_checksum, sizeof out->snapshot_checksum, "%016llx:%016llx",
                       (unsigned long long)checksum->id[1], (unsigned long long)checksum->id[0]);
    if (fl__load_failure(node) && out->problem[0] == '\0') /* A replica knows more about the cause. */
        (void)snprintf(out->problem, sizeof out->problem, "it %s", fl__load_failure(node));
    if (fl__node_is_stuck(node) && node->fatal.halt.index == 0 && out->problem[0] == '\0')
        (void)snprintf(out->problem, sizeof out->problem, "%s", node->applier.stuck);
}

int fl__look_dial_error(const struct fl_node *node, const struct fl_node_member *member)
{
    const struct fl__slot *slot = find_slot(node, member);
    return slot && !slot->is_up ? slot->logged_error : FL_OK;
}

static void fill_jobs(const struct fl_node *node, struct fl_node_status *out)
{
    uint32_t count = 0;
    if (fl__load_is_busy(node))
        fl__load_fill_job(node, &out->jobs[count++]);
    if (fl__snapshot_receive_is_busy(node))
        fl__snapshot_receive_fill_job(node, &out->jobs[count++]);
    if (fl__save_is_busy(node))
        fl__save_fill_job(node, &out->jobs[count++]);
    for (uint32_t k = 0; count < FL_JOBS_MAX && fl__snapshot_send_fill_job(node, k, &out->jobs[count]); k++)
        count++;
    (void)fl__on_disk_fill_jobs(node, out->jobs + count, FL_JOBS_MAX - count);
}

static void fill_snapshots(const struct fl_node *node, struct fl_node_status *out)
{
    struct fl__snapshot_id newest = fl__snapshot_files_newest(node), kept[2];
    uint32_t terms;
    fl__wal_snapshots(node->wal, kept);
    out->snapshots_size = kept[0].size + kept[1].size;
    (void)fl__wal_runs(node->wal, &terms);
    out->terms = terms;
    out->snapshot = newest.index;
    out->snapshot_size = newest.size;
    memcpy(out->snapshot_id, newest.id, sizeof newest.id);
    out->compacted = fl__wal_compacted(node->wal);
    out->snapshots_taken = node->snapshots.taken;
    out->snapshots_installed = node->snapshots.installs;
    out->snapshot_sent = node->snapshots.sent_size;
    out->snapshot_received = node->snapshots.received_size;
    out->snapshot_is_due = node->snapshots.is_requested || node->applier.applied < node->snapshots.marker ||
                           node->snapshots.is_marked;
}

static void fill_scrubs(const struct fl_node *node, struct fl_node_status *out)
{
    const struct fl__scrubbed scrubbed = fl__scrub_last(node);
    out->scrubbed_us = scrubbed.ended_us;
    out->scrub_found = scrubbed.found;
    out->unusable_snapshot = fl__load_damaged(node);
    out->is_scrubbing = scrubbed.is_under_way;
    out->mended = scrubbed.repaired + fl__log_repair_count(node);
    out->unreadable = node->snapshots.first_hole;
}

/* A node that had lost its snapshots may know no configuration but that of the one which it loads. */
static void fill_origin(const struct fl_node *node, struct fl_node_status *out)
{
    const struct fl__entry *loaded = fl__load_configuration(node);
    const uint64_t loaded_us = loaded ? fl__roster_restored_us(loaded) : 0;
    out->lineage = node->roster.index > 0 ? node->roster.lineage : 0;
    out->restored_us = node->roster.restored_us != 0 ? node->roster.restored_us : loaded_us;
    if (node->roster.restored_us != 0)
        memcpy(out->first_cluster_id, node->roster.first.cluster_id, sizeof out->first_cluster_id);
    else if (loaded_us != 0)
        fl__roster_first_cluster_id(loaded, out->first_cluster_id);
    else
        memcpy(out->first_cluster_id, node->identity.cluster_id, sizeof out->first_cluster_id);
}

static void fill_syncs(const struct fl_node *node, struct fl_node_status *out)
{
    const struct fl__disk_time disk = fl__wal_disk_time(node->wal);
    out->sync_time = *fl__wal_sync_time(node->wal);
    out->sync_us = disk.took_us;
    out->sync_wait_us = disk.is_waiting && node->now > disk.began_at ? node->now - disk.began_at : 0;
    out->is_disk_hung = node->transport.state.health.is_hung;
    out->request_timeout_us = fl__sync_time_request_deadline(node, node->options.request_timeout_us);
}

void fl_node_status(const struct fl_node *node, struct fl_node_status *out)
{
    fl_require_arguments(node, out);
    fl__thread_check(node->io, __func__);
    *out = (struct fl_node_status){.id = node->identity.incarnation, .boot = node->boot};
    memcpy(out->name, node->identity.name, sizeof out->name);
    memcpy(out->cluster_id, node->identity.cluster_id, sizeof out->cluster_id);
    fill_origin(node, out);
    fill_log(node, out);
    fill_members(node, out);
    out->founded = fl__node_is_founded(node);
    out->is_leaving = fl__leaving_is_told(node);
    fill_faults(node, out);
    fl__log_matching_fill_status(node, out);
    fl__succession_fill_status(node, out);
    fl__rivals_fill_status(node, out);
    out->level = fl__node_level(node);
    out->level_known = fl__level_known(node);
    out->time_us = node->applier.time_us;
    if (out->role == FL_LEADER) {
        out->leader_time_us = fl__clock_sync_time(node);
        out->leader_wall_us = fl__clock_sync_wall(node);
    }
    out->lease_us = node->options.lease_us;
    out->lease_left_us = fl__lease_left_us(node);
    out->lease_reads = node->status.lease_reads;
    out->read_delay = fl__reads_delay(node, &out->read_index);
    out->held_back_by = fl__back_pressure_cause(node);
    out->leader_changes = fl__events_leader_changes(node);
    out->committed = node->committed_count;
    out->refused = node->refused_count;
    out->unknown = node->unknown_count;
    out->pending = fl__forward_pending(node) + fl__reads_pending(node);
    if (node->wal) { /* It is gone before a closing node is. */
        fill_syncs(node, out);
        fill_snapshots(node, out);
        fill_jobs(node, out);
        fill_scrubs(node, out);
    }
    out->commit_time = node->applier.commit_time;
    out->apply_time = node->applier.apply_time;
}

/* -------------------------------------------------------------------------------------- the log's entries */

static void show(struct job *job, const struct fl__entry *entry)
{
    const struct fl_node *node = job->node;
    const struct fl_status *status = &node->status;
    struct fl_log_line line =
        fl__log_line_of(entry, &node->roster, status->commit, fl__wall_date(&node->wall, entry));
    line.committed = entry->index <= (node->raft ? status->commit : node->found.commit);
    line.durable = !node->raft || entry->index <= status->durable;
    line.is_fatal = entry->index == node->fatal.halt.index ||
                    fl__crashes_count(node->fatal.crashes, entry->index) >= FL__DEATHS_MAX;
    job->next = entry->index + 1;
    job->line(job->context, &line);
}

static void end(struct job *job, int result)
{
    job->is_ended = true;
    job->is_used = job->is_loading;
    job->done(job->context, result);
}

static void on_loaded(struct fl__wal_read *read)
{
    struct job *job = read->owner;
    struct fl_node *node = job->node;
    job->is_loading = false;
    for (uint32_t k = 0; k < read->entry_count; k++) {
        if (!job->is_ended && job->next <= job->last)
            show(job, read->entries[k]);
        fl__entry_release(read->entries[k]);
    }
    free(read->entries);
    if (job->is_ended)
        job->is_used = false;
    else if (read->entry_count == 0)
        end(job, read->result);
    node->is_dirty = true;
}

static void load(struct job *job)
{
    job->is_loading = true;
    job->read = (struct fl__wal_read){
        .first = job->next, .last = job->last, .size_max = LOAD_SIZE, .done = on_loaded, .owner = job};
    fl__wal_read(job->node->wal, &job->read);
}

static void advance(struct job *job)
{
    struct fl_node *node = job->node;
    uint64_t size = 0;
    for (uint32_t count = 0; job->next <= job->last; count++) {
        if (count == TURN_LINES || size >= LOAD_SIZE) {
            node->is_dirty = true;
            return;
        }
        struct fl__entry *entry = node->raft ? fl__node_cached(node, job->next) : NULL;
        if (!entry) {
            load(job);
            return;
        }
        size += entry->size;
        show(job, fl__entry_hold(entry));
        fl__entry_release(entry);
    }
    end(job, FL_OK);
}

void fl__look_jobs(struct fl_node *node)
{
    for (uint32_t k = 0; node->jobs && k < JOBS_MAX; k++) {
        struct job *job = &node->jobs->jobs[k];
        if (job->is_used && !job->is_loading && !job->is_ended)
            advance(job);
    }
}

void fl__look_stop_log(struct fl_node *node, const void *context)
{
    for (uint32_t k = 0; k < JOBS_MAX; k++) {
        struct job *job = &node->jobs->jobs[k];
        if (job->is_used && !job->is_ended && job->context == context)
            job->last = job->next - 1;
    }
}

static void end_jobs(struct fl_node *node)
{
    for (uint32_t k = 0; node->jobs && k < JOBS_MAX; k++) {
        struct job *job = &node->jobs->jobs[k];
        if (job->is_used && !job->is_ended)
            end(job, FL_ESTOPPED);
    }
}

fl_term fl_node_term_at(struct fl_node *node, fl_index index)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    bool is_compacted = index > 0 && node->wal && index <= fl__wal_compacted(node->wal);
    return is_compacted ? fl__snapshot_files_term_at(node, index) : 0;
}

int fl_node_log(struct fl_node *node, fl_index first, fl_index last,
                void (*line)(void *context, const struct fl_log_line *line),
                void (*done)(void *context, int result), void *context)
{
    fl_require_arguments(node, line, done);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (first == 0 || first > last)
        return FL_EINVAL;
    if (!node->jobs)
        node->jobs = calloc(1, sizeof *node->jobs);
    for (uint32_t k = 0; node->jobs && k < JOBS_MAX; k++) {
        struct job *job = &node->jobs->jobs[k];
        if (job->is_used)
            continue;
        *job = (struct job){.node = node,
                            .next = first,
                            .last = last,
                            .line = line,
                            .done = done,
                            .context = context,
                            .is_used = true};
        fl__node_wake(node);
        return FL_OK;
    }
    return FL_EFULL;
}

const struct fl__module fl__look_module = {
    .state_offset = offsetof(struct fl_node, jobs),
    .on_failure = end_jobs,
    .on_close = end_jobs,
};

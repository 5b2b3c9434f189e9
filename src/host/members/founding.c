/* founding.c - how a node comes to take part: when its core is made, and with which members.
 *
 *   What the directory holds       The core's members
 *   a log with a configuration     the newest one in the log
 *   a log without any entry        all founders, once each has been met and its incarnation is known
 *                                  ("founding"); or none, once a founded peer has accepted us: it will send
 *                                  the log ("joining")
 *     the same, and it was made      none, likewise; it never founds anything. A leader that was asked to
 *     takes to join a cluster              it up (change.c), and only such a node lets in whoever has a log
 *
 * Founding needs every founder at once, and each counts only as the process that is connected now. That is
 * what makes it safe to forget about it in a crash: a founder whose directory was wiped meanwhile cannot
 * complete a second founding under the same cluster id, because one of the others already knows it by its old
 * incarnation and refuses it.
 *
 * Founders with a witness among them need two data nodes (W7 of witness/witness.h). Each founder learns the
 * roles from the greetings, so all of them wait until the witness is started as a data node.
 *
 * A joining core follows and votes, but cannot campaign before the configuration has reached its log.
 *
 * The clock must not fall behind the log, so the last entry's time is read before the core is made. */
#include "host/members/founding.h"

#include <fairlead/discovery.h>

#include "host/common/application.h"
#include "host/common/module.h"
#include "host/common/options.h"
#include "host/common/sparse.h"
#include "host/common/thread_check.h"
#include "host/members/discovery_rules.h"
#include "host/members/rivals.h"
#include "host/net/channel.h"
#include "host/node/configuration.h"
#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/node/lease_record.h"
#include "host/node/level.h"
#include "host/node/peer_state.h"
#include "host/node/snapshot_files.h"
#include "host/node/succession.h"
#include "host/replication/apply.h"
#include "host/replication/tickets.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct fl__founding {
    struct fl__wal_read last_read; /* Of the log's last entry, for its time. */
    bool last_is_known, last_is_loading;
    bool has_heard_of_data; /* A node of this cluster that has a log has greeted this one. */
    bool has_told_of_roles; /* The log says already that the founders have too few data nodes. */
};

/* Whether the newest configuration, committed or not, shows that an earlier one had this node as a member. */
static bool was_member(const struct fl_node *node)
{
    const fl_id id = node->identity.incarnation;
    const struct fl__roster *roster = &node->roster;
    const uint32_t own = fl__roster_place(roster, id);
    if (own == roster->count)
        return fl__roster_find(&node->previous, id) != NULL;
    return roster->kinds[own] != FL_LEARNER || roster->goes[own];
}

/* The log of who joins is nobody's before it is committed that there is such a member: what a leader sent
 * that was replaced meanwhile does not count. */
static bool is_taken_up(const struct fl_node *node)
{
    return fl__node_has_members(node) && (!node->identity.is_joiner || fl__node_awaits_repair(node) ||
                                          fl__configuration_is_committed(node) || was_member(node));
}

bool fl_node_joins(const struct fl_node *node, struct fl_node_join *out)
{
    fl_require_arguments(node);
    const struct fl__identity *identity = &node->identity;
    fl__thread_check(node->io, __func__);
    if (out)
        *out = (struct fl_node_join){.contacts = identity->contacts,
                                     .contact_count = identity->contact_count,
                                     .replaces = identity->replaces[0] != '\0' ? identity->replaces : NULL,
                                     .is_learner = identity->is_learner,
                                     .ancestry = &identity->ancestry};
    return identity->is_joiner && !is_taken_up(node);
}

bool fl_discovery_needs_adding(const struct fl_node *node)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    return !is_taken_up(node);
}

/* Its log has not reached the entry that adds it. */
static bool is_unnamed_joiner(const struct fl_node *node)
{
    return node->identity.is_joiner && !fl__roster_find(&node->roster, node->identity.incarnation) &&
           !was_member(node);
}

/* 0, which is compared with no other hash, for a node that runs no scripts. */
static uint32_t own_script_hash(const struct fl_node *node)
{
    return node->options.is_witness ? 0 : node->machine_report.script_hash;
}

void fl__founding_fill_hello(struct fl_node *node, struct fl__hello *hello)
{
    hello->founded = is_taken_up(node);
    hello->edition = fl__configuration_edition(node);
    memcpy(hello->address, node->advertise, sizeof hello->address);
    memcpy(hello->cluster_id, node->identity.cluster_id, sizeof hello->cluster_id);
    hello->incarnation = node->identity.incarnation;
    hello->boot = node->boot;
    hello->term = fl__tickets_durable_term(node);
    memcpy(hello->name, node->identity.name, sizeof hello->name);
    memcpy(hello->client, node->client, sizeof hello->client);
    hello->level = fl__level_known(node);
    hello->is_on_disk = node->snapshots.is_on_disk;
    hello->is_witness = node->options.is_witness;
    hello->pass = node->options.pass;
    hello->script_hash = own_script_hash(node);
    hello->is_leaderless = !node->status.has_leader;
    hello->is_newly_restored = fl__rivals_is_newly_restored(node);
    hello->has_served_beside_successor = fl__succession_has_served_beside(node);
    (void)snprintf(hello->application, sizeof hello->application, "%s", node->options.application);
    hello->only_joins = hello->founded ? is_unnamed_joiner(node)
                                       : node->identity.is_joiner || node->founding->has_heard_of_data;
    if (!hello->founded && !hello->only_joins)
        hello->list_hash = fl__list_hash(node->identity.founders, node->identity.founder_count);
}

/* It has no place in the list of members that this node works with. */
static enum fl__refusal check_stranger(const struct fl_node *node, const struct fl__hello *hello)
{
    const struct fl__edition own = fl__configuration_edition(node);
    bool has_namesake = fl__roster_named(&node->roster, hello->name) != NULL;
    if (fl__edition_is_newer(&hello->edition, &own))
        return FL__REFUSED_NOT; /* It may be a member since then. */
    if (!hello->founded || hello->level == FL__LEVEL_FIRST || hello->edition.lineage != own.lineage)
        return has_namesake ? FL__REFUSED_INCARNATION : FL__REFUSED_NOT_MEMBER;
    /* A list that is not committed may be cut again, and then it is a member. */
    return fl__configuration_is_committed(node) ? FL__REFUSED_REMOVED : FL__REFUSED_NOT;
}

/* Once for each process of a member. */
static void compare_scripts(struct fl_node *node, const struct fl__hello *hello, const struct fl__slot *slot)
{
    const uint32_t own = own_script_hash(node);
    if ((!slot || slot->boot != hello->boot) && fl__script_hashes_differ(hello->script_hash, own))
        fl__say(
            &node->log, FL_LOG_ERROR,
            "computes some Lua scripts differently from %s (script hash %08x here, %08x there), so a script can leave them with different data; run fairlead doctor",
            hello->name, (unsigned)own, (unsigned)hello->script_hash);
}

/* One of the two nodes is a witness. */
static enum fl__refusal check_beside_witness(const struct fl_node *node, const struct fl__hello *hello)
{
    if (hello->is_on_disk || node->snapshots.is_on_disk)
        return FL__REFUSED_WITNESS_ON_DISK;
    if (hello->level == FL__LEVEL_FIRST || fl__level_known(node) == FL__LEVEL_FIRST)
        return FL__REFUSED_WITNESS_NO_SNAPSHOTS; /* See fl__level_known(). */
    return FL__REFUSED_NOT;
}

enum fl__refusal fl__founding_check(struct fl_node *node, const struct fl__hello *hello,
                                    const struct fl__slot *slot)
{
    if (memcmp(hello->cluster_id, node->identity.cluster_id, sizeof hello->cluster_id) != 0)
        return FL__REFUSED_CLUSTER;
    if (fl__application_differs(hello->application, node->options.application))
        return FL__REFUSED_APPLICATION;
    node->founding->has_heard_of_data |= hello->founded;
    bool is_meant = hello->target_id == 0 || hello->target_id == node->identity.incarnation;
    bool is_self = hello->incarnation == node->identity.incarnation;
    /* Only a stranger's lineage counts: two members may differ in theirs until one is committed. */
    if (!slot && !is_self && hello->founded &&
        fl__lineages_differ(hello->edition.lineage, fl__configuration_edition(node).lineage))
        return FL__REFUSED_LINEAGE;
    enum fl__refusal why = slot || is_self ? FL__REFUSED_NOT : check_stranger(node, hello);
    /* Whoever takes a member's place is often at its address; even this node. But who is a member no more
     * may know of nobody else to hear it from. */
    if (!is_meant)
        return why == FL__REFUSED_REMOVED ? why : FL__REFUSED_OTHER;
    if (is_self)
        return hello->boot == node->boot ? FL__REFUSED_SELF : FL__REFUSED_DUPLICATE;
    if (why == FL__REFUSED_NOT && (node->options.is_witness || hello->is_witness))
        why = check_beside_witness(node, hello);
    if (why != FL__REFUSED_NOT)
        return why;
    if (hello->is_on_disk != node->snapshots.is_on_disk)
        return FL__REFUSED_SNAPSHOTS;
    compare_scripts(node, hello, slot);
    return hello->level < node->roster.level ? FL__REFUSED_LEVEL : FL__REFUSED_NOT;
}

/* ----------------------------------------------------------------------------------------------- the core */

static void *allocate(void *context, size_t size)
{
    (void)context;
    return fl__sparse_allocate(size);
}

static void release(void *context, void *memory)
{
    (void)context;
    free(memory);
}

/* A member in a restart loop may die before each of its elections ends. If it campaigned soon after each
 * start, it would always come before the others, whose timers begin anew with each vote. */
static bool has_ended_as_candidate(const struct fl_node *node)
{
    const struct fl__wal_recovered *found = &node->found;
    const fl_term last_term = found->run_count > 0 ? found->runs[found->run_count - 1].term : 0;
    return node->roster.count > 1 && node->found_vote.has_vote &&
           node->found_vote.vote == node->identity.incarnation && node->found_vote.term > last_term;
}

static void fill_config(struct fl_node *node, struct fl_raft_config *config)
{
    const struct fl_node_limits *limits = &node->options.limits;
    fl_raft_config_init(config);
    config->id = node->identity.incarnation;
    config->boot = node->boot;
    config->seed = fl__node_seed(node);
    config->election_timeout_us = node->options.election_timeout_us;
    config->heartbeat_us = node->options.heartbeat_us;
    config->lease_us = node->options.lease_us;
    config->announce_size_max = fl__options_part_size(&node->options); /* A heartbeat may wait for as much. */
    config->members_max = FL_MEMBERS_MAX;
    config->runs_max = limits->terms;
    config->outline_runs_max = limits->terms < FL__FRAME_RUNS_MAX ? limits->terms : FL__FRAME_RUNS_MAX;
    config->message_entries_max = limits->message_entries;
    config->message_size_max = limits->message_size;
    config->window_messages = limits->window_messages;
    config->window_entries = limits->window_entries;
    config->window_size = limits->window_size;
    config->uncommitted_entries_max = FL__UNCOMMITTED_MAX;
    config->term_at = fl__snapshot_files_term_at;
    config->term_at_context = node;
    config->campaigns_soon = !has_ended_as_candidate(node);
    config->manual_handover = true; /* See placement/handover.h. */
}

/* The core takes every member for connected until it is told otherwise. */
static void tell_connections(struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used || !slot->member.id_known)
            continue;
        if (slot->is_up && slot->state.takes_part) {
            slot->replica->told_channel = slot->channel->number;
            fl_raft_peer_up(node->raft, node->now, slot->member.id);
        } else {
            fl_raft_peer_down(node->raft, node->now, slot->member.id);
        }
    }
}

static void create_core(struct fl_node *node)
{
    struct fl_member list[FL_MEMBERS_MAX], previous_list[FL_MEMBERS_MAX];
    const struct fl__wal_recovered *found = &node->found;
    const struct fl__log_hole *hole = fl__wal_hole(node->wal, 0); /* Maybe found since. */
    const struct fl_raft_start start = {
        .term = node->found_vote.term,
        .has_vote = node->found_vote.has_vote,
        .vote = node->found_vote.vote,
        .runs = found->runs,
        .run_count = found->run_count,
        .last = found->last,
        .commit = found->commit,
        .damaged = hole ? hole->index : 0,
        .members = fl__roster_members(&node->roster, list),
        .previous = fl__roster_members(&node->previous, previous_list),
        .lost = found->lost,
        .lost_term = found->lost_term,
        .compacted = found->compacted,
        .promised_us = fl__lease_record_promised_us(node),
    };
    const struct fl_allocator allocator = {.allocate = allocate, .release = release};
    struct fl_raft_config config;
    fill_config(node, &config);
    int result = fl_raft_create(&node->raft, &config, &start, &allocator, node->now);
    if (result != FL_OK) {
        fl__node_fail(
            node,
            "its log and its term contradict each other (%s); the files under %s are from different "
            "points in time",
            fl_error_text(result), node->directory);
        return;
    }
    fl__wal_recovered_release(&node->found);
    tell_connections(node);
    fl__core_status_update(node);
    node->health.opened_last = node->status.last;
    if (node->status.commit > 0)
        fl__apply_commit(node, node->status.commit);
    fl__peer_state_send_changes(node); /* Peers must know that it takes part before its first message. */
    fl__node_wake(node);
}

/* ----------------------------------------------------------------------------------------------- founding */

/* All founders, this node included, in the order in which they were named; false if one is not connected. */
static bool gather_founders(struct fl_node *node, struct fl__roster *out)
{
    uint32_t level = fl__level_known(node);
    *out = (struct fl__roster){.count = node->identity.founder_count};
    for (uint32_t k = 0; k < out->count; k++) {
        struct fl_node_member *member = &out->members[k];
        *member = node->identity.founders[k];
        member->id_known = true;
        out->kinds[k] = FL_VOTER;
        if (strcmp(member->name, node->identity.name) == 0) {
            member->id = node->identity.incarnation;
            member->is_witness = node->options.is_witness;
            memcpy(member->client, node->client, sizeof member->client);
            continue;
        }
        const struct fl__slot *slot = fl__transport_named(&node->transport, member->name);
        if (!slot || !slot->is_up || slot->state.founded)
            return false;
        member->id = slot->member.id;
        member->is_witness = slot->member.is_witness;
        memcpy(member->client, slot->member.client, sizeof member->client);
        level = slot->level < level ? slot->level : level;
    }
    /* A new cluster begins at the highest level that all its founders know. */
    out->level = FL__LEVEL_FIRST;
    fl__roster_raise(out, level, 1);
    return out->count > 0;
}

static bool is_accepted_by_founded(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && slot->is_up && slot->state.founded)
            return true;
    }
    return false;
}

/* W7. Says once why the founders create no cluster. */
static bool has_enough_data_nodes(struct fl_node *node, const struct fl__roster *founders)
{
    const uint32_t data_count = fl__roster_data_voters(founders);
    if (data_count == founders->count || data_count >= FL__DATA_VOTERS_MIN)
        return true;
    if (node->founding->has_told_of_roles)
        return false;
    char witnesses[FL_MEMBERS_MAX * (FL_NAME_MAX + 2)] = "";
    size_t size = 0;
    for (uint32_t k = 0; k < founders->count; k++)
        if (founders->members[k].is_witness)
            size += (size_t)snprintf(witnesses + size, sizeof witnesses - size, "%s%s", size > 0 ? ", " : "",
                                     founders->members[k].name);
    fl__say(
        &node->log, FL_LOG_ERROR,
        "creates no cluster, because a witness needs two data nodes, and the bootstrap members have %u. "
        "These nodes run with %s: %s. Restart those that are meant to have data without that option; or list "
        "more data nodes, and start all nodes with empty directories",
        (unsigned)data_count, fl__phrase(&node->transport.wording, FL_PHRASE_WITNESS), witnesses);
    node->founding->has_told_of_roles = true;
    return false;
}

static void found(struct fl_node *node)
{
    struct fl__roster *roster = &node->scratch->decoded[0]; /* Large, and unused now. */
    if (is_accepted_by_founded(node)) {
        fl__tell(node, FL_LOG_INFO, &(struct fl_node_event){.kind = FL_NODE_JOINING},
                 "joins the cluster, which the other members have already bootstrapped");
        create_core(node);
        return;
    }
    if (node->identity.is_joiner || !gather_founders(node, roster) || !has_enough_data_nodes(node, roster))
        return;
    char text[64] = "bootstraps a cluster of one node";
    if (roster->count > 1)
        snprintf(text, sizeof text, "reaches all %u members, and bootstraps the cluster",
                 (unsigned)roster->count);
    fl__configuration_bootstrap(node, roster);
    fl__tell(node, FL_LOG_INFO,
             &(struct fl_node_event){.kind = FL_NODE_FOUNDING, .voters = node->roster.count}, "%s", text);
    create_core(node);
    if (node->raft && !node->is_failed && node->options.campaign_first) {
        if (fl_raft_campaign(node->raft, node->now) != FL_OK)
            fl__say(&node->log, FL_LOG_DEBUG, "may not campaign first; waits for its election timeout");
        fl__core_status_update(node);
    }
}

static void on_last_read(struct fl__wal_read *read)
{
    struct fl_node *node = read->owner;
    node->founding->last_is_loading = false;
    node->founding->last_is_known = true;
    for (uint32_t k = 0; k < read->entry_count; k++) {
        fl__clock_restore(&node->clock, read->entries[k]->time_us);
        fl__entry_release(read->entries[k]);
    }
    free(read->entries);
    if (read->entry_count == 0 && !fl__node_awaits_repair(node) && fl__node_has_lost(node, read) &&
        !node->is_closing)
        fl__node_fail(node, "entry %llu of its log could not be read: %s; check the disk under %s",
                      (unsigned long long)read->first, fl_error_text(read->result), node->directory);
    if (!node->is_closing && !node->is_failed) {
        fl__node_now(node);
        fl__founding_advance(node);
    }
}

static void read_last(struct fl_node *node)
{
    fl_index last = node->found.last;
    node->founding->last_is_loading = true;
    node->founding->last_read = (struct fl__wal_read){
        .first = last, .last = last, .size_max = 1, .done = on_last_read, .owner = node};
    fl__wal_read(node->wal, &node->founding->last_read);
}

void fl__founding_advance(struct fl_node *node)
{
    if (node->raft || node->is_failed || node->founding->last_is_loading || node->found.lacks_terms)
        return;
    bool is_snapshot_last = node->found.last == node->found.compacted;
    if (node->found.last == 0)
        found(node);
    else if (!node->founding->last_is_known && !is_snapshot_last)
        read_last(node);
    else if (!fl__succession_is_asking(node) && !fl__rivals_must_wait(node))
        create_core(node);
}

const struct fl__module fl__founding_module = {
    .state_offset = offsetof(struct fl_node, founding),
    .state_size = sizeof(struct fl__founding),
};

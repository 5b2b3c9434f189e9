/* rivals.c - probes the listed nodes for other clusters: see rivals.h.
 *
 * Invariants:
 *   R1  A newly restored node creates its core only after a probe of each listed node has ended, and while
 *       none is a rival. It listens before it probes, so of two such nodes at least one finds the other.
 *   R2  A silent node is no rival, and neither is a leaderless node of a cluster that has served. A former
 *       rival still counts for a few seconds, so that an election or a lost probe does not end the wait.
 *   R3  A node that has created its core is never stopped. It only reports its rivals.
 *   R4  The cluster from which this directory was recovered is no rival: node/succession.c handles it. */
#include "host/members/rivals.h"

#include "base/cluster_id.h"
#include "host/common/application.h"
#include "host/common/module.h"
#include "host/members/discovery_rules.h"
#include "host/net/probe.h"
#include "host/node/host.h"
#include "host/node/succession.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBE_EVERY_US ((fl_time_us)500000)
#define HOLD_TIMEOUTS 2 /* R2: a rival counts for so many election time-outs, and HOLD_US more. */
#define HOLD_US ((fl_time_us)3000000)
#define REPORT_US ((fl_time_us)15000000) /* The same for a rival that this node does not probe. */

struct listed {
    struct fl_node_member member;
    bool was_member; /* Since the start. */
    struct fl__probe *probe;
    bool is_probed; /* A probe has ended. */
    fl_time_us probed_at;
    bool is_rival, has_leader;
    bool has_same_source; /* Its cluster was restored or recovered from the same one as this node. */
    uint8_t cluster_id[16];
    fl_time_us heard_at; /* When it last showed that it is a rival. */
};

struct fl__rivals {
    enum fl_succession logged;
    char waiting[512];
    uint32_t count, turn;
    struct listed listed[]; /* Without this node. */
};

int fl__rivals_watch(struct fl_node *node, const struct fl_node_member *members, uint32_t count)
{
    struct fl__rivals *rivals = node->rivals = calloc(1, sizeof *rivals + count * sizeof *rivals->listed);
    if (!rivals)
        return FL_ENOMEM;
    for (uint32_t k = 0; k < count; k++)
        if (strcmp(members[k].name, node->identity.name) != 0)
            rivals->listed[rivals->count++].member = members[k];
    return FL_OK;
}

/* The first configuration of the new cluster is in the restored snapshot, or follows the recovered log. */
bool fl__rivals_is_newly_restored(const struct fl_node *node)
{
    const fl_index last = node->raft ? node->status.last : node->found.last;
    return node->roster.restored_us != 0 && node->roster.index == last && node->wal &&
           (last == node->owner.first || last == fl__wal_compacted(node->wal));
}

static bool is_before_service(const struct fl_node *node)
{
    return !node->raft && fl__rivals_is_newly_restored(node);
}

/* ------------------------------------------------------------------------------------------------ hearing */

static bool is_predecessor(const struct fl_node *node, const struct fl__hello *hello)
{
    return fl__succession_was_recovered_from(node, hello->cluster_id) &&
           !fl__lineages_differ(hello->edition.lineage, node->roster.lineage);
}

/* While a member is connected, another process of its name is a copy, as in a rehearsal. */
static bool is_connected(struct fl_node *node, const struct listed *listed)
{
    const struct fl__slot *slot = fl__transport_named(&node->transport, listed->member.name);
    return slot && slot->is_up;
}

static bool has_same_source(const struct fl_ancestry *a, const struct fl_ancestry *b)
{
    return a->count > 0 && b->count > 0 &&
           memcmp(a->cluster_ids[a->count - 1], b->cluster_ids[b->count - 1], sizeof a->cluster_ids[0]) == 0;
}

static void note_hello(struct fl_node *node, struct listed *listed, const struct fl__hello *hello)
{
    if (!fl__is_as_listed(&listed->member, hello) ||
        fl__application_differs(hello->application, node->options.application))
        return;
    const bool is_own = memcmp(hello->cluster_id, node->identity.cluster_id, 16) == 0 &&
                        !fl__lineages_differ(hello->edition.lineage, node->roster.lineage);
    if (!hello->founded || is_own || is_predecessor(node, hello) || is_connected(node, listed)) {
        listed->is_rival = false;
    } else if (!hello->is_leaderless || hello->is_newly_restored) {
        listed->is_rival = true;
        listed->has_leader = !hello->is_leaderless;
        listed->heard_at = fl__node_now(node);
        if (!hello->is_question) /* Only the answer to a probe has the ancestry. */
            listed->has_same_source = has_same_source(&hello->ancestry, &node->roster.ancestry);
        memcpy(listed->cluster_id, hello->cluster_id, sizeof listed->cluster_id);
    }
}

void fl__rivals_hear(struct fl_node *node, const struct fl__hello *hello)
{
    struct fl__rivals *rivals = node->rivals;
    for (uint32_t k = 0; rivals && k < rivals->count && strcmp(hello->target, node->identity.name) == 0; k++)
        note_hello(node, &rivals->listed[k], hello);
}

/* ------------------------------------------------------------------------------------------------ probing */

static bool needs_probes(const struct fl_node *node, const struct listed *listed)
{
    return is_before_service(node) || (node->roster.restored_us != 0 && !listed->was_member);
}

static void update_listed(struct fl_node *node, struct listed *listed)
{
    struct fl__probe *probe = listed->probe;
    listed->was_member = listed->was_member || fl__roster_named(&node->roster, listed->member.name);
    if (probe && probe->is_answered) {
        if (probe->result == FL_OK)
            note_hello(node, listed, &probe->hello);
        fl__probe_end(probe);
        listed->probe = NULL;
        listed->is_probed = true;
        listed->probed_at = node->now;
    }
    if (!listed->is_rival)
        return;
    const fl_time_us hold_us = HOLD_TIMEOUTS * node->options.election_timeout_us + HOLD_US;
    listed->is_rival = !is_connected(node, listed) &&
                       (needs_probes(node, listed) ? listed->probed_at < listed->heard_at + hold_us
                                                   : node->now < listed->heard_at + REPORT_US);
}

/* The listed nodes take turns. A node with a core uses one probe, and leaves the rest to other modules. */
static void begin_probes(struct fl_node *node, struct fl__rivals *rivals, uint32_t open_count)
{
    const uint32_t first = rivals->turn, open_max = node->raft ? 1 : FL__PROBES_MAX;
    for (uint32_t step = 0; step < rivals->count && open_count < open_max; step++) {
        const uint32_t k = (first + step) % rivals->count;
        struct listed *listed = &rivals->listed[k];
        if (listed->probe || !needs_probes(node, listed) ||
            (listed->is_probed && node->now < listed->probed_at + PROBE_EVERY_US))
            continue;
        listed->probe = fl__probe_begin(&node->transport, listed->member.address, listed->member.name);
        if (!listed->probe)
            return;
        fl__probe_allow_lookup(listed->probe);
        open_count++;
        rivals->turn = k + 1;
        fl__node_wake(node);
    }
}

/* A node with a core has the timers of Raft. */
fl_time_us fl__rivals_deadline(const struct fl_node *node)
{
    return fl__rivals_must_wait(node) ? node->now + PROBE_EVERY_US : UINT64_MAX;
}

/* ---------------------------------------------------------------------------------------------- reporting */

/* A rival with a leader comes first. NULL: there is none. */
static const struct listed *find_rival(const struct fl__rivals *rivals)
{
    const struct listed *found = NULL;
    for (const struct listed *listed = rivals->listed; listed < rivals->listed + rivals->count; listed++)
        if (listed->is_rival && (!found || listed->has_leader > found->has_leader))
            found = listed;
    return found;
}

/* The first listed node that keeps this one from serving (R1); NULL: none does. */
static const struct listed *find_awaited(const struct fl_node *node)
{
    const struct fl__rivals *rivals = node->rivals;
    for (uint32_t k = 0; rivals && k < rivals->count && is_before_service(node); k++)
        if (!rivals->listed[k].is_probed || rivals->listed[k].is_rival)
            return &rivals->listed[k];
    return NULL;
}

static enum fl_succession state_of(const struct fl_node *node, const struct listed *rival)
{
    if (!rival || node->is_failed)
        return FL_SUCCESSION_NONE;
    if (is_before_service(node))
        return FL_SUCCESSION_WAITS;
    if (!node->status.has_leader)
        return FL_SUCCESSION_NONE;
    return rival->has_leader ? FL_SUCCESSION_RIVAL_RUNS : FL_SUCCESSION_RIVAL_WAITS;
}

static void describe_wait(const struct fl_node *node, const struct listed *rival, char *out, size_t size)
{
    if (rival->has_leader && rival->has_same_source)
        (void)snprintf(
            out, size,
            "does not serve its restored data, because %s was restored or recovered from the same "
            "cluster, and already serves. Stop this node, move its directory away, and start it with "
            "an empty one: it joins. Do not empty the nodes that serve, unless they have the wrong "
            "data: the writes since their restore would be lost",
            rival->member.name);
    else if (rival->has_leader)
        (void)snprintf(
            out, size,
            "does not serve its restored data, because %s belongs to another cluster, which has a "
            "leader. To join that cluster, stop this node, move its directory away, and start it with "
            "an empty one. To go back to the restored data, and lose that cluster's newer writes, stop "
            "all its nodes, and do the same with them. For a rehearsal, remove them from %s",
            rival->member.name, fl__phrase(&node->transport.wording, FL_PHRASE_MEMBER_LIST));
    else
        (void)snprintf(
            out, size,
            "does not serve its restored data, because %s was restored or recovered separately, as "
            "another cluster. Keep the node with the newest data. Stop the others, move their "
            "directories away, and start them with empty ones: they join it, and lose what only they had",
            rival->member.name);
}

static void report(struct fl_node *node, struct fl__rivals *rivals)
{
    const struct listed *rival = find_rival(rivals);
    const enum fl_succession state = state_of(node, rival);
    const struct listed *awaited = node->is_failed ? NULL : find_awaited(node);
    char waiting[sizeof rivals->waiting] = "";
    if (state == FL_SUCCESSION_WAITS)
        describe_wait(node, rival, waiting, sizeof waiting);
    else if (awaited)
        (void)snprintf(
            waiting, sizeof waiting,
            "asks %s at %s whether another cluster runs, before it serves its restored data. With a "
            "silent name server, that can take half a minute",
            awaited->member.name, awaited->member.address);
    if (waiting[0] != '\0' && strcmp(waiting, rivals->waiting) != 0)
        fl__say(&node->log, rival ? FL_LOG_ERROR : FL_LOG_INFO, "%s", waiting);
    memcpy(rivals->waiting, waiting, strlen(waiting) + 1);
    if (state == FL_SUCCESSION_RIVAL_RUNS && rivals->logged != state)
        fl__say(
            &node->log, FL_LOG_ERROR,
            "finds that two clusters serve: %s at %s belongs to cluster %s, which has a leader too. Their "
            "data diverges: stop one of them",
            rival->member.name, rival->member.address, FL__ID_TEXT(rival->cluster_id));
    rivals->logged = state;
}

void fl__rivals_look(struct fl_node *node)
{
    struct fl__rivals *rivals = node->rivals;
    uint32_t open_count = 0;
    if (!rivals || node->is_closing ||
        (node->roster.restored_us == 0 && rivals->logged == FL_SUCCESSION_NONE && !find_rival(rivals)))
        return;
    for (uint32_t k = 0; k < rivals->count; k++) {
        update_listed(node, &rivals->listed[k]);
        open_count += rivals->listed[k].probe != NULL;
    }
    begin_probes(node, rivals, open_count);
    report(node, rivals);
}

bool fl__rivals_must_wait(const struct fl_node *node)
{
    return find_awaited(node) != NULL;
}

const char *fl__rivals_waiting(const struct fl_node *node)
{
    return node->rivals ? node->rivals->waiting : "";
}

void fl__rivals_fill_status(const struct fl_node *node, struct fl_node_status *out)
{
    const struct listed *rival = node->rivals ? find_rival(node->rivals) : NULL;
    const enum fl_succession state = state_of(node, rival);
    out->is_asking |= !node->is_failed && fl__rivals_must_wait(node);
    if (state == FL_SUCCESSION_NONE || out->succession != FL_SUCCESSION_NONE)
        return;
    out->succession = state;
    memcpy(out->other_cluster_id, rival->cluster_id, sizeof out->other_cluster_id);
    memcpy(out->other_member, rival->member.name, sizeof out->other_member);
}

const struct fl__module fl__rivals_module = {
    .state_offset = offsetof(struct fl_node, rivals),
};

/* overview.c - takes the overview of a node, and judges its health: see overview.h. */
#include "admin/monitor/overview.h"

#include "admin/state/admin.h"
#include "admin/state/errors.h"
#include "admin/state/voters.h"
#include "base/tolerance.h"
#include "host/look.h"
#include "host/members/rivals.h"
#include "host/observe.h"
#include "host/replication/forward.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void fl__overview_of_node(const struct fl_node *node, struct fl__node_overview *out)
{
    fl_node_status(node, &out->node);
    fl_node_ancestry(node, &out->ancestry);
    fl_node_placement(node, &out->placement);
    out->events = fl__admin_of(node)->events.totals;
    fl__look_machine(node, &out->machine);
    fl__unlisted_report(node, &out->list);
    out->has_archiver = fl__archive_feed_state(node, &out->archive);
    out->has_timeouts = fl__forward_has_timed_out(node);
    const struct fl__probe_facts probes = fl__node_probe_facts(node);
    out->client_ports_reached = probes.reached;
    out->client_ports_unreached = probes.unreached;
    for (uint32_t k = 0; k < out->node.peer_count; k++) {
        out->dial_errors[k] = fl__look_dial_error(node, &out->node.peers[k].member);
        out->repairs[k] = fl__events_repair(node, &out->node.peers[k]);
    }
}

void fl__overview_add_skip_advice(struct fl_node_status *status, const char *advice)
{
    const size_t used = strlen(status->damage);
    if (used + strlen(advice) + sizeof "; " <= sizeof status->damage) /* Half a command is of no use. */
        snprintf(status->damage + used, sizeof status->damage - used, "; %s", advice);
}

static void take_open_node(const struct fl__admin *admin, struct fl__node_overview *out)
{
    struct fl_node *node = admin->node;
    const struct fl__node_facts facts = fl__node_facts(node);
    const struct fl_node_options *options = facts.options;
    fl__overview_of_node(node, out);
    out->log_max = options->log_size_max;
    out->disk_free = fl__node_disk_free(node);
    out->election_timeout_us = options->election_timeout_us;
    out->heartbeat_us = options->heartbeat_us;
    if (out->node.request_timeout_us > options->request_timeout_us)
        out->deadline_extension_us = out->node.request_timeout_us - options->request_timeout_us;
    out->is_drained = facts.is_drained;
    snprintf(out->state_kind, sizeof out->state_kind, "%s", facts.state_kind);
    snprintf(out->peer, sizeof out->peer, "%s", options->listen);
    snprintf(out->advertise, sizeof out->advertise, "%s", options->advertise);
    if (out->node.fatal != 0 && admin->listen[0] != '\0') {
        char advice[FL__SKIP_ADVICE_SIZE];
        const struct fl__error_source source = fl__admin_error_source(admin);
        fl__error_skip_advice(&source, out->node.fatal, advice);
        fl__overview_add_skip_advice(&out->node, advice);
    }
}

void fl__overview_of_embedded(const struct fl__admin *admin, struct fl__node_overview *out)
{
    struct fl_io *io = admin->io, *network = admin->network;
    memset(out, 0, sizeof *out);
    memcpy(out->node.name, admin->name, sizeof out->node.name);
    memcpy(out->application, admin->application, sizeof out->application);
    memcpy(out->listen, admin->listen, sizeof out->listen);
    snprintf(out->version, sizeof out->version, "%s", FL_VERSION_STRING);
    snprintf(out->state_kind, sizeof out->state_kind, "none");
    snprintf(out->waiting, sizeof out->waiting, "%s",
             admin->waiting ? admin->waiting
             : admin->node  ? fl__rivals_waiting(admin->node)
                            : "");
    if (admin->is_group)
        snprintf(out->group, sizeof out->group, "%" PRIu64, admin->group_id);
    out->restarts = admin->restarts;
    out->hides_clients = admin->hides_clients;
    out->wall_us = io->vtable->wall_clock_us(io);
    out->uptime_us = io->vtable->now(io) - admin->started_at;
    if (network && network->vtable->certificate_expiry)
        out->certificate_expires_s = network->vtable->certificate_expiry(network);
    if (network && network->vtable->certificate_refusal)
        snprintf(out->certificate_refused, sizeof out->certificate_refused, "%s",
                 network->vtable->certificate_refusal(network));
    out->is_unopened = !admin->node;
    if (admin->node)
        take_open_node(admin, out);
}

static void describe_full_disks(const struct fl_node_status *node, char *out, size_t out_size)
{
    char disks[FL__FULL_DISKS_SIZE];
    fl__overview_full_disks(node, disks);
    snprintf(out, out_size, "degraded: %s, writes are refused", disks);
}

const char *fl__overview_state_trouble(const struct fl_node_status *node,
                                       const struct fl__machine_report *machine)
{
    bool has_diverged = node->outvoted != 0;
    for (uint32_t k = 0; k < node->peer_count; k++)
        has_diverged |= node->peers[k].diverged != 0;
    return has_diverged                                    ? "and another member have different data"
           : machine->differs != 0 || machine->is_in_doubt ? "computes other results than callers got"
           : machine->problem[0] != '\0'                   ? "has a state machine that fails"
           : machine->snapshot_failed != 0                 ? "could not save its last snapshot"
                                                           : NULL;
}

static bool is_working(const struct fl_node_status *node, const struct fl_node_peer *peer)
{
    if (peer->self)
        return node->ready;
    if (!peer->up || peer->is_silent || peer->is_full)
        return false;
    /* A witness always reports that it is unfit to lead. */
    return peer->member.is_witness || !(node->unfit_peers >> (peer - node->peers) & 1);
}

unsigned fl__overview_tolerance(const struct fl_node_status *node)
{
    unsigned voter_count = 0, working_count = 0, serving_count = 0;
    const struct fl_node_peer *leader = fl__overview_leading_peer(node);
    if (leader == NULL || leader->member.is_witness)
        return 0; /* A witness leads only while no data voter is fit. */
    for (const struct fl_node_peer *peer = node->peers; peer < node->peers + node->peer_count; peer++) {
        const bool works = peer->voter && is_working(node, peer);
        voter_count += peer->voter;
        working_count += works;
        serving_count += works && !peer->member.is_witness && !peer->is_drained;
    }
    return fl__tolerance_count(voter_count, working_count, serving_count);
}

static bool reaches_data_voter(const struct fl_node_status *node)
{
    for (const struct fl_node_peer *peer = node->peers; peer < node->peers + node->peer_count; peer++)
        if (peer->voter && !peer->member.is_witness && (peer->self || peer->up))
            return true;
    return false;
}

/* The cluster serves, but lacks a voter or a listed node. */
static void describe_missing(const struct fl_node_status *node, const char *not_joined, char *out,
                             size_t out_size)
{
    uint32_t voters, up;
    fl__overview_voters(node, &voters, &up);
    const bool are_several = strchr(not_joined, ',') != NULL;
    const unsigned spare_count = fl__overview_tolerance(node);
    const int used = snprintf(out, out_size, "degraded: %u of %u up, %s", (unsigned)up, (unsigned)voters,
                              FL__TOLERANCE_TEXT(spare_count));
    if (not_joined[0] == '\0' || (size_t)used >= out_size)
        return;
    const size_t room = out_size - (size_t)used;
    const int needed =
        snprintf(out + used, room, "; %s %s not joined", not_joined, are_several ? "have" : "has");
    if ((size_t)needed >=
        room) /* Half a name would mislead. The status has all names in a field of their own. */
        snprintf(out + used, room, "; listed nodes have not joined");
}

void fl__overview_health(const struct fl_node_status *node, const struct fl__machine_report *machine,
                         const char *not_joined, char *out, size_t out_size)
{
    const char *trouble = fl__overview_state_trouble(node, machine);
    const struct fl__fault_row *fault = fl__faults_why_unready(node->faults & ~FL__FAULT(CATCHING_UP));
    uint32_t voters, up;
    fl__overview_voters(node, &voters, &up);
    uint32_t needed = voters / 2 + 1;
    if (voters == 0 || !node->founded)
        snprintf(out, out_size, "unknown");
    else if (node->fatal != 0)
        snprintf(out, out_size, "degraded: %s has stopped at entry %" PRIu64, node->name, node->fatal);
    else if (!node->has_leader || up < needed || !reaches_data_voter(node))
        snprintf(out, out_size, "unavailable");
    else if (node->role == FL_LEADER && node->log_room == FL_ENOSPC)
        describe_full_disks(node, out, out_size);
    else if (node->role == FL_LEADER && node->log_room != FL_OK)
        snprintf(out, out_size, "degraded: %s's log is full, writes are refused until it is compacted",
                 node->name);
    else if (node->is_disk_hung)
        snprintf(out, out_size, "degraded: the disk of %s hangs", node->name);
    else if (trouble != NULL)
        snprintf(out, out_size, "degraded: %s %s", node->name, trouble);
    else if (fault != NULL)
        snprintf(out, out_size, "degraded: %s is not ready: %s", node->name, fault->cause);
    else if (node->held_back_by != 0)
        snprintf(out, out_size, "degraded: writes are held back, because even %s applies them slowly",
                 fl__overview_held_back_by(node));
    else if (node->role == FL_LEADER && node->is_witness)
        snprintf(out, out_size, "degraded: the witness %s leads, until a data node can", node->name);
    else if (up == voters && not_joined[0] == '\0')
        snprintf(out, out_size, "healthy");
    else
        describe_missing(node, not_joined, out, out_size);
}

const char *fl__overview_why_unready(const struct fl__node_overview *overview)
{
    const struct fl__fault_row *fault = fl__faults_why_unready(overview->node.faults);
    return overview->is_stopping ? "it is stopping" : fault != NULL ? fault->cause : "it is starting";
}

const char *fl__overview_leader(const struct fl_node_status *node)
{
    const struct fl_node_peer *leader = fl__overview_leading_peer(node);
    return leader != NULL ? leader->member.name : "";
}

const char *fl__role_text(enum fl_role role)
{
    switch (role) {
    case FL_FOLLOWER:
        return "follower";
    case FL_PRECANDIDATE:
        return "precandidate";
    case FL_CANDIDATE:
        return "candidate";
    case FL_LEADER:
        return "leader";
    }
    return "unknown";
}

/* status.c - what people look at: one overview of the node and the server, and the forms it takes.
 *
 * FAIRLEAD STATUS, /status.json, /readyz and /metrics all come from it, so they agree. */
#include "server/monitor/status.h"

#include "keyspace/acl/acl.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/store.h"
#include "server/monitor/events.h"
#include "server/monitor/placement_status.h"
#include "server/monitor/stats.h"
#include "server/state/figures.h"
#include "server/state/jobs.h"
#include "server/state/loading.h"
#include "server/state/server.h"

#include <cjson/cJSON.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READ_LATE_US 1000000u /* A node whose reads wait longer, and longer than an election, is not ready. */

static void copy_text(char *out, size_t out_size, const char *text)
{
    snprintf(out, out_size, "%s", text);
}

/* A node that has caught up once may fall behind under the same leader, or be cut off and not know it yet.
 * Its read barriers show that: see fl__confirm_round(). */
static void check_readiness(const struct fl_server *server, struct fl__overview *out)
{
    const struct fl_node_job *get = fl__job_find(&out->node, FL_JOB_GET);
    const fl_time_us election_us = server->options.node.election_timeout_us;
    /* All nodes apply a long entry at the same time, so the time that it takes does not count. */
    const fl_time_us since = server->availability.reads_wait_since > server->task.worked_at
                                 ? server->availability.reads_wait_since
                                 : server->task.worked_at;
    const fl_time_us waited_us = server->availability.reads_wait_since != 0 ? server->now - since : 0;
    if (server->stopping)
        snprintf(out->behind, sizeof out->behind, "it is stopping");
    else if ((get != NULL && get->index > out->node.applied) || fl__job_find(&out->node, FL_JOB_LOAD) != NULL)
        snprintf(out->behind, sizeof out->behind, "it installs a snapshot");
    else if (out->node.ready && waited_us > (election_us > READ_LATE_US ? election_us : READ_LATE_US))
        snprintf(out->behind, sizeof out->behind, "a read has waited for %" PRIu64 " ms", waited_us / 1000);
    out->node.ready = out->node.ready && out->behind[0] == '\0';
}

/* Adds what only the server knows: the way past a fatal entry, and a keyspace that ran out of memory. */
static void describe_damage(struct fl_server *server, struct fl__overview *out)
{
    if (out->node.fatal != 0) {
        char remedy[FL__SKIP_ADVICE_SIZE + 8] = "; ";
        const size_t used = strlen(out->node.damage);
        fl__skip_advice(server, out->node.fatal, remedy + strlen(remedy));
        if (used + strlen(remedy) < sizeof out->node.damage) /* Half a command is of no use. */
            memcpy(out->node.damage + used, remedy, strlen(remedy) + 1);
    }
    if (server->availability.broken && !out->node.damaged) {
        out->node.damaged = true;
        snprintf(out->node.damage, sizeof out->node.damage,
                 "keyspace: memory ran out while entry %" PRIu64 " was applied; restart this node",
                 fl__figures_index(server));
    }
}

static void describe_start(const struct fl_server *server, struct fl__overview *out)
{
    if (server->loading->is_loading)
        fl__loading_say(server, out->loading, sizeof out->loading);
    copy_text(out->waiting, sizeof out->waiting, server->loading->waiting);
    copy_text(out->unlisted, sizeof out->unlisted, server->loading->unlisted);
}

static uint64_t count_evictable(const struct fl_server *server)
{
    uint64_t count = 0;
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++) {
        struct fl__database_counts counts;
        if (!fl__cluster_may_evict_in(server->cluster, k))
            continue;
        fl__figures_count_base(server, k, &counts);
        count += fl__policy_is_volatile(server->cluster->policy) ? counts.expires : counts.keys;
    }
    return count;
}

static void copy_cluster_values(const struct fl__cluster_values *values, struct fl__overview *out)
{
    out->eviction_policy = values->policy;
    out->spared = values->spared;
    out->backup_date_s = values->backup_date_s;
    out->backup_max_age_s = values->backup_max_age_s;
}

static void take_node(const struct fl_server *server, struct fl__overview *out)
{
    copy_text(out->placement.zone, sizeof out->placement.zone, server->settings.zone);
    if (server->node == NULL)
        return;
    fl_node_status(server->node, &out->node);
    fl_node_ancestry(server->node, &out->ancestry);
    fl_node_placement(server->node, &out->placement);
}

void fl__overview_take(struct fl_server *server, struct fl__overview *out)
{
    struct fl__store_counts counts;
    fl__figures_counts(server, &counts);
    memset(out, 0, sizeof *out);
    take_node(server, out);
    fl_server_counts(server, &out->counts);
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++)
        fl__figures_count_base(server, k, &out->databases[k]);
    out->expires = counts.expires;
    out->expired = counts.expired;
    out->evicted = counts.evicted;
    copy_cluster_values(server->cluster, out);
    out->evictable = count_evictable(server);
    out->hits = counts.hits;
    out->misses = counts.misses;
    out->clients_memory = server->clients.memory;
    out->clients_refused = server->stats->clients_refused;
    out->clients_accepted = server->stats->clients_accepted;
    out->bytes_received = server->stats->bytes_received;
    out->bytes_sent = server->stats->bytes_sent;
    out->compacted_count = server->stats->compacted_count;
    out->applied_commands = server->stats->applied_commands;
    out->process_id = server->options.process_id;
    out->memory_max = server->options.memory_max;
    out->clients_max = server->options.clients_max;
    out->log_max = server->options.node.log_size_max;
    out->election_timeout_us = server->options.node.election_timeout_us;
    out->heartbeat_us = server->options.node.heartbeat_us;
    out->certificate_expires_s = server->options.certificate_expires_s;
    copy_text(out->certificate_expiring, sizeof out->certificate_expiring,
              server->availability.validity.earliest.expiring);
    copy_text(out->certificate_problem, sizeof out->certificate_problem,
              server->availability.validity.problem);
    out->tls_faults = server->tls_faults;
    fl__tls_faults_expire(&out->tls_faults, server->now);
    out->wall_us = server->io->vtable->wall_clock_us(server->io);
    if (server->options.disk_free != NULL)
        out->disk_free = __atomic_load_n(server->options.disk_free, __ATOMIC_RELAXED);
    fl__events_sum(server->events, out);
    out->uptime_us = server->now - server->stats->started;
    out->leaderless_us = out->node.has_leader ? 0 : server->now - server->availability.leaderless_since;
    if (server->task.held == FL__HELD_BEGUN) {
        out->applying = server->task.held_entry.index;
        out->applying_us = server->now - server->task.begun_at;
    }
    out->applied_level = server->task.level;
    out->memory_room = server->options.machine_memory;
    out->broken = server->availability.broken;
    out->is_drained = server->availability.is_drained;
    out->clients_left = server->availability.clients_left;
    out->users = server->users->count;
    out->has_file_password = server->users->plain->has_file_password;
    check_readiness(server, out);
    describe_start(server, out);
    if (server->node == NULL) /* So that people see whose it is. */
        copy_text(out->node.name, sizeof out->node.name, server->settings.name);
    copy_text(out->listen, sizeof out->listen, server->settings.listen);
    copy_text(out->peer, sizeof out->peer, server->settings.peer);
    copy_text(out->advertise, sizeof out->advertise,
              server->settings.advertise[0] != '\0' ? server->settings.advertise : server->settings.peer);
    copy_text(out->web, sizeof out->web, server->settings.web);
    out->web_has_https = server->options.web_has_https;
    copy_text(out->version, sizeof out->version, server->settings.version);
    describe_damage(server, out);
}

/* What is full, if something is. */
static const char *full_text(int log_room)
{
    return log_room == FL_ELOGFULL ? "log" : log_room == FL_ENOSPC ? "disk" : "";
}

void fl__overview_health(const struct fl__overview *overview, char *out, size_t out_size)
{
    uint32_t voters, up;
    fl__overview_voters(&overview->node, &voters, &up);
    uint32_t needed = voters / 2 + 1;
    if (voters == 0 || !overview->node.founded)
        copy_text(out, out_size, "unknown");
    else if (overview->node.fatal != 0)
        snprintf(out, out_size, "degraded: %s has stopped at entry %" PRIu64, overview->node.name,
                 overview->node.fatal);
    else if (!overview->node.has_leader || up < needed)
        copy_text(out, out_size, "unavailable");
    else if (overview->node.role == FL_LEADER && overview->node.log_room == FL_ENOSPC)
        snprintf(out, out_size, "degraded: the disk of %s or of a majority is full, writes are refused",
                 overview->node.name);
    else if (overview->node.role == FL_LEADER && overview->node.log_room != FL_OK)
        snprintf(out, out_size, "degraded: %s's log is full, writes are refused until it is compacted",
                 overview->node.name);
    else if (up == voters)
        copy_text(out, out_size, "healthy");
    else
        snprintf(out, out_size, "degraded: %u of %u up, tolerates %u more", (unsigned)up, (unsigned)voters,
                 (unsigned)(up - needed));
}

const char *fl__overview_leader(const struct fl__overview *overview)
{
    const struct fl_node_status *node = &overview->node;
    for (uint32_t k = 0; node->has_leader && k < node->peer_count; k++)
        if (node->peers[k].member.id_known && node->peers[k].member.id == node->leader)
            return node->peers[k].member.name;
    return "";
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

static void add_number(cJSON *object, const char *name, uint64_t value)
{
    cJSON_AddNumberToObject(object, name, (double)value);
}

/* Identities have 64 bits, and JSON's numbers have not. */
static void add_id(cJSON *object, const char *name, fl_id id)
{
    char text[17];
    snprintf(text, sizeof text, "%016" PRIx64, id);
    cJSON_AddStringToObject(object, name, text);
}

static cJSON *create_cluster_id(const uint8_t *id)
{
    char text[33];
    for (int k = 0; k < 16; k++)
        snprintf(text + 2 * k, 3, "%02x", id[k]);
    return cJSON_CreateString(text);
}

static void add_cluster_ids(cJSON *object, const struct fl__overview *overview)
{
    cJSON *own = create_cluster_id(overview->node.cluster_id);
    if (!cJSON_AddItemToObject(object, "cluster_id", own))
        cJSON_Delete(own);
    cJSON *ancestors = overview->ancestry.count > 0 ? cJSON_AddArrayToObject(object, "ancestors") : NULL;
    for (uint32_t k = 0; ancestors != NULL && k < overview->ancestry.count; k++)
        cJSON_AddItemToArray(ancestors, create_cluster_id(overview->ancestry.cluster_ids[k]));
}

static const char *kind_text(enum fl_member_kind kind)
{
    switch (kind) {
    case FL_VOTER:
        return "voter";
    case FL_LEARNER:
        return "learner";
    case FL_JOINING:
        return "joining";
    case FL_LEAVING:
        return "leaving";
    }
    return "unknown";
}

/* What this node found as a leader; or of itself, as a leader told it. */
static void add_loss(cJSON *member, const struct fl__overview *overview, fl_id id)
{
    for (uint32_t k = 0; k < FL_MEMBERS_MAX; k++) {
        const struct fl__loss *loss = &overview->losses[k];
        if (loss->wall_us == 0 || loss->peer != id)
            continue;
        add_number(member, "lost_us", loss->wall_us);
        add_number(member, "lost_had", loss->had);
        add_number(member, "lost_has", loss->has);
    }
}

/* Why a member that runs is not connected, as far as this node knows. */
static void add_refusals(cJSON *member, const struct fl__overview *overview, const struct fl_node_peer *peer)
{
    const char *handshake = fl__tls_faults_handshake(&overview->tls_faults, peer->member.address);
    if (peer->refuses != FL_REFUSAL_NONE)
        add_number(member, "refuses", peer->refuses);
    if (peer->is_refused != FL_REFUSAL_NONE)
        add_number(member, "is_refused", peer->is_refused);
    if (!peer->up && !peer->self && handshake[0] != '\0')
        cJSON_AddStringToObject(member, "handshake", handshake);
}

static void add_member(cJSON *members, const struct fl__overview *overview, const struct fl_node_peer *peer)
{
    const struct fl_node_status *node = &overview->node;
    cJSON *member = cJSON_CreateObject();
    cJSON_AddStringToObject(member, "name", peer->member.name);
    add_id(member, "id", peer->member.id);
    cJSON_AddStringToObject(member, "address", peer->member.address);
    cJSON_AddStringToObject(member, "client",
                            peer->self && peer->member.client[0] == '\0' ? overview->listen
                                                                         : peer->member.client);
    cJSON_AddBoolToObject(member, "voter", peer->voter);
    cJSON_AddStringToObject(member, "kind", kind_text(peer->kind));
    cJSON_AddBoolToObject(member, "wants_vote", peer->wants_vote);
    if (peer->replaces != 0)
        add_id(member, "replaces", peer->replaces);
    cJSON_AddBoolToObject(member, "self", peer->self);
    cJSON_AddBoolToObject(member, "up", peer->up || peer->self);
    if (node->role == FL_LEADER) {
        fl_index match = peer->self ? node->durable : peer->match;
        add_number(member, "match", match);
        add_number(member, "next", peer->self ? node->last + 1 : peer->next);
        add_number(member, "lag", node->last > match ? node->last - match : 0);
    }
    add_number(member, "round_trip_us", peer->round_trip_us);
    add_number(member, "level_known", peer->level_known);
    cJSON_AddBoolToObject(member, "drained", peer->is_drained);
    if (!peer->self) {
        add_number(member, "compared", peer->compared);
        add_number(member, "diverged", peer->diverged);
    }
    fl__placement_status_add_member(member, &overview->placement.members[peer - node->peers]);
    add_loss(member, overview, peer->member.id);
    add_refusals(member, overview, peer);
    cJSON_AddItemToArray(members, member);
}

static void add_members(cJSON *members, const struct fl__overview *overview)
{
    for (uint32_t k = 0; k < overview->node.peer_count; k++)
        add_member(members, overview, &overview->node.peers[k]);
}

char *fl__overview_members(const struct fl__overview *overview)
{
    cJSON *members = cJSON_CreateArray();
    if (members != NULL)
        add_members(members, overview);
    char *text = members != NULL ? cJSON_PrintUnformatted(members) : NULL;
    cJSON_Delete(members);
    return text;
}

static void add_succession(cJSON *root, const struct fl_node_status *node)
{
    static const char *const words[] = {[FL_SUCCESSION_STOPPED] = "stopped",
                                        [FL_SUCCESSION_SUCCESSOR_RUNS] = "successor-runs",
                                        [FL_SUCCESSION_PREDECESSOR_RUNS] = "predecessor-runs"};
    if (node->succession == FL_SUCCESSION_NONE)
        return;
    cJSON *other = create_cluster_id(node->other_cluster_id);
    if (!cJSON_AddItemToObject(root, "other_cluster_id", other))
        cJSON_Delete(other);
    cJSON_AddStringToObject(root, "other_member", node->other_member);
    cJSON_AddStringToObject(root, "succession", words[node->succession]);
}

static void add_node(cJSON *root, const struct fl__overview *overview)
{
    const struct fl_node_status *node = &overview->node;
    cJSON_AddStringToObject(root, "name", node->name);
    add_id(root, "id", node->id);
    add_cluster_ids(root, overview);
    cJSON_AddStringToObject(root, "version", overview->version);
    cJSON_AddStringToObject(root, "role", fl__role_text(node->role));
    add_number(root, "term", node->term);
    cJSON_AddStringToObject(root, "leader", fl__overview_leader(overview));
    cJSON_AddBoolToObject(root, "founded", node->founded);
    cJSON_AddBoolToObject(root, "ready", node->ready && !node->damaged);
    cJSON_AddBoolToObject(root, "damaged", node->damaged);
    cJSON_AddStringToObject(root, "damage", node->damage);
    add_succession(root, node);
    cJSON_AddStringToObject(root, "waiting", overview->waiting);
    cJSON_AddStringToObject(root, "unlisted", overview->unlisted);
    add_number(root, "fatal", node->fatal);
    cJSON_AddBoolToObject(root, "fatal_was_applied", node->fatal_was_applied);
    cJSON_AddBoolToObject(root, "fatal_is_tick", node->fatal_is_tick);
    cJSON_AddBoolToObject(root, "out_of_memory", overview->broken);
    add_number(root, "skipped", node->skipped);
    add_number(root, "last", node->last);
    add_number(root, "durable", node->durable);
    add_number(root, "commit", node->commit);
    add_number(root, "applied", node->applied);
    add_number(root, "applied_level", overview->applied_level);
    add_number(root, "applying", overview->applying);
    add_number(root, "applying_us", overview->applying_us);
    add_number(root, "log_size", node->log_size);
    add_number(root, "pending", node->pending);
    add_number(root, "level", node->level);
    add_number(root, "level_known", node->level_known);
}

static void add_snapshots(cJSON *root, const struct fl__overview *overview)
{
    const struct fl_node_status *node = &overview->node;
    struct fl__reply jobs;
    add_number(root, "compacted", node->compacted);
    add_number(root, "snapshot", node->snapshot);
    add_number(root, "snapshot_size", node->snapshot_size);
    cJSON_AddBoolToObject(root, "snapshot_due", node->snapshot_is_due);
    add_number(root, "snapshots_failed", overview->events[FL_NODE_SNAPSHOT_FAILED]);
    add_number(root, "scrubbed_us", node->scrubbed_us);
    add_number(root, "scrub_found", node->scrub_found);
    add_number(root, "mended", node->mended);
    add_number(root, "damaged_us", overview->damaged_us);
    add_number(root, "unreadable", node->unreadable);
    add_number(root, "snapshots_size", node->snapshots_size);
    add_number(root, "disk_free", overview->disk_free);
    add_number(root, "terms", node->terms);
    add_number(root, "backup_date_s", overview->backup_date_s);
    add_number(root, "backup_max_age_s", overview->backup_max_age_s);
    add_number(root, "certificate_expires_s", overview->certificate_expires_s);
    cJSON_AddStringToObject(root, "certificate_expiring", overview->certificate_expiring);
    cJSON_AddStringToObject(root, "certificate_problem", overview->certificate_problem);
    cJSON_AddStringToObject(root, "certificate_fault", overview->tls_faults.in_use);
    cJSON_AddStringToObject(root, "certificate_refused", overview->tls_faults.on_disk);
    fl__reply_init(&jobs, 2, FL__CLIENT_OUTPUT_MIN);
    fl__jobs_write(node, &jobs);
    fl__reply_raw(&jobs, (struct fl__bytes){"", 1});
    if (!jobs.failed)
        cJSON_AddRawToObject(root, "jobs", jobs.data);
    fl__reply_release(&jobs);
}

/* The upper end of the bucket in which the given part of all, in hundredths, is reached. */
static uint64_t percentile(const struct fl_histogram *histogram, uint64_t hundredths)
{
    const uint32_t bucket_count = sizeof histogram->buckets / sizeof histogram->buckets[0];
    uint64_t up_to = 0;
    uint32_t k = 0;
    if (histogram->count == 0)
        return 0;
    for (; k < bucket_count; k++) {
        up_to += histogram->buckets[k];
        if (up_to * 100 >= histogram->count * hundredths)
            break;
    }
    return (uint64_t)10 << k;
}

/* The same names as in FAIRLEAD VIEW. */
static void add_rates(cJSON *root, const struct fl__overview *overview)
{
    add_number(root, "writes", overview->writes.per_second);
    add_number(root, "writes_p99_us", overview->writes.p99_us);
    add_number(root, "reads", overview->reads.per_second);
    add_number(root, "reads_p99_us", overview->reads.p99_us);
}

/* What tells a healthy machine from an ailing one. */
static void add_vitals(cJSON *root, const struct fl__overview *overview)
{
    add_id(root, "boot", overview->node.boot);
    add_number(root, "wall_us", overview->wall_us);
    if (overview->node.leader_wall_us != 0)
        add_number(root, "log_us", overview->node.leader_wall_us);
    add_number(root, "syncs", overview->node.sync_time.count);
    add_number(root, "sync_p50_us", percentile(&overview->node.sync_time, 50));
    add_number(root, "sync_p99_us", percentile(&overview->node.sync_time, 99));
    add_number(root, "commit_p99_us", percentile(&overview->node.commit_time, 99));
    add_number(root, "log_used", overview->node.log_used);
    add_number(root, "log_max", overview->log_max);
    cJSON_AddStringToObject(root, "full", full_text(overview->node.log_room));
    add_number(root, "memory_max", overview->memory_max);
    add_number(root, "memory_room", overview->memory_room);
    cJSON_AddStringToObject(root, "maxmemory_policy", fl__policy_name(overview->eviction_policy));
    char databases[FL__CLUSTER_VALUE_SIZE];
    fl__cluster_settings_print(FL__MAXMEMORY_DATABASES, overview->spared, databases);
    cJSON_AddStringToObject(root, "maxmemory_databases", databases);
    cJSON_AddBoolToObject(root, "evicts", fl__policy_evicts(overview->eviction_policy));
    add_number(root, "evicted", overview->evicted);
    add_number(root, "evictable", overview->evictable);
    add_number(root, "clients_max", overview->clients_max);
    add_number(root, "clients_refused", overview->clients_refused);
    add_number(root, "election_timeout_us", overview->election_timeout_us);
    add_number(root, "heartbeat_us", overview->heartbeat_us);
    add_number(root, "lease_us", overview->node.lease_us);
    cJSON_AddBoolToObject(root, "has_lease", overview->node.lease_left_us > 0);
}

char *fl__overview_json(const struct fl__overview *overview)
{
    char health[FL_NAME_MAX + 64];
    fl__overview_health(overview, health, sizeof health);
    cJSON *root = cJSON_CreateObject();
    add_node(root, overview);
    cJSON_AddStringToObject(root, "health", health);
    add_number(root, "pid", overview->process_id);
    cJSON_AddStringToObject(root, "listen", overview->listen);
    cJSON_AddStringToObject(root, "peer", overview->peer);
    cJSON_AddStringToObject(root, "advertise", overview->advertise);
    cJSON_AddStringToObject(root, "web", overview->web);
    cJSON_AddBoolToObject(root, "https", overview->web_has_https);
    add_number(root, "uptime_us", overview->uptime_us);
    add_number(root, "clients", overview->counts.clients);
    add_number(root, "commands", overview->counts.commands);
    add_rates(root, overview);
    add_number(root, "keys", overview->counts.keys);
    add_number(root, "memory", overview->counts.memory);
    add_vitals(root, overview);
    cJSON_AddBoolToObject(root, "drained", overview->is_drained);
    add_number(root, "clients_left", overview->clients_left);
    add_number(root, "users", overview->users);
    cJSON_AddBoolToObject(root, "file_password", overview->has_file_password);
    add_snapshots(root, overview);
    fl__placement_status_add(root, &overview->placement);
    cJSON *members = cJSON_AddArrayToObject(root, "members");
    if (members != NULL)
        add_members(members, overview);
    /* cJSON passes over what it had no memory for; an object without its last part is none. */
    char *text = members != NULL ? cJSON_PrintUnformatted(root) : NULL;
    cJSON_Delete(root);
    return text;
}

/* status.c - what people look at: one overview of the node and the server, and the forms it takes.
 *
 * FAIRLEAD STATUS, /status.json, /readyz and /metrics all come from it, so they agree. */
#include "server/monitor/status.h"

#include "keyspace/acl/acl.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/store.h"
#include "server/monitor/stats.h"
#include "server/monitor/values_status.h"
#include "server/state/figures.h"
#include "server/state/loading.h"
#include "server/state/server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void copy_text(char *out, size_t out_size, const char *text)
{
    snprintf(out, out_size, "%s", text);
}

/* Adds what only the server knows: the way past a fatal entry, and a keyspace that ran out of memory. */
static void describe_damage(struct fl_server *server, struct fl__overview *out)
{
    if (out->common.node.fatal != 0) {
        char advice[FL__SKIP_ADVICE_SIZE];
        fl__skip_advice(server, out->common.node.fatal, advice);
        fl__overview_add_skip_advice(&out->common.node, advice);
    }
    if (server->availability.broken && !out->common.node.damaged) {
        out->common.node.damaged = true;
        out->common.node.ready = false;
        out->common.node.faults |= FL__FAULT(CANNOT_APPLY);
        snprintf(out->common.node.damage, sizeof out->common.node.damage,
                 "keyspace: memory ran out while entry %" PRIu64 " was applied; restart this node",
                 fl__figures_index(server));
    }
}

static void describe_start(const struct fl_server *server, struct fl__overview *out)
{
    if (server->loading->is_loading)
        fl__loading_say(server, out->loading, sizeof out->loading);
    copy_text(out->common.waiting, sizeof out->common.waiting, server->loading->waiting);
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
    copy_text(out->common.placement.zone, sizeof out->common.placement.zone, server->settings.zone);
    out->common.is_unopened = server->node == NULL;
    out->common.node.is_witness = server->options.node.is_witness; /* Also before the node is open. */
    if (server->node == NULL)
        return;
    fl__overview_of_node(server->node, &out->common);
    out->common.restarts = server->stats->restarts;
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
    out->incomplete_counts = server->stats->incomplete_counts;
    out->clients_refused = server->stats->clients_refused;
    out->clients_accepted = server->stats->clients_accepted;
    out->bytes_received = server->stats->bytes_received;
    out->bytes_sent = server->stats->bytes_sent;
    out->compacted_count = server->stats->compacted_count;
    out->applied_commands = server->stats->applied_commands;
    out->process_id = server->options.process_id;
    out->memory_max = server->options.memory_max;
    out->clients_max = server->options.clients_max;
    out->common.log_max = server->options.node.log_size_max;
    out->common.election_timeout_us = server->options.node.election_timeout_us;
    out->common.heartbeat_us = server->options.node.heartbeat_us;
    out->common.deadline_extension_us = server->availability.extension_us;
    out->common.certificate_expires_s = server->options.certificate_expires_s;
    out->validity = server->availability.validity;
    out->common.has_unfit_certificate = fl__validity_is_over(&out->validity);
    memcpy(out->common.certificate_refused, server->tls_faults.on_disk,
           sizeof out->common.certificate_refused);
    out->tls_faults = server->tls_faults;
    fl__tls_faults_expire(&out->tls_faults, server->now);
    out->common.wall_us = server->io->vtable->wall_clock_us(server->io);
    if (server->options.disk_free != NULL)
        out->common.disk_free = __atomic_load_n(server->options.disk_free, __ATOMIC_RELAXED);
    out->common.uptime_us = server->now - server->stats->started;
    out->leaderless_us =
        out->common.node.has_leader ? 0 : server->now - server->availability.leaderless_since;
    if (server->task.held == FL__HELD_BEGUN) {
        out->applying = server->task.held_entry.index;
        out->applying_us = server->now - server->task.begun_at;
    }
    out->applied_level = server->task.level;
    out->memory_room = server->options.machine_memory;
    out->broken = server->availability.broken;
    out->common.is_drained = server->availability.is_drained;
    out->clients_left = server->availability.clients_left;
    out->users = server->users->count;
    fl__values_status_fill(server, out);
    out->common.is_stopping = server->stopping;
    out->common.node.ready &= !server->stopping;
    describe_start(server, out);
    if (server->node == NULL) /* So that people see whose it is. */
        copy_text(out->common.node.name, sizeof out->common.node.name, server->settings.name);
    copy_text(out->common.listen, sizeof out->common.listen, server->settings.listen);
    copy_text(out->common.peer, sizeof out->common.peer, server->settings.peer);
    copy_text(out->common.advertise, sizeof out->common.advertise,
              server->settings.advertise[0] != '\0' ? server->settings.advertise : server->settings.peer);
    copy_text(out->web, sizeof out->web, server->settings.web);
    out->web_has_https = server->options.web_has_https;
    copy_text(out->common.version, sizeof out->common.version, server->settings.version);
    copy_text(out->common.application, sizeof out->common.application, server->settings.application);
    describe_damage(server, out);
}

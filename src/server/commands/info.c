/* info.c - INFO: what monitoring and client libraries read, section by section.
 *
 * The roles in the section Replication are those of ROLE. loading:1 means that commands are refused with
 * -LOADING; a node that only catches up holds them until it has. More about the cluster is in the section
 * Raft. */
#include "admin/monitor/jobs.h"
#include "admin/monitor/placement_status.h"
#include "base/cluster_id.h"
#include "io/process.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/database.h"
#include "keyspace/store/store.h"
#include "server/blocking/waiters.h"
#include "server/commands/control.h"
#include "server/commands/memory.h"
#include "server/config/setting.h"
#include "server/config/setting_values.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/discovery/places.h"
#include "server/monitor/stats.h"
#include "server/monitor/status.h"
#include "server/pubsub/pubsub.h"
#include "server/replica/save.h"
#include "server/state/figures.h"
#include "server/state/loading.h"
#include "server/state/server.h"
#include "server/tracking/tracking.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct info {
    struct fl_server *server;
    struct fl__overview overview;
    struct fl__tracking_counts tracking;
    struct fl__reply text;
};

static void add(struct info *info, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void add(struct info *info, const char *format, ...)
{
    char line[2 * FL_ADDRESS_MAX + 512];
    va_list list;
    va_start(list, format);
    int size = vsnprintf(line, sizeof line - 2, format, list);
    va_end(list);
    size_t end = size < 0 ? 0 : (size_t)size < sizeof line - 2 ? (size_t)size : sizeof line - 3;
    memcpy(line + end, "\r\n", 2);
    fl__reply_raw(&info->text, (struct fl__bytes){line, end + 2});
}

static void add_memory(struct info *info, const char *name, uint64_t size)
{
    static const char units[] = "BKMGTP";
    double value = (double)size;
    int unit = 0;
    for (; value >= 1024 && unit < 5; unit++)
        value /= 1024;
    add(info, "%s:%" PRIu64, name, size);
    if (unit == 0)
        add(info, "%s_human:%" PRIu64 "B", name, size);
    else
        add(info, "%s_human:%.2f%c", name, value, units[unit]);
}

/* ----------------------------------------------------------------------------------------------- sections */

static void add_server(struct info *info)
{
    const struct fl_server *server = info->server;
    uint16_t port = 0;
    (void)fl_address_split(server->settings.listen, NULL, &port);
    add(info, "redis_version:%s", server->options.redis_version);
    add(info, "fairlead_version:%s", server->settings.version);
    add(info, "redis_mode:%s", server->options.is_standalone ? "standalone" : "cluster");
    add(info, "arch_bits:%d", (int)sizeof(void *) * 8);
    add(info, "process_id:%" PRIu64, info->overview.process_id);
    add(info, "run_id:%s", server->settings.run_id);
    add(info, "tcp_port:%u", (unsigned)port);
    add(info, "server_time_usec:%" PRIu64, server->io->vtable->wall_clock_us(server->io));
    add(info, "uptime_in_seconds:%" PRIu64, info->overview.common.uptime_us / 1000000);
    add(info, "uptime_in_days:%" PRIu64, info->overview.common.uptime_us / 1000000 / 86400);
    add(info, "hz:10");
    add(info, "configured_hz:10");
}

static uint32_t count_blocked(const struct fl_server *server)
{
    uint32_t count = 0;
    for (struct fl__link *link = server->clients.all.next; link != &server->clients.all; link = link->next) {
        const struct fl__client *client = fl__container(link, struct fl__client, all);
        const bool is_waiting =
            client->first != NULL && (client->first->kind == FL__PENDING_WAIT || fl__waiters_has(client));
        count += is_waiting || fl__pause_has(client);
    }
    return count;
}

static void add_clients(struct info *info)
{
    add(info, "connected_clients:%u", (unsigned)info->server->clients.count);
    add(info, "cluster_connections:0");
    add(info, "maxclients:%u", (unsigned)info->server->options.clients_max);
    add(info, "blocked_clients:%u", (unsigned)count_blocked(info->server));
    add(info, "tracking_clients:%" PRIu64, info->tracking.clients);
    add(info, "pubsub_clients:%u", (unsigned)fl__pubsub_clients(info->server));
    add(info, "clients_buffers:%" PRIu64, info->overview.clients_memory);
    add(info, "paused_actions:%s",
        info->server->pause->until == 0 ? "none"
        : info->server->pause->is_all   ? "all"
                                        : "write");
    add(info, "paused_timeout_milliseconds:%" PRIu64,
        info->server->pause->until > info->server->now
            ? (info->server->pause->until - info->server->now) / 1000
            : 0);
    add(info, "commands_on_their_way:%u", (unsigned)info->server->clients.pending_count);
}

static void add_memory_section(struct info *info)
{
    add_memory(info, "used_memory", info->overview.counts.memory);
    struct fl__footprint memory;
    fl__footprint_take(info->server, &memory);
    add_memory(info, "used_memory_rss", memory.resident);
    add_memory(info, "used_memory_peak", memory.peak);
    uint64_t allocated = memory.startup + memory.used;
    add(info, "mem_fragmentation_ratio:%.2f",
        allocated == 0 ? 0 : (double)memory.resident / (double)allocated);
    add_memory(info, "maxmemory", info->overview.memory_max);
    char databases[FL__CLUSTER_VALUE_SIZE];
    fl__cluster_settings_print(FL__MAXMEMORY_DATABASES, info->server->cluster->spared, databases);
    add(info, "maxmemory_policy:%s", fl__policy_name(info->overview.eviction_policy));
    add(info, "maxmemory_databases:%s", databases);
    add(info, "mem_not_counted_for_evict:0"); /* used_memory has only what counts. */
    add(info, "mem_clients_normal:%" PRIu64, info->overview.clients_memory);
    struct fl__store_counts counts;
    fl__figures_counts(info->server, &counts);
    add(info, "lazyfree_pending_objects:%" PRIu64, counts.discarded);
    add(info, "number_of_cached_scripts:%" PRIu32, counts.scripts);
    add(info, "number_of_functions:%" PRIu32, counts.functions);
    add(info, "number_of_libraries:%" PRIu32, counts.libraries);
}

/* Of Redis' figures those that tell when it will be over; bytes, or entries of the log. */
static void add_loading(struct info *info)
{
    struct fl__loading_step step;
    const struct fl__overview *overview = &info->overview;
    uint64_t passed_s = overview->common.uptime_us / 1000000;
    fl__loading_look_at(info->server, &step);
    double part = step.all == 0 ? 0 : (double)step.done / (double)step.all;
    add(info, "loading_start_time:%" PRIu64, overview->common.wall_us / 1000000 - passed_s);
    add(info, "loading_total_bytes:%" PRIu64, step.all);
    add(info, "loading_loaded_bytes:%" PRIu64, step.done);
    add(info, "loading_loaded_perc:%.2f", part * 100);
    add(info, "loading_eta_seconds:%.0f", part > 0 ? (double)passed_s * (1 - part) / part + 1 : 1);
}

static void add_saves(struct info *info, uint64_t changes)
{
    const struct fl__saves *saves = info->server->saves;
    const struct fl_node_job *job = fl__job_find(&info->overview.common.node, FL_JOB_SAVE);
    bool is_busy = fl__saves_are_busy(&info->overview.common.node);
    add(info, "rdb_changes_since_last_save:%" PRIu64, changes - saves->changes);
    add(info, "rdb_bgsave_in_progress:%d", is_busy);
    add(info, "rdb_last_save_time:%" PRIu64, saves->wall_us / 1000000);
    add(info, "rdb_last_bgsave_status:%s", saves->has_failed ? "err" : "ok");
    add(info, "rdb_last_bgsave_time_sec:%lld", saves->count > 0 ? (long long)(saves->took_us / 1000000) : -1);
    add(info, "rdb_current_bgsave_time_sec:%lld",
        job != NULL ? (long long)(job->time_us / 1000000)
        : is_busy   ? 0
                    : -1);
    add(info, "rdb_saves:%" PRIu64, saves->count);
}

static void add_persistence(struct info *info)
{
    add(info, "loading:%d", info->server->loading->is_loading);
    add(info, "async_loading:0");
    struct fl__store_counts counts;
    fl__figures_counts(info->server, &counts);
    add_saves(info, counts.changes);
    add(info, "aof_enabled:1");
    add(info, "aof_rewrite_in_progress:0");
    add(info, "aof_rewrite_scheduled:0");
    add(info, "aof_last_bgrewrite_status:ok");
    add(info, "aof_last_write_status:%s", info->overview.common.node.damaged ? "err" : "ok");
    add(info, "aof_current_size:%" PRIu64, info->overview.common.node.log_size);
    if (info->server->loading->is_loading)
        add_loading(info);
}

static void add_stats(struct info *info)
{
    const struct fl__overview *overview = &info->overview;
    const struct fl__counted *from = &info->server->stats->counted_from;
    add(info, "total_connections_received:%" PRIu64, info->server->stats->clients_accepted - from->accepted);
    add(info, "total_commands_processed:%" PRIu64, overview->counts.commands - from->commands);
    add(info, "instantaneous_ops_per_sec:%" PRIu64, info->server->stats->pace.per_second);
    add(info, "total_net_input_bytes:%" PRIu64, overview->bytes_received - from->bytes_received);
    add(info, "total_net_output_bytes:%" PRIu64, overview->bytes_sent - from->bytes_sent);
    add(info, "rejected_connections:%" PRIu64, overview->clients_refused - from->refused);
    add(info, "expired_keys:%" PRIu64, overview->expired - from->expired);
    add(info, "evicted_keys:%" PRIu64, overview->evicted - from->evicted);
    add(info, "keyspace_hits:%" PRIu64, overview->hits - from->hits);
    add(info, "keyspace_misses:%" PRIu64, overview->misses - from->misses);
    add(info, "tracking_total_keys:%" PRIu64, info->tracking.keys);
    add(info, "tracking_total_items:%" PRIu64, info->tracking.items);
    add(info, "tracking_total_prefixes:%" PRIu64, info->tracking.prefixes);
    add(info, "total_error_replies:%" PRIu64, info->server->stats->errors.total);
    add(info, "once_tokens:%" PRIu64, fl__figures_tokens(info->server));
    add(info, "pubsub_channels:%u", (unsigned)fl__pubsub_topics(info->server, FL__TOPIC_CHANNEL));
    add(info, "pubsub_patterns:%u", (unsigned)fl__pubsub_topics(info->server, FL__TOPIC_PATTERN));
    add(info, "pubsubshard_channels:%u", (unsigned)fl__pubsub_topics(info->server, FL__TOPIC_SHARD));
    add(info, "pubsub_incomplete_counts:%" PRIu64, info->server->stats->incomplete_counts);
}

static void add_master(struct info *info, const struct fl__places *places)
{
    uint32_t number = 0;
    add(info, "role:master");
    add(info, "connected_slaves:%u", (unsigned)fl__places_replicas(places));
    for (uint32_t k = 0; k < places->count; k++) {
        const struct fl__place *place = &places->list[k];
        if (fl__places_is_replica(places, k))
            add(info, "slave%u:ip=%s,port=%u,state=online,offset=%" PRIu64 ",lag=0", (unsigned)number++,
                place->host, (unsigned)place->port, place->offset);
    }
}

static void add_slave(struct info *info, const struct fl__places *places)
{
    const struct fl__place *leader = fl__places_leader(places);
    fl_index offset = places->list[places->self].offset;
    add(info, "role:slave");
    add(info, "master_host:%s", leader->host);
    add(info, "master_port:%u", (unsigned)leader->port);
    add(info, "master_link_status:%s", places->has_leader ? "up" : "down");
    add(info, "master_last_io_seconds_ago:%d", places->has_leader ? 0 : -1);
    add(info, "master_sync_in_progress:%d", places->has_leader && !places->is_ready);
    add(info, "slave_read_repl_offset:%" PRIu64, offset);
    add(info, "slave_repl_offset:%" PRIu64, offset);
    add(info, "slave_priority:100");
    add(info, "slave_read_only:%d", info->server->options.follower == FL_FOLLOWER_MOVED);
    add(info, "replica_announced:1");
    add(info, "connected_slaves:0");
}

static void add_replication(struct info *info)
{
    const struct fl__overview *overview = &info->overview;
    struct fl__places places;
    char replication_id[41]; /* One history, that of the cluster; its identity is shorter than Redis'. */
    snprintf(replication_id, sizeof replication_id, "%s00000000",
             FL__ID_TEXT(overview->common.node.cluster_id));
    fl__places_of(info->server, &overview->common.node, &places);
    if (info->server->options.is_standalone)
        fl__places_keep_self(&places);
    if (places.leads)
        add_master(info, &places);
    else
        add_slave(info, &places);
    add(info, "master_failover_state:no-failover");
    add(info, "master_replid:%s", replication_id);
    add(info, "master_repl_offset:%" PRIu64, overview->common.node.applied);
}

/* Long work, a line each. */
static void add_jobs(struct info *info)
{
    const struct fl_node_job *jobs = info->overview.common.node.jobs;
    for (uint32_t k = 0; k < FL_JOBS_MAX && jobs[k].kind != FL_JOB_NONE; k++)
        add(info,
            "raft_job_%u:kind=%s,peer=%s,index=%" PRIu64 ",done=%" PRIu64 ",size=%" PRIu64
            ",seconds=%" PRIu64,
            (unsigned)k, fl__job_name(jobs[k].kind), jobs[k].peer, jobs[k].index, jobs[k].done, jobs[k].size,
            (uint64_t)(jobs[k].time_us / 1000000));
}

/* Members whose state is not this node's. */
static uint32_t count_diverged(const struct fl_node_status *node)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < node->peer_count; k++)
        count += node->peers[k].diverged != 0;
    return count;
}

static void add_placement(struct info *info, const struct fl_placement *placement)
{
    char names[FL__PREFERRED_NAMES_SIZE];
    fl__placement_status_names(&placement->preference, names);
    if (placement->zone[0] != '\0')
        add(info, "raft_zone:%s", placement->zone);
    if (placement->preference.zone[0] != '\0')
        add(info, "raft_preferred_zone:%s", placement->preference.zone);
    if (names[0] != '\0')
        add(info, "raft_preferred_members:%s", names);
}

static void add_raft(struct info *info)
{
    const struct fl__overview *overview = &info->overview;
    const struct fl_node_status *node = &overview->common.node;
    char health[FL_NAME_MAX + 64];
    fl__overview_health(node, &overview->common.machine, overview->common.list.not_joined, health,
                        sizeof health);
    add(info, "raft_name:%s", node->name);
    add(info, "raft_id:%016" PRIx64, node->id);
    add(info, "raft_role:%s", fl__role_text(node->role));
    add(info, "raft_term:%" PRIu64, node->term);
    add(info, "raft_leader:%s", fl__overview_leader(&overview->common.node));
    add(info, "raft_health:%s", health);
    add(info, "raft_ready:%d", node->ready);
    add(info, "raft_has_lease:%d", node->lease_left_us > 0);
    add(info, "raft_lease_reads:%" PRIu64, node->lease_reads);
    add(info, "raft_last_index:%" PRIu64, node->last);
    add(info, "raft_durable_index:%" PRIu64, node->durable);
    add(info, "raft_commit_index:%" PRIu64, node->commit);
    add(info, "raft_applied_index:%" PRIu64, node->applied);
    add(info, "raft_compacted_index:%" PRIu64, node->compacted);
    add(info, "raft_snapshot_index:%" PRIu64, node->snapshot);
    add(info, "raft_snapshot_size:%" PRIu64, node->snapshot_size);
    add_jobs(info);
    add(info, "raft_drained:%d", overview->common.is_drained);
    add_placement(info, &overview->common.placement);
    add(info, "raft_level:%u", (unsigned)node->level);
    add(info, "raft_level_known:%u", (unsigned)node->level_known);
    add(info, "raft_diverged:%u", (unsigned)count_diverged(node));
    add(info, "raft_members:%u", (unsigned)node->peer_count);
    for (uint32_t k = 0; k < node->peer_count; k++) {
        const struct fl_node_peer *peer = &node->peers[k];
        add(info, "raft_member_%u:name=%s,peer=%s,client=%s,voter=%d,up=%d,match=%" PRIu64 ",next=%" PRIu64,
            (unsigned)k, peer->member.name, peer->member.address,
            peer->self ? overview->common.listen : peer->member.client, peer->voter, peer->up || peer->self,
            peer->self ? node->durable : peer->match, peer->self ? node->last + 1 : peer->next);
    }
}

static void add_cpu_time(struct info *info, const char *whose, struct fl__cpu_time time)
{
    add(info, "used_cpu_sys%s:%.6f", whose, (double)time.system_us / 1e6);
    add(info, "used_cpu_user%s:%.6f", whose, (double)time.user_us / 1e6);
}

static void add_cpu(struct info *info)
{
    struct fl__cpu_times times = {0};
    if (info->overview.process_id != 0) /* Else this is a simulation. */
        fl__process_cpu(&times);
    add_cpu_time(info, "", times.process);
    add_cpu_time(info, "_children", times.children);
    add_cpu_time(info, "_main_thread", times.thread);
}

static void add_modules(struct info *info)
{
    (void)info; /* There are none. */
}

static void add_commandstats(struct info *info)
{
    for (uint32_t k = 0; k < fl__commands.count; k++) {
        const struct fl__usage *usage = &info->server->stats->usage[k];
        const uint64_t calls = usage->calls + usage->script_calls;
        if (calls == 0 && usage->rejected == 0)
            continue;
        double each = calls == 0 ? 0 : (double)usage->usec / (double)calls;
        add(info,
            "cmdstat_%s:calls=%" PRIu64 ",usec=%" PRIu64 ",usec_per_call=%.2f,rejected_calls=%" PRIu64
            ",failed_calls=%" PRIu64,
            fl__commands.rows[k].name, calls, usage->usec, each, usage->rejected,
            usage->failed + usage->script_failed);
    }
}

static void add_errorstats(struct info *info)
{
    const struct fl__errors *errors = &info->server->stats->errors;
    for (uint32_t k = 0; k < FL__ERROR_WORDS_MAX && errors->words[k].count > 0; k++)
        add(info, "errorstat_%s:count=%" PRIu64, errors->words[k].word, errors->words[k].count);
}

/* Each command's times, of those that were timed. */
static void add_latencystats(struct info *info)
{
    const struct fl__percentiles *percentiles = &info->server->settings.percentiles;
    for (uint32_t row = 0; row < fl__commands.count && info->server->settings.is_tracked; row++) {
        const struct fl__usage *usage = &info->server->stats->usage[row];
        char line[FL__PERCENTILES_MAX * (FL__SETTING_DECIMAL_SIZE + 24)] = "";
        size_t size = 0;
        if (fl__stats_percentile(usage, 100) == 0)
            continue;
        for (uint32_t k = 0; k < percentiles->count; k++) {
            char percent[FL__SETTING_DECIMAL_SIZE];
            fl__setting_values_print_decimal(percentiles->list[k], percent);
            size += (size_t)snprintf(line + size, sizeof line - size, "%sp%s=%" PRIu64, k > 0 ? "," : "",
                                     percent, fl__stats_percentile(usage, percentiles->list[k]));
        }
        add(info, "latency_percentiles_usec_%s:%s", fl__commands.rows[row].name, line);
    }
}

/* What was set by a name of Redis and has no effect. */
static void add_settings(struct info *info)
{
    uint32_t count = 0;
    fl__reply_raw(&info->text, fl__bytes_of("stored_not_honoured:"));
    for (uint32_t k = 0; k < fl__setting_count(); k++) {
        if (!fl__setting_is_unused(info->server, k))
            continue;
        fl__reply_raw(&info->text, fl__bytes_of(count++ > 0 ? "," : ""));
        fl__reply_raw(&info->text, fl__bytes_of(fl__setting_name(k)));
    }
    fl__reply_raw(&info->text, fl__bytes_of("\r\n"));
    add(info, "config_file:%s",
        info->server->settings.config_file != NULL ? info->server->settings.config_file : "");
}

static void add_cluster(struct info *info)
{
    add(info, "cluster_enabled:%d", !info->server->options.is_standalone);
}

static void add_keyspace(struct info *info)
{
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++) {
        const struct fl__database_counts *counts = &info->overview.databases[k];
        char subexpiry[40] = "";
        if (counts->keys == 0)
            continue;
        /* Programs for Redis 7.0 may expect exactly three fields, so the fourth is left out where it is 0. */
        if (counts->expiring_hashes > 0)
            snprintf(subexpiry, sizeof subexpiry, ",subexpiry=%" PRIu64, counts->expiring_hashes);
        add(info, "db%u:keys=%" PRIu64 ",expires=%" PRIu64 ",avg_ttl=%" PRIu64 "%s", (unsigned)k,
            counts->keys, counts->expires, fl__figures_mean_life_ms(info->server, k), subexpiry);
    }
}

static const struct {
    const char *name, *title;
    void (*add)(struct info *info);
    bool is_default;
} sections[] = {
    {"server", "Server", add_server, true},
    {"clients", "Clients", add_clients, true},
    {"memory", "Memory", add_memory_section, true},
    {"persistence", "Persistence", add_persistence, true},
    {"stats", "Stats", add_stats, true},
    {"replication", "Replication", add_replication, true},
    {"raft", "Raft", add_raft, true},
    {"cpu", "CPU", add_cpu, true},
    {"modules", "Modules", add_modules, true},
    {"commandstats", "Commandstats", add_commandstats, false},
    {"errorstats", "Errorstats", add_errorstats, true},
    {"latencystats", "Latencystats", add_latencystats, false},
    {"settings", "Settings", add_settings, true},
    {"cluster", "Cluster", add_cluster, true},
    {"keyspace", "Keyspace", add_keyspace, true},
};

/* -------------------------------------------------------------------------------------------- the command */

static bool is_wanted(size_t section, const struct fl__bytes *names, uint32_t name_count)
{
    if (name_count == 0)
        return sections[section].is_default;
    for (uint32_t k = 0; k < name_count; k++) {
        if (fl__bytes_is(names[k], "all") || fl__bytes_is(names[k], "everything") ||
            fl__bytes_is(names[k], sections[section].name))
            return true;
        if (fl__bytes_is(names[k], "default") && sections[section].is_default)
            return true;
    }
    return false;
}

void fl__local_info(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                    uint32_t arg_count)
{
    struct info info = {.server = client->server};
    fl__overview_take(client->server, &info.overview);
    fl__tracking_counts(client->server, &info.tracking);
    fl__reply_init(&info.text, 2, FL__CLIENT_OUTPUT_MIN);
    for (size_t k = 0; k < sizeof sections / sizeof sections[0]; k++) {
        if (!is_wanted(k, args + 1, arg_count - 1))
            continue;
        add(&info, "%s# %s", info.text.size > 0 ? "\r\n" : "", sections[k].title);
        sections[k].add(&info);
    }
    if (info.text.failed)
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
    else
        fl__reply_verbatim(reply, "txt", (struct fl__bytes){info.text.data, info.text.size});
    fl__reply_release(&info.text);
}

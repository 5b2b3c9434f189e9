/* shared_settings.c - proposes the members' options and this node's requests as settings of the cluster,
 * and follows the changes of those settings: see shared_settings.h. */
#include "server/config/shared_settings.h"

#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/upkeep_format.h"
#include "server/config/setting.h"
#include "server/monitor/stats.h"
#include "server/pubsub/notify.h"
#include "server/state/loading.h"
#include "server/state/server.h"

#include <string.h>

#define REQUEST_US 60000000u
#define WARN_AFTER_US 10000000u /* From the start, so that the level and the members are known. */

static void update_events(struct fl_server *server)
{
    char letters[FL__CLUSTER_VALUE_SIZE];
    fl__cluster_settings_print(FL__NOTIFY_KEYSPACE_EVENTS,
                               server->config->shared.hides_events ? 0 : server->cluster->events, letters);
    (void)!fl__notify_parse(fl__bytes_of(letters), &server->settings.notify_shared);
    fl__notify_listen(server);
}

/* ------------------------------------------------------------------------------------------------- values */

void fl__shared_settings_option(struct fl_server *server, enum fl__cluster_setting setting,
                                struct fl__bytes value)
{
    struct fl__local_values *own = &server->settings.local;
    const uint32_t number = fl__cluster_settings_parse(setting, value);
    if (setting == FL__MAXMEMORY_POLICY) {
        own->has_policy = true;
        own->policy = number;
    } else {
        own->has_databases = true;
        own->spared = number;
    }
}

void fl__shared_settings_request(struct fl_server *server, enum fl__cluster_setting setting,
                                 struct fl__bytes value)
{
    struct fl__shared_request *request = &server->config->shared.requests[setting];
    fl__cluster_settings_print(setting, fl__cluster_settings_parse(setting, value), request->text);
    request->is_waiting = server->config->shared.is_busy = true;
    request->until = server->now + REQUEST_US;
    fl__server_kick(server);
}

void fl__shared_settings_withdraw(struct fl_server *server, enum fl__cluster_setting setting)
{
    server->config->shared.requests[setting] = (struct fl__shared_request){0};
}

void fl__shared_settings_hide_events(struct fl_server *server)
{
    server->config->shared.hides_events = true;
    update_events(server);
}

/* Whether the cluster has taken these options last. CONFIG SET may have overridden them since. */
static bool are_taken(const struct fl_server *server, const struct fl__local_values *options)
{
    const struct fl__cluster_values *cluster = server->cluster;
    return (!options->has_policy ||
            fl__cluster_settings_knows_option(cluster, FL__MAXMEMORY_POLICY, options->policy)) &&
           (!options->has_databases ||
            fl__cluster_settings_knows_option(cluster, FL__MAXMEMORY_DATABASES, options->spared));
}

bool fl__shared_settings_delay_eviction(const struct fl_server *server)
{
    const struct fl__shared_settings *shared = &server->config->shared;
    const struct fl__shared_request *request = &shared->requests[FL__MAXMEMORY_POLICY];
    const struct fl__local_values *own = &server->settings.local;
    if (request->is_waiting || request->is_sent || !are_taken(server, &shared->most))
        return true;
    if (!shared->has_looked && !are_taken(server, own))
        return true; /* This node's options may be those of a majority, as after a restore. */
    return own->has_policy && own->policy == FL__NOEVICTION &&
           !fl__cluster_settings_knows_option(server->cluster, FL__MAXMEMORY_POLICY, FL__NOEVICTION);
}

/* ------------------------------------------------------------------------------------------------ entries */

/* A call of CONFIG SET. */
struct call {
    struct fl__bytes args[2 + 2 * FL__CLUSTER_SETTING_COUNT];
    uint32_t count;
};

static struct call begin_call(void)
{
    return (struct call){{fl__bytes_of("CONFIG"), fl__bytes_of("SET")}, 2};
}

static void add_pair(struct call *call, enum fl__cluster_setting setting, const char *value)
{
    call->args[call->count++] = fl__bytes_of(fl__cluster_settings_name(setting));
    call->args[call->count++] = fl__bytes_of(value);
}

static void propose(struct fl_server *server, const struct call *call, bool are_options)
{
    struct fl__shared_settings *shared = &server->config->shared;
    const size_t size = FL__SETTINGS_HEAD_SIZE + fl__payload_command_size(call->args, call->count);
    fl_assert(size <= sizeof shared->data);
    fl__upkeep_write_settings(shared->data, are_options);
    fl__payload_command_write(shared->data + FL__SETTINGS_HEAD_SIZE, call->args, call->count);
    fl__dispatch_keep_up(server, &shared->upkeep, shared->data, size);
}

/* The last entry has been applied, or has failed. */
static void settle(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++) {
        struct fl__shared_request *request = &shared->requests[k];
        request->is_waiting |= request->is_sent && !shared->upkeep.was_applied;
        if (k == FL__NOTIFY_KEYSPACE_EVENTS && request->is_sent && !request->is_waiting) {
            shared->hides_events = false;
            update_events(server);
        }
        request->is_sent = false;
    }
}

/* ------------------------------------------------------------------------------------------------ options */

/* One entry has both options, because a policy must not take effect without its list of databases. */
static void propose_options(struct fl_server *server, const struct fl__local_values *options)
{
    struct call call = begin_call();
    char databases[FL__CLUSTER_VALUE_SIZE];
    fl__cluster_settings_print(FL__MAXMEMORY_DATABASES, options->spared, databases);
    if (options->has_policy)
        add_pair(&call, FL__MAXMEMORY_POLICY, fl__policy_name(options->policy));
    if (options->has_databases)
        add_pair(&call, FL__MAXMEMORY_DATABASES, databases);
    settle(server); /* The outcome of a request is about to be overwritten. */
    propose(server, &call, true);
}

void fl__shared_settings_look(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    struct fl_node_status status;
    if (!fl__local_values_may_propose(server, &status))
        return;
    shared->has_looked = true;
    if (!fl__local_values_find_majority(server, &status, FL__LOCAL_EVICTION, &shared->most))
        shared->most = (struct fl__local_values){0};
    if (!are_taken(server, &shared->most) &&
        fl__dispatch_may_keep_up(server, &shared->upkeep, sizeof shared->data))
        propose_options(server, &shared->most);
}

/* `in_force` is the cluster's value of the setting. */
static void warn_of_option(struct fl_server *server, enum fl__cluster_setting setting, uint32_t option,
                           uint32_t in_force)
{
    const char *name = fl__cluster_settings_name(setting);
    char own[FL__CLUSTER_VALUE_SIZE], text[FL__CLUSTER_VALUE_SIZE];
    if (option == in_force)
        return;
    fl__cluster_settings_print(setting, option, own);
    fl__cluster_settings_print(setting, in_force, text);
    if (fl__cluster_settings_knows_option(server->cluster, setting, option))
        fl__server_log(server, FL_LOG_WARN,
                       "this node's option says %s %s, but CONFIG SET has set %s for the cluster, and that "
                       "stays; to go back: CONFIG SET %s %s",
                       name, own, text, name, own);
    else if (!fl__server_has_level(server, FL__AGREEMENT_LEVEL))
        fl__server_log(server, FL_LOG_WARN,
                       "%s %s takes effect when all nodes have this version, and the upgrade is complete: "
                       "fairlead upgrade finish",
                       name, own);
    else
        fl__server_log(
            server, FL_LOG_WARN,
            "this node's option says %s %s, but the cluster has %s; the option takes effect when a "
            "majority of the voters runs with the same eviction options",
            name, own, text);
}

/* Once after each start, as soon as it is clear whether this node's options take effect. */
static void warn_of_options(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    const struct fl__local_values *own = &server->settings.local;
    const bool is_taken = shared->has_looked && are_taken(server, own);
    const bool has_waited = server->availability.is_led && !server->loading->is_loading &&
                            server->now - server->stats->started >= WARN_AFTER_US;
    if (shared->has_warned || !are_taken(server, &shared->most) || server->options.node.is_witness ||
        !(is_taken || has_waited))
        return;
    shared->has_warned = true;
    if (own->has_policy)
        warn_of_option(server, FL__MAXMEMORY_POLICY, own->policy, server->cluster->policy);
    if (own->has_databases)
        warn_of_option(server, FL__MAXMEMORY_DATABASES, own->spared, server->cluster->spared);
}

/* ----------------------------------------------------------------------------------------------- requests */

static bool has_waiting_request(const struct fl__shared_settings *shared)
{
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        if (shared->requests[k].is_waiting)
            return true;
    return false;
}

static void propose_requests(struct fl_server *server)
{
    struct call call = begin_call();
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++) {
        struct fl__shared_request *request = &server->config->shared.requests[k];
        if (!request->is_waiting)
            continue;
        add_pair(&call, k, request->text);
        request->is_waiting = false;
        request->is_sent = true;
    }
    propose(server, &call, false);
}

void fl__shared_settings_kick(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    if (!shared->is_busy || shared->upkeep.is_open)
        return;
    settle(server);
    shared->is_busy = has_waiting_request(shared);
    if (shared->is_busy && fl__dispatch_may_keep_up(server, &shared->upkeep, sizeof shared->data))
        propose_requests(server);
}

static void give_up_old_requests(struct fl_server *server)
{
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++) {
        struct fl__shared_request *request = &server->config->shared.requests[k];
        if (!request->is_waiting || server->now < request->until)
            continue;
        request->is_waiting = false;
        fl__server_log(server, FL_LOG_WARN,
                       "CONFIG SET %s \"%s\" has not reached the other nodes within a minute; send it again "
                       "when the cluster has a quorum",
                       fl__cluster_settings_name(k), request->text);
    }
}

void fl__shared_settings_round(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    shared->upkeep.has_failed = false;
    fl__shared_settings_look(server);
    warn_of_options(server);
    if (!shared->is_busy || shared->upkeep.is_open)
        return;
    settle(server);
    give_up_old_requests(server);
    fl__shared_settings_kick(server);
}

/* ------------------------------------------------------------------------------------------------ changes */

void fl__shared_settings_changed(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    const struct fl__shared_request *request = &shared->requests[FL__NOTIFY_KEYSPACE_EVENTS];
    const struct fl__cluster_values *values = server->cluster;
    if (values->events != shared->seen.events && !request->is_waiting && !request->is_sent)
        shared->hides_events = false;
    update_events(server);
    if ((values->policy != shared->seen.policy || values->spared != shared->seen.spared) &&
        !server->loading->is_loading) {
        char databases[FL__CLUSTER_VALUE_SIZE];
        fl__cluster_settings_print(FL__MAXMEMORY_DATABASES, values->spared, databases);
        fl__server_log(server, FL_LOG_INFO, "the cluster has maxmemory-policy %s and maxmemory-databases %s",
                       fl__policy_name(values->policy), databases);
    }
    shared->seen = *values;
    fl__server_kick(server); /* Writes may wait for an eviction that is not allowed any more. */
}

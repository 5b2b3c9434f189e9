/* shared_settings.c - proposes this node's options and requests as settings of the cluster, and follows the
 * changes of those settings: see shared_settings.h. */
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
#define WARN_AFTER_US 10000000u /* From the start, so that the level is known. */

static void update_events(struct fl_server *server)
{
    char letters[FL__CLUSTER_VALUE_SIZE];
    fl__cluster_settings_print(FL__NOTIFY_KEYSPACE_EVENTS,
                               server->config->shared.hides_events ? 0 : server->cluster->events, letters);
    (void)!fl__notify_parse(fl__bytes_of(letters), &server->settings.notify_shared);
    fl__notify_listen(server);
}

/* ------------------------------------------------------------------------------------------------- values */

static void keep(struct fl_server *server, struct fl__shared_value *kept, enum fl__cluster_setting setting,
                 struct fl__bytes value)
{
    fl__cluster_settings_print(setting, fl__cluster_settings_parse(setting, value), kept->text);
    kept->is_waiting = server->config->shared.is_busy = true;
    kept->until = server->now + REQUEST_US;
}

void fl__shared_settings_option(struct fl_server *server, enum fl__cluster_setting setting,
                                struct fl__bytes value)
{
    keep(server, &server->config->shared.options[setting], setting, value);
}

void fl__shared_settings_request(struct fl_server *server, enum fl__cluster_setting setting,
                                 struct fl__bytes value)
{
    keep(server, &server->config->shared.requests[setting], setting, value);
    fl__server_kick(server);
}

void fl__shared_settings_withdraw(struct fl_server *server, enum fl__cluster_setting setting)
{
    server->config->shared.requests[setting] = (struct fl__shared_value){0};
}

void fl__shared_settings_hide_events(struct fl_server *server)
{
    server->config->shared.hides_events = true;
    update_events(server);
}

static bool is_under_way(const struct fl__shared_value *value)
{
    return value->is_waiting || value->is_sent;
}

bool fl__shared_settings_delay_eviction(const struct fl_server *server)
{
    const struct fl__shared_settings *shared = &server->config->shared;
    return is_under_way(&shared->options[FL__MAXMEMORY_POLICY]) ||
           is_under_way(&shared->options[FL__MAXMEMORY_DATABASES]) ||
           is_under_way(&shared->requests[FL__MAXMEMORY_POLICY]);
}

/* ------------------------------------------------------------------------------------------------ entries */

static void tell_if_overridden(const struct fl_server *server, enum fl__cluster_setting setting)
{
    const char *option = server->config->shared.options[setting].text;
    const char *name = fl__cluster_settings_name(setting);
    char text[FL__CLUSTER_VALUE_SIZE];
    fl__cluster_settings_print(setting, fl__cluster_settings_get(server->task.store, setting), text);
    if (strcmp(text, option) != 0)
        fl__server_log(server, FL_LOG_WARN,
                       "this node's option says %s %s, but CONFIG SET has set %s for the cluster, and that "
                       "stays; to go back: CONFIG SET %s %s",
                       name, option, text, name, option);
}

/* Whether the cluster remembers an option for the setting. */
static bool is_remembered(const struct fl_server *server, enum fl__cluster_setting setting)
{
    const struct fl__cluster_values *values = server->cluster;
    return (setting == FL__MAXMEMORY_POLICY ? values->policy_option : values->spared_option) != 0;
}

static void on_option_applied(struct fl_server *server, enum fl__cluster_setting setting)
{
    struct fl__shared_value *option = &server->config->shared.options[setting];
    const struct fl__bytes value = fl__bytes_of(option->text);
    option->awaits_level = fl__cluster_settings_parse(setting, value) == 0 && !is_remembered(server, setting);
    if (option->awaits_level && setting == FL__MAXMEMORY_POLICY && fl__policy_evicts(server->cluster->policy))
        fl__shared_settings_request(server, setting, value);
    else
        tell_if_overridden(server, setting);
}

static void maybe_repeat_options(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++) {
        struct fl__shared_value *option = &shared->options[k];
        if (!option->awaits_level || !fl__server_has_level(server, FL__OPTIONS_LEVEL))
            continue;
        option->awaits_level = false;
        if (!is_remembered(server, k)) /* Otherwise another node has given a newer option. */
            option->is_waiting = shared->is_busy = true;
    }
}

/* The last entry has been applied, or has failed. */
static void settle(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    const bool was_applied = shared->upkeep.was_applied;
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++) {
        struct fl__shared_value *option = &shared->options[k], *request = &shared->requests[k];
        option->is_waiting |= option->is_sent && !was_applied;
        request->is_waiting |= request->is_sent && !was_applied;
        if (option->is_sent && was_applied)
            on_option_applied(server, k);
        if (k == FL__NOTIFY_KEYSPACE_EVENTS && request->is_sent && !request->is_waiting) {
            shared->hides_events = false;
            update_events(server);
        }
        option->is_sent = request->is_sent = false;
    }
}

static bool has_waiting(const struct fl__shared_value *values)
{
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        if (values[k].is_waiting)
            return true;
    return false;
}

/* One entry has all options, because a policy must not take effect without its list of databases. */
static void propose(struct fl_server *server, bool are_options)
{
    struct fl__shared_settings *shared = &server->config->shared;
    struct fl__shared_value *values = are_options ? shared->options : shared->requests;
    struct fl__bytes args[2 + 2 * FL__CLUSTER_SETTING_COUNT] = {fl__bytes_of("CONFIG"), fl__bytes_of("SET")};
    uint32_t count = 2;
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++) {
        if (!values[k].is_waiting)
            continue;
        args[count++] = fl__bytes_of(fl__cluster_settings_name(k));
        args[count++] = fl__bytes_of(values[k].text);
        values[k].is_waiting = false;
        values[k].is_sent = true;
    }
    const size_t size = FL__SETTINGS_HEAD_SIZE + fl__payload_command_size(args, count);
    fl_assert(size <= sizeof shared->data);
    fl__upkeep_write_settings(shared->data, are_options);
    fl__payload_command_write(shared->data + FL__SETTINGS_HEAD_SIZE, args, count);
    fl__dispatch_keep_up(server, &shared->upkeep, shared->data, size);
}

void fl__shared_settings_kick(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    if (!shared->is_busy || shared->upkeep.is_open)
        return;
    settle(server);
    const bool has_options = has_waiting(shared->options);
    shared->is_busy = has_options || has_waiting(shared->requests);
    if (shared->is_busy && fl__dispatch_may_keep_up(server, &shared->upkeep, sizeof shared->data) &&
        fl__server_has_level(server, FL__EVICTION_LEVEL))
        propose(server, has_options);
}

/* While the upgrade is not complete, the cluster has no value that a late request could replace. */
static void wait_for_level(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    const struct fl__shared_value *policy = &shared->options[FL__MAXMEMORY_POLICY];
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        shared->requests[k].until = server->now + REQUEST_US;
    if (shared->has_warned || !policy->is_waiting ||
        strcmp(policy->text, fl__policy_name(FL__NOEVICTION)) == 0 || !server->availability.is_led ||
        server->now - server->stats->started < WARN_AFTER_US)
        return;
    shared->has_warned = true;
    fl__server_log(server, FL_LOG_WARN,
                   "maxmemory-policy %s takes effect when all nodes have this version, and the upgrade is "
                   "complete: fairlead upgrade finish",
                   policy->text);
}

static void give_up_old_requests(struct fl_server *server)
{
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++) {
        struct fl__shared_value *request = &server->config->shared.requests[k];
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
    maybe_repeat_options(server);
    if (!shared->is_busy || shared->upkeep.is_open)
        return;
    settle(server);
    if (fl__server_has_level(server, FL__EVICTION_LEVEL))
        give_up_old_requests(server);
    else
        wait_for_level(server);
    shared->upkeep.has_failed = false;
    fl__shared_settings_kick(server);
}

/* ------------------------------------------------------------------------------------------------ changes */

void fl__shared_settings_changed(struct fl_server *server)
{
    struct fl__shared_settings *shared = &server->config->shared;
    const struct fl__shared_value *request = &shared->requests[FL__NOTIFY_KEYSPACE_EVENTS];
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

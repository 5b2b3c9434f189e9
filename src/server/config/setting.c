/* setting.c - CONFIG GET and SET: this node's settings, in memory, and those of the cluster.
 *
 * Every name of Redis 7.0 is known. Those that Fairlead honours do what they say. Some can have one value
 * only, because any other would take away what Fairlead promises (that what is acknowledged is durable, that
 * nobody reads it without a password), or what Redis does not let anybody change either. The rest is kept and
 * has no effect, and INFO says so. Each has a row in base/server_settings.inc or in settings.inc.
 *
 * A setting of the cluster is set by an entry of the log. If the same call names settings of the node, these
 * change when the entry is applied, so the call is all or nothing. CONFIG GET tells the value that this node
 * has applied. Some values reach the cluster after the reply: see shared_settings.h.
 *
 * requirepass is no setting here, but another way to write ACL SETUSER default. Each CONFIG SET has passed a
 * read barrier of its own (session/confirm.c), so its user's rights are current. */
#include "server/config/setting.h"

#include "base/glob.h"
#include "base/server_settings.h"
#include "keyspace/acl/acl.h"
#include "keyspace/entry/key_specs.h"
#include "keyspace/store/cluster_settings.h"
#include "resp/resp.h"
#include "server/config/setting_values.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/multi.h"
#include "server/connection/pending.h"
#include "server/monitor/slowlog.h"
#include "server/monitor/stats.h"
#include "server/pubsub/notify.h"
#include "server/replica/dispatch.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct setting {
    const char *name;
    struct fl__setting_rule rule;
    const char *initial; /* ALIAS: the name that it stands for. NULL: the server's options give it. */
    size_t at, size;     /* Of the member of struct fl_server that holds the value; size 0: none does. */
    int64_t unit;        /* 0 is 1. */
    void (*applied)(struct fl_server *server);
    void (*get)(const struct fl_server *server, char *out, size_t out_size);
    /* Why not, or NULL. Changes nothing unless `change`. */
    const char *(*set)(struct fl_server *server, struct fl__bytes value, bool change);
    const char *(*check)(struct fl__bytes text); /* Of a text in the options: why not, or NULL. */
    const char *why;
    bool is_option; /* The row is in base/server_settings.inc. Its member, if any, is in the options. */
    bool is_shown, is_hidden, is_of_cluster;
};

/* ----------------------------------------------------------------------------------------- with functions */

static void get_port(const struct fl_server *server, char *out, size_t out_size)
{
    uint16_t port = 0;
    (void)fl_address_split(server->settings.listen, NULL, &port);
    snprintf(out, out_size, "%u", (unsigned)port);
}

static void get_bind(const struct fl_server *server, char *out, size_t out_size)
{
    size_t port = fl_address_split(server->settings.listen, NULL, NULL);
    snprintf(out, out_size, "%.*s", port > 0 ? (int)port - 1 : 0, server->settings.listen);
}

static void get_cluster_enabled(const struct fl_server *server, char *out, size_t out_size)
{
    snprintf(out, out_size, "%s", server->options.is_standalone ? "no" : "yes");
}

/* CONFIG SET does not come here: see set_password(). */
static const char *refuse_password(struct fl_server *server, struct fl__bytes value, bool change)
{
    (void)server, (void)value, (void)change;
    return "the password is no setting of one node: use --password-file";
}

static void get_percentiles(const struct fl_server *server, char *out, size_t out_size)
{
    size_t size = 0;
    out[0] = '\0';
    for (uint32_t k = 0; k < server->settings.percentiles.count; k++) {
        char text[FL__SETTING_DECIMAL_SIZE];
        fl__setting_values_print_decimal(server->settings.percentiles.list[k], text);
        size += (size_t)snprintf(out + size, out_size - size, "%s%s", k > 0 ? " " : "", text);
    }
}

static const char *set_percentiles(struct fl_server *server, struct fl__bytes value, bool change)
{
    struct fl__percentiles percentiles;
    const char *why = fl__setting_values_parse_percentiles(value, &percentiles);
    if (why == NULL && change)
        server->settings.percentiles = percentiles;
    return why;
}

static void get_notify(const struct fl_server *server, char *out, size_t out_size)
{
    char letters[FL__NOTIFY_SIZE];
    fl__notify_print(server->settings.notify, letters);
    snprintf(out, out_size, "%s", letters);
}

static const char *set_notify(struct fl_server *server, struct fl__bytes value, bool change)
{
    uint32_t classes;
    if (!fl__notify_parse(value, &classes))
        return "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
    if (change) {
        server->settings.notify = classes;
        if (server->store != NULL) /* Else it is about to be opened. */
            fl__notify_listen(server);
    }
    return NULL;
}

static void get_reads(const struct fl_server *server, char *out, size_t out_size)
{
    const enum fl_server_reads reads = server->options.reads;
    snprintf(out, out_size, "%s",
             reads == FL_READS_LINEAR  ? "linear"
             : reads == FL_READS_STALE ? "stale"
                                       : "lease");
}

#define NEEDS_RESTART                                                                                        \
    "leases are turned on or off only at the start: restart all voters, one at a time, with --reads "

/* A node has leases, or none, for as long as it runs. The setting must not say otherwise. */
static const char *set_reads(struct fl_server *server, struct fl__bytes value, bool change)
{
    const bool has_leases = server->options.node.lease_us != 0;
    const enum fl_server_reads linearizable = has_leases ? FL_READS_LEASE : FL_READS_LINEAR;
    const bool is_stale = fl__bytes_is(value, "stale");
    if (fl__bytes_is(value, has_leases ? "linear" : "lease"))
        return has_leases ? NEEDS_RESTART "linear" : NEEDS_RESTART "lease";
    if (!is_stale && !fl__bytes_is(value, has_leases ? "lease" : "linear"))
        return FL__SETTING_ONE_OF "linear, stale, lease";
    if (change)
        server->options.reads = is_stale ? FL_READS_STALE : linearizable;
    return NULL;
}

static void warn_if_above_room(struct fl_server *server)
{
    const struct fl_server_options *options = &server->options;
    if (options->machine_memory > 0 && options->memory_max > options->machine_memory)
        fl__server_log(
            server, FL_LOG_WARN,
            "maxmemory is now %llu bytes, but the machine, the cgroup or a ulimit leaves %llu for data: "
            "the node may run out of memory and stop before it refuses writes",
            (unsigned long long)options->memory_max, (unsigned long long)options->machine_memory);
}

/* A node without a free descriptor could not let an operator in. */
static bool exceeds_open_files(const struct fl_server *server, int64_t clients)
{
    return server->options.clients_room > 0 && clients > server->options.clients_room;
}

/* CONFIG SET refuses such a value. In the configuration file it must not prevent the start. */
static void cap_clients(struct fl_server *server)
{
    if (!exceeds_open_files(server, server->options.clients_max))
        return;
    server->options.clients_max = server->options.clients_room;
    fl__server_log(server, FL_LOG_WARN, "maxclients is only %u: raise ulimit -n (LimitNOFILE=) for more",
                   (unsigned)server->options.clients_max);
}

static void apply_catch_up_rate(struct fl_server *server)
{
    if (server->node != NULL)
        (void)!fl_node_catch_up_rate(server->node, server->options.node.catch_up_rate);
}

static void apply_scrub_rate(struct fl_server *server)
{
    if (server->node != NULL)
        (void)!fl_node_scrub_rate(server->node, server->options.node.scrub_rate);
}

/* ---------------------------------------------------------------------------------------------- the table */

/* clang-format off */

#define ROW(called, ...) {.name = (called), .rule = __VA_ARGS__}
#define IN(member) .at = offsetof(struct fl_server, member), .size = sizeof ((struct fl_server *)NULL)->member
#define SHOWN .is_shown = true
#define HIDDEN .is_hidden = true
#define OF_CLUSTER .is_of_cluster = true

#define FIXED {.kind = FL__SETTING_FIXED}
#define ALIAS {.kind = FL__SETTING_ALIAS}
#define TEXT {.kind = FL__SETTING_TEXT}
#define FLAG {.kind = FL__SETTING_FLAG}
#define SHARE {.kind = FL__SETTING_SHARE}
#define LIMITS {.kind = FL__SETTING_LIMITS}
#define SCORES {.kind = FL__SETTING_SCORES}
#define CHOICE(words) {.kind = FL__SETTING_CHOICE, .refusal = FL__SETTING_ONE_OF words}
#define CHOICES(words) {.kind = FL__SETTING_CHOICES, .refusal = FL__SETTING_ONE_OF words}
#define RANGE(low, high) "argument must be between " #low " and " #high " inclusive"
#define NUMBER(low, high) \
    {.kind = FL__SETTING_NUMBER, .min = (low), .max = (high), .refusal = RANGE(low, high)}
#define MEMORY(low) {.kind = FL__SETTING_MEMORY, .min = (low), .refusal = RANGE(low, 9223372036854775807)}

#define SYNCED "every write is synced before it is acknowledged, and stays so"
#define MAJORITY "a write is acknowledged once a majority of the voters holds it; no other number can be demanded"
#define NO_TLS "TLS uses the usual ports, and has options of its own: see docs/server/tls.md"
#define NO_KEY "it is not kept: there is nothing here that it would open"
#define TOO_LITTLE_OUTPUT "argument must be a memory value of at least 1mb"

/* For base/server_settings.inc. */
#define SETTING(called, type, first, help, more) \
    {.name = (called), .initial = (first), .is_option = true, .rule = type, more},
#define OPTION(...)
#define OR ", "
#define MILLISECONDS(low, high) NUMBER(low, high), .unit = 1000
#define SIZE(low) MEMORY(low)
#define SIZE_OR_PERCENT MEMORY(0)
#define NAME TEXT
#define CHECKED(function, allowed) TEXT, .check = (function)
#define CLUSTER(allowed) TEXT, OF_CLUSTER
#define EVENTS(allowed) TEXT
#define FIELD(member) IN(options.member),
#define APPLIED(function) .applied = (function),
#define ACCESSORS(getter, setter) .get = (getter), .set = (setter),
#define READ_ONLY SHOWN,
#define SECTION(heading)
#define VALUE(text)
#define DEFAULT_SHOWN(text)

static const struct setting settings[] = {
#include "base/server_settings.inc"
#include "server/config/settings.inc"
};

/* clang-format on */

#define SETTING_COUNT ((uint32_t)(sizeof settings / sizeof settings[0]))
_Static_assert(sizeof settings / sizeof settings[0] <= FL__SETTINGS_MAX, "there is room for each");

uint32_t fl__setting_count(void)
{
    return SETTING_COUNT;
}

static uint32_t find_name(struct fl__bytes name)
{
    uint32_t k = 0;
    while (k < SETTING_COUNT && !fl__bytes_is(name, settings[k].name))
        k++;
    return k;
}

/* The one that an alias stands for, or itself. */
static uint32_t resolve(uint32_t setting)
{
    const struct setting *row = &settings[setting];
    return row->rule.kind == FL__SETTING_ALIAS ? find_name(fl__bytes_of(row->initial)) : setting;
}

uint32_t fl__setting_find(struct fl__bytes name)
{
    uint32_t found = find_name(name);
    return found < SETTING_COUNT ? resolve(found) : SETTING_COUNT;
}

const char *fl__setting_name(uint32_t setting)
{
    return settings[setting].name;
}

bool fl__setting_is_option(uint32_t setting)
{
    return settings[setting].is_option;
}

bool fl__setting_is_voted_on(uint32_t setting)
{
    return setting < SETTING_COUNT && settings[setting].is_option && settings[setting].is_of_cluster;
}

static bool is_password(uint32_t setting)
{
    return settings[setting].set == refuse_password;
}

/* Each option goes before the first name that follows it in the alphabet. */
void fl__setting_order(uint32_t order[FL__SETTINGS_MAX])
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < SETTING_COUNT; k++)
        if (!settings[k].is_option)
            order[count++] = k;
    for (uint32_t k = 0; settings[k].is_option; k++) {
        uint32_t at = 0;
        while (at < count && strcmp(settings[order[at]].name, settings[k].name) < 0)
            at++;
        memmove(order + at + 1, order + at, (count++ - at) * sizeof *order);
        order[at] = k;
    }
}

/* The cluster's setting of the same name; FL__CLUSTER_SETTING_COUNT: there is none. */
static enum fl__cluster_setting shared_of(uint32_t setting)
{
    return fl__cluster_settings_find(fl__bytes_of(settings[setting].name));
}

/* --------------------------------------------------------------------------------------- getting, setting */

static int64_t unit_of(const struct setting *row)
{
    return row->unit > 0 ? row->unit : 1;
}

static int64_t load(const void *member, const struct setting *row)
{
    return fl__field_load(member, row->size) / unit_of(row);
}

static void store(void *member, const struct setting *row, int64_t number)
{
    fl__field_store(member, row->size, number * unit_of(row));
}

static bool holds_number(const struct setting *row)
{
    return row->size > 0 && row->rule.kind != FL__SETTING_TEXT;
}

/* The row's member is a pointer in the options, to the default or to the text in config->stored. */
static bool points_to_text(const struct setting *row)
{
    return row->is_option && row->size > 0 && row->rule.kind == FL__SETTING_TEXT && row->get == NULL;
}

static const char **text_in(struct fl_server *server, const struct setting *row)
{
    return (const char **)(void *)((char *)server + row->at);
}

struct fl__bytes fl__setting_get(const struct fl_server *server, uint32_t setting, char out[FL__SETTING_SIZE])
{
    setting = resolve(setting);
    const struct setting *row = &settings[setting];
    const char *text = row->initial;
    if (row->is_of_cluster) {
        const enum fl__cluster_setting shared = shared_of(setting);
        fl__cluster_settings_print(shared, fl__cluster_settings_get(server->store, shared), out);
        return fl__bytes_of(out);
    }
    if (row->get != NULL) {
        row->get(server, out, FL__SETTING_SIZE);
        return fl__bytes_of(out);
    }
    if (holds_number(row)) {
        fl__setting_values_print(&row->rule, load((const char *)server + row->at, row), out);
        return fl__bytes_of(out);
    }
    if (row->size > 0 && !points_to_text(row) && ((const char *)server)[row->at] != '\0')
        text = (const char *)server + row->at;
    else if (server->config->stored[setting] != NULL)
        text = server->config->stored[setting];
    snprintf(out, FL__SETTING_SIZE, "%s", text != NULL ? text : "");
    return fl__bytes_of(out);
}

/* NULL, or what is wrong. A size that is an option may be written as it is there; a share is of `whole`. */
static const char *parse_number(const struct setting *row, struct fl__bytes value, uint64_t whole,
                                int64_t *out)
{
    const char *why = fl__setting_values_number(&row->rule, value, out);
    if (why == NULL || !row->is_option || row->rule.kind != FL__SETTING_MEMORY ||
        !fl__setting_values_option_size(value, whole, out))
        return why;
    return *out < row->rule.min ? row->rule.refusal : NULL;
}

static const char *set_member(struct fl_server *server, const struct setting *row, struct fl__bytes value,
                              bool change)
{
    const bool is_maxmemory = row->at == offsetof(struct fl_server, options.memory_max);
    int64_t number;
    const char *why = parse_number(row, value, is_maxmemory ? server->options.machine_memory : 0, &number);
    if (why != NULL || !change)
        return why;
    store((char *)server + row->at, row, number);
    if (row->applied != NULL)
        row->applied(server);
    return NULL;
}

/* False: no memory. */
static bool store_text(struct fl_server *server, uint32_t setting, const char *text)
{
    char *copy = strdup(text);
    if (copy == NULL)
        return false;
    free(server->config->stored[setting]);
    server->config->stored[setting] = copy;
    if (points_to_text(&settings[setting]))
        *text_in(server, &settings[setting]) = copy;
    return true;
}

static const char *keep(struct fl_server *server, uint32_t setting, struct fl__bytes value, bool change)
{
    const struct setting *row = &settings[setting];
    const char *before =
        server->config->stored[setting] != NULL ? server->config->stored[setting] : row->initial;
    char text[FL__SETTING_STORED_SIZE];
    const char *why = row->check != NULL ? row->check(value) : NULL;
    if (why == NULL)
        why = fl__setting_values_take(&row->rule, value, before, text);
    if (why != NULL || !change)
        return why;
    if (!store_text(server, setting, text))
        return "memory could not be allocated";
    if (row->applied != NULL)
        row->applied(server);
    return NULL;
}

/* A setting of the cluster among the values with which the node starts. */
static const char *set_option(struct fl_server *server, uint32_t setting, struct fl__bytes value, bool change)
{
    if (!settings[setting].is_option)
        return "it is a setting of the whole cluster, kept in its log: use CONFIG SET on any running node";
    const char *why = fl__cluster_settings_check(shared_of(setting), value);
    if (why == NULL && change)
        fl__shared_settings_option(server, shared_of(setting), value);
    return why;
}

const char *fl__setting_set(struct fl_server *server, uint32_t setting, struct fl__bytes value, bool change)
{
    const struct setting *row = &settings[setting];
    const char *why = NULL;
    bool is_fixed = row->rule.kind == FL__SETTING_FIXED;
    if (is_fixed && fl__bytes_is(value, row->initial)) /* What is so already may be wished for. */
        return NULL;
    if (row->is_of_cluster)
        return set_option(server, setting, value, change);
    if (is_fixed || row->is_shown)
        why = "can't set immutable config";
    else if (row->set != NULL)
        why = row->set(server, value, change);
    else if (holds_number(row))
        why = set_member(server, row, value, change);
    else
        why = keep(server, setting, value, change);
    if (why != NULL)
        return row->why != NULL ? row->why : why;
    server->config->is_set[setting] |= change;
    return NULL;
}

bool fl__setting_is_unused(const struct fl_server *server, uint32_t setting)
{
    const char *stored = server->config->stored[setting];
    return stored != NULL && settings[setting].size == 0 && strcmp(stored, settings[setting].initial) != 0;
}

/* The place of an option's member in struct fl_server_options. */
static size_t place_in_options(const struct setting *row)
{
    return row->at - offsetof(struct fl_server, options);
}

/* A share of the memory stays 0, which is no limit: the options do not tell the machine's memory yet. */
void fl__setting_default_options(struct fl_server_options *options)
{
    for (const struct setting *row = settings; row->is_option; row++) {
        int64_t number;
        if (points_to_text(row))
            memcpy((char *)options + place_in_options(row), &row->initial, sizeof row->initial);
        else if (holds_number(row) && row->initial != NULL &&
                 parse_number(row, fl__bytes_of(row->initial), 0, &number) == NULL)
            store((char *)options + place_in_options(row), row, number);
    }
}

static const char *check_member(const void *member, const struct setting *row)
{
    if (row->check != NULL) {
        const char *text = *(const char *const *)member;
        return text != NULL ? row->check(fl__bytes_of(text)) : NULL;
    }
    const uint64_t number = holds_number(row) ? (uint64_t)load(member, row) : 0;
    const bool fits =
        number >= (uint64_t)row->rule.min && (row->rule.max == 0 || number <= (uint64_t)row->rule.max);
    return fits ? NULL : row->rule.refusal;
}

const char *fl__setting_check_options(const struct fl_server_options *options, const char **name)
{
    const char *why = NULL;
    for (const struct setting *row = settings; row->is_option && why == NULL; row++) {
        *name = row->name;
        if (row->size > 0 && row->at >= offsetof(struct fl_server, options.node) + sizeof options->node)
            why = check_member((const char *)options + place_in_options(row), row);
    }
    return why;
}

bool fl__setting_init(struct fl_server *server)
{
    for (uint32_t k = 0; k < SETTING_COUNT; k++) {
        const struct setting *row = &settings[k];
        int64_t number;
        if (points_to_text(row)) {
            const char *given = *text_in(server, row);
            *text_in(server, row) = row->initial;
            if (given != NULL && given != row->initial && !store_text(server, k, given))
                return false;
        }
        if (row->is_option || row->initial == NULL)
            continue;
        if (row->set != NULL)
            (void)row->set(server, fl__bytes_of(row->initial), true);
        else if (holds_number(row) && parse_number(row, fl__bytes_of(row->initial), 0, &number) == NULL)
            store((char *)server + row->at, row, number);
    }
    return true;
}

void fl__config_destroy(struct fl__config *config)
{
    for (uint32_t k = 0; k < SETTING_COUNT && config != NULL; k++)
        free(config->stored[k]);
    free(config);
}

/* ----------------------------------------------------------------------------------------------- commands */

/* The pattern by which a setting is asked for; NULL: none. */
static const struct fl__bytes *find_pattern(uint32_t setting, const struct fl__bytes *patterns,
                                            uint32_t pattern_count, uint64_t *steps)
{
    const char *name = settings[setting].name;
    bool is_hidden = settings[setting].is_hidden;
    for (uint32_t k = 0; k<pattern_count && * steps> 0; k++)
        if (is_hidden ? fl__bytes_is(patterns[k], name)
                      : fl__glob_match(patterns[k], fl__bytes_of(name), true, steps))
            return &patterns[k];
    return NULL;
}

/* The events in force include the cluster's, which CONFIG REWRITE must not save as the node's. */
static struct fl__bytes get_in_force(const struct fl_server *server, uint32_t setting,
                                     char out[FL__SETTING_SIZE])
{
    if (settings[setting].get != get_notify)
        return fl__setting_get(server, setting, out);
    fl__notify_print(fl__notify_classes(server), out);
    return fl__bytes_of(out);
}

void fl__local_config_get(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                          uint32_t arg_count)
{
    const struct fl__bytes *chosen[FL__SETTINGS_MAX];
    size_t count = 0;
    uint64_t steps = FL__NAME_STEPS_MAX;
    for (uint32_t k = 0; k < SETTING_COUNT; k++) {
        /* An empty value would open the cluster when a tool writes it back. */
        const bool is_secret = is_password(k) && fl__login_has_password(client->server);
        chosen[k] = is_secret ? NULL : find_pattern(k, args + 2, arg_count - 2, &steps);
        count += chosen[k] != NULL;
    }
    if (steps == 0) {
        fl__reply_error(reply, FL__ERROR_STEPS);
        return;
    }
    uint32_t order[FL__SETTINGS_MAX];
    fl__setting_order(order);
    fl__reply_map(reply, count);
    for (uint32_t place = 0; place < SETTING_COUNT; place++) {
        const uint32_t k = order[place];
        const char *name = settings[k].name;
        char value[FL__SETTING_SIZE];
        if (chosen[k] == NULL)
            continue;
        /* Who wrote the whole name finds it as it was written. */
        fl__reply_bulk(reply, fl__bytes_is(*chosen[k], name) ? *chosen[k] : fl__bytes_of(name));
        fl__reply_bulk(reply, get_in_force(client->server, k, value));
    }
}

static void refuse(struct fl__reply *reply, uint32_t setting, const char *why)
{
    fl__reply_error_format(reply, "ERR CONFIG SET failed (possibly related to argument '%s') - %s",
                           settings[setting].name, why);
}

/* A call of CONFIG SET, in two parts. Each begins with the two words of the command. */
struct parts {
    struct fl__bytes own[2 + 2 * FL__SETTINGS_MAX], logged[2 + 2 * FL__CLUSTER_SETTING_COUNT];
    uint32_t own_count, logged_count;
    const struct fl__bytes *password; /* The value of requirepass; NULL: the call does not change it. */
};

/* A noeviction that is in force on this node is accepted at once, and proposed later: shared_settings.h. */
static bool needs_entry(const struct fl_server *server, uint32_t setting, struct fl__bytes value)
{
    return settings[setting].is_of_cluster &&
           !(shared_of(setting) == FL__MAXMEMORY_POLICY && !fl__policy_evicts(server->cluster->policy) &&
             fl__bytes_is(value, fl__policy_name(FL__NOEVICTION)));
}

/* A tool that writes back what CONFIG GET has told must not set nopass, which would void later files. */
static bool changes_password(const struct fl_server *server, struct fl__bytes value)
{
    return value.size > 0 || fl__login_has_password(server);
}

/* NULL, or why requirepass cannot get the value. */
static const char *check_password(struct fl__client *client, struct fl__bytes value)
{
    const struct fl_server *server = client->server;
    if (!changes_password(server, value))
        return NULL;
    if (value.size > FL__PASSWORD_SIZE_MAX)
        return "a password has at most 512 bytes";
    if (value.size == 0 && !fl_address_is_loopback(server->settings.listen))
        return "this node listens off loopback: without a password everybody could read and write everything";
    if (client->in_exec)
        return "the password cannot be set in a transaction; send the call by itself";
    return NULL;
}

/* NULL, or why the setting cannot get the value. */
static const char *check_value(struct fl__client *client, uint32_t setting, struct fl__bytes value)
{
    const struct setting *row = &settings[setting];
    int64_t number;
    if (is_password(setting))
        return check_password(client, value);
    if (row->applied == cap_clients && parse_number(row, value, 0, &number) == NULL &&
        exceeds_open_files(client->server, number))
        return "ulimit -n (LimitNOFILE=) must be 512 above maxclients: raise it, and restart this node";
    const char *why = row->is_of_cluster ? fl__cluster_settings_check(shared_of(setting), value)
                                         : fl__setting_set(client->server, setting, value, false);
    if (why == NULL && client->in_exec && needs_entry(client->server, setting, value))
        return "a setting of the cluster cannot be set in a transaction; send the call by itself";
    return why;
}

static void add_pair(const struct fl_server *server, uint32_t setting, const struct fl__bytes pair[2],
                     struct parts *parts)
{
    if (is_password(setting)) {
        parts->password = changes_password(server, pair[1]) ? &pair[1] : NULL;
        return;
    }
    const bool is_logged = needs_entry(server, setting, pair[1]);
    uint32_t *count = is_logged ? &parts->logged_count : &parts->own_count;
    memcpy((is_logged ? parts->logged : parts->own) + *count, pair, 2 * sizeof *pair);
    *count += 2;
}

/* Replies and returns false unless all pairs are fine. */
static bool split_pairs(struct fl__client *client, const struct fl__bytes *args, uint32_t arg_count,
                        struct parts *parts, struct fl__reply *reply)
{
    bool found[FL__SETTINGS_MAX] = {false};
    memcpy(parts->own, args, 2 * sizeof *args);
    memcpy(parts->logged, args, 2 * sizeof *args);
    parts->own_count = parts->logged_count = 2;
    parts->password = NULL;
    for (uint32_t k = 2; k < arg_count; k += 2) {
        struct fl__bytes name = args[k];
        uint32_t setting = fl__setting_find(name);
        if (setting == SETTING_COUNT) {
            fl__reply_error_format(reply, "ERR Unknown option or number of arguments for CONFIG SET - '%.*s'",
                                   (int)(name.size < 128 ? name.size : 128), name.data);
            return false;
        }
        const char *why = found[setting] ? "duplicate parameter" : check_value(client, setting, args[k + 1]);
        if (why != NULL) {
            refuse(reply, setting, why);
            return false;
        }
        found[setting] = true;
        add_pair(client->server, setting, args + k, parts);
        if (parts->password != NULL && parts->logged_count > 2) { /* Two entries are not all or nothing. */
            refuse(reply, setting, "the password and a setting of the cluster need a call each");
            return false;
        }
    }
    return true;
}

/* Sets the checked pairs that need no entry. False: memory is short, and only the pairs before that one are
 * set. */
static bool set_own(struct fl_server *server, const struct fl__bytes *args, uint32_t arg_count,
                    struct fl__reply *reply)
{
    for (uint32_t k = 2; k < arg_count; k += 2) {
        const uint32_t setting = fl__setting_find(args[k]);
        const enum fl__cluster_setting shared = shared_of(setting);
        const char *why =
            settings[setting].is_of_cluster ? NULL : fl__setting_set(server, setting, args[k + 1], true);
        if (why != NULL) {
            refuse(reply, setting, why);
            return false;
        }
        if (shared == FL__NOTIFY_KEYSPACE_EVENTS)
            fl__shared_settings_hide_events(server);
        if (shared < FL__CLUSTER_SETTING_COUNT)
            fl__shared_settings_request(server, shared, args[k + 1]);
    }
    return true;
}

void fl__setting_on_cluster_change(void *context)
{
    struct fl_server *server = context;
    const struct fl__task *task = &server->task;
    const struct fl__pending *p = task->is_running && task->request != NULL ? task->request->owner : NULL;
    fl__shared_settings_changed(server);
    if (p != NULL && p->holes != NULL)
        (void)set_own(server, p->holes->args, p->holes->arg_count, NULL);
}

/* The node's own pairs stay out of the log. They wait with the call, as the local
 * commands of a transaction do. */
static void send_entry(struct fl__client *client, struct fl__reply *reply, const struct parts *parts,
                       const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__command *command = fl__command_look_up(&fl__commands, parts->own, parts->own_count);
    struct fl__hole *own = malloc(sizeof *own + fl__args_size(parts->own, parts->own_count));
    if (own == NULL) {
        fl__error_outcome(reply, client->server, FL_ENOMEM, true);
        return;
    }
    *own = (struct fl__hole){.command = command, .arg_count = parts->own_count};
    fl__args_pack(own->args, parts->own, parts->own_count);
    for (uint32_t k = 2; k < parts->logged_count; k += 2)
        fl__shared_settings_withdraw(client->server, fl__cluster_settings_find(parts->logged[k]));
    client->deferred = true;
    fl__dispatch_write(client, command, args, arg_count);
    if (client->last == NULL || client->last->answered) {
        free(own);
        return;
    }
    client->last->holes = own;
    client->flight = FL__FLIGHT_ALONE;
}

/* Sends the call through the log. Each node checks the user's rights where the entry stands. */
static void propose(struct fl__client *client, struct fl__reply *reply, const struct parts *parts)
{
    struct fl_server *server = client->server;
    const int obstacle = fl__server_obstacle(server);
    if (obstacle != FL_OK)
        fl__error_outcome(reply, server, obstacle, true);
    else
        send_entry(client, reply, parts, parts->logged, parts->logged_count);
}

/* Sends ACL SETUSER default, with `resetpass` and the password, or with `nopass` for an empty one. */
static void set_password(struct fl__client *client, struct fl__reply *reply, const struct parts *parts)
{
    const struct fl__bytes password = *parts->password;
    char rule[1 + FL__SHA256_TEXT_SIZE] = "#";
    struct fl__bytes args[7] = {fl__bytes_of("ACL"),
                                fl__bytes_of("SETUSER"),
                                fl__bytes_of(FL__ACL_DEFAULT),
                                fl__bytes_of(password.size > 0 ? "resetpass" : "nopass"),
                                {rule, sizeof rule}};
    uint32_t count = password.size > 0 ? 5 : 4;
    struct fl__text_list rules;
    struct fl__bytes word;
    char mark;
    fl__sha256_text(password, rule + 1);
    if (!fl__login_permits(client, fl__command_look_up(&fl__commands, args, count), args, count, false,
                           reply) ||
        !fl__login_prepare_rules(client->server, args, count, &rules, reply))
        return;
    fl_assert(3 + rules.count <= sizeof args / sizeof *args);
    count = 3;
    for (size_t at = 0; fl__text_list_next(&rules, &at, &mark, &word);)
        args[count++] = word;
    send_entry(client, reply, parts, args, count);
    fl__text_list_release(&rules);
}

void fl__local_config_set(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                          uint32_t arg_count)
{
    struct parts parts;
    if (arg_count % 2 != 0) {
        fl__reply_error(reply, "ERR syntax error");
        return;
    }
    if (!split_pairs(client, args, arg_count, &parts, reply))
        return;
    if (parts.password != NULL) {
        set_password(client, reply, &parts);
        return;
    }
    if (parts.logged_count > 2) {
        propose(client, reply, &parts);
        return;
    }
    if (set_own(client->server, parts.own, parts.own_count, reply))
        fl__reply_ok(reply);
    if (!client->in_exec) /* So that a request stands in the log before the client's next write. */
        fl__shared_settings_kick(client->server);
}

void fl__local_config_resetstat(struct fl__client *client, struct fl__reply *reply,
                                const struct fl__bytes *args, uint32_t arg_count)
{
    (void)args;
    (void)arg_count;
    fl__stats_reset(client->server);
    fl__reply_ok(reply);
}

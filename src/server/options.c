/* options.c - the defaults of a server's options, their checks, and the server's copy of them. */
#include "server/options.h"

#include "server/commands/clients.h"
#include "server/config/setting.h"
#include "server/pubsub/notify.h"
#include "server/state/phrases.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENTS_MAX_DEFAULT 10000
#define OUTPUT_MAX_DEFAULT (256u << 20)

void fl_server_options_init(struct fl_server_options *options)
{
    *options = (struct fl_server_options){
        .clients_max = CLIENTS_MAX_DEFAULT,
        .client_output_max = OUTPUT_MAX_DEFAULT,
        .version = FL_VERSION_STRING,
    };
    fl__setting_default_options(options);
    fl_node_options_init(&options->node);
    options->node.application = FL_SERVER_APPLICATION;
    options->node.phrase = fl__server_phrase;
}

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static int check_port(const struct fl_server_options *options, bool has_password,
                      struct fl_error_report *report)
{
    if (options->listen == NULL || strlen(options->listen) >= FL_ADDRESS_MAX)
        return fl__server_report(report, FL_EINVAL, "listen: an address is needed, H:P");
    if (!has_password && !fl_address_is_loopback(options->listen))
        return fl__server_report(
            report, FL_EINVAL,
            "listen %s is not loopback, and there is no password\n"
            "  now    any client that reaches this address could read and write everything\n"
            "  do     --password-file FILE, or --listen 127.0.0.1:PORT",
            options->listen);
    return FL_OK;
}

int fl__server_options_check(const struct fl_server_options *options, struct fl_error_report *report)
{
    uint32_t classes;
    bool has_password = options->password != NULL && options->password[0] != '\0';
    if (!options->node.is_witness && check_port(options, has_password, report) != FL_OK)
        return FL_EINVAL;
    if (has_password && strlen(options->password) > FL__PASSWORD_SIZE_MAX)
        return fl__server_report(report, FL_EINVAL, "the password is longer than %d bytes",
                                 FL__PASSWORD_SIZE_MAX);
    if (options->clients_max < 1 || options->client_output_max < FL__CLIENT_OUTPUT_MIN)
        return fl__server_report(report, FL_EINVAL,
                                 "clients_max must be at least 1, client_output_max at least 1 MiB");
    if (!fl__notify_parse(fl__bytes_of(or_empty(options->notify_keyspace_events)), &classes))
        return fl__server_report(report, FL_EINVAL,
                                 "notify-keyspace-events: letters of Ag$lshzxeKEtmdn are needed");
    const char *name, *why = fl__setting_check_options(options, &name);
    if (why != NULL)
        return fl__server_report(report, FL_EINVAL, "%s: %s", name, why);
    struct fl__bytes sentinel_name = fl__bytes_of(or_empty(options->sentinel_name));
    if (sentinel_name.size < 1 || sentinel_name.size >= FL_NAME_MAX ||
        !fl__client_name_is_valid(sentinel_name))
        return fl__server_report(report, FL_EINVAL,
                                 "sentinel-name: 1 to %d letters, digits or symbols are needed",
                                 FL_NAME_MAX - 1);
    return FL_OK;
}

static void copy_text(char *out, size_t out_size, const char *text)
{
    snprintf(out, out_size, "%s", or_empty(text));
}

/* A witness may share its configuration with the data nodes. Nobody must hear of the port or the limits of
 * that configuration, because the witness has no clients and no keys. */
static void drop_client_options(struct fl_server *server)
{
    server->settings.listen[0] = '\0';
    server->options.advertise_host = NULL;
    server->options.node.client = NULL;
    server->options.memory_max = 0;
    server->options.script_hash = 0;
}

void fl__server_options_copy(struct fl_server *server, const struct fl_server_options *options)
{
    server->options = *options;
    server->options.node.disk_free = options->disk_free;
    if (options->reads == FL_READS_LEASE && options->node.lease_us == 0)
        server->options.node.lease_us = options->node.election_timeout_us / 2;
    if (options->reads == FL_READS_LINEAR && options->node.lease_us != 0)
        server->options.reads = FL_READS_LEASE;
    copy_text(server->settings.listen, sizeof server->settings.listen, options->listen);
    copy_text(server->settings.peer, sizeof server->settings.peer, options->node.listen);
    copy_text(server->settings.web, sizeof server->settings.web, options->web);
    copy_text(server->settings.name, sizeof server->settings.name, options->node.name);
    copy_text(server->settings.zone, sizeof server->settings.zone, or_empty(options->zone));
    server->options.zone = server->settings.zone;
    copy_text(server->settings.version, sizeof server->settings.version, options->version);
    copy_text(server->settings.directory, sizeof server->settings.directory, options->node.directory);
    server->settings.local.has_password = or_empty(options->password)[0] != '\0';
    if (server->settings.local.has_password)
        fl__sha256_text(fl__bytes_of(options->password), server->settings.local.password);
    server->options.listen = server->settings.listen;
    server->options.web = server->settings.web;
    server->options.version = server->settings.version;
    server->options.password = NULL;
    (void)!fl__notify_parse(fl__bytes_of(or_empty(options->notify_keyspace_events)),
                            &server->settings.notify);
    server->options.notify_keyspace_events = NULL;
    copy_text(server->settings.advertise, sizeof server->settings.advertise, options->node.advertise);
    const bool names_application = options->node.is_witness && options->node.application != NULL;
    copy_text(server->settings.application, sizeof server->settings.application,
              names_application ? options->node.application : FL_SERVER_APPLICATION);
    if (options->node.is_witness)
        drop_client_options(server);
}

void fl__server_options_set_address(struct fl_server *server)
{
    const char *host = server->options.advertise_host;
    uint16_t port;
    if (host == NULL || fl_address_split(server->settings.listen, NULL, &port) == 0)
        copy_text(server->settings.client, sizeof server->settings.client, server->settings.listen);
    else
        fl_address_join(server->settings.client, host, port);
    server->options.advertise_host = NULL;
    server->options.node.client = server->settings.client;
}

static int take_setting(struct fl_server *server, const struct fl_server_setting *given, bool change,
                        struct fl_error_report *report)
{
    uint32_t setting = fl__setting_find(fl__bytes_of(given->name));
    const char *why = "Redis 7.0 has no such setting";
    /* Redis' settings are about clients and keys, which a witness lacks. But its eviction options vote. */
    if (server->options.node.is_witness && !fl__setting_is_voted_on(setting))
        return FL_OK;
    if (setting < fl__setting_count())
        why = fl__setting_set(server, setting, fl__bytes_of(given->value), change);
    if (why != NULL)
        return fl__server_report(report, FL_EINVAL, "redis.%s cannot be \"%.128s\"\n  now    %s", given->name,
                                 given->value, why);
    return FL_OK;
}

int fl_server_check_options(const struct fl_server_options *options, struct fl_error_report *report)
{
    *report = (struct fl_error_report){.error = FL_OK};
    int result = fl__server_options_check(options, report);
    if (result < 0)
        return result;
    struct fl_server *nobody = calloc(1, sizeof *nobody); /* Whose settings are checked, not changed. */
    if (nobody == NULL)
        return fl__server_report(report, FL_ENOMEM, "memory could not be allocated");
    struct fl__config config = {0};
    nobody->config = &config;
    nobody->options.node.is_witness = options->node.is_witness;
    snprintf(nobody->settings.listen, sizeof nobody->settings.listen, "%s", or_empty(options->listen));
    for (uint32_t k = 0; k < options->setting_count && result == FL_OK; k++)
        result = take_setting(nobody, &options->settings[k], false, report);
    free(nobody);
    return result;
}

int fl__server_options_apply_settings(struct fl_server *server, const struct fl_server_options *options,
                                      struct fl_error_report *report)
{
    if (options->config_file != NULL && (server->settings.config_file = strdup(options->config_file)) == NULL)
        return fl__server_report(report, FL_ENOMEM, "memory could not be allocated");
    for (uint32_t k = 0; k < options->setting_count; k++) {
        int result = take_setting(server, &options->settings[k], true, report);
        if (result != FL_OK)
            return result;
    }
    server->options.settings = NULL;
    server->options.config_file = NULL;
    return FL_OK;
}

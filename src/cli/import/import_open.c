/* import_open.c - logs in to the source, and opens it, or each master if it is a Redis Cluster.
 *
 * Invariant: before the first key is read, every server is watched and, with --follow, subscribed to. The
 * masters of a Redis Cluster then agree on who owns each slot, and every owner is among them. */
#include "base/json.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "cli/import/import.h"
#include "cli/import/import_cluster.h"
#include "cli/import/import_follow.h"
#include "cli/import/import_source.h"
#include "cli/import/import_url.h"
#include "cli/import/import_watch.h"
#include "cli/import/import_write.h"
#include "cli/query/status_reply.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------------------------------------- the login */

static bool read_encryption(struct fl__import *import, const struct fl__settings *settings)
{
    struct fl_tls_files files = {.certificate = fl__settings_text(settings, "from-tls-cert"),
                                 .key = fl__settings_text(settings, "from-tls-key"),
                                 .ca = fl__settings_text(settings, "from-tls-ca")};
    import->tls_name = fl__settings_text(settings, "from-tls-name");
    if (files.ca == NULL && import->url.is_encrypted)
        files.ca = FL__TLS_SYSTEM;
    if ((files.certificate == NULL) != (files.key == NULL) ||
        (files.ca == NULL && (files.certificate != NULL || import->tls_name != NULL))) {
        fl__say_error(FL__CODE_CONTRADICTION,
                      "--from-tls-cert and --from-tls-key go together, and need --from-tls-ca");
        fl__say_fact("do", "give all three; or --from-tls-ca alone");
        return false;
    }
    return files.ca == NULL || fl__read_tls_keys(&import->login.keys, &files);
}

static bool read_user(struct fl__import *import, const struct fl__settings *settings)
{
    const struct fl__source_url *url = &import->url;
    const char *file = fl__settings_text(settings, "from-password-file");
    const char *option_user = fl__settings_text(settings, "from-user");
    const bool is_name = url->has_one_word && file != NULL;
    const char *user = is_name ? url->password : url->user, *password = is_name ? "" : url->password;
    if ((user[0] != '\0' && option_user != NULL) || (password[0] != '\0' && file != NULL)) {
        fl__say_error(FL__CODE_CONTRADICTION, "the URL and an option both give the source's %s",
                      password[0] != '\0' && file != NULL ? "password" : "user");
        fl__say_fact("do", "leave one of them out");
        return false;
    }
    import->login.user = user[0] != '\0' ? user : option_user;
    if (file == NULL && password[0] == '\0')
        return true;
    import->login.password = file != NULL ? fl__read_password(file) : strdup(password);
    return import->login.password != NULL;
}

int fl__import_read_login(struct fl__import *import, const struct fl__command_line *call)
{
    (void)fl__source_url_parse(call->arguments[0], &import->url);
    import->login.timeout = fl__settings_number(&call->settings, "timeout");
    const bool is_read = read_encryption(import, &call->settings) && read_user(import, &call->settings);
    return is_read ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

/* -------------------------------------------------------------------------------------------- the servers */

static void prepare(struct fl__import *import, struct fl__source *source, const char *address,
                    const char *host)
{
    source->address = address;
    source->asker = import->login;
    source->talk.server = import->tls_name != NULL ? import->tls_name : host;
    source->sheet = &import->sheet;
    source->pile = &import->pile;
    source->replaces = import->named.replaces;
    source->has_only_base = import->url.has_database;
    source->only_base = import->url.database;
}

/* False: the named server is a node of the cluster that the keys go to, or cannot be asked. */
static bool check_is_other(struct fl__source *named, const char *cluster_id)
{
    char own[33];
    const enum fl__source_outcome outcome =
        named->is_fairlead ? fl__source_query(named, "FAIRLEAD STATUS") : FL__REFUSED;
    if (outcome != FL__ANSWERED)
        return outcome == FL__REFUSED;
    cJSON *status = fl__json_parse(fl__text_at(&named->talk.answer, 0));
    fl__status_reply_cluster(status, own);
    cJSON_Delete(status);
    if (strcmp(own, cluster_id) != 0)
        return true;
    named->advice = "name the other one, or with --node the cluster";
    return fl__source_fail(named, "it is a node of the cluster that the keys were to go to");
}

static bool add_servers(struct fl__import *import, const struct fl__master_address *addresses, unsigned count)
{
    import->servers = calloc(count, sizeof *import->servers);
    import->polls = calloc(2 + FL__LANES + count, sizeof *import->polls);
    if (import->servers == NULL || import->polls == NULL)
        return fl__source_fail(&import->named, FL__NO_MEMORY);
    import->server_count = count;
    for (unsigned k = 0; k < count; k++) {
        struct fl__import_server *server = &import->servers[k];
        memcpy(server->address, addresses[k].address, sizeof server->address);
        memcpy(server->host, addresses[k].host, sizeof server->host);
        prepare(import, &server->source, server->address, server->host);
    }
    import->source = &import->servers[0].source;
    return true;
}

static bool add_masters(struct fl__import *import)
{
    struct fl__source *named = &import->named;
    const enum fl__source_outcome outcome = fl__source_query(named, "CLUSTER SLOTS");
    if (outcome == FL__REFUSED && named->problem.cause == FL__CAUSE_NOPERM)
        named->advice = "on each master: ACL SETUSER NAME '+cluster|slots' '+cluster|nodes'";
    if (outcome != FL__ANSWERED)
        return false;
    const struct fl__answer *slots = &named->talk.answer;
    struct fl__master_address *masters = calloc(slots->parts[0].count + 1, sizeof *masters);
    if (masters == NULL)
        return fl__source_fail(named, FL__NO_MEMORY);
    const unsigned count = fl__masters_read(slots, import->url.host, masters);
    const bool is_added =
        count > 0 ? add_servers(import, masters, count)
                  : fl__source_fail(named, "its answer to CLUSTER SLOTS lacks the masters' addresses");
    free(masters);
    return is_added;
}

static bool find_servers(struct fl__import *import)
{
    struct fl__source *named = &import->named;
    struct fl__master_address only;
    prepare(import, named, import->url.address, import->url.host);
    if (fl__source_query(named, "INFO server") != FL__ANSWERED ||
        !check_is_other(named, import->to.route.known.cluster_id))
        return false;
    if (named->is_part)
        return add_masters(import);
    memcpy(only.address, import->url.address, sizeof only.address);
    memcpy(only.host, import->url.host, sizeof only.host);
    return add_servers(import, &only, 1);
}

/* A user who may not run a command would be told so for each key. An error about this key is no obstacle. */
static bool may_run(struct fl__source *source, const char *command)
{
    const enum fl__source_outcome outcome = fl__source_query(source, command);
    if (outcome != FL__REFUSED)
        return outcome == FL__ANSWERED;
    const bool is_elsewhere = source->problem.cause == FL__CAUSE_MOVED ||
                              fl__answer_begins_with(&source->talk.answer, "CLUSTERDOWN ");
    return (source->is_part && is_elsewhere) || source->problem.cause == FL__CAUSE_NOPERM_KEY;
}

static bool open_server(struct fl__import *import, struct fl__import_server *server)
{
    struct fl__source *source = &server->source;
    bool is_open = may_run(source, "DUMP fairlead:none");
    /* Hosted clusters announce addresses, and have one certificate for the name that clients are given. */
    if (!is_open && import->tls_name == NULL && source->problem.tls == FL__TLS_OTHER_NAME) {
        source->talk.server = import->url.host;
        fl__source_note_progress(source);
        is_open = may_run(source, "DUMP fairlead:none");
    }
    if (!is_open || !may_run(source, "PTTL fairlead:none"))
        return false;
    if (import->follows && !fl__followed_open(&server->followed, source))
        return false;
    server->watch.followed = import->follows ? &server->followed : NULL;
    return fl__source_watch_open(&server->watch, source, import->follows) && fl__source_measure(source);
}

/* Whether this master is one more of the owners that the first master knows. */
static bool check_master(struct fl__import *import, unsigned place)
{
    struct fl__source *source = &import->servers[place].source;
    const struct fl__slot_map *map = &import->servers[place].watch.slots;
    const char *problem = NULL;
    if (!map->is_owner || map->owners != import->server_count ||
        map->digest != import->servers[0].watch.slots.digest)
        problem = "the masters of its Redis Cluster do not agree on who owns the slots";
    for (unsigned k = 0; k < place; k++) {
        if (source->run[0] != '\0' && strcmp(source->run, import->servers[k].source.run) == 0)
            problem = "the addresses of two masters of its Redis Cluster lead to the same server";
    }
    if (map->is_migrating)
        problem = "its Redis Cluster is being resharded: a slot is migrating";
    if (problem == NULL)
        return true;
    source->advice = "wait until `redis-cli --cluster check` finds no problem, and run the command again";
    return fl__source_fail(source, "%s", problem);
}

bool fl__import_open(struct fl__import *import)
{
    const bool is_found = find_servers(import);
    fl__talk_close(&import->named.talk);
    if (!is_found) {
        import->failed = &import->named;
        return false;
    }
    for (unsigned k = 0; k < import->server_count; k++) {
        if (!open_server(import, &import->servers[k]) ||
            (import->named.is_part && !check_master(import, k))) {
            import->failed = &import->servers[k].source;
            return false;
        }
    }
    return true;
}

void fl__import_close(struct fl__import *import)
{
    for (unsigned k = 0; k < import->server_count; k++) {
        fl__followed_close(&import->servers[k].followed);
        fl__source_watch_close(&import->servers[k].watch);
        fl__source_close(&import->servers[k].source);
    }
    free(import->servers);
    free(import->polls);
    fl__asker_release(&import->login);
}

/* contradictions.c - finds settings of `serve` that contradict each other, before the node starts. */
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/serve/addresses.h"
#include "cli/serve/encryption.h"
#include "cli/serve/serve.h"

#include <stdio.h>
#include <string.h>

static bool contradict(const char *what, const char *first, const char *second, const char *advice)
{
    fl__say_error(FL__CODE_CONTRADICTION, "%s", what);
    if (first[0] != '\0')
        fl__say_fact("now", "%s", first);
    if (second[0] != '\0')
        fl__say_fact("", "%s", second);
    fl__say_fact("do", "%s", advice);
    return false;
}

/* "--listen 127.0.0.1:7600 (default)" */
static void describe(const struct fl__settings *settings, const char *name, char *out, size_t size)
{
    char origin[320];
    const char *text = fl__settings_text(settings, name);
    fl__settings_origin(settings, name, origin, sizeof origin);
    snprintf(out, size, "--%s %s (%s)", name, text == NULL ? "is not set" : text,
             text == NULL ? "no default" : origin);
}

static bool contradict_pair(const struct fl__settings *settings, const char *what, const char *first,
                            const char *second, const char *advice)
{
    char one[700], two[700];
    describe(settings, first, one, sizeof one);
    describe(settings, second, two, sizeof two);
    return contradict(what, one, two, advice);
}

/* Whoever is to send the log needs an address for it, and this node's own may be no place for others. */
static bool is_reachable(const struct fl__settings *settings)
{
    const char *peer = fl__settings_text(settings, "peer");
    bool is_anywhere = strncmp(peer, "0.0.0.0:", 8) == 0 || strncmp(peer, "[::]:", 5) == 0;
    return !is_anywhere || fl__settings_text(settings, "advertise") != NULL ||
           contradict_pair(settings, "the members would not know how to reach this node", "peer", "advertise",
                           "--advertise HOST, the name or address of this machine");
}

static bool member_list_agrees(const struct fl__settings *settings)
{
    static const char *const others[] = {"bootstrap", "cluster-id", "join", "replace"};
    char name[FL_NAME_MAX] = "", address[FL_ADDRESS_MAX], advice[128];
    for (size_t k = 0; k < sizeof others / sizeof others[0]; k++) {
        const bool is_flag = strcmp(others[k], "replace") == 0;
        snprintf(advice, sizeof advice, "leave out --%s", others[k]);
        if (is_flag ? fl__settings_flag(settings, others[k]) : fl__settings_text(settings, others[k]) != NULL)
            return contradict_pair(settings, "with --members, a node finds out by itself how to start",
                                   "members", others[k], advice);
    }
    (void)fl__serve_name(settings, name);
    return fl__addresses_find(settings, "members", name, address) || is_reachable(settings);
}

static bool joining_agrees(const struct fl__settings *settings)
{
    if (fl__settings_text(settings, "bootstrap") != NULL)
        return contradict_pair(settings, "a node cannot create a cluster and join another one", "bootstrap",
                               "join", "leave out one of the two");
    if (fl__settings_text(settings, "cluster-id") != NULL)
        return contradict_pair(settings, "--cluster-id is only for a new cluster", "cluster-id", "join",
                               "leave out --cluster-id: a joining node gets the id from the cluster");
    return is_reachable(settings);
}

static bool founding_agrees(const struct fl__settings *settings)
{
    const char *bootstrap = fl__settings_text(settings, "bootstrap");
    const char *name = fl__settings_text(settings, "name");
    bool has_id = fl__settings_text(settings, "cluster-id") != NULL;
    char id[33] = "", advice[128], address[FL_ADDRESS_MAX];
    if (fl__settings_text(settings, "members") != NULL)
        return member_list_agrees(settings);
    if (bootstrap != NULL && strcmp(fl__settings_text(settings, "create-cluster"), "never") == 0)
        return contradict_pair(settings, "--bootstrap may create a cluster", "bootstrap", "create-cluster",
                               "give the same list as --members, and leave out --bootstrap and --cluster-id");
    if (fl__settings_text(settings, "join") != NULL)
        return joining_agrees(settings);
    if (fl__settings_flag(settings, "replace") || fl__settings_flag(settings, "learner"))
        return contradict("--replace and --learner are for a node that joins a cluster", "", "",
                          "add --members with the nodes of that cluster, and leave out --replace");
    if (bootstrap == NULL)
        return !has_id || contradict_pair(settings, "--cluster-id is only for a new cluster", "cluster-id",
                                          "bootstrap", "add --bootstrap, or leave --cluster-id out");
    if (!has_id) {
        if (!fl__value_new_cluster_id(id))
            id[0] = '\0';
        snprintf(advice, sizeof advice, "give all members the same one, for example --cluster-id %s", id);
        return contradict("--bootstrap needs --cluster-id", "", "", advice);
    }
    return name == NULL || fl__addresses_find(settings, "bootstrap", name, address) ||
           contradict_pair(settings, "--bootstrap does not list this node", "name", "bootstrap",
                           "use one of the names in --bootstrap");
}

fl_time_us fl__serve_heartbeat(const struct fl__settings *settings)
{
    fl_time_us election = fl__settings_number(settings, "election-timeout");
    return fl__settings_number_or(settings, "heartbeat", election / 10);
}

static bool addresses_differ(const struct fl__settings *settings, const char *first, const char *second)
{
    return strcmp(fl__settings_text(settings, first), fl__settings_text(settings, second)) != 0 ||
           contradict_pair(settings, "two ports are the same", first, second, "give each its own port");
}

static bool ports_differ(const struct fl__settings *settings)
{
    if (!addresses_differ(settings, "peer", "web"))
        return false;
    if (fl__settings_flag(settings, "witness"))
        return true; /* It opens no Redis port. */
    return addresses_differ(settings, "listen", "peer") && addresses_differ(settings, "listen", "web");
}

static bool role_agrees(const struct fl__settings *settings)
{
    if (fl__settings_flag(settings, "witness") && fl__settings_flag(settings, "learner"))
        return contradict("a witness exists to vote, and a learner never votes", "", "",
                          "leave out --witness or --learner");
    if (fl__settings_text(settings, "application") == NULL)
        return true;
    if (!fl__settings_flag(settings, "witness"))
        return contradict_pair(settings, "only a witness can be a member of another application's cluster",
                               "application", "witness", "add --witness, or leave out --application");
    if (!fl__serve_is_for_redis(settings) && fl__settings_text(settings, "join") != NULL)
        return contradict_pair(settings, "--join is only for a cluster of servers", "application", "join",
                               "give the replicas' list of members as --members, and leave out --join");
    return true;
}

bool fl__serve_is_for_redis(const struct fl__settings *settings)
{
    const char *application = fl__settings_text(settings, "application");
    return application == NULL || strcmp(application, FL_SERVER_APPLICATION) == 0;
}

static bool password_agrees(const struct fl__settings *settings)
{
    char file[700], line[700];
    if (fl__serve_requirepass(settings) == NULL || fl__settings_text(settings, "password-file") == NULL)
        return true;
    describe(settings, "password-file", file, sizeof file);
    snprintf(line, sizeof line, "redis.requirepass (%s)", settings->file);
    return contradict("the node has its password from two places", file, line,
                      "put the password that clients use into the password file, and remove the line "
                      "redis.requirepass");
}

/* What is open to others is so because somebody meant it. A name is not loopback, whatever it means today. */
static bool openness_is_meant(const struct fl__settings *settings)
{
    const bool takes_clients = !fl__settings_flag(settings, "witness");
    if (takes_clients && !fl_address_is_loopback(fl__settings_text(settings, "listen")) &&
        fl__settings_text(settings, "password-file") == NULL && fl__serve_requirepass(settings) == NULL)
        return contradict_pair(
            settings,
            "the Redis port is open to other machines, and without a password any client could read and write everything",
            "listen", "password-file", "--password-file FILE, or --listen 127.0.0.1:PORT");
    if (!fl_address_is_loopback(fl__settings_text(settings, "peer")) &&
        !fl__settings_flag(settings, "insecure") && !fl__encryption_is_required(settings))
        return contradict_pair(
            settings,
            "the peer port is open to other machines, and not all connections are encrypted: any host that "
            "reaches it can read and change everything",
            "peer", "insecure",
            "--tls-cert, --tls-key and --tls-ca, with files of `fairlead tls init`; or --peer "
            "127.0.0.1:PORT; or --insecure on a trusted network");
    if (takes_clients && strcmp(fl__settings_text(settings, "web-admin"), "loopback") == 0 &&
        strcmp(fl__settings_text(settings, "web"), "off") != 0 &&
        !fl_address_is_loopback(fl__settings_text(settings, "web")))
        return contradict_pair(
            settings, "the web port is open to other machines, and any client that reaches it could write",
            "web", "web-admin", "leave out one of the two, or give --web-admin anywhere");
    return true;
}

enum fl_server_reads fl__serve_reads(const struct fl__settings *settings)
{
    const char *reads = fl__settings_text(settings, "reads");
    if (strcmp(reads, "lease") == 0)
        return FL_READS_LEASE;
    return strcmp(reads, "stale") == 0 ? FL_READS_STALE : FL_READS_LINEAR;
}

bool fl__serve_agrees(const struct fl__settings *settings)
{
    if (!role_agrees(settings) || !founding_agrees(settings) || !ports_differ(settings) ||
        !password_agrees(settings) || !openness_is_meant(settings))
        return false;
    if (fl__serve_heartbeat(settings) * 2 > fl__settings_number(settings, "election-timeout"))
        return contradict_pair(settings, "the heartbeat interval is too long", "heartbeat",
                               "election-timeout",
                               "set --heartbeat to at most half of --election-timeout; one tenth is usual");
    if (fl__serve_reads(settings) == FL_READS_LEASE &&
        fl__serve_heartbeat(settings) * 4 > fl__settings_number(settings, "election-timeout"))
        return contradict_pair(
            settings, "heartbeats are too rare to renew the lease of --reads lease", "heartbeat",
            "election-timeout",
            "set --heartbeat to at most a quarter of --election-timeout; one tenth is usual");
    if (fl__settings_number(settings, "segment-size") > fl__settings_number(settings, "log-max"))
        return contradict_pair(settings, "one segment would be larger than the maximum size of the log",
                               "segment-size", "log-max", "make --segment-size smaller");
    return true;
}

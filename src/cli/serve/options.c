/* options.c - the options of `serve`, from which the parser, the help, the configuration file and the
 * environment variables are made.
 *
 * Defaults are texts, read like what a user gives: so they are checked by the same rules, and `serve --check`
 * can show them. The options that are also settings of CONFIG are rows of base/server_settings.inc. */
#include "base/server_settings.h"
#include "cli/common/cli.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"

#include <fairlead/server.h>

/* clang-format off */

#define SETTING(called, type, first, text, more) \
    {.name = (called), type, .initial = (first), .help = (text), more},
#define OPTION(...) {__VA_ARGS__},

#define OR "|"
#define CHOICE(words) .kind = FL__CHOICE, .value = (words)
#define NUMBER(low, high) .kind = FL__COUNT, .min = (low), .max = (high)
#define MILLISECONDS(low, high) .kind = FL__MILLISECONDS, .min = (low) * MS, .max = (high) * MS
#define SIZE(low) .kind = FL__SIZE, .min = (low)
#define SIZE_OR_PERCENT .kind = FL__SIZE_OR_PERCENT
#define CHECKED(function, values) .kind = FL__CHECKED, .check = (function), .allowed = (values)
#define NAME .kind = FL__NAME
#define CLUSTER(values) .kind = FL__OF_CLUSTER, .allowed = (values)
#define EVENTS(values) CLUSTER(values)

#define FIELD(member) \
    .at = offsetof(struct fl_server_options, member), \
    .size = sizeof ((struct fl_server_options *)NULL)->member,
#define SECTION(heading) .section = (heading),
#define VALUE(text) .value = (text),
#define DEFAULT_SHOWN(text) .shown = (text),
#define APPLIED(function)
#define ACCESSORS(getter, setter)
#define READ_ONLY

/* clang-format on */

const struct fl__option fl__options_serve[] = {
    {.section = "Identity",
     .name = "dir",
     .kind = FL__PATH,
     .value = "PATH",
     .initial = "./fairlead-data",
     .help = "data directory"},
    {.name = "name",
     .kind = FL__NAME,
     .shown = "the name stored in --dir, else the host name",
     .help = "name of this node"},
    {.name = "zone", .kind = FL__NAME, .help = "availability zone or rack of this node, such as eu-west-1a"},
    {.name = "members",
     .kind = FL__MEMBERS,
     .help = "create, join or rejoin the cluster of these nodes; H:P is the --peer of each"},
    {.name = "create-cluster",
     .kind = FL__CHOICE,
     .value = "auto|never",
     .initial = "auto",
     .help = "with --members: create a cluster if all listed nodes are empty"},
    {.name = "bootstrap",
     .kind = FL__MEMBERS,
     .help = "bootstrap a cluster of exactly these members; H:P is the --peer of each"},
    {.name = "cluster-id",
     .kind = FL__CLUSTER_ID,
     .help = "with --bootstrap: the cluster's id, the same on each member"},
    {.name = "join",
     .kind = FL__ADDRESSES,
     .help = "join a running cluster; H:P is the --peer of any data node"},
    {.name = "replace",
     .kind = FL__FLAG,
     .help = "with --join: replace the member of this name, whose disk is lost"},
    {.name = "learner",
     .kind = FL__FLAG,
     .help = "with --join or --members: replicate all data, but never vote"},
    {.name = "witness",
     .kind = FL__FLAG,
     .help = "vote and store the log, but hold no data in memory, and serve no clients"},
    {.name = "application",
     .kind = FL__NAME,
     .shown = "the Redis server",
     .help = "with --witness: name of the replicated application that the other members run"},
    {.name = "new-addresses",
     .kind = FL__MEMBERS,
     .help = "new addresses after the members have moved; H:P is the --peer of each"},
    {.name = "ignore-successor",
     .kind = FL__CLUSTER_ID,
     .help = "continue the old cluster, although `recover` has made this new one"},

    {.section = "Network",
     .name = "listen",
     .kind = FL__ADDRESS,
     .initial = FL__DEFAULT_ADDRESS,
     .help = "address for Redis clients"},
    {.name = "peer",
     .kind = FL__ADDRESS,
     .initial = "127.0.0.1:7601",
     .help = "address for Raft traffic between members"},
    {.name = "web",
     .kind = FL__ADDRESS_OR_OFF,
     .value = "H:P|off",
     .initial = "127.0.0.1:7602",
     .help = "address for the web page, /metrics, /livez, /readyz"},
    {.name = "web-admin",
     .kind = FL__CHOICE,
     .value = "off|loopback|anywhere",
     .initial = "off",
     .help = "from where the web page may write keys and start elections"},
    {.name = "advertise",
     .kind = FL__HOST,
     .shown = "from --listen",
     .help = "host at which members and clients reach this node"},
    {.name = "password-file",
     .kind = FL__PATH,
     .help = "file with the password; required unless --listen is loopback"},
    {.name = "password-overlap",
     .kind = FL__SECONDS,
     .initial = "600",
     .max = 7 * 86400 * SECOND,
     .help = "how long all nodes accept the old and the new password after the file changes"},
    {.name = "insecure", .kind = FL__FLAG, .help = "allow an unencrypted --peer outside loopback"},
    {.name = "tls-cert", .kind = FL__PATH, .help = "this node's certificate, from `fairlead tls init`"},
    {.name = "tls-key", .kind = FL__PATH, .help = "private key of --tls-cert"},
    {.name = "tls-ca",
     .kind = FL__PATH,
     .help = "certificate authority (CA) that signs the members' certificates"},
    {.name = "tls-clients-cert",
     .kind = FL__PATH,
     .shown = "--tls-cert",
     .help = "certificate for the Redis and web ports"},
    {.name = "tls-clients-key", .kind = FL__PATH, .help = "private key of --tls-clients-cert"},
    {.name = "tls-peers",
     .kind = FL__CHOICE,
     .value = "required|optional|off",
     .shown = "required with --tls-cert",
     .help = "TLS between members"},
    {.name = "tls-clients",
     .kind = FL__CHOICE,
     .value = "required|optional|off",
     .initial = "off",
     .help = "TLS on the Redis port"},
    {.name = "tls-web",
     .kind = FL__CHOICE,
     .value = "required|optional|off",
     .shown = "optional with --tls-clients",
     .help = "HTTPS on the web port"},
    {.name = "tls-auth-clients-user",
     .kind = FL__CHOICE,
     .value = "off|cn",
     .initial = "off",
     .help = "with cn, a client certificate's common name selects the ACL user"},

#include "base/server_settings.inc"
    {.name = "segment-size",
     .kind = FL__SIZE,
     .initial = "64MiB",
     .min = 4 * KIB,
     .max = 1024 * MIB,
     .help = "size up to which the log's files grow"},
    {.name = "log",
     .kind = FL__CHOICE,
     .value = "text|json",
     .shown = "text on a terminal, else json",
     .help = "format of log messages"},
    {.name = "log-level",
     .kind = FL__CHOICE,
     .value = "error|warn|info|debug|trace",
     .initial = "info",
     .help = "lowest severity of log messages to print"},

    {.section = "Other",
     .name = "config",
     .kind = FL__PATH,
     .scope = FL__SCOPE_ENVIRONMENT,
     .help = "configuration file of NAME = VALUE lines"},
    {.name = "check",
     .kind = FL__FLAG,
     .scope = FL__SCOPE_COMMAND_LINE,
     .help = "print every setting and where it comes from, then exit"},
    ROWS_LAST,
};

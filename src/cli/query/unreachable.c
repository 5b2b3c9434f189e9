/* unreachable.c - the error of a command that no node answers: the cause, and its remedy. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/query/embedded.h"
#include "cli/query/identify.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"
#include "cli/query/too_old.h"
#include "tls/tls.h"

#include <string.h>

#define ADMIN_LOGIN "a certificate of `tls init --client`: --tls-ca FILE --tls-cert FILE --tls-key FILE"

bool fl__survey_has_cause(const struct fl__survey *survey, enum fl__cause cause)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].problem.cause == cause)
            return true;
    return false;
}

/* Whether something listens there that closed the connection, or answered as no Redis server does. */
static bool is_no_redis_port(const struct fl__view *view)
{
    return view->problem.cause == FL__CAUSE_CLOSED || view->problem.cause == FL__CAUSE_NOT_REDIS;
}

/* Says which port was reached; returns the address of the Redis port, if that is known. */
static bool say_port(const struct fl__view *view, const char *label, char listen[FL_ADDRESS_MAX])
{
    char name[FL_NAME_MAX] = "";
    listen[0] = '\0';
    switch (fl__identify(view->address, name, listen)) {
    case FL__PORT_WEB:
        fl__say_fact(label, "%s is the web port of %s; its Redis port is %s", view->address, name, listen);
        return true;
    case FL__PORT_WITNESS:
        fl__say_fact(label, "%s is the web port of %s. This is a witness: name a data node", view->address,
                     name);
        return false;
    case FL__PORT_HTTP:
        fl__say_fact(label, "%s is the port of a web server", view->address);
        return false;
    case FL__PORT_OTHER:
        break;
    }
    fl__say_fact(
        label, "%s is not a Redis port: %s. It may be the peer port of a node, or a proxy whose node is down",
        view->address, view->problem.text);
    return false;
}

/* A port of a node or of another program was named, which is no Redis port. */
static void say_wrong_port(const struct fl__survey *survey)
{
    char redis[FL_ADDRESS_MAX] = "", found[FL_ADDRESS_MAX];
    fl__say_error(FL__CODE_UNREACHABLE, "no Redis port of a node answers");
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        const char *label = i == 0 ? "now" : "";
        if (!is_no_redis_port(view))
            fl__say_fact(label, "%s: %s", view->address, view->problem.text);
        else if (say_port(view, label, found) && redis[0] == '\0')
            memcpy(redis, found, sizeof redis);
    }
    if (redis[0] != '\0')
        fl__say_fact("do", "name the Redis port: --node %s", redis);
    else
        fl__say_fact("do", "name the Redis port of a node, which is its --listen: --node HOST:PORT");
    if (redis[0] == '\0')
        fl__say_fact("or", "name the admin port of an embedded node. With TLS, it needs " ADMIN_LOGIN);
}

/* What to do if TLS keeps this command from the nodes. False: TLS is not the cause. */
static bool say_tls_remedy(const struct fl__survey *survey)
{
    unsigned faults = 0; /* Of TLS, as bits. */
    for (unsigned i = 0; i < survey->count; i++)
        faults |= 1u << survey->views[i].problem.tls;
    char renew[FL__REMEDY_SIZE];
    if ((faults >> FL__TLS_EXPIRED & 1) && !(faults >> FL__TLS_CA_EXPIRED & 1)) {
        fl__say_fact("do", "%s", fl__remedy_renew(survey, NULL, renew));
        fl__say_fact(
            "", "copy the new .crt files over the old ones on the nodes. The nodes read them automatically");
        return true;
    }
    if (faults >> FL__TLS_CA_EXPIRED & 1) {
        fl__say_fact(
            "do",
            "renew the CA's certificate, and replace it in the files of all nodes and clients: docs/server/tls.md");
        return true;
    }
    if (faults >> FL__TLS_NOT_YET_VALID & 1) {
        fl__say_fact(
            "do", "compare the clocks of this machine and the nodes, or wait until the certificate is valid");
        return true;
    }
    if (fl__survey_has_cause(survey, FL__CAUSE_ADMIN_CERTIFICATE)) {
        fl__say_fact("do", "from the directory of this cluster's certificates, give " ADMIN_LOGIN);
        return true;
    }
    if (faults >> FL__TLS_OWN_MISSING & 1) { /* A Redis port answers with an error instead. */
        fl__say_fact("do", "if this is the admin port of an embedded node, give " ADMIN_LOGIN);
        fl__say_fact("or", "if it is a peer port, name the node's Redis port or admin port instead");
        return true;
    }
    if (fl__survey_has_cause(survey, FL__CAUSE_NEEDS_TLS)) {
        fl__say_fact("do", "give the certificate authority (CA) of the nodes' certificates: --tls-ca FILE");
        if (survey->scope.is_named)
            fl__say_fact("", "the admin port of an embedded node needs " ADMIN_LOGIN);
        return true;
    }
    if ((faults >> FL__TLS_OTHER_CA & 1) || (faults >> FL__TLS_OWN_OTHER_CA & 1)) {
        fl__say_fact("do", "name the ca.crt that was made for this cluster: --tls-ca FILE");
        const struct fl__settings *settings = survey->scope.settings;
        if (settings != NULL && fl__tls_is_system(fl__settings_text(settings, "tls-ca")))
            fl__say_fact("or",
                         "add the CA to the system's trust store, or name another store in SSL_CERT_FILE");
        else
            fl__say_fact("", "for a public certificate: --tls-ca system");
        return true;
    }
    if (faults >> FL__TLS_NOT_SPOKEN & 1) {
        fl__say_fact(
            "do", "if these nodes are meant to have no TLS, leave out --tls-ca, and unset FAIRLEAD_TLS_CA");
        fl__say_fact("or", "enable TLS for the nodes' clients: docs/server/tls.md");
        return true;
    }
    if (faults >> FL__TLS_OTHER_NAME & 1) {
        fl__say_fact("do",
                     "use a host name that the node's certificate has, or the cluster's own CA as --tls-ca");
        return true;
    }
    return false;
}

/* What else there is to do if nobody answers. */
static void say_how_to_reach(const struct fl__survey *survey)
{
    if (say_tls_remedy(survey))
        return;
    if (survey->scope.is_named) {
        fl__say_fact("do", "start these nodes, or name a running node: --node HOST:PORT");
        return;
    }
    /* Beside a deployed node, `up` would start a second, empty cluster that looks like the real one. */
    const bool is_local = survey->scope.directory != NULL || survey->scope.names[0][0] != '\0';
    if (!is_local && fl__machine_has_deployed_node("")) {
        fl__say_fact("do",
                     "name the address in the node's setting `listen`: --node HOST:PORT, or FAIRLEAD_NODE");
        fl__say_fact("", "if that is the address above, start the node");
        return;
    }
    fl__say_fact("do", "fairlead up%s%s", survey->scope.directory == NULL ? "" : " --dir ",
                 survey->scope.directory == NULL ? "" : FL__SHELL_WORD(survey->scope.directory));
    fl__say_fact("", "or name a running node: --node HOST:PORT");
}

static void say_problems(const struct fl__survey *survey)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const bool has_both = view->name[0] != '\0' && view->address[0] != '\0';
        fl__say_fact(view == survey->views ? "now" : "", "%s%s%s: %s", view->name, has_both ? " at " : "",
                     view->address,
                     view->answers ? "it runs, but is no voter: it was removed, or is a learner"
                                   : view->problem.text);
    }
}

/* The nodes answer, but the user may not ask them. False: they give another reason. */
static bool say_user_is_refused(const struct fl__survey *survey)
{
    const bool is_revoked = fl__survey_has_cause(survey, FL__CAUSE_CERTIFICATE_USER);
    if (!is_revoked && !fl__survey_has_cause(survey, FL__CAUSE_NOPERM))
        return false;
    fl__say_error(FL__CODE_UNREACHABLE, is_revoked ? "the user of this certificate does not exist or is off"
                                                   : "this user may not ask for the status of the nodes");
    say_problems(survey);
    if (is_revoked) {
        fl__say_fact("do",
                     "use another certificate, or leave out --tls-cert and --tls-key and give a password");
        fl__say_fact("", "or have an administrator create or enable the user: ACL SETUSER NAME on RULES");
    } else {
        fl__say_fact(
            "do", "log in as another user, or have an administrator run: ACL SETUSER NAME +fairlead|status");
        if (survey->scope.is_named)
            fl__say_fact("", "to check only the login: fairlead cli --to node%s PING",
                         FL__REMEDY_OPTIONS(survey));
    }
    return true;
}

/* The value of --user or --password-file; NULL: it was not given. */
static const char *login_option(const struct fl__survey *survey, const char *name)
{
    return survey->scope.settings == NULL ? NULL : fl__settings_text(survey->scope.settings, name);
}

static void say_how_to_reset(const char *user)
{
    fl__say_fact("",
                 "if the password is lost, set a new one on the machine of a running node: "
                 "fairlead reset-password --dir DATA_DIRECTORY --password-file FILE%s%s",
                 user != NULL ? " --user " : "", user != NULL ? FL__SHELL_WORD(user) : "");
}

void fl__survey_say_unreachable(const struct fl__survey *survey)
{
    bool is_wrong = fl__survey_has_cause(survey, FL__CAUSE_WRONGPASS),
         is_missing = fl__survey_has_cause(survey, FL__CAUSE_NOAUTH);
    bool is_needless = fl__survey_has_cause(survey, FL__CAUSE_NEEDS_NO_PASSWORD);
    const char *user = login_option(survey, "user");
    if (fl__too_old_say(survey) || say_user_is_refused(survey))
        return;
    if (is_wrong && user != NULL && login_option(survey, "password-file") == NULL) {
        is_wrong = false;
        is_missing = true;
    }
    /* A local cluster's addresses are right: a node of it that closes connections is on its way out. */
    for (unsigned i = 0; i < survey->count && survey->scope.is_named; i++) {
        if (is_no_redis_port(&survey->views[i]) && !is_wrong && !is_missing && !is_needless) {
            say_wrong_port(survey);
            return;
        }
    }
    fl__say_error(FL__CODE_UNREACHABLE, is_wrong      ? "no node accepts this password"
                                        : is_missing  ? "no node answers without its password"
                                        : is_needless ? "a password was given, but the nodes have none"
                                                      : "no node answers");
    say_problems(survey);
    if (is_wrong || is_missing)
        fl__say_fact("do", "name the file that has the password in its first line: --password-file FILE "
                           "(and --user NAME, if it is not that of default)");
    else if (is_needless)
        fl__say_fact(
            "do", "leave out --password-file; if FAIRLEAD_PASSWORD_FILE is set, unset it. Or name the user "
                  "whose password it is: --user NAME");
    else
        say_how_to_reach(survey);
    if (is_wrong || is_missing)
        say_how_to_reset(user);
}

static int say_two_clusters(const struct fl__survey *survey)
{
    const struct fl__view *own = fl__survey_first_answering(survey);
    fl__say_error(FL__CODE_OTHER_CLUSTER, "the addresses lead to two clusters, and either may be meant");
    fl__say_fact("now", "%s at %s is of cluster %s, which has %s", own->name, own->address,
                 survey->cluster_id, survey->leader_seen < survey->count ? "a leader" : "no leader");
    fl__say_fact("", "%s at %s is of cluster %s, which has a leader", survey->stranger.name,
                 survey->stranger.address, survey->stranger.cluster_id);
    fl__say_fact("do", "name only nodes of the cluster that you mean, in --node");
    fl__say_fact("", "if all these nodes should be one cluster: fairlead doctor%s",
                 FL__REMEDY_OPTIONS(survey));
    return FL__EXIT_REFUSED;
}

int fl__survey_say_no_leader(const struct fl__survey *survey)
{
    if (survey->health == FL__HEALTH_UNKNOWN) {
        const int code = fl__embedded_explain_group(survey);
        if (code != FL__EXIT_OK)
            return code;
        fl__survey_say_unreachable(survey);
        return FL__EXIT_UNREACHABLE;
    }
    if (survey->stranger.is_rival)
        return say_two_clusters(survey);
    if (survey->leader_seen < survey->count && survey->has_quorum) {
        const struct fl__view *leader = &survey->views[survey->leader_seen];
        fl__say_error(FL__CODE_UNREACHABLE, "%s leads, but this command cannot reach it", leader->name);
        fl__say_fact("now", "%s: %s", leader->address, leader->problem.text);
        if (fl__request_needs_relay(leader))
            fl__say_fact("", "no member has forwarded the request");
        fl__say_fact(
            "do",
            "add to --node an address at which this machine reaches %s, or run the command inside the nodes' network",
            leader->name);
        return FL__EXIT_UNREACHABLE;
    }
    fl__say_error(FL__CODE_NO_LEADER, "%s",
                  fl__survey_is_partial(survey) ? "the nodes that answer have no leader"
                                                : "the cluster has no leader");
    fl__say_fact("now", "%s", survey->verdict);
    fl__say_fact("do", "fairlead doctor%s", FL__REMEDY_OPTIONS(survey));
    return FL__EXIT_NO_QUORUM;
}

/* problem.c - classifies error replies, and lists the causes that may be retried. */
#include "client/problem.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPLIED "it replied: "

/* The first row that fits counts. */
static const struct {
    const char *start;
    const char *part; /* NULL: the start is enough. */
    enum fl__cause cause;
} errors[] = {
    {"NOAUTH ", "The client certificate is for the user", FL__CAUSE_CERTIFICATE_USER},
    {"NOAUTH ", "The admin port ", FL__CAUSE_ADMIN_CERTIFICATE},
    {"NOAUTH ", NULL, FL__CAUSE_NOAUTH},
    {"WRONGPASS ", NULL, FL__CAUSE_WRONGPASS},
    {"NOPERM ", " to access ", FL__CAUSE_NOPERM_KEY},
    {"NOPERM ", NULL, FL__CAUSE_NOPERM},
    /* A node without a quorum cannot be sure of its users. */
    {"CLUSTERDOWN ", "(its own data says NOAUTH)", FL__CAUSE_NOAUTH},
    {"CLUSTERDOWN ", "(its own data says WRONGPASS)", FL__CAUSE_WRONGPASS},
    {"CLUSTERDOWN ", "(its own data says NOPERM)", FL__CAUSE_NOPERM},
    {"CLUSTERDOWN Hash slot not served", NULL, FL__CAUSE_ERROR}, /* No node of a Redis Cluster owns it. */
    {"CLUSTERDOWN ", NULL, FL__CAUSE_UNAVAILABLE},
    {"MASTERDOWN ", NULL, FL__CAUSE_UNAVAILABLE},
    {"TRYAGAIN ", NULL, FL__CAUSE_UNAVAILABLE},
    {"LOADING ", NULL, FL__CAUSE_UNAVAILABLE},
    {"BUSY ", NULL, FL__CAUSE_UNAVAILABLE},
    {"MOVED ", NULL, FL__CAUSE_MOVED},
    {"ASK ", NULL, FL__CAUSE_MOVED},
    {"READONLY ", NULL, FL__CAUSE_MOVED},
    {"TIMEOUT ", NULL, FL__CAUSE_OUTCOME_UNKNOWN},
    {"OOM ", NULL, FL__CAUSE_OOM},
    {"EXECABORT ", "OOM ", FL__CAUSE_OOM},
    {"WRONGTYPE ", NULL, FL__CAUSE_WRONGTYPE},
    {"BUSYKEY ", NULL, FL__CAUSE_EXISTS},
    {"ERR Library ", " already exists", FL__CAUSE_EXISTS},
    {"ERR Function ", " already exists", FL__CAUSE_EXISTS},
    {"ERR no such key", NULL, FL__CAUSE_NO_KEY},
    {"ERR Bad data format", NULL, FL__CAUSE_UNKNOWN_TYPE},
    {"ERR DUMP payload version", NULL, FL__CAUSE_UNKNOWN_FORMAT},
    {"ERR this port is encrypted", NULL, FL__CAUSE_NEEDS_TLS},
    {"ERR AUTH <password> called without any password", NULL, FL__CAUSE_NEEDS_NO_PASSWORD},
    {"ERR unknown command", NULL, FL__CAUSE_UNKNOWN_COMMAND},
    {"ERR unknown subcommand", NULL, FL__CAUSE_UNKNOWN_SUBCOMMAND},
    {"ERR max number of clients", NULL, FL__CAUSE_MAXCLIENTS},
};

void fl__problem_set(struct fl__problem *problem, enum fl__cause cause, const char *format, ...)
{
    struct fl__problem made = {.cause = cause}; /* An argument may be the old text. */
    va_list values;
    va_start(values, format);
    (void)vsnprintf(made.text, sizeof made.text, format, values);
    va_end(values);
    *problem = made;
}

void fl__problem_clear(struct fl__problem *problem)
{
    problem->cause = FL__CAUSE_NONE;
    problem->tls = FL__TLS_NO_FAULT;
    problem->code = 0;
    problem->text[0] = '\0';
}

enum fl__cause fl__cause_of(const char *error)
{
    for (size_t k = 0; k < sizeof errors / sizeof errors[0]; k++)
        if (strncmp(error, errors[k].start, strlen(errors[k].start)) == 0 &&
            (errors[k].part == NULL || strstr(error, errors[k].part) != NULL))
            return errors[k].cause;
    return FL__CAUSE_ERROR;
}

/* Only the end counts: the rest of an error may quote what a user has sent. */
static unsigned read_code(const char *error)
{
    const char *mark = strrchr(error, '[');
    const bool is_code = mark != NULL && strncmp(mark, "[FL", 3) == 0 &&
                         strspn(mark + 3, "0123456789") == 4 && strcmp(mark + 7, "]") == 0;
    return is_code ? (unsigned)strtoul(mark + 3, NULL, 10) : 0;
}

void fl__problem_of_error(struct fl__problem *problem, const char *error)
{
    const unsigned code = read_code(error);
    fl__problem_set(problem, fl__cause_of(error), REPLIED "%s", error);
    problem->code = code;
}

bool fl__problem_of_version(struct fl__problem *problem, const char *version)
{
    if (version[0] == '\0' || strverscmp(version, FL__OLDEST_VERSION) >= 0)
        return false;
    fl__problem_set(problem, FL__CAUSE_TOO_OLD, "it runs version %s, which is too old", version);
    return true;
}

const char *fl__problem_reply(const struct fl__problem *problem)
{
    return problem->text + (strncmp(problem->text, REPLIED, strlen(REPLIED)) == 0 ? strlen(REPLIED) : 0);
}

/* The forms are "MOVED SLOT HOST:PORT" and "... use HOST:PORT; ...". A host of IPv6 may lack its brackets. */
bool fl__problem_redirect(const struct fl__problem *problem, char out[FL_ADDRESS_MAX])
{
    const char *error = fl__problem_reply(problem);
    if (problem->code != FL__REPLY_DRAINED && strncmp(error, "MOVED ", strlen("MOVED ")) != 0)
        return false;
    const size_t size = strcspn(error, ";");
    const char *end = error + size, *blank = memrchr(error, ' ', size), *port = memrchr(error, ':', size);
    if (blank == NULL || port == NULL || port < blank)
        return false;
    const char *host = blank + 1;
    const bool lacks_brackets = strchr(host, ':') != port && host[0] != '[';
    return snprintf(out, FL_ADDRESS_MAX, "%s%.*s%s%.*s", lacks_brackets ? "[" : "", (int)(port - host), host,
                    lacks_brackets ? "]" : "", (int)(end - port), port) < FL_ADDRESS_MAX;
}

bool fl__problem_is_reply(const struct fl__problem *problem)
{
    return problem->cause >= FL__CAUSE_ERROR;
}

bool fl__problem_is_denial(const struct fl__problem *problem)
{
    return problem->cause == FL__CAUSE_NOAUTH || problem->cause == FL__CAUSE_WRONGPASS ||
           problem->cause == FL__CAUSE_NOPERM || problem->cause == FL__CAUSE_NOPERM_KEY ||
           problem->cause == FL__CAUSE_CERTIFICATE_USER || problem->cause == FL__CAUSE_ADMIN_CERTIFICATE;
}

bool fl__problem_may_pass(const struct fl__problem *problem)
{
    switch (problem->cause) {
    case FL__CAUSE_NO_ADDRESS:
    case FL__CAUSE_NAME:
    case FL__CAUSE_NOT_LISTENING:
    case FL__CAUSE_NETWORK:
    case FL__CAUSE_SILENT:
    case FL__CAUSE_CLOSED:
    case FL__CAUSE_OTHER_NODE:
    case FL__CAUSE_MAXCLIENTS:
    case FL__CAUSE_UNAVAILABLE:
    case FL__CAUSE_MOVED:
    case FL__CAUSE_OUTCOME_UNKNOWN:
        return true;
    default:
        return false;
    }
}

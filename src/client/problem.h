/* problem.h - why a command got no usable reply: a cause for the code, and a text for people.
 *
 * Code decides by the cause and the FL code, and never by the text. problem.c is the only place that reads
 * the words of error replies. It needs them for the errors of Redis, which have no code of their own. */
#ifndef FL_CLIENT_PROBLEM_H
#define FL_CLIENT_PROBLEM_H

#include "tls/tls.h"

#define FL__PROBLEM_SIZE 640        /* Room for an error's text, and for an address. */
#define FL__OLDEST_VERSION "0.11.0" /* The previous release. This one talks to no older node. */

enum fl__cause {
    FL__CAUSE_NONE,

    /* There is no reply. */
    FL__CAUSE_NO_ADDRESS,    /* Nobody has told us the node's address. */
    FL__CAUSE_NAME,          /* The host name is unknown, or the name server does not answer. */
    FL__CAUSE_NOT_LISTENING, /* The connection was refused. */
    FL__CAUSE_NETWORK,       /* Another error of the socket. */
    FL__CAUSE_SILENT,        /* The time is over. */
    FL__CAUSE_CLOSED,        /* The other side closed the connection. */
    FL__CAUSE_TLS,           /* The handshake failed: see `tls`. */
    FL__CAUSE_NO_MEMORY,     /* This process has none. */

    /* The reply is of no use. */
    FL__CAUSE_NOT_REDIS,     /* The bytes are not the Redis protocol. */
    FL__CAUSE_BAD_REPLY,     /* It is too long, or does not fit the command. */
    FL__CAUSE_OTHER_CLUSTER, /* It comes from a node of another cluster, */
    FL__CAUSE_OTHER_NODE,    /* or from another member than was meant. */
    FL__CAUSE_MANY_GROUPS,   /* It is the summary of a process with many groups, and not a node's status. */
    FL__CAUSE_TOO_OLD,       /* It comes from a version before FL__OLDEST_VERSION. */

    /* The reply is an error. */
    FL__CAUSE_ERROR, /* None of the following. */
    FL__CAUSE_NEEDS_TLS,
    FL__CAUSE_NOAUTH,
    FL__CAUSE_WRONGPASS,
    FL__CAUSE_NOPERM,
    FL__CAUSE_CERTIFICATE_USER,  /* The user of the client certificate does not exist or is off. */
    FL__CAUSE_ADMIN_CERTIFICATE, /* An admin port does not accept this kind of certificate, or its cluster. */
    FL__CAUSE_NEEDS_NO_PASSWORD, /* A password was sent, and the default user has none. */
    FL__CAUSE_UNKNOWN_COMMAND,
    FL__CAUSE_UNKNOWN_SUBCOMMAND,
    FL__CAUSE_MAXCLIENTS,
    FL__CAUSE_UNAVAILABLE,     /* CLUSTERDOWN, MASTERDOWN, TRYAGAIN, LOADING, BUSY: not now, or not here. */
    FL__CAUSE_MOVED,           /* MOVED, ASK, READONLY: another node takes the command. */
    FL__CAUSE_OUTCOME_UNKNOWN, /* TIMEOUT: the command may be executed now, later or never. */
    FL__CAUSE_OOM,
    FL__CAUSE_WRONGTYPE,
    FL__CAUSE_NO_KEY,
    FL__CAUSE_NOPERM_KEY,     /* The user may send the command, but not with this key or channel. */
    FL__CAUSE_EXISTS,         /* The key or the library exists already. */
    FL__CAUSE_UNKNOWN_TYPE,   /* RESTORE does not know the type of the value, */
    FL__CAUSE_UNKNOWN_FORMAT, /* or the version of its format. */
};

/* Codes of a node's errors: see server/state/errors.h. */
enum {
    FL__REPLY_DRAINED = 3017,
    FL__REPLY_UNCONFIRMED = 3018,
    FL__REPLY_NO_GROUP = 3029,
    FL__REPLY_NOT_BEFORE_UPGRADE = 3042,
};

/* All zero: there is none. */
struct fl__problem {
    enum fl__cause cause;
    enum fl__tls_fault tls; /* With FL__CAUSE_TLS. */
    unsigned code;          /* Of an error reply that ends with "[FL3001]": 3001. Otherwise 0. */
    char text[FL__PROBLEM_SIZE];
};

__attribute__((format(printf, 3, 4))) void fl__problem_set(struct fl__problem *problem, enum fl__cause cause,
                                                           const char *format, ...);
void fl__problem_clear(struct fl__problem *problem);
/* The cause of an error reply, given without its '-'. */
enum fl__cause fl__cause_of(const char *error);
/* Classifies an error reply, given without its '-'. The text becomes "it replied: " and the error. */
void fl__problem_of_error(struct fl__problem *problem, const char *error);
/* Whether a node that reports this version is too old. If so, the problem says that. */
bool fl__problem_of_version(struct fl__problem *problem, const char *version);
/* The error reply that the problem was made of; for other problems, the whole text. */
const char *fl__problem_reply(const struct fl__problem *problem);
/* The address to which MOVED or a drained node sends the client. False: the problem names none. */
bool fl__problem_redirect(const struct fl__problem *problem, char out[FL_ADDRESS_MAX]);

bool fl__problem_is_reply(const struct fl__problem *problem);
/* The node refuses the login, or the user may not send the command. */
bool fl__problem_is_denial(const struct fl__problem *problem);
/* The same command may succeed later or on another node, with the same options. The caller must still decide
 * whether a command that may have been executed can be sent again. */
bool fl__problem_may_pass(const struct fl__problem *problem);

#endif

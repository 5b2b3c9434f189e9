/* audit.h - a line in the node's log for each change of users, members or settings.
 *
 * A struct fl__audit is a change that has begun: who asked for it, and what it is. It outlives its client,
 * and its line is written when the outcome is known. No line holds a secret. */
#ifndef FL_SERVER_CONNECTION_AUDIT_H
#define FL_SERVER_CONNECTION_AUDIT_H

#include "base/number.h"

struct fl__audit;
struct fl__client;
struct fl__command;
struct fl_server;

enum fl__audit_outcome { FL__AUDIT_DONE, FL__AUDIT_REFUSED, FL__AUDIT_UNKNOWN };

/* Before a call runs. NULL: the call changes none of these things, or there is no memory, which was
 * logged. */
struct fl__audit *fl__audit_begin(struct fl__client *client, const struct fl__command *command,
                                  const struct fl__bytes *args, uint32_t arg_count);

/* `why` is the error without secrets, or empty. */
typedef void fl__audit_listener(struct fl_server *server, enum fl__audit_outcome outcome, const char *why);
/* Why the node itself proposes an ACL SETUSER. */
struct fl__audit_origin {
    const char *name; /* For the field `by`. */
    bool is_warning, is_silent_if_refused;
    fl__audit_listener *listener;
};
/* For such an ACL SETUSER. NULL: no memory. */
struct fl__audit *fl__audit_begin_own(struct fl_server *server, const struct fl__audit_origin *origin,
                                      const struct fl__bytes *args, uint32_t arg_count);

/* Writes the line for a node's request to join, as the call of FAIRLEAD MEMBER that it stands for.
 * `certificate` NULL: the node has shown a password, or none. */
void fl__audit_join(struct fl_server *server, const char *certificate, const struct fl__bytes *args,
                    uint32_t arg_count, enum fl__audit_outcome outcome, const char *why);

/* Notes the reply to one command of a transaction. */
void fl__audit_note(struct fl__audit *audit, const struct fl__command *command, struct fl__bytes reply);
/* Writes the lines, and frees *audit, which may be NULL and is NULL afterwards. `was_sent`: the call passed
 * the node's checks, and had to wait for its reply. An empty reply means that the outcome is unknown. */
void fl__audit_end(struct fl__audit **audit, struct fl__bytes reply, bool was_sent);

#endif

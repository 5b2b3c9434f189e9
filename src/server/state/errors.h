/* errors.h - the errors of Fairlead's own that a Redis client may meet.
 *
 * Each has a code, which ends its text, and a first word that Redis clients already know. An error about a
 * write says whether the write was refused, or has an unknown outcome. errors.c has the table. */
#ifndef FL_SERVER_STATE_ERRORS_H
#define FL_SERVER_STATE_ERRORS_H

#include "admin/state/errors.h"

struct fl__reply;
struct fl_server;

struct fl__error_source fl__server_error_source(const struct fl_server *server);
/* The error reply to a write or a read that the node answered with `outcome`. */
void fl__error_outcome(struct fl__reply *reply, struct fl_server *server, int outcome, bool is_write);

/* What to do about a fatal entry; it ends with a command that has the address of this node. */
void fl__skip_advice(const struct fl_server *server, fl_index index, char out[FL__SKIP_ADVICE_SIZE]);

#endif

/* own_setuser.h - an ACL SETUSER that the node itself proposes, for no client.
 *
 * Each node checks the rights of an entry's sender, so the entry is sent in the name of a user who may change
 * users. There always is one: ACL SETUSER and DELUSER refuse to remove the last. */
#ifndef FL_SERVER_ADMIN_OWN_SETUSER_H
#define FL_SERVER_ADMIN_OWN_SETUSER_H

#include "server/connection/audit.h"

/* `args` is the whole call, with its rules as the log has them. NULL: the origin's
 * listener gets the outcome, possibly before this returns. Else why nothing was proposed. */
const char *fl__own_setuser_propose(struct fl_server *server, const struct fl__audit_origin *origin,
                                    const struct fl__bytes *args, uint32_t arg_count);

#endif

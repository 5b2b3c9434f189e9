/* own_password.h - hashes of this node's own password: that of its file, or of CONFIG SET requirepass. */
#ifndef FL_SERVER_STATE_OWN_PASSWORD_H
#define FL_SERVER_STATE_OWN_PASSWORD_H

#include <fairlead/node.h>

#include "base/sha256.h"

struct fl_server;

#define FL__PASSWORD_TAG_SIZE 17

/* The hash of this node's own password. False: it has none. */
bool fl__own_password_hash(const struct fl_server *server, char out[FL__SHA256_TEXT_SIZE]);
/* Writes a text that is equal on two nodes with the same leader and term if their own passwords are. It is
 * keyed with the leader's pass, which only members know, so its reader cannot test guesses. Empty: there is
 * no leader, or the files do not apply. */
void fl__own_password_tag(const struct fl_server *server, const struct fl_node_status *status,
                          char out[FL__PASSWORD_TAG_SIZE]);

#endif

/* file_login.h - the passwords of password files that this node accepts for the default user.
 *
 * These are the password of its own file, and for `password-overlap` after a change of any node's file, the
 * old and the new password. The log tells them to all nodes (keyspace/acl/acl_file.h). Until a change of its
 * own file is in the log, this node keeps the records itself; admin/password_rotation.c proposes them. */
#ifndef FL_SERVER_CONNECTION_FILE_LOGIN_H
#define FL_SERVER_CONNECTION_FILE_LOGIN_H

#include <fairlead/node.h>

#include "base/number.h"
#include "base/sha256.h"
#include "base/text_list.h"

struct fl__proof;
struct fl__user;
struct fl_server;

/* The changes of this node's own file. */
struct fl__password_rotation {
    struct fl__text_list unshared; /* The records that are not in the log yet. */
    fl_time_us changed_at;         /* Of the file; 0: never. */
    fl_time_us retry_at, retry_us;
    char file_hash[FL__SHA256_TEXT_SIZE]; /* Of the file's password, which CONFIG SET may have replaced. */
    /* The password may have given access to the cluster. That of a node that was never ready may be a wrong
     * one, which the other nodes must not begin to accept. */
    bool is_in_use;
    bool is_proposed;
    bool is_outdated; /* The file has changed again since the proposal. */
};

int64_t fl__file_login_now_s(const struct fl_server *server); /* The clock of the records. */
/* Whether a proof logs in as `user`, for whom the password files apply, by these files alone. */
bool fl__file_login_fits(const struct fl_server *server, const struct fl__user *user,
                         const struct fl__proof *proof);
/* Whether a wrong password for that user may be in a file whose change no node has seen yet. */
bool fl__file_login_may_lag(const struct fl_server *server, struct fl__bytes name);
/* Marks the prepared rules of ACL SETUSER for that user with what this node's file has. False: no memory. */
FL_MUST_USE bool fl__file_login_mark_rules(struct fl_server *server, struct fl__bytes name,
                                           struct fl__text_list *rules);

#endif

/* file_login.h - the part of this node's password file in logins and in ACL SETUSER.
 *
 * keyspace/acl/acl_file.h says which passwords log in. admin/password_rotation.c proposes those of files. */
#ifndef FL_SERVER_CONNECTION_FILE_LOGIN_H
#define FL_SERVER_CONNECTION_FILE_LOGIN_H

#include <fairlead/node.h>

#include "keyspace/acl/acl_file.h"

struct fl__file_rule;
struct fl_server;

/* This node's file, with the present date. */
struct fl__own_file fl__file_login_own(const struct fl_server *server);
/* Whether a majority of the voters runs with a password that the log can agree on, and has not yet. If so,
 * *out is the rule for that. */
bool fl__file_login_find_agreement(const struct fl_server *server, const struct fl_node_status *status,
                                   struct fl__file_rule *out);
/* Whether this password is about to be agreed, so that a login with it must not be refused yet. */
bool fl__file_login_is_awaited(const struct fl_server *server, const char *hash);
/* Whether a wrong password for that user may be in files whose change the nodes have not seen yet. */
bool fl__file_login_may_lag(const struct fl_server *server, struct fl__bytes name, struct fl__bytes password);
/* Marks the prepared rules of ACL SETUSER for that user with what this node's file has. False: no memory. */
FL_MUST_USE bool fl__file_login_mark_rules(struct fl_server *server, struct fl__bytes name,
                                           struct fl__text_list *rules);

#endif

/* password_rotation.h - keeps the default user's passwords in step with the members' password files.
 *
 * In each round, a ready data node proposes the password that a majority of the voters runs with, unless that
 * is the agreed one. It also proposes the end of a leaving password that it has seen on no running data
 * node for the overlap. keyspace/acl/file_passwords.h says what these entries do. */
#ifndef FL_SERVER_ADMIN_PASSWORD_ROTATION_H
#define FL_SERVER_ADMIN_PASSWORD_ROTATION_H

#include <stdbool.h>

struct fl__password_rotation;
struct fl_server;

/* `password` is that of the node's file, or NULL. Returns NULL without memory. Freed with free(). */
struct fl__password_rotation *fl__password_rotation_create(const char *password);
/* Not within an answer of the node. */
void fl__password_rotation_round(struct fl_server *server);

#endif

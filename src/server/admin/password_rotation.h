/* password_rotation.h - what a server does when its password file changes: see decision 093.
 *
 * The server accepts the new password at once, and proposes records of the old and the new one, so that all
 * nodes accept both for `password-overlap`. It tries until they are in the log, or have expired. */
#ifndef FL_SERVER_ADMIN_PASSWORD_ROTATION_H
#define FL_SERVER_ADMIN_PASSWORD_ROTATION_H

struct fl_server;

void fl__password_rotation_round(struct fl_server *server);

#endif

/* password_watch.h - the thread of `serve` that watches the password file, and takes the requests of
 * `fairlead reset-password`, which are files in the data directory (admin/reset_password.h). The node's own
 * thread never waits for a disk. */
#ifndef FL_CLI_SERVE_PASSWORD_WATCH_H
#define FL_CLI_SERVE_PASSWORD_WATCH_H

#include "cli/serve/password_file.h"

/* Requests reach the server through `reset`. The arguments are borrowed. NULL: there is no thread, which was
 * logged. */
struct fl__password_watch *fl__password_watch_start(struct fl__password_file *file,
                                                    struct fl_password_reset *reset);
void fl__password_watch_stop(struct fl__password_watch *watch); /* After the server is closed, or NULL. */

#endif

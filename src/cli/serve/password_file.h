/* password_file.h - the password file of a running node: reads it again when it changes. */
#ifndef FL_CLI_SERVE_PASSWORD_FILE_H
#define FL_CLI_SERVE_PASSWORD_FILE_H

#include <fairlead/server.h>

struct fl__member_list;
struct fl__serve_log;
struct fl__settings;

struct fl__password_file {
    /* The owner sets these before fl__password_file_look(), and zeroes the rest. */
    const struct fl__settings *settings;
    struct fl__serve_log *log;
    struct fl_io *io;
    struct fl_server **server;    /* Points to NULL once the server is closed. */
    struct fl__member_list *list; /* A node that waits to join shows the present password. */

    uint64_t seen, unreadable; /* Fingerprints of the file: when it was last read, and last reported. */
    uint64_t unfinished;       /* The inode of the file, if its password had no line end then; else 0. */

    char *current; /* The last password that the server has accepted, or NULL. The owner frees it. */

    /* The node's thread owns the rest while is_posted, which is atomic. */
    bool is_posted, was_unfinished;
    char *next;
};

/* For another thread, ten times a second. It waits for the disk. */
void fl__password_file_look(struct fl__password_file *file);

/* Writes a warning to the log if the password begins or ends with a space, a tab or a no-break space. The
 * password may be NULL. */
void fl__password_warn_of_blanks(const char *password, const struct fl__settings *settings,
                                 struct fl__serve_log *log);

#endif

/* node_access.h - what a verb needs to connect to nodes: the user, password, TLS keys and time-out from its
 * options. A struct fl__asker (client/client.h) holds them. */
#ifndef FL_CLI_COMMON_NODE_ACCESS_H
#define FL_CLI_COMMON_NODE_ACCESS_H

#include <stdbool.h>

struct fl__asker;
struct fl__settings;
struct fl__text_fault;
struct fl_tls_files;
struct fl_tls_keys;

/* Reads --timeout, --group, --user, --password-file and the --tls options. False: an error was printed. */
bool fl__asker_init(struct fl__asker *asker, const struct fl__settings *settings);
/* Takes over a password that was read from `path`. The asker reads that file again before each login, so that
 * it follows a change of the password. False: the password is NULL, or there is no memory. */
bool fl__asker_use_password(struct fl__asker *asker, char *password, const char *path);
void fl__asker_drop_password(struct fl__asker *asker);
void fl__asker_release(struct fl__asker *asker);
/* From now on Ctrl-C does not end the process, but makes this descriptor readable (a signalfd); -1:
 * failed. */
int fl__interrupts(void);
/* A password file's first line; NULL, having said why, if there is none. */
char *fl__read_password(const char *path);
/* The same by fl__text_file_reread(), without a message. */
char *fl__reread_password(const char *path, struct fl__text_fault *fault);

/* Loads a certificate, its key and a CA. False: the error was printed. */
bool fl__read_tls_keys(struct fl_tls_keys **out, const struct fl_tls_files *files);

#endif
